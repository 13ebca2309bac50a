/**
 * Polls a condition until it is met or the time is up. Use this if no event announces the condition. The clock is
 * injected so that tests do not have to wait.
 */
import { setTimeout as sleep } from 'node:timers/promises';

/** The clock that waiting code uses. */
export interface Clock {
  /** Returns the milliseconds of a monotonic clock. */
  now(): number;
  /** Resolves after `ms`, or rejects with the signal's reason as soon as it aborts. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

export const systemClock: Clock = {
  now: () => performance.now(),
  async sleep(ms, signal) {
    try {
      await sleep(ms, undefined, { signal });
    } catch (error) {
      throw signal?.reason ?? error;
    }
  },
};

export interface RetryOptions {
  readonly timeoutMs: number;
  /** The delay between two polls. For a growing delay, pass a function of the time waited so far. */
  readonly intervalMs: number | ((waitedMs: number) => number);
  readonly clock?: Clock;
  readonly signal?: AbortSignal;
}

/**
 * Calls `poll` until it returns something other than undefined, and returns that; returns undefined after `timeoutMs`.
 * Always calls `poll` at least once. Rejects if `poll` rejects or `signal` aborts.
 */
export async function retryUntil<T>(poll: () => Promise<T | undefined>, options: RetryOptions): Promise<T | undefined> {
  const clock = options.clock ?? systemClock;
  const { intervalMs, timeoutMs } = options;
  const startedAt = clock.now();
  for (;;) {
    options.signal?.throwIfAborted();
    const result = await poll();
    if (result !== undefined) return result;
    const waitedMs = clock.now() - startedAt;
    if (waitedMs >= timeoutMs) return undefined;
    const pauseMs = typeof intervalMs === 'number' ? intervalMs : intervalMs(waitedMs);
    await clock.sleep(Math.min(pauseMs, timeoutMs - waitedMs), options.signal);
  }
}

/** Polls until `predicate` returns true, and returns whether it did so within `timeoutMs`. */
export async function waitUntil(predicate: () => boolean | Promise<boolean>, options: RetryOptions): Promise<boolean> {
  const isMet = await retryUntil(async () => ((await predicate()) ? true : undefined), options);
  return isMet ?? false;
}

/** Retries `work` while it fails with a transient error. After `timeoutMs`, rejects with the last error. */
export async function retryWhile<T>(
  isTransient: (error: unknown) => boolean,
  work: () => Promise<T>,
  options: RetryOptions,
): Promise<T> {
  let lastError: unknown;
  const poll = async (): Promise<[T] | undefined> => {
    try {
      return [await work()];
    } catch (error) {
      if (!isTransient(error)) throw error;
      lastError = error;
      return undefined;
    }
  };
  const outcome = await retryUntil(poll, options);
  if (!outcome) throw lastError;
  return outcome[0];
}
