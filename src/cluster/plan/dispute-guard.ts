/**
 * Prevents members from syncing with a leader whose data may be wrong. A starting member may replace its own tree with
 * the leader's, and there is no way to know in advance whether it will.
 */
import { ZkdError } from '../../errors.js';
import { quorumOf, isVoter } from '../../servers/health/index.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { suggestFixes } from '../health/fixes/suggest-fixes.js';
import type { MemberView } from '../health/member-view.js';
import { evaluateReadiness } from '../health/readiness.js';
import type { EnsembleView } from '../health/view.js';
import type { Operation } from './operations.js';

/** The operations after which a member syncs with the leader. */
const SYNCING_OPERATIONS: readonly Operation['kind'][] = [
  'start-member',
  'unpause-member',
  'reconnect-member',
  'join-member',
  'roll-member',
  'restart-member',
];

/**
 * Returns whether the members in `ids` could copy the wrong data if they are started, or stopped together and started
 * again. The risk exists only while the members' data differs. It requires a voter whose data no majority has
 * confirmed, and that voter must be the leader or be electable while these members are down. Pure.
 */
export function mayCopyDisputedData(members: readonly MemberView[], ids: readonly number[]): boolean {
  const { dispute, leader, evaluations } = evaluateReadiness(members);
  if (!dispute || leader === null) return false;
  const voters = members.filter(isVoter).map(({ id }) => id);
  const staying = evaluations.filter(({ id, inSync }) => inSync && voters.includes(id) && !ids.includes(id));
  const keepsLeader = !ids.includes(leader) && staying.length >= quorumOf(voters.length);
  const candidates = keepsLeader ? [leader] : staying.map(({ id }) => id);
  return candidates.some((id) => !dispute.trusted.includes(id));
}

/** Returns the ids of the members that the operations start or restart. */
export const syncingMembers = (operations: readonly Operation[]): number[] =>
  operations.flatMap((operation) =>
    'member' in operation && SYNCING_OPERATIONS.includes(operation.kind) ? [operation.member.id] : [],
  );

/** Throws `refused` if one of the operations starts a member that could copy the wrong data from the leader. */
export function refuseDisputedSync(view: EnsembleView, operations: readonly Operation[]): void {
  const endangered = syncingMembers(operations).filter((id) => mayCopyDisputedData(view.members, [id]));
  if (endangered.length > 0) throw disputedSyncError(view, endangered);
}

/**
 * Creates the error (exit code 12) for members with different data. The error lists the differences and suggests a fix.
 */
export function disputedSyncError(view: EnsembleView, ids: readonly number[]): ZkdError {
  const { name } = view.observed;
  const readiness = evaluateReadiness(view.members, { level: 'same-data' });
  const causes = readiness.causes.filter(({ member }) => readiness.dispute?.groups.flat().includes(member));
  const members = [...new Set(ids)].sort((a, b) => a - b);
  const risk = `${formatMemberIds(members)} could copy the wrong data from the leader when starting`;
  const lines = causes.map(({ member, cause }) => `\n  member ${member}: ${cause}`);
  return new ZkdError('refused', `The members of ensemble "${name}" have different data, so ${risk}${lines.join('')}`, {
    suggestions: suggestFixes(view, readiness),
    details: { cluster: name, members, causes },
  });
}
