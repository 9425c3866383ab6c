"""Measures the memory of a hub with many idle shadows.

  scripts/bench shadows --shadows 1000000

Registered devices connect, write their named shadows at QoS 1, and leave. Before that, they send the same messages as
plain publishes, so that what logins and messages take is in the first figure already. Memory is read then, with half of
the shadows and with all, and after a restart without and with them. The run fails unless the hub counts every shadow.
"""
import argparse
import contextlib
import random
import socket
import struct
import time
from pathlib import Path

from benchmarks import arguments, machine, meters
from benchmarks.rule_keys import BOUNDED
from rig.hub import Hub
from rig.mqtt import connect_packet, packet, text
from rig.process import cpu_s_at_rest, require
from rig.report import Json, table

NAMES_MAX = 16
WAVE = 250  # devices that are connected at once
SAMPLE = 200  # shadows that are read back
MOMENTS = {"none": "no shadows", "half": "half of the shadows", "all": "all shadows",
           "restarted_none": "no shadows, after a restart", "restarted_all": "all shadows, after a restart"}
COLUMNS = {"resident": "resident", "store": "cache and write buffers", "heap_rest": "rest of the heap in use",
           "heap_free": "free in the heap", "disk": "store on the disk"}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--shadows", type=arguments.count, default=1_000_000, help="in one set")
    parser.add_argument("--names", type=int, choices=range(1, NAMES_MAX + 1), metavar="N", default=NAMES_MAX,
                        help="shadows of each device")
    parser.add_argument("--settle", type=float, default=3, help="seconds; the store flushes every second here")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def packets_of(number: int, topics: list[str]) -> bytes:
    """A device's CONNECT of MQTT 3.1.1, and a PUBLISH to each topic below its key."""
    key, payload = meters.key(number), meters.PAYLOAD.encode()
    login = connect_packet(key, key, meters.password(number), 4, keep_alive_s=0)
    bodies = [text(f"{key}/{topic}") + struct.pack(">H", packet_id) + payload
              for packet_id, topic in enumerate(topics, 1)]
    return login + b"".join(packet(0x32, body) for body in bodies)


def visit(hub: Hub, devices: range, topics: list[str]) -> None:
    wanted = b"\x20\2\0\0" + b"".join(b"\x40\2" + struct.pack(">H", 1 + at) for at in range(len(topics)))
    for first in range(0, len(devices), WAVE):
        with contextlib.ExitStack() as stack:
            wave = {number: stack.enter_context(socket.create_connection(hub.address, 120))
                    for number in devices[first:first + WAVE]}
            for number, device in wave.items():
                # A reset at the end leaves no port waiting.
                device.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                device.sendall(packets_of(number, topics))
            for number, device in wave.items():
                with device.makefile("rb") as answers:
                    got = answers.read(len(wanted))
                require(got == wanted, f"{meters.key(number)} was answered with '{got.hex()}'")


def memory(hub: Hub, settle_s: float, shadows: int) -> Json:
    time.sleep(settle_s)
    cpu_s_at_rest(hub.pid)
    told = hub.read("/v1/memory")
    counted = hub.metrics()["causeway_shadows"]
    require(counted == shadows, f"the hub has {counted:.0f} shadows, and not {shadows}")
    store, disk = sum(part["bytes"] for part in told["parts"] if part["part"] in BOUNDED), 0
    for file in (hub.data / "store").glob("*"):
        with contextlib.suppress(FileNotFoundError):  # A compaction has ended.
            disk += file.stat().st_size
    heap_rest = told["heap_used_bytes"] and told["heap_used_bytes"] - store  # A sanitizer's heap is not told.
    figures = {"shadows": shadows, "resident": told["resident_bytes"], "store": store,
               "heap_rest": heap_rest, "heap_free": told["heap_free_bytes"], "disk": disk}
    print(figures, flush=True)
    return figures | {"parts": told["parts"]}


def measure(options: argparse.Namespace, folder: Path) -> Json:
    def restart(shadows: int) -> Json:
        require(hub.stop()[0] == 0, "the hub did not stop in order")
        return memory(hub.start(), options.settle, shadows)
    names, devices = [f"s{name}" for name in range(options.names)], range(options.shadows // options.names)
    config = {"listeners": [meters.LISTENER], "store": {"flush_interval_s": 1}, "log_level": "warn"}
    with Hub(options.program, folder, config=config) as hub:
        meters.register(hub, len(devices))
        moments = {"restarted_none": restart(0)}
        visit(hub, devices, [f"up/{name}" for name in names])
        moments["none"] = memory(hub, options.settle, 0)
        for moment, some, written in (("half", devices[::2], devices[::2]), ("all", devices[1::2], devices)):
            visit(hub, some, [f"$shadow/name/{name}/update" for name in names])
            moments[moment] = memory(hub, options.settle, len(written) * len(names))
        moments["restarted_all"] = restart(options.shadows)
        chance = random.Random(1)
        for _ in range(SAMPLE):
            meters.require_shadow(hub, chance.choice(devices), 1, f"?name={chance.choice(names)}")
    return moments


def run(options: argparse.Namespace, folder: Path) -> None:
    def each(label: str, before: str, after: str) -> list[str]:
        more = moments[after]["shadows"] - moments[before]["shadows"]
        return [label, *(f"{(moments[after][key] - moments[before][key]) / more:.1f}" for key in COLUMNS)]
    if options.shadows % (2 * options.names):
        raise arguments.WrongUsage("--shadows must be a multiple of twice --names")
    facts = machine.surroundings(folder) | {"shadows": options.shadows, "devices": options.shadows // options.names}
    machine.show(facts)
    moments = measure(options, folder / "hub")
    arguments.write_json(options, {"surroundings": facts, "moments": moments})
    rows = [[f"MiB with {label}", *(f"{moments[moment][key] / 2**20:.1f}" for key in COLUMNS)]
            for moment, label in MOMENTS.items()]
    rows += [each("bytes a shadow", "none", "all"), each("the same, of the second half", "half", "all"),
             each("bytes a shadow, after a restart", "restarted_none", "restarted_all")]
    print("\n" + table(["figure", *COLUMNS.values()], rows), end="")
