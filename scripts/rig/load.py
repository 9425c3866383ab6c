"""The load generator, `causeway bench`. docs/bench/generator.md describes its options and its report."""
import json
import os
import signal
import subprocess
import tempfile
import time
from typing import IO, Self

from rig.process import require, wait_until
from rig.report import Json

Address = tuple[str, int]
MANY_SOURCES = "127.1.0.0/16"  # one address has only about 28,000 ports
UNTIL_STOPPED_S = 86_400


def flags(**options: object) -> list[str]:
    """sub_qos=1 becomes `--sub-qos 1`, tls=True becomes `--tls`, and tls=False nothing."""
    words = []
    for name, value in options.items():
        if value is not False:
            words += ["--" + name.replace("_", "-")] + ([] if value is True else [str(value)])
    return words


def _text(file: IO[bytes]) -> str:
    # The generator shares the file's position, so reading must not move it.
    return os.pread(file.fileno(), os.fstat(file.fileno()).st_size, 0).decode(errors="replace")


class Load:
    """`with Load(program, "pub", hub.address, qos=1) as load`: it runs in the block and is killed at its end."""

    def __init__(self, program: str, command: str, address: Address, **options: object) -> None:
        self.words = [program, "bench", command, *flags(host=address[0], port=address[1], json=True,
                                                        insecure=bool(options.get("tls")), **options)]
        # A pipe that nobody reads would fill up with progress lines and halt the generator.
        self._output, self._progress = tempfile.TemporaryFile(), tempfile.TemporaryFile()
        # Not a session of its own: Linux may share the processors out by sessions, and then all hubs together would
        # get no more than each generator.
        self._process = subprocess.Popen(self.words, stdout=self._output, stderr=self._progress, process_group=0)
        self._interrupted = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()
        self._output.close()
        self._progress.close()

    def _said(self) -> str:
        return f"{' '.join(self.words)}\n{_text(self._output)}{_text(self._progress)[-1000:]}"

    def wait_connected(self, count: int) -> None:
        """Waits until each client has connected or given up. There must be `count` then."""
        while True:
            ended = self._process.poll() is not None
            for line in _text(self._progress).split("\n")[:-1]:
                if line.startswith("connected "):
                    require(line.split()[1] == str(count), f"not all {count} clients connected: {self._said()}")
                    return
            require(not ended, f"the generator ended early: {self._said()}")
            time.sleep(0.05)

    def report(self, may_lose: bool = False) -> Json:
        """Waits for the end. Lost connections or messages are a failure, unless the caller will judge them."""
        code = self._process.wait()
        text = _text(self._output)
        require(text and (code == 0 or (code == 1 and may_lose)), f"the generator ended with {code}: {self._said()}")
        return dict(json.loads(text))

    def wait_drained(self, limit_s: float) -> None:
        """Waits until its subscribers have received nothing for a second."""
        seen = len(_text(self._progress))
        wait_until("the subscribers get no more", lambda: "received 0/s" in _text(self._progress)[seen:], limit_s, 0.05)

    def end_measurement(self) -> None:
        self._process.send_signal(signal.SIGUSR1)

    def finish(self) -> Json:
        """Ends the measurement now and waits for what is under way. The caller judges the report."""
        self.end_measurement()
        return self.report(may_lose=True)

    def be_nicer(self, by: int) -> None:
        os.setpriority(os.PRIO_PGRP, self._process.pid, os.nice(0) + by)

    def interrupt(self) -> None:
        """Makes it end now, with a report. A second signal could kill it while it exits."""
        if not self._interrupted:
            self._interrupted = True
            self._process.terminate()

    def kill(self) -> None:
        """Ends all of its processes at once, as when the power fails."""
        if self._process.poll() is None:
            os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait()


def run_load(program: str, command: str, address: Address, *, may_lose: bool = False, **options: object) -> Json:
    """Runs a load to its end and returns its report."""
    with Load(program, command, address, quiet=True, **options) as load:
        return load.report(may_lose)
