"""What the tests of the hub's own MQTT bridge share."""
import contextlib
import json
import socket
import struct
import threading

from ports import reserved_port
from raw_client import PUBACK, PUBCOMP, PUBLISH, packet, take_packets, text
from wire import Wire

QUICK_RETRY = {"initial_ms": 100, "max_ms": 500}


def bridge(port, **settings):
    return {"sink": "up", "type": "mqtt", "host": "127.0.0.1", "port": port, "client_id": "edge", "retry": QUICK_RETRY,
            **settings}


def publish_numbers(at, topic_of, numbers, window=500):
    """Publishes each number at QoS 1, and returns when all are acknowledged. Each PUBACK must say yes."""
    wire = Wire(at, "numbers", clean=True, expiry=0, limit_s=120).accepted()
    wire.socket.settimeout(120)
    for first in range(0, len(numbers), window):
        some = numbers[first:first + window]
        wire.socket.sendall(b"".join(packet(PUBLISH << 4 | 2, text(topic_of(n)) + struct.pack(">H", i) + b"\0%d" % n)
                                     for i, n in enumerate(some, 1)))
        for _ in some:
            kind, body = wire.read(120)
            assert kind == PUBACK and body[2:3] < b"\x80", (some[0], kind, body)
    wire.close()


class Line:
    """The way to a broker, which is cut until `with line`.

    If it `watches`, `acknowledged` gets each message of sink_rig's devices that the broker has acknowledged, as
    (delivery id, device, n).
    """

    def __init__(self, broker, watches=False):
        self.broker, self.watches = broker, watches
        self.port = reserved_port()
        self.acknowledged = []

    def __enter__(self):
        self.listener = socket.create_server(("127.0.0.1", self.port))
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=[self.listener.accept()[0]], daemon=True).start()

    def _serve(self, near):
        with near, contextlib.suppress(OSError), socket.create_connection(self.broker.address) as far:
            in_flight = {}
            back = threading.Thread(target=self._pass, args=[far, near, in_flight], daemon=True)
            back.start()
            self._pass(near, far, in_flight)
            back.join()

    def _pass(self, source, target, in_flight):
        buffer = bytearray()
        with contextlib.suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while received := source.recv(1 << 18):
                buffer += received if self.watches else b""
                for first, body in take_packets(buffer):
                    self._note(first >> 4, body, in_flight)
                target.sendall(received)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)

    def _note(self, kind, body, in_flight):
        if kind == PUBLISH:
            at = 2 + struct.unpack(">H", body[:2])[0]
            delivery, payload = body.split(text("causeway-delivery-id") + b"\0\x1d")[1].split(b"{", 1)
            message = json.loads(b"{" + payload)
            in_flight[body[at:at + 2]] = (delivery, message["device"], message["n"])
        elif kind == PUBCOMP:
            self.acknowledged.append(in_flight.pop(body[:2]))
