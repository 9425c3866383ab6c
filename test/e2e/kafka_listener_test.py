"""The listener for Kafka's clients, with kcat and with bare sockets: logins, rights, time limits and addresses.

Usage: kafka_listener_test.py PATH_OF_CAUSEWAY [cluster]
"""
import contextlib
import dataclasses
import json
import os
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile

import stream_api
from hub import Hub, wait_until
from kafka_clients import kafka, three_nodes
from rig.process import output_of
from runner import run_tests

PROGRAM = sys.argv[1]
SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE = 17, 18, 36
AUTHENTICATION_FAILED = 58


def kafka_hub(config=None, secure=True, **listener):
    hub = Hub(PROGRAM, config=config)
    kafka.add_listener(hub, secure, **listener)
    return hub


def kcat(access, *words, text=""):
    return subprocess.run(access.kcat("-m", 60, *words), input=text, capture_output=True, text=True, timeout=120)


def metadata(access, index=0):
    return json.loads(kcat(dataclasses.replace(access, addresses=[access.addresses[index]]), "-L", "-J").stdout)


def closed_for(hub, reason):
    return hub.metrics()[f'causeway_kafka_closed_total{{reason="{reason}"}}']


class Client:
    def __init__(self, access, source="127.0.0.1", first=b"", certificate=None):
        self.socket = socket.create_connection(access.addresses[0], 60, (source, 0))
        self.socket.sendall(first)
        if access.ca:
            context = ssl.create_default_context(cafile=access.ca)
            if certificate:
                context.load_cert_chain(*certificate)
            self.socket = context.wrap_socket(self.socket, server_hostname=access.addresses[0][0])
        self.reader = self.socket.makefile("rb")

    def ask(self, key=API_VERSIONS, body=b""):
        """The error code of the response to version 1, or None if the connection ends."""
        with contextlib.suppress(ConnectionError, ssl.SSLError, struct.error):
            self.socket.sendall(struct.pack(">ihhih", 10 + len(body), key, 1, 7, -1) + body)
            size, = struct.unpack(">i", self.reader.read(4))
            return struct.unpack_from(">h", self.reader.read(size), 4)[0]

    def log_in(self, password):
        self.ask(SASL_HANDSHAKE, b"\0\5PLAIN")
        plain = f"\0token\0{password}".encode()
        return self.ask(SASL_AUTHENTICATE, struct.pack(">i", len(plain)) + plain)

    def await_end(self):
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            assert self.reader.read() == b""


def test_kcat_reads_a_device_and_writes_within_its_rights():
    with kafka_hub({"cluster": {"sets": 2}}) as hub:
        access = kafka.access_to(hub, read_streams=["plant"], write_streams=["out-*"], groups=["billing"])
        stream_api.create(hub, "plant", captures=["plant/+/up"])
        stream_api.create(hub, "secret")
        output_of("mosquitto_pub", "-h", "127.0.0.1", "-p", hub.tcp, "-q", 1, "-t", "plant/7/up", "-m", "warm")
        read = kcat(access, "-G", "billing", "-Xauto.offset.reset=earliest", "-c", 1, "-f", "%o %k %s", "plant")
        assert read.stdout == "0 plant/7/up warm", read
        assert [one["offset"] for one in hub.read("/v1/consumer-groups/billing")["offsets"]] == [1]

        large = "x" * 900_000
        assert kcat(access, "-P", "-t", "out-1", "-p", 0, text=f"small\n{large}\n").returncode == 0
        assert [record["value"] for record in stream_api.read_all(hub, "out-1")] == ["small", large]
        assert [one["topic"] for one in metadata(access)["topics"]] == ["out-1", "plant"]
        for words in ("-P -t plant", "-C -e -t out-1", "-C -e -t secret"):
            refused = kcat(access, *words.split(), text="forged\n")
            assert refused.returncode != 0 and "authorization failed" in refused.stderr, refused
        assert "may not use this group" in kcat(access, "-G", "other", "plant").stderr
        assert hub.metrics()["causeway_kafka_produced_records_total"] == 2
        wait_until("the end of the connections", lambda: hub.metrics()["causeway_kafka_connections"] == 0)
        wait_until("the audit log", lambda: "out-1" in str([one for one in hub.read("/v1/audit")["records"]
                                                            if one["action"] == "KAFKA Metadata"]))


def test_a_connection_ends_with_its_token_or_by_a_ban():
    with kafka_hub(secure=False, anonymous=False) as hub:
        access, lasting = kafka.access_to(hub), kafka.make_token([hub])
        revoked, banned, bystander = Client(access), Client(access, "127.0.0.2"), Client(access)
        assert revoked.log_in(access.password) == banned.log_in(lasting) == bystander.log_in(lasting) == 0
        for life_s in (2, 10, 40):  # a slow machine may miss the shorter ones
            expiring = Client(access)
            if expiring.log_in(kafka.make_token([hub], read_streams=["*"], expires_in_s=life_s)) == 0:
                break
        stream_api.done(hub.send("DELETE", "/v1/tokens/" + access.password.split("_")[1], {}))
        stream_api.done(hub.post("/v1/bans", {"kind": "address", "value": "127.0.0.2"}))
        for client in (revoked, banned, expiring):
            client.await_end()
        assert Client(access).log_in(access.password) == AUTHENTICATION_FAILED
        assert bystander.ask() == 0
        wait_until("the counters", lambda: (closed_for(hub, "token"), closed_for(hub, "address")) == (2, 1))
        assert access.password not in hub.await_logged("its Kafka login has failed")
        assert hub.stop()[0] == 0
        bystander.await_end()


def test_failed_logins_lock_out_only_the_newcomers_of_their_address():
    config = {"auth": {"address_failures_max": 2, "failure_window_s": 3600, "failure_out_s": 3600}}
    with kafka_hub(config, secure=False, anonymous=False, proxy_protocol=True) as hub:
        access = kafka.access_to(hub)

        def client_at(host):
            return Client(access, first=f"PROXY TCP4 {host} 127.0.0.1 5000 9092\r\n".encode())
        neighbour = client_at("127.0.0.5")
        assert neighbour.log_in(access.password) == 0
        assert None not in [client_at("127.0.0.5").log_in("revoked") for _ in range(30)], "a retry is no guess"
        assert client_at("127.0.0.5").log_in(access.password) == 0
        wait_until("the lockout", lambda: client_at("127.0.0.5").log_in(os.urandom(8).hex()) is None)
        hub.await_logged("127.0.0.5: too many Kafka logins")
        assert neighbour.ask() == client_at("127.0.0.6").log_in(access.password) == 0


def test_time_limits_and_the_limit_of_connections():
    with kafka_hub({"limits": {"connect_timeout_s": 1}}, secure=False, anonymous=False) as hub:
        talker = Client(kafka.access_to(hub))
        wait_until("the end of a client that never logs in", lambda: talker.ask() is None, 60, 0.1)
    with kafka_hub({"limits": {"kafka_idle_timeout_s": 1, "connect_timeout_s": 3600}}, secure=False) as hub:
        Client(kafka.access_to(hub)).await_end()
        wait_until("the counter", lambda: closed_for(hub, "timeout") == 1)
    with kafka_hub({"limits": {"connections_max": 1, "loops": 1}}, secure=False) as hub:
        first = Client(kafka.access_to(hub))
        assert first.ask() == 0 and Client(kafka.access_to(hub)).ask() is None


def test_certificates_are_reloaded_and_name_the_broker():
    hub = kafka_hub()
    certs = hub.folder / "kafka-certs"

    def cert(*words):
        output_of(PROGRAM, "cert", *words, "--dir", certs)
    cert("crl")
    cert("issue-device", "--id", "app")
    cert("issue-server", "--name", "localhost", "--force")
    hub.config["listeners"][-1] |= {"verify": "optional", "client_ca": f"{certs}/ca.crt", "crl": f"{certs}/ca.crl"}
    with hub:
        access = kafka.access_to(hub)
        access.addresses = [("localhost", access.addresses[0][1])]
        assert metadata(access)["brokers"] == [{"id": 1, "name": access.bootstrap}]
        client = Client(access, certificate=(certs / "devices/app.crt", certs / "devices/app.key"))
        assert client.log_in(access.password) == 0
        cert("revoke", "--device", "app")
        cert("issue-server", "--name", "localhost", "--name", "127.0.0.9", "--force")
        hub.process.send_signal(signal.SIGHUP)
        client.await_end()
        wait_until("the new certificate", lambda: "127.0.0.9" in str(Client(access).socket.getpeercert()))


def test_settings_that_cannot_work_are_refused():
    for keys, config, words in (({"type": "ws"}, {}, "listeners[1].type: Kafka's"),
                                ({"auth": ["password"]}, {}, "listeners[1].auth: is for MQTT"),
                                ({"advertise": "0.0.0.0:9092"}, {}, "advertise: must be"),
                                ({"advertise": "localhost:0"}, {}, "advertise: must be"),
                                ({"advertise": "localhost:1", "protocol": "mqtt"}, {}, "advertise: belongs"),
                                ({"bind": "0.0.0.0:0", "plaintext": False}, {}, "plaintext is for loopback"),
                                ({}, {"api": {"enabled": False}}, "needs the API")):
        with tempfile.TemporaryDirectory() as folder:
            hub = Hub(PROGRAM, config=config, folder=folder)
            kafka.add_listener(hub, False, **keys)
            done = subprocess.run([PROGRAM, "serve", "--check", "--config", hub.write_config()], capture_output=True,
                                  text=True)
            assert done.returncode != 0 and words in done.stderr, done


def brokers_follow_the_nodes():
    with three_nodes(PROGRAM, secure=False) as cluster:
        access, (first, second, third) = kafka.access_to(cluster), cluster.nodes
        stream_api.create(first, "plant", partitions=6)
        sets = [one["set"] for one in first.read("/v1/streams/plant")["offsets"]]

        def await_brokers(brokers, asked):
            def told():
                leaders = cluster.leaders()
                views = [metadata(access, node.number - 1) for node in asked]
                hints = [[one["leader"] for one in view["topics"][0]["partitions"]] for view in views]
                return (all(view["brokers"] == [{"id": node.number, "name": f"{node.host}:{kafka.PORT}"}
                                                for node in brokers] for view in views)
                        and hints == hints[:1] * len(hints)
                        and all(hint == leaders.get(of) for hint, of in zip(hints[0], sets)
                                if leaders.get(of) in [node.number for node in brokers]))
            wait_until(f"{len(brokers)} brokers", told, 120, 0.2)

        def restart(node, change):
            node.stop()
            config = json.loads((node.folder / "config.json").read_text())
            change(config["listeners"])
            (node.folder / "config.json").write_text(json.dumps(config))
            cluster.heal(120)

        await_brokers(cluster.nodes, cluster.nodes)
        third.kill()
        await_brokers([first, second], [first, second])
        restart(third, list.pop)
        restart(second, lambda listeners: listeners[-1].update(advertise=f"{first.host}:{kafka.PORT}"))
        await_brokers([first], [first, second])
        access.addresses.pop()
        for partition in range(6):
            assert kcat(access, "-P", "-t", "plant", "-p", partition, text=f"{partition}\n").returncode == 0
        assert sorted(kcat(access, "-C", "-e", "-t", "plant").stdout.split()) == list("012345")


if __name__ == "__main__":
    quick = [test for name, test in globals().items() if name.startswith("test_")]
    run_tests([brokers_follow_the_nodes] if sys.argv[2:] else quick)
