"""A device is shut out in each way, and then tries each door: at once, after each ordinary edit, and after a restart.

Usage: shut_out_test.py PROGRAM
"""
import base64
import concurrent.futures
import contextlib
import hashlib
import http.client
import http.server
import json
import socket
import ssl
import subprocess
import sys
import threading

from auth_clients import Wire, b64url, connect_code, scram_code, signed, token
from client import Client
from hub import Certificates, Hub, wait_until
from raw_client import connect_packet
from runner import run_tests

PROGRAM = sys.argv[1]
PASSWORD = "correct-horse"
KEY = b"the key of a device!"
SECRET = base64.b64encode(KEY).decode()
TOKEN_KEY = b"k" * 32
EVERYTHING = [{"effect": "allow", "action": "both", "topics": ["#"]}]
PRODUCT = {"auth": ["x509", "psk", "hmac", "password", "jwt", "http", "scram"], "permissions": EVERYTHING}
LISTENERS = {
    "tls": {"type": "tls", "verify": "required", "auth": ["x509"]},
    "wss": {"type": "wss", "verify": "required", "auth": ["x509"]},
    "https": {"type": "tls", "protocol": "http", "verify": "required", "auth": ["x509"]},
    "coaps": {"type": "dtls", "protocol": "coap", "verify": "required", "auth": ["x509"]},
    "without auth": {"type": "tls", "verify": "required", "permissions": EVERYTHING},
    "anonymous": {"type": "tls", "verify": "optional", "anonymous": True, "auth": ["password"]},
    "psk": {"type": "tls", "auth": ["psk"]},
    "tcp": {"type": "tcp", "auth": ["password", "hmac", "scram", "jwt"]},
    "http": {"type": "tcp", "protocol": "http", "auth": ["password"]},
    "coap": {"type": "udp", "protocol": "coap", "auth": ["password"]},
    "service": {"type": "tcp", "auth": ["http"]},
}


class AllowsEverybody(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.send_header("Content-Length", "18")
        self.end_headers()
        self.wfile.write(b'{"result":"allow"}')

    def log_message(self, *_):
        pass


class Site(Hub):
    def __init__(self, service_port):
        super().__init__(PROGRAM)
        self.certificates = certs = Certificates(PROGRAM, self.folder)
        self.cert("crl")
        keys = self.folder / "keys.json"
        keys.write_text(json.dumps({"keys": [{"kty": "oct", "alg": "HS256", "k": b64url(TOKEN_KEY)}]}))
        keys.chmod(0o600)
        # All devices here have one address, and the test refuses them on purpose.
        self.config["auth"] = {"identity_failures_max": 0, "address_failures_max": 0, "jwks_file": str(keys),
                               "http_url": f"http://127.0.0.1:{service_port}/"}
        self.config["cluster"] = {"sets": 3}
        self.config["listeners"] = [dict(one) for one in LISTENERS.values()]
        for one in self.config["listeners"]:
            if one["type"] not in ("tcp", "udp"):
                one.update(certificate=certs.server[0], private_key=certs.server[1])
            if "verify" in one:
                one.update(client_ca=certs.ca, crl=str(certs.dir / "ca.crl"))
        self.with_lasting_ports()
        self.port = {name: int(one["bind"].split(":")[1]) for name, one in zip(LISTENERS, self.config["listeners"])}

    def cert(self, *words):
        subprocess.run([PROGRAM, "cert", *words, "--dir", self.certificates.dir], check=True, capture_output=True)

    def run(self, *words, given=None, check=True):
        done = subprocess.run([PROGRAM, *words, "--api", self.api], input=given, capture_output=True, text=True)
        assert not check or done.returncode == 0, (words, done.stderr)

    def change(self, method, path, body):
        status, answer = self.send(method, "/v1/" + path, body)
        assert status in (200, 201), (path, status, answer)

    def add_product(self, name):
        path = self.folder / f"{name}.json"
        path.write_text(json.dumps({"name": name, **PRODUCT}))
        self.run("product", "add", str(path))


class Device:
    def __init__(self, hub, key):
        self.hub, self.key, self.product = hub, key, key.split("/")[0]
        hub.cert("issue-device", "--id", key)
        stem = hub.certificates.dir / "devices" / key.replace("/", "_")
        self.pair = f"{stem}.crt", f"{stem}.key"
        hub.change("PUT", f"devices/{key}?cost=light", {"secrets": [SECRET], "password": PASSWORD})
        self.contexts = {}
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            context = self.contexts[version] = ssl.create_default_context(cafile=hub.certificates.ca)
            context.load_cert_chain(*self.pair)
            context.maximum_version = version
        self.tickets, self.resumed = {}, set()

    def connected(self, listener, client_id, version=ssl.TLSVersion.TLSv1_3, resume=False):
        """An open connection, or None."""
        wire = Wire(self.hub.port[listener])
        with contextlib.suppress(OSError):
            ticket = self.tickets.get((listener, version)) if resume else None
            wire.socket = self.contexts[version].wrap_socket(wire.socket, server_hostname="localhost", session=ticket)
            wire.send(connect_packet(client_id, keep_alive_s=0))
            if wire.connack() == 0:
                self.tickets.setdefault((listener, version), wire.socket.session)
                if wire.socket.session_reused:
                    self.resumed.add((listener, version))
                return wire
        wire.socket.close()
        return None

    def by_tls(self, listener, *more, **options):
        wire = self.connected(listener, "", *more, **options)
        return wire is not None and not wire.socket.close()

    def by_websocket(self):
        client = Client(websocket=True)
        client.mqtt.tls_set_context(self.contexts[ssl.TLSVersion.TLSv1_3])
        with contextlib.suppress(OSError, ValueError):
            client.mqtt.connect("localhost", self.hub.port["wss"])
            while client.connack is None and client.mqtt.loop() == 0:
                pass
            client.mqtt.disconnect()
        return client.connack is not None and client.connack[0] == 0

    def by_http(self, link, headers):
        with contextlib.closing(link), contextlib.suppress(OSError, http.client.HTTPException):
            link.request("POST", "/topics/t", b"x", headers)
            return link.getresponse().status == 200
        return False

    def by_https(self):
        context = self.contexts[ssl.TLSVersion.TLSv1_3]
        return self.by_http(http.client.HTTPSConnection("localhost", self.hub.port["https"], context=context), {})

    def by_basic(self):
        login = base64.b64encode(f"{self.key}:{PASSWORD}".encode()).decode()
        return self.by_http(http.client.HTTPConnection("127.0.0.1", self.hub.port["http"]),
                            {"Authorization": "Basic " + login})

    def by_coap(self, url, *more):
        done = subprocess.run(["coap-client-openssl", "-m", "post", "-e", "x", "-v", "6", "-B", "30", *more, url],
                              capture_output=True, text=True, errors="replace")
        return "c:2.04" in done.stdout

    def by_psk(self):
        return subprocess.run(["mosquitto_pub", "-h", "127.0.0.1", "-p", str(self.hub.port["psk"]), "-t", "t", "-m",
                               "x", "-q", "1", "--psk", KEY.hex(), "--psk-identity", self.key],
                              capture_output=True).returncode == 0

    def by_login(self, user, password, listener="tcp", client_id=""):
        return connect_code(self.hub.port[listener], client_id, user, password) == 0


BY_CERTIFICATE = {
    "TLS": lambda d: d.by_tls("tls"),
    "resumed TLS 1.3": lambda d: d.by_tls("tls", resume=True),
    "resumed TLS 1.2": lambda d: d.by_tls("tls", ssl.TLSVersion.TLSv1_2, resume=True),
    "WebSocket": Device.by_websocket,
    "HTTPS": Device.by_https,
    "DTLS": lambda d: d.by_coap(f"coaps://127.0.0.1:{d.hub.port['coaps']}/t", "-C", d.hub.certificates.ca,
                                "-c", d.pair[0], "-j", d.pair[1]),
    "a listener without auth": lambda d: d.by_tls("without auth"),
    "the same, resumed": lambda d: d.by_tls("without auth", resume=True),
    "an anonymous listener": lambda d: d.by_tls("anonymous"),
}
BY_SECRET = {
    "a password": lambda d: d.by_login(d.key, PASSWORD),
    "a signature": lambda d: d.by_login(*signed(d.key + "/signed", SECRET), client_id=d.key + "/signed"),
    "SCRAM": lambda d: scram_code(d.hub.port["tcp"], "", d.key, SECRET)[0] == 0,
    "a pre-shared key": Device.by_psk,
    "HTTP": Device.by_basic,
    "CoAP": lambda d: d.by_coap(f"coap://127.0.0.1:{d.hub.port['coap']}/t?u={d.key}&p={PASSWORD}"),
}
BY_OTHERS_WORD = {
    "a token": lambda d: d.by_login("x", token(TOKEN_KEY, sub=d.key)),
    "the login service": lambda d: d.by_login(d.key, "any", "service"),
}
DOORS = BY_CERTIFICATE | BY_SECRET | BY_OTHERS_WORD


def rotate(hub, key):
    hub.change("POST", f"devices/{key}/rotate", {"grace_s": 0})
    hub.change("POST", f"devices/{key}/rotate", {"grace_s": 0, "generate": "password"})
    hub.change("PUT", f"devices/{key}", {"certificates": [hashlib.sha256(b"its next certificate").hexdigest()]})


# The device, what shuts it out, and the doors that this closes. The others must stay open.
WAYS = {
    "pump/good": (lambda hub, key: None, {}),
    "pump/revoked": (lambda hub, key: hub.cert("revoke", "--device", key), BY_CERTIFICATE),
    "pump/disabled": (lambda hub, key: hub.run("device", "disable", key), DOORS),
    "pump/deleted": (lambda hub, key: hub.run("device", "delete", key), DOORS),
    "pump/banned": (lambda hub, key: hub.run("ban", "add", "device", key), DOORS),
    "pump/rotated": (rotate, BY_CERTIFICATE | BY_SECRET),
    "disabled/d1": (lambda hub, key: hub.run("product", "disable", "disabled"), DOORS),
    "banned/d1": (lambda hub, key: hub.run("ban", "add", "product", "banned"), DOORS),
}
PRODUCTS = sorted({key.split("/")[0] for key in WAYS})
# To name a deleted device in an edit is to add a new one.
EDITED = [key for key in WAYS if key != "pump/deleted"]


def restart(hub):
    hub.kill()
    hub.start()


EDITS = {
    "a PUT of tags": lambda hub: [hub.change("PUT", f"devices/{key}", {"tags": {"site": "south"}}) for key in EDITED],
    "an import of tags": lambda hub: hub.run(
        "device", "import", "-", "--replace", given="product,name,tags\n" + "".join(
            key.replace("/", ",") + ",site=north\n" for key in EDITED)),
    "an import of the first list": lambda hub: hub.run(
        "device", "import", "-", "--replace", check=False, given="product,name,secret,password\n" + "".join(
            f"{key.replace('/', ',')},{SECRET},{PASSWORD}\n" for key in EDITED)),
    "device add": lambda hub: [hub.run("device", "add", key, "--tag", "site=east", check=False) for key in EDITED],
    "product add": lambda hub: [hub.add_product(name) for name in PRODUCTS],
    "a PUT of the product": lambda hub: [hub.change("PUT", f"products/{name}", {**PRODUCT, "description": "new"})
                                         for name in PRODUCTS],
    "a new revocation list": lambda hub: hub.cert("crl"),
    "a restart": restart,
}


def wrong_doors(devices, closed):
    """What differs from `closed`, which gives the doors that must refuse a device."""
    def try_all(device):
        return [(device.key, door, "is closed" if door not in closed(device) else "IS OPEN")
                for door, gets_in in DOORS.items() if gets_in(device) == (door in closed(device))]
    with concurrent.futures.ThreadPoolExecutor(len(devices)) as pool:
        return sum(pool.map(try_all, devices), [])


def has_ended(wire):
    try:
        while wire.receive() is not None:
            pass
    except socket.timeout:
        return False
    except OSError:
        pass
    return True


def test_whoever_is_shut_out_stays_out():
    service = http.server.ThreadingHTTPServer(("127.0.0.1", 0), AllowsEverybody)
    threading.Thread(target=service.serve_forever, daemon=True).start()
    with Site(service.server_port) as hub:
        for name in PRODUCTS:
            hub.add_product(name)
        good, *others = devices = [Device(hub, key) for key in WAYS]
        for _ in range(2):
            assert not (wrong := wrong_doors(devices, lambda _: {})), wrong
        assert all(len(device.resumed) == 3 for device in devices)
        listeners = ("tls", "without auth", "anonymous")
        online = {(device, name): device.connected(name, f"{device.key}/{number}")
                  for device in devices for number, name in enumerate(listeners)}
        for key, (shut_out, _) in WAYS.items():
            shut_out(hub, key)
        for device in others:
            for name in listeners:
                assert has_ended(online[device, name]), (device.key, "stays connected to", name)
        for name in listeners:
            online[good, name].send(b"\xc0\0")
            assert online[good, name].receive() == (0xD0, b"")
            online[good, name].socket.close()
        # Each listener reads its files for itself.
        wait_until("the list on all listeners", lambda: not any(door(others[0]) for door in BY_CERTIFICATE.values()))
        for after, edit in {"nothing": lambda hub: None, **EDITS}.items():
            edit(hub)
            assert not (wrong := wrong_doors(devices, lambda device: WAYS[device.key][1])), (after, wrong)


if __name__ == "__main__":
    run_tests([test_whoever_is_shut_out_stays_out])
