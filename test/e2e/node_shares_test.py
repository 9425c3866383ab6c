"""What the owners at one node share, at its real size: open files, the API's connections, and 10,000 streams.

Usage: node_shares_test.py PROGRAM [TEST...]
"""
import concurrent.futures
import contextlib
import itertools
import resource
import sys

import kafka_wire
import stream_api
from hub import Hub, wait_until
from issuer_rig import bearer
from neighbours_test import (CONNECTIONS_MAX, EVERYTHING, KAFKA, PLAIN, add_product, app_token, connect, crowd,
                             log_in_to_kafka, made, request, send_publish)
from resources_test import started_by
from runner import chosen_tests, run_tests, skip

PROGRAM = sys.argv[1]
STREAMS_MAX = 10_000
POLICY_VIOLATION = 44


def allow_files(count):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if hard < count:
        skip(f"a process may open only {hard} files")
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


def with_few_files():
    allow_files(2_048)
    return started_by(Hub(PROGRAM, config={"listeners": [PLAIN]}), "prlimit", "--nofile=1024:1024")


def take_connections(stack, hub, token):
    """Keeps long polls open until one is refused. Returns how many were let in before, and that answer."""
    for count in itertools.count():
        link = request(stack, hub, token, "/v1/queues/q/messages", {})
        if not (answer := link.recv(4096)).startswith(b"HTTP/1.1 400"):
            return count, answer
        link.sendall(f"POST /v1/queues/q/receive HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token['token']}"
                     '\r\nContent-Length: 14\r\n\r\n{"wait_s": 30}'.encode() * 10)


def test_long_polls_of_one_token_leave_room_for_another():
    allow_files(20_000)
    with Hub(PROGRAM) as hub, contextlib.ExitStack() as stack:
        made(hub, "PUT", "/v1/queues/q", {})
        greedy, modest = app_token(hub), app_token(hub, queues=["other"])
        count, answer = take_connections(stack, hub, greedy)
        assert count == CONNECTIONS_MAX and answer.startswith(b"HTTP/1.1 503"), (count, answer)
        assert f"token:{greedy['id']} has {count}".encode() in answer and b"close" in answer.partition(b"{")[0], answer
        links = [request(stack, hub, modest, "/v1/queues/other/messages", {"payload": "x"}) for _ in range(500)]
        assert {link.recv(4096)[9:12] for link in links} == {b"201"}
        assert hub.get("/livez")[0] == 200


def test_one_product_leaves_another_some_open_files():
    with with_few_files() as hub, contextlib.ExitStack() as stack:
        add_product(hub, "greedy")
        add_product(hub, "modest")
        count, code = crowd(stack, hub, "greedy/d")
        assert count > 600 and code == 0x97, (count, code)
        for number in range(10):
            assert send_publish(connect(stack, hub, "modest/d", f"modest/d/{number}")[0], "up").receive()[0] == 0x40


def test_one_token_leaves_others_some_open_files():
    with with_few_files() as hub, contextlib.ExitStack() as stack:
        add_product(hub, "p")
        made(hub, "PUT", "/v1/queues/q", {})
        greedy, modest = app_token(hub), app_token(hub)
        count, answer = take_connections(stack, hub, greedy)
        assert count > 600 and answer.startswith(b"HTTP/1.1 503"), (count, answer)
        assert [connect(stack, hub, "p/d", f"p/d/{number}")[1] for number in range(10)] == [0] * 10
        assert bearer(hub, modest["token"], "GET", "/v1/queues/q")[0] == 200


def test_ten_thousand_streams():
    names = [f"s{number:05}" for number in range(STREAMS_MAX)]
    with Hub(PROGRAM, config={"listeners": [PLAIN, KAFKA], "cluster": {"sets": 2}}) as hub, \
            contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor(8) as pool:
        greedy, modest = app_token(hub, **EVERYTHING), app_token(hub, **EVERYTHING)

        def create(part):
            wanted = [{"name": name, "count": 6} for name in part]
            made_now = log_in_to_kafka(stack, hub, greedy).ask("CreateTopics", 4, topics=wanted)["topics"]
            return {one["error"] for one in made_now}
        assert set().union(*pool.map(create, [names[at:at + 500] for at in range(0, STREAMS_MAX, 500)])) == {0}
        status, refusal = bearer(hub, greedy["token"], "PUT", "/v1/streams/more", {"partitions": 1})
        assert status == 507 and "causeway usage" in refusal["error"], (status, refusal)
        kafka, neighbour = log_in_to_kafka(stack, hub, greedy), log_in_to_kafka(stack, hub, modest)
        assert kafka.ask("Metadata", 8, topics=["more"], create=1)["topics"][0]["error"] == POLICY_VIOLATION
        assert neighbour.ask("Metadata", 8, topics=["z"], create=1)["topics"][0]["error"] == 0

        assert [one["name"] for one in hub.read("/v1/streams")["streams"]] == [*names, "z"]
        topics = kafka.ask("Metadata", 0, topics=[])["topics"]
        assert [(one["name"], len(one["partitions"])) for one in topics[:-1]] == [(name, 6) for name in names]
        assert kafka.produce(names[-1], kafka_wire.batch(b"last"), 5)["error"] == 0
        assert [record["value"] for record in stream_api.read_all(hub, names[-1])] == ["last"]
        wait_until("the metrics have all", lambda: hub.metrics().get("causeway_streams") == STREAMS_MAX + 1, 120, 1)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
