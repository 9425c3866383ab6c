"""Each level has its folder of archives, and no archive is ever changed or removed."""
import hashlib
import re
from pathlib import Path

from released.archive import BACKUP, SHAPES, read_manifest
from runner import run_tests

HERE = Path(__file__).resolve().parent
FIRST_LEVEL_WITH_BACKUPS = 2


def current_level():
    return int(re.search(r"\bkLevel = (\d+);", (HERE.parents[1] / "core/message/level.h").read_text())[1])


def test_the_current_level_has_its_archives():
    level = current_level()
    for shape in SHAPES:
        archive = HERE / f"level-{level}/{shape}.tar.xz"
        assert archive.exists(), f'kLevel is {level} and {archive} is missing: see "A new level" in {HERE}/README.md'
        assert read_manifest(archive)["level"] == level, f"{archive} was made by a program of another level"


def test_each_level_has_its_backup():
    for level in range(FIRST_LEVEL_WITH_BACKUPS, current_level() + 1):
        archive = HERE / f"level-{level}" / BACKUP
        assert archive.exists(), f'{archive} is missing: see "A new level" in {HERE}/README.md'
        assert read_manifest(archive)["level"] == level, f"{archive} is a backup of another level"


def test_the_archives_are_as_they_were_made():
    there = {f"{hashlib.sha256(archive.read_bytes()).hexdigest()}  {archive.relative_to(HERE)}"
             for archive in HERE.glob("level-*/*")}
    listed = set((HERE / "SHA256SUMS").read_text().splitlines())
    assert listed <= there, f"changed or removed; restore them from git: {sorted(listed - there)}"
    assert there <= listed, f"add these lines to {HERE}/SHA256SUMS: {sorted(there - listed)}"


if __name__ == "__main__":
    run_tests([test_the_current_level_has_its_archives, test_each_level_has_its_backup,
               test_the_archives_are_as_they_were_made])
