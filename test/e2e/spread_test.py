"""Spread prefixes (docs/operate/spreading.md): where publishes are logged, and that everybody still gets them in order.

Usage: spread_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import itertools
import json
import pathlib
import struct
import sys
import tempfile

from backups import ask, create, restore
from endpoint import Endpoint
from fleet import History, Publisher, Subscriber, far_from, names_in_each_set, set_of
from flood import founding_owners, names_in
from grow_commands_test import QUICK_ALARMS, alarm, cli
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBACK, SUBSCRIBE, packet, text
from rig.load import UNTIL_STOPPED_S, Load
from runner import chosen_tests, run_tests
from splits_test import ask_to_grow, grow
from wire import Wire

PROGRAM = sys.argv[1]
PATIENCE_S = 120
SETS = 8
PATH = "/v1/cluster/spread"
PREFIX = "acme/dallas"
DEVICES = names_in_each_set("press{}", SETS)
AWAY = far_from(PREFIX, "device{}")  # a client whose home is not the owner
# A queue without order keeps each message in the set that logged its publish.
COPY = {"id": "copy", "sql": f"SELECT VALUE raw_payload() FROM '{PREFIX}/+/state'",
        "actions": [{"queue": {"name": "copies"}}]}


def hub_of_eight(rules=None):
    return Hub(PROGRAM, rules=rules, config={"cluster": {"sets": SETS, "lanes": 3}})


@contextlib.contextmanager
def three_nodes(sets, rules, **overrides):
    with tempfile.TemporaryDirectory() as folder:
        (pathlib.Path(folder) / "rules.json").write_text(json.dumps(rules))
        with LocalCluster.fresh(PROGRAM, sets=sets, rules_dir=folder, overrides=STEADY_LEADERS | overrides) as cluster:
            yield cluster


def spread(node, prefix=PREFIX):
    cli(node, "cluster", "spread", prefix, "--yes", says=f"{prefix} is spread")


def listed(node):
    return {one["prefix"]: one for one in node.read(PATH)["prefixes"]}


def connect(node, name, **more):
    return Wire(node, name, **{"clean": True, "expiry": 0, **more}).accepted()


def send(wire, topic, payload, qos=1, retain=False, packet_id=1):
    head = text(topic) + (struct.pack(">H", packet_id) if qos else b"")
    wire.socket.sendall(packet(PUBLISH << 4 | qos << 1 | retain, head + b"\0" + payload.encode()))


def publish(wire, topic, payload, retain=False):
    """Returns the reason code of its PUBACK, which must be a success."""
    send(wire, topic, payload, retain=retain)
    code = wire.expect(PUBACK)[2:3] or b"\0"
    assert code < b"\x80", code
    return code[0]


def retained(wire, topic):
    """Subscribes, and returns the payload that comes, before the SUBACK or behind it."""
    wire.socket.sendall(packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text(topic) + b"\1"))
    got = dict([wire.read(PATIENCE_S), wire.read(PATIENCE_S)])
    assert got.keys() == {SUBACK, PUBLISH} and got[PUBLISH].startswith(text(topic)), got
    return got[PUBLISH][len(text(topic)) + 3:].decode()


def sets_that_log(node):
    """The set that logs a publish of each of DEVICES. The hub has the rule COPY."""
    for name in DEVICES:
        with contextlib.closing(connect(node, name)) as device:
            publish(device, f"{PREFIX}/{name}/state", name)
    copies = node.drain_messages("copies")
    assert sorted(one["payload"] for one in copies) == sorted(DEVICES), copies
    return [one["set"] for name in DEVICES for one in copies if one["payload"] == name]


def homes(sets):
    return [set_of(name, sets) for name in DEVICES]


class Plant:
    """Devices that publish without a pause, and one reader of each kind. Every eighth message is an alarm, and only
    those go to the queue and the sink, which take a device's messages one at a time."""

    def __init__(self):
        self.endpoint = Endpoint(slow_s=0)
        self.devices, self.apps = [], []
        each = {"key": "${clientid}", "body": "${$.payload}"}
        self.rules = [
            {"stream": "all", "partitions": SETS, "captures": [f"{PREFIX}/#"]},
            {"sink": "hook", "url": f"http://127.0.0.1:{self.endpoint.port}/", "ordered_by": "key",
             "retry": {"initial_ms": 50, "max_ms": 200}},
            {"id": "alarms", "sql": f"SELECT clientid FROM '{PREFIX}/+/alarm'",
             "actions": [{"queue": {"name": "ledger", **each}}, {"http": {"sink": "hook", **each}}]}]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for one in self.devices + self.apps:
            one.running = False
        self.endpoint.stop()

    def start(self, nodes, rate):
        def addresses(index):
            return [nodes[index % len(nodes)].address]
        self.node = nodes[0]
        ask(self.node, "PUT", "/v1/queues/ledger", {"ordered": True})
        # Alarms have no plain subscriber, so after the switch they do not go to the owner.
        filters = {"plain": f"{PREFIX}/+/state", "shared": f"$share/apps/{PREFIX}/#"}
        self.apps = [Subscriber(far_from(PREFIX, name + "{}"), addresses(index), History(), topics,
                                silence_s=PATIENCE_S).start() for index, (name, topics) in enumerate(filters.items())]
        wait_until("the apps are in", lambda: all(app.subscribed for app in self.apps), PATIENCE_S)
        for index, (name, qos) in enumerate(zip(DEVICES, itertools.cycle((1, 1, 2)))):
            topics = 7 * [f"{PREFIX}/{name}/state"] + [f"{PREFIX}/{name}/alarm"]
            self.devices.append(Publisher(name, addresses(index), History(), topics, qos, index, rate, window=20,
                                          silence_s=PATIENCE_S).start())
        self.go_on()

    def go_on(self):
        wanted = {one: one.sent + 64 for one in self.devices}
        wait_until("each device has published more",
                   lambda: all(len(one.acked) >= count for one, count in wanted.items()), PATIENCE_S)

    def judge(self, shared_in_order):
        """`shared_in_order` has the QoS at which the shared subscription must have kept each device's order."""
        self.go_on()
        for one in self.devices:
            one.finish(PATIENCE_S)
            assert one.connects == 1 and not one.refused, (one.name, one.endings, one.refused)
        self.endpoint.set_mode("ok")
        plain, shared = self.apps
        queued, stored, wish = [], [], {"max": 10_000}

        def read_queue():
            queued.extend(map(int, self.node.drain_queue("ledger")))
            return queued

        def read_stream():
            page = ask(self.node, "POST", "/v1/streams/all/read", wish)
            wish["after"] = page["next"]
            stored.extend(int(record["value"]) for record in page["records"])
            return stored
        self.expect("the plain subscriber", "state", lambda: list(plain.delivered))
        self.expect("the shared subscription", "", lambda: list(shared.delivered), shared_in_order)
        self.expect("the queue", "alarm", read_queue)
        self.expect("the stream", "", read_stream)
        self.expect("the sink", "alarm", lambda: list(dict.fromkeys(map(int, list(self.endpoint.accepted)))))
        for app in self.apps:
            app.finish()
            assert app.connects == 1 and set(app.delivered.values()) == {1}, f"{app.name} got a message twice"

    def expect(self, who, leaf, read, in_order=(1, 2)):
        owed = {one: [number for number in sorted(one.acked) if one.topic_of(number).endswith(leaf)]
                for one in self.devices}
        count = sum(map(len, owed.values()))
        got = wait_until(f"{who} has {count} messages", lambda: len(some := read()) >= count and some, PATIENCE_S, 0.05)
        for one, numbers in owed.items():
            own = [number for number in got if one.base <= number < one.base + 10**9]
            wrong = [pair for pair in itertools.zip_longest(numbers, own if one.qos in in_order else sorted(own))
                     if pair[0] != pair[1]]
            assert not wrong, f"{who}, of {one.name} at QoS {one.qos}: was owed and got {wrong[:5]}"


def test_the_work_goes_to_the_homes_and_stays_there():
    with hub_of_eight([COPY]) as hub:
        Wire(hub, "app").accepted().subscribe(f"{PREFIX}/+/note", 1).close()
        assert sets_that_log(hub) == [set_of(PREFIX, SETS)] * SETS and not listed(hub)
        for _ in range(2):
            spread(hub)
            assert sets_that_log(hub) == homes(SETS)
        hub.kill()
        hub.start()
        assert [(one["prefix"], one["state"], one["owner"]) for one in hub.read(PATH)["prefixes"]] == [
            (PREFIX, "spread", set_of(PREFIX, SETS))]
        assert "A hint stands for plain subscriptions" in cli(hub, "cluster", "spread", says=PREFIX)
        assert sets_that_log(hub) == homes(SETS)
        publish(connect(hub, AWAY), f"{PREFIX}/7/note", "the hint has lasted")
        assert Wire(hub, "app").accepted().message()[0] == "the hint has lasted"

        for prefix, words in {"": "1 to 256 bytes", "a/" + 255 * "b": "1 to 256 bytes", "acme/+": "no wildcard",
                              "#": "no wildcard", f"{PREFIX}/press": f"use {PREFIX}",
                              "$share/apps": "no client publishes"}.items():
            status, answer = hub.post(PATH, {"prefix": prefix})
            assert status == 400 and words in answer["error"], (prefix, status, answer)
        cli(hub, "cluster", "spread", f"{PREFIX}/#", "--yes", code=2, says=f"use {PREFIX}")
        for slip in ("acme", "acme/", "acme/*", f"{PREFIX} ", f'"{PREFIX}"'):
            cli(hub, "cluster", "spread", slip, "--yes", code=2, says="--exact")
        assert list(listed(hub)) == [PREFIX]
        cli(hub, "cluster", "spread", "my topic ", "--yes", "--exact", says="is spread")
        cli(hub, "cluster", "spread", says="'my topic '")


def test_a_switch_under_load_keeps_each_devices_order():
    with Plant() as plant, hub_of_eight(plant.rules) as hub:
        plant.endpoint.set_mode("down")
        plant.start([hub], rate=300)
        spread(hub)
        plant.judge(shared_in_order=[1])


def test_subscribers_from_before_and_after_the_switch():
    with hub_of_eight() as hub:
        def subscribe(home):
            """Apps by their filters. One set gets more downlinks than may be their own hints."""
            names = names_in(f"app{home}-{{}}", [home], founding_owners(SETS))
            filters = [f"{PREFIX}/{home}/state", f"{PREFIX}/+/at{home}", f"acme/+/wide{home}/#",
                       *(f"{PREFIX}/valve{home}-{number}/down" for number in range(70))]
            return {topics: connect(hub, name).subscribe(topics, 1) for topics, name in zip(filters, names)}

        def reach(apps, payload):
            for topics in apps:
                topic = topics.replace("acme/+", PREFIX).replace("+", "x").replace("#", "y")
                assert publish(device, topic, f"{payload} {topics}") == 0, topics
            for topics, app in apps.items():
                assert app.message()[0] == f"{payload} {topics}"
        early, late = sorted(set(range(1, SETS + 1)) - {set_of(PREFIX, SETS), set_of(AWAY, SETS)})[:2]
        device, apps = connect(hub, AWAY), subscribe(early)
        spread(hub)
        apps |= subscribe(late)
        reach(apps, "first")
        assert publish(device, f"{PREFIX}/7/unwanted", "") == 0x10
        hints = {one["filter"]: one["filters"] for one in listed(hub)[PREFIX]["hints"]}
        assert hints[f"{PREFIX}/+/down"] == 2 * (70 - 64), hints

        apps.popitem()[1].close()
        wait_until("the hint has a filter less", lambda: any(
            one["filters"] == 2 * (70 - 64) - 1 for one in listed(hub)[PREFIX]["hints"]), PATIENCE_S)
        reach(apps, "second")


def test_every_qos_and_wills_and_retained_messages():
    with hub_of_eight() as hub:
        device, topic = connect(hub, AWAY), f"{PREFIX}/7/up"
        states = [f"{PREFIX}/{number}/state" for number in range(20)]
        for state in states:
            publish(device, state, "old", retain=True)
        apps = [connect(hub, "plain").subscribe(topic, 2), connect(hub, "member").subscribe(f"$share/apps/{topic}", 2)]
        spread(hub)

        def all_get(payload, qos):
            for app in apps:
                got = app.message()
                assert (got[0], got[2]) == (payload, qos), got
        publish(device, topic, "one")  # Now its gateway has heard of the switch, and QoS 0 is safe.
        all_get("one", 1)
        send(device, topic, "zero", qos=0)
        all_get("zero", 0)
        send(device, topic, "two", qos=2)
        device.expect(PUBREC)
        device.send(PUBREL, 1, 2).expect(PUBCOMP)
        all_get("two", 2)
        connect(hub, far_from(PREFIX, "dying{}"), will=(topic, "gone")).close()
        all_get("gone", 1)
        publish(device, topic, "last")
        all_get("last", 1)

        reader = connect(hub, next(name for name in DEVICES if set_of(name, SETS) == set_of(PREFIX, SETS)))
        for state in states:
            publish(device, state, "new", retain=True)
            assert retained(reader, state) == "new"

        for packet_id in range(1, 61):
            send(device, f"{PREFIX}/7/mixed", "x", retain=packet_id % 3 == 1, packet_id=packet_id)
        assert [struct.unpack(">H", device.expect(PUBACK)[:2])[0] for _ in range(60)] == list(range(1, 61))


def test_sets_split_under_a_spread_prefix():
    with Plant() as plant, three_nodes(2, [*plant.rules, COPY]) as cluster:
        plant.start(cluster.nodes, rate=25)
        spread(cluster.node(2))
        plant.go_on()
        grow(cluster.node(3), 4)
        plant.judge(shared_in_order=[])
        cluster.drain_queue("copies")
        assert len(set(sets_that_log(cluster.node(1)))) == 4


def test_a_prefix_is_spread_while_sets_split():
    with Plant() as plant, three_nodes(1, [*plant.rules, COPY]) as cluster:
        plant.start(cluster.nodes, rate=25)
        node = cluster.node(2)
        ask_to_grow(node, 4)
        wait_until("a split has begun", lambda: (now := node.read("/v1/cluster/grow"))["split"] or now["sets"] > 1,
                   PATIENCE_S)
        spread(cluster.node(3))
        wait_until("4 sets", lambda: (now := node.read("/v1/cluster/grow"))["sets"] == 4 and not now["growing"],
                   PATIENCE_S, 0.1)
        plant.judge(shared_in_order=[])
        cluster.drain_queue("copies")
        assert len(set(sets_that_log(node))) == 4


def test_a_backup_has_the_prefix_and_its_hints():
    with tempfile.TemporaryDirectory() as folder:
        with three_nodes(4, [COPY]) as cluster:
            node = cluster.node(1)
            spread(node)
            Wire(node, "app").accepted().subscribe(f"{PREFIX}/+/note", 1).close()
            publish(connect(node, AWAY), f"{PREFIX}/7/note", "before", retain=True)
            backup = create(node, folder)
        hub = Hub(PROGRAM, rules=[COPY])
        restore(backup["path"], hub)
        with hub:
            assert listed(hub)[PREFIX]["state"] == "spread" and sets_that_log(hub) == homes(4)
            publish(connect(hub, AWAY), f"{PREFIX}/8/note", "after")
            app = Wire(hub, "app").accepted()
            assert [app.message()[0] for _ in range(2)] == ["before", "after"]
            assert retained(connect(hub, "reader"), f"{PREFIX}/7/note") == "before"
            spread(hub, "acme/austin")


def busy_fleet(node):
    """It is well above what counts as busy. Nobody wants its messages, which have QoS 0, so any machine keeps up."""
    return Load(PROGRAM, "pub", node.address, connections=128, client_id="press%i", topic=f"{PREFIX}/%i/up", qos=0,
                rate=4000, duration=UNTIL_STOPPED_S)


def test_an_alarm_names_the_busy_prefix():
    with three_nodes(2, [], alarms=QUICK_ALARMS) as cluster, busy_fleet(cluster.node(1)):
        node = cluster.node(2)
        raised = wait_until("the alarm", lambda: alarm(node, "busy_prefix"), PATIENCE_S, 0.2)
        assert raised["id"] == "busy_prefix/" + PREFIX.replace("/", "%2F"), raised
        assert f"causeway cluster spread {PREFIX}" in raised["remedy"] and not listed(node), raised
        busy = f"% of its messages, under {PREFIX}."
        cli(node, "cluster", "spread", says=busy)
        mistyped = cli(node, "cluster", "spread", PREFIX.upper(), "--yes", says=busy)
        assert f"No set is busy with {PREFIX.upper()} now" in mistyped, mistyped
        assert "No set is busy" not in cli(node, "cluster", "spread", PREFIX, "--yes", says=busy)
        wait_until("the alarm clears", lambda: not alarm(node, "busy_prefix"), PATIENCE_S, 0.2)


def test_the_hub_spreads_a_busy_prefix_if_it_may():
    with three_nodes(2, [COPY], cluster={"spread": "auto", "spread_after_s": 1}) as cluster:
        node = cluster.node(2)
        with busy_fleet(cluster.node(1)):
            wait_until("it is spread", lambda: listed(node).get(PREFIX, {}).get("state") == "spread", PATIENCE_S, 0.2)
        assert list(listed(node)) == [PREFIX] and sets_that_log(node) == homes(2)


def test_the_list_of_prefixes_has_an_end():
    with three_nodes(2, []) as cluster:
        prefixes = [f"site/{number}" for number in range(256)]
        for prefix, node in zip(prefixes, itertools.cycle(cluster.nodes)):
            ask(node, "POST", PATH, {"prefix": prefix})
        status, answer = node.post(PATH, {"prefix": PREFIX})
        assert status == 409 and "256" in answer["error"], (status, answer)
        cli(node, "cluster", "spread", PREFIX, "--yes", code=1, says="256")
        spread(node, prefixes[-1])
        assert {name: one["state"] for name, one in listed(node).items()} == dict.fromkeys(prefixes, "spread")


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
