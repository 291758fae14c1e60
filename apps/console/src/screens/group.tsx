// One group: is it my consumer or the broker, and when is it empty?
import { useEffect } from "preact/hooks";
import { go, linkTo, useQuery, type Names } from "../data/address";
import { at, type Schema } from "../data/api";
import { useAsked, useLive } from "../data/live";
import {
  AsOf,
  backlogFigures,
  backlogColumns,
  Dead,
  EmptyIn,
  isStale,
  Missing,
  NodeLink,
  NotKnown,
  Rate,
  useTopicCrumbs,
  undecidedFigure,
} from "../parts/figures";
import { charts, History } from "../parts/history";
import { Card, Empty, Facts, Screen, When } from "../parts/layout";
import { Pages, Table, type Column } from "../parts/table";
import { Count, Foreign, None } from "../parts/text";
import { command } from "../text/foreign";
import { GroupConsumers } from "./clients";
import { Diagnosis } from "./diagnosis";
import { GroupSettings } from "./group_settings";
import { GroupState, KafkaMembers, KafkaPartitions } from "./kafka_group";

type Row = Schema["GroupRow"];

function Partitions({ row: { topic, group } }: { row: Row }) {
  const known = useLive(at("/v1/partitions", { topic, after: useQuery().after }));
  const rows = (known.data?.items ?? []).flatMap(({ backlog, ...partition }) =>
    backlog.filter((each) => each.group === group).map((each) => ({ ...partition, ...each })),
  );
  const columns: Column<(typeof rows)[number]>[] = [
    {
      title: "Partition",
      cell: (row) => (
        <>
          {topic}/{row.partition} <AsOf row={row} />
        </>
      ),
    },
    { title: "Leader", cell: (row) => (row.leader ? <NodeLink node={row.leader} /> : <None />) },
    ...backlogColumns,
    { title: "Unacked", look: "number", cell: (row) => <Count of={row.leased} /> },
    { title: "Delayed", look: "number", cell: (row) => <Count of={row.delayed} /> },
    { title: "Dead letters", look: "number", cell: (row) => <Count of={row.dead} /> },
  ];
  return (
    <Card title="Partitions">
      <When known={known}>
        {() => <Table caption="The group in each partition" columns={columns} rows={rows} isStale={isStale} />}
      </When>
      <Pages next={known.data?.next} />
    </Card>
  );
}

export const GroupHistory = ({ row, name }: { row: Row; name: string }) => (
  <History<Schema["SeriesPoint"]>
    name={name}
    link={(given) => at("/v1/topics/{topic}/groups/{group}/series", { topic: row.topic, group: row.group, ...given })}
    specs={[charts.lag, charts.oldest, charts.rates]}
  />
);

const OfKafka = ({ row, kafka }: { row: Row; kafka: Schema["KafkaGroup"] }) => (
  <>
    <Facts
      look="figures"
      of={{
        State: <GroupState of={kafka} />,
        Members: <Count of={row.consumers} />,
        ...backlogFigures(row),
        "Committed/s": <Rate of={row.out_per_s} />,
        "Time to drain": <EmptyIn row={row} />,
        "Dead letters": row.dead > 0 && <Dead row={row} />,
        ...undecidedFigure(row),
      }}
    />
    {row.kafka_id && (
      <p class="quiet">
        Its name in grants and metrics is <Foreign text={row.group} />.
      </p>
    )}
    <Diagnosis row={row} />
    <KafkaPartitions group={kafka} />
    <KafkaMembers group={kafka} />
    <GroupHistory row={row} name={row.group} />
  </>
);

const WithLeases = ({ row }: { row: Row }) => (
  <>
    <Facts
      look="figures"
      of={{
        ...backlogFigures(row),
        "Time to drain": <EmptyIn row={row} />,
        Unacked: <Count of={row.leased} />,
        Consumers: <Count of={row.consumers} />,
        Delayed: <Count of={row.delayed} />,
        "Dead letters": <Dead row={row} />,
        Filtered: row.filtered > 0 && <Count of={row.filtered} />,
        ...undecidedFigure(row),
        "Rolled back": row.rolled_back > 0 && <Count of={row.rolled_back} />,
      }}
    />
    <Diagnosis row={row} />
    <GroupHistory row={row} name={row.group} />
    <GroupConsumers topic={row.topic} group={row.group} />
    <Partitions row={row} />
  </>
);

/** Goes on to the queue's own screen if this is the group of an AMQP queue. */
function useQueueScreen({ topic, group, queue = topic, vhost = "/" }: Row) {
  const { data } = useAsked(group === "queue" ? at("/v1/amqp/queues", { vhost }) : undefined);
  const isQueue = data?.items.some((each) => each.topic === topic);
  useEffect(
    () => void (isQueue && go(linkTo("queue", { name: queue, vhost }), "replaceState")),
    [isQueue, queue, vhost],
  );
}

function Whole({ row }: { row: Row }) {
  const { topic, group } = row;
  useQueueScreen(row);
  // Only Kafka's groups are asked for again, because that takes the leaders' time.
  const { data } = useAsked(at("/v1/topics/{topic}/groups/{group}", { topic, group }), {
    againMs: (known) => !!known.kafka && 2000,
  });
  return (
    <>
      {data?.kafka ? <OfKafka row={row} kafka={data.kafka} /> : <WithLeases row={row} />}
      <GroupSettings topic={topic} group={group} name={row.kafka_id ?? group} />
    </>
  );
}

export function Group({ topic, group }: Names) {
  const known = useLive(at("/v1/groups", { topic, group }));
  const none = (
    <Empty commands={[command("consume", [topic], { group })]}>
      There is no such group that you may see. A consumer creates it:
    </Empty>
  );
  return (
    <Screen
      title={known.data?.items.find((row) => row.group === group)?.kafka_id ?? group}
      within={useTopicCrumbs(topic)}
      actions={
        <a class="button" href={linkTo("messages", { topic })}>
          Messages
        </a>
      }
    >
      <Missing of={known.data} />
      <When known={known}>
        {({ items: [row], missing }) => (row ? <Whole row={row} /> : missing.length > 0 ? <NotKnown /> : none)}
      </When>
    </Screen>
  );
}
