"""Compares the processor time that Causeway and nginx take to serve a cached file by HTTPS.

  scripts/bench downloads --bytes 20000000 --downloads 100 --rounds 5

The two take turns, each with one thread for its clients, the same certificate, and TLS 1.3 with AES-128-GCM. curl
fetches the file over four connections, which it keeps. nginx has Debian's defaults, without its access log. The time is
that of the whole process, in the program and in the kernel.
"""
import argparse
import contextlib
import os
import shutil
import socket
import subprocess
from pathlib import Path
from typing import Iterator, NamedTuple

from benchmarks import arguments, machine
from rig.hub import Certificates, Hub
from rig.process import cpu_s_at_rest, output_of, require, wait_until
from rig.report import Json, comparison, in_turns, table

CIPHER = "TLS_AES_128_GCM_SHA256"
CONNECTIONS = 4
NGINX_CONFIG = """daemon off; master_process off; pid {folder}/nginx.pid; error_log {folder}/nginx.log;
events {{}}
http {{
    sendfile on; tcp_nopush on; access_log off;
    client_body_temp_path {folder}; proxy_temp_path {folder}; fastcgi_temp_path {folder};
    uwsgi_temp_path {folder}; scgi_temp_path {folder};
    server {{
        listen 127.0.0.1:{port} ssl; root {folder};
        ssl_certificate {certificate}; ssl_certificate_key {key};
        ssl_protocols TLSv1.3; ssl_conf_command Ciphersuites {cipher};
    }}
}}
"""


class Server(NamedTuple):
    pid: int
    url: str


def add_arguments(parser: argparse.ArgumentParser) -> None:
    arguments.add_program(parser)
    parser.add_argument("--bytes", type=arguments.count, default=20_000_000, help="of the file")
    parser.add_argument("--downloads", type=arguments.count, default=100, help="in each turn")
    parser.add_argument("--rounds", type=arguments.count, default=5, help="of one turn for each server")
    parser.add_argument("--rate", type=int, default=0, help="downloads.bytes_rate_max (default: none, as in nginx)")
    arguments.add_work_dir(parser, default=None)
    arguments.add_output(parser)


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@contextlib.contextmanager
def nginx(folder: Path, certificates: Certificates) -> Iterator[Server]:
    program = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")
    require(program, "nginx is missing: install Debian's package nginx")
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    config = folder / "nginx.conf"
    config.write_text(NGINX_CONFIG.format(folder=folder, port=port, certificate=certificates.server[0],
                                          key=certificates.server[1], cipher=CIPHER))
    with subprocess.Popen([str(program), "-e", "stderr", "-c", config]) as process:
        try:
            wait_until("nginx listens", lambda: is_listening(port))
            yield Server(process.pid, f"https://127.0.0.1:{port}/fw.bin")
        finally:
            process.terminate()


def signed_url(hub: Hub, file: Path) -> str:
    product = {"auth": ["password"], "commands": True}
    require(hub.send("PUT", "/v1/products/meter", product)[0] == 201, "the product was refused")
    wait_until("the device is stored", lambda: hub.send("PUT", "/v1/devices/meter/m1", {})[0] in (200, 201))
    output_of(hub.program, "job", "start", "fw", "--product", "meter", "--file", file, "--api", hub.api)
    commands = wait_until("the device has its command", lambda: hub.read("/v1/devices/meter/m1/commands")["commands"])
    return str(hub.read(f"/v1/devices/meter/m1/commands/{commands[0]['id']}")["payload"]["url"])


def cpu_ms_per_gb(server: Server, ca: str, count: int, size: int) -> float:
    before = cpu_s_at_rest(server.pid)
    said = output_of("curl", "-sS", "--fail", "--noproxy", "*", "--http1.1", "--cacert", ca, "--tls13-ciphers", CIPHER,
                     "--parallel", "--parallel-immediate", "--parallel-max", CONNECTIONS, "-w", "%{size_download}\n",
                     *["-o", os.devnull, server.url] * count)
    require(said.split() == [str(size)] * count, f"{server.url} has not sent the whole file each time: {said}")
    return (cpu_s_at_rest(server.pid) - before) * 1e12 / (count * size)


def run(options: argparse.Namespace, folder: Path) -> None:
    file = folder / "fw.bin"
    file.write_bytes(os.urandom(options.bytes))
    downloads = {"bytes_rate_max": options.rate, "cache_bytes_max": options.bytes + (8 << 20)}
    config: Json = {"listeners": [], "limits": {"loops": 1}, "store": {"disk_reserve_bytes": 1 << 20},
                    "downloads": downloads}
    hub = Hub(options.program, folder / "hub", config=config).with_tls(ciphersuites=CIPHER)
    assert hub.certificates
    ca = hub.certificates.ca
    with hub, nginx(folder, hub.certificates) as peer:
        servers = [Server(hub.pid, signed_url(hub, file)), peer]
        for server in servers:
            cpu_ms_per_gb(server, ca, 1, options.bytes)  # It fills the caches.
        rounds = in_turns(servers, options.rounds,
                          lambda _, server: cpu_ms_per_gb(server, ca, options.downloads, options.bytes))
    facts = machine.surroundings(folder)
    machine.show(facts)
    print(table(["figure", "Causeway", "nginx", "Causeway / nginx"],
                [["ms of processor time for 1 GB", *comparison(rounds, ".0f")]]))
    arguments.write_json(options, facts | {"cpu_ms_per_gb": rounds})
