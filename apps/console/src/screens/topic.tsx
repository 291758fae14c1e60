// One topic: who leads, and what would one more failure do?
import { linkTo, useQuery, type Names } from "../data/address";
import { at, type Schema } from "../data/api";
import { useLive } from "../data/live";
import { lacks } from "../data/rights";
import {
  AsOf,
  backlogFigures,
  GroupTable,
  inColumn,
  isStale,
  Missing,
  nameOf,
  NodeLink,
  NoGroups,
  NotKnown,
  Rate,
  Said,
  undecidedFigure,
} from "../parts/figures";
import { charts, History } from "../parts/history";
import { Card, Empty, Facts, Screen, When } from "../parts/layout";
import { Pages, Table, type Column } from "../parts/table";
import { Count, None, State } from "../parts/text";
import { command } from "../text/foreign";
import { counted } from "../text/units";
import { TopicRemoval } from "./topic_removal";
import { TopicSettings } from "./topic_settings";
import { Health, StoredBytes } from "./topics";

type Partition = Schema["PartitionRow"];

function OneMoreFailure({ row }: { row: Partition }) {
  if (row.state !== "leading" || row.waiting)
    return <State tone="bad">Not confirming now. {row.detail && <Said text={row.detail} />}</State>;
  if (row.in_sync.length > row.min_in_sync) return <State tone="good">stays available</State>;
  return <State tone="warning">{row.in_sync.length > 1 ? "publishing would block" : "would go offline"}</State>;
}

const columns: Column<Partition>[] = [
  {
    title: "Partition",
    cell: (row) => (
      <>
        <a href={linkTo("messages", { topic: row.topic, partition: row.partition })}>
          {row.topic}/{row.partition}
        </a>{" "}
        <AsOf row={row} />
      </>
    ),
  },
  {
    title: "Leader",
    cell: (row) => (row.state === "leading" ? <NodeLink node={row.leader} /> : <State tone="bad">{row.state}</State>),
  },
  { title: "In sync", cell: (row) => row.in_sync.join(", ") || <None /> },
  {
    title: "Out of sync",
    cell: (row) => row.replicas.filter((each) => !row.in_sync.includes(each)).join(", ") || <None />,
  },
  { title: "If one more replica fails", cell: (row) => <OneMoreFailure row={row} /> },
  inColumn,
  { title: "Stored", look: "number", cell: (row) => <Count of={row.held_messages} /> },
  { title: "Size", look: "number", cell: (row) => <StoredBytes row={row} /> },
  { title: "Next offset", look: "number", cell: (row) => <Count of={row.next_offset} /> },
];

const topicCharts = [charts.rates, { ...charts.lag, title: "Lag, summed over all groups" }, charts.dead];

function Whole({ row }: { row: Schema["TopicRow"] }) {
  const { topic } = row;
  const groups = useLive(at("/v1/groups", { topic }));
  const partitions = useLive(at("/v1/partitions", { topic, after: useQuery().after }));
  const more = groups.data?.next && (
    <a href={linkTo("groups", { topic })}>All {counted(groups.data.total, "group")} ›</a>
  );
  return (
    <>
      <Facts
        look="figures"
        of={{
          ...backlogFigures(row),
          "Acked/s": <Rate of={row.out_per_s} />,
          "Published/s": <Rate of={row.in_per_s} />,
          "Dead letters": <Count of={row.dead} />,
          ...undecidedFigure(row),
          "Stored messages": <Count of={row.held_messages} />,
          Size: <StoredBytes row={row} />,
        }}
      />
      {!lacks("look", { topic }) && (
        <History<Schema["SeriesPoint"]>
          name={topic}
          link={(given) => at("/v1/topics/{topic}/series", { topic, ...given })}
          specs={topicCharts}
        />
      )}
      <Card title="Groups" aside={more}>
        <When known={groups}>
          {({ items, missing }) => (
            <GroupTable rows={items} empty={missing.length > 0 ? <NotKnown /> : <NoGroups topic={topic} />} />
          )}
        </When>
      </Card>
      <Card title="Partitions" aside={<Health row={row} />}>
        <When known={partitions}>
          {({ items }) => <Table caption="Partitions" columns={columns} rows={items} isStale={isStale} />}
        </When>
        <Pages next={partitions.data?.next} />
      </Card>
      <div class="columns">
        <TopicSettings row={row} />
        <TopicRemoval topic={topic} />
      </div>
    </>
  );
}

export function Topic({ topic }: Names) {
  // By name, a topic stands before all whose names begin with its own.
  const known = useLive(at("/v1/topics", { match: `${topic}*`, sort: "name", limit: 1 }));
  const actions = (
    <>
      <a class="button" href={linkTo("messages", { topic })}>
        Messages
      </a>
      <a class="button" href={linkTo("transactions", { topic })}>
        Transactions
      </a>
      <a class="button" href={linkTo("publish", { topic })}>
        Publish
      </a>
    </>
  );
  const none = (
    <Empty commands={[command("topic create", [topic])]}>There is no such topic that you may see. To create it:</Empty>
  );
  const found = known.data?.items.find((row) => row.topic === topic);
  return (
    <Screen title={nameOf(found ?? { topic })} within={[["Topics", linkTo("topics")]]} actions={actions}>
      {found?.queue !== undefined && <p class="quiet">This AMQP queue is stored in the topic {topic}.</p>}
      <Missing of={known.data} />
      <When known={known}>{({ items: [row] }) => (row?.topic === topic ? <Whole row={row} /> : none)}</When>
    </Screen>
  );
}
