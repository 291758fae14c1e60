// After a purge or a deletion, a bar offers to bring back what has just gone to the trash.
import { linkTo } from "../data/address";
import { at, read, send, type Schema } from "../data/api";
import { Cell, useCell } from "../data/cell";
import { counted } from "../text/units";
import { Button, useWork } from "./forms";
import { Trouble } from "./layout";

type Item = Schema["TrashItem"];

/** Without items, it only tells. */
const offer = new Cell<{ words: string; items: Item[] } | undefined>(undefined);

const itemsOf = (topic: string): Promise<Item[]> =>
  read(at("/v1/topics/{topic}/trash", { topic })).then(
    ({ items }) => items,
    () => [],
  );

const stateOf = ({ item, messages, dead_letters }: Item) => `${item} ${messages} ${dead_letters}`;

/** `missing` has a sentence for each thing that has not come back. @throws Refusal */
export async function restore({ topic, item }: Item, to?: string): Promise<{ messages: number; missing: string[] }> {
  const done = await send("post", "/v1/topics/{topic}/trash/restore", { topic }, { item, to });
  return { messages: done.restored + done.dead_letters, missing: done.missing };
}

/** Does the work, and offers to undo it if it has added items with such a cause to the topic’s trash. */
export async function undoable<T>(topic: string, cause: RegExp, words: string, work: () => Promise<T>): Promise<T> {
  const before = (await itemsOf(topic)).map(stateOf);
  const outcome = await work();
  const items = (await itemsOf(topic)).filter((each) => cause.test(each.cause) && !before.includes(stateOf(each)));
  offer.set(items.length > 0 ? { words, items: items.reverse() } : undefined);
  return outcome;
}

export function UndoBar() {
  const shown = useCell(offer);
  const work = useWork();
  if (!shown) return null;
  const undo = async () => {
    let messages = 0;
    const missing: string[] = [];
    for (const [done, each] of shown.items.entries()) {
      const back = await restore(each);
      messages += back.messages;
      missing.push(...back.missing);
      offer.set({ ...shown, items: shown.items.slice(done + 1) });
    }
    offer.set({ words: [`Undone: ${counted(messages, "message")} restored.`, ...missing].join(" "), items: [] });
  };
  return (
    <aside class="card" aria-label="Undo">
      <div class="row">
        <span role="status">{shown.words}</span>
        {shown.items.length > 0 && (
          <>
            <Button look="main" onClick={() => work.start(undo)}>
              Undo
            </Button>
            <a href={linkTo("trash")}>Trash</a>
          </>
        )}
        <Button onClick={() => offer.set(undefined)}>Dismiss</Button>
      </div>
      <Trouble problem={work.problem} />
    </aside>
  );
}
