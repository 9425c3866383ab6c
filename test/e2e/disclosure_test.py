"""What the role read-only and the log learn of receivers, and which web pages get into an anonymous listener.

Usage: disclosure_test.py PATH_OF_CAUSEWAY
"""
import json
import socket
import sys

from hub import Api, Hub, hub_with, wait_until
from runner import run_tests
from sink_rig import Front, await_sink, publish_all
from websocket_stream import request

PROGRAM = sys.argv[1]
PAYLOAD, PATH = "blood-type-ab", "k3y-path"


class Reader(Api):
    def __init__(self, hub):
        self.api, self.text = hub.api, hub.post("/v1/tokens", {"role": "read-only"})[1]["token"]
        wait_until("the token", lambda: self.get("/v1/sinks")[0] == 200)

    def token(self):
        return self.text


def test_a_reader_and_the_log_get_neither_paths_nor_quoted_payloads():
    receiver = Front(lambda _request, body: (400, {}, b"unable to parse '" + body + b"'"))
    host = f"http://127.0.0.1:{receiver.server_port}"
    rules = [{"sink": "web", "type": "http", "url": f"{host}/{PATH}"},
             {"sink": "lost", "type": "http", "url": f"{host}/{PATH}", "dead_letter": "bad"},
             {"sink": "points", "type": "influxdb", "url": host, "database": "plant", "dead_letter": "bad"},
             {"id": "all", "sql": "SELECT payload.v FROM 'up'",
              "actions": [{"http": {"sink": "web"}}, {"http": {"sink": "lost"}}, {"queue": {"name": "pushed"}},
                          {"influxdb": {"sink": "points", "measurement": "m"}}]}]
    with Hub(PROGRAM, rules) as hub:
        reader = Reader(hub)
        for url in (f"{host}/{PATH}-before", f"{host}/{PATH}"):
            assert hub.send("PUT", "/v1/queues/pushed", {"push": {"url": url}})[0] in (200, 201)
        assert hub.send("PUT", "/v1/topics/news", {})[0] == 201
        assert hub.send("PUT", "/v1/topics/news/subscriptions/hook", {"url": f"{host}/{PATH}"})[0] == 201
        assert hub.post("/v1/traces", {"topic": "up"})[0] == 201
        wait_until("a traced message", lambda: publish_all(hub, [("up", {"v": PAYLOAD})])
                   and reader.read("/v1/traces/messages")["messages"], 60, 0.2)
        for sink in ("web", "lost", "points"):
            assert PAYLOAD in await_sink(hub, sink, lambda said: said["last_error"])["last_error"]["error"]
        for words in ("sink lost: gave up", "sink points: gave up", "queue pushed: push to"):
            hub.await_logged(words)
        wait_until("the attempts", lambda: "attempt 1: point" in json.dumps(reader.read("/v1/traces/messages")))
        queues = [f"queues/{queue['name']}" for queue in reader.read("/v1/queues")["queues"]]
        for path in ("sinks", "sinks/web", "log", "alarms", "losses", "overview", "rules", "rules/failures", "queues",
                     "audit", "audit/search", "topics/news", "traces/messages", *queues):
            shown = json.dumps(reader.read(f"/v1/{path}"))
            assert PAYLOAD not in shown and PATH not in shown, (path, shown)
        assert PAYLOAD not in hub.log_text() and PATH not in hub.log_text()
        assert reader.read("/v1/sinks/web")["last_error"]["error"].startswith(f"http 400; {host}/")
        assert hub.send("PUT", "/v1/queues/pushed", {"push": reader.read("/v1/queues/pushed")["push"]})[0] == 200
        assert hub.read("/v1/queues/pushed")["push"]["url"] == f"{host}/{PATH}"


def status_for(hub, origin):
    """Of a WebSocket's upgrade and of an HTTP publish, which must fare alike."""
    header = f"Host: hub\r\nOrigin: {origin}\r\n" if origin else "Host: hub\r\n"
    ports = [listener["port"] for listener in json.loads((hub.data / "ports.json").read_text())["listeners"]]
    statuses = []
    publish = b"POST /topics/a HTTP/1.1\r\nHost: hub\r\nContent-Length: 0\r\n\r\n"
    for port, asked in zip(ports[1:], (request(), publish)):
        with socket.create_connection(("127.0.0.1", port), 10) as stream:
            stream.sendall(asked.replace(b"Host: hub\r\n", header.encode()))
            statuses.append(int(stream.makefile("rb").readline().split()[1]))
    assert statuses[0] == statuses[1] or statuses[0] == 101 and statuses[1] < 300, statuses
    return statuses[0]


def test_an_anonymous_listener_on_loopback_takes_no_foreign_page():
    app, other = "https://app.example.com", "https://localhost.example.com"
    for options, allowed in (({}, []), ({"origins": [app]}, [app]), ({"origins": ["*"]}, [app, other, "null"])):
        hub = hub_with(PROGRAM, "tcp", "ws", "tcp")
        hub.config["listeners"][1].update(options)
        hub.config["listeners"][2].update(options, protocol="http")
        with hub:
            for origin in (None, "http://localhost:5173", "https://127.0.0.1:8083", "http://[::1]"):
                assert status_for(hub, origin) == 101, origin
            for origin in (app, other, "null"):
                assert status_for(hub, origin) == (101 if origin in allowed else 403), (options, origin)


if __name__ == "__main__":
    run_tests([function for name, function in list(globals().items()) if name.startswith("test_")])
