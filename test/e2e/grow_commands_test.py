"""What an operator types and sees to grow a hub: the plan, progress, cancelling, alarms and more replicas.

Usage: grow_commands_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import base64
import contextlib
import json
import os
import subprocess
import sys
import threading
import time

from client import Client
from faults_test import fill, hub_on, small_disk
from hub import Hub, wait_until
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
GROW = "/v1/cluster/grow"
LIMIT_S = 240
QUICK_ALARMS = {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 0}
TWO_LANES = {"lanes": 2}


def cli(node, *words, code=0, says=""):
    done = subprocess.run([PROGRAM, *map(str, words), "--api", node.api], stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=LIMIT_S)
    assert code in (None, done.returncode) and says in done.stdout, done
    return done.stdout


def grow(node, *words, **expected):
    return cli(node, "cluster", "grow", *words, **expected)


def until(what, condition):
    return wait_until(what, condition, LIMIT_S, 0.1)


def alarm(node, kind):
    return next((one for one in node.read("/v1/alarms")["alarms"] if one["kind"] == kind), None)


def store(node, mib):
    """Queues messages that take so much even when they are compressed."""
    payloads = [base64.b64encode(os.urandom(128 << 10)).decode() for _ in range(8 * mib)]
    for payload in payloads:
        until("a send", lambda: node.post("/v1/queues/ballast/messages", {"payload": payload})[0] in (200, 201))
    return set(payloads)


def begin_slow_copy(node, sets):
    grow(node, "--sets", sets, "--mb-per-s", 1, "--no-wait", says=f"grows to {sets} sets")
    return until("the copy", lambda: (split := node.read(GROW)["split"]) and split["copied_bytes"] and split)


def test_a_hub_alone_grows_and_keeps_its_balance():
    with Hub(PROGRAM, config={"cluster": TWO_LANES}) as hub:
        for number in range(8):
            app = Client(f"app{number}", clean=False, expiry=3600).connect(hub)
            app.subscribe("news")
            app.disconnect()
            hub.post(f"/v1/queues/q{number}/messages", {"payload": "job"})
        hub.post("/v1/publish", {"topic": "news", "payload": "1", "qos": 1})
        hub.send("PUT", "/v1/streams/s", {"partitions": 8})
        hub.post("/v1/streams/s/records", {"records": [{"value": "v", "partition": one} for one in range(8)]})

        plan = json.loads(grow(hub, "--sets", 3, "--plan", "--json"))
        assert [(one["child"], one["slots"]) for one in plan["splits"]] == [(2, 512), (3, 256)], plan
        grow(hub, says="the hub has 1 set\n")
        grow(hub, "--sets", 2, says="the hub has 2 sets")
        grow(hub, "--sets", 2, says="already has 2 sets")
        grow(hub, "--sets", 2, "--plan", says="no set needs to split")
        grow(hub, "--sets", "010", code=2, says="without a leading 0")
        grow(hub, "--sets", 1, code=1, says="merge")
        grow(hub, "--cancel", says="is not growing")
        for body in ({}, {"sets": "3"}, {"sets": 257}, {"sets": 3, "bytes_per_s": 50}, {"sets": 3, "plan": True}):
            assert hub.post(GROW, body)[0] == 400, body
        assert "set 2 512 " in " ".join(cli(hub, "cluster", "status").split())
        assert "bytes_per_s" in json.dumps(hub.read("/v1/audit")["records"])
        hub.await_logged("set 1 has given half of its slots to set 2")

        def balance():
            parts = hub.read("/v1/overview")["balance"]
            return [(one["made"], one["moved"], one["unaccounted"]) for one in map(parts.get, ("inboxes", "queues"))]
        until("both halves have counted the other's share", lambda: balance() == [(16, 8, 0)] * 2)
        records = hub.read("/v1/overview")["balance"]["streams"]
        assert (records["made"] - records["moved"], records["retained"], records["unaccounted"]) == (8, 8, 0), records
        metrics = hub.metrics()
        assert [metrics[f'causeway_{kind}_copies_total{{outcome="moved"}}'] for kind in ("inbox", "queue")] == [8, 8]
        assert {'causeway_set_bytes{set="2"}', 'causeway_set_load_ratio{set="2",thread="apply"}'} <= set(metrics)

        hub.kill()
        hub.config.update(cluster={"sets": 0}, alarms=QUICK_ALARMS)
        hub.start()
        until("both sets", lambda: hub.metrics().get("causeway_growth_sets") == 2)
        assert [hub.drain_queue(f"q{number}") for number in range(8)] == [["job"]] * 8


def test_a_slow_copy_is_shown_asked_for_twice_and_cancelled():
    with Hub(PROGRAM, config={"alarms": QUICK_ALARMS}) as hub:
        stored = store(hub, 32)
        until("the alarm of the start clears", lambda: not alarm(hub, "set_leaderless"))
        child = begin_slow_copy(hub, 2)["child"]
        cli(hub, "cluster", "status", says="mirror of set 1")
        assert [one["set"] for one in hub.read("/healthz")["sets"]] == [1] and hub.read("/readyz")
        grow(hub, "--sets", 2, "--wait", 1, code=1, says="already growing")
        assert hub.read(GROW)["bytes_per_s"] == 1 << 20, "a repeat keeps the limit"
        grow(hub, "--sets", 4, code=1, says="--cancel")
        assert not alarm(hub, "set_leaderless") and not alarm(hub, "set_weak")
        grow(hub, "--cancel", says="the hub has 1 set")

        assert begin_slow_copy(hub, 2)["child"] > child
        cli(hub, "backup", "create", hub.folder / "backups", "--token", f"@{hub.data}/api-token")
        grow(hub, "--sets", 2, "--mb-per-s", 0, says="the hub has 2 sets")
        assert set(hub.drain_queue("ballast")) == stored


def test_copies_keep_to_the_limit():
    with LocalCluster.fresh(PROGRAM, sets=1) as cluster:
        node = cluster.node(2)
        stored = store(node, 8)
        begin = time.monotonic()
        grow(node, "--sets", 2, "--mb-per-s", 1, says="are left")
        # The first copy, and those for the other voters behind it. No machine can be too slow for this.
        assert time.monotonic() - begin >= 2 * 8
        assert set(cluster.drain_queue("ballast")) == stored


def test_a_disk_that_fills_during_the_copy():
    with small_disk("400m") as disk:
        hub = hub_on(disk)
        hub.config["alarms"] = QUICK_ALARMS | {"growth_stuck_s": 2}
        with hub:
            stored = store(hub, 24)
            begin_slow_copy(hub, 2)
            filler = fill(disk, 0)
            until("the try is given up", lambda: "disk" in hub.read(GROW)["gave_up"])
            assert "grow --cancel" in until("the alarm", lambda: alarm(hub, "growth_stuck"))["remedy"]
            filler.unlink()
            until("the next try", lambda: (hub.read(GROW)["split"] or {}).get("child", 0) > 2)
            grow(hub, "--sets", 2, "--mb-per-s", 0, says="the hub has 2 sets")
            until("the alarm clears", lambda: not alarm(hub, "growth_stuck"))
            assert set(hub.drain_queue("ballast")) == stored


@contextlib.contextmanager
def busy_hub(**cluster):
    """A hundredth of a lane counts as busy, which a steady publisher causes on any machine."""
    config = {"alarms": QUICK_ALARMS, "cluster": TWO_LANES | {"busy_percent": 1} | cluster}
    ended = threading.Event()

    def publish():
        while not ended.is_set():
            device.publish(f"plant/{os.urandom(1).hex()}", "x" * 10_000)
    with Hub(PROGRAM, config=config) as hub:
        device = Client("device").connect(hub)
        thread = threading.Thread(target=publish)
        thread.start()
        try:
            yield hub
        finally:
            ended.set()
            thread.join()
            device.disconnect()


def test_the_alarm_names_a_command_that_helps():
    with busy_hub() as hub:
        command = until("the alarm", lambda: alarm(hub, "needs_sets"))["remedy"].split("`")[1]
        grow(hub, says="the hub has 1 set\n")
        cli(hub, *command.split()[1:], says="the hub has 2 sets")
        until("the alarm clears", lambda: not alarm(hub, "needs_sets"))


def test_a_busy_set_splits_by_itself():
    with busy_hub(grow="auto", grow_after_s=1) as hub:
        until("the split", lambda: hub.read(GROW)["sets"] == 2)


def test_five_replicas_bear_the_loss_of_two_nodes():
    with LocalCluster.fresh(PROGRAM, nodes=5, sets=2) as cluster:
        node = cluster.node(5)

        def have_voters(count):
            view = node.read("/v1/cluster")
            return not view["under_way"] and view["healthy"] and all(
                sum(replica["role"] != "learner" for replica in one["replicas"]) == count for one in view["sets"])
        until("three voters", lambda: have_voters(3))
        stored = store(node, 1)
        cli(node, "cluster", "replicas", 4, code=2, says="even")
        cli(node, "cluster", "replicas", 5, says="each set gets 5 replicas\n")
        until("five voters", lambda: have_voters(5))
        cli(node, "cluster", "replicas", 3, code=1, says="never falls")
        for number in (1, 2, 5):
            cluster.node(number).kill()
        node.start(cluster.program)  # its configuration still says 3
        cluster.wait_serving([5], LIMIT_S)
        assert node.read("/v1/cluster")["replicas"] == 5 and set(node.drain_queue("ballast")) == stored


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
