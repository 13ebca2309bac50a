/**
 * Contains the steps of `up` that write data from the servers' memory to disk, and record how far the data has
 * advanced.
 */
import { hasCode } from '../../../errors.js';
import { forceSnapshots } from '../../apply/force-snapshots.js';
import type { ActionContext } from '../../../action-context.js';
import {
  checkProgress,
  saveProgress,
  type ProgressCheck,
  type UnsavedMember,
} from '../../health/checks/check-progress.js';
import type { Member } from '../../../servers/health/index.js';
import { observe } from '../../observe/observe.js';
import { withComparison } from '../../health/checks/record-comparison.js';
import type { UpRequest } from '../../plan/up-request.js';
import { viewQuickly, warnAboutDataProblems } from '../files/record-progress.js';
import { ignoreError, logIgnoredError } from '../../../runtime/ignore-error.js';
import type { UpRun } from './up-run.js';
import { buildFirstProgress } from '../../health/checks/first-progress.js';

/**
 * Saves the data by rebuilding the members, which gives each a snapshot from the leader's memory. That is the quickest
 * way, but it needs a quorum of the other members. So the members are rebuilt one at a time with the leader last.
 */
export async function saveUnsavedData(
  unsaved: readonly UnsavedMember[],
  run: UpRun,
  context: ActionContext,
): Promise<void> {
  const ordered = unsaved.toSorted((a, b) => Number(a.isLeader) - Number(b.isLeader));
  for (const [index, { id }] of ordered.entries()) {
    try {
      // A rebuild replaces a container, and may change the leader.
      run.cluster = (await run.rebuild(id)).cluster;
    } catch (error) {
      if (!hasCode(error, 'refused')) throw error;
      logIgnoredError('Forcing a snapshot also saves the data', error);
      return forceSnapshots(ordered.slice(index), run.request, context);
    }
  }
}

/**
 * Records how far the data has advanced after a change. Also saves data that is still only in memory because there was
 * no quorum earlier.
 */
export async function recordAfterUp(run: UpRun, context: ActionContext): Promise<void> {
  const { request, cluster, created } = run;
  const first = created && cluster && (await buildFirstProgress(context.engine, created, cluster.members));
  if (first) return saveProgress(context.engine, withComparison(first, cluster.members));
  let check = await checkAndRecord(request, context, cluster?.members);
  if (request.wait && check && check.unsaved.length > 0) {
    await saveUnsavedData(check.unsaved, run, context);
    check = await checkAndRecord(request, context);
  }
  if (check) warnAboutDataProblems(request.name, check, context);
}

/** Checks and records the members' progress. Returns undefined if the engine does not respond. */
async function checkAndRecord(
  request: UpRequest,
  context: ActionContext,
  compared?: readonly Member[],
): Promise<ProgressCheck | undefined> {
  const { engine } = context;
  const observed = await observe(engine, request.name).catch(ignoreError('A later command records the progress'));
  if (!observed) return undefined;
  const view = await viewQuickly(observed, context);
  const check = await checkProgress(engine, view);
  await saveProgress(engine, withComparison(check, compared));
  return check;
}
