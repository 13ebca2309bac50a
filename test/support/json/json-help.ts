/** Generates the table from which the help lists the fields of each command's JSON document. */
import { listObjects, type Shapes } from './json-shapes.js';

/** The help lists the objects down to this depth. docs/json.md has the deeper ones. */
const MAX_DEPTH = 2;
/** A shorter list is repeated, because a reference to its first occurrence would save nothing. */
const MIN_REPEATED_LENGTH = 40;

/** Lists the fields that every variant of an object has, and then the others with a question mark. */
function mergeFields(variants: readonly string[][]): string[] {
  const names = [...new Set(variants.flat().map((name) => name.replace('?', '')))];
  const required = names.filter((name) => variants.every((variant) => variant.includes(name)));
  return [...required, ...names.filter((name) => !required.includes(name)).map((name) => `${name}?`)];
}

function describeDocument(command: string, shapes: Shapes): Record<string, string> {
  const documents = [shapes.results[command], shapes.lines[command]].filter((shape) => shape !== undefined);
  const variantsByPath = new Map<string, string[][]>();
  for (const { path, names } of documents.flatMap((shape) => listObjects(shape, shapes, MAX_DEPTH)))
    variantsByPath.set(path, [...(variantsByPath.get(path) ?? []), names]);
  const fieldsByPath = new Map([...variantsByPath].map(([path, variants]) => [path, mergeFields(variants)]));
  const isOptional = (path: string): boolean => fieldsByPath.get('.')?.includes(`${/\w+/.exec(path)?.[0]}?`) === true;
  const sorted = [...fieldsByPath].toSorted(([a], [b]) => Number(isOptional(a)) - Number(isOptional(b)));
  const rows: Record<string, string> = {};
  const firstPaths = new Map<string, string>();
  const repeatedPaths: string[] = [];
  for (const [path, names] of sorted) {
    if (repeatedPaths.some((repeated) => path.startsWith(`${repeated}.`))) continue;
    const list = names.join(', ');
    const first = list.length < MIN_REPEATED_LENGTH ? undefined : firstPaths.get(list);
    rows[path] = first === undefined ? list : `the same as ${first}`;
    if (first === undefined) firstPaths.set(list, path);
    else repeatedPaths.push(path);
  }
  return rows;
}

/** Returns the content of src/cli/help/json-fields.json, with one line for each command. */
export function jsonFieldsTable(commands: readonly string[], shapes: Shapes): string {
  const lines = commands
    .toSorted()
    .map((command) => `  "${command}": ${JSON.stringify(describeDocument(command, shapes))}`);
  return `{\n${lines.join(',\n')}\n}\n`;
}
