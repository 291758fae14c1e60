// The kafkajs part of transaction_clients_test.py. It prints what it has observed, as one JSON object.
// Usage: node kafkajs_transactions.js PACKAGE_FOLDER SERVER
const [folder, server] = process.argv.slice(2);
const { Kafka, Partitioners, logLevel } = require(folder);
const kafka = new Kafka({ brokers: [server], connectionTimeout: 10000, logLevel: logLevel.NOTHING });

async function connectedProducer() {
  const producer = kafka.producer({
    transactionalId: "js",
    idempotent: true,
    maxInFlightRequests: 1,
    createPartitioner: Partitioners.DefaultPartitioner,
  });
  await producer.connect();
  return producer;
}

async function begin(producer, value, offset) {
  const transaction = await producer.transaction();
  await transaction.sendBatch({ topicMessages: ["js-a", "js-b"].map((topic) => ({ topic, messages: [{ value }] })) });
  await transaction.sendOffsets({
    consumerGroupId: "js",
    topics: [{ topic: "js-in", partitions: [{ partition: 0, offset }] }],
  });
  return transaction;
}

async function readUpToLast(topic) {
  const member = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 200 });
  await member.connect();
  await member.subscribe({ topic, fromBeginning: true });
  const values = [];
  await new Promise((resolve) =>
    member.run({
      eachMessage: async ({ message }) => {
        values.push(`${message.value}`);
        if (values.at(-1) === "last") resolve();
      },
    }),
  );
  await member.disconnect();
  return values;
}

async function main() {
  const admin = kafka.admin();
  await admin.connect();
  const old = await connectedProducer();
  await (await begin(old, "first", "1")).commit();
  await (await begin(old, "aborted", "2")).abort();
  // It begins only when the earlier ones have ended in all partitions.
  const abandoned = await begin(old, "fenced", "3");
  const [{ partitions }] = await admin.fetchOffsets({ groupId: "js", topics: ["js-in"] });
  const successor = await connectedProducer();
  await (await begin(successor, "last", "4")).commit();
  const fenced = await abandoned.commit().catch((error) => error.type);
  const values = await Promise.all(["js-a", "js-b"].map(readUpToLast));
  console.log(JSON.stringify({ position: partitions[0].offset, fenced, values }));
  await Promise.all([admin, old, successor].map((each) => each.disconnect()));
}

main();
