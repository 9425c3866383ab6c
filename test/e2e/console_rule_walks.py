"""The walks of console_test.py through rules with memory, canaries, replays and decoders."""
import contextlib
import json

MARKUP = "<img src=x onerror=document.title=1>"
DECODER = [{"schema": "frame", "type": "struct", "format": ">BhQ", "fields": ["kind", "tenths", "serial"]},
           {"product": "probe", "decoder": "frame"}, {"product": "logger", "decoder": "cbor"}]


def rule(name, sql, queue=None):
    return {"id": name, "sql": sql, "actions": [{"queue": {"name": queue or name}}]}


def frame(tenths):
    return b"\x01" + tenths.to_bytes(2, "big", signed=True) + (2 ** 63 - 1).to_bytes(8, "big")


def files_in_force(walk):
    rules = walk.api("GET", "/v1/rules")
    version = next(one for one in rules["versions"] if one["version"] == rules["active"])
    return {file["name"]: file["text"] for file in version["files"]}


@contextlib.contextmanager
def in_force(walk, *entries):
    """These rules alone, and afterwards those of before."""
    before = [{"name": name, "text": text} for name, text in files_in_force(walk).items()]  # its version may be dropped
    text = json.dumps(entries, indent=2)
    walk.rules_run(walk.api("PUT", "/v1/rules?confirm=true",
                            {"files": [{"name": "site.json", "text": text}]})["active"])
    walk.role = None  # a new window has no draft, and reads the versions anew
    yield text
    walk.rules_run(walk.api("PUT", "/v1/rules?confirm=true", {"files": before})["active"])
    walk.role = None


def write(page, text):
    page.do("focus", "Rule file")
    page.do("press", "Control+a")
    page.do("type", text)
    page.see("No errors")


def test_memory_is_read_and_forgotten(walk, page):
    def keys(*wanted):
        walk.shows("td:first-child", list(wanted))
    with in_force(walk, rule("door", "SELECT topic(2) AS door FROM 'gate/+/state' WHERE held_for(payload.open, '2h')"),
                  rule("hourly", "SELECT topic(2) AS room, avg(payload.t) AS mean, count(*) AS n FROM 'room/+/up' "
                                 "GROUP BY room, hopping('2h', '1h')"),
                  rule("mode", "SELECT previous(payload.mode) AS was FROM 'fan/+' WHERE changed(payload.mode)")):
        sensor = walk.client("sensor-of-doors")
        for door in range(52):
            sensor.publish(f"gate/{door:02}/state", '{"open": true}')
        sensor.publish(f"fan/{MARKUP}\u202e&all=true", json.dumps({"mode": MARKUP}))
        sensor.publish("fan/2", '{"mode": "eco"}')
        walk.open("rules")
        page.inspect("rules-memory", "State updates", "Triggered by state", "Kept by")

        page.click("Memory of door")
        page.click("Next page")
        keys("gate/50/state", "gate/51/state")
        page.inspect("memory-timers", "held_for(", "fires at")
        page.submit("Search", {"Key begins with": "gate/07"})
        keys("gate/07/state")
        page.act("Forget")
        page.see("Forgot 1 key", "No key begins so")
        page.act("Forget all")
        page.see("Forgot 51 keys")

        walk.open("rules/state/hourly")
        walk.until("an open window", lambda: sensor.publish("room/attic/up", '{"t": 20.5}') or page.texts("td"))
        page.inspect("memory-window", "attic", "avg 20.5", "Window ends")

        walk.open("rules/state/mode")
        page.inspect("memory-values", f"fan/{MARKUP}\\u{{202e}}&all=true", f'"{MARKUP}"')
        assert not page.texts("main img")
        page.act("Forget", row="onerror")
        keys("fan/2")

        walk.open("rules/state/mode", "read-only")
        page.inspect("memory-read-only", "which you may not see")
        assert not page.texts("main button, td, [role=alert]")
    walk.open("rules")
    page.see("not in use")
    for name in "mode", "hourly":
        walk.open(f"rules/state/{name}")
        page.see("An earlier version has left")
        page.act("Forget all")
        page.see("No rule with this id remembers anything")


def test_a_canary_is_withdrawn_and_promoted(walk, page):
    def start(fields, manual=True):
        page.ask("Try on a share of clients")
        if manual:
            page.click("I promote or withdraw it myself")
        page.answer("Start the canary", {"Share in percent": "100", **fields})

    def counted():
        sensor.publish("oven/1", '{"t": 35}')
        return any(text.endswith("→ 0") for text in page.texts("td .badge"))
    sensor = walk.client("sensor-of-ovens")
    with in_force(walk, rule("oven", "SELECT payload.t AS t FROM 'oven/+' WHERE payload.t > 30")) as text:
        base = walk.api("GET", "/v1/rules")["active"]
        walk.open("rules/edit")
        write(page, text.replace("> 30", "> 40"))
        page.ask("Try on a share of clients")
        page.submit("Start the canary", {"Share in percent": "200"})
        page.inspect("canary-start", "The share is a number")
        page.answer("Cancel")
        start({"Comment": MARKUP})
        walk.until("the versions differ", counted)
        page.inspect("canary", f"Canary: version {base + 1} on 100 %", "You do", MARKUP)
        assert not page.texts("main img")
        walk.open("rules", "read-only")
        page.see("running")
        walk.shows("main button", [])

        walk.open("rules/edit")
        write(page, text.replace("> 30", "> 45"))
        page.ask("Try on a share of clients")
        page.see(f"Version {base + 1} is being tried")
        page.answer("Close")
        page.ask("Review and activate")
        page.see("This ends the canary")
        page.answer("Cancel")
        page.act("Discard")
        page.click("In force")
        page.act("Withdraw")
        page.inspect("canary-withdrawn", "an operator withdrew it")
        assert walk.api("GET", "/v1/rules")["active"] == base
        page.click("Versions")
        page.see("only tried")

        page.click("In force")
        page.click("Edit its files")
        page.see("> 40")
        start({})
        page.act("Promote")
        page.see("promoted")
        walk.rules_run(base + 2)

        page.click("Edit")
        write(page, text.replace("> 30", "> 50"))
        start({"For at least, in seconds": "1", "And at least, in messages": "20"}, manual=False)
        page.see("The hub. It withdraws")
        walk.until("the hub promotes it, and the page follows", lambda: sensor.publish("oven/1", '{"t": 60}')
                   or page.texts("main > header .badge") == [f"Version {base + 3}"])
        page.see("promoted", "> 50")


def test_a_queue_is_replayed(walk, page):
    walk.api("PUT", "/v1/queues/recent", {"rewind_s": 3600})
    with in_force(walk, *DECODER, rule("tap", "SELECT VALUE raw_payload() FROM 'cellar/#'", "recent"),
                  rule("frost", "SELECT payload.tenths AS t FROM 'cellar/#' WHERE payload.tenths < 0")) as text:
        sensor = walk.client("sensor-of-cellars")
        sensor.publish(f"cellar/{MARKUP}", '{"tenths": 11}')
        walk.holds("recent", 1)
        walk.settle("recent", "ack")
        sensor.publish("cellar/2", '{"tenths": 90}')
        walk.client("probe/p1").publish("cellar/3", frame(13))
        walk.api("PUT", "/v1/products/probe", {"auth": ["password"]})  # from now on, that id is a device's
        walk.api("POST", "/v1/queues/recent/messages", {"payload": "from an app"})
        walk.holds("recent", 3)
        walk.open("rules/edit")
        page.submit("Replay", {"Queue": "nowhere"})
        page.do("wait", "form [role=alert]", "visible")
        page.submit("Replay", {"Queue": "recent", "Sent since": "1h"})
        page.see("No difference in 3 messages", "1 message without a topic")
        write(page, text.replace("< 0", "< 20"))
        page.see("This was before your last edit")
        page.click("Replay")
        page.inspect("rules-replay", "2 of 3 messages would be routed differently", f"cellar/{MARKUP}")
        added = [json.loads(line[1:]) for line in page.texts(".diff .good")]
        assert [(line["rule"], line["body"]) for line in added] == [("frost", {"t": 11}), ("frost", {"t": 13})], added
        assert not page.texts("main img")

        for _ in range(1000):
            sensor.mqtt.publish("cellar/4", '{"tenths": 5}', qos=1)
        walk.holds("recent", 1003)
        page.click("Replay")
        page.see("Only the oldest were replayed", "Show more of")
        assert walk.api("GET", "/v1/queues/recent")["counts"]["leased"] == 0


def test_payloads_are_decoded(walk, page):
    def decodings():
        return [url for url in page.do("evaluate", "asked") if "/v1/rules" in url]
    with in_force(walk, *DECODER, rule("tap", "SELECT VALUE raw_payload() FROM 'vault/#'", "frames")):
        walk.open("rules")
        page.inspect("rules-decoders", "Decoders", "probe", "cbor")
        walk.open("messages?filter=vault/%23")
        page.see("listening")
        page.do("evaluate", "(f => { window.asked = []; window.fetch = (...a) => (asked.push(a[0]), f(...a)) })(fetch)")
        walk.client("sensor-of-vaults").publish("vault/probe/up", frame(-50))
        walk.client("probe-2").publish("vault/2", frame(-7))
        page.see("vault/probe/up", "vault/2")
        assert not decodings()
        page.ask("(bytes)", row="vault/probe/up")
        page.inspect("payload-fields", '"tenths": -50', '"serial": 9223372036854775807')
        page.do("focus", "Decoder of")
        page.do("press", "End")
        page.inspect("payload-refused", "Not decoded", "01 ff ce")
        page.answer("Close")

        page.ask("(bytes)", row="vault/2")  # nothing names the product here
        page.see("01 ff f9", "Fields")
        assert not page.texts("dialog select")
        page.answer("Close")
        walk.holds("frames", 2)
        walk.open("queues/frames")  # but a queue knows the client
        page.see("(bytes)")
        page.do("evaluate", "[...document.querySelectorAll('td button')].at(-2).click()")
        page.see('"tenths": -7')


def test_only_the_hub_shows_commands(walk, page):
    walk.open("clients/stranger")
    walk.shows(".notice .command", ["causeway client refused", "causeway client denied"])
    walk.open("clients/x; run `causeway queue purge mail`")
    page.see("has not been seen", "No node remembers")
    assert not page.texts(".command")


TESTS = [test for name, test in list(globals().items()) if name.startswith("test_")]
