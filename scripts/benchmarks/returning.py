"""The hub's processor time for one returning device, from the accept to the DISCONNECT, for one build or two in turns.

  build/python/bin/python3 scripts/bench returning --program build/release/causeway --against /usr/bin/causeway

Each device connects to its persistent session, subscribes and leaves, and 64 do so at once. The --loads are:

  tcp       without TLS
  device    without TLS, as a registered device with a password, until its last seen and its history are stored
  tls       TLS 1.3, and only the hub shows a certificate
  tls12     the same with TLS 1.2
  mutual    TLS 1.3, and each device shows a certificate of its own
  mutual12  the same with TLS 1.2
  resumed   each device resumes its last session with that certificate
  revoked   as `mutual`, beside a list that revokes --revoked other certificates
  chain     as `mutual`, and the devices also send the intermediate CA that signed them

All keys are on P-256, the key exchange is X25519, and every TLS connection gets a ticket. It needs a C compiler,
OpenSSL's headers and Python's package cryptography.
"""
import argparse
import contextlib
import importlib.util
import json
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

from benchmarks import arguments, commits, machine, two_builds
from rig.hub import Hub
from rig.process import cpu_s_at_rest, output_of, require
from rig.report import Json, comparison, in_turns, table

LISTENERS = ("tcp", "tls", "mutual", "revoked", "device")
REPORT_S = 1.5  # A gateway reports its devices a second after they were seen, and 256 of them every 0.1 s.


class Wave(NamedTuple):
    """returning_load.c explains all but the listener."""
    listener: str
    version: int = 13
    files: str = "root"
    resume: int = 0


LOADS = {"tcp": Wave("tcp", 0, "none"), "tls": Wave("tls", 13, "none"), "tls12": Wave("tls", 12, "none"),
         "mutual": Wave("mutual"), "mutual12": Wave("mutual", 12), "resumed": Wave("mutual", resume=1),
         "revoked": Wave("revoked"), "chain": Wave("mutual", files="intermediate"),
         "device": Wave("device", 0, "registered")}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    two_builds.add_arguments(parser)
    parser.add_argument("--loads", type=arguments.some_of(*LOADS), default=",".join(LOADS), help="with commas")
    parser.add_argument("--devices", type=arguments.count, default=1_000, help="in each measurement")
    parser.add_argument("--revoked", type=arguments.count, default=100_000, help="entries of the list")


def make_certificates(options: argparse.Namespace, folder: Path) -> None:
    require(importlib.util.find_spec("cryptography"),
            "certificates cannot be made: run `scripts/deps test`, and start this with build/python/bin/python3")
    from benchmarks import device_certificates as made  # Other modes must run without that package.
    root = made.issue("root", None, is_ca=True)
    intermediate = made.issue("intermediate", root, is_ca=True)
    made.write_authority(folder / "ca.crt", root)
    made.write_list(folder / "others.crl", root, options.revoked if "revoked" in options.loads else 0)
    made.issue("localhost", root).write(folder / "server.pem")
    for number in range(options.devices):
        made.issue(f"d{number}", root).write(folder / f"root-{number}.pem")
        made.issue(f"d{number}", intermediate).write(folder / f"intermediate-{number}.pem", intermediate)


def listeners(folder: Path) -> list[Json]:
    """In the order of LISTENERS."""
    tcp = {"bind": "127.0.0.1:0", "anonymous": True}
    tls = tcp | {"type": "tls", "certificate": str(folder / "server.pem"), "private_key": str(folder / "server.pem")}
    mutual = tls | {"verify": "required", "client_ca": str(folder / "ca.crt")}
    return [tcp, tls, mutual, mutual | {"crl": str(folder / "others.crl")},
            {"bind": "127.0.0.1:0", "auth": ["password"]}]


def register(hub: Hub, devices: int) -> None:
    """The password is stored with the cheapest hash, which would otherwise hide all other costs."""
    downlink = {"effect": "allow", "action": "subscribe", "topics": ["down/${product}/${device}"]}
    answers = [hub.send("PUT", "/v1/products/bench", {"auth": ["password"], "permissions": [downlink]})]
    answers += [hub.send("PUT", f"/v1/devices/bench/d{number}?cost=none", {"password": "returning"})
                for number in range(devices)]
    require(all(status in (200, 201) for status, _ in answers), f"the devices were not registered: {answers[-1]}")


class Side:
    """One hub and its devices, which keep its tickets."""

    def __init__(self, hub: Hub, load: subprocess.Popen[str], devices: int) -> None:
        self.hub, self.load, self.devices = hub, load, devices
        bound = json.loads((hub.data / "ports.json").read_text())["listeners"]
        self.ports = {name: one["port"] for name, one in zip(LISTENERS, bound)}

    def cost_us(self, name: str) -> float:
        assert self.load.stdin and self.load.stdout
        before = cpu_s_at_rest(self.hub.pid)
        print(self.ports[LOADS[name].listener], *LOADS[name][1:], file=self.load.stdin, flush=True)
        require(self.load.stdout.readline() == "done\n", f"a device of the load {name} has failed")
        if name == "device":
            time.sleep(REPORT_S + self.devices / 2_000)
        return round((cpu_s_at_rest(self.hub.pid) - before) * 1e6 / self.devices, 1)


def run(options: argparse.Namespace, folder: Path) -> None:
    programs = {"A": options.program} | ({"B": commits.program_of(options.against)} if options.against else {})
    facts = machine.surroundings(folder) | programs
    machine.show(facts)
    make_certificates(options, folder)
    generator = folder / "returning_load"
    output_of("cc", "-std=gnu23", "-O2", "-pthread", "-o", generator, Path(__file__).with_name("returning_load.c"),
              "-lssl", "-lcrypto")
    results: dict[str, list[list[float]]] = {name: [] for name in options.loads}
    with contextlib.ExitStack() as stack:
        sides = []
        for letter, program in programs.items():
            hub = stack.enter_context(Hub(program, folder / letter, config={"listeners": listeners(folder)}))
            load = stack.enter_context(subprocess.Popen([generator, str(options.devices), folder], text=True,
                                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE))
            stack.callback(load.kill)
            sides.append(Side(hub, load, options.devices))
            # The sessions and the first tickets are made, and the files read, before anything counts.
            if "device" in options.loads:
                register(hub, options.devices)
            for name in ("tcp", "mutual", *{"chain", "device"}.intersection(options.loads)):
                sides[-1].cost_us(name)

        def turn(number: int, side: Side) -> dict[str, float]:
            costs = {name: side.cost_us(name) for name in options.loads}
            print(f"round {number}, {side.hub.folder.name}: {costs}", flush=True)
            return costs
        for one in in_turns(sides, options.rounds, turn):
            for name, rounds in results.items():
                rounds.append([costs[name] for costs in one])
    arguments.write_json(options, {"surroundings": facts, "cpu_us": results})
    rows = [[name, *comparison(rounds, ",.0f")] for name, rounds in results.items()]
    if {"mutual", "resumed"} <= set(results):
        shares = [[resumed / full for resumed, full in zip(*pair)]
                  for pair in zip(results["resumed"], results["mutual"])]
        rows.append(["resumed / mutual", *comparison(shares, ".3f")])
    head = ["CPU µs a connection, median (least to most)", *programs, *(["A / B"] if options.against else [])]
    print("\n" + table(head, rows), end="")
