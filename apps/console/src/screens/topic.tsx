// One topic: who leads, and what would one more failure do?
import { linkTo, useQuery, type Names } from "../data/address";
import { at, send, type Schema } from "../data/api";
import { useAsked, useLive } from "../data/live";
import { lacks, whyNot } from "../data/rights";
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
import { Action, Field, numberIn, SelectField, type Entered } from "../parts/forms";
import { charts, History } from "../parts/history";
import { Card, Empty, Facts, Screen, When } from "../parts/layout";
import { Pages, Table, type Column } from "../parts/table";
import { Count, Foreign, None, Size, State, Time } from "../parts/text";
import { command } from "../text/foreign";
import { counted, span } from "../text/units";
import { TopicRemoval } from "./topic_removal";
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

function HistoryReach({ topic, period }: { topic: string; period: number }) {
  const known = useAsked(at("/v1/topics/{topic}", { topic }), { round: 0 });
  const all = known.data?.partitions.map((each) => each.history) ?? [];
  const since = all.flatMap((each) => (each.since ? [each.since] : [])).sort()[0];
  return (
    <>
      <p>{span(period)}, as far as the disk allows</p>
      {since && (
        <p>
          reaches back to <Time at={since} />
        </p>
      )}
      {all.some((each) => each.cut) && <State tone="bad">shortened for lack of space</State>}
    </>
  );
}

function consumedUntil({ retention, history_ms }: Schema["TopicRow"], isCompacted: boolean) {
  if (isCompacted && retention.age_ms === 0) return "when their key has a later one";
  const due =
    retention.keep_ms > 0 ? `when they are ${span(retention.keep_ms)} old` : "when every group is done with them";
  return history_ms > retention.keep_ms ? `${due}, unless history has them` : due;
}

function Settings({ row }: { row: Schema["TopicRow"] }) {
  const { topic, retention } = row;
  const configs = Object.entries(row.kafka_configs).map(([name, value]) => `${name}=${value}`);
  const isCompacted = !!row.kafka_configs["cleanup.policy"]?.includes("compact");
  const change = ({ partitions, replicas, compact, shared, times, ...rest }: Entered) =>
    send(
      "patch",
      "/v1/topics/{topic}",
      { topic },
      {
        partitions: numberIn(partitions),
        replicas: numberIn(replicas),
        compact: compact ? compact === "on" : undefined,
        shared: shared ? shared === "yes" : undefined,
        fetch_ignores_times: times ? times === "ignore" : undefined,
        ...rest,
      },
    );
  const action = (
    <Action
      label="Change"
      title={`Settings of ${topic}`}
      verb="Change"
      whyNot={whyNot("manage", { topic })}
      run={change}
    >
      <p>An empty field keeps its value, and 0 turns a limit off. The maximums also delete unconsumed messages.</p>
      <Field label="Partitions: can only grow" name="partitions" type="number" min={1} />
      {isCompacted && <p>A compacted topic can grow only while it is empty.</p>}
      <Field label="Replicas" name="replicas" type="number" min={1} />
      <Field label="Minimum retention: keep consumed messages for" name="keep" placeholder="such as 7d" />
      <Field label="History: replay consumed messages for" name="history" placeholder="such as 1d, or default" />
      <Field label="Maximum age" name="retain_age" placeholder="such as 30d" />
      <Field label="Maximum size of each partition" name="retain_bytes" placeholder="such as 10GB" />
      <Field label="Keep what is discarded in the trash for" name="trash" placeholder="such as 12h, or default" />
      <SelectField label="Compaction: remove a key’s older messages for good" name="compact" of={["", "on", "off"]} />
      <SelectField label="If it is an AMQP queue: shared with Kafka’s clients" name="shared" of={["", "yes", "no"]} />
      <SelectField label="Delays and expiry, for Kafka’s consumers" name="times" of={["", "apply", "ignore"]} />
    </Action>
  );
  return (
    <Card title="Settings" aside={action}>
      <Facts
        of={{
          Created: <Time at={row.created} />,
          Replication: `${counted(row.replicas, "replica")}, durability ${row.durability}`,
          Partitioner: row.partitioner,
          "Kafka’s consumers": row.fetch_ignores_times && "ignore delays and expiry",
          "Kafka configs": configs.length > 0 && <Foreign text={configs.join(" ")} most={4096} />,
          Compaction: isCompacted && "keeps each key’s last message",
          "Consumed messages are deleted": consumedUntil(row, isCompacted),
          History: row.history_ms > 0 ? <HistoryReach topic={topic} period={row.history_ms} /> : "none",
          Trash: retention.trash_ms !== undefined && (retention.trash_ms > 0 ? span(retention.trash_ms) : "none"),
          "Unconsumed messages are deleted": (
            <>
              {retention.age_ms > 0 && <p>when they are {span(retention.age_ms)} old</p>}
              {retention.bytes > 0 && (
                <p>
                  when a partition exceeds <Size bytes={retention.bytes} />
                </p>
              )}
              {retention.age_ms + retention.bytes === 0 && "never"}
            </>
          ),
        }}
      />
    </Card>
  );
}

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
        <Settings row={row} />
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
