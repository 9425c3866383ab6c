"""Each way in which a device proves who it is, by the hub's clock."""
import base64
import contextlib
import hashlib
import hmac
import http.client
import json
import secrets
import ssl
import subprocess

from auth_clients import Wire, connect_code, scram_code, signed, token
from raw_client import connect_packet
from released.deployment import JWT_KEY, Deployment


def login(hub: Deployment, scheme: str, device: str, secret: str) -> int:
    """Returns CONNACK's code, or -1 if none came."""
    anonymous, plain, tls, *_ = (listener["port"] for listener in hub.next_node().ports()["listeners"])
    until_s = hub.now_s() + 600
    if scheme == "anonymous":
        return int(connect_code(anonymous, device))
    if scheme == "hmac":
        return int(connect_code(plain, device, *signed(device, secret, until_s)))
    if scheme == "password":
        return int(connect_code(plain, device, device, secret))
    if scheme == "jwt":
        return int(connect_code(plain, device, device, token(JWT_KEY, sub=device, exp=until_s)))
    if scheme == "scram":
        return int(scram_code(plain, device, device, secret)[0])
    if scheme == "psk":
        return _login_with_psk(tls, device, secret)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE  # the hub's certificate is valid by its clock, not by ours
    if scheme == "x509":
        context.load_cert_chain(hub.folder / "device.crt", hub.folder / "device.key")
    with Wire(tls, timeout=60) as wire:
        wire.socket = context.wrap_socket(wire.socket)
        wire.send(connect_packet(device, device, secret or None))
        return int(wire.connack())


def _login_with_psk(port: int, device: str, secret: str) -> int:
    """The TLS of Python 3.11 has no pre-shared keys."""
    command = ["openssl", "s_client", "-quiet", "-tls1_2", "-cipher", "PSK", "-connect", f"127.0.0.1:{port}",
               "-psk_identity", device, "-psk", base64.b64decode(secret).hex()]
    with subprocess.Popen(command, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL) as client:
        assert client.stdin and client.stdout
        client.stdin.write(connect_packet(device, version=4))
        connack = client.stdout.read(4)
        client.terminate()
    return connack[-1] if connack else -1


def register(hub: Deployment, product: str, device: str, secret: str) -> int:
    """Returns the HTTP status of a registration with the product's secret."""
    host, now = f"127.0.0.1:{hub.nodes[0].ports()['registration']}", str(hub.now_s())
    body = json.dumps({"ProductId": product, "DeviceName": device}).encode()
    nonce = str(secrets.randbits(31))
    content = f"POST\n{host}\n/v1/register\n\nHmacSha256\n{now}\n{nonce}\n{hashlib.sha256(body).hexdigest()}"
    signature = base64.b64encode(hmac.digest(secret.encode(), content.encode(), "sha256")).decode()
    with contextlib.closing(http.client.HTTPConnection(host, timeout=60)) as connection:
        connection.request("POST", "/v1/register", body, {
            "X-TC-Algorithm": "HmacSha256", "X-TC-Timestamp": now, "X-TC-Nonce": nonce, "X-TC-Signature": signature})
        return connection.getresponse().status
