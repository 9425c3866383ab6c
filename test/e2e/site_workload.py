"""A small fleet that is laid out as real ones are, for both forms of scripts/nemesis.

All its topics are under one prefix, and its client ids have nothing to do with them. An app on a wildcard is judged
with the history. A shared group is judged here, because the history's checker owes no member anything.
"""
import time

from fleet import History, Publisher, Subscriber, far_from, names_in_each_set
from rig.process import wait_until

PREFIX = "site/7"
FIRST_NUMBER = 50  # The ids of its messages begin at this times 10⁹, apart from those of other workloads.
QUIET_S = 30


class Site:
    def __init__(self, cluster, history, rate, **more):
        def name(pattern, index):
            return names_in_each_set(pattern, 4)[index]
        self.publishers = [Publisher(name("8c1f64{:06x}", index), cluster.addresses(1 + index), history,
                                     [f"{PREFIX}/{index}/up"], 1 + index % 2, FIRST_NUMBER + index, rate / 4, **more)
                           for index in range(4)]
        self.app = Subscriber(far_from(PREFIX, "dashboard-{}"), cluster.addresses(2), history, f"{PREFIX}/+/up", 2,
                              **more)
        self.members = [Subscriber(name("worker-{}", index), cluster.addresses(1 + index), History(),
                                   f"$share/workers/{PREFIX}/#", 1, **more) for index in (0, 1, 3)]
        self.subscribers = [self.app, *self.members]

    def devices(self):
        return [*self.subscribers, *self.publishers]

    def start(self):
        for one in self.subscribers:
            one.start()
        wait_until("the apps of the site are in", lambda: all(one.subscribed for one in self.subscribers), 30)
        for one in self.publishers:
            one.start()

    def finish(self):
        """Lets the apps collect, and returns what is wrong with the shared group."""
        for one in self.publishers:
            one.finish(90)
        owed = {number for one in self.publishers for number in one.acked}
        collect([self.app], owed)
        missing = collect(self.members, owed)
        for one in self.subscribers:
            one.finish()
        return [f"the shared group lacks {len(missing)} messages, such as {min(missing)}"] if missing else []


def collect(subscribers, owed):
    """Returns what none of them has, once that has not become less for a while."""
    moved_at = time.monotonic()
    while owed and time.monotonic() < moved_at + QUIET_S:
        time.sleep(0.1)
        missing = {number for number in owed if not any(number in one.delivered for one in subscribers)}
        if missing != owed:
            owed, moved_at = missing, time.monotonic()
    return owed
