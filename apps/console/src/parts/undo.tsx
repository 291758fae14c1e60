// After a purge or a deletion, a bar says what the node has done, and offers to bring back what it has kept.
import { useEffect } from "preact/hooks";
import { linkTo } from "../data/address";
import { send, type Schema } from "../data/api";
import { Cell, useCell } from "../data/cell";
import { counted } from "../text/units";
import { Button, enteredIn, Field, useWork } from "./forms";
import { Trouble } from "./layout";
import { Foreign, Time } from "./text";

type Item = Schema["TrashItem"];

interface Offer extends Partial<Schema["Disposal"]> {
  key: number;
  says: string;
  /** Those that are still in the trash. */
  items: Item[];
  restored: number;
  missing: string[];
  undone?: () => void;
}

/** The newest first. */
const offers = new Cell<Offer[]>([]);
let lastKey = 0;

const dismiss = (isMeant: (offer: Offer) => boolean) => offers.set(offers.value.filter((each) => !isMeant(each)));

/** Earlier answers stay for as long as they can be undone. */
export function offerUndo({ disposal }: { disposal: Schema["Disposal"] }, undone?: () => void): void {
  dismiss((each) => each.items.length === 0);
  offers.set([{ ...disposal, key: ++lastKey, restored: 0, missing: [], undone }, ...offers.value]);
}

/** The topic’s trash has been emptied. */
export const withdrawUndo = (topic: string) => dismiss((each) => each.items[0]?.topic === topic);

/** `missing` has a sentence for each thing that has not come back. @throws Refusal */
export async function restore(
  { topic, queue, item, partition }: Item,
  to?: string,
): Promise<{ messages: number; missing: string[] }> {
  const done = await send("post", "/v1/topics/{topic}/trash/restore", { topic }, { item, to });
  const messages = done.restored + done.dead_letters;
  const withoutItem = (offer: Offer): Offer => {
    const items = offer.items.filter((each) => each.topic !== topic || each.item !== item);
    if (items.length === offer.items.length) return offer;
    const [restored, missing] = [offer.restored + messages, [...offer.missing, ...done.missing]];
    if (items.length > 0) return { ...offer, items, restored, missing };
    offer.undone?.();
    const name = to ?? queue ?? topic;
    const says =
      partition === null
        ? `Undone: ${name} is back, with ${counted(restored, "unread message")}.`
        : `Undone: ${counted(restored, "message")} restored to ${name}.`;
    return { key: offer.key, says, items, restored, missing };
  };
  offers.set(offers.value.map(withoutItem));
  return { messages, missing: done.missing };
}

function Offered({ offer }: { offer: Offer }) {
  const { key, says, undo_says, missing, until, items } = offer;
  const work = useWork();
  const undo = (event: Event) => {
    const { to } = enteredIn(event);
    work.start(async () => {
      for (const each of items) await restore(each, to);
    });
  };
  const needsName = ["topic_exists", "bad_name"].includes(work.problem?.code ?? "");
  return (
    <li>
      <span class="grows" role="status">
        <Foreign text={[says, undo_says ?? [], missing].flat().join(" ")} />{" "}
        {until && (
          <span class="quiet">
            In the <a href={linkTo("trash")}>trash</a> until <Time at={until} />.
          </span>
        )}
      </span>
      <Trouble problem={work.problem} />
      <form class="row fields" onSubmit={undo}>
        {needsName && <Field label="Another name" name="to" required />}
        {items.length > 0 && <Button look="main">{needsName ? "Restore" : "Undo"}</Button>}
        <Button onClick={() => dismiss((each) => each.key === key)}>Dismiss</Button>
      </form>
    </li>
  );
}

export function UndoBar() {
  const all = useCell(offers);
  useEffect(() => () => offers.set([]), []); // the next user is not to see them
  if (all.length === 0) return null;
  return (
    <aside class="card undo" aria-label="Undo">
      <ul class="list">
        {all.map((offer) => (
          <Offered key={offer.key} offer={offer} />
        ))}
      </ul>
    </aside>
  );
}
