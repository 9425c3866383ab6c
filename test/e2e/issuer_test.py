"""Keys from an issuer's address, and operators by OpenID Connect. keycloak_test.py has a real provider.

Usage: issuer_test.py PROGRAM [TEST...]
"""
import concurrent.futures
import subprocess
import sys

import auth_clients
from auth_clients import b64url, connect_code
from hub import Hub, wait_until
from issuer_rig import Key, Provider, ask, audit_of, bearer
from runner import chosen_tests, run_tests

PROGRAM = sys.argv[1]
BAD, UNAVAILABLE = 0x86, 0x88
OLD, NEW, STRANGE = Key("old"), Key("new"), Key("strange")
ANN = {"sub": "1", "preferred_username": "ann", "https://example.org/roles": ["staff", "ops", "guests"]}


def device_hub(provider, **auth):
    return Hub(PROGRAM, config={
        "listeners": [{"type": "tcp", "bind": "127.0.0.1:0", "auth": ["jwt"], "product": "users"}],
        "auth": {"jwks_url": provider.url + "/keys", "jwt_issuer": provider.url, "jwt_audience": "hub", **auth}})


def add_ann(hub):
    assert hub.send("PUT", "/v1/products/users", {"auth": ["jwt"]})[0] == 201
    assert hub.send("PUT", "/v1/devices/users/ann", {})[0] == 200


def log_in(hub, provider, key, client="c", header=None, **claims):
    token = key.sign({"iss": provider.url, "aud": "hub", "sub": "ann", **claims}, **(header or {}))
    return connect_code(hub.tcp, client, "ann", token)


def operator_hub(provider):
    hub = Hub(PROGRAM, config={"api": {"bind": "127.0.0.1:0", "auth": "required", "oidc": {
        "issuer": provider.url, "client_id": "hub", "role_claim": "https://example.org/roles",
        "roles": {"ops": "operator", "guests": "read-only"}}}})
    hub.token = lambda: (hub.data / "api-token").read_text().strip()
    return hub


def sign_in(hub, provider, key=OLD, changes=None, cookie=None, **claims):
    def begin():
        status, answer, attempt = ask(hub, "POST", "/v1/session/provider", {"redirect_uri": hub.api + "/"},
                                      Origin=hub.api)
        return status == 200 and (answer["url"], attempt)
    url, attempt = wait_until("the provider is known", begin, 60, 0.1)
    return ask(hub, "PUT", "/v1/session/provider", provider.authorize(url, key, **ANN | claims) | (changes or {}),
               Origin=hub.api, Cookie=attempt if cookie is None else cookie)


def test_devices_wait_for_a_new_key_and_share_one_request():
    provider = Provider(OLD)
    with device_hub(provider) as hub:
        add_ann(hub)
        assert log_in(hub, provider, OLD) == log_in(hub, provider, OLD, sub="users/ann") == 0
        provider.keys, asked = [NEW], len(provider.asked)
        token = NEW.sign({"iss": provider.url, "aud": "hub", "sub": "ann"})
        with concurrent.futures.ThreadPoolExecutor(40) as pool:
            assert set(pool.map(lambda n: connect_code(hub.tcp, f"c{n}", "ann", token), range(40))) == {0}
        assert len(provider.asked) - asked <= 2
        assert log_in(hub, provider, OLD) == BAD
        assert log_in(hub, provider, NEW, iss="https://other") == log_in(hub, provider, NEW, aud="other") == BAD


def test_a_token_chooses_no_address_and_no_key():
    provider, elsewhere = Provider(OLD), Provider(STRANGE)
    with device_hub(provider) as hub:
        add_ann(hub)
        header = {"jku": elsewhere.url + "/keys", "x5u": elsewhere.url, "jwk": STRANGE.public}
        assert log_in(hub, provider, STRANGE, header=header, iss=elsewhere.url) == BAD
    assert not elsewhere.asked


def test_keys_outlast_an_outage_a_restart_and_bad_answers():
    provider = Provider(OLD)
    provider.down = True
    with device_hub(provider, jwks_refresh_s=1) as hub:
        add_ann(hub)
        assert log_in(hub, provider, OLD) == UNAVAILABLE
        hub.await_logged("/keys: HTTP 503; no token of it is taken")
        provider.down = False
        wait_until("the keys", lambda: log_in(hub, provider, OLD) == 0, 60, 0.2)
        provider.keys = [OLD, {"kty": "oct", "k": b64url(b"k" * 32)}]
        hub.await_logged("has a shared secret")
        provider.down = True
        hub.stop()
        hub.start()
        assert log_in(hub, provider, OLD) == 0
        assert connect_code(hub.tcp, "c", "ann", auth_clients.token(b"k" * 32, iss=provider.url, aud="hub",
                                                                    sub="ann")) == BAD
        assert "jwks: the identity provider gives no keys" in wait_until(
            "the problem", lambda: hub.get("/healthz")[1]["problems"])[0]
        hub.stop()
        hub.config["auth"]["jwks_url"] += "-of-another"
        hub.start()
        assert log_in(hub, provider, OLD) == UNAVAILABLE, "the kept keys are of the address before"


def test_a_new_key_during_an_outage_locks_out_nobody_and_the_last_key_can_be_withdrawn():
    provider = Provider(OLD)
    with device_hub(provider, address_failures_max=2, failure_window_s=3600, jwks_refresh_s=1) as hub:
        add_ann(hub)
        assert log_in(hub, provider, OLD) == 0
        provider.down = True
        assert {log_in(hub, provider, NEW, jti=n) for n in range(12)} == {UNAVAILABLE}
        assert log_in(hub, provider, OLD) == 0
        provider.keys, provider.down = [], False
        wait_until("the key is withdrawn", lambda: log_in(hub, provider, OLD) != 0, 60, 0.2)
        provider.down = True
        hub.stop()
        hub.start()
        assert log_in(hub, provider, OLD) == UNAVAILABLE


def test_one_ended_token_locks_out_nobody_but_many_do():
    provider = Provider(OLD)
    with device_hub(provider, address_failures_max=5, failure_window_s=3600) as hub:
        add_ann(hub)
        ended = OLD.sign({"iss": provider.url, "aud": "hub", "sub": "ann", "exp": 1})
        assert {connect_code(hub.tcp, "stale", "ann", ended) for _ in range(60)} == {BAD}
        assert log_in(hub, provider, OLD) == 0
        assert any(log_in(hub, provider, OLD, exp=n) == 0x9F for n in range(1000))


def test_the_api_takes_tokens_and_names_what_is_wrong():
    provider = Provider(OLD)
    good = {"iss": provider.url, "aud": ["other", "hub"], **ANN}
    with operator_hub(provider) as hub:
        assert bearer(hub, OLD.sign(good), "PUT", "/v1/products/p", {"auth": ["jwt"]})[0] == 201
        assert ("oidc:ann", "PUT /v1/products/p") in audit_of(hub)
        assert bearer(hub, OLD.sign(good), "GET", "/v1/tokens")[0] == 403
        provider.keys.append(NEW)
        assert bearer(hub, NEW.sign(good), "PUT", "/v1/queues/q", {})[0] == 201
        for token, status, cause in (
                (OLD.sign(good | {"iss": "https://other"}), 401, f"issuer is not {provider.url}"),
                (OLD.sign(good | {"aud": "other"}), 401, "audience is not hub"),
                (OLD.sign(good | {"exp": 1}), 401, "has expired"),
                (OLD.sign(good, alg="none"), 401, "algorithm"),
                (auth_clients.token(b"k" * 32, header={"kid": "old"}, **good), 401, "algorithm"),
                (STRANGE.sign(good, kid="old"), 401, "signature"),
                (OLD.sign(good | {"preferred_username": "ann\nbob"}), 401, "is no name"),
                (OLD.sign(good | {"https://example.org/roles": "admin"}), 403, "ann has no role here")):
            got, answer = bearer(hub, token, "GET", "/v1/session")
            assert got == status and cause in answer["error"], (cause, answer)
        pasted = {"token": OLD.sign(good | {"groups": "g" * 2000})}
        assert ask(hub, "POST", "/v1/session", pasted, Origin=hub.api)[::2] == (401, "")
        provider.down = True
        assert bearer(hub, STRANGE.sign(good), "GET", "/v1/session")[0] == 503


def test_signing_in():
    provider = Provider(OLD)
    with operator_hub(provider) as hub:
        status, session, cookie = sign_in(hub, provider)
        assert (status, session["who"], session["role"]) == (200, "oidc:ann", "operator")
        assert ask(hub, "PUT", "/v1/products/p", {"auth": ["jwt"]}, Origin=hub.api, Cookie=cookie)[0] == 201
        assert {("oidc:ann", "PUT /v1/session/provider"), ("oidc:ann", "PUT /v1/products/p")} <= set(audit_of(hub))
        for wrong, status, cause in (({"changes": {"state": "other"}}, 401, "the state is not"),
                                     ({"cookie": ""}, 401, "the state is not"),
                                     ({"changes": {"code": "other"}}, 401, "invalid_grant"),
                                     ({"changes": {"redirect_uri": hub.api + "0/"}}, 400, "redirect_uri"),
                                     ({"nonce": "other"}, 401, "nonce"),
                                     ({"aud": "other"}, 401, "audience"),
                                     ({"iss": "https://other"}, 401, "issuer"),
                                     ({"exp": 1}, 401, "expired"),
                                     ({"https://example.org/roles": []}, 403, "no role")):
            got, answer, given = sign_in(hub, provider, **wrong)
            assert (got, given) == (status, "") and cause in answer["error"], (wrong, answer)
        provider.keys = [NEW]
        cookies = [sign_in(hub, provider, NEW)[2] for _ in range(16)]
        assert [token["user"] for token in hub.read("/v1/tokens")["tokens"]] == ["ann"] * 16
        provider.down = True
        assert [ask(hub, "GET", "/v1/session", Cookie=one)[0] for one in (cookie, *cookies)] == [401] + [200] * 16


def test_settings_that_would_let_strangers_in_are_refused():
    oidc = {"issuer": "https://id.example.org", "client_id": "hub", "roles": {"a": "admin"}}
    keys = {"jwks_url": "https://id.example.org/keys", "jwt_issuer": "i", "jwt_audience": "a"}
    with Hub(PROGRAM) as hub:
        for config, words in (({"auth": keys | {"jwks_url": "http://id.example.org/keys"}}, "must begin with https"),
                              ({"auth": keys | {"jwt_audience": ""}}, "needs jwt_issuer and jwt_audience"),
                              ({"auth": keys | {"jwks_ca_file": "no-such.crt"}}, "no-such.crt"),
                              ({"api": {"oidc": oidc | {"issuer": "http://id.example.org"}}}, "api.oidc.issuer"),
                              ({"api": {"oidc": oidc | {"roles": {}}}}, "api.oidc.roles"),
                              ({"api": {"oidc": oidc | {"roles": {"a": "app"}}}}, "api.oidc.roles.a"),
                              ({"api": {"oidc": oidc | {"client_secret_file": __file__}}}, "client_secret_file")):
            other = Hub(PROGRAM, config=config, folder=hub.folder / "other")
            done = subprocess.run([PROGRAM, "serve", "--check", "--config", other.write_config()],
                                  capture_output=True, text=True)
            assert done.returncode != 0 and words in done.stdout + done.stderr, (config, done)
        assert ask(hub, "GET", "/v1/session/provider")[:2] == (200, {"issuer": ""})


if __name__ == "__main__":
    run_tests(chosen_tests(sys.modules[__name__]))
