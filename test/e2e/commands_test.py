"""The subcommands when something is not as it should be: what they print does not arrive, a file is none, the API is
another or asks for something else.

Usage: commands_test.py PATH_OF_CAUSEWAY
"""
import http.server
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import threading

from hub import Hub, wait_until
from runner import run_tests

PROGRAM = sys.argv[1]
RULE = {"id": "copy", "sql": "SELECT * FROM 'in/#'", "actions": [{"queue": {"name": "copies"}}]}


def run(*arguments, given=b"", **options):
    """`causeway …` to its end; what it reads is `given`."""
    options.setdefault("stdout", subprocess.PIPE)
    done = subprocess.run([PROGRAM, *arguments], input=given, stderr=subprocess.PIPE, timeout=60, **options)
    done.stderr = done.stderr.decode()
    return done


def refused(words, *arguments, code=2, **options):
    done = run(*arguments, **options)
    assert done.returncode == code and words in done.stderr, (arguments, done)
    return done


def lines(*names):
    return "".join(json.dumps({"product": "pump", "name": name}) + "\n" for name in names).encode()


# --- what is printed ------------------------------------------------------------------------------


def test_secrets_that_do_not_arrive_are_no_success():
    with Hub(PROGRAM) as hub, open("/dev/full", "wb") as full:
        assert hub.send("PUT", "/v1/products/pump", {"name": "pump", "auth": ["hmac"]})[0] == 201
        api = ("--api", hub.api)
        for words, *command in (
                ("device rotate pump/a", "device", "add", "pump/a", "--generate", *api),
                ("--again", "device", "rotate", "pump/a", *api),
                ("token revoke", "token", "create", "read-only", *api),
                ("cannot write standard output", "token", "list", *api),
                ("cannot write standard output", "device", "list", "--all", *api)):
            done = refused(words, *command, stdout=full)
            assert "No space left" in done.stderr, done
        # It stops, and says whose secrets nobody knows and where to go on.
        done = refused("lines 1 to 2", "device", "import", "-", "--generate", "--batch", "2", "--parallel", "1", *api,
                       stdout=full,
                       given=lines("b", "c", "d", "e", "f"))
        assert "--from-line 3" in done.stderr, done
        assert [device["name"] for device in hub.get("/v1/devices?max=9")[1]["devices"]] == ["a", "b", "c"]


def test_messages_that_nobody_got_are_not_acknowledged():
    with Hub(PROGRAM) as hub, open("/dev/full", "wb") as full:
        for payload in ("one", "two"):
            assert run("queue", "send", "jobs", payload, "--api", hub.api).returncode == 0
        receive = ("queue", "receive", "jobs", "--max", "2", "--visibility-timeout", "1", "--wait", "30", "--api",
                   hub.api)
        refused("nothing is acknowledged", *receive, stdout=full)
        # A reader that has gone, for a program that systemd runs: SIGPIPE is ignored.
        ours, theirs = os.pipe()
        os.close(ours)
        refused("nothing is acknowledged", *receive, stdout=theirs, restore_signals=False)
        os.close(theirs)
        got = []
        wait_until("they come back", lambda: got.extend(run(*receive).stdout.split()) or len(got) == 2, 60)
        assert sorted(got) == [b"one", b"two"], got


def test_output_that_nobody_wants_is_no_fault():
    with tempfile.TemporaryDirectory() as folder, Hub(PROGRAM) as hub:
        pathlib.Path(folder, "rules.json").write_text(json.dumps(RULE))
        closed = subprocess.run(["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh", PROGRAM, "rules", "check", folder],
                                timeout=60)
        assert closed.returncode == 0, closed
        # Nothing else gets the numbers of the three.
        config = json.dumps({**hub.config, "node": {"data_dir": folder + "/data"}})
        pathlib.Path(folder, "config.json").write_text(config)
        other = subprocess.Popen(["sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh", PROGRAM, "serve", "--config",
                                  folder + "/config.json"])
        try:
            wait_until("it serves",
                       lambda: other.poll() is not None or pathlib.Path(folder, "data/ports.json").exists(), 60)
            assert {os.readlink(f"/proc/{other.pid}/fd/{number}") for number in range(3)} == {"/dev/null"}
        finally:
            other.send_signal(signal.SIGTERM)
        assert other.wait(60) == 0


def test_files_that_are_not_written():
    with tempfile.TemporaryDirectory() as folder, open("/dev/full", "wb") as full:
        rule = pathlib.Path(folder, "rules.json")
        rule.write_text(json.dumps(RULE))
        refused("/dev/full: cannot be written", "rules", "test", folder, "--junit", "/dev/full")
        refused("cannot write standard output", "rules", "check", folder, stdout=full)
        refused("cannot write standard output", "--version", stdout=full)


# --- what is read ---------------------------------------------------------------------------------


def test_a_folder_without_rules_ends_none():
    with Hub(PROGRAM) as hub, tempfile.TemporaryDirectory() as folder:
        apply = ("rules", "apply", folder, "--api", hub.api)
        assert run(*apply).returncode == 0  # there were none
        assert "no *.json" in run("rules", "check", folder).stderr
        rule = pathlib.Path(folder, "rules.json")
        rule.write_text(json.dumps(RULE))
        assert run(*apply).returncode == 0
        rule.rename(rule.with_suffix(".yaml"))
        refused("1 rule(s) would end", *apply)
        assert len(hub.get("/v1/rules")[1]["evaluated"]["rules"]) == 1
        rule.write_text("[]")
        assert run(*apply, "--yes").returncode == 0
        assert hub.get("/v1/rules")[1]["evaluated"]["rules"] == []
        rule.write_bytes(json.dumps({**RULE, "description": "Küche"}, ensure_ascii=False).encode("latin-1"))
        refused("rules.json:1", *apply, code=1)


def test_a_hub_says_that_its_rules_are_gone():
    with Hub(PROGRAM, rules=[RULE]) as hub:
        (hub.rules / "rules.json").unlink()
        wait_until("it says so", lambda: f"no *.json below {hub.rules}" in hub.log_text())
        wait_until("health says so",
                   lambda: any("holds none any more" in line for line in hub.get("/healthz")[1]["problems"]))
        (hub.rules / "none.json").write_text("[]")
        wait_until("it is meant", lambda: not hub.get("/healthz")[1]["problems"])


def test_times_of_the_audit_log_are_dates():
    with Hub(PROGRAM) as hub:
        assert hub.send("PUT", "/v1/products/lamp", {"name": "lamp", "auth": ["hmac"]})[0] == 201
        shown = run("audit", "list", "--api", hub.api).stdout.decode()
        assert re.search(r"\d{4}-\d\d-\d\d.\d\d:\d\d:\d\d.*lamp", shown), shown


def test_the_status_of_rules_names_files_and_no_version():
    with Hub(PROGRAM, []) as hub:
        shown = run("rules", "status", "--api", hub.api).stdout.decode()
        assert "version 0" not in shown and "its own files" in shown, shown


def test_bytes_that_are_no_text():
    with Hub(PROGRAM) as hub:
        assert run("queue", "send", "jobs", "-", "--api", hub.api, given=b"\xff\x00\xfe").returncode == 0
        message = json.loads(run("queue", "receive", "jobs", "--json", "--api", hub.api).stdout)
        assert (message["payload"], message["encoding"]) == ("/wD+", "base64"), message
        refused("UTF-8", "queue", "send", "jobs", "x", "--key", b"\xff", "--api", hub.api)


def test_a_data_folder_that_leads_nowhere():
    with tempfile.TemporaryDirectory() as folder:
        os.symlink("data", folder + "/data")
        done = run("serve", cwd=folder)
        assert done.returncode in (2, 4) and "symbolic links" in done.stderr, done


def test_devices_come_from_pipes_and_not_from_folders():
    with Hub(PROGRAM) as hub:
        assert hub.send("PUT", "/v1/products/pump", {"name": "pump", "auth": ["hmac", "password"]})[0] == 201
        refused("cannot", "device", "import", str(hub.folder), "--api", hub.api)
        pipe = hub.folder / "pipe"
        os.mkfifo(pipe)
        writer = threading.Thread(target=lambda: pipe.write_bytes(lines("a", "b")))
        writer.start()
        done = run("device", "import", str(pipe), "--api", hub.api)
        writer.join()
        assert done.returncode == 0 and "2 devices are there" in done.stderr, done
        # A password as PowerShell writes it to a file is not taken for another one.
        refused("save it as UTF-8", "device", "password", "pump/a", "--api", hub.api,
                given="a horse\r\n".encode("utf-16"))
        assert "passwords" not in hub.get("/v1/devices/pump/a")[1]


def test_what_may_not_be_read_is_not_called_absent():
    with tempfile.TemporaryDirectory() as folder:
        os.symlink("loop", folder + "/loop")  # fails for root, too
        refused("symbolic links", "cert", "issue-device", "--id", "a", "--dir", folder + "/loop")
        refused("symbolic links", "audit", "verify", folder + "/loop")
        refused("make one with", "cert", "issue-device", "--id", "a", "--dir", folder)
        refused("no audit log", "audit", "verify", folder)


# --- whom they ask --------------------------------------------------------------------------------


class Plain(http.server.BaseHTTPRequestHandler):
    """A hub's API without a certificate."""

    def do_GET(self):
        self.server.seen.append((self.path, self.headers["Authorization"]))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"queues": [], "serving": true}')

    def log_message(self, *_):
        pass


class Tls:
    """A server that asks for a client certificate of `ca`, if it has one, and keeps what comes before and instead
    of TLS."""

    def __init__(self, certs, version, ca=None):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.context.load_cert_chain(f"{certs}/server.crt", f"{certs}/server.key")
        self.context.maximum_version = version
        if ca:
            self.context.verify_mode = ssl.CERT_REQUIRED
            self.context.load_verify_locations(ca)
        self.clear = []
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            try:
                connection, _ = self.listener.accept()
            except OSError:
                return
            first = connection.recv(4096, socket.MSG_PEEK)
            if not first.startswith(b"\x16\x03"):
                self.clear.append(first)
                connection.close()
                continue
            peer = self.context.wrap_socket(connection, server_side=True, do_handshake_on_connect=False)
            try:
                peer.do_handshake()
                peer.recv(4096)
                peer.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 14\r\n\r\n{\"queues\": []}")
                peer.close()
            except OSError:  # the alert is out; a close with bytes unread would take it back
                raw = socket.socket(fileno=peer.detach())
                try:
                    raw.shutdown(socket.SHUT_WR)
                    while raw.recv(4096):
                        pass
                except OSError:
                    pass
                raw.close()


def test_a_token_goes_in_the_clear_only_where_nothing_else_is_spoken():
    environment = {**os.environ, "CAUSEWAY_TOKEN": "a-token\n"}  # as a Kubernetes secret often ends
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Plain)
    server.seen = []
    threading.Thread(target=server.serve_forever, daemon=True).start()

    def ask(host, port, **options):
        return run("queue", "list", "--api", f"{host}:{port}", **options)
    # On loopback, and without a token, as it is written. libcurl takes hub.localhost for this machine, the program
    # for another.
    assert ask("127.0.0.1", server.server_port, env=environment).returncode == 0
    assert ask("hub.localhost", server.server_port).returncode == 0
    assert server.seen == [("/v1/queues", "Bearer a-token"), ("/v1/queues", None)], server.seen
    server.seen.clear()
    done = ask("hub.localhost", server.server_port, env=environment)
    assert done.returncode == 0 and "in the clear" in done.stderr, done
    assert server.seen == [("/healthz", None), ("/v1/queues", "Bearer a-token")], server.seen
    server.shutdown()
    server.server_close()
    with tempfile.TemporaryDirectory() as folder:
        assert run("cert", "init", "--dir", folder).returncode == 0
        assert run("cert", "issue-server", "--name", "hub.localhost", "--dir", folder).returncode == 0
        hub = Tls(folder, ssl.TLSVersion.TLSv1_3)
        done = ask("hub.localhost", hub.port, env=environment)
        assert done.returncode == 2 and "--api-ca" in done.stderr and "https://hub.localhost" in done.stderr, done
        assert len(hub.clear) == 1 and b"a-token" not in hub.clear[0], hub.clear
        assert ask("hub.localhost", hub.port,
                   env={**environment, "CAUSEWAY_API_CA": f"{folder}/ca.crt"}).returncode == 0
        assert len(hub.clear) == 1, hub.clear
        hub.listener.close()


def test_whose_certificate_is_wrong():
    with tempfile.TemporaryDirectory() as folder:
        for name in ("hub", "others"):
            certs = f"{folder}/{name}"
            assert run("cert", "init", "--dir", certs).returncode == 0
            assert run("cert", "issue-server", "--name", "127.0.0.1", "--dir", certs).returncode == 0
            assert run("cert", "issue-operator", "--name", "ann", "--dir", certs).returncode == 0
        mine, foreign = (f"{folder}/{name}/operators/ann" for name in ("hub", "others"))
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            hub = Tls(f"{folder}/hub", version, f"{folder}/hub/ca.crt")
            ask = ("queue", "list", "--api", f"https://127.0.0.1:{hub.port}")
            trusting = (*ask, "--api-ca", f"{folder}/hub/ca.crt")
            assert run(*trusting, "--api-cert", mine + ".crt").returncode == 0
            for own in ((), ("--api-cert", foreign + ".crt"),
                        ("--api-cert", mine + ".crt", "--api-key", foreign + ".key"),
                        ("--api-cert", mine + ".crt", "--api-key", folder + "/none")):
                done = refused("--api-cert", *trusting, *own)
                assert "--api-ca" not in done.stderr, done
            refused("--api-ca", *ask, "--api-cert", mine + ".crt")
            hub.listener.close()


if __name__ == "__main__":
    run_tests([function for name, function in list(globals().items()) if name.startswith("test_")])
