// Which screen the address names, and links to the others. All that a screen shows stands in its address.
import addresses from "../addresses.json";
import { Cell, useCell } from "./cell";

export type ScreenName = keyof typeof addresses;
export type Arguments = Record<string, string | number | boolean | readonly string[] | null | undefined>;

/** Puts `given` into the places of `pattern` that `place` finds; the rest becomes the query. */
export function filled(pattern: string, place: RegExp, given: Arguments): string {
  const rest = { ...given };
  const path = pattern.replace(place, (_, name: string) => {
    delete rest[name];
    return encodeURIComponent(String(given[name]));
  });
  const query = Object.entries(rest).flatMap(([name, value]) =>
    [value ?? []].flat().map((each) => `${encodeURIComponent(name)}=${encodeURIComponent(each)}`),
  );
  return query.length > 0 ? `${path}?${query.join("&")}` : path;
}

export const linkTo = (screen: ScreenName, given: Arguments = {}) => filled(addresses[screen], /:(\w+)/g, given);

/** The link to the message that an id or a receipt names; none for another text. */
export function linkToMessage(text: string): string | undefined {
  const [, topic, partition, offset, proof] = /^([^/\s]+)\/(\d+)\/(\d+)(@\S+)?$/.exec(text) ?? [];
  return topic && linkTo("message", { topic, partition, offset, receipt: proof && text });
}

export interface Names {
  topic: string;
  group: string;
  partition: number;
  offset: number;
  node: string;
  user: string;
}

/** Names are never decoded: those that exist need no escapes. */
export function screenAt(path: string): { screen: ScreenName; names: Names } | undefined {
  for (const [screen, pattern] of Object.entries(addresses)) {
    const found = new RegExp(`^${pattern.replace(/:(\w+)/g, "(?<$1>[^/]+)")}/*$`).exec(path);
    if (!found) continue;
    const { topic = "", group = "", node = "", user = "", partition, offset } = found.groups ?? {};
    return {
      screen: screen as ScreenName,
      names: { topic, group, node, user, partition: Number(partition), offset: Number(offset) },
    };
  }
  return undefined;
}

export const address = new Cell(new URL(location.href));
const moved = () => address.set(new URL(location.href));
addEventListener("popstate", moved);

export function go(link: string, how: "pushState" | "replaceState" = "pushState"): void {
  history[how](null, "", link);
  moved();
}

/** This address with other arguments. An empty one is left out. */
export function linkWith(changes: Arguments): string {
  const { pathname, searchParams } = address.value;
  const kept = Object.fromEntries([...searchParams.keys()].map((name) => [name, searchParams.getAll(name)]));
  return filled(pathname, /:(\w+)/g, {
    ...kept,
    ...Object.fromEntries(Object.entries(changes).map(([name, value]) => [name, value === "" ? null : value])),
  });
}

/** For what is typed or ticked: "back" does not go through each letter. */
export const change = (changes: Arguments) => go(linkWith(changes), "replaceState");

/** The address's arguments, by name. */
export function useQuery(): Partial<Record<string, string>> {
  return Object.fromEntries(useCell(address).searchParams);
}

/** Follows a plain click on a link to a screen without loading the page again. */
export function followLink(event: MouseEvent): void {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  if (!link || link.hash || link.origin !== location.origin || !screenAt(link.pathname)) return;
  if (event.defaultPrevented || event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey)
    return;
  event.preventDefault();
  go(link.href);
}
