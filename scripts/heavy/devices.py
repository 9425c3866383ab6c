"""The devices and apps whose history is judged, with payloads from 0 bytes to the largest that a packet holds.

A payload follows from the id of its message, so a subscriber compares every byte. An empty payload cannot hold an id,
so the id travels as the Correlation Data of MQTT 5.0.
"""
import random
import struct
from typing import Callable, Sequence

from fleet import Device, History, Publisher, Subscriber, far_from, names_in_each_set
from heavy.bulk import PAYLOAD_BYTES_MAX, TOPIC
from heavy.nodes import Nodes
from heavy.sleepers import Sleepers
from queue_workload import QueueApps
from site_workload import Site

CORRELATION = struct.Struct(">BHQ")
NOISE = random.Random(0).randbytes(2 << 20)
# The share of messages, and the least and the most bytes of their payloads. The mean is about 5 KB.
SIZES = {(0, 0): 50, (1, 200): 550, (200, 5000): 345, (5000, 70_000): 51, (70_000, PAYLOAD_BYTES_MAX): 3,
         (PAYLOAD_BYTES_MAX, PAYLOAD_BYTES_MAX): 1}
SILENCE_S = 6.0
QUIET_S = 20


def payload_of(number: int) -> bytes:
    chance = random.Random(number)
    size = chance.randint(*chance.choices(list(SIZES), list(SIZES.values()))[0])
    begin = chance.randrange(1 << 20)
    return NOISE[begin:begin + size]


class SizedPublisher(Publisher):
    def __init__(self, number: int, nodes: Nodes, history: History, qos: int, rate: float, sets: int) -> None:
        topics = names_in_each_set(f"sized/{qos}-{{}}/x", sets)
        super().__init__(f"sized-p{number}", nodes.cluster.addresses(number), history, topics, qos, number, rate,
                         silence_s=SILENCE_S)
        self.properties = lambda number, again: CORRELATION.pack(0x09, 8, number)

    def payload_of(self, number: int) -> bytes:
        return payload_of(number)


class SizedSubscriber(Subscriber):
    def number_of(self, properties: bytes, payload: bytes) -> int:
        number: int = CORRELATION.unpack(properties)[2]
        assert payload == payload_of(number), f"message {number} arrives with another payload, of {len(payload)} bytes"
        return number


class Hoarder(Subscriber):
    """It only subscribes to the bulk load, whose messages have no numbers, and leaves them all in its inbox."""

    def _take_publish(self, body: bytes) -> None:
        pass


class Devices:
    def __init__(self, nodes: Nodes, rate: float, seed: int, sets: int) -> None:
        """Each publisher gets a topic in each of `sets` even shares of the slots."""
        self.nodes, self.history = nodes, History()
        addresses = nodes.cluster.addresses
        sized = [SizedPublisher(qos, nodes, self.history, qos, rate / 4, sets) for qos in (1, 2)]
        plain = [Publisher(f"plain-p{qos}", addresses(2 + qos), self.history,
                           names_in_each_set(f"plain/{qos}-{{}}/x", sets), qos, 2 + qos, rate / 4, version=4,
                           silence_s=SILENCE_S) for qos in (1, 2)]
        self.publishers: list[Publisher] = [*sized, *plain]
        # The sleeper is away until the end, so what it is owed must pass through every snapshot and repair.
        self.sleeper = self._subscriber(Subscriber, "sleeper", 1, "plain/#", 1)
        self.owed: dict[Subscriber, Sequence[Publisher]] = {
            self._subscriber(SizedSubscriber, "sized-s1", 2, "sized/#", 1): sized,
            self._subscriber(SizedSubscriber, "sized-s2", 3, "sized/#", 2): sized,
            self._subscriber(Subscriber, "plain-s2", 1, "plain/#", 2): plain}
        self.owed_to_sleeper = plain
        # The hoarder never returns. Its inbox fills up to the limit, which gives snapshots a real size. It is at home
        # in another set than its topic, so bulk and judged messages share a way between two sets.
        topic = TOPIC.replace("%i", "0")
        self.hoarder = Hoarder(far_from(topic, "hoarder-{}"), addresses(1), History(), topic, 1)
        self.site = Site(nodes.cluster, self.history, rate / 4, silence_s=SILENCE_S)
        self.sleepers = Sleepers(nodes, self.history, rate / 4, seed, sets, SILENCE_S)
        self.apps = QueueApps(nodes.all, self.history, seed)

    def _subscriber(self, kind: type[Subscriber], name: str, first: int, topics: str, qos: int) -> Subscriber:
        return kind(name, self.nodes.cluster.addresses(first), self.history, topics, qos, silence_s=SILENCE_S)

    def start(self, sleeper_leaves: bool = True) -> None:
        self.apps.define()
        subscribers = [one.start() for one in (*self.owed, self.sleeper)]
        self.nodes.wait("the subscribers are in", lambda: all(one.subscribed for one in subscribers), 30)
        if sleeper_leaves:
            self.sleeper.finish()
        else:
            self.owed[self.sleeper] = self.owed_to_sleeper
        self.site.start()
        self.sleepers.start()
        for publisher in self.publishers:
            publisher.start()
        self.apps.start()

    def start_hoarding(self) -> None:
        self.hoarder.start()
        self.nodes.wait("the hoarder is in", lambda: self.hoarder.subscribed, 30)
        self.hoarder.finish()

    def _all(self) -> list[Device]:
        return [*self.publishers, *self.owed, *self.site.devices(), *self.sleepers.devices()]

    def problem(self) -> str | None:
        problems = [f"{one.name}: {one.problem}" for one in self._all() if one.problem]
        return problems[0] if problems else self.apps.problem

    def acknowledged(self) -> int:
        return sum(len(one.acked) for one in self.publishers)

    def acknowledged_bytes(self) -> int:
        return sum(len(one.payload_of(number)) for one in self.publishers for number in list(one.acked))

    def watch_answers(self) -> Callable[[], list[str]]:
        """The function names the topics on which nothing that was sent after this call has been acknowledged.

        Each publisher has a topic in every set."""
        first = {one: one.base + one.sent for one in self.publishers}

        def unanswered() -> list[str]:
            return sorted(topic for one, begin in first.items() for topic in set(one.topics) - {
                one.topic_of(number) for number in range(begin, one.base + one.sent) if number in one.acked})
        return unanswered

    def finish(self) -> list[str]:
        """Lets everybody collect what is owed, and returns what is wrong with the shared subscriptions. If anything
        else does not come, the checker says what."""
        self.apps.running = False
        for publisher in self.publishers:
            publisher.finish(90)
        if self.sleeper not in self.owed:
            woken = self._subscriber(Subscriber, self.sleeper.name, 2, self.sleeper.filter, self.sleeper.qos)
            woken.began = woken.subscribed = True
            self.owed[woken.start()] = self.owed_to_sleeper
        for subscriber, publishers in self.owed.items():
            self._collect(subscriber, {number for one in publishers for number in one.acked})
            subscriber.finish()
        self.apps.finish()
        return [*self.site.finish(), *self.sleepers.finish()]

    def _collect(self, subscriber: Subscriber, owed: set[int]) -> None:
        while missing := owed - set(subscriber.delivered):
            count = len(subscriber.delivered)
            if not self.nodes.within(QUIET_S, lambda: len(subscriber.delivered) > count):
                return
            owed = missing

    def abandon(self) -> None:
        self.apps.running = False
        for device in self._all():
            device.running = False
