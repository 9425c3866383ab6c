"""The archive of `scripts/package --image`: its own file system, unpacked by umoci, runs as docs/operate/image.md says.

There is no container engine here. The entry point runs as process 1 and as the image's user, with the image's
variables, without capabilities, on a read-only root with one volume, and in a network that has only loopback.
Usage: image_test.py PATH_OF_CAUSEWAY | --archive FILE
"""
import contextlib
import functools
import hashlib
import json
import os
import pathlib
import re
import shlex
import signal
import ssl
import subprocess
import sys
import tarfile
import tempfile
import urllib.error
import urllib.request

from clean_debian import run

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "test/e2e"))
from hub import Hook, open_url, wait_until  # noqa: E402
from own_network import enter_own_network  # noqa: E402
from runner import run_tests, skip  # noqa: E402

ARCHITECTURE = run("dpkg", "--print-architecture").strip()
BYTES_MAX = 100_000_000
PAGE = (ROOT / "docs/operate/image.md").read_text()


class Image:
    def __init__(self, archive, folder):
        self.archive, self.folder, self.layout = archive, folder, folder / "layout"
        with tarfile.open(archive) as tar:
            tar.extractall(self.layout)
        entry = json.loads((self.layout / "index.json").read_text())["manifests"][0]
        self.version = entry["annotations"]["org.opencontainers.image.ref.name"]
        self.config = self.blob(self.blob(entry)["config"])["config"]
        run("umoci", "unpack", f"--image={self.layout}:{self.version}", folder / "bundle")
        self.root = folder / "bundle/rootfs"

    def blob(self, descriptor):
        return json.loads((self.layout / "blobs" / descriptor["digest"].replace(":", "/")).read_text())


class Container:
    """One volume, which begins as a copy of the image's folder, as Docker makes it."""

    def __init__(self, image, name):
        self.image, self.volume, self.starts = image, image.folder / name, 0
        (self.mounted_at,) = image.config["Volumes"]
        run("cp", "-a", f"{image.root}{self.mounted_at}", self.volume)

    def command(self, words, variables=()):
        config = self.image.config
        user, group = config["User"].split(":")
        mounts = ('root=$1; mount --bind $root $root; mount -o remount,bind,ro $root; mount --bind $2 $root$3; '
                  'mount -t proc proc $root/proc; mount -t tmpfs tmpfs $root/dev; '
                  'for name in null urandom; do touch $root/dev/$name; mount --bind /dev/$name $root/dev/$name; done; '
                  'shift 3; exec "$@"')
        return ["unshare", "--mount", "--pid", "--fork", "sh", "-ec", mounts, "sh", self.image.root,
                self.volume, self.mounted_at, "env", "-i", *config["Env"], *variables, "/usr/bin/unshare",
                f"--root={self.image.root}", f"--wd={config['WorkingDir']}", f"--setgid={group}", f"--setuid={user}",
                *words]

    def exec(self, line, status=0):
        return run(*self.command(shlex.split(line)), status=status)

    def type_from_the_page(self, begins):
        """Runs the page's `docker exec` or `docker run` whose causeway command begins so."""
        (line,) = re.findall(rf"(?m)^    docker (?:exec hub|run --rm .*) (causeway {begins}.*)$", PAGE)
        return self.exec(line)

    @contextlib.contextmanager
    def started(self, *variables, ends_by=signal.SIGTERM):
        self.starts += 1
        log = self.image.folder / f"{self.volume.name}-{self.starts}.log"
        with open(log, "w") as output:
            words = self.image.config["Entrypoint"] + self.image.config["Cmd"]
            parent = subprocess.Popen(self.command(words, variables), stdin=subprocess.DEVNULL, stdout=output,
                                      stderr=output, start_new_session=True)
        try:
            wait_until("ready", lambda: re.search(r'(?m)[ "]ready("}|$)', log.read_text()) or parent.poll() is not None,
                       120)
            assert parent.poll() is None
            self.pid = int(run("pgrep", "--parent", str(parent.pid)))
            yield log.read_text()
            os.kill(self.pid, ends_by)
            assert parent.wait(60) == 0 or ends_by == signal.SIGKILL
        except BaseException:
            print(log.read_text())
            raise
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(parent.pid, signal.SIGKILL)
            parent.wait()

    def mqtt(self, program, line, status=0):
        return run(f"mosquitto_{program}", "-h", "localhost", "-p", "8883", "--cafile", self.volume / "certs/ca.crt",
                   *shlex.split(line), status=status)

    def get(self, path, token=None):
        context = ssl.create_default_context(cafile=self.volume / "certs/ca.crt")
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        try:
            answer = open_url(urllib.request.Request(f"https://localhost:8080{path}", headers=headers), 60, context)
            return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refusal:
            return refusal.code, ""


def login(said, user):
    return f"-u {user} -P " + re.search(rf" {user}  password (\S+)", said)[1]


def it_is_small_and_has_one_volume(image):
    files = [path for path in image.root.rglob("*") if not path.is_symlink()]
    unpacked = sum(path.stat().st_size for path in files)
    print(f"{image.archive.stat().st_size / 1e6:.0f} MB, and {unpacked / 1e6:.0f} MB unpacked")
    assert image.archive.stat().st_size <= BYTES_MAX and unpacked <= BYTES_MAX
    assert image.config["User"] == "65532:65532" and list(image.config["Volumes"]) == ["/var/lib/causeway"]
    assert [path for path in files if path.stat().st_uid != 0] == [image.root / "var/lib/causeway"]
    assert not [path for path in files if path.stat().st_mode & 0o6022]
    assert (image.root / "etc/ssl/certs/ca-certificates.crt").read_text().count("BEGIN CERTIFICATE") > 100
    # A newer GCC on this machine has libraries of the same names.
    if (image.root / "etc/debian_version").read_text() == pathlib.Path("/etc/debian_version").read_text():
        for name, package in (("libstdc++.so.6", "libstdc++6"), ("libgcc_s.so.1", "libgcc-s1")):
            (library,) = image.root.rglob(name)
            sums = run("dpkg-query", "--control-show", f"{package}:{ARCHITECTURE}", "md5sums")
            assert hashlib.md5(library.read_bytes()).hexdigest() in sums, library
    (for_docker,) = json.loads((image.layout / "manifest.json").read_text())
    assert for_docker["RepoTags"] == [f"causeway:{image.version}"]
    for blob in (for_docker["Config"], *for_docker["Layers"]):
        assert blob.endswith(hashlib.sha256((image.layout / blob).read_bytes()).hexdigest())


def without_a_configuration_it_is_closed_and_logs_no_credentials(image):
    hub = Container(image, "plain")
    with hub.started("CAUSEWAY_INIT_HOST=hub.example.com,10.0.0.5") as said:
        status = pathlib.Path(f"/proc/{hub.pid}/status").read_text()
        assert "Uid:\t65532\t65532" in status and "CapEff:\t0000000000000000" in status, status
        assert re.search(r"(?m)^NSpid:.*\t1$", status), status
        assert re.search(r"(?m)^\S+ / \S+ ro,", pathlib.Path(f"/proc/{hub.pid}/mounts").read_text())
        assert set(re.findall(r"\S+:\d+", run("ss", "-Hltn"))) == {"0.0.0.0:8080", "0.0.0.0:8883"}
        assert "cw_" not in said and "cwp_" not in said and "causeway token create admin" in said, said
        device = "-u dev1 -P " + re.search(r"cwp_[\w-]+", hub.type_from_the_page("device rotate"))[0]
        token = hub.type_from_the_page("token create").strip()
        hub.mqtt("pub", f"{device} -q 1 -t devices/dev1/up -m hello")
        for wrong in ("", "-u dev1", "-u dev1 -P guess"):
            assert "Refused" in hub.mqtt("pub", f"{wrong} -t devices/dev1/up -m hello", status=None)
        assert hub.get("/v1/devices")[0] == hub.get("/metrics")[0] == 401 and hub.get("/v1/tokens", token)[0] == 200
        assert "<title>" in hub.get("/")[1]
        code, log = hub.get("/v1/log", token)
        assert code == 200 and "ready" in log and token not in log and "cwp_" not in log
        names = run("openssl", "x509", "-noout", "-ext", "subjectAltName", "-in", hub.volume / "certs/server.crt")
        assert "DNS:hub.example.com, IP Address:10.0.0.5" in names, names
    with hub.started("CAUSEWAY__LOG_FORMAT=json") as said:
        assert all(map(json.loads, said.splitlines())) and "cwp_" not in said and token not in said
        hub.mqtt("pub", f"{device} -q 1 -t devices/dev1/up -m hello")
        assert hub.get("/v1/tokens", token)[0] == 200
        for command, user in (("device add", "dev2"), ("device rotate", "dev1")):
            password = re.search(r"cwp_[\w-]+", hub.type_from_the_page(command))[0]
            wait_until("the new password", lambda: not hub.mqtt("pub", f"-u {user} -P {password} -t a -n", None), 60, 1)
        hub.type_from_the_page("cert issue-server")


def it_does_the_job_of_the_readme(image):
    hub = Container(image, "plant")
    said = hub.type_from_the_page("init")
    device, app = login(said, "7"), login(said, "apps/app1") + " -i app -c -q 1 -t 'alarm/#'"
    with hub.started(ends_by=signal.SIGKILL):
        hub.type_from_the_page("rules apply")
        hub.mqtt("sub", f"{app} -E")
        hub.mqtt("pub", f"""{device} -q 1 -t plant/7/up -m '{{"temp":31}}'""")
    hook = Hook(port=8099)
    with hub.started():
        assert hub.mqtt("sub", f"{app} -v -C 1 -W 60").startswith('alarm/7 {"device":"7","t":31,')
        assert '"t":31' in hub.exec("causeway queue receive alarms --max 10 --wait 10s")
        assert wait_until("the sink", lambda: hook.calls, 60)[0][:2] == (
            "/hook/hot/7", '{"device":"7","text":"7 is at 31 degrees"}')
        hub.exec("causeway rules test /usr/share/causeway/examples/rules")
        assert json.loads(hub.get("/healthz")[1])["status"] == "ok"


def rules_know_the_time_zones(image):
    hub = Container(image, "zones")
    (hub.volume / "zone.json").write_text(json.dumps({
        "id": "zone", "sql": "SELECT format_date('second', 'Asia/Tokyo', '%H', 0) AS hour FROM 'a'",
        "actions": [{"queue": {"name": "q"}}],
        "tests": [{"topic": "a", "payload": {}, "expect": [{"action": "queue", "body": {"hour": "09"}}]}]}))
    hub.exec("causeway rules test .")


def a_volume_of_another_user_is_named(image):
    hub = Container(image, "foreign")
    os.chown(hub.volume, 0, 0)
    said = hub.exec(shlex.join(image.config["Entrypoint"] + image.config["Cmd"]), status=2)
    assert "/var/lib/causeway cannot be written by user 65532" in said, said


def main():
    if os.geteuid() != 0:
        skip("only root can become the image's user")
    if sys.argv[1] != "--archive":  # Missing tools are installed while there is a network.
        with tempfile.TemporaryDirectory(prefix="causeway-image-") as folder:
            run(ROOT / "scripts/package", "--image", "--from", sys.argv[1], "--output", folder)
            return subprocess.run([sys.executable, __file__, "--archive", *pathlib.Path(folder).iterdir()]).returncode
    enter_own_network()
    with tempfile.TemporaryDirectory(prefix="causeway-image-") as folder:
        image = Image(pathlib.Path(sys.argv[2]), pathlib.Path(folder))
        run_tests([functools.wraps(test)(functools.partial(test, image)) for test in (
            it_is_small_and_has_one_volume, without_a_configuration_it_is_closed_and_logs_no_credentials,
            it_does_the_job_of_the_readme, rules_know_the_time_zones, a_volume_of_another_user_is_named)])


if __name__ == "__main__":
    sys.exit(main())
