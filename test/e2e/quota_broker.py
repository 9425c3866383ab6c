"""A stand-in for a broker that takes 100 publishes a second, as AWS IoT does on one connection."""
import contextlib
import socket
import struct
import threading
import time

from raw_client import PUBACK, PUBLISH, packet, take_packets

CONNECT, CONNACK, PINGREQ, PINGRESP = 1, 2, 12, 13
QUOTA = 100


class QuotaBroker:
    """Beyond its quota it answers 0x97 in MQTT 5.0, and nothing in 3.1.1. A new connection gives no new quota.

    Publishes must have QoS 0 or 1, and a number as their payload.
    """

    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.taken, self.discarded = [], 0
        self.tokens, self.filled_at = QUOTA, time.monotonic()

    def __enter__(self):
        threading.Thread(target=self._accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                with self.listener.accept()[0] as client, contextlib.suppress(OSError):
                    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    buffer = bytearray()
                    while received := client.recv(1 << 16):
                        buffer += received
                        client.sendall(b"".join(self._answer(first, body) for first, body in take_packets(buffer)))

    def _answer(self, first, body):
        kind, answered = first >> 4, bool(first & 6)
        if kind == CONNECT:
            self.version = body[6]
            receive_maximum = b"\3\x21" + struct.pack(">H", QUOTA)
            return packet(CONNACK << 4, b"\0\0" + (receive_maximum if self.version == 5 else b""))
        if kind != PUBLISH:
            return packet(PINGRESP << 4, b"") if kind == PINGREQ else b""
        now = time.monotonic()
        self.tokens, self.filled_at = min(QUOTA, self.tokens + QUOTA * (now - self.filled_at)), now
        at = 2 + struct.unpack(">H", body[:2])[0]
        packet_id, rest = body[at:at + 2], body[at + 2 * answered:]
        if self.tokens < 1:
            self.discarded += 1
            return packet(PUBACK << 4, packet_id + b"\x97") if self.version == 5 and answered else b""
        self.tokens -= 1
        self.taken.append(int(rest[1 + rest[0]:] if self.version == 5 else rest))
        return packet(PUBACK << 4, packet_id) if answered else b""
