"""The owners of a retained message, a session and a record, and a quota."""
from released.deployment import UNAVAILABLE, Deployment
from released.mqtt import Connection
from released.registry import PASSWORD, password_hash
from released.report import Json, Report

DEVICE = "owned/d1"
LISTENER = 1  # of devices with passwords


def _holdings(hub: Deployment, owner: str) -> dict[str, int]:
    owners = hub.nodes[0].get(f"/v1/usage?owner={owner}")[1].get("owners", [])
    return {holding["budget"]: holding["used"] for one in owners for holding in one["holdings"]}


def fill(hub: Deployment) -> Json:
    hub.ask("PUT", "products/owned", {
        "auth": ["password"], "permissions": [{"effect": "allow", "action": "both", "topics": ["owned/#"]}]})
    hub.ask("PUT", f"devices/{DEVICE}", {"passwords": [password_hash()]})
    hub.ask("PUT", "quotas/owned", {"sessions": 5, "per_device": {"retained_messages": 3}})

    def has_retained() -> bool:
        with Connection(hub.next_node().ports()["listeners"][LISTENER]["port"], 5) as device:
            code = device.connect(DEVICE, None, PASSWORD)
            if code == 0:
                device.publish("owned/d1/status", b"online", retain=True)
            assert code == 0 or code in UNAVAILABLE, code
            return code == 0

    Report().wait(has_retained)
    return {"retained_messages": 1, "sessions": 1, "devices": 1}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    def read() -> object:
        held = _holdings(hub, "owned")
        return [{budget: held.get(budget) for budget in expected}]

    report.expect_soon("what a product holds", read, [expected])
    report.expect("a quota", hub.ask("GET", "quotas/owned").get("per_device"), {"retained_messages": 3})
