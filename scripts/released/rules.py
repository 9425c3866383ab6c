"""Three versions of the rules with a step back to the second, a fourth as a canary, and the calls that a sink owes."""
import json

from hub import wait_until
from released import device_time, parking, rule_state, sinks, streams
from released.deployment import Deployment
from released.mqtt import DAY_S, YEAR_S
from released.report import Json, Report, shown
from released.sessions import PAYLOADS


def _rule(name: str, **actions: Json) -> Json:
    return {"id": name, "sql": f"SELECT topic FROM '{name}/#'",
            "actions": [{kind: {"body": "${$.payload}", **action}} for kind, action in actions.items()]}


QUEUES: list[Json] = [
    *({"queue": name, "retention_s": YEAR_S} for name in ("waiting", "leased", "delayed", "dead", "load")),
    {"queue": "failing", "retention_s": YEAR_S, "max_receive_count": 1, "dead_letter": "dead"}]
RULES: list[Json] = [
    _rule("enqueue", queue={"name": "waiting", "key": "${topic}", "tags": ["früh"]}),
    _rule("postpone", queue={"name": "delayed", "delay_s": 15 * DAY_S}),
    _rule("load", queue={"name": "load"}),
    _rule("echo", republish={"topic": "echoed/active", "qos": 1}),
    _rule("call", http={"sink": "service", "path": "/${topic}", "key": "${topic}"}),
    {"id": "event", "sql": "SELECT clientid FROM '$events/client/connected' WHERE clientid = 'watched'",
     "actions": [{"queue": {"name": "waiting", "body": "${clientid} came"}}]},
    {"id": "unused", "enabled": False, "sql": "SELECT * FROM '#'", "actions": []},
    {"sink": "service", "url": {"env": "CAUSEWAY_SINK_RELEASED"}, "breaker": {"failures": 0},
     "retry": {"initial_ms": 500, "max_ms": 500, "max_age_s": YEAR_S}}]
RULES_BY_FIRST_LEVEL = {0: RULES, 5: rule_state.RULES, 12: [*device_time.RULES, *streams.RULES, *sinks.RULES],
                        21: parking.RULES}


def _files(rules: list[Json]) -> list[Json]:
    return [{"name": "queues.json", "text": json.dumps(QUEUES)}, {"name": "rules.json", "text": json.dumps(rules)}]


def fill(hub: Deployment) -> Json:
    complete = [rule for level, rules in RULES_BY_FIRST_LEVEL.items() if level <= hub.level for rule in rules]
    for comment, rules in (("first", RULES[:1]), ("complete ✓", complete), ("taken back", RULES[:2])):
        version = hub.ask("PUT", "rules?confirm=true", {"files": _files(rules), "comment": comment})["active"]
        wait_until("the new rules on every node", lambda: hub.evaluates(version))
    hub.ask("POST", "rules/activate?confirm=true", {"version": 2})
    wait_until("the step back on every node", lambda: hub.evaluates(2))
    if hub.level >= 5:
        hub.ask("PUT", "rules?confirm=true",
                {"files": _files([*complete, rule_state.TRIED]), "canary": rule_state.CANARY})
    with hub.connect() as publisher:
        for number, payload in enumerate(PAYLOADS[1:]):
            publisher.publish(f"call/{number}", payload, 2)
    return {"active": 2, "versions": hub.ask("GET", "rules")["versions"],
            "calls": [[f"/call%2F{number}", shown(payload)] for number, payload in enumerate(PAYLOADS[1:])]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    hub.service.accepts = True
    report.wait(lambda: hub.evaluates(expected["active"]))
    answer = hub.ask("GET", "rules")
    report.expect("active rules", answer["active"], expected["active"])
    report.expect_each("versions of the rules", answer["versions"], expected["versions"])
    with hub.connect() as client:
        client.subscribe("echoed/#", 1)
        client.publish("echo/1", b"probe")
        report.wait(lambda: client.poll().messages)
        report.expect("a rule at work", client.messages, [{"topic": "echoed/active", "payload": "probe"}])
    report.wait(lambda: len(hub.service.accepted) >= len(expected["calls"]))
    report.expect_each("owed calls", [list(call) for call in sorted(hub.service.accepted.items())], expected["calls"])
