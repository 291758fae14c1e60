// No control is enabled that the node would refuse.
import assert from "node:assert/strict";
import type { Page, Request } from "playwright-core";
import { covers, type Need, type Place } from "../../apps/console/src/data/grants";
import { newPage, open, row, sees, settled } from "./browser";
import { until } from "./command";
import { Depot } from "./depot";
import { proxied } from "./doors";
import { inspect } from "./failure";
import type { Scene, Tests } from "./scene";
import { screensOf } from "./screens";
import { openShop } from "./shop";

const tokenOf = async (node: Depot, user: string, grant: string) =>
  (await node.api<{ token: string }>(`/users/${user}`, { grant: [grant], token: true }, "PUT")).token;

/** Something for every screen to show. @returns their links */
async function fill(node: Depot): Promise<string[]> {
  await openShop(node);
  await node.bash(`
    waybill amqp declare queue jobs
    waybill amqp declare exchange events
    waybill amqp bind events jobs
    waybill amqp policy set cap '^jobs' '{"max-length": 50}' --yes
    waybill publish jobs --body one
    waybill topic purge jobs --yes`);
  await node.api("/amqp/vhosts/shop", undefined, "PUT");
  await node.api("/topics/orders/messages?as=json&prepare=shop/order-1", [{ body: "undecided" }]);
  const { node: name } = await node.api<{ node: string }>("/session");
  const dead = { topic: "mails", group: "mailer" };
  const sample = { topic: "orders", group: "billing", dead, partition: 0, offset: 0, key: "order-17" };
  const screens = screensOf({ ...sample, node: name, user: "watcher" });
  return [...screens.map(([, link]) => link), "/queue?name=jobs", "/queues?vhost=shop"];
}

/** Uses whatever is enabled on each screen. @returns what the node has refused, and what offers a change */
async function wronglyEnabled(page: Page, origin: string, links: string[]): Promise<string[]> {
  const found: string[] = [];
  const pending = new Set<Request>();
  let control: string | undefined;
  page.on("request", (request) => request.resourceType() === "fetch" && pending.add(request));
  page.on("requestfailed", (request) => pending.delete(request));
  page.on("response", (response) => {
    if (pending.delete(response.request()) && control && response.status() === 403) found.push(control);
  });
  const answered = async () => {
    await page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => setTimeout(drawn))));
    await until("the page has its answers", () => pending.size === 0);
    await settled(page);
  };
  const main = page.getByRole("main");
  for (const link of links) {
    control = undefined;
    pending.clear();
    await open(page, origin + link);
    await answered();
    for (const all of await main.getByLabel(/^Select all/).all()) await all.check();
    await answered();
    for (const save of await main.locator("a[download]").all()) {
      const status = await save.evaluate(async ({ href }: HTMLAnchorElement) => (await fetch(href)).status);
      if (status !== 200) found.push(`${link}: ${await save.innerText()}`);
    }
    const enabled = main.getByRole("button", { disabled: false });
    for (const name of new Set(await enabled.allInnerTexts())) {
      control = `${link}: ${name}`;
      if (name.endsWith("…")) found.push(control);
      else if (name !== "Copy") await enabled.filter({ hasText: name }).first().click().then(answered);
    }
  }
  return found;
}

const pageWith = ({ browser }: Scene, token: string) =>
  newPage(browser, { extraHTTPHeaders: { ...proxied.extraHTTPHeaders, Authorization: `Bearer ${token}` } });

const topics = ["orders", "orders.eu", "mails", "orders.waybill-queue", "orders.waybill-kafka"].concat(
  ["access", "vhost.shop.jobs", "trash.17"].map((name) => `waybill.${name}`),
);
const grants = ["administer", "backup", "consume orders/bill*", "consume */*", "consume waybill.*/billing"].concat(
  ["publish", "look", "manage"].flatMap((verb) =>
    ["*", "orders", "orders.*", "*.waybill-queue", "waybill.*"].map((over) => `${verb} ${over}`),
  ),
);

export const rights: Tests = {
  async "the console reads every grant as the node does"({ programs }) {
    const node = await new Depot(programs).alone();
    for (const [at, grant] of grants.entries()) {
      const headers = { Authorization: `Bearer ${await tokenOf(node, `user-${at}`, grant)}` };
      const passes = async (link: string) => (await fetch(`${node.origin}/v1${link}`, { headers })).status !== 403;
      const may = async (query: string) => (await node.api<{ may: boolean }>(`/users/user-${at}/may?${query}`)).may;
      const agree = async (need: Need, place: Place, byNode: Promise<boolean>) =>
        assert.equal(covers(grant, need, place), await byNode, `${grant}: ${need} ${JSON.stringify(place)}`);
      await agree("administer", {}, may("verb=administer"));
      await agree("oversee", {}, passes("/alarms"));
      for (const topic of topics)
        await Promise.all([
          agree("read", { topic }, passes(`/topics/${topic}/messages`)),
          ...(["publish", "look", "manage"] as const).map((need) =>
            agree(need, { topic }, may(`verb=${need}&what=${topic}`)),
          ),
          ...["billing", "archive"].map((group) =>
            agree("consume", { topic, group }, may(`verb=consume&what=${topic}/${group}`)),
          ),
        ]);
    }
  },

  async "a user who may only monitor, and anybody on a read-only node, can use all that is enabled"(scene) {
    const node = await new Depot(scene.programs).alone();
    const links = await fill(node);
    const [watcher, root] = [await tokenOf(node, "watcher", "monitor *"), await tokenOf(node, "root", "administer")];
    const walk = async (token: string, origin = node.origin, screens = links) => {
      const page = await pageWith(scene, token);
      assert.deepEqual(await wronglyEnabled(page, origin, screens), []);
      await page.close();
    };
    await walk(watcher);
    const { depot } = scene; // only a cluster can be rebalanced, and its nodes drained
    await walk(await tokenOf(depot, "watcher", "monitor *"), depot.origin, ["/nodes", "/nodes/2"]);
    await depot.bash("waybill user remove watcher --yes");

    const page = await pageWith(scene, watcher);
    await open(page, `${node.origin}/bindings`);
    await row(page, "events").getByRole("button").hover();
    await sees(row(page, "events").getByRole("tooltip"), "watcher lacks the grant “manage events”");
    await inspect({ ...scene, page }, "bindings-of-a-monitor");
    await page.close();

    await node.stop();
    await node.alone("--http.access=read-only");
    await Promise.all([walk(watcher), walk(root)]);
  },
};
