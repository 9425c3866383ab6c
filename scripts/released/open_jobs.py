"""A job that stays open, with a search and a placeholder, and an execution of AWS's jobs that has begun."""
import json

from released.deployment import Deployment
from released.report import Json, Report
from released.shadows import HASH, PASSWORD

JOB = "jobs/welcome"
FIRST, LATER = "charger/m", "charger/a"


def _execute(hub: Deployment, topic: str, request: Json) -> Json:
    """Returns the first device's command after its request."""
    with hub.connect(FIRST, password=PASSWORD) as connection:
        connection.publish(f"$aws/things/m/jobs/{topic}", json.dumps(request).encode())
    return dict(hub.ask("GET", f"devices/{FIRST}/commands")["commands"][0])


def _add(hub: Deployment, report: Report, device: str) -> None:
    hub.ask("PUT", f"devices/{device}", {"passwords": [HASH], "tags": {"site": "north"}})
    report.expect_soon("a device that joins an open job",
                       lambda: hub.ask("GET", f"devices/{device}/commands")["commands"],
                       [{"state": "pending", "payload": {"name": device.partition("/")[2]}}])


def fill(hub: Deployment) -> Json:
    report = Report()
    hub.ask("PUT", "products/charger", {"auth": ["password"], "commands": True, "dialect": "aws"})
    for node in hub.nodes:
        report.wait(lambda: node.get("/v1/products/charger")[0] == 200)
    hub.ask("PUT", JOB, {"product": "charger", "search": {"tag": ["site=n*"]}, "stay_open": True, "command": "greet",
                         "payload": {"name": "${device}"}})
    _add(hub, report, FIRST)
    begun = _execute(hub, "start-next", {"statusDetails": {"step": "1"}, "stepTimeoutInMinutes": 1_440})
    report.expect("an execution", begun, {"state": "running"})
    assert not report.faults, str(report)
    return {"job": hub.ask("GET", JOB)}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect("a job that stays open", hub.ask("GET", JOB), expected["job"])
    report.expect("the version and details of an execution",
                  _execute(hub, "welcome/update", {"status": "SUCCEEDED", "expectedVersion": 2}),
                  {"state": "succeeded", "result": {"step": "1"}})
    _add(hub, report, LATER)
    hub.ask("DELETE", f"devices/{LATER}")  # The check of the registry knows only what was stored.
