// The keyboard's short ways. All that they reach is a link or a button, so Tab reaches it too.
import { useLayoutEffect, useState } from "preact/hooks";
import { go, linkTo } from "../data/address";
import { Button, Dialog } from "../parts/forms";
import { Facts } from "../parts/layout";
import { sections } from "./top";

function moveRow(step: number): void {
  const rows = [...document.querySelectorAll("main :is(tbody tr, .list > li)")];
  const stops = rows.flatMap((row) => {
    const stop = row.querySelector<HTMLElement>("a, input");
    return stop && !row.closest("details:not([open])") ? [{ row, stop }] : [];
  });
  const at = stops.findIndex(({ row }) => row.contains(document.activeElement));
  stops[Math.max(at + step, 0)]?.stop.focus();
}

function listener(help: () => void): (event: KeyboardEvent) => void {
  const deeds: Partial<Record<string, () => void>> = {
    "/": () => document.querySelector<HTMLInputElement>("#search")?.select(),
    "?": help,
    j: () => moveRow(1),
    k: () => moveRow(-1),
    Escape: () => document.querySelector<HTMLElement>(".crumbs a:last-child")?.click(),
  };
  let afterG = false;
  return (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]")) return;
    if (document.activeElement?.matches("input:not([type=checkbox]), textarea, select")) {
      if (event.key === "Escape") document.querySelector("main")?.focus({ preventScroll: true });
      return;
    }
    const section = afterG ? sections.find((each) => each.key === event.key) : undefined;
    const deed = section ? () => go(linkTo(section.screens[0])) : deeds[event.key];
    afterG = !section && event.key === "g";
    if (deed) event.preventDefault();
    deed?.();
  };
}

const keys = (text: string) => text.split(" ").flatMap((key) => [<kbd>{key}</kbd>, " "]);

export function Keys() {
  const [helps, help] = useState(false);
  useLayoutEffect(() => {
    const listen = listener(() => help(true));
    document.addEventListener("keydown", listen);
    return () => document.removeEventListener("keydown", listen);
  }, []);
  return (
    <>
      <button type="button" class="small" onClick={() => help(true)}>
        Shortcuts: ?
      </button>
      {helps && (
        <Dialog title="Keyboard shortcuts" close={() => help(false)}>
          <Facts
            of={{
              Search: keys("/"),
              ...Object.fromEntries(sections.map(({ words, key }) => [words, keys(`g ${key}`)])),
              "Next and previous row": keys("j k"),
              "Open the row": keys("Enter"),
              "Leave a field, or go up": keys("Esc"),
            }}
          />
          <div class="row end">
            <Button onClick={() => help(false)}>Close</Button>
          </div>
        </Dialog>
      )}
    </>
  );
}
