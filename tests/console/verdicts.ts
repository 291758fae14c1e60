// Every state of a diagnosis and of can-stop, on the screen and on the command line.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { card, desk, open, press, row, sees } from "./browser";
import { until } from "./command";
import { Depot, type Schema } from "./depot";
import { inspect } from "./failure";
import type { Tests } from "./scene";

/** Without what differs between two looks, or by the time zone. */
const plain = (text: string) =>
  text
    .replace(/(\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(\.\d+)?Z?/g, "TIME")
    .replace(/\s+/g, " ")
    .replace(/\d+ messages wait, (.*?active)\..*?\.( |$)/, "MANY wait, $1. ")
    .trim()
    .toLowerCase();

/** Waits until the group `g` of that topic has a cause with this title, and `group why` says all that the screen does. */
async function diagnoses(page: Page, cluster: Depot, topic: string, title: string): Promise<void> {
  await open(page, `${cluster.origin}/topics/${topic}/groups/g`);
  const diagnosis = card(page, "Diagnosis");
  // Each node has its own view of why a partition has no leader.
  const server = cluster.addresses.get(cluster.origin) ?? "";
  await until(`${topic}: the screen says “${title}”, as the command line does`, async () => {
    await press(diagnosis, "Refresh");
    const said = await cluster.bash(`waybill --server ${server} group why ${topic} g`);
    const titles = (await diagnosis.locator(".cause .state > :last-child").allInnerTexts()).filter(
      (each) => each !== "Nothing is stuck",
    );
    assert.deepEqual(
      titles,
      [...said.matchAll(/^\S+\/\d+: (.*)$/gm)].map(([, each]) => each),
    );
    assert.ok(said.includes(title), said);
    const sentences = await diagnosis.locator("li .stack > :first-child:not(dl), .command code").allInnerTexts();
    assert.ok(sentences.length > 0);
    for (const each of sentences.map((text) => plain(text.replace(/^Reported by partition \d+:/, ""))))
      assert.ok(plain(said).includes(each), `“${each}” is not in: ${plain(said)}`);
    return true;
  });
}

/** Waits until the screens of these nodes have the verdict of `waybill node can-stop`, and that is `wanted`. */
async function judges(page: Page, cluster: Depot, nodes: string[], wanted: RegExp): Promise<void> {
  for (const node of nodes) {
    const { host } = new URL(cluster.consoles.get(node) ?? "");
    await open(page, `${cluster.origin}/nodes/${node}`);
    await until(`node ${node} is judged ${String(wanted)}`, async () => {
      const printed = await cluster.bash(`waybill node can-stop --http ${host} --json || true`);
      const { can_stop, says } = JSON.parse(printed) as { can_stop: boolean; says: string };
      assert.match(says, wanted);
      const shown = plain(await card(page, "State").innerText());
      assert.ok(shown.includes(plain(`${can_stop ? "✓ safe" : "▲ not safe"} to restart ${says}`)), `${shown}\n${says}`);
      return true;
    });
  }
}

const bodies = (count: number, key?: string) => Array.from({ length: count }, () => ({ body: "x", key }));

/** Leaves a group `g` in each state that needs no fault of a node. @returns the titles, by topic */
async function arrangeGroups(cluster: Depot): Promise<Record<string, string>> {
  const titles = {
    slow: "Slow consumers",
    idle: "Nothing is stuck",
    unread: "No consumer",
    held: "Stuck consumers",
    failing: "Failing messages",
    keyed: "Key order",
    later: "Delayed",
    limited: "Limit reached",
    prepared: "Open transaction",
  };
  await cluster.bash(`
    for topic in ${Object.keys(titles).join(" ")}; do
      waybill topic create $topic
      waybill group set $topic g --delay 1h --max-delay 1h
    done
    waybill group set held g --lease 1s
    waybill group set keyed g --ordered
    waybill group set prepared g --ordered
    waybill publish later --body x --deliver-at 1h`);
  await cluster.publish("slow", bodies(1000));
  await cluster.publish("prepared", [{ body: "x", key: "k", prepare: "shop/order-1" }]);
  for (const topic of ["unread", "held", "keyed", "prepared"]) await cluster.publish(topic, bodies(3, "k"));
  await cluster.publish("failing", bodies(2));
  await cluster.publish("limited", bodies(100));
  await cluster.take("held", "g", "crm-7", 2);
  for (const [topic, count] of Object.entries({ failing: 2, keyed: 1, limited: 4 }))
    await cluster.api(`/topics/${topic}/groups/g/nack?reason=timeout`, await cluster.take(topic, "g", "crm-8", count));
  for (const topic of ["failing", "keyed", "later", "limited", "prepared"])
    cluster.begin(`waybill consume ${topic} -g g`);
  cluster.begin("waybill consume slow -g g --exec 'sleep 1'");
  return titles;
}

export const verdicts: Tests = {
  async "every state of a diagnosis and of can-stop is the command line's"(scene) {
    const { page, programs } = scene;
    await using cluster = await new Depot(programs).cluster("delivery.waiting-max=3");
    const all = ["1", "2", "3"];
    const titles = await arrangeGroups(cluster);
    await judges(page, cluster, all, /can be stopped/);
    for (const [topic, title] of Object.entries(titles).reverse()) await diagnoses(page, cluster, topic, title);

    await cluster.publish("prepared", [{ body: "x", key: "other", prepare: "shop/order-2" }]);
    await diagnoses(page, cluster, "prepared", "Key order"); // either of the two may be the one

    await cluster.bash("waybill cluster pause zookeeper");
    await judges(page, cluster, ["1"], /^Unknown: ZooKeeper does not answer/);
    await cluster.bash("waybill cluster resume zookeeper");
    await judges(page, cluster, all, /can be stopped/);
    await cluster.bash("waybill cluster stop zookeeper");
    await judges(page, cluster, ["2"], /^Unknown: ZooKeeper does not answer/);
    await inspect(scene, "node-without-zookeeper");
    await page.setViewportSize(desk);
    await open(page, cluster.origin);
    for (const node of all) await sees(row(card(page, "Nodes"), `node ${node}`), "not safe to restart");
    await cluster.bash("waybill cluster start zookeeper");
    await judges(page, cluster, all, /can be stopped/);

    await cluster.bash(`
      waybill topic create single --partitions 3 --replicas 1 --allow-single-replica
      waybill group set single g --attempts 3`);
    await judges(page, cluster, all, /^Not without downtime/);
    const { leader } = await cluster.api<Schema["PartitionDetails"]>("/partitions/unread/0");
    const [first = "", second = ""] = all.filter((each) => each !== leader);
    cluster.origin = cluster.consoles.get(leader) ?? "";
    await cluster.bash(`waybill cluster stop ${first}`);
    await judges(page, cluster, [leader, second], /^Not now: without node/);
    await until("the first living node has found out why", async () =>
      (await cluster.bash("waybill alarms || true")).includes("partition-offline"),
    );
    await diagnoses(page, cluster, "single", "No leader");
    await cluster.bash(`waybill cluster stop ${second}`);
    cluster.begin("waybill publish unread --body x");
    await diagnoses(page, cluster, "unread", "Too few replicas");
    await inspect(scene, "group-without-replicas");
  },
};
