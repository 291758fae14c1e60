// A group's dead letters: what broke, is it still coming, and can I send them back?
import { useState } from "preact/hooks";
import { address, change, linkTo, linkWith, useQuery, type Names } from "../data/address";
import { at, type Schema } from "../data/api";
import { useAsked, useLive } from "../data/live";
import { Bytes, bytesIn } from "../parts/bytes";
import { AsOf, Missing, NoMatch, toTopic } from "../parts/figures";
import { Button, enteredIn, Field } from "../parts/forms";
import { JobCard } from "../parts/job";
import { Card, Empty, Facts, Notice, Screen, When } from "../parts/layout";
import { Followed } from "../parts/life";
import { Pages, Table, type Column } from "../parts/table";
import { Count, Foreign, MessageLink, None, Time } from "../parts/text";
import { marked } from "../text/foreign";
import { counted, number, sum } from "../text/units";
import { NoLetters, StillComing } from "./groups";
import { Doubted, LetterMoves, type LetterChoice } from "./letter_moves";
import { pointOf } from "./messages";

type Reason = Schema["ReasonRow"];

const whys: Record<Reason["why"], string> = {
  nack: "given up by a consumer",
  "lease-expired": "the lease ran out",
  disconnected: "the consumer was lost",
  "leader-changed": "the leader ended",
  expired: "its own time ran out",
};

/** Any other choice begins at the first page. */
const choose = (changes: Parameters<typeof change>[0]) => change({ ...changes, after: null });

function reasonColumns(shapes: string[]): Column<Reason>[] {
  const tick = (shape: string) =>
    choose({ shape: shapes.includes(shape) ? shapes.filter((each) => each !== shape) : [...shapes, shape] });
  const reason = ({ shape, example }: Reason) =>
    shape !== null ? (
      <label title={marked(example)}>
        <input type="checkbox" checked={shapes.includes(shape)} onChange={() => tick(shape)} />{" "}
        {shape ? <Foreign text={shape} /> : <None>no reason given</None>}
      </label>
    ) : (
      <None>further reasons</None>
    );
  return [
    { title: "Reason, with numbers and ids taken as one", look: "wide", cell: reason },
    { title: "How it died", cell: (row) => <a href={linkWith({ why: row.why, after: null })}>{whys[row.why]}</a> },
    { title: "Letters", look: "number", cell: (row) => <Count of={row.letters} /> },
    { title: "First", look: "number", cell: (row) => <Time at={row.first} /> },
    { title: "Last", look: "number", cell: (row) => <Time at={row.last} age /> },
  ];
}

function Filters({ choice }: { choice: LetterChoice }) {
  const submit = (event: Event) => {
    const { why, reason, key, since } = enteredIn(event);
    choose({ why, reason, key, since: since && pointOf(since) });
  };
  return (
    <form
      key={[choice.why, choice.reason, choice.key, choice.since].join()}
      class="row fields"
      aria-label="Which dead letters"
      onSubmit={submit}
    >
      <label class="field">
        <span>How it died</span>
        <select name="why">
          <option value="">in any way</option>
          {Object.entries(whys).map(([why, words]) => (
            <option value={why} selected={why === choice.why}>
              {words}
            </option>
          ))}
        </select>
      </label>
      <Field label="Reason contains" name="reason" defaultValue={choice.reason} />
      <Field label="Key" name="key" defaultValue={choice.key} />
      <Field label="Died since" name="since" placeholder="2h, or a time" defaultValue={choice.since} />
      <Button>Narrow down</Button>
    </form>
  );
}

/** How many letters a choice has; none where the counts by reason cannot tell. */
function countOf({ why, shape, reason, key, since }: LetterChoice, page: Schema["ReasonRows"]): number | undefined {
  if (reason || key || since || page.missing.length > 0) return undefined;
  if (!why && !shape) return page.letters;
  if (page.next || page.counting || page.counted === null || page.items.some((row) => row.shape === null))
    return undefined;
  const chosen = page.items.filter((row) => (!why || row.why === why) && (!shape || shape.includes(row.shape ?? "")));
  return sum(chosen.map((row) => row.letters));
}

function Listed({ place, choice, round }: { place: Names; choice: LetterChoice; round: number }) {
  const { topic, group } = place;
  // Not watched: a look at this list silences the alarm dead-letters-growing, and only a person's look should.
  const link = at("/v1/topics/{topic}/groups/{group}/dead-letters", {
    topic,
    group,
    ...choice,
    limit: 25,
    after: useQuery().after,
  });
  const known = useAsked(link, { round });
  const columns: Column<Schema["DeadLetter"]>[] = [
    {
      title: "Message",
      cell: (row) => (
        <>
          <MessageLink id={row.id} /> <Doubted place={place} letter={row} />
        </>
      ),
    },
    { title: "Died", cell: (row) => <Time at={row.died} /> },
    { title: "Key", cell: (row) => <Bytes of={bytesIn(row, "key")} most={40} /> },
    {
      title: "Reason",
      look: "wide",
      cell: (row) => (row.reason ? <Foreign text={row.reason} most={200} /> : <None>{whys[row.why]}</None>),
    },
    { title: "Consumer", cell: (row) => <Foreign text={row.consumer} /> },
    { title: "Attempts", look: "number", cell: (row) => row.attempts },
  ];
  return (
    <Card
      title="The chosen letters"
      aside={
        known.at && (
          <None>
            as of <Time at={known.at} />
          </None>
        )
      }
    >
      <When known={known}>
        {({ items, next }) => (
          <Table
            caption="Dead letters"
            columns={columns}
            rows={items}
            keyOf={(row) => row.id}
            empty={next ? <Empty>None so far; there is more to read.</Empty> : <NoMatch />}
          />
        )}
      </When>
      <Pages next={known.data?.next} />
    </Card>
  );
}

export function Letters(place: Names) {
  const { topic, group } = place;
  const { why, reason, key, since, tried } = useQuery();
  const shapes = address.value.searchParams.getAll("shape");
  const choice = { why, reason, key, since, shape: shapes.length > 0 ? shapes : undefined } as LetterChoice;
  const [round, setRound] = useState(0);
  const moved = () => setRound((last) => last + 1);
  const reasons = useLive(at("/v1/topics/{topic}/groups/{group}/dead-letters/reasons", { topic, group }));
  const row = useLive(at("/v1/groups", { topic, group })).data?.items[0];
  const narrowed = Object.values(choice).some(Boolean);
  const byReason = (page: Schema["ReasonRows"]) => (
    <>
      <Filters choice={choice} />
      {page.counting && (
        <Notice>
          Counting: {number(page.counting.read)} of {number(page.counting.of)} are read.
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
        columns={reasonColumns(shapes)}
        rows={page.items.filter((each) => !why || each.why === why)}
        keyOf={(each) => `${each.why} ${each.shape}`}
      />
      {page.next && <p class="quiet">These are the most frequent of {counted(page.total, "reason")}.</p>}
      <LetterMoves place={place} choice={choice} count={countOf(choice, page)} moved={moved} />
    </>
  );
  return (
    <Screen title="Dead letters" within={[...toTopic(topic), [group, linkTo("group", { topic, group })]]}>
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
            "Still coming": <StillComing row={row} />,
            "Consumers to take them back": <Count of={row.consumers} />,
          }}
        />
      )}
      <Card title="By reason" aside={narrowed && <a href={linkTo("letters", { topic, group })}>Choose all</a>}>
        <When known={reasons}>
          {(page) => (page.letters === 0 && page.counted !== null ? <NoLetters /> : byReason(page))}
        </When>
      </Card>
      <JobCard belongs={(job) => job.subject === `${topic}/${group}`} ended={moved} />
      {tried && <Followed key={tried} title="The one that was tried" id={tried} />}
      {reasons.data?.letters !== 0 && <Listed place={place} choice={choice} round={round} />}
    </Screen>
  );
}
