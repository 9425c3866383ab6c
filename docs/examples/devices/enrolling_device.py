"""A device that gets its certificate from the hub, renews it when that is due, and reports a temperature.

    ENROLMENT_SECRET=... python3 enrolling_device.py --ca hub/certs/ca.crt --product plant --name 7 --folder keys

It needs paho-mqtt 1.6 or 2, and cryptography. A power cut never leaves it without a way in, because it keeps two files:

    next.pem      A new key, stored before the device asks. The hub gives the same key its certificate again.
                  That is added before the device connects with it, because connecting ends the former one.
    current.pem   What next.pem becomes once it has connected.
"""
import argparse
import json
import os
import random
import time
from pathlib import Path
from typing import Any

import paho.mqtt.client as mqtt
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--host", default="localhost", help="a name that is in the hub's certificate")
parser.add_argument("--port", type=int, default=8883)
parser.add_argument("--ca", required=True, help="the hub's ca.crt")
parser.add_argument("--product", default="devices")
parser.add_argument("--name", default="dev1")
parser.add_argument("--folder", type=Path, required=True, help="where the device keeps its keys")
parser.add_argument("--every", type=float, default=5, help="seconds between readings, and between attempts")
options = parser.parse_args()
DEVICE = f"{options.product}/{options.name}"
CURRENT, NEXT = options.folder / "current.pem", options.folder / "next.pem"
PEM = serialization.Encoding.PEM
PATIENCE_S = 30


class Connection:
    """It logs in with the key and certificate in `identity`, or without one with the one-time secret."""

    def __init__(self, identity: Path | None) -> None:
        self.received: dict[str, Any] = {}  # the last of each kind
        callbacks = getattr(mqtt, "CallbackAPIVersion", None)  # Paho 1 has none.
        version = {"callback_api_version": callbacks.VERSION2} if callbacks else {}
        self.client = mqtt.Client(client_id=DEVICE, **version)
        self.client.on_connect = lambda _client, _data, _flags, reason, *_: self.received.update(connack=reason)
        self.client.on_message = lambda _client, _data, one: self.received.update({one.topic: one.payload})
        self.client.tls_set(options.ca, certfile=str(identity) if identity else None)
        if not identity:
            self.client.username_pw_set(f"$enrol/{DEVICE}", os.environ["ENROLMENT_SECRET"])
        self.client.connect(options.host, options.port)
        if not self.wait_for("connack") or self.received["connack"] != 0:
            raise ConnectionError("the hub has not accepted the login")

    def wait_for(self, *kinds: str, seconds: float = PATIENCE_S) -> bool:
        end = time.monotonic() + seconds
        while not self.received.keys() & kinds and time.monotonic() < end:
            if self.client.loop(0.1) != mqtt.MQTT_ERR_SUCCESS:
                raise ConnectionError(f"the connection has ended, after CONNACK {self.received.get('connack')}")
        return bool(self.received.keys() & kinds)


def rename(source: Path, target: Path) -> None:
    os.replace(source, target)
    folder = os.open(options.folder, os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)


def store_next(content: bytes) -> None:
    """After a power cut the file has its former content or the new one."""
    draft = NEXT.with_suffix(".draft")
    with open(draft, "wb") as file:
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    rename(draft, NEXT)


def key_pem(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())


def fetch_certificate(connection: Connection) -> None:
    if not NEXT.exists():
        store_next(key_pem(ec.generate_private_key(ec.SECP256R1())))
    key = serialization.load_pem_private_key(NEXT.read_bytes(), None)
    assert isinstance(key, ec.EllipticCurvePrivateKey)
    subject = x509.Name([x509.NameAttribute(x509.oid.NameOID.COMMON_NAME, options.name)])
    request = x509.CertificateSigningRequestBuilder().subject_name(subject).sign(key, hashes.SHA256())
    connection.client.publish("$certificate/request", request.public_bytes(PEM))
    connection.wait_for("$certificate/accepted", "$certificate/rejected")
    connection.client.disconnect()
    if "$certificate/accepted" not in connection.received:
        raise ConnectionError(f"no certificate: {connection.received.get('$certificate/rejected', 'no answer')}")
    store_next(key_pem(key) + json.loads(connection.received["$certificate/accepted"])["certificate"].encode())


def connect_with_next() -> Connection | None:
    if not NEXT.exists() or b"BEGIN CERTIFICATE" not in NEXT.read_bytes():
        return None
    try:
        connection = Connection(NEXT)
    except OSError as error:
        print("the new certificate does not connect:", error, flush=True)
        return None
    rename(NEXT, CURRENT)
    return connection


def run_one_connection() -> None:
    connection = connect_with_next() or Connection(CURRENT if CURRENT.exists() else None)
    if CURRENT.exists() and not NEXT.exists():
        print(f"connected with {x509.load_pem_x509_certificate(CURRENT.read_bytes()).serial_number:x}", flush=True)
        while not connection.wait_for("$certificate/due", seconds=options.every):
            connection.client.publish(f"{DEVICE}/up", json.dumps({"temp": round(random.uniform(18, 25), 1)}), qos=1)
    fetch_certificate(connection)


os.umask(0o077)
options.folder.mkdir(exist_ok=True)
if not CURRENT.exists() and "ENROLMENT_SECRET" not in os.environ:
    parser.error("put the device's one-time secret into the variable ENROLMENT_SECRET")
while True:
    try:
        run_one_connection()
    except OSError as error:
        print(error, flush=True)
    time.sleep(options.every * random.uniform(0.1, 1))  # A fleet must not come back all at once.
