"""sealing_test.py PROGRAM [CASE...]: old data is sealed, and then holds no secret.

The data is that of test/released/level-5. The kinds of secret that it lacks are added before the hub gets a key.
"""
import contextlib
import json
import sys
from pathlib import Path

from hub import wait_until
from released import access, archive, registry
from released.report import Report
from rig.network_namespaces import take_own_loopback
from runner import chosen_tests, run_tests
from stored_secrets import Planted, found_in, new_key, wait_for_sealing

PROGRAM, ARCHIVES = sys.argv[1], Path(__file__).parent / "level-5"


@contextlib.contextmanager
def old_hub(shape):
    """A hub that runs on old data, what it holds, and all its secrets by name."""
    with archive.copy_of(ARCHIVES / f"{shape}.tar.xz", PROGRAM) as (hub, expected):
        for node in hub.nodes:
            node.config["store"]["flush_interval_s"] = 1
        hub.start()
        planted = Planted().plant(hub.nodes[0])
        lamps = {f"lamp {n}": registry._secret(str(n)) for n in (0, 50, 99)}
        meters = {name: registry._secret(name) for name in ("hmac", "before", "psk", "scram", "disabled")}
        products = {f"product {n}": one for n, one in enumerate(expected["registry"]["product_secrets"])}
        kept = {"JWT key": json.loads((hub.folder / "keys.jwks").read_text())["keys"][0]["k"],
                "TLS key": (hub.folder / "certs/server.key").read_text().splitlines()[2]}
        yield hub, expected, planted, planted.secrets | lamps | meters | products | kept


def back_up(hub, folder):
    node = hub.nodes[0]
    hub.run("backup", "create", folder, "--incremental", "--api", node.api, "--token", node.token())
    return max((hub.folder / folder).iterdir())


def names_in(found, prefix=""):
    return {name for file, names in found.items() if file.startswith(prefix) for name in names}


def find_all_and_add_a_key(hub, secrets):
    """The search must work: before sealing it finds every secret, on every node and in a backup."""
    stored = secrets.keys() - {"JWT key", "TLS key"}
    assert names_in(found_in(back_up(hub, "backups"), secrets)) == stored
    hub.stop()
    new_key(hub.folder / "sealing.key")
    for node in hub.nodes:
        found = found_in(node.data, secrets)
        assert names_in(found) == secrets.keys(), found
        assert {"hmac", "lamp 50", "push secret"} <= names_in(found, "store/"), found
        assert {"SQS key", "sink key", "product 0"} <= names_in(found, "control"), found
        node.config["sealing"] = {"key_file": str(hub.folder / "sealing.key")}
    hub.start()


def find_none_and_use_all(hub, expected, planted, secrets):
    for node in hub.nodes:
        wait_for_sealing(node)
    hub.kill()  # an orderly stop would rewrite files
    for node in hub.nodes:
        assert found_in(node.data, secrets) == {}
    hub.start()
    assert found_in(back_up(hub, "backups"), secrets) == {}  # it must not go on from the one in the clear
    for kind in ("products", "devices"):
        for one in expected["registry"][kind]:
            del one["revision"]  # sealing is a change
    report = Report()
    registry.check(hub, expected["registry"], report)
    assert not report.faults, str(report)
    for secret, status in expected["access"]["bearers"]:
        assert access.Bearer(hub.nodes[-1], secret).get("/v1/products")[0] == status
    planted.check(hub.nodes[-1])
    planted.check_sqs(hub.nodes[-1], hub.now_s())
    hub.ask("POST", "rules/activate?confirm=true", {"version": 2})
    wait_until("an earlier version", lambda: {one["active"] for one in hub.ask("GET", "rules")["nodes"]} == {2}, 60)


def test_one_node_with_recycled_segments():
    with old_hub("one-node") as (hub, expected, planted, secrets), hub.connect() as publisher:
        def spare_segment_has_secrets():
            for _ in range(4):
                publisher.publish("filling", bytes(250_000), retain=True)
            return found_in(max((hub.nodes[0].data / "wal").glob("*.log")), {"": planted.secrets["push secret"]})
        wait_until("a recycled segment", spare_segment_has_secrets, 180)
        find_all_and_add_a_key(hub, secrets)
        find_none_and_use_all(hub, expected, planted, secrets)


def test_three_nodes_that_lose_power_on_the_way():
    with old_hub("three-nodes") as (hub, expected, planted, secrets):
        hub.environment["CAUSEWAY_WRITE_BEHIND"] = "1"
        find_all_and_add_a_key(hub, secrets)
        for step in ("stored values", "files of its store", "segments of its log"):
            def reached():
                status = hub.ask("GET", "sealing")
                return status["state"] == "sealed" or step in "".join(status["waits"])
            wait_until(step, reached, 180)
            hub.kill()
            hub.start()
        find_none_and_use_all(hub, expected, planted, secrets)


if __name__ == "__main__":
    take_own_loopback()
    run_tests(chosen_tests(sys.modules[__name__]))
