"""The same requests, wrong ones too, go to a real Kafka broker and to a hub of three sets. The answers must agree.

Each scene yields what it has seen, under a label. DIFFERENT lists where the hub is known to differ
(docs/apps/kafka.md).
Usage: kafka_compared_test.py PROGRAM
"""
import gzip
import sys
import tempfile
import time

from hub import Hub, wait_until
from kafka_wire import APIS, Wire, at, batch, batches_in, frame, only, pack, record, request
from rig import kafka

NOW = int(time.time() * 1000)  # Kafka's retention goes by the time of the records.
# Wording, and what each server chooses for itself.
IGNORED = {"message", "culprits", "node", "host", "port", "cluster", "controller", "leader_epoch", "producer",
           "value_type", "documentation", "id"}
# The answers of Kafka and of the hub.
DIFFERENT = {
    "metadata: creation": (3, 0),
    "metadata: topic id": (True, False),
    "producing: version 2": ("closed", 35),
    "producing: cut batch": (87, 2),
    "producing: not gzip": (-1, 2),
    "producing: compression 7": (-1, 76),
    "producing: control batch": (87, 53),
    "producing: false offset": (0, 87),
    "idempotence: id without its epoch": (42, 0),
    "reading: offset twice": ([42], [42, 42]),
    "reading: unknown time in unknown partition": (35, 3),
    "topics: three replicas": (38, 0),
    "topics: 1025 partitions": (0, 37),
    "topics: message.timestamp.type=LogAppendTime": (0, 40),
    "topics: max.message.bytes=5000000": (0, 40),
}


def comparable(value, key=None):
    if key == "records":
        return batches_in(value)
    if key in ("member", "leader"):
        return bool(value)
    if key in ("replicas", "in_sync"):
        return len(value)
    if isinstance(value, dict):
        return {name: comparable(one, name) for name, one in value.items() if name not in IGNORED}
    return sorted(map(comparable, value), key=repr) if isinstance(value, list) else value


def recent(*values, later=0, **more):
    return batch(*values, time=NOW + later, **more)


def await_partitions(wire, topic, count):
    wait_until(topic, lambda: all(wire.offset(topic, -1, index)["error"] == 0 for index in range(count)), 120)


def make(wire, topic, configs=None, count=1):
    """Kafka's broker learns of changes late, but in order. So it knows all earlier ones when this returns."""
    assert wire.create(topic, configs, count=count) == 0
    await_partitions(wire, topic, count)


def logins(access, wire):
    for version in (0, 1):
        new = Wire(access, log_in=False)
        yield f"handshake {version}", new.ask("SaslHandshake", 1, mechanism="PLAIN")
        yield f"login {version}", new.ask("SaslAuthenticate", version, bytes=new.plain)
    yield "second login", wire.ask("SaslAuthenticate", 1, bytes=wire.plain)
    for label, plain in {"right": wire.plain, "wrong": "\0token\0no"}.items():
        new = Wire(access, log_in=False)
        yield f"bare handshake, {label}", new.ask("SaslHandshake", 0, mechanism="PLAIN")
        yield f"bare login, {label}", (new.exchange(pack("bytes", plain)), comparable(new.ask("Metadata", 1)))
    for label, plain in {"wrong password": "\0token\0no", "no parts": "x", "as another": "x" + wire.plain}.items():
        new = Wire(access, log_in=False)
        new.ask("SaslHandshake", 1, mechanism="PLAIN")
        yield label, (new.ask("SaslAuthenticate", 1, bytes=plain)["error"], new.exchange())
    new = Wire(access, log_in=False)
    yield "other mechanism", (new.ask("SaslHandshake", 1, mechanism="GSSAPI"), new.exchange())
    yield "before the login", Wire(access, log_in=False).ask("Metadata", 1)


def frames(access, wire):
    for version in range(3):
        listed = wire.ask("ApiVersions", version)
        yield f"versions {version}", {api["key"] for api in listed["apis"]} & {api[0] for api in APIS.values()}
    yield "versions 3", wire.exchange(frame(18, 3, b"\0\4raw\0021\1\x63\1x"))[:6]
    unknown = wire.response("ApiVersions", 0, data=frame(18, 99, b"\0"))
    yield "versions 99", (unknown["error"], [api["key"] for api in unknown["apis"]])
    for label, data in {"2 GiB": b"\x7f\xff\xff\xff", "negative size": b"\x80\0\0\0", "no header": b"\0\0\0\1x",
                        "unknown API": frame(999, 0), "unknown version": frame(3, 99, b"\0"),
                        "old Fetch": request("Fetch", 3), "cut short": frame(3, 1, b"\0\0\0\1\0\5ab"),
                        "false count": frame(3, 1, b"\x7f\xff\xff\xff"),
                        "null name": frame(3, 1, b"\0\0\0\1\xff\xff")}.items():
        yield label, Wire(access).exchange(data)
    yield "bytes behind a request", wire.response("Metadata", 1, data=frame(3, 1, b"\0\0\0\0more"))


def metadata(_, wire):
    make(wire, "three", count=3)
    for version in range(9):
        yield f"one {version}", wire.ask("Metadata", version, topics=["three", "three"])
        yield f"empty list {version}", wire.ask("Metadata", version, topics=[])
    for version in (9, 10):
        yield f"flexible {version}", wire.ask("Metadata", version, topics=[{"name": "three"}, {"name": "x" * 200}])
        yield f"empty list {version}", wire.ask("Metadata", version, topics=[])
        yield f"all {version}", wire.ask("Metadata", version, topics=None)
    yield "topic id", wire.ask("Metadata", 10, topics=[{"name": "three"}])["topics"][0]["id"] != 0
    yield "all", wire.ask("Metadata", 8, topics=None)
    yield "operations", wire.ask("Metadata", 8, topics=["three"], topic_operations=1)
    yield "unknown", wire.ask("Metadata", 8, topics=["nowhere", "a b", ".."])
    yield "bad name to create", wire.ask("Metadata", 8, topics=["a b"], create=1)
    yield "creation", wire.ask("Metadata", 8, topics=["auto"], create=1)["topics"][0]["error"]
    await_partitions(wire, "auto", 4)
    yield "created", wire.ask("Metadata", 8, topics=["auto"])


def producing(access, wire):
    make(wire, "in", {"max.message.bytes": "1000"})
    make(wire, "keyed", {"cleanup.policy": "compact"})
    good = recent(b"a", b"b")
    for version in range(3, 9):
        yield f"version {version}", wire.produce("in", good, version=version, acks=1)
    old = Wire(access).ask("Produce", 2, topics=at("in", records=good))
    yield "version 2", only(old)["error"] if isinstance(old, dict) else old
    for label, records in {
            "gzip": recent(b"a" * 5000, attributes=1, squeeze=lambda data: gzip.compress(data, mtime=0)),
            "null value": recent(None, key=b"k"), "false latest time": recent(b"a", b"b", latest=-1),
            "at the limit": recent(b"x" * 930), "above the limit": recent(b"x" * 931), "wrong CRC": recent(b"a", crc=1),
            "no records": recent(), "no batch": b"", "cut batch": good[:-1], "two batches": good + good,
            "count too high": recent(b"a", count=2, last=1), "count too low": recent(b"a", b"b", count=1, last=0),
            "false last offset": recent(b"a", last=5), "format 1": recent(b"a", magic=1),
            "not gzip": recent(b"a", attributes=1), "compression 7": recent(b"a", attributes=7),
            "control batch": recent(b"a", attributes=32), "no sequence": recent(b"a", stamp=(5, 0, -1)),
            "transactional batch": recent(b"a", attributes=16, stamp=(5, 0, 0))}.items():
        yield label, wire.produce("in", records)["error"]
    yield "no key", wire.produce("keyed", good)["error"]
    yield "false offset", wire.produce("keyed", recent(b"", squeeze=lambda _: record(3, b"a", b"k")))["error"]
    yield "acks 2", wire.produce("in", good, acks=2)
    yield "mixed", wire.ask("Produce", 8, topics=at("nowhere", records=good) + at("keyed", 1, records=good) +
                            at("three", -1, records=good) + at("in", records=good))
    wire.socket.sendall(request("Produce", 8, acks=0, topics=at("in", records=good)))
    yield "behind acks 0", wire.produce("in", good)
    yield "acks 0 refused", Wire(access).ask("Produce", 8, acks=0, topics=at("nowhere", records=good))
    wire.socket.sendall(b"".join(request("Produce", 8, n, topics=at("three", n % 3, records=good)) for n in range(300)))
    yield "pipelined", tuple(only(wire.response("Produce", 8, n))["offset"] for n in range(300))
    yield "stored", wire.fetch("in", 0)


def idempotence(_, wire):
    make(wire, "once")
    wait_until("producer ids", lambda: wire.ask("InitProducerId", 1)["error"] == 0, 120)
    given = [wire.ask("InitProducerId", version) for version in range(5)]
    yield "ids", given
    for version in (3, 4):
        again = wire.ask("InitProducerId", version, producer=given[2]["producer"], epoch=0)
        yield f"id again {version}", again | {"same": again["producer"] == given[2]["producer"]}
    yield "id without its epoch", wire.ask("InitProducerId", 4, producer=given[2]["producer"])["error"]
    steps = [(0, 0), (0, 0), (0, 2), (0, 0), (0, 6), (0, 3), *((0, n) for n in range(4, 14, 2)), (0, 4), (0, 2),
             (1, 14), (1, 0), (0, 14), (1, 2)]
    for number, step in enumerate(steps):
        answer = wire.produce("once", recent(b"a", b"b", stamp=(given[0]["producer"], *step)))
        yield f"step {number} {step}", (answer["error"], answer["offset"])
    yield "unknown producer", wire.produce("once", recent(b"a", stamp=(given[1]["producer"], 0, 7)))["error"]
    for sequence in (7, 8, 10):
        answer = wire.produce("once", recent(b"a", stamp=(given[1]["producer"], 0, sequence)))
        yield f"unknown producer, then {sequence}", (answer["error"], answer["offset"])


def reading(access, wire):
    make(wire, "out", count=3)
    for later in (0, 1000, 500, 2000):
        for index in (0, 2):
            wire.produce("out", recent(b"a", b"b", b"c", later=later), index)
    for version in range(4, 12):
        yield f"fetch {version}", wire.ask("Fetch", version, topics=at("out", offset=4))
    for offset in (-1, 0, 11, 12, 13):
        yield f"from {offset}", wire.fetch("out", offset, isolation=1, wait=20)
    for size in (0, 1, 200):
        yield f"{size} bytes", wire.fetch("out", 0, max=size)
        yield f"{size} bytes of the partition", wire.ask("Fetch", 11, topics=at("out", max=size))
    yield "only one batch above the limit", wire.ask("Fetch", 11, max=1, topics=[
        {"name": "out", "partitions": [{"index": index} for index in range(3)]}])
    yield "unknown", wire.ask("Fetch", 11, topics=at("nowhere") + at("out", 3))
    yield "unknown session", wire.ask("Fetch", 11, session=7, session_epoch=1, topics=at("out"))
    for version in range(1, 6):
        for label, when in {"end": -1, "start": -2, "zero": 0, "within": NOW + 5, "unordered": NOW + 500,
                            "last": NOW + 2020, "future": NOW + 2021}.items():
            for index in (0, 1, 3):
                yield f"offset {version} of {index} at {label}", wire.offset("out", when, index, version)
    yield "unknown time", wire.offset("out", -3)
    yield "unknown time in unknown partition", wire.offset("out", -3, 3)["error"]
    twice = wire.ask("ListOffsets", 5, topics=[{"name": "out", "partitions": [{}, {}]}])
    yield "offset twice", [one["error"] for one in twice["topics"][0]["partitions"]]
    wire.socket.sendall(request("Fetch", 11, wait=60_000, topics=at("out", 1)))
    Wire(access).produce("out", recent(b"late"), 1)
    yield "long poll", wire.response("Fetch", 11)
    for offset in (4, 2, 13, -2, -1):
        yield f"delete before {offset}", wire.ask("DeleteRecords", offset % 2, topics=at("out", offset=offset))
        yield f"deleted before {offset}", [wire.fetch("out", 3), wire.fetch("out", 4), wire.offset("out", -2)]
    yield "delete elsewhere", wire.ask("DeleteRecords", 1, topics=at("nowhere") + at("keyed") + at("out", 3))


def topics(_, wire):
    for version in (2, 3, 4):
        yield f"create {version}", wire.create(f"made{version}", version=version)
    for number, (label, wishes) in enumerate({
            "defaults": {"count": -1, "factor": -1}, "no partitions": {"count": 0}, "no replicas": {"factor": 0},
            "three replicas": {"factor": 3}, "1025 partitions": {"count": 1025, "validate": 1},
            "assigned": {"count": -1, "factor": -1, "assignments": [{"index": n, "nodes": [1]} for n in (0, 1)]},
            "assigned and counted": {"assignments": [{"nodes": [1]}]}, "validated": {"validate": 1}}.items()):
        yield label, wire.create(f"wish{number}", **wishes)
    for name in ("made2", "", "a/b", ".", "x" * 249, "x" * 250):
        yield f"name {name[:9]} of {len(name)}", wire.create(name, validate=1)
    yield "twice", wire.ask("CreateTopics", 4, topics=[{"name": "twin"}] * 2)
    for name, value in (("nonsense", "1"), ("retention.ms", "soon"), ("retention.ms", "-2"), ("retention.ms", None),
                        ("retention.ms", str(2 ** 63 - 1)), ("cleanup.policy", "keep"), ("segment.ms", "x"),
                        ("cleanup.policy", "delete, compact"), ("compression.type", "zip"), ("preallocate", "2"),
                        ("message.timestamp.type", "LogAppendTime"), ("max.message.bytes", "5000000")):
        yield f"{name}={value}", wire.create("configured", {name: value}, validate=1)
    for number, (name, count, validate) in enumerate((("made2", 9, 1), ("made2", 3, 0), ("made2", 3, 0),
                                                      ("made2", 2, 0), ("nowhere", 2, 0))):
        yield f"grow {number}", wire.ask("CreatePartitions", number % 2, validate=validate,
                                         topics=[{"name": name, "count": count, "assignments": None}])
    for version, names in enumerate((["made3", "nowhere"], ["made3"], ["made4", "made4"]), 1):
        yield f"delete {version}", wire.ask("DeleteTopics", version, topics=names)
    make(wire, "barrier")
    yield "afterwards", wire.ask("Metadata", 8, topics=["made2", "made3", "made4", "wish0", "wish5", "wish7", "twin"])


def configs(_, wire):
    keys = ["cleanup.policy", "retention.ms", "retention.bytes", "max.message.bytes", "min.compaction.lag.ms",
            "delete.retention.ms", "segment.ms", "message.timestamp.type", "compression.type", "nonsense"]
    make(wire, "set", {"retention.ms": "-1", "segment.ms": "700000", "cleanup.policy": "compact"})
    for version in (1, 2, 3):
        yield f"describe {version}", wire.ask("DescribeConfigs", version, resources=[
            {"name": name, "keys": keys} for name in ("set", "nowhere", "a b")])
    yield "synonyms", wire.ask("DescribeConfigs", 3, synonyms=1, resources=[{"name": "set", "keys": keys[:1]}])
    node = str(wire.ask("Metadata", 1)["brokers"][0]["node"])
    broker = wire.ask("DescribeConfigs", 3, resources=[{"type": 4, "name": node, "keys": ["message.max.bytes"]}])
    yield "broker", broker["resources"][0]["configs"][0]["value"]
    step, whole = "IncrementalAlterConfigs", "AlterConfigs"
    for number, (api, validate, *changes) in enumerate((
            (step, 0, ("retention.bytes", 0, "5000"), ("segment.ms", 1, None)), (step, 1, ("retention.ms", 0, "9")),
            (step, 0, ("cleanup.policy", 2, "delete")), (step, 0, ("cleanup.policy", 3, "delete")),
            (step, 0, ("retention.ms", 2, "1")), (step, 0, ("retention.ms", 0, "1"), ("nonsense", 0, "1")),
            (step, 0, ("retention.ms", 0, "1"), ("retention.ms", 0, "2")), (step, 0, ("retention.ms", 1, None)),
            # The hub's AlterConfigs keeps these when they are left out.
            (step, 0, ("cleanup.policy", 1, None), ("retention.bytes", 1, None)),
            (whole, 0, ("segment.ms", 0, "800000")), (whole, 0, ("delete.retention.ms", 0, "7")))):
        named = [dict(zip(("name", "operation", "value"), change)) for change in changes]
        yield f"alter {number}", wire.ask(api, number % 2 if api == whole else 0, validate=validate,
                                          resources=[{"name": "set", "configs": named}])
        make(wire, f"barrier{number}")
        yield f"altered {number}", wire.ask("DescribeConfigs", 3, resources=[{"name": "set", "keys": keys}])
    yield "alter unknown", wire.ask(step, 0, resources=[{"name": "nowhere", "configs": named}])


def membership(wire, version):
    """The life of a group, with each API in the version nearest to this one."""
    group, low = f"group{version}", min(version, 3)
    join = {"group": group, "type": "own", "protocols": [{"name": "first", "metadata": b"m"}]}
    yield "coordinator", wire.ask("FindCoordinator", min(version, 2), key=group)
    yield "join", (joined := wire.ask("JoinGroup", version, **join))
    if joined["error"]:
        yield "join again", (joined := wire.ask("JoinGroup", version, member=joined["member"], **join))
    me = {"group": group, "member": joined["member"], "generation": joined["generation"]}
    for label, wrong in {"type": {"type": "other"}, "session": {"session": 1}, "member": {"member": "x"},
                         "group": {"group": ""}, "protocols": {"protocols": []}}.items():
        yield f"join with wrong {label}", wire.ask("JoinGroup", version, **join | wrong)["error"]
    for label, who in {"member": me, "stranger": me | {"member": "x"}, "other generation": me | {"generation": 9},
                       "nobody": {"group": group}}.items():
        yield f"sync of {label}", wire.ask("SyncGroup", low, assignments=[me | {"assignment": b"a"}], **who)
        yield f"heartbeat of {label}", wire.ask("Heartbeat", low, **who)
        yield f"commit of {label}", wire.ask("OffsetCommit", version + 2, **who,
                                             topics=at("three", offset=len(label), metadata=label) + at("nowhere"))
    yield "offsets", wire.ask("OffsetFetch", max(version, 1), group=group, topics=at("three") + at("out"))
    yield "all offsets", wire.ask("OffsetFetch", max(version, 2), group=group, topics=None)
    yield "describe", wire.ask("DescribeGroups", min(version, 4), groups=[group, "none"])
    yield "list", wire.ask("ListGroups", min(version, 2))
    for newer in (6, 7):
        yield f"offsets in {newer} of", wire.ask("OffsetFetch", newer, group=group, stable=1,
                                                 topics=[{"name": "three", "partitions": [0, 1]}])
        yield f"all offsets in {newer} of", wire.ask("OffsetFetch", newer, group=group, topics=None)
    yield "list in 3 of", wire.ask("ListGroups", 3)
    for states in ([], ["Stable"], ["stable"], ["Empty", "Dead"], ["nonsense"]):
        yield f"list {states}", wire.ask("ListGroups", 4, states=states)
    yield "delete too early", wire.ask("DeleteGroups", version % 2, groups=[group, "none"])
    yield "leave", wire.ask("LeaveGroup", low, members=[me, {"member": "x"}], **me)
    yield "describe empty", wire.ask("DescribeGroups", min(version, 4), groups=[group])
    yield "commit from outside", wire.ask("OffsetCommit", version + 2, group=group, topics=at("out", offset=1))
    yield "delete an offset", wire.ask("OffsetDelete", 0, group=group, topics=at("three"))
    yield "offsets left", wire.ask("OffsetFetch", 5, group=group, topics=None)
    yield "delete", wire.ask("DeleteGroups", version % 2, groups=[group])


def groups(_, wire):
    wait_until("a coordinator", lambda: wire.ask("FindCoordinator", 2, key="g")["error"] == 0 and
               wire.ask("OffsetFetch", 5, group="g")["error"] == 0, 120, 0.1)
    for version in range(6):
        for label, seen in membership(wire, version):
            yield f"{label} {version}", seen


def play(access):
    return {f"{scene.__name__}: {label}": comparable(seen)
            for scene in (logins, frames, metadata, producing, idempotence, reading, topics, configs, groups)
            for label, seen in scene(access, Wire(access))}


def play_kafka(program):
    with tempfile.TemporaryDirectory() as folder:
        with kafka.Brokers(folder, settings={"num.partitions": 4}, certificates_by=program) as real:
            return play(real.access)


def play_hub(program):
    hub = Hub(program, config={"cluster": {"sets": 3}})
    kafka.add_listener(hub)
    with hub:
        return play(kafka.access_to(hub))


def compare(theirs, ours):
    wrong = 0
    for label in theirs | ours | DIFFERENT:
        both = theirs.get(label), ours.get(label)
        if both != DIFFERENT.get(label, both[::-1]):
            wrong += 1
            print(f"{label}\n  Kafka: {str(both[0])[:1500]}\n  hub:   {str(both[1])[:1500]}")
    print(f"{len(theirs)} answers were compared: {len(DIFFERENT)} are known to differ, and {wrong} are wrong")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(compare(play_kafka(sys.argv[1]), play_hub(sys.argv[1])))
