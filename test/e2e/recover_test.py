"""`causeway cluster recover` and `causeway cluster grow`, with real processes.

Usage: recover_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import itertools
import json
import os
import pathlib
import pty
import shutil
import sys

from backups import ask, run
from client import Client
from fleet import names_in_each_set
from hub import wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}
SETS = 4
APPS, TOPICS, LATE_TOPICS, QUEUES, LATE_QUEUES = (
    names_in_each_set(pattern, SETS) for pattern in ("app{}", "all/{}", "late/{}", "ordered{}", "later{}"))
# Its home falls behind first, so the other sets know of connections that its home has lost.
DEVICE = names_in_each_set("device{}", SETS)[-1]
WATCHER = names_in_each_set("watcher{}", SETS)[0]
ROUNDS = ["first", "without 4", "without 3", "without 2"]


def offline(command, node, *words, **more):
    return run("cluster", command, "--config", node.folder / "config.json", *words, **more)


def does_not_start(node, says):
    run("serve", "--config", node.folder / "config.json", code=2, says=says)


@contextlib.contextmanager
def configuration(node):
    path = node.folder / "config.json"
    config = json.loads(path.read_text())
    yield config
    path.write_text(json.dumps(config))


def start(cluster, *nodes):
    for node in nodes:
        node.start(PROGRAM)
    cluster.wait_serving([node.number for node in nodes], 90)


def view(node):
    return ask(node, "GET", "/v1/cluster")


def wait_voters(node, count):
    def settled():
        seen = view(node)
        return seen["healthy"] and not seen["under_way"] and all(
            [one["role"] != "learner" for one in each["replicas"]] == [True] * count for each in seen["sets"])
    wait_until(f"every set has {count} voters", settled, 120)


def await_even(node):
    """Every set has three voters, and no replica will move."""
    def is_even():
        wait_voters(node, 3)
        seen = view(node)
        held = [one["replicas"] for one in seen["nodes"]]
        return max(held) - min(held) <= 1 and sum(held) == 3 * len(seen["sets"])
    wait_until("the replicas are spread", is_even, 120, 0.2)


def join_anew(cluster, first, others):
    for node in others:
        shutil.rmtree(node.folder / "data", ignore_errors=True)
        offline("join", node)
        node.start(PROGRAM)
    wait_voters(first, 1 + len(others))


def session(node, name):
    return Client(name, clean=False, expiry=3600).connect(node)


def subscribe(node, name, wanted):
    app = session(node, name)
    assert app.subscribe(wanted) == [1]
    app.disconnect()


def publish(node, word, topics=TOPICS):
    device = Client(DEVICE).connect(node)
    for topic in topics:
        device.publish(topic, json.dumps({"word": word, "topic": topic}))
    device.disconnect()


def messages(words, topics=TOPICS):
    return {(word, topic) for word in words for topic in topics}


def read(payloads):
    return {(one["word"], one["topic"]) for one in map(json.loads, payloads)}


def expect_in_inbox(node, name, wanted):
    app = session(node, name)
    assert app.connack == (0, 1), f"{name} has lost its session"
    wait_until(f"{name} has {sorted(wanted)}", lambda: read(app.payloads()) >= wanted, 60)
    app.disconnect()
    return read(app.payloads())


def expect_in_queue(node, queue, wanted):
    got = set()
    wait_until(f"{queue} has {sorted(wanted)}", lambda: got.update(read(node.drain_queue(queue))) or got >= wanted, 60)


def expect_every_way_open(node, word):
    """A message from each set reaches a subscriber and an ordered queue in each set."""
    publish(node, word)
    for app, queue in zip(APPS, QUEUES):
        expect_in_inbox(node, app, messages([word]))
        expect_in_queue(node, queue, messages([word]))


def lead(cluster, number, node):
    def leads():
        run("cluster", "transfer", number, f"n{node.number}", "--api", cluster.node(1).api, code=None)
        return view(cluster.node(1))["sets"][number]["leader"] == node.number
    wait_until(f"n{node.number} leads set {number}", leads, 60)


def wait_survivor_has(cluster, number):
    def has_all():
        replicas = view(cluster.node(1))["sets"][number]["replicas"]
        return any(one["node"] == 3 and one.get("lag") == 0 for one in replicas)
    wait_until(f"n3 has all of set {number}", has_all, 60)


def let_sets_lag_unequally(cluster):
    """n3 does not trust n2, so each set stands still on n3 from the moment at which n2 leads it."""
    first, second, survivor = cluster.nodes
    rules = cluster.folder / "rules.json"
    rules.write_text(json.dumps([{"id": "copy", "sql": "SELECT payload.word AS word, topic FROM 'all/#'",
                                  "actions": [{"queue": {"name": name}} for name in QUEUES]}]))
    for app, queue in zip(APPS, QUEUES):
        ask(first, "PUT", f"/v1/queues/{queue}", {"ordered": True})
        subscribe(first, app, "all/#")
    subscribe(first, WATCHER, "all/#")
    run("rules", "apply", rules, "--api", first.api)
    survivor.stop()
    run("cert", "revoke", "--name", "n2", "--dir", cluster.folder / "certs")
    with configuration(survivor) as config:
        config["cluster"]["crl"] = str(cluster.folder / "certs/ca.crl")
    survivor.start(PROGRAM)
    for number in range(SETS + 1):
        lead(cluster, number, first)
    publish(first, "first")
    for number in (4, 3, 2):
        wait_survivor_has(cluster, number)
        lead(cluster, number, second)
        publish(first, f"without {number}")
    expect_in_inbox(first, WATCHER, messages(ROUNDS))
    subscribe(first, WATCHER, "late/#")
    ask(first, "PUT", f"/v1/queues/{LATE_QUEUES[-1]}", {"max_receive_count": 7, "dead_letter": "failed"})
    # A SUBACK comes when set 1 has applied all that set 4 had for it, and with it that queue.
    subscribe(first, APPS[-1], "lost/#")
    wait_survivor_has(cluster, 1)
    wait_survivor_has(cluster, 0)
    offline("recover", survivor, "--yes", code=1, says="is in use: stop the hub")
    for node in reversed(cluster.nodes):
        node.kill()
    with configuration(survivor) as config:
        del config["cluster"]["crl"]
    shutil.rmtree(survivor.folder / "data/revocations")  # A node would keep the list in force.


def files_of(folder):
    return {name: (folder / name).read_bytes() for name in ("identity", "membership", "control")}


def answer_at_a_terminal(node, word, *options, **more):
    ours, theirs = pty.openpty()
    os.write(ours, word.encode() + b"\n")
    try:
        return offline("recover", node, *options, stdin=theirs, **more)
    finally:
        os.close(ours)
        os.close(theirs)


def recover_with_power_cuts(survivor):
    """Each run begins on what the one before has left."""
    data = survivor.folder / "data"
    before = files_of(data)
    if b"CAUSEWAY_WRITE_BEHIND" in pathlib.Path(PROGRAM).read_bytes():
        for step in itertools.count(SETS):
            offline("recover", survivor, "--yes", code=-9, environment={"CAUSEWAY_POWER_CUT": str(step)})
            assert files_of(data) == before
            if (data / "recovered").exists():
                break
        while any((data / "recovered").iterdir()):
            if not (data / "wal").exists():
                does_not_start(survivor, "holds a recovery that is not finished")
            offline("recover", survivor, code=-9, environment={"CAUSEWAY_POWER_CUT": "1"})
    offline("recover", survivor, "--yes")
    assert files_of(data / "previous") == before


def test_the_only_survivor_becomes_a_cluster_again():
    with LocalCluster.fresh(PROGRAM, 3, SETS, overrides=SMALL | STEADY_LEADERS) as cluster:
        *lost, survivor = cluster.nodes
        let_sets_lag_unequally(cluster)
        offline("grow", survivor, code=1, says="has been in a cluster with other nodes")
        said = offline("recover", survivor, input=b"n3\n", code=1, says="Add --yes").stdout.decode()
        assert "Revoked tokens" in said and "(n1, n2)" in said, said
        for behind, ahead in itertools.combinations((4, 3, 2, 1), 2):
            assert any(line.startswith(f"  set {behind} has lost") and f"that set {ahead} had" in line
                       for line in said.splitlines()), said
        answer_at_a_terminal(survivor, "yes", code=1, says="nothing was changed")
        recover_with_power_cuts(survivor)
        offline("recover", survivor, "--yes", code=1, says="an earlier `recover` or `grow`")

        start(cluster, survivor)
        publish(survivor, "late", LATE_TOPICS)
        expect_in_inbox(survivor, WATCHER, messages(["late"], LATE_TOPICS))
        expect_in_inbox(survivor, APPS[0], messages(ROUNDS))
        assert expect_in_inbox(survivor, APPS[-1], messages(["first"])).isdisjoint(messages(["without 4"], TOPICS[-1:]))
        assert '"max_receive_count": 7' in json.dumps(ask(survivor, "GET", f"/v1/queues/{LATE_QUEUES[-1]}"))
        expect_every_way_open(survivor, "alone")

        # The two others have their old majority, and serve a cluster of their own.
        terms = [one["term"] for one in view(survivor)["sets"]]
        start(cluster, *lost)
        publish(lost[0], "old cluster")
        for node in lost:
            wait_until("it is told why", lambda: "was recovered or grown" in node.log_text().rpartition(
                "it refused us")[2].partition("\n")[0], 60)
        publish(survivor, "beside")
        assert expect_in_inbox(survivor, APPS[0], messages(["beside"])).isdisjoint(messages(["old cluster"]))
        seen = view(survivor)
        assert [one["name"] for one in seen["nodes"]] == ["n3"] and [one["term"] for one in seen["sets"]] == terms
        for node in lost:
            node.kill()

        join_anew(cluster, survivor, lost)
        assert [one["id"] for one in view(survivor)["nodes"]] == [3, 104, 105]
        survivor.kill()
        cluster.wait_serving([1, 2], 90)
        expect_in_inbox(lost[0], APPS[1], messages(["beside"]))
        wait_until("the sets have leaders", lambda: all(one["leader"] > 3 for one in view(lost[0])["sets"]), 60)
        expect_every_way_open(lost[0], "grown")


def test_a_survivor_that_lacks_a_set_says_so():
    one_replica = {"cluster": {"replicas": 1}}
    with LocalCluster.fresh(PROGRAM, 2, 2, overrides=SMALL | one_replica) as cluster:
        wait_voters(cluster.node(1), 1)
        holders = [each["replicas"][0]["node"] for each in view(cluster.node(1))["sets"]]
        survivor, lost = cluster.node(holders[1]), cluster.node(holders[2])
        assert survivor is not lost, holders
        app, topics = names_in_each_set("app{}", 2)[0], names_in_each_set("all/{}", 2)
        subscribe(survivor, app, "all/#")
        publish(survivor, "before", topics)
        expect_in_inbox(survivor, app, messages(["before"], topics))
        wait_until("its copy is erased", lambda: "set 2 was moved away" in survivor.log_text(), 60)
        cluster.down()
        offline("recover", survivor, "--yes", code=1, says="has no replica of set 2")
        said = answer_at_a_terminal(survivor, f"n{survivor.number}", "--empty-missing-sets").stdout
        assert b"set 2 is MISSING" in said and b"if the control group was moved" in said, said
        start(cluster, survivor)
        publish(survivor, "after", topics)
        expect_in_inbox(survivor, app, messages(["after"], topics))

        # What was set aside is the old member, whole.
        survivor.stop()
        with configuration(survivor) as config:
            config["node"]["data_dir"] += "/previous"
        start(cluster, survivor, lost)
        publish(survivor, "as before", topics)
        expect_in_inbox(lost, app, messages(["as before"], topics))


def lose_two_of_five(pair):
    """Does what docs/operate/disasters.md says. Returns the command that it took."""
    apps, topics = (names_in_each_set(pattern, 8) for pattern in ("app{}", "all/{}"))
    with LocalCluster.fresh(PROGRAM, 5, 8, overrides=SMALL) as cluster:
        await_even(cluster.node(1))
        lost = [cluster.node(number) for number in pair]
        first, *others = left = [node for node in cluster.nodes if node not in lost]
        for app in apps:
            subscribe(first, app, "all/#")
        publish(first, "before", topics)
        wait_until("every replica has it", lambda: not any(
            one.get("lag") for each in view(first)["sets"] for one in each["replicas"]), 60)
        voters = [{one["node"] for one in each["replicas"]} for each in view(first)["sets"]]
        for node in lost:
            node.kill()
        # These sets go on, and one of their survivors falls behind.
        kept = [number - 1 for number in range(1, 9) if not set(pair) < voters[number]]
        wait_until("they have leaders", lambda: all(
            view(first)["sets"][index + 1]["leader"] not in (0, *pair) for index in kept), 60)
        first.stop()
        served = [index for index in kept if len(voters[index + 1] - {first.number, *pair}) >= 2]
        for index in served:
            wait_until("it is taken", lambda: others[0].post("/v1/publish", {
                "topic": topics[index],
                "payload": json.dumps({"word": "meanwhile", "topic": topics[index]})})[0] == 200)
        first.start(PROGRAM)
        status = wait_until("the status", lambda: run("cluster", "status", "--api", others[0].api, code=None).stdout)
        way = "recover" if any(set(pair) < held for held in voters) else "repair"
        assert (b"causeway cluster recover" in status) == (way == "recover"), status
        if way == "repair":
            for node in lost:
                run("cluster", "repair", f"n{node.number}", "--api", others[0].api)
        else:
            for node in left:
                node.stop()
            said = offline("recover", first, "--yes", *itertools.chain(
                *(("--with", node.folder / "data") for node in others))).stdout.decode()
            assert said.count("nothing of it is lost") == sum(not set(pair) < held for held in voters), said
            start(cluster, first)
        for node in lost + (others if way == "recover" else []):
            shutil.rmtree(node.folder / "data")
            offline("join", node)
            node.start(PROGRAM)
        wait_voters(first, 3)
        assert len(view(first)["nodes"]) == 5
        publish(lost[0], "after", topics)
        for app in apps:
            expect_in_inbox(lost[1], app, messages(["before", "after"], topics)
                            | messages(["meanwhile"], [topics[index] for index in served]))
        return way


def test_any_two_of_five_are_lost():
    ways = {pair: lose_two_of_five(pair) for pair in itertools.combinations(range(1, 6), 2)}
    print(ways)
    assert "recover" in ways.values()


def test_the_newest_replica_of_several_survivors_is_taken():
    with LocalCluster.fresh(PROGRAM, 3, SETS, overrides=SMALL) as cluster:
        behind, second, third = cluster.nodes
        await_even(behind)
        subscribe(behind, APPS[0], "all/#")
        behind.stop()
        publish(second, "without n1")
        ask(second, "PUT", "/v1/products/late", {"auth": ["hmac"]})
        offline("recover", behind, "--with", second.folder / "data", code=1, says="is in use")
        cluster.down()
        copy = shutil.copytree(second.folder / "data", cluster.folder / "copy of n2")
        offline("recover", behind, "--with", copy, "--with", second.folder / "data", code=1, says="of the same node")
        offline("recover", behind, "--with", third.folder, code=1, says="holds no data")
        with LocalCluster.fresh(PROGRAM, 1, SETS, overrides=SMALL) as namesake:
            namesake.down()
            offline("recover", behind, "--with", namesake.node(1).folder / "data", code=1, says="another cluster")
        offline("recover", behind, "--with", copy, "--with", f"{copy}/", code=1, says="named twice")
        offline("recover", behind, "--with", behind.folder / "data", code=1, says="own data directory")

        said = offline("recover", behind, "--yes").stdout.decode()
        assert "No data of n2, n3 is used" in said and said.count("it may lack") == SETS, said
        offline("recover", behind, "--with", copy, "--yes", code=1, says="a survivor that was forgotten")
        with configuration(behind) as config:
            config["node"]["data_dir"] += "/previous"
        said = offline("recover", behind, "--with", copy, "--yes").stdout.decode()
        assert "No data of n3 is used" in said and said.count(" on n2; a majority") == SETS, said
        start(cluster, behind)
        expect_in_inbox(behind, APPS[0], messages(["without n1"]))
        ask(behind, "GET", "/v1/products/late")


def test_a_hub_that_ran_alone_grows_into_a_cluster():
    cluster = LocalCluster.fresh(PROGRAM, 3, 1, overrides=SMALL)
    hub, others = cluster.node(2), [cluster.node(1), cluster.node(3)]
    with contextlib.ExitStack() as stack:
        stack.push(cluster)
        offline("grow", hub, code=1, says="holds no data of a hub")
        with configuration(hub) as config:
            section, name = config.pop("cluster"), config["node"].pop("id")
        start(cluster, hub)
        subscribe(hub, "app", "all/#")
        publish(hub, "alone")
        hub.stop()
        offline("grow", hub, code=2, says="cluster.certificate")
        with configuration(hub) as config:
            config["cluster"], config["node"]["id"] = section | {"sets": 3}, name
        offline("grow", hub, code=1, says="it must stay what the hub began with: set it to 1")
        with configuration(hub) as config:
            config["cluster"]["sets"] = 1
        does_not_start(hub, "run `causeway cluster grow --config FILE`")
        offline("grow", hub)
        start(cluster, hub)
        join_anew(cluster, hub, others)
        assert [one["name"] for one in view(hub)["nodes"]] == ["n2", "n1", "n3"]
        others[0].kill()
        data = (others[0].folder / "data").rename(others[0].folder / "volume")
        others[0].start(PROGRAM)
        for node in (hub, others[0]):
            wait_until("both name the node without its volume", lambda: "mount the volume of n1," in node.log_text())
        others[0].kill()
        shutil.rmtree(others[0].folder / "data")
        data.rename(others[0].folder / "data")
        start(cluster, others[0])
        hub.kill()
        wait_until("another node leads", lambda: view(others[0])["sets"][1]["leader"] > 1, 60)
        expect_in_inbox(others[0], "app", messages(["alone"]))

        # A member's data is of no use to the cluster that another member has become.
        for node in others:
            node.kill()
        offline("recover", hub, "--yes", code=1, says="move that folder away")
        shutil.rmtree(hub.folder / "data/previous")
        offline("recover", hub, "--yes")
        start(cluster, hub)
        offline("join", others[0], code=1, says="with an empty data directory")
        assert len(view(hub)["nodes"]) == 1


def test_a_cluster_that_shrank_to_one_starts_with_its_old_list():
    with LocalCluster.fresh(PROGRAM, 2, 1, overrides=SMALL) as cluster:
        first = cluster.node(1)
        run("cluster", "remove", "n2", "--api", first.api)
        cluster.down()
        start(cluster, first)
        publish(first, "still here")


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
