"""No default ends an unread message, an edit keeps what it leaves out, and what deletes at once needs a confirmation.

Usage: ages_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import json
import subprocess
import sys
import time
import urllib.error
import urllib.request

from client import V3, Client, properties
from hub import Hub, open_url, wait_until
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
NEVER = 0xFFFFFFFF
LIMIT_S = 60
ALARMS = {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 1}
STRONG = {"retention_s": 86_400, "max_messages": 70, "max_bytes": 70_000, "dead_letter": "failed",
          "max_receive_count": 5, "ordered": True, "rewind_s": 600, "retry_s": [3], "rights": {"*": ["send"]}}


def until(what, condition):
    return wait_until(what, condition, LIMIT_S, 0.1)


def run(hub, *words, code=0):
    done = subprocess.run([PROGRAM, *words, "--api", hub.api], stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=LIMIT_S)
    assert done.returncode == code, (words, done)
    return done.stdout + done.stderr


def done(hub, method, path, body):
    status, answer = hub.send(method, path, body)
    assert status in (200, 201), (path, status, answer)
    return answer


def would_delete(hub, method, path, body, words):
    status, answer = hub.send(method, path, body)
    assert (status, answer.get("code")) == (409, "would_delete") and words in answer["error"], (status, answer)


def has(hub, queue, wanted):
    status, shown = hub.get(f"/v1/queues/{queue}")
    return status == 200 and {key: shown[key] for key in wanted} == wanted


def held(hub, queue):
    return hub.read(f"/v1/queues/{queue}")["counts"]["messages"]


def send(hub, queue, count):
    done(hub, "POST", f"/v1/queues/{queue}/messages", {"messages": [{"payload": "x"}] * count})


def cause(hub, alarm):
    return "".join(one["cause"] for one in hub.read("/v1/alarms")["alarms"] if one["id"].startswith(alarm))


def write_rules(hub, rules):
    (hub.folder / "next").write_text(json.dumps(rules))
    (hub.folder / "next").rename(hub.rules / "rules.json")


def sqs(hub, action, **body):
    """The answer in SQS's protocol, also to a request that has failed."""
    request = urllib.request.Request(f"{hub.api}/", json.dumps(body).encode(), hub.headers() | {
        "X-Amz-Target": f"AmazonSQS.{action}", "Content-Type": "application/x-amz-json-1.0"})
    try:
        with open_url(request, timeout=LIMIT_S) as answer:
            return json.loads(answer.read() or "{}")
    except urllib.error.HTTPError as error:
        return json.load(error)


def visit(hub, name, **options):
    client = Client(name, **{"clean": False, "expiry": NEVER} | options).connect(hub)
    client.subscribe(name)
    client.disconnect()


def test_no_default_is_an_age_or_a_size():
    with Hub(PROGRAM, [{"queue": "declared", "description": "for a person to look at"}]) as hub:
        until("the queue", lambda: hub.get("/v1/queues/declared")[0] == 200)
        assert has(hub, "declared", {"retention_s": 0, "max_messages": 0, "max_bytes": 0})
        assert "QueueUrl" in sqs(hub, "CreateQueue", QueueName="of-sqs")
        assert has(hub, "of-sqs", {"retention_s": 0})
        assert "QueueUrl" in sqs(hub, "CreateQueue", QueueName="of-sqs",
                                 Attributes={"MessageRetentionPeriod": "345600"})
        visit(hub, "old", version=V3)
        visit(hub, "month", expiry=30 * 86_400)
        assert hub.read("/v1/clients/month")["session_expiry_s"] == 30 * 86_400
        until("its end", lambda: not hub.read("/v1/clients/old")["connected"])
        shown = hub.read("/v1/clients/old")
        assert shown["session_expiry_s"] == NEVER and "expires_ms" not in shown, shown


def test_a_queue_takes_more_than_a_million_messages():
    batch = json.dumps({"messages": [{"payload": "x"}] * 1000}).encode()
    with Hub(PROGRAM) as hub:
        for _ in range(1001):
            done(hub, "POST", "/v1/queues/long/messages", batch)
        assert held(hub, "long") == 1_001_000


def test_a_file_sink_keeps_its_files():
    with Hub(PROGRAM, []) as hub:
        write_rules(hub, [{"sink": "lines", "type": "file", "path": str(hub.folder / "lines"), "rotate_bytes": 4096},
                          {"id": "all", "sql": "SELECT payload.n AS n, payload.pad AS pad FROM 'up'",
                           "actions": [{"file": {"sink": "lines"}}]}])
        hub.await_logged("with 1 rules")
        device = Client("device").connect(hub)
        for n in range(12):
            device.publish("up", json.dumps({"n": n, "pad": "x" * 3000}))
            until("its line", lambda: any(f'"n":{n},' in line for line in lines_of(hub, "lines")))
        device.disconnect()
        assert sorted(json.loads(line)["n"] for line in lines_of(hub, "lines*")) == list(range(12))


def lines_of(hub, pattern):
    try:
        return [line for path in hub.folder.glob(pattern) for line in path.read_text().splitlines()]
    except FileNotFoundError:  # The sink has just renamed it.
        return []


def test_an_edit_keeps_what_it_leaves_out():
    with Hub(PROGRAM, []) as hub:
        done(hub, "PUT", "/v1/queues/jobs", STRONG)
        done(hub, "PUT", "/v1/queues/jobs", {"delay_s": 1})
        assert has(hub, "jobs", STRONG | {"delay_s": 1})
        write_rules(hub, [{"queue": "jobs", "visibility_timeout_s": 60}])
        until("the declaration", lambda: has(hub, "jobs", {"visibility_timeout_s": 60}))
        assert has(hub, "jobs", STRONG | {"declared": ["visibility_timeout_s"]})
        done(hub, "PUT", "/v1/queues/jobs", {"max_bytes": None})
        assert hub.send("PUT", "/v1/queues/jobs", {"visibility_timeout_s": None})[1]["code"] == "declared"
        write_rules(hub, [{"queue": "jobs", "retention_s": 3600, "dead_letter": None}])
        until("the retention", lambda: has(hub, "jobs", {"retention_s": 3600}))
        assert has(hub, "jobs", {"dead_letter": "", "max_receive_count": 0, "max_messages": 70, "max_bytes": 0,
                                 "visibility_timeout_s": 60})
        write_rules(hub, [{"queue": "jobs"}])
        until("the end of the retention", lambda: has(hub, "jobs", {"retention_s": 0}))


def test_transactions_and_endpoints_are_not_deleted_unasked():
    with Hub(PROGRAM) as hub:
        done(hub, "PUT", "/v1/queues/pay/transactions/t1", {"messages": [{"payload": "7"}] * 2})
        done(hub, "PATCH", "/v1/queues/pay", {"transaction_timeout_s": 3600})
        time.sleep(1.1)
        would_delete(hub, "PATCH", "/v1/queues/pay", {"transaction_timeout_s": 1}, "2 messages (")
        assert "Add --yes" in run(hub, "queue", "update", "pay", "--transaction-timeout", "1", code=2)
        assert "2 messages (" in run(hub, "queue", "update", "pay", "--transaction-timeout", "1", "--yes")
        until("the rollback", lambda: hub.read("/v1/queues/pay/transactions/t1")["state"] == "rolled_back")

        done(hub, "PUT", "/v1/topics/orders", {})
        done(hub, "PUT", "/v1/topics/orders/subscriptions/s", {"url": f"{hub.api}/no-such-path"})
        done(hub, "PATCH", "/v1/queues/push.orders.s", {"delay_s": 3600})
        run(hub, "topic", "publish", "orders", "x")
        until("the copy", lambda: held(hub, "push.orders.s") == 1)
        would_delete(hub, "PUT", "/v1/topics/orders/subscriptions/s", {"queue": "q"}, "1 message (")
        run(hub, "topic", "subscribe", "orders", "s", "--queue", "q", "--yes")
        assert hub.get("/v1/queues/push.orders.s")[0] == 404

        done(hub, "PUT", "/v1/topics/orders/subscriptions/t", {"url": f"{hub.api}/no-such-path"})
        done(hub, "PATCH", "/v1/queues/push.orders.t", {"delay_s": 3600})
        run(hub, "topic", "publish", "orders", "x")
        until("the copy", lambda: held(hub, "push.orders.t") == 1)
        would_delete(hub, "DELETE", "/v1/topics/orders/subscriptions/t", {}, "1 message (")
        assert "1 message (" in run(hub, "topic", "unsubscribe", "orders", "t", code=2)
        assert held(hub, "push.orders.t") == 1 and len(hub.read("/v1/topics/orders")["subscriptions"]) == 2
        run(hub, "topic", "unsubscribe", "orders", "t", "--yes")
        run(hub, "topic", "unsubscribe", "orders", "s")
        assert hub.get("/v1/queues/push.orders.t")[0] == 404


def test_a_queue_is_consumed_at_qos_0_only_if_it_allows_that():
    def is_refused():
        client = Client().connect(hub)
        codes = client.subscribe("$queue/jobs", 0)
        client.disconnect()
        return codes == [0x83]

    with Hub(PROGRAM) as hub:
        run(hub, "queue", "send", "jobs", "first")
        worker = Client("worker", expiry=600).connect(hub)
        assert worker.subscribe([("$queue/jobs", 0), ("other", 0), ("$queue/none", 0)]) == [0x83, 0, 0x83]
        assert Client(version=V3).connect(hub).subscribe("$queue/jobs", 0) == [0x80] and held(hub, "jobs") == 1
        assert "allow_qos0" in run(hub, "client", "why", "worker")
        run(hub, "queue", "update", "jobs", "--allow-qos0")
        until("the permission", lambda: worker.subscribe("$queue/jobs", 0) == [0])
        worker.expect("first")
        until("its removal", lambda: held(hub, "jobs") == 0)

        done(hub, "PATCH", "/v1/queues/jobs", {"allow_qos0": False})
        until("the refusal", is_refused)
        hub.stop()
        worker = Client("worker", clean=False, expiry=600).connect(hub.start())
        run(hub, "queue", "send", "jobs", "second")
        assert is_refused() and worker.connack[1] and held(hub, "jobs") == 1 and not worker.messages
        done(hub, "PATCH", "/v1/queues/jobs", {"allow_qos0": True})
        worker.expect("second")


def test_an_abandoned_session_is_named_and_gives_way():
    with Hub(PROGRAM, config={"alarms": ALARMS, "limits": {"sessions_max": 2}}) as hub:
        visit(hub, "gone")
        visit(hub, "later")
        Client("new").connect(hub, expect=0x97).drop()
        hub.stop()
        hub.config["limits"]["session_abandoned_after_s"] = 1
        hub.start()
        until("the alarm", lambda: "Longest absent: gone, later." in cause(hub, "sessions_abandoned"))
        assert not cause(hub, "messages_lost")
        Client("new").connect(hub).disconnect()
        until("the loss", lambda: "1 session of the client 'gone'" in cause(hub, "messages_lost"))
        back = Client("later", clean=False, expiry=NEVER).connect(hub)
        assert back.connack == (0, 1)
        until("the end of the alarm", lambda: not cause(hub, "sessions_abandoned"))
        back.disconnect()


def test_what_expires_unread_is_reported():
    with Hub(PROGRAM, config={"alarms": ALARMS}) as hub:
        device = Client("device").connect(hub)
        visit(hub, "reader")
        device.publish("reader", "x", properties=properties("PUBLISH", MessageExpiryInterval=1))
        brief = Client("brief", clean=False, expiry=1)
        brief.mqtt._send_puback = lambda _: 0  # The message stays unacknowledged.
        brief.connect(hub).subscribe("brief")
        device.publish("brief", "x")
        device.disconnect()
        brief.disconnect()
        until("the session", lambda: "client brief" in cause(hub, "messages_expired/sessions"))
        Client("reader", clean=False, expiry=NEVER).connect(hub).disconnect()
        until("the message", lambda: "topic reader" in cause(hub, "messages_expired/publishes"))
        assert not cause(hub, "messages_lost")


def test_a_shorter_retention_needs_a_confirmation():
    """It waits for the shortest retention that there is."""
    queues = ("by-put", "by-command", "by-sqs", "by-folder", "by-restart", "by-version", "by-request")
    with Hub(PROGRAM, [], {"alarms": ALARMS, "cluster": {"sets": 3}}) as hub:
        for queue in queues:
            send(hub, queue, 50)
        time.sleep(61)
        send(hub, "by-put", 1)
        done(hub, "PUT", "/v1/queues/by-put", {"retention_s": 3600})
        size = hub.read("/v1/queues/by-command")["counts"]["bytes"]
        would_delete(hub, "PUT", "/v1/queues/by-put", {"retention_s": 60}, f"50 messages ({size} bytes)")
        assert "50 messages" in run(hub, "queue", "update", "by-command", "--retention", "1m", code=2)
        assert "50 messages" in str(sqs(hub, "SetQueueAttributes", QueueUrl="by-sqs",
                                        Attributes={"MessageRetentionPeriod": "60"}))

        rules = [{"queue": "by-folder", "retention_s": 60, "visibility_timeout_s": 9}]
        write_rules(hub, rules)
        hub.await_logged(f"would delete 50 messages ({size} bytes) of the queue by-folder")
        hub.stop()
        write_rules(hub, rules + [{"queue": "by-restart", "retention_s": 60}])
        hub.start()
        hub.await_logged("confirm it with `causeway queue update by-restart --retention 60`")
        until("the alarm", lambda: "waits for a confirmation" in cause(hub, "file_refused"))
        assert has(hub, "by-folder", {"retention_s": 0, "visibility_timeout_s": 9})
        assert [held(hub, queue) for queue in queues] == [51] + [50] * 6
        done(hub, "PATCH", "/v1/queues/by-folder", {"description": "Other edits go on."})
        for queue in ("by-command", "by-folder", "by-restart"):
            run(hub, "queue", "update", queue, "--retention", "60", "--yes")
        done(hub, "PUT", "/v1/queues/by-put?confirm=true", {"retention_s": 60})
        until("the end of the alarm", lambda: not cause(hub, "file_refused"))
        until("the deletions", lambda: [held(hub, queue) for queue in queues[1:]] == [0, 50, 0, 0, 50, 50])
        until("the report", lambda: "retention of the queue by-put" in cause(hub, "messages_expired/queue:by-put"))

        write_rules(hub, [{"queue": "by-version", "retention_s": 60}])
        assert "50 messages" in run(hub, "rules", "apply", str(hub.rules), code=2)
        assert hub.read("/v1/rules")["versions"] == [] and held(hub, "by-version") == 50
        run(hub, "rules", "apply", str(hub.rules), "--yes")
        until("the deletion", lambda: held(hub, "by-version") == 0)
        tried = {"files": [{"name": "a.json", "text": json.dumps({"queue": "by-request", "retention_s": 60})}]}
        would_delete(hub, "PUT", "/v1/rules", tried, "of the queue by-request")
        assert held(hub, "by-request") == 50


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
