// A button does one thing, once: it does not act twice, and "New" replaces nothing.
import assert from "node:assert/strict";
import { card, open, press, row, sees } from "./browser";
import { Depot } from "./depot";
import { inspectDialog } from "./failure";
import type { Tests } from "./scene";

export const singleActs: Tests = {
  async "no New takes a name that exists"(scene) {
    const { page, programs } = scene;
    const node = await new Depot(programs).alone();
    await node.bash(`
      waybill topic create orders --partitions 3
      waybill user add shop
      waybill user token shop --name ci
      waybill user add idle
      waybill amqp declare queue pq
      waybill amqp declare exchange events
      waybill amqp bind events pq
      waybill amqp policy set cap '^pq' '{"max-length": 50}' --yes`);
    await node.api("/amqp/vhosts/shop", undefined, "PUT");
    const before = await node.bash("waybill definitions export");
    const dialog = page.getByRole("dialog");
    const policy = { Name: "cap", Pattern: "^other", Definition: '{"max-length": 1}', Confirmation: "cap" };
    const cases: [string, string, Record<string, string>][] = [
      ["topics", "topic", { Name: "orders" }],
      ["users", "user", { Name: "idle" }],
      ["users/shop", "token", { Name: "ci" }],
      ["vhosts", "virtual host", { Name: "shop" }],
      ["queues", "queue", { Name: "pq" }],
      ["exchanges", "exchange", { Name: "events" }],
      ["bindings", "binding", { "From the exchange": "events", Destination: "pq" }],
      ["policies", "policy", policy],
    ];
    for (const [screen, kind, fields] of cases) {
      const refused = async () => {
        for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label).fill(text);
        await page.keyboard.press("Enter");
        await sees(dialog.getByRole("alert"), /already (exists|has a token)/);
      };
      await open(page, `${node.origin}/${screen}`);
      await press(page, `New ${kind} …`).then(refused);
      if (kind === "policy") await inspectDialog(scene, "new-policy");
    }
    assert.equal(await node.bash("waybill definitions export"), before);

    await press(dialog, "Cancel");
    await press(row(page, "cap"), "Change …");
    await dialog.getByLabel("Priority").fill("7");
    await press(dialog, "Save");
    await sees(row(page, "cap"), "^pq all 7");
  },

  async "a double click, a double Enter and a held Enter each publish one message"({ page, programs }) {
    const node = await new Depot(programs).alone();
    await node.bash("waybill topic create orders --keep 1h");
    await open(page, `${node.origin}/topics/orders/publish`);
    const button = page.getByRole("button", { name: "Publish", exact: true });
    const confirmed = (offset: number) => sees(card(page, "Receipt"), `orders/0/${offset}@`);

    // The second half of each comes only after the first has its receipt.
    await page.getByLabel("Body").fill("clicked");
    await button.click();
    await confirmed(0);
    await button.hover();
    await page.mouse.down({ clickCount: 2 });
    await page.mouse.up({ clickCount: 2 });

    await page.getByLabel("Body").fill("held");
    await page.getByLabel("Key").focus();
    await page.keyboard.down("Enter");
    await confirmed(1);
    await page.getByLabel("Key").fill("held"); // so that only the repetition of the key is left to tell
    await page.keyboard.down("Enter");
    await page.keyboard.up("Enter");

    // Presses that nobody counts, 65 ms apart by their own time, however slow this machine is.
    await page.getByLabel("Body").fill("pressed");
    const second = await button.evaluateHandle((element: HTMLElement) => {
      const at = (timeStamp: number) =>
        Object.defineProperty(new MouseEvent("click", { bubbles: true, cancelable: true }), "timeStamp", {
          value: timeStamp,
        });
      element.dispatchEvent(at(performance.now()));
      return at(performance.now() + 65);
    });
    await confirmed(2);
    await button.evaluate((element, click) => element.dispatchEvent(click), second);

    await page.getByLabel("Body").fill("last");
    await button.click();
    await confirmed(3);
    assert.equal(
      await node.bash("waybill browse orders --from earliest --format raw"),
      "clicked\nheld\npressed\nlast\n",
    );
  },
};
