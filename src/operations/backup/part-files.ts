/**
 * Names the files of unfinished backups, and removes those that killed processes have left. A name ends with
 * `.PID-SPACE.RANDOM.part`, where SPACE is a hash of the process space.
 */
import { createHash, randomBytes } from 'node:crypto';
import { readdir, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { ignoreError } from '../../runtime/ignore-error.js';
import { isAlive } from '../../runtime/process/process-exit.js';
import { readProcessSpace } from '../../runtime/process/process-space.js';

/** If zkd cannot check the process that writes a file, the file is abandoned after this time without a change. */
const ABANDONED_AFTER_MS = 3600_000;
/** The names of earlier releases have no process. */
const PART_SUFFIX = /(?:\.(?<pid>\d{1,10})-(?<space>[0-9a-f]{12}))?\.[0-9a-f]{8}\.part$/;

async function hashProcessSpace(): Promise<string> {
  const { host, boot, namespace } = await readProcessSpace();
  return createHash('sha256').update(`${host} ${boot} ${namespace}`).digest('hex').slice(0, 12);
}

export async function createPartSuffix(): Promise<string> {
  return `.${process.pid}-${await hashProcessSpace()}.${randomBytes(4).toString('hex')}.part`;
}

/**
 * Removes the unfinished files in the folder of `file` whose processes have exited. If a process cannot be checked, its
 * file is removed only if it is old, and if the name of its backup differs from `file` at most in digits.
 */
export async function removeAbandonedParts(file: string): Promise<void> {
  const folder = dirname(file);
  const ownSpace = await hashProcessSpace();
  const isAbandoned = async (name: string): Promise<boolean> => {
    const { pid, space } = PART_SUFFIX.exec(name)?.groups ?? {};
    if (space === ownSpace) return !isAlive(Number(pid));
    const isSameSeries = withoutDigits(name.replace(PART_SUFFIX, '')) === withoutDigits(basename(file));
    return isSameSeries && isOld(join(folder, name));
  };
  const names = await readdir(folder).catch(
    ignoreError('Writing the backup reports an unusable folder', { fallback: [] }),
  );
  for (const name of names.filter((candidate) => PART_SUFFIX.test(candidate))) {
    if (await isAbandoned(name)) await rm(join(folder, name)).catch(ignoreError('The file may belong to another user'));
  }
}

const withoutDigits = (name: string): string => name.replace(/\d/g, '');

async function isOld(path: string): Promise<boolean> {
  const stats = await stat(path).catch(ignoreError('Another process may have removed the file'));
  return stats !== undefined && Date.now() - stats.mtimeMs > ABANDONED_AFTER_MS;
}
