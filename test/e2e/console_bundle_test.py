"""The committed bundle of the console is what its sources make, is small, and credits what it contains.
Its editing of JSON and its command lines are tried here too, by console_json_test.cjs and console_lines_test.cjs.

Usage: console_bundle_test.py FOLDER, where the packages of npm are installed.
"""
import gzip
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

import node_clients

ROOT = pathlib.Path(__file__).resolve().parents[2]
WEB = ROOT / "gateway/admin/console/web"
GZIP_BYTES_MAX = 80_000


def files_in(folder):
    return {file.name: file.read_bytes() for file in pathlib.Path(folder).iterdir()}


def with_imports(name, built):
    """The script, and those that the browser fetches before it runs it."""
    imported = re.findall(r'(?:from|import)\s*"\./([^"]+)"', built[name].decode())
    return {name}.union(*(with_imports(other, built) for other in imported))


def main():
    folder = node_clients.install_or_skip(sys.argv[1], lambda to: node_clients.install(to, WEB), "the console's tools")
    shutil.rmtree(folder / "src", ignore_errors=True)
    shutil.copytree(WEB, folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("node_modules"))
    with tempfile.TemporaryDirectory() as output:
        subprocess.run(["node", "build.js", output], cwd=folder, check=True)
        built = files_in(output)
    for part in "json", "lines":
        subprocess.run(["node", ROOT / f"test/e2e/console_{part}_test.cjs"], cwd=folder, check=True)
    committed = files_in(WEB.parent / "bundle")
    stale = [name for name in built | committed if built.get(name) != committed.get(name)]
    assert not stale, f"{stale} differ from what the sources make: run `npm ci && npm run build` in {WEB}"

    sizes = {name: len(gzip.compress(data)) for name, data in built.items()}
    page = with_imports("app.js", built) | {name for name in built if not name.endswith(".js")}
    later = {name: size for name, size in sizes.items() if name not in page}
    size = sum(sizes[name] for name in page)
    print(f"{size} bytes with gzip, and fetched when needed: {later}")
    assert sorted(name.split("-")[0] for name in later) == ["editor", "later"]
    assert size <= GZIP_BYTES_MAX

    credits = (ROOT / "scripts/packaging/copyright").read_text()
    libraries = set(re.findall(r"^== ([^/ ]+)", built["licenses.txt"].decode(), re.MULTILINE))
    assert "preact" in libraries and not [name for name in libraries if name not in credits], libraries
    assert '"resolved"' not in (WEB / "package-lock.json").read_text(), "the lock file names a registry"


if __name__ == "__main__":
    main()
