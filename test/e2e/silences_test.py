"""A silenced alarm stays so on every node, hides no other, and comes back. The series of queues are capped.

Usage: silences_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import json
import subprocess
import sys

from client import Client
from hub import Hub, wait_until
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
QUICK = {"alarms": {"interval_ms": 200, "raise_after_s": 0}}
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}


def until(what, condition):
    return wait_until(what, condition, 90, 0.1)


def run(hub, *words, code=0):
    done = subprocess.run([PROGRAM, *words, "--api", hub.api], capture_output=True, text=True, timeout=60)
    assert done.returncode == code, (words, done)
    return done.stdout + done.stderr


def silence(hub, alarm, *more, time="1h", code=0):
    return run(hub, "alarm", "silence", alarm, "--for", time, "--reason", "the workers move", *more, code=code)


def fill(hub, queue, count):
    hub.send("PUT", f"/v1/queues/{queue}", {"max_messages": 20})
    hub.post(f"/v1/queues/{queue}/messages", {"messages": [{"payload": "1"}] * count})


def alerting(hub):
    """The queues for which Prometheus would alert."""
    return {name.split('subject="')[1].split('"')[0] for name in hub.metrics()
            if name.startswith('causeway_alarm_raised{alarm="queue_full/')}


def all_are_silenced(hub):
    """A start or a busy machine may raise alarms of its own, so those are silenced too."""
    for alarm in hub.read("/v1/alarms")["alarms"]:
        if alarm["kind"] != "queue_full":
            silence(hub, alarm["id"], "--critical")
    return not any(subprocess.run([PROGRAM, *words, "--api", hub.api], stdout=subprocess.DEVNULL).returncode
                   for words in (["alarm", "list"], ["status"]))


def test_a_silence_hides_only_its_alarm():
    with Hub(PROGRAM, config=QUICK) as hub:
        watcher = Client().connect(hub)
        watcher.subscribe("$SYS/alarms/queue_full/later")
        assert "No alarm of exactly this id" in silence(hub, "queue_full/later")
        for queue in ("a", "b", "later"):
            fill(hub, queue, 18)
        until("the alarms", lambda: alerting(hub) == {"a", "b"}
              and "queue_full/later" in [one["id"] for one in hub.read("/v1/alarms")["alarms"]])
        assert json.loads(until("the event", watcher.payloads)[0])["silence"]["reason"] == "the workers move"
        assert "unless it becomes critical" in silence(hub, "queue_full/a")
        until("one is left", lambda: alerting(hub) == {"b"})
        assert hub.metrics()['causeway_alarms{kind="queue_full",severity="warning"}'] == 1
        assert "the workers move" in run(hub, "alarm", "list", code=1)
        silence(hub, "queue_full/b", "--critical")
        until("none is left", lambda: all_are_silenced(hub))
        token = hub.post("/v1/tokens", {"role": "read-only", "scope": {"products": ["p"]}, "queues": ["a"]})[1]
        seen = run(hub, "alarm", "list", "--json", "--token", token["token"], code=1)
        assert "queue_full/a" in seen and "silence" not in seen, "a customer reads the platform's notes"
        assert "the workers move" in json.dumps(hub.read("/v1/audit"))

        for queue in ("b", "a"):
            fill(hub, queue, 2)
        until("the worse alarm", lambda: alerting(hub) == {"a"})
        run(hub, "alarm", "unsilence", "queue_full/b")
        silence(hub, "queue_full/later", time="1s")
        until("their end", lambda: alerting(hub) == {"a", "b", "later"})
        assert "404" in run(hub, "alarm", "unsilence", "queue_full/later", code=2)
        assert "must be the id" in silence(hub, "jobs", code=2)
        assert "2592000" in silence(hub, "disk", time="31d", code=2)
        assert hub.post("/v1/alarms/silences", {"alarm": "disk", "for_s": 5, "reason": " "})[0] == 400


def test_a_silence_outlives_its_node_and_a_restart():
    with LocalCluster.fresh(PROGRAM, 3, 1, overrides=SMALL | QUICK) as cluster:
        for queue in ("a", "b"):
            fill(cluster.node(1), queue, 20)
        until("the alarms", lambda: alerting(cluster.node(2)) == {"a", "b"})
        silence(cluster.node(2), "queue_full/a", "--critical")
        cluster.node(2).kill()
        until("the others", lambda: alerting(cluster.node(1)) == alerting(cluster.node(3)) == {"b"})
        for number in (1, 3):
            cluster.node(number).kill()
        cluster.heal()
        until("all", lambda: all(alerting(node) == {"b"} and node.metrics()["causeway_alarms_silenced"] == 1
                                 for node in cluster.nodes))


def test_silences_and_series_are_bounded():
    def status_of(name, for_s):
        return hub.post("/v1/alarms/silences", {"alarm": f"queue_old/{name}", "for_s": for_s, "reason": "x"})[0]
    with Hub(PROGRAM) as hub:
        assert [status_of(number, 3600) for number in range(257)] == [200] * 256 + [507]
        assert status_of(0, 1) == 200
        until("room", lambda: status_of(256, 3600) == 200)
        for number in range(501):
            hub.send("PUT", f"/v1/queues/q{number}", {})
        fill(hub, "z", 1)
        series = [name for name in hub.metrics() if name.startswith("causeway_queue_messages{")]
        assert len(series) == 500 and 'causeway_queue_messages{queue="z"}' in series


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
