"""Jobs that choose their devices by a search, stay open for later ones, fill in names, and say who is offline.

Usage: open_jobs_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import json
import sys

from auth_test import put_device
from fleet import names_in_each_set
from hub import wait_until
from local_cluster import LocalCluster
from released.shadows import HASH
from runner import chosen_tests, run_tests
from shadows_last_test import PATIENCE_S, ask, await_requests, say, with_logins
from shadows_test import PROGRAM, Device, causeway, fleet, reported
from splits_test import grow

START = ("job", "start", "j", "--product", "thermo", "--command", "c")


def report(hub, name, **values):
    assert hub.send("PATCH", f"/v1/devices/thermo/{name}/shadow", reported(**values))[0] == 200


def states(hub, query=""):
    devices = hub.read(f"/v1/jobs/j/devices{query}")["devices"]
    return {one["device"].removeprefix("thermo/"): one["state"] for one in devices}


def await_states(hub, **expected):
    wait_until(f"the job has {expected}", lambda: states(hub) == expected, PATIENCE_S, 0.1)


def test_a_search_chooses_and_the_job_says_who_is_offline():
    odd = 'a"b\\${url}'
    with fleet(devices=()) as hub:
        for name, firmware, site in (("d1", "2.0", "a"), ("d2", "2.9", "a"), ("new", "2.10", "a"), ("far", "2.0", "b"),
                                     ("off", "2.0", "a")):
            put_device(hub, name, tags={"site": site}, enabled=name != "off")
            report(hub, name, fw=firmware)
        line = {"product": "thermo", "name": odd, "tags": {"site": "a"}}
        assert hub.send("POST", "/v1/devices/import", json.dumps(line).encode())[1]["done"] == 1
        search = ("--tag", "site!=b", "--reported", "fw!=2.10")
        assert causeway(hub, *START, *search, "--dry-run") == (0, "the job would take 3 devices\n")
        for words, remedy in ((("--reported", "fw=<2"), "the operators are"), (("--reported", ""), "search.reported"),
                              (("--reported", "fw=7"), "no enabled device"),
                              (("--online", "--stay-open"), "use seen or seen_since"),
                              (("--payload", '"${url}"'), "the job has no file"),
                              (("--payload", json.dumps("${device}" * 17)), "16 placeholders")):
            code, said = causeway(hub, *START, *words)
            assert code == 2 and remedy in said, said
        assert hub.send("PUT", "/v1/jobs/j", {"product": "thermo", "command": "c", "search": {"fw": "1"}})[0] == 400

        device = Device(hub, "d1", "$commands/+/request")
        assert causeway(hub, *START, *search, "--payload", '{"${device}": "is ${device}, not $${device}"}')[0] == 0
        assert device.heard()[1]["payload"] == {"d1": "is d1, not ${device}"}
        await_states(hub, d1="pending", d2="pending", **{odd: "pending"})
        listed = json.loads(causeway(hub, "device", "commands", f"thermo/{odd}", "--json")[1])["commands"]
        assert listed[0]["payload"] == {odd: f"is {odd}, not ${{device}}"}

        assert hub.read("/v1/jobs/j?presence=true")["offline"] == {
            "count": 2, "first": [f"thermo/{odd}", "thermo/d2"], "complete": True}
        assert [line.split()[1] for line in causeway(hub, "job", "show", "j")[1].splitlines()
                if line.startswith("offline")] == ["2:"]
        assert hub.send("DELETE", f"/v1/devices/thermo/d2/commands/{listed[0]['id']}", b"")[0] == 200
        assert states(hub, "?offline=true").keys() == {odd, "d2"}
        assert json.loads(causeway(hub, "job", "devices", "j", "--offline", "--json")[1])["devices"] == [
            {"device": f"thermo/{odd}", "state": "pending", "online": False}]
        code, said = causeway(hub, "job", "close", "j")
        assert code == 2 and "not started to stay open" in said, said


def test_an_open_job_takes_each_later_device_once():
    def finish(name):
        device = Device(hub, name, "$commands/+/request")
        device.say(f"$commands/{device.heard()[1]['id']}/succeeded")
        device.disconnect()

    with fleet(devices=("tagged",)) as hub:
        assert causeway(hub, *START, "--tag", "site=a", "--reported", "fw<2", "--stay-open")[0] == 0
        for name in ("added", "reports"):
            put_device(hub, name, tags={"site": "a"})
        for name in ("added", "tagged"):
            report(hub, name, fw=1)
        await_states(hub, added="pending")
        finish("added")
        assert causeway(hub, "job", "show", "j", "--follow")[0] == 0
        hub.kill()
        hub.start()
        assert causeway(hub, "job", "pause", "j")[0] == 0
        assert causeway(hub, "device", "tag", "thermo/tagged", "site=a")[0] == 0
        report(hub, "reports", fw=1)
        await_states(hub, added="succeeded", reports="queued", tagged="queued")
        assert causeway(hub, "job", "resume", "j")[0] == 0
        finish("tagged")
        assert causeway(hub, "job", "close", "j")[0] == 0
        assert hub.read("/v1/jobs/j")["stay_open"] is False
        finish("reports")
        assert causeway(hub, "job", "show", "j", "--follow")[0] == 0
        assert hub.read("/v1/jobs/j")["state"] == "finished"
        assert hub.metrics()["causeway_commands_open"] == 0


def test_closing_takes_the_devices_that_match_by_then():
    with fleet(devices=("d1",)) as hub:
        put_device(hub, "early", tags={"site": "a"})
        assert causeway(hub, *START, "--tag", "site=a", "--stay-open")[0] == 0
        put_device(hub, "late", tags={"site": "a"})
        for _ in range(2):
            status, job = hub.post("/v1/jobs/j/close", {})
            assert (status, job["stay_open"], states(hub).keys()) == (200, False, {"early", "late"}), job
            put_device(hub, "d1", tags={"site": "a"})
        assert hub.post("/v1/jobs/none/close", {})[0] == 404


def test_a_device_that_was_away_for_longer_than_the_expiry_still_gets_it():
    with fleet(devices=("d1",)) as hub:
        assert causeway(hub, *START, "--expiry", "3s", "--stay-open")[0] == 0
        ends = set()

        def is_renewed():
            ends.update(one["expires_ms"] for one in hub.read("/v1/devices/thermo/d1/commands")["commands"])
            return len(ends) > 1
        wait_until("the command is made again", is_renewed, PATIENCE_S, 0.1)
        assert Device(hub, "d1", "$commands/+/request").heard()[1]["job"] == "j"
        assert hub.read("/v1/jobs/j")["devices"]["expired"] == 0


def test_open_jobs_outlast_a_split_and_each_leader():
    cluster = LocalCluster.fresh(PROGRAM, 3, 1)
    for node in cluster.nodes:
        with_logins(node)
    # The first stays in the set that splits, and the second moves.
    jobs, joined = [subject[:-1] for subject in names_in_each_set("open{}/", 2)], []

    def join(node):
        for _ in range(4):  # Their names fall, so that each comes before those that the jobs have passed.
            joined.append(f"pump/p{99 - len(joined)}")
            ask(node, "PUT", f"devices/{joined[-1]}", {"passwords": [HASH]})
        for device in joined[-4:]:
            await_requests(node, device, ids)
            say(node, device, *((f"$commands/{one}/succeeded", 1) for one in ids))

    with cluster:
        ask(cluster.node(1), "PUT", "products/pump", {"auth": ["password"], "commands": True})
        plan = {"product": "pump", "command": "update", "stay_open": True}
        ids = {ask(cluster.node(1), "PUT", f"jobs/{job}", plan)["command_id"] for job in jobs}
        join(cluster.node(1))
        grow(cluster.node(1), 2, lambda: None)
        for number in (1, 2, 3):
            cluster.node(number).kill()
            join(cluster.node(number % 3 + 1))
            cluster.heal(PATIENCE_S)
        node = cluster.node(1)
        for job in jobs:
            ask(node, "POST", f"jobs/{job}/close", {})
            wait_until("it finishes", lambda: ask(node, "GET", f"jobs/{job}")["state"] == "finished", PATIENCE_S, 0.1)
            assert ask(node, "GET", f"jobs/{job}/devices")["devices"] == [
                {"device": device, "state": "succeeded"} for device in sorted(joined)]


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
