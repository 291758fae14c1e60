// Deleting a group.
import { go, linkTo } from "../data/address";
import { send } from "../data/api";
import { whyNot } from "../data/rights";
import { Forecast } from "../parts/forecast";
import { Action, type Entered } from "../parts/forms";
import { offerUndo } from "../parts/undo";

export function GroupRemoval({ topic, group }: { topic: string; group: string }) {
  const path = "/v1/topics/{topic}/groups/{group}";
  const remove = async ({ confirm }: Entered) => {
    offerUndo(await send("delete", path, { topic, group, confirm }));
    go(linkTo("topic", { topic }));
  };
  return (
    <li>
      <span class="grows">Delete the group, and keep the topic.</span>
      <Action
        label="Delete group"
        title={`Delete the group ${group}`}
        verb="Delete the group"
        confirm={group}
        whyNot={whyNot("manage", { topic })}
        run={remove}
      >
        <Forecast ask={() => send("delete", path, { topic, group, dry_run: true })} />
      </Action>
    </li>
  );
}
