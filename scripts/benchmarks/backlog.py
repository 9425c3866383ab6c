"""Fills one queue of one node, and measures what the backlog costs.

  scripts/bench backlog --messages 50_000_000

It sends to that hub and to an empty one in turns. Then it kills the hub and starts it again, empties the queue, and
waits for the disk space. docs/bench/queues.md has the method.
"""
import argparse
import contextlib
import time
from pathlib import Path

from benchmarks import arguments, machine
from benchmarks.queue_generator import Generator
from benchmarks.queue_servers import await_queues, servers_of
from rig.hub import Hub
from rig.process import require, resident_bytes, wait_until
from rig.report import Json, comparison, in_turns, table

QUEUE = "/v1/queues/bench"
MIB = 1 << 20


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--messages", type=arguments.count, default=50_000_000, help="of the backlog")
    parser.add_argument("--payload", type=arguments.count, default=64, help="bytes of a message, at least 16")
    parser.add_argument("--fill-batch", type=arguments.count, default=500, help="messages of a send while filling")
    parser.add_argument("--batch", type=arguments.count, default=10, help="messages of a send in the turns")
    parser.add_argument("--rounds", type=arguments.count, default=4, help="turns of each hub")
    parser.add_argument("--turn-messages", type=arguments.count, default=1_000_000, help="sent in one turn")
    parser.add_argument("--empty-by", choices=("purge", "drain"), default="purge", help="drain receives and acks all")
    parser.add_argument("--space-wait", type=float, default=120, help="seconds to wait at most for the disk space")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def disk_mib(folder: Path) -> int:
    total = 0
    for file in folder.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            total += 512 * file.stat().st_blocks
    return total // MIB


def create_queue(hub: Hub) -> None:
    await_queues(hub)
    status, answer = hub.send("PUT", QUEUE, {"max_messages": 10**9, "max_bytes": 1 << 40})
    require(status == 201, f"PUT {QUEUE}: {status} {answer}")


def require_messages(hub: Hub, count: int) -> None:
    found = hub.read(QUEUE)["counts"]["messages"]
    require(found == count, f"the queue has {found} messages instead of {count}")


def against_empty(full: Hub, generator: Generator, options: argparse.Namespace, folder: Path) -> list[list[Json]]:
    def send(hub: Hub) -> Json:
        return generator.measure(servers_of(hub), mode="send", count=options.turn_messages, batch=options.batch,
                                 payload=options.payload)

    def turn(number: int, side: str) -> Json:
        if side == "backlog":
            return send(full)
        with Hub(options.program, folder / f"empty{number}") as empty:
            create_queue(empty)
            servers_of(empty).cpu_s_at_rest()
            return send(empty)
    rounds = in_turns(["backlog", "empty"], options.rounds, turn)
    rows = [[name, *comparison([[side[key] for side in one] for one in rounds], form)]
            for name, key, form in (("messages/s", "per_s", ",.0f"), ("CPU us", "cpu_us", ".2f"))]
    print("\n" + table(["sending", "backlog", "empty", "ratio"], rows), flush=True)
    return rounds


def restart(hub: Hub) -> Json:
    """It also takes one message."""
    peak = resident_bytes(hub.pid, "VmHWM")
    hub.kill()
    began = time.monotonic()
    hub.start()
    [message] = wait_until("a message", lambda: hub.post(f"{QUEUE}/receive", {})[1].get("messages"), 60)
    took = time.monotonic() - began
    hub.post(f"{QUEUE}/ack", {"receipts": [message["receipt"]]})
    return {"peak_memory_mib": peak // MIB, "restart_s": round(took, 2)}


def empty_queue(hub: Hub, count: int, generator: Generator, options: argparse.Namespace) -> Json:
    small_mib = max(16, disk_mib(hub.data / "store") // 100)
    began = time.monotonic()
    if options.empty_by == "drain":
        generator.measure(servers_of(hub), mode="drain", count=count, batch=256, clients=8)
    else:
        hub.post(f"{QUEUE}/purge", {"confirm": True})
    require_messages(hub, 0)
    emptied = time.monotonic()
    while (left := disk_mib(hub.data / "store")) > small_mib and time.monotonic() < emptied + options.space_wait:
        time.sleep(0.5)
    return {f"{options.empty_by}_s": round(emptied - began, 2),
            "space_back_s": round(time.monotonic() - emptied, 1) if left <= small_mib else None,
            "emptied_store_mib": left, "emptied_log_mib": disk_mib(hub.data / "wal"),
            "peak_memory_since_restart_mib": resident_bytes(hub.pid, "VmHWM") // MIB}


def run(options: argparse.Namespace, folder: Path) -> None:
    generator = Generator(folder)
    results: Json = {}

    def note(figures: Json) -> None:
        machine.show(figures)
        results.update(figures)
        arguments.write_json(options, results)
    note(machine.surroundings(folder))
    with Hub(options.program, folder / "backlog") as hub:
        create_queue(hub)
        fill = generator.measure(servers_of(hub), mode="send", count=options.messages, batch=options.fill_batch,
                                 payload=options.payload, clients=8)
        note({"messages": options.messages, "fill_per_s": round(fill["per_s"]),
              "store_mib": disk_mib(hub.data / "store"), "log_mib": disk_mib(hub.data / "wal")})
        results["rounds"] = against_empty(hub, generator, options, folder)
        generator.measure(servers_of(hub), mode="send", count=options.turn_messages, batch=options.fill_batch,
                          payload=options.payload, clients=8)  # so that there is log to apply again
        note(restart(hub))
        count = options.messages + (options.rounds + 1) * options.turn_messages - 1
        require_messages(hub, count)
        note(empty_queue(hub, count, generator, options))
