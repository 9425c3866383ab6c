"""A large stream on three nodes: stream_space_test.py PROGRAM MEGABYTES. The log keeps a quarter of it, or 1 GiB."""
import concurrent.futures
import sys
import tempfile
import threading

from hub import wait_until
from rig import kafka, stream_fill
from rig.cluster import Cluster, own_hosts
from rig.process import output_of
from runner import run_tests
from stream_api import await_level, create, done

PROGRAM, BYTES = sys.argv[1], int(sys.argv[2]) * 10**6
PARTITIONS = 16


def fill(node, size):
    return stream_fill.fill((node.host, kafka.PORT), "large", PARTITIONS, size)


def segments(node):
    return list((node.folder / "data/store").glob("*.batches"))


def its_set(node):
    return next(iter((node.health() or {}).get("sets", [])), {})


def compacted(node):
    return next(value for name, value in node.metrics().items() if "compacted_index" in name and 'set="1"' in name)


def return_under_load(away, leader):
    """Returns how many records were produced meanwhile."""
    back = threading.Event()

    def produce():
        records = 0
        while not back.wait(0.2):
            records += fill(leader, 1)
        return records
    wanted = its_set(leader)["applied_index"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        produced = pool.submit(produce)
        try:
            away.start(PROGRAM)
            wait_until("the snapshot", lambda: its_set(away).get("applied_index", 0) > wanted, 600, 0.2)
        finally:
            back.set()
    return produced.result()


def assert_whole(node, records):
    ends = [0] * PARTITIONS
    access = kafka.Access([(node.host, kafka.PORT)])
    for line in output_of(*access.kcat("-Xcheck.crcs=true", "-Ceq", "-t", "large", "-f", "%p %o %S\n")).splitlines():
        partition, offset, size = map(int, line.split())
        assert (offset, size) == (ends[partition], stream_fill.RECORD_BYTES), line
        ends[partition] += 1
    assert ends == [records // PARTITIONS] * PARTITIONS, (ends, records)


def test_a_replica_that_was_away_serves_it_and_the_space_comes_back():
    settings = {"wal": {"segment_bytes": 16 << 20, "bytes_max": min(BYTES // 4, 1 << 30)},
                "store": {"flush_interval_s": 2}}
    with (tempfile.TemporaryDirectory() as folder,
          Cluster.make(folder, 3, 1, PROGRAM, overrides=settings, hosts=own_hosts()) as cluster):
        kafka.add_listener(cluster, secure=False)
        cluster.heal()
        leader = cluster.leader_of(1)
        away, other = (node for node in cluster.nodes if node is not leader)
        await_level(leader)
        create(leader, "large", partitions=PARTITIONS, retention_bytes=None)
        away.kill()
        records = fill(leader, 1)
        missed = its_set(leader)["commit_index"]
        records += fill(leader, BYTES)
        wait_until("a log that has forgotten", lambda: min(map(compacted, (leader, other))) > missed, 120, 0.2)
        records += return_under_load(away, leader)

        # Of the two that run in the end, only `away` has the last records, so it must lead.
        other.kill()
        records += fill(leader, 1)
        leader.kill()
        away.kill()
        away.start(PROGRAM)
        other.start(PROGRAM)
        cluster.wait_serving([away.number, other.number], 120)
        assert_whole(other, records)

        cluster.heal(120)
        assert all(map(segments, cluster.nodes))
        done(away.send("DELETE", "/v1/streams/large", b""))
        wait_until("the space", lambda: not any(map(segments, cluster.nodes)), 300, 0.2)


if __name__ == "__main__":
    run_tests([test_a_replica_that_was_away_serves_it_and_the_space_comes_back])
