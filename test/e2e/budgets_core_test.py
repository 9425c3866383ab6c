"""One client fills a set's Sparkplug births, or its sequences of producers. Its neighbours keep theirs.

Usage: budgets_core_test.py PATH_OF_CAUSEWAY [CASE]
"""
import concurrent.futures
import json
import sys

import sparkplug
from budgets import MIB, Device, add_device, is_used_up, joins, numbers, operator, run, scene, until
from kafka_wire import batch
from runner import chosen_tests

BIRTHS_MAX = 1_000_000
IN_FLIGHT = 4000
PAIRS_MAX = 131_072
PARTITIONS = 1024
RULES = [{"id": "metrics", "sql": sparkplug.EACH_METRIC, "actions": [{"queue": {"name": "blue-metrics"}}]}]


def kill_and_restart_all():
    concurrent.futures.wait(joins)
    for node in scene.cluster.nodes:
        node.kill()
    scene.cluster.heal(120)


def is_remembered(key):
    """Whether a rule gets the name of a metric from a new birth of this device."""
    edge = f"{key.replace('/', '-')}-{next(numbers)}"
    with Device(key) as device:
        assert device.publish(f"spBv1.0/plant/NBIRTH/{edge}", sparkplug.birth("temp")) == 0
        assert device.publish(f"spBv1.0/plant/NDATA/{edge}", sparkplug.data(-12)) == 0
    (output,) = map(json.loads, until("the rule's output", lambda: scene.cluster.drain_queue("blue-metrics")))
    assert output["topic"].endswith(edge), output
    return output.get("name") == "temp"


def test_births():
    for product in ("red", "blue"):
        operator("PUT", f"/v1/products/{product}", {
            "auth": ["password"], "shadows": True, "commands": True,
            "permissions": [{"effect": "allow", "action": "both", "topics": ["${product}/#", "spBv1.0/#"]}]})
    add_device("blue/edge")
    assert is_remembered("red/d1")
    with Device("red/d1") as device:
        for first in range(0, BIRTHS_MAX, IN_FLIGHT):
            topics = [f"spBv1.0/plant/NBIRTH/{n:07}" for n in range(first, first + IN_FLIGHT)]
            assert set(device.publish_all(topics, sparkplug.birth("m"))) == {0}
    usage = scene.cluster.node(1).read("/v1/usage")
    assert next(one["used"] for one in usage["budgets"] if one["budget"] == "births") == BIRTHS_MAX, usage
    is_used_up("births", "red", "d1")
    assert [is_remembered(key) for key in ("red/d1", "red/d2", "blue/edge")] == [False, True, True]
    kill_and_restart_all()
    assert [is_remembered(key) for key in ("red/d1", "red/d2", "blue/edge")] == [False, True, True]


def new_producer(app, stream, partitions):
    """It sends one record to each partition of the stream's first half, which is in one set.

    Returns a function that sends them again, and the offsets.
    """
    def send():
        wire = app.kafka()
        with wire.socket, wire.input:
            answers = wire.ask("Produce", 8, topics=[{"name": stream, "partitions": wanted}])["topics"][0]["partitions"]
        assert {one["error"] for one in answers} == {0}, answers
        return [one["offset"] for one in answers]
    wire = app.kafka()
    with wire.socket, wire.input:
        records = batch(b"v", stamp=(wire.ask("InitProducerId", 1)["producer"], 0, 0))
    wanted = [{"index": index, "records": records} for index in range(partitions // 2)]
    return send, send()


def test_producers():
    red, blue = scene.red, scene.blue
    streams = ((blue, "blue-orders", 4), (red, "red-orders", 4), (red, "red-wild", PARTITIONS))
    for app, stream, partitions in streams:
        app.done("PUT", f"/v1/streams/{stream}", {"partitions": partitions})
    *quiet, (first_wild, first_offsets) = [new_producer(*one) for one in streams]
    for _ in range(2 * PAIRS_MAX // PARTITIONS + 8):
        new_producer(*streams[-1])
    kill_and_restart_all()
    for _ in range(8):
        new_producer(*streams[-1])
    assert all(send() == offsets for send, offsets in quiet)
    assert all(again > first for again, first in zip(first_wild(), first_offsets))


if __name__ == "__main__":
    run(chosen_tests(sys.modules[__name__]), {"streams_bytes_max": 64 * MIB, "receive_maximum": IN_FLIGHT}, RULES)
