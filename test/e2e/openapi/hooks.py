"""What schemathesis loads: no request that it makes up has the hub wait, call an address, or revoke its token."""
import json
import os

import schemathesis


@schemathesis.serializer("application/x-ndjson")
def one_line(context, value):
    return json.dumps(value, default=repr).encode()


def disarm(value):
    if isinstance(value, dict):
        for key in ("url", "push", "check", "address"):
            value.pop(key, None)
        if value.get("wait_s") in (*range(31), *map(str, range(31))):
            value["wait_s"] = 0
        value = list(value.values())
    for inner in value if isinstance(value, list) else ():
        disarm(inner)


@schemathesis.hook
def before_call(context, case, kwargs):
    disarm([case.body, case.query])
    # It takes ids from the answers that it has seen.
    if case.path == "/v1/tokens/{id}" and str((case.path_parameters or {}).get("id")) == os.environ["OWN_TOKEN"]:
        case.path_parameters["id"] = "0"
