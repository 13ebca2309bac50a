/**
 * Paths relative to the root of a tree ("/" is the root itself), their order in a walk, and ZooKeeper's own nodes.
 * Pure.
 */
import { joinPath } from '../../zookeeper/index.js';

/** `/app/a` relative to `/app` is `/a`. The path must be within the tree. */
export function relativePath(root: string, path: string): string {
  if (root === '/') return path;
  return path.slice(root.length) || '/';
}

/** The inverse of {@link relativePath}. */
export function absolutePath(root: string, relative: string): string {
  return joinPath(root, relative);
}

/** Whether the path is the root or below it. */
export function isWithin(root: string, path: string): boolean {
  return path === root || root === '/' || path.startsWith(`${root}/`);
}

/**
 * Whether the path is one of ZooKeeper's own nodes (quotas and configuration) for a session with this chroot. These are
 * not exported, copied or compared.
 */
export function isReserved(path: string, chroot: string | null): boolean {
  return isWithin('/zookeeper', joinPath(chroot ?? '/', path));
}

/**
 * Compares two paths by their order in a walk: parents before children, names by code point. Negative if `one` comes
 * first.
 */
export function comparePaths(one: string, other: string): number {
  const a = one === '/' ? '' : one;
  const b = other === '/' ? '' : other;
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at += 1) {
    const left = a.charCodeAt(at);
    const right = b.charCodeAt(at);
    if (left !== right) return rank(left) - rank(right);
  }
  return a.length - b.length;
}

/** Returns a text whose default order is that of {@link comparePaths}. Many paths are sorted faster by it. */
export function sortKeyOf(path: string): string {
  return path.replaceAll('/', '\0');
}

/** A separator sorts before any other character, so that a node's children come before siblings with longer names. */
const rank = (unit: number): number => (unit === SEPARATOR ? -1 : unit);
const SEPARATOR = 0x2f;
