"""One client after another uses up a budget that all share, on three nodes with two sets. What is full stays full.

After each, a device and an app of another product must still do all that they could before. The limits that no key
changes are crossed at their real size. The test runs in parts, each of which ends with the death of nodes.
budgets_list_test.py names the cases for the budgets that are not here.

Usage: budgets_test.py PROGRAM PART
"""
import contextlib
import sys
import threading

from budgets import (API_CONNECTIONS, LIMITS, MIB, REFUSED, App, Device, exhaust, first_node, flood, is_used_up,
                     neighbours_go_on, refusals, run, scene, test_all_holds_without_a_node_and_after_its_return,
                     used_up)


def test_retained_messages():
    """At QoS 2 and by a rule, a message is accepted in one set and retained in another."""
    flood(lambda n: f"red/{n}/up", retain=True)
    flood(lambda n: f"red/{n}/up", qos=2, retain=True)
    flood(lambda n: f"red/{n}/copy/{n}")
    with Device("red/d2") as sibling:
        assert set(sibling.publish_all([f"red/s{n}/status" for n in range(8)], qos=2, retain=True)) == {0}
    is_used_up("retained_messages", "red", "d1")
    refusals.append(retains_no_more)


def retains_no_more(node):
    with Device("red/d1", node=node) as device:
        assert set(device.publish_all([f"red/{n}/more" for n in range(16)], retain=True)) == {REFUSED}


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
    """Her sessions get more than the limit in each set. The two others are within their shares, and lose nothing."""
    away = {"users/bob": "tablet", "blue/app": "blue/app"}
    for key, client in away.items():
        with Device(key, client, 86400) as app:
            app.subscribe(f"{key}/#")
    for key, count in (*((key, 64) for key in away), ("users/ann", 440)):
        with Device(key, "phone-0" if key == "users/ann" else f"{key}/sender".removeprefix("users/")) as sender:
            for _ in range(count // 8):
                assert set(sender.publish_all([f"{key}/camera"] * 8, bytes(MIB // 4))) == {0}
    is_used_up("inbox_bytes", "users", "ann", 90)
    for key, client in away.items():
        with Device(key, client, 86400) as app:
            app.take("/camera", 64)


def test_records_of_devices():
    node = scene.cluster.node(1)
    exhaust(lambda n: node.send("PUT", f"/v1/devices/red/n{n}", {})[0], 507)
    is_used_up("devices", "red")
    tags = {"tags": {f"t{n}": "x" * 200 for n in range(16)}}
    exhaust(lambda n: node.send("PUT", f"/v1/devices/red/n{n}", tags)[0], 507)
    is_used_up("device_bytes", "red")


def test_shadows():
    state = {"state": {"desired": {f"k{n}": "x" * 1000 for n in range(8)}}}
    exhaust(lambda n: scene.red.ask("PATCH", f"/v1/devices/red/n{n}/shadow", state)[0], 507)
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
    assert first_node().send("PUT", "/v1/streams/of-red", {"retention_ms": None})[0] in (200, 201)
    flood(lambda n: f"red/{n}/stream", b"x" * 20_000)
    is_used_up("stream_bytes", "@loopback", "of-red", 90)


def make_all(path):
    """PUTs with a rising number, 256 at a time, until all of them are refused. Returns how many succeeded."""
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(contextlib.closing(scene.red.link())) for _ in range(256)]
        made = 0
        for first in range(0, 250_000, len(links)):
            for n, link in enumerate(links, first):
                link.request("PUT", path.format(n), b"{}", {"Authorization": f"Bearer {scene.red.token}"})
            answers = [link.getresponse() for link in links]
            statuses = [answer.read() and answer.status for answer in answers]
            assert set(statuses) <= {201, 507}, set(statuses)
            made += statuses.count(201)
            if 201 not in statuses:
                return made
    raise AssertionError("there is no limit")


def makes_no_more(kind):
    def check(node):
        assert {App(node, scene.red.token).ask("PUT", f"/v1/{kind}/red-more-{'x' * 4 * n}")[0]
                for n in range(8)} == {507}
    return check


def test_topics():
    assert make_all("/v1/topics/red{}") > 19_900
    is_used_up("topics", scene.red.owner)
    refusals.append(makes_no_more("topics"))


def test_queues():
    assert make_all("/v1/queues/red{}?allow_similar") > 99_900
    is_used_up("queues", scene.red.owner)
    refusals.append(makes_no_more("queues"))


def test_consumer_groups():
    scene.red.done("PUT", "/v1/streams/red-wide", {"partitions": 1024})
    assert exhaust(lambda n: scene.red.commit(f"red{n}", "red-wide"), 28) > 32_000
    is_used_up("groups", scene.red.owner)
    exhaust(lambda n: scene.red.commit(f"red{n // 4}", "red-wide", range(n % 4, 800, 4), "x" * 4000), 28, 4)
    is_used_up("offset_bytes", scene.red.owner)
    exhaust(lambda n: scene.red.join(f"red{n}", bytes(900_000)), 81, 64)
    is_used_up("group_member_bytes", scene.red.owner)


def test_connections():
    node = scene.cluster.node(1)
    with contextlib.ExitStack() as stack:
        for n in range(1, LIMITS["connections_max"]):
            if (code := stack.enter_context(Device("users/ann", f"phone-{n}", 86400, node)).code) != 0:
                break
        assert (code, n > LIMITS["connections_max"] * 0.8) == (REFUSED, True), (code, n)
        neighbours_go_on(node)


def test_long_polls():
    scene.red.done("PUT", "/v1/queues/red0")
    with contextlib.ExitStack() as stack:
        for _ in range(API_CONNECTIONS + 50):
            link = stack.enter_context(contextlib.closing(scene.red.link()))
            link.request("POST", "/v1/queues/red0/receive", '{"wait_s": 30}',
                         {"Authorization": f"Bearer {scene.red.token}"})
        assert link.getresponse().status in (429, 503)
        scene.blue.local = threading.local()
        neighbours_go_on()


def test_streams_and_partitions():
    assert exhaust(lambda n: scene.red.ask("PUT", f"/v1/streams/red{n}", {"partitions": 1})[0], 507, 32) > 9_900
    is_used_up("streams", scene.red.owner)
    exhaust(lambda n: scene.red.ask("PATCH", f"/v1/streams/red{n}", {"partitions": 1024})[0], 507, 2)
    is_used_up("partitions", scene.red.owner)


# The cases of each part, with the budgets of /v1/usage that they use up.
PARTS = {
    "messages": {test_retained_messages: ["retained_messages"], test_retained_bytes: ["retained_bytes"],
                 test_sessions: ["sessions"], test_inboxes: ["inbox_bytes"],
                 test_records_of_devices: ["devices", "device_bytes"], test_shadows: ["shadow_bytes"],
                 test_what_rules_fill: [], test_bytes_of_streams: ["stream_bytes"], test_connections: [],
                 test_long_polls: []},
    "names": {test_topics: ["topics"], test_consumer_groups: ["groups", "offset_bytes", "group_member_bytes"],
              test_streams_and_partitions: ["streams", "partitions"]},
    "queues": {test_queues: ["queues"]},
}


def test_no_budget_is_left_out():
    """budgets_disk_test.py fills `queue_bytes`, and budgets_core_test.py the births."""
    of_part = {name: {budget for budgets in part.values() for budget in budgets} for name, part in PARTS.items()}
    assert used_up == of_part[sys.argv[2]], used_up
    budgets = {one["budget"] for one in scene.cluster.node(1).read("/v1/usage")["budgets"]}
    assert budgets == {"queue_bytes", "births", "birth_bytes"}.union(*of_part.values()), budgets


if __name__ == "__main__":
    run([*PARTS[sys.argv[2]], test_all_holds_without_a_node_and_after_its_return, test_no_budget_is_left_out],
        {"all_inboxes_bytes_max": 96 * MIB})
