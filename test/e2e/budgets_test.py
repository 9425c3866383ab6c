"""One client after another uses up a budget that all share, on three nodes with two sets. What is full stays full.

After each, a device and an app of another product must still do all that they could before. The limits that no key
changes are crossed at their real size.

Usage: budgets_test.py PROGRAM [TEST...]
"""
import base64
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import re
import socket
import struct
import sys
import tempfile
import threading
import types

from hub import Hub, wait_until
from kafka_wire import Wire
from local_cluster import STEADY_LEADERS, LocalCluster
from rig.mqtt import connect_packet, packet, take_packets, text
from rig.small_disk import SmallDisk
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
LIMIT_S = 120
DEVICES, USERS, KAFKA = 1884, 1885, 9092
REFUSED = 0x97
MIB = 1 << 20
LIMITS = {"sessions_max": 400, "all_inboxes_bytes_max": 1024 * MIB, "retained_messages_max": 2000,
          "retained_bytes_max": 4 * MIB, "records_max": 1000, "records_bytes_max": MIB, "streams_bytes_max": 8 * MIB,
          "queue_messages_max": 500, "queue_bytes_max": MIB, "outbox_messages_max": 500, "outbox_bytes_max": MIB,
          "parked_bytes_max": MIB, "connections_max": 640}
NOT_SHARED = {"subscriptions_per_session_max", "session_expiry_max_s", "inbox_messages_max", "inbox_bytes_max"}
ONLY_WHILE_A_SET_IS_AWAY = {"standby_bytes_max", "ways_bytes_max"}
API_CONNECTIONS = 320
RULES = [{"sink": "gone", "url": "http://127.0.0.1:9/"},
         {"id": "copy", "sql": "SELECT payload FROM 'red/+/copy/+'",
          "actions": [{"republish": {"topic": "copies/${$.topic:levels}", "qos": 1, "retain": True}}]},
         {"id": "sink", "sql": "SELECT payload FROM 'red/+/sink'", "actions": [{"http": {"sink": "gone"}}]},
         {"id": "fails", "sql": "SELECT payload * 2 AS n FROM 'red/+/fails'", "actions": [{"queue": {"name": "n"}}]},
         *({"id": f"{product}-{kind}", "sql": f"SELECT payload FROM '{product}/+/{kind}'",
            "actions": [{kind: {"name": f"of-{product}"}}]} for product in ("red", "blue")
           for kind in ("queue", "stream"))]
numbers = itertools.count()
passwords = {}
used_up = set()


def until(what, condition):
    return wait_until(what, condition, LIMIT_S, 0.1)


class Device(contextlib.AbstractContextManager):
    """A client of MQTT 5.0. `code` is that of its CONNACK."""

    def __init__(self, key, client=None, expiry_s=0, node=None):
        node = node or cluster.nodes[next(numbers) % 3]
        product, _, name = key.partition("/")
        self.socket = socket.create_connection((node.host, USERS if product == "users" else DEVICES), LIMIT_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.buffer, self.answers, self.messages = bytearray(), [], []
        self.socket.sendall(connect_packet(client or key, name if product == "users" else key, passwords[key],
                                           clean=False, keep_alive_s=0, expiry_s=expiry_s))
        self.code = self.answer()[1]

    def read(self):
        data = self.socket.recv(1 << 20)
        if not data:
            raise ConnectionError("the hub has closed the connection")
        self.buffer += data
        for first, body in take_packets(self.buffer):
            if first >> 4 != 3:
                self.answers.append(body)
                continue
            end = 2 + int.from_bytes(body[:2], "big")
            self.messages.append(bytes(body[2:end]).decode())
            if first & 6:
                self.socket.sendall(packet(0x40, body[end:end + 2]))

    def answer(self):
        while not self.answers:
            self.read()
        return self.answers.pop(0)

    def subscribe(self, topic_filter):
        self.socket.sendall(packet(0x82, b"\0\1\0" + text(topic_filter) + b"\1"))
        assert self.answer()[-1] == 1

    def publish_all(self, topics, payload=b"x", qos=1, retain=False):
        """The reason codes, with 0 for each that is accepted."""
        self.socket.sendall(b"".join(packet(0x30 | qos << 1 | retain, text(topic) + struct.pack(">HB", n, 0) + payload)
                                     for n, topic in enumerate(topics, 1)))
        answers = [self.answer() for _ in topics]
        codes = [(one + b"\0")[2] for one in answers]
        accepted = [one[:2] for one, code in zip(answers, codes) if qos == 2 and code < 0x80]
        self.socket.sendall(b"".join(packet(0x62, one) for one in accepted))
        for _ in accepted:
            self.answer()
        return [code if code >= 0x80 else 0 for code in codes]

    def publish(self, topic, payload=b"x", **how):
        return self.publish_all([topic], payload, **how)[0]

    def take(self, wanted, count=1):
        while sum(wanted in topic for topic in self.messages) < count:
            self.read()

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self.socket.sendall(b"\xe0\0")
            self.socket.recv(1 << 20)
        self.socket.close()


class App:
    """Each thread has a connection of its own, which it keeps."""

    def __init__(self, node, token):
        self.node, self.token, self.local = node, token, threading.local()

    @classmethod
    def of(cls, node, product):
        names, devices = [f"{product}*", f"of-{product}"], [f"{product}/*"]
        status, made = node.post("/v1/tokens", {
            "role": "app", "queues": names, "read_streams": names, "write_streams": names, "groups": names,
            "write_shadows": devices, "call_devices": devices})
        assert status == 201, made
        app = cls(node, made["token"])
        app.owner = f"@token:{made['id']}"
        until("the token counts", lambda: app.ask("GET", "/v1/session")[0] == 200)
        return app

    def link(self):
        return http.client.HTTPConnection(self.node.api.removeprefix("http://"), timeout=LIMIT_S)

    def ask(self, method, path, body=None):
        data = None if method == "GET" else json.dumps(body or {})
        for fresh in (not hasattr(self.local, "link"), True):
            if fresh:
                self.local.link = self.link()
            try:
                self.local.link.request(method, path, data, {"Authorization": f"Bearer {self.token}"})
                answer = self.local.link.getresponse()
                return answer.status, json.loads(answer.read())
            except ConnectionError:
                if fresh:
                    raise

    def done(self, method, path, body=None):
        status, answer = self.ask(method, path, body)
        assert status in (200, 201, 202), (method, path, status, answer)
        return answer

    def kafka(self):
        return Wire(types.SimpleNamespace(addresses=[(self.node.host, KAFKA)], ca=None, password=self.token))

    def commit(self, group, stream, partitions=(0,), note=None):
        if not hasattr(self.local, "wire"):
            self.local.wire = self.kafka()
        wanted = [{"index": index, "offset": 1, "metadata": note} for index in partitions]
        answer = self.local.wire.ask("OffsetCommit", 7, group=group, topics=[{"name": stream, "partitions": wanted}])
        return answer["topics"][0]["partitions"][0]["error"]

    def join(self, group, metadata=b""):
        wire = self.kafka()
        with wire.socket, wire.input:
            return wire.ask("JoinGroup", 3, group=group, session=1_800_000, type="consumer",
                            protocols=[{"name": "range", "metadata": metadata}])["error"]


def operator(method, path, body=None):
    status, answer = cluster.node(1).send(method, path, body or {})
    assert status in (200, 201), (path, status, answer)
    return answer


def add_device(key):
    passwords[key] = operator("PUT", f"/v1/devices/{key}?generate=password")["password"]


def exhaust(attempt, refusal, threads=16, most=250_000):
    """Makes attempts until 64 in a row are refused, by when each set is full. Returns how many succeeded."""
    succeeded = 0
    with concurrent.futures.ThreadPoolExecutor(threads) as pool:
        for first in range(0, most, 64):
            results = list(pool.map(attempt, range(first, first + 64)))
            assert set(results) <= {0, 200, 201, refusal}, set(results)
            succeeded += 64 - results.count(refusal)
            if results.count(refusal) == 64:
                return succeeded
    raise AssertionError(f"{most} attempts have met no limit")


def flood(topic_of, payload=b"x", **how):
    with Device("red/d1") as device:
        for _ in range(2000):
            if set(device.publish_all([topic_of(next(numbers)) for _ in range(32)], payload, **how)) == {REFUSED}:
                return
    raise AssertionError("the device has met no limit")


def is_used_up(budget, owner, largest=None, percent=95):
    usage = until("all sets", lambda: (got := cluster.node(1).get("/v1/usage")[1]).get("missing_sets") == [] and got)
    assert next(one for one in usage["budgets"] if one["budget"] == budget)["fullest_percent"] >= percent, usage
    most, name = max(((holding, one["owner"]) for one in usage["owners"] for holding in one["holdings"]
                      if holding["budget"] == budget), key=lambda pair: pair[0]["used"])
    assert name == owner and largest in (None, most.get("largest")), (name, most)
    used_up.add(budget)
    neighbours_go_on()


def neighbours_go_on(node=None):
    n = next(numbers)
    key, name = f"blue/d{n}", f"blue{n}"
    add_device(key)
    with Device(key, expiry_s=600, node=node) as device:
        assert device.code == 0
        device.subscribe(f"{key}/$commands/+/request")
        for level, qos in itertools.product(range(4), (1, 2)):
            assert device.publish(f"blue/{n}-{level}/status{qos}", qos=qos, retain=True) == 0
        assert device.publish(f"{key}/queue") == device.publish(f"{key}/stream") == 0
        blue.done("POST", f"/v1/devices/{key}/commands", {"name": "close-valve"})
        device.take("/request")
        device.subscribe("blue/+/status2")
        device.take(f"blue/{n}-", 4)
    blue.done("PATCH", f"/v1/devices/{key}/shadow", {"state": {"desired": {"open": False}}})
    blue.done("PUT", f"/v1/topics/{name}")
    blue.done("POST", f"/v1/queues/{name}/messages", {"payload": "made by a send"})
    for queue in (name, "of-blue"):
        received = blue.done("POST", f"/v1/queues/{queue}/receive", {"wait_s": 20, "visibility_timeout_s": 3600})
        assert received["messages"]
    blue.done("PUT", f"/v1/streams/{name}", {"partitions": 4})
    written = blue.done("POST", f"/v1/streams/{name}/records",
                        {"records": [{"value": "21", "partition": index} for index in range(4)]})
    assert [one.get("offset") for one in written["results"]] == [0] * 4, written
    assert blue.commit(name, name) == 0
    joins.append(background.submit(blue.join, f"{name}-members"))


def test_retained_messages():
    """At QoS 2 and by a rule, a message is accepted in one set and retained in another."""
    flood(lambda n: f"red/{n}/up", retain=True)
    flood(lambda n: f"red/{n}/up", qos=2, retain=True)
    flood(lambda n: f"red/{n}/copy/{n}")
    with Device("red/d2") as sibling:
        assert set(sibling.publish_all([f"red/s{n}/status" for n in range(8)], qos=2, retain=True)) == {0}
    is_used_up("retained_messages", "red", "d1")


def test_retained_bytes():
    with Device("red/d1") as device:
        device.subscribe("red/+/up")
        device.take("/up", 3000)
        topics = [topic for topic in device.messages if topic.endswith("/up")][:1000]
    with Device("red/d1") as device:
        assert REFUSED in [device.publish(topic, bytes(20_000), retain=True) for topic in topics]
    is_used_up("retained_bytes", "red", "d1")


def test_sessions():
    def stale(n):
        with Device("users/ann", f"phone-{n}", 86400) as phone:
            return phone.code or phone.subscribe("users/ann/#") or 0
    assert exhaust(stale, REFUSED) > 780
    with Device("users/bob", "tablet", 86400) as tablet:
        assert tablet.code == 0
    is_used_up("sessions", "users", "ann")


def test_inboxes():
    """Each of her sessions may hold 8 MiB whatever the limit is, which makes three times that limit."""
    away = {"users/bob": "tablet", "blue/app": "blue/app"}
    for key, client in away.items():
        with Device(key, client, 86400) as app:
            app.subscribe(f"{key}/#")
    for key, count in (("users/ann", 40), *((key, 160) for key in away)):
        with Device(key, "phone-0" if key == "users/ann" else f"{key}/sender".removeprefix("users/")) as sender:
            for _ in range(count // 8):
                assert set(sender.publish_all([f"{key}/camera"] * 8, bytes(MIB // 4))) == {0}
    is_used_up("inbox_bytes", "users", "ann", 200)
    for key, client in away.items():
        with Device(key, client, 86400) as app:
            app.take("/camera", 160)


def test_records_of_devices():
    node = cluster.node(1)
    exhaust(lambda n: node.send("PUT", f"/v1/devices/red/n{n}", {})[0], 507)
    is_used_up("devices", "red")
    tags = {"tags": {f"t{n}": "x" * 200 for n in range(16)}}
    exhaust(lambda n: node.send("PUT", f"/v1/devices/red/n{n}", tags)[0], 507)
    is_used_up("device_bytes", "red")


def test_shadows():
    state = {"state": {"desired": {f"k{n}": "x" * 1000 for n in range(8)}}}
    exhaust(lambda n: red.ask("PATCH", f"/v1/devices/red/n{n}/shadow", state)[0], 507)
    is_used_up("shadow_bytes", "red")


def test_what_rules_fill():
    """These limits are of each queue and sink, but for that of the parking, where the largest queue makes room."""
    flood(lambda _: "red/d1/queue")
    flood(lambda n: f"red/{n}/sink", b"x" * 4000)
    with Device("red/d1") as device:
        for _ in range(20):
            assert set(device.publish_all([f"red/{n}/fails" for n in range(32)], b"x" * 8000)) == {0}
    neighbours_go_on()


def test_bytes_of_streams():
    """The records are made in one set and stored in another."""
    flood(lambda n: f"red/{n}/stream", b"x" * 20_000)
    is_used_up("stream_bytes", "", "of-red", 90)


def test_topics_and_queues():
    assert exhaust(lambda n: red.ask("PUT", f"/v1/topics/red{n}")[0], 507, 64) > 19_900
    is_used_up("topics", red.owner)
    assert exhaust(lambda n: red.ask("PUT", f"/v1/queues/red{n}?allow_similar")[0], 507, 64) > 99_900
    is_used_up("queues", red.owner)


def test_consumer_groups():
    red.done("PUT", "/v1/streams/red-wide", {"partitions": 1024})
    assert exhaust(lambda n: red.commit(f"red{n}", "red-wide"), 28) > 32_000
    is_used_up("groups", red.owner)
    exhaust(lambda n: red.commit(f"red{n // 4}", "red-wide", range(n % 4, 800, 4), "x" * 4000), 28, 4)
    is_used_up("offset_bytes", red.owner)
    exhaust(lambda n: red.join(f"red{n}", bytes(900_000)), 81, 64)
    is_used_up("group_member_bytes", red.owner)


def test_connections():
    node = cluster.node(1)
    with contextlib.ExitStack() as stack:
        for n in range(1, LIMITS["connections_max"]):
            if (code := stack.enter_context(Device("users/ann", f"phone-{n}", 86400, node)).code) != 0:
                break
        assert (code, n > LIMITS["connections_max"] * 0.8) == (REFUSED, True), (code, n)
        neighbours_go_on(node)


def test_long_polls():
    with contextlib.ExitStack() as stack:
        for _ in range(API_CONNECTIONS + 50):
            link = stack.enter_context(contextlib.closing(red.link()))
            link.request("POST", "/v1/queues/red0/receive", '{"wait_s": 30}',
                         {"Authorization": f"Bearer {red.token}"})
        assert link.getresponse().status in (429, 503)
        blue.local = threading.local()
        neighbours_go_on()


def test_streams_and_partitions():
    assert exhaust(lambda n: red.ask("PUT", f"/v1/streams/red{n}", {"partitions": 1})[0], 507, 32) > 9_900
    is_used_up("streams", red.owner)
    exhaust(lambda n: red.ask("PATCH", f"/v1/streams/red{n}", {"partitions": 1024})[0], 507, 2)
    is_used_up("partitions", red.owner)


def test_all_holds_without_a_node_and_after_its_return():
    cluster.node(3).kill()
    cluster.wait_serving([1, 2])
    neighbours_go_on(cluster.node(2))
    cluster.heal(LIMIT_S)
    cluster.node(2).kill()
    cluster.wait_serving([1, 3])
    with Device("red/d1", node=cluster.node(3)) as device:
        assert set(device.publish_all([f"red/{n}/more" for n in range(16)], retain=True)) == {REFUSED}
    neighbours_go_on(cluster.node(3))


def test_queues_leave_room_on_the_disk():
    """Queues have the whole disk, so this case has a hub on a small one. That takes root."""
    if os.geteuid() != 0:
        return
    with tempfile.TemporaryDirectory() as folder:
        disk = SmallDisk(pathlib.Path(folder) / "disk", 1200)
        try:
            with Hub(PROGRAM, config={"store": {}}, folder=disk.folder / "hub") as hub:
                large, small = App.of(hub, "red"), App.of(hub, "blue")
                large.done("PUT", "/v1/queues/red", {"max_bytes": 50 << 30})
                message = {"payload": base64.b64encode(os.urandom(MIB // 2)).decode(), "encoding": "base64"}
                assert exhaust(lambda _: large.ask("POST", "/v1/queues/red/messages", message)[0], 507, 2) >= 500
                for _ in range(20):
                    small.done("POST", "/v1/queues/blue/messages", message)
                assert hub.post("/v1/publish", {"topic": "t", "payload": "x", "qos": 1, "retain": True})[0] == 200
        finally:
            disk.umount()


def test_no_budget_is_left_out():
    root = pathlib.Path(__file__).parents[2]
    table = (root / "docs/configuration.md").read_text().partition("## Limits of the core")[2].partition("###")[0]
    assert set(re.findall(r"^\| `limits\.(\w+)`", table, re.M)) - NOT_SHARED - ONLY_WHILE_A_SET_IS_AWAY <= set(LIMITS)
    budgets = {one["budget"] for one in cluster.node(1).read("/v1/usage")["budgets"]}
    assert len(budgets) == 16 and budgets - used_up == {"queue_bytes"}, budgets - used_up
    assert {one.result() for one in joins} == {0}


def make_cluster():
    made = LocalCluster.fresh(PROGRAM, sets=2, overrides=STEADY_LEADERS | {"limits": LIMITS})
    for node in made.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["api"]["connections_max"] = API_CONNECTIONS
        door = {"type": "tcp", "plaintext": True}
        config["listeners"] += [door | {"bind": f"{node.host}:{DEVICES}", "auth": ["password"]},
                                door | {"bind": f"{node.host}:{USERS}", "auth": ["password"], "product": "users"},
                                door | {"bind": f"{node.host}:{KAFKA}", "protocol": "kafka"}]
        (node.folder / "config.json").write_text(json.dumps(config))
    return made


if __name__ == "__main__":
    joins = []
    with make_cluster() as cluster, concurrent.futures.ThreadPoolExecutor(4) as background:
        until("level 17", lambda: cluster.node(1).get("/v1/usage")[1].get("missing_sets") == [])
        for product in ("red", "blue", "users"):
            operator("PUT", f"/v1/products/{product}", {
                "auth": ["password"], "shadows": True, "commands": True,
                "permissions": [{"effect": "allow", "action": "both", "topics": ["${product}/#"]}]})
        for device_key in ("red/d1", "red/d2", "blue/app", "users/ann", "users/bob"):
            add_device(device_key)
        version = operator("PUT", "/v1/rules", {"files": [{"name": "rules.json", "text": json.dumps(RULES)}]})["active"]
        until("the rules", lambda: all(one.get("active") == version
                                       for one in cluster.node(1).read("/v1/rules")["nodes"]))
        red, blue = App.of(cluster.node(1), "red"), App.of(cluster.node(1), "blue")
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
