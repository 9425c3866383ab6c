"""A cluster on this machine. Its folder holds all that is known of it, so another process can take it over."""
import contextlib
import json
import os
import signal
import subprocess
import time
import urllib.error
from pathlib import Path
from typing import Iterator, Self, Sequence

from rig.direct_http import open_url
from rig.hub import Api, findings
from rig.process import Failed, output_of, wait_until
from rig.report import Json

START_LIMIT_S = 30
STOP_LIMIT_S = 15
HOSTS = "127.0.1.{}"


def own_hosts() -> str:
    """Loopback addresses, with {} for a node's number, that differ from those of other processes."""
    network = os.getpid() % 60000 + 512
    return f"127.{network >> 8}.{network & 255}.{{}}"


def state_of(stat: Path) -> str:
    """The letter of /proc/*/stat; empty: it is just going away."""
    return stat.read_text().rpartition(") ")[2][:1]


class Node(Api):
    tcp = 1883

    def __init__(self, folder: str | Path, number: int, hosts: str, prefix: Sequence[str] = ()) -> None:
        self.folder = Path(folder) / f"n{number}"
        self.number = number
        self.host = hosts.format(number)
        self.api = f"http://{self.host}:8080"
        self.prefix = [word.format(number) for word in prefix]

    @property
    def address(self) -> tuple[str, int]:
        return self.host, self.tcp

    def log_text(self) -> str:
        return (self.folder / "log.txt").read_text()

    @property
    def pid(self) -> int | None:
        with contextlib.suppress(OSError, ValueError):
            pid = int((self.folder / "pid").read_text())
            command = Path(f"/proc/{pid}/cmdline").read_text()
            # Empty: it ended and was not waited for, or it is just changing into the program.
            begins = not command and state_of(Path(f"/proc/{pid}/stat")) not in "ZX"
            if begins or f"{self.folder}/config.json" in command:
                return pid
        return None

    def start(self, program: str) -> subprocess.Popen[bytes]:
        if self.pid:
            raise Failed(f"node {self.number} runs already, as process {self.pid}")
        with contextlib.suppress(OSError):
            (self.folder / "data" / "ports.json").unlink()
        with open(self.folder / "log.txt", "ab") as log:
            process = subprocess.Popen([*self.prefix, program, "serve", "--config", str(self.folder / "config.json")],
                                       stdout=log, stderr=log, start_new_session=True)
        (self.folder / "pid").write_text(str(process.pid))
        return process

    def signal(self, number: int) -> int:
        pid = self.pid
        if pid is None:
            raise Failed(f"node {self.number} does not run")
        os.kill(pid, number)
        # Each thread stops when it is next to run.
        while number == signal.SIGSTOP and any(state not in ("T", "") for state in self.thread_states(pid)):
            time.sleep(0.001)
        return pid

    @staticmethod
    def thread_states(pid: int) -> Iterator[str]:
        for task in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(OSError):
                yield state_of(task / "stat")

    def wait_gone(self, pid: int, limit_s: float) -> bool:
        """Until the process is gone with its locks: a command line is gone earlier."""
        until = time.monotonic() + limit_s
        while time.monotonic() < until:
            try:
                if os.waitpid(pid, os.WNOHANG)[0] == pid:
                    return True
            except ChildProcessError:  # another process started it, or it is reaped already
                if not Path(f"/proc/{pid}").exists():
                    return True
            time.sleep(0.01)
        return False

    def stop(self) -> None:
        pid = self.pid
        if pid is None:
            return
        os.kill(pid, signal.SIGTERM)
        os.kill(pid, signal.SIGCONT)
        if not self.wait_gone(pid, STOP_LIMIT_S):
            os.kill(pid, signal.SIGKILL)
            raise Failed(f"node {self.number} did not end within {STOP_LIMIT_S} s: killed")

    def kill(self) -> None:
        pid = self.signal(signal.SIGKILL)
        self.wait_gone(pid, STOP_LIMIT_S)

    def token(self) -> str | None:
        """What lets this machine in where the API asks everybody who they are; none on loopback."""
        path = self.folder / "data" / "api-token"
        if not path.exists():
            return None
        api = json.loads((self.folder / "config.json").read_text())["api"]
        usual = "loopback" if api["bind"].startswith(("127.", "localhost:", "[::1]")) else "required"
        return path.read_text().strip() if api.get("auth", usual) == "required" else None

    def health(self) -> Json | None:
        try:
            with open_url(f"{self.api}/healthz", timeout=2, context=self.context) as answer:
                return dict(json.load(answer))
        except urllib.error.HTTPError as error:
            with contextlib.suppress(ValueError):
                return dict(json.load(error))
        except OSError:
            pass
        return None


class Cluster:
    """`with Cluster.make(...) as cluster` kills the nodes that run at the end of the block. heal() starts them."""

    def __init__(self, folder: str | Path) -> None:
        self.folder = Path(folder).resolve()
        facts = json.loads((self.folder / "cluster.json").read_text())
        self.program = facts["program"]
        self.sets = facts["sets"]
        self.nodes = [Node(self.folder, number, facts["hosts"], facts["prefix"])
                      for number in range(1, facts["nodes"] + 1)]

    @classmethod
    def make(cls, folder: str | Path, nodes: int, sets: int, program: str, rules: str | Path | None = None,
             overrides: Json | None = None, hosts: str = HOSTS, prefix: Sequence[str] = ()) -> Self:
        """Certificates and configurations, unless they are there. `hosts` with the number of a node is
        its address, `prefix` with it the words before its command."""
        folder = Path(folder).resolve()
        program = str(Path(program).resolve())
        if (folder / "cluster.json").exists():
            return cls(folder)
        certs = folder / "certs"
        certs.mkdir(parents=True)
        output_of(program, "cert", "init", "--dir", certs)
        members = [{"id": i, "name": f"n{i}", "address": f"{hosts.format(i)}:7000"}
                   for i in range(1, nodes + 1)]
        for member in members:
            output_of(program, "cert", "issue-node", "--name", member["name"], "--dir", certs)
        for i in range(1, nodes + 1):
            node = Node(folder, i, hosts)
            node.folder.mkdir()
            config: Json = {
                "node": {"id": f"n{i}", "data_dir": str(node.folder / "data")},
                "listeners": [{"type": "tcp", "bind": f"{node.host}:1883", "anonymous": True,
                               "plaintext": True}],
                "api": {"bind": f"{node.host}:8080", "plaintext": True},
                "cluster": {"name": "local", "sets": sets, "nodes": members, "ca": f"{certs}/ca.crt",
                            "certificate": f"{certs}/nodes/n{i}.crt",
                            "private_key": f"{certs}/nodes/n{i}.key"}}
            if rules:
                config["rules_dir"] = str(rules)
            for key, value in (overrides or {}).items():
                config[key] = config[key] | value if key == "cluster" else value
            (node.folder / "config.json").write_text(json.dumps(config, indent=2) + "\n")
        (folder / "cluster.json").write_text(
            json.dumps({"program": program, "nodes": nodes, "sets": sets, "hosts": hosts,
                        "prefix": list(prefix)}) + "\n")
        return cls(folder)

    def mix_lanes(self) -> Self:
        """Whatever the machine, the nodes get two lanes, one, and one for each set in turn."""
        for node in self.nodes:
            file = node.folder / "config.json"
            config = json.loads(file.read_text())
            config["cluster"].setdefault("lanes", (2, 1, 64)[(node.number - 1) % 3])
            file.write_text(json.dumps(config, indent=2) + "\n")
        return self

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        for node in self.nodes:
            if node.pid:
                node.signal(signal.SIGCONT)
                node.kill()
        if kind is None and (reports := self.findings()):
            raise Failed(reports[:20])

    def findings(self) -> list[str]:
        return [f"node {node.number}: {line}" for node in self.nodes for line in findings(node.folder / "log.txt")]

    def node(self, number: int) -> Node:
        if not 1 <= number <= len(self.nodes):
            raise Failed(f"there is no node {number}: 1 to {len(self.nodes)}")
        return self.nodes[number - 1]

    def add_gateway(self) -> Node:
        return self.add_node(["gateway"])

    def add_node(self, roles: Sequence[str] = ("gateway", "core"), limit_s: float = START_LIMIT_S) -> Node:
        """A node joins and serves. Another process does not learn of it."""
        hosts = json.loads((self.folder / "cluster.json").read_text())["hosts"]
        node, certs = Node(self.folder, len(self.nodes) + 1, hosts), self.folder / "certs"
        name = node.folder.name
        output_of(self.program, "cert", "issue-node", "--name", name, "--dir", certs)
        config = json.loads((self.nodes[0].folder / "config.json").read_text())
        config["node"].update(id=name, data_dir=str(node.folder / "data"), roles=list(roles))
        config["listeners"][0]["bind"] = f"{node.host}:1883"
        config["api"]["bind"] = f"{node.host}:8080"
        config["cluster"].update(seeds=[one["address"] for one in config["cluster"].pop("nodes")],
                                 address=f"{node.host}:7000", certificate=f"{certs}/nodes/{name}.crt",
                                 private_key=f"{certs}/nodes/{name}.key")
        node.folder.mkdir()
        (node.folder / "config.json").write_text(json.dumps(config, indent=2) + "\n")
        self.nodes.append(node)
        node.start(self.program)
        self.wait_serving([node.number], limit_s)
        return node

    def wait_serving(self, numbers: Sequence[int] | None = None, limit_s: float = START_LIMIT_S) -> None:
        until = time.monotonic() + limit_s
        waiting = [self.node(number) for number in numbers] if numbers else list(self.nodes)
        while waiting:
            healthy = []
            for node in waiting:
                health = node.health()
                if health and health.get("serving"):
                    healthy.append(node)
            waiting = [node for node in waiting if node not in healthy]
            for node in waiting:
                if node.pid is None:
                    raise Failed(f"node {node.number} ended: see {node.folder}/log.txt")
            if waiting and time.monotonic() > until:
                raise Failed(f"node {waiting[0].number} does not serve: see {waiting[0].folder}/log.txt"
                             f" ({waiting[0].health()})")
            time.sleep(0.05)

    def leaders(self) -> dict[int, int]:
        """{set: node} as the living nodes say, the highest term wins."""
        best: dict[int, tuple[int, int]] = {}
        for node in self.nodes:
            for one in (node.health() or {}).get("sets", []):
                if one["leader"] and one["term"] >= best.get(one["set"], (0, 0))[0]:
                    best[one["set"]] = (one["term"], one["leader"])
        return {number: leader for number, (term, leader) in best.items()}

    def has_network(self) -> bool:
        return bool(self.nodes[0].prefix)

    def down(self) -> None:
        for node in self.nodes:
            node.stop()

    def heal(self, limit_s: float = START_LIMIT_S) -> None:
        """Every node runs and every set has a leader that all know."""
        for node in self.nodes:
            if node.pid is None:
                node.start(self.program)
            else:
                node.signal(signal.SIGCONT)
        self.wait_serving(limit_s=limit_s)

    def leader_of(self, number: int) -> Node:
        """The node that leads a set, as living nodes know it."""
        return self.node(wait_until(f"a leader of set {number}", lambda: self.leaders().get(number)))

    def addresses(self, first: int = 1) -> list[tuple[str, int]]:
        """Of all nodes, beginning with one of them: where devices go in turn."""
        count = len(self.nodes)
        return [self.node((first - 1 + i) % count + 1).address for i in range(count)]
