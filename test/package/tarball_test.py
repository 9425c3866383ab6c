"""The archive of `scripts/package --tarball` in a minimal Debian 12 and 13, run by a user who is not root.

The clients and PostgreSQL run outside, so that those systems need not install anything.
Usage: tarball_test.py PATH_OF_CAUSEWAY
"""
import contextlib
import functools
import json
import pathlib
import re
import shutil
import ssl
import subprocess
import sys
import tempfile

from clean_debian import ENVIRONMENT, ROOT, Debian, can_boot, run
from hub import Certificates, Hook, wait_until
from package_test import lines_to_type, section
from rig.network_namespaces import take_own_loopback
from rig.postgres import Postgres
from runner import run_tests, skip

HOME = "/home/a user:1"  # The loader would split a list of folders at both.
BUNDLES = ("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt",
           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem")


class User:
    """Has installed the archive as docs/start/platforms.md says."""

    def __init__(self, debian, archive):
        self.debian, self.home = debian, debian.path(HOME)
        self.home.mkdir()
        shutil.copy(archive, self.home)
        shutil.chown(self.home, "nobody")
        self.sh("\n".join(lines_to_type(section("docs/start/platforms.md", "Any Linux"))[1:3]))
        (self.top,) = self.home.glob("causeway_*/")
        (self.home / "bin").mkdir()
        (self.home / "bin/causeway").symlink_to(f"../{self.top.name}/bin/causeway")

    def command(self, line):
        return self.debian.chroot("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env", f"HOME={HOME}",
                                  f"CAUSEWAY_SINK_DB={Postgres.password}", "sh", "-ec", f"cd; PATH=bin:$PATH; {line}")

    def sh(self, line, status=0):
        return run(*self.command(line), status=status, env=ENVIRONMENT)

    @contextlib.contextmanager
    def serving(self):
        with open(self.home / "log", "w") as log:
            hub = subprocess.Popen(self.command("exec causeway serve --config causeway.json"), env=ENVIRONMENT,
                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            wait_until("the queue", lambda: hub.poll() is not None or "alarms" in self.sh("causeway queue list", None),
                       60, 0.2)
            yield pathlib.Path(f"/proc/{hub.pid}")
            hub.terminate()
            assert hub.wait(60) == 0
        except BaseException:
            print((self.home / "log").read_text())
            raise
        finally:
            hub.kill()
            hub.wait()


def sinks(database):
    return json.dumps([{"sink": "readings", **database.sink(), "table": "readings", "tls": {}},
                       {"id": "store", "sql": "SELECT topic(2) AS device, payload.temp FROM 'plant/+/up'",
                        "actions": [{"postgres": {"sink": "readings"}}]}])


def it_does_the_first_message_with_tls_and_postgresql(user, database, certificates):
    assert not list(user.debian.root.glob("usr/lib/*/librocksdb*")) + list(user.debian.root.glob("usr/lib/*/libpq*"))
    user.debian.write(BUNDLES[0], pathlib.Path(certificates.ca).read_text())
    config = (ROOT / "scripts/packaging/causeway.json").read_text()
    (user.home / "causeway.json").write_text(config.replace("/etc/causeway/", "").replace("/var/lib/", ""))
    (user.home / "bootstrap.json").write_text((ROOT / "scripts/packaging/bootstrap.json").read_text())
    user.sh("causeway cert init --dir certs; causeway cert issue-server --dir certs --name localhost;"
            "causeway cert crl --dir certs;"
            "mkdir rules causeway-output; cp causeway_*/share/causeway/examples/rules/*.json rules")
    (user.home / "rules/database.json").write_text(sinks(database))
    database.sql("TRUNCATE readings")
    lines = lines_to_type(section("docs/start/first-message.md", "Publish and subscribe"))
    clients = [line for line in lines if line.startswith("mosquitto_")]
    hook = Hook(port=8099)
    with hook.server, user.serving() as process:
        user.sh("\n".join(line.replace("--dir .", "--dir certs") for line in lines if re.search(" add |issue-", line)))
        said = run("timeout", "60", "sh", "-ec", "\n".join(clients), cwd=user.home / "certs")
        assert said.startswith('alarm/7 {"device":"7","t":31,'), said
        assert '"t":31' in user.sh("causeway queue receive alarms --max 10 --wait 10s")
        assert wait_until("the sink", lambda: hook.calls, 60)[0][0] == "/hook/hot/7"
        assert wait_until("the row", lambda: database.sql("SELECT device, temp FROM readings"), 60) == [["7", "31"]]
        assert database.sql("SELECT DISTINCT ssl FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) "
                            "WHERE usename = 'causeway'") == [["t"]]
        mapped = re.findall(r"(?m) r-xp \S+ \S+ \d+ +(/.*)$", (process / "maps").read_text())
        assert len(mapped) > 30 and not [file for file in mapped if user.top.name not in file], mapped
        assert (process / "comm").read_text() == "causeway\n"
        hook.server.shutdown()
    user.debian.path(BUNDLES[0]).unlink()


def it_finds_the_cas_of_each_kind_of_system(user, database, certificates):
    def trusts(variables=""):
        """Whether libpq and libcurl do."""
        said = user.sh(f"export {variables or 'HOME'}; causeway sink test --no-write trial.json || true;"
                       f"causeway queue list --api https://127.0.0.1:{web.server.server_port} || true")
        by_postgres, by_curl = "FAILED" not in said, "HTTP 501" in said  # That server knows no GET.
        assert by_postgres == by_curl, said
        return by_curl

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*certificates.server)
    web = Hook()
    web.server.get_request = lambda: (context.wrap_socket((got := web.server.socket.accept())[0], True), got[1])
    (user.home / "trial.json").write_text(sinks(database))
    authority = pathlib.Path(certificates.ca).read_text()
    assert not trusts()
    for bundle in BUNDLES:
        user.debian.write(bundle, authority)
        assert trusts(), bundle
        assert not trusts("SSL_CERT_FILE=certs/ca.crt")
        user.debian.path(bundle).unlink()
    user.debian.write("/elsewhere.crt", authority)
    assert trusts("SSL_CERT_FILE=/elsewhere.crt")


def it_prefers_the_time_zones_of_the_system(user, *_):
    def tokyo_is_at(hour, variables=""):
        (user.home / "zone.json").write_text(json.dumps({
            "id": "zone", "sql": "SELECT format_date('second', 'Asia/Tokyo', '%H', 0) AS hour FROM 'a'",
            "actions": [{"queue": {"name": "q"}}],
            "tests": [{"topic": "a", "payload": {}, "expect": [{"action": "queue", "body": {"hour": hour}}]}]}))
        user.sh(f"{variables} causeway rules test zone.json")

    for folder, stands_in in (("/usr/share/zoneinfo", "Europe/Moscow"), ("/zones", "Asia/Dubai")):
        shutil.rmtree(user.debian.path(folder), ignore_errors=True)
        tokyo_is_at("09" if folder != "/zones" else "03")
        shutil.copytree(user.top / "share/zoneinfo", user.debian.path(folder), symlinks=True)
        shutil.copy(user.top / "share/zoneinfo" / stands_in, user.debian.path(f"{folder}/Asia/Tokyo"))
    tokyo_is_at("04", "TZDIR=/zones")


def it_lists_its_libraries(user, *_):
    listed = dict(re.findall(r"(?m)^Package: (\S+)\nVersion: (\S+)\nLicences: \S.*\nSource: \S+=\S+$",
                             (user.top / "LIBRARIES.txt").read_text()))
    files = [f"*/{file.name}" for file in user.top.glob("lib/**/*.so*")]
    owners = set(re.findall(r"(?m)^([^: ]+):\S+ /", run("dpkg-query", "--search", *files)))
    assert owners | {"libcli11-dev", "tzdata", "ca-certificates"} <= set(listed), owners - set(listed)
    for package, version in listed.items():
        assert version == run("dpkg-query", "--show", "--showformat=${Version}", package)
        assert (user.top / f"share/doc/{package}/copyright").stat().st_size > 0


def main():
    if not can_boot():
        skip("it needs root and namespaces")
    with tempfile.TemporaryDirectory(prefix="causeway-tarball-") as name:
        folder = pathlib.Path(name)
        run(ROOT / "scripts/package", "--tarball", "--from", sys.argv[1], "--output", folder)
        (archive,) = folder.iterdir()
        systems = [Debian(folder / suite, suite=suite) for suite in ("bookworm", "trixie")]
        take_own_loopback()
        certificates = Certificates(sys.argv[1], folder)
        with Postgres() as database:
            for file in certificates.server:
                database.give(pathlib.Path(shutil.copy(file, database.folder)))
            database.restart(ssl="on", ssl_cert_file="../server.crt", ssl_key_file="../server.key")
            database.sql("CREATE TABLE readings (delivery_id text PRIMARY KEY, device text, temp float)")
            for debian in systems:
                print(debian.root.name)
                user = User(debian, archive)
                run_tests([functools.wraps(test)(functools.partial(test, user, database, certificates)) for test in (
                    it_does_the_first_message_with_tls_and_postgresql, it_finds_the_cas_of_each_kind_of_system,
                    it_prefers_the_time_zones_of_the_system, it_lists_its_libraries)], chained=True)


if __name__ == "__main__":
    main()
