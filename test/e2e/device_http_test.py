"""Devices that publish by HTTP, with curl and Python's own client.

Usage: device_http_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import base64
import concurrent.futures
import contextlib
import gzip
import http.client
import itertools
import json
import socket
import subprocess
import sys
import tempfile
import threading

import auth_clients as auth
from auth_test import KEY, SECRET, act, issue, open_hub, put_device, put_product
from hub import wait_until
from local_cluster import LocalCluster
from rig.process import output_of
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
PATIENCE_S = 60
LOGIN = {"Authorization": "Basic " + base64.b64encode(b"thermo/d1:correct horse").decode()}
RULE = {"id": "all", "sql": "SELECT payload.n AS n FROM 'thermo/#'", "actions": [{"queue": {"name": "seen"}}]}


@contextlib.contextmanager
def devices(**limits):
    """Everything below thermo/ goes into the queue `seen`. hub.doors has the ports of MQTT, HTTP and HTTPS."""
    hub = open_hub(PROGRAM)
    plain, secure = hub.config["listeners"]
    hub.config["listeners"] = [plain, plain | {"protocol": "http"}, secure | {"protocol": "http"}]
    hub.config.setdefault("limits", {}).update(limits)
    hub.rules.mkdir()
    (hub.rules / "all.json").write_text(json.dumps(RULE))
    hub.config["rules_dir"] = str(hub.rules)
    with hub:
        hub.doors = [one["port"] for one in json.loads((hub.data / "ports.json").read_text())["listeners"]]
        put_product(hub)
        put_device(hub, "d1", password="correct horse")
        yield hub


def curl(port, path, *words, scheme="http"):
    url = f"{scheme}://localhost:{port}{path}"
    said = output_of("curl", "-sS", "--noproxy", "*", "-w", " %{http_code}", *words, url)
    body, _, status = said.rpartition(" ")
    return int(status), json.loads(body)


def post(connection, path, body, headers=LOGIN):
    connection.request("POST", path, body, headers)
    response = connection.getresponse()
    return response.status, json.loads(response.read())


def seen(node):
    got = []
    while messages := node.post("/v1/queues/seen/receive", {"max": 256})[1]["messages"]:
        got += [json.loads(one["payload"])["n"] for one in messages]
    return got


def test_every_login_that_fits():
    with devices() as hub:
        mqtt, plain, secure = hub.doors
        path, numbers = "/topics/thermo/d1/up/t", itertools.count()
        own = auth.Wire(mqtt)
        own.send(auth.connect_packet("thermo/d1", "thermo/d1", "correct horse"))
        assert own.connack() == 0

        def status(*words, port=plain, scheme="http"):
            return curl(port, path, "-d", json.dumps({"n": next(numbers)}), *words, scheme=scheme)[0]
        certificate, key, _ = issue(hub, "thermo/d1")
        token = auth.token(KEY, header={"kid": "k1"}, sub="thermo/d1", iss="me", aud="hub")
        assert status("-u", "thermo/d1:correct horse") == 200
        assert status("-u", "thermo/d1:correct horse", "--anyauth") == 200
        assert status("-H", f"Authorization: Bearer {token}") == 200
        assert status("-u", ":".join(auth.signed("thermo/d1/http", SECRET))) == 200
        assert status("--cacert", hub.certificates.ca, "--cert", certificate, "--key", key, port=secure,
                      scheme="https") == 200
        assert (status(), status("-u", "thermo/d1:wrong")) == (401, 401)
        assert curl(plain, "/topics/thermo/d2/up/t", "-d", "{}", "-u", "thermo/d1:correct horse")[0] == 403
        assert seen(hub) == [0, 1, 2, 3, 4]
        assert hub.read("/v1/clients/thermo%2Fd1")["connected"], "its MQTT session is not touched"
        act(hub, "d1", "disable")
        wait_until("it is shut out", lambda: status("-u", "thermo/d1:correct horse") == 403)


def test_a_connection_is_a_client_like_any_other():
    with devices(receive_maximum=10) as hub:
        connection = http.client.HTTPConnection("127.0.0.1", hub.doors[1], timeout=PATIENCE_S)
        batch = [{"topic": f"thermo/d1/up/{n % 3}", "payload": json.dumps({"n": n})} for n in range(1000)]
        assert post(connection, "/batch", json.dumps(batch)) == (200, {"statuses": [200] * 1000})
        assert seen(hub) == list(range(1000))
        status, answer = post(connection, "/batch", json.dumps([batch[0], batch[1] | {"topic": "other"}]))
        assert (status, answer["statuses"]) == (403, [200, 403]), answer
        assert post(connection, "/topics/thermo/d1/up/t", iter([b'{"n"', b": 7}"]))[0] == 200  # in chunks
        assert seen(hub) == [0, 7]
        listed = output_of(PROGRAM, "client", "list", "--json", "--api", hub.api)
        assert '"protocol":"http"' in listed.replace(" ", ""), listed
        assert post(connection, "/topics/thermo/d1/up/%23", "{}")[0] == 400
        wait_until("the history tells", lambda: "the topic must be" in subprocess.run(
            [PROGRAM, "client", "history", "thermo/d1", "--api", hub.api], capture_output=True, text=True).stdout)


def test_clients_that_do_not_wait_or_do_not_finish():
    with devices(connect_timeout_s=3) as hub:
        def request(number, more=""):
            body = json.dumps({"n": number})
            return (f"POST /topics/thermo/d1/up/t HTTP/1.1\r\nHost: h\r\nAuthorization: {LOGIN['Authorization']}\r\n"
                    f"{more}Content-Length: {len(body)}\r\n\r\n{body}").encode()

        def all_of(data, half_close=False):
            with socket.create_connection(("127.0.0.1", hub.doors[1]), PATIENCE_S) as client, \
                    concurrent.futures.ThreadPoolExecutor(1) as reader:
                read = reader.submit(client.makefile("rb").read)
                client.sendall(data)
                if half_close:
                    client.shutdown(socket.SHUT_WR)
                return read.result()
        assert all_of(b"".join(map(request, range(3000))), True).count(b"HTTP/1.1 200") == 3000
        assert all_of(request(3000, "Connection: close\r\n") + request(-1)).count(b"HTTP/1.1 ") == 1
        assert all_of(request(3001), True).startswith(b"HTTP/1.1 200")
        assert all_of(request(-1)[:-1]) == b""
        assert seen(hub) == list(range(3002))
        large = hub.folder / "large"
        large.write_bytes(b" " * (3 << 20))
        assert curl(hub.doors[1], "/topics/t", "--data-binary", f"@{large}")[0] == 413
        wait_until("all have gone", lambda: hub.metrics()["causeway_connections"] == 0)


def test_line_ends_behind_bodies_and_packed_bodies():
    with devices() as hub:
        connection = http.client.HTTPConnection("127.0.0.1", hub.doors[1], timeout=PATIENCE_S)
        path, packed = "/topics/thermo/d1/up/t", LOGIN | {"Content-Encoding": "gzip"}
        for number in 0, 1:
            assert post(connection, path, json.dumps({"n": number}))[0] == 200
            connection.sock.sendall(b"\r\n")
        assert post(connection, path, gzip.compress(b'{"n": 2}'), packed)[0] == 200
        batch = json.dumps([{"topic": "thermo/d1/up/t", "payload": '{"n": 3}'}])
        assert post(connection, "/batch", gzip.compress(batch.encode()), packed)[0] == 200
        assert seen(hub) == [0, 1, 2, 3]
        assert post(connection, path, gzip.compress(bytes(100 << 20)), packed)[0] == 413
        assert post(connection, path, b"{}", packed)[0] == 400


def test_nothing_acknowledged_is_lost_when_leaders_are_killed():
    with tempfile.TemporaryDirectory() as rules:
        with open(f"{rules}/all.json", "w") as file:
            json.dump(RULE, file)
        cluster = LocalCluster.fresh(PROGRAM, 3, 2, rules)
        for node in cluster.nodes:
            config = json.loads((node.folder / "config.json").read_text())
            config["listeners"].append({"protocol": "http", "bind": f"{node.host}:8081", "anonymous": True})
            (node.folder / "config.json").write_text(json.dumps(config))
        acknowledged, numbers, over = [], itertools.count(), threading.Event()

        def publish(name):
            for node in itertools.takewhile(lambda _: not over.wait(0.05), itertools.cycle(cluster.nodes)):
                with contextlib.suppress(OSError, http.client.HTTPException), contextlib.closing(
                        http.client.HTTPConnection(node.host, 8081, timeout=PATIENCE_S)) as connection:
                    for number in itertools.islice(numbers, 20):
                        if post(connection, f"/topics/thermo/{name}", json.dumps({"n": number}), {})[0] == 200:
                            acknowledged.append(number)

        def await_progress():
            mark = len(acknowledged) + 200
            wait_until("the devices go on", lambda: len(acknowledged) > mark, PATIENCE_S)
        with cluster, concurrent.futures.ThreadPoolExecutor(4) as pool:
            running = [pool.submit(publish, name) for name in "abcd"]
            try:
                for number in (1, 2):
                    await_progress()
                    cluster.leader_of(number).kill()
                    await_progress()
                    cluster.heal(PATIENCE_S)
            finally:
                over.set()
            for one in running:
                one.result()
            assert set(acknowledged) <= set(seen(cluster.node(1)))


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
