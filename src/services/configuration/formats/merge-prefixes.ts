/** Selects the keys that a program gets, and names them relative to their prefix. Pure. */
import { ZkdError } from '../../../errors.js';
import { compare } from '../../../runtime/compare.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { isBelow, listPrefixes, partsOf, type Prefixes } from '../store/keys.js';
import type { Configuration } from '../store/read.js';

interface NamedKey {
  readonly name: string;
  readonly key: string;
  readonly prefix: string;
  readonly value: Buffer;
}

/**
 * Returns the keys below the prefixes. A key of a later prefix replaces one with the same name, and a list replaces the
 * whole list, as in Spring. `normalize` converts a name to the form in which it is compared. Throws `denied` if a key
 * is not readable, and `not-found` if a prefix has no keys.
 */
export function mergePrefixes(
  configuration: Configuration,
  prefixes: Prefixes,
  normalize = (name: string): string => name,
): NamedKey[] {
  const [path] = configuration.denied;
  if (path !== undefined) throw new ZkdError('denied', `No permission to read "${path}"`, { details: { path } });
  const settingOf = ({ name }: NamedKey): string => normalize(name.replace(/\[\d+\].*/, ''));
  const [first = [], ...layers] = listPrefixes(prefixes).map((prefix) => selectKeys(configuration, prefix));
  let merged = first;
  for (const layer of layers) {
    const overridden = new Set(layer.map(settingOf));
    const kept = merged.filter((key) => !overridden.has(settingOf(key)));
    merged = [...kept, ...layer].sort((a, b) => compare(a.name, b.name));
  }
  return merged;
}

function selectKeys({ keys }: Configuration, prefix: string): NamedKey[] {
  const selected = [...keys].filter(([key]) => isBelow(prefix, key));
  if (selected.length > 0)
    return selected.map(([key, { value }]) => ({ name: nameBelow(prefix, key), key, prefix, value }));
  throw new ZkdError('not-found', `There are no keys below "${prefix}"`, {
    details: { prefix },
    suggestions: [cmd`zkd config ls`],
  });
}

/** Returns the name of a key relative to the prefix. If the prefix itself is a key, its name is its last part. */
const nameBelow = (prefix: string, key: string): string =>
  key === prefix ? (partsOf(key).at(-1) ?? '') : key.slice(prefix.length + 1);
