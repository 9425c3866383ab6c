"""Standby sets: on five nodes a set loses two of its three voters, and another set takes its publishes.

Usage: standby_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import collections
import contextlib
import itertools
import json
import pathlib
import signal
import socket
import struct
import sys
import tempfile
import threading
import time

from hub import Hook, wait_until
from local_cluster import LocalCluster
from raw_client import CONNACK, DISCONNECT, PUBACK, PUBLISH, PUBREC, SUBACK, SUBSCRIBE, connect_packet, packet, text
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM = sys.argv[1]
PATIENCE_S = 90
PASSWORD = "correct horse"
LATE = b"causeway-late"
USE_ANOTHER_SERVER, QUOTA_EXCEEDED = 0x9C, 0x97
PINGREQ, PINGRESP = 12, 13


def ask(node, method, path, body=None):
    def answer():
        status, got = node.get(path) if method == "GET" else node.send(method, path, body or {})
        assert status in (200, 201, 503, 504), (path, status, got)
        return status < 500 and [got]
    return wait_until(path, answer, PATIENCE_S, 0.1)[0]


class Device(Wire):
    """It logs in with a password, and publishes numbers to its own topic."""

    def __init__(self, node, key):
        self.key, self.acknowledged, self.longest_s, self.buffer = key, 0, 0, b""
        self.socket = socket.create_connection(node.address, timeout=PATIENCE_S)
        self.socket.sendall(connect_packet(key, key, PASSWORD).replace(b"\0\x3c\0", b"\0\0\0", 1))  # no keep alive

    def send_more(self, count, level="up", padding=""):
        """Without waiting in between. False: the hub has refused one for lack of room."""
        numbers = range(self.acknowledged + 1, self.acknowledged + count + 1)
        began = time.monotonic()
        self.socket.sendall(b"".join(
            packet(PUBLISH << 4 | 2, text(f"{self.key}/{level}") + struct.pack(">H", 1 + number % 60_000) + b"\0" +
                   f"{self.key} {number} {padding}".encode()) for number in numbers))
        answers = [self.read(PATIENCE_S) for _ in numbers]
        assert all(answer and answer[0] == PUBACK for answer in answers), (self.key, answers[-1])
        self.longest_s = max(self.longest_s, time.monotonic() - began)
        self.acknowledged += count
        return not any(body[2:3] == bytes([QUOTA_EXCEEDED]) for _, body in answers)


def online(node, key):
    def accepted():
        device = Device(node, key)
        kind, body = device.read(PATIENCE_S)
        return kind == CONNACK and body[1] == 0 and device
    return wait_until(f"{key} is let in", accepted, PATIENCE_S, 0.2)


class Sender:
    """An app that sends numbers to an ordered queue, and repeats each until it is acknowledged."""

    def __init__(self, node, queue):
        self.key, self.node, self.queue, self.acknowledged, self.longest_s = "app", node, queue, 0, 0

    def send_more(self, _):
        began, number = time.monotonic(), self.acknowledged + 1
        ask(self.node, "POST", f"/v1/queues/{self.queue}/messages",
            {"payload": f"app {number} ", "key": "one", "deduplication_id": str(number)})
        self.acknowledged, self.longest_s = number, max(self.longest_s, time.monotonic() - began)


class Traffic:
    def __init__(self, clients):
        self.clients, self.failures, self.over = clients, [], threading.Event()
        self.threads = [threading.Thread(target=self.run, args=(one,), daemon=True) for one in clients]

    def run(self, client):
        try:
            while not self.over.wait(0.05):
                client.send_more(3)
        except Exception as failure:
            self.failures.append(failure)

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, kind, *_):
        self.over.set()
        for thread in self.threads if kind is None else []:
            thread.join()
        assert not self.failures, self.failures

    def await_progress(self, count=15):
        marks = [one.acknowledged + count for one in self.clients]
        wait_until("every client goes on", lambda: self.failures or all(
            one.acknowledged >= mark for one, mark in zip(self.clients, marks)), PATIENCE_S, 0.1)
        assert not self.failures, self.failures


def judge(got, clients):
    """`got` has (payload, late) in the order of arrival. Nothing is missing, and first arrivals are in order unless
    they are marked. Returns how many are."""
    seen, newest = collections.defaultdict(set), collections.Counter()
    for payload, late in got:
        key, number = payload.split()[0], int(payload.split()[1])
        assert late or number in seen[key] or number > newest[key], f"{payload} came behind {newest[key]}"
        seen[key].add(number)
        newest[key] = max(newest[key], number)
    for client in clients:
        assert seen[client.key] == set(range(1, client.acknowledged + 1)), (client.key, client.acknowledged)
    return sum(late for _, late in got)


class Scene:
    """`away` is the set that will lose `victims`. The next one, its partner, has both other nodes among its voters."""

    def __init__(self, cluster):
        self.cluster, self.first = cluster, cluster.node(1)
        voters = wait_until("the replicas are spread", self.settled_voters, PATIENCE_S, 0.2)
        self.away = next(one for one in voters if len(voters[one] | voters[one % len(voters) + 1]) == 5)
        self.partner = self.away % len(voters) + 1
        self.survivor = cluster.node(min(voters[self.away] & voters[self.partner]))
        self.victims = [cluster.node(number) for number in voters[self.away] - voters[self.partner]]
        self.others = [cluster.node(number) for number in voters[self.partner] - voters[self.away]]
        self.names = itertools.count()
        permissions = [{"effect": "allow", "action": "both", "topics": ["${product}/${device}/#", "shared/#"]}]
        for product, standby in (("meter", True), ("plain", False), ("valve", True)):
            ask(self.first, "PUT", f"/v1/products/{product}",
                {"auth": ["password"], "permissions": permissions, "standby": standby})
        self.app = next(name for name in map("app{}".format, self.names) if self.subscribes(name) == self.partner)

    def settled_voters(self):
        status = ask(self.first, "GET", "/v1/cluster")
        counts = [node["replicas"] for node in status["nodes"]]
        of_three = all(len(one["replicas"]) == 3 for one in status["sets"])
        return (status["healthy"] and not status["under_way"] and of_three and max(counts) - min(counts) <= 1 and
                {one["set"]: {replica["node"] for replica in one["replicas"]} for one in status["sets"][1:]})

    def home_of(self, client_id):
        return ask(self.first, "GET", "/v1/clients/" + client_id.replace("/", "%2F"))["set"]

    def subscribes(self, name):
        """Returns its home, and keeps the session if that is the partner."""
        app = Wire(self.first, name).accepted()
        if (home := self.home_of(name)) == self.partner:
            app.subscribe("+/+/up", 1)
        app.close()
        return home

    def device(self, node, product="meter", home=None):
        """One that is at home in the set, or in `home`, and connected to that node."""
        while True:
            key = f"{product}/d{next(self.names)}"
            ask(self.first, "PUT", f"/v1/devices/{key}", {"password": PASSWORD})
            device = online(node, key)
            if self.home_of(key) == (home or self.away):
                return device
            device.close()

    def queue(self, **settings):
        """One whose home is the set."""
        while True:
            path = f"/v1/queues/q{next(self.names)}"
            ask(self.first, "PUT", path, {"standby": True, **settings})
            home = ask(self.first, "POST", path + "/messages", {"payload": "probe"})["set"]
            ask(self.first, "POST", path + "/purge", {"confirm": True})
            if home == self.away:
                return path.rpartition("/")[2]

    def lead(self, node):
        def leads():
            self.first.post("/v1/cluster/transfer", {"set": self.away, "node": f"n{node.number}"})
            return self.cluster.leaders().get(self.away) == node.number
        wait_until(f"n{node.number} leads", leads, PATIENCE_S, 0.3)

    def total(self, metric, nodes=None):
        return sum(node.metrics().get("causeway_standby_" + metric, 0) for node in nodes or self.cluster.nodes)

    def await_hand_back(self):
        self.cluster.heal(5 * PATIENCE_S)
        wait_until("all is handed back", lambda: self.total("held_bytes") + self.total("covers") == 0,
                   5 * PATIENCE_S, 0.2)

    def inbox(self, client_id=None):
        app, got = Wire(self.others[0], client_id or self.app).accepted(), []
        while arrived := app.read(3):
            body = arrived[1]
            at = 2 + struct.unpack(">H", body[:2])[0]
            app.send(PUBACK, struct.unpack(">H", body[at:at + 2])[0])
            got.append((body[at + 3 + body[at + 2]:].decode(), LATE in body))
        return got

    def browse(self, queue):
        got, after = [], ""
        while after is not None:
            page = ask(self.others[0], "GET", f"/v1/queues/{queue}/messages?max=256{after}")
            got += [(one["payload"], LATE.decode() in one.get("attributes", {})) for one in page["messages"]]
            after = f"&after={page['next']}" if page.get("next") else None
        return got


@contextlib.contextmanager
def five_nodes(rules=(), limits=None):
    with tempfile.TemporaryDirectory(prefix="causeway-standby-") as folder:
        pathlib.Path(folder, "all.json").write_text(json.dumps(rules))
        overrides = {"cluster": {"balance_leaders_after_s": 0}, "alarms": {"interval_ms": 500, "raise_after_s": 1},
                     "limits": limits or {}}
        cluster = LocalCluster.fresh(PROGRAM, 3, 4, folder, overrides)
        for node in cluster.nodes:
            config = json.loads((node.folder / "config.json").read_text())
            config["listeners"][0]["auth"] = ["password"]
            (node.folder / "config.json").write_text(json.dumps(config))
        with cluster:
            cluster.add_node(limit_s=PATIENCE_S)
            cluster.add_node(limit_s=PATIENCE_S)
            try:
                yield Scene(cluster)
            finally:
                for node in cluster.nodes:
                    if node.pid:
                        node.signal(signal.SIGCONT)


def lose_majority(scene, leader, how):
    """Under traffic, and until the set is back. Returns the devices."""
    scene.lead(leader)
    devices = [scene.device(node) for node in (scene.survivor, *scene.others)]
    sender = Sender(scene.others[0], scene.queue(ordered=True))
    with Traffic([*devices, sender]) as traffic:
        traffic.await_progress()
        for victim in scene.victims:
            how(victim)
        traffic.await_progress()
        assert scene.total("covers", [scene.survivor, *scene.others]) >= 1
        time.sleep(12)  # Gateways give a set up after 5 s, and its ring of outputs keeps 10 s.
        scene.await_hand_back()
        traffic.await_progress()
    print(f"        the longest wait of a device was {max(one.longest_s for one in devices):.2f} s, "
          f"and of the app {sender.longest_s:.2f} s")
    assert judge(scene.inbox(), devices) == 0
    orders = scene.browse(sender.queue)
    assert judge(orders, [sender]) == 0 and len(orders) == sender.acknowledged
    assert scene.total('messages_total{outcome="held"}') == scene.total('messages_total{outcome="in_order"}') > 0
    return devices


def test_publishers_go_on_while_the_leader_and_a_follower_are_dead():
    with five_nodes() as scene:
        for device in lose_majority(scene, scene.victims[0], lambda node: node.kill()):
            device.subscribe(f"{device.key}/down", 1)
            ask(scene.first, "POST", "/v1/publish", {"topic": f"{device.key}/down", "payload": "reboot"})
            assert device.message()[0] == "reboot"
        assert any(f"covers set {scene.away}," in node.log_text() for node in scene.cluster.nodes)


def test_publishers_go_on_while_both_followers_are_dead():
    with five_nodes() as scene:
        lose_majority(scene, scene.survivor, lambda node: node.kill())


def test_a_frozen_leader_wakes_while_its_partner_covers():
    with five_nodes() as scene:
        lose_majority(scene, scene.victims[0], lambda node: node.signal(signal.SIGSTOP))


def test_what_is_served_meanwhile():
    hook = Hook()
    rules = [{"sink": "hook", "url": hook.url},
             {"id": "all", "sql": "SELECT payload FROM 'meter/+/up'",
              "actions": [{"http": {"sink": "hook"}}, {"queue": {"name": "readings"}}]}]
    with five_nodes(rules) as scene:
        node, jobs = scene.others[0], scene.queue()
        ask(node, "PUT", "/v1/queues/readings", {"standby": True})
        meter, plain = scene.device(node), scene.device(node, "plain")
        scene.lead(scene.victims[0])  # Nothing that is published reaches the set, so nothing comes twice.
        for victim in scene.victims:
            victim.kill()
        meter.publish(f"{meter.key}/up", "exactly once", 61_000, qos=2)
        meter.send_more(2)
        meter.socket.sendall(packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text(f"{meter.key}/down") + b"\1"))
        for number in range(1, 9):  # Some of these are in other sets than the session.
            meter.publish(f"shared/{number}", "behind a SUBSCRIBE", number)
            assert meter.read(PATIENCE_S)[0] == PUBACK
        meter.socket.sendall(packet(PINGREQ << 4, b""))
        assert meter.read(PATIENCE_S)[0] == PINGRESP
        assert plain.expect(DISCONNECT)[0] == USE_ANOTHER_SERVER
        assert Device(node, meter.key).expect(CONNACK)[1] != 0
        wait_until("the sink has both", lambda: len(hook.calls) == 2, PATIENCE_S)
        assert ask(scene.survivor, "POST", f"/v1/queues/{jobs}/messages", {"payload": "job"})["set"] == scene.partner
        for queue, count in ((jobs, 1), ("readings", 2)):
            got = ask(node, "POST", f"/v1/queues/{queue}/receive", {"wait_s": 20, "max": 9})["messages"]
            assert len(got) == count, got
        assert meter.read(1) is None and not scene.inbox()
        under_way = node.read("/v1/cluster")["under_way"]
        assert any(line.startswith(f"set {scene.partner} covers set ") for line in under_way)
        scene.await_hand_back()
        assert {meter.read(PATIENCE_S)[0] for _ in range(2)} == {PUBREC, SUBACK}
        got = [payload for payload, _ in scene.inbox()]
        # The QoS 2 publish is in front of the loop's return. So it is first if a node that has just started leads,
        # and has not heard of the cover yet.
        held = [f"{meter.key} 1 ", f"{meter.key} 2 "]
        assert got in ([*held, "exactly once"], ["exactly once", *held]), got
        wait_until("the sink has the third", lambda: len(hook.calls) == 3, PATIENCE_S)


def test_what_a_silent_partner_holds_comes_late():
    with five_nodes() as scene:
        device, sender = scene.device(scene.survivor), Sender(scene.survivor, scene.queue(ordered=True))
        for victim in scene.victims:
            victim.kill()
        device.send_more(5)
        sender.send_more(1)
        for node in scene.others:
            node.signal(signal.SIGSTOP)
        for victim in scene.victims:
            victim.start(PROGRAM)
        again = online(scene.survivor, device.key)
        again.acknowledged = device.acknowledged
        again.send_more(5)
        sender.send_more(1)
        scene.await_hand_back()
        assert judge(scene.inbox(), [again]) == 5
        assert scene.browse(sender.queue) == [("app 2 ", False), ("app 1 ", True)]
        assert scene.total('messages_total{outcome="late"}') == 6
        wait_until("the alarm", lambda: "late_messages" in json.dumps(scene.first.get("/v1/alarms")), PATIENCE_S, 0.2)


def test_a_long_outage_fills_the_partner():
    """More messages than the way between two sets holds, and then all the bytes that a partner may hold."""
    with five_nodes(limits={"standby_bytes_max": 1 << 30}) as scene:
        device = scene.device(scene.others[0])
        neighbours = [scene.device(scene.others[0], product) for product in ("meter", "valve")]
        sender = Sender(scene.others[0], scene.queue(ordered=True))
        for victim in scene.victims:
            victim.kill()
        while device.acknowledged < 150_000:
            assert device.send_more(1_000)
        small = device.acknowledged
        while device.send_more(8, "bulk", "x" * 250_000):
            assert device.acknowledged < small + 5_000
        assert scene.total("held_bytes", [scene.survivor, *scene.others]) > (1 << 30) - 300_000
        assert all(one.send_more(20, padding="x" * 100_000) for one in neighbours)
        sender.send_more(1)
        assert not device.send_more(8, "bulk", "x" * 250_000)
        began = time.monotonic()
        scene.await_hand_back()
        print(f"        the nodes started and took back 1 GiB in {time.monotonic() - began:.1f} s")
        device.acknowledged = small
        assert device.send_more(10)
        assert judge(scene.inbox(), [device, *neighbours]) == 0
        assert judge(scene.browse(sender.queue), [sender]) == 0


def test_neighbours_go_on_beside_a_device_that_fills_the_way():
    """The devices' own set lives, but that of their subscriber is away."""
    with five_nodes(limits={"ways_bytes_max": 64 << 20}) as scene:
        wild, *neighbours = (scene.device(scene.others[0], product, scene.partner)
                             for product in ("meter", "meter", "plain"))
        for name in map("far{}".format, scene.names):
            app = Wire(scene.first, name).accepted()
            if scene.home_of(name) == scene.away:
                app.subscribe("+/+/far", 1)
                app.close()
                break
            app.close()
        for victim in scene.victims:
            victim.kill()
        while wild.send_more(1, "far", "x" * 20_000):
            assert wild.acknowledged < 4_000
        assert all(one.send_more(10, "far", "x" * 5_000) for one in neighbours)
        assert not wild.send_more(1, "far", "x" * 20_000)
        wild.acknowledged -= 2
        scene.await_hand_back()
        assert judge(scene.inbox(name), [wild, *neighbours]) == 0


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
