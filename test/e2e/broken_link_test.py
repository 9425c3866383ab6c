"""Of three nodes, two cannot reach each other. All clients are still served, and an alarm names the link.

The nodes sit in network namespaces, for which it needs root. Without them it is skipped.

Usage: broken_link_test.py PATH_OF_CAUSEWAY
"""
import contextlib
import sys

from fleet import names_in_each_set
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import PUBACK
from rig.network_namespaces import Unsupported, network
from runner import skip
from wire import come_in

SETS = 3
ALARMS = {"alarms": {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 0}}


def broken_links(cluster):
    alarms = cluster.node(3).read("/v1/alarms")["alarms"]
    return sorted(one["id"] for one in alarms if one["kind"] in ("link_broken", "node_away"))


def each_node_leads_its_set(cluster):
    misplaced = [node for node in cluster.nodes if cluster.leaders().get(node.number) != node.number]
    for node in misplaced:
        node.post("/v1/cluster/transfer", {"set": node.number, "node": node.number})
    return not misplaced


def all_reach_all(cluster, stem):
    """Each node has a subscriber in each set, and a publisher that sends to a topic of each set."""
    def connect(node, name):
        return wait_until(f"{name} comes in", lambda: come_in(node, name))

    apps = [connect(node, name).subscribe(f"{stem}/#", 1) for node in cluster.nodes
            for name in names_in_each_set(f"{stem}-app{node.number}-{{}}", SETS)]
    for node in cluster.nodes:
        device = connect(node, f"{stem}-device{node.number}")
        for topic in names_in_each_set(f"{stem}/{{}}", SETS):
            payload = f"{topic} from {node.number}"
            device.publish(topic, payload, 1).expect(PUBACK)
            for app in apps:
                got, packet_id, *_ = app.message()
                assert got == payload, (got, payload)
                app.send(PUBACK, packet_id)


def main():
    with contextlib.ExitStack() as stack:
        try:
            namespaces = stack.enter_context(network(3))
        except Unsupported as why:
            skip(f"no network namespaces: {why}")
        cluster = stack.enter_context(LocalCluster.fresh(sys.argv[1], 3, SETS, None, STEADY_LEADERS | ALARMS,
                                                         hosts=namespaces.hosts, prefix=namespaces.prefix))
        for stem, cuts in (("one-way", [(1, 2)]), ("both-ways", [(1, 2), (2, 1)])):
            wait_until("each node leads its set", lambda: each_node_leads_its_set(cluster), 60, 0.5)
            for source, target in cuts:
                namespaces.drop(source, target)
            # TCP needs both directions, so either cut breaks both connections.
            both = ["link_broken/n1/n2", "link_broken/n2/n1"]
            wait_until("the alarms", lambda: broken_links(cluster) == both, 60, 0.2)
            all_reach_all(cluster, stem)
            namespaces.heal()
            wait_until("the alarms end", lambda: not broken_links(cluster), 60, 0.2)
            all_reach_all(cluster, f"after-{stem}")
            print(f"ok      {stem}", flush=True)


if __name__ == "__main__":
    main()
