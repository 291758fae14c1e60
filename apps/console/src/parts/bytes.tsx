// Keys, headers and bodies, which the API gives as text or, if they are none, in Base64.
import { textOf } from "../text/body";
import { bytesOf, escaped, fromBase64 } from "../text/foreign";
import { Foreign, None } from "./text";

type With<Name extends string> = Partial<Record<Name | `${Name}_base64`, string>>;

/** None: it is not shown. */
export function bytesIn<Name extends string>(holder: With<NoInfer<Name>>, name: Name): Uint8Array | undefined {
  const [text, coded] = [holder[name], holder[`${name}_base64`]];
  return coded !== undefined ? fromBase64(coded) : text === undefined ? undefined : bytesOf(text);
}

/** On one line. Bytes that are no text are escaped, and marked as such. */
export function Bytes({ of, most = 200, cut = false }: { of: Uint8Array | undefined; most?: number; cut?: boolean }) {
  if (!of?.length) return <None />;
  const text = textOf(of, { cut });
  if (text !== undefined) return <Foreign text={cut ? `${text}…` : text} most={most} />;
  return (
    <>
      <span class="mark">bytes</span> <Foreign text={escaped(of.subarray(0, most + 1))} most={most} />
    </>
  );
}
