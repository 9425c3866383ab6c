"""A client that waits for each answer, and random steps that the same clients take at two brokers."""
import collections
import dataclasses
import random
import socket
import ssl
import typing

from differential_player import PINGREQ, PINGRESP, UNSUBACK, UNSUBSCRIBE, with_id
from raw_client import (CONNACK, DISCONNECT, PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBACK, SUBSCRIBE, Will,
                        connect_packet, cut_packet, packet, sized, span, text)


class Message(typing.NamedTuple):
    topic: str
    payload: bytes
    qos: int = 0
    retain: bool = False
    properties: bytes = b""  # as on the wire


class Closed(Exception):
    """The broker has closed the connection."""


class Client:
    """`code` is that of its CONNACK, and `got` has the messages that it was sent."""

    def __init__(self, port, user=None, password=None, client_id="", version=5, persistent=False, will=None, ca=None):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if ca:
            self.socket = ssl.create_default_context(cafile=ca).wrap_socket(self.socket, server_hostname="localhost")
        self.version, self.buffer, self.got, self.unreleased = version, b"", [], 0
        self.none = b"\0" if version == 5 else b""
        self.socket.sendall(connect_packet(client_id, user, password, version, b"\x21\xff\xff", not persistent,
                                           keep_alive_s=512, expiry_s=3600 * persistent, will=will and Will(*will[:4])))
        self.session_present, self.code = self.answer(CONNACK)[:2]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def read(self):
        """Takes one packet, and answers it if it belongs to a delivery."""
        while not (cut := cut_packet(self.buffer)):
            if not (more := self.socket.recv(16384)):
                raise Closed()
            self.buffer += more
        first, body, self.buffer = cut
        if first >> 4 == PUBREL:
            self.unreleased -= 1
            self.socket.sendall(packet(PUBCOMP << 4, body[:2]))
        elif first >> 4 == PUBLISH:
            qos, end = first >> 1 & 3, 2 + int.from_bytes(body[:2])
            at, rest = span(body, end + 2 * bool(qos)) if self.none else [end + 2 * bool(qos)] * 2
            self.got.append(Message(body[2:end].decode(), body[rest:], qos, bool(first & 1), body[at:rest]))
            self.unreleased += qos == 2
            if qos:
                self.socket.sendall(packet((PUBACK if qos == 1 else PUBREC) << 4, body[end:end + 2]))
        return first >> 4, body

    def answer(self, kind):
        while (got := self.read())[0] != kind:
            pass
        return got[1]

    def ping(self):
        self.socket.sendall(packet(PINGREQ << 4, b""))
        self.answer(PINGRESP)

    def publish(self, message):
        """Returns whether the broker said that it refuses the message."""
        properties = sized(message.properties) if self.none else b""
        self.socket.sendall(packet(PUBLISH << 4 | message.qos << 1 | message.retain,
                                   text(message.topic) + b"\0\1" * bool(message.qos) + properties + message.payload))
        if message.qos == 0:
            return False
        refused = self.answer(PUBACK if message.qos == 1 else PUBREC)[2:3] >= b"\x80"
        if message.qos == 2 and not refused:
            self.socket.sendall(with_id(PUBREL, 1))
            self.answer(PUBCOMP)
        return refused

    def subscribe(self, topic_filter, qos):
        self.socket.sendall(with_id(SUBSCRIBE, 2, self.none + text(topic_filter) + bytes([qos])))
        return self.answer(SUBACK)[-1]

    def unsubscribe(self, topic_filter="never/subscribed"):
        """The answer also shows that all its earlier packets have taken effect."""
        self.socket.sendall(with_id(UNSUBSCRIBE, 3, self.none + text(topic_filter)))
        self.answer(UNSUBACK)

    def wait_for(self, count):
        while len(self.got) < count:
            self.read()
        return self.got

    def leave(self, with_will=False):
        self.unsubscribe()
        while self.unreleased:
            self.read()
        self.unsubscribe()
        # No packet has the type 0, so both brokers close the connection and publish the will.
        self.socket.sendall(packet(0 if with_will else DISCONNECT << 4, b""))
        try:
            self.answer(None)
        except (Closed, ConnectionError, ssl.SSLError):
            self.socket.close()


@dataclasses.dataclass(frozen=True)
class Device:
    user: str | None
    client_id: str
    version: int
    qos: int  # of all its subscriptions, because the brokers choose differently among those that overlap
    tls: bool


class Comparison:
    """Takes each step at mosquitto and then at the hub, and asserts that they answer and deliver alike.

    mosquitto has one thread, so a PINGREQ of each client ends its step. The hub's step ends when as much has come.
    What it sends beyond that shows at a later step, or when the client leaves.
    """
    ONLINE_MAX = 12

    def __init__(self, seed, passwords, topics_of, filters_of, connect, await_offline):
        self.random, self.passwords, self.users = random.Random(seed), passwords, list(passwords)
        self.topics_of, self.filters_of = topics_of, filters_of
        self.connect, self.await_offline = connect, await_offline
        self.online, self.known, self.wills = {}, [], set()
        self.tally, self.number, self.log = collections.Counter(), 0, collections.deque(maxlen=12)

    def run(self, steps):
        kinds = {self.log_in: 14, self.fail_to_log_in: 3, self.publish: 50, self.subscribe: 22, self.unsubscribe: 4,
                 self.leave: 7}
        for self.number in range(steps):
            step = self.random.choices(list(kinds), kinds.values())[0] if self.online else self.log_in
            (self.leave if step == self.log_in and len(self.online) == self.ONLINE_MAX else step)()
        while self.online:
            self.leave()
        return self.tally

    def same(self, what, at_mosquitto, at_hub):
        assert at_mosquitto == at_hub, "\n".join(
            [f"step {self.number}: {what}", f"mosquitto: {at_mosquitto}", f"hub: {at_hub}", *self.log])

    def both(self, what, device, act):
        self.log.append(f"{self.number}: {device} {what}")
        answers = [act(client) for client in self.online[device]]
        self.same(what, *answers)
        for client in self.online[device]:
            client.unsubscribe()
        self.compare_deliveries()
        return answers[0]

    def compare_deliveries(self):
        for device, (old, new) in self.online.items():
            count = None
            while count != len(old.got):
                count = len(old.got)
                old.ping()
                while old.unreleased:
                    old.read()
            # mosquitto sends a 5.0 client a copy for each subscription.
            wanted = set(old.got)
            try:
                while len(set(new.got)) < len(wanted):
                    new.read()
            except TimeoutError:
                pass
            self.same(f"what only one has sent to {device}", sorted(wanted - set(new.got)),
                      sorted(set(new.got) - wanted))
            self.tally["live"] += sum(not message.retain for message in wanted)
            self.tally["retained"] += sum(message.retain for message in wanted)
            old.got.clear()
            new.got.clear()

    def any_online(self):
        return self.random.choice(list(self.online))

    def new_message(self, device):
        owner = device if self.random.random() < .6 or not self.online else self.any_online()
        retain = self.random.random() < .2
        payload = b"" if retain and self.random.random() < .1 else b"step %d" % self.number
        return Message(self.random.choice(self.topics_of(owner)), payload, self.random.randrange(3), retain)

    def new_device(self):
        user = self.random.choice([None, *self.users[:8]] if self.random.random() < .4 else self.users)
        self.known.append(Device(user, f"id-{len(self.known)}", self.random.choice([4, 5]), self.random.randrange(3),
                                 self.random.random() < .1))
        return self.known[-1]

    def log_in(self):
        device = self.random.choice(self.known[-30:]) if self.known and self.random.random() < .5 else self.new_device()
        if device in self.wills:  # mosquitto drops the will of a session that is taken over.
            return self.leave(device)
        for client in self.online.get(device, ()):
            client.unsubscribe()
            while client.unreleased:
                client.read()
            client.unsubscribe()
        will = self.new_message(device)._replace(payload=b"will %d" % self.number)
        options = {"user": device.user, "password": self.passwords.get(device.user), "client_id": device.client_id,
                   "version": device.version, "persistent": self.random.random() < .7,
                   "will": will if self.random.random() < .3 else None}
        replaced, self.online[device] = self.online.get(device, ()), self.connect(device.tls, options)
        for client in replaced:
            client.socket.close()
        if options["will"]:
            self.wills.add(device)
        code, present = self.both(f"connects with {options}", device, lambda one: (one.code, one.session_present))
        assert code == 0
        self.tally.update(["login"] + ["resumed"] * present + ["takeover"] * bool(replaced))

    def fail_to_log_in(self):
        user = self.random.choice(self.users)
        user, password = self.random.choice([(user, "wrong"), (user, None), (user + "x", self.passwords[user]),
                                             (user.upper(), self.passwords[user])])
        clients = self.connect(False, {"user": user, "password": password, "version": self.random.choice([4, 5]),
                                       "client_id": "stranger"})
        for client in clients:
            with client:
                assert client.code != 0, (user, password)
        self.tally["refused login"] += 1

    def publish(self):
        device = self.any_online()
        message = self.new_message(device)
        self.tally["refused publish"] += self.both(f"publishes {message}", device, lambda one: one.publish(message))

    def subscribe(self):
        device = self.any_online()
        chosen = self.random.choice(self.filters_of(self.random.choice([device, self.any_online()])))
        self.both(f"subscribes to {chosen}", device, lambda one: one.subscribe(chosen, device.qos))

    def unsubscribe(self):
        device = self.any_online()
        chosen = self.random.choice(self.filters_of(device))
        self.both(f"unsubscribes from {chosen}", device, lambda one: one.unsubscribe(chosen))

    def leave(self, device=None):
        device, with_will = device or self.any_online(), self.random.random() < .5
        self.log.append(f"{self.number}: {device} leaves, with its will: {with_will}")
        old, new = self.online.pop(device)
        for client in (old, new):
            client.leave(with_will)
        self.same(f"what {device} got last", [], new.got)
        self.await_offline(device.client_id)
        self.tally["will"] += with_will and device in self.wills
        self.wills.discard(device)
        self.compare_deliveries()
