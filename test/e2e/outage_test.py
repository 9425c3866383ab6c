"""Three real nodes with default bounds meet a long outage, missing volumes, a flipped bit and full disks.

The test of full disks mounts file systems, for which it needs root; without, it is skipped and says so.

Usage: outage_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import os
import shutil
import subprocess
import sys
import time
import unittest.mock

from fleet import names_in_each_set
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from log_files import batches, flip
from raw_client import PUBACK
from rig.small_disk import SmallDisk
from runner import chosen_tests, run_tests, skip
from wire import Wire

OVERRIDES = STEADY_LEADERS | {
    "wal": {"segment_bytes": 8 << 20}, "store": {"disk_reserve_bytes": 1 << 20, "flush_interval_s": 3600},
    "limits": {"inbox_bytes_max": 1 << 30},
    "alarms": {"interval_ms": 500, "raise_after_s": 1, "clear_after_s": 1}}
EMPTY = "this directory is empty, but the cluster exists: mount the volume, or repair"


def command(node, *words):
    done = subprocess.run([PROGRAM, *words, "--api", node.api], capture_output=True, text=True, timeout=60)
    return done.returncode, done.stdout + done.stderr


def status(node):
    return command(node, "cluster", "status")


def first_set(node):
    return wait_until("its health", node.health)["sets"][0]


def give_sets(cluster, node):
    for number in range(1, cluster.sets + 1):
        wait_until(f"n{node.number} leads set {number}", lambda: cluster.leaders().get(number) == node.number or
                   not command(node, "cluster", "transfer", str(number), f"n{node.number}"), 60)


def accepts(wire, topic, payload, limit_s=30):
    """Whether the PUBACK says yes; None if none comes."""
    got = wire.publish(topic, payload, 1).read(limit_s)
    return None if got is None or got[0] != PUBACK else (got[1] + b"\0")[2] < 0x80


def publish(node, payloads):
    with contextlib.closing(Wire(node, "writer", clean=True).accepted()) as wire:
        for payload in payloads:
            assert accepts(wire, "x", payload)


def subscribe(node):
    Wire(node, "reader").accepted().subscribe("x", 1).close()


def expect_inbox(node, payloads):
    with contextlib.closing(Wire(node, "reader").accepted()) as wire:
        for payload in payloads:
            got, packet_id, *_ = wire.message()
            assert got == payload, (got[:20], payload[:20])
            wire.send(PUBACK, packet_id)


def wait_caught_up(cluster, node, leader):
    wanted = first_set(leader)["commit_index"]

    def has_it():
        assert all(one.pid for one in cluster.nodes), cluster.findings()
        return first_set(node)["applied_index"] >= wanted
    wait_until(f"n{node.number} has caught up", has_it, 60)


def test_a_follower_is_refilled_from_the_log_on_disk():
    """16 MB are more than a leader keeps in memory and may have under way together."""
    with LocalCluster.fresh(PROGRAM, 3, 1, overrides=OVERRIDES) as cluster:
        away, leader, _ = cluster.nodes
        give_sets(cluster, leader)
        subscribe(leader)
        away.stop()
        sent = [f"{number} ".ljust(4000, "x") for number in range(4000)]
        publish(leader, sent)
        away.start(PROGRAM)
        wait_caught_up(cluster, away, leader)
        expect_inbox(leader, sent)


def test_two_empty_disks_found_no_second_cluster():
    with LocalCluster.fresh(PROGRAM, 3, 1, overrides=OVERRIDES) as cluster:
        first, *others = cluster.nodes
        subscribe(first)
        publish(first, ["before"])
        for node in cluster.nodes:
            node.kill()
        for node in others:
            (node.folder / "data").rename(node.folder / "volume")
            node.start(PROGRAM)
        wait_until("it names the missing founder",
                   lambda: f"waits for n1 at {first.host}:7000:" in status(others[0])[1])
        first.start(PROGRAM)
        for node in others:
            wait_until("its log says why", lambda: EMPTY in node.log_text())
        time.sleep(2)  # longer than an election
        for node in others:
            code, health = node.get("/healthz")
            assert code == 503 and not health["serving"] and EMPTY in health["problems"][0], health
            code, said = status(node)
            assert code == 1 and EMPTY in said and "n1 does not answer" not in said, said
        assert "causeway cluster recover" in status(first)[1]
        for node in others:
            node.stop()
            shutil.rmtree(node.folder / "data")
            (node.folder / "volume").rename(node.folder / "data")
        cluster.heal()
        expect_inbox(first, ["before"])


def test_a_node_with_an_empty_disk_does_not_call_a_token_unknown():
    with LocalCluster.fresh(PROGRAM, 3, 1, overrides=OVERRIDES) as cluster:
        node = cluster.nodes[1]
        code, made = node.post("/v1/tokens", {"role": "read-only"})
        assert code == 201, made

        def answer(token):
            with unittest.mock.patch.object(node, "token", return_value=token):
                return node.get("/v1/clients")[0]
        for one in cluster.nodes:
            one.kill()
        (node.folder / "data").rename(node.folder / "volume")
        node.start(PROGRAM)
        wait_until("it waits for the founder", lambda: "waits for n1" in status(node)[1])
        assert (code := answer(made["token"])) == 503, code
        node.stop()
        shutil.rmtree(node.folder / "data")
        (node.folder / "volume").rename(node.folder / "data")
        cluster.heal()
        wait_until("it knows the token", lambda: answer(made["token"]) == 200)
        assert answer(made["token"] + "x") == 401


def test_a_follower_that_lost_its_last_batch_is_refilled():
    with LocalCluster.fresh(PROGRAM, 3, 1, overrides=OVERRIDES) as cluster:
        victim, leader, third = cluster.nodes
        give_sets(cluster, leader)
        subscribe(leader)
        with contextlib.closing(Wire(leader, "writer").accepted()) as wire:
            wait_until("all is well", lambda: status(leader)[0] == 0)
            time.sleep(2)  # so that the control group has nothing more to write
            assert accepts(wire, "x", "lost once")
            wait_caught_up(cluster, victim, leader)
            victim.kill()
            file, offset, _ = batches(victim.folder / "data" / "wal")[-1]
            flip(file, offset)
            victim.start(PROGRAM)
            wait_caught_up(cluster, victim, leader)
        third.kill()
        publish(leader, ["by two"])
        expect_inbox(leader, ["lost once", "by two"])


def alarms_of(node):
    return {alarm["id"] for alarm in node.read("/v1/alarms")["alarms"]}


def test_full_disks_give_up_their_sets_and_what_stands_still_is_told():
    if os.geteuid() != 0:
        skip("mounting needs root")
    cluster = LocalCluster.fresh(PROGRAM, 3, 4, overrides=OVERRIDES)
    first, second, third = cluster.nodes
    topics = names_in_each_set("t/{}", 4)
    large = "x" * 500_000
    with contextlib.ExitStack() as stack:
        disks = [SmallDisk(node.folder / "data", 256) for node in (first, second)]
        for disk in disks:
            stack.callback(disk.umount)
        stack.enter_context(cluster)
        cluster.own_folder, folder = None, cluster.own_folder
        give_sets(cluster, first)
        disks[0].fill()
        wait_until("n1 leads nothing", lambda: len(leaders := cluster.leaders()) == 4 and 1 not in leaders.values())
        for node in cluster.nodes:
            cluster.wait_serving()
            with contextlib.closing(Wire(node, f"at-{node.number}").accepted()) as wire:
                assert [accepts(wire, topic, "small") for topic in topics] == [True] * 4

        give_sets(cluster, third)
        wire = stack.enter_context(contextlib.closing(Wire(third, "writer").accepted()))
        for _ in range(40):  # more than the segments that n1 has ready
            assert accepts(wire, topics[0], large)
        wait_until("n1 is called behind", lambda: "set 1: the replica of n1 has been behind" in status(third)[1], 60)
        wait_until("the alarm of lag", lambda: "lag/n1" in alarms_of(third))

        disks[1].fill()
        wait_until("the set stands still", lambda: accepts(wire, topics[0], large, 5) is None, 120)
        wait_until("it is said to be stuck", lambda: "set 1 has completed nothing" in status(third)[1], 60)
        code, health = third.get("/healthz")
        assert code == 503 and any("set 1: entries wait" in line for line in health["problems"]), health

        for disk in disks:
            disk.free()
        wait_until("all is well", lambda: status(third)[0] == 0, 90)
    shutil.rmtree(folder)


if __name__ == "__main__":
    PROGRAM = sys.argv[1]
    run_tests(chosen_tests(sys.modules[__name__]))
