"""An idempotent producer and a consumer group of Kafka's protocol, over TLS and with a login.

The consumer is kcat. The producer speaks the protocol itself, because kcat does not tell which record was acknowledged.
"""
import dataclasses
import random
import subprocess
import time
from pathlib import Path
from typing import Any

from kafka_wire import CLOSED, Wire, at, batch, only
from rig.kafka import Access
from rig.process import require
from soak.client import REQUESTS_MAX, TIMEOUT_S
from soak.streams import PARTITIONS, STREAM
from soak.worker import Receiver, Sender, Unavailable

RETRIABLE = (5, 6, 7, 14, 56)  # "Errors" in docs/apps/kafka.md
# With its defaults, librdkafka waits for a frozen node for a minute.
CONSUMER = {"auto.offset.reset": "earliest", "socket.timeout.ms": 10_000, "session.timeout.ms": 10_000,
            "socket.connection.setup.timeout.ms": 5000, "reconnect.backoff.max.ms": 1000, "fetch.wait.max.ms": 500}


class KafkaProducer(Sender):
    """It repeats a record until that is acknowledged, through whichever node, and the stream must have it once."""

    def __init__(self, access: Access) -> None:
        super().__init__("kafka-producer")
        self.access, self.number = access, next(self.numbers)
        self.wire: Wire | None = None
        self.identity: tuple[int, int] | None = None  # the producer's id and epoch

    def step(self) -> None:
        try:
            self.send(self.number)
        except Exception:
            self._close()
            raise
        self.acked.append(self.number)
        self.number = next(self.numbers)
        if len(self.acked) % REQUESTS_MAX == 0:
            self._close()

    def send(self, number: int) -> None:
        if not self.wire:
            one = dataclasses.replace(self.access, addresses=[random.choice(self.access.addresses)])
            self.wire = Wire(one, log_in=False, timeout_s=TIMEOUT_S)
            self._ask("SaslHandshake", 1, mechanism="PLAIN")
            self._ask("SaslAuthenticate", 1, bytes=self.wire.plain)
        if not self.identity:
            given = self._ask("InitProducerId", 1)
            self.identity = given["producer"], given["epoch"]
        sequence, partition = divmod(len(self.acked), PARTITIONS)
        records = batch(b"%d" % number, time=int(time.time() * 1000), stamp=(*self.identity, sequence))
        self._ask("Produce", 8, topics=at(STREAM, partition, records=records))

    def _ask(self, api: str, version: int, **fields: object) -> Any:
        assert self.wire
        if (response := self.wire.ask(api, version, **fields)) == CLOSED:
            raise Unavailable(f"closed at {api}")
        error = (only(response) if api == "Produce" else response)["error"]
        if error in RETRIABLE:
            raise Unavailable(f"{api}: {response}")
        require(error == 0, f"{api} at {self.wire.socket.getpeername()[0]}: {response}")
        return response

    def _close(self) -> None:
        if self.wire:
            self.wire.input.close()
            self.wire.socket.close()
        self.wire = None


class KafkaConsumer(Receiver):
    """A step succeeds if kcat has printed more. After a rebalance it may print records again."""
    pause_s = 0.5

    def __init__(self, access: Access, folder: Path) -> None:
        super().__init__("kafka-consumer")
        self.command = access.kcat("-E", "-u", *(f"-X{key}={value}" for key, value in CONSUMER.items()),
                                   "-G", "soak", STREAM)
        self.out, self.log, self.read = folder / "kcat.out", folder / "kcat.log", 0
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        with open(self.out, "wb") as out, open(self.log, "wb") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=out, stderr=log)
        super().start()

    def step(self) -> None:
        assert self.process
        require(self.process.poll() is None, f"kcat has exited with status {self.process.returncode}: see {self.log}")
        with open(self.out, "rb") as out:
            out.seek(self.read)
            lines, newline, _ = out.read().rpartition(b"\n")
        if not newline:
            raise Unavailable(f"kcat has printed nothing: see {self.log}")
        self.read += len(lines) + 1
        self.got.update(map(int, lines.split()))

    def stop(self) -> None:
        super().stop()
        if self.process:
            self.process.kill()
            self.process.wait()
