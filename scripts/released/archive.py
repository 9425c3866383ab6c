"""An archive: the data directories of a hub, and a manifest that says what they hold."""
import contextlib
import json
import subprocess
import tarfile
from pathlib import Path
from typing import Iterator

from released import contents, load
from released.deployment import Deployment, deployment
from released.report import Json

SHAPES = {"one-node": 1, "one-node-killed": 1, "three-nodes": 3}


def make(program: str, shape: str, archive: Path) -> None:
    with deployment(program, SHAPES[shape]) as hub:
        hub.configure()
        hub.start()
        manifest: Json = {"level": hub.ask("GET", "cluster").get("level"), "contents": contents.fill(hub)}
        if shape == "one-node-killed":
            manifest["contents"]["load"] = load.fill_and_kill(hub)
        else:
            hub.stop()
        manifest.update(nodes=len(hub.nodes), made_s=hub.now_s())
        (hub.folder / "manifest.json").write_text(json.dumps(manifest))
        # last-good holds copies of private keys. The large dictionary finds what the nodes have in common.
        subprocess.run(["tar", "-cf", archive, "-I", "xz --lzma2=dict=32MiB", "-C", hub.folder, "--sort=name",
                        "--owner=0", "--group=0", "--exclude=last-good", "manifest.json", "device.crt", "device-ca.crt",
                        *(node.data.relative_to(hub.folder) for node in hub.nodes)], check=True)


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
        hub.configure()
        yield hub, manifest["contents"]
