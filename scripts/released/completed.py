"""QoS 2 deliveries that were completed by a client which had lowered another filter to QoS 0 behind a backlog.

Levels differ in whether messages for the lowered filter take places in the inbox, and the log names acknowledged
messages by their places. So a replay by the rules of another level delivers the completed messages again.
"""
import struct

from hub import wait_until
from raw_client import PUBREC
from released.deployment import Deployment
from released.lowered import BACKLOG
from released.report import Json, Report

READER = "completed/reader"
EXACT, LOWERED = f"{READER}/exact", f"{READER}/lowered"
RECEIVE_MAXIMUM_2 = struct.pack(">BH", 0x21, 2)
COUNT = 20
KIND = "completed QoS 2 deliveries"


def fill(hub: Deployment) -> Json:
    with hub.connect(READER, properties=RECEIVE_MAXIMUM_2) as reader, hub.connect() as publisher:
        reader.acknowledges = False
        reader.subscribe(EXACT, 2)
        reader.subscribe(LOWERED, 1)
        for payload in BACKLOG:
            publisher.publish(EXACT, payload, 2)
        reader.subscribe(LOWERED, 0)
        for topic in (LOWERED, EXACT):
            for number in range(COUNT):
                publisher.publish(topic, b"%d" % number, 2)
        reader.acknowledges = True
        for packet_id in filter(None, reader.message_ids):
            reader.step(PUBREC, packet_id)
        wait_until("the deliveries", lambda: len(reader.poll().released_ids) == len(BACKLOG) + COUNT, 60)
        reader.subscribe(EXACT, 2)  # Its answer is logged behind the last PUBCOMP.
    return {}


def check(hub: Deployment, _expected: Json, report: Report) -> None:
    with hub.connect(READER) as reader, hub.connect() as publisher:
        publisher.publish(EXACT, b"new", 2)
        report.wait(lambda: any(one["payload"] == "new" for one in reader.poll().messages))
        report.expect_each(KIND, reader.messages, [{"payload": "new"}])
