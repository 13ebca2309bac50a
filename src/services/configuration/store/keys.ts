/**
 * Converts between keys as users write them and their znodes. The key `app/db.url` is the node `app/db/url` below the
 * root, or `app/db.url`, which Spring Cloud also allows. The first part is the application, which can include a profile
 * (`app,production`). Pure.
 */
import { ZkdError } from '../../../errors.js';
import { checkPath } from '../../../zookeeper/index.js';

/**
 * Returns the standard form of a key: `app.db.url`, `app/db/url` and `app/db.url` all become `app/db.url`. Throws
 * `usage` for an invalid key.
 */
export function parseKey(text: string): string {
  const parts = text.split(/[./]/);
  if (parts.includes(''))
    throw invalidKeyError(text, 'separate its parts with a single dot or slash, and leave no part empty');
  try {
    checkPath(`/${parts.join('/')}`);
  } catch {
    throw invalidKeyError(text, 'it has characters that ZooKeeper does not allow');
  }
  return keyOf(parts);
}

function invalidKeyError(text: string, reason: string): ZkdError {
  return new ZkdError('usage', `Invalid key ${JSON.stringify(text)}: ${reason}`, {
    suggestions: ['Use a key such as app/db.url'],
  });
}

const keyOf = ([app = '', ...rest]: readonly string[]): string =>
  rest.length === 0 ? app : `${app}/${rest.join('.')}`;

/**
 * Returns the key or folder name of a node below the root. Returns undefined for a name that no key can have, such as
 * one that starts with a dot.
 */
export function keyOfPath(root: string, path: string): string | undefined {
  const parts = path.slice(root === '/' ? 1 : root.length + 1).split(/[./]/);
  return parts.includes('') ? undefined : keyOf(parts);
}

/** Returns the application of a key, including its profile. */
export function appOf(key: string): string {
  const end = key.indexOf('/');
  return end === -1 ? key : key.slice(0, end);
}

/** Splits a key into its parts. These are the names of its nodes if each part has a node of its own. */
export const partsOf = (key: string): string[] => key.split(/[./]/);

/** Returns the folders that contain the key, the nearest first: `app/db` and `app` for `app/db.url`. */
export function foldersOf(key: string): string[] {
  const folders: string[] = [];
  const standardKey = STANDARD_KEY.test(key) ? key : keyOf(partsOf(key));
  for (let folder = parentOf(standardKey); folder !== undefined; folder = parentOf(folder)) folders.push(folder);
  return folders;
}

const STANDARD_KEY = /^[^./]*\/[^/]*$/;

/** Returns the nearest folder of a key in the standard form; undefined for an application. */
export function parentOf(key: string): string | undefined {
  const dot = key.lastIndexOf('.');
  const end = dot === -1 ? key.indexOf('/') : dot;
  return end === -1 ? undefined : key.slice(0, end);
}

/** Whether the key is the prefix or below it. */
export function isBelow(prefix: string, key: string): boolean {
  return key === prefix || (key.startsWith(prefix) && /[./]/.test(key.charAt(prefix.length)));
}

/** One prefix, or several. If they are merged, the keys of a later one override those of an earlier one. */
export type Prefixes = string | readonly string[];

export const listPrefixes = (prefixes: Prefixes): readonly string[] =>
  typeof prefixes === 'string' ? [prefixes] : prefixes;

/** Whether a node with this name is a key below one of the prefixes, or a folder above it. */
export function isRelevantToPrefix(key: string | undefined, prefixes: Prefixes | undefined): boolean {
  if (key === undefined) return false;
  return (
    prefixes === undefined || listPrefixes(prefixes).some((prefix) => isBelow(prefix, key) || isBelow(key, prefix))
  );
}
