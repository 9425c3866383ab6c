"""What lies between the socket and MQTT, and what clients share: WebSocket with and without TLS, the
PROXY protocol, shared subscriptions, $SYS, publish rates.

Usage: transports_test.py PATH_OF_CAUSEWAY
"""
import functools
import itertools
import json
import socket
import ssl
import sys
import time

from client import V3, V5, Client
from hub import hub_with, wait_until
from raw_client import Will, connect_packet, packet, text
from runner import run_tests
from websocket_stream import WebSocketStream, frame, request

PROGRAM = sys.argv[1]
hub_with = functools.partial(hub_with, PROGRAM)
CONNECT = connect_packet("raw", version=4)
CONNACK = b"\x20\x02\x00\x00"
PROXY1 = b"PROXY TCP4 192.0.2.7 198.51.100.1 50123 1883\r\n"
PROXY2 = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\x00\x0c" + bytes([192, 0, 2, 7, 198, 51, 100, 1, 195, 203, 7, 91])


def stream_to(port, certificates=None):
    stream = socket.create_connection(("127.0.0.1", port), timeout=10)
    if certificates:
        context = ssl.create_default_context(cafile=certificates.ca)
        stream = context.wrap_socket(stream, server_hostname="localhost")
    return stream


def received(stream, size):
    data = b""
    while len(data) < size:
        more = stream.recv(size - len(data))
        if not more:
            break
        data += more
    return data


def test_paho_over_websocket():
    with hub_with("tcp", "ws", "wss") as hub:
        for version, tls, qos in itertools.product((V3, V5), (False, True), (0, 1, 2)):
            topic = f"w/{version}/{int(tls)}/{qos}"
            subscriber = Client(version=version, websocket=True).connect(hub, tls)
            subscriber.subscribe(topic, qos)
            publisher = Client(version=version, websocket=not tls).connect(hub)
            large = "x" * 200_000
            for payload in ("one", large, "three"):
                publisher.publish(topic, payload, qos)
            subscriber.expect("one", large, "three")
            publisher.disconnect()
            subscriber.disconnect()


def test_packets_do_not_follow_frames():
    with hub_with("ws") as hub:
        stream = WebSocketStream(stream_to(hub.ws))
        for i in range(len(CONNECT)):  # a frame for each byte
            stream.sendall(CONNECT[i:i + 1])
        assert stream.recv(0) == CONNACK
        ping = b"\xc0\x00"
        stream.stream.sendall(frame(2, ping + ping[:1], False) + frame(9, b"there?") + frame(0, ping[1:]))
        answer = b""
        while len(answer) < 4:
            answer += stream.recv(0)
        assert answer == b"\xd0\x00\xd0\x00", answer


def test_text_frames_and_bad_upgrades_are_refused():
    with hub_with("ws") as hub:
        stream = WebSocketStream(stream_to(hub.ws))
        stream.stream.sendall(frame(1, CONNECT))
        assert stream.recv(0) == b"" and stream.closed == 1003, stream.closed
        for bytes_sent, status in ((request("chat"), b"400"), (request(version="8"), b"426"),
                                   (b"GET / HTTP/1.1\r\nHost: x\r\n\r\n", b"426"), (CONNECT, b"400")):
            bare = stream_to(hub.ws)
            bare.sendall(bytes_sent)
            answer = b""
            while more := bare.recv(65536):
                answer += more
            assert answer.startswith(b"HTTP/1.1 " + status), answer
        refused = hub.metrics()['causeway_connections_refused_total{reason="websocket"}']
        assert refused == 5, refused


def test_a_will_over_websocket():
    with hub_with("tcp", "ws") as hub:
        watcher = Client().connect(hub)
        watcher.subscribe("wills/#")
        lost = Client("lost", will=("wills/lost", "gone", 1), websocket=True).connect(hub)
        lost.drop()
        watcher.expect("gone")


def test_proxy_protocol():
    with hub_with("tcp", "tls", "ws", proxy_protocol=True) as hub:
        for kind, header in itertools.product(("tcp", "tls", "ws"), (PROXY1, PROXY2)):
            stream = socket.create_connection(("127.0.0.1", getattr(hub, kind)), timeout=10)
            for i in range(len(header)):
                stream.sendall(header[i:i + 1])
            if kind == "tls":
                context = ssl.create_default_context(cafile=hub.certificates.ca)
                stream = context.wrap_socket(stream, server_hostname="localhost")
            elif kind == "ws":
                stream = WebSocketStream(stream)
            stream.sendall(CONNECT)
            assert received(stream, 4) == CONNACK, (kind, header)
            stream.close()
        together = stream_to(hub.tcp)
        together.sendall(PROXY2 + CONNECT)
        assert received(together, 4) == CONNACK
        for bad in (CONNECT, b"PROXY TCP4 1.2.3\r\n" + CONNECT, b"GET / HTTP/1.1\r\n\r\n"):
            stream = stream_to(hub.tcp)
            stream.sendall(bad)
            try:
                assert stream.recv(1) == b""
            except ConnectionResetError:
                pass
        assert hub.metrics()['causeway_connections_refused_total{reason="proxy_header"}'] == 3


def streams_of(hub):
    """A new connection by each transport."""
    for kind in ("tcp", "tls", "ws", "wss"):
        secure = hub.certificates if kind in ("tls", "wss") else None
        stream = stream_to(getattr(hub, kind), secure)
        yield WebSocketStream(stream) if kind in ("ws", "wss") else stream


def lasting(client_id):
    """CONNECT of a session that outlives its connection."""
    return connect_packet(client_id, version=4, clean=False)


def test_who_acknowledges_and_leaves_has_the_message():
    """A PUBACK waits for others to be logged with; its client may be gone before that."""
    with hub_with("tcp", "tls", "ws", "wss") as hub:
        publisher = Client().connect(hub)
        for way in ("DISCONNECT", "close", "stop"):
            for number, stream in enumerate(streams_of(hub)):
                name = f"{way}{number}"
                stream.sendall(lasting(name))
                assert received(stream, 4) == CONNACK
                stream.sendall(packet(0x82, b"\0\1" + text(name) + b"\1"))
                assert received(stream, 5) == b"\x90\x03\x00\x01\x01"
                publisher.publish(name, "one", 1)
                size = len(name) + 9
                assert received(stream, size)[-3:] == b"one"
                stream.sendall(b"\x40\x02\x00\x01" + (b"\xe0\x00" if way == "DISCONNECT" else b""))
                if way != "stop":
                    stream.close()
            if way == "stop":
                hub.stop()
                hub.start()
                publisher = Client().connect(hub)
            for number, stream in enumerate(streams_of(hub)):
                expect_only_the_second(stream, publisher, f"{way}{number}")


def expect_only_the_second(stream, publisher, name):
    """On a new connection: a first message would come before it."""
    stream.sendall(lasting(name))
    assert received(stream, 4) == b"\x20\x02\x01\x00", name
    publisher.publish(name, "two", 1)
    answer = received(stream, len(name) + 9)
    assert answer[-5:] == b"\0\2two", (name, answer)
    stream.close()


def test_who_acknowledges_and_is_back_at_once_has_the_message():
    """The second connection takes over, mostly from another loop, while the PUBACK waits there."""
    with hub_with("tcp", config={"limits": {"loops": 4}}) as hub:
        publisher = Client().connect(hub)
        for number in range(32):
            name = f"back{number}"
            first = stream_to(hub.tcp)
            first.sendall(lasting(name))
            assert received(first, 4) == CONNACK
            first.sendall(packet(0x82, b"\0\1" + text(name) + b"\1"))
            assert received(first, 5) == b"\x90\x03\x00\x01\x01"
            publisher.publish(name, "one", 1)
            assert received(first, len(name) + 9)[-3:] == b"one"
            first.sendall(b"\x40\x02\x00\x01")
            expect_only_the_second(stream_to(hub.tcp), publisher, name)
            first.close()


def test_a_will_comes_before_the_first_word_of_the_next_connection():
    with hub_with("tcp") as hub:
        watcher = Client().connect(hub)
        watcher.subscribe("status")
        connect = connect_packet("d", version=4, will=Will("status", "Offline", 1, retain=True))
        streams = []
        for _ in range(50):
            streams.append(stream_to(hub.tcp))
            streams[-1].sendall(connect + packet(0x33, text("status") + b"\0\1Online"))
            assert received(streams[-1], 8) == CONNACK + b"\x40\x02\x00\x01"
        watcher.expect("Online", *["Offline", "Online"] * 49)


def test_a_client_that_returns_as_soon_as_its_disconnect_has_closed_it_causes_no_will():
    with hub_with("tcp", config={"limits": {"loops": 4}}) as hub:
        watcher = Client().connect(hub)
        watcher.subscribe("status")
        connect = connect_packet("d", version=4, will=Will("status", "Offline", 1))
        for _ in range(1000):
            with stream_to(hub.tcp) as stream:
                stream.sendall(connect)
                assert received(stream, 4) == CONNACK
                stream.sendall(packet(0xE0))
                assert stream.recv(1) == b""
        with stream_to(hub.tcp) as stream:
            stream.sendall(connect + packet(0x32, text("status") + b"\0\1Online"))
            assert received(stream, 8) == CONNACK + b"\x40\x02\x00\x01"
            watcher.expect("Online")


def test_ports_are_told_when_clients_are_served():
    with hub_with("tcp") as hub:
        for starts in range(2, 5):
            hub.stop()
            hub.spawn()
            wait_until("ports.json", lambda: (hub.data / "ports.json").exists())
            ports = json.loads((hub.data / "ports.json").read_text())
            stream = stream_to(ports["listeners"][0]["port"])
            stream.sendall(CONNECT)
            assert received(stream, 4) == CONNACK
            hub.api = f"http://127.0.0.1:{ports['api']}"
            assert hub.get("/healthz")[1]["serving"]
            assert hub.post("/v1/publish", {"topic": "t", "payload": "x"})[0] == 200
            wait_until("the log says so", lambda starts=starts: hub.log_text().count(" ready\n") == starts)
            stream.close()


def test_shared_subscriptions():
    with hub_with("tcp") as hub:
        members = [Client(f"m{i}", version).connect(hub) for i, version in enumerate((V3, V5, V5))]
        for member in members:
            assert member.subscribe("$share/workers/jobs/#", 1) == [1]
        publisher = Client().connect(hub)
        for i in range(30):
            publisher.publish(f"jobs/{i}", f"{i}", 1)
        wait_until("all jobs", lambda: sum(len(m.messages) for m in members) == 30)
        assert all(len(m.messages) == 10 for m in members), [len(m.messages) for m in members]
        assert sorted(int(p) for m in members for p in m.payloads()) == list(range(30))
        members[0].disconnect()
        for i in range(10):
            publisher.publish("jobs/x", f"more {i}", 1)
        # What the one that left had not acknowledged comes to another once more: at least once.
        more = {f"more {i}" for i in range(10)}
        wait_until("more", lambda: more <= {p for m in members[1:] for p in m.payloads()})
        payloads = [p for m in members[1:] for p in m.payloads() if p in more]
        assert len(payloads) == 10 and len(members[0].messages) == 10, payloads


def test_what_a_lost_member_did_not_acknowledge_goes_to_another():
    with hub_with("tcp") as hub:
        silent = stream_to(hub.tcp)
        silent.sendall(CONNECT)
        assert received(silent, 4) == CONNACK
        silent.sendall(packet(0x82, b"\x00\x01" + text("$share/g/jobs") + b"\x01"))
        assert received(silent, 5) == b"\x90\x03\x00\x01\x01"
        publisher = Client().connect(hub)
        for i in range(5):
            publisher.publish("jobs", f"{i}", 1)
        assert received(silent, 5)  # it has them, and says nothing
        other = Client("other").connect(hub)
        other.subscribe("$share/g/jobs", 1)
        silent.close()
        other.expect(*[f"{i}" for i in range(5)])


def test_sys_topics():
    with hub_with("tcp", config={"sys": {"interval_s": 1}}) as hub:
        watcher = Client().connect(hub)
        watcher.subscribe("$SYS/#")
        everything = Client().connect(hub)
        everything.subscribe("#")
        wait_until("two rounds", lambda: len({m.payload for m in watcher.messages
                                              if m.topic == "$SYS/nodes/node1/uptime_s"}) >= 2)
        wait_until("both are counted", lambda: any(
            m.topic == "$SYS/nodes/node1/connections/online" and m.payload == b"2" for m in watcher.messages))
        assert not everything.messages, everything.messages[0].topic


def test_topics_of_other_clouds():
    """Firmware made for another cloud publishes below `$`: to subscribers, rules, retained, as a will, over HTTP."""
    rule = {"id": "up", "sql": "SELECT payload.m AS m FROM '$thing/up/#'",
            "actions": [{"queue": {"name": "up"}}, {"republish": {"topic": "$aws/copy"}}]}
    with hub_with("tcp", rules=[rule]) as hub:
        everything = Client().connect(hub)
        everything.subscribe("#")
        everything.subscribe("+/up/#")
        watcher = Client().connect(hub)
        watcher.subscribe("$thing/up/#")
        watcher.subscribe("$aws/copy")
        for version, qos in itertools.product((V3, V5), (0, 1, 2)):
            device = Client("d", version, will=("$thing/up/gone", '{"m": 2}', 1)).connect(hub)
            device.publish("$thing/up/report", '{"m": 1}', qos, retain=True)
            device.drop()
            wait_until("the message and the will", lambda: len(watcher.messages) == 4)
            assert sorted(m.topic for m in watcher.messages) == ["$aws/copy"] * 2 + ["$thing/up/gone", "$thing/up/report"]
            watcher.messages.clear()
        status, _ = hub.post("/v1/publish", {"topic": "$thing/up/http", "payload": '{"m": 3}'})
        assert status == 200
        assert len(hub.drain_queue("up")) == 13
        for own in ("$SYS/x", "$share/g/t", "$queue/up", "$events/rule/failed"):
            assert hub.post("/v1/publish", {"topic": own, "payload": "x"})[0] == 400, own
        late = Client().connect(hub)
        late.subscribe("$thing/+/report")
        late.expect('{"m": 1}')
        assert not everything.messages, everything.messages[0].topic


def test_publish_rate():
    with hub_with("tcp", config={"limits": {"publish_rate_max": 20}}) as hub:
        subscriber = Client("s").connect(hub)
        subscriber.subscribe("r")
        publisher = Client("p").connect(hub)
        begin = time.monotonic()
        for i in range(60):
            publisher.mqtt.publish("r", f"{i}", 0)
        wait_until("all", lambda: len(subscriber.messages) == 60)
        took = time.monotonic() - begin
        assert took > 1.5, took  # a second's worth at once, the other 40 at 20 a second
        assert subscriber.payloads() == [f"{i}" for i in range(60)]
        assert hub.metrics()['causeway_limits_reached_total{limit="publish_rate"}'] > 0


if __name__ == "__main__":
    run_tests([value for name, value in list(globals().items()) if name.startswith("test_")])
