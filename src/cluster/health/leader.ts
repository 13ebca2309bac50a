/** Decides who leads. A leader that was paused or cut off still says so while the others have a new one. Pure. */
import { quorumOf } from '../model/members.js';
import { effectiveEpoch } from '../observe/servers/probe-member.js';
import { hasRoundTrip, isVoter, type MemberView } from './member-view.js';

/** Of the members that say that they lead, the one with the highest epoch. */
export function findClaimedLeader(members: readonly MemberView[]): MemberView | undefined {
  const modes = members.filter(({ change }) => !change).length > 1 ? ['leader'] : ['leader', 'standalone'];
  const claiming = members.filter(({ health }) => modes.includes(health.status?.mode ?? ''));
  return claiming.sort((a, b) => (b.health.epoch ?? 0) - (a.health.epoch ?? 0))[0];
}

/**
 * That member, if a majority follows it. A write in its epoch proves this. Where none was tried, it is enough that no
 * majority says otherwise.
 */
export function findLeader(members: readonly MemberView[]): MemberView | undefined {
  const claimant = findClaimedLeader(members);
  if (!claimant) return undefined;
  const { health: leaderHealth } = claimant;
  const follows = ({ health }: MemberView): boolean => effectiveEpoch(leaderHealth, health) === leaderHealth.epoch;
  if (claimant.roundTrip) return members.filter(follows).some(hasRoundTrip) ? claimant : undefined;
  const voters = members.filter((member) => isVoter(member) && !member.change);
  const inLaterEpoch = voters.filter(({ health }) => (health.epoch ?? 0) > (leaderHealth.epoch ?? 0));
  return inLaterEpoch.length < quorumOf(voters.length) ? claimant : undefined;
}
