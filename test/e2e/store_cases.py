"""What the tests of the InfluxDB and S3 sinks share: their hub, and the cases that are the same for both."""
import contextlib
import json
import signal
import sys
import tempfile

from client import Client
from hub import Certificates, Hub, wait_until
from ports import reserved_port
from sink_rig import await_sink, dead_letters, sink_test

PROGRAM = sys.argv[1]
BRISK = {"retry": {"initial_ms": 100, "max_ms": 500}, "breaker": {"open_ms": 200, "open_max_ms": 500}}


@contextlib.contextmanager
def serving(kind, tls=False):
    """A server of rig.stores. With TLS, its `ca` is the file of its CA."""
    with tempfile.TemporaryDirectory() as folder:
        certificates = Certificates(PROGRAM, folder) if tls else None
        with kind(folder, reserved_port, certificates and certificates.server) as server:
            server.ca = certificates and certificates.ca
            yield server


class Writer(Hub):
    """A hub whose first rule object is the sink."""

    def __init__(self, rules, environment):
        super().__init__(PROGRAM, [rules[0] | BRISK, *rules[1:]], {"cluster": {"sets": 1}}, environment)
        self.sink = rules[0]

    def publish(self, *payloads):
        """Bytes go as they are, and the rest as JSON."""
        device = Client().connect(self)
        sent = [device.mqtt.publish("plant/7/up", one if isinstance(one, bytes) else json.dumps(one), 1)
                for one in payloads]
        wait_until("the acknowledgements", lambda: len(device.acked) == len(sent), 120)
        device.disconnect()

    def awaits(self, condition):
        return await_sink(self, self.sink["sink"], condition)

    def settled(self, delivered, dead=0):
        """Waits for these counts. Returns the dead letters."""
        said = self.awaits(lambda said: said["backlog"] == 0 and said["delivered"] + said["dead_lettered"]
                           >= delivered + dead)
        letters = dead_letters(self, self.sink["dead_letter"])
        assert (said["delivered"], said["dead_lettered"]) == (delivered, dead), (said, str(letters)[:3000])
        return letters

    def fails_with(self, words):
        said = self.awaits(lambda said: words in (said.get("last_error") or {}).get("error", ""))
        assert said["backlog"] > 0 and said["dead_lettered"] == 0, said


def tried(rules, environment, *flags):
    """What `causeway sink test` says behind the name and the connection, as {step: (passed, words)}."""
    code, output = sink_test(PROGRAM, rules, environment, "--json", *flags)
    steps = {one["step"]: (one["passed"], one["said"]) for one in json.loads(output)["sinks"][0]["steps"][2:]}
    assert code == (0 if all(passed for passed, _ in steps.values()) else 1), output
    return steps


def fails_at(step, words, rules, environment):
    steps = tried(rules, environment)
    assert list(steps)[-1] == step and not steps[step][0] and words in steps[step][1], steps


def refused_at_reading(words, rules):
    code, output = sink_test(PROGRAM, rules)
    assert code != 0 and words in output, output


def a_wrong_secret_loses_nothing(server, example, environment, key):
    """`example` makes the rules from settings, of which `key` is the secret."""
    file, wrong = server.folder / "secret", "wrong-9f8e7d6c5b4a"
    file.write_text(wrong)
    rules = example(**{key: {"file": str(file)}})
    fails_at("login", f'"{key}"', rules, environment)
    with Writer(rules, environment) as hub:
        hub.publish({"device": "d1", "n": 1})
        hub.fails_with("login: ")
        shown = json.dumps([hub.get(path) for path in ("/v1/sinks", "/v1/rules")]) + hub.await_logged("login: ")
        file.write_text(server.secret)
        hub.settled(1)
        assert wrong not in shown and server.secret not in hub.log_text()


def a_changed_certificate_loses_nothing(server, example, environment):
    fails_at("TLS", "certificate", example(), environment)
    fails_at("TLS", "not https", example(url=server.url.replace("https", "http"), tls={}), environment)
    assert "not verified" in tried(example(tls={"verify": False}), environment, "--no-write")["TLS"][1]
    with Writer(example(tls={"ca_file": server.ca}), environment) as hub:
        hub.publish({"device": "d1", "n": 1})
        hub.settled(1)
        other = Certificates(PROGRAM, server.folder / "other")
        server.kill()
        server.tls = other.server
        server.start()
        hub.publish({"device": "d1", "n": 2})
        hub.fails_with("tls: SSL certificate problem")
        with open(server.ca, "a") as trusted, open(other.ca) as new:
            trusted.write(new.read())
        hub.settled(2)


def a_frozen_server_holds_up_no_stop(server, example, environment):
    """The request would wait for ten minutes, which is longer than Hub.stop() does."""
    tls = {"ca_file": server.ca}
    with Writer(example(tls=tls, timeout_ms=600_000, batch={"wait_ms": 0}), environment) as hub:
        hub.publish({"device": "frozen", "n": 1})
        hub.settled(1)
        server.send_signal(signal.SIGSTOP)
        fails_at("TLS", "timeout: ", example(tls=tls, timeout_ms=300), environment)
        hub.publish({"device": "frozen", "n": 2})
        wait_until("the request", lambda: unread_at(server.ports[0]), 60, 0.1)
        assert hub.stop()[0] == 0
        server.send_signal(signal.SIGCONT)
        hub.start()
        hub.awaits(lambda said: said["backlog"] == 0 and said["delivered"] > 0 and said["dead_lettered"] == 0)


def unread_at(port):
    """Whether bytes wait in an open connection to that port."""
    with open("/proc/net/tcp") as table:
        rows = [line.split() for line in table]
    return any(row[1] == f"0100007F:{port:04X}" and row[3] == "01" and int(row[4][9:], 16) for row in rows)
