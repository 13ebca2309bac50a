/** The fields of the commands' JSON documents. `npm run test:surface` generates the table from the types. Pure. */
import table from './json-fields.json' with { type: 'json' };

/** The names of the fields, separated by commas, for the path of each object as jq writes it. */
type FieldsByPath = Readonly<Record<string, string>>;

export function findJsonFields(command: string): FieldsByPath {
  const commands: Readonly<Record<string, FieldsByPath>> = table;
  return commands[command] ?? {};
}
