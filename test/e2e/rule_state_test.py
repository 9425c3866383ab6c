"""Rules with memory in a real hub: timers across kill -9, changed rules, budgets, and what an operator sees.

Usage: rule_state_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import base64
import json
import os
import subprocess
import sys
import time

import sparkplug
from client import Client, properties
from fleet import set_of
from hub import Api, Hub, wait_until
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = os.path.abspath(sys.argv[1])
SETS = 3
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}


def until(what, condition):
    return wait_until(what, condition, 90, 0.05)


def rule(name, sql, **more):
    return {"id": name, "sql": sql, "actions": [{"queue": {"name": name}}], **more}


def files(*objects):
    return [{"name": "rules.json", "text": json.dumps(objects)}]


def apply(to, *objects):
    request = "PUT", "/v1/rules?confirm=true", {"files": files(*objects)}
    status, answer = until("an answer", lambda: (got := to.send(*request))[0] != 503 and got)
    assert status == 200, answer
    until("they are evaluated", lambda: [one["active"] for one in to.read("/v1/rules")["nodes"]] == [answer["active"]])


def publish(to, *messages, **more):
    device = Client("dev").connect(to)
    for topic, payload in messages:
        device.publish(topic, json.dumps(payload), **more)
    device.disconnect()


def outputs(of, queue, count):
    """Takes them from the queue, once there are so many."""
    got = []
    until(f"{count} in {queue}", lambda: of.get(f"/v1/queues/{queue}")[0] == 200
          and (got.extend(of.drain_queue(queue)) or len(got) >= count))
    return [json.loads(one) for one in got]


def state(of, query=""):
    return until("all sets", lambda: (answer := of.read(f"/v1/rules/state?{query}"))["missing_sets"] == [] and answer)


def keys(query):
    return [one["key"] for one in state(hub, query)["keys"]]


def run(*words, status=0):
    done = subprocess.run([PROGRAM, *words, "--api", hub.api], capture_output=True, text=True, timeout=100)
    assert done.returncode == status, done
    return done.stdout + done.stderr


def with_role(role, **more):
    caller = Api()
    caller.api = hub.api
    made = hub.post("/v1/tokens", {"role": role, **more})[1]
    caller.token = lambda: made["token"]
    until("the token is known", lambda: caller.get("/v1/rules")[0] == 200)
    return caller


def timers_survive_kills(alone):
    publish(alone, ("door/a", {"open": True}), ("door/b", {"open": False}))
    alone.kill()
    time.sleep(1)  # so that the timer is due as the hub starts
    alone.start()
    until("the timer", lambda: alone.get("/v1/queues/door")[1].get("counts", {}).get("messages"))
    alone.kill()
    alone.start()
    # The later timer shows that the first has had its time to fire again.
    publish(alone, ("door/a", {"open": True}), ("door/c", {"open": True}))
    assert outputs(alone, "door", 2) == [{"topic": "door/a"}, {"topic": "door/c"}]
    assert state(alone, "rule=door")["rules"][0]["timers"] == 2


DOOR = rule("door", "SELECT topic FROM 'door/+' WHERE held_for(payload.open, '1s')")


def test_a_timer_fires_once_across_kills():
    with Hub(PROGRAM, [DOOR], environment={"CAUSEWAY_WRITE_BEHIND": "1"}) as alone:
        timers_survive_kills(alone)


def test_so_it_does_with_applied_rules():
    with Hub(PROGRAM, environment={"CAUSEWAY_WRITE_BEHIND": "1"}) as alone:
        apply(alone, DOOR)
        timers_survive_kills(alone)


def test_a_changed_rule_keeps_what_it_still_asks_for():
    apply(hub, rule("kept", "SELECT counter() AS n, previous(payload.a, 0) AS a FROM 'kept/+'"))
    publish(hub, *[("kept/1", {"a": a, "b": a}) for a in (5, 6)])
    assert outputs(hub, "kept", 2) == [{"n": 1, "a": 0}, {"n": 2, "a": 5}]
    sql = "SELECT previous(payload.b, 0) AS b, previous(payload.a, 0) AS a, counter() * 10 AS n FROM 'kept/#'"
    apply(hub, rule("kept", sql))
    publish(hub, ("kept/1", {"a": 7, "b": 7}))
    assert outputs(hub, "kept", 1) == [{"n": 30, "a": 6, "b": 0}]
    apply(hub, rule("kept", sql + " GROUP BY clientid"))
    publish(hub, ("kept/1", {"a": 8, "b": 8}))
    assert outputs(hub, "kept", 1) == [{"n": 10, "a": 0, "b": 0}]
    assert [(one["in_use"], one["keys"]) for one in state(hub, "rule=kept")["rules"]] == [(True, 1), (False, 1)]
    assert "2 keys forgotten" in run("rules", "forget", "kept", "--all")


def test_the_budget_refuses_new_keys_and_says_so():
    apply(hub, rule("few", "SELECT topic, counter() AS n FROM 'few/one/+'", state={"max_keys": 2},
                    error_actions=[{"queue": {"name": "refused"}}]))
    publish(hub, *[(f"few/one/{name}", {}) for name in "abca"])  # all in one set
    assert [(one["topic"][-1], one["n"]) for one in outputs(hub, "few", 3)] == [("a", 1), ("b", 1), ("a", 2)]
    refused, = outputs(hub, "refused", 1)
    assert refused["topic"] == "few/one/c" and "max_keys" in refused["failures"][0]["error"], refused
    assert state(hub, "rule=few")["rules"][0].items() >= {"keys": 2, "max_keys": 2, "refused": 1}.items()
    assert hub.read("/v1/rules/few/metrics")["failed"] == 1
    until("the failure is told", lambda: "few/one/c" in str(hub.read("/v1/rules/failures?rule=few")["failures"]))
    assert "1 key forgotten" in run("rules", "forget", "few", "--key", "few/one/b")
    publish(hub, ("few/one/c", {}))
    assert outputs(hub, "few", 1) == [{"topic": "few/one/c", "n": 1}]


def test_keys_are_paged_across_sets_and_forgotten():
    apply(hub, rule("many", "SELECT previous(payload.t) AS t FROM 'many/+' WHERE held_for(payload.t > 0, '1h')"))
    topics = sorted([f"many/{number}" for number in range(23)] + ["many/größe &=?"])
    assert len({set_of(topic, SETS) for topic in topics}) == SETS
    publish(hub, *[(topic, {"t": 21.5}) for topic in topics])
    for limit in (1, 5, len(topics)):
        pages = [state(hub, f"rule=many&limit={limit}")]
        while pages[-1]["next"]:
            pages.append(state(hub, f"rule=many&limit={limit}&after={pages[-1]['next']}"))
        assert [one["key"] for page in pages for one in page["keys"]] == topics
        assert all(len(page["keys"]) <= limit and page["rules"][0]["keys"] == len(topics) for page in pages)
    assert keys("rule=many&prefix=many/2") == ["many/2", "many/20", "many/21", "many/22"]
    value, timer = state(hub, "rule=many")["keys"][0]["functions"]
    assert value == {"function": "previous(payload.t)", "value": 21.5}, value
    assert timer["fires_at_ms"] == timer["since_ms"] + 3_600_000, timer
    for bad, status in (("rule=none", 404), ("rule=many&limit=1001", 400), ("rule=many&after=many/1", 400)):
        assert hub.get(f"/v1/rules/state?{bad}")[0] == status, bad

    assert "many" in run("rules", "state")
    shown = run("rules", "state", "many", "--limit", "2")
    assert all(word in shown for word in ("many/0", "many/1", "21.5", "fires at", "--after")), shown
    assert topics[2] in run("rules", "state", "many", "--limit", "1", "--after", shown.split()[-1])
    assert "1 key forgotten" in run("rules", "forget", "many", "--key", topics[-1])
    assert "--key or --all" in run("rules", "forget", "many", status=2)
    assert hub.send("DELETE", "/v1/rules/state?rule=many", b"")[0] == 400
    assert keys("rule=many") == topics[:-1]
    assert hub.send("DELETE", "/v1/rules/state?rule=many&all=true", b"") == (200, {"forgotten": len(topics) - 1})
    assert keys("rule=many") == []


def test_values_are_only_for_those_who_may_read_messages():
    apply(hub, rule("secret", "SELECT previous(payload) AS before FROM 'secret'"))
    publish(hub, ("secret", "hush"))
    reader, of_rules, of_bans = (with_role("read-only"), with_role("operator", areas=["rules"]),
                                 with_role("operator", areas=["bans"]))
    assert "hush" in str(state(with_role("operator"), "rule=secret"))
    for caller in (reader, of_rules):
        assert caller.get("/v1/rules/state?rule=secret")[0] == 403
        assert state(caller, "rule=secret&limit=0")["rules"][0]["keys"] == 1 and "hush" not in str(state(caller))
    forget = "/v1/rules/state?rule=secret&key=secret"
    for caller in (reader, of_bans):
        assert caller.send("DELETE", forget, b"")[0] == 403
        assert caller.post("/v1/rules/replay", {})[0] == caller.post("/v1/rules/decode", {})[0] == 403
    assert of_rules.send("DELETE", forget, b"") == (200, {"forgotten": 1})


def test_a_replay_has_a_memory_of_its_own():
    apply(hub, rule("again", "SELECT payload.t AS t FROM 'again'"))
    draft = files(rule("again", "SELECT payload.t AS t FROM 'again' WHERE changed(payload.t)"))
    messages = [{"topic": "again", "payload": {"t": t}} for t in (1, 1, 2)]
    status, answer = hub.post("/v1/rules/replay", {"files": draft, "messages": messages})
    assert status == 200 and answer["messages"] == 3, answer
    assert answer["fired_rules"] == ["again"], answer
    assert hub.post("/v1/rules/replay", {"files": draft, "messages": [{"topic": "other"}]})[1]["fired_rules"] == []
    change, = answer["changed"]
    assert (change["message"], change["added"], json.loads(change["removed"][0])["body"]) == (2, [], {"t": 1}), change
    assert hub.get("/v1/rules/state?rule=again")[0] == 404
    assert hub.post("/v1/rules/replay", {"messages": messages})[0] == 400
    assert hub.post("/v1/rules/replay", {"files": files(rule("x", "SELECT")), "messages": []})[0] == 422


def test_a_payload_is_decoded_as_rules_see_it():
    def decode(product, payload):
        return hub.post("/v1/rules/decode", {"product": product, "payload": base64.b64encode(payload).decode(),
                                             "encoding": "base64"})
    apply(hub, {"product": "probe", "decoder": "cbor"})
    assert hub.read("/v1/rules")["evaluated"]["decoders"] == [{"product": "probe", "decoder": "cbor"}]
    assert decode("probe", b"\xa1\x61t\x15") == (200, {"payload": {"t": 21}})
    assert decode("probe", b"\xa1\x61")[0] == decode("other", b"\x01")[0] == 422
    assert hub.post("/v1/rules/decode", {"payload": "x"})[0] == 400


def test_a_trace_follows_a_message_through_memory():
    def story(payload, last):
        trace = os.urandom(16).hex()
        context = properties("PUBLISH", UserProperty=[("traceparent", f"00-{trace}-00f067aa0ba902b7-01")])
        publish(hub, ("traced", payload), properties=context)
        until(last, lambda: last in str(hub.read(f"/v1/traces/messages?message={trace}")))
        shown = run("trace", "show", "--message", trace)
        print(shown)
        return shown
    apply(hub, rule("jump", "SELECT payload.t AS t FROM 'traced' WHERE payload.t - previous(payload.t, 0) > 5"))
    until("it traces", lambda: hub.read("/v1/traces")["follow_traceparent"])
    calm = story({"t": 1}, "condition is not true")
    assert "the rule's memory" in calm and "queue jump" not in calm, calm
    jumps = story({"t": 9}, "queued")
    assert jumps.index("the rule's memory") < jumps.index("rule jump fired") and "waits in queue jump" in jumps, jumps


def test_a_late_message_is_seen_in_every_way():
    apply(hub, rule("sums", "SELECT sum(payload.n) AS n FROM 'sums/+' GROUP BY tumbling('1m') TIME BY payload.ts",
                    error_actions=[{"queue": {"name": "left-out"}}]),
          rule("told", "SELECT rule, reason, payload FROM '$events/rule/failed'"))
    reading = {"n": 5, "ts": int(time.time() - 3600) * 1000}
    publish(hub, ("sums/1", reading))
    assert outputs(hub, "told", 1) == [{"rule": "sums", "reason": "late", "payload": reading}]
    kept, = outputs(hub, "left-out", 1)
    assert json.loads(base64.b64decode(kept["payload_base64"])) == reading, kept
    assert hub.metrics()['causeway_rule_failures_total{rule="sums",reason="late"}'] == 1


def test_a_birth_is_remembered_before_a_rule_asks_for_it():
    apply(hub)
    device = Client("edge").connect(hub)
    device.publish("spBv1.0/g/NBIRTH/n", sparkplug.birth("temp"), qos=0)
    until("it is kept", lambda: [one for one in state(hub)["rules"] if one["id"] == "$sparkplug" and one["keys"]])
    apply(hub, rule("metrics", sparkplug.EACH_METRIC))
    for node in "nm":
        device.publish(f"spBv1.0/g/NDATA/{node}", sparkplug.data(-12), qos=0)
    got = [(one.get("name"), one["value"]) for one in outputs(hub, "metrics", 2)]
    assert got == [("temp", -12), (None, 2**32 - 12)], got
    assert hub.metrics()['causeway_rule_birth_missing_total{rule="metrics"}'] == 1
    assert "1 key forgotten" in run("rules", "forget", "$sparkplug", "--all")
    device.disconnect()


if __name__ == "__main__":
    with LocalCluster.fresh(PROGRAM, 1, SETS, overrides=SMALL) as cluster:
        hub = cluster.nodes[0]
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
        hub.stop()
