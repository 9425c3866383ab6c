"""A second campus of one node, which follows the cluster. No fault strikes it, and at the end it takes over."""
import subprocess
from pathlib import Path
from typing import Callable, Self

from heavy.nodes import DISK_MB, last_line, serves
from rig.campuses import PATIENCE_S, Campuses, configure_link
from rig.cluster import Cluster, Node
from rig.process import wait_until
from rig.small_disk import SmallDisk


class SecondCampus:
    """`with SecondCampus(...)`: its node runs in the block."""

    def __init__(self, folder: Path, first: Cluster, host: str) -> None:
        """Before the nodes of `first` start."""
        self.first, self.cluster = first, Cluster.make(folder / "second", 1, first.sets, first.program, hosts=host)
        self.node = self.cluster.node(1)
        self.process: subprocess.Popen[bytes] | None = None
        configure_link(folder, [first, self.cluster], lambda _, node: node.host)

    def __enter__(self) -> Self:
        self.disk = SmallDisk(self.node.folder / "data", DISK_MB)
        self.process = self.node.start(self.cluster.program)
        return self

    def __exit__(self, *_: object) -> None:
        if self.process and self.process.poll() is None:
            self.process.kill()
            self.process.wait()
            self.process = None
        self.disk.umount()

    def follow(self) -> None:
        self.cluster.wait_serving(limit_s=PATIENCE_S)
        Campuses.do(self.cluster, "follow")
        Campuses.await_copy(self.cluster)

    def problems(self) -> list[str]:
        status = self.process.poll() if self.process else None
        return [] if status is None else [f"the second campus has exited with status {status}: {last_line(self.node)}"]

    def judge(self, contents_at: Callable[[Node], object]) -> list[str]:
        """When the clients are done, it must catch up, take over in a switch, and then show what the first showed."""
        Campuses.await_copy(self.cluster)
        before = contents_at(self.first.node(1))
        Campuses.do(self.cluster, "switch")
        wait_until("the second campus serves", lambda: serves(self.node), PATIENCE_S, 0.2)
        after = contents_at(self.node)
        return [] if before == after else [f"the first campus had {before}, and the second has {after}"]
