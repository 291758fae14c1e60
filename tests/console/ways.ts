// How the pages are served and used: files, size, keyboard, a hidden tab.
import assert from "node:assert/strict";
import fs from "node:fs";
import { figure, follow, newPage, open, sees, settled } from "./browser";
import { root, until } from "./command";
import { axeFindsNothing } from "./failure";
import type { Tests } from "./scene";

/** Compressed, in bytes. */
const budget = { firstView: 40_000, everything: 110_000 };

export const ways: Tests = {
  async "the node serves the console's addresses and files, and nothing else"({ depot: { origin } }) {
    const index = await fetch(`${origin}/topics/a.b.css/groups/c.js`);
    assert.equal(index.headers.get("cache-control"), "no-cache");
    const script = origin + /\/assets\/main[^"]+/.exec(await index.text())?.[0];
    const packed = await fetch(script);
    const plain = await fetch(script, { headers: { "Accept-Encoding": "gzip;q=0, identity" } });
    assert.deepEqual([packed.headers.get("content-encoding"), plain.headers.get("content-encoding")], ["gzip", null]);
    assert.match(packed.headers.get("cache-control") ?? "", /immutable/);
    assert.equal(await packed.text(), await plain.text());
    assert.match(await (await fetch(`${origin}/licences.txt`)).text(), /^preact\n[^]*MIT[^]*\nuplot\n[^]*MIT/);
    for (const path of [
      "/nothing",
      "/assets/main.js",
      "/topics/a/b",
      "/topics//messages",
      "/addresses",
      "/index.html.gz",
    ])
      assert.equal((await fetch(origin + path)).status, 404, path);
    assert.equal((await fetch(origin, { method: "HEAD" })).status, 200);
    assert.equal((await fetch(origin, { method: "POST" })).status, 405);
  },

  async "a build whose npm fails goes on without pages, unless they are mandatory"({ depot }) {
    const build = (wanted: string) =>
      depot.bash(
        `mkdir -p build/pages; cmake -Dwork=$PWD/build -Dnpm=/bin/false -Dwanted=${wanted} -P '${root}/apps/console/pages.cmake' 2>&1`,
      );
    assert.match(await build("AUTO"), /gets no\s+pages/);
    assert.ok(!fs.existsSync(`${depot.folder}/build/pages`));
    await assert.rejects(build("ON"), { stdout: /WAYBILL_CONSOLE=OFF/ });
  },

  async "the pages keep their budget"({ page, depot }) {
    await open(page, `${depot.origin}/groups`); // a screen without charts
    const fetched = () =>
      page.evaluate(() =>
        performance
          .getEntries()
          .reduce(
            (bytes, each) =>
              bytes +
              (each instanceof PerformanceResourceTiming && !each.name.includes("/v1/") ? each.encodedBodySize : 0),
            0,
          ),
      );
    const firstView = await fetched();
    await follow(page, "orders / billing");
    await page.locator(".chart canvas").first().waitFor();
    const everything = await fetched();
    console.log(`   first view ${firstView} bytes, with charts ${everything}`);
    assert.ok(
      firstView > 0 && firstView <= budget.firstView && everything > firstView && everything <= budget.everything,
    );
  },

  async "the keyboard alone is enough"({ page }) {
    const type = async (keys: string, heading: string) => {
      for (const key of keys.split(" ")) await page.keyboard.press(key);
      await sees(page.getByRole("heading", { level: 1 }), new RegExp(`^${heading}$`));
      await settled(page);
    };
    for (const [key, name] of Object.entries({
      t: "Topics",
      c: "Consumers",
      a: "Alarms",
      x: "Connections",
      u: "Users",
      n: "Nodes",
      b: "Audit",
      o: "Overview",
      g: "Groups",
    }))
      await type(`g ${key}`, name);
    await type("j j k Enter", "billing");
    await type("Escape", "orders");
    await type("/ m a i l e r Enter", "Search: mailer");
    await type("g d", "Dead letters");
    await type("j Enter", "Dead letters");
    await page.getByRole("checkbox").first().waitFor();
    await page.keyboard.press("j");
    await page.keyboard.press("Space");
    await page.waitForURL(/pattern=timeout/);
    const focused = page.locator(":focus");
    await until(
      "Tab reaches the button",
      async () => (await page.keyboard.press("Tab"), (await focused.innerText()) === "Redrive …"),
    );
    await page.keyboard.press("Enter");
    await sees(page.getByRole("dialog"), "to mailer");
    await axeFindsNothing(page);
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    await sees(focused, /^Redrive …$/);
    await page.keyboard.press("?");
    await sees(page.getByRole("dialog"), "Dead letters g d");
  },

  async "figures come over the WebSocket, and a hidden page asks nothing"({ browser, page, depot }) {
    const link = `${depot.origin}/topics/shop.parcels.js`;
    const witness = await newPage(browser);
    const [socket] = await Promise.all([page.waitForEvent("websocket"), open(page, link), open(witness, link)]);
    const hide = (value: boolean) =>
      page.evaluate((value) => {
        Object.defineProperty(document, "hidden", { value, configurable: true });
        document.dispatchEvent(new Event("visibilitychange"));
      }, value);
    await Promise.all([socket.waitForEvent("close"), hide(true)]);
    const asked: string[] = [];
    page.on("request", (request) => asked.push(request.url()));
    const held = Number(await figure(witness, "Stored messages").innerText());
    for (const more of [1, 2]) {
      await depot.publish("shop.parcels.js", [{ body: "on its way" }]);
      await sees(figure(witness, "Stored messages"), String(held + more));
    }
    assert.equal(asked.join(), "");
    await hide(false);
    await sees(figure(page, "Stored messages"), String(held + 2));
    assert.deepEqual(
      asked.filter((each) => !each.endsWith("/v1/session")),
      [],
    );
    await witness.close();
  },

  async "figures stay fresh where no WebSocket gets through"({ browser, depot }) {
    const page = await newPage(browser);
    await page.addInitScript(() => {
      window.WebSocket = class extends WebSocket {
        constructor(url: string | URL) {
          super(`${url.toString()}/nowhere`);
        }
      };
    });
    await open(page, `${depot.origin}/topics/shop.parcels.js`);
    const held = Number(await figure(page, "Stored messages").innerText());
    await depot.publish("shop.parcels.js", [{ body: "without a socket" }]);
    await sees(figure(page, "Stored messages"), String(held + 1));
    await page.close();
  },
};
