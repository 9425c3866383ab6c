"""Measures what rules cost: evaluations on one core, and the hub's throughput with rules as a share of that without.

  scripts/bench rules --program build/release/causeway --micro build/bench/test/bench/rules/bench_rules

Three hubs take turns under 64 publishers of 200 bytes of JSON at QoS 1. One has no rules. The others have 100, of
which 10 match the topic; on the last hub one of those fires into a queue. The share is taken within each round.
"""
import argparse
import contextlib
import json
import sys
from pathlib import Path

from benchmarks import arguments, machine
from rig.hub import Hub
from rig.load import run_load
from rig.process import output_of
from rig.report import Json, comparison, in_turns, table

PAYLOAD = json.dumps({"serial": "A1B2C3D4E5", "firmware": "1.20.3", "state": "on", "uptime": 86400, "rssi": -61,
                      "humidity": 40.25, "temp": 20, "note": ""}, separators=(",", ":"))
PAYLOAD = PAYLOAD[:-2] + "x" * (200 - len(PAYLOAD)) + "\"}"
WAYS = ("none", "10 match, none fires", "10 match, 1 fires")


def rules(way: str) -> list[Json]:
    """100 rules: 10 on the publishers' topic, 90 on others."""
    if way == "none":
        return []
    made: list[Json] = []
    for i in range(100):
        source = "bench/+" if i < 10 else f"other{i}/+"
        limit = 10 if way == "10 match, 1 fires" and i == 0 else 1000 + i
        made.append({"id": f"r{i}", "sql": f"SELECT clientid, payload.temp AS t FROM '{source}' "
                                           f"WHERE payload.temp > {limit}",
                     "actions": [{"queue": {"name": "out"}}]})
    # Nobody reads the queue: it must not be what refuses.
    return made + [{"queue": "out", "max_messages": 1_000_000_000, "max_bytes": 1 << 40}]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--program", "--hub", type=arguments.program, help="a Release build: measures throughput")
    parser.add_argument("--micro", type=arguments.program, help="bench_rules of a bench build: measures evaluations")
    parser.add_argument("--rounds", type=arguments.count, default=7, help="measurements of each")
    parser.add_argument("--duration", type=float, default=5, help="seconds measured")
    arguments.add_work_dir(parser)
    arguments.add_output(parser, form="Markdown")


def throughput(options: argparse.Namespace, folder: Path) -> str:
    with contextlib.ExitStack() as stack:
        hubs = {way: stack.enter_context(Hub(options.program, folder / str(index), rules(way), {"log_level": "warn"}))
                for index, way in enumerate(WAYS)}

        def turn(number: int, way: str) -> float:
            rate: float = run_load(options.program, "pub", hubs[way].address, connections=64, qos=1, text=PAYLOAD,
                                   duration=options.duration, warmup=1)["publish"]["per_s"]
            print(f"round {number}, {way}: {rate:.0f}/s", file=sys.stderr)
            return rate
        rounds = in_turns(WAYS, options.rounds, turn)
    rows = []
    for index, way in enumerate(WAYS):
        rate, _, share = comparison([(one[index], one[0]) for one in rounds], ",.0f")
        rows.append((way, rate, share))
    return table(["rules", "acknowledged a second, median (min to max)", "share of none, median (min to max)"], rows)


def evaluations(report: Json) -> str:
    """The table for a report of Google Benchmark."""
    found: dict[str, Json] = {}
    for one in report["benchmarks"]:
        found.setdefault(one["run_name"], {})[one["aggregate_name"]] = one
    rows = []
    for name, values in found.items():
        median = values["median"]
        form = "{items_per_second:,.0f}" if "items_per_second" in median else "{cpu_time:,.1f} {time_unit} each"
        rows.append((name, form.format(**median), f"{values['cv']['cpu_time'] * 100:.0f} %"))
    return table(["evaluation", "a second and core, median", "coefficient of variation"], rows)


def run(options: argparse.Namespace, folder: Path) -> None:
    if not options.program and not options.micro:
        raise arguments.WrongUsage("give --program, --micro or both")
    if options.micro and options.rounds < 2:
        raise arguments.WrongUsage("--micro needs --rounds 2 or more")
    commit = machine.first_line("git", "-C", arguments.ROOT, "rev-parse", "--short", "HEAD")
    parts = ["{cpu}, {cores} cores, kernel {kernel}, commit {commit}, load average at the start {load_average:.1f}\n"
             .format(**machine.surroundings(folder), commit=commit)]
    if options.micro:
        parts.append(evaluations(json.loads(output_of(
            options.micro, "--benchmark_format=json", f"--benchmark_repetitions={options.rounds}",
            "--benchmark_report_aggregates_only=true"))))
    if options.program:
        parts.append(throughput(options, folder))
    print(text := "\n".join(parts))
    if options.output:
        options.output.write_text(text)
