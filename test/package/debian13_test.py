"""The README's commands in a fresh Debian 13, and what they build beside the build of Debian 12.

The fresh system borrows CMake, Python and Node.js from this machine, because those of Debian are too old.
Only the files of ccache are kept for the next run, in ~/.cache/causeway/debian.
Usage: debian13_test.py PATH_OF_CAUSEWAY
"""
import functools
import pathlib
import shutil
import subprocess
import sys
import tempfile

from clean_debian import CACHE, ENVIRONMENT, ROOT, SUITE, Debian, can_boot, run
from other_build import end_with_the_same_rows, unpacked
from package_test import lines_to_type, live_through, section
from released import archive
from rig.network_namespaces import take_own_loopback
from runner import run_tests, skip

PROGRAM = sys.argv[1]
CLONE = "/root/causeway"
BUNDLE = "/etc/ssl/certs/ca-certificates.crt"

# The commands of each tool. The first one lies in the folder `bin` of the tool's installation.
TOOLS = (("cmake", "ctest", "cpack"), ("python3", "python{}.{}".format(*sys.version_info)), ("node", "npm", "npx"))


def lend_tools(debian):
    """Puts them on its PATH. Returns the folders to mount there."""
    binds = []
    for commands in TOOLS:
        first = f"{sys.base_prefix}/bin/python3" if commands[0] == "python3" else shutil.which(commands[0])
        prefix = pathlib.Path(first).resolve().parents[1]
        place = f"/lent{prefix}" if prefix.is_relative_to("/usr") else str(prefix)
        binds.append((prefix, place))
        for command in commands:
            debian.path(f"/usr/local/bin/{command}").symlink_to(f"{place}/bin/{command}")
    return binds


class Clone:
    def __init__(self, folder):
        self.folder, self.debian = folder, Debian(folder / "builder", suite="trixie")
        self.path = self.debian.path(CLONE)
        run("git", "clone", "--quiet", "--no-hardlinks", ROOT, self.path)
        changes = subprocess.check_output(["git", "diff", "--binary", "HEAD"], cwd=ROOT)
        subprocess.run(["git", "apply", "--allow-empty"], input=changes, cwd=self.path, check=True)
        # apt, npm and pip reach their servers as they do on this machine.
        for name in ("/etc/resolv.conf", "/etc/hosts"):
            self.debian.write(name, pathlib.Path(name).read_text())
        shutil.copytree("/usr/local/share/ca-certificates", self.debian.path("/usr/local/share/ca-certificates"))
        (CACHE / "ccache-trixie").mkdir(exist_ok=True)
        self.binds = [(CACHE / "ccache-trixie", "/root/.cache/ccache"), *lend_tools(self.debian)]

    def sh(self, line, status=0, namespaces=()):
        command = self.debian.chroot("bash", "-ec", f"cd {CLONE}; {line}", namespaces=namespaces, binds=self.binds)
        said = run(*command, status=status, timeout=7200,
                   env=ENVIRONMENT | {"NODE_EXTRA_CA_CERTS": BUNDLE, "PIP_CERT": BUNDLE})
        building = said.partition("Test project")[0]
        assert ": warning: " not in building and "CMake Warning" not in building, said
        return said

    @functools.cached_property
    def program(self):
        """One that runs outside."""
        self.sh("./scripts/package --tarball --from build/release")
        return unpacked(*self.path.glob("build/package/*.tar.gz"), self.folder / "tarball") / "bin/causeway"


def the_first_command_builds(clone):
    clone.sh("./scripts/run --build-only")


def the_second_command_passes(clone):
    print(clone.sh("./scripts/test").rpartition("Total Test time")[2])


def the_first_command_serves_with_a_post_quantum_key(clone):
    first_message = " && ".join(f"timeout 60 {line}" for line in lines_to_type(section("README.md", "A first message")))
    said = clone.sh(f"""ip link set lo up; ./scripts/run >said & trap 'kill $!; wait' EXIT
                       until grep -q 'The hub is running' said; do kill -0 $!; sleep 1; done
                       {first_message}
                       eval "$(grep '^ *mosquitto_pub' said) -d"
                       openssl s_client -brief -connect localhost:8883""", namespaces=["--net"])
    assert "received PUBACK" in said and "X25519MLKEM768" in said, said
    assert 'alarm/7 {"device":"7","t":31,' in said, said


def the_package_lives_its_life(clone):
    clone.sh("./scripts/package --no-compression")
    live_through(*clone.path.glob("build/package/causeway_*.deb"), clone.folder, "trixie")


def debian_12_opens_its_data(clone):
    program = str(clone.program)
    take_own_loopback()
    for shape in ("one-node", "one-node-killed", "three-nodes"):
        archive.make(program, shape, clone.folder / f"{shape}.tar.xz")
    print(run(ROOT / "scripts/released_data", "check", PROGRAM, *clone.folder.glob("*.tar.xz")))


def it_ends_with_the_same_rows_as_debian_12(clone):
    end_with_the_same_rows(PROGRAM, clone.program)


def without_apt_it_lists_what_it_needs_and_goes_on(clone):
    clone.sh("rm /usr/bin/apt* /usr/bin/dpkg* build/release/causeway")
    said = clone.sh("./scripts/run --build-only; build/release/causeway --version")
    assert "has no apt" in said and "librocksdb-dev" in said, said
    said = clone.sh("rm -r build /usr/include/CLI; ./scripts/run", status=1)
    assert "CLI/CLI.hpp" in said and "Building" not in said, said


def main():
    if not can_boot() or SUITE != "bookworm":
        skip("it needs root and namespaces on Debian 12")
    run(PROGRAM, "--version")  # A broken program is otherwise noticed only after the long build.
    with tempfile.TemporaryDirectory(prefix="causeway-debian13-") as folder:
        clone = Clone(pathlib.Path(folder))
        run_tests([functools.wraps(step)(functools.partial(step, clone)) for step in (
            the_first_command_builds, the_second_command_passes, the_first_command_serves_with_a_post_quantum_key,
            the_package_lives_its_life, debian_12_opens_its_data, it_ends_with_the_same_rows_as_debian_12,
            without_apt_it_lists_what_it_needs_and_goes_on)])


if __name__ == "__main__":
    main()
