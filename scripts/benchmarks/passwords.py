"""Measures password logins of a fleet on one node: generated ones on a cold node, and chosen ones that return.

  scripts/bench passwords --devices 10000

First the hub generates passwords and is restarted, and all devices log in at once. Then devices with chosen passwords
are imported and log in, which costs a slow hash each. Their connections are cut while a guesser is at work, and all
return at once. The guesser has their address, their user names and their client ids. A device that is refused tries
again at once, and each figure ends with the last CONNACK. The cost of the hashes only decides how long the
preparation takes, since a device that returns needs none and a guess pays the full cost either way.
"""
import argparse
import contextlib
import json
import multiprocessing
import random
import select
import socket
import struct
import time
from pathlib import Path
from typing import Iterator, NamedTuple, Sequence

from benchmarks import arguments, machine
from rig.hub import Hub
from rig.mqtt import connect_packet
from rig.process import cpu_s, cpu_s_at_rest, output_of, require, wait_until
from rig.report import Json

HASHES = "causeway_password_hashes_total"
RESET_AT_CLOSE = struct.pack("ii", 1, 0)
SILENCE_MAX_S = 60
REFUSALS_MAX = 100  # for each device


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--devices", type=arguments.count, default=10_000, help="of each kind")
    parser.add_argument("--cost", choices=("full", "light"), default="light", help="of the chosen passwords' hashes")
    parser.add_argument("--guesses", type=arguments.count, default=200, help="that the guesser has under way")
    parser.add_argument("--lead", type=arguments.count, default=10, help="seconds of guessing before the return")
    arguments.add_work_dir(parser, default=None)
    arguments.add_output(parser)


def login_of(device: str, password: str) -> bytes:
    return connect_packet(device, device, password, 4, keep_alive_s=0)


class Logins:
    """Connections that wait for their CONNACK."""

    def __init__(self, port: int) -> None:
        self.address = ("127.0.0.1", port)
        self.poll = select.epoll()
        self.waiting: dict[int, tuple[socket.socket, bytes]] = {}

    def begin(self, packet: bytes) -> None:
        wire = socket.socket(socket.AF_INET, socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        wire.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, RESET_AT_CLOSE)
        wire.connect_ex(self.address)
        self.waiting[wire.fileno()] = wire, packet
        try:
            wire.send(packet)
            self.poll.register(wire, select.EPOLLIN | select.EPOLLONESHOT)
        except BlockingIOError:  # the hub's backlog is full
            self.poll.register(wire, select.EPOLLOUT | select.EPOLLONESHOT)

    def answers(self) -> Iterator[tuple[socket.socket, bytes, bool]]:
        """The connection, its CONNECT, and whether that was accepted."""
        events = self.poll.poll(SILENCE_MAX_S)
        require(events, f"the hub has answered no login for {SILENCE_MAX_S} s")
        for number, event in events:
            wire, packet = self.waiting[number]
            if event == select.EPOLLOUT:
                wire.send(packet)
                self.poll.modify(wire, select.EPOLLIN | select.EPOLLONESHOT)
                continue
            del self.waiting[number]
            try:
                accepted = wire.recv(4) == b"\x20\2\0\0"
            except OSError:
                accepted = False
            yield wire, packet, accepted


class Storm(NamedTuple):
    seconds: float
    refusals: int
    hub_cpu_s: float


def storm(hub: Hub, packets: Sequence[bytes], at_once: int) -> Storm:
    """All log in, and when the last is online, all connections are cut."""
    logins, left, online, refusals = Logins(hub.tcp), list(packets), [], 0
    began, cpu_before = time.monotonic(), cpu_s(hub.pid)
    while left or logins.waiting:
        while left and len(logins.waiting) < at_once:
            logins.begin(left.pop())
        for wire, packet, accepted in logins.answers():
            if accepted:
                online.append(wire)
            else:
                wire.close()
                left.append(packet)
                refusals += 1
        require(refusals < REFUSALS_MAX * len(packets), f"{len(packets) - len(online)} devices do not get in")
    result = Storm(time.monotonic() - began, refusals, cpu_s(hub.pid) - cpu_before)
    for wire in online:
        wire.close()
    return result


def guess(port: int, devices: Sequence[str], at_once: int) -> None:
    logins, chance = Logins(port), random.Random(1)
    while True:
        while len(logins.waiting) < at_once:
            logins.begin(login_of(chance.choice(devices), f"guess {chance.random()}"))
        for wire, _, _ in logins.answers():
            wire.close()


@contextlib.contextmanager
def guesser(hub: Hub, devices: Sequence[str], at_once: int) -> Iterator[None]:
    process = multiprocessing.Process(target=guess, args=(hub.tcp, devices, at_once))
    process.start()
    try:
        yield
        require(process.is_alive(), "the guesser has ended early")
    finally:
        process.kill()
        process.join()


def imported(hub: Hub, devices: Sequence[Json], *words: str) -> list[Json]:
    """What the command has printed; its summary is the last."""
    path = hub.folder / "devices.jsonl"
    path.write_text("".join(json.dumps({"product": "meter"} | device) + "\n" for device in devices))
    said = output_of(hub.program, "device", "import", path, "--api", hub.api, "--json", *words)
    return [json.loads(line) for line in said.splitlines()]


def cold_node(hub: Hub, count: int) -> Json:
    told = imported(hub, [{"name": f"g{number}"} for number in range(count)], "--generate-password")[:-1]
    require(len(told) == count and hub.stop()[0] == 0, "the passwords were not all generated and stored")
    hub.start()
    cpu_s_at_rest(hub.pid)
    seen = storm(hub, [login_of(one["key"], one["password"]) for one in told], count)
    return {"generated_logins_per_s": round(count / seen.seconds), "generated_refusals": seen.refusals,
            "generated_hub_cpu_us_each": round(seen.hub_cpu_s / count * 1e6),
            "generated_slow_hashes": round(hub.metrics()[HASHES])}


def returning_fleet(hub: Hub, options: argparse.Namespace) -> Json:
    chosen = {f"c{number}": f"horse {number}" for number in range(options.devices)}
    summary = imported(hub, [{"name": name, "password": one} for name, one in chosen.items()], "--cost", options.cost)
    packets = [login_of(f"meter/{name}", password) for name, password in chosen.items()]
    first = storm(hub, packets, 64)
    with guesser(hub, [f"meter/{name}" for name in chosen], options.guesses):
        time.sleep(options.lead)
        before = hub.metrics()
        back = storm(hub, packets, options.devices)
        after = hub.metrics()
    recognized = "causeway_passwords_recognized_total"
    return {"passwords_imported_per_s": round(options.devices / summary[-1]["seconds"]),
            "first_logins_s": round(first.seconds, 2), "return_s": round(back.seconds, 2),
            "return_refusals": back.refusals, "return_recognized": round(after[recognized] - before[recognized]),
            "guesses_hashed_meanwhile": round(after[HASHES] - before[HASHES])}


def run(options: argparse.Namespace, folder: Path) -> None:
    config: Json = {"listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}],
                    "store": {"disk_reserve_bytes": 1 << 20}}
    with Hub(options.program, folder / "hub", config=config) as hub:
        status, answer = hub.send("PUT", "/v1/products/meter", {"auth": ["password"]})
        require(status == 201, f"the product was refused: {status} {answer}")
        wait_until("the product is known", lambda: hub.get("/v1/products/meter")[0] == 200)
        figures = machine.surroundings(folder) | {"devices": options.devices}
        figures |= cold_node(hub, options.devices)
        figures |= returning_fleet(hub, options)
    print(json.dumps(figures, indent=2))
    arguments.write_json(options, figures)
