"""Each way into and out of one hub: its steps, and the trace context that the receiver finds."""
import json
import os
import pathlib
import sys
import tempfile
import urllib.request

from client import Client, properties
from fleet import set_of
from hub import Hook, open_url, wait_until
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests

SETS = 2


def eventually(what, condition):
    return wait_until(what, condition, 90, 0.1)


def context(flags="01"):
    return {"traceparent": f"00-{os.urandom(16).hex()}-00f067aa0ba902b7-{flags}", "tracestate": "a=b"}


def post(path, body, headers):
    request = urllib.request.Request(hub.api + path, json.dumps(body).encode(), hub.headers() | headers)
    with open_url(request, timeout=90) as answer:
        return json.load(answer)


def sqs(action, headers, **body):
    return post("/sqs", body | {"QueueUrl": f"{hub.api}/sqs/000000000000/s"},
                headers | {"X-Amz-Target": f"AmazonSQS.{action}", "Content-Type": "application/x-amz-json-1.0"})


def publish(topic, given, qos=1):
    device.publish(topic, "{}", qos, properties=properties("PUBLISH", UserProperty=list(given.items())))


def receive(queue):
    for_good = {"visibility_timeout_s": 3600}
    return eventually("a message", lambda: post(f"/v1/queues/{queue}/receive", for_good, {})["messages"])[0]


def story(given, *wanted):
    """Waits for steps whose 'KIND SUBJECT DETAIL' begin like these."""
    def look():
        for told in hub.read(f"/v1/traces/messages?message={given['traceparent'][3:35]}")["messages"]:
            lines[:] = [f"{step['step']} {step['subject']} {step['detail']}" for step in told["steps"]]
            return all(any(line.startswith(one) for line in lines) for one in wanted) and told
    lines = []
    try:
        return eventually(str(wanted), look)
    finally:
        print(lines)


def onward(given, *wanted):
    told = story(given, *wanted)
    return (given | {"traceparent": f"00-{told['trace_id']}-{told['id']}-01"}).items()


def test_rules_pass_the_context_to_sinks_and_queues():
    publish("up", given := context())
    passed = onward(given, "sink_attempt web attempt 1: http 503", "sink_attempt web attempt 2: http 204")
    assert passed <= hook.calls[-1][2].items() and passed <= receive("q").items()
    publish("up", given := context("00"))
    assert given.items() <= receive("q").items()
    eventually("the sink", lambda: given.items() <= hook.calls[-1][2].items())
    publish("up", {"traceparent": "nonsense"})
    assert "traceparent" not in receive("q")


def test_a_member_in_another_set_gets_what_was_published_at_each_qos():
    name = next(one for one in map(str, range(99)) if set_of(one, SETS) != set_of("far", SETS))
    app = Client(name).connect(hub)
    app.subscribe("$share/g/far", 2)
    for qos in range(3):
        publish("far", given := context(), qos)
        story(given, "forwarded", f"delivered {name} QoS {qos}", f"acknowledged {name}" if qos else "applied")
        app.expect(*["{}"] * (qos + 1))
        assert app.messages[-1].properties.UserProperty == list(given.items())
    post("/v1/publish", {"topic": "far", "payload": "{}"}, given := context())
    story(given, "durable", "answered  HTTP 200", f"acknowledged {name}")
    app.disconnect()


def test_a_topic_passes_it_to_an_endpoint_and_a_consumer_by_mqtt():
    endpoint = Hook()
    for path, body in [("queues/m", {}), ("queues/p", {"push": {"url": endpoint.url}}), ("topics/t", {}),
                       ("topics/t/subscriptions/m", {"queue": "m"}), ("topics/t/subscriptions/p", {"queue": "p"})]:
        assert hub.send("PUT", f"/v1/{path}", body)[0] == 201
    app = Client("consumer").connect(hub)
    app.subscribe("$queue/m")
    post("/v1/topics/t/messages", {"payload": "x" * 999}, given := context())
    passed = onward(given, "proposed", "durable", "answered", "sink_attempt p", "queue_acknowledged p",
                    "queue_acknowledged m")
    eventually("the message", lambda: app.messages)
    assert app.payloads()[0] == endpoint.calls[0][1] == "x" * 999
    assert [one for one in app.messages[0].properties.UserProperty if "trace" in one[0]] == list(passed)
    assert passed <= endpoint.calls[0][2].items()
    app.disconnect()


def test_sqs_shows_it_only_when_asked_by_name():
    def attributes(name):
        got = eventually("a message", lambda: sqs("ReceiveMessage", {}, MessageAttributeNames=[name],
                                                  VisibilityTimeout=0).get("Messages"))
        return got[0].get("MessageAttributes")
    hub.send("PUT", "/v1/queues/s", {})
    sqs("SendMessage", given := context(), MessageBody="x")
    assert attributes("All") is None
    assert ("traceparent", attributes("traceparent")["traceparent"]["StringValue"]) in onward(given, "queue_received s")


def test_the_trace_goes_on_after_a_crash():
    device.disconnect()
    post("/v1/queues/kept/messages", {"payload": "x", "attributes": (given := context())}, {})
    hub.kill()
    cluster.heal(90)
    receive("kept")
    # Whether the first steps are replayed depends on when the store was flushed.
    for step in story(given, "queue_received kept")["steps"]:
        assert bool(step.get("replayed")) == (step["step"] in ("applied", "queued")), step


if __name__ == "__main__":
    hook = Hook(lambda calls: 503 if calls == 1 else 204)
    rules = [{"sink": "web", "url": hook.url},
             {"id": "r", "sql": "SELECT * FROM 'up'", "actions": [{"queue": {"name": "q"}}, {"http": {"sink": "web"}}]}]
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "rules.json").write_text(json.dumps(rules))
        small = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}}
        with LocalCluster.fresh(sys.argv[1], 1, SETS, folder, small) as cluster:
            hub = cluster.nodes[0]
            eventually("it traces", lambda: hub.read("/v1/traces")["follow_traceparent"])
            device = Client("dev").connect(hub)
            run_tests(chosen_tests(sys.modules[__name__]), cluster)
            hub.stop()
