// What several screens show alike: figures that are late, backlogs, alarms, nodes.
import type { ComponentChildren } from "preact";
import { linkTo } from "../data/address";
import { at, type Schema } from "../data/api";
import { useCell } from "../data/cell";
import { useAsked } from "../data/live";
import { command } from "../text/foreign";
import { counted, rate, sentence, span } from "../text/units";
import { Empty, Notice } from "./layout";
import { Table, type Column } from "./table";
import { Count, Foreign, msOf, None, now, State, Time, type Children, type Tone } from "./text";

/** The name of the topic's AMQP queue, where that differs, and otherwise its own. */
export const nameOf = ({ topic, queue, vhost = "/" }: { topic: string; queue?: string; vhost?: string }) =>
  queue === undefined ? topic : vhost === "/" ? queue : `${queue} in ${vhost}`;

/** The screen of a group, which for an AMQP queue is the queue's. */
export const linkToGroup = ({
  topic,
  group,
  queue,
  vhost,
}: {
  topic: string;
  group: string;
  queue?: string;
  vhost?: string;
}) =>
  queue !== undefined && group === "queue"
    ? linkTo("queue", { name: queue, vhost })
    : linkTo("group", { topic, group });

/** `orders / billing`, with the id that Kafka's clients use; an AMQP queue has only its name. */
export const groupNameOf = (row: {
  topic: string;
  group: string;
  queue?: string;
  vhost?: string;
  kafka_id?: string;
}) =>
  row.queue !== undefined && row.group === "queue" ? nameOf(row) : `${nameOf(row)} / ${row.kafka_id ?? row.group}`;

export function useTopicCrumbs(topic: string) {
  const mayBeQueue = /^(amqp|waybill\.vhost)\./.test(topic);
  const { data } = useAsked(mayBeQueue ? at("/v1/topics/{topic}", { topic }) : undefined);
  return [
    ["Topics", linkTo("topics")] as const,
    [nameOf(data?.topic === topic ? data : { topic }), linkTo("topic", { topic })] as const,
  ];
}

/** Names the nodes whose figures an answer lacks. */
export function Missing({ of }: { of: { missing: Schema["MissingNodes"] } | undefined }) {
  if (!of?.missing.length) return null;
  return (
    <Notice>
      {of.missing.map(({ node, since }) => (
        <>
          Node {node} has not responded since <Time at={since} />.{" "}
        </>
      ))}
      The data from there is stale or missing.
    </Notice>
  );
}

interface Dated {
  stale: boolean;
  as_of: string | null;
}

export const isStale = (row: { stale: boolean }) => row.stale;

export function AsOf({ row }: { row: Dated }) {
  if (!row.stale) return null;
  return (
    <span class="badge whole">
      {row.as_of ? (
        <>
          as of <Time at={row.as_of} />
        </>
      ) : (
        "no data"
      )}
    </span>
  );
}

/** How long the oldest message has waited. That of an old row stands still. */
export function Waited({ row }: { row: Partial<Dated> & { oldest: string | null } }) {
  const present = useCell(now);
  if (!row.oldest) return <None />;
  const until = row.stale && row.as_of ? msOf(row.as_of) : present;
  return <>{span(Math.max(Math.round((until - msOf(row.oldest)) / 1000), 1) * 1000)}</>;
}

/** Messages that a group's filter has not seen yet may not match. */
const Lag = ({ row }: { row: { ready: number; unexamined: number } }) => (
  <>
    {row.unexamined > 0 && <None>at most </None>}
    <Count of={row.ready} />
  </>
);

/** Nothing while there are none, as on topics without transactions. */
export const undecidedFigure = ({ topic, undecided }: Schema["GroupRow" | "TopicRow"]) => ({
  Undecided: undecided > 0 && (
    <a href={linkTo("transactions", { topic })}>
      <Count of={undecided} />
    </a>
  ),
});

export const transactionWords = {
  committed: "committed",
  undecided: "undecided",
  "rolled-back": "rolled back",
  unknown: "decided, outcome unknown",
};

export const backlogFigures = (row: Schema["GroupRow" | "TopicRow"]) => ({
  Lag: (
    <>
      <Lag row={row} /> <AsOf row={row} />
    </>
  ),
  Oldest: <Waited row={row} />,
});

export const Rate = ({ of }: { of: number }) => (of > 0 ? <>{rate(of)}</> : <None>0</None>);

export function EmptyIn({ row }: { row: Schema["GroupRow"] }) {
  if (row.empty_in_s === null) return <State tone="warning">never</State>;
  return row.empty_in_s === 0 ? <None /> : <>{span(row.empty_in_s * 1000)}</>;
}

type Backlog = Pick<Schema["GroupRow"], "ready" | "unexamined" | "oldest" | "out_per_s">;

export const backlogColumns: Column<Partial<Dated> & Backlog>[] = [
  { title: "Lag", look: "number", sort: ["waiting", "descending"], cell: (row) => <Lag row={row} /> },
  { title: "Oldest", look: "number", sort: ["oldest", "descending"], cell: (row) => <Waited row={row} /> },
  { title: "Acked/s", look: "number", sort: ["out", "descending"], cell: (row) => <Rate of={row.out_per_s} /> },
];

export const inColumn: Column<{ in_per_s: number }> = {
  title: "Published/s",
  look: "number",
  sort: ["in", "descending"],
  cell: (row) => <Rate of={row.in_per_s} />,
};

export function Dead({ row: { topic, group, dead } }: { row: Schema["GroupRow"] }) {
  if (dead === 0) return <None>0</None>;
  return (
    <a href={linkTo("letters", { topic, group })}>
      <Count of={dead} />
    </a>
  );
}

export function groupColumn(screen: "group" | "letters"): Column<Schema["GroupRow"]> {
  return {
    title: "Topic / group",
    sort: ["name", "ascending"],
    cell: (row) => (
      <>
        <a href={screen === "group" ? linkToGroup(row) : linkTo(screen, { topic: row.topic, group: row.group })}>
          <Foreign text={groupNameOf(row)} />
        </a>{" "}
        {row.held_back && <span class="badge">throttled</span>} <AsOf row={row} />
      </>
    ),
  };
}

export function GroupTable(props: { rows: Schema["GroupRow"][]; sorted?: string; empty: ComponentChildren }) {
  const columns: Column<Schema["GroupRow"]>[] = [
    groupColumn("group"),
    ...backlogColumns,
    inColumn,
    { title: "Time to drain", look: "number", cell: (row) => <EmptyIn row={row} /> },
    { title: "Unacked", look: "number", cell: (row) => <Count of={row.leased} /> },
    { title: "Consumers", look: "number", cell: (row) => <Count of={row.consumers} /> },
    { title: "Dead letters", look: "number", sort: ["dead", "descending"], cell: (row) => <Dead row={row} /> },
  ];
  return (
    <Table
      caption="Groups"
      columns={columns}
      keyOf={(row) => `${row.topic}/${row.group}`}
      isStale={isStale}
      {...props}
    />
  );
}

export const NoTopics = () => (
  <Empty
    commands={[
      command("topic create", ["orders"]),
      command("publish", ["orders"], { body: "two boxes" }),
      command("consume", ["orders"], { group: "billing", max: 1 }),
    ]}
  >
    There is no topic that you may see. To create one, publish to it and consume from it:
  </Empty>
);

export const NoGroups = ({ topic = "orders" }) => (
  <Empty commands={[command("consume", [topic], { group: "billing" })]}>
    There is no group yet. A consumer creates its group:
  </Empty>
);

/** A silent node may have what the others do not know of. */
export const NotKnown = () => <Empty>Unknown, because a node is not responding.</Empty>;

export const NoMatch = () => <Empty>Nothing matches this filter.</Empty>;

const levelTones: Record<Schema["AlarmRow"]["level"], Tone> = { critical: "bad", warning: "warning", notice: "plain" };
export const Level = ({ of }: { of: Schema["AlarmRow"]["level"] }) => <State tone={levelTones[of]}>{of}</State>;

/** Text that may quote clients, so all of it stays text. Only a time that follows a preposition gets the chosen zone. */
export function Verbatim({ text }: { text: string }) {
  const pieces = text.split(/(\d{4}-\d\d-\d\dT[\d:.]+Z)/);
  const isTime = (piece: string, at: number) =>
    at % 2 === 1 &&
    / (since|until|at|about|before|after|from|to) $/.test(pieces[at - 1] ?? "") &&
    !Number.isNaN(msOf(piece));
  return <>{pieces.map((piece, at) => (isTime(piece, at) ? <Time at={piece} /> : <Foreign text={piece} />))}</>;
}

/** A sentence of the node. It may quote clients, so its backticks mean nothing. */
export const Said = ({ text }: { text: string }) => <Verbatim text={sentence(text)} />;

/** A node's report beside advice. It may quote clients, so it is set off as a quotation. */
export const Reported = ({ by, text, children }: { by: string; text: string } & Children) => (
  <blockquote class="reported">
    <None>Reported by {by}:</None> <Said text={text} /> {children}
  </blockquote>
);

/** From the node's own table of alarms, which quotes no client, and writes commands between backticks. */
export function Advice({ text }: { text: string }) {
  return <>{text.split(/`([^`]*)`/).map((piece, at) => (at % 2 === 0 ? piece : <code>{piece}</code>))}</>;
}

/** Where an alarm's subject is seen: `orders#0`, or `orders#0, group billing`. */
export function SubjectLink({ alarm }: { alarm: Schema["AlarmRow"] }) {
  const [, topic, group] = /([\w.-]+)#\d+(?:, group ([\w.-]+))?/.exec(alarm.subject) ?? [];
  if (!topic) return null;
  if (alarm.alarm === "transaction-undecided" || alarm.alarm === "transaction-in-doubt")
    return <a href={linkTo("transactions", { topic })}>{topic}</a>;
  const place = { ...alarm, topic, group: group ?? "" };
  const screen = !group ? "topic" : alarm.alarm.includes("letters") ? "letters" : "group";
  return (
    <a href={screen === "group" ? linkToGroup(place) : linkTo(screen, { topic, group })}>
      <Foreign text={group ? groupNameOf(place) : nameOf(place)} />
    </a>
  );
}

/** An alarm's sentence. It begins with the queue if it knows only the queue's topic. */
export const alarmText = ({ detail, queue, vhost }: Schema["AlarmRow"]) =>
  queue === undefined ? detail : `Queue ${nameOf({ topic: "", queue, vhost })}: ${detail}`;

const isLoopback = (host: string | null) => /^(localhost|127(\.\d+){3}|\[::1\])(:|$)/.test(host ?? "");

/** The origin of a node's console; none if it has none, or its address is no plain HOST:PORT or out of reach. */
export function consoleOf({ http_address }: Schema["NodeRow"]): string | undefined {
  if (isLoopback(http_address) && !isLoopback(location.host)) return undefined; // as behind a proxy
  return /^([\w.-]+|\[[\da-f:.]+\]):\d+$/i.test(http_address ?? "")
    ? `${location.protocol}//${http_address}`
    : undefined;
}

export const NodeLink = ({ node }: { node: string }) => <a href={linkTo("node", { node })}>node {node}</a>;

const nodeStates = { up: "not responding", away: "down", unreachable: "unreachable" };

export function NodeState({ row }: { row: Schema["NodeRow"] }) {
  const isLeaving = row.membership === "draining" || row.membership === "removed";
  const isUp = row.state === "up" && !row.silent_since;
  if (isLeaving && (isUp || row.replicas === 0)) return <State tone="warning">{row.membership}</State>;
  if (isUp) return <State tone="good">up</State>;
  return (
    <State tone="bad">
      {nodeStates[row.state]}{" "}
      {row.silent_since && (
        <>
          since <Time at={row.silent_since} />
        </>
      )}
    </State>
  );
}

export function diskWords({ disk }: Schema["NodeRow"]): string {
  if (!disk?.bytes) return "unknown";
  const used = `${Math.round(100 - (100 * disk.free_bytes) / disk.bytes)} % used`;
  if (disk.free_bytes < disk.free_min_bytes) return `${used}: publishing is refused`;
  return disk.full_in_s === null ? used : `${used}, full in ${span(disk.full_in_s * 1000)}`;
}

export function BooksVerdicts({ sum }: { sum: Schema["BooksSum"] }) {
  const line = (count: number, tone: Tone, one: string, many: string) =>
    count > 0 && (
      <p class={tone === "plain" ? undefined : "large"}>
        <State tone={tone}>{counted(count, `partition ${one}`, `partitions ${many}`)}</State>
      </p>
    );
  return (
    <div>
      {line(sum.differ, "bad", "fails the audit", "fail the audit")}
      {line(sum.unread, "warning", "could not be read", "could not be read")}
      {line(sum.balance, "good", "passes the audit", "pass the audit")}
      {line(sum.unchecked, "plain", "is not audited yet", "are not audited yet")}
      <p class="quiet">
        {sum.oldest_check ? (
          <>
            Oldest result: <Time at={sum.oldest_check} age />
          </>
        ) : (
          "No audit has run yet."
        )}
      </p>
    </div>
  );
}
