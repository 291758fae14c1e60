// The connections and the consumers of all nodes.
import { linkTo, useQuery } from "../data/address";
import { at, send, type Schema } from "../data/api";
import { useLive } from "../data/live";
import { lacks, whyNot } from "../data/rights";
import { groupNameOf, linkToGroup, NodeLink, NotKnown } from "../parts/figures";
import { Action, Field } from "../parts/forms";
import { Card, Empty, Notice, Screen, When } from "../parts/layout";
import { List } from "../parts/list";
import { Table, type Column } from "../parts/table";
import { Count, Foreign, None, Time } from "../parts/text";
import { counted, size } from "../text/units";

type Connection = Schema["ConnectionRow"];
type Consumer = Schema["ConsumerRow"];

const protocols: Record<Connection["protocol"], string> = {
  native: "native",
  amqp: "AMQP",
  http: "HTTP",
  kafka: "Kafka",
};
/** A screen about something else shows only so many, and links to the rest. */
const previewRows = 20;

const addressOf = (address: string, port: number | null = null) =>
  !address ? "Unix socket" : port === null ? address : `${address.includes(":") ? `[${address}]` : address}:${port}`;

function Incomplete({ page }: { page: { truncated: boolean } }) {
  if (!page.truncated) return null;
  return <Notice>A node has more than can be listed. Use the filter to find the others.</Notice>;
}

const ClientName = ({ row: { name, client, blocked } }: { row: Connection }) => (
  <>
    {name || client ? <Foreign text={name ?? client} most={80} /> : <None>unnamed</None>}{" "}
    {blocked && <span class="badge">blocked</span>}
    {name && (
      <p class="quiet">
        <Foreign text={client} most={80} />
      </p>
    )}
  </>
);

const Traffic = ({ bytes, perSecond = 0 }: { bytes?: number; perSecond?: number }) =>
  bytes === undefined ? (
    <None />
  ) : (
    <>
      {size(bytes)}
      <p class="quiet">{size(perSecond)}/s</p>
    </>
  );

const CloseConnection = ({ row }: { row: Connection }) => (
  <Action
    label="Close"
    look="emptying"
    title="Close the connection"
    verb="Close the connection"
    whyNot={whyNot("administer") ?? (row.closable ? undefined : "It is a single request.")}
    run={({ reason }) =>
      send("delete", "/v1/nodes/{node}/connections/{connection}", { node: row.node, connection: row.id, reason })
    }
  >
    <p>
      <Foreign text={row.name ?? row.client} most={80} /> at {addressOf(row.address, row.port)} is disconnected, and its
      unacked messages are delivered again. Most clients reconnect.
    </p>
    {row.protocol === "amqp" && (
      <>
        <Notice>
          Its exclusive queues are deleted with their messages. So is an auto-delete queue that loses its last consumer.
        </Notice>
        <Field label="Reason, for the client" name="reason" maxLength={200} />
      </>
    )}
  </Action>
);

const connectionColumns: Column<Connection>[] = [
  { title: "Client", cell: (row) => <ClientName row={row} /> },
  {
    title: "Protocol",
    cell: (row) => (
      <>
        {protocols[row.protocol] ?? row.protocol} {row.tls && <None>with TLS</None>}
        {row.vhost !== null && (
          <p class="quiet">
            <Foreign text={counted(row.channels, "channel") + (row.vhost === "/" ? "" : ` in ${row.vhost}`)} />
          </p>
        )}
      </>
    ),
  },
  {
    title: "User and address",
    cell: (row) => (
      <>
        <Foreign text={row.user} /> {!["owner", "nothing"].includes(row.login) && <None>({row.login})</None>}
        <p class="quiet">{addressOf(row.address, row.port)}</p>
      </>
    ),
  },
  { title: "Node", cell: (row) => <NodeLink node={row.node} /> },
  { title: "Consumers", look: "number", cell: (row) => <Count of={row.consumers} /> },
  {
    title: "Received",
    look: "number",
    cell: ({ traffic }) => <Traffic bytes={traffic?.received_bytes} perSecond={traffic?.received_bytes_per_s} />,
  },
  {
    title: "Sent",
    look: "number",
    cell: ({ traffic }) => <Traffic bytes={traffic?.sent_bytes} perSecond={traffic?.sent_bytes_per_s} />,
  },
  { title: "Connected", look: "number", cell: (row) => <Time at={row.opened} age /> },
  { title: "Action", look: "number", cell: (row) => <CloseConnection row={row} /> },
];

const ConnectionTable = ({ page }: { page: Schema["ConnectionRows"] }) => (
  <>
    <Incomplete page={page} />
    <Table
      caption="Connections"
      columns={connectionColumns}
      rows={page.items}
      keyOf={(row) => `${row.node} ${row.id}`}
      empty={<Empty>No client is connected.</Empty>}
    />
  </>
);

export function Connections() {
  const { node } = useQuery();
  const denied = lacks("administer");
  return (
    <Screen
      title={node ? `Connections to node ${node}` : "Connections"}
      within={node ? [["Connections", linkTo("connections")]] : []}
    >
      {denied ? (
        <div class="card">
          <Empty>Connections are not shown: {denied}</Empty>
        </div>
      ) : (
        <>
          <List
            noun="connection"
            filter="Name, address, user"
            link={(given) => at("/v1/connections", { node, ...given })}
          >
            {(page) => <ConnectionTable page={page} />}
          </List>
          <p class="quiet">Received and Sent are seen from the node. Short HTTP requests are not listed.</p>
        </>
      )}
    </Screen>
  );
}

const consumerName: Column<Consumer> = {
  title: "Consumer",
  cell: (row) => (
    <>
      {row.consumer ? <Foreign text={row.member ?? row.consumer} most={80} /> : <None>unnamed</None>}{" "}
      {row.subscriptions > 1 && <None>× {row.subscriptions}</None>}{" "}
      {row.silent && <span class="badge">not responding</span>}
    </>
  ),
};

const consumerGroup: Column<Consumer> = {
  title: "Topic / group",
  cell: (row) => (
    <a href={linkToGroup(row)}>
      <Foreign text={groupNameOf(row)} />
    </a>
  ),
};

const consumerDetails: Column<Consumer>[] = [
  {
    title: "Connection",
    cell: ({ protocol, node, user, address }) =>
      protocol === null || node === null ? (
        <None>none; holds leases</None>
      ) : (
        <>
          {protocols[protocol] ?? protocol} to <NodeLink node={node} />
          {user !== null && (
            <p class="quiet">
              <Foreign text={user} /> at {addressOf(address ?? "")}
            </p>
          )}
        </>
      ),
  },
  { title: "Prefetch", look: "number", cell: (row) => <Count of={row.prefetch} /> },
  { title: "Unacked", look: "number", cell: (row) => <Count of={row.unacked} /> },
  { title: "Unacked since", look: "number", cell: (row) => <Time at={row.unacked_since} age /> },
];

const ConsumerTable = ({ page, columns }: { page: Schema["ConsumerRows"]; columns: Column<Consumer>[] }) => (
  <>
    <Incomplete page={page} />
    <Table
      caption="Consumers"
      columns={columns}
      rows={page.items}
      keyOf={(row) => `${row.topic}/${row.group}/${row.consumer}`}
      empty={page.missing.length > 0 ? <NotKnown /> : <Empty>There is no consumer.</Empty>}
    />
  </>
);

export function Consumers() {
  const { topic, group } = useQuery();
  const scope = [topic, group].filter(Boolean).join(" / ");
  return (
    <Screen
      title={scope ? `Consumers of ${scope}` : "Consumers"}
      within={scope ? [["Consumers", linkTo("consumers")]] : []}
    >
      <List
        noun="consumer"
        filter="Name, topic, group"
        link={(given) => at("/v1/consumers", { topic, group, ...given })}
      >
        {(page) => <ConsumerTable page={page} columns={[consumerName, consumerGroup, ...consumerDetails]} />}
      </List>
    </Screen>
  );
}

export function GroupConsumers({ topic, group }: { topic: string; group: string }) {
  const known = useLive(at("/v1/consumers", { topic, group, limit: previewRows }));
  const more = known.data?.next && (
    <a href={linkTo("consumers", { topic, group })}>All {counted(known.data.total, "consumer")} ›</a>
  );
  return (
    <Card title="Consumers" aside={more}>
      <When known={known}>{(page) => <ConsumerTable page={page} columns={[consumerName, ...consumerDetails]} />}</When>
    </Card>
  );
}

/** For administrators. */
export function NodeConnections({ node }: { node: string }) {
  const known = useLive(at("/v1/connections", { node, limit: previewRows }));
  const more = known.data?.next && (
    <a href={linkTo("connections", { node })}>All {counted(known.data.total, "connection")} ›</a>
  );
  return (
    <Card title="Connections" aside={more}>
      <When known={known}>{(page) => <ConnectionTable page={page} />}</When>
    </Card>
  );
}
