"""Measures Causeway against mosquitto or FlashMQ on one machine, in turns.

  scripts/bench brokers --mode qos1-durable --rounds 7
  scripts/bench brokers --mode pair-qos1 --against flashmq --peer-path ~/flashmq/build/flashmq
  scripts/bench brokers --mode qos0 --running emqx=127.0.0.1:1883,4242

Modes:
  qos1-durable  64 closed-loop publishers of 64 B at QoS 1: acknowledged messages per second. Causeway
                has each message on disk before it answers; the others keep them in memory.
  qos0          8 publishers at QoS 0 as fast as the broker reads: messages per second
  qos0-deliver  the same, and one subscriber of all: messages received per second
  fanout-1k-qos0, -qos1, fanout-10k-qos0, -qos1
                one publisher, 1,000 or 10,000 subscribers of its topic: messages received per second
  pair-qos0, pair-qos1
                1,000 publishers and 1,000 subscribers, each pair with a topic of its own: the same
  handshake     TLS handshakes, up to 64 at once: per second of the broker's CPU time
  memory        resident memory per idle session with one subscription, TCP and TLS: the slope over up
                to --connections

Both brokers run for the whole run, but `memory` starts one anew for each slope. The ratio is the median of the rounds'
ratios, with the smallest and the largest. `--brokers mosquitto,mosquitto` shows the noise of the machine.
"""
import argparse
import contextlib
import json
from pathlib import Path

from benchmarks import arguments, machine, peer_brokers
from benchmarks.arguments import count
from benchmarks.workloads import KINDS, Broker, Workloads, fresh_broker, running_broker, versions
from rig.process import Failed
from rig.report import Json, in_turns, ratio, table

PUBLISHES = {"qos1-durable": (64, 1), "qos0": (8, 0)}  # publishers, QoS
DELIVERIES = {"qos0-deliver": (8, 1, 0),  # publishers, subscribers, QoS
              "fanout-1k-qos0": (1, 1_000, 0), "fanout-1k-qos1": (1, 1_000, 1),
              "fanout-10k-qos0": (1, 10_000, 0), "fanout-10k-qos1": (1, 10_000, 1),
              "pair-qos0": (1_000, 1_000, 0), "pair-qos1": (1_000, 1_000, 1)}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--mode", choices=[*PUBLISHES, *DELIVERIES, "handshake", "memory"], default="qos1-durable",
                        metavar="MODE", help="one of those above")
    parser.add_argument("--rounds", type=count, default=5, help="measurements of each broker")
    parser.add_argument("--duration", type=float, default=10, help="seconds measured")
    parser.add_argument("--warmup", type=float, default=2, help="seconds before that")
    parser.add_argument("--processes", type=count, default=1, help="of the generator")
    parser.add_argument("--connections", type=count, default=10_000, help="memory: the most held; handshake: how many")
    parser.add_argument("--steps", type=count, default=5, help="memory: points of the slope")
    parser.add_argument("--settle", type=float, default=25,
                        help="memory: seconds after each step; the store of Causeway flushes every 20")
    parser.add_argument("--brokers", type=arguments.some_of(*KINDS), default="causeway,mosquitto", help="A,B")
    parser.add_argument("--against", dest="brokers", type=peer_brokers.beside_causeway, default=argparse.SUPPRESS,
                        metavar="PEER", help="the same as --brokers causeway,PEER")
    parser.add_argument("--running", type=running_broker, metavar="NAME=HOST:PORT,PID",
                        help="B is this broker, which already runs on this machine; not for handshake and memory")
    peer_brokers.add_peer_path(parser)
    arguments.add_generator(parser)
    arguments.add_work_dir(parser)
    arguments.add_output(parser, form="FILE.json or FILE.md")


def ratio_of(rounds: list[list[Json]], key: str) -> Json:
    found = ratio([(a[key], b[key]) for a, b in rounds])
    if not found:
        raise Failed(f"{key} of the second broker is too small for a ratio: raise --duration or --connections")
    return found._asdict()


def started(options: argparse.Namespace) -> list[str]:
    """The kinds of the brokers that the run starts itself."""
    return list(options.brokers[:1] if options.running else options.brokers)


def rates(loads: Workloads, options: argparse.Namespace, folder: Path) -> Json:
    unit = "handshakes per s of CPU" if options.mode == "handshake" else "msg/s"

    def turn(number: int, broker: Broker) -> Json:
        if options.mode in PUBLISHES:
            figures = loads.publish(broker, *PUBLISHES[options.mode])
        elif options.mode in DELIVERIES:
            figures = loads.deliver(broker, *DELIVERIES[options.mode])
        else:
            figures = loads.handshake(broker, options.connections)
        rate = figures.pop("per_s")
        print(f"round {number}  {broker.name:<10} {rate:12,.0f} {unit}  {figures}", flush=True)
        return {"broker": broker.name, "per_s": rate, **figures}
    with contextlib.ExitStack() as stack:
        both = [stack.enter_context(fresh_broker(kind, peer_brokers.program_of(kind, options), folder))
                for kind in started(options)] + ([options.running] if options.running else [])
        rounds = in_turns(both, options.rounds, turn)
    return {"unit": unit, "rounds": rounds, "ratio": ratio_of(rounds, "per_s")}


def memory(loads: Workloads, options: argparse.Namespace, folder: Path) -> Json:
    def turn(_: int, side: tuple[str, str]) -> Json:
        kind, transport = side
        with fresh_broker(kind, peer_brokers.program_of(kind, options), folder) as broker:
            figures = loads.memory(broker, options.connections, options.steps, options.settle, transport == "tls")
        points = "  ".join(f"{size}: {rss / 2**20:.1f} MiB" for size, rss in figures["rss_by_connections"])
        print(f"{kind:<10} {transport}  {figures['bytes_per_connection']:10,} B/connection  {points}", flush=True)
        return {"broker": kind, "transport": transport, **figures}
    sides = [(kind, transport) for transport in ("tcp", "tls") for kind in options.brokers]
    rounds = in_turns(sides, options.rounds, turn)
    return {"unit": "B/connection", "rounds": rounds,
            "ratio": {"tcp": ratio_of([one[:2] for one in rounds], "bytes_per_connection"),
                      "tls": ratio_of([one[2:] for one in rounds], "bytes_per_connection")}}


def markdown(result: Json, ratios: dict[str, str]) -> str:
    rows = [(number, json.dumps(side)) for number, one in enumerate(result["rounds"], 1) for side in one]
    return "\n".join([f"# {result['mode']}", "",
                      *(f"- {name}: {value}" for name, value in result["surroundings"].items()), "",
                      f"Ratio {' / '.join(result['brokers'])} ({result['unit']}):", "",
                      *(f"- {name + ': ' if name else ''}{text}" for name, text in ratios.items()), "",
                      table(["round", "figures"], rows)])


def run(options: argparse.Namespace, folder: Path) -> None:
    if len(options.brokers) != 2:
        raise arguments.WrongUsage("--brokers takes two, such as causeway,mosquitto")
    if not 2 <= options.steps <= options.connections:
        raise arguments.WrongUsage("--steps must be at least 2 and at most --connections")
    if options.output and options.output.suffix not in (".json", ".md"):
        raise arguments.WrongUsage("--output takes a .json or .md file")
    if options.running:
        if options.mode in ("handshake", "memory"):
            raise arguments.WrongUsage(f"--mode {options.mode} starts both brokers itself, so it takes no --running")
        options.brokers = [options.brokers[0], options.running.name]
    facts = machine.surroundings(folder) | versions(started(options), options)
    machine.show(facts)
    loads = Workloads(arguments.generator(options), options.duration, options.warmup, options.processes)
    result: Json = {"mode": options.mode, "brokers": options.brokers, "surroundings": facts}
    result |= (memory if options.mode == "memory" else rates)(loads, options, folder)
    ratios = {name: "median {median:.3f}, min {min:.3f}, max {max:.3f}".format(**one)
              for name, one in (result["ratio"] if options.mode == "memory" else {"": result["ratio"]}).items()}
    for name, text in ratios.items():
        print(f"ratio {name + ' ' if name else ''}{' / '.join(options.brokers)}: {text}")
    if options.output and options.output.suffix == ".md":
        options.output.write_text(markdown(result, ratios))
    else:
        arguments.write_json(options, result)
