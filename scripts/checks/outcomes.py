"""Counts and names what passed, failed and was skipped, from the JUnit file of a run of ctest.

Usage: outcomes.py FILE
"""
import re
import sys
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

# The lines of test/e2e/runner.py, and those of GoogleTest.
SKIP = re.compile(r"^SKIPPED (.+)|^\S*?([\w.]+:\d+): Skipped\n(.*)", re.MULTILINE)


class Outcomes(NamedTuple):
    passed: int
    failed: list[str]
    skipped: list[str]  # tests, and cases of tests that went on

    def __str__(self) -> str:
        return "\n".join([f"{self.passed} passed, {len(self.failed)} failed, {len(self.skipped)} skipped",
                          *(f"  FAILED  {name}" for name in self.failed),
                          *(f"  skipped {name}" for name in self.skipped)])


def skipped_cases(test: str, output: str) -> list[str]:
    return [": ".join(filter(None, (test, *found))) for found in SKIP.findall(output)]


def read_outcomes(junit: Path) -> Outcomes:
    passed, failed, skipped = 0, [], []
    for test in ElementTree.parse(junit).iter("testcase"):
        name = test.attrib["name"]
        skips = skipped_cases(name, test.findtext("system-out", ""))
        if test.get("status") == "run":
            passed += 1
        elif test.find("skipped[@message='SKIP_RETURN_CODE=77']") is not None:
            skips = skips or [name]
        else:  # ctest also calls a test skipped whose program is missing.
            failed.append(name)
        skipped += skips
    return Outcomes(passed, failed, skipped)


if __name__ == "__main__":
    print(read_outcomes(Path(sys.argv[1])))
