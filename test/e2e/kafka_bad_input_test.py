"""Bad input on a Kafka listener gets the protocol's answer, while others on the same loop go on unharmed.

Usage: kafka_bad_input_test.py PROGRAM
"""
import contextlib
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from threading import Event

from client import Client
from faults_test import disk_is_low, fill, small_disk
from hub import Hub, wait_until
from kafka_wire import APIS, CLOSED, Wire, at, batch, batches_in, frame, only, request
from rig import kafka
from rig.process import resident_bytes
from runner import run_tests

PROGRAM = sys.argv[1]
MEGABYTE = batch(bytes(1_000_000))


def stand_by(over):
    """A producer, a consumer and a device, none of which may lose a message or its connection."""
    own, device = Wire(access), Client("device")
    device.connect(hub)
    device.subscribe("echo")
    assert own.create("bystander") == 0
    sent, last = [], False
    while not last:
        last, records = over.wait(0.05), batch(b"%d" % len(sent))
        assert own.produce("bystander", records)["offset"] == len(sent)
        assert batches_in(own.fetch("bystander", len(sent))["records"]) == [(len(sent), records[16:])]
        sent.append(str(len(sent)))
        device.publish("echo", sent[-1])
    device.expect(*sent)
    device.disconnect()


def test_the_manual_lists_what_is_served():
    page = (Path(__file__).parents[2] / "docs/apps/kafka.md").read_text().split("## APIs")[1].split("\n## ")[0]
    rows = re.findall(r"^\| ([\w, ]+) \| (\d+)–?(\d*) \|", page, re.MULTILINE)
    written = {(APIS[name][0], int(low), int(high or low)) for names, low, high in rows for name in names.split(", ")}
    assert written == {tuple(api.values()) for api in wire.ask("ApiVersions", 2)["apis"]}


def test_a_frame_of_2_gib():
    assert Wire(access).exchange(b"\x7f\xff\xff\xff") == CLOSED
    hub.await_logged("2147483647 bytes")
    assert Wire(access).exchange(b"\x80\0\0\0") == CLOSED
    assert Wire(access, log_in=False).exchange((4097).to_bytes(4, "big")) == CLOSED


def test_a_request_before_the_login():
    assert Wire(access, log_in=False).ask("Metadata", 8, topics=["early"], create=1) == CLOSED
    hub.await_logged("before its login")
    assert wire.offset("early", -1)["error"] == 3


def test_an_unknown_version():
    assert wire.response("ApiVersions", 0, data=frame(18, 99)) == {
        "error": 35, "apis": [{"key": 18, "min": 0, "max": 3}]}
    assert Wire(access).ask("Fetch", 3) == CLOSED
    hub.await_logged("version 3 of Fetch")


def test_a_batch_that_inflates_to_10_gb():
    def run_of_zeros(last):
        return (131_072 << 3 | 2 | last).to_bytes(3, "little") + b"\0"  # «RFC 8878 §3.1.1.2»

    zstd = b"\x28\xb5\x2f\xfd\x00\x38" + run_of_zeros(0) * 76_293 + run_of_zeros(1)
    assert wire.create("bomb") == 0
    before = resident_bytes(hub.pid, "VmHWM")
    answer = wire.produce("bomb", batch(b"", attributes=4, squeeze=lambda _: zstd))
    assert answer["error"] == 10 and "inflates" in answer["message"], answer
    assert resident_bytes(hub.pid, "VmHWM") - before < 300 << 20
    assert wire.produce("bomb", batch(b"harmless"))["offset"] == 0


def test_a_wrong_crc_spares_the_rest_of_its_request():
    assert wire.create("crc", count=2) == 0
    good = batch(b"right")
    answer = wire.ask("Produce", 8, topics=at("crc", 0, records=good.replace(b"right", b"wrong")) +
                      at("crc", 1, records=good))
    assert [topic["partitions"][0]["error"] for topic in answer["topics"]] == [2, 0]
    assert [wire.offset("crc", -1, index)["offset"] for index in (0, 1)] == [0, 1]


def test_transactions_are_refused():
    assert wire.ask("FindCoordinator", 2, key="t", type=1)["error"] == 53
    assert wire.ask("InitProducerId", 1, transaction="t")["error"] == 53
    assert wire.produce("bystander", batch(b"a"), transaction="t")["error"] == 53


def test_a_token_reaches_only_its_streams():
    assert [wire.create(name) for name in ("readable", "writable", "hidden")] == [0, 0, 0]
    app = Wire(kafka.access_to(hub, read_streams=["readable"], write_streams=["writable"]))
    assert [topic["name"] for topic in app.ask("Metadata", 8, topics=None)["topics"]] == ["readable", "writable"]
    for name, expected in {"readable": [0, 29, 29, 0, 0, 0], "writable": [29, 0, 36, 0, 0, 0], "hidden": [29] * 6,
                           "absent": [29] * 6}.items():
        named = [{"name": name, "count": 2}]
        assert expected == [app.fetch(name, 0)["error"], app.produce(name, batch(b"a"))["error"], app.create(name),
                            app.offset(name, -1)["error"],
                            app.ask("Metadata", 8, topics=[name], create=1)["topics"][0]["error"],
                            app.ask("DescribeConfigs", 3, resources=named)["resources"][0]["error"]], name
        changes = [only(app.ask("DeleteRecords", 1, topics=at(name))),
                   *app.ask("DeleteTopics", 3, topics=[name])["topics"],
                   *app.ask("CreatePartitions", 1, topics=named)["topics"],
                   *app.ask("AlterConfigs", 1, resources=named)["resources"],
                   *app.ask("IncrementalAlterConfigs", 0, resources=named)["resources"]]
        assert [one["error"] for one in changes] == [29] * 5, name


def test_a_consumer_that_was_away_longer_than_retention():
    assert wire.create("brief", {"retention.ms": "1"}) == 0
    assert wire.produce("brief", batch(b"a", b"b"))["offset"] == 0
    wait_until("the end of the records", lambda: wire.fetch("brief", 1)["error"] == 1, 120, 0.05)
    assert wire.offset("brief", -2)["offset"] == 2
    assert wire.fetch("brief", 2)["error"] == 0


def test_a_client_that_never_reads():
    def fetched():
        return hub.metrics()["causeway_kafka_fetched_bytes_total"]

    assert wire.create("large") == 0
    assert wire.produce("large", MEGABYTE)["error"] == 0
    deaf, before = Wire(access), fetched()
    deaf.socket.sendall(b"".join(request("Fetch", 11, n, topics=at("large")) for n in range(500)))
    wait_until("its first response", lambda: fetched() - before >= len(MEGABYTE), 120)
    # Each of these takes as many turns of the loop as one of its fetches would.
    for _ in range(100):
        assert wire.fetch("large", 1)["error"] == 0
    assert fetched() - before < 50 * len(MEGABYTE), "more was fetched for it than the sockets hold"
    for number in range(20):
        assert only(deaf.response("Fetch", 11, number))["records"] == MEGABYTE


def test_a_full_disk():
    with small_disk("80m") as disk:
        small = Hub(PROGRAM, config={"store": {"disk_reserve_bytes": 16 << 20}})
        small.data = disk / "data"
        small.config["node"]["data_dir"] = str(small.data)
        kafka.add_listener(small, secure=False)
        with small:
            own = Wire(kafka.access_to(small))
            assert own.create("kept") == 0
            producer = own.ask("InitProducerId", 1)["producer"]
            first, second = (batch(b"a", stamp=(producer, 0, sequence)) for sequence in (0, 1))
            assert own.produce("kept", first)["offset"] == 0
            filler = fill(disk, 12 << 20)
            wait_until("a low disk", lambda: disk_is_low(small), 120)
            refusal = own.produce("kept", second)
            assert refusal["error"] == 56 and "disk" in refusal["message"], refusal
            assert own.fetch("kept", 0)["records"] == first
            filler.unlink()
            wait_until("room", lambda: own.produce("kept", second)["offset"] == 1, 120, 0.05)


if __name__ == "__main__":
    hub = Hub(PROGRAM, config={"limits": {"loops": 1}})
    kafka.add_listener(hub)
    with hub, ThreadPoolExecutor() as pool, contextlib.ExitStack() as stack:
        access = kafka.access_to(hub)
        wire, finished = Wire(access), Event()
        stack.callback(pool.submit(stand_by, finished).result)
        stack.callback(finished.set)
        run_tests([test for name, test in list(globals().items()) if name.startswith("test_")])
