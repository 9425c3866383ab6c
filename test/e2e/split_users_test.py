"""Backups, recovery, Kafka's clients and the operator's lists while sets split.

Usage: split_users_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import pathlib
import shutil
import sys
import tempfile
import threading
import urllib.error
import urllib.request

import stream_api
from backups import ask, create, restore, run
from client import Client
from hub import Hub, open_url, wait_until
from kafka_clients import Running, await_with, kafka, start_relay, three_nodes
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 256 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}
GROW = "/v1/cluster/grow"
NAMES = [f"n{i:02}" for i in range(24)]
PATIENCE_S = 240


def begin_growth(node, sets, bytes_per_s=0):
    wait_until("growth begins", lambda: node.post(GROW, {"sets": sets, "bytes_per_s": bytes_per_s})[0] == 200, 60)


def has_grown(node, sets):
    state = node.get(GROW)[1]
    return state.get("sets") == sets and not state["growing"]


def grow(node, sets):
    begin_growth(node, sets)
    wait_until(f"{sets} sets", lambda: has_grown(node, sets), PATIENCE_S)


def settled_sets(node):
    return wait_until("growth ends", lambda: (state := node.get(GROW)[1]).get("growing") is False and state["sets"],
                      PATIENCE_S)


def begin_slow_split(node, sets):
    """Its copies take several seconds. On a very slow machine it may still be over before the test's next step."""
    for name in NAMES:
        ask(node, "POST", "/v1/publish", {"topic": f"kept/{name}", "payload": os.urandom(1 << 17).hex(),
                                          "retain": True})
    begin_growth(node, sets, 1 << 20)
    wait_until("a split", lambda: node.get(GROW)[1].get("split") or has_grown(node, sets), PATIENCE_S)


@contextlib.contextmanager
def meanwhile(step):
    """Calls step(0), step(1) and so on during the block. Yields the list of the numbers that are done."""
    done, over = [], threading.Event()

    def work():
        while not over.wait(0.02):
            step(len(done))
            done.append(len(done))
    with concurrent.futures.ThreadPoolExecutor() as pool:
        worker = pool.submit(work)
        try:
            yield done
        finally:
            over.set()
            worker.result()


def fill(node):
    stream_api.await_level(node)
    stream_api.create(node, "walk", partitions=8, captures=["walk/#"])
    ask(node, "PUT", "/v1/products/pump", {"auth": ["hmac"]})
    lines = "\n".join(json.dumps({"product": "pump", "name": name}) for name in NAMES).encode()
    wait_until("the devices", lambda: node.post("/v1/devices/import", lines)[1].get("done") == len(NAMES))
    for name in NAMES:
        ask(node, "POST", "/v1/publish", {"topic": f"kept/{name}", "payload": name, "retain": True})
    for name in NAMES[:4]:
        app = Client(name, clean=False, expiry=3600).connect(node)
        assert app.subscribe("walk/#") == [1]
        app.disconnect()


def walk(node, number):
    ask(node, "POST", "/v1/publish", {"topic": f"walk/{number}", "payload": str(number), "qos": 1})


def listed(node, path, rows):
    """The rows of all pages, or None if a set did not answer."""
    found, after = [], ""
    while True:
        status, page = node.get(path + after)
        if status == 503 or page.get("missing_sets"):
            return None
        found += page[rows]
        if not page.get("next"):
            return found
        after = f"&after={page['next']}"


def check_lists(node):
    """Each is whole, or says that it is not. Returns whether all were."""
    whole = True
    for path, rows, key, wanted in (
            ("/v1/devices?max=10", "devices", "name", NAMES),
            ("/v1/retained?filter=kept/%23", "retained", "topic", [f"kept/{name}" for name in NAMES]),
            ("/v1/clients?prefix=n0", "clients", "client_id", NAMES[:4]),
            ("/v1/streams/walk", "offsets", "partition", list(range(8)))):
        found = listed(node, path, rows)
        whole = whole and found is not None
        assert found is None or [one[key] for one in found] == wanted, (path, found)
    return whole


def check_and_grow(node, sets, walked):
    """The node has all of fill() and the first steps of the walk, each once, and splits again."""
    wait_until(f"{sets} sets", lambda: has_grown(node, sets), PATIENCE_S)
    grow(node, sets + 1)
    wait_until("whole lists", lambda: check_lists(node), 60)
    steps = sorted(int(one["value"]) for one in stream_api.read_all(node, "walk"))
    assert steps == list(range(len(steps))) and len(steps) >= walked, (steps, walked)
    for number in range(len(steps), len(steps) + 8):
        walk(node, number)
    for name in NAMES[:4]:
        app = Client(name, clean=False, expiry=3600).connect(node)
        wait_until(f"{name} has all", lambda: len(app.payloads()) >= len(steps) + 8, 60)
        assert sorted(map(int, app.payloads())) == list(range(len(steps) + 8))
        app.disconnect()


def ids_in(backup):
    return [one["set"] for one in backup["cut"]["sets"][1:]]


def test_backups_before_during_and_after_splits():
    with tempfile.TemporaryDirectory(prefix="causeway-backup-") as folder:
        with LocalCluster.fresh(PROGRAM, 3, 1, overrides=SMALL) as old:
            node, turn = old.nodes[0], itertools.cycle(old.nodes)
            fill(node)
            with meanwhile(lambda number: walk(node, number)) as walked:
                def back_up():
                    return len(walked), create(next(turn), folder, "--incremental")
                made = [back_up()]
                begin_slow_split(node, 2)
                made.append(back_up())
                ask(node, "POST", GROW + "/cancel", {})
                given_up = settled_sets(node) == 1
                held = "/" + json.loads(ask_backups(node, "", b"{}"))["id"] + "?part=sets/1/state&at=0"
                piece = ask_backups(node, held)
                begin_growth(node, 4)

                def back_up_until_grown():
                    made.append(back_up())
                    assert ask_backups(node, held) == piece, "a cut outlives splits"
                    return has_grown(node, 4)
                wait_until("4 sets", back_up_until_grown, PATIENCE_S, 0.3)
                made += [back_up(), back_up()]
        backups = [backup for _, backup in made]
        print("the sets of each backup:", *map(ids_in, backups))
        assert len(ids_in(backups[-1])) == 4 and not (given_up and 2 in ids_in(backups[-1]))
        assert [one["base"] for one in backups[1:]] == [one["cut"]["id"] for one in backups[:-1]]
        assert all(one["since"] for one in backups[-1]["cut"]["sets"][1:])
        # The first one with each layout is the likeliest to have ghosts.
        for steps, backup in {len(ids_in(one[1])): one for one in reversed(made[1:])}.values():
            hub = Hub(PROGRAM)
            restore(backup["path"], hub)
            with hub:
                check_and_grow(hub, len(ids_in(backup)), steps)
        new = LocalCluster.fresh(PROGRAM, 3, 2, overrides=SMALL)
        for node in new.nodes:
            restore(folder, node)
        with new:
            check_and_grow(new.nodes[1], 4, made[-1][0])


def ask_backups(node, rest, body=None):
    token = (node.folder / "data/api-token").read_text().strip()
    request = urllib.request.Request(f"{node.api}/v1/backups{rest}", body,
                                     {"Authorization": f"Bearer {token}", "Content-Type": "application/json"})

    def answer():
        with contextlib.suppress(urllib.error.HTTPError), open_url(request, timeout=60) as opened:
            return opened.read()
    return wait_until(request.full_url, answer, 60)


def recover(cluster, node):
    run("cluster", "recover", "--config", node.folder / "config.json", "--yes")
    node.start(PROGRAM)
    cluster.wait_serving([node.number], 90)


def test_the_last_node_recovers_during_a_split():
    with LocalCluster.fresh(PROGRAM, 3, 1, overrides=SMALL) as cluster:
        node = cluster.nodes[2]
        fill(node)
        for number in range(20):
            walk(node, number)
        grow(node, 2)
        begin_slow_split(node, 3)
        cluster.down()
        recover(cluster, node)
        begin_growth(node, 3)
        # The ids have a gap now, and the halves most likely still have their ghosts.
        wait_until("it has divided", lambda: node.get(GROW)[1].get("sets") == 3, PATIENCE_S, 0.005)
        node.kill()
        shutil.rmtree(node.folder / "data/previous")
        recover(cluster, node)
        check_and_grow(node, 3, 20)


def by_key(numbers):
    found = collections.defaultdict(list)
    for number in map(int, numbers):
        found[number % len(NAMES)].append(number)
    return found


def test_kafkas_clients_devices_and_lists_go_on():
    with three_nodes(PROGRAM) as cluster, contextlib.ExitStack() as running:
        node, folder, access = cluster.nodes[0], pathlib.Path(cluster.folder), kafka.access_to(cluster)
        fill(node)
        stream_api.create(node, "plant", partitions=12, publish_topic="down/${key}", publish_qos=2)
        device = Client("device").connect(cluster.nodes[1])
        assert device.subscribe("down/#", 2) == [2]
        consumer = running.enter_context(start_relay(folder, access, "kcat", "consume", "plant"))
        producer = running.enter_context(Running(folder, access.kcat(
            "-P", "-K", " ", "-t", "plant", "-Xenable.idempotence=true", "-Xlinger.ms=0")))

        def produce(number):
            # kcat reads its input in blocks.
            producer.process.stdin.write(f"key{number % len(NAMES)} {number:01100}\n".encode())

        def got():
            return [value for _, _, value in consumer.lines("got")]
        with meanwhile(produce) as sent, meanwhile(lambda _: check_lists(node)), \
                meanwhile(lambda number: device.publish(f"walk/{number}", str(number))) as walked:
            await_with([consumer, producer], "the first records", got)
            generation = node.read("/v1/consumer-groups/plant")["generation"]
            grow(node, 6)
        assert producer.finish() == 0
        await_with([consumer], "every record", lambda: min(len(got()), len(device.payloads())) >= len(sent))
        assert by_key(got()) == by_key(sent) == by_key(device.payloads())
        stream = node.read("/v1/streams/plant")
        assert sum(one["end"] for one in stream["offsets"]) == len(sent), "no offset is skipped"
        assert len({one["set"] for one in stream["offsets"]}) > 3
        assert node.read("/v1/consumer-groups/plant")["generation"] == generation, "there was no rebalance"
        assert node.read("/v1/streams/plant/publishing")["published"] == len(sent)
        device.disconnect()
        check_and_grow(node, 6, len(walked))


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
