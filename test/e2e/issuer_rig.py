"""A small identity provider on loopback, which can also say what a real one never would."""
import base64
import hashlib
import http.client
import http.server
import json
import subprocess
import tempfile
import threading
import time
import urllib.parse

from auth_clients import b64url


def ask(hub, method, path, body=None, **headers):
    """Status, JSON and the cookie that was set, of a request that shows nothing but these headers."""
    connection = http.client.HTTPConnection(hub.api.removeprefix("http://"), timeout=60)
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        answer = connection.getresponse()
        return answer.status, json.loads(answer.read()), answer.getheader("Set-Cookie", "").split(";")[0]
    finally:
        connection.close()


def bearer(hub, token, method, path, body=None):
    return ask(hub, method, path, body, Authorization=f"Bearer {token}")[:2]


def audit_of(hub):
    """Who did what."""
    return [(record["who"], record["action"]) for record in hub.read("/v1/audit?max=1000")["records"]]


class Key:
    def __init__(self, kid):
        self.kid, self.file = kid, tempfile.NamedTemporaryFile()
        self.openssl("genpkey", "-algorithm", "RSA", "-out", self.file.name)
        modulus = self.openssl("rsa", "-in", self.file.name, "-noout", "-modulus").decode().split("=")[1]
        self.public = {"kty": "RSA", "kid": kid, "alg": "RS256", "n": b64url(bytes.fromhex(modulus)), "e": "AQAB"}

    @staticmethod
    def openssl(*words, data=b""):
        return subprocess.run(["openssl", *words], input=data, check=True, capture_output=True).stdout

    def sign(self, claims, **header):
        parts = {"alg": "RS256", "kid": self.kid, **header}, {"exp": int(time.time()) + 600, **claims}
        signed = ".".join(b64url(json.dumps(part).encode()) for part in parts)
        algorithm = parts[0]["alg"]
        digest = "-sha" + (algorithm[2:] if algorithm[2:].isdigit() else "256")
        pss = "-sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest".split() if algorithm[0] == "P" else []
        return signed + "." + b64url(self.openssl("dgst", digest, *pss, "-sign", self.file.name, data=signed.encode()))


class Provider:
    """It publishes `keys`, or answers 503 while it is `down`. `asked` has the paths of all requests.

    Like Okta, it refuses a client that names itself twice. `secret` is the client's, or None for a public one.
    `discovery` and `tokens` are added to those answers, and `userinfo` is the status and body of that endpoint.
    """

    def __init__(self, *keys):
        self.keys, self.down, self.asked, self.codes = list(keys), False, [], {}
        self.secret, self.discovery, self.tokens, self.userinfo = None, {}, {}, (404, {})
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                provider.asked.append(self.path)
                form = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                status, body = provider.answer(self.path, dict(urllib.parse.parse_qsl(form)), self.headers)
                text = json.dumps(body).encode()
                self.send_response(status)
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)
            do_POST = do_GET

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def answer(self, path, form, headers):
        if self.down:
            return 503, {}
        if path == "/.well-known/openid-configuration":
            return 200, {"issuer": self.url, "jwks_uri": self.url + "/keys", "token_endpoint": self.url + "/token",
                         "authorization_endpoint": self.url + "/authorize?tenant=1",
                         "userinfo_endpoint": self.url + "/userinfo", **self.discovery}
        if path == "/userinfo":
            known = headers["Authorization"] == "Bearer " + self.tokens["access_token"]
            return self.userinfo if known else (401, {})
        if path == "/token":
            if not self.knows_client(form, headers["Authorization"]):
                return 401, {"error": "invalid_client"}
            challenge, tokens = self.codes.pop(form["code"], (None, None))
            proven = challenge == b64url(hashlib.sha256(form["code_verifier"].encode()).digest())
            return (200, tokens | self.tokens) if proven else (400, {"error": "invalid_grant"})
        return 200, {"keys": [getattr(key, "public", key) for key in self.keys]}

    def knows_client(self, form, header):
        methods = self.discovery.get("token_endpoint_auth_methods_supported", ["client_secret_basic"])
        if header:
            return ("client_secret_basic" in methods and not {"client_id", "client_secret"} & form.keys()
                    and base64.b64decode(header.removeprefix("Basic ")).decode() == f"hub:{self.secret}")
        return ((form.get("client_id"), form.get("client_secret")) == ("hub", self.secret)
                and (self.secret is None or "client_secret_post" in methods))

    def authorize(self, url, key, **claims):
        """What the browser brings back from `url`, where a user with these claims has signed in."""
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(url).query))
        assert (query["tenant"], query["code_challenge_method"]) == ("1", "S256")
        claims = {"iss": self.url, "aud": query["client_id"], "nonce": query["nonce"], **claims}
        self.codes[code := f"a&{len(self.asked)}"] = query["code_challenge"], {"id_token": key.sign(claims)}
        return {"code": code, "state": query["state"], "redirect_uri": query["redirect_uri"]}
