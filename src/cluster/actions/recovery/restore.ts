/**
 * Creates an ensemble from the data of a backup, or replaces the data of an existing ensemble. All members get the data
 * before the first one starts. On a swarm, one member gets the data and the others join it. A marker volume exists
 * until the ensemble is ready, so that the remains of a killed restore cannot be mistaken for an empty ensemble. Only
 * another restore can start the members of an ensemble that has this volume.
 */
import { randomBytes } from 'node:crypto';
import type { Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { rejectOtherRecovery } from '../../apply/process-lock.js';
import { ensureRecordSaved, saveRecord } from '../../apply/save-record.js';
import { firstPort } from '../../model/members.js';
import type { PrivateValues } from '../../model/private-values.js';
import { readPrivateValues } from '../../gather/private-values.js';
import type { EnsembleRecord, RestoreMark } from '../../model/record.js';
import type { ExplicitSettings, Settings } from '../../model/settings.js';
import { evictFromVolumes } from '../../observe/files/volume-access.js';
import { containersOf, observe, type ObservedEnsemble, type ObservedRestore } from '../../observe/observe.js';
import { placementOf } from '../../placement/placement-of.js';
import { checkForShrinkage } from '../../placement/seed-record.js';
import type { Plan } from '../../plan/plan.js';
import { gatherMembers } from '../../gather/members.js';
import { warnAboutRecordProblem } from '../../gather/recover-record.js';
import type { UpRequest } from '../../plan/up-request.js';
import { buildMemberQuestions } from '../questions.js';
import { waitUntilIdle } from '../wait-until-idle.js';
import { stopImmediately } from '../../apply/stop-container.js';
import { takeFinalCopy, type FinalCopy } from './final-copy.js';
import { setAsideReplacedFiles } from './replaced-files.js';
import { removeRestoreMark, setRestoreMark } from './restore-mark.js';
import { bringUp, type UpResult } from '../up/up.js';
import { unfinishedError } from './unfinished-error.js';
import { resolveImage } from '../../gather/image.js';
import { assertReachable } from '../../observe/addresses.js';
import type { Question } from '../../../runtime/consent.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { rollBack } from '../../../runtime/rollback.js';
import type { MemberData } from '../../apply/apply-context.js';
import type { UpContext } from '../../gather/up-context.js';
import { gatherStages } from '../../gather/stages.js';
import { describeLockout } from '../../model/lockouts.js';
import { keepSecure } from '../../plan/lost-record.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { step } from '../../../runtime/step-observer.js';
import type { ActionContext } from '../../../action-context.js';

export interface RestoreTarget {
  /** The id of the ensemble that currently has this name, if there is one. */
  readonly ensemble: string | undefined;
  /** The image id of the existing ensemble, or the name of that image if the engine no longer has it. */
  readonly image: string | undefined;
  readonly settings: Settings | undefined;
  /**
   * The settings to pass to `up` so that the ensemble keeps its current settings, or undefined for a new ensemble. They
   * are needed because an ephemeral ensemble loses its stored settings together with its containers.
   */
  readonly kept: ExplicitSettings | undefined;
  /** The secrets to which `kept` refers. */
  readonly privateValues: PrivateValues;
  /** Whether there are members or data that a restore would replace. */
  readonly exists: boolean;
  /** Whether `cluster run` has created the ensemble for one command. */
  readonly isTemporary: boolean;
  /** An earlier restore that did not finish. Its `isFilled` is set if only the last steps are missing. */
  readonly earlier: ObservedRestore | undefined;
}

const settingsToKeep = (record: EnsembleRecord): ExplicitSettings =>
  record.settings.ephemeral
    ? { ...record.settings, image: record.image.used, clientPort: firstPort(record) ?? 'auto' }
    : {};

/**
 * Observes the ensemble that is to be restored. Unlike `up`, this accepts a secure ensemble that has lost its record,
 * because a restore must work even when `up` cannot.
 */
async function observeTarget(engine: Engine, name: string, networkName?: string): Promise<ObservedEnsemble> {
  const observed = await observe(engine, name, { networkName, readsVolumes: true });
  await rejectOtherRecovery(engine, observed);
  return keepSecure(observed);
}

/** Finds out what currently exists under the name of the ensemble. */
export async function findRestoreTarget(engine: Engine, name: string): Promise<RestoreTarget> {
  const observed = await observeTarget(engine, name);
  const { record, restore, members } = observed;
  // On a swarm, one member receives the data. If that member is unreachable, this call rejects before the backup is
  // read and the current data is saved.
  if (record && !restore?.isFilled) await placementOf(engine, record.settings).seed?.(record, false);
  const hasOldMembers = [...members.values()].some(({ container }) => container.state !== 'created');
  const exists = record !== undefined && (!restore || restore.stopped !== undefined || hasOldMembers);
  return {
    ensemble: record?.ensemble,
    image: record && ((await engine.findImage(record.image.id))?.id ?? record.image.used),
    settings: record?.settings,
    exists,
    isTemporary: record?.owner !== undefined,
    kept: exists ? settingsToKeep(record) : restore?.kept,
    privateValues: record?.settings.ephemeral ? await readPrivateValues(engine, observed) : new Map(),
    earlier: restore,
  };
}

type RestoreUpRequest = Omit<UpRequest, 'mode' | 'acceptDataLoss' | 'dryRun'>;

const asUpRequest = (request: RestoreUpRequest, dryRun: boolean): UpRequest => ({
  ...request,
  mode: 'up',
  acceptDataLoss: true,
  dryRun,
});

export interface MembersPlan {
  readonly lines: readonly string[];
  readonly questions: readonly Question[];
}

/**
 * Plans the members as they will be created after the current ones are removed. Changes nothing. Rejects invalid
 * settings now, so that they do not cause a failure after the data has been removed.
 */
export async function planRestoredMembers(request: RestoreUpRequest, context: ActionContext): Promise<MembersPlan> {
  const { name, explicitSettings } = request;
  const up = asUpRequest({ ...request, yes: true }, true);
  const observed = await observeTarget(context.engine, name, explicitSettings.network ?? undefined);
  warnAboutRecordProblem(observed, context.observer);
  const seed = await planSeed(up, observed, context);
  const emptied: ObservedEnsemble = {
    ...observed,
    record: observed.record && (seed?.record ?? observed.record),
    members: new Map(),
    orphans: [],
    restore: { id: '', backup: '', epoch: 0, volumes: [], isFilled: false },
    volumes: new Map([...observed.volumes].filter(([key]) => isKeptVolume(key, seed !== undefined))),
  };
  const { lines, warnings, lockouts = [] } = await gatherStages(up, emptied, context);
  for (const warning of warnings) context.observer.warn(warning);
  if (observed.record && request.wait) assertReachable(context.engine, observed);
  const consequences = [...(seed?.questions ?? []), ...lockouts.map(describeLockout)];
  return { lines, questions: buildMemberQuestions(name, consequences) };
}

/** Rejects with `conflict` if an ensemble with this name was created or removed after the restore was planned. */
function refuseOtherEnsemble({ name, record }: ObservedEnsemble, planned: RestoreTarget): void {
  if (record?.ensemble === planned.ensemble) return;
  throw new ZkdError('conflict', `Ensemble "${name}" was created or removed after the restore was planned`, {
    suggestions: [cmd`zkd cluster status ${name}`],
    details: { cluster: name },
  });
}

/**
 * Checks that the target is still the planned one. For an existing ensemble, returns the id of its image, and pulls
 * that image if necessary while the ensemble still has its data.
 */
export async function prepareRestoreTarget(
  request: RestoreUpRequest,
  planned: RestoreTarget,
  context: ActionContext,
): Promise<string | undefined> {
  const observed = await observeTarget(context.engine, request.name);
  refuseOtherEnsemble(observed, planned);
  if (!observed.record) return undefined;
  const emptied = { ...observed, members: new Map<number, never>() };
  const { id } = await resolveImage(observed.record, emptied, context, asUpRequest(request, false));
  // Now that there is an image, the volumes can be read, and their record may name a different image.
  return observed.recordProblem === 'no-image' ? prepareRestoreTarget(request, planned, context) : id;
}

export interface DataReplacement extends Omit<RestoreMark, 'id' | 'stopped'>, Omit<MemberData, 'id'> {
  /** The last copy of the current data. It is taken after writes have stopped, and completes the backup in `saved`. */
  readonly finalCopy: FinalCopy | undefined;
}

/**
 * Removes any members and their data, and recreates them with the new data. Their settings, ports, names and network
 * stay the same. Safe to repeat after a SIGKILL. After any other failure, a new ensemble is removed, while an existing
 * one is left without data until the restore is repeated.
 */
export async function restoreEnsemble(
  request: RestoreUpRequest,
  planned: RestoreTarget,
  { write, finalCopy, ...markFields }: DataReplacement,
  context: UpContext,
): Promise<UpResult> {
  const { engine, observer, signal } = context;
  const { name, timeoutMs } = request;
  const observed = await waitUntilIdle(() => observeTarget(engine, name), { name, timeoutMs, observer, signal });
  const data = { id: randomBytes(4).toString('hex'), write };
  const up = asUpRequest(request, false);
  refuseOtherEnsemble(observed, planned);
  const placement = placementOf(engine, observed.record?.settings ?? up.explicitSettings);
  const seeded = (await planSeed(up, observed, context))?.record;
  // The data volumes may have the only copy of the record.
  await ensureRecordSaved(engine, observed);
  const backedUp = finalCopy ? await takeFinalCopy(request, markFields, finalCopy, context) : [];
  try {
    await setRestoreMark(engine, placement, name, { id: data.id, ...markFields });
    await setAsideReplacedFiles(observed, { backedUp, timeoutMs }, context);
    await removeData(await observe(engine, name), seeded, context);
    // `--replace` counts as consent. A question at this point could leave the work half done.
    return await bringUp({ ...up, yes: true, project: observed.record?.project }, context, { data });
  } catch (error) {
    const remaining = await observe(engine, name).catch(ignoreError('The rollback reports an engine that fails'));
    const isUnfinished = planned.ensemble !== undefined || !remaining || remaining.record !== undefined;
    const failure = isUnfinished ? unfinishedRestoreError(error, name, markFields.saved ?? null) : error;
    throw await rollBack(failure, [
      {
        description: `remove the volume that marks the restore of ensemble "${name}"`,
        suggestions: [],
        run: () => removeUnusedMark(engine, name),
      },
    ]);
  }
}

/** Removes the volume that marks a restore, if nothing else is left of the ensemble. */
async function removeUnusedMark(engine: Engine, name: string): Promise<void> {
  const { record } = await observe(engine, name);
  if (!record) await removeRestoreMark(engine, name);
}

/**
 * Returns the record for a restore in which one member receives the data and the others join it. Returns undefined if
 * every member can receive the data directly.
 */
async function planSeed(
  request: UpRequest,
  observed: ObservedEnsemble,
  context: ActionContext,
): Promise<Pick<Plan, 'record' | 'questions'> | undefined> {
  const { seed } = placementOf(context.engine, observed.record?.settings ?? request.explicitSettings);
  if (!seed) return undefined;
  const { record, questions, warnings } = observed.record
    ? { record: observed.record, questions: [], warnings: [] }
    : await gatherMembers(request, observed, context);
  const seeded = await seed(record, !observed.record);
  for (const warning of [...warnings, ...checkForShrinkage(record, seeded)]) context.observer.warn(warning);
  return { record: seeded, questions };
}

/**
 * Returns whether a volume survives the restore. The configuration volume does, because it holds the super user's
 * password. On a swarm it is removed, because it holds only a server list that is now out of date.
 */
const isKeptVolume = (key: string, isSeeded: boolean): boolean => !isSeeded && key.endsWith('/conf');

async function removeData(
  observed: ObservedEnsemble,
  seeded: EnsembleRecord | undefined,
  context: ActionContext,
): Promise<void> {
  const { engine, signal } = context;
  const { name, volumes } = observed;
  const containers = containersOf(observed).map(({ container }) => container);
  const saveSeedRecord = async (): Promise<void> => seeded && saveRecord(engine, seeded);
  if (containers.length + volumes.size === 0) return saveSeedRecord();
  await step(context, `remove the current data of ensemble "${name}"`, async () => {
    await Promise.all(
      containers.map(async (container) => {
        if (container.state !== 'created') await stopImmediately(engine, container, signal);
        await engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
      }),
    );
    const volumeNames = Array.from(volumes.values(), (volume) => volume.name);
    await evictFromVolumes(engine, name, volumeNames);
    await saveSeedRecord();
    const obsolete = [...volumes].filter(([key]) => !isKeptVolume(key, seeded !== undefined));
    await Promise.all(obsolete.map(([, volume]) => engine.removeVolume(volume.name)));
  });
}

/** Extends the error with advice for an ensemble that has lost its old data and has not received the new data. */
function unfinishedRestoreError(error: unknown, name: string, saved: string | null): ZkdError {
  const backupNote = saved === null ? '' : `; the previous data is in ${saved}`;
  return unfinishedError(error, `The restore of ensemble "${name}" is not finished${backupNote}`, {
    suggestions: ['Run the same command again to finish the work'],
    details: { unfinished: name, saved },
  });
}
