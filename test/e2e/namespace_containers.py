"""Runs the program as a container engine would run the image: as its user, in a root of its own that it cannot write,
with an address of its own and a hosts file. There is no engine, and no other isolation. Linux, root.

As a program it is `exec`: namespace_containers.py SITE NAME COMMAND...
"""
import json
import os
import shlex
import subprocess
import sys
from pathlib import Path

USER = 65532
VOLUME = "/var/lib/causeway"
# What the image sets.
ENVIRONMENT = {"PATH": "/usr/bin", "CAUSEWAY_API": "https://localhost:8080",
               "CAUSEWAY_API_CA": f"{VOLUME}/certs/ca.crt", "CAUSEWAY_TOKEN": f"@{VOLUME}/data/api-token"}


def replace(path, text):
    path.with_name("new").write_text(text)
    path.with_name("new").rename(path)


class Site:
    """The containers of one rig.network_namespaces.Network. No address is given twice."""

    def __init__(self, folder, program, network):
        self.folder, self.program, self.network = folder, Path(program).resolve(), network
        self.slots = iter(network.nodes)
        self.containers = []

    def close(self, show_logs):
        for container in self.containers:
            container.kill()
            if show_logs:
                print(f"--- {container.name} at {container.address}\n{container.log_text()[-2500:]}")


class Container:
    def __init__(self, site, name):
        self.site, self.name, self.slot = site, name, next(site.slots)
        self.address = site.network.address(self.slot, 2)
        self.space = f"{site.network.tag}n{self.slot}"
        self.folder = site.folder / f"{name}.{self.slot}"
        self.root = self.folder / "root"
        self.process = self.hosts = None
        for folder in ("dev", "etc", "proc", "usr/bin"):
            (self.root / folder).mkdir(parents=True)
        for link in ("lib", "lib64"):
            (self.root / link).symlink_to(f"usr/{link}")
        (self.root / "usr/bin/causeway").touch()
        # Nobody listens there, so a name that the hosts file lacks fails at once.
        (self.root / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
        (self.root / "etc/nsswitch.conf").write_text("hosts: files dns\n")
        (self.root / "etc/host.conf").write_text("multi on\n")
        (self.folder / "log").touch()
        self.set_hosts([])
        site.containers.append(self)

    def set_hosts(self, pairs):
        """`pairs` are of an address and a name."""
        if pairs != self.hosts:
            self.hosts = pairs
            replace(self.root / "etc/hosts",
                    "".join(f"{a} {name}\n" for a, name in [("127.0.0.1", "localhost"), *pairs]))

    def start(self, command, environment, mounts):
        """`mounts` are triples of a folder, its place in the container, and whether it is read-only."""
        system = [(path, path, True) for path in ("/usr/lib", "/usr/lib64", "/usr/share/zoneinfo")
                  if os.path.exists(path)]
        lines = [["mount", "--bind", self.site.program, self.root / "usr/bin/causeway"]]
        for source, target, read_only in [*system, *mounts]:
            (self.root / target[1:]).mkdir(parents=True, exist_ok=True)
            lines.append(["mount", "--bind", "-o", "ro" if read_only else "rw", source, self.root / target[1:]])
        for device in ("null", "urandom"):
            (self.root / "dev" / device).touch()
            lines.append(["mount", "--bind", f"/dev/{device}", self.root / "dev" / device])
        lines.append(["mount", "--rbind", "/proc", self.root / "proc"])
        variables = [f"{name}={value}" for name, value in (ENVIRONMENT | environment).items()]
        lines.append(["exec", "env", "-i", *variables, "unshare", f"--root={self.root}", f"--wd={VOLUME}",
                      f"--setgid={USER}", f"--setuid={USER}", *command])
        script = " && ".join(shlex.join(map(str, line)) for line in lines)
        words = ["ip", "netns", "exec", self.space, "unshare", "--mount", "sh", "-c", script]
        with open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        replace(self.site.folder / f"{self.name}.json", json.dumps({"pid": self.process.pid, "variables": variables}))

    def runs(self):
        return self.process is not None and self.process.poll() is None

    def plug(self, plugged):
        """Without its address, it sends and answers nothing, and nobody is told."""
        ip = ["ip", "-n", self.space]
        subprocess.run([*ip, "addr", "add" if plugged else "del", f"{self.address}/24", "dev", "eth0"], check=True)
        if plugged:
            subprocess.run([*ip, "route", "add", "default", "via", self.site.network.address(self.slot, 1)], check=True)

    def kill(self):
        if self.runs():
            self.process.kill()
            self.process.wait()

    def log_text(self):
        return (self.folder / "log").read_text()


def exec_command(site_folder, name, *command):
    """The words that run a command in the container of that name."""
    known = json.loads((Path(site_folder) / f"{name}.json").read_text())
    return ["env", "-i", *known["variables"], "nsenter", f"--target={known['pid']}",
            "--net", "--mount", "--root", "--wd", f"--setgid={USER}", f"--setuid={USER}", *command]


if __name__ == "__main__":
    os.execvp("env", exec_command(*sys.argv[1:]))
