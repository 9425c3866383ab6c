"""A gateway with many meters.

  sub_devices_fleet_test.py PROGRAM job [METERS]   a staged job on three nodes, across a reconnect and a killed leader
  sub_devices_fleet_test.py PROGRAM most           10,000 are online, each with a subscription, and one more is refused
"""
import json
import sys
import threading

from fleet import set_of
from local_cluster import LocalCluster
from sub_device_rig import G1, Gateway, add_products, import_meters, is_online, site, until

PROGRAM = sys.argv[1]
SETS = 4
ONLINE_MAX = 10_000


def online_count(api):
    count, page = 0, {"next": ""}
    while "next" in page:
        page = api.read(f"/v1/devices?product=meter&count=true&after={page['next']}")
        count += sum(one["online"] for one in page["counts"])
    return count


class Meters:
    """They answer only as far as the test allows, so it decides where the job is, whatever the machine's speed."""

    def __init__(self, keys):
        self.keys, self.requests, self.answered, self.allowed = keys, {}, set(), 0
        self.lock = threading.Lock()

    def connect(self, node):
        gateway = Gateway(node, clean=False, expiry=3600, on_request=self.take)
        until("all are online", lambda: gateway.declare("online", *self.keys) == {})
        return gateway

    def take(self, gateway, message):
        key, request = message.topic.split("/$")[0], json.loads(message.payload)
        with self.lock:
            assert self.requests.setdefault(key, request) == request
            self.answered.discard(key)  # The answer may have been lost with a connection.
        self.allow(gateway, self.allowed)

    def allow(self, gateway, count):
        with self.lock:
            self.allowed = count
            for key in sorted(self.requests.keys() - self.answered)[:max(0, count - len(self.answered))]:
                self.answered.add(key)
                gateway.mqtt.publish(f"{key}/$commands/{self.requests[key]['id']}/succeeded", "{}", 1)


def job(count):
    cluster = LocalCluster.fresh(PROGRAM, sets=SETS)
    for node in cluster.nodes:
        config = json.loads((node.folder / "config.json").read_text())
        config["listeners"][0].update(anonymous=False, auth=["hmac"])
        (node.folder / "config.json").write_text(json.dumps(config))
    with cluster:
        first = cluster.nodes[0]
        add_products(first)
        for node in cluster.nodes:
            until("the products are known", lambda: node.get("/v1/products/meter")[0] == 200)
        meters = Meters(import_meters(first, [f"m{number:05}" for number in range(count)]))
        gateway = meters.connect(first)
        assert set(gateway.listen(*[f"{key}/$commands/+/request" for key in meters.keys])) == {1}

        def report(node):
            status, shown = node.get("/v1/jobs/update")
            return shown if status == 200 else {"devices": {}}

        def succeeded(node, at_least):
            until(f"{at_least} have succeeded", lambda: report(node)["devices"].get("succeeded", 0) >= at_least)

        status, answer = first.send("PUT", "/v1/jobs/update", {"product": "meter", "command": "calibrate",
                                                               "stages": [10, 50, 100], "rate": 1000})
        assert status in (200, 201, 202), answer
        until("the first stage", lambda: len(meters.requests) >= count // 10)
        assert len(meters.requests) == count // 10
        meters.allow(gateway, count // 4)
        succeeded(first, count // 4)

        gateway.drop()
        until("all are offline", lambda: online_count(first) == 0)
        leader = cluster.leader_of(set_of(G1, SETS))
        other = next(node for node in cluster.nodes if node is not leader)
        gateway = meters.connect(other)
        assert gateway.connack[1], "its session is lost"
        meters.allow(gateway, count * 3 // 4)
        succeeded(other, count // 2)

        leader.kill()
        meters.allow(gateway, count)

        def is_finished():
            nonlocal gateway
            if gateway.disconnected is not None:  # A slow election closes the connections at home in the set.
                until("the node serves", lambda: other.get("/v1/health")[0] == 200)
                gateway = meters.connect(other)
            return report(other).get("state") == "finished"
        until("the job is finished", is_finished)
        assert report(other)["devices"]["succeeded"] == count == len(meters.requests), report(other)
        cluster.heal()
        assert online_count(other) == count
        gateway.disconnect()


def most():
    with site(PROGRAM, meters=()) as hub:
        *keys, extra = import_meters(hub, [f"m{number:05}" for number in range(ONLINE_MAX + 1)])
        gateway = Gateway(hub)
        assert gateway.declare("online", *keys, extra) == {extra: "too_many"}
        assert gateway.declare("online", keys[0]) == {}
        assert online_count(hub) == ONLINE_MAX and gateway.listed() == [*keys, extra]
        assert set(gateway.listen(*[f"{key}/$commands/+/request" for key in keys])) == {1}
        assert hub.post(f"/v1/devices/{keys[-1]}/commands", {"name": "read"})[0] == 202
        assert gateway.heard()[0].startswith(keys[-1]) and not gateway.say(f"{extra}/up/t")
        assert gateway.declare("offline", keys[0]) == {} and gateway.declare("online", extra) == {}
        assert gateway.say(f"{extra}/up/t") and is_online(hub, extra)
        gateway.disconnect()
        until("all are offline", lambda: online_count(hub) == 0)


if __name__ == "__main__":
    most() if sys.argv[2] == "most" else job(int(sys.argv[3]) if sys.argv[3:] else 1000)
