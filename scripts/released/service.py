"""The operator's HTTP service: it vouches for one device, and is the endpoint of the sinks."""
import contextlib
import gzip
import http.server
import json
import threading

from released.report import shown


class Service(http.server.ThreadingHTTPServer):
    """Calls of the sink get 503, so that the hub goes on owing them, until `accepts` is set."""
    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.accepts = False
        self.accepted: dict[str, str] = {}  # bodies by path
        self.lines: list[str] = []  # of InfluxDB's protocol
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()


class Handler(http.server.BaseHTTPRequestHandler):
    server: Service

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # hubs are killed in the middle of a call
            super().handle()

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer = 200, b""
        if self.path == "/auth":
            answer = json.dumps({"result": "allow", "device": "meter/http"}).encode()
        elif self.path.startswith("/write?"):
            plain = gzip.decompress(body) if self.headers.get("Content-Encoding") == "gzip" else body
            self.server.lines += [line for line in plain.decode().splitlines() if " " in line]
            status = 204
        elif self.server.accepts:
            self.server.accepted[self.path] = shown(body)
        else:
            status = 503
        self.send_response(status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)

    def log_message(self, format: str, *args: object) -> None:
        pass
