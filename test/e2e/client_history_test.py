"""Real clients fail in many ways at one node, and another node says why.

Usage: client_history_test.py PROGRAM [TEST...]
"""
import base64
import contextlib
import hashlib
import json
import socket
import ssl
import struct
import subprocess
import sys
import time
from urllib.parse import quote

from auth_clients import Wire, prop_text, signed
from hub import Certificates, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import Will, connect_packet, packet, text
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
OPEN, DEVICES, TLS, PROXY, WEBSOCKET = 1883, 1884, 8883, 1885, 1886
SECRET, WRONG = "TheSecretOfAllDevicesInThisTest0", "LooksLikeAProduct/AndIsAToken000"
HASH = "$scrypt$ln=14,r=8,p=1$" + "$".join(base64.b64encode(part).decode().rstrip("=") for part in (
    bytes(16), hashlib.scrypt(SECRET.encode(), salt=bytes(16), n=2 ** 14, r=8, p=1, dklen=32)))
OWN_TOPICS = [{"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"]}]
LIMIT_S = 120


def eventually(what, attempt):
    """Repeats a whole scene, since a change of leaders may spoil any one run of it."""
    until = time.monotonic() + LIMIT_S
    while True:
        try:
            return attempt()
        except (AssertionError, OSError) as problem:
            assert time.monotonic() < until, f"{what}: {problem!r}"
            time.sleep(0.1)


def ask(path):
    def whole():
        status, answer = cluster.node(1).get(path)
        assert status == 200 and not answer.get("missing_nodes") and not answer.get("missing_sets"), answer
        return answer
    return eventually(path, whole)


def change(method, path, body):
    def done():
        status, answer = cluster.node(1).send(method, path, body)
        assert status in (200, 201) or (method, status) == ("DELETE", 404), (status, answer)
    eventually(path, done)


def of(client, what=""):
    return f"/v1/clients/{quote(client, safe='')}{what}"


def put_device(key, **more):
    product, name = key.split("/")
    change("PUT", f"/v1/devices/{key}", {"product": product, "name": name, "secrets": [SECRET], **more})


def dial(first_bytes, port=OPEN, node=2):
    wire = Wire(port, host=cluster.node(node).host)
    wire.send(first_bytes)
    return wire


def come_in(connect, port=OPEN, node=2):
    wire = dial(connect, port, node)
    assert (code := wire.connack()) == 0, code
    return wire


def login(key, secret=SECRET, client=None, version=5):
    return connect_packet(client or key, *signed(key, secret), version)


def until_closed(wire, last_bytes=b""):
    with wire, contextlib.suppress(OSError):
        wire.send(last_bytes)
        while wire.receive():
            pass


def noted(key, kind, cause, scene, words=""):
    """The event that the scene leaves in the history of the key."""
    def attempt():
        scene()
        events = ask(of(key, "/history"))["events"]
        found = [one for one in events if (one["kind"], one["cause"]) == (kind, cause) and words in one["reason"]]
        assert found, events
        return found[0]
    event = eventually(f"{key}: {cause}", attempt)
    assert event["node"] == "n2" and event["remedy"], event
    return event


def why(client, cause, words, scene=lambda: None):
    def attempt():
        kept = scene()
        answer = ask(of(client, "/why"))
        assert answer["cause"] == cause and words in answer["why"], (answer, kept)
        print("        " + answer["why"])
    eventually(f"why {client}", attempt)


def test_how_a_client_ends_its_connection():
    for cause, version, last_bytes, words in (
            ("disconnect", 5, b"\xe0\0", ""),
            ("protocol_error", 5, packet(0x30, text("a/#") + b"\0"), "holds a wildcard"),
            ("protocol_error", 4, connect_packet("again", version=4), "a second CONNECT"),
            ("packet_too_large", 5, b"\x30\xff\xff\xff\x01", ""),
            ("topic_limit", 4, packet(0x32, text("a/" * 200) + b"\0\1"), "a/a/a"),
            ("publish_denied", 4, packet(0x32, text("$SYS/mine") + b"\0\1"), "$SYS/mine")):
        noted(cause, "disconnected", cause,
              lambda: until_closed(come_in(connect_packet(cause, version=version)), last_bytes), words)
    noted("crash", "disconnected", "closed", lambda: come_in(connect_packet("crash")).socket.close())

    def reset():
        with come_in(connect_packet("reset")) as wire:
            wire.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    noted("reset", "disconnected", "broken", reset)
    silent = connect_packet("silent", version=4, keep_alive_s=1)
    why("silent", "keep_alive", "keep-alive (1 s)", lambda: until_closed(come_in(silent)))


def test_refusals_of_clients_that_never_got_in():
    put_device("p/a")
    will = connect_packet("heir", version=4, will=Will("$SYS/will", "x"))
    for key, cause, port, connect in (
            ("p/a", "bad_credentials", DEVICES, login("p/a", WRONG)),
            ("p/a", "expired", DEVICES, connect_packet("p/a", *signed("p/a", SECRET, expiry=1000))),
            ("p/a", "client_id", DEVICES, login("p/a", client="misnamed")),
            ("p/none", "unknown_device", DEVICES, login("p/none")),
            ("p/b", "method", DEVICES, connect_packet("p/b", properties=prop_text(0x15, "GUESS"))),
            ("tokenist", "unknown_device", DEVICES, connect_packet("tokenist", WRONG, WRONG)),
            ("bare", "no_credentials", DEVICES, connect_packet("bare")),
            ("heir", "will_denied", OPEN, will)):
        noted(key, "refused", cause, lambda: until_closed(dial(connect, port)))
    why("p/a", "client_id", "under the client id misnamed")
    why("p/none", "unknown_device", "causeway device add")
    why("nobody", "never_seen", "PRODUCT/NAME")
    everything = json.dumps(ask("/v1/refusals"))
    assert "tokenist" in everything and WRONG not in everything and "hmacsha" not in everything, everything
    assert {one["client_id"] for one in ask("/v1/refusals?prefix=hei")["refusals"]} == {"heir"}


def shake_hands(pair):
    context = ssl.create_default_context(cafile=ours.ca)
    context.load_cert_chain(*pair)
    wire = dial(b"", TLS)
    wire.socket = context.wrap_socket(wire.socket, server_hostname="localhost")
    return wire


def test_failures_before_a_connect():
    with dial(b"") as wire:
        address = wire.socket.getsockname()[0]
    for cause, port, first_bytes in (
            ("not_mqtt", OPEN, b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc"),
            ("version", OPEN, connect_packet("future", version=9)),
            ("empty_id", OPEN, connect_packet("", version=4, clean=False)),
            ("tls", TLS, connect_packet("plain")),
            ("proxy_header", PROXY, connect_packet("without-a-header")),
            ("websocket", WEBSOCKET, b"GET / HTTP/1.1\r\nHost: hub\r\n\r\n")):
        event = noted(address, "refused", cause, lambda: until_closed(dial(first_bytes, port)))
        assert event["listener"].endswith(f":{port}"), event
    assert "gave_up" not in json.dumps(ask(of(address, "/history"))), "a probe of the port is no refusal"
    noted(address, "refused", "gave_up", lambda: dial(b"\x10\x20").socket.close())
    foreign = Certificates(PROGRAM, cluster.folder / "foreign")
    why("dev7", "tls", "certificate", lambda: until_closed(shake_hands(foreign.device)))


def test_what_operators_do():
    ban = {"kind": "device", "value": "p/banned"}
    for key, cause, deed in (
            ("p/kicked", "kicked", lambda: change("POST", of("p/kicked", "/kick"), {})),
            ("p/off", "disabled", lambda: put_device("p/off", enabled=False)),
            ("p/rotated", "credentials_changed", lambda: put_device("p/rotated", secrets=[WRONG])),
            ("p/gone", "unknown_device", lambda: change("DELETE", "/v1/devices/p/gone", b"")),
            ("p/banned", "banned", lambda: change("POST", "/v1/bans", ban))):
        def scene():
            change("DELETE", "/v1/bans", ban)
            put_device(key)
            with come_in(login(key), DEVICES) as wire:
                deed()
                last = wire.receive()
                assert last and last[0] == 0xE0 and last[1][0] == 0x98, last
        assert noted(key, "disconnected", cause, scene)["code"] == 0x98
    why("p/off", "disabled", "`causeway device enable p/off`")
    why("p/banned", "banned", "`causeway ban remove device p/banned`")
    change("DELETE", "/v1/bans", ban)
    why("p/banned", "banned", "no longer so")


def test_two_devices_share_an_id():
    def quarrel():
        return [come_in(f"PROXY TCP4 192.0.2.{node} 192.0.2.9 5 6\r\n".encode() + connect_packet("twin"), PROXY, node)
                for node in (2, 3, 2, 3)]
    why("twin", "shared_id", "192.0.2.2 and 192.0.2.3", quarrel)
    noted("twin", "disconnected", "taken_over", quarrel, "from 192.0.2.3 at node n3")


def connection_of(client):
    status, answer = cluster.node(1).get(of(client))
    assert status == 200 and answer.get("connection"), answer
    return answer["connection"]


def test_the_facts_of_a_connection():
    put_device("p/facts")

    def device():
        with come_in(login("p/facts"), DEVICES) as wire:
            packets = (packet(0x82, b"\0\1\0" + text("p/facts/#") + b"\0"),
                       packet(0x30, text("p/facts/x") + b"\0" + b"x" * 2000), packet(0x32, text("other") + b"\0\2\0"))
            for one in packets:
                wire.send(one)
                assert wire.receive()
            facts = connection_of("p/facts")
            assert 2000 < facts["counters"].pop("bytes_out") < 2100
            assert facts["counters"] == {"messages_in": 2, "messages_out": 1, "bytes_in": sum(map(len, packets)),
                                         "denied_publishes": 1, "refused_publishes": 0, "dropped_qos0": 0}, facts
            assert (facts["address"], facts["port"]) == wire.socket.getsockname(), facts
            assert [facts[key] for key in ("node", "protocol", "tls", "keep_alive_s")] == ["n2", "5.0", False, 60]
            assert facts["identity"].items() >= {"scheme": "hmac", "product": "p", "device": "facts"}.items(), facts
    eventually("a device", device)

    def certified():
        with shake_hands(ours.device) as wire:
            wire.send(connect_packet("certified"))
            assert wire.connack() == 0
            facts = connection_of("certified")
            assert facts["tls"] and facts["certificate_end_ms"] > facts["connected_ms"] > 0, facts
    eventually("a certificate", certified)


def test_a_client_that_does_not_read():
    def scene():
        with come_in(connect_packet("slow")) as slow, come_in(connect_packet("fast")) as fast:
            slow.send(packet(0x82, b"\0\1\0" + text("flood") + b"\1"))
            assert slow.receive()
            while not connection_of("slow")["counters"]["dropped_qos0"]:
                fast.send(packet(0x30, text("flood") + bytes(500_000)))
            for _ in range(4):
                fast.send(packet(0x32, text("flood") + b"\0\1" + bytes(1000)))  # A large one would get an inbox.
                assert fast.receive()
    noted("slow", "disconnected", "not_reading", scene)


def listed(query):
    page, found = ask(f"/v1/clients?limit=2&{query}"), []
    while True:
        found += [one["client_id"] for one in page["clients"]]
        if "next" not in page:
            return found
        page = ask(f"/v1/clients?limit=2&{query}&after={quote(page['next'], safe='')}")


def test_pages_by_product_and_node():
    fleet = (("a-own", "q/1", 2), ("p/x", "p/x", 3), ("q/2", "q/2", 3), ("q/3", "q/3", 2), ("q/3/more", "q/3", 3),
             ("y-own", "p/y", 2), ("z-own", "q/4", 3))
    for client, key, _ in fleet:
        put_device(key, passwords=[HASH], **({"client_id": client} if client.endswith("-own") else {}))

    def scene():
        with contextlib.ExitStack() as wires:
            for client, key, node in fleet:
                wires.enter_context(come_in(connect_packet(client, key, SECRET), DEVICES, node))
            for query, wanted in (("product=q", "a-own q/2 q/3 q/3/more z-own"), ("product=p", "p/x y-own"),
                                  ("product=q&prefix=q/3", "q/3 q/3/more"), ("product=q&prefix=z", "z-own"),
                                  ("node=n3", "p/x q/2 q/3/more z-own"), ("node=n2&product=q", "a-own q/3")):
                assert (found := listed(query)) == wanted.split(), (query, found)
    eventually("pages", scene)
    wait_until("they have left", lambda: not listed("product=q"), LIMIT_S)


def test_a_storm_does_not_hide_one_device():
    noted("p/lonely", "refused", "unknown_device", lambda: until_closed(dial(login("p/lonely"), DEVICES)))
    for number in range(1200):
        until_closed(dial(connect_packet(f"storm{number}"), DEVICES))
    assert 0 < len(ask("/v1/refusals?prefix=storm&limit=1000")["refusals"]) < 2 * 384
    why("p/lonely", "unknown_device", "was refused")


def test_a_node_that_does_not_answer_is_named():
    cluster.node(3).kill()

    def command():
        said = subprocess.run([PROGRAM, "client", "why", "somebody", "--api", cluster.node(1).api],
                              capture_output=True, text=True)
        assert "node n3 did not answer" in " ".join(said.stdout.split()), said
    eventually("why", command)


def add_listeners(node):
    path = node.folder / "config.json"
    config = json.loads(path.read_text())
    plain = config["listeners"][0]
    config["listeners"] += [{**listener, "bind": f"{node.host}:{port}"} for port, listener in (
        (DEVICES, {**plain, "anonymous": False, "auth": ["hmac", "password"]}),
        (PROXY, {**plain, "proxy_protocol": True}),
        (WEBSOCKET, {**plain, "type": "ws"}),
        (TLS, {"type": "tls", "certificate": ours.server[0], "private_key": ours.server[1], "client_ca": ours.ca,
               "verify": "required"}))]
    path.write_text(json.dumps(config))


if __name__ == "__main__":
    cluster = LocalCluster.fresh(PROGRAM, sets=2, overrides={
        **STEADY_LEADERS, "limits": {"loops": 2, "history_events_max": 384, "output_bytes_max": 65536},
        "auth": {"identity_failures_max": 0, "address_failures_max": 0}})
    ours = Certificates(PROGRAM, cluster.folder / "ours")
    for member in cluster.nodes:
        add_listeners(member)
    with cluster:
        for word in "pq":
            change("PUT", f"/v1/products/{word}",
                   {"name": word, "auth": ["hmac", "password"], "permissions": OWN_TOPICS})
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
