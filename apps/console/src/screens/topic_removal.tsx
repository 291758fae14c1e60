// Purging and deleting a topic.
import { useState } from "preact/hooks";
import { go, linkTo } from "../data/address";
import { send, type Schema } from "../data/api";
import { whyNot } from "../data/rights";
import { skippedUndecided } from "../parts/figures";
import { Action, type Entered } from "../parts/forms";
import { Card } from "../parts/layout";
import { State } from "../parts/text";
import { undoable } from "../parts/undo";
import { counted } from "../text/units";

export function TopicRemoval({ topic }: { topic: string }) {
  const [purged, setPurged] = useState<Schema["TopicPurged"]>();
  const asked = { confirm: topic, whyNot: whyNot("manage", { topic }) };
  const purge = async ({ confirm }: Entered) =>
    setPurged(
      await undoable(topic, /^purge$/, `The purged messages of ${topic} are in the trash.`, () =>
        send("post", "/v1/topics/{topic}/purge", { topic, confirm }, {}),
      ),
    );
  const remove = ({ confirm }: Entered) =>
    undoable(topic, /^topic-deleted$/, `The topic ${topic} is in the trash.`, () =>
      send("delete", "/v1/topics/{topic}", { topic, confirm }),
    ).then(() => go(linkTo("topics")));
  return (
    <Card title="Danger zone">
      <ul class="list">
        <li>
          <span class="grows" role="status">
            {purged === undefined ? (
              "Delete the messages, and keep the topic and its groups."
            ) : (
              <State tone="good">
                {counted(purged.purged, "message")} purged.{skippedUndecided(purged.undecided)}
              </State>
            )}
          </span>
          <Action
            label="Purge"
            look="emptying"
            title={`Purge the messages of ${topic}`}
            verb="Purge the messages"
            run={purge}
            {...asked}
          >
            <p>No group will get the messages that are ready or undecided now. The topic still accepts new ones.</p>
          </Action>
        </li>
        <li>
          <span class="grows">Delete the topic with everything in it.</span>
          <Action
            label="Delete topic"
            title={`Delete the topic ${topic}`}
            verb="Delete the topic"
            run={remove}
            {...asked}
          >
            <p>
              Its messages, groups and dead letters are deleted on every node. They can be restored for as long as the
              trash keeps them.
            </p>
          </Action>
        </li>
      </ul>
    </Card>
  );
}
