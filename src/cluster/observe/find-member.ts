/** Checks and finds the members that the user specified. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { noSuchEnsemble, type ObservedEnsemble, type ObservedMember } from './observe.js';
import { membersOf } from './addresses.js';
import { describeState } from '../../engine/index.js';

/** Returns whether the ensemble has, or should have, this member. Its container may be missing. */
const isKnown = (observed: ObservedEnsemble, id: number): boolean =>
  observed.members.has(id) || membersOf(observed).some((member) => member.id === id);

/** Throws `not-found` if the ensemble or one of the members does not exist. */
export function checkMembers(observed: ObservedEnsemble, ids: readonly number[]): void {
  if (!observed.record) throw noSuchEnsemble(observed.name);
  const unknown = ids.find((id) => !isKnown(observed, id));
  if (unknown === undefined) return;
  throw new ZkdError('not-found', `Ensemble "${observed.name}" has no member ${unknown}`, {
    suggestions: [cmd`zkd cluster ps ${observed.name}`],
    details: { cluster: observed.name, member: unknown },
  });
}

/**
 * Returns a member whose container is running. Throws `not-found` if the member or its container does not exist, and
 * `conflict` if the container is not running.
 */
export function requireRunningMember(observed: ObservedEnsemble, id: number): ObservedMember {
  checkMembers(observed, [id]);
  const member = observed.members.get(id);
  const details = { cluster: observed.name, member: id };
  if (!member) {
    throw new ZkdError('not-found', `The container of member ${id} of ensemble "${observed.name}" is gone`, {
      suggestions: [cmd`zkd cluster up ${observed.name}`],
      details: { ...details, reason: 'no-such-container' },
    });
  }
  if (member.container.state === 'running') return member;
  const { state } = member.container;
  throw new ZkdError(
    'conflict',
    `Member ${id} of ensemble "${observed.name}" is not running: its container ${describeState(state)}`,
    {
      suggestions: [
        state === 'paused' ? cmd`docker unpause ${member.container.name}` : cmd`zkd cluster start ${observed.name}`,
      ],
      details: { ...details, reason: 'not-running', state },
    },
  );
}
