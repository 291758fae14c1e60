// What can be done with the selected dead letters: try one, dry run, redrive, move to another topic, save, delete.
import { useState } from "preact/hooks";
import { address, change, type Names } from "../data/address";
import { at, read, Refusal, send, session, type Answered, type Link, type Schema } from "../data/api";
import { lacks, whyNot } from "../data/rights";
import { Said } from "../parts/figures";
import { Forecast } from "../parts/forecast";
import { Action, Button, Field, numberIn, useWork, type Entered } from "../parts/forms";
import { showJob } from "../parts/job";
import { Trouble } from "../parts/layout";
import { Save } from "../parts/table";
import { Command, Quoted } from "../parts/text";
import { offerUndo } from "../parts/undo";
import { command } from "../text/foreign";
import { counted, span } from "../text/units";
import {
  isFiltered,
  letterList as list,
  requestOf,
  selectAll,
  selectIds,
  shortId,
  type Selection,
} from "./letter_selection";

interface Props {
  place: Names;
  selection: Selection;
  /** Of the selected dead letters; none: not known. */
  count: number | undefined;
  moved: () => void;
}

const redrive = ({ topic, group }: Names, body: Parameters<typeof send<"post", `${typeof list}/redrive`>>[3]) =>
  send("post", `${list}/redrive`, { topic, group }, body);

/** What is listed or saved: the ticked dead letters, or else all that pass the filter and are not unticked. */
const queryOf = ({ filter, except, ids }: Selection) => (ids.length > 0 ? { ids } : { ...filter, except });

/** Dead letters that come later must not find the selection still there. */
function started(job: Schema["Job"]): void {
  selectAll(false);
  showJob(job);
}

/** The job may outlast its screen, and says only at its end what the trash has kept. */
async function offerUndoOf(job: Schema["Job"], moved: () => void): Promise<void> {
  while (job.state === "running") {
    await new Promise((again) => setTimeout(again, 400));
    job = await read(at("/v1/jobs/{job}", { job: job.id }));
  }
  const disposal = job.summary && "disposal" in job.summary && job.summary.disposal;
  if (!disposal) return;
  offerUndo({ disposal }, () => {
    if (address.value.searchParams.get("job") === job.id) change({ job: null });
    moved();
  });
}

/** Redrives the first selected dead letter, and has the screen follow its trace. */
async function tryOne({ place, selection, moved }: Props): Promise<void> {
  const { topic, group } = place;
  let letter: Schema["DeadLetter"] | undefined;
  let link: Link<Answered<typeof list>> | null = at(list, { topic, group, ...queryOf(selection), limit: 25 });
  while (link && !letter) {
    const page: Answered<typeof list> = await read(link);
    letter = page.items.find((each) => !each.transfer);
    link = page.next;
  }
  if (!letter) throw new Refusal({ status: 0, code: "not_found", detail: "no selected dead letter can be redriven" });
  const { id } = letter;
  const job = await redrive(place, { ids: [id], wait: "10s" });
  if (!selection.all) selectIds(selection.ids.filter((each) => each !== shortId(id)));
  const [result] = job.results;
  if (result && "to" in result && result.to) change({ tried: result.to, job: null });
  else showJob(job);
  moved();
}

function RateLimit({ count, line }: { count: number | undefined; line?: (rate?: string) => string | false }) {
  const [rate, setRate] = useState("500");
  const typed = line?.(rate || undefined);
  const takes =
    Number(rate) > 0 && count !== undefined && `This takes about ${span(Math.ceil(count / Number(rate)) * 1000)}. `;
  return (
    <>
      <Field
        label="Messages per second; empty: no limit"
        name="rate"
        type="number"
        min={1}
        value={rate}
        onInput={(event) => setRate(event.currentTarget.value)}
      />
      <p>{takes}The job runs on the node, and continues if you close this page.</p>
      {typed && <Command line={typed} />}
    </>
  );
}

function redriveCommand({ place: { topic, group }, selection }: Props, rate?: string): string | false {
  const { ids, filter } = selection;
  if (ids.length > 0) return command("dlq redrive", [topic, ...ids], { group, rate });
  // No argument can hold a NUL: cut off there, a filter would select other dead letters.
  const isTypable = !Object.values(filter).join().includes("\0");
  return isTypable && command("dlq redrive", [topic], { group, ...requestOf(selection), rate });
}

/** Shows the filter that is in effect, which may differ from what has been typed into the form since. */
function Selected({ selection: { ids, filter, except }, place: { topic } }: Props) {
  const named = (some: string[]) => some.map((id) => `${topic}/${id}`).join(", ");
  if (ids.length > 0) return <p class="id">{named(ids)}</p>;
  return (
    <>
      {isFiltered(filter) ? (
        <ul>
          {Object.entries(filter).map(
            ([name, value]) =>
              value && (
                <li>
                  {name === "why" ? "cause" : name}:{" "}
                  {[value].flat().flatMap((each, at) => [at > 0 && " or ", <Quoted text={each} />])}
                </li>
              ),
          )}
        </ul>
      ) : (
        <p>
          <strong>These are all dead letters of the group.</strong>
        </p>
      )}
      {except.length > 0 && (
        <p>
          Except for <span class="id">{named(except)}</span>.
        </p>
      )}
      <p>This includes matching dead letters that have arrived since the list was loaded.</p>
    </>
  );
}

function Saving({ place, selection, format, words }: Props & { format: "csv" | "ndjson"; words: string }) {
  const { topic, group } = place;
  const bodies = session.value?.bodies && !lacks("consume", place);
  const link = at(list, { topic, group, ...queryOf(selection), bodies, format });
  return (
    <Save link={link} name={`${group}-dead-letters.${format}`}>
      {words}
    </Save>
  );
}

export function LetterMoves(props: Props) {
  const { place, selection, count } = props;
  const { topic, group } = place;
  const work = useWork();
  const selected = requestOf(selection);
  const isEmpty = (!selected || count === 0) && "No dead letter is selected.";
  const mayNot = whyNot("consume", place) ?? isEmpty;
  const those = count === undefined ? "all matching dead letters" : counted(count, "dead letter");
  const sendAll = ({ rate, to }: Entered) => redrive(place, { ...selected, rate: numberIn(rate), to }).then(started);
  const dryRun = () => redrive(place, { ...selected, dry_run: true }).then(showJob);
  const purge = async ({ confirm }: Entered) => {
    const job = await send("post", `${list}/purge`, { topic, group, confirm }, { ...selected, wait: "3s" });
    started(job);
    offerUndoOf(job, props.moved).catch(() => {}); // the job’s card shows a node that has stopped answering
  };
  const forecast = async () => ({
    disposal: (await read(at("/v1/topics/{topic}/trash", { topic }))).dead_letter_disposal,
  });
  return (
    <>
      <div class="row" role="group" aria-label="Actions on the selection">
        <Button whyNot={mayNot} onClick={() => work.start(() => tryOne(props))}>
          Try one
        </Button>
        <Button whyNot={mayNot} onClick={() => work.start(dryRun)}>
          Dry run
        </Button>
        <Action label="Redrive" title={`Redrive ${those} to ${group}`} verb="Redrive" whyNot={mayNot} run={sendAll}>
          <RateLimit count={count} line={(rate) => redriveCommand(props, rate)} />
        </Action>
        <Action
          label="Move to topic"
          title={`Move ${those} to another topic`}
          verb="Move"
          whyNot={whyNot("manage", place) ?? isEmpty}
          run={sendAll}
        >
          <Field label="Topic, or topic/partition" name="to" required />
          <RateLimit count={count} />
        </Action>
        <Saving {...props} format="csv" words="Save as CSV" />
        <span class="apart">
          <Action
            label="Delete"
            title={`Delete ${those}`}
            verb="Delete the dead letters"
            confirm={group}
            whyNot={mayNot}
            run={purge}
          >
            <Selected {...props} />
            <Forecast ask={forecast} />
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

/** A dead letter on its way to another topic. If nobody knows whether it has arrived, a person decides. */
export function Doubted({ place, letter: { id, transfer } }: { place: Names; letter: Schema["DeadLetter"] }) {
  if (!transfer) return null;
  if (transfer.state === "under-way") return <span class="badge">moving to {transfer.to}</span>;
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
        <Said text={transfer.why} /> Look for it there. If it has arrived, delete this one afterwards; if not, move it
        again.
      </p>
    </Action>
  );
}
