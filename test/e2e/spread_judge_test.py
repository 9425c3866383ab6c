"""The heavy nemesis excuses the order only of the QoS 2 messages that are in flight while their prefix is spread."""
import pathlib
import sys
import threading
import types
import unittest
from unittest import mock

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "scripts"))
from fleet import History  # noqa: E402
from heavy.spread import Spread  # noqa: E402


class Cluster:
    """Stands in for the nodes, and for the one node that answers."""

    def __init__(self):
        self.cluster = types.SimpleNamespace(sets=4, addresses=lambda first=1: [])
        self.state = "pending"

    def well(self):
        return [self]

    def post(self, path, body):
        return 200, {}

    def get(self, path):
        return 200, {"prefixes": [{"state": self.state}]}

    def within(self, seconds, condition):
        return condition()

    def wait(self, what, condition, seconds):
        condition()


class Judge(unittest.TestCase):
    def setUp(self):
        self.nodes, self.history = Cluster(), History()
        ticks = iter(range(1000, 10**12, 1000))
        self.enterContext(mock.patch("time.monotonic_ns", lambda: next(ticks)))
        self.spread = Spread(self.nodes, self.history, 100)
        self.addCleanup(self.spread.abandon)
        self.spread.late.start = lambda: None
        self.others = set(threading.enumerate())

    def send(self, *numbers, qos=2):
        for number in numbers:
            self.history.write("sent", "press", id=number, qos=qos)

    def deliver(self, *numbers, qos=2, to=None):
        for number in numbers:
            self.history.write("delivered", to or self.spread.member.name, id=number, qos=qos)

    def end_switch(self):
        self.nodes.state = "spread"
        for watcher in set(threading.enumerate()) - self.others:
            watcher.join(60)

    def excused(self):
        """Ends the fault, and returns the messages of which the checker will ask no order."""
        self.spread.await_end()
        self.spread._excuse_the_switch()
        return sorted(fields["id"] for kind, _, _, fields in self.history.events if kind == "drained")

    def test_what_is_in_flight_during_the_switch_is_excused(self):
        self.send(1, 2, 3)
        self.deliver(1)
        self.spread.ask()
        self.send(4)
        self.deliver(3)
        self.end_switch()
        self.deliver(4, 2)
        self.assertEqual(self.excused(), [2, 3, 4])

    def test_what_is_sent_after_the_switch_is_judged_although_the_fault_goes_on(self):
        self.spread.ask()
        self.end_switch()
        self.send(1, 2)
        self.deliver(2, 1)
        self.assertEqual(self.excused(), [])

    def test_qos_1_and_plain_subscribers_are_judged_during_the_switch(self):
        self.spread.ask()
        self.send(1, 2, qos=1)
        self.deliver(2, 1, qos=1)
        self.send(3, 4)
        self.deliver(4, 3, to=self.spread.early.name)
        self.end_switch()
        self.assertEqual(self.excused(), [])


if __name__ == "__main__":
    unittest.main()
