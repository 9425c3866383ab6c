"""interfaces_test.py PROGRAM: the program has every command, flag, key, route and metric of the last release.

Each check is also given a name that no release had, and must miss that one.
"""
import http.client
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from hub import Hub, wait_until
from released import interface
from runner import run_tests

PROGRAM = sys.argv[1]
RULES = [{"id": "a", "sql": "SELECT counter() AS n FROM 'a'", "actions": [{"queue": {"name": "a"}}]}]
CAMPUS = {"name": "a", "bind": "127.0.0.1:1", "peers": ["127.0.0.1:2"], "ca": "a", "certificate": "a",
          "private_key": "a"}


def hold(kind, has, *made_up):
    names = [line.partition(" ")[2] for line in interface.listed() if line.startswith(kind + " ")]
    assert names and not any(map(has, made_up)), f"the check of each {kind} cannot fail"
    missing = [name for name in names if not has(name)]
    assert not missing, f"the last release had each {kind} of these, so it must keep working: {missing}"


def test_commands_and_flags():
    present = [line.split() for line in interface.commands_in_help(PROGRAM)]
    commands = [words[1:] for words in present if words[0] == "command"]
    flags = [(words[1:-1], words[-1]) for words in present if words[0] == "flag"]
    script = subprocess.check_output([PROGRAM, "completion", "zsh"], text=True)
    completed = re.findall(r"^ +'causeway ([^']+)' '", script, re.MULTILINE)
    assert sorted(commands) == sorted(map(str.split, completed)), "--help must list every command exactly once"

    def has_flag(name):
        """A command also takes the flags of those above it."""
        *words, flag = name.split()
        return any(words[:len(owner)] == owner for owner, one in flags if one == flag)
    hold("command", lambda name: name.split() in commands, "never", "queue serve")
    hold("flag", has_flag, "serve --never", "serve --incremental")


def test_configuration_keys():
    def has(key):
        """A key that is known is blamed for a value that suits none."""
        config = value = [[None]]
        for part in reversed(key.split(".")):
            config = {part.removesuffix("[]"): [config] if part.endswith("[]") else config}
        if "campus" in config:  # Only the first fault is told, and these keys must not be missing.
            config["campus"] = CAMPUS | config["campus"]
        file.write_text(json.dumps({"listeners": [{"bind": "127.0.0.1:0", "anonymous": True}]} | config))
        done = subprocess.run([PROGRAM, "serve", "--check", "--config", file], capture_output=True, text=True)
        said = done.stdout + done.stderr
        assert done.returncode != 0, f"{key} takes {value}"
        return key.replace("[]", "[0]") in said and "no such key" not in said
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "causeway.json")
        hold("key", has, "never", "limits.never", "listeners[].never", "cluster.nodes[].never", "campus.never")


def test_routes_and_metrics():
    def has_route(name):
        method, path = name.split()
        ports = json.loads((hub.data / "ports.json").read_text())
        connection = http.client.HTTPConnection("127.0.0.1", ports["registration" if path == "/v1/register" else "api"])
        connection.request("OPTIONS", re.sub(r"\{\w+\}", "1", path), headers={"Authorization": f"Bearer {token}"})
        allowed = connection.getresponse().headers["Allow"] or ""
        connection.close()
        return method in allowed
    with Hub(PROGRAM, RULES, {"registration": {"bind": "127.0.0.1:0"}}).with_tls() as hub:
        token = (hub.data / "api-token").read_text().strip()
        hold("route", has_route, "GET /v1/never", "DELETE /v1/publish", "POST /v1/queues/{queue}/never")
        # The metrics of streams come with the first stream and its first group.
        hub.send("PUT", "/v1/streams/s", {"partitions": 1})
        hub.post("/v1/streams/s/records", {"records": [{"value": "v"}]})
        hub.post("/v1/consumer-groups/g/reset", {"stream": "s", "to": "start", "confirm": True})
        wait_until("the group is counted", lambda: "causeway_consumer_group_lag" in hub.read("/metrics"), 60)
        names = re.findall(r"^# TYPE (\w+)", hub.read("/metrics"), re.MULTILINE)
        hold("metric", lambda name: name in names, "causeway_never")


if __name__ == "__main__":
    run_tests([test_commands_and_flags, test_configuration_keys, test_routes_and_metrics])
