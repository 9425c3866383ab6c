"""Kafka's clients in the versions that the folder kafka pins, each behind a small program, its relay.

A relay takes `produce|consume STREAM MODE`, where the mode is `default`, a compression, `idempotent` or
`transactional`. It sets nothing else but the address and the login, which are in its environment, and a consumer
begins at the start, in a group with the stream's name. A producer reads lines `KEY VALUE` to their end, and writes
`acked PARTITION OFFSET VALUE` or `failed VALUE WHY` for each. A consumer writes `got PARTITION OFFSET VALUE`.
kafka-go only consumes. Sarama also takes KAFKA_VERSION from its environment, and has the role `groups`, in which it
writes `group NAME TYPE` for each.
"""
import contextlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile

import node_clients
from hub import wait_until
from rig import kafka
from rig.cluster import Cluster, own_hosts
from sqs_clients import PIP

SOURCES = pathlib.Path(__file__).resolve().parent / "kafka"
PATIENCE_S = 300  # a member whose JoinGroup went unanswered holds up its group for a session's time
GO_BUILD = ("go", "build", "-buildvcs=false", "-gcflags=all=-N -l")


def install(name, files, *command):
    return kafka.install(name, [SOURCES / file for file in files.split()], *command)


def java(main):
    classes = install("kafka-java", "Relay.java WordCount.java", "javac", "-J" + kafka.SHORT_JAVA[0], "-proc:none",
                      "-cp", kafka.class_path(), "Relay.java", "WordCount.java")
    return kafka.java(main, classes=classes)


def python_script(name, requirements, script):
    folder = install(f"{name}3.{sys.version_info.minor}", f"{requirements} {script}", *PIP)
    return [sys.executable, folder / pathlib.Path(script).name]


def quix():
    return python_script("kafka-quix", "quix/requirements.txt", "quix/count.py")


def spark():
    jars = install("kafka-spark-jars", "spark/pom.xml", "mvn", "--batch-mode", "--quiet", "validate",
                   "dependency:copy-dependencies") / "target/dependency/*"
    classes = install("kafka-spark", "spark/pom.xml spark/Query.java", "javac", "-J" + kafka.SHORT_JAVA[0],
                      "-proc:none", "-cp", str(jars), "Query.java")
    return ["java", *kafka.SHORT_JAVA, "-Xmx1g", "-Djdk.net.hosts.file=/etc/hosts",
            "--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "-cp", f"{jars}:{classes}", "Query"]


def relay_of(client):
    """The words that start it."""
    if client in ("franz-go", "sarama"):
        return [install("kafka-go", "go.mod go.sum relay.go franz.go", *GO_BUILD) / "relay", client]
    if client in ("kafka-go", "sarama-1.45"):
        return [install("kafka-go-older", "older/go.mod older/go.sum relay.go older/segmentio.go", *GO_BUILD)
                / "relay", client.removesuffix("-1.45")]
    if client in ("confluent-kafka", "kafka-python"):
        return [*python_script("kafka-python", "requirements.txt", "relay.py"), client]
    if client == "kafkajs":
        return ["node", install("kafka-node", "package.json package-lock.json relay.mjs", "npm", "ci",
                                "--ignore-scripts", "--no-audit", "--no-fund") / "relay.mjs"]
    return java("Relay") if client == "java" else None


def install_or_skip(function, argument):
    def installer(given):
        try:
            function(given)
        except kafka.NotInstalled as problem:
            raise node_clients.NotInstalled(problem)
    node_clients.install_or_skip(argument, installer, "the clients of Kafka")


class Running:
    """`with Running(folder, command)`: it is killed at the end of the block, and after a failure its log is shown."""

    def __init__(self, folder, command, **environment):
        self.folder = pathlib.Path(tempfile.mkdtemp(dir=folder))
        with open(self.folder / "out", "w") as out, open(self.folder / "log", "w") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=out, stderr=log, bufsize=0,
                                            env=os.environ | environment)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        self.process.kill()
        self.process.wait()
        if kind is not None:
            said = "\n".join(line[:500] for line in self.log().splitlines() if not line.startswith("\tat "))
            print(f"--- {self.process.args[-3:]}\n{said[-4000:]}")

    def log(self):
        return (self.folder / "log").read_text()

    def lines(self, first_word):
        """The other words of the whole lines that begin with this one."""
        lines = (self.folder / "out").read_text().split("\n")[:-1]
        return [line.split()[1:] for line in lines if line.startswith(first_word + " ")]

    def finish(self):
        """Ends its input, and returns its exit code."""
        self.process.stdin.close()
        return self.process.wait(PATIENCE_S)


def start_relay(folder, access, client, role, stream, mode="default", **environment):
    if client != "kcat":
        properties = folder / "client.properties"
        if not properties.exists():
            kafka.write_properties(properties, access.java())
        return Running(folder, [*relay_of(client), role, stream, mode], BROKERS=access.bootstrap, CA=access.ca or "",
                       PASSWORD=access.password or "", PROPERTIES=str(properties),
                       LIBRDKAFKA=json.dumps(access.librdkafka()), **environment)
    # With -E, kcat outlives a lost connection. It tells of acknowledgements only by its exit code.
    if role == "consume":
        return Running(folder, access.kcat("-E", "-u", "-Xauto.offset.reset=earliest", "-f", r"got %p %o %s\n",
                                           "-G", stream, stream))
    return Running(folder, access.kcat("-E", "-P", "-K", " ", "-t", stream, "-z", mode.replace("default", "none")))


def await_with(processes, what, condition):
    """Waits for the condition, during which none of the processes may end."""
    def holds():
        assert all(one.process.poll() is None for one in processes), f"{what}: a client has ended"
        return condition()
    return wait_until(what, holds, PATIENCE_S, 0.25)


@contextlib.contextmanager
def three_nodes(program, **listener):
    small = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 256 << 20}, "store": {"disk_reserve_bytes": 1 << 20},
             "limits": {"connect_timeout_s": PATIENCE_S}}  # for a cold JVM on a busy machine
    with tempfile.TemporaryDirectory(prefix="causeway-kafka-") as folder, \
            Cluster.make(folder, 3, 3, program, overrides=small, hosts=own_hosts()).mix_lanes() as cluster:
        kafka.add_listener(cluster, **listener)
        try:
            cluster.heal(PATIENCE_S)
            yield cluster
        except Exception:
            for node in cluster.nodes:
                print(f"--- node {node.number}\n{node.log_text()[-1500:]}")
            raise
