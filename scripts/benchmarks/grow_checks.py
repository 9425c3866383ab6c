"""What `scripts/bench grow` puts into a hub, and how it finds all of that again."""
import base64
import collections
import json
import struct
from typing import Iterable, Iterator

from rig.cluster import Node
from rig.load import MANY_SOURCES, UNTIL_STOPPED_S, Load, run_load
from rig.process import require, wait_until
from rig.report import Json

PATIENCE_S = 120
FILL_PER_S = 50_000
RULES: list[Json] = [
    {"queue": "backlog", "max_messages": 10**9, "max_bytes": 1 << 40},
    {"id": "backlog", "sql": "SELECT base64_encode(payload) AS stamp FROM '+/+/kept'",
     "actions": [{"queue": {"name": "backlog"}}]}]


class Fleet:
    """Persistent sessions with a subscription each, in batches that one process can hold open."""

    def __init__(self, program: str, sessions: int, batch: int) -> None:
        self.program = program
        self.batches = [range(first, min(first + batch, sessions)) for first in range(0, sessions, batch)]
        self.owed = dict.fromkeys(self.batches, 0)

    @staticmethod
    def _clients(batch: range) -> Json:
        return {"first": batch.start, "client_id": "fleet/%i", "persistent": True, "keep_alive": 600,
                "source_address": MANY_SOURCES, "connect_timeout": PATIENCE_S, "retries": 10}

    def make(self, node: Node) -> None:
        for batch in self.batches:
            run_load(self.program, "sub", node.address, subscribers=len(batch), filter="fleet/%i/down", warmup=0,
                     duration=0.1, **self._clients(batch))

    def hold(self, node: Node, batch: range) -> Load:
        return Load(self.program, "conn", node.address, connections=len(batch), hold=UNTIL_STOPPED_S,
                    connect_rate=3000, **self._clients(batch))

    def send_one_each(self, node: Node, batch: range) -> None:
        senders: Json = {**self._clients(batch), "client_id": "fleet/%i/sender", "persistent": False}
        report = run_load(self.program, "pub", node.address, connections=len(batch), topic="fleet/%i/down",
                          rate=len(batch), warmup=0, duration=1, drain=PATIENCE_S, **senders)
        self.owed[batch] += report["publish"]["acknowledged"]

    def collect(self, node: Node) -> Json:
        """Only a session that has kept its subscription and its inbox gets what was sent to it."""
        found = []
        for batch in self.batches:
            self.send_one_each(node, batch)
            found.append(run_load(self.program, "sub", node.address, may_lose=True, subscribers=len(batch),
                                  filter="fleet/%i/other", expect=self.owed[batch], warmup=0, duration=PATIENCE_S,
                                  **self._clients(batch))["receive"])
        return {key: sum(one[key] for one in found) for key in ("expected", "lost", "duplicates", "out_of_order")}


def fill_queue(program: str, node: Node, messages: int) -> int:
    report = run_load(program, "pub", node.address, connections=256, client_id="fill/%i", topic="fill/%i/kept",
                      inflight=32, rate=FILL_PER_S, warmup=0, duration=messages / FILL_PER_S, drain=PATIENCE_S)
    return int(report["publish"]["acknowledged"])


def judge(payloads: Iterable[bytes], expected: int, ordered: bool) -> Json:
    """By the generator's stamps, which name the run, the publisher and its count of messages."""
    seen: dict[int, set[int]] = collections.defaultdict(set)
    highest: dict[int, int] = {}
    duplicates = late = 0
    for payload in payloads:
        publisher, number = struct.unpack_from("<QQ", payload, 4)
        if number in seen[publisher]:
            duplicates += 1
        elif number < highest.get(publisher, 0):
            late += 1
        else:
            highest[publisher] = number
        seen[publisher].add(number)
    return {"expected": expected, "lost": max(expected - sum(map(len, seen.values())), 0), "duplicates": duplicates,
            "out_of_order": late if ordered else None}


def queued(node: Node) -> Iterator[bytes]:
    for payload in node.drain_queue("backlog", wait_s=5):
        yield base64.b64decode(json.loads(payload)["stamp"])


def records(node: Node) -> Iterator[bytes]:
    wait_until("all partitions answer", lambda: not node.read("/v1/streams/live")["missing_sets"], PATIENCE_S, 0.2)
    place: Json = {}
    while True:
        status, page = node.post("/v1/streams/live/read", {"max": 10_000, "wait_s": 2, **place})
        require(status == 200, f"reading the stream: {status} {page}")
        if not page["records"] and not page["more"]:
            return
        yield from (base64.b64decode(record["value_base64"]) for record in page["records"])
        place = {"after": page["next"]}
