"""A thread that repeats one step of a workload, and the judge of the numbers that workloads send and receive.

A payload is a number that no other message has. A worker goes on after a wrong answer, which fails the run at its end.
"""
import abc
import collections
import http.client
import itertools
import re
import threading
import time
import traceback
from typing import Collection, Mapping

from rig.process import Failed

PER_SENDER = 10**9
STALL_S = 300  # No fault leaves a set without its majority for nearly as long.
WRONG_KINDS_MAX = 20
SENDER_NUMBERS = itertools.count(100)  # The heavy nemesis has the lower ones.


class Unavailable(OSError):
    """The hub has given an answer that it may give during a fault."""


class Worker(abc.ABC):
    pause_s = 0.1  # between two steps

    def __init__(self, name: str) -> None:
        self.name = name
        self.steps = 0  # that have succeeded
        self._wrong: dict[str, tuple[str, int]] = {}  # for each kind, its first case and how many there were
        self.last_error = "none"
        self.over = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True, name=name)

    @abc.abstractmethod
    def step(self) -> None:
        """Raises an OSError if it could not be done now, and Failed if the hub's answer was wrong."""

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self.over.set()
        if self._thread.is_alive():
            self._thread.join()

    def wrong(self) -> list[str]:
        return [f"{self.name}, {count} times, first at {first}" for first, count in self._wrong.values()]

    def _note(self, wrong: str) -> None:
        """Texts that differ only in long numbers and addresses are of one kind, so none crowds out the others."""
        kind = re.sub(r"\d{4,}|\d+(\.\d+){3}", "", wrong)
        if kind in self._wrong or len(self._wrong) < WRONG_KINDS_MAX:
            first, count = self._wrong.get(kind, (f"{time.strftime('%H:%M:%S', time.gmtime())}: {wrong}", 0))
            self._wrong[kind] = first, count + 1

    def _run(self) -> None:
        succeeded_at = time.monotonic()
        while not self.over.wait(self.pause_s):
            try:
                self.step()
                self.steps, succeeded_at = self.steps + 1, time.monotonic()
            except (OSError, http.client.HTTPException) as error:
                self.last_error = repr(error)
            except Exception as problem:
                self._note(str(problem) if isinstance(problem, Failed) else traceback.format_exc())
            if time.monotonic() > succeeded_at + STALL_S:
                self._note(f"no success for {STALL_S} s; the last error was {self.last_error}")
                succeeded_at = time.monotonic()


class Sender(Worker):
    """It sends each number once, whether or not it is acknowledged."""

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.numbers = itertools.count(next(SENDER_NUMBERS) * PER_SENDER)
        self.acked: list[int] = []

    @abc.abstractmethod
    def send(self, number: int) -> None:
        """Returns only if the hub has acknowledged it."""

    def step(self) -> None:
        number = next(self.numbers)
        self.send(number)
        self.acked.append(number)


class Receiver(Worker):
    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.got: collections.Counter[int] = collections.Counter()


def judge(acked: Mapping[str, Collection[int]], got: Mapping[int, int], once: Collection[str] = ()) -> list[str]:
    """What is wrong with what one receiver `got`, and how often, of what was acknowledged to each sender.

    The numbers of the senders in `once` must not come twice."""
    wrong = []
    for sender, numbers in acked.items():
        if not numbers:
            wrong.append(f"nothing of {sender} was acknowledged")
        if lost := [number for number in numbers if number not in got]:
            wrong.append(f"{len(lost)} of {len(numbers)} messages of {sender} are missing, such as {lost[:5]}")
        if twice := [number for number in numbers if sender in once and got.get(number, 0) > 1]:
            wrong.append(f"{len(twice)} messages of {sender} came twice, such as {twice[:5]}")
    return wrong
