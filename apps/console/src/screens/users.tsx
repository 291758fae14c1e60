// Users, with their grants, tokens and limits. An administrator can change them; anybody else sees only itself.
import { useState } from "preact/hooks";
import { go, linkTo, useQuery, type Names } from "../data/address";
import { at, send, session, type Schema } from "../data/api";
import { useAsked } from "../data/live";
import { lacks, whyNot } from "../data/rights";
import { DurationField } from "../parts/duration_field";
import { NoMatch } from "../parts/figures";
import { Action, Field, Filter, type Entered } from "../parts/forms";
import { Card, Empty, Facts, Screen, When } from "../parts/layout";
import { Table, type Column } from "../parts/table";
import { Command, Foreign, None, Time } from "../parts/text";
import { counted, number, size } from "../text/units";

type User = Schema["UserDetails"];
type Token = User["tokens"][number];

const rowsMax = 200;

const linesOf = (text = "") =>
  text
    .split("\n")
    .map((line) => line.trim().replace(/\s+/g, " "))
    .filter(Boolean);

/** The node lists `monitor` by its older name, and accepts both. */
const withUsualName = (grant: string) => grant.replace(/^look /, "monitor ");
const grantsOf = ({ grants }: User) => grants.map(withUsualName);

const Grants = ({ of }: { of: string[] }) =>
  of.length === 0 ? (
    <None>none</None>
  ) : (
    <ul class="row grants">
      {of.map((grant) => (
        <li>
          <code>
            <Foreign text={grant} />
          </code>
        </li>
      ))}
    </ul>
  );

const GrantsField = ({ grants = [] }: { grants?: string[] }) => (
  <>
    <label class="field">
      <span>Grants, one on each line</span>
      <textarea name="grants" rows={4} spellcheck={false} defaultValue={grants.join("\n")} />
    </label>
    <p class="quiet">
      <code>publish TOPIC</code>, <code>consume TOPIC/GROUP</code>, <code>monitor TOPIC</code>,{" "}
      <code>manage TOPIC</code>, <code>backup</code> or <code>administer</code>. <code>*</code> is a wildcard.
    </p>
  </>
);

const PasswordField = ({ label }: { label: string }) => (
  <Field label={label} name="password" type="password" autocomplete="new-password" minLength={15} />
);

/** The secret is kept only in the component's state, never in the address. */
const NewToken = ({ of }: { of: User | undefined }) =>
  of?.token ? (
    <Card title={`New token of ${of.user}`}>
      <p role="status">Copy it now. It is not shown again.</p>
      <Command line={of.token} />
    </Card>
  ) : null;

const loginsOf = ({ password, tokens, certificates, local }: User) =>
  [
    password && "password",
    tokens.length > 0 && counted(tokens.length, "token"),
    certificates.length > 0 && counted(certificates.length, "certificate"),
    local && "system user",
  ]
    .filter(Boolean)
    .join(", ") || <None>none</None>;

const limitsOf = ({ limits }: User) =>
  Object.entries(limits)
    .map(([name, most]) => {
      const amount = name.endsWith("-bytes") ? `${size(most)}/s` : number(most);
      return `${name} ${most === 0 ? "unlimited" : amount}`;
    })
    .join(", ") || <None>defaults</None>;

const userColumns: Column<User>[] = [
  { title: "User", cell: ({ user }) => <a href={linkTo("user", { user })}>{user}</a> },
  { title: "Grants", look: "wide", cell: (row) => <Grants of={grantsOf(row)} /> },
  { title: "Logs in with", cell: loginsOf },
  { title: "Limits", cell: limitsOf },
];

export function Users() {
  const [added, setAdded] = useState<User>();
  const known = useAsked(at("/v1/users", {}), { round: added });
  const { match = "" } = useQuery();
  const add = async ({ user = "", grants, password, token }: Entered) =>
    setAdded(
      await send(
        "put",
        "/v1/users/{user}",
        { user, if_new: true },
        { grant: linesOf(grants), password, token: !!token },
      ),
    );
  const action = (
    <Action label="New user" title="New user" verb="Create" whyNot={whyNot("administer")} run={add}>
      {known.data?.items.length === 0 && <p>Once a user exists, clients on other machines must log in.</p>}
      <Field label="Name" name="user" required />
      <GrantsField />
      <PasswordField label="Password, for a person (at least 15 characters)" />
      <label>
        <input type="checkbox" name="token" /> Create a token, for a program
      </label>
    </Action>
  );
  const rows = known.data?.items.filter((each) => each.user.includes(match)) ?? [];
  return (
    <Screen title="Users" actions={action}>
      <NewToken of={added} />
      <div class="card">
        <div class="row fields">
          <Filter name="match" label="Name contains" />
          {known.data && <span class="quiet apart">{counted(rows.length, "user")}</span>}
        </div>
        <When known={known}>
          {() => (
            <Table
              caption="Users"
              columns={userColumns}
              rows={rows.slice(0, rowsMax)}
              keyOf={(row) => row.user}
              empty={match ? <NoMatch /> : <Empty>There is no user yet.</Empty>}
            />
          )}
        </When>
        {rows.length > rowsMax && <Empty>These are the first {rowsMax}. Use the filter to find the others.</Empty>}
        {lacks("administer") && <Empty>Other users are not shown: {lacks("administer")}</Empty>}
      </div>
    </Screen>
  );
}

interface Props {
  row: User;
  changed: (now: User) => void;
}

function Access({ row, changed }: Props) {
  const { user, certificates } = row;
  const grants = grantsOf(row);
  const denied = whyNot("administer");
  const setGrants = async (entered: Entered) => {
    const wanted = linesOf(entered.grants).map(withUsualName);
    const [grant, withdraw] = [
      wanted.filter((each) => !grants.includes(each)),
      grants.filter((each) => !wanted.includes(each)),
    ];
    if (grant.length + withdraw.length > 0)
      changed(await send("patch", "/v1/users/{user}", { user }, { grant, withdraw }));
  };
  const setPassword = async ({ password = "", end }: Entered) =>
    changed(await send("patch", "/v1/users/{user}", { user }, { password, end_connections: !!end }));
  const actions = (
    <>
      <Action label="Edit grants" title={`Grants of ${user}`} verb="Save" whyNot={denied} run={setGrants}>
        <GrantsField grants={grants} />
        <p>Producers and consumers that lose their grant are closed.</p>
      </Action>
      <Action label="Set password" title={`Password of ${user}`} verb="Save" whyNot={denied} run={setPassword}>
        <PasswordField label="New password (at least 15 characters); empty removes it" />
        <p>
          {user === session.value?.user ? "Your" : "The user’s"} logins with the old password end, in the console and
          from <code>waybill login</code>. Other tokens stay valid.
        </p>
        <label>
          <input type="checkbox" name="end" /> Close the user’s connections
        </label>
      </Action>
    </>
  );
  return (
    <Card title="Access" aside={actions}>
      <Facts
        of={{
          Grants: <Grants of={grants} />,
          "Logs in with": loginsOf(row),
          Certificates: certificates.length > 0 && <Foreign text={certificates.join(", ")} />,
          Limits: limitsOf(row),
        }}
      />
    </Card>
  );
}

function Tokens({ row: { user, tokens }, changed }: Props) {
  const denied = whyNot("administer");
  const add = async ({ name, expires }: Entered) =>
    changed(await send("post", "/v1/users/{user}/tokens", { user }, { name, expires }));
  const revoke = ({ name, id }: Token) => (
    <Action
      label="Revoke"
      look="emptying"
      title={`Revoke the token ${name}`}
      verb="Revoke"
      whyNot={denied}
      run={() => send("delete", "/v1/users/{user}/tokens/{token}", { user, token: id }).then(changed)}
    >
      <p>Connections and console sessions that logged in with it are closed.</p>
    </Action>
  );
  const columns: Column<Token>[] = [
    { title: "Name", cell: (token) => token.name },
    { title: "Created", cell: (token) => <Time at={token.made} /> },
    { title: "Expires", cell: (token) => (token.ends ? <Time at={token.ends} age /> : <None>never</None>) },
    { title: "Last used", cell: (token) => <Time at={token.seen} /> },
    { title: "Valid from", cell: (token) => token.from.join(", ") || <None>any address</None> },
    { title: "Action", look: "number", cell: revoke },
  ];
  const action = (
    <Action label="New token" title={`New token for ${user}`} verb="Create" whyNot={denied} run={add}>
      <Field label="Name" name="name" placeholder="such as ci" />
      <DurationField label="Expires after" name="expires" placeholder="such as 90d; empty: never" />
    </Action>
  );
  return (
    <Card title="Tokens" aside={action}>
      <Table
        caption="Tokens"
        columns={columns}
        rows={tokens}
        keyOf={(token) => token.id}
        empty={<Empty>The user has no token.</Empty>}
      />
    </Card>
  );
}

export function UserDetails({ user }: Names) {
  const [latest, changed] = useState<User>();
  const known = useAsked(at("/v1/users/{user}", { user }), { round: latest });
  const remove = ({ confirm }: Entered) =>
    send("delete", "/v1/users/{user}", { user, confirm }).then(() => go(linkTo("users")));
  const actions = (
    <>
      <a class="button" href={linkTo("connections", { match: user })}>
        Connections
      </a>
      <Action
        label="Delete user"
        title={`Delete the user ${user}`}
        verb="Delete the user"
        confirm={user}
        whyNot={whyNot("administer")}
        run={remove}
      >
        <p>Its grants, password and tokens are deleted, and its connections are closed.</p>
      </Action>
    </>
  );
  return (
    <Screen title={user} within={[["Users", linkTo("users")]]} actions={actions}>
      <NewToken of={latest} />
      <When known={known}>
        {(row) => (
          <>
            <Access row={row} changed={changed} />
            <Tokens row={row} changed={changed} />
          </>
        )}
      </When>
    </Screen>
  );
}
