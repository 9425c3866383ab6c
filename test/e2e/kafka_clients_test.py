"""One of Kafka's clients produces, and consumes in a group, against three nodes while their leaders are killed.

Usage: kafka_clients_test.py PATH_OF_CAUSEWAY CLIENT
"""
import collections
import contextlib
import functools
import signal
import sys
import threading
import time

import stream_api
from kafka_clients import PATIENCE_S, await_with, install_or_skip, kafka, relay_of, start_relay, three_nodes

COMPRESSIONS = ("gzip", "snappy", "lz4", "zstd")
# By default, the others send a batch again without a sequence number, and any broker stores it twice.
IDEMPOTENT = ("java", "franz-go", "kafka-python")
KEYS, PARTITIONS = 24, 6


class Feeder(threading.Thread):
    """Gives a producer the values MODE-0, MODE-1 and so on, during its block."""

    def __init__(self, producer, mode):
        super().__init__(daemon=True)
        self.producer, self.mode, self.sent, self.over = producer, mode, [], threading.Event()

    def run(self):
        while not self.over.wait(0.025):
            self.sent.append(f"{self.mode}-{len(self.sent)}")
            self.producer.process.stdin.write(f"key{len(self.sent) % KEYS} {self.sent[-1]}\n".encode())

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.join(PATIENCE_S)


def places(relays, word):
    return {(int(partition), int(offset), value) for one in relays for partition, offset, value in one.lines(word)}


def group_of(node):
    return node.get("/v1/consumer-groups/plant")[1]


def kill_during_rebalance(cluster, number, consumers, join):
    """A member that stands still keeps the rebalance open until the leader of the set is gone."""
    victim = cluster.leader_of(number)
    witness = next(node for node in cluster.nodes if node is not victim)

    def stable():
        group = group_of(witness)
        return group.get("state") == "Stable" and len(group["members"]) == len(consumers) and group["generation"]

    def rebalances():
        group = group_of(witness)
        return "state" in group and (group["state"], group["generation"]) != ("Stable", generation)

    def all_ends():
        offsets = witness.get("/v1/streams/plant")[1].get("offsets", [])
        return len(offsets) == PARTITIONS and {(one["partition"], one["end"]) for one in offsets if one["end"]}

    generation = await_with(consumers, "a stable group", stable)
    consumers[0].process.send_signal(signal.SIGSTOP)
    consumers.append(join())
    await_with(consumers, "a rebalance", rebalances)
    victim.kill()
    killed_at = time.monotonic()
    consumers[0].process.send_signal(signal.SIGCONT)
    await_with(consumers, "a stable group on two nodes", stable)
    ends = await_with(consumers, "a leader for each partition", all_ends)
    await_with(consumers, "new records on two nodes", lambda: ends <= {one[:2] for one in places(consumers, "got")})
    print(f"set {number}: all goes on without node {victim.number} after {time.monotonic() - killed_at:.1f} s")
    cluster.heal(PATIENCE_S)


def judge_producer(feeder, records, stored, client):
    failed = {value for value, *_ in feeder.producer.lines("failed")}
    acked = places([feeder.producer], "acked")
    own = [record for record in records if record["value"].startswith(feeder.mode)]
    values = {record["value"] for record in own}
    print(f"{client}, {feeder.mode}: {len(feeder.sent)} sent, {len(failed)} given up, {len(own) - len(values)} twice")
    assert acked <= stored, f"acknowledged, but not at that offset: {sorted(acked - stored)[:10]}"
    assert client == "kcat" or len(acked) + len(failed) == len(feeder.sent)
    assert set(feeder.sent) - failed <= values <= set(feeder.sent)
    if client in IDEMPOTENT or feeder.mode == "idempotent":
        assert not failed, feeder.producer.lines("failed")[:3]
        order = [(record["partition"], int(record["value"].split("-")[1])) for record in own]
        assert order == sorted(order) and len(own) == len(values), "a record is out of order or stored twice"


def survive_leaders(cluster, client, relay):
    node = cluster.nodes[0]
    stream_api.create(node, "plant", partitions=PARTITIONS)
    with contextlib.ExitStack() as running:
        def join():
            return running.enter_context(relay("consume", "plant"))
        consumers = [join()]
        with contextlib.ExitStack() as feeding:
            feeders = [feeding.enter_context(Feeder(running.enter_context(relay("produce", "plant", mode)), mode))
                       for mode in ["default"] + ["idempotent"] * (client == "confluent-kafka")]
            await_with(consumers, "the first records", lambda: len(places(consumers, "got")) > 2 * KEYS)
            for number in range(1, cluster.sets + 1):  # one of them is the group's
                kill_during_rebalance(cluster, number, consumers, join)
        assert all(feeder.producer.finish() == 0 for feeder in feeders)
        records = stream_api.read_all(node, "plant")
        stored = {(record["partition"], record["offset"], record["value"]) for record in records}
        ends = collections.Counter(record["partition"] for record in records)
        assert [place[:2] for place in sorted(stored)] == [(one, n) for one in sorted(ends) for n in range(ends[one])]
        for feeder in feeders:
            judge_producer(feeder, records, stored, client)
        await_with(consumers, "every record", lambda: places(consumers, "got") >= stored)
        assert places(consumers, "got") == stored, "a consumer saw a record that was taken back"
        await_with(consumers, "the last commits", lambda: ends == collections.Counter(
            {one["partition"]: one["offset"] for one in group_of(node).get("offsets", [])}))


def compress(node, client, relay):
    stream_api.create(node, "packed", partitions=1)
    sent = []
    for codec in COMPRESSIONS[:1] if client == "kafkajs" else COMPRESSIONS:  # it needs plugins for the others
        values = [f"{codec}-{n}-" + "abc" * 2000 for n in range(20)]
        before = node.read("/v1/streams/packed")["counts"]["bytes"]
        with relay("produce", "packed", codec) as producer:
            for value in values:
                producer.process.stdin.write(f"key {value}\n".encode())
            assert producer.finish() == 0
        grown = node.read("/v1/streams/packed")["counts"]["bytes"] - before
        assert 0 < grown < sum(map(len, values)) / 4, f"{codec}: {grown} bytes are stored"
        sent += values
    assert [record["value"] for record in stream_api.read_all(node, "packed")] == sent
    with relay("consume", "packed") as consumer:
        await_with([consumer], "the compressed records", lambda: len(places([consumer], "got")) >= len(sent))
        assert places([consumer], "got") == {(0, offset, value) for offset, value in enumerate(sent)}


def main(program, client):
    install_or_skip(relay_of, client)
    with three_nodes(program) as cluster:
        relay = functools.partial(start_relay, cluster.folder, kafka.access_to(cluster), client)
        compress(cluster.nodes[0], client, relay)
        if client in ("java", "confluent-kafka"):
            with relay("produce", "packed", "transactional") as producer:
                assert producer.finish() != 0
                assert "transactionalidauthorization" in producer.log().lower().replace("_", "")
        survive_leaders(cluster, client, relay)


if __name__ == "__main__":
    main(*sys.argv[1:])
