// Why a group lags, as `waybill group why` says it.
import { useState } from "preact/hooks";
import { at, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { Decisions, TransactionFacts } from "../parts/decisions";
import { Reported, Said } from "../parts/figures";
import { Button } from "../parts/forms";
import { Card, When } from "../parts/layout";
import { Command, MessageLink, None, Quoted, State, Time, type Tone } from "../parts/text";

type Cause = Schema["GroupCause"];

const refreshMs = 5000;
const tones: Record<Cause["level"], Tone> = { critical: "bad", warning: "warning", notice: "plain", good: "good" };

function Explanation({ of, decided }: { of: Cause; decided: (words: string) => void }) {
  return (
    <li>
      <span class="cause">
        <State tone={tones[of.level]}>{of.title}</State>
      </span>
      <div class="grows stack">
        {of.level === "good" ? (
          <p>
            <Said text={of.says} />
          </p>
        ) : (
          <Reported by={`partition ${of.partition}`} text={of.says} />
        )}
        {of.consumers.length > 0 && (
          <p class="row">
            <None>Consumers:</None>
            {of.consumers.map((name) => (
              <Quoted text={name} />
            ))}
          </p>
        )}
        {of.transactions.map((each) => (
          <div key={each.receipt} class="stack">
            <TransactionFacts of={each} />
            <Decisions of={each} decided={decided} />
          </div>
        ))}
        {of.first && (
          <p class="quiet">
            First message: <MessageLink id={of.first} />
          </p>
        )}
        {of.command && <Command line={of.command} />}
      </div>
    </li>
  );
}

/** This asks the leaders, so it is repeated only while the group has something to do, and when that changes. */
export function Diagnosis({ row }: { row: Schema["GroupRow"] }) {
  const [asked, ask] = useState(0);
  const [decision, setDecision] = useState<string>();
  const { topic, group } = row;
  const isBusy = row.ready + row.leased + row.delayed + row.undecided > 0;
  const round = [asked, decision, row.consumers > 0, isBusy, row.undecided > 0, row.dead > 0, row.held_back, row.stale];
  const known = useAsked(at("/v1/topics/{topic}/groups/{group}/why", { topic, group }), {
    round: round.join(),
    againMs: ({ causes }) => (isBusy || causes[0]?.level !== "good") && refreshMs,
  });
  const aside = (
    <>
      {known.at && (
        <None>
          as of <Time at={known.at} />
        </None>
      )}
      <Button onClick={() => ask(asked + 1)}>Refresh</Button>
    </>
  );
  return (
    <Card title="Diagnosis" aside={aside}>
      <When known={known}>
        {({ causes }) => (
          <ul class="list">
            {causes.map((each) => (
              <Explanation key={each.cause} of={each} decided={setDecision} />
            ))}
          </ul>
        )}
      </When>
      <span role="status">{decision && <State tone="good">{decision}</State>}</span>
    </Card>
  );
}
