// Requests to the page's own node, typed by its OpenAPI description. `apps/console/tools lint` makes ../schema.
import type { components, paths } from "../schema";
import { filled, type Arguments } from "./address";
import { Cell } from "./cell";

export type Schema = components["schemas"];
export type Problem = Pick<Schema["Problem"], "status" | "code" | "detail">;

type Method = "get" | "post" | "put" | "patch" | "delete";
type PathsWith<M extends Method> = { [P in keyof paths]: paths[P] extends Record<M, object> ? P : never }[keyof paths];
type Part<T, Name extends string> = T extends { [N in Name]?: infer Found }
  ? [NonNullable<Found>] extends [never]
    ? unknown
    : NonNullable<Found>
  : unknown;
type Given<Operation> = Part<Part<Operation, "parameters">, "path"> & Part<Part<Operation, "parameters">, "query">;
type Json<T> = Part<Part<T, "content">, "application/json">;
type Answer<Operation> = Operation extends { responses: infer All } ? Json<All[keyof All & (200 | 201 | 202)]> : never;
export type Answered<P extends keyof paths> = Answer<paths[P]["get"]>;
export type Asking<P extends keyof paths, M extends Method> = Given<paths[P][M]>;

/** A link below /v1, whose answer is a T. */
export type Link<T> = string & { answer?: T };

const linkOf = (path: string, given: unknown) => filled(path, /{(\w+)}/g, given as Arguments);

export function at<P extends PathsWith<"get">>(path: P, given: Asking<P, "get">): Link<Answered<P>> {
  return linkOf(path, given);
}

export class Refusal extends Error {
  constructor(readonly problem: Problem) {
    super(problem.detail);
  }
}

export const unanswered: Problem = {
  status: 0,
  code: "no_answer",
  detail: "the node did not respond; if you requested a change, check whether it was made before you retry",
};

export const problemOf = (thrown: unknown): Problem =>
  thrown instanceof Refusal ? thrown.problem : { status: 0, code: "internal", detail: String(thrown) };

/** Undefined: not known yet. Null: the node wants a login. */
export const session = new Cell<Schema["Session"] | null | undefined>(undefined);

/** @throws Refusal */
export async function request(link: string, how: RequestInit = {}): Promise<Response> {
  const response = await fetch(link, how).catch(() => Promise.reject(new Refusal(unanswered)));
  if (response.ok) return response;
  if (response.status === 401) session.set(null);
  const { status } = response;
  // The node sends problems as JSON. Anything else is from a proxy, which says 502 to 504 for a node that is gone.
  const other = status > 501 ? unanswered : { status, code: "internal", detail: `the answer has the status ${status}` };
  throw new Refusal((await response.json().catch(() => other)) as Problem);
}

export async function read<T>(link: Link<T>, how?: RequestInit): Promise<T> {
  const response = await request(link, how);
  return (await response.json().catch(() => Promise.reject(new Refusal(unanswered)))) as T;
}

/** A `body` that is a text or a file goes as it is. */
export function send<M extends Method, P extends PathsWith<M>>(
  method: M,
  path: P,
  given: Asking<P, M>,
  body?: Json<Part<paths[P][M], "requestBody">> | string | Blob,
  headers: Record<string, string> = {},
): Promise<Answer<paths[P][M]>> {
  const plain = body === undefined || typeof body === "string" || body instanceof Blob;
  return read(linkOf(path, given), {
    method: method.toUpperCase(),
    body: plain ? (body as BodyInit | undefined) : JSON.stringify(body),
    headers: plain ? headers : { ...headers, "Content-Type": "application/json" },
  });
}
