"""Folded downlink filters (docs/operate/spreading.md): the owner of their prefix holds few, and all downlinks arrive.

Usage: folds_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import itertools
import resource
import sys

from fleet import far_from
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import PUBACK, SUBACK, SUBSCRIBE, packet, text
from runner import chosen_tests, run_tests
from splits_test import grow
from wire import Wire

PROGRAM = sys.argv[1]
PATIENCE_S = 120
PREFIX = "acme/dallas"
DEVICES = [f"press{number}" for number in range(3000)]
UNFOLDED_MAX = 16
AT_ONCE = 50


def downlink(name):
    return f"{PREFIX}/{name}/set"


def batches():
    return [DEVICES[at:at + AT_ONCE] for at in range(0, len(DEVICES), AT_ONCE)]


class Fleet:
    """Devices on all nodes that have each subscribed to their downlink, and an app that sends to them."""

    def __init__(self, nodes, stack):
        self.rounds = 0
        self.wires = {}
        turns = itertools.cycle(nodes)
        for names in batches():
            for name in names:
                self.wires[name] = stack.enter_context(contextlib.closing(Wire(next(turns), name)))
            for name in names:
                self.wires[name].accepted().socket.sendall(
                    packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text(downlink(name)) + b"\1"))
            for name in names:
                assert self.wires[name].expect(SUBACK)[-1] == 1, name
        self.app = stack.enter_context(contextlib.closing(Wire(nodes[0], "app").accepted()))

    def code_of_next_puback(self):
        return (self.app.expect(PUBACK)[2:3] or b"\0")[0]

    def send_downlinks(self, names):
        for packet_id, name in enumerate(names, 1):
            self.app.publish(downlink(name), f"{name} {self.rounds}", packet_id)
        assert [self.code_of_next_puback() for _ in names] == [0] * len(names)

    def send_unread_round(self):
        self.rounds += 1
        for names in batches():
            self.send_downlinks(names)

    def send_round(self):
        """A downlink that came twice or to the wrong device would be read in the place of the next."""
        self.rounds += 1
        for names in batches():
            self.send_downlinks(names)
            for name in names:
                payload, packet_id, _, _ = self.wires[name].message()
                assert payload == f"{name} {self.rounds}", (name, self.rounds, payload)
                self.wires[name].send(PUBACK, packet_id)


def total(cluster, metric):
    return sum(node.metrics().get(metric, 0) for node in cluster.nodes if node.pid)


def expect_few_interests(cluster, sets):
    def holds_few():
        return (total(cluster, "causeway_subscriptions") == len(DEVICES)
                and sets - 1 <= total(cluster, "causeway_interests") <= (sets - 1) * (UNFOLDED_MAX + 1))
    wait_until("the owner holds a fold and a few filters for each other set", holds_few, PATIENCE_S)


def folding_cluster():
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    overrides = STEADY_LEADERS | {"limits": {"unfolded_filters_max": UNFOLDED_MAX}}
    return LocalCluster.fresh(PROGRAM, sets=2, overrides=overrides)


def test_downlinks_arrive_once_while_the_owner_and_the_homes_split():
    with folding_cluster() as cluster, contextlib.ExitStack() as stack:
        fleet = Fleet(cluster.nodes, stack)
        expect_few_interests(cluster, 2)
        fleet.send_round()
        grow(cluster.nodes[0], 4, fleet.send_round)
        fleet.send_round()
        expect_few_interests(cluster, 4)
        fleet.send_round()

        stranger = downlink(far_from(PREFIX, "stranger{}"))
        fleet.app.publish(stranger, "", 1)
        assert fleet.code_of_next_puback() == 0, "the fold of its set matches it"
        for name, wire in fleet.wires.items():
            wire.socket.sendall(packet(0xA2, b"\0\2\0" + text(downlink(name))))  # UNSUBSCRIBE
        wait_until("the folds have ended", lambda: total(cluster, "causeway_interests") == 0, PATIENCE_S)
        fleet.app.publish(stranger, "", 1)
        assert fleet.code_of_next_puback() == 0x10


def test_a_node_that_has_missed_the_fold_takes_over():
    """No device acknowledges a downlink before the end, so each must then get both, in order."""
    def leads_both_sets():
        for number in (1, 2):
            first.post("/v1/cluster/transfer", {"set": number, "node": "n3"})
        return cluster.leaders() == {1: 3, 2: 3}
    with folding_cluster() as cluster, contextlib.ExitStack() as stack:
        first, second, third = cluster.nodes
        third.kill()
        cluster.wait_serving([1, 2])
        fleet = Fleet([first, second], stack)
        expect_few_interests(cluster, 2)
        fleet.send_unread_round()

        third.start(PROGRAM)
        second.kill()
        wait_until("node 3 leads", leads_both_sets, PATIENCE_S, 0.5)
        cluster.wait_serving([1, 3], PATIENCE_S)
        expect_few_interests(cluster, 2)
        fleet.app = stack.enter_context(contextlib.closing(Wire(third, "later app").accepted()))
        fleet.send_unread_round()

        for names, node in zip(batches(), itertools.cycle([first, third])):
            for name in names:
                fleet.wires[name].close()
                fleet.wires[name] = stack.enter_context(contextlib.closing(Wire(node, name)))
            for name in names:
                assert fleet.wires[name].accepted().present, name
                assert [fleet.wires[name].message()[0] for _ in range(2)] == [f"{name} 1", f"{name} 2"]


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
