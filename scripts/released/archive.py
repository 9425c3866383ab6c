"""An archive: the data directories of a hub or its backup, and a manifest that says what they hold."""
import contextlib
import hashlib
import json
import subprocess
import tarfile
from pathlib import Path
from typing import Iterator

from hub import wait_until
from released import contents, load, queues
from released.deployment import Deployment, deployment
from released.report import Json

SHAPES = {"one-node": 1, "one-node-killed": 1, "three-nodes": 3}
BACKUP = "three-nodes-backup.tar.xz"
LEVEL_OF_SEALING = 6
SEALING = {"CAUSEWAY_SEALING_KEY": hashlib.sha256(b"the sealing key of test/released").hexdigest()}


def _pack(hub: Deployment, manifest: Json, archive: Path, *folders: Path) -> None:
    (hub.folder / "manifest.json").write_text(json.dumps(manifest | {"nodes": len(hub.nodes), "made_s": hub.now_s()}))
    # last-good holds copies of private keys. The large dictionary finds what the nodes have in common.
    subprocess.run(["tar", "-cf", archive, "-I", "xz --lzma2=dict=32MiB", "-C", hub.folder, "--sort=name",
                    "--owner=0", "--group=0", "--exclude=last-good", "manifest.json", "device.crt", "device-ca.crt",
                    *(folder.relative_to(hub.folder) for folder in folders)], check=True)


def make(program: str, shape: str, archive: Path) -> None:
    with deployment(program, SHAPES[shape]) as hub:
        hub.configure()
        hub.environment.update(SEALING if shape == "three-nodes" else {})  # earlier programs do not read it
        for node in hub.nodes:
            node.config["node"]["zone"] = f"zone-of-{node.folder.name}"
        hub.start()
        level = hub.ask("GET", "cluster").get("level")
        sealed = shape == "three-nodes" and (level or 0) >= LEVEL_OF_SEALING
        wait_until("the sealing", lambda: not sealed or hub.ask("GET", "sealing")["state"] == "sealed", 180)
        manifest: Json = {"level": level, "sealed": sealed, "contents": contents.fill(hub)}
        if shape == "one-node-killed":
            manifest["contents"]["load"] = load.fill_and_kill(hub)
        else:
            hub.stop()
        _pack(hub, manifest, archive, *(node.data for node in hub.nodes))


def make_backup(program: str, source: Path, archive: Path) -> None:
    """A full backup of a copy of `source` and an incremental one, at the level of that data."""
    with copy_of(source, program) as (hub, expected):
        hub.start()
        node, folder = hub.nodes[0], hub.folder / "backups"
        create = ["backup", "create", str(folder), "--incremental", "--api", node.api, "--token", node.token()]
        folder.mkdir()
        hub.run(*create)
        expected["queues"]["now"]["increment"] = [queues.send(hub, "increment", b"behind the full backup")]
        hub.run(*create)
        manifest = {"level": hub.ask("GET", "cluster")["level"], "contents": expected,
                    "sealed": read_manifest(source).get("sealed", False),
                    "backup_by": subprocess.check_output([program, "--version"], text=True).strip()}
        hub.stop()
        _pack(hub, manifest, archive, folder)


def read_manifest(archive: Path) -> Json:
    with tarfile.open(archive) as members:
        first = members.next()
        file = members.extractfile(first) if first and first.name == "manifest.json" else None
        assert file, f"{archive} does not begin with manifest.json: it was not made by scripts/released_data"
        return dict(json.load(file))


@contextlib.contextmanager
def copy_of(archive: Path, program: str) -> Iterator[tuple[Deployment, Json]]:
    """A hub on a copy, not yet started, and what it should hold. For the hub the data is ten minutes old."""
    manifest = read_manifest(archive)
    with deployment(program, manifest["nodes"]) as hub:
        subprocess.run(["tar", "-xJmf", archive, "-C", hub.folder], check=True)
        hub.set_clock(manifest["made_s"] + 600)
        hub.environment.update(SEALING if manifest.get("sealed") else {})
        hub.configure()
        if "backup_by" in manifest:
            for node in hub.nodes:
                hub.run("backup", "restore", "backups", "--config", str(node.write_config()))
        yield hub, manifest["contents"]
