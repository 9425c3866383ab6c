"""Sends three orders to a FIFO queue and works them off, with boto3. docs/apps/sqs.md says how to run it."""
import os

import boto3  # type: ignore

sqs = boto3.client("sqs", endpoint_url=os.environ["AWS_ENDPOINT_URL_SQS"])
url = sqs.create_queue(QueueName="orders-python.fifo", Attributes={"FifoQueue": "true"})["QueueUrl"]

for item in ("tea", "milk & honey", "bread"):
    sqs.send_message(QueueUrl=url, MessageBody=item, MessageGroupId="customer-7",
                     MessageDeduplicationId=item.replace(" ", "-"),
                     MessageAttributes={"count": {"DataType": "Number", "StringValue": "2"}})

left = 3
while left:
    answer = sqs.receive_message(QueueUrl=url, MaxNumberOfMessages=10, WaitTimeSeconds=20,
                                 MessageAttributeNames=["All"])
    for message in answer.get("Messages", []):
        print(message["MessageAttributes"]["count"]["StringValue"], message["Body"])
        sqs.delete_message(QueueUrl=url, ReceiptHandle=message["ReceiptHandle"])
        left -= 1

sqs.delete_queue(QueueUrl=url)
try:
    sqs.get_queue_url(QueueName="orders-python.fifo")
except sqs.exceptions.QueueDoesNotExist:
    print("the queue is gone")
