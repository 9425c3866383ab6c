"""What a node holds for slow clients: equal messages share their bytes, and different ones stay within
limits.client_memory_bytes_max. Nothing acknowledged is lost, and a client that reads well is served meanwhile.

Usage: client_memory_test.py PATH_OF_CAUSEWAY [TEST…]
"""
import contextlib
import hashlib
import pathlib
import resource
import selectors
import socket
import ssl
import sys
import threading
import time

from hub import hub_with, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import CONNACK, PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBACK, SUBSCRIBE
from raw_client import connect_packet, cut_packet, packet, text
from runner import chosen_tests, run_tests
from websocket_stream import WebSocketStream

PROGRAM = sys.argv[1]
MIB = 1 << 20
SIZE = 250_000  # A kernel takes about half of it for a client that does not read.
BOUND = 32 * MIB
BOUNDED = {"limits": {"loops": 2, "client_memory_bytes_max": BOUND}}
CROWD = 2000
USED, WAITING = "causeway_client_memory_bytes", "causeway_client_memory_waiting_connections"
DEFERRED, CLOSED = "causeway_deliveries_deferred_total", 'causeway_connections_closed_total{reason="no_memory"}'


def payload_of(name, number=0, size=SIZE):
    return (hashlib.sha256(f"{name} {number}".encode()).digest() * (size // 32 + 1))[:size]


SHARED = payload_of("all")


def publish_packet(topic, payload, qos=1, retain=False):
    return packet(PUBLISH << 4 | qos << 1 | retain, text(topic) + (b"\0\1" if qos else b"") + payload)


class Device:
    """A client of MQTT 3.1.1 that reads only when it is told to, and acknowledges what it has read."""

    def __init__(self, address, name, clean=True, slow=True, wrap=lambda stream: stream):
        self.name, self.buffer, self.digests = name, b"", []
        stream = socket.socket()
        stream.settimeout(120)
        stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if slow:
            stream.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)
        stream.connect(address)
        self.stream = wrap(stream)
        self.stream.settimeout(120)
        self.stream.sendall(connect_packet(name, version=4, clean=clean, keep_alive_s=0))
        assert self.read_until(CONNACK)[1] == 0

    def fill(self):
        more = self.stream.recv(65536)
        assert more, f"{self.name} was closed"
        self.buffer += more

    def take(self):
        """Handles one packet of the buffer. None: it has none."""
        if not (cut := cut_packet(self.buffer)):
            return None
        first, body, self.buffer = cut
        if first >> 4 == PUBLISH:
            at, qos = 2 + int.from_bytes(body[:2], "big"), first >> 1 & 3
            if qos:
                self.stream.sendall(packet((PUBACK if qos == 1 else PUBREC) << 4, body[at:at + 2]))
            self.digests.append(hash(bytes(body[at + (2 if qos else 0):])))
        elif first >> 4 == PUBREL:
            self.stream.sendall(packet(PUBCOMP << 4, body[:2]))
        return first >> 4, body

    def read_until(self, kind):
        while not (got := self.take()) or got[0] != kind:
            if not got:
                self.fill()
        return got[1]

    def subscribe(self, topic, qos=1):
        self.stream.sendall(packet(SUBSCRIBE << 4 | 2, b"\0\1" + text(topic) + bytes([qos])))
        self.read_until(SUBACK)
        return self

    def publish(self, topic, payload, qos=1, retain=False):
        self.stream.sendall(publish_packet(topic, payload, qos, retain))
        if qos:
            self.read_until(PUBACK if qos == 1 else PUBREC)
        if qos == 2:
            self.stream.sendall(packet(PUBREL << 4 | 2, b"\0\1"))
            self.read_until(PUBCOMP)

    def expect(self, *payloads):
        while len(self.digests) < len(payloads):
            self.read_until(PUBLISH)
        assert self.digests == [hash(one) for one in payloads], f"{self.name} got other messages"
        self.digests.clear()


def expect_all(devices, payloads_of):
    """All read at once, since one that waits for memory gets it only when others have read."""
    wanted = {device: [hash(one) for one in payloads_of(device)] for device in devices}
    with selectors.DefaultSelector() as unfinished:
        for device in devices:
            unfinished.register(device.stream, selectors.EVENT_READ, device)
        ready = list(devices)
        while True:
            for device in ready:
                while device.take():
                    pass
                if len(device.digests) >= len(wanted[device]):
                    assert device.digests == wanted[device], f"{device.name} got other messages"
                    unfinished.unregister(device.stream)
            if not unfinished.get_map():
                return
            ready = [key.data for key, _ in unfinished.select(60)]
            assert ready, f"{len(unfinished.get_map())} devices get nothing"
            for device in ready:
                device.fill()


def read_what_has_come(devices):
    with selectors.DefaultSelector() as readable:
        for device in devices:
            readable.register(device.stream, selectors.EVENT_READ, device)
        for _ in range(32):
            for key, _ in readable.select(0):
                key.data.fill()


def resident(node, field="VmRSS"):
    return int(pathlib.Path(f"/proc/{node.pid}/status").read_text().split(field + ":")[1].split()[0]) << 10


@contextlib.contextmanager
def within_bound(node):
    """Watches the metric. In the end nobody was closed, and all memory is free again."""
    seen, done = [], threading.Event()

    def watch():
        while not done.wait(0.1):
            seen.append(node.metrics()[USED])

    watcher = threading.Thread(target=watch)
    watcher.start()
    try:
        yield
    finally:
        done.set()
        watcher.join()
    print(f"at most {max(seen) / MIB:.0f} MiB for clients, {resident(node, 'VmHWM') // MIB} MiB in all")
    assert max(seen) <= BOUND == node.metrics()["causeway_client_memory_limit_bytes"], max(seen)
    assert node.metrics()[CLOSED] == 0
    wait_until("the memory is free", lambda: node.metrics()[USED] + node.metrics()[WAITING] == 0, 60)


def assert_shared(node, connect, payload, count=1000):
    """`connect(name)` returns a device that the payload is on its way to."""
    sent = 'causeway_deliveries_total{qos="0"}', 'causeway_deliveries_total{qos="1"}'
    before, sent_before = resident(node), sum(map(node.metrics().get, sent))
    devices = [connect(f"d{n}") for n in range(count)]
    wait_until("all are sent it", lambda: sum(map(node.metrics().get, sent)) >= sent_before + count, 60)
    each = (resident(node) - before) // count
    print(f"{each >> 10} KiB a device")
    assert each < 80 << 10, each
    for device in devices[::50]:
        device.expect(payload)
    for device in devices:
        device.stream.close()


def test_a_retained_message_is_shared_on_each_transport():
    for kind, qos in (("tcp", 0), ("tcp", 1), ("tls", 1), ("ws", 1), ("wss", 0)):
        with hub_with(PROGRAM, kind) as hub:
            tls = ssl.create_default_context(cafile=hub.certificates.ca) if kind in ("tls", "wss") else None

            def wrap(stream):
                stream = tls.wrap_socket(stream, server_hostname="localhost") if tls else stream
                return WebSocketStream(stream) if kind in ("ws", "wss") else stream

            address = ("127.0.0.1", getattr(hub, kind))
            Device(address, "backend", wrap=wrap).publish("config", SHARED, retain=True)
            assert_shared(hub, lambda name: Device(address, name, wrap=wrap).subscribe("config", qos), SHARED)


def test_a_message_in_many_inboxes_is_shared():
    with hub_with(PROGRAM, "tcp") as hub:
        for n in range(1000):
            Device(hub.address, f"d{n}", clean=False).subscribe("all").stream.close()
        wait_until("all have left", lambda: hub.metrics()["causeway_connections"] == 0)
        Device(hub.address, "backend").publish("all", SHARED)
        assert_shared(hub, lambda name: Device(hub.address, name, clean=False), SHARED)


def test_a_gateway_shares_what_other_nodes_and_sets_send():
    with LocalCluster.fresh(PROGRAM, nodes=1, sets=3, overrides=STEADY_LEADERS) as cluster:
        gateway = cluster.add_gateway()
        Device(gateway.address, "backend").publish("config", SHARED, retain=True)
        assert_shared(gateway, lambda name: Device(gateway.address, name).subscribe("config"), SHARED)


def serve_a_crowd(node, count, beside=lambda: None):
    """Persistent and clean sessions at QoS 1 and 2 get large and small messages of their own, and read late."""
    def payloads_of(device):
        return [payload_of(device.name, n, size) for n, size in enumerate((SIZE, 100, 40_000))]

    backend, app = Device(node.address, "backend"), Device(node.address, "app", slow=False).subscribe("app")
    crowd = [Device(node.address, f"d{n}", clean=n % 2 == 0).subscribe(f"to/d{n}", 2) for n in range(count)]
    read_at = time.monotonic()
    for n, device in enumerate(crowd):
        if time.monotonic() > read_at + 20:  # They are slow, but do not stand still for a minute.
            read_what_has_come(crowd[:n])
            read_at = time.monotonic()
        for payload in payloads_of(device):
            backend.publish(f"to/{device.name}", payload, 2 if n % 3 == 0 else 1)
        if n % 20 == 0:
            backend.publish("app", payload_of("app", n))
            app.expect(payload_of("app", n))
    wait_until("some wait for memory", lambda: node.metrics()[WAITING] > 0)
    time.sleep(2)  # It is no part of the crowd.
    stranger = Device(node.address, "stranger", slow=False).subscribe("stranger")
    for n, (size, qos) in enumerate([(100, 0), (SIZE, 1), (100, 1), (SIZE, 1)]):
        backend.publish("stranger", payload_of("stranger", n, size), qos)
        stranger.expect(payload_of("stranger", n, size))
    assert node.metrics()[CLOSED] == 0, "they were served only at the cost of others"
    beside()
    expect_all(crowd, payloads_of)


def test_different_messages_wait_on_the_disk():
    with hub_with(PROGRAM, "tcp", config=BOUNDED) as hub, within_bound(hub):
        serve_a_crowd(hub, 250)


def test_a_gateway_stays_small_for_thousands_while_a_leader_is_lost():
    with LocalCluster.fresh(PROGRAM, sets=2, overrides=STEADY_LEADERS | BOUNDED) as cluster:
        gateway = cluster.add_gateway()
        before = resident(gateway)
        with within_bound(gateway):
            serve_a_crowd(gateway, CROWD, lambda: threading.Timer(0.3, cluster.leader_of(1).kill).start())
        assert resident(gateway, "VmHWM") - before < 2 * BOUND + CROWD * (16 << 10)


def test_different_retained_messages_are_read_again():
    with hub_with(PROGRAM, "tcp", config=BOUNDED) as hub, within_bound(hub):
        backend = Device(hub.address, "backend")
        for n in range(400):
            backend.publish(f"config/d{n}", payload_of(f"d{n}"), retain=True)
        crowd = [Device(hub.address, f"d{n}").subscribe(f"config/d{n}", n % 2) for n in range(400)]
        wait_until("some wait for memory", lambda: hub.metrics()[WAITING] > 200)
        at_qos1 = set(crowd[1::2])
        for device in at_qos1:  # It must not pass the retained one.
            backend.publish(f"config/{device.name}", b"newer")
        expect_all(crowd, lambda device: [payload_of(device.name)] + [b"newer"] * (device in at_qos1))


def test_backlogs_of_small_messages_wait_on_the_disk():
    payloads = [payload_of("all", n, 500) for n in range(600)]
    with hub_with(PROGRAM, "tcp", config=BOUNDED) as hub, within_bound(hub):
        for n in range(300):
            Device(hub.address, f"d{n}", clean=False).subscribe("all").stream.close()
        backend = Device(hub.address, "backend")
        wait_until("all have left", lambda: hub.metrics()["causeway_connections"] == 1)
        for payload in payloads:
            backend.publish("all", payload)
        crowd = [Device(hub.address, f"d{n}", clean=False) for n in range(300)]
        wait_until("some are deferred", lambda: hub.metrics()[DEFERRED] > 0, 60)
        expect_all(crowd, lambda _: payloads)


def test_slow_consumers_leave_messages_in_their_queue():
    rule = {"id": "work", "sql": "SELECT * FROM 'work'", "actions": [{"queue": {"name": "work"}}]}
    with hub_with(PROGRAM, "tcp", config=BOUNDED, rules=[rule]) as hub, within_bound(hub):
        crowd = [Device(hub.address, f"d{n}").subscribe("$queue/work") for n in range(300)]
        backend = Device(hub.address, "backend")
        for n in range(400):
            backend.publish("work", b'{"a":"%s"}' % payload_of("work", n, SIZE // 2).hex().encode())
        assert hub.metrics()[USED] > BOUND // 4
        for device in crowd:
            device.stream.close()


def test_large_packets_are_read_when_there_is_memory():
    def send_rest(device):
        device.stream.sendall(whole[4 * 1024:])
        device.read_until(PUBACK)
        done.append(device)

    whole, done = publish_packet("up", payload_of("up")), []
    with hub_with(PROGRAM, "tcp", config=BOUNDED) as hub, within_bound(hub):
        crowd = [Device(hub.address, f"d{n}") for n in range(400)]
        for device in crowd:
            device.stream.sendall(whole[:4 * 1024])
        wait_until("some wait for memory", lambda: hub.metrics()[WAITING] > 200)
        Device(hub.address, "neighbour").publish("up", b"small")
        senders = [threading.Thread(target=send_rest, args=[device]) for device in crowd]
        for sender in senders:
            sender.start()
        for sender in senders:
            sender.join()
        assert len(done) == len(crowd)


def test_clients_that_leave_their_answers_unread_are_closed():
    """No inbox has those answers, so they cannot wait on the disk."""
    def flood(device):
        with contextlib.suppress(OSError):
            while not enough.is_set():
                device.stream.sendall(b"\xC0\0" * 32768)

    enough = threading.Event()
    with hub_with(PROGRAM, "tcp", config={"limits": {"loops": 1, "client_memory_bytes_max": 16 * MIB}}) as hub:
        app = Device(hub.address, "app", slow=False).subscribe("app")
        floods = [threading.Thread(target=flood, args=[Device(hub.address, f"d{n}")], daemon=True) for n in range(4)]
        for one in floods:
            one.start()
        wait_until("one is closed", lambda: hub.metrics()[CLOSED] > 0, 55)
        enough.set()
        hub.await_logged("limits.client_memory_bytes_max")
        Device(hub.address, "backend").publish("app", b"still there")
        app.expect(b"still there")


def test_clients_that_stand_still_make_way_after_a_minute():
    with hub_with(PROGRAM, "tcp", config=BOUNDED) as hub:
        crowd = [Device(hub.address, f"d{n}", clean=False).subscribe(f"to/d{n}") for n in range(200)]
        backend, began = Device(hub.address, "backend"), time.monotonic()
        for device in crowd:
            backend.publish(f"to/{device.name}", payload_of(device.name))
        wait_until("some are closed", lambda: hub.metrics()[CLOSED] > 0, 180)
        assert time.monotonic() - began > 59
        for device in crowd:
            device.stream.close()
        expect_all([Device(hub.address, one.name, clean=False) for one in crowd], lambda one: [payload_of(one.name)])


def test_the_default_is_a_quarter_of_the_memory():
    with hub_with(PROGRAM, "tcp", config={"limits": {"loops": 1}}) as hub:
        metrics = hub.metrics()
        assert metrics["causeway_client_memory_limit_bytes"] == metrics["causeway_memory_limit_bytes"] // 4


if __name__ == "__main__":
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    run_tests(chosen_tests(sys.modules[__name__]))
