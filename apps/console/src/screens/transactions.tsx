// Which prepared messages wait for a decision, and for how long? A person can decide one here.
import { useState } from "preact/hooks";
import { useQuery, type Names } from "../data/address";
import { at, send, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { whyNot } from "../data/rights";
import { Bytes, bytesIn } from "../parts/bytes";
import { Said, useTopicCrumbs } from "../parts/figures";
import { Action, Filter } from "../parts/forms";
import { Empty, Facts, Notice, Screen, When } from "../parts/layout";
import { Pages, Save, Table, type Column } from "../parts/table";
import { Foreign, MessageLink, State, Time } from "../parts/text";
import { span } from "../text/units";

type Row = Schema["Transaction"];

const refreshMs = 5000;

/** Each message of this topic stands for a transaction across partitions. Their parts have it as their group. */
const homes = "waybill.transactions";

const wholeAdvice =
  "This decides a transaction in all of its partitions. Only one that is in doubt can be committed by hand.";
const partAdvice = "This decides a part of a transaction, which is possible only if the transaction itself is lost.";

const decisions = {
  commit: {
    label: "Commit",
    done: "committed",
    advice: "The groups get the message. Commit it only if the producer’s own transaction has committed.",
  },
  rollback: {
    label: "Roll back",
    done: "rolled back",
    advice: "No group ever gets the message. Roll it back only if the producer’s own transaction can no longer commit.",
  },
};

interface DecisionProps {
  topic: string;
  row: Row;
  kind: keyof typeof decisions;
  decided: (words: string) => void;
}

function Decision({ topic, row, kind, decided }: DecisionProps) {
  const { label, done } = decisions[kind];
  const across = topic === homes ? wholeAdvice : row.group === homes && partAdvice;
  const advice = across || decisions[kind].advice;
  const run = async () => {
    await send("post", `/v1/topics/{topic}/transactions/${kind}`, { topic }, { receipts: [row.receipt] });
    decided(`${row.message} is ${done}.`);
  };
  return (
    <Action
      label={label}
      title={`${label} ${row.message}`}
      verb={label}
      whyNot={whyNot(across ? "manage" : "publish", { topic })}
      run={run}
    >
      <Facts of={{ "Producer group": <Foreign text={row.group} />, Id: <Bytes of={bytesIn(row, "id")} /> }} />
      <p>{advice} The first decision wins, and cannot be undone.</p>
    </Action>
  );
}

function TransactionId({ row }: { row: Row }) {
  const anchor = row.group === homes && /^waybill\.transactions\/\d+\/\d+(?=@)/.exec(row.id ?? "")?.[0];
  return anchor ? <MessageLink id={anchor} /> : <Bytes of={bytesIn(row, "id")} />;
}

const columnsOf = (topic: string, decided: DecisionProps["decided"]): Column<Row>[] => [
  { title: "Message", cell: (row) => <MessageLink id={row.message} /> },
  { title: "Producer group", cell: (row) => <Foreign text={row.group} /> },
  { title: "Id", look: "wide", cell: (row) => <TransactionId row={row} /> },
  { title: "User", cell: (row) => <Foreign text={row.user} /> },
  { title: "Prepared", cell: (row) => <Time at={row.prepared} /> },
  { title: "Age", look: "number", cell: (row) => span(row.age_ms) },
  {
    title: "Decision",
    cell: (row) => (
      <div class="row">
        <Decision topic={topic} row={row} kind="commit" decided={decided} />
        <Decision topic={topic} row={row} kind="rollback" decided={decided} />
      </div>
    ),
  },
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
      actions={<Save link={link({ format: "csv" })} name={`${topic}-transactions.csv`} />}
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
                columns={columnsOf(topic, setLastDecision)}
                rows={items}
                keyOf={(row) => row.receipt}
                empty={
                  <Empty>No undecided transaction was found. Without the grant “manage”, you see only your own.</Empty>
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
