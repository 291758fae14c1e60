// Why a button is grey. The node decides; this only says it beforehand.
import { session } from "./api";
import { covers, type Need, type Place } from "./grants";

/** The sentence for a grant that the user lacks, which the node may have named. */
const lacking = (grant?: string) => grant && `${session.value?.user} lacks the grant “${grant}”.`;

/** What the user lacks, as a sentence; none if nothing. */
export function lacks(need: Need, place: Place = {}): string | undefined {
  if (session.value?.grants.some((grant) => covers(grant, need, place))) return undefined;
  const { topic, group = "GROUP" } = place;
  const consume = `consume ${topic}/${group}`;
  const special: Partial<Record<Need, string>> = {
    consume,
    read: consume,
    look: `monitor ${topic}`,
    oversee: "monitor *",
    administer: "administer",
  };
  return lacking(special[need] ?? `${need} ${topic}`);
}

export const whyReadOnly = () =>
  session.value?.access === "look" ? "This node is read-only (http.access=read-only)." : undefined;

/** Why a change cannot be made here; none if it can. */
export const whyNot = (need: Need, place?: Place) => whyReadOnly() ?? lacks(need, place);

/** As `whyNot`, for an answer to `check_grants`. */
export const whyMissing = (grant?: string) => whyReadOnly() ?? lacking(grant);

/** Why keys, headers and bodies are not shown; none if they are. */
export const whyNoBodies = (topic: string) =>
  session.value?.bodies ? lacks("read", { topic }) : "This node hides message bodies (http.bodies=false).";
