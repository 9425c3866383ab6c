"""Programs that process streams go on after the hub has gone back to an earlier state, and miss no later record.

Usage: stream_recovery_test.py PATH_OF_CAUSEWAY kafka_streams|quix|kafka_go|spark restore|promotion [SCENE...]
       stream_recovery_test.py PATH_OF_CAUSEWAY sarama

The scenes:
  level       The consumer has stopped at the end of what is kept.
  ahead       It has read records that are then lost, and has stopped. What is kept is a day old.
  running     The same, but it does not stop.
  small_leap  As level, with `--offset-leap`. It is played only if it is named.

Spark needs its operator, and its `come_back` is the step that the manual gives.
"""
import collections
import contextlib
import pathlib
import shutil
import sys
import time

import backups
import stream_api
from campus_test import two_campuses
from kafka_clients import (PATIENCE_S, Running, await_with, install_or_skip, java, kafka, quix, relay_of, spark,
                           start_relay, three_nodes)
from released.deployment import ASAN_WITH_FAKETIME
from runner import skip

PROGRAM = sys.argv[1]
PARTITIONS = 3
EACH_WRITE = 5  # records for each partition
GOES_ON_S = 60


def a_day_later():
    """The environment of a program whose clock says so."""
    library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
    if not library:
        skip("libfaketime is not installed")
    return {"LD_PRELOAD": str(library), "FAKETIME": "+1d", "NO_FAKE_STAT": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1",
            "FAKETIME_FORCE_MONOTONIC_FIX": "0", "ASAN_OPTIONS": ASAN_WITH_FAKETIME}


def with_environment(environment):
    return ["env", *(f"{name}={value}" for name, value in environment.items())]


class Restore:
    """`node` serves. keep() copies the state, and go_back() loses all that came later."""

    def __init__(self, stack):
        self.cluster = stack.enter_context(three_nodes(PROGRAM, secure=False))
        self.folder, self.node, self.access = self.cluster.folder, self.cluster.node(1), kafka.access_to(self.cluster)

    def keep(self):
        backups.create(self.node, self.folder / "backup")

    def go_back(self, environment, *words):
        for node in self.cluster.nodes:
            node.kill()
        for node in self.cluster.nodes:
            shutil.rmtree(node.folder / "data")
            backups.restore(self.folder / "backup", node, *words, environment=environment)
            node.prefix = with_environment(environment)
        self.cluster.heal(PATIENCE_S)


class Promotion:
    """The same with a second campus. Clients are given the addresses of both."""

    def __init__(self, stack):
        self.both = both = stack.enter_context(two_campuses())
        for side in both.sides:
            kafka.add_listener(side, secure=False)
        both.start().do(both.west, "follow")
        self.folder, self.node = both.folder, both.east.node(1)
        self.access = kafka.Access([kafka.access_to(side).addresses[0] for side in both.sides])

    def keep(self):
        self.both.await_copy(self.both.west)
        self.both.west.node(1).kill()

    def go_back(self, environment):
        self.node.kill()
        self.node = self.both.west.node(1)
        self.node.prefix = with_environment(environment)
        self.node.start(PROGRAM)
        self.both.do(self.both.west, "promote", "--other-is-down")
        self.both.west.wait_serving(limit_s=PATIENCE_S)


class Consumer:
    """A program that reads the stream "lines", in all its runs. Each record is one word."""
    group = "lines"

    def __init__(self, site, stack):
        self.site, self.stack, self.runs, self.due = site, stack, [], None
        self.state, self.written = site.folder / "state", collections.Counter()
        stream_api.await_level(site.node)
        stream_api.create(site.node, "lines", partitions=PARTITIONS)

    def write(self, name, partitions=range(PARTITIONS)):
        words = {f"{name}-{partition}-{n}": partition for partition in partitions for n in range(EACH_WRITE)}
        stream_api.append(self.site.node, "lines", [{"key": word, "value": word, "partition": partition}
                                                    for word, partition in words.items()])
        self.written.update(list(words))

    def start(self, *words):
        self.runs.append(self.stack.enter_context(self.launch(*words)))

    def stop(self):
        self.runs[-1].process.terminate()
        self.runs[-1].process.wait(PATIENCE_S)

    def counts(self):
        places = {tuple(line) for run in self.runs for line in run.lines("got")}
        return collections.Counter(word for _, _, word in places)

    def has_committed(self):
        group = self.site.node.get(f"/v1/consumer-groups/{self.group}")[1]
        return sum(one["stream"] == "lines" for one in group.get("offsets", [])) == PARTITIONS and group["lag"] == 0

    def await_all(self):
        await_with(self.runs[-1:], "every word", lambda: self.counts() >= self.written)

    def settle(self):
        self.await_all()
        await_with(self.runs[-1:], "its commit", self.has_committed)

    def await_death(self, words):
        """The minute in which it must go on then begins with its operator's step."""
        assert self.runs[-1].process.wait(PATIENCE_S) != 0 and words in self.runs[-1].log()
        self.due = time.monotonic() + GOES_ON_S

    def come_back(self, scene):
        """The hub serves again, and only the first partition has a new record."""
        if scene != "running":
            self.start()

    def check_afterwards(self, scene):
        """What it had committed when the state was kept comes once. A rebalance may repeat later records."""
        got = [tuple(line) for run in self.runs for line in run.lines("got") if int(line[1]) < EACH_WRITE]
        assert len(got) == len(set(got)), f"{len(got) - len(set(got))} records were read again"


class KafkaGo(Consumer):
    def launch(self):
        return start_relay(self.site.folder, self.site.access, "kafka-go", "consume", "lines")


class KafkaStreams(Consumer):
    def launch(self):
        stream_api.create(self.site.node, "counts")
        file = kafka.write_properties(self.site.folder / "lines.properties", self.site.access.java() | {
            "application.id": self.group, "state.dir": self.state, "commit.interval.ms": 500})
        return Running(self.site.folder, [*java("WordCount"), file])

    def counts(self):
        return collections.Counter({one["key"]: int(one["value"])
                                    for one in stream_api.read_all(self.site.node, "counts")})


class Quix(Consumer):
    def launch(self):
        return Running(self.site.folder, [*quix(), self.site.access.bootstrap, self.state])

    def counts(self):
        return collections.Counter({word: int(count) for run in self.runs for word, count in run.lines("count")})


class Spark(Consumer):
    def launch(self, options=("maxOffsetsPerTrigger=10000",)):
        moves = "kafka.metadata.recovery.strategy=rebootstrap"  # Its client, of Kafka 3.9, needs it to change campus.
        return Running(self.site.folder, [*spark(), self.site.access.bootstrap, self.state, moves, *options],
                       SPARK_LOCAL_IP="127.0.0.1")

    def has_committed(self):
        planned, done = ({file.name for file in (self.state / part).glob("[0-9]*")} for part in ("offsets", "commits"))
        return planned == done

    def come_back(self, scene):
        """A bounded trigger counts the offsets of a leap too, so one run without the bound must take all leaps.

        A query that has seen an end fall has that end in its checkpoint, and fails there until it may pass over it.
        """
        if scene == "small_leap":
            return self.start()
        if scene == "running":
            self.await_death("Some data may have been lost")
        self.write("leap")
        self.start(["failOnDataLoss=false"] if scene == "running" else [])

    def check_afterwards(self, scene):
        if scene != "small_leap":
            self.stop()
            self.write("bounded")
            self.start()
            self.await_all()
        super().check_afterwards(scene)


def play(kind, recovery, scene):
    is_ahead = scene in ("ahead", "running")
    with contextlib.ExitStack() as stack:
        site = recovery(stack)
        consumer = kind(site, stack)
        consumer.write("kept")
        consumer.start()
        consumer.settle()
        if not is_ahead:
            consumer.stop()
        site.keep()
        if is_ahead:
            kept = consumer.written.copy()
            consumer.write("lost")
            consumer.settle()
            consumer.written = kept
        if scene == "ahead":
            consumer.stop()

        site.go_back(a_day_later() if is_ahead else {}, *(["--offset-leap", 1000] if scene == "small_leap" else []))
        begun = time.monotonic()
        consumer.due = begun + GOES_ON_S
        stream_api.await_level(site.node)
        consumer.write("early", [0])
        consumer.come_back(scene)
        consumer.await_all()
        consumer.write("late")
        consumer.write("kept")  # These words must now count twice.
        consumer.await_all()
        print(f"{scene}: it has all new records after {time.monotonic() - begun:.1f} s", flush=True)
        assert time.monotonic() < consumer.due
        consumer.settle()
        consumer.check_afterwards(scene)


def sarama():
    """Sarama 1.45 speaks the versions of the Kafka that it is told of, without asking the broker.

    Its idempotent producers run on through a restore, and while their streams are deleted and made again.
    """
    with contextlib.ExitStack() as stack:
        site = Restore(stack)

        def relay(version, role, mode="default"):
            return stack.enter_context(start_relay(site.folder, site.access, "sarama-1.45", role, version, mode,
                                                   KAFKA_VERSION=version))

        def produce(word):
            for version, producer in producers.items():
                producer.process.stdin.write(f"key {word}\n".encode())
                await_with([producer], "an answer",
                           lambda: producer.lines("failed") or word in str(producer.lines("acked")))
                assert not producer.lines("failed"), (version, producer.lines("failed"))

        def stored():
            return [[one["value"] for one in stream_api.read_all(site.node, version)] for version in versions]

        versions = ("2.4.0", "2.8.0", "max")
        for version in versions:
            stream_api.create(site.node, version)
        producers = {version: relay(version, "produce", "idempotent") for version in versions}
        produce("kept")
        site.keep()
        produce("lost")
        for version in versions:
            consumer = relay(version, "consume")
            await_with([consumer], "the records", lambda: consumer.lines("got") == producers[version].lines("acked"))
            admin = relay(version, "groups")
            assert admin.finish() == 0 and [version, "consumer"] in admin.lines("group")

        site.go_back({})
        stream_api.await_level(site.node)
        produce("restored")
        assert stored() == [["kept", "restored"]] * len(versions)
        for version in versions:
            stream_api.done(site.node.send("DELETE", f"/v1/streams/{version}", {}))
            stream_api.create(site.node, version)
        produce("anew")
        assert stored() == [["anew"]] * len(versions)


CONSUMERS = {"kafka_streams": (KafkaStreams, lambda: java("WordCount")), "quix": (Quix, quix), "spark": (Spark, spark),
             "kafka_go": (KafkaGo, lambda: relay_of("kafka-go"))}


def main(client, recovery=None, *scenes):
    if client == "sarama":
        install_or_skip(relay_of, "sarama-1.45")
        return sarama()
    kind, install = CONSUMERS[client]
    install_or_skip(lambda _: install(), None)
    for scene in scenes or ["level", "ahead", "running"]:
        play(kind, {"restore": Restore, "promotion": Promotion}[recovery], scene)


if __name__ == "__main__":
    main(*sys.argv[2:])
