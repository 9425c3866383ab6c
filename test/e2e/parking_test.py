"""What rules fail on and sinks give up is parked, and comes back by a redrive.

Usage: parking_test.py PROGRAM [TEST...]
"""
import json
import subprocess
import sys

from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from runner import chosen_tests, run_tests
from sink_rig import Front, alarms, await_sink, held, losses, publish_all, redrive
from splits_test import grow

PROGRAM = sys.argv[1]
QUICK_ALARMS = {"alarms": {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 1}}


class Webhook:
    """`status_of` gets each body. Those that it answers with 200 are `taken`."""

    def __init__(self, status_of):
        self.taken = []

        def serve(_request, body):
            status = status_of(json.loads(body))
            self.taken += [json.loads(body)] * (status == 200)
            return status, {}, b""
        self.url = f"http://127.0.0.1:{Front(serve).server_port}"


def rule(sql, *actions):
    return {"id": "r", "sql": sql, "actions": list(actions)}


def use(hub, *objects):
    status, said = hub.send("PUT", "/v1/rules?confirm=true",
                            {"files": [{"name": "a.json", "text": json.dumps(objects)}]})
    assert status == 200, said
    wait_until("the rules", lambda: all(one.get("active") == said["active"] for one in hub.read("/v1/rules")["nodes"]))


def from_devices(payloads):
    return [(f"plant/{i % 16}/up", payload) for i, payload in enumerate(payloads)]


TO_QUEUE = {"queue": {"name": "q"}}
TO_WEB = {"http": {"sink": "web"}}


def test_a_mended_rule_gets_what_it_failed_on_in_a_cluster():
    with LocalCluster.fresh(PROGRAM, sets=2, overrides=STEADY_LEADERS | QUICK_ALARMS) as cluster:
        hub = cluster.node(1)

        def causeway(*words):
            done = subprocess.run([PROGRAM, *words, "--api", hub.api], capture_output=True, text=True, timeout=120)
            assert done.returncode == 0, done
            return done.stdout
        use(hub, rule("SELECT payload.n * 2 AS n, clientid FROM 'plant/+/up'", TO_QUEUE))
        assert all(publish_all(hub, from_devices({"n": str(n)} for n in range(220))))
        assert (held(hub, "parked.rule.r"), held(hub, "q")) == (220, 0)
        wait_until("the alarm", lambda: "parked/parked.rule.r" in alarms(hub))
        assert "parked.rule.r" in causeway("queue", "list")
        assert "sql: " in causeway("queue", "browse", "parked.rule.r")

        assert redrive(hub, "parked.rule.r")["parked_again"] == held(hub, "parked.rule.r") == 220
        use(hub)
        redrive(hub, "parked.rule.r")
        wait_until("a missing rule", lambda: held(hub, "parked.rule.r") == 220)
        assert "no such rule" in causeway("queue", "browse", "parked.rule.r", "--json")

        use(hub, rule("SELECT int(payload.n) * 2 AS n, clientid FROM 'plant/+/up'", TO_QUEUE))
        grow(hub, 4)
        causeway("queue", "redrive", "parked.rule.r", "--all")
        wait_until("the outputs", lambda: held(hub, "q") == 220)
        made = [json.loads(one) if isinstance(one, str) else one for one in hub.drain_queue("q")]
        assert sorted(made, key=lambda one: one["n"]) == [{"n": 2 * n, "clientid": "device"} for n in range(220)]
        wait_until("the alarm's end", lambda: "parked/parked.rule.r" not in alarms(hub))


def test_the_largest_message_is_parked_for_many_rules():
    rules = [rule("SELECT payload.text * 2 AS n FROM 'doc'", TO_QUEUE) | {"id": f"r{i}"} for i in range(40)]
    with Hub(PROGRAM) as hub:
        use(hub, *rules)
        assert publish_all(hub, [("doc", {"text": "x" * 1_048_000})]) == [True]
        assert [held(hub, f"parked.rule.r{i}") for i in range(40)] == [1] * 40
        use(hub, rules[7] | {"sql": "SELECT strlen(payload.text) AS n FROM 'doc'"})
        redrive(hub, "parked.rule.r7")
        assert wait_until("its output", lambda: hub.drain_queue("q")) == ['{"n":1048000}']


def test_a_sink_that_keeps_the_original_gets_todays_output():
    hook = Webhook(lambda body: 200 if isinstance(body["n"], int) else 422)
    sink = {"sink": "web", "url": hook.url, "keep_original": True}
    with Hub(PROGRAM, config={"cluster": {"sets": 1}}) as hub:
        use(hub, sink, rule("SELECT payload.n AS n FROM 'plant/+/up'", TO_WEB, TO_QUEUE))
        publish_all(hub, from_devices({"n": str(n)} for n in range(20)))
        await_sink(hub, "web", lambda said: said["failed"] >= 20)
        publish_all(hub, from_devices([{"n": 20}]))
        wait_until("their parking", lambda: held(hub, "parked.sink.web") == 20)
        use(hub, sink, rule("SELECT int(payload.n) AS n FROM 'plant/+/up'", TO_QUEUE, TO_WEB))
        redrive(hub, "parked.sink.web")
        await_sink(hub, "web", lambda said: said["delivered"] == 21)
        assert sorted(one["n"] for one in hook.taken) == list(range(21)) and held(hub, "q") == 21


def test_a_full_queue_of_dead_letters_loses_none():
    refusing = [True]
    hook = Webhook(lambda _: 400 if refusing else 200)
    rules = [{"sink": "web", "url": hook.url, "dead_letter": "dead"}, {"queue": "dead", "max_messages": 10},
             rule("SELECT payload.n AS n FROM 'up'", TO_WEB)]
    with Hub(PROGRAM, rules) as hub:
        publish_all(hub, [("up", {"n": n}) for n in range(50)])
        await_sink(hub, "web", lambda said: said["backlog"] == 0)
        assert (held(hub, "dead"), held(hub, "parked.sink.web")) == (10, 40)
        refusing.clear()
        for queue in "dead", "parked.sink.web":
            redrive(hub, queue)
        await_sink(hub, "web", lambda said: said["delivered"] == 50)


def test_a_written_age_and_a_setting_drop():
    hook = Webhook(lambda body: body["status"])
    old = {"sink": "old", "url": hook.url, "retry": {"max_age_s": 1}}
    rules = [{"sink": "web", "url": hook.url, "retry": {"max_attempts": 1}}, old,
             rule("SELECT payload.status + 0 AS status FROM 'up'", TO_WEB, {"http": {"sink": "old"}})]
    for parks, lost in (True, 1), (False, 2):
        with Hub(PROGRAM, rules, QUICK_ALARMS | {"limits": {"park_failures": parks}}) as hub:
            publish_all(hub, [("up", {"status": 503}), ("up", {"status": "none"})])
            wait_until("the losses", lambda: losses(hub) == {"sink_gave_up": lost})
            kept = [held(hub, f"parked.{name}") for name in ("sink.web", "rule.r", "sink.old")]
            assert kept == [parks, parks, 0], kept


def test_one_failing_delivery_stops_no_set_after_a_split():
    for status, settings in (500, {}), (404, {"ordered_by": "key"}):
        hook = Webhook(lambda body: status if body["n"] < 0 else 200)
        rules = [{"sink": "web", "url": hook.url, **settings},
                 rule("SELECT payload.n AS n FROM 'plant/+/up'", {"http": {"sink": "web", "key": "${$.topic}"}})]
        with Hub(PROGRAM, rules, {"cluster": {"sets": 1}}) as hub:
            publish_all(hub, from_devices([{"n": -1}]))
            await_sink(hub, "web", lambda said: said["failed"])
            grow(hub, 4)
            # One device at a time, so that the children get messages while the parent has had none.
            for n in range(16):
                publish_all(hub, [(f"plant/{n}/up", {"n": n})])
                wait_until(f"message {n}", lambda: {"n": n} in hook.taken, 120)


def test_a_thousand_server_errors_in_a_row_hold_up_no_good_delivery():
    hook = Webhook(lambda body: 500 if body["n"] < 1000 else 200)
    with Hub(PROGRAM, [{"sink": "web", "url": hook.url}, rule("SELECT payload.n AS n FROM 'up'", TO_WEB)]) as hub:
        publish_all(hub, [("up", {"n": n}) for n in range(1100)])
        assert await_sink(hub, "web", lambda said: said["delivered"] == 100)["backlog"] == 1000


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
