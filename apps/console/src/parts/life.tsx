// The life of one message, and the proof of its receipt.
import { useEffect, useState } from "preact/hooks";
import { linkTo, linkToMessage } from "../data/address";
import { at, problemOf, send, type Schema } from "../data/api";
import { useAsked, type Known } from "../data/live";
import { counted, span } from "../text/units";
import { Said, transactionWords, Verbatim } from "./figures";
import { Card, Notice, When } from "./layout";
import { Foreign, MessageLink, msOf, None, State, Time, type Tone } from "./text";

type Trace = Schema["MessageTrace"];

type Standing = Trace["groups"][number];

const standings: Record<Standing["now"], [Tone, string]> = {
  ready: ["plain", "ready"],
  out: ["plain", "unacked"],
  delayed: ["warning", "delayed"],
  undecided: ["warning", "undecided"],
  "dead-letter": ["bad", "dead letter"],
  settled: ["plain", "settled"],
};

/** Only an acknowledgement is good news. */
function shownStanding({ now, outcome }: Standing): [Tone, string] {
  if (!outcome) return standings[now];
  if (outcome === "acknowledged") return ["good", "done"];
  const isAsMeant = ["filtered", "redriven", "moved", "rolled-back", "not-received"].includes(outcome);
  return [isAsMeant ? "plain" : "warning", outcome.replaceAll("-", " ")];
}

/** A trace costs the leader a read of its log. So one that `follows` does so for a while alone, ever more slowly. */
export function useTrace(id: string, { round, follows }: { round?: number; follows?: boolean }): Known<Trace> {
  const [topic = "", partition, offset] = id.split(/[/@]/);
  const [opened] = useState(Date.now);
  const againMs = (trace: Trace) => {
    const open = Date.now() - opened;
    const goesOn = trace.groups.some(({ now }) => now !== "settled" && now !== "dead-letter");
    return Boolean(follows) && goesOn && open < 300_000 && 500 + open / 10;
  };
  const place = { topic, partition: Number(partition), offset: Number(offset) };
  return useAsked(at("/v1/messages/{topic}/{partition}/{offset}", place), { round, againMs });
}

export function Life({ trace }: { trace: Trace }) {
  const [topic] = trace.id.split("/");
  const began = msOf(trace.steps[0]?.at ?? 0);
  const step = ({ at, group, says, id }: Schema["TraceStep"]) => (
    <li>
      <None>
        <Time at={at} exact />
      </None>
      <span class="lead number quiet">+{span(Math.max(msOf(at) - began, 0))}</span>
      <span class="grows">
        {group && <strong>{group} </strong>}
        <Verbatim text={says} /> {id && linkToMessage(id) && <MessageLink id={id} />}
      </span>
    </li>
  );
  return (
    <>
      <ul class="row standings" aria-label="State in each group">
        {trace.groups.map((each) => {
          const { group, now } = each;
          const [tone, words] = shownStanding(each);
          return (
            <li>
              <a href={linkTo(now === "dead-letter" ? "letters" : "group", { topic, group })}>{group}</a>{" "}
              <State tone={tone}>{words}</State>
            </li>
          );
        })}
      </ul>
      {!trace.in_log && (
        <Notice>It has been deleted from the log: every group had settled it, or it was discarded.</Notice>
      )}
      {trace.told_from && (
        <Notice>
          The log has no history before <Time at={trace.told_from} />.
        </Notice>
      )}
      {trace.told_until && (
        <Notice>
          The trace timed out, and omits events after <Time at={trace.told_until} />.
        </Notice>
      )}
      <ol class="list" aria-label="Events">
        {trace.steps.map(step)}
      </ol>
    </>
  );
}

/** The life of a message that a person has just sent. */
export function Followed({ title, id }: { title: string; id: string }) {
  return (
    <Card title={title} aside={<MessageLink id={id.split("@")[0] ?? id} />}>
      <When known={useTrace(id, { follows: true })}>{(trace) => <Life trace={trace} />}</When>
    </Card>
  );
}

const verdicts: Record<string, [Tone, string]> = {
  "in-log": ["good", "exactly as confirmed"],
  dropped: ["good", "was stored, and has since been deleted"],
  different: ["bad", "differs from what was confirmed"],
  lost: ["bad", "lost"],
  "no-receipt": ["bad", "not a receipt"],
};

export function Verdict({ word }: { word: string }) {
  const [tone, words] = verdicts[word] ?? ["warning", word.replaceAll("-", " ")];
  return <State tone={tone}>{words}</State>;
}

/** Asks every replica for the entry that a receipt names. */
export function Proof({ receipt, round }: { receipt: string; round?: number }) {
  const [known, setKnown] = useState<Known<Schema["ReceiptVerdict"]>>({});
  useEffect(() => {
    let wanted = true;
    setKnown({});
    send("post", "/v1/verify", {}, { receipts: [receipt] }).then(
      ({ items }) => wanted && setKnown({ data: items[0] }),
      (thrown) => wanted && setKnown({ problem: problemOf(thrown) }),
    );
    return () => void (wanted = false);
  }, [receipt, round]);
  return (
    <When known={known}>
      {({ verdict, detail, replicas, transaction }) => (
        <>
          <p class="large">
            <Verdict word={verdict} />
            {verdict === "in-log" &&
              `, on ${counted(replicas.filter((each) => each.verdict === verdict).length, "replica")}`}
          </p>
          {transaction && <p>Its transaction is {transactionWords[transaction]}.</p>}
          {detail && verdict !== "in-log" && (
            <p>
              <Said text={detail} />
            </p>
          )}
          <ul class="list" aria-label="Replicas">
            {replicas.map((each) => (
              <li>
                <span class="lead">node {each.node}</span> <Verdict word={each.verdict} />
                {each.verdict !== "in-log" && <Foreign text={each.detail} />}
              </li>
            ))}
          </ul>
        </>
      )}
    </When>
  );
}
