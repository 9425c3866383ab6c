"""A node returns beside a backlog that nearly fills the pool on each of three small disks. Those take root.

Usage: returning_node_test.py PROGRAM [TEST...]
"""
import contextlib
import json
import os
import shutil
import socket
import struct
import sys
import threading
import time

from fleet import names_in_each_set
from local_cluster import STEADY_LEADERS, LocalCluster, wait_until
from raw_client import CONNACK, PUBACK, PUBLISH, SUBACK, connect_packet, packet, span, text
from rig.small_disk import SmallDisk
from runner import chosen_tests, run_tests, skip

MIB = 1 << 20
DISK, LOG, RESERVE = 900 * MIB, 64 * MIB, 64 * MIB
BODY = os.urandom(100_000)
BACKLOG = (DISK - LOG - RESERVE) * 73 // 100 // len(BODY)  # messages; the pool takes 3 % more
PATIENCE_S = 240
MAKES_ROOM = "makes room for its leader's copy: its log and state are erased"
QUOTA_EXCEEDED = b"\x97"
RULE = {"id": "work", "sql": "SELECT VALUE raw_payload() FROM 'work/#'", "actions": [{"queue": {"name": "work"}}]}
REFUSES = "are refused for lack of disk space"


class Client:
    """A persistent session that waits for each answer."""

    def __init__(self, node, name):
        self.socket = socket.create_connection(node.address, timeout=PATIENCE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.buffer = bytearray()
        receive_maximum = struct.pack(">BH", 0x21, 8)
        self.socket.sendall(connect_packet(name, properties=receive_maximum, clean=False, keep_alive_s=0,
                                           expiry_s=3600))
        assert self.read(CONNACK)[1] == 0

    def read(self, kind):
        while not (body := span(self.buffer, 1)):
            data = self.socket.recv(1 << 18)
            assert data, "the hub has closed the connection"
            self.buffer += data
        first, content = self.buffer[0], bytes(self.buffer[body[0]:body[1]])
        del self.buffer[:body[1]]
        assert first >> 4 == kind, (first, content[:200])
        return content

    def subscribe(self, topic):
        self.socket.sendall(packet(0x82, b"\0\1\0" + text(topic) + b"\1"))
        assert self.read(SUBACK)[-1] == 1
        return self

    def publish(self, topic, number):
        """Repeats the message while a limit refuses it."""
        def is_taken():
            self.socket.sendall(packet(0x32, text(topic) + b"\0\1\0" + struct.pack(">Q", number) + BODY))
            reason = self.read(PUBACK)[2:3]
            assert reason in (b"", b"\0", b"\x10", QUOTA_EXCEEDED), reason
            return reason != QUOTA_EXCEEDED
        wait_until(f"message {number} is taken", is_taken, PATIENCE_S, 0.05)

    def take(self):
        content = self.read(PUBLISH)
        assert content.endswith(BODY)
        self.socket.sendall(packet(PUBACK << 4, content[2 + int.from_bytes(content[:2]):][:2]))
        return int.from_bytes(content[-len(BODY) - 8:-len(BODY)])

    def close(self):
        self.socket.sendall(packet(0xE0))
        self.socket.close()


@contextlib.contextmanager
def small_cluster(sets):
    """Node 1 leads all sets. The limits leave it to the test how full the disks get."""
    config = {"cluster": STEADY_LEADERS["cluster"] | {"kept_entries": 100},
              "wal": {"segment_bytes": 8 * MIB, "bytes_max": LOG},
              "store": {"disk_reserve_bytes": RESERVE, "flush_interval_s": 2},
              "limits": {key: DISK for key in ("queue_bytes_max", "all_inboxes_bytes_max", "streams_bytes_max")}}
    cluster = LocalCluster.fresh(sys.argv[1], sets=sets, overrides=config)
    with contextlib.ExitStack() as stack:
        folder, cluster.own_folder = cluster.own_folder, None
        stack.callback(shutil.rmtree, folder, ignore_errors=True)
        (folder / "rules").mkdir()
        (folder / "rules" / "work.json").write_text(json.dumps(RULE))
        for node in cluster.nodes:
            stack.callback(SmallDisk(node.folder / "disk", DISK // MIB).umount)
            file = node.folder / "config.json"
            settings = json.loads(file.read_text())
            settings["node"]["data_dir"] = str(node.folder / "disk" / "data")
            file.write_text(json.dumps(settings | {"rules_dir": str(folder / "rules")}))
        stack.enter_context(cluster)
        for node in cluster.nodes:
            await_whole(node)
        give_all_sets_to(cluster, 1)
        yield cluster


def give_all_sets_to(cluster, number):
    def leads_all():
        others = [one for one in range(1, cluster.sets + 1) if cluster.leaders().get(one) != number]
        for one in others:
            cluster.node(number).post("/v1/cluster/transfer", {"set": one, "node": f"n{number}"})
        return not others
    wait_until(f"node {number} leads all sets", leads_all, PATIENCE_S, 0.3)


def free_bytes(node):
    return shutil.disk_usage(node.folder / "disk").free


def is_strictly_ready(node):
    return node.get("/readyz?strict=true")[0] == 200


def await_whole(node):
    wait_until(f"node {node.number} is strictly ready", lambda: is_strictly_ready(node), PATIENCE_S, 0.2)


def stop_when_it_has_all(cluster, node):
    def applied(one):
        return [held["applied_index"] for held in one.health()["sets"]]
    goal = applied(cluster.node(1))
    wait_until("the node has all", lambda: all(own >= wanted for own, wanted in zip(applied(node), goal)), PATIENCE_S)
    node.stop()


class Backlog:
    """Numbered messages for a queue, or for the inbox of an app that is away."""

    def __init__(self, node, topic, app, source):
        self.topic, self.app, self.source = topic, app, source
        self.sent, self.received = 0, set()
        self.publisher, self.reader = Client(node, "to-" + app), None

    def send(self, count):
        for _ in range(count):
            self.publisher.publish(self.topic, self.sent)
            self.sent += 1

    def read_at(self, node):
        is_first, self.reader = self.reader is None, Client(node, self.app)
        if is_first and self.source.startswith("$queue/"):
            self.reader.subscribe(self.source)

    def turn_over(self, count):
        for _ in range(count):
            self.received.add(self.reader.take())
            self.send(1)

    def drain(self):
        while len(self.received) < self.sent:
            self.received.add(self.reader.take())
        assert self.received == set(range(self.sent))


def queue_backlog(node):
    return Backlog(node, "work/a", "worker", "$queue/work")


def inbox_backlog(node, topic, app):
    Client(node, app).subscribe(topic).close()
    return Backlog(node, topic, app, topic)


@contextlib.contextmanager
def turning_over(backlog):
    """The backlog keeps its size, and is read and refilled as fast as the hub allows."""
    ended, errors = threading.Event(), []

    def run():
        try:
            while not ended.is_set():
                backlog.turn_over(1)
        except Exception as error:
            errors.append(error)
    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
    thread.join()
    assert not errors, errors


def drain_from_the_returned_copy(cluster, backlogs):
    for backlog in backlogs:
        backlog.reader.close()
    give_all_sets_to(cluster, 3)
    for backlog in backlogs:
        backlog.read_at(cluster.node(3))
        backlog.drain()
    for node in cluster.nodes:
        assert REFUSES not in node.log_text(), f"node {node.number} has run out of room"


def test_a_node_returns_beside_a_queue_that_turns_over():
    with small_cluster(1) as cluster:
        first, away = cluster.node(1), cluster.node(3)
        queue = queue_backlog(first)
        queue.send(BACKLOG)
        stop_when_it_has_all(cluster, away)
        queue.read_at(first)
        queue.turn_over(3 * LOG // len(BODY))
        with turning_over(queue):
            away.start(cluster.program)
            await_whole(away)
        assert MAKES_ROOM in away.log_text()
        drain_from_the_returned_copy(cluster, [queue])
        for node in cluster.nodes:
            wait_until(f"node {node.number} has its disk back", lambda: free_bytes(node) > DISK * 3 // 4,
                       PATIENCE_S, 0.2)


def test_a_node_that_is_killed_on_its_way_back_gets_inboxes_and_a_stream_in_three_sets():
    def erasures():
        return away.log_text().count(MAKES_ROOM)
    with small_cluster(3) as cluster:
        first, away = cluster.node(1), cluster.node(3)
        assert first.send("PUT", "/v1/streams/kept", {"partitions": 6, "captures": ["kept/#"]})[0] in (200, 201)
        stream = Client(first, "to-kept")
        apps = zip(names_in_each_set("news{}", 3), names_in_each_set("app{}", 3))
        inboxes = [inbox_backlog(first, topic, app) for topic, app in apps]
        for number in range(BACKLOG // 6):
            for part, inbox in enumerate(inboxes):
                stream.publish(f"kept/{number}/{part}", number)
                inbox.send(1)
        stop_when_it_has_all(cluster, away)
        for inbox in inboxes:
            inbox.read_at(first)
            inbox.turn_over(LOG // len(BODY))
        with turning_over(inboxes[0]):
            away.start(cluster.program)
            wait_until("the node makes room", erasures, PATIENCE_S)
            away.kill()
            away.start(cluster.program)
            least = wait_until("the node is up", lambda: away.health() and free_bytes(away), PATIENCE_S)
            wait_until("a copy arrives", lambda: abs(free_bytes(away) - least) > 100 * MIB, PATIENCE_S)
            away.kill()
            away.start(cluster.program)
            await_whole(away)
        drain_from_the_returned_copy(cluster, inboxes)
        assert away.read("/v1/streams/kept")["counts"]["retained"] == BACKLOG // 6 * 3
        wait_until("the node holds only the stream", lambda: free_bytes(away) > DISK * 2 // 5, PATIENCE_S, 0.2)


def test_the_old_copy_stays_while_the_others_are_no_majority():
    with small_cluster(1) as cluster:
        first, other, away = cluster.nodes
        queue = queue_backlog(first)
        queue.send(BACKLOG)
        stop_when_it_has_all(cluster, away)
        queue.read_at(first)
        queue.turn_over(3 * LOG // len(BODY))
        other.kill()
        away.start(cluster.program)
        wait_until("the snapshot has taken the room", lambda: free_bytes(away) < 2 * RESERVE, PATIENCE_S)
        for _ in range(100):
            assert MAKES_ROOM not in away.log_text() and not is_strictly_ready(away)
            time.sleep(0.1)
        other.start(cluster.program)
        await_whole(away)
        assert MAKES_ROOM in away.log_text()
        give_all_sets_to(cluster, 3)
        queue.read_at(away)
        queue.drain()


def test_strict_readiness_needs_room():
    def fill(node):
        with open(node.folder / "disk" / "filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, free_bytes(node) - RESERVE * 3 // 4)
        wait_until("the disk is low", lambda: (node.health() or {}).get("disk_low"), PATIENCE_S)

    def waits_for(node, strict):
        return node.get(f"/readyz?strict={strict}")[1].get("waits_for")
    low = ["this node is low on disk space"]
    with small_cluster(1) as cluster:
        node = cluster.node(3)
        await_whole(node)
        fill(node)
        wait_until("strict readiness fails", lambda: waits_for(node, "true") == low, 30)
        wait_until("it keeps its clients", lambda: waits_for(node, "once") == waits_for(node, "false") == [], 30)
        node.stop()
        node.start(cluster.program)
        wait_until("a rolling restart waits", lambda: waits_for(node, "once") == low, PATIENCE_S)
        fill(cluster.node(1))
        fill(cluster.node(2))
        wait_until("a full cluster can be drained", lambda: waits_for(node, "once") == [], PATIENCE_S)
        (node.folder / "disk" / "filler").unlink()
        await_whole(node)


if __name__ == "__main__":
    if os.geteuid() != 0:
        skip("only root may mount a small disk")
    run_tests(chosen_tests(sys.modules[__name__]))
