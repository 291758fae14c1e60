// Messages that no consumer has acknowledged: in the trash, in the list of messages, and on their own page.
import assert from "node:assert/strict";
import { card, desk, open, press, row, sees } from "./browser";
import { Depot, type Schema } from "./depot";
import { axeFindsNothing, inspect, picture } from "./failure";
import type { Tests } from "./scene";

export const discards: Tests = {
  async "the trash names a queue as it was declared, and explains each cause"(scene) {
    const { page, programs } = scene;
    const node = await new Depot(programs).alone();
    const queue = "email outbox/eu";
    await node.bash(`waybill amqp declare queue '${queue}'`);
    const { topic } = await node.api<Schema["AmqpQueueDetails"]>(`/amqp/queues/${encodeURIComponent(queue)}`);
    await node.bash(`seq 5 | waybill publish ${topic}; waybill topic purge '${queue}' --yes`);
    assert.match(await node.bash("waybill trash list"), /queue email outbox\/eu [^]*\npurge: They were purged\.\n/);
    await open(page, `${node.origin}/trash`);
    await sees(row(page, queue), "purge They were purged.");
    assert.doesNotMatch(await page.getByRole("main").innerText(), /amqp\./);
    await inspect(scene, "trash-queue");
    await page.setViewportSize(desk);
    await press(row(page, queue), "Restore …");
    await sees(page.getByRole("dialog"), `of ${queue} This brings back 5 messages`);
    await picture(scene, "trash-restore");
    await axeFindsNothing(page);
    await press(page.getByRole("dialog"), "Restore");
    await sees(page.getByRole("main"), `of ${queue}: 5 messages restored.`);
  },

  async "a discarded message does not look delivered, here or on the command line"(scene) {
    const { page, programs } = scene;
    const node = await new Depot(programs).alone();
    await node.bash("waybill topic create jobs; waybill group set jobs clerks; seq 4 | waybill publish jobs");
    await node.acknowledge("jobs", "clerks", 1);
    await node.bury("jobs", "clerks", await node.take("jobs", "clerks", "anna", 1), "no address");
    await node.bash(`
      waybill dlq purge jobs --group clerks --all --yes
      waybill group seek jobs clerks 3 --partition 0
      waybill topic purge jobs --group clerks --yes
      echo 5 | waybill publish jobs
      waybill group seek jobs clerks latest
      echo 6 | waybill publish jobs`);
    const lost = { 1: "dead letter deleted", 2: "purged", 3: "purged", 4: "skipped" };
    await open(page, `${node.origin}/topics/jobs/messages`);
    await sees(row(page, "0/0"), "settled");
    await sees(row(page, "0/5"), "pending");
    const browsed = await node.bash("waybill browse jobs");
    for (const [offset, outcome] of Object.entries(lost)) {
      await sees(row(page, `0/${offset}`), `${outcome} (clerks)`);
      assert.match(browsed, new RegExp(`jobs/0/${offset} .* ${outcome} \\(clerks\\)\\n`));
    }
    await inspect(scene, "messages-discarded");
    await page.setViewportSize(desk);
    for (const [offset, outcome] of Object.entries({ 0: "done", ...lost })) {
      await open(page, `${node.origin}/messages/jobs/0/${offset}`);
      await sees(card(page, "Trace"), `clerks ${outcome === "done" ? "✓" : "▲"} ${outcome}`);
      const [, ofBrowse] = /clerks: it (.*)\n/.exec(await node.bash(`waybill browse jobs/0/${offset}`)) ?? [];
      assert.ok((await node.bash(`waybill trace jobs/0/${offset}`)).includes(`For group clerks it ${ofBrowse}.`));
      assert.equal(ofBrowse === "is settled", outcome === "done");
    }
    await inspect(scene, "message-discarded");
  },
};
