"""Rules with memory under scripts/nemesis: the hub must make exactly what `causeway rules run` makes.

Publishers of their own send numbers to a topic of each set, with gaps of random length. A rule without memory copies
each message that the hub accepts into a queue, with its time, and that is the input of the offline run.
"""
import collections
import json
import random
import re
import subprocess
import time
from pathlib import Path

from fleet import History, Publisher, names_in_each_set
from rig.cluster import Cluster
from rig.report import Json

TAP, OUTPUTS = "memory-tap", "memory-outputs"
MEAN_GAP_S = 0.35  # between the messages of a topic; the times of the rules lie around it
FIRINGS_MIN = 5
QUIET_S = 15
OF_WINDOW = ("window_start, window_end, count(*) AS n, sum(payload % 100) AS total, avg(payload % 100) AS mean, "
             "min(payload) AS least, max(payload) AS most, first(payload) AS oldest, last(payload) AS newest, "
             "median(payload % 100) AS middle, percentile(payload % 100, 90) AS high")
# What each selects, and what follows FROM.
QUERIES = {
    "changed": ("payload", "WHERE changed(payload % 3 = 0)"),
    "previous": ("payload, previous(payload, 0) AS before", "WHERE payload % 2 = 0"),
    "counter": ("counter(payload % 10, payload % 17 = 0) AS n", "WHERE payload % 3 = 0"),
    "expiry": ("payload", "WHERE counter() = 1"),
    "held_for": ("payload", "WHERE held_for(payload % 3 > 0, '500ms')"),
    "ended_after": ("payload", "WHERE ended_after(payload % 3 > 0, '500ms')"),
    "absent_for": ("payload", "WHERE absent_for('600ms')"),
    "back_after": ("payload", "WHERE back_after('600ms')"),
    "once_per": ("payload", "WHERE payload % 2 = 1 AND once_per('1s')"),
    "held_once_per": ("payload", "WHERE held_for(payload % 2 = 0, '200ms') AND once_per('2s')"),
    "distinct": ("counter() AS n", "WHERE payload % 2 = 0 DISTINCT BY payload % 101"),
    "tumbling": (OF_WINDOW, "GROUP BY topic, tumbling('1s')"),
    "hopping": (OF_WINDOW, "GROUP BY topic, hopping('3s', '1s') HAVING count(*) > 8"),
    "sliding": (OF_WINDOW, "GROUP BY topic, sliding('1s') HAVING count(*) > 4"),
    "own_time": (OF_WINDOW, "GROUP BY topic, tumbling('1s') TIME BY timestamp - payload % 5 * 400 LATE '500ms'"),
    "all_sets": ("payload, counter() AS n", "GROUP BY 'all'")}


def rules() -> list[Json]:
    made: list[Json] = [{"id": "memory-tap", "sql": "SELECT topic, clientid, timestamp, payload FROM 'mem/#'",
                         "actions": [{"queue": {"name": TAP}}]}]
    for name, (items, rest) in QUERIES.items():
        sql = f"SELECT '{name}' AS rule, topic, now_timestamp('millisecond') AS at, {items} FROM 'mem/#' {rest}"
        made.append({"id": f"memory-{name}", "sql": sql, "actions": [{"queue": {"name": OUTPUTS}}],
                     **({"state": {"expire_s": 1}} if name == "expiry" else {})})
    return made + [{"queue": queue, "max_messages": 10_000_000} for queue in (TAP, OUTPUTS)]


def comparable(outputs: list[Json]) -> collections.Counter[str]:
    """A message counts for a key of another set when it gets there. So time and order of those are left out."""
    lines: collections.Counter[str] = collections.Counter()
    for one in outputs:
        parts = [("rule", "n"), ("rule", "topic", "payload")] if one["rule"] == "all_sets" else [tuple(sorted(one))]
        lines.update(json.dumps({name: one[name] for name in names}) for names in parts)
    return lines


class Sensor(Publisher):
    """At QoS 1, so that a message is evaluated by the set of its topic, which also holds its key."""

    def __init__(self, number: int, cluster: Cluster, topics: list[str], seed: int) -> None:
        super().__init__(f"mem-p{number}", cluster.addresses(number), History(), topics, 1, number,
                         len(topics) / MEAN_GAP_S)
        self.random = random.Random(f"{seed}/{number}")

    def topic_of(self, number: int) -> str:
        return str(self.random.choice(self.topics))


class MemoryAudit:
    def __init__(self, cluster: Cluster, folder: Path, seed: int) -> None:
        self.cluster, self.folder = cluster, folder
        topics = names_in_each_set("mem/{}/up", cluster.sets)
        self.sensors = [Sensor(number, cluster, some, seed)
                        for number, some in enumerate((topics[::2], topics[1::2]), 1) if some]
        # By set and number, so that a message which is delivered again counts once.
        self.received: dict[str, dict[tuple[int, int], Json]] = {TAP: {}, OUTPUTS: {}}
        self.summary: Json = {}

    def _drain(self, queue: str, wait_s: int) -> list[Json]:
        """All that the queue has ever held, in the order of each set."""
        node, received = self.cluster.nodes[0], self.received[queue]
        while messages := node.post(f"/v1/queues/{queue}/receive", {"max": 256, "wait_s": wait_s})[1].get("messages"):
            for one in messages:
                of_set, number, _ = map(int, one["receipt"].split("."))
                received[of_set, number] = json.loads(one["payload"])
            node.post(f"/v1/queues/{queue}/ack", {"receipts": [one["receipt"] for one in messages]})
            wait_s = 0
        return [received[place] for place in sorted(received)]

    def _receive(self, queue: str) -> list[Json]:
        """Until the queue is empty in every set, and nothing has come for a second."""
        until = time.monotonic() + 120
        while True:
            before = len(self.received[queue])
            got = self._drain(queue, 1)
            told = self.cluster.nodes[0].get(f"/v1/queues/{queue}")[1]
            if len(got) == before and told.get("missing_sets") == [] and told["counts"]["messages"] == 0:
                return got
            assert time.monotonic() < until, f"{queue} does not get empty: {told}"

    def _offline(self, accepted: list[Json]) -> list[Json]:
        capture = self._save("memory-capture.jsonl", sorted(accepted, key=lambda one: int(one["timestamp"])))
        done = subprocess.run([self.cluster.program, "rules", "run", self.folder / "rules", "--input", capture,
                               "--then", "1h"], capture_output=True, text=True)
        # Some readings are late on purpose, and those alone may fail a rule.
        failed, late = (dict(re.findall(rf"^ +(\S+): .*, {word} ([1-9]\d*),", done.stderr, re.MULTILINE))
                        for word in ("failed", "late"))
        assert done.returncode == bool(failed) and failed == late, (
            f"`rules run` ended with {done.returncode}: {done.stderr[-2000:]}")
        outputs = [json.loads(line)["output"] for line in done.stdout.splitlines()]
        return [one["body"] for one in outputs if one.get("name") == OUTPUTS]

    def _save(self, name: str, lines: list[Json]) -> Path:
        (self.folder / name).write_text("".join(json.dumps(line) + "\n" for line in lines))
        return self.folder / name

    def judge(self) -> list[str]:
        """What is wrong. The sensors have finished."""
        accepted = self._receive(TAP)
        expected = self._offline(accepted)
        quiet_since, count = time.monotonic(), 0
        while count < len(expected) and time.monotonic() < quiet_since + QUIET_S:
            if count < (count := len(self._drain(OUTPUTS, 1))):
                quiet_since = time.monotonic()
        made = self._receive(OUTPUTS)
        self._save("memory-offline.jsonl", expected)
        self._save("memory-hub.jsonl", made)
        fired = collections.Counter(one["rule"] for one in made)
        self.summary = {"messages": len(accepted), "outputs": len(made), "offline": len(expected),
                        "fired": {name: fired[name] for name in QUERIES}}
        lost = {number for one in self.sensors for number in one.acked} - {one["payload"] for one in accepted}
        ours, theirs = comparable(made), comparable(expected)
        found = {"acknowledged messages reached no rule": sorted(map(str, lost)),
                 "outputs of the offline run are missing": list((theirs - ours).elements()),
                 "outputs are not in the offline run": list((ours - theirs).elements())}
        return ([f"memory: {len(lines)} {what}, such as {' '.join(lines[:3])}"
                 for what, lines in found.items() if lines]
                + [f"memory: the rule {name} fired {fired[name]} times, {FIRINGS_MIN} demanded"
                   for name in QUERIES if fired[name] < FIRINGS_MIN])
