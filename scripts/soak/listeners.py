"""What the clients need to get in: a listener for each protocol on each node, certificates, a product and a token."""
import json
import ssl

from rig import kafka
from rig.cluster import Cluster
from rig.process import output_of, require, wait_until
from rig.report import Json
from soak.client import Client

PRODUCT = "soak"
SECRET = "correct-horse-16"  # the password and the pre-shared key of every device
API_PORT = 8080
MQTT_PORTS = {"tcp": 1883, "tls": 8883, "ws": 8083, "wss": 8084}
HTTPS_PORT = 8443
COAP_PORTS = {"udp": 5683, "dtls": 5684}
LISTENERS: dict[int, Json] = {
    MQTT_PORTS["tls"]: {"type": "tls", "anonymous": True, "auth": ["x509"], "verify": "optional"},
    MQTT_PORTS["ws"]: {"type": "ws", "anonymous": True, "plaintext": True},
    MQTT_PORTS["wss"]: {"type": "wss", "anonymous": True},
    HTTPS_PORT: {"protocol": "http", "type": "tls", "auth": ["password"]},
    COAP_PORTS["udp"]: {"protocol": "coap", "type": "udp", "auth": ["password"], "plaintext": True},
    COAP_PORTS["dtls"]: {"protocol": "coap", "type": "dtls", "auth": ["psk"]}}


class Listeners:
    def __init__(self, cluster: Cluster) -> None:
        """Before the nodes start."""
        self.cluster, self.nodes = cluster, cluster.nodes
        self.certs = kafka.issue_certificate(cluster.program, cluster.folder, [node.host for node in self.nodes])
        self.token: Json = {}  # of an admin, with keys for SQS
        kafka.add_listener(cluster)
        server = {"certificate": f"{self.certs}/server.crt", "private_key": f"{self.certs}/server.key"}
        for node in self.nodes:
            file = node.folder / "config.json"
            config = json.loads(file.read_text())
            for port, keys in LISTENERS.items():
                config["listeners"].append({"bind": f"{node.host}:{port}", **keys,
                                            **({} if "plaintext" in keys else server),
                                            **({"client_ca": f"{self.certs}/ca.crt"} if "verify" in keys else {})})
            file.write_text(json.dumps(config, indent=2) + "\n")

    def define(self) -> None:
        """Once the nodes serve."""
        own = [{"effect": "allow", "action": "publish", "topics": ["${product}/${device}/up"]}]
        self._make("PUT", f"/v1/products/{PRODUCT}",
                   {"auth": ["x509", "password", "psk"], "shadows": True, "commands": True, "permissions": own})
        self.token = self._make("POST", "/v1/tokens", {"role": "admin", "sqs": True})
        wait_until("every node has the token",
                   lambda: all(self.token["id"] in str(node.get("/v1/tokens")) for node in self.nodes), 60, 0.1)

    def _make(self, method: str, path: str, body: Json) -> Json:
        status, answer = wait_until(path, lambda: (got := self.nodes[0].send(method, path, body))[0] != 503 and got, 60)
        require(status in (200, 201), f"{method} {path}: {status} {answer}")
        return dict(answer)

    def register(self, name: str, **tags: str) -> str:
        """Adds a device, and returns its key."""
        self._make("PUT", f"/v1/devices/{PRODUCT}/{name}", {"password": SECRET, "secrets": [SECRET], "tags": tags})
        return f"{PRODUCT}/{name}"

    def tls(self, device: str | None = None) -> ssl.SSLContext:
        """With the key of a device, the context shows a certificate of that device."""
        context = ssl.create_default_context(cafile=self.certs / "ca.crt")
        if device:
            files = json.loads(output_of(self.cluster.program, "cert", "issue-device", "--dir", self.certs,
                                         "--id", device, "--json"))
            context.load_cert_chain(files["certificate"], files["private_key"])
        return context

    def api(self) -> Client:
        return Client(self.nodes, API_PORT, f"Bearer {self.token['token']}")
