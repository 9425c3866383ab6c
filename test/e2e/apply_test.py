"""`causeway export`, `apply` and `diff`: a whole hub from a folder, and nothing lost or undone unasked.

Usage: apply_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import http.server
import json
import os
import re
import shutil
import subprocess
import sys
import threading
from pathlib import Path

import jsonschema
from client import Client
from hub import Hook, Hub, wait_until
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = str(Path(sys.argv[1]).resolve())
ROOT = Path(__file__).resolve().parents[2]
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}
NOWHERE = "http://127.0.0.1:1"
PUMP = {"name": "pump", "auth": ["password"]}


def start(hub, *words, variables=None):
    return subprocess.Popen([PROGRAM, *map(str, words), "--api", hub if isinstance(hub, str) else hub.api], text=True,
                            env=os.environ | (variables or {}), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                            stderr=subprocess.STDOUT)


def run(hub, *words, code=0, variables=None):
    with start(hub, *words, variables=variables) as process:
        said = process.communicate(timeout=180)[0]
    assert process.returncode == code, (words, process.returncode, said)
    return said


def put(hub, path, body):
    status, answer = hub.send("PUT", "/v1/" + path, body)
    assert status in (200, 201), (path, answer)
    return answer


def write(folder, title="main", **kinds):
    """Makes the folder anew, with one file for each kind."""
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir()
    (folder / "folder.json").write_text(json.dumps({"name": title}))
    for kind, objects in kinds.items():
        (folder / kind).mkdir()
        (folder / kind / "all.json").write_text(json.dumps(objects, indent=1))
    return folder


def files_of(folder):
    return {str(path.relative_to(folder)): path.read_text() for path in folder.rglob("*.json")}


def rule(name, **more):
    return {"id": name, "sql": f"SELECT VALUE payload FROM '{name}/#'", "actions": [{"queue": {"name": name}}], **more}


def running(hub):
    return {one["id"]: one["enabled"] for one in (hub.read("/v1/rules")["evaluated"] or {"rules": []})["rules"]}


def exists(hub, path):
    return hub.get("/v1/" + path)[0] == 200


def changes_in_audit(hub):
    return len(re.findall(r"/v1/(?!rules/check)", json.dumps(hub.read("/v1/audit?limit=1000"))))


QUEUE = {"visibility_timeout_s": 7, "retention_s": 600, "delay_s": 1, "wait_s": 2, "rewind_s": 60, "retry_s": [1, 5],
         "max_receive_count": 3, "dead_letter": "dead", "max_messages": 100, "max_bytes": 1 << 20, "standby": True,
         "max_message_bytes": 4096, "ordered": True, "spread": True, "allow_qos0": True, "check_after_s": 9,
         "deduplicate_by_content": True, "max_checks": 2, "transaction_timeout_s": 90, "owner": "token:0a",
         "description": "100%{sure} für Jobs", "rights": {"*": ["send"]}, "labels": {"team": "ops"},
         "push": {"url": NOWHERE + "/v1/in?key=hush1", "secret": "hush2", "headers": {"X-Key": "hush3"},
                  "format": "json", "timeout_s": 3, "max_in_flight": 2},
         "check": {"url": NOWHERE + "/services/T1/hush4", "timeout_s": 4}}
STREAM = {"partitions": 2, "partition_by": "prefix", "delete": False, "compact": True, "retention_ms": 5000,
          "retention_kind": "written", "retention_bytes": 1 << 20, "compaction_lag_ms": 1, "max_batch_bytes": 5000,
          "tombstone_retention_ms": 2, "captures": ["log/#"], "publish_topic": "out/x", "publish_qos": 0}
RULES = """// The comment stays.
[{"sink": "web", "url": "http://127.0.0.1:1/in?key=hush5", "signature": {"key": "hush6"},
  "headers": {"Authorization": "hush7", "Content-Type": "text/plain", "X-Other": {"env": "CAUSEWAY_SINK_X"}}},
 {"sink": "db", "type": "postgres", "host": "127.0.0.1", "port": 1, "database": "d", "user": "u", "table": "t"},
 {"id": "out", "sql": "SELECT topic FROM 'out/#' WHERE topic LIKE '%{x}%'",
  "actions": [{"http": {"sink": "web", "headers": {"X-Token": "hush8"}}}]},
 {"queue": "declared", "retention_s": 120}, {"stream": "declared", "partitions": 1},
 {"table": "sites", "rows": {"a": 1}}, {"product": "pump", "decoder": "cbor"},]
"""
SECRETS = {"queue.jobs.push.url": "key=hush1", "queue.jobs.push.secret": "hush2",
           "queue.jobs.push.headers.X-Key": "hush3", "queue.jobs.check.url": "services/T1/hush4",
           "sink.web.url": "key=hush5", "sink.web.signature.key": "hush6", "sink.web.headers.Authorization": "hush7",
           "rule.out.actions.0.headers.X-Token": "hush8", "subscription.orders.web.secret": "hush9",
           "product.pump.registration": "hush-of-sixteen-bytes"}


def furnish(hub):
    """Gives the hub objects of every kind, whose settings are not the defaults."""
    put(hub, "products/pump", {
        "auth": ["x509", "password"], "description": "Pumps", "shadows": True, "dialect": "aws",
        "devices_set_desired": False, "bind_client_ids": True, "limits": {"sessions_max": 0, "coap_idle_s": 5},
        "permissions": [{"effect": "allow", "action": "both", "topics": ["a/${device}/#"], "qos": [1]}],
        "registration": {"enabled": True, "secrets": [SECRETS["product.pump.registration"]]},
        "enrolment": {"enabled": True, "claims": [{"value": "a" * 64, "until": 4_000_000_000}]}})
    put(hub, "products/Pump", {"auth": ["hmac"], "enabled": False})
    put(hub, "quotas/pump", {"devices": 10, "per_device": {"retained_messages": 3}})
    put(hub, "quotas/@oidc:ann%20b%2Fc", {"queues": 5})
    for kind, wanted in (("queues", QUEUE), ("streams", STREAM)):
        usual = put(hub, kind + "/plain", {})
        settable = set(usual) - {"name", "id", "revision", "declared", "created_at_ms"}
        assert not (same := {key for key in settable if wanted.get(key, usual[key]) == usual[key]}), same
        put(hub, kind + "/jobs", wanted)
    put(hub, "streams/week", {"retention_ms": 604_800_000})
    put(hub, "topics/orders", {"description": "Orders", "rights": {"*": ["receive"]}})
    put(hub, "topics/orders/subscriptions/own", {"queue": "plain", "tags": ["eu"], "binding_keys": ["a.*"]})
    put(hub, "topics/orders/subscriptions/web", {"url": NOWHERE + "/orders", "secret": "hush9"})
    put(hub, "queues/push.orders.web", {"retry_s": [3]})
    put(hub, "rules", {"files": [{"name": "sub/a.json", "text": RULES}, {"name": "../b", "text": "[]"}]})
    wait_until("the declared queue", lambda: exists(hub, "queues/declared") and exists(hub, "streams/declared"), 60)
    put(hub, "queues/declared", {"ordered": True})


def check_round_trip(source, target, scratch):
    furnish(source)
    said = run(source, "export", scratch / "one")
    assert set(re.findall(r"secret\.(\S+)", said)) == set(SECRETS), said
    first = files_of(scratch / "one")
    assert "hush" not in json.dumps(first) and "// The comment stays." in first["rules/sub/a.json"], first
    assert (scratch / "one/values").is_dir()
    said = run(source, "export", scratch / "one", code=2)
    assert "has JSON files already" in said and "remove" not in said, said
    for name, text in first.items():
        if schema := re.search(r'"\$schema": "\.\./(.*)"', text):
            jsonschema.validate(json.loads(text), json.loads(first[schema[1]]))
        assert name.startswith(".") or name.startswith("rules/") or name == "folder.json" or schema, name

    assert "as the folder describes" in run(source, "diff", scratch / "one")
    said = run(target, "apply", scratch / "one", code=2)
    assert re.search(r"queues/jobs.json:\d+:\d+: .*CAUSEWAY_VALUE_SECRET_QUEUE_JOBS_PUSH_SECRET", said), said
    assert not exists(target, "products/Pump")

    (scratch / "secrets.json").write_text(json.dumps({"secret." + name: text for name, text in SECRETS.items()}))
    given = ["--values", scratch / "secrets.json"]
    run(target, "diff", scratch / "one", *given, code=1)
    said = run(target, "apply", scratch / "one", *given)
    assert "created queue jobs" in said and "hush" not in said, said
    run(target, "export", scratch / "two")
    assert files_of(scratch / "two") == first
    for kind, wanted in (("queues", QUEUE), ("streams", STREAM)):
        shown = [{key: hub.read(f"/v1/{kind}/jobs")[key] for key in wanted} for hub in (source, target)]
        assert shown[0] == shown[1], shown
    assert RULES in [one["text"] for one in target.read("/v1/rules")["versions"][-1]["files"]]

    before = changes_in_audit(target)
    for words in (given, []):
        assert "0 created, 0 changed, 0 removed" in run(target, "apply", scratch / "one", *words)
    assert changes_in_audit(target) == before > 0


def test_an_export_makes_the_same_hub():
    with Hub(PROGRAM) as source, Hub(PROGRAM) as target:
        check_round_trip(source, target, source.folder)


def test_an_export_makes_the_same_cluster():
    with Hub(PROGRAM) as source, LocalCluster.fresh(PROGRAM, 3, 2, overrides=SMALL) as cluster:
        check_round_trip(source, cluster.node(2), source.folder)
        records = cluster.node(2).read("/v1/folders")
        cluster.node(2).kill()
        wait_until("the record on another node", lambda: cluster.node(1).get("/v1/folders")[1] == records, 60)
        cluster.heal()
        run(cluster.node(2), "diff", source.folder / "one")


def test_secrets_stay_and_can_be_replaced():
    hook = Hook()

    def pushed():
        hook.calls.clear()
        assert hub.post("/v1/queues/out/messages", {"payload": "1"})[0] == 201
        path, _, headers = wait_until("the push", lambda: hook.calls, 60)[0]
        return path, headers.get("X-Key"), "Causeway-Signature" in headers

    def edit(name, old, new):
        assert old in (text := (git / name).read_text())
        (git / name).write_text(text.replace(old, new))
    with Hub(PROGRAM) as hub:
        git = hub.folder / "git"
        put(hub, "queues/out", {"push": {"url": hook.url + "/in?k=1", "secret": "s", "headers": {"X-Key": "old"}}})
        put(hub, "products/pump", PUMP | {"registration": {"enabled": True, "secrets": ["a" * 16]}})
        put(hub, "rules", {"files": [{"name": "a.json", "text": RULES}]})
        run(hub, "export", git)
        edit("queues/out.json", '"timeout_s": 10', '"timeout_s": 9')
        edit("products/pump.json", '"create": false', '"create": true')
        edit("rules/a.json", '"text/plain"', '"text/csv"')
        assert "0 created, 3 changed" in run(hub, "apply", git)
        assert pushed() == ("/in?k=1", "old", True)
        assert hub.read("/v1/products/pump")["registration"]["secrets"] == 1
        assert hub.read("/v1/rules")["versions"][-1]["files"][0]["text"] == RULES.replace("text/plain", "text/csv")

        for key in ("new", "newer"):
            given = {"CAUSEWAY_VALUE_SECRET_QUEUE_OUT_PUSH_HEADERS_X_KEY": key}
            assert "new secret" in run(hub, "diff", git, code=1, variables=given)
            run(hub, "apply", git, variables=given)
            run(hub, "diff", git, variables=given)
            wait_until("the new header", lambda: pushed() == ("/in?k=1", key, True), 60)

        given = {"CAUSEWAY_VALUE_SECRET_PRODUCT_PUMP_REGISTRATION": "b" * 16}
        run(hub, "apply", git, variables=given)
        assert hub.post("/v1/products/pump/rotate", {})[0] == 200
        edit("products/pump.json", '"create": true', '"create": false')
        run(hub, "apply", git, variables=given)
        assert hub.read("/v1/products/pump")["registration"]["secrets"] == 2, "the rotation was undone"

        edit("queues/out.json", "/in?%{secret.queue.out.push.url}", "/elsewhere")
        assert "must be given in full" in run(hub, "apply", git, code=2)
        write(git, queues={"name": "out", "push": {"url": hook.url + "/in?%{secret.queue.out.push.url}"}})
        run(hub, "apply", git)
        assert pushed() == ("/in?k=1", "newer", True)


def test_a_line_that_goes_brings_the_default_back():
    with Hub(PROGRAM) as hub:
        furnish(hub)
        git = write(hub.folder / "git", products=PUMP | {"auth": ["x509"], "shadows": True, "dialect": "aws"},
                    quotas={"owner": "pump", "sessions": 1}, queues={"name": "jobs"}, topics={"name": "orders"},
                    streams={"name": "jobs", "partitions": 2})
        said = run(hub, "diff", git, code=1)
        assert "retention_s: 600 -> 0" in said and "hush" not in said, said
        assert 'permissions[0].effect: "allow" -> none' in said, said
        assert "5 changed" in run(hub, "apply", git)
        product = hub.read("/v1/products/pump")
        assert not {"permissions", "limits", "bind_client_ids", "devices_set_desired"} & set(product), product
        assert product["registration"]["secrets"] == 1 and product["enrolment"]["claims"], product
        assert set(hub.read("/v1/quotas/pump")) == {"owner", "revision", "sessions"}
        assert all(hub.read("/v1/queues/jobs")[key] == hub.read("/v1/queues/plain")[key] for key in QUEUE)
        assert len(hub.read("/v1/topics/orders")["subscriptions"]) == 2


def test_it_says_that_nobody_can_enrol_without_an_issuer():
    with Hub(PROGRAM) as hub:
        for enabled in (False, True):
            git = write(hub.folder / "git", products=PUMP | {"auth": ["x509"], "enrolment": {"enabled": enabled}})
            said = run(hub, "apply", git)
            assert ("the hub has no issuer" in said) == enabled, said


def test_only_what_the_folder_managed_is_removed():
    with Hub(PROGRAM) as hub:
        git = write(hub.folder / "git", products=PUMP, quotas={"owner": "pump", "devices": 5}, queues={"name": "jobs"},
                    streams={"name": "log"}, rules=[rule("mine"), rule("stays")],
                    topics={"name": "t", "subscriptions": [{"name": "mine", "url": NOWHERE}]})
        run(hub, "apply", git)
        put(hub, "queues/foreign", {})
        put(hub, "topics/t/subscriptions/foreign", {"queue": "foreign"})
        text = json.dumps([rule("mine"), rule("stays"), rule("foreign")])
        put(hub, "rules", {"files": [{"name": "all.json", "text": text}]})
        put(hub, "devices/pump/p1", {})
        hub.post("/v1/queues/jobs/messages", {"payload": "1"})
        run(hub, "diff", git)

        other = write(hub.folder / "other", "other", streams={"name": "log"})
        assert "the folder main manages the stream log" in run(hub, "apply", other, code=2)
        write(git, rules=[rule("stays"), rule("new")], topics={"name": "t"})
        assert "keep queue jobs" in run(hub, "diff", git, code=1)
        assert "1 created, 0 changed, 0 removed" in run(hub, "apply", git, "--yes")
        assert set(running(hub)) == {"mine", "stays", "foreign", "new"}
        assert "product pump has devices" in run(hub, "apply", git, "--prune", "--yes", code=2)
        hub.send("DELETE", "/v1/devices/pump/p1", None)
        assert "of which it has 1" in run(hub, "apply", git, "--prune", code=2)
        gone = ["products/pump", "quotas/pump", "queues/jobs", "streams/log", "queues/push.t.mine"]
        assert all(exists(hub, path) for path in gone) and "mine" in running(hub)
        assert "6 removed" in run(hub, "apply", git, "--prune", "--yes")
        assert not any(exists(hub, path) for path in gone) and exists(hub, "queues/foreign")
        assert set(running(hub)) == {"stays", "foreign", "new"}
        assert [one["name"] for one in hub.read("/v1/topics/t")["subscriptions"]] == ["foreign"]
        run(hub, "diff", git)

        run(hub, "apply", write(git), "--release")
        assert hub.read("/v1/folders")["folders"] == []
        assert "0 removed" in run(hub, "apply", git, "--prune", "--yes") and exists(hub, "topics/t")


def test_nothing_is_undone_or_deleted_unasked():
    def asks(words, **kinds):
        before = changes_in_audit(hub)
        said = run(hub, "apply", write(git, **usual | kinds), code=2)
        assert words in said and "--yes" in said and changes_in_audit(hub) == before, said
    sink = {"sink": "web", "url": NOWHERE}
    usual = {"products": PUMP, "queues": {"name": "jobs"}, "streams": {"name": "log"}, "rules": [rule("up"), sink]}
    with Hub(PROGRAM, [rule("old")]) as hub:
        git = hub.folder / "git"
        asks("stop reading their rules_dir")
        run(hub, "apply", git, "--yes")
        assert set(running(hub)) == {"old", "up"}
        hub.post("/v1/queues/jobs/messages", {"payload": "1"})
        hub.post("/v1/streams/log/records", {"records": [{"value": "1"}]})
        Client().connect(hub).publish("up/1", "1")
        asks("retention_s may delete", queues={"name": "jobs", "retention_s": 60})
        asks("retention_s may delete", rules=[rule("up"), sink, {"queue": "up", "retention_s": 60}])
        asks("may delete records", streams={"name": "log", "retention_ms": 1})
        asks("may drop waiting", rules=[rule("up"), sink | {"retry": {"max_age_s": 5}}])

        for path, body in (("products/pump/disable", {}), ("sinks/web/pause", {}),
                           ("bans", {"kind": "product", "value": "pump"})):
            assert hub.post("/v1/" + path, body)[0] == 200
        said = run(hub, "apply", write(git, **usual | {"products": PUMP | {"description": "new"},
                                                       "rules": [rule("up"), sink | {"gzip": True}]}), "--yes")
        assert "stays disabled" in said and not hub.read("/v1/products/pump")["enabled"], said
        assert hub.metrics()['causeway_sink_paused{sink="web"}'] == 1 and hub.read("/v1/bans")["bans"]
        asks("would be let in again", products=PUMP | {"enabled": True})
        asks("its claims change", products=PUMP | {"enrolment": {"claims": ["b" * 64]}})
        version = {"files": [{"name": "a.json", "text": json.dumps([rule("old"), rule("up", enabled=False), sink])}]}
        put(hub, "rules?confirm=true", version)
        asks("rule up: it is disabled")
        run(hub, "apply", write(git, **usual | {"streams": {"name": "log", "retention_ms": 1}}), "--yes")
        assert running(hub)["up"] and hub.read("/v1/streams/log")["retention_ms"] == 1
        put(hub, "rules", version | {"canary": {"percent": 5, "manual": True}} | {"files": [
            {"name": "a.json", "text": json.dumps([rule("old"), rule("up"), rule("tried"), sink])}]})
        asks("the canary of version", rules=[rule("up"), rule("next"), sink])


def test_everything_is_checked_first():
    failing = rule("tested", tests=[{"topic": "tested/1", "payload": 1, "expect": []}])
    with Hub(PROGRAM) as hub:
        put(hub, "streams/wide", {"partitions": 8})
        git = write(hub.folder / "git", products=[PUMP, {"name": "b", "auth": ["x"]}],
                    quotas={"owner": "c", "queues": 1},
                    queues=[{"name": "a", "retension_s": 1}, {"name": "b", "max_receive_count": 1}],
                    streams={"name": "wide"}, topics={"name": "t", "subscriptions": [{"name": "s"}]},
                    rules={"id": "r", "sql": "SELECT"})
        said = run(hub, "apply", git, code=2)
        for line in ("products/all.json:10:3: product b: auth", "quotas/all.json:2:2: quota c: owner is no product",
                     "queues/all.json:4:3: queue a", "queues/all.json:8:3: queue b: max_receive_count needs",
                     'write "partitions": 8', "topics/all.json:4:3: subscription t/s", "rules/all.json:3:"):
            assert line in said, (line, said)
        for words, kinds in (("fails its test", {"rules": failing}),
                             ("rules_output_dir", {"rules": {"sink": "f", "type": "file", "path": "/dev/null"}}),
                             ("no such token", {"quotas": {"owner": "@token:0a", "queues": 1}}),
                             ("is also at queues/all.json:2:2", {"queues": [{"name": "a"}, {"name": "a"}]}),
                             ("queue/all.json:1:1: this file would not be read", {"queue": {"name": "a"}}),
                             ("queues/all.json:2:11: %{q} has no value", {"queues": {"name": "%{q}"}}),
                             ("also declared", {"queues": {"name": "a", "retention_s": 60},
                                                "rules": {"queue": "a", "retention_s": 90}})):
            said = run(hub, "apply", write(git, products=PUMP, **kinds), code=2)
            assert words in said, (words, said)
        (write(git, products=PUMP) / "products/more.JSON").write_text("{}")
        assert "end in .json" in run(hub, "diff", git, code=2)
        (write(git, products=PUMP) / "products/more.yaml").write_text("name: more")
        assert "products/more.yaml: YAML is not read" in run(hub, "diff", git, code=2)
        (write(git, products=PUMP) / "folder.json").unlink()
        assert "folder.json is missing" in run(hub, "diff", git, code=2)
        assert not exists(hub, "products/pump") and hub.read("/v1/folders")["folders"] == []


def test_values_and_files_as_people_save_them():
    text = '{ // für %{nothing}\r\n "name": "%{site}-jobs", "retry_s": "%{retry}", "description": "%{note}!",\r\n}\r\n'
    with Hub(PROGRAM) as hub:
        git = write(hub.folder / "git", queues=[], values={"site": "staging", "retry": [1], "note": 'ü "\\'},
                    rules={"sink": "web", "url": "http://127.0.0.1:%{port}/in"})
        (git / "values/production.json").write_text('{"site": "production", "port": 1}', "utf-16")
        values = ["--values", git / "values/all.json", "--values", git / "values/production.json"]
        for encoding, code in (("utf-8-sig", 1), ("utf-16", 0), ("utf-8", 0)):
            (git / "queues/all.json").write_bytes(text.encode(encoding))
            run(hub, "diff", git, *values, code=code)
            run(hub, "apply", *values, git)
        queue = hub.read("/v1/queues/production-jobs")
        assert (queue["retry_s"], queue["description"]) == ([1], 'ü "\\!'), queue
        assert "127.0.0.1:1/in" in hub.read("/v1/rules")["versions"][-1]["files"][0]["text"]
        report = json.loads(run(hub, "diff", git, *values, "--json", code=1, variables={"CAUSEWAY_VALUE_SITE": "x"}))
        assert [one["object"] for one in report["changes"]] == ["queue x-jobs"], report
        assert report["leftovers"] == ["queue production-jobs"], report
        for saved, words in ((text.replace("%{note}", "ü").encode("cp1252"), "UTF-8"), (b"", "1:1: not JSON"),
                             (b"{'name': 1}", "1:2: not JSON"), (b'{"name": "a",\n"name": "b"}', "2:1: .*twice")):
            (git / "queues/all.json").write_bytes(saved)
            assert re.search("queues/all.json.*" + words, said := run(hub, "diff", git, *values, code=2)), said


class Relay:
    """Passes requests on to a hub, and calls `meanwhile` after each change, before its answer is passed back."""

    def __init__(self, hub, meanwhile):
        class Handler(http.server.BaseHTTPRequestHandler):
            def relay(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, answer = hub.get(self.path) if self.command == "GET" else hub.send(
                    self.command, self.path, json.loads(body or "null"))
                if self.command in ("PUT", "DELETE") and meanwhile(self.path):
                    return
                self.send_response(status)
                self.end_headers()
                self.wfile.write(json.dumps(answer).encode())
            do_GET = do_PUT = do_POST = do_DELETE = relay

            def log_message(self, *_):
                pass
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.api = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()


def test_a_run_that_is_killed_after_any_change_can_be_repeated():
    def kill_at_the_last(_):
        left[0] -= 1
        return left[0] == 0 and not process.kill()
    with Hub(PROGRAM) as hub:
        relay, git, left = Relay(hub, kill_at_the_last), hub.folder / "git", [0]
        kinds = {"products": PUMP, "quotas": {"owner": "pump", "devices": 1}, "queues": {"name": "jobs"},
                 "topics": {"name": "t", "subscriptions": [{"name": "s", "url": NOWHERE}]}, "rules": rule("up")}
        for changes in range(1, 8):
            for wanted in (kinds, {}):
                left[0] = changes
                with start(relay, "apply", write(git, **wanted), "--prune", "--yes") as process:
                    said = process.communicate(timeout=180)[0]
                assert process.returncode == -9, (changes, said)
                if changes % 2 or not wanted:  # Otherwise the next run removes what the killed one has made.
                    run(hub, "apply", git, "--prune", "--yes")
                    run(hub, "diff", git)
                else:
                    run(hub, "apply", write(git), "--prune", "--yes")
                    break
            assert not any(exists(hub, path) for path in ("products/pump", "quotas/pump", "queues/jobs", "topics/t"))
            assert not running(hub) and hub.read("/v1/folders")["folders"] == []


def test_a_change_that_comes_between_is_not_overwritten():
    def disable(path):
        if path.startswith("/v1/products/first"):
            hub.post("/v1/products/pump/disable", {})
    with Hub(PROGRAM) as hub:
        put(hub, "products/pump", PUMP)
        git = write(hub.folder / "git", products=[PUMP | {"name": "first"}, PUMP | {"description": "new"}])
        said = run(Relay(hub, disable), "apply", git, code=1)
        assert "1 created, 0 changed, 0 removed, 0 left alone, 1 still to do" in said and "409" in said, said
        assert "0 created, 1 changed" in run(hub, "apply", git) and not hub.read("/v1/products/pump")["enabled"]


def test_a_removed_rule_confirms_nothing_else():
    def send(path):
        if path.startswith("/v1/products/first"):
            hub.post("/v1/streams/log/records", {"records": [{"value": "1"}]})
            wait_until("the record is too old for the new retention", lambda: hub.send(
                "PUT", "/v1/rules", {"files": [{"name": "a", "text": json.dumps(declared)}]})[1]["error"].count("log"))
    declared = {"stream": "log", "partitions": 1, "retention_ms": 1}
    with Hub(PROGRAM) as hub:
        put(hub, "streams/log", {"partitions": 1})
        run(hub, "apply", git := write(hub.folder / "git", rules=rule("old")))
        write(git, products=PUMP | {"name": "first"}, rules=declared)
        said = run(Relay(hub, send), "apply", git, "--prune", code=1)
        assert "of the stream log" in said and "The plan did not show that" in said and "rule old" in said, said
        assert "old" in running(hub) and hub.read("/v1/streams/log")["retention_ms"] != 1
        run(hub, "apply", git, "--prune", "--yes")
        assert not running(hub)


def test_a_rule_that_the_plan_has_not_seen_is_never_ended():
    def add_rule(path):
        if path.startswith("/v1/products/first"):
            (hub.folder / "rules/late.json").write_text(json.dumps(rule("late")))
            wait_until("it runs", lambda: "late" in running(hub), 60)
    with Hub(PROGRAM, [rule("old")]) as hub:
        git = write(hub.folder / "git", products=PUMP | {"name": "first"}, rules=rule("new"))
        said = run(Relay(hub, add_rule), "apply", git, "--prune", "--yes", code=1)
        assert "the running rule late" in said and set(running(hub)) == {"old", "late"}, said
        run(hub, "apply", git, "--prune", "--yes")
        assert set(running(hub)) == {"old", "late", "new"}


def objects_in(schema):
    """The keys of each object that the schema describes, at any depth."""
    own = [frozenset(schema["properties"])] if isinstance(schema, dict) and "properties" in schema else []
    inner = schema.values() if isinstance(schema, dict) else schema if isinstance(schema, list) else []
    return own + [keys for one in inner for keys in objects_in(one)]


def test_the_schemas_are_whole():
    with Hub(PROGRAM) as hub:
        run(hub, "export", hub.folder / "git", "--schemas")
        schemas = {path.stem: json.loads(path.read_text()) for path in (hub.folder / "git/.schemas").iterdir()}
        # The readers of a product do not name their keys in an error, so their source is read.
        source = "".join((ROOT / "gateway/access/auth" / name).read_text()
                         for name in ("product.cc", "enrolment_json.cc", "json_reader.cc"))
        taken = {frozenset(re.findall(r'"(\w+)"', keys))
                 for keys in re.findall(r"\.only\(\s*\{(.*?)\}\)", source, re.S)}
        described = {keys - {"$schema"} for keys in objects_in(schemas["product"])}
        missing = taken - described - {frozenset({"value", "until"})}
        assert len(taken) >= 6 and not missing, f"the shape Product in documents_api.cc differs from {missing}"

        described = objects_in(schemas["rules"])
        kinds = ["http", "file", "console"] + [one["type"] for one in hub.read("/v1/sink-kinds")["kinds"]]
        parts = dict.fromkeys(["retry", "tls", "batch", "breaker", "signature"], {"?": 1})
        probes = [{"sink": "s", "type": kind, **parts} for kind in kinds] + [
            {key: "a"} for key in ("id", "queue", "stream", "table", "product")]
        for probe in probes:
            errors = hub.post("/v1/rules/check", {"files": [{"name": "a", "text": json.dumps(probe | {"?": 1})}]})[1]
            lists = re.findall(r"known here: ([\w ]+)", json.dumps(errors))
            assert lists and all(frozenset(keys.split()) in described for keys in lists), (probe, lists)
    jsonschema.validate([{"name": "a", "retry_s": "%{retry}"}], schemas["queue"])
    jsonschema.validate(json.loads(RULES[RULES.index("["):].replace(",]", "]")), schemas["rules"])
    for kind, wrong in (("queue", {"name": "a", "counts": {}}), ("product", PUMP | {"limits": {"x": 1}}),
                        ("stream", {"name": "a", "partitions": "4"}), ("rules", {"sink": "a", "type": "postgres"})):
        assert not jsonschema.Draft7Validator(schemas[kind]).is_valid(wrong), wrong


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
