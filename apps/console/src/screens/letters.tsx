// A group's dead letters: why they failed, whether more are coming, and which to redrive or delete.
import { useState } from "preact/hooks";
import { change, linkTo, linkWith, useQuery, type Names } from "../data/address";
import { at, type Schema } from "../data/api";
import { useCell } from "../data/cell";
import { zone } from "../data/choices";
import { useAsked, useLive } from "../data/live";
import { Bytes, bytesIn } from "../parts/bytes";
import { AsOf, Missing, NoMatch, useTopicCrumbs } from "../parts/figures";
import { Button, enteredIn, Field } from "../parts/forms";
import { JobCard } from "../parts/job";
import { Card, Empty, Facts, Notice, Screen, When } from "../parts/layout";
import { Followed } from "../parts/life";
import { Pages, Table, type Column } from "../parts/table";
import { Count, Foreign, MessageLink, None, Time } from "../parts/text";
import { marked } from "../text/foreign";
import { pointOf, pointText } from "../text/moments";
import { counted, number, sum } from "../text/units";
import { NoLetters, StillComing } from "./groups";
import { Doubted, LetterMoves } from "./letter_moves";
import {
  isFiltered,
  letterList,
  selectAll,
  selectAllExcept,
  selectIds,
  selectPatterns,
  shortId,
  unselected,
  useSelection,
  type LetterFilter,
  type Selection,
} from "./letter_selection";

type Reason = Schema["ReasonRow"];
type Letter = Schema["DeadLetter"];

const whys: Record<Reason["why"], string> = {
  nack: "nacked",
  "lease-expired": "lease expired",
  disconnected: "consumer disconnected",
  "leader-changed": "leader changed",
  expired: "message expired",
  filter: "filter could not be evaluated",
  overflow: "length limit exceeded",
};

const toggled = (all: string[], one: string) =>
  all.includes(one) ? all.filter((each) => each !== one) : [...all, one];

function reasonColumns({ filter, all }: Selection, rows: Reason[]): Column<Reason>[] {
  const listed = filter.pattern ?? [];
  const ticked = all ? (filter.pattern ?? [...new Set(rows.flatMap((row) => row.shape ?? []))]) : [];
  const reason = ({ shape, example }: Reason) =>
    shape !== null ? (
      <label title={marked(example)}>
        <input
          type="checkbox"
          checked={ticked.includes(shape)}
          indeterminate={!all && listed.includes(shape)}
          onChange={() => selectPatterns(toggled(ticked, shape))}
        />{" "}
        {shape ? <Foreign text={shape} /> : <None>no reason given</None>}
      </label>
    ) : (
      <None>other reasons</None>
    );
  const cause = ({ why }: Reason) => <a href={linkWith({ ...unselected, why, after: null })}>{whys[why]}</a>;
  return [
    { title: "Reason, with numbers and ids masked", look: "wide", cell: reason },
    { title: "Cause", cell: cause },
    { title: "Count", look: "number", cell: (row) => <Count of={row.letters} /> },
    { title: "First", look: "number", cell: (row) => <Time at={row.first} /> },
    { title: "Last", look: "number", cell: (row) => <Time at={row.last} age /> },
  ];
}

function Filters({ filter }: { filter: LetterFilter }) {
  const chosen = useCell(zone);
  const submit = (event: Event) => {
    const { why, reason, key, since, filter: condition } = enteredIn(event);
    change({
      ...unselected,
      why,
      reason,
      key,
      since: since && pointOf(since.replace(/^\d+$/, "$&s"), chosen),
      filter: condition,
      after: null,
    });
  };
  return (
    <form
      key={[filter.why, filter.reason, filter.key, filter.since, filter.filter, chosen].join()}
      class="row fields"
      aria-label="Filter dead letters"
      onSubmit={submit}
    >
      <label class="field">
        <span>Cause</span>
        <select name="why">
          <option value="">any</option>
          {Object.entries(whys).map(([why, words]) => (
            <option value={why} selected={why === filter.why}>
              {words}
            </option>
          ))}
        </select>
      </label>
      <Field label="Reason contains" name="reason" defaultValue={filter.reason} />
      <Field label="Key" name="key" defaultValue={filter.key} />
      <Field
        label="Failed since"
        name="since"
        placeholder="2h, or a time"
        defaultValue={pointText(filter.since ?? "", chosen)}
      />
      <Field label="SQL filter" name="filter" placeholder="tenant = 'acme'" defaultValue={filter.filter} />
      <Button>Filter</Button>
    </form>
  );
}

function Reasons({ page, selection }: { page: Schema["ReasonRows"]; selection: Selection }) {
  const { why } = selection.filter;
  const rows = page.items.filter((each) => !why || each.why === why);
  return (
    <>
      <Filters filter={selection.filter} />
      {page.counting && (
        <Notice>
          Counting: {number(page.counting.read)} of {number(page.counting.of)} read.
          {page.counted && (
            <>
              {" "}
              The counts by reason are as of <Time at={page.counted} />.
            </>
          )}
        </Notice>
      )}
      <Table
        caption="Dead letters by reason"
        columns={reasonColumns(selection, rows)}
        rows={rows}
        keyOf={(each) => `${each.why} ${each.shape}`}
      />
      {page.next && <p class="quiet">These are the most frequent of {counted(page.total, "reason")}.</p>}
    </>
  );
}

/** How many dead letters pass a filter; none where the counts by reason cannot tell. */
function countOf(
  { why, pattern, reason, key, since, filter }: LetterFilter,
  page?: Schema["ReasonRows"],
): number | undefined {
  if (!page || reason || key || since || filter || page.missing.length > 0) return undefined;
  if (!why && !pattern) return page.letters;
  if (page.next || page.counting || page.counted === null || page.items.some((row) => row.shape === null))
    return undefined;
  const chosen = page.items.filter(
    (row) => (!why || row.why === why) && (!pattern || pattern.includes(row.shape ?? "")),
  );
  return sum(chosen.map((row) => row.letters));
}

/** A selection of which `rows` is the whole list. Changed by hand, it then takes in none that arrive later. */
function byIds(selection: Selection, rows: Letter[]): Selection {
  if (!selection.all) return selection;
  const ids = rows.map((row) => shortId(row.id)).filter((id) => !selection.except.includes(id));
  return { ...selection, all: false, except: [], ids };
}

function letterColumns(place: Names, { all, except, ids }: Selection): Column<Letter>[] {
  const message = (row: Letter) => (
    <>
      <input
        type="checkbox"
        class="tick"
        aria-label={`Select ${row.id}`}
        checked={all ? !except.includes(shortId(row.id)) : ids.includes(shortId(row.id))}
        onChange={() =>
          all ? selectAllExcept(toggled(except, shortId(row.id))) : selectIds(toggled(ids, shortId(row.id)))
        }
      />
      <MessageLink id={row.id} /> <Doubted place={place} letter={row} />
    </>
  );
  return [
    { title: "Message", cell: message },
    { title: "Failed", cell: (row) => <Time at={row.died} /> },
    { title: "Key", cell: (row) => <Bytes of={bytesIn(row, "key")} most={40} /> },
    {
      title: "Reason",
      look: "wide",
      cell: (row) => (row.reason ? <Foreign text={row.reason} most={200} /> : <None>{whys[row.why]}</None>),
    },
    { title: "Consumer", cell: (row) => <Foreign text={row.consumer} /> },
    { title: "Attempts", look: "number", cell: (row) => row.attempts },
  ];
}

interface ListedProps {
  place: Names;
  selection: Selection;
  reasons: Schema["ReasonRows"] | undefined;
  round: number;
  moved: () => void;
}

function Listed({ place, selection, reasons, round, moved }: ListedProps) {
  const { topic, group } = place;
  const { filter, all, except, ids } = selection;
  const { after } = useQuery();
  // Not watched: a look at this list clears the alarm dead-letters-growing, and only a person's look should.
  const known = useAsked(at(letterList, { topic, group, ...filter, limit: 25, after }), { round });
  const matching = countOf(filter, reasons);
  // An unticked one counts only while it is a dead letter and passes the filter.
  const unticked = useAsked(
    except.length > 0 ? at(letterList, { topic, group, ...filter, ids: except, limit: 1000 }) : undefined,
    { round },
  ).data;
  const spared = unticked && !unticked.next ? unticked.items.length : except.length;
  const count = all ? matching && Math.max(matching - spared, 0) : ids.length;
  const aside = known.at && (
    <>
      <None>
        as of <Time at={known.at} />
      </None>
      <Button onClick={moved}>Refresh</Button>
    </>
  );
  return (
    <Card title="Messages" aside={aside}>
      <div class="row">
        <label>
          <input
            type="checkbox"
            class="tick"
            checked={all && except.length === 0}
            indeterminate={ids.length + except.length > 0}
            onChange={() => selectAll(!all && ids.length === 0)}
          />
          Select all {matching !== undefined && number(matching)} {isFiltered(filter) && "matching"}
        </label>
        <strong class="apart" role="status">
          {count === undefined ? "All matching" : count === 0 ? "None" : number(count)} selected
          {count === undefined && spared > 0 && `, except for ${number(spared)}`}
        </strong>
      </div>
      <LetterMoves {...{ place, selection, count, moved }} />
      <When known={known}>
        {({ items, next }) => (
          <Table
            caption="Dead letters"
            columns={letterColumns(place, after || next ? selection : byIds(selection, items))}
            rows={items}
            keyOf={(row) => row.id}
            empty={next ? <Empty>No match so far. The search continues on the next page.</Empty> : <NoMatch />}
          />
        )}
      </When>
      <Pages next={known.data?.next} />
    </Card>
  );
}

export function Letters(place: Names) {
  const { topic, group } = place;
  const { tried } = useQuery();
  const selection = useSelection();
  const [round, setRound] = useState(0);
  const moved = () => setRound((last) => last + 1);
  const reasons = useLive(at("/v1/topics/{topic}/groups/{group}/dead-letters/reasons", { topic, group }));
  const row = useLive(at("/v1/groups", { topic, group })).data?.items[0];
  const clear = isFiltered(selection.filter) && <a href={linkTo("letters", { topic, group })}>Clear the filter</a>;
  return (
    <Screen
      title="Dead letters"
      within={[...useTopicCrumbs(topic), [row?.kafka_id ?? group, linkTo("group", { topic, group })]]}
    >
      <Missing of={reasons.data} />
      {row && (
        <Facts
          look="figures"
          of={{
            "Dead letters": (
              <>
                <Count of={row.dead} /> <AsOf row={row} />
              </>
            ),
            "Still arriving": <StillComing row={row} />,
            Consumers: <Count of={row.consumers} />,
          }}
        />
      )}
      <Card title="By reason" aside={clear}>
        <When known={reasons}>
          {(page) =>
            page.letters === 0 && page.counted !== null ? <NoLetters /> : <Reasons page={page} selection={selection} />
          }
        </When>
      </Card>
      <JobCard belongs={(job) => job.subject === `${topic}/${group}`} ended={moved} />
      {tried && <Followed key={tried} title="Redriven message" id={tried} />}
      {reasons.data?.letters !== 0 && <Listed {...{ place, selection, round, moved }} reasons={reasons.data} />}
    </Screen>
  );
}
