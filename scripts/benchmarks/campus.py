"""Measures a second campus behind a line with a delay. It needs root, and Debian's vde-switch and vde-wirefilter.

  scripts/bench campus --delay-ms 50 --rate 5000

  lag      The age of the second campus's copy is sampled under --rate messages a second, each with a subscriber.
  cost     The first campus takes turns with a cluster that nobody follows, at that rate and as fast as each can.
           Compared are the messages for each second of their own processor time.
  switch   The campuses switch under that load. A device that tries the nodes of both in turn measures its pause.
  promote  All nodes of the first campus are killed. Measured is the time from then to that device's next PUBACK.
"""
import argparse
import itertools
import time
from pathlib import Path

from benchmarks import arguments, machine
from benchmarks.failover import Timed
from rig import report
from rig.campuses import PATIENCE_S, Campuses, far_link
from rig.cluster import Cluster, own_hosts
from rig.load import UNTIL_STOPPED_S, Load
from rig.process import cpu_s, require, wait_until
from rig.report import Json

PAIRS = 16
SAMPLE_S = 0.05


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--parts", type=arguments.some_of("lag", "cost", "switch", "promote"),
                        default="lag,cost,switch,promote", help="to run")
    parser.add_argument("--nodes", type=arguments.count, default=3, help="of each campus")
    parser.add_argument("--sets", type=arguments.count, default=4, help="of each campus")
    parser.add_argument("--delay-ms", type=arguments.count, default=50, help="of each way")
    parser.add_argument("--rate", type=arguments.count, default=5000, help="messages a second")
    parser.add_argument("--duration", type=float, default=60, help="lag: seconds")
    parser.add_argument("--rounds", type=arguments.count, default=6, help="cost: of one turn each")
    parser.add_argument("--turn", type=float, default=4, help="cost: seconds of a turn")
    parser.add_argument("--switches", type=arguments.count, default=20, help="back and forth")
    parser.add_argument("--promotions", type=arguments.count, default=3, help="back and forth")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def traffic(options: argparse.Namespace, cluster: Cluster, **more: object) -> Load:
    keys: Json = {"rate": options.rate, "duration": UNTIL_STOPPED_S, "inflight": 500} | more
    return Load(options.program, "sub", cluster.node(1).address, publishers=PAIRS, subscribers=PAIRS, qos=1, sub_qos=1,
                topic="plant/%i/up", filter="plant/%i/up", warmup=0, **keys)


def measure_lag(options: argparse.Namespace, both: Campuses) -> Json:
    lags_ms = []
    with traffic(options, both.east) as load:
        load.wait_connected(2 * PAIRS)
        until = time.monotonic() + options.duration
        while time.monotonic() < until:
            lags_ms.append(both.status(both.west)["lag_ms"])
            time.sleep(SAMPLE_S)
        published = load.finish()["publish"]
    found = {"p50": report.quantile(lags_ms, 0.5), "p99": report.quantile(lags_ms, 0.99), "max": max(lags_ms)}
    print(f"lag of {len(lags_ms)} samples at {published['per_s']:,.0f} messages a second: "
          + "median {p50} ms, 99th percentile {p99} ms, most {max} ms\n".format(**found), flush=True)
    return {"lag_ms": found, "per_s": published["per_s"]}


def measure_cost(options: argparse.Namespace, both: Campuses, folder: Path) -> Json:
    def used_s(cluster: Cluster) -> float:
        return sum(cpu_s(pid) for node in cluster.nodes if (pid := node.pid))

    def turn(cluster: Cluster, load: Json) -> Json:
        before = used_s(cluster)
        with traffic(options, cluster, duration=options.turn, **load) as running:
            published = running.report()["publish"]
        if cluster is both.east:
            both.await_copy(both.west)
        return {"per_cpu_s": published["acknowledged"] / (used_s(cluster) - before), "per_s": published["per_s"],
                "p99_ms": published["ack_us"]["p99"] / 1000}
    found, rows = {}, []
    with Cluster.make(folder / "alone", options.nodes, options.sets, options.program, hosts=own_hosts()) as alone:
        alone.heal()
        loads: dict[str, Json] = {f"at {options.rate:,} a second": {}, "at full load": {"rate": False, "inflight": 20}}
        for name, load in loads.items():
            found[name] = turns = report.in_turns((both.east, alone), options.rounds, lambda _, one: turn(one, load))
            rows += [(f"{what} {name}", *report.comparison(report.means(turns, key, 1), form)) for key, what, form in (
                ("per_cpu_s", "messages for a second of processor time", ",.0f"), ("per_s", "rate", ",.0f"),
                ("p99_ms", "ms to the PUBACK, 99th percentile,", ".1f"))]
    print(report.table(("figure", "followed", "alone", "ratio"), rows), flush=True)
    return found


def probe(both: Campuses, number: int) -> Timed:
    nodes = [node for pair in zip(both.east.nodes, both.west.nodes) for node in pair]
    device: Timed = Timed(f"probe/{number}", nodes, f"probe/{number}/up", number).start()
    wait_until("the device publishes", lambda: len(device.acked) > 20, PATIENCE_S)
    return device


def sides(both: Campuses) -> tuple[Cluster, Cluster]:
    """The first campus, and the second."""
    return (both.east, both.west) if both.status(both.east)["own"]["role"] == "first" else (both.west, both.east)


def switch_once(options: argparse.Namespace, both: Campuses, number: int) -> float:
    first, second = sides(both)
    with traffic(options, first) as load:
        load.wait_connected(2 * PAIRS)
        device = probe(both, number)
        time.sleep(1)
        both.do(first, "switch")
        switched_at = time.monotonic()
        wait_until("a PUBACK", lambda: device.first_after(switched_at), PATIENCE_S)
        device.finish()
    require(sides(both)[0] is second, "the switch was given up")
    return float(max(later - earlier for earlier, later in itertools.pairwise(sorted(device.acked.values()))))


def promote_once(options: argparse.Namespace, both: Campuses, number: int) -> float:
    first, second = sides(both)
    with traffic(options, first) as load:
        load.wait_connected(2 * PAIRS)
        device = probe(both, number)
        both.await_copy(second)
        killed_at = time.monotonic()
        for node in first.nodes:
            node.kill()
    both.do(second, "promote", "--other-is-down")
    promoted_at = time.monotonic()
    at: float = wait_until("a PUBACK", lambda: device.first_after(promoted_at), PATIENCE_S)
    device.finish()
    both.start().await_role(first, "sealed")
    both.do(first, "follow", "--discard")
    return at - killed_at


def run(options: argparse.Namespace, folder: Path) -> None:
    results = machine.surroundings(folder)
    machine.show(results)
    with far_link(folder, options.delay_ms) as link, \
            Campuses(folder, options.program, options.nodes, options.sets, link=link) as both:
        both.start().do(both.west, "follow")
        if "lag" in options.parts:
            results["lag"] = measure_lag(options, both)
        if "cost" in options.parts:
            results["cost"] = measure_cost(options, both, folder)
        numbers = itertools.count(1)
        for part, once, count in (("switch", switch_once, options.switches),
                                  ("promote", promote_once, options.promotions)):
            if part in options.parts:
                results[part] = [once(options, both, next(numbers)) for _ in range(count)]
                print(f"{part}, {count} times: no PUBACK for {report.spread(results[part]):.2f} s", flush=True)
    arguments.write_json(options, results)
