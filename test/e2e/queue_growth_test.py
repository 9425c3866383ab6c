"""Queues while their home splits, and a queue that spreads while its home has no leader.

Usage: queue_growth_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import concurrent.futures
import itertools
import json
import socket
import sys
import urllib.request

from endpoint import Endpoint
from fleet import names_in_each_set, set_of
from hub import open_url, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from queue_api_test import LONG, Caller, ask
from raw_client import PUBACK, PUBLISH, connect_packet, packet, text
from rig.process import output_of
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
GROW = "/v1/cluster/grow"


def sqs(node, action, queue, **body):
    request = urllib.request.Request(
        f"{node.api}/sqs", json.dumps({"QueueUrl": queue, **body}).encode(),
        {"X-Amz-Target": f"AmazonSQS.{action}", "Content-Type": "application/x-amz-json-1.0"})
    with open_url(request, timeout=90) as answer:
        return json.loads(answer.read() or "{}")


class MqttConsumer:
    """It acknowledges only when it is told to. Its packets must be below 128 bytes."""

    def __init__(self, node, queue):
        self.socket = socket.create_connection(node.address, 90)
        self.input = self.socket.makefile("rb")
        self.socket.sendall(connect_packet("consumer", version=4, keep_alive_s=0)
                            + packet(0x82, b"\0\1" + text(f"$queue/{queue}") + b"\1"))

    def take(self):
        """The packet id and the payload of the next message."""
        while True:
            first, size = self.input.read(2)
            body = self.input.read(size)
            if first >> 4 == PUBLISH:
                rest = body[2 + body[1]:]
                return rest[:2], rest[2:].decode()

    def acknowledge(self, packet_id):
        self.socket.sendall(packet(PUBACK << 4, packet_id))


def payloads(messages):
    return [one["payload"] for one in messages]


def test_what_apps_hold_outlasts_two_moves():
    work, fed, pushed, polled, by_sqs = (names_in_each_set(f"{stem}{{}}", 4)[-1] for stem in "abcde")
    endpoint = Endpoint(0)
    with LocalCluster.fresh(PROGRAM, 1, 1) as cluster, concurrent.futures.ThreadPoolExecutor() as pool:
        api, node = Caller(cluster), cluster.nodes[0]
        api("PUT", pushed, push={"url": f"http://127.0.0.1:{endpoint.port}/"})
        api("PUT", work, spread=True)
        sent = api("POST", f"{work}/messages",
                   messages=[{"payload": one, "deduplication_id": one} for one in "abcd"])["results"]
        api("PUT", f"{work}/transactions/t", messages=[{"payload": "e"}])
        receipts = [one["receipt"] for one in api.receive(work, max=4)]
        cursor = api("GET", f"{work}/messages?max=2")["next"]
        for queue in (fed, by_sqs):
            api("PUT", queue, **LONG)
            api("POST", f"{queue}/messages", payload="before")
        handle = sqs(node, "ReceiveMessage", by_sqs)["Messages"][0]["ReceiptHandle"]
        consumer = MqttConsumer(node, fed)
        packet_id = consumer.take()[0]
        poll = pool.submit(wait_until, "the poll", lambda: api.receive(polled, wait_s=30), 300)

        api("POST", GROW, sets=4)
        wait_until("four sets", lambda: (now := api("GET", GROW))["sets"] == 4 and not now["growing"], 240)

        for queue in (fed, pushed, polled):
            api("POST", f"{queue}/messages", payload="after")
        assert payloads(poll.result()) == ["after"] and consumer.take()[1] == "after"
        wait_until("the push", lambda: "after" in endpoint.accepted, 60)
        consumer.acknowledge(packet_id)
        wait_until("the PUBACK counts", lambda: api.counts(fed)["acknowledged"] == 1, 60)
        sqs(node, "DeleteMessage", by_sqs, ReceiptHandle=handle)
        assert api.counts(by_sqs)["acknowledged"] == 1

        assert payloads(api("GET", f"{work}/messages?after={cursor}")["messages"]) == ["c", "d"]
        moved, = api("GET", f"{work}/messages?id=1.2")["messages"]
        assert moved["set"] > 2 and (moved["id"], moved["uid"]) == (2, sent[1]["uid"])
        again = api("POST", f"{work}/messages", payload="b", deduplication_id="b")
        assert again == sent[1] | {"set": moved["set"], "duplicate": True}
        api("POST", f"{work}/transactions/t/commit")
        assert [api.counts(work)[one] for one in ("sent", "messages", "leased")] == [5, 5, 4]
        forward = [{"queue": "next", "payload": "x"}]
        assert api("POST", f"{work}/ack", receipts=receipts[:1], send=forward)["results"][0]["set"] == moved["set"]

        # Set 1 gets a part again, so that receipts which name it mean two sets.
        wait_until("a send to set 1", lambda: api("POST", f"{work}/messages", payload="f")["set"] == 1, 60)
        fresh = wait_until("its receipt", lambda: [one["receipt"] for one in api.receive(work) if one["set"] == 1], 60)
        mixed = [receipts[1], *fresh, receipts[0], receipts[2]]
        api.refused("moved", "apart", "POST", f"{work}/ack", {"receipts": mixed[:2], "send": forward})
        answer = api("POST", f"{work}/ack", receipts=[*mixed, "99.1.1"])
        assert (answer["acknowledged"], answer["failed"]) == (3, [receipts[0], "99.1.1"]), answer
        assert payloads(api.browse("next")) == ["x"]
    endpoint.stop()


def test_a_queue_that_spreads_does_without_its_home():
    with LocalCluster.fresh(PROGRAM, 5, 5, overrides=STEADY_LEADERS) as cluster:
        api = Caller(cluster)

        def placed():
            view = api("GET", "/v1/cluster")
            held = {one["set"]: {each["node"] for each in one["replicas"]} for one in view["sets"] if one["set"]}
            return not view["under_way"] and all(len(nodes) == 3 for nodes in held.values()) and held
        holders = wait_until("the replicas are placed", placed, 240, 0.5)
        dead = min(itertools.combinations(holders[1], 2), key=lambda two: sum(set(two) <= n for n in holders.values()))
        alive = {number for number, nodes in holders.items() if not set(dead) <= nodes}
        node = next(one for one in cluster.nodes if one.number not in dead)
        busy, plain = itertools.islice((name for n in itertools.count() if set_of(name := f"q{n}", 5) == 1), 2)
        output_of(PROGRAM, "queue", "create", busy, "--spread", "--api", node.api)
        assert api("GET", busy)["spread"] and not api("PUT", plain)["spread"]
        assert {api("POST", f"{busy}/messages", payload="early")["set"] for _ in range(100)} == set(holders)
        api("POST", f"{busy}/purge", confirm=True)

        for number in dead:
            cluster.node(number).kill()
        # A new start has no definition in its memory.
        node.stop()
        node.start(cluster.program)
        used = set()

        def uses_all():
            status, answer = ask(node, "POST", f"{busy}/messages", {"payload": "http"})
            used.update([answer["set"]] if status == 201 else [])
            return used == alive
        wait_until("every set with a leader takes sends", uses_all, 120)
        api.nodes = itertools.repeat(node)
        sqs(node, "SendMessage", busy, MessageBody="sqs")
        for queue, more in ((plain, {}), (busy, {"deduplication_id": "d"})):
            assert ask(node, "POST", f"{queue}/messages", {"payload": "refused", **more})[0] == 503
        got = []
        wait_until("both kinds", lambda: got.extend(api.receive(busy)) or set(payloads(got)) == {"http", "sqs"}, 60)
        assert api("POST", f"{busy}/ack", receipts=[one["receipt"] for one in got])["failed"] == []


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
