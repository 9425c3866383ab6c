"""Judges whether a series of samples has reached a plateau. No I/O.

The first third of the run is left out, because caches fill and sets split in it. The other two thirds are compared by
their floors. A floor is the tenth percentile, so it ignores bursts, the teeth of a sawtooth and a short dip, while a
leak raises it.
"""
from typing import NamedTuple, Sequence

SAMPLES_MIN = 30  # in each of the two thirds


class Allowance(NamedTuple):
    """A floor may rise by `amount` or by `share` of itself, whichever is more, and in any case up to `limit`."""
    amount: int
    share: float = 0.1
    limit: int = 0


class Verdict(NamedTuple):
    before: int  # the floor of the middle third
    after: int  # that of the last third
    allowed: int  # the highest `after` of a plateau

    @property
    def is_plateau(self) -> bool:
        return self.after <= self.allowed


def judge(samples: Sequence[tuple[float, int]], seconds: float, allowance: Allowance) -> Verdict | None:
    """Each sample has its time since the start of a run of `seconds`, and a value. None: there are too few."""
    middle, last = (sorted(value for at, value in samples if third <= 3 * at / seconds < third + 1) for third in (1, 2))
    if min(len(middle), len(last)) < SAMPLES_MIN:
        return None
    before, after = middle[len(middle) // 10], last[len(last) // 10]
    return Verdict(before, after, max(before + allowance.amount, int(before * (1 + allowance.share)), allowance.limit))
