"""The hub's own MQTT bridge, against Debian's mosquitto and against other hubs.

Usage: bridge_sink_test.py PATH_OF_CAUSEWAY [TEST…]
"""
import contextlib
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading

from paho.mqtt.subscribeoptions import SubscribeOptions

from hub import Certificates, Hub, wait_until
from bridge_rig import Line, bridge, publish_numbers
from client import Client, properties
from local_cluster import STEADY_LEADERS, LocalCluster
from ports import reserved_port
from quota_broker import QuotaBroker
from rig.campuses import Campuses
from rig.mosquitto import Mosquitto
from rig.process import output_of
from runner import chosen_tests, run_tests, skip
from sink_rig import assert_arrived, await_sink, dead_letters, manual_example, publish_through_kills, sink_test
from slow_line import SlowLine

PROGRAM = sys.argv[1]
COUNT = int(os.environ.get("MESSAGES", 100_000))
KEEP = {"id": "keep", "sql": "SELECT VALUE payload FROM 'down/#'", "actions": [{"queue": {"name": "kept"}}]}
DOWN = {"in": [{"filter": "down/#"}]}


def listen(at, *filters, qos=2):
    client = Client().connect(at)
    for one in filters:
        _, mid = client.mqtt.subscribe(one, options=SubscribeOptions(qos, retainAsPublished=True))
        wait_until("SUBACK", lambda: mid in client.granted)
    return client


def heard(client, count):
    wait_until(f"{count} messages", lambda: len(client.messages) >= count, 60)
    return [(one.topic, one.payload, one.qos, bool(one.retain)) for one in client.messages]


def await_incoming(hub, name="up", **wanted):
    wanted = wanted or {"state": "connected"}
    return await_sink(hub, name, lambda said: wanted.items() <= said.get("incoming", {}).items(), 60)


def change_rules(hub, rules):
    def versions():
        return hub.log_text().count("sinks is active")
    before = versions()
    (hub.rules / "rules.json").write_text(json.dumps(rules))
    wait_until("the new rules", lambda: versions() > before)


def pass_every_kind(sender, topic, receiver, topic_there):
    """Each QoS, RETAIN set and cleared, and all properties. Returns the user properties that the bridge has added."""
    given = {"ContentType": "a/b", "ResponseTopic": "re/ply", "CorrelationData": b"\0\xff", "PayloadFormatIndicator": 0,
             "UserProperty": [(":topic", "forged"), ("k", "1"), ("k", "2")]}
    messages = [(b"\0\xff\n", 0, False), (b"kept", 2, True), (b"", 1, True), (b"last", 1, False)]
    for count, message in enumerate(messages, 1):
        sender.publish(topic, *message, properties=properties("PUBLISH", MessageExpiryInterval=600, **given))
        heard(receiver, count)
    assert heard(receiver, 4) == [(topic_there, *message) for message in messages], heard(receiver, 4)
    got = receiver.messages[-1].properties
    added, got.UserProperty[3:] = got.UserProperty[3:], []
    assert {name: getattr(got, name) for name in given} == given and 0 < got.MessageExpiryInterval <= 600, got
    return dict(added)


def test_the_manuals_example():
    environment = {"CAUSEWAY_SINK_CLOUD": "hush-hush"}
    with Mosquitto(reserved_port(), users={"site7": "hush-hush"}) as broker:
        rules = manual_example("mqtt-bridge.md", host="127.0.0.1", port=broker.tcp, tls=None)
        rules[0]["in"].append({"filter": "plant/#", "remote_prefix": "site/7/"})  # so that a loop is possible
        with Hub(PROGRAM, rules, environment=environment) as hub:
            assert output_of(PROGRAM, "rules", "test", hub.rules) == "1 passed, 0 failed\n"
            await_incoming(hub, "cloud")
            here, there = listen(hub, "orders/#"), listen(broker, "site/7/plant/a")
            name = f"site7@127.0.0.1:{broker.tcp}"
            added = pass_every_kind(here, "plant/a", there, "site/7/plant/a")
            assert added.pop("causeway-bridge") == name and len(added.pop("causeway-delivery-id")) == 29, added
            assert pass_every_kind(there, "site/7/orders/b", here, "orders/b") == {"causeway-bridge": name}

            alarms = listen(broker, "alarms/#", "site/7/plant/d1/up")
            there.publish("site/7/plant/d1/up", '{"celsius": 99}')  # It comes in, and must not go out.
            await_incoming(hub, "cloud", taken=5, returned=4)
            here.publish("plant/d1/up", '{"celsius": 95}')
            assert [one[:2] for one in heard(alarms, 3)] == [
                ("site/7/plant/d1/up", b'{"celsius": 99}'), ("site/7/plant/d1/up", b'{"celsius": 95}'),
                ("alarms/site7", b'{"celsius":95}')], heard(alarms, 3)

            code, said = sink_test(PROGRAM, rules, environment)
            assert code == 0 and "subscribe" in said and "alarms/site7" in said, said
            code, said = sink_test(PROGRAM, rules, {"CAUSEWAY_SINK_CLOUD": "wrong-word"})
            assert code == 1 and "0x87" in said and "wrong-word" not in said, said
            assert broker.log_text().count(" as site7-in ") == 1 and broker.log_text().count(" as site7 ") == 1
            await_incoming(hub, "cloud", state="connected", taken=5, returned=5, dropped=0)
            shown = output_of(PROGRAM, "sink", "show", "cloud", "--api", hub.api)
            assert "connected on node1: 5 taken, 0 dropped, 5 returned" in shown, shown
            metrics = hub.metrics()
            assert metrics['causeway_bridge_connected{sink="cloud"}'] == 1
            assert metrics['causeway_bridge_messages_total{sink="cloud",outcome="taken"}'] == 5


def test_a_ring_of_hubs():
    """Each sends everything to the other. A message goes round once."""
    ports = [reserved_port(), reserved_port()]
    with contextlib.ExitStack() as stack:
        hubs = [stack.enter_context(Hub(PROGRAM, [bridge(ports[1 - i], out=[{"filter": "#"}])], {
            "listeners": [{"type": "tcp", "bind": f"127.0.0.1:{ports[i]}", "anonymous": True}]})) for i in (0, 1)]
        here, there = listen(hubs[0], "#"), listen(hubs[1], "#")
        pass_every_kind(here, "a", there, "a")
        heard(here, 8)
        large = b"x" * 1_048_000
        here.publish("a", large)
        assert [one[1] for one in heard(there, 5)[3:]] == [b"last", large], len(there.messages)


def test_version_3_1_1():
    with Mosquitto(reserved_port()) as broker:
        sink = bridge(broker.tcp, protocol="3.1.1", out=[{"filter": "up/#"}], dead_letter="dead", **DOWN)
        back = {"id": "back", "sql": "SELECT topic FROM 'back'",
                "actions": [{"mqtt": {"sink": "up", "topic": "down/back"}}]}
        with Hub(PROGRAM, [sink, back]) as hub:
            await_incoming(hub)
            here, there = listen(hub, "down/#"), listen(broker, "up/#", qos=0)  # At QoS 0, paho keeps their order.
            there.publish("down/a", "kept", 2, True)
            assert heard(here, 1) == [("down/a", b"kept", 2, True)]
            assert hub.post("/v1/sinks/up/pause", {})[0] == 200
            await_incoming(hub, state="idle")
            there.publish("down/a", "meanwhile")
            for n in range(100):  # more at QoS 2 than mosquitto takes at once
                here.publish("up/a", str(n), 2 if n % 50 != 49 else 0, n == 0)
            here.publish("back", "")
            assert len(here.messages) == 1
            assert hub.post("/v1/sinks/up/resume", {})[0] == 200
            assert heard(there, 100) == [("up/a", b"%d" % n, 0, n == 0) for n in range(100)]
            assert heard(here, 2)[1] == ("down/a", b"meanwhile", 1, False)
            await_sink(hub, "up", lambda said: said["dead_lettered"] == 1)
            assert "would come back" in dead_letters(hub, "dead")[0]["reason"]


def test_what_the_other_broker_does_not_take():
    limits = ["max_qos 1", "retain_available false", "max_packet_size 2000", "max_inflight_messages 2"]
    closes = "closes the connection"
    for protocol, reasons in (("5.0", [closes, "takes 2000", "0x87", closes]), ("3.1.1", [closes] * 3)):
        with Mosquitto(reserved_port(), *limits, acl="topic readwrite up/ok/#\n") as broker:
            old = protocol != "5.0"  # Then the broker cannot say what it lacks, nor what it forbids.
            sink = bridge(broker.tcp, protocol=protocol, dead_letter="dead",
                          out=[{"filter": "up/#", "qos_max": 1 if old else 2}])
            with Hub(PROGRAM, [sink]) as hub:
                here, there = Client().connect(hub), Client().connect(broker)
                there.subscribe("up/ok/#", 1)
                assert hub.post("/v1/sinks/up/pause", {})[0] == 200
                await_sink(hub, "up", lambda said: said["state"] == "paused")
                bad = [("up/ok/\x01", "", 1), ("up/ok/large", "x" * 3000, 1), ("up/no", "", 1), ("up/ok/\x7f", "", 0)]
                for n, message in enumerate(bad):
                    here.publish(*message)
                    here.publish("up/ok/'\"ä $", str(n), 2, retain=not old)
                assert hub.post("/v1/sinks/up/resume", {})[0] == 200
                said = await_sink(hub, "up", lambda said: said["backlog"] == 0)
                wait_until("the last", lambda: "3" in there.payloads())
                assert list(dict.fromkeys(there.payloads())) == list("0123"), there.payloads()
                found = [one["reason"] for one in dead_letters(hub, "dead")]
                assert len(found) == len(reasons) and all(map(str.__contains__, found, reasons)), (found, said)


def test_what_the_hub_does_not_take():
    small = {"queue": "kept", "max_messages": 50}
    with Mosquitto(reserved_port(), "max_queued_messages 0", "max_inflight_messages 1000") as broker:
        sink = bridge(broker.tcp, **{"in": [{"filter": "#", "remote_prefix": "far/"}]})
        with Hub(PROGRAM, [sink, KEEP, small]) as hub:
            await_incoming(hub)
            here, there = listen(hub, "ok/#", "$aws/#"), Client().connect(broker)
            for topic, payload in (("far/$SYS/x", ""), ("far/$aws/x", ""), ("far", ""), ("far/ok/" + "a/" * 150, ""),
                                   ("far/ok/large", "x" * (3 << 20)), ("far/ok/'\"ä $", b"\0\xff")):
                there.publish(topic, payload)
            assert heard(here, 1) == [("ok/'\"ä $", b"\0\xff", 1, False)]
            assert "larger than" in await_incoming(hub, taken=1, dropped=5)["last_error"]["error"]
            hub.await_logged("incoming message dropped")

            publish_numbers(broker, lambda n: "far/down/a", range(300))
            said = await_sink(hub, "up", lambda said: said["state"] == "failing")
            assert "cannot store" in said["last_error"]["error"], said
            kept = []
            wait_until("all", lambda: kept.extend(hub.drain_queue("kept")) or len(kept) >= 300, 120)
            assert kept == [str(n) for n in range(300)], kept
            await_sink(hub, "up", lambda said: said["state"] == "ok")
            assert broker.log_text().count(" as edge-in ") == 1


def test_another_hub_that_is_full_and_refuses_a_filter():
    with Hub(PROGRAM, [KEEP, {"queue": "kept", "max_messages": 50}]) as far:
        sink = bridge(far.tcp, out=[{"filter": "down/#"}], **{"in": [{"filter": "a/" * 200}, {"filter": "b"}]})
        with Hub(PROGRAM, [sink]) as hub:
            said = await_sink(hub, "up", lambda said: said["state"] == "failing")
            assert "subscribe: a/a/" in said["last_error"]["error"], said
            pass_every_kind(Client().connect(far), "b", listen(hub, "b"), "b")
            change_rules(hub, [sink | {"in": []}])
            publish_numbers(hub, lambda n: "down/a", range(200))
            await_sink(hub, "up", lambda said: said["failed"] and "0x97" in said["last_error"]["error"])
            await_kept(far, range(200))
            assert await_sink(hub, "up", lambda said: said["backlog"] == 0)["dead_lettered"] == 0


def test_a_broker_that_falls_silent():
    with Mosquitto(reserved_port()) as broker, Hub(PROGRAM, [
            bridge(broker.tcp, keep_alive_s=5, timeout_ms=2000, out=[{"filter": "up"}], **DOWN)]) as hub:
        await_incoming(hub)
        here, there = listen(hub, "down/#"), listen(broker, "up")
        here.publish("up", "before", 0)
        await_sink(hub, "up", lambda said: said["delivered"] == 1)
        broker.process.send_signal(signal.SIGSTOP)
        here.publish("up", "meanwhile", 0)
        said = await_sink(hub, "up", lambda said: said["failed"] and said["incoming"]["state"] == "connecting")
        assert said["backlog"] == 1 and "timeout" in said["last_error"]["error"], said
        broker.process.send_signal(signal.SIGCONT)
        wait_until("the message", lambda: "meanwhile" in there.payloads())
        there.publish("down/a", "after")
        heard(here, 1)


def test_a_broker_with_a_quota():
    """Both bridges have default settings."""
    with QuotaBroker() as old, QuotaBroker() as new:
        sinks = [{"sink": name, "type": "mqtt", "host": "127.0.0.1", "port": broker.port, "client_id": name,
                  "protocol": protocol, "out": [{"filter": "up"}]}
                 for name, broker, protocol in (("old", old, "3.1.1"), ("new", new, "5.0"))]
        with Hub(PROGRAM, sinks) as hub:
            publish_numbers(hub, lambda n: "up", range(1200))
            for name, broker in (("old", old), ("new", new)):
                said = await_sink(hub, name, lambda said: said["backlog"] == 0)
                assert (said["delivered"], said["failed"]) == (1200, 0), said
                assert set(broker.taken) == set(range(1200)) and broker.taken[-1] == 1199
                assert 0 < broker.discarded < 1200, broker.discarded


def test_a_written_rate_keeps_qos_0_below_a_quota():
    with QuotaBroker() as broker, Hub(PROGRAM, [bridge(broker.port, max_per_s=90, out=[{"filter": "up", "qos_max": 0}])
                                                ]) as hub:
        publish_numbers(hub, lambda n: "up", range(400))
        await_sink(hub, "up", lambda said: said["backlog"] == 0)
        assert (broker.taken, broker.discarded) == (list(range(400)), 0)


def test_one_connection_goes_both_ways():
    for protocol in "5.0", "3.1.1":
        with Mosquitto(reserved_port(), "max_queued_messages 0", "max_packet_size 10000") as broker:
            sink = bridge(broker.tcp, one_connection=True, protocol=protocol, out=[{"filter": "up/#"}], **DOWN)
            with Hub(PROGRAM, [sink, KEEP], {"cluster": {"sets": 2}}) as hub:
                await_sink(hub, "up", lambda said: said.get("incoming", {}).get("state") == "connected")
                there = listen(broker, "up/#")
                publish_numbers(broker, lambda n: "down/1", range(2000))
                Client().connect(hub).publish("up/0", "x" * 20_000, qos=2)
                publish_numbers(hub, lambda n: f"up/{n % 8}", range(2000))
                said = await_sink(hub, "up", lambda said: said["backlog"] == 0 and said["incoming"]["taken"] >= 2000)
                assert (said["delivered"], said["dead_lettered"]) == (2000, 1), said
                wait_until("all", lambda: set(map(int, there.payloads())) == set(range(2000)))

                code, output = sink_test(PROGRAM, [sink])
                assert code == 0 and "as edge" in output, output
                broker.save()
                broker.kill()
                publish_numbers(hub, lambda n: "up/1", range(10))
                broker.start()
                publish_numbers(broker, lambda n: "down/1", range(2000, 2010))
                await_sink(hub, "up", lambda said: said["delivered"] == 2010)
                kept = set()
                wait_until("all", lambda: kept.update(map(int, hub.drain_queue("kept"))) or kept == set(range(2010)))
            assert set(re.findall(r" as (edge\S*) ", broker.log_text())) == {"edge"}


def test_a_message_that_travels_for_longer_than_the_keep_alive():
    with Mosquitto(reserved_port()) as broker, SlowLine(broker.tcp, 100_000) as line, Hub(PROGRAM, [
            bridge(line.port, protocol="3.1.1", keep_alive_s=5, timeout_ms=3000, out=[{"filter": "up"}])]) as hub:
        here, there = Client().connect(hub), listen(broker, "up")
        payloads = [b"small", os.urandom(900_000)]
        for payload in payloads:
            here.publish("up", payload)
        assert await_sink(hub, "up", lambda said: said["delivered"] == 2)["failed"] == 0
        assert [one[1] for one in heard(there, 2)] == payloads


def test_maps_that_overlap_bring_each_message_once():
    covered, crossing = ["down/a/#", "down/#"], ["down/+/b", "down/a/#"]
    for protocol, filters in ("3.1.1", covered), ("5.0", covered), ("5.0", crossing):
        with Mosquitto(reserved_port()) as broker, Hub(PROGRAM, [
                bridge(broker.tcp, protocol=protocol, **{"in": [{"filter": one} for one in filters]}), KEEP]) as hub:
            await_incoming(hub)
            there = Client().connect(broker)
            for payload in "1", "1", "2":
                there.publish("down/a/b", payload)
            there.publish("down/a/c", "3")
            kept = []
            wait_until("the last", lambda: kept.extend(hub.drain_queue("kept")) or "3" in kept)
            assert kept == list("1123"), (protocol, filters, kept)


def test_a_lost_session_is_reported():
    with Mosquitto(reserved_port()) as broker, Hub(PROGRAM, [bridge(broker.tcp, **DOWN)]) as hub:
        await_incoming(hub, state="connected", sessions_lost=0)
        hub.stop()
        hub.start()
        await_incoming(hub, state="connected", sessions_lost=0)
        broker.kill()
        broker.start()
        said = await_incoming(hub, state="connected", sessions_lost=1)
        assert "session lost" in said["last_error"]["error"], said
        hub.await_logged("sink up: incoming session lost")
        hub.stop()
        broker.kill()
        broker.start()
        hub.start()
        await_incoming(hub, state="connected", sessions_lost=1)
        assert hub.metrics()['causeway_bridge_sessions_lost_total{sink="up"}'] == 1


def test_changed_maps():
    def taking(*names):
        return bridge(broker.tcp, **{"in": [{"filter": f"{name}/#"} for name in names]})

    def unsubscribed(name):
        wait_until(f"the end of {name}", lambda: f"edge-in {name}/#" in broker.log_text())
    with Mosquitto(reserved_port(), "log_type notice", "log_type unsubscribe") as broker:
        with Hub(PROGRAM, [taking("a", "b", "c")]) as hub:
            await_incoming(hub)
            here, there = listen(hub, "#"), Client().connect(broker)
            change_rules(hub, [taking("a", "b", "c") | {"out": [{"filter": "x"}]}, KEEP])
            there.publish("a/1", "same")
            here.expect("same")
            assert broker.log_text().count(" as edge-in ") == 1
            change_rules(hub, [taking("b", "c")])
            unsubscribed("a")
            hub.stop()
            there.publish("c/1", "while it is stopped")
            (hub.rules / "rules.json").write_text(json.dumps([taking("c")]))
            hub.start()
            unsubscribed("b")
            await_incoming(hub, taken=1)
            change_rules(hub, [taking()])
            unsubscribed("c")
            wait_until("its end", lambda: broker.log_text().count("edge-in disconnected") == 4)


def test_tls_and_a_changed_certificate():
    with tempfile.TemporaryDirectory() as folder:
        first, second = (Certificates(PROGRAM, pathlib.Path(folder) / name) for name in ("first", "second"))
        ca, shown = shutil.copy(first.ca, folder), [shutil.copy(file, folder) for file in first.server]
        port = reserved_port()
        with Mosquitto(reserved_port(), f"listener {port} 127.0.0.1", f"cafile {first.ca}", f"certfile {shown[0]}",
                       f"keyfile {shown[1]}", "require_certificate true") as broker:
            tls = {"ca_file": ca, "cert_file": first.device[0], "key_file": first.device[1]}
            sink = bridge(port, tls=tls, out=[{"filter": "up/#"}], **DOWN)
            for wrong, words in (({"tls": {"ca_file": ca}}, "client certificate"), ({"server_name": "b"}, "mismatch")):
                code, said = sink_test(PROGRAM, [sink | wrong])
                assert code == 1 and words in said, said
            with Hub(PROGRAM, [sink]) as hub:
                await_incoming(hub)
                broker.save()
                broker.kill()
                for file in second.server:
                    shutil.copy(file, folder)
                broker.start()
                here, there = listen(hub, "down/#"), listen(broker, "up/#")
                here.publish("up/a", "out")
                there.publish("down/a", "in")
                await_sink(hub, "up", lambda said: said["state"] == "failing" and said["failed"] > 0
                           and "certificate verify failed" in said["last_error"]["error"])
                assert not here.messages and not there.messages
                shutil.copy(second.ca, ca)
                there.expect("out")
                here.expect("in")


def test_the_names_that_tls_gives():
    """AWS IoT goes by the server's name, and on port 443 by the protocol."""
    names, protocols = [], []
    with tempfile.TemporaryDirectory() as folder, socket.create_server(("127.0.0.1", 0)) as listener:
        certificates = Certificates(PROGRAM, folder)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*certificates.server)
        context.set_alpn_protocols(["x-amzn-mqtt-ca"])
        context.sni_callback = lambda _socket, name, _context: names.append(name)

        def serve():
            while not protocols:  # A handshake can break off after its name was given.
                with contextlib.suppress(OSError), context.wrap_socket(listener.accept()[0], server_side=True) as peer:
                    protocols.append(peer.selected_alpn_protocol())
        threading.Thread(target=serve, daemon=True).start()
        sink_test(PROGRAM, [bridge(listener.getsockname()[1], tls={"ca_file": certificates.ca},
                                   server_name="localhost", alpn="x-amzn-mqtt-ca")])
        wait_until("the handshake", lambda: protocols)
        assert (set(names), protocols) == ({"localhost"}, ["x-amzn-mqtt-ca"]), (names, protocols)


@contextlib.contextmanager
def rules_folder(rules):
    with tempfile.TemporaryDirectory() as folder:
        (pathlib.Path(folder) / "rules").mkdir()
        (pathlib.Path(folder) / "rules/rules.json").write_text(json.dumps(rules))
        yield pathlib.Path(folder) / "rules"


def holders(nodes):
    return [node for node in nodes if node.metrics().get('causeway_bridge_connected{sink="up"}') == 1]


def await_kept(at, numbers):
    """The queue has them all, and each first came in its order."""
    kept = []

    def has_all():
        kept.extend(n for n in map(int, at.drain_queue("kept")) if n in numbers)
        return len(set(kept)) == len(numbers)
    wait_until("all", has_all, 120, 0.1)
    assert list(dict.fromkeys(kept)) == list(numbers)
    return len(kept) - len(numbers)


def test_one_of_three_nodes_holds_the_connection():
    with Mosquitto(reserved_port(), "max_queued_messages 0") as broker, \
            rules_folder([bridge(broker.tcp, out=[{"filter": "up/#"}], **DOWN), KEEP]) as rules, \
            LocalCluster.fresh(PROGRAM, 3, 4, rules, STEADY_LEADERS) as cluster:
        for number in range(1, 5):  # Every node leads, and so sends.
            node = cluster.node(number % 3 + 1)
            wait_until("the transfer", lambda: cluster.leaders().get(number) == node.number
                       or not node.post("/v1/cluster/transfer", {"set": number, "node": node.number}), 60, 0.3)
        there = listen(broker, "up/#")
        for node in cluster.nodes:
            client = Client(f"at{node.number}").connect(node)
            for n in range(16):
                client.publish(f"up/{node.number}.{n}", "")
            client.disconnect()
        heard(there, 48)
        senders = re.findall(r" as (edge(?:-node\d)?) ", broker.log_text())
        assert set(senders) == {"edge", "edge-node2", "edge-node3"}, senders

        wait_until("one holder", lambda: len(holders(cluster.nodes)) == 1)
        holder, = holders(cluster.nodes)
        publish_numbers(broker, lambda n: "down/a", range(1000))
        wait_until("the first", lambda: holder.metrics()['causeway_bridge_messages_total{sink="up",outcome="taken"}'])
        holder.kill()
        others = [node for node in cluster.nodes if node is not holder]
        publish_numbers(broker, lambda n: "down/a", range(1000, 2000))
        wait_until("another holder", lambda: len(holders(others)) == 1, 60)
        cluster.heal()
        await_kept(others[0], range(2000))
        assert await_incoming(holder)["incoming"]["node"]
        wait_until("one holder", lambda: len(holders(cluster.nodes)) == 1)


def test_a_second_campus_takes_nothing_in():
    with Mosquitto(reserved_port()) as broker, rules_folder([bridge(broker.tcp, **DOWN), KEEP]) as rules, \
            Campuses(rules.parent, PROGRAM, 1, 1, rules) as campuses:
        first, second = campuses.start().sides
        campuses.do(second, "follow")
        campuses.await_copy(second)
        nodes = first.nodes + second.nodes
        wait_until("the first alone", lambda: holders(nodes) == first.nodes)
        connections = broker.log_text().count(" as edge-in ")
        publish_numbers(broker, lambda n: "down/a", range(100))
        await_incoming(first.nodes[0], taken=100)
        campuses.await_copy(second)
        assert broker.log_text().count(" as edge-in ") == connections
        campuses.do(first, "switch")
        publish_numbers(broker, lambda n: "down/a", range(100, 200))
        wait_until("the second alone", lambda: holders(nodes) == second.nodes, 60)
        await_kept(second.nodes[0], range(200))


def test_outgoing_through_kills():
    """A killed mosquitto forgets what it has acknowledged, so a message has arrived when the line has seen that."""
    with Mosquitto(reserved_port(), "max_inflight_messages 1000") as broker, Line(broker, watches=True) as line:
        rules = [bridge(line.port, out=[{"filter": "plant/#"}])]
        published = publish_through_kills(PROGRAM, rules, broker, count=COUNT)
        assert_arrived(published, line.acknowledged, once=False)


def test_incoming_through_kills():
    """mosquitto saves each share before the hub may take it, so only a PUBACK that came too early can lose one.

    It never goes back behind a kill of the hub, which would hide such a loss.
    """
    turns = 6
    with Mosquitto(reserved_port(), "max_queued_messages 0", "max_inflight_messages 1000") as broker, \
            Hub(PROGRAM, [bridge(broker.tcp, **DOWN), KEEP]) as hub:
        await_incoming(hub)
        again = 0
        for turn in range(turns):
            numbers = range(COUNT * turn // turns, COUNT * (turn + 1) // turns)
            assert hub.post("/v1/sinks/up/pause", {})[0] == 200
            taken = await_incoming(hub, state="idle")["incoming"]["taken"]
            publish_numbers(broker, lambda n: f"down/a/{n % 8}", numbers)
            broker.save()
            assert hub.post("/v1/sinks/up/resume", {})[0] == 200
            await_sink(hub, "up", lambda said: said["incoming"]["taken"] > taken)
            victim = hub if turn % 2 else broker
            victim.kill()
            victim.start()
            again += await_kept(hub, numbers)
        print(f"        {COUNT} arrived, {again} of them again", flush=True)


def test_each_address_of_a_name_is_tried():
    """The first address refuses, and the second is silent, since nobody accepts what fills its backlog."""
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True).returncode != 0:
        skip("this user may not make namespaces")
    port = reserved_port()
    other = Hub(PROGRAM, config={"listeners": [{"type": "tcp", "bind": f"127.0.0.4:{port}", "anonymous": True}]})
    other.host = "127.0.0.4"
    hub = Hub(PROGRAM, [bridge(port, host="broker.test", out=[{"filter": "up"}])])
    hosts, launcher = hub.folder / "hosts", hub.folder / "launcher"
    hosts.write_text("".join(f"127.0.0.{last} broker.test\n" for last in (2, 3, 4)))
    launcher.write_text(f"#!/bin/sh\nexec unshare --mount sh -c 'mount --bind {hosts} /etc/hosts && "
                        f"exec \"$0\" \"$@\"' {os.path.abspath(PROGRAM)} \"$@\"\n")
    launcher.chmod(0o755)
    hub.program = str(launcher)
    with socket.create_server(("127.0.0.3", port), backlog=0), contextlib.ExitStack() as stack:
        for _ in range(3):
            filler = stack.enter_context(socket.socket())
            filler.setblocking(False)
            filler.connect_ex(("127.0.0.3", port))
        with other, hub:
            app = Client().connect(other)
            app.subscribe("up")
            Client().connect(hub).publish("up", "1")
            app.expect("1")
            app.drop()


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
