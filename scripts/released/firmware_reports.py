"""An update of a device of the dialect tencent, which was offered again and is running."""
import json

from released.deployment import Deployment
from released.report import Json, Report
from released.shadows import HASH, PASSWORD

PRODUCT = "ABCDE12345"
DEVICE = f"{PRODUCT}/d1"


def _tell(hub: Deployment, kind: str, report: Json) -> Json:
    """Returns the device's command and reported state after its report."""
    with hub.connect(DEVICE, password=PASSWORD) as connection:
        connection.publish(f"$ota/report/{DEVICE}", json.dumps({"type": kind, "report": report}).encode())
    return _stored(hub)


def _stored(hub: Deployment) -> Json:
    return {"command": hub.ask("GET", f"devices/{DEVICE}/commands/update"),
            "shadow": hub.ask("GET", f"devices/{DEVICE}/shadow")["state"]}


def fill(hub: Deployment) -> Json:
    report = Report()
    hub.ask("PUT", f"products/{PRODUCT}",
            {"auth": ["password"], "shadows": True, "commands": True, "dialect": "tencent"})
    for node in hub.nodes:
        report.wait(lambda: node.get(f"/v1/products/{PRODUCT}")[0] == 200)
    hub.ask("PUT", f"devices/{DEVICE}", {"passwords": [HASH]})
    command = {"id": "update", "name": "firmware", "expiry_s": 2_592_000,
               "payload": {"url": "https://files.example/fw", "size": 1, "md5": "ab" * 16, "version": "2"}}
    assert hub.nodes[0].post(f"/v1/devices/{DEVICE}/commands", command)[0] == 202
    _tell(hub, "report_version", {"version": "1"})
    stored = _tell(hub, "report_progress", {"version": "2", "progress": {"state": "burning"}})
    report.expect("an update", stored, {"command": {"state": "running"}, "shadow": {"reported": {"firmware": "1"}}})
    assert not report.faults, str(report)
    return stored


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect("an update that is running", _stored(hub), expected)
    report.expect("an update after the reboot", _tell(hub, "report_version", {"version": "2"}),
                  {"command": {"state": "succeeded"}, "shadow": {"reported": {"firmware": "2"}}})
