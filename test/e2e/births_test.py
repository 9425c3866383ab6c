"""Sparkplug's births in a cluster of several sets, across the loss of each node and of all.

Usage: births_test.py PATH_OF_CAUSEWAY
"""
import collections
import json
import os
import pathlib
import sys
import tempfile

import sparkplug
from client import Client
from fleet import names_in_each_set
from hub import wait_until
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests

SETS = 4
TOPICS = [group + rest for group in names_in_each_set("spBv1.0/plant{}", SETS)
          for rest in ("/N{}/edge", "/D{}/edge/pump")]


def exchange(through, names, born):
    """Each node and device sends its births and data without waiting. It must get the newest name each time."""
    wait_until("a leader in each set", lambda: (health := through.health()) and all(
        one["leader"] and cluster.nodes[one["leader"] - 1].pid for one in health["sets"]), 60)
    edge = Client("edge").connect(through)
    wanted, got = collections.defaultdict(list), collections.defaultdict(list)
    for number, topic in enumerate(TOPICS):
        for name in names:
            if born:
                edge.mqtt.publish(topic.format("BIRTH"), sparkplug.birth(f"{name}{number}"), 1)
            for value in (-12, -13):
                edge.mqtt.publish(topic.format("DATA"), sparkplug.data(value), 1)
                wanted[topic.format("DATA")].append((f"{name}{number}", value))

    def all_there():
        for one in map(json.loads, through.drain_queue("metrics")):
            got[one["topic"]].append((one.get("name"), one["value"]))
        return sum(map(len, got.values())) >= 2 * len(names) * len(TOPICS)
    wait_until("all outputs", all_there, 60)
    edge.disconnect()
    assert got == wanted, got


def test_births_outlive_leaders_and_restarts():
    exchange(cluster.nodes[0], ["old", "new"], True)
    for index, lost in enumerate(cluster.nodes):
        lost.kill()
        exchange(cluster.nodes[index - 1], ["new"], False)
        cluster.heal()
    for node in cluster.nodes:
        node.kill()
    cluster.heal()
    exchange(cluster.nodes[0], ["new"], False)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as rules:
        (pathlib.Path(rules) / "rules.json").write_text(json.dumps([
            {"queue": "metrics"},
            {"id": "metrics", "sql": sparkplug.EACH_METRIC, "actions": [{"queue": {"name": "metrics"}}]}]))
        with LocalCluster.fresh(os.path.abspath(sys.argv[1]), 3, SETS, rules) as cluster:
            run_tests(chosen_tests(sys.modules[__name__]), cluster)
