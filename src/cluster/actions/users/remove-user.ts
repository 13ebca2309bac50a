/** Removes a user from a secure ensemble, even while members are unavailable, and checks the result. */
import { hasCode, hasReason, messageOf, ZkdError } from '../../../errors.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { saveRecord } from '../../apply/save-record.js';
import type { UpContext } from '../../gather/up-context.js';
import { quorumOf } from '../../../servers/health/index.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import { assertCanRemoveOldCertificates } from '../../model/renewal.js';
import { isRotationDue } from '../../model/rotation.js';
import type { Security, User, UserCertificate } from '../../model/security.js';
import type { ObservedEnsemble } from '../../observe/observe.js';
import { readTrust, unreachableMembers } from '../../observe/security/trust.js';
import { isRemoval, userStates } from '../../observe/security/user-states.js';
import type { LockOutPlan } from '../../plan/plan-lock-out.js';
import { lockOut, prepareLockOut, type LockOutRequest, type PreparedLockOut } from './lock-out.js';
import {
  changeUsers,
  userNotFoundError,
  observeSecureEnsemble,
  toUser,
  type UserChange,
  type UserRequest,
} from './users.js';
import { topologyOf } from '../../topology/topology-of.js';
import type { ActionContext } from '../../../action-context.js';

export interface RemoveUserRequest extends UserRequest {
  readonly name: string;
  /** Whether to keep the user's newest certificate. */
  readonly onlyOld: boolean;
  /** Confirms an outage in advance. */
  readonly yes?: boolean;
}

export interface UserRemoval extends UserChange {
  /** The members on lost hosts. Their servers may still accept the user. */
  readonly unknownMembers: readonly number[];
}

type RemovalOutcome = Pick<UserChange, 'changed' | 'plan' | 'outages'>;
type UserFilter = (currentUsers: readonly UserCertificate[]) => UserCertificate[];

/**
 * Removes a user. Resolves when no reachable member trusts the removed certificates or has a client that is connected
 * with one of them.
 */
export async function removeUser(request: RemoveUserRequest, context: UpContext): Promise<UserRemoval> {
  const startedAt = performance.now();
  const { cluster, name, onlyOld, dryRun = false } = request;
  const { observed, security } = await observeSecureEnsemble(context.engine, cluster);
  if (onlyOld) assertCanRemoveOldCertificates(cluster, security.users, name);
  const userCertificates = security.users.filter((user) => user.name === name);
  if (userCertificates.length === 0 && !(await mayBeUnfinished(observed, security, name, context)))
    throw userNotFoundError(cluster, name);
  const removed = onlyOld ? userCertificates.slice(0, -1) : userCertificates;
  const isRemoved = (user: User): boolean => (onlyOld ? removed.some(({ id }) => id === user.id) : user.name === name);
  const filterRemaining: UserFilter = (currentUsers) => currentUsers.filter((user) => !isRemoved(user));
  const { changed, plan, outages } = await removeFromMembers(observed, filterRemaining, request, context);
  const unknownMembers = dryRun ? unreachableMembers(observed) : await verifyRemoval(request, context);
  if (unknownMembers.length > 0) warnAboutLostHosts(unknownMembers, request, context);
  warnAboutOldKeys(observed, name, context);
  if (security.goal !== 'only')
    context.observer.warn(`Ensemble "${cluster}" is not secure yet: it still accepts plain clients`);
  const tookMs = Math.round(performance.now() - startedAt);
  return { cluster, changed, plan, outages, dryRun, tookMs, users: removed.map(toUser), unknownMembers };
}

/** Returns whether the removal of a user that is no longer in the record may have been interrupted. */
async function mayBeUnfinished(
  observed: ObservedEnsemble,
  security: Security,
  name: string,
  { engine }: ActionContext,
): Promise<boolean> {
  const members = [...observed.members.values()];
  const isRolling = observed.orphans.length > 0 || members.some(({ container }) => container.state === 'created');
  const wasRemoved = (security.removed ?? []).some((user) => user.name === name);
  // Without access to the members' files, zkd cannot verify that the servers have applied an earlier removal.
  const { hasFileAccess } = topologyOf(observed.record?.settings);
  if (wasRemoved && (isRolling || !hasFileAccess)) return true;
  const removals = userStates(observed, security, await readTrust(engine, observed)).filter(isRemoval);
  // Earlier releases did not record the names of removed certificates.
  return removals.some((removal) => removal.name === name || removal.name === null);
}

/**
 * Removes the user from all members. Prefers a normal rolling restart, which starts stopped members and therefore keeps
 * the quorum. If that fails or cannot succeed, falls back to a lock-out, which restarts the available members without
 * waiting for the unavailable ones.
 */
async function removeFromMembers(
  observed: ObservedEnsemble,
  filterRemaining: UserFilter,
  request: RemoveUserRequest,
  context: UpContext,
): Promise<RemovalOutcome> {
  const { cluster, timeoutMs, dryRun = false, yes = false } = request;
  const lockOutRequest: LockOutRequest = { timeoutMs, dryRun, yes, continuation: suggestRemoval(request) };
  const prepare = async (): Promise<PreparedLockOut> => {
    const current = await observeSecureEnsemble(context.engine, cluster);
    const security = { ...current.security, users: filterRemaining(current.security.users) };
    return prepareLockOut(current.observed, current.record, security, lockOutRequest, context);
  };
  const finish = async (prepared: PreparedLockOut, hasStarted: boolean): Promise<RemovalOutcome> => {
    const outcome = await lockOut(prepared, { ...lockOutRequest, hasStarted }, context);
    warnAboutUnavailableMembers(prepared.plan, context);
    return { ...outcome, changed: outcome.changed || hasStarted };
  };
  if (cannotRoll(observed)) return finish(await prepare(), false);
  try {
    return await changeUsers(request, context, filterRemaining);
  } catch (error) {
    if (context.signal.aborted || !mayBeCausedByMember(error)) throw error;
    const prepared = await prepare();
    if (!isLockOutNeeded(prepared, observed)) throw error;
    context.observer.warn(`A rolling restart is not possible: ${messageOf(error)}`);
    return finish(prepared, prepared.observed.record?.revision !== observed.record?.revision);
  }
}

/** Returns whether a member is on a lost host or in a crash loop. A stopped member always gets a chance to start. */
function cannotRoll(observed: ObservedEnsemble): boolean {
  if (unreachableMembers(observed).length > 0) return true;
  const states = Array.from(observed.members.values(), ({ container }) => container.state);
  return states.includes('restarting') && states.every((state) => state === 'restarting' || state === 'running');
}

/** Returns whether an unavailable member may have caused the error. */
const mayBeCausedByMember = (error: unknown): boolean =>
  error instanceof ZkdError && !hasCode(error, 'usage') && !hasReason(error, 'claimed');

/**
 * Returns whether a lock-out, which skips the unavailable members, can help. It cannot if the rolling restart updated
 * every member and the last one did not come back. That failure has to be reported.
 */
function isLockOutNeeded({ plan }: PreparedLockOut, before: ObservedEnsemble): boolean {
  const wasDown = (id: number): boolean => before.members.get(id)?.container.state !== 'running';
  return plan.unavailable.some((id) => plan.operations.length > 0 || wasDown(id));
}

/** Rejects with `partial` if a member still trusts a removed certificate. Returns the members that it cannot check. */
async function verifyRemoval(request: RemoveUserRequest, { engine }: ActionContext): Promise<number[]> {
  const { cluster, name } = request;
  const { observed, record, security } = await observeSecureEnsemble(engine, cluster);
  const removals = userStates(observed, security, await readTrust(engine, observed)).filter(isRemoval);
  const userRemovals = removals.filter((removal) => removal.name === name);
  const pending = [...new Set(userRemovals.flatMap(({ pendingMembers }) => pendingMembers))];
  if (pending.length > 0) {
    throw new ZkdError('partial', `User "${name}" can still connect through ${formatMemberIds(pending)}`, {
      suggestions: [cmd`zkd cluster up ${cluster}`, cmd`zkd cluster user ls --cluster ${cluster}`],
      details: { cluster, user: name, pendingMembers: pending },
    });
  }
  const { hasFileAccess } = topologyOf(record.settings);
  // Forget the removals that all members have applied. Otherwise the loss of a host would make those removals look
  // unfinished.
  if (!hasFileAccess && security.removed && removals.length === 0) {
    const { removed: _, ...confirmed } = security;
    await saveRecord(engine, { ...record, security: confirmed, revision: record.revision + 1 });
  }
  return userRemovals.length > 0 ? unreachableMembers(observed) : [];
}

function warnAboutUnavailableMembers({ record, members, unavailable }: LockOutPlan, { observer }: ActionContext): void {
  if (unavailable.length === 0) return;
  const voters = members.filter(({ role }) => role === 'participant');
  const hasQuorum = voters.filter(({ id }) => !unavailable.includes(id)).length >= quorumOf(voters.length);
  const state = hasQuorum ? `is running without ${formatMemberIds(unavailable)}` : 'had no quorum before the removal';
  const status = cmd`zkd cluster status ${record.cluster}`;
  observer.warn(advice`Ensemble "${record.cluster}" ${state}, and this command does not repair that: ${status}`);
}

function warnAboutLostHosts(ids: readonly number[], { name }: RemoveUserRequest, { observer }: ActionContext): void {
  observer.warn(
    `${formatMemberIds(ids)} may still accept user ${name}: a server on a lost host keeps its users until the swarm reaches that host again and restarts it`,
  );
}

/**
 * Warns if the keys need a rotation. Until the rotation, a server that has left the ensemble still accepts its old
 * users, and can still follow the leader.
 */
function warnAboutOldKeys(observed: ObservedEnsemble, user: string, { observer }: ActionContext): void {
  if (!isRotationDue(observed.record?.security)) return;
  const finish = cmd`zkd cluster up ${observed.name} --rotate-keys`;
  observer.warn(advice`A former member may still accept user ${user} until the keys are rotated: ${finish}`);
}

function suggestRemoval({ cluster, name, onlyOld }: RemoveUserRequest): Suggestion {
  return cmd`zkd cluster user rm ${name} ${onlyOld ? ['--old'] : []} --cluster ${cluster}`;
}
