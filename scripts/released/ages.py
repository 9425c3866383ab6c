"""What is stored from level 22 on about ages: whether a stream's retention was written, and a queue's choices."""
from released.deployment import Deployment
from released.report import Json, Report

WEEK_MS = 7 * 86_400_000
STREAMS: dict[str, Json] = {"default": {"partitions": 1}, "written": {"partitions": 1, "retention_ms": WEEK_MS}}


def fill(hub: Deployment) -> Json:
    for kind, settings in STREAMS.items():
        hub.ask("PUT", f"streams/week-{kind}", settings)
    hub.ask("PUT", "queues/at-most-once", {"allow_qos0": True})
    return {}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    for kind in STREAMS:
        report.expect(f"a {kind} week", hub.ask("GET", f"streams/week-{kind}").get("retention_kind"), kind)
    report.expect("a queue that allows QoS 0", hub.ask("GET", "queues/at-most-once").get("allow_qos0"), True)
