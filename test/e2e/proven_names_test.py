"""What follows from the name that a client has proven: its session, its user name, its client id and its events.
And what ends with a device or with a right.

Usage: proven_names_test.py PROGRAM [test_NAME...]
"""
import concurrent.futures
import itertools
import json
import struct
import subprocess
import sys

from auth_clients import Wire, b64url, token
from client import V3, Client
from hub import Hub, wait_until
from rig.mqtt import Will, connect_packet
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
DENIED, IDENTIFIER = 0x87, 0x85
PUBLISH = 3
TOKEN_KEY = b"k" * 32


def allow(*topics, action="both"):
    return {"effect": "allow", "action": action, "topics": list(topics)}


class Site(Hub):
    """Its TCP listener takes anonymous clients, passwords and tokens, and its TLS listener certificates."""

    def __init__(self, rules=None, tcp=None, **tls):
        super().__init__(PROGRAM, rules, {"cluster": {"sets": 4}})
        self.with_tls(anonymous=False, verify="required", client_ca=str(self.folder / "certs/ca.crt"), **tls)
        self.config["listeners"][0].update({"auth": ["password", "jwt"], **(tcp or {})})
        keys = self.folder / "keys.json"
        keys.write_text(json.dumps({"keys": [{"kty": "oct", "alg": "HS256", "k": b64url(TOKEN_KEY)}]}))
        keys.chmod(0o600)
        self.config["auth"] = {"jwks_file": str(keys)}

    def change(self, method, path, body=None):
        status, answer = self.send(method, "/v1/" + path, body or {})
        assert status in (200, 201, 202), (path, status, answer)
        return answer

    def add(self, product, *names, **more):
        self.change("PUT", f"products/{product}", {"auth": ["password", "jwt", "x509"], "permissions": [allow("#")],
                                                   **more})
        for name in names:
            self.change("PUT", f"devices/{product}/{name}?cost=light", {"password": "correct-horse"})

    def by_certificate(self, name, client_id, expect=0, user=None, renewed=False, **more):
        stem = self.certificates.dir / "devices" / name.replace("/", "_")
        if renewed or not stem.with_suffix(".crt").exists():
            subprocess.run([PROGRAM, "cert", "issue-device", "--dir", self.certificates.dir, "--id", name, "--force"],
                           check=True, capture_output=True)
        client = lasting(client_id, **more)
        client.mqtt.username_pw_set(user)
        return client.connect(self, tls=True, certificate=(f"{stem}.crt", f"{stem}.key"), expect=expect)

    def by_password(self, user, client_id, expect=0, password="correct-horse"):
        client = lasting(client_id)
        client.mqtt.username_pw_set(user, password)
        return client.connect(self, expect=expect)

    def publish(self, topic, payload, qos=1, **more):
        client = Client().connect(self)
        client.publish(topic, payload, qos, **more)
        client.disconnect()


def lasting(client_id, **more):
    return Client(client_id, **{"clean": False, "expiry": 3600, **more})


def test_a_session_belongs_to_the_identity_that_made_it():
    with Site(permissions=[allow("#")]) as hub:
        hub.add("apps", "a", "b", any_client_id=True)
        identities = {
            "a certificate": lambda *more, **options: hub.by_certificate("billing", *more, **options),
            "another certificate": lambda *more: hub.by_certificate("pump1", *more),
            "a device": lambda *more: hub.by_password("apps/a", *more),
            "another of its product": lambda *more: hub.by_password("apps/b", *more),
            "nobody": lambda client_id, expect=0: lasting(client_id).connect(hub, expect=expect),
        }
        for owner, log_in in identities.items():
            client = log_in(f"id of {owner}")
            client.subscribe("plant/+/up")
            client.disconnect()
        hub.publish("plant/7/up", "private")
        hub.kill()
        hub.start()
        for owner in identities:
            for other in identities.keys() - {owner}:
                identities[other](f"id of {owner}", IDENTIFIER)
        hub.by_certificate("pump1", "id of a certificate", IDENTIFIER, clean=True)
        hub.by_certificate("billing", "other", renewed=True)
        for owner, log_in in identities.items():
            log_in(f"id of {owner}").expect("private")


def test_a_connection_without_a_session_is_not_taken_over_either():
    with Site(permissions=[allow("#")]) as hub:
        app = hub.by_certificate("billing", "app", version=V3, clean=True)
        hub.by_certificate("pump1", "app", IDENTIFIER)
        app.publish("still", "here")
        assert app.disconnected is None


def test_a_client_gets_the_id_that_is_its_name():
    with Site(permissions=[allow("#")]) as hub:
        squatter = hub.by_certificate("pump1", "billing")
        assert hub.by_certificate("billing", "billing").connack == (0, False)
        wait_until("the squatter's end", lambda: squatter.disconnected is not None)
        before = lasting("pump2").connect(hub)
        before.subscribe("down")
        before.disconnect()
        hub.publish("down", "kept")
        hub.by_certificate("pump2", "pump2").expect("kept")
        lasting("pump2").connect(hub, expect=IDENTIFIER)


def test_an_unproven_user_name_counts_as_missing():
    own = [allow("home/${username}/#")]
    rules = [{"id": "who", "sql": "SELECT username, device FROM 'log'", "actions": [{"queue": {"name": "who"}}]}]
    for tls in {"auth": ["x509"]}, {"permissions": own}:
        with Site(rules, tcp={"anonymous_permissions": own}, **tls) as hub:
            hub.add("home", "d1", permissions=[*own, allow("log")])
            for log_in in (lambda user: hub.by_certificate("home/d1", "", user=user, clean=True),
                           lambda user: hub.by_password(user, "", password=token(TOKEN_KEY, sub="home/d1"))):
                assert log_in("d2").subscribe("home/d2/#") == [DENIED]
                assert log_in("d1").subscribe("home/d1/#") == [1]
            for user in "d2", "d1":
                hub.by_password(user, "", password=token(TOKEN_KEY, sub="home/d1")).publish("log", "x")
            assert list(map(json.loads, hub.drain_queue("who"))) == [{"device": "d1"},
                                                                     {"username": "d1", "device": "d1"}]
    with Hub(PROGRAM, config={"listeners": [{"bind": "127.0.0.1:0", "type": "tcp", "anonymous": True,
                                             "permissions": own}]}) as hub:
        nobody = Client()
        nobody.mqtt.username_pw_set("d2")
        assert nobody.connect(hub).subscribe("home/d2/#") == [DENIED]


def test_a_product_binds_client_ids_to_its_devices():
    with Site(tcp={"product": "things"}, auth=["x509"]) as hub:
        hub.add("things", "d1", "d2")
        hub.add("others", "d1", "x", any_client_id=True)
        free = hub.by_password("d1", "phone")
        squatter = hub.by_password("others/x", "d2")
        hub.add("things", bind_client_ids=True)
        wait_until("the end of an id that is not its own", lambda: free.disconnected is not None)
        for client_id in "d2", "phone", "things/d2":
            hub.by_password("d1", client_id, IDENTIFIER)
        assert "as things/d1" in json.dumps(hub.read("/v1/clients/things%2Fd2/why"))
        for client_id in "things/d1", "things/d1/second", "", "d1":
            hub.by_password("d1", client_id).disconnect()
        assert hub.by_password("d2", "d2").connack == (0, False)
        wait_until("the squatter's end", lambda: squatter.disconnected is not None)
        hub.add("others", bind_client_ids=True)
        hub.by_password("others/d1", "d1", IDENTIFIER)
        assert hub.by_password("d1", "d1").connack == (0, True)


def test_events_carry_the_proven_device():
    rules = [{"id": "presence", "actions": [{"queue": {"name": "presence"}}],
              "sql": "SELECT clientid, product, device FROM '$events/client/connected', '$events/client/disconnected'"}]
    with Site(rules, auth=["x509"]) as hub:
        hub.add("things", "d1", any_client_id=True)
        hub.change("PUT", "devices/things/d2", {"client_id": "serial-2"})
        hub.by_password("things/d1", "d2").disconnect()
        hub.by_certificate("things/d2", "serial-2", clean=True, expiry=0).disconnect()
        Client("d3").connect(hub).disconnect()
        events = []
        wait_until("six events", lambda: events.extend(hub.drain_queue("presence")) or len(events) == 6)
        assert sorted(map(json.loads, events), key=lambda one: one["clientid"]) == [
            *2 * [{"clientid": "d2", "product": "things", "device": "d1"}], *2 * [{"clientid": "d3"}],
            *2 * [{"clientid": "serial-2", "product": "things", "device": "d2"}]], events


def test_a_deleted_device_leaves_no_delayed_will():
    with Site(auth=["x509"]) as hub:
        hub.add("things", "gone", "stays", any_client_id=True)
        watcher = Client().connect(hub)
        watcher.subscribe("wills/#")

        def with_will(device, client_id):
            wire = Wire(hub.tcp)
            will = Will("wills/x", f"{device} {client_id}", qos=1, properties=struct.pack(">BI", 0x18, 3600))
            wire.send(connect_packet(client_id, device, "correct-horse", expiry_s=7200, will=will))
            assert wire.connack() == 0
            return wire

        # Their ids have their homes in all sets.
        ids = ["things/gone", *(f"id{number}" for number in range(12))]
        for client_id in ids:
            with_will("things/gone", client_id).socket.close()
        with_will("things/stays", "other").socket.close()
        online = with_will("things/gone", "online")
        hub.change("DELETE", "devices/things/gone")
        assert online.receive()[0] == 0xE0
        # A SUBACK comes when the other sets have taken all that the subscriber's set has sent them.
        for number in range(16):
            Client(f"barrier{number}").connect(hub).subscribe(f"+/barrier{number}")
        assert hub.read("/v1/clients/things%2Fgone/why")["cause"] == "unknown_device"
        # The end of a session publishes the will that waits.
        for client_id in *ids, "online", "other":
            subprocess.run([PROGRAM, "client", "end", client_id, "--yes", "--api", hub.api], check=True,
                           capture_output=True)
        watcher.expect("things/stays other")


def test_the_next_device_of_a_name_sees_no_commands():
    with Site(auth=["x509"]) as hub, concurrent.futures.ThreadPoolExecutor() as pool:
        hub.add("things", "d1", "d10", commands=True)
        for device, count in ("d1", 300), ("d10", 1):
            for number in range(count):
                hub.change("POST", f"devices/things/{device}/commands", {"id": f"c{number}", "name": "unlock"})
                hub.change("DELETE", f"devices/things/{device}/commands/c{number}")
        waiting = pool.submit(hub.post, "/v1/devices/things/d1/commands", {"id": "open", "name": "x", "wait_s": 30})
        wait_until("the open command", lambda: hub.get("/v1/devices/things/d1/commands/open")[0] == 200)
        calling = subprocess.Popen([PROGRAM, "device", "call", "things/d1", "x", "--id", "called", "--api", hub.api],
                                   stderr=subprocess.PIPE, text=True)
        wait_until("the call", lambda: hub.get("/v1/devices/things/d1/commands/called")[0] == 200)
        hub.change("DELETE", "devices/things/d1")
        assert "its device was deleted" in calling.communicate()[1] and calling.returncode == 1
        status, answer = waiting.result()
        assert status == 404 and "device was deleted" in json.dumps(answer), answer
        hub.add("things", "d1", commands=True)
        assert hub.read("/v1/devices/things/d1/commands")["commands"] == []
        assert len(hub.read("/v1/devices/things/d10/commands")["commands"]) == 1


def test_a_resumed_member_without_its_right_gives_its_share_back():
    for qos, loses_while_away in itertools.product((1, 2), (True, False)):
        with Site(auth=["x509"]) as hub:
            hub.add("workers", "a", "b")
            for name in "workers/a", "workers/b":
                member = hub.by_password(name, name)
                member.subscribe("$share/all/jobs/#", qos)
                member.disconnect()
            sent = [str(number) for number in range(40)]
            sender = Client().connect(hub)
            for number in sent[:20]:
                sender.publish(f"jobs/{number}", number, qos)
            denial = {"permissions": [{**allow("jobs/#"), "effect": "deny"}]}
            if loses_while_away:
                hub.change("PUT", "devices/workers/a", denial)
                hub.stop()
                hub.start()
            else:
                with Wire(hub.tcp) as silent:
                    silent.send(connect_packet("workers/a", "workers/a", "correct-horse", clean=False, expiry_s=3600))
                    assert silent.connack() == 0 and silent.receive()[0] >> 4 == PUBLISH
                    hub.change("PUT", "devices/workers/a", denial)
                    while silent.receive():
                        pass
            a = hub.by_password("workers/a", "workers/a")
            wait_until("its empty inbox", lambda: not hub.read("/v1/clients/workers%2Fa")["inbox"])
            b = hub.by_password("workers/b", "workers/b")
            sender = Client().connect(hub)
            for number in sent[20:]:
                sender.publish(f"jobs/{number}", number, qos)
            wait_until("all messages", lambda: len(b.messages) >= len(sent))
            assert sorted(b.payloads()) == sorted(sent) and not a.messages, b.payloads()
            assert not hub.read("/v1/clients/workers%2Fa")["subscriptions"]


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
