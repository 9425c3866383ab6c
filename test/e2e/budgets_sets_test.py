"""One client fills the buffers and tables inside the sets, which no owner is charged for, and the neighbours go on.

Each node has one loop, so that the neighbours cannot get round the offender. budgets_test.py has the budgets of owners.

Usage: budgets_sets_test.py PROGRAM [TEST...]
"""
import contextlib
import sys

from budgets import (REFUSED, Device, add_device, first_node, flood, metric, neighbours_go_on, operator, refusals,
                     repeating, run, scene, until, with_deaths_last)
from fleet import names_in_each_set
from rig.mqtt import packet, text

INBOX_MAX = 100
LIMITS = {"loops": 1, "sessions_max": 10_000, "inbox_messages_max": INBOX_MAX}
RULES = [{"id": "keys", "sql": "SELECT VALUE 1 FROM 'red/+/key' WHERE changed(payload)", "state": {"max_keys": 1000},
          "actions": [{"queue": {"name": "of-keys"}}]},
         {"id": "full", "sql": "SELECT payload FROM 'users/ann/full/+'", "actions": [{"queue": {"name": "of-ann"}}]}]


def leave_sessions(key, clients, topic_filter):
    for client in clients:
        with Device(key, client, 86400) as away:
            away.subscribe(topic_filter.format(client))


def leave_costly_sessions(clients):
    """Each gets its own copy from users/ann/wide. Sessions with at most 64 subscriptions would share one."""
    unused = b"".join(text(f"users/ann/unused/{n}") + b"\x21" for n in range(64))
    for client in clients:
        with Device("users/ann", client, 86400) as away:
            away.socket.sendall(packet(0x82, b"\0\1\0" + unused))
            assert away.answer()[-64:] == b"\1" * 64
            away.subscribe("users/ann/wide")


@contextlib.contextmanager
def flooding(key, clients, topic, payload, qos, retain=False):
    """Each client sends as fast as the hub reads, or with all that it may have unanswered."""
    def burst(number):
        if qos == 0:
            devices[number].socket.sendall(packet(0x30, text(topic) + b"\0" + payload) * 1000)
        else:
            assert set(devices[number].publish_all([topic] * 1000, payload, retain=retain)) == {0}
    with contextlib.ExitStack() as stack:
        devices = [stack.enter_context(Device(key, client, node=first_node())) for client in clients]
        with repeating(burst, len(clients)):
            yield


def prefixes():
    return {one["prefix"]: one for one in first_node().read("/v1/cluster/spread")["prefixes"]}


def spread(prefix):
    until("it begins", lambda: first_node().post("/v1/cluster/spread", {"prefix": prefix})[0] == 200)
    until("it is spread", lambda: prefixes().get(prefix, {}).get("state") == "spread")


def test_a_flood_of_a_device():
    for qos, size in ((0, 10), (0, 8000), (1, 8000)):
        pauses = metric("reading_paused_total")
        with Device("red/d2", node=first_node()) as deaf:
            deaf.subscribe("red/d1/flood")
            with flooding("red/d1", ["red/d1"], "red/d1/flood", bytes(size), qos):
                until("the loop has no room", lambda: metric("reading_paused_total") > pauses)
                neighbours_go_on(first_node())


def test_large_messages_for_many_clean_sessions():
    """Each node's loop is to get 600 MB from each burst, for clients that do not read."""
    with contextlib.ExitStack() as stack:
        neighbours = []
        for node in scene.cluster.nodes:
            for key in names_in_each_set(f"blue/on{node.number}-{{}}", 2):
                add_device(key)
                neighbours.append(stack.enter_context(Device(key, node=node)))
                neighbours[-1].subscribe("blue/all")
            for n in range(150):
                deaf = Device("users/ann", f"deaf{node.number}-{n}", node=node)
                stack.enter_context(deaf.socket)
                deaf.subscribe("users/ann/large")
        with Device("users/ann", "camera") as camera:
            assert camera.publish_all(["users/ann/large"] * 4, bytes(1_000_000)) == [0] * 4
            camera.socket.sendall(packet(0x30, text("users/ann/large") + bytes(1_000_000)) * 4)
            neighbours_go_on()
        assert neighbours[0].publish("blue/all") == 0
        for device in neighbours:
            device.take("blue/all")


def test_refusals_that_are_remembered():
    for client in ("refused1", "refused2"):
        with Device("users/ann", client, 86400) as phone:
            refused = 0
            for first in range(1, 50_000, 1000):
                refused += phone.publish_all(["users/ann/full/up"] * 1000, first_id=first).count(REFUSED)
            assert refused > 65_536 // 2
    neighbours_go_on()


def test_inboxes_that_refuse_publishers():
    """A set names 64 of them. The neighbour's own is not among those, and takes more than its limit."""
    def fill(key, client):
        with Device(key, key) as sender:
            return sum(sender.publish_all([f"{key[:-2]}/{client}"] * (INBOX_MAX // 2)).count(0) for _ in range(6))
    for product in ("strict", "careful"):
        operator("PUT", f"/v1/products/{product}", {
            "auth": ["password"], "any_client_id": True, "limits": {"refuse_when_full": True},
            "permissions": [{"effect": "allow", "action": "both", "topics": ["${product}/#"]}]})
        add_device(f"{product}/d")
    clients = [f"s{n}" for n in range(180)]
    leave_sessions("strict/d", clients, "strict/{}")
    accepted = [fill("strict/d", client) for client in clients]
    assert 0 < accepted.count(3 * INBOX_MAX) < len(clients), accepted
    for client in names_in_each_set("c{}", 2):
        leave_sessions("careful/d", [client], "careful/{}")
        count = fill("careful/d", client)
        with Device("careful/d", client, 86400) as app:
            assert count >= INBOX_MAX
            app.take("careful/", count)
    neighbours_go_on()


def test_keys_and_target_of_a_rule_with_memory():
    def red_is_refused(node):
        with Device("red/d1", node=node) as device:
            assert set(device.publish_all([f"red/more{n}/key" for n in range(16)])) == {REFUSED}
    operator("PUT", "/v1/queues/of-keys", {"max_messages": 100_000})
    with Device("red/d1") as device:
        for batch in range(3):
            device.publish_all([f"red/{batch}-{n}/key" for n in range(1000)], b"1")
    until("no key fits", lambda: first_node().read("/v1/rules/state?rule=keys&limit=0")["rules"][0]["refused"])
    neighbours_go_on()
    operator("PATCH", "/v1/queues/of-keys", {"max_messages": 10})
    with Device("red/d1") as device:
        device.publish_all([f"red/0-{n}/key" for n in range(1000)], b"2")
    flood(lambda n: f"red/{n}/key", b"1")
    neighbours_go_on()
    refusals.append(red_is_refused)


def test_hints_of_spread_prefixes():
    """Digits would make one form of all the filters. The owner of users/ann has too many refusals to hand over."""
    for prefix in ("users/ann", "users/bob", "blue/site"):
        spread(prefix)
    letters = str.maketrans("0123456789", "abcdefghij")
    for client in range(16):
        with Device("users/bob", f"hints{client}", 86400) as phone:
            filters = [f"users/bob/{str(client * 1000 + n).translate(letters)}" for n in range(1000)]
            phone.socket.sendall(packet(0x82, b"\0\1\0" + b"".join(text(one) + b"\1" for one in filters)))
            assert set(phone.answer()[3:]) == {1}
    until("no hint fits", lambda: any(one["filter"] == "users/bob/#" for one in prefixes()["users/bob"]["hints"]))
    with contextlib.ExitStack() as stack:
        devices = []
        for key in names_in_each_set("blue/spread{}", 2):
            add_device(key)
            devices.append(stack.enter_context(Device(key)))
            devices[-1].subscribe("blue/site/up")
        assert [device.publish("blue/site/up") for device in devices] == [0, 0]
        for device in devices:
            device.take("blue/site/up", 2)
    neighbours_go_on()


if __name__ == "__main__":
    run(with_deaths_last(sys.modules[__name__]), LIMITS, RULES)
