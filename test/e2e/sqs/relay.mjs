// Makes a call with the AWS SDK for JavaScript for each line of standard input. SdkRelay in sqs_clients.py writes the lines.
import { createInterface } from "node:readline";
import { SQS } from "@aws-sdk/client-sqs";

const actions = {
  async send(sqs, QueueUrl, bodies) {
    const Entries = bodies.map((Id) => ({ Id, MessageBody: Id, MessageGroupId: Id, MessageDeduplicationId: Id }));
    const { Successful = [] } = await sqs.sendMessageBatch({ QueueUrl, Entries });
    return Successful.map((one) => [one.Id, one.MessageId]);
  },
  async receive(sqs, QueueUrl) {
    const { Messages = [] } = await sqs.receiveMessage({ QueueUrl, MaxNumberOfMessages: 10, WaitTimeSeconds: 1 });
    return Messages.map((one) => [one.Body, one.MessageId, one.ReceiptHandle]);
  },
  async delete(sqs, QueueUrl, receipts) {
    const Entries = receipts.map((ReceiptHandle, index) => ({ Id: String(index), ReceiptHandle }));
    const { Successful = [] } = await sqs.deleteMessageBatch({ QueueUrl, Entries });
    return Successful.map((one) => one.Id);
  },
};

const clients = {};
for await (const line of createInterface({ input: process.stdin })) {
  const [endpoint, url, action, ...items] = line.split(" ");
  clients[endpoint] ??= new SQS({ endpoint });
  try {
    console.log("ok", (await actions[action](clients[endpoint], url, items)).join(" "));
  } catch (problem) {
    console.log("failed", JSON.stringify(String(problem)));
  }
}
