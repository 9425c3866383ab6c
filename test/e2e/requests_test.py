"""What reaches a device of its commands and jobs, on a hub with four sets, whatever its client id and its link.

Usage: requests_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import concurrent.futures
import contextlib
import itertools
import json
import socket
import struct
import sys
import time

import backups
from fleet import set_of
from hub import Hub, wait_until
from raw_client import CONNACK, DISCONNECT, PUBACK, PUBLISH, SUBACK, SUBSCRIBE, connect_packet, cut_packet, packet, span
from raw_client import text
from runner import chosen_tests, run_tests
from stream_api import done

PROGRAM = sys.argv[1]
SETS, PASSWORD = 4, "correct-horse-16"
EVERYTHING = [{"effect": "allow", "action": "both", "topics": ["#"]}]
NUMBERS = itertools.count()


def add(hub, *names):
    lines = [json.dumps({"product": "lock", "name": name, "password": PASSWORD}) for name in names]
    (hub.folder / "devices.jsonl").write_text("\n".join(lines))
    backups.run("device", "import", hub.folder / "devices.jsonl", "--cost", "none", "--api", hub.api)


@contextlib.contextmanager
def fleet(*names, **limits):
    hub = Hub(PROGRAM, config={"cluster": {"sets": SETS}, "limits": limits})
    hub.config["listeners"] = [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"], "product": "lock"}]
    with hub:
        wait_until("the product", lambda: hub.send("PUT", "/v1/products/lock", {
            "auth": ["password"], "commands": True, "shadows": True, "permissions": EVERYTHING})[0] < 300)
        add(hub, *names)
        yield hub


def ids_of(name):
    """Its key, and a client id of its own choice whose session is in another set."""
    own = (f"{name}-{n}" for n in itertools.count())
    return f"lock/{name}", next(one for one in own if set_of(one, SETS) != set_of(f"lock/{name}", SETS))


class Device:
    """It reads only when it is told to, so between those times its link is as good as dead."""

    def __init__(self, hub, name, client_id=None, subscribes="$commands/+/request", clean=False, window=None):
        self.hub, self.key, self.buffer = hub, f"lock/{name}", b""
        self.socket = socket.create_connection(hub.address, 60)
        self.socket.sendall(connect_packet(client_id or self.key, name, PASSWORD, clean=clean, keep_alive_s=0,
                                           properties=struct.pack(">BH", 0x21, window) if window else b"",
                                           expiry_s=0 if clean else 3600))
        self.early = []
        answer = self.until(CONNACK)
        assert answer[1] == 0, answer
        self.has_session = bool(answer[0])
        if subscribes:
            for one in f"{self.key}/{subscribes}", f"{self.key}/down":
                self.socket.sendall(packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text(one) + b"\1"))
                assert self.until(SUBACK)[-1] == 1

    def until(self, kind):
        while True:
            while not (cut := cut_packet(self.buffer)):
                received = self.socket.recv(65536)
                assert received, "the hub has closed the connection"
                self.buffer += received
            first, body, self.buffer = cut
            if first >> 4 == kind:
                return body
            assert first >> 4 == PUBLISH, (first, body)
            self.early.append(body)

    def next(self, acknowledges=True):
        """The topic behind its key, and the payload."""
        body = self.early.pop(0) if self.early else self.until(PUBLISH)
        at = 2 + struct.unpack(">H", body[:2])[0]
        self.last_id = body[at:at + 2]
        if acknowledges:
            self.acknowledge()
        return body[2:at].decode().removeprefix(self.key + "/"), body[span(body, at + 2)[1]:]

    def acknowledge(self):
        self.socket.sendall(packet(PUBACK << 4, self.last_id))

    def request(self):
        topic, payload = self.next()
        request = json.loads(payload)
        assert topic == f"$commands/{request['id']}/request", (topic, payload)
        return request

    def waiting(self):
        """The names of the requests that come before one that is made now."""
        last = call(self.hub, self.key, "last")
        names = list(itertools.takewhile("last".__ne__, (self.request()["name"] for _ in itertools.count())))
        self.say(last, "succeeded")
        return names

    def say(self, command, word):
        self.socket.sendall(packet(PUBLISH << 4 | 2, text(f"{self.key}/$commands/{command}/{word}") + b"\0\7\0"))
        self.until(PUBACK)

    def leave(self):
        self.socket.sendall(packet(DISCONNECT << 4))
        while self.socket.recv(65536):
            pass


def call(hub, key, name, command=None):
    command = command or f"c{next(NUMBERS)}"
    return done(hub.post(f"/v1/devices/{key}/commands", {"name": name, "id": command}), 202)["id"]


def send_down(hub, key, payload="x"):
    done(hub.post("/v1/publish", {"topic": f"{key}/down", "payload": payload, "qos": 1}))


def start(hub, name, **plan):
    done(hub.send("PUT", f"/v1/jobs/{name}", {"product": "lock", "command": "flash", **plan}))


def await_job(hub, name, state, **counts):
    """`counts` are all that are not 0."""
    def shown():
        job = hub.read(f"/v1/jobs/{name}")
        return job["state"], {key: count for key, count in job["devices"].items() if count and key != "all"}
    try:
        wait_until("the job", lambda: shown() == (state, counts), 30)
    except AssertionError:
        raise AssertionError(f"the job is {shown()}, and not {state, counts}")


def alarms(hub):
    return {one["id"]: one["cause"] for one in hub.read("/v1/alarms")["alarms"]}


def test_what_is_stopped_does_not_arrive():
    def cancel_command(hub, key):
        command = call(hub, key, "flash")
        return lambda: done(hub.send("DELETE", f"/v1/devices/{key}/commands/{command}", b""))

    def stop_job(verb):
        def begin(hub, key):
            name = f"j{next(NUMBERS)}"
            start(hub, name)
            wait_until("the command", lambda: hub.read(f"/v1/devices/{key}/commands?state=pending")["commands"])

            def stop():
                assert done(hub.post(f"/v1/jobs/{name}/{verb}", {}))["state"] in ("stopped", "cancelled")
            return stop
        return begin

    for begin, client_id in itertools.product((cancel_command, stop_job("cancel"), stop_job("pause")), ids_of("d")):
        with fleet("d") as hub:
            Device(hub, "d", client_id).leave()
            begin(hub, "lock/d")()
            dead = Device(hub, "d", client_id, subscribes=None)
            assert dead.waiting() == [], "it was away"
        with fleet("d") as hub:
            dead = Device(hub, "d", client_id)
            stop = begin(hub, "lock/d")
            dead.next(acknowledges=False)
            stop()
            device = Device(hub, "d", client_id, subscribes=None, window=1)
            assert device.waiting() == [], "its link was dead"
        with fleet("d") as hub:
            device = Device(hub, "d", client_id, window=1)
            send_down(hub, "lock/d")
            device.next(acknowledges=False)
            begin(hub, "lock/d")()
            device.acknowledge()
            assert device.waiting() == [], "its window was full"


def test_requests_stay_out_of_inboxes_and_come_when_the_device_is_back():
    with fleet("d", inbox_messages_max=5) as hub:
        for client_id in ids_of("d"):
            Device(hub, "d", client_id).leave()
            command = call(hub, "lock/d", "open")
            for n in range(5):
                send_down(hub, "lock/d", str(n))
            device = Device(hub, "d", client_id, subscribes=None, window=1)
            # Messages that are still on their way to the session's set come after the request.
            got = [device.next() for _ in range(6)]
            assert [payload for topic, payload in got if topic == "down"] == [b"0", b"1", b"2", b"3", b"4"], got
            assert [topic for topic, _ in got if topic != "down"] == [f"$commands/{command}/request"], got
            assert client_id != "lock/d" or got[-1][0] != "down", got
            assert device.waiting() == []
            device.say(command, "running")
            device = Device(hub, "d", client_id, subscribes=None)
            assert device.waiting() == [], "it has begun, and has not asked again"
            device = Device(hub, "d", client_id)
            assert device.waiting() == ["open"]
            device.say(command, "succeeded")
            Device(hub, "d", client_id, subscribes=None, clean=True).leave()
        assert "messages_lost" not in alarms(hub)


def test_commands_arrive_in_the_order_of_their_making():
    with fleet("d") as hub:
        for client_id, resumes in itertools.product(ids_of("d"), (False, True)):
            Device(hub, "d", client_id, clean=not resumes).leave()
            prefix = next(NUMBERS)
            made = [call(hub, "lock/d", f"n{n}", f"{prefix}-{99 - n}") for n in range(63)]
            device = Device(hub, "d", client_id, None if resumes else "$commands/+/request", clean=not resumes)
            assert device.waiting() == [f"n{n}" for n in range(63)]
            device.leave()
            asking = Device(hub, "d", "asking", "$commands/get/accepted", clean=True)
            asking.socket.sendall(packet(PUBLISH << 4, text("lock/d/$commands/get") + b"\0"))
            assert [one["id"] for one in json.loads(asking.until(PUBLISH).split(b"\0", 2)[2])["commands"]] == made
            for command in made:
                asking.say(command, "succeeded")


def test_the_order_holds_over_a_dead_link():
    with fleet("d") as hub:
        for client_id in ids_of("d"):
            made = [call(hub, "lock/d", name, f"{id_}{next(NUMBERS)}") for name, id_ in (("open", "z"), ("close", "a"))]
            dead = Device(hub, "d", client_id)
            for _ in made:
                dead.next(acknowledges=False)
            device = Device(hub, "d", client_id, subscribes=None)
            assert device.waiting() == ["open", "close"]
            for command in made:
                device.say(command, "succeeded")


def test_an_inbox_that_overflows_loses_no_request():
    with fleet("d", inbox_messages_max=10) as hub:
        for client_id in ids_of("d"):
            device = Device(hub, "d", client_id, window=1)
            for n in range(40):
                send_down(hub, "lock/d")
                if n == 8:
                    command = call(hub, "lock/d", "open")
            while (topic := device.next()[0]) == "down":
                pass
            assert topic == f"$commands/{command}/request"
            device.say(command, "succeeded")
            Device(hub, "d", client_id, subscribes=None, clean=True).leave()


def test_other_subscriptions_get_what_they_name():
    with fleet("d", "app") as hub:
        app = Device(hub, "app", subscribes=None)
        app.socket.sendall(packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text("lock/+/$commands/+/request") + b"\1"))
        app.until(SUBACK)
        app.leave()
        call(hub, "lock/d", "first", "a")
        call(hub, "lock/d", "second", "b")
        assert Device(hub, "d", subscribes="$commands/b/request").request()["name"] == "second"
        start(hub, "j", stages=[50, 100], tags={})
        wait_until("it is announced", lambda: hub.read("/v1/devices/lock/d/commands?state=queued")["commands"])
        call(hub, "lock/d", "third", "c")
        app = Device(hub, "app", subscribes=None)
        app.key = "lock/d"
        seen = itertools.takewhile("third".__ne__, (json.loads(app.next()[1])["name"] for _ in itertools.count()))
        assert [name for name in seen if name != "flash"] == ["first", "second"]


def test_silence_stops_a_job_and_a_late_outcome_counts():
    names = [f"d{n}" for n in range(8)]
    for last_word in ("running", None):
        with fleet(*names) as hub:
            good, bricked = (Device(hub, name, ids_of(name)[1]) for name in names[:2])
            start(hub, "j", stages=[25, 100], stage_wait_s=2)
            command = good.request()["id"]
            bricked.request()
            others = [Device(hub, name) for name in names[2:]]
            good.say(command, "succeeded")
            for _ in range(6 if last_word else 0):
                bricked.say(command, last_word)
                time.sleep(0.5)
            await_job(hub, "j", "stopped", queued=6, succeeded=1, silent=1)
            assert hub.read("/v1/jobs/j/devices?state=silent")["devices"] == [{"device": "lock/d1", "state": "silent"}]
            assert "1 of 2 devices have failed or are silent" in wait_until(
                "the alarm", lambda: alarms(hub).get("job_stopped/j"), 30)
            assert all(device.waiting() == [] for device in others)
            bricked.say(command, "succeeded")
            await_job(hub, "j", "stopped", queued=6, succeeded=2)
            done(hub.post("/v1/jobs/j/resume", {}))
            for device in others:
                device.say(device.request()["id"], "succeeded")
            await_job(hub, "j", "finished", succeeded=8)


def test_a_stage_admits_devices_as_they_appear():
    names = [f"d{n}" for n in range(10)]
    with fleet(*names) as hub:
        Device(hub, "d8", ids_of("d8")[1]).leave()
        start(hub, "j", stages=[20, 40, 100])
        wait_until("it is announced", lambda: hub.read("/v1/devices/lock/d9/commands?state=queued")["commands"])
        wait_until("it says why it waits", lambda: "room for 2 more" in hub.read("/v1/jobs/j").get("reason", ""))
        first = [Device(hub, "d9", clean=True), Device(hub, "d8", ids_of("d8")[1], subscribes=None)]
        requests = [device.request() for device in first]
        second = [Device(hub, "d7"), Device(hub, "d6")]
        assert [device.waiting() for device in second] == [[], []]
        await_job(hub, "j", "running", queued=8, pending=2)
        for device in first:
            device.say(requests[0]["id"], "succeeded")
        for device in second:
            device.say(device.request()["id"], "succeeded")
        await_job(hub, "j", "running", pending=6, succeeded=4)
        done(hub.post("/v1/jobs/j/cancel", {}))

        start(hub, "nobody-comes", stages=[50, 100], expiry_s=2)
        for device in first + second:
            device.say(device.request()["id"], "succeeded")
        await_job(hub, "nobody-comes", "finished", succeeded=4, expired=6)


def test_a_device_without_room_is_asked_later():
    with fleet("d") as hub:
        made = [call(hub, "lock/d", "other") for _ in range(64)]
        start(hub, "j")
        wait_until("it says why it waits", lambda: "64 commands wait" in hub.read("/v1/jobs/j").get("reason", ""))
        await_job(hub, "j", "running", queued=1)
        for command in made:
            done(hub.send("DELETE", f"/v1/devices/lock/d/commands/{command}", b""))
        device = Device(hub, "d")
        device.say(device.request()["id"], "succeeded")
        await_job(hub, "j", "finished", succeeded=1)


def test_jobs_that_have_ended_leave_room():
    def run(name):
        start(hub, name)
        done(hub.post(f"/v1/jobs/{name}/cancel", {}))
    names = list(itertools.islice((f"j{n}" for n in itertools.count() if set_of(f"j{n}/", SETS) == 1), 1_026))
    with fleet("d") as hub, concurrent.futures.ThreadPoolExecutor(16) as pool:
        run(names[0])
        list(pool.map(run, names[1:1_024]))
        assert len(hub.read("/v1/jobs")["jobs"]) == 1_024
        run(names[1_024])
        assert {job["name"] for job in hub.read("/v1/jobs")["jobs"]} == set(names[1:1_025])


def test_a_device_that_is_added_again_begins_anew():
    with fleet("d") as hub:
        for client_id in ids_of("d"):
            Device(hub, "d", client_id).leave()
            send_down(hub, "lock/d", "kept")
            done(hub.send("PUT", "/v1/devices/lock/d", {"tags": {"changed": client_id[:4]}}))
            device = Device(hub, "d", client_id, subscribes=None)
            assert device.has_session and device.next()[1] == b"kept"
            device.leave()
            send_down(hub, "lock/d", "for the former owner")
            start(hub, paused := f"j{next(NUMBERS)}")
            await_job(hub, paused, "running", pending=1)
            done(hub.post(f"/v1/jobs/{paused}/pause", {}))
            done(hub.send("DELETE", "/v1/devices/lock/d", b""))
            add(hub, "d")
            add(hub, "d")  # An import may be repeated.
            done(hub.post(f"/v1/jobs/{paused}/resume", {}))
            device = Device(hub, "d", client_id)
            assert not device.has_session and device.waiting() == []
            device.leave()


def test_the_audit_log_has_what_apps_change():
    with fleet("d") as hub:
        token = done(hub.post("/v1/tokens", {"role": "app", "call_devices": ["*"], "write_shadows": ["*"]}))
        operator, hub.token = hub.token, lambda: token["token"]
        command = done(hub.post("/v1/devices/lock/d/commands", {"name": "unlock", "payload": "1234-secret"}), 202)["id"]
        done(hub.send("DELETE", f"/v1/devices/lock/d/commands/{command}", b""))
        done(hub.send("PATCH", "/v1/devices/lock/d/shadow", {"state": {"desired": {"open": True}}}))
        hub.token = operator
        records = hub.read(f"/v1/audit/search?who={token['id']}")["records"]
        assert [one["action"].split()[0] for one in records] == ["PATCH", "DELETE", "POST"], records
        assert records[2]["details"] == {"command": "unlock", "id": command} and "secret" not in str(records)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
