"""Actions, redrives and edits of rules give a right result, or keep the message.

Usage: actions_test.py PROGRAM [TEST...]
"""
import json
import pathlib
import subprocess
import sys
import tempfile
import time

from hub import Hub, wait_until
from parking_test import TO_QUEUE, TO_WEB, rule, use
from runner import chosen_tests, run_tests
from sink_rig import Front, await_sink, held, publish_all, redrive

PROGRAM = sys.argv[1]
PARKED = "parked.rule.r"


class Receiver:
    """`calls` has the path, the delivery id and the body of each request. `status_of` gets the body."""

    def __init__(self, status_of=lambda _: 200):
        self.calls = []

        def serve(request, body):
            self.calls.append((request.path, request.headers["Causeway-Delivery"], body))
            return status_of(body), {}, b""
        self.sink = {"sink": "web", "url": f"http://127.0.0.1:{Front(serve).server_port}"}


def causeway(*words):
    done = subprocess.run([PROGRAM, *words], capture_output=True, text=True, timeout=120)
    return done.returncode, done.stdout


def results(hub, count):
    wait_until("the results", lambda: held(hub, "q") == count)
    return [json.loads(one) for one in hub.drain_queue("q")]


def test_a_republish_keeps_the_qos():
    rules = [rule("SELECT payload FROM 'in'", {"republish": {"topic": "out/kept"}},
                  {"republish": {"topic": "out/low", "qos": 0}}),
             rule("SELECT topic, qos FROM 'out/#'", TO_QUEUE) | {"id": "seen"}]
    with Hub(PROGRAM, rules) as hub:
        publish_all(hub, [("in", {})])
        assert {one["topic"]: one["qos"] for one in results(hub, 2)} == {"out/kept": 1, "out/low": 0}


def test_a_device_changes_neither_the_url_nor_the_members_of_a_body():
    web = Receiver()
    action = {"http": {"sink": "web", "path": "/orders/${id}", "body": '{"by":"hub","note":"${note}","n":${n}}'}}
    sql = "SELECT payload.id AS id, payload.note AS note, payload.n AS n FROM 'up'"
    with Hub(PROGRAM, [web.sink, rule(sql, action)]) as hub:
        odd = {"note": 'x","by":"me', "n": '1,"by":"me"'}
        publish_all(hub, [("up", one) for one in ({}, {"id": None}, {"id": ""}, {"id": ".."}, {"id": 7} | odd)])
        assert held(hub, PARKED) == 4
        await_sink(hub, "web", lambda said: said["delivered"] == 1)
        assert [(path, json.loads(body)) for path, _, body in web.calls] == [("/orders/7", {"by": "hub"} | odd)]


def test_sink_test_sends_only_when_asked():
    web = Receiver()
    tests = [{"topic": "up", "payload": 1, "expect": [{"action": "http"}]}]
    tested = rule("SELECT payload FROM 'up'", TO_WEB) | {"tests": tests}
    with tempfile.TemporaryDirectory() as folder:
        (pathlib.Path(folder) / "rules.json").write_text(json.dumps([web.sink, tested]))
        code, said = causeway("sink", "test", folder)
        assert code == 0 and "--write" in said and not web.calls, said
        assert causeway("sink", "test", folder, "--write")[0] == 0 and len(web.calls) == 1


def test_a_redrive_keeps_what_the_rule_filters_out_and_says_what_happened():
    with Hub(PROGRAM) as hub:
        def redrive_with(sql, *flags):
            use(hub, rule(sql, TO_QUEUE))
            code, said = causeway("queue", "redrive", PARKED, "--all", *flags, "--api", hub.api)
            return code, said.split(", looked")[0], held(hub, PARKED), held(hub, "q")
        use(hub, rule("SELECT payload.n * [] AS n FROM 'up'", TO_QUEUE))
        publish_all(hub, [("up", {"n": n}) for n in range(10)])
        assert redrive_with("SELECT payload.n FROM 'other'") == (
            1, "delivered 0 messages, filtered out 10, parked again 0", 10, 0)
        assert redrive_with("SELECT 9 div (payload.n - 9) AS n FROM 'up' WHERE payload.n > 5") == (
            1, "delivered 3 messages, filtered out 6, parked again 1", 7, 3)
        assert redrive_with("SELECT payload.n FROM 'up' WHERE payload.n > 3", "--discard-filtered") == (
            0, "delivered 3 messages, filtered out and discarded 4, parked again 0", 0, 6)


def test_late_readings_and_keys_beyond_the_limit_are_parked():
    def energy(late):
        return rule("SELECT sum(payload.wh) AS wh FROM 'meter' GROUP BY tumbling('1h') "
                    f"TIME BY payload.ts LATE '{late}'", TO_QUEUE)

    def doors(keys):
        return rule("SELECT topic FROM 'door/+' WHERE changed(payload.open)", TO_QUEUE) | {"state": {"max_keys": keys}}
    with Hub(PROGRAM, config={"cluster": {"sets": 1}}) as hub:
        use(hub, doors(2))
        publish_all(hub, [(f"door/{n}", {"open": True}) for n in range(5)])
        wait_until("their parking", lambda: held(hub, PARKED) == 3)
        assert redrive(hub, PARKED)["parked_again"] == 3
        wait_until("their parking", lambda: held(hub, PARKED) == 3)
        use(hub, doors(5))
        assert redrive(hub, PARKED)["delivered"] == 3 and len(results(hub, 5)) == 5

        use(hub, energy("1m"))
        reading = {"ts": int(time.time() - 3 * 3600) * 1000, "wh": 4}
        publish_all(hub, [("meter", reading)])
        wait_until("its parking", lambda: held(hub, PARKED) == 1)
        assert redrive(hub, PARKED)["parked_again"] == 1
        assert json.loads(hub.read(f"/v1/queues/{PARKED}/messages")["messages"][0]["payload"]) == reading
        use(hub, energy("1d"))
        assert redrive(hub, PARKED)["delivered"] == 1 and held(hub, PARKED) == 0


def test_a_rejected_message_is_parked_without_a_dead_letter_queue():
    with Hub(PROGRAM, [rule("SELECT payload.n AS n FROM 'up'", TO_QUEUE)]) as hub:
        def reject(queue):
            (message,) = hub.post(f"/v1/queues/{queue}/receive", {"wait_s": 10})[1]["messages"]
            assert hub.post(f"/v1/queues/{queue}/reject", {"receipts": [message["receipt"]]})[0] == 200
            return held(hub, "q"), held(hub, "parked.queue.q")
        publish_all(hub, [("up", {"n": 1})])
        assert reject("q") == (0, 1)
        redrive(hub, "parked.queue.q")
        assert reject("q") == (0, 1)
        assert reject("parked.queue.q") == (0, 0) and held(hub, "parked.queue.parked.queue.q") == 0


def test_a_redriven_delivery_keeps_its_id():
    for sets in 1, 3:
        refusing = [True]
        web = Receiver(lambda _: 503 if refusing else 200)
        rules = [web.sink | {"retry": {"max_attempts": 1}}, rule("SELECT topic FROM '+/up'", TO_WEB)]
        with Hub(PROGRAM, rules, {"cluster": {"sets": sets}}) as hub:
            publish_all(hub, [(f"{n}/up", {}) for n in range(2)])
            for _ in range(2):
                wait_until("their parking", lambda: held(hub, "parked.sink.web") == 2)
                if len(web.calls) == 4:
                    refusing.clear()
                redrive(hub, "parked.sink.web")
            await_sink(hub, "web", lambda said: said["delivered"] == 2)
            assert len(web.calls) == 6 and len(set(web.calls)) == 2, web.calls


def test_an_edit_divides_the_open_window():
    def energy(total):
        return rule(f"SELECT {total} AS wh, count(*) AS n, window_start AS a, window_end AS b FROM 'meter' "
                    "GROUP BY topic, tumbling('366d')", TO_QUEUE)
    with Hub(PROGRAM) as hub:
        for total, count in ("sum(payload.wh)", 10), ("sum(payload.wh * 1000)", 5), ("max(payload.wh)", 1):
            use(hub, energy(total))
            publish_all(hub, [("meter", {"wh": 1})] * count)
        first, second = sorted(results(hub, 2), key=lambda one: one["a"])
        assert [(one["wh"], one["n"]) for one in (first, second)] == [(10, 10), (5000, 5)]
        assert first["b"] == second["a"] <= second["b"]


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
