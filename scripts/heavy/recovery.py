"""What a cluster owes when a fault is over, while the load goes on: within 30 s every node serves, every replica has
caught up, and every set acknowledges. It also counts the replicas that needed a snapshot for that."""
import time

from heavy.devices import Devices
from heavy.nodes import Nodes
from rig.cluster import Node
from rig.process import require
from rig.report import Json

LIMIT_S = 30
REPLICAS = 3  # cluster.replicas


def sets_of(node: Node) -> dict[int, Json]:
    """What the node says of each set; nothing if it does not answer."""
    return {one["set"]: one for one in (node.health() or {}).get("sets", [])}


class Recovery:
    def __init__(self, nodes: Nodes, devices: Devices) -> None:
        self.nodes, self.devices = nodes, devices
        self.limit_s = LIMIT_S
        self.snapshots = 0
        self.slowest_s = 0.0
        self._refilled: set[tuple[Node, int]] = set()  # the replicas that get a snapshot after the present fault

    def note_snapshots(self, node: Node, sets: list[int]) -> None:
        self._refilled.update((node, number) for number in sets)

    def demand(self) -> float:
        """Returns how many seconds it took."""
        began, unanswered = time.monotonic(), self.devices.watch_answers()
        earlier: Json = {}
        lacks: list[str] = []

        def recovered() -> bool:
            nonlocal earlier, lacks
            status, view = self.nodes.all[0].get("/v1/cluster")
            # The log grows all the while, so replicas are held to what was committed one look earlier.
            lacks = self._lacks(view, earlier) if status == 200 else [f"node 1 answers {status}: {view}"]
            lacks += [f"no acknowledgement on {topic}" for topic in unanswered()]
            earlier = view if status == 200 else {}
            return not lacks
        done = self.nodes.within(self.limit_s, recovered)
        took = time.monotonic() - began
        self.snapshots += len(self._refilled)
        self._refilled.clear()
        require(done and took <= self.limit_s + 1, f"not recovered {took:.0f} s after the fault: {'; '.join(lacks)}")
        self.slowest_s = max(self.slowest_s, took)
        return took

    def _lacks(self, view: Json, earlier: Json) -> list[str]:
        lacks: list[str] = view["problems"] + view["under_way"]
        committed = {one["set"]: one.get("commit_index") for one in earlier.get("sets", [])}
        lacks += [f"set {one['set']} has {len(one['replicas'])} replicas" for one in view["sets"]
                  if len(one["replicas"]) < min(REPLICAS, len(self.nodes.all))]
        ids = {one["name"]: one["id"] for one in view["nodes"]}
        for node in self.nodes.all:
            health, name = node.health() or {}, f"n{node.number}"
            if health.get("status") != "ok" or name not in ids:
                lacks.append(f"{name} is {health.get('status', 'silent')}")
            own = {one["set"]: one for one in health.get("sets", [])}
            self.note_snapshots(node, [number for number, one in own.items() if one["receives_snapshot"]])
            for one in view["sets"]:
                number = one["set"]
                # /healthz does not tell of the control group. If that lags, `under_way` says so.
                if number != 0 and any(replica["node"] == ids.get(name) for replica in one["replicas"]):
                    applied, wanted = own.get(number, {}).get("applied_index", 0), committed.get(number)
                    if wanted is None or applied < wanted:
                        lacks.append(f"set {number}: {name} has applied {applied} of {wanted}")
        return lacks
