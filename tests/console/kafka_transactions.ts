// What holds up a Kafka group: an open transaction, or members that commit nothing.
import assert from "node:assert/strict";
import fs from "node:fs";
import type { Browser } from "playwright-core";
import { card, desk, figure, follow, newPage, open, press, row, sees } from "./browser";
import { until } from "./command";
import { Depot, freeAddress } from "./depot";
import { inspect, inspectDialog } from "./failure";
import type { Tests } from "./scene";

const id = "billing-<b>7";

/** Leaves five records in an open transaction, and then produces 100 more. */
const producer = `
import signal, sys
from confluent_kafka import Producer
settings = {"bootstrap.servers": sys.argv[1]}
stuck = Producer(settings | {"transactional.id": "${id}", "transaction.timeout.ms": 600000})
stuck.init_transactions()
stuck.begin_transaction()
for each, count in (stuck, 5), (Producer(settings), 100):
    for number in range(count):
        each.produce("sales", str(number))
    each.flush()
signal.pause()
`;

async function othersOnlySeeIt(browser: Browser, node: Depot): Promise<void> {
  for (const grant of ["monitor", "manage"]) {
    const { token } = await node.api<{ token: string }>(
      `/users/${grant}`,
      { grant: [`${grant} *`], token: true },
      "PUT",
    );
    const theirs = await newPage(browser, { extraHTTPHeaders: { Authorization: `Bearer ${token}` } });
    for (const screen of ["sales/groups/stats", "sales/transactions", "waybill.transactions/transactions"]) {
      await open(theirs, `${node.origin}/topics/${screen}`);
      await sees(theirs.getByRole("main"), id);
      assert.deepEqual(await theirs.getByRole("alert").allInnerTexts(), []);
      assert.ok(await theirs.getByRole("button", { name: "Roll back …" }).first().isDisabled());
    }
    await theirs.close();
  }
}

export const kafkaTransactions: Tests = {
  async "a transaction that holds up a group is named on its screen, and rolled back from there"(scene) {
    const { page, programs, browser } = scene;
    const kafka = await freeAddress();
    await using node = await new Depot(programs).alone(`--kafka.listen=${kafka}`, "--kafka.rebalance-delay=1ms");
    await node.bash("waybill topic create sales; waybill group set sales stats --kind offsets");
    fs.writeFileSync(`${node.folder}/producer.py`, producer);
    node.begin(`/usr/bin/python3 producer.py ${kafka}`);
    const link = `${node.origin}/topics/sales/groups/stats`;
    const [diagnosis, dialog] = [card(page, "Diagnosis"), page.getByRole("dialog")];

    await open(page, link);
    await sees(figure(page, "Lag"), /^100/);
    await sees(card(page, "Partitions"), / 105 100 /);
    await sees(
      diagnosis,
      new RegExp(`Open transaction .* Transaction ${id} Producer kafka producer id \\d+ Age [\\d.]+ m?s`),
    );
    assert.doesNotMatch(await diagnosis.innerText(), /Delayed|Commit …/);
    assert.match(
      await node.bash("waybill group why sales stats"),
      new RegExp(`Transaction ${id} \\(kafka[^]*transaction rollback`),
    );
    assert.match(
      await node.bash("waybill transaction list sales"),
      new RegExp(`^waybill.transactions/\\S+ +kafka +${id} `, "m"),
    );
    await inspect(scene, "open-transaction");
    await page.setViewportSize(desk);
    await follow(figure(page, "Undecided"), "5");
    await sees(row(page, "sales/0/0"), new RegExp(`${id} kafka .* Roll back …$`));
    await inspect(scene, "parts-of-a-transaction");

    await othersOnlySeeIt(browser, node);

    await page.setViewportSize(desk);
    await open(page, link);
    await press(diagnosis, "Roll back …");
    await sees(dialog, "No group ever gets its messages");
    await inspectDialog(scene, "roll-back");
    await press(dialog, "Roll back");
    await sees(diagnosis, /No consumer .* is rolled back/);
    assert.equal(await node.bash(`kcat -C -b ${kafka} -t sales -eq | wc -l`), "100\n");

    await open(page, `${node.origin}/topics/sales/messages`);
    const stamp = Number(await node.bash(`kcat -C -b ${kafka} -t sales -o 104 -c 1 -qf %T`));
    const shown = new Date(stamp).toLocaleTimeString("de", {
      timeZone: "Europe/Berlin",
      fractionalSecondDigits: 3,
      hour: "2-digit",
      minute: "2-digit",
      second: "2-digit",
    });
    await sees(row(page, "sales/0/104").locator("[data-title='Kafka timestamp']"), shown.replace(",", "."));

    await open(page, link);
    node.begin(`kcat -b ${kafka} -X enable.auto.offset.store=false -X auto.offset.reset=earliest -G stats sales`);
    await sees(figure(page, "State"), "Stable");
    await press(page, "Seek …");
    await dialog.getByLabel("earliest").fill("latest");
    await press(dialog, "Dry run");
    await sees(dialog.getByRole("alert"), "has Kafka consumers");
    await press(dialog, "Cancel");
    await until("the member has committed nothing for a while", async () =>
      (await node.bash("waybill group why sales stats")).includes("Stuck consumers"),
    );
    await sees(diagnosis, /Stuck consumers .* members have committed nothing since/);
    assert.doesNotMatch(await diagnosis.innerText(), /more consumers/);
  },
};
