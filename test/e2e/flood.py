"""A fleet that publishes as fast as the hub answers, the apps that must get all of it, and their judge.

test/e2e/flood_test.py, the heavy nemesis and `scripts/bench apps` use it. Every PUBLISH has the same size, so devices
fill in prepared batches and apps unpack whole buffers. A payload begins with the numbers of its device and its message.
Each app has a thread, and the devices run on the thread that calls `Flood.publish`.
"""
import contextlib
import itertools
import math
import re
import resource
import selectors
import socket
import struct
import threading
import time
from typing import Callable, Iterator, NamedTuple, Sequence

from fleet import History, Subscriber, set_of
from raw_client import PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, connect_packet, packet, text
from rig.load import Address
from rig.process import require
from rig.report import Json

PAYLOAD_BYTES = 200
BATCH = 20  # A device has so many messages in flight.
SLOTS = 1024
STALL_S = 30
CONNECTS_AT_ONCE = 250
ACCEPTED = b"\x20\x02\0\0"
RELEASES = b"".join(struct.pack(">BBH", PUBREL << 4 | 2, 2, 1 + index) for index in range(BATCH))
PUBLISH_BYTES, PUBREL_BYTES = re.compile(b"[\x30-\x3f]*"), re.compile(b"(?:\x62\x02..)*", re.DOTALL)


def founding_owners(sets: int) -> list[int]:
    """The set of each slot in a hub that has never split."""
    return [1 + slot * sets // SLOTS for slot in range(SLOTS)]


def names_in(pattern: str, homes: Sequence[int], owners: Sequence[int]) -> Iterator[str]:
    """Yields `pattern` with those numbers for its {} that put it into one of these sets."""
    return (name for name in map(pattern.format, itertools.count()) if owners[set_of(name, SLOTS) - 1] in homes)


class Outage(NamedTuple):
    victims: list[int]  # Without the nodes of these numbers, `target` has no majority.
    target: int
    living: list[int]  # These sets keep theirs.


def plan_outage(view: Json) -> Outage | None:
    """Reads GET /v1/cluster, and finds the fewest nodes that stop one set but not all. It spares the control group if
    it can. There is no such outage if all sets are on the same nodes."""
    numbers = {one["id"]: int(one["name"][1:]) for one in view["nodes"]}
    voters = {one["set"]: {numbers[replica["node"]] for replica in one["replicas"]} for one in view["sets"]}
    found = []
    for target in sorted(voters.keys() - {0}):
        for victims in itertools.combinations(sorted(voters[target]), (len(voters[target]) + 1) // 2):
            living = {one for one, nodes in voters.items() if 2 * len(nodes - set(victims)) > len(nodes)}
            if living - {0}:
                found.append((0 not in living, Outage(list(victims), target, sorted(living - {0}))))
    return min(found)[1] if found else None


class Sender:
    """A device of MQTT 3.1.1 that sends a batch whenever its last one is answered. It connects only once."""

    def __init__(self, fleet: "Fleet", number: int, name: str) -> None:
        self.fleet, self.name = fleet, name
        self.sent = self.acknowledged = self.completed = 0
        self.buffer = b""
        head, rest = text(fleet.topic(number)), PAYLOAD_BYTES - 2
        fronts = (packet(PUBLISH << 4 | fleet.qos << 1, head + struct.pack(">HH", 1 + index, number) + bytes(rest))
                  [:-rest] for index in range(BATCH))
        self.batch = b"".join(front.replace(b"%", b"%%") + b"%b" for front in fronts)

    def connect(self, address: Address) -> None:
        self.socket = socket.create_connection(address, STALL_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(connect_packet(self.name, version=4, keep_alive_s=0))

    def is_accepted(self) -> bool:
        with contextlib.suppress(OSError):
            if self.socket.recv(len(ACCEPTED)) == ACCEPTED:
                self.socket.settimeout(None)  # A timeout costs a poll for each call, and one batch never blocks.
                return True
        self.socket.close()
        return False

    def send(self) -> None:
        self.sent += BATCH
        self.socket.sendall(self.batch % self.fleet.tails[self.sent - BATCH:self.sent])

    def read(self) -> bool:
        """Returns whether the device has more to do. The hub refuses a publish of 3.1.1 by closing."""
        if not (received := self.socket.recv(8 * BATCH)):
            raise OSError("closed")
        received = self.buffer + received
        whole = len(received) // 4 * 4
        kinds, self.buffer = received[:whole:4], received[whole:]
        if taken := kinds.count(PUBREC << 4):
            first = self.acknowledged % BATCH
            self.acknowledged += taken
            self.socket.sendall(RELEASES[4 * first:4 * (first + taken)])
        self.completed += len(kinds) - taken
        self.acknowledged = max(self.acknowledged, self.completed)
        if self.completed == self.sent < self.fleet.each:
            self.send()
        return self.completed < self.fleet.each


class Fleet:
    """Devices whose topics share their first two levels, and so one set. `messages` is rounded up to whole batches."""

    def __init__(self, prefix: str, names: Sequence[str], messages: int, qos: int) -> None:
        self.prefix, self.qos = prefix, qos
        self.each = -(-messages // (len(names) * BATCH)) * BATCH
        self.tails = tuple(struct.pack(">I", number).ljust(PAYLOAD_BYTES - 2, b".") for number in range(self.each))
        self.senders = [Sender(self, number, name) for number, name in enumerate(names)]

    def topic(self, number: int) -> str:
        return f"{self.prefix}/{number:05}/up"

    def acknowledged(self) -> int:
        return sum(one.acknowledged for one in self.senders)


class Ledger:
    """What one app, or all members of a shared group together, got of a fleet."""

    def __init__(self, name: str, fleet: Fleet, ordered: bool) -> None:
        self.name, self.fleet, self.ordered = name, fleet, ordered
        self.seen = [bytearray(fleet.each) for _ in fleet.senders]
        self.newest = [-1] * len(fleet.senders)
        self.count = self.repeated = self.overtaken = 0
        self.last_at = 0.0
        self.lock = threading.Lock()

    def note(self, rows: Sequence[tuple[bytes, int, int]]) -> None:
        """Each row has a packet id, the number of a device, and that of its message."""
        with self.lock:
            seen, newest, repeated = self.seen, self.newest, 0
            for _, device, number in rows:
                if number > newest[device]:
                    newest[device] = number
                elif seen[device][number]:
                    repeated += 1
                else:
                    self.overtaken += 1
                seen[device][number] = 1
            self.repeated += repeated
            self.last_at = time.monotonic()
            self.count += len(rows) - repeated

    def missing(self) -> int:
        return sum(seen.count(0, 0, one.acknowledged) for seen, one in zip(self.seen, self.fleet.senders))

    def is_complete(self) -> bool:
        return self.count >= self.fleet.acknowledged() and not self.missing()

    def breaches(self) -> list[str]:
        counts = {"are missing": self.missing(), "came behind a later one": self.overtaken if self.ordered else 0,
                  "came twice at QoS 2": self.repeated if self.fleet.qos == 2 else 0}
        return [f"{self.name}: {count} of {self.fleet.acknowledged()} acknowledged messages {what}"
                for what, count in counts.items() if count]


class App(Subscriber):
    """A subscriber of MQTT 5.0 that answers all it has read with one write, and notes it in a ledger."""

    def __init__(self, name: str, addresses: Sequence[Address], topic_filter: str, ledger: Ledger) -> None:
        super().__init__(name, addresses, History(), topic_filter, ledger.fleet.qos, silence_s=STALL_S)
        self.ledger = ledger
        self.layout = struct.Struct(f">{5 + len(ledger.fleet.topic(0))}x2sxHI{PAYLOAD_BYTES - 6}x")
        self.length = packet(0, bytes(self.layout.size - 3))[1:2]

    def _read(self, wait: float) -> bool:
        received = bool(self._receive(wait))
        answers: list[bytes] = []
        while self._take_publishes(answers) or self._take_releases(answers) or self._take_other():
            pass
        if answers and self.socket:
            self.socket.settimeout(STALL_S)
            self.socket.sendall(b"".join(answers))
        return received

    def _take_publishes(self, answers: list[bytes]) -> bool:
        size = self.layout.size
        count = matched(PUBLISH_BYTES, self.buffer[:len(self.buffer) // size * size:size])
        if not count:
            return False
        whole, self.buffer = self.buffer[:count * size], self.buffer[count * size:]
        require(whole[1::size] == self.length * count, "a PUBLISH has another size than those of the fleet")
        rows = list(self.layout.iter_unpack(whole))
        packet_ids = [row[0] for row in rows]
        if self.qos == 2:
            rows = [row for row in rows if row[0] not in self.open]
            self.open.update(packet_ids)
        self.ledger.note(rows)
        answers.append(answers_to(packet_ids, PUBREC if self.qos == 2 else PUBACK))
        return True

    def _take_releases(self, answers: list[bytes]) -> bool:
        if size := matched(PUBREL_BYTES, self.buffer):
            packet_ids = [self.buffer[at:at + 2] for at in range(2, size, 4)]
            self.buffer = self.buffer[size:]
            self.open.difference_update(packet_ids)
            answers.append(answers_to(packet_ids, PUBCOMP))
        return bool(size)

    def _take_other(self) -> bool:
        if got := self._packet():
            require(got[0] != PUBLISH, "a PUBLISH is shorter than those of the fleet")
            if got[0] == PUBREL:
                self.open.discard(got[1][:2])
            self.take(*got)
        return bool(got)


def matched(pattern: re.Pattern[bytes], buffer: bytes) -> int:
    match = pattern.match(buffer)
    return match.end() if match else 0


def answers_to(packet_ids: list[bytes], kind: int) -> bytes:
    return bytes([kind << 4, 2]).join([b"", *packet_ids])


class Flood:
    """In a `with` block, call `add_fleet` and `add_app`, and then `connect`, `publish` and `collect` in this order.

    Each raises Failed at a stall or a breach. While they wait, they call `watch` once a second, which may raise too.
    `name` sets the topics and client ids apart from those of other floods, and `owners` has the set of each slot.
    """

    def __init__(self, name: str, addresses: Sequence[Address], owners: Sequence[int],
                 watch: Callable[[], object] = lambda: None) -> None:
        self.name, self.addresses, self.owners, self.watch = name, list(addresses), owners, watch
        self.stall_s: float = STALL_S
        self.may_close_devices = self.may_close_apps = False
        self.closed_devices = 0
        self.fleets: list[Fleet] = []
        self.ledgers: list[Ledger] = []
        self.apps: list[App] = []
        self._away: list[App] = []
        self._selector = selectors.DefaultSelector()
        self._sockets = contextlib.ExitStack()
        self._watched_at = 0.0

    def __enter__(self) -> "Flood":
        files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
        return self

    def __exit__(self, *_: object) -> None:
        for app in self.apps:
            app.running = False
        self._selector.close()
        self._sockets.close()

    def add_fleet(self, source: int, devices: int, messages: int, qos: int, homes: Sequence[int] = ()) -> Fleet:
        """Its topics are in the set `source`. Its client ids are spread over `homes`, or else over all sets."""
        stem = f"{self.name}-{len(self.fleets)}"
        names = names_in(f"meter-{stem}-{{}}", homes or sorted(set(self.owners)), self.owners)
        prefix = next(names_in(f"{stem}/{{}}", [source], self.owners))
        self.fleets.append(Fleet(prefix, list(itertools.islice(names, devices)), messages, qos))
        return self.fleets[-1]

    def add_app(self, fleet: Fleet, kind: str, *homes: int) -> Ledger:
        """`kind` is connected, clean, away or shared. A shared group has a member for each of `homes`."""
        ledger = Ledger(f"the {kind} app of {fleet.prefix}", fleet, ordered=kind != "shared")
        self.ledgers.append(ledger)
        topic_filter = {"connected": "{}/+/up", "clean": "{}/#", "away": "{}/#", "shared": "$share/apps/{}/#"}[kind]
        for home in homes:
            name = next(names_in(f"{kind}-{self.name}-{len(self.apps)}-{{}}", [home], self.owners))
            first = len(self.apps) % len(self.addresses)
            app = App(name, self.addresses[first:] + self.addresses[:first], topic_filter.format(fleet.prefix), ledger)
            app.persistent = kind != "clean"
            self.apps.append(app)
            if kind == "away":
                self._away.append(app)
        return ledger

    def acknowledged(self) -> int:
        return sum(fleet.acknowledged() for fleet in self.fleets)

    def messages(self) -> int:
        return sum(fleet.each * len(fleet.senders) for fleet in self.fleets)

    def _senders(self) -> list[Sender]:
        return [one for fleet in self.fleets for one in fleet.senders]

    def connect(self) -> None:
        """The apps subscribe, those that are to be away leave, and the devices connect."""
        for app in self.apps:
            app.start()
        require(self._until(lambda: all(app.subscribed for app in self.apps), lambda: 0),
                f"no SUBACK came for {[(app.name, app.endings[-1:]) for app in self.apps if not app.subscribed]}")
        for app in self._away:
            app.finish()
        waiting, addresses = self._senders(), itertools.cycle(self.addresses)

        def connect_some(_: float) -> None:
            some = waiting[:CONNECTS_AT_ONCE]
            for one in some:
                one.connect(next(addresses))
                self._sockets.enter_context(one.socket)
            waiting[:len(some)] = [one for one in some if not one.is_accepted()]
        require(self._until(lambda: not waiting, lambda: len(waiting), connect_some),
                f"{len(waiting)} devices were not let in within {self.stall_s} s")

    def publish(self, up_to: float = math.inf) -> None:
        """Returns when each device is done or closed, or at `up_to` acknowledged messages. A later call goes on."""
        for one in self._senders():
            if not one.sent:
                self._selector.register(one.socket, selectors.EVENT_READ, one)
                with contextlib.suppress(OSError):  # The first read tells of it.
                    one.send()
        busy = self._selector.get_map()
        require(self._until(lambda: not busy or self.acknowledged() >= up_to, self.acknowledged, self._serve_devices),
                f"{len(busy)} devices have had no answer for {self.stall_s} s, after {self.acknowledged()} messages")

    def _serve_devices(self, seconds: float) -> None:
        until = time.monotonic() + seconds
        while time.monotonic() < until:
            for key, _ in self._selector.select(seconds):
                try:
                    if key.data.read():
                        continue
                except OSError as ending:
                    self.closed_devices += 1
                    require(self.may_close_devices, f"the device {key.data.name} was refused or lost its connection "
                            f"({ending}) after {self.acknowledged()} messages of all")
                self._selector.unregister(key.fileobj)

    def pause(self, seconds: float) -> None:
        until = time.monotonic() + seconds
        self._until(lambda: time.monotonic() >= until, time.monotonic)

    def collect(self) -> None:
        """The apps that were away return, and every app must get all that was acknowledged."""
        for gone in self._away:
            app = App(gone.name, gone.addresses, gone.filter, gone.ledger)
            app.began = app.subscribed = True
            self.apps.append(app.start())
        complete = self._until(lambda: all(one.is_complete() for one in self.ledgers),
                               lambda: sum(one.count for one in self.ledgers))
        breaches = [breach for one in self.ledgers for breach in one.breaches()]
        require(complete, f"no app has got anything for {self.stall_s} s: {'; '.join(breaches)}")
        require(not breaches, "; ".join(breaches))
        self._check()

    def _check(self) -> None:
        self.watch()
        for app in self.apps:
            # A CONNECT may be tried again, so only an ending behind the first CONNACK counts.
            endings = [why for at, _, why in app.endings if app.begins and at >= app.begins[0][0]]
            require(self.may_close_apps or not endings, f"the app {app.name} lost its connection: {endings[:3]}")
            require(not app.problem, f"the app {app.name}: {app.problem}")
        self._watched_at = time.monotonic()

    def _until(self, done: Callable[[], object], progress: Callable[[], float],
               work: Callable[[float], None] = time.sleep) -> bool:
        """Returns False if `progress` stands still for `stall_s` first."""
        reached, moved_at = progress(), time.monotonic()
        while not done():
            if time.monotonic() > self._watched_at + 1:
                self._check()
            work(0.05)
            if (now := progress()) != reached:
                reached, moved_at = now, time.monotonic()
            elif time.monotonic() > moved_at + self.stall_s:
                return False
        return True
