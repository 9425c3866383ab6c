"""Samples the memory, descriptors and disk of each node from outside, writes them to a file, and judges them."""
import collections
import contextlib
import os
import threading
import time
from pathlib import Path
from typing import Callable

from rig.cluster import Node
from rig.process import Failed, bytes_in, resident_bytes
from soak import plateau
from soak.plateau import Allowance

EVERY_S = 2
JUDGED_FROM_S = 1800  # The first third of a shorter run is over before the streams have reached their retention.
MIB = 1 << 20
ALLOWANCES = {
    "memory_bytes": Allowance(16 * MIB),
    "descriptors": Allowance(32),  # The log alone has up to 32, as its segments come and go.
    # The log may take any size up to wal.bytes_max, and frees a segment only when it is above that.
    "log_bytes": Allowance(0, 0, limit=(1024 + 64) * MIB),
    "other_disk_bytes": Allowance(32 * MIB)}
OF_A_PROCESS = ("memory_bytes", "descriptors")  # A restart hides their growth.


def measure(node: Node, pid: int) -> list[int]:
    """In the order of ALLOWANCES. The file `filler` is that of the fault full_disk."""
    data = node.folder / "data"
    others = [path for path in data.iterdir() if path.name not in ("wal", "filler")]
    return [resident_bytes(pid), len(os.listdir(f"/proc/{pid}/fd")), bytes_in(data / "wal"),
            sum(bytes_in(path) if path.is_dir() else path.stat().st_size for path in others)]


class Usage:
    def __init__(self, path: Path, nodes: dict[str, Node]) -> None:
        self.path, self.nodes = path, nodes
        self.samples: dict[tuple[str, str], list[tuple[float, int]]] = collections.defaultdict(list)
        self.pids: dict[str, set[int]] = collections.defaultdict(set)
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def start(self) -> None:
        self._thread.start()

    def stop(self) -> None:
        self._over.set()
        if self._thread.is_alive():
            self._thread.join()

    def _run(self) -> None:
        began = time.monotonic()
        with open(self.path, "w", buffering=1) as file:
            print("seconds", "node", "pid", *ALLOWANCES, sep=",", file=file)
            while not self._over.wait(EVERY_S):
                for name, node in self.nodes.items():
                    with contextlib.suppress(OSError, Failed):  # The process or a file has just gone.
                        if pid := node.pid:
                            at, values = round(time.monotonic() - began, 1), measure(node, pid)
                            print(at, name, pid, *values, sep=",", file=file)
                            self.pids[name].add(pid)
                            for what, value in zip(ALLOWANCES, values):
                                self.samples[name, what].append((at, value))

    def judge(self, seconds: float, spared: list[Node], say: Callable[[str], None]) -> list[str]:
        """Returns what is wrong. Memory and descriptors count only on the `spared` nodes, which were never killed."""
        wrong = [f"{name} was to have one process, and has had {len(self.pids[name])}"
                 for name, node in self.nodes.items() if node in spared and len(self.pids[name]) != 1]
        if seconds < JUDGED_FROM_S:
            say(f"the plateau is not judged in a run of less than {JUDGED_FROM_S} s; the samples are in {self.path}")
            return wrong
        for name, node in self.nodes.items():
            for what, allowance in ALLOWANCES.items():
                if node not in spared and what in OF_A_PROCESS:
                    continue
                if not (verdict := plateau.judge(self.samples[name, what], seconds, allowance)):
                    wrong.append(f"{what} of {name}: too few samples")
                    continue
                told = f"{what} of {name}: from {verdict.before:,} to {verdict.after:,}, at most {verdict.allowed:,}"
                say(told)
                if not verdict.is_plateau:
                    wrong.append(f"no plateau in {told}; see {self.path}")
        return wrong
