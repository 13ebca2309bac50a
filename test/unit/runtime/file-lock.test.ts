import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { withFileLock } from '../../../src/runtime/file-lock.js';

const toError = (error: unknown) => new Error('The lock was not taken', { cause: error });

it('waits for a holder whose work takes longer than a stale lock is kept', { timeout: 30_000 }, async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-file-lock-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const lock = join(folder, 'lock');
  const finished: string[] = [];
  let second: Promise<unknown> = Promise.resolve();
  await withFileLock(lock, toError, async () => {
    second = withFileLock(lock, toError, () => Promise.resolve(finished.push('second')));
    await sleep(6000);
    finished.push('first');
  });
  await second;
  expect(finished).toEqual(['first', 'second']);
});
