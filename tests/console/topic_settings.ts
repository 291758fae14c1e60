// A topic's settings and counts are those of `waybill topic describe`, and a change says beforehand what it deletes.
import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { card, desk, figure, open, press, sees } from "./browser";
import { until } from "./command";
import { Depot, type Schema } from "./depot";
import { inspect, inspectDialog } from "./failure";
import type { Tests } from "./scene";

async function review(page: Page, values: Record<string, string>): Promise<void> {
  await press(card(page, "Settings"), "Change …");
  for (const [label, value] of Object.entries(values)) {
    const field = page.getByRole("dialog").getByLabel(`${label}:`);
    await (/^(on|off)$/.test(value) ? field.selectOption(value) : field.fill(value));
  }
  await press(page.getByRole("dialog"), "Review");
}

async function describes(page: Page, node: Depot, topic: string, wanted: RegExp): Promise<void> {
  await until(`the settings of ${topic} show ${String(wanted)}, as the command line does`, async () => {
    const printed = await node.bash(`waybill topic describe ${topic} --json`);
    const notes = (JSON.parse(printed) as Schema["TopicDescription"]).compaction_notes.join(" ");
    assert.match(notes, wanted);
    assert.ok((await node.bash(`waybill topic describe ${topic}`)).replace(/\s+/g, " ").includes(notes));
    return (await card(page, "Settings").innerText()).replace(/\s+/g, " ").includes(notes);
  });
}

export const topicSettings: Tests = {
  async "compaction has its state, its side effects and the right count of stored messages"(scene) {
    const { page } = scene;
    await using node = await new Depot(scene.programs).alone();
    await node.bash(
      "waybill topic create prices --keep 7d --kafka-config segment.ms=1 --kafka-config min.cleanable.dirty.ratio=0",
    );
    const round = Array.from({ length: 20 }, (_, key) => ({ key: `key-${key}`, body: "x".repeat(1000) }));
    for (let count = 0; count < 5; ++count) await node.publish("prices", round);
    const dialog = page.getByRole("dialog");
    await open(page, `${node.origin}/topics/prices`);
    await sees(figure(page, "Stored messages"), /^100$/);
    const size = async () => (await node.api<Schema["TopicRows"]>("/topics")).items[0]?.held_bytes ?? NaN;
    const before = await size();

    await review(page, { Partitions: "2", Compaction: "on" });
    await sees(dialog.getByRole("alert"), "would keep their old values under compaction");
    await press(dialog, "Cancel");
    await assert.rejects(node.bash("waybill topic set prices --partitions 2 --compact"));
    assert.doesNotMatch(await node.bash("waybill topic describe prices"), /compacted|grown/);

    await review(page, { Compaction: "on" });
    await sees(dialog, /Compaction off on .* do not go to the trash. The minimum retention does not keep them/);
    assert.doesNotMatch(await node.bash("waybill topic describe prices"), /compacted/);
    await inspectDialog(scene, "topic-change-review");
    await press(dialog, "Change");
    await describes(page, node, "prices", /It is compacted.* removed 80 messages, and carries 20/);
    await sees(figure(page, "Stored messages"), /^20$/);
    assert.ok((await size()) < before / 4);
    await sees(card(page, "Settings"), "Retention Each key's last message is kept without limit. Its history");
    await review(page, { "Maximum age": "7d" });
    await sees(dialog, /Afterwards Maximum age off 7d ▲ Messages are deleted after 7d/);
    await page.keyboard.press("Escape");

    await node.bash("waybill group set prices idle --attempts 3");
    await node.publish("prices", round);
    await describes(page, node, "prices", /waits for group "?idle/);
    await inspect(scene, "compacted-topic");
    await page.setViewportSize(desk);

    await review(page, { Compaction: "off" });
    await sees(dialog, /Minimum retention 7d 36500d .* the minimum retention becomes 36500d/);
    await press(dialog, "Back");
    await dialog.getByLabel("Minimum retention").fill("7d");
    await press(dialog, "Review");
    await sees(dialog, /Afterwards Compaction on off Back/);
  },

  async "a duration needs its unit, and a maximum age says what it deletes before it is set"({ page, programs }) {
    await using node = await new Depot(programs).alone();
    await node.bash("waybill topic create orders --partitions 2; waybill group set orders billing --ordered");
    const dialog = page.getByRole("dialog");
    await open(page, `${node.origin}/topics/orders`);
    await review(page, { "Maximum age": "30" });
    assert.equal(await dialog.locator("input:invalid").getAttribute("name"), "retain_age");
    await dialog.getByLabel("Maximum age").fill("30s");
    await dialog.getByLabel("Partitions:").fill("3");
    await press(dialog, "Review");
    await sees(dialog.getByRole("alert"), "(“Break order” allows any)");
    await dialog.getByLabel("Break order").selectOption("on");
    await press(dialog, "Review");
    const dryRun = await node.bash(
      "waybill topic set orders --retain-age 30s --partitions 3 --break-order --dry-run --json",
    );
    const { warnings } = JSON.parse(dryRun) as Schema["SetTopicAnswer"];
    assert.match(warnings.join(" "), /never shrinks. Messages are deleted after 30s, even if unread/);
    for (const each of warnings) await sees(dialog, each);
    assert.doesNotMatch(await node.bash("waybill topic describe orders"), /30s|grown/);
    await press(dialog, "Change");
    await sees(card(page, "Settings"), "Messages are deleted after 30s");
  },
};
