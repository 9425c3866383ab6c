"""What a rule has failed on, and a parked delivery with its original."""
import json

from released.deployment import LINK_ADDRESS, Deployment
from released.report import Json, Report

SQL = "FOREACH payload AS e DO {} AS n FROM 'parts'"
TO_SINK: Json = {"http": {"sink": "gone"}}
# Nothing listens there.
RULES: list[Json] = [
    {"sink": "gone", "url": f"http://{LINK_ADDRESS.format(9)}", "retry": {"max_attempts": 1}, "keep_original": True},
    {"id": "doubles", "sql": SQL.format("e * 2"), "actions": [TO_SINK]}]
QUEUES = {"parked.rule.doubles": "rule:doubles", "parked.sink.gone": "sink:gone"}


def _expect_parked(hub: Deployment, report: Report) -> None:
    for queue, source in QUEUES.items():
        def read(path: str = f"/v1/queues/{queue}/messages") -> object:
            return hub.nodes[0].get(path)[1].get("messages", [])
        report.expect_soon("parked messages", read, [{"source": source, "topic": "parts"}])


def fill(hub: Deployment) -> Json:
    with hub.connect() as publisher:
        publisher.publish("parts", b'[1, "2"]', 2)
    report = Report()
    _expect_parked(hub, report)
    assert not report.faults, str(report)
    return {}


def check(hub: Deployment, _expected: Json, report: Report) -> None:
    _expect_parked(hub, report)


def check_later(hub: Deployment, _expected: Json, report: Report) -> None:
    """It replaces the rules, so it comes after the other parts."""
    mended = {"id": "doubles", "sql": SQL.format("int(e) * 3"), "actions": [{"queue": {"name": "tripled"}}]}
    files = [{"name": "rules.json", "text": json.dumps(mended)}]
    version = hub.ask("PUT", "rules?confirm=true", {"files": files})["active"]
    report.wait(lambda: hub.evaluates(version))
    for queue in QUEUES:
        hub.nodes[0].post(f"/v1/queues/{queue}/redrive", {})

    def made() -> list[str]:
        messages = hub.nodes[0].get("/v1/queues/tripled/messages")[1].get("messages", [])
        return sorted(one["payload"] for one in messages)

    report.expect_soon("their redrive", made, ['{"n":3}', '{"n":6}'])
