"""Shadows, commands and jobs under way outlast splits, a backup and switches of campus.

Usage: shadows_last_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import json
import pathlib
import sys
import tempfile

from backups import create, restore
from campus_test import two_campuses
from fleet import names_in_each_set
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from released.mqtt import Connection
from released.shadows import HASH, PASSWORD
from runner import chosen_tests, run_tests
from splits_test import grow

PROGRAM = sys.argv[1]
PATIENCE_S = 120
DEVICES = [f"pump/p{number:02}" for number in range(24)]
FAILING = DEVICES[1::8]
# Of each pair, the first stays in a set that splits and the second moves.
STAGED, SLOW = names_in_each_set("staged{}/", 2), names_in_each_set("slow{}/", 2)
JOBS = [subject[:-1] for subject in STAGED + SLOW]
STATES = ("cancelled", "failed", "pending", "running", "succeeded")  # the ids of each device's own commands


def ask(node, method, path, body=b""):
    """Repeats it while a set has no leader."""
    def answer():
        status, got = node.send(method, f"/v1/{path}", body)
        assert status in (200, 201, 202, 503), (path, status, got)
        return status != 503 and [got]
    return wait_until(path, answer, PATIENCE_S, 0.1)[0]


def as_device(node, device, act):
    """Does it again if the connection ends. A repeated answer changes nothing."""
    def done():
        with contextlib.suppress(OSError), Connection(node.address[1], 5, node.address[0]) as connection:
            if connection.connect(device, b"", PASSWORD) == 0:
                return [act(connection)]
        return None
    return wait_until(f"{device} is served", done, PATIENCE_S, 0.1)[0]


def say(node, device, *messages):
    as_device(node, device, lambda connection: [connection.publish(f"{device}/{topic}", json.dumps(payload).encode())
                                                for topic, payload in messages])


def await_requests(node, device, ids):
    """Exactly these are retained for the device, or come to it."""
    def listen(connection):
        connection.subscribe(f"{device}/$commands/+/request", 1)
        wait_until(f"the requests of {device}",
                   lambda: ids <= {one["topic"].split("/")[3] for one in connection.poll().messages}, PATIENCE_S)
        connection.publish(f"{device}/$commands/get", b"")  # a round trip, in which one too many can arrive
        return {one["topic"].split("/")[3] for one in connection.messages}
    assert as_device(node, device, listen) == ids, device


def with_logins(node):
    file = node.folder / "config.json"
    config = json.loads(file.read_text())
    config["listeners"][0]["auth"] = ["password"]
    file.write_text(json.dumps(config))


class Fleet:
    """Stores something of each kind, and later finds it, wherever `node` is by then."""

    def __init__(self, node):
        self.node = node
        ask(node, "PUT", "products/pump", {"auth": ["password"], "shadows": True, "commands": True})
        for number, device in enumerate(DEVICES):
            ask(node, "PUT", f"devices/{device}", {"passwords": [HASH]})
            for step in range(1 + number % 3):
                ask(node, "PATCH", f"devices/{device}/shadow", {"state": {"desired": {"of": device, "step": step}}})
            for name in ("motor", "gone"):
                ask(node, "PATCH", f"devices/{device}/shadow?name={name}", {"state": {"desired": {"rpm": number}}})
            ask(node, "DELETE", f"devices/{device}/shadow?name=gone")
            for state in STATES:
                ask(node, "POST", f"devices/{device}/commands", {"id": state, "name": "reboot", "payload": device})
            ask(node, "DELETE", f"devices/{device}/commands/cancelled")
            say(node, device, ("$shadow/update", {"state": {"reported": {"of": device}}}),
                *((f"$commands/{state}/{state}", number) for state in ("failed", "running", "succeeded")))
        self.stored = self.read()
        assert all(tuple(one["state"] for one in commands) == STATES for *_, commands in self.stored.values())
        self.ids = {}
        for job in JOBS[:2]:
            self.start_job(job, stages=[25, 100], stage_wait_s=3600)
        for device in DEVICES[:6]:  # The first stage admits those that appear.
            await_requests(node, device, {"pending", "running", *self.ids.values()})
        for job in JOBS[:2]:
            self.await_job(job, "running", queued=18, pending=6)
        for device in DEVICES[:3]:
            self.answer(device, JOBS[:2])
        self.expect_first_stage()

    def start_job(self, job, **more):
        plan = {"product": "pump", "command": "update", "failures_percent_max": 50, **more}
        self.ids[job] = ask(self.node, "PUT", f"jobs/{job}", plan)["command_id"]

    def start_what_takes_time(self):
        """Two jobs are still sending during what follows, and a timer of each device is still to come."""
        for device in DEVICES:
            ask(self.node, "POST", f"devices/{device}/commands", {"id": "brief", "name": "blink", "expiry_s": 15})
        for job in JOBS[2:]:
            self.start_job(job, rate=1)

    def commands(self, device):
        return ask(self.node, "GET", f"devices/{device}/commands")["commands"]

    def read(self):
        def shadow(path):
            return ask(self.node, "GET", f"devices/{path}") | {"timestamp": 0}
        return {device: (shadow(f"{device}/shadow"), shadow(f"{device}/shadow?name=motor"),
                         [one for one in self.commands(device) if one["id"] in STATES]) for device in DEVICES}

    def answer(self, device, jobs):
        outcome = "failed" if device in FAILING else "succeeded"
        say(self.node, device, *((f"$commands/{self.ids[job]}/{outcome}", device) for job in jobs))

    def await_job(self, job, state, **counts):
        def fits():
            seen = ask(self.node, "GET", f"jobs/{job}")
            assert sum(seen["devices"].values()) == 2 * len(DEVICES) == 2 * seen["devices"]["all"], seen
            return seen["state"] == state and counts.items() <= seen["devices"].items()
        wait_until(f"{job} is {state} with {counts}", fits, PATIENCE_S, 0.1)

    def expect_first_stage(self):
        for job in JOBS[:2]:
            self.await_job(job, "running", queued=18, pending=3, succeeded=2, failed=1)

    def expect_unchanged(self, node):
        self.node = node
        assert self.read() == self.stored
        self.expect_first_stage()
        assert [job["name"] for job in ask(node, "GET", "jobs")["jobs"]] == sorted(JOBS)

    def finish_device(self, device):
        wait_until("the timer", lambda: ask(self.node, "GET", f"devices/{device}/commands/brief")["state"] == "expired",
                   PATIENCE_S, 0.1)
        jobs = JOBS[2:] if device in DEVICES[:3] else JOBS
        await_requests(self.node, device, {"pending", "running", *(self.ids[job] for job in jobs)})
        self.answer(device, jobs)
        say(self.node, device, ("$commands/pending/succeeded", 1), ("$commands/running/failed", 2),
            ("$commands/failed/succeeded", "too late"))
        outcome = "failed" if device in FAILING else "succeeded"
        assert {one["id"]: one["state"] for one in self.commands(device)} == {
            "brief": "expired", "cancelled": "cancelled", "failed": "failed", "pending": "succeeded",
            "running": "failed", "succeeded": "succeeded", **dict.fromkeys(self.ids.values(), outcome)}
        for path, version in (("shadow", self.stored[device][0]["version"]), ("shadow?name=gone", 2)):
            change = {"state": {"desired": {"on": True}}, "version": version}
            assert ask(self.node, "PATCH", f"devices/{device}/{path}", change)["version"] == version + 1

    def finish(self, nodes):
        for device in DEVICES:
            self.finish_device(device)
        for job in JOBS:
            self.await_job(job, "finished", succeeded=len(DEVICES) - len(FAILING), failed=len(FAILING))
            assert ask(self.node, "GET", f"jobs/{job}/devices")["devices"] == [
                {"device": device, **({"state": "failed", "result": device} if device in FAILING else
                                      {"state": "succeeded"})} for device in DEVICES]
        # Rows that a split has left behind would count twice.
        wait_until("the totals", lambda: [sum(node.metrics()[f"causeway_{name}"] for node in nodes) for name in (
            "shadows", "commands_open")] == [3 * len(DEVICES), 0], PATIENCE_S, 0.2)


def test_splits():
    cluster = LocalCluster.fresh(PROGRAM, 3, 1, overrides=STEADY_LEADERS)
    for node in cluster.nodes:
        with_logins(node)
    with cluster:
        fleet = Fleet(cluster.node(1))
        fleet.start_what_takes_time()
        grow(cluster.node(1), 3, fleet.expect_first_stage)
        fleet.expect_unchanged(cluster.node(2))
        for node in cluster.nodes:
            node.kill()
        cluster.heal(PATIENCE_S)
        fleet.expect_unchanged(cluster.node(3))
        fleet.finish(cluster.nodes)


def test_a_backup_and_its_increment():
    def hub():
        return Hub(PROGRAM, config={"cluster": {"sets": 4},
                                    "listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}]})
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        with hub() as old:
            fleet = Fleet(old)
            full = create(old, folder, "--incremental")
            fleet.start_what_takes_time()
            assert create(old, folder, "--incremental")["base"] == full["cut"]["id"]
            ask(old, "PATCH", f"devices/{DEVICES[0]}/shadow", {"state": {"desired": {"of": "behind the backup"}}})
            fleet.answer(DEVICES[3], JOBS[:2])
        new = hub()
        restore(folder, new)
        with new:
            fleet.expect_unchanged(new)
            fleet.finish([new])


def test_switches_of_campus():
    with two_campuses() as both:
        east, west = both.east.node(1), both.west.node(1)
        for node in (east, west):
            with_logins(node)
        both.start()
        fleet = Fleet(east)  # This comes with the first copy, and the rest as entries.
        both.do(both.west, "follow")
        fleet.start_what_takes_time()
        for side in (both.west, both.east, both.west):
            both.do(side, "switch")
            fleet.expect_unchanged(side.node(1))
        fleet.finish([west])


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
