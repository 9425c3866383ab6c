"""What producers, apps and compaction may do to a stream, and where captured records go.

Usage: stream_safety_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import gzip
import pathlib
import shutil
import sys
import tempfile

import backups
from client import Client
from hub import Hub, wait_until
from kafka_wire import Wire, at, batch, only, request
from local_cluster import LocalCluster
from rig import kafka
from runner import chosen_tests, run_tests
from stream_api import append, await_level, create, done, read_all, reset

PROGRAM = sys.argv[1]
CORRUPT, UNKNOWN_TOPIC, POLICY_VIOLATION, OUT_OF_ORDER, UNKNOWN_PRODUCER = 2, 3, 44, 45, 59


def new_hub():
    hub = Hub(PROGRAM)
    kafka.add_listener(hub, secure=False)
    return hub


@contextlib.contextmanager
def serving(hub=None):
    with hub or new_hub() as hub:
        await_level(hub)
        yield hub, Wire(kafka.access_to(hub))


def restored(folder, *words):
    hub = new_hub()
    backups.restore(folder, hub, *words)
    return serving(hub)


def test_a_leap_comes_with_the_next_record_and_is_never_the_same():
    with tempfile.TemporaryDirectory() as folder:
        backup = pathlib.Path(folder) / "backup"
        with serving() as (hub, wire):
            create(hub, "plant", partitions=1)
            append(hub, "plant", ["kept"] * 10)
            reset(hub, "readers", "plant", to="end")
            backups.create(hub, backup)
            given = append(hub, "plant", ["lost"] * 5)[-1]["offset"]
        for _ in range(2):
            with restored(backup) as (hub, wire):
                assert wire.offset("plant", -1)["offset"] == 10
                for offset in 10, given + 1:
                    fetched = wire.fetch("plant", offset)
                    assert (fetched["error"], fetched["records"] or None) == (0, None), fetched
                announced = hub.read("/v1/streams/plant")["offsets"][0]["next"]
                first, last = append(hub, "plant", ["new", "new"])
                assert given < first["offset"] == announced < 10**10
                assert hub.read("/v1/consumer-groups/readers")["lag"] == 2
                given = last["offset"]
        with restored(backup, "--offset-leap", "100") as (hub, wire):
            assert append(hub, "plant", ["new"])[0]["offset"] == 110


def test_no_two_restores_give_a_producer_the_same_id():
    def new_ids():
        return [wire.ask("InitProducerId", 1)["producer"] for _ in range(20)]
    with tempfile.TemporaryDirectory() as folder:
        backup = pathlib.Path(folder) / "backup"
        with serving() as (hub, wire):
            given = new_ids()
            backups.create(hub, backup)
            given += new_ids()
        for _ in range(2):
            with restored(backup) as (hub, wire):
                given += new_ids()
        assert len(set(given)) == len(given) and min(given) >= 0, given


def test_nodes_that_are_restored_one_after_the_other_give_the_same_offsets():
    with LocalCluster.fresh(PROGRAM, 3, 1) as cluster:
        first = cluster.node(1)
        await_level(first)
        create(first, "plant", partitions=1)
        append(first, "plant", ["kept"])
        backups.create(first, cluster.folder / "backup")
        cluster.down()
        for node in cluster.nodes:
            shutil.rmtree(node.folder / "data")
            backups.restore(cluster.folder / "backup", node)
        cluster.heal()
        await_level(first)
        given = append(first, "plant", ["new"])[0]["offset"]
        for node in cluster.nodes:
            wait_until("it leads", lambda: backups.run("cluster", "transfer", 1, f"n{node.number}", "--api", first.api,
                                                       code=None).returncode == 0, 60)
            assert [one["offset"] for one in read_all(node, "plant")] == [0, given]

        cluster.down()
        for node, words in zip(cluster.nodes, (["--offset-leap", 100], [], [])):
            shutil.rmtree(node.folder / "data")
            backups.restore(cluster.folder / "backup", node, *words)
            node.start(PROGRAM)
        wait_until("they refuse each other", lambda: "offset-leap=100, and this" in cluster.node(2).log_text(), 60)


def test_a_running_producer_goes_on():
    def send(stream, sequence):
        return wire.produce(stream, batch(b"v", stamp=(producer, 0, sequence)))["error"]
    with tempfile.TemporaryDirectory() as folder:
        backup = pathlib.Path(folder) / "backup"
        with serving() as (hub, wire):
            producer = wire.ask("InitProducerId", 1)["producer"]
            create(hub, "plant", partitions=1)
            assert send("plant", 0) == 0
            done(hub.send("DELETE", "/v1/streams/plant", b""))
            assert send("plant", 1) == UNKNOWN_TOPIC
            create(hub, "plant", partitions=1)
            # A batch that was under way behind the refused one must not take its place.
            assert wait_until("the stream", lambda: {send("plant", 2)} - {UNKNOWN_TOPIC}) == {UNKNOWN_PRODUCER}
            assert [send("plant", sequence) for sequence in (1, 2, 4, 3)] == [0, 0, OUT_OF_ORDER, 0]
            backups.create(hub, backup)
            assert send("plant", 4) == 0
        with restored(backup) as (hub, wire):
            assert [send("plant", sequence) for sequence in (3, 5, 5, 7, 6)] == [0, 0, 0, OUT_OF_ORDER, 0]
            assert len(read_all(hub, "plant")) == 5
        with restored(backup) as (hub, wire):
            # A repeat, with a batch behind it that is refused.
            both = [batch(b"v", stamp=(producer, 0, 3)), batch(b"v", stamp=(producer, 0, 4), crc=1)]
            asked = b"".join(request("Produce", 8, n, topics=at("plant", records=both[n])) for n in (0, 1))
            assert [only(wire.response("Produce", 8, n, asked * (1 - n)))["error"] for n in (0, 1)] == [0, CORRUPT]
            assert [send("plant", sequence) for sequence in (5, 4, 5)] == [OUT_OF_ORDER, 0, 0]


def test_a_partition_that_is_above_its_rate_loses_nothing():
    big = batch(*[None] * 200_000, attributes=1, squeeze=gzip.compress)
    with serving() as (hub, wire):
        create(hub, "plant", partitions=1, max_batch_bytes=4 << 20)
        asked = b"".join(request("Produce", 8, n, topics=at("plant", records=big)) for n in range(60))
        errors = [only(wire.response("Produce", 8, n, asked if n == 0 else b""))["error"] for n in range(60)]
        assert set(errors) <= {0, 5, 6} and wire.offset("plant", -1)["offset"] == 200_000 * errors.count(0), errors
        wait_until("it goes on", lambda: wire.produce("plant", big)["error"] == 0)


def test_an_app_cannot_delete_what_captures():
    with serving() as (hub, wire):
        create(hub, "plant", captures=["plant/#"])
        create(hub, "own")
        assert [one["error"] for one in wire.ask("DeleteTopics", 3, topics=["plant"])["topics"]] == [POLICY_VIOLATION]
        token = done(hub.post("/v1/tokens", {"role": "app", "read_streams": ["*"], "write_streams": ["*"]}))["token"]
        operator, hub.token = hub.token, lambda: token
        assert [hub.send("DELETE", f"/v1/streams/{name}", b"")[0] for name in ("plant", "own")] == [403, 200]
        hub.token = operator
        assert hub.read("/v1/streams/plant")["captures"] == ["plant/#"]
        done(hub.send("DELETE", "/v1/streams/plant", b""))


def test_a_fleet_under_one_prefix_is_spread():
    def partitions(stream):
        wait_until("the records", lambda: len(read_all(hub, stream)) == 80)
        places = {(one["key"], one["partition"]) for one in read_all(hub, stream)}
        assert len(places) == 40, "a device has changed its partition"
        return len({partition for _, partition in places})
    with serving() as (hub, _):
        made = {"new": {}, "compacted": {"compact": True, "compaction_lag_ms": 3_600_000},
                "old": {"partition_by": "prefix"}}
        for name, settings in made.items():
            create(hub, name, captures=["application/#"], **settings)
        assert create(hub, "old", captures=["application/#"])["partition_by"] == "prefix", "only a request changes it"
        for n in range(40):
            device = Client(f"device-{n}").connect(hub)
            for _ in range(2):
                device.publish(f"application/17/device/{n}/up", "x")
            device.disconnect()
        assert [(hub.read(f"/v1/streams/{name}")["partition_by"], partitions(name)) for name in made] == [
            ("publisher", 4), ("topic", 4), ("prefix", 1)]
        assert hub.send("PATCH", "/v1/streams/old", {"partition_by": "device"})[0] == 400


def test_tombstones_delete_captured_keys_and_the_last_record_stays():
    with serving() as (hub, wire):
        assert wire.create("state", {"cleanup.policy": "compact", "max.compaction.lag.ms": "10000"}) == 0
        done(hub.send("PATCH", "/v1/streams/state", {"captures": ["plant/#"], "tombstone_retention_ms": 0}))
        device, keys = Client("gateway").connect(hub), [f"plant/{n}/up" for n in range(40)]
        for key in keys:
            device.publish(key, "x")
        wait_until("the records", lambda: len(read_all(hub, "state")) == 40)
        append(hub, "state", [{"key": key, "value": None} for key in keys])
        wait_until("compaction", lambda: len(read_all(hub, "state")) <= 4, 120, 0.5)
        assert [(one["offset"] + 1, one["value"]) for one in read_all(hub, "state")] == [
            (one["end"], None) for one in hub.read("/v1/streams/state")["offsets"]]


def test_the_longest_lag_of_compaction_holds():
    def values():
        return {one["value"] for one in read_all(hub, "people") if one["key"] == "ann"}
    with serving() as (hub, wire):
        assert wire.create("people", {"cleanup.policy": "compact", "max.compaction.lag.ms": "10000"}, partitions=1) == 0
        append(hub, "people", [{"key": str(n), "value": "x" * 100} for n in [0, *range(500)]]
               + [{"key": "ann", "value": "personal"}])
        wait_until("the first pass", lambda: hub.read("/v1/streams/people")["counts"]["compacted"], 60, 0.5)
        append(hub, "people", [{"key": "ann", "value": None}])
        wait_until("her data is gone, though little is new", lambda: values() == {None}, 60, 0.5)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
