// Filters and transactional messages, on a node of its own.
import assert from "node:assert/strict";
import { card, figure, follow, open, press, row, sees } from "./browser";
import { Depot } from "./depot";
import { axeFindsNothing, picture } from "./failure";
import type { Tests } from "./scene";

export const messageKinds: Tests = {
  async "a filter is tried and set, and undecided messages are decided after a confirmation"(scene) {
    const { page, programs } = scene;
    const depot = await new Depot(programs).alone();
    const [markup, filter] = ["<img src=x onerror=alert(1)>", "TAGS IN ('paid', '<b>')"];
    await depot.api("/topics/sales", { keep: "1d" }, "PUT");
    await depot.api("/topics/sales/groups/shipping", {}, "PATCH");
    await depot.publish("sales", [
      { body: "two boxes", tag: "paid" },
      { body: "a catalogue", tag: "free" },
    ]);
    await depot.publish("sales", [
      { body: "wanted", tag: "paid", prepare: "shop/order-1" },
      { body: "unwanted", tag: "paid", prepare: `shop/${markup}` },
    ]);
    const [main, dialog] = [page.getByRole("main"), page.getByRole("dialog")];

    await open(page, `${depot.origin}/topics/sales/messages`);
    await page.getByLabel("SQL filter").fill("TAGS = = 'paid'");
    await press(page, "Filter");
    await sees(page.getByRole("alert"), "column 8");
    await sees(page.locator("mark"), /^= 'paid'$/);
    await picture(scene, "wrong-filter");
    await page.getByLabel("SQL filter").fill(filter);
    await press(page, "Filter");
    await sees(main, "3 of 4 messages searched");
    await sees(row(page, "unwanted"), "undecided");
    await picture(scene, "filtered-messages");

    await open(page, `${depot.origin}/topics/sales/groups/shipping`);
    await press(page, "Set filter …");
    await dialog.getByLabel("SQL filter").fill(filter);
    await press(dialog, "Dry run");
    await sees(dialog, "the filter matches 3. No group would get 1 of them.");
    await axeFindsNothing(page);
    await picture(scene, "filter-dry-run");
    await press(dialog, "Set the filter");
    await sees(card(page, "Settings"), `Filter ${filter} Expires never`);
    await sees(figure(page, "Filtered"), /^1$/);
    await picture(scene, "group-with-filter");

    await follow(figure(page, "Undecided"), "2");
    await sees(row(page, markup), /sales\/0\/3 .* shop .* [\d.]+ m?s /);
    await axeFindsNothing(page);
    await picture(scene, "undecided-transactions");
    await press(row(page, "order-1"), "Roll back …");
    await press(dialog, "Cancel");
    await press(row(page, "order-1"), "Commit …");
    await press(dialog, "Commit");
    await sees(main, "sales/0/2 is committed.");
    await press(row(page, markup), "Roll back …");
    await press(dialog, "Roll back");
    await sees(main, "No undecided transaction");
    assert.match(await depot.bash("waybill consume sales --group shipping --max 2"), /^two boxes\nwanted\n$/);

    await open(page, `${depot.origin}/messages/sales/0/3`);
    await sees(card(page, "Properties"), `Transaction rolled back shop / ${markup}`);
    await picture(scene, "rolled-back-message");
    await press(page, "Publish again …");
    await sees(dialog, "transaction is rolled back");
    await depot.api("/audits?wait=10s", undefined, "POST");
    await open(page, `${depot.origin}/books`);
    await sees(row(page, "sales/0"), "prepared 2 = undecided 0 + committed 1 + rolled back 1 + expired 0");
    await sees(row(page, "sales/0"), "arrived 4 = acked 2 + filtered 1 + rolled back 1");
    await picture(scene, "audit-with-transactions");
  },
};
