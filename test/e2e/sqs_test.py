"""SQS's protocol with AWS's own clients: its actions in both forms, who may, the examples, and a leader's death.

The clients are installed into FOLDER. Without their registries the test is skipped, but under CI=true it fails.

Usage: sqs_test.py PATH_OF_CAUSEWAY FOLDER [hub | cluster | TEST…]
"""
import base64
import concurrent.futures
import contextlib
import datetime
import hashlib
import itertools
import json
import re
import subprocess
import sys
import threading
import time
import unittest.mock
import urllib.error
import urllib.request

from fleet import names_in_each_set
from hub import Hub, open_url, wait_until
from local_cluster import STEADY_LEADERS, LocalCluster
from queue_failover import LEASE_S, lose_the_leader
from runner import run_tests
from sqs_clients import REGION, RELAYS, AwsCli, Clients, SdkRelay

PROGRAM, CLIENTS = sys.argv[1], Clients(sys.argv[2])
import botocore.auth  # noqa: E402
from botocore.awsrequest import AWSRequest  # noqa: E402
from botocore.credentials import Credentials  # noqa: E402
from botocore.exceptions import BotoCoreError, ClientError  # noqa: E402

RULES = [{"queue": "declared", "visibility_timeout_s": 500},
         {"id": "all", "sql": "SELECT payload.t AS t FROM 'plant/#'", "actions": [{"queue": {"name": "declared"}}]}]
OLD = "AWS.SimpleQueueService."
INVALID = "InvalidParameterValue"


class Queue:
    """A client's actions with the QueueUrl filled in."""

    def __init__(self, sqs, name):
        self.sqs, self.name, self.arn = sqs, name, f"arn:aws:sqs:{REGION}:000000000000:{name}"
        self.url = f"{sqs.meta.endpoint_url}/000000000000/{name}"

    def __getattr__(self, action):
        return lambda **parameters: getattr(self.sqs, action)(QueueUrl=self.url, **parameters)

    def attributes(self):
        return self.get_queue_attributes(AttributeNames=["All"])["Attributes"]

    def counts(self):
        attributes = self.attributes()
        return [int(attributes["ApproximateNumberOfMessages" + kind]) for kind in ("", "NotVisible", "Delayed")]

    def take(self, count=10, **parameters):
        usual = {"MaxNumberOfMessages": count, "AttributeNames": ["All"], "MessageAttributeNames": ["All"]}
        return self.receive_message(**usual | parameters).get("Messages", [])


def create(sqs, name, **attributes):
    usual = {"VisibilityTimeout": "600"} | ({"FifoQueue": "true"} if name.endswith(".fifo") else {})
    queue = Queue(sqs, name)
    assert sqs.create_queue(QueueName=name, Attributes=usual | attributes)["QueueUrl"] == queue.url
    return queue


def refused(code, action, *arguments, **parameters):
    try:
        answer = action(*arguments, **parameters)
    except ClientError as error:
        assert error.response["Error"]["Code"] == code and error.response["Error"]["Message"], error.response
        return error
    raise AssertionError(f"{code} was expected: {answer}")


def bodies(messages):
    return [message["Body"] for message in messages]


def entries(key, values, **more):
    return [{"Id": str(i), key: value, **more} for i, value in enumerate(values)]


def string(value, kind="String"):
    return {"DataType": kind, "StringValue": value}


def redrive_to(queue):
    return json.dumps({"deadLetterTargetArn": queue.arn, "maxReceiveCount": "1"})


def fetch(url, body=None, headers=()):
    """The code of an error in the Query form, or else the status."""
    try:
        with open_url(urllib.request.Request(url, body, dict(headers)), timeout=60) as answer:
            return answer.status
    except urllib.error.HTTPError as error:
        return (re.findall("<Code>(.*)</Code>", error.read().decode()) or [error.code])[0]


def new_keys(hubs, *words):
    out = subprocess.check_output([PROGRAM, "token", "create", *words, "--sqs", "--api", hubs[0].api], text=True)
    told = dict(line.split("=") for line in out.splitlines())
    for hub in hubs:
        wait_until("the token", lambda: told["AWS_ACCESS_KEY_ID"] in str(hub.get("/v1/tokens")), 60)
    return told["AWS_ACCESS_KEY_ID"], told["AWS_SECRET_ACCESS_KEY"], told["CAUSEWAY_TOKEN"]


def in_both_forms(test):
    def both():
        for form in ("json", "query"):
            test(CLIENTS.boto3(HUB, form=form), f"{test.__name__}-{form}")
    both.__name__ = test.__name__
    return both


@in_both_forms
def test_queues(sqs, name):
    gone = refused(OLD + "NonExistentQueue", Queue(sqs, name).send_message, MessageBody="a")
    assert isinstance(gone, sqs.exceptions.QueueDoesNotExist)
    queue = create(sqs, name, DelaySeconds="900")
    assert create(sqs, name).url == sqs.get_queue_url(QueueName=name)["QueueUrl"]
    other = refused("QueueAlreadyExists", create, sqs, name, DelaySeconds="1")
    assert isinstance(other, sqs.exceptions.QueueNameExists)
    for bad in ("a b", "a.b", "a" * 81, "a.fifo"):
        refused(INVALID, sqs.create_queue, QueueName=bad)
    queue.set_queue_attributes(Attributes={"MaximumMessageSize": "1024"})
    for bad in ({"VisibilityTimeout": "43201"}, {"KmsMasterKeyId": "k"}, {"Policy": "{}"}, {"FifoQueue": "true"}):
        refused("InvalidAttributeValue", queue.set_queue_attributes, Attributes={"DelaySeconds": "5", **bad})
    refused("InvalidAttributeName", queue.set_queue_attributes, Attributes={"DeduplicationScope": "queue"})
    refused("InvalidAttributeName", queue.get_queue_attributes, AttributeNames=["Colour"])
    assert queue.attributes().items() >= {"DelaySeconds": "900", "MaximumMessageSize": "1024", "QueueArn": queue.arn,
                                          "MessageRetentionPeriod": "0"}.items()
    queue.send_message(MessageBody="a" * 1024)
    queue.send_message(MessageBody="now", DelaySeconds=0)
    refused(INVALID, queue.send_message, MessageBody="a" * 1024, MessageAttributes={"a": string("b")})
    assert queue.counts() == [1, 0, 1]
    queue.purge_queue()
    assert queue.counts() == [0, 0, 0] and "Tags" not in queue.list_queue_tags()

    tagged = Queue(sqs, name + "-2")
    sqs.create_queue(QueueName=tagged.name, tags={"a": "1", "b": "2"})
    tagged.tag_queue(Tags={"a": "<ü>", "c": ""})
    tagged.untag_queue(TagKeys=["b", "never"])
    assert tagged.list_queue_tags()["Tags"] == HUB.read("/v1/queues/" + tagged.name)["labels"] == {"a": "<ü>", "c": ""}
    pages = sqs.get_paginator("list_queues").paginate(QueueNamePrefix=name, PaginationConfig={"PageSize": 1})
    assert [page["QueueUrls"] for page in pages] == [[queue.url], [tagged.url]]
    tagged.delete_queue()
    assert "QueueUrls" not in sqs.list_queues(QueueNamePrefix=tagged.name)
    for action in (tagged.take, tagged.purge_queue, tagged.delete_queue, lambda: tagged.tag_queue(Tags={"a": "1"})):
        refused(OLD + "NonExistentQueue", action)


@in_both_forms
def test_messages(sqs, name):
    queue, body = create(sqs, name), " <a b='+'>&amp;%41\"\\\r\n\t😀]]> "
    attributes = {"x.a": string("ü"), "x.b": string("-1.5e3", "Number.float"),
                  "Z": {"DataType": "Binary", "BinaryValue": b"\0\xff"}}
    sent = queue.send_message(MessageBody=body, MessageAttributes=attributes,
                              MessageSystemAttributes={"AWSTraceHeader": string("Root=1")})
    [first] = queue.take(VisibilityTimeout=0)
    assert (first["Body"], first["MessageAttributes"], first["MessageId"]) == (body, attributes, sent["MessageId"])
    assert first["MD5OfBody"] == sent["MD5OfMessageBody"] == hashlib.md5(body.encode()).hexdigest()
    assert first["MD5OfMessageAttributes"] == sent["MD5OfMessageAttributes"]  # Java's SDK checks their value
    assert first["Attributes"].items() >= {"AWSTraceHeader": "Root=1", "SenderId": "loopback"}.items()
    [second] = queue.take(MessageAttributeNames=["x.*"], AttributeNames=["ApproximateReceiveCount"])
    assert set(second["MessageAttributes"]) == {"x.a", "x.b"}
    assert second["Attributes"] == {"ApproximateReceiveCount": "2"}
    assert queue.counts() == [0, 1, 0] and "Messages" not in queue.receive_message()

    handle = second["ReceiptHandle"]
    refused("ReceiptHandleIsInvalid", create(sqs, name + "-2").delete_message, ReceiptHandle=handle)
    queue.change_message_visibility(ReceiptHandle=handle, VisibilityTimeout=0)
    queue.change_message_visibility(ReceiptHandle=handle, VisibilityTimeout=600)
    assert queue.counts() == [0, 1, 0]
    for _ in range(2):
        queue.delete_message(ReceiptHandle=handle)
        assert queue.counts() == [0, 0, 0]
    refused(INVALID, queue.change_message_visibility, ReceiptHandle=handle, VisibilityTimeout=9)

    refused("MissingParameter", queue.send_message, MessageBody="")
    refused("InvalidMessageContents", queue.send_message, MessageBody="\uffff")
    refused(INVALID, queue.take, 11)
    for bad in ({"aws.a": string("b")}, {"a..b": string("b")}, {"a": string("")}, {"a": string("b", "Number")},
                {"a": string("b", "Text")}, {f"a{i}": string("b") for i in range(11)}):
        refused(INVALID, queue.send_message, MessageBody="a", MessageAttributes=bad)
    queue.send_message(MessageBody="a" * 2**20)
    assert bodies(queue.take()) == ["a" * 2**20]
    queue.set_queue_attributes(Attributes={"ReceiveMessageWaitTimeSeconds": "20"})
    queue.send_message(MessageBody="awaited", DelaySeconds=1)
    assert bodies(queue.take()) == ["awaited"]


def test_handles_of_earlier_receives():
    def received_twice(text):
        queue.send_message_batch(Entries=entries("MessageBody", text))
        handles = [one["ReceiptHandle"] for one in queue.take(VisibilityTimeout=0)]
        assert bodies(queue.take()) == list(text)
        return handles
    queue = create(CLIENTS.boto3(HUB), "earlier")
    a, b, c = received_twice("abc")
    assert HUB.post("/v1/queues/earlier/ack", {"receipts": [a.split("-")[0]]})[1]["acknowledged"] == 0
    queue.change_message_visibility(ReceiptHandle=b, VisibilityTimeout=0)
    assert queue.counts() == [1, 2, 0]
    queue.change_message_visibility(ReceiptHandle=b, VisibilityTimeout=600)
    assert queue.counts() == [0, 3, 0]
    assert "Failed" not in queue.delete_message_batch(Entries=entries("ReceiptHandle", [a, b, a]))
    assert queue.counts() == [0, 1, 0]
    queue.change_message_visibility(ReceiptHandle=c, VisibilityTimeout=1)
    assert bodies(queue.take(WaitTimeSeconds=20)) == ["c"]

    # The messages of a new queue have the same numbers.
    queue.delete_queue()
    create(queue.sqs, queue.name)
    assert received_twice("x")[0].split(".")[:2] == a.split(".")[:2]
    queue.delete_message(ReceiptHandle=a)
    refused(INVALID, queue.change_message_visibility, ReceiptHandle=a, VisibilityTimeout=0)
    assert queue.counts() == [0, 1, 0]


def test_urls_follow_the_endpoint():
    keys = new_keys([HUB], "admin")
    for form in ("json", "query"):
        plain, below = CLIENTS.boto3(HUB, keys, form, path=""), CLIENTS.boto3(HUB, keys, form)
        queue = create(plain, "url-" + form)
        assert queue.url == f"{HUB.api}/000000000000/url-{form}"
        assert plain.get_queue_url(QueueName=queue.name)["QueueUrl"] == queue.url
        [longer] = below.list_queues(QueueNamePrefix=queue.name)["QueueUrls"]
        assert longer == f"{HUB.api}/sqs/000000000000/url-{form}"
        assert plain.list_queues(QueueNamePrefix=queue.name)["QueueUrls"] == [queue.url]
        plain.send_message(QueueUrl=longer, MessageBody="a")
        below.send_message(QueueUrl=queue.url, MessageBody="b")
        for url in (queue.url, longer, f"{HUB.api}/123456789012/{queue.name}/"):
            assert fetch(url, b"Action=SendMessage&MessageBody=c") == 200, url
        assert bodies(queue.take()) == list("abccc")
    assert fetch(HUB.api + "/000000000000/never", b"Action=PurgeQueue") == OLD + "NonExistentQueue"
    for path in ("/?Action=ListQueues", "/?Version=2012-11-05&Action=ListQueues", "/000000000000/a?Action=PurgeQueue"):
        assert fetch(HUB.api + path) == "AccessDenied", path
    assert [fetch(HUB.api + path) for path in ("/", "/?view=queues", "/000000000000", "/00000000000x/a")] == [
        200, 200, 404, 404]


@in_both_forms
def test_batches(sqs, name):
    def outcome(answer):
        return "".join(one["Id"] for one in answer["Successful"]), {one["Id"]: one["Code"] for one in answer["Failed"]}
    queue = create(sqs, name)
    for code, bad in (("EmptyBatchRequest", []), ("TooManyEntriesInBatchRequest", entries("MessageBody", "a" * 11)),
                      ("BatchEntryIdsNotDistinct", entries("MessageBody", "a") * 2),
                      ("InvalidBatchEntryId", entries("MessageBody", "a", Id="a:b")),
                      ("BatchRequestTooLong", entries("MessageBody", ["a" * 2**20, "b"]))):
        refused(OLD + code, queue.send_message_batch, Entries=bad)
    answer = queue.send_message_batch(Entries=entries("MessageBody", "ab\1defghij"))
    assert outcome(answer) == ("013456789", {"2": "InvalidMessageContents"})
    messages = queue.take()
    assert bodies(messages) == list("abdefghij")
    assert [one["MessageId"] for one in messages] == [one["MessageId"] for one in answer["Successful"]]
    handles = ["nonsense"] + [one["ReceiptHandle"] for one in messages]
    answer = queue.change_message_visibility_batch(Entries=entries("ReceiptHandle", handles[:3], VisibilityTimeout=1))
    assert outcome(answer) == ("12", {"0": "ReceiptHandleIsInvalid"})
    assert "Failed" not in queue.delete_message_batch(Entries=entries("ReceiptHandle", handles[3:]))
    assert bodies(queue.take(WaitTimeSeconds=20)) == ["a", "b"] and queue.counts() == [0, 2, 0]


@in_both_forms
def test_fifo(sqs, name):
    def send(body, group, **more):
        answer = queue.send_message(MessageBody=body, MessageGroupId=group, **more)
        return answer["SequenceNumber"], answer["MessageId"]
    queue = create(sqs, name + ".fifo")
    refused("MissingParameter", queue.send_message, MessageBody="a", MessageDeduplicationId="1")
    refused(INVALID, send, "a", "a")
    queue.set_queue_attributes(Attributes={"ContentBasedDeduplication": "True"})
    refused(INVALID, send, "a", "a", DelaySeconds=1)
    sent = [send(body, body[0]) for body in ("a1", "b1", "a2", "a3")]
    assert sent == sorted(set(sent)) and send("a1", "b") == sent[0]
    late = queue.take(2, VisibilityTimeout=0)
    refused(INVALID, queue.delete_message, ReceiptHandle=late[0]["ReceiptHandle"])
    refused(INVALID, queue.change_message_visibility, ReceiptHandle=late[0]["ReceiptHandle"], VisibilityTimeout=9)
    for message in queue.take(2):
        queue.change_message_visibility(ReceiptHandle=message["ReceiptHandle"], VisibilityTimeout=0)
    run = queue.take(2)
    refused(INVALID, queue.delete_message, ReceiptHandle=late[0]["ReceiptHandle"])
    error = refused(INVALID, queue.change_message_visibility, ReceiptHandle=late[0]["ReceiptHandle"],
                    VisibilityTimeout=0)
    assert "The receipt handle has expired" in str(error)
    [failed] = queue.delete_message_batch(Entries=entries("ReceiptHandle", [late[0]["ReceiptHandle"]]))["Failed"]
    assert failed["Code"] == "ReceiptHandleIsInvalid"
    assert bodies(late) == bodies(run) == ["a1", "a2"] and bodies(queue.take()) == ["b1"]
    assert run[0]["Attributes"].items() >= {"MessageGroupId": "a", "SequenceNumber": sent[0][0],
                                            "MessageDeduplicationId": hashlib.sha256(b"a1").hexdigest()}.items()
    for message in (run[0], *run):
        assert not queue.take()
        queue.delete_message(ReceiptHandle=message["ReceiptHandle"])
    assert send("a1", "a") == sent[0] and bodies(queue.take()) == ["a3"]
    queue.set_queue_attributes(Attributes={"DeduplicationScope": "messageGroup"})
    for body in ("c1", "d1", "c2"):
        send(body, body[0] * 128, MessageDeduplicationId="i" * 128)
    messages = queue.take()
    assert bodies(messages) == ["c1", "d1"] and messages[0]["Attributes"]["MessageDeduplicationId"] == "i" * 128


def test_a_fifo_message_that_is_given_back_passes_the_rest_of_its_batch():
    def give_back(message, seconds=0):
        queue.change_message_visibility(ReceiptHandle=message["ReceiptHandle"], VisibilityTimeout=seconds)
    queue = create(CLIENTS.boto3(HUB), "back.fifo", ContentBasedDeduplication="true")
    for body in "abcd":
        queue.send_message(MessageBody=body, MessageGroupId="group")
    a, b, c = queue.take(3)
    give_back(b)
    assert not queue.take()
    give_back(a)
    assert HUB.post("/v1/queues/back.fifo/receive", {})[1]["messages"] == []
    a, b = again = queue.take()
    assert bodies(again) == ["a", "b"]
    give_back(a, 1)
    [a] = queue.take(WaitTimeSeconds=20)
    handles = [message["ReceiptHandle"] for message in (a, b, c)]
    assert "Failed" not in queue.delete_message_batch(Entries=entries("ReceiptHandle", handles))
    assert bodies(queue.take()) == ["d"]


def test_messages_of_rules_and_of_the_api():
    queue = Queue(CLIENTS.boto3(HUB), "declared")
    assert HUB.post("/v1/publish", {"topic": "plant/7", "payload": '{"t":1}'})[0] < 300
    [message] = queue.take(WaitTimeSeconds=20, MessageAttributeNames=["Causeway.*"])
    assert json.loads(message["Body"]) == {"t": 1}
    assert message["MessageAttributes"] == {"Causeway.Topic": string("plant/7")}
    for form, payload in itertools.product(("json", "query"), (b"\xff\0", b"\x1b", b"")):
        text = base64.b64encode(payload).decode()
        assert HUB.post("/v1/queues/declared/messages", {"payload": text, "encoding": "base64"})[0] == 201
        [message] = Queue(CLIENTS.boto3(HUB, form=form), "declared").receive_message()["Messages"]
        assert (message["Body"], message["MD5OfBody"]) == (text, hashlib.md5(text.encode()).hexdigest())
        assert message.get("MessageAttributes") == ({"Causeway.Encoding": string("base64")} if payload else None)
    queue.send_message(MessageBody="back", MessageGroupId="k", MessageAttributes={"a": string("b")})
    [message] = HUB.post("/v1/queues/declared/receive", {})[1]["messages"]
    assert (message["payload"], message["key"], message["attributes"]) == ("back", "k", {"a": "b"})
    refused(OLD + "UnsupportedOperation", queue.delete_queue)
    refused(OLD + "UnsupportedOperation", queue.set_queue_attributes, Attributes={"VisibilityTimeout": "1"})
    queue.tag_queue(Tags={"a": "b"})


@in_both_forms
def test_rights(sqs, name):
    def client(*words):
        keys = new_keys([HUB], *words)
        return keys[0], CLIENTS.boto3(HUB, keys, sqs.meta.service_model.protocol)
    (owner_id, owner), (guest_id, guest) = client("app", "--queue", name + "-app*"), client("app", "--queue", "x")
    foreign, lent, own = create(sqs, name), Queue(owner, create(sqs, name + "-app1").name), create(owner, name + "-app")
    refused("AccessDenied", create, owner, name + "-other")
    refused("AccessDenied", own.set_queue_attributes, Attributes={"RedrivePolicy": redrive_to(foreign)})
    create(owner, lent.name).send_message(MessageBody="a")
    for action in (lent.purge_queue, lent.delete_queue, lambda: lent.tag_queue(Tags={"a": "b"})):
        refused("AccessDenied", action)
    assert owner.list_queues()["QueueUrls"] == [own.url, lent.url]
    page = owner.list_queues(MaxResults=1)
    assert (page["QueueUrls"], page["NextToken"]) == ([own.url], own.name)
    if hasattr(owner, "start_message_move_task"):
        foreign.set_queue_attributes(Attributes={"RedrivePolicy": redrive_to(own)})
        refused("AccessDenied", owner.start_message_move_task, SourceArn=own.arn, DestinationArn=foreign.arn)
        refused("AccessDenied", owner.start_message_move_task, SourceArn=own.arn)
        Queue(sqs, lent.name).set_queue_attributes(Attributes={"RedrivePolicy": redrive_to(own)})
        owner.start_message_move_task(SourceArn=own.arn)

    visited = Queue(guest, own.name)
    refused("AccessDenied", visited.attributes)
    own.add_permission(Label="all", AWSAccountIds=[guest_id], Actions=["*"])
    own.add_permission(Label="send", AWSAccountIds=[guest_id], Actions=["SendMessage", "GetQueueUrl"])
    assert [one["Sid"] for one in json.loads(visited.attributes()["Policy"])["Statement"]] == ["all", "send"]
    assert not visited.take()
    refused("AccessDenied", visited.remove_permission, Label="all")
    own.remove_permission(Label="all")
    refused("AccessDenied", visited.take)
    visited.send_message(MessageBody="a")
    assert HUB.read("/v1/queues/" + own.name)["rights"] == {"token:" + guest_id: ["send"]}
    own.remove_permission(Label="send")
    refused("AccessDenied", visited.send_message, MessageBody="a")
    for words in (["read-only"], ["operator", "--area", "rules"]):
        watched = Queue(client(*words)[1], own.name)
        assert watched.counts() == [1, 0, 0]
        for action in (watched.take, watched.purge_queue, lambda: create(watched.sqs, "new")):
            refused("AccessDenied", action)
    wanted = {("token:" + owner_id, f"POST /sqs/{own.name}?Action=AddPermission", 200),
              ("token:" + guest_id, f"POST /sqs/{own.name}?Action=GetQueueAttributes", 403)}
    wait_until("both records", lambda: wanted <= {(one["who"], one["action"], one.get("status"))
                                                  for one in HUB.read("/v1/audit?max=1000")["records"]})


def test_signatures():
    def signed(signer, *arguments, minutes=0, service="sqs", **request):
        request = AWSRequest(url=queue.url, **request)
        now = datetime.datetime.utcnow() + datetime.timedelta(minutes=minutes)
        with unittest.mock.patch("botocore.auth.get_current_datetime", lambda: now):
            signer(Credentials(*keys[:2]), service, REGION, *arguments).add_auth(request)
        return request.prepare()

    def post(sent=b"Action=ListQueues", **how):
        request = signed(botocore.auth.SigV4Auth, method="POST", data=b"Action=ListQueues", **how)
        return fetch(request.url, sent, request.headers)

    def presigned(life_s, minutes):
        return signed(botocore.auth.SigV4QueryAuth, life_s, minutes=minutes, method="GET",
                      params={"Action": "SendMessage", "MessageBody": "private ü+/~"}).url
    keys = new_keys([HUB], "admin")
    queue = create(CLIENTS.boto3(HUB, keys), "signed")
    assert [post(minutes=off) for off in (-20, -10, 10, 20)] == ["RequestExpired", 200, 200, "RequestExpired"]
    assert post(b"Action=PurgeQueue") == "SignatureDoesNotMatch" and post(service="sns") == "IncompleteSignature"
    url = presigned(3600, -30)
    assert fetch(url) == 200 and fetch(presigned(60, -2)) == "RequestExpired"
    for before, after in (("private", "other"), ("/signed", "/declared"), ("=3600", "=7200")):
        assert fetch(url.replace(before, after)) == "SignatureDoesNotMatch"
    assert fetch(url, None, {"X-Amz-Target": "AmazonSQS.PurgeQueue"}) == 400
    assert bodies(queue.take()) == ["private ü+/~"]

    # Nothing that is stored opens another door.
    assert [fetch(HUB.api + "/v1/queues", None, {"Authorization": "Bearer " + text})
            for text in (keys[2], keys[1], f"cw_{keys[0]}_{keys[1]}")] == [200, 401, 401]
    plain = HUB.post("/v1/tokens", {"role": "admin"})[1]
    wait_until("the token", lambda: plain["id"] in str(HUB.read("/v1/tokens")))
    for code, key, text in (("SignatureDoesNotMatch", *keys[::2]),
                            ("InvalidClientTokenId", plain["id"], plain["token"])):
        for secret in (hashlib.sha256(text.encode()).hexdigest(), ""):
            refused(code, CLIENTS.boto3(HUB, (key, secret)).list_queues)
    shown = str(HUB.read("/v1/tokens"))
    assert HUB.send("DELETE", "/v1/tokens/" + keys[0], {})[0] == 200
    wait_until("the revocation", lambda: post() == "InvalidClientTokenId")
    shown += str(HUB.read("/v1/audit?max=1000")) + HUB.log_text()
    assert not any(secret in shown for secret in (keys[1], "MessageBody", "X-Amz-Signature"))


def test_without_keys_and_malformed():
    url, body = HUB.api + "/sqs", b"Action=ListQueues"
    assert fetch(url, body) == fetch(HUB.api + "/", body) == 200
    for header in ("Origin", "Host", "Causeway-Delivery"):
        assert fetch(url, body, {header: "elsewhere.example"}) == "AccessDenied"
    assert fetch(url + "?Action=ListQueues") == "AccessDenied"  # as an image in any web page would ask
    assert (fetch(url, b""), fetch(url, b"Action=%FF")) == ("MissingAction", "InvalidAction")
    for bad in (b"a=%", b"a=%4", b"a=1&a=2", b"a=1&a.b=2", b"a.b=1&a=2", b"a." * 9999, b"a=1&" * 1001):
        assert fetch(url, body + b"&" + bad) == "MalformedInput", bad
    for bad in (b"Tag=1", b"Tag.1.Value=1", b"Tag.1.Key.a=1", b"Tag.1.Key=a&Tag.1.Value.b=1", b"Tag.1.Key=%FF"):
        assert fetch(url, b"Action=TagQueue&QueueUrl=declared&" + bad) == INVALID, bad
    for bad in (b"[" * 99999, b"[]", b'{"QueueUrl":7}', b'{"QueueUrl":"declared","Entries":[7,[],null]}'):
        assert fetch(url, bad, {"X-Amz-Target": "AmazonSQS.SendMessageBatch"}) == 400, bad
    with Hub(PROGRAM, config={"api": {"bind": "127.0.0.1:0", "auth": "required"}}) as hub:
        hub.token = lambda: (hub.data / "api-token").read_text().strip()
        assert fetch(hub.api + "/sqs", body) == "InvalidClientTokenId"
        refused("InvalidClientTokenId", CLIENTS.boto3(hub).list_queues)
        create(CLIENTS.boto3(hub, new_keys([hub], "app", "--queue", "a", "--token", hub.token())), "a")


def test_cluster_runs_the_examples():
    keys = new_keys(CLUSTER.nodes, "app", "--queue", "orders-*")
    for name, number, path in (("orders.py", 1, ""), ("orders.sh", 2, "/sqs"), ("orders.mjs", 3, "/sqs"),
                               ("Orders.java", 1, "/sqs")):
        out = CLIENTS.run_example(name, CLUSTER.node(number).api + path, keys)
        assert out == "2 tea\n2 milk & honey\n2 bread\nthe queue is gone\n", (name, out)


def test_cluster_moves_dead_letters_back():
    def tasks():
        return sqs.list_message_move_tasks(SourceArn=dead.arn, MaxResults=10)["Results"]
    sqs = CLIENTS.boto3(CLUSTER.node(2), attempts=10)
    dead, source = Queue(sqs, "dead"), Queue(sqs, "source")
    refused(INVALID, create, sqs, "source", RedrivePolicy=redrive_to(dead))
    create(sqs, "dead", RedriveAllowPolicy=json.dumps({"redrivePermission": "byQueue",
                                                       "sourceQueueArns": [source.arn]}))
    refused(INVALID, create, sqs, "stranger", RedrivePolicy=redrive_to(dead))
    create(sqs, "source", RedrivePolicy=redrive_to(dead))
    assert json.loads(source.attributes()["RedrivePolicy"]) == {"deadLetterTargetArn": dead.arn, "maxReceiveCount": 1}
    older = CLIENTS.boto3(CLUSTER.node(2), form="query", attempts=10)
    assert Queue(older, "dead").list_dead_letter_source_queues()["queueUrls"] == [source.url]
    sent = source.send_message(MessageBody="poison")
    wait_until("a dead letter", lambda: not source.take(VisibilityTimeout=0) and dead.counts()[0], 60)
    [letter] = dead.take(WaitTimeSeconds=20)
    assert (letter["MessageId"], letter["Attributes"]["DeadLetterQueueSourceArn"]) == (sent["MessageId"], source.arn)
    dead.change_message_visibility(ReceiptHandle=letter["ReceiptHandle"], VisibilityTimeout=0)
    assert bodies(dead.take(WaitTimeSeconds=20)) == ["poison"]
    Queue(CLIENTS.boto3(CLUSTER.node(3), attempts=10), "dead").change_message_visibility(
        ReceiptHandle=letter["ReceiptHandle"], VisibilityTimeout=0)
    sqs.start_message_move_task(SourceArn=dead.arn)
    assert bodies(source.take(WaitTimeSeconds=20)) == ["poison"]
    wait_until("its end", lambda: tasks()[0].items() >= {"Status": "COMPLETED",
                                                         "ApproximateNumberOfMessagesMoved": 1}.items(), 60)

    wait_until("a backlog", lambda: CLUSTER.node(2).post("/v1/queues/dead/messages",
                                                         {"messages": [{"payload": "a"}] * 1000})[0] == 200)
    slowly = {"SourceArn": dead.arn, "DestinationArn": source.arn, "MaxNumberOfMessagesPerSecond": 2}
    refused("ResourceNotFoundException", sqs.start_message_move_task, **slowly | {"DestinationArn": dead.arn + "2"})
    handle = sqs.start_message_move_task(**slowly)["TaskHandle"]
    refused(INVALID, sqs.start_message_move_task, **slowly)
    wait_until("the task", lambda: tasks()[0].items() >= {"Status": "RUNNING", "TaskHandle": handle, **slowly}.items())
    wait_until("its first step", lambda: source.counts()[0], 60)
    moved = sqs.cancel_message_move_task(TaskHandle=handle)["ApproximateNumberOfMessagesMoved"]
    wait_until("what was moved", lambda: 0 < moved == source.counts()[0])
    wait_until("both", lambda: [task["Status"] for task in tasks()] == ["CANCELLED", "COMPLETED"])
    refused("ResourceNotFoundException", sqs.cancel_message_move_task, TaskHandle=handle)


def test_cluster_loses_a_leader_under_the_cli_and_the_sdks():
    keys = new_keys(CLUSTER.nodes, "app", "--queue", "by-*")
    names = [names_in_each_set(f"by-{who}-{{}}.fifo", CLUSTER.sets)[0] for who in ("cli", "java", "javascript")]
    for name in names:
        create(CLIENTS.boto3(CLUSTER.node(1), keys, attempts=10), name, VisibilityTimeout=str(LEASE_S))
    with (contextlib.closing(SdkRelay(names[1], keys, CLIENTS.java(RELAYS / "Relay.java"))) as java,
          contextlib.closing(SdkRelay(names[2], keys, ["node", CLIENTS.folder / "node/relay.mjs"])) as javascript):
        lose_the_leader(CLUSTER, [AwsCli(names[0], keys), java, javascript])
    CLUSTER.heal(120)


def test_cluster_loses_the_leader_of_a_fifo_queue():
    keys = new_keys(CLUSTER.nodes, "app", "--queue", "load.fifo")
    create(CLIENTS.boto3(CLUSTER.node(1), keys, attempts=10), "load.fifo", VisibilityTimeout="4")
    ways = itertools.cycle([Queue(CLIENTS.boto3(node, keys, form), "load.fifo")
                            for form in ("json", "query") for node in CLUSTER.nodes])
    until, enough, sent, ids, deleted = time.monotonic() + 240, threading.Event(), {}, {}, set()

    def insist(action, **parameters):
        while time.monotonic() < until:
            try:
                return getattr(next(ways), action)(**parameters)
            except ClientError as error:
                assert error.response["ResponseMetadata"]["HTTPStatusCode"] >= 500, error.response
            except BotoCoreError:
                pass
            time.sleep(0.02)
        raise TimeoutError(action)

    def send(body):
        answer = insist("send_message", MessageBody=body, MessageGroupId=body[0], MessageDeduplicationId=body)
        assert sent.setdefault(body, answer["MessageId"]) == answer["MessageId"]

    def produce(group):
        for n in itertools.takewhile(lambda _: not enough.is_set(), itertools.count()):
            send(f"{group}{n:06}")
            send(f"{group}{n // 2:06}")  # the new leader, too, gets repeats of what the old one took

    def consume():
        messages = insist("take", WaitTimeSeconds=1)
        for one in messages:
            assert one["Body"] not in deleted and ids.setdefault(one["Body"], one["MessageId"]) == one["MessageId"]
        if messages:
            answer = insist("delete_message_batch", Entries=[{"Id": one["Body"], "ReceiptHandle": one["ReceiptHandle"]}
                                                             for one in messages])
            deleted.update(one["Id"] for one in answer.get("Successful", []))
        return messages

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        jobs = [pool.submit(produce, group) for group in "abc"]
        try:
            while len(deleted) < 60:
                last = consume()
            killing = pool.submit(CLUSTER.leader_of(int(last[0]["ReceiptHandle"].split(".")[0])).kill)
            while not killing.done():
                consume()
            before = len(sent)
            while len(sent) < before + 60:
                consume()
        finally:
            enough.set()
            for job in jobs:
                job.result()
        killing.result()
    while consume() or insist("counts") != [0, 0, 0]:
        pass
    assert ids == sent and sorted(ids, key=lambda body: body[0]) == sorted(sent)
    print(f"        {len(sent)} messages, {before} of them before the kill; {len(deleted)} deletes were confirmed")


def chosen(of_cluster):
    everything = sys.argv[3:] in ([], ["cluster" if of_cluster else "hub"])
    return [test for name, test in globals().items() if name.startswith("test_")
            and name.startswith("test_cluster") == of_cluster and (everything or name in sys.argv[3:])]


if __name__ == "__main__":
    assert chosen(False) or chosen(True), "no test has such a name"
    if chosen(False):
        with Hub(PROGRAM, rules=RULES) as HUB:
            run_tests(chosen(False))
    if chosen(True):
        CLIENTS.add_other_languages()
        with LocalCluster.fresh(PROGRAM, overrides=STEADY_LEADERS) as CLUSTER:
            run_tests(chosen(True))
