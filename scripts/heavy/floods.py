"""Bursts that saturate the hub for a while, beside the other loads. test/e2e/flood.py makes and judges each."""
import contextlib
import random
from typing import Callable, Iterator, Sequence

from flood import Flood
from heavy.nodes import Nodes
from rig.cluster import Node
from rig.process import require

DEVICES = 500  # of each fleet
MESSAGES = {1: 100_000, 2: 40_000}  # of each fleet, by their QoS


class Floods:
    def __init__(self, nodes: Nodes, owners: Sequence[int], seed: int, say: Callable[[str], None]) -> None:
        """`owners` has the set of each slot, and follows the splits."""
        self.nodes, self.owners, self.say = nodes, owners, say
        self.random = random.Random(f"{seed}/floods")
        self.count = self.acknowledged = 0

    def both_ways(self) -> dict[int, int]:
        """Two sets that are each other's target. The only set of a hub is its own."""
        sets = sorted(set(self.owners))
        chosen = self.random.sample(sets, min(2, len(sets)))
        return dict(zip(chosen, reversed(chosen)))

    @contextlib.contextmanager
    def connected(self, ways: dict[int, int], at: Sequence[Node], stall_s: float, share: float = 1,
                  homes: Sequence[int] = ()) -> Iterator[Flood]:
        """Each source set in `ways` gets a fleet, whose apps are at home in its target. The block lets them publish,
        and at its end the apps must get all. Clients may be closed, but every fleet must be served."""
        self.count += 1
        qos = 2 if self.count % 3 == 0 else 1
        messages = int(share * MESSAGES[qos])
        with Flood(f"flood{self.count}", [node.address for node in at], self.owners, self.nodes.check) as flood:
            flood.stall_s, flood.may_close_devices, flood.may_close_apps = stall_s, True, True
            for source, target in ways.items():
                self.say(f"  {messages} messages at QoS {qos} are to go from set {source} to set {target}")
                fleet = flood.add_fleet(source, DEVICES, messages, qos, homes)
                flood.add_app(fleet, "connected", target)
                flood.add_app(fleet, "away", target)
                flood.add_app(fleet, "shared", target, target)
            flood.connect()
            yield flood
            self.acknowledged += flood.acknowledged()
            self.say(f"  {flood.acknowledged()} are acknowledged, and {flood.closed_devices} devices were closed")
            require(all(one.acknowledged() for one in flood.fleets), "all devices of a fleet were closed unanswered")
            flood.collect()
            self.say("  the apps have got them all")
