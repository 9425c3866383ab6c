"""A hub alone with several sets on several lanes.

Usage: lanes_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import pathlib
import subprocess
import sys

from fleet import names_in_each_set
from hub import Hub, wait_until
from raw_client import PUBACK
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM = sys.argv[1]
SETS = 8
RULE = {"id": "all", "sql": "SELECT topic FROM 'plant/#'", "actions": [{"queue": {"name": "seen"}}]}
TOPICS = names_in_each_set("plant/{}/up", SETS)


def threads_of(hub, *prefixes):
    names = [(task / "comm").read_text().strip() for task in pathlib.Path(f"/proc/{hub.pid}/task").iterdir()]
    return sorted(name for name in names if name.startswith(prefixes))


def publish_in_each_set(hub, payload):
    with contextlib.closing(Wire(hub, "device", clean=True, expiry=0).accepted()) as device:
        for number, topic in enumerate(TOPICS, 1):
            device.publish(topic, payload, number)
        for _ in TOPICS:
            assert device.expect(PUBACK)[2:3] in (b"", b"\0", b"\x10")


def test_the_lanes_may_differ_at_every_start():
    hub = Hub(PROGRAM, rules=[RULE], config={"cluster": {"sets": SETS, "lanes": 3}})
    with hub:
        assert threads_of(hub, "lane", "apply") == ["apply-0", "apply-1", "apply-2", "lane-0", "lane-1", "lane-2"]
        Wire(hub, "app").accepted().subscribe("plant/#", 1).close()
        starts = [(64, 2 * SETS), (1, 1), (2, 4)]
        for lanes, threads in starts:
            publish_in_each_set(hub, str(lanes))
            hub.kill()
            hub.config["cluster"]["lanes"] = lanes
            hub.start()
            assert len(threads_of(hub, "lane", "apply")) == threads
        publish_in_each_set(hub, "last")
        assert hub.metrics()['causeway_rule_matched_total{rule="all"}'] == SETS, "the lanes' counts are added up"
        with contextlib.closing(Wire(hub, "app").accepted()) as app:
            got = sorted(app.message()[0] for _ in range(4 * SETS))
        assert got == sorted(["64", "1", "2", "last"] * SETS), got
        assert len(hub.drain_queue("seen")) == 4 * SETS


def test_the_log_is_compacted_behind_all_lanes():
    config = {"cluster": {"sets": SETS, "lanes": 4}, "store": {"flush_interval_s": 1, "disk_reserve_bytes": 1 << 20}}
    with Hub(PROGRAM, config=config) as hub:
        for _ in range(2):
            publish_in_each_set(hub, "x")
            applied = {name: value for name, value in hub.metrics().items() if "core_applied_index{" in name}
            assert len(applied) == SETS, applied
            wait_until("every set's log is compacted", lambda: all(
                hub.metrics()[name.replace("applied", "compacted")] >= value for name, value in applied.items()), 60)


def test_sets_0_takes_what_the_data_has():
    hub = Hub(PROGRAM, config={"cluster": {"sets": 5}})
    with hub:
        hub.stop()
        hub.config["cluster"]["sets"] = 4
        refused = subprocess.run([PROGRAM, "serve", "--config", hub.write_config()], capture_output=True, text=True)
        assert refused.returncode == 2 and "set cluster.sets to 5" in refused.stderr + refused.stdout, refused
        hub.config["cluster"]["sets"] = 0
        hub.start()
        assert len(hub.read("/healthz")["sets"]) == 5


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
