"""Debian's Chromium, headless, used as a person would: by the names of buttons, links and fields.

browser/driver.cjs is the other end. Every step waits until the page lets it be done.
"""
import json
import os
import pathlib
import shutil
import subprocess

import node_clients

HERE = pathlib.Path(__file__).resolve().parent / "browser"


def install(folder):
    if not shutil.which("chromium"):
        raise node_clients.NotInstalled("chromium is missing: run scripts/deps")
    return node_clients.install(folder, HERE)


class Browser:
    def __init__(self, folder, limit_s, screenshots=None, flags=()):
        self.limit_s, self.screenshots, self.flags = limit_s, screenshots, flags
        self.process = subprocess.Popen(["node", HERE / "driver.cjs"], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        encoding="utf-8", env={**os.environ, "NODE_PATH": f"{folder}/node_modules"})

    def __enter__(self):
        self.do("launch", shutil.which("chromium"), self.flags)
        return self

    def __exit__(self, *_):
        self.process.communicate(timeout=120)

    def do(self, *command):
        print(json.dumps(command), file=self.process.stdin, flush=True)
        answer = json.loads(self.process.stdout.readline())
        assert "error" not in answer, answer["error"]
        return answer.get("value")

    def fresh(self, script=None):
        """A window without cookies, in which `script` runs before each page."""
        self.do("fresh", self.limit_s * 1000, script)

    def click(self, name, row=None):
        self.do("click", name, row)

    def fill(self, fields, row=None):
        """Types into each field, or chooses its option with that text."""
        for label, text in fields.items():
            self.do("fill", label, text, row)

    def submit(self, button, fields):
        self.fill(fields)
        self.click(button)

    def ask(self, button, row=None):
        """Opens a dialog."""
        self.click(button, row)
        self.do("wait", "dialog[open]", "visible")

    def answer(self, button, fields=None):
        self.submit(button, fields or {})
        self.do("wait", "dialog", "detached")

    def act(self, button, confirm=None, fields=None, row=None):
        self.ask(button, row)
        self.answer(confirm or button, fields)

    def see(self, *texts):
        for text in texts:
            self.do("see", text, "visible")

    def miss(self, text):
        self.do("see", text, "detached")

    def texts(self, selector):
        return self.do("evaluate", f"[...document.querySelectorAll('{selector}')].map(e => e.innerText.trim())")

    def inspect(self, name, *texts):
        """Notes as faults what axe finds and what is too wide: light on a wide screen, and dark on a phone."""
        self.see(*texts)
        self.do("inspect", self.screenshots and f"{self.screenshots}/{name}")
