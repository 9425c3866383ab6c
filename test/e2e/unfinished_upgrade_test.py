"""What needs the newest level is refused with the reason while an upgrade is not finished, and works after it.

Usage: unfinished_upgrade_test.py PATH_OF_CAUSEWAY [LAST_RELEASE]

The hub serves data of the last release. With that release's program, the same is also asked of a cluster that has
both programs, which must then go back to the older one.
"""
import json
import os
import sys

from auth_test import put_device, put_product
from hub import wait_until
from local_cluster import ROOT, STEADY_LEADERS, LocalCluster
from released.archive import copy_of
from runner import run_tests
from stored_files import answered
from sub_device_rig import G1, Gateway, until

PROGRAM, *LAST_RELEASE = map(os.path.abspath, sys.argv[1:])
ARCHIVE = ROOT / "test/released/level-21/one-node.tar.xz"
REMEDY = "causeway cluster upgrade finish"
JOB = {"product": "thing", "command": "c"}
REGISTRATION = {"enabled": True, "create": True, "secrets": ["the-secret-of-a-product"]}
WAITING = [
    ("PUT", "/v1/files/fw", {"size": 1, "sha256": "ab" * 32}),
    ("PUT", "/v1/jobs/open", JOB | {"stay_open": True}),
    ("PUT", "/v1/jobs/searching", JOB | {"search": {"prefix": "t"}}),
    ("PUT", "/v1/jobs/filling", JOB | {"payload": "${device}"}),
    ("PUT", "/v1/devices/thing/t2", {"gateway": G1}),
    ("POST", "/v1/devices/thing/t1/bind", {"gateway": G1}),
    ("PUT", "/v1/products/present", {"auth": ["hmac"], "presence_events": True}),
    ("POST", "/v1/tokens", {"role": "operator", "scope": {"products": ["thing"]}}),
    ("POST", "/v1/alarms/silences", {"alarm": "job_stopped", "for_s": 60, "reason": "known"}),
    ("POST", "/v1/devices/thing/t3/erase", {})]


def add_fleet(node):
    put_product(node, "gw")
    put_product(node, "thing", shadows=True, commands=True, dialect="aws")
    put_product(node, "tencent", shadows=True, commands=True, dialect="tencent", registration=REGISTRATION)
    for key in G1, "thing/t1", "thing/t3", "tencent/d1":
        put_device(node, *reversed(key.split("/")))


def ask_for_jobs(node):
    thing = Gateway(node, "thing/t1")
    assert thing.listen("$aws/things/t1/jobs/notify-next") == [1]
    assert thing.say("$aws/things/t1/jobs/get", {"clientToken": 'a "token"'})
    until("the answer", lambda: any("/jobs/get/" in one.topic for one in thing.messages))
    thing.disconnect()
    (answer,) = [one for one in thing.messages if "/jobs/get/" in one.topic]
    return answer.topic.rpartition("/")[2], json.loads(answer.payload)


def expect_all_to_wait(node, job):
    for method, path, body in WAITING:
        status, answer = answered(node, method, path, body)
        assert status in (400, 409) and REMEDY in json.dumps(answer), (path, status, answer)
    assert answered(node, "GET", "/v1/files")[1]["files"] == []

    # A job of AWS's devices is a plain one for now, and its devices hear why they cannot have it.
    assert answered(node, "PUT", f"/v1/jobs/{job}", JOB)[0] in (200, 201)
    assert answered(node, "GET", f"/v1/jobs/{job}?presence=true")[0] == 200
    assert REMEDY in answered(node, "POST", f"/v1/jobs/{job}/close", {})[1]["error"]
    kind, answer = ask_for_jobs(node)
    assert (kind, answer["code"], answer["clientToken"]) == ("rejected", "InternalError", 'a "token"'), answer
    assert REMEDY in answer["message"]

    device = Gateway(node, "tencent/d1")
    assert device.listen("$ota/update/tencent/d1") == [1]
    assert device.say("$ota/report/tencent/d1", {"type": "report_version", "report": {"version": "1"}})
    assert device.heard()[1]["result_code"] == 503
    device.disconnect()
    gateway = Gateway(node)
    assert gateway.declare("online", "thing/t1") == {"thing/t1": "not_bound"} and gateway.listed() == []
    gateway.drop()

    # The last release would take a bar for a device, and could not read a stored history.
    put_device(node, "gone", "tencent")
    assert not answered(node, "DELETE", "/v1/devices/tencent/gone")[1].get("barred")
    until("the gateway's leaving is stored", lambda: answered(node, "GET", f"/v1/devices/{G1}")[1].get("last_seen_ms"))
    assert answered(node, "GET", "/v1/clients/gw%2Fg1/history")[0] == 200


def test_all_waits_for_the_finish():
    with copy_of(ARCHIVE, PROGRAM) as (hub, _):
        hub.start()
        node = hub.nodes[0]
        node.tcp = node.ports()["listeners"][1]["port"]
        add_fleet(node)
        expect_all_to_wait(node, "plain")
        hub.run("cluster", "upgrade", "finish", "--api", node.api, "--token", f"@{node.data}/api-token", "--wait", "60")
        for method, path, body in WAITING:
            until(f"{path} is taken", lambda: node.send(method, path, body)[0] in (200, 201, 202))
        until("AWS's jobs are served", lambda: ask_for_jobs(node)[0] == "accepted")


def test_the_last_release_can_read_all_that_was_sent_and_stored():
    def lead_by(node):
        until("it leads", lambda: cluster.leaders().get(1) == node.number
              or not node.post("/v1/cluster/transfer", {"set": 1, "node": node.number}))

    def replace(node, program):
        node.stop()
        node.start(program)
        cluster.wait_serving()
    cluster = LocalCluster.fresh(LAST_RELEASE[0], sets=1, overrides=STEADY_LEADERS, lanes=False)
    for node in cluster.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["listeners"][0].update(anonymous=False, auth=["hmac"])
        (node.folder / "config.json").write_text(json.dumps(config))
    with cluster:
        newer, older, _ = cluster.nodes
        replace(newer, PROGRAM)
        add_fleet(newer)
        for leader in older, newer:
            lead_by(leader)
            expect_all_to_wait(newer, f"led-by-{leader.number}")
        replace(newer, LAST_RELEASE[0])
        for leader in older, newer:
            lead_by(leader)
            listed = answered(leader, "GET", "/v1/devices")[1]["devices"]
            assert sorted(one["key"] for one in listed) == [G1, "tencent/d1", "thing/t1", "thing/t3"], listed
            assert len(answered(leader, "GET", "/v1/jobs")[1]["jobs"]) == 2
            assert len(answered(leader, "GET", "/v1/devices/thing/t1/commands")[1]["commands"]) == 2
        wait_until("a healthy cluster", lambda: older.get("/v1/cluster")[1].get("healthy"), 60)


if __name__ == "__main__":
    run_tests([test_all_waits_for_the_finish,
               *(test_the_last_release_can_read_all_that_was_sent_and_stored for _ in LAST_RELEASE)])
