"""`causeway device erase`: what it removes, what it leaves, and that the bytes leave the nodes' files.

Usage: erasure_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import json
import re
import secrets
import shutil
import subprocess
import sys

import auth_clients
from clock_test import Clock
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import Will
from released.mqtt import Connection
from released.shadows import HASH, PASSWORD
from runner import chosen_tests, run_tests
from shadows_last_test import ask, with_logins

PROGRAM = sys.argv[1]
PATIENCE_S = 180
CONFIG = {"listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}]}
NEVER = [{"queue": {"name": "never"}}]
RULES = [{"id": name, "actions": NEVER,
          "sql": f"SELECT last(payload.v) AS v FROM '{source}' GROUP BY {key}, tumbling('24h') HAVING count(*) > 99"}
         for name, source, key in (("by-topic", "+/+/up", "topic"), ("by-name", "+/+/up", "device"),
                                   ("unclear", "free/+/up", "topic"))]


def run(node, *arguments):
    return subprocess.run([PROGRAM, "device", *arguments, "--api", node.api], capture_output=True, text=True,
                          stdin=subprocess.DEVNULL, timeout=600)


def erase(node, *arguments):
    """Repeats the command while it says that it has not finished."""
    def attempt():
        done = run(node, "erase", *arguments, "--yes", "--json")
        assert done.returncode == 0 or re.search("again|repeat it", done.stderr), done
        return done.returncode == 0 and json.loads(done.stdout)
    return wait_until(f"the erasure of {arguments}", attempt, PATIENCE_S)


def set_up(node):
    everything = {"effect": "allow", "action": "both", "topics": ["#"]}
    for product in ("pump", "valve"):
        ask(node, "PUT", f"products/{product}",
            {"auth": ["password"], "shadows": True, "commands": True, "permissions": [everything]})
    ask(node, "PUT", "rules?confirm=true", {"files": [{"name": "state.json", "text": json.dumps(RULES)}]})


def connect(node, key, client_id=None, will=None):
    def attempt():
        with contextlib.suppress(OSError):
            connection = Connection(node.address[1], 5, node.address[0])
            if connection.connect(client_id or key, will, PASSWORD, key) == 0:
                return connection
            connection.socket.close()
        return None
    return wait_until(f"{key} is let in", attempt, PATIENCE_S, 0.1)


class Device:
    """Leaves something of each kind. `markers` has a random text for each."""

    def __init__(self, node, customer, product="pump", name=None):
        self.markers = {kind: secrets.token_hex(12) for kind in (
            "name", "tag", "shadow", "command", "result", "filter", "inbox", "will", "retained", "elsewhere",
            "downlink", "rule", "history", "own id")}
        said = self.markers
        said["name"] = name or said["name"]
        self.key = key = f"{product}/{said['name']}"
        ask(node, "PUT", f"devices/{key}", {"passwords": [HASH], "client_id": said["own id"],
                                            "tags": {"customer": customer, "owner": said["tag"]}})
        ask(node, "PATCH", f"devices/{key}/shadow", {"state": {"desired": {"of": said["shadow"]}}})
        for command in ("ended", "open"):
            ask(node, "POST", f"devices/{key}/commands", {"id": command, "name": "x", "payload": said["command"]})
        will = Will(f"wills/{said['will']}", said["will"].encode(), properties=b"\x18\0\1\0\0")
        with connect(node, key, will=will) as connection:
            connection.subscribe(f"{key}/in/#", 1)
            connection.subscribe(f"+/{said['filter']}", 1)
            connection.publish(f"{key}/$commands/ended/succeeded", json.dumps(said["result"]).encode())
            connection.publish(f"{key}/state", said["retained"].encode(), retain=True)
            for number in range(4):  # These are in several sets.
                connection.publish(f"site{number}/{said['elsewhere']}", said["elsewhere"].encode(), retain=True)
            connection.publish(f"{key}/up", json.dumps({"v": said["rule"]}).encode())
        for client_id in (said["own id"], f"{key}/{said['history']}"):
            connect(node, key, client_id).socket.close()
        ask(node, "POST", "publish", {"topic": f"{key}/in/1", "payload": said["inbox"], "qos": 1})
        ask(node, "POST", "publish", {"topic": f"{key}/config", "payload": said["downlink"], "retain": True})
        wait_until("its history", lambda: ask(node, "GET", f"devices/{key}")["last_seen_ms"], PATIENCE_S, 0.1)

    def markers_in(self, content):
        return {kind for kind, marker in self.markers.items() if marker.encode() in content}


def shown_by(node):
    """All that the API lists."""
    paths = ["devices", "clients", "retained", "jobs/update/devices",
             *(f"rules/state?rule={one['id']}" for one in RULES)]
    return json.dumps([ask(node, "GET", path) for path in paths]).encode()


def keys_of(node, rule):
    return [one["key"] for one in ask(node, "GET", f"rules/state?rule={rule}")["keys"]]


def start_job(node):
    ask(node, "PUT", "jobs/update", {"product": "pump", "command": "update", "stages": [100]})
    wait_until("the job", lambda: ask(node, "GET", "jobs/update")["devices"]["queued"] == 0, PATIENCE_S, 0.1)


def content_of(node_data):
    """The bytes of each of a stopped node's files, and all keys and values of each table."""
    assert shutil.which("sst_dump"), "rocksdb-tools is not installed: run scripts/deps operating"
    files = {}
    for file in node_data.rglob("*"):
        if file.is_file():
            files[file] = re.sub(rb"\0{64,}", b"\0", file.read_bytes())
            if file.suffix == ".sst":
                rows = subprocess.check_output(["sst_dump", f"--file={file}", "--command=scan", "--output_hex"])
                for key, value in re.findall(rb"^'([0-9A-F]*)' .* => ([0-9A-F]*)$", rows, re.MULTILINE):
                    files[file] += bytes.fromhex((key + value).decode())
    return files


def found_in(node_data, device):
    """The command says that the audit log keeps the name."""
    return {file.name: kinds for file, content in content_of(node_data).items()
            if (kinds := device.markers_in(content) - ({"name"} if file.parent.name == "audit" else set()))}


def kinds_in(node_data, device):
    return set().union(*found_in(node_data, device).values())


def test_one_device_on_one_node():
    with Hub(PROGRAM, config=CONFIG) as hub:
        set_up(hub)
        gone, stays = Device(hub, "acme"), Device(hub, "acme")
        # In the set of these topics, the product's account names `gone` as its largest member.
        for device, count in ((stays, 1), (gone, 10)):
            with connect(hub, device.key, f"{device.key}/more") as connection:
                for number in range(count):
                    connection.publish(f"one/set/{device.key}/{number}", b"x", retain=True)
        with connect(hub, gone.key, f"{gone.key}/online", Will("wills/online", b"x", retain=True)) as online:
            start_job(hub)
            ask(hub, "PUT", "streams/week", {"retention_ms": 86_400_000})
            assert run(hub, "erasure").returncode == 0
            unasked = run(hub, "erase", gone.key)
            assert unasked.returncode == 2 and "--yes" in unasked.stderr, unasked
            for wrong, remedy in (("d1", "is named PRODUCT/DEVICE"), ("--now", "name one of their devices")):
                assert remedy in run(hub, "erase", wrong).stderr
            assert hub.post("/v1/devices/site1/x/erase", {})[0] == 404
            assert hub.post("/v1/devices/erase", {})[0] == 400
            before = shown_by(hub)
            assert gone.markers_in(before) >= {"name", "tag", "own id", "retained", "elsewhere", "downlink", "rule"}

            ask(hub, "POST", f"devices/enable?search={gone.markers['tag']}&desired=of%3D{gone.markers['shadow']}", {})
            answer = erase(hub, "--product", "pump", "--tag", f"owner={gone.markers['tag']}")
            while online.receive():
                pass
        assert answer["erased"] == 1 and answer["failed"] == 0, answer
        removed = answer["removed"]
        assert (removed["records"], removed["rule_keys"], removed["job_rows"]) == (1, 2, 1), answer
        assert removed["sessions"] in (2, 3, 4), "further sessions end with their connections"
        assert [one["what"] for one in answer["not_reached"] if one.get("name") == "week" and one["ends_ms"]]
        assert {"audit_log", "backups", "queues", "rules"} <= {one["what"] for one in answer["not_reached"]}
        after = shown_by(hub)
        assert gone.markers_in(after) == set() and b"wills/" not in after, after
        assert stays.markers_in(after) == stays.markers_in(before)
        assert ask(hub, "GET", f"clients/{gone.key.replace('/', '%2F')}/history")["events"] == []
        assert ask(hub, "GET", "jobs/update")["devices"].items() >= {"pending": 1, "cancelled": 1}.items()

        waiting = run(hub, "erasure")
        assert waiting.returncode == 1 and "may still have" in waiting.stdout, waiting
        again = run(hub, "erase", gone.key, "--yes", "--wait")
        assert again.returncode == 0 and "Check the name" in again.stdout and "stream week" in again.stdout, again
        assert re.search(r"files at 2\d\d\d-", again.stdout), again
        assert run(hub, "erasure").returncode == 0
        hub.kill()
        left = found_in(hub.data, gone)
        assert left == {}, left
        assert kinds_in(hub.data, stays) == set(stays.markers)
        audit = b"".join(file.read_bytes() for file in (hub.data / "audit").iterdir())
        assert gone.markers_in(audit) == {"name"} and b"tag=owner*" in audit, audit


def test_a_namesake_keeps_its_rule_state():
    with Hub(PROGRAM, config=CONFIG) as hub:
        set_up(hub)
        for key in ("pump/d1", "valve/d1", "pump/d10"):
            ask(hub, "PUT", f"devices/{key}", {"passwords": [HASH]})
            with connect(hub, key) as connection:
                connection.publish(f"{key}/up", b'{"v": 1}', retain=True)
        ask(hub, "POST", "publish", {"topic": "free/d1/up", "payload": '{"v": 1}', "qos": 1})
        answer = erase(hub, "pump/d1")
        assert {one["name"] for one in answer["not_reached"] if one["what"] == "rule"} == {
            "by-name", "by-topic", "unclear"}
        assert keys_of(hub, "by-name") == ["d1", "d10"] and keys_of(hub, "unclear") == ["free/d1/up"]
        assert keys_of(hub, "by-topic") == ["free/d1/up", "pump/d10/up", "valve/d1/up"]
        assert [one["topic"] for one in ask(hub, "GET", "retained")["retained"]] == ["pump/d10/up", "valve/d1/up"]
        assert [one["client_id"] for one in ask(hub, "GET", "clients")["clients"]] == ["pump/d10", "valve/d1"]
        erase(hub, "valve/d1")
        assert keys_of(hub, "by-name") == ["d10"]


def test_what_only_resembles_its_names_stays():
    with Hub(PROGRAM, config=CONFIG) as hub:
        set_up(hub)
        ask(hub, "PUT", "devices/pump/hall", {"client_id": "status"})
        ask(hub, "PUT", "devices/pump/hall%2Fd1", {})
        topics = ["pump/hall/d1/state", "status"]
        for topic in topics:
            ask(hub, "POST", "publish", {"topic": topic, "payload": "x", "qos": 1, "retain": True})
        status, answer = hub.post("/v1/devices/pump/hall/erase", {})
        assert status == 409 and "pump/hall/d1" in answer["error"], answer
        assert ask(hub, "GET", "devices/pump/hall")["enabled"]
        assert [one["topic"] for one in ask(hub, "GET", "retained")["retained"]] == topics
        for failed in 1, 0:
            answer = ask(hub, "POST", "devices/erase?product=pump", {})
            assert (answer["erased"], answer["failed"]) == (1, failed), answer
        assert [one["topic"] for one in ask(hub, "GET", "retained")["retained"]] == ["status"]


def test_clients_without_a_record_keep_their_data():
    """They are named like the device's client id or name, or below its key."""
    def visit(client_id, name, *topics, retain=True):
        with Connection(hub.address[1], 5, hub.address[0]) as connection:
            assert connection.connect(client_id, None, auth_clients.token(secret, sub=name) if name else "", "x") == 0
            for topic in topics:
                connection.publish(topic, b'{"v": 1}', retain=retain)

    secret = b"k" * 32
    hub = Hub(PROGRAM, config={"listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["jwt"],
                                              "anonymous": True}]})
    keys = hub.folder / "jwks.json"
    keys.touch(0o600)
    keys.write_text(json.dumps({"keys": [{"kty": "oct", "alg": "HS256", "k": auth_clients.b64url(secret)}]}))
    hub.config["auth"] = {"jwks_file": str(keys)}
    rules = [{"id": name, "actions": NEVER, "sql": sql} for name, sql in (
        ("window", "SELECT count(*) AS n FROM '#' GROUP BY clientid, tumbling('24h') HAVING count(*) > 99"),
        ("by-id", "SELECT topic FROM '#' WHERE previous(payload.v) = 2 GROUP BY clientid"),
        ("by-topic", "SELECT topic FROM '#' WHERE previous(payload.v) = 2"))]
    with hub:
        ask(hub, "PUT", "rules?confirm=true", {"files": [{"name": "state.json", "text": json.dumps(rules)}]})
        visit("pump/d1/early", "", "free/early")
        everything = {"effect": "allow", "action": "both", "topics": ["#"]}
        for product in ("pump", "valve"):
            ask(hub, "PUT", f"products/{product}",
                {"auth": ["jwt"], "outside_logins": True, "permissions": [everything]})
        ask(hub, "PUT", "devices/pump/d1", {"client_id": "serial1"})
        ask(hub, "PUT", "devices/pump/d2", {"client_id": "serial2"})
        visit("serial1", "", "free/serial1")
        visit("d1", "", "free/d1")
        visit("pump/d1/motor", "pump/d1/motor", "pump/d1/motor/state")
        visit("", "pump/d1/fan", "pump/d1/fan/state")  # It leaves no session.
        visit("valve/pump", "valve/pump", "valve/pump/d1", retain=False)
        visit("app", "", "pump/d1/motor/config", "pump/d1/fan/config", "pump/d1/config")
        visit("pump/d1", "pump/d1", "pump/d1/state", "free/own")
        visit("pump/d1/more", "pump/d1", "pump/d1/more/state")
        visit("serial2", "pump/d2", "free/serial2")

        def held():
            return {"retained": {one["topic"] for one in ask(hub, "GET", "retained")["retained"]},
                    "clients": {one["client_id"] for one in ask(hub, "GET", "clients")["clients"]},
                    **{one["id"]: set(keys_of(hub, one["id"])) for one in rules}}
        wait_until("the keys", lambda: [len(held()[one["id"]]) for one in rules] == [10, 10, 13], PATIENCE_S)
        wait_until("the end of further sessions", lambda: len(held()["clients"]) == 8, PATIENCE_S)
        before = held()
        answer = erase(hub, "--product", "pump")
        after = held()
        own_topics = {"pump/d1/config", "pump/d1/state", "pump/d1/more/state"}
        lost = {kind: before[kind] - after[kind] for kind in before}
        assert lost == {
            "retained": own_topics | {"free/own", "free/serial2"}, "clients": {"pump/d1", "serial2"},
            "window": {"pump/d1", "pump/d1/more", "serial2"}, "by-id": {"pump/d1", "pump/d1/more"},
            "by-topic": own_topics}, lost
        assert "by-id" in [one["name"] for one in answer["not_reached"] if one["what"] == "rule"]


def test_the_bytes_leave_after_an_hour_also_those_of_a_node_that_was_down():
    cluster = LocalCluster.fresh(PROGRAM, 3, 2, overrides=STEADY_LEADERS)
    clock = Clock(cluster.own_folder)
    for node in cluster.nodes:
        with_logins(node)
        node.prefix = ["env", *(f"{name}={value}" for name, value in clock.environment.items())]
    with cluster:
        first, second, third = cluster.nodes
        set_up(first)
        gone, stays = Device(third, "acme"), Device(second, "other")
        ask(first, "PUT", "devices/pump/later", {})
        start_job(first)
        cluster.down()
        for node in cluster.nodes:
            assert kinds_in(node.folder / "data", gone) == set(gone.markers), node.number
        cluster.heal(PATIENCE_S)
        third.kill()
        cluster.wait_serving([1, 2], PATIENCE_S)
        answer = erase(first, gone.key)

        def nodes():
            return ask(second, "GET", "erasure")["nodes"]

        def scrubbed():
            return [one["scrubbed"] >= answer["erasure"] for one in nodes()]
        wait_until("their wait", lambda: [one.get("waits") for one in nodes()[:2]] == ["it is not due yet"] * 2,
                   PATIENCE_S)
        clock.set(3_600)
        wait_until("two nodes", lambda: scrubbed() == [True, True, False], PATIENCE_S)
        assert erase(first, "pump/later")["due_ms"] >= answer["due_ms"] + 3_600_000
        cluster.heal(PATIENCE_S)
        wait_until("the third node, which does not wait for the later erasure", lambda: all(scrubbed()), PATIENCE_S)
        for node in cluster.nodes:
            node.kill()
        for node in cluster.nodes:
            left = found_in(node.folder / "data", gone)
            assert left == {}, (node.number, left)
            assert kinds_in(node.folder / "data", stays) == set(stays.markers), node.number
        cluster.heal(PATIENCE_S)


def test_a_search_on_three_nodes_with_an_interruption_and_a_node_that_is_down():
    cluster = LocalCluster.fresh(PROGRAM, 3, 2, overrides=STEADY_LEADERS)
    for node in cluster.nodes:
        with_logins(node)
    with cluster:
        first, second, third = cluster.nodes
        set_up(first)
        gone = [Device(node, "acme") for node in (first, third)]
        stays = Device(second, "other")
        start_job(first)
        cluster.down()
        for node in cluster.nodes:
            for device in gone:
                assert kinds_in(node.folder / "data", device) == set(device.markers), node.number
        cluster.heal(PATIENCE_S)

        search = ("--product", "pump", "--tag", "customer=acme")
        with subprocess.Popen([PROGRAM, "device", "erase", *search, "--yes", "--api", third.api],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
            wait_until("its first step", lambda: first.get(f"/v1/devices/{gone[0].key}")[1].get("enabled") is not True,
                       PATIENCE_S, 0.001)
            third.kill()
        cluster.wait_serving([1, 2], PATIENCE_S)
        erase(first, *search)
        erasure = erase(first, gone[0].key, "--now")["erasure"]

        def scrubbed():
            return [one["scrubbed"] >= erasure for one in ask(second, "GET", "erasure")["nodes"]]
        wait_until("two nodes", lambda: scrubbed() == [True, True, False], PATIENCE_S)
        waiting = run(second, "erasure")
        assert waiting.returncode == 1 and "does not answer" in waiting.stdout, waiting
        assert "name" in kinds_in(third.folder / "data", gone[0])
        cluster.heal(PATIENCE_S)
        wait_until("the third node", lambda: all(scrubbed()), PATIENCE_S)

        shown = shown_by(third)
        assert [device.markers_in(shown) for device in gone] == [set(), set()]
        cluster.down()
        for node in cluster.nodes:
            left = [found_in(node.folder / "data", device) for device in gone]
            assert left == [{}, {}], (node.number, left)
            assert kinds_in(node.folder / "data", stays) == set(stays.markers), node.number
        cluster.heal(PATIENCE_S)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
