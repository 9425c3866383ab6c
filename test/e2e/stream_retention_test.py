"""What a stream keeps: records give way only once they are read, and no edit deletes them unasked.

Usage: stream_retention_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import json
import re
import shlex
import subprocess
import sys
import time

from client import Client
from hub import Hub, wait_until
from kafka_wire import Wire
from rig import kafka
from runner import chosen_tests, run_tests
from stream_api import append, await_level, create, done, read_all, reset

PROGRAM = sys.argv[1]
LIMIT_S = 60
WEEK_MS = 7 * 86_400_000
ALARMS = {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 1}
LARGE = "x" * 50_000


def until(what, condition):
    return wait_until(what, condition, LIMIT_S, 0.1)


@contextlib.contextmanager
def serving(**limits):
    hub = Hub(PROGRAM, [], config={"alarms": ALARMS, "cluster": {"sets": 3}, "limits": limits})
    kafka.add_listener(hub, secure=False)
    with hub:
        await_level(hub)
        yield hub


def run(hub, *words, code=0):
    ran = subprocess.run([PROGRAM, *words, "--api", hub.api], stdin=subprocess.DEVNULL, capture_output=True,
                         text=True, timeout=LIMIT_S)
    assert ran.returncode == code, (words, ran)
    return ran.stdout + ran.stderr


def shown(hub, stream, *keys):
    described = hub.get(f"/v1/streams/{stream}")[1]
    return [described.get(key) for key in keys]


def held(hub, stream):
    return hub.read(f"/v1/streams/{stream}")["counts"]["retained"]


def write_rules(hub, rules):
    (hub.folder / "next").write_text(json.dumps(rules))
    (hub.folder / "next").rename(hub.rules / "rules.json")


def fill_old(hub, stream, **settings):
    """Makes a stream without a limit whose 50 records are more than a second old."""
    create(hub, stream, **{"retention_ms": None} | settings)
    append(hub, stream, [{"key": f"k{n}", "value": "v"} for n in range(50)])
    time.sleep(1.2)


def would_delete(answer, words):
    assert (answer[0], answer[1].get("code")) == (409, "would_delete") and words in answer[1]["error"], answer


def takes(hub, stream):
    return hub.post(f"/v1/streams/{stream}/records", {"records": [{"value": LARGE}]})[0] == 201


def test_a_default_stream_never_stops_its_devices():
    with serving(streams_bytes_max=1_000_000) as hub:
        create(hub, "raw", captures=["fleet/#"])
        device = Client("d1").connect(hub)
        began_ms = hub.read("/v1/streams/raw")["created_at_ms"]
        for _ in range(200):
            device.publish("fleet/d1/up", LARGE.encode(), qos=1)
        until("the records", lambda: hub.read("/v1/streams/raw")["counts"]["appended"] == 200)
        assert 15 <= held(hub, "raw") <= 21
        gives_way, reach = shown(hub, "raw", "gives_way", "reaches_back_to_ms")
        assert gives_way and reach > began_ms
        assert "reaches back to" in run(hub, "stream", "show", "raw")
        assert not [one for one in hub.read("/v1/alarms")["alarms"] if one["id"].startswith("streams_full")]


def test_unread_records_and_a_written_retention_stay():
    with serving(streams_bytes_max=1_000_000) as hub:
        create(hub, "raw", partitions=1)
        groups = [f"group{n}" for n in range(6)]
        for group in groups:
            reset(hub, group, "raw", to="start")
        until("it is full", lambda: not takes(hub, "raw"))
        count = held(hub, "raw")
        for group in groups[1:]:
            reset(hub, group, "raw", to="end")
        hub.kill()
        hub.start()
        await_level(hub)
        time.sleep(2)
        assert not takes(hub, "raw") and read_all(hub, "raw")[0]["offset"] == 0
        assert sorted(one["unread"] for one in shown(hub, "raw", "groups")[0]) == [0] * 5 + [count]
        reset(hub, groups[0], "raw", to=10)
        until("room", lambda: takes(hub, "raw"))
        until("it is full again", lambda: not takes(hub, "raw") and read_all(hub, "raw")[0]["offset"] == 10)

        create(hub, "raw", retention_ms=WEEK_MS)
        for group in groups:
            done(hub.send("DELETE", f"/v1/consumer-groups/{group}", b""))
        time.sleep(2)
        assert not takes(hub, "raw") and read_all(hub, "raw")[0]["offset"] == 10
        run(hub, "stream", "set", "raw", "--retention-kind", "default")
        assert takes(hub, "raw")


def test_what_expires_unread_is_reported():
    with serving() as hub:
        create(hub, "brief", partitions=1, retention_ms=1000)
        reset(hub, "away", "brief", to="start")
        append(hub, "brief", ["v"] * 7)
        until("the alarm", lambda: any(one["id"] == "messages_expired/stream:brief" and "7 messages" in one["cause"]
                                       for one in hub.read("/v1/alarms")["alarms"]))


def test_what_is_left_out_stays():
    keys = "retention_ms", "captures", "publish_topic", "tombstone_retention_ms"
    kept = [None, ["ledger/#"], "out", 10**10]
    with serving() as hub:
        create(hub, "ledger", **dict(zip(keys, kept)))
        create(hub, "ledger", partitions=8)
        assert shown(hub, "ledger", *keys) == kept
        configs = [{"name": "segment.ms", "value": "700000"}]
        altered = Wire(kafka.access_to(hub)).ask("AlterConfigs", 1, resources=[{"name": "ledger", "configs": configs}])
        assert altered["resources"][0]["error"] == 0 and shown(hub, "ledger", *keys) == kept
        write_rules(hub, [{"stream": "ledger", "partitions": 9}])
        until("the declaration", lambda: shown(hub, "ledger", "partitions") == [9])
        assert shown(hub, "ledger", *keys) == kept

        create(hub, "plain")
        done(hub.send("PUT", "/v1/streams/plain", hub.read("/v1/streams/plain")))
        assert shown(hub, "plain", "retention_ms", "retention_kind", "gives_way") == [WEEK_MS, "default", True]


def test_a_change_that_deletes_needs_a_confirmation():
    with serving() as hub:
        fill_old(hub, "ledger")
        size = hub.read("/v1/streams/ledger")["counts"]["bytes"]
        for method, body in (("PUT", {"retention_ms": 1000}), ("PATCH", {"retention_bytes": 0})):
            would_delete(hub.send(method, "/v1/streams/ledger", body), f"delete 50 records ({size} bytes)")
        would_delete(hub.send("PUT", "/v1/streams/ledger?confirm=false", {"compact": True}), "up to 50 records")
        assert "50 records" in run(hub, "stream", "set", "ledger", "--retention", "1s", code=2)
        create(hub, "ledger", retention_ms=WEEK_MS)
        assert held(hub, "ledger") == 50
        run(hub, "stream", "set", "ledger", "--retention", "1s", "--yes")
        until("their end", lambda: held(hub, "ledger") == 0)


def test_a_rule_file_deletes_only_when_that_is_confirmed():
    with serving() as hub:
        for name in "by-folder", "by-api", "young":
            fill_old(hub, name)
        write_rules(hub, [{"stream": "by-folder", "retention_ms": 1000, "captures": ["a/#"]},
                          {"stream": "young", "retention_ms": WEEK_MS}])
        until("what deletes nothing", lambda: shown(hub, "young", "retention_ms") == [WEEK_MS])
        command = until("the hint", lambda: re.search(r"50 records.*`causeway (stream set by-folder .*)`",
                                                      hub.log_text()))[1]
        assert shown(hub, "by-folder", "retention_ms", "captures") == [None, ["a/#"]]
        assert hub.send("PATCH", "/v1/streams/by-folder?confirm=true", {"retention_ms": 5})[1]["code"] == "declared"
        assert held(hub, "by-folder") == 50
        run(hub, *shlex.split(command), "--yes")
        until("their end", lambda: held(hub, "by-folder") == 0)

        version = {"files": [{"name": "rules.json", "text": json.dumps([{"stream": "by-api", "retention_ms": 1000}])}]}
        would_delete(hub.send("PUT", "/v1/rules", version), "50 records")
        done(hub.send("PUT", "/v1/rules?confirm=true", version))
        until("their end", lambda: held(hub, "by-api") == 0)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
