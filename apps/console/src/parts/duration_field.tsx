// A field for a duration. The node reads a bare number as seconds, which is rarely what a person means.
import { Field } from "./forms";

export const DurationField = (props: { label: string; name: string; placeholder: string }) => (
  <Field {...props} pattern="0|.*[a-z]" title="Give a unit, as in 30s, 30m, 30h or 30d." />
);
