"""A bare MQTT client of any version, for tests of what the hub refuses."""
import struct

from auth_clients import Wire
from raw_client import connect_packet, packet, text

PING, PONG = b"\xc0\0", (0xD0, b"")


class Speaker(Wire):
    def __init__(self, hub, name, version=5, **options):
        super().__init__(hub.address[1], host=hub.address[0])
        self.properties = b"\0" * (version == 5)
        self.send(connect_packet(name, version=version, **options))
        assert self.connack() == 0

    def publishing(self, topic, payload, qos=1, packet_id=1, retain=False):
        head = text(topic) + struct.pack(">H", packet_id) * (qos > 0) + self.properties
        return packet(0x30 | qos << 1 | retain, head + payload.encode())

    def answer(self):
        """The first byte, packet id, code and reason of an acknowledgement."""
        first, body = self.receive()
        return first, struct.unpack(">H", body[:2])[0], body[2] if body[2:] else 0, body[7:].decode()

    def subscribe(self, *filters, qos=0):
        """Returns the codes."""
        self.send(packet(0x82, b"\0\1" + self.properties + b"".join(text(one) + bytes([qos]) for one in filters)))
        first, body = self.receive()
        assert first == 0x90, (first, body)
        return list(body[2 + len(self.properties):])

    def payloads_until(self, last):
        """Of messages at QoS 0 without properties, before the one that is `last`."""
        payloads = []
        while last not in payloads:
            first, body = self.receive()
            assert first >> 1 == 0x18, (first, body)
            payloads.append(body[2 + struct.unpack(">H", body[:2])[0] + len(self.properties):].decode())
        return payloads[:-1]
