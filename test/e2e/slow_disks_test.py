"""Three real nodes whose fsyncs are slow: all of them or one, from the start or later.

Usage: slow_disks_test.py PATH_OF_CAUSEWAY PATH_OF_SLOW_SYNC [TEST...]
The second is the library of test/faults/slow_sync.cc.
"""
import contextlib
import os
import subprocess
import sys
import time

from fleet import names_in_each_set
from hub import wait_until
from local_cluster import LocalCluster
from raw_client import PUBACK
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM, LIBRARY = sys.argv[1], os.path.abspath(sys.argv.pop(2))
SETS = 3
TOPICS = names_in_each_set("slow/{}/up", SETS)
PATIENCE_S = 90


def slow(nodes, ms):
    for node in nodes:
        with open(node.folder / "sync-ms", "ab") as file:
            file.truncate(ms)


@contextlib.contextmanager
def running(ms=0):
    cluster = LocalCluster.fresh(PROGRAM, sets=SETS, overrides={"cluster": {"balance_leaders_after_s": 2}})
    for node in cluster.nodes:
        node.prefix = ["env", f"LD_PRELOAD={LIBRARY}", f"CAUSEWAY_SLOW_SYNC={node.folder}/sync-ms"]
    slow(cluster.nodes, ms)
    try:
        cluster.heal(4 * PATIENCE_S)
    except BaseException:
        cluster.__exit__(RuntimeError)
        raise
    with cluster:
        yield cluster


def publish(wire):
    """To every set."""
    for number, topic in enumerate(TOPICS, 1):
        wire.publish(topic, "x", number)
    for _ in TOPICS:
        kind, body = wire.read(PATIENCE_S)
        assert kind == PUBACK and body[2:3] in (b"", b"\0", b"\x10"), (kind, body)


def served(node):
    """Returns a new connection on which every set has acknowledged. Like a device, it tries again."""
    def attempt():
        with contextlib.suppress(AssertionError, OSError, TypeError):
            wire = Wire(node, f"device-{time.monotonic_ns()}", clean=True, expiry=0).accepted()
            publish(wire)
            return wire
    return wait_until(f"node {node.number} serves", attempt, PATIENCE_S)


def publish_until(what, wire, holds):
    wait_until(what, lambda: publish(wire) or holds(), PATIENCE_S)


def publish_for(seconds, wire, check):
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        publish(wire)
        check()
        time.sleep(0.02)


def are_spread(cluster):
    return len(set(cluster.leaders().values())) == SETS


def lose_a_leader(cluster):
    """Returns the node that was killed, and a connection that is served afterwards."""
    leader = cluster.leader_of(1)
    leader.kill()
    began = time.monotonic()
    wire = served(next(node for node in cluster.nodes if node is not leader))
    print(f"        served {time.monotonic() - began:.1f} s after the kill of a leader")
    return leader, wire


def goes_on_with(ms):
    with running() as cluster:
        wire = served(cluster.node(1))
        publish_until("leaders are spread", wire, lambda: are_spread(cluster))
        terms = cluster.terms()
        slow(cluster.nodes, ms)
        publish_for(15, wire, lambda: None)
        assert cluster.terms() == terms, "equally slow disks cost a leader"
        killed, wire = lose_a_leader(cluster)
        # One of the two passes the change on to the leader of the control group.
        for node in cluster.nodes:
            if node is not killed:
                wait_until(f"node {node.number} makes a product", lambda: node.send(
                    "PUT", f"/v1/products/p{node.number}", {"auth": ["hmac"]})[0] in (200, 201), PATIENCE_S)
        slow(cluster.nodes, 0)
        cluster.heal(PATIENCE_S)
        lose_a_leader(cluster)


def test_all_disks_turn_slow():
    goes_on_with(700)


def test_all_disks_turn_very_slow():
    goes_on_with(2000)


def test_all_disks_are_slow_from_the_start():
    with running(700) as cluster:
        for node in cluster.nodes:
            served(node)


def test_a_leader_whose_disk_alone_is_slow_hands_over():
    with running() as cluster:
        wire = served(cluster.node(1))
        publish_until("leaders are spread", wire, lambda: are_spread(cluster))
        leader = cluster.leader_of(1)

        def leads():
            return leader.number in cluster.leaders().values()

        def stays_a_follower():
            assert not leads(), "the slow node got a set back"

        slow([leader], 400)
        publish_until("it hands over", wire, lambda: not leads())
        publish_for(10, wire, stays_a_follower)
        publish_until("an alarm names it", wire, lambda: f"fsync_slow/n{leader.number}" in [
            alarm["id"] for alarm in leader.get("/v1/alarms")[1].get("alarms", [])])
        slow([leader], 0)
        publish_until("it gets a set back", wire, leads)


def test_a_set_can_be_handed_over_on_slow_disks():
    with running() as cluster:
        wire = served(cluster.node(1))
        publish_until("leaders are spread", wire, lambda: are_spread(cluster))
        slow(cluster.nodes, 700)
        publish(wire)
        heir = cluster.leader_of(2)
        for number, topic in enumerate(TOPICS, 1):
            wire.publish(topic, "x", number)
        assert heir.post("/v1/cluster/transfer", {"set": 1, "node": heir.number})[0] == 200
        wait_until("it leads", lambda: cluster.leaders().get(1) == heir.number, PATIENCE_S)
        served(heir)


def test_a_fleet_connects_on_slow_disks():
    """Each device tries twice. With windows for quick disks, most of them are closed twice before their turn."""
    with running() as cluster:
        slow(cluster.nodes, 700)
        host, port = cluster.node(1).address
        publish(served(cluster.node(1)))
        subprocess.run([PROGRAM, "bench", "conn", "--host", host, "--port", str(port), "--connections", "3000",
                        "--at-once", "--retries", "1", "--hold", "0.1", "--quiet"], check=True, timeout=PATIENCE_S)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
