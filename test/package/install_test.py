"""`cmake --install` with a prefix and DESTDIR, and what it brings: the unit, man pages, completion in three shells.

Usage: install_test.py BUILD_FOLDER
"""
import os
import pathlib
import re
import sys
import tempfile

from clean_debian import run

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "e2e"))
from runner import run_tests  # noqa: E402

DOCS = pathlib.Path(__file__).resolve().parents[2] / "docs"
FOLDER = tempfile.TemporaryDirectory(prefix="causeway-install-")
STAGE = pathlib.Path(FOLDER.name, "stage")
PREFIX = STAGE / "home/some one/.local"
ENVIRONMENT = {**os.environ, "HOME": FOLDER.name, "LC_ALL": "C.UTF-8", "MANWIDTH": "200", "PREFIX_DIR": str(PREFIX),
               "PATH": f"{PREFIX}/bin:{os.environ['PATH']}", "XDG_DATA_DIRS": f"{PREFIX}/share",
               "DESTDIR": str(STAGE)}
# Each prints what its shell offers for the last word of $LINE.
COMPLETE = {
    "bash": '. "$PREFIX_DIR/share/bash-completion/completions/causeway"; COMP_WORDS=($LINE);'
            'COMP_CWORD=$((${#COMP_WORDS[@]} - 1)); _causeway; echo "${COMPREPLY[@]}"',
    "fish": 'complete -C "$LINE"',
    "zsh": r'''zmodload zsh/zpty; zpty z zsh -fi
        zpty -w z 'fpath+=("$PREFIX_DIR/share/zsh/site-functions"); autoload compinit; compinit -uD'
        zpty -w z 'causeway() { print -r -- ${@[-1]} >~/word; exit }'
        zpty -w z "$LINE"$'\t'; zpty -r z >/dev/null; cat ~/word''',
}


def man(*page):
    text = run("man", "--warnings", "-M", PREFIX / "share/man", *page, env=ENVIRONMENT)
    assert not re.search(r"^(troff|an-old.tmac):", text, re.MULTILINE), text[:1000]
    return text


def test_everything_is_below_the_prefix():
    run("cmake", "--install", sys.argv[1], "--prefix", "/home/some one/.local", env=ENVIRONMENT)
    assert all(path.is_relative_to(PREFIX) for path in STAGE.rglob("*") if path.is_file())
    unit = (PREFIX / "lib/systemd/system/causeway.service").read_text()
    assert r"ExecStart=/home/some\x20one/.local/bin/causeway serve" in unit
    run(PREFIX / "bin/causeway", "rules", "test", PREFIX / "share/causeway/examples/rules")


def test_the_manual_is_there_as_a_site_and_as_pages():
    assert (PREFIX / "share/causeway/manual/search/search_index.json").is_file()
    assert (PREFIX / "share/doc/causeway/docs/rules/sinks.md").read_text() == (DOCS / "rules/sinks.md").read_text()


def test_man_pages_have_every_command_and_option():
    commands = re.findall(r"^ +'causeway (\S+)([^']*)' '(.*)'$", run(PREFIX / "bin/causeway", "completion", "zsh"),
                          re.MULTILINE)
    assert len(commands) > 50
    top = man("causeway")
    pages = {name: man("1", f"causeway-{name}") for name, below, _ in commands if not below}
    for name, below, words in commands:
        assert f"causeway-{name}(1)" in top
        for word in (f"causeway {name}{below}", *words.split()):
            assert word in pages[name], (name, word)


def test_man_pages_have_every_word_of_the_docs():
    rules = [(("7", "causeway-rules"), name) for name in (
        "rules/rules.md", "reference/rule-functions.md", "rules/rules-with-memory.md")]
    for page, source in [(("5", "causeway.json"), "reference/configuration.md"), *rules]:
        without_heads = re.sub(r"\|.*\n\|---.*|```.*|<!--.*-->", "", (DOCS / source).read_text())
        missing = set(re.findall(r"\w+", without_heads.lower())) - set(re.findall(r"\w+", man(*page).lower()))
        assert not missing, (source, missing)


def test_each_shell_completes():
    for shell, script in COMPLETE.items():
        for line, word in (("causeway clu", "cluster"), ("causeway --token t rules exp", "explain"),
                           ("causeway cert revoke --dev", "--device")):
            offered = run(shell, "-c", script, env={**ENVIRONMENT, "LINE": line}, cwd=FOLDER.name)
            assert offered.split() == [word], (shell, line, offered)


if __name__ == "__main__":
    with FOLDER:
        run_tests([test for name, test in list(globals().items()) if name.startswith("test_")])
