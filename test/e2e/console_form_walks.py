"""The walks of console_test.py through the forms, each as far as a real client's login or message."""
import base64
import hashlib
import hmac
import json
import re
import time
import types

from client import Client
from console_rule_walks import files_in_force, in_force
from endpoint import Endpoint
from local_cluster import ROOT, LocalCluster
from rig.cluster import own_hosts

DEVICE_PORT = 1884
FLEET = 100_000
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


def attempt(walk, user, password, client_id=None):
    """The client if it got in."""
    device = Client(client_id or user)
    device.mqtt.username_pw_set(user, password)
    device.connect(types.SimpleNamespace(host=walk.cluster.node(3).host, tcp=DEVICE_PORT), expect=None)
    if device.connack[0] != 0:
        return device.drop()
    walk.stack.callback(device.mqtt.disconnect)
    return device


def log_in(walk, *credentials):
    return walk.until("the login", lambda: attempt(walk, *credentials))


def take_secret(page):
    page.see("never shown again")
    return page.texts("dialog pre")[0]


def write(page, label, text):
    page.do("focus", label)
    page.do("press", "Control+a")
    page.do("press", "Delete")  # or Chromium tries to carry the first word's colour over, against the CSP
    page.do("type", text)


def activated(walk, page, click):
    """Waits until the version that the click makes runs everywhere, and the page knows."""
    newest = walk.api("GET", "/v1/rules")["versions"][-1]["version"]
    click()
    page.see(f"Version {newest + 1} is active")
    walk.rules_run(newest + 1)


def test_forms_make_a_device_that_logs_in(walk, page):
    walk.open("products")
    page.ask("New product")
    page.fill({"Name": "boiler", "Description": "In the cellars"})
    page.click("Add permission")
    page.fill({"Effect": "Deny", "Topics, one on each line": "boiler/+/up/secret\n"}, row="permission 3")
    page.click("Move up permission 3")
    page.click("Move up permission 2")
    page.inspect("form-product")
    page.click("JSON")
    page.inspect("form-product-json", '"In the cellars"')
    page.answer("Create")
    permissions = walk.api("GET", "/v1/products/boiler")["permissions"]
    assert [one["effect"] for one in permissions] == ["deny", "allow", "allow"]

    page.ask("New device")
    page.fill({"Name": "b1", "Tags": "site: Lyon\nfloor=-1"})
    page.inspect("form-device")
    page.click("Create")
    first = take_secret(page)
    page.click("Copy")
    page.inspect("form-password", "boiler/b1", "Copied")
    page.answer("Close")
    page.see("offline", "1 password", "floor=-1")
    app = walk.client("boiler-app")
    app.subscribe("boiler/#")
    device = log_in(walk, "boiler/b1", first)
    for level in "secret", "heat":
        device.publish(f"boiler/b1/up/{level}", level)
    app.expect("heat")
    page.inspect("device-online", "online")

    page.ask("New secret")
    page.fill({"The old one stays valid": "No longer"})
    page.inspect("form-secret")
    page.click("New secret")
    second = take_secret(page)
    page.answer("Close")
    walk.until("the old password's connection ends", lambda: device.disconnected is not None)
    device.drop()
    log_in(walk, "boiler/b1", second).disconnect()
    page.act("New secret", fields={"Logs in with": "A password that I choose", "Password": "correct horse"})
    for password in "correct horse", second:
        log_in(walk, "boiler/b1", password).disconnect()
    assert not attempt(walk, "boiler/b1", first)

    walk.open("devices?product=boiler")
    page.ask("New device")
    page.submit("Create", {"Name": "b1"})
    page.see("boiler/b1 exists already")
    page.answer("Cancel")


def test_usage_names_owners_and_sets_quotas(walk, page):
    markup = "<img src=x onerror=document.title=1>"
    walk.api("PUT", "/v1/products/kettle", {"auth": ["password"]})
    walk.api("PUT", "/v1/devices/kettle/k1", {"password": "correct horse"})
    token = walk.token("app", queues=["kettle"], description=markup)
    walk.open("usage")
    page.ask("New quota")
    page.submit("Save", {"Owner": "nobody", "Sessions": "5"})
    page.inspect("form-quota", "no such product")
    page.answer("Save", {"Owner": f"token:{token['id']}"})
    page.act("Set quota", "Save", {"Retained messages": "50000"}, row="kettle")
    page.inspect("usage", markup, "Devices: 1", "Retained messages: 0 of 50,000", "Sessions: 0 of 5", "No owner")
    assert walk.api("GET", "/v1/quotas/kettle")["retained_messages"] == 50000
    page.click("kettle")
    page.inspect("usage-owner", "What it holds", "50,000")
    page.act("Lift")
    page.miss("50,000")
    assert [one["owner"] for one in walk.api("GET", "/v1/quotas")["quotas"]] == [f"@token:{token['id']}"]
    walk.open("usage")
    page.click("No owner")
    page.see("what rules have made", "Queues")


def test_forms_take_a_user_of_any_name(walk, page):
    name = "ann b/100%41@example.com"
    walk.api("PUT", "/v1/products/people", {"auth": ["password"]})
    walk.open("products/people")
    page.act("New device", "Create", {"Name": name, "Logs in with": "A password that I choose", "Password": "pä ss%"})
    walk.shows("h1", [f"people/{name}"])
    user = log_in(walk, name, "pä ss%", "her-phone")
    walk.open("devices?product=people&online=true")
    page.click(f"people/{name}")
    page.see("online", "her-phone")
    user.disconnect()
    page.see("offline")
    page.act("Delete")
    assert not walk.api("GET", "/v1/devices?product=people")["devices"]


def test_forms_give_a_secret_that_signs(walk, page):
    def signs_in(secret):
        user = f"valve/v1;1;1;{int(time.time()) + 3600}"
        signature = hmac.new(base64.b64decode(secret), user.encode(), hashlib.sha256).hexdigest()
        log_in(walk, user, f"{signature};hmacsha256", "valve/v1").disconnect()
    walk.api("PUT", "/v1/products/valve", {"auth": ["hmac"]})
    walk.open("products/valve")
    for button, submit, fields in ("New device", "Create", {"Name": "v1"}), ("New secret", "New secret", {}):
        page.ask(button)
        page.submit(submit, fields)
        signs_in(take_secret(page))
        page.answer("Close")


def test_forms_keep_what_they_do_not_know(walk, page):
    def saved(path, fields):
        before = walk.api("GET", f"/v1/{path}")
        walk.open(path)
        page.act("Edit", "Save", fields)
        after = walk.api("GET", f"/v1/{path}")
        return {key: after.get(key) for key in before | after
                if before.get(key) != after.get(key) and key != "revision"}
    narrow = [{"effect": "allow", "action": "publish", "topics": ["a", " b"], "qos": [1], "retain": False}]
    walk.api("PUT", "/v1/products/lift", {"auth": ["x509", "hmac"], "permissions": narrow,
                                          "limits": {"inflight_bytes_max": 70000},
                                          "registration": {"enabled": True, "create": True, "secrets": ["s" * 16]}})
    walk.api("PUT", "/v1/devices/lift/l1", {"subject": "CN=l1", "secrets": ["s" * 16], "certificates": ["a" * 64],
                                            "enabled": False, "tags": {"note": " in: out "}})
    assert saved("products/lift", {"Action": "Publish and subscribe"}) == {
        "permissions": [{**narrow[0], "action": "both"}]}
    walk.open("devices/lift/l1")
    page.see("1 secret, 1 certificate")
    assert saved("devices/lift/l1", {}) == {}
    assert saved("devices/lift/l1", {"Tags": 'note=" in: out ", floor=2'}) == {
        "tags": {"note": " in: out ", "floor": "2"}}
    walk.api("PUT", "/v1/devices/lift/l2", {"client_id": "car-2", "limits": {"publish_rate_max": 5}})
    assert saved("devices/lift/l2", {"A further client id": "", "Messages a second": ""}) == {
        "client_id": None, "limits": None}

    with in_force(walk):
        walk.rules_run(walk.api("PUT", "/v1/rules?confirm=true",
                                {"files": [{"name": "hall.json", "text": BY_HAND}]})["active"])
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
        walk.rules_run(walk.api("PUT", "/v1/rules?confirm=true",
                                {"files": [{"name": "hall.json", "text": wanted}]})["active"])
        activated(walk, page, lambda: page.click("Save and activate"))
        page.click("Sinks")
        activated(walk, page, lambda: page.act("Edit", "Save", {"URL": "http://127.0.0.1:1/new"}))
        wanted = wanted.replace('"name": "serials"', '"name": "numbers"').replace(":1/", ":1/new")
        assert files_in_force(walk) == {"hall.json": wanted}

        walk.open("rules/rule/serials")
        page.fill({"Description": "mine"})
        theirs = [{"name": "hall.json", "text": wanted.replace("hall/+", "hall/#")}]
        walk.rules_run(walk.api("PUT", "/v1/rules?confirm=true", {"files": theirs})["active"])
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
        page.see("Rules still send to pager")
        page.answer("Close")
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
        page.inspect("rules-first-version", "kept as a version")
        page.answer("Activate")
        page.see("Version 2 is active")
        rules = hub.node(1).read("/v1/rules")
        assert [rule["id"] for rule in rules["evaluated"]["rules"] if not rule["enabled"]] == ["fahrenheit"]
        folder = {file.name: file.read_text() for file in examples.glob("*.json")}
        texts = {one["version"]: {file["name"]: file["text"] for file in one["files"]} for one in rules["versions"]}
        assert texts[1] == folder, texts[1]
        assert {name: re.sub(r',\n +"enabled": false', "", text) for name, text in texts[2].items()} == folder, texts[2]
        page.click("Versions")
        page.act("Return to rules_dir")
        page.see("From rules_dir")
        page.fresh()


def test_a_device_is_found_in_a_fleet(walk, page):
    def found(query):
        keys, after = [], ""
        while after is not None:
            answer = walk.api("GET", f"/v1/devices?product=meter&after={after}&{query}")
            assert answer.get("examined", 0) <= 21_000
            keys, after = keys + [device["name"] for device in answer["devices"]], answer.get("next")
        return keys
    walk.api("PUT", "/v1/products/meter", {"auth": ["password"], "any_client_id": True})
    for begin in range(0, FLEET, 2000):
        lines = [{"product": "meter", "name": f"m{n:06}", "tags": {"site": "Oslo" if n % 997 else "Lyon"}}
                 for n in range(begin, begin + 2000)]
        body = "\n".join(map(json.dumps, lines))
        walk.until("the import", lambda: json.loads(walk.fetch(
            "POST", "/v1/devices/import?mode=create", body, walk.node.headers()).body).get("done") == 2000)
    last = f"m{FLEET - 1:06}"
    for name, client_id in ("m000002", None), (last, "any id"):
        password = walk.api("POST", f"/v1/devices/meter/{name}/rotate", {"generate": "password"})["password"]
        log_in(walk, f"meter/{name}", password, client_id)
    assert found("search=LYON+site%3D&max=7") == [f"m{n:06}" for n in range(0, FLEET, 997)]
    assert found("prefix=m00000&online=false&max=4") == [f"m00000{n}" for n in range(10) if n != 2]
    for query in "online=yes", f"search={'x' * 257}":
        assert walk.fetch("GET", f"/v1/devices?{query}", headers=walk.node.headers()).status == 400

    walk.open("devices?product=meter")
    page.inspect("devices-fleet", "meter/m000049", "online", "At least")
    page.click("Count all")
    page.see(f"{FLEET:,} devices: 2 online, 0 disabled.")
    walk.open("devices?product=meter&tag=site%3DLyon")  # each request finds about 20
    walk.shows("td a", [f"meter/m{n:06}" for n in range(0, 50 * 997, 997)])
    walk.open("devices?product=meter")
    page.submit("Search", {"Name or tag": last[1:]})
    walk.shows("td a, td .badge", [f"meter/{last}", "online"])
    walk.open("devices?product=meter&online=true")
    walk.shows("td a", ["meter/m000002", f"meter/{last}"])


TESTS = [test for name, test in list(globals().items()) if name.startswith("test_")]
