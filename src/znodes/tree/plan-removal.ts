/** Finds out what the removal of a znode or a tree would do, without changing anything. */
import { ZkdError } from '../../errors.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { readStat, type PlannedRemovals } from './removal-guard.js';
import { checkVersion, revisionOf, type Revision } from './revision.js';
import { walk } from './walk.js';

export interface RemovalPlan {
  /** The number of znodes, including the root. */
  readonly nodes: number;
  readonly ephemerals: number;
  /** The revision of each znode. Revisions are collected only with `withRevisions`, because they take memory. */
  readonly revisions?: PlannedRemovals;
}

interface TreeRemovalPlan extends RemovalPlan {
  /** The revisions in tree order. */
  readonly revisions?: ReadonlyMap<string, Revision | null>;
}

/** Counts what `rm --recursive` would remove. Rejects with `not-found` if the tree does not exist. */
export async function planTreeRemoval(
  session: ZooKeeperSession,
  root: string,
  { signal, withRevisions = false }: { readonly signal?: AbortSignal; readonly withRevisions?: boolean } = {},
): Promise<TreeRemovalPlan> {
  const revisions = withRevisions ? new Map<string, Revision | null>() : undefined;
  let nodes = 0;
  let ephemerals = 0;
  for await (const { path, stat } of walk(session, root, { signal })) {
    nodes += 1;
    if (stat?.kind === 'ephemeral') ephemerals += 1;
    revisions?.set(path, stat && revisionOf(stat));
  }
  return { nodes, ephemerals, revisions };
}

/** Rejects with `not-found` if the znode does not exist. It need not be readable. */
export async function checkExists(session: ZooKeeperSession, path: string): Promise<void> {
  if ((await readStat(session, path)) !== null) return;
  throw new ZkdError('not-found', `Znode "${path}" does not exist`, { details: { reason: 'no-node', path } });
}

/** Rejects with the error that a removal would get if the znode is missing, has another version, or has children. */
export async function checkNodeRemoval(
  session: ZooKeeperSession,
  path: string,
  version: number | undefined,
): Promise<void> {
  const { stat } = await session.get(path);
  checkVersion(path, version, stat.version);
  if (stat.numChildren > 0) {
    throw new ZkdError('conflict', `"${path}" has children`, {
      suggestions: ['--recursive'],
      details: { reason: 'not-empty', path },
    });
  }
}
