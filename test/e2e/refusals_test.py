"""What a limit refuses is told, and what MQTT allows is not refused.

Usage: refusals_test.py PROGRAM [TEST...]
"""
import struct
import sys

from auth_clients import Wire
from hub import Hub, wait_until
from local_cluster import LocalCluster
from raw_client import packet, text
from runner import chosen_tests, run_tests
from speaker import PING, PONG, Speaker

PROGRAM = sys.argv[1]


def why(hub, client):
    return str(hub.read(f"/v1/clients/{client}/why"))


def test_a_session_has_20000_subscriptions_and_is_told_of_more():
    with Hub(PROGRAM) as hub, Speaker(hub, "home", 4) as home:
        for begin in range(0, 20_000, 500):
            assert home.subscribe(*(f"entity/{n}/state" for n in range(begin, begin + 500))) == [0] * 500
        assert home.subscribe("one/more", "two/more") == [0x80] * 2
        assert "limits.subscriptions_per_session_max" in why(hub, "home") and "2 times" in why(hub, "home")
        assert "subscriptions_full" in str(hub.read("/v1/clients/home/history"))
        hub.await_logged("limits.subscriptions_per_session_max")


def test_every_limit_shows_in_client_why():
    deep = "/".join("a" * 200)
    with Hub(PROGRAM) as hub:
        with Speaker(hub, "filter") as client:
            assert client.subscribe(deep) == [0x8F]
            assert "limits.topic_levels_max" in why(hub, "filter")
        for qos in 0, 1:
            with Speaker(hub, f"topic{qos}") as client:
                client.send(client.publishing(deep, "x", qos) + PING)
                assert client.receive()
                assert "limits.topic_levels_max" in why(hub, f"topic{qos}")
        with Speaker(hub, "queues") as client:
            assert client.subscribe(*(f"$queue/q{n}" for n in range(65)), qos=1)[-2:] == [1, 0x97]
            assert "64 queues" in why(hub, "queues")
        with Speaker(hub, "wildcard") as client:
            assert client.subscribe("$queue/jobs/#", qos=1) == [0x8F]
            assert "no queue's name ($queue/jobs/#)" in hub.read("/v1/clients/wildcard/why")["why"]
        with Speaker(hub, "small", properties=struct.pack(">BI", 0x27, 100)) as client:
            client.subscribe("t")
            client.send(client.publishing("t", "x" * 200, 0) + client.publishing("t", "end", 0))
            assert client.payloads_until("end") == []
            assert "Maximum Packet Size" in why(hub, "small")
        with Speaker(hub, "many", 4) as client:
            client.send(packet(0x82, b"\0\1" + (text("t") + b"\0") * 4097))
            assert client.receive() is None
            assert "4,096 filters" in why(hub, "many")


def await_why(hub, client, words):
    wait_until(f"`client why {client}` says '{words}'", lambda: words in why(hub, client), 30)


def test_a_qos_0_publish_that_its_set_refuses_shows_on_every_node():
    limits = {"limits": {"retained_messages_max": 10}}
    with LocalCluster.fresh(PROGRAM, sets=1, overrides=limits) as cluster:
        for node in cluster.nodes:
            with Speaker(node, f"full{node.number}") as client:
                client.send(b"".join(client.publishing(f"{node.number}/{n}", "x", 0, retain=True) for n in range(50)))
                await_why(cluster.node(1), f"full{node.number}", "the hub was too full for")
        assert all(f"full{number}" in str(cluster.node(2).read("/v1/denials")) for number in (1, 2, 3))


def test_a_qos_0_publish_that_a_rule_rejects_shows():
    rules = [{"id": "no", "sql": "SELECT * FROM 'hot'", "actions": [{"reject": {"reason": "too hot"}}]}]
    with Hub(PROGRAM, rules) as hub, Speaker(hub, "oven") as client:
        client.send(client.publishing("hot", "{}", 0))
        await_why(hub, "oven", "a rule rejected its publish (too hot)")


def test_a_qos_0_publish_that_a_full_disk_refuses_shows():
    with Hub(PROGRAM, config={"store": {"disk_reserve_bytes": 1 << 40}}) as hub, Speaker(hub, "meter") as client:
        def is_told():
            client.send(client.publishing("kept", "x", 0, retain=True))
            return "too full" in why(hub, "meter")
        wait_until("`client why` tells of it", is_told, 30)


def test_mqtt_3_1_may_set_its_spare_flags():
    def connect(name, level, first, flags):
        wire = Wire(hub.tcp)
        wire.send(packet(first, text(name) + bytes([level, flags, 0, 60]) + text("old")))
        return wire
    with Hub(PROGRAM) as hub:
        # The spare bit, a will's QoS and RETAIN without a will, and a user name that is only announced.
        for first, flags in (0x10, 0x03), (0x10, 0x2A), (0x10, 0x82), (0x1B, 0x02):
            with connect("MQTT", 4, first, flags) as wire:
                assert wire.connack() == -1
            with connect("MQIsdp", 3, first, flags) as wire:
                assert wire.connack() == 0, (first, flags)
        with connect("MQIsdp", 3, 0x10, 0x02) as wire:
            assert wire.connack() == 0
            for sent, answer in ((packet(0x83, b"\0\1" + text("t") + b"\1"), 0x90),
                                 (packet(0x38, text("t") + b"x"), 0x30),
                                 (packet(0x34, text("u") + b"\0\2x"), 0x50), (packet(0x60, b"\0\2"), 0x70),
                                 (packet(0xA0, b"\0\3" + text("t")), 0xB0), (packet(0xC2), 0xD0)):
                wire.send(sent)
                assert wire.receive()[0] == answer, sent
            wire.send(packet(0xE2))
            assert wire.receive() is None and "said goodbye" in why(hub, "old")


def test_a_qos_2_id_is_free_right_behind_pubrel():
    release = packet(0x62, b"\0\1")
    numbers = [str(n) for n in range(40)]
    with Hub(PROGRAM) as hub, Speaker(hub, "app") as app:
        app.subscribe("t")
        for version in 4, 5:
            with Speaker(hub, "sender", version) as sender:
                sender.socket.settimeout(10)
                for at, number in enumerate(numbers[:20]):
                    sender.send(release * (at > 0) + sender.publishing("t", number, 2))
                    assert [sender.answer()[0] for _ in range(1 + (at > 0))] == [0x70] * (at > 0) + [0x50]
                # Without waiting even for PUBREC. A repeat before its PUBREL is still one message.
                sender.send(b"".join(release + sender.publishing("t", number, 2) * 2 for number in numbers[20:]))
                sender.send(release + sender.publishing("t", "end", 2))
                assert app.payloads_until("end") == numbers
        app.send(PING)
        assert app.receive() == PONG


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
