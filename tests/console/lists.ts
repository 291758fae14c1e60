// Lists and their names, cursors and selections, each on a node of its own.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import type { Page } from "playwright-core";
import { card, desk, follow, open, press, row, search, sees, toScreen } from "./browser";
import { atEnd, until } from "./command";
import { Depot, freeAddress, type Schema } from "./depot";
import { inspect, picture } from "./failure";
import type { Tests } from "./scene";

/** A node whose group `mailer` has so many dead letters. Every third has another reason. */
async function withDeadLetters(programs: string, topic: string, count: number): Promise<Depot> {
  const node = await new Depot(programs).alone();
  await node.bash(`waybill topic create ${topic} --partitions 1; seq ${count} | waybill publish ${topic}`);
  const leases = await node.take(topic, "mailer", "mailer-1", count);
  for (const [reason, isThird] of [
    ["timeout", true],
    ["mailbox is full", false],
  ] as const)
    await node.bury(
      topic,
      "mailer",
      leases.filter((_, at) => (at % 3 === 2) === isThird),
      reason,
    );
  return node;
}

const overflowOf = (page: Page) =>
  page.evaluate(() =>
    Math.max(
      document.documentElement.scrollWidth - innerWidth,
      ...[...document.querySelectorAll(".card:has(table)")].map((each) => each.scrollWidth - each.clientWidth),
    ),
  );

export const lists: Tests = {
  async "following and paging go on when the topic grows"({ page, programs }) {
    const node = await new Depot(programs).alone();
    await node.bash("waybill topic create clicks --partitions 1; seq 3 | waybill publish clicks");
    const linkOf = async (from: string) =>
      (await node.api<{ next: string }>(`/topics/clicks/messages?from=${from}&limit=2`)).next.replace("/v1", "");
    const [older, newer] = [await linkOf("newest"), await linkOf("earliest")];
    await open(page, `${node.origin}/topics/clicks/messages`);
    await page.getByLabel("Follow new messages").check();
    await node.bash("waybill topic set clicks --partitions 2");
    await node.api("/topics/clicks/messages?as=json&partition=1", [{ body: "grown" }]);
    await sees(row(page, "clicks/1/0"), "grown");
    assert.deepEqual(await page.getByRole("alert").allInnerTexts(), []);
    const idsAt = async (link: string) =>
      (await node.api<{ items: Schema["BrowsedMessage"][] }>(link)).items.map((each) => each.id);
    assert.deepEqual(await idsAt(older), ["clicks/0/0"]);
    assert.deepEqual(await idsAt(newer), ["clicks/0/2", "clicks/1/0"]);
  },

  async "unticking one of all dead letters leaves the others selected, on every page"(scene) {
    const { page, programs } = scene;
    const node = await withDeadLetters(programs, "mails", 60);
    await open(page, `${node.origin}/topics/mails/groups/mailer/dead-letters`);
    const selected = card(page, "Messages").getByRole("status");
    const box = (offset: number) => page.getByLabel(`Select mails/0/${offset}`, { exact: true });
    await page.getByLabel("Select all 60").check();
    await box(2).uncheck();
    await sees(selected, "59 selected");
    await follow(page, "Next page");
    await box(30).uncheck();
    await sees(selected, "58 selected");
    await inspect(scene, "letters-except");
    await page.setViewportSize(desk);

    await card(page, "By reason").getByLabel("timeout").uncheck();
    await sees(selected, "39 selected");
    await press(page, "Redrive …");
    const dialog = page.getByRole("dialog");
    await sees(dialog, /Redrive 39 dead letters.*--except 0\/2 --except 0\/30/);
    const line = await dialog.locator("code").innerText();
    assert.equal((await node.bash(`${line} --dry-run --json`)).match(/"from"/g)?.length, 39);
    await press(dialog, "Redrive");
    const left = async () => (await node.bash("waybill dlq list mails --group mailer --json")).trim().split("\n");
    await until("39 are redriven", async () => (await left()).length === 21);
    assert.ok((await left()).some((each) => each.includes('"mails/0/30"')));
  },

  async "a Kafka group is shown and found under its own id"(scene) {
    const { page, programs } = scene;
    const [kafka, id] = [await freeAddress(), "My App/orders:v1"];
    const node = await new Depot(programs).alone(`--kafka.listen=${kafka}`, "--kafka.rebalance-delay=1ms");
    await node.bash(`waybill topic create clicks --partitions 1; seq 7 | kcat -P -b ${kafka} -t clicks`);
    const member = spawn("kcat", ["-b", kafka, "-X", "client.id=my web", "-G", id, "clicks"], { stdio: "ignore" });
    atEnd(() => member.kill());
    const main = page.getByRole("main");
    await open(page, `${node.origin}/groups`);
    await sees(main, `clicks / ${id}`);
    await open(page, `${node.origin}/consumers?match=${encodeURIComponent("App/orders")}`);
    await sees(row(page, `clicks / ${id}`), "my web-");
    await inspect(scene, "kafka-id-consumers");
    await page.setViewportSize(desk);
    await search(page, id);
    await follow(card(page, "Groups"), `clicks / ${id}`);
    await sees(page.getByRole("heading", { level: 1 }), new RegExp(`^${id}$`));
    await sees(main, "Its name in grants and metrics is kafka.My_App_orders_v1.");
    await inspect(scene, "kafka-id");

    for (const line of ["group list", "group list clicks", `group describe clicks '${id}'`]) {
      assert.ok((await node.bash(`waybill ${line}`)).includes(id), line);
      assert.equal((JSON.parse(await node.bash(`waybill ${line} --json`)) as Schema["GroupRow"]).kafka_id, id);
    }
    await node.bash(`waybill group why clicks '${id}'; waybill dlq list clicks --group '${id}'`);
    assert.match(await node.bash("! waybill group set clicks 'My Typo' 2>&1"), /no\s+Kafka\s+group/);
    member.kill();
  },

  async "tables of messages fit with large text and a long topic name"(scene) {
    const topic = "eu_central_1.fulfilment_service.outgoing_customer_notifications.order_confirmation_mails.v2";
    const node = await withDeadLetters(scene.programs, topic, 3);
    const { page } = scene;
    for (const screen of ["messages", "groups/mailer/dead-letters"])
      for (const width of [1280, 360]) {
        await page.setViewportSize({ width, height: 800 });
        await open(page, `${node.origin}/topics/${topic}/${screen}`);
        await sees(page.getByRole("main"), `${topic}/0/2`);
        await page.evaluate(() => void (document.documentElement.style.fontSize = "22px"));
        await picture(scene, `large-text-${screen.replace(/.*\//, "")}-${width}`);
        assert.equal(await overflowOf(page), 0, `${screen} at ${width} px`);
      }
  },

  async "a node that was killed says so after its restart"(scene) {
    const { page, programs } = scene;
    const node = await new Depot(programs).alone();
    await node.restart("SIGKILL");
    await open(page, node.origin);
    await sees(card(page, "Active alarms"), "has restarted without a clean stop");
    await toScreen(page, "Alarms");
    await sees(row(card(page, "History"), "unclean-restart"), "it was killed");
    await inspect(scene, "unclean-restart");
  },
};
