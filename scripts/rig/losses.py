"""Reads the counters of what a hub has evicted. Only the leader of a set reports them, and they survive restarts."""
from typing import Iterable, Sequence

from rig.hub import Api
from rig.process import require

# Above QoS 0, no load and no fault may raise these.
ON_THE_WAY = ('causeway_between_sets_sent_total{outcome="evicted"}', 'causeway_self_items_total{outcome="dropped"}',
              'causeway_streams_routed_total{outcome="dropped"}', "causeway_retained_evicted_total")
# This one may rise when an inbox is full.
IN_INBOXES = 'causeway_inbox_copies_total{outcome="evicted"}'


def require_no_eviction(nodes: Iterable[Api], counters: Sequence[str] = ON_THE_WAY) -> None:
    """Every node must answer."""
    samples = [node.metrics() for node in nodes]
    sums = {name: int(sum(one[name] for one in samples)) for name in counters}
    require(not any(sums.values()), "the hub has evicted acknowledged messages: "
            + ", ".join(f"{name} is {count}" for name, count in sums.items() if count))
