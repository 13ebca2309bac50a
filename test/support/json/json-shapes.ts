/**
 * A compact, readable notation for the shapes of JSON documents, and the check of a document against it. Pure.
 *
 * A type is `string`, `number`, `boolean`, `null`, `anything`, `'a value'`, the `Name` of an object or of a list of
 * values, `Type[]`, `{Type}` for an object with any keys, or several of these separated by `|`. The name of an optional
 * field ends with `?`.
 */
export type Fields = Readonly<Record<string, string>>;

export interface Shapes {
  /** The output of `--json` and `--result` by command: an object's fields, or a type if there are several shapes. */
  readonly results: Readonly<Record<string, Fields | string>>;
  /** The document on each line, for commands that stream their output. */
  readonly lines: Readonly<Record<string, Fields | string>>;
  /** The possible fields of `error.details`, by `error.code`. */
  readonly details: Readonly<Record<string, Fields>>;
  readonly objects: Readonly<Record<string, Fields>>;
  /** Named enumerations of strings, for lists that are too long to write inline. */
  readonly values: Readonly<Record<string, readonly string[]>>;
}

const WORDS = ['string', 'number', 'boolean', 'null', 'anything'] as const;
type Word = (typeof WORDS)[number];
type Part =
  | { readonly kind: Word }
  | { readonly kind: 'value'; readonly value: string }
  | { readonly kind: 'list' | 'map'; readonly of: Type }
  | { readonly kind: 'object'; readonly fields: Fields };
export type Type = readonly Part[];
type Names = Pick<Shapes, 'objects' | 'values'>;

function parse(text: string, { objects, values }: Names): Type {
  const tokens = text.match(/'[^']*'|\w+|\[\]|\S/g) ?? [];
  const union = (): Type => {
    const parts = [...part()];
    while (tokens[0] === '|') parts.push(...(tokens.shift(), part()));
    return parts;
  };
  const part = (): Type => {
    const token = tokens.shift() ?? '';
    let type: Type;
    if (token === '(' || token === '{') {
      const inner = union();
      tokens.shift();
      type = token === '(' ? inner : [{ kind: 'map', of: inner }];
    } else if (token.startsWith("'")) type = [{ kind: 'value', value: token.slice(1, -1) }];
    else if ((WORDS as readonly string[]).includes(token)) type = [{ kind: token as Word }];
    else if (objects[token]) type = [{ kind: 'object', fields: objects[token] }];
    else if (values[token]) type = values[token].map((value) => ({ kind: 'value', value }));
    else throw new Error(`"${text}" is no type: "${token}" is not known`);
    for (; tokens[0] === '[]'; tokens.shift()) type = [{ kind: 'list', of: type }];
    return type;
  };
  return union();
}

export const typeOf = (shape: Fields | string, names: Names): Type =>
  typeof shape === 'string' ? parse(shape, names) : [{ kind: 'object', fields: shape }];

const isOptional = (name: string): boolean => name.endsWith('?');
export const bare = (name: string): string => name.replace(/\?$/, '');
const inside = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

/** Returns the JSON kinds that a value of the type can have. */
const kindsOf = (type: Type): ReadonlySet<string> =>
  new Set(type.map(({ kind }) => (kind === 'value' ? 'string' : kind)));
export const partsOf = <Kind extends Part['kind']>(type: Type, kind: Kind) =>
  type.filter((part): part is Extract<Part, { readonly kind: Kind }> => part.kind === kind);

/** Lists the objects in a document down to a depth, each with its path as jq writes it, and the names of its fields. */
export function listObjects(shape: Fields | string, names: Names, maxDepth: number) {
  const visit = (type: Type, path: string, depth: number): { path: string; names: string[] }[] =>
    type.flatMap((part) => {
      if (part.kind === 'list' || part.kind === 'map') return visit(part.of, `${path}[]`, depth);
      if (part.kind !== 'object' || depth > maxDepth) return [];
      const fields = Object.entries(part.fields);
      const nested = fields.flatMap(([name, text]) => visit(parse(text, names), `${path}.${bare(name)}`, depth + 1));
      return [{ path: path || '.', names: Object.keys(part.fields) }, ...nested];
    });
  return visit(typeOf(shape, names), '', 0);
}

const NAMES: Readonly<Record<string, string>> = {
  map: 'an object with any keys',
  object: 'an object',
  anything: 'anything',
  null: 'null',
};
const nameOf = (kinds: Iterable<string>): string =>
  Array.from(kinds, (kind) => NAMES[kind] ?? `a ${kind}`).join(' or ');

const fewest = (all: readonly (readonly string[])[]): readonly string[] | undefined =>
  all.reduce((best, one) => (one.length < best.length ? one : best), all[0] ?? []);

/** Returns the ways in which a document deviates from a type. New fields and values are allowed. */
function findDeviations(document: unknown, type: Type, names: Names, path: string): readonly string[] {
  const kind = document === null ? 'null' : Array.isArray(document) ? 'list' : typeof document;
  const kinds = kindsOf(type);
  if (kinds.has('anything')) return [];
  if (!kinds.has(kind) && !(kind === 'object' && kinds.has('map')))
    return [`${path || 'the document'} is ${nameOf([kind])}, not ${nameOf(kinds)}`];
  if (Array.isArray(document)) {
    const elements = partsOf(type, 'list').flatMap(({ of }) => of);
    return document.flatMap((element: unknown) => findDeviations(element, elements, names, `${path}[]`));
  }
  if (kind !== 'object') return [];
  const values = document as Readonly<Record<string, unknown>>;
  const asMap = partsOf(type, 'map').map(({ of }) =>
    Object.entries(values).flatMap(([name, value]) => findDeviations(value, of, names, inside(path, name))),
  );
  const asObject = partsOf(type, 'object').map(({ fields }) =>
    Object.entries(fields).flatMap(([name, text]) => {
      const value = values[bare(name)];
      const place = inside(path, bare(name));
      if (value === undefined) return isOptional(name) ? [] : [`${place} is missing`];
      return findDeviations(value, parse(text, names), names, place);
    }),
  );
  return fewest([...asMap, ...asObject]) ?? [];
}

/** Returns how the output of `zkd COMMAND --json` deviates from its shape. Skips commands that have none. */
export function findOutputDeviations(known: Shapes, command: string, printed: string): readonly string[] {
  const shapes = [known.results[command], known.lines[command]].filter((shape) => shape !== undefined);
  if (shapes.length === 0) return [];
  const failure = known.results['COMMAND that fails'] ?? {};
  return documentsIn(printed).flatMap((document) => {
    const types = (isFailure(document) ? [failure] : shapes).map((shape) => typeOf(shape, known));
    return fewest(types.map((type) => findDeviations(document, type, known, ''))) ?? [];
  });
}

/** Returns whether a document is a failure. Some results also have an `error`, but theirs is a string or null. */
function isFailure(document: unknown): boolean {
  const { error = null } = document as { readonly error?: unknown };
  return error !== null && typeof error === 'object';
}

/**
 * Parses the output as one document, or else as one document per line. Other lines are ignored, because they come from
 * a child process or were truncated.
 */
function documentsIn(printed: string): readonly object[] {
  const read = (text: string): readonly object[] => {
    try {
      const document: unknown = JSON.parse(text);
      return typeof document === 'object' && document !== null ? [document] : [];
    } catch {
      return [];
    }
  };
  const single = read(printed);
  return single.length > 0 ? single : printed.split('\n').flatMap(read);
}
