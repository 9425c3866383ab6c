"""A Keycloak server in development mode on loopback, with one realm and its admin API."""
import json
import os
import shutil
import signal
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path
from typing import Any, Self

from rig.direct_http import open_url
from rig.kafka import install
from rig.process import require, wait_until
from rig.report import Json

HOST = "127.0.0.2"  # For a browser this is another site than the hub's.
ADMIN = "admin"


def installed() -> Path:
    pom = Path(__file__).with_name("keycloak-pom.xml")
    folder = install("keycloak", [pom], "mvn", "--batch-mode", "--quiet", "--file", pom.name, "validate",
                     "dependency:unpack")
    return next(folder.glob("target/dependency/keycloak-*"))


class Keycloak:
    """`with Keycloak(folder, port) as server`: it serves in the block, from a copy in `folder`."""

    def __init__(self, folder: Path, port: int) -> None:
        self.folder, self.port = folder, port
        self.url = f"http://{HOST}:{port}"

    def __enter__(self) -> Self:
        shutil.copytree(installed(), self.folder)
        environment = dict(os.environ, KC_BOOTSTRAP_ADMIN_USERNAME=ADMIN, KC_BOOTSTRAP_ADMIN_PASSWORD=ADMIN,
                           DBUS_SYSTEM_BUS_ADDRESS=f"unix:path={self.folder}/no-bus",
                           JAVA_OPTS_APPEND="-XX:TieredStopAtLevel=1")
        log = self.folder / "log"
        with open(log, "w") as output:
            self.process = subprocess.Popen(
                ["sh", self.folder / "bin/kc.sh", "start-dev", f"--http-host={HOST}", f"--http-port={self.port}"],
                stdout=output, stderr=output, env=environment, process_group=0)

        def listens() -> bool:
            require(self.process.poll() is None, f"Keycloak has ended: {log.read_text()[-3000:]}")
            return "Listening on" in log.read_text()
        try:
            wait_until("Keycloak listens", listens, 600, 0.2)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if self.process.poll() is None:
            self.signal(signal.SIGKILL)
        self.process.wait()

    def signal(self, number: int) -> None:
        os.killpg(self.process.pid, number)

    def issuer(self, realm: str) -> str:
        return f"{self.url}/realms/{realm}"

    def token(self, realm: str, **form: str) -> str:
        """An access token, by the grant that `form` describes."""
        return str(self._ask(urllib.request.Request(f"{self.issuer(realm)}/protocol/openid-connect/token",
                                                    urllib.parse.urlencode(form).encode()))["access_token"])

    def admin(self, method: str, path: str, body: Json | None = None) -> Any:
        """`path` is below /admin/realms."""
        token = self.token("master", grant_type="password", client_id="admin-cli", username=ADMIN, password=ADMIN)
        return self._ask(urllib.request.Request(
            f"{self.url}/admin/realms{path}", None if body is None else json.dumps(body).encode(),
            {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}, method=method))

    @staticmethod
    def _ask(request: urllib.request.Request) -> Any:
        try:
            with open_url(request, timeout=120) as answer:
                return json.loads(answer.read() or "null")
        except urllib.error.HTTPError as error:
            require(False, f"{request.full_url}: {error.code} {error.read().decode()}")
