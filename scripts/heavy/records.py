"""Publishes at QoS 2 that a rule puts into a stream, a reader that follows it, and their judge.

A payload is a number: that of its device times 10⁹, plus how many the device has sent before. Devices write in bursts
and keep no history, so that a million publishes cost this process little.
"""
import collections
import http.client
import json
import random
import struct
import threading
import time
from typing import Callable, Sequence

from fleet import Device, History
from raw_client import PUBCOMP, PUBLISH, PUBREC, PUBREL, packet, text
from rig.cluster import Node
from rig.process import require, wait_until
from rig.report import Json

STREAM = "records"
DEVICES = 16
PARTITIONS = 8
WINDOW = 256
BURST_S = 0.1
PER_DEVICE = 10**9
STALL_S = 120
# With a key, most records cross to another set. Without one, they stay in that of their device.
KEYS: dict[str, Json] = {"keyed": {"key": "${clientid}"}, "unkeyed": {}}
# The judge reads all records again at the end. Without a written retention, they would give way on a full disk.
RULES = [{"stream": STREAM, "partitions": PARTITIONS, "retention_ms": 86_400_000},
         *({"id": kind, "sql": f"SELECT clientid FROM '{kind}/+/up'",
            "actions": [{"stream": {"name": STREAM, "body": "${$.payload}", **more}}]}
           for kind, more in KEYS.items())]

Partitions = dict[int, list[tuple[int, int]]]  # offsets and payloads


class Recorder(Device):
    """Goes on until `count` publishes are accepted. After an outage it catches up with its rate."""

    def __init__(self, number: int, addresses: Sequence[tuple[str, int]], count: int, seconds: float) -> None:
        super().__init__(f"{'keyed' if number % 4 else 'unkeyed'}/{number}", addresses, History(), silence_s=6.0)
        self.topic, self.count, self.rate = text(f"{self.name}/up"), count, count / seconds
        self.next, self.started, self.burst_at = number * PER_DEVICE, time.monotonic(), 0.0
        self.accepted: list[int] = []
        self.unanswered: dict[bytes, int] = {}  # by packet id, oldest first
        self.releasing: dict[bytes, bytes] = {}  # their PUBRELs
        self.out: list[bytes] = []

    def busy(self) -> bool:
        return self.running and (len(self.accepted) < self.count or bool(self.releasing))

    def connected(self) -> None:
        self.out = [*self.releasing.values(), *(self._publish(packet_id, 8) for packet_id in self.unanswered)]

    def _publish(self, packet_id: bytes, dup: int) -> bytes:
        made: bytes = packet(PUBLISH << 4 | dup | 4, b"%b%b\0%d" % (self.topic, packet_id, self.unanswered[packet_id]))
        return made

    def work(self) -> float:
        if (now := time.monotonic()) >= self.burst_at:
            self.burst_at = now + BURST_S
            due = min(self.count, int((now - self.started) * self.rate)) - len(self.accepted)
            for _ in range(min(due, WINDOW - len(self.releasing)) - len(self.unanswered)):
                packet_id = struct.pack(">H", self.next % 65535 + 1)
                self.unanswered[packet_id] = self.next
                self.next += 1
                self.out.append(self._publish(packet_id, 0))
        if self.out and self.socket:
            self.socket.sendall(b"".join(self.out))
            self.out.clear()
        return self.burst_at - now

    def take(self, kind: int, body: bytes) -> None:
        packet_id = body[:2]
        if kind == PUBCOMP:
            del self.releasing[packet_id]
        elif kind == PUBREC:
            number = self.unanswered.pop(packet_id)
            if body[2:3] < b"\x80":
                self.accepted.append(number)
                self.releasing[packet_id] = packet(PUBREL << 4 | 2, packet_id)
                self.out.append(self.releasing[packet_id])


class Reader:
    """Reads the stream from its start, each page through another node."""

    def __init__(self, nodes: Callable[[], Sequence[Node]]) -> None:
        self.nodes, self.count = nodes, 0
        self.partitions: Partitions = collections.defaultdict(list)
        self.wish: Json = {"max": 10_000}

    def read(self) -> bool:
        """Returns whether it has reached the end."""
        try:
            status, page = random.choice(self.nodes()).post(f"/v1/streams/{STREAM}/read", self.wish)
        except (http.client.HTTPException, OSError):
            status, page = 0, {}
        require(status != 416, f"offsets that the reader has seen are gone: {page}")
        if status != 200:
            time.sleep(BURST_S)
            return False
        for record in page["records"]:
            self.partitions[record["partition"]].append((record["offset"], int(record["value"])))
        self.count += len(page["records"])
        self.wish["after"] = page["next"]
        return not page["more"]


def judge(accepted: set[int], seen: Partitions, stored: Partitions) -> list[str]:
    """What is wrong with the stream as it is `stored` at the end. `seen` was read while it grew."""
    times = collections.Counter(number for records in stored.values() for _, number in records)
    wrong: dict[str, list[object]] = collections.defaultdict(list)
    wrong["lost"] += sorted(accepted - times.keys())
    wrong["stored twice"] += [number for number, count in times.items() if count > 1]
    wrong["stored but not accepted"] += sorted(times.keys() - accepted)
    last: dict[int, tuple[int, int]] = {}
    for partition, records in stored.items():
        for place, (offset, number) in enumerate(records):
            if offset != place:
                wrong["at a wrong offset"].append((partition, offset))
            where, before = last.get(number // PER_DEVICE, (partition, number))
            if where != partition or before > number:
                wrong["out of their device's order"].append(number)
            last[number // PER_DEVICE] = partition, number
    for partition, records in seen.items():
        final = stored.get(partition, [])
        wrong["changed after they were read"] += [(partition, record[0]) for place, record in enumerate(records)
                                                  if final[place:place + 1] != [record]]
    return [f"records {what}: {len(which)}, such as {which[:5]}" for what, which in wrong.items() if which]


class Records:
    """`well` gives the nodes that may be asked now, and `count` may be 0."""

    def __init__(self, nodes: Sequence[Node], well: Callable[[], Sequence[Node]], count: int) -> None:
        self.nodes, self.count = nodes, count
        self.devices: list[Recorder] = []
        self.follower, self.final = Reader(lambda: well() or nodes), Reader(lambda: nodes)
        self._problem: str | None = None
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._follow, daemon=True)

    def define(self, more: Sequence[Json] = ()) -> None:
        """One version has all rules of a hub, so those of other workloads come along in `more`."""
        def is_active() -> bool:
            active = [one.get("active") for one in self.nodes[0].get("/v1/rules")[1].get("nodes", [])]
            return active == [made["active"]] * len(self.nodes)
        files = [{"name": "records.json", "text": json.dumps([*RULES, *more])}]
        status, made = self.nodes[0].send("PUT", "/v1/rules?confirm=true", {"files": files})
        require(status == 200, f"the rules of the stream: {status} {made}")
        wait_until("all nodes have the rules of the stream", is_active, 60)

    def start(self, seconds: float) -> None:
        """The publishes are spread over this time."""
        addresses = collections.deque(node.address for node in self.nodes)
        for number in range(DEVICES):
            addresses.rotate()
            self.devices.append(Recorder(number, addresses, (self.count + number) // DEVICES, seconds).start())
        self._thread.start()

    def _follow(self) -> None:
        try:
            while not self._over.wait(BURST_S if self.follower.read() else 0):
                pass
        except Exception as problem:  # The main thread reports it.
            self._problem = f"the stream's reader: {problem!r}"

    def accepted(self) -> int:
        return sum(len(device.accepted) for device in self.devices)

    def problem(self) -> str | None:
        return next((f"{one.name}: {one.problem}" for one in self.devices if one.problem), self._problem)

    def finish(self) -> list[str]:
        """Waits for the rest, reads all again, and returns what is wrong."""
        while (before := self.accepted()) < self.count and not self.problem():
            wait_until("more publishes for the stream are accepted", lambda: self.accepted() > before, STALL_S)
        self._over.set()
        self._thread.join()
        grown_at = time.monotonic()
        while (quiet_s := time.monotonic() - grown_at) < STALL_S:
            before, at_end = self.final.count, self.final.read()
            if self.final.count > before:
                grown_at = time.monotonic()
            elif at_end and before >= self.accepted() and quiet_s > 2:  # A second copy may be on its way.
                break
            else:
                time.sleep(BURST_S)
        return judge({number for device in self.devices for number in device.accepted}, self.follower.partitions,
                     self.final.partitions)

    def abandon(self) -> None:
        self._over.set()
        for device in self.devices:
            device.running = False
