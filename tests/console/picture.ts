// Makes the README's picture: the overview of a cluster on which the shop has traded for a while.
import assert from "node:assert/strict";
import fs from "node:fs";
import path from "node:path";
import { setTimeout } from "node:timers/promises";
import { launch, newPage, open } from "./browser";
import { optionsOf, programsByDefault, root, run } from "./command";
import { Depot } from "./depot";
import { openShop, orderCount, ordersFrom } from "./shop";

const bytesMax = 150_000;
const tradesForMs = 120_000;
const roundMs = 250;

const options = optionsOf(
  `Usage: apps/console/tools picture [--bin FOLDER] [--to FILE]

Starts a cluster, lets a shop trade on it for ${tradesForMs / 1000} s, and takes a picture of its console.

  --bin FOLDER  with waybilld/ and waybill/ (build/release/apps)
  --to FILE     a PNG of less than ${bytesMax / 1000} kB (docs/console.png)

Example: apps/console/tools picture`,
  { bin: programsByDefault, to: path.join(root, "docs/console.png") },
);

await run(async () => {
  const [browser, depot] = await Promise.all([launch(), new Depot(options.bin).cluster()]);
  await openShop(depot);
  const page = await newPage(browser, { viewport: { width: 1120, height: 860 }, timezoneId: "UTC" });
  await open(page, depot.origin);
  console.error(`The shop trades for ${tradesForMs / 1000} s.`);
  const began = Date.now();
  for (let next = orderCount; Date.now() - began < tradesForMs;) {
    const count = Math.round(30 + 15 * Math.sin((Date.now() - began) / 15_000));
    const paced = setTimeout(roundMs);
    await depot.publish("orders", ordersFrom(next, count));
    await depot.acknowledge("orders", "archive", count);
    next += count;
    await paced;
  }
  const png = await page.screenshot({ caret: "initial" });
  assert.ok(png.length < bytesMax, `the picture has ${png.length} bytes, and may have ${bytesMax}`);
  fs.writeFileSync(options.to, png);
  console.log(`${options.to}: ${png.length} bytes`);
});
