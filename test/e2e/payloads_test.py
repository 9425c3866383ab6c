"""Rules meet payloads as devices really send them, and date formats as people really write them.

Usage: payloads_test.py PROGRAM [TEST...]
"""
import json
import os
import random
import re
import sys

from client import Client
from hub import Hub, wait_until
from runner import chosen_tests, run_tests
from sink_rig import held

PROGRAM = sys.argv[1]
SEED = int(os.environ.get("SEED", 84))
KEYS = ("temp", "hum", "room", "list")
STRING_OR_NOT_FINITE = re.compile(r'("(?:\\.|[^"\\])*")|[-+]?(?:nan|infinity|inf)', re.IGNORECASE | re.DOTALL)
NUMBER = re.compile(rb"-?\d+(\.\d+)?")


def rule(sql):
    return {"id": "r", "sql": sql, "actions": [{"queue": {"name": "q"}}]}


def sound_payload(chance):
    members = [("temp", chance.choice([chance.randint(-40, 120), round(chance.uniform(-40, 120), 2)])),
               ("hum", chance.choice([None, True, chance.randint(0, 100), "41.5"])),
               ("room", chance.choice(["hall", "nan", 'a "b" inf', "温室", "°C\\"])),
               ("list", [chance.randint(0, 9), {"temp": chance.random()}][:chance.randint(0, 2)])]
    chance.shuffle(members)
    return json.dumps(dict(members), ensure_ascii=False, indent=chance.choice([None, None, 1])).encode()


def damaged(payload, chance):
    """The first byte stays, since it is what says that the payload is meant as JSON."""
    at = chance.randint(1, len(payload))
    byte = bytes([chance.choice([chance.randrange(256), *b'\0\t"\\,:{}[]0.e-'])])
    word = chance.choice([b"nan", b"-nan", b"NaN", b"inf", b"-Infinity", b"+INF", b"ovf", b"05", b"1,5", b""])
    return chance.choice([
        payload[:at],
        payload[:at] + byte + payload[at:],
        payload[:at] + byte + payload[at + 1:],
        payload[:at] + payload[at + 1:],
        payload[:at] + word + payload[at:],
        payload + chance.choice([b"\0", b"\r\n\0", b"\0\0\0", b"\0old", payload]),
        payload[:1] + NUMBER.sub(lambda found: word if chance.random() < 0.4 else found[0], payload[1:]),
        payload[:1] + b'"%s":7,' % chance.choice(KEYS).encode() + payload[1:],
        payload[:1] + payload[1:].replace("°".encode(), b"\xb0"),
    ])


def values_in(payload):
    """What Python reads, or None if the payload has a flaw that nobody can mend."""
    try:
        text = payload.rstrip(b"\0 \t\r\n").decode()
        members = json.loads(STRING_OR_NOT_FINITE.sub(lambda found: found[1] or "null", text))
    except ValueError:
        return None
    return {key: members[key] for key in KEYS if key in members}


def test_a_damaged_payload_gives_its_values_or_is_parked():
    print("seed", SEED)
    chance = random.Random(SEED)
    payloads = [damaged(sound_payload(chance), chance) for _ in range(3000)]
    payloads += [damaged(payload, chance) for payload in payloads[:1000]]
    readable = {str(n): values for n, values in enumerate(map(values_in, payloads)) if values is not None}
    assert 1000 < len(readable) < 3000
    items = ", ".join(f"payload.{key}" for key in KEYS)
    with Hub(PROGRAM, [rule(f"SELECT topic(2) AS n, {items} FROM 'up/+'")]) as hub:
        device = Client("device").connect(hub)
        sent = [device.mqtt.publish(f"up/{n}", payload, 1) for n, payload in enumerate(payloads)]
        wait_until("all acknowledgements", lambda: all(one.is_published() for one in sent), 120)
        made = {body.pop("n"): body for body in map(json.loads, hub.drain_queue("q"))}
        wrong = [(payloads[int(n)], made.get(n)) for n in made | readable if made.get(n) != readable.get(n)]
        assert not wrong, (len(wrong), wrong[:5])
        assert held(hub, "parked.rule.r") == len(payloads) - len(readable)
        assert "the payload is not JSON at its byte" in json.dumps(hub.drain_messages("parked.rule.r")[0])


def test_a_contradictory_date_format_is_refused_but_stops_no_other_rule():
    wrong = rule("SELECT time_to_epoch(payload.day, 'YYYY-MM-DD') AS at FROM 'up'")
    other = {**rule("SELECT payload.day FROM 'up'"), "id": "other"}
    with Hub(PROGRAM, [wrong, other]) as hub:
        Client("device").connect(hub).publish("up", '{"day":"2026-07-15"}')
        assert hub.drain_queue("q") == ['{"day":"2026-07-15"}']
        assert held(hub, "parked.rule.r") == 1
        status, said = hub.send("PUT", "/v1/rules", {"files": [{"name": "a.json", "text": json.dumps([wrong, other])}]})
        assert status == 422 and "write 'yyyy-MM-dd'" in said["error"], said


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
