/** Creates an ensemble from a backup, or replaces the data of one. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import {
  UP_WITH_STORED_SETTINGS,
  bringUp,
  DEFAULT_CLUSTER,
  findRestoreTarget,
  prepareRestoreTarget,
  readLastEpoch,
  restartAfterKill,
  restoreEnsemble,
  type RestoreMark,
  type RestoreTarget,
  type UpContext,
} from '../cluster/index.js';
import { ZkdError } from '../errors.js';
import { withCleanUp } from '../runtime/async/clean-up.js';
import { epochOf } from '../zookeeper/index.js';
import { archiveFolder } from './archive.js';
import { FOLDERS, zxidIn } from './formats/data-files.js';
import { epochAfter, createRestoreLog } from './formats/restore-log.js';
import { formatPoint, parseLogPoint, type LogPoint } from './log-point.js';
import { isPullSkipped, planRestore, rejectOlderImage, toUpRequest, type RestorePlan } from './plan-restore.js';
import type { RestoreRequest, RestoreResult } from './restore-request.js';
import { checkCurrentDataBackup, backUpCurrentData, saveSource, type SaveOptions } from './safety-backup.js';
import { removeUnusedSource } from './save-source.js';
import type { DataSource } from './sources/data-source.js';
import { openData, type DataOrigin } from './sources/open-data.js';
import { executeChange, type ChangePlan } from '../runtime/change.js';
import { cmd } from '../runtime/text/suggestion.js';
import { warnOnce } from '../runtime/step-observer.js';
import type { ActionContext } from '../action-context.js';

/**
 * Restores a backup. Rejects with `usage` if the backup is damaged, with `conflict` if the ensemble exists, and with
 * `refused` if data is missing, would be lost, or is too new. After a SIGKILL, the same call finishes the work.
 */
export const restore = (request: RestoreRequest, given: UpContext): Promise<RestoreResult> =>
  withCleanUp(async (defer) => {
    // The members are planned twice: as a check, and when they are created.
    const context = { ...given, observer: warnOnce(given.observer) };
    const { from } = request;
    const pull = request.dryRun ? 'never' : request.pull;
    const { engine } = context;
    const defaultName = request.name ?? ('cluster' in from ? from.cluster : DEFAULT_CLUSTER);
    const reader = { name: defaultName, pull, image: request.settings({}).image };
    const sourceContext = { ...context, defer, reader, openEngine: async () => engine };
    const file = 'file' in from ? await openData(from, FOLDERS, sourceContext) : undefined;
    const name = request.name ?? file?.backup?.cluster ?? defaultName;
    const target = await findRestoreTarget(engine, name);
    const id = restoreIdOf(file?.backup ?? from, request.before);
    const earlier = target.earlier?.backup === id ? target.earlier : undefined;
    if (target.exists && !request.replace && !earlier?.isFilled) throw alreadyExistsError(name);
    const isOwn = isOwnData(from, name);
    const namedRequest = { ...request, name, ...(earlier && originOfFirstRun(earlier, isOwn)) };
    const opened =
      file ??
      (await openData(namedRequest.from, FOLDERS, sourceContext).catch((error: unknown) => rejectPull(error, request)));
    const plan = await planRestore(namedRequest, opened, target, sourceContext);
    const { dryRun, yes } = request;
    const { backup } = plan;
    const sourceFile = isOwn ? (earlier?.source ?? join(request.folder, `${name}-restoring-${id}.tar.gz`)) : undefined;
    if (sourceFile !== undefined && !dryRun) defer(() => removeUnusedSource(engine, name, sourceFile));
    if (earlier?.isFilled) {
      const result = await bringUp(
        { ...UP_WITH_STORED_SETTINGS, ...toUpRequest(namedRequest, plan), explicitSettings: {}, dryRun },
        context,
      );
      return { ...result, backup, saved: earlier.saved ?? null };
    }
    const steps = describeSteps(namedRequest, plan, target);
    const change: ChangePlan<RestoreResult> = {
      questions: plan.members.questions,
      async preview() {
        // Stopped members say nothing about a backup, and only a real run starts them again.
        if (target.exists && !target.earlier?.stopped)
          await checkCurrentDataBackup(name, saveOptions(namedRequest, target), context);
        return { cluster: null, changed: true, plan: steps, outages: [], tookMs: 0, backup, saved: null, dryRun };
      },
      apply: () => applyRestore(namedRequest, { ...plan, id, sourceFile, source: opened.source }, target, context),
    };
    return executeChange(change, { dryRun, yes, confirm: context.confirm });
  });

/** Explains why a dry run has no image with which to read a volume. Throws other errors as they are. */
function rejectPull(error: unknown, request: RestoreRequest): never {
  if (!isPullSkipped(error, request)) throw error;
  const image = String(error.details['image']);
  throw new ZkdError(error.code, `Image "${image}" is needed to read the volume, and a dry run does not pull it`, {
    suggestions: [cmd`docker pull ${image}`],
    details: error.details,
  });
}

type NamedRequest = RestoreRequest & { readonly name: string };

/** Says which data it is, so that the same command can finish the work. */
const restoreIdOf = (data: object, before: LogPoint | undefined): string =>
  createHash('sha256')
    .update(JSON.stringify(data))
    .update(before?.text ?? '')
    .digest('hex')
    .slice(0, 16);

const isOwnData = (from: DataOrigin, name: string): boolean => 'cluster' in from && from.cluster === name;

/** Returns the data that the first run has chosen: a duration means another time now, and own files may be gone. */
function originOfFirstRun(
  { before, saved, source }: RestoreMark,
  isOwn: boolean,
): Partial<Pick<RestoreRequest, 'from' | 'before'>> {
  if (source !== undefined) return { from: { file: source }, before: undefined };
  return {
    ...(before !== undefined && { before: parseLogPoint(before) }),
    // An earlier version of zkd has written no source.
    ...(isOwn && saved && { from: { file: saved } }),
  };
}

interface WritePlan extends RestorePlan {
  readonly id: string;
  readonly source: DataSource;
  /** Set if the data comes from the ensemble itself. */
  readonly sourceFile: string | undefined;
}

const saveOptions = ({ folder, acceptDataLoss }: NamedRequest, { earlier }: RestoreTarget): SaveOptions => ({
  folder,
  acceptDataLoss,
  isUnfinished: earlier !== undefined && !earlier.stopped,
});

function describeSteps({ name, folder }: NamedRequest, plan: RestorePlan, { exists }: RestoreTarget): string[] {
  return [
    ...(exists
      ? [
          `back up the present data of ensemble "${name}" into ${folder}`,
          'stop all members, add their last writes to that backup, and remove their data',
        ]
      : []),
    ...plan.members.lines,
    `give all members ${FOLDERS.flatMap((containerId) => [...plan.data.files[containerId].keys()]).join(', ')}`,
    `end the sessions of that time: ${plan.state.sessions.size}`,
  ];
}

async function applyRestore(
  request: NamedRequest,
  plan: WritePlan,
  target: RestoreTarget,
  context: ActionContext,
): Promise<RestoreResult> {
  const { exists, earlier, kept } = target;
  const { name } = request;
  const { engine, observer } = context;
  const { backup, data, state, id, source, sourceFile } = plan;
  const up = toUpRequest(request, plan);
  await rejectOlderImage(engine, await prepareRestoreTarget(up, target, context), backup);
  await restartAfterKill(request, context);
  // With the logs since then, the user can still choose a later point in time.
  const since = sourceFile === undefined ? undefined : zxidIn([...data.files.data.keys()].join());
  const options = { ...saveOptions(request, target), since };
  const hasSource =
    sourceFile !== undefined &&
    (sourceFile === earlier?.source || (await saveSource({ name, file: sourceFile }, plan, options, context)));
  const present = exists ? await backUpCurrentData(name, options, context) : null;
  const saved = present?.file ?? earlier?.saved ?? null;
  const known = [state.zxid, source.completeUntil?.zxid ?? 0n, ...[...source.files.datalog.keys()].map(zxidIn)];
  // A rescue or another restore may have raised it since the backup.
  const presentEpoch = present ? epochOf(BigInt(present.zxid)) : await readLastEpoch(engine, name);
  const epoch = Math.max(
    epochAfter(Math.max(...known.map(epochOf)), Date.now() - Date.parse(backup.lastChangeAt ?? backup.createdAt)),
    epochAfter(presentEpoch, 0),
    earlier?.epoch ?? 0,
  );
  const last = createRestoreLog(epoch, state.sessions, Date.now());
  const fill = async (containerIds: readonly string[]): Promise<void> => {
    const [container] = await Promise.all(
      containerIds.slice(0, 1).map((containerId) => engine.findContainer(containerId)),
    );
    await rejectOlderImage(engine, container?.imageId, backup);
    const step = `write the backup into ${containerIds.length} member${containerIds.length > 1 ? 's' : ''}`;
    observer.start(step);
    await Promise.all(
      containerIds.map(async (containerId) => {
        await engine.writeArchive(containerId, '/data', archiveFolder(data, 'data'));
        await engine.writeArchive(containerId, '/datalog', archiveFolder(data, 'datalog', last));
      }),
    );
    observer.end(step, 'done');
  };
  const before = request.before && formatPoint(request.before);
  const mark = { backup: id, epoch, saved, kept, before, source: hasSource ? sourceFile : undefined };
  const replacement = { ...mark, write: fill, finalCopy: present?.finalCopy };
  const result = await restoreEnsemble(up, target, replacement, context);
  return { ...result, backup, saved };
}

function alreadyExistsError(name: string): ZkdError {
  return new ZkdError('conflict', `Ensemble "${name}" exists already`, {
    suggestions: [`To create a second ensemble, pass another NAME, such as ${name}-restored`, '--replace'],
    details: { cluster: name },
  });
}
