"""A paused sink of InfluxDB with its backlog, and deliveries that ended as a range."""
import json

from released.deployment import LINK_ADDRESS, Deployment
from released.mqtt import YEAR_S
from released.report import Json, Report

COUNT = 20
# Nothing listens there, and nothing is sent there while the sink is paused.
METRICS: Json = {"sink": "metrics", "type": "influxdb", "url": f"http://{LINK_ADDRESS.format(9)}", "database": "plant",
                 "retry": {"max_age_s": YEAR_S}}
RULES: list[Json] = [
    METRICS, {"sink": "shown", "type": "console"},
    {"id": "measure", "sql": "SELECT payload.n AS n FROM 'measure'",
     "actions": [{"influxdb": {"sink": "metrics", "tags": {"site": "früh"}}}, {"console": {"sink": "shown"}}]}]


def _expect(hub: Deployment, report: Report, kind: str, sink: str, **wanted: object) -> None:
    report.expect_soon(kind, lambda: [hub.nodes[0].get(f"/v1/sinks/{sink}")[1]], [wanted])


def fill(hub: Deployment) -> Json:
    report = Report()
    began_s = hub.now_s()
    for sink in ("metrics", "shown"):
        hub.ask("POST", f"sinks/{sink}/pause", {})
    with hub.connect() as publisher:
        for number in range(COUNT):
            publisher.publish("measure", json.dumps({"n": number}).encode(), 2)
    hub.ask("POST", "sinks/shown/resume", {})
    _expect(hub, report, "a resumed sink", "shown", delivered=COUNT)
    assert not report.faults, str(report)
    return {"paused": hub.ask("GET", "sinks/metrics")["paused"], "made_s": [began_s - 60, hub.now_s() + 60]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    _expect(hub, report, "a paused sink", "metrics", state="paused", paused=expected["paused"], backlog=COUNT, failed=0)
    _expect(hub, report, "a range of deliveries", "shown", state="ok", delivered=COUNT, backlog=0)


def check_later(hub: Deployment, expected: Json, report: Report) -> None:
    """It replaces the rules, so it comes after the other parts."""
    text = json.dumps(METRICS | {"url": hub.service.url})
    files = [{"name": "rules.json", "text": text}]
    version = hub.ask("PUT", "rules?confirm=true", {"files": files})["active"]
    report.wait(lambda: hub.evaluates(version))
    hub.ask("POST", "sinks/metrics/resume", {})
    first_s, last_s = expected["made_s"]

    def points() -> list[list[object]]:
        return [[series, fields.split(",")[0], first_s <= int(time[:10]) <= last_s]
                for series, fields, time in map(str.split, dict.fromkeys(hub.service.lines))]

    report.expect_soon("its backlog", points, [["measure,site=früh", f"n={number}", True] for number in range(COUNT)])
