// Prints the size of each file that the queue names: node consumer.mjs QUEUE
import { stat } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";

const queue = `${process.env.CAUSEWAY_API ?? "http://127.0.0.1:8080"}/v1/queues/${process.argv[2]}`;
const token = process.env.CAUSEWAY_TOKEN;

async function post(action, body) {
  const answer = await fetch(`${queue}/${action}`, {
    method: "POST",
    headers: token ? { Authorization: `Bearer ${token}` } : {},
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(30_000),
  });
  if (!answer.ok) throw new Error(`${answer.status} ${await answer.text()}`);
  return answer.json();
}

async function handle(path, receipts) {
  if (!path.startsWith("/")) {
    return post("reject", { receipts, note: "not an absolute path" }); // it will never work
  }
  const file = await stat(path).catch(() => null);
  if (!file?.isFile()) {
    return post("retry", { receipts, note: "no such file" }); // it may work later
  }
  console.log(`${path} ${file.size}`);
  return post("ack", { receipts });
}

for (;;) {
  try {
    const { messages } = await post("receive", { max: 10, wait_s: 20, consumer: "javascript" });
    for (const message of messages) await handle(message.payload, [message.receipt]);
  } catch (problem) {
    console.error(problem.message); // what was not acknowledged comes back by itself
    await sleep(1000);
  }
}
