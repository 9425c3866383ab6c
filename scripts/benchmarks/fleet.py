"""Holds a large fleet on one node with the sets and several that are only gateways, and measures its memory.

  scripts/bench fleet --sessions 300000
  scripts/bench fleet --sessions 60000 --tls --output fleet.json
  scripts/bench fleet --sessions 1000000 --tls-sessions 100000 --wills --storm 100000 --nice 10,0 --leave-at-once

Each session has one subscription and keeps alive, and each set has one replica. The fleet grows in steps on the same
processes. After each step, when the store has flushed, GET /v1/memory of every node is added up. At the last size,
other devices publish, pairs of clients exchange messages, and sessions of the fleet are sent commands.

With --storm, that many sessions then lose their sockets, in equal parts on all gateways. They all connect and subscribe
again in the same moment, while publishes and commands go on and one client receives their wills.

The run fails unless every session came and stayed, and every command and will arrived. It ends early when less than
3 % of the machine's memory is available.
"""
import argparse
import collections
import contextlib
import functools
import signal
import statistics
import time
from pathlib import Path
from typing import Iterator

from benchmarks import arguments, machine
from benchmarks.arguments import count
from benchmarks.devices import Devices, Kind
from rig.cluster import own_hosts
from rig.hub import Hub
from rig.load import UNTIL_STOPPED_S, Load, run_load
from rig.process import Failed, cpu_s, output_of, require, wait_until
from rig.report import Json, milliseconds

# These fit a limit of 20,000 open files for each process.
PER_GATEWAY = 18_750
PER_GATEWAY_MAX = 19_000
SENDERS_MIN = 64
AVAILABLE_SHARE_MIN = 0.03
LEAVE_LIMIT_S = 600
ATTACHED = "causeway_sessions_attached"
WORK_SOURCES = "127.21.0.0/16"
ACKNOWLEDGED = 'causeway_inbox_copies_total{outcome="acknowledged"}'


def priorities(text: str) -> list[int]:
    values = [int(word) for word in text.split(",")]
    if not all(0 <= value < 20 for value in values):
        raise argparse.ArgumentTypeError("each must be 0 to 19")
    return values


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--sessions", type=count, default=300_000, help="at the last step")
    parser.add_argument("--steps", type=count, default=3, help="sizes looked at")
    parser.add_argument("--gateways", type=int, help=f"default: one for each {PER_GATEWAY} sessions")
    parser.add_argument("--sets", type=count, default=4, help="of the cluster")
    transport = parser.add_mutually_exclusive_group()
    transport.add_argument("--tls", action="store_true", help="the fleet connects over TLS")
    transport.add_argument("--tls-sessions", type=count, default=0, help="only so many do, on gateways of their own")
    parser.add_argument("--wills", action="store_true", help="each session has a will")
    parser.add_argument("--storm", type=count, default=0, help="sessions that come back at once; needs --wills")
    parser.add_argument("--nice", type=priorities, default=[0], metavar="N[,N...]",
                        help="of the fleet's devices: with it they yield the cores to the hubs; one storm for each")
    parser.add_argument("--leave-at-once", action="store_true",
                        help="at the end all devices disconnect in one moment, while others publish")
    parser.add_argument("--wait-max", type=float, metavar="SECONDS",
                        help="fail if a publisher waits longer during a storm or the leaving")
    parser.add_argument("--keep-alive", type=int, default=300, help="seconds; a session pings after three quarters")
    parser.add_argument("--settle", type=float, default=30, help="seconds after each step")
    parser.add_argument("--rate", type=int, default=500, help="messages a second of each kind of work")
    parser.add_argument("--work", type=count, default=15, help="seconds of each kind")
    parser.add_argument("--commands", type=count, default=1000, help="sessions of the fleet that are sent commands")
    arguments.add_generator(parser)
    arguments.add_work_dir(parser)
    arguments.add_output(parser, "--json")


def say(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {text}", flush=True)


def quantiles(latency_us: Json) -> str:
    return "p50/p99/max {p50:.1f}/{p99:.1f}/{max:.1f} ms".format(**milliseconds(latency_us))


def equal_parts(whole: int, parts: int) -> list[int]:
    return [(whole + index) // parts for index in range(parts)]


def gateways_of(options: argparse.Namespace) -> tuple[int, int]:
    """How many serve TCP, and how many TLS."""
    tls, tcp = options.tls_sessions, options.sessions - options.tls_sessions
    if not options.gateways:
        return -(-tcp // PER_GATEWAY), -(-tls // PER_GATEWAY)
    for_tls = min(-(-options.gateways * tls // options.sessions), options.gateways - bool(tcp))
    return options.gateways - for_tls, for_tls


def shares_of(size: int, options: argparse.Namespace) -> list[int]:
    """So many sessions in the mix of the whole fleet, for each gateway."""
    tls, (for_tcp, for_tls) = size * options.tls_sessions // options.sessions, gateways_of(options)
    return equal_parts(size - tls, for_tcp) + equal_parts(tls, for_tls)


@contextlib.contextmanager
def memory_watched() -> Iterator[None]:
    """Fails the block before the kernel would have to end some process for lack of memory."""
    def look(*_: object) -> None:
        memory = machine.memory_bytes()
        if memory["MemAvailable"] < AVAILABLE_SHARE_MIN * memory["MemTotal"]:
            signal.setitimer(signal.ITIMER_REAL, 0)
            raise Failed(f"only {memory['MemAvailable'] >> 20} MiB of memory are left: lower --sessions")
    signal.signal(signal.SIGALRM, look)
    signal.setitimer(signal.ITIMER_REAL, 0.25, 0.25)
    try:
        yield
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)


def make_node(program: str, folder: Path, number: int, sets: int) -> Hub:
    """Node 1 has the sets. Any other is a gateway, and joins it here."""
    name, certs, address = f"n{number}", folder / "certs", own_hosts() + ":7000"
    output_of(program, "cert", "issue-node", "--name", name, "--dir", certs)
    cluster: Json = {"name": "fleet", "sets": sets, "replicas": 1, "ca": f"{certs}/ca.crt",
                     "certificate": f"{certs}/nodes/{name}.crt", "private_key": f"{certs}/nodes/{name}.key"}
    node = Hub(program, folder / name, config={"cluster": cluster})
    node.config["node"].update(id=name, roles=["core" if number == 1 else "gateway"])
    if number == 1:
        cluster["nodes"] = [{"id": 1, "name": name, "address": address.format(1)}]
        del node.config["listeners"]
    else:
        cluster.update(seeds=[address.format(1)], address=address.format(number))
        node.config["limits"] = {"loops": 1}
        output_of(program, "cluster", "join", "--config", node.with_tls().write_config())
    return node


class Fleet:
    """Its nodes and generators end with `stack`."""

    def __init__(self, options: argparse.Namespace, folder: Path, stack: contextlib.ExitStack) -> None:
        self.options, self.stack, self.generator = options, stack, arguments.generator(options)
        self.memory_before = machine.memory_bytes()
        for_tcp, for_tls = gateways_of(options)
        output_of(options.program, "cert", "init", "--dir", folder / "certs")
        core = stack.enter_context(make_node(options.program, folder, 1, options.sets))
        self.gateways = [stack.push(make_node(options.program, folder, number, options.sets).spawn())
                         for number in range(2, for_tcp + for_tls + 2)]
        self.nodes = [core, *(gateway.ready() for gateway in self.gateways)]
        self.devices: list[Devices] = []
        staying = [whole - part for whole, part in zip(shares_of(options.sessions, options),
                                                       shares_of(options.storm, options))]
        # The devices with the lowest numbers come first to the first gateway.
        # Each that is sent commands has a sender of its own there, which needs an open file too.
        room = PER_GATEWAY_MAX + SENDERS_MIN - shares_of(options.sessions, options)[0]
        self.targets = min(options.commands, room, staying[0], shares_of(options.sessions // options.steps, options)[0])
        for index, gateway in enumerate(self.gateways):
            tls = index >= for_tcp
            kind = Kind(self.generator, gateway.tls if tls else gateway.tcp, tls, options.keep_alive, options.wills,
                        22 + index, options.nice[0])
            self.devices.append(Devices(kind, staying[index]))
            stack.callback(self.devices[-1].kill)
        stack.push(self.kill_nodes_on_failure)
        self.held = 0
        say(f"{len(self.nodes)} processes: 1 with {options.sets} sets, {len(self.gateways)} gateways")

    def kill_nodes_on_failure(self, kind: object, *_: object) -> None:
        """Nodes that outlived their devices would take long over all their wills."""
        for node in self.nodes if kind else []:
            node.kill()

    def grow_to(self, size: int) -> None:
        began, more = time.monotonic(), size - self.held
        shares = [after - before for before, after in zip(shares_of(self.held, self.options),
                                                          shares_of(size, self.options))]
        for devices, share in zip(self.devices, shares):
            devices.add(self.held, share)
            self.held += share
        for devices in self.devices:
            devices.wait_connected()
        took = time.monotonic() - began
        say(f"{size:,} sessions; {more:,} more in {took:.0f} s ({more / took:,.0f}/s)")

    def cpu_s(self) -> float:
        return sum(cpu_s(node.pid) for node in self.nodes)

    def look(self) -> Json:
        seen = [node.read("/v1/memory") for node in self.nodes]
        parts: collections.Counter[str] = collections.Counter()
        for one in seen:
            for part in one["parts"]:
                parts[part["part"]] += part["bytes"]
        before, now = self.memory_before, machine.memory_bytes()
        return {**{key: sum(one[key] for one in seen) for key in ("online", "resident_bytes")}, "parts": parts,
                "machine_bytes": before["MemAvailable"] - now["MemAvailable"],
                "kernel_bytes": now["Slab"] - before["Slab"]}

    def work(self) -> Json:
        """Publishes and commands while the fleet keeps alive."""
        rate = self.options.rate

        def load(gateway: Hub, command: str, **more: object) -> Json:
            return run_load(self.generator, command, gateway.address, may_lose=True, qos=1, rate=rate,
                            duration=self.options.work, source_address=WORK_SOURCES, **more)
        before, began = self.cpu_s(), time.monotonic()
        up = load(self.gateways[0], "pub", connections=64, inflight=1000, topic="plant/up%i/up",
                  client_id="plant/up%i")["publish"]
        say(f"PUBLISH to PUBACK, 64 devices, {rate}/s: {quantiles(up['ack_us'])}; "
            f"{up['acknowledged']} acknowledged, {up['unanswered'] + up['unsent']} not")
        pair = load(self.gateways[-1], "sub", subscribers=64, publishers=64, inflight=1000, topic="pair/p%i/x",
                    filter="pair/p%i/x", client_id="pair/s%i", publisher_client_id="pair/q%i")["receive"]
        say(f"PUBLISH to subscriber, 64 pairs, {rate}/s: {quantiles(pair['end_to_end_us'])}; "
            f"{pair['received']} received, {pair['lost']} lost")
        told = load(self.gateways[0], "pub", connections=self.targets, inflight=10, topic="plant/dev%i/down",
                    client_id="ops/c%i")["publish"]
        say(f"commands to {self.targets} sessions of the fleet, {rate}/s: "
            f"acknowledged in {quantiles(told['ack_us'])}; {told['acknowledged']} sent")
        cores = (self.cpu_s() - before) / (time.monotonic() - began)
        say(f"CPU of all nodes meanwhile, keep alive and work: {cores:.2f} cores")
        return {"publish": up, "pair": pair, "commands": told, "cores": cores}

    def bystanders(self, stack: contextlib.ExitStack, gateway: Hub, command: str, clients: int,
                   **more: object) -> Load:
        started = stack.enter_context(Load(self.generator, command, gateway.address, warmup=0,
                                           duration=UNTIL_STOPPED_S, source_address=WORK_SOURCES, **more))
        started.wait_connected(clients)
        return started

    def publishers(self, stack: contextlib.ExitStack) -> Load:
        return self.bystanders(stack, self.gateways[0], "pub", 64, connections=64, rate=self.options.rate,
                               inflight=1000, topic="plant/up%i/up", client_id="plant/up%i")

    def storm(self, nice: int) -> Json:
        """The time runs from the end of the first sockets until the last device has its SUBACK."""
        size, rate = self.options.storm, self.options.rate
        for devices in self.devices:
            devices.be_nicer(nice)
        acknowledged = self.nodes[0].metrics()[ACKNOWLEDGED]
        with contextlib.ExitStack() as stack:
            load = functools.partial(self.bystanders, stack)
            watcher = load(self.gateways[-1], "sub", 1, filter="plant/+/gone", client_id="ops/wills", persistent=True)
            up = self.publishers(stack)
            down = load(self.gateways[0], "pub", self.targets, connections=self.targets, rate=rate, inflight=10,
                        topic="plant/dev%i/down", client_id="ops/c%i")
            core_before, all_before, began = cpu_s(self.nodes[0].pid), self.cpu_s(), time.monotonic()
            for order in (Devices.lose_sockets, Devices.come_back, Devices.wait_connected):
                for devices in self.devices:
                    order(devices)
            back_s, core_s = time.monotonic() - began, cpu_s(self.nodes[0].pid) - core_before
            used_s = {"sets": round(core_s, 1), "gateways": round(self.cpu_s() - all_before - core_s, 1)}
            for one in (up, down):
                one.interrupt()
            reports = [one.report(may_lose=True) for one in (up, down)]
            published, told = (one["publish"] for one in reports)
            wills = self.wills_received(watcher, acknowledged + size)
        closed = sum(one["connect"]["broken"] for one in reports)
        say(f"storm at nice {nice}: all {size:,} are back after {back_s:.1f} s; {wills:,} wills received; "
            f"{closed} publishers were closed")
        say(f"meanwhile PUBLISH to PUBACK {quantiles(published['ack_us'])}; commands {quantiles(told['ack_us'])}")
        say(f"seconds of CPU in the storm: {used_s}")
        return {"asked": size, "back": size, "back_s": {"max": back_s}, "wills": wills, "publish": published,
                "commands": told, "cpu_s": used_s, "nice": nice, "closed": closed}

    def wills_received(self, watcher: Load, acknowledged: float) -> int:
        """Waits until the watcher has acknowledged all wills, or for a minute."""
        def waiting() -> bool:
            metrics = self.nodes[0].metrics()
            return bool(metrics[ACKNOWLEDGED] < acknowledged or metrics["causeway_inbox_messages"])
        end = time.monotonic() + 60
        while waiting() and time.monotonic() < end:
            time.sleep(0.3)
        watcher.interrupt()
        seen = watcher.report(may_lose=True)["receive"]
        return int(seen["received"] + seen["foreign"])

    def leave_at_once(self) -> Json:
        """The time runs until the sets know of no device any more."""
        with contextlib.ExitStack() as stack:
            watcher = self.bystanders(stack, self.gateways[-1], "sub", 1, filter="plant/+/gone",
                                      client_id="ops/last-wills", persistent=True)
            up, began = self.publishers(stack), time.monotonic()
            for devices in self.devices:
                devices.interrupt()
            wait_until("the fleet is gone", lambda: self.nodes[0].metrics()[ATTACHED] <= 65, LEAVE_LIMIT_S, 0.5)
            gone_s = time.monotonic() - began
            report = up.finish()
            wills = self.wills_received(watcher, 0)
        closed = report["connect"]["broken"]
        say(f"all {self.held:,} have left after {gone_s:.1f} s; {wills:,} wills fired; {closed} publishers were "
            f"closed; meanwhile PUBLISH to PUBACK {quantiles(report['publish']['ack_us'])}")
        return {"gone_s": gone_s, "closed": closed, "wills": wills, "publish": report["publish"]}

    def leave(self) -> tuple[int, int, Json]:
        """Ends the sessions that are left, a gateway at a time.

        Returns how many messages they received, how many connections broke, and what failed.
        """
        sums, failures = (sum(some, collections.Counter[str]())
                          for some in zip(*(devices.leave() for devices in self.devices)))
        return sums["received"], sums["broken"], dict(failures)


def show_memory(points: list[Json]) -> Json:
    sizes, resident = [point["online"] for point in points], [point["resident_bytes"] for point in points]
    slope, intercept = statistics.linear_regression(sizes, resident)

    def row(name: str, values: list[int], each: float) -> str:
        return f"{name:<28}" + "".join(f"{value / 2**20:>10.1f} MiB" for value in values) + f"{each:>14,.0f}"
    print(f"{'part':<28}" + "".join(f"{size:>14,}" for size in sizes) + "   B a session")
    for part in points[-1]["parts"]:
        values = [point["parts"][part] for point in points]
        print(row(part, values, (values[-1] - values[0]) / (sizes[-1] - sizes[0])))
    print(f"{row('resident', resident, slope)}   (slope; intercept {intercept / 2**20:.0f} MiB)", flush=True)
    return {"points": points, "bytes_per_session": slope, "intercept_bytes": intercept}


def check_usage(options: argparse.Namespace) -> None:
    if options.tls_sessions > options.sessions:
        raise arguments.WrongUsage("--tls-sessions must be at most --sessions")
    if options.storm and not (options.wills and options.storm <= options.sessions // 2):
        raise arguments.WrongUsage("--storm needs --wills, and must be at most half of --sessions")
    shares = shares_of(options.sessions, options)
    if sum(shares) != options.sessions or not 2 <= options.steps <= min(shares) <= max(shares) <= PER_GATEWAY_MAX:
        raise arguments.WrongUsage("--steps must be 2 or more, and each of --gateways needs between one session a step "
                                   f"and {PER_GATEWAY_MAX} in all, of one transport")


def run(options: argparse.Namespace, folder: Path) -> None:
    if options.tls:
        options.tls_sessions = options.sessions
    check_usage(options)
    with contextlib.ExitStack() as stack, memory_watched():
        fleet, points = Fleet(options, folder, stack), []
        for step in range(1, options.steps + 1):
            fleet.grow_to(options.sessions * step // options.steps)
            before, began = fleet.cpu_s(), time.monotonic()
            time.sleep(options.settle)
            cores = (fleet.cpu_s() - before) / (time.monotonic() - began)
            points.append(point := fleet.look() | {"settling_cores": cores})
            say(f"online {point['online']:,}, resident {point['resident_bytes'] / 2**20:,.0f} MiB; with its load "
                f"the machine uses {point['machine_bytes'] / 2**20:,.0f} MiB more, of which the kernel's tables have "
                f"{point['kernel_bytes'] / 2**20:,.0f}; the nodes settled on {cores:.2f} cores")
            require(point["online"] == fleet.held, f"{point['online']} of {fleet.held} sessions are online")
        memory = show_memory(points)
        work = fleet.work()
        storms = [fleet.storm(nice) for nice in options.nice if options.storm]
        for devices in fleet.devices:
            devices.be_nicer(options.nice[-1])
        online = fleet.look()["online"]
        left = fleet.leave_at_once() if options.leave_at_once else None
        received, broken, failures = fleet.leave()
        say(f"tries and connections that failed: {failures or 'none'}")
        commands = sum(one["commands"]["acknowledged"] for one in (work, *storms))
        ok = online >= fleet.held and broken == 0 and received >= commands
        ok = ok and all(one["wills"] >= options.storm and not one["closed"] for one in storms)
        ok = ok and not (left and (left["closed"] or left["wills"] or left["publish"]["unanswered"]))
        say(f"{online:,} online at the end, {broken} connections lost, {received:,} commands received of "
            f"{commands:,} acknowledged: {'ok' if ok else 'NOT OK'}")
        arguments.write_json(options, {"sessions": fleet.held, "tls": options.tls, "tls_sessions": options.tls_sessions,
                                       "wills": options.wills, "processes": len(fleet.nodes), "replicas": 1, **memory,
                                       "work": work, "storm": storms[0] if storms else None, "storms": storms,
                                       "left": left, "broken": broken, "received": received,
                                       "failures": failures})
        require(ok, "a session, a command or a will was lost, or a will fired after a DISCONNECT")
        waited_s = max((one["publish"]["ack_us"]["max"] / 1e6 for one in (*storms, left) if one), default=0)
        require(not options.wait_max or waited_s <= options.wait_max, f"a publisher waited {waited_s:.1f} s")
