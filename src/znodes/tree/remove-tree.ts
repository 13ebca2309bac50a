/** Removes a whole tree, or the nodes of a plan. */
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { Failures } from './failures.js';
import type { MatchRemovalPlan } from './plan-match-removal.js';
import { checkExists, checkRemovable } from './plan-removal.js';
import { createRemovalGuard, type PlannedRemovals } from './removal-guard.js';
import { removeTrees } from './removal.js';

export interface RemoveTreeOptions {
  readonly signal?: AbortSignal;
  /** Called for each removed node with the number removed so far. */
  readonly onProgress?: (removed: number) => void;
  /** If set, only these nodes are removed, and only if they are unchanged. */
  readonly planned?: PlannedRemovals;
}

/**
 * Removes a node and everything below it, and returns the number of removed nodes. Without a plan, nodes that are
 * created meanwhile are removed, too. Rejects with `not-found` if the root does not exist at the start; other missing
 * nodes are ignored. Nodes that cannot be deleted, or that differ from the plan, are listed at the end in a `partial`
 * error. The call is safe to repeat after an abort or a lost session.
 */
export async function removeTree(
  session: ZooKeeperSession,
  root: string,
  options: RemoveTreeOptions = {},
): Promise<{ readonly removed: number }> {
  checkRemovable(root, session);
  await checkExists(session, root);
  return removeRoots(session, [root], options);
}

/** Removes the trees of the plan. Nodes that differ from it are kept, and listed at the end in a `partial` error. */
export function removeMatches(
  session: ZooKeeperSession,
  { trees, revisions }: MatchRemovalPlan,
  options: Omit<RemoveTreeOptions, 'planned'> = {},
): Promise<{ readonly removed: number }> {
  const roots = trees.map(({ path }) => path);
  return removeRoots(session, roots, { ...options, planned: revisions });
}

async function removeRoots(
  session: ZooKeeperSession,
  roots: readonly string[],
  { signal, onProgress, planned }: RemoveTreeOptions,
): Promise<{ readonly removed: number }> {
  const failures = new Failures();
  let removed = 0;
  const onRemoved = (): void => {
    removed += 1;
    onProgress?.(removed);
  };
  const guard = planned && createRemovalGuard(session, failures, { planned });
  await removeTrees(session, roots, failures, { signal, onRemoved, guard });
  failures.throwIfAny('removed', removed, { removed });
  return { removed };
}
