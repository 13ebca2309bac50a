/**
 * Keeps a backup of the file that a delivery replaces, until the new file is known to work. The backup is stored in the
 * same folder of the container as `.NAME.zkd-before`, readable by root only. If zkd is killed during a delivery, the
 * next delivery can still restore the old file.
 */
import { posix } from 'node:path';
import type { Engine, FileEntry } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { newerFormatError, parseStoredObject } from '../../../runtime/stored-format.js';
import { versionOf } from './delivery-source.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';

export type ContainerFile = FileEntry & { readonly content: Buffer };

export interface FileWithBackup {
  readonly path: string;
  readonly current: ContainerFile | undefined;
  /** The file to restore after a failure: the existing one, or the backup if the last delivery was not completed. */
  readonly backup: ContainerFile | undefined;
  /** Versions delivered since the backup that are not known to be good; empty if the last delivery was completed. */
  readonly unproven: readonly string[];
  /** The parsed backup file, which is kept to preserve fields written by a newer zkd. */
  readonly stored?: object;
}

/** Version of the backup format. */
const FORMAT_VERSION = 1;

interface StoredBackup extends Pick<FileWithBackup, 'unproven'> {
  /** The original file with its content in base64, or null if there was no file. */
  readonly file: (Omit<ContainerFile, 'content'> & { readonly content: string }) | null;
  /** Version of the backup format. */
  readonly version?: number;
}

/** Returns the path of a file's backup. */
export const backupPathOf = (path: string): string =>
  posix.join(posix.dirname(path), `.${posix.basename(path)}.zkd-before`);

export const isSameFile = (a: ContainerFile | undefined, b: ContainerFile | undefined): boolean =>
  a !== undefined &&
  b !== undefined &&
  a.content.equals(b.content) &&
  a.mode === b.mode &&
  a.uid === b.uid &&
  a.gid === b.gid;

/**
 * Reads a file in a container together with its backup. Rejects with `refused` if a newer zkd wrote the backup, because
 * the file to restore is then unknown.
 */
export async function readWithBackup(engine: Engine, containerId: string, path: string): Promise<FileWithBackup> {
  const [current, backupEntry] = await Promise.all([
    engine.readEntry(containerId, path),
    engine.readEntry(containerId, backupPathOf(path)),
  ]);
  const stored = backupEntry && parseBackup(backupEntry);
  if (!stored) return { path, current, backup: current, unproven: [] };
  const before = stored.file
    ? { ...stored.file, path, content: Buffer.from(stored.file.content, 'base64') }
    : undefined;
  // After an incomplete rollback the old file may be back, while the program still uses the new one.
  const isKnown = !current || stored.unproven.includes(versionOf(current.content)) || isSameFile(current, before);
  // The backup is obsolete if someone else has replaced the file since.
  if (!isKnown) return { path, current, backup: current, unproven: [] };
  return { path, current, backup: before, unproven: stored.unproven, stored };
}

/** Returns the backup file for a delivery of `version`. It must be written before the new file. */
export function createBackupEntry(
  { path, backup: before, unproven, stored: previous }: FileWithBackup,
  version: string,
): FileEntry {
  const file = before ? { ...before, content: before.content.toString('base64') } : null;
  const stored: StoredBackup = { ...previous, version: FORMAT_VERSION, unproven: [...unproven, version], file };
  return { path: backupPathOf(path), content: JSON.stringify(stored), mode: 0o600, uid: 0, gid: 0 };
}

/** Removes the backups after a completed delivery. In a container without `rm`, empty files remain. */
export async function removeBackups(engine: Engine, containerId: string, paths: readonly string[]): Promise<void> {
  const backupPaths = paths.map(backupPathOf);
  if (await removeFilesInContainer(engine, containerId, backupPaths)) return;
  await engine.writeFiles(
    containerId,
    backupPaths.map((path) => ({ path, content: '', mode: 0o600, uid: 0, gid: 0 })),
  );
}

/** Removes files by running `rm` in the container, because the engine has no API for it. Returns whether it worked. */
export async function removeFilesInContainer(
  engine: Engine,
  containerId: string,
  paths: readonly string[],
): Promise<boolean> {
  try {
    return (await engine.exec(containerId, { command: ['rm', '-f', ...paths], user: '0' })).exitCode === 0;
  } catch (error) {
    if (hasReason(error, 'lease-lost')) throw error;
    logIgnoredError('The caller handles files that could not be removed', error);
    return false;
  }
}

function parseBackup({ path, content, uid }: ContainerFile): StoredBackup | undefined {
  // Only a backup owned by root is trusted, because its content is restored with root's permissions.
  if (uid !== 0 || content.length === 0) return undefined;
  const stored = (parseStoredObject(content) ?? {}) as Partial<StoredBackup>;
  const newer = newerFormatError(`File "${path}"`, { version: stored.version, known: FORMAT_VERSION }, { path });
  if (newer) throw newer;
  return Array.isArray(stored.unproven) && stored.file !== undefined ? (stored as StoredBackup) : undefined;
}
