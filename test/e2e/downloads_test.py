"""Devices download a job's file from one hub, with curl by HTTPS and with paho in blocks.

Usage: downloads_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import base64
import concurrent.futures
import contextlib
import hashlib
import http.client
import json
import pathlib
import random
import re
import socket
import ssl
import subprocess
import sys
import urllib.parse

import cbor2

import auth_clients as auth
import sub_device_rig
from auth_test import SECRET, act, put_device, put_product
from client import V3, V5, Client
from hub import Hub, wait_until
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
CONTENT = random.Random(1).randbytes(700_001)  # three blocks of the store
ETAG = f'"{hashlib.sha256(CONTENT).hexdigest()}"'
PATIENCE_S = 90


@contextlib.contextmanager
def fleet(http_listener=False, limits=(), downloads=(), **product):
    """The devices d1 and d2 have the tag of the jobs, and d3 has not."""
    config = {"listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["hmac"]}], "limits": dict(limits),
              "downloads": dict(downloads)}
    hub = Hub(PROGRAM, config=config).with_tls(anonymous=False, auth=["hmac"])
    if http_listener:
        hub.config["listeners"].append(hub.config["listeners"][1] | {"protocol": "http", "auth": ["password"]})
    with hub.with_lasting_ports():
        put_product(hub, commands=True, **product)
        for name in ("d1", "d2", "d3"):
            put_device(hub, name, tags={"update": "no" if name == "d3" else "yes"})
        yield hub


def causeway(hub, *words):
    done = subprocess.run([PROGRAM, *words, "--api", hub.api], capture_output=True, text=True)
    assert done.returncode == 0, done
    return done.stdout + done.stderr


def start_job(hub, *options, name="fw", content=CONTENT):
    (hub.folder / f"{name}.bin").write_bytes(content)
    causeway(hub, "job", "start", name, "--product", "thermo", "--tag", "update=yes", "--file",
             hub.folder / f"{name}.bin", *options)


def metric(hub, name):
    return hub.metrics()["causeway_download_" + name]


class Device(Client):
    def __init__(self, hub, name="d1", version=V5):
        self.key = f"thermo/{name}"
        super().__init__(self.key, version)
        self.mqtt.username_pw_set(*auth.signed(self.key, SECRET))
        self.connect(hub)

    def heard(self):
        wait_until("a message", lambda: self.messages, PATIENCE_S)
        message = self.messages.pop(0)
        return message.topic, message.payload

    def command(self):
        assert self.subscribe(f"{self.key}/$commands/+/request") == [1]
        return json.loads(self.heard()[1])

    def ask(self, command, request, qos=1, key=None):
        self.publish(f"{key or self.key}/$files/{command}/get",
                     request if isinstance(request, bytes) else json.dumps(request), qos)

    def refusal(self, command, request, key=None):
        self.ask(command, request, key=key)
        topic, payload = self.heard()
        assert topic == f"{key or self.key}/$files/{command}/rejected", topic
        answer = json.loads(payload)
        return answer["code"], answer["message"]


def url_of(hub, name="d1"):
    device = Device(hub, name)
    url = device.command()["payload"]["url"]
    device.disconnect()
    return url


def curl(hub, url, *options):
    """Returns the status, the headers by their names in lower case, and the body."""
    said = subprocess.run(["curl", "-sS", "--noproxy", "*", "--cacert", hub.certificates.ca, "-i", *options, url],
                          check=True, stdout=subprocess.PIPE, timeout=PATIENCE_S).stdout
    head, _, body = said.partition(b"\r\n\r\n")
    status, *lines = head.decode().split("\r\n")
    return int(status.split()[1]), {name.lower(): value for name, value in (one.split(": ", 1) for one in lines)}, body


def refusal(hub, url, *options):
    status, _, body = curl(hub, url, *options)
    return status, json.loads(body)["error"] if status >= 400 else ""


def assert_refused(got, status, words):
    assert got[0] == status and words in got[1], got


def open_tls(hub, url, receive_bytes=None):
    wire = socket.socket()
    wire.settimeout(PATIENCE_S)
    if receive_bytes:
        wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_bytes)
    wire.connect(("127.0.0.1", urllib.parse.urlsplit(url).port))
    return ssl.create_default_context(cafile=hub.certificates.ca).wrap_socket(wire, server_hostname="localhost")


def get_of(url, *headers):
    return "\r\n".join([f"GET {urllib.parse.urlsplit(url).path} HTTP/1.1", "Host: hub", *headers, "", ""]).encode()


def next_response(reader):
    status = int(reader.readline().split()[1])
    return status, reader.read(int(http.client.parse_headers(reader)["Content-Length"]))


@contextlib.contextmanager
def begun_download(hub, url):
    """Yields the reader of a connection whose response has begun, and which takes nothing by itself."""
    with open_tls(hub, url, 4096) as wire, wire.makefile("rb") as reader:
        wire.sendall(get_of(url))
        assert b" 200 " in reader.readline()
        http.client.parse_headers(reader)
        yield reader


def rest_of(reader, size):
    with contextlib.suppress(OSError):
        return reader.read(size)
    return b""


def test_a_file_comes_by_https_and_in_blocks_from_the_mqtt_port():
    with fleet() as hub:
        start_job(hub)
        device = Device(hub)
        command = device.command()
        url = command["payload"]["url"]
        assert url.startswith(f"https://127.0.0.1:{hub.tls}/files/"), url
        status, headers, body = curl(hub, url)
        assert (status, headers["etag"], body == CONTENT) == (200, ETAG, True)
        assert device.subscribe("thermo/d1/$files/#") == [1]
        device.ask(command["id"], {"size": 100_000, "count": 10})
        for offset in range(0, len(CONTENT), 100_000):
            assert device.heard() == (f"thermo/d1/$files/{command['id']}/data/{offset}", CONTENT[offset:][:100_000])
        assert metric(hub, "block_reads_total") == 3
        assert metric(hub, 'sent_bytes_total{protocol="mqtt"}') == len(CONTENT)
        assert_refused(refusal(hub, url.replace(f"/{command['id']}/", "/other/")), 403, "signature is wrong")


def test_the_device_of_the_manual_takes_one_rollout_after_another():
    page = (pathlib.Path(__file__).parents[2] / "docs/devices/firmware.md").read_text()
    lines = re.search(r"(?m)^    mosquitto_sub .*\n(    .*\n)+", page)[0]
    with fleet(shadows=True) as hub:
        put_device(hub, "d1", tags={"update": "yes", "only": "d1"})
        user, password = auth.signed("thermo/d1", SECRET)
        login = f"-h localhost -p {hub.tls} --cafile {hub.certificates.ca} -i thermo/d1 -u {user} -P {password} -q 1"

        def outcome(name, content, typed=lines):
            start_job(hub, "--tag", "only=d1", name=name, content=content)
            subprocess.run(["bash", "-ec", f"export no_proxy='*'; D1='{login}'\n"
                            + typed.replace("certs/ca.crt", str(hub.certificates.ca))],
                           cwd=hub.folder, check=True, capture_output=True, timeout=PATIENCE_S)
            wait_until("its end", lambda: hub.read(f"/v1/jobs/{name}")["state"] in ("finished", "stopped"), PATIENCE_S)
            return hub.read(f"/v1/jobs/{name}/devices")["devices"][0]["state"]
        assert outcome("first", b"an older, shorter file") == outcome("second", CONTENT) == "succeeded"
        assert outcome("damaged", CONTENT, lines.replace("    curl", '    echo x >"$ID.bin"; curl')) == "failed"
        again = causeway(hub, "job", "start", "second", "--product", "thermo", "--tag", "update=yes", "--tag",
                         "only=d1", "--file", hub.folder / "second.bin")
        assert "Nothing was started, because this job has finished" in again, again


def test_ranges_and_conditions():
    size = len(CONTENT)
    with fleet() as hub:
        start_job(hub)
        url = url_of(hub)
        for text, begin, end in [("0-0", 0, 1), ("65535-65536", 65535, 65537), ("262000-", 262000, size),
                                 ("-5", size - 5, size), ("-9999999", 0, size), (f"699000-{size}", 699000, size)]:
            status, headers, body = curl(hub, url, "-H", f"Range: bytes={text}")
            assert (status, headers["content-range"]) == (206, f"bytes {begin}-{end - 1}/{size}"), text
            assert body == CONTENT[begin:end], text
        for text in (f"{size}-", f"{size + 1}-{size + 9}", "9-1", "-0", "-", "x", "1-2x"):
            status, headers, body = curl(hub, url, "-H", f"Range: bytes={text}")
            assert (status, headers["content-range"]) == (416, f"bytes */{size}") and b"700001 bytes" in body, text
        assert curl(hub, url, "-r", "0-1,5-6")[::2] == (200, CONTENT)
        assert curl(hub, url, "-r", "1-2", "-H", f"If-Range: {ETAG}")[::2] == (206, CONTENT[1:3])
        assert curl(hub, url, "-r", "1-2", "-H", 'If-Range: "older"')[::2] == (200, CONTENT)
        assert curl(hub, url, "-H", f"If-None-Match: {ETAG}")[::2] == (304, b"")
        status, headers, body = curl(hub, url, "-I")
        assert (status, headers["content-length"], headers["accept-ranges"], body) == (200, str(size), "bytes", b"")
        assert curl(hub, url, "--http1.0")[::2] == (200, CONTENT)
        begun = hub.folder / "begun"
        begun.write_bytes(CONTENT[:300_000])
        subprocess.run(["curl", "-sS", "--noproxy", "*", "--cacert", hub.certificates.ca, "-C", "-", "-o", begun, url],
                       check=True)
        assert begun.read_bytes() == CONTENT
        with open_tls(hub, url) as wire, wire.makefile("rb") as reader:
            for byte in get_of(url, "Range: bytes=3-4"):
                wire.sendall(bytes([byte]))
            assert next_response(reader) == (206, CONTENT[3:5])
            wire.sendall(get_of(url) + get_of(url, "Range: bytes=-2") + get_of("/topics/thermo/d1/up/t"))
            assert [next_response(reader) for _ in range(2)] == [(200, CONTENT), (206, CONTENT[-2:])]
            assert next_response(reader)[0] == 404, "the MQTT port takes no other request"
        with socket.create_connection(hub.address, PATIENCE_S) as wire, wire.makefile("rb") as reader:
            wire.sendall(get_of(url))
            wire.shutdown(socket.SHUT_WR)
            assert next_response(reader) == (200, CONTENT) and reader.read() == b""
        assert hub.metrics()["causeway_download_connections"] == 0


def test_who_is_refused_by_https():
    with fleet() as hub:
        start_job(hub)
        url, other_url = url_of(hub), url_of(hub, "d2")
        base, device, command, end, signature, file = url.rsplit("/", 5)
        outsider = base64.urlsafe_b64encode(b"thermo/d3").decode().rstrip("=")
        for changed in [(outsider, command, end, signature, file), (device, command, end + "0", signature, file),
                        (device, command, end, other_url.split("/")[-2], file), (device, command, end, "", file)]:
            assert_refused(refusal(hub, "/".join([base, *changed])), 403, "signature is wrong")
        assert_refused(refusal(hub, url + "1"), 404, "URL was changed")
        assert_refused(refusal(hub, base + "/fw.bin"), 404, "no URL of a file")
        assert curl(hub, base + "/fw.bin", "-I")[::2] == (404, b"")
        hub.await_logged("its download is refused with 403")

        act(hub, "d1", "disable")
        wait_until("it is refused", lambda: refusal(hub, url) == (403, "the device is disabled or deleted"))
        act(hub, "d1", "enable")
        wait_until("it is served again", lambda: curl(hub, url)[0] == 200)
        causeway(hub, "device", "cancel", "thermo/d1", command)
        assert_refused(refusal(hub, url), 410, "has ended")

        assert hub.stop()[0] == 0
        hub.start()
        wait_until("a URL outlives a restart", lambda: curl(hub, other_url)[::2] == (200, CONTENT))
        causeway(hub, "job", "cancel", "fw")
        wait_until("the job's end ends its URLs", lambda: refusal(hub, other_url)[0] == 410)

        start_job(hub, "--expiry", "3", name="brief")
        path = "/v1/devices/thermo/d1/commands"
        (brief,) = wait_until("its command", lambda: {one["id"] for one in hub.read(path)["commands"]} - {command})
        url = hub.read(f"{path}/{brief}")["payload"]["url"]
        wait_until("the URL expires", lambda: refusal(hub, url)[0] != 200, PATIENCE_S, 0.5)
        assert_refused(refusal(hub, url), 410, "expired")


def test_blocks_and_who_is_refused_by_mqtt():
    with fleet() as hub:
        start_job(hub)
        device, outsider = Device(hub, version=V3), Device(hub, "d3")
        command = device.command()["id"]
        device.ask(command, b"", qos=0)
        assert device.heard() == (f"thermo/d1/$files/{command}/data/0", CONTENT[:1024])
        offsets = range(262_000, 262_400, 4)  # They are more than may wait, and cross a block of the store.
        for offset in offsets:
            device.mqtt.publish("thermo/d1/$files/fw/get", json.dumps({"offset": offset, "size": 4}), 1)
        assert [device.heard()[1] for _ in offsets] == [CONTENT[offset:][:4] for offset in offsets]

        assert_refused(device.refusal(command, {"offset": len(CONTENT)}), 416, "700001 bytes")
        assert_refused(device.refusal(command, {"offset": 2**64 - 1, "count": 9}), 416, "700001 bytes")
        for request in (b"{", b"[]", {"offset": -1}, {"size": 0}, {"size": 131_073}, {"size": 131_072, "count": 9},
                        {"length": 5}, b" " * 40_000):
            assert device.refusal(command, request)[0] == 400, request
        assert_refused(device.refusal("unknown", {}), 404, "not in the job")
        assert_refused(outsider.refusal(command, {}), 404, "not in the job")
        assert_refused(outsider.refusal(command, {}, key="thermo/d1"), 403, "does not speak for")
        device.publish(f"thermo/d1/$commands/{command}/succeeded", "")
        device.disconnect()
        assert_refused(Device(hub).refusal(command, {}), 410, "has ended")


def test_a_gateway_downloads_for_the_sub_devices_that_it_has_declared():
    with sub_device_rig.site(PROGRAM) as hub:
        (hub.folder / "fw.bin").write_bytes(CONTENT)
        causeway(hub, "job", "start", "fw", "--product", "meter", "--file", hub.folder / "fw.bin")
        gateway = sub_device_rig.Gateway(hub)
        assert gateway.declare("online", "meter/m1") == {}
        assert gateway.listen("meter/m1/$commands/+/request") == [1]
        wait_until("the command", lambda: gateway.messages, PATIENCE_S)
        command = json.loads(gateway.messages.pop().payload)["id"]
        for key in ("meter/m1", "meter/m2"):
            gateway.publish(f"{key}/$files/{command}/get", '{"offset": 5, "size": 9}')
        wait_until("both answers", lambda: len(gateway.messages) == 2, PATIENCE_S)
        block, refused = gateway.messages
        assert (block.topic, block.payload) == (f"meter/m1/$files/{command}/data/5", CONTENT[5:14])
        assert (refused.topic, json.loads(refused.payload)["code"]) == (f"meter/m2/$files/{command}/rejected", 403)


def test_a_sub_device_of_another_product_has_the_file_streams_of_aws():
    with sub_device_rig.site(PROGRAM) as hub:
        put_product(hub, "meter", commands=True, dialect="aws")
        (hub.folder / "fw.bin").write_bytes(CONTENT)
        causeway(hub, "job", "start", "fw", "--product", "meter", "--file", hub.folder / "fw.bin")
        wait_until("the command", lambda: hub.read("/v1/devices/meter/m1/commands")["commands"], PATIENCE_S)
        for own_features in ({}, {"commands": True, "dialect": "aws"}):
            put_product(hub, "gw", **own_features)
            gateway = sub_device_rig.Gateway(hub)
            assert gateway.declare("online", "meter/m1") == {}
            assert gateway.listen("$aws/things/m1/streams/fw/data/json") == [1]
            assert gateway.say("$aws/things/m1/streams/fw/get/json", {"f": 0, "l": 256, "o": 1, "n": 1})
            topic, block = gateway.heard()
            assert (topic, base64.b64decode(block["p"])) == ("$aws/things/m1/streams/fw/data/json", CONTENT[256:512])
            assert gateway.say("$aws/things/m2/streams/fw/get/json", {"f": 0, "l": 256})  # It is not online.
            assert gateway.heard()[1]["o"] == "Unauthorized"
            gateway.disconnect()


def test_the_file_streams_of_aws():
    with fleet(dialect="aws") as hub:
        start_job(hub)
        device = Device(hub)
        device.command()
        streams = "$aws/things/d1/streams/fw"
        assert device.subscribe(f"{streams}/data/json") == [1]
        for form, dumps, loads, bytes_of in [("json", json.dumps, json.loads, base64.b64decode),
                                             ("cbor", cbor2.dumps, cbor2.loads, bytes)]:
            def answers(verb, request, kind, count=1):
                device.publish(f"{streams}/{verb}/{form}", dumps(request), 0)
                got = [device.heard() for _ in range(count)]
                assert {topic for topic, _ in got} == {f"{streams}/{kind}/{form}"}, got
                return [loads(payload) for _, payload in got]

            def assert_blocks(request, *numbers):
                for number, block in zip(numbers, answers("get", request, "data", len(numbers))):
                    content = CONTENT[number * request["l"]:][:request["l"]]
                    assert bytes_of(block.pop("p")) == content, (form, number)
                    assert block.pop("c", None) == request.get("c")
                    assert block == {"f": 0, "i": number, "l": len(content)}

            assert answers("describe", {"c": "t"}, "description") == [
                {"c": "t", "s": 1, "d": "fw.bin", "r": [{"f": 0, "z": len(CONTENT)}]}]
            assert_blocks({"c": 'a "token"', "s": 1, "f": 0, "l": 256, "o": 2, "n": 3}, 2, 3, 4)
            assert_blocks({"f": 0, "l": 50_000, "n": 99}, 0, 1)  # An answer has at most 128 KiB.
            assert_blocks({"f": 0, "l": 131_072, "o": 5}, 5)
            assert_blocks({"f": 0, "l": 256, "o": 20, "n": 32, "b": "0x130080" if form == "json" else b"\x13\0\x80"},
                          20, 21, 24, 43)
            if form == "cbor":  # as AWS's C library asks
                assert_blocks({"c": "rdy", "f": 0, "l": 256, "o": 7, "b": b"MQ==", "n": 2}, 7, 8)
            for request, code in [({"l": 255}, "BlockSizeOutOfBounds"), ({"f": 1, "l": 256}, "ResourceNotFound"),
                                  ({"s": 2, "f": 0, "l": 256}, "VersionMismatch"), ({"f": 0}, "InvalidRequest"),
                                  ({"f": 0, "l": 256, "o": 3000}, "OffsetOutOfBounds")]:
                (answer,) = answers("get", request | {"c": "t"}, "rejected")
                assert (answer["o"], answer["c"]) == (code, "t") and answer["m"], answer
            assert answers("get", [[[]]], "rejected")[0]["o"] == "Invalid" + form.capitalize()
        outsider = Device(hub, "d3")
        for thing, code in [("d3", "ResourceNotFound"), ("d1", "Unauthorized")]:
            outsider.publish(f"$aws/things/{thing}/streams/fw/get/json", '{"f": 0, "l": 256}')
            assert json.loads(outsider.heard()[1])["o"] == code


def test_a_device_of_http_downloads_and_answers_on_one_connection():
    with fleet(http_listener=True) as hub:
        put_device(hub, "d1", password="correct-horse", tags={"update": "yes"})
        start_job(hub)
        command = Device(hub).command()
        url = command["payload"]["url"]
        assert urllib.parse.urlsplit(url).port != hub.tls, "a listener for HTTP is preferred"
        login = "Authorization: Basic " + base64.b64encode(b"thermo/d1:correct-horse").decode()
        running = get_of(f"/topics/thermo/d1/$commands/{command['id']}/running", login, "Content-Length: 0")
        running = running.replace(b"GET", b"POST", 1)
        with open_tls(hub, url) as wire, wire.makefile("rb") as reader:
            wire.sendall(get_of(url) + running + get_of(url, "Range: bytes=-2") + running)
            got = [next_response(reader) for _ in range(4)]
        assert [status for status, _ in got] == [200, 200, 206, 200], [body[:200] for _, body in got]
        assert (got[0][1], got[2][1]) == (CONTENT, CONTENT[-2:])


def test_a_crowd_shares_reads_and_the_cache_keeps_its_bound():
    large = random.Random(2).randbytes(9 << 20)
    with fleet(limits={"loops": 2}, downloads={"cache_bytes_max": 4 << 20}) as hub:
        start_job(hub)
        urls = [url_of(hub), url_of(hub, "d2")] * 6
        with concurrent.futures.ThreadPoolExecutor(len(urls)) as pool:
            assert all(pool.map(lambda url: curl(hub, url)[2] == CONTENT, urls))
        assert metric(hub, "block_reads_total") == 3
        causeway(hub, "job", "cancel", "fw")
        wait_until("the first job has ended", lambda: refusal(hub, urls[0])[0] == 410)
        start_job(hub, name="large", content=large)
        assert curl(hub, url_of(hub))[2] == large
        assert 3 << 20 < metric(hub, "cache_bytes") <= 4 << 20


def test_slow_readers_are_bounded_and_stalled_ones_end():
    large = random.Random(3).randbytes(2 << 20)
    with fleet(limits={"loops": 1}, downloads={"connections_max": 9}) as hub, contextlib.ExitStack() as stack:
        start_job(hub, content=large)
        url, other_url = url_of(hub), url_of(hub, "d2")
        readers = [stack.enter_context(begun_download(hub, url)) for _ in range(8)]
        assert_refused(refusal(hub, url), 429, "too many downloads")
        assert curl(hub, other_url)[2] == large, "others are served meanwhile"
        wait_until("its place is free", lambda: metric(hub, "connections") == 8)
        readers.append(stack.enter_context(begun_download(hub, other_url)))
        status, headers, _ = curl(hub, other_url)
        assert (status, "retry-after" in headers) == (503, True)
        assert metric(hub, 'sent_bytes_total{protocol="http"}') < len(large) + 9 * (512 << 10)
        assert readers[0].read(len(large)) == large
        assert hub.stop()[0] == 0, "downloads do not hold up a stop"

        hub.config["downloads"]["stall_timeout_s"] = 1
        hub.start()
        wait_until("the hub serves", lambda: curl(hub, url, "-I")[0] == 200)
        with begun_download(hub, url) as reader:
            wait_until("the stalled reader is closed", lambda: metric(hub, "stalled_total") == 1, PATIENCE_S)
            assert len(rest_of(reader, len(large))) < len(large)
        assert metric(hub, "connections") == 0


def test_a_url_keeps_only_a_few_connections_open():
    with fleet(limits={"loops": 1}) as hub, contextlib.ExitStack() as stack:
        start_job(hub)

        def stays_open(url):
            wire = stack.enter_context(open_tls(hub, url))
            wire.sendall(get_of(url, "Range: bytes=0-0"))
            response = http.client.HTTPResponse(wire)
            response.begin()
            assert (response.status, response.read()) == (206, CONTENT[:1])
            assert not response.will_close or wire.recv(1) == b""
            return not response.will_close

        url = url_of(hub)
        assert [stays_open(url) for _ in range(10)] == [True] * 8 + [False] * 2
        assert stays_open(url_of(hub, "d2"))
        stack.close()
        wait_until("their places are free", lambda: stays_open(url))


def test_a_device_that_dies_with_many_requests_under_way_goes_offline():
    """The hub does not read its connection, so its keep alive does not run."""
    with fleet(downloads={"stall_timeout_s": 1}) as hub:
        start_job(hub)
        device = Device(hub, version=V3)
        device.command()
        assert sub_device_rig.is_online(hub, device.key)
        device.mqtt.loop_stop()
        topic, request = b"thermo/d1/$files/fw/get", b'{"size": 131072, "count": 8}'
        device.mqtt.socket().sendall(40 * (bytes([0x30, 2 + len(topic + request), 0, len(topic)]) + topic + request))
        wait_until("it has stalled", lambda: metric(hub, "stalled_total") == 1, PATIENCE_S)
        wait_until("it is offline", lambda: not sub_device_rig.is_online(hub, device.key))


def test_a_paced_download_outlasts_the_login_timeout_and_ends_with_its_command():
    with fleet(limits={"connect_timeout_s": 4}, downloads={"bytes_rate_max": 200_000}) as hub:
        start_job(hub)
        assert curl(hub, url_of(hub))[2] == CONTENT  # With the reads it takes seven seconds.
        causeway(hub, "job", "cancel", "fw")
        wait_until("the first job has ended", lambda: hub.read("/v1/jobs/fw")["state"] == "cancelled")
        large = bytes(20 << 20)
        start_job(hub, name="large", content=large)
        with begun_download(hub, url_of(hub)) as reader:
            causeway(hub, "job", "cancel", "large")
            assert len(rest_of(reader, len(large))) < len(large)
        assert metric(hub, 'refused_total{status="410"}') == 1


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
