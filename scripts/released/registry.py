"""Products, devices with each kind of credential, and bans. The device with a password logs in in sessions.py."""
import base64
import hashlib
import json
import ssl
import subprocess

from released import proofs
from released.deployment import UNAVAILABLE, Deployment
from released.mqtt import YEAR_S
from released.report import Json, Report

PASSWORD = "correct hörse"
PRODUCT_SECRET = "the-first-secret-of-the-meters"
OWN_TOPICS = {"effect": "allow", "action": "both", "topics": ["${product}/${device}/#"]}
LISTS = {"products": "products", "devices": "devices?max=1000", "bans": "bans"}
OTHER_HASHES = {  # Each has its password first.
    "mosquitto6": ("correct horse", "$6$qhIMS9Ay80hyh9if$"
                   "0UawOqXIpY0bQNY+SB4GTRULX4flIHRI3N/GiPmfzWMttGqXhqlKY/C68s5d4kn5Uu7jQi3F2f98FxeDr9NoMQ=="),
    "mosquitto7": ("correct horse", "$7$101$sNMNmqts4WO7Bxan$"
                   "TB7NefrMWzWGPhRAGKtBzQb+mLxyLK7LCDaKInR9a2ISEH/DXw/Kn2m89HLI6CB0kascXNQmtpHlVyPiqXBueg=="),
    "bcrypt": ("U*U", "$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW"),
    "argon2": ("password", "$argon2id$v=19$m=256,t=2,p=2$c29tZXNhbHQ$bQk8UB/VmZZF4Oo79iDXuL5/0ttZwg2f/5U52iv1cDc"),
    "salted": ("correct horse", "$sha256$prefix$c2FsdA$jLJYwH64cZQ7StDnVKUCtfw6OJ11/vyRtOAQd47MoBg"),
    "pbkdf2": ("correct horse", "$pbkdf2-sha256$i=4096$c2FsdA$qGnRaKKkAx39f6A0EExizZE7yjQloXriZ9bdsA3pzhw"),
    "generated": ("cwp_gggggggggggggggggggggggggggggggg", "$generated$t8Tyrm/TZyjDRhKqhIsVXh4y0WTiTkJnFzmB2i+dxuY"),
}


def _secret(name: str) -> str:
    return base64.b64encode(f"the secret of device {name}".encode()).decode()


def password_hash() -> str:
    salt = b"sixteen bytes..."
    key = hashlib.scrypt(PASSWORD.encode(), salt=salt, n=1 << 14, r=8, p=1, dklen=32)
    return "$scrypt$ln=14,r=8,p=1$" + (base64.b64encode(salt) + b"$" + base64.b64encode(key)).decode().replace("=", "")


def _issue_certificate(hub: Deployment) -> str:
    """Returns its fingerprint. It names no device, so only the stored fingerprint lets it in."""
    subprocess.run(["openssl", "req", "-new", "-key", "device.key", "-subj", "/CN=unit", "-out", "device.csr"],
                   cwd=hub.folder, check=True)
    hub.run("cert", "sign-csr", "--dir=certs", "--csr=device.csr", "--out=device.crt")
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert((hub.folder / "device.crt").read_text())).hexdigest()


def fill(hub: Deployment) -> Json:
    until_s = hub.now_s() + YEAR_S
    hub.ask("PUT", "products/meter", {
        "description": "Zähler", "auth": ["x509", "psk", "hmac", "password", "jwt", "http", "scram"],
        "permissions": [{"effect": "deny", "action": "publish", "topics": ["+/+/locked"], "qos": [2]}, OWN_TOPICS],
        "limits": {"connections_max": 50, "publish_rate_max": 900},
        "registration": {"enabled": True, "create": True, "secrets": [PRODUCT_SECRET]}})
    hub.ask("PUT", "products/lamp", {"auth": ["hmac"], "enabled": False, "any_client_id": True})
    rotated = hub.ask("POST", "products/meter/rotate")["secret"]
    devices: Json = {
        "x509": {"certificates": [_issue_certificate(hub)]}, "password": {"passwords": [password_hash()]},
        "hmac": {"secrets": [_secret("hmac"), {"value": _secret("before"), "until": until_s}]},
        "disabled": {"enabled": False, "secrets": [_secret("disabled")]}, "jwt": {}, "http": {}, "deleted": {},
        "detailed": {"client_id": "its-own", "subject": "CN=detailed", "tags": {"floor": "三"},
                     "limits": {"publish_rate_max": 7}, "permissions": [OWN_TOPICS]},
        **{name: {"secrets": [_secret(name)]} for name in ("psk", "scram", "banned")}}
    hashes = OTHER_HASHES if hub.level >= 12 else {}
    devices |= {name: {"passwords": [text]} for name, (_, text) in hashes.items()}
    for name, record in devices.items():
        hub.ask("PUT", f"devices/meter/{name}", record)
    hub.ask("DELETE", "devices/meter/deleted")
    lamps = [json.dumps({"product": "lamp", "name": f"l{n}", "secrets": [_secret(str(n))]}) for n in range(100)]
    answer = hub.ask("POST", "devices/import?mode=create", "\n".join(lamps).encode())
    assert answer["done"] == len(lamps), answer
    for kind, value in dict(address="127.0.78.99", device="meter/banned", product="toy", client_id="pest").items():
        hub.ask("POST", "bans", {"kind": kind, "value": value, "until_s": until_s, "reason": "too loud"})
    logins = [*([scheme, f"meter/{scheme}", _secret(scheme), 0] for scheme in ("hmac", "psk", "scram", "http")),
              ["x509", "meter/x509", "", 0], ["jwt", "meter/jwt", "", 0], ["hmac", "meter/hmac", _secret("before"), 0],
              ["hmac", "meter/hmac", _secret("another"), 0x86], ["hmac", "meter/disabled", _secret("disabled"), 0x87],
              ["hmac", "meter/banned", _secret("banned"), 0x8A], ["anonymous", "pest", "", 0x8A],
              *(["password", f"meter/{name}", password, 0] for name, (password, _) in hashes.items())]
    lists = {name: hub.ask("GET", path)[name] for name, path in LISTS.items()}
    for device in lists["devices"]:
        device.pop("last_seen_ms", None)  # Each login changes it, and last_seen.py checks it.
    return {"logins": logins, "product_secrets": [PRODUCT_SECRET, rotated], **lists}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    for name, path in LISTS.items():
        for node in hub.nodes:
            report.expect_soon(name, lambda: hub.ask("GET", path, node=node)[name], expected[name])
    for scheme, device, secret, wanted in expected["logins"]:
        codes: list[int] = []

        def answered() -> bool:
            codes.append(proofs.login(hub, scheme, device, secret))
            return codes[-1] not in UNAVAILABLE

        report.wait(answered)
        report.expect(f"CONNACK for {device}", codes[-1], wanted)
    for number, secret in enumerate(expected["product_secrets"]):
        report.expect("secrets of a product", proofs.register(hub, "meter", f"new{number}", secret), 201)
