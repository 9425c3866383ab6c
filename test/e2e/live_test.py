"""Signing in, the stream, the overview and the log, with `causeway top`, `log`, `subscribe` and `publish`."""
import contextlib
import http.client
import json
import os
import pty
import select
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import termios
import time
import urllib.parse

from hub import Certificates, Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import connect_packet
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
LIMIT_S = 90


def until(what, condition):
    return wait_until(what, condition, LIMIT_S, 0.1)


def begin(node, method, path, body=None, **headers):
    address = node.api.split("//")[1]
    connection = (http.client.HTTPSConnection(address, timeout=LIMIT_S, context=node.context) if node.context
                  else http.client.HTTPConnection(address, timeout=LIMIT_S))
    connection.request(method, path, body and json.dumps(body),
                       {"Connection": "close"} | {name.replace("_", "-"): value for name, value in headers.items()})
    return connection.getresponse()


def status(node, method="GET", path="/v1/session", body=None, **headers):
    with begin(node, method, path, body, **headers) as answer:
        return answer.status


def new_token(role, **more):
    token = until("a token", lambda: ONE.post("/v1/tokens", {"role": role, **more})[1].get("token"))
    until("all know it", lambda: all(status(node, Authorization="Bearer " + token) == 200 for node in CLUSTER.nodes))
    return token


def sign_in(node, **body):
    with begin(node, "POST", "/v1/session", body, Origin=node.api) as answer:
        return answer.getheader("Set-Cookie", "").split(";")[0]


def publish(topic, payload, **more):
    until("published", lambda: TWO.post("/v1/publish", {"topic": topic, "payload": payload, **more})[0] == 200)


class Stream(contextlib.AbstractContextManager):
    def __init__(self, node, cookie=None, **query):
        self.answer = begin(node, "GET", "/v1/stream?" + urllib.parse.urlencode(query, doseq=True),
                            **({"Cookie": cookie} if cookie else node.headers()))
        assert self.answer.getheader("Content-Type") == "text/event-stream", self.answer.read()
        self.seen = []

    def __exit__(self, *_):
        self.answer.close()

    def next(self, wanted, fits=lambda data: True, meanwhile=lambda: None):
        limit = time.monotonic() + LIMIT_S
        while time.monotonic() < limit:
            name, data, blank = (self.answer.readline().decode() for _ in range(3))
            assert blank == "\n", f"the stream ended before {wanted}"
            name, data = name.removeprefix("event: ").strip(), json.loads(data.removeprefix("data: "))
            self.seen.append(name)
            if name == wanted and fits(data):
                return data
            if name in ("subscribed", "beat"):
                meanwhile()
        raise AssertionError(f"no such {wanted} among {self.seen[-20:]}")


def command(*words):
    return [PROGRAM, *words, "--api", ONE.api, "--token", f"@{ONE.folder}/data/api-token"]


def run(*words, **more):
    return subprocess.run(command(*words), capture_output=True, text=True, timeout=LIMIT_S, **more)


class InTerminal(contextlib.AbstractContextManager):
    def __init__(self, *words):
        self.master, self.terminal = pty.openpty()
        termios.tcsetwinsize(self.terminal, (50, 120))
        self.before = termios.tcgetattr(self.terminal)
        self.unread = b""
        self.process = subprocess.Popen(command(*words), stdin=self.terminal, stdout=self.terminal,
                                        stderr=self.terminal, env=os.environ | {"TERM": "xterm"})

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()

    def shows(self, text, meanwhile=lambda: None):
        def there():
            while select.select([self.master], [], [], 0)[0]:
                self.unread += os.read(self.master, 65536)
            meanwhile()
            return text.encode() in self.unread
        until(repr(text), there)
        self.unread = self.unread.partition(text.encode())[2]


def test_a_cookie_has_the_rights_of_its_token_on_every_node():
    token = new_token("operator", areas=["bans"])
    assert status(ONE) == status(ONE, path="/v1/stream") == status(ONE, path="/v1/overview") == 401
    assert status(ONE, path="/") != 401
    assert status(ONE, "POST", body={"token": token + "x"}) == status(ONE, "POST", body={"ticket": "x"}) == 401
    assert status(ONE, "POST", body={"token": 7}) == 400
    assert status(ONE, "POST", body={"token": token}, Origin=TWO.api) == 403
    cookie = sign_in(ONE, token=token)
    assert token[16:] not in cookie and status(ONE, Authorization="Bearer " + cookie.split("=")[1]) == 401
    me = json.load(begin(TWO, "GET", "/v1/session", Cookie=f"a=b; {cookie}; c=d"))
    assert (me["by"], [right for right, has in me["may"].items() if has]) == (
        "cookie", ["bans", "platform", "read"]), me
    assert status(TWO, path="/v1/tokens", Cookie=cookie) == 403
    assert status(TWO, path="/v1/bans", Cookie=cookie, Sec_Fetch_Site="same-site") == 403
    ban = (ONE, "POST", "/v1/bans", {"kind": "client_id", "value": "first"})
    assert status(*ban, Cookie=cookie) == status(*ban, Cookie=cookie, Origin=TWO.api) == 403
    until("a ban", lambda: status(*ban, Cookie=cookie, Origin=ONE.api) == 200)
    until("the audit log", lambda: {"POST /v1/session", "POST /v1/bans"} == {
        one["action"] for one in ONE.read("/v1/audit")["records"] if one.get("who") == me["who"]})
    with Stream(TWO, cookie) as stream:
        until("revoked", lambda: ONE.send("DELETE", "/v1/tokens/" + token[3:15], {})[0] in (200, 404))
        assert stream.next("end")["status"] == 401 and stream.answer.read() == b""
    assert status(TWO, Cookie=cookie) == 401


def test_a_watch_sends_what_changed_to_those_who_may():
    with (Stream(ONE, watch="/v1/tokens") as admin,
          Stream(ONE, sign_in(ONE, token=new_token("read-only")), watch="/v1/tokens") as reader):
        assert reader.next("watch")["status"] == 403
        new_token("admin", description="watched")
        admin.next("watch", lambda data: "watched" in json.dumps(data["body"]))
        admin.next("beat")
        reader.next("beat")
        assert reader.seen.count("watch") == 1
    for query in ("watch=/v1/stream", "watch=/sqs", "watch=%zz", "watch=/v1/bans&" * 17, "subscribe=a/%23/b",
                  "subscribe=$share/g/a", "subscribe=$queue/q", "log=loud", "log=info&log_after=x", "rate=0", "what"):
        assert status(ONE, path="/v1/stream?" + query, **ONE.headers()) == 400, query
    assert status(ONE, "HEAD", "/v1/stream", **ONE.headers()) == 200


def test_messages_come_under_ones_own_rights():
    app = sign_in(ONE, token=new_token("app", subscribe=["plant/+/up"]))
    writer = sign_in(ONE, token=new_token("app", topics=["plant/+/up"]))
    assert status(ONE, path="/v1/stream?subscribe=plant/7/up", Cookie=writer) == 403
    with begin(ONE, "GET", "/v1/session", Cookie=app) as answer:
        me = json.load(answer)
    assert (me["subscribe"], [right for right, has in me["may"].items() if has]) == (["plant/+/up"], ["subscribe"]), me
    assert "subscribe: a topic filter" in run("token", "create", "app", "--subscribe", "a/#/b").stderr
    reader = sign_in(ONE, token=new_token("read-only"))
    for cookie, query in ((app, "subscribe=plant/%23"), (app, "log=info"), (reader, "subscribe=plant/7/up")):
        assert status(ONE, path="/v1/stream?" + query, Cookie=cookie) == 403, query
    with Stream(ONE, app, subscribe="plant/+/up") as stream:
        def comes(topic, payload, **more):
            return stream.next("message", lambda data: data["topic"] == topic, lambda: publish(topic, payload, **more))
        assert comes("plant/1/up", "a\n\nevent: end")["payload"] == "a\n\nevent: end"
        publish("plant/2/up", "/wA=", encoding="base64")
        assert comes("plant/2/up", "/wA=", encoding="base64")["encoding"] == "base64"
        publish("plant/3/up", "€" * 22_000)
        long = comes("plant/3/up", "€" * 22_000)
        assert (long["payload"], long["bytes"], long["truncated"]) == ("€" * 21_845, 66_000, True)

    until("published", lambda: run("publish", "kept/1", "-", "--retain", input="on\x1b[2J").returncode == 0)
    assert run("subscribe", "kept/#", "--retained", "--count", "1").stdout == "kept/1  on?[2J\n"
    refused = run("subscribe", "a/#/b")
    assert refused.returncode == 2 and "topic filters" in refused.stderr, refused

    def none_left():
        overview = ONE.read("/v1/overview")
        return not overview["missing_nodes"] and overview["totals"]["sessions"] == 0
    until("the sessions end with their streams", none_left)


def send_by_mqtt(node, count):
    """Publishes `count` messages to the topic t at QoS 0, at once."""
    with contextlib.suppress(OSError), socket.create_connection(node.address, LIMIT_S) as client:
        client.sendall(connect_packet("", version=4, keep_alive_s=0))
        client.recv(4)
        client.sendall(b"\x30\x04\0\x01tx" * count + b"\xe0\0")
        client.recv(1)


def test_drops_are_told_and_the_overview_adds_up():
    with Stream(ONE, subscribe="t", rate=1) as stream:
        dropped = stream.next("dropped", lambda data: data["messages"], lambda: send_by_mqtt(TWO, 50))
        assert "rate" in dropped["reason"]

    def agrees():
        send_by_mqtt(THREE, 5)
        counted = sum(node.metrics()['causeway_publishes_received_total{qos="0"}'] for node in CLUSTER.nodes)
        view = ONE.read("/v1/overview")
        return (view["balance"]["publishes"]["qos0_passed"] == counted and view["rates"]["received"] > 0
                and view["fsync"]["mean_ms"] is not None and not view["missing_nodes"] and view)
    overview = until("the overview has what the metrics have", agrees)
    assert [overview["balance"][kind]["unaccounted"] for kind in ("inboxes", "queues", "sinks")] == [0, 0, 0]
    assert [node["url"] for node in overview["nodes"]] == [ONE.api, TWO.api, PUBLIC_URL]
    until("a sample", lambda: any(ONE.read("/v1/overview/samples")["received"]))
    plain = run("top").stdout
    assert "\x1b" not in plain and "n3" in plain and "control" in plain, plain
    printed = run("top", "--json")
    assert printed.returncode == (json.loads(printed.stdout)["health"]["status"] != "ok")


def test_the_log_of_another_node():
    lines = until("lines", lambda: run("log", "--node", "n2", "--json", "-n", "1000").stdout.splitlines())
    assert {json.loads(line)["node"] for line in lines} == {"n2"}
    assert any(f"data in {TWO.folder}" in line for line in lines)
    assert "data in" not in run("log", "--level", "warning").stdout
    assert "no such node" in run("log", "--node", "n9").stderr


def test_watchers_outlive_their_node():
    token = new_token("admin")
    cookie, colleague = sign_in(ONE, token=token), sign_in(ONE, token=token)

    def both_others():
        with Stream(ONE, cookie) as stream:
            told = stream.next("nodes")
            return [node["url"] for node in told["nodes"]] == [TWO.api, PUBLIC_URL] and told["ticket"]
    ticket = until("the other nodes are told", both_others)
    assert not sign_in(ONE, ticket=ticket) and status(TWO, Cookie="causeway=" + ticket) == 401
    with InTerminal("top") as top, InTerminal("log", "--follow", "--node", "n1", "-n", "1000") as log:
        top.shows("FSYNC MS")
        log.shows("data in")
        assert termios.tcgetattr(top.terminal) != top.before
        ONE.kill()
        top.shows("so this is old")
        overview = TWO.read("/v1/overview")
        assert overview["health"]["status"] != "ok" and "n1" in overview["missing_nodes"], overview
        assert sign_in(TWO, ticket=ticket) == cookie
        with Stream(THREE, cookie) as stream:
            assert status(TWO, "DELETE", Cookie=cookie, Origin=TWO.api) == 200
            stream.next("end")
        assert not sign_in(TWO, ticket=ticket)
        CLUSTER.heal()
        until("who was away learns of it", lambda: [status(ONE, Cookie=c) for c in (colleague, cookie)] == [200, 401])
        log.shows("data in")
        top.shows(ONE.api + "; q quits")
        termios.tcsetwinsize(top.terminal, (5, 40))
        top.process.send_signal(signal.SIGWINCH)
        top.shows("shows the rest")
        os.write(top.master, b"q")
        top.shows("\x1b[?1049l")
        assert top.process.wait(LIMIT_S) == 0 and termios.tcgetattr(top.terminal) == top.before
    with InTerminal("top") as top:
        top.shows("q quits")
        top.process.terminate()
        top.shows("\x1b[?1049l")
        assert top.process.wait(LIMIT_S) == 0 and termios.tcgetattr(top.terminal) == top.before


def test_a_log_is_followed_if_its_node_leaves_right_after_the_first_page():
    with socket.create_server(("127.0.0.1", 0)) as front:
        front.settimeout(LIMIT_S)
        follower = subprocess.Popen(
            [PROGRAM, "log", "--follow", "--api", f"http://127.0.0.1:{front.getsockname()[1]}"],
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        try:
            page = json.dumps(ONE.read("/v1/log"))
            with front.accept()[0] as first:
                assert b"GET /v1/log?" in first.recv(65536)
                first.sendall(f"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n{page}".encode())
            front.accept()[0].close()
            assert "Trying again" in follower.stderr.readline()
            with front.accept()[0] as again:
                assert b"GET /v1/stream?" in again.recv(65536)
        finally:
            follower.kill()
            follower.wait()


def test_loopback_and_tls():
    with tempfile.TemporaryDirectory() as folder:
        certificates = Certificates(PROGRAM, folder)
        hub = Hub(PROGRAM, config={"api": {"bind": "127.0.0.1:0", "certificate": certificates.server[0],
                                           "private_key": certificates.server[1]}})
        hub.context = ssl.create_default_context(cafile=certificates.ca)
        with hub:
            for foreign in ({"Origin": ONE.api}, {"Host": "other.example"}, {"Sec_Fetch_Site": "cross-site"}):
                assert status(hub, path="/v1/stream", **foreign) == 403, foreign
            token = (hub.folder / "data/api-token").read_text()
            cookie, *marks = begin(hub, "POST", "/v1/session", {"token": token}).getheader("Set-Cookie").split("; ")
            assert {"Secure", "HttpOnly", "SameSite=Strict", "Path=/"} < set(marks), marks
            for shown, who in ((cookie, "local"), (cookie.removeprefix("__Host-"), "loopback")):
                assert json.load(begin(hub, "GET", "/v1/session", Cookie=shown))["who"] == who
            with Stream(hub, watch=["/v1/overview", "/v1/queues/none"], subscribe="#", log="info") as stream:
                stream.next("subscribed")
                assert hub.stop(LIMIT_S)[0] == 0


if __name__ == "__main__":
    CLUSTER = LocalCluster.fresh(PROGRAM, sets=2, overrides=STEADY_LEADERS)
    ONE, TWO, THREE = CLUSTER.nodes
    PUBLIC_URL = "https://three.example"
    for member in CLUSTER.nodes:
        config = json.loads((member.folder / "config.json").read_text())
        config["api"] |= {"auth": "required"} | ({"public_url": PUBLIC_URL} if member is THREE else {})
        (member.folder / "config.json").write_text(json.dumps(config))
    with CLUSTER:
        run_tests(chosen_tests(sys.modules[__name__]), CLUSTER)
