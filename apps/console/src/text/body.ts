// The views of a message's body. No number in it is ever converted, so none is rounded.
import { hex } from "./foreign";

const depthMax = 40;

export function isJson(text: string): boolean {
  try {
    JSON.parse(text); // only the verdict is used
    return /^\s*[[{]/.test(text);
  } catch {
    return false;
  }
}

/** The tokens of a JSON text as they stand in it, with other white space between them. */
export function indented(json: string): string {
  let depth = 0;
  const line = () => `\n${"  ".repeat(Math.min(depth, depthMax))}`;
  return json.replace(/"(?:[^"\\]|\\.)*"|\[\s*\]|\{\s*\}|[[\]{},:]|\s+/g, (token) => {
    if (token === "{" || token === "[") return (depth++, token + line());
    if (token === "}" || token === "]") return (depth--, line() + token);
    if (token === "," || token === ":") return token + (token === "," ? line() : " ");
    return token.startsWith('"') ? token : token.replace(/\s/g, "");
  });
}

export function hexDump(bytes: Uint8Array): string {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const row = [...bytes.subarray(at, at + 16)];
    const letters = row.map((each) => (each >= 0x20 && each < 0x7f ? String.fromCharCode(each) : "."));
    lines.push(
      `${hex(at, 6)}  ${row
        .map((each) => hex(each, 2))
        .join(" ")
        .padEnd(47)}  ${letters.join("")}`,
    );
  }
  return lines.join("\n");
}

/** None: they are not UTF-8. Bytes that were `cut` off a longer text may end within a character. */
export function textOf(bytes: Uint8Array, { cut } = { cut: false }): string | undefined {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, { stream: cut });
  } catch {
    return undefined;
  }
}
