"""A set loses its leader while one client floods it, and the neighbours go on.

Usage: budgets_failover_test.py PROGRAM
"""
from budgets import first_node, metric, neighbours_go_on, run, scene, until
from budgets_sets_test import LIMITS, flooding, leave_costly_sessions
from fleet import far_from, names_in_each_set, set_of


def test_the_next_leader_gets_no_burst():
    """A SUBSCRIBE of the other set would wait in vain behind all that the flood had sent during the election."""
    cluster, flooded = scene.cluster, set_of("users/ann", 2)
    other = far_from("users/ann", "other{}")
    leave_costly_sessions([far_from(other, f"away{n}-{{}}") for n in range(1000)])

    def is_led_by_node_3():
        first_node().post("/v1/cluster/transfer", {"set": flooded, "node": "n3"})
        return cluster.leaders().get(flooded) == 3
    until("node 3 leads the set", is_led_by_node_3)
    with flooding("users/bob", names_in_each_set("sender{}", 2), "users/ann/wide", bytes(200), 1):
        until("the set brakes", lambda: metric("core_braked_seconds_total") > 1)
        cluster.node(3).kill()
        cluster.wait_serving([1, 2])
        neighbours_go_on(first_node())


if __name__ == "__main__":
    run([test_the_next_leader_gets_no_burst], LIMITS)
