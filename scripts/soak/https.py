"""Devices that speak HTTP over TLS: one publishes, and one reports to its shadow."""
import base64

from rig.process import require
from soak.client import Client
from soak.listeners import HTTPS_PORT, SECRET, Listeners
from soak.worker import Sender


class HttpPublisher(Sender):
    def __init__(self, listeners: Listeners, name: str = "http") -> None:
        super().__init__(name)
        self.key = listeners.register(name)
        login = base64.b64encode(f"{self.key}:{SECRET}".encode()).decode()
        self.device = Client(listeners.nodes, HTTPS_PORT, f"Basic {login}", listeners.tls())

    def send(self, number: int) -> None:
        self.device.ask("POST", f"/topics/{self.key}/up", number)


class ShadowReporter(HttpPublisher):
    """An app must then read that state, or a later version: an update that got no answer may still be applied."""
    pause_s = 0.5

    def __init__(self, listeners: Listeners) -> None:
        super().__init__(listeners, "reporter")
        self.app = listeners.api()

    def send(self, number: int) -> None:
        made = self.device.ask("POST", f"/topics/{self.key}/$shadow/update", {"state": {"reported": {"n": number}}})
        read = self.app.ask("GET", f"/v1/devices/{self.key}/shadow")
        require(read["version"] > made["version"]
                or (read["version"], read["state"]["reported"]) == (made["version"], {"n": number}),
                f"the device was told {made}, and an app then read {read}")
