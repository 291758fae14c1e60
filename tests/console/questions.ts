// The questions that the console is there for, each answered as a person would: from the overview, by what can be seen.
import assert from "node:assert/strict";
import { card, figure, follow, press, row, saved, search, sees, toScreen } from "./browser";
import { until } from "./command";
import type { Tests } from "./scene";
import { customer, fullMailboxes, heldCount, orderCount, timeouts } from "./shop";

export const questions: Tests = {
  async "which topic is it, and is it only one"({ page }) {
    await toScreen(page, "Topics");
    await sees(page.locator("tbody tr").first(), new RegExp(`^orders .*3 in sync ${orderCount - heldCount} `));
    await sees(row(page, "mails"), /in sync 0 – /);
    await follow(page.getByRole("table"), "Dead letters");
    await sees(page.locator("tbody tr").first(), /^mails /);
    await page.getByLabel("Name contains").pressSequentially("parcels");
    await sees(page.getByRole("main"), "1 topic ");
    await page.reload();
    await sees(page.locator("th[aria-sort]"), "Dead");
    await follow(page, "shop.parcels.js");
    await page.reload(); // a name that looks like a file
    await sees(card(page, "Groups"), "waybill consume shop.parcels.js --group billing");
  },

  async "who leads, and what would one more failure do"({ page, depot }) {
    const [first] = (await depot.bash("waybill partition list orders --json")).split("\n");
    const { leader } = JSON.parse(first ?? "") as { leader: string };
    await toScreen(page, "Topics");
    await follow(page, "orders");
    await sees(row(page, "orders/0"), new RegExp(`node ${leader} .* stays available`));
  },

  async "is it my consumer or the broker, and when is it empty"({ page }) {
    await follow(card(page, "Lagging groups"), "orders / billing");
    await sees(figure(page, "Unacked"), String(heldCount));
    await sees(figure(page, "Time to drain"), "never");
    await sees(figure(page, "Consumers"), /^1$/);
    const stuck = card(page, "Diagnosis").getByRole("listitem").filter({ hasText: "Stuck consumers" });
    await sees(
      stuck,
      new RegExp(
        `crm-7 has held \\d+ messages since .* ${heldCount} messages.* orders/\\d/\\d+|crm-7 has held ${heldCount} messages since .* orders/\\d/\\d+`,
      ),
    );
    assert.equal(await stuck.count(), 1);
    await sees(row(card(page, "Consumers"), "crm-7"), ` ${heldCount} `);
    await page.getByText("Show as a table").click();
    await sees(page.getByRole("table", { name: "History" }), ` ${orderCount - heldCount} `);
    assert.equal(await page.locator(".chart canvas").count(), 3);
  },

  async "a group without consumers has one explanation for all its partitions"({ page, depot }) {
    await depot.bash("waybill group set orders idle --attempts 5");
    await page.goto(`${depot.origin}/topics/orders/groups/idle`);
    await sees(card(page, "Diagnosis"), /No consumer .* \d+ messages.* The same in 2 other partitions/);
    assert.equal(await card(page, "Diagnosis").getByRole("listitem").count(), 1);
    await depot.bash("waybill group delete orders idle --yes");
  },

  async "did it arrive, and what was in it"({ page, depot, receipts }) {
    await toScreen(page, "Topics");
    await follow(page, "orders");
    await follow(page, "Messages");
    await sees(page.getByRole("main"), "50 of ");
    const lookFor = async (label: string, text: string) => {
      await page.getByLabel(label).fill(text);
      await press(page, "Filter");
    };
    await lookFor("Key", "order-17");
    await sees(page.locator("tbody"), /^orders\S+ [^{]*order-17 {"order":17,[^{]*{[^{]*$/);
    await page.goBack();
    await lookFor("From", "15m");
    await page.waitForURL(/from=\d{4}-[^&]*Z$/);
    await sees(page.locator("tbody tr").first(), /^orders\/\d\/0 /);
    const [, partition = "", offset = ""] = receipts[123]?.split(/[/@]/) ?? [];
    await page.getByLabel("Partition").fill(partition);
    await lookFor("From", offset);
    await sees(page.locator("tbody tr").first(), "order-123 ");

    await page.goto(`${depot.origin}/topics/shop.parcels.js/messages`);
    await page.getByLabel("Follow new messages").check();
    await depot.publish("shop.parcels.js", [{ body: "left the depot" }]);
    await sees(page.locator("tbody"), "left the depot");
  },

  async "where is order 17"({ page, receipts }) {
    const receipt = receipts[17] ?? "";
    await search(page, "order-17");
    await follow(page, receipt.split("@")[0] ?? "");
    await sees(card(page, "Receipt"), receipt);
    await sees(card(page, "Receipt"), /on 3 replicas( node \d ✓ exactly as confirmed){3}/);
    await sees(card(page, "Trace"), /archive ✓ done.*committed.*archive acknowledged by /);
    await sees(card(page, "Body"), `"id": ${customer} }, "boxes": 3, "total": 19.90 }`);
    await follow(page, "hex");
    await sees(card(page, "Body"), "000000 7b 22 6f 72");
    assert.match((await saved(card(page, "Body"), "Save")).toString(), /^{"order":17,.*19\.90}$/);

    await search(
      page,
      receipt.replace(/.$/, (last) => (last === "0" ? "1" : "0")),
    );
    await sees(card(page, "Your receipt"), "differs from what was confirmed");
  },

  async "what broke, is it still coming, and can I send them back"({ page, depot }) {
    await toScreen(page, "Dead letters");
    await sees(
      page.getByRole("table"),
      new RegExp(`Still arriving mails / mailer ${fullMailboxes + timeouts} (yes|no)`),
    );
    await follow(page, "mails / mailer");
    await sees(row(page, "timeout calling ‹id›"), ` ${timeouts} `);
    await page.getByLabel("mailbox ‹id› is full").check();
    await page.reload();
    await sees(page.getByRole("main"), `${fullMailboxes} selected`);
    await press(page, "Dry run");
    await sees(card(page, "Job"), `${fullMailboxes} dead letters would be redriven. Nothing was changed.`);

    await press(page, "Try one");
    await sees(card(page, "Redriven message"), "redriven to the group");
    await depot.acknowledge("mails", "mailer", 1);
    await sees(card(page, "Redriven message"), "mailer ✓ done");
    const rest = fullMailboxes - 1;
    await sees(page.getByRole("main"), `${rest} selected`);
    assert.equal((await saved(card(page, "Messages"), "Save as CSV")).toString().match(/is full/g)?.length, rest);

    await press(page, "Redrive …");
    await page.getByLabel("Messages per second").fill("1");
    await sees(page.getByRole("dialog"), `takes about ${rest} s`);
    await page.getByLabel("Messages per second").fill("100");
    await press(page.getByRole("dialog"), "Redrive");
    await sees(card(page, "Job"), `${rest} dead letters redriven.`);
    await depot.acknowledge("mails", "mailer", rest);
    await sees(figure(page, "Dead letters"), new RegExp(`^${timeouts} ?$`));
  },

  async "dead letters go to another topic, or for good when the group's name is typed"({ page, depot }) {
    await page.goto(`${depot.origin}/topics/mails/groups/mailer/dead-letters?key=customer-9`);
    await page.getByLabel("Select all").check();
    await press(page, "Move to topic …");
    await page.getByLabel("Topic, or").fill("shop.parcels.js");
    await press(page.getByRole("dialog"), "Move");
    await sees(card(page, "Job"), "1 dead letter redriven.");
    assert.match(await depot.bash("waybill browse shop.parcels.js --format raw"), /Your order 9 /);

    await page.getByLabel("Key", { exact: true }).fill("customer-10");
    await press(page, "Filter");
    await page.getByLabel("Select all").check();
    await press(page, "Delete …");
    await sees(page.getByRole("dialog"), "key: customer-10");
    assert.match((await saved(page.getByRole("dialog"), "Save them first")).toString(), /^{.*Your order 10 .*}\n$/);
    assert.ok(await page.getByRole("button", { name: "Delete the dead letters" }).isDisabled());
    await page.getByLabel("Type mailer").fill("mailer");
    await press(page, "Delete the dead letters");
    await sees(card(page, "Job"), "1 dead letter deleted.");
    await sees(figure(page, "Dead letters"), new RegExp(`^${timeouts - 2} ?$`));
  },

  async "have we lost anything"({ page, receipts }) {
    await toScreen(page, "Audit");
    await press(page, "Audit now");
    await sees(card(page, "Job"), "The audit passed");
    await sees(card(page, "Confirmed and stored"), /http .*passed/);
    await sees(card(page, "Dropped since the nodes started"), /dead-letters-purged 1 /);
    await sees(
      row(page, "mails/0"),
      /passed confirmed 21 = stored 21 \+ deleted 0 .*mailer: arrived 21 = acked 9 \+ dead 1 \+ redriven 10 \+ purged 1/,
    );
    const buffer = Buffer.from(`\ufeff${["# a remark", ...receipts, "no receipt"].join("\r\n")}`, "utf16le");
    await page
      .getByLabel("A file with a receipt")
      .setInputFiles({ name: "receipts.txt", mimeType: "text/plain", buffer });
    await sees(card(page, "Verify receipts"), `${orderCount} of ${orderCount + 1} receipts verified`);
    await sees(card(page, "Verify receipts").locator("tbody tr"), /^no receipt /);
  },

  async "does it work at all"({ page, depot }) {
    await toScreen(page, "Topics");
    await press(page, "New topic …");
    await page.getByRole("dialog").getByLabel("Name").fill("trial");
    await press(page, "Create");
    await sees(card(page, "Partitions"), "3 in sync");
    await follow(page, "Publish");
    await page.getByLabel("Body").fill("two boxes");
    // The first answer is lost on its way, and the person presses again.
    await page.route("**/messages?*", (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await press(page, "Publish");
    await sees(page.getByRole("alert"), "did not respond");
    await press(page, "Publish");
    await sees(card(page, "Receipt"), /trial\/0\/0@.*exactly as confirmed/);
    await sees(card(page, "Trace"), "committed");
    assert.equal(await depot.bash("waybill browse trial --format raw"), "two boxes\n");
  },

  async "a group is set, sent on and deleted, and so is its topic"({ page, depot }) {
    const answer = async (button: string, label: string, text: string, verb: string) => {
      await press(page, `${button} …`);
      await page.getByRole("dialog").getByLabel(label).fill(text);
      await press(page.getByRole("dialog"), verb);
    };
    await depot.bash("waybill group set trial testers --attempts 2");
    await page.goto(`${depot.origin}/topics/trial/groups/testers`);
    await answer("Change", "Attempts", "7", "Change");
    await sees(card(page, "Settings"), "Attempts 7");
    await answer("Seek", "earliest", "latest", "Dry run");
    await sees(page.getByRole("dialog"), "1 message would be skipped");
    await press(page.getByRole("dialog"), "Seek");
    await sees(figure(page, "Lag"), /^0/);
    await answer("Delete group", "Type", "testers", "Delete the group");
    await sees(card(page, "Groups"), "no group yet");
    await answer("Change", "Minimum retention", "2h", "Review");
    await press(page.getByRole("dialog"), "Change");
    await sees(card(page, "Settings"), "are kept for 2h");
    await answer("Purge", "Type", "trial", "Purge the messages");
    await sees(page.getByRole("complementary", { name: "Undo" }), "purged");
    await answer("Delete topic", "Type", "trial", "Delete the topic");
    await page.waitForURL("**/topics");
    await until("the topic is gone", async () => !(await depot.bash("waybill topic list")).includes("trial"));
  },

  async "a purge is undone, and a deleted topic comes back from the trash"({ page, depot }) {
    const answer = async (button: string, verb: string) => {
      await press(page, `${button} …`);
      await page.getByRole("dialog").getByLabel("Type").fill("slips");
      await press(page.getByRole("dialog"), verb);
    };
    const undo = page.getByRole("complementary", { name: "Undo" });
    await depot.bash("waybill topic create slips; waybill group set slips clerks; seq 3 | waybill publish slips");
    await page.goto(`${depot.origin}/topics/slips`);
    await answer("Purge", "Purge the messages");
    await press(undo, "Undo");
    await sees(undo, "Undone: 3 messages restored to slips.");
    await answer("Delete topic", "Delete the topic");
    await sees(undo, "Topic slips was deleted.");
    await undo.getByRole("link", { name: "trash" }).click();
    await press(page.getByRole("row", { name: /slips/ }), "Restore …");
    await press(page.getByRole("dialog"), "Restore");
    await sees(page.getByRole("main"), "of slips: 3 messages restored.");
    assert.equal(await depot.bash("waybill consume slips --group clerks --max 3"), "1\n2\n3\n");
    await depot.bash("waybill topic delete slips --yes --permanent");
  },

  async "is the backup up to date"({ page, depot }) {
    await depot.bash("waybill backup run backup --name nightly");
    await depot.bash("waybill backup run backup --name stopped --late-after 1ms");
    await toScreen(page, "Nodes");
    await sees(row(page, "nightly"), /backup .*up to date/);
    await sees(row(page, "stopped"), /backup .*late/);
    await depot.bash("waybill backup forget nightly && waybill backup forget stopped");
  },

  async "can I restart this one"({ page }) {
    await toScreen(page, "Nodes");
    await sees(row(page, "node 2"), /up ✓ safe to restart [\d.]+ % [\d.,]+ MiB \d+ \d+ % used/);
  },
};
