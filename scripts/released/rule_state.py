"""The keys of rules with memory, their timers and windows, and a canary.

The part `rules` applies these rules and begins the canary.
"""
import json

from hub import wait_until
from released.deployment import Deployment
from released.mqtt import YEAR_S
from released.report import Json, Report

QUEUE = "remembered"
QUERIES = {
    "values": "counter() AS n, counter(payload.t) AS total, previous(payload.t) AS before, changed(payload.on) AS other"
              " FROM 'kept-by-key/#' DISTINCT BY payload.t",
    "once": "payload.t AS t FROM 'kept-by-key/#' WHERE once_per('10d')",
    "held": "payload.t AS t FROM 'kept-by-key/#' WHERE held_for(payload.on, '15d')",
    "absent": "payload.t AS t FROM 'kept-by-key/#' WHERE absent_for('14d')",
    "sliding": "count(*) AS n, max(payload.t) AS most FROM 'kept-by-key/#' GROUP BY topic, sliding('1d')",
    # By its own time, so that the window stays open for ten days whatever the hour is.
    "window": "count(*) AS n, sum(payload.t) AS total, first(payload.t) AS oldest, median(payload.t) AS middle"
              " FROM 'kept-by-key/#' GROUP BY topic, tumbling('1h') TIME BY payload.ms LATE '10d'"}
RULES: list[Json] = [
    {"queue": QUEUE, "retention_s": YEAR_S},
    *({"id": name, "sql": f"SELECT '{name}' AS rule, topic, {rest}", "actions": [{"queue": {"name": QUEUE}}]}
      for name, rest in QUERIES.items())]
TRIED: Json = {"id": "tried", "sql": "SELECT 'tried' AS rule, clientid AS topic FROM 'tried'",
               "actions": [{"queue": {"name": QUEUE}}]}
CANARY: Json = {"percent": 50, "manual": True}
TOPICS = [f"kept-by-key/{name}" for name in ("a", "b", "c", "größe")]
CLIENTS = [f"tries/{number}" for number in range(12)]


def _publish(hub: Deployment, ms: int, *values: float) -> None:
    with hub.connect() as publisher:
        for value in values:
            for topic in TOPICS:
                publisher.publish(topic, json.dumps({"t": value, "on": True, "ms": ms}).encode())


def _outputs(hub: Deployment, got: list[Json]) -> list[Json]:
    """Adds what is in the queue now."""
    messages = hub.ask("POST", f"queues/{QUEUE}/receive", {"max": 256})["messages"]
    if messages:
        hub.ask("POST", f"queues/{QUEUE}/ack", {"receipts": [one["receipt"] for one in messages]})
    got += [json.loads(one["payload"]) for one in messages]
    return sorted(got, key=lambda one: (one["rule"], one["topic"]))


def _expect_outputs(hub: Deployment, report: Report, kind: str, wanted: list[Json]) -> None:
    got: list[Json] = []
    report.expect_soon(kind, lambda: _outputs(hub, got), wanted)


def _of_each_key(**outputs: Json) -> list[Json]:
    return [{"rule": rule, "topic": topic, **outputs[rule]} for rule in sorted(outputs) for topic in TOPICS]


def _keys(hub: Deployment) -> list[Json]:
    """Without their size, which a later format may change."""
    return [{"rule": rule, **{name: value for name, value in key.items() if name != "bytes"}}
            for rule in QUERIES for key in hub.ask("GET", f"rules/state?rule={rule}")["keys"]]


def _all_try(hub: Deployment) -> bool:
    missing = hub.ask("GET", "rules/canary").get("missing_nodes")
    return missing is not None and len(missing) <= len(hub.absent)


def _try(hub: Deployment) -> None:
    for client in CLIENTS:
        with hub.connect(client) as publisher:
            publisher.publish("tried", b"")


def fill(hub: Deployment) -> Json:
    ms = hub.now_s() * 1000
    _publish(hub, ms, 1, 2.5)
    got: list[Json] = []
    wait_until("the first outputs", lambda: len(_outputs(hub, got)) == 5 * len(TOPICS), 60)
    wait_until("the canary on every node", lambda: _all_try(hub), 60)
    _try(hub)
    canary = hub.ask("GET", "rules/canary")
    passed = next(rule["canary"]["passed"] for rule in canary["rules"] if rule["id"] == "tried")
    assert 0 < passed < len(CLIENTS), "all clients or none go through the canary: take other names"
    tried: list[Json] = []
    wait_until("the outputs of the canary", lambda: len(_outputs(hub, tried)) == passed, 60)
    return {"ms": ms, "keys": _keys(hub), "tried": _outputs(hub, tried),
            "canary": {name: canary[name] for name in ("version", "base", "state", "started_at_ms", *CANARY)}}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect_soon("keys of rules", lambda: _keys(hub), expected["keys"])
    report.wait(lambda: _all_try(hub))
    report.expect("the canary", hub.ask("GET", "rules/canary"), expected["canary"])
    _try(hub)
    _expect_outputs(hub, report, "clients of the canary", expected["tried"])
    _publish(hub, expected["ms"], 7)
    _expect_outputs(hub, report, "what rules remember", _of_each_key(
        values={"n": 3, "total": 10.5, "before": 2.5, "other": False}, sliding={"n": 3, "most": 7}))


def check_later(hub: Deployment, expected: Json, report: Report) -> None:
    _expect_outputs(hub, report, "timers and windows", _of_each_key(
        held={"t": 7}, absent={"t": 7}, window={"n": 3, "total": 10.5, "oldest": 1, "middle": 2.5}))
