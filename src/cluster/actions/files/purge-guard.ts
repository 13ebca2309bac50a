/** Compares the members with the progress record before and after their old files are purged. */
import type { ActionContext } from '../../../action-context.js';
import { ZkdError } from '../../../errors.js';
import { PROBE_TIMEOUT_MS } from '../../../servers/health/index.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { rejectOtherRecovery } from '../../apply/process-lock.js';
import { checkProgress, saveProgress } from '../../health/checks/check-progress.js';
import { findEmptiedMembers } from '../../health/checks/member-files.js';
import { describeUnsaved } from '../../health/problems/progress-problems.js';
import { viewMembers, type EnsembleView } from '../../health/view.js';
import { needsRecovery } from '../../model/progress.js';
import { observe, type ObservedEnsemble } from '../../observe/observe.js';
import { refuseUnfinishedRestore } from '../../plan/plan-guards.js';
import { warnAboutDataProblems } from './record-progress.js';

const viewEnsemble = (observed: ObservedEnsemble, { engine, probe, signal }: ActionContext): Promise<EnsembleView> =>
  viewMembers(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });

/**
 * Returns the members whose old files a repair may still need, each with the reason. Changes nothing. Rejects if that
 * is true of the whole ensemble, because it is being restored or needs a recovery.
 */
export async function findPurgeObstacles(name: string, context: ActionContext): Promise<ReadonlyMap<number, string>> {
  const { engine } = context;
  const observed = await observe(engine, name, { readsVolumes: true });
  refuseUnfinishedRestore(observed);
  await rejectOtherRecovery(engine, observed);
  const view = await viewEnsemble(observed, context);
  const check = await checkProgress(engine, view);
  const emptied = await findEmptiedMembers(engine, view, true);
  if (needsRecovery(check.progress) || needsRecovery(emptied.progress)) {
    throw new ZkdError('refused', `Ensemble "${name}" has lost writes, and its recovery may need the old files`, {
      suggestions: [cmd`zkd cluster status ${name}`],
      details: { cluster: name },
    });
  }
  const suspects = (check.progress ?? emptied.progress)?.suspects ?? [];
  return new Map([
    ...suspects.map((id) => [id, 'its data differs from that of the other members'] as const),
    ...emptied.members.map(({ id }) => [id, 'some of its data files are missing'] as const),
    ...check.unsaved.map((member) => [member.id, describeUnsaved(member)] as const),
  ]);
}

/**
 * Makes the progress record name the files that the running members have now. A purge does not depend on this, because
 * a snapshot satisfies every record of older files. It comes last, because a write to a full disk can destroy a copy.
 */
export async function refreshAfterPurge(
  name: string,
  purged: readonly number[],
  context: ActionContext,
): Promise<void> {
  const { engine } = context;
  const check = await checkProgress(engine, await viewEnsemble(await observe(engine, name), context));
  await saveProgress(engine, check);
  const unsaved = check.unsaved.filter(({ id }) => purged.includes(id));
  warnAboutDataProblems(name, { ...check, unsaved }, context);
}
