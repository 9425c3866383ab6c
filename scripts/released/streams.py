"""Streams, a producer, consumer groups and cursors."""
import base64
import random
import socket
import struct

from raw_client import text
from released.deployment import Deployment
from released.mqtt import EVERY_PROPERTY
from released.report import Json, Report, shown

PRODUCE, JOIN_GROUP, HEARTBEAT, SYNC_GROUP, INIT_PRODUCER_ID = 0, 11, 12, 14, 22
SESSION_MS = 30 * 60_000  # longer than the data is old when it is checked
SETTINGS: dict[str, Json] = {
    "captured": {"partitions": 3, "captures": ["captured/#", "+/captured"], "retention_ms": None},
    "large": {"partitions": 2, "retention_bytes": 1 << 30, "max_batch_bytes": 2 << 20},
    "keyed": {"partitions": 1, "delete": False, "compact": True, "compaction_lag_ms": 10**10,
              "tombstone_retention_ms": 10**11},
    "produced": {"partitions": 1, "publish_topic": "from/stream", "publish_qos": 1}}
RULES: list[Json] = [
    {"id": "record", "sql": "SELECT topic FROM 'recorded/#'",
     "actions": [{"stream": {"name": "made", "key": "${topic}"}}, {"stream": {"name": "declared"}}]},
    {"stream": "declared", "partitions": 2}]
NAMES = [*SETTINGS, "made", "declared"]


def _kafka(hub: Deployment, key: int, body: bytes, version: int = 0) -> bytes:
    port = hub.nodes[0].ports()["listeners"][-1]["port"]
    with socket.create_connection(("127.0.0.1", port), 60) as connection, connection.makefile("rb") as answers:
        connection.sendall(_sized(struct.pack(">hhi", key, version, 1) + text("released") + body))
        return answers.read(int.from_bytes(answers.read(4), "big"))[4:]


def _sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


def _crc32c(data: bytes) -> int:
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def _produce(hub: Deployment, producer: int, sequence: int) -> list[int]:
    """The error and the offset of a batch with one record, whose value is "p"."""
    now_ms = hub.now_s() * 1000
    checked = struct.pack(">hiqqqhii", 0, 0, now_ms, now_ms, producer, 0, sequence, 1) + b"\x0e\0\0\0\1\2p\0"
    batch = bytes(8) + _sized(struct.pack(">ibI", -1, 2, _crc32c(checked)) + checked)
    place = struct.pack(">i", 1) + text("produced") + struct.pack(">ii", 1, 0)
    answer = _kafka(hub, PRODUCE, struct.pack(">hhi", -1, -1, 60_000) + place + _sized(batch), 3)
    return list(struct.unpack_from(">hq", answer, len(place)))


def _join(hub: Deployment) -> bytes:
    """What a heartbeat of the group's only member says."""
    one = struct.pack(">i", 1)
    joined = _kafka(hub, JOIN_GROUP, text("joined") + struct.pack(">i", SESSION_MS) + text("") + text("released")
                    + one + text("p") + _sized(b"metadata"))
    assert joined[:2] == bytes(2), joined
    leader = joined[9:11 + int.from_bytes(joined[9:11], "big")]
    member: bytes = text("joined") + joined[2:6] + leader
    assert _kafka(hub, SYNC_GROUP, member + one + leader + _sized(b"assignment"))[:2] == bytes(2)
    return member


def _records(hub: Deployment, name: str) -> list[Json]:
    pages = [hub.ask("POST", f"streams/{name}/read", {"from": "start"})]
    while pages[-1]["more"]:
        pages.append(hub.ask("POST", f"streams/{name}/read", {"after": pages[-1]["next"]}))
    records = [{key: shown(value.encode()) if isinstance(value, str) else value for key, value in record.items()}
               for page in pages for record in page["records"]]
    return sorted(records, key=lambda record: int(record["partition"]))


def _fill_records(hub: Deployment) -> None:
    noise = random.Random(8).randbytes(4096)
    for number, size in enumerate((1, 100, 20, 150, 1, 60)):
        value = base64.b64encode(bytes([number]) + noise * size).decode()
        hub.ask("POST", "streams/large/records", {"records": [{"partition": number % 2, "value_base64": value}]})
    hub.ask("POST", "streams/large/truncate", {"partition": 1, "before": 1, "confirm": True})
    hub.ask("POST", "streams/keyed/records", {"records": [
        {"key": "a", "value": value, "headers": [{"name": "früh", "value": value}]} for value in ("1", "", None)]})
    with hub.connect() as publisher:
        for number in range(12):
            publisher.publish(f"captured/{number}", b"\xff%d" % number, 1 + number % 2, EVERY_PROPERTY)
            publisher.publish(f"recorded/{number}", b"")
    arrived = Report()
    arrived.wait(lambda: hub.nodes[0].get("/v1/streams/made")[0] == 200)
    arrived.expect_soon("records", lambda: [len(_records(hub, name)) for name in NAMES], [12, 5, 3, 2, 12, 12])
    arrived.expect_soon("publishing", lambda: [hub.ask("GET", "streams/produced/publishing")["published"]], [2])
    assert not arrived.faults, str(arrived)


def fill(hub: Deployment) -> Json:
    for name, settings in SETTINGS.items():
        partitioning = {"partition_by": "topic"} if name == "captured" and hub.level >= 21 else {}
        hub.ask("PUT", f"streams/{name}", settings | partitioning)
    hub.ask("PUT", "streams/gone", {})
    hub.ask("POST", "streams/gone/records", {"records": [{"value": "deleted with its stream"}]})
    hub.ask("DELETE", "streams/gone")
    producer = int.from_bytes(_kafka(hub, INIT_PRODUCER_ID, struct.pack(">hi", -1, 0))[6:14], "big")
    assert [_produce(hub, producer, sequence) for sequence in (0, 1)] == [[0, 0], [0, 1]]
    _fill_records(hub)
    hub.ask("POST", "consumer-groups/away/reset", {"stream": "large", "to": 2, "partition": 1, "confirm": True})
    backfill = hub.ask("POST", "rules/backfills", {"rule": "echo", "stream": "captured"})["id"]
    Report().wait(lambda: hub.ask("GET", f"rules/backfills/{backfill}")["state"] == "done")
    hub.ask("POST", "tokens", {"role": "app", "read_streams": ["cap*"], "write_streams": ["large"], "groups": ["away"]})
    described = [hub.ask("GET", f"streams/{name}") for name in NAMES]
    return {"streams": [{key: one[key] for key in ("name", "id", "partitions")} | SETTINGS.get(one["name"], {})
                        for one in described],
            "records": {name: _records(hub, name) for name in NAMES},
            "producer": producer, "member": _join(hub).hex(),
            "offsets": [{"stream": "large", "partition": 1, "offset": 2}],
            "backfill": {"id": backfill, "rule": "echo", "state": "done", "passed": 12}}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    names = [one["name"] for one in hub.ask("GET", "streams")["streams"]]
    report.expect("streams", sorted(name for name in names if not name.startswith("week-")),  # Those are of ages.py.
                  sorted(expected["records"]))
    for stream in expected["streams"]:
        name = stream["name"]
        report.expect("settings of a stream", hub.ask("GET", f"streams/{name}"), stream)
        report.expect_each(f"stream {name}", _records(hub, name), expected["records"][name])
    report.expect_each("committed offsets", hub.ask("GET", "consumer-groups/away")["offsets"], expected["offsets"])
    member = bytes.fromhex(expected["member"])
    report.expect("a group's member", _kafka(hub, HEARTBEAT, member), bytes(2))
    report.expect("its assignment", _kafka(hub, SYNC_GROUP, member + bytes(4)), bytes(2) + _sized(b"assignment"))
    report.expect_each("backfills", hub.ask("GET", "rules/backfills")["backfills"], [expected["backfill"]])
    report.expect("a producer's repeat", _produce(hub, expected["producer"], 1), [0, 1])
    with hub.connect() as client:
        client.subscribe("from/stream", 1)
        error, offset = _produce(hub, expected["producer"], 2)
        report.expect("a new offset", [error, offset >= 2], [0, True])
        report.expect_soon("publishing", lambda: client.poll().messages, [{"payload": "p"}])
        report.expect("its cursor", hub.ask("GET", "streams/produced/publishing"), {"published": 3})
        client.publish("still/captured", b"")
    report.expect_soon("a capture", lambda: [len(_records(hub, "captured"))], [13])
