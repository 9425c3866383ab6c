"""One client fills what waits for a disk that stands still, and its neighbours go on.

The thread that would wait for that disk is halted, as by a debugger.

Usage: budgets_stalls_test.py PROGRAM [TEST...]
"""
import contextlib
import json
import pathlib
import sys
import time

import kafka_wire
from budgets import App, neighbours_go_on, run, scene, until, with_deaths_last
from budgets_node_test import answered
from watchdog_test import halted, sleeps

AUDIT_WAITING_MAX = 4096
FETCH_BATCHES_MAX = 2048
LARGE_FETCHES_MAX = 262_144 // FETCH_BATCHES_MAX


@contextlib.contextmanager
def stalled(node, name):
    with contextlib.ExitStack() as stack:
        threads = [int(task.name) for task in pathlib.Path(f"/proc/{node.pid}/task").iterdir()
                   if (task / "comm").read_text() == f"{name}\n"]
        assert threads, f"node {node.number} has no thread {name}"
        for thread in threads:
            stack.enter_context(halted(thread, sleeps))
        yield


def kafka(stack, app, node):
    wire = App(node, app.token).kafka()
    stack.enter_context(wire.socket)
    stack.enter_context(wire.input)
    return wire


def test_records_that_wait_for_the_audit_log():
    """A change by Kafka's protocol does not wait for its record, so one connection fills the budget."""
    node = scene.cluster.node(2)
    with contextlib.ExitStack() as stack:
        red, blue = kafka(stack, scene.red, node), kafka(stack, scene.blue, node)
        request = stack.enter_context(contextlib.closing(App(node, scene.blue.token).link()))
        with stalled(node, "audit"):
            groups = [f"red-group{n}" for n in range(AUDIT_WAITING_MAX)]
            assert len(red.ask("DeleteGroups", 1, groups=groups)["groups"]) == AUDIT_WAITING_MAX
            assert red.ask("DeleteGroups", 1, groups=["red-beyond"]) == kafka_wire.CLOSED
            status, answer = App(node, scene.red.token).ask("PUT", "/v1/streams/red-beyond")
            assert status == 503 and "audit log" in json.dumps(answer), (status, answer)
            request.request("PUT", "/v1/streams/blue-by-http", "{}", {"Authorization": f"Bearer {scene.blue.token}"})
            assert blue.create("blue-by-kafka") == 0
            neighbours_go_on(node)
            assert not answered([request.sock]), "a change by HTTP waits for its record, and is not refused"
        assert request.getresponse().status == 201
    log = "".join(file.read_text() for file in (node.folder / "data/audit").iterdir())
    assert log.count("red-group") == AUDIT_WAITING_MAX
    assert "blue-by-http" in log and "blue-by-kafka" in log and "red-beyond" not in log
    assert scene.red.ask("GET", "/v1/streams/red-beyond")[0] == 404


def test_fetches_that_wait_for_the_disk():
    """Partition 0 of two is in set 1. A fetch that its loop has given up keeps its place until the reader goes on."""
    def ask(wire, stream):
        wire.socket.sendall(kafka_wire.request("Fetch", 11, topics=kafka_wire.at(stream, offset=0)))

    def batches_for(wire):
        return len(kafka_wire.batches_in(kafka_wire.only(wire.response("Fetch", 11))["records"]))

    def only_the_large_fetch_is_dropped():
        """The reader answers in order, so the earlier fetch would not expire if the later one does not."""
        with stalled(cluster.leader_of(1), "batch-reader"):
            for wire in readers:
                ask(wire, "red-history")
            assert {batches_for(wire) for wire in readers} == {0}
            neighbours_go_on()
            for wire, stream in ((readers[0], "red-history"), (blue, "blue-news")):
                ask(wire, stream)
                time.sleep(0.5)  # Nothing shows that a fetch has reached the reader.
        return (batches_for(readers[0]), batches_for(blue)) == (0, 1)
    cluster = scene.cluster
    with contextlib.ExitStack() as stack:
        readers = [kafka(stack, scene.red, cluster.nodes[n % 3]) for n in range(LARGE_FETCHES_MAX + 1)]
        blue = kafka(stack, scene.blue, cluster.node(1))
        for wire, stream, count in ((readers[0], "red-history", FETCH_BATCHES_MAX), (blue, "blue-news", 1)):
            assert wire.create(stream, count=2) == 0
            assert {wire.produce(stream, kafka_wire.batch(b"x"))["error"] for _ in range(count)} == {0}
            ask(wire, stream)
            assert batches_for(wire) == count
        until("the neighbour is served from the reserve", only_the_large_fetch_is_dropped)
        ask(readers[0], "red-history")
        assert batches_for(readers[0]) == FETCH_BATCHES_MAX


if __name__ == "__main__":
    run(with_deaths_last(sys.modules[__name__]), {"loops": 4})
