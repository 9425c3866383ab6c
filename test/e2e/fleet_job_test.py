"""A fleet takes a staged firmware job while nodes are killed, and the job's report must be what the devices did.

  fleet_job_test.py PROGRAM update|bricks [DEVICES]

A third of the devices is away. In `update`, half of those return during the last stage. Devices hold their answers
back until the test lets them go, so the test decides when the next stage may begin, whatever the speed of the machine.
For the same reason, the commands that expire are those of a second job, which has only devices that are away.

In `bricks` the devices choose their client ids, some are on dead links, and the firmware kills every second one.
"""
import asyncio
import collections
import itertools
import json
import random
import resource
import struct
import sys
import time

from fleet import set_of
from hub import wait_until
from local_cluster import LocalCluster
from raw_client import CONNACK, DISCONNECT, PUBACK, PUBLISH, SUBACK, SUBSCRIBE, connect_packet, packet, text
from rig.process import output_of

SETS = 4
STAGES = [10, 40, 100]
PATIENCE_S = 180
FIRMWARE = {"url": "https://firmware.example.com/meter-2.bin", "sha256": "5e" * 32, "signature": "c2lnbmVk",
            "version": "2.0"}
STATES = ("queued", "pending", "silent", "succeeded", "failed", "expired", "timed_out", "cancelled")


class Device:
    """It connects to any node until it gets in, and sends its last message again until that is acknowledged."""

    def __init__(self, fleet, number, takes_part=True):
        self.fleet, self.takes_part = fleet, takes_part
        self.key = self.client_id = f"meter/d{number:06}"
        self.is_away, self.stays_away = number % 3 == 2, number % 6 == 5
        self.is_persistent = number % 5 != 0
        self.outcome, self.result = ("failed", {"sector": number}) if number % 25 == 7 else ("succeeded", {"now": 2})
        self.request = self.waiting_commands = self.acknowledged = None
        self.unacknowledged, self.packet_id = None, 1
        self.writer = self.task = None  # It has a writer while it is subscribed.
        self.is_subscribed = False
        self.last_ending = None

    def __repr__(self):
        return (f"{self.key} (online: {bool(self.writer)}, persistent: {self.is_persistent}, has its command: "
                f"{bool(self.request)}, unacknowledged: {self.unacknowledged}, last ending: {self.last_ending})")

    def record(self):
        product, name = self.key.split("/")
        tags = {"model": "a" if self.takes_part else "b", "place": "depot" if self.stays_away else "field"}
        return {"product": product, "name": name, "password": f"password-of-{name}", "tags": tags}

    def come(self):
        self.task = asyncio.create_task(self.live())

    def leave(self):
        self.writer.write(packet(DISCONNECT << 4, b""))
        self.task.cancel()

    async def live(self):
        for tries in itertools.count():
            try:
                reader, writer = await asyncio.open_connection(*random.choice(self.fleet.cluster.addresses()))
                try:
                    await self.talk(reader, writer)
                finally:
                    self.writer = None
                    writer.close()
            except (OSError, EOFError) as ending:
                self.last_ending = repr(ending)
            except Exception as problem:
                self.fleet.problems.append(f"{self.key}: {problem!r}")
            await asyncio.sleep(random.uniform(0.1, min(2, 0.5 * (1 + tries))))

    async def talk(self, reader, writer):
        writer.write(connect_packet(self.client_id, self.key, self.record()["password"], clean=not self.is_persistent,
                                    keep_alive_s=0, expiry_s=86_400 if self.is_persistent else 0))
        while True:
            first, size = await reader.readexactly(2)
            if size >= 128:
                size += 128 * ((await reader.readexactly(1))[0] - 1)
            kind, body = first >> 4, await reader.readexactly(size)
            reason = {CONNACK: body[1:2], SUBACK: body[-1:], PUBACK: body[2:3], DISCONNECT: b"\x80"}.get(kind, b"")
            if reason >= b"\x80":
                raise OSError(f"packet {kind}: {body.hex()}")
            if kind == CONNACK and not self.is_subscribed:
                writer.write(packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text(f"{self.key}/$commands/#") + b"\1"))
            elif kind in (CONNACK, SUBACK):
                assert kind == SUBACK or body[0] & 1, "its session is lost"
                self.writer, self.is_subscribed = writer, self.is_persistent
                self.send_again()
            elif kind == PUBACK and self.unacknowledged and body[:2] == struct.pack(">H", self.packet_id):
                self.acknowledged, self.unacknowledged = self.unacknowledged, None
            elif kind == PUBLISH:
                end = at = 2 + struct.unpack(">H", body[:2])[0]
                assert first & 6 == 2 or body[:end].endswith(b"/get/accepted"), "a message has not come at QoS 1"
                if first & 6:
                    at += 2
                    self.acknowledge(writer, body[end:at])
                self.take(body[2:end].decode(), json.loads(body[at + 1 + body[at]:]))

    def acknowledge(self, writer, packet_id):
        writer.write(packet(PUBACK << 4, packet_id))

    def take(self, topic, message):
        if topic.endswith("/get/accepted"):
            self.waiting_commands = message["commands"]
        elif topic.endswith("/request"):
            assert self.takes_part and not self.stays_away and not self.fleet.has_stopped, f"it has got {message}"
            assert topic == f"{self.key}/$commands/{message['id']}/request", topic
            assert (message["name"], message["payload"]) == ("firmware", FIRMWARE), message
            assert self.request in (None, message), f"it has got {self.request} and {message}"
            if not self.request:
                self.request = message
                self.fleet.reached.append(self)
                assert len(self.fleet.reached) <= self.fleet.shares[self.fleet.stage], "its stage was full"
                self.begin()

    def begin(self):
        if self.fleet.stage == len(STAGES) - 1:
            self.answer()
        else:
            self.send(f"{self.request['id']}/running", {"percent": 50})

    def answer(self):
        self.send(f"{self.request['id']}/{self.outcome}", self.result)

    def has_answered(self):
        return bool(self.acknowledged) and self.acknowledged[0].endswith(self.outcome)

    def send(self, rest, message):
        self.unacknowledged = rest, message
        self.packet_id += 1
        self.send_again()

    def send_again(self):
        if self.writer and self.unacknowledged:
            rest, message = self.unacknowledged
            self.writer.write(packet(PUBLISH << 4 | 2, text(f"{self.key}/$commands/{rest}") +
                                     struct.pack(">HB", self.packet_id, 0) + json.dumps(message).encode()))

    def line_of_report(self):
        if not self.has_answered():
            return {"device": self.key, "state": "cancelled"}
        result = {"result": self.result} if self.outcome == "failed" else {}
        return {"device": self.key, "state": self.outcome, **result}


class Brick(Device):
    """Every second one that gets the firmware is never heard again. On a dead link, nothing is acknowledged."""

    def __init__(self, fleet, number, takes_part=True):
        super().__init__(fleet, number, takes_part)
        self.client_id, self.outcome = f"own-{number}", "succeeded"
        self.has_dead_link = number % 20 == 1

    def acknowledge(self, writer, packet_id):
        if not self.has_dead_link:
            super().acknowledge(writer, packet_id)

    def begin(self):
        if not self.has_dead_link:
            self.send(f"{self.request['id']}/running", {"percent": 50})
            if len(self.fleet.reached) % 2:
                self.answer()


class Fleet:
    def __init__(self, cluster, count, kind):
        self.cluster, self.began = cluster, time.monotonic()
        self.shares = [-(-count * percent // 100) for percent in STAGES]
        self.devices = [kind(self, number) for number in range(count)]
        self.others = [kind(self, number, takes_part=False) for number in range(count, count + 30)]
        self.stage = 0  # the last one that may have begun
        self.reached, self.has_stopped, self.problems = [], False, []
        self.kills = collections.Counter({node.number: 0 for node in cluster.nodes})
        self.next_node = itertools.cycle(cluster.nodes)

    def say(self, what):
        print(f"{time.monotonic() - self.began:6.1f} s  {what}", flush=True)

    async def until_all(self, what, devices, holds):
        end = time.monotonic() + PATIENCE_S
        while (left := [device for device in devices if not holds(device)]) or self.problems:
            assert not self.problems, (len(self.problems), self.problems[:5])
            assert time.monotonic() < end, f"{what}: not {len(left)} of {len(devices)}, such as {left[:5]}"
            await asyncio.sleep(0.2)
        self.say(f"{len(devices)} devices {what}")

    async def ask(self, method, path, body=None, until=lambda answer: True):
        """Of each node in turn, until one can answer and `until` holds. Every request here may be repeated."""
        end = time.monotonic() + PATIENCE_S
        for node in self.next_node:
            status, answer = await (asyncio.to_thread(node.get, path) if method == "GET" else
                                    asyncio.to_thread(node.send, method, path, body or {}))
            assert not self.problems, (len(self.problems), self.problems[:5])
            assert status in (0, 200, 201, 503, 504), (method, path, status, answer)
            if status in (200, 201) and until(answer):
                return answer
            assert time.monotonic() < end, (method, path, status, answer)
            await asyncio.sleep(0.1)

    async def job(self, name, until):
        def holds(job):
            counts = job["devices"]
            assert job["state"] != "stopped" and sum(counts[state] for state in STATES) == counts["all"], job
            return until(counts)
        return await self.ask("GET", f"/v1/jobs/{name}", until=holds)

    async def kill(self, leader_of=None):
        """The leader of a job's set, or else the node that was killed least. It is away until the others serve."""
        cluster = self.cluster
        node = (await asyncio.to_thread(cluster.leader_of, set_of(f"{leader_of}/", SETS)) if leader_of else
                cluster.node(min(self.kills, key=self.kills.get)))
        await asyncio.to_thread(node.kill)
        self.kills[node.number] += 1
        self.say(f"node {node.number} is killed; {sum(bool(one.request) for one in self.devices)} have their command")
        await asyncio.sleep(1)
        await asyncio.to_thread(cluster.wait_serving, [one.number for one in cluster.nodes if one != node], PATIENCE_S)
        assert [one for one in cluster.nodes if not one.pid] == [node], "a node has ended by itself"
        await asyncio.to_thread(cluster.heal, PATIENCE_S)

    async def connect(self, devices):
        for first in range(0, len(devices), 200):
            for device in devices[first:first + 200]:
                device.come()
            await asyncio.sleep(0.1)
        await self.until_all("are online", devices, lambda device: device.writer)

    async def compare_report(self, name, state, lines):
        job = await self.job(name, lambda counts: counts["queued"] + counts["pending"] == 0)
        counts = collections.Counter(line["state"] for line in lines)
        assert job["devices"] == {"all": len(lines), **{one: counts[one] for one in STATES}}, (job, counts)
        await self.ask("GET", f"/v1/jobs/{name}", until=lambda job: job["state"] == state)
        for query, wanted in (("", lines), ("&state=failed", [line for line in lines if line["state"] == "failed"])):
            found, page = [], {"next": ""}
            while "next" in page:
                after = page["next"] and f"&after={page['next']}"
                page = await self.ask("GET", f"/v1/jobs/{name}/devices?max={min(1000, len(lines) // 7)}{query}{after}")
                found += page["devices"]
            wrong = [pair for pair in itertools.zip_longest(found, wanted) if pair[0] != pair[1]]
            assert not wrong, f"{len(wrong)} lines of {name}{query} are not what devices did: {wrong[:5]}"
        self.say(f"the report of {name} is exact: {dict(counts)}")


async def set_up(fleet):
    everybody = fleet.devices + fleet.others
    await fleet.ask("PUT", "/v1/products/meter", {"auth": ["password"], "commands": True})
    for node in fleet.cluster.nodes:
        wait_until("the product is known", lambda: node.get("/v1/products/meter")[0] == 200, PATIENCE_S)
    file = fleet.cluster.folder / "devices.jsonl"
    file.write_text("".join(json.dumps(device.record()) + "\n" for device in everybody))
    output_of(fleet.cluster.program, "device", "import", file, "--cost", "none", "--api", fleet.cluster.nodes[0].api)
    # Those with a session do not subscribe again when they return.
    leaving = [device for device in fleet.devices if device.is_away and device.is_persistent]
    await fleet.connect(leaving)
    for device in leaving:
        device.leave()
    await fleet.connect([device for device in everybody if not device.takes_part or not device.is_away])


async def pass_stage(fleet, stage):
    """Its leader dies while the job sends. Another node dies while the stage lacks one answer to end."""
    before, share = [0, *fleet.shares][stage:stage + 2]
    await fleet.job("update", lambda counts: counts["all"] - counts["queued"] > before)
    await fleet.kill(leader_of="update")
    await fleet.until_all(f"is full in stage {stage + 1}", [fleet], lambda _: len(fleet.reached) == share)
    for device in fleet.reached[before:-1]:
        device.answer()
    await fleet.job("update", lambda counts: counts["succeeded"] + counts["failed"] == share - 1)
    await fleet.kill()
    job = await fleet.job("update", lambda counts: True)
    assert (job["stage"], job["devices"]["pending"], job["devices"]["queued"]) == (
        stage + 1, 1, len(fleet.devices) - share), job
    fleet.stage += 1
    fleet.reached[-1].answer()


async def bricks(fleet):
    await set_up(fleet)
    await fleet.ask("PUT", "/v1/jobs/update", {"product": "meter", "tags": {"model": "a"}, "firmware": FIRMWARE,
                                               "stages": STAGES, "stage_wait_s": 10})
    await fleet.kill(leader_of="update")
    await fleet.kill()
    job = await fleet.ask("GET", "/v1/jobs/update", until=lambda job: job["state"] == "stopped")
    fleet.say(f"the job has stopped: {job['reason']}; {job['devices']}")
    assert job["stage"] == 1 and job["devices"]["silent"], job

    # An answer behind a request shows that the device has read all that was written before the stop.
    online = [device for device in fleet.devices if device.task and not device.task.done()]
    await ask_for_commands(fleet, online)
    fleet.has_stopped = True
    await fleet.kill(leader_of="update")
    for device in online:
        device.task.cancel()
        device.has_dead_link = False
    await asyncio.sleep(0.5)
    await fleet.connect(fleet.devices)
    await ask_for_commands(fleet, fleet.devices)
    fleet.say(f"the firmware has reached {len(fleet.reached)} of {len(fleet.devices)} devices")
    assert 0 < len(fleet.reached) <= fleet.shares[0]


async def ask_for_commands(fleet, devices):
    """None may wait. The answer comes at QoS 0, so a device that has missed it asks again."""
    def is_answered(device):
        if device.waiting_commands is None and not device.unacknowledged and time.monotonic() > asked[device] + 5:
            asked[device] = time.monotonic()
            device.send("get", {})
        return device.waiting_commands == []
    asked = collections.defaultdict(float)
    for device in devices:
        device.waiting_commands = None
    await fleet.until_all("have no command waiting", devices, is_answered)


async def update(fleet):
    count = len(fleet.devices)
    await set_up(fleet)
    job = await fleet.ask("PUT", "/v1/jobs/update", {
        "product": "meter", "tags": {"model": "a"}, "firmware": FIRMWARE, "stages": STAGES, "stage_wait_s": 3600,
        "rate": count // 20, "failures_percent_max": 30, "answers_min": count // 20})
    assert job["devices"]["all"] == count, job
    for stage in range(len(STAGES) - 1):
        await pass_stage(fleet, stage)
    await fleet.job("update", lambda counts: counts["all"] - counts["queued"] > fleet.shares[-2])
    await fleet.kill(leader_of="update")
    await asyncio.gather(fleet.connect([one for one in fleet.devices if one.is_away and not one.stays_away]),
                         fleet.kill())
    reached = [device for device in fleet.devices if not device.stays_away]
    await fleet.until_all("have answered", reached, Device.has_answered)
    assert {device.request["id"] for device in reached} == {job["command_id"]}

    absent = [device for device in fleet.devices if device.stays_away]
    await fleet.job("update", lambda counts: (counts["queued"], counts["pending"]) == (0, len(absent)))
    await fleet.ask("DELETE", f"/v1/devices/{absent[0].key}/commands/{job['command_id']}")
    await fleet.job("update", lambda counts: counts["cancelled"] == 1)
    await fleet.ask("POST", "/v1/jobs/update/cancel")
    await fleet.kill(leader_of="update")
    await fleet.ask("PUT", "/v1/jobs/again", {
        "product": "meter", "tags": {"model": "a", "place": "depot"}, "firmware": FIRMWARE, "stages": [100],
        "rate": len(absent) // 2, "expiry_s": 2})
    await fleet.kill()
    await fleet.compare_report("again", "finished", [{"device": device.key, "state": "expired"} for device in absent])
    await fleet.job("update", lambda counts: counts["pending"] == 0)

    # What has ended is offered to nobody.
    await fleet.connect(absent)
    await ask_for_commands(fleet, absent + fleet.others)
    await fleet.compare_report("update", "cancelled", [device.line_of_report() for device in fleet.devices])
    assert all(fleet.kills.values()), fleet.kills


def main():
    count = int(sys.argv[3]) if sys.argv[3:] else 10_000
    scenario, kind = {"update": (update, Device), "bricks": (bricks, Brick)}[sys.argv[2]]
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert count >= 300 and files_max > count + 1000, f"it needs 300 devices or more, and may open {files_max} files"
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    cluster = LocalCluster.fresh(sys.argv[1], sets=SETS)
    for node in cluster.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["listeners"][0].update(anonymous=False, auth=["password"], product="meter")
        (node.folder / "config.json").write_text(json.dumps(config))
    with cluster:
        asyncio.run(scenario(Fleet(cluster, count, kind)))


if __name__ == "__main__":
    main()
