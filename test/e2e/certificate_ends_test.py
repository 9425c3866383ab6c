"""Nothing ends unannounced: the certificates of devices, CAs and lists, and lists that are fetched from an address.

Usage: certificate_ends_test.py PROGRAM [TEST...]
"""
import contextlib
import http.server
import json
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time

from clock_test import Clock
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from openssl_pki import DAY_S, Certificate, der, openssl, put
from ports import reserved_port
from raw_client import connect_packet
from released.shadows import HASH, PASSWORD
from revocation_test import Site, admitted, certify
from runner import chosen_tests, run_tests
from shadows_last_test import ask

PROGRAM = sys.argv[1]
PATIENCE_S = 120
ALARMS = {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 1}
PRODUCT = {"auth": ["x509", "password"]}


def eventually(what, condition):
    return wait_until(what, condition, PATIENCE_S, 0.1)


def site_with(**listener):
    site = Site(**listener)
    site.config |= {"alarms": ALARMS, "cluster": {"sets": 2}}
    put(site.lists, site.root.crl(due_s=3000 * DAY_S))
    return site


def with_clock(site):
    clock = Clock(site.folder)
    site.environment |= clock.environment
    return clock


def alarms(node, *kinds):
    """Those of these kinds whose cause is there, by their subject."""
    return {one["id"].rpartition("/")[2]: one for one in ask(node, "GET", "alarms")["alarms"]
            if one["kind"] in kinds and "clearing" not in one}


def log_in(port, key, certificate=None, password=None):
    """Returns the connection."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if certificate:
        context.load_cert_chain(certificate.chain(), certificate.key)

    def attempt():
        with contextlib.suppress(OSError):
            link = context.wrap_socket(socket.create_connection(("127.0.0.1", port), 60))
            link.sendall(connect_packet(key, password and key, password, keep_alive_s=0, version=4))
            if link.recv(4) == b"\x20\2\0\0":
                return link
            link.close()
        return None
    return eventually(f"{key} is let in", attempt)


def add(node, root, key, ends_s, **record):
    """Returns a certificate for the new device."""
    ask(node, "PUT", f"devices/{key}", record)
    return root.issue(key, ends_s=ends_s)


def end_of(certificate):
    return ssl.cert_time_to_seconds(openssl("x509", "-noout", "-enddate", given=certificate.pem).decode().strip()
                                    .removeprefix("notAfter="))


def stored_end(node, key):
    return ask(node, "GET", f"devices/{key}").get("certificate_ends_s")


def await_stored(node, key, certificate):
    ends_s = end_of(certificate)
    eventually(f"the certificate of {key}", lambda: stored_end(node, key) == ends_s)


def found(node, query):
    return [one["key"] for one in ask(node, "GET", f"devices?{query}")["devices"]]


def counted(node, product):
    metrics = node.metrics()
    return [metrics.get(f'causeway_device_certificates{{product="{product}",state="{state}"}}')
            for state in ("valid", "ending", "ended", "lapsed")]


def test_an_offline_device_is_found_by_its_end_and_announced():
    with site_with(auth=["x509"]) as site:
        ask(site, "PUT", "products/car", PRODUCT)
        for key, days in (("car/soon", 20), ("car/late", 200)):
            certificate = add(site, site.root, key, days * DAY_S)
            log_in(site.tls, key, certificate).close()
            await_stored(site, key, certificate)
        ask(site, "PUT", "devices/car/never", {})
        site.kill()
        site.start()
        assert stored_end(site, "car/never") is None
        assert [found(site, f"expires_within={span}") for span in ("19d", "30d", "300d")] == [
            [], ["car/soon"], ["car/late", "car/soon"]]
        assert ask(site, "GET", "devices?expires_within=30d&count=true")["counts"][0]["all"] == 1
        alarm = eventually("the alarm", lambda: alarms(site, "device_certificates").get("car"))
        assert alarm["severity"] == "warning" and "1 is near the end" in alarm["cause"], alarm
        eventually("the count", lambda: counted(site, "car") == [1, 1, 0, 0])
        ask(site, "PUT", "devices/car/late", ask(site, "GET", "devices/car/late"))  # What is shown can be put back.
        assert ask(site, "POST", "devices/disable?expires_within=30d", {})["matched"] == 1
        assert found(site, "enabled=false") == ["car/soon"]
        eventually("a disabled device raises no alarm", lambda: not alarms(site, "device_certificates"))


def test_the_certificate_of_the_latest_login_counts():
    site = site_with(auth=["x509", "password"], verify="optional")
    for schemes in ({"auth": ["password"]}, {}):
        site.config["listeners"].append(
            {key: value for key, value in site.listener.items() if key != "auth"} | {"verify": "required"} | schemes)
    with site:
        _, both, by_password, without_auth = site.ports()
        ask(site, "PUT", "products/car", PRODUCT)
        factory = add(site, site.root, "car/a", 390 * DAY_S, passwords=[HASH])
        renewed = site.root.issue("car/a", ends_s=90 * DAY_S)

        def after_next_second(act):
            """Returns when the set has stored what `act` made the gateway report."""
            before = ask(site, "GET", "devices/car/a")["last_seen_ms"]
            eventually("a later second", lambda: time.time() * 1000 > before + 5000)
            act()
            eventually("it is seen again", lambda: ask(site, "GET", "devices/car/a")["last_seen_ms"] > before + 3000)

        lingering = log_in(both, "car/a/old", factory)
        await_stored(site, "car/a", factory)
        log_in(both, "car/a", renewed).close()
        await_stored(site, "car/a", renewed)
        after_next_second(lingering.close)
        assert stored_end(site, "car/a") == end_of(renewed)
        after_next_second(lambda: log_in(both, "car/a", password=PASSWORD).close())
        assert stored_end(site, "car/a") == end_of(renewed)
        shared = site.root.issue("all cars", ends_s=5 * DAY_S)
        after_next_second(lambda: log_in(by_password, "car/a", shared, PASSWORD).close())
        assert stored_end(site, "car/a") == end_of(renewed)
        log_in(by_password, "car/a", factory, PASSWORD).close()
        await_stored(site, "car/a", factory)
        log_in(without_auth, "car/a", renewed).close()
        await_stored(site, "car/a", renewed)


def test_the_alarm_follows_the_clock_and_forgets_the_long_dead():
    site = site_with(auth=["x509"])
    clock = with_clock(site)
    with site:
        ask(site, "PUT", "products/car", PRODUCT)
        ask(site, "PUT", "products/brief", PRODUCT | {"enrolment": {"days": 10}})
        for key, days in (("car/a", 100), ("brief/a", 5)):
            certificate = add(site, site.root, key, days * DAY_S)
            log_in(site.tls, key, certificate).close()
            await_stored(site, key, certificate)
        for number in range(600):  # They fill more than one slice of a set.
            ask(site, "PUT", f"devices/car/{number}", {})
        for days, car, brief, raised in ((0, [1, 0, 0, 0], [1, 0, 0, 0], {}),
                                         (4.5, [1, 0, 0, 0], [0, 1, 0, 0], {"brief": "warning"}),
                                         (75, [0, 1, 0, 0], [0, 0, 0, 1], {"car": "warning"}),
                                         (101, [0, 0, 1, 0], [0, 0, 0, 1], {"car": "critical"}),
                                         (140, [0, 0, 0, 1], [0, 0, 0, 1], {})):
            clock.set(int(days * DAY_S))
            eventually(f"the count on day {days}",
                       lambda: (counted(site, "car"), counted(site, "brief")) == (car, brief))
            eventually(f"the alarms on day {days}", lambda: raised == {
                product: one["severity"] for product, one in alarms(site, "device_certificates").items()})
        assert found(site, "expires_within=0s") == ["brief/a", "car/a"]


def test_one_node_counts_and_its_successor_keeps_the_alarm():
    cluster = LocalCluster.fresh(PROGRAM, 3, 2, overrides=STEADY_LEADERS | {"alarms": ALARMS})
    root = Certificate(cluster.folder, "Root")
    own, port = root.issue("localhost"), reserved_port()
    file = cluster.node(1).folder / "config.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | {"listeners": [{
        "type": "tls", "bind": f"127.0.0.1:{port}", "certificate": str(own.path), "private_key": str(own.key),
        "client_ca": str(root.path), "verify": "required", "auth": ["x509"]}]}))
    with cluster:
        ask(cluster.node(1), "PUT", "products/car", PRODUCT)
        log_in(port, "car/a", add(cluster.node(1), root, "car/a", 10 * DAY_S)).close()

        def counting(nodes):
            some = [node for node in nodes if counted(node, "car") == [0, 1, 0, 0]]
            return len(some) == 1 and some[0]
        first = eventually("one node counts", lambda: counting(cluster.nodes))
        others = [node for node in cluster.nodes if node is not first]
        alarm = eventually("the alarm", lambda: alarms(others[0], "device_certificates").get("car"))
        first.kill()
        second = eventually("another node counts", lambda: counting(others))
        kept = eventually("its alarm", lambda: alarms(second, "device_certificates").get("car"))
        assert kept["raised_ms"] == alarm["raised_ms"]


def test_each_ca_and_each_list_is_announced():
    site = site_with()
    clock = with_clock(site)
    first = Certificate(site.folder, "A, Inc", ends_s=100 * DAY_S)
    second = Certificate(site.folder, "B", ends_s=105 * DAY_S)
    put(site.cas, site.root.pem, first.pem, second.pem)
    put(site.lists, site.root.crl(made_s=0, due_s=300 * DAY_S), second.crl(made_s=0, due_s=40 * DAY_S))

    def causes():
        return {part: one["cause"] for part, one in alarms(site, "certificate").items()}

    with site:
        metrics = site.metrics()
        for name, ca in ((r"A\\, Inc", first), ("B", second)):
            series = f'causeway_ca_end_timestamp_seconds{{part="listener 1 client_ca",ca="CN={name}"}}'
            assert metrics[series] == end_of(ca)
        assert 'causeway_revocation_list_end_timestamp_seconds{part="listener 1 crl",ca="CN=Root"}' in metrics
        late = 'causeway_certificate_end_timestamp_seconds{part="listener 1 crl"}'
        clock.set(29 * DAY_S)
        assert late not in site.metrics()
        clock.set(31 * DAY_S)
        assert late in site.metrics()
        cause = eventually("the list is late", lambda: causes().get("listener 1 crl"))
        assert "The revocation list of CN=B" in cause and "still get in" in cause, cause
        assert list(causes()) == ["listener 1 crl"]
        put(site.lists, site.root.crl(made_s=0, due_s=300 * DAY_S), second.crl(number=2, made_s=0, due_s=300 * DAY_S))
        clock.set(76 * DAY_S)
        eventually("only the CAs end", lambda: list(causes()) == ["listener 1 client_ca"])
        assert "Inc in listener 1 client_ca" in causes()["listener 1 client_ca"], causes()
        assert "the first of 2" in causes()["listener 1 client_ca"], causes()


def test_the_list_of_the_links_between_nodes_is_announced():
    cluster = LocalCluster.fresh(PROGRAM, sets=1, overrides={"alarms": ALARMS})
    root, first = Certificate(cluster.folder, "Root"), cluster.node(1)
    for node in cluster.nodes:
        certify([node], "cluster", f"n{node.number}", root)
    put(first.folder / "lists", root.crl(number=2, made_s=-25 * DAY_S, due_s=5 * DAY_S))
    with cluster:
        alarm = eventually("the alarm", lambda: alarms(first, "certificate").get("links crl"))
        assert "The revocation list of CN=Root in links crl on n1" in alarm["cause"], alarm
        assert 'causeway_revocation_list_end_timestamp_seconds{part="links crl",ca="CN=Root"}' in first.metrics()
        put(first.folder / "lists", root.crl(number=3))
        eventually("a new list ends it", lambda: "links crl" not in alarms(first, "certificate"))


def test_a_required_list_from_a_clock_that_is_ahead_locks_nobody_out():
    site = site_with(crl_required=True)
    with site:
        site.publish_lists(site.root.crl(number=2, made_s=3600))
        assert admitted(site, site.root.issue("good")) == [True]


class Publisher:
    """A CA's web server. It answers a path with what `answers` has: bytes, a status, or None to hang."""

    def __init__(self, answers, certificate=None):
        self.answers, self.asked, self.port, self.certificate = answers, [], reserved_port(), certificate
        self.closing = threading.Event()

    def url(self, path):
        return f"{'https' if self.certificate else 'http'}://127.0.0.1:{self.port}{path}"

    def __enter__(self):
        publisher = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                answer = publisher.answers[self.path]
                publisher.asked.append(self.path)
                if answer is None:
                    publisher.closing.wait()
                    return
                with contextlib.suppress(OSError):
                    self.send_response(answer if isinstance(answer, int) else 200)
                    self.send_header("Location", publisher.url("/elsewhere"))
                    self.end_headers()
                    self.wfile.write(b"" if isinstance(answer, int) else answer)

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", self.port), Handler)
        if self.certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.certificate.path, self.certificate.key)
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.closing.set()
        self.server.shutdown()
        self.server.server_close()


def fetching_site(**listener):
    site = site_with(**listener)
    del site.listener["crl"]
    return site


def problems(site):
    return [line for line in site.get("/healthz")[1]["problems"] if "crl_url" in line]


def test_lists_are_fetched_and_only_a_good_one_replaces_the_copy():
    site = fetching_site(crl_required=True)
    root, other, impostor = site.root, Certificate(site.folder, "Other"), Certificate(site.folder, "Root")
    put(site.cas, root.pem, other.pem)
    first, second, good, foreign = root.issue("first"), root.issue("second"), root.issue("good"), other.issue("foreign")
    with Publisher({"/root": der("crl", root.crl(first, number=10)), "/other": other.crl()}) as server:
        site.listener["crl_url"] = [server.url("/root"), server.url("/other")]
        assert site.check()[0] == 0 and not server.asked
        site.start()
        try:
            eventually("both lists", lambda: admitted(site, first, good, foreign) == [False, True, True])
            for answer, words in ((root.crl(number=9), "is older than"), (impostor.crl(number=20), "has signed"),
                                  (b"<html>Sign in</html>", "the answer "), (404, "with status 404"),
                                  (302, "redirects are not followed"), (bytes(65 << 20), "more than 64 MiB")):
                known = len(site.log_text())
                server.answers["/root"] = answer
                site.process.send_signal(signal.SIGHUP)
                eventually(words, lambda: words in site.log_text()[known:])
                assert admitted(site, first, good) == [False, True] and not problems(site), words
            server.answers["/root"] = root.crl(first, second, number=11, others=5000)
            site.process.send_signal(signal.SIGHUP)
            eventually("the new list", lambda: admitted(site, second, good) == [False, True])
        finally:
            site.kill()
    with site:
        assert admitted(site, first, second, good, foreign) == [False, False, True, True], "the copies serve"


def test_a_list_is_fetched_again_and_a_failing_address_is_announced():
    site = fetching_site(crl_required=True)
    clock = with_clock(site)
    revoked, good = site.root.issue("revoked"), site.root.issue("good")
    with Publisher({"/ca": site.root.crl()}, site.own) as server:
        site.listener |= {"crl_url": server.url("/ca"), "crl_url_ca": str(site.root.path)}
        with site:
            eventually("the list", lambda: admitted(site, revoked) == [True] and not problems(site))
            server.answers["/ca"] = site.root.crl(revoked, number=2)
            clock.set(3600)
            eventually("it is fetched after an hour", lambda: admitted(site, revoked, good) == [False, True])
            server.answers["/ca"] = 500

            def an_hour_later(condition):
                """The hub may note a fetch only after the clock has moved."""
                clock.set(clock.ahead_s + 3600)
                time.sleep(1)
                return condition()
            eventually("health tells", lambda: an_hour_later(lambda: problems(site)))
            assert "its last copy is used" in problems(site)[0]
            eventually("an alarm tells", lambda: "listener 1 crl_url" in alarms(site, "file_refused"))
            assert admitted(site, revoked, good) == [False, True]
            server.answers["/ca"] = site.root.crl(number=3)
            eventually("it is mended", lambda: an_hour_later(lambda: not problems(site)))


def test_a_first_start_without_the_server():
    for required in (False, True):
        site = fetching_site(crl_required=required)
        revoked, good = site.root.issue("revoked"), site.root.issue("good")
        server = Publisher({"/ca": site.root.crl(revoked)})
        site.listener["crl_url"] = server.url("/ca")
        with site:
            assert admitted(site, good) == [not required]
            assert "never fetched" in problems(site)[0]
            site.await_logged("cannot fetch the revocation list at " + server.url("/ca"))
            with server:
                eventually("the list", lambda: admitted(site, revoked, good) == [False, True] and not problems(site))


def test_a_server_that_hangs_or_is_not_trusted_holds_nothing_up():
    site = fetching_site()
    with Publisher({"/ca": None}) as hanging, Publisher({"/ca": site.root.crl()}, site.own) as untrusted:
        site.listener["crl_url"] = [hanging.url("/ca"), untrusted.url("/ca")]
        with site:
            site.await_logged("cannot fetch the revocation list at " + untrusted.url("/ca"))
            eventually("it is asked", lambda: hanging.asked)
            assert admitted(site, site.root.issue("good")) == [True] and problems(site) and not untrusted.asked


@contextlib.contextmanager
def site_where_all_ends():
    """A device's certificate, a CA and the issuer end soon, a list is late, and another cannot be fetched."""
    site = site_with(auth=["x509"], crl_url=f"http://127.0.0.1:{reserved_port()}/ca")
    put(site.cas, site.root.pem, Certificate(site.folder, "Old", ends_s=20 * DAY_S).pem)
    put(site.lists, site.root.crl(made_s=-25 * DAY_S, due_s=5 * DAY_S))
    site.config["issuer_dir"] = str(site.folder / "issuers")
    for words in (["init", "--days", "20"], ["init-issuer", "--out", site.config["issuer_dir"]]):
        subprocess.run([PROGRAM, "cert", *words, "--dir", site.folder / "own"], check=True, capture_output=True,
                       timeout=120)
    with site:
        ask(site, "PUT", "products/car", PRODUCT)
        log_in(site.tls, "car/a", add(site, site.root, "car/a", 20 * DAY_S)).close()
        yield site


def test_each_alarm_has_its_own_remedy():
    remedies = {"car": "device list car --expires-within", "issuer": "causeway issuer use",
                "listener 1 client_ca": "Add its successor", "listener 1 crl": "causeway cert crl"}
    with site_where_all_ends() as site:
        def raised():
            some = alarms(site, "certificate", "device_certificates")
            return set(some) == set(remedies) and some
        for subject, alarm in eventually("all four alarms", raised).items():
            assert remedies[subject] in alarm["remedy"], alarm


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
