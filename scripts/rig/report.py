"""The order of turns, statistics and tables. Nothing here does I/O."""
import statistics
from typing import Any, Callable, Iterable, NamedTuple, Sequence, TypeVar

Json = dict[str, Any]
Side = TypeVar("Side")
Result = TypeVar("Result")


def in_turns(sides: Sequence[Side], rounds: int, measure: Callable[[int, Side], Result]) -> list[list[Result]]:
    """Calls measure(round, side) in the order A B, B A, A B, so that a machine that drifts favours no side.

    Rounds count from 1. The results of each round are returned in the order of `sides`.
    """
    results = []
    for number in range(1, rounds + 1):
        step = 1 if number % 2 else -1
        results.append([measure(number, side) for side in sides[::step]][::step])
    return results


def means(turns: Sequence[Sequence[Json]], key: str, together: int) -> list[list[float]]:
    """One figure of each side, averaged over every `together` turns. Many short turns cancel more drift than one."""
    return [[statistics.fmean(result[key] for result in side) for side in zip(*turns[at:at + together])]
            for at in range(0, len(turns), together)]


class Spread(NamedTuple):
    median: float
    min: float
    max: float

    def __format__(self, form: str) -> str:
        return f"{self.median:{form}} ({self.min:{form}} to {self.max:{form}})"


def spread(values: Iterable[float]) -> Spread:
    ordered = sorted(values)
    return Spread(statistics.median(ordered), ordered[0], ordered[-1])


def ratio(pairs: Sequence[Sequence[float]]) -> Spread | None:
    """Of A to B within each round, which cancels what the machine did to both. None if B was ever 0 or less."""
    return spread(a / b for a, b in pairs) if all(b > 0 for _, b in pairs) else None


def quantile(values: Sequence[float], share: float) -> float:
    return sorted(values)[min(len(values) - 1, int(share * len(values)))]


def milliseconds(latency_us: Json) -> dict[str, float]:
    """The usual three quantiles of a latency in the generator's report."""
    return {name: latency_us[name] / 1000 for name in ("p50", "p99", "max")}


def table(head: Sequence[str], rows: Iterable[Sequence[object]]) -> str:
    """In Markdown."""
    lines = ["| " + " | ".join(map(str, row)) + " |" for row in (head, *rows)]
    return "\n".join([lines[0], "|---" * len(head) + "|", *lines[1:]]) + "\n"


def comparison(rounds: Sequence[Sequence[float]], form: str) -> list[str]:
    """The cells of one figure: the spread of each side and, if there are two, that of their ratio."""
    cells = [format(spread(side), form) for side in zip(*rounds)]
    if len(cells) == 2:
        found = ratio(rounds)
        cells.append(f"{found:.3f}" if found else "none")
    return cells
