"""The other MQTT brokers: how each is named on a command line, configured and started. All keep messages in memory."""
import argparse
import contextlib
import getpass
import os
import socket
import subprocess
from pathlib import Path
from typing import Iterator, NamedTuple

from benchmarks import arguments
from rig.process import output_of, require, wait_until


class Peer(NamedTuple):
    usual_path: str
    version_flag: str
    config: str  # its defaults, but for what the loads need
    start: tuple[str, ...] = ("-c",)  # the words before the file of that configuration


PEERS = {
    "mosquitto": Peer("/usr/sbin/mosquitto", "-h",
                      "user {user}\nallow_anonymous true\npersistence false\nlistener {tcp} 127.0.0.1\n"
                      "listener {tls} 127.0.0.1\ncertfile server.crt\nkeyfile server.key\n"),
    "flashmq": Peer("/usr/bin/flashmq", "--version",
                    "allow_anonymous true\nlog_level warning\n"
                    "listen {{\n protocol mqtt\n inet_protocol ip4\n inet4_bind_address 127.0.0.1\n port {tcp}\n}}\n"
                    "listen {{\n protocol mqtt\n inet_protocol ip4\n inet4_bind_address 127.0.0.1\n port {tls}\n"
                    " fullchain {folder}/server.crt\n privkey {folder}/server.key\n}}\n"),
    # Its usual build has no TLS.
    "nanomq": Peer("/usr/local/bin/nanomq", "--version",
                   'listeners.tcp {{\n bind = "127.0.0.1:{tcp}"\n}}\nauth {{\n allow_anonymous = true\n}}\n'
                   "log {{\n to = [console]\n level = warn\n}}\n", ("start", "--conf"))}


def _peer_of(path: str) -> str | None:
    return next((kind for kind in PEERS if kind in os.path.basename(path)), None)


def _peer_path(word: str) -> str:
    if not _peer_of(word):
        raise argparse.ArgumentTypeError(f"the name of the file must contain {' or '.join(PEERS)}")
    return arguments.program(word)


def beside_causeway(word: str) -> list[str]:
    return ["causeway", *arguments.some_of(*PEERS)(word)]


def add_peer_path(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--peer-path", type=_peer_path, action="append", metavar="PROGRAM",
                        help=f"of {' or '.join(PEERS)}, if it is not where its package puts it; once for each")


def program_of(kind: str, options: argparse.Namespace) -> str:
    """Of a peer, or of the kind "causeway"."""
    if kind not in PEERS:
        return str(options.program)
    path = str(next((path for path in options.peer_path or [] if _peer_of(path) == kind), PEERS[kind].usual_path))
    require(os.access(path, os.X_OK), f"{path} is no program: install {kind}, or name it with --peer-path")
    return path


@contextlib.contextmanager
def running(kind: str, program: str, folder: Path) -> Iterator[tuple[int, int, int]]:
    """Its process, and its ports for TCP and TLS. The last is 0 if it has none."""
    output_of("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout",
              folder / "server.key", "-out", folder / "server.crt", "-days", 2, "-subj", "/CN=localhost")
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
        tcp, tls = one.getsockname()[1], other.getsockname()[1]
    tls = tls if "{tls}" in PEERS[kind].config else 0
    config = folder / f"{kind}.conf"
    config.write_text(PEERS[kind].config.format(user=getpass.getuser(), tcp=tcp, tls=tls, folder=folder))
    with open(folder / "log", "w") as log:
        process = subprocess.Popen([program, *PEERS[kind].start, config], stdout=log, stderr=log, cwd=folder)
    with listening(kind, process, [port for port in (tcp, tls) if port]):
        yield process.pid, tcp, tls


@contextlib.contextmanager
def listening(name: str, process: subprocess.Popen[bytes], ports: list[int]) -> Iterator[None]:
    """Begins when the process takes connections on these ports, and kills it at the end."""
    def listens(port: int) -> bool:
        require(process.poll() is None, f"{name} does not start")
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0
    try:
        wait_until(f"{name} listens", lambda: all(map(listens, ports)))
        yield
    finally:
        process.kill()
        process.wait()
