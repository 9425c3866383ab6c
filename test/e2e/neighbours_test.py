"""One client uses up what all share at the doors, with default limits, and the others go on.

Usage: neighbours_test.py PROGRAM [TEST...]
"""
import base64
import concurrent.futures
import contextlib
import http.client
import http.server
import json
import resource
import select
import socket
import sys
import threading
import time

import kafka_wire
from auth_clients import Wire, connect_code
from coap_clients import POST, Bare
from hub import Hub, wait_until
from issuer_rig import bearer
from raw_client import connect_packet, packet, text
from rig.kafka import Access
from runner import chosen_tests, run_tests, skip

PROGRAM = sys.argv[1]
CONNECTIONS_MAX = 16_384
ALL = [{"effect": "allow", "action": "both", "topics": ["#"]}]
EVERYTHING = {"topics": ["#"], "queues": ["*"], "read_streams": ["*"], "write_streams": ["*"], "groups": ["*"]}
PLAIN = {"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}
DOORS = [PLAIN, PLAIN | {"protocol": "http"}, PLAIN | {"protocol": "coap", "type": "udp", "prove_addresses": False}]
KAFKA = {"protocol": "kafka", "type": "tcp", "bind": "127.0.0.1:0", "plaintext": True}
WHO_PUBLISHED = [{"id": "all", "sql": "SELECT VALUE topic FROM 'up/#'", "actions": [{"queue": {"name": "q"}}]}]
HOUR = bytes(360_000)  # at 100 bytes a second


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


def ports_of(hub):
    return [one["port"] for one in json.loads((hub.data / "ports.json").read_text())["listeners"]]


def add_product(hub, name, devices=("d",), **keys):
    made(hub, "PUT", f"/v1/products/{name}", {"auth": ["password"], "permissions": ALL, "any_client_id": True, **keys})
    for device in devices:
        made(hub, "PUT", f"/v1/devices/{name}/{device}?cost=light", {"password": "pw"})


def connect(stack, hub, device, client_id=None):
    """The connection, and the code of its CONNACK."""
    wire = stack.enter_context(Wire(hub.tcp, 120))
    with contextlib.suppress(ConnectionError):
        wire.send(connect_packet(client_id or device, device, "pw"))
    return wire, wire.connack()


def crowd(stack, hub, device):
    """Connects until it is refused. Returns how many got in, and the code of the refusal."""
    count = 0
    while (code := connect(stack, hub, device, f"{device}/{count}")[1]) == 0:
        count += 1
    return count, code


def send_publish(wire, topic, payload=b""):
    wire.send(packet(0x32, text(topic) + b"\0\1\0" + payload))
    return wire


def log_in_to_kafka(stack, hub, token):
    """None: the hub has closed the connection. Kafka's listener is the last."""
    wire = kafka_wire.Wire(Access([("127.0.0.1", ports_of(hub)[-1])], password=token["token"]), log_in=False)
    stack.callback(wire.socket.close)
    stack.callback(wire.input.close)
    wire.ask("SaslHandshake", 1, mechanism="PLAIN")
    answer = wire.ask("SaslAuthenticate", 1, bytes=wire.plain)
    assert answer == kafka_wire.CLOSED or answer["error"] == 0, answer
    return None if answer == kafka_wire.CLOSED else wire


def answer_to(hub, token, path, body, **headers):
    """The status, Retry-After and body of the answer to a POST."""
    with contextlib.closing(http.client.HTTPConnection(hub.api.removeprefix("http://"), timeout=60)) as link:
        link.request("POST", path, json.dumps(body), {"Authorization": f"Bearer {token['token']}", **headers})
        answer = link.getresponse()
        return answer.status, answer.getheader("Retry-After"), answer.read().decode()


def pauses(hub):
    return hub.metrics()['causeway_limits_reached_total{limit="publish_rate"}']


def post_as_devices(stack, hub, by_http, by_coap, topic):
    """Each sends one message on a new connection. Returns what reads the two answers."""
    _, http_port, coap_port = ports_of(hub)[:3]
    link = stack.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", http_port, timeout=120)))
    login = base64.b64encode(f"{by_http}:pw".encode()).decode()
    link.request("POST", f"/topics/{topic}/http", b"1", {"Authorization": f"Basic {login}"})
    bare = stack.enter_context(Bare(coap_port, f"?u={by_coap}&p=pw"))
    bare.send(bare.make(POST, f"{topic}/coap", "1"))
    return lambda: (link.getresponse().status, bare.response().code)


def test_what_an_app_makes_is_its_own():
    with Hub(PROGRAM, config={"listeners": [PLAIN, KAFKA]}) as hub, contextlib.ExitStack() as stack:
        token = app_token(hub, **EVERYTHING)
        owner = f"@token:{token['id']}"
        for method, path, body in (
                ("PUT", "/v1/queues/put", {}), ("POST", "/v1/queues/sent/messages", {"payload": "x"}),
                ("PUT", "/v1/topics/t", {}), ("PUT", "/v1/streams/put", {}),
                ("POST", "/v1/consumer-groups/reset/reset", {"stream": "put", "to": "start", "confirm": True}),
                ("POST", "/v1/publish", {"topic": "kept", "payload": "x", "retain": True})):
            assert (answer := bearer(hub, token["token"], method, path, body))[0] in (200, 201), (path, answer)
        sqs = {"X-Amz-Target": "AmazonSQS.CreateQueue", "Content-Type": "application/x-amz-json-1.0"}
        assert [answer_to(hub, token, "/sqs", {"QueueName": "sqs"}, **sqs)[0] for _ in range(2)] == [200, 200]
        kafka = log_in_to_kafka(stack, hub, token)
        assert kafka.create("created") == 0
        assert kafka.ask("Metadata", 8, topics=["asked"], create=1)["topics"][0]["error"] == 0
        commit = kafka.ask("OffsetCommit", 7, group="committed", topics=kafka_wire.at("put", offset=0))
        assert kafka_wire.only(commit)["error"] == 0

        for path in ("queues/put", "queues/sent", "queues/sqs", "streams/put", "streams/created", "streams/asked"):
            made(hub, "PUT", f"/v1/{path}", hub.read(f"/v1/{path}"))
            assert hub.read(f"/v1/{path}")["charged_to"] == owner, path

        def is_all_counted():
            used = {one["budget"]: one["used"] for found in hub.read(f"/v1/usage?owner={owner}")["owners"]
                    for one in found["holdings"]}
            return used.items() >= {"queues": 3, "topics": 1, "streams": 3, "groups": 2, "retained_messages": 1}.items()
        wait_until("the usage has them", is_all_counted, 30)


def test_the_largest_owner_of_a_nearly_full_node_is_refused_first():
    config = {"listeners": [PLAIN], "limits": {"connections_max": 128, "loops": 2}}
    with Hub(PROGRAM, config=config) as hub:
        add_product(hub, "greedy")
        with contextlib.ExitStack() as stack:
            assert crowd(stack, hub, "greedy/d") == (128, -1)
        wait_until("they are gone", lambda: hub.metrics()["causeway_connections"] == 0)
        add_product(hub, "modest")
        with contextlib.ExitStack() as stack:
            assert crowd(stack, hub, "greedy/d") == (124, 0x97)
            assert "node_share" in json.dumps(hub.read("/v1/clients/greedy%2Fd%2F124/why"))
            assert send_publish(connect(stack, hub, "modest/d")[0], "up").receive()[0] == 0x40


def test_kafkas_clients_and_devices_leave_each_other_a_place():
    config = {"listeners": [PLAIN, KAFKA], "limits": {"connections_max": 128}}
    with Hub(PROGRAM, config=config) as hub:
        add_product(hub, "p")
        greedy, modest = app_token(hub), app_token(hub)
        with contextlib.ExitStack() as stack:
            assert len(list(iter(lambda: log_in_to_kafka(stack, hub, greedy), None))) == 124
            assert connect(stack, hub, "p/d")[1] == 0 and log_in_to_kafka(stack, hub, modest)
        wait_until("they are gone", lambda: hub.metrics()["causeway_kafka_connections"] == 0)
        assert hub.metrics()['causeway_kafka_closed_total{reason="too_many"}'] == 1
        with contextlib.ExitStack() as stack:
            assert crowd(stack, hub, "p/d")[1] == 0x97 and log_in_to_kafka(stack, hub, modest)


def begin_request(stack, hub, token, line, length=0, sent=b""):
    link = request(stack, hub)
    with contextlib.suppress(ConnectionError):
        link.sendall(f"{line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {token['token']}\r\n"
                     f"Content-Length: {length}\r\n\r\n".encode() + sent)
    return link


def test_slow_uploads_of_one_token_leave_room_for_another():
    with Hub(PROGRAM) as hub, contextlib.ExitStack() as stack:
        greedy, modest = (app_token(hub, topics=["#"]) for _ in range(2))
        uploads = [begin_request(stack, hub, greedy, "POST /v1/publish", 500_001, bytes(500_000)) for _ in range(134)]
        assert not select.select(uploads, [], [], 0)[0]
        uploads.append(begin_request(stack, hub, greedy, "POST /v1/publish", 500_001, bytes(500_000)))
        assert select.select(uploads, [], [], 60)[0][0].recv(4096).startswith(b"HTTP/1.1 503")
        assert answer_to(hub, modest, "/v1/publish", {"topic": "up", "payload": "x" * 1_000_000})[0] == 200


def test_event_streams_of_one_token_leave_room_for_another():
    with Hub(PROGRAM) as hub, contextlib.ExitStack() as stack:
        greedy, modest = (app_token(hub, subscribe=["#"]) for _ in range(2))
        statuses = [begin_request(stack, hub, token, "GET /v1/stream?subscribe=up").recv(4096)[9:12]
                    for token in [greedy] * 65 + [modest]]
        assert statuses == [b"200"] * 64 + [b"503", b"200"], statuses


def test_a_quota_of_connections():
    with Hub(PROGRAM, config={"listeners": [PLAIN, KAFKA]}) as hub, contextlib.ExitStack() as stack:
        token, other = app_token(hub), app_token(hub)
        add_product(hub, "p")
        for owner in "p", f"token:{token['id']}":
            made(hub, "PUT", f"/v1/quotas/{owner}", {"connections": 3})
        made(hub, "PUT", "/v1/queues/q", {})
        app_token(hub)  # What was stored before a token counts with it.
        assert crowd(stack, hub, "p/d") == (3, 0x97)

        def status(caller):
            return answer_to(hub, caller, "/v1/queues/q/receive", {})[0]
        assert log_in_to_kafka(stack, hub, token) and log_in_to_kafka(stack, hub, token)
        assert [status(token) for _ in range(5)] == [200] * 5
        polls = [request(stack, hub, token, "/v1/queues/q/receive", {"wait_s": 30}) for _ in range(2)]
        refused, = select.select(polls, [], [], 60)[0]
        assert refused.recv(4096).startswith(b"HTTP/1.1 429")
        assert (status(token), status(other), log_in_to_kafka(stack, hub, token)) == (429, 200, None)
        assert hub.metrics()[f'causeway_quota_hits_total{{owner="@token:{token["id"]}",quota="connections"}}'] == 3
        made(hub, "POST", "/v1/queues/q/messages", {"payload": "x"})
        wait_until("the poll has ended", lambda: status(token) == 200)


def test_a_products_quota_of_rates_holds_at_every_door():
    with Hub(PROGRAM, WHO_PUBLISHED, {"listeners": DOORS}) as hub, contextlib.ExitStack() as stack:
        add_product(hub, "p", ("first", "mqtt", "http", "coap"))
        add_product(hub, "other")
        first = connect(stack, hub, "p/first")[0]
        made(hub, "PUT", "/v1/quotas/p", {"publish_bytes_rate": 100})
        wait_until("a connected device has the quota",
                   lambda: send_publish(first, "down", HOUR).receive() and pauses(hub) == 1)
        held = send_publish(connect(stack, hub, "p/mqtt")[0], "up/held/mqtt")
        answers = post_as_devices(stack, hub, "p/http", "p/coap", "up/held")
        wait_until("all wait", lambda: pauses(hub) == 4)
        assert send_publish(connect(stack, hub, "other/d")[0], "up/free").receive()[0] == 0x40
        assert hub.drain_queue("q", 1) == ["up/free"]
        made(hub, "PUT", "/v1/quotas/p", {"publish_bytes_rate": 1000})
        assert (held.receive()[0], *answers()) == (0x40, 200, "2.04")
        assert (got := sorted(hub.drain_queue("q", 1))) == ["up/held/coap", "up/held/http", "up/held/mqtt"], got


def test_a_devices_rate_holds_for_new_connections_by_http_and_coap():
    with Hub(PROGRAM, WHO_PUBLISHED, {"listeners": DOORS}) as hub, contextlib.ExitStack() as stack:
        add_product(hub, "p", ("http", "coap", "free"), any_client_id=False, limits={"publish_bytes_rate_max": 1})
        # The length of the topic is what costs, so that the message fits one datagram.
        assert post_as_devices(stack, hub, "p/http", "p/coap", "down/" + "/".join(["x" * 200] * 4))() == (200, "2.04")
        before = pauses(hub)
        answers = post_as_devices(stack, hub, "p/http", "p/coap", "up/held")
        wait_until("both wait", lambda: pauses(hub) == before + 2)
        assert send_publish(connect(stack, hub, "p/free")[0], "up/free").receive()[0] == 0x40
        assert hub.drain_queue("q", 1) == ["up/free"]
        add_product(hub, "p", (), any_client_id=False, limits=None)
        assert answers() == (200, "2.04")
        assert sorted(hub.drain_queue("q", 1)) == ["up/held/coap", "up/held/http"]


def test_a_tokens_quota_of_rates_holds_at_every_door():
    with Hub(PROGRAM, config={"listeners": [PLAIN, KAFKA]}) as hub, contextlib.ExitStack() as stack:
        token = app_token(hub, **EVERYTHING)
        for path in "queues/q", "topics/t", "streams/s":
            assert bearer(hub, token["token"], "PUT", f"/v1/{path}", {})[0] == 201
        quota = f"/v1/quotas/token:{token['id']}"
        made(hub, "PUT", quota, {"publish_rate": 1})
        other = app_token(hub, **EVERYTHING)
        kafka = log_in_to_kafka(stack, hub, token)
        hour = kafka.ask("Produce", 8, topics=kafka_wire.at("s", records=kafka_wire.batch(*[b""] * 3600)))
        assert kafka_wire.only(hour)["error"] == 0 and hour["throttle"] == 10_000, hour
        kafka.socket.sendall(kafka_wire.request(
            "Produce", 8, 99, topics=kafka_wire.at("s", records=kafka_wire.batch(b"held"))))
        sqs = {"X-Amz-Target": "AmazonSQS.SendMessage", "Content-Type": "application/x-amz-json-1.0"}
        for path, body, headers in (
                ("/v1/publish", {"topic": "up", "payload": "x"}, {}), ("/v1/queues/q/messages", {"payload": "x"}, {}),
                ("/v1/topics/t/messages", {"payload": "x"}, {}),
                ("/v1/streams/s/records", {"records": [{"value": "x", "partition": 0}]}, {}),
                ("/sqs", {"QueueUrl": f"{hub.api}/000000000000/q", "MessageBody": "x"}, sqs)):
            status, retry_after, said = answer_to(hub, token, path, body, **headers)
            assert status == 429 and int(retry_after) > 60 and "quota" in said, (path, status, retry_after, said)
            assert answer_to(hub, other, path, body, **headers)[0] in (200, 201), path
        assert len(bearer(hub, token["token"], "POST", "/v1/queues/q/receive", {"max": 9})[1]["messages"]) == 2
        assert hub.metrics()[f'causeway_quota_hits_total{{owner="@token:{token["id"]}",quota="rates"}}'] == 6
        made(hub, "DELETE", quota, b"")
        assert kafka_wire.only(kafka.response("Produce", 8, 99))["offset"] == 3601

        made(hub, "PUT", quota, {"publish_bytes_rate": 100})
        wait_until("the API charges too", lambda: answer_to(
            hub, token, "/v1/queues/q/messages", {"payload": "x" * 100_000})[0] == 429)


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
        token, neighbour, poll = app_token(hub), app_token(hub), {"wait_s": 30}
        links = [request(stack, hub, token, "/v1/queues/q/receive", poll) for _ in range(50)]
        wait_until("apps are refused", lambda: bearer(hub, token["token"], "GET", "/v1/queues/q")[0] == 503
                   or links.append(request(stack, hub, token, "/v1/queues/q/receive", poll)))
        assert bearer(hub, neighbour["token"], "GET", "/v1/queues/q")[0] == 200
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
        for client_id, user in ("thermo/d1", "thermo/d1"), ("phone", "ann"):
            assert publish(hub.tcp, client_id, user, HOUR).receive()[0] == 0x40
        before = pauses(hub)
        for client_id, user in ("thermo/d1", "thermo/d1"), ("thermo/d1/curl", "thermo/d1"), ("", "thermo/d1"), (
                "phone", "ann"):
            publish(hub.tcp, client_id, user, b"held")
        for client_id, user in ("thermo/d2", "thermo/d2"), ("tablet", "ann"):
            assert publish(hub.tcp, client_id, user, b"free").receive()[0] == 0x40
        assert pauses(hub) == before + 4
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
