// Prints the TypeScript types of the API: node schema.js FOLDER. The parts in FOLDER are merged as a node does it.
import fs from "node:fs";
import path from "node:path";
import openapiTS, { astToString } from "openapi-typescript";

const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

function merged(into, part) {
  for (const [name, value] of Object.entries(part))
    into[name] = isObject(value) && isObject(into[name]) ? merged(into[name], value) : value;
  return into;
}

const folder = process.argv[2];
const parts = fs.readdirSync(folder).map((name) => JSON.parse(fs.readFileSync(path.join(folder, name), "utf8")));
process.stdout.write(astToString(await openapiTS(parts.reduce(merged, {}), { defaultNonNullable: false })));
