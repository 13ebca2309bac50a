/** Plans `cluster backup`: chooses the file, the members to copy, and the older backups to remove. */
import { mkdir, rm, stat } from 'node:fs/promises';
import { basename, resolve } from 'node:path';
import type { ActionContext } from '../action-context.js';
import { findBackupMembers } from '../cluster/index.js';
import { messageOf, ZkdError } from '../errors.js';
import type { ChangePlan } from '../runtime/change.js';
import { checkCreatable } from '../runtime/check-writable.js';
import { ignoreError } from '../runtime/ignore-error.js';
import { backupName, checkBackupFile, findBackupsToRemove, writeBackupFile } from './backup-file.js';
import { backUp, previewManifest, type BackupRequest, type BackupWriter } from './backup.js';
import type { BackupManifest } from './formats/manifest.js';

interface BackupOptions extends Pick<BackupRequest, 'name' | 'verify'> {
  /** The file to write. Null selects stdout, and undefined generates a name from the ensemble and the time. */
  readonly file: string | null | undefined;
  /** The folder for a generated name. It is created if necessary. */
  readonly folder: string | undefined;
  /** The number of the ensemble's backups to keep in the folder. Undefined keeps all. */
  readonly keep: number | undefined;
}

interface BackupContext extends ActionContext {
  /** Resolves to false if the reader has closed stdout. */
  readonly writeStdout: (chunk: Uint8Array) => Promise<boolean>;
}

export interface BackupOutcome {
  /** The backup file, or null if the backup was written to stdout. */
  readonly file: string | null;
  readonly sizeBytes: number;
  /** The manifest. In a dry run it lists no files. */
  readonly backup: BackupManifest;
  /** Names of older backups that were removed, or would be. */
  readonly removed: readonly string[];
}

/** Plans a backup without writing anything. Rejects with `usage` if the folder cannot be created. */
export async function planBackup(options: BackupOptions, context: BackupContext): Promise<ChangePlan<BackupOutcome>> {
  const { name, verify, folder } = options;
  if (folder !== undefined) await checkCreatable(folder).catch((error: unknown) => rejectFolder(folder, error));
  const file = options.file === undefined ? resolve(folder ?? '.', backupName(name, new Date())) : options.file;
  const removed = await findExpiredBackups(file, options);
  const members = await findBackupMembers(context.engine, name, context);
  return {
    async preview() {
      if (file !== null && folder === undefined) await checkBackupFile(file);
      return { file, sizeBytes: 0, backup: previewManifest(members[0]), removed };
    },
    async apply() {
      if (folder !== undefined) await createFolder(folder);
      const written = await writeBackup(file, { name, verify, members }, context);
      for (const expired of removed) await rm(resolve(folder ?? '.', expired), { force: true });
      return { file, ...written, removed };
    },
  };
}

/** Returns the names of the backups that exceed `keep` once the new file exists. */
async function findExpiredBackups(file: string | null, { name, folder, keep }: BackupOptions): Promise<string[]> {
  if (file === null || folder === undefined || keep === undefined) return [];
  return findBackupsToRemove(folder, name, keep, basename(file));
}

async function writeBackup(
  file: string | null,
  request: BackupRequest,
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
  const backup = await backUp({ ...request, isRepeatable }, write, context);
  return { sizeBytes, backup };
}

/** Returns false for stdout, a pipe or a device, because data that was written there cannot be replaced. */
async function canWriteAgain(file: string | null): Promise<boolean> {
  if (file === null) return false;
  const existing = await stat(file).catch(ignoreError('The backup file may not exist yet'));
  return existing?.isFile() ?? true;
}

async function createFolder(folder: string): Promise<void> {
  await mkdir(folder, { recursive: true, mode: 0o700 }).catch((error: unknown) => rejectFolder(folder, error));
}

function rejectFolder(folder: string, error: unknown): never {
  throw new ZkdError('usage', `Folder "${folder}" cannot be created: ${messageOf(error)}`, { cause: error });
}
