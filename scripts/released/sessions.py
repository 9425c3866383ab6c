"""Sessions that are away: their subscriptions, shared ones too, and their inboxes."""
from released.deployment import Deployment
from released.mqtt import EVERY_PROPERTY, NO_LOCAL, RETAIN_AS_PUBLISHED, SUBSCRIPTION_ID, by_topic, message
from released.registry import PASSWORD
from released.report import Json, Report

PAYLOADS = [b"", "21 °C, 晴れ".encode(), b'{"n": 1}', bytes(range(256)), bytes(range(256)) * 800]


def _fill_session(hub: Deployment, client: str, version: int, options: list[int], password: str = "") -> Json:
    session: Json = {"client": client, "version": version, "password": password, "subscriptions": [], "inbox": []}
    publishes = []
    with hub.connect(client, version, password=password) as connection:
        if not password:
            connection.subscribe("to/everybody", 1)
        for number, option in enumerate(options):
            topic, granted = f"{client}/{number}/naïve", option & 3
            identifier = bytes([SUBSCRIPTION_ID, 100 + number]) if version == 5 and number % 2 else b""
            connection.subscribe(f"{client}/{number}/" + ("+", "#", "naïve")[number % 3], option, identifier)
            session["subscriptions"].append({
                "no_local": bool(option & NO_LOCAL),
                "delivers": message(topic, b"probe", granted, identifier, bool(option & RETAIN_AS_PUBLISHED))})
            for count, payload in enumerate(PAYLOADS if granted else []):
                qos, properties = 1 + count % 2, EVERY_PROPERTY if count > 1 else b""
                publishes.append((topic, payload, qos, properties))
                told = properties + identifier if version == 5 else b""
                session["inbox"].append(message(topic, payload, min(qos, granted), told))
    with hub.connect() as publisher:
        for publish in publishes:
            publisher.publish(*publish)
    return session


def fill(hub: Deployment) -> Json:
    sessions = [_fill_session(hub, "away/v3", 4, [0, 1, 2]),
                _fill_session(hub, "away/五", 5, [0, 1, 2, 1 | NO_LOCAL, 2 | RETAIN_AS_PUBLISHED]),
                _fill_session(hub, "away/backlog", 5, [1])]
    with hub.connect() as publisher:
        for first in range(0, 2000, 100):
            batch = [b"%d" % number for number in range(first, first + 100)]
            publisher.publish_at_once("away/backlog/0/n", batch)
            sessions[-1]["inbox"] += [message("away/backlog/0/n", payload, 1) for payload in batch]
        for payload in PAYLOADS:  # one stored body that several inboxes refer to
            publisher.publish("to/everybody", payload)
            for session in sessions:
                session["inbox"].append(message("to/everybody", payload, 1))
    return {"sessions": [*sessions, _fill_session(hub, "meter/password", 5, [1], PASSWORD)]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    for session in expected["sessions"]:
        client, inbox = session["client"], session["inbox"]
        probes = [subscription["delivers"] for subscription in session["subscriptions"]]
        with hub.connect(client, session["version"], password=session["password"]) as own, hub.connect() as other:
            report.expect(f"session {client}", own.present, True)
            report.wait(lambda: len(own.poll().messages) >= len(inbox))
            report.expect_each(f"inbox of {client}", by_topic(own.messages), by_topic(inbox))
            own.messages.clear()
            for subscription, probe in zip(session["subscriptions"], probes):
                if subscription["no_local"]:
                    own.publish(probe["topic"], b"its own")
                other.publish(probe["topic"], b"probe", 2, retain=True)
            report.wait(lambda: len(own.poll().messages) >= len(probes))
            report.expect_each(f"subscriptions of {client}", by_topic(own.messages), by_topic(probes))


def fill_shared(hub: Deployment) -> Json:
    for version in (4, 5):
        with hub.connect(f"worker/{version}", version) as member:
            member.subscribe("$share/workers/jobs/all/+", 2)
    jobs = [(f"jobs/all/{number}", b"job", 1 + number % 2) for number in range(10)]
    with hub.connect() as publisher:
        for job in jobs:
            publisher.publish(*job)
    return {"messages": [message(*job) for job in jobs]}


def check_shared(hub: Deployment, expected: Json, report: Report) -> None:
    wanted = [*expected["messages"], message("jobs/all/new", b"probe", 2)]
    with hub.connect("worker/4", 4) as first, hub.connect("worker/5") as second, hub.connect() as publisher:
        report.expect("members of a shared subscription", [first.present, second.present], [True, True])
        publisher.publish("jobs/all/new", b"probe", 2)
        report.wait(lambda: len(first.poll().messages + second.poll().messages) >= len(wanted))
        report.expect_each("shared subscription", by_topic(first.messages + second.messages), by_topic(wanted))
