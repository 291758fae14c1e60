// What the three commands of this folder share: options, waiting, and how they end.
import path from "node:path";
import { parseArgs } from "node:util";

export const root = process.env.WAYBILL_ROOT ?? ".";
export const programsByDefault = path.join(root, "build/release/apps");

/** Reads `--name value` for each text in `defaults`, `--name` for each false, and `--help`. */
export function optionsOf<T extends Record<string, string | false>>(usage: string, defaults: T) {
  const kinds = Object.entries({ ...defaults, help: false }).map(([name, value]) => [name, { type: typeof value }]);
  try {
    const { values } = parseArgs({
      options: Object.fromEntries(kinds) as Record<string, { type: "string" | "boolean" }>,
    });
    if (!values.help)
      return { ...defaults, ...values } as { [Name in keyof T]: T[Name] extends string ? string : boolean };
  } catch (why) {
    console.error(`${(why as Error).message}\n\n${usage}`);
    process.exit(2);
  }
  console.log(usage);
  process.exit(0);
}

/** The first true value of `found`. One that throws is asked again. */
export async function until<T>(what: string, found: () => Promise<T> | T, seconds = 60): Promise<NonNullable<T>> {
  const deadline = Date.now() + seconds * 1000;
  let cause: unknown;
  while (Date.now() < deadline) {
    try {
      const value = await found();
      if (value) return value;
    } catch (why) {
      cause = why;
    }
    await new Promise((again) => setTimeout(again, 50));
  }
  throw new Error(`not within ${seconds} s: ${what}`, { cause });
}

const endings: (() => unknown)[] = [];

/** Has `end` called when the command ends, however that is; the last one first. */
export const atEnd = (end: () => unknown) => void endings.unshift(end);

export async function run(main: () => Promise<void>): Promise<never> {
  const signalled = new Promise((_, fail) =>
    ["SIGINT", "SIGTERM"].forEach((name) => process.once(name, () => fail(new Error(name)))),
  );
  try {
    await Promise.race([main(), signalled]);
  } catch (why) {
    console.error(why);
    process.exitCode = 1;
  }
  for (const end of endings) await end();
  process.exit();
}
