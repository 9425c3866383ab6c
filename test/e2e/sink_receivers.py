"""The other side of each kind of sink, with the same few handles: sink_contract_test.py.

A receiver is reached through its `line`. After `renew()` it has a new, empty place for the next case. A message is
{"n": number, "v": value, "to": name, "pad": text}, and `bad()` gives the members that make the receiver refuse it.
"""
import contextlib
import gzip
import http.client
import json
import pathlib
import signal
import subprocess
import tempfile
import time
import threading

from client import Client
from hub import wait_until
from kafka_wire import Wire
from ports import reserved_port
from quota_broker import QuotaBroker
from rig import kafka
from rig.mariadb import Mariadb
from rig.mosquitto import Mosquitto
from rig.mysql import Mysql
from rig.postgres import Postgres
from rig.process import output_of
from rig.stores import InfluxDb, Minio
from sink_rig import Front
from slow_line import SlowLine

FAST = 1e12
SQL = "SELECT payload.n AS n, payload.v AS v, payload.pad AS pad FROM 'plant/+/up'"


class Receiver(contextlib.ExitStack):
    once = False  # a message arrives exactly once
    environment = {}
    backlog_queue = None  # holds what is owed, if no outbox does
    limit_of_backlog = "outbox_messages_max"

    def __init__(self):
        super().__init__()
        self.place, self.cases = "", 0

    def reach(self, port):
        self.line = self.enter_context(SlowLine(port, FAST))

    def renew(self):
        self.cases += 1
        self.place = f"case{self.cases}"
        self.prepare()

    def set_up(self, hub):
        """For what no rule file can say."""

    def good(self):
        return {"v": 1, "to": self.place}

    def bad(self):
        return {"v": "broken", "to": self.place}


class Http(Receiver):
    def open(self):
        self.front = Front(self.serve)
        self.reach(self.front.server_port)
        self.url = f"http://127.0.0.1:{self.line.port}"

    def prepare(self):
        self.taken, self.refuses = [], False

    def serve(self, _request, body):
        row = json.loads(body)
        status = 404 if self.refuses else 400 if row["v"] == "broken" else 200
        self.taken += [row["n"]] * (status == 200)
        return status, {}, b""

    def rules(self):
        return [{"sink": "s", "url": self.url}, {"id": "r", "sql": SQL, "actions": [{"http": {"sink": "s"}}]}]

    def refuse_all(self):
        self.refuses = True

    def mend(self):
        self.refuses = False

    @contextlib.contextmanager
    def quota(self):
        self.front.limited, self.front.turned_away = True, 0
        yield
        self.front.limited = False
        assert self.front.turned_away

    def arrived(self):
        return list(self.taken)


class Push(Http):
    """The endpoint of a fan-out topic. Its queue keeps what is refused, and tries it again."""
    backlog_queue = "push.t.s"
    limit_of_backlog = "queue_messages_max"

    def rules(self):
        return [{"id": "r", "sql": SQL, "actions": [{"queue": {"name": self.backlog_queue}}]}]

    def set_up(self, hub):
        assert hub.send("PUT", "/v1/topics/t", {})[0] in (200, 201)
        assert hub.send("PUT", "/v1/topics/t/subscriptions/s", {"url": self.url, "format": "raw"})[0] in (200, 201)


class Store(Http):
    def open(self):
        self.server = self.enter_context(self.kind(self.enter_context(tempfile.TemporaryDirectory()), reserved_port))
        super().open()

    def serve(self, request, body):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.server.ports[0], timeout=120)) as far:
            far.request(request.command, request.path, body, dict(request.headers))
            answer = far.getresponse()
            kept = {name: value for name, value in answer.getheaders() if name.lower().startswith(("x-", "etag"))}
            return answer.status, kept, answer.read()


class Influx(Store):
    kind = InfluxDb

    def prepare(self):
        self.environment = {"CAUSEWAY_SINK_PW": self.server.secret}
        self.server.read("/write?db=plant", f"{self.place} v=1".encode())

    def rules(self):
        return [{"sink": "s", "type": "influxdb", "url": self.url, "database": "plant", "user": "causeway",
                 "password": {"env": "CAUSEWAY_SINK_PW"}},
                {"id": "r", "sql": SQL, "actions": [{"influxdb": {"sink": "s", "measurement": self.place}}]}]

    def refuse_all(self):
        # A field's type is fixed in each shard, and some tests begin a month ago.
        times = [int(time.time()) - days * 86_400 + later_s for days in (0, 31) for later_s in (0, 600)]
        self.server.read("/write?db=plant&precision=s",
                         "\n".join(f'{self.place} n="text" {at}' for at in times).encode())

    def mend(self):
        self.server.query(f"DROP MEASUREMENT {self.place}")

    def arrived(self):
        rows = self.server.query(f"SELECT n FROM {self.place}")
        return [int(row["n"]) for row in rows if row["n"] != "text"]


class S3(Store):
    """Objects are closed after 200 ms, since the default of a minute would only make each case longer."""
    kind = Minio

    def prepare(self):
        self.server.use_new_bucket(self.place)
        self.environment = {"CAUSEWAY_SINK_KEY": self.server.access_key, "CAUSEWAY_SINK_PW": self.server.secret}
        self.refuses = False

    def serve(self, request, body):
        if self.refuses:
            return 403, {}, b"<Error><Code>AccessDenied</Code></Error>"
        return super().serve(request, body)

    def rules(self):
        return [{"sink": "s", "type": "s3", "url": self.url, "bucket": self.place, "batch": {"wait_ms": 200},
                 "access_key": {"env": "CAUSEWAY_SINK_KEY"}, "secret_key": {"env": "CAUSEWAY_SINK_PW"}},
                {"id": "r", "sql": SQL, "actions": [{"s3": {"sink": "s", "folder": "${v}"}}]}]

    def bad(self):
        return {"v": "x" * 1100, "to": self.place}

    def arrived(self):
        return [json.loads(line)["body"]["n"] for key in self.server.keys()
                for line in gzip.decompress(self.server.content(key)).splitlines()]


class Database(Receiver):
    once = True

    def open(self):
        self.server = self.enter_context(self.kind())
        self.environment = self.server.environment()
        self.reach(self.server.port)

    def prepare(self):
        self.server.sql(f"CREATE TABLE {self.place} (delivery_id varchar(29) PRIMARY KEY, n integer, pad text, "
                        "v integer CHECK (v > 0))")

    def rules(self):
        return [{**self.server.sink(), "sink": "s", "table": self.place, "port": self.line.port},
                {"id": "r", "sql": SQL, "actions": [{self.server.kind: {"sink": "s"}}]}]

    def bad(self):
        return {"v": -1, "to": self.place}

    def refuse_all(self):
        self.server.sql(f"ALTER TABLE {self.place} ADD site varchar(9) NOT NULL")

    def mend(self):
        self.server.sql(f"ALTER TABLE {self.place} ALTER site SET DEFAULT 'a'")

    @contextlib.contextmanager
    def quota(self):
        """It ends by itself after some seconds."""
        self.server.sql(self.limited)
        lifted = threading.Timer(5, self.server.sql, [self.unlimited])
        lifted.start()
        yield
        lifted.join()

    def arrived(self):
        return [int(n) for [n] in self.server.sql(f"SELECT n FROM {self.place}")]


class OfPostgres(Database):
    kind = Postgres
    limited, unlimited = "ALTER ROLE causeway CONNECTION LIMIT 0", "ALTER ROLE causeway CONNECTION LIMIT -1"


class OfMariadb(Database):
    kind = Mariadb
    limited = "ALTER USER causeway WITH MAX_UPDATES_PER_HOUR 1"
    unlimited = "ALTER USER causeway WITH MAX_UPDATES_PER_HOUR 0"


class OfMysql(OfMariadb):
    kind = Mysql


class Bridge(Receiver):
    ACL = "topic read #\ntopic write {}\n"
    stand_in = None

    def open(self):
        self.broker = self.enter_context(Mosquitto(reserved_port(), "max_queued_messages 0", acl=self.ACL.format("x")))
        self.reach(self.broker.tcp)

    def allow(self, topic):
        reloads = self.broker.log_text().count("Reloading config")
        (self.broker.folder / "acl").write_text(self.ACL.format(topic))
        self.broker.process.send_signal(signal.SIGHUP)
        wait_until("the new ACL", lambda: self.broker.log_text().count("Reloading config") > reloads)

    def prepare(self):
        self.mend()
        self.reader = Client().connect(self.broker)
        self.reader.subscribe(self.place)

    def rules(self):
        sql = SQL.replace("SELECT", "SELECT payload.to AS to,")
        return [{"sink": "s", "type": "mqtt", "host": "127.0.0.1", "port": self.line.port, "client_id": "edge"},
                {"id": "r", "sql": sql, "actions": [{"mqtt": {"sink": "s", "topic": "${to}"} | self.more()}]}]

    def more(self):
        return {"body": "${n}"} if self.stand_in else {}

    def bad(self):
        return {"v": 1, "to": "forbidden"}

    def refuse_all(self):
        self.allow("x")

    def mend(self):
        self.allow(self.place)

    @contextlib.contextmanager
    def quota(self):
        with QuotaBroker() as self.stand_in:
            self.line.server_port = self.stand_in.port
            yield
            assert self.stand_in.discarded
        self.line.server_port, self.stand_in = self.broker.tcp, None

    def arrived(self):
        return list(self.stand_in.taken) if self.stand_in else [json.loads(one)["n"] for one in self.reader.payloads()]


class Kafka(Receiver):
    def open(self):
        behind = reserved_port()
        self.reach(behind)
        self.brokers = kafka.Brokers(self.enter_context(tempfile.TemporaryDirectory()))
        host = self.brokers.hosts[0]
        own = f"CLIENTS://{host}:{kafka.PORT}"
        self.brokers.settings = {
            "listeners": f"{own},CONTROLLER://{host}:{kafka.PORT + 1},FAR://127.0.0.1:{behind}",
            "advertised.listeners": f"{own},FAR://127.0.0.1:{self.line.port}",
            "listener.security.protocol.map": "CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT,FAR:PLAINTEXT"}
        self.enter_context(self.brokers)

    def prepare(self):
        """The topic is made when the first message needs it."""
        self.missing = False
        self.made = False

    def set_up(self, _hub):
        if not self.missing and not self.made:
            self.mend()

    def refuse_all(self):
        self.missing = True

    def mend(self):
        wire = Wire(self.brokers.access)
        made = wire.ask("CreateTopics", 4, topics=[{"name": self.place, "count": 1, "factor": 1, "configs": []}])
        assert made["topics"][0]["error"] == 0, made
        wait_until("the topic", lambda: wire.ask("Metadata", 8, topics=[self.place])["topics"][0]["error"] == 0, 60)
        self.made = True

    def rules(self):
        sql = SQL.replace("SELECT", "SELECT payload.to AS to,")
        return [{"sink": "s", "type": "kafka", "brokers": [f"127.0.0.1:{self.line.port}"], "topic": "own"},
                {"id": "r", "sql": sql, "actions": [{"kafka": {"sink": "s", "topic": "${to}"}}]}]

    def bad(self):
        return {"v": 1, "to": "no topic"}

    @contextlib.contextmanager
    def quota(self):
        def alter(*words):
            output_of(*kafka.java("configs", "--bootstrap-server", self.brokers.access.bootstrap, "--alter",
                                  "--entity-type", "clients", "--entity-name", "causeway-s", *words))
        alter("--add-config", "producer_byte_rate=30000")
        yield
        alter("--delete-config", "producer_byte_rate")

    def arrived(self):
        if not self.made:
            return []
        read = subprocess.check_output(self.brokers.access.kcat("-C", "-e", "-q", "-m", 60, "-t", self.place))
        return [json.loads(line)["n"] for line in read.splitlines()]


class File(Receiver):
    """It has no line, no quota and no bad deliveries."""

    def open(self):
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))

    def prepare(self):
        self.path = self.folder / self.place

    def rules(self):
        return [{"sink": "s", "type": "file", "path": str(self.path)},
                {"id": "r", "sql": SQL, "actions": [{"file": {"sink": "s"}}]}]

    def refuse_all(self):
        self.path.mkdir()

    def mend(self):
        self.path.rmdir()

    def arrived(self):
        lines = self.path.read_text().split("\n")[:-1] if self.path.is_file() else []
        return [json.loads(line)["n"] for line in lines]


RECEIVERS = {"http": Http, "push": Push, "postgres": OfPostgres, "mariadb": OfMariadb, "mysql": OfMysql,
             "mqtt": Bridge, "kafka": Kafka, "influxdb": Influx, "s3": S3, "file": File}
