"""Devices with small buffers and slow links: the size of TLS records and WebSocket frames, and how much lies in front
of an answer.

Usage: small_devices_test.py PATH_OF_CAUSEWAY [TEST…]
"""
import contextlib
import select
import socket
import ssl
import struct
import subprocess
import sys
import threading
import time

from client import Client
from hub import hub_with, wait_until
from raw_client import CONNACK, PUBACK, PUBLISH, SUBACK, SUBSCRIBE, connect_packet, cut_packet, packet, text
from runner import run_tests
from websocket_stream import WebSocketStream

PROGRAM = sys.argv[1]
PINGREQ, PINGRESP = 12, 13


class Tap:
    """Passes one TLS connection on to a port, and keeps what the hub sends."""

    def __init__(self, port):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.down = bytearray()
        threading.Thread(target=self._run, args=[port], daemon=True).start()

    def _run(self, port):
        with self.listener, self.listener.accept()[0] as client, socket.create_connection(("127.0.0.1", port)) as hub:
            threading.Thread(target=self._copy, args=[client, hub, bytearray()], daemon=True).start()
            self._copy(hub, client, self.down)

    @staticmethod
    def _copy(source, target, kept):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                kept += data
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)

    def longest(self):
        """Of the records of type 23, which is all that is encrypted in TLS 1.3, with their header."""
        at = most = 0
        while at + 5 <= len(self.down):
            size = 5 + int.from_bytes(self.down[at + 3:at + 5], "big")
            most = max(most, size) if self.down[at] == 23 else most
            at += size
        return most


class GnuTls:
    """gnutls-cli as a socket. It names its record size, and fails on a record that is larger."""

    def __init__(self, hub, port, version, record_size):
        self.process = subprocess.Popen(
            ["gnutls-cli", "--logfile", str(hub.folder / "gnutls.log"), "--x509cafile", hub.certificates.ca,
             "--priority", f"NORMAL:-VERS-ALL:+VERS-TLS{version}", "--recordsize", str(record_size),
             "--port", str(port), "127.0.0.1"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
        self.sendall, self.recv = self.process.stdin.write, self.process.stdout.read
        self.limit = threading.Timer(60, self.process.kill)
        self.limit.start()

    def close(self):
        self.limit.cancel()
        self.process.kill()
        self.process.communicate()


def open_stream(hub, kind="tcp", port=None, receive_buffer=None):
    stream = socket.socket()
    stream.settimeout(30)
    if receive_buffer:
        stream.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
    stream.connect(("127.0.0.1", port or getattr(hub, kind)))
    if kind in ("tls", "wss"):
        stream = ssl.create_default_context(cafile=hub.certificates.ca).wrap_socket(stream, server_hostname="localhost")
    return WebSocketStream(stream) if kind in ("ws", "wss") else stream


class Device:
    """A client of MQTT 3.1.1 that reads and answers only when it is told to."""

    def __init__(self, stream, name, clean=False, password=None):
        self.stream, self.buffer = stream, b""
        self.longest_read = 0  # over WebSocket, a frame
        self.payloads, self.unacknowledged = [], []
        stream.sendall(connect_packet(name, password and name, password, 4, clean=clean, keep_alive_s=0))
        kind, body = self.read()
        assert (kind, body[1]) == (CONNACK, 0), (kind, body)

    def read(self):
        while not (cut := cut_packet(self.buffer)):
            more = self.stream.recv(65536)
            assert more, "the connection has ended"
            self.longest_read = max(self.longest_read, len(more))
            self.buffer += more
        first, body, self.buffer = cut
        if first >> 4 == PUBLISH:
            at = 2 + int.from_bytes(body[:2], "big")
            if first & 6:
                self.unacknowledged.append(body[at:at + 2])
                at += 2
            self.payloads.append(body[at:])
        return first >> 4, body

    def bytes_before(self, kind):
        """Of the payloads that it has got on this connection when such a packet comes."""
        while self.read()[0] != kind:
            pass
        return sum(map(len, self.payloads))

    def subscribe(self, topic, qos=1):
        self.stream.sendall(packet(SUBSCRIBE << 4 | 2, b"\0\1" + text(topic) + bytes([qos])))
        return self.bytes_before(SUBACK)

    def ping(self):
        self.stream.sendall(packet(PINGREQ << 4, b""))
        return self.bytes_before(PINGRESP)

    def receive(self, payloads):
        """Acknowledges and reads until it has as many, which must be these."""
        while True:
            if self.unacknowledged:
                self.stream.sendall(b"".join(packet(PUBACK << 4, one) for one in self.unacknowledged))
                self.unacknowledged = []
            if len(self.payloads) >= len(payloads):
                break
            self.read()
        assert self.payloads == payloads


def numbered(count, size):
    return [str(number).encode().ljust(size, b".") for number in range(count)]


def publish(hub, topic, payloads, qos=1):
    with open_stream(hub) as stream:
        publisher = Device(stream, "publisher", clean=True)
        stream.sendall(b"".join(packet(PUBLISH << 4 | qos << 1, text(topic) + struct.pack(">H", number) * qos + payload)
                                for number, payload in enumerate(payloads, 1)))
        for _ in payloads if qos else []:
            publisher.bytes_before(PUBACK)
        publisher.ping()


def leave_waiting(hub, name, payloads, **login):
    """A session of this name has these messages in its inbox."""
    with open_stream(hub) as stream:
        Device(stream, name, **login).subscribe(name)
    wait_until("it has left", lambda: hub.metrics()["causeway_connections"] == 0)
    publish(hub, name, payloads)


def test_records_fit_into_4_kib_unless_a_message_does_not():
    for options, longest, least, most in (({}, 3900, 4000, 4096), ({"tls_hand_over": False}, 100, 4000, 4096),
                                          ({}, 5000, 5000, 5096), ({}, 40_000, 16384, 16410),
                                          ({"tls_record_bytes_max": 1000}, 40_000, 1000, 1024),
                                          ({"tls_record_bytes_max": 16384}, 100, 6000, 16410)):
        hub = hub_with(PROGRAM, "tcp", "tls", "wss")
        for listener in hub.config["listeners"][1:]:
            listener.update(options)
        with hub:
            for kind in ("tls", "wss"):
                payloads = numbered(60, 100) + [b"x" * longest]
                leave_waiting(hub, kind, payloads)
                tap = Tap(getattr(hub, kind))
                with contextlib.closing(open_stream(hub, kind, tap.port)) as stream:
                    Device(stream, kind).receive(payloads)
                assert least < tap.longest() <= most, (options, kind, tap.longest())


def test_a_frame_has_one_packet():
    with hub_with(PROGRAM, "tcp", "ws") as hub:
        payloads = [b"x" * 20_000] + numbered(200, 100)
        leave_waiting(hub, "framed", payloads)
        with contextlib.closing(open_stream(hub, "ws")) as stream:
            device = Device(stream, "framed")
            device.read()
            device.longest_read = 0
            device.receive(payloads)  # one acknowledgement lets many go at once
        assert device.longest_read == 112, device.longest_read


def test_gnutls_gets_the_record_size_that_it_asks_for():
    with hub_with(PROGRAM, "tcp", "tls") as hub:
        # At 512 it sends max_fragment_length too.
        for version, size, overhead in (("1.2", 700, 29), ("1.3", 700, 22), ("1.2", 512, 29), ("1.3", 512, 22)):
            name, payloads = f"gnutls-{version}-{size}", numbered(60, 100) + [b"x" * 5000]
            leave_waiting(hub, name, payloads)
            tap = Tap(hub.tls)
            with contextlib.closing(GnuTls(hub, tap.port, version, size)) as stream:
                Device(stream, name).receive(payloads)
            assert tap.longest() == size + overhead, (name, tap.longest())


def test_answers_do_not_wait_behind_an_inbox():
    payloads = numbered(1500, 1000)
    for options, most in (({}, 16384), ({"inflight_bytes_max": 3000}, 3000)):
        with hub_with(PROGRAM, "tcp", **options) as hub:
            leave_waiting(hub, "away", payloads)
            with open_stream(hub) as stream:
                began = time.monotonic()
                device = Device(stream, "away")
                ahead = max(device.subscribe("more"), device.ping())
                doublings = 0 if options else int((time.monotonic() - began) / 2.9)  # on a stalled machine
                assert ahead <= most << doublings, ahead
                device.receive(payloads)


def test_a_client_that_acknowledges_only_whole_batches():
    with hub_with(PROGRAM, "tcp") as hub:
        leave_waiting(hub, "batches", numbered(30, 1000))
        with open_stream(hub) as stream:
            device = Device(stream, "batches")
            while len(device.payloads) < 30:
                device.read()


def test_an_app_that_acknowledges_every_two_seconds_gets_whole_windows():
    with hub_with(PROGRAM, "tcp") as hub:
        leave_waiting(hub, "rounds", numbered(5000, 500))
        with open_stream(hub) as stream:
            app, counts = Device(stream, "rounds"), []
            while len(counts) < 10 and 1024 not in counts:
                while app.buffer or select.select([stream], [], [], 2)[0]:
                    app.read()
                counts.append(len(app.unacknowledged))
                app.receive(app.payloads)
            assert max(counts) == 1024, counts


def test_a_clean_app_that_is_far_behind_gets_everything():
    payloads = numbered(1200, 10_000)
    hub = hub_with(PROGRAM, "tcp")
    hub.config.setdefault("limits", {})["inflight_max"] = 20
    with hub:
        # With ten at a time no entry is a burst, and it is the gateway that asks for the inbox.
        for name, suffix, at_once in (("wildcard", "/#", 1200), ("burst", "", 1200), ("steady", "", 10)):
            with open_stream(hub) as stream:
                app = Device(stream, name, clean=True)
                app.subscribe(f"fleet/{name}{suffix}")
                for first in range(0, len(payloads), at_once):
                    publish(hub, f"fleet/{name}", payloads[first:first + at_once])
                app.receive(payloads[:600])
                shown = hub.read(f"/v1/clients/{name}")
                assert shown["in_flight"] <= 20 < shown["inbox_messages"], shown
                app.receive(payloads)


def test_answers_pass_what_a_slow_link_has_not_taken():
    payloads = numbered(1000, 500) + numbered(500, 3000)  # those above 1 KiB are written by reference
    for options, most in (({}, 400_000), ({"inflight_bytes_max": 4096}, 30_000)):
        with hub_with(PROGRAM, "tcp", "tls", "ws", "wss", **options) as hub:
            watcher = Client().connect(hub)
            watcher.subscribe("asked")
            for done, kind in enumerate(("tcp", "tls", "ws", "wss")):
                with contextlib.closing(open_stream(hub, kind, receive_buffer=4096)) as stream:
                    device = Device(stream, kind, clean=True)
                    device.subscribe(kind, 0)
                    publish(hub, kind, payloads, 0)
                    wait_until("all is written", lambda: hub.metrics()['causeway_deliveries_total{qos="0"}'] ==
                               (done + 1) * len(payloads) + done)
                    stream.sendall(packet(PINGREQ << 4, b"") + packet(PUBLISH << 4, text("asked")))
                    wait_until("the hub has read the ping", lambda: len(watcher.messages) > done)
                    ahead = device.bytes_before(PINGRESP)
                    print(f"        {kind} {options}: {ahead} bytes before PINGRESP")
                    assert ahead <= most
                    device.receive(payloads)
            watcher.disconnect()


def product(bytes_max):
    return {"auth": ["password"], "permissions": [{"effect": "allow", "action": "both", "topics": ["#"]}],
            "limits": {"inflight_bytes_max": bytes_max}}


def test_a_products_limit_counts_if_it_is_lower_and_at_once():
    hashed = subprocess.run([PROGRAM, "device", "hash-password"], input="correct horse battery\n", text=True,
                            capture_output=True, check=True).stdout.strip()
    with hub_with(PROGRAM, "tcp", auth=["password"], inflight_bytes_max=5500) as hub:
        assert hub.send("PUT", "/v1/products/p", product(2500))[0] == 201
        assert hub.read("/v1/products/p")["limits"]["inflight_bytes_max"] == 2500
        assert hub.send("PUT", "/v1/devices/p/d", {"product": "p", "name": "d", "passwords": [hashed]})[0] == 200
        payloads = numbered(100, 1000)
        leave_waiting(hub, "p/d", payloads, password="correct horse battery")
        with open_stream(hub) as stream:
            device = Device(stream, "p/d", password="correct horse battery")
            device.subscribe("more")
            assert device.ping() == 2000
            assert hub.send("PUT", "/v1/products/p", product(1 << 20))[0] == 200
            wait_until("it is checked again", lambda: hub.metrics()["causeway_auth_rechecked_total"] > 0)
            stream.sendall(packet(PUBACK << 4, device.unacknowledged.pop(0)))
            assert device.ping() == 1000 + 5000
            device.receive(payloads)


TESTS = [value for name, value in list(globals().items()) if name.startswith("test_")]
if __name__ == "__main__":
    run_tests([test for test in TESTS if not sys.argv[2:] or test.__name__ in sys.argv[2:]])
