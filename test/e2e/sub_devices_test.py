"""A gateway device speaks for the devices that are bound to it, with Paho, the HTTP API and the command line.

Usage: sub_devices_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import json
import struct
import sys

from auth_test import act, put, put_device, put_product
from client import V3
from raw_client import PUBLISH, packet, text
from runner import chosen_tests, run_tests
from splits_test import grow
from sub_device_rig import G1, G2, NOT_AUTHORIZED, Gateway, causeway, import_meters, is_online, site, until

PROGRAM = sys.argv[1]
M1, M2 = "meter/m1", "meter/m2"
READINGS = {"id": "readings", "sql_version": 2, "actions": [{"queue": {"name": "readings"}}],
            "sql": "SELECT clientid, product, device, device.gateway AS via, device.tags AS tags FROM '+/+/up/#'"}
PRESENCE = {"id": "presence", "sql_version": 2, "actions": [{"queue": {"name": "presence"}}],
            "sql": "SELECT clientid, device.gateway AS via, reason FROM '$events/client/connected', "
                   "'$events/client/disconnected' WHERE product = 'meter'"}
DUP = 8
LASTING = {"clean": False, "expiry": 3600}


def queued(hub, queue, count):
    got = []
    until(f"{count} messages in {queue}", lambda: got.extend(hub.drain_queue(queue)) or len(got) >= count)
    return [json.loads(one) for one in got]


def send_down(hub, key, number):
    status, answer = hub.post("/v1/publish", {"topic": f"{key}/down/x", "payload": json.dumps(number), "qos": 1})
    assert status == 200, answer


def command(hub, key, name):
    assert hub.post(f"/v1/devices/{key}/commands", {"name": name, "id": name})[0] == 202


def test_a_sub_device_is_itself():
    with site(PROGRAM, READINGS, PRESENCE) as hub:
        put(hub, f"/v1/devices/{M1}", {"tags": {"floor": "3"}})
        gateway = Gateway(hub)
        assert gateway.listen(f"{M1}/down/#") == [NOT_AUTHORIZED] and not gateway.say(f"{M1}/up/t")
        assert f"if {M1} is bound to it, declare that online" in causeway(hub, "client", "why", G1)[1]
        assert "has not declared it online" in causeway(hub, "client", "why", M1)[1]
        assert gateway.ask("online", {"devices": [M1], "token": "t"}) == {"token": "t", "accepted": 1, "refused": []}
        assert is_online(hub, M1) and not is_online(hub, M2)
        why = causeway(hub, "client", "why", M1)[1]
        assert f"through its gateway {G1}" in why and "denied" not in why, why
        assert gateway.say(f"{M1}/up/t") and gateway.say(f"{G1}/up/t")
        assert not gateway.say(f"{M1}/other") and not gateway.say(f"{M2}/up/t")
        assert queued(hub, "readings", 2) == [
            {"clientid": M1, "product": "meter", "device": "m1", "via": G1, "tags": {"floor": "3"}},
            {"clientid": G1, "product": "gw", "device": "g1", "tags": {}}]

        assert gateway.listen(f"{M1}/$shadow/update/accepted", f"{M1}/$commands/+/request") == [1, 1]
        assert gateway.say(f"{M1}/$shadow/update", {"state": {"reported": {"kwh": 7}}})
        assert gateway.heard()[0] == f"{M1}/$shadow/update/accepted"
        assert hub.read(f"/v1/devices/{M1}/shadow")["state"] == {"reported": {"kwh": 7}}
        command(hub, M1, "read")
        assert gateway.heard()[0] == f"{M1}/$commands/read/request"
        assert gateway.say(f"{M1}/$commands/read/succeeded", {"kwh": 8})
        assert hub.read(f"/v1/devices/{M1}/commands/read")["result"] == {"kwh": 8}

        assert gateway.declare("online", M2) == {} and gateway.declare("offline", M2) == {}
        assert not is_online(hub, M2) and not gateway.say(f"{M2}/up/t")
        gateway.drop()
        until("it goes offline with its gateway", lambda: not is_online(hub, M1))
        until("its last seen", lambda: hub.read(f"/v1/devices/{M1}")["last_seen_ms"])
        assert [(one["clientid"], one["via"], one.get("reason")) for one in queued(hub, "presence", 4)] == [
            (M1, G1, None), (M2, G1, None), (M2, G1, "normal"), (M1, G1, "lost")]


def test_a_gateway_is_refused_what_is_not_its_own():
    with site(PROGRAM) as hub:
        import_meters(hub, ["theirs"], G2)
        put_device(hub, "free", "meter")
        act(hub, "m2", "disable", product="meter")
        gateway = Gateway(hub)
        wanted = {"meter/theirs": "not_bound", "meter/free": "not_bound", "meter/none": "not_bound", M2: "disabled",
                  G1: "not_bound", "meter/+": "not_bound", "": "not_bound", "~gateway:": "not_bound"}
        assert gateway.declare("online", M1, *wanted) == wanted
        for key in "meter/theirs", "meter/free", M2:
            assert not gateway.say(f"{key}/up/t") and not gateway.say(f"{key}/$shadow/get")
            assert gateway.listen(f"{key}/down/#") == [NOT_AUTHORIZED]
        assert gateway.listen("meter/+/down/#", f"$share/g/{M1}/down/#") == [NOT_AUTHORIZED] * 2
        assert not gateway.say(f"{M1}/$shadow/get/accepted") and not gateway.say(f"{M1}/$commands/c/request")
        assert gateway.declare("offline", "meter/theirs") == {"meter/theirs": "not_bound"}
        assert gateway.listed() == [M1, M2]
        for verb, bad in (("online", b"{"), ("online", b"[" * 100_000), ("online", {"devices": "m1"}), ("dance", {}),
                          ("online", {"devices": [1]}), ("offline", {"devices": [M1] * 1001})):
            assert "error" in gateway.ask(verb, bad), (verb, bad)
        assert "error" in gateway.ask("list", dict.fromkeys(range(129)))
        assert gateway.ask("list", b'{"padding":[' + b"{}," * 15_000 + b"{}]}")["devices"] == [M1, M2]
        assert "error" in gateway.ask("list", b'{"padding":[' + b"{}," * 340_000 + b"{}]}")
        assert is_online(hub, M1)
        put_product(hub, "gw", filter_deliveries=True)
        gateway.await_notice("offline", M1)
        assert gateway.declare("online", M1) == {M1: "filtering_gateway"}


def test_a_change_ends_what_a_gateway_may_do():
    changes = {"unbound": lambda hub, name: act(hub, name, "unbind", product="meter"),
               "moved": lambda hub, name: act(hub, name, "bind", {"gateway": G2}, "meter"),
               "disabled": lambda hub, name: act(hub, name, "disable", product="meter"),
               "deleted": lambda hub, name: hub.send("DELETE", f"/v1/devices/meter/{name}", b""),
               "banned": lambda hub, name: causeway(hub, "ban", "add", "device", f"meter/{name}")}
    for is_away in False, True:
        with site(PROGRAM, meters=["m1", *changes]) as hub:
            keys = [f"meter/{name}" for name in changes]
            gateway = Gateway(hub, **LASTING)
            assert gateway.declare("online", M1, *keys) == {}
            filters = [f"{key}/{rest}" for key in (M1, *keys) for rest in ("down/#", "$commands/+/request")]
            assert set(gateway.listen(*filters)) == {1}
            if is_away:
                gateway.disconnect()
                for key in keys:
                    send_down(hub, key, 0)
                    command(hub, key, "early")
                send_down(hub, M1, 0)
            for name, change in changes.items():
                change(hub, name)
                if not is_away:
                    gateway.await_notice("offline", f"meter/{name}")
            if not is_away:
                for name in "unbound", "moved":
                    assert f"it was unbound from {G1}" in causeway(hub, "client", "why", f"meter/{name}")[1]
            else:
                hub.kill()
                hub.start()
                gateway = Gateway(hub, **LASTING)
                assert gateway.connack[1] and gateway.heard() == (f"{M1}/down/x", 0)
                assert list(gateway.declare("online", M1, *keys)) == keys
            for key in keys:
                assert not gateway.say(f"{key}/up/t") and not is_online(hub, key)
                send_down(hub, key, 1)
            command(hub, "meter/moved", "late")
            send_down(hub, M1, 2)
            assert gateway.heard() == (f"{M1}/down/x", 2) and not gateway.messages


def test_commands_wait_for_a_sub_device_and_a_cancelled_one_does_not_arrive():
    with site(PROGRAM) as hub:
        gateway = Gateway(hub, version=V3, **LASTING)
        assert gateway.declare("online", M1, M2) == {}
        assert gateway.listen(f"{M1}/$commands/+/request", f"{M2}/$commands/+/request", f"{G1}/down/#") == [1] * 3
        gateway.disconnect()
        for name in "first", "cancelled", "last":
            command(hub, M1, name)
        command(hub, M2, "other")
        assert hub.send("DELETE", f"/v1/devices/{M1}/commands/cancelled", b"")[0] == 200
        send_down(hub, G1, 1)
        gateway = Gateway(hub, version=V3, **LASTING)
        assert gateway.heard() == (f"{G1}/down/x", 1)
        assert gateway.declare("online", M1) == {}
        assert [gateway.heard()[1]["id"] for _ in range(2)] == ["first", "last"]
        send_down(hub, G1, 2)
        assert gateway.heard() == (f"{G1}/down/x", 2)
        assert gateway.declare("online", M2) == {} and gateway.heard()[1]["id"] == "other"


def test_what_is_sent_again_after_a_reconnect_needs_only_the_binding():
    def sent_again(topic, packet_id):
        return packet(PUBLISH << 4 | DUP | 2, text(topic) + struct.pack(">HB", packet_id, 0) + b"{}")

    with site(PROGRAM, READINGS) as hub:
        import_meters(hub, ["theirs"], G2)
        for is_resumed in False, True:
            gateway = Gateway(hub, **LASTING)
            assert gateway.declare("online", M1) == {}
            gateway.disconnect()
            command(hub, M1, f"c{is_resumed}")
            gateway = Gateway(hub, clean=not is_resumed)
            topics = [f"{M1}/up/t", f"{M1}/$commands/c{is_resumed}/succeeded", "meter/theirs/up/t"]
            gateway.mqtt.socket().sendall(b"".join(sent_again(topic, 100 + at) for at, topic in enumerate(topics)))
            until("three PUBACKs", lambda: len(gateway.codes) == 3)
            assert [gateway.codes[100 + at] == NOT_AUTHORIZED for at in range(3)] == [False, False, True]
            assert [(one["clientid"], one["via"]) for one in queued(hub, "readings", 1)] == [(M1, G1)]
            assert hub.read(f"/v1/devices/{M1}/commands/c{is_resumed}")["state"] == "succeeded"
            assert not gateway.say(f"{M1}/up/t") and not is_online(hub, M1)
            gateway.disconnect()


def test_a_sub_device_has_its_own_permissions_and_dialect():
    with site(PROGRAM, READINGS) as hub:
        put_product(hub, "valve", shadows=True, dialect="aws",
                    permissions=[{"effect": "allow", "action": "both", "topics": ["site/v/up/${device}/#"]}])
        put_device(hub, "v1", "valve", gateway=G1)
        gateway = Gateway(hub)
        # The publish does not wait for the answer, and an earlier one is still unanswered.
        gateway.mqtt.publish(f"{G1}/up/t", "{}", 1)
        gateway.mqtt.publish("$sub-devices/online", json.dumps({"devices": ["valve/v1", M1]}), 0)
        assert gateway.say("site/v/up/v1/t") and not gateway.say("site/v/up/m1/t")
        assert [one["clientid"] for one in queued(hub, "readings", 2)] == [G1, "valve/v1"]
        assert gateway.listen("$aws/things/v1/shadow/update/accepted") == [1]
        assert gateway.say("$aws/things/v1/shadow/update", {"state": {"reported": {"open": True}}})
        assert gateway.heard()[0] == "$aws/things/v1/shadow/update/accepted"
        put(hub, f"/v1/devices/{M1}", {"permissions": [{"effect": "deny", "action": "publish", "topics": ["#"]}]})
        until("its new permissions count", lambda: not gateway.say(f"{M1}/up/t"))
        assert act(hub, "m1", "kick", product="meter")["kicked"]
        gateway.await_notice("offline", M1)
        assert not is_online(hub, M1) and is_online(hub, G1) and is_online(hub, "valve/v1")


def test_the_rules_hear_of_leaving_after_a_crash():
    with site(PROGRAM, PRESENCE) as hub:
        assert Gateway(hub).declare("online", M1) == {}
        assert len(queued(hub, "presence", 1)) == 1
        hub.kill()
        hub.start()
        assert queued(hub, "presence", 1) == [{"clientid": M1, "via": G1, "reason": "gateway_lost"}]


def test_gateways_go_on_across_a_split():
    with site(PROGRAM, PRESENCE, meters=()) as hub:
        gateways = {}
        for name in "g1", "g2", "g3", "g4":
            put_device(hub, name, "gw")
            keys = import_meters(hub, [f"{name}-{number}" for number in range(4)], f"gw/{name}")
            gateways[name] = gateway = Gateway(hub, f"gw/{name}", **LASTING)
            assert gateway.declare("online", *keys) == {}
            assert gateway.listen(*[f"{key}/$commands/+/request" for key in keys]) == [1] * 4
        assert len(queued(hub, "presence", 16)) == 16
        grow(hub, 3)
        for name, gateway in gateways.items():
            command(hub, f"meter/{name}-0", "read")
            assert gateway.heard()[0] == f"meter/{name}-0/$commands/read/request"
            act(hub, f"{name}-0", "unbind", product="meter")
            gateway.await_notice("offline", f"meter/{name}-0")
            gateway.disconnect()
            keys = [f"meter/{name}-{number}" for number in (1, 2, 3)]
            for key in keys:
                command(hub, key, "later")
        left = queued(hub, "presence", 16)
        assert len({one["clientid"] for one in left}) == len(left) == 16
        gateway = Gateway(hub, "gw/g4", **LASTING)
        assert gateway.listed() == keys and gateway.declare("online", *keys) == {}
        assert sorted(gateway.heard()[0] for _ in keys) == [f"{key}/$commands/later/request" for key in keys]


def test_operators_bind_and_unbind():
    def bound_to(key):
        return [json.loads(line)["key"] for line in
                causeway(hub, "device", "list", "--gateway", key, "--json")[1].splitlines()]

    with site(PROGRAM, meters=()) as hub:
        gateway = Gateway(hub)
        assert gateway.listed() == []
        assert causeway(hub, "device", "add", M1, "--gateway", G1)[0] == 0
        (hub.folder / "meters.csv").write_text(f"product,name,gateway\nmeter,m2,{G1}\nmeter,m3,\n")
        for _ in range(2):
            assert causeway(hub, "device", "import", str(hub.folder / "meters.csv"))[0] == 0
        for key in M1, M2:
            gateway.await_notice("bound", key)
        put(hub, f"/v1/devices/{M1}", {"tags": {"floor": "3"}})
        assert bound_to(G1) == gateway.listed() == [M1, M2]
        put(hub, f"/v1/devices/{M1}", {"gateway": None})
        gateway.await_notice("unbound", M1)
        assert causeway(hub, "device", "bind", "--product", "meter", "--to", G2, "-y") == (
            0, "3 devices bound, 0 already bound, 0 failed\n")
        gateway.await_notice("unbound", M2)
        assert bound_to(G1) == gateway.listed() == [] and Gateway(hub, G2).listed() == [M1, M2, "meter/m3"]
        assert causeway(hub, "device", "bind", "--from", G1, "--to", G2, "-y")[1].startswith("0 devices bound")
        for words, said in ((["bind", "--gateway", G1], f"is now bound to {G1}, and no longer to {G2}"),
                            (["unbind"], f"is no longer bound to {G1}"),
                            (["unbind"], "has no gateway, so nothing has changed"),
                            (["bind", "--to", G1], f"is now bound to {G1}"),
                            (["bind", "--to", G1], f"is bound to {G1} already, so nothing has changed")):
            assert causeway(hub, "device", *words, M1) == (0, f"{M1} {said}\n")
        assert hub.post(f"/v1/devices/{M1}/bind", {"gateway": G2, "move": False})[0] == 409
        assert hub.post(f"/v1/devices/{M1}/unbind", {"gateway": G2})[0] == 409
        assert causeway(hub, "device", "unbind", "--gateway", G2, "-y")[1].startswith("2 devices unbound")
        assert (bound_to(G1), bound_to(G2)) == ([M1], [])
        for words, why in (([M1, "--to", "gw/typo"], "there is no device gw/typo"), ([G1, "--to", G1], "its own"),
                           (["--all", "-y", "--to", "gw/typo"], "there is no device"), ([M1, "--to", "g1"], "PRODUCT")):
            code, said = causeway(hub, "device", "bind", *words)
            assert code == 2 and why in said, said
        assert hub.send("PUT", "/v1/devices/meter/a%2Fb", {"gateway": G1})[0] == 409
        assert hub.send("PUT", "/v1/devices/meter/m9", {"gateway": "none/g1"})[0] == 409


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
