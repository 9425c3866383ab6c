"""One soak: a run of the heavy nemesis with more workloads, and without those that pile something up."""
import argparse
import contextlib
import json
import time
from pathlib import Path
from typing import Collection, Iterator, Mapping, Sequence

from heavy import run as heavy
from rig import kafka
from rig.cluster import Node
from rig.losses import IN_INBOXES, ON_THE_WAY, require_no_eviction
from rig.network_namespaces import Network
from rig.process import wait_until
from rig.report import Json
from shadow_workload import ShadowApps
from soak import mqtt, queues, sqs, streams
from soak.campus import SecondCampus
from soak.coap import CoapPublisher
from soak.database import TABLE, Readings
from soak.https import HttpPublisher, ShadowReporter
from soak.jobs import Jobs
from soak.kafka import KafkaConsumer, KafkaProducer
from soak.listeners import COAP_PORTS, PRODUCT, Listeners
from soak.usage import Usage
from soak.worker import Receiver, Sender, Worker, judge

DEFAULTS = {"heavy": True, "duration": 3600, "nodes": 5, "splits": 4, "rate": 60, "load": 0.1}
SPLITS_SHARE = 0.25  # of the run. Each set takes memory, so the splits are over before the plateau is judged.
SHADOW_PAUSE_S = 0.15
PATIENCE_S = 120
RULES: list[Json] = [
    {"queue": queues.QUEUE}, {"queue": sqs.QUEUE}, streams.DECLARATION,
    {"id": "uplink", "sql": f"SELECT payload AS n FROM '{PRODUCT}/+/+'",
     "actions": [{"queue": {"name": queues.QUEUE, "body": "${n}"}},
                 {"stream": {"name": streams.STREAM, "body": "${n}"}}, {"postgres": {"sink": TABLE}}]}]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--soak", action="store_true",
                        help="the heavy form with every protocol, a database and a second campus; its defaults are "
                        + " ".join(f"--{name} {value}" for name, value in DEFAULTS.items() if name != "heavy"))


class Workloads:
    """The clients that the soak adds, apart from those of MQTT. The hub must serve when they are made."""

    def __init__(self, listeners: Listeners, folder: Path) -> None:
        access = kafka.access_to(listeners.cluster)
        self.devices: list[Sender] = [HttpPublisher(listeners), *(CoapPublisher(listeners, one) for one in COAP_PORTS)]
        self.writers: list[Sender] = [streams.StreamWriter(listeners), KafkaProducer(access)]
        self.sqs_sender, self.reporter = sqs.SqsSender(listeners), ShadowReporter(listeners)
        self.queue_consumer, self.sqs_receiver = queues.QueueConsumer(listeners), sqs.SqsReceiver(listeners)
        self.stream_reader, self.kafka_consumer = streams.StreamReader(listeners), KafkaConsumer(access, folder)
        self.senders: list[Worker] = [*self.devices, *self.writers, self.sqs_sender, self.reporter, Jobs(listeners)]
        self.receivers: list[Receiver] = [self.queue_consumer, self.sqs_receiver, self.stream_reader,
                                          self.kafka_consumer]
        self.all = [*self.receivers, *self.senders]


def acked_by(senders: Sequence[Sender | mqtt.RoamingPublisher]) -> dict[str, Collection[int]]:
    return {one.name: one.acked for one in senders}


class Soak(heavy.Run):
    default_limits = True

    def __init__(self, options: argparse.Namespace, folder: Path, network: Network) -> None:
        super().__init__(options, folder, network)
        self.nodes.spared = self.nodes.all[0]
        # The database and the second campus are in the router's namespace, like the clients.
        host = network.address(0, 1)
        network.attach(["-n", network.router], "lo", host)
        self.listeners = Listeners(self.nodes.cluster)
        self.database, self.campus = Readings(host), SecondCampus(folder, self.nodes.cluster, host)
        self.publishers = mqtt.add_clients(self.devices, self.listeners)
        self.shadows = ShadowApps(self.nodes.all, options.sets, self.devices.history, options.seed, SHADOW_PAUSE_S)
        self.usage = Usage(folder / "usage.csv",
                           {f"n{node.number}": node for node in self.nodes.all} | {"second": self.campus.node})
        self.workers: list[Worker] = []
        self.running = contextlib.ExitStack()

    def perform(self) -> None:
        work = self._start()
        self.began = time.monotonic()
        self.usage.start()
        try:
            self._torment_with_splits(SPLITS_SHARE * self.options.duration)
        finally:
            self.seconds = time.monotonic() - self.began
            self.usage.stop()
        self.bulk.stop()
        self.breaches += self.usage.judge(self.seconds, [self.nodes.all[0], self.campus.node], self.say)
        self.say("the faults are over, and subscribers and apps collect")
        self._finish_senders(work)
        self.breaches += self.shadows.judge()
        self.breaches += self.devices.finish()
        self.collected = True
        self._collect(work)
        self.breaches += self.faults.growth.judge_balance()
        require_no_eviction(self.nodes.all, [*ON_THE_WAY, IN_INBOXES])
        for receiver in work.receivers:
            receiver.stop()
        self.breaches += self.campus.judge(lambda node: self._contents_at(node, work))
        self.say("the second campus has caught up and taken over")
        for node in self.nodes.all:
            self.nodes.stop(node)

    def _start(self) -> Workloads:
        self.running.enter_context(self.campus)
        self.running.enter_context(self.database)
        self.nodes.create()
        self.campus.follow()
        self.listeners.define()
        self.records.define([*RULES, self.database.declaration()])
        wait_until("the stream exists", lambda: self.nodes.all[0].get(f"/v1/streams/{streams.STREAM}")[0] == 200, 60)
        work = Workloads(self.listeners, self.folder)
        self.bulk.measure()
        self.devices.start(sleeper_leaves=False)
        self.shadows.start()
        self.workers = work.all
        for worker in self.workers:
            worker.start()
        self.bulk.start(self.options.load)
        return work

    def _play_with_splits(self, deck: Iterator[str], splits_s: float) -> None:
        """After each fault, notes where the memory of the judged nodes goes. That tells a leak from gaps in a heap."""
        super()._play_with_splits(deck, splits_s)
        with open(self.folder / "memory.jsonl", "a") as file:
            seconds = round(time.monotonic() - self.began)
            for name, node in (("n1", self.nodes.all[0]), ("second", self.campus.node)):
                print(json.dumps({"seconds": seconds, "node": name, **node.get("/v1/memory")[1]}), file=file)

    def _finish_senders(self, work: Workloads) -> None:
        """Each must succeed once more, now that the faults are over."""
        before = [one.steps for one in work.senders]
        self.nodes.within(PATIENCE_S, lambda: all(one.steps > steps for one, steps in zip(work.senders, before)))
        for one, steps in zip(work.senders, before):
            one.stop()
            if one.steps == steps:
                self.breaches.append(f"{one.name}: no success after the faults; the last error was {one.last_error}")
        self.say("successes: " + ", ".join(f"{one.name} {one.steps}" for one in work.senders))

    def _collect(self, work: Workloads) -> None:
        """Waits until everything that was acknowledged has arrived. A publish at QoS 1 may have been repeated."""
        ruled = acked_by([*self.publishers, *work.devices])
        streamed = ruled | acked_by(work.writers)
        once = [one.name for one in work.writers] + [one.name for one in self.publishers if one.qos == 2]
        wrong: list[str] = []

        def has_arrived() -> bool:
            accounts: dict[str, tuple[Mapping[str, Collection[int]], Mapping[int, int], Collection[str]]] = {
                "the database": (ruled, self.database.rows(), once),
                "the queue": (ruled, work.queue_consumer.got, ()),
                "the stream": (streamed, work.stream_reader.got, once),
                "Kafka's consumer": (streamed, work.kafka_consumer.got, ()),
                "the queue of SQS": (acked_by([work.sqs_sender]), work.sqs_receiver.got, ())}
            wrong[:] = [f"{name}: {breach}" for name, account in accounts.items() for breach in judge(*account)]
            if not wrong:
                self.say("arrived: " + ", ".join(f"{name} {len(got)}" for name, (_, got, _) in accounts.items()))
            return not wrong
        self.nodes.within(PATIENCE_S, has_arrived)
        self.breaches += wrong

    def _contents_at(self, node: Node, work: Workloads) -> Json:
        """What a campus has of the stream and the shadows."""
        def read(path: str) -> Json:
            def whole() -> Json | None:
                status, answer = node.get(path)
                return dict(answer) if status == 200 and not answer.get("missing_sets") else None
            return dict(wait_until(f"GET {node.api}{path}", whole, PATIENCE_S, 0.2))
        shadows = {key: read(f"/v1/devices/{key}/shadow") for key in (work.reporter.key, *self.shadows.requests)}
        return {"ends": [one["end"] for one in read(f"/v1/streams/{streams.STREAM}")["offsets"]],
                "shadows": {key: (shadow["version"], shadow["state"]) for key, shadow in shadows.items()}}

    def problems(self) -> list[str]:
        return super().problems() + self.campus.problems()

    def close(self) -> None:
        self.shadows.running = False
        for worker in self.workers:
            worker.over.set()
        super().close()
        for worker in self.workers:
            worker.stop()
            self.breaches += worker.wrong()
        self.breaches += filter(None, [self.shadows.problem])
        self.breaches += [f"the second campus: {line}" for line in self.campus.cluster.findings()[:20]]
        self.running.close()


def run(options: argparse.Namespace, folder: Path, network: Network) -> Json:
    return heavy.run(options, folder, network, Soak)
