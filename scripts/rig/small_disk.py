"""A file system of its own for one data directory, which scripts/nemesis fills up and takes away. It needs root."""
import contextlib
import os
import shutil
from pathlib import Path

from rig.network_namespaces import run


class SmallDisk:
    """A loop-mounted ext4 image beside the folder, or tmpfs where there are no loop devices."""

    def __init__(self, folder: Path, size_mb: int) -> None:
        self.folder = folder
        self.folder.mkdir()
        self.image = self.folder.parent / "disk.img"
        self.aside = self.folder.parent / "disk.aside"
        self.kind = "ext4"
        run("truncate", "-s", f"{size_mb}M", self.image)
        if run("mkfs.ext4", "-q", "-m", "0", self.image, check=False).returncode != 0 or \
                run("mount", "-o", "loop", self.image, self.folder, check=False).returncode != 0:
            self.kind = "tmpfs"
            run("mount", "-t", "tmpfs", "-o", f"size={size_mb}M", "tmpfs", self.folder)

    def fill(self) -> None:
        with open(self.folder / "filler", "ab", buffering=0) as out, contextlib.suppress(OSError):
            while free := shutil.disk_usage(self.folder).free:
                os.posix_fallocate(out.fileno(), out.seek(0, os.SEEK_END), max(4096, min(free // 2, 1 << 24)))

    def free(self) -> None:
        (self.folder / "filler").unlink(missing_ok=True)

    def detach(self) -> None:
        """Leaves an empty folder, as when a machine boots without the volume."""
        self.aside.mkdir(exist_ok=True)
        run("mount", "--bind", self.folder, self.aside)
        run("umount", "-l", self.folder)

    def attach(self) -> None:
        """Puts the volume back, and discards what was written to the bare folder."""
        self.erase()
        run("mount", "--bind", self.aside, self.folder)
        run("umount", "-l", self.aside)

    def erase(self) -> None:
        for entry in self.folder.iterdir():
            if entry.is_dir():
                shutil.rmtree(entry)
            else:
                entry.unlink()

    def umount(self) -> None:
        for place in (self.folder, self.aside):
            run("umount", "-l", place, check=False)
        self.image.unlink(missing_ok=True)
