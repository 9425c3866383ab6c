"""Records and the offsets of groups in every copy of a set: a backup, a survivor's data, and a snapshot.

Usage: stream_copies_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import pathlib
import random
import sys
import tempfile

import backups
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from runner import chosen_tests, run_tests
from stream_api import append, await_level, create, done, read_all, reset

PROGRAM = sys.argv[1]
SETS = PARTITIONS = 4
CONFIG = {"wal": {"segment_bytes": 16 << 20}, "store": {"disk_reserve_bytes": 1 << 20},
          "limits": {"packet_bytes_max": 4 << 20}} | STEADY_LEADERS
LARGEST = 4 << 20


def one_each(hub, word):
    return append(hub, "plant", [{"value": word, "partition": number} for number in range(PARTITIONS)])


def fill(hub, word):
    one_each(hub, word)
    append(hub, "plant", [{"key": word, "value": random.Random(word).randbytes(LARGEST // 2 - 100).hex()}])
    append(hub, "plant", [{"key": str(number), "value": word * 20} for number in range(500)])


def begin(hub):
    await_level(hub)
    create(hub, "plant", partitions=PARTITIONS, max_batch_bytes=LARGEST, captures=["plant/#"])
    create(hub, "emptied", partitions=1)
    append(hub, "emptied", ["gone"])
    done(hub.post("/v1/streams/emptied/truncate", {"confirm": True}))
    fill(hub, "first")
    reset(hub, "slow", "plant", to="end")


def go_on(hub):
    fill(hub, "second")
    done(hub.post("/v1/streams/plant/truncate", {"before": 1, "confirm": True}))
    wait_until("they are erased", lambda: hub.read("/v1/streams/plant")["counts"]["deleted"] == PARTITIONS, 60)
    reset(hub, "prompt", "plant", to="end")


def contents(hub):
    groups = {name: [(one["offset"], one["lag"]) for one in hub.read(f"/v1/consumer-groups/{name}")["offsets"]]
              for name in ("slow", "prompt")}
    assert [sum(lag for _, lag in groups[name]) for name in groups] == [505, 0], groups
    return read_all(hub, "plant"), hub.read("/v1/streams/plant")["counts"], groups


def cursor_at_end(hub):
    return hub.read("/v1/streams/plant/records?from=end")["next"]


def check_successor(hub, kept, lost, cursors):
    """`lost` are the places of records that the hub before has had, and this one has not."""
    await_level(hub)
    assert contents(hub) == kept
    for cursor in cursors:
        assert read_all(hub, "plant", after=cursor) == []
    assert all(new["offset"] > old["offset"] for new, old in zip(one_each(hub, "new"), lost))
    assert append(hub, "emptied", ["new"])[0]["offset"] > 1
    for cursor in cursors:
        assert [one["value"] for one in read_all(hub, "plant", after=cursor)] == ["new"] * PARTITIONS
    assert hub.read("/v1/consumer-groups/prompt")["lag"] == PARTITIONS
    done(hub.post("/v1/publish", {"topic": "plant/7", "payload": "captured"}))
    wait_until("the capture", lambda: len(read_all(hub, "plant")) == len(kept[0]) + PARTITIONS + 1, 60)
    assert hub.read("/v1/overview")["balance"]["streams"]["unaccounted"] == 0


def indexes(node, kind):
    metrics = node.metrics()
    return [metrics[f'causeway_core_{kind}_index{{set="{number + 1}"}}'] for number in range(SETS)]


def await_caught_up(cluster, node):
    wanted = [max(each) for each in zip(*(indexes(one, "commit") for one in cluster.nodes))]
    wait_until("it has all", lambda: all(map(float.__ge__, indexes(node, "applied"), wanted)), 120)


def stop(cluster, node):
    node.stop()
    wait_until("the others lead", lambda: node.number not in cluster.leaders().values(), 60)
    cluster.wait_serving([one.number for one in cluster.nodes if one is not node])


def test_a_chain_of_backups_is_restored():
    with tempfile.TemporaryDirectory() as folder:
        chain = pathlib.Path(folder) / "chain"
        with LocalCluster.fresh(PROGRAM, 3, SETS, overrides=CONFIG) as old:
            node = old.node(1)
            begin(node)
            backups.create(node, chain, "--incremental")
            go_on(node)
            made = backups.create(node, chain, "--incremental")
            assert made["base"] and any(one["since"] for one in made["cut"]["sets"]), made
            kept, before = contents(node), cursor_at_end(node)
            lost, behind = one_each(node, "lost"), cursor_at_end(node)
        backups.run("backup", "verify", chain)
        hub, new = Hub(PROGRAM), LocalCluster.fresh(PROGRAM, 3, SETS, overrides=CONFIG)
        for one in hub, *new.nodes:
            backups.restore(chain, one)
    with hub:
        check_successor(hub, kept, lost, [before, behind])
    with new:
        check_successor(new.node(2), kept, lost, [before, behind])


def test_a_survivor_that_was_behind_is_recovered():
    with LocalCluster.fresh(PROGRAM, 3, SETS, overrides=CONFIG) as cluster:
        node, _, survivor = cluster.nodes
        begin(node)
        go_on(node)
        kept, before = contents(node), cursor_at_end(node)
        await_caught_up(cluster, survivor)
        stop(cluster, survivor)
        lost, behind = one_each(node, "lost"), cursor_at_end(node)
        for one in cluster.nodes[:2]:
            one.kill()
        backups.run("cluster", "recover", "--config", survivor.folder / "config.json", "--yes")
        survivor.start(PROGRAM)
        cluster.wait_serving([survivor.number], 90)
        check_successor(survivor, kept, lost, [before, behind])


def test_a_replica_gets_streams_by_snapshot():
    def logs_are_past():
        append(node, "filler", [{"value": "x", "partition": number} for number in range(SETS)])
        return all(all(map(float.__ge__, indexes(one, "compacted"), needed)) for one in cluster.nodes[:2])

    def leads_all():
        others = [number for number in range(1, SETS + 1) if cluster.leaders().get(number) != away.number]
        for number in others:
            backups.run("cluster", "transfer", number, f"n{away.number}", "--api", node.api, code=None)
        return not others
    config = CONFIG | {"store": CONFIG["store"] | {"flush_interval_s": 1},
                       "cluster": CONFIG["cluster"] | {"kept_entries": 0}}
    with LocalCluster.fresh(PROGRAM, 3, SETS, overrides=config) as cluster:
        node, _, away = cluster.nodes
        begin(node)
        stop(cluster, away)
        go_on(node)
        done(node.send("DELETE", "/v1/streams/emptied", {}))
        create(node, "filler", partitions=SETS)
        kept, needed = contents(node), indexes(node, "commit")
        wait_until("no log has what it lacks", logs_are_past, 120, 0.2)
        cluster.heal()
        await_caught_up(cluster, away)
        wait_until("it leads every set", leads_all, 120)
        cluster.wait_serving()
        assert contents(away) == kept and away.get("/v1/streams/emptied")[0] == 404
        assert [one["offset"] for one in one_each(away, "next")] == [offset for offset, _ in kept[2]["prompt"]]


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
