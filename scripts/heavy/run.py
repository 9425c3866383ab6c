"""One run of the heavy nemesis, from its options to its summary. scripts/nemesis calls it inside its network."""
import argparse
import subprocess
import time
import traceback
from pathlib import Path
from typing import Iterator

from heavy.bulk import Bulk
from heavy.devices import Devices
from heavy.faults import DECK, Faults, possible_kinds
from heavy.nodes import Nodes
from heavy.records import Records
from heavy.spread import RULES as SPREAD_RULES, Spread
from rig.losses import require_no_eviction
from rig.network_namespaces import Network, Unsupported
from rig.process import Failed, require
from rig.report import Json

FLOORS_FROM_S = 900  # A run of this length must have played every kind of fault.
WARM_UP_S = 15  # of load before a rolling restart or an upgrade, and after it
# With splits, one machine runs three replicas of dozens of sets, under a load that was measured with few.
SPLITS_LOAD = 0.3
SPLITS_RECOVERY_S = 120
OVERTIME_S = 900  # for the splits that are missing at the end
BREACHES_MAX = 5
PLANNED_AT_REST = ("rolling_restart", "target_away")  # These faults need replicas that stay where they are.


def add_arguments(parser: argparse.ArgumentParser) -> None:
    group = parser.add_argument_group("the heavy form")
    group.add_argument("--heavy", action="store_true", help="default limits, much load and long faults")
    group.add_argument("--load", type=float, metavar="SHARE",
                       help="the bulk load, as a share of what the cluster took at the start; default: 0.7, "
                       f"or {SPLITS_LOAD} with --splits")
    group.add_argument("--splits", type=int, default=0, metavar="N",
                       help="so many splits must complete under the faults, spread over --duration")
    group.add_argument("--records", type=int, default=0, metavar="N",
                       help="so many publishes at QoS 2 go through a rule into a stream, and are judged there")
    group.add_argument("--spread", action="store_true",
                       help="the prefix of one more fleet is spread under kills, after a third of --duration")
    instead = group.add_mutually_exclusive_group()
    instead.add_argument("--faults", nargs="+", choices=DECK, metavar="KIND", help=f"only these of: {', '.join(DECK)}")
    instead.add_argument("--rolling", type=float, metavar="SECONDS",
                         help="instead of faults, one rolling restart with each node away for so long")
    instead.add_argument("--upgrade-from", type=lambda path: str(Path(path).resolve()), metavar="OLDER",
                         help="instead of faults, begin with this program and upgrade to --program")


class Run:
    default_limits = False

    def __init__(self, options: argparse.Namespace, folder: Path, network: Network) -> None:
        self.options, self.folder, self.began = options, folder, time.monotonic()
        self.nodes = Nodes(folder, network, options.sets, options.upgrade_from or options.program, self.default_limits)
        if not options.upgrade_from:
            self.nodes.cluster.mix_lanes()
        self.devices = Devices(self.nodes, options.rate, options.seed, options.sets + 2 * options.splits)
        self.bulk = Bulk(self.nodes, options.program, options.seed)
        self.faults = Faults(self.nodes, network, self.devices, self.bulk, options.seed, self.say)
        self.records = Records(self.nodes.all, self.nodes.well, options.records)
        self.spread = Spread(self.nodes, self.devices.history, options.rate) if options.spread else None
        self.kinds: list[str] = options.faults or possible_kinds(options.nodes, options.sets + options.splits)
        self.breaches: list[str] = []  # that did not end the run
        self.collected = False
        self.seconds = 0.0

    def say(self, text: str) -> None:
        """The time of day is there to find the place in the logs of the nodes."""
        line = f"{time.strftime('%H:%M:%S', time.gmtime())} {time.monotonic() - self.began:6.1f}  {text}"
        with open(self.folder / "faults.txt", "a") as log:
            print(line, file=log)
        if self.options.verbose or not text.startswith(" "):
            print(line, flush=True)

    def perform(self) -> None:
        self.nodes.create()
        if self.records.count or self.spread:
            self.records.define(SPREAD_RULES if self.spread else ())
        self.devices.start()
        if self.spread:
            self.spread.start()
        if not self.options.upgrade_from:
            self.devices.start_hoarding()
        self.bulk.measure()
        self.say("the cluster takes, in messages a second: "
                 + ", ".join(f"{rate:.0f} of {size} bytes" for size, rate in self.bulk.capacity.items()))
        self.bulk.start(self.options.load or (SPLITS_LOAD if self.options.splits else 0.7))
        if self.records.count:
            self.records.start(max(self.options.duration, 1))
        self.began = time.monotonic()
        try:
            if self.options.rolling:
                self._between_calms("rolling_restart", self.options.rolling)
            elif self.options.upgrade_from:
                self._between_calms("upgrade", self.options.program)
                # Below format level 13 a busy way between two sets evicts, so these loads wait for the finish.
                self.devices.start_hoarding()
                self.faults.play("flood")
            elif self.options.splits:
                self._torment_with_splits(self.options.duration)
            else:
                self._torment()
        finally:
            self.seconds = time.monotonic() - self.began
        self.bulk.stop()
        self.say("the faults are over, and subscribers and apps collect")
        self.breaches += self.devices.finish()
        if self.spread:
            self.breaches += self.spread.finish()
        self.collected = True
        if self.records.count:
            self.breaches += self.records.finish()
        if self.options.splits:
            self.breaches += self.faults.growth.judge_balance()
        require_no_eviction(self.nodes.all)
        for node in self.nodes.all:
            self.nodes.stop(node)

    def problems(self) -> list[str]:
        found = self.devices.problem(), self.bulk.problem, self.records.problem(), self.spread and self.spread.problem()
        return [problem for problem in found if problem]

    def _between_calms(self, kind: str, argument: object) -> None:
        self.nodes.sleep(WARM_UP_S)
        self.faults.play(kind, argument)
        self.nodes.sleep(WARM_UP_S)

    def _torment(self) -> None:
        kinds = self.kinds
        deck = self.faults.deal(kinds)
        until, accepted = self.began + self.options.duration, -1
        # Faults go on while records are left, unless those stand still.
        while time.monotonic() < until or accepted < self.records.accepted() < self.records.count:
            accepted = self.records.accepted()
            self.faults.play(next(deck))
            if self.problems():
                return
            if self.spread and not self.spread.asked_us and time.monotonic() > self.began + self.options.duration / 3:
                self.faults.play("spread_under_kills", self.spread)
        if self.options.duration >= FLOORS_FROM_S:
            # How many faults fit into the time depends on the machine, so what is missing is played now.
            for kind in 3 * kinds:
                if not self.faults.counts[kind]:
                    self.faults.play(kind)
            missing = [kind for kind in kinds if not self.faults.counts[kind]]
            require(not missing, f"floor: these faults never struck: {', '.join(missing)}")

    def _torment_with_splits(self, splits_s: float) -> None:
        """The splits are spread over the first `splits_s` seconds. A breach fails the run, but ends it only if the
        cluster does not recover from it."""
        growth, wanted = self.faults.growth, self.options.splits
        deck = self.faults.deal(self.kinds)
        self.faults.recovery.limit_s = SPLITS_RECOVERY_S
        until = self.began + self.options.duration
        while time.monotonic() < until + (OVERTIME_S if growth.completed() < wanted else 0):
            try:
                self._play_with_splits(deck, splits_s)
            except Exception as problem:
                self.breaches.append(text_of(problem))
                self.say(f"FAIL {self.breaches[-1]}")
                self.faults.revive()
            require(not self.problems() and len(self.breaches) < BREACHES_MAX, "the run cannot go on")
        if growth.completed() < wanted:
            self.breaches.append(f"floor: {growth.completed()} splits are complete, and {wanted} are demanded")

    def _play_with_splits(self, deck: Iterator[str], splits_s: float) -> None:
        """Every other split gets an aimed fault. Those are short, and so also make up for the time of long ones."""
        growth = self.faults.growth
        share = min(1, (time.monotonic() - self.began) / max(splits_s, 1))
        behind = share * self.options.splits - growth.completed()
        if behind > 0 and (behind > 2 or share == 1 or growth.completed() % 2 == 0):
            self.faults.play("aimed_at_split")
        elif (kind := next(deck)) not in PLANNED_AT_REST and behind > 0:
            self.faults.play_in_split(kind)
        else:
            self.faults.play(kind)

    def close(self) -> None:
        self.devices.abandon()
        self.records.abandon()
        if self.spread:
            self.spread.abandon()
        self.bulk.stop()
        self.nodes.close()

    def judge(self, finished: bool) -> tuple[list[str], list[str]]:
        """The checker's verdict and its failure. After a run that broke off, subscribers have not collected."""
        history = self.folder / "history.jsonl"
        self.faults.growth.moves.write(self.devices.history, self.devices.apps.sightings)
        self.devices.history.save(history)
        if not finished:
            return ["the run broke off, so its history is not judged"], []
        done = subprocess.run([self.options.checker, history, "--owed", str(self.devices.acknowledged())],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        (self.folder / "verdict.txt").write_text(done.stdout)
        failure = f"history_check ended with {done.returncode}: see {self.folder}/verdict.txt"
        return done.stdout.splitlines(), [failure] if done.returncode else []


def text_of(problem: Exception) -> str:
    return str(problem) if isinstance(problem, Failed) else "".join(traceback.format_exception(problem))


def run(options: argparse.Namespace, folder: Path, network: Network, kind: type[Run] = Run) -> Json:
    one, failures = kind(options, folder, network), []
    try:
        one.perform()
    except Unsupported:
        if not one.seconds:
            raise
        failures.append(traceback.format_exc())
    except Exception as problem:
        failures.append(text_of(problem))
        for node in one.nodes.all:
            one.say(f"  node {node.number}: {node.health()}")
    finally:
        one.close()
    verdict, broken = one.judge(finished=one.collected)
    failures += one.problems() + broken + one.breaches + one.nodes.findings()[:20]
    return {"seed": options.seed, "seconds": round(one.seconds), "faults": dict(sorted(one.faults.counts.items())),
            "snapshots": one.faults.recovery.snapshots, "slowest_recovery_s": round(one.faults.recovery.slowest_s, 1),
            "acknowledged": one.devices.acknowledged(), "acknowledged_bytes": one.devices.acknowledged_bytes(),
            "bulk_acknowledged": one.bulk.acknowledged, "bulk_bytes": one.bulk.acknowledged_bytes,
            "floods": {"count": one.faults.floods.count, "acknowledged": one.faults.floods.acknowledged},
            "capacity": one.bulk.capacity, "resident_bytes_max": one.nodes.resident_bytes_max,
            "records": {"accepted": one.records.accepted(), "read_meanwhile": one.records.follower.count,
                        "stored": one.records.final.count},
            "splits": {"completed": one.faults.growth.completed(), "given_up": one.faults.growth.given_up,
                       "hits": dict(sorted(one.faults.hits.items())), "balance": one.faults.growth.balance},
            "sleepers": one.devices.sleepers.counts(),
            "logged_at_home": one.spread.at_home if one.spread else 0,
            "failures": failures, "verdict": verdict, "dir": str(folder)}


def show(summary: Json) -> None:
    print(f"faults in {summary['seconds']} s: "
          + (", ".join(f"{kind} {count}" for kind, count in summary["faults"].items()) or "none"))
    print(f"replicas refilled by a snapshot: at least {summary['snapshots']}; the slowest recovery took "
          f"{summary['slowest_recovery_s']} s; the largest node had {summary['resident_bytes_max'] >> 20} MiB")
    print(f"acknowledged: {summary['acknowledged']} judged messages with {summary['acknowledged_bytes'] >> 20} MiB, "
          f"and {summary['bulk_acknowledged']} others with {summary['bulk_bytes'] >> 20} MiB")
    print("floods: {count}, with {acknowledged} judged messages more".format(**summary["floods"]))
    print("{broadcasts} broadcasts went to {sleepers} sessions that slept {sleeps} times, and {tasks} messages to "
          "workers that left {worker_absences} times".format(**summary["sleepers"]))
    if (splits := summary["splits"])["completed"]:
        print(f"splits: {splits['completed']} complete, {splits['given_up']} given up; aimed faults: "
              + ", ".join(f"{hit} {count}" for hit, count in splits["hits"].items()))
        for kind, account in splits["balance"].items():
            print(f"balance of {kind}: " + ", ".join(f"{name} {count}" for name, count in account.items()))
    if summary["logged_at_home"]:
        print(f"under the spread prefix, {summary['logged_at_home']} publishes at QoS 1 were logged at home")
    if summary["records"]["accepted"]:
        print("into the stream: {accepted} publishes accepted, {read_meanwhile} records read during the run, "
              "and {stored} at its end".format(**summary["records"]))
