"""What queues have: settings, order, attempts, rewind, transactions, topics and a job under way."""
from released.deployment import Deployment
from released.mqtt import DAY_S
from released.queues import lease
from released.report import Json, Report, covers

SETTINGS = {"ordered": True, "rewind_s": 30 * DAY_S, "retry_s": [1, 60], "dead_letter": "refused", "check_after_s": 5,
            "max_receive_count": 9, "labels": {"team": "café"}, "rights": {"token:0a1b2c3d4e5f": ["receive"]}}
LABELS = {"key": "account", "tags": ["früh"], "attributes": {"by": "clerk"}}
SHARED = "one body for every copy " * 20
COPIES = ("copy-1", "copy-2")


def _settle(hub: Deployment, action: str, **more: object) -> None:
    hub.ask("POST", f"queues/ledger/{action}", {"receipts": [one["receipt"] for one in lease(hub, "ledger")], **more})


def _start_job(hub: Deployment, path: str, order: Json) -> None:
    status, answer = hub.nodes[0].post(f"/v1/queues/{path}", order)
    assert status == 202, f"{path}: {status} {answer}"


def fill(hub: Deployment) -> Json:
    hub.ask("PUT", "queues/ledger", SETTINGS)
    names = ("kept", "rejected", "released", "behind")
    hub.ask("POST", "queues/ledger/messages",
            {"messages": [{"payload": name, "deduplication_id": name, **LABELS} for name in names]})
    _settle(hub, "ack")
    _settle(hub, "reject", note="no such account")
    _settle(hub, "release", note="not now")
    for name in ("undecided", "undone"):
        hub.ask("PUT", f"queues/ledger/transactions/{name}", {"messages": [{"payload": name, **LABELS}]})
    hub.ask("POST", "queues/ledger/transactions/undone/rollback")
    hub.ask("PUT", "queues/narrow", {"max_messages": 1})
    hub.ask("POST", "queues/wide/messages", {"messages": [{"payload": "moved"}, {"payload": "to be moved"}]})
    _start_job(hub, "wide/redrive", {"to": "narrow"})
    hub.ask("PUT", "topics/news")
    for queue in COPIES:
        hub.ask("PUT", f"topics/news/subscriptions/{queue}", {"queue": queue, "binding_keys": ["eu.#"]})
    hub.ask("POST", "topics/news/messages", {"payload": SHARED, "routing_key": "eu.before"})
    return {"settings": SETTINGS, "queues": {
        "ledger": [{"payload": "kept", **LABELS}, {"payload": "released", "attempts": [{"note": "not now"}]},
                   {"payload": "behind", "deduplication_id": "behind"}, {"payload": "undecided"}],
        "refused": [{"payload": "rejected", "source": "ledger", "reason": "no such account"}],
        "narrow": [{"payload": "moved"}, {"payload": "to be moved"}],
        **{queue: [{"payload": SHARED, "topic": "eu.before"}, {"topic": "eu.after"}] for queue in COPIES}}}


def _drain(hub: Deployment, queue: str, count: int, report: Report) -> list[Json]:
    got: list[Json] = []

    def complete() -> bool:
        for message in hub.ask("POST", f"queues/{queue}/receive", {"visibility_timeout_s": 600})["messages"]:
            got.append(message)
            hub.ask("POST", f"queues/{queue}/ack", {"receipts": [message["receipt"]]})
        return len(got) >= count

    report.wait(complete)
    return got


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect("settings of a queue", hub.ask("GET", "queues/ledger"), expected["settings"])
    report.expect("decision", hub.ask("GET", "queues/ledger/transactions/undone"), {"state": "rolled_back"})
    report.expect("check-back", hub.ask("POST", "queues/ledger/checks"), {"transactions": [{"id": "undecided"}]})
    hub.ask("POST", "queues/ledger/transactions/undecided/commit")
    _start_job(hub, "ledger/rewind", {"to": "20d"})
    hub.ask("POST", "topics/news/messages", {"payload": "new", "routing_key": "eu.after"})
    for queue, wanted in expected["queues"].items():
        got = _drain(hub, queue, len(wanted), report)
        # After a split, what is new may lie in another set, and only the ledger has an order between its parts.
        if queue != "ledger" and len({one["set"] for one in got}) > 1:
            got.sort(key=lambda one: not covers(one, wanted[0]))
        report.expect_each(f"queue {queue}", got, wanted)
