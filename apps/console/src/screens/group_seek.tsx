// Sending a group to another position.
import { useLayoutEffect, useState } from "preact/hooks";
import { send, type Schema } from "../data/api";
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
  seek: (dry_run: boolean) => Promise<Schema["GroupSought"]>;
}

function Fields({ target, choose, seek }: FieldsProps) {
  const [trial, setTrial] = useState<{ of: Target; sought: Schema["GroupSought"] }>();
  const work = useWork();
  useLayoutEffect(() => choose({ to: "" }), []); // the fields of a new dialog are empty
  const sought = trial?.of === target && trial.sought;
  const dryRun = async () => setTrial({ of: target, sought: await seek(true) });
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
      <p role="status">{sought ? <Outcome of={sought} /> : isPoint(target.to) && <From time={target.to} />}</p>
      <Trouble problem={work.problem} />
    </>
  );
}

export function Seek({ topic, group }: { topic: string; group: string }) {
  const [target, choose] = useState<Target>({ to: "" });
  const [done, setDone] = useState<Schema["GroupSought"]>();
  const seek = (dry_run: boolean) =>
    send("post", "/v1/topics/{topic}/groups/{group}/seek", { topic, group }, { ...target, dry_run });
  return (
    <li>
      <span class="grows" role="status">
        {done ? <Outcome of={done} /> : "Reset the group’s offsets, to replay or skip messages."}
      </span>
      <Action
        label="Seek"
        title={`Reset the offsets of ${group}`}
        verb="Seek"
        whyNot={whyNot("manage", { topic })}
        run={() => seek(false).then(setDone)}
      >
        <Fields target={target} choose={choose} seek={seek} />
      </Action>
    </li>
  );
}
