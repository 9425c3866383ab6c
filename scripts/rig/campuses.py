"""Two clusters on this machine that are configured to be each other's second campus."""
import contextlib
import json
import os
import subprocess
import time
from pathlib import Path
from typing import Callable, Iterator, Self, Sequence

from rig.cluster import Cluster, Node, own_hosts
from rig.network_namespaces import Network, network, run
from rig.process import output_of, require, wait_until
from rig.report import Json

NAMES = ("east", "west")
PATIENCE_S = 120


class FarLink:
    """A line between the two namespaces of a network, on which vde's wirefilter delays and loses packets."""

    def __init__(self, spaces: Network) -> None:
        self.spaces = [f"{spaces.tag}n{side + 1}" for side in range(2)]

    @staticmethod
    def address(side: int) -> str:
        return f"10.89.0.{side + 1}"

    def _set_neighbours(self, group: str) -> None:
        for side, space in enumerate(self.spaces):
            run("ip", "-n", space, "neigh", "replace", self.address(1 - side), "dev", f"far{side}",
                "lladdr", f"02:00:00:00:{group}:0{1 - side}", "nud", "permanent")

    def cut(self) -> None:
        """Packets go to an address that nobody has, so neither side is told."""
        self._set_neighbours("ff")

    def heal(self) -> None:
        self._set_neighbours("00")

    @contextlib.contextmanager
    def laid(self, folder: Path, delay_ms: int, loss_percent: float) -> Iterator[Self]:
        with contextlib.ExitStack() as stack:
            def start(tap: str, *words: str) -> None:
                # Each ends when its input does.
                process = stack.enter_context(subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL))
                stack.callback(process.kill)
                wait_until(tap, lambda: run("ip", "link", "show", tap, check=False).returncode == 0)
            start("far0", "vde_switch", "--hub", "--tap", "far0", "--sock", str(folder / "vde"))
            wait_until("the switch", (folder / "vde" / "ctl").exists)
            start("far1", "wirefilter", "-v", f"{folder / 'vde'}:tap://far1", "-d", str(delay_ms),
                  "-l", str(loss_percent))
            for side, space in enumerate(self.spaces):
                run("ip", "link", "set", f"far{side}", "address", f"02:00:00:00:00:0{side}", "netns", space)
                Network.attach(["-n", space], f"far{side}", self.address(side))
            self.heal()
            yield self


def command(program: str, node: Node, *words: object) -> subprocess.CompletedProcess[str]:
    """A `causeway campus` command that asks this node."""
    token = {"CAUSEWAY_TOKEN": found} if (found := node.token()) else {}
    return subprocess.run([program, "campus", *map(str, words), "--api", node.api], capture_output=True, text=True,
                          env=os.environ | token, timeout=PATIENCE_S)


def edit_configs(cluster: Cluster, section: str, keys: Json) -> None:
    for node in cluster.nodes:
        file = node.folder / "config.json"
        config = json.loads(file.read_text())
        config[section] = config.get(section, {}) | keys
        file.write_text(json.dumps(config, indent=2) + "\n")


def configure_link(folder: Path, sides: Sequence[Cluster], host_of: Callable[[int, Node], str]) -> None:
    """Before their start, makes two clusters each other's second campus. `host_of` gets the index of the side."""
    def address(side: int, node: Node) -> str:
        return f"{host_of(side, node)}:{7100 + node.number}"
    certs, program = folder / "link", sides[0].program
    output_of(program, "cert", "init", "--dir", certs)
    for side, (name, cluster) in enumerate(zip(NAMES, sides)):
        output_of(program, "cert", "issue-node", "--name", name, "--dir", certs)
        for node in cluster.nodes:
            file = node.folder / "config.json"
            file.write_text(json.dumps(json.loads(file.read_text()) | {"campus": {
                "name": name, "bind": address(side, node), "server_reference": f"{cluster.node(1).host}:1883",
                "peers": [address(1 - side, peer) for peer in sides[1 - side].nodes], "ca": f"{certs}/ca.crt",
                "certificate": f"{certs}/nodes/{name}.crt", "private_key": f"{certs}/nodes/{name}.key"}}))


class Campuses:
    """`with Campuses(...) as both` kills the nodes that run at the end of the block. start() starts them."""

    def __init__(self, folder: Path, program: str, nodes: int, sets: int, rules: Path | None = None,
                 overrides: Json | None = None, link: FarLink | None = None) -> None:
        self.program, self.folder, self.link = program, folder, link
        self.sides: list[Cluster] = []
        for side, name in enumerate(NAMES):
            hosts, prefix = own_hosts().format(f"{side + 1}{{}}"), []
            if link:
                hosts, prefix = f"10.88.{side + 1}.1{{}}", ["ip", "netns", "exec", link.spaces[side]]
                for number in range(1, nodes + 1):
                    Network.attach(["-n", link.spaces[side]], "eth0", hosts.format(number))
            self.sides.append(Cluster.make(folder / name, nodes, sets, program, rules, overrides, hosts, prefix))
        self.east, self.west = self.sides
        configure_link(folder, self.sides, lambda side, node: link.address(side) if link else node.host)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        try:
            self.east.__exit__(kind)
        finally:
            self.west.__exit__(kind)

    def start(self) -> Self:
        """Every node runs, and its control group has a leader."""
        for cluster in self.sides:
            for node in cluster.nodes:
                if node.pid is None:
                    node.start(self.program)
        for cluster in self.sides:
            if self.status(cluster)["own"]["role"] in ("alone", "first"):
                wait_until("it serves or is sealed", lambda: self.status(cluster)["own"]["role"] not in (
                    "alone", "first") or all((one.health() or {}).get("serving") for one in cluster.nodes), PATIENCE_S)
        return self

    @staticmethod
    def status(cluster: Cluster) -> Json:
        def ask() -> Json | None:
            answers = (node.get("/v1/campus") for node in cluster.nodes if node.pid)
            return next((dict(body) for code, body in answers if code == 200), None)
        return dict(wait_until("the status of a campus", ask, PATIENCE_S, 0.05))

    @staticmethod
    def do(cluster: Cluster, *words: object) -> str:
        """Repeats the command until it is taken, as an operator would while the campuses are not ready for it."""
        until = time.monotonic() + PATIENCE_S
        while (done := command(cluster.program, cluster.node(1), *words)).returncode != 0:
            require(time.monotonic() < until, f"campus {words}: {done.stdout}{done.stderr}")
            time.sleep(0.2)
        return done.stdout

    def await_role(self, cluster: Cluster, role: str) -> None:
        wait_until(f"it is {role}", lambda: self.status(cluster)["own"]["role"] == role, PATIENCE_S, 0.05)

    @classmethod
    def await_copy(cls, second: Cluster) -> None:
        """It holds all that the other campus has acknowledged until now."""
        begun = time.monotonic()

        def has_it() -> bool:
            passed_ms = (time.monotonic() - begun) * 1000
            status = cls.status(second)
            return bool(status["cut"] and not status["own"]["doing"] and status["own"]["role"] == "second"
                        and status["lag_ms"] < passed_ms)
        wait_until("the copy is up to date", has_it, PATIENCE_S, 0.1)


@contextlib.contextmanager
def far_link(folder: Path, delay_ms: int, loss_percent: float = 0) -> Iterator[FarLink]:
    """Each way has that delay. This thread moves to a namespace from which it reaches both sides without any."""
    with network(2) as spaces, FarLink(spaces).laid(folder, delay_ms, loss_percent) as link:
        yield link
