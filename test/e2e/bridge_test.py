"""Debian's mosquitto as a bridge to a hub. It is told the address, its topics and its name, and keeps its defaults.

Usage: bridge_test.py PATH_OF_CAUSEWAY [TEST…]
"""
import contextlib
import getpass
import pathlib
import subprocess
import sys
import tempfile

from client import Client
from hub import hub_with, wait_until
from local_cluster import LocalCluster
from ports import reserved_port
from runner import run_tests

PROGRAM = sys.argv[1]


class Broker:
    """`with Broker(…)`: its bridge has subscribed at the hub. At the end it is killed."""

    def __init__(self, address, name, *settings):
        self.folder = tempfile.TemporaryDirectory(prefix="causeway-bridge-")
        self.tcp = reserved_port()
        lines = [f"user {getpass.getuser()}", f"listener {self.tcp} 127.0.0.1", "allow_anonymous true",
                 "connection hub", f"address {address}", f"remote_clientid {name}", f"topic {name}/up/# out 1",
                 f"topic {name}/both/# both 2", *settings]
        path = pathlib.Path(self.folder.name) / "mosquitto.conf"
        path.write_text("\n".join(lines) + "\n")
        self.log = pathlib.Path(self.folder.name) / "log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen(["/usr/sbin/mosquitto", "-c", str(path), "-v"], stdout=log, stderr=log)

    def __enter__(self):
        with contextlib.ExitStack() as undo:
            undo.push(self)
            wait_until("the bridge's subscription", lambda: "Received SUBACK" in self.log.read_text())
            undo.pop_all()
        return self

    def __exit__(self, kind, *_):
        self.process.kill()
        self.process.wait(20)
        log = self.log.read_text()
        self.folder.cleanup()
        if kind:
            print(f"--- mosquitto's log\n{log[-3000:]}")
        else:
            assert log.count("Received CONNACK") == 1 and "Received UNSUBACK" in log, log


def listen(at, topic_filter):
    client = Client().connect(at)
    client.subscribe(topic_filter, 2)
    return client


def pass_messages(hub, broker, name):
    """Each side hears each message once. An echo would come before the last, which goes the same way behind it."""
    here, there = listen(hub, f"{name}/#"), listen(broker, f"{name}/#")
    heard = []
    for qos in (0, 1, 2):
        for client, topic in ((there, "both/a"), (here, "both/b"), (there, "up/c"), (here, "both/a")):
            heard.append(f"{topic} at {qos}")
            client.publish(f"{name}/{topic}", heard[-1], qos, retain=qos == 1)
            here.expect(*heard)
            there.expect(*heard)
    for at in (hub, broker):
        late = listen(at, f"{name}/#")
        wait_until("the retained messages", lambda: len(late.messages) >= 3)
        assert sorted(late.payloads()) == ["both/a at 1", "both/b at 1", "up/c at 1"], late.payloads()
        late.disconnect()
    here.expect(*heard)
    there.expect(*heard)
    here.disconnect()
    there.disconnect()


def test_both_ways_without_a_loop():
    with hub_with(PROGRAM, "tcp", "tls") as hub:
        for name, port, *settings in (("defaults", hub.tcp), ("v31", hub.tcp, "bridge_protocol_version mqttv31"),
                                      ("v5", hub.tcp, "bridge_protocol_version mqttv50"),
                                      ("tls", hub.tls, f"bridge_cafile {hub.certificates.ca}")):
            state = listen(hub, f"$SYS/broker/connection/{name}/state")
            with Broker(f"localhost:{port}", name, *settings) as broker:
                state.expect("1")
                pass_messages(hub, broker, name)
            state.expect("1", "0")
            state.disconnect()


def test_without_the_permission_to_tell_its_state():
    permissions = [{"effect": "allow", "action": "both", "topics": ["#"]},
                   {"effect": "allow", "action": "subscribe", "topics": ["$SYS/broker/#"]}]
    with hub_with(PROGRAM, "tcp", config={"auth": {"on_denied": "ignore"}}, permissions=permissions) as hub:
        state = listen(hub, "$SYS/broker/#")
        for version in ("mqttv311", "mqttv50"):
            with Broker(f"127.0.0.1:{hub.tcp}", version, f"bridge_protocol_version {version}") as broker:
                pass_messages(hub, broker, version)
        assert state.payloads() == []
        state.disconnect()


def test_its_session_lasts_in_a_cluster_of_several_sets():
    with LocalCluster.fresh(PROGRAM) as cluster:
        node = cluster.node(1)
        state = listen(node, "$SYS/broker/connection/+/state")
        with Broker("%s:%d" % cluster.node(2).address, "edge") as broker:
            pass_messages(node, broker, "edge")
        state.expect("1", "0")
        state.publish("edge/both/missed", "while it was away")
        with Broker("%s:%d" % cluster.node(3).address, "edge") as broker:
            wait_until("what it has missed", lambda: "'edge/both/missed'" in broker.log.read_text())
            state.expect("1", "0", "1")
        state.disconnect()


TESTS = [value for name, value in list(globals().items()) if name.startswith("test_")]
if __name__ == "__main__":
    run_tests([test for test in TESTS if not sys.argv[2:] or test.__name__ in sys.argv[2:]])
