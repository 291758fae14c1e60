// The screens on which users of RabbitMQ and Kafka find their own broker's terms, with real clients.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { card, desk, figure, follow, open, press, row, sees, toScreen } from "./browser";
import { atEnd } from "./command";
import { Depot, freeAddress } from "./depot";
import { axeFindsNothing, inspect } from "./failure";
import type { Tests } from "./scene";

const queue = "mail:<b>welcome";

/** Publishes five messages, holds two, and prints why its connection was closed. */
const amqpClient = `
import pika, sys
url = pika.URLParameters("amqp://" + sys.argv[1])
url.client_properties = {"connection_name": "mailer <eu>"}
channel = pika.BlockingConnection(url).channel()
for number in range(5):
    channel.basic_publish("amq.topic", "user.new", str(number))
channel.basic_qos(prefetch_count=2)
channel.basic_consume(sys.argv[2], lambda *_: None)
try:
    channel.start_consuming()
except pika.exceptions.ConnectionClosedByBroker as closed:
    print(closed.reply_text, end="")
`;

/** Binds an exclusive queue, and keeps its connection open. */
const exclusiveClient = `
import pika, sys
channel = pika.BlockingConnection(pika.URLParameters("amqp://" + sys.argv[1])).channel()
channel.queue_declare("replies", exclusive=True)
channel.queue_bind("replies", "amq.direct", "own")
channel.connection.sleep(600)
`;

function begin(program: string, ...words: string[]) {
  const child = spawn(program, words, { stdio: ["ignore", "pipe", "ignore"] });
  const ended = once(child, "close");
  let printed = "";
  child.stdout.on("data", (piece) => (printed += String(piece)));
  atEnd(() => (child.kill(), ended));
  return { child, output: ended.then(() => printed) };
}

export const brokersTerms: Tests = {
  async "the binding of an exclusive queue cannot be removed, and others can"({ page, programs }) {
    const amqp = await freeAddress();
    const node = await new Depot(programs).alone(`--amqp.listen=${amqp}`);
    begin("/usr/bin/python3", "-c", exclusiveClient, amqp);
    await node.bash(`
      waybill amqp declare queue jobs
      waybill amqp bind amq.direct jobs --routing-key shared
      until [[ $(waybill amqp bindings) == *replies* ]]; do sleep 0.1; done`);
    const unbind = (text: string) => row(page, text).getByRole("button", { name: "Unbind …" });

    await open(page, `${node.origin}/bindings`);
    assert.deepEqual([await unbind("replies").isDisabled(), await unbind("jobs").isDisabled()], [true, false]);
    await toScreen(page, "AMQP");
    await follow(page.getByRole("main"), "replies");
    await sees(card(page, "Bindings"), "amq.direct own");
    assert.ok(await unbind("amq.direct").isDisabled());
  },

  async "a queue has its own screen, and its consumer's connection can be closed"(scene) {
    const { page, programs } = scene;
    const amqp = await freeAddress();
    const node = await new Depot(programs).alone(`--amqp.listen=${amqp}`, "--delivery.stuck-after=1s");
    await node.bash(`
      waybill amqp declare queue '${queue}' --arguments '{"x-max-length": 500}'
      waybill amqp bind amq.topic '${queue}' --routing-key 'user.*'
      waybill amqp policy set mails '^mail' '{"max-length": 900, "message-ttl": 3600000}' --priority 5 --yes
      waybill amqp policy set fallback '.' '{"max-length": 9000}' --yes`);
    const client = begin("/usr/bin/python3", "-c", amqpClient, amqp, queue);
    const [main, dialog] = [page.getByRole("main"), page.getByRole("dialog")];

    await open(page, `${node.origin}/alarms`);
    await sees(card(page, "Active alarms"), `Queue ${queue}:`);
    assert.ok((await node.bash("waybill alarms || true")).includes(`(queue ${queue})`));
    await follow(card(page, "Active alarms"), queue);
    await sees(page.getByRole("heading", { level: 1 }), queue);
    await sees(figure(page, "Ready"), /^3 ?$/);
    await sees(figure(page, "Unacked"), /^2$/);
    await sees(card(page, "Bindings"), "amq.topic user.*");
    await sees(card(page, "Declaration"), "x-max-length 500 the argument x-message-ttl 3600000 the policy");
    await sees(card(page, "Policy"), /Name mails .* pattern \^mail matches.* priority 5 .* fallback \(priority 0\)/);
    assert.equal(await page.getByRole("button", { name: /group/ }).count(), 0);
    await inspect(scene, "queue");

    await page.setViewportSize(desk);
    await toScreen(page, "Connections");
    await sees(row(page, "mailer <eu>"), /AMQP 1 channel .* 127\.0\.0\.1:\d+ .*B\/s .*B\/s/);
    const lines = await row(page, "mailer <eu>")
      .getByText("1 channel")
      .evaluate((text) => text.getBoundingClientRect().height / parseFloat(getComputedStyle(text).fontSize));
    assert.ok(lines < 2, "no column is so narrow that its words break");
    await inspect(scene, "connections-of-amqp");
    await page.setViewportSize(desk);
    await press(row(page, "mailer <eu>"), "Close …");
    await dialog.getByLabel("Reason").fill("it is stuck");
    await axeFindsNothing(page);
    await press(dialog, "Close the connection");
    assert.equal(await client.output, "CONNECTION_FORCED - it is stuck");

    const { topic } = JSON.parse(await node.bash(`waybill amqp describe '${queue}' --json`)) as { topic: string };
    await open(page, `${node.origin}/topics/${topic}/groups/queue`);
    await sees(figure(page, "Ready"), /^5 ?$/);
    for (const [label, verb] of [
      ["Purge …", "Purge the messages"],
      ["Delete …", "Delete the queue"],
    ] as const) {
      await press(page, label);
      await dialog.getByLabel("to confirm").fill(queue);
      await press(dialog, verb);
      await sees(main, label === "Purge …" ? "5 messages purged." : "There is no queue here.");
    }
  },

  async "a Kafka group has its state, members, offsets and lag"(scene) {
    const { page, programs } = scene;
    const kafka = await freeAddress();
    const node = await new Depot(programs).alone(`--kafka.listen=${kafka}`, "--kafka.rebalance-delay=1ms");
    await node.bash(`
      waybill topic create clicks --partitions 2 --partitioner murmur2 --keep 1h
      seq 7 | kcat -P -b ${kafka} -t clicks -p 0`);
    const options = ["client.id=web", "auto.offset.reset=earliest", "auto.commit.interval.ms=100"];
    const member = begin("kcat", "-b", kafka, ...options.flatMap((each) => ["-X", each]), "-G", "stats", "clicks");

    await open(page, `${node.origin}/groups`);
    await follow(page.getByRole("main"), "clicks / stats");
    await sees(figure(page, "State"), "Stable");
    await sees(card(page, "Partitions"), /0 7 7 0 web-/);
    await sees(card(page, "Members"), /web-\S+ web 127\.0\.0\.1 0, 1/);
    assert.doesNotMatch(await page.getByRole("main").innerText(), /Unacked|Delayed/);
    await inspect(scene, "kafka-group");
    member.child.kill();
    await sees(figure(page, "State"), "Empty");
    await node.bash(`seq 3 | kcat -P -b ${kafka} -t clicks -p 0`);
    await sees(card(page, "Partitions"), /Committed offset 7 End offset 10 Lag 3|0 7 10 3/);
  },
};
