"""Measures a subscription with an inner + among many retained messages, on one node with one set.

  scripts/bench retained --against /usr/bin/causeway
  scripts/bench retained --messages 5000 --rounds 1

Device N has a retained message of 64 bytes on site/S/dN/state, where S is N modulo 100. Clients that are already
connected subscribe to site/+/d7/state one after the other. The run fails unless each gets just the message of d7.
"""
import argparse
import contextlib
import time
from pathlib import Path

from benchmarks import arguments, two_builds
from benchmarks.bare_client import BareClient
from released.report import shown
from rig.hub import Hub
from rig.process import cpu_s_at_rest, require
from rig.report import Json

SITES = 100
DEVICE = 7
LOGGED = "causeway_wal_written_bytes_total"
FIGURES = {"wait_ms": ("ms from SUBSCRIBE to the message", ",.2f"), "cpu_ms": ("CPU ms a subscription", ",.2f"),
           "log_bytes": ("bytes to the log a subscription", ",.0f")}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    two_builds.add_arguments(parser)
    parser.add_argument("--messages", type=arguments.count, default=100_000, help=f"retained; more than {DEVICE}")
    parser.add_argument("--subscriptions", type=arguments.count, default=100, help="whose mean is a round's figure")
    parser.add_argument("--settle", type=float, default=25, help="seconds before them; the store flushes every 20")


def state_of(device: int) -> bytes:
    return b"%064d" % device


def measure(hub: Hub, options: argparse.Namespace) -> Json:
    count = options.subscriptions
    with BareClient(hub) as fleet:
        fleet.log_in()
        fleet.publish_all([(f"site/{number % SITES}/d{number}/state", state_of(number))
                           for number in range(options.messages)], retain=True)
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(BareClient(hub)) for _ in range(count)]
        for client in clients:
            client.log_in()
        time.sleep(options.settle)
        logged, used_s, began = hub.metrics()[LOGGED], cpu_s_at_rest(hub.pid), time.monotonic()
        for client in clients:
            client.subscribe(f"site/+/d{DEVICE}/state", 1)
            require(client.next_payload(60) == shown(state_of(DEVICE)), f"the message of d{DEVICE} has not come")
        found = {"wait_ms": 1000 * (time.monotonic() - began) / count,
                 "cpu_ms": 1000 * (cpu_s_at_rest(hub.pid) - used_s) / count,
                 "log_bytes": (hub.metrics()[LOGGED] - logged) / count}
        require(all(len(client.poll().messages) == 1 for client in clients), "a subscriber got more than one message")
    return found


def run(options: argparse.Namespace, folder: Path) -> None:
    if options.messages <= DEVICE:
        raise arguments.WrongUsage(f"--messages must be more than {DEVICE}")
    two_builds.compare(options, folder, measure, FIGURES)
