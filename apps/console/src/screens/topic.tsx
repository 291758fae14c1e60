// One topic: who leads, and what would one more failure do?
import { useState } from "preact/hooks";
import { go, linkTo, useQuery, type Names } from "../data/address";
import { at, send, type Schema } from "../data/api";
import { useLive } from "../data/live";
import { whyNot } from "../data/rights";
import {
  AsOf,
  backlogFigures,
  GroupTable,
  inColumn,
  isStale,
  Missing,
  NoGroups,
  NotKnown,
  Rate,
  Said,
} from "../parts/figures";
import { Action, Field, numberIn, type Entered } from "../parts/forms";
import { Card, Empty, Facts, Screen, When } from "../parts/layout";
import { Pages, Table, type Column } from "../parts/table";
import { Count, None, Size, State, Time } from "../parts/text";
import { command } from "../text/foreign";
import { counted, span } from "../text/units";
import { Health } from "./topics";

type Partition = Schema["PartitionRow"];

function OneMoreFailure({ row }: { row: Partition }) {
  if (row.state !== "leading" || row.waiting)
    return <State tone="bad">It confirms nothing now. {row.detail && <Said text={row.detail} />}</State>;
  if (row.in_sync.length > row.min_in_sync) return <State tone="good">it goes on</State>;
  return <State tone="warning">{row.in_sync.length > 1 ? "confirms would wait" : "it would not be served"}</State>;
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
    cell: (row) => (row.state === "leading" ? `node ${row.leader}` : <State tone="bad">{row.state}</State>),
  },
  { title: "In sync", cell: (row) => row.in_sync.join(", ") || <None /> },
  {
    title: "Out of sync",
    cell: (row) => row.replicas.filter((each) => !row.in_sync.includes(each)).join(", ") || <None />,
  },
  { title: "With one more failure", cell: (row) => <OneMoreFailure row={row} /> },
  inColumn,
  { title: "Held", look: "number", cell: (row) => <Count of={row.held_messages} /> },
  { title: "Next offset", look: "number", cell: (row) => <Count of={row.next_offset} /> },
];

function Settings({ row }: { row: Schema["TopicRow"] }) {
  const { topic, retention } = row;
  const change = ({ replicas, ...rest }: Entered) =>
    send("patch", "/v1/topics/{topic}", { topic }, { replicas: numberIn(replicas), ...rest });
  const action = (
    <Action
      label="Change"
      title={`Settings of ${topic}`}
      verb="Change"
      whyNot={whyNot("manage", { topic })}
      run={change}
    >
      <p>An empty field stays as it is; 0 switches a limit off. The last two drop messages that no group has read.</p>
      <Field label="Replicas" name="replicas" type="number" min={1} />
      <Field label="Keep settled messages for" name="keep" placeholder="such as 7d" />
      <Field label="Drop messages older than" name="retain_age" placeholder="such as 30d" />
      <Field label="Drop the oldest beyond" name="retain_bytes" placeholder="such as 10GB" />
    </Action>
  );
  return (
    <Card title="Settings" aside={action}>
      <Facts
        of={{
          Created: <Time at={row.created} />,
          Copies: `${counted(row.replicas, "replica")}, durability ${row.durability}`,
          "Settled messages go":
            retention.keep_ms > 0
              ? `when they are ${span(retention.keep_ms)} old`
              : "when every group has settled them",
          "Unread messages go": (
            <>
              {retention.age_ms > 0 && <p>when they are {span(retention.age_ms)} old</p>}
              {retention.bytes > 0 && (
                <p>
                  with <Size bytes={retention.bytes} /> behind them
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

function Final({ topic }: { topic: string }) {
  const [purged, setPurged] = useState<number>();
  const asked = { confirm: topic, whyNot: whyNot("manage", { topic }) };
  const purge = async ({ confirm }: Entered) =>
    setPurged((await send("post", "/v1/topics/{topic}/purge", { topic, confirm }, {})).purged);
  const remove = ({ confirm }: Entered) =>
    send("delete", "/v1/topics/{topic}", { topic, confirm }).then(() => go(linkTo("topics")));
  return (
    <Card title="For good">
      <ul class="list">
        <li>
          <span class="grows" role="status">
            {purged === undefined ? (
              "The messages go; the topic and its groups stay."
            ) : (
              <State tone="good">{counted(purged, "message")} purged.</State>
            )}
          </span>
          <Action
            label="Purge"
            look="emptying"
            title={`Purge the messages of ${topic}`}
            verb="Purge the messages"
            run={purge}
            {...asked}
          >
            <p>No group will get the messages that wait now. The topic stays, and takes new ones.</p>
          </Action>
        </li>
        <li>
          <span class="grows">The topic goes, with all that it holds.</span>
          <Action
            label="Delete topic"
            title={`Delete the topic ${topic}`}
            verb="Delete the topic"
            run={remove}
            {...asked}
          >
            <p>Its messages, groups and dead letters go with it, on every node. Nothing brings them back.</p>
          </Action>
        </li>
      </ul>
    </Card>
  );
}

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
          "Out/s": <Rate of={row.out_per_s} />,
          "In/s": <Rate of={row.in_per_s} />,
          "Dead letters": <Count of={row.dead} />,
          Held: <Count of={row.held_messages} />,
        }}
      />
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
        <Final topic={topic} />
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
      <a class="button" href={linkTo("publish", { topic })}>
        Publish
      </a>
    </>
  );
  const none = (
    <Empty commands={[command("topic create", [topic])]}>There is no such topic that you may see. This makes it:</Empty>
  );
  return (
    <Screen title={topic} within={[["Topics", linkTo("topics")]]} actions={actions}>
      <Missing of={known.data} />
      <When known={known}>{({ items: [row] }) => (row?.topic === topic ? <Whole row={row} /> : none)}</When>
    </Screen>
  );
}
