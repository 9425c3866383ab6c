"""Others' clients enrol and renew unchanged: strongSwan's pki, AWS's device SDK, and a device on Mbed TLS.

Usage: enrolment_clients_test.py PROGRAM FOLDER_FOR_THE_SDK [TEST...]
"""
import contextlib
import functools
import importlib
import json
import pathlib
import queue
import sys

import cbor2
from cryptography import x509
from cryptography.hazmat.primitives import serialization

import embedded_tls_test
import sqs_clients
from embedded_tls_test import run
from enrolment_rig import (ACCEPTED, EVERYTHING, PATIENCE_S, Identity, IssuingHub, add_device, await_state, key_pem,
                           new_key, request_for, synchronous)
from local_cluster import ROOT
from runner import chosen_tests, run_tests

INSTALLED = pathlib.Path(sys.argv.pop(2))
RUNNING = contextlib.ExitStack()


@functools.cache
def shared_hub():
    return RUNNING.enter_context(IssuingHub())


def files_of(hub, identity):
    """The paths of its certificate and of its key."""
    certificate, key = hub.folder / f"{identity.fingerprint}.crt", hub.folder / f"{identity.fingerprint}.key"
    certificate.write_bytes(identity.pem)
    key.write_bytes(key_pem(identity.key))
    return str(certificate), str(key)


@synchronous
async def test_strongswans_pki():
    hub = shared_hub()
    factory = hub.authorities.sole_factory
    hub.add_product("est", factory=factory)
    url, folder = f"https://127.0.0.1:{hub.doors.est_port}", hub.folder / "pki"
    folder.mkdir()
    run("pki", "--estca", "--url", url, "--cacert", hub.authorities.ca, "--caout", folder / "ca.pem", "--outform=pem")
    assert {file.read_bytes() for file in folder.iterdir()} == {hub.authorities.root.pem, hub.authorities.issuer.pem}
    trusted = [f"--cacert={file}" for file in (*folder.iterdir(), files_of(hub, factory)[0])]

    async def enrol(device, kind, *proof):
        key, request, certificate = folder / "key", folder / "request", folder / "certificate"
        key.write_text(run("pki", "--gen", "--type", kind, "--outform", "pem").stdout)
        request.write_text(run("pki", "--req", "--type", "priv", "--in", key, "--dn", "CN=anybody",
                               "--outform", "pem").stdout)
        certificate.write_text(run("pki", "--est", "--url", url, "--in", request, *trusted, *proof,
                                   "--outform", "pem").stdout)
        identity = Identity.read(certificate, key)
        assert await hub.doors.works(identity, device)
        await_state(hub, device, identity, "current")
        return identity

    def showing(identity):
        return [f"--{name}={file}" for name, file in zip(("cert", "key"), files_of(hub, identity))]
    for kind in "ecdsa", "rsa":
        with_secret, from_factory = f"est/secret-{kind}", add_device(hub, f"est/factory-{kind}")
        for device, proof in ((with_secret, ["--userpass", ":".join(hub.new_device(with_secret))]),
                              (from_factory, showing(factory.sign(from_factory.partition("/")[2])))):
            first = await enrol(device, kind, *proof)
            await enrol(device, kind, *showing(first))
            await_state(hub, device, first, "replaced")


def test_a_device_on_mbed_tls():
    hub = shared_hub()
    hub.add_product("small", permissions=EVERYTHING)
    maker = hub.folder / "mbedtls_request"
    run("cc", "-std=gnu23", "-Wall", "-Wextra", "-Werror", "-o", maker, ROOT / "test/e2e/embedded/mbedtls_request.c",
        *embedded_tls_test.LIBRARIES["mbedtls"])
    always = {"id": "small/d", "ca": hub.authorities.ca, "name": "localhost"}
    proof = {"user": "$enrol/small/d", "password": hub.new_device("small/d").text}
    for turn in "enrolled", "renewed":
        key, request, certificate = (hub.folder / f"{turn}.{kind}" for kind in ("key", "csr", "crt"))
        run(maker, "d", key, request)
        said = embedded_tls_test.device("mbedtls", hub.tls, request=request.read_text(), **always, **proof)
        topic, _, answer = said[-1].partition(" ")
        assert topic == ACCEPTED, said
        certificate.write_text(json.loads(answer)["certificate"])
        proof = {"cert": certificate, "key": key}
        said = embedded_tls_test.device("mbedtls", hub.tls, publish=10, expect=1, **always, **proof)
        assert said[-1] == "message 0123456789", said
        await_state(hub, "small/d", Identity.read(certificate, key), "current")


@functools.cache
def sdk(module):
    sqs_clients.install_pinned(INSTALLED, ROOT / "test/e2e/aws_iot/requirements.txt", *sqs_clients.PIP)
    sys.path.insert(0, str(INSTALLED))
    return importlib.import_module(module)


@functools.cache
def claim_of_things():
    """As Amazon's, it is of another CA and names nobody."""
    hub = shared_hub()
    claim = hub.authorities.other_factory.sign("AWS IoT Certificate")
    hub.add_product("things", [claim], dialect="aws", enrolment={
        "create": True, "template": "fleet", "name_prefix": "thing-", "device_configuration": {"site": "north"}})
    return claim


def login_of(identity, client_id):
    hub = shared_hub()
    certificate, key = files_of(hub, identity)
    return {"endpoint": "127.0.0.1", "port": hub.tls, "ca_filepath": str(hub.authorities.ca),
            "cert_filepath": certificate, "pri_key_filepath": key, "client_id": client_id}


def identity_of(certificate_pem, key=None, private_key_pem=None):
    return Identity(key or serialization.load_pem_private_key(private_key_pem.encode(), None),
                    x509.load_pem_x509_certificate(certificate_pem.encode()))


def expect_thing_connects(identity, name):
    connection = sdk("awsiot.mqtt_connection_builder").mtls_from_path(**login_of(identity, name))
    connection.connect().result(PATIENCE_S)
    connection.publish(f"things/{name}/up", "x", sdk("awscrt.mqtt").QoS.AT_LEAST_ONCE)[0].result(PATIENCE_S)
    connection.disconnect().result(PATIENCE_S)
    await_state(shared_hub(), f"things/{name}", identity, "current")


def test_aws_sdk_with_requests_and_responses():
    """On MQTT 5. The first certificate is for the device's key, and the second for a key of the hub's."""
    iot = sdk("awsiot.iotidentity")
    identity, client_id = claim_of_things(), "any-id"
    for key in new_key(), None:
        client = sdk("awsiot.mqtt5_client_builder").mtls_from_path(**login_of(identity, client_id))
        client.start()
        service = iot.IotIdentityClientV2(client, sdk("awscrt.mqtt_request_response").ClientOptions(
            max_request_response_subscriptions=2, max_streaming_subscriptions=0,
            operation_timeout_in_seconds=PATIENCE_S))
        if key:
            made = service.create_certificate_from_csr(iot.CreateCertificateFromCsrRequest(
                certificate_signing_request=request_for(key).decode())).result()
        else:
            made = service.create_keys_and_certificate(iot.CreateKeysAndCertificateRequest()).result()

        def register(template):
            return service.register_thing(iot.RegisterThingRequest(
                template_name=template, certificate_ownership_token=made.certificate_ownership_token,
                parameters={"SerialNumber": "5"}))
        refusal = register("another").exception().modeled_error
        assert refusal.status_code == 404 and refusal.error_code and refusal.error_message
        thing = register("fleet").result()
        client.stop()
        assert (thing.thing_name, thing.device_configuration) == ("thing-5", {"site": "north"})
        identity, client_id = identity_of(made.certificate_pem, key, key or made.private_key), thing.thing_name
        assert made.certificate_id == identity.fingerprint
        expect_thing_connects(identity, thing.thing_name)


def test_aws_sdk_with_callbacks():
    """The SDK's older client, on MQTT 3.1.1, with a key of the hub's."""
    iot, qos, answers = sdk("awsiot.iotidentity"), sdk("awscrt.mqtt").QoS.AT_LEAST_ONCE, queue.Queue()
    connection = sdk("awsiot.mqtt_connection_builder").mtls_from_path(**login_of(claim_of_things(), "any-id"),
                                                                      clean_session=False)
    connection.connect().result(PATIENCE_S)
    service = iot.IotIdentityClient(connection)
    for subscribe in (service.subscribe_to_create_keys_and_certificate_accepted,
                      service.subscribe_to_create_keys_and_certificate_rejected):
        subscribe(iot.CreateKeysAndCertificateSubscriptionRequest(), qos, answers.put)[0].result(PATIENCE_S)
    for subscribe in service.subscribe_to_register_thing_accepted, service.subscribe_to_register_thing_rejected:
        subscribe(iot.RegisterThingSubscriptionRequest(template_name="fleet"), qos, answers.put)[0].result(PATIENCE_S)
    service.publish_create_keys_and_certificate(iot.CreateKeysAndCertificateRequest(), qos).result(PATIENCE_S)
    made = answers.get(timeout=PATIENCE_S)
    service.publish_register_thing(iot.RegisterThingRequest(
        template_name="fleet", certificate_ownership_token=made.certificate_ownership_token,
        parameters={"SerialNumber": "3"}), qos).result(PATIENCE_S)
    assert answers.get(timeout=PATIENCE_S).thing_name == "thing-3"
    connection.disconnect().result(PATIENCE_S)
    expect_thing_connects(identity_of(made.certificate_pem, private_key_pem=made.private_key), "thing-3")


@synchronous
async def test_aws_topics_in_cbor():
    doors = shared_hub().doors
    for serial, key in ("own", new_key()), ("given", None):
        with await doors.connect(claim_of_things()) as link:
            made = await (link.create_from_csr(request_for(key), cbor2) if key else
                          link.ask_aws("certificates/create", {}, cbor2))
            assert (await link.provision(made | {"certificateOwnershipToken": "forged"}, serial, cbor2)).status == 400
            assert (await link.provision(made, serial, cbor2)).device == f"thing-{serial}"
        identity = identity_of(made["certificatePem"], key, made.get("privateKey"))
        assert await doors.works(identity, f"things/thing-{serial}", f"thing-{serial}")


if __name__ == "__main__":
    with RUNNING:
        run_tests(chosen_tests(sys.modules[__name__]))
