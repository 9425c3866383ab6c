"""One hub with a folder of its own and any free ports, its certificates, and its HTTP API."""
import json
import os
import ssl
import subprocess
import time
import urllib.error
import urllib.request
from pathlib import Path
from typing import Any, Self

from rig.direct_http import open_url
from rig.process import Failed, output_of, require, wait_until
from rig.report import Json


class Certificates:
    """A CA, a server and a device certificate made by the program itself."""

    def __init__(self, program: str, folder: str | Path) -> None:
        self.dir = Path(folder) / "certs"
        for words in ("init", "issue-server --name localhost --name 127.0.0.1", "issue-device --id dev7"):
            output_of(program, "cert", *words.split(), "--dir", self.dir)
        self.ca = str(self.dir / "ca.crt")
        self.server = (str(self.dir / "server.crt"), str(self.dir / "server.key"))
        self.device = (str(self.dir / "devices/dev7.crt"), str(self.dir / "devices/dev7.key"))


class Api:
    """The HTTP API of a hub at self.api."""
    api: str
    context: ssl.SSLContext | None = None  # of TLS, if it is https

    def token(self) -> str | None:
        """The one of this start; none where the API asks for none."""
        return None

    def headers(self) -> dict[str, str]:
        token = self.token()
        return {"Authorization": "Bearer " + token} if token else {}

    def get(self, path: str) -> tuple[int, Any]:
        try:
            request = urllib.request.Request(self.api + path, headers=self.headers())
            with open_url(request, timeout=40, context=self.context) as answer:
                text = answer.read().decode()
                return answer.status, json.loads(text) if not path.startswith("/metrics") else text
        except urllib.error.HTTPError as error:
            return error.code, json.loads(error.read().decode() or "{}")
        except OSError:
            return 0, {}

    def read(self, path: str) -> Any:
        """A GET that must succeed."""
        status, answer = self.get(path)
        require(status == 200, f"GET {self.api}{path}: {status or 'no answer'} {answer}")
        return answer

    def post(self, path: str, body: object) -> tuple[int, Any]:
        return self.send("POST", path, body)

    def send(self, method: str, path: str, body: object) -> tuple[int, Any]:
        """`body` is sent as JSON, or as it is when it is bytes."""
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        request = urllib.request.Request(self.api + path, data, {"Content-Type": "application/json", **self.headers()},
                                         method=method)
        try:
            with open_url(request, timeout=40, context=self.context) as answer:
                return answer.status, json.loads(answer.read())
        except urllib.error.HTTPError as error:
            return error.code, json.loads(error.read().decode() or "{}")
        except OSError:
            return 0, {}

    def metrics(self) -> dict[str, float]:
        """Every sample of /metrics by its name with labels."""
        lines = [line for line in self.read("/metrics").splitlines() if line and not line.startswith("#")]
        return {line.rsplit(" ", 1)[0]: float(line.rsplit(" ", 1)[1]) for line in lines}

    def drain_queue(self, queue: str, wait_s: float = 0) -> list[Any]:
        """Receives and acknowledges everything in the queue; returns the payloads."""
        return [message["payload"] for message in self.drain_messages(queue, wait_s)]

    def drain_messages(self, queue: str, wait_s: float = 0) -> list[Json]:
        """The same, but returns the whole messages."""
        messages: list[Json] = []
        while True:
            status, answer = self.post(f"/v1/queues/{queue}/receive", {"max": 256, "wait_s": wait_s})
            assert status == 200, (status, answer)
            if not answer["messages"]:
                return messages
            messages += answer["messages"]
            receipts = [message["receipt"] for message in answer["messages"]]
            status, answer = self.post(f"/v1/queues/{queue}/ack", {"receipts": receipts})
            assert status == 200 and not answer["failed"], (status, answer)


def findings(log: Path) -> list[str]:
    """What sanitizers and failed checks left in the log of a process, whose end nobody may have seen."""
    words = ("ERROR: AddressSanitizer", "ERROR: LeakSanitizer", "WARNING: ThreadSanitizer", "runtime error:",
             "check failed:")
    text = log.read_text() if log.exists() else ""
    return [line[:300] for line in text.splitlines()
            if any(word in line for word in words) or line.split(" ", 2)[1:2] == ["critical"]]


class Hub(Api):
    """`with Hub(program, folder) as hub`: it serves in the block and is stopped at its end.

    Its limits are the product's defaults. Each key of `config` replaces that section of the configuration.
    """

    def __init__(self, program: str, folder: str | Path, rules: list[Json] | None = None,
                 config: Json | None = None) -> None:
        self.program = program
        self.folder = Path(folder)
        self.folder.mkdir(exist_ok=True)
        self.data = self.folder / "data"
        self.rules = self.folder / "rules"
        self.environment = dict(os.environ)
        self.process: subprocess.Popen[bytes] | None = None
        self.certificates: Certificates | None = None
        self.config: Json = {
            "node": {"data_dir": str(self.data)},
            "listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "anonymous": True}],
            "api": {"bind": "127.0.0.1:0"},
        }
        if rules is not None:
            self.rules.mkdir(exist_ok=True)
            (self.rules / "rules.json").write_text(json.dumps(rules))
            self.config["rules_dir"] = str(self.rules)
        self.config.update(config or {})

    def with_tls(self, **options: object) -> Self:
        self.certificates = Certificates(self.program, self.folder)
        self.config["listeners"].append({
            "type": "tls", "bind": "127.0.0.1:0", "anonymous": True,
            "certificate": self.certificates.server[0], "private_key": self.certificates.server[1],
            **options})
        return self

    def __enter__(self) -> Self:
        try:
            return self.start()
        except BaseException:
            if self.process:
                self.kill()
            raise

    def __exit__(self, kind: object, *_: object) -> None:
        try:
            if kind is None:
                code = self.stop()[0]
                reports = findings(self.folder / "log")
                require(code == 0 and not reports, f"the hub ended with {code}: {reports[:20]}")
        finally:
            self.kill()

    def write_config(self) -> Path:
        path = self.folder / "config.json"
        path.write_text(json.dumps(self.config))
        return path

    def spawn(self) -> Self:
        path = self.write_config()
        (self.data / "ports.json").unlink(missing_ok=True)
        with open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen([self.program, "serve", "--config", str(path)], stdout=log, stderr=log,
                                            env=self.environment)
        return self

    def ready(self) -> Self:
        """Waits until what was spawned serves."""
        def listens() -> bool:
            if (code := self._spawned().poll()) is not None:
                raise Failed(f"the hub ended with {code}: " + self.log_text().strip().rpartition("\n")[2])
            return (self.data / "ports.json").exists()
        wait_until("ports.json", listens, 60)
        bound = json.loads((self.data / "ports.json").read_text())

        def first_port(kind: str) -> Any:
            return next((one["port"] for one in bound["listeners"]
                         if one["type"] == kind and "protocol" not in one), None)
        self.tcp, self.tls, self.ws, self.wss = map(first_port, ("tcp", "tls", "ws", "wss"))
        self.api = f"{'http' if self.context is None else 'https'}://127.0.0.1:{bound['api']}"
        wait_until("health", lambda: self.get("/healthz")[0] in (200, 503), 30)
        wait_until("serving", lambda: self.get("/healthz")[1].get("serving"), 60)
        return self

    def start(self) -> Self:
        return self.spawn().ready()

    def _spawned(self) -> subprocess.Popen[bytes]:
        assert self.process, "the hub was never started"
        return self.process

    @property
    def pid(self) -> int:
        return self._spawned().pid

    @property
    def address(self) -> tuple[str, int]:
        return "127.0.0.1", self.tcp

    def stop(self, seconds: float = 8) -> tuple[int, float]:
        """SIGTERM; returns (exit code, seconds it took)."""
        begin = time.monotonic()
        self._spawned().terminate()
        code = self._spawned().wait(seconds + 60)
        return code, time.monotonic() - begin

    def kill(self) -> None:
        self._spawned().kill()
        self._spawned().wait()

    def log_text(self) -> str:
        return (self.folder / "log").read_text()

    def await_logged(self, words: str) -> str:
        """The log, once it has these words. A thread of its own writes it, so a line can come behind an answer."""
        wait_until(f"{words!r} in the log", lambda: words in self.log_text())
        return self.log_text()
