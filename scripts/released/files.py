"""A stored file of several blocks."""
import hashlib
import random
import urllib.request

from released.deployment import Deployment
from released.report import Json, Report
from rig.direct_http import open_url

NAME = "firmware-2.1.bin"
# One short random piece is repeated, so that the archives stay small.
CONTENT = random.Random(22).randbytes(1_001) * 600


def fill(hub: Deployment) -> Json:
    file = hub.ask("PUT", f"files/{NAME}", {"size": len(CONTENT), "sha256": hashlib.sha256(CONTENT).hexdigest()})
    while file["state"] != "stored":
        offset = file["next_offset"]
        file = hub.ask("PUT", f"files/{NAME}/content?id={file['id']}&offset={offset}",
                       CONTENT[offset:offset + file["part_bytes"]])
    return {key: file[key] for key in ("name", "id", "state", "size", "sha256", "md5")}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    file = hub.ask("GET", f"files/{NAME}")
    report.expect("the stored file", [{key: file.get(key) for key in expected}], [expected])
    node = hub.nodes[0]
    request = urllib.request.Request(f"{node.api}/v1/files/{NAME}/content", headers=node.headers())
    with open_url(request, timeout=60, context=node.context) as answer:
        report.expect("the content of the stored file", [hashlib.sha256(answer.read()).hexdigest()],
                      [expected["sha256"]])
