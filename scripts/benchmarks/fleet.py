"""Holds a large fleet on one node with the sets and several that are only gateways, and measures its memory.

  scripts/bench fleet --sessions 300000
  scripts/bench fleet --sessions 60000 --tls --output fleet.json

Each session has one subscription and keeps alive, and each set has one replica. The fleet grows in steps on the same
processes. After each step, when the store has flushed, GET /v1/memory of every node is added up. At the last size,
other devices publish, pairs of clients exchange messages, and sessions of the fleet are sent commands.
The run fails unless every session came and stayed, and every command arrived.
"""
import argparse
import collections
import contextlib
import statistics
import time
from pathlib import Path

from benchmarks import arguments
from benchmarks.arguments import count
from rig.cluster import own_hosts
from rig.hub import Hub
from rig.load import UNTIL_STOPPED_S, Load, run_load
from rig.process import cpu_s, output_of, require
from rig.report import Json, milliseconds

# These fit a limit of 20,000 open files for each process.
PER_GATEWAY = 18_750
PER_GATEWAY_MAX = 19_500


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--sessions", type=count, default=300_000, help="at the last step")
    parser.add_argument("--steps", type=count, default=3, help="sizes looked at")
    parser.add_argument("--gateways", type=int, help=f"default: one for each {PER_GATEWAY} sessions")
    parser.add_argument("--sets", type=count, default=4, help="of the cluster")
    parser.add_argument("--tls", action="store_true", help="the fleet connects over TLS")
    parser.add_argument("--keep-alive", type=int, default=300, help="seconds; a session pings after three quarters")
    parser.add_argument("--settle", type=float, default=30, help="seconds after each step")
    parser.add_argument("--rate", type=int, default=500, help="messages a second of each kind of work")
    parser.add_argument("--work", type=count, default=15, help="seconds of each kind")
    parser.add_argument("--commands", type=count, default=1000, help="sessions of the fleet that are sent commands")
    arguments.add_generator(parser)
    arguments.add_work_dir(parser)
    arguments.add_output(parser, "--json")


def say(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {text}", flush=True)


def quantiles(latency_us: Json) -> str:
    return "p50/p99/max {p50:.1f}/{p99:.1f}/{max:.1f} ms".format(**milliseconds(latency_us))


def make_node(program: str, folder: Path, number: int, sets: int) -> Hub:
    """Node 1 has the sets. Any other is a gateway, and joins it here."""
    name, certs, address = f"n{number}", folder / "certs", own_hosts() + ":7000"
    output_of(program, "cert", "issue-node", "--name", name, "--dir", certs)
    cluster: Json = {"name": "fleet", "sets": sets, "replicas": 1, "ca": f"{certs}/ca.crt",
                     "certificate": f"{certs}/nodes/{name}.crt", "private_key": f"{certs}/nodes/{name}.key"}
    node = Hub(program, folder / name, config={"cluster": cluster})
    node.config["node"].update(id=name, roles=["core" if number == 1 else "gateway"])
    if number == 1:
        cluster["nodes"] = [{"id": 1, "name": name, "address": address.format(1)}]
        del node.config["listeners"]
    else:
        cluster.update(seeds=[address.format(1)], address=address.format(number))
        node.config["limits"] = {"loops": 1}
        output_of(program, "cluster", "join", "--config", node.with_tls().write_config())
    return node


class Fleet:
    """Its nodes and generators end with `stack`."""

    def __init__(self, options: argparse.Namespace, folder: Path, stack: contextlib.ExitStack) -> None:
        self.options, self.stack, self.generator = options, stack, arguments.generator(options)
        output_of(options.program, "cert", "init", "--dir", folder / "certs")
        self.nodes = [stack.enter_context(make_node(options.program, folder, number, options.sets))
                      for number in range(1, options.gateways + 2)]
        self.gateways = self.nodes[1:]
        self.loads: list[Load] = []
        self.held = 0
        say(f"{len(self.nodes)} processes: 1 with {options.sets} sets, {options.gateways} gateways")

    def grow_to(self, size: int) -> None:
        began, more, tls = time.monotonic(), size - self.held, self.options.tls
        shares = [(more + index) // len(self.gateways) for index in range(len(self.gateways))]
        for index, (gateway, share) in enumerate(zip(self.gateways, shares)):
            self.loads.append(self.stack.enter_context(Load(
                self.generator, "sub", ("127.0.0.1", gateway.tls) if tls else gateway.address, tls=tls, mqtt=5,
                subscribers=share, first=self.held, client_id="plant/dev%i", filter="plant/dev%i/down", sub_qos=1,
                keep_alive=self.options.keep_alive, duration=UNTIL_STOPPED_S, retries=10,
                source_address=f"127.{22 + index}.0.0/16")))
            self.held += share
        for load, share in zip(self.loads[-len(shares):], shares):
            load.wait_connected(share)
        took = time.monotonic() - began
        say(f"{size:,} sessions; {more:,} more in {took:.0f} s ({more / took:,.0f}/s)")

    def look(self) -> Json:
        seen = [node.read("/v1/memory") for node in self.nodes]
        parts: collections.Counter[str] = collections.Counter()
        for one in seen:
            for part in one["parts"]:
                parts[part["part"]] += part["bytes"]
        return {**{key: sum(one[key] for one in seen) for key in ("online", "resident_bytes")}, "parts": parts}

    def work(self) -> Json:
        """Publishes and commands while the fleet keeps alive."""
        rate = self.options.rate

        def load(gateway: Hub, command: str, **more: object) -> Json:
            return run_load(self.generator, command, gateway.address, may_lose=True, qos=1, rate=rate,
                            duration=self.options.work, source_address="127.21.0.0/16", **more)
        before, began = sum(cpu_s(node.pid) for node in self.nodes), time.monotonic()
        up = load(self.gateways[0], "pub", connections=64, inflight=1000, topic="plant/up%i/up",
                  client_id="plant/up%i")["publish"]
        say(f"PUBLISH to PUBACK, 64 devices, {rate}/s: {quantiles(up['ack_us'])}; "
            f"{up['acknowledged']} acknowledged, {up['unanswered'] + up['unsent']} not")
        pair = load(self.gateways[-1], "sub", subscribers=64, publishers=64, inflight=1000, topic="pair/p%i/x",
                    filter="pair/p%i/x", client_id="pair/s%i", publisher_client_id="pair/q%i")["receive"]
        say(f"PUBLISH to subscriber, 64 pairs, {rate}/s: {quantiles(pair['end_to_end_us'])}; "
            f"{pair['received']} received, {pair['lost']} lost")
        targets = min(self.options.commands, self.held)
        told = load(self.gateways[0], "pub", connections=targets, inflight=10, topic="plant/dev%i/down",
                    client_id="ops/c%i")["publish"]
        say(f"commands to {targets} sessions of the fleet, {rate}/s: acknowledged in {quantiles(told['ack_us'])}; "
            f"{told['acknowledged']} sent")
        cores = (sum(cpu_s(node.pid) for node in self.nodes) - before) / (time.monotonic() - began)
        say(f"CPU of all nodes meanwhile, keep alive and work: {cores:.2f} cores")
        return {"publish": up, "pair": pair, "commands": told}

    def leave(self) -> tuple[int, int]:
        """Ends the sessions. Returns how many messages they received and how many connections broke."""
        for load in self.loads:
            load.interrupt()
        reports = [load.report(may_lose=True) for load in self.loads]
        return (sum(one["receive"]["received"] + one["receive"]["foreign"] for one in reports),
                sum(one["connect"]["broken"] for one in reports))


def show_memory(points: list[Json]) -> Json:
    sizes, resident = [point["online"] for point in points], [point["resident_bytes"] for point in points]
    slope, intercept = statistics.linear_regression(sizes, resident)

    def row(name: str, values: list[int], each: float) -> str:
        return f"{name:<28}" + "".join(f"{value / 2**20:>10.1f} MiB" for value in values) + f"{each:>14,.0f}"
    print(f"{'part':<28}" + "".join(f"{size:>14,}" for size in sizes) + "   B a session")
    for part in points[-1]["parts"]:
        values = [point["parts"][part] for point in points]
        print(row(part, values, (values[-1] - values[0]) / (sizes[-1] - sizes[0])))
    print(f"{row('resident', resident, slope)}   (slope; intercept {intercept / 2**20:.0f} MiB)", flush=True)
    return {"points": points, "bytes_per_session": slope, "intercept_bytes": intercept}


def run(options: argparse.Namespace, folder: Path) -> None:
    options.gateways = options.gateways or -(-options.sessions // PER_GATEWAY)
    if not 2 <= options.steps <= options.sessions // options.gateways <= PER_GATEWAY_MAX:
        raise arguments.WrongUsage("--steps must be 2 or more, and each of --gateways needs between one session a step "
                                   f"and {PER_GATEWAY_MAX} in all")
    with contextlib.ExitStack() as stack:
        fleet, points = Fleet(options, folder, stack), []
        for step in range(1, options.steps + 1):
            fleet.grow_to(options.sessions * step // options.steps)
            time.sleep(options.settle)
            points.append(point := fleet.look())
            say(f"online {point['online']:,}, resident {point['resident_bytes'] / 2**20:,.0f} MiB")
            require(point["online"] == fleet.held, f"{point['online']} of {fleet.held} sessions are online")
        memory = show_memory(points)
        work = fleet.work()
        online = fleet.look()["online"]
        received, broken = fleet.leave()
        ok = online >= fleet.held and broken == 0 and received >= work["commands"]["acknowledged"]
        say(f"{online:,} online at the end, {broken} connections lost, {received:,} commands received of "
            f"{work['commands']['acknowledged']:,} acknowledged: {'ok' if ok else 'NOT OK'}")
        arguments.write_json(options, {"sessions": fleet.held, "tls": options.tls, "processes": len(fleet.nodes),
                                       "replicas": 1, **memory, "work": work, "broken": broken, "received": received})
        require(ok, "a session or a command was lost")
