"""Shadows, commands and jobs of one hub, with paho, the HTTP API and the command line.

Usage: shadows_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import concurrent.futures
import contextlib
import json
import subprocess
import sys
import time

import auth_clients as auth
from auth_test import SECRET, open_hub, put_device, put_product
from client import V3, V5, Client
from hub import wait_until
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
D1 = "/v1/devices/thermo/d1"
EVERYTHING = [{"effect": "allow", "action": action, "topics": ["#"]} for action in ("publish", "subscribe")]


@contextlib.contextmanager
def fleet(*rules, devices=("d1", "d2"), limits=(), **product):
    hub = open_hub(PROGRAM)
    hub.config.setdefault("limits", {}).update(limits)
    hub.rules.mkdir()
    for rule in rules:
        (hub.rules / f"{rule['id']}.json").write_text(json.dumps(rule))
    hub.config["rules_dir"] = str(hub.rules)
    with hub:
        put_product(hub, **{"shadows": True, "commands": True, **product})
        for name in devices:
            put_device(hub, name)
        yield hub


class Device(Client):
    def __init__(self, hub, name="d1", *filters, expect=0, **more):
        self.key = f"thermo/{name}"
        super().__init__(self.key, V5, **more)
        self.mqtt.username_pw_set(*auth.signed(self.key, SECRET))
        self.connect(hub, expect=expect)
        for one in filters:
            assert self.subscribe(f"{self.key}/{one}") == [1]

    def say(self, topic, payload=None, qos=1):
        self.publish(f"{self.key}/{topic}", payload if isinstance(payload, bytes) else json.dumps(payload or {}), qos)

    def heard(self):
        wait_until("a message", lambda: self.messages)
        message = self.messages.pop(0)
        return message.topic.removeprefix(self.key + "/"), json.loads(message.payload)

    def ask(self, verb, payload=None, qos=1):
        self.say(f"$shadow/{verb}", payload, qos)
        topic, answer = self.heard()
        assert topic == f"$shadow/{verb}/{'rejected' if 'code' in answer else 'accepted'}", (topic, answer)
        return answer


def asking(hub):
    return Device(hub, "d1", "$shadow/+/accepted", "$shadow/+/rejected")


def reported(**values):
    return {"state": {"reported": values}}


def desire(hub, query="", **values):
    return hub.send("PATCH", f"{D1}/shadow{query}", {"state": {"desired": values}})


def causeway(hub, *words):
    done = subprocess.run([PROGRAM, *words, "--api", hub.api], capture_output=True, text=True, timeout=90)
    return done.returncode, done.stdout + done.stderr


def test_a_device_follows_what_is_desired():
    with fleet() as hub:
        device = Device(hub, "d1", "$shadow/+/accepted", "$shadow/+/rejected", "$shadow/update/delta")
        assert device.ask("get")["code"] == 404
        for qos in (0, 1, 2):
            answer = device.ask("update", reported(target=18, fan={"on": True}) | {"clientToken": "t"}, qos)
            assert (answer["version"], answer["clientToken"]) == (qos + 1, "t")
        assert causeway(hub, "shadow", "update", "thermo/d1", "--desired", '{"target": 21.0}') == (0, "version 4\n")
        assert device.heard()[0] == "$shadow/update/accepted"
        topic, delta = device.heard()
        assert (topic, delta["state"], delta["version"]) == ("$shadow/update/delta", {"target": 21}, 4)
        assert [line.split() for line in causeway(hub, "shadow", "show", "thermo/d1")[1].splitlines()[2:]] == [
            ["fan.on", "-", "true"], ["target", "21", "18", "differs"]]
        assert device.ask("update", reported(target=0) | {"version": 3})["code"] == 409
        device.ask("update", reported(target=21, fan=None) | {"version": 4})
        assert hub.read(f"{D1}/shadow")["state"] == {"desired": {"target": 21}, "reported": {"target": 21}}
        status, error = hub.send("DELETE", f"{D1}/shadow?version=4", b"")
        assert (status, error["code"], error["version"]) == (409, "conflict", 5)
        assert device.ask("delete")["version"] == 6
        hub.kill()
        hub.start()
        assert desire(hub, on=True)[1]["version"] == 7
        assert hub.metrics()["causeway_shadows"] == 1
        assert hub.send("DELETE", D1, b"")[0] == 200
        assert desire(hub, on=True)[0] == 404 and hub.metrics()["causeway_shadows"] == 0


def test_a_command_has_one_outcome():
    with fleet() as hub, concurrent.futures.ThreadPoolExecutor(1) as pool:
        calling = pool.submit(causeway, hub, "device", "call", "thermo/d1", "reboot", '{"in_s": 5}', "--id", "c1")
        wait_until("it waits for the device", lambda: hub.get(f"{D1}/commands/c1")[0] == 200)
        device = Device(hub, "d1", "$commands/+/request", "$commands/+/rejected")
        topic, request = device.heard()
        assert (topic, request["name"], request["payload"]) == ("$commands/c1/request", "reboot", {"in_s": 5})
        device.say("$commands/c1/running")
        assert hub.read(f"{D1}/commands/c1")["state"] == "running"
        for _ in range(2):
            device.say("$commands/c1/succeeded", b"back")
        assert calling.result() == (0, 'c1 succeeded "back"\n')
        device.say("$commands/c1/failed")
        assert device.heard()[1]["code"] == 409
        again = {"name": "reboot", "payload": {"in_s": 5}, "id": "c1"}
        assert hub.post(f"{D1}/commands", again)[1]["result"] == "back"
        assert hub.post(f"{D1}/commands", again | {"name": "other"})[0] == 409
        device.disconnect()
        status, command = hub.post(f"{D1}/commands", {"name": "late", "expiry_s": 1, "wait_s": 30})
        assert (status, command["state"]) == (200, "expired")
        code, said = causeway(hub, "device", "call", "thermo/d1", "never", "--wait", "0")
        assert code == 0 and causeway(hub, "device", "cancel", "thermo/d1", said.strip())[0] == 0
        assert hub.post(f"{D1}/commands", {"name": "last", "id": "z"})[0] == 202
        device = Device(hub, "d1", "$commands/+/request", "$commands/+/rejected")
        device.say(f"$commands/{command['id']}/succeeded")
        assert [device.heard()[0] for _ in range(2)] == ["$commands/z/request", f"$commands/{command['id']}/rejected"]
        assert sorted(one["state"] for one in hub.read(f"{D1}/commands")["commands"]) == [
            "cancelled", "expired", "pending", "succeeded"]


def test_nobody_speaks_for_another():
    with fleet(permissions=EVERYTHING) as hub:
        device, other = Device(hub, "d1", "$shadow/#", "$commands/+/request"), Device(hub, "d2")
        hub.post(f"{D1}/commands", {"name": "open", "id": "c"})
        assert device.heard()[0] == "$commands/c/request"
        for speaker in (other, device):
            for topic in ("$shadow/update/accepted", "$shadow/update/delta", "$commands/x/request"):
                speaker.publish(f"thermo/d1/{topic}", "{}", retain=True)
        other.publish("thermo/d1/$commands/c/succeeded", "{}")
        other.publish("thermo/d1/$shadow/update", json.dumps(reported(a=1)))
        Device(hub, "d2", expect=0x87, will=("thermo/d1/$shadow/update/accepted", "{}"))
        assert hub.post("/v1/publish", {"topic": "thermo/d1/$shadow/update/delta", "payload": "{}"})[0] == 403
        device.say("$shadow/update", {"state": {"desired": {"a": 1}}})
        topic, answer = device.heard()
        assert (topic, answer["code"]) == ("$shadow/update/rejected", 403)
        assert (hub.get(f"{D1}/shadow")[0], hub.read(f"{D1}/commands/c")["state"]) == (404, "pending")

        def status(token, method, path, body=b""):
            hub.token = lambda: token
            return hub.send(method, path, body)[0]
        reader, writer, caller = (hub.post("/v1/tokens", {"role": "app", right: ["thermo/d1"]})[1]["token"]
                                  for right in ("read_shadows", "write_shadows", "call_devices"))
        assert [[status(token, "PATCH", f"{D1}/shadow", reported(a=1)), status(token, "GET", f"{D1}/shadow"),
                 status(token, "GET", f"{D1}/commands"), status(token, "GET", "/v1/devices/thermo/d2/shadow")]
                for token in (writer, reader, caller)] == [[200, 200, 403, 403], [403, 200, 403, 403],
                                                           [403, 403, 200, 403]]


def test_a_full_shadow_of_small_values_passes_every_door():
    state = {f"{n:04x}": 1 for n in range(7280)}
    assert 65536 - 9 < len(json.dumps({"desired": state}, separators=(",", ":"))) <= 65536
    with fleet({"id": "r", "sql": "SELECT VALUE payload FROM 'thermo/d1/up'",
                "actions": [{"shadow": {"device": "thermo/d2", "part": "desired"}}]}) as hub:
        device = Device(hub, "d1", "$shadow/update/documents")
        for version in 1, 2:
            assert desire(hub, **state)[0] == 200
            current = device.heard()[1]["current"]
            assert (current["version"], current["state"]) == (version, {"desired": state})
        device.say("up", state)
        written = wait_until("the rule", lambda: hub.get("/v1/devices/thermo/d2/shadow")[1].get("state"))
        assert written["desired"] == state
        request = b'{"state": {"desired": null}}'
        assert [hub.send("PATCH", f"{D1}/shadow", request.ljust(size))[0] for size in (262145, 262144)] == [413, 200]


def nested(levels):
    return {"k": nested(levels - 1)} if levels else 1


def test_limits_at_their_size():
    with fleet() as hub:
        device = asking(hub)
        room = 65536 - len('{"reported":{"a":""}}')
        assert device.ask("update", reported(a="x" * (room + 1)))["code"] == 413
        assert device.ask("update", reported(a="x" * room))["version"] == 1
        assert desire(hub, b=1)[0] == 413
        assert len(hub.read(f"{D1}/shadow")["state"]["reported"]["a"]) == room
        assert device.ask("update", {"state": {"reported": nested(8) | {"a": None}}})["version"] == 2
        for bad in ({"state": {"reported": nested(9)}}, {"state": {"reported": [1]}}, b"\xff", b"[" * 100_000, {}):
            assert device.ask("update", bad)["code"] in (400, 413), bad
        assert device.ask("update", reported(k=[1, {"a": None}]))["version"] == 3
        assert device.ask("get")["state"] == {"reported": {"k": [1, {"a": None}]}}
        assert [desire(hub, f"?name=n{n}", a=1)[0] for n in range(17)] == [200] * 16 + [403]
        assert len(hub.read(f"{D1}/shadows")["shadows"]) == 17
        assert [hub.post(f"{D1}/commands", {"name": "c"})[0] for _ in range(65)] == [202] * 64 + [429]
        assert hub.post("/v1/devices/thermo/d2/commands", {"name": "c", "payload": "x" * 16383})[0] == 400
        assert hub.send("PATCH", f"{D1}/shadow", reported(a=1) | {"verison": 1})[0] == 400
        put_product(hub, "plain")
        assert hub.get("/v1/devices/plain/d1/shadow")[0] == 409


def test_a_full_set_refuses_only_what_grows():
    with fleet(limits={"records_bytes_max": 40_000}) as hub:
        assert [desire(hub, f"?name=n{n}", a="x" * 15_000)[0] for n in range(3)] == [200, 200, 507]
        assert hub.post(f"{D1}/commands", {"name": "c", "payload": "x" * 15_000})[0] == 507
        assert (desire(hub, "?name=n0", a=None)[0], desire(hub, "?name=n2", a="x" * 15_000)[0]) == (200, 200)
    with fleet(devices=["d1"]) as hub, concurrent.futures.ThreadPoolExecutor(16) as pool:
        plan, room = {"product": "thermo", "command": "c"}, 256 * len(hub.read("/healthz")["sets"])
        statuses = list(pool.map(lambda n: hub.send("PUT", f"/v1/jobs/j{n}", plan)[0], range(room + 1)))
        assert set(statuses) == {201, 507} and len(hub.read("/v1/jobs")["jobs"]) == statuses.count(201) >= 256


def test_a_paused_job_is_kept_from_devices_that_return():
    def waiting(device):
        device.say("$commands/get")
        return [one["name"] for one in device.heard()[1]["commands"]]
    with fleet() as hub:
        assert hub.send("PUT", "/v1/jobs/j", {"product": "thermo", "command": "update"})[0] == 201
        device = Device(hub, "d2", "$commands/get/accepted")
        wait_until("it is sent", lambda: waiting(device) == ["update"])
        assert hub.read("/v1/retained?filter=thermo/%23")["retained"] == []
        assert causeway(hub, "topic", "retained", "thermo/#", "--clear", "--yes")[0] == 0
        assert waiting(device) == ["update"]
        for verb, names in (("pause", []), ("resume", ["update"]), ("cancel", [])):
            assert causeway(hub, "job", verb, "j")[0] == 0
            wait_until(verb, lambda names=names: waiting(device) == names)
        wait_until("both are counted", lambda: hub.read("/v1/jobs/j")["devices"]["cancelled"] == 2)


def test_a_job_that_is_started_twice_at_once_is_one_job():
    with fleet() as hub, concurrent.futures.ThreadPoolExecutor(8) as pool:
        for path in (f"/v1/jobs/j{number}" for number in range(20)):
            def start(try_number, path=path):
                time.sleep(try_number / 1000)  # Each try meets another step of the first.
                return hub.send("PUT", path, {"product": "thermo", "command": "update"})
            answers = list(pool.map(start, range(8)))
            assert sorted(status for status, _ in answers) == [200] * 7 + [201], answers
            assert {(job["state"], job["devices"]["all"]) for _, job in answers} == {("running", 2)}, answers
            assert hub.post(f"{path}/cancel", {})[0] == 200


def test_a_job_takes_each_value_of_a_tag_and_does_not_start_again():
    with fleet(devices=[]) as hub:
        for name, site in enumerate(("south", "east", "north")):
            put_device(hub, f"d{name}", tags={"site": site})
        start = ("job", "start", "j", "--product", "thermo", "--command", "c", "--tag", "site=south", "--tag",
                 "site=east")
        assert causeway(hub, *start, "--dry-run") == (0, "the job would take 2 devices\n")
        assert hub.read("/v1/jobs")["jobs"] == [] and causeway(hub, *start)[0] == 0
        assert [one["device"] for one in hub.read("/v1/jobs/j/devices")["devices"]] == ["thermo/d0", "thermo/d1"]
        assert causeway(hub, "job", "cancel", "j")[0] == 0
        code, said = causeway(hub, *start)
        assert code == 2 and "was cancelled" in said, said
        for name in "ab":
            hub.post("/v1/devices/thermo/d2/commands", {"id": name, "name": "c"})
        hub.send("DELETE", "/v1/devices/thermo/d2/commands/b", b"")
        page = hub.read("/v1/devices/thermo/d2/commands?state=pending&max=1")
        assert len(page["commands"]) == 1 and "next" not in page, page


def test_a_client_without_an_id_is_banned_as_its_device():
    def without_id():
        client = Client("", V5)
        client.mqtt.username_pw_set("thermo/d1", "a password")
        return client.connect(hub, expect=None)
    with fleet(devices=[], auth=["password"]) as hub:
        hub.send("PUT", "/v1/devices/thermo/d1", {"password": "a password"})
        client = without_id()
        assert causeway(hub, "device", "kick", "thermo/d1")[0] == 0
        wait_until("it is closed", lambda: client.disconnected is not None)
        client.drop()
        client = without_id()
        assigned, = hub.read("/v1/devices/thermo/d1?presence=true")["client_ids"]
        assert "banned the device thermo/d1" in causeway(hub, "client", "ban", assigned)[1]
        wait_until("it is closed", lambda: client.disconnected is not None)
        client.drop()
        again = without_id()
        again.drop()
        assert again.connack[0] == 0x8A


def test_who_waits_for_an_outcome_hears_of_a_stop():
    with fleet() as hub, concurrent.futures.ThreadPoolExecutor(1) as pool:
        calling = pool.submit(hub.post, f"{D1}/commands", {"name": "c", "id": "c", "wait_s": 30})
        wait_until("it exists", lambda: hub.get(f"{D1}/commands/c")[0] == 200)
        assert hub.stop()[0] == 0 and calling.result()[0] == 202
        hub.start()


def test_a_device_that_does_not_wait_is_answered_in_order():
    with fleet() as hub:
        device = asking(hub)
        for n in range(2000):
            update = b"no" if n % 10 == 9 else json.dumps(reported(n=n))
            device.mqtt.publish("thermo/d1/$shadow/update", update, 0)
        answers = [device.heard()[1] for _ in range(2000)]
        assert [one.get("state") for one in answers] == [
            None if n % 10 == 9 else {"reported": {"n": n}} for n in range(2000)]
        assert hub.read(f"{D1}/shadow")["version"] == 1800


def test_rules_hear_of_changes_and_make_them():
    rules = [{"id": "keep", "sql": "SELECT payload.t AS t FROM 'thermo/+/up/t'",
              "actions": [{"shadow": {"device": "${$.product}/${$.device}", "part": "reported"}}]},
             {"id": "changed", "sql": "SELECT payload.previous.version AS old, payload.current.state.reported.t AS t "
                                      "FROM '$events/shadow/updated'", "actions": [{"queue": {"name": "seen"}}]},
             {"id": "ended", "sql": "SELECT payload.state AS state FROM '$events/command/ended'",
              "actions": [{"queue": {"name": "seen"}}]}]
    with fleet(*rules) as hub:
        device, seen = Device(hub), []
        device.say("up/t", {"t": 20})
        device.say("up/t", {"t": 21})
        hub.post(f"{D1}/commands", {"name": "c", "id": "c"})
        device.say("$commands/c/failed")
        wait_until("three events", lambda: seen.extend(hub.drain_queue("seen")) or len(seen) >= 3)
        assert [{key: value for key, value in json.loads(one).items() if value is not None} for one in seen] == [
            {"t": 20}, {"old": 1, "t": 21}, {"state": "failed"}]


def test_a_job_stops_by_itself_and_goes_on_when_told():
    with fleet(devices=["other"]) as hub:
        for n in range(10):
            put_device(hub, f"d{n}", tags={"site": "a" if n else "b", "old": "1"})
        assert causeway(hub, "device", "tag", "thermo/d0", "site=a", "old=") == (0, '{"site":"a"}\n')
        devices = [Device(hub, f"d{n}", "$commands/+/request") for n in range(10)]
        firmware = {"url": "https://files.example/2.bin", "sha256": "ab" * 32, "signature": "c2ln"}
        start = ["job", "start", "fw", "--product", "thermo", "--tag", "site=a", "--stages", "20,100", "--firmware"]
        assert "sha256" in causeway(hub, *start, json.dumps(firmware | {"sha256": "ab"}))[1]
        code, said = causeway(hub, *start, json.dumps(firmware), "--tag", "typo=1")
        assert code == 2 and "no enabled device" in said, said
        wait_until("its name is free", lambda: causeway(hub, *start, json.dumps(firmware))[0] == 0)
        assert causeway(hub, *start, json.dumps(firmware))[0] == 0

        def answer(device, outcome):
            request = device.heard()[1]
            assert (request["name"], request["payload"], request["job"]) == ("firmware", firmware, "fw")
            device.say(f"$commands/{request['id']}/{outcome}", b"flash")
        wait_until("the first stage", lambda: sum(bool(device.messages) for device in devices) == 2)
        devices.sort(key=lambda device: not device.messages)
        answer(devices[0], "succeeded")
        answer(devices[1], "failed")
        code, said = causeway(hub, "job", "show", "fw", "--follow")
        assert code == 1 and "1 of 2 devices have failed" in said, said
        assert hub.read("/v1/jobs/fw")["devices"]["queued"] == 8 and hub.send("DELETE", "/v1/jobs/fw", b"")[0] == 409
        assert causeway(hub, "job", "resume", "fw")[0] == 0
        for device in devices[2:]:
            answer(device, "succeeded")
        assert causeway(hub, "job", "show", "fw", "--follow")[0] == 0
        assert causeway(hub, "job", "devices", "fw", "--state", "failed")[1].split()[3:] == [
            devices[1].key, "failed", '"flash"']
        assert causeway(hub, "job", "list")[1].splitlines()[1].split() == [
            "fw", "finished", "thermo", "firmware", "10", "9", "1", "0"]
        reader = ["--json", "--token", hub.post("/v1/tokens", {"role": "read-only"})[1]["token"]]
        seen = causeway(hub, "job", "show", "fw", *reader)[1] + causeway(hub, "job", "devices", "fw", *reader)[1]
        assert "finished" in seen and "thermo/d1" in seen and "flash" not in seen and "https" not in seen, seen
        assert causeway(hub, "job", "delete", "fw")[0] == 0 and hub.read("/v1/jobs")["jobs"] == []


def test_a_search_feeds_a_job_in_which_all_fail():
    with fleet() as hub:
        def tag(lines):
            done = subprocess.run([PROGRAM, "device", "tag", "-", "old=1", "--api", hub.api], input=lines, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120)
            return done.returncode, done.stdout

        put_device(hub, "d1", tags={"site": "a"})
        assert causeway(hub, "shadow", "update", "thermo/d1", "--reported", '{"fw": "2.0"}')[0] == 0
        found = causeway(hub, "device", "list", "thermo", "--reported", "fw<2.1", "--last-seen", "--json")[1]
        assert tag(found) == (0, "1 device tagged, 0 refused\n")
        assert hub.read(D1)["tags"] == {"site": "a", "old": "1"}
        assert causeway(hub, "device", "tag", "thermo/d1", "site=b")[0] == 0
        code, said = tag(found)  # That line is now stale.
        assert code == 1 and "thermo/d1: " in said and hub.read(D1)["tags"]["site"] == "b", said
        code, said = tag('{"product": "thermo", "name": "d2"}\n')
        assert code == 2 and "line 1 is not from" in said, said
        assert causeway(hub, "device", "commands", "-")[0] == 2

        device = Device(hub, "d1", "$commands/+/request")
        assert causeway(hub, "job", "start", "j", "--product", "thermo", "--tag", "old=1", "--command", "c")[0] == 0
        command = device.heard()[1]["id"]
        device.say(f"$commands/{command}/running", {"percent": 40})
        assert '{"percent":40}' in causeway(hub, "device", "commands", "thermo/d1")[1]
        device.say(f"$commands/{command}/failed")
        code, said = causeway(hub, "job", "show", "j", "--follow")
        assert code == 1 and "finished" in said and "no device has succeeded" in said, said
        assert causeway(hub, "job", "show", "j")[0] == 0

        many = "".join(json.dumps({"product": "thermo", "name": f"m{n}"}) + "\n" for n in range(501))
        assert hub.send("POST", "/v1/devices/import", many.encode())[1]["done"] == 501
        assert tag(causeway(hub, "device", "list", "--all", "--json")[1]) == (0, "503 devices tagged, 0 refused\n")


def test_the_exchanges_of_tencents_documentation():
    product = "ABCDE12345"
    with fleet(devices=()) as hub:
        put_product(hub, product, shadows=True, commands=True, dialect="tencent")
        put_device(hub, "d1", product)
        device, key = Client(f"{product}d1", V3), f"{product}/d1"
        device.mqtt.username_pw_set(*auth.signed(f"{product}d1", SECRET))
        device.connect(hub)
        for topic in (f"$shadow/operation/result/{key}", f"$rrpc/rxd/{key}/+"):
            assert device.subscribe(topic, 0) == [0]

        def heard():
            wait_until("a message", lambda: device.messages)
            return device.messages.pop(0)

        def operate(**request):
            device.publish(f"$shadow/operation/{key}", json.dumps(request | {"clientToken": "t-1"}), 0)
            message = heard()
            result = json.loads(message.payload)
            assert (message.topic, result["type"], result["clientToken"]) == (
                f"$shadow/operation/result/{key}", request["type"], "t-1")
            return result["result"], result["payload"]["state"], result["payload"]["version"]
        assert operate(type="get") == (0, {}, 0)
        assert operate(type="update", state={"reported": {"t": 27}}, version=0) == (0, {"reported": {"t": 27}}, 1)
        assert operate(type="update", state={"reported": {"t": 0}}, version=7) == (5005, {"reported": {"t": 27}}, 1)
        hub.send("PATCH", f"/v1/devices/{key}/shadow", {"state": {"desired": {"t": 25}}})
        delta = json.loads(heard().payload)
        assert (delta["type"], delta["payload"]["state"], delta["payload"]["version"]) == ("delta", {"t": 25}, 2)
        assert abs(delta["timestamp"] / 1000 - time.time()) < 3600
        assert operate(type="update", state={"reported": {"t": 25}, "desired": None}, version=2)[0] == 0
        command = hub.post(f"/v1/devices/{key}/commands", {"name": "ping", "payload": "hello"})[1]
        call = heard()
        assert (call.topic, call.payload) == (f"$rrpc/rxd/{key}/{command['id']}", b"hello")
        device.publish(call.topic.replace("rxd", "txd"), "ok", 0)
        assert hub.read(f"/v1/devices/{key}/commands/{command['id']}?wait_s=30")["result"] == "ok"


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
