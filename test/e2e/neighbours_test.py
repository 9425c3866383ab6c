"""One client uses up what all share at the doors, with default limits, and the others go on.

Usage: neighbours_test.py PROGRAM [TEST...]
"""
import concurrent.futures
import contextlib
import http.server
import json
import resource
import select
import socket
import sys
import threading
import time

from auth_clients import Wire, connect_code
from hub import Hub, wait_until
from issuer_rig import bearer
from raw_client import connect_packet, packet, text
from runner import chosen_tests, run_tests, skip

PROGRAM = sys.argv[1]
CONNECTIONS_MAX = 16_384
ALL = [{"effect": "allow", "action": "both", "topics": ["#"]}]


def made(hub, method, path, body):
    status, answer = hub.send(method, path, body)
    assert status in (200, 201, 202), (path, status, answer)
    return answer


def app_token(hub, **more):
    token = made(hub, "POST", "/v1/tokens", {"role": "app", "queues": ["q"], **more})
    wait_until("the token counts", lambda: bearer(hub, token["token"], "GET", "/v1/session")[0] == 200)
    return token


def request(stack, hub, token=None, path=None, body=None):
    """A connection that stays open. Without a path it says nothing."""
    link = stack.enter_context(socket.create_connection(("127.0.0.1", int(hub.api.rpartition(":")[2])), 120))
    if path:
        data = json.dumps(body)
        link.sendall(f"POST {path} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token['token']}\r\n"
                     f"Content-Length: {len(data)}\r\n\r\n{data}".encode())
    return link


def test_idle_connections_give_way():
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if hard < 20_000:
        skip(f"a process may open only {hard} files")
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with Hub(PROGRAM) as hub, contextlib.ExitStack() as stack:
        offender, neighbour = app_token(hub), app_token(hub)
        for _ in range(CONNECTIONS_MAX // 256):
            for link in [request(stack, hub, offender, "/v1/publish", {}) for _ in range(256)]:
                assert link.recv(4096).startswith(b"HTTP/1.1 4")
        for _ in range(1_000):
            request(stack, hub)
        assert hub.get("/livez")[0] == 200
        made(hub, "DELETE", f"/v1/tokens/{offender['id']}", b"")
        assert bearer(hub, neighbour["token"], "PUT", "/v1/queues/q", {})[0] == 201


def test_a_slow_upload_is_not_idle():
    def is_taken():
        with contextlib.ExitStack() as stack, contextlib.suppress(ConnectionError):
            upload = request(stack, hub)
            upload.sendall(b"PUT /v1/products/p HTTP/1.1\r\nHost: localhost\r\nContent-Length: 200\r\n\r\n")
            for byte in b'{"auth": ["jwt"]}'.ljust(200):
                upload.sendall(bytes([byte]))
                request(stack, hub)
                time.sleep(0.01)
            return upload.recv(4096).startswith(b"HTTP/1.1 20")
    with Hub(PROGRAM, config={"api": {"bind": "127.0.0.1:0", "connections_max": 4}}) as hub:
        wait_until("an upload of two seconds", is_taken, 30)  # A pause of the machine makes it idle indeed.


def test_long_polls_leave_room_for_operators_and_end_with_their_token():
    config = {"api": {"bind": "127.0.0.1:0", "connections_max": 50}}
    with Hub(PROGRAM, config=config) as hub, contextlib.ExitStack() as stack:
        made(hub, "PUT", "/v1/queues/q", {})
        token, poll = app_token(hub), {"wait_s": 30}
        links = [request(stack, hub, token, "/v1/queues/q/receive", poll) for _ in range(50)]
        wait_until("apps are refused", lambda: bearer(hub, token["token"], "GET", "/v1/queues/q")[0] == 503
                   or links.append(request(stack, hub, token, "/v1/queues/q/receive", poll)))
        for _ in range(600):
            request(stack, hub)
        assert hub.get("/livez")[0] == 200
        made(hub, "DELETE", f"/v1/tokens/{token['id']}", b"")
        statuses = [link.recv(4096)[9:12] for link in links]
        assert b"401" in statuses and set(statuses) <= {b"401", b"503", b""}, statuses
        stack.close()
        wait_until("room", lambda: hub.post("/v1/queues/q/messages", {"payload": "after"})[0] != 503, 60, 0.1)
        assert hub.drain_queue("q") == ["after"]


def test_a_waiting_read_gives_nothing_to_a_token_that_has_ended():
    with Hub(PROGRAM) as hub, concurrent.futures.ThreadPoolExecutor() as pool:
        made(hub, "PUT", "/v1/streams/s", {})
        made(hub, "PUT", "/v1/products/p", {"auth": ["password"], "commands": True})
        made(hub, "PUT", "/v1/devices/p/d", {})
        made(hub, "POST", "/v1/devices/p/d/commands", {"name": "open", "id": "c1"})
        token = app_token(hub, read_streams=["s"], call_devices=["p/d"], expires_in_s=10)["token"]
        reads = [pool.submit(bearer, hub, token, "GET", path + "?wait_s=30")
                 for path in ("/v1/streams/s/records", "/v1/devices/p/d/commands/c1")]
        assert [read.result()[0] for read in reads] == [401, 401]


def test_tokens_that_have_ended_or_are_large_leave_room_for_a_ban():
    topics = [f"{n}/" + "t" * 900 for n in range(64)]
    with Hub(PROGRAM) as hub:
        for _ in range(2):
            answers = [hub.post("/v1/tokens", {"role": "app", "topics": topics, "expires_in_s": 1}) for _ in range(70)]
            assert {status for status, _ in answers} == {201}, answers[-1]
            wait_until("they end", lambda: all(one["expired"] for one in hub.read("/v1/tokens")["tokens"]), 60, 0.2)
        while (answer := hub.post("/v1/tokens", {"role": "app", "topics": topics}))[0] == 201:
            pass
        assert answer[0] == 507 and "5 MiB" in answer[1]["error"], answer
        for n in range(20):
            made(hub, "POST", "/v1/bans", {"kind": "client_id", "value": f"c{n}", "reason": "r" * 256})
        permission = {**ALL[0], "topics": [topic[:500] for topic in topics[:8]]}
        made(hub, "PUT", "/v1/products/p", {"auth": ["jwt"], "permissions": [permission]})
        assert 0 < sum(one["expired"] for one in hub.read("/v1/tokens")["tokens"]) <= 4


def test_the_newest_of_the_bans_that_have_ended_stay():
    with Hub(PROGRAM) as hub:
        for n in range(300):
            made(hub, "POST", "/v1/bans", {"kind": "client_id", "value": f"c{n}", "until_s": 1 + n})
        assert {ban["until_s"] for ban in hub.read("/v1/bans")["bans"]} >= set(range(45, 301))
        assert len(hub.read("/v1/bans")["bans"]) < 270


def test_a_rate_belongs_to_the_device():
    def pauses():
        return hub.metrics()['causeway_limits_reached_total{limit="publish_rate"}']

    def publish(port, client_id, user, payload):
        wire = stack.enter_context(Wire(port))
        wire.send(connect_packet(client_id, user, "pw") + packet(0x32, text("up") + b"\0\1\0" + payload))
        assert wire.connack() == 0
        return wire
    listeners = [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"], "product": "users"}]
    rules = [{"id": "all", "sql": "SELECT VALUE clientid FROM 'up'", "actions": [{"queue": {"name": "q"}}]}]
    with Hub(PROGRAM, rules, {"listeners": listeners}) as hub, contextlib.ExitStack() as stack:
        for product, device in ("thermo", "d1"), ("thermo", "d2"), ("users", "ann"):
            made(hub, "PUT", f"/v1/products/{product}",
                 {"auth": ["password"], "permissions": ALL, "limits": {"publish_bytes_rate_max": 100}})
            made(hub, "PUT", f"/v1/devices/{product}/{device}?cost=light", {"password": "pw"})
        hour = bytes(360_000)
        for client_id, user in ("thermo/d1", "thermo/d1"), ("phone", "ann"):
            assert publish(hub.tcp, client_id, user, hour).receive()[0] == 0x40
        before = pauses()
        for client_id, user in ("thermo/d1", "thermo/d1"), ("thermo/d1/curl", "thermo/d1"), ("", "thermo/d1"), (
                "phone", "ann"):
            publish(hub.tcp, client_id, user, b"held")
        for client_id, user in ("thermo/d2", "thermo/d2"), ("tablet", "ann"):
            assert publish(hub.tcp, client_id, user, b"free").receive()[0] == 0x40
        assert pauses() == before + 4
        time.sleep(0.5)
        assert sorted(map(str, hub.drain_queue("q"))) == ["phone", "tablet", "thermo/d1", "thermo/d2"]
        made(hub, "PUT", "/v1/devices/thermo/d1?cost=light", {"password": "pw", "limits": {"publish_rate_max": 50}})

        def is_answered():
            wire = publish(hub.tcp, "thermo/d1", "thermo/d1", b"")
            return wire.buffer or select.select([wire.socket], [], [], 2)[0]
        wait_until("another rate clears what it owes", is_answered, 60)


def test_a_login_service_that_answers_as_for_emqx():
    class Service(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            asked = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            body = json.dumps({"result": asked["password"], "is_superuser": False}).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_):
            pass
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service) as service:
        threading.Thread(target=service.serve_forever, daemon=True).start()
        config = {"auth": {"http_url": f"http://127.0.0.1:{service.server_port}/"},
                  "listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["http"], "product": "users"}]}
        with Hub(PROGRAM, config=config) as hub:
            made(hub, "PUT", "/v1/products/users", {"auth": ["http"]})
            made(hub, "PUT", "/v1/devices/users/ann", {})
            logins = ("ann", "allow"), ("ann", "deny"), ("ann", "ignore"), ("bob", "allow"), ("", "allow")
            assert [connect_code(hub.tcp, "c", *login) for login in logins] == [0] + [0x86] * 4
        service.shutdown()


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
