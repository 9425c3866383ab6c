"""archive_test.py PROGRAM ARCHIVE [TEST...]: the program finds all that the archive holds, throughout an upgrade."""
import concurrent.futures
import struct
import sys
import time
from pathlib import Path

from hub import wait_until
from released import access, campus, completed, contents, splits
from released.archive import copy_of, read_manifest
from released.data_files import entries_in, replace_payload, segments_of
from released.deployment import current_level
from released.report import Report
from rig.network_namespaces import take_own_loopback
from runner import run_tests

PROGRAM, ARCHIVE = sys.argv[1], Path(sys.argv[2])
STORED_LEVEL = read_manifest(ARCHIVE)["level"]
LEVEL_SERVED_MIN = 21
SERVED_LEVEL = max(STORED_LEVEL, LEVEL_SERVED_MIN)


def find(hub, expected, check=contents.check):
    report = Report()
    check(hub, expected, report)
    assert not report.faults, str(report)


def wait_for_level(hub, level):
    def reached():
        cluster = hub.ask("GET", "cluster")
        return {one.get("level") for one in [cluster, *cluster["sets"]]} == {level}
    wait_until(f"level {level} in every set", reached, 60)


def start(hub):
    """Older data is raised before the hub serves. The step to the current level waits for the operator."""
    hub.start()
    assert hub.ask("GET", "cluster")["level"] == SERVED_LEVEL
    wait_for_level(hub, SERVED_LEVEL)


def finish(hub):
    node = hub.nodes[0]
    hub.run("cluster", "upgrade", "finish", "--api", node.api, "--token", f"@{node.data}/api-token", "--wait", "60")
    wait_for_level(hub, current_level())


def cut_power(hub, action, pattern):
    """Kills all nodes as soon as the action has made one of them write a file that matches the pattern."""
    def written():
        return {(file, file.stat().st_mtime_ns) for node in hub.nodes for file in node.data.glob(pattern)}

    before, end = written(), time.monotonic() + 60
    action()
    while written() <= before:
        assert time.monotonic() < end, f"no node has written {pattern}"
        time.sleep(0.0005)
    hub.kill()


def cut_power_during_starts(hub):
    """Each start gets further than the one before. What was not synced is lost."""
    hub.environment["CAUSEWAY_WRITE_BEHIND"] = "1"
    rise = ["level"] if STORED_LEVEL < LEVEL_SERVED_MIN else []
    for pattern in ("identity", "store/CURRENT", *rise, "wal/*.log", "ports.json"):
        cut_power(hub, hub.spawn, pattern)


def test_before_the_upgrade_is_finished():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        start(hub)
        find(hub, expected)


def test_after_the_upgrade_and_splits():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        start(hub)
        finish(hub)
        sets = max(3, 2 * hub.ask("GET", "cluster/grow")["sets"])
        splits.grow(hub, sets)
        expected["access"]["cluster"]["sets"] = access.sets_of(hub.ask("GET", "cluster"))
        assert len(expected["access"]["cluster"]["sets"]) == 1 + sets
        find(hub, expected)


def test_power_cuts_during_the_start_and_the_finish():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected), concurrent.futures.ThreadPoolExecutor() as pool:
        cut_power_during_starts(hub)
        start(hub)
        if SERVED_LEVEL < current_level():
            wait_until("readiness", lambda: hub.ask("GET", "cluster")["upgrade"]["stage"] == "ready", 60)
            cut_power(hub, lambda: pool.submit(hub.ask, "POST", "cluster/finish-upgrade"), "level")
            pool.shutdown()
            hub.start()
            finish(hub)
            hub.kill()
            hub.start()
        wait_for_level(hub, current_level())
        find(hub, expected)


def test_two_nodes_serve_everything_before_the_third_returns():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        hub.leave_out(hub.nodes[2])
        start(hub)
        find(hub, expected, contents.check_now)
        hub.bring_back()
        finish(hub)
        find(hub, expected, contents.check_later)


def test_power_cuts_while_a_node_is_missing_which_then_replaces_another():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        hub.leave_out(hub.nodes[0])
        cut_power_during_starts(hub)
        start(hub)
        hub.bring_back()
        hub.nodes[1].kill()  # Every majority now needs the node that has returned.
        hub.leave_out(hub.nodes[1])
        hub.wait_until_it_serves()
        find(hub, expected)


def with_level(entry, level):
    """Returns the entry with this level in the limits that it sets (docs/formats/commands.md)."""
    head_bytes, set_limits, varints_before_level = 9, 19, 3 + 18
    changed, frame = bytearray(entry), head_bytes
    while frame < len(entry):
        if entry[frame + 4] == set_limits:
            varint_ends = [at for at in range(frame + 5, len(entry)) if entry[at] < 0x80]
            assert entry[varint_ends[varints_before_level]] == STORED_LEVEL
            changed[varint_ends[varints_before_level]] = level
        frame += 4 + struct.unpack_from("<I", entry, frame)[0]
    return bytes(changed)


def test_the_check_notices_a_replay_at_a_later_level():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        for file in segments_of(hub.nodes[0].data):
            segment = bytearray(file.read_bytes())
            for entry in entries_in(bytes(segment)):
                if entry.group != 0 and entry.has_commands:
                    replace_payload(segment, entry, with_level(entry.payload, LEVEL_SERVED_MIN))
            file.write_bytes(segment)
        hub.start()
        report = Report(patience_s=5)
        completed.check(hub, expected["completed"], report)
    assert len(report.faults.get(completed.KIND, [])) >= completed.COUNT, f"too few came again: {report}"


def test_a_switch_to_the_second_campus():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        start(hub)
        campus.switch(hub)
        find(hub, expected)


def test_a_promotion_of_the_second_campus_without_the_first():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        first, second = hub.nodes
        hub.leave_out(first)
        hub.spawn()
        campus.command(hub, second.ready(), "promote", "--other-is-down")
        hub.wait_until_it_serves()
        wait_for_level(hub, SERVED_LEVEL)
        find(hub, expected)


TESTS_BY_SHAPE = {
    "one-node": [test_before_the_upgrade_is_finished],
    "one-node-killed": [test_power_cuts_during_the_start_and_the_finish],
    "three-nodes": [test_after_the_upgrade_and_splits],
    "three-nodes-killed": [test_two_nodes_serve_everything_before_the_third_returns,
                           test_power_cuts_while_a_node_is_missing_which_then_replaces_another],
    "three-nodes-backup": [test_before_the_upgrade_is_finished],
    "held-cover": [test_before_the_upgrade_is_finished],
    "two-campuses": [test_a_switch_to_the_second_campus, test_a_promotion_of_the_second_campus_without_the_first]}

if __name__ == "__main__":
    take_own_loopback()  # All archives of several nodes have the same addresses.
    shape = ARCHIVE.name.removesuffix(".tar.xz")
    tests = TESTS_BY_SHAPE[shape]
    if shape == "one-node-killed" and STORED_LEVEL in (5, 12):
        tests.append(test_the_check_notices_a_replay_at_a_later_level)
    if shape == "three-nodes-killed" and STORED_LEVEL == LEVEL_SERVED_MIN:
        tests.append(test_power_cuts_during_the_start_and_the_finish)
    run_tests([globals()[name] for name in sys.argv[3:]] or tests)
