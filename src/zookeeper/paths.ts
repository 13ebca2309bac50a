/** Validates paths of znodes as ZooKeeper does (`PathUtils.validatePath` of 3.5-3.9), and splits them. Pure. */
import { ZkdError } from '../errors.js';

/** The tree in which ClickHouse Keeper keeps its own data. On ZooKeeper, it is an ordinary path. */
export const KEEPER_ROOT = '/keeper';

/**
 * The characters that the server rejects in a name: control characters, surrogates, and the Unicode blocks Private Use
 * and Specials. A NUL would silently truncate the path.
 */
const FORBIDDEN_CHARACTER = /[\u0000-\u001f\u007f-\u009f\ud800-\uf8ff\ufff0-\uffff]/;

/** Matches invalid absolute paths, and also the root. This is the fast check that runs for every request. */
const INVALID_PATH = new RegExp(`${FORBIDDEN_CHARACTER.source}|/\\.{0,2}(?:/|$)`);

/** Returns a valid path unchanged. Otherwise throws `usage` with reason `invalid-path` and an explanation. */
export function checkPath(path: string): string {
  if (path.startsWith('/') && !INVALID_PATH.test(path)) return path;
  const problem = findPathProblem(path);
  if (problem === undefined) return path;
  // Other tools write the server or the ensemble before the path, as in `zk:/app`.
  const mayBeRelative = path !== '' && !path.includes(':/');
  const isOnlySlashMissing = problem === NOT_ABSOLUTE && mayBeRelative && findPathProblem(`/${path}`) === undefined;
  throw new ZkdError('usage', `${JSON.stringify(path)} is not a valid znode path: ${problem}`, {
    details: { reason: 'invalid-path', path },
    suggestions: isOnlySlashMissing ? [`Did you mean "/${path}"?`] : [],
  });
}

export const isValidPath = (path: string): boolean => findPathProblem(path) === undefined;

const NOT_ABSOLUTE = 'it does not start with "/"';

function findPathProblem(path: string): string | undefined {
  if (!path.startsWith('/')) return NOT_ABSOLUTE;
  if (path === '/') return undefined;
  if (path.endsWith('/')) return 'it ends with "/"';
  const forbidden = FORBIDDEN_CHARACTER.exec(path)?.[0];
  if (forbidden !== undefined)
    return `it contains the character ${codePointName(forbidden)}, which ZooKeeper does not allow`;
  for (const name of path.slice(1).split('/')) {
    if (name === '') return 'it contains "//"';
    if (name === '.' || name === '..') return `"${name}" is not allowed as a name`;
  }
  return undefined;
}

const codePointName = (character: string): string =>
  `U+${character.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}`;

/**
 * Returns the path of a child. `name` may have several parts. A leading "/" in it is ignored, and an empty name means
 * the parent itself.
 */
export function joinPath(parent: string, name: string): string {
  let start = 0;
  while (name[start] === '/') start += 1;
  const rest = name.slice(start);
  if (rest === '') return parent;
  return parent === '/' ? `/${rest}` : `${parent}/${rest}`;
}

/** Returns the path of the parent, or null for the root. */
export function parentPath(path: string): string | null {
  if (path === '/') return null;
  return path.slice(0, path.lastIndexOf('/')) || '/';
}

/** Whether the path is the root or below it. */
export function isWithin(root: string, path: string): boolean {
  return path === root || root === '/' || (path[root.length] === '/' && path.startsWith(root));
}

/** Returns the last segment of a path, which is empty for the root. */
export function nodeName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Returns the path on the server. `chroot` is empty if there is none. */
export const addChroot = (chroot: string, path: string): string => (path === '/' ? chroot || '/' : `${chroot}${path}`);

/** Returns the path relative to the chroot. */
export const stripChroot = (chroot: string, path: string): string => path.slice(chroot.length) || '/';
