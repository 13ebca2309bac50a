import { describe, expect, it } from 'vitest';
import { retryUntil, systemClock, type Clock } from '../../../src/runtime/async/retry-until.js';

/** Returns a clock that advances only during `sleep`, and records each sleep. */
function fakeClock(): Clock & { readonly slept: number[] } {
  const slept: number[] = [];
  let now = 1000;
  return {
    slept,
    now: () => now,
    async sleep(ms, signal) {
      signal?.throwIfAborted();
      slept.push(ms);
      now += ms;
    },
  };
}

describe('retryUntil', () => {
  it('returns the first result that is not undefined', async () => {
    const clock = fakeClock();
    let polls = 0;
    const found = await retryUntil(async () => (++polls === 3 ? 'there' : undefined), {
      timeoutMs: 100,
      intervalMs: 10,
      clock,
    });
    expect(found).toBe('there');
    expect(clock.slept).toEqual([10, 10]);
  });

  it('polls once even with a timeout of zero, and once more at the timeout', async () => {
    let polls = 0;
    const poll = async (): Promise<string | undefined> => {
      polls += 1;
      return undefined;
    };
    expect(await retryUntil(poll, { timeoutMs: 0, intervalMs: 10, clock: fakeClock() })).toBeUndefined();
    expect(polls).toBe(1);
    polls = 0;
    const clock = fakeClock();
    await retryUntil(poll, { timeoutMs: 25, intervalMs: 10, clock });
    expect(clock.slept).toEqual([10, 10, 5]);
    expect(polls).toBe(4);
  });

  it('accepts a falsy result', async () => {
    expect(await retryUntil(async () => 0, { timeoutMs: 10, intervalMs: 1, clock: fakeClock() })).toBe(0);
  });

  it('rejects if a poll rejects', async () => {
    const poll = (): Promise<undefined> => Promise.reject(new Error('no engine'));
    await expect(retryUntil(poll, { timeoutMs: 10, intervalMs: 1, clock: fakeClock() })).rejects.toThrow('no engine');
  });

  it('rejects with the reason of an abort, before the next poll', async () => {
    const stop = new AbortController();
    let polls = 0;
    const poll = async (): Promise<undefined> => {
      polls += 1;
      stop.abort(new Error('interrupted'));
      return undefined;
    };
    await expect(
      retryUntil(poll, { timeoutMs: 100, intervalMs: 10, clock: fakeClock(), signal: stop.signal }),
    ).rejects.toThrow('interrupted');
    expect(polls).toBe(1);
  });

  it('wakes from a real sleep as soon as the signal aborts, with its reason', async () => {
    const stop = new AbortController();
    const sleeping = systemClock.sleep(60_000, stop.signal);
    stop.abort(new Error('interrupted'));
    await expect(sleeping).rejects.toThrow('interrupted');
  });
});
