"""The events that a set keeps of a device, and a device that was erased."""
import urllib.parse

from released.deployment import Deployment
from released.report import Json, Report
from released.shadows import HASH, PASSWORD

TOLD, WITNESS, ERASED = "storied/told", "storied/witness", "storied/erased"


def _causes(hub: Deployment) -> list[str]:
    events = hub.ask("GET", f"clients/{urllib.parse.quote(TOLD, safe='')}/history")["events"]
    return sorted({one["cause"] for one in events})


def fill(hub: Deployment) -> Json:
    own_topics = {"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"]}
    hub.ask("PUT", "products/storied", {"auth": ["password"], "permissions": [own_topics]})
    for device in (TOLD, WITNESS, ERASED):
        hub.ask("PUT", f"devices/{device}", {"passwords": [HASH]})
    hub.connect(TOLD, password=PASSWORD).socket.close()
    Report().wait(lambda: len(_causes(hub)) == 2)
    with hub.connect(ERASED, password=PASSWORD) as erased:
        erased.publish(f"{ERASED}/state", b"on", retain=True)
    erasure = hub.ask("POST", f"devices/{ERASED}/erase", {})["erasure"]
    # Events are stored with last seen, so those above are stored when a later device has been seen.
    hub.connect(WITNESS, password=PASSWORD).socket.close()
    Report().wait(lambda: hub.ask("GET", f"devices/{WITNESS}")["last_seen_ms"])
    return {"causes": _causes(hub), "erasure": erasure}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect_soon("the history of a device", lambda: _causes(hub), expected["causes"])
    report.expect("the number of an erasure", [hub.ask("GET", "erasure")["erasure"]], [expected["erasure"]])
    report.expect("the retained messages of an erased device",
                  hub.ask("GET", "retained?filter=storied/%23")["retained"], [])
