// Why a button is grey. The node decides; this only repeats actors/rules/access/grants.cpp, to say it beforehand.
import { session } from "./api";

export type Need = "publish" | "consume" | "read" | "look" | "manage" | "oversee" | "administer";
export interface Place {
  topic?: string;
  group?: string;
}

const matches = (pattern: string, name: string) =>
  new RegExp(`^${pattern.replace(/[^\w*]/g, "\\$&").replace(/\*+/g, ".*")}$`).test(name);

function covers(grant: string, need: Need, { topic = "", group = "" }: Place): boolean {
  const [verb, topics = "", groups = ""] = grant.split(/[ /]/);
  const looks = verb === "look" || verb === "manage";
  if (verb === "administer") return true;
  if (need === "oversee") return looks && topics === "*";
  if (looks && topics === "*" && topic.startsWith("waybill.vhost.")) return need === "look";
  if (!matches(topics, topic) || (topic.startsWith("waybill.") && !topics.startsWith("waybill."))) return false;
  if (need === "consume") return verb === "consume" && matches(groups, group);
  return need === "look" ? looks : verb === (need === "read" ? "consume" : need);
}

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
  return `${session.value?.user} lacks the grant “${special[need] ?? `${need} ${topic}`}”.`;
}

export const whyReadOnly = () =>
  session.value?.access === "look" ? "This node is read-only (http.access=read-only)." : undefined;

/** Why a change cannot be made here; none if it can. */
export const whyNot = (need: Need, place?: Place) => whyReadOnly() ?? lacks(need, place);

/** Why keys, headers and bodies are not shown; none if they are. */
export const whyNoBodies = (topic: string) =>
  session.value?.bodies ? lacks("read", { topic }) : "This node hides message bodies (http.bodies=false).";
