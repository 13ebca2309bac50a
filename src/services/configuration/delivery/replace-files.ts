/** Tries new files in one running container, and restores the old ones if the container fails with them. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { hasCode, hasReason, messageOf, ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { notifyProgram, signalOf } from './after-delivery.js';
import { createBackupEntry, isSameFile, removeBackups } from './backup.js';
import { checkContainer, mayFinish } from './check-container.js';
import type { ContainerDelivery, ContainerOutcome, FileComparison, FileFailure } from './container-delivery.js';
import {
  describeExit,
  detectCrash,
  detectExternalStop,
  findCrash,
  isGone,
  isRemoved,
  stoppedError,
  type Crash,
  type Turn,
} from '../../serving/index.js';
import { versionOf } from './delivery-source.js';
import { addClause } from './left-state.js';
import { restoreAfterExit, rollBack, type FileReplacement, type RollbackReport } from './rollback.js';
import { writeOrRestore } from './write-files.js';

/** A delivery has a turn if it restarts the container. */
type DrainedDelivery = ContainerDelivery & { readonly turn: Turn | undefined };

interface Attempt {
  readonly engine: Engine;
  /** The container before it got the files. */
  readonly container: ContainerDetails;
  readonly delivery: DrainedDelivery;
  readonly comparison: FileComparison;
  readonly replacement: FileReplacement;
  /** A value of `performance.now()`. */
  readonly startedAt: number;
}

interface Failure {
  readonly error: unknown;
  readonly kind: FileFailure['kind'];
}

const ALREADY_HAD_FILE: RollbackReport = {
  summary: 'nothing was rolled back, because the container already had this file',
  details: {},
};

/** Writes the files, notifies the program, and waits until it works. */
export async function replaceFiles(
  engine: Engine,
  container: ContainerDetails,
  delivery: DrainedDelivery,
  comparison: FileComparison,
): Promise<ContainerOutcome> {
  const { found, desired, areFilesCurrent, isUnfinished } = comparison;
  const version = versionOf(delivery.content);
  const hasBackups = !areFilesCurrent && (delivery.after.kind !== 'nothing' || needsCheck(delivery, comparison));
  const replacement: FileReplacement = { containerId: container.id, found, version, hasBackups };
  const attempt: Attempt = { engine, container, delivery, comparison, replacement, startedAt: performance.now() };
  const backups = hasBackups ? found.map((file) => createBackupEntry(file, version)) : [];
  if (!areFilesCurrent) await writeOrRestore(engine, [...backups, ...desired], replacement);
  const warning = await notify(attempt).catch((error: unknown) => {
    const kind = hasReason(error, 'unwell') ? 'unhealthy' : 'notification';
    return undoAndReject(attempt, { error, kind });
  });
  const checked = await waitUntilServing(attempt).catch((error: unknown) =>
    undoAndReject(attempt, { error, kind: 'unhealthy' }),
  );
  if (isUnfinished || hasBackups)
    await removeBackups(engine, container.id, delivery.paths).catch(
      ignoreError('A job may have finished, and have been removed', {
        only: (error) => isGone(error) && mayFinish(container, delivery, found),
      }),
    );
  const finish = needsCheck(delivery, comparison) && !checked ? 'it has exited with code 0' : undefined;
  const warnings = [warning, finish, describeExposure(delivery, comparison)].filter((text) => text !== undefined);
  return {
    containerId: container.id,
    isChanged: true,
    warning: warnings.join('; ') || undefined,
    checked,
    earlier: { found },
  };
}

const READABLE_BY_OTHERS = 0o004;

/** An existing file keeps its mode, because zkd does not know which users of the container have to read it. */
function describeExposure({ isSecret, owner }: ContainerDelivery, { desired }: FileComparison): string | undefined {
  const exposed = desired.find(({ mode }) => (mode & READABLE_BY_OTHERS) !== 0);
  if (!isSecret || owner.mode !== undefined || !exposed) return undefined;
  return `${exposed.path} has secret keys, and every user of the container can read it. To restrict it, pass --mode 0600 and the program's user in --owner`;
}

const needsCheck = (
  { isUnchecked, isCanary, isOutOfService }: ContainerDelivery,
  { isUnfinished }: FileComparison,
): boolean => !isUnchecked && (isUnfinished || isCanary === true || !isOutOfService);

function notify({ engine, container, delivery }: Attempt): Promise<string | undefined> {
  const { after, timeoutMs, isSecret, signal } = delivery;
  const send = (): Promise<string | undefined> => notifyProgram(engine, container, after, { timeoutMs, isSecret });
  return after.kind === 'command' ? detectCrash(engine, container, signal, send) : send();
}

function waitUntilServing(attempt: Attempt): Promise<ContainerDetails | undefined> {
  const { engine, container, delivery, comparison, startedAt } = attempt;
  const { turn, isServiceInstance, signal } = delivery;
  const wait = async (): Promise<ContainerDetails | undefined> => {
    const isChecked = needsCheck(delivery, comparison);
    const checked = isChecked
      ? await checkContainer(engine, container, delivery, { startedAt, found: comparison.found })
      : undefined;
    // The health checks of the load balancers may reject the new file, too.
    await turn?.returnToService();
    return checked;
  };
  return isServiceInstance ? detectExternalStop(engine, { containerId: container.id, signal }, wait) : wait();
}

/** Restores the old files if the new ones may have caused the failure, and rejects in any case. */
async function undoAndReject(attempt: Attempt, failure: Failure): Promise<never> {
  const { engine, container, delivery, replacement } = attempt;
  const { error } = failure;
  if (isOutageOrAbort(error, delivery.signal)) throw error;
  // A rollback must not start a container that the engine is about to remove.
  if (isGone(error) || (await isAboutToBeRemoved(engine, container))) await rejectIfRemoved(attempt, failure);
  if (!isGone(error)) return rollBackAndReject(attempt, failure);
  const crash = await findCrashBeforeNotification(attempt);
  if (crash) return rollBackAndReject(attempt, { error: crashError(describeExit(crash)), kind: 'unhealthy' });
  // The next container may reject the file, so a stopped one must not start with it. Its backup stays in any case.
  if (delivery.isUnverified && hasReason(error, 'not-running')) await restoreAfterExit(engine, replacement);
  throw error;
}

/** After an abort, a failure with another cause is still rolled back. */
function isOutageOrAbort(error: unknown, signal: AbortSignal): boolean {
  if (hasCode(error, 'zookeeper-unavailable') || hasReason(error, 'unreachable', 'lease-lost')) return true;
  return signal.aborted && error === signal.reason;
}

async function isAboutToBeRemoved(engine: Engine, { id, autoRemove }: ContainerDetails): Promise<boolean> {
  if (autoRemove !== true) return false;
  const current = await engine.findContainer(id);
  return current?.state !== 'running' && current?.state !== 'paused';
}

/** A program that watches its file can crash before it is notified. */
async function findCrashBeforeNotification(attempt: Attempt): Promise<Crash | undefined> {
  const { engine, container, delivery, replacement, startedAt } = attempt;
  const current = replacement.hasBackups ? await engine.findContainer(container.id) : undefined;
  if (current?.state !== 'exited') return undefined;
  return findCrash(engine, container, signalOf(delivery.after), startedAt);
}

async function rollBackAndReject(attempt: Attempt, failure: Failure): Promise<never> {
  const { engine, delivery, comparison, replacement } = attempt;
  const { after } = delivery;
  reportFailure(attempt, failure);
  const hadSameFiles = comparison.found.every(({ backup }, index) => isSameFile(backup, comparison.desired[index]));
  // A restart counts as a notification even if the container does not start again.
  const isNotified = failure.kind === 'unhealthy' || after.kind === 'restart';
  const report = hadSameFiles ? ALREADY_HAD_FILE : await rollBack(engine, replacement, isNotified ? after : undefined);
  await rejectIfRemoved(attempt, failure);
  throw failedWithFileError(failure.error, report);
}

/** Rejects if the container no longer exists. That is a failure, unless somebody else has stopped or removed it. */
async function rejectIfRemoved(attempt: Attempt, { kind }: Failure): Promise<void> {
  const { engine, container, delivery, startedAt } = attempt;
  if (!(await isRemoved(engine, container))) return;
  // The events of a restart are those of a stop. Docker 20.10 sometimes removes such a container between the two steps.
  if (container.autoRemove === true && delivery.after.kind === 'restart' && kind === 'notification')
    throw removedError(attempt, 'it was started with --rm, and was removed during its restart');
  const crash = await findCrash(engine, container, signalOf(delivery.after), startedAt);
  if (!crash) throw stoppedError();
  const error = crashError(`${describeExit(crash)}, and was then removed`);
  reportFailure(attempt, { error, kind: 'unhealthy' });
  throw removedError(attempt, error.message);
}

function removedError({ container, comparison }: Attempt, cause: string): ZkdError {
  const hadFile = comparison.found.some(({ backup }) => backup);
  return new ZkdError('failure', hadFile ? `${cause}; the old file could not be restored` : cause, {
    suggestions: [
      `Create ${container.name} again. If the file is the cause, another run would remove the next container`,
    ],
    details: { reason: 'failed-with-file' },
  });
}

function reportFailure({ container, delivery, comparison }: Attempt, failure: Failure): void {
  delivery.onFailure?.({ container, found: comparison.found, ...failure });
}

const crashError = (message: string): ZkdError => new ZkdError('failure', message, { details: { reason: 'unwell' } });

const failedWithFileError = (cause: unknown, { summary, details }: RollbackReport): ZkdError =>
  new ZkdError('failure', addClause(messageOf(cause), summary), {
    cause,
    details: { ...details, reason: 'failed-with-file' },
  });
