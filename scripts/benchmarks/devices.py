"""The idle devices on one gateway of a fleet. Each subscribes to plant/devN/down. A will goes to plant/devN/gone."""
import collections
import contextlib
import dataclasses

from rig.load import UNTIL_STOPPED_S, Load


@dataclasses.dataclass(frozen=True)
class Kind:
    """What all devices of a gateway have in common. Their addresses are those of 127.`network`.0.0/16."""
    generator: str
    port: int
    tls: bool
    keep_alive_s: int
    wills: bool
    network: int
    nice: int


@dataclasses.dataclass
class Run:
    """The devices of one process of the generator."""
    first: int
    count: int
    in_storm: bool
    load: Load


class Devices:
    """The first `staying` take no part in a storm. Those that connect do so while the caller goes on."""

    def __init__(self, kind: Kind, staying: int) -> None:
        self.kind, self.staying = kind, staying
        self.stack = contextlib.ExitStack()
        self.runs: list[Run] = []

    def start(self, first: int, count: int, at_once: bool = False) -> Load:
        kind = self.kind
        load = self.stack.enter_context(Load(
            kind.generator, "sub", ("127.0.0.1", kind.port), tls=kind.tls, mqtt=5, subscribers=count, first=first,
            client_id="plant/dev%i", filter="plant/dev%i/down", sub_qos=1, keep_alive=kind.keep_alive_s,
            will_topic=kind.wills and "plant/dev%i/gone", duration=UNTIL_STOPPED_S, retries=20, at_once=at_once,
            source_address=f"127.{kind.network}.0.0/16"))
        load.be_nicer(kind.nice)
        return load

    def add(self, first: int, count: int) -> None:
        stay = min(count, self.staying - sum(run.count for run in self.runs if not run.in_storm))
        for begin, some, in_storm in ((first, stay, False), (first + stay, count - stay, True)):
            if some:
                self.runs.append(Run(begin, some, in_storm, self.start(begin, some)))

    def wait_connected(self) -> None:
        for run in self.runs:
            run.load.wait_connected(run.count)

    def be_nicer(self, by: int) -> None:
        self.kind = dataclasses.replace(self.kind, nice=by)
        for run in self.runs:
            run.load.be_nicer(by)

    def interrupt(self) -> None:
        for run in self.runs:
            run.load.interrupt()

    def in_storm(self) -> list[Run]:
        return [run for run in self.runs if run.in_storm]

    def lose_sockets(self) -> None:
        for run in self.in_storm():
            run.load.kill()

    def come_back(self) -> None:
        for run in self.in_storm():
            run.load = self.start(run.first, run.count, at_once=True)

    def leave(self) -> tuple[collections.Counter[str], collections.Counter[str]]:
        """Returns the messages "received" and the connections "broken", and why tries or connections failed."""
        self.interrupt()
        sums: collections.Counter[str] = collections.Counter()
        failures: collections.Counter[str] = collections.Counter()
        for report in (run.load.report(may_lose=True) for run in self.runs):
            sums.update(received=report["receive"]["received"] + report["receive"]["foreign"],
                        broken=report["connect"]["broken"])
            failures.update(report["failures"])
        return sums, failures

    def kill(self) -> None:
        self.stack.close()
