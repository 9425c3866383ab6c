"""All that a hub is given to store. A part's `fill` returns what its checks are later given as expected."""
from typing import Callable, Sequence

from released import (access, ages, completed, covers, device_time, exchanges, files, firmware_reports, history,
                      identities, insight, last_seen, load, lowered, open_jobs, operations, owners, pages, parking,
                      queue_service, queues, registry, retained, rule_state, rules, runs, sessions, shadows, sinks,
                      splits, spreading, streams, sub_devices, users)
from released.deployment import Deployment
from released.mqtt import DAY_S
from released.report import Json, Report

Check = Callable[[Deployment, Json, Report], None]

# Each part, with the level of the first release that can store it. Rules and devices are early because others use
# them. Spreading is before them because it waits for the sinks, and the audit log is last because others write to it.
FILLS = {"spreading": (21, spreading.fill), "rules": (0, rules.fill), "users": (12, users.fill),
         "shadows": (12, shadows.fill), "owners": (21, owners.fill), "last_seen": (21, last_seen.fill),
         "history": (22, history.fill),
         "lowered": (21, lowered.fill), "identities": (22, identities.fill), "ages": (22, ages.fill),
         "sub_devices": (22, sub_devices.fill), "open_jobs": (22, open_jobs.fill),
         "firmware_reports": (22, firmware_reports.fill),
         "registry": (0, registry.fill), "sessions": (0, sessions.fill), "shared": (0, sessions.fill_shared),
         "exchanges": (0, exchanges.fill), "retained": (0, retained.fill), "queues": (0, queues.fill),
         "queue_service": (5, queue_service.fill), "insight": (5, insight.fill), "rule_state": (5, rule_state.fill),
         "device_time": (12, device_time.fill), "runs": (12, runs.fill), "pages": (12, pages.fill),
         "files": (22, files.fill),
         "streams": (12, streams.fill), "sinks": (12, sinks.fill), "parking": (21, parking.fill),
         "operations": (22, operations.fill),
         "splits": (12, splits.fill), "completed": (0, completed.fill), "access": (0, access.fill)}
CHECKS: dict[str, Check] = {
    "rules": rules.check, "registry": registry.check, "sessions": sessions.check, "shared": sessions.check_shared,
    "exchanges": exchanges.check, "retained": retained.check, "queues": queues.check, "access": access.check,
    "load": load.check, "queue_service": queue_service.check, "insight": insight.check,
    "rule_state": rule_state.check, "device_time": device_time.check, "runs": runs.check,
    "last_seen": last_seen.check, "lowered": lowered.check, "identities": identities.check, "ages": ages.check,
    "sub_devices": sub_devices.check, "open_jobs": open_jobs.check, "firmware_reports": firmware_reports.check,
    "files": files.check,
    "operations": operations.check,
    "history": history.check,
    "users": users.check, "pages": pages.check, "streams": streams.check, "splits": splits.check,
    "shadows": shadows.check, "sinks": sinks.check, "parking": parking.check, "owners": owners.check,
    "completed": completed.check, "spreading": spreading.check, "covers": covers.check}
# The last two replace the rules.
LATER_CHECKS: dict[str, Check] = {"device_time": device_time.check_later, "queues": queues.check_later,
                                  "retained": retained.check_later, "rule_state": rule_state.check_later,
                                  "shadows": shadows.check_later, "sinks": sinks.check_later,
                                  "parking": parking.check_later}


def fill(hub: Deployment, first: Sequence[str] = ()) -> Json:
    """Stores every part that the hub's program knows, beginning with those that `first` names."""
    names = sorted(FILLS, key=lambda name: name not in first)
    return {name: FILLS[name][1](hub) for name in names if FILLS[name][0] <= hub.level}


def _run(hub: Deployment, checks: dict[str, Check], contents: Json, report: Report) -> None:
    for name, part in checks.items():
        try:
            part(hub, contents[name], report)
        except (AssertionError, OSError) as error:
            report.fault(name, f"the check could not go on: {error}")


def check_now(hub: Deployment, contents: Json, report: Report) -> None:
    """Looks for all that a running hub can show at once, and uses it up."""
    _run(hub, {name: CHECKS[name] for name in contents}, contents, report)


def check_later(hub: Deployment, contents: Json, report: Report) -> None:
    """Restarts the hub 16 days later, looks for the leases, delays, timers and will that are due, and stops the hub."""
    for later_s in (16 * DAY_S, 660):  # For ten minutes after a gap, nothing expires.
        hub.stop()
        hub.set_clock(hub.now_s() + later_s)
        hub.start()
    _run(hub, {name: part for name, part in LATER_CHECKS.items() if name in contents}, contents, report)
    hub.stop()


def check(hub: Deployment, contents: Json, report: Report) -> None:
    check_now(hub, contents, report)
    check_later(hub, contents, report)
