"""One command rolls a file out to a fleet on three nodes, half by HTTPS and half by MQTT, while a node is killed.

  scripts/bench rollout --devices 1000 --bytes 20000000

It fails unless every device gets the right bytes and the job counts it as succeeded. It reports how far each node's
memory has grown, and the latency of other devices' publishes before and during the rollout. The node that started
the job is killed when a third of the bytes is sent. Elections delay publishes with or without a rollout, so the latency
is also given without the seconds after the kill. All connections use TLS. The clients need Go.
"""
import argparse
import base64
import contextlib
import hashlib
import json
import os
import subprocess
import time
from pathlib import Path
from typing import Iterator, NamedTuple, Sequence

from benchmarks import arguments, machine
from rig.cluster import Cluster, Node, own_hosts
from rig.process import output_of, require, resident_bytes, wait_until
from rig.report import Json, quantile

SECRET = base64.b64encode(b"the secret of a benchmark").decode()
TLS_PORT = 8883
FAILOVER_S = 5
PATIENCE_S = 120


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--devices", type=arguments.count, default=1000, help="in the job")
    parser.add_argument("--bytes", type=arguments.count, default=20_000_000, help="of the file")
    parser.add_argument("--rate", type=int, help="downloads.bytes_rate_max (default: the hub's)")
    parser.add_argument("--publishers", type=arguments.count, default=20, help="that each publish ten times a second")
    parser.add_argument("--batch-ms", type=int, help="node.batch_ms (default: the hub's)")
    parser.add_argument("--before", type=arguments.count, default=30, help="seconds of publishing before the job")
    arguments.add_work_dir(parser, default=None)
    arguments.add_output(parser)


def make_cluster(options: argparse.Namespace, folder: Path) -> Cluster:
    downloads = {"url": f"https://localhost:{TLS_PORT}"}
    rate = {} if options.rate is None else {"bytes_rate_max": options.rate}
    overrides: Json = {"downloads": downloads | rate, "store": {"disk_reserve_bytes": 1 << 20}}
    cluster = Cluster.make(folder / "cluster", 3, 4, options.program, overrides=overrides, hosts=own_hosts())
    certs = cluster.folder / "certs"
    output_of(options.program, "cert", "issue-server", "--name", "localhost", "--dir", certs)
    for node in cluster.nodes:
        path = node.folder / "config.json"
        listener = {"type": "tls", "bind": f"{node.host}:{TLS_PORT}", "auth": ["hmac"],
                    "certificate": f"{certs}/server.crt", "private_key": f"{certs}/server.key"}
        config = json.loads(path.read_text()) | {"listeners": [listener]}
        if options.batch_ms is not None:
            config["node"]["batch_ms"] = options.batch_ms
        path.write_text(json.dumps(config))
    return cluster


def register(cluster: Cluster, product: str, count: int) -> None:
    node = cluster.nodes[0]
    settings = {"auth": ["hmac"], "commands": True,
                "permissions": [{"effect": "allow", "action": "publish", "topics": ["${product}/${device}/up"]}]}
    wait_until("the product is stored", lambda: node.send("PUT", f"/v1/products/{product}", settings)[0] in (200, 201))
    path = cluster.folder / f"{product}.jsonl"
    path.write_text("".join(json.dumps({"product": product, "name": f"d{number}", "secrets": [SECRET]}) + "\n"
                            for number in range(count)))
    output_of(cluster.program, "device", "import", path, "--api", node.api)


class Clients(NamedTuple):
    process: subprocess.Popen[bytes]
    output: Path

    def lines(self) -> list[str]:
        require(self.process.poll() is None, "the clients have ended early")
        return self.output.read_text().split("\n")[:-1]


@contextlib.contextmanager
def clients(cluster: Cluster, role: str, count: int, nodes: Sequence[Node]) -> Iterator[Clients]:
    register(cluster, role, count)
    output = cluster.folder / f"{role}.txt"
    addresses = ",".join(f"{node.host}:{TLS_PORT}" for node in nodes)
    # Real devices have processors of their own, so these yield to the nodes.
    command = ["nice", "-n", "19" if role == "devices" else "0", str(cluster.folder / "rollout_load"), f"-role={role}",
               f"-count={count}", f"-addresses={addresses}", f"-ca={cluster.folder}/certs/ca.crt", f"-secret={SECRET}"]
    with output.open("w") as file, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=file) as process:
        started = Clients(process, output)
        wait_until(f"the {role} are connected", started.lines, PATIENCE_S + count / 10, 0.1)
        yield started


def sent_bytes(nodes: Sequence[Node]) -> float:
    return sum(value for node in nodes for name, value in node.metrics().items()
               if name.startswith("causeway_download_sent_bytes_total"))


def await_devices(devices: Clients, count: int, nodes: Sequence[Node], enough_bytes: float = float("inf")) -> None:
    """Waits until all are done or the nodes have sent enough. It fails only when nothing moves any more."""
    sent, moved_at = 0.0, time.monotonic()
    while len(devices.lines()) <= count and sent < enough_bytes:
        time.sleep(1)
        before, sent = sent, sent_bytes(nodes)
        moved_at = time.monotonic() if sent != before else moved_at
        require(time.monotonic() - moved_at < PATIENCE_S, f"the rollout stands still after {sent:.0f} bytes")


def p99_ms(publishers: Clients, *spans: tuple[float, float]) -> float | None:
    samples = [[int(word) for word in line.split()] for line in publishers.lines()]
    chosen = [took_us for due_ms, took_us in samples if any(begin <= due_ms / 1000 < end for begin, end in spans)]
    return round(quantile(chosen, 0.99) / 1000, 2) if chosen else None


def roll_out(options: argparse.Namespace, cluster: Cluster, devices: Clients, publishers: Clients) -> Json:
    victim, *survivors = cluster.nodes
    content = os.urandom(options.bytes)
    (cluster.folder / "fw.bin").write_bytes(content)
    pids = {node.number: node.pid or 0 for node in cluster.nodes}
    quiet_at = time.time()
    time.sleep(options.before)
    for pid in pids.values():
        Path(f"/proc/{pid}/clear_refs").write_text("5")  # VmHWM begins anew.
    resident = {number: resident_bytes(pid) for number, pid in pids.items()}
    began_at = time.time()
    output_of(options.program, "job", "start", "fw", "--product", "devices", "--file", cluster.folder / "fw.bin",
              "--api", victim.api)
    await_devices(devices, options.devices, cluster.nodes, options.devices * options.bytes / 3)
    peaks = {victim.number: resident_bytes(pids[victim.number], "VmHWM")}
    killed_at = time.time()
    victim.kill()
    await_devices(devices, options.devices, survivors)
    ended_at = time.time()
    peaks |= {node.number: resident_bytes(pids[node.number], "VmHWM") for node in survivors}

    results = [json.loads(line) for line in devices.lines()[1:]]
    digest = hashlib.sha256(content).hexdigest()
    wrong = [one for one in results if one["sha256"] != digest]
    require(not wrong, f"{len(wrong)} devices have the wrong bytes, such as {wrong[:3]}")
    wait_until("the job ends", lambda: survivors[0].get("/v1/jobs/fw")[1].get("state") == "finished", PATIENCE_S, 0.2)
    job = survivors[0].read("/v1/jobs/fw")
    require(job["devices"]["succeeded"] == options.devices, f"the job does not count all as succeeded: {job}")
    return {"seconds": round(ended_at - began_at, 1), "right_hashes": len(results),
            "resumed_by_https": sum(one["resumes"] > 0 for one in results if one["https"]),
            "resumed_by_mqtt": sum(one["resumes"] > 0 for one in results if not one["https"]),
            "memory_growth_mib": [round((peaks[number] - resident[number]) / 2**20, 1) for number in pids],
            "block_reads": [round(node.metrics()["causeway_download_block_reads_total"]) for node in survivors],
            "p99_ms_before": p99_ms(publishers, (quiet_at, began_at)),
            "p99_ms_during": p99_ms(publishers, (began_at, ended_at)),
            "p99_ms_during_without_failover": p99_ms(publishers, (began_at, killed_at - 1),
                                                     (killed_at + FAILOVER_S, ended_at))}


def measure(options: argparse.Namespace, folder: Path) -> Json:
    with make_cluster(options, folder) as cluster:
        output_of("env", "GO111MODULE=off", "CGO_ENABLED=0", "go", "build", "-o", cluster.folder / "rollout_load",
                  *sorted(Path(__file__).with_name("rollout_load").glob("*.go")))
        cluster.heal(PATIENCE_S)
        with (clients(cluster, "devices", options.devices, cluster.nodes) as devices,
              clients(cluster, "publishers", options.publishers, cluster.nodes[1:]) as publishers):
            sizes = {"devices": options.devices, "bytes": options.bytes}
            return sizes | roll_out(options, cluster, devices, publishers)


def run(options: argparse.Namespace, folder: Path) -> None:
    figures = machine.surroundings(folder) | measure(options, folder)
    print(json.dumps(figures, indent=2))
    arguments.write_json(options, figures)
