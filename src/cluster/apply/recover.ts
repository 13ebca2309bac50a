/**
 * Applies a recovery. Afterwards all members are stopped, and only the source has data. That data is in a new epoch, in
 * which all sessions have ended. The epoch is written last, because it ends the recovery: until then, the progress
 * record keeps zkd from starting the members, and the same command starts over.
 */
import { isUp } from '../../engine/index.js';
import { step } from '../../runtime/step-observer.js';
import { advice } from '../../runtime/text/suggestion.js';
import { epochAfter } from '../../zookeeper/files/index.js';
import { formatHex } from '../../zookeeper/index.js';
import { takeStock } from '../gather/stock.js';
import type { ActionContext } from '../../action-context.js';
import { saveProgress } from '../health/checks/check-progress.js';
import { desiredMembers, memberIds } from '../model/members.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { afterRecovery, withRecovery, type Progress } from '../model/progress.js';
import type { EnsembleRecord } from '../model/record.js';
import { noSuchEnsemble, observe, volumeKey, type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import { copyBetweenMembers } from '../placement/copy-data.js';
import { loadInTemporaryServer, type ScriptTarget } from '../placement/data-scripts.js';
import { placementOf } from '../placement/placement-of.js';
import { formatCopy, planSetAside } from '../plan/plan-set-aside.js';
import { describeOutcome, findBetterFiles, suggestOpening } from '../plan/recovery-loss.js';
import { planRecovery, type PreparedRecovery, type Recovery } from '../plan/recovery.js';
import { isHostGone } from '../topology/lost-hosts.js';
import { topologyOf } from '../topology/topology-of.js';
import { ensureContainer, ensureContainers } from './ensure-containers.js';
import { forceSnapshots } from './force-snapshots.js';
import { concurrentChangeError } from './name-reservation.js';
import { setAside } from './set-aside.js';
import { startEpoch, trimFiles } from './start-epoch.js';
import { stopImmediately } from './stop-container.js';

/**
 * Returns the plan that was applied, and the member that has the data. `checkPlan` is called with that plan before any
 * file is changed.
 */
export async function recover(
  request: PreparedRecovery,
  context: ActionContext,
  checkPlan?: (recovery: Recovery) => void,
): Promise<{ readonly recovery: Recovery; readonly member: ObservedMember }> {
  const { record, planned, unsaved, timeoutMs } = request;
  const { engine } = context;
  if (unsaved.length > 0) await forceSnapshots(unsaved, { name: record.cluster, timeoutMs }, context);
  await markRecovery(record, planned, context);
  await stopAll(record, planned.source?.id, context);
  const recovery = await planAgain(request, context);
  checkPlan?.(recovery);
  const target = await prepareSource(request, recovery, context);
  const { id } = target.member;
  const loaded = await step(context, `load the data of member ${id} in a temporary server`, () =>
    loadInTemporaryServer(engine, target),
  );
  // A repeated command cannot report the files that have already been moved.
  reportLosses(record, recovery, context);
  if (recovery.source) await setAsideOthers(record, id, context);
  const ageMs = Date.now() - (recovery.source?.state?.timeMs ?? Date.now());
  const epoch = epochAfter(Math.max(planned.stock.epoch, recovery.stock.epoch, loaded.epoch), ageMs);
  await step(context, `start epoch ${epoch} on member ${id}, which ends all sessions`, () =>
    startEpoch(engine, target, epoch, loaded.sessions),
  );
  if (recovery.choice.command === 'up') await provideVoter(record, target.member, recovery, context);
  const { progress } = recovery.stock;
  // If `up` still has to form a quorum, the mark stays until a member serves in the new epoch.
  const awaitsQuorum = recovery.choice.command === 'up' && record.settings.size > 1;
  if (!awaitsQuorum) await writeProgress(record, progress && afterRecovery(progress), context);
  return { recovery, member: target.member };
}

/** Notes in the progress record that a recovery has started, and which source the user has chosen. */
function markRecovery(
  record: EnsembleRecord,
  { stock, source, isNamed }: Recovery,
  context: ActionContext,
): Promise<void> {
  const { progress, epoch } = stock;
  const named = isNamed ? source : undefined;
  const mark = {
    epoch,
    source: named?.id,
    branch: named?.selector === undefined ? undefined : formatHex(named.selector),
  };
  return writeProgress(record, progress && withRecovery(progress, mark), context);
}

/** Writes the progress record to all containers, including those that are stopped. */
export async function writeProgress(
  record: EnsembleRecord,
  progress: Progress | undefined,
  { engine }: ActionContext,
): Promise<void> {
  if (!topologyOf(record.settings).hasFileAccess) return;
  const { members } = await observe(engine, record.cluster);
  const containers = Array.from(members.values(), ({ container }) => container.id);
  await saveProgress(engine, { progress, containers, unsaved: [] });
}

/** Stops the members. The source is the last one, so that it can log what the others have acknowledged. */
async function stopAll(record: EnsembleRecord, source: number | undefined, context: ActionContext): Promise<void> {
  const { engine, signal } = context;
  const observed = await observe(engine, record.cluster);
  const running = [...observed.members.values()].filter(
    ({ id, container }) => isUp(container) && !isHostGone(observed, id),
  );
  if (running.length === 0) return;
  const stop = (members: readonly ObservedMember[]): Promise<unknown> =>
    Promise.all(members.map(({ container }) => stopImmediately(engine, container, signal)));
  await step(context, `stop ${formatMemberIds(running.map(({ id }) => id))}`, async () => {
    await stop(running.filter(({ id }) => id !== source));
    await stop(running.filter(({ id }) => id === source));
  });
}

/** Takes stock again, because the members may have written more until they stopped. */
async function planAgain(
  { record, view, planned, timeoutMs }: PreparedRecovery,
  context: ActionContext,
): Promise<Recovery> {
  const unread = planned.stock.members.copies.filter(({ isUnread }) => isUnread).map(({ id }) => id);
  const observed = await ensureContainers(record, unread, context);
  const request = { record, view: { ...view, observed }, progress: planned.stock.progress, timeoutMs };
  return planRecovery(observed, await takeStock(request, context), planned.choice);
}

/** Leaves the source with only the chosen state. If no data is left, a new voter with an empty tree is the source. */
async function prepareSource(
  { record, timeoutMs }: PreparedRecovery,
  recovery: Recovery,
  context: ActionContext,
): Promise<ScriptTarget> {
  const { source, sourceBackup, trim } = recovery;
  const { engine } = context;
  if (!source) await setAsideOthers(record, undefined, context);
  const observed = await observe(engine, record.cluster);
  if (sourceBackup) {
    const placement = placementOf(engine, record.settings);
    await step(context, formatCopy(sourceBackup), () => placement.preserveData(sourceBackup, observed));
  }
  const member = await ensureContainer(record, source?.id ?? chooseVoter(record, observed), context);
  if (!observed.members.has(member.id)) await markRecovery(record, recovery, context);
  if (source?.logsFrom !== undefined)
    await copyFiles(record, { from: source.logsFrom.id, to: source.id, only: 'logs' }, context);
  const target = { record, member, timeoutMs };
  await trimFiles(engine, target, trim);
  return target;
}

/** Chooses a voter that gets new data. It preferably still has its configuration, which contains the secrets. */
function chooseVoter(record: EnsembleRecord, observed: ObservedEnsemble): number {
  const voters = desiredMembers(record).filter(({ id, role }) => role === 'participant' && !isHostGone(observed, id));
  const voter = voters.find(({ id }) => observed.volumes.has(volumeKey(id, 'conf'))) ?? voters[0];
  if (!voter) throw noSuchEnsemble(record.cluster);
  return voter.id;
}

/** Makes sure that a voter has the data of the source, because an observer cannot be elected. */
async function provideVoter(
  record: EnsembleRecord,
  source: ObservedMember,
  recovery: Recovery,
  context: ActionContext,
): Promise<void> {
  const { container } = source.role === 'observer' ? await copyToVoter(record, source, recovery, context) : source;
  // `up` replaces a container that was never started, and the volumes of an ephemeral member go with its container.
  if (record.settings.ephemeral && container.state === 'created') await context.engine.startContainer(container.id);
}

async function copyToVoter(
  record: EnsembleRecord,
  source: ObservedMember,
  recovery: Recovery,
  context: ActionContext,
): Promise<ObservedMember> {
  const { engine } = context;
  const voter = await ensureContainer(record, chooseVoter(record, await observe(engine, record.cluster)), context);
  await markRecovery(record, recovery, context);
  await copyFiles(record, { from: source.id, to: voter.id }, context);
  return voter;
}

/** Sets aside the files of all members but the source. A member on a lost host has none that zkd could reach. */
async function setAsideOthers(
  record: EnsembleRecord,
  source: number | undefined,
  context: ActionContext,
): Promise<void> {
  for (const id of memberIds(record).filter((other) => other !== source)) {
    const observed = { ...(await observe(context.engine, record.cluster)), record };
    const removal = planSetAside(observed, id);
    if (removal && !isHostGone(observed, id)) await setAside(removal, observed, context);
  }
}

/** Copies files from one member to another, which has a container. */
async function copyFiles(
  record: EnsembleRecord,
  { only, ...ids }: { readonly from: number; readonly to: number; readonly only?: 'logs' },
  context: ActionContext,
): Promise<void> {
  const observed = await observe(context.engine, record.cluster);
  const from = planSetAside(observed, ids.from);
  const to = planSetAside(observed, ids.to);
  if (!from || !to) throw concurrentChangeError(record.cluster);
  await step(context, `copy the ${only ?? 'data'} of member ${from.id} to member ${to.id}`, () =>
    copyBetweenMembers(context.engine, record, { from, to, only }),
  );
}

/** Warns about what the recovery loses. For the files that have the lost writes, it says how to open them. */
function reportLosses(record: EnsembleRecord, recovery: Recovery, { observer }: ActionContext): void {
  const outcome = describeOutcome(`Ensemble "${record.cluster}" ends all sessions, and continues`, recovery);
  observer.warn(outcome.join('. '), 'urgent');
  for (const { copy, location, writes } of findBetterFiles(recovery)) {
    const opening = suggestOpening(record, recovery.stock, { copy, location }, recovery.source?.state);
    observer.warn(advice`Member ${copy.id} has ${writes}, so its files are set aside. ${opening}`, 'urgent');
  }
}
