"""The heavy nemesis's workload for streams at a small size, and that its judge finds each kind of breach.

Usage: stream_judge_test.py PROGRAM
"""
import sys

from hub import wait_until
from local_cluster import LocalCluster
from heavy.records import Records, judge

COUNT = 4000


def find_planted_breaches(accepted, stored):
    partition, records = next(iter(stored.items()))
    numbers = [number for _, number in records]

    def verdict(changed, seen):
        return " ".join(judge(accepted, seen, stored | {partition: list(changed)}))
    assert verdict(records, stored) == ""
    assert "lost: 1," in verdict(records[:-1], {})
    assert "stored twice: 1," in verdict(enumerate(numbers + numbers[-1:]), {})
    assert "not accepted: 1," in verdict(enumerate(numbers + [10**12]), {})
    assert "order" in verdict(enumerate(reversed(numbers)), {})
    assert "wrong offset" in verdict(enumerate(numbers, 1), {})
    assert "changed after they were read: 1," in verdict(records, {partition: [(0, numbers[1])]})


def main():
    with LocalCluster.fresh(sys.argv[1]) as cluster:
        work = Records(cluster.nodes, lambda: cluster.nodes, COUNT)
        work.define()
        work.start(10)
        for number in (1, 2):
            wait_until("the reader has seen more", lambda: work.follower.count > number * COUNT / 4, 120)
            cluster.leader_of(number).kill()
            cluster.heal()
        assert not (wrong := work.finish() or work.problem()), wrong
        work.abandon()
    assert work.final.count == COUNT
    find_planted_breaches({number for one in work.devices for number in one.accepted}, work.final.partitions)


if __name__ == "__main__":
    main()
