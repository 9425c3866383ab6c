"""Has a program log a random workload, and records that log with digests of the state that the program made of it.

replay_test.cc in test/released reads the file. For each set it has a u32 count of entries, each as a u32 size and its
bytes, and a u32 count of tables, each as its byte and the u64 digest of its rows. Integers are little-endian.
"""
import contextlib
import json
import random
import socket
import struct
import time
from pathlib import Path

from raw_client import DISCONNECT, PUBLISH, Will, packet, text
from released import rule_state, rules
from released.data_files import Rows, entries_in, hash64, segments_of, tables_of
from released.deployment import Deployment, deployment
from released.mqtt import EXPIRY, WILL_DELAY, Connection, seconds
from released.report import Json

FILE = "random-log.bin"
ROUNDS, STEPS_PER_ROUND = 3, 600
CLIENTS = [f"client{number}" for number in range(12)]
TOPICS = [f"{stem}/{number}/{leaf}" for stem in ("plant", "enqueue", "echo") for number in range(3) for leaf in "ab"]
FILTERS = [*TOPICS[:6], "plant/#", "plant/+/a", "plant/1/#", "+/2/b", "echoed/#", "$share/pool/plant/0/#",
           "$share/pool/+/1/a"]
QUEUES = ["waiting", "failing", "dead"]
BATCHES = b"K"  # The store keeps the values of this table in other files.


class Workload:
    """Clients and apps that act at random. The hub's limits are low, so it refuses and drops some of their work."""

    def __init__(self, hub: Deployment) -> None:
        self.hub, self.chance = hub, random.Random(1)
        self.clients: dict[str, Connection] = {}
        known = rules.RULES + (rule_state.RULES if hub.level >= 5 else [])
        hub.ask("PUT", "rules?confirm=true",
                {"files": [{"name": "all.json", "text": json.dumps(rules.QUEUES + known)}]})
        hub.ask("PUT", "products/meter", {"auth": ["hmac"], **({"shadows": True} if hub.level >= 12 else {})})
        if hub.level >= 12:
            hub.ask("PUT", "streams/plant", {"partitions": 2, "captures": ["plant/2/#"]})

    def step(self) -> None:
        name = self.chance.choice(CLIENTS)
        if name not in self.clients:
            self._connect(name)
            return
        action, = self.chance.choices([self._publish, self._subscribe, self._leave, self._call_api], [12, 3, 1, 4])
        try:
            action(self.clients[name].poll())
        except (AssertionError, OSError):  # The hub has refused it, or the connection has ended.
            self.clients.pop(name).socket.close()

    def _connect(self, name: str) -> None:
        chance = self.chance
        delay = seconds(WILL_DELAY, chance.choice((0, 1, 3600)))
        will = Will(chance.choice(TOPICS), "gone", chance.randrange(3), chance.random() < 0.3, delay)
        self.clients[name] = self.hub.connect(
            name if chance.random() < 0.9 else "", chance.choice((4, 5, 5)), chance.choice((will, None)),
            properties=struct.pack(">BH", 0x21, chance.choice((2, 100))))
        self.clients[name].acknowledges = chance.random() < 0.7

    def _publish(self, client: Connection) -> None:
        chance = self.chance
        topic = chance.choice(TOPICS + rule_state.TOPICS)
        reading = {"t": chance.randrange(100), "on": chance.random() < 0.5, "ms": self.hub.now_s() * 1000}
        payload = b"" if chance.random() < 0.05 else json.dumps(reading, separators=(",", ":")).encode()
        qos, retain = chance.randrange(3), chance.random() < 0.2
        if qos == 0:
            client.send(packet(PUBLISH << 4 | retain, text(topic) + b"\0" * (client.version == 5) + payload))
        elif qos == 2 and chance.random() < 0.1:
            client.offer(topic, payload, 4, chance.randrange(2, 6))
        else:
            client.publish(topic, payload, qos, chance.choice((b"", b"", seconds(EXPIRY, 1))), retain)

    def _subscribe(self, client: Connection) -> None:
        topic_filter = self.chance.choice(FILTERS)
        if self.chance.random() < 0.3:
            client.send(packet(0xA2, b"\0\2" + b"\0" * (client.version == 5) + text(topic_filter)))  # UNSUBSCRIBE
        else:
            client.subscribe(topic_filter, self.chance.randrange(3))

    def _leave(self, client: Connection) -> None:
        if self.chance.random() < 0.5:
            client.send(packet(DISCONNECT << 4, b""))
        client.socket.shutdown(socket.SHUT_RDWR)

    def _call_api(self, _: Connection) -> None:
        chance, node = self.chance, self.hub.next_node()
        queue, device = f"/v1/queues/{chance.choice(QUEUES)}", f"/v1/devices/meter/m{chance.randrange(8)}"
        receive: Json = {"max": 4, "visibility_timeout_s": 1}
        method, path, body = chance.choice([
            ("POST", f"{queue}/messages", {"payload": "job", "delay_s": chance.choice((0, 0, 1))}),
            ("POST", f"{queue}/receive", receive), ("POST", f"{queue}/receive", receive),
            (chance.choice(("PUT", "PUT", "DELETE")), device, {}),
            ("PATCH", f"{device}/shadow", {"state": {"desired": {"t": chance.randrange(9)}}})])
        answer = node.send(method, path, body)[1]
        for message in answer.get("messages", []) if body is receive else []:
            if chance.random() < 0.6:
                node.post(f"{queue}/ack", {"receipts": [message["receipt"]]})

    def close(self) -> None:
        while self.clients:
            self.clients.popitem()[1].socket.close()


def digests_of(rows: Rows) -> dict[int, int]:
    digests: dict[int, int] = {}
    for key, value in sorted(rows.items()):
        before = hash64(key, digests.get(key[0], 0))
        digests[key[0]] = hash64(b"" if key.startswith(BATCHES) else value, before)
    return digests


def _encode(data: Path) -> bytes:
    entries = {(entry.group, entry.number): entry.payload if entry.has_commands else b""
               for segment in segments_of(data) for entry in entries_in(segment.read_bytes())}
    out = bytearray()
    for group, (applied, rows) in sorted(tables_of(data).items()):
        out += struct.pack("<I", applied)
        for number in range(1, applied + 1):
            out += struct.pack("<I", len(entries[group, number])) + entries[group, number]
        digests = digests_of(rows)
        out += struct.pack("<I", len(digests)) + b"".join(struct.pack("<BQ", *one) for one in digests.items())
        print(f"set {group}: {applied} entries, {len(rows)} rows in the tables {bytes(digests).decode()}")
    return bytes(out)


def record(program: str, file: Path) -> None:
    """The nodes are killed after each round, so the program makes the last state by replaying its whole log."""
    if file.exists():
        raise FileExistsError(f"{file} exists, and released data is never replaced")
    with deployment(program, 3) as hub:
        hub.configure()
        for node in hub.nodes:
            node.config["cluster"]["sets"] = 2
            node.config["limits"]["inbox_messages_max"] = 20
        hub.start()
        with contextlib.closing(Workload(hub)) as workload:
            for _ in range(ROUNDS):
                for _ in range(STEPS_PER_ROUND):
                    workload.step()
                    time.sleep(0.002)  # Leases, delays and messages must have time to end.
                hub.kill()
                workload.close()
                hub.start()
        hub.stop()
        file.write_bytes(_encode(hub.nodes[0].data))
