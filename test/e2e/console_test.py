"""A real browser walks every view of the console against a cluster of three that asks everybody for a token."""
import argparse
import contextlib
import gzip
import http.client
import json
import os
import pathlib
import re
import socket
import subprocess
import tempfile
import time
import traceback
import types

import chromium
import console_device_walks
import console_edit_walks
import console_fleet_walks
import console_form_walks
import console_frame_walks
import console_rule_walks
import console_sink_walks
import console_start_walks
import console_steering_walks
import console_stream_walks
import node_clients
from client import Client
from console_form_walks import DEVICE_PORT
from hub import Hook, wait_until
from local_cluster import ROOT, STEADY_LEADERS, LocalCluster
from rig.campuses import Campuses

MARKUP = "<img src=x onerror=document.title=1>"
HOSTILE = f"{MARKUP}\u202eevil%2F?&"
LONGEST = "w" * 65535
HOT = """[
  {
    "id": "hot",
    "sql": "SELECT topic(2) AS device, payload.temp * 1 AS t FROM 'plant/+/up' WHERE payload.temp + 0 > 30",
    "actions": [{"queue": {"name": "too-hot", "key": "${device}"}}]
  }
]
"""


class Walk:
    def __init__(self, cluster, page, stack):
        self.cluster, self.page, self.stack = cluster, page, stack
        self.node = cluster.node(1)
        self.role = None

    def prepare(self):
        self.until("level 4", lambda: self.fetch("GET", "/v1/clients", headers=self.node.headers()).status == 200)
        closed = self.stack.enter_context(socket.socket())  # bound, so nobody else gets the port
        closed.bind(("127.0.0.1", 0))
        hook = [{"sink": "billing", "url": f"http://127.0.0.1:{closed.getsockname()[1]}/meters"},
                {"id": "meters", "sql": "SELECT * FROM 'meter/#'", "actions": [{"http": {"sink": "billing"}}]}]
        files = [{"name": "hot.json", "text": HOT}, {"name": "meters.json", "text": json.dumps(hook, indent=2)}]
        self.rules_run(self.api("PUT", "/v1/rules?confirm=true",
                                {"files": files, "comment": "the first rules"})["active"])
        self.api("PUT", "/v1/queues/mail", {"dead_letter": "mail-failed"})
        self.reject("mail", ["for the alarm"])

    def until(self, what, condition):
        return wait_until(what, condition, self.page.limit_s, every_s=0.1)

    def shows(self, selector, texts):
        self.until(f"{selector} shows {texts}", lambda: self.page.texts(selector) == texts)

    def fetch(self, method, path, body=None, headers=None):
        with contextlib.closing(http.client.HTTPConnection(self.node.host, 8080, timeout=60)) as connection:
            connection.request(method, path, body, headers or {})
            answer = connection.getresponse()
            return types.SimpleNamespace(status=answer.status, headers=answer.headers, body=answer.read())

    def api(self, method, path, body=None):
        def ask():
            answer = self.fetch(method, path, body and json.dumps(body), self.node.headers())
            return answer.status != 503 and answer
        answer = self.until(f"an answer to {path}", ask)
        assert answer.status < 300, answer.body
        return json.loads(answer.body)

    def terms(self):
        return [one["term"] for one in self.api("GET", "/v1/cluster")["sets"]]

    def rules_run(self, version):
        def everywhere():
            rules = self.api("GET", "/v1/rules")
            return [node["active"] for node in rules["nodes"]] == [version] * 3 and rules["active"] == version
        self.until("all nodes run the rules", everywhere)

    def holds(self, queue, count):
        self.until(f"{count} in {queue}",
                   lambda: self.node.get(f"/v1/queues/{queue}")[1].get("counts", {}).get("messages") == count)

    def settle(self, queue, how, **more):
        taken = self.until("a message", lambda: self.api("POST", f"/v1/queues/{queue}/receive")["messages"])
        self.api("POST", f"/v1/queues/{queue}/{how}", {"receipts": [taken[0]["receipt"]], **more})

    def reject(self, queue, payloads):
        for payload in payloads:
            self.api("POST", f"/v1/queues/{queue}/messages", {"payload": payload, "deduplication_id": payload})
            self.settle(queue, "reject", note="the printer is out of paper")

    def client(self, name, node=2, **more):
        client = Client(name, **more).connect(self.cluster.node(node))
        self.stack.callback(client.mqtt.disconnect)
        return client

    def refused(self, client_id, key):
        """A device tries a wrong password, until its gateway knows enough of the registry to say so."""
        def attempt():
            device = Client(client_id)
            device.mqtt.username_pw_set(key, "a guess")
            device.connect(types.SimpleNamespace(host=self.cluster.node(3).host, tcp=DEVICE_PORT), expect=None).drop()
            return "is wrong" in self.api("GET", f"/v1/clients/{client_id.replace('/', '%2F')}/why")["why"]
        self.until("the refusal", attempt)

    def traced(self, client, topic):
        def attempt():
            client.publish(topic, '{"temp": 50}')
            return self.api("GET", f"/v1/traces/messages?topic={topic}")["messages"]
        self.until("the gateway knows of the trace", attempt)

    def command(self, line):
        words = [self.cluster.program, *line.split()[1:], "--api", self.node.api, "--token", self.node.token()]
        return subprocess.run(words, stdout=subprocess.PIPE, encoding="utf-8", timeout=120).stdout

    def token(self, role, **more):
        return self.api("POST", "/v1/tokens", {"role": role, "description": "night shift", **more})

    def open(self, route, role="operator", **rights):
        if role == self.role:
            return self.page.do("open", f"{self.node.api}/#/{route}")
        self.page.fresh()
        self.page.do("open", f"{self.node.api}/#/{route}")
        self.page.submit("Sign in", {"Token": self.token(role, **rights)["token"]})
        self.page.see("Sign out")
        self.role = role


def test_the_files_are_served_to_anybody(walk, _):
    for file in (ROOT / "gateway/admin/console/bundle").iterdir():
        path = "/" if file.name == "index.html" else f"/console/{file.name}"
        plain = walk.fetch("GET", path, headers={"Accept-Encoding": "gzip;q=0, br;q=1"})
        packed = walk.fetch("GET", path, headers={"Accept-Encoding": "br, gzip"})
        assert plain.body == gzip.decompress(packed.body) == file.read_bytes(), path
        assert walk.fetch("GET", path, headers={"If-None-Match": plain.headers["ETag"]}).status == 304
        assert walk.fetch("GET", path, headers={"If-None-Match": packed.headers["ETag"]}).status == 200
        policy = plain.headers["Content-Security-Policy"]
        assert policy.startswith("default-src 'none'") and "unsafe" not in policy and "*" not in policy, policy
        assert plain.headers["X-Content-Type-Options"] == "nosniff"
    assert walk.fetch("GET", "/console/../v1/tokens").status == 404
    assert walk.fetch("PUT", "/console/app.js", headers=walk.node.headers()).status == 405


def test_an_old_browser_is_told(walk, page):
    walk.role = None
    page.fresh("delete window.HTMLDialogElement")
    page.do("open", walk.node.api)
    page.see("console needs JavaScript, and at least")


def test_views_are_fetched_when_they_are_opened(walk, page):
    def fetched():
        names = page.do("evaluate", "performance.getEntriesByType('resource').map(one => one.name)")
        return re.findall(r"/console/(later|editor)-", " ".join(names))
    walk.role = None
    walk.open("overview")
    page.see("Connected clients")
    page.click("Cluster")
    page.see("Control group")
    assert fetched() == []
    page.do("withhold", "**/console/later-*", True)  # as a node of another version would
    page.click("Sinks")
    page.inspect("not-fetched", "could not be fetched")
    page.do("withhold", "**/console/later-*", False)
    page.click("Load the page again")
    page.see("billing")
    assert fetched() == ["later"]


def test_planted_faults_are_found(walk, page):
    walk.role = None
    page.fresh()
    page.do("open", walk.node.api)
    page.see("An admin makes a token")
    page.do("evaluate", """document.querySelector('p').style.cssText = 'color: #999; width: 500px';
                           document.querySelector('label').remove();
                           document.body.setAttribute('style', 'top: 0');
                           setTimeout(() => { document.body.innerHTML = 'markup' })""")
    page.do("inspect")
    faults = "\n".join(page.do("faults"))
    for kind in "color-contrast:", "label:", "too wide at 360", "Content Security Policy", "TypeError":
        assert kind in faults, (kind, faults)


def test_signing_in_and_out(walk, page):
    walk.role = None
    token = walk.token("operator")
    page.fresh()
    page.do("open", f"{walk.node.api}/#/bans")
    page.submit("Sign in", {"Token": "cw_wrong"})
    page.inspect("login", "not known")
    page.submit("Sign in", {"Token": token["token"]})
    page.see("Nobody is banned")
    assert page.do("evaluate", "[document.cookie, localStorage.length, sessionStorage.length]") == ["", 0, 0]
    page.click("Dark")
    page.do("evaluate", "document.body.id = 'before'")
    page.click("Sign out")
    page.do("wait", "body:not(#before) .login", "visible")  # it is loaded anew
    page.submit("Sign in", {"Token": token["token"]})
    page.see("Nobody is banned", "Light")
    walk.api("DELETE", f"/v1/tokens/{token['id']}")
    page.see("An admin makes a token")


def test_a_node_that_starts_is_asked_again(walk, page):
    """Two of three requests about the session get the 503 that e2e_missed_changes gets from a real node."""
    walk.role = None
    page.fresh("""const ask = fetch;
                  let tries = 0;
                  fetch = async (url, options) => url.endsWith("/v1/session") && ++tries % 3
                      ? new Response('{"error": "this node is starting"}', {status: 503}) : ask(url, options)""")
    page.do("open", f"{walk.node.api}/#/bans")
    page.submit("Sign in", {"Token": walk.token("operator")["token"]})
    page.see("Nobody is banned")
    page.click("Sign out")
    page.see("An admin makes a token")
    page.miss("this node is starting")


def test_a_refused_device_and_why(walk, page):
    walk.open("devices")
    page.act("New product", "Create", {"Name": "thermo"})
    page.inspect("product", "${product}/${device}/up/#")
    page.click("All")
    page.act("New device", "Create", {"Name": "dev7", "Logs in with": "Nothing that is stored here"})
    page.ask("Edit")
    page.click("JSON")
    page.answer("Save", {"Definition": '{"tags": {"site": "Lyon"}}'})
    page.ask("New secret")
    page.click("New secret")
    page.see("never shown again")
    page.answer("Close")
    page.inspect("device", "site=Lyon", "1 password")
    walk.api("PUT", "/v1/devices/thermo/dev6", {"enabled": True})
    walk.open("devices?product=thermo&search=dev7")
    page.inspect("devices", "thermo/dev7")
    page.miss("dev6")

    walk.refused("thermo/dev7", "thermo/dev7")
    page.click("Clients")
    page.click("Refused")
    page.inspect("refusals", "thermo/dev7")
    page.click("thermo/dev7")
    page.do("wait", ".notice:has-text('password')", "visible")
    page.inspect("client-refused", "holds no session", "Remedy:")
    walk.shows(".notice .command", ["causeway device rotate"])
    walk.open("devices/thermo/dev7")
    page.act("Disable")
    assert not walk.api("GET", "/v1/devices/thermo/dev7")["enabled"]
    page.act("Delete")
    walk.shows("td a", ["thermo/dev6"])


def test_clients_are_found_and_steered(walk, page):
    away = walk.client("archive", clean=False, expiry=3600)
    away.subscribe("door/#")
    away.disconnect()
    door = walk.client("door-1", 3)
    door.subscribe("door/1/cmd")
    door.publish("door/1/state", '{"open": true, "serial": 12345678901234567890}', retain=True)
    walk.open("subscribers?topic=door/1/cmd")
    page.inspect("subscribers", "archive", "door-1")
    page.click("door-1")
    page.inspect("client", "MQTT 5.0", "door/1/cmd")
    page.act("Kick")
    walk.until("the kick", lambda: door.disconnected is not None)

    page.click("Clients")
    page.click("Has a backlog")
    walk.until("only those with a backlog", lambda: page.texts("td a") == ["archive"])
    page.click("archive")
    page.see("door/1/state")
    page.act("Clear inbox")
    page.act("Unsubscribe")
    page.see("Nothing waits for this client", "It has not subscribed")
    page.act("End session")
    page.see("holds no session")
    page.act("Ban", fields={"Reason": "retired"})
    walk.open("bans")
    page.inspect("bans", "retired")
    page.act("Lift")
    page.see("Nobody is banned")

    walk.open("retained?filter=door/%23")
    page.ask('{"open": true, "serial": 12345678901234567890}')
    assert page.texts("pre") == ['{\n  "open": true,\n  "serial": 12345678901234567890\n}']
    page.click("Hex")
    page.see("7b 22 6f 70")
    page.answer("Close")
    page.act("Clear all that match")
    page.see("Nothing is retained here")


def test_hostile_text_stays_text(walk, page):
    for name in LONGEST, "..", HOSTILE:
        client = walk.client(name)
        client.subscribe(f"odd/{name[:300]}")
    client.publish(f"odd/{HOSTILE}", f"\x1b[2J{MARKUP}", retain=True)
    client.publish(f"odd/{LONGEST[:900]}", b"\xff\x00", retain=True)
    spelled = HOSTILE.replace("\u202e", "\\u{202e}")
    walk.open("clients")
    page.inspect("clients", spelled, "wwww…")
    for name in spelled, "..", "w" * 100 + "…":
        walk.open("clients")
        page.click(name)
        page.see(f"odd/{name[:60]}")
        walk.shows("h1", [name])
        assert not page.texts("main img")
    page.inspect("client-longest")
    walk.open("retained")
    page.inspect("retained", "\\u{1b}[2J" + MARKUP, "(bytes)")
    assert not page.texts("main img")
    page.act("Clear", row="wwww")
    page.miss("(bytes)")


def test_the_keyboard_is_enough(walk, page):
    def focus():
        return page.do("evaluate", "document.activeElement.innerText")
    walk.open("queues")
    page.see("mail-failed")
    for key in "Tab", "Enter":
        page.do("press", key)
    page.see("Only the name is needed")
    page.do("press", "Escape")
    walk.until("the focus is back", lambda: focus() == "New queue")
    page.do("press", "Control+k")
    page.do("type", "failed")
    page.do("press", "Enter")
    walk.until("the search", lambda: page.texts("td a") == ["mail-failed"])


def test_a_rule_is_edited_tried_activated_and_rolled_back(walk, page):
    def write(text):
        page.do("focus", "Rule file")
        page.do("press", "Control+a")
        page.do("type", text)
    sensor = walk.client("sensor-7")
    sensor.publish("plant/7/up", '{"temp": [1]}')
    walk.open("rules")
    page.inspect("rules", "sensor-7")
    page.click("hot")
    page.click("Open its file")
    write(HOT.replace("WHERE", "WHEER"))
    page.see("hot.json:4:")
    page.do("wait", ".fault:text-is('WHEER')", "visible")
    page.inspect("rules-error")
    write(HOT.replace("> 30", "> 40"))
    page.see("No errors")
    page.submit("Try", {"Payload": '{"temp": 35}'})
    page.see("does not fire", "> 40 → false")
    page.submit("Listen", {"Topic filter": "plant/+/up"})
    page.see("listening")
    walk.until("a live trial", lambda: sensor.publish("plant/8/up", '{"temp": 45}') or page.texts("td"))
    page.inspect("rules-edit", "plant/8/up", "hot fires")
    page.ask("Review and activate")
    page.inspect("rules-review")
    assert [(line[0], line[-4:-2]) for line in page.texts(".diff :not(.plain)")] == [("-", "30"), ("+", "40")]
    before = walk.api("GET", "/v1/rules")["active"]
    page.answer("Activate", {"Comment": "fewer alarms in summer"})
    walk.rules_run(before + 1)
    rules = walk.api("GET", "/v1/rules")
    assert rules["versions"][-1]["files"][0]["text"] == HOT.replace("> 30", "> 40")
    page.click("Versions")
    page.inspect("rules-versions", "fewer alarms in summer")
    page.act("Roll back")
    walk.rules_run(before)
    page.click("Try a query")
    page.click("Try")
    page.inspect("rules-query", '"t":31', "No errors")
    walk.open("audit?rule=hot")
    page.inspect("audit", "night shift", "/v1/rules/activate")


def test_dead_letters_go_back(walk, page):
    walk.open("queues")
    page.ask("New queue")
    page.submit("Create", {"Name": "jobs", "Retry schedule in seconds": "1, soon", "Dead letters go to": "jobs-dead"})
    page.inspect("queue-new", "Item 2 of “Retry schedule in seconds”")
    page.answer("Create", {"Retry schedule in seconds": "1, 10, 60"})
    page.click("Settings")
    page.act("Edit storage", "Save", {"Keep for a rewind in seconds": "3600"})
    page.inspect("queue-settings", "1 s, 10 s, 1 min", "1 h")
    walk.reject("jobs", ["invoice 1", "invoice 2", "invoice 3"])
    walk.holds("jobs-dead", 3)
    page.click("Queues")
    page.inspect("queues", "jobs-dead")
    page.click("jobs-dead")
    page.inspect("queue", "out of paper")
    page.ask("invoice 2")
    page.inspect("queue-message", "Rejected")
    page.answer("Close")
    assert walk.api("GET", "/v1/queues/jobs-dead")["counts"]["leased"] == 0
    page.act("Send back", row="invoice 2")
    page.inspect("queue-jobs", "done")
    walk.holds("jobs", 1)
    page.click("Messages")
    page.act("Send back all", "Send back")
    walk.holds("jobs", 3)

    walk.settle("jobs", "ack")
    walk.open("queues/jobs")
    page.act("Rewind", fields={"Back to": "30m"})
    walk.holds("jobs", 3)
    page.act("Send", fields={"Payload": "invoice 4", "Tags": "a, b"})
    for name in "order-17", "order-18":
        walk.api("PUT", f"/v1/queues/jobs/transactions/{name}", {"messages": [{"payload": name}]})
    page.click("Transactions")
    page.inspect("queue-transactions", "order-18")
    page.act("Commit", row="order-17")
    page.act("Roll back", row="order-18")
    page.see("No transaction is undecided")
    page.ask("Purge")
    page.see("This deletes 5 messages")
    page.answer("Cancel")
    walk.holds("jobs", 5)
    page.act("Purge")
    walk.holds("jobs", 0)
    page.act("Delete")
    walk.until("it is gone", lambda: walk.node.get("/v1/queues/jobs")[0] == 404)


def test_a_long_list_has_pages(walk, page):
    walk.api("POST", "/v1/queues/long/messages", {"messages": [{"payload": f"item {n}"} for n in range(27)]})
    walk.open("queues/long")
    page.click("Next page")
    walk.until("the rest", lambda: page.texts("td button") == ["item 25", "Delete", "item 26", "Delete"])
    page.click("First page")
    page.see("item 0")


def test_a_topic_of_apps(walk, page):
    walk.open("app-topics")
    page.act("New topic", "Create", {"Name": "orders"})
    page.act("Edit", "Save", {"Description": "What the shop has sold"})
    page.act("New subscription", "Subscribe",
             {"Name": "europe", "Queue or URL": "customs", "Only with these binding keys": "eu.#"})
    page.act("Send", fields={"Payload": "order 7", "Routing key": "eu.fr"})
    walk.holds("customs", 1)
    page.inspect("app-topic", "eu.#")
    page.act("Unsubscribe")
    page.see("is not stored")
    walk.open("app-topics")
    page.inspect("app-topics", "What the shop has sold")


def test_a_message_is_followed(walk, page):
    walk.client("dashboard", 3).subscribe("plant/9/#")
    sensor = walk.client("sensor-9")
    walk.open("trace")
    page.act("Start a trace", "Start", {"Topic filter": "plant/9/#"})
    walk.traced(sensor, "plant/9/up")
    page.act("Stop")
    page.inspect("traces", "plant/9/up", "ended")
    page.click("plant/9/up")
    page.inspect("trace", "durable", "Subscriber dashboard", "Queue too-hot")


def test_publish_and_subscribe(walk, page):
    lamp = walk.client("lamp")
    lamp.subscribe("lamp/1/cmd")
    walk.open("messages")
    page.submit("Subscribe", {"Topic filter": "lamp/#/wrong"})
    page.do("wait", ".card [role=alert]", "visible")
    page.submit("Subscribe", {"Topic filter": "lamp/#"})
    page.see("listening")
    page.submit("Publish", {"Topic": "lamp/1/cmd", "Payload": "on"})
    lamp.expect("on")
    lamp.publish("lamp/1/state", '{"lit": true}')
    page.inspect("messages", "lamp/1/cmd", '{"lit": true}')


def test_a_loss_is_shown_and_cleared(walk, page):
    before = walk.api("GET", "/v1/rules")["active"]
    rules = [{"sink": "picky", "url": Hook(lambda _: 503).url, "retry": {"max_age_s": 1}},
             {"id": "lose", "sql": "SELECT * FROM 'lose'", "actions": [{"http": {"sink": "picky"}}]}]
    files = [{"name": "lose.json", "text": json.dumps(rules)}]
    walk.rules_run(walk.api("PUT", "/v1/rules?confirm=true", {"files": files})["active"])
    walk.api("POST", "/v1/publish", {"topic": "lose", "payload": "{}"})
    walk.open("overview")
    page.see("Degraded", "The hub lost")
    walk.open("cluster")
    page.inspect("cluster-loss", "Messages were lost", "Not cleared")
    walk.open("alarms")
    page.inspect("alarms-loss", "The hub lost 1 message for the sink 'picky'", "The log says why it gave up")
    page.act("Clear")
    assert walk.api("GET", "/v1/losses")["count"] == 0
    walk.api("POST", "/v1/rules/activate?confirm=true", {"version": before})
    walk.rules_run(before)


def test_what_is_watched(walk, page):
    walk.api("POST", "/v1/publish", {"topic": "meter/1", "payload": "{}"})
    walk.open("sinks")
    page.inspect("sinks", "billing", "Last error")
    page.act("Retry now")
    walk.open("log?text=billing")
    page.see("billing")
    walk.open("log?node=nowhere")
    page.do("wait", ".card [role=alert]", "visible")
    walk.open("log")
    page.inspect("log", "n3")
    walk.open("alarms")
    page.inspect("alarms", "mail-failed", "Remedy")
    walk.open("overview")
    page.do("wait", "canvas", "visible")
    page.inspect("overview", "Waiting for sinks", "meters", "mail-failed")
    assert not {"Sets", "Slots", "Term", "Fsync latency"} & set(page.texts("h2, th, dt"))
    page.click("Cluster")
    page.do("wait", "canvas", "visible")
    page.inspect("cluster", "Every message is accounted for", "Control group", f"{walk.node.host}:7000")
    walk.until("processor, memory and disk of each node", lambda: len(page.texts(".usage meter")) == 9)
    assert all(page.do("evaluate", "[...document.querySelectorAll('meter[aria-label^=Memory]')].map(m => m.value)"))
    page.do("evaluate", "(f => { window.asked = []; window.fetch = (...a) => (asked.push(a[0]), f(...a)) })(fetch)")
    before = page.texts(".sums")
    walk.client("counted").publish("anything", "")
    walk.until("the page follows", lambda: page.texts(".sums") != before)
    assert all("/v1/stream" in url for url in page.do("evaluate", "asked"))


def test_actions_are_offered_by_role(walk, page):
    for route, text in (("queues/mail-failed", "may not see the messages"), ("rules", "meters"),
                        ("rules/versions", "the first rules"), ("clients/nobody", "holds no session"),
                        ("certificates", "The hub has no issuer")):
        walk.open(route, "read-only")
        page.see(text)
        walk.shows("main button", [])
    walk.open("queues/mail", "app", queues=["mail"], topics=["lamp/#"])
    page.see("Looking consumes nothing")
    assert page.texts(".menu nav a") == ["Queues", "Publish & subscribe"]
    assert page.texts("main > header button") == ["Send"]
    page.click("Publish & subscribe")
    page.submit("Publish", {"Topic": "door/1/cmd"})
    page.do("wait", "form [role=alert]", "visible")
    walk.shows("h2", ["Publish"])
    walk.role = None
    walk.open("messages?filter=lamp/1", "app", subscribe=["lamp/#"])
    page.see("listening")
    walk.shows("h2", ["Subscribe"])


def test_the_ten_questions_of_the_manual(walk, page):
    answers = {
        "Is it healthy?": ["degraded", "mail-failed"],
        "What needs me, and what do I do?": ["causeway queue redrive mail-failed"],
        "Who is connected?": ["dev8"],
        "Why is dev7 refused?": ["password", "is wrong"],
        "Who falls behind?": ["sleeper"],
        "Who gets this topic?": ["sleeper", "plant/7/+"],
        "Where did that message go?": ["plant/7/up", "waits in queue too-hot"],
        "Why does a rule fail?": ["a number is needed", "plant/6/up"],
        "Why does the webhook get nothing?": ["billing", "failing", "connect"],
        "Who deleted that rule?": ["the cleaner", "rules_removed"],
    }
    manual = (ROOT / "docs/operate/monitoring.md").read_text()
    rows = re.findall(r"^\| \[(.+?)\]\S+ \| `(causeway .+?)` \| `/#/(.+?)` \|$", manual, re.MULTILINE)
    assert [row[0] for row in rows] == list(answers), rows

    rules = walk.api("GET", "/v1/rules")
    cleaner = {"Authorization": "Bearer " + walk.token("operator", description="the cleaner")["token"]}
    removal = walk.fetch("PUT", "/v1/rules?confirm=true",
                         json.dumps({"files": rules["versions"][0]["files"][1:]}), cleaner)
    walk.rules_run(json.loads(removal.body)["active"])
    walk.rules_run(walk.api("POST", "/v1/rules/activate", {"version": rules["active"]})["active"])
    walk.api("PUT", "/v1/products/pump", {"auth": ["password"], "any_client_id": True})
    walk.api("PUT", "/v1/devices/pump/dev7", {"enabled": True})
    walk.refused("dev7", "pump/dev7")
    sleeper = walk.client("sleeper", clean=False, expiry=3600)
    sleeper.subscribe("plant/7/+")
    sleeper.disconnect()
    device = walk.client("dev8")
    device.publish("plant/6/up", '{"temp": [1]}')
    device.publish("meter/2", "{}")
    walk.api("POST", "/v1/traces", {"client": "dev8"})
    walk.traced(device, "plant/7/up")

    for question, command, view in rows:
        def answered(text):
            return all(part in " ".join(text.lower().split()) for part in answers[question])
        walk.open(view)
        walk.until(f"{command} answers: {question}", lambda: answered(walk.command(command)))
        walk.until(f"/#/{view} answers: {question}", lambda: answered(page.texts("main")[0]))


def test_both_campuses_are_shown(walk, page):
    with tempfile.TemporaryDirectory() as folder, Campuses(pathlib.Path(folder), walk.cluster.program, 1, 1) as both:
        both.start().do(both.west, "follow")
        walk.role = None
        page.fresh()
        page.do("open", f"{both.west.node(1).api}/#/overview")
        page.inspect("campuses", "west follows east")
        page.see("The copy lags by")
        page.fresh()


def test_the_cluster_grows(walk, page):
    walk.open("cluster", "admin")
    page.ask("Grow")
    page.submit("Plan", {"Sets in all": "1"})
    page.see("merge")
    page.submit("Plan", {"Sets in all": "64"})
    page.inspect("growth-plan", "62 splits will copy")
    page.answer("Grow")
    page.inspect("growth", "of 64 sets")
    page.act("Stop growing")
    page.miss("of 64 sets")
    assert walk.api("GET", "/v1/cluster/grow")["target"] < 64


def test_it_goes_on_at_another_node(walk, page):
    walk.role = None
    walk.open("queues/mail-failed")
    page.see("for the alarm")
    page.do("wait", ".person:has-text('Failover to')", "visible")
    page.ask("Send")  # what is being typed holds the page here
    walk.node.kill()
    page.see("Node n1 does not answer")
    page.click("Send")
    page.see("may have been done or not")
    page.do("press", "Escape")
    page.see("the console failed over to node", "Your last change got no answer", "Sign out")
    assert page.do("evaluate", "location.href") in [f"{n.api}/#/queues/mail-failed" for n in walk.cluster.nodes[1:]]
    page.click("Cluster")
    page.inspect("cluster-failover", "silent")


def make_cluster(program):
    cluster = LocalCluster.fresh(program, sets=2, overrides=STEADY_LEADERS)
    for node in cluster.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["api"]["auth"] = "required"
        config["alarms"] = {"raise_after_s": 0}
        config["rules_secrets_dir"] = "secrets"
        (node.folder / "secrets").mkdir()
        (node.folder / "secrets/walk").write_text(console_sink_walks.SECRET)
        config["listeners"].append({"type": "tcp", "bind": f"{node.host}:{DEVICE_PORT}", "plaintext": True,
                                    "auth": ["password", "hmac"], "product": "people"})
        (node.folder / "config.json").write_text(json.dumps(config))
    return cluster


def run(tests, walk, may_repeat):
    """Takes the tests that pass out of the list. An election that the machine's load causes leaves the outcome of a
    click unknown, so a test that fails during one stays in the list if it may be repeated."""
    prepared = False
    while tests:
        begin, terms = time.monotonic(), walk.terms()
        try:
            if not prepared:
                walk.prepare()
                prepared = True
            tests[0](walk, walk.page)
        except Exception:
            if not (may_repeat and walk.node.pid and walk.terms() != terms):
                raise
            traceback.print_exc()
            print(f"again   {tests[0].__name__}: a set had an election meanwhile", flush=True)
            return
        faults = walk.page.do("faults")
        assert not faults, "\n".join(faults)
        print(f"ok      {tests.pop(0).__name__} ({time.monotonic() - begin:.1f} s)", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("folder", help="where the packages of npm are installed")
    parser.add_argument("tests", nargs="*", help="parts of their names; default: all")
    parser.add_argument("--without", metavar="PART", action="append", default=[],
                        help="leaves out the tests that have it in their names")
    parser.add_argument("--screenshots", metavar="DIR", help="saves each view: wide and on a phone, light and dark")
    parser.add_argument("--limit", type=int, default=120, metavar="SECONDS", help="how long a step may take")
    options = parser.parse_args()
    folder = node_clients.install_or_skip(options.folder, chromium.install, "the browser")
    # The last two change the sets and kill a node.
    *first, grows, fatal = [test for name, test in globals().items() if name.startswith("test_")]
    walks = (*first, *console_stream_walks.TESTS, *console_rule_walks.TESTS, *console_start_walks.TESTS,
             *console_edit_walks.TESTS, *console_steering_walks.TESTS,
             *console_form_walks.TESTS, *console_sink_walks.TESTS, *console_fleet_walks.TESTS,
             *console_frame_walks.TESTS, *console_device_walks.TESTS, grows, fatal)
    tests = [test for test in walks if any(part in test.__name__ for part in options.tests or [""])]
    tests = [test for test in tests if not any(part in test.__name__ for part in options.without)]
    assert tests, "no test has such a name"
    os.environ[console_sink_walks.VARIABLE] = console_sink_walks.SECRET
    for may_repeat in True, True, False:
        with chromium.Browser(folder, options.limit, options.screenshots) as page:
            with make_cluster(options.program) as cluster, contextlib.ExitStack() as stack:
                run(tests, Walk(cluster, page, stack), may_repeat)
        if not tests:
            break


if __name__ == "__main__":
    main()
