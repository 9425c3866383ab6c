"""An operator who starts one job after another and deletes each when it has finished, and the fleet that answers."""
import json
import struct

from fleet import History
from heavy.devices import SILENCE_S
from raw_client import PUBLISH, packet, text
from rig.process import require
from rig.report import Json
from soak.listeners import PRODUCT, Listeners
from soak.mqtt import RoamingSubscriber
from soak.worker import Unavailable, Worker

DEVICES = 6
JOB: Json = {"product": PRODUCT, "tags": {"takes": "jobs"}, "command": "restart", "stages": [50, 100]}


class Answerer(RoamingSubscriber):
    """It logs in with its certificate. If an answer is lost, the request comes again on the next connection."""

    def __init__(self, listeners: Listeners, number: int) -> None:
        key = listeners.register(f"meter{number}", takes="jobs")
        super().__init__(key, listeners.cluster.addresses(number), History(), f"{key}/$commands/+/request", 1,
                         silence_s=SILENCE_S)
        self.over("tls", listeners.tls(key))
        self.packet_id = 1

    def number_of(self, properties: bytes, payload: bytes) -> int:
        """Answers the request, and returns the number of its job."""
        request = json.loads(payload)
        self.packet_id = self.packet_id % 65535 + 1
        self.socket.sendall(packet(PUBLISH << 4 | 2, text(f"{self.name}/$commands/{request['id']}/succeeded")
                                   + struct.pack(">HB", self.packet_id, 0) + b"{}"))
        return int(request["payload"]["n"])


class Jobs(Worker):
    """A step succeeds when a job has finished and is deleted, so `steps` is the number of the present job."""
    pause_s = 1

    def __init__(self, listeners: Listeners) -> None:
        super().__init__("jobs")
        self.api = listeners.api()
        self.fleet = [Answerer(listeners, number) for number in range(1, DEVICES + 1)]
        self.started = self.finished = -1  # the last job that has

    def start(self) -> None:
        for device in self.fleet:
            device.start()
        super().start()

    def step(self) -> None:
        number, path = self.steps, f"/v1/jobs/round-{self.steps}"
        require(not (problems := [f"{one.name}: {one.problem}" for one in self.fleet if one.problem]), str(problems))
        if self.started < number:
            self.api.ask("PUT", path, {**JOB, "payload": {"n": number}})
            self.started = number
        if self.finished < number:
            job = self.api.ask("GET", path)
            if job["state"] in ("choosing", "running"):
                raise Unavailable(f"it has not finished: {job}")
            self.finished = number
            reached = sum(number in device.delivered for device in self.fleet)
            require(job["state"] == "finished" and job["devices"]["all"] == job["devices"]["succeeded"] == reached
                    == DEVICES, f"{reached} of {DEVICES} devices have got the command, and the job says {job}")
        self.api.ask("DELETE", path, also=(404,))  # An earlier try may have deleted it.

    def stop(self) -> None:
        super().stop()
        for device in self.fleet:
            device.running = False
