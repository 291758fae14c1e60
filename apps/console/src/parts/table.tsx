// Real tables, which become cards on a phone. Order and page stand in the address.
import type { ComponentChildren } from "preact";
import { linkWith, useQuery } from "../data/address";

export interface Column<Row> {
  title: string;
  cell: (row: Row) => ComponentChildren;
  look?: "number" | "wide";
  /** The `sort` that orders by this column, and which way that goes. */
  sort?: readonly [name: string, way: "ascending" | "descending"];
}

interface Props<Row> {
  caption: string;
  columns: Column<Row>[];
  rows: readonly Row[];
  keyOf?: (row: Row) => string | number;
  isStale?: (row: Row) => unknown;
  /** The present `sort`. Without it the heads are no links. */
  sorted?: string;
  /** Stands in place of a table without rows. */
  empty?: ComponentChildren;
}

export function Table<Row>({ caption, columns, rows, keyOf, isStale, sorted, empty }: Props<Row>) {
  if (rows.length === 0) return <>{empty}</>;
  return (
    <table class="stacked">
      <caption class="spoken">{caption}</caption>
      <thead>
        <tr>
          {columns.map(({ title, look, sort }) => (
            <th
              scope="col"
              class={`${look ?? ""} ${sorted && sort ? "sorts" : ""}`}
              aria-sort={sorted && sort?.[0] === sorted ? sort[1] : undefined}
            >
              {sorted && sort ? <a href={linkWith({ sort: sort[0], after: null })}>{title}</a> : title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.map((row, at) => (
          <tr key={keyOf?.(row) ?? at} class={isStale?.(row) ? "stale" : undefined}>
            {columns.map(({ title, look, cell }) => (
              <td class={look} data-title={title}>
                <div>{cell(row)}</div>
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

/** The argument `name` of a list's `next`. */
export const argumentOf = (next: string | null | undefined, name = "after") =>
  next ? new URL(next, location.origin).searchParams.get(name) : null;

export function Pages({ next, words = "Next page" }: { next: string | null | undefined; words?: string }) {
  const { after } = useQuery();
  if (!after && !next) return null;
  return (
    <p class="row pages">
      {after && (
        <a class="button" href={linkWith({ after: null })}>
          First page
        </a>
      )}
      {next && (
        <a class="button" href={linkWith({ after: argumentOf(next) })}>
          {words}
        </a>
      )}
    </p>
  );
}

/** A whole list as a file. The node writes it, and keeps formulas from running. */
export function Save({ link, name, children = "Save as CSV" }: { link: string; name: string; children?: string }) {
  return (
    <a class="button" href={link} download={name}>
      {children}
    </a>
  );
}
