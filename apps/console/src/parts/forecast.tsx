// In a dialog: what the node says that a change would do. It is asked when the dialog opens.
import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { problemOf, type Schema } from "../data/api";
import type { Known } from "../data/live";
import { Notice, When } from "./layout";
import { Foreign, Time } from "./text";

export function DryRun<T>({ ask, children }: { ask: () => Promise<T>; children: (answer: T) => ComponentChildren }) {
  const [known, setKnown] = useState<Known<T>>({});
  useEffect(() => {
    ask().then(
      (data) => setKnown({ data }),
      (thrown) => setKnown({ problem: problemOf(thrown) }),
    );
  }, []);
  return (
    <div class="stack" aria-live="polite">
      <When known={known}>{children}</When>
    </div>
  );
}

/** Of a purge or a deletion. */
export const Forecast = ({ ask }: { ask: () => Promise<{ disposal: Schema["Disposal"] }> }) => (
  <DryRun ask={ask}>
    {({ disposal: { says, undo, undo_says, until } }) => (
      <>
        <p>
          <Foreign text={says} />
        </p>
        {undo === "possible" ? (
          <p>
            {undo_says} That is until about <Time at={until} />, or a little later.
          </p>
        ) : (
          undo_says && <Notice>{undo_says}</Notice>
        )}
      </>
    )}
  </DryRun>
);
