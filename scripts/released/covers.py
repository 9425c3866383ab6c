"""Five nodes that were killed while one set had lost its majority, and its partner held acknowledged publishes."""
from hub import wait_until
from released.deployment import Deployment
from released.registry import PASSWORD, password_hash
from released.report import Json, Report

READER = "covered-reader"
COUNT = 20


def _settled_voters(hub: Deployment) -> dict[int, set[int]] | None:
    status = hub.ask("GET", "cluster")
    counts = [node["replicas"] for node in status["nodes"]]
    voters = {one["set"]: {replica["node"] for replica in one["replicas"]} for one in status["sets"][1:]}
    even = max(counts) - min(counts) <= 1 and all(len(nodes) == 3 for nodes in voters.values())
    return voters if even and status["healthy"] and not status["under_way"] else None


def _device_in(hub: Deployment, home: int) -> str:
    for number in range(100):
        key = f"covered/d{number}"
        hub.ask("PUT", f"devices/{key}", {"passwords": [password_hash()]})
        with hub.connect(key, password=PASSWORD):
            if hub.ask("GET", f"clients/covered%2Fd{number}")["set"] == home:
                return key
    raise AssertionError(f"no device has its home in set {home}")


def fill_and_kill(hub: Deployment) -> Json:
    voters = wait_until("evenly placed replicas", lambda: _settled_voters(hub), 120)
    covered, partner = next((one, one % 4 + 1) for one in voters if len(voters[one] | voters[one % 4 + 1]) == 5)
    hub.ask("PUT", "products/covered", {"auth": ["password"], "standby": True, "permissions": [
        {"effect": "allow", "action": "publish", "topics": ["covered/#"]}]})
    with hub.connect(READER) as reader:
        reader.subscribe("covered/+/up", 1)
    key = _device_in(hub, covered)
    lost = [hub.nodes[number - 1] for number in voters[covered] - voters[partner]]
    for node in lost:
        hub.leave_out(node)
    with hub.connect(key, password=PASSWORD) as device:
        device.publish(f"{key}/up", b"before")
        for node in lost:
            node.kill()
        for number in range(COUNT):
            device.publish(f"{key}/up", b"%d" % number)
        wait_until("held messages", lambda: hub.total("causeway_standby_held_bytes") > 0)
        hub.kill()
    return {"payloads": ["before", *map(str, range(COUNT))]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    def payloads() -> list[str]:
        # The first publish after the kill was in flight when the partner took over. The log of the set's last replica
        # can have it too, so it may come twice (docs/operate/standby.md, "What can come twice").
        got = [one["payload"] for one in reader.poll().messages]
        return got[:1] + got[2:] if got[1:3] == ["0", "0"] else got
    with hub.connect(READER) as reader:
        report.expect_soon("what a partner held", payloads, expected["payloads"])
