"""A fleet of AWS IoT with its certificates, rules and apps, and the topics of platforms that the hub does not serve.

Usage: aws_fleet_test.py PROGRAM FOLDER_FOR_THE_SDK [TEST...]
"""
import contextlib
import datetime
import functools
import importlib
import json
import pathlib
import queue
import socket
import ssl
import sys
import tempfile

import paho.mqtt.client as mqtt
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization

import sqs_clients
from client import V3, V5, Client
from enrolment_rig import PATIENCE_S, Identity, key_pem
from hub import wait_until
from local_cluster import ROOT
from rig.hub import Hub
from rig.process import output_of
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
INSTALLED = pathlib.Path(sys.argv.pop(2))
AMAZON = Identity.root("Amazon Web Services")  # The hub never gets this CA.
THINGS = {"auth": ["x509"], "dialect": "aws", "shadows": True, "bind_client_ids": True}


def allow(action, *topics):
    return {"effect": "allow", "action": action, "topics": list(topics)}


def rule(name, sql):
    return {"id": name, "sql_version": 2, "sql": sql, "actions": [{"queue": {"name": name}}]}


@contextlib.contextmanager
def aws_hub(rules=None, sets=1, **listener):
    with tempfile.TemporaryDirectory() as folder:
        hub = Hub(PROGRAM, folder, rules).with_tls(**{"anonymous": False, "auth": ["x509"], "product": "things",
                                                      "verify": "required", "pinned_certificates": True, **listener})
        hub.config["listeners"][1]["client_ca"] = str(hub.certificates.ca)
        hub.config["cluster"] = {"sets": sets}
        with hub:
            put(hub, "products/things", THINGS | {"permissions": [allow("publish", "$aws/rules/#")]})
            yield hub


def put(hub, path, body):
    status, answer = hub.send("PUT", f"/v1/{path}", body)
    assert status in (200, 201), answer


def add_thing(hub, key, **more):
    identity = AMAZON.sign("AWS IoT Certificate")
    put(hub, f"devices/{key}", {"certificates": [identity.fingerprint], **more})
    return identity


def files_of(hub, identity):
    certificate, key = hub.folder / f"{identity.fingerprint}.crt", hub.folder / f"{identity.fingerprint}.key"
    certificate.write_bytes(identity.pem)
    key.write_bytes(key_pem(identity.key))
    return str(certificate), str(key)


def connect(hub, identity, client_id, expect=0):
    client = Client(client_id)
    client.mqtt.username_pw_set("?SDK=Python&Version=1")
    return client.connect(hub, True, files_of(hub, identity), expect)


def reason_of(client, topic, payload="{}", qos=1):
    """Publishes, and returns the reason code of the PUBACK or PUBREC."""
    codes = []

    def note(handle):
        def handler(*arguments):
            packet = client.mqtt._in_packet["packet"]
            codes.append(packet[2] if len(packet) > 2 else 0)
            return handle(*arguments) if qos == 1 or codes[0] < 0x80 else mqtt.MQTT_ERR_SUCCESS
        return handler
    name = "_handle_pubackcomp" if qos == 1 else "_handle_pubrec"
    setattr(client.mqtt, name, note(getattr(client.mqtt, name)))
    client.mqtt.publish(topic, payload, qos)
    wait_until("the answer to a publish", lambda: codes)
    delattr(client.mqtt, name)
    return codes[0]


def next_of(client):
    wait_until("a message", lambda: client.messages)
    message = client.messages.pop(0)
    return message.topic, json.loads(message.payload)


def bodies_in(hub, name, count):
    bodies = []
    wait_until(f"{count} messages in {name}", lambda: bodies.extend(hub.drain_queue(name, 1)) or len(bodies) >= count)
    return [json.loads(body) for body in bodies]


def why(hub, client_id):
    return output_of(PROGRAM, "client", "why", client_id, "--api", hub.api)


@functools.cache
def sdk(module):
    sqs_clients.install_pinned(INSTALLED, ROOT / "test/e2e/aws_iot/requirements.txt", *sqs_clients.PIP)
    sys.path.insert(0, str(INSTALLED))
    return importlib.import_module(module)


def test_unserved_topics_are_refused():
    with aws_hub([rule("hot", "SELECT payload.t AS t FROM '$thing/up/#' WHERE payload.t > 30")], sets=4) as hub:
        client = Client("late").connect(hub)
        assert reason_of(client, "$delayed/10/a") == 0x90
        assert reason_of(client, "$own/a") == 0x10
        assert reason_of(client, "$thing/up/p/d", '{"t": 1}') == 0x10
        for number in range(8):  # Some of these topics are in the client's own set.
            reason_of(client, f"$delayed/{number}/twice", qos=2)
        assert hub.post("/v1/publish", {"topic": "$delayed/10/a", "payload": "x"})[0] == 422
        reader = Client("reader").connect(hub)
        reader.subscribe("$delayed/10/#")
        assert reason_of(client, "$delayed/10/a", "read") == 0
        reader.expect("read")
        for qos in range(3):
            for version in V3, V5:
                name = f"c{qos}-{version}"
                other = Client(name, version).connect(hub)
                other.mqtt.publish("$thing/up/p/d", '{"t": 1}', qos)
                other.mqtt.publish(f"$delayed/5/{name}", "x", qos)
                wait_until(f"the refusal of {name}", lambda: f"$delayed/5/{name}" in why(hub, name))
                assert "$thing" not in why(hub, name)
                other.publish("still/here", "x")
                assert other.disconnected is None


def test_basic_ingest():
    broken = rule("checked", "SELECT topic() AS topic, 1 / payload.t AS inverse FROM 'unused'")
    rules = [rule("store", "SELECT topic() AS topic, topic(2) AS plant FROM 'plant/#'"), broken,
             rule("other", "SELECT topic() AS topic FROM 'plant/#'")]
    with aws_hub(rules) as hub:
        reader = Client("reader").connect(hub)
        reader.subscribe("plant/#")
        thing = connect(hub, add_thing(hub, "things/d1"), "d1")
        assert reason_of(thing, "$aws/rules/store/plant/7") == 0
        assert reason_of(thing, "$aws/rules/store/else/8") == 0
        assert reason_of(thing, "$aws/rules/misspelt/plant/7") == 0x90
        wait_until("the advice", lambda: "an enabled rule" in why(hub, "d1"))
        assert bodies_in(hub, "store", 2) == [{"topic": "plant/7", "plant": "7"}, {"topic": "else/8", "plant": "8"}]
        assert hub.post("/v1/publish", {"topic": "plant/plain", "payload": "x"})[0] == 200
        assert bodies_in(hub, "other", 1) == [{"topic": "plant/plain"}]
        reader.expect("x")
        thing.publish("$aws/rules/checked/plant/9", '{"t": 0}')
        mended = hub.folder / "mended"
        mended.mkdir()
        broken["sql"] = "SELECT topic() AS topic FROM 'unused'"
        (mended / "rules.json").write_text(json.dumps(rules))
        output_of(PROGRAM, "rules", "apply", mended, "--yes", "--api", hub.api)
        output_of(PROGRAM, "queue", "redrive", "parked.rule.checked", "--all", "--api", hub.api)
        assert bodies_in(hub, "checked", 1) == [{"topic": "plant/9"}]


def test_a_certificate_of_amazon_logs_in_only_as_its_thing():
    with aws_hub() as hub:
        first, second = add_thing(hub, "things/d1"), add_thing(hub, "things/a-name-of-many-letters")
        put(hub, "devices/things/open", {})
        online = connect(hub, first, "d1")
        connect(hub, second, "a-name-of-many-letters")
        for identity, name in ((second, "d1"), (AMAZON.sign("AWS IoT Certificate"), "d1"), (first, "nobody"),
                               (AMAZON.sign("things/open"), "open"), (Identity.root("open"), "things/open")):
            assert connect(hub, identity, name, None).connack[0] in (0x86, 0x87), name
        assert online.disconnected is None
        assert "record lacks its certificate" in hub.log_text() and "as the client id" in why(hub, "nobody")
        put(hub, "devices/things/d1", {"certificates": []})
        wait_until("the end of its connection", lambda: online.disconnected is not None)


def test_an_unknown_ca_needs_the_setting_and_no_list():
    now = datetime.datetime.now(datetime.timezone.utc)
    listed = x509.CertificateRevocationListBuilder(AMAZON.certificate.subject, now, now + datetime.timedelta(days=9))
    with tempfile.NamedTemporaryFile(suffix=".crl") as crl:
        crl.write(listed.sign(AMAZON.key, hashes.SHA256()).public_bytes(serialization.Encoding.PEM))
        crl.flush()
        for listener in {"pinned_certificates": False}, {"crl": crl.name}:
            with aws_hub(**listener) as hub:
                context = ssl.create_default_context(cafile=hub.certificates.ca)
                context.load_cert_chain(*files_of(hub, add_thing(hub, "things/d1")))
                plain = socket.create_connection(("127.0.0.1", hub.tls), PATIENCE_S)
                with contextlib.suppress(ssl.SSLError), context.wrap_socket(plain, server_hostname="localhost") as tls:
                    tls.recv(1)
                    raise AssertionError(f"the handshake succeeded with {listener}")


def test_presence():
    with aws_hub(sets=4) as hub:
        app = Client("app").connect(hub)
        app.subscribe("$aws/events/presence/#")
        identity = add_thing(hub, "things/d1")
        connect(hub, identity, "d1").disconnect()
        connect(hub, identity, "d1").drop()
        events = [next_of(app) for _ in range(4)]
        assert [topic for topic, _ in events] == [f"$aws/events/presence/{kind}/d1"
                                                  for kind in ("connected", "disconnected") * 2]
        assert [(one["clientId"], one.get("clientInitiatedDisconnect"), one.get("disconnectReason"))
                for _, one in events] == [("d1", None, None), ("d1", True, "CLIENT_INITIATED_DISCONNECT"),
                                          ("d1", None, None), ("d1", False, "CONNECTION_LOST")]
        versions = [one["versionNumber"] for _, one in events]
        assert versions[0] == versions[1] < versions[2] == versions[3]
        put(hub, "products/things", THINGS | {"presence_events": False})
        put(hub, "products/loud", THINGS | {"shadows": False})
        connect(hub, identity, "d1")
        connect(hub, add_thing(hub, "loud/d2"), "loud/d2")
        assert next_of(app)[1]["principalIdentifier"] == "loud/d2"


def test_an_app_updates_a_shadow_and_a_converted_rule_fires():
    with tempfile.TemporaryDirectory() as folder:
        exported = pathlib.Path(folder) / "rule.json"
        exported.write_text(json.dumps({"rule": {
            "ruleName": "wanted", "actions": [{"republish": {"topic": "wanted", "qos": 1, "roleArn": "r"}}],
            "sql": "SELECT topic(3) AS thing, current.state.desired.on AS wanted "
                   "FROM '$aws/things/+/shadow/update/documents'"}}))
        converted = pathlib.Path(folder) / "converted.json"
        converted.write_text(output_of(PROGRAM, "rules", "convert", "--from", "aws", exported))
        with aws_hub() as hub:
            output_of(PROGRAM, "rules", "apply", converted, "--api", hub.api)
            check_apps(hub)


def check_apps(hub):
    shadows, deltas = sdk("awsiot.iotshadow"), queue.Queue()
    certificate, key = files_of(hub, add_thing(hub, "things/d1"))
    connection = sdk("awsiot.mqtt_connection_builder").mtls_from_path(
        endpoint="127.0.0.1", port=hub.tls, ca_filepath=str(hub.certificates.ca), cert_filepath=certificate,
        pri_key_filepath=key, client_id="d1")
    connection.connect().result(PATIENCE_S)
    shadows.IotShadowClient(connection).subscribe_to_shadow_delta_updated_events(
        shadows.ShadowDeltaUpdatedSubscriptionRequest("d1"), sdk("awscrt.mqtt").QoS.AT_LEAST_ONCE,
        deltas.put)[0].result(PATIENCE_S)
    reader = Client("reader").connect(hub)
    reader.subscribe("wanted")
    rights = [allow("publish", "$aws/things/+/shadow/#"), allow("subscribe", "things/+/$shadow/#")]
    put(hub, "products/apps", {"auth": ["x509"], "dialect": "aws", "permissions": rights})
    put(hub, "products/plain", {"auth": ["x509"], "permissions": rights})
    update = "$aws/things/d1/shadow/update"
    for number, name in enumerate(("apps/a", "plain/a")):
        app = connect(hub, add_thing(hub, name), name)
        app.subscribe("$aws/things/+/shadow/update/+" if number == 0 else "things/+/$shadow/update/+")
        assert reason_of(app, update, json.dumps({"state": {"desired": {"on": number}}})) == 0
        assert deltas.get(timeout=PATIENCE_S).state == {"on": number}
        assert next_of(app)[0] == (f"{update}/accepted" if number == 0 else "things/d1/$shadow/update/accepted")
        assert next_of(reader)[1] == {"thing": "d1", "wanted": number}
        app.messages.clear()
    app.publish("$aws/things/nobody/shadow/update", '{"state": {"desired": {"on": 1}}}')
    wait_until("the rejection", lambda: "things/nobody/$shadow/update/rejected" in [one.topic for one in app.messages])
    assert reason_of(app, f"{update}/accepted") == 0x87
    neighbour = connect(hub, add_thing(hub, "things/d2", permissions=[allow("both", "#")]), "d2")
    assert [reason_of(neighbour, topic) for topic in (update, "things/d1/$shadow/update")] == [0x87, 0x87]
    assert reason_of(reader, update) == 0x90
    connection.disconnect().result(PATIENCE_S)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
