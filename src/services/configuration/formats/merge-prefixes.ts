/** Selects the keys that a program gets, and names them relative to their prefix. Pure. */
import { ZkdError } from '../../../errors.js';
import { compare } from '../../../runtime/compare.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { isBelow, listPrefixes, partsOf, type Prefixes } from '../store/keys.js';
import type { Configuration, ConfigurationKey } from '../store/read.js';
import { findEnclosingNames, type CollectionType } from '../store/types.js';

interface Named {
  readonly name: string;
}

export interface NamedKey extends Named, Pick<ConfigurationKey, 'key' | 'value' | 'type'> {
  readonly prefix: string;
}

interface NamedCollection extends Named {
  readonly type: CollectionType;
}

interface Layer {
  readonly keys: readonly NamedKey[];
  readonly collections: readonly NamedCollection[];
}

export interface MergeOptions {
  /** Converts a name to the form in which it is compared. */
  readonly normalize?: (name: string) => string;
  /** Whether the format shows empty lists and objects, so that they are enough for the first prefix. */
  readonly showsCollections?: boolean;
}

/**
 * Returns the keys and collections below the prefixes. A key of a later prefix replaces one with the same name, and a
 * list replaces the whole list, as in Spring. Throws `denied` if a key is not readable, and `not-found` if a prefix
 * has no keys.
 */
export function mergePrefixes(
  configuration: Configuration,
  prefixes: Prefixes,
  { normalize = (name) => name, showsCollections = false }: MergeOptions = {},
): Layer {
  const [path] = configuration.denied;
  if (path !== undefined) throw new ZkdError('denied', `No permission to read "${path}"`, { details: { path } });
  const settingOf = ({ name }: Named): string => normalize(name.replace(/\[\d+\].*/, ''));
  const [first, ...layers] = listPrefixes(prefixes).map((prefix, index) => {
    const layer = selectLayer(configuration, prefix);
    // An empty list of a later prefix has an effect in every format, because it replaces the elements.
    const hasCollections = layer.collections.length > 0 && (showsCollections || index > 0);
    if (layer.keys.length === 0 && !hasCollections) throw noKeysError(prefix);
    return layer;
  });
  let merged = first ?? { keys: [], collections: [] };
  for (const { keys, collections } of layers) {
    // An empty object adds no keys, and so replaces none.
    const lists = collections.filter(({ type }) => type === 'list');
    const overridden = new Set([...keys, ...lists].map(settingOf));
    const isKept = (named: Named): boolean => !overridden.has(settingOf(named));
    // A list whose elements are replaced stays a list, even if no file has stated that for the later prefix.
    const refilled = findEnclosingNames([...keys, ...collections].map(({ name }) => name));
    const isRefilled = ({ name, type }: NamedCollection): boolean => type === 'list' && refilled.has(name);
    const keptCollections = merged.collections.filter((named) => isKept(named) || isRefilled(named));
    merged = {
      keys: [...merged.keys.filter(isKept), ...keys].sort((a, b) => compare(a.name, b.name)),
      // The last entry of a name counts, so a list that is kept comes after an empty object.
      collections: [...collections, ...keptCollections],
    };
  }
  return merged;
}

function selectLayer(configuration: Configuration, prefix: string): Layer {
  const keys = [...configuration.keys]
    .filter(([key]) => isBelow(prefix, key))
    .map(([key, { value, type }]) => ({ name: nameBelow(prefix, key), key, prefix, value, type }));
  const collections = [...configuration.collections]
    .filter(([key]) => key !== prefix && isBelow(prefix, key))
    .map(([key, type]) => ({ name: nameBelow(prefix, key), type }));
  return { keys, collections };
}

function noKeysError(prefix: string): ZkdError {
  return new ZkdError('not-found', `There are no keys below "${prefix}"`, {
    details: { prefix },
    suggestions: [cmd`zkd config ls`],
  });
}

/** Returns the name of a key relative to the prefix. If the prefix itself is a key, its name is its last part. */
const nameBelow = (prefix: string, key: string): string =>
  key === prefix ? (partsOf(key).at(-1) ?? '') : key.slice(prefix.length + 1);
