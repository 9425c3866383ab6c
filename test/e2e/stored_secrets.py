"""For the tests of sealing: a secret of each kind, proof that the hub can use it, and a search of files for it."""
import base64
import contextlib
import datetime
import hashlib
import hmac
import json
import re
import secrets
import shutil
import subprocess
import sys
import urllib.request

import backups
from hub import Hook, open_url, wait_until


def forms_of(secret):
    """The text, what it decodes to, and each of these in hexadecimal and inside a longer base64."""
    plain = [secret.encode()]
    for decode in (bytes.fromhex, lambda text: base64.b64decode(text, validate=True)):
        with contextlib.suppress(ValueError):
            plain.append(decode(secret))
    return [form for one in plain for form in (one, one.hex().encode(), one.hex().upper().encode(), *(
        encode(one[skip:])[:-4] for skip in range(3) for encode in (base64.b64encode, base64.urlsafe_b64encode)))]


def content_of(file):
    """Its bytes, and what compression or framing would hide: all rows of a table, also overwritten ones."""
    data = file.read_bytes()
    if file.suffix == ".sst":
        assert shutil.which("sst_dump"), "rocksdb-tools is not installed: run scripts/deps operating"
        rows = subprocess.check_output(["sst_dump", f"--file={file}", "--command=scan", "--output_hex"], text=True)
        values = re.findall(r" => ([0-9A-F]*)$", rows, re.MULTILINE)
        return data + bytes.fromhex("".join(values))
    if file.suffix == ".cwb":
        return data + b"".join(payload for _, payload in backups.frames_of(data))
    return re.sub(rb"\0{64,}", b"\0", data)


def found_in(folder, wanted):
    """The names of the secrets in each file that has some. Nothing may write to the folder meanwhile."""
    files = [folder] if folder.is_file() else [file for file in folder.rglob("*") if file.is_file()]
    found = {}
    for file in files:
        content = content_of(file)
        if names := {name for name, secret in wanted.items() if any(form in content for form in forms_of(secret))}:
            found[str(file.relative_to(folder))] = names
    return found


def new_key(*file):
    return backups.run("sealing", "new-key", *file).stdout.decode().strip()


def wait_for_sealing(node, state="sealed", other_than=None, says=""):
    def reached():
        status = node.get("/v1/sealing")[1]
        return (status.get("state") == state and (other_than is None or status["key"] != other_than)
                and says in "\n".join(status["waits"]) and status)
    try:
        return wait_until(f"the state {state}", reached, 180)
    except Exception:
        print(node.get("/v1/sealing"), file=sys.stderr)
        raise


def ask(node, method, path, body):
    status, answer = wait_until(path, lambda: (got := node.send(method, f"/v1/{path}", body))[0] != 503 and got, 60)
    assert status in (200, 201), (path, status, answer)
    return answer


class Planted:
    """An SQS key, endpoints of a queue and of a topic, and a sink. `secrets` has them by name."""

    def __init__(self):
        self.hook = Hook()
        self.secrets = {name: secrets.token_hex(16) for name in (
            "push secret", "push header", "push query", "check secret", "topic secret", "sink header", "sink key")}
        self.rules = [
            {"sink": "sealed", "url": self.hook.url + "/sink", "headers": {"X-Key": self.secrets["sink header"]},
             "signature": {"key": self.secrets["sink key"]}},
            {"id": "sealed", "sql": "SELECT topic FROM 'sealed'", "actions": [{"http": {"sink": "sealed"}}]}]

    def plant(self, node, with_rules=True):
        known, url = self.secrets, self.hook.url
        key = ask(node, "POST", "tokens", {"role": "admin", "sqs": True})
        self.key_id, known["SQS key"] = key["access_key_id"], key["secret_access_key"]
        ask(node, "PUT", "queues/sealed", {
            "push": {"url": f"{url}/push?key={known['push query']}", "secret": known["push secret"],
                     "headers": {"X-Key": known["push header"]}},
            "check": {"url": f"{url}/check", "secret": known["check secret"]}})
        ask(node, "PUT", "topics/sealed", {})
        ask(node, "PUT", "topics/sealed/subscriptions/web", {"url": f"{url}/topic", "secret": known["topic secret"]})
        if with_rules:
            ask(node, "PUT", "rules?confirm=true", {"files": [{"name": "sealed.json", "text": json.dumps(self.rules)}]})
        return self

    def check(self, node):
        known = self.secrets
        self.hook.calls.clear()
        ask(node, "POST", "queues/sealed/messages", {"messages": [{"payload": "x"}]})
        ask(node, "POST", "topics/sealed/messages", {"messages": [{"payload": "x"}]})
        ask(node, "POST", "publish", {"topic": "sealed", "payload": "x"})
        for path, key, header in ((f"/push?key={known['push query']}", known["push secret"], known["push header"]),
                                  ("/topic", known["topic secret"], None),
                                  ("/sink", known["sink key"], known["sink header"])):
            _, body, headers = wait_until(path, lambda: next((c for c in self.hook.calls if c[0] == path), None), 60)
            time, mac = re.fullmatch(r"t=(\d+),sha256=(\w+)", headers["Causeway-Signature"]).groups()
            assert mac == hmac.digest(key.encode(), f"{time}.{body}".encode(), "sha256").hex(), path
            assert headers.get("X-Key") == header, path

    def check_sqs(self, node, now_s):
        """Lists the queues with Signature Version 4."""
        stamp, body = datetime.datetime.utcfromtimestamp(now_s).strftime("%Y%m%dT%H%M%SZ"), b"Action=ListQueues"
        scope, key = f"{stamp[:8]}/local/sqs/aws4_request", b"AWS4" + self.secrets["SQS key"].encode()
        canonical = (f"POST\n/sqs\n\nhost:{node.api.split('//')[1]}\nx-amz-date:{stamp}\n\nhost;x-amz-date\n"
                     + hashlib.sha256(body).hexdigest())
        for part in (*scope.split("/"),
                     f"AWS4-HMAC-SHA256\n{stamp}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"):
            key = hmac.digest(key, part.encode(), "sha256")
        headers = {"X-Amz-Date": stamp, "Authorization": f"AWS4-HMAC-SHA256 Credential={self.key_id}/{scope}, "
                                                         f"SignedHeaders=host;x-amz-date, Signature={key.hex()}"}
        with open_url(urllib.request.Request(f"{node.api}/sqs", body, headers), timeout=40) as answer:
            assert b"/sealed<" in answer.read()
