"""Runs commands, waits for conditions, and reads what a process has used."""
import contextlib
import subprocess
import time
from pathlib import Path
from typing import Any, Callable


class Failed(AssertionError):
    """A hub or a tool did not do what it must. To a test this is a failed assertion."""


def require(holds: object, otherwise: str) -> None:
    if not holds:
        raise Failed(otherwise)


def wait_until(what: str, condition: Callable[[], Any], seconds: float = 20, every_s: float = 0.01) -> Any:
    """Polls until `condition` gives something true and returns that; fails by name."""
    end = time.monotonic() + seconds
    while True:
        value = condition()
        if value:
            return value
        require(time.monotonic() <= end, f"{what}: not within {seconds} s")
        time.sleep(every_s)


def bytes_in(folder: Path, pattern: str = "*") -> int:
    """The size of the files below `folder`, of which a running hub may delete some meanwhile."""
    total = 0
    for path in folder.rglob(pattern):
        with contextlib.suppress(FileNotFoundError):
            total += path.stat().st_size if path.is_file() else 0
    return total


def output_of(*words: object) -> str:
    """The standard output of a command, which must succeed."""
    command = [str(word) for word in words]
    done = subprocess.run(command, capture_output=True, text=True)
    require(done.returncode == 0, f"{' '.join(command)} ended with {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout


def cpu_s(pid: int) -> float:
    """The processor time of all threads, in the program and in the kernel."""
    # The clock that clock_getcpuclockid(3) names. /proc/PID/stat counts only in steps of 10 ms.
    return time.clock_gettime(~pid << 3 | 2)


def cpu_s_at_rest(pid: int) -> float:
    """The same when the process has done the work that it has put off, or after 3 s."""
    used = cpu_s(pid)
    for _ in range(30):
        time.sleep(0.1)
        before, used = used, cpu_s(pid)
        if used - before < 0.005:
            break
    return used


def resident_bytes(pid: int, field: str = "VmRSS") -> int:
    """With VmHWM, the most since the process started."""
    for line in Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith(field + ":"):
            return int(line.split()[1]) * 1024
    raise Failed(f"process {pid} has ended")


def io_bytes(pid: int, field: str) -> int:
    """A counter of /proc/PID/io, such as rchar or write_bytes."""
    return int(dict(line.split(": ") for line in Path(f"/proc/{pid}/io").read_text().splitlines())[field])
