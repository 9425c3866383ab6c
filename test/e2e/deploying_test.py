"""No running rule ends unasked, a rollback leads back, and a hub that has lost its rule files runs the last good ones.

Usage: deploying_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import json
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import backups
from client import Client
from hub import Api, Hub, wait_until
from local_cluster import LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
SMALL = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}


def until(what, condition):
    return wait_until(what, condition, 60, 0.05)


def rule(name, queue=None):
    return {"id": name, "sql": f"SELECT VALUE payload FROM '{name}/#'", "actions": [{"queue": {"name": queue or name}}]}


def version(*objects, **more):
    return {"files": [{"name": "rules.json", "text": json.dumps(objects)}], **more}


def write(folder, *objects, name="rules.json"):
    folder.mkdir(exist_ok=True)
    (folder / ".new").write_text(json.dumps(objects))
    (folder / ".new").rename(folder / name)
    return folder


def run(hub, *words, code=0):
    done = subprocess.run([PROGRAM, *map(str, words), "--api", hub.api], stdin=subprocess.DEVNULL, capture_output=True,
                          text=True, timeout=60)
    assert done.returncode == code, (words, done)
    return done.stdout + done.stderr


def apply(hub, objects, *words, code=0):
    return run(hub, "rules", "apply", write(hub.folder / "git", *objects), *words, code=code)


def running(hub):
    return sorted(one["id"] for one in (hub.read("/v1/rules")["evaluated"] or {"rules": []})["rules"])


def problems(hub):
    return " ".join(hub.get("/healthz")[1]["problems"])


def routes(hub, name, queue=None):
    device = Client().connect(hub)
    device.publish(f"{name}/1", "1")
    device.drop()
    return hub.drain_queue(queue or name) == ["1"]


def test_no_door_ends_a_rule_unasked():
    def refused(method, path, body, words):
        status, answer = hub.send(method, path, body)
        assert (status, answer.get("code")) == (409, "would_delete") and words in answer["error"], (status, answer)

    with Hub(PROGRAM, [rule("billing"), rule("off") | {"enabled": False}]) as hub:
        assert "the running rule billing at" in apply(hub, [rule("hot")], code=2)
        refused("PUT", "/v1/rules", version(rule("hot")), "billing")
        refused("PUT", "/v1/rules", version(rule("hot"), canary={"percent": 5}), "billing")
        assert hub.read("/v1/rules")["versions"] == [] and routes(hub, "billing")

        said = apply(hub, [rule("hot"), rule("cold")], "--yes")
        assert "billing" in said and "kept as version 1" in said and "version 2 is active" in said, said
        refused("PUT", "/v1/rules", version(), "the running rules cold, hot")
        refused("POST", "/v1/rules/activate", {"version": 1}, "cold, hot")
        for words in (["rollback"], ["activate", 1], ["use-folder"]):
            assert "cold, hot" in run(hub, "rules", *words, code=2)
        assert running(hub) == ["cold", "hot"]
        assert "version 1 is active" in run(hub, "rules", "rollback", "--yes") and routes(hub, "billing")


def test_a_canary_runs_beside_the_folders_rules():
    with Hub(PROGRAM, [rule("up", "old"), rule("spare")]) as hub:
        apply(hub, [rule("up", "new")], "--canary", "100%", "--manual", "--yes")
        assert hub.read("/v1/rules")["active"] == 1
        until("the canary", lambda: routes(hub, "up", "new"))
        hub.drain_queue("old")
        run(hub, "rules", "canary", "--promote")
        until("its promotion", lambda: running(hub) == ["up"])
        run(hub, "rules", "rollback")
        assert routes(hub, "up", "old")


def test_the_first_version_keeps_the_folders_reach_and_secrets():
    hub = Hub(PROGRAM, [])
    lines = hub.folder / "lines"
    write(hub.rules, {"sink": "file", "type": "file", "path": str(lines)},
          {"sink": "web", "url": "http://127.0.0.1:1/?key=hush"},
          {"id": "up", "sql": "SELECT topic FROM 'up/#'", "actions": [{"file": {"sink": "file"}}]})
    with hub:
        assert "only rules_dir may name" in apply(hub, [rule("up")], "--canary", "5%", code=1)
        apply(hub, [rule("up")])
        run(hub, "rules", "rollback")
        routes(hub, "up")
        until("the line", lambda: lines.exists() and "up/1" in lines.read_text())
        token = hub.post("/v1/tokens", {"role": "operator"})[1]["token"]
        operator = Api()
        operator.api, operator.headers = hub.api, lambda: {"Authorization": f"Bearer {token}"}
        seen = until("the token", lambda: (got := operator.get("/v1/rules"))[0] == 200 and got[1])
        assert "hush" not in str(seen) and "admin" in seen["versions"][0]["files_withheld"], seen
        assert "text" in seen["versions"][1]["files"][0] and "hush" in str(hub.read("/v1/rules"))


def test_the_same_files_make_no_version_and_a_rollback_leads_back():
    with Hub(PROGRAM) as hub:
        apply(hub, [rule("r", "good")])
        apply(hub, [rule("r", "bad")])
        assert "unchanged" in apply(hub, [rule("r", "bad")], "--comment", "again")
        assert len(hub.read("/v1/rules")["versions"]) == 2
        run(hub, "rules", "rollback")
        assert routes(hub, "r", "good")
        assert "version 3 is active" in apply(hub, [rule("r", "bad")])
        assert "version 4 is active" in apply(hub, [dict(reversed(rule("r", "bad").items()))])
        assert "version 1 is active" in run(hub, "rules", "rollback")
        assert "no version before" in run(hub, "rules", "rollback", code=1)

        apply(hub, [rule("r", "bad")], "--canary", "5%", "--manual")
        apply(hub, [rule("r", "good")])
        until("the canary's end", lambda: hub.read("/v1/rules/canary")["state"] == "withdrawn")


def test_a_folder_that_counts_no_more():
    with Hub(PROGRAM, [rule("a")]) as hub:
        apply(hub, [rule("a"), rule("b")])
        assert not problems(hub)
        hub.stop()
        write(hub.rules, rule("a"), rule("b"), rule("doors"))
        for _ in range(2):
            hub.start()
            until("the problem", lambda: "use-folder" in problems(hub))
            hub.stop()
        hub.start()
        run(hub, "rules", "apply", hub.rules)
        until("its end", lambda: not problems(hub))
        run(hub, "rules", "rollback", "--yes")
        assert not problems(hub)

        (hub.rules / "rules.json").write_text("[{")
        until("the problem", lambda: "use-folder" in problems(hub))
        assert "faulty files" in run(hub, "rules", "use-folder", "--yes", code=1)
        write(hub.rules, rule("a"), rule("b"), rule("c"))
        assert "rules_dir is active" in run(hub, "rules", "use-folder")
        assert routes(hub, "c") and not problems(hub)
        write(hub.rules, rule("d"))
        until("the folder counts", lambda: running(hub) == ["d"])
        hub.await_logged(": a, b, c")
        hub.kill()
        assert routes(hub.start(), "d") and not problems(hub)


def test_a_folder_that_is_refused_is_not_called_active():
    with Hub(PROGRAM, [rule("a")]) as hub:
        (hub.rules / "rules.json").write_text("[{")
        assert "faulty files" in run(hub, "rules", "use-folder", code=1) and running(hub) == ["a"]
        write(hub.rules, rule("b"))
        assert "rules_dir is active" in run(hub, "rules", "use-folder") and running(hub) == ["b"]


def test_a_change_undoes_nothing_that_came_after_its_base():
    def activate(number, **basis):
        status, answer = hub.post("/v1/rules/activate", {"version": number, **basis})
        return status, answer.get("error", "")

    with Hub(PROGRAM) as hub:
        for queue in "one", "two", "three":
            apply(hub, [rule("r", queue)])
        assert "--base 3" in run(hub, "rules", "pull", hub.folder / "pulled")
        assert "version 3 has become active" in apply(hub, [rule("r", "late")], "--base", 2, code=1)
        for words in (["activate", 1], ["rollback"], ["use-folder", "--yes"]):
            assert "version 3 has become active" in run(hub, "rules", *words, "--base", 2, code=1)
        assert "unchanged" in apply(hub, [rule("r", "three")], "--base", 2) and routes(hub, "r", "three")
        for _ in range(2):
            assert "version 2 is active" in run(hub, "rules", "rollback", "--base", 3)

        apply(hub, [rule("r", "tried")], "--canary", "5%", "--manual")
        brief = hub.read("/v1/rules?brief=true")
        assert (brief["active"], brief["canary"], brief["versions"]) == (2, 4, []) and "evaluated" not in brief, brief
        assert "a canary of version 4 has begun" in activate(1, base=2, base_canary=0)[1]
        assert hub.send("PUT", "/v1/rules", version(rule("r"), base=2, base_canary=0))[0] == 409
        for flag in "--promote", "--withdraw":
            assert "version 4 is being tried" in run(hub, "rules", "canary", flag, 3, code=2)
        run(hub, "rules", "canary", "--withdraw", 4)
        assert "was withdrawn already" in run(hub, "rules", "canary", "--withdraw", 4, code=2)
        assert "was withdrawn" in activate(4, base=2, base_canary=4)[1] and routes(hub, "r", "two")


def test_of_simultaneous_changes_to_one_base_only_one_is_made():
    with Hub(PROGRAM) as hub, ThreadPoolExecutor(8) as pool:
        for number in range(9):
            apply(hub, [rule("r", f"q{number}")])
        answers = pool.map(lambda number: hub.post("/v1/rules/activate", {"version": number, "base": 9}), range(1, 9))
        assert [answer["active"] for status, answer in answers if status == 200] == [hub.read("/v1/rules")["active"]]


def test_a_hub_without_its_files_runs_the_last_good_rules():
    with Hub(PROGRAM, [rule("billing")]) as hub:
        (hub.rules / "rules.json").unlink()
        until("the problem", lambda: "last good" in problems(hub))
        (hub.folder / "other").mkdir()
        for change in ({}, {"rules_dir": str(hub.folder / "other")}, {}):
            hub.stop()
            hub.config = {key: value for key, value in hub.config.items() if key != "rules_dir" or change} | change
            assert routes(hub.start(), "billing") and "last good" in problems(hub)
        hub.stop()
        hub.config["rules_dir"] = str(hub.rules)
        assert routes(hub.start(), "billing")
        write(hub.rules)
        until("their end", lambda: not running(hub) and not problems(hub))


def test_a_restored_hub_runs_the_rules_of_its_backup():
    restored = Hub(PROGRAM, [])
    with Hub(PROGRAM, [rule("billing")]) as hub:
        backups.create(hub, hub.folder / "backups")
        backups.restore(hub.folder / "backups", restored, code=1, says="NOT in place")
    shutil.rmtree(restored.rules)
    restored.rules.mkdir()
    with restored:
        assert routes(restored, "billing") and "last good" in problems(restored)
        write(restored.rules, rule("billing"))
        until("the problem's end", lambda: not problems(restored))


def test_each_node_has_a_folder_of_its_own():
    with LocalCluster.fresh(PROGRAM, 3, 1, overrides=SMALL) as cluster:
        first, second = cluster.node(1), cluster.node(2)
        second.stop()
        config = json.loads((second.folder / "config.json").read_text())
        config["rules_dir"] = str(write(second.folder / "rules", rule("billing")))
        (second.folder / "config.json").write_text(json.dumps(config))
        cluster.heal()
        until("all answer", lambda: [one["set"] is None for one in first.read("/v1/rules")["nodes"]] == [False] * 3)
        assert "billing" in apply(first, [rule("hot")], code=2)
        apply(first, [rule("billing")])
        assert "billing" in run(second, "rules", "use-folder", code=2)
        assert "on 3 node(s)" in run(second, "rules", "use-folder", "--yes")
        assert [running(node) for node in cluster.nodes] == [[], ["billing"], []]
        Client().connect(first).publish("other", "1")


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
