/**
 * Functions for paths in a tree: relative paths ("/" is the root of the tree), tree order, and ZooKeeper's own nodes.
 * Pure.
 */
import { joinPath, parentPath } from '../../zookeeper/index.js';

/** Returns a path within the tree relative to its root. For example, `/app/a` relative to `/app` is `/a`. */
export function relativePath(root: string, path: string): string {
  if (root === '/') return path;
  return path.slice(root.length) || '/';
}

/** Returns the absolute path for a result of {@link relativePath}. */
export function absolutePath(root: string, relative: string): string {
  return joinPath(root, relative);
}

/** Whether the path is the root or below it. */
export function isWithin(root: string, path: string): boolean {
  return path === root || root === '/' || path.startsWith(`${root}/`);
}

/** Returns the deepest path that both paths are within. */
export function commonAncestor(first: string, second: string): string {
  let ancestor = first;
  while (!isWithin(ancestor, second)) ancestor = parentPath(ancestor) ?? '/';
  return ancestor;
}

/**
 * Whether the path is one of ZooKeeper's own nodes (quotas and configuration) for a session with this chroot. These are
 * not exported, copied or compared.
 */
export function isReserved(path: string, chroot: string | null): boolean {
  return isWithin('/zookeeper', joinPath(chroot ?? '/', path));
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
