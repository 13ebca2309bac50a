/** Selects the members a command applies to: the given ones, or all. Pure. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { membersOf } from './addresses.js';
import type { ObservedEnsemble, ObservedMember } from './observe.js';

/**
 * Returns the containers of these members without duplicates, or all containers if no member is given. Exit 3 for a
 * member without a container.
 */
export function chooseMembers(observed: ObservedEnsemble, ids: readonly number[]): ObservedMember[] {
  if (ids.length === 0) return [...observed.members.values()];
  return [...new Set(ids)].map((id) => {
    const member = observed.members.get(id);
    if (!member) throw noSuchMember(observed, id);
    return member;
  });
}

/** Exit 3: the ensemble has no such member, or its container is missing and `up` can recreate it. */
export function noSuchMember(observed: ObservedEnsemble, id: number): ZkdError {
  const { name } = observed;
  const isMember = membersOf(observed).some((member) => member.id === id);
  return new ZkdError('not-found', `Ensemble "${name}" has no ${isMember ? 'container for ' : ''}member ${id}`, {
    suggestions: isMember ? [cmd`zkd cluster up ${name}`, cmd`zkd cluster ps ${name}`] : [cmd`zkd cluster ps ${name}`],
    details: { cluster: name, member: id },
  });
}
