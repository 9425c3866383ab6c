"""In a cluster, a spread prefix with a subscriber and a retained message, and folded filters under another prefix."""
from hub import wait_until
from released.deployment import Deployment
from released.report import Json, Report

SPREAD, FOLDED = "acme/dallas", "acme/austin"
DEVICES = [f"press{number}" for number in range(24)]
NO_SUBSCRIBERS = 0x10


def _prefixes(hub: Deployment) -> list[Json]:
    return list(hub.ask("GET", "cluster/spread")["prefixes"])


def _send_both_ways(hub: Deployment, payload: bytes) -> None:
    with hub.connect() as app:
        for name in DEVICES:
            app.publish(f"{FOLDED}/{name}/set", payload)
    for name in DEVICES[:8]:
        with hub.connect(f"{name}-sender") as device:
            device.publish(f"{SPREAD}/{name}/state", payload, retain=True)


def fill(hub: Deployment) -> Json:
    if len(hub.nodes) == 1:
        return {}
    node = hub.nodes[0]
    hub.run("cluster", "spread", SPREAD, "--yes", "--api", node.api, "--token", node.token())
    wait_until("the spread prefix", lambda: [one["state"] for one in _prefixes(hub)] == ["spread"], 60)
    with hub.connect("overseer") as app:
        app.subscribe(f"{SPREAD}/+/state", 1)
    for name in DEVICES:
        with hub.connect(name) as device:
            device.subscribe(f"{FOLDED}/{name}/set", 1)
    _send_both_ways(hub, b"stored")
    return {"prefixes": [{"prefix": SPREAD, "state": "spread"}]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    if not expected:
        return
    report.expect_soon("spread prefixes", lambda: _prefixes(hub), expected["prefixes"])
    with hub.connect() as app:
        app.subscribe(f"{SPREAD}/#", 1)
        report.wait(lambda: len(app.poll().messages) >= 8)
        report.expect_each("retained under a spread prefix", app.messages, [{"payload": "stored"}] * 8)
        # Only a fold keeps the owner of the prefix from knowing that such a device has not subscribed.
        codes = {app.offer(f"{FOLDED}/stranger{number}/set", b"", 2, 1) for number in range(16)}
        report.expect("folds", codes, {0, NO_SUBSCRIBERS})
    _send_both_ways(hub, b"new")
    for name, count in {"overseer": 8, **dict.fromkeys(DEVICES, 1)}.items():
        with hub.connect(name) as reader:
            report.wait(lambda: len(reader.poll().messages) >= 2 * count)
            report.expect_each("spread and folded", sorted(one["payload"] for one in reader.messages),
                               ["new"] * count + ["stored"] * count)
