"""Plain user names: logins, whose a session is, filtered deliveries, and what operators are told.

Usage: users_test.py PROGRAM [test_NAME...]
"""
import base64
import hashlib
import json
import subprocess
import sys
import tempfile
import urllib.parse

import backups
from auth_clients import Wire, connect_code, scram_code, signed
from client import V3, V5, Client
from hub import Hub, wait_until
from local_cluster import LocalCluster
from raw_client import connect_packet, packet, text
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
PASSWORD = "correct horse"
SALT = b"sixteen bytes..."
HASH = "$scrypt$ln=14,r=8,p=1$" + "$".join(
    base64.b64encode(part).decode().rstrip("=")
    for part in (SALT, hashlib.scrypt(PASSWORD.encode(), salt=SALT, n=1 << 14, r=8, p=1, dklen=32)))
SECRET = base64.b64encode(b"the key of a user").decode()
BAD, DENIED, IDENTIFIER, QUOTA = 0x86, 0x87, 0x85, 0x97
NAMES = ["alice", "ann@example.com", "John Doe", "100%", "a%20b", "site/7", "it's +#$", "Zoë?", "x" * 128]
NO_LOCKOUT = {"identity_failures_max": 0, "address_failures_max": 0}


def allow(action, *topics):
    return {"effect": "allow", "action": action, "topics": list(topics)}


def listener(**more):
    """Anonymous clients may do everything on it, so that tests can publish."""
    return {"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password", "scram"], "product": "users",
            "anonymous": True, **more}


def users_hub(**more):
    return Hub(PROGRAM, config={"listeners": [listener(**more)], "auth": NO_LOCKOUT})


def put(hub, path, body):
    status, answer = hub.send("PUT", "/v1/" + path, body)
    assert status in (200, 201), (path, status, answer)


def put_product(hub, **more):
    put(hub, "products/users", {"auth": ["password", "scram", "psk", "x509"],
                                "permissions": [allow("both", "home/${username}/#")], **more})


def put_user(hub, name, *permissions, **more):
    put(hub, "devices/users/" + urllib.parse.quote(name, safe=""),
        {"passwords": [HASH], "permissions": list(permissions), **more})


def login(hub, user, client_id, expect=0, version=V5, **more):
    client = Client(client_id, version, **{"clean": False, "expiry": 3600, **more})
    client.mqtt.username_pw_set(user, PASSWORD)
    return client.connect(hub, expect=expect)


def code(hub, client_id, user=None, version=5):
    with Wire(hub.tcp, host=hub.address[0]) as wire:
        wire.send(connect_packet(client_id, user, user and PASSWORD, version))
        return wire.connack()


def run(hub, *words, given=None, status=0):
    done = subprocess.run([PROGRAM, *words, "--api", hub.api], input=given, capture_output=True, text=True, timeout=60)
    assert done.returncode == status, (words, done.stdout, done.stderr)
    return done.stdout + done.stderr


def says(hub, client_id, *words):
    return wait_until(f"why says {words}", lambda: all(one in run(hub, "client", "why", client_id) for one in words))


def test_names_as_people_have_them():
    with users_hub() as hub:
        put_product(hub)
        run(hub, "device", "add", "users/" + NAMES[1], "--password-file", "-", given=PASSWORD + "\n")
        lines = "".join(json.dumps({"product": "users", "name": name, "passwords": [HASH]}) + "\r\n"
                        for name in NAMES if name != NAMES[1])
        run(hub, "device", "import", "-", given="\ufeff" + lines)
        run(hub, "device", "import", "-", given='product,name\nusers,"Doe, Jane"\n')
        listed = [json.loads(line)["name"] for line in run(hub, "device", "list", "--json").splitlines()]
        assert sorted(listed) == sorted([*NAMES, "Doe, Jane"]), listed
        for number, name in enumerate(NAMES):
            assert json.loads(run(hub, "device", "show", "users/" + name))["name"] == name
            assert code(hub, f"id/{number}", name) == 0, name
        assert code(hub, "c", "a b") == BAD and code(hub, "c", "x" * 129) == BAD
        assert "control characters" in run(hub, "device", "add", "users/a\tb", status=2)
        run(hub, "device", "disable", "users/it's +#$")
        assert code(hub, "c", "it's +#$") == DENIED
        says(hub, "c", "`causeway device enable 'users/it'\\''s +#$'`")
        online = login(hub, "John Doe", "john")
        run(hub, "ban", "add", "device", "users/John Doe")
        wait_until("the ban", lambda: online.disconnected is not None)
        run(hub, "device", "delete", "users/site/7")
        wait_until("the deletion", lambda: code(hub, "c", "site/7") == BAD)
        sent = subprocess.run(["mosquitto_pub", "-p", str(hub.tcp), "-u", NAMES[1], "-P", PASSWORD, "-q", "1",
                               "-t", f"home/{NAMES[1]}/door", "-m", "open"], capture_output=True, text=True, timeout=60)
        assert (sent.returncode, sent.stderr) == (0, ""), sent


def test_a_session_belongs_to_its_user():
    with users_hub() as hub:
        put_product(hub)
        put_user(hub, "alice")
        put_user(hub, "bob")
        phone, laptop = login(hub, "alice", "phone", version=V3), login(hub, "alice", "laptop")
        assert phone.subscribe("home/alice/#") == [1] and laptop.subscribe("#") == [DENIED]
        assert code(hub, "phone", "bob") == IDENTIFIER
        says(hub, "phone", "has been connected", "as users/alice")
        phone.disconnect()
        laptop.publish("home/alice/door", "open")
        laptop.disconnect()
        hub.kill()
        hub.start()
        assert code(hub, "phone") == IDENTIFIER and code(hub, "phone", "bob", 4) == 2
        says(hub, "phone", "belongs to another user", "users/alice")
        assert "users/alice" in run(hub, "client", "show", "phone")
        phone = login(hub, "alice", "phone", version=V3)
        phone.expect("open")
        phone.disconnect()
        run(hub, "client", "end", "phone", "--yes")
        assert code(hub, "phone", "bob") == 0


def test_ids_of_devices_stay_closed_and_sessions_are_bounded():
    with users_hub() as hub:
        put_product(hub, limits={"sessions_max": 3})
        put(hub, "products/thermo", {"auth": ["password"]})
        put(hub, "devices/thermo/d1", {"passwords": [HASH], "client_id": "legacy"})
        put_user(hub, "alice")
        for closed in ("thermo/d1", "thermo/unregistered", "users/bob"):
            assert code(hub, closed, "alice") == IDENTIFIER, closed
        squatter = login(hub, "alice", "legacy")
        device = login(hub, "thermo/d1", "legacy")
        assert device.connack == (0, 0)
        wait_until("the takeover", lambda: squatter.disconnected is not None)
        device.disconnect()
        assert code(hub, "legacy", "alice") == IDENTIFIER
        put(hub, "products/apps", {"auth": ["password"], "any_client_id": True})
        put(hub, "devices/apps/a1", {"passwords": [HASH]})
        login(hub, "apps/a1", "billing").disconnect()
        assert code(hub, "billing", "alice") == IDENTIFIER
        assert code(hub, "any", "thermo/d1") == IDENTIFIER, "only the listener's product chooses its ids"
        for client_id in ("one", "users/alice", "a/b+#"):
            login(hub, "alice", client_id).disconnect()
        assert code(hub, "four", "alice") == QUOTA
        says(hub, "four", "as many sessions as it may", "limits.sessions_max of the product")
        login(hub, "alice", "one").disconnect()


def test_devices_with_any_client_id_keep_to_their_sessions_and_to_their_limit():
    def codes(device, names):
        for name in names:
            with Wire(hub.tcp) as wire:
                wire.send(connect_packet(f"unit-{name}", *signed(device, SECRET), version=4, clean=False))
                yield wire.connack()

    with users_hub(auth=["hmac"]) as hub:
        for product, limits in (("free", {}), ("bound", {"sessions_max": 1000})):
            put(hub, f"products/{product}", {"auth": ["hmac"], "any_client_id": True, "limits": limits})
            for name in "ab":
                put(hub, f"devices/{product}/{name}", {"secrets": [SECRET]})
        assert list(codes("free/a", range(1001))) == [0] * 1001
        assert list(codes("free/b", [0])) == list(codes("bound/a", [1])) == [2]
        says(hub, "unit-1", "belongs to another user or device")
        assert list(codes("bound/a", range(2000, 3001))) == [0] * 1000 + [3]
        says(hub, "unit-3000", "user or device has as many sessions", "limits.sessions_max of the product")
        assert list(codes("bound/a", [2000])) == list(codes("bound/b", [3000])) == [0]


def test_a_thousand_sessions_by_default():
    """By signed user names, which are checked faster than passwords."""
    with users_hub(auth=["hmac"]) as hub:
        put_product(hub, auth=["hmac"], any_client_id=True)
        put_user(hub, "fleet", secrets=[SECRET])
        codes = []
        for number in range(1001):
            with Wire(hub.tcp) as wire:
                wire.send(connect_packet(f"unit-{number}", *signed("users/fleet", SECRET), version=4, clean=False))
                codes.append(wire.connack())
        assert codes == [0] * 1000 + [3], codes


def test_deliveries_are_filtered():
    with users_hub() as hub:
        put_product(hub, filter_deliveries=True,
                    permissions=[allow("both", "home/${username}/#", "id/${clientid}/#"), allow("subscribe", "news")])
        secret = {"effect": "deny", "action": "both", "topics": ["home/alice/secret"]}
        put_user(hub, "alice", secret)
        put_user(hub, "+")
        put_user(hub, "alice/kitchen")
        sender = Client("sender").connect(hub)
        for topic in ("home/alice/kept", "home/bob/kept", "home/alice/secret"):
            sender.publish(topic, topic, retain=True)
        alice = login(hub, "alice", "phone")
        assert alice.subscribe("#") == [1] and alice.subscribe("$queue/q") == [DENIED]
        odd = [login(hub, "+", "#"), login(hub, "alice/kitchen", "phone/x")]
        assert [one.subscribe("#") for one in odd] == [[1], [1]]
        for topic in ("home/bob/x", "home/alice/kitchen/x", "home/alice/secret", "id/phone/x/y", "news"):
            sender.publish(topic, topic)
        alice.expect("home/alice/kept", "home/alice/kitchen/x", "id/phone/x/y", "news")
        for one in odd:
            one.expect("news")
        assert hub.read("/v1/clients/phone")["filter_deliveries"] is True
        alice.disconnect()
        sender.publish("home/alice/x", "waits")
        for _ in range(1100):  # more than an inbox holds
            sender.mqtt.publish("home/bob/x", "not hers", 1)
        sender.publish("home/bob/x", "not hers")
        assert hub.read("/v1/clients/phone")["inbox_messages"] == 1
        alice = login(hub, "alice", "phone")
        alice.expect("waits")
        put_user(hub, "alice", allow("subscribe", "home/bob/#"))
        wait_until("the wider permission", lambda: sender.publish("home/bob/x", "now") or "now" in alice.payloads())


def test_anonymous_clients_have_permissions_of_their_own():
    with users_hub(anonymous_permissions=[allow("both", "public/#")], filter_deliveries=True) as hub:
        put_product(hub, filter_deliveries=True, permissions=[allow("both", "home/#")])
        put_user(hub, "alice")
        guest, alice = Client("guest").connect(hub), login(hub, "alice", "phone")
        assert guest.subscribe("#") == alice.subscribe("#") == [1]
        guest.publish("public/1", "public")
        alice.publish("home/1", "home")
        guest.publish("public/2", "last")
        guest.expect("public", "last")
        alice.expect("home")


def test_a_user_with_a_thousand_topics():
    topics = [f"plant/hall-{number:04}/line/station/sensor/#" for number in range(1000)]
    with users_hub() as hub:
        put_product(hub, filter_deliveries=True)
        put_user(hub, "scada", *(allow("both", *topics[at:at + 64]) for at in range(0, len(topics), 64)))
        scada = login(hub, "scada", "scada")
        scada.subscribe("#")
        Client("sender").connect(hub).publish("plant/hall-1000/line/station/sensor", "no")
        scada.publish("plant/hall-0999/line/station/sensor/1", "yes")
        scada.expect("yes")


def test_keys_certificates_and_scram_name_users():
    hub = users_hub()
    hub.with_tls(verify="optional")
    hub.config["listeners"][1].update(anonymous=False, auth=["x509", "psk"], product="users",
                                      client_ca=hub.certificates.ca)

    def publishes(user, *words):
        """Under the user name of another, which counts for nothing."""
        done = subprocess.run(["mosquitto_pub", "-h", "localhost", "-p", str(hub.tls), "-u", "bob", "-V", "5",
                               "-q", "1", "-t", f"home/{user}/x", "-m", "x", *words],
                              capture_output=True, text=True, timeout=60)
        return done.returncode == 0 and not done.stderr

    with hub:
        put_product(hub)
        put_user(hub, "ann@example.com", secrets=[SECRET])
        assert scram_code(hub.tcp, "any", "ann@example.com", SECRET)[0] == 0
        key = ["--psk-identity", "ann@example.com", "--psk", base64.b64decode(SECRET).hex()]
        assert publishes("ann@example.com", *key) and not publishes("bob", *key)
        files = json.loads(backups.run("cert", "issue-device", "--dir", hub.certificates.dir, "--id", "carol",
                                       "--json").stdout)
        shown = ["--cafile", hub.certificates.ca, "--cert", files["certificate"], "--key", files["private_key"]]
        assert not publishes("carol", *shown)
        put_product(hub, any_certificate=True)
        wait_until("any certificate", lambda: publishes("carol", *shown))
        assert not publishes("bob", *shown)
        carol = Client("carol").connect(hub, tls=True, certificate=(files["certificate"], files["private_key"]))
        put_product(hub)
        wait_until("its end", lambda: carol.disconnected is not None)


def test_users_stay_on_the_listeners_of_their_product():
    hub = users_hub()
    plain = {key: value for key, value in listener().items() if key != "product"}
    hub.config["listeners"] += [listener(product="guests"), plain]
    with hub:
        put_product(hub)
        put(hub, "products/guests", {"auth": ["password"]})
        put_user(hub, "alice")
        own, of_guests, of_devices = (one["port"] for one in
                                      json.loads((hub.data / "ports.json").read_text())["listeners"])
        assert connect_code(own, "", "users/alice", PASSWORD) == 0
        assert connect_code(of_guests, "", "users/alice", PASSWORD) == BAD
        hub.await_logged("it is a user of another listener's product")
        # As a device, it has the name that it has proven, and not the text of its CONNECT.
        done = subprocess.run(["mosquitto_pub", "-p", str(of_devices), "-u", "users/alice", "-P", PASSWORD, "-V", "5",
                               "-q", "1", "-t", "home/alice/x", "-m", "x"], capture_output=True, text=True, timeout=60)
        assert done.returncode == 0 and not done.stderr, done


def test_the_name_of_a_device_widens_no_permission():
    with users_hub() as hub:
        put(hub, "products/thermo", {"auth": ["password"], "permissions": [allow("both", "thermo/${device}/#")]})
        for name, expected in (("+", DENIED), ("#", DENIED), ("d1/x", DENIED), ("$a", DENIED), ("d1", 0)):
            put(hub, "devices/thermo/" + urllib.parse.quote(name, safe=""), {"passwords": [HASH]})
            assert code(hub, "", "thermo/" + name) == expected, name


def test_why_names_what_is_missing():
    with Hub(PROGRAM, config={"listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}]}) as hub:
        assert code(hub, "phone", "alice") == DENIED
        says(hub, "phone", "its user name is not PRODUCT/NAME", "listeners[].product")
    with users_hub() as hub:
        put_product(hub)
        put_user(hub, "alice")
        assert connect_code(hub.tcp, "one", "alice") == DENIED and connect_code(hub.tcp, "two", "alice", "no") == BAD
        assert code(hub, "three", "ann@example.com") == BAD
        says(hub, "one", "no password")
        says(hub, "two", "password, secret, certificate or token is wrong")
        says(hub, "three", "not registered")
        put_user(hub, "alice/x", enabled=False)
        assert code(hub, "four", "alice/x") == DENIED
        says(hub, "users/alice/x", "disabled", "causeway device enable 'users/alice/x'")
    with tempfile.NamedTemporaryFile("w") as config:
        json.dump({"listeners": [{"anonymous": True, "product": "users"}]}, config)
        config.flush()
        done = backups.run("serve", "--check", "--config", config.name, code=2)
        assert b"listeners[0].product: needs to know how its users log in" in done.stdout + done.stderr, done


def share(sender, members, qos):
    """Each kind of message reaches the members that may read it, each message once."""
    def got(member):
        # A probe that is passed from set to set may be overtaken by any later message.
        return [payload for payload in member.payloads() if payload != "probe"]

    for member in members.values():
        member.messages.clear()
    sent = {kind: [f"{kind}{number}" for number in range(20)] for kind in "xyz"}
    for number in range(20):
        for kind in "xyz":
            sender.publish(f"work/{number}/{kind}", sent[kind][number], qos)
    for kind, member in members.items():
        wait_until(f"all of {kind} at QoS {qos}", lambda: len(got(member)) >= 20)
        assert sorted(got(member)) == sorted(sent[kind]), member.payloads()


def test_three_nodes():
    cluster = LocalCluster.fresh(PROGRAM, overrides={"auth": NO_LOCKOUT})
    for node in cluster.nodes:
        config = json.loads(backups.config_of(node).read_text())
        config["listeners"][0].update(auth=["password"], product="users")
        backups.config_of(node).write_text(json.dumps(config))
    with cluster:
        one, two, three = cluster.nodes
        put_product(one, filter_deliveries=True, permissions=[])
        for kind in "xyn":
            put_user(one, kind, allow("subscribe", f"work/+/{kind}"))
        members = {"x": login(one, "x", "member-x"), "y": login(two, "y", "member-y")}
        idle = [login(three, "n", f"idle-{number}") for number in range(4)]
        for member in (*members.values(), *idle):
            assert member.subscribe("$share/g/work/#") == [1]
        homes = {one.read(f"/v1/clients/{name}")["set"] for name in ("member-x", "member-y", "idle-0", "idle-1")}
        assert len(homes) > 1, homes
        sender = Client("sender").connect(one)
        share(sender, members, 1)
        share(sender, members, 0)
        put_user(one, "x", allow("subscribe", "work/+/z"))
        wait_until("the change", lambda: sender.publish("work/0/z", "probe") or "probe" in members["x"].payloads())
        share(sender, {"z": members["x"], "y": members["y"]}, 1)
        assert not any(member.messages for member in idle)
        for client in (members["y"], members["x"], *idle):
            client.disconnect()
        sender.publish("work/0/y", "waits")
        sender.disconnect()

        leader = cluster.leader_of(one.read("/v1/clients/member-y")["set"])
        left = next(node for node in cluster.nodes if node is not leader)
        leader.kill()
        wait_until("the refusal by the next leader", lambda: code(left, "member-y", "x") == IDENTIFIER, 60)
        cluster.heal()
        backups.create(one, cluster.folder / "backup")
        restored = users_hub()
        backups.restore(cluster.folder / "backup", restored)
    with restored:
        wait_until("the refusal after a restore", lambda: code(restored, "member-y", "x") == IDENTIFIER, 60)
        member = login(restored, "y", "member-y")
        wait_until("what waited", lambda: "waits" in member.payloads())


def test_a_full_inbox_refuses_publishers_if_its_product_asks():
    config = {"listeners": [listener()], "cluster": {"sets": 4}, "limits": {"inbox_messages_max": 5}}
    with Hub(PROGRAM, config=config) as hub, Wire(hub.tcp) as device:
        put_product(hub, limits={"refuse_when_full": True})
        put_user(hub, "alice")
        app = login(hub, "alice", "ledger")
        app.subscribe("home/alice/#")
        app.disconnect()
        device.send(connect_packet("meter", None, None, 5))
        assert device.connack() == 0
        accepted = []

        def publish():
            payload = str(len(accepted))
            device.send(packet(0x32, text("home/alice/up") + b"\0\1\0" + payload.encode()))
            reason = sum(device.receive()[1][2:3])
            accepted.extend([payload] if reason == 0 else [])
            return reason

        wait_until("a refusal", lambda: publish() == QUOTA)
        assert len(accepted) >= 5, accepted
        app = login(hub, "alice", "ledger")
        wait_until("room again", lambda: publish() == 0)
        app.expect(*accepted)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
