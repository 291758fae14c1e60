// Starts the console: the frame, and in it the screen that the address names.
import { render, type FunctionComponent } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { address, followLink, screenAt, type Names, type ScreenName } from "./data/address";
import { at, session } from "./data/api";
import { Cell, useCell } from "./data/cell";
import { outage, startLive, useLive } from "./data/live";
import { Keys } from "./frame/keys";
import { Login } from "./frame/login";
import { Announcer, OutageBar, Top } from "./frame/top";
import { UndoBar } from "./parts/undo";
import { Alarms } from "./screens/alarms";
import { Connections, Consumers } from "./screens/clients";
import { DeadLetters, Groups } from "./screens/groups";
import { Overview } from "./screens/overview";
import { Topics } from "./screens/topics";

type Deferred = typeof import("./screens/deferred");
/** Null: the file is gone, as after an upgrade of the node. */
const loaded = new Cell<Deferred | null | undefined>(undefined);

const loadDeferred = () =>
  void import("./screens/deferred").then(
    (all) => loaded.set(all),
    () => loaded.set(null),
  );

const deferred = (name: keyof Deferred) =>
  function Screen(names: Names) {
    useEffect(loadDeferred, []);
    const all = useCell(loaded);
    if (all === null) return <h1>This screen could not be loaded: reload the page</h1>;
    const Shown: FunctionComponent<Names> | undefined = all?.[name];
    return Shown ? <Shown {...names} /> : <p aria-busy="true">Loading …</p>;
  };

const screens: Record<ScreenName, FunctionComponent<Names>> = {
  overview: Overview,
  topics: Topics,
  topic: deferred("Topic"),
  groups: Groups,
  group: deferred("Group"),
  messages: deferred("Messages"),
  message: deferred("Message"),
  publish: deferred("Publish"),
  transactions: deferred("Transactions"),
  deadLetters: DeadLetters,
  letters: deferred("Letters"),
  trash: deferred("Trash"),
  queues: deferred("Queues"),
  queue: deferred("Queue"),
  exchanges: deferred("Exchanges"),
  bindings: deferred("Bindings"),
  policies: deferred("Policies"),
  vhosts: deferred("Vhosts"),
  consumers: Consumers,
  connections: Connections,
  alarms: Alarms,
  nodes: deferred("Nodes"),
  node: deferred("Node"),
  users: deferred("Users"),
  user: deferred("UserDetails"),
  books: deferred("Books"),
  search: deferred("Search"),
};

function Frame() {
  const { pathname } = useCell(address);
  const isFrozen = useCell(outage) !== undefined;
  const overview = useLive(at("/v1/overview", {})).data;
  const main = useRef<HTMLElement>(null);
  const shown = useRef(pathname);
  // What a browser does for a new page, so that Tab and screen readers begin at its top.
  useLayoutEffect(() => {
    if (shown.current === pathname) return;
    shown.current = pathname;
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [pathname]);
  const found = screenAt(pathname);
  const Shown = found && screens[found.screen];
  return (
    <>
      <Top place={found} overview={overview} />
      <OutageBar nodes={overview?.nodes} />
      <main id="screen" ref={main} tabIndex={-1} class={isFrozen ? "frozen" : undefined}>
        <UndoBar />
        {Shown ? <Shown key={pathname} {...found.names} /> : <h1>Page not found</h1>}
      </main>
      <footer>
        <Announcer alarms={overview?.alarms?.worst} />
        <Keys /> <a href="/v1/openapi.json">API</a> · <a href="/licences.txt">Licences</a>
      </footer>
    </>
  );
}

function Console() {
  const who = useCell(session);
  if (who === undefined) return <OutageBar />;
  return who ? <Frame key={who.user} /> : <Login />;
}

document.addEventListener("click", followLink);
document.body.replaceChildren();
render(<Console />, document.body);
startLive();
