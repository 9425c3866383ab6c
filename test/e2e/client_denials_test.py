"""Clients of mosquitto, HTTP and CoAP are denied at one node, and another node says who, what and why.

Usage: client_denials_test.py PROGRAM [TEST...]
"""
import base64
import contextlib
import http.client
import http.server
import json
import os
import socket
import subprocess
import sys
import threading
import time
from urllib.parse import quote

import paho.mqtt.client as paho

from auth_clients import Wire
from coap_clients import CON, POST, URI_PATH, URI_QUERY, encode
from local_cluster import STEADY_LEADERS, LocalCluster
from raw_client import connect_packet, packet, text
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
OPEN, DEVICES, USERS, BOTH, SERVICE, WEBSOCKET, HTTP, COAP = range(1883, 1891)
PASSWORD = "correct-horse"
PERMISSIONS = [{"effect": "deny", "action": "both", "topics": ["${product}/${device}/secret/#"]},
               {"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"], "qos": [0, 1]}]
LIMIT_S = 120


class AllowsAll(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        body = b'{"result": "allow"}'
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def eventually(attempt):
    """Repeats a scene or a question, since a change of leaders may spoil any one run of it."""
    until = time.monotonic() + LIMIT_S
    while True:
        try:
            return attempt()
        except (AssertionError, OSError, subprocess.TimeoutExpired):
            if time.monotonic() > until:
                raise
            time.sleep(0.1)


def put(path, body):
    def done():
        status, answer = cluster.node(1).send("PUT", "/v1/" + path, body)
        assert status in (200, 201), (status, answer)
    eventually(done)


def add_device(key):
    put(f"devices/{key}", {"password": PASSWORD})
    return key


def ask(client, what):
    status, answer = cluster.node(1).get(f"/v1/clients/{quote(client, safe='')}/{what}")
    assert status == 200 and not answer.get("missing_nodes"), answer
    return answer


def command(*words):
    said = subprocess.run([PROGRAM, "client", *words, "--api", cluster.node(3).api], capture_output=True, text=True)
    assert said.returncode == 0, said
    return " ".join(said.stdout.split())


def lines_at_terminal(*words):
    """A new terminal has no size, so the command takes it to have 80 columns."""
    ours, theirs = os.openpty()
    with subprocess.Popen([PROGRAM, "client", *words, "--api", cluster.node(3).api], stdout=theirs):
        os.close(theirs)
        shown = b""
        with open(ours, "rb", buffering=0) as terminal, contextlib.suppress(OSError):
            while part := terminal.read(4096):
                shown += part
    return shown.decode().splitlines()


def mosquitto(tool, user, *words, port=DEVICES):
    login = ["-u", user, "-P", PASSWORD] if user else []
    return [f"mosquitto_{tool}", "-h", cluster.node(2).host, "-p", str(port), *login, *words]


def publish(user, *words, port=DEVICES):
    return subprocess.run(mosquitto("pub", user, "-m", "x", *words, port=port), capture_output=True, timeout=30)


def explained(client, scene, *words):
    """The answer to `why` once it has all the words."""
    def attempt():
        scene()
        answer = ask(client, "why")
        assert all(one in answer["why"] for one in words), answer
        return answer
    answer = eventually(attempt)
    print("        " + answer["why"])
    return answer


def test_a_newcomer_without_a_client_id_has_left_before_anybody_asks():
    for version, protocol in ("mqttv311", "3.1.1"), ("mqttv5", "5.0"):
        for qos in 0, 1:
            key = add_device(f"thermo/{version}-{qos}")
            cause = "publish_denied" if (protocol, qos) == ("3.1.1", 1) else "disconnect"

            def attempt():
                publish(key, "-V", version, "-q", str(qos), "-t", "test")
                answer = ask(key, "why")
                assert answer["cause"] == cause and "denial" in answer, answer
                return answer
            answer = eventually(attempt)
            assert f"its publish to 'test' at QoS {qos} was denied: no permission of product thermo allows it" in (
                answer["why"]) and "`causeway product show thermo`" in answer["why"], answer
            event = answer["denial"]
            assert event["denied"] == {"action": "publish", "topic": "test", "qos": qos, "retain": False,
                                       "because": "not_allowed", "source": "product"}, event
            assert (event["node"], event["protocol"], answer["connected"]) == ("n2", protocol, False), answer
            assert event["identity"] == {"product": "thermo", "device": key.split("/")[1]}, event

            def in_words():
                shown = command("history", key)
                assert f"as device {key} with MQTT {protocol}" in shown and "publish to 'test'" in shown, shown
                assert "publish to 'test'" in command("why", event["client_id"])
                lines = lines_at_terminal("why", key)
                assert event["reason"] in " ".join(lines) and max(map(len, lines)) <= 80, lines
            eventually(in_words)
            fixed = explained(key, lambda: publish(key, "-q", "1", "-t", key), "DISCONNECT; start it again")
            assert "denial" not in fixed, fixed


def test_the_permission_is_named_for_publishes_subscriptions_and_wills():
    key = add_device("thermo/d1")
    explained(key, lambda: publish(key, "-i", key, "-t", f"{key}/secret/x"),
              "permission 1 of product thermo ('thermo/d1/secret/#') denies it", "allows it before that one")
    explained(key, lambda: publish(key, "-i", key, "-V", "mqttv5", "-q", "2", "-t", key),
              "permission 2 of product thermo ('thermo/d1/#') does not allow this QoS")
    explained(key, lambda: subprocess.run(mosquitto("sub", key, "-t", "thermo/+/up", "-E"), capture_output=True,
                                          timeout=30),
              "its subscription to 'thermo/+/up'", "allows only some of these topics", "a narrower filter")
    answer = explained(key, lambda: publish(key, "-t", key, "--will-topic", "gone"), "was refused", "will for 'gone'")
    assert (answer["cause"], answer["denial"]["denied"]["action"]) == ("will_denied", "will"), answer
    add_device("users/ann")
    explained("phone", lambda: publish("ann", "-i", "phone", "-t", "users/ann", "--will-topic", "gone", port=USERS),
              "(user users/ann, MQTT 3.1.1)", "DISCONNECT, but its will for 'gone'")


def test_a_client_without_a_name_is_found_in_the_list():
    def attempt():
        publish(None, "-t", "$SYS/mine", port=OPEN)
        assert "publish to '$SYS/mine' at QoS 0 was denied: only the hub" in command("denied")
        assert "$SYS/mine" not in command("refused")
    eventually(attempt)


def test_http_coap_and_websocket():
    host = cluster.node(2).host

    def by_http():
        login = base64.b64encode(f"thermo/http:{PASSWORD}".encode()).decode()
        with contextlib.closing(http.client.HTTPConnection(host, HTTP, timeout=30)) as connection:
            connection.request("POST", "/topics/test", "x", {"Authorization": "Basic " + login})
            assert connection.getresponse().status == 403

    def by_coap():
        options = [(URI_PATH, b"test"), (URI_QUERY, b"u=thermo/coap"), (URI_QUERY, f"p={PASSWORD}".encode())]
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as device:
            device.settimeout(30)
            device.sendto(encode(CON, POST, 1, b"1", options, b"x"), (host, COAP))
            device.recv(2048)

    def by_websocket():
        client = paho.Client(client_id="browser", transport="websockets")
        client.username_pw_set("thermo/ws", PASSWORD)
        client.on_connect = lambda *_: client.publish("test", "x", qos=1)
        client.connect(host, WEBSOCKET)
        while client.loop() == paho.MQTT_ERR_SUCCESS:
            pass
    for name, scene, words in (("http", by_http, "HTTP"), ("coap", by_coap, "CoAP"),
                               ("ws", by_websocket, "MQTT 3.1.1 over WebSocket")):
        explained(add_device(f"thermo/{name}"), scene, words, "publish to 'test'", "no permission of product thermo")


def test_a_device_that_is_online_under_an_id_of_its_own():
    key = add_device("thermo/d5")
    add_device("users/bob")
    with contextlib.ExitStack() as running:
        for user, client, port in (key, "own-id", DEVICES), ("bob", "tablet", USERS):
            topic = f"{key if port == DEVICES else 'users/bob'}/down"

            def logs_in():
                assert publish(user, "-q", "1", "-t", topic, port=port).returncode == 0
            eventually(logs_in)  # mosquitto_sub gives up if its first login is refused
            process = running.enter_context(
                subprocess.Popen(mosquitto("sub", user, "-i", client, "-V", "mqttv5", "-t", topic, port=port)))
            running.callback(process.kill)
        answer = explained(key, lambda: None, "has been connected to node n2 under the client id own-id", "MQTT 5.0")
        assert answer["connected"] and [one["client_id"] for one in answer["connections"]] == ["own-id"], answer
        assert "power" not in answer["why"], answer
        answer = explained("tablet", lambda: None, "has been connected to node n2 as users/bob")
        assert answer["connections"][0]["identity"]["user"] == "users/bob", answer

        def listed():
            shown = command("list", "--connected")
            assert "thermo/d5 - MQTT 5.0" in shown and "- users/bob MQTT 5.0" in shown, shown
        eventually(listed)


def test_a_flood_of_denials_leaves_others_in_the_history():
    quiet, loud = add_device("thermo/quiet"), add_device("thermo/loud")
    explained(quiet, lambda: publish(quiet, "-i", quiet, "-t", "once"), "publish to 'once'")

    def flood():
        with Wire(DEVICES, timeout=LIMIT_S, host=cluster.node(2).host) as wire:
            wire.send(connect_packet(loud, loud, PASSWORD, 4))
            assert wire.connack() == 0
            wire.send(b"".join(packet(0x30, text(f"no/{number}")) for number in range(50_000)) + b"\xc0\0")
            assert wire.receive()
    explained(loud, flood, "publish to 'no/49999'")
    assert "connected" in [one["kind"] for one in eventually(lambda: ask(loud, "history"))["events"]]
    explained(quiet, lambda: None, "publish to 'once'")


def test_refused_publishes_are_told_after_a_normal_disconnect():
    key = add_device("small/d1")
    put("quotas/small", {"retained_messages": 1})

    def scene():
        for topic in "ab":
            publish(key, "-i", key, "-V", "mqttv5", "-q", "1", "-r", "-t", f"{key}/{topic}")
    explained(key, scene, "DISCONNECT, but the hub was too full for", "see causeway usage")


def test_a_password_in_front_of_the_login_service():
    put("devices/outside/known", {})
    for key in "outside/known", "outside/stranger":
        answer = explained(key, lambda: publish(key, "-t", key, port=BOTH), "never asked the login service",
                           "has http and not password")
        assert answer["cause"] == "service_not_asked", answer
        explained(key, lambda: publish(key, "-t", key, port=SERVICE), "DISCONNECT")


def add_listeners(node):
    path = node.folder / "config.json"
    config = json.loads(path.read_text())
    closed = {**config["listeners"][0], "anonymous": False, "auth": ["password"]}
    config["listeners"] += [{**closed, **more, "bind": f"{node.host}:{port}"} for port, more in (
        (DEVICES, {}), (USERS, {"product": "users"}), (BOTH, {"auth": ["password", "http"]}),
        (SERVICE, {"auth": ["http"]}), (WEBSOCKET, {"type": "ws"}), (HTTP, {"protocol": "http"}),
        (COAP, {"protocol": "coap", "type": "udp", "prove_addresses": False}))]
    path.write_text(json.dumps(config))


if __name__ == "__main__":
    service = http.server.ThreadingHTTPServer(("127.0.0.1", 0), AllowsAll)
    threading.Thread(target=service.serve_forever, daemon=True).start()
    cluster = LocalCluster.fresh(PROGRAM, sets=1, overrides={
        **STEADY_LEADERS, "limits": {"loops": 2},
        "auth": {"identity_failures_max": 0, "address_failures_max": 0,
                 "http_url": f"http://127.0.0.1:{service.server_port}/"}})
    for member in cluster.nodes:
        add_listeners(member)
    with cluster:
        for product, settings in (("thermo", {"any_client_id": True}), ("users", {"filter_deliveries": True}),
                                  ("small", {}), ("outside", {"auth": ["password", "http"], "outside_logins": True})):
            put(f"products/{product}", {"auth": ["password"], "permissions": PERMISSIONS, **settings})
        run_tests(chosen_tests(sys.modules[__name__]), cluster)
