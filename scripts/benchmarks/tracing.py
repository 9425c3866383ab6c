"""Measures what a trace costs: the load of the mode `publish` with 1 in 1,000 messages traced, and with no trace.

  scripts/bench trace --program build/release/causeway

One hub serves both sides in short turns, between which the trace is started and stopped. The ratios are taken within
each round.
"""
import argparse
from pathlib import Path

from benchmarks import arguments
from benchmarks.workloads import Broker, Workloads
from rig.hub import Hub
from rig.process import require
from rig.report import Json, comparison, in_turns, means, table


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--one-in", type=arguments.count, default=1000, help="one in so many messages is traced")
    parser.add_argument("--rounds", type=arguments.count, default=7, help="measurements of each")
    parser.add_argument("--turns", type=arguments.count, default=4, help="of each side in a round")
    parser.add_argument("--duration", type=float, default=0.6, help="seconds measured in a turn")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def run(options: argparse.Namespace, folder: Path) -> None:
    workloads = Workloads(options.program, options.duration, warmup=0.1, processes=1)
    with Hub(options.program, folder / "hub") as hub:
        def publish() -> Json:
            return workloads.publish(Broker("causeway", hub.pid, hub.tcp, 0), publishers=64, qos=1)

        def turn(_: int, traced: bool) -> Json:
            if not traced:
                return publish()
            status, trace = hub.post("/v1/traces", {"one_in": options.one_in})
            require(status == 201, f"the trace does not start: {trace}")
            result = publish()
            require(hub.send("DELETE", f"/v1/traces/{trace['id']}", b"")[0] == 200, "the trace does not stop")
            return result
        publish()  # the first turn of a hub is slow
        turns = in_turns((True, False), options.rounds * options.turns, turn)
        metrics = hub.metrics()
    marked, passed_over = (metrics[f"causeway_trace_{name}_total"] for name in ("messages", "passed_over"))
    require(marked, "no message was traced: lower --one-in")
    figures = (("acknowledged a second", "per_s", ",.0f"), ("processor time of a publish, µs", "cpu_us", ".2f"))
    print(table(["median (min to max)", f"1 in {options.one_in:,}", "no trace", "ratio"],
                [(name, *comparison(means(turns, key, options.turns), form)) for name, key, form in figures]))
    print(f"{marked:,.0f} messages were traced, and {passed_over:,.0f} passed over because of their rate.")
    arguments.write_json(options, {"traced": marked, "passed_over": passed_over, "turns": turns})
