"""Measures how long a set is without a leader: from kill -9 to the next PUBACK of that set, on three nodes.

For each kill, two publishers send to a topic of the set at QoS 1, each with one message under way. One is connected
to a node that survives. The other is connected to the node that is killed, and goes to the next one at once.
The run fails when the longest time is above --limit-ms.
"""
import argparse
import signal
import statistics
import sys
import time
from pathlib import Path

from benchmarks import arguments
from rig.cluster import Cluster, Node, own_hosts
from rig.process import require, wait_until
from rig.report import Json, quantile

# The tests' devices go to another node and send again, which the load generator does not.
sys.path.append(str(arguments.ROOT / "test/e2e"))
from fleet import History, Publisher, names_in_each_set  # noqa: E402

ECHO_S = 0.02  # an answer of the old leader may still be on its way for as long


class Timed(Publisher):
    """Remembers when each message was first sent."""

    def __init__(self, name: str, nodes: list[Node], topic: str, number: int) -> None:
        super().__init__(name, [node.address for node in nodes], History(), [topic], 1, number, rate=1000, window=1)
        self.sent_at: dict[int, float] = {}

    def _publish(self, packet_id: int, number: int, topic: str, again: bool) -> bytes:
        self.sent_at.setdefault(number, time.monotonic())
        return bytes(super()._publish(packet_id, number, topic, again))

    def first_after(self, moment: float) -> float | None:
        """The first acknowledgement of a message that was sent at `moment` or later, or not answered then."""
        require(not self.problem, f"{self.name}: {self.problem}")
        times: list[float] = [at for number, at in list(self.acked.items())
                              if at > moment and (self.sent_at[number] >= moment or at - moment > ECHO_S)]
        return min(times, default=None)


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--kills", type=arguments.count, default=30, help="of the sets' leaders in turn")
    parser.add_argument("--sets", type=arguments.count, default=4, help="of the cluster")
    parser.add_argument("--limit-ms", type=float, default=2000, help="the longest time that passes")
    arguments.add_work_dir(parser, default=None)
    arguments.add_output(parser, "--json")


def kill_a_leader(cluster: Cluster, kill: int) -> dict[str, float]:
    number = kill % cluster.sets + 1
    topic = names_in_each_set("failover/{}/x", cluster.sets)[number - 1]
    leader = cluster.leader_of(number)
    others = [node for node in cluster.nodes if node is not leader]
    publishers = {"surviving": Timed(f"failover/{kill}-surviving", [others[kill % 2]], topic, 2 * kill + 1).start(),
                  "killed": Timed(f"failover/{kill}-killed", [leader, *others], topic, 2 * kill + 2).start()}
    wait_until("both publish", lambda: all(len(one.acked) > 20 for one in publishers.values()), 30)
    pid = leader.signal(signal.SIGKILL)
    killed_at = time.monotonic()
    took = {}
    for kind, publisher in publishers.items():
        at: float = wait_until(f"a PUBACK for the one on the {kind} node", lambda: publisher.first_after(killed_at), 30)
        took[kind] = (at - killed_at) * 1000
    for publisher in publishers.values():
        publisher.finish()
    print(f"kill {kill + 1}: set {number}, node {leader.number}: "
          + ", ".join(f"{kind} {ms:.0f} ms" for kind, ms in took.items()), flush=True)
    leader.wait_gone(pid, 10)
    cluster.heal()
    return took


def run(options: argparse.Namespace, folder: Path) -> None:
    with Cluster.make(folder, 3, options.sets, options.program, hosts=own_hosts()) as cluster:
        cluster.heal()
        kills = [kill_a_leader(cluster, kill) for kill in range(options.kills)]
    times = {kind: [one[kind] for one in kills] for kind in kills[0]}
    summary: Json = {"kills": options.kills, "sets": options.sets, "ms": times}
    print("publisher was on     p50 ms   p90 ms   max ms")
    for kind, values in times.items():
        summary[kind] = {"p50": statistics.median(values), "p90": quantile(values, 0.9), "max": max(values)}
        print(f"a {kind + ' node':<18} " + "  ".join(f"{ms:7.0f}" for ms in summary[kind].values()))
    arguments.write_json(options, summary)
    worst = max(max(values) for values in times.values())
    require(worst <= options.limit_ms, f"the slowest took {worst:.0f} ms, {options.limit_ms:.0f} are allowed")
