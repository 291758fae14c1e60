// A topic's settings as `waybill topic describe` explains them, and changing them after a dry run.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { at, send, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { whyNot } from "../data/rights";
import { DurationField } from "../parts/duration_field";
import { Said } from "../parts/figures";
import { Button, Dialog, enteredIn, Field, numberIn, SelectField, useWork, type Entered } from "../parts/forms";
import { Card, Empty, Facts, Notice, Trouble, When } from "../parts/layout";
import { Table, type Column } from "../parts/table";
import { Foreign, Time } from "../parts/text";
import { counted } from "../text/units";

type Preview = Schema["SetTopicAnswer"];

const refreshMs = 5000;

const labels: Partial<Record<string, string>> = {
  partitions: "Partitions",
  replicas: "Replicas",
  keep: "Minimum retention",
  history: "History",
  retain_age: "Maximum age",
  retain_bytes: "Maximum size",
  trash: "Trash",
  compact: "Compaction",
  shared: "Shared",
  fetch_ignores_times: "Kafka ignores delays",
};
const named = (name: string, hint: string) => ({ name, label: `${labels[name]}: ${hint}` });

const Fields = () => (
  <div class="stack">
    <p>An empty field keeps its value, and 0 turns a limit off.</p>
    <Field {...named("partitions", "can only grow")} type="number" min={1} />
    <SelectField label="Break order: allow any number of partitions" name="break_order" of={["", "on"]} />
    <Field {...named("replicas", "of each partition")} type="number" min={1} />
    <SelectField label="Allow a single replica: it is lost with its node" name="allow_single_replica" of={["", "on"]} />
    <DurationField {...named("keep", "keep consumed messages for")} placeholder="such as 7d" />
    <DurationField {...named("history", "replay consumed messages for")} placeholder="such as 1d, or default" />
    <DurationField {...named("retain_age", "also of unread messages")} placeholder="such as 30d" />
    <Field {...named("retain_bytes", "of each partition")} placeholder="such as 10GB" />
    <DurationField {...named("trash", "keep what is discarded for")} placeholder="such as 12h, or default" />
    <SelectField {...named("compact", "remove a key’s older messages")} of={["", "on", "off"]} />
    <SelectField {...named("shared", "show an AMQP queue to Kafka’s clients")} of={["", "on", "off"]} />
    <SelectField {...named("fetch_ignores_times", "and expiry")} of={["", "on", "off"]} />
  </div>
);

function requestOf({ partitions, replicas, ...rest }: Entered) {
  const values = Object.entries(rest).map(([name, text]) => [name, text === "on" || (text !== "off" && text)] as const);
  return { partitions: numberIn(partitions), replicas: numberIn(replicas), ...Object.fromEntries(values) };
}

const changeColumns: Column<Preview["changes"][number]>[] = [
  { title: "Setting", cell: (row) => labels[row.setting] ?? row.setting },
  { title: "Now", cell: (row) => <Foreign text={row.from} /> },
  { title: "Afterwards", cell: (row) => <Foreign text={row.to} /> },
];

const Effects = ({ of }: { of: Preview }) => (
  <>
    <Table caption="Changes" columns={changeColumns} rows={of.changes} empty={<Empty>Nothing would change.</Empty>} />
    {of.warnings.map((each) => (
      <Notice>
        <Said text={each} />
      </Notice>
    ))}
  </>
);

/** The first step is a dry run, whose answer the second one shows. */
function Change({ topic, close, changed }: { topic: string; close: () => void; changed: () => void }) {
  const [preview, setPreview] = useState<Preview>();
  const work = useWork();
  const form = useRef<HTMLFormElement>(null);
  // The button that had the focus is gone.
  useLayoutEffect(
    () => form.current?.querySelector<HTMLElement>(preview ? "[role=status]" : "input")?.focus(),
    [preview],
  );
  const submit = (event: Event) => {
    const request = { ...requestOf(enteredIn(event)), dry_run: !preview };
    work.start(async () => {
      const answer = await send("patch", "/v1/topics/{topic}", { topic }, request);
      if (answer.dry_run) return setPreview(answer);
      changed();
      close();
    });
  };
  return (
    <Dialog title={`Settings of ${topic}`} close={close}>
      <form class="stack" onSubmit={submit} ref={form}>
        <div hidden={Boolean(preview)}>
          <Fields />
        </div>
        <div class="stack" role="status" tabIndex={-1}>
          {preview && <Effects of={preview} />}
        </div>
        <Trouble problem={work.problem} />
        <div class="row end" key={Boolean(preview)}>
          <Button onClick={preview ? () => setPreview(undefined) : close}>{preview ? "Back" : "Cancel"}</Button>
          <Button look="main">{preview ? "Change" : "Review"}</Button>
        </div>
      </form>
    </Dialog>
  );
}

const notes = (all: string[]) =>
  all.length > 0 &&
  all.map((each) => (
    <p>
      <Said text={each} />
    </p>
  ));

function Described({ of }: { of: Schema["TopicDescription"] }) {
  const configs = Object.entries(of.kafka_configs).map(([name, value]) => `${name}=${value}`);
  return (
    <Facts
      of={{
        Created: <Time at={of.created} />,
        Replication: `${counted(of.replicas, "replica")}, durability ${of.durability}`,
        Partitioner: of.partitioner,
        "Kafka’s consumers": of.fetch_ignores_times && "ignore delays and expiry",
        "Kafka configs": configs.length > 0 && <Foreign text={configs.join(" ")} most={4096} />,
        Retention: notes(of.retention_notes),
        Compaction: notes(of.compaction_notes),
      }}
    />
  );
}

export function TopicSettings({ row }: { row: Schema["TopicRow"] }) {
  const { topic } = row;
  const [isOpen, open] = useState(false);
  const [changes, setChanges] = useState(0);
  // This asks the leaders, so it is repeated only for what the list's row does not show.
  const known = useAsked(at("/v1/topics/{topic}", { topic }), {
    round: JSON.stringify([changes, row.retention, row.kafka_configs, row.replicas, row.partitions.length]),
    againMs: (described) => described.compaction_notes.length > 0 && refreshMs,
  });
  const action = (
    <Button whyNot={whyNot("manage", { topic })} onClick={() => open(true)}>
      Change …
    </Button>
  );
  return (
    <Card title="Settings" aside={action}>
      <When known={known}>{(described) => <Described of={described} />}</When>
      {isOpen && <Change topic={topic} close={() => open(false)} changed={() => setChanges(changes + 1)} />}
    </Card>
  );
}
