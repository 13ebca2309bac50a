/** Retries work while ZooKeeper or the engine is unavailable. */
import { isUnavailable, messageOf } from '../../errors.js';
import { backoffMs } from './backoff.js';
import { systemClock } from './retry-until.js';

export interface OutagePolicy {
  readonly signal: AbortSignal;
  /** Returns whether waiting may help. Any other error ends the work. The default is {@link isUnavailable}. */
  readonly isOutage?: (error: unknown) => boolean;
  /** Called when an outage starts, and when its cause changes. */
  readonly onOutage?: (error: unknown, isFirst: boolean) => void;
  /** Returns how much longer than usual to wait after this error. */
  readonly retryDelayMs?: (error: unknown) => number;
}

const INITIAL_BACKOFF_MS = 500;
const MAX_BACKOFF_MS = 1000;

/**
 * Runs `work`, and restarts it after each outage until it succeeds. If the signal aborts, rejects with the signal's
 * reason. Long-running work calls `onRecovered` after a successful response, so that its next failure counts as a new
 * outage.
 */
export async function retryDuringOutage<T>(
  { signal, isOutage = isUnavailable, onOutage, retryDelayMs }: OutagePolicy,
  work: (onRecovered: () => void) => Promise<T>,
): Promise<T> {
  let failures = 0;
  let cause = '';
  const onRecovered = (): void => {
    failures = 0;
  };
  for (;;) {
    let delayMs: number;
    try {
      return await work(onRecovered);
    } catch (error) {
      signal.throwIfAborted();
      if (!isOutage(error)) throw error;
      if (failures === 0 || cause !== messageOf(error)) onOutage?.(error, failures === 0);
      cause = messageOf(error);
      delayMs = retryDelayMs?.(error) ?? 0;
    }
    failures += 1;
    await systemClock.sleep(delayMs + backoffMs(failures, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS), signal);
  }
}

/** Works like {@link retryDuringOutage}, but returns undefined instead of rejecting when the signal aborts. */
export async function retryUntilAborted<T>(
  policy: OutagePolicy,
  work: (onRecovered: () => void) => Promise<T>,
): Promise<T | undefined> {
  try {
    return await retryDuringOutage(policy, work);
  } catch (error) {
    if (policy.signal.aborted) return undefined;
    throw error;
  }
}
