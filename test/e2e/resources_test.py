"""A hub that runs short of descriptors or space, whose table files are damaged, or that calls services over TLS.

Usage: resources_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import concurrent.futures
import contextlib
import ctypes
import http.server
import json
import os
import re
import resource
import shlex
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import threading

from auth_clients import connect_code
from bridge_rig import bridge
from faults_test import fill, small_disk
from hub import Certificates, Hook, Hub, wait_until
from local_cluster import LocalCluster
from ports import reserved_port
from raw_client import CONNACK, PUBACK
from rig.mosquitto import Mosquitto
from runner import chosen_tests, run_tests, skip
from sink_rig import await_sink
from wire import Wire

PROGRAM = sys.argv[1]
FLUSHES = {"store": {"flush_interval_s": 1, "disk_reserve_bytes": 1 << 20}}
CROWD = 1100
TO_QUEUE = [{"id": "r", "sql": "SELECT VALUE payload FROM 'feed'", "actions": [{"queue": {"name": "q"}}]}]


def started_by(hub, *words):
    """The hub's program is from now on the argument of this command."""
    script = hub.folder / "start"
    script.write_text(f'#!/bin/sh\nexec {shlex.join([*map(str, words), PROGRAM])} "$@"\n')
    script.chmod(0o755)
    hub.program = str(script)
    return hub


def without_vptr_check(hub):
    """UBSan probes memory through a new pipe, and takes every object for invalid while it gets no descriptors."""
    (hub.folder / "ubsan").write_text("vptr:*\n")
    hub.environment["UBSAN_OPTIONS"] = f"{os.environ.get('UBSAN_OPTIONS', '')}:suppressions={hub.folder}/ubsan"
    return hub


def tables(hub):
    return sorted((hub.folder / "data/store").glob("*.sst"))


def publish(wire, payload="x", topic="feed"):
    assert wire.publish(topic, payload, 1).expect(PUBACK)[2:3] < b"\x80"


def flush(hub, wire):
    before = tables(hub)[-1:]
    publish(wire)
    wait_until("a flush", lambda: hub.process.poll() is not None or tables(hub)[-1:] != before, 60)
    publish(wire)


def connect_crowd(hub, stack):
    """Returns the clients that got in."""
    wires = []
    for number in range(CROWD):
        with contextlib.suppress(ConnectionError):
            wires.append(Wire(hub, f"c{number}", clean=True))
            stack.callback(wires[-1].close)
    return [wire for wire in wires if wire.read(60)[0] == CONNACK]


# --- descriptors ------------------------------------------------------------------------------------


def test_a_crowd_leaves_the_hub_its_descriptors():
    hook = Hook()
    rules = [{"sink": "hook", "type": "http", "url": hook.url},
             {"id": "r", "sql": "SELECT VALUE payload FROM 'hook'", "actions": [{"http": {"sink": "hook"}}]}]
    with started_by(Hub(PROGRAM, rules, FLUSHES), "prlimit", "--nofile=1024:1024") as hub:
        with contextlib.ExitStack() as stack:
            inside = connect_crowd(hub, stack)
            flush(hub, inside[0])
            log = hub.await_logged("open files leaves room")
            cap = int(re.search(r"1024 open files leaves room for about (\d+) connections", log)[1])
            assert 600 < cap < 1024 and abs(len(inside) - cap) < 20, (cap, len(inside))
            assert hub.get("/healthz")[0] == 200
            wait_until("the log says why", lambda: "the limit of 1024 open files is reached" in hub.log_text(), 60)

            api = ("127.0.0.1", int(hub.api.rpartition(":")[2]))
            for _ in range(CROWD):
                stack.enter_context(socket.create_connection(api, timeout=60))
            wait_until("the API is full, too", lambda: hub.get("/healthz")[0] == 0, 60)
            flush(hub, inside[0])
            publish(inside[0], topic="hook")
            wait_until("the sink delivers", lambda: hook.calls, 60)
            assert "waits for a file descriptor" not in hub.log_text()
        wait_until("the API has room again", lambda: hub.get("/healthz")[0] == 200, 60)
        publish(Wire(hub, "late").accepted())


def test_many_sinks_leave_the_hub_its_descriptors():
    with Mosquitto(reserved_port()) as broker:
        def bridges(count):
            return [bridge(broker.tcp, sink=f"s{n}", client_id=f"s{n}", out=[{"filter": "up"}]) for n in range(count)]

        def put(count):
            return hub.send("PUT", "/v1/rules", {"files": [{"name": "a.json", "text": json.dumps(bridges(count))}]})
        with started_by(Hub(PROGRAM, bridges(200), FLUSHES), "prlimit", "--nofile=1024:1024") as hub:
            with contextlib.ExitStack() as stack:
                publish(connect_crowd(hub, stack)[0], topic="up")
                await_sink(hub, "s24", lambda said: said["delivered"] == 1)
            said = await_sink(hub, "s25", lambda said: said["state"] == "not_configured")
            assert said["backlog"] == 1 and "1024 open files" in said["problem"], said
            status, answer = put(26)
            assert status == 422 and "s25" in answer["error"] and "LimitNOFILE" in answer["error"], answer

        with started_by(Hub(PROGRAM, None, FLUSHES), "prlimit", "--nofile=1024:1024") as hub:
            with contextlib.ExitStack() as stack:
                inside = connect_crowd(hub, stack)
                assert put(25)[0] == 200
                hub.await_logged("25 sinks is active")
                publish(inside[0], topic="up")
                wait_until("a sink finds no room", lambda: "clients hold all" in json.dumps(hub.read("/v1/sinks")), 60)
                flush(hub, inside[0])
            for n in range(25):
                await_sink(hub, f"s{n}", lambda said: said["delivered"] == 1)


def test_requests_of_sinks_leave_the_hub_its_descriptors():
    with socket.create_server(("127.0.0.1", 0), backlog=1024) as silent:
        rules = [{"sink": "hook", "type": "http", "url": f"http://127.0.0.1:{silent.getsockname()[1]}",
                  "max_in_flight": 500, "timeout_ms": 120_000},
                 {"id": "r", "sql": "SELECT VALUE payload FROM 'hook'", "actions": [{"http": {"sink": "hook"}}]}]
        with started_by(Hub(PROGRAM, rules, FLUSHES), "prlimit", "--nofile=256:256") as hub:
            wire = Wire(hub, "device").accepted()
            for _ in range(300):
                publish(wire, topic="hook")
            flush(hub, wire)
            wait_until("requests are refused", lambda: "open files is reached" in hub.log_text(), 60)
            assert hub.get("/healthz")[0] == 200
            assert "waits for a file descriptor" not in hub.log_text()


def test_the_soft_limit_is_raised():
    with started_by(Hub(PROGRAM, config=FLUSHES), "prlimit", "--nofile=1024:2048") as hub:
        with contextlib.ExitStack() as stack:
            inside = connect_crowd(hub, stack)
            flush(hub, inside[0])
            assert len(inside) == CROWD


def test_the_store_waits_while_there_is_no_descriptor():
    with without_vptr_check(Hub(PROGRAM, TO_QUEUE, FLUSHES)) as hub:
        wire = Wire(hub, "device").accepted()
        flush(hub, wire)
        flush(hub, wire)
        limits = resource.prlimit(hub.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(hub.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        publish(wire)
        wait_until("it is noticed", lambda: re.search("the store .*Too many open files", hub.log_text()), 60)
        publish(wire)
        resource.prlimit(hub.pid, resource.RLIMIT_NOFILE, limits)
        flush(hub, wire)
        assert len(hub.drain_queue("q")) == 8


def test_a_start_with_too_few_descriptors_finds_no_damage():
    with without_vptr_check(Hub(PROGRAM, config=FLUSHES)) as hub:
        flush(hub, Wire(hub, "device").accepted())
        assert hub.stop()[0] == 0
        named = 0
        for limit in range(12, 100):
            (hub.folder / "log").unlink()
            started_by(hub, "prlimit", f"--nofile={limit}").spawn()
            wait_until("it runs or ends", lambda: hub.process.poll() is not None or "ready" in hub.log_text(), 60)
            if hub.process.poll() is None:
                break
            assert hub.process.returncode != 3 and "damaged" not in hub.log_text(), (limit, hub.log_text())
            named += hub.process.returncode == 4 and "raise the limit of open files" in hub.log_text()
        hub.kill()
        (hub.folder / "log").write_text("")
        assert named > 3


# --- what ends the hub ------------------------------------------------------------------------------


def overwrite(file, offset, size):
    with open(file, "r+b") as out:
        out.seek(offset)
        out.write(b"\xA5" * size)


def last_words(node, process, status=3):
    """Waits for the end of the node's process, and takes the last line out of its log."""
    code = process.wait(60)
    line = node.log_text().strip().splitlines()[-1]
    assert code == status, (code, line)
    for log in node.folder.glob("log*"):
        log.write_text("")
    return line


def test_a_log_that_cannot_be_written_for_lack_of_space_is_not_damaged():
    with small_disk("80m") as disk:
        hub = Hub(PROGRAM, TO_QUEUE)
        hub.data = disk / "data"
        hub.config["node"]["data_dir"] = str(hub.data)
        with hub:
            wire = Wire(hub, "device").accepted()
            publish(wire, "kept")
            wait_until("the next segment is ready", lambda: len(list(hub.data.glob("wal/wal-*.log"))) == 2, 60)
            # As on a file system that copies on write, the segment's space is not really reserved.
            subprocess.run(["fallocate", "--dig-holes", min(hub.data.glob("wal/wal-*.log"))], check=True)
            filler = fill(disk, 0)
            wire.publish("feed", "lost" * 4096, 1)
            assert "free some space" in last_words(hub, hub.process, 4)
            filler.unlink()
            assert hub.start().drain_queue("q") == ["kept"]


def test_a_damaged_table_file_names_the_remedy():
    with Hub(PROGRAM, TO_QUEUE) as hub:
        wire = Wire(hub, "device").accepted()
        for _ in range(20):
            publish(wire, os.urandom(25_000).hex())
        assert hub.stop()[0] == 0
        table = max(tables(hub), key=lambda file: file.stat().st_size)
        good = table.read_bytes()
        for damage in (lambda: overwrite(table, len(good) - 100, 100), lambda: os.truncate(table, len(good) // 2),
                       table.unlink):
            damage()
            line = last_words(hub, hub.spawn().process)
            assert table.name in line and f"move {hub.data} away" in line and "causeway backup restore" in line, line
            table.write_bytes(good)

        # Only a receive reads these rows.
        overwrite(table, len(good) // 2, 100)
        hub.start().post("/v1/queues/q/receive", {"max": 20})
        line = last_words(hub, hub.process)
        assert table.name in line and "causeway backup restore" in line, line


def test_a_damaged_table_file_in_a_cluster_names_the_repair():
    with LocalCluster.fresh(PROGRAM, sets=1) as cluster:
        node = cluster.node(3)
        publish(Wire(node, "device").accepted())
        node.stop()
        table = tables(node)[-1]
        overwrite(table, table.stat().st_size - 100, 100)
        line = last_words(node, node.start(PROGRAM))
        assert table.name in line and "causeway cluster repair" in line, line


# --- the system's CAs -------------------------------------------------------------------------------


class Service(http.server.ThreadingHTTPServer):
    """It denies every login and takes every other request, each on a connection of its own."""
    request_queue_size = 128

    def __init__(self, certificates):
        self.paths = paths = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                paths.append(self.path)
                body = json.dumps({"result": "deny"}).encode()
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.num_tickets = 0  # A resumed session would not be verified again.
        context.load_cert_chain(*certificates.server)
        self.socket = context.wrap_socket(self.socket, server_side=True)
        self.url = f"https://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()


@contextlib.contextmanager
def counted_opens(file):
    """Yields a function that says how often the file was opened since the last call."""
    in_close_nowrite, in_open = 0x10, 0x20  # The kernel would merge opens that follow each other directly.
    libc = ctypes.CDLL(None)
    watch = libc.inotify_init1(os.O_NONBLOCK)
    assert libc.inotify_add_watch(watch, bytes(file), in_open | in_close_nowrite) >= 0

    def count():
        try:
            return sum(mask == in_open for _, mask, _, _ in struct.iter_unpack("iIII", os.read(watch, 1 << 20)))
        except BlockingIOError:
            return 0
    try:
        yield count
    finally:
        os.close(watch)


def test_the_systems_cas_are_read_once_and_trusted_as_they_are_now():
    denied, unavailable = 0x86, 0x88
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        skip("cannot make a mount namespace")
    hub = Hub(PROGRAM, [])
    ours, others = Certificates(PROGRAM, hub.folder / "ours"), Certificates(PROGRAM, hub.folder / "others")
    service = Service(ours)
    folder = hub.folder / "system"
    folder.mkdir()
    bundle = folder / "ca-certificates.crt"
    shutil.copy(ours.ca, bundle)
    # Only the hub sees this folder in the place of the system's.
    started_by(hub, "unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/ssl/certs && exec "$@"', folder)
    (hub.rules / "rules.json").write_text(json.dumps([
        {"sink": "hook", "type": "http", "url": service.url + "/sink"},
        {"id": "r", "sql": "SELECT VALUE payload FROM 'feed'", "actions": [{"http": {"sink": "hook"}}]}]))
    hub.config["listeners"].append({"type": "tcp", "bind": "127.0.0.1:0", "auth": ["http"]})
    hub.config["auth"] = {"http_url": service.url + "/login", "http_timeout_ms": 30_000, "http_cache_s": 0,
                          "address_failures_max": 0, "identity_failures_max": 0}
    hub.config["trace"] = {"sample_one_in": 1, "otlp_url": service.url + "/trace"}
    with counted_opens(bundle) as opens, hub:
        port = json.loads((hub.data / "ports.json").read_text())["listeners"][1]["port"]

        def login(number=0):
            return connect_code(port, f"d{number}", f"d{number}", "secret")
        with concurrent.futures.ThreadPoolExecutor(60) as pool:
            assert set(pool.map(login, range(60))) == {denied}
        publish(Wire(hub, "device").accepted())
        assert hub.send("PUT", "/v1/queues/pushed", {"push": {"url": service.url + "/push"}})[0] < 300
        assert hub.post("/v1/queues/pushed/messages", {"payload": "x"})[0] < 300
        wait_until("all have called", lambda: set(service.paths) >= {"/sink", "/push", "/trace"}, 60)
        assert (count := opens()) == 1, count

        subprocess.run(["openssl", "x509", "-in", others.device[0], "-out", bundle], check=True)
        assert login() == unavailable, "its CA was taken out of the file"
        hashed = subprocess.check_output(["openssl", "x509", "-hash", "-noout", "-in", ours.ca], text=True).strip()
        shutil.copy(ours.ca, folder / f"{hashed}.0")
        assert login() == denied, "its CA is in the folder"
        (folder / f"{hashed}.0").unlink()
        assert login() == unavailable, "its CA was taken out of the folder"


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    run_tests(chosen_tests(sys.modules[__name__]))
