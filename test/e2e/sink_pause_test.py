"""A paused sink gets nothing from any of three nodes, whatever happens to them, and everything once it is resumed.

Usage: sink_pause_test.py PATH_OF_CAUSEWAY
"""
import json
import os
import sys

from backups import api_of, create, restore, run
from client import Client
from fleet import names_in_each_set
from hub import Hook, Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from sink_rig import await_sink

PROGRAM = os.path.abspath(sys.argv[1])
SETS = 3
OUTBOX_MAX = 5
CONFIG = STEADY_LEADERS | {"limits": {"outbox_messages_max": OUTBOX_MAX},
                           "alarms": {"interval_ms": 100, "raise_after_s": 0, "backlog_age_s": 1}}
held, free = Hook(), Hook()
OTHER = [{"sink": "free", "type": "http", "url": free.url},
         {"id": "free", "sql": "SELECT payload FROM 'post/#'", "actions": [{"http": {"sink": "free"}}]}]
RULES = [*OTHER, {"sink": "held", "type": "http", "url": held.url},
         {"id": "held", "sql": "SELECT payload FROM 'post/#'", "actions": [{"http": {"sink": "held"}}]}]


def change(node, method, path, body=None):
    return wait_until(path, lambda: (answer := node.send(method, path, body or {}))[0] < 300 and answer, 120)[1]


def apply(node, rules):
    version = change(node, "PUT", "/v1/rules?confirm=true",
                           {"files": [{"name": "a.json", "text": json.dumps(rules)}]})["active"]
    wait_until("the rules", lambda: all(one.get("active") == version for one in node.read("/v1/rules")["nodes"]), 120)


def sink(node, *words):
    return wait_until(words[0], lambda: run("sink", *words, *api_of(node), code=None).stdout.decode(), 120)


def expect_held(node, rounds):
    """One more message in each set has passed the sink beside it, and none has reached this one."""
    delivered = await_sink(node, "free", lambda one: one["backlog"] == 0)["delivered"]
    device = Client("device").connect(node)
    for topic in names_in_each_set("post/{}", SETS):
        device.publish(topic, str(rounds))
    device.disconnect()
    await_sink(node, "free", lambda one: one["delivered"] == delivered + SETS)
    said = await_sink(node, "held", lambda one: one["backlog"] == rounds * SETS)
    assert (said["state"], held.calls) == ("paused", []), (said, held.calls)
    return said["paused"]


def alarms(node):
    return {one["id"] for one in node.read("/v1/alarms")["alarms"]}


with LocalCluster.fresh(PROGRAM, 3, SETS, overrides=CONFIG) as cluster:
    first, second, third = cluster.nodes
    apply(first, RULES)
    assert first.post("/v1/sinks/none/pause", {})[0] == first.post("/v1/sinks/none/resume", {})[0] == 404
    assert "held is paused" in sink(first, "pause", "held")
    pause = expect_held(second, 1)
    assert pause["by"] == "local" and change(second, "POST", "/v1/sinks/held/pause")["paused"]
    assert "held is paused already" in sink(second, "pause", "held")
    assert "free was not paused" in sink(second, "resume", "free")
    assert second.post("/v1/sinks/held/retry", {})[0] == 409
    assert "by local" in sink(third, "list") and "by local" in sink(third, "show", "held")
    assert third.metrics()['causeway_sink_paused{sink="held"}'] == 1
    assert "POST /v1/sinks/held/pause" in json.dumps(first.read("/v1/audit"))

    for node in cluster.nodes:
        node.kill()
    cluster.heal()
    assert expect_held(first, 2) == pause
    apply(first, [*RULES, {"queue": "more"}])
    gone = cluster.leader_of(1)
    gone.kill()
    rest = [node for node in cluster.nodes if node is not gone]
    cluster.wait_serving([node.number for node in rest])
    expect_held(rest[0], 3)
    cluster.heal()
    expect_held(gone, 4)
    wait_until("the alarm of a filling outbox", lambda: "outbox_full/held" in alarms(first), 120)
    assert "sink_failing/held" not in alarms(first)

    create(first, cluster.own_folder / "backup")
    restored = Hub(PROGRAM)
    restore(cluster.own_folder / "backup", restored)
    with restored:
        assert expect_held(restored, 5) == pause

    assert "held is resumed" in sink(third, "resume", "held")
    await_sink(first, "held", lambda one: (one["state"], one["paused"], one["delivered"]) == ("ok", None, 4 * SETS))
    assert len({headers["Causeway-Delivery"] for _, _, headers in held.calls}) == 4 * SETS

    longest = "x" * 128
    apply(first, [{"sink": longest, "type": "console"}])
    change(first, "POST", f"/v1/sinks/{longest}/pause")
    await_sink(second, longest, lambda one: one["state"] == "paused" and one["paused"]["at_ms"])
    apply(first, OTHER)
    await_sink(second, longest, lambda one: one["state"] == "not_configured" and "still paused" in one["problem"])
    change(second, "POST", f"/v1/sinks/{longest}/resume")
    wait_until("the end of the pause", lambda: third.get(f"/v1/sinks/{longest}")[0] == 404, 120)
