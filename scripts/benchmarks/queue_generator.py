"""Builds and runs the Go program in scripts/benchmarks/queue_load."""
import json
import os
import resource
import shutil
import time
from pathlib import Path
from typing import NamedTuple

from benchmarks import arguments, machine
from rig.process import cpu_s, output_of, require
from rig.report import Json

LIBRARIES = {"gomodule/redigo": "golang-github-gomodule-redigo-dev",
             "nats-io/nats.go": "golang-github-nats-io-go-nats-dev",
             "rabbitmq/amqp091-go": "golang-github-rabbitmq-amqp091-go-dev"}
GOPATH = Path("/usr/share/gocode")


class Servers(NamedTuple):
    system: str
    addresses: list[str]
    pids: list[int]

    def cpu_s_at_rest(self) -> float:
        """When they have done the work that they have put off, or after 5 s."""
        used = sum(map(cpu_s, self.pids))
        for _ in range(25):
            time.sleep(0.2)
            before, used = used, sum(map(cpu_s, self.pids))
            if used - before < 0.02:
                break
        return used


def children_cpu_s() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


class Generator:
    def __init__(self, folder: Path, peers: bool = True) -> None:
        """Without `peers` it speaks only to Causeway, and needs no library."""
        if machine.file_system(folder) == "tmpfs":
            raise arguments.WrongUsage("--work-dir is on tmpfs, where an fsync costs nothing: name a folder on a disk")
        missing = [package for path, package in LIBRARIES.items()
                   if peers and not (GOPATH / "src/github.com" / path).exists()]
        missing += [] if shutil.which("go") else ["golang-go"]
        require(not missing, f"the load generator cannot be built: install {' '.join(missing)}")
        self.program = folder / "queue_load"
        output_of("env", "GO111MODULE=off", "CGO_ENABLED=0", f"GOPATH={GOPATH}", "go", "build", "-o", self.program,
                  *sorted(file for file in Path(__file__).with_name("queue_load").glob("*.go")
                          if peers or file.name != "peers.go"))

    def command(self, servers: Servers, **flags: object) -> list[str]:
        threads = max(1, len(os.sched_getaffinity(0)) // 2)
        return ["env", f"GOMAXPROCS={threads}", str(self.program), f"-system={servers.system}",
                f"-addresses={','.join(servers.addresses)}", *(f"-{name}={value}" for name, value in flags.items())]

    def measure(self, servers: Servers, **flags: object) -> Json:
        """The generator's figures, and the processor time of both sides for each message."""
        theirs, own = sum(map(cpu_s, servers.pids)), children_cpu_s()
        figures: Json = json.loads(output_of(*self.command(servers, **flags)))
        figures["generator_cpu_us"] = 1e6 * (children_cpu_s() - own) / figures["messages"]
        figures["cpu_us"] = 1e6 * (servers.cpu_s_at_rest() - theirs) / figures["messages"]
        return figures
