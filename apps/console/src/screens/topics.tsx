// Which topic is it, and is it only one?
import { go, linkTo, useQuery } from "../data/address";
import { at, send, session, type Asking, type Schema } from "../data/api";
import { whyNot } from "../data/rights";
import { DurationField } from "../parts/duration_field";
import { AsOf, backlogColumns, inColumn, isStale, nameOf, NoTopics } from "../parts/figures";
import { Action, Field, numberIn, SelectField, type Entered } from "../parts/forms";
import { Screen } from "../parts/layout";
import { List } from "../parts/list";
import { Table, type Column } from "../parts/table";
import { Count, Foreign, None, Size, State } from "../parts/text";

type Row = Schema["TopicRow"];

export function Health({ row }: { row: Row }) {
  const of = ` of ${row.partitions.length}`;
  if (row.offline > 0) return <State tone="bad">{row.offline + of} without a leader</State>;
  if (row.not_confirming > 0) return <State tone="bad">{row.not_confirming + of} not confirming</State>;
  if (row.under_replicated > 0) return <State tone="warning">{row.under_replicated + of} under-replicated</State>;
  return row.stale ? <State tone="warning">unknown</State> : <State tone="good">{row.replicas} in sync</State>;
}

export const StoredBytes = ({ row }: { row: { held_bytes: number | null } }) =>
  row.held_bytes === null ? <None /> : <Size bytes={row.held_bytes} />;

const columns: Column<Row>[] = [
  {
    title: "Topic",
    sort: ["name", "ascending"],
    cell: (row) => (
      <>
        <a href={linkTo("topic", { topic: row.topic })}>
          <Foreign text={nameOf(row)} />
        </a>{" "}
        {row.queue !== undefined && <span class="badge">queue</span>} <AsOf row={row} />
      </>
    ),
  },
  { title: "Partitions", look: "number", sort: ["partitions", "descending"], cell: (row) => row.partitions.length },
  { title: "Replicas", sort: ["worst", "descending"], cell: (row) => <Health row={row} /> },
  ...backlogColumns,
  inColumn,
  { title: "Dead letters", look: "number", sort: ["dead", "descending"], cell: (row) => <Count of={row.dead} /> },
  { title: "Stored", look: "number", sort: ["held", "descending"], cell: (row) => <Count of={row.held_messages} /> },
  { title: "Size", look: "number", sort: ["bytes", "descending"], cell: (row) => <StoredBytes row={row} /> },
];

async function create({ topic = "", partitions, replicas, allow_single_replica, ...rest }: Entered) {
  await send(
    "put",
    "/v1/topics/{topic}",
    { topic, if_new: true },
    {
      partitions: numberIn(partitions),
      replicas: numberIn(replicas),
      allow_single_replica: Boolean(allow_single_replica),
      ...rest,
    },
  );
  go(linkTo("topic", { topic }));
}

function NewTopic() {
  const managed = session.value?.grants.find((grant) => grant.startsWith("manage "))?.slice("manage ".length);
  return (
    <Action
      label="New topic"
      title="New topic"
      verb="Create"
      whyNot={whyNot("manage", { topic: managed ?? "TOPIC" })}
      run={create}
    >
      <Field label="Name" name="topic" required />
      <Field label="Partitions (can only grow later)" name="partitions" type="number" min={1} placeholder="1" />
      <Field label="Replicas" name="replicas" type="number" min={1} placeholder="the node’s default" />
      <SelectField
        label="Allow a single replica: it is lost with its node"
        name="allow_single_replica"
        of={["", "on"]}
      />
      <DurationField label="Minimum retention: keep consumed messages for" name="keep" placeholder="such as 7d" />
    </Action>
  );
}

export function Topics() {
  const sort = (useQuery().sort ?? "worst") as Asking<"/v1/topics", "get">["sort"];
  return (
    <Screen title="Topics" actions={<NewTopic />}>
      <List noun="topic" link={(given) => at("/v1/topics", { sort, ...given })}>
        {({ items }) => (
          <Table
            caption="Topics"
            columns={columns}
            rows={items}
            keyOf={(row) => row.topic}
            isStale={isStale}
            sorted={sort}
            empty={<NoTopics />}
          />
        )}
      </List>
    </Screen>
  );
}
