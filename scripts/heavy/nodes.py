"""The processes and volumes of the cluster. Only the main thread starts, ends and watches them."""
import contextlib
import signal
import subprocess
import time
from pathlib import Path
from typing import Any, Callable, Iterator

from rig.cluster import Cluster, Node
from rig.network_namespaces import Network
from rig.process import Failed, require, resident_bytes
from rig.small_disk import SmallDisk

# The shares of inboxes and of the ways between sets follow from this, and must hold a flood beside a full inbox.
DISK_MB = 6144
# This is the only limit that is not the default. The inbox of the subscriber that never returns would else grow to its
# share of the disk, and the size of a snapshot with it.
LIMITS = {"limits": {"inbox_bytes_max": 256 << 20}}
STOP_LIMIT_S = 30  # What scripts/packaging/causeway.service allows beyond leave.within_s
DAMAGED = 3  # the exit status


class Nodes:
    """Every wait goes through `check`, so a process that ends unasked fails the run at once."""

    def __init__(self, folder: Path, network: Network, sets: int, program: str, default_limits: bool) -> None:
        self.cluster = Cluster.make(folder / "c", len(network.nodes), sets, program, hosts=network.hosts,
                                    prefix=network.prefix, overrides=None if default_limits else LIMITS)
        self.all, self.program = self.cluster.nodes, program
        self.spared: Node | None = None  # No fault ends its process.
        self.disks: dict[Node, SmallDisk] = {}
        self.processes: dict[Node, subprocess.Popen[bytes]] = {}
        self.damaged: set[Node] = set()  # These may end with DAMAGED.
        self.excused: set[str] = set()  # what they logged about it
        self.troubled: frozenset[Node] = frozenset()  # The present fault is theirs. Other threads read it.
        self.resident_bytes_max = 0

    def create(self) -> None:
        for node in self.all:
            self.disks[node] = SmallDisk(node.folder / "data", DISK_MB)
            self.start(node)
        self.wait("the new cluster serves", lambda: all(map(serves, self.all)), 60)

    def close(self) -> None:
        for node in list(self.processes):
            self._end(node, signal.SIGKILL)
        for disk in self.disks.values():
            disk.umount()

    def revive(self) -> None:
        """After a fault that broke off: every node has its volume, has room there, and runs."""
        for node, disk in self.disks.items():
            if disk.aside.is_mount():
                if node in self.processes:
                    self._end(node, signal.SIGKILL)
                disk.attach()
            disk.free()
            if node in self.processes and self.processes[node].poll() is None:
                node.signal(signal.SIGCONT)
            else:
                self.start(node)

    def well(self) -> list[Node]:
        return [node for node in self.all if node in self.processes and node not in self.troubled]

    def killable(self) -> list[Node]:
        return [node for node in self.all if node is not self.spared]

    @contextlib.contextmanager
    def trouble(self, *nodes: Node) -> Iterator[None]:
        """In the block, these nodes get no bulk load and no questions."""
        before, self.troubled = self.troubled, self.troubled | set(nodes)
        try:
            yield
        finally:
            self.troubled = before

    @contextlib.contextmanager
    def damage(self, node: Node) -> Iterator[None]:
        """In the block, the node may log that its data is damaged, and end with that status."""
        self.check()
        before = set(self.cluster.findings())
        self.damaged.add(node)
        try:
            yield
        finally:
            self.damaged.remove(node)
            self.excused.update(line for line in set(self.cluster.findings()) - before
                                if line.startswith(f"node {node.number}: ") and " critical " in line)

    def findings(self) -> list[str]:
        return [line for line in self.cluster.findings() if line not in self.excused]

    def start(self, node: Node) -> None:
        self.processes[node] = node.start(self.program)

    def kill(self, node: Node) -> None:
        self._end_as_asked(node, signal.SIGKILL, -signal.SIGKILL)

    def stop(self, node: Node) -> None:
        self._end_as_asked(node, signal.SIGTERM, 0)

    def _end_as_asked(self, node: Node, how: signal.Signals, expected: int) -> None:
        self.check()
        if node in self.processes:
            status = self._end(node, how)
            require(status == expected or (status == DAMAGED and node in self.damaged),
                    f"node {node.number} ended with {status} at {how.name}: {last_line(node)}")

    def _end(self, node: Node, how: signal.Signals) -> int | str:
        process = self.processes.pop(node)
        with contextlib.suppress(OSError, Failed):
            self.resident_bytes_max = max(self.resident_bytes_max, resident_bytes(process.pid, "VmHWM"))
        process.send_signal(how)
        try:
            return process.wait(STOP_LIMIT_S)
        except subprocess.TimeoutExpired:
            process.kill()
            process.wait()
            return f"SIGKILL, {STOP_LIMIT_S} s too late,"

    def check(self) -> None:
        for node, process in list(self.processes.items()):
            if (status := process.poll()) is not None:
                del self.processes[node]
                require(status == DAMAGED and node in self.damaged,
                        f"node {node.number} ended by itself with {status}: {last_line(node)}")

    def within(self, seconds: float, condition: Callable[[], Any]) -> bool:
        """Whether the condition comes true in time."""
        until = time.monotonic() + seconds
        while True:
            self.check()
            if condition():
                return True
            if (left := until - time.monotonic()) <= 0:
                return False
            time.sleep(min(left, 0.2))

    def wait(self, what: str, condition: Callable[[], Any], seconds: float) -> None:
        require(self.within(seconds, condition), f"{what}: not within {seconds} s")

    def sleep(self, seconds: float) -> None:
        self.within(seconds, lambda: False)

    def command(self, at: Node, *words: object) -> None:
        """Runs `causeway cluster WORDS` on the machine of a node, as its operator would. It must succeed."""
        token = ["--token", f"@{at.folder}/data/api-token"] if "--api" in words else []
        command = [*at.prefix, self.program, *token, "cluster", *map(str, words)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
            try:
                self.within(300, lambda: process.poll() is not None)
            finally:
                process.kill()
            said = process.communicate()[0]
        require(process.returncode == 0, f"{' '.join(command)} ended with {process.returncode}: {said[-1000:]}")


def serves(node: Node) -> bool:
    return bool((node.health() or {}).get("serving"))


def last_line(node: Node) -> str:
    return node.log_text().strip().rpartition("\n")[2][:400]
