"""Measures how much faster several workers of a shared subscription drain a backlog than one, on one node.

  scripts/bench workers --sets 1,4 --against /usr/bin/causeway
  scripts/bench workers --messages 400 --rounds 1

Half of the workers subscribe with persistent sessions and leave. Then --messages are published at QoS 1 on 50 topics.
Those workers return, and the others join them. Each takes --work-ms for a message before it acknowledges it. The same
is done with one worker. The run fails unless every message reaches a worker.
"""
import argparse
import contextlib
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benchmarks import arguments, two_builds
from benchmarks.bare_client import BareClient
from rig.hub import Hub
from rig.process import cpu_s_at_rest, require
from rig.report import Json

TOPICS = 50
STALL_S = 30
FIGURES = {"one_per_s": ("messages a second, one worker", ",.0f"), "all_per_s": ("the same, all workers", ",.0f"),
           "speedup": ("all against one", ".2f"), "least_percent": ("% that the least busy worker took", ".1f")}


def add_arguments(parser: argparse.ArgumentParser) -> None:
    two_builds.add_arguments(parser)
    parser.add_argument("--sets", type=lambda text: tuple(map(arguments.count, text.split(","))), default="1,4",
                        help="a hub for each number")
    parser.add_argument("--workers", type=arguments.count, default=8, help="that are compared with one")
    parser.add_argument("--messages", type=arguments.count, default=4000, help="of the backlog")
    parser.add_argument("--work-ms", type=arguments.count, default=5, help="that a worker takes for a message")
    parser.add_argument("--receive-maximum", type=arguments.count, default=20, help="of each worker")


def drain(hub: Hub, group: str, workers: int, options: argparse.Namespace) -> tuple[float, list[int]]:
    """Returns the messages a second from the first login on, and how many each worker took."""
    names, topic_filter = [f"{group}-{number}" for number in range(workers)], f"$share/{group}/{group}/+/up"
    missing = {str(number) for number in range(options.messages)}
    for name in names[:(workers + 1) // 2]:
        with BareClient(hub) as worker:
            worker.log_in(name, options.receive_maximum)
            worker.subscribe(topic_filter, 1)
    cpu_s_at_rest(hub.pid)
    with BareClient(hub) as fleet:
        fleet.log_in()
        fleet.publish_all([(f"{group}/d{number % TOPICS}/up", b"%d" % number) for number in range(options.messages)])
    cpu_s_at_rest(hub.pid)
    began = last_at = time.monotonic()

    def work(worker: BareClient) -> int:
        nonlocal last_at
        taken = 0
        while missing and time.monotonic() < last_at + STALL_S:
            if payload := worker.next_payload(0.1):
                time.sleep(options.work_ms / 1000)
                worker.acknowledge()
                if payload in missing:
                    missing.discard(payload)
                    taken, last_at = taken + 1, time.monotonic()
        return taken
    with ThreadPoolExecutor(workers) as pool, contextlib.ExitStack() as stack:
        working = []
        for name in names:
            worker = stack.enter_context(BareClient(hub))
            worker.log_in(name, options.receive_maximum)
            if not worker.present:
                worker.subscribe(topic_filter, 1)
            working.append(pool.submit(work, worker))
        counts = [one.result() for one in working]
    require(not missing, f"{len(missing)} messages have reached none of {workers} workers: {sorted(missing)[:5]}")
    return options.messages / (last_at - began), counts


def measure(hub: Hub, options: argparse.Namespace) -> Json:
    one_per_s, _ = drain(hub, "one", 1, options)
    all_per_s, counts = drain(hub, "all", options.workers, options)
    return {"one_per_s": one_per_s, "all_per_s": all_per_s, "speedup": all_per_s / one_per_s,
            "taken": sum(counts), "least_percent": 100 * min(counts) / options.messages}


def run(options: argparse.Namespace, folder: Path) -> None:
    if options.receive_maximum > 65_535:
        raise arguments.WrongUsage("--receive-maximum must be at most 65535")
    two_builds.compare(options, folder, measure, FIGURES, options.sets)
