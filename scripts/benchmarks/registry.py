"""Imports devices into one hub, and then looks up 1,000 of them, one at a time.

Prints a JSON object with the rate of the import, the hub's memory before and after it, the size of the store, and the
time of a lookup.
"""
import argparse
import json
import random
import time
from pathlib import Path

from benchmarks import arguments
from rig.cluster import own_hosts
from rig.hub import Hub
from rig.process import bytes_in, output_of, require, resident_bytes, wait_until
from rig.report import Json, quantile


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--devices", type=arguments.count, default=1_000_000, help="to import")
    parser.add_argument("--sets", type=arguments.count, default=1, help="of the hub")
    arguments.add_work_dir(parser, default=None)
    arguments.add_output(parser)


def lookup_ms(hub: Hub, number: int) -> float:
    began = time.monotonic()
    hub.read(f"/v1/devices/meter/m{number:08}")
    return (time.monotonic() - began) * 1000


def run(options: argparse.Namespace, folder: Path) -> None:
    devices = folder / "devices.jsonl"
    with open(devices, "w") as out:
        for number in range(options.devices):
            print(json.dumps({"product": "meter", "name": f"m{number:08}",
                              "secrets": [{"value": f"{number:08}-0123456789abcdef0123456789"}],
                              "tags": {"hall": str(number % 100)}}), file=out)
    config: Json = {"wal": {"segment_bytes": 64 << 20, "bytes_max": 1 << 30}, "store": {"disk_reserve_bytes": 1 << 20}}
    if options.sets > 1:
        config["cluster"] = {"name": "bench", "sets": options.sets, "replicas": 1,
                             "nodes": [{"id": 1, "name": "node1", "address": own_hosts().format(1) + ":7000"}]}
    with Hub(options.program, folder / "hub", config=config) as hub:
        status, answer = hub.send("PUT", "/v1/products/meter", {"auth": ["hmac"]})
        require(status == 201, f"the product was refused: {status} {answer}")
        wait_until("the product is known", lambda: hub.get("/v1/products/meter")[0] == 200)
        before, began = resident_bytes(hub.pid), time.monotonic()
        summary = json.loads(output_of(options.program, "device", "import", devices, "--api", hub.api, "--json"))
        seconds, after = time.monotonic() - began, resident_bytes(hub.pid)
        chance = random.Random(1)
        times = [lookup_ms(hub, chance.randrange(options.devices)) for _ in range(1_000)]
    # The hub has flushed its store as it stopped.
    stored = bytes_in(hub.data / "store")
    figures = {"devices": summary["done"], "refused": summary["failed"], "seconds": round(seconds, 1),
               "devices_per_s": round(summary["done"] / seconds), "rss_before_mib": before >> 20,
               "rss_after_mib": after >> 20, "store_mib": stored >> 20,
               "lookup_p50_ms": round(quantile(times, 0.5), 3), "lookup_p99_ms": round(quantile(times, 0.99), 3)}
    print(json.dumps(figures, indent=2))
    arguments.write_json(options, figures)
