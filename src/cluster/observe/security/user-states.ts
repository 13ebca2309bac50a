/** Compares the users in the record of a secure ensemble with those that its members accept. Pure. */
import { compare } from '../../../runtime/compare.js';
import { newestCertificateOf } from '../../model/renewal.js';
import { isExpired, type Security, type User } from '../../model/security.js';
import type { ObservedEnsemble } from '../observe.js';
import { findCertificate, removedIds, unreachableMembers } from './trust.js';
import type { MemberTrust } from '../../topology/member-trust.js';

/** One certificate of a user, and whether the members accept it. */
export interface UserState {
  /** The user's name, or null for a certificate that appears only in the members' files. */
  readonly name: string | null;
  readonly id: string;
  readonly expiresAt: string | null;
  /**
   * `adding` and `removing`: the change has not reached `pendingMembers`. `unknown`: the certificate was removed, but
   * `unknownMembers` may still accept it. `renewing`: the members accept it, but its key is not delivered yet.
   */
  readonly state: 'active' | 'expired' | 'adding' | 'renewing' | 'removing' | 'unknown';
  /** The `--out` folder of an unfinished renewal. */
  readonly pendingIn?: string;
  readonly pendingMembers: readonly number[];
  /** The members on lost hosts. */
  readonly unknownMembers: readonly number[];
}

export const isRemoval = ({ state }: UserState): boolean => state === 'removing' || state === 'unknown';

export const isInRecord = (user: UserState): user is UserState & User => !isRemoval(user);

function stateOfAccepted(user: User, pendingIn: string | undefined): UserState['state'] {
  if (isExpired(user)) return 'expired';
  return pendingIn === undefined ? 'active' : 'renewing';
}

/**
 * Returns the record's certificates and the removed ones that may still be accepted, sorted by name and then by age.
 */
export function userStates(observed: ObservedEnsemble, security: Security, trust: readonly MemberTrust[]): UserState[] {
  const unknownMembers = unreachableMembers(observed);
  const reachableTrust = trust.filter(({ id }) => !unknownMembers.includes(id));
  const recordedUsers = security.users.map((user): UserState => {
    const { name, id, expiresAt } = user;
    const pendingMembers = reachableTrust.filter(({ loaded }) => !loaded.includes(id)).map((member) => member.id);
    const pendingIn = user === newestCertificateOf(security.users, name) ? user.pendingIn : undefined;
    const state = pendingMembers.length > 0 ? 'adding' : stateOfAccepted(user, pendingIn);
    return { name, id, expiresAt, state, pendingMembers, unknownMembers, ...(pendingIn && { pendingIn }) };
  });
  const stillListed = trust.flatMap((member) => removedIds(security, member));
  const unconfirmed = unknownMembers.length > 0 ? (security.removed ?? []).map(({ id }) => id) : [];
  const removed = [...new Set([...unconfirmed, ...stillListed])].map((id): UserState => {
    const { name = null, expiresAt = null } = findCertificate(observed, id) ?? {};
    const pendingMembers = reachableTrust.filter(({ listed }) => listed.includes(id)).map((member) => member.id);
    const state = pendingMembers.length > 0 ? 'removing' : 'unknown';
    return { name, id, expiresAt, state, pendingMembers, unknownMembers };
  });
  return [...removed, ...recordedUsers].sort((a, b) => compare(a.name ?? '', b.name ?? ''));
}
