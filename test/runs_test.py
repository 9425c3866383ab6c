"""Every test is in the quick run or in an area, and the share that .ci/run draws reaches the long ones.

Usage: runs_test.py BUILD_FOLDER
"""
import sys
import unittest
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType

share = sys.modules["share"] = ModuleType("share")
share.__file__ = str(Path(__file__).resolve().parents[1] / "scripts/checks/share")
SourceFileLoader(share.__name__, share.__file__).exec_module(share)
areas = share.areas
TESTS, SETUPS = areas.declared_tests(sys.argv.pop(1)), areas.area_setups()
PATHS = areas.area_paths(TESTS)


class Runs(unittest.TestCase):
    def test_the_areas_of_the_tests_are_those_that_scripts_test_knows(self):
        named = {label.removeprefix("long_") for test in TESTS for label in test.labels if label.startswith("long_")}
        self.assertEqual(named, set(SETUPS))

    def test_a_commit_decides_its_share(self):
        self.assertEqual(share.draw("a", SETUPS, TESTS, {}), share.draw("a", SETUPS, TESTS, {}))

    def test_shares_reach_every_long_test_but_the_heavy_nemesis_and_the_platforms(self):
        drawn = {name for commit in range(2000) for name in share.draw(str(commit), SETUPS, TESTS, {})[1]}
        never = [test.name for test in TESTS if "long" in test.labels and test.name not in drawn]
        self.assertEqual([name for name in never if not name.startswith(("heavy_", "platform_"))], [])

    def test_no_share_is_of_the_platforms(self):
        tests = [areas.Test(area, 1, 1, [f"long_{area}"]) for area in ("a", "platforms")]
        drawn = {share.draw(str(commit), {"a": 0, "platforms": 0}, tests, {"platforms": 1})[0] for commit in range(50)}
        self.assertEqual(drawn, {"a"})

    def test_a_share_keeps_to_its_time(self):
        tests = [areas.Test(str(number), 100, 4, ["long_a"]) for number in range(20)]
        self.assertEqual(len(share.draw("a", {"a": 100}, tests, {})[1]), 4)

    def test_every_area_has_paths_that_exist(self):
        self.assertEqual(set(PATHS), set(SETUPS))
        self.assertEqual([one for one in set().union(*PATHS.values()) if not any(areas.ROOT.glob(f"{one}*"))], [])

    def test_a_file_belongs_to_the_areas_that_name_or_import_it(self):
        for file, expected in (("core/kafka/a.cc", {"simulation", "streams"}), ("scripts/rig/stores.py", {"rules"}),
                               ("core/base/bytes.h", set(SETUPS)), ("CHANGELOG.md", set())):
            self.assertEqual(set(areas.touched_areas([file], PATHS)), expected, file)

    def test_shares_prefer_what_has_changed(self):
        drawn = [share.draw(str(commit), SETUPS, TESTS, {"streams": 3, "rules": 1})[0] for commit in range(200)]
        self.assertTrue(drawn.count("streams") > 100 > drawn.count("rules") > 20)
        self.assertGreater(len(set(drawn)), 2)


if __name__ == "__main__":
    unittest.main()
