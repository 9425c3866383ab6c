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
PLACE = re.compile(r"^(\S+?):\d+:\d+: ", re.MULTILINE)
# The static analyzer follows so many steps of a function. Its default of 225,000 costs seconds for each.
ANALYZER = ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=4000"]
# The compiler's -Wreserved-identifier finds the same, without a note on every name of the standard library.
CHECKS = "--checks=-bugprone-reserved-identifier"
# A unit ends with the file that reaches this. In larger ones, the lookup of names gets slow and most files clash.
UNIT_LINES = 25_000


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


def run_joined(files: list[Path], flags: list[str]) -> str:
    """What clang-tidy finds in these files as one unit, with their own names and lines; empty if they are clean."""
    lines: list[str] = []
    places: list[str] = []
    for file in files:
        # All fuzz targets have this function, and the compiler would name only one of them in each run.
        text = text_of(file).replace("LLVMFuzzerTestOneInput", f"fuzz_at_line_{len(lines)}")
        own = [f'#include "{file}"'] if file.suffix == ".h" else text.split("\n")
        lines += own
        places += [f"{file}:{number + 1}" for number in range(len(own))]
    with tempfile.TemporaryDirectory(prefix="causeway-lint-") as folder:
        unit = Path(folder) / "joined.cc"
        unit.write_text("\n".join(lines), encoding="utf-8")
        shown = json.dumps([{"name": f"/{name}"} for name in (unit.name, *files)])
        done = subprocess.run(["clang-tidy-22", "--quiet", "--config-file=.clang-tidy", "--header-filter=.*",
                               f"--line-filter={shown}", CHECKS, str(unit), "--", *flags],
                              capture_output=True, text=True, errors="replace")
    if done.returncode == 0:
        return ""
    said = done.stdout or f"clang-tidy ended with status {done.returncode}\n{done.stderr}"
    said = re.sub(re.escape(str(unit)) + r":(\d+)", lambda match: places[int(match[1]) - 1], said)
    return said.replace(f"{Path.cwd()}/", "")


def units_of(files: list[Path]) -> list[list[Path]]:
    """Neighbours stay together, since the build joins them too and their names seldom clash."""
    units: list[list[Path]] = []
    room = 0
    for file in files:
        if room <= 0:
            units.append([])
            room = UNIT_LINES
        units[-1].append(file)
        room -= text_of(file).count("\n")
    return units


def broken_files(said: str) -> set[Path]:
    """The file of each error of the compiler. For one in a template, that is the source which the notes name."""
    broken = set()
    for finding in re.split(r"\n(?=\S+: error: )", said):
        if "[clang-diagnostic-error]" in finding:
            named = [Path(name) for name in PLACE.findall(finding)] or [Path()]
            broken.add(next((file for file in named if file.suffix == ".cc"), named[0]))
    return broken


def findings(files: list[Path], flags: list[str]) -> Iterator[tuple[list[Path], str]]:
    """Units and what is found in them. A file whose names clash with those of another goes into a later unit."""
    due = units_of(files)
    later: list[Path] = []
    while due:
        unit = due.pop(0)
        said = run_joined(unit, flags)
        broken = broken_files(said)
        if not broken or len(unit) == 1:
            yield unit, said
        elif broken < set(unit):
            later += [file for file in unit if file in broken]
            due.insert(0, [file for file in unit if file not in broken])
        else:
            due[:0] = unit[:len(unit) // 2], unit[len(unit) // 2:]
        if not due:
            due, later = units_of(later), []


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
