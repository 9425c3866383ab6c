"""The table of routes as a running hub shows it: its OpenAPI file, its rights, and the loops that serve apps.

Usage: routes_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import http.client
import json
import re
import socket
import ssl
import subprocess
import sys
import tempfile
from pathlib import Path

from hub import Hub, wait_until
from released import interface
from rig.hub import Certificates
from runner import run_tests

PROGRAM = sys.argv[1]
LOOPS = 4
SEVERAL_LOOPS = {"limits": {"loops": LOOPS}}
TIMED = 'causeway_api_request_duration_seconds_count{part="queues"}'


def port_of(hub):
    return int(hub.api.rpartition(":")[2])


def connect(hub):
    if hub.context:
        return http.client.HTTPSConnection("127.0.0.1", port_of(hub), timeout=60, context=hub.context)
    return http.client.HTTPConnection("127.0.0.1", port_of(hub), timeout=60)


def ask(connection, method, path, body=None, token=None):
    connection.request(method, path, None if body is None else json.dumps(body),
                       {"Authorization": "Bearer " + token} if token else {})
    answer = connection.getresponse()
    return answer.status, answer.read()


def test_the_file_and_the_manual_have_the_same_routes():
    with Hub(PROGRAM, config={"registration": {"bind": "127.0.0.1:0"}}).with_tls() as hub:
        file = hub.read("/v1/openapi.json")
    assert file["openapi"] == "3.1.0" and re.match(r"\d+\.\d+", file["info"]["version"]), file["info"]
    for reference in re.findall(r'"\$ref": "#/components/(\w+)/([^"]*)"', json.dumps(file)):
        assert reference[1] in file["components"][reference[0]], reference
    assert not re.search(r'"enum": \["(?!true|password)[^"]*"\]', json.dumps(file)), "a type is misspelled"
    operations = {f"{method.upper()} {path}": one for path, all_ in file["paths"].items()
                  for method, one in all_.items() if method != "servers"}
    assert len({one["operationId"] for one in operations.values()}) == len(operations)
    for name, one in operations.items():
        assert [each["name"] for each in one["parameters"] if each["in"] == "path"] == re.findall(r"{(\w+)}", name)
        assert (interface.ROOT / re.search(r"(docs/\S+\.md)\.$", one["description"])[1]).exists(), name

    def operation_of(route):
        fitting = [name for name in operations if re.fullmatch(re.sub(r"{\w+}", "[^/]+", name), route)]
        return min(fitting, default=None)  # a word goes before a {name}

    def routes_by(read, pattern):
        return {line.removeprefix("route ") for page in (interface.ROOT / "docs").glob("*/*.md")
                if re.fullmatch(pattern, str(page.relative_to(interface.ROOT)))
                for line in read(page.read_text()) if " /sqs" not in line}
    mentioned = routes_by(interface.routes_in, interface.MANUAL)
    assert not (unknown := {route for route in mentioned if not operation_of(route)}), f"not in the file: {unknown}"
    # The routes that a release must keep are read from these lists.
    listed = routes_by(interface.routes_listed_in, interface.API_PAGES)
    assert listed == set(operations), f"run scripts/reference, which lists {listed ^ set(operations)}"


def test_every_role_and_request():
    cases = {  # r read-only, a app, o operator, A admin
        "roA": ["GET /v1/rules/backfills", "GET /v1/rules/backfills/1-1",
                "GET /metrics", "GET /v1/memory", "GET /v1/queues", "GET /v1/rules", "GET /v1/rules/metrics",
                "GET /v1/products", "GET /v1/devices/p/d", "GET /v1/bans", "GET /v1/audit", "GET /v1/cluster",
                "GET /v1/clients", "GET /v1/sinks", "GET /v1/log", "GET /v1/rules/nothing", "GET /v1/queues/other",
                "GET /v1/streams/other", "GET /v1/consumer-groups/other", "GET /v1/cluster/grow",
                "GET /v1/cluster/grow/plan", "GET /v1/campus", "GET /v1/jobs", "GET /v1/jobs/j/devices",
                "GET /v1/files", "GET /v1/files/f",
                "GET /v1/losses", "GET /v1/cluster/spread", "GET /v1/usage", "GET /v1/quotas", "GET /v1/quotas/p",
                "GET /v1/listeners", "GET /v1/listeners/authorities", "GET /v1/issuers", "GET /v1/issuers/0a/crl",
                "GET /v1/erasure", "GET /v1/revocations", "GET /v1/devices/p/d/certificates"],
        "raoA": ["GET /v1/session", "GET /v1/openapi.json", "GET /v1/topics", "GET /v1/queues/alarms",
                 "GET /v1/streams", "GET /v1/consumer-groups"],
        "aoA": ["POST /v1/queues/alarms/messages", "POST /v1/queues/alarms/ack", "POST /v1/queues/plant-7/ack",
                "POST /v1/publish", "POST /v1/queues/alarms/nothing"],
        "oA": ["POST /v1/rules/backfills", "DELETE /v1/rules/backfills/1-1", "POST /v1/rules/backfills/1-1/resume",
               "POST /v1/queues/alarms2/ack", "POST /v1/queues/plan/nothing", "PUT /v1/rules", "POST /v1/rules/test",
               "PUT /v1/streams/s", "GET /v1/streams/s/records", "DELETE /v1/consumer-groups/g",
               "POST /v1/rules/activate", "PUT /v1/products/p", "POST /v1/products/p/rotate", "POST /v1/bans",
               "POST /v1/devices/import", "DELETE /v1/devices/p/d", "POST /v1/clients/a/kick", "POST /v1/traces",
               "GET /v1/devices/p/d/shadow", "POST /v1/devices/p/d/commands", "PUT /v1/jobs/j", "DELETE /v1/jobs/j",
               "PUT /v1/files/f", "PUT /v1/files/f/content", "GET /v1/files/f/content", "DELETE /v1/files/f",
               "GET /v1/folders", "PUT /v1/folders/f", "POST /v1/alarms/silences", "DELETE /v1/alarms/silences",
               "POST /v1/alarms",
               "DELETE /v1/retained/a", "POST /v1/sinks/a/retry", "POST /v1/rules/test/../activate",
               "POST /v1/sinks/a/pause", "POST /v1/sinks/a/resume", "DELETE /v1/losses",
               "POST /v1/devices/disable", "POST /v1/devices/enable", "POST /v1/devices/tag", "POST /v1/devices/delete",
               "POST /v1/devices/bind", "POST /v1/devices/unbind", "POST /v1/devices/p/d/bind",
               "POST /v1/devices/p/d/unbind",
               "POST /v1/devices/erase", "POST /v1/devices/p/d/erase",
               "POST /v1/devices/p/d/kick", "POST /v1/jobs/j/preview", "POST /v1/jobs/j/close",
               "POST /v1/devices/p/d/revoke", "POST /v1/devices/p/d/allow", "POST /v1/devices/p/d/enrolment-secret",
               "POST /v1/issuers/0a/use", "POST /v1/issuers/0a/retire", "POST /v1/revocations",
               "DELETE /v1/revocations/0a", "PUT /v1/quotas/p", "DELETE /v1/quotas/p"],
        "A": ["POST /v1/cluster/drain", "GET /v1/tokens", "POST /v1/tokens", "DELETE /v1/tokens/0a", "GET /v1/other",
              "PUT /v1/other", "GET /v1/productsx", "GET //v1/tokens", "GET /v1/%74okens",
              "GET /healthz/x", "POST /v1/cluster/grow", "POST /v1/cluster/grow/cancel", "POST /v1/cluster/replicas",
              "POST /v1/cluster/spread",
              "POST /v1/campus/follow", "POST /v1/campus/switch", "POST /v1/campus/promote", "POST /v1/campus/export"],
        "": ["POST /v1/backups", "GET /v1/backups/1"]}
    areas = {"rules": "POST /v1/rules/test", "products": "PUT /v1/products/p", "devices": "POST /v1/clients/ban/kick",
             "bans": "POST /v1/clients/a/ban", "queues": "POST /v1/queues/q/ack", "publish": "POST /v1/publish",
             "streams": "POST /v1/streams/s/records", "cluster": "POST /v1/cluster/drain"}
    with Hub(PROGRAM) as hub:
        def token(**wishes):
            return hub.post("/v1/tokens", wishes)[1]["token"]

        def may(text, request):
            status = ask(connection, *request.split(), {"nonsense": 1}, text)[0]
            assert status != 401, request
            return status != 403
        connection = connect(hub)
        tokens = {"r": token(role="read-only"), "a": token(role="app", queues=["alarms", "plant-*"], topics=["a"]),
                  "o": token(role="operator"), "A": token(role="admin")}
        for who, requests in cases.items():
            for request in requests:
                assert "".join(one for one, text in tokens.items() if may(text, request)) == who, request
        for area in areas:
            text = token(role="admin", areas=[area])
            assert [one for one, request in areas.items() if may(text, request)] == [area]
            assert may(text, "GET /v1/devices") and not may(text, "GET /v1/tokens")


def test_only_these_routes_are_for_strangers():
    with Hub(PROGRAM) as hub:
        connection = connect(hub)
        routes = [(method.upper(), path) for path, all_ in hub.read("/v1/openapi.json")["paths"].items()
                  for method in all_]
        let_in = {(method, path) for method, path in routes
                  if ask(connection, method, re.sub(r"{\w+}", "a", path), token="cw_none")[0] != 401}
    assert let_in == {("GET", "/healthz"), ("GET", "/livez"), ("GET", "/readyz"), ("POST", "/v1/session"),
                      ("DELETE", "/v1/session"), ("GET", "/v1/session/provider"), ("POST", "/v1/session/provider"),
                      ("PUT", "/v1/session/provider")}, let_in


def bytes_read(hub):
    return {(task / "comm").read_text().strip(): int((task / "io").read_text().split()[1])
            for task in Path(f"/proc/{hub.pid}/task").iterdir()
            if task.name == str(hub.pid) or (task / "comm").read_text().startswith("gateway-")}


def test_apps_are_served_on_every_loop():
    with Hub(PROGRAM, config=SEVERAL_LOOPS) as hub:
        made = hub.post("/v1/tokens", {"role": "app", "queues": ["q"]})[1]
        connections = [connect(hub) for _ in range(LOOPS)]
        for one in connections:
            assert ask(one, "POST", "/v1/queues/q/messages", {"payload": ""}, made["token"])[0] == 201
        before = bytes_read(hub)
        for one in connections:
            assert ask(one, "POST", "/v1/queues/q/messages", {"payload": "x" * 200_000}, made["token"])[0] == 201
        assert hub.send("DELETE", "/v1/tokens/" + made["id"], {})[0] == 200
        busy = sorted(name for name, count in bytes_read(hub).items() if count - before[name] >= 200_000)
        assert busy == [f"gateway-{number}" for number in range(LOOPS)], busy
        for number, one in enumerate(connections):
            assert ask(one, "POST", "/v1/queues/q/receive", {}, made["token"])[0] == 401
            assert ask(one, "PUT", f"/v1/queues/q{number}", {})[0] == 201
            assert ask(one, "GET", "/v1/cluster")[0] == 200
        metrics = hub.metrics()
        assert (metrics[TIMED], metrics['causeway_api_refused_total{reason="unknown"}']) == (4 * LOOPS, LOOPS)
        results = [one["action"] for one in hub.read("/v1/audit")["records"] if one.get("status") == 201]
        assert results[-LOOPS:] == [f"PUT /v1/queues/q{number}" for number in range(LOOPS)], results


def test_a_right_that_is_taken_away_ends_on_every_loop_at_once():
    with Hub(PROGRAM, config=SEVERAL_LOOPS) as hub:
        made = hub.post("/v1/tokens", {"role": "app", "queues": ["other"]})[1]
        connections = [connect(hub) for _ in range(LOOPS)]
        for rights, status in (({"token:" + made["id"]: ["send"]}, 201), ({}, 403)) * 5:
            assert ask(connections[0], "PUT", "/v1/queues/q", {"rights": rights})[0] in (200, 201)
            for one in reversed(connections):
                assert ask(one, "POST", "/v1/queues/q/messages", {"payload": ""}, made["token"])[0] == status


def test_requests_of_both_kinds_that_do_not_wait_keep_their_order():
    with Hub(PROGRAM, config=SEVERAL_LOOPS) as hub, socket.create_connection(("127.0.0.1", port_of(hub)), 60) as wire:
        pair = ('POST /v1/queues/q/messages HTTP/1.1\r\nHost: localhost\r\nContent-Length: 14\r\n\r\n{"payload":""}'
                'GET /v1/products HTTP/1.1\r\nHost: localhost\r\n\r\n')
        wire.sendall(pair.encode() * 50)
        wire.shutdown(socket.SHUT_WR)
        assert re.findall(rb"HTTP/1.1 (\d+)", wire.makefile("rb").read()) == [b"201", b"200"] * 50


def test_long_polls_on_every_loop_get_messages_and_hear_of_a_stop():
    def poll():
        for one in connections:
            one.request("POST", "/v1/queues/q/receive", '{"wait_s": 30}')
        # These go the same way behind them, one to each loop.
        assert [hub.get("/v1/queues/q")[0] for _ in range(LOOPS)] == [200] * LOOPS

    def payloads():
        return sorted(message["payload"] for one in connections for message in json.load(one.getresponse())["messages"])
    with Hub(PROGRAM, config=SEVERAL_LOOPS) as hub:
        assert hub.send("PUT", "/v1/queues/q", {})[0] == 201
        connections = [connect(hub) for _ in range(2 * LOOPS)]
        poll()
        sent = [str(number) for number in range(len(connections))]
        assert hub.post("/v1/queues/q/messages", {"messages": [{"payload": one} for one in sent]})[0] == 200
        assert payloads() == sent
        poll()
        assert hub.stop()[0] == 0
        assert payloads() == []


def test_tls_goes_with_its_connection_and_outlasts_a_new_certificate():
    with tempfile.TemporaryDirectory() as folder:
        certificates = Certificates(PROGRAM, folder)
        hub = Hub(PROGRAM, config={**SEVERAL_LOOPS, "api": {
            "bind": "127.0.0.1:0", "certificate": certificates.server[0], "private_key": certificates.server[1]}})
        hub.context = ssl.create_default_context(cafile=certificates.ca)
        with hub:
            connections = [connect(hub) for _ in range(LOOPS)]
            for _ in range(3):
                for one in connections:
                    assert ask(one, "GET", "/v1/products")[0] == 200
                    assert ask(one, "POST", "/v1/queues/q/messages", {"payload": "x" * 40_000})[0] == 201
            before = connections[0].sock.getpeercert(True)
            for file in certificates.server:
                Path(file).unlink()
            subprocess.run([PROGRAM, "cert", "issue-server", "--name", "127.0.0.1", "--dir", certificates.dir],
                           check=True, capture_output=True)

            def has_the_new_one():
                fresh = connect(hub)
                return (ask(fresh, "GET", "/v1/queues/q")[0] == 200 and fresh.sock is not None
                        and fresh.sock.getpeercert(True) != before)
            wait_until("an app is served with the new certificate", has_the_new_one)
            assert all(ask(one, "GET", "/v1/products")[0] == 200 for one in connections)


TESTS = [value for name, value in list(globals().items()) if name.startswith("test_")]
if __name__ == "__main__":
    run_tests([test for test in TESTS if not sys.argv[2:] or test.__name__ in sys.argv[2:]])
