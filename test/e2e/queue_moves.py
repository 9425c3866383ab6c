"""Tells the checker of a history which queues have moved at which split (test/sim/history/README.md).

A parent gets a new part of a queue that has left it. No answer says which of its two parts a message is of, so that is
concluded here: numbers and leases of the old part are all below those of the new one. A message that is taken for one
of the new part by mistake was never seen in the child, so the checker finds it in one place all the same.
"""
import collections
import math

from fleet import set_of

SLOTS = 1024
# An answer that named a message's place. `at_home`: only the home has such a message. `identity` is of receives only.
Sighting = collections.namedtuple("Sighting", "set n lease returned_us at_home identity", defaults=[None])


class QueueMoves:
    def __init__(self, sets):
        self.owners = [1 + slot * sets // SLOTS for slot in range(SLOTS)]
        self.splits = []

    def note_split(self, slots_by_set, call_us, return_us):
        """One set has split between these times, and now the sets have so many slots."""
        before = collections.Counter(self.owners)
        parent, = (number for number, count in before.items() if slots_by_set[number] < count)
        child, = slots_by_set.keys() - before.keys()
        slots = [slot for slot, owner in enumerate(self.owners) if owner == parent][-slots_by_set[child]:]
        for slot in slots:
            self.owners[slot] = child
        self.splits.append((slots, {"parent": parent, "child": child, "call": call_us, "return": return_us}))

    def write(self, history, sightings_by_queue):
        for queue, sightings in sightings_by_queue.items():
            lease = 0
            for slots, split in self.splits:
                if set_of(queue, SLOTS) - 1 in slots:
                    lease = max(lease, last_old_lease(sightings, split))
                    history.write("queue_move", "app", queue=queue, lease=lease + 1, **split)


def last_old_lease(sightings, split):
    own = [one for one in sightings if one.set == split["parent"]]
    elsewhere = {one.identity for one in sightings if one.set != split["parent"] and one.identity}
    old = [one for one in own if one.at_home or one.returned_us < split["call"] or one.identity in elsewhere]
    while True:
        n, lease = max((one.n for one in old), default=0), max((one.lease for one in old), default=0)
        more = [one for one in own if one.n <= n or (one.lease or math.inf) <= lease]
        if len(more) == len(old):
            return lease
        old = more
