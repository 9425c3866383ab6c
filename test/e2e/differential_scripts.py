"""Makes the random scripts of differential_test.py. A seed decides a script, and no broker is asked.

A script is a list of rounds. In a round some clients each write one burst of packets, all at the same time. The bursts
of a round are chosen so that one correct broker gives the same result in whatever order it reads them.

Topics, filters and client ids lack their first level, which the player adds. That and their second level, here
called the slot, decide the set.
"""
import dataclasses
import random

SLOTS = ("k0", "k1", "k2")
NODES = 3


@dataclasses.dataclass(frozen=True)
class Publish:
    topic: str
    payload: str
    qos: int
    retain: bool = False

    def __str__(self):
        return f"PUBLISH {self.topic} {self.payload!r} q{self.qos}" + " retain" * self.retain


@dataclasses.dataclass(frozen=True)
class Connect:
    node: int
    clean: bool = True
    persistent: bool = False
    will: Publish | None = None

    def __str__(self):
        will = f" will({str(self.will).removeprefix('PUBLISH ')})" if self.will else ""
        return f"CONNECT n{self.node + 1}" + " clean" * self.clean + " persistent" * self.persistent + will


@dataclasses.dataclass(frozen=True)
class Subscribe:
    filter: str
    qos: int
    no_local: bool = False
    as_published: bool = False
    handling: int = 0
    group: str = ""

    def __str__(self):
        return (f"SUBSCRIBE {self.filter} q{self.qos}" + " no-local" * self.no_local +
                " as-published" * self.as_published + f" handling={self.handling}" * bool(self.handling) +
                f" group={self.group}" * bool(self.group))


@dataclasses.dataclass(frozen=True)
class Unsubscribe:
    filter: str
    group: str = ""

    def __str__(self):
        return f"UNSUBSCRIBE {self.filter}" + f" group={self.group}" * bool(self.group)


@dataclasses.dataclass(frozen=True)
class Disconnect:
    with_will: bool = False

    def __str__(self):
        return "DISCONNECT" + " with will" * self.with_will


@dataclasses.dataclass(frozen=True)
class Cut:
    """The connection ends without a DISCONNECT. A Connect without a Cut before it takes the session over."""

    def __str__(self):
        return "cut"


@dataclasses.dataclass(frozen=True)
class Client:
    """The role says how a client is judged, or what it does by itself.

    plain    It must get the same messages on each topic, in the same order.
    racer    It must end with the same payload on each topic.
    worker   All workers together must get the same messages, in the same shares.
    service  It is plain, and answers each message on the topic that is the payload.
    """
    name: str
    slot: str
    version: int
    role: str = "plain"

    def __str__(self):
        return f"{self.slot}/{self.name} ({'5.0' if self.version == 5 else '3.1.1'})"


@dataclasses.dataclass
class Burst:
    client: Client
    steps: list
    delay_ms: float = 0  # It varies a race, and no result depends on it.


def readable(rounds):
    return "\n".join(f"  {number if at == 0 else '':>2}  {burst.client}: " + "; ".join(map(str, burst.steps))
                     for number, bursts in enumerate(rounds) for at, burst in enumerate(bursts))


def overlap(left, right):
    """Whether some topic matches both filters. A topic is a filter, too."""
    left, right = left.split("/"), right.split("/")
    for one, other in zip(left, right):
        if "#" in (one, other):
            return True
        if one != other and "+" not in (one, other):
            return False
    return (left[len(right):] or right[len(left):]) in ([], ["#"])


@dataclasses.dataclass
class Session:
    """What the script has so far made of a client's session."""
    client: Client
    connect: Connect | None = None  # None while the client is away
    subscriptions: dict = dataclasses.field(default_factory=dict)

    def hears(self, topic):
        return any(overlap(one, topic) for one in self.subscriptions)

    def end(self):
        if not self.connect.persistent:
            self.subscriptions = {}
        self.connect = None


class Claims:
    """Keeps the bursts of one round from racing. A topic has one writer, and only that one may begin or cease to hear
    it. Each method makes its claim and returns True, or else claims nothing."""

    def __init__(self):
        self.written, self.changed = [], []

    def write(self, client, topic):
        return self._claim(client, [topic], self.written + self.changed, self.written)

    def change(self, client, filters):
        return self._claim(client, filters, self.written, self.changed)

    @staticmethod
    def _claim(client, filters, rivals, claims):
        if any(owner != client and overlap(one, theirs) for one in filters for owner, theirs in rivals):
            return False
        claims.extend((client, one) for one in filters)
        return True


class Author:
    """Writes the script of one seed into `rounds`."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.serial = 0
        # Half of the scripts do without some QoS, so that a fault of one does not hide those of the others.
        self.qos_choices = (0, 1, 2) if self.chance(0.5) else self.random.choice(((0,), (1,), (2,), (0, 1), (1, 2)))
        self.topics = self.random.sample([f"{slot}/{leaf}" for slot in SLOTS for leaf in "xy"],
                                         self.random.randint(1, 4))
        self.sessions = [Session(self.client(name)) for name in "abc"[:self.random.randint(1, 3)]]
        # The observer hears every publish and will, so the player can tell when they have taken effect.
        self.rounds = [[self.listener(Client("observer", "k3", 5), Subscribe("#", 2, as_published=True))]]
        scenes = [self.bursts] * self.random.randint(1, 7)
        scenes += [scene for scene in (self.race, self.request, self.crew) if self.chance(0.25)]
        self.random.shuffle(scenes)
        for scene in scenes:
            scene()
        self.collect()

    def chance(self, probability):
        return self.random.random() < probability

    def qos(self):
        return self.random.choice(self.qos_choices)

    def slot(self):
        return self.random.choice(SLOTS)

    def node(self):
        return self.random.randrange(NODES)

    def client(self, name, role="plain"):
        return Client(name, self.slot(), self.random.choice((4, 5)), role)

    def payload(self, word):
        self.serial += 1
        return f"{word}-{self.serial}"

    def listener(self, client, subscribe):
        return Burst(client, [Connect(self.node()), subscribe])

    def bursts(self):
        """A round in which the clients a, b and c do anything that is not a race."""
        claims = Claims()
        chosen = self.random.sample(self.sessions, self.random.randint(1, len(self.sessions)))
        bursts = [Burst(session.client, self.steps(session, claims)) for session in chosen]
        if bursts := [burst for burst in bursts if burst.steps]:
            self.rounds.append(bursts)

    def steps(self, session, claims):
        steps, fired = [], None
        returns, leaves = not session.connect or self.chance(0.25), self.chance(0.25)
        if (returns or leaves) and not claims.change(session.client, list(session.subscriptions)):
            return []
        if returns and session.connect and self.may_break(session, claims):
            fired = session.connect.will
            steps += [Cut()] * self.chance(0.5)
            session.end()
        if not session.connect:
            steps.append(self.connect(session))
            # A broker need not send a client that is leaving what has waited for it.
            leaves = leaves and not session.subscriptions
        for _ in range(self.random.randint(0, 6)):
            make = self.random.choices((self.publish, self.subscribe, self.unsubscribe), (6, 3, 1))[0]
            steps += make(session, claims, leaves, fired)
        return steps + [self.leave(session, claims)] if leaves else steps

    def may_break(self, session, claims):
        """A session that hears its own will may or may not be connected again when a will at QoS 0 comes."""
        will = session.connect.will
        return not will or (not (session.connect.persistent and session.hears(will.topic)) and
                            claims.write(session.client, will.topic))

    def connect(self, session):
        persistent = self.chance(0.6)
        clean = persistent == (session.client.version == 5 and self.chance(0.2))
        will = Publish(self.random.choice(self.topics), self.payload("will"), self.qos(), self.chance(0.5))
        session.connect = Connect(self.node(), clean, persistent, will if self.chance(0.6) else None)
        if clean:
            session.subscriptions = {}
        return session.connect

    def leave(self, session, claims):
        step = Disconnect()
        if self.chance(0.6) and self.may_break(session, claims):
            step = Disconnect(with_will=True) if session.client.version == 5 and self.chance(0.3) else Cut()
        session.end()
        return step

    # The next three return one step or none. A burst that `leaves` causes nothing that its own client should get, and
    # no handshake of QoS 2. `fired` is the will of the connection that this burst has replaced.

    def publish(self, session, claims, leaves, fired):
        topic = fired.topic if fired and self.chance(0.6) else self.random.choice(self.topics)
        if (leaves and session.hears(topic)) or not claims.write(session.client, topic):
            return []
        retain = self.chance(0.4)
        payload = "" if retain and self.chance(0.2) else self.payload(session.client.name)
        return [Publish(topic, payload, min(self.qos(), 1 if leaves else 2), retain)]

    def subscribe(self, session, claims, leaves, fired):
        topic = self.random.choice(self.topics)
        slot, leaf = topic.split("/")
        wanted = self.random.choice((topic, topic, topic, f"{topic}/#", f"{slot}/+", f"{slot}/#", f"+/{leaf}", "#"))
        step = Subscribe(wanted, self.qos())
        if session.client.version == 5:
            # mosquitto 2.0.11 keeps these two options when a subscription is replaced, against [MQTT-3.8.4-3].
            options = session.subscriptions.get(wanted) or Subscribe(wanted, 0, self.chance(0.2), self.chance(0.4))
            handling = 2 if leaves else self.random.choice((0, 0, 1, 2))
            step = dataclasses.replace(options, qos=step.qos, handling=handling)
        elif leaves:
            return []
        # Of subscriptions that overlap, mosquitto serves each under 5.0, and the first that it finds under 3.1.1.
        others = [one for one in session.subscriptions.values() if one.filter != wanted and overlap(one.filter, wanted)]
        if any(session.client.version == 5 or one.qos != step.qos for one in others):
            return []
        if (fired and overlap(wanted, fired.topic)) or not claims.change(session.client, [wanted]):
            return []
        session.subscriptions[wanted] = step
        return [step]

    def unsubscribe(self, session, claims, _leaves, _fired):
        unwanted = self.random.choice([*session.subscriptions] * 4 + self.topics[:1])
        if not claims.change(session.client, [unwanted]):
            return []
        session.subscriptions.pop(unwanted, None)
        return [Unsubscribe(unwanted)]

    def race(self):
        """Clients subscribe while a retained value is replaced."""
        topic, writer = f"{self.slot()}/race", self.client("writer")
        racers = [self.client(f"racer{number}", "racer") for number in range(3)]

        def values(least, most):
            return [Publish(topic, self.payload("value"), self.qos(), True)
                    for _ in range(self.random.randint(least, most))]

        def delay_ms():
            return self.random.choice((0, self.random.uniform(0, 10)))
        self.rounds.append([Burst(writer, [Connect(self.node()), *values(0, 1)]),
                            *(Burst(racer, [Connect(self.node())]) for racer in racers)])
        self.rounds.append([*(Burst(racer, [Subscribe(self.random.choice((topic, "+/race")), self.qos())], delay_ms())
                              for racer in racers), Burst(writer, values(1, 3), delay_ms())])

    def request(self):
        """A client subscribes to its reply and asks at once."""
        ask, reply = f"{self.slot()}/ask", f"{self.slot()}/reply"
        self.rounds.append([self.listener(self.client("service", "service"), Subscribe(ask, self.qos()))])
        self.rounds.append([Burst(self.client("asker"), [Connect(self.node()), Subscribe(reply, self.qos()),
                                                         Publish(ask, reply, self.qos())])])

    def crew(self):
        """The members of a shared subscription get jobs, while some of them leave and return."""
        slot, boss = self.slot(), self.client("boss")
        shared = Subscribe(self.random.choice((f"{slot}/job/+", "+/job/+")), self.qos(), group="crew")
        workers = [self.client(f"worker{number}", "worker") for number in range(self.random.randint(2, 4))]

        def connect(worker):  # The will shows when the broker knows that the worker has gone.
            return Connect(self.node(), False, True, Publish(f"{worker.slot}/{worker.name}", self.payload("will"), 1))

        def jobs(members):
            topic = f"{self.slot() if shared.filter[0] == '+' else slot}/job/{len(self.rounds)}"
            kinds = (1, 2) if self.qos() else (0,)  # QoS 0 has a turn of its own.
            self.rounds.append([Burst(boss, [Publish(topic, self.payload("job"), self.random.choice(kinds))
                                             for _ in range(2 * members)])])
        self.rounds.append([Burst(boss, [Connect(self.node())]),
                            *(Burst(worker, [connect(worker), shared]) for worker in workers)])
        if self.chance(0.5):
            jobs(len(workers))
        gone = workers[self.random.randrange(1, len(workers)):]
        away = [worker for worker in gone if self.chance(0.8)]
        self.rounds.append([Burst(worker, [Cut() if worker in away else Unsubscribe(shared.filter, shared.group)])
                            for worker in gone])
        jobs(len(workers) - len(gone))
        if away and self.chance(0.5):
            self.rounds.append([Burst(worker, [connect(worker)]) for worker in away])
            jobs(len(workers) - len(gone) + len(away))

    def collect(self):
        """The last round fetches what has waited in sessions, and all retained messages."""
        self.rounds.append([self.listener(Client("latecomer", self.slot(), 5), Subscribe("#", 2)),
                            *(Burst(session.client, [Connect(self.node(), False, True)])
                              for session in self.sessions if not session.connect and session.subscriptions)])
