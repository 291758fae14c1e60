// A screen's main list out of the board: a filter, the count, one page of rows, and all of them as a file.
import type { ComponentChildren } from "preact";
import { useQuery } from "../data/address";
import type { Link, Schema } from "../data/api";
import { useLive } from "../data/live";
import { counted } from "../text/units";
import { Missing, NoMatch, NotKnown } from "./figures";
import { Filter } from "./forms";
import { When } from "./layout";
import { Pages, Save } from "./table";

interface Page {
  next: string | null;
  total: number;
  missing: Schema["MissingNodes"];
}

interface Props<P> {
  /** What a row is, such as `topic`. */
  noun: string;
  /** The label of the filter. */
  filter?: string;
  link: (given: { match?: string; after?: string; format?: "csv" }) => Link<P>;
  children: (page: P) => ComponentChildren;
}

export function List<P extends Page>({ noun, filter = "Name contains", link, children }: Props<P>) {
  const { match, after } = useQuery();
  const known = useLive(link({ match, after }));
  return (
    <>
      <Missing of={known.data} />
      <div class="card">
        <div class="row fields">
          <Filter name="match" label={filter} />
          <span class="row apart">
            {known.data && <span class="quiet">{counted(known.data.total, noun)}</span>}
            <Save link={link({ match, format: "csv" })} name={`${noun}s.csv`} />
          </span>
        </div>
        <When known={known}>
          {(page) => {
            if (page.total === 0 && page.missing.length > 0) return <NotKnown />;
            return match && page.total === 0 ? <NoMatch /> : children(page);
          }}
        </When>
        <Pages next={known.data?.next} />
      </div>
    </>
  );
}
