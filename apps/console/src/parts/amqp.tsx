// What the AMQP screens share: the choice of a screen and a virtual host, their list, and fields for arguments.
import type { ComponentChildren } from "preact";
import { change, linkTo, useQuery, type ScreenName } from "../data/address";
import { at, Refusal, session, type Schema } from "../data/api";
import { useAsked, type Known } from "../data/live";
import { whyMissing } from "../data/rights";
import { counted } from "../text/units";
import { NoMatch } from "./figures";
import { Filter } from "./forms";
import { Choice, Empty, Screen, When } from "./layout";
import { Table, type Column } from "./table";
import { Foreign, None } from "./text";

const rowsMax = 200;
const screens = {
  queues: "Queues",
  exchanges: "Exchanges",
  bindings: "Bindings",
  policies: "Policies",
  vhosts: "Virtual hosts",
} satisfies Partial<Record<ScreenName, string>>;

type VhostChange = Extract<keyof Schema["AmqpVhost"], `missing_${string}`>;

/** The virtual host in the address; without one, the first that the user has a grant in. */
export function useVhost() {
  const { data, problem } = useAsked(at("/v1/amqp/vhosts", { check_grants: true }), { round: session.value });
  const all = data?.items ?? [];
  const vhost = useQuery().vhost ?? (data || problem ? (all[0]?.vhost ?? "/") : undefined);
  const row = all.find((each) => each.vhost === vhost);
  const whyNot = (change: VhostChange) =>
    row ? whyMissing(row[change]) : "The virtual host is not among those that you have a grant in.";
  return { vhost, all: all.map((each) => each.vhost), whyNot };
}
export type Vhost = ReturnType<typeof useVhost>;

interface Props<Row> {
  screen: keyof typeof screens;
  /** None: the list is not of one virtual host. */
  host?: Vhost;
  noun: string;
  known: Known<{ items: Row[] }>;
  columns: Column<Row>[];
  /** What the filter searches. */
  namesOf: (row: Row) => string[];
  action: ComponentChildren;
  note?: string;
}

export function AmqpScreen<Row>({ screen, host, noun, known, columns, namesOf, action, note }: Props<Row>) {
  const { match = "", vhost } = useQuery();
  const title = screens[screen];
  const rows = known.data?.items.filter((row) => namesOf(row).some((name) => name.includes(match))) ?? [];
  const links = Object.entries(screens).map(([name, words]) => [words, linkTo(name as ScreenName, { vhost })] as const);
  return (
    <Screen title={title} actions={action}>
      <Choice label="AMQP" of={links} chosen={title} />
      <div class="card">
        <div class="row fields">
          {host && (
            <label class="field">
              <span>Virtual host</span>
              <select value={host.vhost} onChange={(event) => change({ vhost: event.currentTarget.value })}>
                {host.all.map((name) => (
                  <option value={name}>{name}</option>
                ))}
              </select>
            </label>
          )}
          <Filter name="match" label="Name contains" />
          {known.data && <span class="quiet apart">{counted(rows.length, "row")}</span>}
        </div>
        <When known={known}>
          {() => (
            <Table
              caption={title}
              columns={columns}
              rows={rows.slice(0, rowsMax)}
              keyOf={(row) => JSON.stringify(namesOf(row))}
              empty={match ? <NoMatch /> : <Empty>There is no {noun} here.</Empty>}
            />
          )}
        </When>
        {rows.length > rowsMax && <Empty>These are the first {rowsMax}. Use the filter to find the others.</Empty>}
        {note && <p class="quiet">{note}</p>}
      </div>
    </Screen>
  );
}

export const Optional = ({ text }: { text: string }) => (text ? <Foreign text={text} most={300} /> : <None />);

export const tableText = (table: object | null) =>
  Object.entries(table ?? {})
    .map(([name, value]) => `${name}=${typeof value === "string" ? value : JSON.stringify(value)}`)
    .join(" ");

export const CheckField = ({ label, name }: { label: string; name: string }) => (
  <label>
    <input type="checkbox" name={name} /> {label}
  </label>
);

export const TableField = ({ label, example, value }: { label: string; example: string; value?: string }) => (
  <label class="field">
    <span>{label}, as a JSON object</span>
    <textarea name="table" rows={3} spellcheck={false} placeholder={`such as ${example}`} defaultValue={value} />
  </label>
);

/** What was typed into a `TableField`. @throws Refusal */
export function tableIn(text = "{}"): Record<string, unknown> {
  try {
    return JSON.parse(text) as Record<string, unknown>;
  } catch (thrown) {
    throw new Refusal({ status: 0, code: "bad_argument", detail: `this is not valid JSON: ${String(thrown)}` });
  }
}
