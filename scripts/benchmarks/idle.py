"""Measures the processor time and the wake-ups of a cluster that has no clients.

  scripts/bench idle --gateways 52 --against /usr/bin/causeway

Three nodes hold the sets, and the others are only gateways with one loop each. Every turn has a cluster of its own.
A wake-up is a voluntary switch of context, and is listed by the name of its thread.
"""
import argparse
import collections
import contextlib
import re
import statistics
import time
from pathlib import Path

from benchmarks import arguments, commits, machine
from rig.cluster import Cluster, Node, own_hosts
from rig.process import cpu_s, require, wait_until
from rig.report import Json, comparison, in_turns, table

CORE_NODES = 3


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--against", help="the build B to compare --program with: a program, or a commit to be built")
    parser.add_argument("--gateways", type=arguments.count, default=52, help="nodes that are only gateways")
    parser.add_argument("--sets", type=arguments.count, default=4, help="of the cluster")
    parser.add_argument("--rounds", type=arguments.count, default=2, help="turns of each build")
    parser.add_argument("--settle", type=float, default=15, help="seconds between the last start and the measuring")
    parser.add_argument("--duration", type=arguments.count, default=20, help="seconds of each turn")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def used_by(nodes: list[Node]) -> tuple[float, collections.Counter[str]]:
    """Seconds of processor time, and wake-ups by thread. Threads that differ only in a number count as one."""
    pids = [pid for node in nodes if (pid := node.pid)]
    require(len(pids) == len(nodes), "a node has ended")
    wake_ups: collections.Counter[str] = collections.Counter()
    for pid in pids:
        for task in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(OSError):
                status = dict(re.findall(r"(\w+):\s*(.*)", (task / "status").read_text()))
                name = "main" if task.name == str(pid) else status["Name"].rstrip("0123456789-:")
                wake_ups[name] += int(status["voluntary_ctxt_switches"])
    return sum(map(cpu_s, pids)), wake_ups


def turn(options: argparse.Namespace, program: str, folder: Path) -> Json:
    overrides = {"limits": {"loops": 1}, "wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}}
    with Cluster.make(folder, CORE_NODES, options.sets, program, overrides=overrides, hosts=own_hosts()) as cluster:
        cluster.heal()
        for _ in range(options.gateways):
            cluster.add_gateway()
        wait_until("a healthy cluster", lambda: cluster.nodes[0].get("/v1/cluster")[1].get("healthy"), 60)
        time.sleep(options.settle)
        kinds = {"core": cluster.nodes[:CORE_NODES], "gateway": cluster.nodes[CORE_NODES:]}
        began, before = time.monotonic(), {kind: used_by(nodes) for kind, nodes in kinds.items()}
        time.sleep(options.duration)
        seconds, after = time.monotonic() - began, {kind: used_by(nodes) for kind, nodes in kinds.items()}
    cores = {kind: (after[kind][0] - before[kind][0]) / seconds for kind in kinds}
    threads = {f"{kind}: {name}": count / seconds for kind in kinds
               for name, count in (after[kind][1] - before[kind][1]).items()}
    return {"cores": sum(cores.values()), "cores_of_gateways": cores["gateway"],
            "wake_ups_per_s": sum(threads.values()), "threads": threads}


def run(options: argparse.Namespace, folder: Path) -> None:
    programs = {"A": options.program} | ({"B": commits.program_of(options.against)} if options.against else {})
    rounds = in_turns(list(programs), options.rounds,
                      lambda number, side: turn(options, programs[side], folder / f"{side}{number}"))
    figures = (("cores", "cores", ".3f"), ("of which the gateways'", "cores_of_gateways", ".3f"),
               ("wake-ups a second", "wake_ups_per_s", ",.0f"))
    print(table([f"{CORE_NODES + options.gateways} idle nodes", *programs, *(["A / B"] if options.against else [])],
                [[name, *comparison([[side[key] for side in one] for one in rounds], form)]
                 for name, key, form in figures]))
    names = sorted({name for one in rounds for side in one for name in side["threads"]})
    print(table(["wake-ups a second of all such nodes", *programs],
                [[name, *(f"{statistics.median(one['threads'].get(name, 0) for one in side):,.0f}"
                          for side in zip(*rounds))] for name in names]), end="")
    arguments.write_json(options, machine.surroundings(folder) | {"gateways": options.gateways, "rounds": rounds})
