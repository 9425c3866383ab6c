"""Apache Kafka's console tools, distributed Connect and Kafka Streams run unchanged against three nodes.

Usage: kafka_tools_test.py PATH_OF_CAUSEWAY console|connect|word_count
"""
import collections
import json
import random
import re
import subprocess
import sys

import stream_api
from hub import Api
from kafka_clients import PATIENCE_S, Running, await_with, install_or_skip, java, kafka, three_nodes


def console(cluster):
    access = kafka.access_to(cluster)
    properties = kafka.write_properties(cluster.folder / "client.properties", access.java())

    def tool(line, text=""):
        command = kafka.java(*line.split(), "--bootstrap-server", access.bootstrap, "--command-config", properties)
        if line.startswith("consumer-groups"):
            command += ["--timeout", str(PATIENCE_S * 1000)]
        done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=PATIENCE_S)
        print(f"$ {line}\n{done.stdout}{done.stderr}", flush=True)
        assert done.returncode == 0 and "Exception" not in done.stdout + done.stderr
        return done.stdout

    node = cluster.nodes[1]
    tool("topics --create --topic notes --partitions 1 --replication-factor 3 --config retention.ms=3600000")
    tool("console-producer --topic notes", "one\ntwo\nthree\n")
    read = tool("console-consumer --topic notes --group readers --from-beginning --max-messages 2")
    assert read.endswith("one\ntwo\n")
    assert tool("consumer-groups --list").split() == ["readers"]
    assert re.search(r"readers +notes +0 +2 +3 +1 ", tool("consumer-groups --describe --group readers"))
    tool("consumer-groups --reset-offsets --group readers --topic notes --to-earliest --execute")
    assert node.read("/v1/consumer-groups/readers")["lag"] == 3
    tool("topics --alter --topic notes --partitions 2")
    tool("configs --alter --topic notes --add-config retention.bytes=1000000")
    assert "retention.bytes=1000000" in tool("configs --describe --topic notes")
    assert re.search("PartitionCount: 2.*retention.ms=3600000", tool("topics --describe"))
    cut = cluster.folder / "cut.json"
    cut.write_text(json.dumps({"version": 1, "partitions": [{"topic": "notes", "partition": 0, "offset": 1}]}))
    tool(f"delete-records --offset-json-file {cut}")
    assert tool("get-offsets --topic notes --time earliest").split() == ["notes:0:1", "notes:1:0"]
    tool("consumer-groups --delete --group readers")
    tool("topics --delete --topic notes")
    assert node.get("/v1/streams/notes")[0] == node.get("/v1/consumer-groups/readers")[0] == 404
    assert any("KAFKA DeleteTopics" in str(one.read("/v1/audit")) for one in cluster.nodes)


def connect(cluster):
    """Two workers share a file sink. It goes on when a node is killed, and when its worker stops."""
    names = ["plant", "connect-*"]
    login = kafka.access_to(cluster, read_streams=names, write_streams=names[1:], groups=names[1:]).java()
    settings = login | {f"consumer.{key}": value for key, value in login.items()} | {
        "group.id": "connect-workers", "plugin.discovery": "service_load", "scheduled.rebalance.max.delay.ms": 0,
        **{f"{part}.converter": "org.apache.kafka.connect.storage.StringConverter" for part in ("key", "value")},
        **{f"{part}.storage.topic": f"connect-{part}" for part in ("config", "offset", "status")}}
    sink, sent = cluster.folder / "sink.txt", []
    sink.touch()

    def worker(node):
        file = kafka.write_properties(node.folder / "worker.properties",
                                      settings | {"listeners": f"http://{node.host}:8083"})
        return Running(cluster.folder, kafka.java("org.apache.kafka.connect.cli.ConnectDistributed", file))

    def rest_of(node):
        rest = Api()
        rest.api = f"http://{node.host}:8083"
        return rest

    def pass_records(workers):
        sent.extend(f"reading-{n}" for n in range(len(sent), len(sent) + 100))
        stream_api.append(cluster.nodes[0], "plant", [{"key": value, "value": value} for value in sent[-100:]])
        await_with(workers, "the lines in the file", lambda: set(sink.read_text().split()) == set(sent))

    def serves(node):
        try:
            return rest_of(node).get("/health")[0] == 200
        except ValueError:  # while it starts, it answers with a page
            return False

    stream_api.create(cluster.nodes[0], "plant")
    with worker(cluster.nodes[0]) as first, worker(cluster.nodes[1]) as second:
        both, rest = [first, second], rest_of(cluster.nodes[0])
        await_with(both, "the workers", lambda: all(map(serves, cluster.nodes[:2])))
        await_with(both, "the connector", lambda: rest.send("PUT", "/connectors/file/config", {
            "connector.class": "FileStreamSink", "topics": "plant", "file": str(sink)})[0] in (200, 201))
        pass_records(both)
        assert cluster.nodes[0].read("/v1/streams/connect-config")["compact"]
        cluster.leader_of(1).kill()
        cluster.heal(PATIENCE_S)
        pass_records(both)
        task, = await_with(both, "the task", lambda: rest.get("/connectors/file/status")[1].get("tasks"))
        owner = both.pop(0 if task["worker_id"] in rest.api else 1)
        owner.process.terminate()
        owner.process.wait(PATIENCE_S)
        pass_records(both)


def word_count(cluster):
    """The second run has no local state, so it must get the counts of the first from their changelog."""
    node, expected, chance = cluster.nodes[0], collections.Counter(), random.Random(1)
    access = kafka.access_to(cluster, read_streams=["lines", "words-*"], write_streams=["counts", "words-*"],
                             groups=["words"])
    for stream in ("lines", "counts"):
        stream_api.create(node, stream)

    def counted():
        return {record["key"]: int(record["value"]) for record in stream_api.read_all(node, "counts")}

    def repartitioned():
        return next(one["counts"] for one in node.read("/v1/streams")["streams"] if one["name"].endswith("repartition"))

    for run in ("first", "second"):
        lines = [" ".join(f"word{chance.randrange(50)}" for _ in range(8)) for _ in range(200)]
        expected.update(" ".join(lines).split())
        stream_api.append(node, "lines", [{"key": line, "value": line} for line in lines])
        file = kafka.write_properties(cluster.folder / "words.properties", access.java() | {
            "application.id": "words", "state.dir": cluster.folder / run, "group.instance.id": "only",
            "commit.interval.ms": 500, "repartition.purge.interval.ms": 500})
        with Running(cluster.folder, [*java("WordCount"), file]) as streams:
            await_with([streams], f"the counts of the {run} run", lambda: counted() == expected)
            await_with([streams], "the purge of what it has read", lambda: repartitioned()["deleted"])
            streams.process.terminate()
            streams.process.wait(PATIENCE_S)
        if run == "first":
            cluster.leader_of(1).kill()
            cluster.heal(PATIENCE_S)


def main(program, part):
    install_or_skip(lambda _: kafka.class_path(), None)
    with three_nodes(program) as cluster:
        {"console": console, "connect": connect, "word_count": word_count}[part](cluster)


if __name__ == "__main__":
    main(*sys.argv[1:])
