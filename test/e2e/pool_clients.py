"""MQTT 5.0 clients for the tests of a full disk. They number their messages, and go on at any node that answers."""
import itertools
import os
import socket
import struct
import threading
import time

from raw_client import connect_packet, packet, take_packets, text


class Link:
    """One connection of a persistent session."""

    def __init__(self, address, client_id, seconds=30):
        self.socket = socket.create_connection(address, seconds)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.buffer, self.packets = bytearray(), []
        self.socket.sendall(connect_packet(client_id, clean=False, keep_alive_s=0, expiry_s=86_400))
        if self.read()[1][1] != 0:
            self.socket.close()
            raise ConnectionRefusedError(client_id)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def read(self):
        while not self.packets:
            if not (received := self.socket.recv(1 << 20)):
                raise ConnectionResetError()
            self.buffer += received
            self.packets = take_packets(self.buffer)[::-1]
        first, body = self.packets.pop()
        if first == 0xE0:
            raise ConnectionResetError(body.hex())
        return first, body

    def subscribe(self, topic_filter):
        self.socket.sendall(packet(0x82, b"\0\1\0" + text(topic_filter) + b"\1"))
        assert self.read()[1][-1] == 1

    def send(self, topic, packet_id, payload):
        self.socket.sendall(packet(0x32, text(topic) + struct.pack(">HB", packet_id, 0) + payload))

    def is_accepted(self):
        """Reads the next PUBACK."""
        body = self.read()[1]
        return len(body) == 2 or body[2] < 0x80


def leave_session(address, client_id, topic_filter):
    with Link(address, client_id) as link:
        link.subscribe(topic_filter)
        link.socket.sendall(packet(0xE0))


class Worker(threading.Thread):
    """Calls work() with a connection until it is stopped."""

    def __init__(self, addresses, client_id):
        super().__init__(daemon=True)
        self.addresses, self.client_id, self.running = addresses, client_id, True

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.running = False
        self.join()

    def run(self):
        for address in itertools.takewhile(lambda _: self.running, itertools.cycle(self.addresses)):
            try:
                with Link(address, self.client_id) as link:
                    while self.running:
                        self.work(link)
            except OSError:
                time.sleep(0.1)


class Publisher(Worker):
    """Sends `window` messages that cannot be compressed, and waits for their answers."""

    def __init__(self, addresses, topic, size, window=8, pause_s=0.0):
        super().__init__(addresses, topic)
        self.topic, self.size, self.window, self.pause_s = topic, size, window, pause_s
        self.numbers, self.accepted, self.refused = itertools.count(), set(), 0

    def accepted_bytes(self):
        return len(self.accepted) * self.size

    def work(self, link):
        numbers, refused = list(itertools.islice(self.numbers, self.window)), self.refused
        for packet_id, number in enumerate(numbers, 1):
            link.send(self.topic, packet_id, b'{"n":%12d}' % number + os.urandom(self.size - 18))
        for number in numbers:
            if link.is_accepted():
                self.accepted.add(number)
            else:
                self.refused += 1
        time.sleep(self.pause_s if refused == self.refused else 0.5)


class Reader(Worker):
    """Resumes a session of leave_session(), and takes `pause_s` for each message."""

    def __init__(self, addresses, client_id, pause_s=0.0):
        super().__init__(addresses, client_id)
        self.pause_s, self.got = pause_s, set()

    def work(self, link):
        link.socket.settimeout(0.5)
        try:
            body = link.read()[1]
        except TimeoutError:
            return
        at = 2 + struct.unpack_from(">H", body)[0]
        self.got.add(int(body[at + 8:at + 20]))
        link.socket.sendall(packet(0x40, body[at:at + 2]))
        time.sleep(self.pause_s)
