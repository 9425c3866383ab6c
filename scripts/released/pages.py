"""A replay of retained messages that waits for its next page, and goes on with the next connection."""
from raw_client import DISCONNECT, SUBSCRIBE, packet, text
from released.deployment import Deployment
from released.report import Json, Report

READER = "paged/reader"
TOPICS = [f"{READER}/{number}" for number in range(5)]
PAYLOAD = b"x" * 150_000  # Two of these fill a page.


def fill(hub: Deployment) -> Json:
    with hub.connect() as publisher:
        for topic in TOPICS:
            publisher.publish(topic, PAYLOAD, retain=True)
    with hub.connect(READER) as reader:
        reader.send(packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text(f"{READER}/+") + b"\0") + packet(DISCONNECT << 4, b""))
        while reader.receive() is not None:
            pass
    return {"waiting": TOPICS[2:]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    with hub.connect(READER) as reader:
        report.wait(lambda: len(reader.poll().messages) >= len(expected["waiting"]))
        report.expect("pages", [one["topic"] for one in reader.messages], expected["waiting"])
