// What a text from a log or a customer may be: the name of a topic or group, or a key. Ids and receipts go straight on.
import { linkTo, linkWith, useQuery } from "../data/address";
import { at } from "../data/api";
import { useAsked } from "../data/live";
import { whyNoBodies } from "../data/rights";
import { GroupTable, nameOf } from "../parts/figures";
import { Card, Empty, Screen, When } from "../parts/layout";
import { Table } from "../parts/table";
import { Foreign } from "../parts/text";
import { counted } from "../text/units";
import { messageColumns, pageOfMessages } from "./messages";

/** A key is found by reading, so only so many topics are read at once. */
const topicsMax = 6;

function KeyIn({ topic, text }: { topic: string; text: string }) {
  const known = useAsked(at("/v1/topics/{topic}/messages", { topic, key: text, ...pageOfMessages, limit: 5 }));
  return (
    <When known={known}>
      {({ items, next, looked_at, missing }) => (
        <>
          <p class="quiet">
            <a href={linkTo("messages", { topic, key: text })}>{topic}</a>: {items.length || "none"} among{" "}
            {next ? "the newest" : "its"} {counted(looked_at, "message")}
            {missing.length > 0 && `; ${counted(missing.length, "partition")} could not be read`}
          </p>
          <Table caption={`Messages of ${topic} with this key`} columns={messageColumns} rows={items} />
        </>
      )}
    </When>
  );
}

function Keys({ text, within }: { text: string; within?: string }) {
  const fullest = useAsked(at("/v1/topics", { sort: "held", limit: 100 }));
  return (
    <Card title="Messages with this key" aside={within && <a href={linkWith({ in: null })}>In other topics too</a>}>
      <When known={fullest}>
        {({ items, total }) => {
          const topics = (within ? [within] : items.map((row) => row.topic))
            .filter((topic) => !whyNoBodies(topic))
            .slice(0, topicsMax);
          return (
            <>
              {topics.map((topic) => (
                <KeyIn key={`${topic} ${text}`} topic={topic} text={text} />
              ))}
              {topics.length === 0 && <Empty>There is no topic here whose messages you may read.</Empty>}
              {!within && total > topics.length && topics.length > 0 && (
                <Empty>
                  Only the largest {topics.length} of {counted(total, "topic")} were searched. To search another one,
                  open it first.
                </Empty>
              )}
            </>
          );
        }}
      </When>
    </Card>
  );
}

export function Search() {
  const { q = "", in: within } = useQuery();
  const match = /^.{1,255}$/.test(q.trim()) ? q.trim() : undefined;
  const topics = useAsked(match ? at("/v1/topics", { match, sort: "name", limit: 20 }) : undefined).data;
  const groups = useAsked(match ? at("/v1/groups", { match, limit: 20 }) : undefined).data;
  const all = (screen: "topics" | "groups", total: number) => <a href={linkTo(screen, { match })}>All {total} ›</a>;
  return (
    <Screen title={q ? `Search: ${q}` : "Search"}>
      {topics && topics.total > 0 && (
        <Card title="Topics" aside={topics.next && all("topics", topics.total)}>
          <ul class="list">
            {topics.items.map((row) => (
              <li>
                <a href={linkTo("topic", { topic: row.topic })}>
                  <Foreign text={nameOf(row)} />
                </a>
              </li>
            ))}
          </ul>
        </Card>
      )}
      {groups && groups.total > 0 && (
        <Card title="Groups" aside={groups.next && all("groups", groups.total)}>
          <GroupTable rows={groups.items} empty={null} />
        </Card>
      )}
      {q ? (
        <Keys text={q} within={within} />
      ) : (
        <Empty>Type a message id, a receipt, a key or a name into the field above.</Empty>
      )}
    </Screen>
  );
}
