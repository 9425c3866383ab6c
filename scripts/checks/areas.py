"""The tests that CMake declares, their areas, and the areas that a changed file belongs to."""
import dataclasses
import functools
import json
import re
import subprocess
from collections.abc import Iterable, Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
IMPORT = re.compile(r"^ *(?:from ([\w.]+) )?import (\([^)]*\)|.*)", re.MULTILINE)
# A change to one of these that no area names can break any area.
SHARED = ("CMake", "certs/", "cluster/", "core/", "gateway/", "rules/", "scripts/cmake/", "test/e2e/")


@dataclasses.dataclass(frozen=True)
class Test:
    name: str
    seconds: float
    quarters: int
    labels: Sequence[str]
    command: Sequence[str] = ()
    environment: Sequence[str] = ()


def lines_of(*command: str) -> list[str]:
    return subprocess.run(command, cwd=ROOT, capture_output=True, text=True).stdout.splitlines()


def declared_tests(build: str, *ctest_options: str) -> list[Test]:
    if not (ROOT / build / "CTestTestfile.cmake").exists():
        raise SystemExit(f"{build} declares no tests: run `cmake --preset dev`")
    listed = json.loads("".join(lines_of("ctest", "--test-dir", build, "--show-only=json-v1", *ctest_options)))
    tests = []
    for test in listed["tests"]:
        stated = {one["name"]: one["value"] for one in test["properties"]}
        labels = stated.get("LABELS", [])
        quarters = 4 if "background" in labels else stated.get("PROCESSORS", 1)  # It uses more than it reserves.
        tests.append(Test(test["name"], stated.get("COST", 1), quarters, labels, test.get("command", []),
                          stated.get("ENVIRONMENT", [])))
    return tests


def rows_of(table: str) -> dict[str, list[str]]:
    rows = [line.split() for line in (ROOT / table).read_text().splitlines() if not line.startswith("#")]
    return {row[0]: row[1:] for row in rows}


def area_setups() -> dict[str, int]:
    return {area: int(row[1]) for area, row in rows_of("test/areas.txt").items()}


@functools.cache
def imports_of(script: Path) -> set[Path]:
    modules = set()
    for package, names in IMPORT.findall(script.read_text()):
        modules |= {package, *(f"{package}.{name}".strip(".") for name in re.findall(r"[\w.]+", names))}
    return {file for folder in (script.parent, ROOT / "test/e2e", ROOT / "scripts") for module in modules
            if (file := folder / f"{module.replace('.', '/')}.py").is_file()}


def scripts_of(test: Test) -> set[str]:
    """The Python files that it runs or imports."""
    scripts = {Path(test.command[1]).resolve()} if test.command and test.command[0].endswith("python3") else set()
    while more := {file for script in scripts for file in imports_of(script)} - scripts:
        scripts |= more
    return {str(script.relative_to(ROOT)) for script in scripts}


def area_paths(tests: Sequence[Test]) -> dict[str, tuple[str, ...]]:
    """The beginnings of the paths of each area."""
    return {area: (*named, *{file for test in tests if f"long_{area}" in test.labels for file in scripts_of(test)})
            for area, named in rows_of("test/area_paths.txt").items()}


def touched_areas(files: Iterable[str], paths: dict[str, tuple[str, ...]]) -> dict[str, float]:
    """Each file gives a weight of one, which its areas divide."""
    weights: dict[str, float] = {}
    for file in files:
        areas = [area for area, begins in paths.items() if file.startswith(begins)]
        if not areas and file.startswith(SHARED) and not file.endswith(".py"):
            areas = list(paths)
        for area in areas:
            weights[area] = weights.get(area, 0) + 1 / len(areas)
    return weights


def changed_since_last_release() -> list[str] | None:
    """What differs from the commit that set the version before this one. None where git cannot tell."""
    version = "-G^project\\(causeway VERSION"
    releases = lines_of("git", "log", "--format=%H", version, "--", "CMakeLists.txt")
    # A new version that is not committed yet has the last committed one before it.
    before = 0 if lines_of("git", "diff", "--name-only", version, "HEAD", "--", "CMakeLists.txt") else 1
    if len(releases) <= before:
        return None
    return (lines_of("git", "diff", "--name-only", releases[before])
            + lines_of("git", "ls-files", "-o", "--exclude-standard"))
