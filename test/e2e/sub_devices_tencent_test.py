"""A gateway made for Tencent's IoT Hub: its Python SDK, and Paho for what the SDK does not show.

Usage: sub_devices_tencent_test.py PATH_OF_CAUSEWAY FOLDER_FOR_THE_SDK [TEST...]
"""
import base64
import contextlib
import hmac
import json
import sys
import time

import tencent_sdk
from auth_test import OTHER, SECRET, act, put_device, put_product
from client import V3
from runner import chosen_tests, run_tests
from sub_device_rig import G2, Gateway, is_online, site, until

INSTALLED = sys.argv.pop(2)
PROGRAM = sys.argv[1]
G, S = "GATEWAY123", "SENSOR1234"


@contextlib.contextmanager
def tencent_site():
    with site(PROGRAM, meters=()) as hub:
        put_product(hub, G, dialect="tencent", commands=True)
        put_product(hub, S, dialect="tencent", shadows=True, commands=True)
        put_device(hub, "g", G)
        put_device(hub, "s1", S)
        yield hub


def gateway_of(hub, name):
    return hub.read(f"/v1/devices/{S}/{name}").get("gateway")


def test_the_sdk_binds_and_speaks_for_a_sub_device():
    tencent_sdk.install(INSTALLED)
    key = f"{S}/s1"
    with tencent_site() as hub, tencent_sdk.Device(hub.folder, G, "g", SECRET, port=hub.tcp,
                                                   subdevices=[(S, "s1")]) as device:
        sdk = device.sdk
        assert device.subscribed(sdk.gatewayInit()) == 0
        # The SDK waits for each answer for less than 2 s, so what it returns would depend on the machine.
        sdk.gatewaySubdevBind(S, "s1", SECRET)
        until("it is bound", lambda: gateway_of(hub, "s1") == f"{G}/g")
        until("the SDK lists it", lambda: "s1" in [one.device_name for one in sdk.gatewaySubdevGetBindList(G, "g")[1]])
        until("the SDK has it online", lambda: sdk.gatewaySubdevOnline(S, "s1")[0] == 0)
        assert is_online(hub, key)

        assert device.subscribed(sdk.shadowInit(S, "s1", device.hear)) == 0
        value = sdk.device_property()
        value.key, value.data, value.type = "t", 21, "int"
        report = sdk.shadowJsonConstructReport(S, "s1", value)
        sdk.shadowUpdate(S, "s1", report, len(report))
        assert device.heard()[0] == f"$shadow/operation/result/{key}"
        assert hub.read(f"/v1/devices/{key}/shadow")["state"] == {"reported": {"t": 21}}

        assert device.subscribed(sdk.rrpcInit(S, "s1", device.hear)) == 0
        assert hub.post(f"/v1/devices/{key}/commands", {"name": "ping", "payload": {"a": 1}, "id": "7"})[0] == 202
        assert device.heard() == (f"$rrpc/rxd/{key}", {"a": 1})  # The SDK keeps the id to itself.
        sdk.rrpcReply(S, "s1", {"pong": 1}, 1)
        until("its answer", lambda: hub.read(f"/v1/devices/{key}/commands/7")["state"] == "succeeded")

        sdk.gatewaySubdevOffline(S, "s1")
        until("it is offline", lambda: not is_online(hub, key))
        sdk.gatewaySubdevUnbind(S, "s1")
        until("it is unbound", lambda: gateway_of(hub, "s1") is None)
        assert f"device:{G}/g" in json.dumps(hub.read("/v1/audit"))


def test_results_and_notices():
    def operate(kind, *devices):
        gateway.mqtt.publish(f"$gateway/operation/{G}/g", json.dumps({"type": kind, "payload": {"devices": devices}}))
        while (answer := gateway.heard()[1])["type"] != kind:
            changes.append(answer["payload"])
        return [one.get("result") for one in answer["payload"]["devices"]] if "payload" in answer else answer["result"]

    def named(name):
        return {"product_id": S, "device_name": name}

    def signed(name, key=SECRET.encode(), age_s=0, digest="sha1", **more):
        at = int(time.time()) - age_s
        signature = base64.b64encode(hmac.digest(key, f"{S}{name};5;{at}".encode(), digest)).decode()
        return named(name) | {"signature": signature, "random": 5, "timestamp": at, "signmethod": f"hmac{digest}",
                              "authtype": "psk"} | more

    with tencent_site() as hub:
        put_device(hub, "s2", S)
        put_device(hub, "theirs", S, gateway=G2)
        gateway, changes = Gateway(hub, f"{G}/g", V3), []
        assert gateway.listen(f"$gateway/operation/result/{G}/g", f"$gateway/operation/result/{G2}") == [1, 0x80]
        assert operate("describe_sub_devices") == []
        assert operate("online", named("s1"), named("theirs")) == [-1, -1]
        assert operate("unbind", named("theirs")) == [-1]
        assert operate("bind", signed("s1", OTHER.encode()), signed("none"), signed("s1", age_s=3600), signed("theirs"),
                       signed("s1", authtype="certificate")) == [803, 803, 805, 806, 804]
        assert operate("bind", named("s1")) == operate("search_devices") == 801
        assert (gateway_of(hub, "s1"), gateway_of(hub, "theirs")) == (None, G2)
        for _ in range(2):
            assert operate("bind", signed("s1"), signed("s2", base64.b64decode(SECRET), digest="sha256")) == [0, 0]
        assert operate("online", named("s1"), named("s2")) == [0, 0]
        assert operate("unbind", named("s2")) == [0] and not is_online(hub, f"{S}/s2")
        for status, action, body in (0, "unbind", {}), (1, "bind", {"gateway": f"{G}/g"}):
            act(hub, "s1", action, body, S)
            assert gateway.heard() == (f"$gateway/operation/result/{G}/g", {
                "type": "change", "payload": {"status": status, "devices": [named("s1") | {"result": 0}]}})
        gateway.mqtt.publish(f"$gateway/operation/{G}/g", json.dumps({"type": "change", "result": 0}))
        assert operate("online", named("s1")) == [0]


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
