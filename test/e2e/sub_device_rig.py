"""A gateway device made of Paho, and a hub with meters that are bound to it."""
import contextlib
import json
import subprocess

import paho.mqtt.client as mqtt

import auth_clients as auth
from auth_test import SECRET, open_hub, put_device, put_product
from client import V5, Client
from hub import wait_until

PATIENCE_S = 120
G1, G2 = "gw/g1", "gw/g2"
BATCH = 1000
NOT_AUTHORIZED = 0x87


def until(what, holds):
    return wait_until(what, holds, PATIENCE_S)


def in_batches(items, size=BATCH):
    return [items[at:at + size] for at in range(0, len(items), size)]


def import_meters(api, names, gateway=G1):
    for batch in in_batches(names):
        lines = "".join(json.dumps({"product": "meter", "name": name, "gateway": gateway}) + "\n" for name in batch)
        until("the import", lambda: api.post("/v1/devices/import", lines.encode())[1].get("done") == len(batch))
    return [f"meter/{name}" for name in names]


def add_products(api):
    put_product(api, "gw")
    put_product(api, "meter", shadows=True, commands=True)
    for name in "g1", "g2":
        put_device(api, name, "gw")


@contextlib.contextmanager
def site(program, *rules, meters=("m1", "m2")):
    hub = open_hub(program)
    hub.rules.mkdir()
    for rule in rules:
        (hub.rules / f"{rule['id']}.json").write_text(json.dumps(rule))
    hub.config["rules_dir"] = str(hub.rules)
    with hub:
        add_products(hub)
        import_meters(hub, list(meters))
        yield hub


def causeway(hub, *words):
    done = subprocess.run([hub.program, *words, "--api", hub.api], capture_output=True, text=True, timeout=PATIENCE_S)
    return done.returncode, done.stdout + done.stderr


def is_online(api, key):
    status, device = api.get(f"/v1/devices/{key}?presence=true")
    return status != 404 and device["online"]


class Gateway(Client):
    """`messages` has what is for its devices. Answers and notices of the hub are kept apart."""

    def __init__(self, hub, key=G1, version=V5, on_request=None, **more):
        self.answers, self.notices, self.codes, self.on_request = [], [], {}, on_request
        super().__init__(key, version, on_message=self._sort, **more)
        self.mqtt.username_pw_set(*auth.signed(key, SECRET))
        self.mqtt.max_inflight_messages_set(500)
        handle_puback = self.mqtt._handle_pubackcomp

        def note_code(kind):  # Paho does not show the code of a PUBACK.
            packet = self.mqtt._in_packet["packet"]
            self.codes[int.from_bytes(packet[:2], "big")] = packet[2] if len(packet) > 2 else 0
            return handle_puback(kind)
        self.mqtt._handle_pubackcomp = note_code
        self.connect(hub)
        self.mqtt._reconnect_on_failure = False

    def _sort(self, _client, _userdata, message):
        if message.topic == "$sub-devices/changed":
            notice = json.loads(message.payload)
            self.notices += [(notice["change"], key) for key in notice["devices"]]
        elif message.topic.startswith("$sub-devices/"):
            self.answers.append(json.loads(message.payload))
        elif self.on_request:
            self.on_request(self, message)
        else:
            self.messages.append(message)

    def ask(self, verb, request):
        self.mqtt.publish(f"$sub-devices/{verb}", request if isinstance(request, bytes) else json.dumps(request), 1)
        until(f"the answer to {verb}", lambda: self.answers)
        return self.answers.pop(0)

    def declare(self, verb, *keys):
        """The reasons of the refusals, by device."""
        refused = {}
        for batch in in_batches(keys):
            answer = self.ask(verb, {"devices": batch})
            assert answer["accepted"] + len(answer["refused"]) == len(batch), answer
            refused |= {one["device"]: one["reason"] for one in answer["refused"]}
        return refused

    def listed(self):
        keys, page = [], {"next": ""}
        while "next" in page:
            page = self.ask("list", {"after": page["next"]})
            keys += page["devices"]
        return keys

    def listen(self, *filters):
        """The codes of the SUBACKs."""
        codes = []
        for batch in in_batches(filters):
            options = [(one, mqtt.SubscribeOptions(1) if self.version == V5 else 1) for one in batch]
            packet_id = self.mqtt.subscribe(options)[1]
            until("SUBACK", lambda: packet_id in self.granted)
            codes += [int(getattr(code, "value", code)) for code in self.granted.pop(packet_id)]
        return codes

    def say(self, topic, payload=None):
        """Whether the hub has accepted it."""
        packet_id = self.mqtt.publish(topic, json.dumps(payload or {}), 1).mid
        until("PUBACK", lambda: packet_id in self.codes)
        code = self.codes.pop(packet_id)
        assert code in (0, 0x10, NOT_AUTHORIZED), code
        return code != NOT_AUTHORIZED

    def heard(self):
        until("a message", lambda: self.messages)
        message = self.messages.pop(0)
        return message.topic, json.loads(message.payload)

    def await_notice(self, change, key):
        until(f"the notice that {key} is {change}", lambda: (change, key) in self.notices)
        self.notices.remove((change, key))
