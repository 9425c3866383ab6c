"""Streams and consumer groups by the HTTP API and the command line, on three nodes with four sets.

Usage: stream_api_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import base64
import contextlib
import http.client
import json
import socket
import struct
import subprocess
import sys

from backups import run
from faults_test import small_disk
from hub import Api, Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from rig import kafka
from runner import chosen_tests, run_tests
from stream_api import append, await_level, bytes_of, create, done, read_all, reset

PROGRAM = sys.argv[1]
ALARMS = {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 1, "group_lag_records": 700}
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}
BYTES = bytes(range(256))
ENCODED = base64.b64encode(BYTES).decode()
DAY = 1_700_000_000_000


class Holder(Api):
    """Asks with a new token."""

    def __init__(self, **rights):
        self.api = first.api
        self.text = done(first.post("/v1/tokens", rights))["token"]

    def token(self):
        return self.text


def refused(answer, status, code, words=""):
    assert (answer[0], answer[1].get("code")) == (status, code) and words in answer[1]["error"], answer


def values(records):
    return [record["value"] for record in records]


def spread(count, partitions):
    return [{"value": str(n), "partition": n % partitions, "timestamp_ms": DAY + n} for n in range(count)]


def begin_poll(hub, stream):
    after = hub.read(f"/v1/streams/{stream}/records?from=end")["next"]
    connection = http.client.HTTPConnection(hub.api.removeprefix("http://"), timeout=60)
    connection.request("GET", f"/v1/streams/{stream}/records?wait_s=30&after={after}")
    return contextlib.closing(connection)


def raised(hub):
    return {one["id"]: one["severity"] for one in hub.read("/v1/alarms")["alarms"]}


def test_records_come_back_as_they_were_written():
    create(first, "exact", partitions=8)
    headers = [{"name": "a", "value": "1"}, {"name": "a", "value": None},
               {"name_base64": ENCODED, "value_base64": ENCODED}]
    written = [{"headers": [], "timestamp_ms": DAY - n} | one for n, one in enumerate([
        {"key": "foobar", "value": 'é"\\\n\x1b'}, {"key": "", "value": ""}, {"key": None, "value": None},
        {"key_base64": ENCODED, "value_base64": ENCODED, "headers": headers}, {"key": "foobar", "value": "later"}])]
    places = append(second, "exact", written)
    assert places[0]["partition"] == places[4]["partition"] == (-790332482 & 0x7FFFFFFF) % 8  # Java's murmur2
    expected = sorted((one | place for one, place in zip(written, places)), key=lambda one: one["partition"])
    assert read_all(third, "exact") == expected == read_all(first, "exact", max=1)
    create(third, "copy", partitions=8)
    append(third, "copy", expected)
    assert read_all(first, "copy") == expected


def test_a_reader_begins_anywhere_and_misses_nothing():
    path = "/v1/streams/pages"
    create(first, "pages", partitions=4)
    append(first, "pages", spread(40, 4))
    assert {one["set"] for one in second.read(path)["offsets"]} == {1, 2, 3, 4}
    assert values(second.read(f"{path}/records?partition=1&from=8")["records"]) == ["33", "37"]
    assert values(read_all(second, "pages", since=DAY + 37)) == ["37", "38", "39"]
    assert read_all(second, "pages", since="1h") == []
    page, turns = {"next": ""}, []
    for node in first, second, third, first:
        page = node.read(f"{path}/records?max=2&after={page['next']}")
        turns += values(page["records"])
    assert turns == list("04152637") and page["more"]

    assert not done(first.post(f"{path}/truncate", {}))["truncated"]
    refused(first.post(f"{path}/truncate", {"before": 11, "confirm": True}), 416, "out_of_range", "ends at 10")
    done(first.post(f"{path}/truncate", {"partition": 2, "before": 9, "confirm": True}))
    refused(third.get(f"{path}/records?partition=2&from=8"), 416, "out_of_range", "starts at 9")
    assert third.read(f"{path}/records?after={page['next']}")["overtaken"] == [2]
    done(second.send("PATCH", path, {"partitions": 5}))
    append(second, "pages", [{"value": "40", "partition": 4}])
    rest = sorted(map(int, values(read_all(third, "pages", after=page["next"], max=7))))
    assert rest == [n for n in range(8, 41) if n % 4 != 2 or n == 38], rest
    done(first.post(f"{path}/truncate", {"partition": 2, "confirm": True}))
    counts = {"appended": 41, "retained": 31, "deleted": 10}
    wait_until(str(counts), lambda: counts.items() <= third.read(path)["counts"].items(), 60)

    done(first.send("DELETE", path, {}))
    refused(second.post(f"{path}/records", {"records": [{"value": "x"}]}), 404, "not_found")
    create(first, "pages", partitions=5)
    refused(third.get(f"{path}/records?after={page['next']}"), 409, "conflict")
    with begin_poll(second, "pages") as poll:
        append(first, "pages", ["news"])
        assert values(json.load(poll.getresponse())["records"]) == ["news"]


def test_an_append_sees_each_change_that_was_answered():
    path = "/v1/streams/growing"
    for node in cluster.nodes * 4:
        create(first, "growing", partitions=1)
        for count in 2, 3, 4:
            for _ in range(8):  # Each loop of the node now has the definition.
                append(node, "growing", [{"key": "k", "value": "old"}])
            done(second.send("PATCH", path + "?confirm=true", {"partitions": count, "compact": count == 4}))
            if count == 2:
                assert append(node, "growing", [{"value": "new", "partition": 1}])[0]["partition"] == 1
            elif count == 3:
                placed = append(node, "growing", [{"key": "abc", "value": "new"}])
                assert placed[0]["partition"] == 479470107 % 3  # Java's murmur2; of two partitions it gives 1
            else:
                refused(node.post(f"{path}/records", {"records": [{"value": "x"}]}), 400, "invalid", "key")
        done(second.send("DELETE", path, {}))


def test_settings():
    path = "/v1/streams/tuned"
    refused(first.send("PATCH", path, {}), 404, "not_found")
    made = done(first.send("PUT", path, {"partitions": 6, "retention_ms": None, "captures": ["t/#"]}), 201)
    changed = done(second.send("PATCH", path, {"compact": True, "revision": made["revision"]}), 200)
    assert changed == made | {"compact": True, "revision": changed["revision"]}
    refused(third.send("PATCH", f"{path}?revision={made['revision']}", {}), 409, "conflict")
    refused(third.send("DELETE", f"{path}?revision={made['revision']}", {}), 409, "conflict")
    refused(third.send("PUT", f"{path}?revision=0", {}), 409, "conflict", "tuned exists already")
    refused(second.post(f"{path}/records", {"records": [{"value": "x"}]}), 400, "invalid", "records[0].key")
    assert done(third.send("PUT", path, third.read(path)))["captures"] == ["t/#"]
    replaced = create(first, "tuned")
    assert (replaced["partitions"], replaced["captures"], replaced["retention_ms"]) == (6, ["t/#"], None)
    for body, words in (({"partitions": 5}, "lowered"), ({"partitions": 1025}, "partitions"), ({"keep": 1}, "keep"),
                        ({"captures": ["a/#/b"]}, "capture"), (b"[]", "object"),
                        ({"captures": ["a/+/up "]}, "ends with a blank"), ({"publish_topic": " a"}, "begins with a"),
                        (b'{"compact":true,"compact":false}', "twice")):
        refused(first.send("PUT", path, body), 400, "invalid", words)
    audited = [one for one in second.read("/v1/audit")["records"] if path in one["action"] and "status" in one]
    assert [one["action"] for one in audited] == [f"PATCH {path}"] and "compact=true" in json.dumps(audited), audited


def test_bad_requests_store_nothing():
    path = "/v1/streams/strict/records"
    create(first, "strict")
    for record, words in (({}, "value is required"), ({"value": 1}, "value must be a string"),
                          ({"value_base64": "!"}, "value_base64"), ({"value": "", "value_base64": ""}, "value and"),
                          ({"value": "", "partition": 4}, "partition"), ({"payload": ""}, "payload"),
                          ({"value": "", "headers": [{}]}, "headers[0].name")):
        refused(first.post(path, {"records": [{"value": "good"}, record]}), 400, "invalid", "records[1]." + words)
    refused(first.post(path, {"records": spread(10_001, 4)}), 400, "invalid", "10000")
    refused(first.post(path, {"records": spread(4, 4) + [{"value": "x" * (1 << 20)}]}), 413, "too_large")
    for query in "from=1h", "from=0&since=1h", "since=soon", "partition=4", "max=0", "after=1.all.0", "offset=1":
        refused(first.get(f"{path}?{query}"), 400, "invalid", query.partition("=")[0])
    stream_id = first.read("/v1/streams/strict")["id"]
    for cursor in "one.4.0", "all.0.0.0.0.0.0":
        refused(first.get(f"{path}?after={stream_id}.{cursor}"), 409, "conflict")
    refused(first.get(f"{path}?after={stream_id}.one.0.1"), 416, "out_of_range")
    refused(first.get("/v1/streams/" + "n" * 250), 400, "invalid")
    assert read_all(first, "strict") == []


def test_the_largest_requests():
    name = "n" * 249
    create(first, name, partitions=1024)
    append(second, name, spread(10_000, 1024))
    assert sorted(map(int, values(read_all(third, name, max=3000)))) == list(range(10_000))
    assert len(reset(first, "wide", name, since=DAY + 9_990)["offsets"]) == 1024
    assert second.read("/v1/consumer-groups/wide")["lag"] == 10
    done(first.send("DELETE", f"/v1/streams/{name}", {}))
    assert second.read("/v1/consumer-groups/wide")["offsets"] == []
    create(first, "large")
    for letter in "abcd":
        append(first, "large", [letter * 900_000])
    page = second.read("/v1/streams/large/records?max=10000")
    assert page["more"] and 1 <= len(page["records"]) <= 2
    assert sorted(values(read_all(second, "large"))) == [letter * 900_000 for letter in "abcd"]


def test_a_token_gains_nothing_by_a_stream():
    create(first, "own-fed", captures=["fed/#"])
    create(first, "foreign")
    reset(first, "theirs", "own-fed", to="start")
    app = Holder(role="app", read_streams=["own-*"], write_streams=["own-*", "drop"], groups=["mine"])
    for holder in app, Holder(role="operator", areas=["streams"]):
        for link in {"captures": ["#"]}, {"publish_topic": "valve/open"}:
            for name in "own-new", "own-fed":
                refused(holder.send("PUT", f"/v1/streams/{name}", link), 403, "forbidden", "MQTT")
        assert create(holder, "own-fed", retention_ms=60_000)["captures"] == ["fed/#"]
    create(app, "drop")
    append(app, "drop", ["in"])
    reset(app, "mine", "own-fed", to="end")
    for request in ("PUT streams/drop", "DELETE streams/drop", "POST streams/drop/read", "GET streams/drop/records",
                    "POST streams/drop/truncate", "GET streams/foreign", "POST streams/foreign/records",
                    "GET consumer-groups/theirs", "DELETE consumer-groups/theirs"):
        refused(app.send(*request.replace(" ", " /v1/").split(), {}), 403, "forbidden")
    refused(app.post("/v1/consumer-groups/mine/reset", {"stream": "foreign", "to": "end"}), 403, "forbidden")
    assert [one["name"] for one in app.read("/v1/streams")["streams"]] == ["drop", "own-fed"]
    for path in "/v1/consumer-groups", "/v1/streams/own-fed":
        assert [one["name"] for one in app.read(path)["groups"]] == ["mine"]


def test_the_lag_of_a_group_is_told_in_every_way():
    def metric(name):
        return [sample for node in cluster.nodes if (sample := node.metrics().get(name)) is not None]
    path = "/v1/consumer-groups/a%2Fb"
    create(first, "orders", captures=["order/#"])
    append(first, "orders", spread(800, 4))
    assert not done(first.post(f"{path}/reset", {"stream": "orders", "to": "start"}))["reset"]
    refused(first.get(path), 404, "not_found")
    reset(first, "a%2Fb", "orders", to="start")
    reset(second, "a%2Fb", "orders", partition=1, to=50)
    assert [one["lag"] for one in third.read(path)["offsets"]] == [200, 150, 200, 200]
    row = {"name": "a/b", "state": "Empty", "members": 0, "lag": 750}
    assert row in third.read("/v1/consumer-groups")["groups"]
    assert [row | {"unread": 750}] == third.read("/v1/streams/orders")["groups"]
    lag = 'causeway_consumer_group_lag_records{group="a/b",stream="orders"}'
    wait_until("one node has the metric", lambda: metric(lag) == [750], 60)
    assert metric('causeway_stream_retained_records{stream="orders"}') == [800]
    wait_until("the alarm", lambda: all("group_lag/a%2Fb" in raised(node) for node in cluster.nodes), 60)
    done(first.post("/v1/streams/orders/truncate", {"before": 190, "confirm": True}))
    assert first.read(path)["lag"] == 40
    wait_until("it clears", lambda: "group_lag/a%2Fb" not in raised(second), 60)
    done(second.send("DELETE", path, {}))
    refused(third.send("DELETE", path, {}), 404, "not_found")

    def adds_up():
        balance = first.read("/v1/overview")["balance"]["streams"]
        assert balance["unaccounted"] == 0, balance
        retained = sum(one["counts"]["retained"] for one in first.read("/v1/streams")["streams"])
        return (balance["retained"], balance["pending"], len(read_all(first, "orders"))) == (retained, 0, 52)
    done(first.send("PATCH", "/v1/streams/orders", {"partitions": 7}))  # so that records pass between sets
    for number in range(12):
        done(first.post("/v1/publish", {"topic": f"order/{number}", "payload": "x"}))
    wait_until("the balance", adds_up, 60)
    assert sum(metric('causeway_streams_routed_total{outcome="forwarded"}')) > 0


def test_a_group_with_a_member_is_left_alone():
    def text(word):
        return struct.pack(">h", len(word)) + word.encode()
    join = (struct.pack(">hhi", 11, 0, 1) + text("till-7") + text("busy") + struct.pack(">i", 600_000) + text("")
            + text("consumer") + struct.pack(">i", 1) + text("range") + struct.pack(">i", 0))
    hub = Hub(PROGRAM, [{"stream": "fixed"}])
    kafka.add_listener(hub, False)
    with hub, socket.create_connection(kafka.access_to(hub).bootstrap.split(":")) as wire:
        wait_until("the stream", lambda: hub.get("/v1/streams/fixed")[1].get("declared"), 60)
        for method in "PATCH", "DELETE":
            refused(hub.send(method, "/v1/streams/fixed", {}), 409, "declared")
        wire.sendall(struct.pack(">i", len(join)) + join)
        path = "/v1/consumer-groups/busy"
        members = wait_until("the member", lambda: hub.get(path)[1].get("members"), 60)
        assert [one["client_id"] for one in members] == ["till-7"]
        refused(hub.send("DELETE", path, {}), 409, "not_empty")
        refused(hub.post(f"{path}/reset", {"stream": "fixed", "to": "end", "confirm": True}), 409, "not_empty")


def test_a_full_set_raises_an_alarm_and_a_stop_ends_polls():
    config = {"alarms": ALARMS, "limits": {"streams_bytes_max": 100_000, "loops": 1}, "cluster": {"sets": 2}}
    with Hub(PROGRAM, config=config) as hub:
        await_level(hub)
        create(hub, "s", partitions=2, retention_ms=None)
        alarm = f"streams_full/{hub.read('/v1/streams/s')['offsets'][0]['set']}"
        for size, severity in (85_000, "warning"), (14_000, "critical"):
            append(hub, "s", [{"value": "x" * size, "partition": 0}])
            wait_until(severity, lambda: raised(hub).get(alarm) == severity, 60)
        both = [{"value": "x" * 2000, "partition": number} for number in (0, 1)]
        hub.post("/v1/streams/s/records", {"records": both[:1]})  # it may still cross the limit
        refused(hub.post("/v1/streams/s/records", {"records": both[:1]}), 507, "full")
        results = done(hub.post("/v1/streams/s/records", {"records": both}), 207)["results"]
        assert results[0]["code"] == "full" and results[1] == {"partition": 1, "offset": 0}
        done(hub.post("/v1/streams/s/truncate", {"confirm": True}))
        wait_until("it clears", lambda: alarm not in raised(hub), 60)
        with begin_poll(hub, "s"):
            hub.read("/v1/streams/s")  # and then this reader leaves
        with begin_poll(hub, "s") as poll:
            hub.read("/v1/streams/s")  # it goes the same way behind the poll
            assert hub.stop()[0] == 0
            assert json.load(poll.getresponse())["records"] == []


def test_a_set_gets_what_another_leaves_of_the_pool():
    with small_disk("120m") as disk:
        hub = Hub(PROGRAM, config=SMALL | {"alarms": ALARMS, "cluster": {"sets": 2}})
        hub.data = disk / "data"
        hub.config["node"]["data_dir"] = str(hub.data)
        with hub:
            await_level(hub)
            create(hub, "s", partitions=2, retention_ms=None)
            late = hub.read("/v1/streams/s")["offsets"][1]["set"]
            # The pool has about 46 MB. The first set takes two thirds, so the second is full before it has half.
            for _ in range(120):
                append(hub, "s", [{"value": "x" * 255_000, "partition": 0}])
            for _ in range(80):
                hub.post("/v1/streams/s/records", {"records": [{"value": "x" * 255_000, "partition": 1}]})
            wait_until("the alarm", lambda: f"streams_full/{late}" in raised(hub), 60)
            done(hub.post("/v1/streams/s/truncate", {"confirm": True}))
            wait_until("it clears", lambda: f"streams_full/{late}" not in raised(hub), 60)


def test_the_command_line():
    def says(line, **more):
        return run(*line.split(), "--api", second.api, **{"input": b"", **more}).stdout

    def words(line, **more):
        return " ".join(says(line, **more).decode().split())
    says("stream create cli --partitions 2 --retention 1h30m --capture x/# --capture y/+")
    says("stream create cli", code=2, says="causeway stream set")
    assert "retention 1h30m retention kind written max batch bytes 1048588 captures x/#,y/+" in words("stream show cli")
    says("stream set cli --retention unlimited --no-capture --retention-bytes 99999999")
    says("stream set cli --retention soon", code=2, says="or unlimited")
    says("stream set cli --retention 30", code=2, says="such as 7d")
    shown = json.loads(says("stream show cli --json"))
    assert (shown["retention_ms"], shown["captures"], shown["retention_bytes"]) == (None, [], 99_999_999)
    says("stream read cli", code=1, says="no record")
    lines = "".join(f"{number}\n" for number in range(10_500)).encode()
    from_windows = b"\xef\xbb\xbf" + lines.replace(b"\n", b"\r\n")
    assert words("stream write cli --lines", input=from_windows) == "wrote 10500 records"
    assert says("stream read cli --since 1h") == lines
    says("stream truncate cli", code=2, says="Add --yes")
    assert "cli 2 10500" in words("stream list")
    says("stream truncate cli --yes")
    offset = json.loads(says("stream write cli --partition 1 --header a=b=c --json", input=BYTES))["offset"]
    says("stream write cli --partition 1 --key k --tombstone")
    assert says(f"stream read cli --partition 1 --from {offset} --max 1") == BYTES + b"\n"
    binary, tombstone = map(json.loads, says("stream read cli --json").splitlines())
    assert (bytes_of(binary), binary["headers"], tombstone["value"]) == (BYTES, [{"name": "a", "value": "b=c"}], None)

    says("group reset readers --stream cli --to start", code=2, says="Add --yes")
    says("group reset readers --stream cli --since 1h --yes")
    assert "readers Empty 0 2" in words("group list")
    assert f"cli 1 {offset} {offset + 2} 2" in words("group show readers")
    for line, name in (f"stream read --api {first.api} cl", b"cli"), (f"group show --api {first.api} re", b"readers"):
        assert run("completion", "zsh", "--names", input=f"causeway {line}".encode()).stdout.split() == [name]
    says("group delete readers --yes")
    says("group show readers", code=2, says="no such consumer group")
    says("stream delete cli", code=2, says="with 2 records")
    says("stream delete cli --yes")
    says("stream read cli --follow", code=2, says="no such stream")


def test_following_outlives_its_node():
    create(first, "followed", partitions=1)
    append(first, "followed", ["before"])
    with subprocess.Popen(["timeout", "300", PROGRAM, *"stream read followed --follow --max 2 --api".split(),
                           third.api], stdout=subprocess.PIPE) as reader:
        assert reader.stdout.readline() == b"before\n"
        third.kill()
        cluster.heal()
        wait_until("an append", lambda: first.post("/v1/streams/followed/records",
                                                   {"records": [{"value": "after"}]})[0] == 201, 60)
        assert (reader.stdout.read(), reader.wait()) == (b"after\n", 0)


if __name__ == "__main__":
    with LocalCluster.fresh(PROGRAM, overrides=SMALL | STEADY_LEADERS | {"alarms": ALARMS}) as cluster:
        first, second, third = cluster.nodes
        await_level(first)
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
