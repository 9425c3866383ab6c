"""The scene of the tests of shared budgets: three nodes with two sets, an offender (red) and its neighbour (blue)."""
import concurrent.futures
import contextlib
import http.client
import itertools
import json
import socket
import struct
import sys
import threading
import types

from hub import wait_until
from kafka_wire import Wire
from local_cluster import STEADY_LEADERS, LocalCluster
from rig.mqtt import connect_packet, packet, take_packets, text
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
API_CONNECTIONS = 320
RULES = [{"sink": "gone", "url": "http://127.0.0.1:9/"},
         {"id": "copy", "sql": "SELECT payload FROM 'red/+/copy/+'",
          "actions": [{"republish": {"topic": "copies/${$.topic:levels}", "qos": 1, "retain": True}}]},
         {"id": "sink", "sql": "SELECT payload FROM 'red/+/sink'", "actions": [{"http": {"sink": "gone"}}]},
         {"id": "fails", "sql": "SELECT payload * 2 AS n FROM 'red/+/fails'", "actions": [{"queue": {"name": "n"}}]},
         *({"id": f"{product}-{kind}", "sql": f"SELECT payload FROM '{product}/+/{kind}'",
            "actions": [{kind: {"name": f"of-{product}"}}]} for product in ("red", "blue")
           for kind in ("queue", "stream")),
         {"id": "blue-memory", "sql": "SELECT VALUE 1 FROM 'blue/+/door' WHERE changed(payload)",
          "actions": [{"republish": {"topic": "${$.topic:levels}/changed", "qos": 1}}]}]
numbers = itertools.count()
passwords = {}
used_up = set()
joins = []
refusals = []  # Each is given a node, and checks there that a budget is still full.
scene = types.SimpleNamespace()  # `scene_on` sets cluster, the apps red and blue, and background.


def until(what, condition):
    return wait_until(what, condition, LIMIT_S, 0.1)


def running_nodes():
    return [node for node in scene.cluster.nodes if node.pid]


class Device(contextlib.AbstractContextManager):
    """A client of MQTT 5.0. `code` is that of its CONNACK."""

    def __init__(self, key, client=None, expiry_s=0, node=None, source=None):
        nodes = [node] if node else running_nodes()
        node = nodes[next(numbers) % len(nodes)]
        product, _, name = key.partition("/")
        self.socket = socket.create_connection((node.host, USERS if product == "users" else DEVICES), LIMIT_S,
                                               source and (source, 0))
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
        assert (code := self.answer()[-1]) == 1, hex(code)

    def publish_all(self, topics, payload=b"x", qos=1, retain=False, first_id=1):
        """The reason codes, with 0 for each that is accepted."""
        self.socket.sendall(b"".join(packet(0x30 | qos << 1 | retain, text(topic) + struct.pack(">HB", n, 0) + payload)
                                     for n, topic in enumerate(topics, first_id)))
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
            "write_shadows": devices, "call_devices": devices, "subscribe": [f"{product}/#"]})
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


def first_node():
    return scene.cluster.node(1)


def operator(method, path, body=None):
    status, answer = scene.cluster.node(1).send(method, path, body or {})
    assert status in (200, 201), (path, status, answer)
    return answer


def add_device(key):
    passwords[key] = operator("PUT", f"/v1/devices/{key}?generate=password")["password"]


def add_rules(rules):
    files = [{"name": "rules.json", "text": json.dumps([*RULES, *rules])}]
    version = operator("PUT", "/v1/rules?confirm=true", {"files": files})["active"]
    until("the rules", lambda: len(running_nodes()) == sum(
        one.get("active") == version for one in first_node().read("/v1/rules")["nodes"]))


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


@contextlib.contextmanager
def repeating(action, threads=1):
    """Each thread repeats the action for as long as the block lasts. The action is given the thread's number."""
    def repeat(number):
        while not ended.is_set():
            action(number)
    ended = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(threads) as pool:
        running = [pool.submit(repeat, number) for number in range(threads)]
        try:
            yield
        finally:
            ended.set()
            for one in running:
                one.result()


def metric(name):
    """The sum over the nodes that run."""
    return sum(node.metrics().get(f"causeway_{name}", 0) for node in running_nodes())


def is_used_up(budget, owner, largest=None, percent=95):
    node = scene.cluster.node(1)
    usage = until("all sets", lambda: (got := node.get("/v1/usage")[1]).get("missing_sets") == [] and got)
    assert next(one for one in usage["budgets"] if one["budget"] == budget)["fullest_percent"] >= percent, usage
    most, name = max(((holding, one["owner"]) for one in usage["owners"] for holding in one["holdings"]
                      if holding["budget"] == budget), key=lambda pair: pair[0]["used"])
    assert name == owner and largest in (None, most.get("largest")), (name, most)
    used_up.add(budget)
    neighbours_go_on()


def neighbours_go_on(node=None):
    n, blue = next(numbers), scene.blue
    key, name = f"blue/d{n}", f"blue{n}"
    add_device(key)
    with Device(key, expiry_s=600, node=node) as device:
        assert device.code == 0
        device.subscribe(f"{key}/$commands/+/request")
        device.subscribe(f"blue/+/{n}/#")
        device.subscribe(f"{key}/door/changed")
        for level, qos in itertools.product(range(4), (1, 2)):
            assert device.publish(f"blue/{n}-{level}/status{qos}", qos=qos, retain=True) == 0
            assert device.publish(f"blue/live{level}/{n}/{qos}", qos=qos) == 0
        device.take("blue/live", 8)
        assert device.publish(f"{key}/door", b"1") == 0
        device.take("/door/changed")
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
    joins.append(scene.background.submit(blue.join, f"{name}-members"))


def with_a_node_down(action):
    """Node 3 misses the action. When it has returned, the neighbours go on through it while node 2 is down."""
    cluster = scene.cluster
    cluster.node(3).kill()
    cluster.wait_serving([1, 2])
    action()
    cluster.heal(LIMIT_S)
    cluster.node(2).kill()
    cluster.wait_serving([1, 3])
    for is_refused in refusals:
        is_refused(cluster.node(3))
    neighbours_go_on(cluster.node(3))


def test_all_holds_without_a_node_and_after_its_return():
    with_a_node_down(lambda: neighbours_go_on(scene.cluster.node(2)))


def test_the_neighbour_has_joined_its_groups():
    assert {one.result() for one in joins} <= {0}


def with_deaths_last(module):
    """The cases that the command line names, or else all of the module and then the one that kills nodes."""
    named = [getattr(module, name) for name in sys.argv[2:]]
    return named or [*chosen_tests(module), test_all_holds_without_a_node_and_after_its_return]


def add_doors(cluster, adjust=lambda node, config: None):
    for node in cluster.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["api"]["connections_max"] = API_CONNECTIONS
        door = {"type": "tcp", "plaintext": True}
        config["listeners"] += [door | {"bind": f"{node.host}:{DEVICES}", "auth": ["password"]},
                                door | {"bind": f"{node.host}:{USERS}", "auth": ["password"], "product": "users"},
                                door | {"bind": f"{node.host}:{KAFKA}", "protocol": "kafka"}]
        adjust(node, config)
        (node.folder / "config.json").write_text(json.dumps(config))


@contextlib.contextmanager
def scene_on(cluster, rules=()):
    """Makes the products, devices, rules and apps in a cluster that serves and has the doors."""
    with concurrent.futures.ThreadPoolExecutor(4) as scene.background:
        scene.cluster, node = cluster, cluster.node(1)
        until("level 17", lambda: node.get("/v1/usage")[1].get("missing_sets") == [])
        for product in ("red", "blue", "users"):
            operator("PUT", f"/v1/products/{product}", {
                "auth": ["password"], "shadows": True, "commands": True,
                "permissions": [{"effect": "allow", "action": "both", "topics": ["${product}/#"]}]})
        for key in ("red/d1", "red/d2", "blue/app", "users/ann", "users/bob"):
            add_device(key)
        add_rules(rules)
        scene.red, scene.blue = App.of(node, "red"), App.of(node, "blue")
        yield


def run(cases, limits=None, rules=(), adjust=lambda node, config: None):
    """`limits` and `rules` add to those above, and `adjust` may change the configuration of each node."""
    cluster = LocalCluster.fresh(PROGRAM, sets=2, overrides=STEADY_LEADERS | {"limits": LIMITS | (limits or {})})
    add_doors(cluster, adjust)
    with cluster, scene_on(cluster, rules):
        run_tests([*cases, test_the_neighbour_has_joined_its_groups], cluster)
