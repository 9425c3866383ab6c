"""Passwords: the hashes of other programs, clear ones in imports, and devices that return while somebody guesses. What
a login costs is judged by the number of slow hashes, and never by time.

Usage: passwords_test.py PATH_OF_CAUSEWAY [CASE...]
"""
import base64
import hashlib
import json
import socket
import subprocess
import sys
import time

from hub import Hub, wait_until
from raw_client import connect_packet
from runner import run_tests

PROGRAM = sys.argv[1]
BAD, DISABLED, BANNED, BUSY, LOCKED_OUT = 0x86, 0x87, 0x8A, 0x97, 0x9F
NAT, ELSEWHERE = "127.0.0.1", "127.0.0.2"
TRIES = 10


class PasswordHub(Hub):
    def __init__(self, loops=2, **auth):
        super().__init__(PROGRAM, config={"auth": auth, "limits": {"loops": loops, "connect_timeout_s": 120},
                                          "listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["password"]}]})

    def __enter__(self):
        super().__enter__()
        assert self.send("PUT", "/v1/products/p", {"auth": ["password"], "any_client_id": True})[0] == 201
        wait_until("the product", lambda: self.get("/v1/products/p")[0] == 200)
        return self

    def device(self, *words, given="", code=0):
        done = subprocess.run([PROGRAM, "device", *words, "--api", self.api], input=given, capture_output=True,
                              text=True)
        assert done.returncode == code, done
        return done

    def load(self, devices, *words, code=0):
        lines = "".join(json.dumps({"product": "p", "name": name, **more}) + "\n" for name, more in devices.items())
        return self.device("import", "-", *words, given=lines, code=code)

    def begin(self, name, password, client_id=None, source=NAT):
        wire = socket.create_connection(("127.0.0.1", self.tcp), 120, (source, 0))
        wire.sendall(connect_packet(client_id or f"p/{name}", f"p/{name}", password))
        return wire

    def login(self, *words, **more):
        return code_of(self.begin(*words, **more))

    def hashes(self):
        return self.metrics()["causeway_password_hashes_total"]

    def cost(self, *words, code=0, **more):
        """The slow hashes of one login."""
        before = self.hashes()
        assert (got := self.login(*words, **more)) == code, (words, hex(got))
        return self.hashes() - before


def code_of(wire):
    """-1: no CONNACK came, as when the login ends while its session is being opened."""
    with wire, wire.makefile("rb") as answer:
        head = answer.read(4)
        return head[3] if head else -1


def output(*words, given=None):
    return subprocess.run(words, input=given, capture_output=True, text=True, check=True).stdout.strip()


def b64(data):
    return base64.b64encode(data).decode()


def foreign_hashes(folder, password):
    def mosquitto(*words):
        output("mosquitto_passwd", *words, "-c", "-b", folder / "passwd", "u", password)
        return (folder / "passwd").read_text().strip().removeprefix("u:")

    clear, salt = password.encode(), b"d51ab18b6f4b3b2ea39e4e0c1d9f7a60"  # EMQX's salts are such texts
    yield mosquitto("-H", "sha512")
    yield mosquitto()
    yield mosquitto("-I", "5000")
    # mosquitto 2.1 has salts and hashes of 64 bytes, and these costs.
    yield f"$7$1000${b64(2 * salt)}${b64(hashlib.pbkdf2_hmac('sha512', clear, 2 * salt, 1000))}"
    yield output("argon2", 2 * salt, "-id", "-t", "1", "-k", "47104", "-p", "1", "-l", "64", "-e", given=password)
    yield output("argon2", salt, "-i", "-k", "512", "-p", "4", "-e", given=password)
    bcrypt = output("htpasswd", "-nbB", "-C", "5", "u", password).removeprefix("u:")
    yield from (bcrypt.replace("$2y$", prefix) for prefix in ("$2a$", "$2b$", "$2y$"))
    for digest in ("md5", "sha1", "sha224", "sha256", "sha384", "sha512", "ripemd160"):
        yield f"${digest}$prefix${b64(salt)}${b64(hashlib.new(digest, salt + clear).digest())}"
        yield f"$pbkdf2-{digest}$i=4096${b64(salt)}${b64(hashlib.pbkdf2_hmac(digest, clear, salt, 4096, 32))}"
    yield f"$sha256$suffix${b64(salt)}${b64(hashlib.sha256(clear + salt).digest())}"
    yield f"$sha256$suffix$${b64(hashlib.sha256(clear).digest())}"


def test_hashes_of_other_programs():
    password = "größer $ als: 1"
    with PasswordHub() as hub:
        hashes = list(foreign_hashes(hub.folder, password))
        long = "x" * 600  # bcrypt reads 72 bytes
        hub.load({f"d{i}": {"passwords": [one]} for i, one in enumerate(hashes)} |
                 {"long": {"passwords": [output("htpasswd", "-nbB", "u", long[:100])[2:]]}})
        for i, one in enumerate(hashes):
            assert hub.cost(f"d{i}", password + "!", code=BAD) >= 1, one
            assert hub.cost(f"d{i}", password) <= 1, one
            assert hub.cost(f"d{i}", password) == 0, one
        assert hub.login("long", long) == 0


def test_costly_hashes_are_refused_with_line_and_remedy():
    tail = f"${b64(bytes(12))}${b64(bytes(64))}"
    costly = ["$2b$20$" + "." * 53, "$7$900000000" + tail, "$argon2id$v=19$m=4194304,t=1,p=1" + tail,
              "$argon2id$v=19$m=65536,t=9000,p=1" + tail, f"$scrypt$ln=24,r=8,p=1${b64(bytes(12))}${b64(bytes(32))}"]
    with PasswordHub() as hub:
        said = hub.load({f"d{i}": {"passwords": [one]} for i, one in enumerate(costly)}, code=1).stderr.splitlines()
        for i in range(len(costly)):
            assert said[i].startswith(f"line {i + 1}:") and "costs more" in said[i] and "lower cost" in said[i], said
        hub.load({"d": {}})
        status, answer = hub.post("/v1/devices/p/d/rotate", {"password": costly[0]})
        assert status == 400 and "14 at most" in answer["error"], answer


def test_clear_passwords_never_reach_the_disk():
    with PasswordHub() as hub:
        table = hub.folder / "devices.csv"
        sha = f"$sha256$prefix$${b64(hashlib.sha256(b'clear-three').digest())}"
        table.write_text('Product;Name;Password;Password Hash\r\np;a; clear-one ;\r\np;b;" clear;""two"" ";\r\n'
                         f"p;c;;{sha}\r\n", encoding="utf-8-sig", newline="")
        many = {f"m{i}": {"password": f"clear-{i}"} for i in range(300)}
        for _ in range(2):  # an import can be repeated
            hub.device("import", str(table))
            hub.load(many, "--cost", "none")
        assert hub.send("PUT", "/v1/devices/p/e?cost=light", {"password": "clear-four"})[0] == 200
        assert hub.post("/v1/devices/p/e/rotate", {"clear_password": "clear-five"})[0] == 200
        made = json.loads(hub.device("add", "p/g", "--generate-password").stdout)["password"]
        rotated = json.loads(hub.device("rotate", "p/g").stdout)["password"]
        for name, password in (("a", "clear-one"), ("b", ' clear;"two" '), ("c", "clear-three"), ("m299", "clear-299"),
                               ("e", "clear-four"), ("e", "clear-five"), ("g", made), ("g", rotated)):
            assert hub.login(name, password) == 0, (name, password)
        assert "password_hash" in hub.load({"h": {"password": sha}}, code=1).stderr
        for path in (*hub.data.rglob("*"), hub.folder / "log"):
            content = path.read_bytes() if path.is_file() else b""
            assert not any(one in content for one in (b"clear-", b"clear;", made.encode(), rotated.encode())), path


def test_generated_passwords_need_no_slow_hash_on_a_cold_node():
    with PasswordHub(loops=1, identity_failures_max=2, address_failures_max=2) as hub:
        told = hub.load({f"g{i}": {} for i in range(100)}, "--generate-password").stdout.splitlines()
        passwords = {one["key"][2:]: one["password"] for one in map(json.loads, told)}
        hub.stop()
        hub.start()
        assert [hub.cost("g0", passwords["g1"], code=BAD) for _ in range(3)] == [1] * 3
        assert hub.cost("g0", passwords["g1"], code=LOCKED_OUT) == 0
        assert len(passwords) == 100 and all(hub.login(*one) == 0 for one in passwords.items())
        assert hub.hashes() == 3


def test_what_ends_a_known_login():
    def change(method, path, body, code):
        assert hub.send(method, f"/v1/{path}", body)[0] in (200, 201)
        wait_until(f"{code:#x} after {path}", lambda: hub.login("d", "one") == code)

    def known_again(method, path, body):
        """The logins that ask for it may be refused at first, and those may cost a hash too."""
        before = hub.hashes()
        change(method, path, body, 0)
        assert hub.hashes() > before, path
        hub.login("d", "one")  # one that was checked while the device was still disabled is not remembered
        assert hub.cost("d", "one") == 0

    with PasswordHub(identity_failures_max=0) as hub:
        hub.load({"d": {"password": "one"}}, "--cost", "light")
        assert [hub.cost("d", "one") for _ in range(8)] == [1] + [0] * 7, "the loops share what they know"
        hub.load({"d": {"password": "one", "tags": {"a": "b"}}}, "--cost", "light", "--replace")
        assert hub.cost("d", "one", source=ELSEWHERE) == 0
        for ban in ({"kind": "device", "value": "p/d"}, {"kind": "product", "value": "p"}):
            change("POST", "bans", ban, BANNED)
            known_again("DELETE", "bans", ban)
        change("POST", "devices/p/d/disable", {}, DISABLED)
        known_again("POST", "devices/p/d/enable", {})
        change("PUT", "products/p", {"auth": ["password"], "enabled": False}, DISABLED)
        known_again("PUT", "products/p", {"auth": ["password"], "enabled": True})
        change("PUT", "devices/p/d?cost=light", {"password": "two"}, BAD)
        wait_until("the new password", lambda: hub.login("d", "two") == 0)
        hub.stop()
        hub.start()
        assert [hub.cost("d", "two") for _ in range(2)] == [1, 0]


def test_a_fleet_returns_behind_the_address_of_a_guesser():
    fleet = {f"d{i}": f"horse {i}" for i in range(40)}
    with PasswordHub(loops=1, identity_failures_max=2, address_failures_max=8) as hub:
        hub.load({name: {"password": one} for name, one in (fleet | {"new": "pony"}).items()}, "--cost", "light")
        assert all(hub.login(*one) == 0 for one in fleet.items())
        # Each guess pays, until its identity is locked out: from elsewhere, with another client id, and with the same.
        for name, more in (("d0", {"source": ELSEWHERE}), ("d1", {"client_id": "thief"}), ("d2", {})):
            assert all(hub.cost(name, "guess", code=BAD, **more) >= 1 for _ in range(3))
            assert hub.cost(name, fleet[name], code=LOCKED_OUT, **more) == 0
        assert [hub.login(name, "guess") for name in ("d3", "d4", "d5")] == [BAD] * 3
        assert hub.login("new", "pony") == LOCKED_OUT, "the address is locked out"
        before = hub.hashes()
        assert [name for name, one in fleet.items() if hub.login(name, one) != 0] == ["d2"]
        assert hub.login("d6", fleet["d6"], client_id="a new one each time") == 0
        assert hub.hashes() == before


def test_tries_are_counted_before_comparing():
    def unpaid_misses():
        """Two long hashes fill the thread and this address's part of the queue."""
        wires = []
        for _ in range(2):
            wires.append(hub.begin("long", "guess", source=ELSEWHERE))
            time.sleep(0.1)
        wires += [hub.begin("d", "guess", source=ELSEWHERE) for _ in range(TRIES)]
        return [code_of(wire) for wire in wires][2:] == [BUSY] * TRIES

    def at_once(**more):
        before = hub.metrics()["causeway_passwords_recognized_total"]
        assert hub.login("d", "horse", **more) == 0
        return hub.metrics()["causeway_passwords_recognized_total"] > before

    with PasswordHub(identity_failures_max=0, address_failures_max=0, password_queue_max=2, password_threads=1) as hub:
        hub.load({"d": {"password": "horse"}, "long": {"passwords": ["$2b$13$" + "." * 53]}}, "--cost", "light")
        assert hub.login("d", "horse") == 0
        assert [hub.login("d", "guess", source=ELSEWHERE) for _ in range(TRIES + 1)] == [BAD] * (TRIES + 1)
        assert at_once(source="127.0.0.3"), "a miss that was paid for gives its try back"
        wait_until("ten misses that find the queue full", unpaid_misses, 120)
        assert at_once(), "strangers have not used up the tries of its address"
        assert not at_once(source="127.0.0.4"), "another stranger has none left, and waits in the queue"


def test_an_import_says_what_a_return_takes():
    slow = {"passwords": ["$2b$13$" + "." * 53]}
    with PasswordHub() as hub:
        assert "After a restart" not in hub.load({"d": slow}).stderr
        assert "needs about 2m to let these 300 devices" in hub.load({f"d{i}": slow for i in range(300)}).stderr


def test_devices_that_share_a_password_need_one_hash():
    with PasswordHub() as hub:
        hub.load({"shared": {"password": "horse"}})
        wires = [hub.begin("shared", "horse", client_id=f"c{i}") for i in range(50)]
        assert [code_of(wire) for wire in wires] == [0] * 50
        assert hub.hashes() == 1


if __name__ == "__main__":
    run_tests([test for name, test in list(globals().items())
               if name.startswith("test_") and name in (sys.argv[2:] or [name])])
