"""The Kafka sink against Kafka's own brokers, and against the Kafka listener of a second hub.

Usage: sink_kafka_test.py PATH_OF_CAUSEWAY hub|broker|kills|cluster [TEST...]
"""
import collections
import contextlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time

import stream_api
from client import Client, properties
from hub import Hub, wait_until
from kafka_wire import Wire, at, batches_in, only
from ports import reserved_port
from rig import kafka
from rig.process import output_of
from runner import run_tests
from sink_rig import assert_arrived, await_sink, dead_letters, manual_example, publish_through_kills, sink_test

PROGRAM = sys.argv[1]
SECRET = "CAUSEWAY_SINK_KAFKA"
PARENT = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00"
COMPRESSIONS = ["none", "gzip", "snappy", "lz4", "zstd"]  # in the order of their numbers
QUICK = {"initial_ms": 100, "max_ms": 500}
Record = collections.namedtuple("Record", "partition time key value headers")


def sink(name, brokers, action=None, sql=None, **settings):
    """A sink for the topic `name`, and a rule that gives it what is published to NAME/+."""
    return [{"sink": name, "type": "kafka", "brokers": brokers, "topic": name, "dead_letter": "dead", "retry": QUICK,
             **settings},
            {"id": f"to-{name}", "sql": sql or f"SELECT * FROM '{name}/+'",
             "actions": [{"kafka": {"sink": name, "body": "${$.payload}", **(action or {})}}]}]


def login(mechanism, password=SECRET):
    return {"tls": {"ca_file": str(real.certs / "ca.crt")}, "sasl": mechanism, "user": kafka.USER,
            "password": {"env": password}}


@contextlib.contextmanager
def hub_of(rules, **environment):
    """A hub and its device."""
    with Hub(PROGRAM, rules, {"cluster": {"sets": 1}}, environment) as hub:
        device = Client().connect(hub)
        yield hub, device
        device.drop()


def publish_together(hub, device, name, messages):
    """The sink is paused meanwhile, so that it gets them as one batch. Returns its state when it is owed nothing."""
    stream_api.done(hub.post(f"/v1/sinks/{name}/pause", {}))
    for topic, payload in messages:
        device.publish(topic, payload)
    stream_api.done(hub.post(f"/v1/sinks/{name}/resume", {}))
    return drained(hub, name)


def drained(hub, name):
    return await_sink(hub, name, lambda said: said["backlog"] == 0)


def fails_with(hub, name, words):
    said = await_sink(hub, name, lambda said: words in json.dumps(said))
    assert said["backlog"] and not said["dead_lettered"], said


def partitions_of(topic):
    return Wire(real.access).ask("Metadata", 8, topics=[topic])["topics"][0]["partitions"]


def create(topic, count=1, factor=1, **configs):
    named = [{"name": name.replace("_", "."), "value": str(value)} for name, value in configs.items()]
    made = Wire(real.access).ask("CreateTopics", 4,
                                 topics=[{"name": topic, "count": count, "factor": factor, "configs": named}])
    assert made["topics"][0]["error"] == 0, made
    for address in real.access.addresses:
        wire = Wire(kafka.Access([address]))
        wait_until(topic, lambda: wire.ask("Metadata", 8, topics=[topic])["topics"][0]["error"] == 0, 60)


def consume(topic, access=None):
    """What kcat reads."""
    done = subprocess.run((access or real.access).kcat("-C", "-J", "-e", "-q", "-m", 60, "-t", topic),
                          capture_output=True, timeout=200, check=True)
    read = [json.loads(line.decode(errors="surrogateescape")) for line in done.stdout.split(b"\n") if line]
    return [Record(one["partition"], one["ts"], one["key"], one["payload"],
                   dict(zip(one.get("headers", [])[::2], one.get("headers", [])[1::2]))) for one in read]


def arrivals(topic):
    return [(record.headers["Causeway-Delivery"], record.key, json.loads(record.value)["n"])
            for record in consume(topic)]


def test_into_another_hub():
    other = Hub(PROGRAM)
    kafka.add_listener(other)
    with other:
        stream_api.await_level(other)
        access = kafka.access_to(other)
        stream_api.create(other, "known")
        # The first broker is away.
        rules = sink("own", [f"127.0.0.1:{reserved_port()}", access.bootstrap],
                     {"topic": "${to}", "key": "${$.topic}"}, "SELECT payload.to AS to FROM 'own/+'",
                     compression="zstd", tls={"ca_file": access.ca}, sasl="plain", user="any", password={"env": SECRET})
        with hub_of(rules, **{SECRET: access.password}) as (hub, device):
            for to in "", "unknown", "no topic", "known", "own":
                device.publish("own/7", json.dumps({"to": to}))
            assert drained(hub, "own")["dead_lettered"] == 2
            reasons = sorted(letter["reason"] for letter in dead_letters(hub, "dead"))
            assert "INVALID_TOPIC" in reasons[0] and "UNKNOWN_TOPIC" in reasons[1], reasons
        assert [(one.key, json.loads(one.value)["to"]) for one in consume("own", access)] == \
            [("own/7", ""), ("own/7", "own")]
        assert len(consume("known", access)) == 1 and other.get("/v1/streams/unknown")[0] == 404


def test_brokers_that_were_learned_outlast_a_failure():
    other = Hub(PROGRAM)
    for _ in range(2):
        kafka.add_listener(other, secure=False)
    seed, lasting = other.with_lasting_ports().config["listeners"][1:]
    seed["advertise"] = lasting["bind"]
    with other, hub_of(sink("own", [seed["bind"]])) as (hub, device):
        stream_api.await_level(other)
        device.publish("own/7", "1")
        await_sink(hub, "own", lambda said: said["delivered"] == 1)
        other.stop()
        device.publish("own/7", "2")
        fails_with(hub, "own", "connect:")
        other.config["listeners"].remove(seed)
        other.start()
        await_sink(hub, "own", lambda said: said["delivered"] == 2)


def test_the_manuals_example_and_sink_test():
    def example(**changes):
        return manual_example("kafka.md", **{"brokers": [real.sasl], **login("scram-sha-512"), **changes})

    def tried(expected, words, *flags, secret=real.password, **changes):
        code, output = sink_test(PROGRAM, example(**changes), {SECRET: secret}, *flags)
        assert code == expected and words in output and secret not in output, output

    tried(1, "UNKNOWN_TOPIC")
    create("readings", 3)
    tried(0, "readings has 3 partitions", "--no-write")
    tried(1, "SASL_AUTHENTICATION_FAILED", secret="not-the-password")
    tried(1, "certificate verify failed", tls={})
    tried(1, "expects TLS", tls=None)
    tried(1, "'sasl' fit", sasl=None, user=None, password=None)
    tried(1, "wants no login", brokers=[real.access.bootstrap], tls=None)
    assert consume("readings") == []
    tried(0, "is stored")
    with hub_of(example(), **{SECRET: real.password}) as (hub, device):
        begin, traced = time.time(), properties("PUBLISH", UserProperty=("traceparent", PARENT))
        device.publish("plant/8/up", '{"t": 20}', properties=traced)
        end = time.time()
        drained(hub, "lake")
    tested, record = sorted(consume("readings"), key=lambda one: one.key)
    assert tested.key == "7" and json.loads(record.value) == {"device": "8", "t": 20}, (tested, record)
    assert len(record.headers.pop("Causeway-Delivery")) == 29 and begin - 60 < record.time / 1000 < end + 60
    assert record.headers == {"mqtt-topic": "plant/8/up", "traceparent": PARENT}, record


def test_each_login_outlasts_its_session():
    certs = real.certs
    output_of(PROGRAM, "cert", "issue-device", "--id", "hub", "--dir", certs)
    trust = {"ca_file": str(certs / "ca.crt")}
    shown = trust | {"cert_file": str(certs / "devices/hub.crt"), "key_file": str(certs / "devices/hub.key")}
    good = {name: sink(name, [real.sasl], topic="logins", **login(name))
            for name in ("plain", "scram-sha-256", "scram-sha-512")}
    good["mutual"] = sink("mutual", [real.mutual], topic="logins", tls=shown)
    bad = {"wrong-plain": sink("wrong-plain", [real.sasl], **login("plain", SECRET + "_WRONG")),
           "wrong-scram": sink("wrong-scram", [real.sasl], **login("scram-sha-256", SECRET + "_WRONG")),
           "unshown": sink("unshown", [real.mutual], tls=trust)}
    create("logins")
    rules = sum((good | bad).values(), [])
    with hub_of(rules, **{SECRET: real.password, SECRET + "_WRONG": "not-the-password"}) as (hub, device):
        for turn in range(8):
            for name in good:
                device.publish(f"{name}/7", f"{name} {turn}")
            time.sleep(0.5)  # In all, this is two lifetimes of a login.
        assert all(drained(hub, name)["delivered"] == 8 for name in good)
        for name in bad:
            device.publish(f"{name}/7", name)
            fails_with(hub, name, real.mutual if name == "unshown" else "SASL_AUTHENTICATION_FAILED")
        assert real.password not in hub.log_text() and "not-the-password" not in hub.log_text()
    assert {one.value for one in consume("logins")} == {f"{name} {turn}" for name in good for turn in range(8)}


def test_each_compression_is_read_by_java_and_librdkafka():
    values = [f"{n} " + "reading " * 3_000 for n in range(10)]
    for how in COMPRESSIONS:
        create(f"by-{how}")
    with hub_of(sum((sink(f"by-{how}", [real.access.bootstrap], compression=how) for how in COMPRESSIONS), [])) as both:
        for how in COMPRESSIONS:
            publish_together(*both, f"by-{how}", [(f"by-{how}/7", value) for value in values])
    for number, how in enumerate(COMPRESSIONS):
        assert [one.value for one in consume(f"by-{how}")] == values
        stored = only(Wire(real.access).ask("Fetch", 11, topics=at(f"by-{how}")))["records"]
        assert {batch[6] & 7 for _, batch in batches_in(stored)} == {number}
    read = output_of(*kafka.java("console-consumer", "--bootstrap-server", real.access.bootstrap, "--include", "by-.*",
                                 "--from-beginning", "--max-messages", 50, "--timeout-ms", 100_000))
    assert sorted(line for line in read.splitlines() if "reading" in line) == sorted(values * 5)


def test_keys_land_where_javas_do():
    keys = [f"{'käy'[:n % 4]}{n * 7919}" for n in range(100)]
    create("ours", 7)
    create("javas", 7)
    subprocess.run(kafka.java("console-producer", "--bootstrap-server", real.access.bootstrap, "--topic", "javas",
                              "--property", "parse.key=true", jvm=[*kafka.SHORT_JAVA, "-Dfile.encoding=UTF-8"]),
                   input="".join(f"{key}\t1\n" for key in keys).encode(), capture_output=True, check=True, timeout=200)
    rules = sink("ours", [real.access.bootstrap], {"key": "${$.payload}"})
    with hub_of(rules) as both:
        publish_together(*both, "ours", [("ours/7", key) for key in keys])
    ours, javas = ({one.key: one.partition for one in consume(topic)} for topic in ("ours", "javas"))
    assert ours == javas and len(ours) == 100 and len(set(ours.values())) == 7


def test_a_record_at_fault_is_refused_alone():
    create("small", max_message_bytes=10_000)
    create("usual")
    create("compacted", cleanup_policy="compact")
    brokers = [real.access.bootstrap]
    rules = sink("small", brokers) + sink("usual", brokers, batch={"max_bytes": 4 << 20}) + \
        sink("compacted", brokers, {"key": "${$.payload}"})
    values = [f"{n}".ljust(900) for n in range(60)]
    cases = {"small": "x" * 10_000, "compacted": ""}
    with hub_of(rules) as (hub, device):
        for name, odd in cases.items():
            messages = [(f"{name}/7", value) for value in [*values[:25], odd, *values[25:]]]
            assert publish_together(hub, device, name, messages)["dead_lettered"] == 1
            assert [one.value for one in consume(name)] == values
        large = [f"{n}".ljust(200_000) for n in range(12)]  # more than twice what a topic takes by default
        publish_together(hub, device, "usual", [("usual/7", value) for value in large])
        assert [one.value for one in consume("usual")] == large
        reasons = {letter["source"]: letter["reason"] for letter in dead_letters(hub, "dead")}
    assert "MESSAGE_TOO_LARGE" in reasons["sink:small"], reasons
    assert "INVALID_RECORD" in reasons["sink:compacted"] and "without key" in reasons["sink:compacted"], reasons


def test_hostile_keys_headers_and_topics():
    create("odd")
    brokers = [real.access.bootstrap]
    raw = [b"\0", b"a\r\nb\t\"'\\", b"\xff\xc0\x80", b"k" * 40_000]
    texts = ["a\r\nCauseway-Delivery: 1", "\"'=,", "💥", "", "h" * 65_535]
    topics = ["..", "a/b", "t" * 250, "t" * 40_000, "__consumer_offsets", *(f"unknown-{n}" for n in range(40))]
    rules = sink("keys", brokers, {"key": "${$.payload}"}, topic="odd") + \
        sink("headers", brokers, {"headers": {"said": "${v}", "Causeway-Delivery": "${v}"}},
             "SELECT payload.v AS v FROM 'headers/+'", topic="odd") + \
        sink("topics", brokers, {"topic": "${$.payload}"}, topic="odd")
    with hub_of(rules) as both:
        publish_together(*both, "keys", [("keys/7", key) for key in raw])
        publish_together(*both, "headers", [("headers/7", json.dumps({"v": text})) for text in texts])
        said = publish_together(*both, "topics", [("topics/7", topic) for topic in [*topics, "odd"]])
        assert said["dead_lettered"] == len(topics), said
    *records, last = consume("odd")
    assert [one.key.encode(errors="surrogateescape") for one in records[:len(raw)]] == raw
    assert [one.headers["said"] or "" for one in records[len(raw):]] == texts
    assert all(len(one.headers["Causeway-Delivery"]) == 29 for one in records) and last.value == "odd"


def test_the_own_topic_is_waited_for():
    with hub_of(sink("late", [real.access.bootstrap])) as (hub, device):
        device.publish("late/7", "1")
        fails_with(hub, "late", "UNKNOWN_TOPIC")
        create("late")
        assert drained(hub, "late")["dead_lettered"] == 0
    assert [one.value for one in consume("late")] == ["1"]


def test_a_quota_is_no_failure():
    create("slow")
    output_of(*kafka.java("configs", "--bootstrap-server", real.access.bootstrap, "--alter", "--entity-type", "clients",
                          "--entity-name", "causeway-slow", "--add-config", "producer_byte_rate=10000"))
    with hub_of(sink("slow", [real.access.bootstrap], timeout_ms=8_000)) as (hub, device):
        # This is 12 s more than the quota's window allows. A sink that did not wait would time out, and repeat.
        for value in "x" * 220_000, "2":
            device.publish("slow/7", value)
            drained(hub, "slow")
    assert [one.value for one in consume("slow")].count("2") == 1


def test_a_frozen_broker_holds_up_no_stop():
    create("frozen")
    brokers = [real.access.bootstrap]
    rules = sink("frozen", brokers, timeout_ms=600_000) + sink("new", brokers, topic="frozen", timeout_ms=600_000) + \
        sink("hasty", brokers, topic="frozen", timeout_ms=500)
    with hub_of(rules) as (hub, device):
        device.publish("frozen/7", "first")
        drained(hub, "frozen")
        os.kill(real.pids[0], signal.SIGSTOP)
        try:
            for name in "frozen", "new", "hasty":
                device.publish(f"{name}/7", name)
            fails_with(hub, "hasty", "does not answer")
            assert hub.stop()[0] == 0  # It gives up long before those 600 s.
        finally:
            os.kill(real.pids[0], signal.SIGCONT)
        hub.start()
        for name in "frozen", "new", "hasty":
            drained(hub, name)
    assert {one.value for one in consume("frozen")} == {"first", "frozen", "new", "hasty"}


def test_a_changed_certificate():
    create("trusting")
    trusted = real.folder / "trusted.crt"
    trusted.write_text((real.certs / "ca.crt").read_text())
    rules = sink("trusting", [real.sasl], **login("scram-sha-256") | {"tls": {"ca_file": str(trusted)}})
    with hub_of(rules, **{SECRET: real.password}) as (hub, device):
        device.publish("trusting/7", "1")
        drained(hub, "trusting")
        real.kill()
        real.new_certificates()
        real.start()
        device.publish("trusting/7", "2")
        fails_with(hub, "trusting", "certificate verify failed")
        trusted.write_text((real.certs / "ca.crt").read_text())
        drained(hub, "trusting")
    assert {one.value for one in consume("trusting")} == {"1", "2"}


def plant(brokers, **settings):
    return sink("plant", brokers, {"key": "${device}"}, "SELECT payload.device AS device FROM 'plant/+/up'", **settings)


def test_100_000_through_kills():
    create("plant", 6)
    count = int(os.environ.get("CAUSEWAY_SINK_COUNT", 100_000))
    published = publish_through_kills(PROGRAM, plant([real.access.bootstrap], compression="lz4"), real, count=count)
    assert_arrived(published, arrivals("plant"), once=False)


def test_leaders_die_and_replicas_are_too_few():
    create("plant", 6, 3)
    create("strict", 3, 3, min_insync_replicas=3)
    assert len({one["node"] for one in partitions_of("plant")}) == 3
    brokers = real.access.bootstrap.split(",")
    rules = plant(brokers, timeout_ms=3_000) + sink("strict", brokers)
    published = []
    with hub_of(rules) as (hub, device):
        def publish_more():
            for n in range(len(published) // 20, len(published) // 20 + 10):
                for name in (f"d{number}" for number in range(20)):
                    device.publish(f"plant/{name}/up", json.dumps({"device": name, "n": n}))
                    published.append((name, n))
        publish_more()
        # The first of `brokers` takes connections and says nothing, and then it dies.
        os.kill(real.pids[0], signal.SIGSTOP)
        publish_more()
        drained(hub, "plant")
        real.kill(1)
        publish_more()
        device.publish("strict/7", "1")
        fails_with(hub, "strict", "NOT_ENOUGH_REPLICAS")
        real.start(1)
        drained(hub, "strict")
        assert {one.value for one in consume("strict")} == {"1"}
        wait_until("all replicas", lambda: all(len(one["in_sync"]) == 3 for one in partitions_of("plant")), 120, 0.2)
        leader = partitions_of("plant")[0]["node"]
        real.kill(leader)
        publish_more()
        assert drained(hub, "plant")["dead_lettered"] == 0
    assert_arrived(published, arrivals("plant"), once=False)


def servers(part, folder):
    settings = {"auto.create.topics.enable": "false", "broker.session.timeout.ms": 4_000,
                "broker.heartbeat.interval.ms": 500}
    if part == "broker":
        return kafka.BrokerWithLogins(folder, PROGRAM, settings | {"connections.max.reauth.ms": 2_000})
    return contextlib.nullcontext() if part == "hub" else kafka.Brokers(folder, 3 if part == "cluster" else 1, settings)


if __name__ == "__main__":
    PARTS = {"hub": [test_into_another_hub, test_brokers_that_were_learned_outlast_a_failure],
             "kills": [test_100_000_through_kills],
             "cluster": [test_leaders_die_and_replicas_are_too_few]}
    PARTS["broker"] = [test for name, test in globals().items()
                       if name.startswith("test_") and test not in sum(PARTS.values(), [])]
    with tempfile.TemporaryDirectory() as scratch, servers(sys.argv[2], scratch) as real:
        run_tests([globals()[name] for name in sys.argv[3:]] or PARTS[sys.argv[2]])
