#!/usr/bin/env python3
"""Plays seeded random scripts against mosquitto, one hub, and three nodes with four sets, and compares what each client
gets. test/e2e/README.md, "The differential test", describes it."""
import argparse
import asyncio
import collections
import contextlib
import dataclasses
import getpass
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import urllib.parse

from differential_player import ANSWERS, SHARES, Broker, Markers, Play, Stuck
from differential_scripts import Author, readable
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from ports import reserved_port

SCRIPTS_AT_ONCE = 100  # They then share markers, and entries of the log.


@contextlib.contextmanager
def mosquitto(name):
    program = shutil.which("mosquitto") or shutil.which("mosquitto", path="/usr/sbin")
    assert program, "mosquitto is not installed: run scripts/deps test"
    address = ("127.0.0.1", reserved_port())

    def listens():
        assert process.poll() is None, f"mosquitto ended with {process.returncode}"
        with socket.socket() as probe:
            return probe.connect_ex(address) == 0
    with tempfile.TemporaryDirectory(prefix="causeway-mosquitto-") as folder:
        config = pathlib.Path(folder) / "mosquitto.conf"
        config.write_text(f"user {getpass.getuser()}\nlog_dest none\nallow_anonymous true\nset_tcp_nodelay true\n"
                          f"max_inflight_messages 1000\nlistener {address[1]} {address[0]}\n")
        with subprocess.Popen([program, "-c", config]) as process:
            try:
                wait_until("mosquitto listens", listens)
                yield Broker(name, [address], is_mosquitto=True)
            finally:
                process.kill()


def broker_of(cluster):
    def home_of(client_id):
        path = "/v1/clients/" + urllib.parse.quote(client_id, safe="")
        return wait_until(path, lambda: (answer := cluster.nodes[0].get(path))[0] == 200 and answer[1])["set"]
    return Broker("cluster", cluster.addresses(), set_count=cluster.sets, home_of=home_of)


@dataclasses.dataclass
class Failure:
    seed: int
    broker: str
    rounds: list  # up to the one that went wrong
    kinds: set
    lines: list

    def size(self):
        return sum(len(burst.steps) for bursts in self.rounds for burst in bursts)

    def __str__(self):
        return "\n".join([f"seed {self.seed} on the {self.broker}; --first {self.seed} --scripts 1 repeats it",
                          readable(self.rounds), *self.lines])


def kind_of(client, topic, wanted, got):
    """A few words for the difference between two lists, by which --summary counts."""
    if topic == ANSWERS:
        return "other answers"
    if client == "crew":
        return "a group has other shares" if topic.endswith(SHARES) else "a group gets other messages"
    if client.role == "racer":
        return "a subscriber that races a retained update does not end with it"

    def what(message):
        names = {"will": "a will", "reply": "a reply", client.name: "its own message"}
        return names.get(message.payload.partition("-")[0], "a message")
    missing, extra = (list(collections.Counter(one) - collections.Counter(other))
                      for one, other in ((wanted, got), (got, wanted)))
    if missing and extra:
        return "a client gets other messages, or with another QoS or retain flag"
    if missing or extra:
        message = (missing or extra)[0]
        return f"a client {'misses' if missing else 'also gets'} {what(message)}" + ", retained" * message.retain
    due, early = next(pair for pair in zip(wanted, got) if pair[0] != pair[1])
    if "a will" in (what(due), what(early)):
        return f"{what(early)} passes {what(due)}"
    return f"a message that comes at QoS {early.qos} passes one at QoS {due.qos}"


def differences(expected, outcome):
    """The kinds of difference, and lines that show them."""
    kinds, lines = set(), []
    for client, topic in expected | outcome:
        wanted, got = expected.get((client, topic), []), outcome.get((client, topic), [])
        if wanted != got:
            kinds.add(kind_of(client, topic, wanted, got))
            lines += [f"  {client} on {topic}", f"      from mosquitto: {wanted}", f"      here:           {got}"]
    return kinds, lines


class Comparison:
    """Plays the seeds of `options`, several at a time, and gathers the failures."""

    def __init__(self, options, reference, brokers, terms):
        self.options, self.reference, self.brokers, self.terms = options, reference, brokers, terms
        self.known_terms = terms()
        self.seeds = iter(range(options.first, options.first + options.scripts))
        self.markers, self.failures = {}, []

    async def run(self):
        with contextlib.ExitStack() as stack:
            for broker in self.brokers:
                self.markers[broker.name] = stack.enter_context(Markers(broker, self.options.patience))
                await self.markers[broker.name].connect()
            await asyncio.gather(*(self.work() for _ in range(SCRIPTS_AT_ONCE)))

    async def work(self):
        for seed in self.seeds:
            if self.failures and not self.options.summary:
                return
            rounds = Author(seed).rounds
            with Play(self.reference, f"s{seed}/", self.options.patience) as play:
                try:
                    expected = [await play.record(bursts) for bursts in rounds]
                except Stuck as stuck:
                    raise AssertionError(f"seed {seed}: mosquitto does not send {stuck}\n{readable(rounds)}") from None
            for broker in self.brokers:
                terms = self.known_terms
                failure = await self.compare(seed, f"s{seed}/", rounds, expected, broker)
                if failure and broker.name == "cluster" and await self.elected_since(terms):
                    print(f"seed {seed} is played again, because an election may lose messages at QoS 0", flush=True)
                    failure = await self.compare(seed, f"s{seed}-again/", rounds, expected, broker)
                if failure:
                    self.failures.append(failure)

    async def elected_since(self, terms):
        self.known_terms = await asyncio.to_thread(self.terms)
        return self.known_terms != terms

    async def compare(self, seed, prefix, rounds, expected, broker):
        """The Failure of the first round that differs, or None."""
        with Play(broker, prefix, self.options.patience) as play:
            for count, (bursts, wanted) in enumerate(zip(rounds, expected), 1):
                waited = []
                try:
                    await play.follow(bursts, wanted, self.markers[broker.name])
                except Stuck as stuck:
                    waited = [f"  waited {self.options.patience} s for {stuck}"]
                kinds, lines = differences(wanted, play.outcome())
                if kinds or waited:
                    return Failure(seed, broker.name, rounds[:count], kinds or {"no answer"}, lines + waited)
        return None


def summarize(failures):
    """Counts the failures by broker and kind. Each kind is shown by its plainest and shortest script."""
    by_kind = collections.defaultdict(list)
    for failure in failures:
        for kind in failure.kinds:
            by_kind[failure.broker, kind].append(failure)
    ranked = sorted(by_kind.items(), key=lambda item: (item[0][0], -len(item[1])))
    for (_, kind), found in ranked:
        print(f"--- {kind}\n{min(found, key=lambda failure: (len(failure.kinds), failure.size()))}\n")
    for (broker, kind), found in ranked:
        print(f"{len(found):6}  {broker}: {kind}")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--scripts", type=int, default=30, metavar="N")
    parser.add_argument("--first", type=int, default=1, metavar="SEED")
    parser.add_argument("--against", nargs="+", choices=("hub", "cluster", "mosquitto"), default=("hub", "cluster"),
                        help="what is compared with mosquitto; a second mosquitto checks the test itself")
    parser.add_argument("--summary", action="store_true", help="go on after failures, and count them by kind")
    parser.add_argument("--patience", type=float, default=30, metavar="SECONDS",
                        help="how long a message may take before it counts as missing")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        reference, brokers, terms = stack.enter_context(mosquitto("reference")), [], list
        if "mosquitto" in options.against:
            brokers.append(stack.enter_context(mosquitto("second mosquitto")))
        if "hub" in options.against:
            brokers.append(Broker("hub", [stack.enter_context(Hub(options.program)).address]))
        if "cluster" in options.against:
            cluster = stack.enter_context(LocalCluster.fresh(options.program, overrides=STEADY_LEADERS))
            brokers.append(broker_of(cluster))
            terms = cluster.terms
        comparison = Comparison(options, reference, brokers, terms)
        asyncio.run(comparison.run())
    if options.summary:
        summarize(comparison.failures)
        print(f"{len({failure.seed for failure in comparison.failures})} of {options.scripts} scripts differ")
    elif comparison.failures:
        print(f"FAILED  {min(comparison.failures, key=Failure.size)}")
    else:
        print(f"ok      {options.scripts} scripts agree")
    return 1 if comparison.failures else 0


if __name__ == "__main__":
    sys.exit(main())
