/** Replaces the ACLs of all znodes of a tree. */
import { hasReason, ZkdError } from '../../errors.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import type { AclEntry, ZooKeeperSession } from '../../zookeeper/index.js';
import { concernsNodeOnly, accessDeniedError, Failures } from './failures.js';
import { StalePlanError } from './revision.js';
import { isReserved } from './tree-path.js';
import { CONCURRENCY, walk } from './walk.js';

export interface PlannedAcl {
  readonly path: string;
  /** The version of its ACL; undefined if the znode may not be read. */
  readonly version: number | undefined;
  /** Whether its children are unknown, because they may not be listed. */
  readonly isDenied: boolean;
}

export interface TreeAclOptions {
  readonly signal: AbortSignal;
  /** Whether to skip a znode whose ACL has changed since the plan was made. */
  readonly checksVersions: boolean;
  readonly onProgress: (nodes: number) => void;
}

/** Lists the tree before any change, because the new ACL may forbid listing. ZooKeeper's own znodes are omitted. */
export async function planTreeAcl(session: ZooKeeperSession, root: string, signal: AbortSignal): Promise<PlannedAcl[]> {
  const skip = (path: string): boolean => isReserved(path, session.chroot);
  if (skip(root))
    throw new ZkdError('refused', `The ACLs below "${root}" cannot be replaced: ZooKeeper keeps its own data there`);
  const plan: PlannedAcl[] = [];
  for await (const { path, stat, isDenied } of walk(session, root, { signal, skip }))
    plan.push({ path, version: stat?.aversion, isDenied });
  return plan;
}

/** Sets the ACLs, and returns the number of changed znodes. Rejects with `partial` at the end if some have failed. */
export async function setTreeAcl(
  session: ZooKeeperSession,
  plan: readonly PlannedAcl[],
  acl: readonly AclEntry[],
  { signal, checksVersions, onProgress }: TreeAclOptions,
): Promise<number> {
  const failures = new Failures();
  let changed = 0;
  await forEachConcurrently(plan, CONCURRENCY, async ({ path, version, isDenied }) => {
    signal.throwIfAborted();
    try {
      await session.setAcl(path, acl, checksVersions && version !== undefined ? { version } : {});
      changed += 1;
      onProgress(changed);
      if (isDenied) failures.add(path, accessDeniedError('listing the children', path));
    } catch (error) {
      if (hasReason(error, 'no-node')) return;
      if (!concernsNodeOnly(error) || hasReason(error, 'invalid-acl')) throw error;
      failures.add(path, hasReason(error, 'bad-version') ? new StalePlanError(path, 'changed') : error);
    }
  });
  failures.throwIfAny('changed', changed, { changed });
  return changed;
}
