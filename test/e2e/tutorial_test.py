"""Types every line of a page of docs into one bash, and looks for what the page says that they print.

Like a reader, it pastes the passwords, waits for "ready", and does not type on while a killed hub is still ending.
Usage: tutorial_test.py PATH_OF_CAUSEWAY [PAGE, by default tutorial.md]
"""
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile

from hub import findings, wait_until
from own_network import enter_own_network

ROOT = pathlib.Path(__file__).resolve().parents[2]
PRELUDE = """set -e
kill() { builtin kill "$@"; for word; do [[ $word = -* ]] || wait $word || [ $1 = -9 ]; done; }
"""
# The page gives the election 2 s, which a busy machine may exceed.
UNTIL_LEADERS = """until mosquitto_pub -h 127.0.1.2 $TLS $DEVICE -q 1 -t plant/7/up/probe -n &&
  curl -s --noproxy '*' --cacert trio/certs/ca.crt https://127.0.1.2:8080/healthz | grep -q '"serving":true'
do sleep 0.2; done
"""


def steps_of(page):
    """Each block of lines, with the outputs that the sentence behind it promises."""
    for block, prose in re.findall(r"\n\n((?:    .*\n)+)(?=\n(.*(?:\n.+)*))", page):
        sentence = re.match(r"It prints (?:`[^`]*`|[^.`])*", prose)
        yield re.sub("(?m)^    ", "", block), re.findall("`([^`]+)`", sentence[0]) if sentence else []


class Terminal:
    def __init__(self, folder, program):
        (folder / "bin").mkdir()
        (folder / "bin/causeway").symlink_to(program)
        self.folder, self.screen, self.typed = folder, folder / "screen", 0
        environment = {name: value for name, value in os.environ.items() if not name.startswith("CAUSEWAY_")}
        environment["PATH"] = f"{folder}/bin:{os.environ['PATH']}"
        with open(self.screen, "w") as screen:
            self.shell = subprocess.Popen(["bash"], cwd=folder, env=environment, stdin=subprocess.PIPE, stdout=screen,
                                          stderr=screen, text=True, start_new_session=True)
        self.type(PRELUDE)

    def type(self, lines):
        """What they print."""
        before, self.typed = len(self.screen.read_text()), self.typed + 1
        self.shell.stdin.write(f"{{ {lines}}} </dev/null\necho '[typed {self.typed}]'\n")
        self.shell.stdin.flush()

        def done():
            assert self.shell.poll() is None, f"a line failed:\n{lines}"
            return f"[typed {self.typed}]" in self.screen.read_text()
        wait_until(lines, done, 120, 0.05)
        return self.screen.read_text()[before:]

    def paste_passwords(self, lines):
        def paste(found):
            return found[1] + re.findall(rf" {found[2]}  password (\S+)", self.screen.read_text())[-1]
        return re.sub(r"(-u (\S+) -P )cwp_…", paste, lines)

    def close(self):
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.shell.pid, signal.SIGKILL)
        self.shell.wait()


def follow(terminal, page):
    steps = list(steps_of(page))
    assert sum(len(lines.splitlines()) for lines, _ in steps) == len(re.findall("(?m)^    ", page))
    assert sum(bool(promised) for _, promised in steps) == page.count("It prints") >= 5
    for lines, promised in steps:
        logs = [terminal.folder / name for name in re.findall(r" >(\w+\.log) &", lines)]
        for log in logs:
            assert not findings(log), findings(log)
            log.write_text("")
        lines = lines.replace("/usr/share/causeway/examples", str(ROOT / "docs/examples"))
        printed = terminal.type(terminal.paste_passwords(lines))
        if "kill -9 $N" in lines:
            terminal.type(UNTIL_LEADERS)
        for text in promised:
            assert text in printed, (lines, text)
        for log in logs:
            wait_until(f"{log.name} says ready", lambda: re.search(r"(?m) ready$", log.read_text()), 120, 0.05)
    assert terminal.type("jobs -r\n").startswith("[typed"), "the page stops what it has started"
    assert not [line for log in terminal.folder.glob("*.log") for line in findings(log)]


def main():
    enter_own_network()
    with tempfile.TemporaryDirectory(prefix="causeway-tutorial-") as folder:
        terminal = Terminal(pathlib.Path(folder), pathlib.Path(sys.argv[1]).resolve())
        try:
            follow(terminal, (ROOT / "docs" / (sys.argv[2:] or ["start/tutorial.md"])[0]).read_text())
        except AssertionError:
            for log in terminal.folder.glob("*.log"):
                print(f"--- {log.name}\n{log.read_text()[-2000:]}")
            raise
        finally:
            print(terminal.screen.read_text())
            terminal.close()


if __name__ == "__main__":
    main()
