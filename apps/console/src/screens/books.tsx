// Have we lost anything? The equation of each partition and group, and the proof of a file of receipts.
import { useState } from "preact/hooks";
import { linkTo } from "../data/address";
import { at, send, type Schema } from "../data/api";
import { useLive } from "../data/live";
import { lacks } from "../data/rights";
import { EdgeCards, MissingAtGateways } from "../parts/edges";
import { AsOf, BooksVerdicts, isStale, NoTopics, Said } from "../parts/figures";
import { Button, useWork } from "../parts/forms";
import { JobCard, showJob } from "../parts/job";
import { Bar, Card, Screen, Trouble, When } from "../parts/layout";
import { Verdict } from "../parts/life";
import { List } from "../parts/list";
import { Table, type Column } from "../parts/table";
import { Foreign, None, State, Time, type Tone } from "../parts/text";
import { counted, number } from "../text/units";

type Row = Schema["BooksRow"];

const verdicts: Record<Row["verdict"], [Tone, string]> = {
  balance: ["good", "passed"],
  differ: ["bad", "failed"],
  unread: ["warning", "unreadable"],
  unchecked: ["plain", "not audited"],
};

const fates = [
  "acked",
  "ready",
  "leased",
  "delayed",
  "dead",
  "redriven",
  "purged",
  "for_others",
  "skipped",
  "dropped_unread",
  "filtered",
  "compacted",
  "undecided",
  "rolled_back",
] as const;

function GroupEquation({ books }: { books: Row["groups"][number] }) {
  const terms = fates
    .filter((fate) => fate === "acked" || books[fate] > 0)
    .map((fate) => `${fate === "leased" ? "unacked" : fate.replace("_", " ")} ${number(books[fate])}`);
  return (
    <p class="quiet">
      <State tone={books.balances ? "good" : "bad"}>
        {books.group}: arrived {number(books.arrived)}
        {books.reopened > 0 && ` + reopened ${number(books.reopened)}`} = {terms.join(" + ")}
        {books.held > 0 && ` (${number(books.held)} held by transactions)`}
        {!books.balances && " does not add up"}
      </State>
    </p>
  );
}

function TransactionEquation({ of }: { of: Schema["TransactionTotals"] }) {
  const { prepared, undecided, committed, rolled_back, expired } = of;
  return (
    <p class="quiet">
      prepared {number(prepared)} {prepared === undecided + committed + rolled_back + expired ? "=" : "≠"} undecided{" "}
      {number(undecided)} + committed {number(committed)} + rolled back {number(rolled_back)} + expired{" "}
      {number(expired)}
    </p>
  );
}

function CompactionEquation({ of }: { of: Schema["CompactionBooks"] }) {
  const { covered, carried, superseded, tombstones } = of;
  const other = of.invisible + of.released;
  return (
    <p class="quiet">
      compacted {number(covered)} {covered === carried + superseded + tombstones + other ? "=" : "≠"} carried{" "}
      {number(carried)} + superseded {number(superseded)} + tombstones {number(tombstones)} + other {number(other)}
    </p>
  );
}

function Equations({ row }: { row: Row }) {
  const { confirmed, live = 0, dropped = 0, transactions, compaction, groups, faults } = row;
  return (
    <>
      {confirmed === undefined ? (
        <None />
      ) : (
        <>
          confirmed {number(confirmed)} {confirmed === live + dropped ? "=" : "≠"} stored {number(live)} + deleted{" "}
          {number(dropped)}
          <Bar parts={[live, dropped]} />
        </>
      )}
      {transactions && transactions.prepared > 0 && <TransactionEquation of={transactions} />}
      {compaction && compaction.covered > 0 && <CompactionEquation of={compaction} />}
      {groups.map((books) => (
        <GroupEquation books={books} />
      ))}
      {faults.map((fault) => (
        <p>
          <State tone="bad">
            <Said text={fault} />
          </State>
        </p>
      ))}
    </>
  );
}

const columns: Column<Row>[] = [
  {
    title: "Partition",
    cell: (row) => (
      <>
        <a href={linkTo("topic", { topic: row.topic })}>
          {row.topic}/{row.partition}
        </a>{" "}
        <AsOf row={row} />
      </>
    ),
  },
  { title: "Result", cell: (row) => <State tone={verdicts[row.verdict][0]}>{verdicts[row.verdict][1]}</State> },
  { title: "Counts", look: "wide", cell: (row) => <Equations row={row} /> },
  { title: "Audited", look: "number", cell: (row) => <Time at={row.checked} age /> },
];

/** Of one request. */
const receiptsMax = 10_000;
const failuresShown = 100;

/** PowerShell saves UTF-16. */
async function linesOf(file: Blob): Promise<string[]> {
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8";
  return new TextDecoder(encoding)
    .decode(bytes)
    .split(/[\r\n]+/)
    .map((line) => line.trim())
    .filter((line) => line && !line.startsWith("#"));
}

const failureColumns: Column<Schema["ReceiptVerdict"]>[] = [
  {
    title: "Receipt",
    cell: (row) => (
      <code>
        <Foreign text={row.receipt} most={120} />
      </code>
    ),
  },
  { title: "Result", cell: (row) => <Verdict word={row.verdict} /> },
  { title: "Details", look: "wide", cell: (row) => <Said text={row.detail} /> },
];

function Receipts() {
  const [found, setFound] = useState<{ of: number; proved: number; failures: Schema["ReceiptVerdict"][] }>();
  const work = useWork();
  const verify = async (file: Blob) => {
    const lines = await linesOf(file);
    let so = { of: lines.length, proved: 0, failures: [] as Schema["ReceiptVerdict"][] };
    setFound(so);
    for (let from = 0; from < lines.length; from += receiptsMax) {
      const { proved, items } = await send(
        "post",
        "/v1/verify",
        { quiet: true },
        { receipts: lines.slice(from, from + receiptsMax) },
      );
      so = { of: so.of, proved: so.proved + proved, failures: so.failures.concat(items).slice(0, failuresShown) };
      setFound(so);
    }
  };
  const take = (event: Event, files: FileList | null | undefined) => {
    event.preventDefault();
    const file = files?.[0];
    if (file) work.start(() => verify(file));
  };
  const tone = work.busy ? "plain" : found?.proved === found?.of && found?.of ? "good" : "bad";
  return (
    <Card title="Verify receipts">
      <label
        class="field drop"
        onDragOver={(event) => event.preventDefault()}
        onDrop={(event) => take(event, event.dataTransfer?.files)}
      >
        <span>A file with a receipt on each line, as written by waybill publish --receipts. You can drop it here.</span>
        <input type="file" onChange={(event) => take(event, event.currentTarget.files)} />
      </label>
      <p class="large" role="status">
        {found && (
          <State tone={tone}>
            {number(found.proved)} of {counted(found.of, "receipt")} verified{work.busy && " so far"}
          </State>
        )}
      </p>
      <Trouble problem={work.problem} />
      <Table
        caption="The first receipts that could not be verified"
        columns={failureColumns}
        rows={found?.failures ?? []}
      />
    </Card>
  );
}

export function Books() {
  const work = useWork();
  const overview = useLive(at("/v1/overview", {}));
  const audit = (
    <Button
      whyNot={lacks("oversee")}
      onClick={() => work.start(() => send("post", "/v1/audits", { deep: true }).then(showJob))}
    >
      Audit now
    </Button>
  );
  return (
    <Screen title="Audit" actions={audit}>
      <Trouble problem={work.problem} />
      <div class="columns">
        <Card title="Is anything missing?">
          <MissingAtGateways edges={overview.data?.edges ?? null} />
          <When known={overview}>{({ books }) => <BooksVerdicts sum={books} />}</When>
          <p class="quiet">An audit reads a partition’s log, and accounts for each message that was ever confirmed.</p>
        </Card>
        <Receipts />
      </div>
      <JobCard belongs={(job) => job.kind === "audit"} />
      {overview.data?.edges && <EdgeCards edges={overview.data.edges} />}
      <List noun="partition" link={(given) => at("/v1/books", given)}>
        {({ items }) => (
          <Table
            caption="The last audit of each partition"
            columns={columns}
            rows={items}
            isStale={isStale}
            empty={<NoTopics />}
          />
        )}
      </List>
    </Screen>
  );
}
