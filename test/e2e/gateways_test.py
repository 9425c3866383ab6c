"""Nodes that are only gateways have no links to each other, and still speak for the whole cluster.

Three core nodes and three gateways; each test goes on from what the one before left.

Usage: gateways_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import json
import os
import pathlib
import socket
import subprocess
import sys

from backups import api_of
from client import V5, Client
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from runner import chosen_tests, run_tests

cluster = None


def dialed_by(node):
    """The numbers of the nodes to whose link port this one has a connection."""
    own = set()
    for descriptor in pathlib.Path(f"/proc/{node.pid}/fd").iterdir():
        with contextlib.suppress(OSError):
            own.add(os.readlink(descriptor))
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    ends = {row[2] for row in rows if row[3] == "01" and f"socket:[{row[9]}]" in own}
    return {one.number for one in cluster.nodes
            if f"{int.from_bytes(socket.inet_aton(one.host), sys.byteorder):08X}:{7000:04X}" in ends}


def silent_for(node):
    """The nodes that are not alive in this node's status, if a question to all misses the same ones."""
    dead = sorted(one["name"] for one in node.read("/v1/cluster")["nodes"] if not one["alive"])
    return dead if dead == sorted(node.read("/v1/cluster/resources")["missing_nodes"]) else None


def away_for(node):
    return sorted(one["id"] for one in node.read("/v1/alarms")["alarms"] if one["id"].startswith("node_away/"))


def backup_by(node, name):
    done = subprocess.run([cluster.program, "backup", "create", str(cluster.folder / name), *api_of(node)],
                          capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done
    return done.stdout + done.stderr


def test_gateways_dial_only_core_nodes():
    for node in cluster.nodes:
        wanted = {1, 2, 3, 4, 5, 6} - {node.number} if node.number <= 3 else {1, 2, 3}
        wait_until(f"the links of node {node.number}", lambda: dialed_by(node) == wanted)


def test_six_gateways_share_the_windows_of_four():
    gateway = cluster.node(5)
    loops = sum(name.read_text().startswith("gateway-")
                for name in pathlib.Path(f"/proc/{gateway.pid}/task").glob("*/comm"))
    first_window = 2 * (4 * 16 // 6)
    wait_until("its windows", lambda: gateway.metrics()["causeway_pacing_window"] == loops * 2 * first_window)


def test_a_gateway_answers_for_the_others():
    asked, other = cluster.node(4), cluster.node(5)
    wait_until("all answer", lambda: silent_for(asked) == [] and asked.read("/v1/cluster")["healthy"])
    wait_until("no node is away", lambda: away_for(asked) == [])
    client = Client("elsewhere", V5).connect(other)
    assert client.subscribe("news", 1) == [1]
    wait_until("the client is found", lambda: '"n5"' in json.dumps(asked.get("/v1/clients/elsewhere")[1]))
    Client("here", V5).connect(asked).publish("news", "hello", 1)
    wait_until("the message", lambda: client.messages)
    client.disconnect()
    assert "n6" not in backup_by(asked, "whole")


def test_a_killed_gateway_is_missed_by_another():
    asked = cluster.node(4)
    cluster.node(6).kill()
    wait_until("n6 is missed", lambda: silent_for(asked) == ["n6"])
    wait_until("its alarm", lambda: away_for(asked) == ["node_away/n6"])
    said = backup_by(asked, "without")
    assert "n6" in said and "n5" not in said, said
    cluster.heal()
    wait_until("n6 is back", lambda: silent_for(asked) == [])


def test_another_core_node_relays_when_the_leader_is_killed():
    asked = cluster.node(4)
    leader = wait_until("a leader", lambda: asked.read("/v1/cluster")["sets"][0]["leader"])
    cluster.node(leader).kill()
    wait_until("only the leader is missed", lambda: silent_for(asked) == [f"n{leader}"])
    wait_until("only its alarm", lambda: away_for(asked) == [f"node_away/n{leader}"])
    assert dialed_by(asked) == {1, 2, 3} - {leader}


def main():
    global cluster
    alarms = {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 0}
    with LocalCluster.fresh(sys.argv[1], sets=2, overrides=STEADY_LEADERS | {"alarms": alarms}) as cluster:
        for _ in range(3):
            cluster.add_gateway()
        run_tests(chosen_tests(sys.modules[__name__]), chained=True)


if __name__ == "__main__":
    main()
