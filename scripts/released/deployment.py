"""The nodes of a hub in a temporary folder, with their configuration, certificates and clock."""
import base64
import contextlib
import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Iterator, Self

from auth_clients import b64url
from hub import Hub, findings, wait_until
from raw_client import Will
from released.mqtt import YEAR_S, Connection
from released.report import Json
from released.service import Service

# The archives hold these addresses. No other test uses them, and the port is below those that the kernel hands out.
LINK_ADDRESS = "127.0.78.{}:23106"
JWT_KEY = b"the key that signs tokens in test/released"
# An archive holds a certificate for this Ed25519 key (PKCS #8), whose fingerprint is in a device's record.
DEVICE_KEY = bytes.fromhex("302e020100300506032b657004220420") + hashlib.sha256(b"test/released").digest()
# Without the second, ASan's allocator reads the clock while libfaketime allocates, and the program hangs at its start.
ASAN_WITH_FAKETIME = ":verify_asan_link_order=0:allocator_release_to_os_interval_ms=-1"
UNAVAILABLE = (3, 0x88)  # CONNACK while a set has no leader
RELEASES = {"0.1.0": 0, "1.3.2": 5, "1.11.0": 12, "1.22.2": 21}  # The level of each released version.
CAMPUSES = ("east", "west")


def current_level() -> int:
    header = Path(__file__).resolve().parents[2] / "core/message/level.h"
    return int(re.findall(r"\bkLevel = (\d+);", header.read_text())[0])


def version_of(program: str) -> str:
    return subprocess.check_output([program, "--version"], text=True).split()[1]


def level_of(version: str) -> int:
    """Returns the level at which a program of this version founds a hub."""
    return RELEASES.get(version, current_level())


class Node(Hub):
    def token(self) -> str:
        return (self.data / "api-token").read_text().strip()

    def ports(self) -> Json:
        return dict(json.loads((self.data / "ports.json").read_text()))

    def ready(self) -> Self:
        """A campus may stand by and never serve, so only its API is awaited."""
        if "campus" not in self.config:
            return super().ready()
        wait_until("ports.json", (self.data / "ports.json").exists, 60)
        self.api = f"http://127.0.0.1:{self.ports()['api']}"
        return self


class Deployment:
    def __init__(self, program: str, folder: Path, size: int, service: Service) -> None:
        self.program, self.folder, self.service = program, folder, service
        self.version = version_of(program)
        self.level = level_of(self.version)
        self.environment = {**os.environ, "CAUSEWAY_SINK_RELEASED": service.url}
        self.environment.pop("CAUSEWAY_TOKEN", None)
        self.nodes = [Node(program, folder=folder / f"n{number + 1}") for number in range(size)]
        self.absent: list[Node] = []
        self._clock_offset_s = 0
        self._turn = 0

    def set_clock(self, now_s: int) -> None:
        """Programs that start from now on find this time on the wall clock, and it runs on from there."""
        library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"), None)
        assert library, "libfaketime is not installed: run scripts/deps"
        self._clock_offset_s = now_s - int(time.time())
        self.environment.update(
            LD_PRELOAD=str(library), FAKETIME=f"{self._clock_offset_s:+}", NO_FAKE_STAT="1",
            FAKETIME_DONT_FAKE_MONOTONIC="1", FAKETIME_FORCE_MONOTONIC_FIX="0",
            ASAN_OPTIONS=os.environ.get("ASAN_OPTIONS", "") + ASAN_WITH_FAKETIME)

    def now_s(self) -> int:
        return int(time.time()) + self._clock_offset_s

    def run(self, *words: str) -> None:
        """Runs a subcommand of the program, which must succeed."""
        done = subprocess.run([self.program, *words], cwd=self.folder, env=self.environment, timeout=180,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        assert done.returncode == 0, f"causeway {' '.join(words)} ended with {done.returncode}: {done.stdout}"

    def configure(self, campuses: bool = False) -> None:
        """Makes what the nodes need beside their data. With `campuses`, each of two nodes is a campus."""
        key = f"-----BEGIN PRIVATE KEY-----\n{base64.b64encode(DEVICE_KEY).decode()}\n-----END PRIVATE KEY-----\n"
        jwks = json.dumps({"keys": [{"kty": "oct", "alg": "HS256", "k": b64url(JWT_KEY)}]})
        for name, content in (("device.key", key), ("keys.jwks", jwks)):
            (self.folder / name).touch(0o600)
            (self.folder / name).write_text(content)
        self.run("cert", "init", "--dir=certs")
        self.run("cert", "issue-server", "--dir=certs", "--name=127.0.0.1")
        if not (self.folder / "device-ca.crt").exists():
            shutil.copy(self.folder / "certs/ca.crt", self.folder / "device-ca.crt")
        for node in self.nodes:
            self._configure_node(node)
        if campuses:
            self._configure_campuses()
        elif len(self.nodes) > 1:
            self._configure_cluster()

    def _configure_node(self, node: Node) -> None:
        name, certs = node.folder.name, self.folder / "certs"
        config: Json = node.config
        config["node"]["id"] = name
        config["api"]["auth"] = "required"
        config["store"]["flush_interval_s"] = 86_400  # a node that is killed has everything in its log
        config["listeners"] += [
            {"type": "tcp", "bind": "127.0.0.1:0", "auth": ["hmac", "password", "jwt", "scram"]},
            {"type": "tls", "bind": "127.0.0.1:0", "auth": ["x509", "psk", "http"], "verify": "optional",
             "certificate": f"{certs}/server.crt", "private_key": f"{certs}/server.key",
             "client_ca": f"{self.folder}/device-ca.crt"}]
        if self.level >= 12:
            config["listeners"] += [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"], "product": "users"},
                                    {"protocol": "kafka", "type": "tcp", "bind": "127.0.0.1:0", "anonymous": True}]
        config["registration"] = {"bind": "127.0.0.1:0"}
        config["auth"] = {"jwks_file": f"{self.folder}/keys.jwks", "http_url": f"{self.service.url}/auth"}
        config["limits"] = {"loops": 2, "session_expiry_max_s": YEAR_S, "inbox_messages_max": 100_000}
        if self.level >= 21:
            config["limits"]["unfolded_filters_max"] = 2

    def _issue(self, name: str) -> Json:
        """Returns the keys of the configuration that name a new certificate for a link."""
        certs = self.folder / "certs"
        self.run("cert", "issue-node", "--dir=certs", f"--name={name}")
        return {"ca": f"{certs}/ca.crt", "certificate": f"{certs}/nodes/{name}.crt",
                "private_key": f"{certs}/nodes/{name}.key"}

    def _configure_cluster(self) -> None:
        members = [{"id": number, "name": member.folder.name, "address": LINK_ADDRESS.format(number)}
                   for number, member in enumerate(self.nodes, 1)]
        for node in self.nodes:
            node.config["cluster"] = {"name": "released", "sets": 4, "balance_leaders_after_s": 0, "nodes": members,
                                      **self._issue(node.folder.name)}

    def _configure_campuses(self) -> None:
        for number, (node, name) in enumerate(zip(self.nodes, CAMPUSES), 1):
            node.config["cluster"] = {"sets": 2}
            node.config["campus"] = {"name": name, "bind": LINK_ADDRESS.format(number),
                                     "peers": [LINK_ADDRESS.format(3 - number)], **self._issue(name)}

    def spawn(self) -> None:
        for node in self.nodes:
            node.program, node.environment = self.program, self.environment
            node.spawn()

    def start(self) -> None:
        self.spawn()
        for node in self.nodes:
            node.ready()
        self.wait_until_it_serves()

    def wait_until_it_serves(self) -> None:
        if self.absent:
            wait_until("readiness", lambda: all(node.get("/readyz")[0] == 200 for node in self.nodes), 60)
        else:
            wait_until("a healthy cluster", lambda: self.nodes[0].get("/v1/cluster")[1].get("healthy"), 60)

    def leave_out(self, node: Node) -> None:
        """The node is not started or asked any more. If it runs, it goes on until stop() or kill()."""
        self.nodes.remove(node)
        self.absent.append(node)

    def bring_back(self) -> None:
        """Starts the nodes that were left out, and waits until their replicas have caught up."""
        returning, self.absent = self.absent, []
        self.nodes = sorted(self.nodes + returning, key=lambda node: node.folder)
        for node in returning:
            node.program, node.environment = self.program, self.environment
            node.spawn().ready()
        self.wait_until_it_serves()

    def _processes(self) -> list[subprocess.Popen[bytes]]:
        return [node.process for node in self.nodes + self.absent if node.process]

    def stop(self) -> None:
        running = [process for process in self._processes() if process.returncode is None]
        for process in running:
            process.terminate()
        codes = [process.wait(120) for process in running]
        assert not any(codes), f"the nodes ended with {codes}"

    def kill(self) -> None:
        for process in self._processes():
            process.kill()
        for process in self._processes():
            process.wait()

    def next_node(self) -> Node:
        self._turn += 1
        return self.nodes[self._turn % len(self.nodes)]

    def ask(self, method: str, path: str, body: Json | bytes = b"", node: Node | None = None) -> Json:
        """A request that must succeed. It is repeated while there is no leader."""
        end = time.monotonic() + 60
        while True:
            status, answer = (node or self.nodes[0]).send(method, f"/v1/{path}", body)
            if status != 503 or time.monotonic() > end:
                assert status in (200, 201), f"{method} /v1/{path}: {status} {answer}"
                return dict(answer)
            time.sleep(0.1)

    def evaluates(self, version: int) -> bool:
        """Returns whether every node that is not left out evaluates this version of the rules."""
        return [node.get("active") for node in self.ask("GET", "rules")["nodes"]].count(version) >= len(self.nodes)

    def total(self, metric: str) -> float:
        return float(sum(node.metrics().get(metric, 0) for node in self.nodes))

    def connect(self, client: str = "", version: int = 5, will: Will | None = None, password: str = "",
                properties: bytes = b"") -> Connection:
        """Connects to each node in turn, again while there is no leader."""
        end = time.monotonic() + 60
        while True:
            connection = Connection(self.next_node().ports()["listeners"][1 if password else 0]["port"], version)
            code = connection.connect(client, will, password, properties=properties)
            if code == 0:
                return connection
            connection.socket.close()
            assert code in UNAVAILABLE and time.monotonic() < end, f"CONNACK {code:#x} for '{client}'"
            time.sleep(0.1)


def _take_link_addresses(lock: socket.socket) -> bool:
    """An abstract socket is a lock that reaches as far as loopback does, and ends with its process."""
    with contextlib.suppress(OSError):
        lock.bind("\0causeway-released-data")
        return True
    return False


@contextlib.contextmanager
def deployment(program: str, size: int) -> Iterator[Deployment]:
    """Ends the nodes afterwards. After a failure their folder stays."""
    with socket.socket(socket.AF_UNIX) as lock, Service() as service:
        if size > 1:
            wait_until("the end of another hub with these addresses", lambda: _take_link_addresses(lock), 600)
        folder = Path(tempfile.mkdtemp(prefix="causeway-released-"))
        hub = Deployment(os.path.abspath(program), folder, size, service)
        try:
            yield hub
            reports = [line for node in hub.nodes for line in findings(node.folder / "log")]
            assert not reports, reports
        except Exception:
            for log in sorted(folder.glob("n?/log")):
                print(f"--- the end of {log}\n{log.read_text()[-2000:]}")
            raise
        finally:
            hub.kill()
            service.shutdown()
        shutil.rmtree(folder)
