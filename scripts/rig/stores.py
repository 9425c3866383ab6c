"""Real servers for the sinks that speak HTTP: InfluxDB 1, VictoriaMetrics, and MinIO and SeaweedFS as S3.

Each listens on 127.0.0.1 only, reports to nobody, and has the same ports and data at each start.
"""
import base64
import copy
import json
import os
import signal
import ssl
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path
from typing import Any, Callable, Self
from xml.etree import ElementTree

from rig.direct_http import open_url
from rig.kafka import install
from rig.process import output_of, require, wait_until
from rig.report import Json

MINIO = "minio-server=2025.01.20.14.49.07"
SEAWEEDFS = "seaweedfs=4.18"


class Store:
    """`with Kind(folder, new_port) as server`: it serves in the block, over TLS if it has a certificate and key."""
    ready_path = "/ping"

    def __init__(self, folder: str | Path, new_port: Callable[[], int], tls: tuple[str, str] | None = None) -> None:
        self.folder, self.tls = Path(folder).resolve(), tls
        self.folder.mkdir(parents=True, exist_ok=True)
        self.ports = [new_port() for _ in range(8)]
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.ports[0]}"
        self.secret = os.urandom(16).hex()
        self.headers: dict[str, str] = {}
        self.process: subprocess.Popen[bytes] | None = None

    def command(self) -> list[object]:
        raise NotImplementedError

    def prepare(self) -> None:
        """After the first start."""

    def ask(self, url: str, body: bytes | None = None) -> tuple[int, bytes]:
        """The status is 0 without an answer. Whatever certificate the server has is taken."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        try:
            with open_url(urllib.request.Request(url, body, self.headers), 120, context) as answer:
                return answer.status, answer.read()
        except urllib.error.HTTPError as error:
            return error.code, error.read()
        except OSError as error:
            return 0, str(error).encode()

    def read(self, path: str, body: bytes | None = None) -> bytes:
        status, answer = self.ask(self.url + path, body)
        require(200 <= status < 300, f"{path}: {status} {answer[:500]!r}")
        return answer

    def start(self) -> Self:
        with open(self.folder / "log", "a") as log:
            process = self.process = subprocess.Popen(
                [str(word) for word in self.command()], cwd=self.folder, stdout=log, stderr=log,
                env={"PATH": os.environ["PATH"], "HOME": str(self.folder)})

        def serves() -> bool:
            require(process.poll() is None, f"the server ended: {(self.folder / 'log').read_text()[-2000:]}")
            return 200 <= self.ask(self.url + self.ready_path)[0] < 500
        wait_until(type(self).__name__, serves, 120, 0.1)
        return self

    def send_signal(self, number: int) -> None:
        assert self.process, "the server was never started"
        self.process.send_signal(number)

    def kill(self, number: int = signal.SIGKILL) -> None:
        if self.process:
            self.send_signal(number)
            self.process.wait()

    def __enter__(self) -> Self:
        try:
            self.start().prepare()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()


class InfluxDb(Store):
    """It has the database `plant`, to which the user `causeway` may write with `secret` as the password."""
    body_bytes_max = 25_000_000

    def command(self) -> list[object]:
        certificate, key = self.tls or ("", "")
        (self.folder / "influxdb.conf").write_text(f"""reporting-enabled = false
            bind-address = "127.0.0.1:{self.ports[1]}"
            [meta]
            dir = "{self.folder}/meta"
            [data]
            dir = "{self.folder}/data"
            wal-dir = "{self.folder}/wal"
            [monitor]
            store-enabled = false
            [http]
            bind-address = "127.0.0.1:{self.ports[0]}"
            auth-enabled = true
            max-body-size = {self.body_bytes_max}
            https-enabled = {json.dumps(bool(self.tls))}
            https-certificate = "{certificate}"
            https-private-key = "{key}"
            """)
        return ["influxd", "-config", "influxdb.conf"]

    def start(self) -> Self:
        """InfluxDB 1.6 cuts a torn write off its log, but goes on at the former end, and its next crash loses all
        that follows the gap. So after a kill it first repairs the log at a port to which nobody writes."""
        if self.process:
            aside = copy.copy(self)
            aside.ports, aside.url = self.ports[2:], self.url.replace(f":{self.ports[0]}", f":{self.ports[2]}")
            Store.start(aside).kill()
        return super().start()

    def prepare(self) -> None:
        self.query("CREATE USER admin WITH PASSWORD 'admin' WITH ALL PRIVILEGES")
        self.headers = {"Authorization": "Basic " + base64.b64encode(b"admin:admin").decode()}
        self.query(f"CREATE DATABASE plant; CREATE USER causeway WITH PASSWORD '{self.secret}'; "
                   "GRANT WRITE ON plant TO causeway")

    def query(self, statements: str, database: str = "plant") -> list[Json]:
        """The rows, each with its measurement as "", its tags in "tags", and without the fields that it lacks."""
        form = urllib.parse.urlencode({"q": statements, "db": database, "epoch": "ns"})
        results = json.loads(self.read("/query", form.encode()))["results"]
        require(not any("error" in result for result in results), f"{statements}: {results}")
        return [{"": series.get("name"), "tags": {name: tag for name, tag in series.get("tags", {}).items() if tag},
                 **{name: value for name, value in zip(series["columns"], row) if value is not None}}
                for result in results for series in result.get("series", []) for row in series["values"]]

    def points(self, database: str = "plant") -> list[Json]:
        return sorted(self.query("SELECT * FROM /./ GROUP BY *", database), key=lambda row: int(row["time"]))


class VictoriaMetrics(Store):
    def command(self) -> list[object]:
        return ["victoria-metrics", "-storageDataPath=data", f"-httpListenAddr=127.0.0.1:{self.ports[0]}"]

    def series(self) -> list[Any]:
        """Each with "metric", "values" and "timestamps". What was written shows a moment later."""
        self.read("/internal/force_flush")
        return [json.loads(line) for line in self.read("/api/v1/export", b'match[]={__name__!=""}').splitlines()]


class Buckets(Store):
    """A server of S3 whose `bucket` anybody may read."""
    bucket = ""
    access_key = "AKIAPLANT"

    def keys(self) -> list[str]:
        listing = ElementTree.fromstring(self.read(f"/{self.bucket}?list-type=2&max-keys=10000"))
        require(listing.findtext("{*}IsTruncated") == "false", "there are too many objects")
        return [key.text or "" for key in listing.findall("{*}Contents/{*}Key")]

    def content(self, key: str) -> bytes:
        """Just after a start, the server has not found its volumes yet."""
        url = f"{self.url}/{self.bucket}/{urllib.parse.quote(key)}"
        return bytes(wait_until(key, lambda: (answer := self.ask(url))[0] == 200 and answer[1], 60, 0.2))


class Minio(Buckets):
    """It is installed with micromamba."""
    ready_path = "/minio/health/cluster"

    def command(self) -> list[object]:
        home = install(MINIO.replace("=", "-"), [], "micromamba", "create", "--yes", "--quiet", "--prefix", "./env",
                       "--channel", "conda-forge", MINIO)
        return ["env", f"MINIO_ROOT_USER={self.access_key}", f"MINIO_ROOT_PASSWORD={self.secret}", "MINIO_UPDATE=off",
                "MINIO_BROWSER=off", home / "env/bin/minio", "server", "data",
                "--address", f"127.0.0.1:{self.ports[0]}"]

    def use_new_bucket(self, name: str) -> None:
        self.bucket = name
        policy = {"Version": "2012-10-17", "Statement": [{
            "Effect": "Allow", "Principal": "*", "Action": ["s3:GetObject", "s3:ListBucket"],
            "Resource": [f"arn:aws:s3:::{name}", f"arn:aws:s3:::{name}/*"]}]}
        for query, body in ("", ""), ("?policy=", json.dumps(policy)):
            output_of("curl", "-fsS", "--noproxy", "*", "-X", "PUT", "--aws-sigv4", "aws:amz:us-east-1:s3",
                      "-u", f"{self.access_key}:{self.secret}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                      "-d", body, f"{self.url}/{name}{query}")


class SeaweedFs(Buckets):
    """It has `bucket`, also as a host below localhost. Anybody may read, but only `access_key` may write.

    It is installed with micromamba. After each start it holds back writes for about 20 s.
    """
    ready_path = "/status"

    def command(self) -> list[object]:
        home = install(SEAWEEDFS.replace("=", "-"), [], "micromamba", "create", "--yes", "--quiet", "--prefix", "./env",
                       "--channel", "conda-forge", SEAWEEDFS)
        (self.folder / "s3.json").write_text(json.dumps({"identities": [
            {"name": "anonymous", "actions": ["Read", "List"]},
            {"name": "causeway", "actions": ["Write"],
             "credentials": [{"accessKey": self.access_key, "secretKey": self.secret}]}]}))
        ports = [f"{part}.port{kind}" for kind in ("", ".grpc") for part in ("s3", "filer", "master", "volume")]
        return [home / "env/bin/weed", "server", "-dir=.", "-ip=127.0.0.1", "-master.telemetry=false",
                *(f"-{name}={port}" for name, port in zip(ports, self.ports)),
                "-master.electionTimeout=300ms", "-master.volumeSizeLimitMB=64", "-volume.max=100",
                "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock", "-s3", "-s3.localSocket=s3.sock",
                "-s3.port.iceberg=0", "-s3.config=s3.json", "-s3.domainName=localhost",
                *([f"-s3.cert.file={self.tls[0]}", f"-s3.key.file={self.tls[1]}"] if self.tls else [])]

    def prepare(self) -> None:
        self.use_new_bucket("plant")

    def use_new_bucket(self, name: str) -> None:
        self.bucket, self.headers = name, {"Content-Type": ""}
        status, answer = self.ask(f"http://127.0.0.1:{self.ports[1]}/buckets/{name}/", b"")
        require(status == 201, f"no bucket: {status} {answer!r}")

    def __exit__(self, *_: object) -> None:
        self.kill()
        for part, port in zip(("s3", "filer", "master", "volume"), self.ports[4:]):
            Path(f"/tmp/seaweedfs-{part}-grpc-{port}.sock").unlink(missing_ok=True)  # No flag moves these.
