"""scripts/lint on a small tree without git: it finds what is planted in new files and leaves old ones alone."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[1]


class Lint(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        tools = ["scripts/lint", "scripts/checks/areas.py", "scripts/checks/lint_tidy.py"]
        self.write("scripts/checks/lint_exempt.txt", "\n".join([*tools, "core/old.h", "old.py\n"]))
        self.write("build/dev/compile_commands.json", "[]")
        (self.tree / "build/python").symlink_to(ROOT / "build/python")
        for name in (".clang-format", ".clang-tidy", *tools):
            shutil.copy(ROOT / name, self.tree / name)

    def write(self, name, text):
        (self.tree / name).parent.mkdir(parents=True, exist_ok=True)
        (self.tree / name).write_text(text)

    def lint(self, status, *arguments):
        done = subprocess.run([self.tree / "scripts/lint", *arguments], capture_output=True, text=True,
                              env={**os.environ, "XDG_CACHE_HOME": str(self.tree / ".cache")})
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def test_old_files_and_names_that_clash_are_no_findings(self):
        self.write("old.py", "import os")
        self.write("core/old.h", "inline  int BadName() { return 1; }\n")
        for name in "abc":
            self.write(f"core/{name}.cc", '#include "core/old.h"\n\nint main() { return BadName(); }\n')
        self.assertIn("tidy: 3 new files, clean", self.lint(0))

    def test_findings_have_their_own_file_and_line_each_time(self):
        self.write("core/a.cc", "int  good() { return 1; }\n")
        self.write("core/b.cc", "int bad() {\n    int* none = nullptr;\n    return *none;\n}\n")
        self.write("test/c.h", "int BadName();\n")
        self.write("test/d.cc", "int broken() { return unknown; }\n")
        for _ in range(2):
            said = self.lint(1)
            for finding in ("core/a.cc:1:.*clang-format", "core/b.cc:3:.*NullDereference", "test/c.h:1:.*BadName",
                            "test/d.cc:1:.*unknown"):
                self.assertRegex(said, finding)

    def test_a_clean_file_is_checked_again_when_its_header_changes(self):
        self.write("core/old.h", "inline int parts() { return 1; }\n")
        self.write("core/a.cc", '#include "old.h"\n\nint share() { return 6 / parts(); }\n')
        self.lint(0)
        self.write("core/old.h", "inline int parts() { return 0; }\n")
        self.assertRegex(self.lint(1), "core/a.cc:3:.*DivideZero")

    def test_python_needs_types_outside_tests(self):
        self.write("test/a.py", "import os\n\n\ndef same(x):\n    return x\n")
        self.write("scripts/tool", "#!/usr/bin/env python3\ndef same(x):\n    return x\n")
        (self.tree / "scripts/tool").chmod(0o755)
        said = self.lint(1)
        self.assertRegex(said, "test/a.py:1:.*F401")
        self.assertRegex(said, "scripts/tool:2:.*no-untyped-def")
        self.assertNotIn("test/a.py:4", said)

    def test_changed_means_since_the_version_before_this_one(self):
        def git(*arguments):
            subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t@example.com", *arguments], cwd=self.tree,
                           check=True, capture_output=True)
        self.write("v1.py", "import os\n")
        self.assertIn("v1.py", self.lint(1, "--changed"), "without a history, everything")
        git("init")
        for version in (1, 2, 3):
            self.write("CMakeLists.txt", f"project(causeway VERSION {version})\n")
            self.write(f"v{version}.py", "import os\n")
            git("add", "--all")
            git("commit", "--message", "release")
        self.write("untracked.py", "import os\n")
        said = self.lint(1, "--changed")
        found = [name for name in ("v1", "v2", "v3", "untracked") if f"{name}.py" in said]
        self.assertEqual(found, ["v3", "untracked"])

    def test_what_cannot_be_checked_does_not_pass(self):
        self.write("gateway/a.ts", "export const a = 1;\n")
        self.assertIn("no package.json", self.lint(1))
        self.assertIn("no such file", self.lint(2, "nowhere.cc"))


if __name__ == "__main__":
    unittest.main()
