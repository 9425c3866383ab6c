"""sealing_test.py PROGRAM [CASE...]: sealing keys, their sources and their rotation (docs/operate/sealing.md).

test/released/sealing_test.py seals the data of an earlier version.
"""
import base64
import json
import secrets
import signal
import sys
import threading
import time

from auth_clients import connect_code, signed
from backups import api_of, create, restore, run
from hub import Hub, wait_until
from released.deployment import LINK_ADDRESS, Node, deployment
from runner import chosen_tests, run_tests
from stored_secrets import Planted, ask, found_in, new_key, wait_for_sealing

PROGRAM = sys.argv[1]
LISTENERS = [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["hmac"]}]


def new_secret():
    return base64.b64encode(secrets.token_bytes(24)).decode()


def hub_with_key_file(**more):
    hub = Hub(PROGRAM, config={"listeners": list(LISTENERS), "sealing": {"key_file": "sealing.key"}}, **more)
    new_key(hub.folder / "sealing.key")
    return hub


def add_device(node, name="one"):
    secret = new_secret()
    ask(node, "PUT", "products/pump", {"auth": ["hmac"]})
    ask(node, "PUT", f"devices/pump/{name}", {"secrets": [secret]})
    return secret


def logs_in(port, secret, name="one"):
    return connect_code(port, f"pump/{name}", *signed(f"pump/{name}", secret)) == 0


def serve(hub, *words, **more):
    done = run("serve", "--config", hub.write_config(), *words, **more)
    return done.stdout.decode() + done.stderr.decode()


def write_keys(file, text, encoding="utf-8"):
    file.touch(0o600)
    file.write_bytes(text.encode(encoding))


def test_a_new_hub_seals_from_the_start():
    with hub_with_key_file() as hub:
        key = wait_for_sealing(hub)["key"]
        secret = add_device(hub)
        assert logs_in(hub.tcp, secret) and not logs_in(hub.tcp, new_secret())
        revision = hub.read("/v1/devices/pump/one")["revision"]
        assert ask(hub, "PUT", "devices/pump/one", {"secrets": [secret]})["revision"] == revision
        assert hub.metrics()['causeway_sealing_state{state="sealed"}'] == 1
        hub.kill()
        log = b"".join(file.read_bytes() for file in (hub.data / "wal").iterdir())
        assert b"pump/one" in log and secret.encode() not in log
        del hub.config["sealing"]
        assert f"sealed with key {key}, and no sealing key is given" in serve(hub, code=2)
        hub.environment["CAUSEWAY_SEALING_KEY"] = (hub.folder / "sealing.key").read_text()
        assert logs_in(hub.start().tcp, secret)


def test_without_a_key():
    with Hub(PROGRAM) as hub:
        assert "secrets are stored in the clear" in serve(hub, "--check")
        assert run("sealing", "status", *api_of(hub), code=1).stdout.startswith(b"off:")
        assert hub.metrics()['causeway_sealing_state{state="off"}'] == 1


def test_wrong_and_missing_keys():
    with hub_with_key_file() as hub:
        key, secret, file = wait_for_sealing(hub)["key"], add_device(hub), hub.folder / "sealing.key"
        good = file.read_text()
        assert f"secrets are sealed with key {key}" in serve(hub, "--check")
        write_keys(file, new_key())
        wait_until("the refusal", lambda: "sealing: the keys are refused" in str(hub.get("/healthz")), 60)
        assert logs_in(hub.tcp, secret) and hub.read("/v1/sealing")["key"] == key
        hub.stop()

        def refused(says, code=2, **sealing):
            hub.config["sealing"] = sealing or {"key_file": "sealing.key"}
            for said in (serve(hub, code=code), serve(hub, "--check", code=1)):
                assert says in said and good[:20] not in said, said
        refused(f"sealed with key {key}, which is not among the given keys")
        for text, says in (("", "there is no key in it"), (f"{good}correct horse\n", "line 2 is no key")):
            write_keys(file, text)
            refused(f"{file}: {says}")
        assert b"stays as it is" in run("sealing", "new-key", file, code=2).stderr
        write_keys(file, good)
        file.chmod(0o644)
        refused("chmod")
        file.rename(hub.data / "key")
        refused("No such file")
        file.symlink_to(hub.data / "key")
        refused("lies in node.data_dir")
        file.unlink()
        (hub.data / "key").unlink()
        refused("is not set", key_env=good.split()[0])
        refused("ended with status 3", code=4, key_command="exit 3")
        refused("more than 64 KiB", code=4, key_command="yes")
        hub.config["sealing"] = {"key_file": "sealing.key", "key_env": "KEYS"}
        assert "only one of" in serve(hub, code=2)
        hub.config["sealing"] = {"key_file": "sealing.key"}
        for encoding in ("utf-8-sig", "utf-16"):
            write_keys(file, f"# the hub's keys\r\n\r\n{good.strip()}\r\n", encoding)
            assert key in serve(hub, "--check")
        assert logs_in(hub.start().tcp, secret)


def test_rotation_by_a_command_and_old_backups():
    planted = Planted()
    hub = hub_with_key_file(rules=planted.rules)
    hub.config["sealing"] = {"key_command": "cat sealing.key"}
    file = hub.folder / "sealing.key"
    with hub:
        first = wait_for_sealing(hub)["key"]
        known = planted.plant(hub, with_rules=False).secrets | {"device": add_device(hub)}
        old = hub.folder / create(hub, hub.folder / "backups")["path"]
        assert found_in(old, known) == {}
        run("backup", "verify", old)
        new_key(file)
        hub.process.send_signal(signal.SIGHUP)
        second = wait_for_sealing(hub, other_than=first)["key"]
        assert second in run("sealing", "status", "--wait", 60, *api_of(hub)).stdout.decode()
        hub.kill()
        assert found_in(hub.data, known | {"a value under the first key": b"\0CWS\1".hex() + first}) == {}
        both = file.read_text()
        write_keys(file, both.splitlines()[0])
        planted.check(hub.start())

        again = Hub(PROGRAM, config={"listeners": LISTENERS})
        again.config["rules_dir"] = str(again.rules)
        restore(old, again, code=2, says=f"sealed with key {first}, and no sealing key is given")
        again.config["sealing"] = {"key_env": "KEYS"}
        restore(old, again, code=2, says="not among the given keys", environment={"KEYS": file.read_text()})
        again.environment["KEYS"] = both
        restore(old, again, environment={"KEYS": both})
        assert json.loads((again.rules / "rules.json").read_text()) == planted.rules
        with again:
            assert wait_for_sealing(again)["key"] == second and logs_in(again.tcp, known["device"])
            planted.check(again)
            planted.check_sqs(again, time.time())
            again.kill()
            assert found_in(again.data, known) == {}


def test_last_good_copies_are_sealed_and_still_start_a_hub():
    planted, psk = Planted(), secrets.token_hex(16)
    hub = hub_with_key_file(rules=planted.rules).with_tls(psk_file="psks")
    write_keys(hub.folder / "psks", f"sensor:{psk}\n")
    tls_key = hub.certificates.dir / "server.key"
    known = {"psk": psk, "TLS key": tls_key.read_text().splitlines()[2], "sink": planted.secrets["sink key"]}
    sealing = hub.config.pop("sealing")
    with hub:
        hub.stop()
        assert set().union(*found_in(hub.data / "last-good", known).values()) == known.keys()
        for file in (tls_key, hub.folder / "psks", hub.rules / "rules.json"):
            file.write_text("broken")
        hub.config["sealing"] = sealing
        wait_for_sealing(hub.start())
        hub.stop()
        assert found_in(hub.data, known) == {}
        planted.plant(hub.start(), with_rules=False).check(hub)


def test_values_at_their_limits():
    """The largest that a hub takes in the clear is sealed, and what is refused leaves no secret in the log."""
    def largest(path, body_of, size):
        low, high = 0, size
        while high - low > 1:
            middle = (low + high) // 2
            low, high = (middle, high) if hub.send("PUT", path, body_of(middle))[0] < 300 else (low, middle)
        assert hub.send("PUT", path, body_of(low))[0] < 300 and size / 2 < low < size - 1, (path, low)
        return low

    def pieces(size, each):
        return [noise[at:min(at + each, size)] for at in range(0, size, each)]

    def permissions(size):
        topics = pieces(size, 250)
        return [{"effect": "allow", "action": "both", "topics": topics[at:at + 8]} for at in range(0, len(topics), 8)]
    noise, secret = secrets.token_urlsafe(800_000), new_secret()
    bodies = {
        "/v1/products/pump": (lambda size: {"auth": ["hmac"], "permissions": permissions(size),
                                            "registration": {"secrets": [secret]}}, 64 << 10),
        "/v1/devices/pump/one": (lambda size: {"secrets": [secret], "permissions": permissions(size)}, 64 << 10),
        "/v1/queues/large": (lambda size: {"push": {"url": "http://127.0.0.1/", "secret": secret},
                                           "labels": {str(n): one for n, one in enumerate(pieces(size, 250))}},
                             32 << 10),
        "/v1/rules": (lambda size: {"files": [{"name": "r.json", "text": json.dumps(
            {"id": "r", "sql": "SELECT * FROM 'a'", "actions": [], "description": noise[:size]})}]}, 1 << 20)}
    hub = hub_with_key_file()
    sealing = hub.config.pop("sealing")
    with hub:
        sizes = {path: largest(path, *how) for path, how in bodies.items()}
        hub.stop()
        hub.config["sealing"] = sealing
        wait_for_sealing(hub.start())
        assert logs_in(hub.tcp, secret)
        for path, (body_of, _) in bodies.items():
            assert hub.send("PUT", path, body_of(sizes[path] + 1))[0] >= 400, path
            assert hub.send("PUT", path, body_of(sizes[path]))[0] < 300, path
        assert hub.get("/v1/devices/pump/one")[0] == 200 and logs_in(hub.tcp, secret)
        hub.kill()
        assert found_in(hub.data, {"secret": secret}) == {}


def add_gateway(hub):
    """A fourth node that has joined and is not started."""
    node, model = Node(PROGRAM, folder=hub.folder / "n4"), hub.nodes[0].config
    hub.run("cert", "issue-node", "--dir=certs", "--name=n4")
    node.config = {key: value for key, value in model.items() if key != "sealing"} | {
        "node": {"id": "n4", "data_dir": str(node.data), "roles": ["gateway"]},
        "cluster": {"name": model["cluster"]["name"], "ca": model["cluster"]["ca"], "address": LINK_ADDRESS.format(4),
                    "seeds": [LINK_ADDRESS.format(1)], "certificate": f"{hub.folder}/certs/nodes/n4.crt",
                    "private_key": f"{hub.folder}/certs/nodes/n4.key"}}
    hub.run("cluster", "join", "--config", str(node.write_config()))
    hub.nodes.append(node)
    return node


def test_a_cluster_whose_keys_differ_and_then_rotate():
    with deployment(PROGRAM, 3) as hub:
        hub.configure()
        one, two, three = hub.nodes
        first, second = new_key(), new_key()

        def give(node, *keys):
            write_keys(node.folder / "next", "\n".join(keys))
            (node.folder / "next").rename(node.folder / "keys")
            node.config["sealing"] = {"key_file": "keys"}
        for node, key in ((one, first), (two, first), (three, second)):
            give(node, key)
        hub.start()
        known = {"one": add_device(one)}
        fleet = {f"d{n}": new_secret() for n in range(1500)}  # more than a page in each set
        lines = [json.dumps({"product": "pump", "name": name, "secrets": [secret]}) for name, secret in fleet.items()]
        assert ask(two, "POST", "devices/import?mode=create", "\n".join(lines).encode())["done"] == len(fleet)
        assert wait_for_sealing(two, "waiting", says="and node n3 has key")["key"] is None
        give(three, first)
        key = wait_for_sealing(three)["key"]
        assert hub.total("causeway_sealing_rewritten_total") == len(fleet) + 2

        gateway = add_gateway(hub)
        assert "no sealing key is given" in serve(gateway, "--check", code=1)
        give(gateway, second)
        assert f"sealed with key {key}, which is not among" in serve(gateway, code=2)
        give(gateway, second, first)
        assert logs_in(gateway.start().ports()["listeners"][1]["port"], known["one"])

        three.kill()
        give(one, second, first)
        give(two, second, first)
        assert wait_for_sealing(one, "waiting", says="n3 does not answer")["key"] == key
        give(three, first, second)
        three.start()
        wait_for_sealing(one, "waiting", says="and node n3 has key")

        def change_secrets():
            while not done.is_set():
                name = f"d{secrets.randbelow(20)}"
                fleet[name] = new_secret()
                ask(two, "PUT", f"devices/pump/{name}", {"secrets": [fleet[name]]})
                time.sleep(0.05)
        done, changer = threading.Event(), threading.Thread(target=change_secrets)
        changer.start()
        try:
            give(three, second, first)
            for node in hub.nodes:
                wait_for_sealing(node, other_than=key)
            assert changer.is_alive()
        finally:
            done.set()
            changer.join()
        hub.kill()
        for node in hub.nodes:
            assert found_in(node.data, known | {"d0": fleet["d0"], "d1499": fleet["d1499"]}) == {}
            give(node, second)
        hub.start()
        for name in (*(f"d{n}" for n in range(20)), "d1499"):
            assert logs_in(hub.next_node().ports()["listeners"][1]["port"], fleet[name], name), name


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
