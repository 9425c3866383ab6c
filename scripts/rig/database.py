"""What the servers of PostgreSQL and MariaDB share: a folder and a port of their own, and being killed."""
import abc
import contextlib
import os
import shutil
import signal
import socket
import subprocess
import tempfile
from pathlib import Path
from typing import Any, Self

from rig.process import require, wait_until


class Database(abc.ABC):
    """`with Postgres() as server`: it serves on loopback meanwhile, with a user `causeway` and a database `plant`."""
    kind: str  # the type of a sink for it
    last_signal: int  # ends it quickly, and frees what it has outside its folder
    user: str | None = "nobody"  # who runs it in the place of root
    password = "the s3cret 'word\" \\ of plant"

    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix=f"causeway-{self.kind}-"))
        self.give(self.folder)
        self.options: dict[str, object] = {}  # of the server, from its next start on
        self.process: subprocess.Popen[bytes] | None = None
        # The port stays ours while the server is down, and refuses connections then.
        self._holder = socket.socket()
        self._holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._holder.bind(("127.0.0.1", 0))
        self.port: int = self._holder.getsockname()[1]

    @abc.abstractmethod
    def _found(self) -> None:
        """Makes the data folder, starts the server, and adds the user and the database."""

    @abc.abstractmethod
    def _server(self) -> list[str]:
        ...

    @abc.abstractmethod
    def client(self, database: str | None = "plant") -> list[str]:
        """The administrator's command that reads statements, and prints rows with tabs between their values."""

    @staticmethod
    def give(path: Path) -> None:
        """Makes it the server's, which must not be root."""
        if os.geteuid() == 0:
            shutil.chown(path, "nobody")

    def _spawn(self, command: list[str]) -> subprocess.Popen[bytes]:
        with open(self.folder / "log", "a") as log:
            return subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=self.folder,
                                    user=self.user if os.geteuid() == 0 else None)

    def _prepare(self, command: list[str]) -> None:
        require(self._spawn(command).wait() == 0, f"{command[0]} failed: {self.log_text()[-2000:]}")

    def log_text(self) -> str:
        return (self.folder / "log").read_text(errors="replace")

    def sql(self, statements: str, database: str | None = "plant") -> list[list[str]]:
        done = subprocess.run(self.client(database), input=statements, capture_output=True, encoding="utf-8")
        require(done.returncode == 0, f"{statements[:300]}: {done.stderr}")
        return [line.split("\t") for line in done.stdout.split("\n")[:-1]]

    def sink(self) -> dict[str, Any]:
        """The keys of a sink that lead here. environment() has its secret."""
        return {"type": self.kind, "host": "127.0.0.1", "port": self.port, "database": "plant", "user": "causeway",
                "password": {"env": "CAUSEWAY_SINK_DB"}}

    def environment(self) -> dict[str, str]:
        return {"CAUSEWAY_SINK_DB": self.password}

    def start(self) -> Self:
        process = self.process = self._spawn(self._server())

        def answers() -> bool:
            require(process.poll() is None, f"{self.kind} has ended: {self.log_text()[-2000:]}")
            return subprocess.run(self.client(None), input=b"SELECT 1", capture_output=True).returncode == 0
        wait_until(f"{self.kind} answers", answers, 120, 0.1)
        return self

    def signal(self, number: int) -> list[int]:
        """Sends it to every process of the server, and returns their ids."""
        assert self.process and self.process.poll() is None, "it does not run"
        pid = self.process.pid
        os.kill(pid, signal.SIGSTOP)  # so that it starts no more
        parents = (line.split() for line in subprocess.check_output(["ps", "-eo", "ppid=,pid="]).splitlines())
        pids = [int(child) for parent, child in parents if int(parent) == pid] + [pid]
        for one in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(one, number)
        return pids

    def kill(self) -> None:
        def lives(pid: int) -> bool:
            with contextlib.suppress(OSError):
                return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
            return False
        pids = self.signal(signal.SIGKILL)
        assert self.process
        self.process.wait()
        wait_until(f"{self.kind} is gone", lambda: not any(map(lives, pids)), 60)

    def restart(self, **options: object) -> None:
        self.kill()
        self.options.update(options)
        self.start()

    def __enter__(self) -> Self:
        try:
            self._found()
        except BaseException:
            self.__exit__(None)
            raise
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        if self.process and self.process.poll() is None:
            self.signal(signal.SIGCONT)
            self.process.send_signal(self.last_signal)
            self.process.wait()
        if kind is not None:
            print(f"--- the log of {self.kind}\n{self.log_text()[-3000:]}")
        self._holder.close()
        shutil.rmtree(self.folder, ignore_errors=True)
