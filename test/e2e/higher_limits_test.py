"""The tags of a device and the files of a version of rules at their limits.

Usage: higher_limits_test.py PROGRAM [TEST...]
"""
import json
import subprocess
import sys

import auth_clients
from auth_test import SECRET, open_hub, put_device, put_product
from client import Client
from hub import Hub, wait_until
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]


def tags(count):
    return {f"{n:02}".ljust(64, "k"): str(n).ljust(256, "v") for n in range(count)}


def files(count, size=0):
    return [{"name": f"{n:04}.json", "text": json.dumps({
        "id": f"r{n}", "sql": f"SELECT {n} AS n FROM 'in/{n}'", "actions": [{"republish": {"topic": "out"}}]
    }).ljust(size)} for n in range(count)]


def imported(hub, product, name, count):
    line = json.dumps({"product": product, "name": name, "tags": tags(count)})
    return hub.send("POST", "/v1/devices/import", line.encode())[1]


def test_fifty_tags():
    with open_hub(PROGRAM) as hub:
        put_product(hub, commands=True)
        put_device(hub, "d1", tags=tags(50))
        status, answer = hub.send("PUT", "/v1/devices/thermo/d2", {"tags": tags(51)})
        assert status == 400 and "at most 50" in answer["error"], answer
        assert [imported(hub, "thermo", "d2", count)["done"] for count in (51, 49)] == [0, 1]
        rule = {"id": "r", "sql": "SELECT device.tags AS tags FROM 'thermo/d1/up'",
                "actions": [{"republish": {"topic": "thermo/d1/down"}}]}
        assert hub.send("PUT", "/v1/rules", {"files": [{"name": "r.json", "text": json.dumps(rule)}]})[0] == 200
        device = Client("thermo/d1")
        device.mqtt.username_pw_set(*auth_clients.signed("thermo/d1", SECRET))
        assert device.connect(hub).subscribe("thermo/d1/down") == [1]
        wait_until("the rule", lambda: device.publish("thermo/d1/up", "") or device.messages)
        assert json.loads(device.payloads()[0]) == {"tags": tags(50)}
        status, answer = hub.send("PUT", "/v1/jobs/j", {"product": "thermo", "command": "c", "tags": tags(50)})
        assert status == 201, answer
        chosen = wait_until("the job's devices", lambda: hub.read("/v1/jobs/j/devices")["devices"])
        assert [one["device"] for one in chosen] == ["thermo/d1"], chosen


def test_a_thousand_rule_files():
    def apply():
        return subprocess.run([PROGRAM, "rules", "apply", folder, "--api", hub.api], capture_output=True, text=True)

    with Hub(PROGRAM) as hub:
        folder = hub.folder / "many"
        folder.mkdir()
        for file in files(1001, 1000):
            (folder / file["name"]).write_text(file["text"])
        assert (done := apply()).returncode != 0 and "at most 1000 files" in done.stderr, done
        (folder / "1000.json").unlink()
        assert (done := apply()).returncode == 0, done
        assert hub.send("PUT", "/v1/rules", {"files": files(1000, 1040)})[0] == 413
        message = {"topic": "in/999", "payload": {}}
        assert hub.post("/v1/rules/test", {"files": files(1000), "message": message})[0] == 200
        hub.kill()
        hub.start()
        client = Client("c").connect(hub)
        client.subscribe("out")
        client.publish("in/999", "")
        client.expect('{"n":999}')


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
