// One AMQP queue: its counts, what is routed to it, and where its settings come from.
import { useState } from "preact/hooks";
import { go, linkTo, useQuery } from "../data/address";
import { at, send, type Schema } from "../data/api";
import { useAsked, useLive } from "../data/live";
import { whyMissing, whyNot } from "../data/rights";
import { Optional, tableText } from "../parts/amqp";
import { AsOf, Dead, EmptyIn, Missing, Rate, Waited } from "../parts/figures";
import { Forecast } from "../parts/forecast";
import { Action } from "../parts/forms";
import { Card, Empty, Facts, Screen, When } from "../parts/layout";
import { Table, type Column } from "../parts/table";
import { Count, Foreign, None } from "../parts/text";
import { offerUndo } from "../parts/undo";
import { GroupConsumers } from "./clients";
import { Diagnosis } from "./diagnosis";
import { GroupHistory } from "./group";
import { Policy } from "./group_settings";

type Details = Schema["AmqpQueueDetails"];
type Binding = Schema["AmqpBinding"];
type Changed = (answer: unknown) => void;

const group = "queue";

export const DeleteQueue = ({
  row: { name, vhost, topic, exclusive },
  changed,
}: {
  row: Omit<Schema["AmqpQueue"], "bindings">;
  changed: Changed;
}) => (
  <Action
    label="Delete"
    title="Delete the queue"
    verb="Delete the queue"
    confirm={name}
    whyNot={exclusive ? "An exclusive queue ends with its connection." : whyNot("manage", { topic })}
    run={async ({ confirm }) => {
      const done = await send("delete", "/v1/amqp/queues/{queue}", { queue: name, vhost, confirm });
      offerUndo(done);
      changed(done);
    }}
  >
    <Forecast ask={() => send("delete", "/v1/amqp/queues/{queue}", { queue: name, vhost, dry_run: true })} />
  </Action>
);

export function Unbind({ row, changed }: { row: Binding; changed: Changed }) {
  const { source, destination, destination_type, routing_key, vhost } = row;
  const body = { source, destination, destination_type, routing_key, arguments: row.arguments ?? {} };
  return (
    <Action
      label="Unbind"
      look="emptying"
      title="Delete the binding"
      verb="Unbind"
      whyNot={row.exclusive ? "Only its connection can unbind an exclusive queue." : whyMissing(row.missing_to_delete)}
      run={() => send("post", "/v1/amqp/unbind", { vhost }, body).then(changed)}
    >
      <p>
        <Foreign text={source} /> stops routing these messages to <Foreign text={destination} />. Those that match no
        other binding are dropped or returned.
      </p>
    </Action>
  );
}

const Counts = ({ row }: { row: Schema["GroupRow"] }) => (
  <Facts
    look="figures"
    of={{
      Ready: (
        <>
          <Count of={row.ready} /> <AsOf row={row} />
        </>
      ),
      Unacked: <Count of={row.leased} />,
      Delayed: row.delayed > 0 && <Count of={row.delayed} />,
      Consumers: <Count of={row.consumers} />,
      "Published/s": <Rate of={row.in_per_s} />,
      "Acked/s": <Rate of={row.out_per_s} />,
      Oldest: <Waited row={row} />,
      "Time to drain": <EmptyIn row={row} />,
      "Dead letters": <Dead row={row} />,
    }}
  />
);

function QueueBindings({ queue, changed }: { queue: Details; changed: Changed }) {
  const columns: Column<Binding>[] = [
    { title: "From exchange", cell: (row) => <Foreign text={row.source} /> },
    { title: "Routing key", cell: (row) => <Optional text={row.routing_key} /> },
    { title: "Arguments", cell: (row) => <Optional text={tableText(row.arguments)} /> },
    { title: "Action", look: "number", cell: (row) => <Unbind row={row} changed={changed} /> },
  ];
  return (
    <Card title="Bindings" aside={<a href={linkTo("bindings", { vhost: queue.vhost })}>All bindings ›</a>}>
      <Table caption="Bindings" columns={columns} rows={queue.bindings} keyOf={(row) => JSON.stringify(row)} />
      <p class="quiet">The default exchange reaches the queue by its name, without a binding.</p>
    </Card>
  );
}

const settingColumns: Column<Details["settings"][number]>[] = [
  { title: "Setting", cell: (row) => <Foreign text={row.name} /> },
  { title: "Value", cell: (row) => <Optional text={row.value} /> },
  { title: "From", cell: (row) => `the ${row.source}` },
];

const Declaration = ({ queue }: { queue: Details }) => (
  <Card title="Declaration">
    <Facts
      of={{
        Type: <Foreign text={queue.type} />,
        Features: [
          queue.durable ? "durable" : "transient",
          queue.exclusive && "exclusive",
          queue.auto_delete && "auto-delete",
        ]
          .filter(Boolean)
          .join(", "),
        Arguments: queue.arguments ? <Foreign text={queue.arguments} /> : "none",
        "Virtual host": <Foreign text={queue.vhost} />,
        Topic: !queue.exclusive && <a href={linkTo("topic", { topic: queue.topic })}>{queue.topic}</a>,
      }}
    />
    <Table caption="Settings from the arguments and the policy" columns={settingColumns} rows={queue.settings} />
  </Card>
);

function EffectivePolicy({ queue: { policies, vhost } }: { queue: Details }) {
  const [first, ...others] = policies;
  return (
    <Card title="Policy" aside={<a href={linkTo("policies", { vhost })}>All policies ›</a>}>
      {first ? (
        <Facts
          of={{
            Name: <Foreign text={first.policy} />,
            Definition: <Optional text={tableText(first.definition)} />,
            "Why it applies": (
              <Foreign
                text={`Its pattern ${first.pattern} matches the name, and it is for ${first.apply_to.replace("_", " ")}${first.apply_to === "all" ? " queues and exchanges" : ""}. ${others.length > 0 ? `With priority ${first.priority} it comes first; of equal priorities, the first name does.` : "No other policy matches."}`}
              />
            ),
            "Also matching": others.length > 0 && (
              <Foreign text={others.map((each) => `${each.policy} (priority ${each.priority})`).join(", ")} />
            ),
          }}
        />
      ) : (
        <Empty>No policy matches this queue’s name and type.</Empty>
      )}
    </Card>
  );
}

function Removal({ queue }: { queue: Details }) {
  const { name, topic, vhost } = queue;
  const purge = (dry_run: boolean) =>
    send("post", "/v1/topics/{topic}/purge", { topic, confirm: topic }, { group, dry_run });
  const isFixed = queue.exclusive || queue.type === "stream";
  return (
    <Card title="Danger zone">
      <ul class="list">
        <li>
          <span class="grows">Delete the ready and the delayed messages, and keep the queue.</span>
          <Action
            label="Purge"
            look="emptying"
            title="Purge the queue"
            verb="Purge the messages"
            confirm={name}
            whyNot={
              isFixed
                ? "A stream cannot be purged, and an exclusive queue only by its connection."
                : whyNot("manage", { topic })
            }
            run={() => purge(false).then(offerUndo)}
          >
            <Forecast ask={() => purge(true)} />
          </Action>
        </li>
        <li>
          <span class="grows">Delete the queue with its messages and bindings.</span>
          <DeleteQueue row={queue} changed={() => go(linkTo("queues", { vhost }))} />
        </li>
      </ul>
    </Card>
  );
}

function Whole({ queue, changed }: { queue: Details; changed: Changed }) {
  const { topic, name } = queue;
  // An exclusive queue may have no topic, so the list is searched instead of asking for that one.
  const known = useLive(
    queue.exclusive ? at("/v1/groups", { group, match: topic }) : at("/v1/groups", { group, topic }),
  ).data;
  const row = known?.items.find((each) => each.topic === topic);
  return (
    <>
      <Missing of={known} />
      {row && (
        <>
          <Counts row={row} />
          <Diagnosis row={row} />
          <GroupHistory row={row} name={name} />
          <GroupConsumers topic={topic} group={group} />
        </>
      )}
      {known && !row && (
        <p>
          <None>There are no counts for a stream, for a queue in memory, or without the grant to monitor it.</None>
        </p>
      )}
      <QueueBindings queue={queue} changed={changed} />
      <div class="columns">
        <Declaration queue={queue} />
        <EffectivePolicy queue={queue} />
      </div>
      <div class="columns">
        {row && <Policy key={JSON.stringify(queue.settings)} topic={topic} group={group} name={name} />}
        <Removal queue={queue} />
      </div>
    </>
  );
}

export function Queue() {
  const { name, vhost = "/" } = useQuery();
  const [round, changed] = useState<unknown>();
  const known = useAsked(name && at("/v1/amqp/queues/{queue}", { queue: name, vhost, check_grants: true }), {
    round,
    againMs: () => 5000,
  });
  const topic = known.data && !known.data.exclusive && known.data.topic;
  return (
    <Screen
      title={name ?? "Queue"}
      within={[[vhost === "/" ? "Queues" : `Queues in ${vhost}`, linkTo("queues", { vhost })]]}
      actions={
        topic && (
          <a class="button" href={linkTo("messages", { topic })}>
            Messages
          </a>
        )
      }
    >
      {name ? (
        <When known={known}>{(queue) => <Whole key={queue.topic} queue={queue} changed={changed} />}</When>
      ) : (
        <Empty>The address names no queue.</Empty>
      )}
    </Screen>
  );
}
