/** Finds out what the removal of a znode or a tree would do, without changing anything. */
import { ZkdError } from '../../errors.js';
import { joinPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import { ApplicationCheck, findRemovalDangers } from './application-check.js';
import { readStat, type PlannedRemovals } from './removal-guard.js';
import { checkVersion, revisionOf, type Revision } from './revision.js';
import type { CheckedPlan, Risk } from './risk.js';
import { isReserved, type PathScope } from './tree-path.js';
import { walk } from './walk.js';

export interface RemovalPlan {
  /** The number of znodes, including the root. */
  readonly nodes: number;
  readonly ephemerals: number;
  /** The revision of each znode. Revisions are collected only with `withRevisions`, because they take memory. */
  readonly revisions?: PlannedRemovals;
}

interface TreeRemovalPlan extends RemovalPlan, CheckedPlan {
  /** The revisions in tree order. */
  readonly revisions?: ReadonlyMap<string, Revision | null>;
}

/** Throws `refused` (exit 12) for a tree that contains ZooKeeper's own nodes. No option overrides this. */
export function checkRemovable(path: string, scope: PathScope): void {
  // Below its own root, ZooKeeper lets clients remove quotas. Keeper rejects every change.
  const isProtected = scope.isKeeper ? isReserved(path, scope) : joinPath(scope.chroot ?? '/', path) === '/zookeeper';
  if (path !== '/' && !isProtected) return;
  const reason = path === '/' ? 'it is the root of the tree' : 'ZooKeeper keeps its own data there';
  throw new ZkdError('refused', `Znode "${path}" cannot be removed: ${reason}`, { details: { path, override: null } });
}

const risksOf = (hasEphemerals: boolean): Risk[] => (hasEphemerals ? [{ kind: 'ephemerals' }] : []);

/** Plans the removal of one znode, which need not exist or be readable. */
export function planNodeRemoval(session: ZooKeeperSession, path: string): CheckedPlan {
  checkRemovable(path, session);
  return {
    async findRisks() {
      const stat = await readStat(session, path);
      // A znode with children cannot be removed alone.
      const isRemovable = stat === 'denied' || stat?.numChildren === 0;
      const dangers = isRemovable ? await findRemovalDangers(session, [path]) : [];
      return [...dangers, ...risksOf(stat !== 'denied' && stat?.kind === 'ephemeral')];
    },
  };
}

/** Counts what `rm --recursive` would remove. Rejects with `not-found` if the tree does not exist. */
export async function planTreeRemoval(
  session: ZooKeeperSession,
  root: string,
  { signal, withRevisions = false }: { readonly signal?: AbortSignal; readonly withRevisions?: boolean } = {},
): Promise<TreeRemovalPlan> {
  checkRemovable(root, session);
  const revisions = withRevisions ? new Map<string, Revision | null>() : undefined;
  const applications = new ApplicationCheck(session);
  let nodes = 0;
  let ephemerals = 0;
  for await (const { path, stat } of walk(session, root, { signal })) {
    nodes += 1;
    applications.remove(path);
    if (stat?.kind === 'ephemeral') ephemerals += 1;
    revisions?.set(path, stat && revisionOf(stat));
  }
  const findRisks = async (): Promise<Risk[]> => [
    ...(await applications.findRisks('application-removal')),
    ...risksOf(ephemerals > 0),
  ];
  return { nodes, ephemerals, revisions, findRisks };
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
