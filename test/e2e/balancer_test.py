"""Zones, readiness, leaving gently and rebalancing, as docs/operate/balancers.md has them.

Usage: balancer_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import collections
import concurrent.futures
import contextlib
import itertools
import signal
import sys
import time

from backups import ask, run
from balanced_fleet import Fleet, Haproxy
from fleet import names_in_each_set
from hub import Hub, wait_until
from local_cluster import LocalCluster
from raw_client import DISCONNECT, PUBACK
from recover_test import await_even, configuration, view
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM = sys.argv[1]
SHUTTING_DOWN, USE_ANOTHER_SERVER = 0x8B, 0x9C
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20},
         "alarms": {"interval_ms": 500, "raise_after_s": 1, "clear_after_s": 1}}
PATIENCE_S = 120


def with_zones(cluster, zones):
    for node, zone in zip(cluster.nodes, zones):
        with configuration(node) as config:
            config["node"]["zone"] = zone
    return cluster


def readiness(node, query=""):
    """The status, and what it waits for."""
    with contextlib.suppress(OSError):
        code, answer = node.get(f"/readyz{query}")
        return code, " ".join(answer.get("waits_for", []))
    return None, ""


def await_ready(node, query="?strict=true"):
    wait_until(f"n{node.number} is ready", lambda: readiness(node, query)[0] == 200, PATIENCE_S, 0.1)


def cli(node, *words, **more):
    return run("cluster", *words, "--api", node.api, **more).stdout.decode()


def zone_alarm(node):
    return next((one["cause"] for one in ask(node, "GET", "/v1/alarms")["alarms"] if one["kind"] == "zone_risk"), "")


def await_spread(node):
    """Once nothing is under way, no set has two voters in one zone."""
    seen = wait_until("nothing is under way", lambda: (now := view(node))["healthy"] and not now["under_way"] and now,
                      PATIENCE_S, 0.01)
    zones = {one["id"]: one.get("zone") for one in seen["nodes"]}
    assert all(len({zones[one["node"]] for one in each["replicas"]}) == len(each["replicas"]) == 3
               for each in seen["sets"]), seen
    assert [one["survives"] for one in seen["survives"]["zones"]] == [True] * 3, seen


def test_zones_hold_through_joins_splits_and_drains():
    with with_zones(LocalCluster.fresh(PROGRAM, 3, 2, overrides=SMALL), "aab") as cluster:
        first = cluster.node(1)
        assert "zone a" in wait_until("the alarm", lambda: zone_alarm(first), PATIENCE_S, 0.2)
        assert "no majority in: the control group, set 1, set 2" in cli(first, "status", code=None)
        for zone in "cBc":
            with configuration(first) as config:  # A new node's is made of it.
                config["node"]["zone"] = zone
            cluster.add_node(limit_s=PATIENCE_S)
        await_spread(first)
        wait_until("the alarm clears", lambda: not zone_alarm(first), PATIENCE_S, 0.2)
        for words in ("grow", "--sets", 5), ("drain", "n4"), ("drain", "n2"):
            cli(first, *words)
            await_spread(first)
        status = cli(first, "status", code=None)
        assert status.count("the cluster goes on") == 3 and "the loss of any one node" in status, status

        cluster.node(6).kill()
        wait_until("it has none to spare", lambda: "no node to spare" in cli(first, "status", code=1), PATIENCE_S, 0.2)
        cli(first, "grow", "--sets", 6, "--no-wait")
        wait_until("growth says why it waits", lambda: "n6 does not answer" in cli(first, "grow"), PATIENCE_S, 0.2)
        assert "about" not in cli(first, "grow") and ask(first, "GET", "/v1/cluster/grow")["blocked"]


def test_a_node_is_ready_if_it_is_as_good_as_any():
    with LocalCluster.fresh(PROGRAM, 6, 6, overrides=SMALL) as cluster, Haproxy(cluster, 6) as balancer:
        await_even(cluster.node(1))
        for node in cluster.nodes:
            await_ready(node, "?strict=once")
        voters = [{one["node"] for one in each["replicas"]} for each in view(cluster.node(1))["sets"]]
        pair = min((set(two) for two in itertools.combinations(range(1, 7), 2)
                    if any(set(two) < held for held in voters[1:])),
                   key=lambda two: sum(two < held for held in voters[1:]))
        left = [node for node in cluster.nodes if node.number not in pair]
        for number in pair:
            cluster.node(number).kill()
        for node in left:
            wait_until("it knows", lambda: "has no leader" in readiness(node, "?strict=true")[1], PATIENCE_S, 0.1)
            await_ready(node, "")
            await_ready(node, "?strict=once")
        time.sleep(8)  # haproxy has checked every node several times.
        served = next(name for name, held in zip(names_in_each_set("d{}", 6), voters[1:]) if not pair < held)
        Wire(balancer, served).accepted()
        left[0].kill()
        left[0].start(PROGRAM)
        await_ready(left[0], "")
        assert readiness(left[0], "?strict=once")[0] == 503, "a rolling upgrade must not go on"
        assert readiness(left[0], "?strict=perhaps")[0] == 400

        for node in left[1:]:
            node.signal(signal.SIGSTOP)
        wait_until("one that is cut off is not ready", lambda: readiness(left[0])[0] == 503, PATIENCE_S, 0.1)
        cluster.heal(PATIENCE_S)
        await_ready(left[0], "?strict=once")


def test_a_node_leaves_in_steps():
    leave = {"within_s": 18, "notice_s": 6, "clients_per_s": 1}
    with LocalCluster.fresh(PROGRAM, 3, 3, overrides=SMALL | {"leave": leave}) as cluster:
        first, second, third = cluster.nodes
        await_ready(first)
        wait_until("it leads", lambda: "is led by" in cli(second, "transfer", 1, "n1", code=None), PATIENCE_S)
        devices = [Wire(first, f"d{number}").accepted() for number in range(60)]
        pid = first.signal(signal.SIGTERM)
        wait_until("it is not ready", lambda: "leaving" in readiness(first)[1])
        devices.append(Wire(first, "late").accepted())
        devices[0].publish("t", "it still serves", 1).expect(PUBACK)
        wait_until("others lead", lambda: (own := view(second)["nodes"][0]).get("leaving") and not own["leads"])
        assert "leaving" in cli(second, "status", code=None)
        assert first.wait_gone(pid, PATIENCE_S)
        assert {device.expect(DISCONNECT)[0] for device in devices} == {SHUTTING_DOWN}
        assert "it sends 61 clients away" in first.log_text() and "away, 1 a second" not in first.log_text()
        assert Wire(second, "d0").accepted().present

        first.start(PROGRAM)
        await_ready(first)
        pid = third.signal(signal.SIGTERM)
        wait_until("it is not ready", lambda: "leaving" in readiness(third)[1])
        third.signal(signal.SIGTERM)
        assert third.wait_gone(pid, PATIENCE_S)

        second.kill()
        first.stop()
        assert first.log_text().count("it is not ready") == 1, "a lone node stops at once"


def test_a_hub_alone_stops_at_once():
    with Hub(PROGRAM, config={"leave": {"within_s": 600, "notice_s": 200}}) as hub:
        assert hub.stop(60)[0] == 0 and "leaving" not in hub.log_text()


def test_a_handover_that_fails_says_why():
    with LocalCluster.fresh(PROGRAM, 3, 1, overrides=SMALL) as cluster:
        first, _, third = cluster.nodes
        third.stop()
        with configuration(third) as config:
            config["store"] = {"disk_reserve_bytes": 1 << 40}
        third.start(PROGRAM)
        wait_until("its disk is low", lambda: view(first)["nodes"][2].get("disk_low"), PATIENCE_S, 0.1)
        wait_until("the reason", lambda: "it is low on disk space" in cli(first, "transfer", 1, "n3", code=None),
                   PATIENCE_S)


def gets_in(balancer, name):
    """The seconds until a new device is in and has a publish acknowledged. It tries again each second."""
    def try_once():
        with contextlib.suppress(OSError, AssertionError):
            with contextlib.closing(Wire(balancer, name, limit_s=2)) as wire:
                answer = wire.read(2)
                return answer and answer[1][1:2] == b"\0" and wire.publish(f"{name}/up", "", 1).expect(PUBACK)
    began = time.monotonic()
    wait_until(f"{name} gets in", try_once, PATIENCE_S, 1)
    return time.monotonic() - began


def test_each_zone_is_lost_in_turn():
    with (with_zones(LocalCluster.fresh(PROGRAM, 6, 6, lanes=False), "aabbcc") as cluster,
          Haproxy(cluster, 6) as balancer):
        await_spread(cluster.node(1))
        with Fleet(balancer.address, 600, 1, patience_s=5) as fleet, concurrent.futures.ThreadPoolExecutor(6) as pool:
            for zone, how in enumerate((signal.SIGKILL, signal.SIGSTOP, signal.SIGKILL)):
                fleet.await_traffic()
                lost = cluster.nodes[2 * zone:2 * zone + 2]
                for node in lost:
                    node.kill() if how == signal.SIGKILL else node.signal(how)
                names = names_in_each_set(f"new{zone}-{how}/{{}}", 6)
                took = max(pool.map(lambda name: gets_in(balancer, name), names))
                print(f"zone {'abc'[zone]}, {how.name}: new devices of all sets are in after {took:.1f} s", flush=True)
                assert took < 10
                fleet.await_traffic(3000)
                cluster.heal(PATIENCE_S)
                for node in cluster.nodes:
                    await_ready(node)
                await_spread(cluster.node(1))
            fleet.expect_all_received()
            print(f"all {len(fleet.acknowledged)} acknowledged messages have arrived")


def clients_of(node):
    return {one["node"]: one["clients"] for one in ask(node, "GET", "/v1/cluster/rebalance")["gateways"]}


def test_a_rolling_restart_keeps_to_its_rate():
    per_s = 400
    leave = {"leave": {"within_s": 120, "notice_s": 4, "clients_per_s": per_s}}
    with (LocalCluster.fresh(PROGRAM, 3, 3, overrides=leave, lanes=False) as cluster, Haproxy(cluster, 3) as balancer,
          Fleet(balancer.address, 8000, 10) as fleet):
        for node in cluster.nodes:
            had = clients_of(node)[f"n{node.number}"]
            before = len(fleet.ends)
            assert node.wait_gone(node.signal(signal.SIGTERM), PATIENCE_S)
            node.start(PROGRAM)
            await_ready(node)
            fleet.await_online()
            assert len(fleet.ends) - before == had
            time.sleep(3)  # haproxy needs two checks.
        fleet.expect_all_received()
        print(f"{len(fleet.ends)} reconnects, at most {fleet.most_ends_in_a_second()} in a second; "
              f"{len(fleet.refusals)} refused; the slowest of {len(fleet.waits)} PUBACKs took {max(fleet.waits):.3f} s")
        assert not fleet.refusals, fleet.refusals[:10]
        assert {code for _, code in fleet.ends} == {SHUTTING_DOWN}
        assert fleet.most_ends_in_a_second() <= per_s * 1.25
        assert max(fleet.waits) < 1


def test_a_new_gateway_gets_its_share():
    leave = {"leave": {"notice_s": 4}}
    with (LocalCluster.fresh(PROGRAM, 3, 3, overrides=SMALL | leave) as cluster,
          Haproxy(cluster, 4, "roundrobin") as balancer):
        time.sleep(3)  # haproxy takes a server for good until it has checked it.
        with Fleet(balancer.address, 1200, 5) as fleet:
            first = cluster.node(1)
            await_ready(cluster.add_gateway())
            cli(first, "rebalance", "--clients-per-s", 100)
            clients = clients_of(first)
            assert len(clients) == 4 and all(270 <= count <= 330 for count in clients.values()), clients
            assert collections.Counter(code for _, code in fleet.ends).keys() == {USE_ANOTHER_SERVER}
            assert len(fleet.ends) < 400 and not fleet.refusals, (len(fleet.ends), fleet.refusals[:10])
            assert [readiness(node)[0] for node in cluster.nodes] == [200] * 4
            fleet.expect_all_received()


def test_a_rebalance_ends_where_it_cannot_help():
    with LocalCluster.fresh(PROGRAM, 3, 1, overrides=SMALL | {"leave": {"notice_s": 1}}) as cluster:
        first, second, third = cluster.nodes
        with Fleet(first.address, 90, 60):
            await_ready(first)
            run("cluster", "rebalance", "--api", second.api, code=1, says="not even")
            cli(second, "rebalance", "--clients-per-s", 1, "--no-wait")
            wait_until("it is not ready", lambda: "rebalanced" in readiness(first)[1])
            cli(third, "rebalance", "--cancel")
            assert readiness(first)[0] == 200
            cli(second, "rebalance", "--clients-per-s", 1, "--no-wait")
            second.kill()
            third.kill()
            wait_until("it ends", lambda: first.log_text().count("rebalancing has ended") == 3)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
