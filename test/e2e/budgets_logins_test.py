"""One client uses up what an operator has set for logins, and the neighbours go on. Each node has one loop.

Usage: budgets_logins_test.py PROGRAM [TEST...]
"""
import contextlib
import http.server
import json
import socket
import sys
import threading

from budgets import (LIMIT_S, first_node, metric, neighbours_go_on, numbers, operator, passwords, run, until,
                     with_deaths_last)
from budgets_node_test import answered, storm_of_logins
from node_shares_test import allow_files
from rig.mqtt import connect_packet

BY_SERVICE = 1886
REQUESTS_MAX = 64
ALLOWED, UNAVAILABLE = 0, 0x88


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


def adjust(node, config):
    config.setdefault("auth", {}).update(http_url="http://%s:%d/" % service.server_address, http_timeout_ms=4000)
    config["listeners"].append({"type": "tcp", "plaintext": True, "bind": f"{node.host}:{BY_SERVICE}",
                                "auth": ["http"]})


if __name__ == "__main__":
    allow_files(8192)
    with Service(("127.0.0.1", 0), Login) as service:
        threading.Thread(target=service.serve_forever, daemon=True).start()
        run(with_deaths_last(sys.modules[__name__]),
            {"loops": 1, "connections_max": 1_000_000, "accept_rate_max": 500}, adjust=adjust)
        service.shutdown()
