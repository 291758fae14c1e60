// Sending a group to another position.
import { useLayoutEffect, useState } from "preact/hooks";
import { Refusal, send, type Schema } from "../data/api";
import { useCell } from "../data/cell";
import { zone } from "../data/choices";
import { whyNot } from "../data/rights";
import { Said } from "../parts/figures";
import { Action, Button, Field, numberIn, useWork } from "../parts/forms";
import { Trouble } from "../parts/layout";
import { Time, zoneName } from "../parts/text";
import { isPoint, pointOf } from "../text/moments";

const From = ({ time }: { time: string }) => (
  <>
    From <Time at={time} exact /> {zoneName(useCell(zone))} on.{" "}
  </>
);

const Outcome = ({ of }: { of: Schema["GroupSought"] }) => (
  <>
    {of.time && <From time={of.time} />}
    <Said text={[of.says, ...of.notes].join(" ")} />
  </>
);

interface Target {
  /** A duration is fixed when it is typed, so that the seek uses the time that the dialog shows. */
  to: string;
  partition?: number;
}

interface FieldsProps {
  target: Target;
  choose: (target: Target) => void;
  /** The dry run of this target, if there has been one. */
  trial?: Schema["GroupSought"];
  dryRun: () => Promise<unknown>;
}

function Fields({ target, choose, trial, dryRun }: FieldsProps) {
  const work = useWork();
  useLayoutEffect(() => choose({ to: "" }), []); // the fields of a new dialog are empty
  return (
    <>
      <Field
        label="earliest, latest, an offset, a time, or a duration ago such as 2h"
        required
        onInput={(event) => choose({ ...target, to: pointOf(event.currentTarget.value, zone.value) })}
      />
      <Field
        label="Partition"
        name="partition"
        type="number"
        min={0}
        placeholder="all"
        onInput={(event) => choose({ ...target, partition: numberIn(event.currentTarget.value || undefined) })}
      />
      <div class="row">
        <Button whyNot={!target.to && "Give a position first."} onClick={() => work.start(dryRun)}>
          Dry run
        </Button>
      </div>
      <p role="status">{trial ? <Outcome of={trial} /> : isPoint(target.to) && <From time={target.to} />}</p>
      <Trouble problem={work.problem} />
    </>
  );
}

export function Seek({ topic, group, name }: { topic: string; group: string; name: string }) {
  const [target, choose] = useState<Target>({ to: "" });
  const [done, setDone] = useState<Schema["GroupSought"]>();
  const seek = (dry_run: boolean) =>
    send("post", "/v1/topics/{topic}/groups/{group}/seek", { topic, group }, { ...target, dry_run });
  const [last, setLast] = useState<{ of: Target; sought: Schema["GroupSought"] }>();
  const trial = last?.of === target ? last.sought : undefined;
  const dryRun = async () => {
    const sought = await seek(true);
    setLast({ of: target, sought });
    return sought;
  };
  // As on a terminal, unread messages are skipped only after their number has been shown.
  const run = async () => {
    if (!trial && (await dryRun()).partitions.some((each) => each.skipped > 0))
      throw new Refusal({
        status: 0,
        code: "rejected",
        detail: "this skips unread messages: press Seek again to do so",
      });
    setDone(await seek(false));
  };
  return (
    <li>
      <span class="grows" role="status">
        {done ? <Outcome of={done} /> : "Reset the group’s offsets, to replay or skip messages."}
      </span>
      <Action
        label="Seek"
        title={`Reset the offsets of ${name}`}
        verb="Seek"
        whyNot={whyNot("manage", { topic })}
        run={run}
      >
        <Fields target={target} choose={choose} trial={trial} dryRun={dryRun} />
      </Action>
    </li>
  );
}
