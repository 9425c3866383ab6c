"""observe_test.py PROGRAM [CASE...]: what an orchestrator sets and sees: variables, the JSON log, metrics, threads."""
import contextlib
import datetime
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

from auth_clients import connect_code
from client import Client
from hub import Certificates, Hub, wait_until
from local_cluster import LocalCluster
from ports import reserved_port
from runner import run_tests

PROGRAM = os.path.abspath(sys.argv[1])
# What Kubernetes gives every pod beside a service called causeway.
INJECTED = {"CAUSEWAY_PORT": "tcp://127.0.0.1:1883", "CAUSEWAY_SERVICE_HOST": "127.0.0.1",
            "CAUSEWAY_PORT_1883_TCP_PORT": "1883", "CAUSEWAY_API_PORT": "tcp://127.0.0.1:8080"}
OLD_NAMES = ["causeway_wal_sync_us_total", "causeway_wal_waiting_ms"]


def with_variables(**keys):
    return os.environ | INJECTED | {f"CAUSEWAY__{key}": str(value) for key, value in keys.items()}


def run(environment, *words):
    return subprocess.run([PROGRAM, *words], env=environment, capture_output=True, text=True, timeout=120)


def json_lines(text):
    lines = [json.loads(line) for line in text.split("\n")[:-1]]
    for line in lines:
        assert list(line) == ["time", "level", "message"], line
        assert datetime.datetime.fromisoformat(line["time"]).utcoffset() == datetime.timedelta(0), line
    return lines


class HubWithoutFile(Hub):
    def spawn(self):
        with open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen([self.program, "serve"], stdout=log, stderr=log, env=self.environment,
                                            cwd=self.folder)
        return self


def test_variables_alone_run_a_hub():
    hub = HubWithoutFile(PROGRAM, environment=with_variables(
        NODE__ID="007", LOG_FORMAT="json", API__BIND=f"127.0.0.1:{reserved_port()}", STORE__DISK_RESERVE_BYTES=1,
        WAL='{"segment_bytes": 8388608}', LISTENERS__0__BIND="127.0.0.1:0", LISTENERS__0__AUTH="password,hmac"))
    with hub:
        assert "007" in run(hub.environment, "cluster", "status").stdout
        odd = 'a"b\\c{}%v é'
        assert connect_code(hub.tcp, odd, "line\u2028end", "wrong") != 0
        wait_until("the refusal in the log", lambda: "%v" in hub.log_text())
        assert hub.stop()[0] == 0
        lines = json_lines(hub.log_text())
        assert any(odd in line["message"] for line in lines) and lines[-1]["message"] == "stopped", lines


def test_variables_count_in_a_check_and_when_the_file_changes():
    hub = Hub(PROGRAM, environment=with_variables(LISTENERS__0__ANONYMOUS="true"))
    del hub.config["listeners"][0]["anonymous"]
    check = ("serve", "--check", "--config", hub.write_config())
    assert run(os.environ, *check).returncode == 2
    assert run(hub.environment, *check).returncode == 0
    wrong = run(with_variables(LISTENERS__0__ANONYMUS="true"), *check)
    assert wrong.returncode == 2 and "nearest is CAUSEWAY__LISTENERS__0__ANONYMOUS" in wrong.stderr, wrong
    with hub:
        hub.config["log_level"] = "debug"
        hub.write_config()
        wait_until("the new file is taken", lambda: "it counts from the next start" in hub.log_text())


def test_commands_find_an_api_with_tls():
    with tempfile.TemporaryDirectory() as folder:
        certificates = Certificates(PROGRAM, pathlib.Path(folder))
        environment = with_variables(
            NODE__DATA_DIR=f"{folder}/data", LISTENERS='[{"bind": "127.0.0.1:0", "anonymous": true}]',
            API__BIND=f"127.0.0.1:{reserved_port()}", API__CERTIFICATE=certificates.server[0],
            API__PRIVATE_KEY=certificates.server[1], WAL__SEGMENT_BYTES=8 << 20)
        with subprocess.Popen([PROGRAM, "serve"], env=environment, stdout=subprocess.DEVNULL) as hub:
            try:
                wait_until("ports.json", pathlib.Path(folder, "data/ports.json").exists, 60)
                wait_until("an answer", lambda: run(environment, "token", "list", "--api-ca", certificates.ca,
                                                    "--token", f"@{folder}/data/api-token").returncode == 0, 60)
            finally:
                hub.terminate()


def test_refused_starts_are_json_too():
    with Hub(PROGRAM) as hub:
        broken = hub.folder / "broken.json"
        broken.write_text('{"log_format": "json",\n "listeners": [')
        config = ("--config", hub.folder / "config.json")
        for environment, words, status, said in (
                (os.environ, ("--config", broken), 2, "not JSON"),
                (with_variables(LOG_FORMAT="json", LIMITS__LOOPS="many"), config, 2, "CAUSEWAY__LIMITS__LOOPS: "),
                (with_variables(LOG_FORMAT="json", **{'A"\n\udcff': 1}), config, 2, "no such key"),
                (with_variables(LOG_FORMAT="json"), config, 4, "cannot start")):
            done = run(environment, "serve", *words)
            last = json_lines(done.stdout + done.stderr)[-1]
            assert (done.returncode, last["level"]) == (status, "critical") and said in last["message"], done


def promtool(text):
    return subprocess.run(["promtool", "check", "metrics"], input=text, capture_output=True, text=True)


def test_metrics():
    rules = [{"id": "a", "sql": "SELECT * FROM 'a'", "actions": [{"queue": {"name": "a"}}]}]
    began = time.time()
    # In a test build each fsync takes 30 ms, so nothing that is logged can be answered sooner.
    least_s = 0.03 if b"CAUSEWAY_WRITE_BEHIND" in pathlib.Path(PROGRAM).read_bytes() else 0
    with Hub(PROGRAM, rules, environment={"CAUSEWAY_WRITE_BEHIND": "slow"}) as hub:
        client = Client("c").connect(hub)
        for qos in (0, 1, 2, 1):
            client.publish("a", "{}", qos)
        assert hub.post("/v1/publish", {"topic": "a", "payload": "{}"})[0] == 200
        client.disconnect()
        got = hub.metrics()
        took = time.time() - began
        for name, labels, count in (("publish", "", 3), ("login", "", 1), ("api_request", 'part="publish"', 1)):
            name = f"causeway_{name}_duration_seconds"
            own, before = (f"{{{labels}}}", labels + ",") if labels else ("", "")
            buckets = {float(key.split('"')[-2]): value for key, value in got.items()
                       if key.startswith(f"{name}_bucket{{{before}le=")}
            assert got[f"{name}_count{own}"] == buckets[float("inf")] == count, (name, buckets)
            assert not any(within for bound, within in buckets.items() if bound < least_s), (name, buckets)
            assert least_s * count < got[f"{name}_sum{own}"] < took, (name, buckets)
        assert got["causeway_apply_duration_seconds_count"] >= 4
        assert got["causeway_wal_sync_duration_seconds_count"] >= 4
        assert 0 < got["causeway_wal_sync_duration_seconds_sum"] < took
        assert began - 1 < got["process_start_time_seconds"] < began + took
        assert 0 < got["process_cpu_seconds_total"] < took * os.cpu_count()
        assert 5 < got["process_open_fds"] < got["process_max_fds"] and got["process_threads"] > 5
        assert 1e6 < got["process_resident_memory_bytes"] < got["process_virtual_memory_bytes"]
        version = run(os.environ, "--version").stdout.split()[1]
        assert any(key.startswith(f'causeway_build_info{{version="{version}",') for key in got)

        checked = promtool(hub.get("/metrics?old_names=false")[1])
        assert checked.returncode == 0, checked
        assert [line.split()[0] for line in promtool(hub.read("/metrics")).stderr.splitlines()] == OLD_NAMES
        assert hub.get("/metrics?old_names=no")[0] == 400


def thread_names(pid):
    names = []
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(OSError):  # it has ended meanwhile
            names.append((task / "comm").read_text().strip())
    return names


def test_threads_have_names_and_loops_follow_the_processors():
    allowed = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(allowed)})
    try:
        with Hub(PROGRAM) as hub:
            os.sched_setaffinity(0, allowed)
            wanted = {"gateway-0", "passwords", "core", "wal-writer", "wal-segments", "apply", "sinks", "log", "audit",
                      "heap-trim"}
            wait_until("all names", lambda: wanted <= set(thread_names(hub.pid)))
            names = thread_names(hub.pid)
            assert "gateway-1" not in names and all(names.count(name) == 1 for name in wanted - {"passwords"}), names
            assert hub.metrics()["causeway_cpu_limit_cores"] <= 1
    finally:
        os.sched_setaffinity(0, allowed)


def test_any_node_has_the_resources_of_all():
    with LocalCluster.fresh(PROGRAM, sets=1) as cluster:
        def answer(missing):
            found = cluster.node(1).read("/v1/cluster/resources")
            return found["missing_nodes"] == missing and found["nodes"]
        nodes = wait_until("all answer", lambda: answer([]))
        assert [one["name"] for one in nodes] == ["n1", "n2", "n3"]
        for one in nodes:
            assert 0 <= one["cpu_cores_used"] <= os.cpu_count() and 0 < one["cpu_cores"] <= os.cpu_count(), one
            assert 1e6 < one["memory_bytes"] < one["memory_limit_bytes"], one
            assert 0 < one["disk_free_bytes"] <= one["disk_total_bytes"] == shutil.disk_usage(cluster.folder).total
        cluster.node(3).kill()
        assert len(wait_until("n3 is missing", lambda: answer(["n3"]))) == 2


TESTS = [value for name, value in list(globals().items()) if name.startswith("test_")]
if __name__ == "__main__":
    run_tests([test for test in TESTS if not sys.argv[2:] or test.__name__ in sys.argv[2:]])
