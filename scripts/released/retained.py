"""Retained messages, and a delayed will that becomes one when it is due."""
from raw_client import Will
from released.deployment import Deployment
from released.mqtt import DAY_S, EVERY_PROPERTY, EXPIRY, WILL_DELAY, by_topic, message, seconds
from released.report import Json, Report
from released.sessions import PAYLOADS


def fill(hub: Deployment) -> Json:
    kept = [(f"kept/{number}/größe", payload, 1 + number % 2, EVERY_PROPERTY if number % 3 else b"")
            for number, payload in enumerate(PAYLOADS[1:] * 2)]
    kept.append(("kept/timed/expires", b"for ten days", 1, seconds(EXPIRY, 10 * DAY_S)))
    with hub.connect() as publisher:
        for topic, payload, qos, properties in [*kept, ("kept/cleared", b"", 1, b"")]:
            publisher.publish(topic, b"replaced", retain=True)
            publisher.publish(topic, payload, qos, properties, retain=True)
    will = Will("kept/timed/will", "farewell", 1, True, seconds(WILL_DELAY, 10 * DAY_S))
    hub.connect("away/mortal", will=will).socket.close()
    return {"now": [message(*one, retain=True) for one in kept],
            "later": [message("kept/timed/will", b"farewell", 1, retain=True)]}


def _expect(hub: Deployment, report: Report, kind: str, topic_filter: str, wanted: list[Json]) -> None:
    with hub.connect() as reader:
        reader.subscribe(topic_filter, 2)
        report.wait(lambda: len(reader.poll().messages) >= len(wanted))
        reader.publish("to/nobody", b"")  # a round trip, in which a message too many can arrive
        report.expect_each(kind, by_topic(reader.messages), by_topic(wanted))


def check(hub: Deployment, expected: Json, report: Report) -> None:
    _expect(hub, report, "retained messages", "kept/#", expected["now"])


def check_later(hub: Deployment, expected: Json, report: Report) -> None:
    with hub.connect() as watcher:  # a will that is published during a SUBSCRIBE may come both live and retained
        watcher.subscribe("kept/timed/will", 1)
        report.wait(lambda: watcher.poll().messages)
    _expect(hub, report, "will and expiry", "kept/timed/#", expected["later"])
