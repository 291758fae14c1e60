// What a purge or a deletion will do, what it has done, and how it is undone. Each test has a node of its own.
import assert from "node:assert/strict";
import fs from "node:fs";
import os from "node:os";
import type { Page } from "playwright-core";
import { card, desk, open, press, row, sees, toScreen } from "./browser";
import { Depot, type Schema } from "./depot";
import { inspect, inspectDialog } from "./failure";
import type { Tests } from "./scene";

const bar = (page: Page) => page.getByRole("complementary", { name: "Undo" });
const offer = (page: Page, text: string) => bar(page).getByRole("listitem").filter({ hasText: text });

async function confirm(page: Page, name: string, verb: string): Promise<void> {
  const dialog = page.getByRole("dialog");
  await dialog.getByLabel("to confirm").fill(name);
  await press(dialog, verb);
  await dialog.waitFor({ state: "detached" });
}

/** Opens a dialog, which must say what the command's dry run says. */
async function compare(page: Page, node: Depot, button: string, command: string): Promise<Schema["Disposal"]> {
  const { disposal } = JSON.parse(await node.bash(`waybill ${command} --dry-run --json`)) as Schema["TopicPurged"];
  await press(page, button);
  await sees(page.getByRole("dialog"), disposal.says);
  await sees(page.getByRole("dialog"), disposal.undo_says ?? "");
  return disposal;
}

const fill = (topic: string, options = "") =>
  `waybill topic create ${topic} ${options}; waybill group set ${topic} clerks; seq 20 | waybill publish ${topic};`;

export const undo: Tests = {
  async "a dialog says what the node will do, and the bar what it has done"(scene) {
    const { page, programs } = scene;
    const node = await new Depot(programs).alone("--trash.keep=2h", "--trash.bytes-max=1000000");
    await node.bash(`${fill("kept")} ${fill("brief", "--trash 0")}
      waybill consume kept --group clerks --max 20
      waybill topic create large; for each in {1..20}; do printf '%0100000d\\n' 0; done | waybill publish large
      waybill amqp declare queue idle; waybill amqp bind amq.topic idle --routing-key a`);

    await open(page, `${node.origin}/topics/kept`);
    const kept = await compare(page, node, "Delete topic …", "topic delete kept");
    assert.equal(kept.says, "Topic kept will be deleted, with 1 group and 20 settled messages of history.");
    await sees(page.getByRole("dialog"), /can be undone for 2h, .* until about .*\d\d:\d\d/);
    await inspectDialog(scene, "delete-topic");
    await confirm(page, "kept", "Delete the topic");
    await sees(bar(page), /Topic kept was deleted\. In the trash until .*\d\d:\d\d/);

    for (const [link, button, command, name, verb, why] of [
      ["topics/brief", "Purge …", "topic purge brief", "brief", "Purge the messages", "is off"],
      [
        "topics/brief/groups/clerks",
        "Delete group …",
        "group delete brief clerks",
        "clerks",
        "Delete the group",
        "off",
      ],
      ["topics/brief", "Delete topic …", "topic delete brief", "brief", "Delete the topic", "is off"],
      ["topics/large", "Delete topic …", "topic delete large", "large", "Delete the topic", "larger than"],
      ["queue?name=idle", "Delete …", "amqp delete queue idle", "idle", "Delete the queue", "empty queue"],
    ] as const) {
      await open(page, `${node.origin}/${link}`);
      const { undo, undo_says } = await compare(page, node, button, command);
      assert.ok(undo === "impossible" && undo_says?.includes(why), `${command}: ${undo_says}`);
      if (name === "idle") await inspectDialog(scene, "delete-empty-queue");
      await confirm(page, name, verb);
      await sees(bar(page), undo_says ?? "");
      assert.equal(await bar(page).getByRole("button", { name: "Undo" }).count(), 0, command);
    }
    const { items } = await node.api<Schema["TrashListing"]>("/trash");
    assert.deepEqual(
      items.map((each) => each.topic),
      ["kept"],
    );
  },

  async "a dialog promises no undo while the disk is short"({ page, programs }) {
    const { bavail, bsize } = fs.statfsSync(os.tmpdir());
    const node = await new Depot(programs).alone(`--storage.disk-free-min=${Math.round(bavail * bsize * 0.7)}`);
    await node.bash(fill("orders"));
    await open(page, `${node.origin}/topics/orders`);
    assert.equal((await compare(page, node, "Purge …", "topic purge orders")).undo, "uncertain");
    await sees(page.getByRole("dialog"), /Do not count on an undo: node .* is short of disk space/);
  },

  async "each Undo stays in view, offers another name, and leaves nothing counted as dropped"(scene) {
    const { page, programs } = scene;
    const node = await new Depot(programs).alone();
    await node.bash(`${fill("orders")} waybill group set orders packers
      waybill amqp declare queue jobs; seq 20 | waybill publish jobs`);
    const isInView = async () => {
      const box = await bar(page).boundingBox();
      assert.ok(box && box.y >= 0 && box.y + box.height <= (page.viewportSize()?.height ?? 0), JSON.stringify(box));
    };
    await open(page, `${node.origin}/queue?name=jobs`);
    await compare(page, node, "Purge …", "topic purge jobs --group queue");
    await confirm(page, "jobs", "Purge the messages");
    await sees(bar(page), "20 messages purged.");
    await isInView();
    await page.evaluate(() => scrollTo(0, 0));
    await isInView();

    await toScreen(page, "Topics");
    await page.getByRole("link", { name: "orders", exact: true }).click();
    await press(page, "Delete topic …");
    await confirm(page, "orders", "Delete the topic");
    await node.bash("waybill topic create orders");
    await press(offer(page, "orders"), "Undo");
    await sees(bar(page).getByRole("alert"), "another name");
    assert.doesNotMatch(await bar(page).innerText(), /--to/);
    await inspect(scene, "undo-bar");
    await isInView();
    await page.setViewportSize(desk);
    await bar(page).getByLabel("Another name").fill("orders-old");
    await press(bar(page), "Restore");
    await sees(bar(page), "Undone: orders-old is back, with 20 unread messages.");
    await press(offer(page, "jobs"), "Undo");
    await sees(bar(page), "Undone: 20 messages restored to jobs.");
    assert.doesNotMatch(await page.getByRole("main").innerText(), /messages purged/);

    await toScreen(page, "Audit");
    const dropped = card(page, "Dropped since the nodes started");
    await sees(row(dropped, "purged"), "purged 0 20 ");
    await sees(row(dropped, "topic-deleted"), "topic-deleted 0 40 ");
    await inspect(scene, "audit-restored");
    assert.match(await node.bash("waybill audit"), /RESTORED\npurged +0 +20\ntopic-deleted +0 +40\n/);
  },

  async "deleted dead letters come back, and their job's result goes"(scene) {
    const { page, programs } = scene;
    const node = await new Depot(programs).alone();
    await node.bash(fill("mails"));
    await node.bury("mails", "clerks", await node.take("mails", "clerks", "anna", 3), "no address");
    await node.bash("waybill dlq purge mails --group clerks mails/0/0 --yes");
    await open(page, `${node.origin}/topics/mails/groups/clerks/dead-letters`);
    await page.getByLabel(/Select all/).check();
    await press(page, "Delete …");
    await sees(page.getByRole("dialog"), "This can be undone for 1d");
    await confirm(page, "clerks", "Delete the dead letters");
    await sees(card(page, "Job"), "2 dead letters deleted.");
    await sees(bar(page), "2 dead letters deleted.");
    // The trash joins deletions of one hour, unless this test runs across the end of one.
    const isJoined = (await node.api<Schema["TrashListing"]>("/trash")).items.length === 1;
    if (isJoined) await sees(bar(page), "An undo also restores 1 that went earlier");
    await press(bar(page), "Undo");
    await sees(bar(page), `Undone: ${isJoined ? 3 : 2} messages restored`);
    await card(page, "Job").waitFor({ state: "detached" });
    await sees(page.getByRole("main"), "no address");
  },
};
