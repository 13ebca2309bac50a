import { expect, it } from 'vitest';
import { waitAtMost } from '../../../src/runtime/async/wait-at-most.js';

it('returns the result of work that finishes in time', async () => {
  expect(await waitAtMost(10_000, Promise.resolve('done'))).toBe('done');
});

it('returns undefined after the timeout', async () => {
  expect(await waitAtMost(5, new Promise(() => undefined))).toBeUndefined();
});

it('rejects if the work fails in time, and ignores a later failure', async () => {
  await expect(waitAtMost(10_000, Promise.reject(new Error('broken')))).rejects.toThrow('broken');
  let fail: (error: Error) => void = () => undefined;
  const work = new Promise((_resolve, reject) => (fail = reject));
  expect(await waitAtMost(5, work)).toBeUndefined();
  // An unhandled rejection would fail the test run.
  fail(new Error('late'));
});

it('leaves nothing behind that would keep a process alive', async () => {
  const timers = () => process.getActiveResourcesInfo().filter((resource) => resource === 'Timeout').length;
  const before = timers();
  await waitAtMost(10_000, Promise.resolve('done'));
  expect(timers()).toBe(before);
});
