"""One client uses up what logins and registrations share, and the neighbours go on.

Each node has one loop, and limits of its own: see `adjust`. The neighbours' address is 127.0.0.1.

Usage: budgets_logins_test.py PROGRAM [TEST...]
"""
import base64
import contextlib
import hashlib
import hmac
import http.client
import http.server
import json
import socket
import struct
import sys
import threading
import time

from budgets import (DEVICES, LIMIT_S, REFUSED, App, Device, first_node, metric, neighbours_go_on, numbers, operator,
                     passwords, repeating, run, scene, until, with_deaths_last)
from budgets_node_test import answered, leak, storm_of_logins
from coap_clients import ECHO, NO_RESPONSE, NON, POST, Bare
from node_shares_test import allow_files
from rig.mqtt import connect_packet

BY_SERVICE, REGISTRATION, COAP = 1886, 8081, 5683
REQUESTS_MAX = 64
REGISTRATIONS_MAX = 65_536
ALLOWED, UNAVAILABLE, BUSY = 0, 0x88, 0x89
SECRET = "the-secret-of-a-product"


class Service(http.server.ThreadingHTTPServer):
    """It answers red's logins only when the gate is open."""
    request_queue_size = 256
    gate = threading.Event()


class Login(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if asked["user_name"].startswith("red"):
            Service.gate.wait()
        body = json.dumps({"result": "allow", "device": "guests/d"}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def log_in(stack, user, source):
    link = stack.enter_context(socket.create_connection((first_node().host, BY_SERVICE), LIMIT_S, (source, 0)))
    link.sendall(connect_packet(f"c{next(numbers)}", user, "secret"))
    return link


def test_requests_to_the_login_service():
    """The offender has one name at the neighbour's address, and then many names at its own."""
    operator("PUT", "/v1/products/guests", {"auth": ["http"], "any_client_id": True})
    operator("PUT", "/v1/devices/guests/d")
    for user, source in (("red", "127.0.0.1"), ("red{}", "127.0.0.2")):
        with contextlib.ExitStack() as stack:
            Service.gate.clear()
            stack.callback(Service.gate.set)
            links = [log_in(stack, user.format(n), source) for n in range(2 * REQUESTS_MAX)]
            until("half are refused", lambda: len(answered(links)) >= REQUESTS_MAX)
            assert {link.recv(4, socket.MSG_PEEK)[3] for link in answered(links)} == {UNAVAILABLE}
            assert log_in(stack, "blue", "127.0.0.1").recv(4)[3] == ALLOWED
            neighbours_go_on(first_node())
            Service.gate.set()
            until("all are answered", lambda: len(answered(links)) == len(links))


def test_the_rate_of_new_connections():
    pauses = metric("accept_pauses_total")
    storm_of_logins(lambda: passwords["red/d1"], ALLOWED)
    assert metric("accept_pauses_total") > pauses


@contextlib.contextmanager
def abandoning_logins(node, source, login, refusal):
    """Repeats bursts of CONNECTs, and resets each burst when one of its last is answered.

    The block begins when one has got `refusal`, which is a code, or None for a connection that is closed.
    """
    def burst(_):
        with contextlib.ExitStack() as stack:
            links = []
            for _ in range(300):
                links.append(stack.enter_context(socket.create_connection((node.host, DEVICES), LIMIT_S, (source, 0))))
                links[-1].setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            for link in links:
                with contextlib.suppress(ConnectionError):
                    link.sendall(login())
            answered(links[-50:], 1000)
            for link in answered(links):
                try:
                    codes.update(link.recv(4)[3:] or [None])
                except ConnectionError:
                    codes.add(None)
    codes = set()
    with repeating(burst):
        until(f"a login gets {refusal}", lambda: refusal in codes)
        yield


def login_of_red():
    return connect_packet("red/d1", "red/d1", passwords["red/d1"])


def test_the_rate_of_an_address():
    node = scene.cluster.node(2)
    with abandoning_logins(node, "127.0.0.3", login_of_red, None):
        assert metric('connections_refused_total{reason="address_rate"}') > 0
        neighbours_go_on(node)


def test_passwords_that_wait_for_their_hash():
    """Each unknown name costs a slow hash, and so does the first login with a password that somebody chose."""
    def unknown():
        return connect_packet("", f"red/unknown{next(numbers)}", "guess")
    keys = [f"blue/slow{n}" for n in range(5)]
    for key in keys:
        passwords[key] = f"chosen for {key}"
        operator("PUT", f"/v1/devices/{key}", {"password": passwords[key]})
    with abandoning_logins(first_node(), "127.0.0.4", unknown, REFUSED):
        assert metric('auth_denied_total{reason="busy"}') > 0
        for key in keys:
            with Device(key, node=first_node()) as device:
                assert device.code == ALLOWED, hex(device.code)
        neighbours_go_on(first_node())


def test_connects_that_wait_for_the_core():
    """The offender has the neighbours' address. A CONNECT is queued only behind as many as may be in flight."""
    node = scene.cluster.node(3)
    with abandoning_logins(node, "127.0.0.1", login_of_red, BUSY):
        assert metric('connections_refused_total{reason="busy"}') > 0
        for _ in range(20):
            with Device("blue/app", node=node) as device:
                assert device.code == ALLOWED, hex(device.code)
        neighbours_go_on(node)


def test_open_files():
    """The node's replicas, links and API must work with the descriptors that are kept for them."""
    node = scene.cluster.node(2)
    with contextlib.ExitStack() as stack:
        for n in range(1024):
            phone = stack.enter_context(Device("users/ann", f"phone{n}", node=node, source=f"127.0.0.{10 + n % 50}"))
            if phone.code != ALLOWED:
                break
        assert (phone.code, n > 500) == (REFUSED, True), (phone.code, n)
        assert node.metrics()['causeway_auth_denied_total{reason="node_share"}'] > 0
        App(node, scene.blue.token).done("POST", "/v1/queues/blue-files/messages", {"payload": "x"})
        neighbours_go_on(node)


def test_coap_clients_that_have_not_proven_their_address():
    """Beyond the limit, the neighbour too must prove its address before it publishes."""
    def client(query=""):
        bare = Bare(COAP, query)
        bare.connect((first_node().host, COAP))
        return bare

    def is_asked_for_proof():
        with contextlib.ExitStack() as stack:
            for number in range(300):
                quiet = stack.enter_context(client())
                quiet.send(quiet.make(POST, "t", options=[(NO_RESPONSE, b"\2")], kind=NON))
                if number % 50 == 0:
                    quiet.replies_to()
            blue = stack.enter_context(client(f"?u=blue/app&p={passwords['blue/app']}"))
            proof = [(ECHO, echo) for echo in blue.ask(POST, "blue/app/up").options[ECHO]]
            assert blue.ask(POST, "blue/app/up", options=proof).code == "2.04"
            return proof
    until("the neighbour is asked for a proof", is_asked_for_proof)
    neighbours_go_on(first_node())


def register(node, product, names, source="127.0.0.1"):
    """Sends the requests in one go, and returns their statuses."""
    def request(name):
        body = json.dumps({"ProductId": product, "DeviceName": name})
        fields = {"Algorithm": "HmacSha256", "Timestamp": str(int(time.time())), "Nonce": str(next(numbers))}
        signed = "\n".join(["POST", "hub", "/v1/register", "", *fields.values(),
                            hashlib.sha256(body.encode()).hexdigest()])
        fields["Signature"] = base64.b64encode(hmac.digest(SECRET.encode(), signed.encode(), "sha256")).decode()
        headers = "".join(f"X-TC-{key}: {value}\r\n" for key, value in fields.items())
        return f"POST /v1/register HTTP/1.1\r\nHost: hub\r\n{headers}Content-Length: {len(body)}\r\n\r\n{body}"
    statuses = []
    with socket.create_connection((node.host, REGISTRATION), LIMIT_S, (source, 0)) as link, link.makefile("rb") as got:
        link.sendall("".join(map(request, names)).encode())
        for _ in names:
            statuses.append(int(got.readline().split()[1]))
            got.read(int(http.client.parse_headers(got)["Content-Length"]))
    return statuses


def allow_registration(node):
    for product in ("bulbs", "pumps"):
        operator("PUT", f"/v1/products/{product}", {
            "auth": ["hmac"], "registration": {"enabled": True, "create": True, "secrets": [{"value": SECRET}]}})
    until("the node knows the products", lambda: register(node, "pumps", [""], "127.0.0.5") == [400])


def a_pump_registers(node):
    assert (statuses := register(node, "pumps", [f"p{next(numbers)}"])) == [201], statuses
    neighbours_go_on(node)


def test_the_rate_of_registrations():
    node = scene.cluster.node(2)
    allow_registration(node)
    with repeating(lambda _: register(node, "bulbs", [""] * 256, "127.0.0.6")):
        until("the address is limited", lambda: metric('registrations_total{outcome="limited"}'))
        a_pump_registers(node)


def test_connections_for_registrations():
    allow_registration(first_node())
    with contextlib.ExitStack() as stack:
        links = [leak(stack, REGISTRATION) for _ in range(1024 + 256 + 100)]
        until("some are closed", lambda: answered(links))
        a_pump_registers(first_node())


def test_registrations_that_are_remembered():
    """The device signs each request rightly, but has no name."""
    allow_registration(first_node())
    for _ in range(REGISTRATIONS_MAX // 256 + 1):
        statuses = register(first_node(), "bulbs", [""] * 256)
    assert set(statuses) == {503}, set(statuses)
    a_pump_registers(first_node())


def test_tokens():
    """The last tokens are small, and leave no room for another."""
    for count in (64, 8, 1):
        token = {"role": "app", "topics": [f"{n}/" + "t" * 900 for n in range(count)]}
        while (answer := first_node().post("/v1/tokens", token))[0] == 201:
            pass
        assert answer[0] == 507 and "5 MiB" in answer[1]["error"], answer
    for n in range(20):
        operator("POST", "/v1/bans", {"kind": "client_id", "value": f"banned{n}", "reason": "r" * 256})
    operator("PUT", "/v1/products/new", {"auth": ["password"], "permissions": [
        {"effect": "allow", "action": "both", "topics": [f"{n}/" + "t" * 500 for n in range(8)]}]})
    neighbours_go_on()


def adjust(node, config):
    config["limits"] |= {1: {"accept_rate_max": 500}, 2: {"address_rate_max": 50},
                         3: {"connects_in_flight_max": 2, "connect_queue_max": 64}}[node.number]
    node.prefix = ["prlimit", "--nofile=1024:1024"] if node.number == 2 else []
    config["registration"] = {"bind": f"{node.host}:{REGISTRATION}", "address_rate_max": 10 if node.number == 2 else 0}
    config["listeners"].append({"protocol": "coap", "type": "udp", "bind": f"{node.host}:{COAP}", "auth": ["password"],
                                "anonymous": True})
    config.setdefault("auth", {}).update(http_url="http://%s:%d/" % service.server_address, http_timeout_ms=4000)
    config["listeners"].append({"type": "tcp", "plaintext": True, "bind": f"{node.host}:{BY_SERVICE}",
                                "auth": ["http"]})


if __name__ == "__main__":
    allow_files(8192)
    with Service(("127.0.0.1", 0), Login) as service:
        threading.Thread(target=service.serve_forever, daemon=True).start()
        run(with_deaths_last(sys.modules[__name__]),
            {"loops": 1, "connections_max": 1_000_000, "sessions_max": 100_000}, adjust=adjust)
        service.shutdown()
