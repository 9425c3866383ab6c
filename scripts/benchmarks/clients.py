"""Measures the list of clients on one node with many sessions, and what looking at it costs publishers.

  scripts/bench clients --sessions 300000 --sets 16

All sessions are persistent and have one subscription. Messages wait for a tenth, and a hundredth has dropped some.
Pages of 100 rows are fetched while publishers run as fast as they can. Then the publish rate is measured in
alternating turns with and without a view, which fetches a page of each kind in turn.
"""
import argparse
import base64
import contextlib
import hmac
import itertools
import json
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benchmarks import arguments, machine
from rig import report
from rig.cluster import Cluster, own_hosts
from rig.hub import Hub
from rig.load import MANY_SOURCES, UNTIL_STOPPED_S, Load, run_load
from rig.mqtt import connect_packet
from rig.process import cpu_s_at_rest, require, resident_bytes, wait_until
from rig.report import Json

WAVE = 10_000
DEVICES = 200
INBOX_MAX = 2
PUBLISHERS: Json = {"connections": 64, "qos": 1, "payload": 64, "topic": "bench/%i/up"}
FILTERS = ["", "prefix=dev/1", "backlog=true", "dropped=true", "connected=true", "node=n1", "product=meter"]


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--sessions", type=arguments.count, default=300_000, help="that last; at least 100")
    parser.add_argument("--online", type=arguments.count, default=10_000, help="of them, but at most half")
    parser.add_argument("--sets", type=arguments.count, default=16, help="of the hub")
    parser.add_argument("--pages", type=arguments.count, default=200, help="for each filter")
    parser.add_argument("--rounds", type=arguments.count, default=8, help="of one turn with a view and one without")
    parser.add_argument("--duration", type=arguments.count, default=2, help="seconds of a turn")
    parser.add_argument("--refreshes", type=arguments.count, default=2, help="of the view in a second")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def hub_with_sets(options: argparse.Namespace, folder: Path) -> Hub:
    """Only a cluster has several sets, so this is a cluster of one."""
    node = Cluster.make(folder / "cluster", 1, options.sets, options.program, hosts=own_hosts()).nodes[0]
    cluster = json.loads((node.folder / "config.json").read_text())["cluster"]
    hub = Hub(options.program, folder / "hub", config={"cluster": cluster, "limits": {"inbox_messages_max": INBOX_MAX}})
    hub.config["node"]["id"] = "n1"
    hub.config["listeners"].append({"type": "tcp", "bind": "127.0.0.1:0", "auth": ["hmac"]})
    return hub


def subscribers(hub: Hub, generator: str, first: int, count: int, topic: str) -> Load:
    return Load(generator, "sub", hub.address, subscribers=count, first=first, client_id="dev/%i", filter=topic,
                sub_qos=1, persistent=True, keep_alive=1200, source_address=MANY_SOURCES, duration=UNTIL_STOPPED_S)


def leave_offline(hub: Hub, generator: str, numbers: range, topic: str) -> None:
    """Makes a persistent session dev/N for each number. Nobody else may be connected."""
    for first in numbers[::WAVE]:
        count = min(WAVE, numbers.stop - first)
        with subscribers(hub, generator, first, count, topic) as load:
            load.wait_connected(count)
        wait_until("the wave has left", lambda: hub.read("/v1/memory")["online"] == 0, 60, 0.05)


def leave_sessions(hub: Hub, sessions: int, online: int) -> None:
    bounds = (online, sessions - sessions // 10, sessions - sessions // 100, sessions)
    for topic, (begin, end) in zip(("dev/%i/down", "all/some", "all/many"), itertools.pairwise(bounds)):
        leave_offline(hub, hub.program, range(begin, end), topic)
    cpu_s_at_rest(hub.pid)
    for topic in ["all/some"] + ["all/many"] * (INBOX_MAX + 1):
        status, answer = hub.post("/v1/publish", {"topic": topic, "payload": "x"})
        require(status == 200, f"a publish to {topic}: {status} {answer}")


def connect_devices(hub: Hub, count: int, stack: contextlib.ExitStack) -> None:
    """Only devices of the registry have a product, and the generator cannot log in as many of them."""
    key = b"the secret of all"
    hub.send("PUT", "/v1/products/meter", {"auth": ["hmac"]})
    wait_until("the product", lambda: hub.get("/v1/products/meter")[0] == 200)
    port = json.loads((hub.data / "ports.json").read_text())["listeners"][1]["port"]
    for name in (f"meter/m{number}" for number in range(count)):
        hub.send("PUT", f"/v1/devices/{name}", {"secrets": [base64.b64encode(key).decode()]})
        user = f"{name};1;c;{int(time.time()) + 60}"
        password = hmac.new(key, user.encode(), "sha1").hexdigest() + ";hmacsha1"
        device = stack.enter_context(socket.create_connection(("127.0.0.1", port), 30))
        device.sendall(connect_packet(name, user, password, 4, keep_alive_s=0))
        require(device.recv(4) == b"\x20\2\0\0", f"{name} was refused")


def walk(hub: Hub, query: str, pages: int) -> Json:
    """Follows the cursors, and begins again at the end of the list."""
    times_ms, rows, after = [], 0, ""
    for _ in range(pages):
        began = time.monotonic()
        page = hub.read(f"/v1/clients?{query}&after={after}")
        times_ms.append((time.monotonic() - began) * 1000)
        require(page["clients"] and set(page) <= {"clients", "next"}, f"a page of '{query}' is not whole: {page}")
        rows += len(page["clients"])
        after = page.get("next", "")
    return {"filter": query or "none", "rows_a_page": round(rows / pages),
            "p50_ms": round(report.quantile(times_ms, 0.5), 1), "p99_ms": round(report.quantile(times_ms, 0.99), 1)}


def publish_rates(hub: Hub, options: argparse.Namespace) -> list[list[float]]:
    queries = itertools.cycle(FILTERS)

    def view(over: threading.Event) -> None:
        while not over.wait(1 / options.refreshes):
            walk(hub, next(queries), 1)

    def turn(_: int, viewed: bool) -> float:
        over = threading.Event()
        if not viewed:
            over.set()
        with ThreadPoolExecutor() as pool:
            viewing = pool.submit(view, over)
            try:
                seen = run_load(hub.program, "pub", hub.address, duration=options.duration, warmup=0.3, **PUBLISHERS)
            finally:
                over.set()
            viewing.result()
        return float(seen["publish"]["per_s"])
    return report.in_turns((True, False), options.rounds, turn)


def run(options: argparse.Namespace, folder: Path) -> None:
    if options.sessions < 100:
        raise arguments.WrongUsage("--sessions must be at least 100")
    online = min(options.online, options.sessions // 2)
    hub = hub_with_sets(options, folder)
    with hub, contextlib.ExitStack() as stack:
        wait_until("the list of clients", lambda: hub.get("/v1/clients")[0] == 200, 60)
        leave_sessions(hub, options.sessions, online)
        stack.enter_context(subscribers(hub, hub.program, 0, online, "dev/%i/down")).wait_connected(online)
        connect_devices(hub, min(DEVICES, online), stack)
        facts = machine.surroundings(folder) | {"sessions": options.sessions, "online": online, "sets": options.sets,
                                                "memory_mib": resident_bytes(hub.pid) >> 20}
        machine.show(facts)
        with Load(hub.program, "pub", hub.address, duration=UNTIL_STOPPED_S, **PUBLISHERS) as load:
            load.wait_connected(PUBLISHERS["connections"])
            pages = [walk(hub, query, options.pages) for query in FILTERS]
        print(report.table(list(pages[0]), [list(row.values()) for row in pages]), flush=True)
        rates = publish_rates(hub, options)
        print(report.table(("publishes/s with a view", "without", "ratio"), [report.comparison(rates, ".0f")]))
        arguments.write_json(options, facts | {"pages": pages, "publishes_per_s": rates})
