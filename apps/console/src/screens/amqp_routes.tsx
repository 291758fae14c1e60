// The queues, exchanges and bindings of a virtual host.
import { useState } from "preact/hooks";
import { linkTo } from "../data/address";
import { at, send, type Schema } from "../data/api";
import { useAsked, useLive } from "../data/live";
import { whyMissing } from "../data/rights";
import { AmqpScreen, CheckField, Optional, TableField, tableIn, tableText, useVhost, type Vhost } from "../parts/amqp";
import { Dead, Rate } from "../parts/figures";
import { Action, Field, SelectField, type Entered } from "../parts/forms";
import type { Column } from "../parts/table";
import { Count, Foreign, None } from "../parts/text";
import { DeleteQueue, Unbind } from "./queue";

type Queue = Schema["AmqpQueue"];
type Exchange = Schema["AmqpExchangeRow"];
type Binding = Schema["AmqpBinding"];
type Changed = (answer: unknown) => void;
interface NewProps {
  host: Vhost;
  changed: Changed;
}

const exchangeTypes = ["direct", "fanout", "topic", "headers", "x-consistent-hash", "x-delayed-message"] as const;
const againMs = () => 5000;

const BindingCount = ({ row: { name, vhost, bindings } }: { row: Queue | Exchange }) =>
  bindings > 0 ? <a href={linkTo("bindings", { vhost, match: name })}>{bindings}</a> : <Count of={0} />;

const Durability = () => <CheckField name="transient" label="Not durable, to match clients that declare it so" />;

function NewQueue({ host: { vhost, whyNot }, changed }: NewProps) {
  const declare = async ({ queue = "", transient, auto, table }: Entered) => {
    const body = { transient: !!transient, auto_delete: !!auto, arguments: tableIn(table) };
    changed(await send("put", "/v1/amqp/queues/{queue}", { queue, vhost, if_new: true }, body));
  };
  return (
    <Action label="New queue" title="New queue" verb="Create" whyNot={whyNot("missing_to_declare")} run={declare}>
      <Field label="Name" name="queue" required />
      <TableField label="Arguments" example='{"x-max-length": 100000}' />
      <Durability />
      <CheckField name="auto" label="Delete it when its last consumer leaves" />
    </Action>
  );
}

export function Queues() {
  const [round, changed] = useState<unknown>();
  const host = useVhost();
  const known = useAsked(host.vhost && at("/v1/amqp/queues", { vhost: host.vhost }), { round, againMs });
  const lagging = useLive(at("/v1/groups", { group: "queue", sort: "waiting", limit: 1000 })).data?.items;
  const groups = new Map(lagging?.map((each) => [each.topic, each]));
  const figure = (title: string, cell: Column<Schema["GroupRow"]>["cell"]): Column<Queue> => ({
    title,
    look: "number",
    cell: ({ topic }) => {
      const group = groups.get(topic);
      return group ? cell(group) : <None />;
    },
  });
  const linked = ({ name, vhost }: Queue) => (
    <a href={linkTo("queue", { name, vhost })}>
      <Foreign text={name} />
    </a>
  );
  const featuresOf = (row: Queue) =>
    [row.exclusive && "exclusive", row.auto_delete && "auto-delete", row.arguments].filter(Boolean).join(" ");
  const columns: Column<Queue>[] = [
    { title: "Queue", cell: linked },
    figure("Ready", (group) => <Count of={group.ready} />),
    figure("Unacked", (group) => <Count of={group.leased} />),
    figure("Consumers", (group) => <Count of={group.consumers} />),
    figure("Dead letters", (group) => <Dead row={group} />),
    figure("Published/s", (group) => <Rate of={group.in_per_s} />),
    figure("Acked/s", (group) => <Rate of={group.out_per_s} />),
    { title: "Bindings", look: "number", cell: (row) => <BindingCount row={row} /> },
    { title: "Arguments", cell: (row) => <Optional text={featuresOf(row)} /> },
    { title: "Policy", cell: (row) => <Optional text={row.policy} /> },
    { title: "Action", look: "number", cell: (row) => <DeleteQueue row={row} changed={changed} /> },
  ];
  const action = <NewQueue host={host} changed={changed} />;
  return (
    <AmqpScreen screen="queues" noun="queue" namesOf={(row) => [row.name]} {...{ host, known, columns, action }} />
  );
}

function NewExchange({ host: { vhost, whyNot }, changed }: NewProps) {
  const declare = async ({ exchange = "", type, transient, auto, internal, table }: Entered) => {
    const flags = { transient: !!transient, auto_delete: !!auto, internal: !!internal };
    const body = { type: exchangeTypes.find((each) => each === type), arguments: tableIn(table), ...flags };
    changed(await send("put", "/v1/amqp/exchanges/{exchange}", { exchange, vhost, if_new: true }, body));
  };
  return (
    <Action label="New exchange" title="New exchange" verb="Create" whyNot={whyNot("missing_to_declare")} run={declare}>
      <Field label="Name" name="exchange" required />
      <SelectField label="Type" name="type" of={[...exchangeTypes]} />
      <TableField label="Arguments" example='{"alternate-exchange": "unrouted"}' />
      <Durability />
      <CheckField name="auto" label="Delete it with its last binding" />
      <CheckField name="internal" label="Only other exchanges may publish to it" />
    </Action>
  );
}

const DeleteExchange = ({ row: { name, vhost, missing_to_delete }, changed }: { row: Exchange; changed: Changed }) =>
  /^(amq\.|waybill\.|$)/.test(name) ? (
    <None>built in</None>
  ) : (
    <Action
      label="Delete"
      title="Delete the exchange"
      verb="Delete the exchange"
      confirm={name}
      whyNot={whyMissing(missing_to_delete)}
      run={({ confirm }) =>
        send("delete", "/v1/amqp/exchanges/{exchange}", { exchange: name, vhost, confirm }).then(changed)
      }
    >
      <p>Its bindings are deleted, and publishing to it fails. Queues keep their messages.</p>
    </Action>
  );

export function Exchanges() {
  const [round, changed] = useState<unknown>();
  const host = useVhost();
  const known = useAsked(host.vhost && at("/v1/amqp/exchanges", { vhost: host.vhost, check_grants: true }), {
    round,
    againMs,
  });
  const columns: Column<Exchange>[] = [
    { title: "Exchange", cell: (row) => (row.name ? <Foreign text={row.name} /> : <None>(default)</None>) },
    { title: "Type", cell: (row) => <Foreign text={row.type} /> },
    { title: "Bindings", look: "number", cell: (row) => <BindingCount row={row} /> },
    { title: "Unroutable", look: "number", cell: (row) => <Count of={row.unroutable} /> },
    { title: "Action", look: "number", cell: (row) => <DeleteExchange row={row} changed={changed} /> },
  ];
  return (
    <AmqpScreen
      screen="exchanges"
      noun="exchange"
      namesOf={(row) => [row.name]}
      action={<NewExchange host={host} changed={changed} />}
      note="Unroutable counts the messages that this node has dropped since it started, because no binding matched."
      {...{ host, known, columns }}
    />
  );
}

function NewBinding({ host: { vhost, whyNot }, changed }: NewProps) {
  const bind = async ({ source = "", destination = "", type, routing_key, table }: Entered) => {
    const destination_type = type as Binding["destination_type"];
    const body = { source, destination, destination_type, routing_key, arguments: tableIn(table) };
    changed(await send("post", "/v1/amqp/bind", { vhost, if_new: true }, body));
  };
  return (
    <Action label="New binding" title="New binding" verb="Bind" whyNot={whyNot("missing_to_bind")} run={bind}>
      <Field label="From the exchange" name="source" required />
      <SelectField label="To a" name="type" of={["queue", "exchange", "topic"]} />
      <Field label="Destination" name="destination" required />
      <Field label="Routing key" name="routing_key" placeholder="such as user.*" />
      <TableField label="Arguments" example='{"x-match": "all", "region": "eu"}' />
    </Action>
  );
}

export function Bindings() {
  const [round, changed] = useState<unknown>();
  const host = useVhost();
  const known = useAsked(host.vhost && at("/v1/amqp/bindings", { vhost: host.vhost, check_grants: true }), { round });
  const columns: Column<Binding>[] = [
    { title: "Source", cell: (row) => <Foreign text={row.source} /> },
    { title: "Routing key", cell: (row) => <Optional text={row.routing_key} /> },
    { title: "Destination", cell: (row) => <Foreign text={row.destination} /> },
    { title: "Type", cell: (row) => row.destination_type },
    { title: "Arguments", cell: (row) => <Optional text={tableText(row.arguments)} /> },
    { title: "Action", look: "number", cell: (row) => <Unbind row={row} changed={changed} /> },
  ];
  return (
    <AmqpScreen
      screen="bindings"
      noun="binding"
      namesOf={(row) => [row.source, row.destination, row.routing_key, row.destination_type, tableText(row.arguments)]}
      action={<NewBinding host={host} changed={changed} />}
      note="The default exchange reaches every queue by its name, without a binding."
      {...{ host, known, columns }}
    />
  );
}
