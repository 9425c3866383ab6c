"""Asks the cluster for splits, follows them, and judges the loss balance at the end. The main thread only."""
import http.client
import time
from typing import Callable

from heavy.nodes import Nodes
from queue_moves import QueueMoves
from rig.cluster import Node
from rig.process import require
from rig.report import Json

STAGES = ["preparing", "founding", "copying", "catching_up", "dividing", "settling"]
SPLIT_LIMIT_S = 300
ANSWER_LIMIT_S = 120
LOOK_S = 0.02
PATH = "/v1/cluster/grow"


class Growth:
    def __init__(self, nodes: Nodes, say: Callable[[str], None]) -> None:
        self.nodes, self.say = nodes, say
        self.sets: int = nodes.cluster.sets
        self.asked = False  # The end of the last request has not been seen.
        self.given_up = 0
        self.moves = QueueMoves(self.sets)
        self.balance: Json = {}
        self._cancelled = False
        self._asked_at = 0.0

    def completed(self) -> int:
        return self.sets - int(self.nodes.cluster.sets)

    @staticmethod
    def _call(node: Node, path: str, body: Json | None = None) -> tuple[int, Json]:
        try:
            return node.get(path) if body is None else node.post(path, body)
        except (http.client.HTTPException, OSError, ValueError) as problem:
            return 0, {"error": repr(problem)}

    def _answer(self, path: str, body: Json | None = None) -> Json:
        """Of the first node that has one. All these requests can be repeated."""
        last: tuple[int, Json] = 0, {}

        def answers(node: Node) -> bool:
            nonlocal last
            last = self._call(node, path, body)
            return last[0] == 200
        answered = self.nodes.within(ANSWER_LIMIT_S, lambda: any(map(answers, self.nodes.well())))
        require(answered, f"{path} {body or ''}: {last}")
        return last[1]

    def ask(self) -> None:
        """For one set more."""
        self.asked, self._cancelled, self._asked_at = True, False, time.monotonic()
        self._answer(PATH, {"sets": self.sets + 1})

    def cancel(self) -> None:
        self._cancelled = True
        self._answer(f"{PATH}/cancel", {})

    def reach(self, stage: str) -> Json | None:
        """The split, as soon as it is seen in this stage or a later one. None: it was over first."""
        while time.monotonic() < self._asked_at + SPLIT_LIMIT_S:
            now = self._answer(PATH)
            if now["split"] and now["split"]["stage"] in STAGES[STAGES.index(stage):]:
                return dict(now["split"])
            if not now["growing"] and (now["sets"] > self.sets or now["failed"]):
                break
            time.sleep(LOOK_S)
        return None

    def leader_of(self, number: int) -> Node | None:
        """While the set has no leader, it is the node of its first replica, or else the one that founds it."""
        awaited = " ".join(self._answer(PATH)["waits_for"]).split()
        view = self._answer("/v1/cluster")
        ids = [one["leader"] or one["replicas"][0]["node"] for one in view["sets"]
               if one["set"] == number and one["replicas"]]
        names = {one["name"] for one in view["nodes"] if one["id"] in ids} or set(awaited)
        return next((node for node in self.nodes.all if f"n{node.number}" in names), None)

    def await_end(self) -> None:
        """The split must complete by itself, unless it was cancelled or the hub says that it has given up."""
        views: list[Json] = []

        def is_over() -> bool:
            views[:] = [self._call(node, PATH)[1] for node in self.nodes.all]
            return all(one.get("growing") is False and one["sets"] == views[0]["sets"] for one in views) and (
                views[0]["sets"] > self.sets or self._cancelled or views[0]["failed"])
        over = self.nodes.within(SPLIT_LIMIT_S, is_over)
        require(over, f"the split is not over {SPLIT_LIMIT_S} s after the fault: {views}")
        self.asked, before, self.sets = False, self.sets, views[0]["sets"]
        require(before <= self.sets <= before + 1, f"one split was asked of {before} sets, and there are {self.sets}")
        if self.sets == before:
            self.given_up += 1
            self.say(f"the split is given up: {views[0]['gave_up'] or 'cancelled'}")
        else:
            slots = {one["set"]: one["slots"] for one in self._answer("/v1/cluster")["sets"] if one.get("slots")}
            self.moves.note_split(slots, int(self._asked_at * 1e6), time.monotonic_ns() // 1000)
            self.say(f"split {self.completed()} is complete after {time.monotonic() - self._asked_at:.1f} s")

    def judge_balance(self) -> list[str]:
        """What is wrong with the balance of a cluster at rest, whose apps have emptied their queues."""
        wrong: list[str] = []

        def is_even() -> bool:
            view = self._answer("/v1/overview")
            self.balance = {kind: view["balance"][kind] for kind in ("inboxes", "queues", "sinks", "streams")}
            # What the apps have rejected waits in parking queues, which they do not read.
            parked = {"queues": sum(queue["messages"] for queue in self._answer("/v1/queues")["queues"]
                                    if queue["name"].startswith("parked.queue."))}
            wrong[:] = [f"the balance lacks {name}" for name in view["missing_nodes"]]
            wrong.extend(f"the balance of {kind} is not even: {account}" for kind, account in self.balance.items()
                         if account["unaccounted"] or (kind != "inboxes" and account["pending"] != parked.get(kind, 0)))
            wrong.extend(f"the balance of {kind} is empty" for kind in ("inboxes", "queues")
                         if not self.balance[kind]["made"])
            return not wrong
        self.nodes.within(ANSWER_LIMIT_S, is_even)
        return wrong
