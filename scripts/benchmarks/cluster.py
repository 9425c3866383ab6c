"""Measures acknowledged QoS 1 publishes on three nodes: their rate, their latency and their cost.

  scripts/bench cluster --sets 1,4,16 --rounds 3
  scripts/bench cluster --sets 4 --rate 4000

64 publishers of 64 bytes are spread over the nodes. Each has one message under way, unless --rate is given. With
`same`, a device's topic belongs to the device's own set. With `other`, it belongs to a set by chance.

The cost is that of all nodes: processor time and fsyncs for each message, and bytes to the logs and to the disk for
each byte of payload. Whatever else writes to that disk counts too.
"""
import argparse
import contextlib
import shutil
import sys
from pathlib import Path

from benchmarks import arguments, machine
from rig.cluster import Cluster, own_hosts
from rig.load import Load
from rig.process import Failed, cpu_s, require
from rig.report import Json, in_turns, spread

PUBLISHERS, PAYLOAD = 64, 64
TOPICS = {"same": "bench/%i", "other": "elsewhere/%i"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--program", default=arguments.RELEASE, help="a Release build, or A,B to measure two in turns")
    parser.add_argument("--sets", type=lambda text: [arguments.count(word.strip()) for word in text.split(",")],
                        default="1,4,16", help="a cluster for each number")
    parser.add_argument("--where", type=arguments.some_of(*TOPICS), default="same,other", help="the set of a topic")
    parser.add_argument("--rounds", type=arguments.count, default=3, help="measurements of each")
    parser.add_argument("--duration", type=float, default=8, help="seconds measured")
    parser.add_argument("--rate", type=float, default=0, help="messages a second in all, open loop")
    arguments.add_work_dir(parser, "--dir", default=str(arguments.ROOT))
    arguments.add_output(parser, "--json")


def costs(cluster: Cluster) -> dict[str, float]:
    """Sums over the nodes, since their start."""
    total = {"cpu_s": 0.0, "syncs": 0.0, "log_bytes": 0.0, "disk_bytes": machine.written_bytes(cluster.folder)}
    for node in cluster.nodes:
        if (pid := node.pid) is None:
            raise Failed(f"node {node.number} has ended")
        metrics = node.metrics()
        total["syncs"] += metrics["causeway_wal_syncs_total"]
        total["log_bytes"] += metrics["causeway_wal_written_bytes_total"]
        total["cpu_s"] += cpu_s(pid)
    return total


def measure(cluster: Cluster, where: str, generator: str, options: argparse.Namespace) -> dict[str, float]:
    before = costs(cluster)
    with contextlib.ExitStack() as stack:
        loads = []
        for index, node in enumerate(cluster.nodes):
            first, end = (PUBLISHERS * edge // len(cluster.nodes) for edge in (index, index + 1))
            loads.append(stack.enter_context(Load(
                generator, "pub", node.address, qos=1, payload=PAYLOAD, connections=end - first, first=first,
                topic=TOPICS[where], duration=options.duration, warmup=2,
                rate=options.rate * (end - first) / PUBLISHERS, inflight=100 if options.rate else 1)))
        reports = [load.report()["publish"] for load in loads]
    # The rate counts inside the generators' window, but the nodes also work before and after it.
    messages = sum(report["sent"] for report in reports)
    require(messages, "nothing was published: raise --rate or --duration")
    each = {key: (value - before[key]) / messages for key, value in costs(cluster).items()}
    return {"per_s": sum(report["per_s"] for report in reports),
            **{f"{name}_ms": max(report["ack_us"][name] for report in reports) / 1000 for name in ("p50", "p99")},
            "cpu_us": 1e6 * each["cpu_s"], "syncs": each["syncs"], "log_ratio": each["log_bytes"] / PAYLOAD,
            "disk_ratio": each["disk_bytes"] / PAYLOAD}


def with_sets(sets: int, options: argparse.Namespace, folder: Path) -> list[Json]:
    programs = [arguments.program(word) for word in options.program.split(",")]
    clusters = [Cluster.make(folder / str(index), 3, sets, program, hosts=own_hosts())
                for index, program in enumerate(programs)]

    def turn(number: int, side: tuple[str, Cluster]) -> dict[str, float]:
        where, cluster = side
        with cluster:  # only one runs at a time
            cluster.heal()
            figures = measure(cluster, where, programs[0], options)
            cluster.down()
        print(f"round {number} of {options.rounds}: {sets} sets, {where}, {cluster.program}", file=sys.stderr)
        return figures
    sides = [(where, cluster) for where in options.where for cluster in clusters]
    rounds = in_turns(sides, options.rounds, turn)
    shutil.rmtree(folder)
    return [{"sets": sets, "topic": where, "program": cluster.program, "rounds": own}
            for (where, cluster), own in zip(sides, zip(*rounds))]


def run(options: argparse.Namespace, folder: Path) -> None:
    if machine.file_system(folder) == "tmpfs":
        raise arguments.WrongUsage("--work-dir is on tmpfs, where an fsync costs nothing: name a folder on a disk")
    results = [line for sets in options.sets for line in with_sets(sets, options, folder / str(sets))]
    print("sets  topic  msg/s (min to max)          p50 ms  p99 ms  CPU us  fsyncs  log B/B disk B/B  program")
    for line in results:
        spreads = {key: spread(one[key] for one in line["rounds"]) for key in line["rounds"][0]}
        print("{sets:>4}  {topic:<6} {rate:<26} {p50_ms.median:7.2f} {p99_ms.median:7.2f} {cpu_us.median:7.1f} "
              "{syncs.median:7.3f} {log_ratio.median:8.1f} {disk_ratio.median:8.1f}  {program}"
              .format(**line, **spreads, rate=f"{spreads['per_s']:,.0f}"))
    loop = f"open loop at {options.rate:,.0f}/s" if options.rate else "closed loop"
    print(f"{PUBLISHERS} publishers of {PAYLOAD} B, QoS 1, {loop}, {options.rounds} rounds of {options.duration:g} s; "
          "medians. CPU us, fsyncs: of all three nodes, for each message.")
    arguments.write_json(options, results)
