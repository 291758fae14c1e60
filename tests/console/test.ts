// Runs the tests of the console on one cluster.
import assert from "node:assert/strict";
import path from "node:path";
import { access } from "./access";
import { amqpScreens } from "./amqp";
import { awkwardTexts } from "./awkward_texts";
import { brokersTerms } from "./brokers_terms";
import { desk, launch, mishaps, newPage, open } from "./browser";
import { optionsOf, programsByDefault, root, run } from "./command";
import { daily, dailyAlone } from "./daily";
import { Depot } from "./depot";
import { discards } from "./discards";
import { doors } from "./doors";
import { failure, picture } from "./failure";
import { kafkaTransactions } from "./kafka_transactions";
import { lists } from "./lists";
import { messageKinds } from "./message_kinds";
import { positions } from "./positions";
import { behindProxy } from "./proxy";
import { questions } from "./questions";
import { rights } from "./rights";
import type { Tests } from "./scene";
import { openShop } from "./shop";
import { singleActs } from "./single_acts";
import { topicSettings } from "./topic_settings";
import { undo } from "./undo";
import { verdicts } from "./verdicts";
import { ways } from "./ways";

const options = optionsOf(
  `Usage: apps/console/tools test [--bin FOLDER] [--pictures FOLDER] [--only PATTERN]

Tests the console in Chromium, on a cluster whose leader is killed meanwhile.

  --bin FOLDER       with waybilld/ and waybill/ (build/release/apps)
  --pictures FOLDER  gets a picture of each screen, and of each failure (build/console-pictures)
  --only PATTERN     the tests whose names fit; some build on those before them

Exit status: 0 all have passed; 1 one has not; 2 wrong usage.
Example: apps/console/tools test --only 'order 17'`,
  { bin: programsByDefault, pictures: path.join(root, "build/console-pictures"), only: "" },
);

await run(async () => {
  const [browser, depot] = await Promise.all([launch(), new Depot(options.bin).cluster()]);
  const receipts = await openShop(depot);
  let [passed, failed] = [0, 0];
  const inTurn = async (tests: Tests) => {
    const page = await newPage(browser); // one for all: a new window takes longer than most tests
    const scene = { browser, depot, page, receipts, programs: options.bin, pictures: options.pictures };
    for (const [name, test] of Object.entries(tests).filter(([name]) => new RegExp(options.only).test(name))) {
      const began = Date.now();
      try {
        await page.setViewportSize(desk);
        await open(page, depot.origin);
        await test(scene);
        assert.deepEqual(mishaps.splice(0), []);
        console.log(`ok ${++passed}: ${name} (${Date.now() - began} ms)`);
      } catch (why) {
        console.log(`FAILED ${name}\n`, why);
        await picture(scene, `failed-${++failed}`);
      }
    }
    await page.close();
  };
  await Promise.all([
    inTurn({ ...daily, ...questions, ...ways, ...awkwardTexts, ...verdicts, ...undo, ...discards, ...lists }),
    inTurn({
      ...doors,
      ...dailyAlone,
      ...messageKinds,
      ...amqpScreens,
      ...brokersTerms,
      ...kafkaTransactions,
      ...positions,
      ...topicSettings,
      ...access,
      ...singleActs,
      ...rights,
      ...behindProxy,
    }),
  ]);
  await inTurn(failure);
  assert.ok(passed > 0 && failed === 0, `${failed} of ${passed + failed} tests have failed`);
  console.log(`${passed} tests have passed; the pictures are in ${options.pictures}`);
});
