"""Who on the hub's own machine is an admin, and where the command line sends DATA/api-token.

The other users are real ones, so it needs root. The proxy is Debian's nginx.
Usage: local_access_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import http.client
import http.server
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading

from hub import Hub, wait_until
from ports import reserved_port
from runner import run_tests, skip

NOBODY, DAEMON = 65534, 1
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("CAUSEWAY_")}
FOLDER = tempfile.TemporaryDirectory(prefix="causeway-local-")
PROGRAM = f"{FOLDER.name}/causeway"  # a copy, since other users may not enter the checkout
MAKE_ADMIN = ("POST", "/v1/tokens", '{"role": "admin"}')
SQS = {"X-Amz-Target": "AmazonSQS.ListQueues", "Content-Type": "application/x-amz-json-1.0"}
MADE_UP_KEYS = {"X-Amz-Date": "20270101T000000Z", "Authorization":
                "AWS4-HMAC-SHA256 Credential=test/20270101/x/sqs/aws4_request, "
                f"SignedHeaders=host;x-amz-target, Signature={0:064}"}
# One for the main thread, the gateway loops, the console's sign-in and live views, and SQS with and without keys.
DOORS = [MAKE_ADMIN, ("GET", "/v1/queues"), ("POST", "/v1/publish", '{"topic": "a", "payload": "b"}'),
         ("GET", "/v1/session"), ("GET", "/v1/stream"), ("POST", "/", "{}", SQS),
         ("POST", "/", "{}", SQS | MADE_UP_KEYS)]


def connect_as(user, host, port):
    """A socket belongs to the user who creates it."""
    os.seteuid(user)
    try:
        return socket.create_connection((host, port), 60)
    finally:
        os.seteuid(0)


def status_for(user, port, method, path, body=None, headers=None, host="127.0.0.1"):
    with contextlib.closing(http.client.HTTPConnection("localhost", port)) as link:
        link.sock = connect_as(user, host, port)
        link.request(method, path, body, headers or {})
        return link.getresponse().status


def command(*words, user=0):
    done = subprocess.run([PROGRAM, *words], env=ENVIRONMENT, cwd="/", user=user, stdin=subprocess.DEVNULL, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=120)
    return done.returncode, done.stdout


def hub_at(host="127.0.0.1", user=0, **api):
    port = reserved_port()
    program = PROGRAM
    if user:
        program = pathlib.Path(FOLDER.name, f"as-{user}")
        program.write_text(f'#!/bin/sh\nexec setpriv --reuid={user} --regid={user} --clear-groups {PROGRAM} "$@"\n')
        program.chmod(0o755)
    hub = Hub(str(program), config={"api": {"bind": f"{host}:{port}", **api}})
    os.chown(hub.folder, user, user)
    hub.token = lambda: (hub.data / "api-token").read_text().strip()
    return hub, port


@contextlib.contextmanager
def nginx(api_port, user, directives=""):
    port = reserved_port()
    with tempfile.TemporaryDirectory(prefix="causeway-nginx-") as folder:
        paths = "".join(f"{kind}_temp_path {folder}/{kind};" for kind in
                        ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        pathlib.Path(folder, "conf").write_text(
            f"daemon off; user {user}; pid {folder}/pid; events {{}} http {{ access_log off; {paths} server {{"
            f"listen 127.0.0.1:{port}; location / {{ proxy_pass http://127.0.0.1:{api_port}; {directives} }} }} }}")
        with subprocess.Popen(["/usr/sbin/nginx", "-e", "stderr", "-c", f"{folder}/conf"]) as process:
            try:
                wait_until("nginx listens", pathlib.Path(folder, "pid").exists, 60)
                yield port
            finally:
                process.terminate()


@contextlib.contextmanager
def other_server(data_dir, host="127.0.0.1", port=0):
    """It answers as the hub of `data_dir` would. Yields the server and the Authorization of each request."""
    shown = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            shown.append(self.headers["Authorization"])
            self.send_response(401)
            self.end_headers()
            self.wfile.write(json.dumps({"error": "say who you are", "data_dir": str(data_dir)}).encode())

        def log_message(self, *_):
            pass

    class Server(http.server.HTTPServer):
        address_family = socket.AF_INET6 if ":" in host else socket.AF_INET

    with Server((host, port), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield server, shown
        finally:
            server.shutdown()


def has_ipv6():
    with contextlib.suppress(OSError), socket.create_server(("::1", 0), family=socket.AF_INET6):
        return True
    return False


def test_only_root_and_the_hubs_user_are_admins():
    for own, other in ((DAEMON, NOBODY), (NOBODY, DAEMON)):
        hub, port = hub_at(user=own)
        with hub:
            for door in DOORS:
                assert status_for(other, port, *door) in (401, 403), door
                assert status_for(own, port, *door) < 300 and status_for(0, port, *door) < 300, door
            for path in ("/metrics", "/healthz", "/readyz", "/livez", "/"):
                assert status_for(other, port, "GET", path) == 200, path
            assert status_for(other, port, *MAKE_ADMIN, {"Authorization": f"Bearer {hub.token()}"}) == 201
            assert command("queue", "list", "--api", hub.api, user=own)[0] == 0
            code, said = command("token", "create", "admin", "--api", hub.api, user=other)
            assert code == 2 and "only root and the hub's own user" in said, said


def test_every_address_of_loopback_is_checked():
    pairs = [("127.0.0.2", "127.0.0.2")]
    if has_ipv6():
        pairs += [("[::1]", "::1"), ("127.0.0.1", "::ffff:127.0.0.1")]
    for bind, host in pairs:
        hub, port = hub_at(bind)
        with contextlib.ExitStack() as stack:
            stack.push(hub.spawn())  # Hub.start() looks only at 127.0.0.1.
            wait_until("ready", (hub.data / "ports.json").exists, 60)
            assert [status_for(user, port, *MAKE_ADMIN, host=host) for user in (0, NOBODY)] == [201, 401], bind


def test_a_closed_socket_is_not_taken_for_roots():
    hub, port = hub_at()
    with hub:
        hub.process.send_signal(signal.SIGSTOP)
        with connect_as(NOBODY, "127.0.0.1", port) as gone:
            gone.sendall(b'POST /v1/tokens HTTP/1.1\r\nHost: localhost\r\nContent-Length: 16\r\n\r\n{"role":"admin"}')
        hub.process.send_signal(signal.SIGCONT)
        records = wait_until("the request is audited", lambda: [
            one for one in hub.read("/v1/audit")["records"] if one["action"] == "POST /v1/tokens"], 60)
        assert records[0].get("status") == 401 and not hub.read("/v1/tokens")["tokens"], records


def test_a_request_through_a_proxy_is_no_admin():
    hub, port = hub_at()
    keep_alive = 'proxy_http_version 1.1; proxy_set_header Connection "";'
    with hub:
        for user, directives in (("www-data", ""), ("www-data", keep_alive), ("root", ""),
                                 ("root", keep_alive + "proxy_set_header X-Forwarded-For $remote_addr;")):
            with nginx(port, user, directives) as front:
                for door in DOORS:
                    assert status_for(0, front, *door) in (401, 403), (user, directives, door)
                assert status_for(0, front, "GET", "/metrics") == 200
                assert status_for(0, front, *MAKE_ADMIN, {"Authorization": f"Bearer {hub.token()}"}) == 201
                assert command("token", "list", "--api", f"127.0.0.1:{front}")[0] == 2
        for header in ("Forwarded", "x-forwarded-proto", "Via", "X-Real-IP"):
            assert status_for(0, port, *MAKE_ADMIN, {header: "x"}) == 401, header


def test_a_command_reads_the_hubs_token_if_it_may():
    hub, port = hub_at(user=DAEMON, auth="required")
    for _ in range(2):  # Each start has another token and socket.
        hub.start()
        try:
            for user, address in ((0, hub.api), (DAEMON, f"localhost:{port}")):
                code, said = command("token", "create", "admin", "--api", address, user=user)
                assert code == 0 and "cw_" in said, said
            code, said = command("token", "list", "--api", hub.api, user=NOBODY)
            assert code == 2 and f"{hub.data}/api-token cannot be read: Permission denied" in said, said
            assert command("token", "list", "--api", hub.api, "--token", "wrong")[0] == 2
        finally:
            hub.stop()
    with hub:
        records = hub.read("/v1/audit")["records"]
        assert {one["who"] for one in records if one["action"] == "POST /v1/tokens"} == {"local"}, records
        assert status_for(0, port, "GET", "/v1/queues") == status_for(0, port, "GET", "/metrics") == 401


def test_the_token_goes_to_no_other_server():
    def shows_nothing(server, shown, host="127.0.0.1"):
        code, said = command("token", "list", "--api", f"http://{host}:{server.server_port}")
        assert code == 2 and "HTTP 401" in said and not any(shown), (said, shown)
        return said

    hub, port = hub_at(auth="required")
    with hub, tempfile.TemporaryDirectory() as links:
        with other_server(hub.data) as other:
            assert "was not sent" in shows_nothing(*other)
        with other_server(hub.data, "127.0.0.2", port) as other:
            shows_nothing(*other, "127.0.0.2")
        if has_ipv6():
            with other_server(hub.data, "::1", port) as other:
                shows_nothing(*other, "localhost")
        with other_server(links) as other:
            pathlib.Path(links, "api-token").symlink_to(hub.data / "api-token")
            pathlib.Path(links, "api-socket").write_text(f"{os.fstat(other[0].fileno()).st_ino}\n")
            shows_nothing(*other)
        hub.stop()
        with other_server(hub.data, port=port) as other:
            shows_nothing(*other)


if __name__ == "__main__":
    if os.geteuid() != 0:
        skip("only root can act as other users")
    with FOLDER:
        os.chmod(FOLDER.name, 0o755)
        os.umask(0o022)
        shutil.copy(sys.argv[1], PROGRAM)
        run_tests([test for name, test in list(globals().items())
                   if name.startswith("test_") and name in (sys.argv[2:] or [name])])
