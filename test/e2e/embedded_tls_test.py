"""Devices with the TLS libraries of microcontrollers, and what the hub says of TLS settings that cannot work.

Usage: embedded_tls_test.py PROGRAM [TEST...]. embedded/device.c is the device, and lists its arguments.
"""
import functools
import itertools
import json
import pathlib
import signal
import subprocess
import sys
import tempfile

from hub import Hub, wait_until
from local_cluster import ROOT
from ports import reserved_port
from runner import chosen_tests, run_tests, skip

PROGRAM = sys.argv[1]
SCRATCH = tempfile.TemporaryDirectory(prefix="causeway-embedded-")
FOLDER = pathlib.Path(SCRATCH.name)
LIBRARIES = {"mbedtls": ["-lmbedtls", "-lmbedx509", "-lmbedcrypto"], "wolfssl": ["-lwolfssl"], "bearssl": ["-lbearssl"]}
EVERYTHING = [{"effect": "allow", "action": "both", "topics": ["#"]}]
PSK = {"identity": "plant/dev7", "psk": "sixteen-letters!"}
SUITES = {
    "AES128-SHA": "002F", "AES128-SHA256": "003C", "AES128-GCM-SHA256": "009C", "AES128-CCM8": "C0A0",
    "ECDHE-ECDSA-AES128-GCM-SHA256": "C02B", "ECDHE-ECDSA-AES256-GCM-SHA384": "C02C",
    "ECDHE-ECDSA-CHACHA20-POLY1305": "CCA9", "ECDHE-ECDSA-AES128-CCM8": "C0AE", "ECDHE-ECDSA-AES128-SHA256": "C023",
    "ECDHE-RSA-AES128-GCM-SHA256": "C02F", "ECDHE-RSA-AES128-SHA256": "C027", "ECDHE-RSA-AES128-SHA": "C013",
    "DHE-RSA-AES128-GCM-SHA256": "009E", "DHE-RSA-AES128-SHA256": "0067", "DHE-PSK-AES128-GCM-SHA256": "00AA",
    "PSK-AES128-GCM-SHA256": "00A8", "PSK-AES128-CCM8": "C0A8", "PSK-AES128-CBC-SHA256": "00AE",
    "ECDHE-PSK-AES128-CBC-SHA256": "C037", "ECDHE-PSK-CHACHA20-POLY1305": "CCAC", "RSA-PSK-AES128-GCM-SHA256": "00AC",
    "TLS_AES_128_GCM_SHA256": "1301", "TLS_AES_256_GCM_SHA384": "1302", "TLS_CHACHA20_POLY1305_SHA256": "1303",
    "TLS_AES_128_CCM_SHA256": "1304", "TLS_AES_128_CCM_8_SHA256": "1305"}
# Each library, with each version of TLS that it has.
STACKS = [("mbedtls", {}), ("wolfssl", {}), ("wolfssl", {"tls13": 1}), ("bearssl", {})]
CLIENT_IDS = (f"d{number}" for number in itertools.count())


def run(*words):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, timeout=300)
    assert done.returncode == 0, done
    return done


@functools.cache
def built(library):
    sources = ROOT / "test/e2e/embedded"
    run("cc", "-std=gnu23", "-Wall", "-Wextra", "-Werror", "-o", FOLDER / library, sources / "device.c",
        sources / f"{library}.c", *LIBRARIES[library])
    return FOLDER / library


def make_authority(folder, key="ec"):
    for words in (f"init --name {key}-CA", "issue-server --name localhost", "issue-device --id dev7"):
        run(PROGRAM, "cert", *words.split(), "--key", key, "--dir", folder)
    return folder


@functools.cache
def authority(key):
    return make_authority(FOLDER / key, key)


def server_files(folder):
    return {"certificate": str(folder / "server.crt"), "private_key": str(folder / "server.key")}


def ca_of(key):
    return authority(key) / "ca.crt"


def listener(*kinds, psk=False, **settings):
    """It has a certificate for each kind of key. With `psk` a client gets in by nothing but its key."""
    made = {"type": "tls", "bind": "127.0.0.1:0", "anonymous": not psk, "permissions": EVERYTHING}
    if kinds:
        made |= server_files(authority(kinds[0]))
    if kinds[1:]:
        made["certificates"] = [server_files(authority(kind)) for kind in kinds[1:]]
    if psk:
        keys = FOLDER / "psk"
        keys.touch(0o600)
        keys.write_text(f"{PSK['identity']}:{PSK['psk'].encode().hex()}\n")
        made["psk_file"] = str(keys)
    return made | settings


def hub_of(*listeners):
    hub = Hub(PROGRAM)
    hub.config["listeners"] += listeners
    return hub


def ports_of(hub):
    return [one["port"] for one in json.loads((hub.data / "ports.json").read_text())["listeners"][1:]]


def device(library, port, suites=(), **options):
    """The lines that it prints."""
    options = {"id": next(CLIENT_IDS), "suites": ",".join(SUITES[name] for name in suites)} | options
    return subprocess.run([built(library), f"port={port}", *(f"{name}={value}" for name, value in options.items())],
                          capture_output=True, text=True, timeout=120).stdout.splitlines()


def echoes(library, port, suites=(), **options):
    """A message of several records must come back. Returns the number of the suite."""
    said = device(library, port, suites, publish=20000, expect=1, **options)
    assert said[1:] == ["session 0", "message " + "0123456789" * 2000], \
        (library, suites, options, [line[:60] for line in said])
    return said[0].split()[1]


def is_refused(library, port, suites=(), **options):
    said = device(library, port, suites, **options)
    return said[-1].startswith("failed") and "session 0" not in said


def checked(hub):
    """The warnings of `serve --check`."""
    return run(PROGRAM, "serve", "--check", "--config", hub.write_config()).stderr


def test_each_kind_of_key_on_both_sides():
    kinds = ("ec", "rsa")
    with hub_of(*(listener(kind, verify="required", client_ca=str(ca_of(kind))) for kind in kinds)) as hub:
        for (kind, port), (library, version) in itertools.product(zip(kinds, ports_of(hub)), STACKS):
            own = authority(kind) / "devices/dev7"
            echoes(library, port, ca=ca_of(kind), name="localhost", cert=f"{own}.crt", key=f"{own}.key", **version)
            assert is_refused(library, port, ca=ca_of(kind), **version), library


def test_hundreds_of_cas():
    """Their names fill more than a record, and then more than a request for a certificate has room for."""
    run("openssl", "genpkey", "-algorithm", "RSA", "-out", FOLDER / "makers.key")
    makers = [run("openssl", "req", "-x509", "-key", FOLDER / "makers.key", "-subj",
                  f"/C=DE/O=Maker of pumps and valves {number}/OU=Factory provisioning/CN=Device CA {number}").stdout
              for number in range(800)]
    files = [FOLDER / "200-cas", FOLDER / "800-cas"]
    for file, count in zip(files, (200, 800)):
        file.write_text("".join(makers[:count]) + ca_of("ec").read_text())
    own = authority("ec") / "devices/dev7"
    with hub_of(*(listener("ec", verify="required", client_ca=str(file)) for file in files)) as hub:
        for port, (library, version) in itertools.product(ports_of(hub), STACKS):
            echoes(library, port, ca=ca_of("ec"), name="localhost", cert=f"{own}.crt", key=f"{own}.key", **version)


def test_a_device_with_a_key_on_p521():
    own = FOLDER / "p521"
    run("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-521", "-nodes", "-keyout",
        f"{own}.key", "-out", f"{own}.csr", "-subj", "/CN=p521")
    run(PROGRAM, "cert", "sign-csr", "--dir", authority("ec"), "--csr", f"{own}.csr", "--out", f"{own}.crt")
    with hub_of(listener("ec", verify="required", client_ca=str(ca_of("ec")))) as hub:
        for library in ("mbedtls", "bearssl"):
            echoes(library, hub.tls, ca=ca_of("ec"), cert=f"{own}.crt", key=f"{own}.key")


def test_a_device_gets_the_certificate_that_it_can_use():
    with hub_of(listener("ec", "rsa"), listener("rsa", "ec")) as hub:
        ec_first, rsa_first = ports_of(hub)
        for library, version in STACKS:
            echoes(library, ec_first, ca=ca_of("rsa"), rsa_only=1, **version)
            echoes(library, ec_first, ca=ca_of("rsa"), rsa_only=1, name="localhost", **version)
            # A device that could use both may trust only the CA of the first.
            echoes(library, ec_first, ca=ca_of("ec"), **version)
            echoes(library, rsa_first, ca=ca_of("rsa"), **version)
        for library in LIBRARIES:
            echoes(library, rsa_first, ["ECDHE-ECDSA-AES128-GCM-SHA256"], ca=ca_of("ec"))


def test_the_log_names_what_is_missing():
    with hub_of(listener("ec"), listener("rsa"), listener(psk=True)) as hub:
        ec, rsa, psk = ports_of(hub)
        for library, port, suites, options, line in (
                ("mbedtls", ec, [], {"rsa_only": 1}, "(it needs an RSA certificate); add one to listeners[].certif"),
                ("bearssl", rsa, ["ECDHE-ECDSA-AES128-GCM-SHA256"], {}, "(it needs an EC certificate); add one"),
                ("bearssl", psk, [], {}, "(it needs an EC or RSA certificate); add one"),
                ("wolfssl", ec, [], {"rsa_only": 1, "tls13": 1}, "has a kind of key that it takes"),
                ("mbedtls", ec, ["PSK-AES128-CCM8"], PSK, "only pre-shared keys); it needs listeners[].psk_file"),
                ("mbedtls", psk, [], PSK | {"keyless": 1}, "named no key; if it has none, put the PSK suites last"),
                ("bearssl", rsa, ["AES128-SHA"], {}, "no shared cipher; add one of its suites to listeners[].ciphers"),
                ("wolfssl", ec, ["TLS_AES_128_CCM_SHA256"], {"tls13": 1}, "listeners[].ciphersuites")):
            assert is_refused(library, port, suites, ca=ca_of("ec"), **options), line
            wait_until(line, lambda: line in hub.log_text())


def try_suites(users, *kinds):
    """Each suite must work with each of its libraries, with both record layers, and with small records."""
    settings = {"ciphers": ":".join(sorted((name for name in users if not name.startswith("TLS_")),
                                           key=lambda name: "PSK" not in name or "RSA" in name)),
                "ciphersuites": ":".join(name for name in users if name.startswith("TLS_")),
                "psk": True, "anonymous": True}
    with hub_of(*(listener(*kinds, tls_hand_over=own, **settings) for own in (True, False))) as hub:
        for port, (name, libraries), size in itertools.product(ports_of(hub), users.items(), ({}, {"small": 1})):
            options = {"ca": ca_of("ec" if "ECDSA" in name or name.startswith("TLS_") else "rsa")} | size
            options |= PSK if "PSK" in name else {"tls13": 1} if name.startswith("TLS_") else {}
            for library in libraries:
                assert echoes(library, port, [name], **options) == SUITES[name]
        assert "`ciphers" not in hub.log_text()


def test_every_suite_that_can_be_named():
    users = {}
    for name in SUITES:
        if name.startswith("TLS_"):
            users[name] = ["wolfssl"]
        elif name.startswith("ECDHE"):
            users[name] = ["mbedtls", "wolfssl"] + ([] if "PSK" in name else ["bearssl"])
        elif not name.startswith("DHE"):
            users[name] = ["mbedtls"] + ([] if "PSK" in name else ["bearssl"])
    try_suites(users, "ec", "rsa")


def test_dhe():
    names = [name for name in SUITES if name.startswith("DHE")]
    if names[0] in run("openssl", "ciphers", "ALL").stdout.strip().split(":"):
        try_suites(dict.fromkeys(names, ["mbedtls", "wolfssl"]), "rsa")
        return
    with hub_of(listener("rsa", ciphers=f"ECDHE+AESGCM:{names[0]}")) as hub:
        assert f"names {names[0]} in vain: this OpenSSL has no such suite" in checked(hub)
    skip("this machine's OpenSSL has no suites with DHE")


def test_renewal_mends_an_rsa_certificate_and_keeps_its_kind():
    folder = authority("rsa")
    old = FOLDER / "signing"
    run("openssl", "req", "-new", "-key", folder / "server.key", "-subj", "/CN=localhost", "-CA", folder / "ca.crt",
        "-CAkey", folder / "ca.key", "-config", "/dev/null", "-addext", "keyUsage=critical,digitalSignature", "-out",
        f"{old}.crt")
    pathlib.Path(f"{old}.key").touch(0o600)
    pathlib.Path(f"{old}.key").write_text((folder / "server.key").read_text())
    hub = hub_of(listener(certificate=f"{old}.crt", private_key=f"{old}.key", ciphers="AES128-GCM-SHA256"))
    with hub:
        assert is_refused("mbedtls", hub.tls, ca=ca_of("rsa"))
        assert "lacks keyEncipherment" in checked(hub)
        run(PROGRAM, "cert", "renew", "--dir", folder, "--new-key", f"{old}.crt")
        wait_until("the renewed certificate", lambda: not is_refused("mbedtls", hub.tls, ca=ca_of("rsa")))
        assert checked(hub) == ""


def test_a_pre_shared_key_beside_certificates():
    asking = {"verify": "required", "client_ca": str(ca_of("ec"))}
    with hub_of(listener("ec", "rsa", psk=True), listener("ec", psk=True, **asking),
                listener("ec", psk=True, ciphers="ECDHE-PSK-AES128-CBC-SHA256:ECDHE+AESGCM:ECDHE+CHACHA20",
                         ciphersuites="TLS_AES_256_GCM_SHA384:TLS_AES_128_GCM_SHA256")) as hub:
        ports = ports_of(hub)
        # It trusts no CA, and offers all the suites of its library.
        for port, (library, version) in itertools.product(ports, STACKS[:3]):
            echoes(library, port, **PSK, **version)
            assert is_refused(library, port, **PSK | {"psk": "another-key-here"}, **version)
        own = authority("ec") / "devices/dev7"
        for library, version in STACKS:
            echoes(library, ports[1], ca=ca_of("ec"), cert=f"{own}.crt", key=f"{own}.key", **version)


def test_a_hello_that_is_the_same_with_and_without_a_key():
    with hub_of(listener("ec", psk=True, anonymous=True), listener(psk=True),
                listener("ec", psk=True, ciphers="kECDHEPSK+CHACHA20:ECDHE+AESGCM")) as hub:
        both, keys_only, keys_first = ports_of(hub)
        assert echoes("wolfssl", both, ca=ca_of("ec")) == SUITES["ECDHE-ECDSA-AES256-GCM-SHA384"]
        for port, suites in ((both, ["ECDHE-PSK-CHACHA20-POLY1305"]), (keys_only, []), (keys_first, [])):
            assert echoes("wolfssl", port, suites, early_key=1, **PSK) == SUITES["ECDHE-PSK-CHACHA20-POLY1305"]


def test_a_backlog_reaches_a_small_buffer():
    with hub_of(listener("ec")) as hub:
        for library, version in STACKS:
            options = {"id": next(CLIENT_IDS), "ca": ca_of("ec"), "small": 1} | version
            assert device(library, hub.tls, **options)[1:] == ["session 0"]
            payloads = [f"{number:0100}" for number in range(60)]
            subprocess.run(["mosquitto_pub", "-h", "127.0.0.1", "-p", str(hub.tcp), "-q", "1", "-l", "-t",
                            f"devices/{options['id']}"], input="\n".join(payloads) + "\n", text=True, check=True)
            assert device(library, hub.tls, expect=60, **options)[1:] == \
                ["session 1"] + [f"message {payload}" for payload in payloads], library


def test_the_example_keeps_a_revoked_device_out():
    hub = Hub(PROGRAM)
    folder = make_authority(hub.folder / "certs")
    run(PROGRAM, "cert", "crl", "--dir", folder)
    example = json.loads((ROOT / "docs/examples/causeway.json").read_text())
    hub.config["listeners"] = [one | {"bind": "127.0.0.1:0"} for one in example["listeners"]]
    own = {"ca": folder / "ca.crt", "cert": folder / "devices/dev7.crt", "key": folder / "devices/dev7.key"}
    with hub:
        assert not is_refused("mbedtls", hub.tls, **own)
        run(PROGRAM, "cert", "revoke", "--dir", folder, "--device", "dev7")
        wait_until("it is refused", lambda: is_refused("mbedtls", hub.tls, **own))
        assert "lies beside" not in hub.log_text() + checked(hub)


def test_a_list_that_is_not_named():
    hub = Hub(PROGRAM)
    folder = make_authority(hub.folder / "certs")
    files = server_files(folder) | {"client_ca": str(folder / "ca.crt")}
    hub.config["listeners"].append(listener(verify="required", **files))
    line = f"the revocation list {folder}/ca.crl lies beside {folder}/ca.crt, but `crl` does not name it"

    def warnings():
        return hub.log_text().count(f"listener 1: {line}")
    with hub:
        assert warnings() == 0 and checked(hub) == ""
        run(PROGRAM, "cert", "revoke", "--dir", folder, "--device", "dev7")
        wait_until("the warning when the list appears", lambda: warnings() == 1)
        hub.process.send_signal(signal.SIGHUP)
        wait_until("the warning at a reload", lambda: warnings() == 2)
        hub.stop()
        hub.start()
        wait_until("the warning at the start", lambda: warnings() == 3)
        run(PROGRAM, "cert", "issue-node", "--dir", folder, "--name", "node1")
        hub.config["api"] |= files | {"operators": {"*": "admin"}}
        hub.config["cluster"] = {
            "name": "plant", "nodes": [{"id": 1, "name": "node1", "address": f"127.0.0.1:{reserved_port()}"}],
            "ca": files["client_ca"], "certificate": f"{folder}/nodes/node1.crt",
            "private_key": f"{folder}/nodes/node1.key"}
        said = checked(hub)
        for part in ("listeners[1]", "api", "cluster"):
            assert f"warning: {part}: {line}" in said, said


if __name__ == "__main__":
    with SCRATCH:
        run_tests(chosen_tests(sys.modules[__name__]))
