"""More retained messages than a slow client may have unread reach every kind of subscriber, with one set and four.

Usage: many_retained_test.py PATH_OF_CAUSEWAY COUNT PAYLOAD_BYTES
"""
import socket
import struct
import sys
import time

from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import PUBACK, PUBLISH, SUBSCRIBE, connect_packet, packet, take_packets, text

WINDOW = 1000
PATIENCE_S = 60
# QoS of the subscription, protocol version, whether the session is persistent, Receive Maximum.
SUBSCRIBERS = [(0, 4, False, 0), (0, 4, True, 0), (1, 4, False, 0), (1, 4, True, 0), (1, 5, False, 200)]


def connect(node, name, version, persistent=False, receive_maximum=0):
    client = socket.socket()
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 65536)
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    client.settimeout(PATIENCE_S)
    client.connect(node.address)
    properties = b"\x21" + struct.pack(">H", receive_maximum) if version == 5 else b""
    client.sendall(connect_packet(name, version=version, properties=properties, clean=not persistent, keep_alive_s=0))
    return client


def batches(client):
    """For each read, the (first byte, body) of the packets that it completes."""
    data = bytearray()
    while True:
        more = client.recv(1 << 18)
        assert more, "the hub has closed the connection"
        data += more
        yield take_packets(data)


def retain(node, count, payload):
    with connect(node, "writer", 4) as writer:
        answers = batches(writer)
        for first in range(0, count, WINDOW):
            numbers = range(first, min(first + WINDOW, count))
            writer.sendall(b"".join(
                packet(PUBLISH << 4 | 3, text(f"home/{n}/config") + struct.pack(">H", n % WINDOW + 1) + payload)
                for n in numbers))
            due = len(numbers)
            while due:
                due -= sum(head >> 4 == PUBACK for head, _ in next(answers))


def fetch(node, count, kind):
    qos, version, persistent, receive_maximum = kind
    with connect(node, f"reader{qos}{version}{persistent}", version, persistent, receive_maximum) as reader:
        reader.sendall(packet(SUBSCRIBE << 4 | 2, b"\0\1" + b"\0" * (version == 5) + text("home/#") + bytes([qos])))
        time.sleep(0.3)  # It is busy, and a hub that does not wait overruns it.
        began, topics, received = time.monotonic(), set(), 0
        for packets in batches(reader):
            acknowledgements = []
            for head, body in packets:
                if head >> 4 == PUBLISH:
                    assert head & 7 == qos << 1 | 1, head
                    end = 2 + body[1]
                    topics.add(body[2:end])
                    received += 1
                    acknowledgements.append(b"\x40\2" + body[end:end + 2])
            reader.sendall(b"".join(acknowledgements) * qos)
            if len(topics) == count:
                break
        assert received == count, (kind, received)
        print(f"{kind}: {count} in {time.monotonic() - began:.1f} s")


if __name__ == "__main__":
    program, count, payload_bytes = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
    for nodes, sets in ((1, 1), (3, 4)):
        with LocalCluster.fresh(program, nodes, sets, overrides=STEADY_LEADERS) as cluster:
            retain(cluster.nodes[0], count, b"x" * payload_bytes)
            for kind in SUBSCRIBERS:
                fetch(cluster.nodes[-1], count, kind)
