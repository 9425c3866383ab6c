"""One client uses up what the clients of a node or a loop share, and holds it while the neighbours go on.

Each node has one loop, so that the neighbours cannot get round the offender. budgets_test.py has the budgets of sets.

Usage: budgets_node_test.py PROGRAM [TEST...]
"""
import collections
import contextlib
import json
import select
import socket
import struct
import sys
import threading

import kafka_wire
from budgets import (DEVICES, LIMIT_S, MIB, Device, first_node, metric, neighbours_go_on, numbers, operator, passwords,
                     repeating, run, scene, until, with_deaths_last)
from node_shares_test import allow_files
from rig.mqtt import connect_packet, sized

TLS = 8883
LIMITS = {"loops": 1, "connections_max": 1_000_000, "lobby_max": 256, "streams_bytes_max": 0}


def waiting(stage):
    return metric(f'connections_waiting{{stage="{stage}"}}')


def leak(stack, port, data=b""):
    """A connection that sends this much and then nothing. The hub may refuse it."""
    link = stack.enter_context(socket.create_connection((first_node().host, port), LIMIT_S))
    with contextlib.suppress(ConnectionError):
        link.sendall(data)
    return link


def begin_request(stack, line, length=0, sent=b""):
    head = f"{line} HTTP/1.1\r\nHost: hub\r\nAuthorization: Bearer {scene.red.token}\r\nContent-Length: {length}"
    return leak(stack, 8080, f"{head}\r\n\r\n".encode() + sent)


def answered(links, wait_ms=0):
    poll = select.poll()
    for link in links:
        poll.register(link, select.POLLIN)
    ready = dict(poll.poll(wait_ms))
    return [link for link in links if link.fileno() in ready]


def test_connections_that_say_nothing():
    with contextlib.ExitStack() as stack:
        for _ in range(2048 + 256 + 100):
            leak(stack, DEVICES)
        until("the lobby is full", lambda: waiting("lobby") >= 256)
        neighbours_go_on(first_node())


def test_handshakes_that_stall():
    with contextlib.ExitStack() as stack:
        for _ in range(64 + 256 + 100):
            leak(stack, TLS, b"\x16\3\1\2\0\1")
        until("the queue is full", lambda: waiting("tls_queue") >= 256)
        neighbours_go_on(first_node())


def test_connects_that_arrive_in_part():
    with contextlib.ExitStack() as stack:
        links = [leak(stack, DEVICES, b"\x10" + sized(bytes(380_000))[:-1]) for _ in range(60)]
        until("some are refused", lambda: answered(links))
        assert len(answered(links)) < 20
        neighbours_go_on(first_node())


def storm_of_logins(password, code):
    """Logins that wait already pass a lockout, so the code may come only in a later burst."""
    def burst(_):
        with contextlib.ExitStack() as stack:
            links = [leak(stack, DEVICES, connect_packet("red/d1", "red/d1", password())) for _ in range(1500)]
            for link in links:
                with contextlib.suppress(ConnectionError):
                    codes.update(link.recv(4)[3:])
    codes = collections.Counter()
    with repeating(burst, 2):
        until("a burst is answered", lambda: codes.total() >= 1500 and codes[code])
        neighbours_go_on(first_node())


def test_a_device_that_connects_without_end():
    storm_of_logins(lambda: passwords["red/d1"], 0)


def test_requests_that_arrive_in_part():
    with contextlib.ExitStack() as stack:
        links = [begin_request(stack, "POST /v1/queues/red/messages", 500_001, bytes(500_000)) for _ in range(150)]
        assert until("some are refused", lambda: answered(links))[0].recv(12) == b"HTTP/1.1 503"
        scene.blue.done("POST", "/v1/queues/blue-large/messages", {"payload": "x" * 500_000})
        neighbours_go_on(first_node())


def test_event_streams():
    with contextlib.ExitStack() as stack:
        statuses = [begin_request(stack, "GET /v1/stream?subscribe=red/up").recv(12)[9:] for _ in range(65)]
        assert statuses == [b"200"] * 64 + [b"503"], statuses
        link = stack.enter_context(contextlib.closing(scene.blue.link()))
        link.request("GET", "/v1/stream?subscribe=blue/up", None, {"Authorization": f"Bearer {scene.blue.token}"})
        assert link.getresponse().status == 200
        neighbours_go_on(first_node())


def test_kafkas_requests():
    def send_in_part(_):
        wire = scene.red.kafka()
        with wire.socket, wire.input, contextlib.suppress(ConnectionError, TimeoutError):
            wire.socket.settimeout(8)
            wire.socket.sendall(struct.pack(">ihhih", 16 * MIB, 0, 8, 1, 0) + bytes(15 * MIB))
            wire.socket.recv(1)
    scene.blue.done("PUT", "/v1/streams/blue-large", {"partitions": 1})
    with repeating(send_in_part, 12):
        until("the room is short", lambda: metric('kafka_closed_total{reason="slow"}'))
        wire = scene.blue.kafka()
        with wire.socket, wire.input:
            assert wire.produce("blue-large", kafka_wire.batch(bytes(500_000)))["error"] == 0
            assert len(wire.fetch("blue-large", 0)["records"]) > 500_000
        neighbours_go_on(first_node())


def hold_full(refusal, line, make_bodies):
    """Sends bursts of requests. Each gets its last byte when all are there but for that."""
    def burst(_):
        with contextlib.ExitStack() as stack:
            bodies = make_bodies()
            links = [begin_request(stack, line, len(body), body[:-1]) for body in bodies]
            for link, body in zip(links, bodies):
                link.sendall(body[-1:])
            while links:
                for link in answered(links, 1000):
                    links.remove(link)
                    if refusal in link.recv(4096):
                        refused.set()
    refused = threading.Event()
    with repeating(burst):
        until(f"the hub says {refusal}", refused.is_set)
        neighbours_go_on(first_node())


def test_look_ups_of_queues():
    """Each acknowledgement sends on to 1,000 queues that the node has not heard of, and fails for its receipt."""
    def body():
        sends = [{"queue": f"red-{next(numbers)}", "payload": "x"} for _ in range(1000)]
        return json.dumps({"receipts": ["1.1.9"], "send": sends}).encode()
    scene.red.done("PUT", "/v1/queues/red-source")
    hold_full(b"too many look-ups", "POST /v1/queues/red-source/ack", lambda: [body() for _ in range(80)])


def test_answers_of_shadows():
    scene.red.done("PATCH", "/v1/devices/red/d1/shadow",
                   {"state": {"desired": {f"k{n}": "x" * 1000 for n in range(60)}}})
    hold_full(b"HTTP/1.1 429", "GET /v1/devices/red/d1/shadow", lambda: [b" "] * 250)


def test_appends():
    """A batch for each record takes more bytes than its JSON, so this budget is full before that of requests."""
    records = [{"value": "x" * 400, "partition": n} for n in range(1000)]
    body = json.dumps({"records": records}, separators=(",", ":")).encode()
    scene.red.done("PUT", "/v1/streams/red-fast", {"partitions": 1000})
    hold_full(b"too many records", "POST /v1/streams/red-fast/records", lambda: [body] * (63 * MIB // len(body)))


def test_endpoints_that_never_answer():
    """An operator has set the endpoints, and the app sends the messages."""
    def push_to(server, queue):
        operator("PUT", f"/v1/queues/{queue}?allow_similar", {"push": {"url": "http://%s:%d/" % server.getsockname()}})
    with socket.create_server(("127.0.0.1", 0), backlog=4096) as silent, socket.create_server(("127.0.0.1", 0)) as good:
        queues = [f"red-push{n}" for n in range(450)]
        for queue in queues:
            push_to(silent, queue)
        push_to(good, "blue-push")
        for queue in queues:
            scene.red.done("POST", f"/v1/queues/{queue}/messages", {"payload": "x"})
        until("a node has no room", lambda: any(node.metrics()["causeway_push_in_flight"] >= 128
                                                for node in scene.cluster.nodes))
        scene.blue.done("POST", "/v1/queues/blue-push/messages", {"payload": "x"})
        neighbours_go_on(first_node())
        good.settimeout(LIMIT_S)
        with good.accept()[0] as link:
            assert b"Causeway-Queue: blue-push" in link.recv(4096)
        for queue in (*queues, "blue-push"):
            operator("PATCH", f"/v1/queues/{queue}", {"push": None})


def test_a_device_that_has_a_wrong_password():
    """It shares its address with the neighbours. Its lockout outlasts the case, which therefore comes last."""
    storm_of_logins(lambda: f"wrong-{next(numbers)}", 0x9F)
    with Device("red/d2", node=first_node()) as sibling:
        assert sibling.code == 0


def adjust(node, config):
    del config["api"]["connections_max"]
    files = {key: config["cluster"][key] for key in ("certificate", "private_key")}
    config["listeners"].append({"type": "tls", "bind": f"{node.host}:{TLS}", "auth": ["password"], **files})


if __name__ == "__main__":
    allow_files(8192)
    run(with_deaths_last(sys.modules[__name__]), LIMITS, adjust=adjust)
