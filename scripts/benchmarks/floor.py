"""The server of floor.c, which shows what this machine allows a broker that syncs before it answers."""
import contextlib
import socket
import subprocess
from pathlib import Path
from typing import Iterator

from benchmarks.peer_brokers import listening
from benchmarks.workloads import Broker
from rig.process import output_of


def build(folder: Path) -> str:
    program = str(folder / "floor")
    output_of("cc", "-std=gnu23", "-O2", "-o", program, Path(__file__).with_name("floor.c"))
    return program


@contextlib.contextmanager
def running(program: str, folder: Path) -> Iterator[Broker]:
    """It has no port for TLS."""
    with socket.create_server(("127.0.0.1", 0)) as unused:
        port = unused.getsockname()[1]
    process = subprocess.Popen([program, str(port), folder / "floor.log"])
    with listening("the floor", process, [port]):
        yield Broker("floor", process.pid, port, tls=0)
