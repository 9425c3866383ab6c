"""One client makes so much work for a set that others wait behind it, and the neighbours go on.

Each case leaves a backlog, so it needs a cluster of its own.

Usage: budgets_time_test.py PROGRAM TEST
"""
import contextlib
import socket
import struct
import sys

from budgets import (LIMIT_S, PROGRAM, Device, add_rules, first_node, metric, neighbours_go_on, operator, repeating,
                     run, scene, until)
from budgets_sets_test import LIMITS, flooding, leave_costly_sessions, leave_sessions, spread
from fleet import far_from
from hub import Hub
from rig.mqtt import connect_packet, packet, text
from runner import chosen_tests

SENDERS = [f"sender{n}" for n in range(4)]


def most_of(name):
    return max(node.metrics().get(f"causeway_{name}", 0) for node in scene.cluster.nodes)


def test_a_flood_for_sessions_in_another_set():
    """The definition of the neighbour's new stream waits in the way, and so does the first append."""
    leave_costly_sessions([far_from("users/ann", f"away{n}-{{}}") for n in range(200)])
    with flooding("users/ann", SENDERS, "users/ann/wide", bytes(2000), 1):
        until("a set brakes its publishers", lambda: metric("core_braked_seconds_total"))
        neighbours_go_on(first_node())


def test_a_flood_for_sessions_in_its_own_set():
    """Logins and reads would run out of time behind a loop's whole window, also in the first burst."""
    other = far_from("users/ann", "other{}")
    leave_costly_sessions([far_from(other, f"away{n}-{{}}") for n in range(1000)])
    with flooding("users/bob", SENDERS[:2], "users/ann/wide", bytes(200), 1):
        neighbours_go_on(first_node())
    assert metric("core_braked_seconds_total") > 0


def test_a_flood_on_a_hub_with_one_set():
    """The apps of the API share a loop's room with the devices. Sessions share no copy of a topic with a `$`."""
    with Hub(PROGRAM, config={"limits": {"loops": 1}}) as hub, contextlib.ExitStack() as stack:
        def connect(client):
            link = stack.enter_context(socket.create_connection(hub.address, LIMIT_S))
            link.sendall(connect_packet(client, clean=False, keep_alive_s=0, expiry_s=600))
            assert link.recv(4096)[3] == 0
            return link

        def burst(_):
            sender.sendall(b"".join(packet(0x32, text("$wide") + struct.pack(">HB", n, 0)) for n in range(1, 1001)))
            assert len(answers.read(4000)) == 4000
        for n in range(1000):
            with connect(f"away{n}") as away:
                away.sendall(packet(0x82, b"\0\1\0" + text("$wide") + b"\1"))
                assert away.recv(4096)[-1] == 1
        sender = connect("sender")
        answers = stack.enter_context(sender.makefile("rb"))
        with repeating(burst):
            until("the set brakes", lambda: hub.metrics()["causeway_core_braked_seconds_total"])
            sent = hub.metrics()['causeway_publishes_received_total{qos="1"}']
            for n in range(10):
                assert hub.post("/v1/queues/q/messages", {"payload": "x"})[0] == 201
                connect(f"neighbour{n}")
            # Without the brake, each of the twenty would wait behind a whole burst.
            assert hub.metrics()['causeway_publishes_received_total{qos="1"}'] - sent < 5000


def test_events_that_wait_for_rules():
    """The brake keeps small events far below their limit. budgets_waits_test.py reaches that with large ones."""
    add_rules([{"id": "drops", "sql": "SELECT clientid FROM '$events/message/dropped' WHERE reason = 'expired'",
                "actions": [{"queue": {"name": "drops"}}]}])
    leave_costly_sessions([f"away{n}" for n in range(200)])
    with flooding("users/ann", SENDERS[:1], "users/ann/wide", bytes(2000), 1):
        neighbours_go_on(first_node())
        until("more were made than may wait at once", lambda: most_of('self_items_total{outcome="made"}') > 262_144)
    assert metric('self_items_total{outcome="dropped"}') == 0


def test_retained_publishes_that_wait_for_their_owner():
    """The sessions are in the owner of the prefix, and make it slower than the home of the senders."""
    spread("users/ann")
    other = far_from("users/ann", "other{}")
    leave_sessions("users/ann", [far_from(other, f"away{n}-{{}}") for n in range(20)], "users/ann/state")
    senders = [far_from("users/ann", f"sender{n}-{{}}") for n in range(12)]
    with flooding("users/ann", senders, "users/ann/state", b"x", 1, retain=True):
        until("more are on their way than may wait", lambda: most_of("between_sets_items") > 8192)
        neighbours_go_on(first_node())


def test_shared_filters_that_hold_up_a_split():
    def growth():
        return first_node().read("/v1/cluster/grow")
    clients = [f"groups{n}" for n in range(65)]
    for client in clients:
        with Device("users/ann", client, 86400) as phone:
            filters = [f"$share/g/users/ann/{client}/{n}" for n in range(256)]
            phone.socket.sendall(packet(0x82, b"\0\1\0" + b"".join(text(one) + b"\1" for one in filters)))
            assert set(phone.answer()[3:]) == {1}
    operator("POST", "/v1/cluster/grow", {"sets": 3})
    until("the split says why it waits", lambda: "shared" in " ".join(growth()["waits_for"]))
    neighbours_go_on()
    assert growth()["sets"] == 2
    for client in clients[:2]:
        with Device("users/ann", client, expiry_s=0):
            pass
    until("the set has split", lambda: growth()["sets"] == 3)
    neighbours_go_on()


if __name__ == "__main__":
    run(chosen_tests(sys.modules[__name__]), LIMITS)
