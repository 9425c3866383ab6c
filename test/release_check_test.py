"""scripts/release-check, test and deps, and the runner of cases, in small projects with real CMake, ctest and git."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
COPIED = ["scripts/release-check", "scripts/test", "scripts/cmake/tests.cmake", "test/e2e/runner.py",
          *(f"scripts/checks/{name}" for name in ("__init__.py", "areas.py", "outcomes.py", "can_fail"))]
CMAKE = f"""cmake_minimum_required(VERSION 4.4)
project(small VERSION 1 LANGUAGES NONE)
enable_testing()
include(scripts/cmake/tests.cmake)
add_custom_target(causeway)
foreach(area "" north south east crate)
  causeway_add_test(e2e_${{area}} LONG "${{area}}" COMMAND {sys.executable}
                    ${{PROJECT_SOURCE_DIR}}/test/e2e/${{area}}_test.py ${{PROJECT_BINARY_DIR}}/causeway)
endforeach()
set_tests_properties(e2e_south PROPERTIES DEPENDS e2e_north)
"""
PRESETS = {"version": 6, "configurePresets": [{"name": name, "generator": "Ninja", "binaryDir": f"build/{folder}"}
                                              for name, folder in (("dev", "dev"), ("bench", "release"))]}
AREAS = "north dev 0 product A.\nsouth dev 0 product B.\neast bench 0 product C.\ncrate bench 0 packaging D.\n"
WHOLE = "lint quick sanitized long_dev long_bench"
NOTICES_FALSE = "assert sys.argv[1] != '/bin/false'"
KILLS_THE_CHECK = """def kill_the_check():
    until = time.monotonic() + 60
    while time.monotonic() < until:
        stored = open({results!r}).read()
        if "e2e_north" in stored and stored.count('"passed": true') == 3:
            break
        time.sleep(0.01)
    os.killpg(os.getsid(0), 9)
"""


def cases(*bodies):
    return ("import os, sys\nfrom runner import *\n"
            + "".join(f"def test_{number}(): {body}\n" for number, body in enumerate(bodies))
            + "run_tests(chosen_tests(sys.modules[__name__]))\n")


class ReleaseCheck(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.root, self.results = self.folder / "first", self.folder / "results.json"
        self.root.mkdir()
        self.git("init")
        self.commit({name: (ROOT / name).read_text() for name in COPIED} | {
            "CMakeLists.txt": CMAKE, "CMakePresets.json": json.dumps(PRESETS), ".gitignore": "build\n__pycache__\n",
            "scripts/deps": "#!/bin/sh\n", "scripts/lint": "#!/bin/sh\n", "scripts/packages.txt": "",
            "test/areas.txt": AREAS,
            **{f"test/e2e/{area}_test.py": cases(NOTICES_FALSE) for area in ("", "north", "south", "east", "crate")}})

    def git(self, *words):
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words], cwd=self.root,
                       check=True, capture_output=True)

    def commit(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
            (self.root / name).chmod(0o755)
        self.git("add", "-A")
        self.git("commit", "-m", "change")

    def check(self, status, steps, *options):
        done = subprocess.run([self.root / "scripts/release-check", "--results", self.results, *options], text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, start_new_session=True,
                              env=os.environ | {"MARK": str(self.folder / "mark")})
        ran = [line.split()[1][:-1] for line in done.stdout.splitlines() if line.startswith("== ")]
        self.assertEqual((done.returncode, ran), (status, steps.split()), done.stdout)
        return done.stdout

    def test_the_areas_of_a_build_share_a_run_and_packaging_is_apart(self):
        said = self.check(0, WHOLE)
        self.assertIn("== long_dev: scripts/test --long north south\n", said)
        self.assertRegex(said, r"2/2 Test +#\d+: e2e_south")
        self.assertNotIn("e2e_crate", said)
        self.assertRegex(self.check(0, "long_bench can_fail", "--packaging"), r"1/1 Test +#\d+: e2e_crate")
        self.check(0, "")

    def test_lint_and_the_simulation_run_beside_the_others_and_their_time_counts_once(self):
        """Both wait for the last test of the others, which lasts a second."""
        waits = 'for _ in $(seq 3000); do [ ! -e "$MARK" ] || exit 0; sleep 0.1; done; exit 1'
        self.commit({"test/areas.txt": AREAS + "seeds bench 0 beside E.\n", "scripts/lint": f"#!/bin/sh\n{waits}\n",
                     "CMakeLists.txt": CMAKE + "causeway_add_test(seed LONG seeds COMMAND "
                                               "${PROJECT_SOURCE_DIR}/scripts/lint)\n",
                     "test/e2e/east_test.py": cases("time.sleep(1)", "open(os.environ['MARK'], 'w')")})
        began = time.monotonic()
        self.check(0, WHOLE.replace("lint", "lint seeds"))
        steps = json.loads(self.results.read_text())["steps"]
        seeds = steps["scripts/test --long seeds"]
        self.assertEqual(seeds["outcomes"], {"seed": "passed"})
        self.assertGreater(seeds["seconds"] - seeds["own_seconds"], 1)
        self.assertTrue(1 < sum(one["own_seconds"] for one in steps.values()) < time.monotonic() - began)

    def test_no_result_counts_for_another_tree(self):
        self.check(0, WHOLE)
        self.commit({"README.md": ""})
        self.assertIn("0 of 5 steps have passed", self.check(1, "", "--list"))
        self.assertRegex(self.check(0, WHOLE), r"2/2 Test +#\d+: e2e_south")

    def test_what_failed_runs_again_and_stays_named(self):
        self.commit({"test/e2e/north_test.py": cases("skip('no moon')", "assert os.path.exists(os.environ['MARK'])")})
        said = self.check(1, WHOLE)
        self.assertIn("min  1 passed, 1 failed, 1 skipped\n  FAILED  e2e_north\n", said)
        self.assertIn("AssertionError", said)
        (self.folder / "mark").touch()
        said = self.check(0, "long_dev")
        self.assertNotIn("e2e_south", said)
        self.assertIn("min  2 passed, 0 failed, 1 skipped\n  skipped e2e_north: test_0: no moon\n"
                      "  failed at an earlier attempt: e2e_north\n", said)
        self.assertRegex(self.check(0, "long_dev", "long_dev"), r"2/2 Test +#\d+: e2e_south")

    def test_it_goes_on_in_another_clone_with_the_test_that_was_running(self):
        self.commit({"test/e2e/north_test.py": cases("skip('no moon')", "pass"),
                     "test/e2e/south_test.py": cases("os.path.exists(os.environ['MARK']) or kill_the_check()").replace(
                         "def test_0", KILLS_THE_CHECK.format(results=str(self.results)) + "def test_0")})
        self.check(-9, "lint quick sanitized long_dev")
        (self.folder / "mark").touch()
        self.git("clone", ".", "../second")
        shutil.rmtree(self.root)
        self.root = self.folder / "second"
        said = self.check(0, "long_dev long_bench")
        self.assertRegex(said, r"1/1 Test +#\d+: e2e_south")
        self.assertIn("min  2 passed, 0 failed, 1 skipped\n  skipped e2e_north: test_0: no moon\n", said)

    def test_what_cannot_fail_or_did_not_run_has_not_passed(self):
        self.commit({"test/e2e/north_test.py": cases("pass"), "test/e2e/_test.py": "import nothing_like_it",
                     "test/e2e/crate_test.py": "import runner\nrunner.skip('no tools')"})
        said = self.check(1, "long_bench can_fail", "--packaging")
        for words in ("e2e_north: it passes", "e2e_: it fails for a reason of its own",
                      "min  0 passed, 0 failed, 1 skipped\n  skipped e2e_crate: no tools"):
            self.assertIn(words, said)

    def test_a_step_whose_build_fails_has_not_passed(self):
        self.commit({"CMakeLists.txt": CMAKE + "add_custom_target(long_east COMMAND false)\n"})
        self.assertIn("FAILED  scripts/test --long east\n", self.check(1, WHOLE))

    def test_mistakes_are_named(self):
        self.assertIn("no step west", self.check(2, "", "west"))
        self.results.write_text("[1]")
        self.assertIn("no file of results", self.check(2, ""))
        (self.root / "new.cc").touch()
        self.assertIn("commit or remove", self.check(2, ""))


class Deps(unittest.TestCase):
    def test_a_header_that_a_package_replaces_is_precompiled_again(self):
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        build, header = root / "build/release", root / "library.h"
        made = build / "CMakeFiles/precompiled_hot.dir/cmake_pch.hxx.pch"
        for folder in (build, root / "scripts"):
            folder.mkdir(parents=True)
        shutil.copy(ROOT / "scripts/deps", root / "scripts")
        (root / "scripts/packages.txt").write_text("[build]\n")
        (build / "build.ninja").write_text(f"rule copy\n  command = cp {header} $out && echo $out: {header} >$out.d\n"
                                           "  depfile = $out.d\n  deps = gcc\n"
                                           f"build {made.relative_to(build)}: copy\n")

        def built():
            subprocess.run([root / "scripts/deps", "build"], check=True)
            said = subprocess.run(["ninja", "-C", build], check=True, capture_output=True, text=True).stdout
            return "no work to do" not in said
        for version in ("old", "new"):
            header.write_text(version)
            while made.exists() and header.stat().st_ctime_ns <= made.stat().st_mtime_ns:
                header.touch()
            os.utime(header, (1e9, 1e9))  # as dpkg leaves it
            self.assertEqual((built(), built(), made.read_text()), (True, False, version))


if __name__ == "__main__":
    unittest.main()
