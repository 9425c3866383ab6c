"""An MQTT 3.1.1 or 5.0 connection that can leave any exchange half done."""
import math
import select
import struct

from auth_clients import Wire, prop_text
from raw_client import (CONNACK, PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBACK, SUBSCRIBE, Will, connect_packet,
                        packet, sized, text)
from released.report import Json, shown

DAY_S = 86_400
YEAR_S = 365 * DAY_S
NO_LOCAL, RETAIN_AS_PUBLISHED = 4, 8
FORMAT, EXPIRY, SUBSCRIPTION_ID, WILL_DELAY, USER_PROPERTY = 0x01, 0x02, 0x0B, 0x18, 0x26
TEXTS = {0x03: "content type", 0x08: "response topic", 0x09: "correlation data"}


def seconds(identifier: int, value: int) -> bytes:
    return struct.pack(">BI", identifier, value)


EVERY_PROPERTY: bytes = (bytes([FORMAT, 0]) + seconds(EXPIRY, 100 * DAY_S) + prop_text(0x03, "image/png")
                         + prop_text(0x08, "reply/here") + prop_text(0x09, b"\0\xff")
                         + prop_text(USER_PROPERTY, "unit") + text("°C") + prop_text(USER_PROPERTY, "unit") + text("K"))


def split_text(data: bytes) -> tuple[bytes, bytes]:
    end = 2 + int.from_bytes(data[:2], "big")
    return data[2:end], data[end:]


def message(topic: str, payload: bytes, qos: int, properties: bytes = b"", retain: bool = False) -> Json:
    """A delivery as it is written down and compared. Its expiry counts down, so that is in whole days."""
    read: list[list[object]] = []
    while properties:
        identifier, properties = properties[0], properties[1:]
        if identifier in (FORMAT, SUBSCRIPTION_ID):
            read.append(["format" if identifier == FORMAT else "subscription", properties[0]])
            properties = properties[1:]
        elif identifier == EXPIRY:
            read.append(["days left", math.ceil(int.from_bytes(properties[:4], "big") / DAY_S)])
            properties = properties[4:]
        elif identifier == USER_PROPERTY:
            name, properties = split_text(properties)
            value, properties = split_text(properties)
            read.append(["user", shown(name), shown(value)])
        else:
            value, properties = split_text(properties)
            read.append([TEXTS[identifier], shown(value)])
    read.sort(key=lambda one: str(one[0]))
    return {"topic": topic, "payload": shown(payload), "qos": qos, "retain": retain, "properties": read}


def by_topic(messages: list[Json]) -> list[Json]:
    """Keeps just the order that MQTT promises: that within one topic and QoS."""
    return sorted(messages, key=lambda one: (one["topic"], one["qos"]))


class Connection(Wire):
    """It ends without DISCONNECT, as that of a device which loses its network."""

    def __init__(self, port: int, version: int, host: str = "127.0.0.1") -> None:
        super().__init__(port, timeout=60, host=host)
        self.version = version
        self.present = False
        self.acknowledges = True
        self.messages: list[Json] = []
        self.message_ids: list[int] = []
        self.released_ids: list[int] = []

    def __enter__(self) -> "Connection":
        return self

    def connect(self, client: str, will: Will | None, password: str, user: str = "",
                properties: bytes = b"") -> int:
        """Returns CONNACK's code. A client with a name has a lasting session."""
        self.send(connect_packet(client, user or client if password else None, password or None, self.version,
                                 properties, clean=not client, keep_alive_s=0, expiry_s=YEAR_S if client else 0,
                                 will=will))
        answer = self._answer(CONNACK)
        self.present = bool(answer[0])
        return answer[1]

    def subscribe(self, topic_filter: str, options: int, properties: bytes = b"") -> None:
        body = b"\0\1" + self._properties(properties) + text(topic_filter) + bytes([options])
        self.send(packet(SUBSCRIBE << 4 | 2, body))
        code = self._answer(SUBACK)[-1]
        assert code == options & 3, f"SUBACK {code:#x} for {topic_filter}"

    def offer(self, topic: str, payload: bytes, flags: int, packet_id: int, properties: bytes = b"") -> int:
        """A publish as far as its PUBACK or PUBREC, whose reason code it returns."""
        body = text(topic) + struct.pack(">H", packet_id) + self._properties(properties) + payload
        self.send(packet(PUBLISH << 4 | flags, body))
        code = self._answer(PUBREC if flags & 4 else PUBACK)[2:3]
        assert code < b"\x80", f"the publish to {topic} is refused with 0x{code.hex()}"
        return int.from_bytes(code, "big")

    def release(self, packet_id: int) -> None:
        self.step(PUBREL, packet_id)
        self._answer(PUBCOMP)

    def publish(self, topic: str, payload: bytes, qos: int = 1, properties: bytes = b"", retain: bool = False) -> None:
        self.offer(topic, payload, qos << 1 | retain, 1, properties)
        if qos == 2:
            self.release(1)

    def publish_at_once(self, topic: str, payloads: list[bytes]) -> None:
        """At QoS 1; no more than the hub's Receive Maximum."""
        for packet_id, payload in enumerate(payloads, 1):
            body = text(topic) + struct.pack(">H", packet_id) + self._properties(b"") + payload
            self.send(packet(PUBLISH << 4 | 2, body))
        codes = [self._answer(PUBACK)[2:3] for _ in payloads]
        assert max(codes) < b"\x80", f"a publish to {topic} is refused with 0x{max(codes).hex()}"

    def step(self, kind: int, packet_id: int) -> None:
        self.send(packet(kind << 4 | (2 if kind == PUBREL else 0), struct.pack(">H", packet_id)))

    def poll(self) -> "Connection":
        """Takes the packets that have come."""
        while self.buffer or select.select([self.socket], [], [], 0)[0]:
            self._take()
        return self

    def _properties(self, properties: bytes) -> bytes:
        return sized(properties) if self.version == 5 else b""

    def _answer(self, wanted: int) -> bytes:
        while True:
            kind, body = self._take()
            if kind == wanted:
                return body

    def _take(self) -> tuple[int, bytes]:
        received = self.receive()
        if received is None:
            raise ConnectionError("the hub has closed the connection")
        first, body = received
        if first >> 4 == PUBLISH:
            self._take_message(first >> 1 & 3, bool(first & 1), body)
        elif first >> 4 == PUBREL:
            self.released_ids.append(int.from_bytes(body[:2], "big"))
            if self.acknowledges:
                self.step(PUBCOMP, self.released_ids[-1])
        return first >> 4, body

    def _take_message(self, qos: int, retain: bool, body: bytes) -> None:
        topic, rest = split_text(body)
        packet_id, rest = (int.from_bytes(rest[:2], "big"), rest[2:]) if qos else (0, rest)
        end = 1 + rest[0] if self.version == 5 else 0
        self.messages.append(message(topic.decode(), rest[end:], qos, rest[1:end], retain))
        self.message_ids.append(packet_id)
        if qos and self.acknowledges:
            self.step(PUBACK if qos == 1 else PUBREC, packet_id)
