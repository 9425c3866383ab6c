"""Measures Causeway and other MQTT brokers under seven loads, in turns, and makes one table.

  scripts/bench peers --against flashmq,mosquitto --peer-path ~/flashmq/build/flashmq
  scripts/bench peers --running emqx=127.0.0.1:1883,4242
  scripts/bench peers --paho

Causeway has each message on disk before it answers, and the others keep it in memory. All have their default
settings. Each load has new brokers, and the same generator, which shares the machine with them. Messages have 64 bytes.
The last column is Causeway against the best other broker of each round: above 1 it is ahead, also where less is better.

A broker named with --running must let anybody in. It is neither started nor stopped, so it serves all loads, and its
memory is the most since its own start. Processor time and memory are those of the one process PID.

With --floor a server takes its turns too that only reads, syncs and acknowledges, for the loads at QoS 1 without
subscribers. It is no broker, so it has a table of its own.

With --paho the load comes from Eclipse Paho's C client, for the loads without subscribers. That client is slower than
`causeway bench` and may well be the limit. At QoS 0 it counts what it has written to its sockets.
"""
import argparse
import contextlib
import functools
import os
import statistics
import time
from pathlib import Path
from typing import Callable

from benchmarks import arguments, floor, machine, paho, peer_brokers
from benchmarks.workloads import Broker, Workloads, fresh_broker, running_broker, versions
from rig.process import resident_bytes
from rig.report import Json, in_turns, ratio, spread, table

DRAIN_S = 1
LOADS: dict[str, tuple[str, Callable[[Workloads, Broker], Json]]] = {
    "qos1": ("QoS 1, 64 closed-loop publishers", lambda loads, to: loads.publish(to, 64, 1)),
    "qos1-20": ("the same, 20 under way each", lambda loads, to: loads.publish(to, 64, 1, inflight=20)),
    "qos0": ("QoS 0, 8 publishers", lambda loads, to: loads.publish(to, 8, 0)),
    "fanout-qos0": ("one to 1,000 subscribers, QoS 0", lambda loads, to: loads.deliver(to, 1, 1000, 0, drain=DRAIN_S)),
    "fanout-qos1": ("one to 1,000 subscribers, QoS 1", lambda loads, to: loads.deliver(to, 1, 1000, 1, drain=DRAIN_S)),
    "pairs": ("500 pairs, QoS 1", lambda loads, to: loads.deliver(to, 500, 500, 1, drain=DRAIN_S)),
    "one": ("one publisher, QoS 1", lambda loads, to: loads.publish(to, 1, 1))}
PAHO_LOADS = ["qos1", "qos1-20", "qos0", "one"]
FLOOR_LOADS = ["qos1", "qos1-20", "one"]
USUAL_PEERS = ["flashmq", "mosquitto"]
FIGURES = {"per_s": ("messages a second", ",.0f"), "cpu_us": ("CPU µs a message", ",.2f"),
           "p50_us": ("latency p50, µs", ",.0f"), "p99_us": ("latency p99, µs", ",.0f"),
           "peak_mib": ("most resident MiB", ",.1f"), "lost_percent": (f"% not received within {DRAIN_S} s", ".1f")}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--against", type=arguments.some_of(*peer_brokers.PEERS),
                        help=f"the other brokers (default: {','.join(USUAL_PEERS)}, or none with --running)")
    parser.add_argument("--running", type=running_broker, action="append", default=[], metavar="NAME=HOST:PORT,PID",
                        help="another broker, which already runs on this machine; once for each")
    peer_brokers.add_peer_path(parser)
    parser.add_argument("--loads", type=arguments.some_of(*LOADS), help=f"some of {','.join(LOADS)} (default: all)")
    parser.add_argument("--paho", action="store_true", help="the generator is Paho's C client")
    parser.add_argument("--floor", action="store_true", help="also measure the least that a durable broker must do")
    parser.add_argument("--rounds", type=arguments.count, default=3, help="measurements of each broker and load")
    parser.add_argument("--duration", type=float, default=2.5, help="seconds measured")
    parser.add_argument("--warmup", type=float, default=0.5, help="seconds before that")
    parser.add_argument("--processes", type=arguments.count, default=1, help="of the generator")
    arguments.add_generator(parser)
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def fdatasync_us(folder: Path) -> float:
    """The median for a block that is written over, as the log does it."""
    block, times = bytes(4096), []
    with open(folder / "synced", "wb", buffering=0) as file:
        file.write(block * 200)
        os.fsync(file.fileno())
        for number in range(200):
            os.pwrite(file.fileno(), block, number * len(block))
            began = time.perf_counter()
            os.fdatasync(file.fileno())
            times.append(time.perf_counter() - began)
    return round(statistics.median(times) * 1e6)


def rows_of(title: str, rounds: list[list[Json]]) -> list[list[str]]:
    """Causeway is the first of each round."""
    rows: list[list[str]] = []
    for key, (label, form) in FIGURES.items():
        if key not in rounds[0][0]:
            continue
        values = [[side[key] for side in one] for one in rounds]
        if key in ("p50_us", "p99_us") and not all(map(all, values)):
            continue  # a broker was so far behind that nothing of the measured time came
        lead = ratio([(ours, max(others)) if key == "per_s" else (min(others), ours) for ours, *others in values])
        rows.append(["" if rows else title, label, *(format(spread(side).median, form) for side in zip(*values)),
                     f"{lead:.2f}" if lead and key != "lost_percent" else ""])
    return rows


def run(options: argparse.Namespace, folder: Path) -> None:
    names = options.loads or (PAHO_LOADS if options.paho else list(LOADS))
    if options.paho and (options.generator or options.processes > 1 or not set(names) <= set(PAHO_LOADS)):
        raise arguments.WrongUsage(f"--paho is a generator of one process for the loads {','.join(PAHO_LOADS)}")
    kinds = ["causeway", *(options.against or ([] if options.running else USUAL_PEERS))]
    facts = machine.surroundings(folder) | versions(kinds, options) | {"fdatasync_us": fdatasync_us(folder)}
    facts["generator"] = "Paho's C client" if options.paho else "causeway bench"
    machine.show(facts)
    loads = (paho.PahoWorkloads(paho.build(folder), options.duration, options.warmup, 1) if options.paho else
             Workloads(arguments.generator(options), options.duration, options.warmup, options.processes))

    def turn(name: str, number: int, broker: Broker) -> Json:
        figures = LOADS[name][1](loads, broker)
        figures["peak_mib"] = round(resident_bytes(broker.pid, "VmHWM") / 2**20, 1)
        if "lost" in figures:
            figures["lost_percent"] = round(100 * figures["lost"] / max(figures["expected"], 1), 2)
        print(f"{name}, round {number}, {broker.name}: {figures}", flush=True)
        return {"broker": broker.name, **figures}
    floor_program = floor.build(folder) if options.floor else None
    columns = [*kinds, *(broker.name for broker in options.running)]
    rows, floor_rows, results = [], [], {}
    for name in names:
        with contextlib.ExitStack() as stack:
            brokers = [stack.enter_context(fresh_broker(kind, peer_brokers.program_of(kind, options), folder))
                       for kind in kinds] + options.running
            if floor_program and name in FLOOR_LOADS:
                brokers.append(stack.enter_context(floor.running(floor_program, folder)))
            results[name] = in_turns(brokers, options.rounds, functools.partial(turn, name))
        arguments.write_json(options, {"surroundings": facts, "rounds": results})
        rows += rows_of(LOADS[name][0], [one[:len(columns)] for one in results[name]])
        if len(brokers) > len(columns):
            floor_rows += rows_of(LOADS[name][0], [[one[0], one[-1]] for one in results[name]])
    print("\n" + table(["load", "median", *columns, "against the best (least to most)"], rows))
    if floor_rows:
        print("\n" + table(["load", "median", "causeway", "floor", "against the floor (least to most)"], floor_rows))
    print("Latency is to the PUBACK, or with subscribers from end to end. "
          f"fdatasync alone: {facts['fdatasync_us']} µs.")
