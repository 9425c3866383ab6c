"""All that a hub is given to store. A part's `fill` returns what its checks are later given as expected."""
from typing import Callable

from released import (access, ages, device_time, exchanges, identities, insight, last_seen, load, lowered, owners,
                      pages, parking, queue_service, queues, registry, retained, rule_state, rules, runs, sessions,
                      shadows, sinks, splits, streams, users)
from released.deployment import Deployment
from released.mqtt import DAY_S
from released.report import Json, Report

Check = Callable[[Deployment, Json, Report], None]

# Rules and devices are first because others use them; the audit log is last because others write to it.
FILLS = {"rules": rules.fill, "users": users.fill, "shadows": shadows.fill, "owners": owners.fill,
         "last_seen": last_seen.fill, "lowered": lowered.fill, "identities": identities.fill, "ages": ages.fill,
         "registry": registry.fill, "sessions": sessions.fill, "shared": sessions.fill_shared,
         "exchanges": exchanges.fill, "retained": retained.fill, "queues": queues.fill,
         "queue_service": queue_service.fill, "insight": insight.fill, "rule_state": rule_state.fill,
         "device_time": device_time.fill, "runs": runs.fill, "pages": pages.fill, "streams": streams.fill,
         "sinks": sinks.fill, "parking": parking.fill, "splits": splits.fill, "access": access.fill}
CHECKS: dict[str, Check] = {
    "rules": rules.check, "registry": registry.check, "sessions": sessions.check, "shared": sessions.check_shared,
    "exchanges": exchanges.check, "retained": retained.check, "queues": queues.check, "access": access.check,
    "load": load.check, "queue_service": queue_service.check, "insight": insight.check,
    "rule_state": rule_state.check, "device_time": device_time.check, "runs": runs.check,
    "last_seen": last_seen.check, "lowered": lowered.check, "identities": identities.check, "ages": ages.check,
    "users": users.check, "pages": pages.check, "streams": streams.check, "splits": splits.check,
    "shadows": shadows.check, "sinks": sinks.check, "parking": parking.check, "owners": owners.check}
# The last two replace the rules.
LATER_CHECKS: dict[str, Check] = {"device_time": device_time.check_later, "queues": queues.check_later,
                                  "retained": retained.check_later, "rule_state": rule_state.check_later,
                                  "shadows": shadows.check_later, "sinks": sinks.check_later,
                                  "parking": parking.check_later}


def fill(hub: Deployment) -> Json:
    return {name: part(hub) for name, part in FILLS.items()}


def check(hub: Deployment, contents: Json, report: Report) -> None:
    """Looks for the contents in a running hub, uses them up, and stops the hub.

    The hub is restarted 16 days later on the way: leases, delays, timers and the will show only when they are due.
    """
    def run(name: str, part: Check) -> None:
        try:
            part(hub, contents[name], report)
        except (AssertionError, OSError) as error:
            report.fault(name, f"the check could not go on: {error}")

    for name in contents:
        run(name, CHECKS[name])
    for later_s in (16 * DAY_S, 660):  # For ten minutes after a gap, nothing expires.
        hub.stop()
        hub.set_clock(hub.now_s() + later_s)
        hub.start()
    for name, later in LATER_CHECKS.items():
        if name in contents:
            run(name, later)
    hub.stop()
