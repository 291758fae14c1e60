// Deleting a group.
import { go, linkTo } from "../data/address";
import { send } from "../data/api";
import { whyNot } from "../data/rights";
import { Forecast } from "../parts/forecast";
import { Action } from "../parts/forms";
import { offerUndo } from "../parts/undo";

export function GroupRemoval({ topic, group, name }: { topic: string; group: string; name: string }) {
  const path = "/v1/topics/{topic}/groups/{group}";
  const remove = async () => {
    offerUndo(await send("delete", path, { topic, group, confirm: group }));
    go(linkTo("topic", { topic }));
  };
  return (
    <li>
      <span class="grows">Delete the group, and keep the topic.</span>
      <Action
        label="Delete group"
        title={`Delete the group ${name}`}
        verb="Delete the group"
        confirm={name}
        whyNot={whyNot("manage", { topic })}
        run={remove}
      >
        <Forecast ask={() => send("delete", path, { topic, group, dry_run: true })} />
      </Action>
    </li>
  );
}
