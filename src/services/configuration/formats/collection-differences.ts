/** Compares the lists and empty objects of a file with the stored ones. Pure. */
import { appOf } from '../store/keys.js';
import type { Configuration } from '../store/read.js';
import type { CollectionChange } from '../store/plan.js';
import { enclosingNamesOf, findEnclosingNames, type CollectionType } from '../store/types.js';
import type { ConfigurationFile } from './configuration-file.js';
import { selectReadableCollections } from './readable-collections.js';

export interface CollectionDifference extends CollectionChange {
  readonly before: CollectionType | null;
  /** Whether only ZooKeeper has the collection, and applying the file removes it only with `--prune`. */
  readonly isExtra: boolean;
}

interface ComparisonContext {
  /** The keys whose differences are reported. */
  readonly differentKeys: readonly string[];
  readonly isUnreadable: (key: string) => boolean;
}

/** Whether the key belongs to a list element that the file does not have, or has in another form. */
export function isInReplacedElement(key: string, { lists, collections, values }: ConfigurationFile): boolean {
  return Array.from(key.matchAll(/\[(\d+)\]/g)).some(({ 0: brackets, 1: position, index }) => {
    const list = key.slice(0, index);
    const length = lists.get(list);
    if (length === undefined) return false;
    if (Number(position) >= length) return true;
    // A properties file only determines the length of a list.
    if (!collections.has(list)) return false;
    const element = `${list}${brackets}`;
    const isField = key.startsWith(`${element}.`);
    if (isField) return values.has(element) || lists.has(element);
    return key === element || (key.startsWith(`${element}[`) && !lists.has(element));
  });
}

/**
 * Whether an earlier file has stated the key as a value where this one has a list, or in a list where this one has a
 * value. A document cannot have both under one name.
 */
export function hasChangedForm(key: string, stored: Configuration, file: ConfigurationFile): boolean {
  if (file.collections.get(key) === 'list') return stored.keys.get(key)?.type !== undefined;
  const lists = enclosingNamesOf(key).filter((name) => key.startsWith(`${name}[`));
  return lists.some((name) => stored.collections.get(name) === 'list' && file.types.get(name));
}

/** Returns the differences. One is implied if a difference inside the collection already shows it. */
export function compareCollections(
  configuration: Configuration,
  file: ConfigurationFile,
  { differentKeys, isUnreadable }: ComparisonContext,
): CollectionDifference[] {
  const { keys, collections: stored } = configuration;
  const { apps, values, collections } = file;
  const stated = [...collections].filter(([key, type]) => stored.get(key) !== type && !isUnreadable(key));
  // `!secret` also keeps an empty collection.
  const omitted = [...selectReadableCollections(configuration)].filter(
    ([key]) => apps.has(appOf(key)) && !collections.has(key) && values.get(key) !== null,
  );
  if (stated.length + omitted.length === 0) return [];
  const differences: Omit<CollectionDifference, 'isImplied'>[] = stated.map(([key, type]) => {
    return { key, type, before: stored.get(key) ?? null, isExtra: false };
  });
  const filled = omitted.length === 0 ? new Set() : findEnclosingNames(values.keys(), collections.keys());
  for (const [key, before] of omitted) {
    // A file may name some elements of a list, such as `hosts[0]`, without replacing it.
    if (filled.has(key) && !isInReplacedElement(key, file)) continue;
    const isReplaced =
      values.has(key) || isInReplacedElement(key, file) || enclosingNamesOf(key).some((name) => values.get(name));
    differences.push({ key, type: null, before, isExtra: !isReplaced });
  }
  const shown = findEnclosingNames(
    differentKeys,
    differences.map(({ key }) => key),
  );
  const occupied = omitted.length === 0 ? new Set() : findEnclosingNames(keys.keys());
  const isHidden = (key: string): boolean => values.has(key) || keys.has(key) || occupied.has(key);
  return differences.map((difference) => {
    const { key, type } = difference;
    return { ...difference, isImplied: shown.has(key) || (type === null && isHidden(key)) };
  });
}
