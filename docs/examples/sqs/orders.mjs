// Sends three orders to a FIFO queue and works them off, with the AWS SDK for JavaScript. docs/apps/sqs.md says how to run it.
import { QueueDoesNotExist, SQS } from "@aws-sdk/client-sqs";

const sqs = new SQS({ endpoint: new URL(process.env.AWS_ENDPOINT_URL_SQS).href });
const QueueName = "orders-javascript.fifo";
const { QueueUrl } = await sqs.createQueue({
  QueueName,
  Attributes: { FifoQueue: "true", ContentBasedDeduplication: "true" },
});

const sent = await sqs.sendMessageBatch({
  QueueUrl,
  Entries: ["tea", "milk & honey", "bread"].map((item, index) => ({
    Id: String(index),
    MessageBody: item,
    MessageGroupId: "customer-7",
    MessageAttributes: { count: { DataType: "Number", StringValue: "2" } },
  })),
});
if (sent.Failed?.length) throw new Error(sent.Failed[0].Message);

for (let left = 3; left > 0; ) {
  const { Messages = [] } = await sqs.receiveMessage({
    QueueUrl,
    MaxNumberOfMessages: 10,
    WaitTimeSeconds: 20,
    MessageAttributeNames: ["All"],
  });
  for (const { Body, MessageAttributes, ReceiptHandle } of Messages) {
    console.log(MessageAttributes.count.StringValue, Body);
    await sqs.deleteMessage({ QueueUrl, ReceiptHandle });
    left--;
  }
}

await sqs.deleteQueue({ QueueUrl });
try {
  await sqs.getQueueUrl({ QueueName });
} catch (error) {
  if (!(error instanceof QueueDoesNotExist)) throw error;
  console.log("the queue is gone");
}
