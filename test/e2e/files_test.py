"""The files that a hub stores: uploads that repeat and break, room on the disk, copies, and the jobs that need them.

Usage: files_test.py PATH_OF_CAUSEWAY [TEST...]
The variable CAUSEWAY_FILE_MIB sets the size of the large file, up to 1024.
"""
import concurrent.futures
import filecmp
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

import backups
import kafka_wire
from campus_test import two_campuses
from client import Client
from faults_test import fill, hub_on, small_disk
from hub import Hub, wait_until
from local_cluster import LocalCluster
from rig import kafka
from runner import chosen_tests, run_tests
from splits_test import grow
from stored_files import PART_BYTES, answered, begin, content_of, expect_stored, put, send_part

PROGRAM = os.path.abspath(sys.argv[1])
MIB = 1 << 20
FIRMWARE = content_of(3 * PART_BYTES + 1234)
UNKNOWN_TOPIC, INVALID_TOPIC = 3, 17


def command(hub, *words):
    return [PROGRAM, *map(str, words), "--api", hub.api, "--token", f"@{hub.folder}/data/api-token"]


def cli(hub, *words, code=0):
    done = subprocess.run(command(hub, *words), capture_output=True, text=True, timeout=900, cwd=hub.folder)
    assert done.returncode == code, (words, done)
    return done.stdout + done.stderr


def written(hub, name, data):
    (hub.folder / name).write_bytes(data)
    return hub.folder / name


def names_in(hub):
    return [file["name"] for file in answered(hub, "GET", "/v1/files")[1]["files"]]


def expect_no_files(hub):
    wait_until("no file is left", lambda: not names_in(hub), 90, 0.1)
    wait_until("their bytes are free", lambda: bytes_of_streams(hub) == 0, 90, 0.1)


def bytes_of_streams(hub):
    return next(one["used"] for one in hub.read("/v1/usage")["budgets"] if one["budget"] == "stream_bytes")


def half_uploaded(hub, name, **more):
    upload = begin(hub, name, FIRMWARE, **more)[1]
    for _ in range(2):
        upload = send_part(hub, upload, FIRMWARE)[1]
    assert upload["next_offset"] == 2 * PART_BYTES, upload
    return upload


def add_fleet(hub):
    answered(hub, "PUT", "/v1/products/pump", {"auth": ["password"], "commands": True})
    wait_until("the device", lambda: hub.send("PUT", "/v1/devices/pump/p1", {"password": "a password"})[0] < 300)


def test_a_file_is_stored_once_and_kept_for_its_job():
    with Hub(PROGRAM) as hub:
        path = written(hub, "fw 2.bin", FIRMWARE)
        sha256 = hashlib.sha256(FIRMWARE).hexdigest()
        assert f"stored fw_2.bin: 769.2 KiB, SHA-256 {sha256}" in cli(hub, "file", "put", path)
        assert "already has fw_2.bin" in cli(hub, "file", "put", path)
        other = written(hub, "other.bin", FIRMWARE[:-1] + b"!")
        assert "409: the hub has a file fw_2.bin with other content" in cli(
            hub, "file", "put", other, "--name", "fw_2.bin", code=2)
        assert "1 byte to 1 GiB" in cli(hub, "file", "put", written(hub, "empty", b""), code=2)
        assert "no such file" in cli(hub, "file", "put", "missing", code=2)
        hub.kill()
        hub.start()
        expect_stored(hub, "fw_2.bin", FIRMWARE)
        assert hashlib.md5(FIRMWARE).hexdigest() in cli(hub, "file", "show", "fw_2.bin")
        assert sha256 in cli(hub, "file", "list")
        cli(hub, "file", "get", "fw_2.bin")
        assert (hub.folder / "fw_2.bin").read_bytes() == FIRMWARE
        assert "exists here already" in cli(hub, "file", "get", "fw_2.bin", code=2)

        start = "job", "start", "fw-2", "--product", "pump", "--file", path, "--firmware", '{"version": "2"}'
        assert "no product pump" in cli(hub, *start[:6], other, code=2)
        assert names_in(hub) == ["fw_2.bin"], "a job that cannot start has uploaded its file"
        add_fleet(hub)
        for is_repeated in False, True:
            said = cli(hub, *start)
            assert "already has fw_2.bin" in said and ("no second one was started" in said) == is_repeated, said
        taken = "another job of this name, which is running: choose a new name"
        assert "409: there is " + taken in cli(hub, *start, "--rate", "7", code=2)
        for name, options, why in (("fw-2", (), taken), ("fw-3", ("--tag", "no=one"), "no enabled device"),
                                   ("fw-3", ("--firmware", json.dumps({"sha256": sha256})), "sha256 is not that")):
            assert why in cli(hub, "job", "start", name, "--product", "pump", "--file", other, *options, code=2)
            assert names_in(hub) == ["fw_2.bin"], "a job that cannot start has uploaded its file"
        job = hub.read("/v1/jobs/fw-2")
        assert (job["file"], job["command"], job["payload"]) == ("fw_2.bin", "firmware", {
            "file": "fw_2.bin", "size": len(FIRMWARE), "sha256": sha256, "md5": hashlib.md5(FIRMWARE).hexdigest(),
            "url": "${url}", "version": "2"}), job
        assert "open jobs need the file fw_2.bin: fw-2;" in cli(hub, "file", "delete", "fw_2.bin", "-y", code=2)
        cli(hub, "job", "cancel", "fw-2")
        cli(hub, "file", "delete", "fw_2.bin", "-y")
        expect_no_files(hub)
        audited = json.dumps(hub.read("/v1/audit"))
        assert "DELETE /v1/files/fw_2.bin" in audited and sha256 in audited and "offset=" not in audited


def test_the_hub_vouches_for_what_it_holds():
    with Hub(PROGRAM, config={"limits": {"packet_bytes_max": 4096}}) as hub:
        for size in 1, 55, 64, PART_BYTES - 1, PART_BYTES, PART_BYTES + 1, 2 * PART_BYTES:
            put(hub, f"f{size}", FIRMWARE[:size])
            expect_stored(hub, f"f{size}", FIRMWARE[:size])
        upload = half_uploaded(hub, "fw")
        assert hub.get("/v1/files/fw/content")[1]["code"] == "uploading"
        assert send_part(hub, upload, FIRMWARE, 3 * PART_BYTES)[1]["code"] == "out_of_order"
        assert send_part(hub, upload, FIRMWARE, 7)[0] == send_part(hub, upload, FIRMWARE[:2 * PART_BYTES + 9])[0] == 400
        assert send_part(hub, upload, bytes(len(FIRMWARE)), PART_BYTES)[1]["next_offset"] == 2 * PART_BYTES
        assert begin(hub, "fw", FIRMWARE) == (200, upload)
        stored = put(hub, "fw", FIRMWARE)
        assert send_part(hub, upload, bytes(len(FIRMWARE)), 3 * PART_BYTES) == (200, stored)
        expect_stored(hub, "fw", FIRMWARE)

        upload = half_uploaded(hub, "damaged")
        upload = send_part(hub, upload, bytes(len(FIRMWARE)))[1]
        assert send_part(hub, upload, FIRMWARE)[1]["code"] == "wrong_sha256"
        assert hub.get("/v1/files/damaged")[0] == 404

        replaced = half_uploaded(hub, "replaced")
        put(hub, "replaced", b"other content")
        assert "replaced by another" in send_part(hub, replaced, FIRMWARE)[1]["error"]
        expect_stored(hub, "replaced", b"other content")
        for name, body in (("a%2Fb", {}), ("f", {"size": (1 << 30) + 1}), ("f", {"size": 0}), ("f", {"sha256": "ab"})):
            assert hub.send("PUT", f"/v1/files/{name}", {"size": 1, "sha256": "ab" * 32, **body})[0] == 400, body


def test_an_upload_that_breaks_leaves_nothing():
    with Hub(PROGRAM, config={"cluster": {"sets": 1}}) as hub:
        half_uploaded(hub, "client-killed", idle_s=10)
        assert bytes_of_streams(hub) >= 2 * PART_BYTES
        expect_no_files(hub)
        half_uploaded(hub, "hub-killed", idle_s=10)
        hub.stop()
        hub.start()
        hub.kill()
        hub.start()
        expect_no_files(hub)
        for number in range(64):
            assert begin(hub, f"u{number}", FIRMWARE)[0] == 201
        assert begin(hub, "one-more", FIRMWARE)[1]["code"] == "too_many"
        assert hub.send("DELETE", "/v1/files/u0", b"")[0] == 200
        put(hub, "one-more", FIRMWARE)


def test_files_are_no_streams():
    hub = Hub(PROGRAM)
    kafka.add_listener(hub, secure=False)
    with hub:
        put(hub, "fw", FIRMWARE)
        assert hub.read("/v1/streams")["streams"] == []
        wait_until("the metric has the file's bytes", lambda: len(FIRMWARE) <= sum(
            size for name, size in hub.metrics().items() if name.startswith("causeway_set_streams_bytes")), 60)
        for name in "$file:fw", "%24file%3Afw":
            for method, path in ("GET", ""), ("GET", "/records"), ("POST", "/records"), ("PUT", ""), ("DELETE", ""):
                assert answered(hub, method, f"/v1/streams/{name}{path}", {})[0] == 400, (method, path)
        wire = kafka_wire.Wire(kafka.access_to(hub))
        assert wire.ask("Metadata", 1, topics=None)["topics"] == []
        assert wire.fetch("$file:fw", 0)["error"] == UNKNOWN_TOPIC
        assert wire.produce("$file:fw", kafka_wire.batch(b"x"))["error"] in (UNKNOWN_TOPIC, INVALID_TOPIC)
        assert wire.create("$file:new") == INVALID_TOPIC
        assert wire.ask("DeleteTopics", 1, topics=["$file:fw"])["topics"][0]["error"] == UNKNOWN_TOPIC
        expect_stored(hub, "fw", FIRMWARE)


def test_a_job_never_starts_without_its_file():
    with Hub(PROGRAM, config={"cluster": {"sets": 4}}) as hub, concurrent.futures.ThreadPoolExecutor() as pool:
        add_fleet(hub)
        half_uploaded(hub, "half")
        put(hub, "fw", b"firmware")
        for status, body in ((404, {"file": "none"}), (404, {"file": "half"}), (400, {"file": "a/b"}),
                             (400, {"file": "fw", "firmware": {"sha256": "ab" * 32}}),
                             (400, {"file": "fw", "command": "load", "payload": [1]})):
            assert hub.send("PUT", "/v1/jobs/refused", {"product": "pump", **body})[0] == status, body
        job = hub.send("PUT", "/v1/jobs/own", {"product": "pump", "file": "fw", "command": "load",
                                               "payload": {"from": "${url}"}})[1]
        assert (job["command"], sorted(job["payload"])) == ("load", ["file", "from", "md5", "sha256", "size"]), job
        assert hub.send("DELETE", "/v1/files/fw", b"")[1]["jobs"] == ["own"]
        put(hub, "image", b"image")
        for name, own in ("firmware", {"file": "/opt/fw.bin"}), ("load", {"file": "fw", "size": "XL", "md5": "Ab=="}):
            job = hub.send("PUT", f"/v1/jobs/{name}",
                           {"product": "pump", "file": "image", "command": name, "payload": own})[1]
            assert job["file"] == "image" and own.items() <= job["payload"].items(), job
        assert sorted(hub.send("DELETE", "/v1/files/image", b"")[1]["jobs"]) == ["firmware", "load"]

        def delete(name, delay_s):
            time.sleep(delay_s)
            return hub.send("DELETE", f"/v1/files/{name}", b"")[0]
        for number in range(40):
            name = f"race{number}"
            put(hub, name, b"firmware")
            deleted = pool.submit(delete, name, number % 10 / 2000)
            time.sleep(number // 10 / 1000)
            started = hub.send("PUT", f"/v1/jobs/{name}", {"product": "pump", "file": name})[0]
            kept = hub.get(f"/v1/jobs/{name}")[0], deleted.result(), hub.get(f"/v1/files/{name}")[0]
            assert (started, *kept) in ((201, 200, 409, 200), (404, 404, 200, 404)), (started, kept)


def test_a_file_that_has_no_room_is_refused():
    with Hub(PROGRAM, config={"cluster": {"sets": 1}, "limits": {"streams_bytes_max": 4 * MIB}}) as hub:
        assert "507: the hub has no room for the file large" in cli(
            hub, "file", "put", written(hub, "large", bytes(5 * MIB)), code=2)
        data = content_of(3 * MIB)
        status, late = begin(hub, "late", data)
        put(hub, "early", data)
        while status < 300 and late["state"] != "stored":
            status, late = send_part(hub, late, data)
        assert (status, names_in(hub)) == (507, ["early"]), late
        cli(hub, "file", "delete", "early", "-y")
        expect_no_files(hub)
        cli(hub, "quota", "set", "files", "--stream-bytes", MIB)
        wait_until("the quota holds", lambda: begin(hub, f"f{time.monotonic_ns()}", data)[0] == 507, 60, 2)
        put(hub, "small", FIRMWARE)


def test_a_full_disk_ends_an_upload():
    with small_disk(256 * MIB) as disk, hub_on(disk) as hub:
        put(hub, "kept", FIRMWARE)
        upload = half_uploaded(hub, "fw")
        filler = fill(disk, 8 * MIB)
        wait_until("the disk is low", lambda: hub.get("/healthz")[1].get("disk_low"), 60)
        status, answer = send_part(hub, upload, FIRMWARE)
        assert (status, names_in(hub)) == (507, ["kept"]), answer
        expect_stored(hub, "kept", FIRMWARE)
        filler.unlink()
        wait_until("there is room", lambda: begin(hub, "fw", FIRMWARE)[0] < 300 and hub.get("/healthz")[0] == 200, 60)
        put(hub, "fw", FIRMWARE)


def test_a_backup_has_files_and_uploads():
    with tempfile.TemporaryDirectory() as folder:
        backup = pathlib.Path(folder) / "backup"
        with Hub(PROGRAM) as hub:
            put(hub, "fw", FIRMWARE)
            half_uploaded(hub, "half", idle_s=3600)
            backups.create(hub, backup)
            lost = put(hub, "lost", b"lost")
        hub = Hub(PROGRAM)
        backups.restore(backup, hub)
        with hub:
            assert begin(hub, "half", FIRMWARE)[1]["next_offset"] == 2 * PART_BYTES
            put(hub, "half", FIRMWARE)
            for name in "fw", "half":
                expect_stored(hub, name, FIRMWARE)
            assert put(hub, "lost", b"other")["id"] != lost["id"]


def test_files_and_uploads_outlast_splits():
    with Hub(PROGRAM, config={"cluster": {"sets": 1}}) as hub:
        names = [f"f{number:03}" for number in range(140)]  # A set lists them in pages of 128.
        for name in names:
            put(hub, name, name.encode())
        assert names_in(hub) == names
        for number in range(6):
            half_uploaded(hub, f"going{number}", idle_s=3600)
            begin(hub, f"silent{number}", FIRMWARE, idle_s=15)
        grow(hub, 3, lambda: expect_stored(hub, "f000", b"f000"))
        for number in range(6):
            assert begin(hub, f"going{number}", FIRMWARE)[1]["next_offset"] == 2 * PART_BYTES
            put(hub, f"going{number}", FIRMWARE)
            expect_stored(hub, f"going{number}", FIRMWARE)
        for name in names:
            expect_stored(hub, name, name.encode())
        wait_until("the silent ones are gone",
                   lambda: names_in(hub) == names + [f"going{number}" for number in range(6)], 90, 0.5)


def test_the_second_site_has_the_files():
    with two_campuses() as both:
        both.start()
        east, west = both.east.node(1), both.west.node(1)
        put(east, "before", FIRMWARE)
        both.do(both.west, "follow")
        put(east, "after", FIRMWARE[::-1])
        half_uploaded(east, "half", idle_s=3600)
        both.await_copy(both.west)
        both.do(both.east, "switch")
        put(west, "half", FIRMWARE)
        for name, data in ("before", FIRMWARE), ("after", FIRMWARE[::-1]), ("half", FIRMWARE):
            expect_stored(west, name, data)


def test_an_upload_outlasts_the_leader_of_its_set():
    data = content_of(16 * MIB)
    with LocalCluster.fresh(PROGRAM, sets=1) as cluster:
        gateway = cluster.add_gateway()
        leader = cluster.leader_of(1)
        with subprocess.Popen(command(gateway, "file", "put", written(gateway, "fw", data))) as uploading:
            wait_until("the upload has begun", lambda: names_in(gateway), 60, 0.01)
            leader.kill()
            assert uploading.wait(300) == 0
        for node in cluster.nodes:
            if node is not leader:
                expect_stored(node, "fw", data)


def test_a_large_file_takes_little_memory_and_lets_publishers_through():
    size = int(os.environ.get("CAUSEWAY_FILE_MIB", "192")) * MIB

    def memory_of(pid):
        lines = pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()
        return sum(int(line.split()[1]) << 10 for line in lines if line.startswith("RssAnon"))

    def peak_bytes_of(*words, meanwhile=lambda: time.sleep(0.05)):
        """Runs a command, and returns the most memory that it and the hub took together."""
        peak = 0
        with subprocess.Popen(command(hub, *words), env=hub.environment) as process:
            while process.poll() is None:
                peak = max(peak, memory_of(process.pid) + memory_of(hub.pid))
                meanwhile()
        assert process.returncode == 0
        return peak

    # A sanitizer build keeps freed memory and the frames of returned calls, which are not what is measured.
    unquarantined = {"ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "")
                     + ":quarantine_size_mb=4:detect_stack_use_after_return=0"}
    with Hub(PROGRAM, config={"cluster": {"sets": 1}}, environment=unquarantined) as hub:
        path, copy = hub.folder / "large", hub.folder / "copy"
        with open(path, "wb") as out:
            for number in range(size // MIB):
                out.write(content_of(MIB, number))
        device, acknowledged = Client("device").connect(hub), []

        def publish():
            device.publish("plant/7/up", b"x", qos=1)
            acknowledged.append(hub.get("/v1/files/large")[1].get("state"))
        before = memory_of(hub.pid)
        peaks = [peak_bytes_of("file", "put", path, meanwhile=publish),
                 peak_bytes_of("file", "get", "large", "--output", copy)]
        assert acknowledged.count("uploading") >= 10, acknowledged
        assert filecmp.cmp(path, copy, shallow=False)
        print(f"memory grew by {[(peak - before) // MIB for peak in peaks]} MiB")
        assert max(peaks) - before < 96 * MIB


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
