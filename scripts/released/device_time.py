"""What rules store: a Sparkplug birth, a timer by a device's time, and a window in a named zone.

The part `rules` applies these rules.
"""
import json

from hub import wait_until
from released.deployment import Deployment
from released.mqtt import YEAR_S
from released.report import Json, Report

QUEUE = "by-device-time"
QUERIES = {
    "born": "decode(payload, 'sparkplug').metrics[1].value AS n FROM 'spBv1.0/+/NDATA/+'",
    "own-time": "payload.n AS n FROM 'own-time' WHERE held_for(true, payload.limit) TIME BY payload.ms LATE '1d'",
    "zoned": "count(*) AS n FROM 'own-time' GROUP BY tumbling('1d', 'Europe/Berlin') TIME BY payload.ms LATE '10d'"}
RULES: list[Json] = [
    {"queue": QUEUE, "retention_s": YEAR_S},
    *({"id": name, "sql": f"SELECT '{name}' AS rule, {rest}", "actions": [{"queue": {"name": QUEUE}}]}
      for name, rest in QUERIES.items())]
BIRTH = bytes.fromhex("120a0a0474656d7010012003")  # alias 1 is the Int32 `temp`
DATA = bytes.fromhex("1208100150f4ffffff0f")  # alias 1 has 4294967284


def _keys(hub: Deployment) -> int:
    return sum(one["keys"] for one in hub.ask("GET", "rules/state")["rules"] if one["id"] in ("$sparkplug", *QUERIES))


def _expect_outputs(hub: Deployment, report: Report, kind: str, wanted: dict[str, int]) -> None:
    got: list[Json] = []

    def all_so_far() -> list[Json]:
        messages = hub.ask("POST", f"queues/{QUEUE}/receive", {"max": 256})["messages"]
        if messages:
            hub.ask("POST", f"queues/{QUEUE}/ack", {"receipts": [one["receipt"] for one in messages]})
        got.extend(json.loads(one["payload"]) for one in messages)
        return sorted(got, key=lambda one: str(one["rule"]))
    report.expect_soon(kind, all_so_far, [{"rule": rule, "n": n} for rule, n in wanted.items()])


def fill(hub: Deployment) -> Json:
    with hub.connect() as publisher:
        publisher.publish("spBv1.0/plant/NBIRTH/edge", BIRTH)
        publisher.publish("own-time", json.dumps({"n": 7, "limit": "14d", "ms": hub.now_s() * 1000}).encode())
    wait_until("the keys of all three", lambda: _keys(hub) == 3, 60)
    return {}


def check(hub: Deployment, _expected: Json, report: Report) -> None:
    with hub.connect() as publisher:
        publisher.publish("spBv1.0/plant/NDATA/edge", DATA)
    _expect_outputs(hub, report, "a Sparkplug birth", {"born": -12})


def check_later(hub: Deployment, _expected: Json, report: Report) -> None:
    _expect_outputs(hub, report, "a device's timer and a zone's window", {"own-time": 7, "zoned": 1})
