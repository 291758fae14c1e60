// Makes the files that a node serves: node bundle.js SOURCES PAGES. It is run as a copy, beside node_modules.
import { build } from "esbuild";
import fs from "node:fs";
import path from "node:path";
import { fileURLToPath } from "node:url";
import zlib from "node:zlib";

const [sources, pages] = process.argv.slice(2).map((each) => path.resolve(each));
const here = path.dirname(fileURLToPath(import.meta.url));
const modules = path.join(here, "node_modules");
const read = (...parts) => fs.readFileSync(path.join(...parts), "utf8");

const { outputFiles } = await build({
  absWorkingDir: here,
  entryPoints: ["main.tsx", "style.css", "icon.svg"].map((name) => path.join(sources, name)),
  nodePaths: [modules],
  outdir: path.join(pages, "assets"),
  entryNames: "[name]-[hash]",
  chunkNames: "[name]-[hash]",
  loader: { ".svg": "copy" },
  tsconfigRaw: { compilerOptions: { jsx: "react-jsx", jsxImportSource: "preact", verbatimModuleSyntax: true } },
  bundle: true,
  splitting: true,
  minify: true,
  format: "esm",
  target: ["chrome100", "firefox102", "safari15.4"],
  legalComments: "none",
  write: false,
});

const files = new Map(outputFiles.map((each) => [path.relative(pages, each.path), each.contents]));
const hashed = (stem, ending) =>
  [...files.keys()].find((name) => name.startsWith(`assets/${stem}-`) && name.endsWith(ending));
files.set(
  "index.html",
  read(sources, "index.html")
    .replace(/<!--.*?-->\s*/s, "")
    .replace("main.tsx", hashed("main", ".js"))
    .replace("style.css", hashed("style", ".css"))
    .replace("icon.svg", hashed("icon", ".svg")),
);
files.set(
  "licences.txt",
  ["preact", "uplot"].map((name) => `${name}\n\n${read(modules, name, "LICENSE")}`).join("\n\n"),
);

fs.mkdirSync(path.join(pages, "assets"), { recursive: true });
for (const [name, contents] of files) {
  fs.writeFileSync(path.join(pages, name), contents);
  fs.writeFileSync(path.join(pages, `${name}.gz`), zlib.gzipSync(contents, { level: 9 }));
}
// The node answers these with index.html.
const addresses = Object.values(JSON.parse(read(sources, "addresses.json")));
fs.writeFileSync(path.join(pages, "addresses"), addresses.join("\n") + "\n");
