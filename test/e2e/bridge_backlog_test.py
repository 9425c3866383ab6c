"""A bridge is cut off for many messages. It then delivers them all in order, and its memory stays flat.

Usage: bridge_backlog_test.py PATH_OF_CAUSEWAY COUNT

The hub has the product's default limits.
"""
import subprocess
import sys
import tempfile
import threading
import time

from hub import wait_until
from bridge_rig import Line, bridge, publish_numbers
from ports import reserved_port
from rig.hub import Hub
from rig.mosquitto import Mosquitto
from rig.process import resident_bytes
from runner import run_tests
from sink_rig import await_sink

PROGRAM, COUNT = sys.argv[1], int(sys.argv[2])
WARM = min(COUNT, 2_000_000)  # By then the store's write buffers have their size.
GROWTH_MAX = 128 << 20  # mostly the store's cache, which only reading fills
DEVICES = 16


class Memory(threading.Thread):
    """The most anonymous memory that the process has had."""

    def __init__(self, pid):
        super().__init__(daemon=True)
        self.pid, self.peak, self.ended = pid, 0, threading.Event()
        self.start()

    def run(self):
        while not self.ended.wait(0.1):
            self.peak = max(self.peak, resident_bytes(self.pid, "RssAnon"))


def topic_of(n):
    return f"plant/line/{n % DEVICES}"  # They are in one set, so that all have one order.


def test_a_long_outage():
    with Mosquitto(reserved_port(), "max_queued_messages 0", "max_inflight_messages 1000",
                   "log_type subscribe") as broker, tempfile.TemporaryDirectory() as folder:
        line = Line(broker)
        with Hub(PROGRAM, folder, [bridge(line.port, out=[{"filter": "plant/#"}])]) as hub:
            memory, began = Memory(hub.pid), time.monotonic()
            publish_numbers(hub, topic_of, range(WARM))
            warm = memory.peak
            publish_numbers(hub, topic_of, range(WARM, COUNT))
            said = await_sink(hub, "up", lambda said: said["state"] == "failing")
            assert said["backlog"] == COUNT, said
            filled, healed = memory.peak, time.monotonic()
            # With -W it ends when messages are missing.
            words = ["mosquitto_sub", "-h", "127.0.0.1", "-p", broker.tcp, "-t", "plant/#", "-C", COUNT, "-W", 1800]
            with subprocess.Popen(map(str, words), stdout=subprocess.PIPE) as reader:
                try:
                    wait_until("the subscription", lambda: "plant/#" in broker.log_text())
                    with line:
                        arrived = 0
                        for arrived, payload in enumerate(reader.stdout, 1):
                            assert int(payload) == arrived - 1, f"{payload} came as number {arrived - 1}"
                        assert arrived == COUNT, arrived
                        said = await_sink(hub, "up", lambda said: said["backlog"] == 0)
                finally:
                    reader.kill()
            memory.ended.set()
            assert (said["delivered"], said["dead_lettered"]) == (COUNT, 0), said
            print(f"        {COUNT} messages: stored in {healed - began:.0f} s, delivered in "
                  f"{time.monotonic() - healed:.0f} s; at most {warm >> 20} MiB up to {WARM}, {filled >> 20} MiB up to "
                  f"the last, {memory.peak >> 20} MiB until all were delivered")
            assert memory.peak - warm <= GROWTH_MAX


if __name__ == "__main__":
    run_tests([test_a_long_outage])
