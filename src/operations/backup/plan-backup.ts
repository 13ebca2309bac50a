/** Plans `cluster backup`: chooses the file, and the older backups to remove. */
import { stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { messageOf, ZkdError } from '../../errors.js';
import type { ChangePlan } from '../../runtime/change.js';
import { checkCreatable } from '../../runtime/check-writable.js';
import { createIgnoredFolder } from '../../runtime/folders.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { backupName, checkBackupFile, unconfirmedBackupName, writeBackupFile } from './backup-file.js';
import type { BackupSubject, PreparedBackup } from './backup-subject.js';
import type { BackupWriter, CopyRequest } from './copy-server.js';
import type { BackupManifest } from '../data/index.js';
import {
  applyRetention,
  findBackupToSetAside,
  planRetention,
  setBackupAside,
  type KeptBackup,
  type Retention,
} from './retention.js';

const NO_RETENTION: Retention = { removed: [], kept: [] };

interface BackupOptions {
  readonly subject: BackupSubject;
  /** The file to write. Null selects stdout, and undefined generates a name from the subject and the time. */
  readonly file: string | null | undefined;
  /** The folder for a generated name. It is created if necessary. */
  readonly folder: string | undefined;
  /** The number of the ensemble's backups to keep in the folder. Undefined keeps all. */
  readonly keep: number | undefined;
}

interface BackupContext extends Pick<CopyRequest, 'onUnfinishedCheck'> {
  readonly signal: AbortSignal;
  /** Resolves to false if the reader has closed stdout. */
  readonly writeStdout: (chunk: Uint8Array) => Promise<boolean>;
}

export interface BackupOutcome extends Pick<Retention, 'suspectedLoss'> {
  /** The backup file, or null if the backup was written to stdout. */
  readonly file: string | null;
  readonly sizeBytes: number;
  /** The manifest. In a dry run it lists no files. */
  readonly backup: BackupManifest;
  /** Names of older backups that were removed, or would be. */
  readonly removed: readonly string[];
  /** Older backups that are exempt from removal, because they may have data that the ensemble has lost. */
  readonly kept: readonly KeptBackup[];
}

/** Plans a backup without writing anything. Rejects with `usage` if the folder cannot be created. */
export async function planBackup(options: BackupOptions, context: BackupContext): Promise<ChangePlan<BackupOutcome>> {
  const { subject, folder, keep } = options;
  const { series } = subject;
  if (folder !== undefined) await checkCreatable(folder).catch((error: unknown) => rejectFolder(folder, error));
  const startedAt = new Date();
  const createdAt = startedAt.toISOString();
  const prepared = await subject.prepare();
  const { expected, isUnconfirmed = false } = prepared;
  const name = isUnconfirmed ? unconfirmedBackupName(series, startedAt) : backupName(series, startedAt);
  const file = options.file === undefined ? resolve(folder ?? '.', name) : options.file;
  if (file !== null && isUnconfirmed) await rejectExistingFile(file);
  const replaced = file !== null && expected ? await findBackupToSetAside(file, expected, context.signal) : undefined;
  const setAside = replaced ? [replaced] : [];
  const hasLimit = file !== null && keep !== undefined && !isUnconfirmed;
  return {
    async preview() {
      if (file !== null && folder === undefined) await checkBackupFile(file);
      const { backup, isLoaded } = await prepared.preview();
      const { removed, kept, suspectedLoss } = hasLimit
        ? await planRetention({ file, series, backup, isLoaded, keep }, context.signal)
        : NO_RETENTION;
      return { file, sizeBytes: 0, backup, removed, kept: [...setAside, ...kept], suspectedLoss };
    },
    async apply() {
      if (folder !== undefined) await createFolder(folder);
      if (file !== null && replaced) await setBackupAside(file, replaced.file, context.signal);
      const { sizeBytes, backup } = await writeBackup(file, createdAt, prepared, context);
      const isLoaded = backup.znodes !== null;
      const { removed, kept, suspectedLoss } = hasLimit
        ? await applyRetention({ file, series, backup, isLoaded, keep }, context.signal)
        : NO_RETENTION;
      return { file, sizeBytes, backup, removed, kept: [...setAside, ...kept], suspectedLoss };
    },
  };
}

async function rejectExistingFile(file: string): Promise<void> {
  const existing = await stat(file).catch(ignoreError('The backup file may not exist yet'));
  if (!existing?.isFile() || existing.size === 0) return;
  throw new ZkdError('refused', `An unconfirmed backup does not replace "${file}", which may have more data`, {
    suggestions: ['Run the same command with another FILE'],
  });
}

async function writeBackup(
  file: string | null,
  createdAt: string,
  prepared: PreparedBackup,
  context: BackupContext,
): Promise<Pick<BackupOutcome, 'sizeBytes' | 'backup'>> {
  let sizeBytes = 0;
  const write: BackupWriter = async (bytes) => {
    if (file !== null) {
      sizeBytes = await writeBackupFile(file, bytes);
      return;
    }
    for await (const chunk of bytes) {
      sizeBytes += chunk.length;
      const isWritten = await context.writeStdout(chunk);
      if (!isWritten) throw new ZkdError('failure', 'The backup is incomplete: the reader has closed stdout');
    }
  };
  const isRepeatable = await canWriteAgain(file);
  const backup = await prepared.backUp({
    createdAt,
    write,
    isRepeatable,
    onUnfinishedCheck: context.onUnfinishedCheck,
  });
  return { sizeBytes, backup };
}

/** Returns false for stdout, a pipe or a device, because data that was written there cannot be replaced. */
async function canWriteAgain(file: string | null): Promise<boolean> {
  if (file === null) return false;
  const existing = await stat(file).catch(ignoreError('The backup file may not exist yet'));
  return existing?.isFile() ?? true;
}

async function createFolder(folder: string): Promise<void> {
  await createIgnoredFolder(folder).catch((error: unknown) => rejectFolder(folder, error));
}

function rejectFolder(folder: string, error: unknown): never {
  throw new ZkdError('usage', `Folder "${folder}" cannot be created: ${messageOf(error)}`, { cause: error });
}
