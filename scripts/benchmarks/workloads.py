"""One broker, Causeway or a peer, and the loads under which two of them are compared."""
import argparse
import contextlib
import dataclasses
import os
import re
import shutil
import statistics
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Iterator

from benchmarks.peer_brokers import PEERS, program_of, running
from rig.hub import Api, Hub
from rig.load import MANY_SOURCES, UNTIL_STOPPED_S, Address, Load, run_load
from rig.process import cpu_s_at_rest, output_of, require, resident_bytes
from rig.report import Json

KINDS = ("causeway", *PEERS)


@dataclasses.dataclass
class Broker:
    name: str
    pid: int
    tcp: int
    tls: int
    api: Api | None = None
    host: str = "127.0.0.1"
    client_files: Json = dataclasses.field(default_factory=dict)  # `cert` and `key`, if its port for TLS asks for them

    def address(self, tls: bool = False) -> Address:
        require(self.tls or not tls, f"{self.name} has no port for TLS: choose loads without it")
        return self.host, self.tls if tls else self.tcp


def running_broker(word: str) -> Broker:
    """The value of --running. Such a broker has no port for TLS."""
    found = re.fullmatch(r"([\w.-]+)=([\w.-]+):(\d{1,5}),(\d+)", word)
    if not found:
        raise argparse.ArgumentTypeError(f"'{word}' is not NAME=HOST:PORT,PID")
    if not os.path.exists(f"/proc/{found[4]}"):
        raise argparse.ArgumentTypeError(f"there is no process {found[4]} on this machine")
    return Broker(found[1], pid=int(found[4]), tcp=int(found[3]), tls=0, host=found[2])


@contextlib.contextmanager
def fresh_broker(kind: str, program: str, parent: Path, config: Json | None = None,
                 tls_keys: Json | None = None, client_key: str | None = None) -> Iterator[Broker]:
    """A broker without data. The last three arguments are for the kind "causeway".

    With a `client_key` such as "ec", the TLS listener asks for a certificate, and one with such a key is made.
    After a failure its folder stays.
    """
    folder = Path(tempfile.mkdtemp(prefix=f"{kind}-", dir=parent))
    if kind in PEERS:
        with running(kind, program, folder) as started:
            yield Broker(kind, *started)
    else:
        hub, certs, files = Hub(program, folder, config=config).with_tls(**(tls_keys or {})), folder / "certs", {}
        if client_key:
            output_of(program, "cert", "issue-device", "--id", "bench", "--key", client_key, "--dir", certs)
            hub.config["listeners"][-1] |= {"verify": "required", "client_ca": str(certs / "ca.crt")}
            files = {"cert": certs / "devices/bench.crt", "key": certs / "devices/bench.key"}
        with hub:
            yield Broker(kind, hub.pid, hub.tcp, hub.tls, hub, client_files=files)
    shutil.rmtree(folder)


def version_of(kind: str, program: str) -> str:
    """The first line that has a version number. Whatever the exit status is: that of `mosquitto -h` is 3."""
    flag = PEERS[kind].version_flag if kind in PEERS else "--version"
    found = re.search(r".*\d\.\d.*", subprocess.run([program, flag], capture_output=True, text=True).stdout)
    return found[0].strip() if found else "unknown"


def versions(kinds: list[str], options: argparse.Namespace) -> Json:
    return {kind: version_of(kind, program_of(kind, options)) for kind in kinds}


@dataclasses.dataclass
class Workloads:
    """Each method measures once. Its `cpu_us` is the broker's processor time for one operation, warm-up included."""
    generator: str
    duration: float
    warmup: float
    processes: int

    def _run(self, broker: Broker, command: str, *, tls: bool = False, may_lose: bool = False,
             **options: object) -> tuple[Json, float]:
        """The generator's report, and the microseconds that the broker has used."""
        before = cpu_s_at_rest(broker.pid)
        report = run_load(self.generator, command, broker.address(tls), may_lose=may_lose, tls=tls,
                          processes=self.processes, **options)
        return report, (cpu_s_at_rest(broker.pid) - before) * 1e6

    def publish(self, broker: Broker, publishers: int, qos: int, inflight: int = 1) -> Json:
        report, used_us = self._run(broker, "pub", connections=publishers, qos=qos, payload=64, topic="bench/%i/up",
                                    inflight=inflight, duration=self.duration, warmup=self.warmup)
        seen = report["publish"]
        require(seen["sent"], f"{broker.name}: nothing was published: {report}")
        latency = {"p50_us": seen["ack_us"]["p50"], "p99_us": seen["ack_us"]["p99"]} if qos else {}
        return {"per_s": round(seen["per_s"], 1), **latency, "generator_cpu_s": report["cpu_s"],
                "cpu_us": round(used_us / seen["sent"], 4)}

    def deliver(self, broker: Broker, publishers: int, subscribers: int, qos: int, may_lose: bool = True,
                drain: float | None = None, persistent: bool = False, inflight: int = 4,
                wildcard: bool = False) -> Json:
        """From one to all, from all to one, or in pairs. At QoS 1 it waits long, so that late is not taken for lost."""
        topic = "bench/all" if publishers == 1 else "bench/%i/up"
        report, used_us = self._run(
            broker, "sub", may_lose=may_lose, publishers=publishers, subscribers=subscribers, qos=qos, sub_qos=qos,
            payload=64, topic=topic, filter="bench/#" if subscribers == 1 or wildcard else topic, inflight=inflight,
            persistent=persistent, drain=drain or (60 if qos else 5), duration=self.duration, warmup=self.warmup)
        seen = report["receive"]
        require(seen["received"], f"{broker.name}: nothing was received: {report}")
        return {"per_s": round(seen["per_s"], 1), "lost": seen["lost"], "expected": seen["expected"],
                "p50_us": seen["end_to_end_us"]["p50"], "p99_us": seen["end_to_end_us"]["p99"],
                "received": seen["received"], "generator_cpu_s": report["cpu_s"],
                "cpu_us": round(used_us / seen["received"], 4)}

    def _wave(self, broker: Broker, connections: int, tls: bool) -> tuple[float, float]:
        """Opens the connections and closes them. Returns the seconds until the last CONNACK, and the broker's us."""
        report, used_us = self._run(broker, "conn", tls=tls, connections=connections, hold=0,
                                    source_address=MANY_SOURCES)
        return report["connect"]["seconds"], used_us

    def connect(self, broker: Broker, connections: int, tls: bool) -> Json:
        """Waves until the time is over. The first one makes the broker's tables grow and is not counted."""
        end = time.monotonic() + self.duration
        self._wave(broker, connections, tls)
        waves = [self._wave(broker, connections, tls)]
        while time.monotonic() < end:
            waves.append(self._wave(broker, connections, tls))
        seconds, used_us = (statistics.fmean(column) for column in zip(*waves))
        return {"per_s": round(connections / seconds, 1), "cpu_us": round(used_us / connections, 4),
                "waves": len(waves)}

    def handshake(self, broker: Broker, connections: int) -> Json:
        """What TLS adds to a connection: the same connections in the clear are taken off."""
        clear_us, tls_us = (self._wave(broker, connections, tls)[1] / connections for tls in (False, True))
        added_us = tls_us - clear_us
        require(added_us > 0, f"{connections} handshakes are too few to be measured: raise --connections")
        return {"per_s": round(1e6 / added_us, 1), "cpu_us": round(added_us, 4),
                "cpu_ms": {"handshake": round(added_us / 1000, 3), "connect": round(clear_us / 1000, 3)}}

    def memory(self, broker: Broker, connections: int, steps: int, settle_s: float, tls: bool) -> Json:
        """Resident memory for each idle session with one subscription: least squares over equal steps."""
        each = connections // steps
        sizes, resident = [each * (step + 1) for step in range(steps)], []
        before = cpu_s_at_rest(broker.pid)
        with contextlib.ExitStack() as stack:
            for size in sizes:
                stack.enter_context(Load(
                    self.generator, "sub", broker.address(tls), tls=tls, subscribers=each, first=size - each,
                    client_id="bench/%i", filter="bench/%i/down", sub_qos=1, keep_alive=1200,
                    source_address=MANY_SOURCES, duration=UNTIL_STOPPED_S, **broker.client_files)).wait_connected(each)
                time.sleep(settle_s)
                resident.append(resident_bytes(broker.pid))
            used_us = (cpu_s_at_rest(broker.pid) - before) * 1e6
            if broker.api:
                online = broker.api.read("/v1/memory")["online"]
                require(online == sizes[-1], f"{online} of {sizes[-1]} sessions are online")
        return {"bytes_per_connection": round(statistics.linear_regression(sizes, resident).slope),
                "rss_by_connections": list(zip(sizes, resident)), "resident_mib": round(resident[-1] / 2**20, 2),
                "cpu_us": round(used_us / sizes[-1], 4)}
