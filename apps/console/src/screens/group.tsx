// One group: is it my consumer or the broker, and when is it empty?
import { useState } from "preact/hooks";
import { linkTo, linkWith, change, useQuery, type Names } from "../data/address";
import { at, type Schema } from "../data/api";
import { useAsked, useLive } from "../data/live";
import { Chart } from "../parts/chart";
import {
  AsOf,
  backlogFigures,
  backlogColumns,
  Dead,
  EmptyIn,
  isStale,
  Missing,
  NotKnown,
  Rate,
  toTopic,
  Verbatim,
} from "../parts/figures";
import { Button } from "../parts/forms";
import { Card, Choice, Empty, Facts, Notice, Screen, When } from "../parts/layout";
import { Pages, Save, Table, type Column } from "../parts/table";
import { Command, Count, Foreign, MessageLink, msOf, None, State, Time, type Tone } from "../parts/text";
import { command } from "../text/foreign";
import { counted, number, rate, span } from "../text/units";
import { GroupSettings } from "./group_settings";

type Row = Schema["GroupRow"];
type Finding = Schema["GroupFinding"];

/** Whose turn it is. */
const causes: Record<Finding["cause"], [Tone, string]> = {
  nothing: ["good", "Nothing is stuck"],
  "no-leader": ["bad", "The broker"],
  "waits-for-replicas": ["bad", "The broker"],
  "no-consumer": ["warning", "No consumer"],
  "consumers-hold": ["warning", "A consumer"],
  fails: ["warning", "Attempts fail"],
  "behind-key": ["plain", "The order of keys"],
  "waits-for-time": ["plain", "Not due yet"],
  "held-back": ["warning", "A limit"],
  slow: ["plain", "The consumers’ pace"],
};
const findingsMax = 20;

type Holder = Schema["GroupHolder"] & { place: string };
const holderColumns: Column<Holder>[] = [
  {
    title: "Consumer",
    cell: (row) => (
      <>
        <Foreign text={row.consumer} /> {row.silent && <span class="badge">silent</span>}
      </>
    ),
  },
  { title: "Holds", look: "number", cell: (row) => <Count of={row.held} /> },
  {
    title: "First",
    cell: (row) => (row.first === null ? <None>{row.place}</None> : <MessageLink id={`${row.place}/${row.first}`} />),
  },
  { title: "Since", cell: (row) => <Time at={row.since} age /> },
  { title: "Lease ends", cell: (row) => <Time at={row.until} /> },
  { title: "Last settled", cell: (row) => <Time at={row.settled} /> },
];

function Findings({ all }: { all: Finding[] }) {
  const stuck = all.filter((each) => each.cause !== "nothing");
  const shown = stuck.slice(0, findingsMax);
  const holders = all.flatMap(({ topic, partition, consumers }) =>
    consumers.map((each) => ({ ...each, place: `${topic}/${partition}` })),
  );
  return (
    <>
      {stuck.length === 0 && (
        <p class="large">
          <State tone="good">{causes.nothing[1]}</State>
        </p>
      )}
      <ul class="list">
        {shown.map(({ partition, cause, says, first }) => (
          <li>
            <span class="lead quiet">Partition {partition}</span>
            <span class="cause">
              <State tone={causes[cause][0]}>{causes[cause][1]}</State>
            </span>
            <p class="grows">
              <Verbatim text={says} />{" "}
              {first && (
                <>
                  First: <MessageLink id={first} />
                </>
              )}
            </p>
          </li>
        ))}
      </ul>
      {stuck.length > shown.length && (
        <p class="quiet">And {counted(stuck.length - shown.length, "partition")} more.</p>
      )}
      {shown.map(
        ({ cause, command }, at) =>
          command && shown.findIndex((each) => each.cause === cause) === at && <Command line={command} />,
      )}
      <Table
        caption="Who holds what"
        columns={holderColumns}
        rows={holders.sort((one, other) => other.held - one.held).slice(0, 100)}
      />
    </>
  );
}

/** This asks the leaders. So it is asked again only on request, and when the board tells of another situation. */
function Why({ row }: { row: Row }) {
  const [asked, ask] = useState(0);
  const { topic, group } = row;
  const round = [asked, row.consumers > 0, row.ready + row.leased + row.delayed > 0, row.held_back, row.stale].join();
  const known = useAsked(at("/v1/topics/{topic}/groups/{group}/why", { topic, group }), { round });
  const aside = (
    <>
      {known.at && (
        <None>
          as of <Time at={known.at} />
        </None>
      )}
      <Button onClick={() => ask(asked + 1)}>Ask again</Button>
    </>
  );
  return (
    <Card title="Why" aside={aside}>
      <When known={known}>{({ items }) => <Findings all={items} />}</When>
    </Card>
  );
}

type Point = Schema["SeriesPoint"];
const pointColumns: Column<Point>[] = [
  {
    title: "Time",
    cell: (point) => (
      <>
        <Time at={point.at} /> {!point.whole && <span class="badge">partial</span>}
      </>
    ),
  },
  { title: "Waiting", look: "number", cell: (point) => <Count of={point.ready} /> },
  { title: "Oldest", look: "number", cell: (point) => span(point.oldest_s * 1000) },
  { title: "Out/s", look: "number", cell: (point) => <Rate of={point.out_per_s} /> },
  { title: "In/s", look: "number", cell: (point) => <Rate of={point.in_per_s} /> },
  { title: "Dead", look: "number", cell: (point) => <Count of={point.dead} /> },
];

function Charts({ series: { items, step_s } }: { series: Schema["GroupSeries"] }) {
  const step = step_s * 1000;
  // No line crosses a time without figures, or one that lacks a partition.
  const points = items.flatMap((point, at) => {
    const ms = msOf(point.at);
    const follows = ms - msOf(items[at - 1]?.at ?? ms) < 2 * step;
    return [...(follows ? [] : [{ ms: ms - step, point: undefined }]), { ms, point: point.whole ? point : undefined }];
  });
  const times = points.map((each) => each.ms);
  const line = (label: string, name: "ready" | "oldest_s" | "in_per_s" | "out_per_s") => ({
    label,
    values: points.map(({ point }) => point?.[name] ?? null),
  });
  return (
    <div class="columns">
      <Chart title="Waiting messages" times={times} lines={[line("waiting", "ready")]} words={number} />
      <Chart
        title="Age of the oldest"
        times={times}
        lines={[line("oldest", "oldest_s")]}
        words={(seconds) => (seconds ? span(seconds * 1000) : "0")}
      />
      <Chart
        title="Messages a second"
        times={times}
        lines={[line("in", "in_per_s"), line("out", "out_per_s")]}
        words={rate}
      />
    </div>
  );
}

function Lag({ row: { topic, group } }: { row: Row }) {
  const { span = "1h", table } = useQuery();
  const link = (format?: "csv") => at("/v1/topics/{topic}/groups/{group}/series", { topic, group, span, format });
  const spans = ["10m", "1h", "24h", "48h"].map((each) => [each, linkWith({ span: each })] as const);
  return (
    <Card title="Lag over time" aside={<Choice label="How far back" of={spans} chosen={span} />}>
      <When known={useLive(link())}>
        {(series) => (
          <>
            {!series.kept && <Notice>A node has no room for this group’s history: raise http.series-bytes.</Notice>}
            {series.items.length === 0 ? (
              <Empty>There is no point yet. One comes every {series.step_s} s.</Empty>
            ) : (
              <Charts series={series} />
            )}
            {series.items.some((point) => !point.whole) && (
              <p class="quiet">Times at which a partition’s figures are lacking are gaps; the table has the rest.</p>
            )}
            <details open={Boolean(table)} onToggle={(event) => change({ table: event.currentTarget.open || null })}>
              <summary>The same as a table</summary>
              {table && (
                <div class="stack">
                  <p class="row end">
                    <Save link={link("csv")} name={`${group}-lag.csv`} />
                  </p>
                  <Table caption="Lag over time" columns={pointColumns} rows={[...series.items].reverse()} />
                </div>
              )}
            </details>
          </>
        )}
      </When>
    </Card>
  );
}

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
    { title: "Leader", cell: (row) => (row.leader ? `node ${row.leader}` : <None />) },
    ...backlogColumns,
    { title: "With consumers", look: "number", cell: (row) => <Count of={row.leased} /> },
    { title: "Delayed", look: "number", cell: (row) => <Count of={row.delayed} /> },
    { title: "Dead", look: "number", cell: (row) => <Count of={row.dead} /> },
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

const Whole = ({ row }: { row: Row }) => (
  <>
    <Facts
      look="figures"
      of={{
        ...backlogFigures(row),
        "Empty in": <EmptyIn row={row} />,
        Consumers: <Count of={row.consumers} />,
        "With consumers": <Count of={row.leased} />,
        Delayed: <Count of={row.delayed} />,
        "Dead letters": <Dead row={row} />,
      }}
    />
    <Why row={row} />
    <Lag row={row} />
    <Partitions row={row} />
    <GroupSettings topic={row.topic} group={row.group} />
  </>
);

export function Group({ topic, group }: Names) {
  const known = useLive(at("/v1/groups", { topic, group }));
  const none = (
    <Empty commands={[command("consume", [topic], { group })]}>
      There is no such group that you may see. Its first consumer makes it:
    </Empty>
  );
  return (
    <Screen
      title={group}
      within={toTopic(topic)}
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
