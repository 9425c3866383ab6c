"""What a node does when sets split: lanes, sinks, restarts and its disk. And one damaged set is refilled.

Usage: splits_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from faults_test import fill, hub_on, small_disk
from fleet import names_in_each_set
from hub import Hook, Hub, wait_until
from lanes_test import threads_of
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import PUBACK
from rig.process import bytes_in
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM = sys.argv[1]
PATIENCE_S = 120
TOPICS = names_in_each_set("plant/{}/up", 4)
APPS = names_in_each_set("app{}", 4)


def rules_for(hook):
    return [{"sink": "hook", "url": hook.url},
            {"id": "all", "sql": "SELECT payload FROM 'plant/#'",
             "actions": [{"http": {"sink": "hook", "body": "${payload}"}}]}]


def publish(device, topic, payload):
    assert device.publish(topic, payload, 1).expect(PUBACK)[2:3] in (b"", b"\0", b"\x10")


def receive(node, name, count):
    with contextlib.closing(Wire(node, name).accepted()) as app:
        assert app.present
        got = []
        for _ in range(count):
            payload, packet_id, _, _ = app.message()
            app.send(PUBACK, packet_id)
            got.append(payload)
        return got


def ask_to_grow(node, sets, bytes_per_s=0):
    asked = {"sets": sets, "bytes_per_s": bytes_per_s}
    wait_until("the request is taken", lambda: node.post("/v1/cluster/grow", asked)[0] == 200, PATIENCE_S, 0.2)


def grow(node, sets, meanwhile=lambda: None):
    def has_grown():
        meanwhile()
        state = node.read("/v1/cluster/grow")
        return state["sets"] == sets and not state["growing"]

    ask_to_grow(node, sets)
    wait_until(f"there are {sets} sets", has_grown, PATIENCE_S, 0.1)


def split_and_restart(node, hook, sets, restart):
    """Absent apps and a sink get all that one connection publishes meanwhile."""
    for name in APPS:
        Wire(node, name).accepted().subscribe("plant/#", 1).close()
    device, sent = Wire(node, "device").accepted(), []

    def publish_round():
        for topic in TOPICS:
            sent.append(f"{topic} {len(sent)}")
            publish(device, topic, sent[-1])

    def await_sink():
        publish_round()
        wait_until("the sink has all", lambda: {call[1].strip('"') for call in hook.calls} == set(sent), PATIENCE_S)

    await_sink()
    grow(node, sets, publish_round)
    await_sink()
    if isinstance(node, Hub):  # In a cluster, a new leader may repeat a call.
        assert len(hook.calls) == len(sent), "a mirror or a ghost has called the sink"
    restart()
    assert len(node.read("/healthz")["sets"]) == sets
    device = Wire(node, "device").accepted()
    await_sink()
    for name in APPS:
        got = receive(node, name, len(sent))
        for topic in TOPICS:
            assert [one for one in got if one.startswith(topic)] == [one for one in sent if one.startswith(topic)]


def test_a_hub_alone_gets_lanes_as_it_splits():
    hook = Hook()
    with Hub(PROGRAM, rules=rules_for(hook), config={"cluster": {"sets": 1, "lanes": 8}}) as hub:
        def has_lanes(count):
            names = [f"{kind}-{lane}" for kind in ("apply", "lane", "sinks") for lane in range(count)]
            wait_until(f"it has {count} lanes", lambda: threads_of(hub, "apply", "lane", "sinks") == names)

        def restart():
            has_lanes(3)
            hub.kill()
            hub.start()

        has_lanes(1)
        split_and_restart(hub, hook, 3, restart)
        has_lanes(3)
        hub.stop()
        hub.config["cluster"]["sets"] = 3
        refused = subprocess.run([PROGRAM, "serve", "--config", hub.write_config()], capture_output=True, text=True)
        assert refused.returncode == 2 and "set cluster.sets to 1" in refused.stderr + refused.stdout, refused
        refused = refill(hub.write_config(), hub, "--set", "2")
        assert refused.returncode == 1 and "has its only copy here" in refused.stderr, refused


def test_three_nodes_split_and_restart():
    hook = Hook()
    with tempfile.TemporaryDirectory() as rules:
        (pathlib.Path(rules) / "all.json").write_text(json.dumps(rules_for(hook)))
        with LocalCluster.fresh(PROGRAM, sets=1, rules_dir=rules, overrides=STEADY_LEADERS) as cluster:
            def restart():
                for node in cluster.nodes:
                    node.kill()
                cluster.heal()

            split_and_restart(cluster.node(2), hook, 4, restart)


def fill_inboxes(node, names, count):
    """Each session gets so many messages of 8,000 bytes that do not compress. Returns them by session."""
    sent = {name: [os.urandom(4000).hex() for _ in range(count)] for name in names}
    with contextlib.closing(Wire(node, "device").accepted()) as device:
        for name in names:
            Wire(node, name).accepted().subscribe(name, 1).close()
            for first in range(0, count, 10):
                for number, payload in enumerate(sent[name][first:first + 10], 1):
                    device.publish(name, payload, number)
                for _ in range(number):
                    assert device.expect(PUBACK)[2:3] in (b"", b"\0")
    return sent


def test_eight_sets_take_the_room_of_one():
    with Hub(PROGRAM, config={"cluster": {"sets": 1}}) as hub:
        sent = fill_inboxes(hub, names_in_each_set("app{}", 32), 50)
        hub.stop()
        before = {folder: bytes_in(folder) for folder in (hub.data, hub.data / "store")}
        hub.start()
        grow(hub, 8)
        wait_until("the space is back", lambda: all(bytes_in(folder) <= 1.2 * held for folder, held in before.items()),
                   PATIENCE_S, 0.2)
        print({folder.name: round(bytes_in(folder) / held, 2) for folder, held in before.items()})
        wait_until("each set is measured at an eighth", lambda: all(
            1_200_000 < one["bytes"] < 2_000_000 for one in hub.read("/v1/cluster")["sets"][1:]), PATIENCE_S, 0.2)
        assert {name: receive(hub, name, 50) for name in sent} == sent


def test_a_copy_stops_before_publishes_are_refused():
    with small_disk("300m") as disk:
        hub = hub_on(disk)
        hub.config["store"]["disk_reserve_bytes"] = 128 << 20
        with hub:
            fill_inboxes(hub, APPS, 500)
            ask_to_grow(hub, 2, 1 << 20)
            wait_until("it copies", lambda: hub.read("/v1/cluster/grow")["split"], PATIENCE_S, 0.1)
            filler = fill(disk, 158 << 20)
            wait_until("it gives up", lambda: "disk" in hub.read("/v1/cluster/grow")["gave_up"], PATIENCE_S, 0.1)
            publish(Wire(hub, "device").accepted(), APPS[0], "taken")
            filler.unlink()
            grow(hub, 2)
            hub.await_logged("set 2 was made for a split that was given up: its log and state are erased")
            assert "stops before" in hub.log_text() and "are refused" not in hub.log_text()


def refill(config, other, *more):
    return subprocess.run([PROGRAM, "cluster", "refill", "--config", config, "--api", other.api, *more],
                          capture_output=True, text=True)


def test_one_damaged_set_is_refilled_alone():
    with LocalCluster.fresh(PROGRAM, sets=2, overrides=STEADY_LEADERS) as cluster:
        first, second, node = cluster.nodes
        config = node.folder / "config.json"
        names = names_in_each_set("app{}", 2)

        def node_leads_all():
            for one in (1, 2):
                wait_until(f"it leads set {one}", lambda: subprocess.run(
                    [PROGRAM, "cluster", "transfer", "--api", first.api, str(one), "3"],
                    capture_output=True).returncode == 0, PATIENCE_S, 0.5)
            cluster.heal()

        node_leads_all()
        sent = fill_inboxes(node, names, 20)
        assert "is in use" in refill(config, first).stderr
        node.stop()
        assert "no damage was found" in refill(config, first).stderr
        for table in (node.folder / "data/store").glob("*.sst"):
            rows = table.read_bytes()
            for payload in sent[names[1]][8:12]:
                rows = rows.replace(payload[4000:4032].encode(), b"?" * 32)
            table.write_bytes(rows)
        assert node.start(PROGRAM).wait(PATIENCE_S) == 3
        line = node.log_text().strip().splitlines()[-1]
        assert "of set 2" in line and "causeway cluster refill" in line, line
        (node.folder / "log.txt").write_text("")

        second.stop()
        wait_until("set 2 has no leader", lambda: first.read("/v1/cluster")["sets"][2]["leader"] == 0, PATIENCE_S, 0.2)
        refused = refill(config, first)
        assert refused.returncode == 1 and "may have its only copy here" in refused.stderr, refused
        second.start(PROGRAM)
        said = wait_until("the set is given up", lambda: refill(config, first).stdout, PATIENCE_S, 0.5)
        assert "set 2 is given up" in said and "set 1" not in said, said

        cluster.heal()
        wait_until("it has set 2 again", lambda: node.metrics()['causeway_core_applied_index{set="2"}'] > 20,
                   PATIENCE_S, 0.2)
        node_leads_all()
        assert {name: receive(node, name, 20) for name in names} == sent
        assert "set 1 was" not in node.log_text()


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
