"""scripts/release-check, test and deps, and the runner of cases, in small projects with real CMake, ctest and git."""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
COPIED = ["scripts/release-check", "scripts/test", "scripts/cmake/tests.cmake", "test/e2e/runner.py",
          *(f"scripts/checks/{name}" for name in ("__init__.py", "areas.py", "outcomes.py", "can_fail"))]
CMAKE = f"""cmake_minimum_required(VERSION 3.25)
project(small VERSION 1 LANGUAGES NONE)
enable_testing()
include(scripts/cmake/tests.cmake)
add_custom_target(causeway)
foreach(area "" north south)
  causeway_add_test(e2e_${{area}} LONG "${{area}}" COMMAND {sys.executable}
                    ${{PROJECT_SOURCE_DIR}}/test/e2e/${{area}}_test.py ${{PROJECT_BINARY_DIR}}/causeway)
endforeach()
"""
PRESETS = {"version": 6, "configurePresets": [{"name": name, "generator": "Ninja", "binaryDir": f"build/{folder}"}
                                              for name, folder in (("dev", "dev"), ("bench", "release"))]}
NOTICES_FALSE = "assert sys.argv[1] != '/bin/false'"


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
            "test/areas.txt": "north dev 0 A.\nsouth dev 0 B.\n", "test/area_paths.txt": "north core/n\nsouth core/s\n",
            **{f"test/e2e/{area}_test.py": cases(NOTICES_FALSE) for area in ("", "north", "south")}})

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

    def test_after_a_fix_what_failed_and_what_it_touches_runs_again(self):
        self.commit({"test/e2e/north_test.py": cases("skip('no moon')", "assert os.path.exists(os.environ['MARK'])",
                                                     NOTICES_FALSE)})
        said = self.check(1, "lint quick sanitized north south can_fail")
        self.assertIn("min  0 passed, 1 failed, 1 skipped\n  FAILED  e2e_north\n", said)
        (self.folder / "mark").touch()
        self.assertIn("min  1 passed, 0 failed, 1 skipped\n  skipped e2e_north: test_0: no moon\n",
                      self.check(0, "north"))
        self.commit({"core/s.cc": ""})
        self.assertIn("south        to run", self.check(1, "", "--list"))
        self.check(0, "lint quick sanitized south")
        self.commit({"CMakeLists.txt": CMAKE.replace("VERSION 1", "VERSION 2")})
        self.check(0, "lint quick sanitized can_fail")
        self.commit({"CMakeLists.txt": CMAKE + "add_compile_options(-O3)\n"})
        self.assertIn("north        to run", self.check(1, "", "--list"))

    def test_a_changed_declaration_repeats_only_its_area(self):
        listed = "causeway_e2e(a north 1 1)\ncauseway_e2e(b south 1 1\n  first)\n"
        self.commit({"test/e2e/CMakeLists.txt": listed})
        self.check(0, "lint quick sanitized north south can_fail")
        self.commit({"test/e2e/CMakeLists.txt": listed.replace("first", "first second")})
        self.check(0, "lint quick sanitized south can_fail")
        self.commit({"test/e2e/CMakeLists.txt": listed + "set(more 1)\n"})
        self.assertIn("north        to run", self.check(1, "", "--list"))

    def test_a_changed_script_repeats_only_the_tests_that_import_it(self):
        second = (f'causeway_add_test(e2e_polar LONG north COMMAND {sys.executable} '
                  '${PROJECT_SOURCE_DIR}/test/e2e/polar_test.py ${PROJECT_BINARY_DIR}/causeway)\n')
        self.commit({"CMakeLists.txt": CMAKE + second, "test/e2e/ice.py": "",
                     "test/e2e/polar_test.py": "import ice\n" + cases(NOTICES_FALSE)})
        self.check(0, "lint quick sanitized north south can_fail")
        self.commit({"test/e2e/ice.py": "THIN = True\n"})
        self.check(1, "lint", "lint")
        said = self.check(0, "quick sanitized north can_fail")
        self.assertIn("== north: scripts/test --long north -R '^(e2e_polar)$'", said)
        self.assertRegex(said, r"north .* min  2 passed")
        self.commit({"test/e2e/ice.py": "", "core/n.cc": ""})
        self.assertIn("== north: scripts/test --long north\n", self.check(0, "lint quick sanitized north can_fail"))
        self.commit({"test/e2e/ice.py": "raise SystemExit(1)\n"})
        self.assertIn("FAILED  e2e_polar", self.check(1, "lint quick sanitized north can_fail"))
        self.commit({"test/e2e/north_test.py": cases(NOTICES_FALSE, "pass")})
        self.assertIn("== north: scripts/test --long north\n", self.check(1, "lint quick sanitized north can_fail"))
        self.commit({"test/e2e/ice.py": ""})
        said = self.check(0, "lint quick sanitized north can_fail")
        self.assertIn("== north: scripts/test --long north -R '^(e2e_polar)$'", said)
        self.assertRegex(said, r"north .* min  2 passed, 0 failed")

    def test_it_goes_on_in_another_clone_after_it_was_killed(self):
        self.commit({"scripts/deps": '#!/bin/sh\n[ $# != 0 ] || [ -e "$MARK" ] || kill -KILL 0\n'})
        self.check(-9, "lint quick sanitized north south can_fail")
        (self.folder / "mark").touch()
        self.git("clone", ".", "../second")
        shutil.rmtree(self.root)
        self.root = self.folder / "second"
        self.check(0, "can_fail")

    def test_what_cannot_fail_or_did_not_run_has_not_passed(self):
        self.commit({"test/e2e/north_test.py": cases("pass"), "test/e2e/_test.py": "import nothing_like_it",
                     "test/e2e/south_test.py": "import runner\nrunner.skip('no tools')"})
        said = self.check(1, "south can_fail", "south", "can_fail")
        for words in ("e2e_north: it passes", "e2e_: it fails for a reason of its own",
                      "min  0 passed, 0 failed, 1 skipped\n  skipped e2e_south: no tools"):
            self.assertIn(words, said)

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
