"""A cluster for the end-to-end tests: that of scripts/rig on loopback addresses of its own, ended by pid."""
import pathlib
import shutil
import tempfile

from hub import wait_until  # also puts scripts/ on the path
from rig.cluster import Cluster, own_hosts

ROOT = pathlib.Path(__file__).resolve().parent.parent.parent
# For requests that cannot be repeated: a leader that moves by itself can leave their outcome unknown.
STEADY_LEADERS = {"cluster": {"balance_leaders_after_s": 0}}


class LocalCluster(Cluster):
    """`with LocalCluster.fresh(program) as cluster`: all sets have leaders; down at the end."""
    own_folder = None

    @classmethod
    def fresh(cls, program, nodes=3, sets=4, rules_dir=None, overrides=None, lanes=True, **more):
        folder = pathlib.Path(tempfile.mkdtemp(prefix="causeway-cluster-"))
        cluster = cls.make(folder / "c", nodes, sets, program, rules_dir, overrides, **{"hosts": own_hosts(), **more})
        cluster.own_folder = folder
        return cluster.mix_lanes() if lanes else cluster

    def __enter__(self):
        try:
            self.heal()
        except BaseException:
            self.__exit__(RuntimeError)
            raise
        return self

    def __exit__(self, kind, *_):
        for node in self.nodes:
            if kind is not None:
                print(f"--- the log of node {node.number} ({node.folder})")
                print(node.log_text()[-3000:] if (node.folder / "log.txt").exists() else "none")
        super().__exit__(kind)
        if self.own_folder and kind is None:
            shutil.rmtree(self.own_folder, ignore_errors=True)

    def terms(self):
        """Of the sets, as each node knows them. All nodes must run. They differ after an election."""
        return [one["term"] for node in self.nodes for one in wait_until("its health", node.health, 90)["sets"]]

    def drain_queue(self, queue, seconds=60):
        """Everything in the queue, through whichever node answers."""
        return wait_until(f"{queue} is drained", lambda: [self.nodes[0].drain_queue(queue)], seconds)[0]
