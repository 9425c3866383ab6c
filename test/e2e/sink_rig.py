"""What the tests of PostgreSQL, MySQL, Kafka, the bridge, InfluxDB and S3 share."""
import collections
import contextlib
import http.server
import json
import os
import pathlib
import re
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest.mock

from hub import Hub, wait_until
from local_cluster import ROOT, LocalCluster
from raw_client import PUBLISH, RawPublisher, packet, text
from wire import Wire

DEVICES = 8
KILLS = 6  # of the server and of a node in turns


def manual_example(page, **settings):
    """The objects of the first example on that page of docs/rules. A setting of None is removed."""
    markdown = (ROOT / "docs/rules" / page).read_text()
    objects = json.loads(re.search(r"```json\n(.*?)```", markdown, re.S)[1])
    sink = next(one for one in objects if "sink" in one)
    sink.update(settings)
    for key in [key for key, value in settings.items() if value is None]:
        del sink[key]
    return objects


def await_sink(hub, name, condition, seconds=120):
    """What /v1/sinks says of it, once `condition` holds for that and every set has answered."""
    said = {}

    def holds():
        status, answer = hub.get(f"/v1/sinks/{name}")
        said.update(answer)
        return status == 200 and not answer["missing_sets"] and condition(answer) and answer
    try:
        return wait_until(f"the sink {name}", holds, seconds, 0.1)
    except AssertionError as error:
        raise AssertionError(f"{error}: {said}") from None


def dead_letters(hub, queue):
    """The messages in that queue, with their `reason`. They are leased for a second, and stay there."""
    status, answer = hub.post(f"/v1/queues/{queue}/receive", {"max": 256, "visibility_timeout_s": 1})
    assert status in (200, 404), (status, answer)
    return answer.get("messages", [])


def sink_test(program, rules, environment=None, *flags):
    """The exit code and the output of `causeway sink test` for these rules. It writes unless the flags forbid it."""
    flags += () if "--no-write" in flags else ("--write",)
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder) / "rules.json"
        file.write_text(json.dumps(rules))
        done = subprocess.run([program, "sink", "test", file, *flags], env=os.environ | (environment or {}), text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120)
    return done.returncode, done.stdout


class Device(RawPublisher):
    """Publishes its numbers up to `allowed` at QoS 2, so that the hub takes each once whatever is killed."""

    def __init__(self, name):
        super().__init__(name, 5, 2, window=30)
        self.allowed = 0

    def work(self):
        burst = b""
        while len(self.in_flight) < self.window and len(self.sent) < self.allowed:
            self.next_id = self.next_id % 65535 + 1
            payload = json.dumps({"device": self.name, "n": len(self.sent)})
            self.in_flight[self.next_id] = [payload, "publish"]
            self.sent.append(payload)
            burst += self._publish(self.next_id, payload, False)
        self.socket.sendall(burst)

    def busy(self):
        return len(self.sent) < self.allowed or self.in_flight

    def _publish(self, packet_id, payload, again):
        head = text(f"plant/{self.name}/up") + struct.pack(">H", packet_id) + b"\0"
        return packet(PUBLISH << 4 | 2 << 1 | (8 if again else 0), head + payload.encode())


@contextlib.contextmanager
def _nodes(program, rules, environment, count):
    """The nodes of a hub with four sets, each with a function that kills it and starts it again."""
    if count == 1:
        with Hub(program, rules, {"cluster": {"sets": 4}}, environment).with_lasting_ports() as hub:
            yield [(hub, lambda: (hub.kill(), hub.start()))]
        return
    with tempfile.TemporaryDirectory() as folder, unittest.mock.patch.dict(os.environ, environment or {}):
        (pathlib.Path(folder) / "rules.json").write_text(json.dumps(rules))
        with LocalCluster.fresh(program, count, 4, folder) as cluster:
            yield [(node, lambda node=node: (node.kill(), time.sleep(3), cluster.heal())) for node in cluster.nodes]


def publish_through_kills(program, rules, server, environment=None, count=100_000, nodes=1):
    """Publishes `count` messages, and kills the server and a node in turns while deliveries are under way.

    Returns each message as (device, n) once the first sink of `rules` is owed nothing any more.
    """
    rules = json.loads(json.dumps(rules))
    sink = next(one for one in rules if "sink" in one)
    sink["retry"] = {"initial_ms": 100, "max_ms": 1000}
    devices = [Device(f"d{i}") for i in range(DEVICES)]
    each = count // DEVICES
    with _nodes(program, rules, environment, nodes) as hubs:
        api = hubs[0][0]

        def acknowledged(share):
            wait_until("publishes", lambda: sum(len(one.acked) for one in devices) >= share * DEVICES, 200, 0.02)
        for turn in range(KILLS + 1):
            before, until = each * turn // (KILLS + 1), each * (turn + 1) // (KILLS + 1)
            delivered = await_sink(api, sink["sink"], lambda _: True)["delivered"]
            for number, device in enumerate(devices):
                device.allowed, device.host = until, hubs[number % nodes][0].address[0]
                device.start(hubs[number % nodes][0].address[1])
            acknowledged((before + until) // 2)
            await_sink(api, sink["sink"], lambda said: said["delivered"] > delivered)
            if turn < KILLS and turn % 2 == 0:
                server.kill()
                acknowledged(until)
                server.start()
            elif turn < KILLS:
                hubs[turn // 2 % nodes][1]()
            for device in devices:
                device.finish(200)
        assert not any(device.refused for device in devices), [device.refused[:3] for device in devices]
        said = await_sink(api, sink["sink"], lambda said: said["backlog"] == 0, 200)
        assert said["dead_lettered"] == 0, said
    return [(device.name, n) for device in devices for n in range(each)]


def assert_arrived(published, arrivals, once, in_order=True):
    """`arrivals` are (delivery id, device, n). Each message has one id of its own, and first came in its order."""
    ids = collections.defaultdict(set)
    for delivery, device, n in arrivals:
        ids[device, n].add(delivery)
    missing = set(published) - set(ids)
    assert not missing, f"{len(missing)} are missing, such as {sorted(missing)[:5]}"
    assert len(ids) == len(published), f"never published: {sorted(set(ids) - set(published))[:5]}"
    assert all(len(some) == 1 for some in ids.values()), "a message came with two ids"
    assert len(set().union(*ids.values())) == len(published), "two messages have one id"
    assert not once or len(arrivals) == len(published), f"{len(arrivals) - len(published)} came twice"
    following = collections.Counter()
    for device, n in ids if in_order else ():
        assert n == following[device], f"{device}: {n} came before {following[device]}"
        following[device] += 1
    print(f"        {len(published)} arrived, {len(arrivals) - len(published)} of them again", flush=True)


def publish_all(hub, messages, window=200):
    """Each is a topic and what its JSON is to hold. Returns for each whether its PUBACK said yes."""
    wire = Wire(hub, "device", clean=True, expiry=0, limit_s=120).accepted()
    answers = []
    for first in range(0, len(messages), window):
        some = messages[first:first + window]
        wire.socket.sendall(b"".join(
            packet(PUBLISH << 4 | 2, text(topic) + struct.pack(">H", i) + b"\0" + json.dumps(payload).encode())
            for i, (topic, payload) in enumerate(some, 1)))
        answers += [body[2:3] < b"\x80" for _, body in (wire.read(120) for _ in some)]
    wire.close()
    return answers


def held(hub, queue):
    status, said = hub.get(f"/v1/queues/{queue}")
    return 0 if status == 404 else said["counts"]["messages"]


def alarms(hub):
    return {one["id"] for one in hub.read("/v1/alarms")["alarms"]}


def losses(hub):
    """The count for each cause."""
    counts = collections.Counter()
    for one in hub.read("/v1/losses")["losses"]:
        counts[one["cause"]] += one["count"]
    return dict(counts)


def redrive(hub, queue):
    """The job, once it has ended."""
    status, said = hub.post(f"/v1/queues/{queue}/redrive", {})
    assert status in (200, 202), said
    path = f"/v1/queues/{queue}/jobs/{said['id']}"
    wait_until("the redrive", lambda: hub.read(path)["state"] == "done", 120)
    return hub.read(path)


class Front(http.server.ThreadingHTTPServer):
    """Gives each request to `serve`, but answers 429 in every other second while it is `limited`."""
    request_queue_size = 128

    def __init__(self, serve):
        self.limited, self.turned_away = False, 0
        front = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def answer(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                status, headers, content = 429, {"Retry-After": "1"}, b""
                if front.limited and (front.turned_away == 0 or int(time.monotonic()) % 2):
                    front.turned_away += 1
                else:
                    status, headers, content = serve(self, body)
                self.send_response(status)
                for name, value in (headers | {"Content-Length": str(len(content))}).items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(content)
            do_POST = do_PUT = answer

            def log_message(self, *_):
                pass
        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request, client_address):
        if not isinstance(sys.exception(), ConnectionError):  # A hub that stops cuts its requests.
            super().handle_error(request, client_address)
