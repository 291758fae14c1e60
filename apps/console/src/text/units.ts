// Numbers, sizes, spans and times, as people read them.

const grouping = new Intl.NumberFormat("en-US", { maximumFractionDigits: 1 });
export const number = (value: number) => grouping.format(value);
export const counted = (count: number, one: string, many = `${one}s`) => `${number(count)} ${count === 1 ? one : many}`;
export const rate = (perSecond: number) =>
  perSecond > 0 && perSecond < 0.1 ? "<0.1" : number(perSecond < 10 ? perSecond : Math.round(perSecond));
export const sum = (values: number[]) => values.reduce((all, each) => all + each, 0);

export function size(bytes: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const step = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), units.length - 1);
  return `${number(bytes / 1024 ** step)} ${units[step]}`;
}

export function span(ms: number): string {
  const seconds = Math.floor(ms / 1000);
  const both = (large: number, unit: string, small: number, part: string) =>
    `${number(Math.floor(large))} ${unit}${large < 10 && small >= 1 ? ` ${Math.floor(small)} ${part}` : ""}`;
  if (ms < 1000) return `${number(ms)} ms`;
  if (seconds < 60) return `${number(seconds < 10 ? ms / 1000 : seconds)} s`;
  if (seconds < 3600) return both(seconds / 60, "min", seconds % 60, "s");
  if (seconds < 86400) return both(seconds / 3600, "h", (seconds / 60) % 60, "min");
  return both(seconds / 86400, "d", (seconds / 3600) % 24, "h");
}

export type Zone = "local" | "UTC";

/** As `2027-01-31 08:00:00.000`. */
export function clock(ms: number, zone: Zone): string {
  const shift = zone === "UTC" ? 0 : new Date(ms).getTimezoneOffset() * 60_000;
  const date = new Date(ms - shift);
  return Number.isNaN(date.getTime()) ? "never" : date.toISOString().replace("T", " ").replace("Z", "");
}

/** Many sentences of the node lack capital and stop. One that begins with a name keeps its spelling. */
export const sentence = (text: string) =>
  text
    .replace(
      /^(an?|the|there|this|only|no|it|if|line|user|topic|group|node) /,
      (word) => word.charAt(0).toUpperCase() + word.slice(1),
    )
    .replace(/(?<=[^.!?])$/, ".");
