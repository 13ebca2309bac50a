/**
 * Checks each znode just before it is deleted. A delete request can be conditional only on the data version. So the
 * ephemeral owner, the ACL version and the `czxid` are checked with a separate read before the delete. A znode that
 * is deleted and recreated between the two requests, with the same version, goes undetected.
 */
import { hasReason } from '../../errors.js';
import type { Stat, ZooKeeperSession } from '../../zookeeper/index.js';
import { accessDeniedError, type Failures } from './failures.js';
import { findChange, StalePlanError, type Revision } from './revision.js';

/** The znodes that a plan removes. */
export interface PlannedRemovals {
  get(path: string): PlannedRevision | Promise<PlannedRevision>;
}

/** A znode's revision in a plan. It is null if the znode could not be read, and undefined if it is not in the plan. */
type PlannedRevision = Revision | null | undefined;

/**
 * The guard's decision about a znode. `keep` means that the znode, its children and its parents stay. `gone` means that
 * it no longer exists. An object means that it may be deleted, if it still has `version`.
 */
export type GuardDecision = 'keep' | 'gone' | { readonly version?: number };

export type RemovalGuard = (path: string) => Promise<GuardDecision>;

export interface RemovalRules {
  /** If set, only these znodes are removed, and only if they are unchanged. All others count as failures. */
  readonly planned?: PlannedRemovals;
  /** If set, ephemeral znodes are kept, and each is reported to this function. */
  readonly onEphemeral?: (path: string) => void;
}

/** Returns a guard that enforces the rules, and adds the znodes that it rejects to `failures`. */
export function createRemovalGuard(
  session: ZooKeeperSession,
  failures: Failures,
  { planned, onEphemeral }: RemovalRules,
): RemovalGuard {
  return async (path) => {
    // Read the plan first, so that nothing delays the deletion after the check.
    const revision = await planned?.get(path);
    const stat = await readStat(session, path);
    if (stat === null) return 'gone';
    if (stat === 'denied') {
      if (!onEphemeral && revision === null) return {};
      failures.add(path, accessDeniedError('the check before the removal', path));
      return 'keep';
    }
    if (onEphemeral && stat.kind === 'ephemeral') {
      onEphemeral(path);
      if (planned) failures.add(path, new StalePlanError(path, revision === undefined ? 'created' : 'replaced'));
      return 'keep';
    }
    if (!planned) return {};
    // If a znode was unreadable when the plan was made and is readable now, its ACL has changed.
    const change = revision === null ? 'changed' : findChange(revision ?? null, stat);
    if (change === undefined) return { version: stat.version };
    failures.add(path, new StalePlanError(path, change));
    return 'keep';
  };
}

/** Returns the znode's stat, null if it does not exist, or `denied` if it exists and may not be read. */
export async function readStat(session: ZooKeeperSession, path: string): Promise<Stat | 'denied' | null> {
  try {
    return await session.exists(path);
  } catch (error) {
    if (hasReason(error, 'no-auth')) return 'denied';
    throw error;
  }
}
