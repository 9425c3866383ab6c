"""What identity providers and login services other than Keycloak do, and keys that are withdrawn.

The providers are stand-ins that follow their makers' documents. Usage: providers_test.py PROGRAM [TEST...]
"""
import http.server
import json
import subprocess
import sys
import threading
import urllib.parse
import uuid

import auth_clients
from auth_clients import b64url, connect_code
from client import Client
from hub import Hub, wait_until
from issuer_rig import Key, Provider, ask, bearer
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
BAD, UNAVAILABLE = 0x86, 0x88
KEY, OTHER = Key("k1"), Key("k2")
GROUPS = [str(uuid.uuid4()) for _ in range(200)]


def write(path, text, mode=0o600):
    fresh = path.with_suffix(".new")
    fresh.touch()
    fresh.chmod(mode)
    fresh.write_bytes(text.encode())
    return str(fresh.replace(path))


def device_hub(scheme="jwt", **auth):
    return Hub(PROGRAM, config={
        "listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": [scheme], "product": "users"}],
        "auth": {"identity_failures_max": 0, **auth}})


def provider_hub(provider, **auth):
    return device_hub(jwks_url=provider.url + "/keys", jwt_issuer=provider.url, jwt_audience="hub", **auth)


def add_users(hub):
    assert hub.send("PUT", "/v1/products/users", {"auth": ["jwt", "http"], "outside_logins": True})[0] == 201


def code(hub, password, user="ann"):
    return connect_code(hub.tcp, "", user, password)


def connected(hub, client_id, password):
    client = Client(client_id)
    client.mqtt.username_pw_set("ann", password)
    return client.connect(hub)


def operator_hub(provider, **oidc):
    hub = Hub(PROGRAM)
    if provider.secret:
        oidc["client_secret_file"] = write(hub.folder / "secret", provider.secret)
    hub.config["api"] = {"bind": "127.0.0.1:0", "auth": "required", "oidc": {
        "issuer": provider.url, "client_id": "hub", "role_claim": "groups", "roles": {"ops": "operator"}, **oidc}}
    hub.token = lambda: (hub.data / "api-token").read_text().strip()
    return hub


def outcome(status, answer):
    return (answer["who"], answer["role"]) if status == 200 else (status, answer["error"])


def sign_in(hub, provider, **claims):
    """Who has signed in and with which role, or the status and the error."""
    def begin():
        status, answer, cookie = ask(hub, "POST", "/v1/session/provider", {"redirect_uri": hub.api + "/"},
                                     Origin=hub.api)
        return status == 200 and (answer["url"], cookie)
    url, cookie = wait_until("the provider is known", begin, 60, 0.1)
    proof = provider.authorize(url, KEY, **{"sub": "u1"} | claims)
    return outcome(*ask(hub, "PUT", "/v1/session/provider", proof, Origin=hub.api, Cookie=cookie)[:2])


def call(hub, provider, **claims):
    """The same for an access token that is shown to the API."""
    return outcome(*bearer(hub, KEY.sign({"iss": provider.url, "sub": "u1", **claims}), "GET", "/v1/session"))


def both_ways(hub, provider, **claims):
    got = sign_in(hub, provider, **claims)
    by_api = call(hub, provider, aud="hub", **claims)
    assert by_api[0] == got[0] and by_api[1].startswith(got[1].partition("; the token has")[0]), (got, by_api)
    return got


def refused(got, status, *words):
    assert got[0] == status and all(one in got[1] for one in words), got


def test_okta_names_the_client_once_and_has_its_groups_in_userinfo():
    provider = Provider(KEY)
    provider.secret, provider.tokens = "s3cret", {"access_token": "opaque"}
    person = {"sub": "u1", "preferred_username": "ann", "groups": ["Everyone", "ops"]}
    with operator_hub(provider) as hub:
        assert sign_in(hub, provider, groups=["ops"]) == ("oidc:u1", "operator")
        assert "/userinfo" not in provider.asked
        provider.userinfo = 200, person
        assert sign_in(hub, provider) == ("oidc:ann", "operator")
        for provider.userinfo, status, words in (
                ((200, person | {"sub": "u2"}), 401, "another `sub`"),
                ((200, "a signed one"), 401, "no JSON object"),
                ((200, person | {"groups": ["Everyone"]}), 403, 'it has "Everyone"'),
                ((403, person), 403, "HTTP 403"), ((502, person), 503, "HTTP 502")):
            refused(sign_in(hub, provider), status, words)
        provider.asked.clear()
        provider.tokens = {"access_token": "a\r\nX-Other: b"}
        refused(sign_in(hub, provider), 403, "does not send the claim groups")
        assert "/userinfo" not in provider.asked and provider.secret not in hub.log_text()


def test_a_provider_that_takes_the_secret_only_in_the_form():
    provider = Provider(KEY)
    provider.secret, provider.discovery = "s3&cret", {"token_endpoint_auth_methods_supported": ["client_secret_post"]}
    with operator_hub(provider) as hub:
        assert sign_in(hub, provider, groups=["ops"]) == ("oidc:u1", "operator")


def test_entra_id_with_200_groups_and_with_more():
    provider = Provider(KEY)
    with operator_hub(provider, roles={GROUPS[-1]: "admin"}) as hub:
        assert both_ways(hub, provider, groups=GROUPS) == ("oidc:u1", "admin")
        pointer = {"_claim_names": {"groups": "src1"}, "_claim_sources": {"src1": {"endpoint": provider.url + "/g"}}}
        refused(both_ways(hub, provider, **pointer), 403, "_claim_names", "too many groups")
        assert "/g" not in provider.asked
        refused(sign_in(hub, provider, groups=GROUPS * 4), 401, "larger than 32 KiB", " bytes")
        tenant = f"https://sts.example.net/{GROUPS[0]}/"
        refused(call(hub, provider, iss=tenant), 401, f'it has "{tenant}"')
        provider.discovery = {"issuer": tenant}
        hub.stop()
        hub.start()
        hub.await_logged(f'names the issuer "{tenant}"')


def test_cognitos_access_tokens_have_a_client_id_and_no_audience():
    provider = Provider(KEY)
    claims = {"cognito:groups": ["ops"], "token_use": "access"}
    with operator_hub(provider, role_claim="cognito:groups") as hub:
        assert call(hub, provider, client_id="hub", **claims) == ("oidc:u1", "operator")
        refused(call(hub, provider, client_id="shop", **claims), 401, '`client_id` "shop"')
        refused(call(hub, provider, client_id="hub", aud="shop", **claims), 401, 'it has "shop"')
        refused(call(hub, provider, **claims), 401, "audience")


def test_roles_in_an_object_or_in_scope():
    provider = Provider(KEY)
    roles = "urn:zitadel:iam:org:project:roles"
    with operator_hub(provider, role_claim=roles) as hub:
        assert both_ways(hub, provider, **{roles: {"ops": {"1": "example.org"}}}) == ("oidc:u1", "operator")
        for value in {"ops": False}, {"ops": None}, {"1": "ops"}, "former ops":
            refused(both_ways(hub, provider, **{roles: value}), 403, "no role")
    with operator_hub(provider, role_claim="scope") as hub:
        assert call(hub, provider, aud="hub", scope="openid ops email") == ("oidc:u1", "operator")
        refused(call(hub, provider, aud="hub", scope="devops ops2"), 403, 'it has "devops ops2"')
        for subject, expected in ("u1", "oidc:u1"), ("u2", 403):
            provider.tokens = {"access_token": KEY.sign({"iss": provider.url, "sub": subject, "scope": "openid ops"})}
            assert sign_in(hub, provider)[0] == expected
        provider.tokens = {"access_token": "opaque", "scope": "ops openid"}
        assert sign_in(hub, provider) == ("oidc:u1", "operator")


def test_an_address_counts_only_if_it_is_verified():
    provider, boss = Provider(KEY), "boss@example.org"
    with operator_hub(provider, role_claim="email", name_claim="email", roles={boss: "admin"}) as hub:
        for unverified in {"email_verified": False}, {"email_verified": "false"}, {}:
            refused(both_ways(hub, provider, email=boss, **unverified), 403, "u1 has no role", "email_verified")
        assert both_ways(hub, provider, email=boss, email_verified=True) == (f"oidc:{boss}", "admin")
        provider.tokens = {"access_token": "opaque"}
        provider.userinfo = 200, {"sub": "u1", "email": "other@example.org", "email_verified": True}
        refused(sign_in(hub, provider, email=boss), 403, "no role")
        provider.userinfo = 200, {"sub": "u1", "email": boss, "email_verified": "true"}
        assert sign_in(hub, provider, email=boss) == (f"oidc:{boss}", "admin")
    with provider_hub(provider, jwt_claim="email") as hub:
        add_users(hub)
        assert [code(hub, KEY.sign({"iss": provider.url, "aud": "hub", "email": boss, **more}))
                for more in ({"email_verified": False}, {}, {"email_verified": True})] == [BAD, BAD, 0]


def test_devices_with_the_tokens_of_these_providers():
    without_alg = {name: value for name, value in KEY.public.items() if name != "alg"}
    provider = Provider(without_alg, OTHER.public | {"alg": "PS256"})
    claims = {"iss": provider.url, "sub": "ann"}
    with provider_hub(provider) as hub:
        add_users(hub)
        assert code(hub, KEY.sign(claims | {"aud": "hub", "groups": GROUPS})) == 0
        assert [code(hub, KEY.sign(claims | {"client_id": one})) for one in ("hub", "shop")] == [0, BAD]
        for algorithm in "RS256", "RS384", "RS512", "PS256", "PS384", "PS512":
            assert [code(hub, key.sign(claims | {"aud": "hub"}, alg=algorithm)) for key in (KEY, OTHER)] == [
                0, 0 if algorithm == "PS256" else BAD], algorithm
        assert code(hub, OTHER.sign(claims | {"aud": "hub"}, alg="PS256", kid=KEY.kid)) == BAD


def test_a_key_that_the_file_leaves_out_is_withdrawn_for_good():
    def key_set(*letters):
        return json.dumps({"keys": [{"kty": "oct", "k": b64url(one.encode() * 32)} for one in letters]})

    def token(letter):
        return auth_clients.token(letter.encode() * 32, sub="ann")

    def restart_with_a_broken_file():
        hub.stop()
        write(keys, "{")
        hub.start()
    hub = device_hub()
    keys = hub.folder / "jwks.json"
    hub.config["auth"]["jwks_file"] = write(keys, key_set("a", "b"))
    with hub:
        add_users(hub)
        a, b = (connected(hub, letter, token(letter)) for letter in "ab")
        write(keys, key_set("b", "c"), 0o644)  # refused for its mode
        wait_until("a is closed", lambda: a.disconnected is not None)
        assert [code(hub, token(letter)) for letter in "abc"] == [BAD, 0, BAD] and b.disconnected is None
        restart_with_a_broken_file()
        assert [code(hub, token(letter)) for letter in "abc"] == [BAD, 0, BAD]
        for without_a_usable_key in key_set(), json.dumps({"keys": [{"kty": "oct", "kid": "x", "k": "c2hvcnQ"}]}):
            write(keys, key_set("c"))
            wait_until("the key", lambda: code(hub, token("c")) == 0, 60, 0.1)
            c = connected(hub, "c", token("c"))
            write(keys, without_a_usable_key)
            wait_until("c is closed", lambda: c.disconnected is not None)
            assert code(hub, token("c")) == BAD
        hub.await_logged('keys[0] (kid "x") k: must be 32 to 128 bytes')
        restart_with_a_broken_file()
        assert code(hub, token("c")) == BAD


def test_a_key_that_the_provider_leaves_out_is_withdrawn_even_by_a_set_that_is_refused():
    provider = Provider(KEY, OTHER)
    tokens = [key.sign({"iss": provider.url, "aud": "hub", "sub": "ann"}) for key in (KEY, OTHER)]
    with provider_hub(provider, jwks_refresh_s=1) as hub:
        add_users(hub)
        gone, stays = (connected(hub, f"c{number}", one) for number, one in enumerate(tokens))
        provider.keys = [OTHER, {"kty": "oct", "k": b64url(b"k" * 32)}]
        wait_until("its client is closed", lambda: gone.disconnected is not None)
        assert code(hub, tokens[1]) == 0 and stays.disconnected is None
        provider.down = True
        hub.stop()
        hub.start()
        assert [code(hub, one) for one in tokens] == [UNAVAILABLE, 0]


class EmqxService(http.server.BaseHTTPRequestHandler):
    """It notes each request, and answers as the user name says, or else by EMQX's usual members."""
    asked = []

    def do_POST(self):
        text = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = json.loads(text or "{}")
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        self.asked.append((self.command, query, body, self.headers))
        given = query | body
        status, _, result = given.get("username", "").partition(" ")
        if not status.isdigit():
            status, result = 200, "allow" if (given.get("username"), given.get("password")) == ("ann", "pw") else "deny"
        answer = json.dumps({"result": result, "is_superuser": False}).encode() if result else b""
        self.send_response(int(status))
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)
    do_GET = do_POST

    def log_message(self, *_):
        pass


def test_a_login_service_that_was_written_for_emqx():
    service = http.server.ThreadingHTTPServer(("127.0.0.1", 0), EmqxService)
    threading.Thread(target=service.serve_forever, daemon=True).start()
    url, asked = f"http://127.0.0.1:{service.server_port}/auth", EmqxService.asked
    with device_hub("http", http_url=url) as hub:
        add_users(hub)
        assert [connect_code(hub.tcp, "phone", "ann", one) for one in ("pw", "guess")] == [0, BAD]
        assert asked[0][2].items() >= {"clientid": "phone", "client_id": "phone", "user_name": "ann",
                                       "peerhost": "127.0.0.1"}.items()
        answers = {"204": 0, "200 ignore": BAD, "401": BAD, "403 allow": BAD, "400 deny": BAD, "200": UNAVAILABLE,
                   "400 allow": UNAVAILABLE, "404": UNAVAILABLE, "500 allow": UNAVAILABLE}
        assert {name: code(hub, "pw", name) for name in answers} == answers

        hub.stop()
        hub.config["auth"] |= {
            "http_url": url + "?clientid=${clientid}",
            "http_body": {"username": "${username}", "password": "${password}"},
            "http_headers_file": write(hub.folder / "headers", "\ufeffContent-Type: application/json\r\n\r\n"
                                                               "X-Api-Key: top:secret\r\n")}
        hub.start()
        assert connect_code(hub.tcp, "a&username=b ${password}", "ann", "pw") == 0
        method, query, body, headers = asked[-1]
        assert (query, body) == ({"clientid": "a&username=b ${password}"}, {"username": "ann", "password": "pw"})
        assert (headers["X-Api-Key"], headers.get_all("Content-Type")) == ("top:secret", ["application/json"])

        hub.stop()
        del hub.config["auth"]["http_body"]
        hub.config["auth"] |= {"http_method": "get", "http_url": url + "?username=${username}&password=${password}"}
        hub.start()
        assert [code(hub, "pw"), code(hub, "hunter2"), code(hub, "hunter2", "500")] == [0, BAD, UNAVAILABLE]
        assert asked[-1][0::2] == ("GET", {}) and "hunter2" not in hub.log_text()

        for auth, words in (({"http_url": url + "/${username}"}, "only behind the ?"),
                            ({"http_body": {"u": "${user}"}}, "auth.http_body.u: ${user} is none of"),
                            ({"http_method": "get"}, "needs a query"),
                            ({"http_headers_file": write(hub.folder / "bad", "A: b\ntop-secret")}, "bad: line 2"),
                            ({"http_headers_file": write(hub.folder / "open", "A: b", 0o644)}, "http_headers_file")):
            other = Hub(PROGRAM, config={"auth": {"http_url": url} | auth}, folder=hub.folder / "other")
            done = subprocess.run([PROGRAM, "serve", "--check", "--config", other.write_config()], text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            assert done.returncode != 0 and words in done.stdout and "top-secret" not in done.stdout, (auth, done)


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
