"""One client fills what waits inside a set, and its neighbours go on. Each case needs a cluster of its own.

Usage: budgets_waits_test.py PROGRAM TEST [--node-down]
"""
import contextlib
import ctypes
import itertools
import socket
import struct
import sys

from budgets import (LIMIT_S, REFUSED, USERS, Device, add_device, add_rules, metric, neighbours_go_on, numbers,
                     operator, passwords, repeating, run, running_nodes, scene, until, with_a_node_down)
from budgets_sets_test import INBOX_MAX, LIMITS, leave_costly_sessions, leave_sessions
from fleet import far_from, hash_function, set_of
from node_shares_test import allow_files
from rig.mqtt import connect_packet, packet, text

WAITING_CLIENTS_MAX = 16_384
ELSEWHERE = far_from("users/ann", "users/far{}")


def near(pattern):
    """A name in the set of the topics users/ann/…, which is not that of ELSEWHERE."""
    return far_from(ELSEWHERE, pattern)


def neighbour():
    add_device(key := near("blue/near{}"))
    return key, Device(key)


def allow_sessions(count):
    operator("PUT", "/v1/products/users", {
        "auth": ["password"], "limits": {"sessions_max": count},
        "permissions": [{"effect": "allow", "action": "both", "topics": ["users/#"]}]})


def put_the_way_behind(bursts=16):
    """The other set needs many seconds for these copies. They are too few to brake any publisher."""
    leave_costly_sessions([far_from("users/ann", f"away{n}-{{}}") for n in range(200)])
    with Device("users/ann", near("sender{}")) as sender:
        for _ in range(bursts):
            assert set(sender.publish_all(["users/ann/wide"] * 1000)) == {0}


def test_subscribes_that_wait_for_another_set():
    """A connection has at most 64 in flight, whose filters differ in their hash modulo 64 (cross_set_traffic.h)."""
    _, blue = neighbour()
    names = [f"{ELSEWHERE}/{n}" for n in range(1000)]
    filters = {hash_function()(name.encode(), ctypes.c_size_t(len(name))) % 64: name for name in names}.values()
    with blue, contextlib.ExitStack() as stack:
        phones = [Device("users/ann", near(f"phone{n}-{{}}")) for n in range(260)]
        put_the_way_behind()
        for phone in phones:
            stack.enter_context(phone.socket).sendall(b"".join(
                packet(0x82, struct.pack(">HB", n, 0) + text(one) + b"\x21") for n, one in enumerate(filters, 1)))
        until("a SUBSCRIBE is refused", lambda: metric('limits_reached_total{limit="subscriptions"}'))
        blue.subscribe("blue/+/status")
        neighbours_go_on()


def connect_many(stack, clients):
    """Bare sockets of the user ann, on all nodes. Each gets one small answer at a time, so one read takes it."""
    links, nodes = [], itertools.cycle(running_nodes())
    for first in range(0, len(clients), 500):
        for client in clients[first:first + 500]:
            links.append(stack.enter_context(socket.create_connection((next(nodes).host, USERS), LIMIT_S)))
            links[-1].sendall(connect_packet(client, "ann", passwords["users/ann"], keep_alive_s=0))
        assert {link.recv(4096)[3] for link in links[first:]} == {0}
    return links


def test_clients_that_wait_for_another_set():
    """An UNSUBSCRIBE waits until the client's home has all that the client has published in the set of the filter.

    That set sends the home one item for each client that waits, and none for a client beyond the limit."""
    def items_sent():
        return leader.metrics()['causeway_between_sets_sent_total{outcome="made"}']

    def some_did_not_wait():
        for phone in phones:
            phone.sendall(packet(0x32, text("users/ann/x") + b"\0\1\0"))
        assert {phone.recv(4096)[4] for phone in phones} == {0x10}  # No matching subscribers.
        put_the_way_behind(next(bursts))
        before = items_sent()
        for phone in phones:
            phone.sendall(packet(0xA2, b"\0\1\0" + text("users/ann/x")))
        until("the clients wait", lambda: items_sent() - before >= WAITING_CLIENTS_MAX)
        neighbours_go_on()
        assert {phone.recv(4096)[-1] for phone in phones} == {0x11}  # No subscription existed.
        return items_sent() - before < len(phones)
    bursts = itertools.count(2, 2)  # A faster machine needs a longer backlog.
    allow_sessions(20_000)
    leader, home = scene.cluster.leader_of(set_of("users/ann", 2)), set_of(ELSEWHERE, 2)
    names = (name for n in itertools.count() if set_of(name := f"phone{n}", 2) == home)
    with contextlib.ExitStack() as stack:
        phones = connect_many(stack, list(itertools.islice(names, WAITING_CLIENTS_MAX + 600)))
        until("the limit is crossed", some_did_not_wait)


def test_records_that_wait_for_their_stream():
    key, blue = neighbour()
    add_rules([{"id": f"first-{name}", "sql": f"SELECT payload FROM '{topic}/first'",
                "actions": [{"stream": {"name": far_from("users/ann", name + "-first{}")}}]}
               for name, topic in (("ann", "users/ann"), ("blue", key))])
    with blue, Device("users/ann", near("camera{}")) as camera:
        put_the_way_behind()
        assert REFUSED in camera.publish_all(["users/ann/first"] * 90, b"x" * 200_000)
        assert metric("streams_waiting_records") > 80
        assert blue.publish(f"{key}/first") == 0, "the neighbour's first record is refused"
        neighbours_go_on()


def push_out_a_large_message(sessions):
    """One small message pushes a large one out of that many inboxes, and each event has the whole payload.

    Commands that come later wait behind the events. So the two publishes that must meet the full budget are sent
    with the small message. One is for a rule with memory, and the other makes an event of another user's session."""
    key, blue = neighbour()
    add_rules([{"id": "drops", "sql": "SELECT clientid FROM '$events/message/dropped' WHERE topic = 'users/ann/bob'",
                "actions": [{"queue": {"name": "blue-drops"}}]},
               {"id": "ann-memory", "sql": "SELECT VALUE 1 FROM 'users/ann/door' WHERE changed(payload)",
                "actions": [{"queue": {"name": "blue-doors"}}]}])
    leave_costly_sessions([near(f"away{n}-{{}}") for n in range(sessions)])
    leave_sessions("users/bob", [near("bob{}")], "users/ann/bob")
    codes = set()
    with blue, Device("users/ann", near("camera{}")) as camera:
        assert camera.publish("users/ann/wide", bytes(1_000_000)) == 0
        assert set(camera.publish_all(["users/ann/wide"] * (INBOX_MAX - 1) + ["users/ann/bob"] * INBOX_MAX)) == {0}
        with repeating(lambda _: codes.add(blue.publish(f"{key}/door", b"%d" % next(numbers)))):
            assert camera.publish_all(["users/ann/wide", "users/ann/bob", "users/ann/door"]) == [0, 0, 0]
    assert codes == {0}, "the neighbour's publish for a rule with memory is refused"
    for queue in ("blue-drops", "blue-doors"):
        until(f"a message in {queue}",
              lambda: scene.blue.ask("POST", f"/v1/queues/{queue}/receive", {"wait_s": 1})[1].get("messages"))
    neighbours_go_on()


def test_large_events_that_wait_for_rules():
    push_out_a_large_message(280)
    assert metric('self_items_total{outcome="made"}') > 280
    assert metric('self_items_total{outcome="dropped"}') == 0


def test_only_the_offenders_events_are_dropped():
    allow_sessions(2000)
    push_out_a_large_message(1120)
    assert metric('self_items_total{outcome="dropped"}') > 0


def main(name, flag=None):
    def test_with_a_node_down():
        with_a_node_down(case)
    case, limits = globals()[name], LIMITS | {"streams_bytes_max": 0}
    if case is test_clients_that_wait_for_another_set:
        allow_files(18_000)
        limits |= {"sessions_max": 20_000, "connections_max": 20_000}
    run([{None: case, "--node-down": test_with_a_node_down}[flag]], limits)


if __name__ == "__main__":
    main(*sys.argv[2:])
