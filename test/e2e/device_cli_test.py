"""`causeway device rotate` against an API in bad moments: it repeats, and takes no secret that is in use. Passwords that are
set by command, shown by a client of another make.

Usage: device_cli_test.py PATH_OF_CAUSEWAY
"""
import http.server
import json
import os
import pty
import subprocess
import sys
import threading

from auth_clients import Wire, signed
from hub import Hub, wait_until
from raw_client import connect_packet, packet, text
from runner import run_tests

PROGRAM = sys.argv[1]
NOTHING = "nothing was done: the set has no leader; try again"
UNKNOWN = "whether it was done is not known: the core was lost"


class Api(http.server.BaseHTTPRequestHandler):
    """Answers each rotation with the next of `errors`, then with a secret. Somebody else changes the device all the time."""
    errors, asked, revision = [], [], 0

    def answer(self, status, body):
        text = json.dumps(body).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        Api.revision += 1
        self.answer(200, {"revision": Api.revision})

    def do_POST(self):
        Api.asked.append(json.loads(self.rfile.read(int(self.headers["Content-Length"]))).get("again"))
        if Api.errors:
            self.answer(503, {"error": Api.errors.pop(0)})
        else:
            self.answer(200, {"secret": "new"})

    def log_message(self, *_):
        pass


def rotate(*errors):
    """The `again` of each request."""
    Api.errors, Api.asked, Api.revision = list(errors), [], 0
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Api)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    done = subprocess.run([PROGRAM, "device", "rotate", "pump/p1", "--api", f"http://127.0.0.1:{server.server_port}"],
                          capture_output=True, text=True, timeout=60)
    server.shutdown()
    server.server_close()
    assert done.returncode == 0 and json.loads(done.stdout)["secret"] == "new", done
    return Api.asked


def test_after_nothing_was_done_there_is_no_lost_secret():
    assert rotate(NOTHING) == [None, None]


def test_a_lost_secret_is_replaced():
    assert rotate(UNKNOWN) == [None, 1]
    assert rotate(UNKNOWN, NOTHING, UNKNOWN) == [None, 1, 1, 1]


def test_the_revision_is_that_before_the_lost_answer():
    assert rotate(NOTHING, UNKNOWN) == [None, None, 2]


RULES = [{"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"]}]


def hub_of_passwords():
    hub = Hub(PROGRAM, config={"auth": {"identity_failures_max": 0, "address_failures_max": 0}})
    hub.config["listeners"] = [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password", "hmac"]}]
    return hub


def device(hub, *arguments, given=""):
    """Its output; what it reads is `given`, no terminal."""
    done = subprocess.run([PROGRAM, "device", *arguments, "--api", hub.api], input=given, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done
    return done.stdout


def enters(hub, password, key="gate/g"):
    """None: it was let in, and closed. The hub does that when it learns that the password is replaced."""
    run = subprocess.run(["mosquitto_pub", "-h", "127.0.0.1", "-p", str(hub.tcp), "-i", key, "-u", key, "-P", password,
                          "-q", "1", "-t", f"{key}/up", "-m", "hello"], capture_output=True, text=True, timeout=60)
    if "connection was lost" in run.stderr:
        return None
    assert run.returncode == 0 or "not authorised" in run.stderr.lower() or "bad user name" in run.stderr.lower(), run
    return run.returncode == 0


def wait_for(hub, password, good):
    """A gateway may know the record before for a moment."""
    wait_until(f"{'good' if good else 'refused'}: {password}", lambda: enters(hub, password) == good)


def test_a_password_is_changed_by_command():
    for proofs in (["password"], ["password", "hmac"]):
        with hub_of_passwords() as hub:
            assert hub.send("PUT", "/v1/products/gate", {"name": "gate", "auth": proofs, "permissions": RULES})[0] == 201
            device(hub, "add", "gate/g", "--password-file", "-", given="first horse\r\n")
            wait_for(hub, "first horse", True)
            assert "second horse" not in device(hub, "password", "gate/g", given="second horse\n")
            wait_for(hub, "first horse", False)
            assert enters(hub, "second horse")
            # A rotation tells a password that is taken, and the one before it for a while.
            told = json.loads(device(hub, "rotate", "gate/g"))
            assert "secret" not in told, told
            wait_for(hub, told["password"], True)
            assert enters(hub, "second horse")
            last = json.loads(device(hub, "rotate", "gate/g", "--grace", "0"))["password"]
            wait_for(hub, "second horse", False)
            assert enters(hub, last) and enters(hub, told["password"]) is False
            assert "secret" not in json.loads(device(hub, "rotate", "gate/g", "--again", "1"))
            status, answer = hub.post("/v1/devices/gate/g/rotate", {})
            assert (status, "secret" in answer) == ((200, True) if "hmac" in proofs else (409, False)), answer


def test_hashes_for_an_import():
    with hub_of_passwords() as hub:
        assert hub.send("PUT", "/v1/products/gate", {"name": "gate", "auth": ["password"], "permissions": RULES})[0] == 201
        hashes = subprocess.run([PROGRAM, "device", "hash-password"], input="a horse\nb horse\n", check=True, capture_output=True,
                                text=True, timeout=60).stdout.splitlines()
        lines = [json.dumps({"product": "gate", "name": name, "passwords": [one]}) for name, one in zip("ab", hashes)]
        device(hub, "import", "-", "--replace", "--quiet", given="\n".join(lines))
        wait_until("each has its own", lambda: enters(hub, "a horse", "gate/a") and enters(hub, "b horse", "gate/b"))
        assert not enters(hub, "a horse", "gate/b")


def test_the_variable_names_the_hub_and_nothing_steers_the_terminal():
    def run(api, *words):
        return subprocess.run([PROGRAM, *words], capture_output=True, timeout=60, env=os.environ | {"CAUSEWAY_API": api})

    odd = "a\u009b2J\u202eb\u2066"
    with hub_of_passwords() as hub:
        product = hub.folder / "gate.json"
        product.write_text('{"name": "gate", /* for now */ "auth": ["password"],}')
        assert run(hub.api, "product", "add", str(product)).returncode == 0
        assert run("no address", "device", "add", "gate/g", "--tag", f"site={odd}", "--api", hub.api).returncode == 0
        wrong = run("no address", "device", "list")
        assert wrong.returncode == 2 and b"CAUSEWAY_API" in wrong.stderr, wrong
        assert run("no address", "completion", "bash").returncode == 0
        for words in ("show gate/g", "list", "list --json", "disable gate/g", f"--{odd}\x1b[31m"):
            done = run(hub.api, "device", *words.split())
            said = (done.stdout + done.stderr).decode()
            assert said and said.isascii() and "\x1b" not in said, done
        assert json.loads(run(hub.api, "device", "show", "gate/g").stdout)["tags"] == {"site": odd}
        assert hub.post("/v1/queues/q/messages", {"payload": odd + "\x1b\r"})[0] == 201
        assert run(hub.api, "queue", "receive", "q").stdout.decode() == odd + "\x1b\r\n", "a pipe gets the payload"


def test_files_as_they_come():
    with hub_of_passwords() as hub:
        run = lambda *arguments: subprocess.run([PROGRAM, "device", *arguments], capture_output=True, text=True, timeout=60)
        refused = run("import", str(hub.folder), "--api", hub.api)
        assert refused.returncode == 2 and "cannot be read" in refused.stderr, refused
        passwords = hub.folder / "passwords"
        for encoding in ("utf-8-sig", "utf-16"):
            passwords.write_text("a horse\r\nb horse\r\n", encoding=encoding, newline="")
            hashes = run("hash-password", str(passwords)).stdout.splitlines()
            assert len(hashes) == 2 and all(one.startswith("$scrypt$") for one in hashes), hashes
        assert run("hash-password", str(hub.folder)).returncode == 2


def test_rules_see_the_device_and_its_login():
    rules = [{"product": "gate", "decoder": "csv"},
             {"id": "up", "sql": "SELECT product, device, device.tags.site, payload[1] AS word FROM 'gate/#'",
              "actions": [{"queue": {"name": "up"}}]},
             {"id": "gone", "sql": "SELECT username, peerhost FROM '$events/client/disconnected'", "actions": [{"queue": {"name": "gone"}}]}]
    hub = Hub(PROGRAM, rules=rules)
    hub.config["listeners"] = [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["hmac"]}]

    def received(queue):
        done = subprocess.run([PROGRAM, "queue", "receive", queue, "--wait", "20", "--api", hub.api], capture_output=True, text=True,
                              timeout=60, check=True)
        return json.loads(done.stdout)

    def import_with(site):
        device(hub, "import", "-", "--replace", given=f"Product;Name;Secret;Tags\r\ngate;g;{secret};site={site}\r\n")

    def published():
        wire.send(packet(0x30, text("gate/g/up") + b"\0hello,7"))
        return received("up")

    secret = "MDEyMzQ1Njc4OWFiY2RlZg=="
    with hub:
        assert hub.send("PUT", "/v1/products/gate", {"name": "gate", "auth": ["hmac"], "permissions": RULES})[0] == 201
        import_with("north")
        user, password = signed("gate/g", secret)
        with Wire(hub.tcp) as wire:
            wire.send(connect_packet("gate/g", user, password))
            assert wire.connack() == 0
            assert published() == {"product": "gate", "device": "g", "site": "north", "word": "hello"}
            import_with("south")
            wait_until("the open connection has the new tag", lambda: published()["site"] == "south")
        assert received("gone") == {"username": user, "peerhost": "127.0.0.1"}


def at_a_terminal(hub, *typed):
    """Exit status and everything the terminal showed, when `typed` answers the questions."""
    ours, theirs = pty.openpty()
    process = subprocess.Popen([PROGRAM, "device", "password", "gate/g", "--api", hub.api], stdin=theirs, stdout=theirs, stderr=theirs,
                               start_new_session=True)
    os.close(theirs)
    shown, asked = b"", 0
    while True:
        try:
            shown += os.read(ours, 4096)
        except OSError:  # the other end is closed
            break
        if asked < len(typed) and shown.count(b": ") > asked:
            os.write(ours, typed[asked].encode() + b"\n")
            asked += 1
    os.close(ours)
    return process.wait(60), shown.decode()


def test_a_password_is_asked_for_and_not_shown():
    with hub_of_passwords() as hub:
        assert hub.send("PUT", "/v1/products/gate", {"name": "gate", "auth": ["password"], "permissions": RULES})[0] == 201
        device(hub, "add", "gate/g", "--password-file", "-", given="first horse\n")
        code, shown = at_a_terminal(hub, "third horse", "third hose")
        assert code == 2 and "not the same" in shown, (code, shown)
        assert at_a_terminal(hub, "")[0] == 2
        code, shown = at_a_terminal(hub, "third horse", "third horse")
        assert code == 0 and "third" not in shown, (code, shown)
        wait_for(hub, "first horse", False)
        assert enters(hub, "third horse")


if __name__ == "__main__":
    run_tests([function for name, function in list(globals().items()) if name.startswith("test_")])
