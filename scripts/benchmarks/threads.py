"""Measures how the processor time of a node is spread over its threads.

  scripts/bench threads --loops 8 --sets 8 --lanes 8
  scripts/bench threads --nodes 3 --sink

  rule  on 64 connections, 200 bytes of JSON are published at QoS 1, and one rule puts each message into a queue
  http  32 apps send to --queues by HTTP, and 32 receive and acknowledge, 10 messages of 1 KiB at a time
  sink  with --sink: as `rule`, but each message becomes a request to an HTTP sink

A thread cannot use more than one core. If the busiest has a tenth of its node's time, the node can use ten cores.
That can be measured on a machine with fewer.
"""
import argparse
import collections
import contextlib
import json
import re
import subprocess
from pathlib import Path
from typing import Callable, NamedTuple

from benchmarks import arguments, machine
from benchmarks.queue_generator import Generator, Servers
from benchmarks.queue_servers import await_queues
from benchmarks.rules import PAYLOAD
from rig.cluster import Cluster, own_hosts
from rig.direct_http import open_url
from rig.load import Load
from rig.process import output_of, require, wait_until
from rig.report import Json, table

PUBLISHERS, APPS = 64, 32


class Thread(NamedTuple):
    pid: int
    tid: int
    name: str


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--loops", type=arguments.count, default=8, help="gateway loops of each node")
    parser.add_argument("--sets", type=arguments.count, default=8, help="of the hub")
    parser.add_argument("--lanes", type=int, default=8, help="of each node; 0 leaves it to the node")
    parser.add_argument("--nodes", type=int, choices=(1, 3), default=1, help="of the cluster")
    parser.add_argument("--inflight", type=arguments.count, default=20, help="messages that a publisher has under way")
    parser.add_argument("--queues", type=arguments.count, default=APPS,
                        help=f"http: at most {APPS}; what is sent to one queue goes to one set")
    parser.add_argument("--sink", action="store_true", help="also run the load `sink`")
    parser.add_argument("--duration", type=float, default=8, help="seconds of each load")
    arguments.add_work_dir(parser)
    arguments.add_output(parser)


def thread_times_us(pids: list[int]) -> dict[Thread, float]:
    times = {}
    for pid in pids:
        for task in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has just ended
                thread = Thread(pid, int(task.name), (task / "comm").read_text().strip())
                times[thread] = int((task / "schedstat").read_text().split()[0]) / 1000
    require(any(times.values()), "this kernel does not count the time of threads in /proc/PID/task/*/schedstat")
    return times


def shares(used_us: dict[Thread, float], messages: int) -> Json:
    """A thread's share is of its own node's time. The microseconds are those of all nodes."""
    of_node: dict[int, float] = collections.defaultdict(float)
    kinds: dict[str, list[Thread]] = collections.defaultdict(list)
    for thread, used in used_us.items():
        of_node[thread.pid] += used
        kinds[re.sub(r"-\d+$", "", thread.name)].append(thread)
    share = {thread: used / of_node[thread.pid] for thread, used in used_us.items()}
    busiest = max(share, key=lambda thread: share[thread])
    rows: list[Json] = [{"kind": kind, "threads": len(threads),
                         "cpu_us": sum(used_us[one] for one in threads) / messages,
                         "busiest_share": max(share[one] for one in threads)} for kind, threads in kinds.items()]
    return {"messages": messages, "cpu_us": sum(used_us.values()) / messages, "busiest": busiest.name,
            "busiest_share": share[busiest], "kinds": sorted(rows, key=lambda row: -float(row["cpu_us"]))}


def measure(servers: Servers, load: Callable[[], int]) -> Json:
    servers.cpu_s_at_rest()
    before = thread_times_us(servers.pids)
    messages = load()
    require(messages, "no message went through: raise --duration")
    servers.cpu_s_at_rest()
    after = thread_times_us(servers.pids)
    return shares({thread: used - before.get(thread, 0) for thread, used in after.items()}, messages)


def publish(cluster: Cluster, rule: str, options: argparse.Namespace) -> int:
    """Each device publishes on a topic of its own set."""
    def passed() -> int:
        return int(cluster.nodes[0].read(f"/v1/rules/{rule}/metrics")["passed"])
    with contextlib.ExitStack() as stack:
        loads = []
        for index, node in enumerate(cluster.nodes):
            first, end = (PUBLISHERS * edge // len(cluster.nodes) for edge in (index, index + 1))
            loads.append(stack.enter_context(Load(
                options.program, "pub", node.address, qos=1, text=PAYLOAD, connections=end - first, first=first,
                client_id="bench/%i", topic=f"bench/%i/{rule}", inflight=options.inflight, duration=options.duration,
                warmup=0)))
        sent = int(sum(load.report()["publish"]["sent"] for load in loads))
    require(passed(), f"the rule '{rule}' has not fired")
    return sent


def start_receiver(generator: Generator, stack: contextlib.ExitStack) -> str:
    """The URL of an endpoint that takes every POST, and answers a GET with their number."""
    process = stack.enter_context(subprocess.Popen([generator.program, "-mode=receiver"], stdout=subprocess.PIPE))
    stack.callback(process.kill)
    assert process.stdout
    return f"http://{json.loads(process.stdout.readline())['address']}/"


def write_rules(folder: Path, receiver: str | None) -> Path:
    def rule(name: str, action: Json) -> Json:
        return {"id": name, "actions": [action],
                "sql": f"SELECT clientid, payload.temp AS t FROM 'bench/+/{name}' WHERE payload.temp > 10"}
    # Nobody reads the queue: it must not be what refuses.
    rules = [rule("rule", {"queue": {"name": "out"}}),
             {"queue": "out", "max_messages": 1_000_000_000, "max_bytes": 1 << 40}]
    if receiver:
        rules += [rule("sink", {"http": {"sink": "hook"}}), {"sink": "hook", "url": receiver}]
    folder.mkdir()
    (folder / "rules.json").write_text(json.dumps(rules))
    return folder


def deliver(cluster: Cluster, receiver: str, options: argparse.Namespace) -> int:
    def received() -> int:
        with open_url(receiver, timeout=40) as answer:
            return int(answer.read())
    sent = publish(cluster, "sink", options)
    wait_until("the sink has got every message", lambda: received() >= sent, 600, 0.2)
    return sent


def show(name: str, figures: Json) -> None:
    print(f"\n{name}: {figures['messages']:,} messages of {figures['cpu_us']:.2f} µs each; the busiest thread, "
          f"{figures['busiest']}, has {figures['busiest_share']:.1%}")
    print(table(["kind", "threads", "CPU µs a message", "share of the busiest"],
                [(row["kind"], row["threads"], f"{row['cpu_us']:.2f}", f"{row['busiest_share']:.1%}")
                 for row in figures["kinds"] if row["busiest_share"] >= 0.001]), end="", flush=True)


def run(options: argparse.Namespace, folder: Path) -> None:
    if options.queues > APPS:
        raise arguments.WrongUsage(f"--queues must be at most {APPS}")
    generator = Generator(folder, peers=False)
    results = machine.surroundings(folder) | {key: getattr(options, key) for key in ("nodes", "loops", "sets", "lanes")}
    machine.show(results)
    with contextlib.ExitStack() as stack:
        receiver = start_receiver(generator, stack) if options.sink else None
        keys = {"limits": {"loops": options.loops, "outbox_messages_max": 10**9, "outbox_bytes_max": 1 << 40},
                "cluster": {"lanes": options.lanes} if options.lanes else {}}
        cluster = stack.enter_context(Cluster.make(folder / "cluster", options.nodes, options.sets, options.program,
                                                   write_rules(folder / "rules", receiver), keys, own_hosts()))
        cluster.heal()
        for node in cluster.nodes:
            await_queues(node)
            wait_until("the rules are active", lambda: node.get("/v1/rules/rule/metrics")[0] == 200)
        servers = Servers("causeway", [node.api.removeprefix("http://") for node in cluster.nodes],
                          [pid for node in cluster.nodes if (pid := node.pid)])
        apps = generator.command(servers, clients=APPS, queues=options.queues, duration=options.duration)
        loads: dict[str, Callable[[], int]] = {"rule": lambda: publish(cluster, "rule", options),
                                               "http": lambda: int(json.loads(output_of(*apps))["messages"])}
        if receiver:
            url = receiver
            loads["sink"] = lambda: deliver(cluster, url, options)
        for name, load in loads.items():
            results[name] = measure(servers, load)
            show(name, results[name])
    arguments.write_json(options, results)
