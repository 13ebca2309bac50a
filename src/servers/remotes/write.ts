/** Rewrites the remotes files atomically, and under a lock, so that two commands cannot lose each other's change. */
import { mkdir, rmdir, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { hasSystemCode, messageOf, ZkdError } from '../../errors.js';
import { retryWhile } from '../../runtime/async/retry-until.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { replaceFile } from '../../runtime/replace-file.js';
import { formatRemotes, type StoredRemotes } from './format.js';
import { readRemotes, type RemoteFiles } from './read.js';

/** A write takes milliseconds, so a lock of this age was left by a command that was killed. */
const STALE_LOCK_MS = 5000;
const LOCK_POLL_MS = 20;

export function toWriteError(error: unknown): ZkdError {
  return new ZkdError('failure', `Cannot write the remotes file: ${messageOf(error)}`, { cause: error });
}

/** Returns the files that a change rewrites, with their new entries, in the order in which they are written. */
type Update = (current: readonly StoredRemotes[]) => readonly StoredRemotes[];

/** Applies `update` to the current files. One lock covers all of them. */
export async function updateRemotes(files: RemoteFiles, update: Update): Promise<void> {
  const lock = `${files.file}.lock`;
  await acquireLock(lock).catch((error: unknown) => Promise.reject(toWriteError(error)));
  try {
    const options = { temporaryPathOf: (target: string) => `${target}.part`, toWriteError };
    for (const stored of update(readRemotes(files)))
      await replaceFile(stored.file, options, (write) => write(formatRemotes(stored)));
  } finally {
    await rmdir(lock).catch(ignoreError('The next command removes a stale lock'));
  }
}

async function acquireLock(lock: string): Promise<void> {
  await mkdir(dirname(lock), { recursive: true, mode: 0o700 });
  const tryToLock = async (): Promise<void> => {
    await removeIfStale(lock);
    await mkdir(lock);
  };
  const isHeld = (error: unknown): boolean => hasSystemCode(error, 'EEXIST');
  await retryWhile(isHeld, tryToLock, { timeoutMs: 2 * STALE_LOCK_MS, intervalMs: LOCK_POLL_MS });
}

async function removeIfStale(lock: string): Promise<void> {
  const existing = await stat(lock).catch(ignoreError('There is usually no lock'));
  if (!existing || Math.abs(Date.now() - existing.mtimeMs) < STALE_LOCK_MS) return;
  await rmdir(lock).catch(ignoreError('Another command has removed the stale lock'));
}
