"""Revocation lists, CAs and keys of another PKI: who stays out, who stays connected, and what a refusal says.

Usage: revocation_test.py PROGRAM [TEST...]
"""
import contextlib
import http.client
import json
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import sys
import tempfile

from hub import Hub, wait_until
from local_cluster import LocalCluster
from openssl_pki import DAY_S, Certificate, der, openssl, put
from raw_client import connect_packet
from rig.campuses import Campuses
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
EVERYTHING = [{"effect": "allow", "action": "both", "topics": ["#"]}]


class Site(Hub):
    """A hub whose second listener demands a certificate. `root` is a CA for the test."""
    def __init__(self, **listener):
        super().__init__(PROGRAM)
        self.root = Certificate(self.folder, "Root")
        self.own = self.root.issue("localhost")
        self.cas, self.lists = self.folder / "cas", self.folder / "lists"
        self.listener = {
            "type": "tls", "bind": "127.0.0.1:0", "certificate": str(self.own.path),
            "private_key": str(self.own.key), "client_ca": put(self.cas, self.root.pem), "crl": put(
                self.lists, self.root.crl()), "verify": "required", "permissions": EVERYTHING
        } | listener
        self.config["listeners"].append(self.listener)

    def ports(self):
        return [one["port"] for one in json.loads((self.data / "ports.json").read_text())["listeners"]]

    def publish_lists(self, *lists):
        """Returns when every gateway loop has them."""
        def reads():
            return self.log_text().count("listener 1: its certificates, CAs and revocation lists were read again")

        before = reads()
        put(self.lists, *lists)
        self.process.send_signal(signal.SIGHUP)
        wait_until("the lists are read", lambda: reads() > before)
        self.metrics()

    def restart(self):
        assert self.stop()[0] == 0
        self.start()

    def check(self):
        done = subprocess.run(
            [PROGRAM, "serve", "--check", "--config", self.write_config()], capture_output=True, text=True, timeout=120)
        return done.returncode, done.stderr


class Device:
    def __init__(self, certificate, version=ssl.TLSVersion.TLSv1_3):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.check_hostname, self.context.verify_mode = False, ssl.CERT_NONE
        self.context.maximum_version = version
        self.context.load_cert_chain(certificate.chain(), certificate.key)
        self.session = self.link = None

    def connect(self, port):
        """Whether it gets in. It resumes its last TLS session if it can."""
        with contextlib.suppress(OSError):
            self.link = self.context.wrap_socket(socket.create_connection(("127.0.0.1", port), 60),
                                                 session=self.session)
            self.link.sendall(connect_packet("", version=4))
            if self.link.recv(4) == b"\x20\2\0\0":
                self.session = self.link.session
                return True
        return False

    def is_connected(self):
        with contextlib.suppress(OSError):
            self.link.sendall(b"\xc0\0")
            return self.link.recv(2) == b"\xd0\0"
        return False


def admitted(site, *certificates):
    return [Device(one).connect(site.tls) for one in certificates]


def test_a_base_list_and_its_delta():
    site = Site(crl_required=True)
    root = site.root
    old, new, held, good = (root.issue(name) for name in ("old", "new", "held", "good"))
    base, delta = root.crl(old, number=10), root.crl(new, number=11, delta_of=10)
    with site:
        assert admitted(site, old, new, good) == [True, True, True]
        for lists in ((base, delta), (delta, base), (der("crl", base), der("crl", delta))):
            site.publish_lists(*lists)
            assert admitted(site, old, new, good) == [False, False, True]
            site.publish_lists(root.crl(number=20))  # The CA takes all back.
            assert admitted(site, old, new) == [True, True]
        site.publish_lists(delta)
        assert admitted(site, good) == [False], "a delta alone is no complete list"
        base = root.crl(held, number=30, reason="certificateHold")
        site.publish_lists(base)
        assert admitted(site, held, good) == [False, True]
        site.publish_lists(base, root.crl(held, number=31, delta_of=30, reason="removeFromCRL"))
        assert admitted(site, held) == [True]


def test_der_behind_pem():
    site = Site()
    other = Certificate(site.folder, "Other")
    revoked, good = other.issue("revoked"), other.issue("good")
    put(site.cas, b"\xef\xbb\xbf# Our CAs\r\n", site.root.pem.replace(b"\n", b"\r\n"), der("x509", other.pem))
    put(site.lists, openssl("crl", "-text", given=site.root.crl()), "Liste für alle\n".encode("latin-1"),
        der("crl", other.crl(revoked)))
    with site:
        assert admitted(site, revoked, good, site.root.issue("first")) == [False, True, True]


def test_what_cannot_be_read_refuses_the_file_with_its_place():
    site = Site()
    pem = site.root.crl()
    binary, after = der("crl", pem), f"line {len(pem.splitlines()) + 1}"
    for rest, words in ((binary[:-9], f"at byte {len(pem)}: this DER is cut off"), (bytes(40),
                                                                                    f"at {after}: byte {len(pem)}"),
                        (pem[:-40], f"at {after}: this PEM block is cut off"), (pem.partition(b"\n")[2],
                                                                                f"at {after}: this is base64"),
                        (pem.replace(b"X509 CRL", b"CRL"), f"at {after}: a PEM block of the kind CRL"),
                        (binary[:-1] + bytes([binary[-1] ^ 1]),
                         f"at byte {len(pem)}: the signature is not that of its CA CN=Root")):
        put(site.lists, pem, rest)
        code, said = site.check()
        assert code == 1 and f"{site.lists} cannot be read {words}" in said, (words, said)


def test_the_command_of_a_refusal_converts_the_file():
    site = Site()
    plant = site.root.issue("Plant", ca=True)
    own, folder = plant.issue("localhost"), site.folder
    site.listener |= {"certificate": own.chain(), "private_key": str(own.key)}
    openssl("pkcs12", "-export", "-in", own.chain(), "-inkey", own.key, "-passout", "pass:secret", "-out",
            folder / "own.pfx")
    openssl("pkey", "-in", own.key, "-aes128", "-passout", "pass:secret", "-out", folder / "locked.key")
    openssl("crl2pkcs7", "-nocrl", "-certfile", site.root.path, "-outform", "DER", "-out", folder / "cas.p7b")
    put(folder / "turned.crt", plant.pem, own.pem)
    for key, name, cause in (("certificate", "own.pfx", "PKCS#12"), ("private_key", "own.pfx", "PKCS#12"),
                             ("private_key", "locked.key", "is encrypted"), ("client_ca", "cas.p7b", "PKCS#7"),
                             ("certificate", "turned.crt", "wrong order")):
        good, site.listener[key] = site.listener[key], str(folder / name)
        code, said = site.check()
        assert code == 1 and cause in said, said
        command = re.search("convert it with: (.*)", said)[1]
        password = " -passin pass:secret" if name in ("own.pfx", "locked.key") else ""
        subprocess.run(command + password, shell=True, cwd=folder, check=True, timeout=60)
        site.listener[key] = str(folder / command.split()[-1])
        assert site.check()[0] == 0, (command, site.check())
        site.listener[key] = good


def test_a_list_that_disappears_undoes_nothing():
    site = Site()
    root = site.root
    old, new = root.issue("Issuing", ca=True), root.issue("Issuing", ca=True)
    # Both CAs have one name and count from 1, and their lists do not say whose they are.
    revoked, good, successor = old.issue("revoked",
                                         serial="01"), old.issue("good",
                                                                 serial="02"), new.issue("successor", serial="01")
    late = root.issue("late")
    first = root.crl()
    put(site.cas, root.pem, old.pem, new.pem)
    put(site.lists, first, old.crl(revoked, plain=True), new.crl(plain=True))

    def nothing_is_undone():
        assert admitted(site, revoked, late, good, successor) == [False, False, True, True]

    with site:
        site.publish_lists(root.crl(late, number=2), old.crl(revoked, plain=True))
        nothing_is_undone()
        put(site.cas, root.pem, new.pem)
        site.publish_lists(first, new.crl(number=3, plain=True))  # The root's list is an older one, too.
        nothing_is_undone()
        site.restart()
        nothing_is_undone()
        site.lists.unlink()
        site.restart()
        nothing_is_undone()
        site.listener["crl"] = put(site.folder / "renamed", first)
        site.restart()
        nothing_is_undone()
        del site.listener["crl"]
        site.restart()
        nothing_is_undone()


def test_a_new_list_closes_only_whom_it_revokes():
    site = Site()
    plant, lost = site.root.issue("Plant", ca=True), site.root.issue("Lost", ca=True)
    certificates = [plant.issue("stays"), plant.issue("revoked"), lost.issue("orphan")]
    with site:
        devices = [[Device(one, version) for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3)]
                   for one in certificates]
        for device in sum(devices, []):
            assert device.connect(site.tls) and device.connect(site.tls) and device.link.session_reused
        site.publish_lists(site.root.crl(lost, number=2), plant.crl(certificates[1]))
        for device in devices[1] + devices[2]:
            wait_until("it is closed", lambda: not device.is_connected())
            assert not device.connect(site.tls), "by its ticket"
        assert all(device.is_connected() for device in devices[0])
        assert site.metrics()["causeway_tls_dismissed_total"] == 4


def test_a_ticket_from_before_a_restart():
    site = Site()
    site.listener["ticket_secret"] = put(site.folder / "tickets", b"s" * 32)
    (site.folder / "tickets").chmod(0o600)
    plant = site.root.issue("Plant", ca=True)
    put(site.cas, site.root.pem, plant.pem)
    revoked = plant.issue("revoked")
    devices, first = [Device(revoked), Device(plant.issue("good"))], site.lists.read_bytes()
    with site:
        assert all(device.connect(site.tls) for device in devices)
        site.publish_lists(first, plant.crl(revoked))
        site.publish_lists(first)  # The same files give the same keys for tickets.
        site.restart()
        assert [device.connect(site.tls) for device in devices] == [False, True]
        assert devices[1].link.session_reused


def test_the_api_and_dtls():
    site = Site()
    root = site.root
    files = {key: site.listener[key] for key in ("certificate", "private_key", "client_ca")}
    site.config["api"] |= files | {"crl": put(site.folder / "operators", root.crl()), "operators": {"*": "admin"}}
    site.config["listeners"].append(site.listener | {"type": "dtls", "protocol": "coap"})
    ann, bob, admin = (root.issue(f"operator:{name}") for name in ("ann", "bob", "admin"))
    site.context = Device(admin).context

    def asks(link):
        with contextlib.suppress(OSError, http.client.HTTPException):
            link.request("GET", "/v1/tokens")
            answer = link.getresponse()
            answer.read()
            return answer.status == 200
        return False

    def shakes_hands(certificate):
        return subprocess.run([
            "openssl", "s_client", "-dtls1_2", "-connect", f"127.0.0.1:{site.ports()[2]}", "-cert", certificate.path,
            "-key", certificate.key
        ], input=b"", capture_output=True, timeout=120).returncode == 0

    with site:
        links = [
            http.client.HTTPSConnection(site.api.removeprefix("https://"), context=Device(one).context)
            for one in (ann, bob)
        ]
        assert all(map(asks, links)) and shakes_hands(bob)
        first = links[0].sock
        lists = root.crl(bob, number=10), root.crl(number=11, delta_of=10)
        put(site.folder / "operators", *lists)
        site.publish_lists(*lists)
        wait_until("bob is out", lambda: not asks(links[1]))
        links[1].close()
        assert not asks(links[1])
        assert asks(links[0]) and links[0].sock is first
        assert shakes_hands(ann) and not shakes_hands(bob)


def test_a_list_of_one_listener_counts_for_all():
    site = Site()
    site.config["listeners"].insert(1, {key: value for key, value in site.listener.items() if key != "crl"})
    revoked = site.root.issue("revoked")
    with site:
        device = Device(revoked)
        assert device.connect(site.tls)
        put(site.lists, site.root.crl(revoked, number=2))
        wait_until("it is closed", lambda: not device.is_connected())
        assert admitted(site, revoked, site.root.issue("good")) == [False, True]


def test_a_long_list():
    site = Site(crl_required=True)
    revoked, good = site.root.issue("revoked"), site.root.issue("good")
    with site:
        site.publish_lists(der("crl", site.root.crl(revoked, number=2, others=100_000)))
        assert admitted(site, revoked, good) == [False, True]
        put(site.lists, site.lists.read_bytes()[:-1])
        site.await_logged("cannot be read at byte 0: this DER is cut off")
        site.restart()
        assert admitted(site, revoked, good) == [False, True]


def test_an_expired_cross_certificate_and_a_late_clock():
    site = Site()
    former = Certificate(site.folder, "Former root")
    cross = former.issue("Root", ca=True, key_of=site.root, begins_s=-9 * DAY_S, ends_s=-DAY_S)
    plant = site.root.issue("Plant", ca=True)
    own = plant.issue("localhost")
    site.listener |= {
        "certificate": put(site.folder / "own.crt", own.pem, plant.pem, cross.pem), "private_key": str(own.key)
    }
    put(site.cas, cross.pem, site.root.pem)
    with site:
        device = Device(plant.issue("device"))
        device.context.load_verify_locations(site.root.path)
        device.context.verify_mode = ssl.CERT_REQUIRED
        assert device.connect(site.tls)
        site.publish_lists(site.root.crl(number=2))
        assert site.metrics()['causeway_files_refused{part="listener 1"}'] == 0

    site = Site()
    early = site.root.issue("localhost", begins_s=DAY_S)
    site.listener |= {"certificate": str(early.path), "private_key": str(early.key)}
    with site:
        assert admitted(site, site.root.issue("device")) == [True]
        site.await_logged("check this machine's clock")


def test_a_refusal_says_what_it_saw():
    site = Site(auth=["x509"], product="plant")
    plant = site.root.issue("Plant", ca=True)
    revoked = plant.issue("revoked")
    ended = site.root.issue("Ended", ca=True, begins_s=-9 * DAY_S, ends_s=-DAY_S)
    put(site.cas, site.root.pem, plant.pem)
    put(site.lists, site.root.crl(), plant.crl(revoked))
    with site:
        for name, certificate, words in (("expired", plant.issue("expired", begins_s=-9 * DAY_S, ends_s=-DAY_S),
                                          r"has expired\W+it ended on .* issuer CN=Plant"),
                                         ("revoked", revoked,
                                          rf"revoked\W+list 2 of lists names serial {revoked.serial.lower()}"),
                                         ("stranger", Certificate(site.folder, "Elsewhere").issue("stranger"),
                                          r"issuer certificate\W+issuer CN=Elsewhere")):
            assert admitted(site, certificate) == [False]
            wait_until(f"{words} in the log", lambda: re.search(rf"\(plant/{name}\).*{words}", site.log_text()))
            assert re.search(words, why(site, f"plant/{name}")), why(site, f"plant/{name}")
        assert admitted(site, ended.issue("below")) == [False]
        wait_until("the CA is named", lambda: "CA CN=Ended ended on" in why(site, "plant/below"))


def why(site, name):
    return subprocess.run([PROGRAM, "client", "why", name], env=site.environment | {"CAUSEWAY_API": site.api},
                          capture_output=True, text=True, timeout=60).stdout


def test_an_alarm_before_a_ca_or_a_required_list_ends():
    site = Site(crl_required=True)
    site.config["alarms"] = {"interval_ms": 200, "raise_after_s": 0}
    ending = Certificate(site.folder, "Ending", ends_s=DAY_S // 2)
    put(site.lists, site.root.crl(made_s=-3600, due_s=DAY_S))

    def alarms():
        return {
            one["id"].rpartition("/")[2]
            for one in site.read("/v1/alarms")["alarms"] if one["kind"] == "certificate"
        }

    with site:
        put(site.cas, site.root.pem, ending.pem)
        wait_until("the alarm for the CA alone", lambda: alarms() == {"listener 1 client_ca"})
        site.publish_lists(site.root.crl(number=2, made_s=-30 * DAY_S, due_s=3600))
        wait_until("the alarm for the list", lambda: "listener 1 crl" in alarms())


def links_of(node, port):
    """The addresses from which connections to this port of the node are established."""
    own = f"{socket.inet_aton(node.host)[::-1].hex().upper()}:{port:04X}"
    rows = (line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:])
    return {row[2] for row in rows if row[1] == own and row[3] == "01"}


def certify(nodes, section, name, root):
    """Gives the nodes a certificate of `root` for that name, and a list of their own."""
    own = root.issue(f"node:{name}")
    for node in nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config[section] |= {
            "ca": str(root.path), "certificate": str(own.path), "private_key": str(own.key), "crl":
            put(node.folder / "lists", root.crl())
        }
        (node.folder / "config.json").write_text(json.dumps(config))
    return own


def test_nodes():
    cluster = LocalCluster.fresh(PROGRAM, sets=1)
    root = Certificate(cluster.folder, "Root")
    certificates = [certify([node], "cluster", f"n{node.number}", root) for node in cluster.nodes]
    first = cluster.node(1)
    with cluster:
        before = wait_until("both are linked to the first", lambda: len(links := links_of(first, 7000)) == 2 and links)
        lists = root.crl(certificates[2], number=10), root.crl(number=11, delta_of=10)
        put(first.folder / "lists", *lists)
        wait_until("the third is refused", lambda: "certificate revoked" in first.log_text())
        assert len(links_of(first, 7000) & before) == 1, "the second keeps its link"


def test_campuses():
    with tempfile.TemporaryDirectory(prefix="causeway-campus-") as folder, Campuses(pathlib.Path(folder), PROGRAM, 1,
                                                                                    1) as both:
        root, east = Certificate(folder, "Root"), both.east.node(1)
        certify(both.east.nodes, "campus", "east", root)
        west = certify(both.west.nodes, "campus", "west", root)
        both.start()
        wait_until("they are linked", lambda: links_of(east, 7101))
        put(east.folder / "lists", root.crl(west, number=10), root.crl(number=11, delta_of=10))
        wait_until("west is refused", lambda: "certificate revoked" in east.log_text(), 120)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
