"""Attempts to get in, by the thousand: credentials in CONNECT, client certificates, and the HTTP API with tokens of too
few rights. Each is a function that makes one attempt and says what was wrong with the answer: None if it was turned away.

For auth_test.py (test_hostile) and scripts/checks/hostile.
"""
import http.client
import json
import os
import pathlib
import socket
import ssl
import struct
import subprocess
import threading

from auth_clients import Wire, aliyun, connect_code, signed, token
from raw_client import connect_packet


class Connects:
    """Credentials that are none, in CONNECT."""
    name = "CONNECT"

    def __init__(self, port, key, secret):
        forged = lambda **claims: token(key, **{"sub": "thermo/d1", "iss": "me", "aud": "hub", **claims})
        self.port = port
        self.kinds = [
            lambda: ("thermo/d1", *signed("thermo/d1", secret)),
            lambda: ("thermo/d2", *signed("thermo/d1", secret)),
            lambda: ("+", "+&thermo", "00"),
            lambda: ("x|signmethod=hmacsha1,timestamp=1|", "d1&thermo", "0" * 40),
            lambda: aliyun("thermo", "d1", secret),
            lambda: ("thermo/d1", "thermo/d1;;;", "x;hmacsha256"),
            lambda: ("thermo/d1", "thermo/d1;0;x;18446744073709551615", "00;hmacsha256"),
            lambda: ("thermo/d1", "", token(key, "none", sub="thermo/d1", iss="me", aud="hub")),
            lambda: ("thermo/d1", "", "eyJ" + "A" * 9000 + ".e.e"),
            lambda: ("thermo/d1", "", forged(pad="x" * 40_000)[:-2]),
            lambda: ("thermo/d1", "", forged(exp=1)),
            lambda: ("thermo/d1", "", forged().replace(".", "..", 1)),
            lambda: ("thermo/d1", "", token(os.urandom(32), sub="thermo/+", iss="me", aud="hub")),
            lambda: ("#", "thermo/#", "x" * 2000),
            lambda: ("thermo/d1", None, None),
            lambda: ("thermo/d1/../d2", "thermo/d1\u0001", "x"),
        ]

    def attempt(self, n):
        shown = self.kinds[n % len(self.kinds)]()
        return shown if connect_code(self.port, *shown) == 0 else None


def message(kind, body):
    return bytes([kind]) + struct.pack(">I", len(body))[1:] + body


def records(kind, data):
    return b"".join(bytes([kind, 3, 3]) + struct.pack(">H", len(data[at:at + 16384])) + data[at:at + 16384]
                    for at in range(0, len(data), 16384))


def hello():
    """A ClientHello of TLS 1.2, in which the client's certificate is sent in the clear: nothing has to be valid for it."""
    extension = lambda kind, data: struct.pack(">HH", kind, len(data)) + data
    extensions = (extension(10, struct.pack(">HHH", 4, 0x1D, 0x17)) + extension(11, b"\1\0") +
                  extension(13, struct.pack(">HHHHH", 8, 0x0403, 0x0804, 0x0401, 0x0503)) + extension(0xFF01, b"\0"))
    suites = struct.pack(">HHH", 4, 0xC02B, 0xC02F)
    return records(22, message(1, b"\3\3" + os.urandom(32) + b"\0" + suites + b"\1\0" +
                               struct.pack(">H", len(extensions)) + extensions))


class Certificates:
    """Client certificates that are malformed, oversized, of another CA, or somebody else's."""
    name = "certificate"

    def __init__(self, port, own, stranger):
        """`own`, `stranger`: files of a certificate and key of thermo/d2, by the hub's CA, and of thermo/d1, by another."""
        self.port = port
        der = subprocess.run(["openssl", "x509", "-outform", "DER", "-in", own[0]], check=True, capture_output=True).stdout
        entry = lambda data: struct.pack(">I", len(data))[1:] + data
        flipped = bytearray(der)
        flipped[len(der) // 2] ^= 0x41
        lists = [entry(os.urandom(300)), entry(der[:-9]), entry(bytes(flipped)), b"\0\xff\xff" + der, entry(b""),
                 entry(b"\x30\x84\xff\xff\xff\xff" + der), entry(b"\x30\x80" * 5000), entry(der) * 12,
                 entry(b"\x30\x82\xff\xfa" + os.urandom(65530)) * 3]
        # Whoever has seen a certificate has no key to it.
        forged = message(16, b"\x20" + os.urandom(32)) + message(15, struct.pack(">HH", 0x0403, 71) + b"\x30\x45" + os.urandom(69))
        self.shown = [message(11, entry(one)) + forged for one in [*lists, entry(der)]]
        self.contexts = []
        for files in (own, stranger):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            context.load_cert_chain(*files)
            self.contexts.append(context)

    def attempt(self, n):
        n %= len(self.shown) + len(self.contexts)
        if n >= len(self.shown):
            return self.as_another(self.contexts[n - len(self.shown)])
        with socket.create_connection(("127.0.0.1", self.port), timeout=30) as wire:
            wire.sendall(hello())
            self.read(wire, lambda kind, body: kind == 22 and body.endswith(b"\x0e\0\0\0"))
            try:
                wire.sendall(records(22, self.shown[n]))
                taken = self.read(wire, lambda kind, body: kind == 20)
            except (BrokenPipeError, ConnectionResetError):
                taken = False
        return f"malformed certificate {n} was taken" if taken else None

    @staticmethod
    def read(wire, found):
        """Whether such a record came before an alert or the end."""
        with wire.makefile("rb") as stream:
            while True:
                head = stream.read(5)
                if len(head) < 5 or head[0] == 21:
                    return False
                if found(head[0], stream.read(int.from_bytes(head[3:], "big"))):
                    return True

    def as_another(self, context):
        try:
            with context.wrap_socket(socket.create_connection(("127.0.0.1", self.port), timeout=30)) as secured:
                secured.sendall(connect_packet("thermo/d1"))
                answer = secured.recv(100)
        except (ssl.SSLError, ConnectionError):
            return None
        return f"as another: {answer}" if answer[:1] == b"\x20" and answer[3] == 0 else None


class Requests:
    """The HTTP API without a right to what is asked."""
    name = "API"

    def __init__(self, api, tokens, secret_file):
        """`tokens`: by role; `secret_file`: something that only the hub may read."""
        self.host = api.removeprefix("http://")
        self.local = threading.local()
        rule = [{"sink": "out", "url": "http://127.0.0.1:1/", "headers": {"X": {"file": secret_file}}}]
        leak = {"files": [{"name": "a.json", "text": json.dumps(rule)}]}
        nobody = [{}, {"Authorization": "Bearer cw_000000000000_x"}, {"Authorization": "Bearer " + "x" * 12_000},
                  {"Authorization": "Basic eDp5"}, {"Authorization": "Bearer " + tokens["admin"][:-1]}]
        bearer = lambda role: {"Authorization": "Bearer " + tokens[role]}
        changes = [("PUT", "/v1/products/p", {"auth": ["hmac"]}), ("POST", "/v1/devices/thermo/d1/rotate", {}),
                   ("DELETE", "/v1/devices/thermo/d1", {}), ("POST", "/v1/bans", {"kind": "device", "value": "thermo/d1"}),
                   ("PUT", "/v1/rules", {"files": []}), ("POST", "/v1/publish", {"topic": "a/b", "payload": "x"}),
                   ("POST", "/v1/queues/other/receive", {})]
        for_admins = [("POST", "/v1/tokens", {"role": "admin"}), ("GET", "/v1/tokens", None),
                      ("POST", "/v1/cluster/remove", {"node": "1"})]
        self.kinds = [(*one, shown) for shown in nobody for one in changes + for_admins]
        self.kinds += [(*one, bearer(role)) for role in ("read-only", "app") for one in changes + for_admins]
        self.kinds += [(*one, bearer("operator")) for one in for_admins]
        self.kinds += [("PUT", "/v1/rules", leak, bearer("operator")),
                       ("PUT", "/v1/products/p", {"auth": ["hmac"]}, bearer("queues only"))]
        # Larger than is taken: said, and sent; and headers.
        self.kinds += [("POST", "/v1/devices/import", b"x", {**bearer("operator"), "Content-Length": str(1 << 40)}),
                       ("POST", "/v1/devices/import", b"{" * (3 << 20), bearer("operator")),
                       ("GET", "/v1/devices", None, {**bearer("read-only"), "X-Long": "x" * 40_000})]

    def attempt(self, n):
        method, path, body, headers = self.kinds[n % len(self.kinds)]
        data = body if isinstance(body, (bytes, type(None))) else json.dumps(body).encode()
        if getattr(self.local, "connection", None) is None:
            self.local.connection = http.client.HTTPConnection(self.host, timeout=30)
        try:
            self.local.connection.request(method, path, data, headers)
            answer = self.local.connection.getresponse()
            answer.read()
        except (http.client.HTTPException, ConnectionError):
            # Closed on us: while we sent more than is taken, or after the answer before.
            self.local.connection.close()
            self.local.connection = None
            return None
        if answer.status >= 400 and answer.status < 500:
            return None
        return f"{method} {path} with {str(headers)[:60]}: {answer.status}"


def resident_kb(hub):
    for line in pathlib.Path(f"/proc/{hub.process.pid}/status").read_text().splitlines():
        if line.startswith("VmRSS"):
            return int(line.split()[1])


class Storm:
    """Attempts of all kinds from some threads at once."""

    def __init__(self, kinds, threads):
        """`kinds`: (share, attempts): of each ten attempts."""
        self.kinds = [one for share, one in kinds for _ in range(share)]
        self.threads = threads
        self.passed, self.broken = [], []
        self.made = {one.name: 0 for one in self.kinds}
        self.lock = threading.Lock()

    def attack(self, first, count):
        made = dict.fromkeys(self.made, 0)
        for n in range(first, first + count):
            one = self.kinds[n % len(self.kinds)]
            made[one.name] += 1
            try:
                wrong = one.attempt(n // len(self.kinds))
            except OSError as error:
                self.broken.append((one.name, error))
                continue
            if wrong is not None:
                self.passed.append(wrong)
        with self.lock:
            for name, number in made.items():
                self.made[name] += number

    def run(self, attempts, meanwhile):
        """Makes them, and calls `meanwhile` as long as they last."""
        count = attempts // self.threads
        workers = [threading.Thread(target=self.attack, args=(i * count, count)) for i in range(self.threads)]
        for worker in workers:
            worker.start()
        while any(worker.is_alive() for worker in workers):
            meanwhile()
