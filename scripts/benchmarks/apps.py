"""Measures how many messages a second one app gets from a fleet, on one node with two sets.

  scripts/bench apps --rounds 3

  same     the app is connected, and at home in the set of the topics
  other    it is connected, and at home in the other set
  backlog  it is at home in the other set, and connects when all messages are in its inbox

The three take turns on one hub. A turn fails unless the app gets every message in its device's order.
"""
import argparse
import sys
import time
from pathlib import Path

from benchmarks import arguments, machine
from rig.hub import Hub
from rig.losses import require_no_eviction
from rig.process import cpu_s_at_rest, wait_until
from rig.report import Json, comparison, in_turns, table

sys.path.append(str(arguments.ROOT / "test/e2e"))
from flood import Flood, founding_owners  # noqa: E402

SIDES = {"same": ("connected", 1), "other": ("connected", 2), "backlog": ("away", 2)}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--devices", type=arguments.count, default=1000, help="that publish")
    parser.add_argument("--messages", type=arguments.count, default=400_000, help="of each turn")
    parser.add_argument("--rounds", type=arguments.count, default=3, help="of three turns each")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def take_turn(hub: Hub, options: argparse.Namespace, number: int, side: str) -> Json:
    def clocks() -> tuple[float, float, float]:
        return cpu_s_at_rest(hub.pid), time.process_time(), time.monotonic()
    with Flood(f"{side[0]}{number}", [hub.address], founding_owners(2), lambda: require_no_eviction([hub])) as flood:
        ledger = flood.add_app(flood.add_fleet(1, options.devices, options.messages, qos=1), *SIDES[side])
        flood.connect()
        hub_s, own_s, began = clocks()
        flood.publish()
        if side == "backlog":
            wait_until("the inbox has all", lambda: not hub.metrics()["causeway_between_sets_items"], 120, 0.1)
            hub_s, own_s, began = clocks()
        flood.collect()
        found = {"messages": ledger.count, "per_s": ledger.count / (ledger.last_at - began),
                 "clients_cpu_us": (time.process_time() - own_s) * 1e6 / ledger.count,
                 "cpu_us": (cpu_s_at_rest(hub.pid) - hub_s) * 1e6 / ledger.count}
    print(f"round {number}, {side}: {found['per_s']:,.0f} messages a second; each took {found['cpu_us']:.1f} µs of the "
          f"hub and {found['clients_cpu_us']:.1f} µs of the clients", flush=True)
    return found


def run(options: argparse.Namespace, folder: Path) -> None:
    results = machine.surroundings(folder)
    machine.show(results)
    with Hub(options.program, folder / "hub", config={"cluster": {"sets": 2}}) as hub:
        turns = in_turns(list(SIDES), options.rounds, lambda number, side: take_turn(hub, options, number, side))
    rounds = [dict(zip(SIDES, one)) for one in turns]
    print(table(["messages a second", "A", "B", "A / B"],
                [[f"`{a}` against `{b}`", *comparison([(one[a]["per_s"], one[b]["per_s"]) for one in rounds], ",.0f")]
                 for a, b in (("other", "same"), ("backlog", "other"))]), end="")
    arguments.write_json(options, results | {"rounds": rounds})
