"""Compares publishes by HTTP and CoAP, and updates of shadows, with publishes by MQTT at QoS 1.

  scripts/bench devices --rounds 5 --duration 3

The four ways take turns, each on a new hub. All have the same registered devices with a password, the same payload, and
one message under way for each device, which is on the disk before it is acknowledged. The run fails unless the hub has
counted exactly what the devices have, and each shadow has as its version the number of its updates.
"""
import argparse
import base64
import json
import shutil
import subprocess
from pathlib import Path
from typing import NamedTuple

from benchmarks import arguments, machine, meters
from rig.hub import Hub
from rig.process import cpu_s_at_rest, output_of, require
from rig.report import Json, in_turns, ratio, spread, table


class Way(NamedTuple):
    label: str
    protocol: str
    topic: str  # below the device's key
    share_min: float  # of the rate of the first way


WAYS = {"mqtt": Way("MQTT publishes at QoS 1", "mqtt", "up/measurement", 1),
        "http": Way("HTTP publishes", "http", "up/measurement", 0.6),
        "coap": Way("confirmable CoAP publishes", "coap", "up/measurement", 0.6),
        "shadow": Way("shadow updates by MQTT at QoS 1", "mqtt", "$shadow/update", 0.5)}
LISTENERS = {"mqtt": meters.LISTENER, "http": meters.LISTENER | {"protocol": "http"},
             "coap": meters.LISTENER | {"protocol": "coap", "type": "udp"}}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--clients", type=arguments.count, default=64, help="with one message under way each")
    parser.add_argument("--rounds", type=arguments.count, default=5, help="in each, every way has a turn")
    parser.add_argument("--duration", type=float, default=3, help="seconds of a turn")
    parser.add_argument("--warmup", type=float, default=0.5, help="seconds before that")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def load(options: argparse.Namespace, generator: Path, hub: Hub, way: Way) -> Json:
    ports = [one["port"] for one in json.loads((hub.data / "ports.json").read_text())["listeners"]]
    logins = [(meters.key(number), meters.password(number)) for number in range(options.clients)]
    lines = [f"{key} {password} {base64.b64encode(f'{key}:{password}'.encode()).decode()} {key}/{way.topic}\n"
             for key, password in logins]
    words = [generator, way.protocol, ports[list(LISTENERS).index(way.protocol)], options.warmup, options.duration]
    done = subprocess.run([*map(str, words), meters.PAYLOAD], input="".join(lines), capture_output=True, text=True)
    require(done.returncode == 0, f"{way.label}: {done.stdout}{done.stderr}")
    return dict(json.loads(done.stdout))


def measure(options: argparse.Namespace, generator: Path, folder: Path, way: Way) -> Json:
    with Hub(options.program, folder, config={"listeners": list(LISTENERS.values()), "log_level": "warn"}) as hub:
        meters.register(hub, options.clients)
        before = cpu_s_at_rest(hub.pid)
        seen = load(options, generator, hub, way)
        used_s, messages = cpu_s_at_rest(hub.pid) - before, sum(seen["answered"])
        updates = messages if way == WAYS["shadow"] else 0
        counted = hub.metrics()
        for name, wanted in {'causeway_publishes_received_total{qos="1"}': messages,
                             'causeway_publishes_total{outcome="ok"}': messages,
                             "causeway_shadows_changes_total": updates}.items():
            require(counted[name] == wanted, f"{way.label}: {name} is {counted[name]:.0f}, and not {wanted}")
        for number, version in enumerate(seen["answered"] if updates else []):
            meters.require_shadow(hub, number, version)
    shutil.rmtree(folder)
    return {"per_s": seen["per_s"], "messages": messages, "cpu_us": round(used_s * 1e6 / messages, 2),
            "generator_cpu_us": round(seen["cpu_s"] * 1e6 / messages, 2)}


def run(options: argparse.Namespace, folder: Path) -> None:
    def turn(number: int, name: str) -> Json:
        figures = measure(options, generator, folder / "hub", WAYS[name])
        print(f"round {number}, {name}: {figures}", flush=True)
        return figures

    def row(name: str, way: Way) -> list[str]:
        rate, hub_us, load_us = (spread(one[name][key] for one in rounds)
                                 for key in ("per_s", "cpu_us", "generator_cpu_us"))
        share = ratio([(one[name]["per_s"], one["mqtt"]["per_s"]) for one in rounds])
        judged = ["", ""] if name == "mqtt" or not share else [
            f"{share:.3f}", f"{way.share_min}: {'met' if share.median >= way.share_min else 'MISSED'}"]
        return [way.label, f"{rate:,.0f}", *judged, f"{hub_us.median:.1f}", f"{load_us.median:.1f}"]
    if options.duration <= 0:
        raise arguments.WrongUsage("--duration must be above 0")
    generator = folder / "device_load"
    output_of("cc", "-std=gnu23", "-O2", "-o", generator, Path(__file__).with_name("device_load.c"))
    facts = machine.surroundings(folder) | {"clients": options.clients, "payload_bytes": len(meters.PAYLOAD)}
    machine.show(facts)
    rounds = [dict(zip(WAYS, one)) for one in in_turns(list(WAYS), options.rounds, turn)]
    arguments.write_json(options, {"surroundings": facts, "rounds": rounds})
    print("\n" + table(["way", "acknowledged a second", "share of MQTT's rate", "aim", "µs of the hub",
                        "µs of the load"], [row(*one) for one in WAYS.items()]), end="")
