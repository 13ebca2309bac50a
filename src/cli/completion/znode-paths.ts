/** Completes the paths of znodes, for Tab in the user's shell and in `znode shell`. */
import { hasCode, hasReason } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { escapeField } from '../../runtime/text/encode-text.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';

/** Nobody reads a longer list, and each candidate costs a request. */
export const MAX_PATH_CANDIDATES = 100;

type TreeReader = Pick<ZooKeeperSession, 'children' | 'exists'>;

const isUnreadable = (error: unknown): boolean =>
  hasCode(error, 'not-found') || hasCode(error, 'denied') || hasReason(error, 'invalid-path');

const isPrintable = (path: string): boolean => escapeField(path) === path;

/**
 * Returns the sorted, unquoted paths that start with `partialPath` and have the same parent. The path of a znode with
 * children ends with "/". Paths with characters that control a terminal are left out. There are no candidates if
 * `partialPath` is not absolute, or if its parent is missing or cannot be read. Other failures reject.
 */
export async function completePath(session: TreeReader, partialPath: string): Promise<string[]> {
  if (!partialPath.startsWith('/') || partialPath.includes('//')) return [];
  const nameIndex = partialPath.lastIndexOf('/') + 1;
  const parentPrefix = partialPath.slice(0, nameIndex);
  const partialName = partialPath.slice(nameIndex);
  if (!isPrintable(parentPrefix)) return [];
  const parent = await session
    .children(parentPrefix.slice(0, -1) || '/')
    .catch(ignoreError('A znode that cannot be read has no completions', { only: isUnreadable }));
  const names = (parent?.children ?? []).filter((name) => name.startsWith(partialName) && isPrintable(name));
  return Promise.all(limitNames(names).map((name) => withSlashIfParent(session, `${parentPrefix}${name}`)));
}

/**
 * Shortens a sorted list. Shells insert the common prefix of the candidates. That prefix stays the same, because the
 * first and the last name remain.
 */
function limitNames(names: readonly string[]): readonly string[] {
  if (names.length <= MAX_PATH_CANDIDATES) return names;
  return [...names.slice(0, MAX_PATH_CANDIDATES - 1), ...names.slice(-1)];
}

async function withSlashIfParent(session: TreeReader, path: string): Promise<string> {
  const stat = await session
    .exists(path)
    .catch(ignoreError('A znode that cannot be read is offered without children', { only: isUnreadable }));
  return stat && stat.numChildren > 0 ? `${path}/` : path;
}
