"""MQTT packets for clients on a bare socket: one way to write them, and one to cut them from a stream. No I/O."""
import struct
from typing import NamedTuple


class Will(NamedTuple):
    topic: str
    payload: str | bytes
    qos: int = 0
    retain: bool = False
    properties: bytes = b""


def sized(body: bytes) -> bytes:
    """Puts its length in front, as a Variable Byte Integer."""
    size, length = len(body), b""
    while size >= 128:
        size, length = size >> 7, length + bytes([size & 127 | 128])
    return length + bytes([size]) + body


def packet(first: int, body: bytes = b"") -> bytes:
    return bytes([first]) + sized(body)


def text(value: str | bytes) -> bytes:
    data = value.encode() if isinstance(value, str) else value
    return struct.pack(">H", len(data)) + data


def connect_packet(client_id: str, user: str | None = None, password: str | None = None, version: int = 5,
                   properties: bytes = b"", clean: bool = True, *, keep_alive_s: int = 60,
                   expiry_s: int | None = None, will: Will | None = None) -> bytes:
    """`version` is the protocol level. Below 5, the properties and the session's expiry are left out."""
    def if_known(some: bytes) -> bytes:
        return sized(some) if version >= 5 else b""
    flags, payload = clean << 1, text(client_id)
    if will:
        flags |= 4 | will.qos << 3 | will.retain << 5
        payload += if_known(will.properties) + text(will.topic) + text(will.payload)
    for flag, value in (0x80, user), (0x40, password):
        if value is not None:
            flags, payload = flags | flag, payload + text(value)
    expiry = b"" if expiry_s is None else struct.pack(">BI", 0x11, expiry_s)
    head = text("MQIsdp" if version == 3 else "MQTT") + struct.pack(">BBH", version, flags, keep_alive_s)
    return packet(0x10, head + if_known(expiry + properties) + payload)


def span(data: bytes | bytearray, at: int) -> tuple[int, int] | None:
    """Where the bytes begin and end whose length stands at `at`. None: they are not all here."""
    size = 0
    for index, byte in enumerate(data[at:at + 4]):
        size |= (byte & 127) << 7 * index
        if byte < 128:
            begin = at + index + 1
            return (begin, begin + size) if begin + size <= len(data) else None
    return None


def cut_packet(data: bytes) -> tuple[int, bytes, bytes] | None:
    """The first byte and the body of the first packet, and what follows it. None: it is not whole."""
    body = span(data, 1)
    return None if body is None else (data[0], data[body[0]:body[1]], data[body[1]:])


def take_packets(buffer: bytearray) -> list[tuple[int, bytes]]:
    """Takes all whole packets off the front, each as its first byte and its body."""
    packets, at = [], 0
    while body := span(buffer, at + 1):
        packets.append((buffer[at], bytes(buffer[body[0]:body[1]])))
        at = body[1]
    del buffer[:at]
    return packets
