"""Each release has all its archives, which it wrote itself and which never change. So has the current level."""
import hashlib
from pathlib import Path

from released.archive import names_of, read_manifest
from released.deployment import RELEASES, current_level
from runner import run_tests

HERE = Path(__file__).resolve().parent


def test_each_release_has_written_its_archives():
    for version, level in RELEASES.items():
        for name in names_of(level):
            assert read_manifest(HERE / f"level-{level}" / name)["version"] == version, f"level-{level}/{name}"


def test_the_current_level_has_its_archives():
    level = current_level()
    for name in names_of(level):
        archive = HERE / f"level-{level}" / name
        assert archive.exists(), f'{archive} is missing: see "The next release" in {HERE}/README.md'
        assert read_manifest(archive)["level"] == level, f"{archive} was made by a program of another level"


def test_the_files_of_releases_are_as_they_were_made():
    there = {f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.relative_to(HERE)}"
             for level in RELEASES.values() for file in HERE.glob(f"level-{level}/*")}
    listed = set((HERE / "SHA256SUMS").read_text().splitlines())
    assert listed <= there, f"changed or removed; restore them from git: {sorted(listed - there)}"
    assert there <= listed, f"add these lines to {HERE}/SHA256SUMS: {sorted(there - listed)}"


if __name__ == "__main__":
    run_tests([test_each_release_has_written_its_archives, test_the_current_level_has_its_archives,
               test_the_files_of_releases_are_as_they_were_made])
