"""Backs up a large cluster of three while messages arrive, and restores it into one node and into five.

All nodes run on this machine. Prints a line of JSON for each step (docs/bench/cluster.md has the method). Exit status
0: the backups hold all that was acknowledged before them, and each restored cluster holds what the backup does.
"""
import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import shutil
import time
from typing import Any, Iterator

from benchmarks import arguments
from benchmarks.arguments import count
from rig.cluster import Cluster, Node, own_hosts
from rig.load import MANY_SOURCES, UNTIL_STOPPED_S, Load, run_load
from rig.process import output_of, require, wait_until
from rig.report import milliseconds

RULES = [{"queue": "readings", "max_messages": 1_000_000_000, "max_bytes": 1 << 40},
         {"id": "all", "sql": "SELECT topic, payload FROM 'meter/+/up'", "actions": [{"queue": {"name": "readings"}}]}]
READING = json.dumps({"kwh": 1234.5, "volts": 229.8, "state": "running", "note": "x" * 34})
COUNTED = ("sessions", "subscriptions", "queue_messages", "devices")
SESSIONS_AT_ONCE = 10_000
LIMIT_S = 600


def queued(node: Node) -> int:
    return sum(queue["messages"] for queue in node.read("/v1/queues")["queues"])


def totals(backup: Any) -> dict[str, int]:
    return {key: sum(one["content"][key] for one in backup["cut"]["sets"]) for key in COUNTED}


class Bench:
    def __init__(self, options: argparse.Namespace, folder: pathlib.Path) -> None:
        self.options, self.folder = options, folder
        self.steps: list[dict[str, Any]] = []

    def tell(self, step: str, began: float, **facts: Any) -> None:
        self.steps.append({"step": step, "seconds": round(time.monotonic() - began, 2), **facts,
                           "load_average": round(os.getloadavg()[0], 1)})
        print(json.dumps(self.steps[-1]), flush=True)

    def run(self, *words: Any) -> str:
        return output_of(self.options.program, *words)

    def back_up(self, node: Node, folder: str, *words: str) -> Any:
        return json.loads(self.run("backup", "create", self.folder / folder, "--api", node.api, "--json",
                                   "--token", f"@{node.folder}/data/api-token", *words))

    @contextlib.contextmanager
    def cluster(self, nodes: int) -> Iterator[Cluster]:
        with Cluster.make(self.folder / "cluster", nodes, self.options.sets, self.options.program,
                          self.folder / "rules", hosts=own_hosts()) as cluster:
            yield cluster
        shutil.rmtree(cluster.folder)

    @contextlib.contextmanager
    def load(self, node: Node, rate: int) -> Iterator[dict[str, Any]]:
        """Messages arrive within the block; behind it the dictionary has what their publishers saw."""
        before = queued(node)
        seen: dict[str, Any] = {}
        with Load(self.options.program, "pub", node.address, connections=64, qos=1, rate=rate, inflight=100,
                  topic="meter/%i/up", text=READING, warmup=0, duration=UNTIL_STOPPED_S) as load:
            wait_until("messages arrive", lambda: queued(node) > before, LIMIT_S, every_s=0.2)
            yield seen
            load.interrupt()
            report = load.report(may_lose=True)["publish"]
        seen.update(messages_per_s=round(report["per_s"]), refused=report["refused"],
                    puback_ms={key: round(ms, 1) for key, ms in milliseconds(report["ack_us"]).items()})

    def fill(self, node: Node) -> None:
        began = time.monotonic()
        (self.folder / "meter.json").write_text(json.dumps({"auth": ["hmac"]}))
        self.run("product", "add", self.folder / "meter.json", "--name", "meter", "--api", node.api)
        wait_until("the product", lambda: bool(node.read("/v1/products")["products"]), LIMIT_S, every_s=0.2)
        with open(self.folder / "devices.jsonl", "w") as out:
            for number in range(self.options.devices):
                print(json.dumps({"product": "meter", "name": f"m{number:08}",
                                  "secrets": [{"value": os.urandom(16).hex()}]}), file=out)
        self.run("device", "import", self.folder / "devices.jsonl", "--api", node.api)
        for first in range(0, self.options.sessions, SESSIONS_AT_ONCE):
            run_load(self.options.program, "sub", node.address, persistent=True, first=first,
                     subscribers=min(SESSIONS_AT_ONCE, self.options.sessions - first), client_id="away/%i",
                     filter="away/%i/down", source_address=MANY_SOURCES, retries=5, warmup=0, duration=0.1)
        with self.load(node, 0):
            wait_until("the queue fills", lambda: queued(node) >= int(self.options.items), LIMIT_S, every_s=0.2)
        self.tell("fill", began)

    def back_up_under_load(self, node: Node, step: str) -> Any:
        with self.load(node, self.options.rate) as seen:
            began = time.monotonic()
            time.sleep(self.options.between)
        self.tell("load alone", began, **seen)
        with self.load(node, self.options.rate) as seen:
            before, began = queued(node), time.monotonic()
            backup = self.back_up(node, "backups", "--incremental")
            has = totals(backup)
            self.tell(step, began, mib=round(backup["bytes"] / 2**20, 1), held_ms=backup["cut"]["held_ms"],
                      sets_by_log=sum(one["since"] != 0 for one in backup["cut"]["sets"]), **has)
        self.tell("load meanwhile", began, **seen)
        require(has["queue_messages"] >= before and has["devices"] == self.options.devices
                and has["subscriptions"] == self.options.sessions, f"the backup lacks something: {has}, {before}")
        return backup

    def restore(self, backup: Any, nodes: int) -> None:
        with self.cluster(nodes) as new, concurrent.futures.ThreadPoolExecutor(nodes) as pool:
            began = time.monotonic()
            list(pool.map(lambda node: self.run("backup", "restore", backup["path"], "--config",
                                                node.folder / "config.json"), new.nodes))
            self.tell(f"restore into {nodes}", began)
            began = time.monotonic()
            new.heal(LIMIT_S)
            self.tell(f"start {nodes}", began)
            found, wanted = totals(self.back_up(new.nodes[0], "again", "--rate", "0")), totals(backup)
            # The sessions of the publishers end when the old gateways are found dead.
            require(found.pop("sessions") >= self.options.sessions and found.items() <= wanted.items(),
                    f"restored: {found}, backed up: {wanted}")
            with self.load(new.nodes[-1], self.options.rate):
                pass  # it takes messages, and its rules are in force


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    arguments.add_work_dir(parser, default=None)
    arguments.add_output(parser)
    parser.add_argument("--sessions", type=int, default=100_000, help="persistent ones, with a subscription each")
    parser.add_argument("--items", type=int, default=1_000_000, help="in a queue, at least")
    parser.add_argument("--devices", type=int, default=1_000_000, help="in the registry")
    parser.add_argument("--rate", type=int, default=5_000, help="messages a second during the backups")
    parser.add_argument("--between", type=float, default=10, help="seconds of that load before each backup")
    parser.add_argument("--sets", type=count, default=4, help="of the cluster")
    parser.add_argument("--into", type=int, nargs="+", default=[1, 5], help="nodes of the restored clusters")


def run(options: argparse.Namespace, folder: pathlib.Path) -> None:
    bench = Bench(options, folder)
    (bench.folder / "rules").mkdir()
    (bench.folder / "rules" / "rules.json").write_text(json.dumps(RULES))
    with bench.cluster(3) as old:
        old.heal(LIMIT_S)
        bench.fill(old.nodes[0])
        bench.back_up_under_load(old.nodes[0], "full backup")
        backup = bench.back_up_under_load(old.nodes[0], "incremental backup")
    began = time.monotonic()
    bench.run("backup", "verify", backup["path"])
    bench.tell("verify", began)
    for nodes in options.into:
        bench.restore(backup, nodes)
    arguments.write_json(options, {"steps": bench.steps})
