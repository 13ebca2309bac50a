/** Writes backups to files. */
import { realpath, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { messageOf, ZkdError } from '../../errors.js';
import { isFolderError, replaceFile } from '../../runtime/replace-file.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import { checkWritable } from '../../runtime/check-writable.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { createPartSuffix, removeAbandonedParts } from './part-files.js';

const EXTENSION = '.tar.gz';

/** Returns the name of a new backup, such as `zk-20261223T031500Z.tar.gz`. The names sort by time. */
export const backupName = (cluster: string, time: Date): string =>
  `${cluster}-${time.toISOString().replace(/[-:]|\.\d+/g, '')}${EXTENSION}`;

/** Returns a name that is part of no series, so that no release counts or removes the file for `--keep`. */
export const unconfirmedBackupName = (cluster: string, time: Date): string =>
  `${backupName(cluster, time).slice(0, -EXTENSION.length)}.unconfirmed${EXTENSION}`;

/** Writes a backup to a file, which appears only when it is complete. Returns its size in bytes. */
export async function writeBackupFile(file: string, bytes: Bytes): Promise<number> {
  await removeAbandonedParts(await resolveLinks(file));
  const suffix = await createPartSuffix();
  const temporaryPathOf = (target: string): string => `${target}${suffix}`;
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
