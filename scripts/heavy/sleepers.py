"""Persistent sessions that leave and return: a fleet that is sent broadcasts, and workers of a shared subscription.

The history judges the fleet. The workers are judged here, because the history's checker owes no member anything.
"""
import random
import struct
import threading
import time
from typing import Sequence

from fleet import Device, History, Publisher, Subscriber, names_in_each_set
from heavy.nodes import Nodes
from site_workload import collect

FIRST_NUMBER = 60  # The ids of its messages begin at this times 10⁹, apart from those of other workloads.
SLOTS = 1024
# Offline sessions share a log once a set has eight with the same filter (docs/decisions/0093-audiences.md).
SLEEPERS_PER_SET = 12
WORKERS = 4
RECEIVE_MAXIMUM = struct.pack(">BH", 0x21, 10)  # It is small, so that a backlog outlasts the return of one worker.
AWAKE_S_MAX = 4.0
ASLEEP_S_MAX = 10.0


class Sleeper(Subscriber):
    """It drops its connection without DISCONNECT and stays away, both after drawn times, until `stay` is set."""

    def __init__(self, name: str, addresses: Sequence[tuple[str, int]], history: History, topic_filter: str, qos: int,
                 silence_s: float) -> None:
        super().__init__(name, addresses, history, topic_filter, qos, silence_s=silence_s)
        self.connect_properties = RECEIVE_MAXIMUM
        self.random, self.asleep_s_max = random.Random(name), ASLEEP_S_MAX
        self.stay = threading.Event()
        self.sleeps = 0
        self._leaves_at = self._returns_at = 0.0

    def _serve(self) -> None:
        self.stay.wait(self._returns_at - time.monotonic())
        super()._serve()

    def connected(self) -> None:
        super().connected()
        self._leaves_at = time.monotonic() + self.random.uniform(0, AWAKE_S_MAX)

    def work(self) -> float:
        if self.subscribed and not self.stay.is_set() and time.monotonic() > self._leaves_at:
            self._returns_at = time.monotonic() + self.random.uniform(0, self.asleep_s_max)
            self.sleeps += 1
            raise OSError("it goes to sleep")
        return 0.5


class Sleepers:
    def __init__(self, nodes: Nodes, history: History, rate: float, seed: int, sets: int, silence_s: float) -> None:
        """The fleet and the workers each get `rate` deliveries a second, from topics in each of `sets` even shares of
        the slots."""
        def sleeper(index: int, name: str, to: History, topic_filter: str, qos: int) -> Sleeper:
            made = Sleeper(name, nodes.cluster.addresses(1 + index), to, topic_filter, qos, silence_s)
            made.random.seed(f"{seed}/{name}")
            return made

        def publishers(stem: str, first: int, per_s: float) -> list[Publisher]:
            return [Publisher(f"{stem}-p{qos}", nodes.cluster.addresses(qos), history,
                              names_in_each_set(f"{stem}/{qos}-{{}}/x", sets), qos, first + qos, per_s / 2,
                              silence_s=silence_s) for qos in (1, 2)]
        self.nodes = nodes
        names = names_in_each_set("sleeper-{}", min(SLEEPERS_PER_SET * sets, SLOTS))
        self.fleet = [sleeper(index, name, history, "broadcast/#", 1 + index % 2) for index, name in enumerate(names)]
        for one in self.fleet:
            one.asleep_s_max += len(names) / 4  # This keeps a large fleet below eight logins a second.
        self.workers = [sleeper(index, name, History(), "$share/shifts/tasks/#", 2)
                        for index, name in enumerate(names_in_each_set("shift-{}", WORKERS))]
        self.broadcasters = publishers("broadcast", FIRST_NUMBER, rate / len(names))
        self.producers = publishers("tasks", FIRST_NUMBER + 2, rate)
        self.subscribers, self.publishers = [*self.fleet, *self.workers], [*self.broadcasters, *self.producers]

    def devices(self) -> list[Device]:
        return [*self.subscribers, *self.publishers]

    def start(self) -> None:
        for subscriber in self.subscribers:
            subscriber.start()
        self.nodes.wait("the sleepers are in", lambda: all(one.subscribed for one in self.subscribers), 60)
        for publisher in self.publishers:
            publisher.start()

    def finish(self) -> list[str]:
        """Wakes everybody to collect, and returns what is wrong with the shared subscription."""
        for publisher in self.publishers:
            publisher.finish(90)
        for one in self.subscribers:
            one.stay.set()
        broadcasts = {number for publisher in self.broadcasters for number in publisher.acked}
        for one in self.fleet:
            if not broadcasts <= set(one.delivered) and collect([one], broadcasts):
                break  # The run has failed, and the checker says what is missing.
        collect(self.workers, {number for publisher in self.producers for number in publisher.acked})
        for one in self.subscribers:
            one.running = False
        for one in self.subscribers:
            one.finish()
        return judge_workers(self.producers, self.workers)

    def counts(self) -> dict[str, int]:
        return {"broadcasts": sum(len(one.acked) for one in self.broadcasters), "sleepers": len(self.fleet),
                "sleeps": sum(one.sleeps for one in self.fleet),
                "tasks": sum(len(one.acked) for one in self.producers),
                "worker_absences": sum(one.sleeps for one in self.workers)}


def judge_workers(producers: Sequence[Publisher], workers: Sequence[Subscriber]) -> list[str]:
    """Every acknowledged message must have reached a worker, and one at QoS 2 only once."""
    times = [(number, one.qos, sum(worker.delivered.get(number, 0) for worker in workers))
             for one in producers for number in one.acked]
    wrong = {"never got": [number for number, _, count in times if not count],
             "got more than once at QoS 2": [number for number, qos, count in times if qos == 2 and count > 1]}
    return [f"messages that the workers {what}: {len(which)}, such as {which[:5]}"
            for what, which in wrong.items() if which]
