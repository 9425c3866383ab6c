"""archive_test.py PROGRAM ARCHIVE [TEST...]: the program finds all that the archive holds, throughout an upgrade."""
import concurrent.futures
import json
import subprocess
import sys
import time
from pathlib import Path

from folders_test import current_level
from auth_clients import connect_code
from hub import wait_until
from released import access, contents, runs, sinks, splits
from released.archive import BACKUP, copy_of, read_manifest
from released.registry import PASSWORD, password_hash
from released.report import Report
from rig.network_namespaces import take_own_loopback
from runner import run_tests

PROGRAM, ARCHIVE = sys.argv[1], Path(sys.argv[2])
STORED_LEVEL = read_manifest(ARCHIVE)["level"]  # None if the program that made it does not tell its level


def find_everything(hub, expected):
    report = Report()
    contents.check(hub, expected, report)
    assert not report.faults, str(report)


def finish(hub):
    node = hub.nodes[0]
    hub.run("cluster", "upgrade", "finish", "--api", node.api, "--token", f"@{node.data}/api-token", "--wait", "60")
    wait_for_the_current_level(hub)


def wait_for_the_current_level(hub):
    def reached():
        cluster = hub.ask("GET", "cluster")
        return {one.get("level") for one in [cluster, *cluster["sets"]]} == {current_level()}
    wait_until("the current level in every set", reached, 60)


def cut_power(hub, action, pattern):
    """Kills all nodes as soon as the action has made one of them write a file that matches the pattern."""
    def written():
        return {(file, file.stat().st_mtime_ns) for node in hub.nodes for file in node.data.glob(pattern)}

    before, end = written(), time.monotonic() + 60
    action()
    while written() <= before:
        assert time.monotonic() < end, f"no node has written {pattern}"
        time.sleep(0.0005)
    hub.kill()


def upgrade_with_power_cuts(while_starting, while_finishing):
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected), concurrent.futures.ThreadPoolExecutor() as pool:
        hub.environment["CAUSEWAY_WRITE_BEHIND"] = "1"
        cut_power(hub, hub.spawn, while_starting)
        hub.start()
        if while_finishing:
            wait_until("readiness", lambda: hub.ask("GET", "cluster")["upgrade"]["stage"] == "ready", 60)
            cut_power(hub, lambda: pool.submit(hub.ask, "POST", "cluster/finish-upgrade"), while_finishing)
            pool.shutdown()
            hub.start()
            finish(hub)
        else:
            finish(hub)
            hub.kill()
            hub.start()
            wait_for_the_current_level(hub)
        find_everything(hub, expected)


def test_at_the_level_of_the_data():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        hub.start()
        level = hub.ask("GET", "cluster")["level"]
        assert level in ((0, 1) if STORED_LEVEL is None else (STORED_LEVEL,)), f"level {level} without an upgrade"
        find_everything(hub, expected)


def test_no_token_subscribes_below_level_4():
    with copy_of(ARCHIVE, PROGRAM) as (hub, _):
        hub.start()

        def refused():
            status, answer = hub.nodes[0].post("/v1/tokens", {"role": "app", "subscribe": ["a"]})
            assert status == 503 or (status == 409 and "level 4" in answer["error"]), answer
            return status == 409
        wait_until("the refusal", refused, 60)


def test_memory_and_canaries_wait_for_level_5():
    def put(sql, **more):
        body = {"files": [{"name": "new.json", "text": json.dumps({"id": "new", "sql": sql})}], **more}
        return wait_until("an answer",
                          lambda: (got := hub.nodes[0].send("PUT", "/v1/rules?confirm=true", body))[0] != 503 and got)

    def tries():
        return [put("SELECT counter() AS n FROM 'a'"), put("SELECT topic FROM 'a'", canary={"percent": 5})]
    with copy_of(ARCHIVE, PROGRAM) as (hub, _):
        hub.start()
        for status, answer in tries():
            assert status == 409 and "upgrade finish" in answer["error"], answer
        assert hub.nodes[0].send("DELETE", "/v1/rules/state?rule=new&all=true", b"")[0] == 409
        finish(hub)
        assert [status for status, _ in tries()] == [200, 200]


def test_earlier_handles_of_sqs_wait_for_level_6():
    def settle(action, handle, **more):
        runs.sqs(hub, action, "late", ReceiptHandle=handle, **more)
    with copy_of(ARCHIVE, PROGRAM) as (hub, _):
        hub.start()
        runs.sqs(hub, "CreateQueue", "late")
        for body in "ab":
            runs.sqs(hub, "SendMessage", "late", MessageBody=body)
        earlier, latest = runs.receive(hub, "late", 0), runs.receive(hub, "late")
        settle("DeleteMessage", earlier["a"])
        settle("DeleteMessage", latest["b"])
        for seconds in (600, 0, 600):
            settle("ChangeMessageVisibility", latest["a"], VisibilityTimeout=seconds)
        assert list(runs.receive(hub, "late", 0)) == ["a"]
        finish(hub)
        settle("DeleteMessage", earlier["a"])
        assert not runs.receive(hub, "late")


def test_a_products_bytes_in_flight_wait_for_level_6():
    def put(bytes_max):
        body = {"auth": ["password"], "limits": {"inflight_bytes_max": bytes_max}}
        return wait_until("an answer",
                          lambda: (got := hub.nodes[0].send("PUT", "/v1/products/small", body))[0] != 503 and got)

    with copy_of(ARCHIVE, PROGRAM) as (hub, _):
        hub.start()
        status, answer = put(4096)
        assert status == 409 and "level 6" in answer["error"], answer
        assert put(0)[0] == 201
        finish(hub)
        assert put(4096)[0] == 200


def test_users_wait_for_level_6():
    def put(path, body):
        return wait_until("an answer", lambda: (got := hub.nodes[0].send("PUT", path, body))[0] != 503 and got)

    def login():
        return connect_code(hub.nodes[0].ports()["listeners"][3]["port"], "phone", "alice", PASSWORD)

    filtering = {"auth": ["password"], "filter_deliveries": True}
    with copy_of(ARCHIVE, PROGRAM) as (hub, _):
        hub.start()
        assert put("/v1/products/users", {"auth": ["password"]})[0] == 201
        assert put("/v1/devices/users/alice", {"passwords": [password_hash()]})[0] == 200
        for status, answer in (put("/v1/products/users", filtering), put("/v1/devices/users/a%20b", {})):
            assert status == 409 and "level 6" in answer["error"], answer
        added = subprocess.run([PROGRAM, "device", "add", "users/a b", "--password-file", "-",
                                "--api", hub.nodes[0].api, "--token", hub.nodes[0].token()],
                               input=PASSWORD, capture_output=True, text=True, timeout=60)
        assert added.returncode == 1 and "level 6" in added.stderr, added
        assert login() == 0x88
        finish(hub)
        assert put("/v1/products/users", filtering)[0] == put("/v1/devices/users/a%20b", {})[0] == 200
        wait_until("the login", lambda: login() == 0)


def test_streams_wait_for_level_8():
    def put(path, body):
        def answer():
            got = hub.nodes[0].send("PUT", path, body)
            return (got[0] != 503 or got[1].get("code") == "upgrading") and got
        return wait_until("an answer", answer, 60)

    def tries():
        rule = {"id": "new", "sql": "SELECT topic FROM 'new/#'", "actions": [{"stream": {"name": "made"}}]}
        return [put("/v1/streams/asked", {"captures": ["new/#"]}),
                *(put("/v1/rules?confirm=true", {"files": [{"name": "new.json", "text": json.dumps(one)}]})
                  for one in ({"stream": "declared"}, rule))]

    def counts():
        return [hub.nodes[0].get(f"/v1/streams/{name}")[1].get("counts", {}).get("appended")
                for name in ("asked", "made")]
    with copy_of(ARCHIVE, PROGRAM) as (hub, _):
        hub.start()
        for status, answer in tries():
            assert status >= 400 and "the upgrade" in answer["error"], answer
        for token in ({"role": "app", "read_streams": ["a"]}, {"role": "operator", "areas": ["streams"]}):
            assert hub.nodes[0].post("/v1/tokens", token)[0] == 409
        finish(hub)
        answers = tries()
        assert [status for status, _ in answers] == [201, 200, 200], answers
        wait_until("the rule on every node", lambda: {
            node["active"] for node in hub.ask("GET", "rules")["nodes"]} == {answers[-1][1]["active"]}, 60)
        with hub.connect() as device:
            for number in range(16):
                device.publish(f"new/{number}", b"")
        wait_until("the records", lambda: counts() == [16, 16], 60)


def test_shadows_wait_for_level_11():
    def send(method, path, body):
        return wait_until("an answer", lambda: (got := hub.nodes[0].send(method, path, body))[0] != 503 and got, 60)

    def put_rule(**rule):
        return send("PUT", "/v1/rules?confirm=true",
                    {"files": [{"name": "new.json", "text": json.dumps({"id": "new", **rule})}]})

    def tries():
        keys = ({"devices_set_desired": True}, {"commands": True}, {"shadows": True, "dialect": "aws"},
                {"shadows": True})
        action = {"shadow": {"device": "new/d", "part": "reported"}}
        return [*(send("PUT", "/v1/products/new", {"auth": ["hmac"], **one}) for one in keys),
                *(send("POST", "/v1/tokens", {"role": "app", right: ["new/*"]})
                  for right in ("read_shadows", "write_shadows", "call_devices")),
                *(put_rule(sql=f"SELECT topic FROM '$events/{event}'")
                  for event in ("shadow/updated", "command/ended", "job/stopped")),
                put_rule(sql="SELECT topic FROM 'new'", actions=[action])]
    with copy_of(ARCHIVE, PROGRAM) as (hub, _):
        hub.start()
        for status, answer in tries():
            assert status == 409 and "cluster upgrade finish" in answer["error"], answer
        # Nothing else leads to a command that version 1.9 could not read.
        assert send("PATCH", "/v1/devices/meter/jwt/shadow", {"state": None})[0] == 409
        assert send("PUT", "/v1/jobs/new", {"product": "meter", "command": "reboot"})[0] == 409
        assert send("POST", "/v1/jobs/new/cancel", {})[0] == 404
        assert hub.total("causeway_shadows_rejected_total") == 0
        finish(hub)
        answers = tries()
        assert all(status in (200, 201) for status, _ in answers), answers
        wait_until("the rule on every node", lambda: {
            node["active"] for node in hub.ask("GET", "rules")["nodes"]} == {answers[-1][1]["active"]}, 60)
        hub.ask("PUT", "devices/new/d", {})
        with hub.connect() as device:
            device.publish("new", b"")
        app = access.Bearer(hub.nodes[0], answers[4][1]["token"])
        wait_until("the shadow", lambda: app.get("/v1/devices/new/d/shadow")[1].get("state") == {
            "reported": {"topic": "new"}}, 60)


def test_destinations_and_pauses_wait_for_level_12():
    def send(method, path, body):
        return wait_until("an answer", lambda: (got := hub.nodes[0].send(method, path, body))[0] != 503 and got, 60)

    def tries():
        return [send("POST", "/v1/sinks/service/pause", {}), send("POST", "/v1/sinks/service/resume", {}),
                send("PUT", "/v1/rules?confirm=true",
                     {"files": [{"name": "new.json", "text": json.dumps(sinks.METRICS)}]})]
    with copy_of(ARCHIVE, PROGRAM) as (hub, _):
        hub.start()
        for status, answer in tries():
            assert status == 409 and "cluster upgrade finish" in answer["error"], answer
        finish(hub)
        assert [status for status, _ in tries()] == [200, 200, 200]


def test_after_the_upgrade():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        hub.start()
        finish(hub)
        find_everything(hub, expected)


def test_after_splits():
    with copy_of(ARCHIVE, PROGRAM) as (hub, expected):
        hub.start()
        sets = max(3, 2 * hub.ask("GET", "cluster/grow")["sets"])
        if (STORED_LEVEL or 0) < splits.FIRST_LEVEL:
            for path, body in (("grow", {"sets": sets}), ("replicas", {"replicas": 5})):
                status, answer = hub.nodes[0].post(f"/v1/cluster/{path}", body)
                assert status == 409 and "upgrade" in answer["error"], answer
        finish(hub)
        splits.grow(hub, sets)
        expected["access"]["cluster"]["sets"] = access.sets_of(hub.ask("GET", "cluster"))
        assert len(expected["access"]["cluster"]["sets"]) == 1 + sets
        for message in expected["queues"]["later"]["leased"]:
            message.pop("set", None)  # a queue moves with its name
        find_everything(hub, expected)


def test_power_cuts_early_in_the_start_and_the_upgrade():
    upgrade_with_power_cuts("identity", "wal/*.log")


def test_power_cuts_midway():
    upgrade_with_power_cuts("store/CURRENT", "level")


def test_power_cuts_at_the_end():
    upgrade_with_power_cuts("ports.json", None)


if __name__ == "__main__":
    take_own_loopback()  # All archives of three nodes have the same addresses.
    tests = [test_at_the_level_of_the_data]
    if (STORED_LEVEL or 0) < 4 and ARCHIVE.name == "one-node.tar.xz":
        tests.append(test_no_token_subscribes_below_level_4)
    if STORED_LEVEL == 4 and ARCHIVE.name == "one-node.tar.xz":
        tests.append(test_memory_and_canaries_wait_for_level_5)
    if STORED_LEVEL == 5 and ARCHIVE.name == "one-node.tar.xz":
        tests.append(test_earlier_handles_of_sqs_wait_for_level_6)
        tests.append(test_a_products_bytes_in_flight_wait_for_level_6)
        tests.append(test_users_wait_for_level_6)
    if STORED_LEVEL == 7 and ARCHIVE.name == "three-nodes.tar.xz":
        tests.append(test_streams_wait_for_level_8)
    if STORED_LEVEL == 10 and ARCHIVE.name == "one-node.tar.xz":
        tests.append(test_shadows_wait_for_level_11)
    if STORED_LEVEL == 11 and ARCHIVE.name == "one-node.tar.xz":
        tests.append(test_destinations_and_pauses_wait_for_level_12)
    if STORED_LEVEL != current_level():
        tests.append(test_after_the_upgrade)
        if ARCHIVE.name not in ("one-node.tar.xz", BACKUP):  # the other two cover a node alone and a flushed store
            tests += [test_power_cuts_early_in_the_start_and_the_upgrade, test_power_cuts_midway,
                      test_power_cuts_at_the_end]
    tests.append(test_after_splits)
    run_tests([globals()[name] for name in sys.argv[3:]] or tests)
