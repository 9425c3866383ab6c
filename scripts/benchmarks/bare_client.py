"""An MQTT 5.0 client for what the generator cannot do: send a given number of messages, retain them, or be slow."""
import struct
from typing import Self, Sequence

from released.mqtt import Connection
from rig.hub import Hub
from rig.mqtt import packet, text
from rig.process import require

PUBLISH, PUBACK = 3, 4
RECEIVE_MAXIMUM = 0x21
AT_ONCE_MAX = 1000  # below the default of limits.receive_maximum
ANSWER_LIMIT_S = 600


class BareClient(Connection):
    def __init__(self, hub: Hub) -> None:
        super().__init__(hub.tcp, 5)
        self.socket.settimeout(ANSWER_LIMIT_S)
        self.acknowledges = False

    def __enter__(self) -> Self:
        return self

    def log_in(self, name: str = "", receive_maximum: int = 65_535) -> None:
        """A client with a name has a persistent session."""
        code = self.connect(name, None, "", properties=struct.pack(">BH", RECEIVE_MAXIMUM, receive_maximum))
        require(code == 0, f"the login of '{name}' is refused with {code:#x}")

    def publish_all(self, messages: Sequence[tuple[str, bytes]], retain: bool = False) -> None:
        """Sends topics and payloads at QoS 1, and returns when all are acknowledged."""
        for first in range(0, len(messages), AT_ONCE_MAX):
            batch = messages[first:first + AT_ONCE_MAX]
            self.send(b"".join(packet(PUBLISH << 4 | 2 | retain, b"%b%b\0%b" % (text(topic), number.to_bytes(2), body))
                               for number, (topic, body) in enumerate(batch, 1)))
            worst = max(self._answer(PUBACK)[2:3] for _ in batch)
            require(worst < b"\x80", f"a publish is refused with 0x{worst.hex()}")

    def next_payload(self, limit_s: float) -> str | None:
        """Returns the payload of the oldest unacknowledged message as text, or None if none comes in time."""
        self.socket.settimeout(limit_s)
        try:
            if not self.messages:
                self._answer(PUBLISH)
            return str(self.messages[0]["payload"])
        except TimeoutError:
            return None
        finally:
            self.socket.settimeout(ANSWER_LIMIT_S)

    def acknowledge(self) -> None:
        """Acknowledges the message whose payload `next_payload` has returned."""
        del self.messages[0]
        self.step(PUBACK, self.message_ids.pop(0))
