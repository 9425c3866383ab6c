"""Three nodes with default settings fill small file systems with each kind of backlog. Small disks take root.

Usage: pool_cluster_test.py PROGRAM TEST
"""
import contextlib
import json
import os
import pathlib
import shutil
import sys
import tempfile

from hub import wait_until
from local_cluster import LocalCluster
from pool_clients import Publisher, Reader, leave_session
from ports import reserved_port
from rig.small_disk import SmallDisk
from runner import chosen_tests, run_tests, skip

MIB = 1 << 20
DISK_MIB = 2400
LOG_AND_RESERVE = 1280 * MIB
SIZE = 200_000
LIMIT_S = 600
KINDS = ("inboxes", "queues", "outboxes", "streams")
RULES = [{"sink": "down", "url": f"http://127.0.0.1:{reserved_port()}/"},
         {"id": "out", "sql": "SELECT VALUE raw_payload() FROM 'outboxes'", "actions": [{"http": {"sink": "down"}}]},
         {"id": "work", "sql": "SELECT VALUE raw_payload() FROM 'queues'", "actions": [{"queue": {"name": "work"}}]},
         {"stream": "kept", "captures": ["streams"], "retention_ms": 86_400_000}]


@contextlib.contextmanager
def small_cluster():
    with tempfile.TemporaryDirectory() as top, contextlib.ExitStack() as stack:
        (rules := pathlib.Path(top) / "rules").mkdir()
        (rules / "rules.json").write_text(json.dumps(RULES))
        cluster = LocalCluster.fresh(sys.argv[1], sets=3, rules_dir=rules, lanes=False)
        for node in cluster.nodes:
            stack.callback(SmallDisk(node.folder / "data", DISK_MIB).umount)
        with cluster:
            leave_session(cluster.node(1).address, "abandoned", "inboxes")
            yield cluster
            for node in cluster.nodes:
                node.stop()
            stack.close()


def losers(cluster):
    return {row["whose"] for row in cluster.node(1).read("/v1/losses")["losses"]}


def has_alarm(cluster, kind):
    return any(alarm["kind"] == kind for alarm in cluster.node(1).read("/v1/alarms")["alarms"])


def fills_the_room_alone(kind):
    with small_cluster() as cluster:
        room = shutil.disk_usage(cluster.node(1).folder / "data").total - LOG_AND_RESERVE
        with Publisher(cluster.addresses(), kind, SIZE) as publisher:
            wait_until("70 % of the room is used, or something is refused",
                       lambda: publisher.accepted_bytes() >= 0.7 * room or publisher.refused, LIMIT_S)
            used, lost = publisher.accepted_bytes() / room, losers(cluster)
            assert used >= 0.7 and not lost, (used, lost)
            wait_until("the backlog is full", lambda: publisher.refused or losers(cluster), LIMIT_S, 0.2)
            print(f"{kind} have taken {publisher.accepted_bytes() / room:.0%} of {room // MIB} MiB")
        wait_until("the alarm", lambda: has_alarm(cluster, "backlog_room"), LIMIT_S, 0.5)
        assert not any(node.health()["disk_low"] for node in cluster.nodes)


def test_inboxes():
    fills_the_room_alone("inboxes")


def test_queues():
    fills_the_room_alone("queues")


def test_outboxes():
    fills_the_room_alone("outboxes")


def test_streams():
    fills_the_room_alone("streams")


def is_ready(node):
    with contextlib.suppress(OSError):
        return node.get("/readyz?strict=true")[0] == 200


def test_a_rolling_reboot_with_all_kinds_at_the_limit():
    """While each node is away, the others log more than they keep for it, so it needs a snapshot."""
    with small_cluster() as cluster, contextlib.ExitStack() as load:
        addresses = cluster.addresses()
        for name in "live", "later", "churn":
            leave_session(addresses[0], f"app-{name}", name)
        floods = [load.enter_context(Publisher(addresses, kind, SIZE)) for kind in KINDS]
        wait_until("every kind is at its limit",
                   lambda: all(one.refused or one.topic == "inboxes" and losers(cluster) for one in floods),
                   LIMIT_S, 0.5)
        for flood in floods:
            flood.pause_s = 0.5
        live = load.enter_context(Publisher(addresses, "live", 1000, pause_s=0.02))
        later = load.enter_context(Publisher(addresses, "later", 100, window=1, pause_s=0.05))
        churn = load.enter_context(Publisher(addresses, "churn", SIZE, window=2, pause_s=0.2))
        readers = [load.enter_context(Reader(addresses, name)) for name in ("app-live", "app-churn")]
        for node in cluster.nodes:
            node.stop()
            churn.pause_s, enough = 0, churn.accepted_bytes() + 1100 * MIB
            wait_until("the log has moved on", lambda: churn.accepted_bytes() > enough, LIMIT_S)
            churn.pause_s = 0.2
            node.start(cluster.program)
            wait_until(f"node {node.number} is ready", lambda: is_ready(node), LIMIT_S, 0.5)
        before = len(live.accepted)
        wait_until("the app's messages are accepted", lambda: len(live.accepted) > before + 100, LIMIT_S)
        wait_until("the cluster is healthy", lambda: cluster.node(1).read("/v1/cluster")["healthy"], LIMIT_S, 0.5)
        for publisher in live, later, churn:
            publisher.running = False
            publisher.join()
        readers.append(load.enter_context(Reader(addresses, "app-later")))
        for reader, publisher in zip(readers, (live, churn, later)):
            wait_until(f"{reader.client_id} has all", lambda: reader.got >= publisher.accepted, LIMIT_S)
        print({one.topic: (one.accepted_bytes() // MIB, one.refused) for one in (*floods, live, later, churn)})
        assert losers(cluster) <= {"abandoned"}
        assert all(is_ready(node) and not node.health()["disk_low"] for node in cluster.nodes)


if __name__ == "__main__":
    if os.geteuid() != 0:
        skip("only root may mount a small disk")
    run_tests(chosen_tests(sys.modules[__name__]))
