"""`causeway queue` and `causeway topic` in a pipe and at a terminal, and against three nodes whose leader is killed.

Usage: queue_cli_test.py PATH_OF_CAUSEWAY [-v]    (-v shows every command and what it prints)
"""
import contextlib
import itertools
import json
import os
import shlex
import subprocess
import sys

from hub import Hub, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from queue_failover import LEASE_S, PATIENCE_S, lose_the_leader
from runner import run_tests

PROGRAM = sys.argv[1]
hub = None


def run(line, code=0, **options):
    """What `causeway LINE` prints, or with an exit code what it complains of."""
    options = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, **options}
    done = subprocess.run([PROGRAM, *shlex.split(line), "--api", hub.api], stderr=subprocess.PIPE, timeout=120,
                          **options)
    out, errors = (done.stdout or b"").decode(), done.stderr.decode()
    if "-v" in sys.argv:
        print(f"$ causeway {line}\n{errors}{out}".replace("\x1b", "^["), end="")
    assert done.returncode == code, done
    return errors if code else out


def at_terminal(line, typed=b"", code=0):
    ours, theirs = os.openpty()
    os.write(ours, typed)
    run(line, code, stdin=theirs, stdout=theirs)
    os.close(theirs)
    shown = b""
    with contextlib.suppress(OSError):
        while more := os.read(ours, 4096):
            shown += more
    os.close(ours)
    return shown.decode()


def values(line):
    return [json.loads(one) for one in run(line + " --json").splitlines()]


def counts(queue):
    return hub.read(f"/v1/queues/{queue}")["counts"]


def fill(queue, payloads, **more):
    messages = [{"payload": str(payload), **more} for payload in payloads]
    assert hub.post(f"/v1/queues/{queue}/messages", {"messages": messages})[0] == 200


def test_an_update_changes_only_what_it_names():
    a, b, c = ("token:" + letter * 12 for letter in "abc")
    run(f"queue create --grant {a}=send --grant {b}=send,receive own --retry 10,1m,1h30m --ordered --label x=y=z")
    assert "queue update" in run("queue create own", 2)
    assert "nobody" in run("queue update own --revoke nobody", 2)
    run(f"""queue update own --revoke {a} --grant {c}=manage --no-ordered --settings '{{"retention_s": 86400}}'""")
    own, = values("queue describe own")
    assert own["rights"] == {b: ["send", "receive"], c: ["manage"]} and own["labels"] == {"x": "y=z"}, own
    assert (own["retry_s"], own["ordered"], own["retention_s"]) == ([10, 60, 5400], False, 86400), own
    assert "10s,1m,1h30m" in run("queue describe own")
    assert "--yes" in run("queue delete own", 2)
    run("queue delete own --yes")
    assert "own" not in run("queue list")


def test_from_a_send_to_a_dead_letter_and_back():
    run("queue create jobs --visibility-timeout 1h --retry 1h --max-receives 9 --dead-letter failed --rewind 1d")
    run("queue send jobs 0 --tag eu --tag new --attribute by=me --key k")
    fill("jobs", range(1, 6))
    receipts = run("queue receive jobs --max 6 --receipts --consumer billing").split()[::2]
    run(f"queue extend jobs {receipts[5]} --visibility-timeout 2h")
    run(f"queue ack jobs {receipts[5]}")
    assert receipts[5] in run(f"queue release jobs {receipts[4]} {receipts[5]} --delay 1h", 1)
    run(f"queue retry jobs {receipts[3]}")
    run(f"queue reject jobs {receipts[0]} {receipts[1]} --note 'no such account'")
    run(f"queue reject jobs {receipts[2]} --note timeout")
    assert (counts("jobs")["delayed"], counts("failed")["ready"]) == (2, 3)
    shown = run("queue peek failed")
    assert all(words in shown for words in ("eu,new", "by=me", "rejected by billing: no such account")), shown
    _, line = run("queue browse failed --reason timeout --from 1h").splitlines()
    assert "moved 1 message," in run(f"queue redrive failed --id {line.split()[0]}")
    assert "moved 2 messages" in run("queue redrive failed --reason 'such acc' --rate 1")
    assert [one["payload"] for one in values("queue browse jobs --kept")] == ["5"]
    assert "brought back 1 message" in run("queue rewind jobs --to 1h --consumer audit")
    assert sorted(run("queue receive jobs --max 9").split()) == ["0", "1", "2"]
    assert run("queue receive jobs --consumer audit") == "5\n"


def test_pages_a_cancelled_job_and_a_purge():
    fill("many", range(700))
    assert [int(one["payload"]) for one in values("queue browse many --max 300")] == list(range(300))
    job = run("queue redrive many --all --to elsewhere --rate 1 --detach").strip()
    assert "cancelled" in run(f"queue jobs many --cancel {job}") and job in run("queue jobs many")
    left = counts("many")["messages"]
    [oldest] = values("queue browse many --max 1")
    assert "deleted 1 message" in run(f"queue drop many {oldest['set']}.{oldest['id']}")
    left -= 1
    assert f"{left} messages" in run("queue purge many", 2)
    at_terminal("queue purge many", b"\n", 1)
    assert f"purged {left} messages" in at_terminal("queue purge many", b"y\n")
    assert "no message" in run("queue peek many", 1)


def test_transactions():
    run("queue send pay yes --transaction 'a/b c'")
    run("queue send pay no --transaction second")
    assert "a/b c" in run("queue transactions pay") and counts("pay")["messages"] == 0
    run("queue commit pay 'a/b c'")
    run("queue rollback pay second")
    assert "rolled_back" in run("queue transactions pay second")
    assert run("queue receive pay --max 9") == "yes\n"


def test_a_message_cannot_steer_the_terminal():
    text = "a\x1b[2J\x9b\u202e\nb"
    fill("odd", [text] * 3, key=text, tags=[text], attributes={"x": text})
    for line in ("peek odd", "browse odd", "peek odd --json", "receive odd"):
        shown = at_terminal("queue " + line)
        assert "[2J" in shown and not set(shown) & set("\x1b\x9b\u202e"), (line, shown)
    assert run("queue receive odd") == text + "\n", "a program gets the bytes"
    assert run("queue receive odd --receipts").count("\n") == 1


def test_a_slip_is_refused():
    for line, words in (("create q --retry 1m,soon", "10s,1m,1h"), ("rewind q --to 600", "such as 10m"),
                        ("redrive q", "--all"), ("redrive q --reason ''", "--reason"),
                        ("jobs q --cancel ..", "--cancel")):
        assert words in run("queue " + line, 2), line


def test_topics():
    run("topic create orders --label team=shop")
    assert "topic update" in run("topic create orders", 2)
    assert values("topic update orders --grant token:aaaaaaaaaaaa=send")[0]["labels"] == {"team": "shop"}
    run("topic subscribe orders billing --queue invoices")
    run("topic subscribe orders europe --queue customs --binding-key 'eu.#' --tag new")
    assert "2 queues" in run("topic publish orders seven --routing-key eu.fr --tag new")
    run("topic unsubscribe orders billing")
    assert "no subscription" in run("topic publish orders eight --routing-key us --tag new")
    assert counts("invoices")["messages"] == counts("customs")["messages"] == 1
    assert "eu.#" in run("topic describe orders")
    assert run("topic list").splitlines()[1].split() == ["orders", "1", "2", "1", "2"]
    at_terminal("topic delete orders", b"yes\n")
    assert values("topic list") == [{"topics": []}]


class ClusterCli:
    """A client for queue_failover.py, and one that goes round the nodes as an operator would."""
    queue = "story"

    def __init__(self, cluster):
        self.nodes = itertools.cycle(cluster.nodes)

    def once(self, node, line, fine="\0"):
        """Its lines of JSON; None: the request failed, with other words than `fine`."""
        done = subprocess.run([PROGRAM, *shlex.split(line), "--json", "--api", node.api], text=True, timeout=200,
                              stdin=subprocess.DEVNULL, capture_output=True)
        assert done.returncode in (0, 1, 2), done
        if done.returncode == 2 and fine not in done.stderr:
            if node.pid:
                print(f"        {line}: {done.stderr.strip()}")
            return None
        return [json.loads(one) for one in done.stdout.splitlines()]

    def __call__(self, line, until=lambda lines: True, **more):
        def attempt():
            lines = self.once(next(self.nodes), line, **more)
            return lines is not None and until(lines) and [lines]
        return wait_until(line, attempt, PATIENCE_S, 0.1)[0]

    def holds(self, what, *payloads):
        self(f"queue browse {what}", lambda lines: sorted(one["payload"] for one in lines) == sorted(payloads))

    def settle(self, verb, queue, options=""):
        held = self(f"queue receive {queue} --keep --max 9 --wait 1 {options}", bool)
        self(f"queue {verb} {queue} " + " ".join(one["receipt"] for one in held))
        return [one["payload"] for one in held]

    def send(self, node, bodies):
        sent = [self.once(node, f"queue send story {body} --key {body} --deduplication-id {body}") for body in bodies]
        return [lines[0]["uid"] for lines in sent] if all(sent) else None

    def receive(self, node):
        lines = self.once(node, "queue receive story --keep --max 9 --wait 1")
        return lines and [(one["payload"], one["uid"], one["receipt"]) for one in lines]

    def acknowledge(self, node, receipts):
        lines = self.once(node, "queue ack story " + " ".join(receipts))
        return lines and (receipts if lines[0]["acknowledged"] == len(receipts) else [])


def begin_everything(cli):
    """A first try whose answer was lost may have created it."""
    cli(f"queue create story --ordered --visibility-timeout {LEASE_S}", fine="queue update")
    cli(f"queue create work --visibility-timeout {LEASE_S} --retry 1h --max-receives 9 --dead-letter failed --rewind 1d"
        " --retention 2d --max-message-bytes 1024 --owner token:aaaaaaaaaaaa --grant token:bbbbbbbbbbbb=send",
        fine="queue update")
    cli("queue create slow --delay 1h", fine="queue update")
    for verb in ("ack", "reject", "retry"):
        cli(f"queue send work {verb} --tag {verb} --deduplication-id {verb}")
    for verb in ("retry", "reject", "ack"):
        assert cli.settle(verb, "work", f"--tag {verb}") == [verb]
    cli("queue send pay yes --transaction first")
    cli("queue send pay no --transaction second")
    cli("topic create news", fine="topic update")
    cli("topic subscribe news europe --queue customs --binding-key 'eu.*'")
    cli("topic subscribe news tagged --queue slow --tag new")
    cli("topic publish news paris --routing-key eu.fr --tag new --deduplication-id paris")


def finish_everything(cli):
    work, = cli("queue update work --label seen=yes")
    assert work.items() >= {"retry_s": [3600], "retention_s": 172800, "owner": "token:aaaaaaaaaaaa",
                            "rights": {"token:bbbbbbbbbbbb": ["send"]}}.items(), work
    assert cli("queue send work " + "x" * 1025, fine="HTTP 413") == []
    waiting, = cli("queue peek work", bool)
    assert (waiting["payload"], waiting["state"]) == ("retry", "delayed") and waiting["attempts"], waiting
    cli.holds("failed", "reject")
    cli("queue redrive failed --all")
    cli("queue rewind work --to 1h")
    cli.holds("work --from 1h", "ack", "reject", "retry")
    assert cli.settle("release", "work", "--tag reject") == ["reject"]
    cli("queue purge work --yes")
    cli.holds("work")
    cli("queue transactions pay", lambda lines: "first" in str(lines) and "second" in str(lines))
    cli("queue commit pay first")
    cli("queue rollback pay second")
    cli.holds("pay", "yes")
    for city, key in (("paris", "eu.fr --tag new"), ("rome", "eu.it"), ("lima", "am.pe --tag new")):
        cli(f"topic publish news {city} --routing-key {key} --deduplication-id {city}")
    cli.holds("customs", "paris", "rome")
    cli.holds("slow", "paris", "lima")
    assert cli("queue receive slow") == []
    cli("queue delete slow --yes", fine="HTTP 404")
    cli("queue describe slow", lambda lines: not lines, fine="HTTP 404")


def test_everything_outlives_a_killed_leader():
    """With one set, the kill hits every queue and topic."""
    with LocalCluster.fresh(PROGRAM, sets=1, overrides=STEADY_LEADERS) as cluster:
        cli = ClusterCli(cluster)
        begin_everything(cli)
        lose_the_leader(cluster, [cli])
        finish_everything(cli)


if __name__ == "__main__":
    with Hub(PROGRAM) as hub:
        run_tests([function for name, function in list(globals().items()) if name.startswith("test_")])
