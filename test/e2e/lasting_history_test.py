"""A registered device's history outlives restarts and the loss of a node, and rules get its causes.

Usage: lasting_history_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import itertools
import json
import subprocess
import sys
import urllib.parse

from auth_clients import Wire, connect_code
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import connect_packet, packet, text
from released.shadows import HASH, PASSWORD
from runner import chosen_tests, run_tests
from shadows_last_test import ask, with_logins

PROGRAM = sys.argv[1]
PATIENCE_S = 120
KEY = "thermo/d1"
WITNESSES = itertools.count()
CONFIG = {"listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}]}


def rule(name, sql):
    return {"id": name, "sql": sql, "actions": [{"queue": {"name": name}}]}


def register(node, *keys):
    own_topics = {"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"]}
    ask(node, "PUT", "products/thermo", {"auth": ["password"], "permissions": [own_topics]})
    for key in keys:
        ask(node, "PUT", f"devices/{key}", {"passwords": [HASH]})


def log_in(node, key=KEY, client_id=None, version=5, keep_alive_s=0):
    def attempt():
        with contextlib.suppress(OSError):
            wire = Wire(node.address[1], PATIENCE_S, node.address[0])
            wire.send(connect_packet(client_id or key, key, PASSWORD, version, keep_alive_s=keep_alive_s))
            if wire.connack() == 0:
                return wire
            wire.socket.close()
        return None
    return wait_until(f"{key} is let in", attempt, PATIENCE_S, 0.1)


def say_goodbye(wire):
    with wire:
        wire.send(packet(0xE0))
        assert wire.receive() is None


def events_of(node, client_id=KEY):
    return ask(node, "GET", f"clients/{urllib.parse.quote(client_id, safe='')}/history")["events"]


def story_of(node, client_id=KEY):
    return [(one["kind"], one["cause"], one["count"]) for one in events_of(node, client_id)]


def await_report(node, reporter):
    """Events travel with last seen, so a device that is first seen later proves that they are stored."""
    for _ in range(2):
        key = f"thermo/witness{next(WITNESSES)}"
        ask(node, "PUT", f"devices/{key}", {"passwords": [HASH]})
        with log_in(reporter, key):
            wait_until("a report", lambda: ask(node, "GET", f"devices/{key}")["last_seen_ms"], PATIENCE_S, 0.1)


def why(node, client_id=KEY):
    return subprocess.run([PROGRAM, "client", "why", client_id, "--api", node.api], capture_output=True, text=True,
                          timeout=PATIENCE_S).stdout


def test_causes_outlive_a_crash_and_reach_rules():
    def outputs(queue, count):
        got = []
        wait_until(queue, lambda: got.extend(map(json.loads, hub.drain_queue(queue))) or len(got) >= count,
                   PATIENCE_S, 0.1)
        return got

    rules = [rule("ends", f"SELECT reason, cause FROM '$events/client/disconnected' WHERE clientid = '{KEY}'"),
             rule("refusals", "SELECT product, device, clientid, peerhost, cause FROM '$events/client/refused'"),
             rule("earlier", f"SELECT event FROM '$events/client/+' WHERE clientid = '{KEY}'")]
    with Hub(PROGRAM, rules, CONFIG) as hub:
        register(hub, KEY)
        assert connect_code(hub.address[1], KEY, KEY, "wrong") == 0x86
        with log_in(hub) as wire:
            wire.send(packet(0x32, text("forbidden/5") + b"\0\1\0"))
            assert wire.receive()[1][2] == 0x87
            say_goodbye(wire)
        with log_in(hub, version=4) as wire:
            wire.send(packet(0x32, text("forbidden/4") + b"\0\1"))
            assert wire.receive() is None
        with log_in(hub, version=3, keep_alive_s=1) as wire:
            assert wire.receive() is None
        assert outputs("ends", 3) == [{"reason": "normal", "cause": "disconnect"},
                                      {"reason": "lost", "cause": "publish_denied"},
                                      {"reason": "lost", "cause": "keep_alive"}]
        assert outputs("refusals", 1) == [{"product": "thermo", "device": "d1", "clientid": KEY,
                                           "peerhost": "127.0.0.1", "cause": "bad_credentials"}]
        assert "$events/client/refused" not in [one["event"] for one in outputs("earlier", 9)]

        await_report(hub, hub)
        story = [("disconnected", "keep_alive", 1), ("connected", "connected", 1),
                 ("disconnected", "publish_denied", 1), ("connected", "connected", 1),
                 ("disconnected", "disconnect", 1), ("denied", "publish_denied", 1), ("connected", "connected", 1),
                 ("refused", "bad_credentials", 1)]
        assert story_of(hub) == story, "what is both stored and remembered is there once"
        before = events_of(hub)
        hub.kill()
        hub.start()
        after = events_of(hub)
        assert sorted(story_of(hub)) == sorted(story)

        def without_times(events):
            return sorted(json.dumps(one | {"time_ms": 0, "first_ms": 0}, sort_keys=True) for one in events)
        assert without_times(after) == without_times(before)
        sentence = " ".join(why(hub).split())
        assert "keep-alive" in sentence and "forgotten" not in sentence, sentence

        with log_in(hub):
            await_report(hub, hub)
            hub.kill()
        hub.start()
        wait_until("the loss", lambda: story_of(hub)[0] == ("disconnected", "node_lost", 1), PATIENCE_S, 0.1)
        assert outputs("ends", 1) == [{"reason": "gateway_lost", "cause": "node_lost"}]

        ask(hub, "DELETE", f"devices/{KEY}")
        register(hub, KEY)
        hub.stop()
        hub.start()
        assert events_of(hub) == [], "a new device of that name has no past"


def test_a_flood_of_wrong_logins_pushes_no_true_event_out():
    with Hub(PROGRAM, config=CONFIG) as hub:
        register(hub, KEY)
        for number in range(40):
            say_goodbye(log_in(hub, client_id=f"{KEY}/{number}"))
            # The ring will end after number 8. The times of two loops' events can be off by some milliseconds.
            if number % 8 == 0:
                await_report(hub, hub)
        with log_in(hub, client_id=f"{KEY}/40") as wire:
            for number in range(2_000):
                assert connect_code(hub.address[1], f"{KEY}/stranger{number}", KEY, "wrong") != 0
                if number == 1_000:
                    wire.send(packet(0x32, text("forbidden") + b"\0\1\0"))
                    assert wire.receive()[1][2] == 0x87
                elif number == 1_500:
                    wire.send(packet(0xE0))
                    assert wire.receive() is None
        hub.stop()
        hub.start()
        events = events_of(hub)
        true = [(one["kind"], one["client_id"]) for one in events if one["kind"] != "refused"]
        assert sorted(true) == sorted([("denied", f"{KEY}/40")] + [
            (kind, f"{KEY}/{number}") for number in range(9, 41) for kind in ("connected", "disconnected")]), true
        assert len(events) == 64 + 1 + 16, len(events)
        assert story_of(hub, f"{KEY}/39") == [("disconnected", "disconnect", 1), ("connected", "connected", 1)]


def test_the_loss_of_a_node():
    cluster = LocalCluster.fresh(PROGRAM, 3, 1, overrides=STEADY_LEADERS)
    for node in cluster.nodes:
        with_logins(node)
    with cluster:
        witness = cluster.leader_of(1)
        victim = cluster.node(witness.number % 3 + 1)
        register(witness, KEY, "thermo/moves")
        with log_in(victim, keep_alive_s=1, version=4) as wire:
            assert wire.receive() is None
        with log_in(victim), log_in(victim, "thermo/moves"):
            await_report(witness, victim)
            victim.kill()

        def places(key):
            return [(one["cause"], one["node"]) for one in events_of(witness, key)]
        lost, alive = f"n{victim.number}", f"n{witness.number}"
        with log_in(witness, "thermo/moves"):
            assert places("thermo/moves") == [("connected", alive), ("node_lost", lost), ("connected", lost)]
            wait_until("the end", lambda: places(KEY)[0] == ("node_lost", lost), PATIENCE_S)
        assert places(KEY) == [(cause, lost) for cause in ("node_lost", "connected", "keep_alive", "connected")]
        assert "crashed" in why(witness)
        cluster.heal(PATIENCE_S)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
