// Prints the TypeScript types of the API, from the OpenAPI document on standard input.
import fs from "node:fs";
import openapiTS, { astToString } from "openapi-typescript";

const document = JSON.parse(fs.readFileSync(0, "utf8"));
process.stdout.write(astToString(await openapiTS(document, { defaultNonNullable: false })));
