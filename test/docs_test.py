"""scripts/checks/docs on a small tree: it takes references that lead somewhere, and names each one that does not."""
import pathlib
import subprocess
import tempfile
import unittest

CHECK = pathlib.Path(__file__).resolve().parents[1] / "scripts/checks/docs"
GOOD = {
    "docs/internals/invariants.md":
        "### INV-order\n- Check: `Log::add` in core/log.\n- Test: `Log.Adds`,\n  `sim_late`.\n",
    "docs/use.md": "# Use\n## Who `may`?\n## Use\n```\n# Shell\n[a](nowhere)\n```\n[a](#use-1) [b](../core/log)\n",
    "docs/decisions/0001-log.md": "[a](../use.md#who-may) [b](https://example.org/x.md) `Log.Adds` certs/ca.crt\n",
    "core/log/log.h": '// INV-order; docs/decisions/0001; docs/use.md, "Who\n// may"; core/log/log.{h,cc}\n',
    "core/log/log.cc": 'void Log::add() { send("http://core/x", "rule 7"); }  // not Log::cut()\n',
    "test/log_test.cc": "TEST_F(Log, Adds) {}\n",
    "test/CMakeLists.txt": "foreach(bug early late)\n  causeway_add_test(sim_${bug} COMMAND sim)\nendforeach()\n",
}
# A file, its text, and the beginning of what is said of it.
BAD = [
    ("core/a.h", "int a;\n// INV-disorder\n", "2: INV-disorder is no heading"),
    ("core/b.h", 'CW_CHECK(b, "INV-disorder");\n', "1: INV-disorder is no heading"),
    ("core/c.h", "// See rules\n// 7 and 8.\n", '1: "rules 7" cites a number'),
    ("core/d.h", 'fail("I12: cut");\n', '1: "I12" cites a number'),
    ("core/e.h", '/* docs/use.md, "Shell" */\n', '1: docs/use.md has no heading "Shell"'),
    ("core/f.h", "// core/log/{log,cut}.h\n", "1: there is no core/log/{log,cut}.h"),
    ("core/g.h", "// As in gone.h.\n", "1: no file is called gone.h"),
    ("core/h.h", 'fail("see docs/gone.md");\n', "1: there is no docs/gone.md"),
    ("scripts/a", "run  # docs/decisions/0002\n", "1: there is no docs/decisions/0002"),
    ("test/a.py", '"""Like\ntest/gone.py."""\n', "2: there is no test/gone.py"),
    ("README.md", "[a](use.md)\n", "1: there is no use.md"),
    ("docs/a.md", "[a](use.md#shell)\n", "1: docs/use.md has no anchor #shell"),
    ("docs/b.md", "[a](#use)\n", "1: docs/b.md has no anchor #use"),
    ("docs/c.md", "`Log.Cuts`\n", "1: there is no test Log.Cuts"),
    ("docs/d.md", "    ./scripts/gone --now\n", "1: there is no scripts/gone"),
]


class CheckDocs(unittest.TestCase):
    def check(self, status, files):
        tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, text in (GOOD | files).items():
            (tree / name).parent.mkdir(parents=True, exist_ok=True)
            (tree / name).write_text(text)
        done = subprocess.run([CHECK, tree], capture_output=True, text=True)
        self.assertEqual((done.returncode, done.stderr), (status, ""), done.stdout)
        return done.stdout

    def test_what_leads_somewhere_passes(self):
        self.check(0, {})

    def test_each_dead_reference_is_named_once_with_its_line(self):
        said = self.check(1, {name: text for name, text, _ in BAD})
        for name, _, fault in BAD:
            self.assertIn(f"{name}:{fault}", said)
        self.assertEqual(len(said.splitlines()), len(BAD), said)

    def test_an_invariant_needs_a_check_and_a_test_that_exist(self):
        page = "### INV-order\n- Check: `Log::cut` in core/log; `Log::add` in core/log/log.h.\n- Test: `sim_never`.\n"
        said = self.check(1, {"docs/internals/invariants.md": page + "### INV-wish\nIt holds.\n"})
        for fault in ("Log::cut in core/log", "Log::add in core/log/log.h", "no test sim_never", "INV-wish needs"):
            self.assertIn(fault, said)


if __name__ == "__main__":
    unittest.main()
