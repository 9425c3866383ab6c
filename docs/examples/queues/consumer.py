"""Prints the size of each file that the queue names: python3 consumer.py QUEUE"""
import http.client
import json
import os
import sys
import time
import urllib.request
from typing import Any

QUEUE = os.environ.get("CAUSEWAY_API", "http://127.0.0.1:8080") + "/v1/queues/" + sys.argv[1]
TOKEN = os.environ.get("CAUSEWAY_TOKEN")


def post(action: str, **body: object) -> Any:
    request = urllib.request.Request(f"{QUEUE}/{action}", json.dumps(body).encode())
    if TOKEN:
        request.add_header("Authorization", "Bearer " + TOKEN)
    with urllib.request.urlopen(request, timeout=30) as answer:
        return json.load(answer)


def handle(path: str, receipt: str) -> None:
    if not path.startswith("/"):
        post("reject", receipts=[receipt], note="not an absolute path")  # it will never work
    elif not os.path.isfile(path):
        post("retry", receipts=[receipt], note="no such file")  # it may work later
    else:
        print(path, os.path.getsize(path), flush=True)
        post("ack", receipts=[receipt])


while True:
    try:
        for message in post("receive", max=10, wait_s=20, consumer="python")["messages"]:
            handle(message["payload"], message["receipt"])
    except (OSError, http.client.HTTPException) as problem:
        print(problem, file=sys.stderr)  # what was not acknowledged comes back by itself
        time.sleep(1)
