// How a group delivers, where it reads, and its end.
import { useState } from "preact/hooks";
import { linkTo } from "../data/address";
import { at, read, send, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { whyNot } from "../data/rights";
import { DurationField } from "../parts/duration_field";
import { Action, Button, Field, numberIn, SelectField, useWork, type Entered } from "../parts/forms";
import { Card, Facts, Trouble, When } from "../parts/layout";
import { Foreign, State } from "../parts/text";
import { counted, number, size, span } from "../text/units";
import { GroupRemoval } from "./group_removal";
import { Seek } from "./group_seek";

type Place = Pick<Schema["GroupRow"], "topic" | "group">;

function Trial({ of: { tried, matched, invalid, unwanted, incomplete } }: { of: Schema["FilterTrial"] }) {
  return (
    <State tone={invalid + unwanted > 0 || incomplete ? "warning" : "good"}>
      Of the newest {counted(tried, "message")}, the filter matches {number(matched)}.
      {invalid > 0 && ` It cannot evaluate ${number(invalid)}; such messages become dead letters.`}
      {unwanted > 0 && ` No group would get ${number(unwanted)} of them.`}
      {incomplete && <Foreign text={` Not all were tried: ${incomplete}`} />}
    </State>
  );
}

function FilterField({ topic, group, current }: Place & { current: string }) {
  const [filter, setFilter] = useState(current);
  const [trial, setTrial] = useState<Schema["FilterTrial"]>();
  const work = useWork();
  const dryRun = async () =>
    setTrial(await read(at("/v1/topics/{topic}/groups/{group}/filter-trial", { topic, group, filter })));
  return (
    <>
      <label class="field">
        <span>SQL filter</span>
        <textarea
          name="filter"
          rows={3}
          spellcheck={false}
          value={filter}
          onInput={(event) => (setFilter(event.currentTarget.value), setTrial(undefined))}
        />
      </label>
      <div class="row">
        <Button whyNot={filter ? undefined : "There is no filter to try."} onClick={() => work.start(dryRun)}>
          Dry run
        </Button>
        <span role="status">{trial && <Trial of={trial} />}</span>
      </div>
      <Trouble problem={work.problem} />
    </>
  );
}

function ChangeFilter(props: Place & { filter: string; changed: (trial?: Schema["FilterTrial"]) => void }) {
  const { topic, group } = props;
  const change = async ({ filter = "" }: Entered) =>
    props.changed((await send("patch", "/v1/topics/{topic}/groups/{group}", { topic, group }, { filter })).trial);
  return (
    <Action
      label="Set filter"
      title={`Filter of ${group}`}
      verb="Set the filter"
      whyNot={whyNot("manage", { topic })}
      run={change}
    >
      <p>
        The group skips messages that do not match, and the topic may then delete them. An empty field removes the
        filter.
      </p>
      <FilterField topic={topic} group={group} current={props.filter} />
    </Action>
  );
}

const worded = (
  "lease_ms attempts delay_ms factor max_delay_ms jitter ordered filter expires_ms max_length max_bytes overflow " +
  "priorities single_active fail_for_ms kind"
).split(" ");

/** The settings that this screen has no words of its own for. */
const further = (policy: Schema["GroupPolicy"]) =>
  Object.entries<unknown>(policy)
    .filter(([key]) => !worded.includes(key))
    .map(([key, value]) => {
      const name = key.replace(/_ms$/, "");
      const label = name.charAt(0).toUpperCase() + name.slice(1).replace(/_/g, " ");
      const shown = !!value && (typeof value !== "number" ? "on" : name === key ? number(value) : span(value));
      return { name, label, shown, isFlag: typeof value === "boolean" };
    });

function PolicyFacts({ topic, policy }: { topic: string; policy: Schema["GroupPolicy"] }) {
  const { filter, expires_ms, max_length, max_bytes, fail_for_ms } = policy;
  const limits = [max_length != null && counted(max_length, "message"), max_bytes != null && size(max_bytes)];
  return (
    <Facts
      of={{
        "Lease duration": span(policy.lease_ms),
        Attempts: number(policy.attempts),
        "Retry delay": `${span(policy.delay_ms)}, times ${policy.factor}, up to ${span(policy.max_delay_ms)}`,
        "Retried for at least": !!fail_for_ms && span(fail_for_ms),
        "Length limit": limits.some(Boolean) && `${limits.filter(Boolean).join(" or ")}; then ${policy.overflow}`,
        Priorities: !!policy.priorities && `up to ${policy.priorities}`,
        "Active consumers": policy.single_active && "one for each partition",
        Ordering: policy.ordered ? "by key" : "none",
        Filter: filter ? (
          <a href={linkTo("messages", { topic, filter })}>
            <Foreign text={filter} />
          </a>
        ) : (
          "none"
        ),
        Expires: expires_ms ? `after ${span(expires_ms)} without a consumer` : "never",
        ...Object.fromEntries(further(policy).map(({ label, shown }) => [label, shown] as const)),
      }}
    />
  );
}

const OffsetFacts = ({ policy: { expires_ms } }: { policy: Schema["GroupPolicy"] }) => (
  <Facts
    of={{
      Kind: "offsets, for Kafka’s consumers",
      Expires: expires_ms ? `after ${span(expires_ms)} without a member` : "never",
    }}
  />
);

const PolicyFields = ({ others }: { others: ReturnType<typeof further> }) => (
  <>
    <p>An empty field keeps its value. A length limit also applies to the messages that are waiting now.</p>
    <DurationField label="Lease duration" name="lease" placeholder="such as 30s" />
    <Field label="Attempts" name="attempts" type="number" min={0} />
    <DurationField label="First retry delay" name="delay" placeholder="such as 2s" />
    <DurationField label="Maximum retry delay" name="max_delay" placeholder="such as 5m" />
    <DurationField label="Keep retrying for at least" name="fail_for" placeholder="1h; 0 is off" />
    <Field label="Length limit in messages" name="max_length" placeholder="a number, or none" />
    <Field label="Length limit in bytes" name="max_bytes" placeholder="such as 2GiB, or none" />
    <SelectField label="At a limit" name="overflow" of={["", "refuse", "dead-letter", "refuse-and-dead-letter"]} />
    <Field label="Highest priority" name="priorities" type="number" min={0} max={255} placeholder="0 is off" />
    <SelectField label="Active consumers in a partition" name="active" of={["", "all", "one"]} />
    <DurationField
      label="Delete the group after this long without a consumer"
      name="expires"
      placeholder="1h; 0 is never"
    />
    {others.map(({ name, label, isFlag }) =>
      isFlag ? (
        <SelectField key={name} label={label} name={name} of={["", "on", "off"]} />
      ) : (
        <Field key={name} label={label} name={name} />
      ),
    )}
    <SelectField label="Kind (offsets for Kafka’s consumers)" name="kind" of={["", "leases", "offsets"]} />
  </>
);

export function Policy({ topic, group, name = group }: Place & { name?: string }) {
  const [round, setRound] = useState(0);
  const [trial, setTrial] = useState<Schema["FilterTrial"]>();
  const known = useAsked(at("/v1/topics/{topic}/groups/{group}", { topic, group }), { round });
  const others = known.data ? further(known.data.policy) : [];
  const change = async ({ attempts, priorities, active, ...rest }: Entered) => {
    const flags = others.filter(({ name, isFlag }) => isFlag && rest[name]);
    await send(
      "patch",
      "/v1/topics/{topic}/groups/{group}",
      { topic, group },
      {
        attempts: numberIn(attempts),
        priorities: numberIn(priorities),
        single_active: active ? active === "one" : undefined,
        ...rest,
        ...Object.fromEntries(flags.map(({ name }) => [name, rest[name] === "on"] as const)),
      },
    );
    setRound(round + 1);
  };
  const action = (
    <Action
      label="Change"
      title={`Settings of ${name}`}
      verb="Change"
      whyNot={whyNot("manage", { topic })}
      run={change}
    >
      <PolicyFields others={others} />
    </Action>
  );
  const filterAction = known.data?.policy.kind === "leases" && (
    <ChangeFilter
      topic={topic}
      group={group}
      filter={known.data.policy.filter}
      changed={(made) => (setTrial(made), setRound(round + 1))}
    />
  );
  return (
    <Card title="Settings" aside={[filterAction, action]}>
      <When known={known}>
        {({ policy }) =>
          policy.kind === "offsets" ? <OffsetFacts policy={policy} /> : <PolicyFacts topic={topic} policy={policy} />
        }
      </When>
      <p role="status">{trial && trial.tried > 0 && <Trial of={trial} />}</p>
    </Card>
  );
}

export function GroupSettings(props: Place & { name: string }) {
  return (
    <div class="columns">
      <Policy {...props} />
      <Card title="Danger zone">
        <ul class="list">
          <Seek {...props} />
          <GroupRemoval {...props} />
        </ul>
      </Card>
    </div>
  );
}
