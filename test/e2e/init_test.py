"""`causeway init` and `bootstrap_file`: what is printed works, and no combination of options opens another's topics.

Usage: init_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import contextlib
import http.client
import itertools
import json
import os
import pathlib
import pty
import re
import shutil
import socket
import ssl
import struct
import subprocess
import sys
import tempfile

from auth_clients import Wire
from hub import findings, wait_until
from ports import reserved_port
from raw_client import connect_packet, packet, text
from rig.cluster import own_hosts
from runner import run_tests
from websocket_stream import WebSocketStream

PROGRAM = pathlib.Path(sys.argv[1]).resolve()
DENIED = 0x87
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("CAUSEWAY_")}
SMALL = {"CAUSEWAY__WAL__SEGMENT_BYTES": str(8 << 20), "CAUSEWAY__STORE__DISK_RESERVE_BYTES": str(1 << 20)}
NODES = [own_hosts().format(number) for number in (1, 2, 3)]


class Site:
    """A folder in which lines are typed and hubs run."""

    def __init__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="causeway-init-"))
        (self.folder / "bin").mkdir()
        (self.folder / "bin/causeway").symlink_to(PROGRAM)
        self.environment = ENVIRONMENT | {"PATH": f"{self.folder}/bin:{os.environ['PATH']}"}
        self.hubs = {}

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        for hub in self.hubs.values():
            hub.kill()
            hub.wait()
        logs = sorted(self.folder.glob("*.log"))
        reports = [line for log in logs for line in findings(log)]
        for log in logs if kind or reports else []:
            print(f"--- {log}\n{log.read_text()[-3000:]}")
        shutil.rmtree(self.folder)
        assert not reports, reports

    def sh(self, lines, status=0):
        done = subprocess.run(["sh", "-ec", lines], cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120)
        assert done.returncode == status, (lines, done.returncode, done.stdout)
        return done.stdout

    def init(self, options="", folder="hub", cluster=False):
        self.ports = {"tls": reserved_port()}
        where = "--nodes " + ",".join(f"{host}:{reserved_port()}" for host in NODES) if cluster else "--bind 127.0.0.1"
        for kind, option in (("tcp", "--plaintext-port"), ("wss", "--websocket-port")):
            if option in options:
                self.ports[kind] = reserved_port()
                options = options.replace(option, f"{option} {self.ports[kind]}")
        self.said = self.sh(f"causeway init {where} --port {self.ports['tls']} --api-port {reserved_port()} "
                            f"{options} {folder}")
        self.starts = re.findall(r"(?m)^    (causeway serve .*)$", self.said)
        self.passwords = dict(re.findall(r" (\S+)  password (\S+)", self.said))
        return self

    def start(self, *numbers):
        numbers = numbers or range(len(self.starts))
        for number in numbers:
            with open(self.folder / f"{number}.log", "w") as log:
                self.hubs[number] = subprocess.Popen(["sh", "-c", f"exec {self.starts[number]}"], cwd=self.folder,
                                                     env=self.environment | SMALL, stdout=log, stderr=log)
        for number in numbers:
            wait_until("ready", lambda: re.search("(?m) ready$", self.log(number)) or self.hubs[number].poll(), 120)
            assert self.hubs[number].poll() is None
        return self

    def stop(self, number=0):
        self.hubs[number].terminate()
        assert self.hubs[number].wait(60) == 0 and not findings(self.folder / f"{number}.log")

    def log(self, number=0):
        return (self.folder / f"{number}.log").read_text()

    def edit(self, name, old, new):
        before = (self.folder / name).read_text()
        assert old in before, before
        (self.folder / name).write_text(before.replace(old, new))

    def admin(self, line, status=0):
        return self.sh(f". hub/env; causeway {line}", status)


class Login(Wire):
    """An MQTT 5.0 connection. `code` is that of its CONNACK, or -1 without one."""

    def __init__(self, site, host, kind, user=None, password=None, certified=None, client_id=""):
        super().__init__(site.ports[kind], 60, host)
        certs = site.folder / "hub/certs"
        try:
            if kind != "tcp":
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                context.load_verify_locations(certs / "ca.crt")
                if certified:
                    name = certified.replace("/", "_")
                    context.load_cert_chain(certs / f"devices/{name}.crt", certs / f"devices/{name}.key")
                self.socket = context.wrap_socket(self.socket, server_hostname=host)
            if kind == "wss":
                self.socket = WebSocketStream(self.socket)
            self.send(connect_packet(client_id, user, password))
            self.code = self.connack()
        except OSError as error:
            assert not isinstance(error, (socket.timeout, ssl.SSLCertVerificationError)), error
            self.code = -1

    def may_publish(self, topic):
        self.send(packet(0x32, text(topic) + struct.pack(">HB", 1, 0)))
        first, body = self.receive()
        assert first == 0x40 and body[2:3] in (b"", b"\0", b"\x10", bytes([DENIED])), (topic, first, body)
        return body[2:3] != bytes([DENIED])

    def may_subscribe(self, topic_filter):
        self.send(packet(0x82, struct.pack(">HB", 1, 0) + text(topic_filter) + b"\1"))
        first, body = self.receive()
        assert first == 0x90 and body[-1] in (1, DENIED), (topic_filter, first, body)
        return body[-1] == 1


TOPICS = ["devices/dev1/up", "devices/dev1/up/x", "devices/dev1/down", "devices/dev2/up", "devices/dev2/up/x",
          "devices/dev2/down", "devices/dev1", "devices/dev10/up", "devices/app1/up", "apps/app1/up", "other", "$other"]
FILTERS = ["devices/dev1/down/#", "devices/dev2/down/#", "devices/dev2/up", "devices/+/down", "#", "$share/g/#"]
RIGHTS = {"dev1": ["devices/dev1/up", "devices/dev1/up/x", "devices/dev1/down/#"],
          "apps/app1": ["devices/dev1/down", "devices/dev2/down", *FILTERS]}


def rights_of(login):
    with login:
        assert login.code == 0, login.code
        return [*filter(login.may_publish, TOPICS), *filter(login.may_subscribe, FILTERS)]


def check_listener(site, host, kind, logins):
    for user, rights in RIGHTS.items():
        ways = []
        if "--passwords" in logins:
            ways.append({"user": user, "password": site.passwords[user]})
        if "--certificates" in logins and kind != "tcp":
            # Beside a certificate, the user name is only a claim.
            ways += [{"certified": user}, {"certified": user, "user": "dev2", "password": "guess"}]
        for way, client_id in itertools.product(ways, ("", f"{user[0]}-any", "dev2" if user == "dev1" else "dev10")):
            found = rights_of(Login(site, host, kind, client_id=client_id, **way))
            assert found == rights, (kind, way, client_id, found)
        with Login(site, host, kind, client_id="devices/dev2", **ways[0]) as login:
            assert login.code != 0 or not login.may_publish("devices/dev2/up")
    for stranger in ({}, {"user": "dev2"}, {"user": "dev2", "password": site.passwords.get("dev1", "guess")},
                     {"certified": "unregistered", "user": "dev2"}):
        with Login(site, host, kind, **stranger) as login:
            assert login.code != 0, (kind, stranger)


def test_no_combination_opens_the_topics_of_another():
    for cluster, logins, plaintext, websocket in itertools.product(
            (False, True), ("--passwords", "--certificates", "--passwords --certificates"), ("", "--plaintext-port"),
            ("", "--websocket-port")):
        if plaintext and logins == "--certificates":
            continue  # test_wrong_options_leave_nothing
        with Site() as site:
            site.init(f"{logins} {plaintext} {websocket} --device dev1,dev2", cluster=cluster).start()
            site.sh("causeway cert issue-device --dir hub/certs --id unregistered")
            site.sh("! grep -r --include='*.json' clientid hub")
            hosts = itertools.cycle(NODES if cluster else ["127.0.0.1"])
            for kind in site.ports:
                check_listener(site, next(hosts), kind, logins)


def test_a_wildcard_that_a_listener_gets_later_opens_nothing():
    with Site() as site:
        site.init()
        site.edit("hub/causeway.json", '"product": "devices",',
                  '"product": "devices", "permissions": [{"effect": "allow", "action": "both", "topics": ["#"]}],')
        site.start()

        def rights(user):
            return rights_of(Login(site, "127.0.0.1", "tls", user, site.passwords[user]))
        assert {user: rights(user) for user in RIGHTS} == RIGHTS
        # It is the product's denial that holds.
        product = json.loads(site.admin("product show devices"))
        assert product["permissions"].pop()["effect"] == "deny"
        (site.folder / "open.json").write_text(json.dumps(product))
        site.admin("product put open.json")
        wait_until("the topics are open", lambda: "devices/dev2/up" in rights("dev1"), 60, 0.2)


def test_names_with_wildcards_reach_nobody():
    with Site() as site:
        site.init().start()
        for name in ("+", "#", "dev2/up", "dev1/../dev2"):
            password = json.loads(site.admin(f"device add 'devices/{name}' --generate-password"))["password"]
            assert rights_of(Login(site, "127.0.0.1", "tls", name, password)) == [], name


def type_the_printed_commands(options, **how):
    with Site() as site:
        site.init(options, **how).start()
        lines = [line for line in re.findall(r"(?m)^    (\S.*)$", site.said) if line not in site.starts]
        assert len(lines) >= 4 and "/up hello\n" in site.sh("\n".join(lines))
        assert not re.search(" (warning|error) (?!rules: there is no)", site.log()) or how.get("cluster"), site.log()
        for password in site.passwords.values():
            site.sh(f"! grep -rF -e {password} --exclude-dir=bin .")
        assert site.sh("find . -perm /077 '(' -name '*.key' -o -name admin-token ')'") == ""
        site.stop()


def test_a_new_hub_rolls_out_a_file():
    with Site() as site:
        site.init().start()
        site.sh("head -c 300000 /dev/urandom > fw.bin")
        site.admin("job start fw --product devices --file fw.bin")
        request = site.sh(f"mosquitto_sub -h 127.0.0.1 -p {site.ports['tls']} --cafile hub/certs/ca.crt -u dev1 "
                          f"-P {site.passwords['dev1']} -q 1 -t 'devices/dev1/$commands/+/request' -C 1")
        url = json.loads(request)["payload"]["url"]
        site.sh(f"curl -sS --fail --noproxy '*' --cacert hub/certs/ca.crt '{url}' | cmp - fw.bin")


def test_the_printed_commands_work():
    type_the_printed_commands("")


def test_the_printed_commands_work_with_other_options():
    type_the_printed_commands("--certificates --product plant --device dev2,a:b --app x,y", folder='"it\'s a/hüb"')
    type_the_printed_commands("--passwords --certificates", folder=".")
    type_the_printed_commands("", cluster=True)


def test_a_cluster_in_zones_answers_without_its_first_node():
    with Site() as site:
        site.init("--zones a,b,c", cluster=True).start()
        assert "under a node's own address or under these names: localhost 127.0.0.1 ::1\n" in site.said, site.said
        wait_until("each zone can be lost", lambda: re.findall(
            r"(?m)^(\w) +(n\d) +the cluster goes on$", site.admin("cluster status || true")) == [
                ("a", "n1"), ("b", "n2"), ("c", "n3")], 90, 0.5)
        site.stop()
        assert "any other node" in site.admin("status", 2)
        other = re.search(r"is down: (export .*)", (site.folder / "hub/env").read_text())[1]
        wait_until("the second node answers", lambda: "as n2 sees it" in site.sh(
            f". hub/env; {other}; causeway status || true"), 90, 0.5)


def test_wrong_options_leave_nothing():
    with Site() as site:
        for options, words in {
                "--certificates --plaintext-port 1883": "certificates need TLS", "--device '#'": "--device: '#' must",
                "--device a,a": "a is given twice", "--product a/b": "--product: 'a/b'", "--product apps": "another",
                "--app +": "--app: '+'", "--nodes a,b": "3 to 7", "--nodes a,b,a:7001": "a is given twice",
                "--nodes a,b,c:x": "'c:x' is no address", "--nodes a,b,0.0.0.0": "no address",
                "--nodes 10.0.0.1,10.0.0.2,10.0.0.300": "no address", "--host 'a\"b'": "not a DNS name",
                "--bind hub.example.com": "--bind: must be", "--port 8080": "8080", "--port 70000": "--port",
                "--zones a": "requires --nodes", "--nodes a,b,c --zones x,y": "one zone for each of the 3 nodes",
                "--nodes a,b,c --zones 'x,y,z\"'": "--zones: 'z",
                "--sets 65": "--sets", "--certificates --device a:b,a_b": "the certificate of a_b"}.items():
            said = site.sh(f"causeway init hub {options}", 2)
            assert words in said and not (site.folder / "hub").exists(), (options, said)


def test_nothing_is_overwritten():
    with Site() as site:
        site.sh("mkdir -p hub/rules hub/.init-unfinished/certs; touch hub/rules/own hub/.init-unfinished/certs/ca.key")
        site.init()
        listing = "find hub -type f | sort | xargs cksum"
        before = site.sh(listing)
        assert "rules/own" in before and "unfinished" not in before
        assert "has a configuration already" in site.sh("causeway init hub --nodes 10.0.0.1,10.0.0.2,10.0.0.3", 2)
        assert "cwp_" not in site.sh("causeway init hub --if-missing") and site.sh(listing) == before
        assert "other/certs is there already" in site.sh("mkdir -p other/certs; causeway init other", 2)
        assert "holds the data" in site.sh("mkdir -p old/data; touch old/data/identity; causeway init old", 2)
        # The working directory has files of the same names.
        said = site.sh("causeway init second >/dev/null; cd second; mkdir data; touch data/identity;"
                       "causeway serve --check --config ../hub/causeway.json")
        assert f"data in {site.folder}/hub/data" in said and "working directory" not in said, said


def test_a_log_gets_no_secret():
    with Site() as site:
        site.ports, api = {"tls": reserved_port()}, reserved_port()
        site.environment |= {"CAUSEWAY__LISTENERS__0__BIND": f"127.0.0.1:{site.ports['tls']}",
                             "CAUSEWAY__API__BIND": f"127.0.0.1:{api}"}
        site.starts = ["causeway serve --init hub"]
        logs = [site.start().log(), site.sh("causeway init other --if-missing")]
        assert not [log for log in logs if "cw_" in log or "cwp_" in log], logs
        commands = "\n".join(re.findall(r"(?m)^    (causeway .*)$", logs[0]))
        said = site.sh(f". hub/env; CAUSEWAY_API=https://localhost:{api}\n{commands}")
        for user, password in zip(("dev1", "apps/app1"), re.findall(r"cwp_[\w-]+", said), strict=True):
            wait_until(user, lambda: Login(site, "127.0.0.1", "tls", user, password).code == 0, 60, 1)
        site.admin(f"token list --api https://localhost:{api} --token " + re.search(r"cw_[\w-]+", said)[0])
        # A person at a terminal gets them. The start then fails, because the ports are taken.
        ours, theirs = pty.openpty()
        subprocess.run([PROGRAM, "serve", "--init", "third"], cwd=site.folder, env=site.environment | SMALL,
                       stdout=subprocess.DEVNULL, stderr=theirs, timeout=120)
        assert (site.folder / "third/admin-token").read_bytes().strip() in os.read(ours, 4096)


def test_the_first_token_works_once_the_hub_is_ready():
    with Site() as site:
        site.init("--sets 8")
        hub = site.folder / "hub"
        link = http.client.HTTPSConnection(re.search(r"https://(\S+)/", site.said)[1], timeout=60,
                                           context=ssl.create_default_context(cafile=hub / "certs/ca.crt"))

        def status_of(path, **headers):
            with contextlib.suppress(OSError):
                link.request("GET", path, headers=headers)
                answer = link.getresponse()
                answer.read()
                return answer.status
            link.close()

        with open(site.folder / "0.log", "w") as log:
            site.hubs[0] = subprocess.Popen([PROGRAM, "serve", "--config", hub / "causeway.json"], stdout=log,
                                            stderr=log, env=site.environment | SMALL)
        wait_until("/readyz", lambda: status_of("/readyz") == 200, 120, 0.001)
        assert status_of("/v1/tokens", Authorization="Bearer " + (hub / "admin-token").read_text().strip()) == 200


def test_the_package_has_what_init_writes():
    def read(path):
        return json.loads(re.sub(r"(?m)^ *//.*", "", path.read_text()).replace("/etc/causeway/", ""))

    with Site() as site:
        site.sh("causeway init hub --certificates --bind 127.0.0.1")
        both = site.folder / "hub", pathlib.Path(__file__).resolve().parents[2] / "scripts/packaging"
        for name, key in (("bootstrap", "products"), ("causeway", "listeners"), ("causeway", "bootstrap_file")):
            written, packaged = (read(folder / f"{name}.json")[key] for folder in both)
            assert written == packaged, (written, packaged)


def test_a_cluster_takes_the_bootstrap_file_once():
    with Site() as site:
        site.init(cluster=True)
        *issuers, node, server = site.sh("find hub/n? -name '*.key' -printf '%P\n' | sort -u").split()
        assert (node, server) == ("certs/node.key", "certs/server.key")
        assert len(issuers) == 1 and issuers[0].startswith("certs/issuers/"), issuers
        site.start()
        assert "bootstrap_file" in site.admin("audit search")
        site.admin("device delete devices/dev1")
        site.admin("product delete devices")
        # A node with an empty disk knows nothing of that, and has the file.
        site.stop(2)
        site.sh("rm -r hub/n3/data")
        site.admin("cluster repair n3 --wait 100")
        site.sh("causeway cluster join --config hub/n3/causeway.json")
        site.start(2)
        site.stop(0)
        site.sh("rm hub/n1/bootstrap.json")
        site.start(0)
        assert [product["name"] for product in json.loads(site.admin("product list --json"))["products"]] == ["apps"]


def test_a_bootstrap_file_of_ones_own():
    token = "cw_0a1b2c3d4e5f_" + "x" * 32
    product = {"name": "p", "auth": ["password"]}
    devices = [{"product": "p", "name": f"d{number}"} for number in range(250)]
    with Site() as site:
        site.init()
        file = site.folder / "hub/bootstrap.json"
        for content, words in (
                ([], "must be an object"), ({"users": []}, "users: unknown key"), ({"devices": {}}, "must be a list"),
                ({"products": [product, product]}, "products[1]: the product p is given twice"),
                ({"products": [{"name": "p"}]}, "products[0]: auth"), ({"devices": devices}, "devices[0]: its product"),
                ({"tokens": [{"role": "admin", "token": "short"}]}, "tokens[0]: token: must be"),
                ({"tokens": [{"role": "admin", "token": token, "area": []}]}, "tokens[0]: area: unknown key"),
                ({"tokens": [{"token": token}]}, "has a role"), (" " * (1 << 20), "bootstrap.json")):
            file.write_text(json.dumps(content))
            said = site.sh("causeway serve --config hub/causeway.json", 2)
            assert words in said and token not in said, said
        content = {"products": [product], "devices": devices, "tokens": [{"role": "admin", "token": token}]}
        file.write_bytes(("\ufeff// mine\n" + json.dumps(content, indent=1)).replace("\n", "\r\n").encode())
        file.chmod(0o644)
        assert "chmod" in site.sh("causeway serve --check --config hub/causeway.json", 2)
        file.chmod(0o600)
        site.start()
        assert len(site.admin(f"device list --all --json --token {token}").splitlines()) == len(devices)
        site.admin(f"token revoke 0a1b2c3d4e5f --token {token}")
        site.stop()
        site.start()
        assert "401" in site.admin(f"device list --token {token}", 2)


def test_a_thing_of_aws_logs_in_after_the_printed_commands():
    with Site() as site:
        site.init("--from aws").start()
        site.sh("mkdir -p hub/certs/devices; cd hub/certs/devices; for name in pump stranger; do openssl req -x509 "
                "-nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj '/CN=AWS IoT Certificate' -keyout $name.key "
                "-out $name.crt; done")
        fingerprint = site.sh("openssl x509 -in hub/certs/devices/pump.crt -outform DER | sha256sum")[:64]
        example = re.search(r"(?m)^({.*}):$", site.said)[1].replace("THING", "pump")
        (site.folder / "things.jsonl").write_text(example.replace("CERTIFICATE_ID", fingerprint))
        site.sh("\n".join(re.findall(r"(?m)^    (\. .*|causeway device .*)$", site.said)))
        with Login(site, "127.0.0.1", "tls", certified="pump", client_id="pump") as thing:
            assert thing.code == 0 and thing.may_publish("dt/pump/t") and not thing.may_publish("dt/other/t")
            assert thing.may_subscribe("$aws/things/pump/shadow/update/delta") and not thing.may_subscribe("#")
        for more in {"certified": "stranger"}, {}:
            with Login(site, "127.0.0.1", "tls", client_id="pump", **more) as other:
                assert other.code != 0
        site.admin("publish dt/pump/t hello --retain")
        assert site.sh(re.search(r"(?m)^    (mosquitto_sub .*)$", site.said)[1]) == "dt/pump/t hello\n"


if __name__ == "__main__":
    run_tests([test for name, test in list(globals().items())
               if name.startswith("test_") and name in (sys.argv[2:] or [name])])
