"""What scripts/checks/instructions makes of given counts. Nothing is built or counted here."""
import contextlib
import io
import tempfile
import unittest
from importlib.machinery import SourceFileLoader
from pathlib import Path
from types import ModuleType
from unittest import mock

script = ModuleType("check_instructions")
script.__file__ = str(Path(__file__).resolve().parents[2] / "scripts/checks/instructions")
SourceFileLoader(script.__name__, script.__file__).exec_module(script)


def check(old, new, here="one platform"):
    """The exit status, and what was printed."""
    stand_ins = mock.patch.multiple(script, this_platform=lambda _: here, build=lambda folder: folder / "hot_paths",
                                    output_of=lambda _: "\n".join(new), count=lambda _, path: new[path])
    with tempfile.TemporaryDirectory() as folder, stand_ins, contextlib.redirect_stdout(io.StringIO()) as said:
        file = Path(folder) / "counts.txt"
        script.write_counts(file, "one platform", old)
        return script.check(Path(folder), file, write=False), said.getvalue()


class Comparison(unittest.TestCase):
    def test_three_percent_pass(self):
        self.assertEqual(check({"a": 1000}, {"a": 1030})[0], 0)

    def test_more_fails_and_says_what_to_do(self):
        status, said = check({"a": 1000, "b": 1000}, {"a": 1031, "b": 500})
        self.assertEqual(status, 1)
        self.assertIn("a: 1000 -> 1031 instructions (+3.1 %): FAILED", said)
        self.assertIn("--write", said)
        self.assertIn("reason", said)

    def test_a_gain_passes_with_a_hint(self):
        status, said = check({"a": 1000}, {"a": 900})
        self.assertEqual(status, 0)
        self.assertIn("keep this gain", said)

    def test_a_path_on_one_side_only_fails(self):
        self.assertEqual(check({"a": 1}, {"a": 1, "b": 1})[0], 1)
        self.assertEqual(check({"a": 1, "b": 1}, {"a": 1})[0], 1)

    def test_another_platform_is_skipped(self):
        status, said = check({"a": 1000}, {"a": 2000}, here="another")
        self.assertEqual(status, 77)
        self.assertIn("made on one platform, and this is another", said)


if __name__ == "__main__":
    unittest.main()
