"""What publishers and a sender were told is stored, up to the moment at which the hub was killed."""
import concurrent.futures
import contextlib

from hub import wait_until
from released.deployment import Deployment
from released.queues import lease
from released.report import Json, Report

QOS = {"a": 1, "b": 1, "c": 2, "d": 2}  # by publisher


def fill_and_kill(hub: Deployment) -> Json:
    with hub.connect("away/load") as subscriber:
        subscriber.subscribe("load/#", 2)
    acknowledged = dict.fromkeys([*QOS, "api"], 0)

    def publish(name: str) -> None:
        with hub.connect() as publisher, contextlib.suppress(ConnectionError):
            while True:
                publisher.publish(f"load/{name}", f"{name} {acknowledged[name]}".encode(), QOS[name])
                acknowledged[name] += 1

    def send() -> None:
        while hub.nodes[0].post("/v1/queues/load/messages", {"payload": f"api {acknowledged['api']}"})[0] == 201:
            acknowledged["api"] += 1

    with concurrent.futures.ThreadPoolExecutor(len(acknowledged)) as pool:
        writers = [pool.submit(send), *(pool.submit(publish, name) for name in QOS)]
        try:
            wait_until("load", lambda: min(acknowledged.values()) >= 50, 60)
            assert not any(writer.done() for writer in writers), "a client stopped before the kill"
        finally:
            hub.kill()
    return acknowledged


def _expect(report: Report, kind: str, messages: list[Json], name: str, count: int) -> None:
    got = [one["payload"] for one in messages if one["payload"].startswith(f"{name} ")]
    if got[-1:] == [f"{name} {count}"]:  # it was under way: it may be there or not
        got.pop()
    report.expect_each(kind, got, [f"{name} {number}" for number in range(count)])


def check(hub: Deployment, expected: Json, report: Report) -> None:
    queued = lease(hub, "load")
    last = {f"{name} {count - 1}" for name, count in expected.items() if name != "api"}
    with hub.connect("away/load") as subscriber:
        report.wait(lambda: last <= {one["payload"] for one in subscriber.poll().messages})
    for name, count in expected.items():
        _expect(report, "load in its queue", queued, name, count)
        if name != "api":
            _expect(report, "load in its inbox", subscriber.messages, name, count)
