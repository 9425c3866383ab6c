"""A second campus with another version of the program, and with a client of Kafka.

Usage: campus_apps_test.py PATH_OF_CAUSEWAY PATH_OF_THE_NEXT_VERSION [TEST...]
"""
import subprocess
import sys

from campus_clients import Traffic
from campus_test import ask, two_campuses
from hub import wait_until
from rig import kafka
from rig.campuses import PATIENCE_S
from rig.process import output_of
from runner import chosen_tests, run_tests

NEXT = sys.argv.pop(2)


def install_next(both, cluster):
    node = cluster.node(1)
    node.stop()
    node.start(NEXT)
    return both.status(cluster)["own"]["level"]


def finish_upgrade(both, cluster, level):
    def finished():
        subprocess.run([NEXT, "cluster", "upgrade", "finish", "--api", cluster.node(1).api], capture_output=True)
        return both.status(cluster)["own"]["level"] == level
    wait_until("the upgrade is finished", finished, PATIENCE_S, 0.5)


def test_the_second_campus_is_upgraded_first():
    with two_campuses() as both:
        both.start().do(both.west, "follow")
        with Traffic(both) as traffic:
            traffic.await_progress()
            level = install_next(both, both.west)
            for side in both.sides:
                both.do(side, "switch")
                traffic.await_progress()
            finish_upgrade(both, both.west, level + 1)
            both.await_copy(both.west)
            assert "upgrade this campus first" in both.do(both.east, "switch")
            traffic.await_progress()
            install_next(both, both.east)
            finish_upgrade(both, both.east, level + 1)
            both.do(both.west, "switch")
            traffic.await_progress()
            traffic.expect_all()


def test_the_first_campus_is_upgraded_first():
    with two_campuses() as both:
        both.start().do(both.west, "follow")
        with Traffic(both) as traffic:
            level = install_next(both, both.east)
            finish_upgrade(both, both.east, level + 1)
            wait_until("it says why", lambda: "upgrade this campus" in both.status(both.west)["own"]["trouble"],
                       PATIENCE_S, 0.2)
            traffic.await_progress()
            install_next(both, both.west)
            finish_upgrade(both, both.west, level + 1)
            both.do(both.east, "switch")
            traffic.await_progress()
            traffic.expect_all()


def test_a_consumer_group_goes_on_in_the_other_campus():
    with two_campuses() as both:
        for side in both.sides:
            kafka.add_listener(side, secure=False)
        both.start().do(both.west, "follow")
        ask(both.east.node(1), "PUT", "/v1/streams/plant", {"partitions": 1})

        def produce(side, numbers):
            subprocess.run(kafka.access_to(side).kcat("-P", "-t", "plant", "-Xenable.idempotence=true"), text=True,
                           input="".join(f"{number}\n" for number in numbers), check=True, timeout=PATIENCE_S)

        def consume(side, count):
            return output_of(*kafka.access_to(side).kcat("-Xauto.offset.reset=earliest", "-c", count, "-f", "%o=%s ",
                                                         "-G", "readers", "plant")).split()
        produce(both.east, range(100))
        got = consume(both.east, 40)
        for turn, side in enumerate((both.west, both.east), 1):
            both.do(side, "switch")
            produce(side, range(100 * turn, 100 * turn + 100))
            got += consume(side, 130)
        assert got == [f"{number}={number}" for number in range(300)]


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
