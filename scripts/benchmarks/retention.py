"""Fills one stream of one node, and measures what the retained records cost.

  scripts/bench retention --megabytes 20_000 --partitions 256

It kills the full hub and starts it again. Then devices publish to it and to an empty hub in turns, while a consumer
reads the full one from the start. docs/bench/streams.md has the method.
"""
import argparse
import contextlib
import os
import subprocess
import time
from pathlib import Path
from typing import Iterator

from benchmarks import arguments, machine
from benchmarks.backlog import disk_mib
from benchmarks.streams import CLIENT_JAVA, Servers
from rig import kafka, stream_fill
from rig.hub import Hub
from rig.load import run_load
from rig.process import io_bytes, require, resident_bytes, wait_until
from rig.report import Json, comparison, in_turns, milliseconds, table

STREAM = "/v1/streams/bench"


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--megabytes", type=arguments.count, default=20_000, help="of the records' values")
    parser.add_argument("--partitions", type=arguments.count, default=256, help="of the stream")
    parser.add_argument("--rounds", type=arguments.count, default=3, help="turns of each hub")
    parser.add_argument("--duration", type=float, default=8, help="seconds of one turn")
    parser.add_argument("--rate", type=arguments.count, default=1000, help="publishes a second, of 16 devices together")
    parser.add_argument("--rival", action="store_true", help="the consumer may take processors from the hub")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def fill(hub: Hub, options: argparse.Namespace) -> Json:
    settings = {"partitions": options.partitions, "retention_bytes": None}
    wait_until("the stream", lambda: hub.send("PUT", STREAM, settings)[0] in (200, 201), every_s=0.2)
    servers = Servers(kafka.access_to(hub), [hub.pid])
    written, began = servers.written_bytes(hub.folder), time.monotonic()
    records = stream_fill.fill(servers.access.addresses[0], "bench", options.partitions, options.megabytes * 10**6)
    size = records * stream_fill.RECORD_BYTES
    return {"records": records, "fill_mb_s": round(size / 1e6 / (time.monotonic() - began)),
            "written_per_byte": round((servers.written_bytes(hub.folder) - written) / size, 2),
            "store_mib": disk_mib(hub.data / "store"), "peak_memory_mib": resident_bytes(hub.pid, "VmHWM") >> 20}


def drop_from_page_cache(folder: Path) -> None:
    os.sync()
    for path in folder.iterdir():
        with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def restart(hub: Hub, records: int) -> Json:
    hub.kill()
    drop_from_page_cache(hub.data / "store")
    began = time.monotonic()
    hub.start()
    wait_until("a record", lambda: hub.get(f"{STREAM}/records?partition=0&from=start&max=1")[1].get("records"), 120)
    took = time.monotonic() - began
    retained = hub.read(STREAM)["counts"]["retained"]
    require(retained == records, f"the stream has {retained} records instead of {records}")
    return {"restart_s": round(took, 2)}


@contextlib.contextmanager
def consumer(hub: Hub, records: int, options: argparse.Namespace) -> Iterator[subprocess.Popen[bytes]]:
    """The block begins when a twentieth is read, so that the JVM is up to speed."""
    drop_from_page_cache(hub.data / "store")
    warm = io_bytes(hub.pid, "rchar") + records * stream_fill.RECORD_BYTES // 20
    command = kafka.java("consumer-perf-test", "--bootstrap-server", kafka.access_to(hub).bootstrap, "--topic", "bench",
                         "--num-records", records, "--timeout", 120_000, jvm=CLIENT_JAVA)
    with open(hub.folder.parent / "log", "a") as log:
        process = subprocess.Popen(([] if options.rival else ["chrt", "--idle", "0"]) + command, stdout=log, stderr=log)
    try:
        wait_until("the consumer", lambda: io_bytes(hub.pid, "rchar") >= warm, 180, 0.05)
        yield process
    finally:
        process.kill()
        process.wait()


def against_empty(full: Hub, empty: Hub, records: int, options: argparse.Namespace) -> list[list[Json]]:
    def publish(hub: Hub) -> Json:
        read, began = io_bytes(hub.pid, "rchar"), time.monotonic()
        report = run_load(options.program, "pub", hub.address, connections=16, qos=1, inflight=100, rate=options.rate,
                          duration=options.duration, warmup=options.duration / 8)
        return {**milliseconds(report["publish"]["ack_us"]),
                "read_mb_s": round((io_bytes(hub.pid, "rchar") - read) / 1e6 / (time.monotonic() - began))}

    def turn(_: int, hub: Hub) -> Json:
        if hub is empty:
            return publish(hub)
        with consumer(hub, records, options) as reading:
            figures = publish(hub)
            if reading.poll() is not None:
                print("The consumer ended before the turn did: raise --megabytes, or lower --duration.")
            return figures
    rounds = in_turns([full, empty], options.rounds, turn)
    rows = [[name, *comparison([[side[key] for side in one] for one in rounds], form)]
            for name, key, form in (("PUBACK ms, median", "p50", ".2f"), ("PUBACK ms, 99th percentile", "p99", ".2f"),
                                    ("MB/s that the hub reads", "read_mb_s", ".0f"))]
    print("\n" + table(["figure", "full, with a consumer", "empty", "ratio"], rows), flush=True)
    return rounds


def run(options: argparse.Namespace, folder: Path) -> None:
    results: Json = {}

    def note(figures: Json) -> None:
        machine.show(figures)
        results.update(figures)
        arguments.write_json(options, results)
    note(machine.surroundings(folder))
    full = Hub(options.program, folder / "full")
    kafka.add_listener(full, secure=False)
    with full, Hub(options.program, folder / "empty") as empty:
        note(fill(full, options))
        note(restart(full, results["records"]))
        results["rounds"] = against_empty(full, empty, results["records"], options)
        note({"peak_memory_since_restart_mib": resident_bytes(full.pid, "VmHWM") >> 20})
