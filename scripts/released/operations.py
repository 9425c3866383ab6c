"""What is stored from level 22 on for operators: the record of a folder, and the silence of an alarm."""
from released.deployment import Deployment
from released.report import Json, Report

OBJECTS: Json = {"queue released": {"push.secret": "0a1b2c3d"}}


def fill(hub: Deployment) -> Json:
    hub.ask("PUT", "folders/released", {"objects": OBJECTS})
    silence = hub.ask("POST", "alarms/silences", {"alarm": "queue_old/none", "for_s": 30 * 86_400, "reason": "kept"})
    return {key: value for key, value in silence.items() if key != "raised"}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect("the objects of a folder", [one["objects"] for one in hub.ask("GET", "folders")["folders"]],
                  [OBJECTS])
    report.expect("a silence", hub.ask("GET", "alarms").get("silences"), [expected])
