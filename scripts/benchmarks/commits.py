"""The program that a build is compared with: a file, or a Release build of a commit of this repository."""
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from benchmarks import arguments, machine
from rig.process import output_of, require

BUILT = arguments.ROOT / "build/commits"


def program_of(word: str) -> str:
    """A commit is built when it is first asked for, which takes minutes, and its program is kept in build/commits."""
    if os.path.exists(path := arguments.program(word)):
        return path
    commit = machine.first_line("git", "-C", arguments.ROOT, "rev-parse", "--quiet", "--verify", word + "^{commit}")
    require(commit, f"{word} is neither a program nor a commit")
    program = BUILT / f"causeway-{commit[:12]}"
    if not program.exists():
        BUILT.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=BUILT) as name:
            print(f"building {word} as {program}", file=sys.stderr, flush=True)
            output_of("git", "-C", arguments.ROOT, "archive", "--output", f"{name}/sources.tar", commit)
            output_of("tar", "-xf", f"{name}/sources.tar", "-C", name)
            for words in ("--preset release", "--build build/release --target causeway"):
                subprocess.run(["cmake", *words.split()], cwd=name, stdout=sys.stderr, check=True)
            shutil.move(Path(name, "build/release/causeway"), program)
    return str(program)
