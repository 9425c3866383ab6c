"""The time at which a device was last seen."""
from released.deployment import Deployment
from released.report import Json, Report
from released.shadows import HASH, PASSWORD

SEEN, NEVER = "seen/once", "seen/never"
# The end of the connection may be reported after fill() has read the time of its beginning.
LATER_MAX_MS = 120_000


def _last_seen_ms(hub: Deployment, device: str) -> int:
    return int(hub.ask("GET", f"devices/{device}")["last_seen_ms"] or 0)


def fill(hub: Deployment) -> Json:
    hub.ask("PUT", "products/seen", {"auth": ["password"]})
    for device in (SEEN, NEVER):
        hub.ask("PUT", f"devices/{device}", {"passwords": [HASH]})
    hub.connect(SEEN, password=PASSWORD).socket.close()
    Report().wait(lambda: _last_seen_ms(hub, SEEN))
    at_ms = _last_seen_ms(hub, SEEN)
    assert at_ms, f"{SEEN} has connected, but has no last_seen_ms"
    return {"last_seen_ms": at_ms}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    def is_as_stored() -> list[bool]:
        return [0 <= _last_seen_ms(hub, SEEN) - expected["last_seen_ms"] <= LATER_MAX_MS]

    report.expect_soon("when a device was last seen", is_as_stored, [True])
    report.expect("devices that were never seen", hub.ask("GET", "devices?product=seen&seen=false")["devices"],
                  [{"key": NEVER, "last_seen_ms": None}])
