// The leader is killed while its own console is open. Then each screen is looked at: pictures, axe, phone.
import assert from "node:assert/strict";
import path from "node:path";
import axe from "axe-core";
import type { Page } from "playwright-core";
import { card, desk, follow, open, press, row, sees, settled, toScreen } from "./browser";
import type { Schema } from "./depot";
import type { Scene, Tests } from "./scene";
import { screensOf } from "./screens";

export async function axeFindsNothing(page: Page): Promise<void> {
  if (!(await page.evaluate(() => "axe" in window))) await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() =>
    (window as unknown as { axe: typeof axe }).axe.run({ resultTypes: ["violations"] }),
  );
  const found = violations.flatMap(({ id, nodes }) =>
    nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`),
  );
  assert.deepEqual(found.slice(0, 3), [], `axe at ${page.url()}:\n${found.slice(0, 3).join("\n")}`);
}

export async function fitsPhone(page: Page): Promise<void> {
  await page.setViewportSize({ width: 360, height: 740 });
  await page.waitForFunction(() => document.documentElement.scrollWidth <= 360, undefined, { timeout: 5000 });
}

export const picture = ({ page, pictures }: Scene, name: string) =>
  page.screenshot({ path: path.join(pictures, `${name}.png`), fullPage: true, caret: "initial" });

/** Leaves pictures in both themes and on a phone, where axe must find nothing. */
export async function inspect(scene: Scene, name: string): Promise<void> {
  const { page } = scene;
  assert.doesNotMatch(await page.locator("body").innerText(), /NaN|undefined|null|\[object/, page.url());
  await page.getByLabel("Theme").selectOption("light");
  await settled(page);
  await picture(scene, name);
  await axeFindsNothing(page);
  await page.getByLabel("Theme").selectOption("dark");
  await picture(scene, `${name}-dark`);
  await fitsPhone(page);
  await settled(page);
  await picture(scene, `${name}-phone-dark`);
  await axeFindsNothing(page);
}

/** As `inspect`, whose choice of a theme a dialog would block. */
export async function inspectDialog(scene: Scene, name: string): Promise<void> {
  const { page } = scene;
  await page.evaluate(() => document.documentElement.removeAttribute("data-theme"));
  for (const colorScheme of ["light", "dark"] as const) {
    await page.emulateMedia({ colorScheme });
    await picture(scene, `${name}-${colorScheme}`);
    await axeFindsNothing(page);
  }
  await fitsPhone(page);
  await picture(scene, `${name}-phone-dark`);
  await axeFindsNothing(page);
  await page.emulateMedia({ colorScheme: null });
  await page.setViewportSize(desk);
}

let killed = "";

export const failure: Tests = {
  async "a page whose node is killed says so, keeps what it showed, and leads to another node"(scene) {
    const { page, depot } = scene;
    killed = (await depot.api<Schema["PartitionDetails"]>("/partitions/orders/0")).leader;
    await open(page, `${depot.consoles.get(killed)}/topics/orders`);
    await sees(row(page, "orders/0"), `node ${killed}`);
    // `stop` keeps it from being started again, and tells how it has ended.
    assert.match(await depot.bash(`waybill cluster kill ${killed}; ! waybill cluster stop ${killed} 2>&1`), /signal 9/);
    await sees(page.getByRole("alert"), `Node ${killed} is not responding. The data is from`);
    await sees(row(page, "orders/0"), `node ${killed}`);
    await picture(scene, "node-gone");
    await axeFindsNothing(page);

    await follow(page.getByRole("alert"), /^node/);
    await sees(row(page, "orders/0"), new RegExp(`node (?!${killed})\\d \\d, \\d ${killed} ▲ publishing would block`));
    depot.origin = new URL(page.url()).origin;
  },

  async "is anything wrong, and where do I begin; what happened then"({ page, depot }) {
    await sees(card(page, "Nodes"), new RegExp(`node ${killed} [^✓]*✕`));
    await sees(page.getByRole("main"), `Node ${killed} has not responded since`);
    await sees(card(page, "Active alarms"), /(warning|critical)/);
    await follow(page, /what to do/);
    await sees(card(page, "Active alarms"), "What to do:");
    const [change] = (await depot.api<Schema["AlarmChanges"]>("/alarms/changes")).items;
    assert.ok(change);
    const changes = row(card(page, "History"), change.alarm);
    await sees(changes, new Date(change.at).toLocaleTimeString("de", { timeZone: "Europe/Berlin" }));
    await page.getByLabel("Time zone").selectOption("UTC");
    await page.reload();
    await sees(changes, change.at.slice(11, 19));
    await toScreen(page, "Nodes");
    await sees(row(page, `node ${killed}`), /as of|no data/);
    await sees(page.getByRole("main"), /not safe to restart.*not safe to restart/);
  },

  async "each screen has its picture, nothing for axe in either theme, and fits a phone"(scene) {
    const { page, depot, receipts } = scene;
    const [, partition, offset] = (receipts[17] ?? "").split(/[/@]/).map(Number) as [number, number, number];
    const dead = { topic: "mails", group: "mailer" };
    for (const [name, link] of screensOf({
      topic: "orders",
      group: "billing",
      dead,
      partition,
      offset,
      key: "order-17",
      node: (await depot.api<Schema["Session"]>("/session")).node,
      user: "anna",
    })) {
      await page.setViewportSize(desk);
      await open(page, depot.origin + link);
      assert.deepEqual(await page.getByRole("alert").allInnerTexts(), [], `${link} tells of no trouble`);
      if (name === "message") await sees(card(page, "Receipt"), "on 2 replicas");
      await inspect(scene, name);
    }
    await press(page, "Menu");
    await toScreen(page, "Audit");
    await sees(page.getByRole("heading", { level: 1 }), "Audit");
  },
};
