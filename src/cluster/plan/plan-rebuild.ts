/** Checks that the other members can pass their data on to those that the user wants to rebuild. */
import { ZkdError } from '../../errors.js';
import { cmd, suggestsCommand } from '../../runtime/text/suggestion.js';
import { suggestFixes } from '../health/fixes/suggest-fixes.js';
import { findLostVoters } from '../health/checks/diagnose.js';
import { isVoter } from '../health/member-view.js';
import { evaluateReadiness } from '../health/readiness.js';
import type { EnsembleView } from '../health/view.js';

export interface Rebuild {
  readonly ids: readonly number[];
  /** The quorum that passes its data on. Undefined if there is none, and the user has chosen the data to keep. */
  readonly sources: readonly number[] | undefined;
}

/**
 * Whether the user may keep the data of the other members although they are no quorum: no majority has shown who is
 * right, and the remaining members run with one version of the data.
 */
export function isValidChoice(view: EnsembleView, ids: readonly number[]): boolean {
  const { evaluations, dispute } = evaluateReadiness(view.members);
  if (evaluations.some(({ sameData }) => sameData)) return false;
  const keptGroups = dispute?.groups.filter((group) => group.some((id) => !ids.includes(id))) ?? [];
  const unusable = [...ids, ...findLostVoters(view)];
  const running = view.members.filter((member) => isVoter(member) && member.observed?.container.state === 'running');
  return keptGroups.length < 2 && running.some(({ id }) => !unusable.includes(id));
}

export function noSourcesError(view: EnsembleView, ids: readonly number[]): ZkdError {
  const { name } = view.observed;
  const readiness = evaluateReadiness(view.members);
  const causes = readiness.causes.map(({ member, cause }) => `\n  member ${member}: ${cause}`).join('');
  const reason = 'the other members are no quorum that is in sync and has the same data';
  const fixes = suggestFixes(view, readiness).filter((fix) => readiness.dispute || !suggestsCommand(fix, '--rebuild'));
  return new ZkdError('refused', `Cannot rebuild member ${ids.join(', ')} of ensemble "${name}": ${reason}${causes}`, {
    suggestions: fixes.length > 0 ? fixes : [cmd`zkd cluster status ${name}`],
    details: { cluster: name, members: ids, causes: readiness.causes },
  });
}
