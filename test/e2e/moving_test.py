"""A cluster that moves to other addresses, and lists that are the same whichever node is asked.

One cluster of three nodes; each test goes on from what the one before left.

Usage: moving_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import json
import shutil
import subprocess
import sys

import membership_test
from client import V5, Client
from fleet import names_in_each_set
from hub import wait_until
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests, skip

SETS = 4
QUEUES = names_in_each_set("jobs-{}", SETS)
TOPICS = names_in_each_set("count/{}/up", SETS)
RULES = [{"id": "all", "sql": "SELECT topic FROM 'count/#'", "actions": [{"queue": {"name": "counted"}}]}]
cluster = None


def configure(node, port, listed):
    """The node listens for others on `port`; `listed` are the ports of the nodes in its configuration."""
    path = node.folder / "config.json"
    config = json.loads(path.read_text())
    config["cluster"]["nodes"] = [
        {"id": i, "name": f"n{number}",
         "address": f"{cluster.node(number).host}:{port if number == node.number else at}"}
        for i, (number, at) in enumerate(sorted(listed.items()), 1)]
    path.write_text(json.dumps(config))


def addresses(node):
    """As the node's API shows them; None: not all nodes are there."""
    status, view = node.get("/v1/cluster")
    alive = status == 200 and view["healthy"]
    return {one["name"]: int(one["address"].rpartition(":")[2]) for one in view["nodes"]} if alive else None


def wait_for(ports):
    for node in cluster.nodes:
        wait_until(f"node {node.number} finds all at {ports}", lambda: addresses(node) == ports, 40)
    cluster.wait_serving()


def stop_all():
    for node in cluster.nodes:
        node.stop()


def send_everywhere(node):
    for queue in QUEUES:
        status, answer = node.post(f"/v1/queues/{queue}/messages", {"payload": "x"})
        assert status == 201, (status, answer)


def listed(node):
    status, answer = node.get("/v1/queues")
    assert status == 200 and answer["missing_sets"] == [], answer
    return {one["name"]: one["messages"] for one in answer["queues"]}


def cli(*words):
    """causeway WORDS, by way of node 1."""
    return subprocess.run([cluster.program, *words, "--api", cluster.node(1).api], capture_output=True, text=True)


def test_every_node_lists_all_queues_and_counts():
    cluster.heal()
    send_everywhere(cluster.node(1))
    client = Client("count", V5).connect(cluster.node(2))
    for topic in TOPICS:
        client.publish(topic, "x", 1)
    client.disconnect()
    want = {**{queue: 1 for queue in QUEUES}, "counted": SETS}
    for node in cluster.nodes:
        assert listed(node) == want, listed(node)
        status, rule = node.get("/v1/rules/all/metrics")
        assert status == 200 and rule["matched"] == SETS and rule["actions"][0]["sent"] == SETS, rule
    shown = subprocess.run([cluster.program, "queue", "list", "--api", cluster.node(3).api], capture_output=True,
                           text=True)
    assert shown.returncode == 0 and all(queue in shown.stdout for queue in want), shown
    status = subprocess.run([cluster.program, "rules", "status", "--api", cluster.node(3).api], capture_output=True,
                            text=True)
    assert "version 0" not in status.stdout and status.stdout.count("its own files") == 3, status


def test_a_part_that_is_missing_or_old_is_named():
    for number in (2, 3):
        cluster.node(number).kill()
    # Node 1 goes on for a moment with the sets that it leads.
    wait_until("sets without a leader are named", lambda: cluster.node(1).get("/v1/queues")[1]["stale_sets"], 20)
    status, answer = cluster.node(1).get("/v1/queues")
    assert status == 200 and not answer["missing_sets"], answer
    assert {one["name"] for one in answer["queues"]} == {*QUEUES, "counted"}, answer
    shown = cli("queue", "list")
    assert "does not answer: its part of the numbers may be old" in shown.stderr, shown
    status, rule = cluster.node(1).get("/v1/rules/all/metrics")
    assert status == 200 and rule["missing_nodes"] == ["n2", "n3"], rule
    cluster.heal()


def test_the_whole_cluster_moves():
    stop_all()
    ports = {1: 7101, 2: 7102, 3: 7103}
    for node in cluster.nodes:
        configure(node, ports[node.number], ports)
    cluster.heal()
    wait_for({"n1": 7101, "n2": 7102, "n3": 7103})
    send_everywhere(cluster.node(2))
    assert all(listed(node)[queue] == 2 for node in cluster.nodes for queue in QUEUES)


def test_one_node_moves_while_the_others_run():
    node = cluster.node(3)
    node.stop()
    configure(node, 7203, {3: 7203})  # it lists itself alone
    cluster.heal()
    wait_for({"n1": 7101, "n2": 7102, "n3": 7203})


def test_nodes_that_find_nobody_are_looked_for_where_an_operator_says():
    stop_all()
    for node in cluster.nodes:
        configure(node, 7300 + node.number, {node.number: 7300 + node.number})
        node.start(cluster.program)
    wait_until("node 1 answers", lambda: cluster.node(1).get("/v1/cluster")[0] == 200, 40)
    status = cli("cluster", "status")
    assert status.returncode == 1 and "n2 does not answer; it is looked for at" in status.stdout, status
    refused = cli("cluster", "move-address", "n2", "nowhere")
    assert refused.returncode == 2 and "ADDRESS:PORT" in refused.stderr, refused
    # Nothing can be decided before node 1 finds one of them.
    for number in (2, 3):
        moved = cli("cluster", "move-address", f"n{number}", f"{cluster.node(number).host}:{7300 + number}")
        assert moved.returncode == 0, moved
    wait_for({"n1": 7301, "n2": 7302, "n3": 7303})


def test_low_disk_space_is_a_problem():
    reserve = 1 << 40  # the largest
    node = cluster.node(3)
    if shutil.disk_usage(node.folder).free > reserve:
        skip("this disk is too large to be low")
    path = node.folder / "config.json"
    config = path.read_text()
    node.stop()
    path.write_text(json.dumps({**json.loads(config), "store": {"disk_reserve_bytes": reserve}}))
    node.start(cluster.program)
    wait_until("the cluster tells of it", lambda: "n3 is low on disk" in cli("cluster", "status").stdout, 40)
    status = cli("cluster", "status")
    assert status.returncode == 1 and "disk low" in status.stdout, status
    wait_until("its log tells of it", lambda: "for lack of disk space" in node.log_text())
    node.stop()
    path.write_text(config)
    cluster.heal()
    wait_until("it is over", lambda: cli("cluster", "status").returncode == 0, 40)


def test_a_node_that_joined_asks_its_seeds():
    membership_test.cluster = cluster
    joined = membership_test.add_node(4)
    path = joined.folder / "config.json"
    config = json.loads(path.read_text())
    own = config["cluster"]
    own["seeds"] = [f"{cluster.node(1).host}:7301"]
    path.write_text(json.dumps(config))
    done = subprocess.run([cluster.program, "cluster", "join", "--config", str(path)], capture_output=True, text=True)
    assert done.returncode == 0, done
    cluster.nodes.append(joined)
    cluster.heal()
    wait_for({"n1": 7301, "n2": 7302, "n3": 7303, "n4": 7000})
    stop_all()
    ports = {1: 7401, 2: 7402, 3: 7403}
    for number in ports:
        configure(cluster.node(number), ports[number], ports)
    own.update(address=f"{joined.host}:7404", seeds=[f"{cluster.node(2).host}:7402"])
    path.write_text(json.dumps(config))
    cluster.heal()
    wait_for({"n1": 7401, "n2": 7402, "n3": 7403, "n4": 7404})


def main():
    global cluster
    cluster = LocalCluster.fresh(sys.argv[1], sets=SETS, overrides={
        "wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}})
    rules = cluster.folder / "rules"
    rules.mkdir()
    (rules / "all.json").write_text(json.dumps(RULES))
    for node in cluster.nodes:
        path = node.folder / "config.json"
        path.write_text(json.dumps({**json.loads(path.read_text()), "rules_dir": str(rules)}))
    with cluster:
        run_tests(chosen_tests(sys.modules[__name__]), chained=True)


if __name__ == "__main__":
    main()
