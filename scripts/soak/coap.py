"""A device that publishes by CoAP with libcoap's client, to any node. Over DTLS, each publish has a new handshake."""
import random

from coap_clients import CoapClient, NoResponse
from rig.process import require
from soak.listeners import COAP_PORTS, SECRET, Listeners
from soak.worker import Sender, Unavailable

PATIENCE_S = 3


class CoapPublisher(Sender):
    pause_s = 0.5

    def __init__(self, listeners: Listeners, transport: str) -> None:
        super().__init__(f"coap-{transport}")
        self.key = listeners.register(self.name)
        scheme, login = (("coaps", {"IDENTITY": self.key, "KEY": SECRET}) if transport == "dtls" else
                         ("coap", {"QUERY": f"?u={self.key}&p={SECRET}"}))
        self.clients = [CoapClient("coap-client-openssl", None, f"{scheme}://{node.host}:{COAP_PORTS[transport]}",
                                   login, PATIENCE_S) for node in listeners.nodes]

    def send(self, number: int) -> None:
        client = random.choice(self.clients)
        try:
            code, reason = client.request("post", f"{self.key}/up", str(number))
        except NoResponse as silence:
            raise Unavailable(f"{client.base}: {silence}")
        if code in ("4.29", "5.03", "5.04"):
            raise Unavailable(f"{client.base}: {code} {reason}")
        require(code == "2.04", f"{client.base}: {code} {reason}")
