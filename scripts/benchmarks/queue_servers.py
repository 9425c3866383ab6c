"""Starts the systems that the modes `queues` and `telemetry` compare, on loopback and with their data in one folder."""
import contextlib
import os
import re
import secrets
import signal
import socket
import subprocess
from pathlib import Path

from benchmarks import machine
from benchmarks.queue_generator import Servers
from rig.cluster import Cluster, own_hosts
from rig.hub import Api, Hub
from rig.process import require, wait_until

HOST = "127.0.0.1"


def free_ports(count: int) -> list[int]:
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(socket.create_server((HOST, 0))).getsockname()[1] for _ in range(count)]
    return ports


def await_queues(api: Api) -> None:
    """A new cluster serves before it has reached the level that queues with settings need."""
    wait_until("PUT /v1/queues/first succeeds", lambda: api.send("PUT", "/v1/queues/first", {})[0] in (200, 201),
               every_s=0.1)


def servers_of(hub: Hub) -> Servers:
    return Servers("causeway", [hub.api.removeprefix("http://")], [hub.pid])


def nats_can_sync(program: str) -> bool:
    return [int(number) for number in re.findall(r"\d+", machine.first_line(program, "--version"))[:2]] >= [2, 10]


class Launch:
    """The nodes of one system, which end with `stack`."""

    def __init__(self, stack: contextlib.ExitStack, program: str, nodes: int, folder: Path, mqtt: bool = False) -> None:
        """With `mqtt`, NATS and RabbitMQ are reached by that protocol."""
        self.mqtt = mqtt
        self.stack, self.program, self.nodes, self.folder = stack, program, nodes, folder
        *ports, self.spare_port = free_ports(3 * nodes + 1)
        self.ports, self.peer_ports, self.mqtt_ports = ports[0::3], ports[1::3], ports[2::3]
        self.pids: list[int] = []
        folder.mkdir(parents=True)

    def home(self, name: object) -> Path:
        (self.folder / str(name)).mkdir(exist_ok=True)
        return self.folder / str(name)

    def spawn(self, home: Path, ready: str, *command: object) -> None:
        """Returns when the process has logged `ready`."""
        with open(home / "log", "w") as log:
            process = subprocess.Popen([str(word) for word in command], cwd=home, stdin=subprocess.DEVNULL,
                                       stdout=log, stderr=log, start_new_session=True)

        def end() -> None:
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()

        def started() -> bool:
            require(process.poll() is None, f"the server in {home} ended with {process.returncode}")
            return ready in (home / "log").read_text()
        self.stack.callback(end)
        self.pids.append(process.pid)
        wait_until(f"'{ready}' in {home}/log", started, 180, 0.05)

    def servers(self, system: str) -> Servers:
        return Servers(system, [f"{HOST}:{port}" for port in (self.mqtt_ports if self.mqtt else self.ports)], self.pids)

    def causeway(self) -> Servers:
        if self.nodes == 1:
            hub = self.stack.enter_context(Hub(self.program, self.folder))
            await_queues(hub)
            return servers_of(hub)
        cluster = self.stack.enter_context(Cluster.make(self.folder, self.nodes, 1, self.program, hosts=own_hosts()))
        cluster.heal()
        for node in cluster.nodes:
            await_queues(node)
        return Servers("causeway", [node.api.removeprefix("http://") for node in cluster.nodes],
                       [pid for node in cluster.nodes if (pid := node.pid)])

    def redis(self) -> Servers:
        for index, port in enumerate(self.ports):
            self.spawn(self.home(index), "Ready to accept connections", self.program, "--bind", HOST, "--port", port,
                       "--appendonly", "yes", "--appendfsync", "always", "--save", "",
                       "--repl-diskless-sync-delay", 0, *(["--replicaof", HOST, self.ports[0]] if index else []))
        return self.servers("redis")

    def nats(self) -> Servers:
        sync = ", sync_interval: always" if nats_can_sync(self.program) else ""
        routes = ", ".join(f'"nats://{HOST}:{port}"' for port in self.peer_ports)
        for index, port in enumerate(self.ports):
            home = self.home(index)
            text = f'server_name: n{index}\nlisten: "{HOST}:{port}"\njetstream {{store_dir: "{home}"{sync}}}\n'
            if self.nodes > 1:
                text += f'cluster {{name: bench, listen: "{HOST}:{self.peer_ports[index]}", routes: [{routes}]}}\n'
            if self.mqtt:
                text += f'mqtt {{listen: "{HOST}:{self.mqtt_ports[index]}", stream_replicas: {self.nodes}}}\n'
            (home / "nats.conf").write_text(text)
            self.spawn(home, "Server is ready", self.program, "--config", "nats.conf")
        return self.servers("nats")

    def rabbitmq(self) -> Servers:
        self.spawn(self.home("epmd"), "epmd running", "epmd", "-d", "-address", HOST, "-port", self.spare_port)
        cookie = secrets.token_hex()
        for index, port in enumerate(self.ports):
            home = self.home(index)
            (home / ".erlang.cookie").touch(0o600)
            (home / ".erlang.cookie").write_text(cookie)
            # A subscriber may have as many messages in flight as Causeway allows it.
            mqtt = (f"mqtt.listeners.tcp.1 = {HOST}:{self.mqtt_ports[index]}\nmqtt.durable_queue_type = quorum\n"
                    "mqtt.prefetch = 1024\n") if self.mqtt else ""
            (home / "plugins").write_text("[rabbitmq_mqtt]." if self.mqtt else "[].")
            (home / "rabbitmq.conf").write_text(
                f"{mqtt}listeners.tcp.1 = {HOST}:{port}\ndistribution.listener.interface = {HOST}\n"
                "cluster_formation.peer_discovery_backend = classic_config\n"
                + "".join(f"cluster_formation.classic_config.nodes.{n} = n{n}@localhost\n" for n in range(index + 1)))
            settings = {
                "NODENAME": f"n{index}@localhost", "DIST_PORT": self.peer_ports[index], "LOGS": "-", "LOG_BASE": home,
                "CONFIG_FILE": home / "rabbitmq.conf", "CONF_ENV_FILE": home / "none", "MNESIA_BASE": home / "data",
                "ADVANCED_CONFIG_FILE": home / "none.config", "ENABLED_PLUGINS_FILE": home / "plugins",
                "SCHEDULER_BIND_TYPE": "u",  # it does not have the cores to itself
                "SERVER_ADDITIONAL_ERL_ARGS": "-noinput",  # not for all: its node for peer discovery reads stdin
                "ALLOW_INPUT": "yes"}  # the script then becomes the server, instead of being its parent
            # ERL_FLAGS also reaches the short-lived node by which RabbitMQ looks for epmd.
            self.spawn(home, "Server startup complete", "env", f"HOME={home}", f"ERL_EPMD_PORT={self.spare_port}",
                       f"ERL_EPMD_ADDRESS={HOST}",
                       "ERL_FLAGS=-start_epmd false -kernel inet_dist_use_interface {127,0,0,1}",
                       *(f"RABBITMQ_{name}={value}" for name, value in settings.items()), self.program)
            if index:  # One that cannot join starts alone, and the queue would have fewer replicas.
                wait_until(f"RabbitMQ's node {index} joins",
                           lambda: f"rabbit on node n{index}@localhost up" in (self.home(0) / "log").read_text())
        return self.servers("rabbitmq")
