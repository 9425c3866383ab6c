"""What a subscription costs the hub must not depend on how many its client has already.

The hub is compared with itself, by processor time, so the machine's speed plays no part.

Usage: many_subscriptions_test.py PATH_OF_CAUSEWAY
"""
import pathlib
import sys

from client import V3, Client
from hub import Hub, run_tests

PROGRAM = sys.argv[1]
FEW, MANY, AT_ONCE = 4_000, 40_000, 1_000


def ticks_of(hub):
    fields = pathlib.Path(f"/proc/{hub.process.pid}/stat").read_text().rpartition(")")[2].split()
    return int(fields[11]) + int(fields[12])


def cost_of(hub, pattern, count):
    """Each filter comes before all that the client has, and goes as the first of them."""
    client = Client(version=V3).connect(hub)
    batches = [[pattern.format(n) for n in range(first, first + AT_ONCE)] for first in range(0, count, AT_ONCE)]
    before = ticks_of(hub)
    for batch in reversed(batches):
        assert client.subscribe([(name, 0) for name in reversed(batch)]) == [0] * AT_ONCE
    for batch in batches:
        client.unsubscribe(batch)
    client.disconnect()
    assert hub.metrics()["causeway_subscriptions"] == 0
    return ticks_of(hub) - before


def test_the_cost_does_not_grow():
    for pattern in ("plant/{:06}/up", "$share/{:06}/jobs"):
        with Hub(PROGRAM, config={"limits": {"subscriptions_per_session_max": MANY}}) as hub:
            spread = sum(cost_of(hub, pattern, FEW) for _ in range(MANY // FEW))
            together = cost_of(hub, pattern, MANY)
            assert together < 3 * spread, (pattern, spread, together)


if __name__ == "__main__":
    sys.exit(run_tests([test_the_cost_does_not_grow]))
