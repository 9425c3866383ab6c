"""A fleet floods a hub with default limits, and apps in other sets must get all that was acknowledged.

"Floods" in test/e2e/README.md describes the load and what is demanded. With --sets 1 nothing crosses
between sets.
"""
import argparse
import collections
import contextlib
import re
import sys
import tempfile
import time

from hub import wait_until  # also puts scripts/ on the path
from flood import STALL_S, Fleet, Flood, Ledger, founding_owners, plan_outage
from local_cluster import LocalCluster
from rig.cluster import own_hosts
from rig.losses import IN_INBOXES, ON_THE_WAY, require_no_eviction
from rig.process import Failed, cpu_s, require, resident_bytes

MIB = 1 << 20
# These bounded caches may fill late: the store's with its three write buffers, Raft's of a set that gets only its
# devices' share at QoS 2, and all those of a set that was away.
STORE_MIB, RAFT_MIB, SET_MIB = 128, 8, 64
# Below this, the other caches are not full when half of the messages are acknowledged.
MEMORY_FROM_MESSAGES = 500_000
APPS = ["connected", "clean", "away", "shared"]


def find_planted_breaches():
    def verdict(*numbers, qos=2, ordered=True):
        fleet = Fleet("a/b", ["device"], 20, qos)
        fleet.senders[0].acknowledged = 3
        ledger = Ledger("app", fleet, ordered)
        ledger.note([(b"", 0, number) for number in numbers])
        return " ".join(ledger.breaches())
    assert verdict(0, 1, 2) == verdict(0, 1, 0, 2, qos=1) == verdict(2, 1, 0, ordered=False) == ""
    assert "missing" in verdict(0, 1) and "missing" in verdict(0, 2, 3) and "missing" in verdict(0, 1, 1, qos=1)
    assert "behind" in verdict(0, 2, 1) and "twice" in verdict(0, 1, 1, 2)


class Scene:
    def __init__(self, options, cluster):
        self.options, self.cluster = options, cluster
        self.outage = self.plan_outage() if options.outage else None
        self.victims = [cluster.node(number) for number in self.outage.victims] if self.outage else []
        self.nodes = [node for node in cluster.nodes if node not in self.victims]
        self.flood = Flood("flood", [node.address for node in self.nodes], founding_owners(options.sets), self.watch)
        self.flood.stall_s, self.flood.may_close_apps = options.patience, bool(self.outage)
        self.began = self.said_at = time.monotonic()

    def plan_outage(self):
        def settled():
            view = self.cluster.node(1).get("/v1/cluster")[1]
            counts = [node["replicas"] for node in view.get("nodes", [])]
            return (view.get("healthy") and not view["under_way"] and max(counts) - min(counts) <= 1
                    and all(len(one["replicas"]) == self.options.replicas for one in view["sets"][1:]) and view)
        return plan_outage(wait_until("the replicas are spread", settled, 90, 0.2))

    def say(self, text):
        self.said_at = time.monotonic()
        print(f"{self.said_at - self.began:6.1f} s  {text}: {self.flood.acknowledged()} acknowledged, apps have "
              f"{[one.count for one in self.flood.ledgers]}, nodes had {[size // MIB for size in self.peaks()]} MiB",
              flush=True)

    def peaks(self):
        return [resident_bytes(node.pid, "VmHWM") for node in self.nodes]

    def watch(self):
        require(all(node.pid for node in self.nodes), "a node has ended")
        require_no_eviction(self.nodes, [*ON_THE_WAY, IN_INBOXES])
        if time.monotonic() > self.said_at + 5:
            self.say("under way")

    def populate(self):
        """Where there are three sets, the apps of a fleet are at home in two, and its shared group spans both."""
        options, third = self.options, [3] * (self.options.sets >= 3)
        if self.outage:
            ways = {self.outage.living[0]: [self.outage.target]}
        else:
            ways = {1: [min(2, options.sets), *third]} | ({2: [1, *third]} if options.both else {})
        for source, targets in ways.items():
            fleet = self.flood.add_fleet(source, options.devices // len(ways), options.messages // len(ways),
                                         options.qos, self.outage.living if self.outage else ())
            homes = {"connected": targets[:1], "clean": targets[:1], "away": targets[-1:],
                     "shared": [targets[0], targets[-1]]}
            for kind in options.apps:
                if not (self.outage and kind == "clean"):  # A clean session ends with its connection.
                    self.flood.add_app(fleet, kind, *homes[kind])

    @contextlib.contextmanager
    def without_majority(self):
        """The victims return when the block is over and the time has passed."""
        for node in self.victims:
            node.kill()
        until = time.monotonic() + self.options.outage
        self.say(f"set {self.outage.target} has lost the nodes {self.outage.victims}")
        yield
        self.flood.pause(until - time.monotonic())
        self.cluster.heal(90)
        self.say("the nodes are back")

    def play(self):
        with self.flood as flood:
            self.populate()
            flood.connect()
            self.say("all are connected")
            if self.outage:
                flood.publish(self.options.messages // 10)
            with self.without_majority() if self.outage else contextlib.nullcontext():
                flood.publish(self.options.messages // 2)
                halfway = self.peaks()
                self.say("half is published")
                flood.publish()
                self.say("all is published")
            flood.collect()
            self.say("all has arrived")
        require_no_eviction(self.cluster.nodes, [*ON_THE_WAY, IN_INBOXES])
        print(f"processor time: {sum(cpu_s(node.pid) for node in self.cluster.nodes):.1f} s of the nodes, "
              f"and {time.process_time():.1f} s of the clients")
        if self.options.messages >= MEMORY_FROM_MESSAGES:
            self.judge_memory(halfway)

    def judge_memory(self, halfway):
        growth = max(now - then for now, then in zip(self.peaks(), halfway)) // MIB
        allowed = STORE_MIB + RAFT_MIB * self.options.sets * (self.options.qos == 2) + SET_MIB * bool(self.outage)
        said = f"a node has grown by {growth} MiB since half was published, and caches may take {allowed}"
        require(growth <= allowed, said)
        print(said)

    def show_counters(self):
        sums = collections.Counter()
        for node in self.cluster.nodes:
            with contextlib.suppress(Failed):
                sums.update(node.metrics())
        for name, value in sums.items():
            if value and re.search("between_sets|_way|brak|inbox|publishes_total|closed|dropped", name):
                print(f"        {name} {value:.0f}")


def read_options():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("program")
    parser.add_argument("--nodes", type=int, default=1, help="of the hub")
    parser.add_argument("--sets", type=int, default=2, help="of the hub")
    parser.add_argument("--replicas", type=int, default=3, help="of each set, if there are so many nodes")
    parser.add_argument("--devices", type=int, default=1000, help="in all")
    parser.add_argument("--messages", type=int, default=2_000_000, help="in all")
    parser.add_argument("--qos", type=int, choices=(1, 2), default=1, help="of devices and apps")
    parser.add_argument("--apps", nargs="+", choices=APPS, default=APPS, help="of each fleet")
    parser.add_argument("--patience", type=float, default=STALL_S, help="seconds without progress that are a stall")
    either = parser.add_mutually_exclusive_group()
    either.add_argument("--both", action="store_true", help="two sets flood each other, each with half of the load")
    either.add_argument("--outage", type=float, metavar="SECONDS", help="the apps' set has no majority for so long")
    options = parser.parse_args()
    if (options.both or options.outage) and options.sets < 2:
        parser.error("--both and --outage need --sets 2 or more")
    if options.outage and options.nodes <= options.replicas:
        parser.error("--outage stops one set while another goes on, so it needs more --nodes than --replicas")
    return options


def main():
    options = read_options()
    find_planted_breaches()
    with tempfile.TemporaryDirectory(prefix="causeway-flood-") as folder, LocalCluster.make(
            folder, options.nodes, options.sets, options.program, None, {"cluster": {"replicas": options.replicas}},
            own_hosts()) as cluster:
        scene = Scene(options, cluster)
        try:
            scene.play()
        except Failed:
            scene.show_counters()
            raise
    print("ok")


if __name__ == "__main__":
    try:
        main()
    except Failed as failure:
        sys.exit(f"FAILED  {failure}")
