"""A fleet made for Tencent's IoT Hub: its Python SDK against what `causeway init --from tencent` has written.

Usage: tencent_test.py PATH_OF_CAUSEWAY FOLDER_FOR_THE_SDK [TEST...]
"""
import base64
import contextlib
import functools
import hashlib
import hmac
import http.client
import http.server
import json
import os
import pathlib
import re
import socket
import ssl
import subprocess
import sys
import threading
import time

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes

import auth_clients as auth
import tencent_sdk
from client import V3, Client
from hub import Api, hub_with, wait_until
from init_test import Site
from ports import reserved_port
from raw_client import connect_packet
from runner import chosen_tests, run_tests
from tencent_sdk import PATIENCE_S

INSTALLED = pathlib.Path(sys.argv.pop(2))
PROGRAM = str(pathlib.Path(sys.argv[1]).resolve())
P = "ABCDE12345"
SECRET = base64.b64encode(b"0123456789abcdef").decode()
PRODUCT_SECRET = "hzvf5LF9S0isvBhDSauWMaIk"
REGISTERING = {"name": P, "auth": ["hmac"], "shadows": True,
               "registration": {"enabled": True, "create": True, "secrets": [PRODUCT_SECRET]}}
FIRMWARE = os.urandom(300_000)
RUNNING = contextlib.ExitStack()


class Fleet(Api):
    """A hub that `init` has set up, and the devices that it has imported."""

    def __init__(self, site):
        self.site, self.registration = site, reserved_port()
        (site.folder / "product-secret").write_text(PRODUCT_SECRET + "\n")
        site.init(f"--from tencent --product {P} --plaintext-port --product-secret-file product-secret "
                  f"--registration-port {self.registration}").start()
        self.ca, self.tls, self.tcp = str(site.folder / "hub/certs/ca.crt"), site.ports["tls"], site.ports["tcp"]
        self.api = re.search(r"CAUSEWAY_API=(\S+)", (site.folder / "hub/env").read_text())[1].strip("'")
        self.context = ssl.create_default_context(cafile=self.ca)

    def token(self):
        return (self.site.folder / "hub/admin-token").read_text().strip()

    def add(self, name, secret=SECRET):
        """By the command that `init` has printed."""
        (self.site.folder / "devices.csv").write_text(f"DeviceName,DevicePsk\n{name},{secret}\n")
        self.site.admin(re.search(r"(?m)^    causeway (device import .*)$", self.site.said)[1])
        return name

    def device(self, name, secret=SECRET, **more):
        tencent_sdk.install(INSTALLED)
        return tencent_sdk.Device(self.site.folder, P, name, secret, port=self.tls, ca=self.ca, **more)

    def bare(self, name):
        """A client of Paho, for what the Python SDK lacks."""
        client = Client(P + name, V3)
        client.mqtt.username_pw_set(*auth.signed(P + name, SECRET))
        return client.connect(self)

    def app(self):
        client = Client("", V3)
        client.mqtt.username_pw_set("apps/app1", self.site.passwords["apps/app1"])
        return client.connect(self)

    def commands(self, name):
        return self.read(f"/v1/devices/{P}/{name}/commands")["commands"]

    def await_command(self, name, state):
        wait_until(f"a command that is {state}", lambda: [one["state"] for one in self.commands(name)] == [state],
                   PATIENCE_S)
        return self.commands(name)[0]

    def shadow(self, name):
        return self.read(f"/v1/devices/{P}/{name}/shadow")


@functools.cache
def fleet():
    return Fleet(RUNNING.enter_context(Site()))


def next_of(client):
    wait_until("a message", lambda: client.messages, PATIENCE_S)
    message = client.messages.pop(0)
    return message.topic, json.loads(message.payload)


def test_the_printed_commands_lead_to_a_hub_with_the_default_topics():
    hub = fleet()
    key, app = f"{P}/{hub.add('plain')}", hub.app()
    app.subscribe(f"{key}/event")
    with hub.device("plain") as device:
        for last in "control", "data":
            device.sdk.registerUserCallback(f"{key}/{last}", device.hear)
            assert device.subscribed(device.sdk.subscribe(f"{key}/{last}", 1)) == 1
        for other in f"{key}/event", f"{P}/other/control", f"$ota/update/{P}/other", "$broadcast/rxd/OTHER12345/plain":
            assert device.subscribed(device.sdk.subscribe(other, 1)) == 0x80, other
        device.sdk.publish(f"{key}/event", {"t": 21}, 1)
        assert next_of(app) == (f"{key}/event", {"t": 21})
        app.publish(f"{key}/control", '{"on": true}')
        assert device.heard() == (f"{key}/control", {"on": True})
        device.sdk.publish(f"{key}/data", {"echo": 1}, 1)
        assert device.heard() == (f"{key}/data", {"echo": 1})
    app.publish(f"{key}/data", "kept", retain=True)
    assert hub.site.sh(re.search(r"(?m)^    (mosquitto_sub .*)$", hub.site.said)[1]) == f"{key}/data kept\n"
    app.publish(f"{key}/data", "", retain=True)


def test_the_shadow():
    hub = fleet()
    with hub.device(hub.add("shadowed")) as device:
        sdk = device.sdk

        def result(kind):
            answer = device.heard()[1]
            assert answer["type"] == kind, answer
            return answer.get("result"), answer["payload"]["state"]
        device.subscribed(sdk.shadowInit(*device.names, device.hear))
        sdk.getShadow(*device.names)
        assert result("get") == (0, {})
        hub.site.admin(f"""shadow update {device.key} --desired '{{"t": 25}}'""")
        assert result("delta") == (None, {"t": 25})
        value = sdk.device_property()
        value.key, value.data, value.type = "t", 25, "int"
        report = sdk.shadowJsonConstructReport(*device.names, value)
        sdk.shadowUpdate(*device.names, report, len(report))
        assert result("update") == (0, {"reported": {"t": 25}})
        sdk.shadowUpdate(*device.names, report | {"version": 77}, len(report))
        assert result("update")[0] == 5005
        sdk.shadowUpdate(*device.names, sdk.shadowJsonConstructDesireAllNull(*device.names), 1)
        assert result("update")[0] == 0
        assert hub.shadow("shadowed")["state"] == {"reported": {"t": 25}}


def test_a_call_and_the_time():
    hub = fleet()
    with hub.device(hub.add("called")) as device:
        sdk, path = device.sdk, f"/v1/devices/{device.key}/commands"
        device.subscribed(sdk.rrpcInit(*device.names, device.hear))
        first = hub.post(path, {"name": "ping", "payload": {"n": 1}})[1]["id"]
        assert device.heard()[1] == {"n": 1}
        # A further subscription to commands neither repeats the open call nor replaces that of the calls.
        assert sdk.otaInit(*device.names, device.hear)[0] == 0
        sdk.otaReportVersion(*device.names, "1")
        assert device.heard()[1]["type"] == "report_version_rsp"
        sdk.rrpcReply(*device.names, {"pong": 1}, 1)
        assert hub.read(f"{path}/{first}?wait_s=30")["result"] == {"pong": 1}
        sdk.unsubscribe(f"$ota/update/{device.key}")
        hub.post(path, {"name": "ping", "payload": {"n": 2}})
        assert device.heard()[1] == {"n": 2}
        wait_until("the time", lambda: abs(sdk.getNtpAccurateTime() / 1000 - time.time()) < 3600, PATIENCE_S)


def test_a_broadcast():
    hub = fleet()
    with hub.device(hub.add("b1")) as one, hub.device(hub.add("b2")) as other:
        for device in one, other:
            assert device.subscribed(device.sdk.broadcastInit(*device.names, device.hear)) == 0
        forger = hub.bare(hub.add("b3"))
        forger.mqtt.publish(f"{P}/$broadcast", '{"from": "a device"}', 1)
        wait_until("the end of its connection", lambda: forger.disconnected is not None)
        hub.site.admin(f"""publish '{P}/$broadcast' '{{"from": "an operator"}}'""")
        hub.app().publish(f"{P}/$broadcast", '{"from": "an app"}')
        for device in one, other:
            assert [device.heard(), device.heard()] == [
                (f"$broadcast/rxd/{device.key}", {"from": sender}) for sender in ("an operator", "an app")]


def test_remote_configuration():
    hub = fleet()
    key, device = f"{P}/{hub.add('configured')}", hub.bare("configured")
    topic = f"$config/operation/result/{key}"
    assert device.subscribe(topic, 0) == [0]

    def configure(**state):
        assert hub.send("PATCH", f"/v1/devices/{key}/shadow?name=config", {"state": state})[0] == 200
    device.publish(f"$config/operation/{key}", '{"type":"get"}', 0)
    assert next_of(device) == (topic, {"type": "reply", "result": 1002})
    configure(desired={"baud rate": 9600, "parity": "NONE"})
    configure(desired={"parity": "NONE"})
    configure(desired={"baud rate": 115200})
    for rate in 9600, 115200:
        assert next_of(device) == (topic, {"type": "push", "payload": {"baud rate": rate, "parity": "NONE"}})
    device.publish(f"$config/report/{key}", '{"type":"get"}')
    assert next_of(device)[1] == {"type": "reply", "result": 0, "payload": {"baud rate": 115200, "parity": "NONE"}}


def start_update(hub, name, *options):
    """Starts a job with the version 2.0 for one device."""
    (hub.site.folder / "fw.bin").write_bytes(FIRMWARE)
    hub.site.admin(f"device tag {P}/{name} update={name}")
    hub.site.admin(f"job start {name} --product {P} --tag update={name} " +
                   " ".join(options or ["--file fw.bin", """--firmware '{"version": "2.0"}'"""]))


@contextlib.contextmanager
def booted(hub, name, version):
    """As the SDK's sample starts."""
    with hub.device(name) as device:
        assert device.sdk.otaInit(*device.names, device.hear)[0] == 0
        device.sdk.otaReportVersion(*device.names, version)
        assert device.heard()[1] == {"type": "report_version_rsp", "result_code": 0, "result_msg": "success",
                                     "version": version}
        yield device


def download(device, have=b"", until=len(FIRMWARE)):
    """Returns the bytes, and whether the SDK has found them good."""
    sdk, names, asked = device.sdk, device.names, device.modules["hub.services.ota.ota"].Ota.OtaCmdType
    wait_until("update_firmware", lambda: sdk.otaIsFetching(*names), PATIENCE_S)
    assert sdk.otaIoctlString(*names, asked.IOT_OTAG_VERSION, 32)[0] == "2.0"
    sdk.otaMd5Update(*names, have)
    assert sdk.otaDownloadStart(*names, len(have), sdk.otaIoctlNumber(*names, asked.IOT_OTAG_FILE_SIZE)[0]) == 0
    while len(have) < until:
        have += sdk.otaFetchYield(*names, 50_000)[0]
    return have, sdk.otaIoctlNumber(*names, asked.IOT_OTAG_CHECK_FIRMWARE)[0] == 0


def test_an_update_from_the_hubs_file():
    hub = fleet()
    (hub.site.folder / "fw.bin").write_bytes(FIRMWARE)
    assert "needs a version" in hub.site.admin(f"job start unnamed --product {P} --file fw.bin", 2)
    with booted(hub, hub.add("updated"), "1.0") as device:
        assert "updated" in hub.site.admin(f"device list {P} --reported firmware=1.0")
        start_update(hub, "updated")
        assert download(device) == (FIRMWARE, True)
        progress = {"state": "downloading", "percent": 100}
        wait_until("progress", lambda: hub.commands("updated")[0].get("result") == progress, PATIENCE_S)
        device.sdk.otaReportUpgradeSuccess(*device.names, None)
        hub.await_command("updated", "succeeded")
    wait_until("the job's end", lambda: hub.read("/v1/jobs/updated")["state"] == "finished")


def test_an_update_across_reboots_that_never_says_done():
    hub = fleet()
    start_update(hub, hub.add("rebooted"))
    with booted(hub, "rebooted", "1.0") as device:
        part, _ = download(device, until=100_000)
        hub.await_command("rebooted", "running")
    version = hub.shadow("rebooted")["version"]
    hub.site.stop()
    hub.site.start()
    with booted(hub, "rebooted", "1.0") as device:
        assert download(device, part) == (FIRMWARE, True)
        hub.await_command("rebooted", "running")
    assert hub.shadow("rebooted")["version"] == version, "the same version is not written again"
    # The C SDK obeys an update_firmware that comes before its report, and would install the firmware twice.
    device = hub.bare("rebooted")
    for topic in f"$ota/update/{P}/rebooted", f"$rrpc/rxd/{P}/rebooted/+":
        device.subscribe(topic)
    call = hub.post(f"/v1/devices/{P}/rebooted/commands", {"name": "ping", "payload": 1})[1]["id"]
    assert next_of(device) == (f"$rrpc/rxd/{P}/rebooted/{call}", 1)
    report_version(device, f"{P}/rebooted", "2.0")
    wait_until("the job's end", lambda: hub.read("/v1/jobs/rebooted")["devices"]["succeeded"] == 1)
    assert hub.shadow("rebooted")["state"] == {"reported": {"firmware": "2.0"}}


def test_a_damaged_file_of_another_server_fails():
    class Damaged(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(FIRMWARE[::-1])

        def log_message(self, *_):
            pass
    hub, server = fleet(), http.server.HTTPServer(("127.0.0.1", 0), Damaged)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    firmware = {"url": f"http://127.0.0.1:{server.server_port}/fw.bin", "version": "2.0", "size": len(FIRMWARE),
                "md5": hashlib.md5(FIRMWARE).hexdigest().upper()}
    for needed in "md5", "size", "version":
        lacking = {key: value for key, value in firmware.items() if key != needed}
        status, answer = hub.send("PUT", "/v1/jobs/lacking", {"product": P, "firmware": lacking})
        assert status == 400 and needed in answer["error"], answer
    with booted(hub, hub.add("damaged"), "1.0") as device:
        start_update(hub, "damaged", f"--firmware '{json.dumps(firmware)}'")
        assert download(device) == (FIRMWARE[::-1], False)
        assert hub.await_command("damaged", "failed")["result"] == {"code": "-4", "reason": "the MD5 does not match"}
    server.shutdown()


def report_version(client, key, version):
    client.publish(f"$ota/report/{key}", json.dumps({"type": "report_version", "report": {"version": version}}))
    assert next_of(client) == (f"$ota/update/{key}", {
        "type": "report_version_rsp", "result_code": 0, "result_msg": "success", "version": version})


def test_an_open_job_finds_a_sub_device_by_its_report_and_can_be_paused():
    hub = fleet()
    key, own = f"{P}/{hub.add('meter')}", f"{P}/{hub.add('concentrator')}"
    hub.site.admin(f"device bind {key} --to {own}")
    (hub.site.folder / "fw.bin").write_bytes(FIRMWARE)
    hub.site.admin(f"""job start meters --product {P} --reported firmware=0.9 --stay-open --file fw.bin """
                   """--firmware '{"version": "2.0"}'""")
    gateway = hub.bare("concentrator")
    gateway.publish(f"$gateway/operation/{own}", json.dumps(
        {"type": "online", "payload": {"devices": [{"product_id": P, "device_name": "meter"}]}}))
    assert next_of(gateway)[1]["payload"]["devices"][0]["result"] == 0
    assert gateway.subscribe(f"$ota/update/{key}") == [1]
    report_version(gateway, key, "0.9")
    topic, update = next_of(gateway)
    assert (topic, update["type"], update["version"]) == (f"$ota/update/{key}", "update_firmware", "2.0")
    hub.site.admin("job pause meters")
    for _ in range(2):  # A request would come between the two answers.
        report_version(gateway, key, "0.9")
    hub.site.admin("job resume meters")
    assert next_of(gateway) == (topic, update)
    report_version(gateway, key, "2.0")
    hub.await_command("meter", "succeeded")
    hub.site.admin("job cancel meters")


def test_reports_that_concern_no_command():
    hub = fleet()
    key, device = f"{P}/{hub.add('stray')}", hub.bare("stray")
    device.subscribe(f"$ota/update/{key}")
    payload = {"url": "http://127.0.0.1/fw", "size": 1, "md5": "AB" * 16, "version": "2.0", "a": {"version": "3.0"}}
    hub.post(f"/v1/devices/{key}/commands", {"name": "firmware", "payload": payload})
    assert next_of(device)[1] == {"type": "update_firmware", "version": "2.0", "url": payload["url"],
                                  "md5sum": "ab" * 16, "file_size": 1}
    for version in "3.0", "2", '2.0"':
        device.publish(f"$ota/report/{key}", json.dumps(
            {"type": "report_progress", "report": {"progress": {"state": "done"}, "version": version}}))
    for nonsense in "", "[]", '{"type": "report_version", "report": {"version": 2}}', "[" * 2000:
        device.publish(f"$ota/report/{key}", nonsense)
        assert next_of(device)[1]["result_code"] == 400
    device.mqtt.publish(f"$ota/report/{P}/other", '{"type": "report_version", "report": {"version": "2.0"}}', 1)
    wait_until("the end of its connection", lambda: device.disconnected is not None)
    assert hub.commands("stray")[0]["state"] == "pending"


def test_registration():
    hub = fleet()

    def register(name, product_secret=PRODUCT_SECRET):
        device = hub.device(name, tencent_sdk.UNREGISTERED, product_secret=product_secret,
                            registration_port=hub.registration)
        return device, device.sdk.dynregDevice(PATIENCE_S)
    hub.add("new", "")
    assert register("new", PRODUCT_SECRET[::-1])[1] == (
        -1, "the signature is not that of a product that registers devices")
    assert register("unknown")[1] == (-1, "the product does not register devices it does not know")
    assert register(hub.add("imported"))[1] == (-1, "the device has its credentials")
    lost = register("new")[1]
    device, answer = register("new")
    assert answer == lost and answer[0] == 0
    with device:
        wait_until("its first connection", lambda: "new" not in hub.site.admin(f"device list {P} --never-seen"))
    wait_until("a refusal", lambda: register("new")[1] == (-1, "the device has its credentials"), PATIENCE_S)
    assert lost[1] not in hub.site.admin("audit list --json")


@contextlib.contextmanager
def registering_hub():
    config = {"registration": {"bind": "127.0.0.1:0", "plaintext": True, "address_rate_max": 0}}
    with hub_with(PROGRAM, "tcp", config=config, anonymous=False, auth=["hmac"]) as hub:
        yield hub


def post_registration(hub, path, body, headers=()):
    port = json.loads((hub.data / "ports.json").read_text())["registration"]
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=PATIENCE_S)
    connection.request("POST", path, body, dict(headers))
    answer = connection.getresponse()
    return answer.status, json.loads(answer.read())


def register_as_the_older_sdk(hub, name, nonce=-7):
    signed = f"deviceName={name}&nonce={nonce}&productId={P}&timestamp=0"
    digits = hmac.new(PRODUCT_SECRET.encode(), signed.encode(), "sha1").hexdigest()
    body = {"deviceName": name, "nonce": nonce, "productId": P, "timestamp": 0,
            "signature": base64.b64encode(digits.encode()).decode()}
    return post_registration(hub, "/register/dev", json.dumps(body))[1]


def secret_in(payload, size):
    cipher = Cipher(algorithms.AES(PRODUCT_SECRET[:16].encode()), modes.CBC(b"0" * 16))
    text = cipher.decryptor().update(base64.b64decode(payload))
    assert set(text[size:]) == {0}
    return json.loads(text[:size])["psk"]


def test_registration_as_the_c_sdks_sign_it_without_tls_or_a_clock():
    def expect_secret_works(name, payload, size):
        assert auth.connect_code(hub.tcp, P + name, *auth.signed(P + name, secret_in(payload, size))) == 0

    with registering_hub() as hub:
        post, older = functools.partial(post_registration, hub), functools.partial(register_as_the_older_sdk, hub)
        hub.send("PUT", f"/v1/products/{P}", REGISTERING)
        assert older("c1") == {"code": 403, "message": "the product needs the dialect tencent for this path"}
        hub.send("PUT", f"/v1/products/{P}", REGISTERING | {"dialect": "tencent"})
        answer = older("c1")
        expect_secret_works("c1", answer["payload"], answer["len"])
        body = json.dumps({"ProductId": P, "DeviceName": "c2"})
        signed = f"POST\n127.0.0.1\n/device/register\n\nhmacsha1\n0\n5\n{hashlib.sha1(body.encode()).hexdigest()}"
        headers = {"X-TC-Algorithm": "hmacsha1", "X-TC-Timestamp": "0", "X-TC-Nonce": "5",
                   "X-TC-Signature": base64.b64encode(hmac.digest(PRODUCT_SECRET.encode(), signed.encode(), "sha1"))}
        for other in body.replace("c2", "c3"), "", "[]", "[" * 16_000, '{"ProductId": [], "DeviceName": null}':
            assert post("/device/register", other, headers)[1]["Response"]["Error"]["Code"] == "401"
        answer = post("/device/register", body, headers)[1]["Response"]
        expect_secret_works("c2", answer["Payload"], answer["Len"])
        for path in "/v1/register", "/.well-known/est/simpleenroll":
            assert post(path, body, headers)[0] == 403


def test_a_replayed_registration_undoes_no_deletion_and_uses_up_no_reset():
    def register(nonce):
        """The secret, or the code of the refusal."""
        answer = register_as_the_older_sdk(hub, "r", nonce)
        return secret_in(answer["payload"], answer["len"]) if answer["code"] == 0 else answer["code"]

    def use(secret):
        """Ends when the connection's last moment is stored."""
        def seen():
            return hub.read(device).get("last_seen_ms") or 0
        before = seen()
        client = Client(P + "r", V3)
        client.mqtt.username_pw_set(*auth.signed(P + "r", secret))
        client.connect(hub)
        began = wait_until("its connection is stored", lambda: seen() > before and seen(), PATIENCE_S)
        time.sleep(2)  # The stored time has whole seconds.
        client.disconnect()
        wait_until("its end is stored", lambda: seen() > began, PATIENCE_S)
        time.sleep(1)
    recorded, device = 1, f"/v1/devices/{P}/r"
    with registering_hub() as hub:
        hub.send("PUT", f"/v1/products/{P}", REGISTERING | {"dialect": "tencent"})
        first = register(recorded)
        use(first)
        assert register(recorded) == 409
        assert hub.send("PUT", device, {"secrets": []})[0] == 200
        replayed = register(recorded)
        assert register(2) == replayed != first
        use(replayed)
        assert register(3) == 409
        assert hub.send("DELETE", device, b"")[1]["barred"]
        assert register(recorded) == 403 and hub.get(device)[0] == 404
        assert hub.post(f"{device}/allow", {})[0] == 200
        use(register(4))


def handshake(port, suites, name=None):
    """The suite that the hub chooses under TLS 1.2, and its CONNACK's code for a device with a key."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    context.set_ciphers(suites)
    context.set_psk_client_callback(lambda _: (P + name, base64.b64decode(SECRET)) if name else (None, b""))
    try:
        with context.wrap_socket(socket.create_connection(("127.0.0.1", port), PATIENCE_S)) as line:
            client_id = P + (name or "keyless")
            line.sendall(connect_packet(client_id, f"{client_id};21010406;abcde;2147483647", None, 4))
            return line.cipher()[0], line.recv(4)[3]
    except ssl.SSLError as refusal:
        return refusal.reason


def test_the_suites_of_the_c_sdk_are_only_on_its_listener():
    hub = fleet()
    for suite in "PSK-AES128-CBC-SHA", "PSK-AES256-CBC-SHA":
        assert handshake(hub.tls, suite, hub.add(suite)) == (suite, 0)
    # For a download or with a certificate, the SDK offers suites for a key that it does not have.
    assert handshake(hub.tls, "PSK:ECDHE+AESGCM")[0].startswith("ECDHE-ECDSA")
    with hub_with(PROGRAM, "tls", anonymous=False, auth=["psk"]) as other:
        assert "HANDSHAKE_FAILURE" in handshake(other.tls, "PSK-AES128-CBC-SHA:PSK-AES256-CBC-SHA", "d1")


def test_exported_tables():
    hub = fleet()
    pem = (hub.site.folder / "hub/certs/server.crt").read_text()

    def imported(text, options=f"--product {P}", status=0):
        (hub.site.folder / "export.csv").write_text(text, "utf-8-sig")
        return hub.site.admin(f"device import export.csv {options}", status)
    imported(f"产品ID,设备名称,设备密钥,状态\n{P},t1,{SECRET},离线\n", "")
    hub.bare("t1")
    assert "bears on who gets in" in imported(f"设备名称,设备密钥,状态\nt2,{SECRET},已禁用\n", status=2)
    assert "csv: the table has no column for the product" in imported(f"DeviceName,DevicePsk\nt2,{SECRET}\n", "", 2)
    assert "PEM" in imported("DeviceName,DeviceCert\nt2,nonsense\n", status=2)
    imported(f'DeviceName,DeviceCert,DevicePrivateKey,EnableState\nt2,"{pem}",key,0\n')
    shown = hub.read(f"/v1/devices/{P}/t2")
    assert not shown["enabled"] and hashlib.sha256(ssl.PEM_cert_to_DER_cert(pem)).hexdigest() in json.dumps(shown)

    devices = [{"DeviceName": "t3", "DevicePsk": SECRET, "DeviceCert": "", "EnableState": 1},
               {"DeviceName": "t4", "DevicePsk": "", "DeviceCert": pem, "EnableState": 0}]
    (hub.site.folder / "page1.json").write_text(json.dumps({"Response": {"Devices": devices[:1]}}))
    (hub.site.folder / "page2.json").write_text(json.dumps({"Devices": devices[1:]}))
    page = (pathlib.Path(__file__).parents[2] / "docs/start/from-tencent.md").read_text()
    hub.site.sh(". hub/env; " + re.search(r"(?m)^    jq .*\n.*", page)[0].replace("ABCDE12345", P))
    hub.bare("t3")
    listed = hub.read(f"/v1/devices/{P}/t4")
    assert not listed["enabled"] and listed["certificates"] == shown["certificates"], listed


def test_init_refuses_what_cannot_work():
    with Site() as site:
        (site.folder / "short").write_text("short")
        for options, words in (("--from tencent", "10 characters"), ("--from aliyun", "tencent"),
                               (f"--from tencent --product {P} --est", "--est"),
                               (f"--from tencent --product {P} --product-secret-file short", "16 to 256"),
                               ("--from aws --plaintext-port 1883", "need TLS")):
            done = subprocess.run([PROGRAM, "init", site.folder / "hub", *options.split()], cwd=site.folder,
                                  capture_output=True, text=True)
            assert done.returncode != 0 and words in done.stderr and not (site.folder / "hub").exists(), done


if __name__ == "__main__":
    with RUNNING:
        run_tests(chosen_tests(sys.modules[__name__]))
