"""A trace, marked messages, sessions that an operator has changed, and an alarm."""
from released.deployment import Deployment
from released.mqtt import EVERY_PROPERTY, message
from released.report import Json, Report


def _soon(hub: Deployment, path: str, key: str, **wanted: object) -> Json:
    def found() -> list[Json]:
        return [one for one in hub.ask("GET", path)[key] if wanted.items() <= one.items()]

    Report().wait(found)
    return found()[0]


def fill(hub: Deployment) -> Json:
    hub.ask("PUT", "queues/alarming", {"max_messages": 1})
    hub.ask("POST", "queues/alarming/messages", {"payload": "fills it"})
    trace = hub.ask("POST", "traces", {"topic": "traced/#", "for_s": 3600})
    for client in ("steered", "ended"):
        with hub.connect(client) as session:
            session.subscribe("traced/kept", 1)
            session.subscribe("traced/dropped", 1)
    with hub.connect() as publisher:
        def is_traced() -> object:
            publisher.publish("traced/kept", b"cleared")
            return hub.ask("GET", "traces/messages")["messages"]

        Report().wait(is_traced)
        count = len(hub.ask("GET", "traces/messages")["messages"])
        publisher.publish("traced/kept", b"the last to be cleared")
        _soon(hub, "clients/steered", "inbox", payload="the last to be cleared")
        assert hub.ask("DELETE", "clients/steered/inbox")["cleared"] > count > 0
        hub.ask("DELETE", "clients/steered/subscriptions?filter=traced/dropped")
        hub.ask("DELETE", "clients/ended/session")
        publisher.publish("traced/kept", b"marked", 1, EVERY_PROPERTY)
    alarm = _soon(hub, "alarms", "alarms", id="queue_full/alarming")
    return {"trace": {key: trace[key] for key in ("id", "topic", "ends_ms")},
            "mark": _soon(hub, "traces/messages", "messages", payload_bytes=len(b"marked"))["id"],
            "alarm": {key: alarm[key] for key in ("id", "raised_ms")},
            "inbox": [message("traced/kept", b"marked", 1, EVERY_PROPERTY)]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    def alarms() -> list[Json]:
        listed = hub.ask("GET", "alarms")
        return [one for one in listed["alarms"] + listed["cleared"] if expected["alarm"].items() <= one.items()]

    def deliveries() -> list[Json]:
        stories = hub.ask("GET", f"traces/messages?message={expected['mark']}")["messages"]
        return [step for story in stories for step in story["steps"] if step["step"] == "delivered"][:1]

    report.expect_soon("traces", lambda: hub.ask("GET", "traces")["traces"], [expected["trace"]])
    report.expect_soon("alarms", alarms, [expected["alarm"]])
    report.expect_each("subscriptions", hub.ask("GET", "clients/steered")["subscriptions"], [{"filter": "traced/kept"}])
    with hub.connect("ended") as ended, hub.connect("steered") as steered:
        report.expect("a session that was ended", ended.present, False)
        report.wait(lambda: steered.poll().messages)
        report.expect_each("an inbox that was cleared", steered.messages, expected["inbox"])
    report.expect_soon("the mark of a message", deliveries, [{"subject": "steered"}])
