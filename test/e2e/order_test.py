"""Clients that do not wait for answers: their packets take effect in order, with one set and with four.

Usage: order_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import sys

from fleet import names_in_each_set
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import PUBACK, PUBLISH, SUBACK, SUBSCRIBE, packet, text
from runner import chosen_tests, run_tests
from wire import Wire

SETS = 4
UNSUBSCRIBE = 10
UNSUBACK = 11


def subscribe(topic):
    return packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text(topic) + b"\0")


def unsubscribe(topic):
    return packet(UNSUBSCRIBE << 4 | 2, b"\0\2\0" + text(topic))


def publish(topic, payload, qos, retain=False, packet_id=3):
    return packet(PUBLISH << 4 | qos << 1 | retain, text(topic) + bytes([0, packet_id] * bool(qos) + [0]) + payload)


def client(name, node=0):
    return contextlib.closing(Wire(cluster.nodes[node], name, clean=True, expiry=0).accepted())


def next_of(wire, kind):
    while (got := wire.read()) and got[0] not in (0, kind):
        pass
    assert got and got[0] == kind, got
    return got[1]


def cases(stem):
    """A topic of each set with each QoS."""
    return [(topic, qos) for qos in (0, 1, 2) for topic in names_in_each_set(f"{stem}{qos}/{{}}", SETS)]


def test_a_client_hears_what_it_publishes_behind_its_subscribe():
    for topic, qos in cases("hall"):
        with client("caller") as caller:
            caller.socket.sendall(subscribe(topic) + publish(topic, b"hello", qos))
            assert next_of(caller, PUBLISH).endswith(b"hello"), (topic, qos)


def test_the_reply_to_a_request_behind_the_subscribe_comes():
    with client("service", -1) as service:
        service.subscribe("ask/#", 0)
        for topic, qos in cases("reply"):
            with client("device") as device:
                device.socket.sendall(subscribe(topic) + publish("ask/" + topic, b"settings?", qos))
                next_of(service, PUBLISH)
                service.socket.sendall(publish(topic, b"settings", 0))
                assert next_of(device, PUBLISH).endswith(b"settings"), (topic, qos)


def test_a_client_does_not_hear_what_it_publishes_behind_its_unsubscribe():
    for topic, qos in cases("gone"):
        with client("leaver") as leaver:
            leaver.subscribe(topic, 0).subscribe(topic + "/end", 0)
            leaver.socket.sendall(unsubscribe(topic) + publish(topic, b"unwanted", qos) +
                                  publish(topic + "/end", b"end", qos, packet_id=4))
            assert next_of(leaver, PUBLISH).endswith(b"end"), (topic, qos)


def test_a_subscribe_finds_what_its_client_has_retained_before_it():
    for topic in names_in_each_set("kept/{}", SETS):
        with client("keeper") as keeper:
            keeper.socket.sendall(publish(topic, b"old", 1, True) + publish(topic, b"new", 1, True, 4) +
                                  subscribe(topic))
            assert next_of(keeper, PUBLISH).endswith(b"new") and keeper.first & 1, topic


def test_a_retained_message_comes_before_what_is_published_behind_the_subscribe():
    """Many clients at once keep the peer channels busy, so that retained messages wait there."""
    with contextlib.ExitStack() as stack:
        wires = {f"state/{n}/a/b": stack.enter_context(client(f"asker-{n}", n % len(cluster.nodes)))
                 for n in range(120)}
        for topic, wire in wires.items():
            wire.socket.sendall(publish(topic, b"old", 1, True))
            next_of(wire, PUBACK)
        for wanted in "{}", "{}/#":
            for topic, wire in wires.items():
                asks = subscribe(wanted.format(topic)) + publish(topic, b"new", 0)
                wire.socket.sendall(asks * 15 + unsubscribe(wanted.format(topic)))
            for topic, wire in wires.items():
                assert [next_of(wire, PUBLISH)[-3:] for _ in range(30)] == [b"old", b"new"] * 15, topic


def race_with_updates(stem, qos, retain):
    """For each topic, the (number, RETAIN flag) that a client gets which subscribes while 1 to 9 follow a retained 0.

    Every set has a subscriber of these topics already, so the updates need not wait for the new subscription.
    """
    with contextlib.ExitStack() as stack:
        for name in names_in_each_set(f"{stem}-watcher-{{}}", SETS):
            stack.enter_context(client(name)).subscribe(f"{stem}/#", 0)
        pairs = {f"{stem}/{n}": [stack.enter_context(client(f"{stem}-{role}-{n}", -role % len(cluster.nodes)))
                                 for role in (0, 1)] for n in range(40)}
        for topic, (device, _) in pairs.items():
            device.socket.sendall(publish(topic, b"0", 1, True))
            next_of(device, PUBACK)
        for topic, (device, app) in pairs.items():
            app.socket.sendall(subscribe(topic))
            device.socket.sendall(b"".join(publish(topic, b"%d" % i, qos, retain, i) for i in range(1, 10)))
        for topic, (_, app) in pairs.items():
            seen = []
            while retain and 9 not in dict(seen):
                seen.append((int(next_of(app, PUBLISH)[-1:]), app.first & 1))
            app.socket.sendall(unsubscribe(topic))
            while (got := app.read())[0] not in (0, UNSUBACK):
                seen += [(int(got[1][-1:]), app.first & 1)] if got[0] == PUBLISH else []
            assert got[0] == UNSUBACK, topic
            yield topic, seen


def test_no_retained_message_follows_a_newer_one_that_another_client_has_retained():
    for qos in 0, 1:
        for topic, seen in race_with_updates(f"replaced{qos}", qos, retain=True):
            numbers = [number for number, _ in seen]
            assert numbers == sorted(numbers), (topic, seen)


def test_the_flag_tells_a_retained_message_from_live_ones_that_may_overtake_it():
    for qos in 0, 1:
        for topic, seen in race_with_updates(f"passed{qos}", qos, retain=False):
            assert [number for number, flag in seen if flag] == [0], (topic, seen)


def test_a_long_burst_of_mixed_qos_keeps_its_order():
    kinds = [0] * 1500 + [1, 0] * 100 + [1]
    with client("watcher", -1) as watcher:
        watcher.subscribe("mixed/#", 0)
        for topic in names_in_each_set("mixed/{}", SETS):
            with client("mixer") as mixer:
                mixer.socket.sendall(b"".join(
                    publish(topic, b"%d" % i, qos, packet_id=1 + i % 250) for i, qos in enumerate(kinds)))
                assert [int(watcher.message()[0]) for _ in kinds] == list(range(len(kinds))), topic


def test_a_backlog_comes_first_after_its_subscription_is_lowered_to_qos_0():
    """The backlog is larger than what a set pushes at once, so a part waits in the gateway and a part in the inbox."""
    old, count, padding = 300, 600, " " * 10_000
    for number, topic in enumerate(names_in_each_set("lowered/{}", SETS)):
        is_clean = number % 2 == 0
        reader = Wire(cluster.nodes[-1], f"lowerer-{number}", clean=True, expiry=0 if is_clean else 60).accepted()
        with contextlib.closing(reader), client("source") as source:
            def send(numbers):
                for i in numbers:
                    source.publish(topic, f"{i}{padding}", i + 1)
                for _ in numbers:
                    next_of(source, PUBACK)

            reader.subscribe(topic, 1)
            send(range(old))
            reader.socket.sendall(subscribe(topic))
            early = []
            while (got := reader.read())[0] != SUBACK:
                early.append(got[1][2 + len(topic):])
            send(range(old, count))
            numbers = [int(rest[3:]) for rest in early]
            for rest in early:
                reader.send(PUBACK, int.from_bytes(rest[:2], "big"))
            while len(numbers) < count:
                payload, packet_id, qos, _ = reader.message()
                numbers.append(int(payload))
                assert qos == 0 or numbers[-1] < old, numbers[-1]
                if qos:
                    reader.send(PUBACK, packet_id)
            assert numbers == list(range(count)), topic


if __name__ == "__main__":
    for nodes, sets in ((1, 1), (3, SETS)):
        with LocalCluster.fresh(sys.argv[1], nodes, sets, overrides=STEADY_LEADERS) as cluster:
            run_tests(chosen_tests(sys.modules[__name__]), cluster)
