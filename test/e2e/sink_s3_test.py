"""The S3 sink against a real SeaweedFS, which verifies signatures, by the example of docs/rules/s3.md.

Usage: sink_s3_test.py PATH_OF_CAUSEWAY [TEST...]
It installs the server with micromamba, and is skipped without that.
"""
import contextlib
import functools
import gzip
import http.server
import json
import os
import re
import shutil
import sys
import threading
import time
import urllib.parse

import store_cases as cases
from runner import chosen_tests, run_tests, skip
from sink_rig import assert_arrived, manual_example, publish_through_kills
from slow_line import SlowLine
from store_cases import PROGRAM, Writer, fails_at, serving, tried  # also puts scripts/ on the path
from rig.stores import SeaweedFs

HOUR_MS = 3_600_000
AT_THE_END = contextlib.ExitStack()


@functools.cache
def shared_server():
    return AT_THE_END.enter_context(serving(SeaweedFs))


def with_bucket(name):
    shared_server().use_new_bucket(name)
    return shared_server()


def example(server, **settings):
    defaults = {"url": server.url, "bucket": server.bucket, "batch": {"wait_ms": 200}, "dead_letter": "bad-lines"}
    return manual_example("s3.md", **defaults | settings)


def login(server):
    return {"CAUSEWAY_SINK_S3_KEY": server.access_key, "CAUSEWAY_SINK_S3_SECRET": server.secret}


def objects(server):
    """The lines of each, by its key."""
    return {key: [json.loads(line) for line in gzip.decompress(server.content(key)).split(b"\n")[:-1]]
            for key in server.keys()}


def test_the_example_and_its_trial():
    server = with_bucket("example")
    rules, environment = example(server), login(server)
    virtual = example(server, url=server.url.replace("127.0.0.1", "localhost"), addressing="virtual")
    assert list(tried(rules, environment, "--no-write")) == ["login", "bucket"]
    for some in (rules, virtual):
        assert re.fullmatch("raw/d7/.* deleted again", tried(some, environment)["object"][1])
    assert server.keys() == []
    fails_at("login", '"access_key"', rules, environment | {"CAUSEWAY_SINK_S3_KEY": "unknown"})
    fails_at("object", "bucket exists", example(server, bucket="none"), environment)
    cases.refused_at_reading("must have ${unique}", example(server, object_key="${folder}/${second}"))
    cases.refused_at_reading("knows only", example(server, object_key="${unique}${device}"))
    cases.refused_at_reading("letters, digits", example(server, bucket="a/../b"))
    before = time.time_ns() // 10**6
    for n, some in enumerate((rules, virtual)):
        with Writer(some, environment) as hub:  # Only time can close these objects.
            hub.publish({"device": "d7", "n": n})
            hub.settled(1)
    found = sorted(objects(server).items(), key=lambda pair: pair[1][0]["time"])
    assert [line["body"] for _, (line,) in found] == [{"device": "d7", "n": n} for n in (0, 1)], found
    for key, (line,) in found:
        date = time.strftime("%Y/%m/%d/%H%M%S", time.gmtime(line["time"] // 1000))
        assert re.fullmatch(f"raw/d7/{date}-{line['delivery_id']}-[0-9a-f]{{16}}.jsonl.gz", key), key
        assert before <= line["time"] <= time.time() * 1000


def test_through_kills():
    with serving(SeaweedFs) as server:
        published = publish_through_kills(PROGRAM, example(server, batch={"wait_ms": 500}), server, login(server))
        lines = [line for lines in objects(server).values() for line in lines]
        assert_arrived(published, [(line["delivery_id"], line["body"]["device"], line["body"]["n"]) for line in lines],
                       once=False, in_order=False)


def test_text_stays_text():
    folders = ["..", ".", "..\\..\\x", "%2e%2e", "a b?c=d&e", "ü€😀", "a\r\nb\x01", "<&\"'>", "${year}", "x" * 966]
    good = [{"device": folder, "n": 'nul\0 "quote" \\ line\nbreak \u2028'} for folder in folders]
    server = with_bucket("text")
    rules = example(server, object_key="${folder}/${unique}.log.gz")
    with Writer(rules, login(server)) as hub:
        hub.publish(*good[:5], {"device": "x" * 967, "n": 1}, *good[5:], b'{"device": "lines",\n"n": [\n1\n]}')
        letter, = hub.settled(len(good) + 1, 1)
        assert "1,024 bytes" in letter["reason"], letter
    found = objects(server)
    assert max(len(key.encode()) for key in found) == 1024
    assert {urllib.parse.unquote(key).rpartition("/")[0]: line["body"] for key, (line,) in found.items()} == {
        "raw/" + body["device"]: body for body in [*good, {"device": "lines", "n": [1]}]}, found


def test_objects_are_closed_by_size():
    """No time closes them here. The first hub has the default of 8 MiB."""
    server = with_bucket("sizes")
    for name, batch, size, each in (("large", {}, 8 << 20, 64), ("small", {"max_bytes": 1 << 16}, 1 << 16, 4)):
        texts = [os.urandom(size // each // 2 - 150).hex() for _ in range(2 * each + 1)]
        with Writer(example(server, batch=batch | {"wait_ms": HOUR_MS}), login(server)) as hub:
            hub.publish(*({"device": name, "n": text} for text in texts))
            hub.awaits(lambda said: said["delivered"] == 2 * each and said["backlog"] == 1)
        found = [[line["body"]["n"] for line in lines] for key, lines in objects(server).items() if name in key]
        assert sorted(found) == sorted([texts[:each], texts[each:-1]]), list(map(len, found))


def test_faults_of_the_operator_lose_nothing():
    server = with_bucket("faults")
    cases.a_wrong_secret_loses_nothing(server, functools.partial(example, server), login(server), "secret_key")
    assert len(objects(server)) == 1
    with Writer(example(server, bucket="later"), login(server)) as hub:
        hub.publish({"device": "d1", "n": 1})
        hub.fails_with("bucket: ")
        server.use_new_bucket("later")
        hub.settled(1)
    assert len(objects(server)) == 1


def test_tls_and_a_frozen_server():
    with serving(SeaweedFs, tls=True) as server:
        for case in (cases.a_frozen_server_holds_up_no_stop, cases.a_changed_certificate_loses_nothing):
            case(server, functools.partial(example, server), login(server))
        assert len({line["delivery_id"] for lines in objects(server).values() for line in lines}) == 4


def test_each_folder_has_the_whole_timeout():
    """A stand-in that is slow, fails once in the middle of the batch, and then repeats the session token."""
    stored = []

    class Slow(http.server.BaseHTTPRequestHandler):
        def do_PUT(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            stored.append(self.path.split("/")[3])
            time.sleep(0.2)
            body = f"<Code>ExpiredToken</Code><Message>{self.headers['x-amz-security-token']}!</Message>"
            self.send_response(400 if len(stored) == 25 else 200)
            self.end_headers()
            self.wfile.write(body.encode() if len(stored) == 25 else b"")

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Slow) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        server.url = f"http://127.0.0.1:{server.server_port}"
        server.bucket, server.access_key, server.secret = "plant", "id-1", "secret-1"
        rules = example(server, timeout_ms=4000, batch={"max_items": 26, "wait_ms": HOUR_MS},
                        session_token={"env": "TOKEN"})
        with Writer(rules, login(server) | {"TOKEN": "token-5f4e3d2c1b0a"}) as hub:
            hub.publish(*({"device": f"d{n}", "n": n} for n in range(26)))
            hub.settled(26)
            said = hub.awaits(bool)["last_error"]["error"]
            assert re.match(r"login: ExpiredToken: \W+!", said), said
        server.shutdown()
    assert stored == [f"d{n}" for n in [*range(25), 24, 25]], stored


def test_an_object_that_travels_for_longer_than_the_timeout():
    server = with_bucket("slow")
    with SlowLine(server.ports[0], 100_000) as line:
        rules = example(server, url=f"http://127.0.0.1:{line.port}", timeout_ms=3000,
                        batch={"max_items": 100, "wait_ms": HOUR_MS})
        with Writer(rules, login(server)) as hub:
            hub.publish(*({"device": "d7", "n": os.urandom(7000).hex()} for _ in range(100)))
            hub.settled(100)
            assert hub.awaits(bool)["failed"] == 0 and line.carried > 700_000


if __name__ == "__main__":
    if not shutil.which("micromamba"):
        skip("it needs micromamba to install SeaweedFS")
    with AT_THE_END:
        run_tests(chosen_tests(sys.modules[__name__]))
