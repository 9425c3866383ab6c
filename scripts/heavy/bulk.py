"""The bulk of the load: short runs of `causeway bench`, each with one size of payload and at one node.

The generator does not connect again when its node goes away, and short runs make up for that. Their messages are
counted, but only those of heavy/devices.py are judged.
"""
import random
import threading

from heavy.nodes import Nodes
from rig.load import run_load
from rig.report import Json

PAYLOAD_BYTES_MAX = (1 << 20) - 64  # The rest of limits.packet_bytes_max is for the head of the packet.
# For each size of payload, how many messages a publisher keeps unanswered.
IN_FLIGHT = {0: 64, 200: 64, 4000: 8, 65536: 1, PAYLOAD_BYTES_MAX: 1}
PUBLISHERS = 16
ROUND_S = 2
TOPIC = "bulk/%i"


class Bulk:
    def __init__(self, nodes: Nodes, program: str, seed: int) -> None:
        self.nodes, self.program, self.random = nodes, program, random.Random(f"{seed}/bulk")
        self.capacity: dict[int, float] = {}  # messages a second, by the size of their payload
        self.acknowledged = self.acknowledged_bytes = 0
        self.hurried = False  # It sends only the size of payload that fills the log fastest.
        self.problem: str | None = None
        self._over = threading.Event()
        self._thread: threading.Thread | None = None

    def measure(self) -> None:
        """Finds out how much the healthy cluster takes on this machine."""
        for size in IN_FLIGHT:
            self.capacity[size] = max(1.0, self._round(size, 0)["per_s"])

    def start(self, share: float) -> None:
        """From now on it offers this share of what was measured."""
        self._thread = threading.Thread(target=self._run, args=(share,), daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._over.set()
        if self._thread:
            self._thread.join()

    def _run(self, share: float) -> None:
        try:
            while not self._over.is_set():
                for size in self.random.sample(list(IN_FLIGHT), len(IN_FLIGHT)):
                    if not self._over.wait(0.05):
                        size = max(IN_FLIGHT, key=lambda one: one * self.capacity[one]) if self.hurried else size
                        self._round(size, share * self.capacity[size])
        except Exception as problem:  # The main thread reports it.
            self.problem = f"the bulk load: {problem!r}"

    def _round(self, size: int, rate: float) -> Json:
        node = self.random.choice(self.nodes.well() or self.nodes.all)
        done: Json = run_load(self.program, "pub", node.address, may_lose=True, mqtt=5, connections=PUBLISHERS,
                              topic=TOPIC, payload=size, inflight=IN_FLIGHT[size], rate=rate, duration=ROUND_S,
                              warmup=0, drain=1, connect_timeout=2)["publish"]
        self.acknowledged += done["acknowledged"]
        self.acknowledged_bytes += done["acknowledged"] * size
        return done
