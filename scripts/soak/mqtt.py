"""Publishers and subscribers of MQTT 3.1.1 and 5.0 over each transport.

They join those of heavy/devices.py, so the history judges them, and they must be served after each fault.
"""
import itertools
import ssl
import time
from typing import Any

from fleet import Device, Publisher, Subscriber
from heavy.devices import SILENCE_S, Devices
from soak.listeners import MQTT_PORTS, PRODUCT, Listeners
from soak.worker import SENDER_NUMBERS
from websocket_stream import WebSocketStream

RATE = 4  # of each publisher
STAY_S = 15


class Roaming(Device):
    """It speaks over any transport, and drops its connection after STAY_S, so that connections come and go."""
    socket: Any

    def over(self, transport: str, tls: ssl.SSLContext) -> None:
        self.transport, self.tls = transport, tls
        self.addresses: list[tuple[str, int]] = [(host, MQTT_PORTS[transport]) for host, _ in self.addresses]

    def _serve(self) -> None:
        try:
            super()._serve()
        finally:
            if self.socket:
                self.socket.close()

    def _connect(self) -> None:
        if self.transport in ("tls", "wss"):
            self.socket = self.tls.wrap_socket(self.socket, server_hostname=self.addresses[self.address][0])
        if self.transport in ("ws", "wss"):
            self.socket = WebSocketStream(self.socket)
        super()._connect()
        self.leaves_at = time.monotonic() + STAY_S

    def work(self) -> Any:
        if time.monotonic() > self.leaves_at:
            raise OSError("it has stayed long enough")
        return super().work()


class RoamingPublisher(Roaming, Publisher):
    pass


class RoamingSubscriber(Roaming, Subscriber):
    pass


def add_clients(devices: Devices, listeners: Listeners) -> list[RoamingPublisher]:
    """Before `devices` start. Each transport gets a publisher of each version and QoS 1 or 2, and a subscriber."""
    addresses, tls = listeners.cluster.addresses, listeners.tls()
    publishers = []
    for index, (transport, version) in enumerate(itertools.product(MQTT_PORTS, (4, 5))):
        name, qos = f"mqtt{version}-{transport}", 1 + (index + index // 2) % 2
        publishers.append(RoamingPublisher(name, addresses(1 + index), devices.history, [f"{PRODUCT}/{name}/mqtt"], qos,
                                           next(SENDER_NUMBERS), RATE, version=version, silence_s=SILENCE_S))
        publishers[-1].over(transport, tls)
    devices.publishers += publishers
    for index, transport in enumerate(MQTT_PORTS):
        subscriber = RoamingSubscriber(f"app-{transport}", addresses(1 + index), devices.history, f"{PRODUCT}/+/mqtt",
                                       1 + index // 2, version=4 + index % 2, silence_s=SILENCE_S)
        subscriber.over(transport, tls)
        devices.owed[subscriber] = publishers
    return publishers
