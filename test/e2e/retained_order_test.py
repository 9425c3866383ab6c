"""A retained message from another set precedes what is published after the SUBACK: retained_order_test.py PROGRAM"""
import contextlib
import sys

from hub import Hub
from raw_client import PUBLISH, packet, text
from released.mqtt import Connection
from runner import chosen_tests, run_tests

SETS = 4


def logged_in(hub, name):
    client = Connection(hub.tcp, 4)
    assert client.connect(name, None, "") == 0
    return client


def payloads_of(app, count):
    while len(app.messages) < count:
        app._take()
    return [one["payload"] for one in app.messages]


def race(qos, filter_of):
    """The first subscriber in each set brings the interest in the filter, and the others find it there.

    Every subscriber has each publish before the next one subscribes. A copy that is still on its way to a set would
    reach the new subscriber too, and the order is not promised for what was published before the SUBACK.
    """
    with Hub(sys.argv[1], config={"cluster": {"sets": SETS}}) as hub, logged_in(hub, "") as sensor:
        for number in range(8):
            topic = f"site{number}/door/state"
            sensor.publish(topic, b"old", retain=True)
            with contextlib.ExitStack() as stack:
                apps, published = [], []
                for place in range(2 * SETS):
                    apps.append(stack.enter_context(logged_in(hub, f"app-{number}-{place}")))
                    published.append(f"new {place}")
                    apps[-1].subscribe(filter_of(topic), qos)
                    if qos == 0:
                        sensor.send(packet(PUBLISH << 4, text(topic) + published[-1].encode()))
                    else:
                        sensor.publish(topic, published[-1].encode(), qos)
                    for first, app in enumerate(apps):
                        expected = ["old", *published[first:]]
                        assert payloads_of(app, len(expected)) == expected, (topic, first, app.messages)


def test_a_topic_at_qos_0():
    race(0, lambda topic: topic)


def test_a_wildcard_at_qos_0():
    race(0, lambda topic: topic.replace("door", "+"))


def test_a_wildcard_at_qos_1():
    race(1, lambda topic: topic.replace("door", "+"))


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
