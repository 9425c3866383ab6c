"""Rules and captures fill streams on three nodes with four sets, and `rules diff` reads them.

Usage: stream_rules_test.py PROGRAM [TEST...]
"""
import json
import subprocess
import sys

from fleet import names_in_each_set
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from auth_clients import prop_text
from bursts_test import burst, client
from raw_client import PUBLISH, packet, text
from runner import chosen_tests, run_tests
from stream_api import append, create, done, read_all

SETS = 4
DAY_MS = 86_400_000


def apply_rules(*objects):
    node = cluster.node(1)
    version = done(node.send("PUT", "/v1/rules?confirm=true",
                             {"files": [{"name": "r.json", "text": json.dumps(objects)}]}))
    wait_until("all evaluate the rules", lambda: {
        one.get("active") for one in done(node.get("/v1/rules"))["nodes"]} == {version["active"]}, 60)


def records_of(node, stream, count):
    wait_until(f"{count} records in {stream}",
               lambda: node.get(f"/v1/streams/{stream}")[1].get("counts", {}).get("appended", 0) >= count, 60)
    records = read_all(node, stream)
    assert len(records) == count, records
    return records


def values(records, key):
    return [one["value"] for one in records if one["key"] == key]


def headers(record):
    return [(one["name"], one["value"]) for one in record["headers"]]


def publish_unacknowledged(wire, topic, payload, properties=b""):
    wire.socket.sendall(packet(PUBLISH << 4, text(topic) + bytes([len(properties)]) + properties + payload))


def test_a_capture_stores_each_kind_of_publish_once():
    node, topics = cluster.node(1), names_in_each_set("seen/{}/up", SETS)
    with client(cluster.node(2), "sender") as sender:
        create(node, "seen", captures=["seen/#", "seen/+/up"], partitions=3)
        for topic in topics:
            assert burst(sender, [(topic, number, False) for number in range(20)]) == [0] * 20
        burst(sender, [("unseen", "", False)])
        publish_unacknowledged(sender, "seen/lightly", b"0", prop_text(0x26, "mqtt.client_id") + text("boss"))
        host, port = cluster.node(3).address
        mosquitto = ["-h", host, "-p", str(port)]
        subprocess.run(["mosquitto_pub", *mosquitto, "-q", "2", "-r", "-t", "seen/once", "-m", "2"], check=True)
        with subprocess.Popen(["mosquitto_sub", *mosquitto, "-t", "seen/once", "--will-topic", "seen/will",
                               "--will-payload", "gone"], stdout=subprocess.PIPE) as mortal:
            mortal.stdout.readline()
            mortal.kill()
        records = records_of(node, "seen", 20 * SETS + 3)
    assert all(values(records, topic) == list(map(str, range(20))) for topic in topics), records
    assert [values(records, f"seen/{name}") for name in ("lightly", "once", "will")] == [["0"], ["2"], ["gone"]]
    assert [headers(one) for one in records if one["key"] == "seen/lightly"] == [
        [("mqtt.topic", "seen/lightly"), ("mqtt.client_id", "sender"), ("mqtt.user.mqtt.client_id", "boss")]]


def test_rules_fill_streams_and_a_trace_follows_the_records():
    node, topics = cluster.node(1), names_in_each_set("plant/{}/up", SETS)
    apply_rules({"stream": "single", "partitions": 1, "retention_ms": None},
                {"id": "keep", "sql": "SELECT payload AS n FROM 'plant/+/up'",
                 "actions": [{"stream": {"name": "plant"}}, {"stream": {"name": "single", "key": "k", "body": "x"}}]})
    with client(cluster.node(3), "sensor") as sensor:
        assert set(burst(sensor, [(topic, number, False) for number in range(10) for topic in topics])) == {0}
        records = records_of(node, "plant", 10 * SETS)
        for topic in topics:
            assert [int(json.loads(one)["n"]) for one in values(records, topic)] == list(range(10)), records
        assert values(records_of(node, "single", 10 * SETS), "k") == ["x"] * 10 * SETS
        described = [done(node.get(f"/v1/streams/{name}")) for name in ("plant", "single")]
        assert [(one["partitions"], one["retention_ms"]) for one in described] == [(4, 7 * DAY_MS), (1, None)]

        def stories():
            burst(sensor, [(topic, 0, False) for topic in topics])
            ended = {one.get("topic"): one for one in done(node.get("/v1/traces/messages"))["messages"]
                     if one["verdict"].count("appended to stream") == 2 and one["state"] == "done"}
            return len(ended) == SETS and ended
        done(node.post("/v1/traces", {"topic": "plant/#", "for_s": 600}))
        told = wait_until("a whole story from each set", stories, 60)
    ways = {topic: [one for one in story["steps"] if one["subject"] == "single"] for topic, story in told.items()}
    assert sorted([one["step"] for one in way] for way in ways.values()) == [
        ["appended"], *[["forwarded", "appended"]] * (SETS - 1)], ways
    stored = {f"partition 0, offset {one['offset']}": headers(one)[0][1] for one in read_all(node, "single")}
    assert all(stored[way[-1]["detail"]] == topic for topic, way in ways.items()), ways


def diff(sql, *words, code):
    file = cluster.folder / "changed.json"
    file.write_text(json.dumps({"id": "hot", "sql": sql, "actions": [{"queue": {"name": "hot"}}]}))
    ran = subprocess.run([cluster.program, "rules", "diff", file, "--api", cluster.node(2).api, *words],
                         capture_output=True, text=True, timeout=300)
    assert ran.returncode == code, ran
    return json.loads(ran.stdout) if "--json" in words else ran.stdout + ran.stderr


def past_record(number, partition, **more):
    """One a second from the beginning of 2020."""
    return {"partition": partition, "timestamp_ms": 1_577_836_800_000 + 1000 * number,
            "value": json.dumps({"n": number, **more}), "headers": [{"name": "mqtt.topic", "value": "past/1"}]}


def test_diff_tries_a_change_on_the_past():
    node, sql = cluster.node(1), "SELECT payload.n AS n FROM 'past/#' WHERE payload.n >= 58"
    apply_rules({"id": "hot", "sql": sql, "actions": [{"queue": {"name": "hot"}}]})
    create(node, "past", partitions=3)
    append(node, "past", [past_record(number, number % 3) for number in range(60)] + ['{"n": 0}'])
    assert "0 of 61 messages" in diff(sql, "--stream=past", code=0)
    shown = diff(sql.replace("58", "57"), "--stream=past", code=1)
    assert shown.startswith('partition 0, offset 19 on past/1\n+ {"rule":"hot"') and "1 of 61" in shown, shown
    found = diff("SELECT previous(payload.n) AS n FROM 'past/#'", "--stream=past", "--json",
                 "--since=2020-01-01T00:00:10Z", "--until=2020-01-01T00:00:20Z", code=1)
    assert [json.loads(one["added"][0])["body"].get("n") for one in found["changed"]] == [None, *range(10, 19)], found
    today = diff("SELECT topic FROM '#'", "--stream=past", "--since=24h", "--json", code=1)
    assert today["messages"] == 1 and today["changed"][0]["topic"] == "past", today
    assert "nowhere" in diff(sql, "--stream=nowhere", code=2)
    assert "later than" in diff(sql, "--stream=past", "--since=1h", "--until=2h", code=2)


def test_diff_reads_more_than_it_holds():
    """Each of 1,024 partitions is read 97 records at a time, and 64 KiB of it are held."""
    apply_rules()
    create(cluster.node(1), "wide", partitions=1024)
    for first in range(0, 600, 100):
        append(cluster.node(1), "wide", [past_record(number, number % 2, pad="x" * 5000 * (number % 2))
                                         for number in range(first, first + 100)])
    found = diff("SELECT payload FROM '#'", "--stream=wide", "--json", code=1)
    assert [(one["offset"], one["partition"]) for one in found["changed"]] == [divmod(n, 2) for n in range(600)]


def test_a_new_leader_captures_from_its_first_command():
    topics = names_in_each_set("lasting/{}", SETS)
    apply_rules()
    create(cluster.node(1), "lasting", captures=["lasting/#"])
    leader = cluster.leader_of(1)
    other = cluster.node(leader.number % 3 + 1)
    leader.kill()
    for topic in topics:
        wait_until("an answer", lambda: other.post("/v1/publish", {"topic": topic, "payload": "x"})[0] == 200, 60)
    wait_until("each is captured", lambda: {one["key"] for one in read_all(other, "lasting")} == set(topics), 60)


if __name__ == "__main__":
    with LocalCluster.fresh(sys.argv[1], sets=SETS, overrides=STEADY_LEADERS) as cluster:
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
