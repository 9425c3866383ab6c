"""A loss on three nodes: an alarm comes before it, and another stays through kills until an operator clears it.

Usage: losses_test.py PROGRAM [TEST...]
"""
import json
import re
import subprocess
import sys

from client import Client
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
LIMIT_S = 120
CONFIG = {"alarms": {"interval_ms": 200, "clear_after_s": 1}, "limits": {"inbox_messages_max": 10},
          "wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}


def living():
    return [node for node in cluster.nodes if node.pid]


def until(what, condition):
    return wait_until(what, condition, LIMIT_S, 0.1)


def causes(alarm):
    """The cause of the alarm on each living node, or an empty string."""
    return ["".join(one["cause"] for one in node.read("/v1/alarms")["alarms"] if one["id"] == alarm)
            for node in living()]


def command(*words):
    def answered():
        done = subprocess.run([PROGRAM, "alarm", *words, "--api", living()[0].api], capture_output=True, text=True,
                              timeout=LIMIT_S)
        return done.returncode != 2 and done
    return until("every set answers", answered)


def leave_an_inbox(node):
    app = Client("app", clean=False, expiry=3600).connect(node)
    app.subscribe("plant/#")
    app.disconnect()


def logged_as_lost(*nodes):
    logs = "".join(node.log_text() for node in nodes)
    return sum(map(int, re.findall(r"messages lost: The hub lost (\d+)", logs)))


def publish(count, node=None):
    device = Client("device").connect(node or living()[0])
    for _ in range(count):
        device.publish("plant/1/up", "x")
    device.disconnect()


def all_tell_of(count):
    sentence = f"The hub lost {count} messages for the client 'app', because the inbox was full."
    until("the alarm", lambda: all(sentence in cause for cause in causes("messages_lost")))
    listed = command("losses")
    assert listed.returncode == 1 and sentence in listed.stdout, listed
    until("the metric", lambda: count == sum(node.metrics()['causeway_lost_messages{cause="inbox_full"}']
                                             for node in living()))
    until("the balance", lambda: living()[0].read("/v1/overview")["balance"]["lost"]["inbox_full"] == count)


def test_a_loss_cannot_be_missed():
    leave_an_inbox(cluster.node(1))
    publish(5)
    until("the warning", lambda: all("50 %" in cause for cause in causes("inbox_full/app")))
    assert command("losses").returncode == 0

    publish(8)
    all_tell_of(3)
    until("the log", lambda: any("messages lost: The hub lost" in node.log_text() for node in cluster.nodes))
    cluster.leader_of(cluster.node(1).read("/v1/losses")["losses"][0]["set"]).kill()
    all_tell_of(3)
    for node in living():
        node.kill()
    for node in cluster.nodes:
        node.start(PROGRAM)
    cluster.heal()
    publish(1)
    all_tell_of(4)
    node = cluster.node(1)
    assert "messages_lost" not in json.dumps(node.read("/v1/alarms")["cleared"])

    assert node.send("DELETE", "/v1/losses?count=3", {})[0] == 409
    assert node.send("DELETE", "/v1/losses?count=all", {})[0] == 400
    other = subprocess.run([PROGRAM, "alarm", "clear", "inbox_full/app", "--api", node.api], capture_output=True)
    assert other.returncode == 2 and b"Only messages_lost" in other.stderr, other
    cleared = command("clear", "messages_lost")
    assert cleared.returncode == 0 and "lost 4 messages" in cleared.stdout, cleared
    until("the alarm clears", lambda: not any(causes("messages_lost")))
    assert "lost 4 messages" in json.dumps(node.read("/v1/audit"))
    assert command("clear").stdout == "No loss is recorded.\n"

    publish(2)
    all_tell_of(2)
    assert node.send("DELETE", "/v1/clients/app/inbox", {})[0] == 200
    until("the warning clears", lambda: not any(causes("inbox_full/app")))
    all_tell_of(2)  # A purge is no loss, and the alarm outlasts its cause.
    ways = node.read("/v1/overview")["balance"]["ways"]
    assert ways["made"] > 0 and ways["unaccounted"] == 0, ways

    publish(11)
    publish(100)
    all_tell_of(103)
    for node in cluster.nodes:
        node.stop()
    assert logged_as_lost(*cluster.nodes) >= 101


def test_a_stop_writes_the_line_that_waited_for_its_turn():
    for lanes in 1, 2:
        with Hub(PROGRAM, config=CONFIG | {"cluster": {"sets": 2, "lanes": lanes}}) as hub:
            leave_an_inbox(hub)
            publish(11, hub)
            hub.await_logged("messages lost: The hub lost 1 message")
            publish(20, hub)
            until("the record", lambda: hub.metrics()['causeway_lost_messages{cause="inbox_full"}'] == 21)
            hub.stop()
            assert logged_as_lost(hub) == 21, f"with {lanes} lanes"


if __name__ == "__main__":
    with LocalCluster.fresh(PROGRAM, sets=2, overrides=STEADY_LEADERS | CONFIG) as cluster:
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
