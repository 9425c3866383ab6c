"""Who yields when the inboxes of one hub are full, and a disk that grows.

Usage: pool_test.py PROGRAM [TEST...]
"""
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile

from hub import Hub, wait_until
from pool_clients import Link, Publisher, Reader, leave_session
from runner import chosen_tests, run_tests, skip

MIB = 1 << 20
LIMIT_S = 120
PROGRAM = sys.argv[1]


def hub_with_inboxes_of(size):
    return Hub(PROGRAM, config={"limits": {"all_inboxes_bytes_max": size}})


def evicted(hub):
    return hub.metrics()['causeway_inbox_copies_total{outcome="evicted"}']


def publish(hub, topic, size):
    with Publisher([hub.address], topic, 64 << 10) as publisher:
        wait_until(f"{size} bytes are accepted", lambda: publisher.accepted_bytes() >= size, LIMIT_S)
    assert publisher.refused == 0
    return publisher


def gets_all(hub, client_id, publisher):
    with Reader([hub.address], client_id) as reader:
        wait_until(f"{client_id} has all", lambda: reader.got >= publisher.accepted, LIMIT_S / 4)


def test_a_broadcast_takes_nothing_from_an_app():
    with hub_with_inboxes_of(128 * MIB) as hub:
        for n in range(400):
            leave_session(hub.address, f"sleeper-{n}", "all")
        leave_session(hub.address, "app", "up")
        with Link(hub.address, "backend") as link:
            link.send("all", 1, os.urandom(500_000))
            assert link.is_accepted()
        assert hub.metrics()["causeway_inbox_bytes"] < MIB
        gets_all(hub, "app", publish(hub, "up", 24 * MIB))
        assert evicted(hub) == 0


def test_an_abandoned_inbox_makes_way_for_a_smaller_one():
    with hub_with_inboxes_of(128 * MIB) as hub:
        leave_session(hub.address, "abandoned", "old")
        leave_session(hub.address, "app", "up")
        publish(hub, "old", 140 * MIB)
        gets_all(hub, "app", publish(hub, "up", 32 * MIB))
        assert {row["whose"] for row in hub.read("/v1/losses")["losses"]} == {"abandoned"}


def test_a_slow_reader_slows_only_its_own_publishers():
    with hub_with_inboxes_of(32 * MIB) as hub:
        leave_session(hub.address, "slow", "up")
        leave_session(hub.address, "other", "beside")
        with Reader([hub.address], "slow", pause_s=0.02) as slow, Reader([hub.address], "other"):
            with Publisher([hub.address], "up", 64 << 10) as publisher:
                wait_until("the inbox is full", lambda: publisher.accepted_bytes() > 40 * MIB, LIMIT_S)
                publish(hub, "beside", 64 * MIB)
                assert len(publisher.accepted - slow.got) * publisher.size < 36 * MIB
            assert publisher.refused == 0 and evicted(hub) == 0
            slow.pause_s = 0
            wait_until("the reader has all", lambda: slow.got >= publisher.accepted, LIMIT_S)


def test_a_disk_that_has_grown_is_used_at_once():
    def await_alarm(words):
        wait_until(f"an alarm that says '{words}'", lambda: words in str(hub.read("/v1/alarms")["alarms"]), LIMIT_S)
    # The reserve is the default: it is where the store writes what was logged before the disk counted as full.
    config = {"store": {}, "alarms": {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 3600}}
    if os.geteuid() != 0:
        skip("only root may mount a small disk")
    rules = [{"stream": "kept", "captures": ["up"], "retention_ms": 86_400_000}]
    with tempfile.TemporaryDirectory() as top, contextlib.ExitStack() as stack:
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=600M", "tmpfs", top], check=True)
        stack.callback(subprocess.run, ["umount", "-l", top])
        hub = stack.enter_context(Hub(PROGRAM, rules, config, folder=pathlib.Path(top) / "hub"))
        with Publisher([hub.address], "up", 64 << 10) as publisher:
            wait_until("the stream is full", lambda: publisher.refused, LIMIT_S)
            await_alarm("Its size is 600 MiB")
            before = publisher.accepted_bytes()
            subprocess.run(["mount", "-o", "remount,size=2G", top], check=True)
            await_alarm("Its size is 2048 MiB")
            wait_until("more is accepted", lambda: publisher.accepted_bytes() > before + 150 * MIB, LIMIT_S)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
