"""Upgrades with real processes: node by node under load and back again, power cuts, and programs that are too old.

Usage: upgrade_test.py OLDER NEWER --checker HISTORY_CHECK [--rounds N] [--silence-ms MS] [TEST...]

OLDER is this build or the last release, and NEWER a program of a higher level. test/released covers older releases,
which cannot be upgraded node by node. --silence-ms also judges how long a publisher went without an answer, which says
something only on a machine that does nothing else.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import json
import os
import random
import subprocess
import threading
import time

from fleet import History, Publisher, QueuePlan, Subscriber
from hub import Hook, Hub, wait_until
from local_cluster import LocalCluster
from runner import run_tests

SETS = 4
SMALL = {"limits": {"inbox_messages_max": 1_000_000}, "wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20},
         "store": {"disk_reserve_bytes": 1 << 20}}


def run(*words):
    return subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=120)


def upgrade(node, *words, wait_s=60):
    return run(options.newer, "cluster", "upgrade", *words, "--api", node.api, "--wait", wait_s)


def answer_of(done):
    assert done.returncode == 0, done
    return json.loads(done.stdout)


def view(node):
    return wait_until("the cluster's status", lambda: node.get("/v1/cluster")[1])


def apply_rules(node, rules):
    status, answer = node.send("PUT", "/v1/rules?confirm=true",
                               {"files": [{"name": "rules.json", "text": json.dumps(rules)}]})
    assert status == 200, answer
    wait_until("all evaluate the rules", lambda: all(one.get("rules") for one in view(node)["nodes"]))


class Load:
    """Publishers of both QoS, a subscriber, rules into queues, their consumer, and devices that are registered."""

    def __init__(self, cluster):
        self.cluster, self.plan, self.history = cluster, QueuePlan("up", SETS), History()
        apply_rules(cluster.node(1), self.plan.rules)
        assert cluster.node(1).send("PUT", "/v1/products/meter", {"auth": ["hmac"]})[0] == 201
        self.subscriber = Subscriber("up-sub", cluster.addresses(3), self.history, self.plan.filter).start()
        wait_until("SUBACK", lambda: self.subscriber.subscribed)
        self.publishers = [Publisher(self.plan.publisher_name(), cluster.addresses(i), self.history,
                                     self.plan.topics[qos], qos, i, options.rate, version=version).start()
                           for i, (qos, version) in enumerate([(1, 4), (1, 5), (2, 5), (2, 4)], 1)]
        self.consumed = collections.defaultdict(set)  # payload: the queue items that held it
        self.devices, self.over = [], threading.Event()
        self.app = concurrent.futures.ThreadPoolExecutor(1).submit(self.work)

    def work(self):
        while not self.over.wait(0.1):
            node, name = random.choice(self.cluster.nodes), f"meter/d{time.monotonic_ns()}"
            if node.send("PUT", f"/v1/devices/{name}", {})[0] in (200, 201):
                self.devices.append(name)
            self.consume(node, random.choice(list(self.plan.owed)))

    def consume(self, node, queue):
        answer = node.post(f"/v1/queues/{queue}/receive", {"max": 256, "visibility_timeout_s": 2})[1]
        if messages := answer.get("messages"):
            for message in messages:
                self.consumed[int(message["payload"])].add(message["id"])
            node.post(f"/v1/queues/{queue}/ack", {"receipts": [message["receipt"] for message in messages]})

    def goes_on(self):
        wanted = [(one, len(one.acked) + 20) for one in self.publishers]
        wait_until("each publisher is answered", lambda: all(p.problem or len(p.acked) >= n for p, n in wanted), 60)

    def judge(self):
        """Nothing acknowledged is lost, QoS 2 comes once, order is kept. Gives the longest silence in ms."""
        self.goes_on()
        for publisher in self.publishers:
            publisher.finish()
            assert not publisher.refused, publisher.refused[:3]
        self.over.set()
        self.app.result()
        acked = {number for publisher in self.publishers for number in publisher.acked}
        first = self.cluster.node(1)

        def all_consumed():
            for queue in self.plan.owed:
                self.consume(first, queue)
            return acked <= set(self.consumed)
        wait_until("all is consumed", all_consumed, 60)
        wait_until("all is delivered", lambda: self.subscriber.problem or acked <= set(self.subscriber.delivered), 60)
        self.subscriber.finish()
        assert not [n for p in self.publishers if p.qos == 2 for n in p.acked if len(self.consumed[n]) > 1]
        assert self.devices and not [name for name in self.devices if first.get(f"/v1/devices/{name}")[0] != 200]
        self.history.save(self.cluster.folder / "history.jsonl")
        judged = run(options.checker, self.cluster.folder / "history.jsonl", "--owed", len(acked))
        assert judged.returncode == 0, judged.stdout
        times = [sorted(publisher.acked.values()) for publisher in self.publishers]
        silence_ms = round(1000 * max(b - a for each in times for a, b in zip(each, each[1:])))
        print(f"        {len(acked)} acknowledged, {len(self.devices)} devices, longest silence {silence_ms} ms")
        return silence_ms


@contextlib.contextmanager
def loaded_cluster():
    with LocalCluster.fresh(options.older, sets=SETS, overrides=SMALL, lanes=False) as cluster:
        load = Load(cluster)
        try:
            yield cluster, load
        finally:
            load.over.set()


def replace_all(cluster, load, program):
    """As docs/operate/upgrade.md has it; yields after each node."""
    version = run(program, "--version").stdout.split()[1]
    while name := answer_of(upgrade(cluster.node(1), "plan", "--to", version, "--json"))["next"]:
        node = cluster.node(int(name[1:]))
        node.stop()
        load.goes_on()
        node.start(program)
        cluster.wait_serving()
        yield node


def expect_too_old(config):
    refused = run(options.older, "serve", "--config", config)
    said = refused.stdout + refused.stderr
    assert refused.returncode == 2 and "too old" in said, refused


def test_node_by_node_and_back_under_load():
    with loaded_cluster() as (cluster, load):
        replaced = replace_all(cluster, load, options.newer)
        first = next(replaced)
        early = upgrade(first, "finish")
        assert early.returncode == 1 and "replace its program" in early.stderr, early
        assert first.post("/v1/cluster/finish-upgrade", {})[0] == 409
        assert len(list(replaced)) == 2
        before = view(first)["level"]
        assert len(list(replace_all(cluster, load, options.older))) == 3
        assert len(list(replace_all(cluster, load, options.newer))) == 3
        assert "can still come back" in run(options.newer, "cluster", "status", "--api", first.api).stdout
        level = answer_of(upgrade(first, "finish", "--json"))["level"]
        assert level > before
        wait_until("all are at the level", lambda: {one.get("level") for one in view(first)["sets"]} == {level})
        silence_ms = load.judge()
        assert options.silence_ms is None or silence_ms <= options.silence_ms
        first.stop()
        expect_too_old(first.folder / "config.json")
        first.start(options.newer)
        cluster.wait_serving()


def test_a_power_cut_at_each_step():
    with loaded_cluster() as (cluster, load):
        def cut(programs):
            for node in cluster.nodes:
                node.kill()
            for node, program in zip(cluster.nodes, programs):
                node.start(program)
            cluster.wait_serving()
            load.goes_on()
        for replaced in (1, 2, 3):
            cut([options.newer] * replaced + [options.older] * 2)
        first = cluster.node(1)
        before = view(first)["level"]
        in_the_way = cluster.node(2).folder / "data" / "level.new"
        in_the_way.mkdir()  # so that the upgrade stays between its two steps
        wait_until("it is decided", lambda: first.post("/v1/cluster/finish-upgrade", {})[0] == 200)
        cut([options.newer] * 3)
        wait_until("it says why", lambda: "n2 has not written" in upgrade(first, "finish", wait_s=0).stderr)
        wait_until("so does the log", lambda: "the upgrade waits until" in cluster.node(2).log_text())
        assert view(first)["level"] == before
        cluster.node(2).kill()
        expect_too_old(cluster.node(2).folder / "config.json")  # though its mark is missing
        in_the_way.rmdir()
        cluster.node(2).start(options.newer)
        wait_until("it goes on by itself", lambda: view(first)["level"] > before, 60)
        cut([options.newer] * 3)
        assert answer_of(upgrade(first, "finish", "--json"))["level"] > before
        load.judge()


def test_the_plan_waits_for_full_strength_and_an_older_program_cannot_join():
    with LocalCluster.fresh(options.newer, sets=SETS, overrides=SMALL) as cluster:
        first = cluster.node(1)
        leader = wait_until("a leader", lambda: view(first)["control_leader"])
        assert "would hand over" in upgrade(first, "plan", leader, "--dry-run").stdout
        assert f"n{leader} can be stopped now" in upgrade(first, "plan", leader).stdout
        assert view(first)["nodes"][leader - 1]["leads"] == 0
        assert upgrade(first, "plan", "nobody").returncode == 2
        assert "starts only if it knows level" in upgrade(first, "plan", "--to", "0.1.0", "--dry-run").stdout
        cluster.node(3).kill()
        unsafe = upgrade(first, "plan", "n2", wait_s=0)
        assert unsafe.returncode == 1 and "n3 does not answer" in unsafe.stderr, unsafe
        third = cluster.node(3).folder
        (third / "data").rename(third / "lost")
        refused = run(options.older, "cluster", "join", "--config", third / "config.json")
        assert refused.returncode == 1 and "the cluster requires level" in refused.stderr, refused


def test_only_the_leader_delivers_what_a_sink_is_owed():
    """Neither a node that has handed over nor one that was restarted goes on trying."""
    hook = Hook(lambda calls: 503)
    rules = [{"sink": "hook", "type": "http", "url": hook.url, "headers": {"Node": {"env": "CAUSEWAY_SINK_NODE"}},
              "retry": {"initial_ms": 50, "max_ms": 50}, "breaker": {"failures": 0}},
             {"id": "all", "sql": "SELECT * FROM 'owed'", "actions": [{"http": {"sink": "hook"}}]}]

    def one_tries():
        hook.calls.clear()
        wait_until("one node tries", lambda: len(hook.calls) >= 40 and
                   len({headers["Node"] for _, _, headers in hook.calls[-40:]}) == 1)
    with LocalCluster.fresh(options.newer, sets=1, overrides=SMALL, prefix=["env", "CAUSEWAY_SINK_NODE={}"]) as cluster:
        first = cluster.leader_of(1)
        apply_rules(first, rules)
        assert first.post("/v1/publish", {"topic": "owed", "payload": "{}"})[0] == 200
        one_tries()
        assert upgrade(first, "plan", first.number).returncode == 0
        one_tries()
        first.stop()
        cluster.heal()
        one_tries()


def test_a_node_alone_finishes_by_itself_and_keeps_the_older_program_out():
    with Hub(options.older) as hub:
        assert hub.post("/v1/queues/kept/messages", {"payload": "one"})[0] == 201
        assert "clients are not served" in upgrade(hub, "plan").stdout
        before = view(hub)["level"]
        hub.stop()
        hub.program, hub.config["node"]["finish_upgrade_after_s"] = options.newer, 1
        hub.start()
        wait_until("the level rises", lambda: view(hub)["level"] > before)
        checked = run(options.older, "serve", "--check", "--config", hub.folder / "config.json")
        assert checked.returncode == 1 and "too old" in checked.stderr, checked
        hub.stop()
        files = {path: path.stat().st_mtime_ns for path in hub.data.rglob("*") if path.is_file()}
        expect_too_old(hub.folder / "config.json")
        assert files == {path: path.stat().st_mtime_ns for path in hub.data.rglob("*") if path.is_file()}
        assert hub.start().drain_queue("kept") == ["one"]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("older", type=os.path.abspath)
    parser.add_argument("newer", type=os.path.abspath)
    parser.add_argument("tests", nargs="*")
    parser.add_argument("--checker", required=True)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--rate", type=int, default=40, help="messages a second of each of the four publishers")
    parser.add_argument("--silence-ms", type=int)
    options = parser.parse_intermixed_args()
    os.environ["CAUSEWAY_WRITE_BEHIND"] = "1"  # in a test build, kill -9 is a power cut
    chosen = options.tests or [name for name in dir() if name.startswith("test_")]
    run_tests([globals()[name] for name in chosen] * options.rounds)
