"""Produces and consumes with Kafka's own perf tools, against the hub and against Apache Kafka in turns.

  scripts/bench streams --nodes 1,3 --sizes 200,1024 --rounds 3

The side kafka-fsync has flush.messages=1, and so promises what the hub does. The side kafka has Kafka's defaults.
docs/bench/streams.md has the method.
"""
import argparse
import base64
import contextlib
import dataclasses
import os
import re
import subprocess
from pathlib import Path
from typing import Iterator, Self

from benchmarks import arguments, machine
from rig import kafka
from rig.cluster import Cluster, own_hosts
from rig.hub import Hub
from rig.process import Failed, cpu_s, io_bytes, require, resident_bytes
from rig.report import Json, in_turns, ratio, spread, table

SIDES = {"causeway": (), "kafka-fsync": ("flush.messages", 1), "kafka": ()}  # with the settings of their topics
CLIENT_JAVA = ("-Xms1G", "-Xmx1G", "-XX:+UseParallelGC")
FIGURES = (("produced MB/s", "produce_mb_s", ".1f"), ("consumed MB/s", "consume_mb_s", ".1f"),
           ("servers' CPU ms for a produced MB", "produce_cpu_ms", ".2f"),
           ("servers' CPU ms for a consumed MB", "consume_cpu_ms", ".2f"),
           ("peak memory of a node, MiB", "memory_mib", ".0f"),
           ("bytes that a node writes for one", "written", ".2f"))


def counts(text: str) -> list[int]:
    return [arguments.count(word) for word in text.split(",")]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--nodes", type=arguments.some_of("1", "3"), default="1,3", help="of each side")
    parser.add_argument("--sizes", type=counts, default="200,1024", help="bytes of a record")
    parser.add_argument("--sides", type=arguments.some_of(*SIDES), default=",".join(SIDES), help="who takes turns")
    parser.add_argument("--partitions", type=arguments.count, default=6, help="of each topic")
    parser.add_argument("--megabytes", type=arguments.count, default=600, help="of one turn, in all replicas together")
    parser.add_argument("--warmups", type=int, default=1, help="rounds that are not counted")
    parser.add_argument("--rounds", type=arguments.count, default=1, help="turns of each side and size")
    parser.add_argument("--plaintext", action="store_true", help="neither TLS nor a login for clients")
    parser.add_argument("--producer", action="append", default=[], metavar="KEY=VALUE", help="a setting of the client")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


@dataclasses.dataclass
class Servers:
    access: kafka.Access
    pids: list[int]

    def cpu_ms(self) -> float:
        return 1000 * sum(map(cpu_s, self.pids))

    def written_bytes(self, folder: Path) -> int:
        """As the disk counts them. Without one, as the processes do, to whom the kernel charges whole folios."""
        os.sync()
        device = folder.stat().st_dev
        stat = Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")
        if stat.exists():
            return 512 * int(stat.read_text().split()[6])
        return sum(io_bytes(pid, "write_bytes") for pid in self.pids)


@contextlib.contextmanager
def hubs(options: argparse.Namespace, nodes: int, folder: Path) -> Iterator[Servers]:
    server: Hub | Cluster = (Hub(options.program, folder) if nodes == 1 else
                             Cluster.make(folder, nodes, nodes, options.program, hosts=own_hosts()))
    kafka.add_listener(server, secure=not options.plaintext)
    with server:
        if isinstance(server, Cluster):
            server.heal()
        pids = [server.pid] if isinstance(server, Hub) else [node.pid for node in server.nodes if node.pid]
        yield Servers(kafka.access_to(server), pids)


@contextlib.contextmanager
def brokers(options: argparse.Namespace, nodes: int, folder: Path) -> Iterator[Servers]:
    with kafka.Brokers(folder, nodes, certificates_by=None if options.plaintext else options.program,
                       jvm=kafka.SERVER_JAVA) as made:
        yield Servers(made.access, made.pids)


class Tools:
    """`with Tools(folder) as tools`: KafkaTools.java runs in the block."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.topics = folder, 0
        with open(folder / "log", "w") as log:
            self.process = subprocess.Popen(kafka.java(Path(__file__).with_name("KafkaTools.java"), jvm=CLIENT_JAVA),
                                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def _run(self, *words: object) -> list[str]:
        assert self.process.stdout
        print(*words, sep="\t", file=self.process.stdin, flush=True)
        lines: list[str] = []
        for line in self.process.stdout:
            if line == "done\n":
                return lines
            lines.append(line.strip())
        raise Failed(f"Kafka's tools ended in {words}: {lines[-5:]}")

    def create(self, access: kafka.Access, partitions: int, *settings: object) -> list[object]:
        """A new topic. Returns the options that lead a tool to it."""
        self.topics += 1
        name, file = f"bench{self.topics}", kafka.write_properties(self.folder / "client.properties", access.java())
        self._run("create", file, name, partitions, *settings)
        return ["--bootstrap-server", access.bootstrap, "--command-config", file, "--topic", name]

    def produce(self, topic: list[object], count: int, size: int, settings: list[str]) -> float:
        """Records a second. With --record-size the tool would spend most of its time drawing random letters."""
        payloads = self.folder / "payloads"
        payloads.write_bytes(b"\n".join(base64.b64encode(os.urandom(size))[:size] for _ in range(1000)))
        lines = self._run("produce", *topic, "--num-records", count, "--payload-file", payloads, "--throughput", -1,
                          "--command-property", "acks=all", *settings)
        if not (total := re.match(rf"{count} records sent, ([\d.]+) records/sec", lines[-1])):
            raise Failed(f"not all {count} records were sent: {lines[-1]}")
        return float(total[1])

    def consume(self, topic: list[object], count: int) -> float:
        """Records a second, from when the group has formed."""
        lines = self._run("consume", *topic, "--num-records", count, "--timeout", 60_000)
        total = dict(zip(lines[0].split(", "), lines[-1].split(", ")))
        require(total.get("data.consumed.in.nMsg") == str(count), f"not exactly {count} records came back: {lines}")
        return float(total["fetch.nMsg.sec"])


def measure(tools: Tools, servers: Servers, side: str, size: int, options: argparse.Namespace) -> Json:
    nodes = len(servers.pids)
    count = max(1, options.megabytes * 10**6 // nodes // size)
    megabytes = count * size / 1e6
    topic = tools.create(servers.access, options.partitions, *SIDES[side])
    written, began = servers.written_bytes(tools.folder), servers.cpu_ms()
    produced = tools.produce(topic, count, size, options.producer)
    written, between = servers.written_bytes(tools.folder) - written, servers.cpu_ms()
    consumed = tools.consume(topic, count)
    return {"produce_mb_s": produced * size / 1e6, "consume_mb_s": consumed * size / 1e6,
            "produce_cpu_ms": (between - began) / megabytes, "consume_cpu_ms": (servers.cpu_ms() - between) / megabytes,
            "memory_mib": max(resident_bytes(pid, "VmHWM") for pid in servers.pids) >> 20,
            "written": written / (nodes * count * size)}


def figure_table(case: str, sides: list[str], rounds: list[list[Json]]) -> str:
    rows = []
    for name, key, form in FIGURES:
        values = [[side[key] for side in one] for one in rounds]
        ratios = [ratio([(one[0], one[other]) for one in values]) for other in range(1, len(sides))]
        rows.append([name, *(format(spread(side), form) for side in zip(*values)),
                     *(f"{found:.2f}" if found else "none" for found in ratios)])
    return table([case, *sides, *(f"{sides[0]} / {other}" for other in sides[1:])], rows)


def compare(tools: Tools, nodes: int, options: argparse.Namespace) -> Json:
    with contextlib.ExitStack() as running:
        kinds = {side: hubs if side == "causeway" else brokers for side in options.sides}
        servers = {kind: running.enter_context(kind(options, nodes, tools.folder / f"{kind.__name__}{nodes}"))
                   for kind in dict.fromkeys(kinds.values())}

        def take_turns(case: str, size: int, rounds: int) -> list[list[Json]]:
            def turn(number: int, side: str) -> Json:
                figures = measure(tools, servers[kinds[side]], side, size, options)
                print(f"{case}, round {number}, {side}:", *(f"{key} {figures[key]:{form}}" for _, key, form in FIGURES),
                      flush=True)
                return figures
            return in_turns(options.sides, rounds, turn)
        take_turns("warm-up", min(options.sizes), options.warmups)
        results = {}
        for size in options.sizes:
            case = f"{'one node' if nodes == 1 else 'three nodes'}, {size} B"
            results[case] = take_turns(case, size, options.rounds)
            print("\n" + figure_table(case, options.sides, results[case]), flush=True)
    return results


def run(options: argparse.Namespace, folder: Path) -> None:
    results = machine.surroundings(folder)
    machine.show(results)
    with Tools(folder) as tools:
        for nodes in options.nodes:
            results |= {"sides": options.sides} | compare(tools, int(nodes), options)
            arguments.write_json(options, results)
