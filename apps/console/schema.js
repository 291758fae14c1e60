// Prints the TypeScript types of the API, from the OpenAPI document on standard input.
import { json } from "node:stream/consumers";
import openapiTS, { astToString } from "openapi-typescript";

const document = await json(process.stdin);
process.stdout.write(astToString(await openapiTS(document, { defaultNonNullable: false })));
