"""Rules and sinks meet large messages, bad ones among good ones, a slow line, and a careless change.

Usage: rule_mistakes_test.py PROGRAM [TEST...]
"""
import json
import subprocess
import sys

from client import Client, properties
from hub import Hook, Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from ports import reserved_port
from runner import chosen_tests, run_tests
from sink_rig import await_sink
from slow_line import SlowLine

PROGRAM = sys.argv[1]
QUICK_ALARMS = {"alarms": {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 1}}
PARTS = "FOREACH payload.r AS r DO clientid AS device, r.t * 1000 AS time, r.v AS v FROM 'batch'"


def rule(name, sql, action, **more):
    return {"id": name, "sql": sql, "actions": [action], **more}


def into_queue(name):
    return {"queue": {"name": name}}


def readings(count):
    return {"r": [{"t": 1790000000 + n, "v": 1.5} for n in range(count)]}


def queued(hub, name):
    return hub.read(f"/v1/queues/{name}")["counts"]["messages"]


def alarms(hub):
    return {one["id"]: one["cause"] for one in hub.read("/v1/alarms")["alarms"]}


def causeway(hub, *words):
    return subprocess.run([PROGRAM, *words, "--api", hub.api], capture_output=True, text=True, timeout=120)


def test_large_messages_fit_the_default_budgets():
    rules = [rule("whole", "SELECT payload FROM 'doc'", into_queue("whole")),
             rule("parts", PARTS, into_queue("parts"), error_actions=[into_queue("failed")])]
    with Hub(PROGRAM, rules) as hub:
        device = Client("logger").connect(hub)
        for size in 300_000, 1_048_000:
            device.publish("doc", json.dumps({"text": "x" * size}))
        odd = readings(50)
        odd["r"][7]["t"] = "1790000007"
        for payload in readings(1440), readings(3600), odd:
            device.publish("batch", json.dumps(payload))
        assert [queued(hub, name) for name in ("whole", "parts", "failed")] == [2, 1440 + 3600 + 49, 1]
        assert "element 8: " in hub.drain_queue("failed")[0]


def test_the_largest_outputs_fit_the_smallest_log():
    """Each delivery carries the longest trace context, and the error actions take all their room."""
    nowhere = {"sink": "db", "type": "postgres", "host": "127.0.0.1", "port": reserved_port(), "database": "d",
               "user": "u", "table": "t"}
    rules = [nowhere, *(rule(f"parts{n}", PARTS, {"postgres": {"sink": "db"}}, error_actions=[into_queue("failed")])
                        for n in range(8))]
    context = [("traceparent", f"00-{'a' * 32}-{'b' * 16}-01"), ("tracestate", f"a={'x' * 250},b={'x' * 250}")]
    with Hub(PROGRAM, rules, {"trace": {"follow_traceparent": True}}) as hub:
        device = Client("logger").connect(hub)
        for count in 1000, 2000, 8000, 33000:
            for given in context, []:
                device.publish("batch", json.dumps(readings(count)),
                               properties=properties("PUBLISH", UserProperty=given) if given else None)
        assert hub.read("/v1/sinks/db")["backlog"] > 15_000 and queued(hub, "failed") > 8


def test_a_setting_gives_the_largest_packet_room_on_three_nodes():
    limits = {"limits": {"rule_output_bytes_max": 16 << 20}, "wal": {"segment_bytes": 48 << 20, "bytes_max": 192 << 20}}
    with LocalCluster.fresh(PROGRAM, sets=2, overrides=STEADY_LEADERS | limits) as cluster:
        text = json.dumps([rule("parts", PARTS, into_queue("parts"))])
        assert cluster.node(1).send("PUT", "/v1/rules", {"files": [{"name": "a.json", "text": text}]})[0] == 200
        wait_until("the rules", lambda: all("1 rules, 0 sinks is active" in one.log_text() for one in cluster.nodes))
        Client("logger").connect(cluster.node(2)).publish("batch", json.dumps(readings(33_000)))
        wait_until("all readings", lambda: queued(cluster.node(3), "parts") == 33_000, 120)


def test_a_rule_that_fails_for_a_share_raises_an_alarm():
    with Hub(PROGRAM, [rule("ratio", "SELECT 1 / payload.n AS r FROM 'up'", into_queue("q"))], QUICK_ALARMS) as hub:
        device = Client().connect(hub)
        for n in range(64):
            device.publish("up", json.dumps({"n": n % 8}))
        wait_until("the alarm", lambda: "rule_failing/ratio" in alarms(hub))
        assert "rule ratio fails for 12 % of its last messages" in causeway(hub, "rules", "status").stdout
        for _ in range(64):
            device.publish("up", '{"n": 1}')
        wait_until("its end", lambda: "rule_failing/ratio" not in alarms(hub))


def test_a_sink_that_fails_for_a_share_raises_an_alarm():
    """The newest attempt of each sink succeeds."""
    def picky(status):
        hook = Hook(lambda calls: status if hook.calls[calls - 1][1] == "0" else 200)
        return hook.url
    sinks = [{"sink": "refusing", "url": picky(400), "max_in_flight": 1, "dead_letter": "dead"},
             {"sink": "crashing", "url": picky(500), "max_in_flight": 1, "breaker": {"failures": 1000},
              "retry": {"initial_ms": 100, "max_ms": 3_600_000}}]
    rules = [rule(one["sink"], "SELECT VALUE payload FROM 'up'", {"http": {"sink": one["sink"]}}) for one in sinks]
    with Hub(PROGRAM, sinks + rules, QUICK_ALARMS) as hub:
        device = Client().connect(hub)
        for n in range(64):
            device.publish("up", str(n % 8))
        said = await_sink(hub, "refusing", lambda said: said["delivered"] == 56)
        assert (said["state"], said["given_up_percent"]) == ("failing", 12), said
        wait_until("the alarm", lambda: "sink_failing/refusing" in alarms(hub))

        await_sink(hub, "crashing", lambda said: said["failed"] >= 8 * 5)
        device.publish("up", "1")
        assert await_sink(hub, "crashing", lambda said: said["delivered"] == 57)["state"] == "failing"
        assert hub.post("/v1/sinks/refusing/retry", {})[0] == 200
        wait_until("its end", lambda: "sink_failing/refusing" not in alarms(hub))


def test_requests_that_travel_for_longer_than_the_timeout():
    hook = Hook()
    with SlowLine(hook.server.server_port, 200_000) as line, Hub(PROGRAM, [
            {"sink": "web", "url": f"http://127.0.0.1:{line.port}", "timeout_ms": 2000},
            rule("r", "SELECT VALUE payload FROM 'up'", {"http": {"sink": "web"}})]) as hub:
        device = Client().connect(hub)
        for letter in "abc":
            device.publish("up", letter * 300_000)
        said = await_sink(hub, "web", lambda said: said["failed"] or said["delivered"] == 3)
        assert (said["failed"], len(hook.calls)) == (0, 3), said


def test_applying_rules_warns_of_backlogs_and_secrets():
    away = {"sink": "web", "url": f"http://127.0.0.1:{reserved_port()}"}
    feed = rule("r", "SELECT payload FROM 'up'", {"http": {"sink": "web"}})
    with Hub(PROGRAM) as hub:
        def apply(*objects):
            (hub.folder / "next.json").write_text(json.dumps(objects))
            done = causeway(hub, "rules", "apply", hub.folder / "next.json", "--yes")
            assert done.returncode == 0, done
            return done.stderr
        assert apply() == apply(away, feed) == ""
        Client().connect(hub).publish("up", "1")
        assert apply(away, feed) == ""
        warned = apply(away | {"headers": {"Authorization": {"env": "CAUSEWAY_SINK_UNSET"}}}, feed)
        assert "the sink web cannot be made" in warned and "CAUSEWAY_SINK_UNSET" in warned, warned
        assert "has a backlog of 1, and these rules lack it" in causeway(hub, "rules", "activate", "1", "-y").stderr
        apply(away, feed)
        assert "has a backlog of 1, and these rules lack it" in apply()
        apply(away, feed)
        assert hub.read("/v1/sinks/web")["backlog"] == 1
        assert "its type changes from http to console" in apply({"sink": "web", "type": "console"})


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
