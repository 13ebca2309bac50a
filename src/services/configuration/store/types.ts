/** The types that a JSON or YAML file states for its values. zkd never infers a type from a stored value. Pure. */

export type ValueType = 'string' | 'number' | 'boolean' | 'null';

/** A collection has no znode: it is a list, whose elements are keys such as `hosts[0]`, or an empty object. */
export type CollectionType = 'list' | 'object';

/** The collections by name. */
export type Collections = ReadonlyMap<string, CollectionType>;

export const isCollectionType = (type: string): type is CollectionType => type === 'list' || type === 'object';

const JSON_NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/;

/** Returns the type other than a string that a text fits, if there is one. Null is stored as an empty value. */
export function findLiteralType(text: string): ValueType | undefined {
  if (text === '') return 'null';
  if (text === 'true' || text === 'false') return 'boolean';
  return JSON_NUMBER.test(text) ? 'number' : undefined;
}

/** Returns the type that a key has with this value: its earlier type if the value fits, and otherwise a string. */
export function typeWithValue(type: ValueType, value: Uint8Array): ValueType {
  if (type === 'string') return type;
  const bytes = Buffer.isBuffer(value) ? value : Buffer.from(value);
  return findLiteralType(bytes.toString('latin1')) === type ? type : 'string';
}

/** Returns the names of the folders and lists that contain a key, the nearest first. */
export function enclosingNamesOf(key: string): string[] {
  return Array.from(key.matchAll(/[./]|\[\d+\]/g), ({ index }) => key.slice(0, index)).reverse();
}

/** Returns the names of all folders and lists that contain one of the keys. */
export function findEnclosingNames(...keyLists: readonly Iterable<string>[]): Set<string> {
  const names = new Set<string>();
  for (const keys of keyLists) {
    for (const key of keys) {
      for (const name of enclosingNamesOf(key)) {
        if (names.has(name)) break;
        names.add(name);
      }
    }
  }
  return names;
}

/** Returns the collections that a file shows as `[]` or `{}`. */
export function findEmptyCollections(collections: Collections, keys: ReadonlyMap<string, unknown>): Collections {
  if (collections.size === 0) return collections;
  const occupied = findEnclosingNames(keys.keys(), collections.keys());
  return new Map([...collections].filter(([name]) => !occupied.has(name) && !keys.has(name)));
}
