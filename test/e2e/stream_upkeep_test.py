"""Streams publish, are backfilled and compacted on three nodes with four sets, also while leaders are killed.

Usage: stream_upkeep_test.py PROGRAM [TEST...]
"""
import json
import subprocess
import sys

from fleet import History, Subscriber, set_of
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from runner import chosen_tests, run_tests
from stream_api import append, create, done, read_all

PROGRAM = sys.argv[1]
SETS = 4
KEYS = 8
BACKFILLS = "/v1/rules/backfills"


def apply_rules(*objects):
    version = done(node.send("PUT", "/v1/rules?confirm=true",
                             {"files": [{"name": "r.json", "text": json.dumps(objects)}]}))
    wait_until("all evaluate the rules", lambda: {
        one.get("active") for one in done(node.get("/v1/rules"))["nodes"]} == {version["active"]}, 60)


def copying(name, sql):
    """A rule that fills the stream of its own name."""
    return {"id": name, "sql": sql, "actions": [{"stream": {"name": name}}]}


def numbered(numbers):
    return [{"key": f"d{n % KEYS}", "value": str(n), "partition": n % 4, "timestamp_ms": 1000 + n,
             "headers": [{"name": "mqtt.topic", "value": f"past/d{n % KEYS}"},
                         {"name": "mqtt.client_id", "value": f"c{n}"}]} for n in numbers]


def count(stream, what):
    shown = node.get(f"/v1/streams/{stream}")[1]
    return shown["counts"][what] if shown.get("missing_sets") == [] else None


def values_of(stream, size):
    wait_until(f"{size} records in {stream}", lambda: (count(stream, "appended") or 0) >= size, 120)
    return [json.loads(one["value"]) for one in read_all(node, stream)]


def assert_once_and_in_order(numbers, size):
    for key in range(KEYS):
        assert [n for n in numbers if n % KEYS == key] == list(range(key, size, KEYS)), (key, numbers)


def subscriber(name, topics):
    made = Subscriber(name, cluster.addresses(2), History(), topics, silence_s=30).start()
    wait_until("it has subscribed", lambda: made.subscribed, 60)
    return made


def assert_received(app, size):
    wait_until("all has come", lambda: len(app.delivered) >= size, 120)
    app.finish()
    assert set(app.delivered.values()) == {1}
    assert_once_and_in_order(list(app.delivered), size)


def backfill(*words, code=0):
    ran = subprocess.run([PROGRAM, "rules", "backfill", *words, "--api", node.api], capture_output=True, text=True)
    assert ran.returncode == code, ran
    return ran.stdout + ran.stderr


def shown(job):
    return wait_until("it is shown", lambda: (got := node.get(f"{BACKFILLS}/{job}"))[0] == 200 and got[1], 60)


def test_what_is_produced_reaches_rules_and_subscribers():
    apply_rules(copying("heard", "SELECT VALUE payload FROM 'down/#'"))
    app = subscriber("app", "down/#")
    create(node, "down")
    append(node, "down", numbered([999]))
    status, answer = node.send("PATCH", "/v1/streams/down", {"publish_topic": "a/${value}"})
    assert status == 400 and "${header.NAME}" in answer["error"], answer
    create(node, "down", publish_topic="${stream}/${key}", publish_qos=2, captures=["down/#"])
    append(node, "down", [{"key": "#", "value": "998"}, "997", *numbered(range(100))])
    assert_received(app, 100)
    assert_once_and_in_order(values_of("heard", 100), 100)
    assert count("down", "appended") == 103
    assert node.read("/v1/streams/down/publishing") == {
        "published": 100, "unfit": 2, "missed": 0, "behind": 0, "waiting": False, "missing_sets": []}


def test_a_backfill_runs_one_rule_on_its_range():
    create(node, "past")
    append(node, "past", numbered(range(100)))
    apply_rules(copying("mended", "SELECT topic, clientid, timestamp, 1 div (payload - 20) AS x FROM 'past/+' "
                                  "WHERE payload <> 21"),
                copying("bystander", "SELECT * FROM 'past/+'"), copying("past", "SELECT * FROM 'past/+'"),
                copying("keeps", "SELECT payload FROM 'past/+' WHERE changed(payload)"),
                copying("events", "SELECT * FROM '$events/client/connected'"))
    wish = {"rule": "mended", "stream": "past"}
    job = done(node.post(BACKFILLS, wish | {"since_ms": 1010, "until_ms": 1030}), 201)["id"]
    assert "18 fired, 1 ignored, 1 failed" in backfill("show", job, "--wait")
    said = backfill("start", "mended", "--stream", "past", "--partition", "1", "--from", "20", "--to", "22", "--wait")
    assert "done, 100 % of 2, 2 fired" in said, said
    assert sorted((one["timestamp"], one["clientid"], one["topic"]) for one in values_of("mended", 20)) == [
        (1000 + n, f"c{n}", f"past/d{n % KEYS}") for n in (*range(10, 20), *range(22, 30), 81, 85)]
    assert node.get("/v1/streams/bystander")[0] == 404
    assert job in backfill("list")
    for change, status, words in (
            ({"rule": "past"}, 409, "same stream"), ({"rule": "keeps"}, 409, "has memory"),
            ({"rule": "events"}, 409, "only events"), ({"rule": "none"}, 404, "no active rule"),
            ({"stream": "none"}, 404, "no stream"), ({"rule": 7}, 400, "rule must"), ({"rate": 0}, 400, "rate must"),
            ({"partition": 4}, 400, "last partition is 3"), ({"from": 2, "to": 1}, 400, "offsets")):
        assert words in done(node.post(BACKFILLS, wish | change), status)["error"], change
    assert "--since" in backfill("start", "mended", "--stream", "past", code=2)
    assert "has ended" in backfill("cancel", job, code=2)
    assert "no backfill" in backfill("show", "nonsense", code=2)


def test_a_backfill_pauses_when_its_rule_changes():
    create(node, "long")
    append(node, "long", numbered(range(2000)))
    first, second = (copying("slow", f"SELECT VALUE payload + {more} FROM 'past/+'") for more in (0, 10_000))
    apply_rules(first)
    wish = {"rule": "slow", "stream": "long", "rate": 5}
    job = done(node.post(BACKFILLS, wish))["id"]
    assert job in done(node.post(BACKFILLS, wish), 409)["error"]
    apply_rules(second)
    assert "the rule has changed" in backfill("show", job, "--wait", code=1)
    apply_rules(first | {"enabled": False})
    assert "gone or disabled" in shown(job)["reason"]
    apply_rules(first | {"description": "the same again"})
    before = shown(job)["fired"]
    wait_until("it goes on", lambda: shown(job)["fired"] > before, 60)
    apply_rules(second)
    backfill("resume", job)
    wait_until("the new rule runs", lambda: max(values_of("slow", 1)) >= 10_000, 60)
    fired = json.loads(backfill("cancel", job, "--json"))["fired"]
    values = values_of("slow", fired)
    assert len({value % 10_000 for value in values}) == len(values) == fired


def test_the_thread_is_made_when_needed_and_needs_no_api():
    def works():
        return "upkeep" in subprocess.check_output(["ps", "-Lo", "comm", "-p", str(hub.pid)], text=True)
    with Hub(PROGRAM) as hub:
        create(hub, "plain")
        append(hub, "plain", ["1"])
        assert not works()
        create(hub, "plain", compact=True)
        wait_until("the thread is there", works, 60)
        assert hub.stop(60)[0] == 0
        hub.config["api"] = {"enabled": False}
        hub.spawn()
        wait_until("it serves without an API", (hub.data / "ports.json").exists, 60)
        assert works()


def test_all_goes_on_through_killed_leaders():
    """A small queue lets publishing go on only as fast as the test empties it, so each kill finds it unfinished."""
    size = 2000
    rules = [copying("again", "SELECT VALUE payload FROM 'past/+'"), copying("echo", "SELECT VALUE payload FROM 'o/+'"),
             {"id": "brake", "sql": "SELECT 1 AS x FROM 'o/+'", "actions": [{"queue": {"name": "brake"}}]}]
    apply_rules(*rules, {"queue": "brake", "max_messages": 40})
    app = subscriber("survivor", "o/#")
    create(node, "orders", publish_topic="o/${key}", publish_qos=2, compact=True)
    create(node, "table", compact=True, tombstone_retention_ms=0)
    create(node, "history")
    create(node, "again", partition_by="topic")  # Each record has a client id of its own.
    for stream in ("orders", "history"):
        append(node, stream, numbered(range(size)))
    tombstone = {"key": "d0", "value": None, "partition": 0}  # As a partition's last record it would stay.
    append(node, "table", [*numbered(range(size - 4)), tombstone, *numbered(range(size - 4, size))])
    job = done(node.post(BACKFILLS, {"rule": "again", "stream": "history", "rate": 80}))["id"]
    for turn in range(4):
        before = shown(job)["fired"]
        wait_until("the backfill goes on", lambda: shown(job)["fired"] >= min(before + 20, size), 120)
        taken = node.post("/v1/queues/brake/receive", {"max": 40})[1].get("messages", [])
        node.post("/v1/queues/brake/ack", {"receipts": [one["receipt"] for one in taken]})
        assert len(app.delivered) < size
        for victim in cluster.nodes if turn == 2 else [cluster.leader_of(set_of("history", SETS))]:
            victim.kill()
        cluster.heal()
    apply_rules(*rules, {"queue": "brake", "max_messages": 1_000_000})
    wait_until("publishing is at full speed", lambda: len(app.delivered) > 400, 120)
    cluster.leader_of(1).kill()
    cluster.heal()
    assert_received(app, size)
    assert f"{size} fired" in backfill("show", job, "--wait")
    for stream in ("again", "echo"):
        assert_once_and_in_order(values_of(stream, size), size)
    wait_until("the table is compacted", lambda: count("table", "retained") == KEYS - 1, 120)
    assert sorted((int(one["value"]), one["offset"]) for one in read_all(node, "table")) == [
        (n, n // 4 + (n == size - 4)) for n in range(size - KEYS + 1, size)]
    wait_until("what was published is compacted", lambda: count("orders", "compacted"), 120)


if __name__ == "__main__":
    with LocalCluster.fresh(PROGRAM, sets=SETS, overrides=STEADY_LEADERS) as cluster:
        node = cluster.node(1)
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
