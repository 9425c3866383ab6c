"""What scripts and tests ask of a hub goes to the hub, whatever proxy the environment names."""
import os
import pathlib

from hub import Api, Hook
from runner import run_tests

ROOT = pathlib.Path(__file__).resolve().parents[2]


def test_a_proxy_sees_nothing():
    proxy, hub = Hook(lambda calls: 404), Api()
    server = Hook(lambda calls: 404)
    hub.api = server.url
    hub.token = lambda: "secret"
    for name in ("http_proxy", "https_proxy", "all_proxy"):
        os.environ[name] = os.environ[name.upper()] = proxy.url
    hub.post("/v1/queues", {})
    assert len(server.calls) == 1 and server.calls[0][2]["Authorization"] == "Bearer secret", server.calls
    assert not proxy.calls


def test_there_is_one_way_to_ask():
    others = [str(path) for folder in ("scripts", "test") for path in (ROOT / folder).rglob("*")
              if path.is_file() and path.suffix in ("", ".py") and path.resolve() != pathlib.Path(__file__).resolve()
              and "urlopen(" in path.read_text(errors="replace")]
    assert others == [str(ROOT / "scripts/rig/direct_http.py")], \
        f"open_url() of scripts/rig/direct_http.py, not urlopen(): {others}"


if __name__ == "__main__":
    run_tests([function for name, function in list(globals().items()) if name.startswith("test_")])
