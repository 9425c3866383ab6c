"""The measurements of `scripts/bench figures`: the command of each, and which figures are read from its JSON."""
from typing import Callable, NamedTuple

from rig.report import Json

MIB = 1 << 20


class Row(NamedTuple):
    label: str
    rounds: list[list[float]]  # in each, Causeway's value and then that of every peer


class Measurement(NamedTuple):
    title: str
    about: str  # the page says this above the command
    command: str  # of scripts/bench, without the options for peers
    read: Callable[[Json], dict[str, Row]]
    peers: str = ""  # "brokers", "mosquitto", "queues" or "replicating"
    runs: int = 1  # for a mode that has no rounds of its own


def sides(label: str, rounds: list[list[Json]], key: str, unit: float = 1) -> Row:
    return Row(label, [[side[key] / unit for side in one] for one in rounds])


def alone(label: str, *values: float) -> Row:
    return Row(label, [[value] for value in values])


def fleet(found: Json) -> dict[str, Row]:
    rows = {}
    for sets, rate in ((4, 1000), (4, 5000), (4, 0), (16, 5000), (16, 0)):
        case = f"{sets} sets, " + (f"{rate:,} a second" if rate else "full load")
        labels = {"per_s": "messages a second"} if rate == 0 else {
            "puback_p99_ms": "ms to the PUBACK, 99th percentile",
            "app_p99_ms": "ms from device to app, 99th percentile", "disk_bytes": "bytes to the disks a message"}
        for key, label in (labels | {"cpu_us": "µs of processor time a message"}).items():
            rows[f"{sets}-{rate}-{key}"] = sides(f"{case}: {label}", found["rounds"][f"fleet, {case}"], key)
    return rows


def replicated(found: Json) -> dict[str, Row]:
    [rounds] = found["rounds"].values()
    return {"rate": sides("messages a second", rounds, "per_s"),
            "p99": sides("ms from device to app, 99th percentile", rounds, "app_p99_ms")}


def messages(found: Json) -> dict[str, Row]:
    loads = found["rounds"]
    return {"qos1": sides("QoS 1, 64 publishers with one message in flight each: PUBACKs a second",
                          loads["qos1"], "per_s"),
            "qos1-20": sides("the same with 20 in flight each", loads["qos1-20"], "per_s"),
            "qos0": sides("QoS 0, 8 publishers: messages read a second", loads["qos0"], "per_s"),
            "fan-out": sides("QoS 1, one publisher to 1,000 subscribers: deliveries a second",
                             loads["fanout-qos1"], "per_s"),
            "pairs": sides("QoS 1, 500 publishers with a subscriber each: deliveries a second",
                           loads["pairs"], "per_s"),
            "p50": sides("a lone publisher: µs to the PUBACK, median", loads["one"], "p50_us"),
            "p99": sides("the same, 99th percentile", loads["one"], "p99_us"),
            "fdatasync": alone("an fdatasync alone on this disk: µs, median", found["surroundings"]["fdatasync_us"])}


def memory(found: Json) -> dict[str, Row]:
    return {"bytes": sides("bytes a session", found["rounds"]["memory"], "bytes_per_connection")}


def handshake(found: Json) -> dict[str, Row]:
    return {"cpu": sides("µs of the broker's processor time", found["rounds"]["handshake"], "cpu_us")}


def connect(found: Json) -> dict[str, Row]:
    return {"rate": sides("CONNACKs a second", found["rounds"]["connect"], "per_s")}


def returning(found: Json) -> dict[str, Row]:
    devices = {"tcp": "has no TLS", "device": "has no TLS, and is registered with a password",
               "tls": "has TLS 1.3 and no certificate", "mutual": "shows a certificate",
               "resumed": "resumes a session with a certificate"}
    return {load: Row(f"µs of processor time for one that {label}", found["cpu_us"][load])
            for load, label in devices.items()}


def broadcast(found: Json) -> dict[str, Row]:
    [rounds] = found["rounds_by_sets"].values()
    return {"puback": sides("longest ms to another client's PUBACK", rounds, "puback_max_ms"),
            "login": sides("longest ms to the answer to a login", rounds, "login_max_ms"),
            "refused": sides("logins refused", rounds, "logins_refused"),
            "stored": sides("kB that the store grew by", rounds, "stored_bytes", 1000)}


def cluster_latency(found: Json) -> dict[str, Row]:
    rounds = [[one] for one in found["lines"][0]["rounds"]]
    return {"p50": sides("ms to the PUBACK, median", rounds, "p50_ms"),
            "p99": sides("the same, 99th percentile", rounds, "p99_ms")}


def cluster(found: Json) -> dict[str, Row]:
    rounds = [[one] for one in found["lines"][0]["rounds"]]
    return {"rate": sides("PUBACKs a second", rounds, "per_s"),
            "cpu": sides("µs of processor time a message, of all nodes", rounds, "cpu_us")}


def failover(found: Json) -> dict[str, Row]:
    return {"surviving": alone("ms for a publisher on a surviving node", *found["ms"]["surviving"]),
            "killed": alone("ms for one that was on the killed node, and connects to another", *found["ms"]["killed"])}


def rules(found: Json) -> dict[str, Row]:
    ways = {"silent": "100 rules, of which 10 match the topic and none fires",
            "queue": "one rule that fires into a queue", "previous": "one rule that compares with `previous`"}
    return {way: alone(f"{label}: share of the rate", *(one[way]["per_s"] / one["none"]["per_s"]
                                                        for one in found["rounds"]))
            for way, label in ways.items()}


def threads(found: Json) -> dict[str, Row]:
    loads = {"rule": "a publish that a rule puts into a queue", "http": "a message that apps pass through a queue"}
    rows = {}
    for load, label in loads.items():
        rows[f"{load}-cpu"] = alone(f"{label}: µs of processor time", found[load]["cpu_us"])
        rows[load] = alone("percent of that in the busiest thread", 100 * found[load]["busiest_share"])
    return rows


def idle(found: Json) -> dict[str, Row]:
    return {"cores": sides("cores that all nodes use together", found["rounds"], "cores")}


def queues(found: Json) -> dict[str, Row]:
    return {"one": sides("one node: messages a second", found["nodes_1"], "per_s"),
            "three": sides("three nodes: messages a second", found["nodes_3"], "per_s")}


def overload(found: Json) -> dict[str, Row]:
    rounds = found["rounds"]
    doubt = "" if found["overloaded"] else " (not every round overloaded the hub)"
    return {"share": alone(f"PUBACKs as a share of those at the full load{doubt}",
                           *(one["twice"]["per_s"] / one["full"]["per_s"] for one in rounds)),
            "wait": alone("longest wait of a modest device for its PUBACK, ms",
                          *(one["twice"]["modest_ms"]["max"] for one in rounds)),
            "closed": alone("connections closed", *(sum(one["twice"]["closed"].values()) for one in rounds))}


def storm(found: Json) -> dict[str, Row]:
    return {"back": alone("seconds until the last is back", *(one["back_s"]["max"] for one in found["rounds"])),
            "p99": alone("ms that the others wait for a PUBACK, 99th percentile",
                         *(one["puback_ms"]["storm"]["p99"] for one in found["rounds"])),
            "others": alone("longest wait of the others for a PUBACK, ms",
                            *(one["puback_ms"]["storm"]["max"] for one in found["rounds"]))}


def registry(found: Json) -> dict[str, Row]:
    return {"import": alone("devices imported a second", found["devices_per_s"]),
            "lookup": alone("ms for a lookup through the API, median", found["lookup_p50_ms"])}


def backlog(found: Json) -> dict[str, Row]:
    return {"share": alone("rate of sending, as a share of that into an empty hub",
                           *(full["per_s"] / empty["per_s"] for full, empty in found["rounds"])),
            "memory": alone("most resident memory, MiB", found["peak_memory_mib"]),
            "restart": alone("seconds from a start after `kill -9` to the first receive", found["restart_s"])}


def backup(found: Json) -> dict[str, Row]:
    steps = {one["step"]: one for one in found["steps"]}
    return {"size": alone("a full backup: MiB", steps["full backup"]["mib"]),
            "full": alone("seconds for it", steps["full backup"]["seconds"]),
            "held": alone("ms for which the sets stand still", steps["full backup"]["held_ms"]),
            "restore": alone("seconds to restore it with one increment into one node",
                             steps["restore into 1"]["seconds"])}


def keys(found: Json) -> dict[str, Row]:
    count = found["surroundings"]["keys"]
    return {"disk": alone("bytes a key on the disk", *((rule["disk"] - none["disk"]) / count
                                                       for rule, none in found["rounds"])),
            "replay": alone("seconds to serve after `kill -9`", *(rule["replay_s"] for rule, _ in found["rounds"]))}


# In the order of the page and of the run. What matters least is last, where the end of the budget would meet it.
MEASUREMENTS = {
    "fleet": Measurement(
        "A fleet on three nodes",
        "3,000 devices send 200 bytes at QoS 1, and a shared subscription of eight persistent sessions takes all of "
        "it. The costs are those of all three nodes ([method](cluster.md#what-a-fleet-costs)).",
        "telemetry --rates 1000,5000,0 --sets 4,16 --rounds 5 --duration 3", fleet),
    "replicated": Measurement(
        "Beside brokers that replicate",
        "300 devices send 200 bytes at QoS 1 to three nodes, and one persistent session takes all of it. Each broker "
        "keeps three replicas and fsyncs before a PUBACK ([method](cluster.md#a-fleet-beside-brokers-that-replicate)).",
        "telemetry --loads app --devices 300 --rates 0 --rounds 5 --duration 3", replicated, "replicating"),
    "messages": Measurement(
        "Messages on one node",
        "Payloads have 64 bytes. Causeway has a QoS 1 message on the disk before it answers, and the other brokers "
        "have it in memory ([method](throughput.md#against-other-brokers)).",
        "peers --loads qos1,qos1-20,qos0,fanout-qos1,pairs,one --rounds 3 --duration 1 --warmup 0.3",
        messages, "brokers"),
    "memory": Measurement(
        "Memory of a session over TCP",
        "A session is connected and idle, and has one subscription ([method](memory.md#one-node)).",
        "memory --connections 15000 --settle 2 --rounds 2", memory, "mosquitto"),
    "memory-tls": Measurement(
        "Memory of a session over TLS",
        "The sessions are the same, under TLS 1.3 and without a client certificate.",
        "memory --tls --connections 9000 --settle 2 --rounds 2", memory, "mosquitto"),
    "memory-certificate": Measurement(
        "Memory of a session with a client certificate",
        "The sessions are the same, under TLS 1.3 and with an ECDSA P-256 certificate of the client.",
        "memory --client-certificate ec --connections 9000 --settle 2 --rounds 2", memory),
    "handshake": Measurement(
        "A TLS handshake",
        "This is what TLS 1.3 adds to a connection, with an ECDSA P-256 certificate of the server and none of the "
        "client ([method](memory.md#connections-and-handshakes)).",
        "handshake --connections 1500 --rounds 3", handshake, "mosquitto"),
    "connect": Measurement(
        "Connections",
        "Waves of 5,000 clients connect over TCP and leave again.",
        "connect --connections 5000 --duration 1 --rounds 3", connect, "mosquitto"),
    "returning": Measurement(
        "A returning device",
        "A device connects to its persistent session, subscribes and leaves ([method](memory.md#a-returning-device)).",
        "returning --loads tcp,device,tls,mutual,resumed --rounds 5", returning),
    "cluster": Measurement(
        "Three nodes at their full rate",
        "64 publishers send 64 bytes at QoS 1, with one message in flight each. The cluster has four sets, and all "
        "nodes share this machine and its disk ([method](cluster.md#rate-and-latency)).",
        "cluster --sets 4 --where same --rounds 3 --duration 2", cluster),
    "cluster-latency": Measurement(
        "Three nodes at a fixed rate",
        "The same publishers send 1,000 messages a second together.",
        "cluster --sets 4 --where same --rate 1000 --rounds 3 --duration 2", cluster_latency),
    "failover": Measurement(
        "Failover",
        "This is the time from `kill -9` of a set's leader to the next PUBACK of that set, on three nodes "
        "([method](cluster.md#failover)).",
        "failover --kills 8", failover),
    "rules": Measurement(
        "Rules",
        "Each of 64 publishers sends 200 bytes of JSON at QoS 1. A share is of the rate of a hub without rules in the "
        "same round ([method](throughput.md#rules)).",
        "rules --program build/release/causeway --ways silent,queue,previous --rounds 5 --duration 0.6 --warmup 0.2",
        rules),
    "threads": Measurement(
        "The busiest thread",
        "One node has 8 gateway loops, 8 sets and 8 lanes ([method](throughput.md#threads)). The command is run three "
        "times.",
        "threads --loops 8 --sets 8 --lanes 8 --duration 3", threads, runs=3),
    "queues": Measurement(
        "Queues",
        "32 producers and 32 consumers send, receive and acknowledge messages of 1 KiB through one queue, in batches "
        "of 10. Other systems [do not all promise the same](queues.md#against-rabbitmq-nats-and-redis).",
        "queues --nodes 1,3 --rounds 3 --duration 1.5 --warmup 0.5", queues, "queues"),
    "storm": Measurement(
        "A storm of connections",
        "10,000 devices with persistent sessions lose their sockets and connect again at once over TCP, while 32 "
        "others publish 500 messages a second ([method](memory.md#the-storm)).",
        "storm --devices 10000 --calm 0.5 --storm 5 --rounds 3", storm),
    "overload": Measurement(
        "Overload",
        "2,000 greedy devices offer twice what the hub can answer, and 500 modest ones publish once a second "
        "([method](throughput.md#overload)).",
        "overload --rounds 3 --duration 1.5 --warmup 0.5 --search 0.5", overload),
    "broadcast": Measurement(
        "A broadcast",
        "An app sends 100 messages of 200 bytes at once to 100,000 persistent sessions that are offline "
        "([method](throughput.md#broadcasts-to-offline-sessions)).",
        "broadcast --settle 22 --rounds 3", broadcast),
    "registry": Measurement(
        "The registry",
        "One node imports 200,000 devices, and each is durable before it is answered. The command is run three times.",
        "registry --devices 200000", registry, runs=3),
    "backlog": Measurement(
        "A backlog",
        "5,000,000 messages of 64 bytes wait in one queue of one node ([method](queues.md#a-backlog)).",
        "backlog --messages 5000000 --turn-messages 200000 --rounds 3 --space-wait 0", backlog),
    "backup": Measurement(
        "Backup and restore",
        "Three nodes hold 100,000 devices, 10,000 persistent sessions and at least 100,000 queued messages, and take "
        "5,000 messages a second meanwhile ([method](cluster.md#backup-and-restore)).",
        "backup --devices 100000 --sessions 10000 --items 100000 --between 0.5 --into 1", backup),
    "idle": Measurement(
        "An idle cluster",
        "Three nodes hold four sets, and 52 are only gateways ([method](cluster.md#an-idle-cluster)).",
        "idle --gateways 52 --rounds 2 --duration 10", idle),
    "keys": Measurement(
        "Keys of a rule with memory",
        "`held_for` keeps a timer for each of 100,000 topics ([method](throughput.md#rules)).",
        "keys --keys 100000 --settle 0 --rounds 1", keys),
}
