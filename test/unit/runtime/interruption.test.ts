import { setImmediate } from 'node:timers/promises';
import { afterEach, expect, it, vi } from 'vitest';
import type { ZkdError } from '../../../src/errors.js';
import { listenForInterruption, unlessAborted, type Interruption } from '../../../src/runtime/process/interruption.js';
import { forwardSignals } from '../../../src/runtime/process/forward-signals.js';
import { signalsFromNow } from '../../support/signals.js';

let interruption: Interruption | undefined;
afterEach(async () => {
  interruption?.release();
  vi.restoreAllMocks();
  vi.useRealTimers();
  // A released listener stays registered for one more turn of the event loop.
  await setImmediate();
});

/**
 * Starts listening, and returns a function that delivers a signal only to the new listeners, because the test runner
 * has its own.
 */
function listen(): ReturnType<typeof signalsFromNow> {
  const deliver = signalsFromNow();
  interruption = listenForInterruption();
  return deliver;
}

it.each([
  ['SIGINT', 'interrupted'],
  ['SIGTERM', 'terminated'],
  ['SIGHUP', 'terminated'],
  ['SIGQUIT', 'terminated'],
  ['SIGUSR1', 'terminated'],
  ['SIGALRM', 'terminated'],
] as const)('aborts the work at the first %s', (name, code) => {
  const deliver = listen();
  expect(interruption?.signal.aborted).toBe(false);
  deliver(name);
  expect(interruption?.signal.reason).toMatchObject({ code });
});

it("exits at a second signal other than SIGHUP, with that signal's code", () => {
  const deliver = listen();
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => undefined as never);
  deliver('SIGINT');
  // A closing terminal sends SIGHUP twice.
  for (let count = 0; count < 2; count += 1) deliver('SIGHUP');
  expect(exit).not.toHaveBeenCalled();
  deliver('SIGTERM');
  expect(exit).toHaveBeenCalledWith(143);
});

it('restores the default action of the signals', async () => {
  const before = process.listenerCount('SIGINT');
  listen();
  expect(process.listenerCount('SIGINT')).toBe(before + 1);
  interruption?.release();
  await expect.poll(() => process.listenerCount('SIGINT')).toBe(before);
});

it('receives a signal that was delivered but not yet reported to the previous listener', async () => {
  for (const first of [listenForInterruption(), forwardSignals(() => undefined)]) {
    // The system has delivered the signal when this returns, but Node calls the listeners later.
    process.kill(process.pid, 'SIGTERM');
    first.release();
    interruption = listenForInterruption();
    await expect.poll(() => interruption?.signal.aborted).toBe(true);
    interruption.release();
  }
});

it('gives up after three signals only if they come in quick succession', async () => {
  vi.useFakeTimers({ toFake: ['performance'], now: 0 });
  const deliver = signalsFromNow();
  const passed: string[] = [];
  const signals = forwardSignals((signal) => void passed.push(signal));
  const isExhausted = () => Promise.race([signals.exhausted.catch(() => true), setImmediate(false)]);
  for (let day = 0; day < 5; day += 1) {
    vi.advanceTimersByTime(86_400_000);
    deliver('SIGHUP');
  }
  expect([passed.length, await isExhausted()]).toEqual([5, false]);
  for (let count = 0; count < 2; count += 1) deliver('SIGTERM');
  expect(await isExhausted()).toBe(true);
  signals.release();
});

it.each([
  ['SIGTERM', 'terminated'],
  ['SIGINT', 'interrupted'],
  ['SIGHUP', undefined],
  ['SIGUSR1', undefined],
] as const)('gives up soon after a %s that cannot be forwarded: %s', async (name, code) => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const deliver = signalsFromNow();
  const signals = forwardSignals(() => false);
  deliver(name);
  vi.advanceTimersByTime(4999);
  const outcome = () =>
    Promise.race([signals.exhausted.catch((error: unknown) => (error as ZkdError).code), setImmediate(undefined)]);
  expect(await outcome()).toBeUndefined();
  vi.advanceTimersByTime(1);
  expect(await outcome()).toBe(code);
  signals.release();
});

it('ignores a later failure of work that it no longer waits for', async () => {
  const unheard = vi.fn();
  process.on('unhandledRejection', unheard);
  try {
    for (const isLate of [true, false]) {
      const stop = new AbortController();
      if (isLate) stop.abort(new Error('enough'));
      let fail: (error: Error) => void = () => undefined;
      const waiting = unlessAborted(new Promise((_, reject) => (fail = reject)), stop.signal);
      stop.abort(new Error('enough'));
      await expect(waiting).rejects.toThrow('enough');
      fail(new Error('too late'));
      await setImmediate();
    }
    expect(unheard).not.toHaveBeenCalled();
  } finally {
    process.off('unhandledRejection', unheard);
  }
});
