"""Debian's mosquitto on loopback, with a folder of its own."""
import getpass
import shutil
import signal
import socket
import subprocess
import tempfile
from pathlib import Path
from typing import Self

from rig.process import output_of, require, wait_until


class Mosquitto:
    """`with Mosquitto(port, *lines) as broker`: it serves in the block. The lines go into its configuration.

    It keeps its sessions only at save(), and so a kill takes it back to then.
    """

    def __init__(self, port: int, *lines: str, users: dict[str, str] | None = None, acl: str = "") -> None:
        self.tcp = port
        self.folder = Path(tempfile.mkdtemp(prefix="causeway-mosquitto-"))
        self.lines = [f"user {getpass.getuser()}", "persistence true", f"persistence_location {self.folder}/",
                      "autosave_interval 0", f"listener {port} 127.0.0.1", "allow_anonymous true",
                      "set_tcp_nodelay true", *lines]
        self.process: subprocess.Popen[bytes] | None = None
        if users:
            (self.folder / "passwords").write_text("".join(f"{name}:{word}\n" for name, word in users.items()))
            output_of("mosquitto_passwd", "-U", self.folder / "passwords")
            self.lines.append(f"password_file {self.folder}/passwords")
        if acl:
            (self.folder / "acl").write_text(acl)
            self.lines.append(f"acl_file {self.folder}/acl")

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, kind: object, *_: object) -> None:
        self.kill()
        if kind is not None:
            print(f"--- mosquitto's log\n{self.log_text()[-2000:]}")
        shutil.rmtree(self.folder, ignore_errors=True)

    @property
    def address(self) -> tuple[str, int]:
        return "127.0.0.1", self.tcp

    def start(self) -> Self:
        (self.folder / "mosquitto.conf").write_text("\n".join(self.lines) + "\n")
        with (self.folder / "log").open("a") as log:
            process = subprocess.Popen(["/usr/sbin/mosquitto", "-c", self.folder / "mosquitto.conf"], stdout=log,
                                       stderr=log)
        self.process = process

        def listens() -> bool:
            require(process.poll() is None, f"mosquitto has ended: {self.log_text()[-500:]}")
            with socket.socket() as probe:
                return probe.connect_ex(self.address) == 0
        wait_until("mosquitto's port", listens, 120)
        return self

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def save(self) -> None:
        """Returns when its sessions and their messages are in its file."""
        assert self.process, "mosquitto was never started"
        file = self.folder / "mosquitto.db"
        file.unlink(missing_ok=True)
        self.process.send_signal(signal.SIGUSR1)
        wait_until("mosquitto.db", file.exists, 120)

    def log_text(self) -> str:
        return (self.folder / "log").read_text(errors="replace")
