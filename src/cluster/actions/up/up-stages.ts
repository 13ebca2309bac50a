/** Applies the stages of one round of `up`. Each stage is either done, or says what has to be planned again. */
import type { ActionContext } from '../../../action-context.js';
import { recover } from '../../apply/recover.js';
import { ensureRecordSaved, saveRecord } from '../../apply/save-record.js';
import { setAsideUnusableData } from '../../apply/unusable-data.js';
import { withAvailableImage } from '../../gather/recovery.js';
import type { UpContext } from '../../gather/up-context.js';
import { refreshProgress, saveProgress } from '../../health/checks/check-progress.js';
import { formatPreparation } from '../../plan/preparation.js';
import { RESTART_FOR_GROWTH } from '../../plan/resize-stage.js';
import type { Stage } from '../../plan/stages.js';
import { watchEphemeralVoter } from './ephemeral-epoch.js';
import { endNetworkFault } from '../lifecycle/heal.js';
import { reconcileMembers } from './reconcile-members.js';
import { resizeEnsemble } from './resize.js';
import { advanceRotation } from './rotate-keys.js';
import { saveUnsavedData } from './save-data.js';
import { refuseOutdatedSteps } from './up-conflicts.js';
import type { ConfirmedRound, NextRound, Round, UpRun } from './up-run.js';
import { awaitMembers, describeCurrentCluster, requireReadyCluster } from './up-waits.js';
import { warnAboutUnreadFiles } from '../files/record-progress.js';

type StageResult = 'done' | NextRound;
type StageOf<Kind extends Stage['kind']> = Extract<Stage, { kind: Kind }>;

export async function applyStages(round: ConfirmedRound, run: UpRun, context: UpContext): Promise<StageResult> {
  for (const stage of round.stages) {
    // The restore must be finished before these stages, because they replace the containers. The labels of those
    // containers are the only sign that the members have the restored data.
    if (stage.kind === 'rotate-keys' || stage.kind === 'plan-again') await finishRestore(round, context);
    const result = await applyStage(stage, round, run, context);
    if (result !== 'done') return result;
  }
  await finishRestore(round, context);
  return 'done';
}

async function applyStage(stage: Stage, round: ConfirmedRound, run: UpRun, context: UpContext): Promise<StageResult> {
  switch (stage.kind) {
    case 'prepare':
      return prepare(stage, round, run, context);
    case 'members':
      return changeMembers(stage, round, run, context);
    case 'resize':
      return resize(stage, round, run, context);
    case 'wait':
      return wait(stage, round, run, context);
    case 'rotate-keys':
      await advanceRotation(round.request.name, stage.isRequested, context);
      return 'done';
    case 'plan-again':
      run.accept(stage.implied);
      return run.continueWith(stage.request);
  }
}

/** Saves, sets aside or recovers data. If there was such work, the other stages are planned for the actual state. */
async function prepare(
  stage: StageOf<'prepare'>,
  round: ConfirmedRound,
  run: UpRun,
  context: UpContext,
): Promise<StageResult> {
  const { preparation, record } = stage;
  const { unsaved = [], recovery, reinstalledHost, postponesRecovery = false } = preparation;
  const { request, current } = round;
  const { engine } = context;
  await beginChanges(stage, round, run, context);
  const steps = formatPreparation(preparation);
  const recordProgress = steps.length + round.lines.length === 0 ? refreshProgress : saveProgress;
  await recordProgress(engine, preparation.running);
  if (preparation.running) warnAboutUnreadFiles(request.name, preparation.running, context);
  if (steps.length === 0) return 'done';
  await saveUnsavedData(unsaved, run, context);
  if (recovery) await recover(await withAvailableImage(engine, recovery, record), context);
  else await setAsideUnusableData(preparation, request, current, context);
  if (reinstalledHost) await saveRecord(engine, reinstalledHost.record);
  run.report(steps);
  run.image = current.record && record.image;
  // A postponed recovery needs the quorum that the stages create.
  return { scope: 'after-preparation', request: { ...request, wait: request.wait || postponesRecovery } };
}

/** Does what has to come before any other change, and notes whether a recovery may have to follow. */
async function beginChanges(
  { preparation }: StageOf<'prepare'>,
  { request, current }: ConfirmedRound,
  run: UpRun,
  context: UpContext,
): Promise<void> {
  if (preparation.postponesRecovery) run.postponeRecovery(request, async () => true);
  else if (!run.data)
    run.postponeRecovery(request, await watchEphemeralVoter(request, current, preparation.running?.progress, context));
  if (preparation.recovery) {
    await run.recoveryLock.acquire();
    // A recovery is an outage in itself, and its plan cannot see that a stopped server will have to restart.
    run.accept([RESTART_FOR_GROWTH]);
  }
  await context.beforeChange?.();
  await ensureRecordSaved(context.engine, current);
  if (request.mode === 'up') await endNetworkFault(current, context);
}

async function changeMembers(
  stage: StageOf<'members'>,
  round: Round,
  run: UpRun,
  context: ActionContext,
): Promise<StageResult> {
  try {
    const { cluster, outages } = await reconcileMembers(stage, round, run, context);
    if (run.savedSettings.length > 0) await refuseOutdatedSteps(stage.plan.record, round.observed, context.engine);
    run.cluster = cluster;
    run.created = stage.plan.isCreation && !run.data ? stage.plan.record : undefined;
    run.outages.push(...outages);
    run.report(round.lines);
    return 'done';
  } catch (error) {
    if (!stage.mayChangePorts) throw error;
    run.avoidRefusedPort(error);
    return { scope: 'all', request: round.request };
  }
}

async function resize(
  { plan }: StageOf<'resize'>,
  round: Round,
  run: UpRun,
  context: ActionContext,
): Promise<StageResult> {
  const { request, observed } = round;
  const { record } = observed;
  const planAgain: NextRound = { scope: 'resize', request, previous: round };
  // The previous stage may have changed the state for which the resize was planned.
  if (round.scope !== 'resize' || !record) return planAgain;
  try {
    run.outages.push(...(await resizeEnsemble({ ...request, record, observed }, plan, context)));
    return 'done';
  } catch (error) {
    if (request.keepOnFailure) throw error;
    run.avoidRefusedPort(error);
    return planAgain;
  }
}

async function wait(
  { awaited }: StageOf<'wait'>,
  { request }: Round,
  run: UpRun,
  context: ActionContext,
): Promise<StageResult> {
  if (!awaited) {
    run.cluster = await describeCurrentCluster(request.name, context);
    return 'done';
  }
  const result = await awaitMembers(request, context, {
    only: awaited,
    stepName: 'wait until all members are in sync',
  });
  run.cluster = await requireReadyCluster(request, result, context.engine);
  return 'done';
}

/** Removes the volumes that mark an unfinished restore. Safe to repeat. */
async function finishRestore({ restore }: Round, { engine }: ActionContext): Promise<void> {
  await Promise.all((restore?.volumes ?? []).map((volume) => engine.removeVolume(volume.name)));
}
