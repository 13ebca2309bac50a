/**
 * Delivers a file to one container and notifies the container's program. If that fails, the old file is restored. A
 * program that was notified of the new file is then notified again. If zkd is killed meanwhile, the next delivery
 * completes the work. If the container exits or is replaced, the delivery waits for it to run again and starts over.
 */
import type { ContainerDetails, Engine, FileEntry } from '../../../engine/index.js';
import { hasCode, hasReason, messageOf, ZkdError } from '../../../errors.js';
import type { Reason } from '../../../reasons.js';
import { classifyContainer, describeContainerState, RUN_LABEL, runUnderLease } from '../../registry/index.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { retryUntil, waitUntil } from '../../../runtime/async/retry-until.js';
import { withRollback } from '../../../runtime/rollback.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { notifyProgram, type AfterDelivery } from './after-delivery.js';
import { waitUntilHealthy, detectCrash, detectExternalStop } from './wait-until-healthy.js';
import { addDeliveredPaths } from './delivered-paths.js';
import { versionOf } from './delivery-source.js';
import {
  createBackupEntry,
  readWithBackup,
  isSameFile,
  removeBackups,
  type ContainerFile,
  type FileWithBackup,
} from './backup.js';
import type { HealthTimeout } from '../../registry/index.js';
import type { RestartDrain } from './restart-drain.js';
import { restoreAfterExit, rollBack, undoFailedWrite, type FileReplacement } from './rollback.js';
import type { Rejection } from './rejections.js';

export interface ContainerDelivery extends HealthTimeout {
  /** The container's name. If the container is replaced, the new container is found by the same name. */
  readonly container: string;
  /** Absolute paths in the container. */
  readonly paths: readonly string[];
  readonly content: Buffer;
  readonly owner: OwnershipOverrides;
  readonly after: AfterDelivery;
  /**
   * The timeout for each of these waits: until the container runs, until the command exits, and until the container is
   * healthy.
   */
  readonly timeoutMs: number;
  /** Whether the container is an instance of a service. If it exits, the delivery does not wait for it to return. */
  readonly isServiceInstance?: boolean;
  /**
   * Whether the instance is not in service yet. The delivery then does not wait until the instance is healthy, because
   * the agent waits for that before it registers the instance.
   */
  readonly isOutOfService?: boolean;
  /**
   * Whether the container tries the file for the others. It must then become healthy even if it is out of service, and
   * is restarted at once if it is in a crash loop.
   */
  readonly isCanary?: boolean;
  /** Whether an earlier file has made the container exit. As a canary, it is then started again. */
  readonly isStranded?: boolean;
  /** Whether no container has been healthy with the content yet. */
  readonly isUnverified?: boolean;
  /** Called if the container has failed with the new file, before the rollback. */
  readonly onFailure?: (failure: FileFailure) => void;
  /** Runs work that restarts the container, and lets other commands know that the restart is not a crash. */
  readonly announceRestart?: <T>(containerId: string, work: () => Promise<T>) => Promise<T>;
  /** Whether to keep the content out of errors. */
  readonly isSecret: boolean;
  /** Whether the container with this id has already received this content, according to the records. */
  readonly hasApplied: (containerId: string) => boolean;
  /** Returns the drain for the container with this id, if it is an instance of a service. */
  readonly drainOf?: (containerId: string) => RestartDrain | undefined;
  readonly signal: AbortSignal;
}

export interface FileFailure {
  /** The container and its files before the delivery. */
  readonly container: ContainerDetails;
  readonly found: readonly FileWithBackup[];
  readonly kind: Rejection['kind'];
  readonly error: unknown;
}

/**
 * The mode and owner that the user has specified. Missing values are taken from the existing file. A new file gets the
 * mode 0644 and belongs to the user that the container runs as, or to root if that user is specified by name.
 */
export type OwnershipOverrides = { readonly [Part in keyof Ownership]?: Ownership[Part] };
type Ownership = Pick<FileEntry, 'mode' | 'uid' | 'gid'>;

export interface ContainerOutcome {
  readonly containerId: string;
  /** False if the container already had these files and its program had been notified. */
  readonly isChanged: boolean;
  readonly warning: string | undefined;
}

/** The engine writes underneath these mounts without an error, where the program cannot see the file. */
const RUNTIME_MOUNT = /^\/(dev|proc|sys)\//;
const POLL_INTERVAL_MS = 100;
const REMOVAL_TIMEOUT_MS = 500;
const GONE_REASONS: readonly Reason[] = ['not-running', 'no-such-container'];
const isGone = (error: unknown): boolean => hasReason(error, ...GONE_REASONS);

/**
 * Delivers the files to a container, and is safe to repeat. If the delivery fails, the error's message says what
 * happened to the file.
 */
export async function deliverIntoContainer(engine: Engine, delivery: ContainerDelivery): Promise<ContainerOutcome> {
  const { signal, isServiceInstance } = delivery;
  const timeoutMs = isServiceInstance ? 0 : delivery.timeoutMs;
  const attempt = async (): Promise<ContainerOutcome | undefined> => {
    const container = await engine.findContainer(delivery.container);
    if (!container) return undefined;
    const hasCrashed = container.state === 'restarting' || (container.state === 'exited' && delivery.isStranded);
    const needsStart = hasCrashed && delivery.isCanary;
    if (container.state !== 'running' && !needsStart) return undefined;
    const adapted: ContainerDelivery = needsStart
      ? { ...delivery, after: { kind: 'restart' }, isOutOfService: true }
      : delivery;
    try {
      const delivered = await deliverToRunningContainer(engine, container, adapted);
      await listAsDelivered(engine, container, delivery);
      return delivered;
    } catch (error) {
      // The container exited before it was notified, or was removed. Another one may take over its name.
      if (isGone(error) || (await isRemoved(engine, container.id))) return undefined;
      throw error;
    }
  };
  const outcome = await retryUntil(attempt, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal });
  if (outcome) return outcome;
  const found = await engine.findContainer(delivery.container);
  const problem = describeContainerState(classifyContainer(found));
  throw new ZkdError('failure', `${problem}, and it did not start again within ${formatDurationMs(timeoutMs)}`, {
    details: { reason: 'gone' },
  });
}

/** Lists the files for a rollout, which replaces only the containers of `containers run`. */
export async function listAsDelivered(
  engine: Engine,
  { id, labels }: ContainerDetails,
  { paths, content, isServiceInstance }: ContainerDelivery,
): Promise<void> {
  const ofService = isServiceInstance ? { version: versionOf(content), at: new Date().toISOString() } : null;
  if (RUN_LABEL in labels) await addDeliveredPaths(engine, id, paths, ofService);
}

/** Whether the container is gone or being removed. The engine kills its processes before it reports the removal. */
async function isRemoved(engine: Engine, containerId: string): Promise<boolean> {
  const isBeingRemoved = async (): Promise<boolean> => {
    const container = await engine.findContainer(containerId);
    return !container || container.state === 'removing' || container.state === 'dead';
  };
  return waitUntil(isBeingRemoved, { timeoutMs: REMOVAL_TIMEOUT_MS, intervalMs: POLL_INTERVAL_MS });
}

/** Whether a delivery would leave the container as it is. Changes nothing. */
export async function isDelivered(engine: Engine, delivery: ContainerDelivery): Promise<boolean> {
  const container = await engine.findContainer(delivery.container);
  if (!container) return false;
  return (await compareFiles(engine, container, delivery)).isDone;
}

interface FileComparison {
  /** The existing files, in the order of the paths. */
  readonly found: readonly FileWithBackup[];
  readonly desired: readonly ContainerFile[];
  readonly areFilesCurrent: boolean;
  /** Whether an earlier delivery or its rollback was not completed. */
  readonly isUnfinished: boolean;
  /** Whether the container has the files, and its program was notified. */
  readonly isDone: boolean;
}

export async function compareFiles(
  engine: Engine,
  container: ContainerDetails,
  { paths, content, owner, hasApplied }: ContainerDelivery,
): Promise<FileComparison> {
  const hidden = paths.find((path) => RUNTIME_MOUNT.test(path));
  if (hidden !== undefined)
    throw new ZkdError('failure', `the engine cannot write to the file system of ${hidden}: use another folder`);
  const found = await Promise.all(paths.map((path) => readWithBackup(engine, container.id, path)));
  const desired = found.map(({ path, backup }) =>
    entryOf(path, content, { ...defaultOwnershipOf(container), ...backup }, owner),
  );
  const areFilesCurrent = found.every(({ current }, index) => isSameFile(current, desired[index]));
  const isUnfinished = found.some(({ unproven }) => unproven.length > 0);
  return {
    found,
    desired,
    areFilesCurrent,
    isUnfinished,
    isDone: areFilesCurrent && !isUnfinished && hasApplied(container.id),
  };
}

async function deliverToRunningContainer(
  engine: Engine,
  container: ContainerDetails,
  delivery: ContainerDelivery,
): Promise<ContainerOutcome> {
  const { id: containerId, name } = container;
  const comparison = await compareFiles(engine, container, delivery);
  const drain = delivery.drainOf?.(containerId);
  if (comparison.isDone) {
    // An interrupted run may have left the instance drained.
    await drain?.undrain();
    return { containerId, isChanged: false, warning: undefined };
  }
  const update = async (): Promise<string | undefined> => {
    if (delivery.after.kind === 'restart' && !delivery.isOutOfService) await drain?.drain();
    return replaceFiles(engine, container, { ...delivery, drain }, comparison);
  };
  const release = {
    description: `put ${name} back into service`,
    suggestions: [cmd`zkd containers undrain ${name}`],
    run: async () => drain?.release(),
  };
  const work = (): Promise<string | undefined> => withRollback(() => runUnderLease(engine, update), [release]);
  const announce = delivery.after.kind === 'restart' ? delivery.announceRestart : undefined;
  const warning = await (announce ? announce(containerId, work) : work());
  const warnings = [warning, ...(drain?.warnings ?? [])].filter((text) => text !== undefined);
  return { containerId, isChanged: true, warning: warnings.length > 0 ? warnings.join('; ') : undefined };
}

/** Writes the files, notifies the program, and waits until it works. Returns a warning, if there is one. */
async function replaceFiles(
  engine: Engine,
  container: ContainerDetails,
  delivery: ContainerDelivery & { readonly drain: RestartDrain | undefined },
  { found, desired, areFilesCurrent, isUnfinished }: FileComparison,
): Promise<string | undefined> {
  const { paths, content, after, timeoutMs, isSecret, signal } = delivery;
  const { id: containerId } = container;
  const version = versionOf(content);
  const hasBackups = !areFilesCurrent && after.kind !== 'nothing';
  const replacement: FileReplacement = { containerId, found, version, hasBackups };
  const backups = hasBackups ? found.map((file) => createBackupEntry(file, version)) : [];
  if (!areFilesCurrent) await writeOrRestore(engine, [...backups, ...desired], replacement);
  const waitUntilServing = async (): Promise<void> => {
    if (after.kind !== 'nothing' && (isUnfinished || delivery.isCanary || !delivery.isOutOfService))
      await waitUntilHealthy(engine, { container, wasRestarted: after.kind === 'restart' }, delivery);
    // The health checks of the load balancers may reject the new file, too.
    await delivery.drain?.undrain();
  };
  const notify = (): Promise<string | undefined> => notifyProgram(engine, container, after, { timeoutMs, isSecret });
  // A restart counts as a notification even if the container does not start again.
  let isNotified = after.kind === 'restart';
  let warning: string | undefined;
  let kind: FileFailure['kind'] = 'notification';
  try {
    warning = await (after.kind === 'command' ? detectCrash(engine, container, signal, notify) : notify());
    isNotified = true;
    kind = 'unhealthy';
    if (delivery.isServiceInstance) await detectExternalStop(engine, { containerId, signal }, waitUntilServing);
    else await waitUntilServing();
  } catch (error) {
    // The next container may reject the file, so a stopped one must not start with it. Its backup stays in any case.
    if (delivery.isUnverified && hasReason(error, 'not-running')) await restoreAfterExit(engine, replacement);
    if (!shouldRollBack(error, signal)) throw error;
    if (hasReason(error, 'unwell')) {
      isNotified = true;
      kind = 'unhealthy';
    }
    delivery.onFailure?.({ container, found, kind, error });
    const hadSameFiles = found.every(({ backup }, index) => isSameFile(backup, desired[index]));
    if (hadSameFiles)
      throw new ZkdError(
        'failure',
        `${messageOf(error)}; nothing was rolled back, because the container already had this file`,
        { cause: error },
      );
    const { summary, details } = await rollBack(engine, replacement, isNotified ? after : undefined);
    throw new ZkdError('failure', `${messageOf(error)}; ${summary}`, { cause: error, details });
  }
  if (isUnfinished || hasBackups) await removeBackups(engine, containerId, paths);
  return warning;
}

/** Whether the error may have been caused by the new file. False for an outage, a missing container, or an abort. */
function shouldRollBack(error: unknown, signal: AbortSignal): boolean {
  if (hasCode(error, 'zookeeper-unavailable') || hasReason(error, 'unreachable', 'lease-lost') || isGone(error))
    return false;
  // After an abort, a failure with another cause is still rolled back.
  const isAbort = signal.aborted && error === signal.reason;
  return !isAbort;
}

function entryOf(path: string, content: Buffer, defaults: Ownership, overrides: OwnershipOverrides): ContainerFile {
  return {
    path,
    content,
    mode: overrides.mode ?? defaults.mode,
    uid: overrides.uid ?? defaults.uid,
    gid: overrides.gid ?? defaults.gid,
  };
}

/** Returns the mode and owner for a new file. A user name falls back to root, as the engine needs numeric ids. */
function defaultOwnershipOf({ user }: ContainerDetails): Ownership {
  const [, uid = '0', gid = uid] = /^(\d+)(?::(\d+))?$/.exec(user) ?? [];
  return { mode: 0o644, uid: Number(uid), gid: Number(gid) };
}

/** Writes the files in the given order, so backups must come first. Restores the old files if that fails. */
export async function writeOrRestore(
  engine: Engine,
  files: readonly FileEntry[],
  replacement: FileReplacement,
): Promise<void> {
  try {
    await engine.writeFiles(replacement.containerId, files);
  } catch (error) {
    if (isGone(error) || hasReason(error, 'unreachable', 'lease-lost')) throw error;
    const message = messageOf(error);
    const reason = WRITE_FAILURES.find(([text]) => text.test(message))?.[1] ?? message;
    // The engine removes the old file before it writes the new one, so a full disk can leave neither.
    const problem = await undoFailedWrite(engine, replacement);
    if (!problem) throw new ZkdError('failure', reason, { cause: error });
    throw new ZkdError('failure', `${reason}; ${problem.summary}`, { cause: error, details: problem.details });
  }
}

/** Patterns for Docker's write errors, each with zkd's explanation. */
const WRITE_FAILURES: readonly (readonly [RegExp, string])[] = [
  [/read-only/i, 'the file system at that path is read-only: mount a writable volume'],
  [/device or resource busy/i, 'the file is a mount point and cannot be replaced: mount its folder instead'],
  [/cannot overwrite directory/i, 'a folder with that name exists'],
  [/could not find the file|no such file/i, 'the parent folder does not exist'],
];
