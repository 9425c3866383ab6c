"""A device that reports a temperature and prints its commands. It needs paho-mqtt 1.6 or 2.

    MQTT_PASSWORD=cwp_... python3 device.py --host localhost --ca hub/certs/ca.crt --product plant --name 7

With --shadow and --commands, which its product must have turned on, it also has a fan and answers the command blink.
"""
import argparse
import itertools
import json
import os
import random
import threading
import time
from typing import Any

import paho.mqtt.client as mqtt

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--host", default="localhost", help="a name that is in the hub's certificate")
parser.add_argument("--port", type=int, default=8883)
parser.add_argument("--ca", required=True, help="the hub's ca.crt")
parser.add_argument("--product", default="devices")
parser.add_argument("--name", default="dev1")
parser.add_argument("--every", type=float, default=5, help="seconds between readings")
parser.add_argument("--count", type=int, help="stop when the hub has so many readings")
parser.add_argument("--shadow", action="store_true", help="report the fan's state, and follow the desired one")
parser.add_argument("--commands", action="store_true", help="answer `causeway device call`")
options = parser.parse_args()
if "MQTT_PASSWORD" not in os.environ:
    parser.error("put the device's password into the variable MQTT_PASSWORD")
key = f"{options.product}/{options.name}"
acknowledged = threading.Semaphore(0)
state = {"fan": "off"}
not_readings: set[int] = set()  # by their packet ids


def tell(topic: str, value: Any) -> None:
    not_readings.add(device.publish(f"{key}/{topic}", json.dumps(value), qos=1).mid)


def on_connect(client: Any, _data: Any, _flags: Any, reason: Any, _properties: Any = None) -> None:
    print("connected" if reason == 0 else f"refused: {reason}", flush=True)
    if reason == 0:
        client.subscribe(f"{key}/down/#", qos=1)
    if reason == 0 and options.shadow:
        client.subscribe(f"{key}/$shadow/update/delta", qos=1)
        tell("$shadow/update", {"state": {"reported": state}})  # If that is not what is desired, a delta follows.
    if reason == 0 and options.commands:
        client.subscribe(f"{key}/$commands/+/request", qos=1)


def on_delta(_client: Any, _data: Any, message: Any) -> None:
    fan = json.loads(message.payload)["state"].get("fan")
    if fan in ("on", "off") and fan != state["fan"]:  # Each report brings a delta again while anything differs.
        state["fan"] = fan
        tell("$shadow/update", {"state": {"reported": state}})


def on_request(_client: Any, _data: Any, message: Any) -> None:
    request = json.loads(message.payload)  # It may come twice. Remember its id if that would do harm.
    if request["name"] == "blink":
        tell(f"$commands/{request['id']}/succeeded", {"blinked": request.get("payload", 1)})
    else:
        tell(f"$commands/{request['id']}/failed", "unknown command")


def on_message(_client: Any, _data: Any, message: Any) -> None:
    print("command", message.topic, message.payload.decode(errors="replace"), flush=True)


def on_publish(_client: Any, _data: Any, packet_id: int, *_: Any) -> None:
    if packet_id in not_readings:
        not_readings.remove(packet_id)
    else:
        print("the hub has the reading on its disk", flush=True)
        acknowledged.release()


# Without a clean session, the hub keeps the commands that come while the device is away.
callbacks = getattr(mqtt, "CallbackAPIVersion", None)  # Paho 1 has none.
version = {"callback_api_version": callbacks.VERSION2} if callbacks else {}
device = mqtt.Client(client_id=key, clean_session=False, **version)
device.on_connect, device.on_message, device.on_publish = on_connect, on_message, on_publish
device.message_callback_add(f"{key}/$shadow/update/delta", on_delta)
device.message_callback_add(f"{key}/$commands/+/request", on_request)
device.username_pw_set(options.name, os.environ["MQTT_PASSWORD"])
device.tls_set(options.ca)
device.connect(options.host, options.port)
device.loop_start()  # This thread connects again after a break, and repeats what was not acknowledged.

for number in itertools.islice(itertools.count(), options.count):
    time.sleep(options.every if number else 0)
    device.publish(f"{key}/up", json.dumps({"temp": round(random.uniform(18, 25), 1)}), qos=1)
for _ in range(options.count):
    acknowledged.acquire()
device.disconnect()
device.loop_stop()
