#!/usr/bin/env python3
"""Types the commands of docs/start/moving-in.md at a real mosquitto, and compares what clients get from it
and from the hub.

Usage: migrate_test.py PROGRAM [--steps N] [--seed N] [--mosquitto PROGRAM] [TEST...]

It runs in a network namespace of its own, so that the page's ports are free, and is skipped where it cannot make one.
"""
import argparse
import contextlib
import glob
import itertools
import json
import os
import pathlib
import random
import shlex
import shutil
import socket
import struct
import subprocess
import sys
import tarfile
import tempfile
import threading

import paho.mqtt.publish

from hub import Api, Certificates, Hub, findings, wait_until
from migrate_clients import Client, Comparison, Message
from ports import reserved_port
from raw_client import text
from runner import run_tests, skip

HERE = pathlib.Path(__file__).resolve().parent
ODD_USERS = ["admin", "ann@example.com", "john doe", "50%u", "site/7", "c++", "$root", "jörg"]
EXPIRY = b"\x02"
PROPERTIES = (b"\x01\x01" + b"\x03" + text("text/plain") + b"\x08" + text("reply/here") + b"\x09\x00\x02\xff\x00" +
              b"\x26" + text("k") + text("1") + b"\x26" + text("k") + text("2"))


def commands_below(heading):
    """The lines of the page that a reader types, from this heading to the next."""
    section = (HERE.parents[1] / "docs/start/moving-in.md").read_text().split(f"\n## {heading}\n")[1].split("\n#")[0]
    return [line.strip() for line in section.splitlines() if line.startswith("    ") and line[4].isalpha()]


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Desk(contextlib.ExitStack):
    """A folder in which commands are typed. What they start is stopped at the end."""

    def __init__(self):
        super().__init__()
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="causeway-migrate-")))
        (self.folder / "bin").mkdir()
        (self.folder / "bin/causeway").symlink_to(options.program)
        self.environment = os.environ | {"PATH": f"{self.folder}/bin:{os.environ['PATH']}"}
        self.hub = self.mosquitto = None
        self.api = Api()
        self.api.api = "http://127.0.0.1:8080"
        self.api.token = lambda: "".join(path.read_text().strip() for path in self.folder.glob("**/api-token"))
        self.callback(self.stop)

    def write(self, name, content):
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).write_text(content)

    def type(self, line, status=0):
        command = line.split("  #")[0].strip()
        if command.endswith("&"):
            with open(self.folder / "log", "w") as log:
                self.hub = subprocess.Popen(shlex.split(command[:-1]), cwd=self.folder, env=self.environment,
                                            stdout=log, stderr=log)
            return wait_until("the hub", lambda: self.api.get("/healthz")[0] == 200 and self.has_logged("ready"), 60)
        done = subprocess.run(["bash", "-c", command], cwd=self.folder, env=self.environment, text=True, timeout=600,
                              errors="replace", stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == status, f"{command} ended with {done.returncode}:\n{done.stdout[-4000:]}"
        return done.stdout

    def has_logged(self, words):
        return words in (self.folder / "log").read_text()

    def start_mosquitto(self, conf, port=1883):
        self.write("mosquitto.conf", "user root\nlog_dest none\nset_tcp_nodelay true\n" + conf)
        self.mosquitto = subprocess.Popen([options.mosquitto, "-c", "mosquitto.conf"], cwd=self.folder)
        wait_until("mosquitto", lambda: listens(port))

    def hash_passwords(self, name, passwords):
        self.write(name, "".join(f"{user}:{password}\n" for user, password in passwords.items()))
        self.type(f"mosquitto_passwd -U {name}")

    def start_hub(self):
        """Step 2 of the page."""
        for line in commands_below("From mosquitto")[1:5]:
            self.type(line)

    def serve_anywhere(self, listener_count=1):
        """Starts the hub of causeway.json on free ports, gives it the users, and returns its listeners' ports."""
        *ports, api = (reserved_port() for _ in range(listener_count + 1))
        self.environment |= {f"CAUSEWAY__LISTENERS__{at}__BIND": f"127.0.0.1:{port}" for at, port in enumerate(ports)}
        self.environment["CAUSEWAY__API__BIND"] = f"127.0.0.1:{api}"
        self.api.api = f"http://127.0.0.1:{api}"
        self.type("causeway serve --config hub/causeway.json &")
        assert self.type(f"curl -so /dev/null --noproxy '*' -w %{{http_code}} {self.api.api}/v1/tokens") == "401"
        if (self.folder / "hub/devices.jsonl").read_text():
            self.type("causeway product add hub/products/users.json && causeway device import hub/devices.jsonl")
        return ports

    def stop(self):
        for process in filter(None, (self.hub, self.mosquitto)):
            process.terminate()
            process.wait()
        assert not findings(self.folder / "log")
        self.hub = self.mosquitto = None


def acl_of(users):
    lines = ["topic read public/#", "topic deny public/7/#", "topic write lobby", "",
             "user admin", "topic #", "topic read $SYS/#", "topic $plant/#"]
    for number, user in enumerate(users[1:], 1):
        lines += ["", f"user {user}", f"topic read site/{number % 50}/#", f"topic write site/{number % 50}/cmd",
                  f"topic deny site/{number % 50}/3/#", "topic readwrite lobby"]
        lines += [f"topic home/{user}/locked"] * (number % 3 == 0 and "+" not in user)
        lines += ["topic deny chat/#"] * (number % 4 == 0)
    lines += ["", "pattern home/%u/#", "pattern deny home/%u/locked", "pattern write status/dev-%c",
              "pattern read status/+", "pattern read public/+/news", "pattern chat/#", "pattern deny chat/%c/own",
              "pattern $plant/%u/up"]
    return "\n".join(lines) + "\n"


def retained_messages(users):
    topics = [f"home/{user}/{leaf}" for user in users if "+" not in user for leaf in ("state", "locked", "a/b", "c")]
    topics += [f"public/{number}/{leaf}" for number in range(10) for leaf in ("news", "other")]
    topics += [f"site/{number % 50}/{number // 50 % 10}/{number}" for number in range(10_000 - len(topics))]
    return [Message(topic, b"\xff\0%d" % number, number % 3, True, PROPERTIES * (number % 7 == 0))
            for number, topic in enumerate(topics)]


def compare_over_random_steps(desk, passwords, ca):
    numbers = {user: number for number, user in enumerate(passwords)}

    def topics_of(device):
        name, site = (device.user or "nobody").replace("+", "p"), numbers.get(device.user, 0) % 50
        return [f"home/{name}/state", f"home/{name}/locked", f"home/{name}", f"site/{site}/cmd", f"site/{site}/3/x",
                f"site/{site}/1/x", f"status/dev-{device.client_id}", f"chat/{device.client_id}/own", "chat/all",
                "lobby", "public/1/news", "public/7/news", f"$plant/{name}/up"]

    def filters_of(device):
        exact = topics_of(device)
        return exact[:4] + [exact[0].replace("state", "#"), exact[3].replace("cmd", "#"), "status/+", "chat/#", "lobby",
                            "public/#", "+/+/news", "$plant/#", "+/+/cmd", "#"]

    def connect(tls, login):
        return [Client((8883 if tls else 1883) + offset, ca=ca if tls else None, **login) for offset in (0, 10_000)]

    def await_offline(client_id):
        wait_until("the end of a connection", lambda: not desk.api.get(f"/v1/clients/{client_id}")[1].get("connected"))

    # admin may read more retained messages than mosquitto's queue lets through.
    others = {user: password for user, password in passwords.items() if user != "admin"}
    print(f"seed {options.seed}", flush=True)
    tally = Comparison(options.seed, others, topics_of, filters_of, connect, await_offline).run(options.steps)
    print(dict(tally))
    for kind in ("login", "refused login", "resumed", "takeover", "will", "refused publish", "live", "retained"):
        assert tally[kind] >= options.steps // 500, kind


def test_the_page_moves_a_mosquitto():
    users = ODD_USERS + [f"user{number}" for number in range(len(ODD_USERS), 1000)]
    passwords = {user: f"pw {number}" for number, user in enumerate(users)}
    messages = retained_messages(users)
    with Desk() as desk:
        ca = Certificates(options.program, desk.folder).ca
        desk.hash_passwords("passwd", passwords)
        desk.write("acl", acl_of(users))
        desk.write("admin.txt", passwords["admin"] + "\n")
        desk.write("conf.d/logins.conf", "allow_anonymous true\npassword_file passwd\nacl_file acl\n")
        desk.write("conf.d/ports.conf", "listener 1883\nlistener 8883\ncertfile certs/server.crt\n"
                                        "keyfile certs/server.key\ncafile certs/ca.crt\n")
        desk.start_mosquitto("include_dir conf.d\n", 8883)
        with Client(1883, "admin", passwords["admin"]) as admin:
            assert not any(map(admin.publish, messages))
            admin.ping()
        *beside, switch = commands_below("From mosquitto")
        said = [desk.type(line) for line in beside]
        assert "1000 users" in said[0] and said[0].count("warning: %c stands for the client id") == 2, said[0]
        assert "Copied 10000 of 10000" in said[-2], said[-2]
        with Client(11883, "admin", passwords["admin"]) as admin:
            admin.subscribe("#", 2)
            assert set(admin.wait_for(len(messages))) == set(messages)
        for user, password in passwords.items():
            with Client(11883, user, password) as client:
                assert client.code == 0, user
        compare_over_random_steps(desk, passwords, ca)
        for port, is_refused in ((1883, False), (11883, True)):
            with Client(port, "user8", "pw 8", "taken", persistent=True):
                with Client(port, "user9", "pw 9", "taken", persistent=True) as other:
                    assert bool(other.code) == is_refused
        desk.stop()
        desk.type(switch)
        with Client(8883, "user8", "pw 8", ca=ca) as client:
            client.subscribe("home/user8/c", 0)
            assert client.wait_for(1)[0].retain


def test_listeners_with_their_own_logins():
    key = "00112233445566778899aabbccddeeff11"
    with Desk() as desk:
        Certificates(options.program, desk.folder)
        desk.hash_passwords("passwd", {"alice": "a"})
        desk.hash_passwords("passwd2", {"bob": "b"})
        desk.write("keys", f"sensor:{key}\n")
        desk.write("acl", "topic read public/#\npattern up/%u\nuser sensor\ntopic own\n")
        tls = "certfile certs/server.crt\nkeyfile certs/server.key\ncafile certs/ca.crt\nrequire_certificate true\n"
        desk.start_mosquitto(
            "per_listener_settings true\n"
            "listener 1883 127.0.0.1\npassword_file passwd\nacl_file acl\n"
            "listener 1884 localhost\nallow_anonymous true\nacl_file acl\n"
            "listener 1885\npassword_file passwd2\n"
            f"listener 8883\n{tls}use_identity_as_username true\nacl_file acl\n"
            f"listener 8884\n{tls}password_file passwd2\n"
            "listener 8885\npsk_hint h\npsk_file keys\nuse_identity_as_username true\nacl_file acl\n"
            "listener 8886\npsk_hint h\npsk_file keys\nallow_anonymous true\n", 8886)
        with open(desk.folder / "mosquitto.conf", "a") as conf:  # Not every mosquitto is built with WebSocket.
            conf.write("listener 9001\nprotocol websockets\npassword_file passwd2\n")
        assert "with %u" in " ".join(desk.type("causeway migrate mosquitto mosquitto.conf --out hub", 1).split())
        desk.type("causeway serve --config hub/beside.json &")
        desk.type("for p in hub/products/*; do causeway product add $p || exit; done")
        desk.type("causeway device import hub/devices.jsonl")
        name = desk.type("openssl x509 -in certs/devices/dev7.crt -noout -subject").split("=")[-1].strip()
        trust = "--cafile certs/ca.crt"
        shown = f"{trust} --cert certs/devices/dev7.crt --key certs/devices/dev7.key"
        psk = f"--psk {key} --psk-identity sensor"
        for port, login, topic, is_taken in [
                (1883, "-u alice -P a", "up/alice", True), (1883, "-u alice -P a", "up/bob", False),
                (1883, "-u bob -P b", "up/bob", False), (1883, "", "up/x", False),
                (1884, "", "public/x", False),
                (1885, "-u bob -P b", "any", True), (1885, "-u alice -P a", "any", False),
                (1885, "-u users/alice -P a", "up/alice", False),
                (8883, shown, f"up/{name}", True), (8883, shown, "up/other", False), (8883, trust, "up/x", False),
                (8884, f"{shown} -u bob -P b", "any", True), (8884, shown, "any", False),
                (8884, f"{trust} -u bob -P b", "any", False),
                (8885, psk, "own", True), (8885, psk, "up/sensor", True), (8885, psk, "up/other", False),
                (8885, psk.replace("ff11", "ff12"), "own", False), (8886, psk, "any", True)]:
            for offset in (0, 10_000):
                said = desk.type(f"mosquitto_pub -h localhost -p {port + offset} -V 5 -q 1 -t {topic} -m x {login} "
                                 "|| echo failed")
                assert (said == "") == is_taken, (port + offset, login, topic, said)
        for port, is_taken in (1884, True), (11884, False):  # Only mosquitto believes an unproven name.
            said = desk.type(f"mosquitto_pub -p {port} -V 5 -q 1 -t up/carl -m x -u carl || echo failed")
            assert (said == "") == is_taken, (port, said)
        paho.mqtt.publish.single("any", qos=1, port=19001, transport="websockets",
                                 auth={"username": "bob", "password": "b"})


def start_with_dynsec(desk):
    """Starts a mosquitto on dyn.json, and returns its port."""
    plugins = glob.glob("/usr/lib/*/mosquitto_dynamic_security.so")
    if not plugins:
        skip("mosquitto's dynamic security plugin is not installed")
    port = reserved_port()
    desk.start_mosquitto(f"listener {port} 127.0.0.1\nallow_anonymous true\nplugin {plugins[0]}\n"
                         "plugin_opt_config_file dyn.json\n", port)
    return port


def rights_at(port, user, topics, filters):
    """The topics to which the user may publish, and those that its filters bring. Everybody may read "end"."""
    with Client(port, user, user and "pw") as client, Client(port, "root", "pw") as root:
        assert client.code == 0 and root.code == 0, user
        written = {topic for topic in topics if not client.publish(Message(topic, b"", 1))}
        for topic_filter in [*filters, "end"]:
            client.subscribe(topic_filter, 1)
        for topic in [*topics, "end"]:
            assert not root.publish(Message(topic, b"root", 1)), topic
        while Message("end", b"root", 1) not in client.got:
            client.read()
        return written, {message.topic for message in client.got if message.payload} - {"end"}


def test_users_of_dynamic_security_keep_their_passwords_and_rights():
    with Desk() as desk:
        desk.type("mosquitto_ctrl dynsec init dyn.json admin pw")
        old = start_with_dynsec(desk)
        for command in [
                *(f"createClient {user} -p pw" for user in ("root", "ann", "bob", "gone", "bound")),
                "disableClient gone", "setClientId bound b1",
                *(f"createRole {role}" for role in ("all", "staff", "guest", "own")),
                "addRoleACL all publishClientSend '#' allow", "addClientRole root all",
                "addRoleACL staff publishClientSend 'plant/#' allow 1",
                "addRoleACL staff publishClientSend plant/secret deny 5",
                "addRoleACL staff subscribePattern 'plant/#' allow",
                "addRoleACL staff publishClientReceive plant/secret deny",
                "addRoleACL guest subscribeLiteral 'public/+' allow", "addRoleACL guest subscribeLiteral end allow",
                "addRoleACL own publishClientSend plant/secret allow", "addClientRole ann own",
                "createGroup staff", "addGroupRole staff staff", "addGroupRole staff guest",
                "addGroupClient staff ann", "addGroupClient staff bob",
                "createGroup guests", "addGroupRole guests guest", "setAnonymousGroup guests"]:
            desk.type(f"mosquitto_ctrl -h 127.0.0.1 -p {old} -u admin -P pw dynsec {command}")
        said = desk.type("causeway migrate mosquitto mosquitto.conf --out hub", 1)
        assert "6 users" in said and "Not carried over: 1." in said and 'client id "b1"' in said, said
        new, = desk.serve_anywhere()
        topics = ["plant/1", "plant/secret", "public/news", "public/a/b", "other"]
        for port in (old, new):
            for user, rights in {"ann": ({"plant/1", "plant/secret"}, {"plant/1", "public/news"}),
                                 "bob": ({"plant/1"}, {"plant/1", "public/news"}),
                                 None: (set(), {"public/news"})}.items():
                assert rights_at(port, user, topics, [*topics, "#", "plant/#", "public/+"]) == rights, (port, user)
            for login in (("ann", "wrong"), ("gone", "pw"), ("bound", "pw", "b2"), ("nobody", "pw")):
                with Client(port, *login) as client:
                    assert client.code != 0, (port, login)
        desk.type("causeway device enable users/bound")
        wait_until("the login of the enabled user", lambda: Client(new, "bound", "pw", "b1").code == 0, every_s=1)


def test_random_roles_grant_no_more_than_in_mosquitto():
    print(f"seed {options.seed}", flush=True)
    chance = random.Random(options.seed)
    topics = ["a", "b", "a/a", "a/b", "b/a", "b/b", "a/a/b", "$t/a", "$t/b"]
    filters = [*topics, "#", "+", "+/+", "a/#", "b/#", "a/+", "+/a", "+/b/#", "a/+/#", "$t/#", "$t/+"]
    kinds = ["publishClientSend", "publishClientReceive", "subscribeLiteral", "subscribePattern"]

    def some(key, names, most):
        return [{key: name, "priority": chance.randrange(3)} for name in chance.sample(names, chance.randint(0, most))]

    def allowing(name, topics):
        return {"rolename": name, "acls": [{"acltype": kind, "topic": topic, "allow": True}
                                           for kind, topic in itertools.product(kinds, topics)]}

    roles, users = [f"r{number}" for number in range(12)], [f"u{number}" for number in range(40)]
    with Desk() as desk:
        desk.type("mosquitto_ctrl dynsec init dyn.json root pw")
        root = json.loads((desk.folder / "dyn.json").read_text())["clients"][0]
        desk.write("dyn.json", json.dumps({
            "defaultACLAccess": {kind: chance.random() < 0.5 for kind in (*kinds[:2], "subscribe")},
            "clients": [root | {"roles": [{"rolename": "all"}]}] + [
                root | {"username": user, "roles": [{"rolename": "end", "priority": 9}, *some("rolename", roles, 2)]}
                for user in users],
            "groups": [{"groupname": name, "roles": some("rolename", roles, 2), "clients": some("username", users, 30)}
                       for name in "hgi"],
            "roles": [allowing("all", ["#", "$t/#"]), allowing("end", ["end"])] + [
                {"rolename": role, "acls": [acl | {"acltype": kind, "allow": chance.random() < 0.6}
                                            for kind in kinds for acl in some("topic", filters, 3)]}
                for role in roles]}))
        old = start_with_dynsec(desk)
        desk.type("causeway migrate mosquitto mosquitto.conf --out hub")
        new, = desk.serve_anywhere()
        for user in users:
            written, read = rights_at(new, user, topics, filters)
            written_before, read_by_any_filter = rights_at(old, user, topics, filters)
            assert written == written_before, user
            assert rights_at(old, user, topics, topics)[1] <= read <= read_by_any_filter, user


def exchange_over_bridges(near_port, far_port):
    """Asserts what the bridges of the next test carry each way."""
    with Client(near_port) as near, Client(far_port, "site", "open # sesame") as far:
        near.subscribe("#", 2)
        while not {"orders/ready", "chat/ready"} <= {message.topic for message in near.got}:
            near.read()
        far.subscribe("#", 2)
        for sender, receiver, topic, there, qos in [
                (near, far, "plant/1", "site/7/plant/1", 1), (far, near, "site/7/orders/1", "orders/1", 2),
                (near, far, "temp", "site/7/celsius", 1), (far, near, "site/7/mode", "setting", 1),
                (near, far, "low/1", "low/1", 0), (near, far, "chat/1", "chat/1", 1),
                (far, near, "chat/2", "chat/2", 1), (near, far, "chat/3", "chat/3", 1),
                (far, near, "chat/4", "chat/4", 1)]:
            sender.publish(Message(topic, b"\xff\0", 2))
            while (there, b"\xff\0", qos) not in [message[:3] for message in receiver.got]:
                receiver.read()
        for client in (near, far):
            assert [[message.topic for message in client.got].count(f"chat/{n}") for n in (1, 2)] == [1, 1]


def test_bridges_move_messages_both_ways():
    plain, secure, old = (reserved_port() for _ in range(3))
    with Desk() as remote, Desk() as desk:
        certs = Certificates(options.program, remote.folder)
        remote.hash_passwords("passwd", {"site": "open # sesame"})
        remote.start_mosquitto(f"password_file passwd\nlistener {plain} 127.0.0.1\nlistener {secure} 127.0.0.1\n"
                               "certfile certs/server.crt\nkeyfile certs/server.key\ncafile certs/ca.crt\n"
                               "require_certificate true\n", secure)
        far = remote.enter_context(Client(plain, "site", "open # sesame"))
        for topic in ("site/7/orders/ready", "chat/ready"):
            far.publish(Message(topic, b"x", 1, True))
        login = "remote_username site\nremote_password open # sesame\n"
        desk.start_mosquitto(
            f"listener {old} 127.0.0.1\nallow_anonymous true\n"
            f"connection cloud\naddress 127.0.0.1:{secure}\n{login}remote_clientid site7\nkeepalive_interval 30\n"
            f"bridge_cafile {certs.ca}\nbridge_certfile {certs.device[0]}\nbridge_keyfile {certs.device[1]}\n"
            'topic plant/# out 1 "" site/7/\ntopic low/#\ntopic "" out 1 temp site/7/celsius\n'
            'topic "" in 1 setting site/7/mode\ntopic orders/# in 2 "" site/7/\n'
            f"connection chat\naddress 127.0.0.1:{plain}\n{login}cleansession true\ntopic chat/# both 1\n", old)
        exchange_over_bridges(old, plain)
        desk.stop()
        said = desk.type("causeway migrate mosquitto mosquitto.conf --out hub")
        assert "2 bridges" in said and "sesame" not in said, said
        desk.type("cd hub && causeway sink test rules")
        new, = desk.serve_anywhere()
        exchange_over_bridges(new, plain)
        with Client(new) as near:
            near.subscribe("setting", 1)
            far.subscribe("site/7/celsius", 1)
            near.publish(Message("temp", b"kept", 1, True))
            far.publish(Message("site/7/mode", b"kept", 1, True))
            for client, topic in ((near, "setting"), (far, "site/7/celsius")):
                client.wait_for(1)
                client.subscribe(topic, 1)
                assert client.wait_for(2)[1][:4] == (topic, b"kept", 1, True)


def test_default_listeners_and_limits_of_emqx():
    with Desk() as desk:
        certs = Certificates(options.program, desk.folder)
        for name, path in zip(("cert.pem", "key.pem"), certs.server):
            shutil.copy(path, desk.folder / "certs" / name)
        desk.write("users.csv", "user_id,password\nann,pw\n")
        desk.write("acl.conf", "{allow, all}.\n")
        desk.write("emqx.conf", "\ufeffmqtt.max_topic_levels = 3\r\nflapping_detect.enable = true\r\n"
                                "listeners.ws.default.enable = false\r\n")
        said = desk.type("causeway migrate emqx users.csv acl.conf emqx.conf --out hub")
        assert "3 listeners" in said and "does not understand $delayed/" in said, said
        tcp, tls, _ = desk.serve_anywhere(3)
        for client in (Client(tcp, "ann", "pw"), Client(tls, "ann", "pw", ca=certs.ca)):
            with client:
                assert client.subscribe("a/b/c", 1) == 1 and client.subscribe("a/b/c/d", 1) == 0x8F


def test_a_product_that_lacks_a_denial_is_disabled():
    with Desk() as desk:
        desk.write("users.csv", "user_id,password\nann,pw\n")
        desk.write("redis.conf", "authorization.sources = [{type = redis}]\n")
        desk.hash_passwords("passwd", {"ann": "pw"})
        desk.write("acl", "pattern readwrite #\n")
        desk.write("mosquitto.conf", "listener 1883\npassword_file passwd\nacl_file acl\nplugin /usr/lib/ldap.so\n")
        for rule, inputs, enabled in (('{allow, {ipaddr, "10.0.0.0/8"}, all, ["a"]}.', "emqx users.csv acl.conf", True),
                                      ('{deny, {ipaddr, "10.0.0.0/8"}, all, ["#"]}.', "emqx users.csv acl.conf", False),
                                      ('{deny, {clientid, "c1"}, publish, ["a"]}.', "emqx users.csv acl.conf", False),
                                      ('{deny, all, subscribe, [{eq, "#"}]}.', "emqx users.csv acl.conf", False),
                                      ("", "emqx users.csv", False), ("", "emqx users.csv redis.conf", False),
                                      ("", "mosquitto mosquitto.conf", False)):
            desk.write("acl.conf", rule + "\n{allow, all}.\n")
            said = desk.type(f"causeway migrate {inputs} --out hub --force", 1)
            product = json.loads((desk.folder / "hub/products/users.json").read_text())
            assert product.get("enabled", True) == enabled == ("is disabled" not in said), (rule, inputs, said)
            assert ("causeway product enable users" in said) != enabled, said


def test_the_page_moves_an_emqx():
    with Desk() as desk:
        with tarfile.open(desk.folder / "emqx-export-2026-01-31.tar.gz", "w:gz") as archive:
            archive.add(HERE / "emqx/export", "emqx-export-2026-01-31")
        shutil.copy(HERE / "emqx/acl.conf", desk.folder)
        unpack, convert = commands_below("From EMQX")
        desk.type(unpack)
        said = desk.type(convert, 1)
        for words in ("acl.conf:3: not carried over", '"browser" belongs only to', "clientid c1", "carried over: 3."):
            assert words in said, said
        desk.start_hub()
        assert Client(11883, "alice", "root-pw").code and Client(11883, "browser", "browser-pw").code
        assert Client(11883).code
        root, alice, ann = (Client(11883, user, user + "-pw") for user in ("root", "alice", "ann@example.com"))
        assert ann.subscribe("plant/#", 1) == 1
        for client, message, is_refused in [
                (root, Message("plant/secret", b"", 1), False), (alice, Message("plant/secret", b"", 1), False),
                (ann, Message("plant/secret", b"", 1), True), (alice, Message("plant/1", b"", 2), True),
                (alice, Message("plant/1", b"x", 1, True), True), (alice, Message("home/alice/x", b"", 2), False),
                (ann, Message("home/alice/x", b"", 1), True), (alice, Message("plant/1", b"last", 1), False)]:
            assert client.publish(message) == is_refused, message
        assert ann.wait_for(1) == [Message("plant/1", b"last", 1)]


def retained_in(hub):
    count = int(hub.metrics()["causeway_retained_messages"])
    with Client(hub.tcp) as client:
        client.subscribe("#", 2)
        client.subscribe("$thing/#", 2)
        return {message.topic: message for message in client.wait_for(count)}


def test_retained_messages_pass_a_small_queue_over_tls():
    messages = [Message(f"a/{number}", b"%d" % number, 1 + number % 2, True) for number in range(60)]
    messages += [Message("ü/ x", bytes(range(256)) * 1000, 0, True, PROPERTIES)]
    with Desk() as desk, Hub(options.program) as hub:
        Certificates(options.program, desk.folder)
        desk.hash_passwords("passwd", {"ann@example.com": "p@w", "some": "s"})
        desk.write("acl", "user ann@example.com\ntopic #\ntopic $thing/#\nuser some\ntopic read a/#\n"
                          "pattern read $SYS/#\n")
        desk.start_mosquitto("max_queued_messages 20\nmax_inflight_bytes 20\nsys_interval 1\npassword_file passwd\n"
                             "acl_file acl\nlistener 1883\nlistener 8883\ncertfile certs/server.crt\n"
                             "keyfile certs/server.key\ncafile certs/ca.crt\nrequire_certificate true\n", 8883)
        source = Client(1883, "ann@example.com", "p@w")
        for message in [*messages, Message("$thing/1", b"x", 1, True),
                        Message("expires", b"x", 1, True, EXPIRY + struct.pack(">I", 5000))]:
            source.publish(message)
        command = f"causeway migrate retained --api {hub.api} --wait 1 --from "
        tls = command + "mqtts://ann%40example.com:p@w@localhost --cert certs/devices/dev7.crt " \
                        "--key certs/devices/dev7.key --topic '#' --topic '$thing/#' "
        assert "--ca" in desk.type(tls, 2)
        assert "refuses the login" in desk.type(command + "mqtt://localhost", 2)
        assert "Check the address" in desk.type(command + "mqtt://localhost:1", 2)
        assert "mqtt://HOST" in desk.type(command + "http://localhost", 2)
        assert "Start the hub" in desk.type("causeway migrate retained --from mqtt://some:s@localhost", 2)
        assert "Copied 63 of 63" in desk.type(tls + "--ca certs/ca.crt")
        copied = retained_in(hub)
        expiring = copied.pop("expires").properties
        assert expiring[:1] == EXPIRY and 4000 < int.from_bytes(expiring[1:]) <= 5000
        assert set(copied.values()) == {*messages, Message("$thing/1", b"x", 1, True)}

        assert hub.post("/v1/publish", {"topic": "a/1", "payload": "newer", "retain": True})[0] == 200
        source.publish(Message("b", b"later", 1, True))
        assert "Copied 1 of 64 retained messages. The hub already had 63." in desk.type(
            tls + "--ca certs/ca.crt --only-missing")
        assert retained_in(hub)["a/1"].payload == b"newer"
        assert "more than it sent" in desk.type(command + "mqtt://some:s@localhost", 1)
        assert retained_in(hub)["a/1"] == messages[1]


def relay_only_version_4(listener, port):
    """Makes the broker at `port` look like one that does not know MQTT 5.0."""
    def pump(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
    with listener.accept()[0] as first:
        assert first.recv(4096)[8] == 5
        first.sendall(b"\x20\x02\x00\x01")
    with listener.accept()[0] as near, socket.create_connection(("127.0.0.1", port)) as far:
        threading.Thread(target=pump, args=(far, near), daemon=True).start()
        pump(near, far)


def test_retained_messages_of_an_old_broker_and_one_that_is_too_large():
    with Desk() as desk, Hub(options.program) as source, socket.create_server(("127.0.0.1", 1883)) as listener, \
            Hub(options.program, config={"limits": {"packet_bytes_max": 1024}}) as hub:
        with Client(source.tcp) as client:
            client.publish(Message("small", b"x", 2, True, PROPERTIES))
            client.publish(Message("large", b"x" * 100_000, 1, True))
        threading.Thread(target=relay_only_version_4, args=(listener, source.tcp), daemon=True).start()
        said = desk.type(f"causeway migrate retained --api {hub.api} --from localhost", 1)
        assert "only MQTT 3.1.1" in said and "large is not copied" in said and "Copied 1 of 2" in said, said
        assert retained_in(hub) == {"small": Message("small", b"x", 2, True)}
        for key, value in [("qos", 3), ("expiry_s", 0), ("content_type", "\0"), ("response_topic", "a/#"),
                           ("correlation_data", "!"), ("user_properties", [["k"]]), ("payload_is_utf8", 1)]:
            status, answer = hub.post("/v1/publish", {"topic": "t", "payload": "", key: value})
            assert status == 400 and key in answer["error"], answer


def main():
    if "CAUSEWAY_OWN_NETWORK" not in os.environ:
        unshare = ["unshare", "--map-root-user", "--net"]
        if subprocess.run([*unshare, "true"]).returncode != 0:
            skip("no network namespace can be made here")
        return subprocess.run([*unshare, sys.executable, *sys.argv],
                              env=os.environ | {"CAUSEWAY_OWN_NETWORK": "1"}).returncode
    subprocess.run([shutil.which("ip") or "/usr/sbin/ip", "link", "set", "lo", "up"], check=True)
    run_tests(test for name, test in list(globals().items())
              if name.startswith("test_") and (not options.tests or name in options.tests))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("tests", nargs="*")
    parser.add_argument("--steps", type=int, default=5000)
    parser.add_argument("--seed", type=int, default=random.randrange(10 ** 6))
    parser.add_argument("--mosquitto", default=shutil.which("mosquitto") or "/usr/sbin/mosquitto")
    options = parser.parse_intermixed_args()
    sys.exit(main())
