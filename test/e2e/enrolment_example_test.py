"""The power fails before each step of docs/examples/devices/enrolling_device.py, as it enrols and as it renews.

Usage: enrolment_example_test.py PROGRAM
"""
import itertools
import os
import re
import signal
import subprocess
import sys

from enrolment_rig import DAY_S, PATIENCE_S, Identity, IssuingHub, await_state, states_of
from hub import wait_until
from local_cluster import ROOT
from runner import chosen_tests, run_tests

# Runs the example. Its steps are the calls that change a file or that send or follow a request. A power cut empties
# each file that was opened for writing and not synced since.
WITH_POWER_CUT = """
import builtins, os, runpy, signal, sys
import paho.mqtt.client as mqtt
steps_left, unsynced = int(sys.argv.pop(1)), {}

def step(owner, name, then=lambda result, *arguments: None):
    real = getattr(owner, name)
    def counted(*arguments, **options):
        global steps_left
        if (steps_left := steps_left - 1) == 0:
            for copy in unsynced.values():
                os.ftruncate(copy, 0)
            os.kill(os.getpid(), signal.SIGKILL)
        result = real(*arguments, **options)
        then(result, *arguments)
        return result
    setattr(owner, name, counted)

def opened(path, mode="r", *more, real=open, **options):
    file = real(path, mode, *more, **options)
    if "w" in mode:
        unsynced[os.fstat(file.fileno()).st_ino] = os.dup(file.fileno())
    return file

builtins.open = opened
step(os, "fsync", lambda _, file: unsynced.pop(os.fstat(file).st_ino, None))
step(os, "replace")
for name in "connect", "publish", "disconnect":
    step(mqtt.Client, name)
runpy.run_path(sys.argv.pop(1), run_name="__main__")
"""


class Device:
    def __init__(self, hub, name):
        self.hub, self.name, self.folder = hub, name, hub.folder / name
        self.secret = hub.new_device(f"plant/{name}").text
        self.serial = None

    def run(self, cut_at=0):
        """Returns True once it has connected with a new certificate, or False if the power was cut before."""
        screen = self.hub.folder / "screen"
        with open(screen, "w") as output:
            process = subprocess.Popen(
                [sys.executable, "-c", WITH_POWER_CUT, str(cut_at), ROOT / "docs/examples/devices/enrolling_device.py",
                 "--host=127.0.0.1", f"--port={self.hub.tls}", f"--ca={self.hub.authorities.ca}", "--product=plant",
                 f"--name={self.name}", f"--folder={self.folder}", "--every=0.3"],
                env=os.environ | {"ENROLMENT_SECRET": self.secret}, stdout=output, stderr=output)

        def new_serials():
            return set(re.findall(r"connected with (\w+)\n", screen.read_text())) - {self.serial}
        try:
            wait_until("it connects or ends", lambda: process.poll() is not None or new_serials(), PATIENCE_S)
            assert process.poll() in (None, -signal.SIGKILL)
        except AssertionError:
            print(f"--- {self.name}, with a cut at step {cut_at}\n{screen.read_text()}")
            raise
        finally:
            process.kill()
            process.wait()
        if serials := new_serials():
            self.serial, = serials
        return bool(serials)

    def survives(self, cut_at):
        """Returns whether the power was cut."""
        was_cut = not self.run(cut_at)
        assert not was_cut or self.run()
        identity = Identity.read(self.folder / "current.pem", self.folder / "current.pem")
        assert identity.has_its_key() and f"{identity.serial:x}" == self.serial
        await_state(self.hub, f"plant/{self.name}", identity, "current")
        return was_cut


def test_a_power_cut_at_each_step():
    with IssuingHub().with_clock() as hub:
        hub.add_product("plant", enrolment={"days": 100, "renew_after_end_days": 30})
        devices = []
        for step in itertools.count(1):
            devices.append(Device(hub, f"d{step}"))
            if not devices[-1].survives(step):
                break
        assert len(devices) > 10
        stored = Device(hub, "stored")
        assert stored.run()
        hub.clock.set(90 * DAY_S)
        for step, device in enumerate(devices, 1):
            device.survives(step)
            assert sorted(states_of(hub, f"plant/{device.name}").values()) == ["current", "replaced"]
        hub.clock.set(120 * DAY_S)
        assert stored.run()


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
