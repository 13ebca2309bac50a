/**
 * Restores a container's files after a failed delivery. If the rollback itself fails, the failure is reported and the
 * backups are kept, so that the next delivery can use them.
 */
import type { Engine } from '../../../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { parseStoredObject } from '../../../runtime/stored-format.js';
import { notifyProgram, type AfterDelivery } from './after-delivery.js';
import { writeAtomically } from './atomic-write.js';
import {
  createBackupEntry,
  backupPathOf,
  readWithBackup,
  isSameFile,
  removeBackups,
  removeFilesInContainer,
  type FileWithBackup,
} from './backup.js';
import { versionOf } from './delivery-source.js';

export interface FileReplacement {
  readonly containerId: string;
  /** The files as they were before the delivery. */
  readonly found: readonly FileWithBackup[];
  /** The version of the new content. */
  readonly version: string;
  /** Whether the backups list that version. They do so until a delivery of it is completed. */
  readonly hasBackups?: boolean;
}

export interface FailedDeliveryRollback {
  readonly error: string;
  /** The paths of the backups that remain in the container. */
  readonly backups: readonly string[];
}

/** The text and details that a rollback adds to the error of the delivery. */
export interface RollbackReport {
  readonly summary: string;
  readonly details: { readonly failedRollback?: FailedDeliveryRollback };
}

const NOTIFY_TIMEOUT_MS = 10_000;

export const failedRollbackOf = (error: ZkdError | null): FailedDeliveryRollback | undefined =>
  error?.details['failedRollback'] as FailedDeliveryRollback | undefined;

/** Restores the old files. If the program was notified of the new ones, that notification (`notified`) is repeated. */
export async function rollBack(
  engine: Engine,
  replacement: FileReplacement,
  notified: AfterDelivery | undefined,
): Promise<RollbackReport> {
  const { containerId, found } = replacement;
  const isReplaced = await wasReplaced(engine, replacement);
  if (isReplaced)
    return { summary: 'nothing was rolled back, because another process has replaced the file', details: {} };
  const restoreError = await restoreOldFiles(engine, replacement);
  if (restoreError !== undefined) return reportFailure(engine, replacement, restoreError);
  const removeError = await removeNewFiles(engine, replacement);
  const wasStopped = notified !== undefined && (await hasExited(engine, containerId));
  const notifyError = notified && (await notifyAgain(engine, containerId, notified));
  const errors = [removeError, notifyError].filter((error) => error !== undefined);
  const hasOldFile = found.some(({ backup }) => backup);
  const undone = hasOldFile ? 'the old file was restored' : 'the new file was removed';
  if (errors.length > 0) {
    const failure = await reportFailure(engine, replacement, errors.join(', and '));
    const isUndone = hasOldFile || removeError === undefined;
    return isUndone ? { ...failure, summary: `${undone}, but ${failure.summary}` } : failure;
  }
  const summary = wasStopped ? `${undone}, and the container was started again` : undone;
  const cleanupError = await discardBackups(engine, replacement);
  return { summary: cleanupError === undefined ? summary : `${summary}, but ${cleanupError}`, details: {} };
}

async function hasExited(engine: Engine, containerId: string): Promise<boolean> {
  const container = await engine.findContainer(containerId).catch(ignoreError('The notification reports the error'));
  return container?.state === 'exited';
}

/** Restores the old files of a container that has exited, which reads them at its next start. The backups remain. */
export async function restoreAfterExit(engine: Engine, replacement: FileReplacement): Promise<void> {
  if (!(await wasReplaced(engine, replacement))) await restoreOldFiles(engine, replacement);
}

/** Whether another process has written one of the files since this delivery did, or has completed the delivery. */
async function wasReplaced(
  engine: Engine,
  { containerId, found, version, hasBackups }: FileReplacement,
): Promise<boolean> {
  const isReplaced = async ({ path, backup }: FileWithBackup): Promise<boolean> => {
    const { current, unproven } = await readWithBackup(engine, containerId, path);
    if (!current || isSameFile(current, backup)) return false;
    const isCompleted = hasBackups === true && !unproven.includes(version);
    return isCompleted || versionOf(current.content) !== version;
  };
  const results = await Promise.all(found.map(isReplaced)).catch(
    ignoreError('The rollback reads the files too, and reports the error', { fallback: [] }),
  );
  return results.some(Boolean);
}

/** Restores the old files after the new ones could not be written. Returns undefined if nothing went wrong. */
export async function undoFailedWrite(
  engine: Engine,
  replacement: FileReplacement,
): Promise<RollbackReport | undefined> {
  const error = (await restoreOldFiles(engine, replacement)) ?? (await removeNewFiles(engine, replacement));
  if (error !== undefined) return reportFailure(engine, replacement, error);
  // The program may still use the file of an earlier, unfinished delivery. Only the backup records that.
  if (replacement.found.some(({ unproven }) => unproven.length > 0)) return undefined;
  const cleanupError = await discardBackups(engine, replacement);
  return cleanupError === undefined ? undefined : { summary: cleanupError, details: {} };
}

/** Runs a step. Returns a description of its failure, or undefined if it succeeds. Rejects without the lease. */
async function describeFailure(problem: string, work: () => Promise<void>): Promise<string | undefined> {
  try {
    await work();
    return undefined;
  } catch (error) {
    if (hasReason(error, 'lease-lost')) throw error;
    return `${problem}: ${messageOf(error)}`;
  }
}

/**
 * Writes the old files back. Files that are still intact are skipped: on a read-only file system the delivery has
 * changed nothing, and writing them again would fail.
 */
function restoreOldFiles(engine: Engine, { containerId, found }: FileReplacement): Promise<string | undefined> {
  return describeFailure('the old file could not be restored', async () => {
    for (const { path, backup } of found) {
      if (!backup || isSameFile(await engine.readEntry(containerId, path), backup)) continue;
      await writeAtomically(engine, containerId, [backup]);
    }
  });
}

/** Removes the files that did not exist before the delivery. */
function removeNewFiles(engine: Engine, { containerId, found }: FileReplacement): Promise<string | undefined> {
  return describeFailure('the new file could not be removed', async () => {
    const added = found.filter(({ backup }) => !backup).map(({ path }) => path);
    const written = await findExisting(engine, containerId, added);
    if (written.length === 0 || (await removeFilesInContainer(engine, containerId, written))) return;
    throw new ZkdError('failure', '"rm" failed in the container');
  });
}

function notifyAgain(engine: Engine, containerId: string, after: AfterDelivery): Promise<string | undefined> {
  // A container that is being restarted by its policy needs no notification: its program reads the file at startup.
  const notify = async (): Promise<void> => {
    const container = await engine.findContainer(containerId);
    if (!container || container.state === 'restarting') return;
    if (container.state === 'exited') await engine.startContainer(containerId);
    else await notifyProgram(engine, container, after, { timeoutMs: NOTIFY_TIMEOUT_MS, isSecret: true });
  };
  return describeFailure('the program could not be notified again', async () => {
    try {
      await notify();
    } catch (error) {
      // The new file may have just caused the program to exit.
      if (!hasReason(error, 'not-running')) throw error;
      await notify();
    }
  });
}

function discardBackups(engine: Engine, { containerId, found }: FileReplacement): Promise<string | undefined> {
  return describeFailure('the backup could not be removed', async () => {
    for (const { path } of found)
      if (await engine.readEntry(containerId, backupPathOf(path))) await removeBackups(engine, containerId, [path]);
  });
}

async function findExisting(engine: Engine, containerId: string, paths: readonly string[]): Promise<string[]> {
  const entries = await Promise.all(paths.map((path) => engine.readEntry(containerId, path)));
  return paths.filter((_, index) => entries[index] !== undefined);
}

async function reportFailure(engine: Engine, replacement: FileReplacement, error: string): Promise<RollbackReport> {
  const backups: string[] = [];
  const notes = [`the rollback failed: ${error}`];
  for (const file of replacement.found) {
    const backup = backupPathOf(file.path);
    const problem = await describeFailure(`the backup "${backup}" could not be verified`, () =>
      keepBackup(engine, replacement, file),
    );
    if (problem === undefined) backups.push(backup);
    notes.push(problem ?? `the backup is kept in "${backup}"`);
  }
  return { summary: notes.join('; '), details: { failedRollback: { error, backups } } };
}

/** Makes sure that the file has a backup, and that the next delivery uses it. */
async function keepBackup(
  engine: Engine,
  { containerId, version }: FileReplacement,
  file: FileWithBackup,
): Promise<void> {
  const { path, current, unproven } = await readWithBackup(engine, containerId, file.path);
  if (unproven.length > 0) return;
  const saved = await engine.readEntry(containerId, backupPathOf(path));
  if (!saved || parseStoredObject(saved.content) === undefined) {
    // A delivery that notifies no program starts without a backup.
    await engine.writeFiles(containerId, [createBackupEntry(file, current ? versionOf(current.content) : version)]);
    return;
  }
  // The next delivery would mistake a partly written file for a manual edit, and ignore the backup. The backup is not
  // rewritten, because it could be lost on a full disk.
  if (await removeFilesInContainer(engine, containerId, [path])) return;
  throw new ZkdError('failure', `"${path}" is incomplete and must be removed before the next delivery`);
}
