"""Two customers sign in through Keycloak. One walks every route with the other's names, and uses the console.

Usage: scopes_keycloak_test.py PROGRAM FOLDER [--screenshots FOLDER]
"""
import argparse
import pathlib
import tempfile

import chromium
import customers
import node_clients
from customers import CUSTOMERS, Caller
from hub import wait_until
from ports import reserved_port
from rig.keycloak import Keycloak
from runner import run_tests

REALM = "maker"
MENU = ["Overview", "Alarms", "Audit", "Clients", "Devices", "Jobs", "Files", "Topics", "Queues", "Streams",
        "Trace", "Publish & subscribe"]


def realm(console):
    """A person's group has the attribute `customer`, which a mapper makes a claim."""
    def user(name, *groups):
        return {"username": name, "enabled": True, "email": f"{name}@example.org", "firstName": name,
                "lastName": "Example", "realmRoles": ["customer-operators"], "groups": groups,
                "credentials": [{"type": "password", "value": "pw"}]}

    def mapper(kind, **config):
        return {"name": kind, "protocol": "openid-connect", "protocolMapper": kind,
                "config": {"access.token.claim": "true", "id.token.claim": "true", **config}}
    mappers = [mapper("oidc-audience-mapper", **{"included.custom.audience": "causeway"}),
               mapper("oidc-usermodel-attribute-mapper", **{"user.attribute": "customer", "claim.name": "customer"})]
    return {"realm": REALM, "enabled": True, "accessTokenLifespan": 3600,
            "roles": {"realm": [{"name": "customer-operators"}]},
            "groups": [{"name": name, "attributes": {"customer": [name]}} for name in CUSTOMERS],
            "users": [user("nobody"), *(user(f"{name}-operator", f"/{name}") for name in CUSTOMERS)],
            "clients": [{"clientId": "causeway", "publicClient": True, "directAccessGrantsEnabled": True,
                         "redirectUris": [console + "/"], "protocolMappers": mappers}]}


def caller(user):
    token = KEYCLOAK.token(REALM, grant_type="password", client_id="causeway", username=user, password="pw")
    return Caller(HUB, Authorization="Bearer " + token)


def test_somebody_without_the_claim_is_refused():
    status, answer = caller("nobody").ask("GET", "/v1/devices")
    assert status == 403 and "the claim customer is missing" in answer["error"], answer


def look_at_the_console(page):
    """`page` is signed in as an operator of acme. No view shows an error, or anything of beta."""
    page.inspect("scoped-overview", "that have the tag customer=acme", "1 alarm", "acme.q")
    assert [label.removesuffix("1").strip() for label in page.texts("nav a")] == MENU, page.texts("nav a")
    for link, words in (("alarms", "acme.dead"), ("audit", "acme:job"), ("clients", "bare-acme"),
                        ("clients/bare-acme", "charger/acme-2/down"), ("refusals", "acme-2"), ("denials", "acme-1"),
                        ("devices", "acme-3"), ("devices/charger/acme-1", "ring"), ("products", "charger"),
                        ("products/charger", "Logins"), ("jobs", "acme:job"), ("jobs/acme:job?state=pending", "acme-3"),
                        ("files", "acme:x"),
                        ("retained", "customers/acme/state"), ("queues", "acme.dead"), ("queues/acme.q", "Ready"),
                        ("queues/acme.q/settings", "acme.dead"), ("streams", "acme.s"), ("streams/acme.s", "acme.g"),
                        ("streams/acme.s/records", "Offset"), ("groups/acme.g", "acme.s"),
                        ("trace", "charger/acme-1/up"), ("messages", "Subscribe")):
        page.do("open", f"{HUB.api}/#/{link}")
        page.see(words)
        wait_until("all has loaded", lambda: not page.texts("[aria-busy=true]"), 120)
        shown = page.texts("body")[0]
        if link == "devices/charger/acme-1":  # Its command names the platform's job, as it does to the device itself.
            shown = shown.replace("beta-and-all", "")
        assert page.texts("[role=alert]") == [] and "beta" not in shown, (link, shown)
    page.do("open", f"{HUB.api}/#/devices?product=charger")
    page.ask("New device")
    page.submit("Create", {"Name": "acme:by-hand"})
    wait_until("the device", lambda: PLATFORM.ask("GET", "/v1/devices/charger/acme:by-hand")[0] == 200, 120)
    assert PLATFORM.do("GET", "/v1/devices/charger/acme:by-hand")["tags"] == {"customer": "acme"}
    PLATFORM.do("DELETE", "/v1/devices/charger/acme:by-hand")
    refused = PLATFORM.do("GET", "/v1/audit/search?text=with%20a%20scope%20may%20not")["records"]
    assert refused == [] and page.do("faults") == [], (refused, page.do("faults"))


def test_a_customer_in_the_console():
    """It comes before the cases that are refused on purpose."""
    with chromium.Browser(BROWSER, 120, SCREENSHOTS) as page:
        page.fresh()
        page.do("open", HUB.api + "/")
        page.click(f"Sign in at {KEYCLOAK.url.removeprefix('http://')}")
        page.submit("Sign In", {"Username or email": "acme-operator", "Password": "pw"})
        look_at_the_console(page)


def test_a_customer_sees_its_own():
    customers.look_at_own(CALLERS["acme"], PLATFORM)
    customers.watch_side_by_side(CALLERS, PLATFORM)


def test_a_customer_walks_every_route():
    allowed = customers.walk(CALLERS["acme"], PLATFORM)
    assert {"GET /v1/devices", "POST /v1/traces"} <= allowed and "GET /v1/rules" not in allowed, allowed


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("program")
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--screenshots")
    options = parser.parse_args()
    BROWSER = node_clients.install_or_skip(options.folder, chromium.install, "the browser")
    SCREENSHOTS, port = options.screenshots, reserved_port()
    with tempfile.TemporaryDirectory(prefix="causeway-keycloak-") as scratch:
        with Keycloak(pathlib.Path(scratch) / "server", reserved_port()) as KEYCLOAK:
            KEYCLOAK.admin("POST", "", realm(f"http://127.0.0.1:{port}"))
            HUB = customers.make_hub(options.program, api={"bind": f"127.0.0.1:{port}", "auth": "required", "oidc": {
                "issuer": KEYCLOAK.issuer(REALM), "client_id": "causeway", "role_claim": "realm_access.roles",
                "scoped": {"claim": "customer", "roles": {"customer-operators": "operator"},
                           **customers.rights_of("${claim}")}}})
            HUB.token = lambda: (HUB.data / "api-token").read_text().strip()
            with HUB:
                CALLERS = {name: caller(f"{name}-operator") for name in CUSTOMERS}
                wait_until("the keys", lambda: CALLERS["acme"].ask("GET", "/v1/session")[0] == 200, 120)
                with customers.populated(HUB, CALLERS) as PLATFORM:
                    run_tests([test for name, test in list(globals().items()) if name.startswith("test_")])
