"""The faults of the heavy nemesis, its rolling restart and its upgrade. Each leaves all nodes running."""
import collections
import contextlib
import itertools
import random
import signal
import time
from typing import Callable, Iterator

from flood import plan_outage
from heavy import damage
from heavy.bulk import Bulk
from heavy.devices import Devices
from heavy.floods import Floods
from heavy.growth import STAGES, Growth
from heavy.nodes import Nodes, serves
from heavy.recovery import REPLICAS, Recovery, sets_of
from heavy.spread import Spread
from rig.cluster import Node
from rig.losses import require_no_eviction
from rig.network_namespaces import Network
from rig.process import output_of, require

# How often each kind is in the deck. The deck is shuffled and played to its end, so that a long run has every kind.
DECK = {"short_outage": 4, "long_outage": 2, "outage_beyond_log": 1, "broken_refill": 1, "rolling_restart": 1,
        "kill_all": 1, "full_disk": 2, "flip_last_batch": 2, "flip_log": 1, "flip_table": 1, "missing_volume": 1,
        "missing_majority": 1, "lost_volume": 1, "flood": 1, "outage_in_flood": 1, "target_away": 1, "cut_link": 1,
        "cut_link_one_way": 1}
TARGET_AWAY_S = 60
BEYOND_LOG_LIMIT_S = 400
# What strikes a split, and in which stage. The child has no node while the parent prepares.
AIMS = [*(("parent", stage) for stage in STAGES), *(("child", stage) for stage in STAGES[1:]),
        *(("cancel", stage) for stage in STAGES[::2])]


def possible_kinds(nodes: int, sets: int) -> list[str]:
    """One set can be away while another goes on only if they are not on the same nodes."""
    return [kind for kind in DECK if kind != "target_away" or (nodes > REPLICAS and sets > 1)]


def version_of(program: str) -> list[int]:
    return [int(number) for number in output_of(program, "--version").split()[1].split(".")]


class Faults:
    def __init__(self, nodes: Nodes, network: Network, devices: Devices, bulk: Bulk, seed: int,
                 say: Callable[[str], None]) -> None:
        self.nodes, self.network, self.devices, self.bulk, self.say = nodes, network, devices, bulk, say
        self.random = random.Random(seed)
        self.recovery = Recovery(nodes, devices)
        self.counts: collections.Counter[str] = collections.Counter()
        self.growth = Growth(nodes, say)
        self.floods = Floods(nodes, self.growth.moves.owners, seed, say)
        self.hits: collections.Counter[str] = collections.Counter()  # of aimed faults, by the stage that they met
        self._aims: list[tuple[str, str]] = []

    @property
    def limit_s(self) -> int:
        return self.recovery.limit_s

    def deal(self, kinds: list[str]) -> Iterator[str]:
        deck = [kind for kind in kinds for _ in range(DECK[kind])]
        while True:
            yield from self.random.sample(deck, len(deck))

    def play(self, kind: str, *arguments: object) -> None:
        """A fault that finds nothing to damage returns False, and does not count."""
        self.say(kind)
        if getattr(self, kind)(*arguments) is not False:
            self.counts[kind] += 1
        self._recover()
        require_no_eviction(self.nodes.all)

    def play_in_split(self, kind: str) -> None:
        self.say("a split is asked for")
        self.growth.ask()
        self.growth.reach(self.random.choice(STAGES))
        self.play(kind)

    def aimed_at_split(self) -> bool:
        """Kills the leader of the parent or of the child, or cancels. A short stage may be over before it is seen."""
        self._aims = self._aims or self.random.sample(AIMS, len(AIMS))
        aim, stage = self._aims.pop()
        self.growth.ask()
        if not (split := self.growth.reach(stage)):
            return False
        self.say(f"  {aim} at {stage}: {split}")
        if aim == "cancel":
            self.growth.cancel()
        elif leader := self.growth.leader_of(split[aim]):
            with self._away(leader, "kill"):
                self._pause(0.2, 4)
        else:
            return False
        self.hits[f"{aim} at {split['stage']}"] += 1
        return True

    def spread_under_kills(self, spread: Spread) -> None:
        """The owner's leader is killed right behind the request, and then another node. The switch is short, so it
        may be over by then."""
        victim = self._leader_by_set().get(spread.owner) or self._victim()
        spread.ask()
        self._pause(0, 0.1)
        with self._away(victim, "kill"):
            self.say(f"  the prefix is now: {spread.view()}")
            self._pause(0.2, 3)
        with self._away(self._victim(), "kill"):
            self._pause(0.2, 3)
        spread.await_end()

    def revive(self) -> None:
        self.bulk.hurried = False
        self.network.heal()
        self.nodes.revive()
        self._recover()

    def _recover(self) -> None:
        if self.growth.asked:
            self._others_go_on()
            self.growth.await_end()
        self.say(f"  recovered after {self.recovery.demand():.1f} s")

    def _pause(self, least_s: float, most_s: float) -> None:
        self.nodes.sleep(self.random.uniform(least_s, most_s))

    def _victim(self, must_end: bool = False) -> Node:
        """Half of the time it is the leader of a set."""
        nodes = self.nodes.killable() if must_end else self.nodes.all
        leaders = [node for node in self._leaders() if node in nodes]
        return self.random.choice(leaders if leaders and self.random.random() < 0.5 else nodes)

    def _leaders(self) -> list[Node]:
        leading = self._leader_by_set().values()
        return [node for node in self.nodes.all if node in leading]

    def _leader_by_set(self) -> dict[int, Node]:
        """A node that was repaired has another number, so leaders are found by their names."""
        view = self.nodes.well()[0].get("/v1/cluster")[1]
        names = {one["id"]: one["name"] for one in view.get("nodes", [])}
        return {one["set"]: node for one in view.get("sets", []) for node in self.nodes.all
                if one["set"] != 0 and names.get(one["leader"]) == f"n{node.number}"}

    def _others_go_on(self) -> None:
        unanswered = self.devices.watch_answers()
        require(self.nodes.within(self.limit_s, lambda: not unanswered()),
                f"a majority is well, but for {self.limit_s} s nothing was acknowledged on {unanswered()}")

    @contextlib.contextmanager
    def _away(self, node: Node, how: str | None = None) -> Iterator[None]:
        how = how or self.random.choice(["kill", "stop", "freeze", "cut"])
        if node is self.nodes.spared and how != "cut":
            how = "freeze"
        self.say(f"  {how} node {node.number}")
        with self.nodes.trouble(node):
            if how == "freeze":
                node.signal(signal.SIGSTOP)
                yield
                node.signal(signal.SIGCONT)
            elif how == "cut":
                self.network.isolate(node.number)
                yield
                self.network.heal()
            else:
                (self.nodes.kill if how == "kill" else self.nodes.stop)(node)
                yield
                self.nodes.start(node)
        self.say(f"  node {node.number} is back")

    def short_outage(self) -> None:
        with self._away(self._victim()):
            self._pause(1, 8)

    def long_outage(self) -> None:
        with self._away(self._victim()):
            self._pause(8, 30)
            self._others_go_on()

    def _without(self, *nodes: Node) -> list[Node]:
        return [node for node in self.nodes.all if node not in nodes]

    def flood(self) -> None:
        with self.floods.connected(self.floods.both_ways(), self.nodes.all, self.limit_s) as flood:
            flood.publish()

    def outage_in_flood(self) -> None:
        """The leader of one of the two sets goes away while the ways between them are long."""
        ways = self.floods.both_ways()
        node = self._leader_by_set().get(next(iter(ways))) or self._victim()
        with self.floods.connected(ways, self._without(node), self.limit_s, share=0.5) as flood:
            flood.publish(flood.messages() * 0.6)
            with self._away(node):
                flood.publish()

    def target_away(self) -> bool:
        """The set of the apps has no majority for a minute, while that of the topics takes a flood for it."""
        if not (outage := plan_outage(self.nodes.all[0].read("/v1/cluster"))):
            return False
        victims = [self.nodes.cluster.node(number) for number in outage.victims]
        with self.floods.connected({self.random.choice(outage.living): outage.target}, self._without(*victims),
                                   self.limit_s, homes=outage.living) as flood:
            flood.publish(1)
            with contextlib.ExitStack() as away:
                for node in victims:
                    away.enter_context(self._away(node, "kill"))
                until = time.monotonic() + TARGET_AWAY_S
                flood.publish()
                flood.pause(until - time.monotonic())
            self.nodes.wait("the nodes serve again", lambda: all(map(serves, victims)), self.limit_s)
        return True

    def cut_link(self, both_ways: bool = True) -> None:
        """Two nodes that lead sets lose their link. The clients of the others must reach each other meanwhile."""
        leaders = {number: node for number, node in self._leader_by_set().items() if number in self.floods.owners}
        apart = [(a, b) for a, b in itertools.permutations(leaders, 2) if leaders[a] != leaders[b]]
        if apart:
            a, b = self.random.choice(apart)
            ways, one, other = {a: b, b: a}, leaders[a], leaders[b]
        else:
            ways, one = self.floods.both_ways(), self.random.choice([*leaders.values()] or self.nodes.all)
            other = self.random.choice(self._without(one))
        with self.nodes.trouble(one, other):
            with self.floods.connected(ways, self._without(one, other), self.limit_s, share=0.25) as flood:
                self.say(f"  nothing goes from node {one.number} to node {other.number}" + both_ways * ", or back")
                self.network.drop(one.number, other.number)
                if both_ways:
                    self.network.drop(other.number, one.number)
                flood.publish()
            self.network.heal()

    def cut_link_one_way(self) -> None:
        self.cut_link(both_ways=False)

    def _outrun(self, node: Node) -> bool:
        """Keeps the node away until the others have dropped entries that it lacks. False: they never did."""
        with self._away(node):
            self._others_go_on()
            # The others have committed something without it, so its log ends before the longest of theirs.
            theirs = [sets_of(other) for other in self.nodes.well()]
            ends = {number: max(one.get(number, {}).get("last_index", 0) for one in theirs)
                    for number in self._held(node)}
            outrun: list[int] = []

            def is_outrun() -> bool:
                self.nodes.sleep(1)
                outrun[:] = [number for number, at in self._compacted().items() if at > ends.get(number, at)]
                return bool(outrun)
            self.bulk.hurried = True
            self.nodes.within(BEYOND_LOG_LIMIT_S, is_outrun)
            self.bulk.hurried = False
            self.say(f"  the leaders no longer have what it lacks of the sets {outrun}")
            self.recovery.note_snapshots(node, outrun)
        return bool(outrun)

    def _held(self, node: Node) -> list[int]:
        view = self.nodes.well()[0].read("/v1/cluster")
        ids = [one["id"] for one in view["nodes"] if one["name"] == f"n{node.number}"]
        return [one["set"] for one in view["sets"] if any(each["node"] in ids for each in one["replicas"])]

    def _compacted(self) -> dict[int, float]:
        """For each set, the index up to which its leader has dropped the log."""
        return {int(name.split('"')[1]): index
                for metrics in (node.metrics() for node in self.nodes.well()) for name, index in metrics.items()
                if name.startswith("causeway_core_compacted_index{")
                and metrics.get(name.replace("compacted_index", "leading"))}

    def outage_beyond_log(self) -> bool:
        return self._outrun(self._victim())

    def broken_refill(self) -> bool:
        """A second fault strikes while a snapshot is on its way."""
        node = self._victim()
        if not self._outrun(node):
            return False
        caught = self.nodes.within(10, lambda: any(one["receives_snapshot"] for one in sets_of(node).values()))
        how = self.random.choice(["receiver", "sender", "disk"])
        if how == "disk":
            self._fill(node)
        else:
            with self._away(node if how == "receiver" else self.random.choice(self._leaders() or [node]), "kill"):
                self._pause(0.2, 2)
        return caught

    def rolling_restart(self, away_s: float = 1) -> None:
        for node in self.nodes.killable():
            self.nodes.command(node, "upgrade", "plan", f"n{node.number}", "--api", node.api, "--wait", self.limit_s)
            with self._away(node, "stop"):
                self.nodes.sleep(away_s)
                self._others_go_on()
            self._recover()

    def upgrade(self, program: str) -> None:
        """The steps of "Rolling upgrade of a cluster" in docs/operate/upgrade.md."""
        first = self.nodes.all[0]
        if version_of(self.nodes.program) <= [1, 3, 2]:
            self._replace_all(program)
        else:
            self.nodes.program = program
            self.rolling_restart()
        self.nodes.command(first, "upgrade", "finish", "--api", first.api, "--wait", self.limit_s)

        def has_risen() -> bool:
            view = first.get("/v1/cluster")[1]
            return "sets" in view and len({one.get("level") for one in view["nodes"] + view["sets"][1:]}) == 1
        self.nodes.wait("every set has the format level of the newer program", has_risen, self.limit_s)

    def _replace_all(self, program: str) -> None:
        """The steps of "Upgrade with all nodes stopped" in docs/operate/upgrade.md."""
        for node in self.nodes.all:
            self.say(f"  stop node {node.number}")
            self.nodes.stop(node)
            self._pause(0, 2)  # An operator goes from machine to machine.
        self.nodes.program = program
        for node in self.nodes.all:
            self.say(f"  start node {node.number} with the newer program")
            self.nodes.start(node)
            self._pause(0, 2)
        self._recover()

    def kill_all(self) -> None:
        for node in self.nodes.killable():
            self.nodes.kill(node)
        for node in self.nodes.killable():
            self.nodes.start(node)

    def full_disk(self) -> None:
        self._fill(self._victim())

    def _fill(self, node: Node) -> None:
        self.say(f"  fill the disk of node {node.number}")
        disk = self.nodes.disks[node]
        with self.nodes.trouble(node):
            # The hub frees files of its own, and the disk is to stay full.
            self.nodes.within(self.random.uniform(3, 15), disk.fill)
            self._others_go_on()
            disk.free()

    def flip_last_batch(self) -> bool:
        """This passes for a torn write, so the node may start without an entry that it has confirmed."""
        return self._damage(lambda node: damage.flip_in_log(node.folder / "data", True, self.random), "may")

    def flip_log(self) -> bool:
        return self._damage(lambda node: damage.flip_in_log(node.folder / "data", False, self.random), "must")

    def flip_table(self) -> bool:
        """The store notices this only when it reads the block, so the node is repaired in any case."""
        return self._damage(lambda node: damage.flip_in_table(node.folder / "data", self.random), "late")

    def _damage(self, flip: Callable[[Node], str | None], ends: str) -> bool:
        """`ends` says whether the start "may" or "must" end with status 3, or whether that can come "late"."""
        node = self._victim(must_end=True)
        with self.nodes.trouble(node), self.nodes.damage(node):
            with self._away(node, "kill"):
                # The damage is the only fault: a majority without this node has all that was acknowledged.
                self._others_go_on()
                place = flip(node)
            if not place:
                return False
            self.say(f"  a bit is flipped in {place}")
            self.nodes.wait(f"node {node.number} serves or ends",
                            lambda: node not in self.nodes.processes or serves(node), self.limit_s)
            if ends == "late":
                self.nodes.within(10, lambda: node not in self.nodes.processes)
            runs = node in self.nodes.processes
            require(not (runs and ends == "must"), f"node {node.number} serves with a flipped bit in {place}")
            self.say(f"  node {node.number} {'runs' if runs else 'has ended with status 3'}")
            if not runs or ends == "late":
                self._repair(node)
        return True

    def _repair(self, node: Node) -> None:
        """The steps of "A lost or damaged disk" in docs/operate/cluster.md."""
        self.nodes.stop(node)
        self.say(f"  repair node {node.number}")
        healthy = self.random.choice(self.nodes.well())
        self.nodes.command(healthy, "repair", f"n{node.number}", "--api", healthy.api, "--wait", 120)
        self.nodes.disks[node].erase()
        self.nodes.command(node, "join", "--config", node.folder / "config.json")
        self.nodes.start(node)

    def _stay_out(self, empty: list[Node]) -> None:
        for node in empty:
            self.nodes.start(node)
        require(not self.nodes.within(self.random.uniform(5, 12), lambda: any(map(serves, empty))),
                "a node serves from an empty data directory, although the cluster exists")

    def _without_volumes(self, chosen: list[Node]) -> None:
        self.say(f"  start the nodes {[node.number for node in chosen]} without their volumes")
        with self.nodes.trouble(*chosen):
            for node in chosen:
                self.nodes.kill(node)
                self.nodes.disks[node].detach()
            self._stay_out(chosen)
            for node in chosen:
                self.nodes.stop(node)
            for node in chosen:
                self.nodes.disks[node].attach()
                self.nodes.start(node)

    def missing_volume(self) -> None:
        self._without_volumes([self._victim(must_end=True)])

    def missing_majority(self) -> None:
        self._without_volumes(self.random.sample(self.nodes.killable(), len(self.nodes.all) // 2 + 1))

    def lost_volume(self) -> None:
        node = self._victim(must_end=True)
        self.say(f"  erase the volume of node {node.number}")
        with self.nodes.trouble(node):
            self.nodes.kill(node)
            self.nodes.disks[node].erase()
            self._stay_out([node])
            self._repair(node)
