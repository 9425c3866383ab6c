"""The loads that only publish, made by paho_load.c in place of `causeway bench`."""
import json
import os
from pathlib import Path

from benchmarks.workloads import Broker, Workloads
from rig.process import cpu_s_at_rest, output_of, require
from rig.report import Json

QOS0_QUEUED = 16  # messages that each publisher keeps waiting for Paho's thread


def build(folder: Path) -> str:
    require(os.path.exists("/usr/include/MQTTAsync.h"), "the load generator cannot be built: install libpaho-mqtt-dev")
    program = str(folder / "paho_load")
    output_of("cc", "-std=gnu23", "-O2", "-o", program, Path(__file__).with_name("paho_load.c"), "-lpaho-mqtt3a")
    return program


class PahoWorkloads(Workloads):
    """Its generator is what `build` returns. Only `publish` may be called."""

    def publish(self, broker: Broker, publishers: int, qos: int, inflight: int = 1) -> Json:
        before = cpu_s_at_rest(broker.pid)
        seen = json.loads(output_of(self.generator, f"tcp://{broker.host}:{broker.tcp}", publishers, qos,
                                    inflight if qos else QOS0_QUEUED, 64, self.warmup, self.duration))
        used_us = (cpu_s_at_rest(broker.pid) - before) * 1e6
        latency = {key: seen[key] for key in ("p50_us", "p99_us") if qos}
        return {"per_s": seen["per_s"], **latency, "generator_cpu_s": seen["cpu_s"],
                "cpu_us": round(used_us / seen["sent"], 4)}
