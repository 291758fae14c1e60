// Why a group lags. The leaders diagnose each partition; this shows one explanation for each cause.
import { useState } from "preact/hooks";
import { at, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { Reported } from "../parts/figures";
import { Button } from "../parts/forms";
import { Card, When } from "../parts/layout";
import { Command, MessageLink, None, Quoted, State, Time, type Tone } from "../parts/text";
import { counted, sum } from "../text/units";

type Finding = Schema["GroupFinding"];

interface Cause {
  tone: Tone;
  title: string;
  /** @param messages such as `40 messages` */
  text: (messages: string, count: number) => string;
  /** Only the leader's own sentence has the details. */
  quotesLeader?: true;
}

/** The gravest first. */
const causes: Record<Exclude<Finding["cause"], "nothing">, Cause> = {
  "no-leader": {
    tone: "bad",
    title: "No leader",
    text: () => "Nothing is delivered until a leader is elected.",
    quotesLeader: true,
  },
  "waits-for-replicas": {
    tone: "bad",
    title: "Too few replicas",
    text: () => "Acks cannot be committed until enough replicas are in sync.",
    quotesLeader: true,
  },
  "no-consumer": {
    tone: "warning",
    title: "No consumer",
    text: (messages) => `No consumer is connected to process ${messages}. Start the group’s consumers.`,
  },
  "consumers-hold": {
    tone: "warning",
    title: "Stuck consumers",
    text: (messages, count) =>
      count > 0
        ? `Consumers hold ${messages} without acking. They are redelivered when the leases expire.`
        : "Consumers have not responded since their leases expired.",
  },
  fails: {
    tone: "warning",
    title: "Failing messages",
    text: (messages) => `Processing keeps failing for ${messages}.`,
    quotesLeader: true,
  },
  "held-back": {
    tone: "warning",
    title: "Limit reached",
    text: () => "The group gets no new messages until fewer are stuck.",
    quotesLeader: true,
  },
  "behind-key": {
    tone: "plain",
    title: "Key order",
    text: (messages) => `Earlier messages with the same key block ${messages}.`,
    quotesLeader: true,
  },
  slow: {
    tone: "plain",
    title: "Slow consumers",
    text: (messages) => `The consumers are working, with a lag of ${messages}. Add consumers if the lag keeps growing.`,
  },
  "waits-for-time": {
    tone: "plain",
    title: "Delayed",
    text: (messages) => `The delivery of ${messages} is scheduled for later.`,
  },
};
const namesMax = 5;

/** @param findings of one cause; not empty @param partitions of the topic */
function Explanation({ cause, findings, partitions }: { cause: Cause; findings: Finding[]; partitions: number }) {
  const worst = findings.reduce((one, other) => (other.messages > one.messages ? other : one));
  const [oldest] = findings.filter((each) => each.since).sort((a, b) => (a.since ?? "").localeCompare(b.since ?? ""));
  const { first, since, command } = oldest ?? worst;
  const holders = findings.flatMap((each) => each.consumers);
  const names = [...new Set(holders.map((each) => each.consumer))];
  const [expires] = holders.flatMap((each) => each.until ?? []).sort();
  const count = sum(findings.map((each) => each.messages));
  const where =
    findings.length === 1
      ? `Partition ${worst.partition}`
      : `${findings.length === partitions ? "All" : `${findings.length} of`} ${partitions} partitions`;
  return (
    <li>
      <span class="cause">
        <State tone={cause.tone}>{cause.title}</State>
      </span>
      <div class="grows stack">
        <p>{cause.text(counted(count, "message"), count)}</p>
        {names.length > 0 && (
          <p class="row">
            <None>Consumers:</None>
            {names.slice(0, namesMax).map((name) => (
              <Quoted text={name} />
            ))}
            {names.length > namesMax && <None>and others</None>}
          </p>
        )}
        {cause.quotesLeader && <Reported by={`partition ${worst.partition}`} text={worst.says} />}
        <p class="quiet">
          {where}
          {since && (
            <>
              , since <Time at={since} />
            </>
          )}
          .{" "}
          {expires && (
            <>
              The first lease expires at <Time at={expires} />.{" "}
            </>
          )}
          {first && (
            <>
              First message: <MessageLink id={first} />
            </>
          )}
        </p>
        {command && <Command line={command} />}
      </div>
    </li>
  );
}

function Explanations({ all }: { all: Finding[] }) {
  if (all.every((each) => each.cause === "nothing"))
    return (
      <p class="large">
        <State tone="good">Nothing is stuck</State>
      </p>
    );
  return (
    <ul class="list">
      {Object.entries(causes).map(([name, cause]) => {
        const findings = all.filter((each) => each.cause === name);
        return findings.length > 0 && <Explanation cause={cause} findings={findings} partitions={all.length} />;
      })}
    </ul>
  );
}

/** This asks the leaders, so it is repeated only on request, and when the group's situation changes. */
export function Diagnosis({ row }: { row: Schema["GroupRow"] }) {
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
      <Button onClick={() => ask(asked + 1)}>Refresh</Button>
    </>
  );
  return (
    <Card title="Diagnosis" aside={aside}>
      <When known={known}>{({ items }) => <Explanations all={items} />}</When>
    </Card>
  );
}
