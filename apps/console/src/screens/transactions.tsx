// Which prepared messages wait for a decision, and for how long? A person can decide one here.
import { useState } from "preact/hooks";
import { useQuery, type Names } from "../data/address";
import { at, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { Decisions, Producer, TransactionId } from "../parts/decisions";
import { Said, useTopicCrumbs } from "../parts/figures";
import { Filter } from "../parts/forms";
import { Empty, Notice, Screen, When } from "../parts/layout";
import { Pages, Save, Table, type Column } from "../parts/table";
import { MessageLink, State, Time } from "../parts/text";
import { span } from "../text/units";

type Row = Schema["Transaction"];

const refreshMs = 5000;

const columnsOf = (decided: (words: string) => void): Column<Row>[] => [
  { title: "Message", cell: (row) => <MessageLink id={row.message} /> },
  { title: "Transaction", look: "wide", cell: (row) => <TransactionId of={row.transaction} /> },
  { title: "Producer", look: "wide", cell: (row) => <Producer of={row.transaction} /> },
  { title: "Prepared", cell: (row) => <Time at={row.prepared} /> },
  { title: "Age", look: "number", cell: (row) => span(row.age_ms) },
  { title: "Decision", cell: (row) => <Decisions of={row.transaction} decided={decided} /> },
];

export function Transactions({ topic }: Names) {
  const { group, after } = useQuery();
  const [lastDecision, setLastDecision] = useState<string>();
  const link = (given: { after?: string; format?: "csv" }) =>
    at("/v1/topics/{topic}/transactions", { topic, group, ...given });
  const known = useAsked(link({ after }), { round: lastDecision, againMs: () => refreshMs });
  return (
    <Screen
      title="Undecided transactions"
      within={useTopicCrumbs(topic)}
      actions={known.data && <Save link={link({ format: "csv" })} name={`${topic}-transactions.csv`} />}
    >
      <div class="card">
        <div class="row fields">
          <Filter name="group" label="Producer group" />
          <span role="status">{lastDecision && <State tone="good">{lastDecision}</State>}</span>
        </div>
        <When known={known}>
          {({ items, missing }) => (
            <>
              {missing.map(({ partition, detail }) => (
                <Notice>
                  Partition {partition} is unavailable. <Said text={detail} />
                </Notice>
              ))}
              <Table
                caption="Undecided transactions"
                columns={columnsOf(setLastDecision)}
                rows={items}
                keyOf={(row) => row.receipt}
                empty={
                  <Empty>No undecided transaction was found. Without the grant “monitor”, you see only your own.</Empty>
                }
              />
            </>
          )}
        </When>
        <Pages next={known.data?.next} />
      </div>
    </Screen>
  );
}
