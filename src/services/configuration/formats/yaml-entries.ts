/** Flattens the nested content of a YAML document into keys, each with its line. Pure. */
import type * as Yaml from 'yaml';
import { messageOf, ZkdError } from '../../../errors.js';
import { invalidFileError } from '../../../runtime/text/yaml-problems.js';
import { appOf, parseKey } from '../store/keys.js';
import type { CollectionType } from '../store/types.js';
import {
  entryOf,
  MAX_KEYS,
  MAX_MEGABYTES,
  type FileEntry,
  type FileValue,
  type StatedType,
} from './configuration-file.js';
import { MAX_LISTS, MAX_NAMES_LENGTH, NAMES_TOO_LONG, TOO_MANY_LISTS, tooLargeError } from './size-limits.js';
import type { FileDocument } from './spring-documents.js';
import { TypedScalar } from './yaml-scalars.js';
import { MIB } from '../../../runtime/bytes.js';

/** The value of `!secret`. */
export const SECRET = Symbol('secret');

export const TOO_MANY_KEYS = `it has more than ${MAX_KEYS} keys or ${MAX_MEGABYTES} MB of values after its aliases are expanded`;

export interface FlattenContext {
  readonly yaml: typeof Yaml;
  readonly lines: Yaml.LineCounter;
  readonly source: string;
  readonly app: string | undefined;
  readonly isSpring: boolean;
  /** The warnings of all documents read so far. */
  readonly warnings: string[];
  /** The number of keys, the size of the values, and the other limited amounts in all documents read so far. */
  readonly totals: { count: number; listCount: number; size: number; nameLength: number; copiedNodes: number };
}

export interface FlatDocument extends FileDocument {
  readonly apps: ReadonlySet<string>;
}

/** A value with its location in the file. A value from an alias has no node, and gets the line of the enclosing key. */
interface LocatedValue {
  readonly value: unknown;
  readonly node: unknown;
  readonly line: number;
}

/** A key with its value, or a collection with its length. The leaf of a list comes before those of its elements. */
type Leaf = { readonly path: string; readonly line: number } & (
  | { readonly value: FileValue; readonly type?: StatedType }
  | { readonly value: number; readonly type: CollectionType }
);

const isCollectionLeaf = (leaf: Leaf): leaf is Extract<Leaf, { value: number }> => typeof leaf.value === 'number';

/** Flattens a document. Throws `usage` for invalid keys, too many keys, or duplicates unless it is a Spring file. */
export function flattenDocument(root: LocatedValue, context: FlattenContext): FlatDocument {
  const { source, app, isSpring, totals, warnings } = context;
  const entries: FileEntry[] = [];
  const apps = new Set<string>();
  const lists = new Map<string, number>();
  const collections = new Map<string, CollectionType>();
  const linesByName = new Map<string, number>();
  const problems: string[] = [];
  const add = (leaf: Leaf): void => {
    const { path, line } = leaf;
    if (isCollectionLeaf(leaf)) {
      const key = parseKey(path);
      apps.add(appOf(key));
      if (leaf.type === 'list') lists.set(key, leaf.value);
      // An application is no collection. An empty one only names the application for --prune.
      if (key !== appOf(key)) collections.set(key, leaf.type);
      return;
    }
    const entry = entryOf(path, line, leaf.value, leaf.type);
    // jq prints null for a missing field, and --prune would then remove all keys.
    if (leaf.type === 'null' && entry.key === appOf(entry.key))
      throw new ZkdError('usage', `the application "${entry.key}" is null: use {} for no keys`);
    apps.add(appOf(entry.key));
    const earlierLine = linesByName.get(entry.name);
    if (earlierLine !== undefined) {
      if (isSpring) warnings.push(`line ${line}: "${entry.key}" replaces the value in line ${earlierLine}`);
      else problems.push(`line ${line}: "${entry.key}" occurs twice`);
    }
    linesByName.set(entry.name, line);
    entries.push(entry);
  };
  const recordProblem = (line: number, work: () => void): void => {
    try {
      work();
    } catch (error) {
      problems.push(`line ${line}: ${messageOf(error)}`);
    }
  };
  const exceedsLimits = (): boolean =>
    totals.count > MAX_KEYS ||
    totals.listCount > MAX_LISTS ||
    totals.size > MAX_MEGABYTES * MIB ||
    totals.nameLength > MAX_NAMES_LENGTH;
  const applications: [string, LocatedValue][] = app === undefined ? membersOf(root, context) : [[app, root]];
  for (const [name, application] of applications) {
    recordProblem(application.line, () => {
      for (const leaf of leavesOf(application, name, context)) {
        totals[typeof leaf.value === 'number' ? 'listCount' : 'count'] += 1;
        totals.nameLength += leaf.path.length;
        totals.size += typeof leaf.value === 'number' ? 0 : (leaf.value?.length ?? 0);
        if (exceedsLimits()) return;
        recordProblem(leaf.line, () => add(leaf));
      }
    });
  }
  if (totals.nameLength > MAX_NAMES_LENGTH) throw tooLargeError(source, NAMES_TOO_LONG);
  if (totals.listCount > MAX_LISTS) throw tooLargeError(source, TOO_MANY_LISTS);
  if (exceedsLimits()) throw invalidFileError(source, [TOO_MANY_KEYS]);
  if (problems.length > 0) throw invalidFileError(source, problems);
  return { line: root.line, apps, entries, lists, collections };
}

/** Yields all leaves below a value. `ancestors` has the enclosing values, to detect an alias that refers to one. */
function* leavesOf(
  located: LocatedValue,
  path: string,
  context: FlattenContext,
  ancestors: readonly unknown[] = [],
): Generator<Leaf, void, undefined> {
  const { value, node, line } = located;
  if (ancestors.includes(value)) throw new ZkdError('usage', `"${path}" contains itself`);
  const enclosing = [...ancestors, value];
  if (value instanceof Map) {
    if (value.size === 0) yield { path, line, value: 0, type: 'object' };
    for (const [name, member] of membersOf(located, context))
      yield* leavesOf(member, `${path}.${name}`, context, enclosing);
  } else if (Array.isArray(value)) {
    yield { path, line, value: value.length, type: 'list' };
    const items = context.yaml.isSeq(node) ? node.items : [];
    for (const [index, element] of value.entries()) {
      const item: LocatedValue = { value: element, node: items[index], line: lineOf(items[index], context) ?? line };
      yield* leavesOf(item, `${path}[${index}]`, context, enclosing);
    }
  } else if (value === SECRET) yield { path, line, value: null };
  else if (Buffer.isBuffer(value)) yield { path, line, value, type: null };
  else
    yield { path, line, value: Buffer.from(String(value)), type: value instanceof TypedScalar ? value.type : 'string' };
}

/** Returns the names and values of a mapping. */
function membersOf({ value, node, line }: LocatedValue, context: FlattenContext): [string, LocatedValue][] {
  const { isMap, isScalar } = context.yaml;
  const items = isMap(node) ? node.items : [];
  const pairs = new Map(items.map((pair) => [isScalar(pair.key) ? pair.key.value : pair.key, pair]));
  return Array.from(value as ReadonlyMap<unknown, unknown>, ([name, member]) => {
    const pair = pairs.get(name);
    return [String(name), { value: member, node: pair?.value, line: lineOf(pair?.key, context) ?? line }];
  });
}

function lineOf(node: unknown, { yaml, lines }: FlattenContext): number | undefined {
  return yaml.isNode(node) && node.range ? lines.linePos(node.range[0]).line : undefined;
}
