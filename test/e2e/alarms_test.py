"""Alarms on three nodes: really caused, told once, and cleared. And docs/examples/monitoring in real Prometheus.

Usage: alarms_test.py PROGRAM [TEST...]
"""
import contextlib
import json
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import urllib.parse
from pathlib import Path

from certificate_ends_test import site_where_all_ends
from client import Client
from hub import Api, Hook, Hub, wait_until
from local_cluster import ROOT, STEADY_LEADERS, LocalCluster
from ports import reserved_port
from raw_client import connect_packet
from released.deployment import ASAN_WITH_FAKETIME
from runner import chosen_tests, run_tests, skip

PROGRAM = sys.argv[1]
LIMIT_S = 120
MONITORING = ROOT / "docs/examples/monitoring"
# A busy machine may cause further alarms, so each test looks only at its own.
ALARMS = {"interval_ms": 200, "raise_after_s": 0, "clear_after_s": 1, "backlog_age_s": 2, "refusals_per_minute": 1,
          "fsync_ms": 0, "disk_free_bytes": 0, "clocks_apart_ms": 60_000}
endpoint_status = [503]
pager, endpoint = Hook(), Hook(lambda _: endpoint_status[0])


def rules():
    manual = re.search(r"```json\n(.*?)```", (ROOT / "docs/reference/alarms.md").read_text(), re.DOTALL)[1]
    return json.loads(manual.replace("http://127.0.0.1:8099", pager.url)) + [
        {"id": "keep", "sql": "SELECT payload AS alarm FROM '$events/alarm/+'",
         "actions": [{"queue": {"name": "told"}}]},
        {"id": "older", "sql": "SELECT topic FROM '$events/#' WHERE event LIKE '%alarm%'",
         "actions": [{"queue": {"name": "never"}}]},
        {"sink": "shop", "type": "http", "url": endpoint.url, "dead_letter": "dead",
         "retry": {"initial_ms": 100, "max_ms": 200}},
        {"id": "order", "sql": "SELECT payload FROM 'order'", "actions": [{"http": {"sink": "shop"}}]},
        {"id": "job", "sql": "SELECT payload FROM 'job'", "actions": [{"queue": {"name": "jobs"}}]},
        {"id": "greedy", "sql": "FOREACH range(1, 1000) AS i INCASE length(range(1, 1000)) < 0 FROM 'greedy/#'",
         "actions": [{"queue": {"name": "never"}}]},
        {"queue": "jobs", "max_messages": 5}, {"queue": "never"}]


def run(*words):
    return subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=LIMIT_S)


def living():
    return [node for node in cluster.nodes if node.pid]


def expect(raised=(), cleared=(), replicated=True, meanwhile=lambda: None):
    """Waits until every living node says so. Returns the raised alarms by id."""
    def all_agree():
        meanwhile()
        for node in living():
            answer = node.get("/v1/alarms")[1]
            alarms = {one["id"]: one for one in answer.get("alarms", [])}
            if answer.get("replicated") != replicated or set(raised) - set(alarms) or set(cleared) & set(alarms):
                return None
        return [alarms]
    return wait_until(f"raised: {raised}, cleared: {cleared}", all_agree, LIMIT_S, 0.05)[0]


def publish(topic):
    return living()[0].post("/v1/publish", {"topic": topic, "payload": "1"})[0]


def consume(queue):
    """What the queue gives at the moment. A leader may change, so the caller tries again."""
    node = living()[0]
    messages = node.post(f"/v1/queues/{queue}/receive", {"max": 256})[1].get("messages", [])
    if messages:
        node.post(f"/v1/queues/{queue}/ack", {"receipts": [one["receipt"] for one in messages]})
    return messages


def restart(node, alarms, prefix=()):
    if node.pid:
        node.kill()
    path = node.folder / "config.json"
    path.write_text(json.dumps(json.loads(path.read_text()) | {"alarms": ALARMS | alarms}))
    node.prefix = list(prefix)
    node.start(PROGRAM)


def test_a_queue_is_told_of_in_every_way():
    watcher = Client("watcher", clean=False, expiry=3600).connect(cluster.node(2))
    watcher.subscribe("$SYS/alarms/queue_full/jobs")
    wait_until("the queue is full", lambda: publish("job") == 507, LIMIT_S)
    wait_until("critical", lambda: expect(["queue_full/jobs", "queue_old/jobs"])["queue_full/jobs"]["severity"]
               == "critical", LIMIT_S)
    listed = run(PROGRAM, "alarm", "list", "--api", cluster.node(3).api)
    assert listed.returncode == 1 and "`causeway queue describe jobs`" in listed.stdout, listed
    expect(cleared=["queue_full/jobs", "queue_old/jobs"], meanwhile=lambda: consume("jobs"))
    over = run(PROGRAM, "alarm", "list", "--cleared", "--api", cluster.node(3).api).stdout
    assert "queue_full/jobs" in over and "The queue jobs was at" in over, over
    both = {"raised", "cleared"}
    wait_until("MQTT", lambda: {json.loads(one)["state"] for one in watcher.payloads()} == both, LIMIT_S)
    watcher.drop()
    wait_until("the pager", lambda: both == {json.loads(body)["state"] for _, body, _ in pager.calls
                                             if "queue_full/jobs" in body}, LIMIT_S)
    wait_until("the log", lambda: all(f"alarm {state}: queue_full/jobs" in cluster.node(1).log_text()
                                      for state in both), LIMIT_S)
    assert cluster.node(1).post("/v1/alarms", {})[0] == 405
    tested = run(PROGRAM, "rules", "test", rules_dir)
    assert tested.returncode == 0 and "1 passed" in tested.stdout, tested


def test_a_sink_and_its_dead_letters():
    wait_until("an order", lambda: publish("order") == 200, LIMIT_S)
    assert endpoint.url not in json.dumps(expect(["sink_failing/shop"])), "more may read an alarm than a URL"
    endpoint_status[0] = 400
    expect(["dead_letters/dead"])
    endpoint_status[0] = 200
    expect(cleared=["sink_failing/shop", "dead_letters/dead"], meanwhile=lambda: (publish("order"), consume("dead")))


def test_refusals_a_suspended_rule_and_a_broken_file():
    def knock():
        with contextlib.suppress(OSError), socket.create_connection(cluster.node(2).address, LIMIT_S) as device:
            device.sendall(connect_packet("", version=4, clean=False))  # a session that lasts, without an id
            device.recv(4)
    expect(["refusals/n2"], meanwhile=knock)

    def suspended():
        for number in range(25):
            publish(f"greedy/all/{number}")
        return [name for name in expect() if re.fullmatch("rule_suspended/n./greedy", name)]
    alarms = wait_until("the rule is suspended", suspended, LIMIT_S) + [f"file_refused/n{i}/rules" for i in (1, 2, 3)]
    (rules_dir / "more.json").write_text("[{")
    expect(alarms)
    (rules_dir / "more.json").write_text('[{"queue": "more"}]')
    expect(cleared=alarms + ["refusals/n2"])


def test_nodes_fail_and_nothing_is_told_twice():
    first = cluster.node(wait_until("a leader", lambda: cluster.node(1).read("/v1/cluster")["control_leader"], LIMIT_S))
    second, last = [node for node in cluster.nodes if node is not first]
    library = next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
    restart(first, {"disk_free_bytes": 1 << 60, "certificate_days": 3650},
            ["env", f"LD_PRELOAD={library}", "FAKETIME=+600", "NO_FAKE_STAT=1", "FAKETIME_DONT_FAKE_MONOTONIC=1",
             "FAKETIME_FORCE_MONOTONIC_FIX=0", "ASAN_OPTIONS=" + ASAN_WITH_FAKETIME])
    disk, certificate = f"disk/n{first.number}", f"certificate/n{first.number}/links"
    before = expect([disk, certificate, "clocks"])
    first.kill()
    away = [f"node_away/n{first.number}", "set_weak"]
    assert expect(away, cleared=["clocks"])[disk] == before[disk], "nobody knows that it is over"
    second.kill()
    expect(away + [disk, f"node_away/n{second.number}", "set_leaderless"], replicated=False)
    assert "reaches no leader" in run(PROGRAM, "alarm", "list", "--api", last.api).stderr
    restart(first, {})
    restart(second, {})
    expect(cleared=away + [disk, certificate, "set_leaderless"])

    told = {}  # by the id of the message, which may be received again

    def is_told():
        told.update({one["id"]: json.loads(one["payload"])["alarm"] for one in consume("told")})
        return {one["state"] for one in told.values() if one["id"] == disk} == {"raised", "cleared"}
    wait_until("the events", is_told, LIMIT_S)
    assert sum(one["id"] == disk for one in told.values()) == 2, told

    def never():
        status, queue = last.get("/v1/queues/never")
        return status == 200 and not queue["missing_sets"] and queue
    assert wait_until("the other queue", never, LIMIT_S)["counts"]["messages"] == 0


def test_a_full_disk_is_told_although_it_takes_no_publish():
    with Hub(PROGRAM, rules(), {"alarms": ALARMS, "store": {"disk_reserve_bytes": 1 << 40}}) as hub:
        if shutil.disk_usage(hub.data).free < 1 << 40:
            wait_until("the pager", lambda: any("disk/node1" in body for _, body, _ in pager.calls), LIMIT_S)
            assert hub.post("/v1/publish", {"topic": "job", "payload": "1"})[0] == 507
        else:
            skip("more is free than the largest reserve")


def check_queries(prometheus):
    def query(text):
        return prometheus.read("/api/v1/query?" + urllib.parse.urlencode({"query": text}))["data"]["result"]

    def alerts():
        return [rule for group in prometheus.get("/api/v1/rules")[1].get("data", {}).get("groups", [])
                for rule in group["rules"]]
    wait_until("every rule is evaluated", lambda: {rule["health"] for rule in alerts()} == {"ok"}, LIMIT_S)
    wait_until("the alert",
               lambda: query('ALERTS{alertname="CausewayAlarm",alarm="queue_old/jobs",alertstate="firing"}'), LIMIT_S)
    for alert in ('DeviceCertificatesEnd",product="car"', 'AuthorityEnds",ca="CN=Old"', 'AuthorityEnds",part="issuer"',
                  'RevocationListIsLate"', 'RevocationListIsNotFetched"', 'PushesFail",queue="pushed"'):
        wait_until(alert, lambda: query(f'ALERTS{{alertname="Causeway{alert}}}'), LIMIT_S)
    board = json.loads((MONITORING / "grafana.json").read_text())
    panels = [target["expr"].replace("$cluster", "causeway").replace("$__rate_interval", "1m")
              for panel in board["panels"] for target in panel["targets"]]
    texts = panels + [one["query"] for one in alerts() + board["templating"]["list"]]
    selectors = set(re.findall(r"\b(?:causeway_\w+|up\b)(?:\{[^}]*\})?", " ".join(texts)))
    assert len(selectors) > 20, selectors
    for text in sorted(selectors) + panels:
        wait_until(f"{text} has a result", lambda: query(text), LIMIT_S)


def test_prometheus_takes_the_examples():
    checked = run("promtool", "check", "config", MONITORING / "prometheus.yml")
    assert checked.returncode == 0 and "rules found" in checked.stdout, checked
    for topic in ("job", "order"):
        wait_until(topic, lambda: publish(topic) == 200, LIMIT_S)
    for method, path, body in (("PUT", "streams/s", {}),
                               ("PUT", "queues/pushed", {"push": {"url": "http://127.0.0.1:1"}}),
                               ("POST", "queues/pushed/messages", {"payload": "1"}),
                               ("POST", "consumer-groups/g/reset", {"stream": "s", "to": 0, "confirm": True})):
        wait_until(path, lambda: living()[0].send(method, "/v1/" + path, body)[0] in (200, 201), LIMIT_S)
    with site_where_all_ends() as site:
        check_with_prometheus([*cluster.nodes, site])


def check_with_prometheus(nodes):
    folder = shutil.copytree(MONITORING, cluster.folder / "monitoring")
    config = folder / "prometheus.yml"
    targets = json.dumps([node.api.removeprefix("http://") for node in nodes])
    config.write_text(config.read_text().replace('["127.0.0.1:8080"]', targets).replace("15s", "2s"))
    prometheus = Api()
    address = f"127.0.0.1:{reserved_port()}"
    prometheus.api = "http://" + address
    with subprocess.Popen(["prometheus", f"--config.file={config}", f"--storage.tsdb.path={folder}/data",
                           f"--web.listen-address={address}", "--log.level=error"]) as process:
        try:
            wait_until("Prometheus is ready", lambda: is_ready(prometheus), LIMIT_S)
            check_queries(prometheus)
        finally:
            process.kill()


def is_ready(prometheus):
    try:
        return prometheus.get("/api/v1/rules")[0] == 200
    except ValueError:  # it says in plain text that it is starting
        return False


def test_every_node_tells_in_the_past_of_what_is_clearing():
    def all_say(words, clearing):
        told = [one for node in cluster.nodes for one in node.get("/v1/alarms")[1].get("alarms", [])
                if one["id"] == "queue_full/jobs" and words in one["cause"] and ("clearing" in one) == clearing]
        return len(told) == len(cluster.nodes)

    def clear_after(seconds):
        for node in cluster.nodes:
            restart(node, {"clear_after_s": seconds})
        cluster.heal()
    clear_after(3600)
    wait_until("the queue is full", lambda: publish("job") == 507, LIMIT_S)
    wait_until("it is so", lambda: all_say("jobs is at", False), LIMIT_S, 0.1)
    wait_until("it was so", lambda: not consume("jobs") and all_say("jobs was at", True), LIMIT_S, 0.1)
    assert ", clearing" in run(PROGRAM, "alarm", "list", "--api", cluster.node(1).api).stdout
    clear_after(ALARMS["clear_after_s"])
    expect(cleared=["queue_full/jobs"])


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="causeway-rules-") as name:
        rules_dir = Path(name)
        (rules_dir / "rules.json").write_text(json.dumps(rules()))
        small = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}
        with LocalCluster.fresh(PROGRAM, sets=2, rules_dir=rules_dir,
                                overrides=STEADY_LEADERS | small | {"alarms": ALARMS}) as cluster:
            run_tests(chosen_tests(sys.modules[__name__]), cluster)
