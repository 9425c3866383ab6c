"""Huge rule files, device lists and captures: what is said, and that memory stays a small multiple of their size.

Usage: large_files_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile

from runner import run_tests

PROGRAM = sys.argv[1]
MIB = 1 << 20
RULE = '"id": "r", "sql": "SELECT 1 AS n FROM \'t\'"'
# ASan would keep what was freed.
ENVIRONMENT = os.environ | {"ASAN_OPTIONS": os.environ.get("ASAN_OPTIONS", "") + ":quarantine_size_mb=1"}


def peak_of(*words):
    """The command's exit code, what it said, and the most bytes that it had in memory."""
    with subprocess.Popen([PROGRAM, *words], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          env=ENVIRONMENT, text=True) as process:
        said = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    return process.returncode, said, usage.ru_maxrss * 1024


def expect(words, parts, mib, told, mib_max):
    """Runs the command on FILE, which has the first of `parts`, `mib` MiB of the second, and the third."""
    with tempfile.TemporaryDirectory() as folder:
        path, rules = pathlib.Path(folder, "large.json"), pathlib.Path(folder, "rule.json")
        rules.write_text("{" + RULE + "}")
        with path.open("w") as out:  # in pieces, because a child's peak begins at that of this process
            out.write(parts[0])
            for _ in range(mib):
                out.write(parts[1] * (MIB // len(parts[1])))
            out.write(parts[2])
        code, said, peak = peak_of(*[{"FILE": path, "RULES": rules}.get(word, word) for word in words.split()])
        grown = (peak - peak_of("rules", "check", rules)[2]) // MIB
    assert (told in said and code in (1, 2)) if told else code == 0, (parts, code, said[:500])
    assert grown <= mib_max, (parts, grown)


def test_rule_files():
    for parts, told in (
            (("[", "0,", "0]"), "must be of type object"),
            (("[", "{},", "{}]"), "this is no rule"),
            (("[", '{"id":0},', "{}]"), "more than 100000 rules"),
            (("{" + RULE + ', "actions": [', "0,", "0]}"), "200,000 JSON values"),
            (("{" + RULE + ', "tests": [', "{},", "{}]}"), "more than 1000 tests"),
            (("{" + RULE + ', "tests": [{"topic": "t", "expect": [', "[],", "0]}]}"), "200,000 JSON values"),
            (("{" + RULE + ', "tests": [{"topic": "t", "expect": [], "payload": [', "0,", "0]}]}"), None),
            (("{" + RULE + ', "actions": [{"queue": {"name": "q", "body": [', "{},", '"${n}"]}}]}'), None)):
        expect("rules check FILE", parts, 6, told, 90)


def test_lists_of_devices():
    words = "rules run RULES --input - --devices FILE"
    for parts in (("product,name\n", ",", "\n"), ("product,name\np,", "x", ""), ("", "a,", ""),
                  ('{"name": "', "x", "")):
        expect(words, parts, 200, "longer than 1 MiB", 20)
    expect(words, ("product,name\n", "," + " " * 30 + "\n", '"'), 4, "line 131074: a quote is not closed", 20)


def test_captures():
    words = "rules run RULES --input FILE"
    expect(words, (json.dumps({"topic": "t"}) + "\n", "x", ""), 200, "line 2: it is longer than 32 MiB", 120)
    expect(words, ('{"topic": "t", "payload": [', "0,", "0]}"), 3, None, 50)


TESTS = [value for name, value in list(globals().items()) if name.startswith("test_")]
if __name__ == "__main__":
    run_tests([test for test in TESTS if not sys.argv[2:] or test.__name__ in sys.argv[2:]])
