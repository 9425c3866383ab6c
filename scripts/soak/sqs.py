"""A sender and a receiver of one queue, which speak the JSON protocol of SQS with Signature Version 4."""
import hashlib
import hmac
import json
import time

from rig.report import Json
from soak.client import UNAVAILABLE, Client
from soak.listeners import API_PORT, Listeners
from soak.worker import Receiver, Sender

QUEUE = "orders"
INTERNAL_ERROR = 500  # SQS's answer when a leader was lost


def signed(keys: Json, host: str, action: str, body: bytes) -> dict[str, str]:
    """The headers of a POST to /."""
    now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    headers = {"content-type": "application/x-amz-json-1.0", "host": host, "x-amz-date": now,
               "x-amz-target": f"AmazonSQS.{action}"}
    names, scope = ";".join(headers), f"{now[:8]}/eu-west-1/sqs/aws4_request"
    request = "\n".join(["POST", "/", "", *(f"{name}:{value}" for name, value in headers.items()), "", names,
                         hashlib.sha256(body).hexdigest()])
    text = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(request.encode()).hexdigest()])
    digest = f"AWS4{keys['secret_access_key']}".encode()
    for part in (*scope.split("/"), text):
        digest = hmac.digest(digest, part.encode(), "sha256")
    return headers | {"authorization": f"AWS4-HMAC-SHA256 Credential={keys['access_key_id']}/{scope}, "
                      f"SignedHeaders={names}, Signature={digest.hex()}"}


class Sqs:
    def __init__(self, listeners: Listeners) -> None:
        self.keys, self.url = listeners.token, f"{listeners.nodes[0].api}/000000000000/{QUEUE}"
        self.client = Client(listeners.nodes, API_PORT, unavailable=(INTERNAL_ERROR, *UNAVAILABLE))

    def call(self, action: str, **parameters: object) -> Json:
        body = json.dumps({"QueueUrl": self.url, **parameters}).encode()
        return self.client.exchange("POST", "/", body, lambda host: signed(self.keys, host, action, body))


class SqsSender(Sender):
    def __init__(self, listeners: Listeners) -> None:
        super().__init__("sqs-sender")
        self.sqs = Sqs(listeners)

    def send(self, number: int) -> None:
        self.sqs.call("SendMessage", MessageBody=str(number))


class SqsReceiver(Receiver):
    def __init__(self, listeners: Listeners) -> None:
        super().__init__("sqs-receiver")
        self.sqs = Sqs(listeners)

    def step(self) -> None:
        answer = self.sqs.call("ReceiveMessage", MaxNumberOfMessages=10, WaitTimeSeconds=1, VisibilityTimeout=10)
        if messages := answer.get("Messages"):
            self.got.update(int(one["Body"]) for one in messages)
            self.sqs.call("DeleteMessageBatch", Entries=[{"Id": str(index), "ReceiptHandle": one["ReceiptHandle"]}
                                                         for index, one in enumerate(messages)])
