// Times and offsets mean the same in every field, and a seek says what it has done.
import assert from "node:assert/strict";
import { card, figure, newPage, open, press, row, sees } from "./browser";
import { until } from "./command";
import { Depot, type Schema } from "./depot";
import { inspect, inspectDialog } from "./failure";
import type { Tests } from "./scene";

const bodies = (count: number) => Array.from({ length: count }, () => ({ body: "x" }));

export const positions: Tests = {
  async "a time that the console shows selects the same messages in every field and time zone"(scene) {
    await using node = await new Depot(scene.programs).alone();
    await node.bash("waybill topic create clicks; waybill group set clicks stats --attempts 3");
    await node.publish("clicks", bodies(1100));
    const older = Date.now();
    await until("the clock has moved on", () => Date.now() > older + 2);
    await node.publish("clicks", bodies(28));
    await node.bash("waybill consume clicks -g stats --max 1128");

    for (const timezoneId of ["America/New_York", "Asia/Tokyo"]) {
      const page = await newPage(scene.browser, { timezoneId });
      const [main, dialog] = [page.getByRole("main"), page.getByRole("dialog")];
      await open(page, `${node.origin}/topics/clicks/messages`);
      const shown = await row(page, "clicks/0/1100").locator("time").innerText();
      for (const from of [shown, "1,100"]) {
        await open(page, `${node.origin}/topics/clicks/messages`);
        await page.getByLabel("From: offset or time").fill(from);
        await press(page, "Filter");
        await sees(main, "28 of 28 messages searched");
      }

      await open(page, `${node.origin}/topics/clicks/groups/stats`);
      await press(page, "Seek …");
      const typed = {
        "2026-03-01": "2026-03-01 00:00:00.000",
        "2026-07-01 8:05": "2026-07-01 08:05:00.000",
        [shown]: shown,
      };
      for (const [text, meant] of Object.entries(typed)) {
        await dialog.getByLabel("earliest").fill(text);
        await sees(dialog, `From ${meant} ${timezoneId} on.`);
      }
      await press(dialog, "Dry run");
      await sees(dialog, `From ${shown} ${timezoneId} on. 0 messages would be skipped, 28 messages would be delivered`);
      await inspectDialog({ ...scene, page }, "seek-dry-run");
      await press(dialog, "Seek");
      await sees(card(page, "Danger zone"), `From ${shown} ${timezoneId} on. 0 messages skipped, 28 messages to be`);
      await sees(figure(page, "Lag"), /^28/);
      await node.bash("waybill consume clicks -g stats --max 28");

      await press(page, "Seek …");
      await dialog.getByLabel("earliest").fill("2026-02-30 12:00");
      await press(dialog, "Dry run");
      await sees(dialog.getByRole("alert"), "not `2026-02-30 12:00`");
      await page.close();
    }
  },

  async "a seek says why nothing has moved, and can move one partition"(scene) {
    const { page } = scene;
    await using node = await new Depot(scene.programs).alone();
    await node.bash(`
      waybill topic create jobs --partitions 2 --history 0
      seq 20 | waybill publish jobs --key k
      waybill consume jobs -g work --max 20`);
    const [dialog, zone] = [page.getByRole("dialog"), card(page, "Danger zone")];
    await open(page, `${node.origin}/topics/jobs/groups/work`);
    await press(page, "Seek …");
    await dialog.getByLabel("earliest").fill("earliest");
    await press(dialog, "Seek");
    const { says, notes } = JSON.parse(await node.bash("waybill group seek jobs work earliest --json")) as {
      says: string;
      notes: string[];
    };
    assert.match(notes.join(), /^20 messages were settled by every group/);
    await sees(zone, `${says} ${notes.join(" ")}`);
    assert.doesNotMatch(await zone.innerText(), /Done|--/);

    await node.bash("seq 10 | waybill publish jobs --key k");
    const { partitions } = await node.api<Schema["TopicDescription"]>("/topics/jobs");
    await press(page, "Seek …");
    await dialog.getByLabel("earliest").fill("24");
    await press(dialog, "Seek");
    await sees(dialog.getByRole("alert"), "select it with “Partition”");
    await dialog.getByLabel("Partition").fill(String(partitions.find((each) => each.next_offset > 0)?.partition));
    await press(dialog, "Seek");
    await sees(dialog, /4 messages would be skipped.* press Seek again/);
    await sees(figure(page, "Lag"), /^10/);
    await press(dialog, "Seek");
    await sees(zone, "4 messages skipped");
    await sees(figure(page, "Lag"), /^6/);
    await node.bash(/`(waybill group seek jobs work 20 .*?)`/.exec(await zone.innerText())?.[1] ?? "false");
    await sees(figure(page, "Lag"), /^10/);
    await inspect(scene, "group-after-seek");
  },
};
