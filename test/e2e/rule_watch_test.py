"""What an operator sees of rules and sinks at any of three nodes, who changed them, and the shell around it.

Usage: rule_watch_test.py PATH_OF_CAUSEWAY [TEST...]    (SHOW=1 shows what the commands print)
"""
import contextlib
import json
import os
import pathlib
import shlex
import socket
import subprocess
import sys
import tempfile
import termios
import unicodedata

from client import Client
from fleet import names_in_each_set
from hub import Api, Hook, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from runner import chosen_tests, run_tests

PROGRAM = os.path.abspath(sys.argv[1])
SETS = 3
HOOK = Hook(lambda _: HOOK.status)
HOOK.status = 503
HOUR = {"initial_ms": 3_600_000, "max_ms": 3_600_000}
SINK = {"sink": "web", "type": "http", "url": HOOK.url + "/in?key=hush", "retry": HOUR, "breaker": {"failures": 1}}
RATIO = {"id": "ratio", "sql": "SELECT\n  'hush' AS k, 10 / payload.n AS r\nFROM 'ratio/#' WHERE payload.n < 5",
         "actions": [{"queue": {"name": "ratios"}}]}
POST = {"id": "post", "sql": "SELECT payload FROM 'post/#'", "actions": [{"http": {"sink": "web"}}]}
SPARE = {"id": "failures", "sql": "SELECT payload FROM 'spare'"}
TAP = {"id": "tap", "sql": "SELECT VALUE raw_payload() FROM 'past/#'", "actions": [{"queue": {"name": "tap"}}]}


def until(what, condition):
    return wait_until(what, condition, 120, 0.1)


def whole(path, condition=bool, node=None):
    """The answer, once all nodes have had their part in it and it meets the condition."""
    def ask():
        status, answer = (node or cluster.node(3)).get(path)
        return (status == 200 and not answer.get("missing_nodes") and not answer.get("missing_sets")
                and condition(answer) and answer)
    return until(path, ask)


def run(line, columns=0):
    """What `causeway LINE` prints into a pipe, or at a terminal of that width."""
    ours, theirs = os.openpty() if columns else os.pipe()
    if columns:
        termios.tcsetwinsize(theirs, (24, columns))
    shown = b""
    with subprocess.Popen([PROGRAM, *shlex.split(line), "--api", cluster.node(3).api], stdout=theirs):
        os.close(theirs)
        with contextlib.suppress(OSError):
            while more := os.read(ours, 4096):
                shown += more
    os.close(ours)
    if os.environ.get("SHOW"):
        print(f"$ causeway {line}\n{shown.decode()}")
    return shown.decode().replace("\r\n", "\n")


def shows(line, *words, columns=0):
    return until(line, lambda: (text := run(line, columns)) and all(word in text for word in words) and text)


def change(node, method, path, body):
    return until(path, lambda: (answer := node.send(method, path, body))[0] < 300 and answer)[1]


def with_role(role, description=""):
    caller = Api()
    caller.api = cluster.node(1).api
    made = change(caller, "POST", "/v1/tokens", {"role": role, "description": description})
    caller.token = lambda: made["token"]
    whole("/v1/rules", node=caller)
    return caller


def files(*objects):
    return [{"name": "all.json", "text": json.dumps(objects, indent=1)}]


def write_rules(*objects):
    (folder / "new").write_text(files(*objects)[0]["text"])
    (folder / "new").rename(folder / "rules/all.json")


def test_a_failure_is_told_with_its_place():
    device = Client("dev\u202e7").connect(cluster.node(1))
    for _ in range(20):
        device.publish("ratio/a", '{"n": 0}')
    device.disconnect()
    failure = whole("/v1/rules/failures?rule=ratio", lambda answer: answer["failures"])["failures"][0]
    assert failure.items() >= {"topic": "ratio/a", "client_id": "dev\u202e7", "reason": "arithmetic"}.items(), failure
    assert failure["sql"] == {"line": 2, "column": 19, "excerpt": RATIO["sql"].split("\n")[1], "caret": 18}, failure
    line = pathlib.Path(failure["file"]).read_text().splitlines()[failure["line"] - 1]
    assert line[failure["column"] - 1:].startswith("/ payload.n"), failure
    shows("rules status", "dev?7", "AS r\n" + " " * 22 + "^", columns=80)
    told = until("the log", lambda: [line for node in cluster.nodes for line in node.log_text().splitlines()
                                     if "rule ratio failed" in line])
    assert len(told) < 10 and all(word in told[0] for word in ("ratio/a", "dev?7", "zero", "column 19", "'****'")), told
    assert "hush" not in str(whole("/v1/rules/failures", node=with_role("read-only")))
    assert whole("/v1/rules/failures/metrics")["id"] == "failures"


def test_a_failing_sink_is_seen_and_tried_again():
    device = Client("poster").connect(cluster.node(2))
    for topic in names_in_each_set("post/{}", SETS):
        device.publish(topic, "1")
    sink = whole("/v1/sinks/web", lambda one: one["failed"] >= SETS and one["oldest_age_s"] > 0
                 and (one["backlog"], one["state"], one["breaker"]) == (SETS, "failing", "open"))
    assert sink["target"] == HOOK.url + "/in" and "503" in sink["last_error"]["error"] and "hush" not in str(sink), sink
    shows("sink list", "failing", "503", columns=80)
    shows("sink show web", "open", "503", columns=80)
    assert with_role("read-only").post("/v1/sinks/web/retry", {})[0] == 403
    assert cluster.node(1).post("/v1/sinks/other/retry", {})[0] == cluster.node(1).get("/v1/sinks/other")[0] == 404
    HOOK.status = 200
    whole("/v1/sinks/web", lambda one: run("sink retry web")
          and (one["backlog"], one["delivered"], one["state"]) == (0, SETS, "ok"))
    HOOK.status = 400
    device.publish("post/refused", "1")
    whole("/v1/sinks/web", lambda one: "400" in one["last_error"]["error"]
          and (one["backlog"], one["state"], one["breaker"]) == (1, "failing", "closed"))
    HOOK.status = 200
    whole("/v1/sinks/web", lambda one: run("sink retry web") and (one["backlog"], one["dead_lettered"]) == (0, 0))
    HOOK.status = 503
    device.publish("post/stays", "1")
    device.disconnect()


def test_what_an_editor_needs():
    node = cluster.node(2)
    assert node.read("/v1/rules")["evaluated"]["files"] == files(SINK, RATIO, POST, SPARE, TAP)
    assert "key=hush" not in str(with_role("operator").read("/v1/rules")) + run("rules status --json")
    broken = [{"name": "b.json", "text": '{"id": "b",\n "sql": "SELECT nope(1) FROM \'a\'"}'}]
    fault, = node.post("/v1/rules/check", {"files": broken})[1]["errors"]
    assert (fault["file"], fault["line"], fault["column"]) == ("b.json", 2, 17), fault
    assert node.send("PUT", "/v1/rules", {"files": broken})[1]["errors"] == [fault]
    draft = files(RATIO | {"sql": "SELECT payload FROM 'ratio/#' WHERE payload.n > 7"}, SPARE, {"queue": "q"})
    checked = node.post("/v1/rules/check", {"files": draft})[1]
    removed = ["post", "sink:web", "tap"]
    assert checked["changes"] == {"added": ["queue:q"], "changed": ["ratio"], "removed": removed}, checked
    assert checked["hints"] and checked["tests"]["failed"] == 0, checked
    message = {"topic": "ratio/a", "payload": {"n": 3}}
    ratio, spare = node.post("/v1/rules/explain", {"files": draft, "message": message, "all": True})[1]["rules"]
    assert (ratio["verdict"], spare["verdict"]) == ("no_result", "no_match")
    assert [part["value"] for part in ratio["parts"][1:3]] == ["false", "3"], ratio
    assert node.post("/v1/rules/check", {"files": [{"name": "big.json", "text": "[]" + " " * 1_100_000}]})[0] == 413
    stale = {"files": draft, "base": 7}
    assert until("an answer", lambda: (status := node.send("PUT", "/v1/rules", stale)[0]) != 503 and status) == 409


def test_a_draft_is_tried_on_live_messages():
    (folder / "draft.json").write_text(json.dumps(RATIO | {"sql": "SELECT qos FROM 'live/#' WHERE payload.n > 7"}))
    device = Client("live").connect(cluster.node(1))
    with subprocess.Popen([PROGRAM, "rules", "try", folder / "draft.json", "--count", "1", "--json", "--api",
                           cluster.node(2).api], stdout=subprocess.PIPE) as trying:
        try:
            until("a live message", lambda: device.publish("live/a", '{"n": 9}') or trying.poll() is not None)
        finally:
            trying.kill()
        assert json.load(trying.stdout)["rules"][0]["outputs"][0]["name"] == "ratios"
    device.publish("live/a", '{"n": 3}', retain=True)
    device.disconnect()
    shows(f"rules try {folder}/draft.json --retained --count 1", "WHERE is not true", "payload.n > 7")
    assert "ratios" not in str(whole("/v1/queues")), "no action was run"


def test_a_draft_is_replayed_over_what_came():
    came = [{"topic": f"past/{n}", "clientid": "replayed", "payload": {"n": n}} for n in range(1, 301)]
    change(cluster.node(1), "PUT", "/v1/queues/tap", {"rewind_s": 3600})
    device = Client("replayed").connect(cluster.node(1))
    for message in came:
        device.publish(message["topic"], json.dumps(message["payload"]))
    device.disconnect()
    shows("queue receive tap --max 20", '"n"')  # these are now kept only for a rewind
    added = RATIO | {"sql": "SELECT payload.n FROM 'past/#' WHERE payload.n IN (6, 290) AND clientid = 'replayed'"}
    (folder / "draft.json").write_text(json.dumps([added, TAP]))
    (folder / "came").write_text(json.dumps(came))
    for source in ("--queue tap --since 1h", f"--capture {folder}/came"):
        shows(f"rules replay {folder}/draft.json {source}", "2 of 300 messages are routed", "on past/6")


def test_who_deleted_that_rule():
    write_rules(SINK, RATIO, POST, TAP)
    found = whole("/v1/audit/search?rule=failures", lambda answer: len(answer["records"]) == 3)["records"]
    assert all((one["who"], one["details"]) == ("rules_dir", {"rules_removed": "failures"}) for one in found), found
    change(with_role("operator", "Ann"), "PUT", "/v1/rules?confirm=true",
           {"files": [{"name": "../up", "text": json.dumps(RATIO)}]})
    shows("audit search --rule post --since 1h", "n1", "(Ann)", "rules_removed=post sink:web")
    shows("audit search --rule post --who aNN", "(Ann)")
    for other in ("rule=pos", "rule=post&node=n2", "rule=post&who=cert:", "rule=post&until_ms=1", "text=prev"):
        assert whole("/v1/audit/search?" + other)["records"] == [], other
    whole("/v1/sinks/web", lambda one: (one["state"], one["backlog"]) == ("not_configured", 1) and one["oldest_age_s"])
    assert shows(f"rules pull {folder}/pulled") == f"{folder}/pulled/_../up.json\n"
    assert json.loads((folder / "pulled/_../up.json").read_text()) == RATIO

    before = {record["hash"] for node in cluster.nodes for record in node.read("/v1/audit?max=1000")["records"]}
    paged, page = [], {"next": ""}
    while "next" in page:
        page = whole("/v1/audit/search?all=true&limit=4&after=" + page["next"])
        paged += [record["hash"] for record in page["records"]]
    assert before <= set(paged) and len(set(paged)) == len(paged) > 12
    for bad in ("after=7b", "after=5b5d", "limit=0", "since_ms=soon"):
        assert cluster.node(1).get("/v1/audit/search?" + bad)[0] == 400, bad


def test_lists_fit_a_terminal_and_are_whole_in_a_pipe():
    name = "long-" * 20
    change(cluster.node(1), "PUT", f"/v1/queues/{name}", {})
    change(cluster.node(1), "POST", "/v1/bans", {"kind": "client_id", "value": "温度" * 30, "reason": "a\u202eb"})
    shows("queue list", f"{name}         0          0          0          0\n")
    shows("ban list", "a?b", columns=80)
    for line in ("queue list", "ban list", "token list", "cluster status", "audit list --max 2", "audit search --max 4",
                 "rules versions", "sink list", "product list", "device list"):
        for columns in (50, 80):
            text = shows(line, columns=columns)
            for row in (text.split("\nSET")[0] if line == "cluster status" else text).splitlines():
                assert sum(1 + (unicodedata.east_asian_width(one) == "W") for one in row) <= columns, (line, row)


# Types $LINE and a tab into a real shell, and then has the last word written into a file.
TYPE = r"""zmodload zsh/zpty; zpty z $SHELL_WORDS
    zpty -w z $SETUP
    zpty -w z 'causeway() { printf %s "${@: -1}" >word; exit; }; echo rea""dy'
    zpty -r z seen '*ready*'
    zpty -w z "$LINE"$'\t'; zpty -r z >/dev/null; cat word"""
SHELLS = {"bash": ("bash --norc -i", 'eval "$(causeway completion bash)"'),
          "zsh": ("zsh -fi", 'autoload compinit; compinit -u; eval "$(causeway completion zsh)"')}


def completed(shell, line):
    words, setup = SHELLS.get(shell, ("", ""))
    environment = dict(os.environ, HOME=str(folder), PATH=f"{folder}/bin:/usr/bin:/bin", LC_ALL="C.UTF-8", LINE=line,
                       SHELL_WORDS=words, SETUP=setup, TERM="xterm", HUB=cluster.node(2).api)
    command = ["zsh", "-fc", TYPE] if words else ["fish", "-c", 'causeway completion fish | source; complete -C $LINE']
    return subprocess.check_output(command, env=environment, cwd=folder, text=True, timeout=100).rstrip("\n")


def names_for(line):
    done = subprocess.run([PROGRAM, "completion", "zsh", "--names"], input="causeway " + line, capture_output=True,
                          text=True, timeout=50)
    assert (done.returncode, done.stderr) == (0, ""), done
    return done.stdout.split()


def test_shells_complete_names_from_the_hub():
    (folder / "bin").mkdir()
    (folder / "bin/causeway").symlink_to(PROGRAM)
    api = cluster.node(2).api
    change(cluster.node(1), "PUT", "/v1/queues/orders", {})
    for line, names in (("queue peek --max 3 --json or", ["orders"]), ("cluster transfer ", ["0", "1", "2", "3"]),
                        ("cluster transfer 1 ", ["n1", "n2", "n3"]), ("audit search --rule ra", ["ratio"]),
                        ("queue send orders or", []), ("queue peek --token wrong or", [])):
        group, verb, rest = line.split(" ", 2)
        until(line, lambda: names_for(f"{group} {verb} --api={api} {rest}") == names)
    with socket.create_server(("127.0.0.1", 0)) as mute:
        assert names_for(f"queue peek --api 127.0.0.1:{mute.getsockname()[1]} ") == []
    odd = "aa:bb $(touch ran);`touch ran` '\"*!温"
    for name in (odd, "aa:bb\u202e", "--odd"):
        Client(name, clean=False, expiry=3600).connect(cluster.node(1)).disconnect()
    for shell in ("bash", "zsh", "fish"):
        until(shell, lambda: completed(shell, "causeway client why --api $HUB aa:b") == odd)
    assert not (folder / "ran").exists() and "--odd" not in names_for(f"client why --api {api} ")


def test_a_node_that_is_away_is_named():
    cluster.node(1).kill()
    for path in ("/v1/sinks", "/v1/rules/failures", "/v1/audit/search"):
        assert "n1" in cluster.node(2).read(path)["missing_nodes"], path


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as made:
        folder = pathlib.Path(made)
        (folder / "rules").mkdir()
        write_rules(SINK, RATIO, POST, SPARE, TAP)
        with LocalCluster.fresh(PROGRAM, 3, SETS, folder / "rules", STEADY_LEADERS) as cluster:
            run_tests(chosen_tests(sys.modules[__name__]), cluster)
