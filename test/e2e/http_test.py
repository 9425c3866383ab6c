"""HTTP in both directions: what the API makes of requests, and what the hub asks of others: sinks and the callback
of logins.

Usage: http_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import http.client
import socket
import subprocess
import sys

from auth_clients import connect_code
from client import Client
from hub import Hook, Hub, wait_until
from runner import run_tests

PROGRAM = sys.argv[1]

RESOURCES = {
    "GET": ["/healthz", "/metrics", "/v1/queues", "/v1/memory", "/v1/cluster", "/v1/audit", "/v1/rules/metrics",
            "/v1/products",
            "/v1/devices"],
    "POST": ["/v1/publish", "/v1/queues/q/receive", "/v1/queues/q/ack", "/v1/cluster/transfer",
             "/v1/cluster/drain", "/v1/cluster/remove", "/v1/cluster/move-address", "/v1/rules/activate",
             "/v1/rules/test",
             "/v1/devices/import", "/v1/devices/p/d/rotate"],
    "GET PUT": ["/v1/rules"],
    "GET POST": ["/v1/tokens"],
    "GET PUT PATCH DELETE": ["/v1/queues/q"],
    "GET PUT DELETE": ["/v1/products/p", "/v1/devices/p/d"],
    "GET POST DELETE": ["/v1/bans", "/v1/queues/q/messages"],
    "DELETE": ["/v1/tokens/t"],
}


def ask(hub, method, path):
    """(status, what Allow says)"""
    connection = http.client.HTTPConnection(hub.api.split("//")[1], timeout=30)
    connection.request(method, path)
    answer = connection.getresponse()
    answer.read()
    connection.close()
    return answer.status, set((answer.headers["Allow"] or "").replace(" ", "").split(",")) - {""}


def test_a_resource_says_its_methods():
    with Hub(PROGRAM) as hub:
        for methods, paths in RESOURCES.items():
            known = set(methods.split())
            allow = known | {"OPTIONS"} | ({"HEAD"} if "GET" in known else set())
            for path in paths:
                assert ask(hub, "OPTIONS", path) == (204, allow), (path, ask(hub, "OPTIONS", path))
                for method in {"GET", "POST", "PUT", "DELETE", "PATCH"} - known:
                    assert ask(hub, method, path) == (405, allow), (method, path, ask(hub, method, path))
        assert ask(hub, "HEAD", "/healthz")[0] == 200
        assert ask(hub, "GET", "/v1/nothing")[0] == 404


def first_line(port, request):
    with socket.create_connection(("127.0.0.1", port), timeout=30) as stream:
        stream.sendall(request)
        return stream.makefile("rb").readline()


def test_a_request_names_its_host():
    with Hub(PROGRAM) as hub:
        port = int(hub.api.rpartition(":")[2])
        assert b" 400 " in first_line(port, b"GET /healthz HTTP/1.1\r\n\r\n")
        assert b" 400 " in first_line(port, b"GET /healthz HTTP/1.1\r\nHost: localhost\r\nHost: localhost\r\n\r\n")
        assert b" 200 " in first_line(port, b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        assert b" 200 " in first_line(port, b"GET /healthz HTTP/1.0\r\n\r\n")


def test_the_address_of_the_api_as_people_write_it():
    with Hub(PROGRAM) as hub:
        hub.post("/v1/queues/jobs/messages", {"payload": "one"})
        for api in (hub.api, hub.api + "/", hub.api.removeprefix("http://")):
            for command in (["queue", "list"], ["cluster", "status"], ["rules", "status"],
                            ["bench", "mem", "--sessions", "2", "--steps", "2", "--settle", "0", "--port",
                             str(hub.tcp)]):
                done = subprocess.run([PROGRAM, *command, "--api", api], capture_output=True, text=True, timeout=60)
                assert done.returncode == 0, (api, command, done)
        done = subprocess.run([PROGRAM, "queue", "list", "--api", "ftp://hub"], capture_output=True, text=True,
                              timeout=60)
        assert done.returncode == 2 and "ftp://hub" in done.stderr, done


def test_what_a_sink_gives_up_is_in_the_log():
    hooks = {f"s{status}": Hook(lambda calls, status=status: status) for status in (403, 404, 301)}
    sinks = [{"sink": name, "type": "http", "url": hook.url + "/in?key=do-not-tell", "retry": {"max_attempts": 5},
              "headers": {"Authorization": "Bearer do-not-tell"}}
             for name, hook in hooks.items()]
    rule = {"id": "r", "sql": "SELECT VALUE payload FROM 'in'", "actions": [{"http": {"sink": name}} for name in hooks]}
    with Hub(PROGRAM, [*sinks, rule]) as hub:
        publisher = Client().connect(hub)
        for number in range(3):
            publisher.publish("in", str(number))
        wait_until("all are asked", lambda: all(len(hook.calls) == 3 for hook in hooks.values()))

        def lines(name):
            return [line for line in hub.log_text().splitlines() if f"sink {name}: gave up" in line]
        wait_until("all are told", lambda: all(lines(name) for name in hooks))
        for name, hook in hooks.items():
            assert len(lines(name)) == 1, lines(name)
            assert f"http {name[1:]}" in lines(name)[0] and hook.url + "/…" in lines(name)[0], lines(name)
        assert "do-not-tell" not in hub.log_text()


def test_a_receiver_that_refuses_everything_loses_nothing():
    """The sinks have default settings. An odd delivery is given up once another has gone in."""
    broken = [True]
    hooks = {f"s{status}": Hook(lambda calls, status=status: status if broken else 200) for status in (401, 404, 308)}
    picky = Hook(lambda calls: 400 if picky.calls[calls - 1][1] == "0" else 200)
    sinks = [{"sink": name, "url": hook.url} for name, hook in hooks.items()]
    sinks.append({"sink": "picky", "url": picky.url, "max_in_flight": 1})
    rule = {"id": "r", "sql": "SELECT VALUE payload FROM 'in'",
            "actions": [{"http": {"sink": one["sink"]}} for one in sinks]}
    with Hub(PROGRAM, [*sinks, rule]) as hub:
        def ends(name, count):
            said = wait_until(name, lambda: (one := hub.read(f"/v1/sinks/{name}"))["backlog"] == count and one, 120)
            return said["state"], said["delivered"], said["dead_lettered"]
        publisher = Client().connect(hub)
        for number in range(100):
            publisher.publish("in", str(number))
        assert ends("picky", 0) == ("ok", 99, 1)
        for name in hooks:
            hub.await_logged(f"sink {name}: nothing gets through, deliveries wait: http {name[1:]}")
            assert ends(name, 100) == ("failing", 0, 0)
        broken.clear()
        for name in hooks:
            assert ends(name, 0) == ("ok", 100, 0)


def test_what_the_hub_asks_does_not_go_through_a_proxy():
    proxy, door, sink = Hook(), Hook(), Hook()
    names = ("http_proxy", "https_proxy", "all_proxy", "HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY")
    rules = [{"sink": "s", "type": "http", "url": sink.url},
             {"id": "r", "sql": "SELECT VALUE payload FROM 'in'", "actions": [{"http": {"sink": "s"}}]}]
    hub = Hub(PROGRAM, rules, config={"auth": {"http_url": door.url + "/may"}},
              environment={"no_proxy": "", "NO_PROXY": "", **{name: proxy.url for name in names}})
    hub.config["listeners"] = [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["http"]}]
    with hub:
        assert connect_code(hub.tcp, "c", "ann", "open sesame") == 0x88
        assert len(door.calls) == 1 and "open sesame" in door.calls[0][1], door.calls
        assert "open sesame" not in hub.await_logged("auth.http_url: " + door.url)
        assert hub.post("/v1/publish", {"topic": "in", "payload": "1"})[0] == 200
        wait_until("the sink is asked", lambda: sink.calls)
        done = subprocess.run([PROGRAM, "queue", "list", "--api", hub.api], capture_output=True, text=True, timeout=60,
                              env=hub.environment)
        assert done.returncode == 0, done
        assert not proxy.calls, proxy.calls


TESTS = [value for name, value in list(globals().items()) if name.startswith("test_")]
if __name__ == "__main__":
    run_tests([test for test in TESTS if not sys.argv[2:] or test.__name__ in sys.argv[2:]])
