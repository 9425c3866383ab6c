"""Sends, receives and acknowledges through one queue of Causeway, RabbitMQ, NATS JetStream and Redis, in turns.

  scripts/bench queues --nodes 1,3 --rounds 3
  scripts/bench queues --nodes 1 --systems causeway,nats --nats-server ~/go/bin/nats-server

The systems do not all promise the same. docs/bench/queues.md has the method, and the packages to install.
"""
import argparse
import contextlib
import os
import shutil
import sys
from pathlib import Path

from benchmarks import arguments, machine
from benchmarks.queue_generator import Generator
from benchmarks.queue_servers import Launch, nats_can_sync
from rig.process import require
from rig.report import Json, in_turns, ratio, spread, table

SYSTEMS = {"causeway": Launch.causeway, "rabbitmq": Launch.rabbitmq, "nats": Launch.nats, "redis": Launch.redis}
PEERS = {"rabbitmq": "/usr/lib/rabbitmq/bin/rabbitmq-server", "nats": "/usr/sbin/nats-server",
         "redis": "/usr/bin/redis-server"}
MEDIANS = {"cpu_us": "server CPU us", "generator_cpu_us": "generator CPU us", "p50_ms": "p50 ms", "p99_ms": "p99 ms"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--systems", type=arguments.some_of(*SYSTEMS), default=",".join(SYSTEMS),
                        help="the first is compared with each")
    parser.add_argument("--nodes", type=arguments.some_of("1", "3"), default="1,3", help="of each system")
    parser.add_argument("--rounds", type=arguments.count, default=3, help="measurements of each")
    parser.add_argument("--duration", type=float, default=4, help="seconds measured")
    parser.add_argument("--warmup", type=float, default=1, help="seconds before that")
    parser.add_argument("--clients", type=arguments.count, default=32, help="producers, and as many consumers")
    parser.add_argument("--batch", type=arguments.count, default=10, help="messages of a send, a receive and an ack")
    parser.add_argument("--payload", type=arguments.count, default=1024, help="bytes of a message, at least 16")
    for name, path in PEERS.items():
        parser.add_argument(f"--{name}-server", type=arguments.program, default=path, help="that peer's program")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def program_of(system: str, options: argparse.Namespace) -> str:
    return str(getattr(options, f"{system}_server", options.program))


def promise(system: str, nodes: int, options: argparse.Namespace) -> str:
    if system == "nats" and not nats_can_sync(options.nats_server):
        return "NO fsync"
    if nodes == 1:
        return "fsync"
    return "fsync of the primary only" if system == "redis" else "fsync of a majority"


def compare(nodes: int, generator: Generator, options: argparse.Namespace, folder: Path) -> list[list[Json]]:
    with contextlib.ExitStack() as stack:
        servers = {system: SYSTEMS[system](Launch(stack, program_of(system, options), nodes, folder / system))
                   for system in options.systems}

        def turn(number: int, system: str) -> Json:
            os.sync()  # or this one's fsyncs pay for what the last one has written without
            figures = generator.measure(servers[system], queue=f"bench{number}", clients=options.clients,
                                        batch=options.batch, payload=options.payload, warmup=options.warmup,
                                        duration=options.duration)
            print(f"round {number}: {system} on {nodes}: {figures['per_s']:,.0f}/s", file=sys.stderr)
            return {"system": system, **figures}
        rounds = in_turns(options.systems, options.rounds, turn)
    shutil.rmtree(folder)
    return rounds


def run(options: argparse.Namespace, folder: Path) -> None:
    for system in options.systems:
        remedy = f"install the package {system}-server, or change --systems" if system in PEERS else "give --program"
        require(shutil.which(program_of(system, options)), f"there is no {program_of(system, options)}: {remedy}")
    generator = Generator(folder)
    results = machine.surroundings(folder)
    machine.show(results)
    for nodes in map(int, options.nodes):
        rounds = results[f"nodes_{nodes}"] = compare(nodes, generator, options, folder / str(nodes))
        rows = [[system, nodes, promise(system, nodes, options), f"{spread(one[at]['per_s'] for one in rounds):,.0f}",
                 f"{ratio([(one[0]['per_s'], one[at]['per_s']) for one in rounds]):.2f}",
                 *(f"{spread(one[at][key] for one in rounds).median:.1f}" for key in MEDIANS)]
                for at, system in enumerate(options.systems)]
        print("\n" + table(["system", "nodes", "a send waits for", "messages/s", f"{options.systems[0]} to it",
                            *MEDIANS.values()], rows), flush=True)
        arguments.write_json(options, results)
