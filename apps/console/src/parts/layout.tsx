// What screens are made of: a heading, cards, figures, and what stands in place of an answer.
import type { ComponentChildren } from "preact";
import { useEffect, useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../data/api";
import type { Known } from "../data/live";
import { marked } from "../text/foreign";
import { sentence } from "../text/units";
import { Command, Foreign, State, type Children } from "./text";

type Linked = readonly [words: string, link: string];

export function Screen(props: { title: string; within?: Linked[]; actions?: ComponentChildren } & Children) {
  const { title, within = [], actions, children } = props;
  const whole = marked([title, ...within.map(([words]) => words).reverse(), "Waybill"].join(" · "));
  useEffect(() => void (document.title = whole), [whole]);
  return (
    <>
      <div class="heading">
        <div>
          {within.length > 0 && (
            <nav aria-label="Breadcrumbs" class="crumbs">
              {within.map(([words, link]) => (
                <a href={link}>
                  <Foreign text={words} />
                </a>
              ))}
            </nav>
          )}
          <h1>
            <Foreign text={title} />
          </h1>
        </div>
        {actions && <div class="row">{actions}</div>}
      </div>
      {children}
    </>
  );
}

export function Card({ title, aside, children }: { title: string; aside?: ComponentChildren } & Children) {
  const id = useId();
  return (
    <section class="card" aria-labelledby={id}>
      <header>
        <h2 id={id}>{title}</h2>
        {aside && <div class="row">{aside}</div>}
      </header>
      {children}
    </section>
  );
}

/** Names with their values; one without a value is left out. */
export function Facts({ of, look = "facts" }: { of: Record<string, ComponentChildren>; look?: "facts" | "figures" }) {
  return (
    <dl class={look}>
      {Object.entries(of).map(
        ([name, value]) =>
          (value || value === 0) && (
            <div key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </div>
          ),
      )}
    </dl>
  );
}

/** The node names an argument by its option, such as `--partition`. In a form, that is the field of the same name. */
const withLabels = (text: string, form: HTMLFormElement | null | undefined) =>
  text.replace(/`waybill [^`]*`|`?--([a-z-]+)`?|\b(confirm)(?==)/g, (whole, option?: string, name?: string) => {
    const field = form?.elements.namedItem(name ?? option?.replaceAll("-", "_") ?? "");
    const label = field instanceof Element && field.closest("label")?.querySelector("span")?.textContent;
    return label ? `“${label.split(":")[0]}”` : whole;
  });

export function Trouble({ problem }: { problem: Problem | undefined }) {
  const notice = useRef<HTMLParagraphElement>(null);
  const [form, setForm] = useState<HTMLFormElement | null>();
  useLayoutEffect(() => setForm(notice.current?.closest("form")), [problem]);
  if (!problem) return null;
  return (
    <p class="notice bad" role="alert" ref={notice}>
      <State tone="bad">
        <Foreign text={sentence(withLabels(problem.detail, form))} />{" "}
        {problem.status > 0 && <a href={`/errors/${encodeURIComponent(problem.code)}`}>{problem.code}</a>}
      </State>
    </p>
  );
}

export const Notice = ({ children }: Children) => (
  <p class="notice warning">
    <State tone="warning">{children}</State>
  </p>
);

/** Shows an answer when it is there. One that could not be renewed stays, and is marked as old. */
export function When<T>({ known, children }: { known: Known<T>; children: (data: T) => ComponentChildren }) {
  const { data, problem } = known;
  if (data === undefined && !problem)
    return (
      <p class="quiet" aria-busy="true">
        Loading …
      </p>
    );
  return (
    <>
      <Trouble problem={problem} />
      {data !== undefined && problem && <Notice>The data below is from before this error.</Notice>}
      {data !== undefined && children(data)}
    </>
  );
}

export function Empty({ commands = [], children }: { commands?: string[] } & Children) {
  return (
    <div class="empty">
      <p>{children}</p>
      {commands.map((line) => (
        <Command line={line} />
      ))}
    </div>
  );
}

/** Links of which one is the present choice. */
export function Choice({ label, of, chosen }: { label: string; of: Linked[]; chosen: string }) {
  return (
    <div class="choice" role="group" aria-label={label}>
      {of.map(([words, link]) => (
        <a href={link} aria-current={words === chosen}>
          {words}
        </a>
      ))}
    </div>
  );
}

/** Parts that add up, as a picture of the figures beside it. */
export function Bar({ parts }: { parts: number[] }) {
  return (
    <span class="bar" aria-hidden="true">
      {parts.map((part, at) => part > 0 && <span class={`part-${at}`} style={{ flexGrow: part }} />)}
    </span>
  );
}
