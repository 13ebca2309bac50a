/** Makes the replacement of an ephemeral ensemble's only voter a new beginning, because it discards all data. */
import { writeProgress } from '../../apply/recover.js';
import type { ActionContext } from '../../../action-context.js';
import { desiredMembers } from '../../model/members.js';
import { emptyProgress, withRecovery, type Progress } from '../../model/progress.js';
import { isNeverStarted, observe, type ObservedEnsemble } from '../../observe/observe.js';
import type { UpRequest } from '../../plan/up-request.js';
import { readLastEpoch } from '../recovery/replaced-files.js';

/**
 * Call this before `up` changes the members, and the returned function afterwards. If the voter was replaced, that
 * function marks a recovery in the progress record, with the epoch of the old data, and returns true.
 */
export async function watchEphemeralVoter(
  request: UpRequest,
  observed: ObservedEnsemble,
  progress: Progress | undefined,
  context: ActionContext,
): Promise<() => Promise<boolean>> {
  const { record, members } = observed;
  const [voter, ...others] = record ? desiredMembers(record).filter(({ role }) => role === 'participant') : [];
  const mayDiscard = request.acceptDataLoss && !isNeverStarted(observed);
  if (!record?.settings.ephemeral || !voter || others.length > 0 || !mayDiscard) return async () => false;
  const epoch = await readLastEpoch(request, context);
  return async () => {
    const current = await observe(context.engine, request.name);
    if (current.members.get(voter.id)?.container.id === members.get(voter.id)?.container.id) return false;
    await writeProgress(
      record,
      withRecovery(emptyProgress(record.ensemble, progress?.revision ?? 0), { epoch }),
      context,
    );
    return true;
  };
}
