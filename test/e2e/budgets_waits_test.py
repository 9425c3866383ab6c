"""One client fills what waits inside a set, and its neighbours go on. Each case needs a cluster of its own.

Usage: budgets_waits_test.py PROGRAM TEST
"""
import contextlib
import ctypes
import struct
import sys

from budgets import (REFUSED, Device, add_device, add_rules, metric, neighbours_go_on, numbers, operator, repeating,
                     run, scene, until)
from budgets_sets_test import INBOX_MAX, LIMITS, leave_sessions
from fleet import far_from, hash_function
from rig.mqtt import packet, text
from runner import chosen_tests

ELSEWHERE = far_from("users/ann", "users/far{}")


def near(pattern):
    """A name in the set of the topics users/ann/…, which is not that of ELSEWHERE."""
    return far_from(ELSEWHERE, pattern)


def neighbour():
    add_device(key := near("blue/near{}"))
    return key, Device(key)


def put_the_way_behind():
    """The other set needs many seconds for these copies. They are too few to brake any publisher."""
    leave_sessions("users/ann", [far_from("users/ann", f"away{n}-{{}}") for n in range(200)], "users/ann/wide")
    with Device("users/ann", near("sender{}")) as sender:
        for _ in range(16):
            assert set(sender.publish_all(["users/ann/wide"] * 1000)) == {0}


def test_subscribes_that_wait_for_another_set():
    """A connection has at most 64 in flight, whose filters differ in their hash modulo 64 (under_way.h)."""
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
    leave_sessions("users/ann", [near(f"away{n}-{{}}") for n in range(sessions)], "users/ann/wide")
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
    operator("PUT", "/v1/products/users", {
        "auth": ["password"], "limits": {"sessions_max": 2000},
        "permissions": [{"effect": "allow", "action": "both", "topics": ["users/#"]}]})
    push_out_a_large_message(1120)
    assert metric('self_items_total{outcome="dropped"}') > 0


if __name__ == "__main__":
    run(chosen_tests(sys.modules[__name__]), LIMITS | {"streams_bytes_max": 0})
