/**
 * Checks the fields of a template against the types of a command's JSON document, so that the result does not depend on
 * the data. `npm run test:surface` generates the table. Pure.
 */
import { ZkdError } from '../../../errors.js';
import { formatList } from '../../../runtime/text/plural.js';
import { LIST_OF_CHANGE } from './commands.js';
import table from './fields.json' with { type: 'json' };
import { USE_JQ } from './flag.js';
import { ANY_KEY, findNearestFields, type Fields, type FieldType } from './nearest-fields.js';

/** What the dot of a template stands for. */
export interface Dot {
  /** The field of the document that has the rows. Without it, the dot is the document. */
  readonly rows?: string;
  readonly fields: Fields;
}

/** The fields of rows that a command provides itself. A row of `containers ls --all` may have a cause. */
const FIELDS_BEYOND_JSON: Readonly<Record<string, Fields>> = { 'containers ls': { cause: 'value' } };

export function findDot(command: string): Dot {
  const dots: Readonly<Record<string, Dot>> = table;
  const dot = dots[LIST_OF_CHANGE[command] ?? command];
  if (!dot) throw new TypeError(`The fields of "${command}" have not been generated`);
  return { ...dot, fields: { ...dot.fields, ...FIELDS_BEYOND_JSON[command] } };
}

const formatPath = (path: readonly string[]): string => `.${path.join('.')}`;

const findName = (fields: Fields, name: string): string | undefined =>
  Object.keys(fields).find((known) => known.toLowerCase() === name.toLowerCase());

/** Returns the path in the letter case of the JSON document. Throws `usage` for an unknown field. */
export function resolvePath(path: readonly string[], fields: Fields): string[] {
  const resolved: string[] = [];
  let type: FieldType = fields;
  for (const name of path) {
    if (typeof type === 'string') throw noFieldsError(resolved, name, type, suggestNearest(path, fields));
    const known: string | undefined = ANY_KEY in type ? ANY_KEY : findName(type, name);
    if (known === undefined)
      throw unknownFieldError(resolved, name, type, suggestNearest(path.slice(resolved.length), fields));
    resolved.push(known === ANY_KEY ? name : known);
    type = type[known] as FieldType;
  }
  return resolved;
}

function noFieldsError(parent: readonly string[], name: string, kind: string, nearest: string[]): ZkdError {
  const isList = kind === 'list';
  const reason = isList ? 'is a list' : 'has no fields';
  return new ZkdError('usage', `Unknown field ${formatPath([...parent, name])}: ${formatPath(parent)} ${reason}`, {
    suggestions: isList ? [USE_JQ] : nearest,
  });
}

function unknownFieldError(parent: readonly string[], name: string, fields: Fields, nearest: string[]): ZkdError {
  const owner = parent.length === 0 ? '' : ` of ${formatPath(parent)}`;
  const names = Object.keys(fields).join(', ');
  const message = `Unknown field ${formatPath([...parent, name])}. The fields${owner} are: ${names}`;
  return new ZkdError('usage', message, { suggestions: nearest });
}

function suggestNearest(path: readonly string[], fields: Fields): string[] {
  const guesses = findNearestFields(path, fields).map((nearest) => `{{${formatPath(nearest)}}}`);
  return guesses.length > 0 ? [`Did you mean ${formatList(guesses, 'or')}?`] : [];
}
