"""The hub feeds the service manager's watchdog only while all its loops turn: each is halted, as by a debugger.

Usage: watchdog_test.py PATH_OF_CAUSEWAY
"""
import contextlib
import ctypes
import os
import pathlib
import re
import select
import socket
import sys

from hub import Hub, run_tests, wait_until

PROGRAM = sys.argv[1]
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT, WAIT_FOR_THREADS = 17, 0x4206, 0x4207, 0x40000000


@contextlib.contextmanager
def halted(thread):
    def ptrace(request):
        failed = ctypes.CDLL(None, use_errno=True).ptrace(request, thread, None, None)
        assert not failed, os.strerror(ctypes.get_errno())

    def halt_between_turns():
        """Within a turn it might hold a lock that other loops need."""
        ptrace(PTRACE_SEIZE)
        ptrace(PTRACE_INTERRUPT)
        os.waitpid(thread, WAIT_FOR_THREADS)
        return waits_for_events(thread) or ptrace(PTRACE_DETACH)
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


def test_no_loop_hangs_unnoticed():
    name = f"causeway-e2e-{os.getpid()}"
    hub = Hub(PROGRAM, config={"limits": {"loops": 2}},
              environment={"NOTIFY_SOCKET": "@" + name, "WATCHDOG_USEC": "500000"})
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind("\0" + name)
        with hub:
            loops, named = set(), set()

            def all_are_found():
                threads = set(map(int, os.listdir(f"/proc/{hub.process.pid}/task"))) - {hub.process.pid}
                loops.update(filter(waits_for_events, threads))
                return len(loops) >= 4
            wait_until("the core loop, the sink loop and two gateway loops", all_are_found, 60)
            for thread in loops:
                with halted(thread):
                    heard(manager)
                    named.update(silent_loops(hub, 8))
                    assert heard(manager).count(b"WATCHDOG=1") <= 1, "fed beyond the round that was under way"
                wait_until("fed again", lambda: b"WATCHDOG=1" in heard(manager), 60)
            assert named == {"core", "sink", "gateway"}, named
            hub.process.terminate()
            wait_until("the stop is told", lambda: b"STOPPING=1" in heard(manager), 60)
            assert hub.process.wait(60) == 0


if __name__ == "__main__":
    sys.exit(run_tests([test_no_loop_hangs_unnoticed]))
