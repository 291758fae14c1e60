// An undecided transaction, and the decisions that the node offers for it.
import { send, session, type Schema } from "../data/api";
import { whyNot } from "../data/rights";
import { span } from "../text/units";
import { Action } from "./forms";
import { Facts } from "./layout";
import { None, Quoted, Time } from "./text";

type Transaction = Schema["OpenTransaction"];

export const TransactionId = ({ of }: { of: Transaction }) =>
  of.id === null ? <code>{of.receipt}</code> : <Quoted text={of.id} />;

export const Producer = ({ of: { producer, user, producer_id } }: { of: Transaction }) => (
  <>
    {producer !== null && <Quoted text={producer} />}{" "}
    <None>{[user && `user ${user}`, producer_id && `producer id ${producer_id}`].filter(Boolean).join(", ")}</None>
  </>
);

export const TransactionFacts = ({ of }: { of: Transaction }) => (
  <Facts
    of={{
      Transaction: <TransactionId of={of} />,
      Producer: <Producer of={of} />,
      Age: (
        <>
          {span(of.age_ms)}, since <Time at={of.begun} />
        </>
      ),
    }}
  />
);

const kinds = [
  { kind: "commit", label: "Commit", done: "committed" },
  { kind: "rollback", label: "Roll back", done: "rolled back" },
] as const;

export function Decisions({ of, decided }: { of: Transaction; decided: (words: string) => void }) {
  const { topic, receipt } = of;
  const [name] = receipt.split("@");
  const needsManage = of.needs_manage || of.user !== session.value?.user;
  const denied = (needsManage && whyNot("manage", { topic })) || whyNot("publish", { topic });
  return (
    <div class="row">
      {kinds.map(({ kind, label, done }) => {
        const effect = of[`on_${kind}`];
        const run = async () => {
          await send("post", `/v1/topics/{topic}/transactions/${kind}`, { topic }, { receipts: [receipt] });
          decided(`${of.needs_manage ? "The transaction" : name} is ${done}.`);
        };
        return (
          effect && (
            <Action key={kind} label={label} title={`${label} ${of.id ?? name}`} verb={label} whyNot={denied} run={run}>
              <TransactionFacts of={of} />
              <p>{effect} The first decision wins, and cannot be undone.</p>
            </Action>
          )
        );
      })}
    </div>
  );
}
