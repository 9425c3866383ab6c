"""A running hub against its own OpenAPI file, by schemathesis and by a client that is generated from the file.

Usage: openapi_test.py PATH_OF_CAUSEWAY FOLDER_FOR_SCHEMATHESIS
"""
import json
import os
import subprocess
import sys
from pathlib import Path

import sqs_clients
from client import Client
from hub import Hub
from runner import run_tests

PROGRAM, INSTALLED = sys.argv[1], Path(sys.argv[2]).resolve()
OWN = Path(__file__).resolve().parent / "openapi"
CHECKS = ("not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance,"
          "unsupported_method,allow_header_conformance")
# Events have no end. A backup holds the hub up, and its pieces answer 503 for a cut that is not there.
LEFT_OUT = "^/v1/(stream$|backups)"
RULES = [{"id": "a", "sql": "SELECT counter() AS n FROM 'a'", "actions": [{"queue": {"name": "b"}}]}]
VALIDATE = "import schemathesis, sys; schemathesis.openapi.from_path(sys.argv[1]).validate()"


def python(hub, *words):
    environment = dict(os.environ, PYTHONPATH=str(INSTALLED), SCHEMATHESIS_HOOKS=str(OWN / "hooks.py"), NO_PROXY="*")
    done = subprocess.run([sys.executable, "-S", *words], cwd=hub.folder, env=environment, capture_output=True,
                          text=True)
    assert done.returncode == 0 and "Authentication failed" not in done.stdout, done.stdout + done.stderr


def check(hub, *options):
    made = hub.post("/v1/tokens", {"role": "admin"})[1]
    token, os.environ["OWN_TOKEN"] = made["token"], str(made["id"])
    python(hub, "-m", "schemathesis.cli", "run", hub.api + "/v1/openapi.json", "--checks", CHECKS, "--no-color",
           "--exclude-path-regex", LEFT_OUT, "--generation-database", "none", "--suppress-health-check", "all",
           "--request-timeout", "60", "--header", "Authorization: Bearer " + token, *options)


def test_the_file_is_valid():
    with Hub(PROGRAM, config={"registration": {"bind": "127.0.0.1:0"}}).with_tls() as hub:
        (hub.folder / "openapi.json").write_text(json.dumps(hub.read("/v1/openapi.json")))
        python(hub, "-c", VALIDATE, "openapi.json")


def test_a_generated_client_makes_things_and_gets_typed_answers():
    with Hub(PROGRAM) as hub:
        (hub.folder / "openapi.json").write_text(json.dumps(hub.read("/v1/openapi.json")))
        as_bytes = dict.fromkeys(["application/x-ndjson", "application/pkix-crl"], "application/octet-stream")
        (hub.folder / "generator.json").write_text(json.dumps({"post_hooks": [], "content_type_overrides": as_bytes}))
        python(hub, "-m", "openapi_python_client", "generate", "--path", "openapi.json", "--meta", "none",
               "--output-path", "hub_client", "--config", "generator.json", "--fail-on-warning")
        python(hub, "-c", (OWN / "use_client.py").read_text(), hub.api,
               hub.post("/v1/tokens", {"role": "admin"})[1]["token"])


def test_made_up_requests_are_answered_as_the_file_says():
    with Hub(PROGRAM, RULES) as hub:
        # A method that the whole API lacks, such as TRACE, is answered 501.
        (hub.folder / "schemathesis.toml").write_text(
            '[phases.coverage]\nunexpected-methods = ["GET", "POST", "PUT", "PATCH", "DELETE"]\n')
        check(hub, "--phases", "coverage,fuzzing", "--max-examples", "10")


def test_so_are_those_for_things_that_exist():
    with Hub(PROGRAM, RULES) as hub:
        for request, body in (("PUT products/a", {"auth": ["hmac"], "shadows": True, "commands": True}),
                              ("PUT devices/a/a", {}), ("PUT jobs/a", {"product": "a", "command": "a"}),
                              ("PATCH devices/a/a/shadow", {"state": {"desired": {"a": 1}}}), ("PUT queues/a", {}),
                              ("PUT topics/a", {}), ("PUT topics/a/subscriptions/a", {"queue": "a"}),
                              ("POST queues/a/messages", {"messages": [{"payload": "1"}] * 100}),
                              ("PUT queues/a/transactions/a", {"messages": [{"payload": "1"}]}),
                              ("PUT streams/a", {}), ("POST streams/a/records", {"records": [{"value": "1"}] * 9}),
                              ("POST consumer-groups/a/reset", {"stream": "a", "to": 0, "confirm": True}),
                              ("POST publish", {"topic": "a", "payload": "1", "retain": True}),
                              ("POST bans", {"kind": "client_id", "value": "b"}), ("POST traces", {"topic": "a"})):
            method, path = request.split()
            assert hub.send(method, "/v1/" + path, body)[0] in (200, 201), request
        client = Client("a", clean=False, expiry=3600)
        client.connect(hub)
        client.subscribe("a", 1)
        client.disconnect()
        (hub.folder / "schemathesis.toml").write_text("[parameters]\n" + "".join(
            f'"path.{name}" = "a"\n'
            for name in ("product", "device", "queue", "stream", "group", "topic", "name", "id", "filter", "job")))
        for methods in (["GET"], ["POST", "PUT", "PATCH"], ["DELETE"]):
            check(hub, "--phases", "fuzzing", "--mode", "positive", "--max-examples", "10",
                  *(f"--include-method={method}" for method in methods))


if __name__ == "__main__":
    sqs_clients.install_pinned(INSTALLED, OWN / "requirements.txt", *sqs_clients.PIP)
    run_tests([test_the_file_is_valid, test_a_generated_client_makes_things_and_gets_typed_answers,
               test_made_up_requests_are_answered_as_the_file_says, test_so_are_those_for_things_that_exist])
