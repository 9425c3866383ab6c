"""Measures what a burst of broadcasts to offline sessions costs other clients and the disk, on one node with one set.

  scripts/bench broadcast --against /usr/bin/causeway
  scripts/bench broadcast --sessions 2000 --rounds 1

All sessions are persistent and have the same filter. One app sends them --broadcasts of 200 bytes at once, at QoS 1.
From then until --settle after the last PUBACK, one client publishes 100 times a second, and another logs in again and
again. The run fails unless each session of a sample then gets all broadcasts in order.
"""
import argparse
import random
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benchmarks import arguments, two_builds
from benchmarks.bare_client import ANSWER_LIMIT_S, BareClient
from benchmarks.clients import leave_offline
from released.report import shown
from rig.hub import Hub
from rig.load import UNTIL_STOPPED_S, Load
from rig.process import bytes_in, cpu_s, require
from rig.report import Json

TOPIC = "all/down"
LOGIN_PAUSE_S = 0.02
FIGURES = {"puback_max_ms": ("longest ms to another client's PUBACK", ",.1f"),
           "login_max_ms": ("longest ms to the answer to a login", ",.1f"),
           "logins_refused": ("logins refused", ",.0f"), "stored_bytes": ("bytes that the store grew by", ",.0f"),
           "cpu_s": ("CPU seconds, with the other clients'", ",.2f")}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    two_builds.add_arguments(parser)
    parser.add_argument("--sessions", type=arguments.count, default=100_000, help="that are offline")
    parser.add_argument("--broadcasts", type=arguments.count, default=100, help="that are sent")
    parser.add_argument("--sample", type=arguments.count, default=100, help="sessions that return at the end")
    parser.add_argument("--settle", type=float, default=25,
                        help="seconds before and after the broadcasts; the store flushes every 20")
    arguments.add_generator(parser)


def try_login(hub: Hub) -> tuple[float, bool]:
    """Returns the seconds that the answer took, and whether the login was refused."""
    began = time.monotonic()
    try:
        with BareClient(hub) as client:
            is_refused = client.connect("", None, "") != 0
    except ConnectionError:
        is_refused = True
    return time.monotonic() - began, is_refused


def broadcast(hub: Hub, payloads: list[bytes], settle_s: float) -> None:
    with BareClient(hub) as app:
        app.log_in()
        app.publish_all([(TOPIC, payload) for payload in payloads])
    time.sleep(settle_s)


def require_delivery(hub: Hub, name: str, payloads: list[bytes]) -> None:
    with BareClient(hub) as device:
        device.log_in(name)
        for number, payload in enumerate(payloads, 1):
            got = device.next_payload(30)
            require(got == shown(payload), f"{name} got {'another' if got else 'no'} message for broadcast {number}")
            device.acknowledge()


def measure(hub: Hub, options: argparse.Namespace) -> Json:
    generator, payloads = arguments.generator(options), [random.randbytes(200) for _ in range(options.broadcasts)]
    leave_offline(hub, generator, range(options.sessions), TOPIC)
    time.sleep(options.settle)
    stored, used_s = bytes_in(hub.data / "store"), cpu_s(hub.pid)
    with Load(generator, "pub", hub.address, rate=100, inflight=1000, warmup=0, duration=UNTIL_STOPPED_S,
              keep_alive=0, drain=ANSWER_LIMIT_S) as other, ThreadPoolExecutor() as pool:
        other.wait_connected(1)
        sending = pool.submit(broadcast, hub, payloads, options.settle)
        logins = [try_login(hub)]
        while not sending.done():
            time.sleep(LOGIN_PAUSE_S)
            logins.append(try_login(hub))
        sending.result()
        report = other.finish()
    require(not report["connect"]["broken"] and not report["publish"]["refused"],
            f"the other publisher was closed or refused: {report}")
    found = {"puback_max_ms": report["publish"]["ack_us"]["max"] / 1000,
             "login_max_ms": 1000 * max(seconds for seconds, _ in logins),
             "logins": len(logins), "logins_refused": sum(is_refused for _, is_refused in logins),
             "stored_bytes": bytes_in(hub.data / "store") - stored, "cpu_s": cpu_s(hub.pid) - used_s}
    for number in random.sample(range(options.sessions), min(options.sample, options.sessions)):
        require_delivery(hub, f"dev/{number}", payloads)
    return found


def run(options: argparse.Namespace, folder: Path) -> None:
    two_builds.compare(options, folder, measure, FIGURES)
