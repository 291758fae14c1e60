// What clients write must stay text: in pages, in CSV and in suggested commands.
import assert from "node:assert/strict";
import fs from "node:fs";
import type { Page } from "playwright-core";
import { card, follow, open, press, saved, sees } from "./browser";
import type { Depot, Schema } from "./depot";
import { fitsPhone, picture } from "./failure";
import type { Tests } from "./scene";

const markup = `<img id=planted src=x onerror=alert(1)><script>alert(2)</script>`;
const shell = `"a", 'b' $(touch planted) \`touch planted\`; !! \\`;
const awkward = `=SUM(A1) ${markup} ${shell} \u001b[31m\u202eexe.txt\r\n-x`;
const shownAs = `=SUM(A1) ${markup} ${shell} ␛[31m⟨RLO⟩exe.txt␍`;

const messages: Schema["MessageToPublish"][] = [
  { key: awkward, headers: [{ name: markup.replaceAll("=", ":"), value: awkward }], body: awkward },
  { key: `-k ${shell}`, headers: [{ name: "@formula", value: "" }], body: `--help ${"long".repeat(200)}` },
  { key_base64: "/yc=", headers: [{ name: "raw", value_base64: "gCc=" }], body_base64: "LQAlcyf/Cg==" },
  { key: "+1", body: "" },
];

/** The cells of a CSV text. */
const cellsOf = (csv: Buffer) =>
  [...csv.toString().matchAll(/"((?:[^"]|"")*)"|[^,\r\n]+/g)].map(
    ([whole, quoted]) => quoted?.replaceAll('""', '"') ?? whole,
  );

async function staysText(page: Page, times: number): Promise<void> {
  const text = (await page.locator("body").textContent()) ?? "";
  assert.ok(text.split(shownAs).length > times, `${page.url()} shows it ${times} times: ${text}`);
  assert.doesNotMatch(text + (await page.title()), /[^\P{Cc}\n\t]|\u202e/u);
  assert.equal(await page.locator("#planted, body script, body img").count(), 0);
}

async function csvStaysText(page: Page): Promise<void> {
  const cells = cellsOf(await saved(page.getByRole("main"), "Save as CSV"));
  assert.ok(
    cells.some((cell) => cell.startsWith(`'=SUM(A1) ${markup} ${shell}`)),
    cells.join("|"),
  );
  assert.deepEqual(
    cells.filter((cell) => /^[=+\-@\t\r]/.test(cell)),
    [],
  );
}

async function runSuggested(page: Page, depot: Depot): Promise<void> {
  await depot.bash((await page.locator(".command code").textContent()) ?? "");
  assert.ok(!fs.existsSync(`${depot.folder}/planted`));
}

export const awkwardTexts: Tests = {
  async "keys, headers and bodies stay text in pages and CSV, and a message's command publishes the same bytes"(scene) {
    const { page, depot } = scene;
    const topic = "-odd";
    await depot.api(`/topics/${topic}`, { keep: "1d" }, "PUT");
    await depot.publish(topic, messages);
    const content = async (offset: number) => {
      const { message } = await depot.api<Schema["MessageTrace"]>(`/messages/${topic}/0/${offset}`);
      return { ...message, id: "", published: "" };
    };
    for (const offset of messages.keys()) {
      await open(page, `${depot.origin}/messages/${topic}/0/${offset}`);
      await staysText(page, offset === 0 ? 3 : 0);
      await runSuggested(page, depot);
      assert.deepEqual(await content(messages.length + offset), await content(offset));
    }
    await open(page, `${depot.origin}/messages/${topic}/0/2`);
    await press(page, "Publish again …");
    await press(page, "Publish");
    await sees(page.getByRole("heading", { level: 1 }), `/0/${2 * messages.length}`);
    assert.deepEqual(await content(2 * messages.length), await content(2));

    await follow(page, "Messages");
    await sees(page.locator("tbody"), `=SUM(A1) ${markup}`);
    await staysText(page, 0);
    await csvStaysText(page);
    await picture(scene, "awkward");
    await fitsPhone(page);
    await open(page, `${depot.origin}/search?q=${encodeURIComponent(awkward)}`);
    await sees(page.locator("tbody"), `${topic}/0/0`);
    await staysText(page, 1);
  },

  async "reasons and consumers' names stay text, and the suggested redrive chooses the same letters"({ page, depot }) {
    const place = `${depot.origin}/topics/-odd/groups/odd`;
    await depot.api("/topics/-odd/groups/odd", { from: "earliest", lease: "100ms" }, "PATCH");
    const take = (count: number) => depot.take("-odd", "odd", `@ ${markup} \u202e' \`echo hi\``, count);
    const leases = await take(2);
    await depot.bury("-odd", "odd", leases.slice(0, 1), awkward);
    await depot.bury("-odd", "odd", leases.slice(1), "another reason");
    await take(1);
    for (const link of [place, `${depot.origin}/messages/-odd/0/0`, `${place}/dead-letters`]) {
      await open(page, link);
      const mark = link.includes("/messages/") ? "\\u202e" : "⟨RLO⟩"; // the node escapes the sentences of a trace
      await sees(page.getByRole("main"), `@ ${markup} ${mark}' \`echo hi\``);
      assert.equal(await page.locator("code", { hasText: /^echo hi$/ }).count(), 0);
      await staysText(page, link === place ? 0 : 1);
      if (link !== place) continue;
      await sees(card(page, "Diagnosis").locator("q"), markup);
      const unquoted = await card(page, "Diagnosis").evaluate((diagnosis) => {
        const copy = diagnosis.cloneNode(true) as Element;
        copy.querySelectorAll("q, blockquote").forEach((each) => each.remove());
        return copy.textContent;
      });
      assert.doesNotMatch(unquoted ?? "", /planted|echo hi/);
    }
    await csvStaysText(page);
    await page.getByRole("checkbox", { name: /SUM/ }).check();
    await press(page, "Redrive …");
    await runSuggested(page, depot);
    const left = await depot.api<{ items: Schema["DeadLetter"][] }>("/topics/-odd/groups/odd/dead-letters");
    assert.deepEqual(
      left.items.map((each) => each.reason),
      ["another reason"],
    );
  },
};
