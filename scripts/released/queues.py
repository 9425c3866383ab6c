"""Queues with waiting, leased, delayed and dead messages, sent by the API and by rules."""
import base64
from operator import itemgetter

from hub import wait_until
from released.deployment import Deployment
from released.mqtt import DAY_S
from released.report import Json, Report, shown
from released.sessions import PAYLOADS


def send(hub: Deployment, queue: str, payload: bytes, delay_s: int = 0) -> Json:
    body = {"payload": base64.b64encode(payload).decode(), "encoding": "base64", "key": "clé", "delay_s": delay_s}
    hub.ask("POST", f"queues/{queue}/messages", body)
    return {"payload": shown(payload), "key": "clé"}


def lease(hub: Deployment, queue: str, seconds: int = DAY_S // 2) -> list[Json]:
    """Receives all that can be received now."""
    items: list[Json] = []
    request = {"max": 256, "visibility_timeout_s": seconds}
    while batch := hub.ask("POST", f"queues/{queue}/receive", request)["messages"]:
        for item in batch:
            payload = base64.b64decode(item["payload"]) if item["encoding"] == "base64" else item["payload"].encode()
            items.append({**item, "payload": shown(payload)})
    return items


def _length(hub: Deployment, queue: str) -> float:
    return hub.total(f'causeway_queue_messages{{queue="{queue}"}}')


def fill(hub: Deployment) -> Json:
    waiting = [send(hub, "waiting", payload) for payload in PAYLOADS[1:]]
    delayed = [send(hub, "delayed", b"in a week", 7 * DAY_S)]
    with hub.connect("watched") as publisher:
        waiting.append({"payload": "watched came"})
        for number in range(8):
            payload, topic = f"by a rule {number}", f"enqueue/{number}"
            publisher.publish(topic, payload.encode(), 2)
            waiting.append({"payload": payload, "topic": topic, "key": topic, "tags": ["früh"], "clientid": "watched"})
            publisher.publish(f"postpone/{number}", payload.encode())
            delayed.append({"payload": payload, "topic": f"postpone/{number}"})
    for number in range(5):
        send(hub, "leased", b"leased %d" % number)
    done, held, *leased = lease(hub, "leased")
    hub.ask("POST", "queues/leased/ack", {"receipts": [done["receipt"]]})
    lasting = ("id", "payload", "key", "sent_at_ms", "first_received_at_ms")
    leased = [{"receive_count": 2, **{key: item[key] for key in lasting}} for item in leased]
    dead = [send(hub, "failing", b"hopeless %d" % number) for number in range(3)]
    wait_until("dead letters", lambda: not lease(hub, "failing", 1) and _length(hub, "dead") == len(dead))
    wait_until("the event in its queue", lambda: _length(hub, "waiting") == len(waiting))
    return {"receipt": held["receipt"], "later": {"leased": leased, "delayed": delayed},
            "now": {"waiting": waiting, "dead": dead, "failing": [], "leased": [], "delayed": []}}


def _expect(hub: Deployment, queues: Json, report: Report) -> None:
    for queue, wanted in queues.items():
        got: list[Json] = []

        def complete() -> bool:
            got.extend(lease(hub, queue))
            return len(got) >= len(wanted)

        report.wait(complete)
        # A queue has a part in each set, and there is no order between the parts.
        report.expect_each(f"queue {queue}", *(sorted(items, key=itemgetter("payload")) for items in (got, wanted)))


def check(hub: Deployment, expected: Json, report: Report) -> None:
    _expect(hub, expected["now"], report)
    _, answer = hub.nodes[0].post("/v1/queues/leased/ack", {"receipts": [expected["receipt"]]})
    report.expect("receipt of a lease", answer, {"acknowledged": 1})


def check_later(hub: Deployment, expected: Json, report: Report) -> None:
    _expect(hub, expected["later"], report)
