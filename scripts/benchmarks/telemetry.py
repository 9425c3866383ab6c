"""Measures what a fleet costs: many devices that each publish now and then, and apps that take all of it.

  scripts/bench telemetry --rates 1000,5000,0 --sets 4,16 --against /usr/bin/causeway
  scripts/bench telemetry --loads app --devices 300 --rates 0 --against nats --nats-server ~/go/bin/nats-server
  scripts/bench telemetry --loads app --devices 300 --rates 0 --against nats,rabbitmq --rabbitmq-server PATH

  fleet    --devices send 200 bytes to a shared subscription of 8 persistent sessions
  app      they send to one persistent session with a wildcard
  pairs    1,000 publishers of 28 bytes have a subscriber each
  fan-in   they send to a shared subscription of 5
  fan-out  one publisher sends to 1,000 subscribers; its rate is that of the deliveries

The last three are the basic set of the Open MQTT Benchmark Suite, whose rate is 1000. Its 16 bytes have no room for
the generator's stamp. All is QoS 1, and the rate 0 is a closed loop. The publishers are spread over the nodes, and the
subscribers are on the last. Costs are those of all nodes, and whatever else writes to their disk counts too. A turn
fails if a subscriber misses a message.
"""
import argparse
import contextlib
import itertools
import json
import shutil
import time
from pathlib import Path
from typing import Iterator, NamedTuple

from benchmarks import arguments, commits, machine
from benchmarks.queue_generator import Servers
from benchmarks.queue_servers import Launch
from rig.cluster import Cluster, own_hosts
from rig.hub import Certificates
from rig.load import UNTIL_STOPPED_S, Load, run_load
from rig.process import cpu_s, require
from rig.report import Json, comparison, in_turns, means, table


class Shape(NamedTuple):
    publishers: int  # 0: --devices
    payload: int
    subscribers: Json
    copies: int = 1


LOADS = {"fleet": Shape(0, 200, {"subscribers": 8, "filter": "$share/apps/bench/#", "persistent": True}),
         "app": Shape(0, 200, {"subscribers": 1, "filter": "bench/#", "persistent": True}),
         "pairs": Shape(1000, 28, {"subscribers": 1000, "filter": "bench/%i"}),
         "fan-in": Shape(1000, 28, {"subscribers": 5, "filter": "$share/apps/bench/#"}),
         "fan-out": Shape(1, 28, {"subscribers": 1000, "filter": "bench/0"}, copies=1000)}
FIGURES = {"per_s": ("messages a second", ",.0f"), "cpu_us": ("CPU µs a message", ",.0f"),
           "disk_bytes": ("bytes to the disk a message", ",.0f"), "puback_p50_ms": ("ms to the PUBACK, p50", ".1f"),
           "puback_p99_ms": ("the same, p99", ".1f"), "app_p50_ms": ("ms from device to app, p50", ".1f"),
           "app_p99_ms": ("the same, p99", ".1f")}
RULE = {"id": "copy", "sql": "SELECT VALUE raw_payload() FROM 'bench/#'", "actions": [{"queue": {"name": "copy"}}]}
PEERS = ("nats", "rabbitmq")
TLS_PORT = 8883
WARMUP_S = 1
PATIENCE_S = 120  # for which a subscriber may be behind when the last publish is answered


def numbers(text: str) -> list[int]:
    return [0 if word == "0" else arguments.count(word) for word in text.split(",")]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--against", help="B: a program, a commit to be built, nats, rabbitmq or nats,rabbitmq")
    parser.add_argument("--nats-server", type=arguments.program, default="nats-server", help="2.10 or later")
    parser.add_argument("--rabbitmq-server", default="rabbitmq-server", help="3.12 or later, with epmd on the PATH")
    parser.add_argument("--loads", type=arguments.some_of(*LOADS), default="fleet", help="see above")
    parser.add_argument("--rates", type=numbers, default="1000,5000,0", help="messages a second in all")
    parser.add_argument("--sets", type=numbers, default="4", help="a cluster for each number")
    parser.add_argument("--nodes", type=arguments.count, default=3, help="with one replica of everything each")
    parser.add_argument("--devices", type=arguments.count, default=3000, help="fleet, app")
    parser.add_argument("--tls", action="store_true", help="all clients use TLS")
    parser.add_argument("--rule", action="store_true", help="a rule copies each message into a queue")
    parser.add_argument("--rounds", type=arguments.count, default=5, help="figures of each side")
    parser.add_argument("--duration", type=float, default=6, help="seconds measured")
    arguments.add_generator(parser)
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


@contextlib.contextmanager
def hubs(program: str, sets: int, options: argparse.Namespace, folder: Path) -> Iterator[Servers]:
    (folder / "rules").mkdir(parents=True)
    if options.rule:
        (folder / "rules/copy.json").write_text(json.dumps([RULE]))
    with Cluster.make(folder, options.nodes, sets, program, folder / "rules", hosts=own_hosts()) as cluster:
        for node in cluster.nodes if options.tls else ():
            config = json.loads((node.folder / "config.json").read_text())
            certificate, key = Certificates(program, node.folder).server
            config["listeners"].append({"type": "tls", "bind": f"{node.host}:{TLS_PORT}", "anonymous": True,
                                        "certificate": certificate, "private_key": key})
            (node.folder / "config.json").write_text(json.dumps(config))
        cluster.heal()
        yield Servers("causeway", [f"{node.host}:{TLS_PORT if options.tls else node.tcp}" for node in cluster.nodes],
                      [pid for node in cluster.nodes if (pid := node.pid)])


@contextlib.contextmanager
def started(side: str, sets: int, options: argparse.Namespace, folder: Path) -> Iterator[Servers]:
    """`side` is one of PEERS, or a program. After a failure the folder stays."""
    with contextlib.ExitStack() as stack:
        if side == "nats":
            yield Launch(stack, options.nats_server, options.nodes, folder, mqtt=True).nats()
        elif side == "rabbitmq":
            yield Launch(stack, options.rabbitmq_server, options.nodes, folder, mqtt=True).rabbitmq()
        else:
            yield stack.enter_context(hubs(side, sets, options, folder))
    shutil.rmtree(folder)


def measure(servers: Servers, shape: Shape, rate: int, options: argparse.Namespace, folder: Path) -> Json:
    generator, publishers = arguments.generator(options), shape.publishers or options.devices
    addresses = [(host, int(port)) for host, port in (one.split(":") for one in servers.addresses)]
    for address in addresses:  # NATS makes its streams for the first client.
        run_load(generator, "conn", address, connections=1, hold=0, retries=20, tls=options.tls)
    edges = [publishers * index // len(addresses) for index in range(len(addresses) + 1)]
    with contextlib.ExitStack() as stack:
        apps = stack.enter_context(Load(generator, "sub", addresses[-1], warmup=0, duration=UNTIL_STOPPED_S,
                                        tls=options.tls, **shape.subscribers))
        apps.wait_connected(shape.subscribers["subscribers"])
        fleets = {stack.enter_context(Load(
            generator, "pub", address, connections=end - first, first=first, payload=shape.payload, tls=options.tls,
            rate=rate / shape.copies * (end - first) / publishers, warmup=WARMUP_S, duration=UNTIL_STOPPED_S,
            drain=PATIENCE_S)): end - first
            for address, (first, end) in zip(addresses, itertools.pairwise(edges)) if end > first}
        for fleet, count in fleets.items():
            fleet.wait_connected(count)
        time.sleep(WARMUP_S)
        before = sum(map(cpu_s, servers.pids)), machine.written_bytes(folder)
        time.sleep(options.duration)
        spent_s, written = sum(map(cpu_s, servers.pids)) - before[0], machine.written_bytes(folder) - before[1]
        for fleet in fleets:
            fleet.end_measurement()
        sent = [fleet.report()["publish"] for fleet in fleets]
        owed = shape.copies * sum(one["sent"] for one in sent)
        apps.wait_drained(PATIENCE_S)
        got = apps.finish()["receive"]
    require(got["received"] - got["duplicates"] == owed, f"the subscribers were owed {owed} messages: {got}")
    per_s = shape.copies * sum(one["per_s"] for one in sent)
    require(per_s, "nothing was published: raise --rates or --duration")
    messages = per_s * options.duration
    return {"messages": owed, "per_s": per_s, "cpu_us": 1e6 * spent_s / messages, "disk_bytes": written / messages,
            **{f"puback_{name}_ms": max(one["ack_us"][name] for one in sent) / 1000 for name in ("p50", "p99")},
            **{f"app_{name}_ms": got["end_to_end_us"][name] / 1000 for name in ("p50", "p99")}}


def run(options: argparse.Namespace, folder: Path) -> None:
    if machine.file_system(folder) == "tmpfs":
        raise arguments.WrongUsage("--work-dir is on tmpfs, where an fsync costs nothing: name a folder on a disk")
    peers = (options.against or "").split(",")
    peers = peers if set(peers) <= set(PEERS) else []
    if peers and (options.tls or options.rule):
        raise arguments.WrongUsage("--tls and --rule are only for builds of Causeway")
    if "rabbitmq" in peers and list(options.loads) != ["app"]:
        raise arguments.WrongUsage("RabbitMQ keeps only persistent sessions in quorum queues, and has no shared "
                                   "subscriptions: add --loads app")
    sides = [options.program, *peers]
    if options.against and not peers:
        sides.append(commits.program_of(options.against))
    names = dict(zip("ABC", sides))
    facts = machine.surroundings(folder) | names
    machine.show(facts)
    rows, results = [], {}
    for load, sets, rate in itertools.product(options.loads, options.sets, options.rates):
        case = f"{load}, {sets} sets, " + (f"{rate:,} a second" if rate else "full load")

        def turn(number: int, side: str) -> Json:
            with started(side, sets, options, folder / "servers") as servers:
                figures = measure(servers, LOADS[load], rate, options, folder)
            print(f"{case}, round {number}, {side}:", {key: round(value, 1) for key, value in figures.items()},
                  flush=True)
            return figures
        rounds = results[case] = in_turns(sides, options.rounds, turn)
        arguments.write_json(options, {"surroundings": facts, "rounds": results})
        rows += [[case if key == "per_s" else "", label, *comparison(means(rounds, key, 1), form)]
                 for key, (label, form) in FIGURES.items()]
    print("\n" + table(["load", "median (least to most)", *names, *(["A / B"] if len(names) == 2 else [])], rows),
          end="")
