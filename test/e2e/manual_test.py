"""The manual's site as a hub serves it at /docs/: which files it gives, and the search.

Usage: manual_test.py PATH_OF_CAUSEWAY FOLDER_FOR_THE_BROWSER [TEST...]
"""
import contextlib
import gzip
import http.client
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import chromium
import node_clients
from hub import Hub, wait_until
from runner import run_tests

ROOT = Path(__file__).resolve().parents[2]
PROGRAM, BROWSER = sys.argv[1:3]
FOR_USERS = "/docs/(start|concepts|devices|apps|rules|operate|reference|bench)/"


@contextlib.contextmanager
def installed():
    """A hub that asks everybody for a token, and the folder in which it looks for the manual."""
    with tempfile.TemporaryDirectory() as prefix:
        program = Path(prefix, "bin/causeway")
        program.parent.mkdir()
        try:
            os.link(PROGRAM, program)
        except OSError:
            shutil.copy(PROGRAM, program)
        with Hub(str(program), config={"api": {"bind": "127.0.0.1:0", "auth": "required"}}) as hub:
            yield hub, Path(prefix, "share/causeway/manual")


def fetch(hub, path, method="GET", **headers):
    """The path is sent as it is."""
    with contextlib.closing(http.client.HTTPConnection(hub.api.removeprefix("http://"), timeout=60)) as connection:
        connection.request(method, path, headers={name.replace("_", "-"): value for name, value in headers.items()})
        answer = connection.getresponse()
        answer.body = answer.read()
        return answer


def write(site, files):
    for name, content in files.items():
        (site / name).parent.mkdir(parents=True, exist_ok=True)
        (site / name).write_bytes(content)


def test_a_hub_serves_the_manual_once_it_is_installed():
    with installed() as (hub, site):
        missing = fetch(hub, "/docs/")
        assert (missing.status, json.loads(missing.body)["code"]) == (404, "not_installed")
        picture = bytes(range(256))
        write(site, {"index.html": b"home", "a/b/c/d.png": picture, "examples/e.js": b"1"})
        home = fetch(hub, "/docs/")
        assert (home.status, home.body, home.headers.get_content_type()) == (200, b"home", "text/html")
        assert fetch(hub, "/docs/", "HEAD").status == 200
        assert fetch(hub, "/docs/", If_None_Match=home.headers["ETag"]).status == 304
        assert gzip.decompress(fetch(hub, "/docs/a/b/c/d.png", Accept_Encoding="gzip").body) == picture
        assert fetch(hub, "/docs/examples/e.js").headers.get_content_type() == "text/plain"
        for path, location in {"/docs": "docs/", "/docs/a/b.md": "b.html", "/docs/README.md": "index.html"}.items():
            assert fetch(hub, path).headers["Location"] == location, path
        assert [fetch(hub, "/docs/index.html", method).status for method in ("PUT", "DELETE")] == [405, 405]
        write(site, {"index.html": b"a new home"})
        assert fetch(hub, "/docs/", If_None_Match=home.headers["ETag"]).body == b"a new home"


def test_nothing_but_the_files_of_the_site_is_served():
    with installed() as (hub, site):
        write(site, {"a/page.html": b"page", ".hidden": b"private", "../beside": b"private",
                     "../manual2/beside": b"private"})
        (site / "file").symlink_to("../manual2/beside")
        (site / "folder").symlink_to("..")
        os.mkfifo(site / "pipe")
        for path in ("../beside", "a/../../beside", "%2e%2e/beside", "..%2fbeside", ".hidden", "file", "folder/beside",
                     "pipe", "a", "a/", "a//page.html", "a/page.html%00", "x" * 300, "a/b/c/d/e/f"):
            answer = fetch(hub, "/docs/" + path)
            assert answer.status == 404 and b"private" not in answer.body, (path, answer.status)
        assert fetch(hub, "/docs/a/page.html").body == b"page"


def test_strangers_get_only_so_many_bytes():
    with installed() as (hub, site):
        write(site, {"large": bytes(8 << 20), "too-large": bytes((8 << 20) + 1)})
        assert fetch(hub, "/docs/too-large").status == 404
        assert len(fetch(hub, "/docs/large").body) == 8 << 20
        wait_until("a refusal", lambda: fetch(hub, "/docs/large").status == 503, 180)
        assert fetch(hub, "/healthz").status == 200


def check_search(page):
    for words in ("quorum", "high availability", "disaster recovery", "throughput", "OTA"):
        page.do("evaluate", "{ const field = document.forms.search.query; field.focus(); field.select(); }")
        page.do("type", words)
        page.do("press", "End")  # The search reads its field when a key is released.

        def found():
            """One of the first results is a page for users, and has the words."""
            results = page.do("evaluate", "[...document.querySelectorAll('.md-search-result__item')].slice(0, 3)"
                                          ".map(one => [one.querySelector('a').href, one.innerText])")
            return any(re.search(FOR_USERS, link) and re.search(rf"\b{words}\b", text, re.IGNORECASE)
                       for link, text in results)
        wait_until(f"a result for {words!r}", found, 120, 0.2)


def check_in_a_browser(api):
    with chromium.Browser(node_clients.install_or_skip(BROWSER, chromium.install, "the browser"), 120) as page:
        page.fresh()
        page.do("open", api + "/docs/rules/sinks.md#secrets")
        page.do("wait", "article #secrets", "visible")
        assert page.do("evaluate", "location.href") == api + "/docs/rules/sinks.html#secrets"
        check_search(page)
        loaded = page.do("evaluate", "performance.getEntriesByType('resource').map(one => one.name)")
        assert loaded and all(name.startswith(api + "/docs/") for name in loaded), loaded
        with tempfile.TemporaryDirectory() as folder:
            page.do("open", api + "/docs/reference/queue-api.html")
            page.do("picture", f"{folder}/phone.png", {"width": 360, "height": 740})
        assert page.do("evaluate", "document.documentElement.scrollWidth") <= 360
        assert not (faults := page.do("faults")), faults
        assert page.do("evaluate", "fetch('/healthz').then(() => 'reached', () => 'blocked')") == "blocked"


def test_the_real_site():
    with installed() as (hub, site):
        subprocess.run([ROOT / "scripts/site", site], check=True)
        for file in site.rglob("*"):
            assert file.is_dir() or fetch(hub, f"/docs/{file.relative_to(site)}", "HEAD").status == 200, file
        check_in_a_browser(hub.api)


TESTS = [value for name, value in list(globals().items()) if name.startswith("test_")]
if __name__ == "__main__":
    run_tests([test for test in TESTS if not sys.argv[3:] or test.__name__ in sys.argv[3:]])
