"""The idle devices on one gateway of a fleet. Each subscribes to plant/devN/down."""
import contextlib
import json
import subprocess
import sys
from pathlib import Path

from rig.hub import Hub
from rig.load import UNTIL_STOPPED_S, Load
from rig.process import require
from rig.report import Json


class Devices:
    """They are those of `causeway bench`. An order returns at once, so that all gateways work at the same time."""

    def __init__(self, generator: str, gateway: Hub, tls: bool, keep_alive_s: int, network: int) -> None:
        self.generator, self.tls, self.keep_alive_s, self.network = generator, tls, keep_alive_s, network
        self.port = gateway.tls if tls else gateway.tcp
        self.stack = contextlib.ExitStack()
        self.loads: list[tuple[Load, int]] = []

    def add(self, first: int, count: int) -> None:
        if count:
            self.loads.append((self.stack.enter_context(Load(
                self.generator, "sub", ("127.0.0.1", self.port), tls=self.tls, mqtt=5, subscribers=count, first=first,
                client_id="plant/dev%i", filter="plant/dev%i/down", sub_qos=1, keep_alive=self.keep_alive_s,
                duration=UNTIL_STOPPED_S, retries=10, source_address=f"127.{self.network}.0.0/16")), count))

    def wait_added(self) -> None:
        for load, count in self.loads[-1:]:
            load.wait_connected(count)

    def leave(self) -> None:
        for load, _ in self.loads:
            load.interrupt()

    def wait_left(self) -> tuple[int, int]:
        """How many messages they received and how many connections broke."""
        reports = [load.report(may_lose=True) for load, _ in self.loads]
        return (sum(one["receive"]["received"] + one["receive"]["foreign"] for one in reports),
                sum(one["connect"]["broken"] for one in reports))

    def kill(self) -> None:
        self.stack.close()


class DevicesWithWills(Devices):
    """`causeway bench` sends no will, so these are those of device_process.py. Their wills go to plant/devN/gone."""

    def __init__(self, generator: str, gateway: Hub, tls: bool, keep_alive_s: int, network: int) -> None:
        super().__init__(generator, gateway, tls, keep_alive_s, network)
        self.held = 0
        self.process = subprocess.Popen(
            [sys.executable, "-I", "-S", Path(__file__).with_name("device_process.py"), str(self.port),
             "tls" if tls else "tcp", str(keep_alive_s), str(network)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True)

    def order(self, *words: object) -> None:
        print(json.dumps(words), file=self.process.stdin, flush=True)

    def answer(self) -> Json:
        assert self.process.stdout
        line = self.process.stdout.readline()
        require(line, f"the devices on port {self.port} ended early")
        return dict(json.loads(line))

    def add(self, first: int, count: int) -> None:
        self.held += count
        self.order("add", first, count)

    def wait_added(self) -> None:
        answer = self.answer()
        require(answer["online"] == self.held, f"not all {self.held} devices on port {self.port} are online: {answer}")

    def leave(self) -> None:
        self.order("leave")

    def wait_left(self) -> tuple[int, int]:
        answer = self.answer()
        return answer["received"], answer["broken"]

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()
