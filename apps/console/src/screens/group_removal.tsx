// Deleting a group.
import { go, linkTo } from "../data/address";
import { send } from "../data/api";
import { whyNot } from "../data/rights";
import { Action, type Entered } from "../parts/forms";
import { undoable } from "../parts/undo";

export function GroupRemoval({ topic, group }: { topic: string; group: string }) {
  const remove = ({ confirm }: Entered) =>
    undoable(topic, /^group-deleted$/, `The group ${group} is in the trash.`, () =>
      send("delete", "/v1/topics/{topic}/groups/{group}", { topic, group, confirm }),
    ).then(() => go(linkTo("topic", { topic })));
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
        <p>Its offsets and dead letters are deleted. Messages that no other group needs may be deleted too.</p>
      </Action>
    </li>
  );
}
