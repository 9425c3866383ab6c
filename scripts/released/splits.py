"""A queue that spreads, and a split of a set that holds the other parts."""
from released.deployment import Deployment
from released.queues import lease
from released.report import Json, Report


def grow(hub: Deployment, sets: int) -> None:
    node = hub.nodes[0]
    hub.run("cluster", "grow", "--sets", str(sets), "--api", node.api, "--token", node.token())


def fill(hub: Deployment) -> Json:
    hub.ask("PUT", "queues/spread", {"spread": True})
    hub.ask("POST", "queues/spread/messages", {"payload": "a"})
    grow(hub, hub.ask("GET", "cluster/grow")["sets"] + 1)
    for payload in "bcdef":
        hub.ask("POST", "queues/spread/messages", {"payload": payload})
    return {"spread": list("abcdef")}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    got: list[str] = []

    def received() -> list[str]:
        got.extend(one["payload"] for one in lease(hub, "spread"))
        return sorted(got)

    report.expect("growth", hub.ask("GET", "cluster/grow"), {"growing": False})
    report.expect("a queue that spreads", hub.ask("GET", "queues/spread"), {"spread": True})
    report.expect_soon("its messages", received, expected["spread"])
