"""One client fills what a set remembers for an export or a replay, and its neighbours go on.

Usage: budgets_replays_test.py PROGRAM cleared|refusals
"""
import re
import shutil
import sys
import time

import backups
from budgets import (LIMIT_S, LIMITS, MIB, PROGRAM, REFUSED, App, Device, add_doors, first_node, flood,
                     neighbours_go_on, operator, run, scene, scene_on, test_the_neighbour_has_joined_its_groups, until)
from faults_test import small_disk
from fleet import set_of
from local_cluster import STEADY_LEADERS
from rig.campuses import Campuses, command
from runner import run_tests

CLEARED_PLACES = 1 << 20
NOTED_ENTRIES_MAX = 65_536


def restore_the_cluster():
    cluster = scene.cluster
    backups.create(first_node(), cluster.folder / "backup")
    for node in cluster.nodes:
        node.kill()
    for node in cluster.nodes:
        shutil.rmtree(node.folder / "data")
        backups.restore(cluster.folder / "backup", node)
    cluster.heal(LIMIT_S)
    until("the cluster is whole", lambda: first_node().get("/v1/cluster")[1].get("healthy"))
    assert {len(one["replicas"]) for one in first_node().read("/v1/cluster")["sets"]} == {3}


def test_cleared_topics():
    """A topic whose place was taken is forgotten, and the replay of an older message retains that again."""
    def retained_by_a_replay():
        for topic in topics:
            operator("POST", "/v1/publish", {"topic": topic, "payload": "old", "qos": 1, "retain": True,
                                             "replayed": {"at_ms": earlier_ms}})
        return len(first_node().read("/v1/retained?filter=red/d1/first/%2B")["retained"])
    restore_the_cluster()
    topics, earlier_ms = [f"red/d1/first/{n}" for n in range(50)], int(time.time() - 3600) * 1000
    with Device("red/d1") as device:
        assert set(device.publish_all(topics, b"", retain=True)) == {0}
        assert retained_by_a_replay() == 0
        for first in range(0, CLEARED_PLACES, 1000):
            assert set(device.publish_all([f"red/d1/{first + n}" for n in range(1000)], b"", retain=True)) == {0}
    assert 0 < retained_by_a_replay() < len(topics)
    neighbours_go_on()


def overflow_the_notes(both):
    """The second campus is down. The device waits for each refusal, so that each is in an entry of its own."""
    both.await_copy(both.west)
    for node in both.west.nodes:
        node.kill()
    neighbours_go_on()
    flood(lambda n: f"red/d1/{n}", retain=True)
    with Device("red/d1", node=both.east.leader_of(set_of("red/d1", 2))) as device:
        for _ in range(NOTED_ENTRIES_MAX):
            assert device.publish("red/d1/beyond", retain=True) == REFUSED


def replay_past_refusals(tail):
    """A message that was refused and not noted may be refused again. The command then says how to leave it out."""
    line = 1
    while (done := command(PROGRAM, first_node(), "replay", tail, "--skip-notes", "--from", line)).returncode != 0:
        found = re.search(r"--from (\d+) to leave it out", done.stderr)
        assert found, done.stderr
        line = found[1]


def test_entries_with_refusals():
    """The export warns of refused messages, and has all that the neighbour has published behind the cut.

    The data is on a tmpfs, since a disk would need minutes for an fsync of each entry."""
    overrides = STEADY_LEADERS | {"limits": LIMITS, "wal": {"segment_bytes": 8 * MIB, "bytes_max": 1024 * MIB}}
    with small_disk("16g") as folder, Campuses(folder, PROGRAM, 3, 2, overrides=overrides) as both:
        for cluster in both.sides:
            add_doors(cluster)
        both.start().do(both.west, "follow")
        with scene_on(both.east):
            with Device("blue/app", expiry_s=3600) as app:
                app.subscribe("blue/+/status1")
            overflow_the_notes(both)
            neighbours_go_on()
            test_the_neighbour_has_joined_its_groups()
            for node in both.east.nodes:
                node.kill()
            for node in both.west.nodes:
                node.start(PROGRAM)
            both.do(both.west, "promote", "--other-is-down")
            both.west.wait_serving(limit_s=LIMIT_S)
            for node in both.east.nodes:
                node.start(PROGRAM)
            both.await_role(both.east, "sealed")
            tail = both.folder / "tail.jsonl"
            export = until("the export", lambda: (done := command(PROGRAM, both.east.node(1), "export", tail))
                           and tail.exists() and done)
            assert export.returncode == 1 and "may have been refused" in export.stderr, export
            assert export.stderr.count("gap:") == 1, "the log itself is whole"
            scene.cluster, scene.blue = both.west, App(both.west.node(1), scene.blue.token)
            replay_past_refusals(tail)
            with Device("blue/app", expiry_s=3600) as app:
                app.take("/status1", 8)  # Four from before the refusals, and four from after them.
            neighbours_go_on()
            test_the_neighbour_has_joined_its_groups()


if __name__ == "__main__":
    if sys.argv[2] == "cleared":
        run([test_cleared_topics])
    else:
        run_tests([test_entries_with_refusals])
