"""clang-tidy for scripts/lint, at a price that every test run can pay. Paths lead from the root of the sources.

Most of clang-tidy's time goes into library headers, so many sources are joined into one translation unit. They are
pasted rather than included, because several checks look at the main file only. A file that was clean is not checked
again until it, a header of ours that it reaches, the flags or the checks change.
"""
import functools
import hashlib
import json
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path
from typing import Iterator

INCLUDE = re.compile(r'^#include "([^"]+)"', re.MULTILINE)
ERROR = re.compile(r"^(\S+?):\d+:\d+: error: ", re.MULTILINE)
# The static analyzer follows so many steps of a function. Its default of 225,000 costs seconds for each.
ANALYZER = ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=4000"]
# clang-tidy refuses to run without a check; this one has nothing to do in C++.
PARSE_ONLY = "--checks=-*,objc-super-self"
# The compiler's -Wreserved-identifier finds the same, without a note on every name of the standard library.
ALL_CHECKS = "--checks=-bugprone-reserved-identifier"


def flags_of(build: Path) -> list[str]:
    """The definitions and include folders of all targets together."""
    found: dict[str, str] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        for word in shlex.split(entry["command"].replace("-isystem ", "-isystem")):
            if word.startswith(("-D", "-I", "-isystem")):
                found.setdefault(word.partition("=")[0], word)
    return ["-std=c++23", "-Wall", "-Wextra", "-Wreserved-identifier", "-Wno-cpp", "-ferror-limit=0",
            "-Wno-missing-designated-field-initializers", f"-I{Path.cwd()}", *sorted(found.values()), *ANALYZER]


@functools.cache
def text_of(file: Path) -> str:
    """With includes that lead from the root, so that it means the same when pasted elsewhere."""
    def from_root(include: re.Match[str]) -> str:
        beside = os.path.normpath(file.parent / include[1])
        return f'#include "{beside}"' if os.path.isfile(beside) else include[0]
    return INCLUDE.sub(from_root, file.read_text(encoding="utf-8", errors="replace"))


@functools.cache
def includes_of(file: Path) -> list[Path]:
    return [Path(name) for name in INCLUDE.findall(text_of(file)) if Path(name).is_file()]


def fingerprint(file: Path, setting: str) -> str:
    reached = [file]
    digest = hashlib.sha256(setting.encode())
    for one in reached:
        reached += [header for header in includes_of(one) if header not in reached]
        digest.update(f"\0{one}\0{text_of(one)}".encode())
    return digest.hexdigest()


def run_joined(files: list[Path], flags: list[str], checks: str) -> str:
    """What clang-tidy finds in these files as one unit, with their own names and lines; empty if they are clean."""
    lines: list[str] = []
    places: list[str] = []
    for file in files:
        own = [f'#include "{file}"'] if file.suffix == ".h" else text_of(file).split("\n")
        lines += own
        places += [f"{file}:{number + 1}" for number in range(len(own))]
    with tempfile.TemporaryDirectory(prefix="causeway-lint-") as folder:
        unit = Path(folder) / "joined.cc"
        unit.write_text("\n".join(lines), encoding="utf-8")
        shown = json.dumps([{"name": f"/{name}"} for name in (unit.name, *files)])
        done = subprocess.run(["clang-tidy-22", "--quiet", "--config-file=.clang-tidy", "--header-filter=.*",
                               f"--line-filter={shown}", checks, str(unit), "--", *flags],
                              capture_output=True, text=True, errors="replace")
    if done.returncode == 0:
        return ""
    said = done.stdout or f"clang-tidy ended with status {done.returncode}\n{done.stderr}"
    said = re.sub(re.escape(str(unit)) + r":(\d+)", lambda match: places[int(match[1]) - 1], said)
    return said.replace(f"{Path.cwd()}/", "")


def findings(files: list[Path], flags: list[str]) -> Iterator[tuple[list[Path], str]]:
    """Units and what is found in them. A file whose names clash with those of another goes into a later unit."""
    if not files:
        return
    clashing = set(ERROR.findall(run_joined(files, flags, PARSE_ONLY))) if len(files) > 2 else set()
    unit = [file for file in files if str(file) not in clashing] or files[:1]
    said = run_joined(unit, flags, ALL_CHECKS)
    if "[clang-diagnostic-error]" in said and len(unit) > 1:
        yield from findings(unit[:len(unit) // 2], flags)
        yield from findings(unit[len(unit) // 2:], flags)
    else:
        yield unit, said
    yield from findings([file for file in files if file not in unit], flags)


def check(files: list[Path], build: Path, cache: Path) -> bool:
    """Prints the findings. True if there are none."""
    flags = flags_of(build)
    version = subprocess.run(["clang-tidy-22", "--version"], capture_output=True, text=True, check=True).stdout
    portable = sorted(flag.replace(str(build), "").replace(str(Path.cwd()), "") for flag in flags)
    setting = "\0".join([version, text_of(Path(".clang-tidy")), text_of(Path(__file__)), *portable])
    cache.mkdir(parents=True, exist_ok=True)
    stamps = {file: cache / fingerprint(file, setting) for file in files}
    due = [file for file in files if not stamps[file].exists()]
    clean = True
    for tests in (False, True):
        for unit, said in findings([file for file in due if (file.parts[0] == "test") == tests], flags):
            print(said, end="", flush=True)
            clean &= not said
            blamed = {Path(name) for name in ERROR.findall(said)}
            if not said or (blamed and blamed <= set(unit)):
                for file in unit:
                    if f"{file}:" not in said:
                        stamps[file].touch()
    return clean
