"""A fleet whose prefix is spread in the middle of the run (docs/decisions/0070-spread-prefixes.md), and its apps.

Plain apps read only half of the devices, so that the others' messages stay in their homes. The shared subscription has
one member, which is therefore owed all of them and in order. The history knows it as a plain subscriber.
"""
import contextlib
import http.client
import itertools
import threading
import time

from fleet import Device, History, Publisher, Subscriber, far_from, names_in_each_set, set_of
from heavy.devices import SILENCE_S
from heavy.nodes import Nodes
from rig.process import require
from rig.report import Json
from site_workload import collect

PREFIX = "acme/dallas"
PATH = "/v1/cluster/spread"
QUEUE = "spread-copies"
# A queue without order keeps each message in the set that logged its publish.
RULES: list[Json] = [{"id": QUEUE, "sql": f"SELECT VALUE raw_payload() FROM '{PREFIX}/#'",
                      "actions": [{"queue": {"name": QUEUE}}]}]
FIRST_NUMBER = 70  # The ids of its messages begin at this times 10⁹, apart from those of other workloads.
SPREAD_LIMIT_S = 120
WATCH_EVERY_S = 0.1


class Spread:
    def __init__(self, nodes: Nodes, history: History, rate: float) -> None:
        """Nothing happens before `start`. The sets must not split."""
        self.nodes, self.history = nodes, history
        self.owner: int = set_of(PREFIX, nodes.cluster.sets)
        # Each set is the home of four devices: for QoS 1 and 2, with and without a plain subscriber.
        kinds = [(name, qos, leaf) for qos, leaf in itertools.product((1, 2), ("up", "log"))
                 for name in names_in_each_set(f"press-{leaf}{qos}-{{}}", nodes.cluster.sets)]
        self.publishers = [Publisher(name, nodes.cluster.addresses(1 + index), history, [f"{PREFIX}/{name}/{leaf}"],
                                     qos, FIRST_NUMBER + index, rate / len(kinds), silence_s=SILENCE_S)
                           for index, (name, qos, leaf) in enumerate(kinds)]
        self.member = self._app("worker", f"$share/workers/{PREFIX}/#")
        self.early = self._app("early", f"{PREFIX}/+/up")
        # It subscribes behind the switch, to a device whose messages have not gone to the owner since.
        self.watched = next(one for one in reversed(self.publishers) if self._home_of(one) != self.owner)
        self.late = self._app("late", self.watched.topics[0])
        self._owed_to_late_from = 0
        # The switch lasts from the request until a node first calls the prefix spread, on the history's clock.
        self.asked_us = self.ended_us = 0
        self.at_home = 0  # publishes at QoS 1 that were logged in a home other than the owner

    def _app(self, name: str, topic_filter: str) -> Subscriber:
        return Subscriber(far_from(PREFIX, f"spread-{name}-{{}}"), self.nodes.cluster.addresses(), self.history,
                          topic_filter, 2, silence_s=SILENCE_S)

    def _home_of(self, device: Device) -> int:
        return int(set_of(device.name, self.nodes.cluster.sets))

    def _subscribe(self, app: Subscriber) -> None:
        app.start()
        self.nodes.wait(f"{app.name} is in", lambda: app.subscribed, 60)

    def start(self) -> None:
        self._subscribe(self.early)
        self._subscribe(self.member)
        for name in (self.member.name, QUEUE):
            self.history.write("subscribed", name, filter=f"{PREFIX}/#", qos=2, persistent=True)
        for one in self.publishers:
            one.start()

    def ask(self) -> None:
        self.asked_us = time.monotonic_ns() // 1000
        self.nodes.wait(f"{PREFIX} is listed", lambda: any(
            node.post(PATH, {"prefix": PREFIX})[0] == 200 for node in self.nodes.well()), SPREAD_LIMIT_S)
        threading.Thread(target=self._watch_the_switch, daemon=True).start()

    def _watch_the_switch(self) -> None:
        """Notes the end of the switch when it happens, which may be long before the end of the fault."""
        while self.member.running and not self.ended_us:
            with contextlib.suppress(http.client.HTTPException, ValueError):  # The node was killed while it answered.
                self._is_spread()
            time.sleep(WATCH_EVERY_S)

    def _is_spread(self) -> bool:
        """Whether every set has made the switch. The first time that it has, `ended_us` is set."""
        if self.view().get("state") != "spread":
            return False
        self.ended_us = self.ended_us or time.monotonic_ns() // 1000
        return True

    def view(self) -> Json:
        """What a node that is well says of the prefix; nothing if it does not answer."""
        return dict(next(iter(self.nodes.well()[0].get(PATH)[1].get("prefixes", [])), {}))

    def await_end(self) -> None:
        is_spread = self.nodes.within(SPREAD_LIMIT_S, self._is_spread)
        require(is_spread, f"{PREFIX} is not spread {SPREAD_LIMIT_S} s after the kills: {self.view()}")
        # A gateway hears of it only behind its last result from the owner, which a publish at QoS 1 waits for.
        first = {one: one.base + one.sent for one in self.publishers if one.qos == 1}
        self.nodes.wait("the fleet goes on", lambda: all(max([0, *one.acked]) >= number
                                                         for one, number in first.items()), SPREAD_LIMIT_S)
        self._subscribe(self.late)
        self._owed_to_late_from = self.watched.base + self.watched.sent

    def _all(self) -> list[Device]:
        return [*self.publishers, self.member, self.early, self.late]

    def problem(self) -> str | None:
        return next((f"{one.name}: {one.problem}" for one in self._all() if one.problem), None)

    def finish(self) -> list[str]:
        """Lets the apps collect, and returns what is wrong beyond what the history's checker will say."""
        if not self.late.subscribed:
            return [f"{PREFIX} was never spread"]
        for one in self.publishers:
            one.finish(90)
        acked = {number: one for one in self.publishers for number in one.acked}
        collect([self.member], set(acked))
        collect([self.early], {number for number, one in acked.items() if one.topics[0].endswith("/up")})
        collect([self.late], {number for number in self.watched.acked if number >= self._owed_to_late_from})
        for app in (self.member, self.early, self.late):
            app.finish()
        self._drain(acked)
        self._excuse_the_switch()
        twice = [number for number, one in acked.items() if one.qos == 2 and self.member.delivered.get(number, 0) > 1]
        wrong = [f"the shared subscription got {len(twice)} messages twice at QoS 2: {twice[:5]}"] if twice else []
        return wrong + ([] if self.at_home else [f"no publish under {PREFIX} was logged at home"])

    def _drain(self, acked: dict[int, Publisher]) -> None:
        for message in self.nodes.all[0].drain_messages(QUEUE, wait_s=2):
            self.history.write("drained", QUEUE, id=int(message["payload"]))
            one = acked.get(int(message["payload"]))
            if one and one.qos == 1 and message["set"] == self._home_of(one) != self.owner:
                self.at_home += 1

    def _excuse_the_switch(self) -> None:
        """A QoS 2 message for a shared subscription may be overtaken if it is in flight during the switch
        (docs/concepts/guarantees.md, "Overtaken"). The checker asks no order of what was `drained`, so the deliveries
        of those messages become that."""
        events = self.history.events
        sent_before = {fields["id"] for kind, _, at, fields in events if kind == "sent" and at < self.ended_us}
        for index, (kind, who, at, fields) in enumerate(events):
            if (kind == "delivered" and who == self.member.name and fields["qos"] == 2 and at > self.asked_us
                    and fields["id"] in sent_before):
                events[index] = "drained", who, at, {"id": fields["id"]}

    def abandon(self) -> None:
        for device in self._all():
            device.running = False
