"""Runs what the pages on queues show, and the programs of docs/examples: queue_examples_test.py PROGRAM [TEST...]"""
import contextlib
import os
import pathlib
import re
import signal
import sqlite3
import subprocess
import sys
import tempfile

from hub import Hook, Hub, wait_until
from local_cluster import ROOT, LocalCluster
from runner import chosen_tests, run_tests

EXAMPLES = ROOT / "docs/examples"
ENVIRONMENT = os.environ | {"no_proxy": "*", "PYTHONDONTWRITEBYTECODE": "1", "PYTHONPATH": str(EXAMPLES / "transfer"),
                            "CGO_ENABLED": "0", "JDK_JAVA_OPTIONS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}
# Runs a program of the transfer, which sends itself a signal before or after its first request of a kind.
INTERRUPTED = """
import os, runpy, signal, sys, bank
program, name, when, ending = sys.argv[1:]
def call(method, path, real=bank.call, **body):
    answer = None if when == "before" and path.endswith(ending) else real(method, path, **body)
    if path.endswith(ending):
        os.kill(os.getpid(), signal.Signals[name])
    return answer
bank.call = call
runpy.run_path(program)
"""


def until(what, condition):
    return wait_until(what, condition, 240, 0.1)


class Programs(contextlib.ExitStack):
    """Those that still run at the end of the block are killed, with their children."""

    def __init__(self, **environment):
        super().__init__()
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.environment = ENVIRONMENT | {"GOTMPDIR": str(self.folder)} | environment

    def start(self, words, folder=None, lines=""):
        process = subprocess.Popen(words, cwd=folder or self.folder, env=self.environment, text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
        self.callback(lambda: process.poll() is None and self.kill(process))
        with process.stdin:
            process.stdin.write(lines)
        return process

    @staticmethod
    def kill(process):
        assert process.poll() is None, f"{process.args} has ended by itself"
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()

    def bank(self, name, interruption="", lines=""):
        wrapper = ["-c", INTERRUPTED] if interruption else []
        return self.start([sys.executable, *wrapper, EXAMPLES / "transfer" / name, *interruption.split()], lines=lines)

    def table(self, bank, columns="id, state FROM transfers"):
        with contextlib.closing(sqlite3.connect(self.folder / f"{bank}.db", timeout=60)) as db:
            return dict(db.execute("SELECT " + columns))


def test_the_requests_of_the_pages_succeed():
    hook = Hook()
    with Hub(sys.argv[1]) as hub:
        for page in ("queues", "topics", "transactions"):
            commands = re.findall(r"^    curl (?:.*\\\n)*.*", (ROOT / f"docs/apps/{page}.md").read_text(), re.M)
            assert commands, page
            for command in commands:
                command = command.replace("http://127.0.0.1:8080", hub.api).replace("http://127.0.0.1:9000", hook.url)
                done = subprocess.run(command + " -s --fail-with-body", shell=True, env=ENVIRONMENT,
                                      capture_output=True)
                assert done.returncode == 0, (command, done.stdout)


def test_each_consumer_acknowledges_retries_and_rejects():
    page = (ROOT / "docs/apps/queues.md").read_text()
    assert page.split("```python\n")[1].split("```")[0] in (EXAMPLES / "queues/consumer.py").read_text()
    commands = {name.lower(): words for name, words in re.findall(r"^\| \[(\w+)\]\S+ \| `(.*) jobs`", page, re.M)}
    assert set(commands) == {"python", "java", "go", "javascript", "shell"}
    with Hub(sys.argv[1], config={"api": {"bind": "127.0.0.1:0", "auth": "required"}}) as hub, \
            Programs(CAUSEWAY_API=hub.api, CAUSEWAY_TOKEN=(hub.data / "api-token").read_text().strip()) as programs:
        hub.token = lambda: programs.environment["CAUSEWAY_TOKEN"]
        there = programs.folder / 'a "file"'
        there.write_text("12345")
        for name, command in commands.items():
            queue, late = f"/v1/queues/{name}", programs.folder / name
            hub.send("PUT", queue, {"retry_s": [0], "max_receive_count": 3, "dead_letter": f"{name}-failed"})
            hub.post(queue + "/messages", {"messages": [{"payload": str(path)} for path in (there, "junk", late)]})
            consumer = programs.start([*command.split(), name], EXAMPLES / "queues")
            until(name, lambda: consumer.poll() is not None or hub.read(queue)["counts"]["messages"] == 0)
            letters = {one["payload"]: [(attempt["consumer"], attempt["note"]) for attempt in one["attempts"]]
                       for one in hub.read(queue + "-failed/messages")["messages"]}
            assert letters == {"junk": [(name, "not an absolute path")], str(late): [(name, "no such file")] * 3}
            late.touch()
            hub.post(queue + "-failed/redrive", {"filter": {"reason": "receive count"}})
            until(f"{name} takes what is sent back", lambda: hub.read(queue)["counts"]["acknowledged"] == 2)
            programs.kill(consumer)
            assert consumer.stdout.read() == f"{there} 5\n{late} 0\n", name


def kill_everything_in_turn(cluster, programs, orders):
    """While transfers are under way: the leader of each set, and then all nodes, each time with all programs."""
    for turn in range(cluster.sets + 1):
        known = len(programs.table("payer"))
        services = [programs.bank(name) for name in ("payer.py", "payee.py", "payee.py")]
        producer = programs.bank("pay.py", lines="".join(orders[turn::cluster.sets + 1]))
        wait_until("transfers have begun", lambda: len(programs.table("payer")) >= known + 5, 240)
        for node in [cluster.leader_of(turn + 1)] if turn < cluster.sets else cluster.nodes:
            node.kill()
        if turn < cluster.sets:
            wait_until("two nodes go on", lambda: len(programs.table("payer")) >= known + 12, 240)
        producer.kill()
        assert producer.wait() in (0, -signal.SIGKILL)
        for service in services:
            programs.kill(service)
        cluster.heal(120)


def test_the_transfer_stays_right_while_everything_is_killed():
    fates = {"bob": ("done", "credited"), "carol": ("refunded", "refused"), "nobody": ("refunded", "refused")}
    transfers = {f"t{n}": (("bob", "carol", "bob", "nobody")[n % 4], n + 1) for n in range(60)}
    orders = [f"{name} alice {account} {amount}\n" for name, (account, amount) in transfers.items()]
    with LocalCluster.fresh(sys.argv[1], sets=2) as cluster, \
            Programs(CAUSEWAY_NODES=" ".join(node.api for node in cluster.nodes)) as programs:
        assert programs.bank("open_banks.py").wait(240) == 0
        # First the gaps that chance might miss. Each leaves work that only a check-back or a repetition finishes.
        for name, gap, account, amount in [("undebited", "after /undebited", "bob", 100),
                                           ("uncommitted", "before /commit", "bob", 200),
                                           ("twice", "after /commit", "bob", 400),
                                           ("back", "after /commit", "nobody", 800),
                                           ("uncovered", "before /rollback", "bob", 20_000)]:
            transfers[name] = (account, amount)
            assert programs.bank("pay.py", "SIGKILL " + gap, f"{name} alice {account} {amount}").wait(240) == -9
        transfers["slow"] = ("bob", 1600)
        slow = programs.bank("pay.py", "SIGSTOP after /slow", "slow alice bob 1600")
        assert os.WIFSTOPPED(os.waitpid(slow.pid, os.WUNTRACED)[1])
        for name, gap in (("payee.py", "before /ack"), ("payee.py", "after /ack"), ("payer.py", "before /ack")):
            assert programs.bank(name, "SIGKILL " + gap).wait(240) == -9
        kill_everything_in_turn(cluster, programs, orders)
        services = [programs.bank(name) for name in ("payer.py", "payee.py")]
        until("the slow one is checked", lambda: "slow" in programs.table("payer"))
        slow.send_signal(signal.SIGCONT)
        assert slow.wait(240) == 0 and programs.bank("pay.py", lines="".join(orders)).wait(240) == 0

        def at_rest(queue):
            assert all(service.poll() is None for service in services)
            status, now = cluster.nodes[0].get(f"/v1/queues/{queue}")
            whole = status == 200 and not now["missing_sets"]
            return whole and now["counts"]["messages"] + now["counts"]["transactions"] == 0 and now["counts"]
        counts = [until(f"{queue} is empty", lambda: at_rest(queue)) for queue in ("credits", "outcomes")]
        payer, payee = programs.table("payer"), programs.table("payee")
        cancelled = {name for name, state in payer.items() if state == "cancelled"}
        assert {name for name in cancelled if not name[1].isdigit()} == {"undebited", "uncovered", "slow"}, payer
        assert len(cancelled) < len(transfers) / 2, payer
        for name, (account, _) in transfers.items():
            assert (payer[name], payee.get(name)) == (("cancelled", None) if name in cancelled else fates[account])
        moved = sum(amount for name, (_, amount) in transfers.items() if payer[name] == "done")
        assert programs.table("payer", "name, balance FROM accounts") == {"alice": 10_000 - moved}
        assert programs.table("payee", "name, balance FROM accounts") == {"bob": moved, "carol": 0}
        # The banks would hide a message that the hub had made twice.
        assert [(one["sent"], one["acknowledged"]) for one in counts] == [(len(payee), len(payee))] * 2, counts
        print(f"        {len(transfers)} transfers, of which {len(cancelled)} were cancelled")


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
