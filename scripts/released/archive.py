"""An archive: the data directories of a hub or its backup, and a manifest that says what they hold."""
import contextlib
import hashlib
import json
import subprocess
import tarfile
from pathlib import Path
from typing import Iterator

from hub import wait_until
from released import campus, contents, covers, load, queues
from released.deployment import Deployment, deployment
from released.report import Json

NODES_BY_SHAPE = {"one-node": 1, "one-node-killed": 1, "three-nodes": 3, "three-nodes-killed": 3, "held-cover": 5,
                  "two-campuses": 2}
BACKUP = "three-nodes-backup.tar.xz"
SEALING = {"CAUSEWAY_SEALING_KEY": hashlib.sha256(b"the sealing key of test/released").hexdigest()}


def names_of(level: int) -> list[str]:
    """Returns the file names of all archives that the release of this level can write."""
    shapes = [shape for shape in NODES_BY_SHAPE if level >= 12 or shape not in ("held-cover", "two-campuses")]
    return [f"{shape}.tar.xz" for shape in shapes] + ([BACKUP] if level >= 5 else [])


def _pack(hub: Deployment, manifest: Json, archive: Path, *folders: Path) -> None:
    origin = {"version": hub.version, "level": hub.level, "nodes": len(hub.nodes + hub.absent), "made_s": hub.now_s()}
    (hub.folder / "manifest.json").write_text(json.dumps(manifest | origin))
    # last-good holds copies of private keys. The large dictionary finds what the nodes have in common.
    subprocess.run(["tar", "-cf", archive, "-I", "xz --lzma2=dict=32MiB", "-C", hub.folder, "--sort=name",
                    "--owner=0", "--group=0", "--exclude=last-good", "manifest.json",
                    *(path.relative_to(hub.folder) for path in (*sorted(hub.folder.glob("*.crt")), *folders))],
                   check=True)


def _fill_and_end(hub: Deployment, shape: str) -> Json:
    if shape == "held-cover":
        return {"covers": covers.fill_and_kill(hub)}
    if shape == "two-campuses":
        return campus.fill_and_kill(hub)
    if shape.endswith("killed"):
        # A split flushes the store, and only what is logged after the last flush is replayed.
        return {**contents.fill(hub, first=["splits"]), "load": load.fill_and_kill(hub)}
    stored = contents.fill(hub)
    hub.stop()
    return stored


def make(program: str, shape: str, archive: Path) -> None:
    with deployment(program, NODES_BY_SHAPE[shape]) as hub:
        campuses, sealed = shape == "two-campuses", shape == "three-nodes" and hub.level >= 12
        hub.configure(campuses)
        hub.environment.update(SEALING if sealed else {})
        folders = [node.data for node in hub.nodes]
        for node in hub.nodes if hub.level >= 21 else []:
            node.config["node"]["zone"] = f"zone-of-{node.folder.name}"
        hub.start()
        wait_until("the sealing", lambda: not sealed or hub.ask("GET", "sealing")["state"] == "sealed", 180)
        _pack(hub, {"sealed": sealed, "campuses": campuses, "contents": _fill_and_end(hub, shape)}, archive, *folders)


def make_backup(program: str, source: Path, archive: Path) -> None:
    """A full backup of a copy of `source`, and an incremental one."""
    with copy_of(source, program) as (hub, expected):
        hub.start()
        node, folder = hub.nodes[0], hub.folder / "backups"
        create = ["backup", "create", str(folder), "--incremental", "--api", node.api, "--token", node.token()]
        folder.mkdir()
        hub.run(*create)
        expected["queues"]["now"]["increment"] = [queues.send(hub, "increment", b"behind the full backup")]
        hub.run(*create)
        manifest = {"backup": True, "sealed": read_manifest(source)["sealed"], "contents": expected}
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
        hub.environment.update(SEALING if manifest["sealed"] else {})
        hub.configure(manifest.get("campuses", False))
        if "backup" in manifest:
            for node in hub.nodes:
                hub.run("backup", "restore", "backups", "--config", str(node.write_config()))
        yield hub, manifest["contents"]
