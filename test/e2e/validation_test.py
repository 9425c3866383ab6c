"""A rule rejects what does not match a JSON Schema, by every door, and a redrive lets it through after a fix.

Usage: validation_test.py PROGRAM [TEST...]
"""
import http.client
import json
import socket
import sys

from coap_clients import CON, POST, URI_PATH, encode
from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from parking_test import use
from raw_client import packet
from runner import chosen_tests, run_tests
from sink_rig import held, redrive
from speaker import Speaker
from stream_api import create, read_all

PROGRAM = sys.argv[1]
PARKED, TOO_HOT = "parked.rule.check", "/t must be at most 100"


def rules(maximum):
    return [{"id": "store", "sql": "SELECT payload.t AS t FROM 'plant/#'", "actions": [{"queue": {"name": "q"}}]},
            {"schema": "reading", "type": "json", "source": {"properties": {"t": {"maximum": maximum}}}},
            {"id": "check", "actions": [{"reject": {"reason": "${why}"}}],
             "sql": "SELECT schema_error(payload, 'reading') AS why FROM 'plant/#' WHERE why IS NOT NULL"}]


def reading(t):
    return json.dumps({"t": t})


def test_nobody_but_the_operator_gets_a_rejected_message_in_a_cluster():
    with LocalCluster.fresh(PROGRAM, sets=2, overrides=STEADY_LEADERS) as cluster:
        hub = cluster.node(1)
        create(hub, "seen", captures=["plant/#"], partitions=1)
        use(hub, *rules(100))
        apps = [Speaker(cluster.node(2), f"app{n}") for n in range(2)]
        for app in apps:
            app.subscribe("plant/#")
        rejected = 0
        for node in 1, 2, 3:
            for version in 4, 5:
                topic, told = f"plant/{node}{version}/up", (0x99, TOO_HOT) if version == 5 else (0, "")
                with Speaker(cluster.node(node), f"d{version}", version) as device:
                    run = [1, 101, 102, 2, 3, 103]
                    device.send(b"".join(device.publishing(topic, reading(t), 1, t) for t in run))
                    answers = [device.answer()[1:] for _ in run]
                    assert answers == [(t, *(told if t > 100 else (0, ""))) for t in run], answers
                    device.send(device.publishing(topic, reading(104), 2, 7, retain=True))
                    assert device.answer() == (0x50, 7, *told)
                    if version == 4:
                        device.send(packet(0x62, b"\0\7"))
                        assert device.answer()[0] == 0x70
                    assert TOO_HOT in str(hub.read(f"/v1/clients/d{version}/why"))
                    device.send(device.publishing(topic, reading(105), 0))
                    device.send(device.publishing(topic, '{"t": 1', 0, retain=True))
                    device.send(device.publishing(topic, reading(4), 2, 7))
                    assert device.answer() == (0x50, 7, 0, "")
                    rejected += 6
                    for app in apps:
                        assert app.payloads_until(reading(4)) == [reading(t) for t in (1, 2, 3)]
        wait_until("the parking", lambda: (held(hub, PARKED), held(hub, "q")) == (rejected, 24))
        wait_until("the captures", lambda: len(read_all(hub, "seen")) == 24)

        use(hub, *rules(102))
        redrive(hub, PARKED)
        wait_until("the redrive", lambda: (held(hub, PARKED), held(hub, "q")) == (rejected - 12, 36))
        wait_until("its captures", lambda: len(read_all(hub, "seen")) == 36)
        released = [apps[0].receive()[1][-10:].decode() for _ in range(12)]
        assert sorted(released) == [reading(101)] * 6 + [reading(102)] * 6, released
        assert "plant/" not in str(hub.read("/v1/retained"))


def test_a_retained_message_can_be_cleared():
    with Hub(PROGRAM, rules(100)) as hub:
        for payload, kept in ((reading(21), 1), ("", 0)):
            message = {"topic": "plant/1/up", "payload": payload, "qos": 1, "retain": True}
            assert hub.post("/v1/publish", message)[0] == 200
            assert len(hub.read("/v1/retained")["retained"]) == kept


def test_the_other_doors_are_told():
    hub = Hub(PROGRAM, rules=rules(100))
    hub.config["listeners"] += [{"bind": "127.0.0.1:0", "anonymous": True} | one for one in (
        {"type": "tcp", "protocol": "http"}, {"type": "udp", "protocol": "coap", "prove_addresses": False})]
    with hub:
        listeners = json.loads((hub.data / "ports.json").read_text())["listeners"]
        ports = {one.get("protocol"): one["port"] for one in listeners}
        status, said = hub.post("/v1/publish", {"topic": "plant/1", "payload": reading(101)})
        assert status == 422 and said["error"].endswith(TOO_HOT), said
        web = http.client.HTTPConnection("127.0.0.1", ports["http"], timeout=20)
        web.request("POST", "/topics/plant/1", reading(101))
        response = web.getresponse()
        assert response.status == 422 and TOO_HOT in response.read().decode()
        with socket.socket(type=socket.SOCK_DGRAM) as coap:
            coap.settimeout(20)
            coap.sendto(encode(CON, POST, 1, b"k", [(URI_PATH, b"plant"), (URI_PATH, b"1")], reading(101).encode()),
                        ("127.0.0.1", ports["coap"]))
            while (answer := coap.recv(1500))[1] == 0:
                pass
            assert answer[1] == 4 * 32 + 22 and answer.endswith(TOO_HOT.encode()), answer
        with Speaker(hub, "terse", properties=b"\x17\0") as device:  # It asks for no reasons.
            device.send(device.publishing("plant/1", reading(101)))
            assert device.answer() == (0x40, 1, 0x99, "")
        hub.kill()
        hub.start()
        assert (held(hub, PARKED), held(hub, "q")) == (4, 0)


def test_a_flood_of_rejected_qos_0_does_not_stop_its_gateway():
    with Hub(PROGRAM, rules=rules(100)) as hub, Speaker(hub, "app") as app, Speaker(hub, "device") as device:
        app.subscribe("plant/#")
        device.send(device.publishing("plant/1", json.dumps({"t": 101, "more": "x" * 20_000}), 0) * 1000)
        device.send(device.publishing("plant/1", reading(1), 0))
        assert app.payloads_until(reading(1)) == []
        assert held(hub, PARKED) == 1000


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
