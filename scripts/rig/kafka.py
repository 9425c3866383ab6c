"""Apache Kafka's jars, tools and brokers, and the Kafka listeners of a hub or a cluster.

Both kinds of server give an `Access`, so the same client can be pointed at either.
"""
import dataclasses
import fcntl
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any, Mapping, Self, Sequence

from rig.cluster import Cluster, own_hosts
from rig.hub import Api, Hub
from rig.process import Failed, output_of, require, wait_until
from rig.report import Json

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "causeway"
SHORT_JAVA = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx512m")
# What Kafka's own start script gives a broker. For measurements.
SERVER_JAVA = ("-Xms1G", "-Xmx1G", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35")
PLAIN_LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM_LOGIN = "org.apache.kafka.common.security.scram.ScramLoginModule required;"
USER = "token"
PORT = 9092
ALL_RIGHTS: Json = {"read_streams": ["*"], "write_streams": ["*"], "groups": ["*"]}
# The classes behind Kafka's bin/kafka-NAME.sh.
TOOLS = {"topics": "org.apache.kafka.tools.TopicCommand",
         "console-producer": "org.apache.kafka.tools.ConsoleProducer",
         "console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
         "consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
         "configs": "org.apache.kafka.tools.ConfigCommand",
         "get-offsets": "org.apache.kafka.tools.GetOffsetShell",
         "delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
         "producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
         "consumer-perf-test": "org.apache.kafka.tools.ConsumerPerformance",
         "storage": "kafka.tools.StorageTool"}


class NotInstalled(Failed):
    pass


def install(name: str, files: Sequence[Path], *command: str) -> Path:
    """The folder in the cache where `command` has run on copies of `files`. It runs again when they change."""
    CACHE.mkdir(parents=True, exist_ok=True)
    folder, wanted = CACHE / name, b"".join(file.read_bytes() for file in files)
    with open(CACHE / f"{name}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        stamp = folder / "installed"
        if stamp.exists() and stamp.read_bytes() == wanted:
            return folder
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        for file in files:
            shutil.copy(file, folder)
        environment = dict(os.environ, MAVEN_OPTS=f"{os.environ.get('MAVEN_OPTS', '')} {SHORT_JAVA[0]}")
        try:
            done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True, timeout=900)
        except (OSError, subprocess.TimeoutExpired) as problem:
            raise NotInstalled(f"{problem}; see whether Java and Maven are installed, and the registry is reachable")
        if done.returncode != 0:
            raise NotInstalled(f"{' '.join(command)} in {folder}: {(done.stdout + done.stderr)[:2000]}")
        stamp.write_bytes(wanted)
    return folder


def class_path() -> str:
    pom = Path(__file__).with_name("kafka-pom.xml")
    folder = install("kafka-jars", [pom], "mvn", "--batch-mode", "--quiet", "--file", pom.name, "validate",
                     "dependency:copy-dependencies")
    return f"{folder}/target/dependency/*"


def java(main: str | Path, *words: object, jvm: Sequence[str] = SHORT_JAVA, log: str = "warn",
         classes: Path | None = None) -> list[str]:
    """The command for one of TOOLS, a class or a source file. It logs to standard error."""
    # Before a login, Kafka looks up the name of the broker's address, and would wait for a name server.
    return ["java", *jvm, "-Djdk.net.hosts.file=/etc/hosts", f"-Dorg.slf4j.simpleLogger.defaultLogLevel={log}",
            "-cp", class_path() + (f":{classes}" if classes else ""),
            TOOLS.get(str(main), str(main)), *map(str, words)]


def write_properties(path: Path, settings: Mapping[str, object]) -> Path:
    path.write_text("".join(f"{key}={value}\n" for key, value in settings.items()))
    return path


@dataclasses.dataclass
class Access:
    """The address and the login, which is all that a client is told."""
    addresses: list[tuple[str, int]]
    ca: str | None = None  # None: no TLS
    password: str | None = None  # of USER; None: no login

    @property
    def bootstrap(self) -> str:
        return ",".join(f"{host}:{port}" for host, port in self.addresses)

    def _shared(self) -> dict[str, str]:
        protocol = ("SASL_" if self.password else "") + ("SSL" if self.ca else "PLAINTEXT")
        return {"bootstrap.servers": self.bootstrap, "security.protocol": protocol,
                **({"sasl.mechanism": "PLAIN"} if self.password else {})}

    def java(self) -> dict[str, str]:
        settings = self._shared()
        if self.ca:
            settings |= {"ssl.truststore.type": "PEM", "ssl.truststore.location": self.ca}
        if self.password:
            settings["sasl.jaas.config"] = f'{PLAIN_LOGIN} username="{USER}" password="{self.password}";'
        return settings

    def librdkafka(self) -> dict[str, str]:
        settings = self._shared()
        if self.ca:
            settings["ssl.ca.location"] = self.ca
        if self.password:
            settings |= {"sasl.username": USER, "sasl.password": self.password}
        return settings

    def kcat(self, *words: object) -> list[str]:
        return ["kcat", *(f"-X{key}={value}" for key, value in self.librdkafka().items()), *map(str, words)]


def issue_certificate(program: str, folder: Path, hosts: Sequence[str]) -> Path:
    """A folder with ca.crt, and with server.crt and server.key for all of `hosts`."""
    certs = folder / "kafka-certs"
    if not certs.exists():
        output_of(program, "cert", "init", "--dir", certs)
        output_of(program, "cert", "issue-server", "--dir", certs, *(f"--name={host}" for host in hosts))
    return certs


def add_listener(server: Hub | Cluster, secure: bool = True, **keys: object) -> None:
    """Before the start. With `secure` it has TLS and asks for a login, and without it has neither."""
    def listener(host: str, port: int) -> Json:
        made: Json = {"protocol": "kafka", "bind": f"{host}:{port}"}
        if not secure:
            return made | {"type": "tcp", "anonymous": True, "plaintext": True} | keys
        certs = issue_certificate(server.program, server.folder, hosts)
        return made | {"type": "tls", "certificate": f"{certs}/server.crt", "private_key": f"{certs}/server.key"} | keys

    if isinstance(server, Hub):
        hosts = ["127.0.0.1", "localhost"]
        server.config["listeners"].append(listener(hosts[0], 0))
        return
    hosts = [node.host for node in server.nodes]
    for node in server.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["listeners"].append(listener(node.host, PORT))
        (node.folder / "config.json").write_text(json.dumps(config, indent=2) + "\n")


def make_token(nodes: Sequence[Api], **keys: Any) -> str:
    """An app's token that all these nodes know. Without keys it has ALL_RIGHTS."""
    status, made = nodes[0].post("/v1/tokens", {"role": "app", **(keys or ALL_RIGHTS)})
    require(status == 201, f"no token: {status} {made}")
    wait_until("the token on every node", lambda: all(made["id"] in str(node.get("/v1/tokens")) for node in nodes))
    return str(made["token"])


def access_to(server: Hub | Cluster, **rights: Any) -> Access:
    """To the first Kafka listener of what serves, with a new token if it asks for one."""
    nodes: Sequence[Api]
    if isinstance(server, Hub):
        bound = json.loads((server.data / "ports.json").read_text())["listeners"]
        addresses = [("127.0.0.1", one["port"]) for one in bound if one.get("protocol") == "kafka"][:1]
        nodes, config = [server], server.config
    else:
        addresses = [(node.host, PORT) for node in server.nodes]
        nodes, config = server.nodes, json.loads((server.nodes[0].folder / "config.json").read_text())
    listener = next(one for one in config["listeners"] if one.get("protocol") == "kafka")
    return Access(addresses, str(server.folder / "kafka-certs/ca.crt") if listener["type"] == "tls" else None,
                  None if listener.get("anonymous") else make_token(nodes, **rights))


class Brokers:
    """`with Brokers(folder, 3) as kafka`: real brokers, each a KRaft controller too, serve in the block.

    With `certificates_by`, which is the hub's program, clients and replication use SASL_SSL.
    """

    def __init__(self, folder: str | Path, nodes: int = 1, settings: Mapping[str, object] | None = None,
                 certificates_by: str | None = None, jvm: Sequence[str] = SHORT_JAVA) -> None:
        self.folder, self.jvm, self.settings = Path(folder).resolve(), jvm, dict(settings or {})
        self.folder.mkdir(parents=True, exist_ok=True)
        self.hosts = [own_hosts().format(101 + index) for index in range(nodes)]
        self.access = Access([(host, PORT) for host in self.hosts])
        self.processes: dict[int, subprocess.Popen[bytes]] = {}  # by the broker's number
        self.format_words: list[str] = []
        if certificates_by:
            certs = issue_certificate(certificates_by, self.folder, self.hosts)
            (certs / "server.pem").write_text((certs / "server.key").read_text() + (certs / "server.crt").read_text())
            self.access.ca, self.access.password = str(certs / "ca.crt"), os.urandom(16).hex()

    def _properties(self, number: int) -> Path:
        host, count, access = self.hosts[number - 1], len(self.hosts), self.access
        protocol = access.java()["security.protocol"]
        settings: dict[str, object] = {
            "process.roles": "broker,controller", "node.id": number, "log.dirs": self.folder / f"data{number}",
            "controller.quorum.voters": ",".join(f"{n}@{one}:{PORT + 1}" for n, one in enumerate(self.hosts, 1)),
            "listeners": f"CLIENTS://{host}:{PORT},CONTROLLER://{host}:{PORT + 1}",
            "listener.security.protocol.map": f"CLIENTS:{protocol},CONTROLLER:PLAINTEXT",
            "controller.listener.names": "CONTROLLER", "inter.broker.listener.name": "CLIENTS",
            "default.replication.factor": count, "min.insync.replicas": count // 2 + 1,
            "offsets.topic.replication.factor": count, "offsets.topic.num.partitions": count,
            "transaction.state.log.replication.factor": count, "transaction.state.log.min.isr": 1,
            "group.initial.rebalance.delay.ms": 0}
        if access.ca:
            settings |= {
                "ssl.keystore.type": "PEM", "ssl.keystore.location": Path(access.ca).with_name("server.pem"),
                "ssl.truststore.type": "PEM", "ssl.truststore.location": access.ca,
                "sasl.enabled.mechanisms": "PLAIN", "sasl.mechanism.inter.broker.protocol": "PLAIN",
                "listener.name.clients.plain.sasl.jaas.config":
                    f'{PLAIN_LOGIN} username="{USER}" password="{access.password}" user_{USER}="{access.password}";'}
        return write_properties(self.folder / f"broker{number}.properties", settings | self.settings)

    def _serves(self, number: int) -> bool:
        log = (self.folder / f"log{number}").read_text()
        require(self.processes[number].poll() is None, f"Kafka's broker {number} ended: {log[-2000:]}")
        return "Kafka Server started" in log

    def start(self, *numbers: int) -> None:
        """These brokers, or all, on the data that they have."""
        numbers = numbers or tuple(range(1, len(self.hosts) + 1))
        jvm = [*self.jvm, "-Dorg.slf4j.simpleLogger.log.kafka.server.KafkaRaftServer=info"]
        for number in numbers:
            with open(self.folder / f"log{number}", "w") as log:
                command = java("kafka.Kafka", self._properties(number), jvm=jvm)
                self.processes[number] = subprocess.Popen(command, stdout=log, stderr=log)
        wait_until("Kafka's brokers", lambda: all(map(self._serves, numbers)), 300, 0.2)

    def kill(self, *numbers: int) -> None:
        """These brokers, or all that run."""
        for number in numbers or list(self.processes):
            process = self.processes.pop(number)
            process.kill()
            process.wait()

    def __enter__(self) -> Self:
        for number in range(1, len(self.hosts) + 1):
            output_of(*java("storage", "format", "--ignore-formatted", "-t", "Y2F1c2V3YXkta2Fma2EtMQ",
                            "-c", self._properties(number), *self.format_words))
        try:
            self.start()
        except BaseException:
            self.kill()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    @property
    def pids(self) -> list[int]:
        return [process.pid for process in self.processes.values()]


class BrokerWithLogins(Brokers):
    """One broker that has two listeners with TLS beside the open one of `access`.

    At `sasl`, USER logs in with `password` by PLAIN or either SCRAM. At `mutual`, a client shows a certificate of the
    CA in `certs`. `program` is the hub's, which makes the certificates.
    """

    def __init__(self, folder: str | Path, program: str, settings: Mapping[str, object] | None = None) -> None:
        super().__init__(folder)
        host, self.program, self.password = self.hosts[0], program, os.urandom(16).hex()
        self.sasl, self.mutual = f"{host}:{PORT + 2}", f"{host}:{PORT + 3}"
        self.new_certificates()
        self.format_words = [f"--add-scram=SCRAM-SHA-{bits}=[name={USER},password={self.password}]"
                             for bits in (256, 512)]
        self.settings = {
            "listeners": f"CLIENTS://{host}:{PORT},CONTROLLER://{host}:{PORT + 1},LOGINS://{self.sasl},"
                         f"MUTUAL://{self.mutual}",
            "listener.security.protocol.map": "CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT,LOGINS:SASL_SSL,MUTUAL:SSL",
            "ssl.keystore.type": "PEM", "ssl.keystore.location": self.certs / "server.pem",
            "ssl.truststore.type": "PEM", "ssl.truststore.location": self.certs / "ca.crt",
            "listener.name.mutual.ssl.client.auth": "required",
            "listener.name.logins.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
            "listener.name.logins.plain.sasl.jaas.config": f'{PLAIN_LOGIN} user_{USER}="{self.password}";',
            "listener.name.logins.scram-sha-256.sasl.jaas.config": SCRAM_LOGIN,
            "listener.name.logins.scram-sha-512.sasl.jaas.config": SCRAM_LOGIN, **(settings or {})}

    def new_certificates(self) -> None:
        """Of a new CA. The broker has them from its next start on."""
        shutil.rmtree(self.folder / "kafka-certs", ignore_errors=True)
        self.certs = issue_certificate(self.program, self.folder, self.hosts)
        key, certificate = ((self.certs / name).read_text() for name in ("server.key", "server.crt"))
        (self.certs / "server.pem").write_text(key + certificate)
