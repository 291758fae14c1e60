// Times as people type them. The node gets an instant, so that its own time zone never counts.
import { clock, type Zone } from "./units";

const unitMs: Partial<Record<string, number>> = { ms: 1, s: 1e3, m: 60e3, h: 3600e3, d: 86400e3 };

/** None: it is no duration with units. */
function durationIn(text: string): number | undefined {
  if (!/^-?(\d+(\.\d+)? ?(ms|[smhd]) ?)+$/.test(text)) return undefined;
  const parts = [...text.matchAll(/([\d.]+) ?(ms|[smhd])/g)];
  return parts.reduce((all, [, count, unit = ""]) => all + Number(count) * (unitMs[unit] ?? 0), 0);
}

/** Undefined: it is no time. NaN: it looks like one, but no calendar has it. Without a date, it is today's. */
function timeIn(text: string, zone: Zone): number | undefined {
  const found = /^(\d{4}-\d\d-\d\d)?[ T]?(?:(\d\d?)(:\d\d(?::\d\d(?:\.\d+)?)?))? ?(Z|UTC|[+-]\d\d:?(?:\d\d)?)?$/.exec(
    text,
  );
  if (!found?.[1] && !found?.[2]) return undefined;
  const [, day = clock(Date.now(), zone).slice(0, 10), hour = "0", rest = ":00", given] = found;
  if (!clock(Date.parse(day), "UTC").startsWith(day)) return NaN;
  const offset = given
    ?.replace("UTC", "Z")
    .replace(/^(...):?(..)?$/, (_, hours: string, minutes = "00") => `${hours}:${minutes}`);
  return Date.parse(`${day}T${hour.padStart(2, "0")}${rest}${offset ?? (zone === "UTC" ? "Z" : "")}`);
}

/** The instant that a time, or a duration ago, stands for. Any other text stays, for the node to read or refuse. */
export function pointOf(typed: string, zone: Zone): string {
  const text = typed.trim();
  const ago = durationIn(text);
  const date = new Date((ago === undefined ? timeIn(text, zone) : Date.now() - ago) ?? NaN);
  return Number.isNaN(date.getTime()) ? text : date.toISOString();
}

export const isPoint = (text: string) => /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/.test(text);

/** The reverse of `pointOf`, for a field. */
export const pointText = (text: string, zone: Zone) => (isPoint(text) ? clock(Date.parse(text), zone) : text);
