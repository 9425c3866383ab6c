"""Devices that speak CoAP, with real clients, and their shadows and commands by HTTP.

Usage: coap_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import concurrent.futures
import contextlib
import itertools
import json
import os
import re
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

import auth_clients as auth
from auth_test import KEY as TOKEN_KEY, SECRET, act, issue, open_hub, put_device, put_product
from coap_clients import (ACK, BLOCK1, CON, ECHO, GET, LOCATION_PATH, MAX_AGE, NO_RESPONSE, NON, OBSERVE, PATIENCE_S,
                          POST, RST, URI_QUERY, Bare, NoResponse, decode, encode, open_client, relay_of)
from device_http_test import RULE, curl
from hub import Hub, wait_until
from local_cluster import LocalCluster
from rig.cluster import Node
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
OPENSSL, GNUTLS, AIOCOAP, GO = CLIENTS = "coap-client-openssl", "coap-client-gnutls", "aiocoap", "go-coap"
CALIFORNIUM, NODE = "californium", "node-coap"
KEY = "correct-horse-16"  # aiocoap's DTLS takes no longer one
AUTH = {"identity_failures_max": 0, "address_failures_max": 0}
UPLINK = RULE | {"sql": "SELECT payload.n AS n FROM 'thermo/+/up/#'"}
LARGE = "".join(f"{number:04}." for number in range(700))  # four blocks


def by_key(device):
    return {"IDENTITY": f"thermo/{device}", "KEY": KEY}


def by_password(device):
    return {"QUERY": f"?u=thermo/{device}&p={KEY}"}


def by_certificate(hub, device):
    certificate, key, _ = issue(hub, f"thermo/{device}")
    return {"CA": hub.certificates.ca, "CERTIFICATE": certificate, "PRIVATE_KEY": key}


def register(api, *names):
    put_product(api, shadows=True, commands=True)
    for name in names:
        put_device(api, name, secrets=[KEY], password=KEY)


@contextlib.contextmanager
def devices(*names, timeout_s=PATIENCE_S, **more):
    """What they publish goes into the queue `seen`. hub.udp has the defaults, and hub.strict proves all addresses."""
    hub = Hub(PROGRAM, [UPLINK], {"auth": AUTH, "limits": {"loops": 1, "connect_timeout_s": timeout_s}})
    hub.with_tls(verify="optional", anonymous=False, auth=["x509", "psk", "password"], protocol="coap", type="dtls")
    plain = {"protocol": "coap", "type": "udp", "bind": "127.0.0.1:0", "auth": ["password"]}
    hub.config["listeners"] = [hub.config["listeners"][1] | {"client_ca": hub.certificates.ca} | more, plain,
                               plain | {"prove_addresses": False}, plain | {"protocol": "http", "type": "tcp"},
                               plain | {"prove_addresses": True},
                               {"protocol": "coap", "type": "udp", "bind": "127.0.0.1:0", "anonymous": True}]
    with hub:
        ports = json.loads((hub.data / "ports.json").read_text())["listeners"]
        hub.dtls, hub.udp, hub.trusting, hub.http, hub.strict, hub.open = (one["port"] for one in ports)
        register(hub, *names)
        yield hub


def client_of(hub, name, credentials, port=None, **more):
    port = port or hub.dtls
    scheme = "coap" if port in (hub.udp, hub.trusting, hub.strict) else "coaps"
    return open_client(name, hub.folder, f"{scheme}://127.0.0.1:{port}", credentials, **more)


def bare(hub, device="d1"):
    return Bare(hub.trusting, by_password(device)["QUERY"])


def tell(api, topic, payload, **more):
    status, answer = api.post("/v1/publish", {"topic": topic, "payload": payload, "qos": 1, **more})
    assert status == 200, answer


def seen(api, awaited=()):
    """Empties the queue. In a cluster a message may still be on its way to the queue's set."""
    got = []

    def has_all():
        got.extend(json.loads(payload)["n"] for payload in api.drain_queue("seen"))
        return set(awaited) <= set(got)
    wait_until("all that was acknowledged is in the queue", has_all, PATIENCE_S)
    return got


def cli(hub, *words):
    return subprocess.run([PROGRAM, *words, "--api", hub.api], capture_output=True, text=True).stdout


def use_shadow_and_command(api, device, request, changed, content):
    """`request` gives a status and a payload. `changed` and `content` are the statuses of a good POST and GET."""
    def ask(method, path, body=None):
        status, text = request(method, f"thermo/{device}/{path}", "" if body is None else json.dumps(body))
        status = str(status).replace(".", "")
        return status, json.loads(text) if status < "4" else text
    record = f"/v1/devices/thermo/{device}"
    assert ask("get", "$shadow")[0] == "404"
    status, accepted = ask("post", "$shadow/update", {"state": {"reported": {"text": LARGE}}})
    assert (status, accepted["version"], accepted["state"]) == (changed, 1, {"reported": {"text": LARGE}}), accepted
    assert api.send("PATCH", record + "/shadow", {"state": {"desired": {"t": 20}}})[0] == 200
    status, shadow = ask("get", "$shadow")
    assert (status, shadow["state"]["reported"], shadow["state"]["delta"]) == (content, {"text": LARGE}, {"t": 20})
    assert ask("post", "$shadow/update", {"state": {"reported": {"t": 20}}, "version": 1})[0] == "409"
    assert api.post(record + "/commands", {"name": "reboot", "id": "c1", "wait_s": 0})[1]["state"] == "pending"
    status, waiting = ask("get", "$commands")
    assert (status, [(one["id"], one["name"]) for one in waiting["commands"]]) == (content, [("c1", "reboot")])
    assert ask("post", "$commands/c1/succeeded", {"up_s": 3})[0] == changed
    assert ask("post", "$commands/c1/failed", {})[0] == "409"
    command = api.read(record + "/commands/c1")
    assert (command["state"], command["result"]) == ("succeeded", {"up_s": 3}), command


def use(api, client, device):
    """All that a device ordinarily does."""
    own = f"thermo/{device}"
    assert client.request("post", f"{own}/up/t", '{"n": "a"}')[0] == "2.04"
    assert client.request("post", f"ps/{own}/up/t", json.dumps({"text": LARGE, "n": "b"}))[0] == "2.04"
    assert client.request("post", "thermo/other/up/t", '{"n": "c"}')[0] == "4.03"
    assert client.request("post", f"{own}/$shadow/update/accepted", "{}")[0] == "4.03"
    assert [n for n in seen(api, "ab") if isinstance(n, str)] == ["a", "b"]
    use_shadow_and_command(api, device, client.request, "204", "205")
    tell(api, f"{own}/down/a", "kept", retain=True)
    client.observe(f"{own}/down/%23")
    expected = "kept"
    for payload in ("small", LARGE, "last"):
        wait_until(f"{len(expected)} notified bytes", lambda: client.heard() == expected, PATIENCE_S)
        tell(api, f"{own}/down/b", payload)
        expected += payload
    client.observe(f"{own}/$commands/+/request")
    assert api.post(f"/v1/devices/{own}/commands", {"name": "blink", "wait_s": 0})[1]["state"] == "pending"
    wait_until("the command is notified", lambda: '"blink"' in client.heard() and "last" in client.heard(), PATIENCE_S)


def use_each_way(name, *ways):
    """A way is a scheme of DTLS or the name of a port of UDP, and has a device of that name."""
    with devices(*ways) as hub:
        for way in ways:
            login = by_key(way) if way == "psk" else by_certificate(hub, way) if way == "x509" else by_password(way)
            with client_of(hub, name, login, getattr(hub, way, None)) as client:
                use(hub, client, way)


def test_libcoap_with_a_key():
    use_each_way(OPENSSL, "psk")


def test_libcoap_in_the_other_ways():
    use_each_way(OPENSSL, "x509", "udp", "strict")
    use_each_way(GNUTLS, "psk", "x509")


def test_aiocoap():
    use_each_way(AIOCOAP, "psk", "trusting")


def test_go_coap():
    use_each_way(GO, "psk", "x509", "trusting")


def test_californium():
    use_each_way(CALIFORNIUM, "psk", "trusting")


def test_libraries_publish_and_upload_with_the_defaults():
    with devices(AIOCOAP, GO, CALIFORNIUM, NODE) as hub:
        for name in AIOCOAP, GO, CALIFORNIUM, NODE:
            with client_of(hub, name, by_password(name), hub.udp) as client:
                path = f"thermo/{name}/up/t"
                assert client.request("post", path, '{"n": 1}')[0] == "2.04" and seen(hub) == [1], name
                if name == GO:
                    continue
                values = ["a" * 3000, "b" * 3000]
                codes = client.request("race", path, "\t".join(json.dumps({"n": one}) for one in values))[0].split(",")
                taken = [one for one, code in zip(values, codes) if code == "2.04"]
                assert taken and sorted(seen(hub)) == taken, (name, codes)
                code, words = client.request("observe", f"thermo/{name}/down/a")
                assert code == "4.01" and "prove_addresses" in words, (name, code, words)
        wait_until("the operator is told", lambda: "Echo" in cli(hub, "client", "why", f"thermo/{NODE}"))
        assert "prove_addresses" in hub.log_text()


def test_libraries_observe_beyond_max_age():
    """With FIVE_MINUTES=1 in the environment, Max-Age is the default."""
    max_age_s, limits = (300, {}) if os.environ.get("FIVE_MINUTES") else (20, {"coap_idle_s": 20})
    ways = [(CALIFORNIUM, "psk"), (CALIFORNIUM, "trusting"), (AIOCOAP, "psk"), (NODE, "trusting")]
    with devices(*map("-".join, ways)) as hub, contextlib.ExitStack() as stack:
        put_product(hub, shadows=True, limits=limits)
        clients = {}
        for name, way in ways:
            device = f"{name}-{way}"
            client = clients[device] = stack.enter_context(client_of(
                hub, name, by_key(device) if way == "psk" else by_password(device), getattr(hub, way, None)))
            tell(hub, f"thermo/{device}/down/a", "kept", retain=True)
            assert client.request("observe", f"thermo/{device}/down/a") == ("2.05", "kept"), device
            assert client.request("observe", f"thermo/{device}/$shadow") == ("2.05", "{}"), device
        time.sleep(max_age_s + 10)  # The hub pings meanwhile, and Californium renews.
        for device, client in clients.items():
            assert [] not in client.relay.lines("note") and not client.relay.lines("end"), device
            tell(hub, f"thermo/{device}/down/a", "later")
            hub.send("PATCH", f"/v1/devices/thermo/{device}/shadow", {"state": {"desired": {"t": 20}}})
            wait_until(f"{device} hears both", lambda: "later" in client.heard() and '"delta"' in client.heard())


def test_an_observation_begins_with_the_state():
    with devices("d1") as hub, bare(hub) as device:
        def observe(path):
            reply = device.ask(GET, f"thermo/d1/{path}", options=[(OBSERVE, b"")])
            assert (reply.code, reply.options[MAX_AGE]) == ("2.05", [(300).to_bytes(2, "big")]), reply
            return reply.payload
        tell(hub, "thermo/d1/down/a", "kept", retain=True)
        assert [observe(path) for path in ("down/a", "down/a", "down/b", "$shadow")] == [b"kept", b"kept", b"", b"{}"]
        shadow = "/v1/devices/thermo/d1/shadow"
        hub.send("PATCH", shadow, {"state": {"desired": {"t": 20}}})
        assert json.loads(device.response().payload)["state"]["delta"] == {"t": 20}
        assert json.loads(observe("$shadow"))["version"] == 1
        hub.send("DELETE", shadow, None)
        assert device.response().payload == b"{}"
        assert json.loads(observe("$commands"))["commands"] == []
        hub.post("/v1/devices/thermo/d1/commands", {"name": "reboot", "wait_s": 0})
        assert [one["name"] for one in json.loads(device.response().payload)["commands"]] == ["reboot"]


def test_a_port_goes_to_another_device_and_a_product_says_how_long_one_is_kept():
    with devices("d1", "d2") as hub, Bare(hub.udp, by_password("d1")["QUERY"]) as port, bare(hub, "d2") as other:
        assert port.ask(POST, "thermo/d1/up/t", '{"n": 1}').code == "2.04"
        port.login = other.login
        assert port.ask(POST, "thermo/d2/up/t", '{"n": 0}').code == "4.01", "the first may still be there"
        put_product(hub, limits={"coap_idle_s": 2})
        wait_until("its port is free", lambda: port.ask(POST, "thermo/d2/up/t", '{"n": 2}').code == "2.04", 60, 1)
        assert seen(hub) == [1, 2]
        wait_until("it is forgotten", lambda: hub.metrics()["causeway_connections"] == 0, 60)


def openssl_session(hub, key, *words):
    """What s_client says of its handshake."""
    return subprocess.run(["openssl", "s_client", "-dtls1_2", "-connect", f"127.0.0.1:{hub.dtls}",
                           "-psk_identity", "thermo/d1", "-psk", key.encode().hex(), *words],
                          input="", capture_output=True, text=True, timeout=PATIENCE_S).stdout


def test_a_session_of_a_key_resumes_while_that_is_the_key():
    with devices("d1") as hub:
        for form in [], ["-no_ticket"]:
            put_device(hub, "d1", secrets=[KEY])
            file = str(hub.folder / "session")
            assert "New, " in openssl_session(hub, KEY, "-sess_out", file, *form)
            for _ in range(2):
                assert "Reused, " in openssl_session(hub, "not asked for", "-sess_in", file, *form), form
            put_device(hub, "d1", secrets=["another-horse-16"])
            assert "Reused, " not in openssl_session(hub, KEY, "-sess_in", file, *form)
            assert "New, " in openssl_session(hub, "another-horse-16", "-sess_in", file, *form)
        with client_of(hub, CALIFORNIUM, by_key("d1") | {"KEY": "another-horse-16"}) as client:
            assert [client.request(how, "thermo/d1/up/t", '{"n": 1}')[0] for how in ("post", "resume")] == ["2.04"] * 2
            wait_until("all are counted", lambda: hub.metrics()["causeway_tls_resumed_total"] == 5)


def test_a_resumed_session_has_its_own_identity_whatever_the_hello_names():
    with devices("d1", "d2") as hub:
        put_device(hub, "d2", secrets=["another-horse-16"])
        file = str(hub.folder / "session")
        assert "New, " in openssl_session(hub, KEY, "-sess_out", file, "-no_ticket")
        text = subprocess.check_output(["openssl", "sess_id", "-in", file, "-text", "-noout"], text=True)
        session = bytes.fromhex(re.search(r"Session-ID: (\w+)", text)[1])
        suite = {"ECDHE-PSK-CHACHA20-POLY1305": b"\xcc\xac"}[re.search(r"Cipher +: (\S+)", text)[1]]
        identities = b"\0\x09thermo/d2" + bytes(4)
        named = len(identities).to_bytes(2, "big") + identities + b"\0\x21\x20" + bytes(32)
        extensions = b"\0\x17\0\0" + b"\0\x2d\0\2\1\1" + b"\0\x29" + len(named).to_bytes(2, "big") + named

        def is_resumed():
            with Bare(hub.dtls) as client:
                client.send(client_hello(b"", session, suite, extensions))
                client.send(client_hello(client.recv(2048)[28:], session, suite, extensions))
                return session in client.recv(2048)
        assert is_resumed()
        put_device(hub, "d1", secrets=["a-third-horse-16"])
        assert not is_resumed(), "the key of d2 must not stand in for that of d1"


def test_a_handshake_with_round_trips_of_eleven_seconds():
    with devices("d1", timeout_s=10) as hub, bad_line(hub.dtls, None, 11) as port, \
            client_of(hub, GO, by_key("d1"), port, patience_s=120) as client:
        assert client.request("post", "thermo/d1/up/t", '{"n": 1}')[0] == "2.04"


def test_a_shadow_and_a_command_by_http():
    with devices("d1", "d2") as hub:
        def request(method, path, payload=""):
            status, answer = curl(hub.http, f"/topics/{path}", "-u", f"thermo/d1:{KEY}",
                                  *(["-d", payload] if method == "post" else []))
            return status, json.dumps(answer)
        use_shadow_and_command(hub, "d1", request, "200", "200")
        assert request("get", "thermo/d2/$shadow")[0] == 403
        assert request("get", "thermo/d1/up/t")[0] == 405


def test_logins_in_the_query():
    hub = open_hub(PROGRAM)
    hub.config["listeners"][0].update(protocol="coap", type="udp", prove_addresses=False)
    with hub:
        put_product(hub)
        put_device(hub, "d1")
        port = json.loads((hub.data / "ports.json").read_text())["listeners"][0]["port"]
        token = auth.token(TOKEN_KEY, header={"kid": "k1"}, sub="thermo/d1", iss="me", aud="hub")
        user, signature = auth.signed("thermo/d1/coap", SECRET)
        with Bare(port, f"p={token}") as one, Bare(port, f"u={user}&p={signature}") as two:
            assert one.ask(POST, "thermo/d1/up/t").code == two.ask(POST, "thermo/d1/up/t").code == "2.04"
            one.login = []
            assert one.ask(POST, "thermo/d1/up/t").code == "4.01", "anybody can send from its address"


def test_a_plain_get_reads_the_retained_message():
    with devices("d1", "d2") as hub:
        tell(hub, "thermo/d1/down/config", '{"every_s": 60}', retain=True, content_type="application/json")
        tell(hub, "thermo/d1/down/large", LARGE, retain=True)
        tell(hub, "thermo/d2/down/config", "of another", retain=True)
        with client_of(hub, OPENSSL, by_key("d1")) as client:
            assert client.request("get", "thermo/d1/down/config") == ("2.05", '{"every_s": 60}')
            assert client.request("get", "thermo/d1/down/large") == ("2.05", LARGE)
            assert client.request("get", "thermo/d1/down/none")[0] == "4.04"
            assert client.request("get", "thermo/d1/down/%23")[0] == "4.00"
            assert client.request("get", "thermo/d2/down/config")[0] == "4.03"
            assert client.request("get", "thermo/d2/down/none")[0] == "4.03", "nor does it learn what is there"
            assert "thermo/d2/down/config" in cli(hub, "client", "history", "thermo/d1")
            tell(hub, "thermo/d1/down/config", "", retain=True)
            assert client.request("get", "thermo/d1/down/config")[0] == "4.04"
        tell(hub, "thermo/d1/down/config", "{}", retain=True, content_type="application/json")
        with bare(hub) as device:
            content_format, json_format = 12, bytes([50])
            assert device.ask(GET, "thermo/d1/down/config").options[content_format] == [json_format]


def test_who_gets_in_and_what_the_operator_sees():
    with devices("d1", "d2", ciphers="PSK-AES128-CBC-SHA:ECDHE+AESGCM") as hub:
        def publish(name, credentials, port=None):
            with client_of(hub, name, credentials, port) as client:
                try:
                    return client.request("post", "thermo/d1/up/t", '{"n": 1}')[0]
                except NoResponse:
                    return None
        assert publish(OPENSSL, by_key("d1")) == "2.04", "with the suite of Tencent's devices"
        with client_of(hub, OPENSSL, by_key("d1")) as client:
            assert client.request("get", "thermo/d1/down/t")[0] == "4.04"
        assert "refused" not in cli(hub, "client", "history", "thermo/d1"), "its login was sound"
        assert publish(OPENSSL, by_key("d2")) == "4.03"
        assert publish(OPENSSL, by_key("nobody")) is None
        assert publish(OPENSSL, by_key("d1") | {"KEY": "wrong"}) is None
        assert publish(OPENSSL, {}, hub.udp) == "4.01"
        assert publish(OPENSSL, {"QUERY": "?u=thermo/d1&p=wrong"}, hub.udp) == "4.01"
        assert "wrong" in cli(hub, "client", "why", "thermo/d1"), cli(hub, "client", "why", "thermo/d1")
        assert seen(hub) == [1]
        with bare(hub) as device:
            assert device.ask(GET, "thermo/d2/down/#", options=[(OBSERVE, b"")]).code == "4.03"
            assert device.ask(GET, "thermo/d1/down/#", options=[(OBSERVE, b"")]).code == "2.05"
            listed = cli(hub, "client", "list", "--json")
            assert '"protocol":"coap"' in listed.replace(" ", "") and "thermo/d1" in listed, listed
            act(hub, "d1", "disable")
            assert device.response().code == "5.03", "its observation ends"
        assert publish(OPENSSL, by_key("d1")) == "4.03"
        assert "disabled" in cli(hub, "client", "why", "thermo/d1"), cli(hub, "client", "why", "thermo/d1")


@contextlib.contextmanager
def bad_line(port, lost, round_trip_s=0):
    """Gives a port for one client. The datagram with this number is lost, and the hub gets every other twice."""
    with Bare(port) as far, socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as near:
        near.bind(("127.0.0.1", 0))
        over, numbers = threading.Event(), itertools.count()

        def carry():
            line = []
            while not over.is_set():
                while line and line[0][0] <= time.monotonic():
                    near.sendto(*line.pop(0)[1:])
                for ready in select.select([near, far], [], [], 0.05)[0]:
                    datagram, source = ready.recvfrom(2048)
                    if next(numbers) == lost:
                        continue
                    if ready is near:
                        client = source
                        far.send(datagram)
                        far.send(datagram)
                    else:
                        line.append((time.monotonic() + round_trip_s, datagram, client))
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            carrying = pool.submit(carry)
            try:
                yield near.getsockname()[1]
            finally:
                over.set()
                carrying.result()


def test_datagrams_of_dtls_are_lost_and_doubled():
    with devices("d1", "d2") as hub, concurrent.futures.ThreadPoolExecutor(4) as pool:
        ways = {"d1": by_key("d1"), "d2": by_certificate(hub, "d2")}
        cases = list(itertools.product(ways, range(14)))

        def publish(number):
            device, lost = cases[number]
            with bad_line(hub.dtls, lost) as port, client_of(hub, OPENSSL, ways[device], port) as client:
                assert client.request("post", f"thermo/{device}/up/t", json.dumps({"n": number}))[0] == "2.04"
            return number
        assert list(pool.map(publish, range(len(cases)))) == sorted(seen(hub))


def client_hello(cookie=b"", session=b"", suite=b"\xc0\xa8", extensions=b""):
    body = b"\xfe\xfd" + bytes(32) + bytes([len(session)]) + session + bytes([len(cookie)]) + cookie
    body += b"\0\2" + suite + b"\1\0" + (len(extensions).to_bytes(2, "big") + extensions if extensions else b"")
    size = len(body).to_bytes(3, "big")
    message = b"\1" + size + bytes([0, bool(cookie)]) + bytes(3) + size + body
    return b"\x16\xfe\xfd" + bytes(7) + bytes([bool(cookie)]) + len(message).to_bytes(2, "big") + message


def test_an_unproven_address_gets_no_state_and_few_bytes():
    with devices("d1") as hub, Bare(hub.strict, by_password("d1")["QUERY"]) as one, Bare(hub.strict) as other, \
            Bare(hub.dtls) as secure, Bare(hub.dtls) as thief:
        def accepted():
            return hub.metrics()["causeway_connections_accepted_total"]
        post = one.make(POST, "thermo/d1/up/t", '{"n": 0}')
        least = [encode(kind, GET, 999, b"t" * size) for kind in (CON, NON) for size in range(9)]
        for datagram in [*least, *(post[:size] for size in range(len(post) + 1)), client_hello()]:
            assert sum(map(len, one.replies_to(datagram))) <= 3 * len(datagram), datagram
        challenge = decode(*one.replies_to(post))
        echo = [(ECHO, *challenge.options[ECHO])]
        assert challenge.code == one.ask(POST, "t", options=[(ECHO, bytes(8))]).code == "4.01"
        assert ECHO in other.ask(POST, "t", options=echo).options, "the proof is of another address"

        def reply_to(client, *datagrams):
            for datagram in datagrams:
                client.send(datagram)
            return client.recv(2048)
        request = reply_to(secure, post, client_hello()[:-1], client_hello())
        assert request[13] == 3 and len(request) < len(client_hello()), "a HelloVerifyRequest"
        assert reply_to(thief, client_hello(request[28:]))[13] == reply_to(secure, client_hello(bytes(8)))[13] == 3
        assert (accepted(), seen(hub)) == (0, [])
        assert reply_to(secure, client_hello(request[28:]))[13] == 2, "a ServerHello"
        assert one.ask(POST, "thermo/d1/up/t", '{"n": 1}', echo).code == "2.04"
        wait_until("both are counted", lambda: accepted() == 2)


def test_by_default_unproven_addresses_publish_within_bounds():
    with devices("d1") as hub, Bare(hub.udp, by_password("d1")["QUERY"]) as one:
        assert one.ask(POST, "thermo/d1/up/t", '{"n": 1}').code == "2.04"
        tell(hub, "thermo/d1/down/a", LARGE, retain=True)
        observation = one.make(GET, "thermo/d1/down/a", options=[(OBSERVE, b"")])
        for much in observation, one.make(POST, "thermo/d1/$shadow/get"):
            [reply] = one.replies_to(much)
            assert decode(reply).code == "4.01" and len(reply) <= 3 * len(much)
        echo = (ECHO, *decode(reply).options[ECHO])
        assert one.ask(GET, "thermo/d1/down/a", options=[(OBSERVE, b""), echo]).payload == LARGE[:1024].encode()
        assert one.ask(GET, "thermo/d1/$commands").code == "2.05", "the proof lasts"
        short = encode(CON, POST, 1, options=[(URI_QUERY, b"x")])  # Its refusal has many words.
        with Bare(hub.udp) as stranger:
            stranger.send(short)
            assert not select.select([stranger], [], [], 1)[0]
        addresses, taken = (f"127.1.{number // 250}.{number % 250 + 1}" for number in range(60_000)), 0
        while taken < 16_500:
            with contextlib.ExitStack() as stack:
                strangers = [stack.enter_context(Bare(hub.open, source=next(addresses))) for _ in range(100)]
                for stranger in strangers:
                    stranger.send(stranger.make(POST, "t"))
                taken += sum(stranger.response().code == "2.04" for stranger in strangers)
        wait_until("the oldest have gone", lambda: 16_000 < hub.metrics()["causeway_connections"] <= 16_385)


def test_clients_that_want_no_response_leave_room_for_others():
    with devices() as hub, contextlib.ExitStack() as stack:
        for number in range(300):
            quiet = stack.enter_context(Bare(hub.open))
            quiet.send(quiet.make(POST, "t", options=[(NO_RESPONSE, b"\2")], kind=NON))
            if number % 50 == 0:
                quiet.replies_to()
        last = stack.enter_context(Bare(hub.open))
        wait_until("another gets in", lambda: last.ask(POST, "t").code == "2.04")


def test_bad_requests_are_refused_and_repeats_are_known():
    with devices("d1") as hub, bare(hub) as device:
        def post(payload, *options):
            return device.ask(POST, "thermo/d1/up/t", payload, options).code

        def block(number, more, payload):
            return post(payload, (BLOCK1, bytes([number << 4 | more << 3])))
        assert (post('{"n": -1}', (61, b"x")), post('{"n": 0}', (62, b"x"))) == ("4.02", "2.04")
        assert device.replies_to(encode(CON, POST, 999) + b"\xff", b"\0") == [encode(RST, 0, 999)]
        first = '{"n": 1'.ljust(16)
        assert [block(1, False, "}"), block(0, True, first), block(2, False, "}"), block(1, False, "}")] == [
            "4.08", "2.31", "4.08", "4.08"]
        assert [block(0, True, first), block(1, False, "}")] == ["2.31", "2.04"]
        assert seen(hub) == [0, 1]
        oldest = device.make(POST, "thermo/d1/up/t", '{"n": 2}')
        device.send(oldest)
        assert device.response().code == "2.04"
        for _ in range(255):
            assert post("", (61, b"x")) == "4.02"
        assert [reply.type for reply in map(decode, device.replies_to(oldest, oldest))].count(ACK) == 2
        assert (post('{"n": 3}'), seen(hub)) == ("2.04", [2, 3])
        device.send(oldest)
        assert (device.response().code, seen(hub)) == ("2.04", [2]), "it was the 257th, and is forgotten"


def test_limits_of_a_client_and_of_a_device():
    with devices("d1", "d2") as hub, bare(hub) as device, contextlib.ExitStack() as stack:
        def observe(client, path):
            return client.ask(GET, path, options=[(OBSERVE, b"")]).code
        assert [observe(device, f"thermo/d1/down/{n}/+") for n in range(17)] == ["2.05"] * 16 + ["4.29"]
        tell(hub, "thermo/d1/down/15/x", "hello")
        note = device.response()
        assert (note.token, b"/".join(note.options[LOCATION_PATH])) == (b"16", b"thermo/d1/down/15/x"), note
        device.replies_to()
        # The hub reads the whole burst before it can have answered any of it.
        os.kill(hub.pid, signal.SIGSTOP)
        try:
            wait_until("it stands", lambda: set(Node.thread_states(hub.pid)) == {"T"})
            for number in range(40):
                device.send(device.make(POST, "thermo/d1/up/t", json.dumps({"n": number}), kind=NON))
        finally:
            os.kill(hub.pid, signal.SIGCONT)
        assert sorted(device.response().code for _ in range(40)) == ["2.04"] * 32 + ["4.29"] * 8
        assert seen(hub) == list(range(32))

        peers = [stack.enter_context(bare(hub, "d2")) for _ in range(12)]
        assert observe(peers[0], "thermo/d2/down/x") == "2.05"
        for peer in peers[1:]:
            assert peer.ask(POST, "thermo/d2/up/t", '{"n": 0}').code == "2.04"
        wait_until("eight stay beside the other device", lambda: hub.metrics()["causeway_connections"] == 9)
        tell(hub, "thermo/d2/down/x", "still")
        assert peers[0].response().payload == b"still"


def test_nothing_acknowledged_is_lost_when_leaders_are_killed():
    for name in (AIOCOAP, GO):
        relay_of(name)
    with tempfile.TemporaryDirectory() as rules:
        with open(f"{rules}/all.json", "w") as file:
            json.dump(UPLINK, file)
        cluster = LocalCluster.fresh(PROGRAM, 3, 2, rules, {"auth": AUTH})
        for node in cluster.nodes:
            config = json.loads((node.folder / "config.json").read_text())
            config["listeners"].append(dict(protocol="coap", type="dtls", bind=f"{node.host}:5684", auth=["psk"]))
            (node.folder / "config.json").write_text(json.dumps(config))
        acknowledged, numbers, over = {name: [] for name in CLIENTS}, itertools.count(), threading.Event()

        def client_at(node, name, patience_s=PATIENCE_S):
            return open_client(name, cluster.folder, f"coaps://{node.host}:5684", by_key(name), patience_s)

        def publish(name, first):
            nodes = itertools.islice(itertools.cycle(cluster.nodes), first, None)
            for node in itertools.takewhile(lambda _: not over.wait(0.1), nodes):
                with client_at(node, name, 10) as client, contextlib.suppress(NoResponse):
                    for number in itertools.takewhile(lambda _: not over.wait(0.02), numbers):
                        if client.request("post", f"thermo/{name}/up/t", json.dumps({"n": number}))[0] != "2.04":
                            break
                        acknowledged[name].append(number)

        def await_progress():
            for name, mark in [(name, len(acknowledged[name]) + 20) for name in CLIENTS]:
                wait_until(f"{name} goes on", lambda: len(acknowledged[name]) > mark, 2 * PATIENCE_S)
        with cluster, concurrent.futures.ThreadPoolExecutor(4) as pool:
            register(cluster.node(1), *CLIENTS)
            running = [pool.submit(publish, name, first) for first, name in enumerate(CLIENTS)]
            try:
                for number in (1, 2):
                    await_progress()
                    cluster.heal(PATIENCE_S)
                    (dead := cluster.leader_of(number)).kill()
                    await_progress()
            finally:
                over.set()
            for one in running:
                one.result()
            living = [node for node in cluster.nodes if node is not dead]
            cluster.wait_serving([node.number for node in living], PATIENCE_S)
            seen(living[0], list(itertools.chain(*acknowledged.values())))
            for name, node in zip(CLIENTS, living * 2):
                with client_at(node, name) as client:
                    use(living[0], client, name)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
