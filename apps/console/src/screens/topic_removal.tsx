// Purging and deleting a topic.
import { go, linkTo } from "../data/address";
import { send } from "../data/api";
import { whyNot } from "../data/rights";
import { Forecast } from "../parts/forecast";
import { Action, type Entered } from "../parts/forms";
import { Card } from "../parts/layout";
import { offerUndo } from "../parts/undo";

export function TopicRemoval({ topic }: { topic: string }) {
  const asked = { confirm: topic, whyNot: whyNot("manage", { topic }) };
  const purge = async ({ confirm }: Entered) =>
    offerUndo(await send("post", "/v1/topics/{topic}/purge", { topic, confirm }, {}));
  const remove = async ({ confirm }: Entered) => {
    offerUndo(await send("delete", "/v1/topics/{topic}", { topic, confirm }));
    go(linkTo("topics"));
  };
  return (
    <Card title="Danger zone">
      <ul class="list">
        <li>
          <span class="grows">Delete the messages, and keep the topic and its groups.</span>
          <Action
            label="Purge"
            look="emptying"
            title={`Purge the messages of ${topic}`}
            verb="Purge the messages"
            run={purge}
            {...asked}
          >
            <Forecast ask={() => send("post", "/v1/topics/{topic}/purge", { topic }, { dry_run: true })} />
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
            <Forecast ask={() => send("delete", "/v1/topics/{topic}", { topic, dry_run: true })} />
          </Action>
        </li>
      </ul>
    </Card>
  );
}
