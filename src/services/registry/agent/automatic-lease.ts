/**
 * The place of an automatic agent in the queue for the lease. Such an agent, which a command has started by itself,
 * never competes with another one: it leaves instead of waiting for the user's, and as soon as any agent queues.
 */
import { hostname } from 'node:os';
import { ZkdError } from '../../../errors.js';
import type { ProcessIdentity } from '../../../runtime/process/process-info.js';
import type { ProcessSpace } from '../../../runtime/process/process-space.js';
import { joinPath, listChildNames, unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { acquireLease, readHolder, waitForSuccessor, type LeaderLease, type LeaseDetails } from './leader-lease.js';
import { findObstacleToRepeat, isSameRules, readStoredRules, type StoredRules } from './stored-rules.js';

/**
 * Version 2 of a lease has added `isAutomatic` and `startedAt`, and version 3 `repeatsRules` and `namespace`. The lease
 * of an agent in the foreground has version 1, which has no number.
 */
export const LEASE_VERSION = 3;

/** What identifies the process of the user's detached agent, besides the host and the process id in each lease. */
export type DetachedProcess = Pick<ProcessIdentity, 'startedAt'> & Pick<ProcessSpace, 'namespace'>;

type BackgroundHolder = ProcessIdentity & { readonly namespace?: unknown };

export const isAutomaticHolder = (details: LeaseDetails): boolean => details['isAutomatic'] === true;

const supersededError = (cause: string): ZkdError =>
  new ZkdError('conflict', cause, { details: { reason: 'superseded' } });

/**
 * Returns the rules of the user's last agent, if there was one. Rejects with the reason `superseded` if an automatic
 * agent cannot repeat them.
 */
export async function readRulesToRepeat(
  session: ZooKeeperSession,
  base: string,
  cluster: string | undefined,
): Promise<StoredRules | undefined> {
  const stored = await readStoredRules(session, base);
  const obstacle = stored && findObstacleToRepeat(stored, cluster);
  if (obstacle !== undefined) throw supersededError(`The stored rules cannot be repeated, because ${obstacle}`);
  return stored;
}

/**
 * Rejects with the reason `superseded` if an agent of the user is ahead in the queue, or has stored other rules than
 * the `repeated` ones meanwhile.
 */
export async function acquireAutomaticLease(
  session: ZooKeeperSession,
  base: string,
  signal: AbortSignal,
  details: Pick<ProcessIdentity, 'startedAt'>,
  repeated: StoredRules | undefined,
): Promise<LeaderLease> {
  // After a restart of the servers, the previous session of this agent would keep the lease until it expires.
  await removeBackgroundHolders(session, base, ({ pid, startedAt }) => {
    return pid === process.pid && startedAt === details.startedAt;
  });
  const onWait = (leader: string): never => {
    throw supersededError(`Another agent (${leader}) is running`);
  };
  const own = { ...details, isAutomatic: true, repeatsRules: repeated !== undefined, version: LEASE_VERSION };
  const lease = await acquireLease(session, base, signal, onWait, { details: own, isLeaving: isAutomaticHolder });
  const stored = await readStoredRules(session, base);
  if (!isSameRules(stored, repeated)) throw supersededError('Another agent has stored its rules');
  return lease;
}

/** Never resolves. Rejects with the reason `superseded` as soon as another agent queues behind the lease. */
export async function rejectOnSuccessor(session: ZooKeeperSession, lease: LeaderLease): Promise<never> {
  await waitForSuccessor(session, lease);
  throw supersededError('Another agent is taking over');
}

/** Removes the automatic and detached agents of this machine for which `isGone` is true from the queue. */
export async function removeBackgroundHolders(
  session: ZooKeeperSession,
  base: string,
  isGone: (agent: BackgroundHolder) => boolean,
): Promise<void> {
  for (const name of await listChildNames(session, base)) {
    const path = joinPath(base, name);
    const { details } = await readHolder(session, path);
    const agent = localProcessOf(details);
    if (agent && isGone(agent)) await unlessMissing(session.delete(path));
  }
}

/** Returns the process id of a holder on this machine whose lease has an earlier version. */
export function earlierVersionPidOf({ host, pid, version = 1 }: LeaseDetails): number | undefined {
  const isEarlier = typeof version === 'number' && version < LEASE_VERSION;
  return isEarlier && host === hostname() && typeof pid === 'number' ? pid : undefined;
}

/** Returns the process of a holder, if that is an automatic or detached agent of this machine. */
export function localProcessOf(details: LeaseDetails): BackgroundHolder | undefined {
  const { host, pid, startedAt, namespace } = details;
  if (host !== hostname()) return undefined;
  return typeof pid === 'number' && typeof startedAt === 'string' ? { pid, startedAt, namespace } : undefined;
}
