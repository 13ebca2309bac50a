/** Rejects changes that would stop a server whose data is only in its memory. */
import { ZkdError } from '../../errors.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import type { Preparation } from './preparation.js';
import type { UpPlan } from './stages.js';

export const onlyInMemoryError = (name: string, ids: readonly number[], suggestions: readonly Suggestion[]): ZkdError =>
  new ZkdError('refused', `The data of ${formatMemberIds(ids)} of ensemble "${name}" is only in memory`, {
    suggestions,
    details: { cluster: name, unsaved: ids },
  });

export const mayStopMembers = ({ stages }: UpPlan): boolean =>
  stages[0].plan.operations.some((operation) => 'position' in operation) || stages.length > 1;

/**
 * Rejects a plan that would replace members before the data in their memory is saved. Without a quorum, that data is
 * saved only after all other stages.
 */
export function refuseUnsavedRoll(
  name: string,
  { running, unsaved = [], removals, recovery }: Preparation,
  plan: UpPlan,
): void {
  if (recovery) return;
  const handled = [...unsaved, ...removals].map(({ id }) => id);
  const ids = (running?.unsaved ?? []).map(({ id }) => id).filter((id) => !handled.includes(id));
  if (ids.length === 0 || !mayStopMembers(plan)) return;
  throw onlyInMemoryError(name, ids, [
    'Start the other members, and save the data first:',
    cmd`zkd cluster start ${name}`,
    cmd`zkd cluster up ${name}`,
  ]);
}
