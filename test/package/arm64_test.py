"""What `scripts/package --arch arm64` makes, under qemu. Its build stays in build/arm64.

Usage: arm64_test.py PATH_OF_CAUSEWAY [CASE...]
"""
import json
import pathlib
import re
import shlex
import sys
import tempfile

from clean_debian import ROOT, SUITE, run
from image_test import BYTES_MAX, Image
from other_build import end_with_the_same_rows, unpacked
from rig.network_namespaces import take_own_loopback
from runner import chosen_tests, run_tests, skip

PROGRAM = sys.argv[1]
SYSROOT = ROOT / "build/arm64/root"


def version(*command):
    return run(*command, "--version").split()[:2]


def test_the_package_needs_what_that_of_x86_needs():
    def needs(package):
        return {one.split()[0] for one in run("dpkg-deb", "--field", package, "Depends").split(",")}

    (ours,), (theirs,) = FOLDER.glob("causeway_*_amd64.deb"), FOLDER.glob("causeway_*_arm64.deb")
    assert run("dpkg-deb", "--field", theirs, "Architecture") == "arm64\n" and needs(theirs) == needs(ours)
    run("dpkg-deb", "--extract", theirs, FOLDER / "package")
    program = FOLDER / "package/usr/bin/causeway"
    assert version("qemu-aarch64", "-L", SYSROOT, program) == version(PROGRAM)
    assert not re.search("RPATH|RUNPATH", run("readelf", "--dynamic", program))
    assert (FOLDER / "package/usr/share/man/man1/causeway-serve.1.gz").exists()


def test_the_image_has_all_that_its_program_needs():
    (archive,) = FOLDER.glob("*.oci.tar")
    image = Image(archive, FOLDER)
    (entry,) = json.loads((image.layout / "index.json").read_text())["manifests"]
    assert image.blob(image.blob(entry)["config"])["architecture"] == "arm64"
    assert archive.stat().st_size <= BYTES_MAX
    assert version("qemu-aarch64", "-L", image.root, image.root / "usr/bin/causeway") == version(PROGRAM)


def test_it_opens_released_data():
    levels = sorted((ROOT / "test/released").glob("level-*"), key=lambda folder: int(folder.name[6:]))
    print(run(ROOT / "scripts/released_data", "check", EMULATED, *levels[0].glob("one-node*"), *levels[-1].iterdir()))


def test_it_ends_with_the_same_rows_as_x86_nodes():
    end_with_the_same_rows(PROGRAM, EMULATED)


if __name__ == "__main__":
    # Later versions of qemu-user are linked statically, so that libfaketime cannot set their clock.
    if (SUITE, run("dpkg", "--print-architecture")) != ("bookworm", "amd64\n"):
        skip("it needs Debian 12 on x86-64")
    run(PROGRAM, "--version")  # A broken program is otherwise noticed only after the long build.
    with tempfile.TemporaryDirectory(prefix="causeway-arm64-") as name:
        FOLDER = pathlib.Path(name)
        package = (ROOT / "scripts/package", "--output", FOLDER, "--no-compression")
        said = run(*package, "--arch", "arm64", "--tarball", timeout=3600)
        assert ": warning: " not in said, said
        for options in (["--image"], []):
            run(*package, "--arch", "arm64", "--from", SYSROOT.parent, *options)
        run(*package, "--from", PROGRAM)
        top, EMULATED = unpacked(*FOLDER.glob("*.tar.gz"), FOLDER / "tarball"), FOLDER / "causeway"
        words = ("qemu-aarch64", "-U", "LD_PRELOAD", top / "lib/causeway", "--library-path", top / "lib",
                 top / "libexec/causeway")
        EMULATED.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, words))} "$@"\n')
        EMULATED.chmod(0o755)
        take_own_loopback()
        run_tests(chosen_tests(sys.modules[__name__]))
