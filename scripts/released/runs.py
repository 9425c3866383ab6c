"""A FIFO queue of SQS, of whose last batch a part was given back while the rest is in flight."""
import json
import urllib.request

from hub import open_url
from released.deployment import Deployment
from released.mqtt import DAY_S
from released.report import Json, Report

QUEUE = "run.fifo"


def sqs(hub: Deployment, action: str, queue: str, **parameters: object) -> Json:
    node = hub.nodes[0]
    headers = {"Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": f"AmazonSQS.{action}", **node.headers()}
    body = json.dumps({"QueueName" if action == "CreateQueue" else "QueueUrl": queue, **parameters}).encode()
    with open_url(urllib.request.Request(f"{node.api}/sqs", body, headers), timeout=40) as answer:
        return dict(json.load(answer))


def receive(hub: Deployment, queue: str, seconds: int = DAY_S // 2) -> dict[str, str]:
    """The handles by the bodies, in their order."""
    answer = sqs(hub, "ReceiveMessage", queue, MaxNumberOfMessages=10, VisibilityTimeout=seconds)
    return {message["Body"]: message["ReceiptHandle"] for message in answer.get("Messages", [])}


def fill(hub: Deployment) -> Json:
    sqs(hub, "CreateQueue", QUEUE, Attributes={"FifoQueue": "true", "ContentBasedDeduplication": "true"})
    for body in "abc":
        sqs(hub, "SendMessage", QUEUE, MessageBody=body, MessageGroupId="group")
    handles = receive(hub, QUEUE)
    for body in "ac":
        sqs(hub, "ChangeMessageVisibility", QUEUE, ReceiptHandle=handles[body], VisibilityTimeout=0)
    return {"in_flight": handles["b"]}


def check(hub: Deployment, expected: Json, report: Report) -> None:
    report.expect("run", hub.ask("POST", f"queues/{QUEUE}/receive", {})["messages"], [])
    first = receive(hub, QUEUE)
    report.expect("run", list(first), ["a"])
    for handle in (*first.values(), expected["in_flight"]):
        sqs(hub, "DeleteMessage", QUEUE, ReceiptHandle=handle)
    report.expect("run", list(receive(hub, QUEUE)), ["c"])
