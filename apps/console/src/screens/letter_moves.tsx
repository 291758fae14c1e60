// What can be done with the chosen dead letters: try one, dry run, send back, send elsewhere, save, delete.
import { useState } from "preact/hooks";
import { change, type Names } from "../data/address";
import { at, read, Refusal, send, session, type Answered, type Asking, type Link, type Schema } from "../data/api";
import { lacks, whyNot } from "../data/rights";
import { Said } from "../parts/figures";
import { Action, Button, Field, numberIn, useWork, type Entered } from "../parts/forms";
import { showJob } from "../parts/job";
import { Trouble } from "../parts/layout";
import { Save } from "../parts/table";
import { Command, Foreign } from "../parts/text";
import { command } from "../text/foreign";
import { counted, number, span } from "../text/units";

const list = "/v1/topics/{topic}/groups/{group}/dead-letters";
export type LetterChoice = Pick<Asking<typeof list, "get">, "why" | "reason" | "shape" | "since" | "key">;

interface Props {
  place: Names;
  choice: LetterChoice;
  /** None: not known. */
  count: number | undefined;
  moved: () => void;
}

const redrive = ({ topic, group }: Names, wish: Parameters<typeof send<"post", `${typeof list}/redrive`>>[3]) =>
  send("post", `${list}/redrive`, { topic, group }, wish);

/** The node takes no empty filter for "all". */
const spelt = (choice: LetterChoice) => (Object.values(choice).some(Boolean) ? choice : { all: true });
const purge = ({ topic, group }: Names, choice: LetterChoice, confirm?: string) =>
  send("post", `${list}/purge`, { topic, group, confirm }, spelt(choice)).then(showJob);
/** No argument can hold a NUL: cut off there, a filter would choose other letters. */
const isTypable = (choice: LetterChoice) => !Object.values(choice).join().includes("\0");
const wordsFor = (count: number | undefined) =>
  count === undefined ? "the chosen dead letters" : counted(count, "dead letter");

/** Sends the first of the choice back, and has the screen follow its new life. */
async function tryOne({ place, choice, moved }: Props): Promise<void> {
  let letter: Schema["DeadLetter"] | undefined;
  let link: Link<Answered<typeof list>> | null = at(list, {
    topic: place.topic,
    group: place.group,
    ...choice,
    limit: 25,
  });
  while (link && !letter) {
    const page: Answered<typeof list> = await read(link);
    letter = page.items.find((each) => !each.transfer);
    link = page.next;
  }
  if (!letter)
    throw new Refusal({ status: 0, code: "not_found", detail: "no dead letter of this choice is free to be sent" });
  const job = await redrive(place, { ids: [letter.id], wait: "10s" });
  const [result] = job.results;
  if (result && "to" in result && result.to) change({ tried: result.to, job: null });
  else showJob(job);
  moved();
}

function Pace({ count, line }: { count: number | undefined; line?: (rate?: string) => string | false }) {
  const [rate, setRate] = useState("500");
  const typed = line?.(rate || undefined);
  const takes =
    Number(rate) > 0 && count !== undefined && `That takes about ${span(Math.ceil(count / Number(rate)) * 1000)}. `;
  return (
    <>
      <Field
        label="Messages a second; empty: as fast as it goes"
        name="rate"
        type="number"
        min={1}
        value={rate}
        onInput={(event) => setRate(event.currentTarget.value)}
      />
      <p>{takes}The job runs on the node, and goes on when this page is closed.</p>
      {typed && <Command line={typed} />}
    </>
  );
}

/** What is typed into a filter's field counts only once it is sent. */
function Filters({ choice }: { choice: LetterChoice }) {
  const given = Object.entries(choice).filter(([, value]) => value);
  if (given.length === 0) return <p>No filter is set: these are all dead letters of the group.</p>;
  return (
    <ul>
      {given.map(([name, value]) => (
        <li>
          {name}: <Foreign text={[value].flat().join(", or ")} most={200} />
        </li>
      ))}
    </ul>
  );
}

function Saving({ place, choice, format, words }: Props & { format: "csv" | "ndjson"; words: string }) {
  const { topic, group } = place;
  const bodies = session.value?.bodies && !lacks("consume", place);
  return (
    <Save link={at(list, { topic, group, ...choice, bodies, format })} name={`${group}-dead-letters.${format}`}>
      {words}
    </Save>
  );
}

export function LetterMoves(props: Props) {
  const { place, choice, count } = props;
  const { topic, group } = place;
  const work = useWork();
  const mayNot = whyNot("consume", place) ?? (count === 0 && "No dead letter is chosen.");
  const those = wordsFor(count);
  const sendAll = ({ rate, to }: Entered) =>
    redrive(place, { ...spelt(choice), rate: numberIn(rate), to }).then(showJob);
  const dryRun = () => redrive(place, { ...spelt(choice), dry_run: true }).then(showJob);
  return (
    <>
      <div class="row moves" role="group" aria-label="What to do with them">
        <strong>
          {count === undefined ? "Those that fit" : `${"all" in spelt(choice) ? "All " : ""}${number(count)} chosen`}
        </strong>
        <Button whyNot={mayNot} onClick={() => work.start(() => tryOne(props))}>
          Try one
        </Button>
        <Button whyNot={mayNot} onClick={() => work.start(dryRun)}>
          Dry run
        </Button>
        <Action
          label="Send back"
          title={`Send ${those} back to ${group}`}
          verb="Send back"
          whyNot={mayNot}
          run={sendAll}
        >
          <Pace
            count={count}
            line={(rate) => isTypable(choice) && command("dlq redrive", [topic], { group, ...spelt(choice), rate })}
          />
        </Action>
        <Action
          label="To another topic"
          title={`Send ${those} to another topic`}
          verb="Send"
          whyNot={whyNot("manage", place) ?? (count === 0 && mayNot)}
          run={sendAll}
        >
          <Field label="Topic, or topic/partition" name="to" required />
          <Pace count={count} />
        </Action>
        <Saving {...props} format="csv" words="Save as CSV" />
        <span class="apart">
          <Action
            label="Delete"
            title={`Delete ${those}`}
            verb="Delete for good"
            confirm={group}
            whyNot={mayNot}
            run={({ confirm }) => purge(place, choice, confirm)}
          >
            <Filters choice={choice} />
            <p>The group {group} will never get them. Those that die meanwhile and fit the choice go too.</p>
            <p>
              <Saving {...props} format="ndjson" words="Save them first" />
            </p>
          </Action>
        </span>
      </div>
      <Trouble problem={work.problem} />
    </>
  );
}

/** A letter on its way to another topic. If nobody knows whether it has arrived, a person decides. */
export function Doubted({ place, letter: { id, transfer } }: { place: Names; letter: Schema["DeadLetter"] }) {
  if (!transfer) return null;
  if (transfer.state === "under-way") return <span class="badge">on its way to {transfer.to}</span>;
  const release = () =>
    send("post", `${list}/release`, { topic: place.topic, group: place.group }, { ids: [id] }).then(showJob);
  return (
    <Action
      label="In doubt"
      title={`${id} may have arrived at ${transfer.to}`}
      verb="Make it an ordinary dead letter"
      whyNot={whyNot("consume", place)}
      run={release}
    >
      <p>
        <Said text={transfer.why} /> Look for it there. If it has arrived, delete this one afterwards; if not, send it
        again.
      </p>
    </Action>
  );
}
