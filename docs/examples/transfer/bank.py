"""What both banks need: requests to the hub, and transactions in a database of their own."""
import contextlib
import http.client
import json
import os
import random
import sqlite3
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

NODES = os.environ.get("CAUSEWAY_NODES", "http://127.0.0.1:8080").split()
TOKEN = os.environ.get("CAUSEWAY_TOKEN")


class Conflict(Exception):
    """The hub did nothing, because the transaction is decided or the lease is over."""


def call(method: str, path: str, **body: object) -> Any:
    """Asks until some node answers. Every request of this example may be repeated."""
    while True:
        request = urllib.request.Request(f"{random.choice(NODES)}/v1/queues/{path}", json.dumps(body).encode(),
                                         {"Authorization": f"Bearer {TOKEN}"} if TOKEN else {}, method=method)
        try:
            with urllib.request.urlopen(request, timeout=30) as answer:
                return json.load(answer)
        except (OSError, http.client.HTTPException) as problem:
            if isinstance(problem, urllib.error.HTTPError) and problem.code < 500:
                raise (Conflict if problem.code == 409 else RuntimeError)(json.load(problem)["error"]) from None
            print(f"{request.full_url}: {problem}", file=sys.stderr)
            time.sleep(0.2)


@contextlib.contextmanager
def books(file: str) -> Iterator[sqlite3.Connection]:
    """One local transaction. It excludes all others, and is on the disk at the end of the block."""
    with contextlib.closing(sqlite3.connect(file, timeout=60)) as db, db:
        db.execute("PRAGMA synchronous = EXTRA")
        db.execute("BEGIN IMMEDIATE")
        yield db


def state_of(db: sqlite3.Connection, transfer: str) -> str | None:
    row = db.execute("SELECT state FROM transfers WHERE id = ?", (transfer,)).fetchone()
    return str(row[0]) if row else None
