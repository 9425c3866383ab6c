"""The InfluxDB sink against real InfluxDB 1 and VictoriaMetrics, by the example of docs/rules/influxdb.md.

Usage: sink_influxdb_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import functools
import json
import os
import re
import sys
import time

import store_cases as cases
from hub import Hook, wait_until
from rig.stores import InfluxDb, VictoriaMetrics
from runner import chosen_tests, run_tests
from sink_rig import assert_arrived, manual_example, publish_through_kills
from store_cases import PROGRAM, Writer, fails_at, serving, tried

TEXTS = ["a b", "a,b=c", 'say "x"', "\\a\\\\b", "#1", " edge ", "a\tb\r", "ü€😀", "'; DROP DATABASE plant; --", "null"]
# InfluxDB has no way to take these as names or tags.
BACKSLASHES = ["end\\", "a\\,b", "a\\ b=1"]
FORGERY = 'x" 1\nevil v=1\nm s="'
VERSION_2 = {"database": None, "user": None, "password": None, "bucket": "a b", "org": "o&1"}


def example(server, **settings):
    return manual_example("influxdb.md", **{"url": server.url, "dead_letter": "bad-points"} | settings)


def login(server):
    return {"CAUSEWAY_SINK_INFLUX": server.secret}


def free_rules(server, **settings):
    """The device chooses the measurement `m`, the tag `t`, and the fields `f`."""
    action = {"sink": "series", "measurement": "${m}", "tags": {"t": "${t}"}, "body": {"f": "${f}"}}
    return [example(server, **settings)[0],
            {"id": "free", "sql": "SELECT payload.m AS m, payload.t AS t, payload.f AS f FROM 'plant/+/up'",
             "actions": [{"influxdb": action}]}]


def refusals(server):
    return len(re.findall(r'"POST /write\S* HTTP/1.1" 4', (server.folder / "log").read_text()))


def test_the_example_and_its_trial():
    with serving(InfluxDb) as server:
        rules, environment = example(server), login(server)
        assert list(tried(rules, environment, "--no-write")) == ["login", "database"]
        assert tried(rules, environment)["point"] == (True, "it was written, and deleted again")
        assert server.points() == []
        fails_at("database", "create it", example(server, database="none"), environment)
        fails_at("point", '"retention_policy"', example(server, retention_policy="none"), environment)
        fails_at("bucket", 'takes "database"', example(server, **VERSION_2), environment)
        cases.refused_at_reading("either 'database'", example(server, bucket="b"))
        cases.refused_at_reading("'password' needs 'user'", example(server, user=None))
        with Writer(rules, environment) as hub:
            before = time.time_ns() // 10**6
            hub.publish({"device": "d7", "n": 1, "temp": 21}, {"device": "d7", "n": 2**62 + 1, "temp": 21.5})
            hub.settled(2)
        points = sorted(server.points(), key=lambda point: point["n"])
        assert all(before <= point.pop("time") // 10**6 <= time.time() * 1000 for point in points)
        assert all(re.fullmatch("[0-9a-f]{16}-[0-9a-f]{12}", point.pop("delivery_id")) for point in points)
        assert points == [{"": "reading", "tags": {"device": "d7"}, "n": n, "temp": temp}
                          for n, temp in ((1, 21), (2**62 + 1, 21.5))], points
        assert tried(rules, environment)["point"][0] and len(server.points()) == 2


def test_through_kills():
    with serving(InfluxDb) as server:
        published = publish_through_kills(PROGRAM, example(server), server, login(server))
        arrivals = [(point["delivery_id"], point["tags"]["device"], point["n"]) for point in server.points()]
        assert_arrived(published, arrivals, once=True, in_order=False)


def test_text_stays_text():
    values = [*TEXTS, *BACKSLASHES, FORGERY, "nul\0", ""]
    good = [*({"m": "tags", "t": text, "f": 1} for text in [*TEXTS, ""]),
            *({"m": "m" + text, "t": "x", "f": {text: 1}} for text in TEXTS),
            *({"m": "values", "t": "x", "f": {"s": text}} for text in values)]
    bad = [*({"m": "tags", "t": text, "f": 1} for text in [*BACKSLASHES, FORGERY, "x" * 65_535]),
           *({"m": "names", "t": "x", "f": {text: 1}} for text in [*BACKSLASHES, FORGERY, "nul\0"]),
           {"m": "#comment", "t": "x", "f": 1}, {"m": "empty", "t": "x", "f": None},
           {"m": "large", "t": "x", "f": {"x" * 1000: dict.fromkeys(range(270), 1)}}]
    with serving(InfluxDb) as server, Writer(free_rules(server, delivery_id=False), login(server)) as hub:
        hub.publish(*good[:15], *bad, *good[15:])
        assert all(letter["reason"].startswith("point: ") for letter in hub.settled(len(good), len(bad)))
        found = [{"m": point.pop(""), "t": point.pop("tags").get("t", ""),
                  "f": point.get("f", {name[2:]: value for name, value in point.items() if name != "time"})}
                 for point in server.points()]
        assert sorted(found, key=json.dumps) == sorted(good, key=json.dumps), found


def test_only_refused_points_are_dead_lettered():
    class Small(InfluxDb):
        body_bytes_max = 8000

    now = time.time_ns() // 10**6
    with serving(Small) as server:
        server.query("ALTER RETENTION POLICY autogen ON plant DURATION 52w")
        rules = example(server, batch={"max_items": 1000, "wait_ms": 3_600_000})
        rules[1] |= {"sql": rules[1]["sql"].replace(" FROM", ", payload.time AS time, payload.note AS note FROM")}
        rules[1]["actions"][0]["influxdb"]["time"] = "${time}"
        with Writer(rules, login(server)) as hub:
            # All are of one series and one millisecond, and the conflict is within the first batch.
            hub.publish(*({"device": "d", "time": now, "temp": "warm" if n % 10 == 5 else n} for n in range(1000)))
            letters = hub.settled(900, 100)
            assert all("type conflict" in letter["reason"] and "warm" in str(letter) for letter in letters), letters
            assert refusals(server) < 20, "each conflict was searched for by itself"
            odd = {100: {"time": 1}, 500: {"note": os.urandom(20_000).hex()}, 900: {"n": 1.5}}
            hub.publish(*({"device": "d", "time": now, "temp": 1000 + n, "note": os.urandom(16).hex()} | odd.get(n, {})
                          for n in range(1000)))
            reasons = str([letter["reason"] for letter in hub.settled(1897, 103)])
            assert all(words in reasons for words in ("retention policy", "too large", "integers")), reasons
        assert sorted(point["temp"] for point in server.points()) == [
            *(n for n in range(1000) if n % 10 != 5), *(1000 + n for n in range(1000) if n not in odd)]


def test_faults_of_the_operator_lose_nothing():
    with serving(InfluxDb) as server:
        cases.a_wrong_secret_loses_nothing(server, functools.partial(example, server), {}, "password")
        with Writer(example(server, database="later"), login(server)) as hub:
            hub.publish({"device": "d1", "n": 1})
            hub.fails_with("database not found")
            server.query("CREATE DATABASE later")
            hub.fails_with("login: http 403")
            server.query("GRANT WRITE ON later TO causeway")
            hub.settled(1)
        assert len(server.points()) == len(server.points("later")) == 1


def test_tls_and_a_frozen_server():
    with serving(InfluxDb, tls=True) as server:
        for case in (cases.a_changed_certificate_loses_nothing, cases.a_frozen_server_holds_up_no_stop):
            case(server, functools.partial(example, server), login(server))
        assert len(server.points()) == 4


def test_victoria_metrics():
    tags = [*TEXTS, *BACKSLASHES]
    with serving(VictoriaMetrics) as server:
        with Writer(free_rules(server, **VERSION_2, delivery_id=False), {}) as hub:
            hub.publish(*({"m": "m", "t": text, "f": 2.5} for text in tags),
                        {"m": "s", "t": "x", "f": {"text": FORGERY, "v": 7}}, {"m": "q", "t": "x", "f": {'"': 1}})
            hub.settled(len(tags) + 1, 1)
        with Writer(example(server), login(server)) as hub:
            hub.publish({"device": "d7", "n": 3})
            hub.settled(1)
        expected = [*(("m_f", text, [2.5]) for text in tags), ("s_f_text", "x", [0]), ("s_f_v", "x", [7]),
                    ("reading_n", "plant", [3]), ("reading_delivery_id", "plant", [0])]
        wait_until("the series", lambda: len(server.series()) >= len(expected), 60, 0.5)
        found = [(one["metric"]["__name__"], one["metric"].get("t") or one["metric"].get("db"), one["values"])
                 for one in server.series()]
        assert sorted(found) == sorted(expected), found
        assert "stays" in tried(example(server), login(server))["point"][1]
        with Writer(example(server, url=server.url + "/wrong"), login(server)) as hub:
            hub.publish({"device": "d7", "n": 4})
            hub.fails_with("http 400")


def test_the_requests_and_statuses_of_version_2():
    """A stand-in, since neither Debian nor conda-forge has InfluxDB 2."""
    answers = [429, 503, 500, 401, 404, 200, 302, 204, 422, 204]
    hook = Hook(lambda calls: answers[calls - 1])
    with Writer(example(hook, **VERSION_2, token={"env": "TOKEN"}), {"TOKEN": "t0ken"}) as hub:
        hub.publish({"device": "d7", "n": 1})
        hub.settled(1)
        hub.publish({"device": "d7", "n": 2})
        hub.settled(1, 1)
    assert len(hook.calls) == len(answers) and len({body for _, body, _ in hook.calls[:8]}) == 1, hook.calls
    assert {(path, headers["Authorization"]) for path, _, headers in hook.calls} == {
        ("/api/v2/write?precision=ns&org=o%261&bucket=a%20b", "Token t0ken")}


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
