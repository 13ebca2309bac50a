/**
 * Keeps a backup of the file that a delivery replaces, until the new one is known to be good. It is stored in the same
 * folder of the container as `.NAME.zkd-before`, readable by root only. If zkd is killed during a delivery, the next
 * one can still restore the old file.
 */
import { posix } from 'node:path';
import type { Engine, FileEntry } from '../../engine/index.js';
import { newerFormatError, parseStoredObject } from '../../runtime/stored-format.js';
import { versionOf } from './delivery-source.js';

export type ContainerFile = FileEntry & { readonly content: Buffer };

export interface FoundFile {
  readonly path: string;
  readonly now: ContainerFile | undefined;
  /** The file to restore after a failure: the existing one, or the backup if the last delivery was not completed. */
  readonly backup: ContainerFile | undefined;
  /** Versions delivered since the backup that are not known to be good; empty if the last delivery was completed. */
  readonly unproven: readonly string[];
  /** The whole content of the backup file, to preserve fields of a newer zkd. */
  readonly kept?: object;
}

/** Version of the backup format. */
const VERSION = 1;

interface Kept extends Pick<FoundFile, 'unproven'> {
  /** With its content in base64; null if there was no file. */
  readonly file: (Omit<ContainerFile, 'content'> & { readonly content: string }) | null;
  /** Version of the backup format. */
  readonly version?: number;
}

/** Returns the path of a file's backup. */
export const backupPathOf = (path: string): string =>
  posix.join(posix.dirname(path), `.${posix.basename(path)}.zkd-before`);

export const isSameFile = (one: ContainerFile | undefined, other: ContainerFile | undefined): boolean =>
  one !== undefined &&
  other !== undefined &&
  one.content.equals(other.content) &&
  one.mode === other.mode &&
  one.uid === other.uid &&
  one.gid === other.gid;

/** Rejects with `refused` if a newer zkd wrote the backup, because then it is not known which file to restore. */
export async function findWithBackup(engine: Engine, containerId: string, path: string): Promise<FoundFile> {
  const [now, beside] = await Promise.all(
    [path, backupPathOf(path)].map((each) => engine.readEntry(containerId, each)),
  );
  const kept = beside && parseKept(beside);
  if (!kept) return { path, now, backup: now, unproven: [] };
  const before = kept.file ? { ...kept.file, path, content: Buffer.from(kept.file.content, 'base64') } : undefined;
  // After an incomplete rollback the old file may be back, while the program still uses the new one.
  const isKnown = !now || kept.unproven.includes(versionOf(now.content)) || isSameFile(now, before);
  // Somebody else has replaced the file since the backup.
  if (!isKnown) return { path, now, backup: now, unproven: [] };
  return { path, now, backup: before, unproven: kept.unproven, kept };
}

/** Returns the backup, which must be written before the new file with this version. */
export function backupFile({ path, backup: before, unproven, kept: last }: FoundFile, version: string): FileEntry {
  const file = before ? { ...before, content: before.content.toString('base64') } : null;
  const kept: Kept = { ...last, version: VERSION, unproven: [...unproven, version], file };
  return { path: backupPathOf(path), content: JSON.stringify(kept), mode: 0o600, uid: 0, gid: 0 };
}

/** Removes the backups after a completed delivery. In a container without `rm`, empty files remain. */
export async function removeBackups(engine: Engine, containerId: string, paths: readonly string[]): Promise<void> {
  const kept = paths.map(backupPathOf);
  if (await removeInside(engine, containerId, kept)) return;
  await engine.writeFiles(
    containerId,
    kept.map((path) => ({ path, content: '', mode: 0o600, uid: 0, gid: 0 })),
  );
}

/** Removes files with a program in the container, because the engine cannot do it. */
export async function removeInside(engine: Engine, containerId: string, paths: readonly string[]): Promise<boolean> {
  try {
    return (await engine.exec(containerId, { command: ['rm', '-f', ...paths], user: '0' })).exitCode === 0;
  } catch {
    return false;
  }
}

function parseKept({ path, content, uid }: ContainerFile): Kept | undefined {
  // Trusts only a backup owned by root, because its content is restored with root's permissions.
  if (uid !== 0 || content.length === 0) return undefined;
  const kept = (parseStoredObject(content) ?? {}) as Partial<Kept>;
  const newer = newerFormatError(`File "${path}"`, { version: kept.version, known: VERSION }, { path });
  if (newer) throw newer;
  return Array.isArray(kept.unproven) && kept.file !== undefined ? (kept as Kept) : undefined;
}
