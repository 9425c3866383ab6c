"""What a check has found and what it has missed."""
import collections
import hashlib
import itertools
import time
from typing import Any, Callable

Json = dict[str, Any]


def shown(payload: bytes) -> str:
    """A payload as it is written down: itself if it is short, otherwise its size and hash."""
    if len(payload) <= 48:
        return payload.decode(errors="backslashreplace")
    return f"{len(payload)} bytes, SHA-256 {hashlib.sha256(payload).hexdigest()}"


def covers(got: object, wanted: object) -> bool:
    """Equality, except that a later version may add keys to an object."""
    if isinstance(got, dict) and isinstance(wanted, dict):
        return wanted.keys() <= got.keys() and all(covers(got[key], wanted[key]) for key in wanted)
    if isinstance(got, list) and isinstance(wanted, list):
        return len(got) == len(wanted) and all(covers(*pair) for pair in zip(got, wanted))
    return got == wanted


class Report:
    def __init__(self, patience_s: float = 60) -> None:
        self.patience_s = patience_s
        self.found: collections.Counter[str] = collections.Counter()
        self.faults: dict[str, list[str]] = {}

    def wait(self, condition: Callable[[], object]) -> None:
        """Gives the hub time; the comparison that follows says what did not come."""
        # Once the check has failed, a long wait for each further loss would only hold the report back.
        end = time.monotonic() + (min(self.patience_s, 2) if self.faults else self.patience_s)
        while not condition() and time.monotonic() < end:
            time.sleep(0.01)

    def fault(self, kind: str, line: str) -> None:
        self.faults.setdefault(kind, []).append(line)

    def expect(self, kind: str, got: object, wanted: object) -> None:
        if covers(got, wanted):
            self.found[kind] += 1
        else:
            self.fault(kind, f"expected {wanted!r:.600}, got {got!r:.600}")

    def expect_each(self, kind: str, got: list[Any], wanted: list[Any]) -> None:
        """These things, in this order, and no others."""
        for one, other in itertools.zip_longest(got, wanted):
            self.expect(kind, one, other)

    def expect_soon(self, kind: str, read: Callable[[], Any], wanted: list[Any]) -> None:
        """As expect_each(), for what a node may learn from its log just after it has begun to serve."""
        got: list[Any] = []

        def is_there() -> bool:
            got[:] = read()  # a further reading could lack the part of a slow node
            return covers(got, wanted)

        self.wait(is_there)
        self.expect_each(kind, got, wanted)

    def __str__(self) -> str:
        lines = [f"{kind}: {faults[0]} (first of {len(faults)})" for kind, faults in self.faults.items()]
        wrong = sum(len(faults) for faults in self.faults.values())
        return "\n  ".join([f"{self.found.total()} found, {wrong} wrong or missing", *lines])
