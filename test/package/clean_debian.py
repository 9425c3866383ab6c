"""A Debian with its base packages only, booted with systemd in namespaces of its own, where there is only loopback.

The system and what apt has downloaded for it are kept in ~/.cache/causeway/debian; each test works on a copy.
"""
import contextlib
import fcntl
import os
import pathlib
import platform
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))
from hub import wait_until  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "causeway/debian"
SUITE = platform.freedesktop_os_release().get("VERSION_CODENAME")  # of this machine
ENVIRONMENT = {"PATH": "/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "LANG": "C.UTF-8",
               "DEBIAN_FRONTEND": "noninteractive"}


def run(*command, status=0, timeout=1200, **options):
    """What it printed. Fails unless it ends with `status`; None: with any."""
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace", timeout=timeout, **options)
    assert status in (None, done.returncode), f"{command} ended with {done.returncode}:\n{done.stdout}"
    return done.stdout


def can_boot():
    return os.geteuid() == 0 and subprocess.run(["unshare", "--mount", "--net", "--pid", "true"]).returncode == 0


def bootstrap(suite):
    base = CACHE / suite
    if not base.exists():
        mirrors = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", f"Codename: {SUITE}")
        assert mirrors.split(), f"apt knows no mirror of Debian {SUITE}: run apt-get update"
        fresh = tempfile.mkdtemp(prefix="unfinished-", dir=CACHE)
        os.chmod(fresh, 0o755)
        run("unshare", "--mount", "debootstrap", "--variant=minbase", "--include=systemd-sysv", suite, fresh,
            mirrors.split()[0])
        run("chroot", fresh, "apt-get", "clean")
        os.rename(fresh, base)
    return base


def download(base, needs):
    """Effect: apt can install `needs`, written as a package's Depends, without a network."""
    fetch = ["chroot", base, "apt-get", "satisfy", "--yes", "--download-only", needs]
    environment = {**os.environ, **ENVIRONMENT, "TMPDIR": "/tmp"}
    if subprocess.run(fetch, capture_output=True, env=environment).returncode != 0:
        shutil.copy("/etc/resolv.conf", base / "etc/resolv.conf")
        run("chroot", base, "apt-get", "update", env=environment)
        run(*fetch, env=environment)


@contextlib.contextmanager
def own_cgroups():
    """The command that starts a container. Where no systemd gives it a control group, it gets one below ours."""
    if os.path.exists("/run/systemd/system"):
        yield ["systemd-nspawn"]
        return
    ours = dict(line.split(":", 2)[1:] for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    trees = [f"/sys/fs/cgroup/{folder}{ours[name]}"
             for folder, name in (("systemd", "name=systemd"), ("unified", ""), ("", "")) if name in ours]
    groups = [f"{tree}/causeway-test-{os.getpid()}" for tree in trees if os.path.exists(f"{tree}/cgroup.procs")]
    try:
        for group in groups:
            os.mkdir(group)
        enter = "".join(f"echo $$ >'{group}/cgroup.procs'; " for group in groups)
        yield ["sh", "-ec", enter + 'exec "$@"', "sh", "systemd-nspawn", "--keep-unit"]
    finally:
        for group in groups:
            for folder, _, _ in os.walk(group, topdown=False):
                os.rmdir(folder)


class Debian:
    def __init__(self, root, needs="", suite=SUITE):
        self.root = root
        self.init = None  # the pid of its systemd
        CACHE.mkdir(parents=True, exist_ok=True)
        with open(CACHE / "lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            base = bootstrap(suite)
            if needs:
                download(base, needs)
            run("cp", "-a", "--reflink=auto", base, root)
        self.write("/etc/apt/apt.conf.d/yes", 'APT::Get::Assume-Yes "true";\nAPT::Keep-Downloaded-Packages "true";\n')
        self.write("/etc/dpkg/dpkg.cfg.d/quick", "force-unsafe-io\n")
        self.write("/etc/hosts", "127.0.0.1 localhost\n")
        self.write("/etc/resolv.conf", "")

    def path(self, name):
        return self.root / name.lstrip("/")

    def write(self, name, text):
        self.path(name).parent.mkdir(parents=True, exist_ok=True)
        self.path(name).write_text(text)

    def sh(self, line, status=0):
        """Runs a line as root types it in /root."""
        assert self.init, "not booted"
        return run("nsenter", "--target", self.init, "--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd",
                   "bash", "-ec", f"cd; {line}", status=status, env=ENVIRONMENT)

    def chroot(self, *words, binds=(), namespaces=()):
        """The command that runs `words` there, without booting. `binds` are pairs of our folder and its place."""
        lines = [["mount", "--bind", self.root, self.root], ["mount", "-t", "proc", "proc", self.path("/proc")]]
        for folder, place in (("/dev", "/dev"), ("/sys", "/sys"), *binds):
            lines += [["mkdir", "-p", self.path(place)], ["mount", "--rbind", folder, self.path(place)]]
        lines.append(["exec", "chroot", self.root, *words])
        return ["unshare", "--mount", *namespaces, "sh", "-ec", "\n".join(shlex.join(map(str, one)) for one in lines)]

    @contextlib.contextmanager
    def booted(self, systemd=True):
        """Without `systemd` it is a container as Docker makes them, in which nothing runs."""
        first = "systemd" if systemd else "sleep"
        with own_cgroups() as nspawn, tempfile.TemporaryFile() as console:
            machine = subprocess.Popen(
                [*nspawn, "--quiet", "--register=no", "--private-network", "--link-journal=no", "--console=pipe",
                 f"--machine=causeway-{os.getpid()}", f"--directory={self.root}",
                 *(["--boot"] if systemd else ["sleep", "1800"])],
                stdin=subprocess.DEVNULL, stdout=console, stderr=console)

            def init():
                assert machine.poll() is None, os.pread(console.fileno(), 10000, 0).decode()
                return run("pgrep", "--exact", "--parent", str(machine.pid), first, status=None).strip()
            try:
                self.init = wait_until("the container starts", init, 120)
                if systemd:
                    wait_until("systemd has booted", lambda: self.sh("systemctl is-system-running --wait", None).strip()
                               in ("running", "degraded"), 120)
                yield self
            finally:
                if machine.poll() is None:
                    os.kill(int(self.init or machine.pid), signal.SIGKILL)
                self.init = None
                machine.wait()
