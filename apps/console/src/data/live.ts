// Answers that stay fresh: one WebSocket watches what the screen shows. A hidden page asks nothing.
import { useEffect, useState } from "preact/hooks";
import { at, problemOf, read, session, unanswered, type Link, type Problem, type Schema } from "./api";
import { Cell } from "./cell";

/** With both, `data` is what was known before the problem came. */
export interface Known<T> {
  data?: T;
  problem?: Problem;
  /** When `data` was asked for. */
  at?: number;
}

/** While the node does not serve: when it was last heard, and what it says, if anything. */
export const outage = new Cell<{ since: number; problem: Problem } | undefined>(undefined);

const beatMs = 1000;
/** The node's own sign of life comes every 15 s: too seldom to tell that figures have stopped. */
const askAfterMs = 4000;
const patienceMs = 4000;
/** A socket that has missed the sign of life is dead, whatever the browser says. */
const silenceMaxMs = 20_000;

const watchers = new Map<string, Set<(news: Known<unknown>) => void>>();
let socket: WebSocket | undefined;
let heardAt = Date.now();
let framedAt = 0;
let asking = false;
let telling: number | undefined;

function tellWatched(): void {
  clearTimeout(telling);
  telling = window.setTimeout(() => {
    if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ watch: [...watchers.keys()] }));
  });
}

function hear(event: MessageEvent<string>): void {
  heardAt = framedAt = Date.now();
  const { changed, failed } = JSON.parse(event.data) as Schema["LiveFrame"];
  for (const [link, data] of Object.entries(changed)) watchers.get(link)?.forEach((tell) => tell({ data }));
  for (const [link, problem] of Object.entries(failed)) {
    if (problem.status === 401) session.set(null);
    watchers.get(link)?.forEach((tell) => tell({ problem }));
  }
}

function hangUp(): void {
  socket?.close();
  socket = undefined;
}

/** Some proxies pass no WebSocket. The lists are then asked for, at each new try. */
function askForWatched(): void {
  for (const link of watchers.keys())
    void answerOf(link).then((news) => watchers.get(link)?.forEach((tell) => tell(news)));
}

function connect(): void {
  framedAt = Date.now();
  const made = new WebSocket(`${location.origin.replace("http", "ws")}/v1/live`);
  let wasOpen = false;
  made.onopen = () => {
    wasOpen = true;
    tellWatched();
  };
  made.onmessage = hear;
  made.onclose = () => {
    if (socket === made) socket = undefined;
    if (!wasOpen && !document.hidden && !outage.value) askForWatched();
  };
  socket = made;
}

/** Asks who we are, which also tells whether the node is there. */
async function knock(): Promise<void> {
  const patience = new AbortController();
  const timer = setTimeout(() => patience.abort(), patienceMs);
  asking = true;
  try {
    const now = await read(at("/v1/session", {}), { signal: patience.signal });
    if (JSON.stringify(now) !== JSON.stringify(session.value)) session.set(now);
    heardAt = Date.now();
    outage.set(undefined);
    if (!socket && !document.hidden) connect();
  } catch (thrown) {
    hangUp();
    outage.set(session.value === null ? undefined : { since: heardAt, problem: problemOf(thrown) });
  } finally {
    clearTimeout(timer);
    asking = false;
  }
}

function beat(): void {
  if (Date.now() - framedAt > silenceMaxMs) hangUp();
  if (document.hidden || session.value === null) hangUp();
  else if (!asking && (!socket || Date.now() - heardAt > askAfterMs)) void knock();
}

export function startLive(): void {
  setInterval(beat, beatMs);
  document.addEventListener("visibilitychange", beat);
  void knock();
}

type Source = (link: string, tell: (news: Known<unknown>) => void, signal: AbortSignal) => void;

const samePath = (one?: string, other?: string) => one?.split("?")[0] === other?.split("?")[0];

/** While only the query changes, as under a typing hand, the last answer stays until the next one is there. */
function useSource<T>(link: Link<T> | undefined, source: Source, round?: unknown): Known<T> {
  const [known, setKnown] = useState<Known<unknown> & { link?: string }>({});
  useEffect(() => {
    if (!link) return;
    const ended = new AbortController();
    const tell = (news: Known<unknown>) => {
      if (ended.signal.aborted) return;
      setKnown((old) => ({ ...(old.link === link && { data: old.data, at: old.at }), link, ...news }));
    };
    source(link, tell, ended.signal);
    return () => ended.abort();
  }, [link, round]);
  if (!link || !samePath(known.link, link)) return {};
  // The bar at the top tells of a node that is gone.
  return (
    known.data && known.problem === unanswered && outage.value ? { ...known, problem: undefined } : known
  ) as Known<T>;
}

const answerOf = (link: string, signal?: AbortSignal): Promise<Known<unknown>> =>
  read(link, { signal }).then(
    (data) => ({ data, at: Date.now() }),
    (thrown) => ({ problem: problemOf(thrown) }),
  );

/** For what the node answers from its board. The first answer does not wait for a frame. */
export function useLive<T>(link: Link<T> | undefined): Known<T> {
  return useSource(link, (link, tell, signal) => {
    let framed = false;
    const watcher = (news: Known<unknown>) => {
      framed = true;
      tell(news);
    };
    void answerOf(link, signal).then((first) => framed || tell(first));
    const all = watchers.get(link) ?? new Set();
    watchers.set(link, all.add(watcher));
    tellWatched();
    signal.onabort = () => {
      all.delete(watcher);
      if (all.size === 0) watchers.delete(link);
      tellWatched();
    };
  });
}

/** For what costs the node work: asked once, after a new `round`, and while `againMs` gives a time. */
export function useAsked<T>(
  link: Link<T> | undefined,
  { round, againMs }: { round?: unknown; againMs?: (data: T) => number | false } = {},
): Known<T> {
  const source: Source = (link, tell, signal) => {
    const ask = async () => {
      if (signal.aborted) return;
      if (document.hidden) return document.addEventListener("visibilitychange", again, { once: true, signal });
      const news = await answerOf(link, signal);
      tell(news);
      const mayPass = news.problem && [0, 503, 504].includes(news.problem.status);
      const wait = news.problem ? mayPass && 2000 : againMs?.(news.data as T);
      if (wait) setTimeout(again, wait);
    };
    const again = () => void ask();
    again();
  };
  return useSource(link, source, round);
}
