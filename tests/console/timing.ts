// Times every screen of a running node in the browser, with an empty cache: from the request to the last answer drawn.
import assert from "node:assert/strict";
import { launch, newPage, open } from "./browser";
import { optionsOf, run } from "./command";
import { ask, type Schema } from "./depot";
import { screensOf } from "./screens";

const options = optionsOf(
  `Usage: apps/console/tools timing [--node URL] [--runs N] [--within MS] [--json]

Opens every screen of a running node in Chromium, with an empty cache, and tells when it was there with all its
answers. It takes the group with the most dead letters, and its topic's oldest message.
It changes nothing. Run it as the node's system user.

  --node URL   the node's console (http://127.0.0.1:7413)
  --runs N     of each screen (3)
  --within MS  what the slowest run may take (1000)
  --json       a line of JSON for each screen

Exit status: 0 every screen was in time; 1 one was not, or told of trouble; 2 wrong usage.
Example: apps/console/tools timing --node http://127.0.0.1:7441`,
  { node: "http://127.0.0.1:7413", runs: "3", within: "1000", json: false },
);

await run(async () => {
  const { origin } = new URL(options.node);
  const [runs, within] = [Number(options.runs), Number(options.within)];
  assert.ok(runs >= 1 && within > 0, "--runs and --within want numbers from 1 on");
  const all = await ask<Schema["Overview"]>(`${origin}/v1/overview`);
  const [dead] = (await ask<Schema["GroupRows"]>(`${origin}/v1/groups?sort=dead&limit=1`)).items;
  assert.ok(dead, "the node has no group, so some screens have nothing to show");
  const [oldest] = (
    await ask<{ items: Schema["BrowsedMessage"][] }>(`${origin}/v1/topics/${dead.topic}/messages?from=earliest&limit=1`)
  ).items;
  const [, partition = 0, offset = 0] = oldest?.id.split("/").map(Number) ?? [];
  console.error(`${all.topics} topics, ${all.dead_letters} dead letters; the group is ${dead.topic}/${dead.group}`);

  const { node } = await ask<Schema["Session"]>(`${origin}/v1/session`);
  const [user] = (await ask<{ items: Schema["UserDetails"][] }>(`${origin}/v1/users`)).items;
  const sample = { ...dead, dead, partition, offset, key: oldest?.key ?? dead.topic, node, user: user?.user };

  const page = await newPage(await launch());
  const tools = await page.context().newCDPSession(page);
  const late = [];
  // One letter is in nearly every name, so this search has the most to sort.
  for (const [screen, link] of [...screensOf(sample), ["search names", "/search?q=o"]] as const) {
    const times = [];
    while (times.length < runs) {
      await page.goto("about:blank");
      await tools.send("Network.clearBrowserCache");
      await open(page, origin + link);
      times.push(Math.round(await page.evaluate(() => performance.now())));
      assert.deepEqual(await page.getByRole("alert").allInnerTexts(), [], `${link} tells of no trouble`);
    }
    console.log(
      options.json
        ? JSON.stringify({ screen, link, ms: times })
        : `${screen.padEnd(12)} ${times.map((ms) => String(ms).padStart(5)).join(" ")} ms`,
    );
    if (Math.max(...times) > within) late.push(screen);
  }
  assert.ok(late.length === 0, `slower than ${within} ms: ${late.join(", ")}`);
});
