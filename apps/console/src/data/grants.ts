// Repeats `covers` of actors/rules/access/grants.cpp, because a button must be drawn without a request of its own.
// tests/console/rights.ts holds it against the node.

export type Need = "publish" | "consume" | "read" | "look" | "manage" | "oversee" | "administer";
export interface Place {
  topic?: string;
  group?: string;
}

const matches = (pattern: string, name: string) =>
  new RegExp(`^${pattern.replace(/[^\w*]/g, "\\$&").replace(/\*+/g, ".*")}$`).test(name);

const withoutSuffix = (topic: string) => topic.replace(/(\.waybill-queue)?(\.waybill-kafka)?$/, "");

const isOver = (pattern: string, topic: string) =>
  matches(pattern, withoutSuffix(pattern) === pattern ? withoutSuffix(topic) : topic) &&
  !/^waybill\.trash\.\d+$/.test(topic) &&
  (!topic.startsWith("waybill.") || pattern.startsWith("waybill."));

export function covers(grant: string, need: Need, { topic = "", group = "" }: Place): boolean {
  const [verb, topics = "", groups = ""] = grant.split(/[ /]/);
  const looks = verb === "look" || verb === "manage";
  if (verb === "administer") return true;
  if (need === "oversee") return looks && topics === "*";
  if (looks && topics === "*" && /^waybill\.(vhost\.|transactions$)/.test(topic)) return need === "look";
  if (!isOver(topics, topic)) return false;
  if (need === "consume") return verb === "consume" && matches(groups, group);
  return need === "look" ? looks : verb === (need === "read" ? "consume" : need);
}
