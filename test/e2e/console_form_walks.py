"""The walks of console_test.py through the forms, each as far as a real client's login or message."""
import json

from console_rule_walks import in_force
from endpoint import Endpoint
from local_cluster import ROOT, LocalCluster
from rig.cluster import own_hosts

# As people write them: with a byte order mark, CRLF, comments, trailing commas, and what no field shows.
BY_HAND = "\ufeff" + """// the rules of hall 7
[
  {
    "id": "serials", // do not rename
    "sql": "SELECT payload.serial AS n FROM 'hall/+'",
    /* Billing reads this queue. */
    "actions": [{"queue": {"name": "serials", "tags": ["a"], "body": {"n": "${n}", "f": 1.0}}},],
    "tests": [{"topic": "hall/1", "payload": {"serial": 9223372036854775807}, "expect": [{"action": "queue"}]}]
  },
  {"sink": "vault", "url": "http://127.0.0.1:1/", "headers": {"X-Key": {"env": "CAUSEWAY_SINK_KEY"}},
   "breaker": {"failures": 9}}, // the last
]
""".replace("\n", "\r\n")


def write(page, label, text):
    page.do("focus", label)
    page.do("press", "Control+a")
    page.do("press", "Delete")  # or Chromium tries to carry the first word's colour over, against the CSP
    page.do("type", text)


def files_in_force(walk):
    rules = walk.api("GET", "/v1/rules")
    version = next(one for one in rules["versions"] if one["version"] == rules["active"])
    return {file["name"]: file["text"] for file in version["files"]}


def activated(walk, page, click):
    """Waits until the version that the click makes runs everywhere, and the page knows."""
    newest = walk.api("GET", "/v1/rules")["versions"][-1]["version"]
    click()
    page.see(f"Version {newest + 1} is active")
    walk.rules_run(newest + 1)


def test_forms_keep_what_they_do_not_know(walk, page):
    with in_force(walk):
        walk.rules_run(walk.api("PUT", "/v1/rules", {"files": [{"name": "hall.json", "text": BY_HAND}]})["active"])
        walk.open("rules")
        activated(walk, page, lambda: page.click("Rule serials is enabled"))
        wanted = BY_HAND.replace("}]}]\r\n", '}]}],\r\n    "enabled": false\r\n')
        assert files_in_force(walk) == {"hall.json": wanted}
        page.do("wait", "[role=switch][aria-checked=false]", "visible")
        activated(walk, page, lambda: page.click("Rule serials is enabled"))
        assert files_in_force(walk) == {"hall.json": BY_HAND}

        page.click("serials")
        page.fill({"Queue": "numbers"}, row="action 1")
        page.inspect("form-rule-by-hand", "Change this in the JSON", "1 test passed")
        wanted = BY_HAND.replace("hall 7", "hall 8")  # by somebody else, meanwhile
        walk.rules_run(walk.api("PUT", "/v1/rules", {"files": [{"name": "hall.json", "text": wanted}]})["active"])
        activated(walk, page, lambda: page.click("Save and activate"))
        page.click("Sinks")
        activated(walk, page, lambda: page.act("Edit", "Save", {"URL": "http://127.0.0.1:1/new"}))
        wanted = wanted.replace('"name": "serials"', '"name": "numbers"').replace(":1/", ":1/new")
        assert files_in_force(walk) == {"hall.json": wanted}

        walk.open("rules/rule/serials")
        page.fill({"Description": "mine"})
        theirs = [{"name": "hall.json", "text": wanted.replace("hall/+", "hall/#")}]
        walk.rules_run(walk.api("PUT", "/v1/rules", {"files": theirs})["active"])
        page.click("Save and activate")
        page.see("Somebody has changed this")
        page.act("Discard")


def test_forms_make_a_rule_and_a_sink(walk, page):
    endpoint = Endpoint(0)
    walk.stack.callback(endpoint.stop)
    with in_force(walk):
        walk.open("sinks")
        page.ask("New sink")
        page.submit("Create", {"Name": "pager", "URL": "ftp://127.0.0.1/", "Dead-letter queue": "pager-dead",
                               "Headers, one on each line": "X-Site: Lyon: north"})
        page.do("wait", "dialog [role=alert]", "visible")
        page.fill({"URL": f"http://127.0.0.1:{endpoint.port}"})
        page.inspect("form-sink")
        activated(walk, page, lambda: page.answer("Create"))
        page.click("pager-dead")
        page.inspect("no-dead-letters", "There are no dead letters")
        assert not page.texts("main [role=alert]")

        page.click("Rules")
        page.click("New rule")
        sql = "SELECT topic(2) AS oven, payload.t AS \"t\" -- in °C\nFROM 'oven/+'\nWHERE payload.t > 200"
        write(page, "SQL", sql.replace("WHERE", "WHEER"))
        page.do("wait", ".fault:text-is('WHEER')", "visible")
        write(page, "SQL", sql)
        page.fill({"Name": "ovens"})
        page.fill({"Action": "Send to an HTTP sink", "Sink": "pager",
                   "Path behind its URL": "/${oven}"}, row="action 1")
        page.click("Add action")
        page.fill({"Action": "Publish to a topic", "To topic": "fire/${oven}", "QoS": "1"}, row="action 2")
        page.click("Queues")  # what was typed waits
        walk.open("rules/new")
        page.see("No errors")
        page.submit("Try", {"Topic": "oven/1", "Payload": '{"t": 250}'})
        page.inspect("form-rule", "ovens fires")
        activated(walk, page, lambda: page.click("Save and activate"))
        assert json.loads(files_in_force(walk)["console.json"])[1]["sql"] == sql

        brigade, oven = walk.client("brigade"), walk.client("oven")
        brigade.subscribe("fire/#")
        oven.publish("oven/1", '{"t": 250}')
        assert walk.until("the sink's call", lambda: endpoint.accepted) == ['{"oven":"1","t":250}']
        assert endpoint.last_head.startswith("post /1 ") and "x-site: lyon: north" in endpoint.last_head
        page.inspect("rules-switch", "ovens")
        for heat, state in (260, "false"), (270, "true"):
            activated(walk, page, lambda: page.click("Rule ovens is enabled"))
            page.do("wait", f"[role=switch][aria-checked={state}]", "visible")
            oven.publish("oven/1", json.dumps({"t": heat}))
        brigade.expect('{"oven":"1","t":250}', '{"oven":"1","t":270}')

        page.click("Sinks")
        page.ask("Delete")
        page.click("Delete")
        page.do("wait", "dialog [role=alert]", "visible")  # the rule uses it
        page.answer("Cancel")
        walk.open("rules/rule/ovens")
        activated(walk, page, lambda: page.act("Delete"))
        page.click("Sinks")
        activated(walk, page, lambda: page.act("Delete"))
        assert "console.json" not in files_in_force(walk)


def test_forms_take_over_from_rules_dir(walk, page):
    examples = ROOT / "docs/examples/rules"
    walk.role = None
    with LocalCluster.fresh(walk.cluster.program, 1, 1, examples, hosts=own_hosts().format("10{}")) as hub:
        page.fresh()
        page.do("open", f"{hub.node(1).api}/#/rules")
        page.ask("Rule fahrenheit is enabled")
        page.inspect("rules-first-version", "no node reads its rules_dir")
        page.answer("Activate")
        page.see("Version 1 is active")
        rules = hub.node(1).read("/v1/rules")
        assert [rule["id"] for rule in rules["evaluated"]["rules"] if not rule["enabled"]] == ["fahrenheit"]
        assert {file["name"]: file["text"].replace(',\n    "enabled": false', "")
                for file in rules["versions"][0]["files"]} == {f.name: f.read_text() for f in examples.glob("*.json")}
        page.fresh()


TESTS = [test for name, test in list(globals().items()) if name.startswith("test_")]
