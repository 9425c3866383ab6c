"""scripts/bench and its library. The loads are small, and no case asserts a time or a rate."""
import argparse
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import time
from xml.etree import ElementTree

from local_cluster import ROOT
from benchmarks import figure_list, figure_page, machine, overload, peers, returning, threads
from benchmarks.figures import results_folder
from rig import hub, load, process, report
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]


def script(name, *words, status=0):
    done = subprocess.run([sys.executable, ROOT / "scripts" / name, *words], capture_output=True, text=True)
    assert done.returncode == status and "Traceback" not in done.stderr, done
    return done.stdout + done.stderr


def test_turns_alternate_and_results_keep_their_side():
    order = []
    rounds = report.in_turns("AB", 3, lambda number, side: order.append(side) or f"{side}{number}")
    assert "".join(order) == "ABBAAB"
    assert rounds == [["A1", "B1"], ["A2", "B2"], ["A3", "B3"]]


def test_a_round_is_the_mean_of_its_turns():
    turns = [[{"x": a}, {"x": 10 * a}] for a in (1, 3, 5, 9)]
    assert report.means(turns, "x", 2) == [[2, 20], [7, 70]]


def test_the_ratio_is_of_pairs_and_not_of_medians():
    assert report.comparison([(10, 5), (20, 40), (90, 30)], ".0f") == [
        "20 (10 to 90)", "30 (5 to 40)", "2.000 (0.500 to 3.000)"]
    assert report.comparison([(1, 1), (1, 0)], ".0f")[2] == "none"
    assert report.comparison([(1,), (2,)], ".1f") == ["1.5 (1.0 to 2.0)"]


def test_quantiles_tables_and_flags():
    assert [report.quantile(range(99, -1, -1), share) for share in (0, 0.9, 1)] == [0, 90, 99]
    assert report.table("ab", [(1, 2)]) == "| a | b |\n|---|---|\n| 1 | 2 |\n"
    assert load.flags(sub_qos=0, qos=1, tls=True, quiet=False) == ["--sub-qos", "0", "--qos", "1", "--tls"]


def test_the_lead_is_over_the_best_peer_whichever_way_is_better():
    one = [{"per_s": 30, "cpu_us": 4}, {"per_s": 10, "cpu_us": 2}, {"per_s": 20, "cpu_us": 8}]
    assert peers.rows_of("load", [one]) == [["load", "messages a second", "30", "10", "20", "1.50 (1.50 to 1.50)"],
                                            ["", "CPU µs a message", "4.00", "2.00", "8.00", "0.50 (0.50 to 0.50)"]]


def test_processor_time_is_that_of_the_process():
    assert time.process_time() - 1e-6 <= process.cpu_s(os.getpid()) <= time.process_time() + 1e-6


def test_a_missing_program_is_named_by_its_mode():
    for mode, line in {"backup": "NONE --sessions 5 --into 1 3",
                       "brokers": "--mode qos0 NONE --output x.md",
                       "cluster": "--program NONE,NONE --sets 1,4 --json x --dir .",
                       "failover": "--program NONE --kills 2 --json x",
                       "fleet": "NONE --work 1 --json x",
                       "registry": "NONE --devices 1",
                       "rules": "--hub NONE --output x",
                       "storm": "NONE --tls --brokers causeway,mosquitto"}.items():
        if mode == "cluster" and machine.file_system(".") == "tmpfs":
            continue  # it refuses to measure there
        said = script("bench", mode, *line.split(), status=1)
        assert said.startswith(f"scripts/bench {mode}: ") and "/NONE" in said, said


def test_wrong_usage_is_refused_before_anything_runs():
    assert "1 or more" in script("bench", "core", "--rounds=0", status=2)
    assert "at least 2" in script("bench", "core", "--steps=1", status=2)
    assert "no folder" in script("bench", "core", "--output=/dev/null/x", status=2)
    assert "more than 7" in script("bench", "retained", "--messages=7", status=2)
    assert "at most 65535" in script("bench", "workers", "--receive-maximum=65536", status=2)
    assert "needs --wills" in script("bench", "fleet", "--storm=1", status=2)
    assert "one transport" in script("bench", "fleet", "--sessions=9", "--tls-sessions=4", "--gateways=1", status=2)
    assert "NAME=HOST:PORT,PID" in script("bench", "peers", "--running=emqx", status=2)
    assert "for the loads" in script("bench", "peers", "--paho", "--loads=pairs", status=2)
    assert "must contain" in script("bench", "peers", "--peer-path=/bin/true", status=2)
    assert "--peer-path" in script("bench", "core", "--against=flashmq", "--peer-path=/NONE/flashmq", status=1)
    assert "nor a commit" in script("bench", "rules", "--program", PROGRAM, "--against=NONE", status=1)


def test_two_builds_take_turns_under_one_generator():
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        other = folder / "other"
        other.write_text(f'#!/bin/sh\necho "$1" >> "$0.calls"\nexec "{PROGRAM}" "$@"\n')
        other.chmod(0o700)
        said = script("bench", "connect", "--program", PROGRAM, "--against", other, "--rounds=1", "--duration=0",
                      "--connections=10", "--work-dir", folder, "--output", folder / "figures")
        [[a, b]] = json.loads((folder / "figures").read_text())["rounds"]["connect"]
        assert f"| {a['cpu_us'] / b['cpu_us']:.3f} (" in said.splitlines()[-1], said
        calls = (folder / "other.calls").read_text().split()
        assert calls.count("serve") == 1 and "bench" not in calls, calls
        assert not list(folder.glob("causeway-*"))


def test_the_keys_of_a_rule_are_counted_after_each_restart():
    with tempfile.TemporaryDirectory() as folder:
        said = script("bench", "keys", "--program", PROGRAM, "--keys=600", "--settle=0", "--work-dir", folder)
    assert "seconds to serve after kill -9" in said, said


def measured(mode, *words):
    """What the mode said, and its figures."""
    with tempfile.TemporaryDirectory() as folder:
        output = pathlib.Path(folder) / "figures.json"
        said = script("bench", mode, "--program", PROGRAM, *words, "--work-dir", folder, "--output", output)
        return said, json.loads(output.read_text())


def test_devices_return_under_each_load_to_both_builds():
    said, figures = measured("returning", "--against", PROGRAM, "--devices=4", "--revoked=10", "--rounds=1")
    assert [name for name, [one] in figures["cpu_us"].items() if min(one) > 0] == list(returning.LOADS), figures
    assert "| resumed / mutual |" in said and "| A | B | A / B |" in said, said


def test_the_hub_counts_what_devices_of_each_protocol_count():
    said, figures = measured("devices", "--clients=4", "--rounds=1", "--warmup=0", "--duration=0.2")
    assert all(way["messages"] >= 12 for way in figures["rounds"][0].values()) and "share of MQTT's rate" in said, said
    assert list(figures["rounds"][0]) == ["mqtt", "http", "coap", "shadow"], figures


def test_a_backlog_and_the_plain_program_fill_the_same_table():
    said, figures = measured("sinks", "--kinds=postgres", "--count=2500", "--warmups=0", "--rounds=1")
    sink, plain = figures["postgres"][0]
    assert sink["count"] >= plain["count"] == 2500 and "the plain program" in said, said


def test_an_app_gets_all_in_each_of_its_places():
    said, figures = measured("apps", "--devices=10", "--messages=400", "--rounds=1")
    counts = {side: one["messages"] for side, one in figures["rounds"][0].items()}
    assert counts == {"same": 400, "other": 400, "backlog": 400} and "`backlog` against `other`" in said, said


def test_a_delivery_to_a_persistent_session_has_a_part_in_apply():
    said, figures = measured("fan-out", "--persistent", "--subscribers=10", "--rounds=1", "--warmup=0",
                             "--duration=0.2")
    [[one]] = figures["rounds"]["fan-out"]
    assert 0 < one["apply_us"] < one["cpu_us"] and "| of that in apply |" in said, said


def test_offline_sessions_get_the_broadcasts_of_both_builds():
    said, figures = measured("broadcast", "--against", PROGRAM, "--sessions=20", "--broadcasts=5", "--rounds=1",
                             "--settle=0")
    [[a, b]] = figures["rounds_by_sets"]["1"]
    assert a["logins"] > 0 and b["login_max_ms"] > 0 and "| A | B | A / B |" in said, said


def test_workers_take_each_message_of_a_backlog():
    said, figures = measured("workers", "--sets=1,2", "--workers=3", "--messages=60", "--work-ms=1", "--rounds=1")
    taken = {sets: one["taken"] for sets, [[one]] in figures["rounds_by_sets"].items()}
    assert taken == {"1": 60, "2": 60} and "| 2 | all against one |" in said, said


def test_each_subscriber_gets_the_one_retained_message():
    said, figures = measured("retained", "--messages=1200", "--subscriptions=3", "--rounds=1", "--settle=0")
    [[one]] = figures["rounds_by_sets"]["1"]
    assert one["log_bytes"] > 0 and "| ms from SUBSCRIBE to the message |" in said, said


def test_the_apps_of_a_fleet_get_every_message():
    if machine.file_system(tempfile.gettempdir()) == "tmpfs":
        return  # it refuses to measure there
    said, figures = measured("telemetry", "--devices=300", "--rates=900", "--sets=2", "--rounds=1", "--duration=0.5",
                             "--tls", "--rule")
    [[one]] = figures["rounds"]["fleet, 2 sets, 900 a second"]
    assert one["messages"] > 0 and "ms from device to app" in said, said


def test_a_spread_prefix_takes_work_off_the_busiest_set():
    def percents(*words):
        said, figures = measured("layouts", "--layouts=aliyun,thingsboard", "--rounds=1", "--duration=0.5", *words)
        assert "| thingsboard | `v1/devices/me/telemetry` |" in said, said
        return [one["percent"] for reader in figures["rounds"][0].values() for one in reader.values()]
    assert max(percents()) < min(percents("--no-spread"))


def test_idle_shadows_are_counted_after_a_restart():
    said, figures = measured("shadows", "--shadows=640", "--settle=0")
    assert figures["moments"]["restarted_all"]["shadows"] == 640 and "| bytes a shadow |" in said, said
    assert figures["moments"]["all"]["store"] > 0, figures


def test_a_thread_has_a_share_of_its_own_node():
    used = {(1, 1, "gateway-0"): 30, (1, 2, "gateway-1"): 50, (1, 3, "apply"): 20, (2, 4, "apply"): 6,
            (2, 5, "gateway-0"): 4}
    assert threads.shares({threads.Thread(*thread): us for thread, us in used.items()}, 2) == {
        "messages": 2, "cpu_us": 55, "busiest": "apply", "busiest_share": 0.6,
        "kinds": [{"kind": "gateway", "threads": 3, "cpu_us": 42, "busiest_share": 0.5},
                  {"kind": "apply", "threads": 2, "cpu_us": 13, "busiest_share": 0.6}]}


def test_each_load_is_found_on_the_threads():
    if machine.file_system(tempfile.gettempdir()) == "tmpfs":
        return  # it refuses to measure there
    said, figures = measured("threads", "--loops=3", "--sets=2", "--lanes=2", "--queues=2", "--inflight=1", "--sink",
                             "--duration=0.2")
    for name, kind in {"rule": "gateway", "http": "wal-writer", "sink": "sinks"}.items():
        kinds = {row["kind"]: row for row in figures[name]["kinds"]}
        assert kinds[kind]["cpu_us"] > 0 and kinds["gateway"]["threads"] == 3 and f"\n{name}: " in said, said


def test_every_device_with_a_password_returns_without_a_hash():
    said, figures = measured("passwords", "--devices=200", "--guesses=1", "--lead=1")
    assert figures["generated_slow_hashes"] == 0 and figures["return_recognized"] == 200, said


def test_overload_needs_pauses_a_backlog_and_a_generator_with_time_to_spare():
    twice = {"pauses": 1, "per_s": 50, "offered_per_s": 100, "generator_cores": 0.5}
    assert not overload.doubts(twice, 1) and not overload.doubts(twice | {"generator_cores": 1}, 2)
    for change in ({"pauses": 0}, {"per_s": 95}, {"generator_cores": 1}):
        assert len(overload.doubts(twice | change, 1)) == 1, change


def test_overload_says_that_two_devices_are_none():
    said, figures = measured("overload", "--greedy=2", "--inflight=1", "--modest=5", "--rules=1", "--keep-alive=60",
                             "--rounds=1", "--duration=0.3", "--warmup=0", "--search=0.3")
    assert "NOT overloaded" in said and "paused no socket" in said and not figures["overloaded"], said
    assert all(one["closed"] == {"greedy": 0, "modest": 0} for one in figures["rounds"][0].values()), figures


def test_a_mixed_fleet_has_wills_and_comes_back_from_a_storm():
    said, figures = measured("fleet", "--sessions=40", "--tls-sessions=8", "--wills", "--storm=10", "--steps=2",
                             "--sets=1", "--settle=0", "--work=1", "--rate=20", "--commands=5", "--nice=0,1",
                             "--leave-at-once")
    assert figures["processes"] == 3 and [point["online"] for point in figures["points"]] == [20, 40], said
    assert figures["storm"]["back"] == figures["storm"]["wills"] == 10, said
    assert [one["nice"] for one in figures["storms"]] == [0, 1] and figures["left"]["closed"] == 0, said


def test_idle_clusters_of_two_builds_are_counted_by_thread():
    said, figures = measured("idle", "--against", PROGRAM, "--gateways=1", "--sets=1", "--rounds=1", "--settle=0",
                             "--duration=1")
    [[a, b]] = figures["rounds"]
    assert "| 4 idle nodes | A | B | A / B |" in said and 0 < a["cores_of_gateways"] < a["cores"], said
    assert b["threads"]["gateway: main"] > 0, said


def test_a_running_broker_is_measured_under_both_generators_and_stays():
    with tempfile.TemporaryDirectory() as folder, hub.Hub(PROGRAM, folder) as other:
        words = [f"--running=other=127.0.0.1:{other.tcp},{other.pid}", "--rounds=1", "--warmup=0"]
        said, figures = measured("peers", *words, "--duration=0.1", "--paho", "--loads=one,qos0")
        assert "| causeway | other |" in said and list(figures["rounds"]) == ["one", "qos0"], said
        assert other.metrics()['causeway_publishes_received_total{qos="1"}'] > 0
        assert measured("brokers", *words, "--duration=1")[1]["brokers"] == ["causeway", "other"]


def test_the_floor_acknowledges_and_is_no_peer():
    said, figures = measured("peers", "--against=mosquitto", "--floor", "--loads=qos1-20,qos0", "--rounds=1",
                             "--warmup=0", "--duration=0.2")
    assert "| causeway | mosquitto | against the best" in said and "| causeway | floor | against the floor" in said
    sides = {load: [side["broker"] for side in rounds[0]] for load, rounds in figures["rounds"].items()}
    assert sides == {"qos1-20": ["causeway", "mosquitto", "floor"], "qos0": ["causeway", "mosquitto"]}, figures
    assert figures["rounds"]["qos1-20"][0][2]["per_s"] > 0


def test_a_figure_has_three_digits():
    assert [figure_page.number(value) for value in (69_449.5, 999.7, 14.26, 0.5, 8, 0.0)] == [
        "69,400", "1,000", "14.3", "0.500", "8", "0"]


def test_the_pages_are_rewritten_from_the_kept_results_of_one_program():
    def memory(*rounds):
        sides = [[{"bytes_per_connection": size} for size in one] for one in rounds]
        return {"command": "scripts/bench memory", "peers": {"mosquitto": "9.9"},
                "runs": [{"rounds": {"memory": sides}}]}
    canned = {"memory": memory((1000, 500), (2000, 4000), (9000, 3000)), "memory-tls": memory((7000, 1), (7000, 0)),
              "replicated": {"command": "scripts/bench telemetry", "peers": {"nats": "2.99"}, "runs": [{"rounds": {
                  "app": [[{"per_s": rate, "app_p99_ms": 1} for rate in one] for one in ((280, 60), (300, 90))]}}]},
              "registry": {"command": "scripts/bench registry", "peers": {},
                           "runs": [{"devices_per_s": rate, "lookup_p50_ms": 1} for rate in (30, 10, 20)]}}
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        program, readme, page = folder / "program", folder / "README.md", folder / "docs/bench/README.md"
        page.parent.mkdir(parents=True)
        for path in (readme, page):
            path.write_text(f"before\n{figure_page.BEGIN}stale\n{figure_page.END}after\n")
        program.write_text("#!/bin/sh\necho causeway 0.0.1\n")
        program.chmod(0o700)
        kept = results_folder(argparse.Namespace(program=program, results=folder, work_dir=folder))
        kept.mkdir()
        for measurement, result in canned.items():
            (kept / f"{measurement}.json").write_text(json.dumps(result))

        def write(*words):
            return script("bench", "figures", "--pages-only", "--program", program, "--results", folder,
                          "--pages", folder, "--work-dir", folder, *words, status=1)
        assert "--only fleet,messages,memory-certificate,handshake," in write("--commit=abc123")
        text = page.read_text()
        for wanted in ("causeway 0.0.1, from commit abc123", "are NATS 2.99, mosquitto 9.9", "no result: `fleet`",
                       "    scripts/bench memory\n", "| devices imported a second | 20 (10 to 30) |",
                       "| 2,000 (1,000 to 9,000) | 3,000 (500 to 4,000) | 2.00 (0.500 to 3.00) |", "| none |"):
            assert wanted in text, (wanted, text)
        assert text.startswith("before\n") and text.endswith("after\n") and "stale" not in text, text
        assert "2,000 bytes of memory, and 7,000 under TLS" in readme.read_text()
        assert "medians were taken on" in readme.read_text() and "0.0.1" not in readme.read_text()
        assert "(docs/bench/replicated.svg)" in readme.read_text() and "(replicated.svg)" in text
        chart = ElementTree.parse(page.with_name("replicated.svg"))
        ours, theirs = (int(bar.get("width")) for bar in chart.findall("{*}rect[@x]"))
        assert abs(ours / theirs - 290 / 75) < 0.05, (ours, theirs)
        assert [one.text for one in chart.findall("{*}text")][2:] == ["Causeway 0.0.1", "290", "NATS 2.99", "75.0"]
        write()
        assert page.read_text() == text
        program.write_text("#!/bin/sh\necho causeway 0.0.2\n")
        assert "no result for this program" in write() and page.read_text() == text
        readme.write_text("no markers\n")
        assert "README.md needs the lines" in write()


def test_the_real_pages_have_their_markers_and_the_anchors_of_the_methods():
    for page in ("README.md", "docs/bench/README.md"):
        figure_page.rewritten((ROOT / page).read_text(), "", page)
    for measurement in figure_list.MEASUREMENTS.values():
        for page, anchor in re.findall(r"\((\w+\.md)#([\w-]+)\)", measurement.about):
            text = (ROOT / "docs/bench" / page).read_text()
            assert f"##-{anchor}\n" in text.lower().replace(",", "").replace(" ", "-"), (page, anchor)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
