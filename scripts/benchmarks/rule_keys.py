"""Measures what the keys of a rule with memory cost: resident memory, and the time of a restart.

  scripts/bench keys --keys 1000000

A hub with one set gets one message on each of --keys topics, and held_for() begins a timer for each. A hub without the
rule gets the same messages. Memory is read after --settle, and again after an orderly restart. Then each topic gets a
second message and the hub is killed, so that it replays its log. Keys lie in the store. What that holds in memory is
mostly its block cache and write buffers, which the configuration bounds however many keys there are.
"""
import argparse
import socket
import struct
import time
from pathlib import Path

from benchmarks import arguments, machine
from rig.hub import Hub
from rig.mqtt import connect_packet
from rig.process import bytes_in, cpu_s_at_rest, require, wait_until
from rig.report import Json, in_turns, spread, table

RULE = {"id": "open", "sql": "SELECT topic FROM 'door/+/up' WHERE held_for(payload.open, '1d')",
        "actions": [{"queue": {"name": "out"}}], "state": {"max_keys": 1_000_000_000, "max_bytes": 1 << 40}}
BATCH = 500
MOMENTS = {"settled": "settled", "restarted": "after a restart"}
BOUNDED = ("store: unflushed writes", "store: block cache")
TIMES = {"fill_s": "seconds for the messages", "start_s": "seconds to serve after a stop",
         "replay_s": "seconds to serve after kill -9"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--keys", type=arguments.count, default=1_000_000, help="in one set")
    parser.add_argument("--rounds", type=arguments.count, default=1, help="of one hub with the rule and one without")
    parser.add_argument("--settle", type=float, default=25, help="seconds; the store flushes every 20")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def publish_to_each(hub: Hub, keys: int) -> float:
    """Returns the seconds that it took. The generator has one topic for each connection, so it cannot do this."""
    began = time.monotonic()
    with socket.create_connection(hub.address, 120) as device, device.makefile("rb") as answers:
        device.sendall(connect_packet("k", version=4, keep_alive_s=0))
        require(answers.read(4) == b"\x20\2\0\0", "the publisher is refused")
        for first in range(0, keys, BATCH):
            topics = [b"door/%07d/up" % number for number in range(first, min(first + BATCH, keys))]
            bodies = [struct.pack(">H", len(topic)) + topic + struct.pack(">H", packet_id) + b'{"open":true}'
                      for packet_id, topic in enumerate(topics, 1)]
            device.sendall(b"".join(bytes([0x32, len(body)]) + body for body in bodies))
            require(len(answers.read(4 * len(topics))) == 4 * len(topics), "the hub has closed the connection")
    return time.monotonic() - began


def memory(hub: Hub) -> Json:
    cpu_s_at_rest(hub.pid)
    told = hub.read("/v1/memory")
    return {"resident": told["resident_bytes"], "heap_free": told["heap_free_bytes"],
            "store": sum(part["bytes"] for part in told["parts"] if part["part"] in BOUNDED)}


def measure(options: argparse.Namespace, folder: Path, with_rule: bool) -> Json:
    def start() -> float:
        began = time.monotonic()
        hub.start()
        seconds = time.monotonic() - began
        if with_rule:
            kept = wait_until("the state", lambda: (told := hub.read("/v1/rules/state"))["missing_sets"] == [] and told)
            require(kept["rules"][0]["keys"] == options.keys, f"not all keys are there: {kept}")
        return seconds
    with Hub(options.program, folder, [RULE] if with_rule else [], {"log_level": "warn"}) as hub:
        figures: Json = {"fill_s": publish_to_each(hub, options.keys)}
        time.sleep(options.settle)
        figures["settled"] = memory(hub)
        hub.stop()
        figures["disk"] = bytes_in(hub.data / "store")
        figures["start_s"] = start()
        figures["restarted"] = memory(hub)
        publish_to_each(hub, options.keys)
        hub.kill()
        figures["replay_s"] = start()
    return figures


def run(options: argparse.Namespace, folder: Path) -> None:
    def turn(number: int, with_rule: bool) -> Json:
        figures = measure(options, folder / f"{number}-{with_rule}", with_rule)
        print(f"round {number}, {'with' if with_rule else 'without'} the rule: {figures}", flush=True)
        return figures

    def row(label: str, pairs: list[list[float]], in_bytes: bool = True) -> list[str]:
        more = spread(a - b for a, b in pairs).median
        cells = [*(spread(side).median for side in zip(*pairs)), more]
        return [label, *(f"{cell / (2**20 if in_bytes else 1):,.2f}" for cell in cells),
                f"{more / options.keys:,.0f}" if in_bytes else ""]
    facts = machine.surroundings(folder) | {"keys": options.keys}
    machine.show(facts)
    rounds = in_turns((True, False), options.rounds, turn)
    arguments.write_json(options, {"surroundings": facts, "rounds": rounds})
    rows = [row(label, [[side[moment][part] for side in one] for one in rounds]) for moment, when in MOMENTS.items()
            for part, label in (("resident", f"resident MiB, {when}"), ("store", "of that, cache and write buffers"))]
    rows.append(row("MiB of the store on disk", [[side["disk"] for side in one] for one in rounds]))
    rows += [row(label, [[side[key] for side in one] for one in rounds], False) for key, label in TIMES.items()]
    print("\n" + table(["median", "with the rule", "without", "more", "bytes a key"], rows), end="")
