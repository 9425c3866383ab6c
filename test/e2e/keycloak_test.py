"""Devices without a record, and operators, log in with Keycloak, across a rotation of its keys and an outage.

Usage: keycloak_test.py PROGRAM FOLDER [--screenshots FOLDER]
"""
import argparse
import base64
import json
import pathlib
import signal
import tempfile

import auth_clients
import chromium
import node_clients
from auth_clients import Wire, b64url, connect_code
from hub import Hub, wait_until
from issuer_rig import audit_of, bearer
from ports import reserved_port
from raw_client import connect_packet
from rig.keycloak import Keycloak
from runner import run_tests

REALM, SECRET, BAD = "plant", "the client's secret", 0x86


def realm(name, console):
    def client(client_id, audience, **more):
        mapper = {"name": "audience", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper",
                  "config": {"included.custom.audience": audience, "access.token.claim": "true"}}
        return {"clientId": client_id, "directAccessGrantsEnabled": True, "protocolMappers": [mapper],
                "publicClient": True, **more}

    def user(user_name, *roles):
        return {"username": user_name, "enabled": True, "email": f"{user_name}@example.org", "firstName": user_name,
                "lastName": "Example", "realmRoles": roles, "credentials": [{"type": "password", "value": "pw"}]}
    return {"realm": name, "enabled": True, "roles": {"realm": [{"name": "hub-operators"}]},
            "users": [user("d1"), user("ann", "hub-operators"), user("bob")],
            "clients": [client("devices", "mqtt"), client("shop", "shop"),
                        client("brief-devices", "mqtt", attributes={"access.token.lifespan": "1"}),
                        client("causeway", "causeway", publicClient=False, secret=SECRET,
                               redirectUris=[console + "/"], attributes={"pkce.code.challenge.method": "S256"})]}


def token(user="d1", client="devices", of=REALM):
    return KEYCLOAK.token(of, grant_type="password", client_id=client, client_secret=SECRET, username=user,
                          password="pw")


def part(text, index):
    return json.loads(base64.urlsafe_b64decode(text.split(".")[index] + "=="))


def log_in(text):
    return connect_code(HUB.tcp, "d1", "d1", text)


def rotate():
    """Returns the id of the component that has signed so far."""
    keys = KEYCLOAK.admin("GET", f"/{REALM}/keys")
    old = next(key for key in keys["keys"] if key["kid"] == keys["active"]["RS256"])
    KEYCLOAK.admin("POST", f"/{REALM}/components", {
        "name": f"after-{old['providerId']}", "providerId": "rsa-generated",
        "providerType": "org.keycloak.keys.KeyProvider", "config": {"priority": [str(old["providerPriority"] + 1)]}})
    return old["providerId"]


def sign_in(page, user):
    page.fresh()
    page.do("open", f"{HUB.api}/#/bans")
    page.inspect("login-provider", "Sign in at")
    page.click(f"Sign in at {KEYCLOAK.url.removeprefix('http://')}")
    page.submit("Sign In", {"Username or email": user, "Password": "pw"})


def test_a_device_across_a_rotation():
    before = token()
    with Wire(HUB.tcp, timeout=120) as wire:
        wire.send(connect_packet("first", "d1", before))
        assert wire.connack() == 0
        old = rotate()
        after = token()
        assert part(after, 0)["kid"] != part(before, 0)["kid"]
        assert log_in(after) == log_in(before) == 0
        KEYCLOAK.admin("DELETE", f"/{REALM}/components/{old}")
        rotate()
        assert log_in(token()) == 0
        first, body = wire.receive()
        assert (first, body[0]) == (0xE0, 0x98), "the connection of the withdrawn key is closed"
    assert log_in(before) == BAD and log_in(after) == 0


def test_wrong_tokens_of_devices_are_refused_with_their_cause():
    def refused(text, cause):
        name = f"c{len(cause)}"
        assert connect_code(HUB.tcp, name, "d1", text) == BAD, cause
        wait_until(cause, lambda: cause in HUB.log_text())
    good = token()
    refused(token(client="shop"), "`aud` is not auth.jwt_audience")
    refused(token(of="other"), "has its token's `kid`")
    unsigned = b64url(json.dumps({**part(good, 0), "alg": "none"}).encode()) + "." + good.split(".")[1] + "."
    refused(unsigned, 'is not that of its key; it has "none"')
    assert log_in(auth_clients.token(b"k" * 32, header={"kid": part(good, 0)["kid"]}, **part(good, 1))) == BAD
    brief = token(client="brief-devices")
    wait_until("the token ends", lambda: log_in(brief) != 0, 60, 0.3)
    refused(brief, "its token has ended")


def test_the_api_takes_the_issuers_tokens():
    status, session = bearer(HUB, token("ann", "causeway"), "GET", "/v1/session")
    assert (status, session["who"], session["role"]) == (200, "oidc:ann", "operator")
    for text, status, cause in ((token("bob", "causeway"), 403, "bob has no role here"),
                                (token("ann", "shop"), 401, "audience is not causeway"),
                                (token("ann", "causeway", "other"), 401, "no key of")):
        got, answer = bearer(HUB, text, "GET", "/v1/session")
        assert got == status and cause in answer["error"], answer


def test_an_operator_in_the_browser_across_a_rotation():
    with chromium.Browser(BROWSER, 120, SCREENSHOTS) as page:
        for _ in range(2):
            sign_in(page, "ann")
            page.see("Nobody is banned", "oidc:ann")
            assert page.do("evaluate", "[location.search, location.hash]") == ["", "#/bans"]
            rotate()
        page.do("evaluate", "fetch('/v1/products/made-by-ann', {method: 'PUT', body: '{\"auth\": [\"jwt\"]}'})"
                            ".then(answer => answer.status)")
        assert ("oidc:ann", "PUT /v1/products/made-by-ann") in audit_of(HUB)
        page.click("Sign out")
        page.see("An admin makes a token")

        sign_in(page, "bob")
        page.inspect("login-refused", "bob has no role here")
        page.do("open", f"{HUB.api}/?code=planted&state=of-another-browser")
        page.see("the state is not that of this browser")
        assert page.do("faults") == []


def test_an_outage_and_a_restart_meanwhile():
    device, operator = token(), token("ann", "causeway")
    assert log_in(device) == 0 and bearer(HUB, operator, "GET", "/v1/session")[0] == 200
    KEYCLOAK.signal(signal.SIGSTOP)
    HUB.stop()
    HUB.start()
    wait_until("both problems", lambda: len(HUB.get("/healthz")[1]["problems"]) == 2, 60, 0.2)
    assert log_in(device) == 0 and bearer(HUB, operator, "GET", "/v1/session")[0] == 200
    KEYCLOAK.signal(signal.SIGCONT)
    wait_until("no problem", lambda: not HUB.get("/healthz")[1]["problems"], 120, 0.2)


def make_hub(program, api_port):
    issuer = KEYCLOAK.issuer(REALM)
    hub = Hub(program, config={
        "listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["jwt"], "product": "sensors"}],
        "auth": {"jwks_url": f"{issuer}/protocol/openid-connect/certs", "jwt_issuer": issuer, "jwt_audience": "mqtt",
                 "jwt_claim": "preferred_username", "jwt_leeway_s": 0}})
    secret = hub.folder / "client-secret"
    secret.touch(0o600)
    secret.write_text(SECRET + "\r\n")
    hub.config["api"] = {"bind": f"127.0.0.1:{api_port}", "auth": "required", "oidc": {
        "issuer": issuer, "client_id": "causeway", "client_secret_file": str(secret),
        "role_claim": "realm_access.roles", "roles": {"hub-operators": "operator"}}}
    hub.token = lambda: (hub.data / "api-token").read_text().strip()
    return hub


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
            for name in REALM, "other":
                KEYCLOAK.admin("POST", "", realm(name, f"http://127.0.0.1:{port}"))
            with make_hub(options.program, port) as HUB:
                assert HUB.send("PUT", "/v1/products/sensors", {"auth": ["jwt"], "outside_logins": True})[0] == 201
                run_tests([test for name, test in list(globals().items()) if name.startswith("test_")])
