// Virtual hosts, and the policies of one.
import { useState } from "preact/hooks";
import { linkTo } from "../data/address";
import { at, send, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { whyNot } from "../data/rights";
import { AmqpScreen, Optional, TableField, tableIn, tableText, useVhost, type Vhost } from "../parts/amqp";
import { Action, Field, SelectField, type Entered } from "../parts/forms";
import type { Column } from "../parts/table";
import { Count, Foreign, None } from "../parts/text";

type Policy = Schema["AmqpPolicy"];
type Host = Schema["AmqpVhost"];
type Changed = (answer: unknown) => void;

const targets = ["all", "queues", "exchanges", "classic_queues", "quorum_queues", "streams"] as const;

const Confirmation = () => (
  <>
    <p>A change that can drop messages is refused unless you confirm it with the name of the policy.</p>
    <Field label="Confirmation" name="confirm" />
  </>
);

/** Without `row`, a new one. */
function SetPolicy({ host, row, changed }: { host: Vhost; row?: Policy; changed: Changed }) {
  const set = async ({ policy = "", pattern = "", target, priority, table, confirm }: Entered) => {
    const body = { pattern, apply_to: targets.find((each) => each === target), priority, definition: tableIn(table) };
    const given = { policy, vhost: row?.vhost ?? host.vhost, confirm, if_new: !row };
    changed(await send("put", "/v1/amqp/policies/{policy}", given, body));
  };
  return (
    <Action
      label={row ? "Change" : "New policy"}
      title={row ? "Change the policy" : "New policy"}
      verb="Save"
      whyNot={host.whyNot("missing_for_policies")}
      run={set}
    >
      <p>It also applies to existing queues and exchanges.</p>
      <Field label="Name" name="policy" required readOnly={!!row} defaultValue={row?.policy} />
      <Field label="Pattern, a regular expression" name="pattern" placeholder="^jobs\." defaultValue={row?.pattern} />
      <SelectField label="Apply to" name="target" of={[...targets]} chosen={row?.apply_to} />
      <Field label="Priority" name="priority" type="number" defaultValue={String(row?.priority ?? 0)} />
      <TableField
        label="Definition"
        example='{"dead-letter-exchange": "failed"}'
        value={row && JSON.stringify(row.definition)}
      />
      <Confirmation />
    </Action>
  );
}

export function Policies() {
  const [round, changed] = useState<unknown>();
  const host = useVhost();
  const { vhost } = host;
  const known = useAsked(vhost && at("/v1/amqp/policies", { vhost }), { round });
  const actions = (row: Policy) => (
    <span class="row end">
      <SetPolicy host={host} row={row} changed={changed} />
      <Action
        label="Delete"
        look="emptying"
        title="Delete the policy"
        verb="Delete the policy"
        whyNot={host.whyNot("missing_for_policies")}
        run={({ confirm }) =>
          send("delete", "/v1/amqp/policies/{policy}", { policy: row.policy, vhost: row.vhost, confirm }).then(changed)
        }
      >
        <p>
          The queues and exchanges of <Foreign text={row.policy} /> get the next policy that matches, or none.
        </p>
        <Confirmation />
      </Action>
    </span>
  );
  const columns: Column<Policy>[] = [
    { title: "Policy", cell: (row) => <Foreign text={row.policy} /> },
    { title: "Pattern", cell: (row) => <Optional text={row.pattern} /> },
    { title: "Applies to", cell: (row) => row.apply_to },
    { title: "Priority", look: "number", cell: (row) => row.priority },
    { title: "Matches", look: "number", cell: (row) => <Count of={row.matches} /> },
    { title: "Definition", cell: (row) => <Optional text={tableText(row.definition)} /> },
    { title: "Actions", look: "number", cell: actions },
  ];
  return (
    <AmqpScreen
      screen="policies"
      noun="policy"
      namesOf={(row) => [row.policy]}
      action={<SetPolicy host={host} changed={changed} />}
      note="Of the policies that match a queue or an exchange, only the one with the highest priority applies."
      {...{ host, known, columns }}
    />
  );
}

export function Vhosts() {
  const [round, changed] = useState<unknown>();
  const known = useAsked(at("/v1/amqp/vhosts", {}), { round });
  const denied = whyNot("administer");
  const remove = ({ vhost }: Host) => (
    <Action
      label="Delete"
      title="Delete the virtual host"
      verb="Delete the virtual host"
      confirm={vhost}
      whyNot={denied}
      run={({ confirm }) => send("delete", "/v1/amqp/vhosts/{vhost}", { vhost, confirm }).then(changed)}
    >
      <p>Its queues are deleted with their messages, and so are its exchanges and policies. Its connections close.</p>
    </Action>
  );
  const linked = ({ vhost }: Host) => (
    <a href={linkTo("queues", { vhost })}>
      <Foreign text={vhost} />
    </a>
  );
  const columns: Column<Host>[] = [
    { title: "Virtual host", cell: linked },
    { title: "Queues", look: "number", cell: (row) => <Count of={row.queues} /> },
    { title: "Pattern in grants", cell: (row) => <code>{row.topic_prefix}*</code> },
    { title: "Action", look: "number", cell: (row) => (row.vhost === "/" ? <None>built in</None> : remove(row)) },
  ];
  const create = ({ vhost = "" }: Entered) =>
    send("put", "/v1/amqp/vhosts/{vhost}", { vhost, if_new: true }).then(changed);
  const action = (
    <Action label="New virtual host" title="New virtual host" verb="Create" whyNot={denied} run={create}>
      <Field label="Name" name="vhost" required />
    </Action>
  );
  return (
    <AmqpScreen screen="vhosts" noun="virtual host" namesOf={(row) => [row.vhost]} {...{ known, columns, action }} />
  );
}
