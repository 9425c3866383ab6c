"""When devices were last seen, on three nodes: by each protocol, and after crashes, a restore and a split.

Usage: last_seen_test.py PATH_OF_CAUSEWAY
"""
import base64
import contextlib
import http.client
import json
import pathlib
import subprocess
import sys
import tempfile
import time

from auth_clients import Wire
from backups import create, restore
from coap_clients import POST, Bare
from fleet import names_in_each_set, set_of
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import connect_packet
from released.shadows import HASH, PASSWORD
from runner import run_tests
from shadows_last_test import ask
from splits_test import grow

PROGRAM = sys.argv[1]
PATIENCE_S = 120
SETS = 2
MQTT, USERS, HTTP, COAP = range(4)
FLEET = [f"fleet/d{number:02}" for number in range(24)]
NEVER = FLEET[::4]
cluster = LocalCluster.fresh(PROGRAM, 3, SETS, overrides=STEADY_LEADERS)


def add_listeners(node):
    file = node.folder / "config.json"
    config = json.loads(file.read_text())
    plain = {"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}
    config["listeners"] = [plain, plain | {"product": "users"}, plain | {"protocol": "http"},
                           plain | {"protocol": "coap", "type": "udp", "prove_addresses": False}]
    file.write_text(json.dumps(config))


def port_of(node, listener):
    return json.loads((node.folder / "data/ports.json").read_text())["listeners"][listener]["port"]


def add(key, **more):
    ask(cluster.node(1), "PUT", f"devices/{key}", {"passwords": [HASH], **more})
    return key


def log_in(node, user, client_id=None, listener=MQTT):
    """Returns the connection, which has a clean session."""
    def attempt():
        with contextlib.suppress(OSError):
            wire = Wire(port_of(node, listener))
            wire.send(connect_packet(client_id or user, user, PASSWORD, keep_alive_s=0))
            if wire.connack() == 0:
                return wire
            wire.socket.close()
        return None
    return wait_until(f"{user} is let in", attempt, PATIENCE_S, 0.1)


def stored(key, node=None):
    return ask(node or cluster.node(2), "GET", f"devices/{key}")["last_seen_ms"]


def await_seen(key, after_ms=0, node=None):
    wait_until(f"{key} is seen after {after_ms}", lambda: (stored(key, node) or 0) > after_ms, PATIENCE_S, 0.1)
    return stored(key, node)


def await_later_second(at_ms):
    wait_until("a later second", lambda: time.time() * 1000 > at_ms + 3000, PATIENCE_S, 0.1)


def run(*arguments):
    return subprocess.run([PROGRAM, "device", *arguments, "--api", cluster.node(2).api], capture_output=True,
                          text=True, timeout=600)


def lacks_nodes(text):
    return '"missing_nodes":["' in "".join(text.split())


def output(*arguments):
    """Repeats the command while a set has no leader or a node is too slow to answer."""
    def attempt():
        done = run(*arguments)
        is_slow = "does not answer" in done.stderr or "no leader" in done.stderr or lacks_nodes(done.stdout)
        assert done.returncode == 0 or is_slow, done
        return not is_slow and [done.stdout]
    return wait_until(f"device {arguments}", attempt, PATIENCE_S)[0]


def found(product, *arguments):
    return [json.loads(line)["key"] for line in output("list", product, *map(str, arguments), "--json").splitlines()]


def date_of(at_ms):
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(at_ms // 1000))


def times_of_fleet(node):
    return {one["key"]: one["last_seen_ms"] for one in ask(node, "GET", "devices?product=fleet")["devices"]}


def expect_fleet(node, known):
    """The end of a connection may have been reported after `known` was read."""
    times = times_of_fleet(node)
    assert list(times) == FLEET and [key for key in FLEET if times[key] is None] == NEVER, times
    assert all(times[key] >= known[key] for key in FLEET if key not in NEVER), (times, known)


def fill():
    own_topics = {"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"]}
    for product in ("thermo", "valve", "fleet", "users"):
        ask(cluster.node(1), "PUT", f"products/{product}", {"auth": ["password"], "permissions": [own_topics]})
    for number, key in enumerate(FLEET):
        add(key)
        if key not in NEVER:
            log_in(cluster.nodes[number % 3], key).socket.close()
    for key in set(FLEET) - set(NEVER):
        await_seen(key)


def test_never_then_online_then_the_end_of_the_connection():
    key, other = add("valve/v1"), add("valve/v2")
    before = ask(cluster.node(3), "GET", f"devices/{key}")
    assert before["last_seen_ms"] is None and "online" not in before, before
    assert found("valve", "--never-seen") == found("valve", "--not-seen-since", "7d") == [key, other]
    begin_ms = time.time() * 1000
    with log_in(cluster.node(1), key):
        shown = json.loads(output("show", key))
        assert shown["online"] and shown["last_seen_ms"], shown
        connected_ms = await_seen(key)
        assert begin_ms - 60_000 < connected_ms < time.time() * 1000 + 60_000
        await_later_second(connected_ms)
        assert found("valve", "--seen-since", "1s") == [key], "its stored time is older, but it is online"
        assert output("list", "valve", "--last-seen").splitlines()[1].split()[:3] == [key, "enabled", "online"]
    left_ms = await_seen(key, connected_ms)
    assert ask(cluster.node(3), "GET", f"devices/{key}") == before | {"last_seen_ms": left_ms}, "also its revision"

    assert [line.split() for line in output("list", "valve", "--last-seen").splitlines()] == [
        ["DEVICE", "STATE", "LAST", "SEEN", "HAS", "TAGS"],
        [key, "enabled", date_of(left_ms), "passwords"], [other, "enabled", "never", "passwords"]]
    assert output("list", "valve").split()[:4] == ["DEVICE", "STATE", "HAS", "TAGS"], "a pipe keeps its columns"
    assert found("valve", "--seen-since", date_of(left_ms)) == found("valve", "--seen") == [key]
    assert found("valve", "--not-seen-since", "7d") == found("valve", "--never-seen") == [other]
    assert found("valve", "--not-seen-since", date_of(left_ms + 1000)) == [key, other]
    assert found("valve", "--not-seen-since", date_of(left_ms + 1000), "--seen") == [key]
    assert json.loads(output("list", "fleet", "--never-seen", "--count", "--json"))["all"] == len(NEVER)
    refused = run("list", "--not-seen-since", "a week")
    assert refused.returncode != 0 and "how long ago" in refused.stderr, refused

    ask(cluster.node(1), "PUT", f"devices/{key}", json.loads(output("show", key)) | {"tags": {"hall": "7"}})
    assert stored(key) == left_ms
    ask(cluster.node(1), "DELETE", f"devices/{key}")
    assert stored(add(key)) is None


def test_sessions_in_another_set_than_the_record():
    def abroad(key):
        return next(name for name in names_in_each_set(key[-3:] + "{}", SETS)
                    if set_of(name, SETS) != set_of(key, SETS))
    own = add("thermo/own", client_id=abroad("thermo/own"))
    log_in(cluster.node(1), own, abroad(own)).socket.close()
    await_seen(own)

    ann = add("users/ann")
    with log_in(cluster.node(1), "ann", abroad(ann), USERS):
        log_in(cluster.node(3), "ann", "tablet", USERS).socket.close()
        await_seen(ann)
        await_later_second(time.time() * 1000)
        first_ms = stored(ann)
        assert found("users", "--not-seen-since", "1s") == [], "one of her connections is left"
    await_seen(ann, first_ms)


def test_http_and_coap():
    def post():
        login = base64.b64encode(f"{by_http}:{PASSWORD}".encode()).decode()
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port_of(cluster.node(1), HTTP))) as client:
            client.request("POST", f"/topics/{by_http}/up", b"1", {"Authorization": f"Basic {login}"})
            return client.getresponse().status == 200
    by_http, by_coap = add("thermo/http"), add("thermo/coap")
    wait_until("a publish by HTTP", post, PATIENCE_S, 0.1)
    with Bare(port_of(cluster.node(3), COAP), f"?u={by_coap}&p={PASSWORD}") as client:
        wait_until("a publish by CoAP", lambda: client.ask(POST, f"{by_coap}/up", "1").code == "2.04", PATIENCE_S, 0.1)
    await_seen(by_http)
    await_seen(by_coap)


def test_a_node_that_stops_reports_its_devices():
    def is_reported():
        with log_in(cluster.node(3), key):
            await_seen(key)
            await_later_second(time.time() * 1000)
            connected_ms = stored(key)
            cluster.node(3).stop()
        cluster.heal(PATIENCE_S)
        return stored(key) > connected_ms
    key = add("thermo/stopped")
    # A node waits only 2 s for its sets, which may not be enough on a busy machine.
    assert any(is_reported() for _ in range(4))


def test_crashes():
    key = add("thermo/crashed")
    victim = cluster.leader_of(set_of(key, SETS))
    witness = cluster.node(victim.number % 3 + 1)
    known = times_of_fleet(witness)
    with log_in(victim, key):
        connected_ms = await_seen(key, node=witness)
        victim.kill()
    shown = ask(witness, "GET", f"devices/{key}?presence=true")
    assert shown["online"] is False and shown["last_seen_ms"] >= connected_ms, shown
    await_later_second(shown["last_seen_ms"])
    log_in(witness, key).socket.close()
    again_ms = await_seen(key, shown["last_seen_ms"], witness)
    for node in cluster.nodes:
        if node is not victim:
            node.kill()
    cluster.heal(PATIENCE_S)
    assert stored(key, victim) >= again_ms
    expect_fleet(victim, known)


def test_a_restore():
    known = times_of_fleet(cluster.node(1))
    with tempfile.TemporaryDirectory() as name:
        create(cluster.node(1), pathlib.Path(name), "--incremental")
        restored = Hub(PROGRAM, config={"cluster": {"sets": SETS}})
        restore(pathlib.Path(name), restored)
        with restored:
            expect_fleet(restored, known)


def test_a_split():
    known = times_of_fleet(cluster.node(1))
    with contextlib.ExitStack() as stack:
        for key in set(FLEET) - set(NEVER):
            stack.enter_context(log_in(cluster.node(3), key))
        grow(cluster.node(1), 2 * SETS, lambda: expect_fleet(cluster.node(2), known))
        await_later_second(time.time() * 1000)
        known = times_of_fleet(cluster.node(1))
    for key in set(FLEET) - set(NEVER):
        await_seen(key, known[key])
    assert found("fleet", "--never-seen") == NEVER


if __name__ == "__main__":
    for member in cluster.nodes:
        add_listeners(member)
    with cluster:
        fill()
        run_tests([test for name, test in globals().items() if name.startswith("test_")], cluster)
