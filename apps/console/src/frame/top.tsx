// The top of every screen: search, the screens, a person's choices, and the bar for a node that is gone.
import { useEffect, useRef, useState } from "preact/hooks";
import { address, go, linkTo, linkToMessage, type screenAt, type ScreenName } from "../data/address";
import { send, session, type Schema } from "../data/api";
import { useCell, type Cell } from "../data/cell";
import { theme, zone } from "../data/choices";
import { outage } from "../data/live";
import { alarmText, consoleOf } from "../parts/figures";
import { Button, enteredIn, useWork } from "../parts/forms";
import { Trouble } from "../parts/layout";
import { Foreign, Time, zoneName } from "../parts/text";
import { marked } from "../text/foreign";
import { number, sentence } from "../text/units";

/** Each with the key that leads there after `g`, and the screens that lie below it. */
export const sections: { words: string; key: string; screens: [ScreenName, ...ScreenName[]] }[] = [
  { words: "Overview", key: "o", screens: ["overview"] },
  { words: "Topics", key: "t", screens: ["topics", "topic", "messages", "message", "publish", "transactions"] },
  { words: "Groups", key: "g", screens: ["groups", "group"] },
  { words: "AMQP", key: "q", screens: ["queues", "queue", "exchanges", "bindings", "policies", "vhosts"] },
  { words: "Consumers", key: "c", screens: ["consumers"] },
  { words: "Dead letters", key: "d", screens: ["deadLetters", "letters"] },
  { words: "Trash", key: "r", screens: ["trash"] },
  { words: "Alarms", key: "a", screens: ["alarms"] },
  { words: "Connections", key: "x", screens: ["connections"] },
  { words: "Nodes", key: "n", screens: ["nodes", "node"] },
  { words: "Users", key: "u", screens: ["users", "user"] },
  { words: "Audit", key: "b", screens: ["books"] },
];

function Chooser<T extends string>({ label, cell, words }: { label: string; cell: Cell<T>; words: Record<T, string> }) {
  return (
    <select aria-label={label} value={useCell(cell)} onChange={(event) => cell.set(event.currentTarget.value as T)}>
      {Object.entries<string>(words).map(([value, text]) => (
        <option value={value}>{text}</option>
      ))}
    </select>
  );
}

function Settings() {
  const who = useCell(session);
  const work = useWork();
  const logOut = () => work.start(() => send("delete", "/v1/session", {}).then(() => location.reload()));
  return (
    <div class="row settings">
      {who?.access === "look" && <span class="badge">read-only</span>}
      <Chooser label="Time zone" cell={zone} words={{ local: `Local: ${zoneName("local")}`, UTC: "UTC" }} />
      <Chooser label="Theme" cell={theme} words={{ system: "System theme", light: "Light", dark: "Dark" }} />
      {who?.by === "token" && <Button onClick={logOut}>Log out {who.user}</Button>}
      {who?.by === "nothing" && <Button onClick={() => session.set(null)}>Log in</Button>}
      <Trouble problem={work.problem} />
    </div>
  );
}

export function Top({ place, overview }: { place: ReturnType<typeof screenAt>; overview?: Schema["Overview"] }) {
  const here = useCell(address);
  const [openAt, open] = useState<URL>();
  const alarms = overview?.alarms;
  const badges: Partial<Record<ScreenName, number>> = {
    deadLetters: overview?.dead_letters,
    alarms: alarms ? alarms.critical + alarms.warning + alarms.notice : 0,
  };
  const search = (event: Event) => {
    const { q } = enteredIn(event);
    if (q) go(linkToMessage(q.trim()) ?? linkTo("search", { q, in: place?.names.topic || null }));
  };
  return (
    <header class={openAt === here ? "top open" : "top"}>
      <a class="skip" href="#screen">
        Skip to content
      </a>
      <div class="row">
        <a class="brand" href="/">
          Waybill <span>node {session.value?.node}</span>
        </a>
        <form role="search" onSubmit={search}>
          <input
            id="search"
            name="q"
            type="search"
            aria-label="Search"
            placeholder="Message id, receipt, key or name"
            autocomplete="off"
          />
        </form>
        <button
          type="button"
          class="menu"
          aria-expanded={openAt === here}
          onClick={() => open(openAt === here ? undefined : here)}
        >
          Menu
        </button>
        <Settings />
      </div>
      <nav class="screens" aria-label="Screens">
        {sections.map(({ words, screens }) => (
          <a href={linkTo(screens[0])} aria-current={place && screens.includes(place.screen) ? "page" : undefined}>
            {words} {Boolean(badges[screens[0]]) && <span class="badge">{number(badges[screens[0]] ?? 0)}</span>}
          </a>
        ))}
      </nav>
    </header>
  );
}

export function OutageBar({ nodes }: { nodes?: Schema["NodeRow"][] | null }) {
  const gone = useCell(outage);
  const { pathname, search } = useCell(address);
  if (!gone) return null;
  const own = session.value?.node;
  const others = (nodes ?? []).filter((each) => each.node !== own && consoleOf(each));
  return (
    <aside class="outage" aria-label="This page’s node">
      <div role="alert">
        <strong>
          {gone.problem.status === 0 ? (
            `Node ${own ?? location.host} is not responding.`
          ) : (
            <Foreign text={sentence(gone.problem.detail)} />
          )}
        </strong>{" "}
        {own && (
          <>
            The data is from <Time at={gone.since} />.{" "}
          </>
        )}
        Reconnecting … {others.length > 0 && "Open this screen on "}
        {others.map((each) => (
          <a href={`${consoleOf(each)}${pathname}${search}`}>node {each.node}</a>
        ))}
      </div>
    </aside>
  );
}

/** Tells screen readers of alarms that are raised while the page is open. */
export function Announcer({ alarms }: { alarms?: Schema["AlarmRow"][] }) {
  const known = useRef<string[]>(undefined);
  const [news, tell] = useState("");
  useEffect(() => {
    const nameOf = (each: Schema["AlarmRow"]) => `${each.node} ${each.alarm} ${each.subject}`;
    const raised = alarms?.find((each) => known.current?.includes(nameOf(each)) === false);
    if (raised) tell(marked(`New alarm, ${raised.level}: ${alarmText(raised)}`));
    known.current = alarms?.map(nameOf);
  }, [alarms]);
  return (
    <p class="spoken" role="status">
      {news}
    </p>
  );
}
