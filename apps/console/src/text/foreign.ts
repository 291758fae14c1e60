// Texts that others wrote: how what cannot be seen in them is shown, and how they get into a command.

/** Controls, direction marks, what has no width, and halves of pairs. Joiners stay: scripts and emoji need them. */
const unseen = /((?![\u200c\u200d])[\p{Cc}\p{Cf}\p{Cs}\u2028\u2029])/u;

const directionNames: Record<number, string> = {
  0x61c: "ALM",
  0x200e: "LRM",
  0x200f: "RLM",
  0x202a: "LRE",
  0x202b: "RLE",
  0x202c: "PDF",
  0x202d: "LRO",
  0x202e: "RLO",
  0x2066: "LRI",
  0x2067: "RLI",
  0x2068: "FSI",
  0x2069: "PDI",
};

export const hex = (number: number, digits: number) => number.toString(16).padStart(digits, "0");

function markOf(character: string): string {
  const code = character.codePointAt(0) ?? 0;
  if (code < 0x20) return String.fromCharCode(0x2400 + code);
  return code === 0x7f ? "␡" : `⟨${directionNames[code] ?? `U+${hex(code, 4).toUpperCase()}`}⟩`;
}

/** The text in pieces, with a mark for each unseen character that is not in `kept`. */
export function pieces(text: string, kept = ""): (string | { mark: string })[] {
  return text
    .split(unseen)
    .map((piece, at) => (at % 2 === 0 || kept.includes(piece) ? piece : { mark: markOf(piece) }));
}

/** For where no element can stand: titles and labels. */
export const marked = (text: string) =>
  pieces(text)
    .map((each) => (typeof each === "string" ? each : each.mark))
    .join("");

export const bytesOf = (text: string) => new TextEncoder().encode(text);
export const fromBase64 = (text: string) => Uint8Array.from(atob(text), (each) => each.charCodeAt(0));
export const toBase64 = (bytes: Uint8Array) => btoa(Array.from(bytes, (each) => String.fromCharCode(each)).join(""));

/** Bytes in printable ASCII, as `$'…'` and printf read them. */
export const escaped = (bytes: Uint8Array) =>
  Array.from(bytes, (each) => {
    const character = String.fromCharCode(each);
    return /[\w .,:;/=+@"{}()[\]<>]/.test(character) ? character : `\\x${hex(each, 2)}`;
  }).join("");

/** One word for bash or zsh, on one line. It cannot hold a NUL: no argument can. */
export function quoted(word: string | Uint8Array): string {
  if (typeof word !== "string") return `$'${escaped(word)}'`;
  if (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word)) return word;
  return unseen.test(word) ? quoted(bytesOf(word)) : `'${word.replaceAll("'", "'\\''")}'`;
}

export type Options = Record<string, string | number | boolean | Uint8Array | (string | Uint8Array)[] | undefined>;

/** A line of the command line. No name and no value in it can be taken for an option. */
export function command(verb: string, names: string[] = [], options: Options = {}): string {
  const given = Object.entries(options).flatMap(([name, value]) =>
    [value ?? false].flat().flatMap((each) => {
      if (typeof each === "boolean") return each ? [`--${name}`] : [];
      const word = quoted(typeof each === "number" ? String(each) : each);
      return `--${name}${/^\$?'?(-|\\x2d)/.test(word) ? "=" : " "}${word}`;
    }),
  );
  const words = names.map(quoted);
  const rest = names.some((name) => name.startsWith("-")) ? [...given, "--", ...words] : [...words, ...given];
  return ["waybill", verb, ...rest].join(" ");
}
