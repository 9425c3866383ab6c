"""Apps that use queues and a topic over HTTP, through any node, and write down what they saw.

test/sim/history/README.md describes the lines. test/sim/cluster/queue_apps.h does the same in the simulation.
"""
import http.client
import itertools
import json
import random
import threading
import time
import traceback
import urllib.error
import urllib.request

from queue_moves import Sighting
from rig.direct_http import open_url

RETRIED = {"max_receive_count": 3, "dead_letter": "dead", "max_messages": 50}
QUEUES = {"dead": {}, "work": RETRIED, "ordered": {**RETRIED, "ordered": True}, "keeping": {"rewind_s": 86400},
          "scratch": {}}
TARGETS = list(QUEUES)[1:]
BINDINGS = {"work": "eu.*", "ordered": "#", "keeping": "#.fr"}
OUTCOMES = {None: "done", **dict.fromkeys(["full", "disk_full"], "refused"),
            **dict.fromkeys(["bad_receipt", "lease_over", "no_transaction", "committed", "rolled_back"], "denied")}


def now_us():
    return time.monotonic_ns() // 1000


def place_of(receipt):
    return dict(zip(("set", "n", "lease"), map(int, receipt.split("."))))


class QueueApps:
    def __init__(self, nodes, history, seed):
        self.nodes, self.history, self.random = nodes, history, random.Random(seed)
        self.numbers = itertools.count(1)
        self.running, self.problem = True, None
        self.threads = [threading.Thread(target=self.run, daemon=True) for _ in range(2)]
        self.old_receipt, self.hub_ms = None, 0
        self.taken, self.seen = set(), set()  # ids for the ordered queue, which may be on their way between sets
        self.sightings = {queue: [] for queue in QUEUES}

    def ask(self, path, body=None, method="POST"):
        """The answer, and what all lines of the request have in common."""
        line = {"request": next(self.numbers), "call": now_us(), "queue": path.split("/")[1]}
        node = self.random.choice(self.nodes)
        try:
            headers = node.headers()  # a node has a new token after each start
            request = urllib.request.Request(f"{node.api}/v1/{path}", method=method, headers=headers,
                                             data=None if body is None else json.dumps(body).encode())
            try:
                response = open_url(request, timeout=5)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                answer = json.load(response)
            assert response.status not in (400, 403, 405), (path, body, answer)
            assert response.status != 401 or headers != node.headers(), (path, answer)
            if response.status >= 300:
                answer.setdefault("code", "unknown")
        except (OSError, ValueError, http.client.HTTPException):
            answer = {"code": "unknown"}
        return answer, {**line, "return": now_us(), "outcome": OUTCOMES.get(answer.get("code"), "unknown")}

    def write(self, op, line, **fields):
        self.history.write("queue", "app", **{**line, "op": op, **fields})

    def put(self, path, body):
        until = time.monotonic() + 60
        while "code" in (heard := self.ask(path, body, "PUT"))[0]:
            assert time.monotonic() < until, (path, heard)
            time.sleep(0.1)
        return heard[1]

    def define(self):
        for queue, settings in QUEUES.items():
            self.write("define", self.put(f"queues/{queue}", {**settings, "retry_s": [1], "check_after_s": 1}),
                       count=settings.get("max_receive_count", 0), target=settings.get("dead_letter", ""),
                       ordered=settings.get("ordered", False))
        line = self.put("topics/news", {})
        for queue, route in BINDINGS.items():
            self.put(f"topics/news/subscriptions/{queue}", {"queue": queue, "binding_keys": [route]})
            self.write("define_topic", line, target=queue, route=route)

    def start(self):
        for thread in self.threads:
            thread.start()

    def run(self):
        try:
            while self.running:
                act, = self.random.choices([self.send, self.transact, self.check_back, self.consume, self.administer],
                                           [4, 1, 1, 10, 1])
                act(self.random.choice(list(QUEUES) if act == self.consume else TARGETS))
                time.sleep(0.1)
        except Exception:
            self.problem = traceback.format_exc()

    def one_in(self, n):
        return self.running and self.random.randrange(n) == 0

    def messages(self, **more):
        numbers = [str(next(self.numbers)) for _ in range(self.random.randint(1, 3))]
        return [{"payload": number, "key": self.random.choice("abcdef"), "tags": [self.random.choice("xy")],
                 "delay_s": int(self.one_in(10)), **more} for number in numbers]

    def write_messages(self, op, line, messages, answer):
        for message, result in zip(messages, answer.get("results", itertools.repeat(answer))):
            queue, number = message.get("queue", line["queue"]), int(message["payload"])
            outcome = OUTCOMES.get(result.get("code"), "unknown")
            place = {"set": result["set"], "n": result["id"]} if op != "prepare" and result.get("id") else {}
            self.write(op, line, queue=queue, outcome=outcome, id=number, key=message["key"], tags=message["tags"],
                       seconds=message["delay_s"], route=message.get("routing_key", ""),
                       duplicate=result.get("duplicate", False), uid=int(result.get("uid", "0"), 16), **place)
            if place and queue in QUEUES:
                self.sightings[queue].append(Sighting(*place.values(), 0, line["return"], op == "send"))
            if outcome == "done" and op != "prepare" and queue in ("ordered", "news"):
                self.taken.add(number)

    def send(self, queue):
        op, path, more = "send", f"queues/{queue}", {}
        if self.one_in(3):
            op, path, more = "publish", "topics/news", {"routing_key": self.random.choice(["eu.fr", "eu.it", "us"])}
        messages = [{**one, "deduplication_id": one["payload"]} for one in self.messages(**more)]
        for _ in range(3):
            answer, line = self.ask(f"{path}/messages", {"messages": messages})
            self.write_messages(op, line, messages, answer)
            if line["outcome"] == "done" and not self.one_in(3):
                break

    def transact(self, queue):
        name, messages = f"t{next(self.numbers)}", self.messages()
        for _ in range(2):
            answer, line = self.ask(f"queues/{queue}/transactions/{name}", {"messages": messages}, "PUT")
            self.write_messages("prepare", {**line, "transaction": name}, messages, answer)
            if self.one_in(3):
                self.decide(queue, name)

    def decide(self, queue, name):
        op = "roll_back" if self.one_in(3) else "commit"
        self.write(op, self.ask(f"queues/{queue}/transactions/{name}/{op.replace('_', '')}", {})[1], transaction=name)

    def check_back(self, queue):
        answer, line = self.ask(f"queues/{queue}/checks", {"max": 10})
        for transaction in answer.get("transactions", []):
            self.write("check_back", line, transaction=transaction["id"])
            self.decide(queue, transaction["id"])

    def consume(self, queue):
        wish = {"consumer": self.random.choice(["ann", "bob"]), **({"tags": ["x"]} if self.one_in(4) else {})}
        most, seconds = (8, 1) if self.running else (256, 10)
        answer, line = self.ask(f"queues/{queue}/receive", {"max": most, "visibility_timeout_s": seconds, **wish})
        for one in answer.get("messages", []):
            at_ms = self.hub_ms = one["visible_at_ms"] - seconds * 1000
            self.write("receive", line, id=int(one["payload"]), uid=int(one["uid"], 16), key=one["key"],
                       count=one["receive_count"], attempts=len(one.get("attempts", [])), at_ms=at_ms, seconds=seconds,
                       sent_ms=one.get("first_sent_at_ms", one["sent_at_ms"]), source=one.get("source", ""),
                       **place_of(one["receipt"]), **wish)
            self.sightings[queue].append(Sighting(*place_of(one["receipt"]).values(), line["return"],
                                                  queue == "ordered", (one["id"], one["uid"], one["sent_at_ms"])))
            if one.get("source", queue) == "ordered":
                self.seen.add(int(one["payload"]))
        receipts = [one["receipt"] for one in answer.get("messages", []) if not self.one_in(10)]
        if receipts:
            self.settle(queue, receipts)

    def settle(self, queue, receipts):
        op, body, seconds = "ack", {}, 0
        if self.one_in(2):
            op, body, seconds = self.random.choice([
                ("extend", {"visibility_timeout_s": 2}, 2), ("release", {"delay_s": 1}, 1), ("retry", {}, 1),
                ("reject", {}, 0), ("ack", {"send": self.messages(queue=self.random.choice(TARGETS))}, 0)])
        elif self.old_receipt and self.one_in(3):
            receipts.append(self.old_receipt)
        self.old_receipt = receipts[0]
        answer, line = self.ask(f"queues/{queue}/{op}", {"receipts": receipts, **body})
        # A fault of the whole request does not say which receipt it means, nor what other sets did.
        whole = "done" if "code" not in answer else "unknown"
        if "send" in body and line["outcome"] in ("denied", "refused"):
            whole = "refused"
        own = {error["index"]: OUTCOMES.get(error["code"], "unknown") for error in answer.get("errors", [])}
        for index, receipt in enumerate(receipts):
            self.write(op, line, outcome=own.get(index, whole), seconds=seconds, **place_of(receipt))
        self.write_messages("forward", line, body.get("send", []), answer)

    def administer(self, _):
        since = self.hub_ms - 3000
        if since < 0:
            return
        op, queue, body, fields = self.random.choice([
            ("redrive", "dead", {"filter": {"tag": "x"}, "rate_per_s": 20}, {"tags": ["x"]}),
            ("rewind", "keeping", {"to": since, "consumer": "ann"}, {"at_ms": since, "consumer": "ann"}),
            ("purge", "scratch", {"confirm": True}, {})])
        answer, line = self.ask(f"queues/{queue}/{op}", body)
        self.write(op, line, outcome="unknown" if "code" in answer else "done", **fields)

    def is_idle(self, queue):
        jobs, described = (self.ask(f"queues/{queue}{below}", method="GET")[0] for below in ("/jobs", ""))
        return ("jobs" in jobs and described.get("missing_sets") == []
                and all(job["state"] == "done" for job in jobs["jobs"])
                and described["counts"]["messages"] + described["counts"]["transactions"] == 0)

    def finish(self):
        """Empties the queues. If something does not come, the checker says what."""
        self.running = False
        for thread in self.threads:
            thread.join()
        calm, until = 0, time.monotonic() + 120
        while calm < 5 and time.monotonic() < until:
            busy = [queue for queue in QUEUES if not self.is_idle(queue)]
            for queue in busy:
                self.check_back(queue)
                self.consume(queue)
            calm = 0 if busy or not self.taken <= self.seen else calm + 1
            time.sleep(0.02 if busy else 0.2)
        assert calm, f"the apps cannot empty {busy}, or miss {self.taken - self.seen}"
        assert self.seen, "the apps have received nothing"
