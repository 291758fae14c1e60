// What each protocol has confirmed against what was stored, and the messages that were dropped by rule or on request.
import type { Schema } from "../data/api";
import { counted, number } from "../text/units";
import { Card, Empty, Notice } from "./layout";
import { Table, type Column } from "./table";
import { Count, None, State, Time } from "./text";

type Edges = Schema["Edges"];
type Gateway = Schema["GatewayCounts"] & { node: string; since: string };
type Reason = keyof Schema["Drops"];

const otherTerms = ["fanout", "unconfirmed", "unroutable", "returned", "queue_deleted"] as const;

const meanings: Record<Reason, string> = {
  unroutable: "No queue was bound for them.",
  returned: "No queue was bound for them, and their publisher got them back.",
  expired: "Their TTL expired. They became dead letters, unless their AMQP queue drops those.",
  retention: "Retention deleted them before they were consumed.",
  skipped: "A seek, a start at the end or a Kafka commit skipped them.",
  purged: "Their topic or queue was purged.",
  "dead-letters-purged": "They were dead letters, and were deleted on request.",
  "group-deleted": "Their group was deleted.",
  "group-expired": "Their group expired, because it had no consumer.",
  overflow: "They exceeded a length limit. They became dead letters, unless their AMQP queue drops those.",
  rejected: "Their consumer rejected them in an exclusive queue.",
  "queue-deleted": "Their queue was deleted.",
  "topic-deleted": "Their topic was deleted.",
};

const gatewayColumns: Column<Gateway>[] = [
  { title: "Node", cell: (row) => row.node },
  { title: "Protocol", cell: (row) => row.protocol },
  { title: "Confirmed", look: "number", cell: (row) => <Count of={row.confirmed} /> },
  { title: "Stored", look: "number", cell: (row) => <Count of={row.stored} /> },
  {
    title: "Result",
    cell: (row) =>
      row.missing > 0 ? <State tone="bad">{number(row.missing)} missing</State> : <State tone="good">passed</State>,
  },
  {
    title: "Other counts",
    look: "wide",
    cell: (row) =>
      otherTerms
        .filter((term) => row[term] > 0)
        .map((term) => `${term.replace("_", " ")} ${number(row[term])}`)
        .join(", ") || <None />,
  },
  { title: "Since", look: "number", cell: (row) => <Time at={row.since} /> },
];

const dropColumns: Column<{ reason: Reason; messages: number; restored: number }>[] = [
  { title: "Reason", cell: (row) => row.reason },
  { title: "Still dropped", look: "number", cell: (row) => <Count of={row.messages} /> },
  { title: "Restored", look: "number", cell: (row) => <Count of={row.restored} /> },
  { title: "Meaning", look: "wide", cell: (row) => meanings[row.reason] },
];

/** Nothing while all gateways balance. */
export function MissingAtGateways({ edges }: { edges: Edges | null }) {
  if (!edges?.missing) return null;
  return (
    <p class="large">
      <State tone="bad">{counted(edges.missing, "message")} confirmed and not stored</State>
    </p>
  );
}

export function EdgeCards({ edges }: { edges: Edges }) {
  const gateways = edges.nodes
    .flatMap(({ node, since, gateways }) => gateways.map((each) => ({ ...each, node, since })))
    .filter((row) => row.confirmed + row.stored + row.missing > 0);
  const drops = (Object.keys(meanings) as Reason[])
    .map((reason) => ({ reason, messages: edges.still_dropped[reason], restored: edges.restored[reason] }))
    .filter((row) => row.messages + row.restored > 0);
  return (
    <>
      <Card title="Confirmed and stored">
        {edges.not_counted.map(({ node, why }) => (
          <Notice>
            Node {node} is not counted: {why}.
          </Notice>
        ))}
        <Table
          caption="What each protocol has confirmed since its node started"
          columns={gatewayColumns}
          rows={gateways}
          empty={<Empty>No message has been confirmed since the nodes started.</Empty>}
        />
      </Card>
      <Card title="Dropped since the nodes started">
        <Table
          caption="Messages that were dropped by rule or on request"
          columns={dropColumns}
          rows={drops}
          empty={<Empty>No message has been dropped.</Empty>}
        />
      </Card>
    </>
  );
}
