"""A second campus on loopback: what it holds, planned switches, a forced promotion, and what it refuses.

Usage: campus_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import json
import os
import pathlib
import random
import subprocess
import sys
import tempfile
import time

from campus_clients import Traffic
from faults_test import fill, small_disk
from hub import Hook, wait_until
from raw_client import CONNACK, DISCONNECT, PUBACK, PUBCOMP, PUBREC, PUBREL
from released.deployment import ASAN_WITH_FAKETIME
from rig.campuses import PATIENCE_S, Campuses, command, edit_configs
from rig.process import output_of
from runner import chosen_tests, run_tests
from wire import Wire

PROGRAM = sys.argv[1]
USE_ANOTHER_SERVER = 0x9C
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20},
         "alarms": {"interval_ms": 500, "raise_after_s": 1}}


@contextlib.contextmanager
def two_campuses(nodes=1, sets=2, rules=None, link=None):
    """They are not started yet."""
    with tempfile.TemporaryDirectory(prefix="causeway-campus-") as name:
        folder = pathlib.Path(name)
        (folder / "rules").mkdir()
        (folder / "rules/all.json").write_text(json.dumps(rules or []))
        with Campuses(folder, PROGRAM, nodes, sets, folder / "rules", SMALL, link) as both:
            try:
                for cluster in both.sides:
                    cluster.mix_lanes()
                yield both
            except BaseException:
                for log in sorted(folder.rglob("log.txt")):
                    print(f"--- {log}\n{log.read_text()[-2500:]}")
                raise


def refusal(node, *words):
    done = command(PROGRAM, node, *words)
    assert done.returncode == 1, done
    return done.stdout + done.stderr


def ask(node, method, path, body=None):
    def answer():
        status, got = node.get(path) if method == "GET" else node.send(method, path, body or {})
        assert status in (200, 201, 503), (path, status, got)
        return status != 503 and [got]
    return wait_until(path, answer, PATIENCE_S, 0.1)[0]


def online(node, name, **more):
    def accepted():
        wire = Wire(node, name, **more)
        kind, body = wire.read()
        wire.present = body[:1] == b"\1"
        return kind == CONNACK and body[1] == 0 and wire
    return wait_until(f"{name} is let in", accepted, PATIENCE_S, 0.1)


def sent_over(body, to):
    return USE_ANOTHER_SERVER in body[:2] and f"{to.host}:1883".encode() in body


def records(node, after=None):
    page = ask(node, "POST", "/v1/streams/log/read", {"after": after} if after else {})
    return [(one["offset"], one["value"]) for one in page["records"]], page["next"]


def test_a_switch_keeps_everything():
    hook = Hook()
    rules = [{"sink": "hook", "url": hook.url}, {"stream": "log", "partitions": 1, "captures": ["plant/#"]},
             {"id": "all", "sql": "SELECT payload FROM 'plant/#'", "actions": [{"http": {"sink": "hook"}}]}]
    with two_campuses(rules=rules) as both:
        both.start()
        east, west = both.east.node(1), both.west.node(1)
        ask(east, "PUT", "/v1/products/meter", {"auth": ["hmac"]})
        ask(east, "PUT", "/v1/queues/jobs", {"visibility_timeout_s": 600})
        ask(east, "POST", "/v1/queues/jobs/messages", {"payload": "job"})
        online(east, "app").subscribe("plant/#", 1).close()
        assert "west follows east" in both.do(both.west, "follow")
        assert sent_over(Wire(west, "early").expect(CONNACK), east)
        assert "would work" in both.do(both.west, "check")

        ask(east, "PUT", "/v1/devices/meter/m1", {"secrets": ["c2VjcmV0IG9mIHRoZSBtZXRlcg=="]})
        device = online(east, "device", will=("plant/7/will", "gone"))
        device.publish("plant/7/up", "one", 1).expect(PUBACK)
        device.publish("plant/7/up", "two", 2, qos=2).expect(PUBREC)
        receipt = ask(east, "POST", "/v1/queues/jobs/receive", {"wait_s": 10})["messages"][0]["receipt"]
        wait_until("the sink and the stream have both", lambda: len(hook.calls) == len(records(east)[0]) == 2)
        place = records(east)[1]
        both.await_copy(both.west)
        assert len(hook.calls) == 2, "the second campus has called the sink"
        assert west.metrics()['causeway_campus_role{role="second"}'] == 1

        both.do(both.east, "switch")
        assert sent_over(device.expect(DISCONNECT), west)
        device = online(west, "device")
        assert device.present
        device.publish("plant/7/up", "two", 2, qos=2, dup=True).expect(PUBREC)
        device.send(PUBREL, 2, 2).expect(PUBCOMP)
        device.publish("plant/7/up", "three", 3).expect(PUBACK)
        assert not ask(west, "POST", "/v1/queues/jobs/ack", {"receipts": [receipt]})["failed"]
        assert wait_until("a record", lambda: records(west, place)[0]) == [(2, "three")]
        assert ask(west, "GET", "/v1/devices/meter/m1")["name"] == "m1"

        both.do(both.east, "switch")
        app = online(east, "app")
        assert [app.message()[0] for _ in range(3)] == ["one", "two", "three"] and app.read(0.5) is None
        assert not [node for node in (east, west) if "copied anew" in node.log_text()]


def test_twenty_switches_under_load():
    with two_campuses(nodes=3, sets=4) as both:
        both.start().do(both.west, "follow")
        with Traffic(both) as traffic:
            for turn in range(20):
                traffic.await_progress()
                both.do(both.sides[turn // 2 % 2], "switch")
            traffic.await_progress()
            traffic.expect_all()
        assert both.status(both.east)["own"]["generation"] >= 21


def test_a_switch_straight_after_the_first_copy():
    with two_campuses() as both:
        both.start().do(both.west, "follow")
        done = command(PROGRAM, both.east.node(1), "switch")
        assert done.returncode == 0, done


def test_both_campuses_die_during_switches():
    with two_campuses(nodes=3, sets=2) as both:
        both.start().do(both.west, "follow")
        with Traffic(both) as traffic:
            for pause_s in (0, 0.2, 0.5, random.random()):
                traffic.await_progress()
                both.do(both.east, "switch", "--no-wait")
                time.sleep(pause_s)
                for node in both.east.nodes + both.west.nodes:
                    node.kill()
                both.start()
            traffic.await_progress()
            traffic.expect_all()


def test_a_promotion_and_the_export_give_all_that_was_acknowledged():
    with two_campuses(nodes=1) as both:
        edit_configs(both.west, "campus", {"grace_s": 12})
        both.start().do(both.west, "follow")
        east, west = both.east.node(1), both.west.node(1)
        online(east, "app").subscribe("plant/#", 1).close()
        ask(east, "PUT", "/v1/queues/jobs", {"max_messages": 1})
        devices = [online(east, name, will=("plant/will", name)) for name in ("returns", "stays away")]
        devices[0].publish("plant/up", "copied", 1).expect(PUBACK)
        both.await_copy(both.west)
        assert "has served within" in refusal(west, "promote", "--other-is-down")

        west.kill()
        devices[0].publish("plant/up", "behind the cut", 2, qos=2).expect(PUBREC)
        devices[0].publish("plant/up", "behind the cut", 2, qos=2, dup=True).expect(PUBREC)
        ask(east, "POST", "/v1/queues/jobs/messages", {"payload": "taken"})
        assert east.post("/v1/queues/jobs/messages", {"payload": "refused"})[0] >= 400
        ask(east, "PUT", "/v1/queues/late", {})
        east.kill()
        west.start(PROGRAM)
        both.await_role(both.west, "second")
        assert "add --other-is-down" in refusal(west, "promote")
        assert "west serves, with the data of 20" in both.do(both.west, "promote", "--other-is-down")
        returned = online(west, "returns")
        assert returned.present

        east.start(PROGRAM)
        both.await_role(both.east, "sealed")
        assert sent_over(Wire(east, "late").expect(CONNACK), west)
        wait_until("the alarm", lambda: "campus_sealed" in json.dumps(east.read("/v1/alarms")), PATIENCE_S, 0.2)
        assert "campus export" in refusal(east, "follow")
        file = both.folder / "tail.jsonl"
        assert "2 requests and 1 note" in both.do(both.east, "export", file), file.read_text()
        assert "--from" in (said := refusal(east, "replay", file)) and "leave it out" not in said
        assert "2 requests sent" in both.do(both.west, "replay", file, "--skip-notes")
        file.write_text("\ufeff" + "".join(line + "\r\n" for line in file.read_text().splitlines() if "note" in line))
        assert "late was defined" in refusal(west, "replay", file)
        file.write_text(file.read_text(), encoding="utf-16")
        assert "UTF-8" in refusal(west, "replay", file)
        assert west.drain_queue("jobs", 1) == ["taken"]
        app = online(west, "app")
        assert sorted(app.message()[0] for _ in range(3)) == ["behind the cut", "copied", "stays away"]
        assert app.read(1) is None

        both.do(both.east, "follow", "--discard")
        both.do(both.east, "switch")
        assert east.get("/v1/queues/late")[0] in (404, 503) and online(east, "returns").present


def fill_inbox(node, name, count):
    """Messages of 8,000 bytes that compress to half."""
    sent = [os.urandom(4000).hex() for _ in range(count)]
    online(node, name).subscribe(name, 1).close()
    with contextlib.closing(online(node, "filler")) as device:
        for first in range(0, count, 20):
            for number, payload in enumerate(sent[first:first + 20], 1):
                device.publish(name, payload, number)
            for _ in range(number):
                assert device.expect(PUBACK)[2:3] in (b"", b"\0")
    return sent


def expect_inbox(node, name, sent):
    with contextlib.closing(online(node, name)) as app:
        for payload in sent:
            got, packet_id, _, _ = app.message()
            assert got == payload
            app.send(PUBACK, packet_id)


def test_sets_split_during_a_slow_copy():
    with two_campuses(nodes=3, sets=1) as both:
        edit_configs(both.west, "campus", {"bytes_per_s": 512 << 10})
        both.start()
        east = both.east.node(1)
        sent = {f"app{number}": fill_inbox(east, f"app{number}", 100) for number in range(8)}
        both.do(both.west, "follow", "--no-wait")
        wait_until("it copies", lambda: "copying" in both.status(both.west)["own"]["doing"], PATIENCE_S, 0.05)
        assert "no whole copy" in refusal(both.west.node(1), "check")
        both.west.node(2).kill()
        output_of(PROGRAM, "cluster", "grow", "--sets", 3, "--api", east.api)
        both.start().await_copy(both.west)
        both.do(both.west, "switch")
        west = both.west.node(2)
        for name, payloads in sent.items():
            expect_inbox(west, name, payloads)
        output_of(PROGRAM, "cluster", "grow", "--sets", 4, "--api", west.api)
        both.do(both.west, "switch")
        assert online(east, "app0").present and east.read("/v1/cluster/grow")["sets"] == 4


def test_the_second_campus_runs_out_of_disk():
    with small_disk("200m") as disk, two_campuses() as both:
        edit_configs(both.west, "node", {"data_dir": str(disk / "data")})
        edit_configs(both.west, "store", {"disk_reserve_bytes": 32 << 20})
        edit_configs(both.east, "alarms", {"campus_lag_s": 2})
        both.start().do(both.west, "follow")
        east, west = both.east.node(1), both.west.node(1)
        filler = fill(disk, 20 << 20)
        wait_until("it knows", lambda: "disk" in json.dumps(west.health()["problems"]), PATIENCE_S, 0.2)
        sent = fill_inbox(east, "app", 100)
        wait_until("the alarm says why", lambda: any(
            "campus_lag" in json.dumps(one) and "disk is nearly full" in json.dumps(one)
            for one in east.read("/v1/alarms")["alarms"]), PATIENCE_S, 0.2)
        wait_until("the lag in bytes", lambda: east.metrics()["causeway_campus_lag_bytes"] > 100_000, PATIENCE_S, 0.2)
        assert "has not caught up" in refusal(east, "switch")
        filler.unlink()
        both.do(both.east, "switch")
        expect_inbox(west, "app", sent)


def test_clocks_an_hour_apart():
    with two_campuses() as both:
        library = next(pathlib.Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        both.west.node(1).prefix = ["env", f"LD_PRELOAD={library}", "FAKETIME=+1h", "FAKETIME_DONT_FAKE_MONOTONIC=1",
                                    "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1",
                                    "ASAN_OPTIONS=" + ASAN_WITH_FAKETIME]
        both.start().do(both.west, "follow")
        east, west = both.east.node(1), both.west.node(1)
        online(east, "app", expiry=7200).close()
        both.await_copy(both.west)
        assert both.status(both.east)["lag_ms"] < 60_000
        assert "more than 10 s apart" in refusal(east, "switch")
        assert " s apart; if the second" in both.do(both.west, "check")
        east.kill()
        both.do(both.west, "promote", "--other-is-down")
        assert online(west, "app").present


def test_what_does_not_fit_is_refused():
    with two_campuses() as both:
        east, west = both.east.node(1), both.west.node(1)
        config = west.folder / "config.json"
        good = config.read_text()

        def restart_with(section, keys):
            west.stop()
            subprocess.run(["rm", "-rf", west.folder / "data"], check=True)
            config.write_text(good)
            edit_configs(both.west, section, keys)
            both.start()

        for keys, words in (({"peers": []}, "campus.peers"), ({"name": "two words"}, "campus.name"),
                            ({"bytes_per_s": 5}, "campus.bytes_per_s"), ({"ca": "/nowhere.crt"}, "/nowhere.crt")):
            config.write_text(good)
            edit_configs(both.west, "campus", keys)
            done = subprocess.run([PROGRAM, "serve", "--check", "--config", config], capture_output=True, text=True)
            assert done.returncode != 0 and words in done.stdout + done.stderr, done
        own, easts = json.loads(good)["cluster"], json.loads((east.folder / "config.json").read_text())["campus"]
        for section, keys, words in (
                ("campus", {key: own[key] for key in ("certificate", "private_key", "ca")}, "certificate"),
                ("campus", {key: easts[key] for key in ("name", "certificate", "private_key")}, "its own campus.name"),
                ("cluster", {"sets": 3}, "cluster.sets = 2")):
            restart_with(section, keys)
            wait_until(words, lambda: words in refusal(west, "follow"), 30, 0.2)
        assert both.status(both.east)["own"]["role"] == "alone"
        assert "no second campus" in refusal(east, "switch")

        restart_with("campus", {})
        online(west, "own").close()
        assert "--discard" in refusal(west, "follow")
        both.do(both.west, "follow", "--discard")
        assert "campus switch" in refusal(east, "follow", "--discard")
        assert "sealed itself" in refusal(west, "export", both.folder / "nothing")
        for method, path, body in (("POST", "/v1/publish", {"topic": "t", "payload": "x"}),
                                   ("PUT", "/v1/products/p", {"auth": ["hmac"]}),
                                   ("POST", "/v1/cluster/grow", {"sets": 4})):
            status, answer = west.send(method, path, body)
            assert status in (409, 503) and "campus" in answer["error"], (path, status, answer)
        assert west.post("/v1/campus/promote", {})[0] == 400
        both.do(both.east, "leave")
        wait_until("it is told", lambda: "let this campus go" in both.status(both.west)["own"]["trouble"], 30, 0.2)
        assert not online(east, "own").present
        assert "serves alone" in refusal(west, "promote", "--other-is-down")


def test_the_second_campus_takes_the_tokens_and_is_healthy():
    with two_campuses() as both:
        edit_configs(both.west, "api", {"auth": "required"})
        both.start()
        west = both.west.node(1)
        own, other = (ask(side.node(1), "POST", "/v1/tokens", {"role": "admin"})["token"] for side in both.sides[::-1])
        assert "other one's tokens" in output_of(PROGRAM, "campus", "follow", "--api", west.api, "--token", own)
        wait_until("the other's token counts", lambda: subprocess.run(
            [PROGRAM, "campus", "check", "--api", west.api, "--token", other], capture_output=True).returncode == 0,
            PATIENCE_S, 0.2)
        wait_until("it is healthy", lambda: west.read("/v1/overview")["health"]["status"] == "ok", PATIENCE_S, 0.2)
        assert west.post("/v1/backups", {})[0] == 409


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
