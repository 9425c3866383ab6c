"""Clients as Debian ships them against a hub, over TCP, TLS and WebSocket with and without TLS, speaking MQTT
3.1, 3.1.1 and 5.0: mosquitto's, the samples of Paho C, Paho Python.

Usage: public_clients_test.py PATH_OF_CAUSEWAY [TEST…]
"""
import subprocess
import sys

from client import Client
from client_matrix import TRANSPORTS, Mosquitto, PahoC, PahoCSynchronous, PahoPython, play
from hub import hub_with
from runner import run_tests

PROGRAM = sys.argv[1]


def test_every_client_hears_every_other():
    with hub_with(PROGRAM, *TRANSPORTS) as hub:
        subscribers, messages = play(hub, [Mosquitto(), PahoC(), PahoCSynchronous(), PahoPython()])
        print(f"        {subscribers} subscribers, {messages} messages to each")


def test_request_and_response():
    with hub_with(PROGRAM, "tcp", "tls") as hub:
        for version, transport in (("mqttv311", "tcp"), ("mqttv5", "tcp"), ("mqttv5", "tls")):
            where = ["-h", "localhost", "-p", str(getattr(hub, transport)), "-V", version]
            if transport == "tls":
                where += ["--cafile", hub.certificates.ca]
            responder = Client().connect(hub)

            def respond(_client, _userdata, message):
                properties = message.properties
                reply = getattr(properties, "ResponseTopic", "reply/here")
                responder.mqtt.publish(reply, b"answer to " + message.payload, 1)
            responder.mqtt.on_message = respond
            responder.subscribe("ask", 1)
            asked = subprocess.run(["mosquitto_rr", *where, "-t", "ask", "-e", "reply/here", "-m", version, "-q", "1",
                                    "-W", "20"], capture_output=True, text=True, timeout=60)
            assert (asked.returncode, asked.stdout.strip()) == (0, f"answer to {version}"), asked
            responder.disconnect()


TESTS = [value for name, value in list(globals().items()) if name.startswith("test_")]
if __name__ == "__main__":
    run_tests([test for test in TESTS if not sys.argv[2:] or test.__name__ in sys.argv[2:]])
