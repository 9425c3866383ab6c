"""A crowd that connects, subscribes and publishes without waiting, past the window of its gateway.

Usage: storm_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import socket
import sys

from hub import Hub, wait_until
from raw_client import CONNACK, PUBACK, PUBLISH, SUBACK, SUBSCRIBE, packet, text
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM = sys.argv[1]
CROWD = 600


def test_each_keeps_its_order_and_every_will_comes():
    config = {"cluster": {"sets": 2, "lanes": 2}, "limits": {"loops": 1, "half_open_max": 16, "connect_timeout_s": 120}}
    with Hub(PROGRAM, config=config) as hub:
        watcher = Wire(hub, "watcher").accepted().subscribe("crowd/+/gone", 1)
        # These fill the places of the half open, so that the whole crowd comes in at one moment.
        silent = [socket.create_connection(hub.address) for _ in range(16)]
        wait_until("they are in", lambda: hub.metrics()['causeway_connections_waiting{stage="half_open"}'] == 16)
        crowd = []
        for number in range(CROWD):
            own = f"crowd/{number}"
            crowd.append(Wire(hub, own, clean=True, expiry=0, will=(f"{own}/gone", str(number))))
            crowd[-1].socket.sendall(packet(SUBSCRIBE << 4 | 2, b"\0\1\0" + text(f"{own}/echo") + b"\1"))
            crowd[-1].publish(f"{own}/echo", "hello", 2)
        wait_until("all wait", lambda: hub.metrics()['causeway_connections_waiting{stage="lobby"}'] == CROWD)
        for one in silent:
            one.close()
        for one in crowd:
            kinds = [one.read(60)[0] for _ in range(4)]
            assert kinds[:2] == [CONNACK, SUBACK] and sorted(kinds[2:]) == sorted([PUBLISH, PUBACK]), kinds
        for one in crowd:
            one.close()
        wills = []
        for _ in crowd:
            payload, packet_id, *_ = watcher.message()
            wills.append(int(payload))
            watcher.send(PUBACK, packet_id)
        assert sorted(wills) == list(range(CROWD))
        assert not any(value for name, value in hub.metrics().items() if name.startswith("causeway_commands_held"))


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
