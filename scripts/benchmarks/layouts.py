"""Measures how evenly eight sets share the work of a fleet, for twelve common layouts of topics.

  scripts/bench layouts
  scripts/bench layouts --no-spread --layouts thingsboard,sparkplug

  group  a shared subscription takes all messages; it has eight members, one in each set
  rule   a rule copies each message into a queue

--devices publish 200 bytes at QoS 1, each as soon as its last message is acknowledged. A prefix that does not name the
device is spread first. Each set has a lane of its own, so its time is what the kernel has counted for that lane's
threads, which replicate, run the rules and apply. The run fails if a message is missing, or if the median of the
busiest set's share is above 25 %. An even share is 12.5 %.
"""
import argparse
import collections
import itertools
import json
import re
import shutil
import sys
import time
from pathlib import Path

from benchmarks import arguments, machine
from benchmarks.telemetry import PATIENCE_S
from benchmarks.threads import thread_times_us
from rig.hub import Hub
from rig.load import UNTIL_STOPPED_S, Load
from rig.process import output_of, require, wait_until
from rig.report import Json, spread, table

sys.path.append(str(arguments.ROOT / "test/e2e"))
from fleet import set_of  # noqa: E402

SETS = 8
PERCENT_MAX = 25
WARMUP_S = 0.2
LAYOUTS = {"product": "meter/%i/up", "tasmota": "tele/%i/SENSOR", "azure": "devices/%i/messages/events/",
           "aws": "dt/metering/north/%i/power", "tencent": "$thing/up/property/P7K2/%i",
           "aliyun": "/sys/a1Xy/%i/thing/event/property/post", "thingsboard": "v1/devices/me/telemetry",
           "chirpstack": "application/17/device/%i/event/up", "things-stack": "v3/orchard/devices/%i/up",
           "sparkplug": "spBv1.0/plant1/NDATA/%i", "unified": "acme/dallas/press/%i/state",
           "vda5050": "uagv/v2/acme/%i/state"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--layouts", type=arguments.some_of(*LAYOUTS), default=",".join(LAYOUTS), help="some of them")
    parser.add_argument("--no-spread", action="store_true", help="for comparison: no prefix is spread, no share fails")
    parser.add_argument("--devices", type=arguments.count, default=400, help="that publish")
    parser.add_argument("--rounds", type=arguments.count, default=5, help="each with a new hub")
    parser.add_argument("--duration", type=float, default=1, help="seconds measured for each figure")
    arguments.add_generator(parser)
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def filter_of(layout: str) -> str:
    return LAYOUTS[layout].replace("%i", "+")


def member_ids() -> str:
    """The generator's pattern for client ids, such that the first eight are at home in eight sets."""
    return next(pattern for pattern in map("app{}-%i".format, itertools.count())
                if len({set_of(pattern.replace("%i", str(number)), SETS) for number in range(SETS)}) == SETS)


def times_of_sets_us(hub: Hub) -> dict[str, float]:
    times: dict[str, float] = collections.defaultdict(float)
    for thread, used in thread_times_us([hub.pid]).items():
        if lane := re.fullmatch(r"(?:lane|apply)-(\d+)", thread.name):
            times[lane[1]] += used
    require(len(times) == SETS, f"the hub has {len(times)} lanes for its {SETS} sets")
    return times


def measure(hub: Hub, layout: str, reader: str, options: argparse.Namespace) -> Json:
    if reader == "group":
        command, members = "sub", SETS
        clients = {"publishers": options.devices, "publisher_client_id": "d%i", "subscribers": members,
                   "client_id": member_ids(), "filter": f"$share/apps/{filter_of(layout)}", "sub_qos": 1}
    else:
        command, members, clients = "pub", 0, {"connections": options.devices, "client_id": "d%i"}
    with Load(arguments.generator(options), command, hub.address, topic=LAYOUTS[layout], qos=1, payload=200, inflight=1,
              warmup=0, duration=UNTIL_STOPPED_S, drain=PATIENCE_S, **clients) as load:
        load.wait_connected(options.devices + members)
        time.sleep(WARMUP_S)
        before = times_of_sets_us(hub)
        time.sleep(options.duration)
        used = [now - before[lane] for lane, now in times_of_sets_us(hub).items()]
        report = load.finish()
    sent = report["publish"]["sent"]
    got = report["receive"]["received"] if members else hub.read(f"/v1/queues/{layout}")["counts"]["messages"]
    require(report["ok"] and got == sent > 0, f"{layout}: the {reader} has got {got} of {sent} messages: {report}")
    return {"messages": sent, "sets_us": used, "percent": 100 * max(used) / sum(used)}


def activate_rules(hub: Hub, layouts: list[str]) -> None:
    rules = [{"id": layout, "sql": f"SELECT VALUE raw_payload() FROM '{filter_of(layout)}'",
              "actions": [{"queue": {"name": layout}}]} for layout in layouts]
    status, made = hub.send("PUT", "/v1/rules", {"files": [{"name": "copies.json", "text": json.dumps(rules)}]})
    require(status == 200, f"the rules were refused: {status} {made}")
    wait_until("the rules are active", lambda: hub.read("/v1/rules")["nodes"][0]["active"] == made["active"], 60)


def one_round(options: argparse.Namespace, folder: Path) -> Json:
    """The groups come first, and end with their clean sessions. So each message has only one reader."""
    with Hub(options.program, folder, config={"cluster": {"sets": SETS, "lanes": SETS}}) as hub:
        for layout in options.layouts:
            prefix = "/".join(LAYOUTS[layout].split("/")[:2])
            if "%i" not in prefix and not options.no_spread:
                output_of(options.program, "cluster", "spread", prefix, "--yes", "--api", hub.api)
        figures = {"group": {layout: measure(hub, layout, "group", options) for layout in options.layouts}}
        activate_rules(hub, options.layouts)
        figures["rule"] = {layout: measure(hub, layout, "rule", options) for layout in options.layouts}
    shutil.rmtree(folder)
    return figures


def run(options: argparse.Namespace, folder: Path) -> None:
    facts = machine.surroundings(folder)
    machine.show(facts)
    rounds = []
    for number in range(1, options.rounds + 1):
        rounds.append(one_round(options, folder / "hub"))
        for reader, layouts in rounds[-1].items():
            print(f"round {number}, {reader}:", {name: round(one["percent"], 1) for name, one in layouts.items()},
                  flush=True)
        arguments.write_json(options, {"surroundings": facts, "rounds": rounds})
    shares = {layout: [spread(one[reader][layout]["percent"] for one in rounds) for reader in ("rule", "group")]
              for layout in options.layouts}
    print("\nThe busiest set's share in %, as the median (least to most):\n" + table(
        ["layout", "topic", "rule", "group"],
        [[layout, f"`{LAYOUTS[layout].replace('%i', 'ID')}`", *(f"{one:.1f}" for one in both)]
         for layout, both in shares.items()]), end="")
    uneven = [layout for layout, both in shares.items() if max(one.median for one in both) > PERCENT_MAX]
    require(options.no_spread or not uneven, f"one set does more than {PERCENT_MAX} % of the work: {', '.join(uneven)}")
