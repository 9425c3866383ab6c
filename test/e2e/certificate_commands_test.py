"""The commands for devices' certificates, typed against hubs that `causeway init --est` has set up. Devices enrol
with curl and openssl, and publish with mosquitto_pub.

Usage: certificate_commands_test.py PATH_OF_CAUSEWAY [TEST...]
"""
import json
import os
import re
import sys

from hub import wait_until
from init_test import NODES, Site
from ports import reserved_port
from runner import chosen_tests, run_tests

DATE = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ"
PATIENCE_S = 90


class Fleet(Site):
    def serve(self, options="", cluster=False):
        self.est_port, self.host = reserved_port(), NODES[0] if cluster else "127.0.0.1"
        self.environment["CAUSEWAY__REGISTRATION__ADDRESS_RATE_MAX"] = "0"
        self.init(f"--est --est-port {self.est_port} {options}", cluster=cluster).start()
        return self.await_issuer()

    def await_issuer(self):
        wait_until("an issuer", lambda: list(self.issuers().values()) == ["current"], PATIENCE_S, 0.2)
        return self

    def json(self, line, status=0):
        return json.loads(self.admin(f"{line} --json", status))

    def type_the_printed_commands(self):
        self.sh("\n".join(line for line in re.findall(r"(?m)^    (\S.*)$", self.said) if line not in self.starts))

    def enrol(self, name, proof, operation="simpleenroll"):
        """Returns the status of EST. With 200, NAME.crt and NAME.key are new. `proof` has options of curl."""
        status = int(self.sh(f"""
            openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out new.key
            openssl req -new -key new.key -subj /CN={name} -outform DER | base64 > new.csr
            curl -s --retry 8 --cacert hub/certs/ca.crt {proof} -H 'Content-Type: application/pkcs10' -o new.p7 \\
                --data-binary @new.csr -w '%{{http_code}}' \\
                https://{self.host}:{self.est_port}/.well-known/est/{operation}"""))
        if status == 200:
            self.sh(f"base64 -di new.p7 | openssl pkcs7 -inform DER -print_certs -out {name}.crt")
            self.sh(f"mv new.key {name}.key")
        return status

    def enrol_by_secret(self, name, secret):
        return self.enrol(name, f"-u 'devices/{name}:{secret}'")

    def add_enrolled(self, name):
        made = json.loads(self.admin(f"device add devices/{name} --generate-enrolment-secret"))
        assert self.enrol_by_secret(name, made["enrolment_secret"]) == 200
        self.await_current(name)

    def publishes(self, name, files=None):
        return "published" in self.sh(
            f"! mosquitto_pub -h {self.host} -p {self.ports['tls']} --cafile hub/certs/ca.crt -q 1 -m hello "
            f"--cert {files or name}.crt --key {files or name}.key -t devices/{name}/up || echo published")

    def await_login(self, name, works, files=None):
        wait_until(f"{name} gets in: {works}", lambda: self.publishes(name, files) == works, PATIENCE_S, 0.5)

    def await_current(self, name):
        self.await_login(name, True)
        wait_until(f"{name}'s newest certificate is current", lambda: self.json(
            f"device certificates devices/{name}")["certificates"][-1]["state"] == "current", PATIENCE_S, 0.2)

    def shown(self, file, what):
        """The serial number or fingerprint as openssl prints it."""
        return self.sh(f"openssl x509 -in {file} -noout -sha256 -{what}").strip().partition("=")[2]

    def fingerprint(self, file):
        return self.shown(file, "fingerprint").replace(":", "").lower()

    def issuers(self):
        return {one["id"]: one["state"] for one in self.json("issuer list")["issuers"]}


def test_from_init_to_a_revocation():
    with Fleet() as fleet:
        fleet.serve().type_the_printed_commands()
        issuer, = fleet.issuers()
        assert f"Causeway device issuer {issuer}" in fleet.sh("causeway cert list --dir hub/certs")
        fleet.await_current("dev2")
        serial = fleet.shown("dev2.crt", "serial").lower()
        said = fleet.admin("device certificates devices/dev2")
        assert re.search(f"(?m)^{serial} +current( +{DATE}){{3}} +{issuer}$", said) and "secret is used" in said, said
        assert "Add --yes" in fleet.admin("device revoke devices/dev2", 2) and fleet.publishes("dev2")
        said = fleet.admin("device revoke devices/dev2 --reason keyCompromise --yes")
        assert f"revoked {serial}" in said and "causeway device allow devices/dev2" in said, said
        fleet.await_login("dev2", False)


def test_a_revoked_device_shows_as_barred():
    with Fleet() as fleet:
        fleet.serve().add_enrolled("lost")
        assert fleet.json("device show devices/lost")["issued_certificates"] == 1
        assert "devices/lost" in fleet.admin("device list --expires-within 400d")
        assert "one-time secret" not in fleet.admin("device revoke devices/lost --yes")
        assert re.search("devices/lost +barred", fleet.admin("device list"))
        assert "causeway device allow devices/lost" in fleet.admin("device show devices/lost")
        shown = fleet.json("device show devices/lost")
        assert shown["barred"] and not {"issued_certificates", "certificate_ends_s"} & set(shown), shown
        assert "devices/lost" not in fleet.admin("device list --expires-within 400d")
        assert "deleted" not in fleet.admin("device allow devices/lost")
        assert re.search("devices/lost +enabled", fleet.admin("device list"))
        assert "no such device" in fleet.admin("device allow devices/never", 2)
        fleet.admin("device add devices/boxed --generate-enrolment-secret")
        assert "one-time secret has ended" in fleet.admin("device revoke devices/boxed --yes", 1)


def test_the_commands_say_where_a_ca_belongs():
    with Fleet() as fleet:
        fleet.serve()
        assert "with --dir" in fleet.sh("causeway cert issue-claim devices", 2)
        assert "registration.client_ca" in fleet.admin("product enrolment devices --add-factory-ca hub/certs/ca.crt")
        assert "still log in" in fleet.admin("product enrolment devices --remove-factory-ca hub/certs/ca.crt")


def test_without_est_there_is_an_issuer_and_no_further_port():
    with Fleet() as fleet:
        fleet.init().start().await_issuer()
        assert "registration" not in (fleet.folder / "hub/causeway.json").read_text()
        assert "requires --est" in fleet.sh("causeway init other --est-port 1", 2)
        assert "colon" in fleet.sh("causeway init other --est --product a:b", 2)
        assert "8080" in fleet.sh("causeway init other --est --est-port 8080", 2)


def test_a_hub_without_an_issuer_gets_one_that_it_can_read():
    with Fleet() as fleet:
        fleet.init()
        fleet.sh("rm hub/certs/issuers/*")
        fleet.start()
        assert "no issuer" not in fleet.admin("product enrolment devices")
        assert "no issuer" in fleet.admin("product enrolment devices --enable")
        assert "no issuer" in fleet.admin("device enrolment-secret devices/dev1")
        token = fleet.json("token create operator --product devices")["token"]
        fleet.admin(f"device enrolment-secret devices/dev1 --token {token}")
        assert "/v1/issuers" not in fleet.admin("audit search")
        if os.geteuid() == 0:  # as the package has it
            fleet.sh("chgrp 12345 hub/certs/server.key; chmod 640 hub/certs/server.key")
        fleet.sh("causeway cert init-issuer --dir hub/certs")
        servers, issuers = fleet.sh("stat -c '%u %g %a' hub/certs/server.key hub/certs/issuers/*.key").splitlines()
        assert issuers == servers
        assert "no issuer" not in fleet.await_issuer().admin("device enrolment-secret devices/dev1")


def test_mistakes_from_enrolment_to_erasure_are_answered_with_a_remedy():
    with Fleet() as fleet:
        fleet.serve().add_enrolled("d")
        assert fleet.enrol("d", "-u d:secret") == 401 and "PRODUCT/NAME" in fleet.sh("cat new.p7")
        fleet.sh("""echo '{"name": "p", "auth": ["x509"], "enrolment": {"enable": true}}' > p.json""")
        assert "use enabled, create," in fleet.admin("product add p.json", 2)
        fleet.sh("echo one > fw.bin")
        assert "--file" in fleet.admin("job start j --product devices --firmware fw.bin", 2)
        fleet.admin("job start j --product devices --file fw.bin")
        fleet.sh("echo two > fw.bin")
        assert "--file-name" in fleet.admin("job start k --product devices --file fw.bin", 2)
        assert "PRODUCT/DEVICE" in fleet.admin("device erase d", 2)
        assert "--all" not in fleet.admin("device erase --now", 2)
        assert fleet.admin("device erase devices/e --yes").startswith("The hub has no record")
        assert fleet.admin("device erase devices/d --yes").startswith("Erased 1 device")
        assert "causeway device allow devices/d" in fleet.admin("device add devices/d", 1)
        fleet.admin("device allow devices/d")
        fleet.add_enrolled("d")


def test_each_node_of_a_cluster_issues():
    with Fleet() as fleet:
        fleet.serve("--certificates", cluster=True).type_the_printed_commands()
        issuer, = fleet.issuers()
        assert fleet.sh(f"find hub -name {issuer}.key -printf '%m %h\n' | sort").splitlines() == [
            f"600 hub/n{number}/certs/issuers" for number in (1, 2, 3)]
        for number, fleet.host in enumerate(NODES):
            fleet.add_enrolled(f"d{number}")


def test_the_enrolment_of_a_product():
    with Fleet() as fleet:
        fleet.serve()
        fleet.sh("""causeway cert issue-claim pump --dir hub/certs; causeway cert issue-claim devices --dir hub/certs
                    openssl x509 -in hub/certs/ca.crt -outform DER -out ca.der
                    echo '{"name": "pump", "auth": ["password"], "description": "stays"}' > pump.json""")
        fleet.admin("product add pump.json")
        before = fleet.json("product show pump")
        assert re.search("enrolment +disabled", fleet.admin("product enrolment pump"))
        claim = "hub/certs/claims/pump-1.crt"
        for flags, words in {"--add-claim ca.der": "is a CA's", f"--add-factory-ca {claim}": "is no CA's",
                             "--add-claim hub/certs/claims/devices-1.crt": "a claim of the product devices",
                             "--add-claim pump.json": "has no certificate", "--add-claim none": "No such file",
                             f"--withdraw-claim {claim}": "is no claim", "--remove-factory-ca ca.der": "is no factory",
                             "--disable": "excludes", "--days 0": "--days"}.items():
            assert words in fleet.admin(f"product enrolment pump --enable {flags}", 2), flags
        assert fleet.json("product show pump") == before

        flags = f"--enable --create --days 90 --renew-after-end 5 --add-factory-ca ca.der --add-claim {claim}"
        assert "auth has x509 now" in fleet.admin(f"product enrolment pump {flags}")
        assert "x509" not in fleet.admin(f"product enrolment pump {flags}")
        product = fleet.json("product show pump")
        assert product["auth"] == ["x509", "password"] and product["description"] == "stays"
        assert product["enrolment"] == fleet.json("product enrolment pump") == {
            "enabled": True, "create": True, "days": 90, "renew_after_end_days": 5, "claim_rate_max": 10,
            "factory_cas": [fleet.fingerprint("hub/certs/ca.crt")], "claims": [fleet.fingerprint(claim)]}
        rules = fleet.json("product enrolment pump --disable --no-create --remove-factory-ca "
                           + fleet.shown("hub/certs/ca.crt", "fingerprint"))
        assert (rules["enabled"], rules["create"], rules["factory_cas"], rules["days"]) == (False, False, [], 90), rules


def test_a_claim_enrols_until_it_is_withdrawn():
    with Fleet() as fleet:
        fleet.serve()
        claim = json.loads(fleet.sh("causeway cert issue-claim devices --dir hub/certs --json"))
        proof = f"--cert {claim['certificate']} --key {claim['private_key']}"
        assert fleet.enrol("first", proof) in (401, 403)
        fleet.admin(f"product enrolment devices --create --add-claim {claim['certificate']}")
        wait_until("the claim enrols", lambda: fleet.enrol("first", proof) == 200, PATIENCE_S, 0.5)
        fleet.await_current("first")
        said = fleet.admin(f"product enrolment devices --withdraw-claim {claim['certificate']}")
        assert f"{fleet.fingerprint(claim['certificate'])} withdrawn" in said, said
        names = (f"later{number}" for number in range(1000))
        wait_until("the claim is refused", lambda: fleet.enrol(next(names), proof) in (401, 403), PATIENCE_S, 0.5)
        assert "was withdrawn" in fleet.admin(f"product enrolment devices --add-claim {claim['certificate']}", 2)


def test_an_import_prints_only_secrets_that_the_hub_holds():
    with Fleet() as fleet:
        fleet.serve()
        own = "a-secret-of-the-factory"
        rows = [f"devices,d{number}," for number in range(120)]
        rows += [f"nothing,d{number}," for number in range(120)] + [f"devices,own,{own}", "devices,dev1,"]
        (fleet.folder / "list.csv").write_text("\n".join(["Product,Name,Enrolment Secret", *rows]))
        line = "device import list.csv --generate-enrolment-secret --json"
        *printed, summary = map(json.loads, fleet.admin(f"{line} 2>/dev/null", 1).splitlines())
        secrets = {one["key"].removeprefix("devices/"): one["enrolment_secret"] for one in printed}
        assert set(secrets) == {f"d{number}" for number in range(120)} and len(set(secrets.values())) == 120
        assert summary["created"] == 121, summary
        said = fleet.admin(line, 1)
        assert "enrolment_secret" not in said and "120 devices were there already" in said, said
        assert "got no new secret" in fleet.admin("device add devices/d0 --generate-enrolment-secret", 1)
        assert "excludes" in fleet.admin(f"{line} --replace", 2)
        for name, secret in (("d0", secrets["d0"]), ("d119", secrets["d119"]), ("own", own)):
            assert fleet.enrol_by_secret(name, secret) == 200, name

        newer = fleet.json("device enrolment-secret devices/d1 --days 2")["secret"]
        assert fleet.enrol_by_secret("d1", secrets["d1"]) == 401 and fleet.enrol_by_secret("d1", newer) == 200
        assert "the same command replaces it" in fleet.admin("device enrolment-secret devices/d2 >/dev/full", 2)
        assert "PRODUCT/DEVICE" in fleet.admin("device enrolment-secret d2", 2)


def test_devices_are_found_by_the_end_of_their_certificates():
    with Fleet() as fleet:
        fleet.serve().add_enrolled("late")
        fleet.admin("product enrolment devices --days 10")
        fleet.add_enrolled("soon")
        for span in ("30d", "30", "720h"):
            said = fleet.admin(f"device list --expires-within {span}")
            assert re.fullmatch(f"DEVICE .* CERTIFICATE ENDS .*\ndevices/soon +enabled +{DATE} *\n", said), said
        assert "devices/soon" not in fleet.admin("device list --expires-within 9d")
        assert "CERTIFICATE" not in fleet.admin("device list")
        for flag in ("--expires-within ''", "--expires-within soon", "--issuer ''"):
            assert "expected" in fleet.admin(f"device delete --product devices {flag} --yes", 2)
        ends_s = fleet.json("device certificates devices/soon")["certificates"][0]["ends_s"]
        assert fleet.json("device show devices/soon")["certificate_ends_s"] == ends_s
        assert fleet.json("device disable --expires-within 30d --yes")["changed"] == 1
        issuer, = fleet.issuers()
        assert fleet.json(f"device enable --issuer {issuer} --yes")["matched"] == 2


def test_a_fleet_moves_to_a_new_issuer():
    with Fleet() as fleet:
        fleet.serve()
        for name in ("early", "slow"):
            fleet.add_enrolled(name)
        old, = fleet.issuers()
        new = re.search(r"issuers/(\w+)\.key", fleet.sh("causeway cert init-issuer --dir hub/certs --key rsa"))[1]
        wait_until("the hub has it", lambda: fleet.issuers() == {old: "current", new: "ready"}, PATIENCE_S, 0.2)
        assert fleet.sh(". hub/env; printf 'causeway issuer use ' | causeway completion bash --names").split() == [
            *fleet.issuers()]
        fleet.admin(f"issuer retire {old} --yes", 1)
        assert f"issuer {new} signs now" in fleet.admin(f"issuer use {new} --move-days 3")
        assert fleet.enrol("early", "--cert early.crt --key early.key", "simplereenroll") == 200
        fleet.await_current("early")
        said = fleet.admin("issuer list")
        assert re.search(f"(?m)^{old} +former +{DATE} +yes +1 ", said) and "1 of 2 devices (50 %)" in said, said
        assert re.findall(r"devices/\w+", fleet.admin(f"device list --issuer {old}")) == ["devices/slow"]
        assert "Add --yes" in fleet.admin(f"issuer retire {old} --force", 2)
        fleet.admin(f"issuer retire {old} --yes", 1)
        assert fleet.publishes("slow")
        assert f"issuer {old} is retired" in fleet.admin(f"issuer retire {old} --force --yes")
        fleet.await_login("slow", False)
        assert fleet.publishes("early") and "move" not in fleet.admin("issuer list")


def test_revoked_and_deleted_devices_are_in_the_list():
    with Fleet() as fleet:
        fleet.serve()
        for name in ("lost", "sold", "shown"):
            fleet.add_enrolled(name)
        serials = [fleet.shown(f"{name}.crt", "serial") for name in ("lost", "sold", "shown")]
        for flag in ("--serial ''", "--serial xyz", "--reason stolen"):
            assert "expected" in fleet.admin(f"device revoke devices/lost {flag} --yes", 2)
        assert fleet.json(f"device revoke devices/lost --serial {serials[0]} --yes")["revoked"] == [serials[0].lower()]
        assert "Nothing was revoked" in fleet.admin("device revoke devices/dev1 --yes", 1)
        said = fleet.admin("device delete devices/sold")
        assert "revoked 1 certificate." in said and "causeway device allow devices/sold" in said, said
        assert "The device is deleted." in fleet.admin("device certificates devices/sold")
        said = fleet.admin("device allow devices/sold")
        assert "may enrol or register again" in said and "add or import it again" in said, said
        assert "was not barred" in fleet.admin("device allow devices/sold")
        assert " of devices/shown" in fleet.admin("revocation add shown.crt --yes")

        def listed():
            fleet.admin("issuer crl -o devices.crl")
            said = fleet.sh("openssl crl -inform DER -in devices.crl -CAfile hub/certs/issuers/*.crt -noout -text")
            assert "verify OK" in said, said
            return set(re.findall(r"Serial Number: (\w+)", said))
        wait_until("the list has all", lambda: listed() == set(serials), PATIENCE_S, 0.5)
        assert "holds a private key" in fleet.admin("issuer crl -o lost.key", 2)
        assert "404" in fleet.admin("issuer crl 0123456789abcdef -o none.crl", 2)


def test_a_certificate_of_another_ca_is_revoked_and_accepted_again():
    with Fleet() as fleet:
        fleet.serve("--certificates")
        files = "hub/certs/devices/dev1"
        fingerprint = fleet.fingerprint(f"{files}.crt")
        fleet.sh(f"cat {files}.key {files}.crt > both.pem")
        assert "is a CA's" in fleet.admin("revocation add hub/certs/ca.crt --yes", 2)
        assert "Add --yes" in fleet.admin("revocation add both.pem", 2) and fleet.publishes("dev1", files)
        for named, subject in (("both.pem", "CN=dev1"), (fleet.shown(f"{files}.crt", "fingerprint"), "")):
            assert f"revoked {fingerprint}" in fleet.admin(f"revocation add {named} --reason superseded --yes")
            fleet.await_login("dev1", False, files)
            said = fleet.admin("revocation list")
            assert re.search(f"(?m)^{fingerprint} +{DATE} +superseded .*{subject}$", said), said
            assert "revoked no more" in fleet.admin(f"revocation remove {fingerprint}")
            fleet.await_login("dev1", True, files)
        assert "404" in fleet.admin(f"revocation remove {fingerprint}", 2)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
