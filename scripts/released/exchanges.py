"""Exchanges that were cut off: QoS 2 behind PUBREC in both directions, and a delivery without its PUBACK."""
from hub import wait_until
from raw_client import PUBREC
from released.deployment import Deployment
from released.report import Json, Report

QOS_2, DUP = 4, 8
OPEN_ID = 777


def fill(hub: Deployment) -> Json:
    clients = []
    for version in (4, 5):
        client = f"halfway/{version}"
        with hub.connect(f"witness/{version}") as witness:
            witness.subscribe(f"{client}/up", 2)
        with hub.connect(client, version) as own, hub.connect() as other:
            own.acknowledges = False
            own.subscribe(f"{client}/down", 2)
            other.publish(f"{client}/down", b"received", 2)
            wait_until("the QoS 2 delivery", lambda: own.poll().messages)
            own.step(PUBREC, own.message_ids[0])
            other.publish(f"{client}/down", b"unanswered")
            wait_until("PUBREL and the QoS 1 delivery", lambda: own.poll().released_ids and own.messages[1:])
            own.offer(f"{client}/up", b"once", QOS_2, OPEN_ID)
            clients.append({"version": version, "released": own.released_ids,
                            "unanswered": [own.message_ids[1:], own.messages[1:]]})
    return {"clients": clients}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    for one in expected["clients"]:
        version = one["version"]
        with hub.connect(f"halfway/{version}", version) as own, hub.connect(f"witness/{version}") as witness:
            report.wait(lambda: own.poll().released_ids and own.messages)
            report.expect("QoS 2 to a client", own.released_ids, one["released"])
            report.expect("unanswered delivery", [own.message_ids, own.messages], one["unanswered"])
            # Another payload tells a repetition that was taken from the original.
            own.offer(f"halfway/{version}/up", b"twice", QOS_2 | DUP, OPEN_ID)
            own.release(OPEN_ID)
            own.publish(f"halfway/{version}/up", b"end", 2)
            report.wait(lambda: witness.poll().messages[1:])
            report.expect("QoS 2 from a client", [got["payload"] for got in witness.messages], ["once", "end"])
