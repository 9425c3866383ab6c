"""Devices enrol, renew and are revoked, and nobody gets more than its own certificate: docs/devices/certificates.md.

Usage: enrolment_test.py PROGRAM [TEST...]. The cases share one hub, in which each has a product of its own.
"""
import asyncio
import base64
import contextlib
import functools
import json
import socket
import ssl
import subprocess
import sys
import time

from cryptography import x509
from cryptography.hazmat.primitives.asymmetric import dsa, ec, rsa
from cryptography.hazmat.primitives.serialization import pkcs7
from cryptography.x509.oid import ExtendedKeyUsageOID

from backups import api_of, ask, create, restore
from enrolment_rig import (ACCEPTED, DAY_S, DER, DUE, EVERYTHING, PATIENCE_S, PEM, PROGRAM, Authorities,
                           Closed, Identity, IssuingHub, Link, Password, Secret, add_device, attempt, await_state,
                           enrol, eventually, issuer_in, key_pem, new_key, put_product, request_for, secret_for,
                           states_of, subject_of, synchronous, uris, within_rate)
from hub import wait_until
from local_cluster import LocalCluster
from openssl_pki import openssl
from raw_client import Will
from rig.process import output_of
from runner import chosen_tests, run_tests

RULES = [{"id": f"all{number}", "sql": f"SELECT topic() AS topic FROM '{topics}'",
          "actions": [{"queue": {"name": "seen"}}]}
         for number, topics in enumerate(("watched/#", "$certificate/#", "$aws/#"))]
# The listeners of the shared hub behind those of IssuingHub. Each allows everything to whoever gets in.
OTHER_LISTENERS = [{"type": "tls", "auth": ["x509"]}, {"type": "tls"},
                   {"type": "tls", "protocol": "http", "auth": ["x509"]}, {"type": "tls", "protocol": "http"},
                   {"type": "dtls", "protocol": "coap", "auth": ["x509"]}, {"type": "dtls", "protocol": "coap"}]
REFUSED = (401, 403, 404, 409)
RUNNING = contextlib.ExitStack()


@functools.cache
def shared_hub():
    hub = IssuingHub(RULES)
    hub.config["listeners"] += [
        {"bind": "127.0.0.1:0", "verify": "required", "permissions": EVERYTHING, **hub.authorities.tls, **one}
        for one in OTHER_LISTENERS]
    return RUNNING.enter_context(hub)


def with_product(name, hub=None, **more):
    """The hub, its doors, and a claim of the new product."""
    hub = hub or shared_hub()
    claim = hub.authorities.claim(name)
    hub.add_product(name, [claim], **more)
    return hub, hub.doors, claim


async def refuses(door, proof, device, statuses=REFUSED, key=None):
    answer = await attempt(door, proof, device, key)
    assert answer.status in statuses and answer.error, (door.__name__, device, answer)


async def shut_out(doors, identity, device):
    async def fails():
        return not await doors.works(identity, device)
    await eventually(f"a certificate of {device} is refused", fails)


def extension(identity, kind):
    return identity.certificate.extensions.get_extension_for_class(kind).value


def expect_plain_certificate(identity, device):
    assert identity.certificate.subject == subject_of(device)
    assert set(extension(identity, x509.SubjectAlternativeName)) == set(
        uris(f"urn:causeway:device:{device}", f"urn:causeway:enrolled:{device.partition('/')[0]}"))
    assert not extension(identity, x509.BasicConstraints).ca and not extension(identity, x509.KeyUsage).key_cert_sign
    assert list(extension(identity, x509.ExtendedKeyUsage)) == [ExtendedKeyUsageOID.CLIENT_AUTH]


@synchronous
async def test_a_device_enrols_renews_and_is_revoked():
    hub, doors, _ = with_product("first")
    old = await hub.enrolled("first/d")
    new = await enrol(doors.mqtt, old, "first/d")
    with await doors.connect(new, "first/d") as link:
        await_state(hub, "first/d", old, "replaced")
        output_of(PROGRAM, "device", "revoke", "first/d", "--yes", *api_of(hub))
        await link.end()
    assert not await doors.works(new, "first/d") and not await doors.works(old, "first/d")


@synchronous
async def test_each_way_through_each_door():
    hub, doors, claim = with_product("ways")
    foreign_claim = hub.authorities.root.sign("AWS IoT Certificate")
    factory = hub.authorities.sole_factory  # A CN without a product counts only if no other product has its CA.
    hub.add_product("ways", [claim, foreign_claim], factory)
    ways = {"secret": lambda device: secret_for(hub, device),
            "factory": lambda device: factory.sign(device.partition("/")[2]),
            "factory-key": factory.sign,
            "factory-uri": lambda device: factory.sign("serial 7", uris(f"urn:causeway:device:{device}")),
            "claim": lambda device: claim, "foreign-claim": lambda device: foreign_claim}
    for door in doors.est, doors.mqtt:
        for way, proof_of in ways.items():
            device = add_device(hub, f"ways/{door.__name__}-{way}")
            identity = None
            for proof in proof_of(device), None:
                identity = await enrol(door, proof or identity, device)
                expect_plain_certificate(identity, device)
                assert states_of(hub, device)[identity.fingerprint] == "pending"
                assert await doors.works(identity, device), device
                await_state(hub, device, identity, "current")
    add_device(hub, "ways/password", password="correct-horse")
    for door in doors.est, doors.mqtt:
        await refuses(door, Password("ways/password", "correct-horse"), "ways/password")


@synchronous
async def test_the_rest_of_est():
    hub, doors, _ = with_product("est", enrolment={"days": 100})
    for path in "/.well-known/est/cacerts", "/.well-known/est/any-label/cacerts":
        status, headers, body = await doors.http("GET", path)
        assert status == 200 and headers["content-type"].startswith("application/pkcs7-mime")
        assert set(pkcs7.load_der_pkcs7_certificates(base64.b64decode(body))) == {
            hub.authorities.issuer.certificate, hub.authorities.root.certificate}
    assert (await doors.http("GET", "/.well-known/est/csrattrs"))[0] == 204
    status, headers, _ = await doors.http("POST", "/.well-known/est/simpleenroll", None,
                                          base64.b64encode(request_for(new_key(), encoding=DER)))
    assert status == 401 and headers["www-authenticate"].startswith("Basic")
    old = await hub.enrolled("est/d")
    due_in_days = set()
    for _ in range(4):
        answer = await doors.est(old, request_for(new_key()), operation="any-label/simplereenroll")
        assert (answer.certificate.not_valid_after - answer.certificate.not_valid_before).days == 100
        due_in_days.add(round((answer.renew_at - time.time()) / DAY_S, 2))
    assert len(due_in_days) > 1 and all(59 < days < 81 for days in due_in_days), due_in_days
    assert (await doors.http("GET", "/v1/devices", old))[0] == 404


@synchronous
async def test_a_secret_serves_one_key():
    hub, doors, _ = with_product("once")
    for door, other in (doors.est, doors.mqtt), (doors.mqtt, doors.est):
        device, key = f"once/{door.__name__}", new_key()
        secret = Secret(add_device(hub, device, enrolment_secret="printed-on-the-label"), "printed-on-the-label")
        await refuses(door, secret._replace(text="guessed-by-a-stranger"), device, [401])
        await refuses(door, secret._replace(device="once/unknown"), "once/unknown", [401])
        assert not await doors.works(Password(*secret), device)
        first = await enrol(door, secret, device, key)
        assert (await enrol(other, secret, device, key)).pem == first.pem
        await refuses(door, secret, device)
        assert await doors.works(first, device)
        await_state(hub, device, first, "current")
        add_device(hub, device, enrolment_secret=secret.text)  # as a second import of the same list
        await refuses(door, secret, device, key=key)
        await refuses(door, secret, device)
        assert states_of(hub, device) == {first.fingerprint: "current"}
        assert secret.text not in json.dumps(hub.read(f"/v1/devices/{device}")) + hub.log_text()
    secret = hub.new_device("once/raced")
    answers = await asyncio.gather(*(attempt(door, secret, "once/raced") for door in (doors.est, doors.mqtt) * 4))
    assert [one.status for one in answers].count(200) == len(states_of(hub, "once/raced")) == 1, answers
    late = {"value": "printed-on-the-label", "until": int(time.time()) - DAY_S}
    await refuses(doors.est, Secret(add_device(hub, "once/late", enrolment_secret=late), late["value"]), "once/late")


@synchronous
async def test_a_factory_certificate():
    hub, doors, _ = with_product("made")
    factory = hub.authorities.factory
    for door in doors.est, doors.mqtt:
        device = f"made/{door.__name__}"
        birth = factory.sign(device)
        await refuses(door, birth, device)
        add_device(hub, device)
        await refuses(door, hub.authorities.other_factory.sign(door.__name__), device)
        first = await enrol(door, birth, device)
        assert await doors.works(first, device)
        await shut_out(doors, birth, device)
        after_reset = await enrol(door, birth, device)
        assert await doors.works(after_reset, device)
        await shut_out(doors, first, device)
        ask(hub, "POST", f"/v1/devices/{device}/disable", {})
        await refuses(door, birth, device)
    hub.add_product("made", enrolment={"enabled": False})
    await refuses(doors.est, factory.sign(add_device(hub, "made/late")), "made/late")


async def is_denied(action):
    with contextlib.suppress(Closed):
        return await action >= 0x80
    return True


async def publishes_elsewhere(hub, identity, device):
    """For each of OTHER_LISTENERS, whether the identity gets a message through."""
    doors, ports, through = hub.doors, hub.ports[2:], []
    for port, client_id in zip(ports, (device, f"free-{identity.fingerprint}")):
        through.append(await doors.works(identity, device, client_id, port))
    for port in ports[2:4]:
        try:
            through.append((await doors.http("POST", f"/topics/{device}/up", identity, b"x", port))[0] == 200)
        except OSError:
            through.append(False)
    for port in ports[4:]:
        said = subprocess.run(["coap-client-openssl", "-v", "6", "-B", "30", "-m", "post", "-e", "x", "-n",
                               "-c", identity.write(hub.folder), f"coaps://127.0.0.1:{port}/{device}/up"],
                              capture_output=True, text=True, timeout=PATIENCE_S)
        through.append("c:2.04" in said.stdout + said.stderr)
    return through


async def expect_no_rights(hub, proof, victim, device):
    """`victim` is the Identity of `device`. Its session must outlast clients with the proof that use its id."""
    doors = hub.doors
    with await Link.open(*hub.address, None, "bystander", clean=False, expiry_s=3600) as app:
        assert await app.subscribe("#") == await app.subscribe("$certificate/#") == 0
        with await doors.connect(victim, device, clean=False, expiry_s=3600) as own:
            for client_id in device, "bystander":
                for action in (lambda link: link.publish(f"{device}/up"), lambda link: link.subscribe("#"),
                               lambda link: link.subscribe(f"{device}/down"),
                               lambda link: link.subscribe("$queue/seen")):
                    with await doors.connect(proof, client_id) as link:
                        assert not link.session_present and await is_denied(action(link))
                with contextlib.suppress(Closed):
                    (await doors.connect(proof, client_id, will=Will(f"{device}/will", "x", 1, True))).close()
            with await doors.connect(proof) as link:
                await link.publish(ACCEPTED, b"forged")
            if isinstance(proof, Identity):
                assert not any(await publishes_elsewhere(hub, proof, device))
            assert await own.publish(f"{device}/mark") == 0
        await app.message(f"{device}/mark")
        assert not app.messages, app.messages
    with await doors.connect(victim, device, clean=False) as own:
        assert own.session_present
    assert not hub.read(f"/v1/retained?filter={device}/%23")["retained"]


@synchronous
async def test_what_may_enrol_can_do_nothing_else():
    hub, doors, claim = with_product("bare")
    foreign = hub.authorities.other_factory.sign("bare/victim")  # It even has the name of a device.
    anonymous = hub.authorities.other_factory.sign("AWS IoT Certificate")
    hub.add_product("bare", [claim, foreign, anonymous])
    victim = await hub.enrolled("bare/victim")
    assert all(await publishes_elsewhere(hub, victim, "bare/victim"))
    for proof in claim, foreign, anonymous, hub.new_device("bare/new"):
        await expect_no_rights(hub, proof, victim, "bare/victim")


@synchronous
async def test_a_claim_takes_only_a_blank_device():
    hub, doors, claim = with_product("blank", dialect="aws")
    credentials = {"password": "correct-horse", "secrets": ["sixteen-letters!"], "certificates": ["ab" * 32],
                   "subject": "CN=own", "enrolment_secret": "printed-on-the-label", "enabled": False}
    taken = [add_device(hub, f"blank/{name}", **{name: value}) for name, value in credentials.items()]
    assert await doors.works(hub.authorities.root.sign(add_device(hub, "blank/seen")), "blank/seen")
    wait_until("it is seen", lambda: "certificate_ends_s" in hub.read("/v1/devices/blank/seen"), PATIENCE_S)
    await enrol(doors.est, claim, add_device(hub, "blank/claimed"))
    hub.add_product("neighbour")
    for door in doors.est, doors.mqtt, doors.aws:
        for device in *taken, "blank/seen", "blank/claimed", "blank/unknown":
            await refuses(door, claim, device, (400, 403, 404, 409))
    for door in doors.est, doors.mqtt:
        await refuses(door, claim, add_device(hub, "neighbour/d"), (400, 403, 404))
    assert not any(states_of(hub, device) for device in (*taken, "blank/seen", "neighbour/d"))
    assert hub.get("/v1/devices/blank/unknown")[0] == 404
    hub.add_product("blank", [claim], dialect="aws", enrolment={"create": True})
    for door in doors.est, doors.mqtt, doors.aws:
        device, key = f"blank/new-{door.__name__}", new_key()
        await enrol(door, claim, device, key)  # The device loses this answer.
        identity = await enrol(door, claim, device, key)
        assert await doors.works(identity, device)
        await_state(hub, device, identity, "current")
        await refuses(door, claim, device, (400, 403, 409), key)


@synchronous
async def test_a_claim_cannot_take_a_device_that_has_just_connected():
    hub, doors, claim = with_product("fresh", dialect="aws")
    for door in doors.est, doors.mqtt, doors.aws:
        online, left = (add_device(hub, f"fresh/{door.__name__}-{name}") for name in ("online", "left"))
        with await doors.connect(hub.authorities.root.sign(online), online):
            await refuses(door, claim, online, (400, 403, 409))
        assert await doors.works(hub.authorities.root.sign(left), left)
        await refuses(door, claim, left, (400, 403, 409))
        assert not states_of(hub, online) and not states_of(hub, left)


@synchronous
async def test_a_claim_has_a_rate_and_can_be_withdrawn():
    hub, doors, claim = with_product("paced")
    other = hub.authorities.other_factory.sign("second batch")
    hub.add_product("paced", [claim, other], enrolment={"create": True, "claim_rate_max": 1})
    for door in doors.est, doors.mqtt:
        answers = await asyncio.gather(*(door(claim, request_for(new_key(), f"{door.__name__}{n}")) for n in range(30)))
        limited = [one for one in answers if one.status != 200]
        assert limited and all(one.status == 429 and one.retry_after_s for one in limited), answers
    kept = await enrol(doors.est, other, "paced/kept")
    assert hub.metrics()['causeway_enrolments_total{outcome="limited"}'] > 0
    hub.add_product("paced", [claim, other], enrolment={"create": True})
    with await doors.connect(other) as early:
        output_of(PROGRAM, "product", "enrolment", "paced", "--withdraw-claim", other.fingerprint, *api_of(hub))
        hub.metrics()
        with contextlib.suppress(Closed):
            assert (await early.ask_certificate(request_for(new_key(), "paced/late"))).status in REFUSED
    for door in doors.est, doors.mqtt:
        await refuses(door, other, "paced/late")
    assert not any(await publishes_elsewhere(hub, other, "paced/kept"))
    assert await doors.works(kept, "paced/kept")
    await enrol(doors.mqtt, claim, "paced/late")


@synchronous
async def test_the_old_certificate_is_good_until_the_new_one_has_connected():
    hub, doors, _ = with_product("renewed")
    for door in doors.est, doors.mqtt:
        device, key = f"renewed/{door.__name__}", new_key()
        old = await hub.enrolled(device)
        lost = [await enrol(door, old, device) for _ in range(20)]
        new = await enrol(door, old, device, key)
        assert (await enrol(door, old, device, key)).pem == new.pem
        assert list(states_of(hub, device).values()).count("pending") == 4
        await shut_out(doors, lost[0], device)
        assert await doors.works(old, device)
        assert await doors.works(new, device)
        await shut_out(doors, old, device)
        await refuses(door, old, device)
        same_key = await enrol(door, new, device, key)
        assert same_key.serial != new.serial and await doors.works(same_key, device)


@synchronous
async def test_a_deleted_or_revoked_device_stays_out_until_it_is_allowed():
    hub, doors, claim = with_product("gone", enrolment={"create": True})
    for name, proof in ("claimed", claim), ("made", hub.authorities.factory.sign("gone/made")):
        device = f"gone/{name}"
        old = await enrol(doors.est, proof, device)
        with await doors.connect(old, device) as link:
            ask(hub, "DELETE", f"/v1/devices/{device}")
            await link.end()
        assert states_of(hub, device) == {old.fingerprint: "revoked"}
        for door in doors.est, doors.mqtt:
            await refuses(door, proof, device)
            await refuses(door, old, device)
        assert ask(hub, "POST", f"/v1/devices/{device}/allow", {})["was_barred"]
        new = await enrol(doors.mqtt, proof, device)
        assert await doors.works(new, device) and not await doors.works(old, device)
        assert not any(await publishes_elsewhere(hub, old, device))
        assert ask(hub, "POST", f"/v1/devices/{device}/revoke", {})["barred"]
        await refuses(doors.est, proof, device)
        await refuses(doors.est, new, device)
        assert await doors.works(await enrol(doors.est, secret_for(hub, device), device), device)


@synchronous
async def test_a_revoked_key_gets_no_certificate_again():
    hub, doors, claim = with_product("stolen", enrolment={"create": True})

    async def wants_new_key(some_doors, proof, device, key):
        for door in some_doors:
            answer = await attempt(door, proof, device, key)
            assert answer.status == 403 and "make a new key" in answer.error, (door.__name__, device, answer)
    for name, bodies in (("said", [{"reason": "keyCompromise"}]), ("unsaid", [{}]),
                         ("later", [{"reason": "superseded"}, {"reason": "keyCompromise"}])):
        device = f"stolen/{name}"
        key = (await hub.enrolled(device)).key
        for body in bodies:
            ask(hub, "POST", f"/v1/devices/{device}/revoke", body)
        ask(hub, "POST", f"/v1/devices/{device}/allow", {})
        await wants_new_key([doors.est], hub.authorities.factory.sign(device), device, key)
        secret = secret_for(hub, device)
        await wants_new_key([doors.est, doors.mqtt], secret, device, key)
        new = await enrol(doors.est, secret, device)
        await wants_new_key([doors.est], new, device, key)
        ask(hub, "DELETE", f"/v1/devices/{device}")
        ask(hub, "POST", f"/v1/devices/{device}/allow", {})
        await wants_new_key([doors.est, doors.mqtt], claim, device, key)
        await enrol(doors.est, claim, device, new.key)
    key = (await hub.enrolled("stolen/spared")).key
    ask(hub, "POST", "/v1/devices/stolen/spared/revoke", {"reason": "superseded"})
    await enrol(doors.est, secret_for(hub, "stolen/spared"), "stolen/spared", key)

    hub.add_product("stolen-aws", [claim := hub.authorities.claim("stolen-aws")], enrolment={"create": True},
                    dialect="aws")
    key = (await enrol(doors.aws, claim, "stolen-aws/d")).key
    ask(hub, "POST", "/v1/devices/stolen-aws/d/revoke", {})
    ask(hub, "DELETE", "/v1/devices/stolen-aws/d")
    ask(hub, "POST", "/v1/devices/stolen-aws/d/allow", {})
    await wants_new_key([doors.aws], claim, "stolen-aws/d", key)


@synchronous
async def test_the_log_says_why_an_issued_certificate_is_refused():
    hub, doors, _ = with_product("told")

    async def expect(identity, words):
        async def is_logged():
            return not await doors.works(identity, "told/d") and words in (hub.folder / "log").read_text()
        await eventually(f"the log has '{words}'", is_logged)
    old = await hub.enrolled("told/d")
    new = await enrol(doors.est, old, "told/d")
    assert await doors.works(new, "told/d")
    await expect(old, "its certificate was replaced")
    ask(hub, "POST", "/v1/devices/told/d/revoke", {})
    await expect(new, "its device is revoked")
    ask(hub, "POST", "/v1/devices/told/d/allow", {})
    await expect(new, "its certificate was revoked")
    ask(hub, "DELETE", "/v1/devices/told/d")
    await expect(new, "its device is deleted; it must enrol again, after causeway device allow and add")


@synchronous
async def test_a_second_revocation_says_that_it_is_one():
    hub, doors, _ = with_product("twice")
    await hub.enrolled("twice/own")
    foreign = hub.authorities.other_factory.sign(add_device(hub, "twice/foreign"))
    assert await doors.works(foreign, "twice/foreign")
    wait_until("it is seen", lambda: "certificate_ends_s" in hub.read("/v1/devices/twice/foreign"), PATIENCE_S)
    first, second = (ask(hub, "POST", "/v1/devices/twice/own/revoke", {}) for _ in range(2))
    assert len(first["revoked"]) == 1 and not first["revoked_before"], first
    assert not second["revoked"] and second["revoked_before"] == first["revoked"], second
    assert ask(hub, "POST", "/v1/devices/twice/foreign/revoke", {})["other"] == foreign.fingerprint
    await shut_out(doors, foreign, "twice/foreign")
    for device, name in ("twice/own", first["revoked"][0]), ("twice/foreign", foreign.fingerprint):
        said = output_of(PROGRAM, "device", "revoke", device, "--yes", *api_of(hub))
        line, = (one for one in said.splitlines() if name in one)
        assert line.startswith("already revoked: "), said
    wait_until("allow names what stays revoked", lambda: f"causeway revocation remove {foreign.fingerprint}"
               in output_of(PROGRAM, "device", "allow", "twice/foreign", *api_of(hub)), PATIENCE_S)


@synchronous
async def test_a_record_for_each_device_that_connects():
    hub, doors, _ = with_product("listed", enrolment={"enabled": False})
    own, nameless = hub.authorities.other_factory.sign("listed/d"), hub.authorities.other_factory.sign("nobody")
    assert not await doors.works(own, "listed/d")
    hub.add_product("listed", enrolment={"enabled": False}, register_on_connect=True)
    assert not await doors.works(nameless, "listed/nobody") and not await doors.works(None, "listed/nobody")
    assert await doors.works(own, "listed/d")
    assert [one["name"] for one in hub.read("/v1/devices?product=listed")["devices"]] == ["d"]
    ask(hub, "DELETE", "/v1/devices/listed/d")
    await shut_out(doors, own, "listed/d")
    assert hub.get("/v1/devices/listed/d")[0] == 404
    ask(hub, "POST", "/v1/devices/listed/d/allow", {})
    await eventually("it is back", lambda: doors.works(own, "listed/d"))


@synchronous
async def test_an_edit_keeps_the_certificates():
    hub, doors, claim = with_product("edited")
    identity, revoked = await hub.enrolled("edited/d"), await hub.enrolled("edited/revoked")
    ask(hub, "POST", "/v1/devices/edited/revoked/revoke", {})
    await shut_out(doors, revoked, "edited/revoked")
    table = hub.folder / "edited.csv"
    table.write_text("product,name,tags.site,enrolment_secret\nedited,d,south,\nedited,revoked,south,\n"
                     "edited,new,south,printed-on-the-label\n")
    for edit in (lambda: [add_device(hub, f"edited/{name}", tags={"site": "north"}) for name in ("d", "revoked")],
                 lambda: ask(hub, "PUT", "/v1/devices/edited/d", hub.read("/v1/devices/edited/d")),
                 lambda: output_of(PROGRAM, "device", "import", table, "--replace", *api_of(hub))):
        edit()
        assert states_of(hub, "edited/d") == {identity.fingerprint: "current"}
        assert await doors.works(identity, "edited/d") and not await doors.works(revoked, "edited/revoked")
        assert hub.read("/v1/devices/edited/revoked/certificates")["barred"]
    await enrol(doors.est, Secret("edited/new", "printed-on-the-label"), "edited/new")
    ask(hub, "PUT", "/v1/products/edited", {"name": "edited", "auth": ["x509"]})
    hub.metrics()
    assert not any(await publishes_elsewhere(hub, claim, "edited/d"))


@synchronous
async def test_an_old_list_arms_no_secret_again():
    hub, doors, _ = with_product("listed")
    label = Secret("listed/d", "printed-on-the-label")
    line = json.dumps({"product": "listed", "name": "d", "enrolment_secret": label.text})

    def import_list():
        file = hub.folder / "listed.jsonl"
        file.write_text(line + "\n")
        return subprocess.run([PROGRAM, "device", "import", file, "--replace", *api_of(hub)], capture_output=True)
    assert import_list().returncode == 0
    await enrol(doors.est, label, "listed/d")
    ask(hub, "POST", "/v1/devices/listed/d/revoke", {})
    fresh = secret_for(hub, "listed/d")
    again = import_list()
    assert again.returncode != 0 and b"another one-time secret" in again.stdout + again.stderr, again
    await refuses(doors.est, label, "listed/d")
    await enrol(doors.est, fresh, "listed/d")


@synchronous
async def test_an_old_list_brings_no_deleted_device_back():
    hub, doors, claim = with_product("scrapped")
    file = hub.folder / "scrapped.csv"
    file.write_text("product,name\n" + "".join(f"scrapped,d{number}\n" for number in range(100)))

    def import_list(*flags):
        return subprocess.run([PROGRAM, "device", "import", file, *flags, *api_of(hub)], capture_output=True)
    assert import_list().returncode == 0
    for name in "d1", "d2":
        ask(hub, "DELETE", f"/v1/devices/scrapped/{name}")
    for flags in [], ["--replace"]:
        again = import_list(*flags)
        assert again.returncode != 0 and b"causeway device allow" in again.stdout + again.stderr, again
        assert hub.get("/v1/devices/scrapped/d1")[0] == 404
        await refuses(doors.est, claim, "scrapped/d1")
    ask(hub, "POST", "/v1/devices/scrapped/d1/allow", {})
    add_device(hub, "scrapped/d2")
    assert import_list().returncode == import_list("--replace").returncode == 0
    for name in "d1", "d2", "d99":
        await enrol(doors.est, claim, f"scrapped/{name}")


@synchronous
async def test_a_broken_file_holds_up_no_revocation_and_hides_no_issuer():
    with IssuingHub() as hub:
        hub.add_product("p")
        enrolled = await hub.enrolled("p/enrolled")
        foreign = hub.authorities.other_factory.sign(add_device(hub, "p/foreign"))
        assert await hub.doors.works(foreign, "p/foreign")
        hub.authorities.client_ca.write_text("half a file")
        wait_until("the file is refused", lambda: hub.get("/healthz")[1]["problems"], PATIENCE_S)
        ask(hub, "POST", "/v1/revocations", {"fingerprint": foreign.fingerprint})
        await shut_out(hub.doors, foreign, "p/foreign")
        hub.stop()
        hub.start()
        assert await hub.doors.works(enrolled, "p/enrolled")
        assert not await hub.doors.works(foreign, "p/foreign")


def bad_requests():
    """Each with words of which its refusal must have one."""
    good = request_for(new_key(), encoding=DER)

    def pem(der):
        return b"-----BEGIN CERTIFICATE REQUEST-----\n%s-----END CERTIFICATE REQUEST-----\n" % base64.encodebytes(der)
    malformed, weak = ("not a PEM", "after its end"), ("P-256",)
    return [(b"", malformed), (b"hello", malformed), (pem(good[:-20]), malformed), (pem(good + b"\0"), malformed),
            (pem(b"\x30\x80" * 3000), malformed), (Identity.root("no request").pem, malformed),
            (pem(good[:-1] + bytes([good[-1] ^ 1])), ("signature is wrong",)),
            (request_for(new_key(), extensions=[uris("urn:" + "x" * 20_000)]), ("too large", "too_large", "16 KiB")),
            (request_for(rsa.generate_private_key(65537, 1024)), weak),
            (request_for(dsa.generate_private_key(1024)), weak),
            (request_for(ec.generate_private_key(ec.SECP192R1())), weak)]


@synchronous
async def test_bad_requests_get_clear_refusals():
    hub, doors, claim = with_product("strict", dialect="aws", enrolment={"create": True})
    secret = hub.new_device("strict/d")
    for request, words in bad_requests():
        for door, proof in (doors.est, secret), (doors.mqtt, secret), (doors.aws, claim):
            answer = await within_rate(door, proof, request, "strict/e")
            assert answer.status in (400, 413), (door.__name__, request[:80], answer)
            assert not request or any(word in answer.error for word in words), (door.__name__, request[:80], answer)
    for name in "a b", "+", "#", "x/y/z", "strict/", "$x", "ä":
        for door in doors.est, doors.mqtt:
            answer = await door(claim, request_for(new_key(), name))
            assert answer.status in (400, 403) and answer.error, (door.__name__, name, answer)
    with await doors.connect(claim) as link:
        made = await link.create_from_csr(request_for(new_key()))
        token = made["certificateOwnershipToken"]
        middle = len(token) // 2
        for forged in "", token[:-8], token[:middle] + "AB"[token[middle] == "A"] + token[middle + 1:], 7:
            assert (await link.provision(made | {"certificateOwnershipToken": forged}, "e")).status in (400, 403)
        for name in "", "a/b", "x" * 65, 7:
            assert (await link.provision(made, name)).status == 400, name
        assert (await link.ask_aws("certificates/create-from-csr", []))["statusCode"] == 400
    assert [one["name"] for one in hub.read("/v1/devices?product=strict")["devices"]] == ["d"]
    key = rsa.generate_private_key(65537, 2048)
    answer = await within_rate(doors.mqtt, secret, request_for(key, encoding=DER))
    assert await doors.works(Identity(key, answer.certificate), "strict/d")


@synchronous
async def test_an_oversized_est_request_is_refused_in_plain_text():
    hub, doors, _ = with_product("bulky")
    secret = hub.new_device("bulky/d")
    for proof, operation, size in (secret, "simpleenroll", (16 << 10) + 1), (None, "label/simplereenroll", 64 << 10):
        status, headers, body = await doors.http("POST", f"/.well-known/est/{operation}", proof, b"A" * size)
        assert status == 413 and headers["content-type"].startswith("text/plain") and b"16 KiB" in body, (headers, body)
    status, _, body = await doors.http("POST", "/v1/register", None, b"A" * 20_000)
    assert status == 413 and json.loads(body)["code"] == "too_large", body
    await enrol(doors.est, secret, "bulky/d")


@synchronous
async def test_a_request_gets_no_other_name_and_no_rights():
    hub, doors, claim = with_product("greedy", dialect="aws")
    victim = await hub.enrolled("greedy/victim")
    wishes = [x509.BasicConstraints(True, None), uris("urn:causeway:device:greedy/victim"),
              x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH])]
    for door in doors.est, doors.mqtt:
        device = add_device(hub, f"greedy/{door.__name__}")
        proof = secret_for(hub, device)
        for name in "greedy/victim", "node:n1", "operator:ann":
            key = new_key()
            proof = Identity(key, (await door(proof, request_for(key, name, wishes), device)).certificate)
            expect_plain_certificate(proof, device)
            assert await doors.works(proof, device) and not await doors.works(proof, "greedy/victim")
    key = new_key()
    answer = await doors.aws(claim, request_for(key, "greedy/victim", wishes), add_device(hub, "greedy/aws"))
    thing = Identity(key, answer.certificate)
    assert b"victim" not in thing.certificate.tbs_certificate_bytes and not extension(thing, x509.BasicConstraints).ca
    assert await doors.works(thing, "greedy/aws", "aws") and not await doors.works(thing, "greedy/victim", "victim")
    with await doors.connect(thing, "aws") as link:
        assert (await link.provision(await link.create_from_csr(request_for(key)), "victim")).device == "aws"
    with await doors.connect(claim) as link:
        made = await link.create_from_csr(request_for(key))
    unbound = Identity(key, x509.load_pem_x509_certificate(made["certificatePem"].encode()))
    assert not await doors.works(unbound, add_device(hub, "greedy/blank"), "blank")
    assert not any(await publishes_elsewhere(hub, unbound, "greedy/blank"))
    assert states_of(hub, "greedy/victim") == {victim.fingerprint: "current"}


@synchronous
async def test_nobody_else_sees_a_request_or_an_answer():
    hub, doors, claim = with_product("watched", dialect="aws", enrolment={"create": True})
    with await Link.open(*hub.address, None) as app, await doors.connect(claim) as other_claimant:
        for topics in "#", "$certificate/#", "$aws/#":
            assert await app.subscribe(topics) == 0
        for topic in ACCEPTED, "$aws/certificates/create-from-csr/json/accepted":
            assert await other_claimant.subscribe(topic) == 0
        await app.publish(ACCEPTED, b"forged")  # The app and the rule get this, but no device does.
        await app.message(ACCEPTED)
        for door in doors.mqtt, doors.aws:
            device = f"watched/{door.__name__}"
            identity = await enrol(door, claim, device)
            assert await doors.works(await enrol(door, identity, device), device)
            await app.message(f"{device}/up")
        await other_claimant.ping()
        assert not app.messages and not other_claimant.messages, (app.messages, other_claimant.messages)
    seen = sorted(json.loads(one)["topic"] for one in hub.drain_queue("seen"))
    assert seen == [ACCEPTED, "watched/aws/up", "watched/mqtt/up"], seen


@synchronous
async def test_renewal_is_announced_and_may_be_late():
    with IssuingHub().with_clock() as hub:
        _, doors, _ = with_product("stored", hub, enrolment={"days": 100, "renew_after_end_days": 30})
        hub.add_product("strict", enrolment={"days": 100})
        held = {device: await hub.enrolled(device) for device in (
            "strict/d", *(f"stored/{name}" for name in ("est", "mqtt", "early", "revoked", "replaced", "late")))}
        ask(hub, "POST", "/v1/devices/stored/revoked/revoke", {})
        assert await doors.works(await enrol(doors.est, held["stored/replaced"], "stored/replaced"), "stored/replaced")
        await_state(hub, "stored/replaced", held["stored/replaced"], "replaced")
        secret, key = hub.new_device("stored/unpacked"), new_key()
        never_connected = await enrol(doors.est, secret, "stored/unpacked", key)
        await enrol(doors.est, held["stored/est"], "stored/est", key)  # Its answer is lost, and it ends too.
        with await doors.connect(held["stored/early"], "stored/early") as link:
            assert await link.publish("stored/early/up") < 0x80 and not link.messages

        hub.clock.set(81 * DAY_S)
        with await doors.connect(held["stored/early"], "stored/early") as link:
            due = json.loads((await link.message(DUE))[1])
            assert int(due["serial"], 16) == held["stored/early"].serial
            assert due["renew_at"] < time.time() + 81 * DAY_S < due["ends_at"]
        early = await enrol(doors.mqtt, held["stored/early"], "stored/early")
        assert await doors.works(early, "stored/early")

        hub.clock.set(110 * DAY_S)
        assert not any([await doors.works(identity, device) for device, identity in held.items()])
        with await doors.connect(held["stored/mqtt"], "stored/mqtt") as link:
            await link.message(DUE)
            assert await is_denied(link.subscribe("stored/mqtt/down"))
        for door in doors.est, doors.mqtt:
            for device in "stored/revoked", "stored/replaced", "strict/d", "stored/early":
                await refuses(door, held[device], device)
            device = f"stored/{door.__name__}"
            assert await doors.works(await enrol(door, held[device], device, key), device)
        assert await doors.works(await enrol(doors.mqtt, never_connected, "stored/unpacked"), "stored/unpacked")

        hub.clock.set(131 * DAY_S)
        for door in doors.est, doors.mqtt:
            await refuses(door, held["stored/late"], "stored/late")


@synchronous
async def test_a_clock_that_is_ahead_takes_nothing_off_the_list_for_good():
    with IssuingHub().with_clock() as hub:
        hub.add_product("p", enrolment={"days": 10})
        stolen, file = await hub.enrolled("p/d"), hub.folder / "issuer.crl"

        def listed():
            file.unlink(missing_ok=True)
            output_of(PROGRAM, "issuer", "crl", "-o", file, *api_of(hub))
            return [one.serial_number for one in x509.load_der_x509_crl(file.read_bytes())]
        ask(hub, "POST", "/v1/devices/p/d/revoke", {})
        assert listed() == [stolen.serial]
        hub.clock.set(20 * DAY_S)
        ask(hub, "POST", "/v1/devices/p/d/revoke", {})  # This writes the device's entries again.
        assert not listed()
        hub.clock.set(0)
        assert listed() == [stolen.serial]


@synchronous
async def test_a_backup_has_the_certificates_and_no_key():
    with IssuingHub() as old:
        _, _, claim = with_product("saved", old)
        kept, revoked = await old.enrolled("saved/kept"), await old.enrolled("saved/revoked")
        ask(old, "POST", "/v1/devices/saved/revoked/revoke", {})
        secret = old.new_device("saved/new")
        authorities, issuer = old.authorities, issuer_in(old, "current")
        create(old, old.folder / "backup")
        saved = b"".join(file.read_bytes() for file in (old.folder / "backup").rglob("*") if file.is_file())
        scalar = authorities.issuer.key.private_numbers().private_value.to_bytes(32, "big")
        key_file, = authorities.issuers.glob("*.key")
        assert b"saved/kept" in saved
        for hidden in (scalar, scalar.hex().encode(), key_file.read_bytes().splitlines()[2], b"PRIVATE KEY",
                       secret.text.encode()):
            assert hidden not in saved
        new = IssuingHub(authorities=authorities)
        restore(old.folder / "backup", new)
        with new:
            assert issuer_in(new, "current") == issuer
            await eventually("it logs in", lambda: new.doors.works(kept, "saved/kept"))
            assert not await new.doors.works(revoked, "saved/revoked")
            assert states_of(new, "saved/revoked") == {revoked.fingerprint: "revoked"}
            for proof, device in (kept, "saved/kept"), (secret, "saved/new"), (claim, add_device(new, "saved/claimed")):
                assert await new.doors.works(await enrol(new.doors.est, proof, device), device)


def bring_issuer(authorities):
    """Puts an intermediate CA without any constraints in the place of the issuer, as an operator may."""
    own = authorities.folder / "own"
    output_of(PROGRAM, "cert", "init-intermediate", "--dir", own, "--parent", authorities.certs, "--name", "Own CA")
    issuer = Identity.read(own / "ca.crt", own / "ca.key")
    for file in authorities.issuers.iterdir():
        file.write_bytes(key_pem(issuer.key) if file.suffix == ".key" else issuer.pem + authorities.root.pem)
    return issuer


@synchronous
async def test_the_api_does_not_trust_the_issuer():
    hub = IssuingHub()
    authorities, issuer = hub.authorities, bring_issuer(hub.authorities)
    hub.config["api"] |= {**authorities.tls, "operators": {"*": "admin"}, "auth": "required"}
    operator = authorities.root.sign("operator:ann")
    hub.context = authorities.context(operator)

    async def gets_in(identity):
        with contextlib.suppress(OSError):
            return (await hub.doors.http("GET", "/v1/tokens", identity, port=int(hub.api.rpartition(":")[2])))[0] == 200
        return False
    with hub:
        _, doors, claim = with_product("p", hub)
        device = await hub.enrolled("p/d")
        assert await gets_in(operator)
        for identity in issuer.sign("operator:ann"), claim, Identity(device.key, device.certificate, issuer.pem):
            assert not await gets_in(identity)
        forged = issuer.sign("p/d", uris("urn:causeway:device:p/d", "urn:causeway:enrolled:p"))
        assert not await doors.works(forged, "p/d") and not await doors.works(issuer.sign("p/d"), "p/d")
        await refuses(doors.est, forged, "p/d")


def link_accepts(node, authorities, identity):
    """Whether the node's port for other nodes completes a handshake, which in TLS 1.3 shows at the first read."""
    context = authorities.new_context(identity)
    context.check_hostname = False
    with context.wrap_socket(socket.create_connection((node.host, 7000), PATIENCE_S)) as link:
        try:
            link.recv(1)
        except ssl.SSLError as error:
            return "ALERT" not in str(error.reason)
    return True


async def expect_revoked_everywhere(all_doors, identity, device, revoke):
    with await all_doors[2].connect(identity, device) as link:
        revoke()
        await link.end()
    for doors in all_doors:
        await shut_out(doors, identity, device)


@synchronous
async def test_revocations_and_links_in_a_cluster():
    cluster = LocalCluster.fresh(PROGRAM, 3, 2, overrides={"auth": {"identity_failures_max": 0}})
    authorities = Authorities(cluster.folder, [node.host for node in cluster.nodes])
    issuer, all_doors, first = bring_issuer(authorities), authorities.equip_cluster(cluster), cluster.node(1)
    with cluster:
        issuer_id, = {issuer_in(node, "current") for node in cluster.nodes}
        put_product(first, "p")
        for node in cluster.nodes:
            wait_until("the product", lambda: node.get("/v1/products/p")[0] == 200, PATIENCE_S)
        held = {device: await enrol(all_doors[1].est, secret_for(first, add_device(first, device)), device)
                for device in ("p/good", "p/stolen", "p/deleted")}
        held |= {device: authorities.other_factory.sign(add_device(first, device)) for device in ("p/file", "p/shown")}
        for device, identity in held.items():
            await eventually("it logs in", lambda: all_doors[2].works(identity, device))
        wait_until("its certificate is known", lambda: "certificate_ends_s" in first.read("/v1/devices/p/shown"),
                   PATIENCE_S)
        (file := cluster.folder / "stolen.crt").write_bytes(held["p/file"].pem)
        for device, words in (("p/stolen", ["device", "revoke", "p/stolen", "--reason", "keyCompromise"]),
                              ("p/deleted", ["device", "delete", "p/deleted"]),
                              ("p/file", ["revocation", "add", file]), ("p/shown", ["device", "revoke", "p/shown"])):
            await expect_revoked_everywhere(all_doors, held[device], device,
                                            lambda: output_of(PROGRAM, *words, "--yes", *api_of(first)))
        assert await all_doors[2].works(authorities.other_factory.sign("p/file"), "p/file")
        ask(first, "DELETE", f"/v1/revocations/{held['p/file'].fingerprint}")
        await eventually("it is back", lambda: all_doors[2].works(held["p/file"], "p/file"))

        async def whole_list():
            status, _, der = await all_doors[1].http("GET", f"/crl/{issuer_id}.crl")
            assert status == 200
            listed = x509.load_der_x509_crl(der)
            serials = {one.serial_number for one in listed}
            return serials == {held["p/stolen"].serial, held["p/deleted"].serial} and listed
        (crl := cluster.folder / "issuer.crl").write_bytes((await eventually("the list", whole_list)).public_bytes(PEM))
        assert b"Key Compromise" in openssl("crl", "-in", crl, "-noout", "-text")
        for device in "p/good", "p/stolen", "p/deleted":
            said = subprocess.run(["openssl", "verify", "-crl_check", "-CRLfile", crl, "-CAfile", authorities.ca,
                                   "-untrusted", cluster.folder / "own/ca.crt"], input=held[device].pem,
                                  capture_output=True)
            assert said.returncode == 0 if device == "p/good" else b"certificate revoked" in said.stderr, said

        assert link_accepts(first, authorities, authorities.root.sign("node:n3"))
        assert not link_accepts(first, authorities, issuer.sign("node:n3"))


@synchronous
async def test_a_node_that_starts_knows_the_issuer_from_its_first_handshake():
    cluster = LocalCluster.fresh(PROGRAM, 1, 1)
    node = cluster.node(1)
    doors, = Authorities(cluster.folder, [node.host]).equip_cluster(cluster)
    with cluster:
        issuer_in(node, "current")
        put_product(node, "p")
        identity = await enrol(doors.est, secret_for(node, add_device(node, "p/d")), "p/d")
        alerts = []

        async def knock():
            while True:
                try:
                    with await doors.connect(identity, "p/d"):
                        return
                except OSError as error:
                    alerts.extend([error] if "ALERT" in str(error) else [])
                await asyncio.sleep(0.002)
        for _ in range(3):
            node.kill()
            await asyncio.gather(asyncio.wait_for(knock(), PATIENCE_S), asyncio.to_thread(cluster.heal, PATIENCE_S))
        assert not alerts, alerts


if __name__ == "__main__":
    with RUNNING:
        run_tests(chosen_tests(sys.modules[__name__]))
