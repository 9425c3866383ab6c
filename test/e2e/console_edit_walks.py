"""The walks of console_test.py in which edits of rules meet somebody else's change, a reload or a lost answer."""
import json

from client import Client
from console_rule_walks import files_in_force, in_force, rule, write
from hub import Hook, Hub

# The next PUT is carried out, but the page gets no answer.
LOSE_AN_ANSWER = """(ask => { window.fetch = async (url, options) => {
    const answer = await ask(url, options);
    if (options?.method !== "PUT") return answer;
    window.fetch = ask;
    throw new TypeError("lost");
} })(fetch)"""
# The page gets the answer to the next PUT only when `answerNow` is called.
HOLD_AN_ANSWER = """(ask => { window.fetch = async (url, options) => {
    const answer = await ask(url, options);
    if (options?.method !== "PUT") return answer;
    window.fetch = ask;
    await new Promise(done => { window.answerNow = done; });
    return answer;
} })(fetch)"""


def text_of(name, queue):
    return json.dumps([rule(name, f"SELECT VALUE payload FROM '{name}/#'", queue)], indent=2)


def put(walk, texts, **more):
    """Somebody else changes these files. Returns the active version."""
    files = [{"name": name, "text": text} for name, text in (files_in_force(walk) | texts).items()]
    active = walk.api("PUT", "/v1/rules?confirm=true", {"files": files, **more})["active"]
    walk.rules_run(active)
    return active


def routes(walk, topic, queue):
    walk.api("POST", "/v1/publish", {"topic": topic, "payload": "1"})
    walk.holds(queue, 1)


def reload(page):
    page.do("evaluate", "document.body.id = 'before'; setTimeout(() => location.reload())")
    page.do("wait", "body:not(#before) main", "visible")


def refuses(page, button, text):
    page.click(button)
    page.do("wait", f"dialog [role=alert]:has-text('{text}')", "visible")
    page.answer("Cancel")


def test_edits_whose_answer_is_late_leave_one_where_one_has_gone(walk, page):
    with in_force(walk, rule("late", "SELECT * FROM 'late/#'")):
        walk.open("rules/rule/late")
        page.fill({"Description": "mine"})
        page.see("No errors")
        page.do("evaluate", HOLD_AN_ANSWER)
        page.click("Save and activate")
        walk.until("the held answer", lambda: page.do("evaluate", "!!window.answerNow"))
        page.click("Sinks")
        page.do("evaluate", "answerNow()")
        page.see(f"Version {walk.api('GET', '/v1/rules')['active']} is active")
        assert page.do("evaluate", "location.hash") == "#/sinks"


def test_edits_cannot_replace_files_that_are_withheld(walk, page):
    hook = Hook()
    rules = [{"sink": "web", "url": hook.url},
             {"id": "up", "sql": "SELECT * FROM 'up'", "actions": [{"http": {"sink": "web"}}]}]
    with Hub(walk.cluster.program, rules) as hub:
        proof = json.dumps({"token": hub.post("/v1/tokens", {"role": "operator"})[1]["token"]})
        walk.role = None
        page.fresh()
        page.do("open", f"{hub.api}/#/rules/edit")
        page.do("evaluate", f"fetch('v1/session', {{method: 'POST', body: '{proof}'}}).then(answer => answer.text())")
        reload(page)
        page.see("only an admin may read them")
        walk.shows("main button", [])
        page.inspect("rules-withheld", "You cannot change the rules here")
        page.click("In force")
        page.click("New rule")
        page.see("You cannot change the rules here")
        walk.shows("main button", [])
        Client().connect(hub).publish("up", "{}")
        walk.until("the delivery", lambda: hook.calls)
        page.fresh()


def test_edits_of_two_people_both_count(walk, page):
    with in_force(walk):
        put(walk, {"a.json": text_of("a", "a1"), "b.json": text_of("b", "b1")})
        walk.open("rules/edit?file=a.json")
        write(page, text_of("a", "a2"))
        put(walk, {"b.json": text_of("b", "b2")})
        page.ask("Review and activate")
        put(walk, {"c.json": text_of("c", "c1")})
        page.answer("Activate")
        for name, queue in ("a", "a2"), ("b", "b2"), ("c", "c1"):
            routes(walk, name, queue)

        walk.open("rules/edit?file=a.json")
        write(page, text_of("a", "mine"))
        page.ask("Review and activate")
        put(walk, {"a.json": text_of("a", "theirs")})
        refuses(page, "Activate", "Somebody has changed a.json")
        routes(walk, "a", "theirs")
        page.inspect("rules-conflict", "since you began to edit it")
        page.act("Keep mine")
        page.act("Review and activate", "Activate")
        routes(walk, "a", "mine")


def test_edits_survive_a_roll_back_that_was_asked_before(walk, page):
    with in_force(walk, rule("lift", "SELECT * FROM 'lift'")):
        put(walk, {"door.json": "[]"})
        for button, queue in ("Roll back", "doors"), ("Return to rules_dir", "gates"):
            walk.open("rules/versions")
            page.ask(button)
            theirs = put(walk, {"door.json": text_of("door", queue)})
            refuses(page, button, f"version {theirs} has become active")
            routes(walk, "door", queue)


def test_edits_that_were_withdrawn_are_not_promoted(walk, page):
    def start(queue):
        put(walk, {"site.json": text_of("pump", queue)}, canary={"percent": 100, "manual": True})
        return walk.api("GET", "/v1/rules/canary")["version"]
    with in_force(walk, *json.loads(text_of("pump", "pumps"))):
        first = start("first")
        walk.open("rules")
        page.ask("Promote")
        walk.api("DELETE", "/v1/rules/canary")
        refuses(page, "Promote", f"the canary of version {first} was withdrawn")
        routes(walk, "pump", "pumps")

        page.see("an operator withdrew it")
        start("second")
        page.ask("Withdraw")
        walk.api("DELETE", "/v1/rules/canary")
        third = start("third")
        refuses(page, "Withdraw", f"version {third} is being tried")
        page.see(f"Canary: version {third}")
        page.act("Promote")
        walk.rules_run(third)
        routes(walk, "pump", "third")


def test_edits_of_others_are_shown(walk, page):
    with in_force(walk, *json.loads(text_of("fan", "fans"))):
        walk.open("rules")
        page.see("fan/#")
        theirs = put(walk, {"site.json": text_of("fan", "fans").replace("fan/#", "blower/#")})
        page.see("blower/#")
        walk.shows("main > header .badge", [f"Version {theirs}"])
        page.click("Edit")
        write(page, text_of("fan", "mine"))
        put(walk, {"site.json": text_of("fan", "newest")})
        page.act("Discard")
        page.see('"newest"')


def test_edits_outlast_a_reload_and_a_lost_answer(walk, page):
    with in_force(walk, *json.loads(text_of("valve", "valves"))):
        before = walk.api("GET", "/v1/rules")["versions"][-1]["version"]
        walk.open("rules/edit")
        write(page, text_of("valve", "reloaded"))
        reload(page)
        page.see('"reloaded"')
        page.ask("Review and activate")
        page.do("evaluate", LOSE_AN_ANSWER)
        page.click("Activate")
        page.see("may have been done or not")
        page.answer("Activate")
        routes(walk, "valve", "reloaded")

        page.click("New rule")
        page.fill({"Name": "typed"})
        page.fill({"Queue": "typed"}, row="action 1")
        reload(page)
        page.do("evaluate", LOSE_AN_ANSWER)
        page.click("Save and activate")
        page.see("may have been done or not")
        page.click("Save and activate")
        page.see("in force already")
        walk.rules_run(before + 2)
        walk.api("POST", "/v1/publish", {"topic": "plant/1/up", "payload": '{"temp": 31}'})
        walk.holds("typed", 1)

        page.click("Edit")
        write(page, text_of("valve", "hush"))
        page.click("Sign out")
        page.see("An admin makes a token")
        assert page.do("evaluate", "sessionStorage.length") == 0


def test_edits_that_no_message_reaches_are_not_called_the_same(walk, page):
    with in_force(walk, rule("tap", "SELECT payload.t AS degrees FROM 'tank/#' WHERE payload.t > 0", "tanks"),
                  rule("frost", "SELECT * FROM 'cellar/#'")) as text:
        walk.api("POST", "/v1/publish", {"topic": "tank/1", "payload": '{"t": 5}'})
        walk.holds("tanks", 1)
        walk.open("rules/edit")
        write(page, text.replace("> 0", "> 10"))
        page.submit("Replay", {"Queue": "tanks"})
        page.inspect("rules-replay-idle", "No rule fires for the 1 message")
        write(page, text.replace("payload.t >", "payload.degrees >").replace("cellar/", "vault/"))
        page.click("Replay")
        page.see("1 of 1 message would be routed differently", "no message makes it fire: frost.")


def test_edits_mend_a_traced_message(walk, page):
    with in_force(walk, rule("sum", "SELECT payload.n + 1 AS n FROM 'sum'", "sums")):
        walk.api("POST", "/v1/traces", {"topic": "sum"})

        def traced():
            walk.api("POST", "/v1/publish", {"topic": "sum", "payload": '{"n": [1]}'})
            return walk.api("GET", "/v1/traces/messages?topic=sum")["messages"]
        walk.open(f"trace/{walk.until('a traced message', traced)[0]['id']}")
        page.see("Failed:")
        put(walk, {"site.json": text_of("sum", "sums")})
        walk.command("causeway queue redrive parked.rule.sum --all")
        page.see("waits in queue sums")
        taken = walk.api("POST", "/v1/queues/sums/receive", {"max": 256})["messages"]
        walk.api("POST", "/v1/queues/sums/ack", {"receipts": [one["receipt"] for one in taken]})
        page.inspect("trace-sent-back", "Done:", "sent back from queue parked.rule.sum", "consumed from queue sums")


def test_edits_with_faults_are_explained(walk, page):
    def alert(text):
        walk.until(text, lambda: any(text in one for one in page.texts("[role=alert]")))
    tested = rule("heat", "SELECT payload.a AS a, payload.b AS b FROM 'heat'") | {"tests": [
        {"name": "both", "topic": "heat", "payload": {"a": 1, "b": 2},
         "expect": [{"action": "queue", "name": "cold"}, {"action": "queue", "name": "heat"}]}]}
    with in_force(walk, tested):
        walk.open("rules/edit")
        page.inspect("rules-test-failed", "Test both of heat fails")
        alert("\noutput 2")
        page.miss("\\u{a}")
        page.submit("Try", {"Topic": "heat/#"})
        alert("Topic must be")
        write(page, text_of("heat", "heat"))
        page.ask("Try on a share of clients")
        page.submit("Start the canary", {"For at least, in seconds": "0"})
        alert("“For at least, in seconds” must be")
        page.answer("Cancel")
        page.act("Discard")

        walk.open("rules/rule/heat")
        page.fill({"Queue": "too hot"}, row="action 1")
        alert("Action 1: Queue must be")
        page.inspect("rule-fault")
        walk.open("rules/new")
        page.submit("Save and activate", {"Name": "heat"})
        alert("A rule with the name heat exists already")
        walk.open("trace")
        page.ask("Start a trace")
        page.submit("Start", {"One message in": "0"})
        alert("“One message in”")
        page.answer("Cancel")


TESTS = [test for name, test in list(globals().items()) if name.startswith("test_")]
