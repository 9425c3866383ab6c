"""Much at once, on whole hubs: more than the disk takes, an app that is away, and the log's space afterwards.

Usage: volume_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import subprocess
import sys

from hub import Hub, wait_until
from local_cluster import LocalCluster
from raw_client import PUBACK
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM = sys.argv[1]
# wal.bytes_max is far away, so it is not what makes the log forget.
SMALL_FILES = {"wal": {"segment_bytes": 8 << 20}, "store": {"flush_interval_s": 1, "disk_reserve_bytes": 1 << 20}}


def publish(wire, topic, payloads):
    for number, payload in enumerate(payloads, 1):
        wire.publish(topic, payload, number)
    for _ in payloads:
        answer = wire.expect(PUBACK)
        assert answer[2:3] < b"\x80", answer


def write_five_segments(node):
    wire = Wire(node, "writer", clean=True).accepted()
    for _ in range(200):
        publish(wire, "feed", ["x" * 200_000])
    wire.close()


def segments(node):
    return sorted(int(path.stem.removeprefix("wal-"), 16) for path in (node.folder / "data/wal").glob("wal-*.log"))


def wait_for_a_short_log(node):
    wait_until("all was in the log", lambda: segments(node)[-1] >= 5, 60)
    wait_until("three files are left of the log", lambda: len(segments(node)) <= 3, 60)


def test_more_than_the_disk_takes_is_no_full_disk():
    rules = [{"id": "r", "sql": "SELECT VALUE payload FROM 'feed/#'", "actions": [{"queue": {"name": "q"}}]}]
    with Hub(PROGRAM, rules, config={"wal": {}}) as hub:
        done = subprocess.run([PROGRAM, "bench", "pub", "--port", str(hub.tcp), "--connections", "4", "--qos", "1",
                               "--inflight", "500", "--text", "x" * 4000, "--topic", "feed/%i", "--warmup", "0",
                               "--duration", "2", "--drain", "60"], capture_output=True, text=True, timeout=120)
        assert hub.metrics()["causeway_core_refused_disk_total"] == 0
        assert done.returncode == 0, done.stdout


def test_an_app_that_is_away_misses_nothing():
    with Hub(PROGRAM) as hub:
        Wire(hub, "app").accepted().subscribe("feed", 1).close()
        device = Wire(hub, "device").accepted()
        for first in range(0, 3000, 30):
            publish(device, "feed", [str(number) for number in range(first, first + 30)])
        app = Wire(hub, "app").accepted()
        for number in range(3000):
            payload, packet_id, _, _ = app.message()
            assert payload == str(number), (payload, number)
            app.send(PUBACK, packet_id)


def test_a_node_alone_gives_its_log_back():
    with Hub(PROGRAM, config=SMALL_FILES) as hub:
        write_five_segments(hub)
        assert hub.stop()[0] == 0
        wait_for_a_short_log(hub.start())


def test_a_cluster_keeps_its_log_until_every_replica_has_it():
    with LocalCluster.fresh(PROGRAM, sets=1, overrides=SMALL_FILES) as cluster:
        cluster.node(3).stop()
        wait_until("another node leads", lambda: cluster.leaders().get(1) in (1, 2))
        cluster.wait_serving([1, 2])
        before = cluster.leader_of(1).metrics()['causeway_core_commit_index{set="1"}']
        write_five_segments(cluster.node(1))
        for node in cluster.nodes[:2]:
            assert node.metrics()['causeway_core_compacted_index{set="1"}'] <= before
        cluster.heal()
        for node in cluster.nodes:
            wait_for_a_short_log(node)  # node 3, too, has had all in its log: it needed no snapshot


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
