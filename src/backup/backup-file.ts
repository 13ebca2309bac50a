/** Writes backups to files, and finds old ones. */
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, realpath, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { messageOf, ZkdError } from '../errors.js';
import { isFolderError, replaceFile } from '../runtime/replace-file.js';
import type { Bytes } from '../runtime/streams/tar.js';
import { checkWritable } from '../runtime/check-writable.js';
import { ignoreError } from '../runtime/ignore-error.js';

const EXTENSION = '.tar.gz';
/** An unfinished file that has not been modified for this long belongs to a process that has exited. */
const ABANDONED_AFTER_MS = 3600_000;
/** The end of the name of an unfinished file. */
const PART_SUFFIX = /\.[0-9a-f]{8}\.part$/;

/** Returns the name of a new backup, such as `zk-20261223T031500Z.tar.gz`. The names sort by time. */
export const backupName = (cluster: string, time: Date): string =>
  `${cluster}-${time.toISOString().replace(/[-:]|\.\d+/g, '')}${EXTENSION}`;

/** Writes a backup to a file, which appears only when it is complete. Returns its size in bytes. */
export async function writeBackupFile(file: string, bytes: Bytes): Promise<number> {
  await removeAbandonedParts(await resolveLinks(file));
  const temporaryPathOf = (target: string): string => `${target}.${randomBytes(4).toString('hex')}.part`;
  return replaceFile(
    file,
    { temporaryPathOf, toWriteError: (error) => unwritableError(file, error) },
    async (write) => {
      let sizeBytes = 0;
      for await (const chunk of bytes) {
        sizeBytes += chunk.length;
        await write(chunk);
      }
      return sizeBytes;
    },
  );
}

function resolveLinks(file: string): Promise<string> {
  return realpath(file).catch(ignoreError('The backup file may not exist yet', { fallback: file }));
}

/**
 * Removes the unfinished files that killed processes have left. This covers the files of this backup, and of backups
 * whose names differ from its name only in digits.
 */
async function removeAbandonedParts(file: string): Promise<void> {
  const folder = dirname(file);
  const nameWithoutDigits = basename(file).replace(/\d/g, '');
  const names = await readdir(folder).catch(
    ignoreError('Writing the backup reports an unusable folder', { fallback: [] }),
  );
  const parts = names.filter(
    (name) => PART_SUFFIX.test(name) && name.replace(PART_SUFFIX, '').replace(/\d/g, '') === nameWithoutDigits,
  );
  for (const name of parts) {
    const stats = await stat(join(folder, name)).catch(ignoreError('Another process may have removed the file'));
    const modifiedAtMs = stats?.mtimeMs ?? Date.now();
    if (Date.now() - modifiedAtMs > ABANDONED_AFTER_MS) await rm(join(folder, name), { force: true });
  }
}

/**
 * Returns the names of an ensemble's backups in a folder, except the newest `keep`. `newest` is the backup that is
 * about to be written. Names with a later time than that come from a wrong clock, so they count as the oldest.
 */
export async function findBackupsToRemove(
  folder: string,
  cluster: string,
  keep: number,
  newest: string,
): Promise<string[]> {
  const belongsToCluster = (name: string): boolean =>
    name.startsWith(`${cluster}-`) && /^\d{8}T\d{6}Z\.tar\.gz$/.test(name.slice(cluster.length + 1));
  const entries = existsSync(folder) ? await readdir(folder) : [];
  const names = entries.filter(belongsToCluster).sort().reverse();
  const older = names.filter((name) => name < newest);
  const misdated = names.filter((name) => name > newest);
  return [newest, ...older, ...misdated].slice(keep);
}

/** Rejects like {@link writeBackupFile} if the file cannot be written, but writes nothing. */
export async function checkBackupFile(file: string): Promise<void> {
  const stats = await stat(file).catch(ignoreError('The backup file may not exist yet'));
  if (stats?.isDirectory()) throw unwritableError(file, { code: 'EISDIR' });
  const isDevice = stats?.isFile() === false;
  if (isDevice) return;
  const target = await resolveLinks(file);
  await checkWritable(dirname(target)).catch((error: unknown) => Promise.reject(unwritableError(file, error)));
}

const unwritableError = (file: string, error: unknown): ZkdError =>
  isFolderError(error)
    ? new ZkdError('usage', `Backup "${file}" cannot be written: it is a folder`)
    : new ZkdError('failure', `Backup "${file}" cannot be written: ${messageOf(error)}`, {
        cause: error,
        details: { file },
      });
