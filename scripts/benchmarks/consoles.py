"""Measures the processor time that open consoles cost a cluster, against the same cluster without any.

  scripts/bench consoles --consoles 50

Each console signs in at the first node with a token of its own, and watches the overview, the alarms and one more view.
docs/bench/method.md has the method.
"""
import argparse
import contextlib
import json
import statistics
import time
import urllib.request
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPResponse
from pathlib import Path
from threading import Event

from benchmarks import arguments, machine
from rig.cluster import Cluster, Node, own_hosts
from rig.direct_http import open_url
from rig.process import cpu_s, require, wait_until

VIEWS = ("overview/samples", "clients", "queues", "rules/metrics", "sinks")
ROLES = ("read-only", "operator", "admin")


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--consoles", type=arguments.count, default=50, help="at most 256")
    parser.add_argument("--nodes", type=arguments.count, default=3, help="of the cluster")
    parser.add_argument("--rounds", type=arguments.count, default=2, help="each without consoles and with them")
    parser.add_argument("--duration", type=arguments.count, default=10, help="seconds of each half of a round")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def stream_request(node: Node, number: int) -> urllib.request.Request:
    token = wait_until("a token", lambda: node.post("/v1/tokens", {"role": ROLES[number % len(ROLES)]})[1].get("token"))
    wait_until("the token is known", lambda: node.post("/v1/session", {"token": token})[0] == 200)
    sign_in = urllib.request.Request(node.api + "/v1/session", json.dumps({"token": token}).encode())
    with open_url(sign_in, 30) as answer:
        cookie = answer.headers["Set-Cookie"].split(";")[0]
    query = f"watch=/v1/overview&watch=/v1/alarms&watch=/v1/{VIEWS[number % len(VIEWS)]}"
    return urllib.request.Request(f"{node.api}/v1/stream?{query}", headers={"Cookie": cookie})


def read(stream: HTTPResponse, enough: Event) -> None:
    with stream:
        while not enough.is_set():
            line = stream.readline()
            require(line, "a stream has ended")
            if line.startswith(b"data: "):
                require(json.loads(line[6:]).get("status", 200) == 200, f"a watch has failed: {line!r}")


@contextlib.contextmanager
def consoles(requests: list[urllib.request.Request]) -> Iterator[None]:
    enough = Event()
    with ThreadPoolExecutor(len(requests)) as pool:
        try:
            readers = [pool.submit(read, open_url(request, 30), enough) for request in requests]
            time.sleep(0.5)  # for the first answers
            yield
        finally:
            enough.set()
    for reader in readers:
        reader.result()


def percent_of_a_core(cluster: Cluster, seconds: int) -> float:
    pids = [pid for node in cluster.nodes if (pid := node.pid)]
    require(len(pids) == len(cluster.nodes), "a node has ended")
    began, used = time.monotonic(), sum(map(cpu_s, pids))
    time.sleep(seconds)
    return round(100 * (sum(map(cpu_s, pids)) - used) / (time.monotonic() - began), 2)


def run(options: argparse.Namespace, folder: Path) -> None:
    results = machine.surroundings(folder)
    idle, watched = [], []
    with Cluster.make(folder / "cluster", options.nodes, 4, options.program, hosts=own_hosts()) as cluster:
        cluster.heal()
        requests = [stream_request(cluster.nodes[0], number) for number in range(options.consoles)]
        for _ in range(options.rounds):
            with consoles(requests):
                watched.append(percent_of_a_core(cluster, options.duration))
            idle.append(percent_of_a_core(cluster, options.duration))
    results |= {"consoles": options.consoles, "nodes": options.nodes, "percent_without": idle, "percent_with": watched,
                "cost_in_percent_of_a_core": round(statistics.median(watched) - statistics.median(idle), 2)}
    machine.show(results)
    arguments.write_json(options, results)
