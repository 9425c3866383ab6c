"""The archive of `scripts/package --image` under runc, the runtime below Docker and containerd.

umoci makes the bundle of the image's own settings. As with `docker run --read-only --cap-drop ALL -v`, it gets a
read-only root, no capabilities and a volume. Its network has only loopback.
Usage: runc_test.py PATH_OF_CAUSEWAY
"""
import contextlib
import functools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from clean_debian import run

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "test/e2e"))
from hub import wait_until  # noqa: E402
from runner import run_tests, skip  # noqa: E402

VOLUME = "/var/lib/causeway"
NAME = f"causeway-test-{os.getpid()}"


class Bundle:
    def __init__(self, program, folder):
        self.folder, self.bundle, layout = folder, folder / "bundle", folder / "layout"
        self.runc = ["runc", f"--root={folder}/state"]
        run(ROOT / "scripts/package", "--image", "--from", program, "--output", folder)
        shutil.unpack_archive(next(folder.glob("*.oci.tar")), layout)
        run("umoci", "unpack", f"--image={layout}:{run('umoci', 'ls', '--layout', layout).strip()}", self.bundle)
        self.spec = json.loads((self.bundle / "config.json").read_text())
        self.spec["root"]["readonly"] = True
        self.spec["process"].update(terminal=False, capabilities={}, rlimits=[])

    def command(self, mount, **process):
        mounts = [one for one in self.spec["mounts"] if one["destination"] != mount["destination"]]
        (self.bundle / "config.json").write_text(json.dumps(
            self.spec | {"mounts": [*mounts, mount], "process": self.spec["process"] | process}))
        return [*self.runc, "run", "--bundle", self.bundle, NAME]

    def refusal(self):
        """Why runc starts no container here, or nothing. It tries the machine's `true`, not the image's program."""
        mount = {"destination": "/true", "source": shutil.which("true"), "options": ["bind", "ro"]}
        done = subprocess.run(self.command(mount, args=["/true"]), stdin=subprocess.DEVNULL, capture_output=True,
                              text=True)
        return done.stderr.strip() if "runc run failed" in done.stderr else ""

    @contextlib.contextmanager
    def started(self, volume, groups=()):
        """Yields what it has printed."""
        self.volume, log = volume, self.folder / "log"
        command = self.command({"destination": VOLUME, "source": str(volume), "options": ["bind"]},
                               user=self.spec["process"]["user"] | {"additionalGids": groups})
        with open(log, "w") as output:
            runc = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        try:
            wait_until("ready", lambda: re.search(r"(?m) ready$", log.read_text()) or runc.poll() is not None, 120)
            assert runc.poll() is None
            self.pid = json.loads(run(*self.runc, "state", NAME))["pid"]
            yield log.read_text()
            run(*self.runc, "kill", NAME, self.spec["annotations"]["org.opencontainers.image.stopSignal"])
            assert runc.wait(60) == 0
        except BaseException:
            print(log.read_text())
            raise
        finally:
            run(*self.runc, "delete", "--force", NAME, status=None)
            runc.wait()

    def exec(self, line):
        return run(*self.runc, "exec", NAME, *line.split())

    def mqtt(self, program, line):
        return run("nsenter", f"--target={self.pid}", "--net", f"mosquitto_{program}", "-h", "localhost", "-p", "8883",
                   "--cafile", self.volume / "certs/ca.crt", "-q", "1", "-t", "devices/dev1/up", *line.split())


def logins(hub, log):
    """Runs the commands of the first start's log, and returns the options of the device and of the app."""
    said = "".join(map(hub.exec, re.findall(r"(?m)^    (causeway .*)$", log)))
    return [f"-u {user} -P {password}"
            for user, password in zip(("dev1", "apps/app1"), re.findall(r"cwp_[\w-]+", said), strict=True)]


def give_to_group(volume, group):
    """What the kubelet does at each mount for a pod with an fsGroup and no fsGroupChangePolicy."""
    for path in [volume, *volume.rglob("*")]:
        if not path.is_symlink():
            os.chown(path, -1, group)
            path.chmod(path.stat().st_mode | (0o2770 if path.is_dir() else 0o660))


def it_serves_and_keeps_its_data(hub):
    volume = hub.folder / "docker"
    run("cp", "-a", f"{hub.bundle}/rootfs{VOLUME}", volume)
    with hub.started(volume) as said:
        status = pathlib.Path(f"/proc/{hub.pid}/status").read_text()
        for line in ("Uid:\t65532\t65532", "CapBnd:\t0000000000000000", "NoNewPrivs:\t1"):
            assert line in status, status
        device, app = logins(hub, said)
        hub.mqtt("pub", f"{device} -r -m hello")
        assert "dev1" in hub.exec("causeway device list")
    with hub.started(volume):
        assert hub.mqtt("sub", f"{app} -C 1 -W 60") == "hello\n"


def it_starts_again_under_a_plain_fs_group(hub):
    for group in (65532, 2000):
        volume = hub.folder / f"claim-{group}"
        volume.mkdir()
        give_to_group(volume, group)
        with hub.started(volume, [group]) as said:
            device, app = logins(hub, said)
            hub.mqtt("pub", f"{device} -r -m hello")
        give_to_group(volume, group)
        with hub.started(volume, [group]) as again:
            assert " error " not in again  # as when it falls back on the copies of its last good start
            assert hub.mqtt("sub", f"{app} -C 1 -W 60") == "hello\n"
            assert "cwp_" in hub.exec("causeway device add devices/dev2 --generate-password")
            assert "dev2" in hub.exec("causeway device list --token @admin-token")
            hub.exec("causeway cert issue-server --dir certs --force --name hub.example.com --name localhost")


def main():
    if os.geteuid() != 0 or not shutil.which("runc"):
        skip("it needs root, and runc from `scripts/deps packaging`")
    with tempfile.TemporaryDirectory(prefix="causeway-runc-") as folder:
        hub = Bundle(sys.argv[1], pathlib.Path(folder))
        if why := hub.refusal():
            skip(f"this machine lets runc start no container: {why}")
        run_tests([functools.wraps(test)(functools.partial(test, hub))
                   for test in (it_serves_and_keeps_its_data, it_starts_again_under_a_plain_fs_group)])


if __name__ == "__main__":
    main()
