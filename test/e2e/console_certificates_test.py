"""An operator sets up enrolment, revokes, and replaces the issuer in the console. Real devices show each effect.

Usage: console_certificates_test.py PROGRAM FOLDER [SCREENSHOTS], where FOLDER takes the packages of npm.
"""
import base64
import contextlib
import csv
import hashlib
import http.client
import itertools
import json
import ssl
import sys

import chromium
import node_clients
from client import Client
from console_form_walks import take_secret
from hub import Hub, wait_until
from openssl_pki import DAY_S, Certificate, der, openssl, put
from rig.process import output_of

PROGRAM, FOLDER, *SCREENSHOTS = sys.argv[1:]
LIMIT_S = 120
PRODUCT = "/v1/products/charger"


def fingerprint(pem):
    return hashlib.sha256(der("x509", pem)).hexdigest()


def files_of(certificate):
    return str(certificate.path), str(certificate.key)


class Fleet:
    """A hub that also trusts a factory's CA, and the page that shows it."""

    def __init__(self, page):
        self.page, self.hub = page, Hub(PROGRAM).with_tls()
        hub = self.hub
        self.factory = Certificate(hub.folder, "The factory")
        self.claim = self.factory.issue("A claim")
        trusted = put(hub.folder / "trusted.crt", (hub.certificates.dir / "ca.crt").read_bytes(), self.factory.pem)
        tls = {"bind": "127.0.0.1:0", "certificate": hub.certificates.server[0],
               "private_key": hub.certificates.server[1], "client_ca": trusted}
        hub.config["listeners"][-1] = {"type": "tls", "verify": "required", "auth": ["x509"], **tls}
        hub.config["registration"] = {**tls, "address_rate_max": 0}
        hub.config["alarms"] = {"raise_after_s": 0}

    def until(self, what, condition):
        return wait_until(what, condition, LIMIT_S, every_s=0.2)

    def open(self, route):
        self.page.do("open", f"{self.hub.api}/#/{route}")

    def shows(self, selector, texts):
        self.until(f"{selector} shows {texts}", lambda: self.page.texts(selector) == texts)

    def certificates(self, name):
        return self.hub.read(f"/v1/devices/charger/{name}/certificates")["certificates"]

    def open_connected(self, name):
        """A certificate's first login changes the device's record, which would outdate a page opened before."""
        self.until("the login is recorded", lambda: self.certificates(name)[-1]["state"] == "current")
        self.open(f"devices/charger/{name}")

    def add_issuer(self):
        output_of(PROGRAM, "cert", "init-issuer", "--dir", self.hub.certificates.dir, "--out",
                  self.hub.folder / "issuers")

    def issuers(self):
        return {one["state"]: one["id"] for one in self.hub.read("/v1/issuers")["issuers"]}

    def enrol(self, name, proof=None, secret=None):
        """Asks by EST with a new key. Returns the files of certificate and key, or the status of a refusal."""
        own = Certificate(self.hub.folder, f"charger/{name}")
        context = ssl.create_default_context(cafile=self.hub.certificates.ca)
        headers = {"Content-Type": "application/pkcs10"}
        if secret:
            headers["Authorization"] = "Basic " + base64.b64encode(f"charger/{name}:{secret}".encode()).decode()
        else:
            context.load_cert_chain(*proof)
        port = json.loads((self.hub.data / "ports.json").read_text())["registration"]
        request = base64.encodebytes(der("req", (own.folder / "request").read_bytes()))
        est = http.client.HTTPSConnection("127.0.0.1", port, timeout=LIMIT_S, context=context)
        with contextlib.closing(est):
            est.request("POST", "/.well-known/est/simpleenroll", request, headers)
            answer = est.getresponse()
            body = answer.read()
        if answer.status != 200:
            return answer.status
        put(own.path, openssl("pkcs7", "-inform", "DER", "-print_certs", given=base64.b64decode(body)))
        return files_of(own)

    def enrolled(self, name, **how):
        return self.until(f"{name} enrols", lambda: isinstance(got := self.enrol(name, **how), tuple) and got)

    def gets_in(self, name, files):
        device = Client(f"charger/{name}")
        device.mqtt.tls_set(self.hub.certificates.ca, *files)
        try:
            device.mqtt.connect("127.0.0.1", self.hub.tls)
            self.until("an answer", lambda: device.mqtt.loop(0.2) != 0 or device.connack)
        except OSError:  # The handshake was refused.
            return False
        device.mqtt.disconnect()
        return bool(device.connack) and device.connack[0] == 0

    def is_admitted(self, name, files, admitted=True):
        self.until(f"{name} is admitted: {admitted}", lambda: self.gets_in(name, files) == admitted)


def wait_for_fingerprint(fleet, page, certificate):
    wanted = fingerprint(certificate.pem)
    fleet.until("the fingerprint", lambda: wanted in page.do("evaluate", "document.forms[0].document.value"))


def set_up_the_product(fleet, page):
    hub, factory, claim = fleet.hub, fleet.factory, fleet.claim
    assert hub.send("PUT", PRODUCT, {"auth": ["x509"]})[0] in (200, 201)
    fleet.open("products/charger")
    page.ask("Edit")
    page.do("evaluate", "document.querySelector('dialog summary').click()")
    for name in ("Register a device that shows a good certificate", "Its devices may enrol",
                 "Also those that were not imported", "Add factory CA", "Add claim"):
        page.click(name)
    page.fill({"Days that a certificate is valid": "20", "Days to renew after its end": "5", "Template": "fleet",
               "Requests a second for a claim": "50", "The parameter with the name": "Serial",
               "Prefix of the name": "c-", "Device configuration": "site: Lyon",
               "Claim certificate": claim.key.read_text()})
    page.see("neither a certificate nor")
    page.do("choose", "Certificate of the CA from a file", put(hub.folder / "factory.der", der("x509", factory.pem)))
    wait_for_fingerprint(fleet, page, factory)
    page.click("Save")
    page.see("Item 1 of “Claim certificate”")
    page.fill({"Claim certificate": claim.key.read_text() + claim.pem.decode()})
    wait_for_fingerprint(fleet, page, claim)
    page.inspect("form-enrolment")
    page.answer("Save")
    saved = hub.read(PRODUCT)
    assert saved["register_on_connect"] and saved["enrolment"] == {
        "enabled": True, "create": True, "days": 20, "renew_after_end_days": 5, "claim_rate_max": 50,
        "factory_cas": [fingerprint(factory.pem)], "claims": [fingerprint(claim.pem)], "template": "fleet",
        "name_parameter": "Serial", "name_prefix": "c-", "device_configuration": {"site": "Lyon"}}, saved
    saving_changes_nothing(fleet, page, PRODUCT)


def saving_changes_nothing(fleet, page, path):
    before = fleet.hub.read(path)
    page.act("Edit", "Save")
    ignored = {"revision": 0, "last_seen_ms": 0}
    assert fleet.hub.read(path) | ignored == before | ignored


def withdraw_the_claim(fleet, page):
    first = fleet.enrolled("c1", proof=files_of(fleet.claim))
    fleet.is_admitted("c1", first)
    page.ask("Edit")
    page.click("Withdrawn")
    page.answer("Save")
    for number in itertools.count():  # The listener may learn of the change a moment later.
        if fleet.enrol(f"late{number}", files_of(fleet.claim)) == 403:
            break
        assert fleet.hub.send("DELETE", f"/v1/devices/charger/late{number}", {})[0] == 200 and number < 100
    saving_changes_nothing(fleet, page, PRODUCT)
    return first


def revoke_and_give_a_secret(fleet, page, first):
    fleet.open_connected("c1")
    fleet.shows("td .badge", ["current"])
    saving_changes_nothing(fleet, page, "/v1/devices/charger/c1")
    page.act("Revoke", fields={"Reason": "The key is compromised"})
    page.see("1 certificate is revoked. The device is barred.", "This device is barred from enrolling")
    fleet.is_admitted("c1", first, False)
    page.ask("New one-time secret")
    page.click("New one-time secret")
    secret = take_secret(page)
    page.inspect("one-time-secret")
    page.answer("Close")
    page.see("armed")
    second = fleet.enrolled("c1", secret=secret)
    fleet.shows("td .badge", ["pending", "revoked"])
    fleet.is_admitted("c1", second)
    fleet.shows("td .badge", ["current", "revoked"])
    page.miss("barred from enrolling")
    page.inspect("device-certificates", "Renewal is due")
    return second


def delete_and_allow(fleet, page):
    born_with = files_of(fleet.factory.issue("c2"))
    issued = fleet.enrolled("c2", proof=born_with)
    fleet.is_admitted("c2", issued)
    fleet.open_connected("c2")
    page.see("current", "New one-time secret")
    page.ask("Delete")
    page.see("has issued to it are revoked", "until you allow that")
    page.answer("Delete")
    fleet.is_admitted("c2", issued, False)
    assert fleet.enrol("c2", born_with) == 403
    page.submit("Search", {"Name or tag": "charger/c2"})
    page.click("See whether a device of this name is deleted and barred")
    page.inspect("device-deleted", "This device is deleted, and barred from coming back", "revoked")
    page.act("Allow")
    page.see("The bar is lifted")
    again = fleet.enrolled("c2", proof=born_with)
    fleet.is_admitted("c2", again)
    return again


def revoke_those_of_another_ca(fleet, page):
    other = fleet.factory.issue("charger/old", ends_s=60 * DAY_S)
    fleet.is_admitted("old", files_of(other))
    fleet.open("devices/charger/old")
    page.inspect("device-of-another-ca", "Another CA's certificate ends")
    page.act("Revoke all")
    page.see("1 certificate is revoked")
    fleet.is_admitted("old", files_of(other), False)
    page.click("Certificates")
    page.act("Remove", row=fingerprint(other.pem))
    fleet.hub.post("/v1/devices/charger/old/allow", {})
    fleet.is_admitted("old", files_of(other))

    page.ask("Revoke")
    page.submit("Revoke", {"Certificate": other.key.read_text()})
    page.see("neither a certificate nor")
    assert "PRIVATE" not in page.do("evaluate", "JSON.stringify(sessionStorage)")
    page.do("choose", "Certificate from a file", str(other.path))
    fleet.until("the file is read", lambda: "BEGIN CERT" in page.do("evaluate", "document.forms[0].certificate.value"))
    page.inspect("form-revocation")
    page.answer("Revoke", {"Reason": "It is out of service"})
    page.see(fingerprint(other.pem), "It is out of service")
    fleet.is_admitted("old", files_of(other), False)


def find_by_the_end(fleet, page):
    page.see("2 matching devices")
    page.click("List them")
    fleet.shows("td a", ["charger/c1", "charger/c2"])
    page.inspect("devices-ending")
    assert len(page.texts("td[data-title^=Certificate] time")) == 2
    page.act("Tag all", "Tag", {"Tags to set": "ends=soon"})
    assert [one["name"] for one in fleet.hub.read("/v1/devices?tag=ends=soon")["devices"]] == ["c1", "c2"]
    page.fill({"Certificate ends": "Within 90 days"})
    fleet.shows("td a", ["charger/c1", "charger/c2", "charger/old"])
    page.ask("Export")
    page.do("download", "Export", str(fleet.hub.folder))
    with open(fleet.hub.folder / "devices.csv") as file:
        assert [bool(row["certificate_ends"]) for row in csv.DictReader(file)] == [True] * 3


def replace_the_issuer(fleet, page, of_c1, of_c2):
    old = fleet.issuers()["current"]
    fleet.add_issuer()
    new = fleet.until("the second issuer", lambda: fleet.issuers().get("ready"))
    fleet.open("certificates")
    page.act("Use", fields={"Days over which the devices move": "7"}, row=new)
    fleet.until("the change", lambda: fleet.issuers() == {"former": old, "current": new})
    assert fleet.hub.read("/v1/issuers")["move_days"] == 7
    moved = fleet.enrolled("c1", proof=of_c1)
    fleet.is_admitted("c1", moved)
    fleet.until("one device each", lambda: page.click("Count again") or page.texts("td.number") == ["1", "1"])
    page.inspect("certificates", "are due to renew by")

    page.do("download", "Download", str(fleet.hub.folder), old)
    listed = openssl("crl", "-inform", "DER", "-in", fleet.hub.folder / f"{old}.crl", "-noout", "-text").decode()
    assert fleet.certificates("c1")[0]["serial"].upper() in listed and "Key Compromise" in listed, listed

    page.click("1", row=old)
    fleet.shows("td a", ["charger/c2"])
    page.act("Tag all", "Tag", {"Tags to set": "moved=no"})
    assert [one["name"] for one in fleet.hub.read("/v1/devices?tag=moved=no")["devices"]] == ["c2"]
    page.click("Certificates")
    page.ask("Retire", row=old)
    page.click("Retire")
    page.do("wait", "dialog [role=alert]", "visible")
    assert fleet.issuers()["former"] == old
    page.click("Even if that locks devices out")
    page.answer("Retire")
    fleet.is_admitted("c2", of_c2, False)
    fleet.is_admitted("c1", moved)


def follow_the_alarm(fleet, page):
    fleet.is_admitted("soon", files_of(fleet.factory.issue("charger/soon", ends_s=DAY_S)))
    fleet.open("alarms")
    page.click("Open the devices")
    page.see("charger/soon")
    page.miss("charger/old")


def do_without_digests(fleet, page):
    """Chromium reaches only loopback addresses here, which all count as secure. So the page is told otherwise."""
    page.fresh("Object.defineProperty(window, 'isSecureContext', {value: false})")
    fleet.open("products/charger")
    page.ask("Edit")
    page.fill({"Certificate of the CA": fleet.claim.pem.decode()})
    page.see("only under HTTPS or on localhost")
    printed = openssl("x509", "-noout", "-fingerprint", "-sha256", "-in", fleet.hub.certificates.ca).decode()
    page.click("Remove claim 1")
    page.answer("Save", {"Certificate of the CA": printed})
    saved = fleet.hub.read(PRODUCT)["enrolment"]
    assert saved["factory_cas"] == [fingerprint((fleet.hub.certificates.dir / "ca.crt").read_bytes())], saved
    assert not saved.get("claims"), saved


def main():
    folder = node_clients.install_or_skip(FOLDER, chromium.install, "the browser")
    with chromium.Browser(folder, LIMIT_S, *SCREENSHOTS) as page:
        fleet = Fleet(page)
        with fleet.hub as hub:
            page.fresh()
            fleet.open("certificates")
            page.inspect("certificates-none", "causeway cert init-issuer", "0 matching devices")
            page.fresh()
            hub.stop()
            fleet.add_issuer()
            hub.config["issuer_dir"] = str(hub.folder / "issuers")
            hub.start()
            set_up_the_product(fleet, page)
            of_c1 = revoke_and_give_a_secret(fleet, page, withdraw_the_claim(fleet, page))
            of_c2 = delete_and_allow(fleet, page)
            revoke_those_of_another_ca(fleet, page)
            find_by_the_end(fleet, page)
            replace_the_issuer(fleet, page, of_c1, of_c2)
            follow_the_alarm(fleet, page)
            do_without_digests(fleet, page)
            faults = page.do("faults")
            assert not faults, "\n".join(faults)


if __name__ == "__main__":
    main()
