"""Walks of console_test.py that check the effect behind what the dialogs, queues, streams, topics and alarms say."""
import json

from console_fleet_walks import add_device, listening
from console_start_walks import register, shell, visit
from hub import Hub

STALE = "somebody has changed this since you opened it"
UNKNOWN = "may have been done or not"


def value_of(page, label):
    return page.do("evaluate", "[...document.querySelectorAll('label')]"
                               f".find(one => one.textContent === {json.dumps(label)}).control.value")


def refused(page, button, words, fields=None):
    """Submits the open dialog, which must refuse, and cancels it."""
    page.submit(button, fields or {})
    page.do("wait", f"dialog [role=alert]:has-text({json.dumps(words, ensure_ascii=False)})", "visible")
    page.answer("Cancel")


def payloads(walk, queue):
    return [one["payload"] for one in walk.api("GET", f"/v1/queues/{queue}/messages")["messages"]]


def test_frame_pasted_blanks_are_dropped(walk, page):
    walk.open("streams")
    page.act("New stream", "Create", {"Name": "caps ", "Captures": " cap/+/up \n"})
    sensor = walk.client("capper")
    sensor.subscribe("cap/7/cmd")
    walk.until("a captured record",
               lambda: sensor.publish("cap/7/up", "1") or walk.api("GET", "/v1/streams/caps")["counts"]["retained"])
    walk.open("app-topics")
    page.act("New topic", "Create", {"Name": " pasted"})
    page.act("New subscription", "Subscribe",
             {"Name": "eu ", "Queue or URL": "pasted-eu ", "Only with these binding keys": "eu.fr "})
    page.act("Send", fields={"Payload": "order 7", "Routing key": "eu.fr "})
    walk.holds("pasted-eu", 1)
    walk.open("messages")
    page.submit("Publish", {"Topic": "cap/7/cmd ", "Payload": "on"})
    sensor.expect("on")
    walk.api("PUT", "/v1/products/pasted", {"auth": ["password"]})
    walk.open("usage")
    page.act("New quota", "Save", {"Owner": "pasted ", "Sessions": "5"})
    assert walk.api("GET", "/v1/quotas/pasted")["sessions"] == 5


def test_frame_a_name_that_exists_is_refused(walk, page):
    walk.api("POST", "/v1/queues/sent-to/messages", {"payload": "this makes the queue"})
    walk.api("PUT", "/v1/queues/defined", {"delay_s": 1})
    walk.api("PUT", "/v1/streams/defined", {"partitions": 1})
    walk.api("PUT", "/v1/topics/defined", {"description": "the first"})
    walk.api("PUT", "/v1/products/defined", {"auth": ["password"]})
    walk.api("PUT", "/v1/quotas/defined", {"sessions": 1})
    for view, button, path, fields in (
            ("queues", "New queue", "queues/sent-to", {"Delay in seconds": "9"}),
            ("queues", "New queue", "queues/defined", {"Delay in seconds": "9"}),
            ("streams", "New stream", "streams/defined", {"Partitions": "9"}),
            ("app-topics", "New topic", "topics/defined", {"Description": "the second"})):
        name, revision = path.split("/")[1], walk.api("GET", f"/v1/{path}")["revision"]
        walk.open(view)
        page.ask(button)
        refused(page, "Create", f"{name} exists already. Choose", {"Name": name, **fields})
        assert walk.api("GET", f"/v1/{path}")["revision"] == revision
    walk.open("usage")
    page.ask("New quota")
    refused(page, "Save", "defined has a quota already. Change", {"Owner": "defined", "Sessions": "9"})
    assert walk.api("GET", "/v1/quotas/defined")["sessions"] == 1
    walk.open("queues")
    page.ask("New queue")
    page.submit("Create", {"Name": "DEFINED"})
    page.inspect("frame-similar", "differs only in case")
    page.answer("Create")
    assert walk.api("GET", "/v1/queues/DEFINED")["revision"]


def test_frame_an_open_command_is_not_retained(walk, page):
    walk.api("PUT", "/v1/products/valve", {"auth": ["password"], "commands": True})
    add_device(walk, "valve/v1")
    walk.api("POST", "/v1/devices/valve/v1/commands", {"name": "close"})
    walk.api("POST", "/v1/publish", {"topic": "valve/v1/state", "payload": "open", "retain": True})
    walk.open("retained?filter=valve/%23")
    page.see("valve/v1/state")
    assert page.texts("td:first-child") == ["valve/v1/state"]
    page.act("Clear all that match")
    page.see("Cleared 1 message.")
    device = listening(walk, "valve/v1")
    walk.until("the command", lambda: device.messages)


def test_frame_listening_ends_with_the_node(walk, page):
    with Hub(walk.cluster.program) as hub:
        visit(walk, page, hub, "messages?filter=lamp/1")
        walk.shows(".card .badge.good", ["listening"])
        hub.kill()
        page.see("does not answer")
        page.click("Subscribe")
        page.inspect("frame-not-listening", "Not listening")
        assert not page.texts(".badge.good")
        page.fresh()


def test_frame_a_form_outlasts_a_question_and_a_reload(walk, page):
    path = "/v1/streams/kept"
    walk.api("PUT", path, {"partitions": 1, "retention_bytes": 99999})
    walk.api("POST", f"{path}/records", {"records": [{"value": "x"}]})
    walk.open("streams/kept/settings")
    page.ask("Edit")
    page.submit("Save", {"Size of a partition in bytes": "0", "Captures": "kept/#"})
    page.see("This would delete 1 record")
    page.click("Cancel")
    page.see("Settings of kept")
    assert value_of(page, "Captures") == "kept/#"
    page.do("reload")
    page.ask("Edit")
    page.inspect("frame-restored", "Your unsaved edits are back")
    page.answer("Save", {"Size of a partition in bytes": "88888"})
    assert [walk.api("GET", path)[key] for key in ("captures", "retention_bytes")] == [["kept/#"], 88888]
    page.ask("Edit")
    page.fill({"Captures": "mine/#"})
    walk.api("PATCH", path, {"captures": ["theirs/#"]})
    page.do("reload")
    page.ask("Edit")
    page.inspect("frame-overtaken", "so it is not back: mine/#")
    assert value_of(page, "Captures") == "theirs/#"
    page.answer("Cancel")

    walk.api("PUT", "/v1/products/kept", {"auth": ["password"]})
    walk.open("usage")
    page.ask("New quota")
    page.fill({"Owner": "kept", "Sessions": "3"})
    page.do("reload")
    page.act("New quota", "Save")
    assert walk.api("GET", "/v1/quotas/kept")["sessions"] == 3

    walk.open("queues/mail/settings")
    page.ask("Edit ownership")
    page.fill({"Description": "discarded"})
    page.answer("Cancel")
    page.ask("Edit ownership")
    assert value_of(page, "Description") == ""
    page.answer("Cancel")


def test_frame_no_secret_is_stored(walk, page):
    def stored():
        return page.do("evaluate", "JSON.stringify([{...sessionStorage}, {...localStorage}])")
    walk.api("PUT", "/v1/products/locked", {"auth": ["password"]})
    walk.open("queues/mail/settings")
    page.ask("Edit endpoints")
    page.fill({"Push to": '{"url": "https://example.com/hush"}', "Check back at": '{"secret": "hush"}'})
    assert "hush" not in stored()
    page.answer("Cancel")
    walk.open("devices?product=locked")
    page.ask("New device")
    page.fill({"Name": "remembered", "Logs in with": "A password that I choose", "Password": "hush-hush-hush"})
    assert "remembered" in stored() and "hush" not in stored()
    page.do("press", "Escape")
    page.click("Sign out")
    page.see("An admin makes a token")
    walk.role = None
    assert "remembered" not in stored()


def test_frame_changes_carry_their_revision(walk, page):
    walk.api("PUT", "/v1/products/raced", {"auth": ["password"]})
    walk.api("PUT", "/v1/topics/raced", {})
    for view, button, path, first, second in (
            ("queues/raced", "Delete", "queues/raced", {"delay_s": 1}, {"delay_s": 2}),
            ("streams/raced", "Delete", "streams/raced", {"partitions": 1}, {"partitions": 2}),
            ("usage?owner=raced", "Lift", "quotas/raced", {"sessions": 1}, {"sessions": 2}),
            ("app-topics/raced", "Delete", "topics/raced", {"description": "a"}, {"description": "b"}),
            ("app-topics/raced", "Unsubscribe", "topics/raced/subscriptions/s", {"queue": "a"}, {"queue": "b"})):
        walk.api("PUT", f"/v1/{path}", first)
        walk.open(view)
        page.ask(button)
        walk.api("PUT", f"/v1/{path}", second)
        refused(page, button, STALE)
        assert walk.node.get(f"/v1/{path.removesuffix('/subscriptions/s')}")[0] == 200
    assert walk.api("GET", "/v1/topics/raced")["subscriptions"][0]["queue"] == "b"

    walk.open("queues/raced/settings")
    page.ask("Edit delivery")
    walk.api("PATCH", "/v1/queues/raced", {"delay_s": 3})
    page.submit("Save", {"Lease in seconds": "45"})
    page.inspect("frame-conflict", STALE)
    page.answer("Cancel")
    page.see("3 s")
    page.act("Edit delivery", "Save")
    assert [walk.api("GET", "/v1/queues/raced")[key] for key in ("delay_s", "visibility_timeout_s")] == [3, 45]


def test_frame_one_message_is_received_or_deleted(walk, page):
    def counts(*names):
        return [walk.api("GET", "/v1/queues/single")["counts"][name] for name in names]
    walk.api("POST", "/v1/queues/single/messages", {"messages": [{"payload": f"letter {n}"} for n in range(3)]})
    walk.open("queues/single")
    page.ask("Delete", row="letter 1")
    page.inspect("frame-delete-message", "no rewind brings it back")
    page.answer("Delete")
    assert payloads(walk, "single") == ["letter 0", "letter 2"]
    for button, left in ("Give back", [2, 0, 0]), ("Acknowledge", [1, 0, 1]):
        page.ask("Receive")
        page.click("Receive")
        page.inspect("frame-received", "Received from single")
        assert counts("leased") == [1]
        page.answer(button)
        assert counts("messages", "leased", "acknowledged") == left
    page.inspect("frame-queue", "ready")
    page.ask("Receive")
    page.click("Receive")
    page.see("Received from single")
    walk.api("POST", "/v1/queues/single/purge", {"confirm": True})
    refused(page, "Acknowledge", "you no longer hold this message")
    page.act("Receive")
    page.see("No message is ready")


def test_frame_connect_offers_the_ca(walk, page):
    with Hub(walk.cluster.program).with_tls(anonymous=False, auth=["password"]) as hub:
        variables = register(walk, hub)
        visit(walk, page, hub, "connect?device=thermo/d1")
        page.inspect("frame-connect", "--cafile ca.crt")
        page.do("download", "Download ca.crt", str(hub.folder))
        [line] = [one for one in page.texts("[aria-label=Publish] pre") if "--cafile" in one]
        walk.until("a publish over TLS", lambda: "received PUBACK" in shell(hub, f"{line} -d", **variables))
        page.fresh()


def test_frame_an_alarm_leads_to_its_queue_and_rule(walk, page):
    walk.client("sensor-5").publish("plant/5/up", '{"temp": [1]}')
    walk.open("alarms")
    page.inspect("frame-alarms", "Parked: parked.rule.hot", "choose Send back all")
    page.click("Open the queue", row="Parked: parked.rule.hot")
    page.inspect("frame-parked", "Parked by", "a number is needed")
    page.click("rule:hot", row="a number is needed")
    page.see("Save and activate")
    assert value_of(page, "Name") == "hot"


def test_frame_an_alarm_is_silenced_for_a_time(walk, page):
    walk.client("sensor-6").publish("plant/6/up", '{"temp": [1]}')
    walk.open("alarms")
    page.click("Silence", row="Parked: parked.rule.hot")
    page.answer("Silence", {"Reason": "a fix is on its way"})
    page.inspect("frame-silenced", "Silences", "a fix is on its way")
    assert [one["alarm"] for one in walk.node.read("/v1/alarms")["silences"]] == ["parked/parked.rule.hot"]
    page.click("End", row="a fix is on its way")
    page.answer("End")
    walk.until("the end of the silence", lambda: not walk.node.read("/v1/alarms")["silences"])


def test_frame_the_audit_log_finds_what_it_shows(walk, page):
    token = walk.token("operator", description="Jürgen Meier")["token"]
    walk.fetch("DELETE", "/v1/retained?filter=Cellar%2F%23", headers={"Authorization": f"Bearer {token}"})
    for label, text in ("Who", "JÜRGEN m"), ("Contains", "meier"), ("Contains", "cellar/#"):
        walk.open("audit?text=no+record+has+this")
        page.see("No record matches")
        page.submit("Search", {"Contains": "", label: text})
        page.see("DELETE /v1/retained?filter=Cellar/#")
        assert "PUT /v1/queues/mail" not in page.texts("td code")
    page.inspect("frame-audit", "Jürgen Meier")


def test_frame_errors_name_the_field(walk, page):
    walk.open("queues")
    page.ask("New queue")
    refused(page, "Create", "“Attempts at most” needs a “Dead letters go to” queue",
            {"Name": "wrong", "Attempts at most": "3"})
    assert walk.node.get("/v1/queues/wrong")[0] == 404
    walk.open("retained")
    page.submit("Search", {"Topic filter": "a/#/b"})
    page.inspect("frame-filter", "“Topic filter”: must be")
    assert "%23" not in page.texts("main")[0]


def test_frame_a_lost_answer_claims_nothing(walk, page):
    walk.api("PUT", "/v1/queues/lossy", {"delay_s": 0})
    walk.open("queues/lossy")
    page.ask("Send")
    page.do("loseAnswer", "**/v1/queues/lossy/messages")
    page.submit("Send", {"Payload": "once"})
    page.inspect("frame-unknown", UNKNOWN)
    page.answer("Send")
    assert payloads(walk, "lossy") == ["once"]
    page.see("The earlier try had stored the message")

    page.ask("Delete")
    page.do("loseAnswer", "**/v1/queues/lossy?*")
    page.click("Delete")
    page.see(UNKNOWN)
    refused(page, "Delete", "Your try without an answer may have been carried out")
    assert walk.node.get("/v1/queues/lossy")[0] == 404


TESTS = [test for name, test in list(globals().items()) if name.startswith("test_frame_")]
