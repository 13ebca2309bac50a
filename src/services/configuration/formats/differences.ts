/** Compares a configuration file with ZooKeeper, and determines the changes that apply the file. Pure. */
import { hasReason, ZkdError } from '../../../errors.js';
import { NO_SPACE_AFTER_COLON, invalidFileError } from '../../../runtime/text/yaml-problems.js';
import { parentPath } from '../../../zookeeper/index.js';
import { appOf, isBelow, keyOfPath } from '../store/keys.js';
import type { DeniedTypes } from '../store/denied-types.js';
import type { CollectionChange, KeyChange } from '../store/plan.js';
import type { Configuration, ConfigurationKey } from '../store/read.js';
import { aboutCredentials, cmd } from '../../../runtime/text/suggestion.js';
import type { ConfigurationFile, FileValue, StatedType } from './configuration-file.js';
import {
  compareCollections,
  hasChangedForm,
  isInReplacedElement,
  type CollectionDifference,
} from './collection-differences.js';
import { differsWithoutType } from './format-yaml.js';
import { mayBeIntended } from './missing-spaces.js';
import { compare } from '../../../runtime/compare.js';

/** `missing`: only the file has the key; `extra`: only ZooKeeper has it; `changed`: the values or types differ. */
export interface KeyDifference {
  readonly key: string;
  readonly kind: 'missing' | 'extra' | 'changed';
  /** The key in ZooKeeper; null if it is missing. */
  readonly before: ConfigurationKey | null;
  /** Whether the file replaces the list or the value that has this key. Applying the file removes such a key. */
  readonly isReplaced: boolean;
  /** The value in the file; null if the file does not have the key or marks it as `!secret`. */
  readonly after: FileValue;
  /** The type in the file, if it states one. */
  readonly type?: StatedType;
  /** Set if the key is a list or an empty object, which has no value. */
  readonly collection?: CollectionDifference;
  /** Whether the file's list has elements. They do not differ, but are not yet stored as a list. */
  readonly hasElements?: boolean;
}

export interface KeyComparison extends Pick<ConfigurationFile, 'ambiguities' | 'types'> {
  /** The differences, sorted by key. */
  readonly differences: readonly KeyDifference[];
  /** The differences of lists and empty objects, including those that `differences` only implies. */
  readonly collections: readonly CollectionDifference[];
  /** Keys that a program would get unchanged. */
  readonly unchanged: readonly ConfigurationKey[];
  /**
   * Ephemeral keys and their parents that the file lacks. They are not differences, because live sessions need them.
   */
  readonly ephemeral: readonly string[];
  /** Keys that have a value in the file, but that the session has no permission to read in ZooKeeper. */
  readonly unreadable: readonly string[];
  /** Unreadable nodes of the file's applications, which may contain more keys. */
  readonly denied: readonly string[];
  /** The unreadable types of the file's applications. */
  readonly deniedTypes: readonly DeniedTypes[];
}

/**
 * Returns the prefix to read for a comparison with the file. Returns undefined, which means all keys, if the file has
 * several applications.
 */
export function prefixOf(apps: ReadonlySet<string>): string | undefined {
  const [only, ...others] = apps;
  return others.length === 0 ? only : undefined;
}

/**
 * Compares the stored keys with a file, ignoring applications that are not in the file. An existing key counts as
 * unchanged if the file marks it as `!secret`.
 */
export function compareWithFile(configuration: Configuration, file: ConfigurationFile): KeyComparison {
  const { root, keys, denied, deniedTypes = [] } = configuration;
  const { apps, values, types, ambiguities } = file;
  const differences: KeyDifference[] = [];
  const unchanged: ConfigurationKey[] = [];
  const unreadable: string[] = [];
  const ephemeral: string[] = [];
  const unreadableNodes = denied
    .map((path) => ({ path, name: keyOfPath(root, path) ?? '' }))
    .filter(({ name }) => apps.has(appOf(name)));
  const isUnreadable = (key: string): boolean => unreadableNodes.some(({ name }) => isBelow(name, key));
  for (const [key, after] of values) {
    const before = keys.get(key) ?? null;
    const type = types.get(key);
    if (!before && after === null && configuration.collections.has(key)) continue;
    if (before && (after === null || isSameValue(before, after, type))) unchanged.push(before);
    else if (before) differences.push({ key, kind: 'changed', before, after, type, isReplaced: false });
    else if (!isUnreadable(key)) differences.push({ key, kind: 'missing', before, after, type, isReplaced: false });
    else if (after !== null) unreadable.push(key);
  }
  const inUse = ephemeralPaths(keys.values());
  for (const [key, before] of keys) {
    if (values.has(key) || !apps.has(appOf(key))) continue;
    const isReplaced = isInReplacedElement(key, file) || hasChangedForm(key, configuration, file);
    if (inUse.has(before.path)) ephemeral.push(key);
    else differences.push({ key, kind: 'extra', before, after: null, isReplaced });
  }
  const differentKeys = differences.map(({ key }) => key);
  const collections = compareCollections(configuration, file, { differentKeys, isUnreadable });
  for (const collection of collections) if (!collection.isImplied) differences.push(differenceOf(collection, file));
  return {
    differences: differences.sort((a, b) => compare(a.key, b.key)),
    collections,
    types,
    unchanged,
    ephemeral,
    unreadable,
    ambiguities,
    denied: unreadableNodes.map(({ path }) => path),
    deniedTypes: deniedTypes.filter(({ scope }) => apps.has(appOf(scope))),
  };
}

/** Whether a program gets the same from both. Most values are delivered as strings even without a type. */
function isSameValue({ value, type }: ConfigurationKey, after: Buffer, stated: StatedType | undefined): boolean {
  if (!value.equals(after)) return false;
  if (stated === undefined || stated === (type ?? null)) return true;
  return (type ?? 'string') === (stated ?? 'string') && !differsWithoutType(value);
}

/** Returns the differences except those that an unreadable type may explain. */
export function findCertainDifferences({ differences, deniedTypes }: KeyComparison): KeyDifference[] {
  const isOnlyMissingType = ({ before, after, collection }: KeyDifference): boolean => {
    if (collection) return collection.before === null;
    return before !== null && after !== null && before.type === undefined && before.value.equals(after);
  };
  const isDenied = ({ key }: KeyDifference): boolean => deniedTypes.some(({ scope }) => isBelow(scope, key));
  return differences.filter((difference) => !isDenied(difference) || !isOnlyMissingType(difference));
}

function differenceOf(collection: CollectionDifference, { lists }: ConfigurationFile): KeyDifference {
  const { key, type, before } = collection;
  const common = { key, before: null, after: null, collection };
  if (type === null) return { ...common, kind: 'extra', isReplaced: !collection.isExtra };
  if ((lists.get(key) ?? 0) > 0) return { ...common, kind: 'changed', isReplaced: false, hasElements: true };
  return { ...common, kind: before === null ? 'missing' : 'changed', isReplaced: false };
}

/** Returns the paths of the ephemeral keys and of all their parents. */
function ephemeralPaths(keys: Iterable<ConfigurationKey>): Set<string> {
  const paths = new Set<string>();
  for (const { path, isEphemeral } of keys) {
    if (!isEphemeral) continue;
    for (let ancestor: string | null = path; ancestor !== null; ancestor = parentPath(ancestor)) paths.add(ancestor);
  }
  return paths;
}

/**
 * Returns the changes that apply the file to ZooKeeper. Each requires that the key still has the version that was read.
 * Keys that only ZooKeeper has are deleted only with `prune`, except for list elements that the file replaces. Throws
 * `usage` if the file marks a key as `!secret` that ZooKeeper does not have, or if a missing space might cause a key to
 * be deleted. Throws `denied` if one of the file's keys is not readable.
 */
export function changesOf(
  { differences: allDifferences, unreadable, ambiguities }: KeyComparison,
  { prune }: { readonly prune: boolean },
): KeyChange[] {
  const differences = allDifferences.filter(({ collection }) => !collection);
  if (unreadable.length > 0) {
    throw new ZkdError('denied', `Nothing was changed: no permission to read ${unreadable.join(', ')}`, {
      suggestions: [aboutCredentials('Pass credentials with --auth-file or ZKD_AUTH')],
      details: { reason: 'no-auth', keys: unreadable },
    });
  }
  const unknown = differences.filter(({ kind, after }) => kind === 'missing' && after === null).map(({ key }) => key);
  if (unknown.length > 0) {
    throw new ZkdError(
      'usage',
      `The file marks these keys as !secret, but ZooKeeper has no value for them: ${unknown.join(', ')}`,
      {
        suggestions: unknown.slice(0, 3).map((key) => cmd`zkd config set ${key} --file FILE`),
        details: { keys: unknown },
      },
    );
  }
  const applied = differences.filter((difference) => prune || !isExtra(difference));
  const problems = ambiguities.flatMap((ambiguity) => {
    const lost = applied.find(({ key, kind }) => kind === 'extra' && mayBeIntended(ambiguity, key));
    return lost ? [`line ${ambiguity.line}: ${NO_SPACE_AFTER_COLON}; otherwise "${lost.key}" would be removed`] : [];
  });
  if (problems.length > 0) throw invalidFileError('The file', problems);
  return applied.map(({ key, before, after, type }) => ({
    key,
    value: after,
    type,
    expected: before?.version ?? null,
    identity: before?.identity,
  }));
}

/** Returns the changes of lists and empty objects that apply the file. */
export const collectionChangesOf = (
  { collections }: KeyComparison,
  { prune }: { readonly prune: boolean },
): CollectionChange[] => collections.filter((collection) => prune || !collection.isExtra);

/**
 * Returns changes for the unchanged keys of the file. They write no value, but require that these keys still have the
 * versions that were read. They store a type that makes no difference until the value changes.
 */
export const conditionsOf = ({ unchanged, types }: KeyComparison): KeyChange[] =>
  unchanged.map(({ key, value, version, identity }) => {
    return { key, value, expected: version, identity, type: types.get(key), isImplied: true };
  });

/** Adds the line in the file to the error about an empty key that has keys below it. Returns other errors unchanged. */
export function withLineOfKey(error: unknown, { origins }: ConfigurationFile): unknown {
  if (!(error instanceof ZkdError) || !hasReason(error, 'not-empty')) return error;
  const line = origins.get(String(error.details['key']))?.line;
  if (line === undefined) return error;
  const message = `${error.message}. Remove line ${line} of the file, or give the key a value`;
  return error.with({ message, details: { line } });
}

/** Whether only ZooKeeper has the key, and applying the file deletes it only with `--prune`. */
export const isExtra = (difference: KeyDifference): boolean => difference.kind === 'extra' && !difference.isReplaced;
