"""A cluster of three is backed up under load, and restored into one node and into five.

Usage: backup_test.py PATH_OF_CAUSEWAY [one-node]
"""
import collections
import itertools
import json
import os
import pathlib
import shutil
import struct
import sys
import tempfile
import threading
import time

from backups import api_of, ask, config_of, create, levels_of, restore, rows_of, run
from hub import Hook, Hub, wait_until
from local_cluster import LocalCluster
from raw_client import PUBACK, PUBLISH, PUBREC, RawPublisher, RawSubscriber
from wire import Wire, come_in

PROGRAM = sys.argv[1]
SMALL = {"wal": {"segment_bytes": 8 << 20}, "store": {"disk_reserve_bytes": 1 << 20}, "limits": {"loops": 1}}
LISTS = ("/v1/products", "/v1/devices?max=1000", "/v1/bans", "/v1/tokens")
AWAY = [f"away{i}" for i in range(6)]


def cluster_of(nodes, first_host, sets=4):
    network = os.getpid() % 60000 + 512
    return LocalCluster.fresh(PROGRAM, nodes, sets, overrides=SMALL,
                              hosts=f"127.{network >> 8}.{network & 255}.{first_host}{{}}")


def at(node, client):
    client.host = node.address[0]
    client.start(node.address[1])
    return client


class Paced(RawPublisher):
    """At QoS 2, so that a new leader makes no duplicates; slowly, so that all can be read back."""

    def __init__(self, name):
        super().__init__(name, 5, 2, window=2)

    def work(self):
        time.sleep(0.01)
        super().work()


class Walker(threading.Thread):
    """Retains walk/0, walk/1 … in the sets of these topics, each after the one before was acknowledged."""
    running, acked, daemon = True, 0, True

    def __init__(self, node):
        super().__init__()
        self.node = node
        self.start()

    def run(self):
        while self.running:
            message = {"topic": f"walk/{self.acked}", "payload": "x", "retain": True}
            self.acked += self.node.post("/v1/publish", message)[0] == 200


def connect(node, name):
    return wait_until(f"{name} connects", lambda: come_in(node, name), 60)


def fill(node, hook):
    """Returns what the API lists, and a connection that is open during the backup."""
    rules = [{"sink": "hook", "url": hook.url, "retry": {"initial_ms": 100, "max_ms": 200}},
             {"id": "all", "sql": "SELECT payload FROM 'crash/+'", "actions": [{"queue": {"name": "all"}}]},
             {"id": "owed", "sql": "SELECT payload FROM 'owed'", "actions": [{"http": {"sink": "hook"}}]}]
    ask(node, "PUT", "/v1/rules", {"files": [{"name": "r.json", "text": json.dumps(rules)}]})
    ask(node, "PUT", "/v1/products/pump", {"auth": ["hmac"]})
    ask(node, "POST", "/v1/bans", {"kind": "client_id", "value": "pest"})
    ask(node, "POST", "/v1/tokens", {"role": "operator"})
    wait_until("the token", lambda: ask(node, "GET", "/v1/tokens")["tokens"])
    wait_until("the rules", lambda: all(one["active"] == 1 for one in ask(node, "GET", "/v1/rules")["nodes"]))
    lines = "\n".join(json.dumps({"product": "pump", "name": f"p{i}"}) for i in range(200)).encode()
    wait_until("the devices", lambda: node.post("/v1/devices/import?mode=create", lines)[1].get("done") == 200)
    ask(node, "POST", "/v1/publish", {"topic": "owed", "payload": "before"})
    for name in AWAY:
        connect(node, name).subscribe("crash/+", 2).close()
    connect(node, "watcher").subscribe("watched/#", 1).close()
    halfway = Wire(node, "halfway", will=("watched/will", "gone")).accepted()
    halfway.publish("watched/once", "once", 7, qos=2).expect(PUBREC)
    return {path: ask(node, "GET", path) for path in LISTS}, halfway


def counts_of(payloads):
    """{publisher: n}, if they are its messages 0 to n - 1, in order and each once."""
    counts = collections.Counter()
    for payload in payloads:
        name, number = payload.split(":")
        assert int(number) == counts[name], f"{payload} comes in the place of number {counts[name]}"
        counts[name] += 1
    return counts


def back_up_under_load(old, folder):
    """Returns the last backup, and how many of each publisher's messages were acknowledged before it."""
    publishers = [at(old.nodes[i % 3], Paced(f"p{i}")) for i in range(6)]
    walker = Walker(old.nodes[0])
    made = []
    for node in old.nodes:
        acked = {one.name: len(one.acked) + 10 for one in publishers}
        wait_until("messages", lambda: all(len(one.acked) >= acked[one.name] for one in publishers), 120)
        walked = walker.acked
        rows = rows_of(create(node, folder / "full"), "r")
        steps = sorted(int(key[len("rwalk/"):]) for _, key in rows)
        assert steps == list(range(len(steps))) and len(steps) >= walked, "all sets are of one instant"
        acked = {one.name: len(one.acked) for one in publishers}
        made.append(create(node, folder / "chain", "--incremental"))
        node.post("/v1/cluster/transfer", {"set": 1, "node": node.number})  # any replica has the log
    assert [one["base"] for one in made] == ["", made[0]["cut"]["id"], made[1]["cut"]["id"]]
    assert all(any(stream["made"] for stream in one["content"]["streams"]) for one in made[-1]["cut"]["sets"][1:])
    walker.running = False
    for one in publishers:
        one.finish()
    return made[-1], acked


def compare(nodes, backup, lists, acked):
    """New publishers are at work meanwhile: their messages go behind the restored ones in every stream."""
    turn = itertools.cycle(nodes)
    fresh = [at(next(turn), Paced(f"q{i}")) for i in range(6)]
    for path, listed in lists.items():
        assert ask(next(turn), "GET", path) == listed, path
    assert ask(next(turn), "GET", "/v1/rules")["active"] == 1
    wait_until("new messages", lambda: all(len(one.acked) >= 5 for one in fresh), 120)
    for one in fresh:
        one.finish()
    queued = counts_of(json.loads(one)["payload"] for one in next(turn).drain_queue("all"))
    assert all(queued[name] >= count for name, count in acked.items()), (queued, acked)
    assert all(queued[one.name] == len(one.acked) for one in fresh), queued
    assert sum(queued[name] for name in acked) >= sum(one["content"]["queue_messages"] for one in backup["cut"]["sets"])
    readers = [RawSubscriber(name, 5, "") for name in AWAY]
    for reader in readers:
        reader.subscribed = reader.began = True
        at(next(turn), reader)
    for reader in readers:
        wait_until(f"{reader.name} has all", lambda: reader.problem or len(reader.delivered) >= queued.total(), 120)
        reader.finish()
        assert counts_of(reader.delivered) == queued

    # The gateways of the old cluster are found dead, and a QoS 2 publish that comes again is known.
    watcher = connect(next(turn), "watcher")
    assert {watcher.read(60)[1][-4:] for _ in range(2)} == {b"once", b"gone"}
    halfway = connect(next(turn), "halfway")
    halfway.publish("watched/once", "once", 7, qos=2, dup=True).expect(PUBREC)
    halfway.publish("watched/once", "next", 8, qos=2).expect(PUBREC, struct.pack(">H", 8))
    assert watcher.expect(PUBLISH).endswith(b"next")


def delivery_id(hook, word):
    return wait_until(f"the delivery of {word}", lambda: next(
        (headers["Causeway-Delivery"] for _, body, headers in hook.calls if word in body), None), 60)


def main(folder):
    status = [503]
    hook = Hook(lambda calls: status[0])
    with cluster_of(3, 1) as old:
        lists, halfway = fill(old.nodes[0], hook)
        backup, acked = back_up_under_load(old, folder)
        halfway.close()
        status[0] = 200
        ask(old.nodes[0], "POST", "/v1/publish", {"topic": "owed", "payload": "too late"})
        owed, used = delivery_id(hook, "before"), delivery_id(hook, "too late")
        audit = ask(old.nodes[0], "GET", "/v1/audit?from=1&max=8")["records"]
        old.nodes[2].kill()
        other = create(old.nodes[0], folder / "other", says="node n3 is down")
        old.nodes[1].kill()
        run("backup", "create", folder / "none", *api_of(old.nodes[0]), "--wait", "3", code=2, says="no leader")
        assert not list((folder / "none").iterdir())
    run("backup", "verify", folder / "chain")
    print("ok      backed up under load, and with a node down", flush=True)

    hook.calls.clear()
    hub = Hub(PROGRAM)
    restore(folder / "chain", hub)
    with hub:
        compare([hub], backup, lists, acked)
        connect(hub, "late").publish("owed", "after", 1).expect(PUBACK)
        assert delivery_id(hook, "before") == owed and delivery_id(hook, "after") not in (owed, used)
        run("audit", "verify", hub.data / "restored/nodes/n2/audit")
        shutil.copytree(folder / "chain", folder / "goes-on")
        again = create(hub, folder / "goes-on", "--incremental", says="copied whole: 1, 2, 3, 4")
        assert again["base"] == "" and levels_of(again) == levels_of(backup)
    print("ok      restored into one node", flush=True)
    if sys.argv[2:] == ["one-node"]:
        return

    new = cluster_of(5, 2, sets=1)
    odd = new.nodes[4]
    for node in new.nodes:
        restore(other["path"] if node is odd else folder / "chain", node)
    try:
        for node in new.nodes:
            node.start(PROGRAM)
        wait_until("the refusal", lambda: all("restore the same backup" in one.log_text() for one in new.nodes), 60)
        assert not any((node.health() or {}).get("serving") for node in new.nodes)
        odd.kill()
        shutil.rmtree(odd.folder / "data")
        restore(folder / "chain", odd)
    except BaseException:
        new.down()
        raise
    with new:
        wait_until("three replicas a set", lambda: all(
            len(one["replicas"]) == 3 for one in ask(odd, "GET", "/v1/cluster")["sets"]), 180)
        compare(new.nodes, backup, lists, acked)
        assert ask(new.nodes[0], "GET", "/v1/audit?from=1&max=8")["records"] == audit
        print("ok      restored into five nodes, once all had the same backup", flush=True)

        odd.kill()
        run("cluster", "repair", "n5", "--api", new.nodes[0].api, "--wait", "180")
        shutil.rmtree(odd.folder / "data")
        run("cluster", "join", "--config", config_of(odd))
        new.heal()
        assert ask(odd, "GET", LISTS[1]) == lists[LISTS[1]]
        print("ok      a node that was not restored joins", flush=True)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="causeway-backup-") as temporary:
        main(pathlib.Path(temporary))
