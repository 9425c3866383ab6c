"""What a new user types first: --help, a mistyped command, `causeway status` and `causeway demo`.

Usage: first_hour_test.py PATH_OF_CAUSEWAY [CASE...]
"""
import http.server
import json
import os
import pathlib
import re
import signal
import subprocess
import sys
import threading

from hub import Hook, Hub, wait_until
from local_cluster import LocalCluster
from ports import reserved_port
from runner import chosen_tests, run_tests

PROGRAM = os.path.abspath(sys.argv[1])
EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "docs/examples/rules"
PASSWORDS = {"bind": "127.0.0.1:0", "auth": ["password"]}


def run(status, *words):
    """Returns all that the command prints. It must exit with `status`, unless that is None."""
    done = subprocess.run([PROGRAM, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=180)
    assert status in (None, done.returncode), done
    return done.stdout


def has(text, *parts):
    assert all(part in text for part in parts), (parts, text)


def test_every_command_is_in_a_group():
    text = run(0, "--help")
    assert "Subcommands:" not in text, "add the new command to a group in command_help.cc:\n" + text
    assert re.search(r"^Commands for devices:\n  product .*\n  device ", text, re.MULTILINE), text


def test_a_mistyped_command_gets_the_nearest():
    for typed, unknown, meant in (
            ("devices", "devices", "device"), ("rule list", "rule", "rules"), ("stauts", "stauts", "status"),
            ("clusters status", "clusters", "cluster"), ("queue lst --json", "lst", "queue list"),
            ("--token x queue --token=y lst", "lst", "queue list"), ("why", "why", "client why"),
            ("cluster upgrade fin", "fin", "cluster upgrade finish")):
        has(run(2, *typed.split()), f"unknown command '{unknown}'", f"Did you mean `causeway {meant}`?")
    for typed in ("zzzzzz", "", "\x1b[2J" + "z" * 100_000):
        text = run(2, "queue", typed)
        has(text, "causeway queue: unknown command", "\n  receive ")
        assert "Did you mean" not in text and "\x1b" not in text and len(text) < 10_000, text


def test_a_mistyped_flag_gets_the_nearest():
    for typed, meant in (("queue list --jsno", "--json instead of --jsno"), ("status --tokn=secret", "--token instead"),
                         ("job start fw --prod thermo", "--product instead"), ("device show --jsn", "--json instead")):
        has(run(2, *typed.split()), f"Did you mean {meant}")
    for typed in ("queue list --bogus", "queue list --stages", "queue send --api --jsno", "queue list --"):
        assert "Did you mean" not in run(2, *typed.split(), "--api", "127.0.0.1:1", "a", "b", "c", "d"), typed


def test_a_zone_is_asked_for_only_when_it_is_missing():
    with Hub(PROGRAM) as hub:
        view = hub.read("/v1/cluster")

    class Api(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(view).encode())

    second = view["nodes"][0] | {"id": 2, "name": "n2"}
    view["nodes"] = [view["nodes"][0] | {"zone": "a"}, second]
    view["survives"]["zones"] = [{"zone": "a", "survives": True, "lost_sets": []}]
    with http.server.HTTPServer(("127.0.0.1", 0), Api) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for alive, steps, said in ((True, [], "give these nodes a node.zone"), (False, [], "not known yet"),
                                   (True, ["the zone of n2 is being recorded"], "not known yet")):
            second["alive"], view["under_way"] = alive, steps
            has(run(None, "cluster", "status", "--api", f"127.0.0.1:{server.server_port}"), said)
        server.shutdown()


def test_a_missing_subcommand_lists_them():
    has(run(2), "a subcommand is required", "Commands for devices:")
    has(run(2, "queue", "--api", "127.0.0.1:1"), "causeway queue: a subcommand is required", "\n  receive ")
    for words in (["queue", "list", "--bogus"], ["queue", "--bogus", "list"]):
        has(run(2, *words), "not expected: --bogus")


def test_status_and_listeners_of_one_hub():
    hub = Hub(PROGRAM, rules=[]).with_tls(anonymous=False, auth=["password"], product="users")
    with hub:
        [node] = hub.read("/v1/listeners")["nodes"]
        assert node["listeners"][1] == {
            "protocol": "mqtt", "type": "tls", "bind": f"127.0.0.1:{hub.tls}", "host": "127.0.0.1", "port": hub.tls,
            "auth": ["password"], "anonymous": False, "product": "users", "client_certificate": "none",
            "proxy_protocol": False}, node
        [node] = hub.read("/v1/listeners/authorities")["nodes"]
        assert node["authorities"] == ["", pathlib.Path(hub.certificates.ca).read_text()], node
        assert hub.read("/v1/overview")["nodes"][0]["has_links"] is False
        assert "127.0.0.1:0" not in run(None, "cluster", "status", "--api", hub.api)
        status = ("status", "--api", hub.api)
        wait_until("all is well", lambda: json.loads(run(None, *status, "--json"))["ok"], 60)
        text = run(0, *status)
        has(text, "All is well.", f"mqtt://127.0.0.1:{hub.tcp}: anonymous", " free of ",
            f"mqtts://127.0.0.1:{hub.tls}: password, product users")
        subprocess.run(text.partition("To try it: ")[2].split(), check=True, timeout=60)

        def token(role, **rights):
            return hub.post("/v1/tokens", {"role": role, **rights})[1]["token"]
        run(0, *status, "--token", token("read-only"))
        has(run(2, *status, "--token", token("app", queues=["a"])), "needs the role read-only")
        (hub.rules / "rules.json").write_text("[")
        wait_until("the refused file is a problem", lambda: "Not all is well" in run(None, *status), 60)
        run(1, *status, "--json")
    has(run(2, "status", "--api", f"127.0.0.1:{reserved_port()}"), "No hub answers", "`. DIR/env`")


def test_status_without_a_majority():
    with LocalCluster.fresh(PROGRAM, sets=2) as cluster:
        first = cluster.node(1)
        status = ("status", "--api", first.api, *(["--token", first.token()] if first.token() else []))

        def all_listeners():
            report = json.loads(run(None, *status, "--json"))
            return report["ok"] and all(node.get("listeners") and node["has_links"] for node in report["nodes"])
        wait_until("all is well", all_listeners, 90)
        cluster.node(2).kill()
        cluster.node(3).kill()
        wait_until("no set has a leader", lambda: "control, 1, 2: no leader" in run(None, *status), 90)
        has(run(1, *status), "n2: does not answer", "a majority of the voters", f"mqtt://{first.host}:1883")


def test_the_demo_fills_everything_twice_and_is_removed():
    sinks = (EXAMPLES / "sinks.json").read_text().replace("http://127.0.0.1:8099", Hook().url)
    hub = Hub(PROGRAM, rules=json.loads((EXAMPLES / "plant.json").read_text()) + json.loads(sinks))
    hub.config["listeners"].append(PASSWORDS)
    with hub:
        demo = ("demo", "--api", hub.api)
        with subprocess.Popen([PROGRAM, *demo], stdout=subprocess.PIPE, text=True) as playing:
            try:
                wait_until("a command is answered", lambda: hub.get(
                    "/v1/devices/demo/oven-1/commands?state=succeeded")[1].get("commands"), 90)
                wait_until("the stream has all devices", lambda: len({
                    one["key"] for one in hub.read("/v1/streams/demo/records?max=1000")["records"]}) == 5, 90)
                has(run(0, "device", "call", "demo/press-1", "firmware", '{"version": "3"}', "--api", hub.api), "temp")
                assert hub.read("/v1/devices/demo/press-1/shadow")["state"]["reported"] == {"firmware": "3"}
                assert len(hub.read("/v1/devices?online=true")["devices"]) == 5
            finally:
                playing.send_signal(signal.SIGINT)
            has(playing.communicate(timeout=60)[0], "causeway queue receive alarms", "The hub has acknowledged")
            assert playing.returncode == 0
        assert {json.loads(alarm)["device"] for alarm in hub.drain_queue("alarms", 1)} == {"demo-oven-1"}
        run(0, *demo, "--seconds", "1")
        has(run(0, "shadow", "show", "demo/press-1", "--api", hub.api), '"2.0"', "differs")
        run(0, *demo, "--remove")
        assert not hub.read("/v1/products")["products"] and not hub.read("/v1/streams")["streams"]
        has(run(0, *demo, "--remove"), "nothing of the demo")


def test_the_demo_leaves_what_is_not_its_own():
    with Hub(PROGRAM) as hub:
        demo = ("demo", "--api", hub.api)
        own = {"/v1/products/demo": {"auth": ["hmac"]}, "/v1/devices/demo/oven-1": {}, "/v1/streams/logs": {}}
        for path, body in own.items():
            assert hub.send("PUT", path, body)[0] in (200, 201)
        before = [hub.read(path)["revision"] for path in own]
        has(run(1, *demo), "product demo that the demo has not made", "--name")
        has(run(1, *demo, "--name", "logs"), "stream logs that the demo has not made")
        has(run(0, *demo, "--remove"), "Left the device demo/oven-1")
        has(run(0, *demo, "--remove", "--name", "logs"), "Left the stream logs")
        has(run(2, *demo, "--name", "../tokens"), "must be 1 to 32")
        has(run(0, *demo, "--name", "trial", "--seconds", "1"), "takes no passwords", "example rules are not active")
        assert [hub.read(path)["revision"] for path in own] == before


def test_the_demo_says_what_a_listener_needs():
    hub = Hub(PROGRAM).with_tls(anonymous=False, verify="required",
                                permissions=[{"effect": "allow", "action": "both", "topics": ["plant/demo-oven-1/#"]}])
    certificates = hub.certificates
    hub.config["listeners"][0] = {"bind": "127.0.0.1:0", "auth": ["hmac"]}
    hub.config["listeners"][1]["client_ca"] = certificates.ca
    given = ("--seconds", "1", "--ca", certificates.ca, "--cert", certificates.device[0], "--key",
             certificates.device[1])
    with hub:
        has(run(1, "demo", "--api", hub.api), f"{hub.tcp} takes neither", f"{hub.tls} needs a client certificate")
        assert not hub.read("/v1/products")["products"]
        has(run(1, "demo", "--api", hub.api, *given), "a publish was refused")
        hub.stop()
        hub.config["listeners"][1]["permissions"][0]["topics"] = ["#"]  # as the package has it
        hub.start()
        has(run(0, "demo", "--api", hub.api, *given), "The hub has acknowledged")


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
