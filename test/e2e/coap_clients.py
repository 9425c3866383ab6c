"""Real clients of CoAP behind one interface, and a client of bare datagrams.

The libraries that the folder coap pins each run in a small program, its relay. A relay has its address and credentials
in its environment, and reads lines `post|get|observe PATH PAYLOAD`. It writes `response CODE PAYLOAD` for each, and
`note PAYLOAD` for a notification, with these payloads in hexadecimal. All but go-coap also take `race`, which posts
two payloads at once. A tab parts them, and a comma their codes.
"""
import collections
import contextlib
import itertools
import pathlib
import re
import socket
import struct
import subprocess
import sys

import node_clients
from hub import wait_until
from kafka_clients import Running
from rig import kafka

SOURCES = pathlib.Path(__file__).resolve().parent / "coap"
PATIENCE_S = 60
FLAGS = {"IDENTITY": "-u", "KEY": "-k", "CA": "-C", "CERTIFICATE": "-c", "PRIVATE_KEY": "-j"}


class NoResponse(Exception):
    """The client has given up, or has waited for too long."""


def relay_of(name):
    """The words that start it."""
    def install(_):
        try:
            if name == "go-coap":
                return [kafka.install("coap-go", [SOURCES / file for file in ("go.mod", "go.sum", "relay.go")],
                                      "go", "build", "-buildvcs=false", "-o", "relay") / "relay"]
            if name == "californium":
                jars = kafka.install("coap-java", [SOURCES / "pom.xml"], "mvn", "--batch-mode", "--quiet",
                                     "validate", "dependency:copy-dependencies")
                return ["java", *kafka.SHORT_JAVA, "-Djdk.net.hosts.file=/etc/hosts",
                        "-cp", f"{jars}/target/dependency/*", SOURCES / "Relay.java"]
            if name == "node-coap":
                files = [SOURCES / file for file in ("package.json", "package-lock.json", "relay.cjs")]
                return ["node", kafka.install("coap-node", files, "npm", "ci", "--ignore-scripts", "--no-audit",
                                              "--no-fund") / "relay.cjs"]
            return [sys.executable, kafka.install(
                f"coap-python3.{sys.version_info.minor}", [SOURCES / "requirements.txt", SOURCES / "relay.py"],
                sys.executable, "-m", "pip", "install", "--quiet", "--no-deps", "--target=.",
                "--requirement=requirements.txt") / "relay.py"]
        except kafka.NotInstalled as problem:
            raise node_clients.NotInstalled(problem)
    return node_clients.install_or_skip(None, install, name)


class Client(contextlib.ExitStack):
    """`with open_client(...) as client`: request() gives a code and a payload, and heard() all notified payloads."""

    def __init__(self, name, folder, base, credentials, patience_s):
        super().__init__()
        self.name, self.folder, self.base, self.patience_s = name, folder, base, patience_s
        self.credentials = {key: str(value) for key, value in credentials.items() if key != "QUERY"}
        self.query = credentials.get("QUERY", "")


class Library(Client):
    """All its requests come from one address."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.relay = self.enter_context(Running(self.folder, relay_of(self.name), BASE=self.base, **self.credentials))
        self.requests = 0

    def request(self, method, path, payload=""):
        self.requests += 1
        with contextlib.suppress(AssertionError, BrokenPipeError):
            self.relay.process.stdin.write(f"{method} {path}{self.query} {payload}\n".encode())
            wait_until("a response", lambda: len(self.relay.lines("response")) == self.requests
                       or self.relay.process.poll() is not None, self.patience_s)
        for code, *body in self.relay.lines("response")[self.requests - 1:]:
            return code, bytes.fromhex("".join(body)).decode()
        raise NoResponse(self.relay.log()[-300:])

    def observe(self, path):
        assert self.request("observe", path)[0] == "2.05"

    def heard(self):
        return bytes.fromhex("".join(itertools.chain(*self.relay.lines("note")))).decode()


class CoapClient(Client):
    """libcoap's program, which is started for each request."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.observers = []

    def words(self, path, *more):
        return [self.name, *more, *itertools.chain(*((FLAGS[key], value) for key, value in self.credentials.items())),
                f"{self.base}/{path}{self.query}"]

    def request(self, method, path, payload="", *more):
        # The log has the codes, and the payload goes elsewhere.
        done = subprocess.run(self.words(path, "-m", method, "-v", "6", "-B", str(self.patience_s), "-o", "/dev/stderr",
                                         *(["-e", payload] if payload else []), *more),
                              capture_output=True, text=True, errors="replace")
        codes = re.findall(r"^v:1 t:\w+ c:([245]\.\d\d)", done.stdout, re.MULTILINE)
        if not codes:
            raise NoResponse(done.stdout[-300:] + done.stderr[-300:])
        return codes[-1], done.stderr.removeprefix(codes[-1]).strip()

    def observe(self, path):
        self.observers.append(self.enter_context(Running(self.folder, self.words(path, "-s", "600", "-B", "600"))))

    def heard(self):
        return "".join((one.folder / "out").read_text() for one in self.observers)


def open_client(name, folder, base, credentials, patience_s=PATIENCE_S):
    return (CoapClient if name.startswith("coap-client") else Library)(name, folder, base, credentials, patience_s)


CON, NON, ACK, RST = range(4)
GET, POST = 1, 2
OBSERVE, LOCATION_PATH, URI_PATH, URI_QUERY, BLOCK1, ECHO = 6, 8, 11, 15, 27, 252
MAX_AGE, NO_RESPONSE = 14, 258
Reply = collections.namedtuple("Reply", "type code id token options payload")


def encode(kind, code, number, token=b"", options=(), payload=b""):
    """Numbers and sizes of options are below 269."""
    datagram, before = struct.pack(">BBH", 0x40 | kind << 4 | len(token), code, number) + token, 0
    for option, value in sorted(options, key=lambda one: one[0]):
        sizes, before = (option - before, len(value)), option
        datagram += bytes([min(sizes[0], 13) << 4 | min(sizes[1], 13), *(n - 13 for n in sizes if n >= 13)]) + value
    return datagram + (b"\xff" + payload if payload else b"")


def decode(datagram):
    first, code, number = struct.unpack_from(">BBH", datagram)
    rest, options, option = iter(datagram[4:]), collections.defaultdict(list), 0
    token = bytes(itertools.islice(rest, first & 15))
    while (head := next(rest, 0xFF)) != 0xFF:
        delta, size = (nibble + (next(rest) if nibble == 13 else 0) for nibble in divmod(head, 16))
        option += delta
        options[option].append(bytes(itertools.islice(rest, size)))
    return Reply(first >> 4 & 3, f"{code >> 5}.{code & 31:02}", number, token, options, bytes(rest))


class Bare(socket.socket):
    """One address, which repeats nothing by itself."""

    def __init__(self, port, query="", source="127.0.0.1"):
        super().__init__(socket.AF_INET, socket.SOCK_DGRAM)
        self.bind((source, 0))
        self.settimeout(PATIENCE_S)
        self.connect(("127.0.0.1", port))
        self.login = [(URI_QUERY, one.encode()) for one in re.findall("[^?&]+", query)]
        self.numbers = itertools.count(1)
        self.confirmed = set()

    def make(self, code, path, payload="", options=(), kind=CON):
        number = next(self.numbers)
        path = [(URI_PATH, level.encode()) for level in path.split("/")]
        return encode(kind, code, number, b"%d" % number, [*path, *self.login, *options], payload.encode())

    def response(self):
        """Passes over empty ACKs and repeats, which a slow hub sends."""
        while True:
            reply = decode(self.recv(2048))
            if reply.type == CON:
                self.send(encode(ACK, 0, reply.id))
                if reply.id in self.confirmed:
                    continue
                self.confirmed.add(reply.id)
            if (reply.type, reply.code) != (ACK, "0.00"):
                return reply

    def ask(self, *arguments, **more):
        self.send(self.make(*arguments, **more))
        return self.response()

    def replies_to(self, *datagrams):
        """What the hub sends at once, which is all that comes before its answer to a ping."""
        number = next(self.numbers)
        for datagram in (*datagrams, encode(CON, 0, number)):
            self.send(datagram)
        return list(iter(lambda: self.recv(2048), encode(RST, 0, number)))
