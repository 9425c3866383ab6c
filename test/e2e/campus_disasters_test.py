"""What comes after a campus was lost: replays, the ids that sinks see, restores, and the last node of the second one.

Usage: campus_disasters_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import json
import shutil
import sys
import time

import backups
from campus_test import ask, expect_inbox, fill_inbox, online, refusal, two_campuses
from client import Client
from fleet import far_from
from hub import Hook, wait_until
from raw_client import PUBACK
from recover_test import configuration, offline
from rig.campuses import PATIENCE_S, edit_configs
from runner import chosen_tests, run_tests
from slow_line import SlowLine

PROGRAM = sys.argv[1]


def promote_without(both, act):
    """East does `act` behind the cut, and dies. West serves."""
    east, west = both.east.node(1), both.west.node(1)
    both.await_copy(both.west)
    west.kill()
    act(east)
    east.kill()
    west.start(PROGRAM)
    both.do(both.west, "promote", "--other-is-down")
    both.west.wait_serving(limit_s=PATIENCE_S)


def replay_export(both):
    both.east.node(1).start(PROGRAM)
    both.await_role(both.east, "sealed")
    both.do(both.east, "export", both.folder / "tail.jsonl")
    return both.do(both.west, "replay", both.folder / "tail.jsonl")


def retained(node, topic):
    return [one["payload"] for one in ask(node, "GET", f"/v1/retained?filter={topic}")["retained"]]


def test_a_replay_keeps_the_sender_and_no_older_retained_value():
    mirror = far_from("m/d1", "mirror/{}")
    rules = [{"id": "bill", "sql": "SELECT device, clientid, username, device.tags.floor AS floor FROM 'm/+/up' "
                                   "WHERE product = 'm'", "actions": [{"queue": {"name": "bill"}}]},
             {"id": "mirror", "sql": "SELECT VALUE payload FROM 'm/d1/valve'",
              "actions": [{"republish": {"topic": mirror, "retain": True, "qos": 1}}]}]
    with two_campuses(rules=rules) as both:
        for side in both.sides:
            with configuration(side.node(1)) as config:
                config["listeners"][0]["auth"] = ["password"]
        both.start().do(both.west, "follow")
        east, west = both.east.node(1), both.west.node(1)
        ask(east, "PUT", "/v1/products/m", {"auth": ["password"], "permissions": [
            {"effect": "allow", "action": "both", "topics": ["#"]}]})
        password = ask(east, "PUT", "/v1/devices/m/d1?generate=password", {"tags": {"floor": "7"}})["password"]

        def report(node, **values):
            device = Client("m/d1")
            device.mqtt.username_pw_set("m/d1", password)
            device.connect(node)
            for topic, payloads in values.items():
                for payload in payloads:
                    device.publish(f"m/d1/{topic}", payload, retain=topic != "up")
            device.disconnect()

        report(east, door=["shut"], lamp=["off"], fan=["slow"])
        promote_without(both, lambda node: report(node, up=["{}"], valve=["1"], door=["open"], lamp=[""],
                                                  level=["low", "high"], fan=["fast"]))
        report(west, up=["{}"], valve=["2"], door=[""], lamp=["on"])
        ask(west, "DELETE", "/v1/retained/m%2Fd1%2Ffan")
        watcher = Client("watcher").connect(west)
        watcher.subscribe("m/d1/up")
        assert "7 requests sent" in replay_export(both)

        assert [json.loads(one) for one in west.drain_queue("bill", 1)] == [
            {"device": "d1", "clientid": "m/d1", "username": "m/d1", "floor": "7"}] * 2
        assert {topic: retained(west, f"m/d1/{topic}") for topic in ("valve", "door", "lamp", "level", "fan")} == {
            "valve": ["2"], "door": [], "lamp": ["on"], "level": ["high"], "fan": []}
        assert retained(west, mirror) == ["2"]
        watcher.expect("{}")
        assert [name for name, _ in watcher.messages[0].properties.UserProperty] == ["causeway-late"]
        watcher.disconnect()

        forged = {"topic": "m/d1/up", "payload": "{}", "replayed": {"at_ms": 1, "product": "m", "device": "d1"}}
        token = ask(west, "POST", "/v1/tokens", {"role": "operator", "description": "night shift"})["token"]
        west.token = lambda: token
        assert west.post("/v1/publish", forged)[0] == 403
        assert west.post("/v1/publish", forged | {"replayed": {"device": 7}})[0] == 400


def test_a_sink_gets_no_two_messages_under_one_id():
    hook = Hook()
    rules = [{"sink": "hook", "url": hook.url},
             {"id": "all", "sql": "SELECT payload FROM 'plant/#'", "actions": [{"http": {"sink": "hook"}}]}]

    def deliver(node):
        before = len(hook.calls)
        online(node, "device").publish("plant/7/up", node.host, 1).expect(PUBACK)
        wait_until("the sink has it", lambda: len(hook.calls) > before, PATIENCE_S)

    with two_campuses(rules=rules) as both:
        both.start().do(both.west, "follow")
        promote_without(both, deliver)
        deliver(both.west.node(1))
        assert len({headers["Causeway-Delivery"] for _, _, headers in hook.calls}) == 2, hook.calls


def test_a_copy_that_has_more_sets_is_told_the_way():
    with two_campuses(sets=1) as both:
        both.start().do(both.west, "follow")
        east, west = both.east.node(1), both.west.node(1)
        backups.create(east, both.folder / "backup")
        backups.run("cluster", "grow", "--sets", 2, "--api", east.api)
        wait_until("west has both", lambda: ask(west, "GET", "/v1/cluster/grow")["sets"] == 2, PATIENCE_S, 0.1)
        east.stop()
        shutil.rmtree(east.folder / "data")
        backups.restore(both.folder / "backup", east)
        both.start()
        trouble = wait_until("it says so", lambda: "restored" in (said := both.status(both.west)["own"]["trouble"])
                             and said, PATIENCE_S, 0.1)
        assert "empty data directories" in trouble and "--discard" not in trouble, trouble
        assert "empty data directories" in refusal(west, "follow", "--discard")
        assert both.status(both.east)["own"]["role"] == "alone"
        west.stop()
        shutil.rmtree(west.folder / "data")
        both.start().do(both.west, "follow")


def test_the_last_node_of_the_second_campus_is_recovered():
    with two_campuses(nodes=3) as both:
        both.start().do(both.west, "follow")
        east, last = both.east.node(1), both.west.node(1)
        backups.run("cluster", "grow", "--sets", 3, "--api", east.api)
        sent = {f"app{number}": fill_inbox(east, f"app{number}", 5) for number in range(8)}
        both.await_copy(both.west)
        both.await_copy(both.west)  # Every replica has had a round's time to get the first cut.
        for node in both.west.nodes:
            node.kill()
        online(east, "device").publish("app0", "behind the cut", 1).expect(PUBACK)
        for node in both.east.nodes:
            node.kill()

        offline("recover", last, "--yes", code=1, says="--other-is-down")
        assert b"this campus is promoted" in offline("recover", last, "--yes", "--other-is-down").stdout
        last.start(PROGRAM)
        both.west.wait_serving([1], PATIENCE_S)
        for name, payloads in sent.items():
            expect_inbox(last, name, payloads)

        for node in both.east.nodes:
            node.start(PROGRAM)
        both.await_role(both.east, "sealed")
        assert "1 request" in both.do(both.east, "export", both.folder / "tail.jsonl")
        both.do(both.west, "replay", both.folder / "tail.jsonl")
        both.do(both.east, "follow", "--discard")
        both.do(both.west, "switch")
        app = online(east, "app0")
        assert app.present and "behind the cut" in iter(lambda: app.message()[0], None)


def test_the_copy_goes_on_while_the_nodes_are_far_apart():
    with two_campuses(nodes=3, sets=3) as both, contextlib.ExitStack() as stack:
        lines = []
        for node in both.east.nodes:
            with configuration(node) as config:
                config["cluster"]["bind"] = f"{node.host}:7001"
            lines.append(stack.enter_context(SlowLine(7001, 1 << 30, node.host, 7000)))
        both.start().do(both.west, "follow")
        for number in 1, 2, 3:
            wait_until("it leads", lambda: backups.run("cluster", "transfer", number, f"n{number}", "--api",
                                                       both.east.node(1).api, code=None).returncode == 0, PATIENCE_S)
        for line in lines:
            line.delay_s = 0.06
        time.sleep(1)
        sent = fill_inbox(both.east.node(1), "app", 3)
        both.await_copy(both.west)
        both.do(both.east, "switch")
        expect_inbox(both.west.node(1), "app", sent)


def test_a_copy_over_a_slow_link_is_not_called_silent():
    with two_campuses(sets=8) as both:
        east, west = both.east.node(1), both.west.node(1)
        with SlowLine(7101, 400_000, east.host, 7200, slow_back=True):
            edit_configs(both.west, "campus", {"peers": [f"{east.host}:7200"]})
            edit_configs(both.east, "campus", {"peers": [f"{west.host}:1"]})
            both.start()
            for number in range(16):
                fill_inbox(east, f"app{number}", 100)
            both.do(both.west, "follow", "--no-wait")
            silences = []

            def has_caught_up():
                status = both.status(both.west)
                if status["own"]["doing"]:
                    silences.append(status["other"]["silent_ms"])
                return status["caught_up"]
            wait_until("the copy is complete", has_caught_up, PATIENCE_S, 0.1)
            assert len(silences) > 20 and max(silences) < 3000, silences


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
