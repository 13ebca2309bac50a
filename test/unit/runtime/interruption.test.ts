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
  // A listener stays a turn longer than it listens.
  await setImmediate();
});

/**
 * Starts listening and answers a function that delivers a signal to the new listeners only: the test runner has its
 * own.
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
] as const)('asks the work to end at the first %s', (name, code) => {
  const deliver = listen();
  expect(interruption?.signal.aborted).toBe(false);
  deliver(name);
  expect(interruption?.signal.reason).toMatchObject({ code });
});

it('ends the process at a second signal of any kind but SIGHUP, with that one’s code', () => {
  const deliver = listen();
  const exit = vi.spyOn(process, 'exit').mockImplementation(() => undefined as never);
  deliver('SIGINT');
  // A terminal that goes away sends it twice.
  for (let count = 0; count < 2; count += 1) deliver('SIGHUP');
  expect(exit).not.toHaveBeenCalled();
  deliver('SIGTERM');
  expect(exit).toHaveBeenCalledWith(143);
});

it('gives the signals back', async () => {
  const before = process.listenerCount('SIGINT');
  listen();
  expect(process.listenerCount('SIGINT')).toBe(before + 1);
  interruption?.release();
  await expect.poll(() => process.listenerCount('SIGINT')).toBe(before);
});

it('hears of a signal that came while another one listened, and had not been told of', async () => {
  for (const first of [listenForInterruption(), forwardSignals(() => undefined)]) {
    // The system has delivered it when this returns; listeners are told later.
    process.kill(process.pid, 'SIGTERM');
    first.release();
    interruption = listenForInterruption();
    await expect.poll(() => interruption?.signal.aborted).toBe(true);
    interruption.release();
  }
});

it('takes three signals for one that does not help only where they come soon after each other', async () => {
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
] as const)('gives up soon after a %s that cannot be passed on: %s', async (name, code) => {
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

it('leaves work alone that it does not wait for any more: whether that fails later is of no interest', async () => {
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
