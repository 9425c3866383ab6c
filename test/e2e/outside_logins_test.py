"""Clients without a record, by a token or by a login service, and what these bring with them.

Usage: outside_logins_test.py PROGRAM [TEST...]
"""
import http.server
import json
import subprocess
import sys
import threading
import time

import auth_clients
import backups
from client import Client
from hub import Hub, wait_until
from local_cluster import LocalCluster
from raw_client import connect_packet
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
KEY = b"k" * 32
BAD, DENIED, BANNED, QUOTA = 0x86, 0x87, 0x8A, 0x97
NO_LOCKOUT = {"identity_failures_max": 0, "address_failures_max": 0}
SEEN = {"id": "seen", "sql": "SELECT product.name AS kind, device.name AS who, device.tags AS tags FROM 'up/#'",
        "actions": [{"republish": {"topic": "seen"}}]}


def may(action, *topics, effect="allow"):
    return {"effect": effect, "action": action, "topics": list(topics)}


class Service(http.server.BaseHTTPRequestHandler):
    """The password is its answer."""

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["password"].encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


SERVICE = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Service)


def auth_in(folder):
    keys = folder / "jwks.json"
    keys.touch(0o600)
    keys.write_text(json.dumps({"keys": [{"kty": "oct", "alg": "HS256", "k": auth_clients.b64url(KEY)}]}))
    return {"jwks_file": str(keys), "http_url": f"http://127.0.0.1:{SERVICE.server_port}/", **NO_LOCKOUT}


def make_hub(**listener):
    """Anonymous clients may do everything, so that tests can publish and watch."""
    hub = Hub(PROGRAM, rules=[SEEN], config={"listeners": [
        {"type": "tcp", "bind": "127.0.0.1:0", "auth": ["jwt", "http"], "anonymous": True, **listener}]})
    hub.config["auth"] = auth_in(hub.folder)
    return hub


def put(hub, path, body):
    status, answer = hub.send("PUT", "/v1/" + path, body)
    assert status in (200, 201), (path, status, answer)


def put_product(hub, **more):
    put(hub, "products/p", {"auth": ["jwt", "http"], "outside_logins": True, "permissions_claim": "hub.acl",
                            "tags_claim": "attrs", "permissions": [may("both", "up/#", "down/#")], **more})


def token(name, acl=(may("both", "#"),), **claims):
    return auth_clients.token(KEY, sub=name, hub={"acl": acl}, **claims)


def answer(**more):
    return json.dumps({"result": "allow", "acl": [may("both", "#")], **more})


def login(hub, client_id, password, user="ann", expect=0, **more):
    client = Client(client_id, **more)
    client.mqtt.username_pw_set(user, password)
    return client.connect(hub, expect=expect)


def code(hub, client_id, password, user="ann"):
    with auth_clients.Wire(hub.tcp, host=hub.address[0]) as wire:
        wire.send(connect_packet(client_id, user, password))
        return wire.connack()


def watcher(hub, topic):
    client = Client("watcher").connect(hub)
    assert client.subscribe(topic) == [1]
    return client


def closed(*clients):
    wait_until("they are closed", lambda: all(one.disconnected is not None for one in clients))


def why(hub, name):
    return subprocess.run([PROGRAM, "client", "why", name, "--api", hub.api], capture_output=True, text=True).stdout


def test_only_a_product_that_asks_admits_them_and_records_and_bans_hold():
    with make_hub() as hub:
        def logins(name):
            return token(f"p/{name}"), answer(device=f"p/{name}")
        put_product(hub, outside_logins=False)
        assert [code(hub, "p/a", one) for one in logins("a")] == [BAD, BAD]
        put_product(hub, limits={"connections_max": 3})
        wait_until("the product", lambda: code(hub, "p/a", token("p/a")) == 0)
        assert code(hub, "p/b", token("p/a")) == 0x85 and code(hub, "q/a", token("q/a")) == BAD
        wait_until("no connection", lambda: not hub.metrics()["causeway_connections"])
        a, b, c = (login(hub, f"p/{name}", logins(name)[at]) for name, at in (("a", 0), ("b", 1), ("c", 0)))
        assert code(hub, "p/d", token("p/d")) == QUOTA
        put(hub, "devices/p/a", {"enabled": False})
        assert hub.post("/v1/bans", {"kind": "device", "value": "p/b"})[0] == 200
        closed(a, b)
        assert [code(hub, f"p/{name}", one) for name in "ab" for one in logins(name)] == [DENIED] * 2 + [BANNED] * 2
        d = login(hub, "p/d", answer(device="p/d"))
        put(hub, "devices/p/e", {})
        e = login(hub, "p/e", token("p/e"))
        put_product(hub, outside_logins=False)
        closed(c, d)
        assert e.subscribe("down/#") == [1]


def test_rules_see_the_tags_of_a_login_unless_there_is_a_record():
    with make_hub(product="p") as hub:
        put_product(hub)
        seen = watcher(hub, "seen")

        def tags_of(client):
            seen.messages.clear()
            client.publish("up/x", "")
            got = json.loads(wait_until("the rule", seen.payloads)[0])
            assert (got["kind"], got["who"]) == ("p", "ann")
            return got["tags"]
        many = {f"t{n}": str(n) for n in range(50)}
        assert tags_of(login(hub, "one", answer(client_attrs={"site": "south"}))) == {"site": "south"}
        ann = login(hub, "two", token("ann", [may("publish", "up/x")], attrs=many))
        assert tags_of(ann) == many
        put(hub, "devices/p/ann", {"tags": {"site": "north"}, "permissions": [may("both", "#")]})
        wait_until("the record's tags", lambda: tags_of(ann) == {"site": "north"})
        assert ann.subscribe("down/x") == [DENIED], "a record does not widen what the token allows"
        assert hub.send("DELETE", "/v1/devices/p/ann", b"")[0] == 200
        wait_until("the token's tags", lambda: tags_of(ann) == many)


def test_permissions_only_narrow():
    ours = [may("both", "up/no", effect="deny"), may("both", "up/#", "else/#")]
    emqx = [{"permission": "deny", "action": "all", "topic": "eq up/no"},
            *({"permission": "allow", "action": "all", "topic": one} for one in ("up/#", "else/#"))]
    for password in (token("ann", ours), token("ann", emqx), answer(acl=emqx, is_superuser=True)):
        with make_hub(product="p") as hub:
            put_product(hub)
            all_topics, ann = watcher(hub, "+/+"), login(hub, "c", password, will=("up/will", "gone"))
            assert [ann.subscribe(one)[0] for one in ("up/yes/#", "up/#", "down/x", "else/x")] == [1] + [DENIED] * 3
            for topic in "up/no", "down/x", "else/x", "up/x":
                ann.publish(topic, topic)
            all_topics.expect("up/x")
            for topic in "up/no", "down/x", "else/x":
                login(hub, "other", password, expect=DENIED, will=(topic, "gone")).drop()
            put_product(hub, permissions=[may("both", "#")])
            wait_until("the wider product", lambda: ann.subscribe("else/x") == [1])
            assert ann.subscribe("down/x") == ann.subscribe("up/no") == [DENIED]
            put_product(hub, permissions=[may("both", "down/#", "else/#")])
            closed(ann)
            Client("sender").connect(hub).publish("down/x", "last")
            all_topics.expect("up/x", "last")


def test_an_older_list_of_emqx_an_empty_one_and_none():
    with make_hub(product="p") as hub:
        put_product(hub, permissions_claim="")
        for more, codes in (({"acl": {"sub": ["up/${username}"], "pub": ["down/x"]}}, [1, DENIED, DENIED]),
                            ({"acl": []}, [DENIED] * 3), ({"is_superuser": True}, [1, 1, DENIED])):
            ann = login(hub, "c", json.dumps({"result": "allow", **more}))
            assert [ann.subscribe(one)[0] for one in ("up/ann", "down/x", "else")] == codes, more
            ann.disconnect()
        assert code(hub, "c", answer(acl=None)) == BAD
        assert login(hub, "c", auth_clients.token(KEY, sub="ann")).subscribe("down/x") == [1]


def test_an_answer_ends_and_bad_claims_are_refused_with_their_cause():
    with make_hub(product="p") as hub:
        put_product(hub)
        ending = login(hub, "ending", answer(expire_at=int(time.time()) + 4))
        too_many = {f"t{n}": "" for n in range(51)}
        for number, (password, cause) in enumerate((
                (token("ann", [may("both", "a/#/b")]), "permissions_claim is no list"),
                *((auth_clients.token(KEY, sub="ann", **claims), "lacks the claim")
                  for claims in ({}, {"hub": "acl"}, {"hub": [{"acl": []}]}, {"hub": {}}, {"hub": {"acl": None}})),
                ('{"result": "allow"}', "is missing"),
                (token("ann", attrs=too_many), "tags_claim is no object"),
                (answer(acl=[{"permission": "deny", "action": "all", "topic": "eq #"}]), "`acl` from auth.http_url"),
                (answer(client_attrs={"n": 1}), "`client_attrs` from auth.http_url"),
                (answer(expire_at="soon"), "whole seconds"), (answer(expire_at=1), "has passed"),
                (token("ann", exp=1), "its token has ended"))):
            assert code(hub, f"c{number}", password) == BAD, cause
            wait_until(cause, lambda: cause in why(hub, f"c{number}"))
        for acl in "all", [1], [may("both", "a")] * 65, {"pub": "a"}, json.loads("[" * 500 + "]" * 500):
            assert code(hub, "c", token("ann", acl)) == BAD, acl
        hub.await_logged("(p/ann): its token's permissions_claim")
        hub.await_logged("(p/ann): its token has ended")
        assert code(hub, "forged", auth_clients.token(b"x" * 32, sub="ann")) == BAD
        hub.await_logged("(forged): its token's signature")
        closed(ending)


def test_a_namesake_gets_no_record_that_has_credentials_of_its_own():
    hub = make_hub(product="p")
    hub.config["listeners"].append({"type": "tcp", "bind": "127.0.0.1:0", "auth": ["jwt", "password"]})
    with hub:
        plain = json.loads((hub.data / "ports.json").read_text())["listeners"][1]["port"]
        put_product(hub, auth=["jwt", "http", "password", "scram", "x509"])
        early = login(hub, "early", token("admin"))
        put(hub, "devices/p/admin", {"password": "correct-horse"})
        closed(early)
        put(hub, "devices/p/keyed", {"secrets": [{"value": "s" * 16, "until": 1}]})
        put(hub, "devices/p/pinned", {"certificates": ["a" * 64]})
        put(hub, "devices/p/bare", {})
        for outside_logins in True, False:
            put_product(hub, auth=["jwt", "http", "password", "scram", "x509"], outside_logins=outside_logins)
            for name, expected in ("admin", BAD), ("keyed", BAD), ("pinned", BAD), ("bare", 0):
                assert [code(hub, name, token(name)), code(hub, name, token(f"p/{name}")),
                        code(hub, name, answer(), name), code(hub, name, answer(device=f"p/{name}")),
                        auth_clients.connect_code(plain, f"p/{name}", "x", token(f"p/{name}"))] == [expected] * 5, name
        assert "credentials of its own" in why(hub, "p/keyed")
        assert auth_clients.connect_code(plain, "p/admin", "p/admin", "correct-horse") == 0
        put_product(hub)
        wait_until("a product that has left passwords behind", lambda: code(hub, "admin", token("admin")) == 0)


def test_a_name_stays_in_the_product_of_its_listener_and_may_hold_slashes():
    with make_hub(product="p") as hub:
        put_product(hub)
        put(hub, "products/q", {"auth": ["jwt", "http"], "outside_logins": True})
        put(hub, "devices/q/known", {})
        for name in "q/known", "q/new":
            assert [code(hub, name, token(name)), code(hub, name, answer(), name),
                    code(hub, name, answer(device=name))] == [BAD] * 3, name
        hub.await_logged("(q/known): a token or the login service names a device outside listeners[].product")
        seen = watcher(hub, "seen")
        for name in "dGhl/Zmlyc3Q+cw==", "spiffe://example.org/ns/plant/sa/pump":
            seen.messages.clear()
            login(hub, str(len(name)), token(name)).publish("up/x", "")
            got = json.loads(wait_until("the rule", seen.payloads)[0])
            assert (got["kind"], got["who"]) == ("p", name)


def test_a_token_with_an_audience_needs_that_setting_and_a_refusal_says_what_it_saw():
    with make_hub() as hub:
        put_product(hub)
        assert code(hub, "p/a", token("p/a")) == 0
        for number, (password, found) in enumerate((
                (token("p/a", aud="billing"), 'is not auth.jwt_audience; it has "billing"'),
                (token("p/a", aud=["a\nb\x1b[2J", 7]), 'it has "a b?[2J", a JSON number'),
                (token("ann"), '`sub` has "ann"'),
                (token("ab/cd=="), 'it is "ab/cd=="'),
                (token("p/a", exp=int(time.time()) - 5000), "`exp` is 5"),
                (token("p/a", header={"kid": "k9"}, iss="https://other"), '`kid` "k9" and `iss` "https://other"'),
                (big := token("p/a", groups="g" * 25_000), f"larger than 32 KiB; it has {len(big)} bytes"))):
            assert code(hub, f"c{number}", password) == BAD, found
            wait_until(found, lambda: found in why(hub, f"c{number}"))
            assert password.split(".")[2] not in hub.log_text()
        hub.await_logged('(p/a): its token\'s `aud` is not auth.jwt_audience; it has "billing"')
        assert hub.log_text().count("auth.jwt_audience") == 1, "other audiences are the same cause"


def test_members_of_a_group_on_three_nodes_get_what_each_may_read():
    cluster = LocalCluster.fresh(PROGRAM)
    for node in cluster.nodes:
        config = json.loads(backups.config_of(node).read_text())
        config["listeners"][0].update(auth=["jwt", "http"], product="p")
        backups.config_of(node).write_text(json.dumps(config | {"auth": auth_in(cluster.own_folder)}))
    with cluster:
        one, two, three = cluster.nodes
        put_product(one, filter_deliveries=True, permissions=[may("both", "work/secret/#", effect="deny"),
                                                              may("both", "work/#")])
        for node in cluster.nodes:
            wait_until("the product", lambda: code(node, "c", token("ann")) == 0)
        x = login(one, "x", token("x", [may("subscribe", "+/+/x")]))
        y = login(two, "y", answer(acl=[may("subscribe", "+/+/${device}")]), user="y")
        for member in x, y:
            assert member.subscribe("$share/g/#") == [1]
        sender = Client("sender").connect(three)
        for place in "work/secret", "rest/1", *(f"work/{n}" for n in range(20)):
            for kind in "xy":
                sender.publish(f"{place}/{kind}", f"{place}/{kind}")
        for member, kind in (x, "x"), (y, "y"):
            wait_until("its messages", lambda: len(member.messages) >= 20)
            assert sorted(member.payloads()) == sorted(f"work/{n}/{kind}" for n in range(20))
        put(three, "devices/p/x", {"enabled": False})
        closed(x)
        put_product(three, outside_logins=False)
        closed(y)


if __name__ == "__main__":
    threading.Thread(target=SERVICE.serve_forever, daemon=True).start()
    run_tests(chosen_tests(sys.modules[__name__]))
