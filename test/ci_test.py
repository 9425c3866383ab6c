"""Which steps .ci/run makes at which time, and that each of them can fail it. The steps only record their calls."""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

STEP = """#!/bin/sh
call=$(echo "${0##*/}" "$@")
echo "$call" >>calls
case $call in
  $FAILING) exit 1 ;;
  $ENDLESS) exec sleep 1000 ;;
  share*) echo "area ^(one)$" ;;
esac
"""
BUILD = "cmake --build*"
LONG = "test --long area -R ^(one)$"


def run_ci(after_s=0, failing="", endless=""):
    """Returns the exit status, the calls and the last line. Bash takes its clock from the environment."""
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        shutil.copytree(Path(__file__).resolve().parents[1] / ".ci", root / ".ci")
        for name in ("build/cmake", "scripts/deps", "scripts/test", "scripts/lint", "scripts/checks/share"):
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(STEP)
            (root / name).chmod(0o755)
        done = subprocess.run(["bash", root / ".ci/run"], capture_output=True, text=True, env={
            "PATH": f"{root}/build:{os.environ['PATH']}", "SECONDS": str(after_s), "FAILING": failing,
            "ENDLESS": endless})
        return done.returncode, set((root / "calls").read_text().splitlines()), done.stdout.splitlines()[-1]


class Steps(unittest.TestCase):
    def test_warm_caches_leave_nothing_out(self):
        status, calls, last = run_ci()
        self.assertEqual(status, 0)
        self.assertLess({"test", "test --sanitize", "lint --changed", LONG,
                         "share --preset=bench --preset=dev --preset=tsan"}, calls)
        self.assertNotIn("WITHOUT", last)

    def test_a_late_build_is_ended_and_the_last_line_says_so(self):
        status, calls, last = run_ci(after_s=1500, endless=BUILD)
        self.assertEqual(status, 0)
        self.assertLess({"test", "lint --changed", "share --preset=bench", LONG}, calls)
        self.assertNotIn("test --sanitize", calls)
        self.assertIn("WITHOUT SANITIZERS", last)

    def test_each_step_can_fail_the_run(self):
        for step in ("test", "lint*", "share*", "test --long*"):
            self.assertEqual(run_ci(failing=step)[0], 1, step)
            self.assertEqual(run_ci(after_s=1500, failing=step, endless=BUILD)[0], 1, step)
        for step in (BUILD, "test --sanitize"):
            self.assertEqual(run_ci(failing=step)[0], 1, step)


if __name__ == "__main__":
    unittest.main()
