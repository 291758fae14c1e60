// What the console's code must keep to. Above all: no text ever becomes markup or code.
import { defineConfig } from "eslint/config";
import typescript from "typescript-eslint";

const rawHtml =
  "/^(dangerouslySetInnerHTML|innerHTML|outerHTML|insertAdjacentHTML|setHTMLUnsafe|parseHTMLUnsafe|srcdoc|srcDoc" +
  "|createContextualFragment|DOMParser)$/";
const message = "No raw HTML: make elements and text nodes.";

export default defineConfig(
  { ignores: ["**/*.d.ts"] },
  {
    files: ["**/*.{ts,tsx}"],
    extends: [typescript.configs.recommendedTypeChecked],
    languageOptions: { parserOptions: { project: true } },
  },
  {
    rules: {
      eqeqeq: ["error", "smart"],
      "max-lines": ["error", 500],
      "max-lines-per-function": ["error", 70],
      "no-eval": "error",
      "no-new-func": "error",
      "no-script-url": "error",
      "no-restricted-properties": [
        "error",
        ...["write", "writeln"].map((property) => ({ object: "document", property, message })),
      ],
      "no-restricted-syntax": [
        "error",
        { selector: `:matches(Identifier, JSXIdentifier)[name=${rawHtml}]`, message },
        { selector: `Literal[value=${rawHtml}]`, message },
      ],
    },
  },
);
