// Small things within a line: foreign text, times, states, commands.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { linkToMessage } from "../data/address";
import { Cell, useCell } from "../data/cell";
import { zone } from "../data/choices";
import { outage } from "../data/live";
import { pieces } from "../text/foreign";
import { clock, number, size, span } from "../text/units";

export interface Children {
  children?: ComponentChildren;
}

/** Text that somebody else wrote: isolated, so that it turns nothing around it, and with nothing unseen in it. */
export function Foreign({ text, most = Infinity, lines }: { text: string; most?: number; lines?: boolean }) {
  const shown = pieces(text.slice(0, most).replace(/[\ud800-\udbff]$/u, ""), lines ? "\n\t" : "");
  return (
    <bdi class="foreign">
      {shown.map((each) => (typeof each === "string" ? each : <span class="mark">{each.mark}</span>))}
      {text.length > most && "…"}
    </bdi>
  );
}

/** A client's text within a sentence of the console. It is set off so that it cannot pass for part of the sentence. */
export const Quoted = ({ text }: { text: string }) => (
  <q class="quoted">
    <Foreign text={text} most={200} />
  </q>
);

export const None = ({ children = "–" }: Children) => <span class="quiet">{children}</span>;

/** Zeros recede, so that the eye finds the rest. */
export const Count = ({ of }: { of: number | null | undefined }) => (of ? <>{number(of)}</> : <None>{of ?? "–"}</None>);

export const Size = ({ bytes }: { bytes: number }) => <span title={`${number(bytes)} bytes`}>{size(bytes)}</span>;

/** Ages stand still with the figures that they belong to. */
export const now = new Cell(Date.now());
setInterval(() => document.hidden || outage.value || now.set(Date.now()), 1000);

export type Instant = number | string;
export const msOf = (at: Instant) => (typeof at === "number" ? at : Date.parse(at));

export function Age({ at }: { at: Instant }) {
  const ms = useCell(now) - msOf(at);
  const words = span(Math.round(Math.abs(ms) / 1000) * 1000);
  return <>{Math.abs(ms) < 1500 ? "now" : ms > 0 ? `${words} ago` : `in ${words}`}</>;
}

/** In the chosen zone; today's without the date. */
export function Time({ at, exact, age }: { at: Instant | null | undefined; exact?: boolean; age?: boolean }) {
  const chosen = useCell(zone);
  if (at == null || Number.isNaN(msOf(at))) return <None />;
  const whole = clock(msOf(at), chosen);
  const isToday = whole.startsWith(clock(Date.now(), chosen).slice(0, 10));
  return (
    <>
      <time title={`${whole} ${zoneName(chosen)}`}>{whole.slice(isToday && !exact ? 11 : 0, exact ? 23 : 19)}</time>
      {age && (
        <>
          {" "}
          <span class="quiet whole">
            (<Age at={at} />)
          </span>
        </>
      )}
    </>
  );
}

const localZone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
export const zoneName = (chosen: typeof zone.value) => (chosen === "UTC" ? "UTC" : localZone);

export type Tone = "good" | "warning" | "bad" | "plain";
const signs: Record<Tone, string> = { good: "✓", warning: "▲", bad: "✕", plain: "•" };

/** A sign and words: colour alone says nothing. */
export function State({ tone, children }: { tone: Tone } & Children) {
  return (
    <span class={`state ${tone}`}>
      <span aria-hidden="true">{signs[tone]}</span>
      <span>{children}</span>
    </span>
  );
}

export const MessageLink = ({ id }: { id: string }) => (
  <a class="id" href={linkToMessage(id)}>
    {id}
  </a>
);

/** `navigator.clipboard` is there with HTTPS and on loopback alone, so the older way is tried first. */
async function copy(text: string): Promise<void> {
  const give = (event: ClipboardEvent) => {
    event.clipboardData?.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", give);
  const copied = document.execCommand("copy");
  document.removeEventListener("copy", give);
  if (!copied) await navigator.clipboard.writeText(text);
}

export function Copy({ text }: { text: string }) {
  const [said, say] = useState<string>();
  const tell = (words: string) => {
    say(words);
    setTimeout(() => say(undefined), 1500);
  };
  const click = () =>
    void copy(text).then(
      () => tell("Copied"),
      () => tell("Could not copy"),
    );
  return (
    <button type="button" class="small" aria-live="polite" onClick={click}>
      {said ?? "Copy"}
    </button>
  );
}

/** Something to type, ready to copy. */
export function Command({ line }: { line: string }) {
  return (
    <div class="command">
      <code>
        <Foreign text={line} />
      </code>
      <Copy text={line} />
    </div>
  );
}
