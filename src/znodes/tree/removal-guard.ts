/**
 * Checks each znode just before it is deleted. A delete request can only require a data version, so the owner, the ACL
 * version and the `czxid` are read one round trip earlier.
 */
import { hasReason } from '../../errors.js';
import type { Stat, ZooKeeperSession } from '../../zookeeper/index.js';
import { deniedFailure, type Failures } from './failures.js';
import { findChange, StalePlanError, type Revision } from './revision.js';

/** The znodes that a plan removes. */
export interface PlannedRemovals {
  get(path: string): PlannedRevision | Promise<PlannedRevision>;
}

/** Null if the znode could not be read, and undefined if the plan does not have it. */
type PlannedRevision = Revision | null | undefined;

/** `keep`: the znode stays, with its children and its parents. Otherwise it is deleted, if it has this version. */
export type Clearance = 'keep' | 'gone' | { readonly version?: number };

export type RemovalGuard = (path: string) => Promise<Clearance>;

export interface RemovalRules {
  /** Remove only these znodes, and only if they are unchanged. All others are failures. */
  readonly planned?: PlannedRemovals | undefined;
  /** Keep ephemeral znodes, and report each to this function. */
  readonly onEphemeral?: (path: string) => void;
}

/** Returns a guard that enforces the rules, and adds the znodes that it rejects to `failures`. */
export function createRemovalGuard(
  session: ZooKeeperSession,
  failures: Failures,
  { planned, onEphemeral }: RemovalRules,
): RemovalGuard {
  return async (path) => {
    // The plan comes first, so that nothing delays the deletion after the check.
    const revision = await planned?.get(path);
    const stat = await readStat(session, path);
    if (stat === null) return 'gone';
    if (stat === 'denied') {
      if (!onEphemeral && revision === null) return {};
      failures.add(path, deniedFailure('the check before the removal', path));
      return 'keep';
    }
    if (onEphemeral && stat.kind === 'ephemeral') {
      onEphemeral(path);
      if (planned) failures.add(path, new StalePlanError(path, revision === undefined ? 'created' : 'replaced'));
      return 'keep';
    }
    if (!planned) return {};
    // A znode that could not be read and now can has got another ACL.
    const change = revision === null ? 'changed' : findChange(revision ?? null, stat);
    if (change === undefined) return { version: stat.version };
    failures.add(path, new StalePlanError(path, change));
    return 'keep';
  };
}

/** Returns null if the znode does not exist, and `denied` if it exists and may not be read. */
export async function readStat(session: ZooKeeperSession, path: string): Promise<Stat | 'denied' | null> {
  try {
    return await session.exists(path);
  } catch (error) {
    if (hasReason(error, 'no-auth')) return 'denied';
    throw error;
  }
}
