"""For the tests of enrolment: CAs, a hub with an issuer, and a device's three doors (docs/devices/certificates.md).

The devices are coroutines, so that one process can be thousands of them.
"""
import asyncio
import base64
import contextlib
import datetime
import functools
import itertools
import json
import pathlib
import ssl
import struct
import sys
import time
import weakref
from typing import NamedTuple

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import pkcs7
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from backups import ask
from clock_test import Clock
from hub import Hub, wait_until
from raw_client import CONNACK, DISCONNECT, PUBACK, PUBLISH, SUBACK, SUBSCRIBE
from rig.mqtt import connect_packet, cut_packet, packet, span, text
from rig.process import output_of

PROGRAM = sys.argv[1]
DAY_S = 86_400
PATIENCE_S = 90
PEM, DER = serialization.Encoding.PEM, serialization.Encoding.DER
EVERYTHING = [{"effect": "allow", "action": "both", "topics": ["#", "$certificate/#", "$aws/#"]}]
OWN_TOPICS = [{"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"]}]
REQUEST, ACCEPTED, REJECTED, DUE = (f"$certificate/{word}" for word in ("request", "accepted", "rejected", "due"))
PINGREQ, PINGRESP = 12, 13
FILE_NUMBERS = itertools.count()


def synchronous(test):
    """Makes a case for run_tests() of a coroutine function."""
    @functools.wraps(test)
    def run():
        asyncio.run(test())
    return run


async def eventually(what, condition):
    """As wait_until(), for a condition that is a coroutine function."""
    end = time.monotonic() + PATIENCE_S
    while not (value := await condition()):
        assert time.monotonic() < end, f"{what}: not within {PATIENCE_S} s"
        await asyncio.sleep(0.05)
    return value


def new_key():
    return ec.generate_private_key(ec.SECP256R1())


def key_pem(key):
    return key.private_bytes(PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())


def subject_of(name):
    return x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])


def request_for(key, name="anybody", extensions=(), encoding=PEM):
    request = x509.CertificateSigningRequestBuilder().subject_name(subject_of(name))
    for extension in extensions:
        request = request.add_extension(extension, critical=False)
    return request.sign(key, hashes.SHA256()).public_bytes(encoding)


def uris(*names):
    return x509.SubjectAlternativeName([x509.UniformResourceIdentifier(name) for name in names])


class Identity:
    """A key with its certificate. `chain` is the PEM of the CAs that it sends along."""

    def __init__(self, key, certificate, chain=b""):
        self.key, self.certificate, self.chain = key, certificate, chain
        self.pem = certificate.public_bytes(PEM)
        self.fingerprint = certificate.fingerprint(hashes.SHA256()).hex()
        self.serial = certificate.serial_number

    @classmethod
    def read(cls, certificate_file, key_file):
        return cls(serialization.load_pem_private_key(pathlib.Path(key_file).read_bytes(), None),
                   x509.load_pem_x509_certificate(pathlib.Path(certificate_file).read_bytes()))

    @classmethod
    def root(cls, name):
        key = new_key()
        return cls(key, certify(key, name, key, subject_of(name), [x509.BasicConstraints(True, None)]))

    def sign(self, name, *extensions):
        """As a CA, it makes the identity of a client or server."""
        key = new_key()
        usage = x509.ExtendedKeyUsage([ExtendedKeyUsageOID.CLIENT_AUTH, ExtendedKeyUsageOID.SERVER_AUTH])
        certificate = certify(key, name, self.key, self.certificate.subject, [usage, *extensions])
        return Identity(key, certificate, b"" if self.certificate.subject == self.certificate.issuer else self.pem)

    def has_its_key(self):
        return self.certificate.public_key().public_numbers() == self.key.public_key().public_numbers()

    def write(self, folder):
        """The path of a new file with its certificates and its key."""
        file = pathlib.Path(folder) / f"identity-{next(FILE_NUMBERS)}.pem"
        file.touch(0o600)
        file.write_bytes(self.pem + self.chain + key_pem(self.key))
        return file


def certify(key, name, issuer_key, issuer_name, extensions):
    now = datetime.datetime.now(datetime.timezone.utc)
    made = x509.CertificateBuilder(issuer_name, subject_of(name), key.public_key(), x509.random_serial_number(),
                                   now - datetime.timedelta(days=1), now + datetime.timedelta(days=3650))
    for extension in extensions:
        made = made.add_extension(extension, critical=isinstance(extension, x509.BasicConstraints))
    return made.sign(issuer_key, hashes.SHA256())


class Authorities:
    """The hub's root, server certificate and issuers as the program makes them, and the CAs of three factories."""

    def __init__(self, folder, hosts=("localhost", "127.0.0.1")):
        self.folder, self.certs = folder, folder / "certs"
        self.ca, self.issuers = self.certs / "ca.crt", self.certs / "issuers"
        if not self.ca.exists():
            self.cert("init")
        self.cert("issue-server", *(f"--name={host}" for host in hosts))
        self.root = Identity.read(self.ca, self.certs / "ca.key")
        factories = [Identity.root(name) for name in ("Factory", "Factory of one product", "Factory of no product")]
        self.factory, self.sole_factory, self.other_factory = factories
        self.client_ca = self.certs / "clients.crt"
        self.client_ca.write_bytes(b"".join(one.pem for one in (self.root, *factories)))
        self.tls = {"certificate": f"{self.certs}/server.crt", "private_key": f"{self.certs}/server.key",
                    "client_ca": str(self.client_ca)}
        self.issuer = self.add_issuer()
        self.contexts = weakref.WeakKeyDictionary()

    def cert(self, *words):
        return output_of(PROGRAM, "cert", *words, "--dir", self.certs)

    def add_issuer(self):
        before = set(self.issuers.glob("*.crt"))
        self.cert("init-issuer", "--out", self.issuers)
        file, = set(self.issuers.glob("*.crt")) - before
        return Identity.read(file, file.with_suffix(".key"))

    def claim(self, product):
        made = json.loads(self.cert("issue-claim", product, "--json"))
        return Identity.read(made["certificate"], made["private_key"])

    def equip(self, config, mqtt_bind, est_bind):
        """Gives a node's configuration the issuers, a listener for devices, and EST."""
        config["issuer_dir"] = str(self.issuers)
        config["listeners"][0]["permissions"] = EVERYTHING
        config["listeners"].append({"type": "tls", "bind": mqtt_bind, "auth": ["x509", "password"],
                                    "verify": "optional", **self.tls})
        config["registration"] = {"bind": est_bind, "address_rate_max": 0, **self.tls}

    def equip_cluster(self, cluster):
        """Returns the doors of each node."""
        for node in cluster.nodes:
            file = node.folder / "config.json"
            config = json.loads(file.read_text())
            self.equip(config, f"{node.host}:8883", f"{node.host}:8443")
            file.write_text(json.dumps(config))
        return [Doors(self, node.host, 8883, 8443) for node in cluster.nodes]

    def context(self, identity=None):
        """A new one costs more than a handshake, so each lasts as long as its identity."""
        if (owner := identity or self) not in self.contexts:
            self.contexts[owner] = self.new_context(identity)
        return self.contexts[owner]

    def new_context(self, identity):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.ca)
        if identity:
            file = identity.write(self.folder)
            context.load_cert_chain(file)
            file.unlink()
        return context


class Secret(NamedTuple):
    device: str
    text: str


class Password(NamedTuple):
    device: str
    text: str


class Answer(NamedTuple):
    """Of any door. `status` is that of HTTP, and 401 also where the handshake or the login failed."""
    status: int
    certificate: x509.Certificate | None = None
    error: str = ""
    renew_at: int | None = None
    retry_after_s: int | None = None
    device: str | None = None


class Closed(ConnectionError):
    """The hub has ended the connection, with the reason code of its CONNACK or DISCONNECT if it sent one."""

    def __init__(self, reason=None):
        super().__init__(f"closed with {reason}")
        self.reason = reason


class Link:
    """An MQTT 5.0 connection. `messages` has the topics and payloads that have come and were not taken yet."""

    def __init__(self, reader, writer):
        self.reader, self.writer, self.buffer, self.messages = reader, writer, b"", []

    @classmethod
    async def open(cls, host, port, context, client_id="", **options):
        """Raises OSError unless the hub accepts it."""
        link = cls(*await asyncio.open_connection(host, port, ssl=context))
        try:
            link.writer.write(connect_packet(client_id, keep_alive_s=0, **options))
            link.session_present, reason = (await link.expect(CONNACK))[:2]
            if reason != 0:
                raise Closed(reason)
        except BaseException:
            link.close()
            raise
        return link

    def close(self):
        self.writer.transport.abort()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    async def read(self):
        while not (cut := cut_packet(self.buffer)):
            async with asyncio.timeout(PATIENCE_S):
                received = await self.reader.read(65536)
            if not received:
                raise Closed()
            self.buffer += received
        first, body, self.buffer = cut
        if first >> 4 == DISCONNECT:
            raise Closed(body[0] if body else 0)
        if first >> 4 == PUBLISH:
            end = 2 + struct.unpack(">H", body[:2])[0]
            self.messages.append((body[2:end].decode(), body[span(body, end + (2 if first & 6 else 0))[1]:]))
        return first >> 4, body

    async def expect(self, kind):
        while (got := await self.read())[0] != kind:
            assert got[0] == PUBLISH, got
        return got[1]

    async def message(self, *topics):
        while not (found := [one for one in self.messages if one[0] in topics]):
            await self.expect(PUBLISH)
        self.messages.remove(found[0])
        return found[0]

    async def publish(self, topic, payload=b"x"):
        """The reason code of the PUBACK."""
        self.writer.write(packet(PUBLISH << 4 | 2, text(topic) + b"\0\1\0" + payload))
        return (await self.expect(PUBACK) + b"\0")[2]

    async def subscribe(self, topic_filter):
        """The reason code of the SUBACK."""
        self.writer.write(packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text(topic_filter) + b"\0"))
        return (await self.expect(SUBACK))[-1]

    async def ping(self):
        self.writer.write(packet(PINGREQ << 4))
        await self.expect(PINGRESP)

    async def end(self):
        """Waits until the hub closes it."""
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            while True:
                await self.read()

    def send(self, topic, payload):
        self.writer.write(packet(PUBLISH << 4, text(topic) + b"\0" + payload))

    async def ask_certificate(self, request):
        self.send(REQUEST, request)
        topic, payload = await self.message(ACCEPTED, REJECTED)
        body = json.loads(payload)
        if topic == REJECTED:
            return Answer(body["status"], error=body["error"], retry_after_s=body.get("retry_after_s"))
        return Answer(200, x509.load_pem_x509_certificate(body["certificate"].encode()), renew_at=body["renew_at"],
                      device=body["device"])

    async def ask_aws(self, topic, body, codec=json):
        """`codec` is the module json or cbor2. A refusal has `statusCode`."""
        topic, payload = f"$aws/{topic}/{'json' if codec is json else 'cbor'}", codec.dumps(body)
        self.send(topic, payload.encode() if codec is json else payload)
        answered, payload = await self.message(f"{topic}/accepted", f"{topic}/rejected")
        body = codec.loads(payload)
        assert ("statusCode" in body) == answered.endswith("/rejected"), (answered, body)
        return body

    async def provision(self, made, name, codec=json):
        """`made` is the answer that brought a certificate."""
        bound = made if "statusCode" in made else await self.ask_aws("provisioning-templates/fleet/provision", {
            "certificateOwnershipToken": made["certificateOwnershipToken"], "parameters": {"SerialNumber": name}},
            codec)
        if "statusCode" in bound:
            return Answer(bound["statusCode"], error=bound["errorMessage"])
        return Answer(200, x509.load_pem_x509_certificate(made["certificatePem"].encode()), device=bound["thingName"])

    async def create_from_csr(self, request, codec=json):
        return await self.ask_aws("certificates/create-from-csr",
                                  {"certificateSigningRequest": request.decode("latin-1")}, codec)


class Doors:
    """Where the devices reach one node. A `proof` is an Identity, a Secret, a Password or None.

    est(), mqtt() and aws() each make a connection, send a request for the device `name`, and return an Answer.
    They raise OSError if none comes.
    """

    def __init__(self, authorities, host, mqtt_port, est_port):
        self.authorities, self.host, self.mqtt_port, self.est_port = authorities, host, mqtt_port, est_port

    def context(self, proof):
        return self.authorities.context(proof if isinstance(proof, Identity) else None)

    async def connect(self, proof, client_id="", port=None, **options):
        if isinstance(proof, (Secret, Password)):
            options |= {"user": "$enrol/" * isinstance(proof, Secret) + proof.device, "password": proof.text}
        return await Link.open(self.host, port or self.mqtt_port, self.context(proof), client_id, **options)

    async def works(self, identity, device, client_id=None, port=None):
        """Whether it logs in as that device, and may publish to its topics."""
        with contextlib.suppress(OSError):
            with await self.connect(identity, client_id or device, port) as link:
                return await link.publish(f"{device}/up") < 0x80
        return False

    async def http(self, method, path, proof=None, body=b"", port=None):
        """The status, the headers by their names in lower case, and the body."""
        head = f"{method} {path} HTTP/1.1\r\nHost: {self.host}\r\nContent-Length: {len(body)}\r\n"
        head += "Content-Type: application/pkcs10\r\n" * bool(body)
        if isinstance(proof, (Secret, Password)):
            head += f"Authorization: Basic {base64.b64encode(':'.join(proof).encode()).decode()}\r\n"
        reader, writer = await asyncio.open_connection(self.host, port or self.est_port, ssl=self.context(proof))
        try:
            writer.write(head.encode() + b"\r\n" + body)
            async with asyncio.timeout(PATIENCE_S):
                first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
                headers = {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}
                return int(first.split()[1]), headers, await reader.readexactly(int(headers.get("content-length", 0)))
        except asyncio.IncompleteReadError:
            raise Closed() from None
        finally:
            writer.transport.abort()

    async def est(self, proof, request, name=None, operation="simpleenroll"):
        if request.startswith(b"-----"):
            request = b"".join(request.splitlines(keepends=True)[1:-1])
        try:
            status, headers, body = await self.http("POST", f"/.well-known/est/{operation}", proof, request)
        except ssl.SSLError as error:
            return refused_login(error)
        if status != 200:
            return Answer(status, error=body.decode(), retry_after_s=int(headers.get("retry-after", 0)))
        certificate, = pkcs7.load_der_pkcs7_certificates(base64.b64decode(body))
        return Answer(200, certificate, renew_at=int(headers["causeway-renew-at"]))

    async def mqtt(self, proof, request, name=None):
        return await self.in_session(proof, name, lambda link: link.ask_certificate(request))

    async def aws(self, proof, request, name):
        async def provision(link):
            return await link.provision(await link.create_from_csr(request), name.partition("/")[2])
        return await self.in_session(proof, name, provision)

    async def in_session(self, proof, client_id, asks):
        try:
            link = await self.connect(proof, client_id or "")
        except (Closed, ssl.SSLError) as error:
            return refused_login(error)
        with link:
            answer = await asks(link)
            others = [topic for topic, _ in link.messages if topic != DUE]
            assert not others, f"{client_id} got what it has not asked for: {others}"
            return answer


def refused_login(error):
    """Raises the error again unless it says that the credentials were refused."""
    if error.reason in (0x86, 0x87) or "ALERT" in str(error.reason):
        return Answer(401, error=str(error))
    raise error


async def within_rate(door, proof, request, device=None):
    """The first Answer that is not 429."""
    async def answered():
        answer = await door(proof, request, device)
        return answer.status != 429 and answer
    return await eventually("the rate allows a request", answered)


async def attempt(door, proof, device, key=None):
    """The Answer to a request of the device for this key or a new one."""
    return await within_rate(door, proof, request_for(key or new_key(), device), device)


async def enrol(door, proof, device, key=None):
    """The Identity that the device gets."""
    key = key or new_key()
    answer = await attempt(door, proof, device, key)
    assert answer.status == 200, (door.__name__, device, answer)
    identity = Identity(key, answer.certificate)
    assert identity.has_its_key() and answer.device in (None, device, device.partition("/")[2]), (device, answer)
    return identity


def put_product(node, name, claims=(), factory=None, enrolment=None, **more):
    rules = {"enabled": True, "claim_rate_max": 10_000, "claims": [one.fingerprint for one in claims],
             "factory_cas": [factory.fingerprint] if factory else [], **(enrolment or {})}
    if more.get("dialect") == "aws":  # The tests count what a watcher of $aws/# gets.
        more.setdefault("presence_events", False)
    ask(node, "PUT", f"/v1/products/{name}",
        {"name": name, "auth": ["x509", "password"], "permissions": OWN_TOPICS, "enrolment": rules, **more})


def add_device(node, device, **more):
    ask(node, "PUT", f"/v1/devices/{device}", more)
    return device


def secret_for(node, device):
    return Secret(device, ask(node, "POST", f"/v1/devices/{device}/enrolment-secret", {})["secret"])


def states_of(node, device):
    """The states of the certificates that the hub has issued to it, by their fingerprints."""
    return {one["fingerprint"]: one["state"] for one in node.read(f"/v1/devices/{device}/certificates")["certificates"]}


def await_state(node, device, identity, state):
    wait_until(f"{device}'s certificate is {state}",
               lambda: states_of(node, device).get(identity.fingerprint) == state, PATIENCE_S)


def issuer_in(node, state):
    """Waits until the node knows an issuer in that state and has its key, and returns its id."""
    return wait_until(f"an issuer is {state}", lambda: [
        one["id"] for one in node.get("/v1/issuers")[1].get("issuers", [])
        if one["state"] == state and one["signs_here"]], PATIENCE_S, 0.05)[0]


class IssuingHub(Hub):
    """A hub with an issuer. Tests fail many logins from one address, so it locks nobody out."""

    def __init__(self, rules=None, authorities=None):
        super().__init__(PROGRAM, rules, {"auth": {"address_failures_max": 0, "identity_failures_max": 0}})
        self.authorities = authorities or Authorities(self.folder)
        self.authorities.equip(self.config, "127.0.0.1:0", "127.0.0.1:0")

    def with_clock(self):
        self.clock = Clock(self.folder)
        self.environment.update(self.clock.environment)
        return self

    def ready(self):
        super().ready()
        bound = json.loads((self.data / "ports.json").read_text())
        self.ports = [one["port"] for one in bound["listeners"]]
        self.doors = Doors(self.authorities, "127.0.0.1", self.tls, bound["registration"])
        issuer_in(self, "current")
        return self

    def add_product(self, name, claims=(), factory=None, **more):
        put_product(self, name, claims, factory or self.authorities.factory, **more)
        self.metrics()  # Each loop answers this behind the change.

    def new_device(self, device, **more):
        """Adds it, and returns its one-time secret."""
        return secret_for(self, add_device(self, device, **more))

    async def enrolled(self, device):
        """Adds a device, and returns its current certificate."""
        identity = await enrol(self.doors.est, self.new_device(device), device)
        assert await self.doors.works(identity, device)
        await_state(self, device, identity, "current")
        return identity
