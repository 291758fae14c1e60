// What was purged, deleted or has expired, and can still be brought back?
import { useState } from "preact/hooks";
import { at, send, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { whyNot } from "../data/rights";
import { Said } from "../parts/figures";
import { DryRun } from "../parts/forecast";
import { Action, Field, type Entered } from "../parts/forms";
import { Empty, Notice, Screen, When } from "../parts/layout";
import { Table, type Column } from "../parts/table";
import { Count, Foreign, None, State, Time } from "../parts/text";
import { restore, withdrawUndo } from "../parts/undo";
import { counted } from "../text/units";

type Row = Schema["TrashItem"];

const refreshMs = 5000;
const shownMost = 200;

function Choices({ row, changed }: { row: Row; changed: (words: string) => void }) {
  const { topic, item, partition, group } = row;
  const name = row.queue ?? topic;
  const mayNot = whyNot("manage", { topic });
  const bringBack = async ({ to }: Entered) => {
    const { messages, missing } = await restore(row, to);
    changed([`Item ${item} of ${name}: ${counted(messages, "message")} restored.`, ...missing].join(" "));
  };
  const empty = async () => {
    const { emptied } = await send("delete", "/v1/topics/{topic}/trash", { topic, confirm: topic });
    withdrawUndo(topic);
    changed(`${counted(emptied, "item")} of ${name} permanently deleted.`);
  };
  return (
    <div class="row">
      <Action
        label="Restore"
        title={`Restore item ${item} of ${name}`}
        verb="Restore"
        whyNot={mayNot && row.kind === "dead-letters" ? whyNot("consume", { topic, group: group ?? "" }) : mayNot}
        run={bringBack}
      >
        <DryRun ask={() => send("post", "/v1/topics/{topic}/trash/restore", { topic }, { item, dry_run: true })}>
          {({ restored, dead_letters, warnings, missing }) => (
            <>
              <p>
                This brings back {["messages", "dead-letters"].includes(row.kind) || `the ${row.kind}, with `}
                {counted(restored, "message")} and {counted(dead_letters, "dead letter")}.
              </p>
              {[...warnings, ...missing].map((each) => (
                <Notice>
                  <Said text={each} />
                </Notice>
              ))}
            </>
          )}
        </DryRun>
        <Field label={partition === null ? "Another name (optional)" : "To another topic (optional)"} name="to" />
      </Action>
      <Action
        label="Empty"
        title={`Empty the trash of ${name}`}
        verb="Delete permanently"
        confirm={name}
        whyNot={mayNot}
        run={empty}
      >
        <p>
          All items of <Foreign text={name} /> are deleted, not only this one. This cannot be undone.
        </p>
      </Action>
    </div>
  );
}

/** A queue has one partition, and is named as it was declared. */
function originOf({ topic, queue, vhost, partition }: Row): string {
  if (queue) return vhost === "/" ? queue : `${queue} in ${vhost}`;
  return partition === null ? topic : `${topic}/${partition}`;
}

const columnsOf = (changed: (words: string) => void): Column<Row>[] => [
  { title: "From", cell: (row) => <Foreign text={originOf(row)} /> },
  { title: "What", cell: (row) => row.kind.replace("-", " ") },
  { title: "Group", cell: (row) => row.group ?? <None /> },
  { title: "Messages", look: "number", cell: (row) => <Count of={row.messages} /> },
  { title: "Dead letters", look: "number", cell: (row) => <Count of={row.dead_letters} /> },
  {
    title: "Cause",
    cell: (row) => (
      <>
        {row.cause}
        <p class="quiet cause-text">{row.explanation}</p>
      </>
    ),
  },
  { title: "By", cell: (row) => (row.by ? <Foreign text={row.by} /> : <None />) },
  { title: "Discarded", cell: (row) => <Time at={row.discarded} /> },
  { title: "Kept until", cell: (row) => <Time at={row.until} /> },
  { title: "Actions", cell: (row) => <Choices row={row} changed={changed} /> },
];

export function Trash() {
  const [lastChange, setLastChange] = useState<string>();
  const known = useAsked(at("/v1/trash", {}), { round: lastChange, againMs: () => refreshMs });
  return (
    <Screen title="Trash">
      <div class="card">
        <p role="status">
          {lastChange && (
            <State tone="good">
              <Foreign text={lastChange} />
            </State>
          )}
        </p>
        <When known={known}>
          {({ items, missing }) => (
            <>
              {missing.slice(0, 5).map(({ topic, partition, detail }) => (
                <Notice>
                  The trash of {topic}/{partition} is not listed. <Said text={detail} />
                </Notice>
              ))}
              {items.length > shownMost && <Notice>Only the newest {shownMost} items are shown.</Notice>}
              <Table
                caption="Trash"
                columns={columnsOf(setLastChange)}
                rows={items.slice(0, shownMost)}
                keyOf={(row) => `${row.topic} ${row.item}`}
                empty={<Empty>The trash is empty. What is purged, deleted or expires can be restored from here.</Empty>}
              />
            </>
          )}
        </When>
      </div>
    </Screen>
  );
}
