// kafkajs as a relay of kafka_clients.py, which describes the arguments and the lines.
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import kafkajs from "kafkajs";

const [role, topic, mode] = process.argv.slice(2);
const kafka = new kafkajs.Kafka({
  brokers: process.env.BROKERS.split(","),
  ssl: { ca: [readFileSync(process.env.CA)] },
  sasl: { mechanism: "plain", username: "token", password: process.env.PASSWORD },
});

if (role === "consume") {
  const consumer = kafka.consumer({ groupId: topic });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message }) => console.log(`got ${partition} ${message.offset} ${message.value}`),
  });
} else {
  const producer = kafka.producer();
  const compression = kafkajs.CompressionTypes[mode.toUpperCase()];
  await producer.connect();
  for await (const line of createInterface({ input: process.stdin })) {
    const [key, value] = line.split(" ");
    await producer.send({ topic, compression, messages: [{ key, value }] }).then(
      ([place]) => console.log(`acked ${place.partition} ${place.baseOffset} ${value}`),
      (error) => console.log(`failed ${value} ${error}`),
    );
  }
  await producer.disconnect();
}
