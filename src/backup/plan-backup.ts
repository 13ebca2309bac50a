/** Plans `cluster backup`: chooses the file, the members to copy, and the older backups to remove. */
import { mkdir, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { ActionContext } from '../action-context.js';
import { checkBackupSources, findBackupMembers, type BackupSources } from '../cluster/index.js';
import { messageOf, ZkdError } from '../errors.js';
import type { ChangePlan } from '../runtime/change.js';
import { checkCreatable } from '../runtime/check-writable.js';
import { ignoreError } from '../runtime/ignore-error.js';
import { backupName, checkBackupFile, writeBackupFile } from './backup-file.js';
import { backUpSources, previewManifest, type BackupRequest, type BackupWriter } from './backup.js';
import type { BackupManifest } from './formats/manifest.js';
import {
  applyRetention,
  findBackupToSetAside,
  planRetention,
  setBackupAside,
  type KeptBackup,
  type Retention,
} from './retention.js';

const NO_RETENTION: Retention = { removed: [], kept: [] };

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
  /** Older backups that are exempt from removal, because they may have data that the ensemble has lost. */
  readonly kept: readonly KeptBackup[];
}

/** Plans a backup without writing anything. Rejects with `usage` if the folder cannot be created. */
export async function planBackup(options: BackupOptions, context: BackupContext): Promise<ChangePlan<BackupOutcome>> {
  const { name, verify, folder, keep } = options;
  if (folder !== undefined) await checkCreatable(folder).catch((error: unknown) => rejectFolder(folder, error));
  const file = options.file === undefined ? resolve(folder ?? '.', backupName(name, new Date())) : options.file;
  const createdAt = new Date().toISOString();
  const sources = await checkBackupSources(await findBackupMembers(context.engine, name, context), context);
  const expected = previewManifest(sources);
  const replaced = file === null ? undefined : await findBackupToSetAside(file, expected);
  const setAside = replaced ? [replaced] : [];
  const hasLimit = file !== null && keep !== undefined;
  return {
    async preview() {
      if (file !== null && folder === undefined) await checkBackupFile(file);
      const { removed, kept } = hasLimit
        ? await planRetention({ file, backup: expected, keep }, context.signal)
        : NO_RETENTION;
      return { file, sizeBytes: 0, backup: expected, removed, kept: [...setAside, ...kept] };
    },
    async apply() {
      if (folder !== undefined) await createFolder(folder);
      if (file !== null && replaced) await setBackupAside(file, replaced.file);
      const written = writeBackup(file, { name, verify, createdAt }, sources, context);
      const [{ sizeBytes, backup }] = await Promise.all([written, sources.recordProgress()]);
      const { removed, kept } = hasLimit ? await applyRetention({ file, backup, keep }, context.signal) : NO_RETENTION;
      return { file, sizeBytes, backup, removed, kept: [...setAside, ...kept] };
    },
  };
}

async function writeBackup(
  file: string | null,
  request: BackupRequest & { readonly createdAt: string },
  sources: BackupSources,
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
  const { manifest } = await backUpSources({ ...request, isRepeatable }, sources, write, context);
  return { sizeBytes, backup: manifest };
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
