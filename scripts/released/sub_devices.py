"""What is stored from level 22 on: a device's gateway, its binding record, and the session of a gateway."""
import json

from released.deployment import Deployment
from released.report import Json, Report
from released.shadows import HASH, PASSWORD

GATEWAY, METER = "carrier/g1", "carried/m1"
DOWN = f"{METER}/down"


def fill(hub: Deployment) -> Json:
    hub.ask("PUT", "products/carrier", {"auth": ["password"]})
    hub.ask("PUT", "products/carried", {"auth": ["password"], "permissions": [
        {"effect": "allow", "action": "subscribe", "topics": ["${product}/${device}/down"]}]})
    hub.ask("PUT", f"devices/{GATEWAY}", {"passwords": [HASH]})
    hub.ask("PUT", f"devices/{METER}", {"gateway": GATEWAY})
    with hub.connect(GATEWAY, password=PASSWORD) as gateway:
        gateway.acknowledges = False
        gateway.publish("$sub-devices/online", json.dumps({"devices": [METER]}).encode())
        gateway.subscribe(DOWN, 1)
    with hub.connect() as app:
        app.publish(DOWN, b"waits")
    return {}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect("a device's gateway", hub.ask("GET", f"devices/{METER}").get("gateway"), GATEWAY)
    with hub.connect(GATEWAY, password=PASSWORD) as gateway:
        report.expect_soon("what waits for a sub-device", lambda: gateway.poll().messages,
                           [{"topic": DOWN, "payload": "waits"}])
