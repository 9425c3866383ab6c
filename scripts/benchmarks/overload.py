"""Offers one hub twice the load that it can take, and shows whether all devices are treated evenly.

  scripts/bench overload
  scripts/bench overload --greedy 5000 --inflight 20 --rules=50

Greedy devices publish at QoS 1. Beside them, modest devices publish once a second each, from a generator of their own.
First the greedy try 1, 4, 16, ... publishes under way each, up to --inflight. Then three loads take turns:
  full      They keep as many under way as gave the highest rate. What the hub answers then is the full load.
  twice     Their publishes fall due at twice that rate. Each is sent when fewer than --inflight are under way.
  flat out  They always keep --inflight under way, which is where `twice` ends up.

A wait ends with the PUBACK. For the modest it begins when the publish was due. For the greedy it begins when the
publish was handed to the socket, but in `twice` when it was due. That wait grows with --duration under any broker,
because half of what is due stays in the devices, so the greedy are judged by `flat out`. Even there the mean wait
is all that is under way divided by the rate. The column "if even" has that quotient.

The hub counts as overloaded if it paused sockets, if it answered less than 90 % of what was offered, and if the
generator of the greedy used less than 90 % of a core for each of its processes. The last line says whether it was.
"""
import argparse
import functools
import time
from pathlib import Path

from benchmarks import arguments, machine
from benchmarks.arguments import count
from rig.hub import Hub
from rig.load import MANY_SOURCES, Load
from rig.process import cpu_s, cpu_s_at_rest
from rig.report import Json, in_turns, milliseconds, spread, table

LOADS = ("full", "twice", "flat out")
PAYLOAD = '{"serial":"A1B2C3D4E5","state":"on","uptime":86400,"temp":20.25}'
DRAIN_S = 30
SHARE_MAX = 0.9  # of the offer that is answered, and of a core that a generator's process uses


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--greedy", type=count, default=2000, help="devices that overload the hub")
    parser.add_argument("--inflight", type=count, default=64, help="the most publishes that each has under way")
    parser.add_argument("--modest", type=count, default=500, help="devices that publish once a second")
    parser.add_argument("--rules", type=int, default=0, help="that look at each publish, to make the hub slower")
    parser.add_argument("--mqtt", choices=("3.1.1", "5"), default="3.1.1", help="the version of all devices")
    parser.add_argument("--keep-alive", type=int, default=5, help="seconds, of all devices")
    parser.add_argument("--rounds", type=count, default=3, help="measurements of each load")
    parser.add_argument("--duration", type=float, default=5, help="seconds measured")
    parser.add_argument("--warmup", type=float, default=1, help="seconds before that")
    parser.add_argument("--search", type=float, default=1, help="seconds measured of each try for the full load")
    parser.add_argument("--processes", type=count, default=1, help="of the generator of the greedy")
    arguments.add_generator(parser)
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def silent_rules(how_many: int) -> list[Json]:
    return [{"id": f"r{number}", "sql": f"SELECT clientid FROM '+/+/up' WHERE payload.temp > {1000 + number}",
             "actions": [{"queue": {"name": "out"}}]} for number in range(how_many)]


def measure(hub: Hub, options: argparse.Namespace, seconds: float, inflight: int, rate: float = 0) -> Json:
    """Without `rate` the greedy publish in a closed loop."""
    def devices(kind: str, **more: object) -> Load:
        return Load(arguments.generator(options), "pub", hub.address, qos=1, text=PAYLOAD, mqtt=options.mqtt,
                    client_id=f"{kind}/%i", topic=f"{kind}/%i/up", keep_alive=options.keep_alive,
                    source_address=MANY_SOURCES, **more)
    # The generator leaves out the waits that begin in its warm-up. In a closed loop those could be all the waits of a
    # device that starves, so there the warm-up is measured too. An open loop would use a long drain to catch up.
    timing = ({"warmup": options.warmup, "duration": seconds, "drain": 0.5} if rate else
              {"warmup": 0, "duration": options.warmup + seconds, "drain": DRAIN_S})
    cpu_s_at_rest(hub.pid)
    before = hub.metrics()
    with devices("modest", connections=options.modest, rate=options.modest, inflight=100, warmup=options.warmup,
                 duration=seconds, drain=DRAIN_S) as slow:
        slow.wait_connected(options.modest)
        with devices("greedy", connections=options.greedy, rate=rate, inflight=inflight, processes=options.processes,
                     **timing) as fast:
            fast.wait_connected(options.greedy)
            began, used_s = time.monotonic(), cpu_s(hub.pid)
            greedy = fast.report(may_lose=True)
            took_s, used_s = time.monotonic() - began, cpu_s(hub.pid) - used_s
        modest = slow.report(may_lose=True)
    risen = {name: int(value - before.get(name, 0)) for name, value in hub.metrics().items()}
    return {"inflight": inflight, "offered_per_s": rate, "per_s": greedy["publish"]["per_s"],
            "greedy_ms": milliseconds(greedy["publish"]["ack_us"]),
            "modest_ms": milliseconds(modest["publish"]["ack_us"]),
            "closed": {"greedy": greedy["connect"]["broken"], "modest": modest["connect"]["broken"]},
            "refused": greedy["publish"]["refused"] + modest["publish"]["refused"],
            "failures": {"greedy": greedy["failures"], "modest": modest["failures"]},
            "pauses": risen["causeway_reading_paused_total"], "hub_cores": used_s / took_s,
            "generator_cores": greedy["cpu_s"] / took_s}


def find_full_load(hub: Hub, options: argparse.Namespace) -> list[Json]:
    tries = []
    for inflight in sorted({min(4**power, options.inflight) for power in range(9)}):
        tries.append(figures := measure(hub, options, options.search, inflight))
        print(f"{inflight} under way each: {figures['per_s']:,.0f} answered a second", flush=True)
    return tries


def doubts(twice: Json, processes: int) -> list[str]:
    """Why this measurement was no overload of the hub. There is no reason if it was one."""
    reasons = {"it paused no socket": not twice["pauses"],
               "it answered nearly all that was offered": twice["per_s"] >= SHARE_MAX * twice["offered_per_s"],
               "the generator was the limit": twice["generator_cores"] >= SHARE_MAX * processes}
    return [reason for reason, holds in reasons.items() if holds]


def row_of(name: str, rounds: list[Json], greedy: int) -> list[str]:
    """Rates and cores are medians. Waits are those of the worst round, and counts are sums."""
    ones = [one[name] for one in rounds]

    def median(key: str) -> float:
        return spread(one[key] for one in ones).median

    def waits(key: str) -> str:
        return ", ".join(f"{max(one[key][which] for one in ones):,.0f}" for which in ("p99", "max"))
    share = spread(one[name]["per_s"] / max(one["full"]["per_s"], 1) for one in rounds)
    even_ms = 1000 * greedy * ones[0]["inflight"] / max(median("per_s"), 1)
    return [name, f"{median('per_s'):,.0f}", f"{share:.2f}", waits("modest_ms"),
            *([waits("greedy_ms") + " from when due", ""] if name == "twice" else
              [waits("greedy_ms"), f"{even_ms:,.0f}"]),
            ", ".join(str(sum(one["closed"][kind] for one in ones)) for kind in ("modest", "greedy")),
            *(f"{sum(one[key] for one in ones):,}" for key in ("refused", "pauses")),
            f"{median('hub_cores'):.2f}, {median('generator_cores'):.2f}"]


def run(options: argparse.Namespace, folder: Path) -> None:
    if min(options.duration, options.search) <= 0:
        raise arguments.WrongUsage("--duration and --search must be above 0")
    facts = machine.surroundings(folder)
    machine.show(facts)
    with Hub(options.program, folder / "hub", silent_rules(options.rules) or None) as hub:
        tries = find_full_load(hub, options)
        full = max(tries, key=lambda one: float(one["per_s"]))

        def turn(number: int, name: str) -> Json:
            nonlocal full
            load = functools.partial(measure, hub, options, options.duration)
            if name == "full":
                figures = full = load(full["inflight"])
            else:
                figures = load(options.inflight, max(2 * full["per_s"], 1) if name == "twice" else 0)
            failures = [f"{kind}: {reasons}" for kind, reasons in figures["failures"].items() if reasons]
            print(f"round {number}, {name}: {figures['per_s']:,.0f} answered a second", *failures, sep="; ", flush=True)
            return figures
        rounds = [dict(zip(LOADS, one)) for one in in_turns(LOADS, options.rounds, turn)]
    reasons = sorted({reason for one in rounds for reason in doubts(one["twice"], options.processes)})
    arguments.write_json(options, {"surroundings": facts, "tries": tries, "rounds": rounds, "overloaded": not reasons})
    print("\n" + table(["load", "greedy answered/s", "share of full", "modest wait p99, longest, ms",
                        "greedy wait p99, longest, ms", "if even, ms", "closed: modest, greedy", "publishes refused",
                        "pauses of sockets", "cores: hub, generator"],
                       [row_of(name, rounds, options.greedy) for name in LOADS]))
    print("Rates and cores are medians, waits are those of the worst round, and counts are of all rounds.")
    if full["inflight"] == options.inflight:
        print("The rate was highest at --inflight, so `full` and `flat out` are the same load.")
    print(f"The hub was NOT overloaded in every round: {'; '.join(reasons)}. Raise --greedy, --inflight or --rules."
          if reasons else "The hub was overloaded in every round.")
