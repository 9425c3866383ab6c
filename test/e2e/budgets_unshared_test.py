"""One client fills a budget that a set does not share by owners, and its neighbour is refused too.

Each case reaches its limit, and then FAILS where it checks the neighbour, so ctest does not run them. Apply decides
these refusals, and a fair share therefore needs a new format level. docs/concepts/owners.md tells users of them.
Each case needs a cluster of its own.

Usage: budgets_unshared_test.py PROGRAM TEST
"""
import contextlib
import struct
import sys

from budgets import REFUSED, Device, add_device, add_rules, metric, neighbours_go_on, numbers, repeating, run, until
from budgets_sets_test import INBOX_MAX, LIMITS, leave_sessions
from fleet import far_from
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
    _, blue = neighbour()
    with blue, contextlib.ExitStack() as stack:
        phones = [Device("users/ann", near(f"phone{n}-{{}}")) for n in range(17)]
        put_the_way_behind()
        for phone in phones:
            stack.enter_context(phone.socket).sendall(b"".join(
                packet(0x82, struct.pack(">HB", n, 0) + text(ELSEWHERE) + b"\x21") for n in range(1, 1001)))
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


def test_large_events_that_wait_for_rules():
    """One small message pushes a large one out of 280 inboxes, and each event has the whole payload."""
    key, blue = neighbour()
    add_rules([{"id": "drops", "sql": "SELECT clientid FROM '$events/message/dropped' WHERE reason = 'expired'",
                "actions": [{"queue": {"name": "drops"}}]},
               {"id": "ann-memory", "sql": "SELECT VALUE 1 FROM 'users/ann/door' WHERE changed(payload)",
                "actions": [{"queue": {"name": "doors"}}]}])
    leave_sessions("users/ann", [near(f"away{n}-{{}}") for n in range(280)], "users/ann/wide")
    codes = set()
    with blue, Device("users/ann", near("camera{}")) as camera:
        assert camera.publish("users/ann/wide", bytes(1_000_000)) == 0
        assert set(camera.publish_all(["users/ann/wide"] * (INBOX_MAX - 1))) == {0}
        with repeating(lambda _: codes.add(blue.publish(f"{key}/door", b"%d" % next(numbers)))):
            assert camera.publish_all(["users/ann/wide", "users/ann/door"]) == [0, REFUSED]
    assert codes == {0}, "the neighbour's publish for a rule with memory is refused"
    neighbours_go_on()


if __name__ == "__main__":
    run(chosen_tests(sys.modules[__name__]), LIMITS | {"streams_bytes_max": 0})
