/** The one way to wait for ZooKeeper or an engine that does not answer. */
import { isUnavailable, messageOf } from '../../errors.js';
import { backoffMs } from './backoff.js';
import { systemClock } from './retry-until.js';

export interface OutagePolicy {
  readonly signal: AbortSignal;
  /** Whether waiting may help. Any other error ends the work. Default: {@link isUnavailable}. */
  readonly isOutage?: (error: unknown) => boolean;
  /** Called when an outage begins, and when its cause changes. */
  readonly onOutage?: ((error: unknown, isFirst: boolean) => void) | undefined;
}

const INITIAL_BACKOFF_MS = 500;
const MAX_BACKOFF_MS = 1000;

/**
 * Begins the work again after each outage, until it is done. Rejects with the reason of the signal. Work that lasts
 * calls `onRecovered` when it has got an answer: the next failure is then a new outage.
 */
export async function retryDuringOutage<T>(
  { signal, isOutage = isUnavailable, onOutage }: OutagePolicy,
  work: (onRecovered: () => void) => Promise<T>,
): Promise<T> {
  let failures = 0;
  let cause = '';
  for (;;) {
    try {
      return await work(() => (failures = 0));
    } catch (error) {
      signal.throwIfAborted();
      if (!isOutage(error)) throw error;
      if (failures === 0 || cause !== messageOf(error)) onOutage?.(error, failures === 0);
      cause = messageOf(error);
    }
    await systemClock.sleep(backoffMs((failures += 1), INITIAL_BACKOFF_MS, MAX_BACKOFF_MS), signal);
  }
}

/** The same for work whose usual end is the signal: it then returns undefined. */
export const retryUntilAborted = <T>(
  ...[policy, work]: Parameters<typeof retryDuringOutage<T>>
): Promise<T | undefined> =>
  retryDuringOutage(policy, work).catch((error: unknown) => {
    if (policy.signal.aborted) return undefined;
    throw error;
  });
