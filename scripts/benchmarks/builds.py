"""Measures one build of Causeway, or compares it with another build or broker in turns: A B, B A, A B and so on.

  scripts/bench core --program build/release/causeway --against /usr/bin/causeway --rounds 5
  scripts/bench publish --against flashmq --peer-path ~/flashmq/build/flashmq

  publish    64 publishers send 64 bytes, each with one message under way, and nobody subscribes
  fan-out    one publisher sends 64 bytes to --subscribers, whose sessions are clean or --persistent
  connect    --connections are opened and closed, again and again
  memory     --connections idle sessions with one subscription each are opened in --steps
  core       those four, one after the other
  handshake  the processor time that TLS adds to each of --connections

Every measurement has a new hub, and the same generator loads both builds. The table gives the median of the rounds
with the least and the most. A / B is taken within each round. Name one program twice to see the machine's noise.
"""
import argparse
from pathlib import Path

from benchmarks import arguments, commits, machine, peer_brokers
from benchmarks.arguments import count
from benchmarks.threads import thread_times_us
from benchmarks.workloads import Broker, Workloads, fresh_broker, version_of
from rig.report import Json, comparison, in_turns, means, table

CORE = ("publish", "fan-out", "connect", "memory")
FIGURES = {
    "publish": {"per_s": "publishes a second", "cpu_us": "CPU µs a publish", "p50_us": "µs to the answer, p50",
                "p99_us": "µs to the answer, p99"},
    "fan-out": {"per_s": "deliveries a second", "cpu_us": "CPU µs a delivery", "apply_us": "of that in apply",
                "p99_us": "µs from end to end, p99"},
    "connect": {"per_s": "connections a second", "cpu_us": "CPU µs a connection"},
    "memory": {"bytes_per_connection": "bytes a session", "resident_mib": "MiB with all sessions",
               "cpu_us": "CPU µs a session"},
    "handshake": {"cpu_us": "CPU µs a handshake"},
}
FORMS = {"per_s": ",.0f", "cpu_us": ",.2f", "bytes_per_connection": ",.0f", "resident_mib": ",.1f",
         "p50_us": ",.0f", "p99_us": ",.0f", "apply_us": ",.2f"}
# What the store has not flushed is memory too, and waiting the default 20 s at each step would take most of the run.
FLUSH_SOON = {"store": {"flush_interval_s": 1}}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--against", help=f"B: a program, a commit to be built, {' or '.join(peer_brokers.PEERS)}")
    peer_brokers.add_peer_path(parser)
    parser.add_argument("--rounds", type=count, default=5, help="figures of each build")
    parser.add_argument("--turns", type=count, default=1, help="measurements whose mean is a round's figure")
    parser.add_argument("--duration", type=float, default=8, help="publish, fan-out, connect: seconds measured")
    parser.add_argument("--warmup", type=float, default=1, help="publish, fan-out: seconds before that")
    parser.add_argument("--qos", type=int, choices=(0, 1, 2), default=1, help="publish, fan-out")
    parser.add_argument("--subscribers", type=count, default=1_000, help="fan-out")
    parser.add_argument("--inflight", type=count, default=10, help="fan-out: messages that the publisher has under way")
    parser.add_argument("--no-wildcard", action="store_true", help="fan-out: the filter is the topic itself")
    parser.add_argument("--persistent", action="store_true", help="fan-out: the sessions are persistent")
    parser.add_argument("--connections", type=count, default=15_000, help="connect, memory, handshake")
    parser.add_argument("--tls", action="store_true", help="connect, memory: over TLS")
    parser.add_argument("--client-certificate", choices=("ec", "ed25519", "rsa"),
                        help="memory: over TLS, and each client shows a certificate with such a key")
    parser.add_argument("--no-hand-over", action="store_true", help="TLS connections stay with OpenSSL")
    parser.add_argument("--steps", type=count, default=3, help="memory: points of the slope")
    parser.add_argument("--settle", type=float, default=4, help="memory: seconds after each step")
    parser.add_argument("--processes", type=count, default=1, help="of the generator")
    arguments.add_generator(parser)
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def apply_us(hub: Broker) -> float:
    return sum(used for thread, used in thread_times_us([hub.pid]).items() if thread.name.startswith("apply"))


def fan_out(loads: Workloads, hub: Broker, options: argparse.Namespace) -> Json:
    """Only Causeway, which is the broker with an API, has the figure `apply_us`."""
    before_us = apply_us(hub)
    figures = loads.deliver(hub, 1, options.subscribers, options.qos, may_lose=options.qos == 0 or not hub.api,
                            persistent=options.persistent, inflight=options.inflight, wildcard=not options.no_wildcard)
    return figures | ({"apply_us": round((apply_us(hub) - before_us) / figures["received"], 4)} if hub.api else {})


def measure(mode: str, kind: str, program: str, options: argparse.Namespace, folder: Path) -> Json:
    loads = Workloads(arguments.generator(options), options.duration, options.warmup, options.processes)
    tls_keys = {"tls_hand_over": False} if options.no_hand_over else None
    with fresh_broker(kind, program, folder, FLUSH_SOON if mode == "memory" else None, tls_keys,
                      options.client_certificate) as hub:
        if mode == "publish":
            return loads.publish(hub, 64, options.qos)
        if mode == "fan-out":
            return fan_out(loads, hub, options)
        if mode == "connect":
            return loads.connect(hub, options.connections, options.tls)
        if mode == "memory":
            return loads.memory(hub, options.connections, options.steps, options.settle, options.tls)
        return loads.handshake(hub, options.connections)


def run(options: argparse.Namespace, folder: Path) -> None:
    modes = CORE if options.benchmark == "core" else (options.benchmark,)
    if "memory" in modes and not 2 <= options.steps <= options.connections:
        raise arguments.WrongUsage("--steps must be at least 2 and at most --connections")
    if options.client_certificate:
        if options.benchmark != "memory" or options.against in peer_brokers.PEERS:
            raise arguments.WrongUsage("--client-certificate is only for the mode memory, and for builds of Causeway")
        options.tls = True
    if options.tls and options.benchmark not in ("connect", "memory"):
        raise arguments.WrongUsage("--tls is only for the modes connect and memory")
    programs = {"A": ("causeway", options.program)}
    if options.against in peer_brokers.PEERS:
        programs["B"] = (options.against, peer_brokers.program_of(options.against, options))
    elif options.against:
        programs["B"] = ("causeway", commits.program_of(options.against))
    facts = machine.surroundings(folder) | {"generator": arguments.generator(options)}
    facts |= {side: f"{path} ({version_of(kind, path)})" for side, (kind, path) in programs.items()}
    machine.show(facts)
    rows, results = [], {}
    for mode in modes:
        def turn(number: int, side: str) -> Json:
            figures = measure(mode, *programs[side], options, folder)
            print(f"{mode}, turn {number}, {side}: {figures}", flush=True)
            return figures
        turns = results[mode] = in_turns(list(programs), options.rounds * options.turns, turn)
        arguments.write_json(options, {"surroundings": facts, "rounds": results})
        rows += [[mode, label, *comparison(means(turns, key, options.turns), FORMS[key])]
                 for key, label in FIGURES[mode].items() if all(key in side for side in turns[0])]
    head = ["mode", "median (least to most)", *programs] + (["A / B"] if options.against else [])
    print("\n" + table(head, rows), end="")
