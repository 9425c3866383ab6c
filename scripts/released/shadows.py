"""Shadows, commands in several states, a job in its first stage, and their rights."""
import json

from released.access import Bearer
from released.deployment import Deployment
from released.mqtt import DAY_S
from released.registry import OTHER_HASHES
from released.report import Json, Report

PASSWORD, HASH = OTHER_HASHES["generated"]
FLEET = [f"pump/p{number}" for number in range(8)]
ONE = "pump/one"
SHADOWS = [f"{ONE}/shadow", f"{ONE}/shadow?name=motor", *(f"{device}/shadow" for device in FLEET)]
JOB = "jobs/update"


def _say(hub: Deployment, device: str, topic: str, payload: object) -> None:
    with hub.connect(device, password=PASSWORD) as connection:
        connection.publish(f"{device}/{topic}", json.dumps(payload).encode())


def _shadows(hub: Deployment) -> list[Json]:
    return [{key: value for key, value in hub.ask("GET", f"devices/{path}").items() if key != "timestamp"}
            for path in SHADOWS]


def _commands(hub: Deployment, device: str) -> list[Json]:
    return list(hub.ask("GET", f"devices/{device}/commands")["commands"])


def _await_job(hub: Deployment, report: Report, **counts: int) -> None:
    report.expect_soon("the counts of a job", lambda: [hub.ask("GET", JOB)["devices"]], [counts])


def _answer_job(hub: Deployment, report: Report, device: str, outcome: str) -> None:
    report.expect_soon("the command of a job", lambda: _commands(hub, device), [{"job": "update", "state": "pending"}])
    _say(hub, device, f"$commands/{hub.ask('GET', JOB)['command_id']}/{outcome}", outcome)


def _fill_commands(hub: Deployment) -> None:
    for name in ("cancelled", "expires", "failed", "pending", "running", "succeeded"):
        body = {"id": name, "name": "reboot", "payload": {"why": "größe"}, "expiry_s": 10 * DAY_S}
        assert hub.nodes[0].post(f"/v1/devices/{ONE}/commands", body)[0] == 202
        if name in ("failed", "running", "succeeded"):
            _say(hub, ONE, f"$commands/{name}/{name}", {"step": 2})
    hub.ask("DELETE", f"devices/{ONE}/commands/cancelled")


def fill(hub: Deployment) -> Json:
    report = Report()
    hub.ask("PUT", "products/pump", {"auth": ["password"], "shadows": True, "commands": True})
    hub.ask("PUT", "products/thing",
            {"auth": ["x509"], "shadows": True, "dialect": "aws", "devices_set_desired": False})
    for node in hub.nodes:
        report.wait(lambda: node.get("/v1/products/thing")[0] == 200)
    for device in (ONE, *FLEET):
        hub.ask("PUT", f"devices/{device}", {"passwords": [HASH], "tags": {"site": "a" if device in FLEET else "b"}})
    for path in (*SHADOWS, f"{ONE}/shadow?name=deleted"):
        hub.ask("PATCH", f"devices/{path}", {"state": {"desired": {"of": path, "light": {"on": True, "at": [1, 2.5]}}}})
    hub.ask("DELETE", f"devices/{ONE}/shadow?name=deleted")
    _say(hub, ONE, "$shadow/update", {"state": {"reported": {"light": {"on": True}, "größe": 1}}, "version": 1})
    _fill_commands(hub)
    hub.ask("PUT", JOB, {"product": "pump", "tags": {"site": "a"}, "command": "update", "payload": {"to": 2},
                         "stages": [50, 100], "stage_wait_s": DAY_S, "failures_percent_max": 50})
    for device in FLEET[:4] if hub.level >= 21 else []:  # The first stage admits those that appear.
        with hub.connect(device, password=PASSWORD) as connection:
            connection.subscribe(f"{device}/$commands/+/request", 1)
            report.wait(lambda: connection.poll().messages)
    for device, outcome in zip(FLEET, ("succeeded", "failed")):
        _answer_job(hub, report, device, outcome)
    _await_job(hub, report, queued=4, pending=2, succeeded=1, failed=1)
    assert not report.faults, str(report)
    rights = {"read_shadows": ["pump/*"], "write_shadows": [FLEET[0]], "call_devices": [ONE]}
    return {"shadows": _shadows(hub), "commands": _commands(hub, ONE), "job": hub.ask("GET", JOB),
            "devices": hub.ask("GET", f"{JOB}/devices")["devices"],
            "token": hub.ask("POST", "tokens", {"role": "app", **rights})["token"]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect_each("shadows", _shadows(hub), expected["shadows"])
    report.expect("the version of a deleted shadow",
                  hub.ask("PATCH", f"devices/{ONE}/shadow?name=deleted", {"state": {"desired": {"a": 1}}}),
                  {"version": 3})
    app = Bearer(hub.nodes[0], expected["token"])
    report.expect_soon("rights to devices", lambda: [app.get(f"/v1/devices/{device}/{what}")[0]
                                                     for what in ("shadow", "commands") for device in (ONE, FLEET[0])],
                       [200, 200, 200, 403])
    report.expect_each("commands", _commands(hub, ONE), expected["commands"])
    with hub.connect(ONE, password=PASSWORD) as device:
        device.subscribe(f"{ONE}/$commands/+/request", 1)
        report.expect_soon("retained requests", lambda: sorted({one["topic"] for one in device.poll().messages}),
                           [f"{ONE}/$commands/{name}/request" for name in ("expires", "pending", "running")])
        device.publish(f"{ONE}/$commands/pending/succeeded", b"7")
    report.expect("an answer", hub.ask("GET", f"devices/{ONE}/commands/pending"), {"state": "succeeded", "result": 7})
    report.expect("a job", hub.ask("GET", JOB), expected["job"])
    report.expect_each("the devices of a job", hub.ask("GET", f"{JOB}/devices")["devices"], expected["devices"])
    for name in FLEET[2:]:
        _answer_job(hub, report, name, "succeeded")
    _await_job(hub, report, all=8, succeeded=7, failed=1)
    report.expect_soon("the end of a job", lambda: [hub.ask("GET", JOB)["state"]], ["finished"])


def check_later(hub: Deployment, expected: Json, report: Report) -> None:
    if expected:
        report.expect_soon("the timers of commands", lambda: _commands(hub, ONE),
                           [{"id": "expires", "state": "expired"}, {"id": "running", "state": "timed_out"}])
