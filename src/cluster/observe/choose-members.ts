/** Selects the members that a command applies to: those that the user specified, or all. Pure. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { membersOf } from './addresses.js';
import type { ObservedEnsemble, ObservedMember } from './observe.js';

/**
 * Returns the containers of these members without duplicates, or all containers if `ids` is empty. Throws `not-found`
 * for a member without a container.
 */
export function chooseMembers(observed: ObservedEnsemble, ids: readonly number[]): ObservedMember[] {
  if (ids.length === 0) return [...observed.members.values()];
  return [...new Set(ids)].map((id) => {
    const member = observed.members.get(id);
    if (!member) throw noSuchMember(observed, id);
    return member;
  });
}

/** Returns the `not-found` error for an unknown member, or for one whose container `up` has to recreate. */
export function noSuchMember(observed: ObservedEnsemble, id: number): ZkdError {
  const { name } = observed;
  const isMember = membersOf(observed).some((member) => member.id === id);
  return new ZkdError('not-found', `Ensemble "${name}" has no ${isMember ? 'container for ' : ''}member ${id}`, {
    suggestions: isMember ? [cmd`zkd cluster up ${name}`, cmd`zkd cluster ps ${name}`] : [cmd`zkd cluster ps ${name}`],
    details: { cluster: name, member: id },
  });
}
