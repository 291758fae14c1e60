// Did it arrive, and what was in it? Looking takes nothing from any group.
import { useEffect, useState } from "preact/hooks";
import { change, go, linkTo, linkWith, useQuery, type Names } from "../data/address";
import { at, problemOf, read, type Answered, type Link, type Problem, type Schema } from "../data/api";
import { useCell } from "../data/cell";
import { zone } from "../data/choices";
import { useAsked, type Known } from "../data/live";
import { lacks } from "../data/rights";
import { Bytes, bytesIn } from "../parts/bytes";
import { Said, useTopicCrumbs, transactionWords } from "../parts/figures";
import { Button, enteredIn, Field, numberIn } from "../parts/forms";
import { Empty, Notice, Screen, Trouble, When } from "../parts/layout";
import { Pages, Save, Table, type Column } from "../parts/table";
import { Foreign, MessageLink, None, Size, State, Time } from "../parts/text";
import { command } from "../text/foreign";
import { pointOf, pointText } from "../text/moments";
import { counted, number } from "../text/units";

type Row = Schema["BrowsedMessage"];
type Page = Answered<"/v1/topics/{topic}/messages">;

export const pageOfMessages = { limit: 50, body_max: 400 };

const Identity = ({ row: { id, transaction, filter_error } }: { row: Row }) => (
  <>
    <MessageLink id={id} /> {transaction && <span class="badge">{transactionWords[transaction]}</span>}
    {filter_error && (
      <State tone="warning">
        <Foreign text={filter_error} />
      </State>
    )}
  </>
);

export const messageColumns: Column<Row>[] = [
  { title: "Message", cell: (row) => <Identity row={row} /> },
  { title: "Published", cell: (row) => <Time at={row.published} exact /> },
  { title: "Key", cell: (row) => <Bytes of={bytesIn(row, "key")} most={40} /> },
  {
    title: "Body",
    look: "wide",
    cell: (row) => (
      <code>
        <Bytes of={bytesIn(row, "body")} most={110} cut={row.cut} />
      </code>
    ),
  },
  { title: "Size", look: "number", cell: (row) => <Size bytes={row.body_bytes} /> },
  {
    title: "State",
    cell: (row) => (row.discarded ? <strong>{row.discarded}</strong> : row.settled ? "settled" : <None>pending</None>),
  },
];

const routingKeyColumn: Column<Row> = {
  title: "Routing key",
  cell: (row) => <Bytes of={row.amqp && bytesIn(row.amqp, "routing_key")} most={40} />,
};

/** A Kafka group seeks by this time, which the producer has chosen. */
const timestampColumn: Column<Row> = {
  title: "Kafka timestamp",
  cell: ({ kafka }) => <Time at={kafka && kafka.timestamp >= 0 ? kafka.timestamp : null} exact />,
};

const columnsFor = (rows: Row[]) => [
  ...messageColumns.slice(0, 2),
  ...(rows.some((row) => row.kafka) ? [timestampColumn] : []),
  ...(rows.some((row) => row.amqp) ? [routingKeyColumn] : []),
  ...messageColumns.slice(2),
];

/** While `follows`: what is published after the look, the newest first. Where that cannot keep up, it is behind. */
function useNewer(first: Link<Page> | null | undefined, follows: boolean): Known<Row[]> {
  const [known, setKnown] = useState<Known<Row[]>>({});
  const [place] = useState<{ link?: Link<Page> | null }>({});
  useEffect(() => {
    place.link = first;
    setKnown({});
  }, [first]);
  useEffect(() => {
    if (!follows) return;
    const ended = new AbortController();
    const ask = async () => {
      try {
        if (!place.link || document.hidden) return;
        const { items, next, newer } = await read(place.link, { signal: ended.signal });
        place.link = next ?? newer;
        setKnown(({ data = [] }) => ({
          data: [...items]
            .reverse()
            .concat(data)
            .slice(0, 2 * pageOfMessages.limit),
        }));
      } catch (thrown) {
        if (!ended.signal.aborted) setKnown(({ data }) => ({ data, problem: problemOf(thrown) }));
      } finally {
        if (!ended.signal.aborted) timer = window.setTimeout(() => void ask(), 1000);
      }
    };
    let timer = window.setTimeout(() => void ask());
    return () => (ended.abort(), clearTimeout(timer));
  }, [first, follows]);
  return known;
}

function Filters() {
  const query = useQuery();
  const chosen = useCell(zone);
  const { from = "" } = query;
  const shown: typeof query = { ...query, from: pointText(from, chosen) };
  const submit = (event: Event) => {
    const entered = enteredIn(event);
    go(
      linkWith({
        ...Object.fromEntries(Object.keys(query).map((name) => [name, null])),
        ...entered,
        from: pointOf(entered.from ?? "", chosen),
      }),
    );
  };
  const field = (name: string, label: string, placeholder?: string) => (
    <Field
      key={`${name} ${shown[name]}`}
      name={name}
      label={label}
      placeholder={placeholder}
      defaultValue={shown[name]}
    />
  );
  return (
    <form class="row fields" aria-label="Filter messages" onSubmit={submit}>
      {field("from", "From: offset or time", "newest; 15m; 1041")}
      {field("partition", "Partition", "all")}
      {field("key", "Key")}
      {field("text", "Text in the body")}
      {field("header", "Header", "name=value")}
      {field("json", "JSON value", "/customer/id=17")}
      {field("filter", "SQL filter", "TAGS = 'paid' AND amount > 100")}
      <Button look="main">Filter</Button>
    </form>
  );
}

/** Marks the column that the node's error names. */
function WrongColumn({ filter, problem }: { filter: string; problem: Problem | undefined }) {
  const [, column] = /^the filter is wrong at column (\d+)/.exec(problem?.detail ?? "") ?? [];
  if (!column) return null;
  const [characters, at] = [[...filter], Number(column) - 1];
  return (
    <code>
      <Foreign text={characters.slice(0, at).join("")} />
      <mark>
        <Foreign text={characters.slice(at).join("") || "…"} />
      </mark>
    </code>
  );
}

function Found({ topic, page, filtered }: { topic: string; page: Page; filtered: boolean }) {
  const { from, after, follow } = useQuery();
  const mayFollow = !from && !after;
  const newer = useNewer(mayFollow ? page.newer : undefined, Boolean(follow));
  const rows = [...(newer.data ?? []), ...((newer.data?.length ?? 0) < 2 * pageOfMessages.limit ? page.items : [])];
  const empty =
    filtered || from || page.next ? (
      <Empty>{page.next ? "No match so far. The search continues on the next page." : "No message matches."}</Empty>
    ) : (
      <Empty commands={[command("publish", [topic], { body: "two boxes" })]}>
        There is no message here. To publish one:
      </Empty>
    );
  return (
    <>
      <div class="row">
        <span class="quiet">
          {number(page.items.length)} of {counted(page.looked_at, "message")} searched
        </span>
        {mayFollow && (
          <label class="apart">
            <input
              type="checkbox"
              checked={Boolean(follow)}
              onChange={() => change({ follow: follow ? null : true })}
            />{" "}
            Follow new messages
          </label>
        )}
      </div>
      <Trouble problem={newer.problem} />
      {page.missing.map(({ partition, detail }) => (
        <Notice>
          Partition {partition} is unavailable. <Said text={detail} />
        </Notice>
      ))}
      <Table caption="Messages" columns={columnsFor(rows)} rows={rows} keyOf={(row) => row.id} empty={empty} />
      {page.gaps.map(({ partition, first, last, says }) => (
        <p class="quiet">
          Partition {partition}, {number(first)}–{number(last)}: <Said text={says} />
        </p>
      ))}
      <Pages
        next={page.next}
        words={filtered ? "Continue searching" : !from || from === "newest" ? "Older" : "Newer"}
      />
    </>
  );
}

export function Messages({ topic }: Names) {
  const { from, partition, key, text, header, json, filter, after } = useQuery();
  const wish = {
    topic,
    from,
    partition: numberIn(partition),
    key,
    text,
    header: header ? [header] : [],
    json: json ? [json] : [],
    filter,
  };
  const known = useAsked(at("/v1/topics/{topic}/messages", { ...wish, ...pageOfMessages, after }));
  const mayRead = !lacks("read", { topic });
  const actions = (
    <>
      {mayRead && <Save link={at("/v1/topics/{topic}/messages", { ...wish, format: "csv" })} name={`${topic}.csv`} />}
      <a class="button" href={linkTo("publish", { topic })}>
        Publish
      </a>
    </>
  );
  return (
    <Screen title="Messages" within={useTopicCrumbs(topic)} actions={actions}>
      <div class="card">
        {mayRead && <Filters />}
        {filter && <WrongColumn filter={filter} problem={known.problem} />}
        <When known={known}>
          {(page) => <Found topic={topic} page={page} filtered={Boolean(key ?? text ?? header ?? json ?? filter)} />}
        </When>
      </div>
    </Screen>
  );
}
