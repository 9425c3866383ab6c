"""A device that reports a temperature and prints its commands. It needs paho-mqtt 1.6 or 2.

    MQTT_PASSWORD=cwp_... python3 device.py --host localhost --ca hub/certs/ca.crt --product plant --name 7
"""
import argparse
import itertools
import json
import os
import random
import threading
import time
from typing import Any

import paho.mqtt.client as mqtt  # type: ignore[import]

parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
parser.add_argument("--host", default="localhost", help="a name that is in the hub's certificate")
parser.add_argument("--port", type=int, default=8883)
parser.add_argument("--ca", required=True, help="the hub's ca.crt")
parser.add_argument("--product", default="devices")
parser.add_argument("--name", default="dev1")
parser.add_argument("--every", type=float, default=5, help="seconds between readings")
parser.add_argument("--count", type=int, help="stop when the hub has so many readings")
options = parser.parse_args()
if "MQTT_PASSWORD" not in os.environ:
    parser.error("put the device's password into the variable MQTT_PASSWORD")
key = f"{options.product}/{options.name}"
acknowledged = threading.Semaphore(0)


def on_connect(client: Any, _data: Any, _flags: Any, reason: Any, _properties: Any = None) -> None:
    print("connected" if reason == 0 else f"refused: {reason}", flush=True)
    if reason == 0:
        client.subscribe(f"{key}/down/#", qos=1)


def on_message(_client: Any, _data: Any, message: Any) -> None:
    print("command", message.topic, message.payload.decode(errors="replace"), flush=True)


def on_publish(*_: Any) -> None:
    print("the hub has the reading on its disk", flush=True)
    acknowledged.release()


# Without a clean session, the hub keeps the commands that come while the device is away.
version = [mqtt.CallbackAPIVersion.VERSION2] if hasattr(mqtt, "CallbackAPIVersion") else []
device = mqtt.Client(*version, client_id=key, clean_session=False)
device.on_connect, device.on_message, device.on_publish = on_connect, on_message, on_publish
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
