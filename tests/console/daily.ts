// The daily view: charts, sizes, consumers, connections, users, and the selection of single dead letters.
import assert from "node:assert/strict";
import { card, figure, follow, open, press, row, saved, sees, settled, toScreen } from "./browser";
import { Depot, type Schema } from "./depot";
import { axeFindsNothing, picture } from "./failure";
import type { Tests } from "./scene";
import { heldCount, orderCount } from "./shop";

/** On the shop's cluster, which they leave as it is. */
export const daily: Tests = {
  async "the overview, a topic and a node have charts, with a time range and a table"({ page }) {
    const hasHistory = async (charts: number, latest: RegExp) => {
      await follow(card(page, "History"), "24h");
      await page.getByText("Show as a table").click();
      await page.waitForURL(/[?&]table=/); // the toggle event comes after the click
      await page.reload();
      await sees(card(page, "History").locator("[aria-current=true]"), "24h");
      await sees(page.getByRole("table", { name: "History" }).locator("tbody tr").first(), latest);
      await settled(page);
      assert.equal(await page.locator(".chart canvas").count(), charts);
      assert.match(
        (await saved(card(page, "History"), "Save as CSV")).toString(),
        /^at,ready,.*\r\n"\d{4}-.*:\d[05]:00/,
      );
    };
    await hasHistory(3, new RegExp(`/s ${orderCount - heldCount} `));
    await follow(card(page, "Nodes"), "node 2");
    await sees(figure(page, "Memory"), /\d MiB/);
    await hasHistory(6, /\d % [\d.,]+ MiB \d+ .*iB/);
    await toScreen(page, "Topics");
    await sees(row(page, "orders"), new RegExp(`^orders 3 ✓ 3 in sync .* ${orderCount} [\\d.]+ KiB`));
    await follow(page, "orders");
    await hasHistory(3, new RegExp(`/s ${orderCount - heldCount} 0`));
  },

  async "consumers and connections are those of all nodes"({ page, depot }) {
    const [node, origin] = [...depot.consoles].find(([, each]) => each !== depot.origin) ?? [];
    const ended = new AbortController();
    const take = `${origin}/v1/topics/orders/groups/archive/take?most=7&wait=30s&consumer=archiver`;
    const waiting = fetch(take, { method: "POST", signal: ended.signal }).catch(() => null);
    await toScreen(page, "Consumers");
    await sees(row(page, "archiver"), new RegExp(`orders / archive HTTP to node ${node} \\S+ at 127.0.0.1 7 0 `));
    await sees(row(page, "crm-7"), new RegExp(`orders / billing none; holds leases – ${heldCount} `));
    await toScreen(page, "Connections");
    await page.getByLabel("Name, address, user").fill("take");
    await sees(page.locator("tbody"), new RegExp(`^\\s?waiting take HTTP .* 127.0.0.1:\\d+ node ${node} 1 `));
    ended.abort();
    await waiting;
    await sees(page.getByRole("main"), "Nothing matches");
  },
};

/** Each on a node of its own. */
export const dailyAlone: Tests = {
  async "only the dead letters that are ticked are redriven or deleted, and none ticked means none"(scene) {
    const { page, programs } = scene;
    const depot = await new Depot(programs).alone();
    const body = `=${"long ".repeat(4000)}end`;
    await depot.api("/topics/jobs", { keep: "1d" }, "PUT");
    await depot.publish(
      "jobs",
      Array.from({ length: 5 }, () => ({ body })),
    );
    await depot.bury("jobs", "runner", await depot.take("jobs", "runner", "runner-1", 5), "crashed");
    const left = async () =>
      (await depot.api<{ items: Schema["DeadLetter"][] }>("/topics/jobs/groups/runner/dead-letters")).items
        .map((each) => each.id.at(-1))
        .join();
    const letters = card(page, "Messages");
    const selects = async (count: string) => {
      await sees(letters.getByRole("status"), new RegExp(`^${count} selected$`));
      for (const name of ["Delete …", "Redrive …", "Move to topic …", "Try one"])
        assert.equal(await letters.getByRole("button", { name }).isDisabled(), count === "None", name);
    };
    const wholeBodies = (csv: Buffer) => csv.toString().split(`"'${body}"`).length - 1;

    await open(page, `${depot.origin}/topics/jobs/messages`);
    assert.equal(wholeBodies(await saved(page.getByRole("main"), "Save as CSV")), 5);
    await open(page, `${depot.origin}/topics/jobs/groups/runner/dead-letters?why=nack`);
    await selects("None");
    await page.getByLabel("crashed").check();
    await selects("5");
    await page.getByLabel("crashed").uncheck();
    await selects("None");
    await page.getByLabel("Select all").check();
    for (const offset of [0, 1, 2, 3, 4]) await page.getByLabel(`Select jobs/0/${offset}`).uncheck();
    await selects("None");

    for (const offset of [1, 3]) await page.getByLabel(`Select jobs/0/${offset}`).check();
    await page.reload();
    await selects("2");
    await picture(scene, "letters-ticked");
    assert.equal(wholeBodies(await saved(letters, "Save as CSV")), 2);
    await press(page, "Delete …");
    await sees(page.getByRole("dialog"), "Delete 2 dead letters jobs/0/1, jobs/0/3");
    await page.getByLabel("Type runner").fill("runner");
    await press(page, "Delete the dead letters");
    await sees(card(page, "Job"), "2 dead letters deleted.");
    await selects("None");
    assert.equal(await left(), "0,2,4");

    await page.getByLabel("Select jobs/0/2").check();
    await press(page, "Redrive …");
    await depot.bash((await page.getByRole("dialog").locator(".command code").textContent()) ?? "");
    assert.equal(await left(), "0,4");
  },

  async "a user is created, gets other grants and tokens, and is deleted"(scene) {
    const { page, programs } = scene;
    const depot = await new Depot(programs).alone();
    await depot.bash("waybill user add root --administer --token");
    const dialog = page.getByRole("dialog");
    const sessionOf = (token: string) =>
      fetch(`${depot.origin}/v1/session`, { headers: { Authorization: `Bearer ${token}` } });
    await open(page, `${depot.origin}/users`);
    await press(page, "New user …");
    await dialog.getByLabel("Name").fill("shop");
    await dialog.getByLabel("Grants").fill("publish orders*\n\n monitor  * ");
    await dialog.getByLabel("Create a token").check();
    await picture(scene, "new-user");
    await axeFindsNothing(page);
    await press(dialog, "Create");
    const token = await card(page, "New token of shop").locator("code").innerText();
    await sees(row(page, "shop"), /publish orders\*.* 1 token/);

    await follow(page, "shop");
    await press(page, "Edit grants …");
    await dialog.getByLabel("Grants").fill("publish orders*\nconsume invoices/billing");
    await press(dialog, "Save");
    await sees(card(page, "Access"), "consume invoices/billing");
    const { grants } = (await (await sessionOf(token)).json()) as Schema["Session"];
    assert.deepEqual(grants.sort(), ["consume invoices/billing", "publish orders*"]);
    await press(page, "Revoke …");
    await press(dialog, "Revoke");
    await sees(card(page, "Tokens"), "no token");
    assert.equal((await sessionOf(token)).status, 401);
    await press(page, "New token …");
    await dialog.getByLabel("Expires after").fill("90d");
    await press(dialog, "Create");
    await sees(card(page, "Tokens"), /\(in (89|90) d\)/);
    assert.ok((await sessionOf(await card(page, "New token of shop").locator("code").innerText())).ok);
    await press(page, "Set password …");
    await dialog.getByLabel("New password").fill("a password that is long enough");
    await press(dialog, "Save");
    await sees(card(page, "Access"), "password, 1 token");

    await press(page, "Delete user …");
    await page.getByLabel("Type shop").fill("shop");
    await press(dialog, "Delete the user");
    await sees(page.getByRole("main"), /1 user .*root/);
  },
};
