// Who gets in, and nodes of other kinds. These tests leave the shop as it is, and mostly wait: they run beside the others.
import assert from "node:assert/strict";
import http from "node:http";
import type { Page } from "playwright-core";
import { card, follow, newPage, open, press, row, search, sees, toScreen } from "./browser";
import { Depot, listening } from "./depot";
import { axeFindsNothing, picture } from "./failure";
import type { Tests } from "./scene";

export async function logIn(page: Page, user: string, secret: string): Promise<void> {
  await page.getByLabel("User").fill(user);
  await page.getByLabel("Password or token").fill(secret);
  await press(page, "Log in");
}

/** Behind a proxy, being on the node's machine counts for nothing. */
export const proxied = { extraHTTPHeaders: { "X-Forwarded-For": "127.0.0.1" } };

export const doors: Tests = {
  async "a page of another origin gets nothing"({ browser, depot }) {
    const server = http.createServer((_, response) =>
      response.setHeader("Content-Type", "text/html").end("<title>Another site</title>"),
    );
    const page = await browser.newPage();
    await page.goto(`http://127.0.0.1:${await listening(server)}`);
    const got = await page.evaluate(async (origin) => {
      const socket = new WebSocket(`${origin.replace("http", "ws")}/v1/live?watch=topics`);
      const heard = new Promise((tell) => (socket.onopen = socket.onerror = (event) => tell(event.type)));
      const frame = Object.assign(document.createElement("iframe"), { src: origin });
      await new Promise((loaded) => (document.body.appendChild(frame).onload = loaded));
      await fetch(`${origin}/v1/topics/orders/messages?key=foreign`, {
        method: "POST",
        mode: "no-cors",
        body: "x",
      }).catch(() => null);
      return [
        await fetch(`${origin}/v1/topics`).then(
          (answer) => answer.text(),
          () => "error",
        ),
        await heard,
      ];
    }, depot.origin);
    assert.deepEqual(got, ["error", "error"]);
    assert.ok(page.frames().every((frame) => !frame.url().startsWith(depot.origin)));
    assert.deepEqual((await depot.api<{ items: unknown[] }>("/topics/orders/messages?key=foreign")).items, []);
    await page.close();
    server.close();
  },

  async "a password lets in until the logout; who may not consume sees no body, and why buttons are grey"(scene) {
    const { browser, depot, receipts } = scene;
    const password = "ein Paßwort: lang genug";
    await depot.bash(
      `waybill user add root --administer --token; waybill user add anna --look '*' --password <<< '${password}'`,
    );
    const page = await newPage(browser, proxied);
    await open(page, `${depot.origin}/topics/mails/groups/mailer/dead-letters`);
    await logIn(page, "anna", "not her password");
    await sees(page.getByRole("alert"), "not_allowed");
    await picture({ ...scene, page }, "login");
    await axeFindsNothing(page);
    await logIn(page, "anna", password);
    await page.getByRole("button", { name: "Try one" }).hover();
    await sees(page.getByRole("tooltip"), "anna lacks the grant “consume mails/mailer”");
    assert.equal(await page.evaluate(() => document.cookie + JSON.stringify(localStorage)), "{}");

    await search(page, receipts[17] ?? "");
    await sees(card(page, "Your receipt"), "exactly as confirmed");
    await sees(card(page, "Body"), /may not|consume/);
    assert.doesNotMatch(await page.content(), /boxes/);
    await press(page, "Log out anna");
    await sees(page.getByRole("heading", { level: 1 }), "Log in");
    await page.close();
  },

  async "a token lets in, shows only its topics, and a revoked one leads back to the login"({ browser, depot }) {
    const token = /wb_\S+/.exec(await depot.bash("waybill user add mailer --consume mails/mailer --token"))?.[0];
    const page = await newPage(browser, proxied);
    await open(page, depot.origin);
    await logIn(page, "", token ?? "");
    await sees(card(page, "Active alarms"), "mailer lacks the grant “monitor *”");
    await toScreen(page, "Connections");
    await sees(page.getByRole("main"), "mailer lacks the grant “administer”");
    await toScreen(page, "Topics");
    await sees(row(page, "mails"), "in sync");
    assert.equal(await page.locator("tbody tr").count(), 1);
    await depot.bash("waybill user remove mailer --yes");
    await sees(page.getByRole("heading", { level: 1 }), "Log in");
    await page.close();
  },

  async "an empty node says what to type, and a read-only one says why its buttons are grey"(scene) {
    const { page, programs } = scene;
    const depot = await new Depot(programs).alone("--http.access=look");
    await page.context().grantPermissions(["clipboard-read"]);
    await open(page, depot.origin);
    await sees(card(page, "Active alarms"), "No active alarms");
    await picture(scene, "empty");
    await axeFindsNothing(page);
    const lines = [];
    for (const command of await page.locator(".command").all()) {
      await press(command, "Copy");
      lines.push(await page.evaluate(() => navigator.clipboard.readText()));
    }
    assert.match(await depot.bash(lines.join("\n")), /two boxes/);
    await toScreen(page, "Topics");
    await follow(page, "orders");
    const button = page.getByRole("button", { name: "Delete topic" });
    await button.focus();
    await page.keyboard.press("Enter");
    await sees(page.getByRole("tooltip"), "http.access=read-only");
    assert.ok((await button.isDisabled()) && (await page.getByRole("dialog").count()) === 0);
  },

  async "a page tells when its node hangs, and goes on by itself afterwards"({ page, programs }) {
    const depot = await new Depot(programs).alone("--node.id=tired");
    await open(page, `${depot.origin}/topics`);
    depot.signal("SIGSTOP");
    await sees(page.getByRole("alert"), "Node tired is not responding").finally(() => depot.signal("SIGCONT"));
    await depot.bash("waybill topic create later");
    await sees(row(page, "later"), "1 in sync");
    assert.equal(await page.getByRole("alert").count(), 0);
  },
};
