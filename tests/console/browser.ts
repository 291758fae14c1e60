// Chromium, and a person's ways of looking at a page.
import assert from "node:assert/strict";
import { chromium, type Browser, type BrowserContextOptions, type Locator, type Page } from "playwright-core";
import { atEnd, until } from "./command";

export async function launch(): Promise<Browser> {
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    args: [
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-gpu", // emulating one takes more CPU than drawing without it
      "--disable-lcd-text",
      "--disable-sync",
      "--disable-quic",
      "--no-first-run",
    ],
    handleSIGINT: false,
    handleSIGTERM: false,
  });
  atEnd(() => browser.close());
  return browser;
}

/** What no page may do: throw, break the content policy, open a box, or ask another machine. */
export const mishaps: string[] = [];

export const desk = { width: 1280, height: 800 };

/** A tab in a browser profile of its own. */
export async function newPage(browser: Browser, options: BrowserContextOptions = {}): Promise<Page> {
  const page = await browser.newPage({ viewport: desk, timezoneId: "Europe/Berlin", ...options });
  page.setDefaultTimeout(30_000);
  page.on("pageerror", (error) => mishaps.push(`${page.url()}: ${error.stack}`));
  page.on("console", (line) => line.text().includes("Content Security Policy") && mishaps.push(line.text()));
  page.on("dialog", (box) => (mishaps.push(`a box says ${box.message()}`), box.dismiss()));
  page.on("request", (request) => new URL(request.url()).hostname !== "127.0.0.1" && mishaps.push(request.url()));
  return page;
}

/** Waits until a screen is there, with all its answers and charts. */
export async function settled(page: Page): Promise<void> {
  await page.waitForFunction(
    () => document.querySelector("h1") && !document.querySelector("[aria-busy], .chart:empty"),
  );
}

export async function open(page: Page, link: string): Promise<void> {
  await page.goto(link);
  await settled(page);
}

export const card = (page: Page, name: string) => page.getByRole("region", { name, exact: true });
export const row = (within: Page | Locator, text: string | RegExp) => within.getByRole("row").filter({ hasText: text });
export const figure = (page: Page, name: string) => page.locator(`.figures > div:has(dt:text-is("${name}")) dd`);
export const press = (within: Page | Locator, name: string | RegExp) =>
  within.getByRole("button", { name, exact: true }).click();
export const follow = (within: Page | Locator, name: string | RegExp) =>
  within.getByRole("link", { name, exact: true }).first().click();
export const toScreen = (page: Page, name: string) =>
  follow(page.getByRole("navigation", { name: "Screens" }), new RegExp(`^${name}`));

/** Waits until `place` shows that. Any white space counts as one blank. */
export async function sees(place: Locator, wanted: string | RegExp): Promise<void> {
  const shows = async () => {
    const text = (await place.allInnerTexts()).join(" ").replace(/\s+/g, " ");
    assert.ok(typeof wanted === "string" ? text.includes(wanted) : wanted.test(text), `it shows: ${text}`);
    return true;
  };
  await until(`${place.page().url()} shows ${String(wanted)}`, shows, 30);
}

export async function search(page: Page, text: string): Promise<void> {
  await page.getByRole("searchbox").fill(text);
  await page.keyboard.press("Enter");
}

/** What a click on a link saves. */
export async function saved(within: Locator, name: string): Promise<Buffer> {
  const [download] = await Promise.all([within.page().waitForEvent("download"), follow(within, name)]);
  const pieces: Buffer[] = [];
  for await (const piece of await download.createReadStream()) pieces.push(piece as Buffer);
  return Buffer.concat(pieces);
}
