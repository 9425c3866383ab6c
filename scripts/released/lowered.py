"""A session that has lowered its QoS to 0, and a copy behind its backlog."""
from released.deployment import Deployment
from released.report import Json, Report, shown

READER = "lowered/reader"
TOPIC = f"{READER}/in"
BACKLOG = [b"%02d" % number + b"x" * 150_000 for number in range(18)]  # More than a set pushes at once.


def fill(hub: Deployment) -> Json:
    with hub.connect(READER) as reader, hub.connect() as publisher:
        reader.acknowledges = False
        reader.subscribe(TOPIC, 1)
        for payload in BACKLOG:
            publisher.publish(TOPIC, payload)
        reader.subscribe(TOPIC, 0)
        publisher.publish(TOPIC, b"stored")
    return {"waiting": [[shown(payload), 1] for payload in BACKLOG] + [[shown(b"stored"), 0]]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    wanted = expected["waiting"] + [[shown(b"new"), 0]]
    with hub.connect(READER) as reader, hub.connect() as publisher:
        publisher.publish(TOPIC, b"new")
        report.wait(lambda: len(reader.poll().messages) >= len(wanted))
        report.expect("lowered", [[one["payload"], one["qos"]] for one in reader.messages], wanted)
