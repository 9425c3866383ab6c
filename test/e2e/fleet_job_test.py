"""A fleet takes a staged firmware job while nodes are killed, and the job's report must be what the devices did.

  fleet_job_test.py PROGRAM [DEVICES]

A third of the devices is away, and half of those return during the last stage. Devices hold their answers back until
the test lets them go, and a stage cannot end before half of its devices have answered. So the test decides when the
next stage may begin, whatever the speed of the machine. For the same reason, the commands that expire are those of a
second job, which has only devices that are away.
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
STATES = ("queued", "pending", "succeeded", "failed", "expired", "timed_out", "cancelled")


class Device:
    """It connects to any node until it gets in, and sends its last message again until that is acknowledged."""

    def __init__(self, fleet, number, stage):
        self.fleet, self.stage = fleet, stage  # None: it is not one of the job's
        self.key = f"meter/d{number:06}"
        self.is_away, self.stays_away = number % 3 == 2, number % 6 == 5
        self.is_persistent = number % 5 != 0
        self.outcome, self.result = ("failed", {"sector": number}) if number % 25 == 7 else ("succeeded", {"now": 2})
        self.may_answer = self.is_away or stage == len(STAGES) - 1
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
        tags = {"model": "b" if self.stage is None else "a", "place": "depot" if self.stays_away else "field"}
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
        writer.write(connect_packet(self.key, self.key, self.record()["password"], clean=not self.is_persistent,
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
                assert first & 6 == 2, "a message has not come at QoS 1"
                at = 2 + struct.unpack(">H", body[:2])[0]
                writer.write(packet(PUBACK << 4, body[at:at + 2]))
                self.take(body[2:at].decode(), json.loads(body[at + 3 + body[at + 2]:]))

    def take(self, topic, message):
        if topic.endswith("/get/accepted"):
            self.waiting_commands = message["commands"]
        elif topic.endswith("/request"):
            assert self.stage is not None and not self.stays_away, f"it has got {message}"
            assert self.stage <= self.fleet.stage, f"it has got its command before stage {self.stage + 1}"
            assert topic == f"{self.key}/$commands/{message['id']}/request", topic
            assert (message["name"], message["payload"]) == ("firmware", FIRMWARE), message
            assert self.request in (None, message), f"it has got {self.request} and {message}"
            if not self.request:
                self.request = message
                self.answer() if self.may_answer else self.send(f"{message['id']}/running", {"percent": 50})

    def answer(self):
        self.may_answer = True
        if self.request:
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


class Fleet:
    def __init__(self, cluster, count):
        self.cluster, self.began = cluster, time.monotonic()
        self.shares = [-(-count * percent // 100) for percent in STAGES]
        self.devices = [Device(self, number, sum(number >= share for share in self.shares)) for number in range(count)]
        self.others = [Device(self, number, None) for number in range(count, count + 30)]
        self.stage = 0  # the last one that may have begun
        self.problems = []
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
    # Those with a session find their command in its inbox, and the others as a retained message.
    leaving = [device for device in fleet.devices if device.is_away and device.is_persistent]
    await fleet.connect(leaving)
    for device in leaving:
        device.leave()
    await fleet.connect([device for device in everybody if device.stage is None or not device.is_away])


async def pass_stage(fleet, stage):
    """Its leader dies while the job sends. Another node dies while the stage lacks one answer to end."""
    share = fleet.shares[stage]
    await fleet.job("update", lambda counts: counts["all"] - counts["queued"] > [0, *fleet.shares][stage])
    await fleet.kill(leader_of="update")
    present = [device for device in fleet.devices[:share] if not device.is_away]
    await fleet.until_all(f"have their command in stage {stage + 1}", present, lambda device: device.request)
    too_few = (share - 1) // 2
    for device in present[:too_few]:
        if not device.may_answer:
            device.answer()
    await fleet.job("update", lambda counts: counts["succeeded"] + counts["failed"] >= too_few)
    await fleet.kill()
    job = await fleet.job("update", lambda counts: counts["all"] - counts["queued"] >= share)
    assert (job["stage"], job["devices"]["pending"], job["devices"]["queued"]) == (
        stage + 1, share - too_few, len(fleet.devices) - share), job
    fleet.stage += 1
    for device in present[too_few:]:
        device.answer()


async def update(fleet):
    count = len(fleet.devices)
    await set_up(fleet)
    job = await fleet.ask("PUT", "/v1/jobs/update", {
        "product": "meter", "tags": {"model": "a"}, "firmware": FIRMWARE, "stages": STAGES, "stage_wait_s": 0,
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
    for device in absent + fleet.others:
        device.send("get", {})
    await fleet.until_all("have no command waiting", absent + fleet.others, lambda one: one.waiting_commands == [])
    await fleet.compare_report("update", "cancelled", [device.line_of_report() for device in fleet.devices])
    assert all(fleet.kills.values()), fleet.kills


def main():
    count = int(sys.argv[2]) if sys.argv[2:] else 10_000
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    assert count >= 300 and files_max > count + 1000, f"it needs 300 devices or more, and may open {files_max} files"
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    cluster = LocalCluster.fresh(sys.argv[1], sets=SETS)
    for node in cluster.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["listeners"][0].update(anonymous=False, auth=["password"])
        (node.folder / "config.json").write_text(json.dumps(config))
    with cluster:
        asyncio.run(update(Fleet(cluster, count)))


if __name__ == "__main__":
    main()
