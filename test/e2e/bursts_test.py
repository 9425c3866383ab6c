"""Publishes that come in one piece travel as runs. Each still gets its own answer, rules and place in the order.

Usage: bursts_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import concurrent.futures
import contextlib
import json
import struct
import sys
import threading

from fleet import names_in_each_set
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import PUBACK, PUBLISH, packet, text
from runner import chosen_tests, run_tests
from wire import Wire

SETS = 4
NOBODY_LISTENS, NOT_AUTHORIZED, QUOTA_EXCEEDED = 0x10, 0x87, 0x97
OVERRIDES = {**STEADY_LEADERS, "limits": {"retained_messages_max": 0}}


def client(node, name):
    return contextlib.closing(Wire(node, name, clean=True, expiry=0).accepted())


def burst(wire, messages):
    """Sends (topic, payload, retain) at QoS 1 in one piece. Gives the reason codes, in the order of the messages."""
    wire.socket.sendall(b"".join(
        packet(PUBLISH << 4 | 2 | retain, text(topic) + struct.pack(">HB", number, 0) + str(payload).encode())
        for number, (topic, payload, retain) in enumerate(messages, 1)))
    answers = [wire.expect(PUBACK) + b"\0" for _ in messages]
    codes = {struct.unpack(">H", answer[:2])[0]: answer[2] for answer in answers}
    return [codes[number] for number in range(1, len(messages) + 1)]


def test_each_message_of_a_burst_has_its_own_answer():
    with client(cluster.nodes[-1], "watcher") as watcher, client(cluster.nodes[0], "sender") as sender:
        watcher.subscribe("own/+/heard", 0)
        for stem in names_in_each_set("own/{}", SETS):
            heard, unheard = stem + "/heard", stem + "/unheard"
            assert burst(sender, [(unheard, "", False)]) == [NOBODY_LISTENS]  # the set has told its level now
            topics = [heard, heard, unheard, unheard, "$SYS/forbidden", heard, heard]
            messages = [(topic, number, False) for number, topic in enumerate(topics)]
            codes = burst(sender, messages + [(heard, "kept", True), (heard, "behind", False)])
            assert codes == [0, 0, NOBODY_LISTENS, NOBODY_LISTENS, NOT_AUTHORIZED, 0, 0] + [QUOTA_EXCEEDED] * 2, codes
            assert burst(sender, [(heard, "end", False)]) == [0]
            assert [watcher.message()[0] for _ in range(5)] == ["0", "1", "5", "6", "end"]


def test_rules_see_each_message_and_who_sent_it():
    """The outputs of a run of these messages do not fit into one command."""
    node = cluster.nodes[0]
    rule = {"id": "copy", "sql": "SELECT payload.n AS n, payload.pad AS pad, clientid, peerhost FROM 'ruled/+/in'",
            "actions": [{"queue": {"name": name}} for name in ("first", "second", "third")]}
    assert node.send("PUT", "/v1/rules", {"files": [{"name": "rules.json", "text": json.dumps([rule])}]})[0] == 200
    wait_until("all evaluate the rules", lambda: all(one.get("rules") for one in node.get("/v1/cluster")[1]["nodes"]))
    with client(node, "ruled") as sender:
        codes = burst(sender, [("ruled/1/in" if n % 4 else "ruled/1/out", json.dumps({"n": n, "pad": "x" * 900}), False)
                               for n in range(200)])
    assert codes == [0 if n % 4 else NOBODY_LISTENS for n in range(200)], codes
    made = [json.loads(payload) for payload in cluster.drain_queue("third")]
    assert [one["n"] for one in made] == [n for n in range(200) if n % 4], made
    assert all(one["clientid"] == "ruled" and one["peerhost"] for one in made)


def test_bursts_over_all_sets_outlive_a_leader():
    if len(cluster.nodes) == 1:
        return
    victim = cluster.leader_of(1)
    node = next(one for one in cluster.nodes if one is not victim)
    topics, rounds, over = names_in_each_set("long/{}", SETS), [], threading.Event()

    def send(sender):
        while not over.is_set():
            first = 25 * len(rounds)
            messages = [(topic, f"{topic} {first + n}", False) for topic in topics for n in range(25)]
            assert burst(sender, messages) == [0] * len(messages)
            rounds.append([watcher.message() for _ in messages])
            for _, packet_id, _, _ in rounds[-1]:
                watcher.send(PUBACK, packet_id)

    with client(node, "watcher") as watcher, client(node, "sender") as sender:
        watcher.subscribe("long/#", 1)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            sending = pool.submit(send, sender)
            try:
                wait_until("some rounds", lambda: len(rounds) >= 10 or sending.done())
                victim.kill()
                before = len(rounds)
                wait_until("further rounds", lambda: len(rounds) >= before + 10 or sending.done(), 60)
            finally:
                over.set()
            sending.result()
    for topic in topics:
        got = [int(one[0].split()[1]) for heard in rounds for one in heard if one[0].split()[0] == topic]
        assert got == list(range(25 * len(rounds))), topic


if __name__ == "__main__":
    for nodes, sets in ((1, 1), (3, SETS)):
        with LocalCluster.fresh(sys.argv[1], nodes, sets, overrides=OVERRIDES) as cluster:
            run_tests(chosen_tests(sys.modules[__name__]), cluster)
