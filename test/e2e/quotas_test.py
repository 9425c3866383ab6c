"""Quotas on three nodes with four sets: each is reached and lifted, and usage, metrics and alarms name the offender.

Usage: quotas_test.py PROGRAM [TEST...]
"""
import contextlib
import itertools
import json
import socket
import struct
import subprocess
import sys
import time
import urllib.parse

from hub import Api, Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
LIMIT_S = 90
DEVICE_PORT = 1884
REFUSED = 0x97
PASSWORD = "correct horse"
CONFIG = {"alarms": {"interval_ms": 200, "clear_after_s": 0},
          "wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}
PRODUCT = {"auth": ["password"], "permissions": [{"effect": "allow", "action": "both", "topics": ["${product}/#"]}]}
DEVICE_LISTENER = {"listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}]}
numbers = itertools.count()


def until(what, condition):
    return wait_until(what, condition, LIMIT_S, 0.1)


def text(words):
    return struct.pack(">H", len(words)) + words.encode()


class Device(contextlib.AbstractContextManager):
    """A client of MQTT 5.0 that tells the reason codes. `code` is that of its CONNACK."""

    def __init__(self, address, key, expiry_s=0):
        self.socket = socket.create_connection(address, LIMIT_S)
        self.file = self.socket.makefile("rb")
        self.code = self.ask(0x10, text("MQTT") + b"\5\xc0\0\0\5\x11" + struct.pack(">I", expiry_s)
                             + text(key) + text(key) + text(PASSWORD))[1]

    def ask(self, kind, body):
        assert len(body) < 128
        self.socket.sendall(bytes([kind, len(body)]) + body)
        head = self.file.read(2)
        if len(head) < 2 or head[0] == 0xe0:
            raise ConnectionError("the hub has closed the connection")
        return self.file.read(head[1])

    def retain(self, topic, payload=b"x"):
        return (self.ask(0x33, text(topic) + b"\0\1\0" + payload) + b"\0")[2]

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self.socket.sendall(b"\xe0\0")
        self.file.close()
        self.socket.close()


class App(Api):
    def __init__(self, node, **rights):
        made = done(node, "POST", "/v1/tokens", {"role": "app", "description": "billing", **rights})
        self.api, self.id, self.text = node.api, made["id"], made["token"]

    def token(self):
        return self.text


def done(node, method, path, body=None):
    """Repeats the request while the node says that it should."""
    status, answer = until(f"{method} {path}", lambda: (got := node.send(method, path, body or {}))[0] != 503 and got)
    assert status in (200, 201), (path, status, answer)
    return answer


def command(node, *words, code=0):
    ran = subprocess.run([PROGRAM, *words, "--api", node.api], capture_output=True, text=True, timeout=LIMIT_S)
    assert ran.returncode == code, ran
    return ran.stdout + ran.stderr


def add_product(node, product, devices):
    done(node, "PUT", f"/v1/products/{product}", PRODUCT)
    for number in range(devices):
        done(node, "PUT", f"/v1/devices/{product}/d{number}", {"password": PASSWORD})


def usage(node, owner=None):
    query = "" if owner is None else "?owner=" + urllib.parse.quote(owner)
    return until("all sets", lambda: (got := node.get("/v1/usage" + query)[1]).get("missing_sets") == [] and got)


def held(node, owner, budget):
    return next((one for one in usage(node, owner)["owners"][0]["holdings"] if one["budget"] == budget), {"used": 0})


def alarm(node, name, severity):
    return until(f"{name} is {severity}", lambda: next((
        one for one in node.read("/v1/alarms")["alarms"] if (one["id"], one["severity"]) == (name, severity)), None))


def living():
    return [node for node in cluster.nodes if node.pid]


def door():
    return living()[0].host, DEVICE_PORT


def retain(address, key, topic=None, payload=b"x"):
    """The reason code. It tries again while a set has no leader."""
    topic = topic or f"{key}/{next(numbers)}"

    def attempt():
        with contextlib.suppress(OSError), Device(address, key) as device:
            code = device.code == 0 and device.retain(topic, payload)
            return code is not False and code in (0, 0x10, REFUSED) and [0 if code == 0x10 else code]
    return until("an answer", attempt)[0]


def refused_everywhere(product, address=None):
    """Whether each of 16 prefixes, and so each set, refuses a new message. What is taken is cleared again."""
    key, address = f"{product}/d0", address or door()
    for topic in (f"{product}/{prefix}/probe" for prefix in range(16)):
        if retain(address, key, topic) != REFUSED:
            assert retain(address, key, topic, b"") == 0
            return False
    return True


def fill(product, count, address=None):
    for _ in range(count):
        topic = f"{product}/{next(numbers)}/state"
        until("there is room below the quota", lambda: retain(address or door(), f"{product}/d0", topic) == 0)


def test_a_hub_alone_checks_quotas_and_names_who_fills_a_budget():
    with Hub(PROGRAM, config=CONFIG | {"limits": {"retained_messages_max": 100}} | DEVICE_LISTENER) as hub:
        assert usage(hub)["more"] is False
        add_product(hub, "red", 2)
        for path, body, status, words in (
                ("red", {"session": 1}, 400, "session: is not known"), ("red", {"sessions": "1"}, 400, "sessions: "),
                ("red", {"owner": "blue"}, 400, "path"), ("red?revision=7", {}, 409, "revision"),
                ("blue", {}, 404, "no such product"), ("token:0a", {}, 404, "no such token"),
                ("@nobody", {}, 400, "token:ID"), ("oidc:" + "x" * 251, {}, 400, "token:ID")):
            answer = hub.send("PUT", f"/v1/quotas/{path}", body)
            assert answer[0] == status and words in answer[1]["error"], (path, answer)

        with Device(hub.address, "red/d1") as device:
            assert all(device.retain(f"red/d1/{number}") < 0x80 for number in range(80))
            raised = alarm(hub, "budget_full/retained_messages", "warning")
            assert "owner red" in raised["cause"] and "device d1" in raised["cause"], raised
            assert sum(device.retain(f"red/d1/{number}") < 0x80 for number in range(80, 110)) == 20
            assert "too full for 10 of its publishes; see causeway usage" in command(hub, "client", "why", "red/d1")
        alarm(hub, "budget_full/retained_messages", "critical")
        shown = command(hub, "usage")
        assert "100 % in set 1" in shown and "d1 (100)" in shown, shown
        assert "(no owner)" in command(hub, "usage", "")
        shown = command(hub, "usage", "red/d1")
        assert "d1 (100)" in shown and "whole product" in shown and "does not exist" not in shown, shown
        command(hub, "quota", "set", "red", "--sessions", "5")
        for _ in range(2):
            command(hub, "quota", "set", "red", "--sessions", "unlimited")
            assert "There is no quota" in command(hub, "quota", "list")

        command(hub, "quota", "set", "red", "--sessions", "5", "--per-device-retained-bytes", "2048")
        command(hub, "quota", "set", "red", "--sessions", "unlimited", "--connections", "9")
        quota = json.loads(command(hub, "quota", "show", "red", "--json"))
        assert quota.pop("revision") and quota == {"owner": "red", "connections": 9,
                                                   "per_device": {"retained_bytes": 2048}}, quota
        command(hub, "quota", "set", "oidc:Ann Lee", "--streams", "1")
        assert "@oidc:Ann Lee" in command(hub, "quota", "list")
        assert "at least one" in command(hub, "quota", "set", "red", code=2)
        command(hub, "quota", "delete", "@oidc:Ann Lee")
        assert "no quota" in command(hub, "quota", "show", "oidc:Ann Lee", code=2)
        assert "Ann Lee" in json.dumps(hub.read("/v1/audit"))

        app = App(hub, queues=["q"])
        add_product(hub, "local", 0)
        assert done(hub, "PUT", "/v1/quotas/local", {"queues": 1})["owner"] == "local"
        assert done(hub, "PUT", f"/v1/quotas/token:{app.id}", {"queues": 1})["owner"] == f"@token:{app.id}"
        done(hub, "DELETE", "/v1/products/local")
        done(hub, "DELETE", f"/v1/tokens/{app.id}")
        until("strays are gone", lambda: [one["owner"] for one in hub.read("/v1/quotas")["quotas"]] == ["red"])


def test_there_are_at_most_1024_quotas():
    with Hub(PROGRAM, config=CONFIG) as hub:
        usage(hub)
        for number in range(1024):
            done(hub, "PUT", f"/v1/quotas/cert:{number}", {"streams": 0})
        assert hub.send("PUT", "/v1/quotas/loopback", {"streams": 0})[0] == 507
        done(hub, "PUT", "/v1/quotas/cert:0", {"streams": 1})
        assert usage(hub)["more"] and len(hub.read("/v1/usage?limit=2000")["owners"]) >= 1024
        until("metrics", lambda: 20 <= sum(name.startswith("causeway_owner_quota") for name in hub.metrics()) <= 40)


def test_a_keeper_needs_no_api():
    with Hub(PROGRAM, config=CONFIG | {"cluster": {"sets": 2}} | DEVICE_LISTENER).with_lasting_ports() as hub:
        usage(hub)
        add_product(hub, "red", 1)
        done(hub, "PUT", "/v1/quotas/red", {"retained_messages": 3})
        hub.stop()
        hub.config["api"] = {"enabled": False}
        hub.spawn()
        assert [retain(hub.address, "red/d0") for _ in range(3)] == [0] * 3
        until("the other set knows", lambda: refused_everywhere("red", hub.address))


def test_a_quota_outlasts_splits_and_a_steady_hub_logs_nothing():
    def indexes():
        return [one["last_index"] for one in hub.read("/healthz")["sets"]]

    def is_still():
        before = indexes()
        time.sleep(2.5)  # The keeper looks twice.
        return indexes() == before
    with Hub(PROGRAM, config=CONFIG | DEVICE_LISTENER) as hub:
        usage(hub)
        add_product(hub, "red", 1)
        done(hub, "PUT", "/v1/quotas/red", {"retained_messages": 30})
        fill("red", 20, hub.address)
        command(hub, "cluster", "grow", "--sets", "4")
        until("each row is counted once", lambda: not usage(hub)["splitting"])
        assert held(hub, "red", "retained_messages")["used"] == 20
        fill("red", 10, hub.address)
        until("the quota holds", lambda: refused_everywhere("red", hub.address))
        until("nothing is logged", is_still)


def test_retained_messages_through_a_restart_and_the_loss_of_the_keeper():
    node = cluster.node(1)
    add_product(node, "red", 1)
    add_product(node, "blue", 1)
    done(node, "PUT", "/v1/quotas/red", {"retained_messages": 40})
    fill("red", 32)
    assert "owner red is at 80 %" in alarm(node, "quota_full/retained_messages:red", "warning")["cause"]
    fill("red", 8)
    until("the quota holds", lambda: refused_everywhere("red"))
    assert retain(door(), "blue/d0") == 0
    assert "device d0" in alarm(node, "quota_full/retained_messages:red", "critical")["cause"]
    assert usage(node)["owners"][0]["owner"] == "red"
    holding = held(node, "red", "retained_messages")
    assert (holding["used"], holding["quota"], holding["largest"]) == (40, 40, "d0"), holding
    series = 'causeway_owner_used{budget="retained_messages",owner="red"}'
    keeper = until("one node has the metric", lambda: [one for one in living() if one.metrics().get(series) == 40])[0]

    keeper.kill()
    until("the quota holds", lambda: refused_everywhere("red"))
    done(living()[0], "PUT", "/v1/quotas/red", {"retained_messages": 50})
    fill("red", 10)
    until("the new quota holds", lambda: refused_everywhere("red"))

    for one in living():
        one.kill()
    cluster.heal()
    until("the quota still holds", lambda: refused_everywhere("red"))
    assert held(node, "red", "retained_messages")["used"] == 50
    done(node, "DELETE", "/v1/quotas/red")
    fill("red", 16)
    until("the alarm clears", lambda: "quota_full" not in json.dumps(node.read("/v1/alarms")["alarms"]))


def test_each_device_has_its_own_quota():
    node = cluster.node(1)
    add_product(node, "green", 2)
    done(node, "PUT", "/v1/quotas/green", {"per_device": {"retained_messages": 5}})
    for number in range(5):
        assert retain(door(), "green/d0", f"green/d0/{number}") == 0

    def is_refused():
        if retain(door(), "green/d0", "green/d0/probe") == REFUSED:
            return True
        retain(door(), "green/d0", "green/d0/probe", b"")
    until("the sixth is refused", is_refused)
    assert retain(door(), "green/d0", "green/d0/0") == retain(door(), "green/d1") == 0
    assert "device d0 of green" in alarm(node, "quota_full/retained_messages:green", "critical")["cause"]
    assert done(node, "PUT", "/v1/quotas/green", {"sessions": 99})["per_device"] == {"retained_messages": 5}
    done(node, "PUT", "/v1/quotas/green", {"sessions": None, "per_device": None})
    until("the sixth is taken", lambda: not is_refused())


def test_sessions():
    def code_of(number, expiry_s):
        with Device(door(), f"pink/d{number}", expiry_s) as device:
            return device.code
    node = cluster.node(1)
    add_product(node, "pink", 14)
    done(node, "PUT", "/v1/quotas/pink", {"sessions": 6})
    for number in range(6):
        until("a session below the quota", lambda: code_of(number, 3600) == 0)
    until("further ones are refused", lambda: all(code_of(number, 0) == REFUSED for number in range(6, 14)))
    assert code_of(0, 3600) == 0
    until("usage", lambda: held(node, "pink", "sessions")["used"] == 6)
    done(node, "DELETE", "/v1/quotas/pink")
    until("they are taken", lambda: all(code_of(number, 0) == 0 for number in range(6, 14)))


def test_connections_are_shown_and_a_device_takes_over_its_own_at_the_quota():
    node = cluster.node(1)
    add_product(node, "grey", 4)
    with contextlib.ExitStack() as stack:
        def connect(number, at=1):
            return stack.enter_context(Device((cluster.node(at).host, DEVICE_PORT), f"grey/d{number}"))

        def connections():
            owner = usage(cluster.node(3), "grey")["owners"][0]
            return [owner.get(key) for key in ("connections", "busiest_node", "busiest_node_connections")]

        def is_refused():
            with Device((node.host, DEVICE_PORT), "grey/d3") as device:
                return device.code == REFUSED
        until("a connection before the quota", lambda: connect(0).code == 0)
        until("one at another node", lambda: connect(2, 2).code == 0)
        done(node, "PUT", "/v1/quotas/grey", {"connections": 2, "publish_rate": 1})
        until("the node has the quota", lambda: 'causeway_owner_connections_quota{owner="grey"}' in node.metrics())
        assert connect(1).code == 0
        until("a third is refused", is_refused)
        for number in (0, 1) * 3:
            device = connect(number)
            assert device.code == 0 and is_refused()
            until("the old one has ended", lambda: connections() == [3, "n1", 2])
        assert all(device.retain(f"grey/{number}") < 0x80 for number in range(3))
        shown = command(node, "usage", "grey")
        assert all(words in shown for words in ("2 a node", "node n1 (2)", "publish_rate")), shown
        metrics = node.metrics()
        assert metrics['causeway_owner_connections{owner="grey"}'] == 2
        assert metrics['causeway_quota_hits_total{owner="grey",quota="connections"}'] >= 7
        assert metrics['causeway_quota_hits_total{owner="grey",quota="rates"}'] >= 1
    until("none is left", lambda: connections() == [None] * 3)


def reach_and_lift(budget, kind, path, body):
    node = cluster.node(1)
    apps = [App(node, queues=["*"], write_streams=["*"]) for _ in range(2)]
    for number, app in enumerate(apps):
        done(app, "PUT", f"/v1/{kind}s/{kind}{number}", {"retention_ms": None} if kind == "stream" else {})

    def write(number):
        status = apps[number].post(f"/v1/{kind}s/{kind}{number}/{path}", body)[0]
        assert status in (201, 503, 507), status
        return status
    owner = f"token:{apps[0].id}"
    done(node, "PUT", f"/v1/quotas/{owner}", {budget: 100_000})
    until("every set refuses", lambda: all(write(0) == 507 for _ in range(8)))
    said = until("a refusal", lambda: (got := apps[0].post(f"/v1/{kind}s/{kind}0/{path}", body))[0] == 507 and got[1])
    assert all(words in said["error"] for words in ("either", "causeway usage", f"a quota of {budget} 100000")), said
    holding = held(node, owner, budget)
    assert holding["used"] > 80_000 and holding["largest"] == f"{kind}0", holding
    assert write(1) == 201
    raised = until("the alarm", lambda: [one for one in node.read("/v1/alarms")["alarms"]
                                         if one["id"] == f"quota_full/{budget}:@{owner}"])
    assert f"{kind} {kind}0" in raised[0]["cause"], raised
    assert f"@{owner} (billing)" in command(node, "usage", owner)
    command(node, "quota", "delete", owner)
    until("every set takes more", lambda: all(write(0) == 201 for _ in range(8)))


def test_stream_bytes():
    reach_and_lift("stream_bytes", "stream", "records", {"records": [{"value": "x" * 5000}]})


def test_a_queue_that_is_made_for_an_app_counts_for_it():
    node = cluster.node(1)
    app = App(node, queues=["*"])
    done(node, "PUT", "/v1/queues/given", {"owner": f"token:{app.id}"})
    assert held(node, f"token:{app.id}", "queues")["used"] == 1
    assert f"@token:{app.id}" in command(node, "queue", "describe", "given")
    assert "queues 10" in command(node, "quota", "set", f"token:{app.id}", "--queues", "010")
    command(node, "quota", "delete", f"token:{app.id}")


def test_queue_bytes():
    reach_and_lift("queue_bytes", "queue", "messages", {"payload": "x" * 5000})


def make_cluster():
    made = LocalCluster.fresh(PROGRAM, overrides=CONFIG | STEADY_LEADERS)
    for node in made.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["listeners"].append({"type": "tcp", "bind": f"{node.host}:{DEVICE_PORT}", "plaintext": True,
                                    "auth": ["password"]})
        (node.folder / "config.json").write_text(json.dumps(config))
    return made


if __name__ == "__main__":
    tests = chosen_tests(sys.modules[__name__])
    alone = (test_a_hub_alone_checks_quotas_and_names_who_fills_a_budget, test_there_are_at_most_1024_quotas,
             test_a_keeper_needs_no_api, test_a_quota_outlasts_splits_and_a_steady_hub_logs_nothing)
    with contextlib.nullcontext() if set(tests) <= set(alone) else make_cluster() as cluster:
        if cluster:
            usage(cluster.node(1))
        run_tests(tests, cluster)
