// A link to each screen of the console.
import addresses from "../../apps/console/src/addresses.json";

export interface Sample {
  topic: string;
  group: string;
  /** A group with dead letters, and its topic. */
  dead: { topic: string; group: string };
  partition: number;
  offset: number;
  key: string;
  node: string;
  /** None: the screen of a user is left out. */
  user?: string;
}

/** By the screen's name. A new address is in here by itself; the sample has no queue. */
export function screensOf(sample: Sample): [string, string][] {
  const screens = Object.entries(addresses).filter(([name]) => name !== "queue" && (name !== "user" || sample.user));
  return screens.map(([name, pattern]) => {
    const names: Record<string, unknown> = { ...sample, ...(name === "letters" && sample.dead) };
    const link = pattern.replace(/:(\w+)/g, (_, part: string) => String(names[part]));
    return [name, name === "search" ? `${link}?q=${encodeURIComponent(sample.key)}` : link];
  });
}
