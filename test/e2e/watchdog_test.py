"""The hub feeds the service manager's watchdog only while its loops and its apply thread turn.

Each is halted, as by a debugger.

Usage: watchdog_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import ctypes
import os
import pathlib
import re
import select
import socket
import sys
import tempfile

from faults_test import fill, small_disk
from hub import Hub, wait_until
from rig.cluster import own_hosts
from rig.process import output_of
from runner import chosen_tests, run_tests
from wire import Wire, come_in

PROGRAM = sys.argv[1]
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT, WAIT_FOR_THREADS = 17, 0x4206, 0x4207, 0x40000000


@contextlib.contextmanager
def halted(thread, between_turns):
    def ptrace(request):
        failed = ctypes.CDLL(None, use_errno=True).ptrace(request, thread, None, None)
        assert not failed, os.strerror(ctypes.get_errno())

    def halt_between_turns():
        """Within a turn it might hold a lock that other loops need."""
        ptrace(PTRACE_SEIZE)
        ptrace(PTRACE_INTERRUPT)
        os.waitpid(thread, WAIT_FOR_THREADS)
        return between_turns(thread) or ptrace(PTRACE_DETACH)
    wait_until("the loop is halted", halt_between_turns, 60)
    try:
        yield
    finally:
        ptrace(PTRACE_DETACH)


def waits_for_events(thread):
    """Whether it is in a system call on an epoll descriptor."""
    try:
        descriptor = int(pathlib.Path(f"/proc/{thread}/syscall").read_text().split()[1], 16)
        return "eventpoll" in os.readlink(f"/proc/{thread}/fd/{descriptor}")
    except (IndexError, OSError):
        return False


def sleeps(thread):
    """Whether it waits for a condition. glibc does that by FUTEX_WAIT_BITSET, and waits for a lock in another way."""
    words = pathlib.Path(f"/proc/{thread}/syscall").read_text().split()
    return len(words) > 2 and int(words[2], 16) & ~0x180 == 9


def heard(manager):
    said = []
    while select.select([manager], [], [], 0)[0]:
        said.append(manager.recv(100))
    return said


def silent_loops(hub, lines):
    """Waits for so many more complaints in the log, and returns whom they name."""
    def named():
        return re.findall(r"(\w+) loop has not turned", hub.log_text())
    before = len(named())
    wait_until("the log names a loop", lambda: len(named()) >= before + lines, 60)
    return named()[before:]


@contextlib.contextmanager
def manager_of(hub):
    name = f"causeway-e2e-{os.getpid()}"
    hub.environment.update({"NOTIFY_SOCKET": "@" + name, "WATCHDOG_USEC": "500000"})
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind("\0" + name)
        yield manager


def test_no_loop_hangs_unnoticed():
    hub = Hub(PROGRAM, config={"limits": {"loops": 2}, "cluster": {"lanes": 1}})
    with manager_of(hub) as manager:
        with hub:
            loops, named = set(), set()

            def all_are_found():
                threads = set(map(int, os.listdir(f"/proc/{hub.process.pid}/task"))) - {hub.process.pid}
                loops.update(filter(waits_for_events, threads))
                return len(loops) >= 4
            wait_until("the core loop, the sink loop and two gateway loops", all_are_found, 60)
            for thread in loops:
                with halted(thread, waits_for_events):
                    heard(manager)
                    named.update(silent_loops(hub, 8))
                    assert heard(manager).count(b"WATCHDOG=1") <= 1, "fed beyond the round that was under way"
                wait_until("fed again", lambda: b"WATCHDOG=1" in heard(manager), 60)
            assert named == {"core", "sink", "gateway"}, named
            hub.process.terminate()
            wait_until("the stop is told", lambda: b"STOPPING=1" in heard(manager), 60)
            assert hub.process.wait(60) == 0


def test_operators_are_answered_while_a_gateway_loop_hangs():
    with Hub(PROGRAM, config={"limits": {"loops": 2}}) as hub:
        [thread] = [int(task.name) for task in pathlib.Path(f"/proc/{hub.pid}/task").iterdir()
                    if (task / "comm").read_text() == "gateway-0\n"]
        with halted(thread, waits_for_events):
            assert hub.send("PUT", "/v1/products/p", {"auth": ["hmac"]})[0] in (200, 201)
            for path, key in (("/healthz", "problems"), ("/readyz", "waits_for")):
                code, answer = hub.get(path)
                assert code == 503 and "does not answer" in answer[key][0], (code, answer)
        wait_until("it is healthy again", lambda: hub.get("/healthz")[0] == 200, 60)


def test_a_lane_that_hangs_is_noticed():
    hub = Hub(PROGRAM, config={"cluster": {"sets": 2, "lanes": 2}})
    with manager_of(hub) as manager, hub:
        threads = {(task / "comm").read_text().strip(): int(task.name)
                   for task in pathlib.Path(f"/proc/{hub.pid}/task").iterdir()}
        for name, between_turns, words in (("lane-1", waits_for_events, "or a lane has not turned"),
                                           ("apply-1", sleeps, "an apply thread has not turned")):
            with halted(threads[name], between_turns):
                hub.await_logged(words)
            heard(manager)
            wait_until("fed again", lambda: b"WATCHDOG=1" in heard(manager), 60)


def test_a_link_loop_that_hangs_is_noticed():
    with tempfile.TemporaryDirectory() as certs:
        output_of(PROGRAM, "cert", "init", "--dir", certs)
        output_of(PROGRAM, "cert", "issue-node", "--name", "n1", "--dir", certs)
        hub = Hub(PROGRAM, config={"cluster": {
            "name": "one", "sets": 2, "lanes": 2, "replicas": 1, "ca": f"{certs}/ca.crt",
            "certificate": f"{certs}/nodes/n1.crt", "private_key": f"{certs}/nodes/n1.key",
            "nodes": [{"id": 1, "name": "n1", "address": own_hosts().format(1) + ":7000"}]}})
        hub.config["node"]["id"] = "n1"
        with manager_of(hub) as manager, hub:
            [thread] = [int(task.name) for task in pathlib.Path(f"/proc/{hub.pid}/task").iterdir()
                        if (task / "comm").read_text() == "links-1\n"]
            with halted(thread, waits_for_events):
                hub.await_logged("a link loop or a lane has not turned")
            heard(manager)
            wait_until("fed again", lambda: b"WATCHDOG=1" in heard(manager), 60)


def test_a_stuck_apply_thread_is_noticed():
    hub = Hub(PROGRAM, config={"cluster": {"lanes": 1}})
    with manager_of(hub) as manager, hub:
        # Nothing tells the apply thread from the others that are no loops, so all of them are halted.
        threads = [int(thread) for thread in os.listdir(f"/proc/{hub.pid}/task")]
        sleepers = set()

        def fed_no_more():
            for thread in set(filter(sleeps, threads)) - sleepers:
                sleepers.add(thread)
                halts.enter_context(halted(thread, sleeps))
            heard(manager)
            return not select.select([manager], [], [], 1)[0] and len(sleepers) > 3
        with contextlib.ExitStack() as halts:
            wait_until("the watchdog is not fed", fed_no_more, 20)
        wait_until("the log names it", lambda: "the apply thread has not turned" in hub.log_text(), 60)
        wait_until("fed again", lambda: b"WATCHDOG=1" in heard(manager), 60)


def test_an_apply_thread_that_waits_for_space_is_not_stuck():
    with small_disk("160m") as disk:
        hub = Hub(PROGRAM, config={"store": {"flush_interval_s": 1, "disk_reserve_bytes": 1 << 20}})
        hub.data = disk / "data"
        hub.config["node"]["data_dir"] = str(hub.data)
        with manager_of(hub) as manager, hub:
            filler = fill(disk, 0)
            wires = []

            def apply_waits():
                heard(manager)
                wires.append(Wire(hub, f"c{len(wires)}"))
                return wires[-1].read(1) is None and "lack of disk space" in hub.log_text()
            wait_until("a CONNECT is not answered", apply_waits, 60)
            for _ in range(20):
                wait_until("fed", lambda: b"WATCHDOG=1" in heard(manager), 60)
            code, health = hub.get("/healthz")
            assert code == 503 and health["disk_low"], (code, health)
            filler.unlink()
            wait_until("it serves again", lambda: heard(manager) and come_in(hub, "late"), 60)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
