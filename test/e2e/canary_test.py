"""A version of the rules is tried on a share of the clients of three nodes, and promoted or withdrawn.

Usage: canary_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import concurrent.futures
import contextlib
import itertools
import json
import os
import socket
import subprocess
import sys

from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import PUBLISH, connect_packet, packet, text
from runner import chosen_tests, run_tests

PROGRAM = os.path.abspath(sys.argv[1])
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}
CLIENTS = [f"c{number}" for number in range(60)]
ROUNDS = itertools.count()


def until(what, condition):
    return wait_until(what, condition, 90, 0.05)


def living():
    return [node for node in cluster.nodes if node.pid]


def rules(name, more="", where=""):
    return [{"id": "up", "sql": f"SELECT clientid, payload.round AS r, '{name}' AS v{more} FROM 'up/#' {where}",
             "actions": [{"queue": {"name": "out"}}]}]


def put(objects, **more):
    body = {"files": [{"name": "rules.json", "text": json.dumps(objects)}], **more}
    return until("an answer",
                 lambda: (got := living()[0].send("PUT", "/v1/rules?confirm=true", body))[0] != 503 and got)


def is_active(version):
    def reached():
        answers = [node.get("/v1/rules")[1] for node in cluster.nodes]
        return all([one["active"] for one in answer.get("nodes", [])] == [version] * 3 for answer in answers)
    return until(f"version {version} on every node", reached)


def apply(objects):
    status, answer = put(objects)
    assert status == 200 and is_active(answer["active"]), answer
    until("no canary runs", lambda: all(canary(node)["state"] != "running" for node in cluster.nodes))
    return answer["active"]


def canary(node=None):
    return (node or living()[0]).read("/v1/rules/canary")


def all_try():
    until("all nodes try it", lambda: all(canary(node).get("missing_nodes") == [] for node in cluster.nodes))
    return canary()["version"]


def run(*words, status=0):
    done = subprocess.run([PROGRAM, "rules", *words, "--api", living()[0].api], capture_output=True, text=True,
                          timeout=100)
    assert done.returncode == status, done
    return done.stdout + done.stderr


@contextlib.contextmanager
def applying(objects, *words):
    (cluster.folder / "draft.json").write_text(json.dumps(objects))
    command = [PROGRAM, "rules", "apply", cluster.folder / "draft.json", *words, "--yes", "--api", living()[0].api]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def is_acknowledged(client, number):
    """Each round has another node and another topic for the client."""
    nodes = living()
    with contextlib.suppress(OSError), socket.create_connection(nodes[number % len(nodes)].address, 30) as device:
        device.sendall(connect_packet(client, version=4, keep_alive_s=0))
        if device.recv(4, socket.MSG_WAITALL) == b"\x20\2\0\0":
            payload = json.dumps({"round": number, "zero": 0}).encode()
            device.sendall(packet(PUBLISH << 4 | 2, text(f"up/{client}-{number}") + b"\0\1" + payload))
            return device.recv(4, socket.MSG_WAITALL) == b"\x40\2\0\1"


def publish():
    """One message of each client."""
    number = next(ROUNDS)
    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        list(pool.map(lambda client: until("a PUBACK", lambda: is_acknowledged(client, number)), CLIENTS))
    return number


def served_by(name):
    """The clients whose next message that version takes. Each message is taken by one version."""
    number, got = publish(), set()

    def all_came():
        got.update((one["clientid"], one["v"]) for one in map(json.loads, cluster.drain_queue("out"))
                   if one["r"] == number)
        return len(got) >= len(CLIENTS)
    until("an output of each client", all_came)
    assert sorted(client for client, _ in got) == sorted(CLIENTS), got
    return {client for client, version in got if version == name}


def publish_until(what, condition):
    until(what, lambda: (publish(), condition())[1])


def ends_under_load(objects, *words):
    with applying(objects, *words) as process:
        publish_until("its end", lambda: process.poll() is not None)
        return process.returncode, process.stdout.read()


def test_what_cannot_be_tried_is_refused():
    def refused(objects, why):
        status, answer = put(objects, canary={"percent": 5})
        assert status == 409 and why in answer["error"], answer

    def shared(function):
        return {"id": "all", "sql": f"SELECT {function} AS n FROM 'shared' GROUP BY 'all'"}
    if cluster.node(1).read("/v1/rules")["active"] == 0:
        assert "there has been no canary" in run("canary")
    sink = {"sink": "log", "type": "console"}
    version = apply([sink, shared("counter()")])
    refused([{"sink": "log", "type": "http", "url": "http://127.0.0.1:1/"}, shared("counter()")], "the sink log")
    refused([sink, shared("previous(payload)")], "the rule all")
    for wish in ({}, {"percent": 0}, {"percent": 101}, {"percent": 5, "for_s": 0}, {"percent": 5, "share": 1}, 5):
        assert put(rules("a"), canary=wish)[0] == 400, wish
    assert cluster.node(2).send("DELETE", "/v1/rules/canary", b"")[0] == 409
    assert "no canary runs" in run("canary", "--promote", status=2)
    assert cluster.node(1).read("/v1/rules")["versions"][-1]["version"] == version, "nothing was stored"


def test_the_same_share_of_clients_tries_it_until_it_is_promoted_by_hand():
    apply(rules("old"))
    with applying(rules("new"), "--canary", "30%", "--manual", "--for", "1s", "--min-messages", "1") as process:
        assert process.wait(100) == 0 and "runs for 30 % of the clients" in process.stdout.read()
    version = all_try()
    chosen = served_by("new")
    assert 8 <= len(chosen) <= 28, chosen
    assert served_by("new") == chosen == served_by("new")
    until("the counts", lambda: canary(cluster.node(2))["messages"] >= 3 * len(chosen))
    until("it is found good", lambda: canary()["reason"].startswith("no fault in"))
    counts, = until("all counts", lambda: (told := canary())["missing_nodes"] == [] and told)["rules"]
    assert counts["canary"]["passed"] == counts["active"]["passed"] > 0, counts
    assert "--promote" in run("canary")
    status, answer = put(rules("third"), canary={"percent": 5})
    assert status == 409 and f"version {version} is being tried" in answer["error"], answer
    assert "promoted" in run("canary", "--promote") and is_active(version)
    until("it has ended", lambda: canary()["state"] == "promoted")
    assert served_by("new") == set(CLIENTS)


def test_one_that_is_withdrawn_by_hand_is_skipped_by_a_rollback():
    old = apply(rules("old"))
    assert put(rules("new"), canary={"percent": 100, "manual": True})[0] == 200
    version = all_try()
    assert served_by("new") == set(CLIENTS)
    assert f"version {version} was withdrawn" in run("canary", "--withdraw")
    until("all have dropped it", lambda: all(canary(node)["state"] == "withdrawn" for node in cluster.nodes))
    assert served_by("old") == set(CLIENTS)
    assert apply(rules("later")) == version + 1
    run("rollback")
    assert is_active(old)


def test_a_bad_one_is_withdrawn():
    old = apply(rules("old"))
    for objects, why in ((rules("new", more=", 1 / payload.zero AS x"), "the rule up failed"),
                         (rules("new", where="WHERE payload.zero > 0"), "the rule up never fired")):
        status, said = ends_under_load(objects, "--canary", "50%", "--for", "1h")
        assert status == 1 and f"withdrawn: {why}" in said, said
        until("all have dropped it", lambda: all(canary(node)["state"] == "withdrawn" for node in cluster.nodes))
    assert is_active(old) and served_by("old") == set(CLIENTS)


def test_a_good_one_is_promoted():
    apply(rules("old"))
    status, said = ends_under_load(rules("new"), "--canary", "50%", "--for", "1s", "--min-messages", "10")
    assert status == 0 and "promoted: no fault" in said and is_active(canary()["version"]), said


def test_so_it_is_without_its_command_and_the_control_leader():
    apply(rules("old"))
    with applying(rules("new"), "--canary", "50%", "--for", "1s", "--min-messages", "10"):
        version = all_try()
    # No message has come yet, so it cannot have ended.
    cluster.node(until("a leader", lambda: cluster.node(1).read("/v1/cluster")["control_leader"])).kill()
    assert canary()["state"] == "running"
    publish_until("its end", lambda: canary()["state"] != "running")
    assert canary()["state"] == "promoted", canary()
    cluster.heal(90)
    assert is_active(version) and served_by("new") == set(CLIENTS)


if __name__ == "__main__":
    with LocalCluster.fresh(PROGRAM, 3, 3, overrides=SMALL | STEADY_LEADERS) as cluster:
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
