"""Clocks that are wrong at a start or are corrected later, and hubs that were off for long: docs/operate/time.md.

Usage: clock_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import json
import os
import pathlib
import re
import struct
import sys
import tempfile
import time

from hub import Hub, wait_until
from local_cluster import LocalCluster
from raw_client import PUBACK, PUBLISH, packet, text
from released.deployment import ASAN_WITH_FAKETIME
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM = sys.argv[1]
DAY_S = 86_400
YEAR_S = 365 * DAY_S
PATIENCE_S = 120
SLACK_S = 600
CONFIG = {"cluster": {"sets": 2}, "alarms": {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 1}}
RULES = [{"queue": "kept", "retention_s": DAY_S}, {"stream": "raw", "captures": ["m/+"], "retention_ms": DAY_S * 1000},
         {"id": "date", "sql": "SELECT payload AS n, timestamp() AS at FROM 'm/+'",
          "actions": [{"queue": {"name": "kept"}}]}]
TOPICS = [f"m/{number}" for number in range(8)]  # They lie in both sets.


class Clock:
    """The wall clock of the programs that get `environment`."""

    def __init__(self, folder, name="clock"):
        self.file = pathlib.Path(folder) / name
        library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        self.environment = {"LD_PRELOAD": str(library), "FAKETIME_TIMESTAMP_FILE": str(self.file),
                            "FAKETIME_NO_CACHE": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1",
                            "FAKETIME_FORCE_MONOTONIC_FIX": "0",
                            "ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ASAN_WITH_FAKETIME}
        self.set(0)

    def set(self, ahead_s):
        self.ahead_s = ahead_s
        self.file.with_suffix(".next").write_text(f"{ahead_s:+}\n")
        self.file.with_suffix(".next").rename(self.file)

    def shows(self, date_ms):
        return abs(date_ms / 1000 - time.time() - self.ahead_s) < SLACK_S


@contextlib.contextmanager
def hub_and_clock(ahead_s=0):
    with tempfile.TemporaryDirectory(prefix="causeway-clock-") as folder:
        clock = Clock(folder)
        clock.set(ahead_s)
        with Hub(PROGRAM, RULES, CONFIG, clock.environment) as hub:
            yield hub, clock


def restart(hub, clock, ahead_s):
    assert hub.stop(60)[0] == 0
    clock.set(ahead_s)
    hub.start()


def wait_out_the_doubt(hub, clock):
    """A stop of eleven minutes is no gap, and counts as time that the hub has run."""
    restart(hub, clock, clock.ahead_s + 660)


def fill(hub):
    """All that has an expiry of one day: a session, and messages in its inbox, in a queue, a stream and as retained."""
    Wire(hub, "app", expiry=DAY_S).accepted().subscribe("m/+", 1).close()
    wire = Wire(hub, "device", clean=True, expiry=0).accepted()
    for topic in TOPICS:
        properties = b"\x05\x02" + struct.pack(">I", DAY_S)
        wire.socket.sendall(packet(PUBLISH << 4 | 3, text(topic) + b"\0\1" + properties + b"0"))
        wire.expect(PUBACK)
    wire.close()
    wait_until("the retention", lambda: hub.read("/v1/queues/kept").get("retention_s") == DAY_S, PATIENCE_S)
    wait_until("the messages", lambda: set(held(hub).values()) == {len(TOPICS)}, PATIENCE_S)


def records(hub):
    return hub.post("/v1/streams/raw/read", {"max": 1000})[1].get("records", [])


def held(hub):
    return {"inbox": hub.get("/v1/clients/app")[1].get("inbox_messages", 0), "stream": len(records(hub)),
            "queue": len(hub.read("/v1/queues/kept/messages")["messages"]),
            "retained": len(hub.read("/v1/retained?filter=m/%2B")["retained"])}


def expect_all_kept(hub):
    time.sleep(3)  # Whatever is due is deleted within a second or two.
    assert set(held(hub).values()) == {len(TOPICS)}, held(hub)


def newest_dates(hub):
    """Publishes a message in each set, and returns the dates that the rule and the queue give them."""
    mark = time.monotonic_ns()
    for topic in TOPICS:
        hub.post("/v1/publish", {"topic": topic, "payload": str(mark)})
    dates = []
    for one in hub.get("/v1/queues/kept/messages?max=256")[1].get("messages", []):
        if (made := json.loads(one["payload"]))["n"] == mark:
            dates += [made["at"], one["sent_at_ms"]]
    return dates


def expect_dates(hub, clock):
    def are_right():
        dates = newest_dates(hub)
        hub.drain_queue("kept")
        return len(dates) == 2 * len(TOPICS) and all(map(clock.shows, dates))
    wait_until("the clock's dates", are_right, 60, 1)


def expect_alarm(hub, words):
    def is_raised():
        return any(one["id"] == "clock_jumped" and words in one["cause"] for one in hub.read("/v1/alarms")["alarms"])
    wait_until(f"an alarm that says '{words}'", is_raised, 60)


def test_a_late_clock_is_corrected():
    with hub_and_clock(-30 * DAY_S) as (hub, clock):
        fill(hub)
        clock.set(0)
        expect_alarm(hub, "forward by 30 days")
        expect_all_kept(hub)
        assert clock.shows(hub.read("/v1/clients/app")["expires_ms"] - DAY_S * 1000)
        restart(hub, clock, 0)
        wait_out_the_doubt(hub, clock)
        expect_all_kept(hub)
        expect_dates(hub, clock)
        assert any(clock.shows(one["timestamp_ms"]) for one in records(hub))


def test_client_why_tells_true_ages_after_a_correction():
    def age_s(client, pattern):
        why = hub.read(f"/v1/clients/{client}/why")["why"]
        assert (found := re.search(pattern, why)), why
        return int(found[1])
    with hub_and_clock() as (hub, clock):
        staying = Wire(hub, "staying", clean=True, expiry=0).accepted()
        Wire(hub, "gone", clean=True, expiry=0).accepted().close()
        wait_until("its end", lambda: not hub.read("/v1/clients/gone/why")["connected"], PATIENCE_S)
        time.sleep(1.1)
        for ahead_s in 30 * DAY_S, -30 * DAY_S:
            clock.set(ahead_s)
            assert age_s("staying", r" for (\d+) s") >= 1
            assert age_s("gone", r" (\d+) s ago") >= 1
            assert age_s("never", r" started (\d+) s ago") >= 1
            assert all(clock.shows(one["time_ms"]) for one in hub.read("/v1/clients/gone/history")["events"])
        staying.close()


def test_one_start_with_a_clock_a_year_ahead():
    with hub_and_clock() as (hub, clock):
        fill(hub)
        restart(hub, clock, YEAR_S)
        expect_all_kept(hub)
        expect_alarm(hub, "off for 365 days")
        restart(hub, clock, 0)
        expect_alarm(hub, "back by 365 days")
        wait_out_the_doubt(hub, clock)
        expect_all_kept(hub)
        app = Wire(hub, "app", expiry=DAY_S).accepted()
        assert app.present and [app.message()[0] for _ in TOPICS] == ["0"] * len(TOPICS)
        expect_dates(hub, clock)


def test_one_start_with_a_clock_a_year_behind():
    with hub_and_clock() as (hub, clock):
        fill(hub)
        restart(hub, clock, -YEAR_S)
        expect_alarm(hub, "back by 365 days")
        restart(hub, clock, 0)
        wait_out_the_doubt(hub, clock)
        expect_all_kept(hub)
        expect_dates(hub, clock)


def test_time_switched_off_counts_for_written_expiries_after_ten_minutes():
    with hub_and_clock() as (hub, clock):
        fill(hub)
        restart(hub, clock, 2 * DAY_S)
        expect_all_kept(hub)
        wait_out_the_doubt(hub, clock)
        wait_until("their end", lambda: set(held(hub).values()) == {0}, PATIENCE_S)


def test_nothing_waits_after_an_ordinary_restart():
    with hub_and_clock() as (hub, clock):
        Wire(hub, "brief", expiry=60).accepted().close()
        wait_until("its end to be set", lambda: hub.read("/v1/clients/brief").get("expires_ms"))
        restart(hub, clock, 300)
        assert not Wire(hub, "brief").accepted().present


def test_pages_and_filters_of_a_queue_after_a_step_back():
    with hub_and_clock() as (hub, clock):
        newest_dates(hub)
        clock.set(-DAY_S)
        wait_until("the clock's dates", lambda: all(map(clock.shows, newest_dates(hub))), 60, 1)
        whole = hub.read("/v1/queues/kept/messages?max=256")["messages"]
        paged, page = [], {"next": ""}
        while "next" in page and len(paged) <= len(whole):
            page = hub.read("/v1/queues/kept/messages?max=3" + (page["next"] and f"&after={page['next']}"))
            paged += page["messages"]
        assert paged == whole
        between = int(time.time() - DAY_S / 2) * 1000
        for name, later in (("from", True), ("before", False)):
            expected = [one for one in whole if (one["sent_at_ms"] >= between) == later]
            assert expected and hub.read(f"/v1/queues/kept/messages?max=256&{name}={between}")["messages"] == expected


def test_a_cluster_follows_most_of_its_clocks():
    with tempfile.TemporaryDirectory(prefix="causeway-clock-") as folder:
        (rules := pathlib.Path(folder) / "rules").mkdir()
        (rules / "all.json").write_text(json.dumps(RULES))
        cluster = LocalCluster.fresh(PROGRAM, 3, 2, rules, {"alarms": CONFIG["alarms"]})
        clocks = [Clock(folder, f"clock{number}") for number in range(3)]
        for node, clock in zip(cluster.nodes, clocks):
            node.prefix = ["env", *(f"{name}={value}" for name, value in clock.environment.items())]
        with cluster:
            node = cluster.node(3)
            fill(node)
            clocks[0].set(30 * DAY_S)
            time.sleep(8)
            assert "clock_jumped" not in {one["id"] for one in node.read("/v1/alarms")["alarms"]}
            clocks[1].set(30 * DAY_S)
            expect_alarm(node, "forward by 30 days")
            leader = cluster.leader_of(1)
            leader.kill()
            cluster.heal()
            expect_all_kept(node)
            expect_dates(node, clocks[0])
            clocks[0].set(0)
            expect_dates(node, clocks[2])


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
