"""The program behind devices.py: MQTT 5 devices with a will and a subscription each, on one port of this machine.

Its arguments are the port, "tcp" or "tls", the keep alive in seconds, and N for source addresses in 127.N.0.0/16.
It takes one order a line as a JSON list, and answers with a line of JSON when no device is still connecting:
  ["add", first, count]    connects more devices, 64 at a time
  ["storm", count, began]  closes the sockets of the last devices, and connects them all again at once
  ["leave"]                disconnects all devices and ends
One of these runs for each gateway, so it imports little.
"""
import collections
import heapq
import json
import os
import random
import select
import socket
import ssl
import sys
import time

CONNECTING_MAX = 64
TRY_S = 30
TRIES_MAX = 20
IP_BIND_ADDRESS_NO_PORT = 24  # of Linux; with it the port is chosen by connect(), which is faster among many sockets
CONNACK, PUBLISH, SUBACK, PINGRESP, DISCONNECT = 2, 3, 9, 13, 14


class Gone(Exception):
    """The hub has refused or closed a connection."""


def text(words: str) -> bytes:
    return len(words).to_bytes(2, "big") + words.encode()


def packet(first: int, body: bytes) -> bytes:
    assert len(body) < 128
    return bytes((first, len(body))) + body


def connect_packet(number: int, keep_alive_s: int) -> bytes:
    """With a clean start, and a will at QoS 1."""
    return packet(0x10, text("MQTT") + b"\x05\x0e" + keep_alive_s.to_bytes(2, "big") + b"\x00"
                  + text(f"plant/dev{number}") + b"\x00" + text(f"plant/dev{number}/gone") + text('{"online":false}'))


def split_packet(data: bytes) -> tuple[int, bytes, bytes] | None:
    """The first byte, the body and what follows, or None while the packet is not whole."""
    length = 0
    for at, byte in enumerate(data[1:5]):
        length |= (byte & 127) << 7 * at
        if byte < 128:
            end = at + 2 + length
            return (data[0], data[at + 2:end], data[end:]) if end <= len(data) else None
    return None


class Device:
    __slots__ = ("number", "source", "socket", "stage", "unread", "tries", "due")
    socket: socket.socket

    def __init__(self, number: int, source: int) -> None:
        self.number, self.source = number, source
        self.stage = "away"  # then "tcp", perhaps "tls", "mqtt", and "online" or "pinged"
        self.unread, self.tries, self.due = b"", 0, 0.0


class Devices:
    def __init__(self, port: int, tls: bool, keep_alive_s: int, network: int) -> None:
        self.port, self.keep_alive_s, self.network = port, keep_alive_s, network
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT) if tls else None
        if self.context:
            self.context.check_hostname = False
            self.context.verify_mode = ssl.CERT_NONE
            self.context.set_ecdh_curve("prime256v1")  # a system may prefer P-384, which costs several times more
        self.poll = select.epoll()
        self.all: list[Device] = []
        self.by_socket: dict[int, Device] = {}
        self.waiting: collections.deque[Device] = collections.deque()
        self.timers: list[tuple[float, int]] = []  # one counts only while it is the `due` of its device
        self.connecting = self.online = self.broken = self.received = 0
        self.failures: collections.Counter[str] = collections.Counter()
        self.storm_began: float | None = None
        self.back_s: list[float] = []

    def wake_after(self, device: Device, seconds: float) -> None:
        device.due = time.monotonic() + seconds
        heapq.heappush(self.timers, (device.due, device.source))

    def open(self, device: Device) -> None:
        device.socket = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        device.stage, device.unread = "tcp", b""
        device.tries += 1
        self.by_socket[device.socket.fileno()] = device
        device.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        device.socket.setsockopt(socket.IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, 1)
        device.socket.bind((f"127.{self.network}.{device.source // 250}.{device.source % 250 + 1}", 0))
        device.socket.connect_ex(("127.0.0.1", self.port))
        self.poll.register(device.socket, select.EPOLLOUT)
        self.wake_after(device, TRY_S)

    def close(self, device: Device) -> None:
        self.online -= device.stage in ("online", "pinged")
        self.by_socket.pop(device.socket.fileno(), None)
        device.socket.close()
        device.stage, device.due = "away", 0

    def fail(self, device: Device, why: str) -> None:
        """A device that was online stays away. Any other tries again after 0.5 to 2.5 s."""
        self.failures[why] += 1
        was_online = device.stage in ("online", "pinged")
        self.close(device)
        if was_online:
            self.broken += 1
        elif device.tries < TRIES_MAX:
            self.wake_after(device, random.uniform(0.5, 2.5))
        else:
            self.connecting -= 1

    def on_packet(self, device: Device, first: int, body: bytes) -> None:
        kind = first >> 4
        if kind == CONNACK and body[1] == 0:
            device.socket.sendall(packet(0x82, b"\x00\x01\x00" + text(f"plant/dev{device.number}/down") + b"\x01"))
        elif kind == SUBACK and body[-1] == 1:
            device.stage, device.due = "online", 0
            self.connecting -= 1
            self.online += 1
            if self.storm_began is not None:
                self.back_s.append(round(time.monotonic() - self.storm_began, 3))
            if self.keep_alive_s:
                self.wake_after(device, 0.75 * self.keep_alive_s)
        elif kind == PUBLISH:
            self.received += 1
            if first & 6:
                at = 2 + int.from_bytes(body[:2], "big")
                device.socket.sendall(packet(0x40, body[at:at + 2]))
        elif kind == PINGRESP:
            device.stage = "online"
        else:
            name, code = {CONNACK: ("CONNACK", body[1:2]), SUBACK: ("SUBACK", body[-1:]),
                          DISCONNECT: ("DISCONNECT", body[:1])}.get(kind, ("packet", bytes([first])))
            raise Gone(f"{name} 0x{code.hex().upper()}")

    def on_ready(self, device: Device) -> None:
        if device.stage == "tcp":
            if error := device.socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
                raise Gone(os.strerror(error))
            self.poll.modify(device.socket, select.EPOLLIN)
            device.stage = "tls"
            if self.context:
                device.socket = self.context.wrap_socket(device.socket, do_handshake_on_connect=False)
        if device.stage == "tls":
            if isinstance(device.socket, ssl.SSLSocket):
                device.socket.do_handshake()
            device.stage = "mqtt"
            device.socket.sendall(connect_packet(device.number, self.keep_alive_s))
            return
        if not (data := device.socket.recv(16384)):
            raise Gone("closed by the hub")
        device.unread += data
        while whole := split_packet(device.unread):
            first, body, device.unread = whole
            self.on_packet(device, first, body)

    def on_time(self, device: Device) -> None:
        if device.stage == "away":
            self.open(device)
        elif device.stage == "online":
            device.stage = "pinged"
            device.socket.sendall(b"\xc0\x00")
            self.wake_after(device, 0.75 * self.keep_alive_s)
        else:
            raise Gone("no PINGRESP" if device.stage == "pinged" else f"not subscribed within {TRY_S} s")

    def step(self, device: Device, ready: bool) -> None:
        try:
            (self.on_ready if ready else self.on_time)(device)
        except ssl.SSLWantReadError:
            pass
        except (Gone, OSError) as error:
            self.fail(device, str(error))

    def turn(self) -> bool:
        """Serves sockets and timers once. Returns whether an order can be read."""
        while self.waiting and (self.connecting < CONNECTING_MAX or self.storm_began is not None):
            self.connecting += 1
            self.step(self.waiting.popleft(), ready=False)
        wait_s = max(self.timers[0][0] - time.monotonic(), 0.1) if self.timers else None
        ready = [number for number, _ in self.poll.poll(wait_s)]
        for number in ready:
            if number in self.by_socket:
                self.step(self.by_socket[number], ready=True)
        while self.timers and self.timers[0][0] <= time.monotonic():
            due, source = heapq.heappop(self.timers)
            if self.all[source].due == due:
                self.step(self.all[source], ready=False)
        return sys.stdin.fileno() in ready

    def add(self, first: int, count: int) -> None:
        self.storm_began = None
        for number in range(first, first + count):
            self.all.append(Device(number, len(self.all)))
            self.waiting.append(self.all[-1])

    def storm(self, count: int, began: float) -> None:
        self.storm_began = began
        for device in self.all[len(self.all) - count:]:
            self.close(device)
            device.tries = 0
            self.waiting.append(device)

    def leave(self) -> None:
        for device in list(self.by_socket.values()):
            try:
                device.socket.sendall(b"\xe0\x00")
            except OSError as error:
                self.fail(device, str(error))

    def serve(self) -> None:
        self.poll.register(sys.stdin, select.EPOLLIN)
        order = ""
        while order != "leave":
            while not self.turn():
                pass
            if not (line := sys.stdin.readline()):
                return
            order, *values = json.loads(line)
            self.back_s = []
            getattr(self, order)(*values)
            while self.waiting or self.connecting:
                if self.turn():
                    return  # no order comes before the answer, so the caller has ended
            print(json.dumps({"online": self.online, "broken": self.broken, "received": self.received,
                              "failures": self.failures, "back_s": self.back_s}), flush=True)


if __name__ == "__main__":
    Devices(int(sys.argv[1]), sys.argv[2] == "tls", int(sys.argv[3]), int(sys.argv[4])).serve()
