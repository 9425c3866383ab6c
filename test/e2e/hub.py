"""What the end-to-end tests add to the hub of scripts/rig: small files, a temporary folder, the log after a failure.

Used by the *_test.py files beside it, which take the path of the causeway program as their argument.
"""
import http.server
import pathlib
import shutil
import sys
import tempfile
import threading

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "scripts"))
import rig.hub  # noqa: E402
from ports import reserved_port  # noqa: E402
from rig.direct_http import open_url  # noqa: E402
from rig.hub import Api, Certificates, findings  # noqa: E402
from rig.process import wait_until  # noqa: E402

__all__ = ["Api", "Certificates", "Hook", "Hub", "findings", "hub_with", "open_url", "wait_until"]


class Hub(rig.hub.Hub):
    """`with Hub(program) as hub`: started, ready to take connections; stopped at the end."""

    def __init__(self, program, rules=None, config=None, environment=None, folder=None):
        # Tests make many hubs: small files.
        small = {"wal": {"segment_bytes": 8 << 20, "bytes_max": 64 << 20}, "store": {"disk_reserve_bytes": 1 << 20}}
        super().__init__(program, folder or tempfile.mkdtemp(prefix="causeway-e2e-"), rules, small | (config or {}))
        self.own_folder = folder is None
        self.environment.update(environment or {})

    def with_lasting_ports(self):
        """Its listeners have the same ports at each start, for clients that come back by themselves."""
        for listener in self.config["listeners"]:
            listener["bind"] = f"127.0.0.1:{reserved_port()}"
        return self

    def __exit__(self, kind, *_):
        code = 0
        if self.process and self.process.poll() is None:
            code = self.stop()[0]
        reports = findings(self.folder / "log")
        if kind is not None or code != 0 or reports:
            print(f"--- the hub's log ({self.folder})")
            print((self.folder / "log").read_text()[-6000:])
            assert kind is not None, f"the hub ended with {code}: {reports[:20]}"
        elif self.own_folder:
            shutil.rmtree(self.folder, ignore_errors=True)


def hub_with(program, *types, rules=None, config=None, **options):
    """A hub with a listener of each type; `options` are for all of them."""
    hub = Hub(program, rules=rules, config=config)
    hub.config["listeners"] = []
    if any(kind in ("tls", "wss") for kind in types):
        hub.with_tls()
        certified = hub.config["listeners"].pop()
    for kind in types:
        listener = {"type": kind, "bind": "127.0.0.1:0", "anonymous": True, **options}
        if kind in ("tls", "wss"):
            listener.update({key: certified[key] for key in ("certificate", "private_key")})
        hub.config["listeners"].append(listener)
    return hub


class Hook:
    """An HTTP endpoint on loopback that keeps what it is sent; `answer` decides the status by call."""

    def __init__(self, answer=lambda calls: 200, port=0):
        self.calls = []
        hook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_POST(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                hook.calls.append((self.path, body.decode(), dict(self.headers)))
                self.send_response(answer(len(hook.calls)))
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *args):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
