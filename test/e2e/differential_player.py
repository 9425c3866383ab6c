"""Plays a script of differential_scripts.py against one broker, and keeps what its clients get.

No round ends by the clock. mosquitto has one thread, so its round is over when a PINGREQ of each client brings nothing
else. Another broker's round is over when as much has come as from mosquitto, and markers have then gone from each set
to each other.
"""
import asyncio
import collections
import dataclasses
import itertools
import struct
import typing

from differential_scripts import Burst, Client, Connect, Cut, Disconnect, Publish, Subscribe, Unsubscribe
from raw_client import (CONNACK, DISCONNECT, PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBACK, SUBSCRIBE, Will,
                        connect_packet, cut_packet, packet, span, text)

UNSUBSCRIBE, UNSUBACK, PINGREQ, PINGRESP = 10, 11, 12, 13
ANSWERS, SHARES = "(answers)", " (shares)"  # These stand where topics do in what a client has.


@dataclasses.dataclass
class Broker:
    name: str
    addresses: list
    is_mosquitto: bool = False
    set_count: int = 1
    home_of: typing.Callable = lambda client_id: 0  # It is asked only about a connected client.


class Message(typing.NamedTuple):
    payload: str
    qos: int
    retain: bool

    def __repr__(self):
        return f"{self.payload!r} q{self.qos}" + " retain" * self.retain


class Stuck(Exception):
    """What was waited for did not come."""


def with_id(kind, packet_id, rest=b""):
    return packet(kind << 4 | (2 if kind in (PUBREL, SUBSCRIBE, UNSUBSCRIBE) else 0),
                  struct.pack(">H", packet_id) + rest)


class Connection(asyncio.Protocol):
    """One connection of a client. It writes steps, and answers what it gets at once."""

    def __init__(self, play, client):
        self.play, self.client = play, client
        self.no_properties = b"\0" if client.version == 5 else b""
        self.buffer = b""
        self.due = set()  # the (kind, packet id) of each answer that has not come
        self.has_will = self.closed = False
        self.leaving = False  # It then writes no more, and a broker need not answer it.

    def connection_made(self, transport):
        self.transport = transport

    def connection_lost(self, _):
        self.closed = True
        self.note("the broker closed the connection")
        self.play.changed.set()

    def settled(self):
        return self.closed or not (self.due or self.leaving)

    def note(self, answer):
        if not self.leaving:
            self.play.got[self.client, ANSWERS].append(answer)

    def write(self, steps):
        self.transport.write(b"".join(map(self.encode, steps)))

    def ping(self):
        self.due.add((PINGRESP, 0))
        self.transport.write(packet(PINGREQ << 4, b""))

    def cut(self):
        """Ends only its own direction, because a reset could discard what the broker has not read yet."""
        self.leaving = True
        if not self.closed:
            self.transport.write_eof()

    def expect(self, kind):
        packet_id = self.play.packet_ids[self.client] = self.play.packet_ids[self.client] % 65535 + 1
        self.due.add((kind, packet_id))
        return packet_id

    def encode(self, step):
        match step:
            case Connect():
                return self.encode_connect(step)
            case Publish():
                return self.encode_publish(step)
            case Disconnect():
                return packet(DISCONNECT << 4, b"\4" * step.with_will)
        name = text(f"$share/{step.group}/" * bool(step.group) + self.play.prefix + step.filter)
        if isinstance(step, Unsubscribe):
            return with_id(UNSUBSCRIBE, self.expect(UNSUBACK), self.no_properties + name)
        options = step.qos | step.no_local << 2 | step.as_published << 3 | step.handling << 4
        return with_id(SUBSCRIBE, self.expect(SUBACK), self.no_properties + name + bytes([options]))

    def encode_connect(self, step):
        self.due.add((CONNACK, 0))
        will = step.will and Will(self.play.prefix + step.will.topic, step.will.payload, step.will.qos,
                                  step.will.retain)
        self.has_will |= bool(will)
        return connect_packet(self.play.client_id(self.client), version=self.client.version, clean=step.clean,
                              keep_alive_s=0, expiry_s=3600 if step.persistent else None, will=will)

    def encode_publish(self, step):
        packet_id = self.expect(PUBACK if step.qos == 1 else PUBCOMP) if step.qos else 0
        data = packet(PUBLISH << 4 | step.qos << 1 | step.retain,
                      text(self.play.prefix + step.topic) + struct.pack(">H", packet_id) * bool(step.qos) +
                      self.no_properties + step.payload.encode())
        # mosquitto passes QoS 2 on at the PUBREL. With that right behind it, the message keeps its place in the burst.
        return data + with_id(PUBREL, packet_id) if step.qos == 2 and self.play.broker.is_mosquitto else data

    def data_received(self, data):
        self.buffer += data
        replies = b""
        while cut := cut_packet(self.buffer):
            first, body, self.buffer = cut
            self.play.packet_count += first >> 4 != PINGRESP
            replies += self.take_publish(first, body) if first >> 4 == PUBLISH else self.take_answer(first >> 4, body)
        if replies and not self.leaving:
            self.transport.write(replies)
        self.play.changed.set()

    def take_answer(self, kind, body):
        packet_id = 0 if kind in (CONNACK, PINGRESP) else int.from_bytes(body[:2])
        self.due.discard((kind, packet_id))
        if kind == DISCONNECT or (kind in (PUBACK, PUBREC, PUBCOMP) and body[2:3] >= b"\x80"):
            self.note(f"a packet of type {kind} with {body[:3].hex()}")
        elif kind == CONNACK and self.client.role != "worker":
            self.note(f"CONNACK {body[1]}" + " session present" * body[0])
        elif kind in (SUBACK, UNSUBACK) and self.client.role != "worker":
            self.note(f"{'SUBACK' if kind == SUBACK else 'UNSUBACK'} #{packet_id} {body[2:][-1:].hex()}")
        if kind == PUBREC and not self.play.broker.is_mosquitto:
            return with_id(PUBREL, packet_id)
        return with_id(PUBCOMP, packet_id) if kind == PUBREL else b""

    def take_publish(self, first, body):
        qos, at = first >> 1 & 3, 2 + int.from_bytes(body[:2])
        topic = body[2:at].decode().removeprefix(self.play.prefix)
        packet_id = int.from_bytes(body[at:at + 2]) if qos else 0
        at += 2 * bool(qos)
        message = Message(body[span(body, at)[1] if self.no_properties else at:].decode(), qos, bool(first & 1))
        # The last PUBACKs of a connection that is taken over may come too late. QoS 1 then allows a repeat with DUP.
        delivery = (self.client, packet_id, topic, message)
        repeated = qos == 1 and first & 8 and delivery in self.play.deliveries
        self.play.deliveries.add(delivery)
        if not repeated:
            self.play.got[self.client, topic].append(message)
        if qos == 2:
            self.due.add((PUBREL, packet_id))
        reply = with_id(PUBACK if qos == 1 else PUBREC, packet_id) if qos else b""
        if self.client.role == "service":
            reply += self.encode(Publish(message.payload, "reply", qos))
        return reply


class Play:
    """One script on one broker, below a prefix that nothing else uses there. Use it in a `with`."""

    def __init__(self, broker, prefix, patience_s):
        self.broker, self.prefix, self.patience_s = broker, prefix, patience_s
        self.connections, self.all_connections = {}, []
        self.got = collections.defaultdict(list)  # by (client, topic)
        self.packet_ids = collections.Counter()
        self.deliveries, self.shared = set(), {}
        self.packet_count = 0
        self.changed = asyncio.Event()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for connection in self.all_connections:
            if not (connection.closed or connection.leaving):
                connection.write([Disconnect()])
            connection.leaving = True
            connection.transport.close()

    def client_id(self, client):
        return f"{self.prefix}{client.slot}/{client.name}"

    async def record(self, bursts):
        """Plays a round on mosquitto, and returns what the clients have after it."""
        await asyncio.gather(*map(self.perform, bursts))
        await self.settle()
        passes, count = 0, None
        while passes < 2 or count != self.packet_count:  # The first pass only shows that all bursts were read.
            passes, count = passes + 1, self.packet_count
            for connection in self.connections.values():
                if not connection.closed:
                    connection.ping()
            await self.settle()
        return self.outcome()

    async def follow(self, bursts, expected, markers):
        """Plays a round for which record() gave `expected`. Raises Stuck if less comes."""
        await asyncio.gather(*map(self.perform, bursts))
        await self.settle()
        for (name, topic), wanted in expected.items():
            if topic != ANSWERS and not topic.endswith(SHARES):
                await self.until(f"messages for {name} on {topic}", lambda: self.has(name, topic, wanted))
        await markers.flush()
        await self.settle()

    def has(self, name, topic, wanted):
        if name == "crew":
            return sum(len(got) for (client, at), got in self.got.items()
                       if client.role == "worker" and at == topic) >= len(wanted)
        got = self.got.get((name, topic), [])
        return [one.payload for one in got[-1:]] == wanted if name.role == "racer" else len(got) >= len(wanted)

    def outcome(self):
        """What is compared, by (client or "crew", topic)."""
        outcome = collections.defaultdict(list)
        for (client, topic), got in self.got.items():
            if topic == ANSWERS:
                outcome[client, topic] = sorted(got)
            elif client.role == "worker":
                outcome["crew", topic] = sorted(outcome["crew", topic] + got)
                outcome["crew", topic + SHARES] = sorted(outcome["crew", topic + SHARES] + [len(got)])
            else:
                outcome[client, topic] = [got[-1].payload] if client.role == "racer" else list(got)
        return dict(outcome)

    async def until(self, what, condition):
        if condition():
            return
        try:
            async with asyncio.timeout(self.patience_s):
                while not condition():
                    self.changed.clear()
                    await self.changed.wait()
        except TimeoutError:
            raise Stuck(what) from None

    async def settle(self):
        await self.until("answers, or the end of a connection",
                         lambda: all(connection.settled() for connection in self.connections.values()))

    async def perform(self, burst):
        await asyncio.sleep(burst.delay_ms / 1000)
        client, steps = burst.client, list(burst.steps)
        if client.role == "worker" and self.broker.is_mosquitto:
            steps = self.without_session(client, steps)
        if any(isinstance(step, Connect) for step in steps):
            was_cut = isinstance(steps[0], Cut)
            await self.open(client, steps[was_cut].node, was_cut)
        connection = self.connections[client]
        connection.write(step for step in steps if not isinstance(step, Cut))
        connection.leaving = isinstance(steps[-1], (Cut, Disconnect))
        if isinstance(steps[-1], Cut):
            # A broker may withdraw the CONNECT of a client that has gone before its CONNACK.
            await self.until("CONNACK", lambda: connection.closed or (CONNACK, 0) not in connection.due)
            connection.cut()

    def without_session(self, worker, steps):
        """mosquitto feeds members that are away. There a worker therefore leaves its group with its connection."""
        if not isinstance(steps[0], Connect):
            return steps
        return [dataclasses.replace(steps[0], clean=True, persistent=False),
                *self.shared.setdefault(worker, steps[1:])]

    async def open(self, client, node, was_cut):
        old = self.connections.get(client)
        if old and not old.closed:
            old.leaving = True
            # mosquitto 2.0.11 drops the will of a persistent session that is taken over, so there the cut comes first.
            cut_first = self.broker.is_mosquitto and old.has_will
            if was_cut or cut_first:
                old.cut()
            if cut_first:
                await self.until("the end of a connection", old.settled)
        address = self.broker.addresses[node % len(self.broker.addresses)]
        _, new = await asyncio.get_running_loop().create_connection(lambda: Connection(self, client), *address)
        self.connections[client] = new
        self.all_connections.append(new)


class Markers(Play):
    """Flushes what is under way between the sets of a broker, for all scripts that run on it.

    Each set is the home of one witness. That publishes on a topic of the same set, and hears all witnesses.
    """

    def __init__(self, broker, patience_s):
        super().__init__(broker, "witnesses/", patience_s)
        self.witnesses = {}  # by set
        self.begun = self.done = 0
        self.lock = asyncio.Lock()

    async def connect(self):
        for number in itertools.count():
            witness = Client("witness", f"w{number}", 4)
            await self.perform(Burst(witness, [Connect(number)]))
            await self.settle()
            self.witnesses.setdefault(self.broker.home_of(self.client_id(witness)), witness)
            if len(self.witnesses) == self.broker.set_count:
                break
        for witness in self.witnesses.values():
            self.connections[witness].write([Subscribe("+/marker", 1)])
        await self.settle()

    async def flush(self):
        """Returns when markers that were sent after this call have arrived. Callers that wait together share them."""
        needed = self.begun + 1
        async with self.lock:
            if self.done >= needed:
                return
            self.begun += 1
            self.got.clear()
            self.deliveries.clear()
            markers = {witness: Publish(f"{witness.slot}/marker", str(self.begun), 1)
                       for witness in self.witnesses.values()}
            for witness, marker in markers.items():
                self.connections[witness].write([marker])
            await self.until("markers", lambda: all(Message(marker.payload, 1, False) in self.got[witness, marker.topic]
                                                    for witness in markers for marker in markers.values()))
            self.done = self.begun
