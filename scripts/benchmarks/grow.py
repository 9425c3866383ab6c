"""Measures what clients notice while a hub grows, and what its splits leave behind.

  scripts/bench grow --parts cluster
  scripts/bench grow --parts shape

  cluster  One node with one set has --sessions, --queued messages and a stream. Under --rate messages a second, a
           fifth of them at QoS 2, it becomes five nodes with --sets, and then three nodes. Times are reported. The run
           fails if a client of a node that stays is closed, or a message is lost, doubled or out of order.
  shape    One node with the same sessions and queue splits into --shape-sets. Its disk is compared with what it was
           before, and its busiest thread with that of a node that was made with so many sets.
"""
import argparse
import contextlib
import json
import time
from pathlib import Path
from typing import Iterator

from benchmarks import arguments, grow_checks, machine, threads
from benchmarks.grow_checks import PATIENCE_S, Fleet
from benchmarks.queue_generator import Servers
from rig.cluster import Cluster, Node, own_hosts
from rig.load import UNTIL_STOPPED_S, Load
from rig.process import output_of, require, wait_until
from rig.report import Json, milliseconds, table

NODES, STAYING, PAIRS = 5, 3, 16
CHANGE_LIMIT_S = 1800
FAULTS = ("lost", "duplicates", "out_of_order")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--parts", type=arguments.some_of("cluster", "shape"), default="cluster,shape", help="to run")
    parser.add_argument("--sessions", type=arguments.count, default=100_000, help="persistent, with a subscription")
    parser.add_argument("--connected", type=arguments.count, default=18_000, help="of those, at each node at most")
    parser.add_argument("--queued", type=arguments.count, default=1_000_000, help="messages that wait in a queue")
    parser.add_argument("--rate", type=arguments.count, default=5000, help="cluster: messages a second")
    parser.add_argument("--stream-all", action="store_true", help="cluster: the stream takes QoS 1 too, not only QoS 2")
    parser.add_argument("--sets", type=arguments.count, default=16, help="cluster: at the end")
    parser.add_argument("--shape-sets", type=arguments.count, default=8, help="shape: also its loops and lanes")
    parser.add_argument("--duration", type=float, default=8, help="seconds of each steady load")
    parser.add_argument("--settle", type=float, default=60, help="shape: seconds in which the store may give back room")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


class Phases:
    """What was done when, by the clock that the generator reads too."""

    def __init__(self) -> None:
        self.begun: list[tuple[float, str]] = []

    def begin(self, name: str) -> None:
        if not self.begun or self.begun[-1][1] != name:
            self.begun.append((time.monotonic(), name))
            print(f"{self.begun[-1][0] - self.begun[0][0]:6.1f} s  {name}", flush=True)

    def rows(self, slowest: dict[str, list[Json]]) -> list[Json]:
        """Of all phases but the last. A wait counts for each phase that it overlaps."""
        def worst_ms(acks: list[Json], begin: float, end: float) -> float | None:
            return max((ack["took_us"] / 1000 for ack in acks
                        if ack["at_us"] >= begin * 1e6 and ack["at_us"] - ack["took_us"] < end * 1e6), default=None)
        return [{"phase": name, "seconds": end - begin, **{key: worst_ms(slowest[key], begin, end) for key in slowest}}
                for (begin, name), (end, _) in zip(self.begun, self.begun[1:])]


def start(cluster: Cluster) -> None:
    cluster.heal(PATIENCE_S)
    wait_until("the rules are active", lambda: cluster.node(1).get("/v1/streams/live")[0] == 200, PATIENCE_S, 0.1)


@contextlib.contextmanager
def filled_node(options: argparse.Namespace, folder: Path, sets: int,
                keys: Json) -> Iterator[tuple[Cluster, Fleet, int]]:
    """A cluster of one node, its sessions, and the number of messages in its queue."""
    folder.mkdir()
    rules = threads.write_rules(folder / "rules", None)
    stream = {"stream": "live", "partitions": 16, "captures": ["live/#" if options.stream_all else "live/+/kept"]}
    (rules / "grow.json").write_text(json.dumps([*grow_checks.RULES, stream]))
    with Cluster.make(folder, 1, sets, options.program, rules, keys, own_hosts()) as cluster:
        start(cluster)
        fleet = Fleet(options.program, options.sessions, options.connected)
        fleet.make(cluster.node(1))
        yield cluster, fleet, grow_checks.fill_queue(options.program, cluster.node(1), options.queued)


def split(cluster: Cluster, sets: int, phases: Phases) -> None:
    def done() -> bool:
        require(all(one.pid for one in cluster.nodes), "a node has ended")
        status, state = node.get("/v1/cluster/grow")
        if status == 200 and state["split"]:
            phases.begin("set {parent} splits off set {child}".format(**state["split"]))
        return bool(status == 200 and state["sets"] == sets and not state["growing"])
    node = cluster.node(1)
    phases.begin("growth is asked for")
    output_of(cluster.program, "cluster", "grow", "--sets", sets, "--no-wait", "--api", node.api)
    wait_until(f"{sets} sets", done, CHANGE_LIMIT_S, 0.25)


def await_placement(node: Node) -> None:
    def placed() -> bool:
        status, view = node.get("/v1/cluster")
        return status == 200 and not view["under_way"] and all(
            [replica["role"] != "learner" for replica in one["replicas"]] == [True] * STAYING for one in view["sets"])
    wait_until("every replica is in its place", placed, CHANGE_LIMIT_S, 0.5)


def traffic(options: argparse.Namespace, node: Node, qos: int) -> Load:
    """Each publisher has a subscriber. At QoS 2 its topic is not in its own slot, and also fills the queue."""
    topic, publisher, share = ("live/a%i/up", "live/a%i", 0.8) if qos == 1 else ("live/b%i/kept", "exact/%i", 0.2)
    return Load(options.program, "sub", node.address, publishers=PAIRS, subscribers=PAIRS, topic=topic, filter=topic,
                publisher_client_id=publisher, client_id=f"app{qos}/%i", qos=qos, sub_qos=qos, persistent=True,
                rate=options.rate * share, inflight=500, warmup=0, duration=UNTIL_STOPPED_S, drain=PATIENCE_S)


def grow_and_shrink(options: argparse.Namespace, cluster: Cluster, fleet: Fleet,
                    phases: Phases) -> tuple[list[Json], int]:
    """The reports of the traffic at QoS 1 and 2, and how many clients were closed on nodes that ran."""
    first = cluster.node(1)
    with contextlib.ExitStack() as stack:
        held: dict[int, Load] = {}

        def connect(node: Node) -> None:
            for batch in fleet.batches[node.number - 1:node.number]:
                held[node.number] = stack.enter_context(fleet.hold(node, batch))
                held[node.number].wait_connected(len(batch))
        connect(first)
        loads = [stack.enter_context(traffic(options, first, qos)) for qos in (1, 2)]
        for load in loads:
            load.wait_connected(2 * PAIRS)
        phases.begin("steady on one node")
        time.sleep(options.duration)
        phases.begin("four nodes join")
        joined = [cluster.add_node(limit_s=PATIENCE_S) for _ in range(NODES - 1)]
        await_placement(first)
        phases.begin("devices connect to them")
        for node in joined:
            connect(node)
        split(cluster, options.sets, phases)
        phases.begin("replicas spread")
        await_placement(first)
        phases.begin("steady on five nodes")
        time.sleep(options.duration)
        closed = 0
        for node in cluster.nodes[STAYING:]:
            name = node.folder.name
            phases.begin(f"{name} is drained")
            output_of(cluster.program, "cluster", "drain", name, "--wait", CHANGE_LIMIT_S, "--api", first.api)
            if held.pop(node.number, None):
                closed += len(fleet.batches[node.number - 1]) - node.read("/v1/memory")["online"]
            phases.begin(f"{name} is removed and stopped")
            output_of(cluster.program, "cluster", "remove", name, "--wait", CHANGE_LIMIT_S, "--api", first.api)
            node.stop()
        await_placement(first)
        phases.begin("steady on three nodes")
        time.sleep(options.duration)
        reports = [load.finish() for load in loads]
        phases.begin("everything is looked for")
        for load in held.values():
            load.interrupt()
        idle = [load.report(may_lose=True) for load in held.values()]
    return reports, closed + sum(report["connect"]["broken"] for report in reports + idle)


def measure_cluster(options: argparse.Namespace, folder: Path) -> Json:
    def cell(value: float | None) -> str:
        return "-" if value is None else f"{value:,.0f}"
    with filled_node(options, folder / "cluster", 1, {}) as (cluster, fleet, queued):
        first, phases = cluster.node(1), Phases()
        for batch in fleet.batches[NODES:]:
            fleet.send_one_each(first, batch)
        reports, closed = grow_and_shrink(options, cluster, fleet, phases)
        once, exact = (report["publish"] for report in reports)
        rows = phases.rows({"puback_ms": once["slowest"], "pubcomp_ms": exact["slowest"]})
        print("\n" + table(["phase", "seconds", "slowest PUBACK, ms", "slowest PUBCOMP, ms"], [
            (row["phase"], f"{row['seconds']:.1f}", cell(row["puback_ms"]), cell(row["pubcomp_ms"])) for row in rows]))
        puback_ms = milliseconds(once["ack_us"])
        failed = sum(one[key] for one in (once, exact) for key in ("refused", "unanswered", "unsent"))
        print("PUBACK: median {p50:.0f} ms, 99th percentile {p99:.0f} ms, slowest {max:.0f} ms".format(**puback_ms))
        print(f"{closed} clients were closed, and {failed} publishes failed\n", flush=True)
        streamed = exact["acknowledged"] + (once["acknowledged"] if options.stream_all else 0)
        found = {"QoS 1": reports[0]["receive"], "QoS 2": reports[1]["receive"], "sessions": fleet.collect(first),
                 "queue": grow_checks.judge(grow_checks.queued(first), queued + exact["acknowledged"], ordered=False),
                 "stream": grow_checks.judge(grow_checks.records(first), streamed, ordered=True)}
    print(table(["messages of", "expected", "lost", "doubled", "out of order"],
                [(name, *(cell(one[key]) for key in ("expected", *FAULTS))) for name, one in found.items()]))
    return {"phases": rows, "puback_ms": puback_ms, "closed": closed, "failed": failed, "found": found,
            "failures": [report["failures"] for report in reports]}


def disk_bytes(cluster: Cluster) -> dict[str, int]:
    """The node is stopped meanwhile, so that its store has written everything."""
    cluster.down()
    data = cluster.node(1).folder / "data"
    sizes = {name: int(output_of("du", "-sB1", path).split()[0])
             for name, path in (("store", data / "store"), ("all", data))}
    start(cluster)
    return sizes


def measure_shape(options: argparse.Namespace, folder: Path) -> Json:
    def shares(cluster: Cluster) -> Json:
        servers = Servers("causeway", [], [pid for node in cluster.nodes if (pid := node.pid)])
        load = argparse.Namespace(**vars(options), inflight=20)
        return threads.measure(servers, lambda: threads.publish(cluster, "rule", load))
    sets = options.shape_sets
    keys = {"limits": {"loops": sets}, "cluster": {"lanes": sets}}
    with filled_node(options, folder / "split", 1, keys) as (cluster, _, _):
        before = disk_bytes(cluster)
        split(cluster, sets, Phases())
        time.sleep(options.settle)
        after = disk_bytes(cluster)
        grown = shares(cluster)
    with filled_node(options, folder / "made", sets, keys) as (cluster, _, _):
        disk_made = disk_bytes(cluster)
        made = shares(cluster)
    threads.show(f"split into {sets}", grown)
    threads.show(f"made with {sets}", made)
    print("\n" + table(["disk, MB", "before", "after", f"made with {sets}", "after / before"], [
        (name, *(f"{one[name] / 1e6:.1f}" for one in (before, after, disk_made)), f"{after[name] / before[name]:.2f}")
        for name in before]))
    return {"split": grown, "made": made, "disk_bytes": {"before": before, "after": after, "made": disk_made}}


def run(options: argparse.Namespace, folder: Path) -> None:
    results = machine.surroundings(folder)
    machine.show(results)
    for name, part in (("cluster", measure_cluster), ("shape", measure_shape)):
        if name in options.parts:
            results[name] = part(options, folder)
    arguments.write_json(options, results)
    if grown := results.get("cluster"):
        require(not grown["closed"] and not grown["failed"], f"clients were closed or refused: {grown['failures']}")
        for name, one in grown["found"].items():
            require(not any(one[key] for key in FAULTS), f"{name}: messages were lost, doubled or out of order")
