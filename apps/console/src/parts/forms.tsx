// Fields, buttons that know why they are grey, and questions before something is changed.
import type { ComponentChildren, InputHTMLAttributes } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { change, useQuery } from "../data/address";
import { problemOf, type Problem } from "../data/api";
import { Trouble } from "./layout";
import { Foreign, type Children } from "./text";

export function Field({ label, ...input }: { label: string } & InputHTMLAttributes<HTMLInputElement>) {
  return (
    <label class="field">
      <span>{label}</span>
      <input autocomplete="off" autocapitalize="off" spellcheck={false} {...input} />
    </label>
  );
}

export const SelectField = (props: { label: string; name: string; of: string[]; chosen?: string }) => (
  <label class="field">
    <span>{props.label}</span>
    <select name={props.name}>
      {props.of.map((each) => (
        <option selected={each === props.chosen}>{each}</option>
      ))}
    </select>
  </label>
);

/** A field whose text is an argument of the address, letter by letter. */
export function Filter({ name, label }: { name: string; label: string }) {
  const value = useQuery()[name] ?? "";
  return (
    <Field
      label={label}
      value={value}
      onInput={(event) => change({ [name]: event.currentTarget.value, after: null })}
    />
  );
}

export type Entered = Partial<Record<string, string>>;

/** What is filled in, by name. */
export function enteredIn(event: Event): Entered {
  event.preventDefault();
  const all = [...new FormData(event.currentTarget as HTMLFormElement)];
  return Object.fromEntries(
    all.filter((each): each is [string, string] => typeof each[1] === "string" && each[1] !== ""),
  );
}

/** Keys and some touch screens do not count clicks, so a second press within this time is part of the first. */
const doublePressMs = 400;
let pressed: { button: EventTarget | null; at: number } | undefined;

addEventListener("input", () => (pressed = undefined));
addEventListener("keydown", ({ key }) => key === "Escape" && (pressed = undefined));
addEventListener("keydown", (event) => {
  if (event.repeat && event.key === "Enter" && !(event.target instanceof HTMLTextAreaElement)) event.preventDefault();
});

/**
 * The work of the first click may be over before the second, which may then even hit another button. Enter in a field
 * comes here too, as a click on the form's button.
 */
function isRepeat({ currentTarget: button, detail: clicks, timeStamp: at }: MouseEvent): boolean {
  if (clicks > 1 || (pressed?.button === button && at - pressed.at < doublePressMs)) return true;
  pressed = { button, at };
  return false;
}

/** Work that a person starts: one at a time, and its problem is kept to be shown. */
export function useWork() {
  const [state, setState] = useState<{ busy?: boolean; problem?: Problem }>({});
  const running = useRef(false); // the state changes only at the next drawing
  const show = (next: typeof state) => {
    running.current = Boolean(next.busy);
    if (next.problem) pressed = undefined; // whoever has read the problem may try again at once
    setState(next);
  };
  const start = (work: () => Promise<unknown>) => {
    if (running.current) return;
    show({ busy: true });
    work().then(
      () => show({}),
      (thrown) => show({ problem: problemOf(thrown) }),
    );
  };
  return { ...state, start };
}

interface ButtonProps extends Children {
  /** Makes it grey. It stays within reach of the keyboard, which is told the reason too. */
  whyNot?: string | false;
  look?: "main" | "emptying" | "final";
  /** Without it, the button sends its form. */
  onClick?: () => void;
}

export function Button({ whyNot, look, onClick, children }: ButtonProps) {
  const id = useId();
  return (
    <span class="explained">
      <button
        type={onClick ? "button" : "submit"}
        class={look}
        aria-disabled={Boolean(whyNot)}
        aria-describedby={whyNot ? id : undefined}
        onClick={(event) => (whyNot || isRepeat(event) ? event.preventDefault() : onClick?.())}
      >
        {children}
      </button>
      {whyNot && (
        <span id={id} role="tooltip">
          {whyNot}
        </span>
      )}
    </span>
  );
}

export function Dialog({ title, close, children }: { title: string; close: () => void } & Children) {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const shown = dialog.current;
    shown?.showModal();
    return () => shown?.close(); // which gives the focus back
  }, []);
  return (
    <dialog ref={dialog} aria-labelledby={id} onClose={close}>
      <h2 id={id}>
        <Foreign text={title} />
      </h2>
      {children}
    </dialog>
  );
}

interface ActionProps {
  /** On the button that opens the question. */
  label: string;
  title: string;
  /** On the button that does it. */
  verb: string;
  whyNot: string | false | undefined;
  /** Makes it final: this name has to be typed. */
  confirm?: string;
  /** Sets what only empties apart from what deletes. */
  look?: "emptying";
  run: (entered: Entered) => Promise<unknown>;
  children: ComponentChildren;
}

function Question({ title, verb, confirm, run, children, close }: ActionProps & { close: () => void }) {
  const work = useWork();
  const [typed, setTyped] = useState("");
  const submit = (event: Event) => {
    const entered = enteredIn(event);
    work.start(() => run(entered).then(close));
  };
  return (
    <Dialog title={title} close={close}>
      <form class="stack" onSubmit={submit}>
        {children}
        {confirm && (
          <Field
            label={`Type ${confirm} to confirm`}
            name="confirm"
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        )}
        <Trouble problem={work.problem} />
        <div class="row end">
          <Button onClick={close}>Cancel</Button>
          <Button
            look={confirm ? "final" : "main"}
            whyNot={confirm !== undefined && typed !== confirm && "Type the name first."}
          >
            {work.busy ? "Working …" : verb}
          </Button>
        </div>
      </form>
    </Dialog>
  );
}

/** A button that asks before it changes something. */
export function Action(props: ActionProps) {
  const [isOpen, open] = useState(false);
  return (
    <>
      <Button
        look={props.look ?? (props.confirm ? "final" : undefined)}
        whyNot={props.whyNot}
        onClick={() => open(true)}
      >
        {props.label} …
      </Button>
      {isOpen && <Question {...props} close={() => open(false)} />}
    </>
  );
}

export const numberIn = (text: string | undefined) => (text === undefined ? undefined : Number(text));
