"""What a start makes of its files: broken since the last one, mounted by Kubernetes, named from elsewhere.

Usage: start_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import json
import os
import pathlib
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time

from client import Client
from hub import Hook, Hub, wait_until
from ports import reserved_port
from runner import run_tests

PROGRAM = sys.argv[1]


def rule(queue):
    return json.dumps([{"id": "r", "sql": "SELECT VALUE payload FROM 'in'", "actions": [{"queue": {"name": queue}}]}])


def serve(hub, *options):
    """`serve` with the hub's own configuration and more options: (exit code, what it said)."""
    done = subprocess.run([PROGRAM, "serve", "--config", str(hub.folder / "config.json"), *options],
                          capture_output=True, text=True, timeout=30)
    return done.returncode, done.stdout + done.stderr


def queue_of(hub, payload):
    """The queue that the rules in force put a message into."""
    publisher = Client().connect(hub)
    publisher.publish("in", payload)
    publisher.disconnect()
    return next((queue for queue in ("old", "new") if payload in hub.drain_queue(queue)), None)


def test_a_hub_that_ran_starts_again_whatever_became_of_its_files():
    with Hub(PROGRAM, []).with_tls() as hub:
        rules, certificate = hub.rules / "rules.json", pathlib.Path(hub.certificates.server[0])
        rules.write_text(rule("old"))
        wait_until("the rules are active", lambda: queue_of(hub, "0"))
        assert hub.get("/healthz")[1]["problems"] == []
        assert serve(hub, "--check")[0] == 0
        served = ssl.get_server_certificate(("127.0.0.1", hub.tls))

        rules.write_text("[{")
        certificate.write_text("no certificate")

        def problems():
            return [line.split(":")[0] for line in hub.get("/healthz")[1]["problems"]]
        wait_until("health has both", lambda: problems() == ["rules", "listener 1"])
        code, said = serve(hub, "--check")
        assert code == 1 and "rules.json:1:" in said and str(certificate) in said, (code, said)

        assert hub.stop()[0] == 0
        hub.start()
        assert hub.get("/healthz")[0] == 200 and problems() == ["rules", "listener 1"], hub.get("/healthz")
        assert hub.metrics()['causeway_files_refused{part="rules"}'] == 1
        assert ssl.get_server_certificate(("127.0.0.1", hub.tls)) == served
        assert hub.metrics()['causeway_certificate_end_timestamp_seconds{part="listener 1"}'] > time.time()
        assert queue_of(hub, "1") == "old"

        rules.write_text(rule("new"))
        subprocess.run([PROGRAM, "cert", "issue-server", "--dir", str(hub.certificates.dir), "--force", "--name",
                        "localhost"], check=True, capture_output=True)
        wait_until("all is mended", lambda: problems() == [])
        assert ssl.get_server_certificate(("127.0.0.1", hub.tls)) != served
        assert queue_of(hub, "2") == "new"


def test_a_configuration_that_would_not_start_again_is_told():
    with Hub(PROGRAM, []) as hub:
        path = hub.folder / "config.json"
        good = path.read_text()

        def problems():
            return hub.get("/healthz")[1]["problems"]
        path.write_text(good.replace("listeners", "listenres"))
        wait_until("health has it", lambda: [line for line in problems() if line.startswith("configuration: ")])
        assert hub.get("/healthz")[0] == 200 and hub.metrics()['causeway_files_refused{part="configuration"}'] == 1
        code, said = serve(hub, "--check")
        assert code == 2 and "listenres" in said and "listenres" in hub.log_text(), (code, said)
        path.write_text(good)
        wait_until("it is mended", lambda: problems() == [])


def test_the_check_says_what_ends_soon():
    with Hub(PROGRAM, []).with_tls() as hub:
        subprocess.run([PROGRAM, "cert", "issue-server", "--dir", str(hub.certificates.dir), "--force", "--days", "3",
                        "--name",
                        "localhost"], check=True, capture_output=True)
        code, said = serve(hub, "--check")
        assert code == 0 and "warning: listeners[1]: certificate" in said and f"data in {hub.data}" in said, \
            (code, said)
        (hub.rules / "rules.json").write_text(json.dumps(
            [{"sink": "hook", "type": "http", "url": "http://127.0.0.1:1/",
              "headers": {"X": {"file": "secrets/none"}}}]))
        code, said = serve(hub, "--check")
        assert code == 1 and "sink hook: " in said and f"{hub.folder}/secrets/none" in said, (code, said)


def checked(hub, **changes):
    """What `serve --check` says of the hub's configuration with other sections."""
    (hub.folder / "other.json").write_text(json.dumps(hub.config | changes))
    done = subprocess.run([PROGRAM, "serve", "--check", "--config", str(hub.folder / "other.json")],
                          capture_output=True, text=True, timeout=30)
    return done.returncode, done.stdout + done.stderr


def expect_refusal(hub, told, status=1, **changes):
    code, said = checked(hub, **changes)
    assert code == status and told in said, (told, code, said)


def test_the_check_knows_which_ports_and_folders_a_start_gets():
    def listeners(*binds):
        return [{"bind": bind, "anonymous": True} for bind in binds]

    with Hub(PROGRAM).with_lasting_ports() as hub, socket.create_server(("127.0.0.1", 0)) as other:
        own, taken = f"127.0.0.1:{hub.tcp}", f"127.0.0.1:{other.getsockname()[1]}"
        assert checked(hub)[0] == 0
        expect_refusal(hub, "is taken by listeners[0].bind", 2, listeners=listeners(own, own))
        named = socket.getaddrinfo("localhost", hub.tcp, type=socket.SOCK_STREAM)[0][4][0]
        expect_refusal(hub, "is taken by listeners[0].bind",
                       listeners=listeners(f"localhost:{hub.tcp}", f"[{named}]:{hub.tcp}"))
        expect_refusal(hub, "already in use", listeners=listeners(own, taken))
        expect_refusal(hub, "already in use", node={"data_dir": str(hub.folder / "new")})
        (hub.folder / "link").symlink_to("away")
        for folder, told in (("config.json/data", "is not a folder"), ("config.json", "is not a folder"),
                             ("link", "leads nowhere"), ("/proc/data", "cannot be")):
            expect_refusal(hub, told, node={"data_dir": str(hub.folder / folder)}, listeners=listeners("127.0.0.1:0"))
        expect_refusal(hub, "node.data_dir: is empty", 2, node={"data_dir": ""})
        assert checked(hub, node={"data_dir": str(hub.folder / "new/er")}, listeners=listeners("127.0.0.1:0"))[0] == 0
        assert not (hub.folder / "new").exists()


def test_the_check_knows_whose_data_and_certificate_it_is():
    with Hub(PROGRAM) as hub:
        def cert(folder, *words):
            subprocess.run([PROGRAM, "cert", *words, "--dir", hub.folder / folder], check=True, capture_output=True)

        def cluster(names, shown="ours/nodes/node1", **more):
            nodes = [{"id": i, "name": name, "address": f"127.0.0.1:{reserved_port()}"}
                     for i, name in enumerate(names, 1)]
            return {"name": "c", "nodes": nodes, "certificate": f"{shown}.crt", "private_key": f"{shown}.key",
                    "ca": "ours/ca.crt", **more}

        for folder, names in (("ours", ["node1", "node2"]), ("theirs", ["node1"])):
            cert(folder, "init")
            for name in names:
                cert(folder, "issue-node", "--name", name)
        wait_until("the cluster is saved", (hub.data / "control").exists, 60)
        fresh, two = {"data_dir": str(hub.folder / "new")}, ["node1", "node2"]
        assert checked(hub, node=fresh, cluster=cluster(two))[0] == 0
        expect_refusal(hub, "is that of node node2", node=fresh, cluster=cluster(two, "ours/nodes/node2"))
        expect_refusal(hub, "refuse certificate", node=fresh, cluster=cluster(two, "theirs/nodes/node1"))
        joining = cluster([], seeds=["127.0.0.1:1"], address="not-there-yet.invalid:7000")
        assert checked(hub, node=fresh, cluster=joining | {"bind": f"127.0.0.1:{reserved_port()}"})[0] == 0
        expect_refusal(hub, "has run alone", cluster=cluster(two))
        expect_refusal(hub, "set cluster.sets to 1", cluster=cluster(["node1"], sets=4))
        cert("ours", "revoke", "--name", "node1")
        expect_refusal(hub, "revoked", node=fresh, cluster=cluster(two, crl="ours/ca.crl"))
        assert hub.stop()[0] == 0
        (hub.data / "membership").write_text("damaged")
        expect_refusal(hub, "membership")


def test_a_renewed_secret_of_a_sink_counts():
    """Named from the configuration's folder, mounted by Kubernetes, not there at first."""
    hook = Hook()
    rules = [{"id": "r", "sql": "SELECT VALUE payload FROM 'in'", "actions": [{"http": {"sink": "hook"}}]},
             {"sink": "hook", "type": "http", "url": hook.url, "headers": {"Authorization": {"file": "secrets/token"}}}]
    with Hub(PROGRAM, rules) as hub:
        def mount(secret):
            folder = hub.folder / "secrets" / f"..{secret}"
            folder.mkdir(parents=True)
            (folder / "token").write_text(secret + "\n")
            (hub.folder / "secrets/..data_tmp").symlink_to(folder.name)
            (hub.folder / "secrets/..data_tmp").rename(hub.folder / "secrets/..data")

        publisher = Client().connect(hub)
        publisher.publish("in", "0")
        wait_until("health has the sink",
                   lambda: [line for line in hub.get("/healthz")[1]["problems"] if "sinks: " in line])
        mount("first")
        (hub.folder / "secrets/token").symlink_to("..data/token")
        wait_until("what was owed went out", lambda: hook.calls)
        assert hook.calls[0][2]["Authorization"] == "first", hook.calls
        wait_until("health is well again", lambda: hub.get("/healthz")[1]["problems"] == [])
        mount("second")

        def newest():
            publisher.publish("in", "1")
            return hook.calls[-1][2]["Authorization"] == "second"
        wait_until("the second is sent", newest)
        publisher.disconnect()


def test_rules_of_a_config_map():
    with Hub(PROGRAM, []) as hub:
        assert hub.stop()[0] == 0

        def mount(version, text):
            """As the kubelet does: a new folder, then ..data leads there at once."""
            folder = hub.rules / f"..2026_{version}"
            folder.mkdir()
            (folder / "hot.json").write_text(text)
            (hub.rules / "..data_tmp").symlink_to(folder.name)
            (hub.rules / "..data_tmp").rename(hub.rules / "..data")

        mount(1, rule("old"))
        (hub.rules / "hot.json").symlink_to("..data/hot.json")
        (hub.rules / "._hot.json").write_bytes(b"\0\5\26\7")
        hub.start()
        assert queue_of(hub, "1") == "old"
        mount(2, rule("new"))
        shutil.rmtree(hub.rules / "..2026_1")
        wait_until("the swap is seen", lambda: queue_of(hub, "2") == "new")


def test_the_data_is_found_from_everywhere():
    with Hub(PROGRAM) as hub:
        hub.config["node"]["data_dir"] = "data"
        assert hub.stop()[0] == 0
        identity = (hub.data / "identity").read_bytes()[:8]
        elsewhere = tempfile.mkdtemp(dir=hub.folder)
        before = os.getcwd()
        try:
            os.chdir(elsewhere)
            hub.start()
        finally:
            os.chdir(before)
        assert (hub.data / "identity").read_bytes()[:8] == identity
        assert not os.listdir(elsewhere)
        hub.await_logged(f"data in {hub.data}")


def test_the_data_is_for_its_owner_alone():
    with Hub(PROGRAM) as hub:
        assert hub.post("/v1/queues/q/messages", {"payload": "secret"})[0] == 201
        assert hub.stop()[0] == 0
        assert list(hub.data.glob("store/*.sst"))
        modes = {str(path.relative_to(hub.data)): path.stat().st_mode for path in [hub.data, *hub.data.rglob("*")]}
        too_open = {name: oct(mode & 0o777) for name, mode in modes.items() if mode & 0o077}
        assert not too_open, too_open


def test_the_service_manager_is_told_when_clients_are_served():
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        name = f"causeway-e2e-{os.getpid()}"
        manager.bind("\0" + name)
        manager.settimeout(60)
        with Hub(PROGRAM, environment={"NOTIFY_SOCKET": "@" + name}) as hub:
            assert manager.recv(100) == b"READY=1"
            assert hub.get("/healthz")[1]["serving"]


def test_a_reload_ends_neither_a_start_nor_a_stop():
    with Hub(PROGRAM, []) as hub:
        assert hub.stop()[0] == 0
        path, later = hub.folder / "rules.json", hub.folder / "later"
        hub.config["rules_dir"] = str(path)
        os.mkfifo(path)
        hub.spawn()

        def read_by_the_start():
            try:
                return os.fdopen(os.open(path, os.O_WRONLY | os.O_NONBLOCK), "w")
            except OSError:
                assert hub.process.poll() is None, hub.log_text()
                return None
        with wait_until("the start reads its rules", read_by_the_start) as pipe:
            hub.process.send_signal(signal.SIGHUP)
            later.write_text(rule("old"))
            later.rename(path)
            pipe.write(rule("old"))
        hub.ready()
        assert queue_of(hub, "1") == "old"
        hub.process.send_signal(signal.SIGTERM)
        wait_until("it stops", lambda: "stopping" in hub.log_text().rpartition("ready")[2])
        hub.process.send_signal(signal.SIGHUP)
        assert hub.process.wait(60) == 0


def refused(hub, **options):
    """A start that must not succeed: its exit status and the one line that it says."""
    path = hub.folder / "config.json"
    path.write_text(json.dumps(hub.config))
    done = subprocess.run([PROGRAM, "serve", "--config", str(path)], capture_output=True, text=True, timeout=60,
                          **options)
    lines = done.stderr.strip().splitlines()
    assert len(lines) == 1, done
    return done.returncode, lines[0]


def test_the_status_says_whether_another_try_helps():
    somebody = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
    with Hub(PROGRAM) as hub:
        assert hub.stop()[0] == 0
        log = hub.data / "audit/audit-00000001.jsonl"
        good = log.read_bytes()
        log.write_bytes(good + b"no record\n")
        code, line = refused(hub)
        assert code == 3 and str(log) in line, (code, line)
        log.write_bytes(good)

        # As a start as root leaves it.
        hub.folder.chmod(0o755)
        identity = hub.data / "identity"
        for path in [hub.data, *hub.data.rglob("*")] if somebody else []:
            os.chown(path, 0 if path == identity else 65534, 65534)
        identity.chmod(0)
        try:
            code, line = refused(hub, **somebody)
        except PermissionError:
            print("        not looked at: rights, for only root may run", PROGRAM)
            return
        assert code == 2 and str(identity) in line, (code, line)
        assert not somebody or f"chown -R 65534 {hub.data}" in line, line
        os.chown(identity, 65534 if somebody else -1, -1)
        identity.chmod(0o600)
        if int(pathlib.Path("/proc/sys/net/ipv4/ip_unprivileged_port_start").read_text()) > 883:
            hub.config["listeners"][0]["bind"] = "127.0.0.1:883"
            code, line = refused(hub, **somebody)
            assert code == 2 and "CAP_NET_BIND_SERVICE" in line, (code, line)


def test_another_number_of_sets_is_refused_unless_the_data_has_run_with_it():
    cluster = {"name": "one", "sets": 2, "nodes": [{"id": 1, "name": "node1", "address": "127.0.0.1:7001"}]}
    with Hub(PROGRAM, config={"cluster": cluster}) as hub:
        image = hub.data / "control"
        wait_until("the cluster is saved", image.exists, 60)
        hub.stop()
        for sets in (1, 3, 3):  # a refused start makes no set that would let the next one pass
            cluster["sets"] = sets
            code, line = refused(hub)
            assert code == 2 and "set cluster.sets to 2," in line, (code, line)
        # Without the image a start makes the third set unchecked, as older programs did, even if it fails later.
        aside = image.rename(hub.folder / "control")
        hub.spawn()
        wait_until("the set is made", lambda: hub.process.poll() is not None or (hub.data / "ports.json").exists(), 60)
        hub.kill()
        aside.rename(image)
        cluster["sets"] = 1
        assert "to 2 (or to 3," in refused(hub)[1]
        for sets in (3, 2):
            cluster["sets"] = sets
            assert hub.start().stop()[0] == 0


def test_a_control_state_that_is_gone_is_damage():
    with Hub(PROGRAM) as hub:
        wait_until("the cluster is saved", (hub.data / "control").exists, 60)
        hub.stop()
        (hub.data / "control").unlink()
        code, line = refused(hub)
        assert code == 3, (code, line)


TESTS = [value for name, value in list(globals().items()) if name.startswith("test_")]
if __name__ == "__main__":
    run_tests([test for test in TESTS if not sys.argv[2:] or test.__name__ in sys.argv[2:]])
