/** Generates the table against which the templates of `--format` are checked. */
import type { CommandSummary } from '../../../src/cli/hints/table/scope.js';
import { LIST_OF_CHANGE, printsRows, takesTemplate } from '../../../src/cli/output/template/commands.js';
import type { Dot } from '../../../src/cli/output/template/fields.js';
import type { Fields, FieldType } from '../../../src/cli/output/template/nearest-fields.js';
import { bare, partsOf, typeOf, type Shapes, type Type } from './json-shapes.js';

/** Returns the type of each field that any of the objects has. */
function mergeObjects(type: Type, shapes: Shapes): Map<string, Type> {
  const merged = new Map<string, Type>();
  for (const [name, text] of partsOf(type, 'object').flatMap(({ fields }) => Object.entries(fields)))
    merged.set(bare(name), [...(merged.get(bare(name)) ?? []), ...typeOf(text, shapes)]);
  return merged;
}

const elementsOf = (type: Type, kind: 'list' | 'map'): Type =>
  type.flatMap((part) => (part.kind === kind ? part.of : []));

const hasObject = (type: Type): boolean => partsOf(type, 'object').length > 0;

function describeFields(type: Type, shapes: Shapes): Fields {
  const fields = Array.from(mergeObjects(type, shapes), ([name, of]) => [name, describeType(of, shapes)] as const);
  return Object.fromEntries(fields);
}

function describeType(type: Type, shapes: Shapes): FieldType {
  const values = elementsOf(type, 'map');
  if (values.length > 0) return { '*': describeType(values, shapes) };
  if (hasObject(type)) return describeFields(type, shapes);
  return elementsOf(type, 'list').length > 0 ? 'list' : 'value';
}

/** The rows of a list are the first list of objects in its document. */
function describeDot(command: CommandSummary, shapes: Shapes): Dot {
  const document = typeOf(shapes.results[command.name] ?? {}, shapes);
  if (!printsRows(command)) return { fields: describeFields(document, shapes) };
  for (const [rows, type] of mergeObjects(document, shapes)) {
    const row = elementsOf(type, 'list');
    if (hasObject(row)) return { rows, fields: describeFields(row, shapes) };
  }
  throw new Error(`The document of "${command.name}" has no list of objects`);
}

/** Returns the content of src/cli/output/template/fields.json, with one line for each command. */
export function templateFieldsTable(commands: readonly CommandSummary[], shapes: Shapes): string {
  const lines = commands
    .filter((command) => takesTemplate(command) && !(command.name in LIST_OF_CHANGE))
    .map((command) => `  "${command.name}": ${JSON.stringify(describeDot(command, shapes))}`);
  return `{\n${lines.join(',\n')}\n}\n`;
}
