// The AMQP screens, on a node of its own.
import assert from "node:assert/strict";
import { card, follow, open, press, row, sees, toScreen } from "./browser";
import { Depot } from "./depot";
import { axeFindsNothing, picture } from "./failure";
import type { Tests } from "./scene";

export const amqpScreens: Tests = {
  async "a queue is found by its name, and its message shows AMQP's fields"(scene) {
    const { page, programs } = scene;
    const node = await new Depot(programs).alone();
    const queue = "mail:<b>welcome";
    await node.bash(`waybill amqp declare queue '${queue}'`);
    const { topic } = JSON.parse(await node.bash(`waybill topic describe '${queue}' --json`)) as { topic: string };
    // As a node stores the header tenant=acme and the correlation id c-1.
    const headers = [
      { name: "amqp", value: "\x24\0\0\0\0\x10\x06tenantS\0\0\0\x04acme\x03c-1" },
      { name: "amqp-to", value: "\x06eventsuser.created" },
    ];
    await node.publish(topic, [{ body: "hello", headers }, { body: "plain" }]);
    const main = page.getByRole("main");

    await open(page, `${node.origin}/search?q=mail:`);
    await follow(card(page, "Topics"), queue);
    await sees(page.getByRole("heading", { level: 1 }), queue);
    await follow(main, "Messages");
    await page.getByLabel("Header").fill("tenant=acme");
    await press(page, "Filter");
    await sees(main, "1 of 2 messages searched");
    await sees(row(page, "hello"), "user.created");
    await follow(main, `${topic}/0/0`);
    await sees(
      card(page, "Properties"),
      /Exchange events Routing key user.created AMQP properties correlation_id: c-1 Headers tenant: acme$/,
    );
    await sees(page.getByRole("navigation", { name: "Breadcrumbs" }), queue);
    await picture(scene, "amqp-message");
  },

  async "a virtual host gets an exchange, a queue, a binding and a policy, and loses them again"(scene) {
    const { page, programs } = scene;
    const node = await new Depot(programs).alone();
    const queue = "mail/<b>welcome</b>";
    const [main, dialog] = [page.getByRole("main"), page.getByRole("dialog")];
    const create = async (kind: string, verb: string, fields: Record<string, string>) => {
      await press(page, `New ${kind} …`);
      for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label).fill(text);
      await axeFindsNothing(page);
      await press(dialog, verb);
    };
    const remove = async (kind: string, name: string) => {
      await press(row(page, name), "Delete …");
      await dialog.getByLabel("to confirm").fill(name);
      await press(dialog, `Delete the ${kind}`);
      await row(page, name).waitFor({ state: "detached" });
    };

    await open(page, node.origin);
    await toScreen(page, "AMQP");
    await follow(main, "Virtual hosts");
    await create("virtual host", "Create", { Name: "shop" });
    await sees(row(page, "shop"), "waybill.vhost.shop.*");
    await follow(main, "shop");
    await create("queue", "Create", { Name: queue, Arguments: "{x-max-priority: 5}" });
    await sees(dialog.getByRole("alert"), "not valid JSON");
    await dialog.getByLabel("Arguments").fill('{"x-max-priority": 5}');
    await press(dialog, "Create");
    await sees(row(page, queue), "x-max-priority=5");
    await follow(main, "Exchanges");
    await create("exchange", "Create", { Name: "events" });
    await sees(row(page, "events"), "direct");
    await follow(main, "Bindings");
    await create("binding", "Bind", { "From the exchange": "events", Destination: queue, "Routing key": "user.new" });
    await sees(row(page, queue), `events user.new ${queue} queue`);
    await follow(main, "Policies");
    const policy = { Name: "short", Pattern: "^mail", Definition: '{"max-length": 7}' };
    await create("policy", "Save", { ...policy, Confirmation: "short" });
    await sees(row(page, "short"), "^mail all 0 1 max-length=7");
    await picture(scene, "policies-of-a-host");
    await follow(main, "Queues");
    await sees(row(page, queue), "0 0 0 0 0 0 1 x-max-priority=5 short");
    await picture(scene, "queues-of-a-host");
    await follow(main, queue);
    await sees(card(page, "Settings"), "Length limit 7 messages; then dead-letter Priorities up to 5");

    await open(page, `${node.origin}/bindings?vhost=shop`);
    await press(row(page, queue), "Unbind …");
    await press(dialog, "Unbind");
    await sees(main, "There is no binding here.");
    await follow(main, "Queues");
    await remove("queue", queue);
    await follow(main, "Exchanges");
    await remove("exchange", "events");
    await follow(main, "Virtual hosts");
    await remove("virtual host", "shop");
    assert.equal(await node.bash("waybill amqp policy list --json"), "");
  },
};
