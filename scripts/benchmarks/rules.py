"""Measures what rules cost: evaluations on one core, and the hub's throughput with rules as a share of that without.

  scripts/bench rules --program build/release/causeway --micro build/release/test/bench/rules/bench_rules
  scripts/bench rules --program build/release/causeway --against /usr/bin/causeway

Hubs take turns under 64 publishers of 200 bytes of JSON at QoS 1, one hub for each of --ways:
  none      no rules
  silent    100 rules, of which 10 match the topic and none fires
  firing    the same, and one of the 10 fires into a queue
  queue     one rule, which fires into a queue
  held_for  one rule whose timer runs for each publisher, and does not fire
  previous  one rule that compares each value with the one before, and does not fire
With --against, the first three also run on that build. Shares and ratios are taken within each round.
"""
import argparse
import contextlib
import json
import sys
from pathlib import Path

from benchmarks import arguments, commits, machine
from rig.hub import Hub
from rig.load import run_load
from rig.process import cpu_s_at_rest, output_of, require
from rig.report import Json, comparison, in_turns, table

PAYLOAD = json.dumps({"serial": "A1B2C3D4E5", "firmware": "1.20.3", "state": "on", "uptime": 86400, "rssi": -61,
                      "humidity": 40.25, "temp": 20, "note": ""}, separators=(",", ":"))
PAYLOAD = PAYLOAD[:-2] + "x" * (200 - len(PAYLOAD)) + "\"}"
ONE_RULE = {"queue": "payload.temp > 10", "held_for": "held_for(payload.temp > 10, '1d')",
            "previous": "payload.temp - previous(payload.temp) > 5"}
COMPARED = ("none", "silent", "firing")
WAYS = (*COMPARED, *ONE_RULE)
Side = tuple[str, str]  # "A" or "B", and a way


def rules(way: str) -> list[Json]:
    if way == "none":
        return []
    wanted = [("bench/+", ONE_RULE[way])] if way in ONE_RULE else [
        ("bench/+" if i < 10 else f"other{i}/+", f"payload.temp > {10 if way == 'firing' and i == 0 else 1000 + i}")
        for i in range(100)]
    made: list[Json] = [{"id": f"r{i}", "sql": f"SELECT clientid, payload.temp AS t FROM '{source}' WHERE {condition}",
                         "actions": [{"queue": {"name": "out"}}]} for i, (source, condition) in enumerate(wanted)]
    # Nobody reads the queue: it must not be what refuses.
    return made + [{"queue": "out", "max_messages": 1_000_000_000, "max_bytes": 1 << 40}]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--program", "--hub", type=arguments.program, help="a Release build: measures throughput")
    parser.add_argument("--micro", type=arguments.program, help="bench_rules of a bench build: measures evaluations")
    parser.add_argument("--against", help="the build B to compare --program with: a program, or a commit to be built")
    parser.add_argument("--ways", type=arguments.some_of(*WAYS), default=",".join(WAYS), help="none is always one")
    parser.add_argument("--rounds", type=arguments.count, default=7, help="measurements of each")
    parser.add_argument("--duration", type=float, default=2, help="seconds measured")
    parser.add_argument("--warmup", type=float, default=0.3, help="seconds before that")
    arguments.add_work_dir(parser)
    arguments.add_output(parser, form="Markdown, or the rounds of --program as FILE.json")


def measure(hub: Hub, options: argparse.Namespace) -> Json:
    before = cpu_s_at_rest(hub.pid)
    seen = run_load(options.program, "pub", hub.address, connections=64, qos=1, text=PAYLOAD,
                    duration=options.duration, warmup=options.warmup)["publish"]
    require(seen["sent"], "nothing was published")
    return {"per_s": seen["per_s"], "cpu_us": (cpu_s_at_rest(hub.pid) - before) * 1e6 / seen["sent"]}


def require_work(hub: Hub, way: str) -> None:
    """A rule that fails or is not reached would be cheap."""
    count = hub.read("/v1/rules/r0/metrics")
    wanted = "passed" if way in ("firing", "queue") else "remembered" if way in ONE_RULE else "no_result"
    require(count[wanted] and not count["failed"], f"the rule of '{way}' does not do its work: {count}")


def throughput(options: argparse.Namespace, against: str | None, folder: Path) -> tuple[str, list[Json]]:
    """The tables, and the figures of --program in each round by way."""
    # The two builds of a way are neighbours in time.
    sides = [(build, way) for way in WAYS if way == "none" or way in options.ways
             for build in ("AB" if against and way in COMPARED else "A")]
    with contextlib.ExitStack() as stack:
        hubs = {(build, way): stack.enter_context(Hub(against if against and build == "B" else options.program,
                                                      folder / f"{build}-{way}", rules(way), {"log_level": "warn"}))
                for build, way in sides}

        def turn(number: int, side: Side) -> Json:
            figures = measure(hubs[side], options)
            print("round {}, {} {}: {per_s:.0f}/s, {cpu_us:.2f} µs".format(number, *side, **figures), file=sys.stderr)
            return figures
        rounds = [dict(zip(sides, one)) for one in in_turns(sides, options.rounds, turn)]
        for (build, way), hub in hubs.items():
            if build == "A" and way != "none":
                require_work(hub, way)

    def cells(side: Side, other: Side, key: str) -> list[str]:
        return comparison([(one[side][key], one[other][key]) for one in rounds], ",.0f" if key == "per_s" else ".2f")
    text = table(["rules; median (min to max)", "acknowledged a second", "share of none", "CPU µs a message"],
                 [(side[1], *cells(side, sides[0], "per_s")[::2], cells(side, sides[0], "cpu_us")[0])
                  for side in sides if side[0] == "A"])
    if against:
        text += "\n" + table(["rules", "acknowledged a second, A", f"B: {options.against}", "A / B", "CPU, A / B"],
                             [(way, *cells(("A", way), ("B", way), "per_s"), cells(("A", way), ("B", way), "cpu_us")[2])
                              for build, way in sides if build == "B"])
    return text, [{way: figures for (build, way), figures in one.items() if build == "A"} for one in rounds]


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
    if options.against and not options.program:
        raise arguments.WrongUsage("--against needs --program")
    against = commits.program_of(options.against) if options.against else None
    commit = machine.first_line("git", "-C", arguments.ROOT, "rev-parse", "--short", "HEAD")
    parts = ["{cpu}, {cores} cores, kernel {kernel}, commit {commit}, load average at the start {load_average:.1f}\n"
             .format(**machine.surroundings(folder), commit=commit)]
    if options.micro:
        parts.append(evaluations(json.loads(output_of(
            options.micro, "--benchmark_format=json", f"--benchmark_repetitions={options.rounds}",
            "--benchmark_report_aggregates_only=true"))))
    rounds: list[Json] = []
    if options.program:
        tables, rounds = throughput(options, against, folder)
        parts.append(tables)
    print(text := "\n".join(parts))
    if options.output and options.output.suffix == ".json":
        arguments.write_json(options, {"rounds": rounds})
    elif options.output:
        options.output.write_text(text)
