/**
 * Functions for paths in a tree: relative paths ("/" is the root of the tree), tree order, and ZooKeeper's own nodes.
 * Pure.
 */
import { isWithin, joinPath, KEEPER_ROOT, parentPath } from '../../zookeeper/index.js';

export { isWithin };

/** Returns a path within the tree relative to its root. For example, `/app/a` relative to `/app` is `/a`. */
export function relativePath(root: string, path: string): string {
  if (root === '/') return path;
  return path.slice(root.length) || '/';
}

/** Returns the absolute path for a result of {@link relativePath}. */
export function absolutePath(root: string, relative: string): string {
  return joinPath(root, relative);
}

/** Returns the deepest path that both paths are within. */
export function commonAncestor(first: string, second: string): string {
  let ancestor = first;
  while (!isWithin(ancestor, second)) ancestor = parentPath(ancestor) ?? '/';
  return ancestor;
}

/** What decides which paths are reserved. A session has these fields. */
export interface PathScope {
  readonly chroot: string | null;
  readonly isKeeper?: boolean;
}

/**
 * Whether the path is one of the server's own nodes (quotas and configuration). These are not exported, copied or
 * compared. By default, the path is an absolute one on ZooKeeper.
 */
export function isReserved(path: string, { chroot, isKeeper }: PathScope = { chroot: null }): boolean {
  const serverPath = joinPath(chroot ?? '/', path);
  return isWithin('/zookeeper', serverPath) || (isKeeper === true && isWithin(KEEPER_ROOT, serverPath));
}

/** Compares two paths in tree order, the order of a walk: parents before children, and names by code point. */
export function comparePaths(first: string, second: string): number {
  const a = first === '/' ? '' : first;
  const b = second === '/' ? '' : second;
  const length = Math.min(a.length, b.length);
  for (let index = 0; index < length; index += 1) {
    const left = a.charCodeAt(index);
    const right = b.charCodeAt(index);
    if (left !== right) return rank(left) - rank(right);
  }
  return a.length - b.length;
}

/** Returns a key whose default sort order is that of {@link comparePaths}. Sorting many paths by keys is faster. */
export function sortKeyOf(path: string): string {
  return path.replaceAll('/', '\0');
}

/** Ranks the separator before any other character, so that a node's children come before siblings with longer names. */
const rank = (unit: number): number => (unit === SEPARATOR ? -1 : unit);
const SEPARATOR = 0x2f;
