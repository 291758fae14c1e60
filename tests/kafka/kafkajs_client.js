// The roles of failover_test.py on kafkajs.
// Usage: node kafkajs_client.js PACKAGE_FOLDER produce|consume|seek SERVERS TOPIC [MILLISECONDS]
const readline = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");

const [folder, role, servers, topic, time] = process.argv.slice(2);
const { Kafka, Partitioners } = require(folder);
const kafka = new Kafka({
  brokers: servers.split(","),
  connectionTimeout: 10000,
  retry: { initialRetryTime: 100, maxRetryTime: 500 },
  logCreator: () => (entry) => console.error(entry.log.timestamp, entry.log.message, entry.log.error ?? ""),
});

async function produce() {
  const producer = kafka.producer({
    idempotent: true,
    createPartitioner: Partitioners.DefaultPartitioner,
    retry: { retries: Number.MAX_SAFE_INTEGER },
  });
  await producer.connect();
  for await (const line of readline.createInterface({ input: process.stdin })) {
    const [key, value] = line.split("\t");
    await producer.send({ topic, messages: [{ key, value }] });
  }
  await producer.disconnect();
}

async function join(groupId) {
  const member = kafka.consumer({ groupId, heartbeatInterval: 500, sessionTimeout: 10000, maxWaitTimeInMs: 200 });
  await member.connect();
  await member.subscribe({ topic, fromBeginning: true });
  return member;
}

async function consume() {
  const member = await join(topic);
  process.on("SIGTERM", () => member.disconnect().then(() => process.exit()));
  await member.run({ eachMessage: async ({ message }) => console.log(`${message.value}`) });
}

// A node that has returned takes its partitions back, and the admin client does not follow a leader that moves.
async function withAdmin(request) {
  for (let attempt = 1; ; attempt++) {
    const admin = kafka.admin();
    await admin.connect();
    try {
      return await request(admin);
    } catch (error) {
      if (!["NOT_LEADER_FOR_PARTITION", "LEADER_NOT_AVAILABLE"].includes(error.type) || attempt === 50) throw error;
    } finally {
      await admin.disconnect();
    }
    await sleep(200);
  }
}

async function seek() {
  const groupId = "seeking-js";
  const found = await withAdmin((admin) => admin.fetchTopicOffsetsByTimestamp(topic, Number(time)));
  await withAdmin((admin) => admin.setOffsets({ groupId, topic, partitions: found }));
  const member = await join(groupId);
  const first = await new Promise((resolve) =>
    member.run({ eachMessage: async ({ partition, message }) => partition === 0 && resolve(message) }),
  );
  console.log(`${first.value}`);
  await member.disconnect();
}

({ produce, consume, seek })[role]();
