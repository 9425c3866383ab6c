"""An edit lifts no restriction by leaving it out, damaged lists are refused, and no two devices get one client id.

Usage: edits_test.py PATH_OF_CAUSEWAY
"""
import concurrent.futures
import json
import subprocess
import sys

from hub import Hub
from runner import run_tests

PROGRAM = sys.argv[1]
DENY = [{"effect": "deny", "action": "both", "topics": ["doors/#"]}]
SECRET = "0123456789abcdef"
LIMITS = {"publish_rate_max": 5, "publish_bytes_rate_max": 500}
RESTRICTED = {"enabled": False, "subject": "CN=d", "client_id": "unit-1", "permissions": DENY, "limits": LIMITS,
              "certificates": [{"value": "ab" * 32, "until": 1_900_000_000}]}


def run(hub, *words, given="", code=0):
    done = subprocess.run([PROGRAM, *words, "--api", hub.api], input=given.encode(), capture_output=True, timeout=60)
    said = (done.stdout + done.stderr).decode()
    assert done.returncode == code, (words, done.returncode, said)
    return said


def put(hub, path, body, status=(200, 201)):
    got, answer = hub.send("PUT", f"/v1/{path}", body)
    assert got in status, (path, got, answer)
    return answer


def has(hub, path, wanted):
    shown = hub.read(f"/v1/{path}")
    assert {key: shown.get(key) for key in wanted} == wanted, shown


def keys(hub):
    return [device["key"] for device in hub.read("/v1/devices")["devices"]]


def lines(*devices):
    return "".join(json.dumps({"product": "lock", **device}) + "\n" for device in devices)


def test_a_device_keeps_what_an_edit_leaves_out():
    with Hub(PROGRAM) as hub:
        put(hub, "products/lock", {"auth": ["x509", "hmac"]})
        put(hub, "devices/lock/d", RESTRICTED)
        for edit in (lambda: put(hub, "devices/lock/d", {"tags": {"site": "south"}}),
                     lambda: put(hub, "devices/lock/d", {"limits": {"publish_rate_max": 5}}),
                     lambda: put(hub, "devices/lock/d", {"certificates": ["ab" * 32]}),
                     lambda: put(hub, "devices/lock/d", {"enabled": None}, [400]),
                     lambda: run(hub, "device", "import", "-", "--replace", given="product,name,enabled\nlock,d,\n"),
                     lambda: run(hub, "device", "import", "-", "--replace", "--generate", given=lines({"name": "d"})),
                     lambda: run(hub, "device", "add", "lock/d", code=1),
                     lambda: run(hub, "device", "rotate", "lock/d")):
            edit()
            has(hub, "devices/lock/d", RESTRICTED)
        put(hub, "devices/lock/d", {"limits": {"publish_rate_max": None}, "subject": "", "permissions": []})
        has(hub, "devices/lock/d", {**RESTRICTED, "limits": {**LIMITS, "publish_rate_max": 0}, "subject": None,
                                    "permissions": None})
        put(hub, "devices/lock/d", {"enabled": True, "limits": None, "client_id": None, "certificates": None})
        has(hub, "devices/lock/d", {**dict.fromkeys(RESTRICTED), "enabled": True})


def test_a_repeated_secret_or_password_keeps_its_expiry():
    with Hub(PROGRAM) as hub:
        put(hub, "products/lock", {"auth": ["password", "hmac"]})
        hashed = run_hash("a horse")
        put(hub, "devices/lock/d", {"secrets": [{"value": SECRET, "until": 1}],
                                    "passwords": [{"value": hashed, "until": 1}]})
        said = run(hub, "device", "import", "-", "--replace",
                   given=f"product,name,secret,password\nlock,d,{SECRET},a horse\n")
        assert "0 changed, 1 left alone" in said, said
        said = run(hub, "device", "import", "-", "--replace",
                   given=lines({"name": "d", "secrets": [{"value": SECRET, "until": 0}]}))
        assert "1 changed" in said, said


def run_hash(password):
    return subprocess.run([PROGRAM, "device", "hash-password"], input=password + "\n", check=True, capture_output=True,
                          text=True, timeout=60).stdout.strip()


def test_a_product_keeps_what_an_edit_leaves_out():
    plain = {"name": "lock", "auth": ["jwt"], "shadows": True, "dialect": "aws"}
    limits = {**LIMITS, "connections_max": 3, "sessions_max": 2}
    restricted = {"enabled": False, "permissions": DENY, "permissions_claim": "acl", "devices_set_desired": False,
                  "limits": limits}
    with Hub(PROGRAM) as hub:
        put(hub, "products/lock", {**plain, **restricted, "any_client_id": True})
        for command in ("add", "put"):
            said = run(hub, "product", command, "-", given=json.dumps({**plain, "limits": {"sessions_max": 2}}))
            has(hub, "products/lock", {**restricted, "any_client_id": None})
            assert "It is disabled" in said and "permissions, " in said and "limits.connections_max" in said, said
        put(hub, "products/lock", {**plain, **dict.fromkeys(restricted), "enabled": True})
        has(hub, "products/lock", {**dict.fromkeys(restricted), "enabled": True})
        assert run(hub, "product", "add", "-", given=json.dumps(plain)) == "product lock is stored\n"
        revisions = []
        for secret in ({"value": SECRET, "until": 1}, SECRET):
            put(hub, "products/lock", {**plain, "registration": {"enabled": True, "secrets": [secret]}})
            revisions.append(hub.read("/v1/audit/search?limit=1")["records"][0])
        assert "nothing" in json.dumps(revisions[1]), revisions


def test_an_import_says_what_it_did():
    with Hub(PROGRAM) as hub:
        put(hub, "products/lock", {"auth": ["hmac"]})
        table = "product,name,tags.site\nlock,a,x\nlock,b,x\n"
        assert "2 created, 0 changed, 0 left alone" in run(hub, "device", "import", "-", given=table)
        assert "0 created, 0 changed, 2 left alone" in run(hub, "device", "import", "-", given=table)
        table = table.replace("b,x", "b,y") + "lock,c,x\n"
        summary = json.loads(run(hub, "device", "import", "-", "--replace", "--json", given=table))
        assert [summary[key] for key in ("done", "created", "changed", "unchanged")] == [3, 1, 1, 1], summary


def test_damaged_and_repeated_rows_are_refused():
    with Hub(PROGRAM) as hub:
        put(hub, "products/lock", {"auth": ["password"]})
        for row, words in (("3.50001E+14;;", "rounded"), ("3,5E+14;;", "rounded"), ("b;4E+14;", "'client_id'"),
                           ("b;;1.23457E+15", "'password'"), ("b;;#NAME?", "error of a spreadsheet"),
                           ("b\u00a0;;", "invisible"), ('"=""007""";;', "formula"), ("M\ufffdller;;", "encoding"),
                           ("a;;", "'lock/a' is in line 2"), ("b;unit-7;", "'unit-7' is in line 2")):
            table = f"\ufeffproduct;name;client_id;password\r\nlock;a;unit-7;\r\nlock;{row}\r\n"
            said = run(hub, "device", "import", "-", given=table, code=2)
            assert "line 3" in said and words in said and "1.23457" not in said, said
        assert keys(hub) == []
        run(hub, "device", "import", "-", given="product,name,client_id\nlock,35E14,E+14\nlock,0012,#7\n")
        repeating = lines({"name": "a", "client_id": "x"}, {"name": "a"}, {"name": "b", "client_id": "x"})
        said = run(hub, "device", "import", "-", "--replace", "--batch", "1", given=repeating, code=1)
        assert "line 2: the name" in said and "line 3: the client id" in said and "1 devices are there" in said, said
        for mode in ("create", "replace"):
            answer = hub.post(f"/v1/devices/import?mode={mode}", repeating.encode())[1]
            assert [failure["line"] for failure in answer["failures"]] == [2, 3], answer


def test_a_client_id_has_one_device():
    with Hub(PROGRAM, config={"cluster": {"sets": 4}}) as hub:
        for product in ("lock", "gate"):
            put(hub, f"products/{product}", {"auth": ["hmac"]})
        put(hub, "devices/lock/a", {"client_id": "x" * 256})
        put(hub, "devices/lock/a", {"client_id": "x"})
        hub.stop()
        hub.start()
        assert "lock/a has it" in put(hub, "devices/gate/b", {"client_id": "x"}, [409])["error"]
        assert "lock/a has it" in run(hub, "device", "add", "lock/b", "--client-id", "x", "--generate", code=1)
        assert "product's name" in put(hub, "devices/gate/b", {"client_id": "lock/a"}, [409])["error"]
        put(hub, "devices/gate/b", {"client_id": "x" * 256})
        put(hub, "devices/gate/b?revision=0", {"client_id": "y"}, [409])
        put(hub, "devices/gate/c", {"client_id": "y"})
        run(hub, "device", "delete", "lock/a")
        put(hub, "devices/gate/b", {"client_id": "x"})
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            statuses = list(pool.map(lambda n: hub.send("PUT", f"/v1/devices/lock/r{n}", {"client_id": "z"})[0],
                                     range(8)))
        assert sorted(statuses) == [200] + [409] * 7, statuses
        assert keys(hub) == ["gate/b", "gate/c", f"lock/r{statuses.index(200)}"]
        assert hub.read("/v1/devices?after=~z")["devices"] == []
        assert sum(value for name, value in hub.metrics().items() if name.split("{")[0] == "causeway_devices") == 3


if __name__ == "__main__":
    run_tests([function for name, function in list(globals().items()) if name.startswith("test_")])
