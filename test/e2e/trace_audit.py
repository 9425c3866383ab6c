"""Compares the stories of randomly chosen messages with the history that devices wrote down, for scripts/nemesis.

A chosen message carries a traceparent whose trace id is its number. One that is sent again has several stories. They
are read while the faults go on, because a node that is killed forgets its steps.
"""
import collections
import http.client
import json
import os
import random
import subprocess
import threading
import time

from raw_client import text

PAUSES_S = (0.3, 1, 2, 4, 8)  # before each look for a step that is not there yet
BATCH = 40


class Message:
    """A fact is a pair, such as ("delivered", subscriber)."""

    def __init__(self):
        self.chosen_ms = int(time.time() * 1000)
        self.sent = 0
        self.seen, self.told = set(), set()  # by devices, by stories
        self.denied = collections.Counter()  # how many answers without a gap lacked the fact
        self.looks, self.due = 0, 0

    def see(self, kind, who):
        self.sent += kind == "sent"
        self.seen |= {"acknowledged": {("answer", kind), ("durable", ""), ("applied", "")},
                      "refused": {("answer", kind)}, "delivered": {(kind, who)},
                      "drained": {("queued", who)}}.get(kind, set())
        self.looks, self.due = 0, time.monotonic() + PAUSES_S[0]

    def hear(self, stories, gaps=()):
        """The stories were asked for after all that was seen so far."""
        for story in stories:
            self.told.add(("answer", story["answer"]))
            self.told |= {(step["step"], step["subject"]) for step in story["steps"] if step["outcome"] != "failed"}
        if not gaps and not any(story["gaps"] for story in stories):
            self.denied.update(self.untold())
        self.looks += 1
        self.due = time.monotonic() + PAUSES_S[self.looks] if self.looks < len(PAUSES_S) else float("inf")

    def untold(self):
        return self.seen - self.told

    def differences(self):
        """When devices have got all that they are owed."""
        # A node may write a packet an instant before it records the step, so one answer alone proves nothing.
        found = [f"a story without gaps lacks {fact}" for fact in sorted(self.untold()) if self.denied[fact] > 1]
        # Of a message that was sent again, devices do not know how the earlier tries ended.
        kinds = {"delivered", "queued"} if self.sent == 1 or ("answer", "acknowledged") in self.seen else set()
        invented = {fact for fact in self.told if fact[0] in kinds}
        if self.sent == 1:
            invented |= self.told & {("answer", "acknowledged"), ("answer", "refused")}
        return found + [f"the history lacks {fact}" for fact in sorted(invented - self.seen)]


class TraceAudit:
    def __init__(self, cluster, history, seed, count, seconds):
        self.cluster, self.history, self.count, self.seconds = cluster, history, count, seconds
        self.random = random.Random(seed)
        self.messages, self.read = {}, 0
        self.running, self.problem = True, None
        self.thread = threading.Thread(target=self._run, daemon=True)
        self.summary, self.failures = {}, []

    def start(self):
        self.began = time.monotonic()
        self.thread.start()

    def properties(self, number, again):
        """For Publisher. The chosen messages are spread over the run."""
        behind = self.count * min(1, 1.1 * (time.monotonic() - self.began) / self.seconds) - len(self.messages)
        if not again and self.random.random() < behind / 20:
            self.messages[number] = Message()
        return b"\x26" + text("traceparent") + text(f"00-{number:032x}-{1:016x}-01") if number in self.messages else b""

    def _run(self):
        try:
            while self.running:
                time.sleep(PAUSES_S[0])
                self._look(time.monotonic())
        except Exception as problem:
            self.problem = f"the audit of traces: {problem!r}"

    def _look(self, now):
        for kind, who, _, fields in self.history.events[self.read:]:
            self.read += 1
            if fields.get("id") in self.messages:
                self.messages[fields["id"]].see(kind, who)
        due = [number for number, one in self.messages.copy().items() if one.untold() and one.due <= now]
        for at in range(0, len(due), BATCH):
            self._ask(due[at:at + BATCH])

    def _ask(self, numbers):
        node, stories, gaps = self.random.choice(self.cluster.nodes), [], []
        path = f"/v1/traces/messages?limit=200&gaps_since_ms={self.messages[numbers[0]].chosen_ms}&message="
        page = {"next": ""}
        while "next" in page:
            try:
                status, page = node.get(f"{path}{ids_of(numbers)}&after={page['next']}") if node.health() else (0, {})
            except (http.client.HTTPException, OSError, ValueError):  # it was killed in the middle of its answer
                return
            if status != 200:
                assert status not in (400, 404), page
                return
            stories += page["messages"]
            gaps += page["gaps"]
        self._hear(numbers, stories, gaps)

    def _hear(self, numbers, stories, gaps):
        for number in numbers:
            self.messages[number].hear([one for one in stories if int(one["trace_id"], 16) == number], gaps)

    def _ask_command(self, numbers):
        """The command prints what the API answers. Starting it for each look would cost too much."""
        node = self.cluster.nodes[0]
        done = subprocess.run([self.cluster.program, "trace", "show", "--api", node.api, "--json", "--limit", "1000",
                               "--message", ids_of(numbers)], capture_output=True, text=True,
                              env=os.environ | {"CAUSEWAY_TOKEN": node.token() or ""})
        assert done.returncode in (0, 1), done.stderr
        self._hear(numbers, [json.loads(line) for line in done.stdout.splitlines()], ["it is not asked for gaps"])

    def finish(self):
        """When the cluster is whole and the history is complete."""
        self.running = False
        self.thread.join()
        assert not self.problem, self.problem
        for _ in range(2):
            self._look(float("inf"))
        self._ask_command(list(self.messages)[-BATCH:])
        counts = collections.Counter("different" if one.differences() else "with_gaps" if one.untold() else "same"
                                     for one in self.messages.values())
        self.summary = {name: counts[name] for name in ("same", "with_gaps", "different")}
        self.failures = [f"trace of message {number}: {line}" for number, one in self.messages.items()
                         for line in one.differences()][:20]
        if self.messages and not counts["same"]:
            self.failures.append("no trace tells the whole way of its message")


def ids_of(numbers):
    return ",".join(f"{number:032x}" for number in numbers)
