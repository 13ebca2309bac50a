/**
 * Plans to replace or restart members one at a time without losing the quorum. This decides the order, and what the
 * user has to confirm. Unhealthy members come first and do not wait for the others, because the quorum does not depend
 * on them. Members of unknown health come next, then observers and followers, and the leader is last. Pure.
 */
import type { OutdatedMember } from './change.js';
import type { DesiredMember } from '../model/members.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { Operation } from './operations.js';
import type { Consequence } from '../model/consequence.js';
import { quorumOf } from '../../servers/health/index.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { membersOf } from '../observe/addresses.js';

/** Health of the members when the plan was made. */
export interface ClusterHealth {
  readonly leader: number | null;
  /** The ids of the members that are in sync, even if they have different data or have crashed before. */
  readonly healthy: ReadonlySet<number>;
  /** The other members that run and are not crashing. The quorum may depend on them, but they do not count for it. */
  readonly unknown: readonly number[];
  readonly crashed?: readonly number[];
  /** The members that have closed their client ports, because their addresses have left the server list. */
  readonly closed?: readonly number[];
  /** The stopped members that must not start until the other stopped members have started. */
  readonly late?: readonly number[];
}

/** Sorts members for a rolling restart: stopped, unhealthy and unknown ones, observers, followers, and the leader. */
export function sortForRoll<T extends { readonly member: DesiredMember }>(
  items: readonly T[],
  { members }: Pick<ObservedEnsemble, 'members'>,
  { leader, healthy, unknown, late = [] }: ClusterHealth,
): T[] {
  const rank = ({ member: { id, role } }: T): number => {
    if (members.get(id)?.container.state !== 'running') return late.includes(id) ? 1 : 0;
    if (!healthy.has(id)) return unknown.includes(id) ? 3 : 2;
    if (id === leader) return 6;
    return role === 'observer' ? 4 : 5;
  };
  return [...items].sort((a, b) => rank(a) - rank(b) || a.member.id - b.member.id);
}

const positionOf = (member: DesiredMember, { leader, healthy, unknown }: ClusterHealth): string => {
  if (unknown.includes(member.id)) return 'health unknown';
  if (!healthy.has(member.id)) return 'unhealthy';
  if (member.id === leader) return 'leader';
  return member.role === 'observer' ? 'observer' : 'follower';
};

/** Returns the healthy voters, or undefined if they are too few for a quorum. */
function findVerifiedQuorum(members: readonly DesiredMember[], { healthy }: ClusterHealth): number[] | undefined {
  const voters = members.filter(({ role }) => role === 'participant').map(({ id }) => id);
  const verified = voters.filter((id) => healthy.has(id));
  return verified.length >= quorumOf(voters.length) ? verified : undefined;
}

const quorumFor = ({ id }: DesiredMember, observed: ObservedEnsemble, health: ClusterHealth): number[] | undefined =>
  health.unknown.includes(id) ? findVerifiedQuorum(membersOf(observed), health) : undefined;

type RollingOperation = Extract<Operation, { kind: 'roll-member' | 'restart-member' }>;

/** Makes each step wait for `before` and for all earlier steps. */
function chainSteps(rollingSteps: readonly RollingOperation[], before: readonly string[]): Operation[] {
  return rollingSteps.map((step, index) => ({
    ...step,
    after: [...before, ...rollingSteps.slice(0, index).map(({ key }) => key)],
  }));
}

/** Plans the replacements, after all other operations. */
export function rollOperations(
  outdated: readonly OutdatedMember[],
  observed: ObservedEnsemble,
  health: ClusterHealth,
  before: readonly string[],
): Operation[] {
  const rollingSteps = sortForRoll(outdated, observed, health).flatMap(
    ({ member, changes, isMoved, keepsContainer }): RollingOperation[] => {
      const old = observed.members.get(member.id);
      if (!old) return [];
      // Changing a member's port needs a quorum, so such a step waits for the others even if the member is unhealthy.
      // That does not apply if its address has already left the list.
      const needsQuorum = isMoved && !health.closed?.includes(member.id);
      const isHealthy = needsQuorum || health.healthy.has(member.id);
      const position = positionOf(member, health);
      const base = {
        key: `roll-${member.id}`,
        after: [],
        member,
        old,
        isHealthy,
        quorum: quorumFor(member, observed, health),
      };
      if (keepsContainer) return [{ ...base, kind: 'restart-member', position: `${position}; ${changes.join(', ')}` }];
      const hasCrashed = health.crashed?.includes(member.id) ?? false;
      return [{ ...base, kind: 'roll-member', changes, position, hasCrashed }];
    },
  );
  return chainSteps(rollingSteps, before);
}

/** Plans the removal of containers that interrupted replacements have left behind. */
export function orphanOperations({ orphans }: ObservedEnsemble, after: readonly string[]): Operation[] {
  return orphans.map(({ container }) => ({
    key: `orphan-${container.id}`,
    after,
    kind: 'remove-orphan',
    container: container.name,
    id: container.id,
  }));
}

/** Plans restarts of existing members. Containers that a killed rolling restart has left behind are removed first. */
export function restartOperations(
  members: readonly DesiredMember[],
  observed: ObservedEnsemble,
  health: ClusterHealth,
): Operation[] {
  const orphans = orphanOperations(observed, []);
  const entries = members.map((member) => ({ member }));
  const rollingSteps = sortForRoll(entries, observed, health).flatMap(({ member }): RollingOperation[] => {
    const old = observed.members.get(member.id);
    if (!old) return [];
    const isHealthy = health.healthy.has(member.id);
    const position = positionOf(member, health);
    const quorum = quorumFor(member, observed, health);
    return [
      { key: `restart-${member.id}`, after: [], kind: 'restart-member', member, old, isHealthy, quorum, position },
    ];
  });
  const orphanKeys = orphans.map(({ key }) => key);
  return [...orphans, ...chainSteps(rollingSteps, orphanKeys)];
}

/**
 * Returns what the user has to confirm before a rolling restart. With only one or two voting members, the ensemble is
 * unavailable while one is replaced.
 */
export function describeRollOutage(
  members: readonly DesiredMember[],
  rolled: readonly { readonly member: DesiredMember }[],
  health: ClusterHealth,
): Consequence[] {
  const voters = members.filter(({ role }) => role === 'participant');
  const stopped = rolled.map(({ member }) => member);
  const mayServe = ({ id, role }: DesiredMember): boolean =>
    role === 'participant' && (health.healthy.has(id) || health.unknown.includes(id));
  if (!stopped.some(mayServe)) return [];
  return [...describeOutage(voters.length), ...describeUnverifiedQuorum(members, stopped, health)];
}

/** Describes the risk of stopping voters of unknown health, unless the healthy ones form a quorum without them. */
export function describeUnverifiedQuorum(
  members: readonly DesiredMember[],
  stopped: readonly DesiredMember[],
  health: ClusterHealth,
): Consequence[] {
  const voters = members.filter(({ role }) => role === 'participant').map(({ id }) => id);
  const ids = stopped.map(({ id }) => id).filter((id) => voters.includes(id) && health.unknown.includes(id));
  if (voters.length <= 2 || ids.length === 0 || findVerifiedQuorum(members, health)) return [];
  const text = `a possible outage: it stops ${formatMemberIds(ids)}, which may only be slow, although no quorum is known to be in sync`;
  return [{ kind: 'unverified-quorum', subjects: ids, text }];
}

/** Describes the outage that a rolling restart causes with this number of voting members. Empty if there is none. */
export function describeOutage(voters: number): Consequence[] {
  if (voters > 2) return [];
  const subject = voters === 1 ? 'the only voter' : 'either of two voters';
  const text = `an outage: nothing can be read or written while ${subject} is replaced`;
  return [{ kind: 'outage', subjects: [voters], text }];
}
