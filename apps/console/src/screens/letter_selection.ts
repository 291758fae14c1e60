// Which dead letters are listed, and which are selected. Both are in the address. Nothing is selected until a box is
// ticked, and no unticking or filtering ever selects more.
import { address, change, useQuery } from "../data/address";
import type { Asking } from "../data/api";

export const letterList = "/v1/topics/{topic}/groups/{group}/dead-letters";
export type LetterFilter = Pick<
  Asking<typeof letterList, "get">,
  "why" | "reason" | "pattern" | "since" | "key" | "filter"
>;

export interface Selection {
  filter: LetterFilter;
  /** Every dead letter that passes the filter is selected. */
  all: boolean;
  /** But not these, as PARTITION/OFFSET. */
  except: string[];
  /** Otherwise these are. */
  ids: string[];
}

export function useSelection(): Selection {
  const { why, reason, key, since, select, filter: condition } = useQuery();
  const { searchParams } = address.value;
  // Links from 0.1.0 say `shape`.
  const patterns = [...searchParams.getAll("pattern"), ...searchParams.getAll("shape")];
  const ids = searchParams.getAll("id");
  const filter = {
    why,
    reason,
    key,
    since,
    filter: condition,
    pattern: patterns.length > 0 ? patterns : undefined,
  } as LetterFilter;
  const all = select === "all" && ids.length === 0;
  return { filter, all, except: all ? searchParams.getAll("except") : [], ids };
}

export const isFiltered = (filter: LetterFilter) => Object.values(filter).some(Boolean);
export const shortId = (id: string) => id.slice(id.indexOf("/") + 1);

/** The changes to the address that select nothing. */
export const unselected = { select: null, id: null, except: null };

export const selectAll = (all: boolean) => change({ ...unselected, select: all ? "all" : null });
export const selectIds = (ids: string[]) => change({ ...unselected, id: ids });
export const selectAllExcept = (ids: string[]) => change({ except: ids });

/** Lists and selects the dead letters with these reasons. Without a reason it lists all, and selects none. */
export const selectPatterns = (patterns: string[]) =>
  change({
    ...(patterns.length > 0 ? { select: "all", id: null } : unselected),
    pattern: patterns,
    shape: null,
    after: null,
  });

/** What a job is sent. An empty selection has no such form. */
export function requestOf({ filter, all, except, ids }: Selection) {
  if (ids.length > 0) return { ids };
  if (!all) return undefined;
  return { ...(isFiltered(filter) ? filter : { all: true }), except: except.length > 0 ? except : undefined };
}
