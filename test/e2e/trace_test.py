"""Traces on three nodes, of which the third has its clock ahead, with a collector that misbehaves."""
import collections
import contextlib
import http.server
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
import time

from client import Client, properties
from fleet import set_of
from hub import Hook, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from released.deployment import ASAN_WITH_FAKETIME
from runner import chosen_tests, run_tests
from trace_audit import Message

PROGRAM = sys.argv[1]
SETS = 2
PARENT = "00f067aa0ba902b7"


class Collector(http.server.BaseHTTPRequestHandler):
    """Gives n1 the answers of `script`, and then takes everything. A request that is repeated counts once."""
    script, bodies, calls = [], set(), []

    def do_POST(self):
        with contextlib.suppress(OSError, ValueError):
            body = self.rfile.read(int(self.headers["Content-Length"])).decode()
            first = "n1" in str(json.loads(body)["resourceSpans"][0]["resource"])
            status, answer = self.script.pop(0) if first and self.script else (200, {})
            if first:
                self.calls.append((status, body))
            if status is None:
                self.rfile.read()  # until the hub gives up
                return
            if status == 200:
                self.bodies.add(body)
            self.send_response(status)
            self.send_header("Retry-After", "1")
            self.end_headers()
            self.wfile.write(json.dumps(answer).encode())

    def log_message(self, *_):
        pass


def spans_in(bodies, trace_id):
    return [span for body in list(bodies) for resource in json.loads(body)["resourceSpans"]
            for span in resource["scopeSpans"][0]["spans"] if span["traceId"] == trace_id]


def eventually(what, condition):
    return wait_until(what, condition, 90, 0.2)


def trace(*words, status=(0,)):
    done = subprocess.run([PROGRAM, "trace", *words, "--api", n1.api], capture_output=True, text=True)
    assert done.returncode in status, done
    return done.stderr if status == (2,) else done.stdout


def start(*words):
    made = json.loads(eventually("it starts", lambda: trace("start", "--json", *words, status=(0, 2))))
    eventually("all know it", lambda: all(one.get(f"/v1/traces/{made['id']}")[0] == 200 for one in cluster.nodes))
    return made["id"]


def story(query, holds, node=None):
    def look():
        last[:] = (node or n1).read(f"/v1/traces/messages?{query}")["messages"]
        return next(filter(holds, last), None)
    last = []
    try:
        return eventually(f"a story for {query}", look)
    except AssertionError:
        print(json.dumps(last))
        raise


def steps(told, name):
    return [step for step in told["steps"] if step["step"] == name]


def publish(client, topic, payload="{}"):
    """With a traceparent; returns its trace id."""
    trace_id = os.urandom(16).hex()
    sent = client.mqtt.publish(topic, payload, 1, properties=properties(
        "PUBLISH", UserProperty=("traceparent", f"00-{trace_id}-{PARENT}-01")))
    eventually("PUBACK", lambda: sent.mid in client.acked)
    return trace_id


def connect(name, node):
    client = Client(name, clean=False, expiry=600).connect(node, expect=None)
    eventually(f"{name} is in", lambda: client.connack[0] == 0)
    return client


def test_the_whole_way_across_nodes_and_clocks():
    app, away = connect("app", n3), connect("away\u202e", n2)
    for one in app, away:
        one.subscribe("plant/7/up")
    away.disconnect()
    started, began = start("--client", "dev7", "--topic", "plant/7/#"), time.monotonic()
    device.publish("plant/8/other", "{}")
    app.publish("plant/7/other", "{}")
    device.publish("plant/7/up", '{"t": 90}')
    verdict = "acknowledged; 1 of 2 subscribers has it; waits for away\u202e; waits in queue q; delivered to sink ops"
    told = story(f"trace={started}", lambda one: one["verdict"] == verdict and "clock of n3" in str(one["notes"])
                 and len(steps(one, "queued")[0]["nodes"]) == 3)
    assert {one["topic"] for one in n2.read(f"/v1/traces/messages?trace={started}")["messages"]} <= {"plant/7/up"}
    assert {step["subject"]: step["outcome"] for step in steps(told, "rule")} == {"hot": "ok", "cold": "skipped"}
    assert len(steps(told, "queued")) == 1 and steps(told, "delivered")[0]["nodes"][0]["node"] == "n3"
    assert all(0 <= step["delay_us"] <= step["after_us"] for step in told["steps"])
    # An estimate is wrong by no more than the question took.
    assert told["duration_us"] <= 2e6 * (time.monotonic() - began)
    assert told["trace_id"] in str(hook.calls)
    tree = eventually("the tree", lambda: "gap:" not in (text := trace("show", told["id"])) and text)
    assert "├─ queue q" in tree and "rule cold did not fire" in tree and "\u202e" not in tree, tree
    assert any(span["name"] == "publish" for span in spans_in(trace("show", started, "--otlp").splitlines(),
                                                              told["trace_id"]))

    with tempfile.NamedTemporaryFile() as out, subprocess.Popen(
            [PROGRAM, "trace", "show", started, "--follow", "--json", "--api", n1.api], stdout=out) as follower:
        try:
            eventually("it prints", lambda: b"queue q" in pathlib.Path(out.name).read_bytes())
            away = connect("away\u202e", n1)
            eventually("it follows", lambda: b"2 of 2 subscribers" in pathlib.Path(out.name).read_bytes())
        finally:
            follower.kill()
    eventually("it stops", lambda: trace("stop", started, status=(0, 2)))
    eventually("all know it", lambda: not n3.read(f"/v1/traces/{started}")["running"])
    assert started in trace("list")
    eventually("the audit log", lambda: started in json.dumps(n1.read("/v1/audit")))
    for one in app, away:
        one.disconnect()


def test_a_trace_ends_by_itself():
    started = start("--topic", "brief", "--for", "1s")
    eventually("it ends", lambda: not any(one.read(f"/v1/traces/{started}")["running"] for one in cluster.nodes))


def test_traces_are_bounded():
    eventually("a refusal", lambda: "stop one first" in str(n2.post("/v1/traces", {"client": "nobody"})))
    assert n2.metrics()["causeway_traces_running"] >= 16


def test_bad_requests_say_what_to_mend():
    for body, word in [({}, "which messages"), ({"topic": "a/#/b"}, "topic:"), ({"client": 7}, "client:"),
                       ({"client": "x" * 65535}, "4096"), ({"one_in": 0}, "one_in:"), ({"for_s": -1}, "for_s:")]:
        status, answer = n1.post("/v1/traces", body)
        assert status == 400 and word in answer["error"], answer
    for name in "trace", "message", "topic", "limit", "after", "changed", "format", "gaps_since_ms":
        status, answer = n1.get(f"/v1/traces/messages?{name}=%23x")
        assert status == 400 and name in answer["error"], answer
    assert [n1.get(f"/v1/traces/{path}")[0] for path in ("", "1" * 16, "messages/" + "1" * 16)] == [404] * 3
    assert "duration" in trace("start", "--client", "a", "--for", "soon", status=(2,))
    trace("show", "--client", "nobody", status=(1,))


def test_a_bad_collector_gets_each_span_once():
    def names():
        return collections.Counter(span["name"] for span in spans_in(Collector.bodies, trace_id))
    Collector.script += [(429, {}), (503, {}), (None, {})]
    before = None
    while before != cluster.terms():  # around a change of leader, a step may be exported twice or not at all
        before, trace_id = cluster.terms(), publish(device, "lone/topic")
        eventually("the spans", lambda: names()["answered"] and (names()["durable"] >= 3 and names()["applied"]
                                                                 or before != cluster.terms()))
    spans = spans_in(Collector.bodies, trace_id)
    assert len({span["spanId"] for span in spans}) == len(spans) and names()["applied"] <= names()["proposed"], spans
    assert {span["name"] for span in spans if span["parentSpanId"] == PARENT} == {"publish"}
    assert all(body in Collector.bodies for status, body in Collector.calls if status != 200)
    assert n1.metrics()["causeway_trace_export_failures_total"] >= 3
    eventually("the log", lambda: "trace: the collector" in n1.log_text())

    def dropped():
        return n1.metrics()["causeway_trace_spans_dropped_total"]
    assert dropped() == 0
    for answer in (200, {"partialSuccess": {"rejectedSpans": "1"}}), (400, {}):
        before, Collector.script[:] = dropped(), [answer] * 100
        publish(device, "lone/topic")
        eventually(f"{answer} is counted", lambda: dropped() > before)
    Collector.script.clear()


def test_the_comparison_of_the_nemesis_can_fail():
    told = story(f"message={publish(device, 'plant/9/up', json.dumps({'t': 90}))}",
                 lambda one: one["answer"] == "acknowledged" and not one["gaps"]
                 and all(steps(one, name) for name in ("durable", "applied", "queued")))

    def differences(*history, **changes):
        message = Message()
        for kind in "sent", *history:
            message.see(kind, "q")
        for _ in range(2):
            message.hear([told | changes])
        return message.differences()
    assert not differences("acknowledged", "drained")
    assert differences("acknowledged") and differences("refused", "drained", gaps=["some"])
    assert differences("acknowledged", "drained", "delivered")
    not_durable = [step for step in told["steps"] if step["step"] != "durable"]
    assert differences("acknowledged", "drained", steps=not_durable)
    assert not differences("acknowledged", "drained", steps=not_durable, gaps=["some"])


def test_a_story_outlives_the_leader_and_says_what_is_missing():
    leader = cluster.leader_of(set_of("lone/topic", SETS))
    name, other = f"n{leader.number}", n2 if leader is n1 else n1
    client = connect("dev8", other)
    leader.signal(signal.SIGSTOP)
    query = f"message={publish(client, 'lone/topic')}"

    def lacks(why):
        return lambda one: (one["answer"] == "acknowledged" and steps(one, "proposed") and steps(one, "applied")
                            and [(gap["node"], gap["why"]) for gap in one["gaps"]] == [(name, why)])
    assert story(query, lacks("silent"), other)["state"] == "unknown"
    leader.kill()
    cluster.heal(90)
    story(query, lacks("restarted"), other)


if __name__ == "__main__":
    hook = Hook(lambda calls: 503 if calls == 1 else 200)
    collector = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Collector)
    threading.Thread(target=collector.serve_forever, daemon=True).start()
    with tempfile.TemporaryDirectory() as rules:
        pathlib.Path(rules, "rules.json").write_text(json.dumps([
            {"sink": "ops", "type": "http", "url": hook.url},
            {"id": "hot", "sql": "SELECT * FROM 'plant/+/up' WHERE payload.t > 80",
             "actions": [{"queue": {"name": "q"}}, {"http": {"sink": "ops"}}]},
            {"id": "cold", "sql": "SELECT * FROM 'plant/+/up' WHERE payload.t < 0",
             "actions": [{"queue": {"name": "q"}}]}]))
        cluster = LocalCluster.fresh(PROGRAM, 3, SETS, rules, STEADY_LEADERS | {
            "wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20},
            "trace": {"otlp_url": f"http://127.0.0.1:{collector.server_port}/v1/traces", "otlp_timeout_ms": 2000}})
        n1, n2, n3 = cluster.nodes
        n3.prefix = ["env", f"LD_PRELOAD={next(pathlib.Path('/usr/lib').glob('*/faketime/libfaketimeMT.so.1'))}",
                     "FAKETIME=+6", "NO_FAKE_STAT=1", "FAKETIME_DONT_FAKE_MONOTONIC=1",
                     "FAKETIME_FORCE_MONOTONIC_FIX=0",
                     f"ASAN_OPTIONS={os.environ.get('ASAN_OPTIONS', '')}{ASAN_WITH_FAKETIME}"]
        with cluster:
            eventually("all trace", lambda: all(one.read("/v1/traces")["follow_traceparent"] for one in cluster.nodes))
            device = connect("dev7", n1)
            run_tests(chosen_tests(sys.modules[__name__]), cluster)
            n1.stop()  # so that the sanitizers see an orderly end
