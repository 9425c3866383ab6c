"""Stores files in a hub and reads them back, by its API."""
import hashlib
import random
import urllib.request

from hub import open_url, wait_until

PART_BYTES = 256 << 10


def content_of(size, seed=0):
    return random.Random(seed).randbytes(size)


def answered(hub, method, path, body=b""):
    """Returns the status and the answer, and repeats the request while a set has no leader."""
    def ask():
        status, answer = hub.get(path) if method == "GET" else hub.send(method, path, body)
        return status not in (0, 503) and (status, answer)
    return wait_until(f"an answer to {method} {path}", ask, 90, 0.1)


def begin(hub, name, data, **more):
    return answered(hub, "PUT", f"/v1/files/{name}",
                    {"size": len(data), "sha256": hashlib.sha256(data).hexdigest(), **more})


def send_part(hub, upload, data, offset=None):
    offset = upload["next_offset"] if offset is None else offset
    return answered(hub, "PUT", f"/v1/files/{upload['name']}/content?id={upload['id']}&offset={offset}",
                    data[offset:offset + PART_BYTES])


def put(hub, name, data):
    """Returns the stored file as the API shows it."""
    status, file = begin(hub, name, data)
    while status in (200, 201) and file["state"] != "stored":
        status, file = send_part(hub, file, data)
    assert status == 200, (status, file)
    return file


def get(hub, name):
    request = urllib.request.Request(f"{hub.api}/v1/files/{name}/content", headers=hub.headers())
    with open_url(request, timeout=120, context=hub.context) as answer:
        return answer.read()


def expect_stored(hub, name, data):
    status, file = answered(hub, "GET", f"/v1/files/{name}")
    assert status == 200, (status, file)
    assert (file["state"], file["size"], file["sha256"], file["md5"]) == (
        "stored", len(data), hashlib.sha256(data).hexdigest(), hashlib.md5(data).hexdigest()), file
    assert get(hub, name) == data
